HOLDFAST(8) "Holdfast" "System administration"

# NAME

holdfast - look into a running Holdfast iSCSI target, and change what it serves

# SYNOPSIS

*holdfast* [*--socket* _PATH_] [*--json*] *status* [*--check*]

*holdfast* [*--socket* _PATH_] [*--json*] *top* [*--once*]

*holdfast* [*--socket* _PATH_] [*--json*] *session list*

*holdfast* [*--socket* _PATH_] [*--json*] *session close* _INITIATOR_ | _TSIH_ [_TARGET_]

*holdfast* [*--socket* _PATH_] [*--json*] *lun list* [_LUN_]

*holdfast* [*--socket* _PATH_] [*--json*] *lun recover* _LUN_

*holdfast* [*--socket* _PATH_] [*--json*] *lun adopt* _LUN_

*holdfast* [_OPTIONS_] *lun add* _TARGET_[/_NUMBER_] _NAME_ [_KEY_=_VALUE_]...

*holdfast* [_OPTIONS_] *lun resize* _LUN_ [_SIZE_]

*holdfast* [_OPTIONS_] *lun offline* | *lun online* _LUN_

*holdfast* [_OPTIONS_] *lun remove* *--force* _LUN_

*holdfast* [_OPTIONS_] *target add* _TARGET_ [_KEY_=_VALUE_]...

*holdfast* [_OPTIONS_] *target remove* *--force* _TARGET_

*holdfast* [_OPTIONS_] *initiator allow* | *initiator deny* _TARGET_ _INITIATOR_ | _HOST_

*holdfast* [_OPTIONS_] *secret set* [*--user* _NAME_] [*--mutual*] _TARGET_ | _HOST_ | *discovery* [_FILE_]

*holdfast* [_OPTIONS_] *reload*

*holdfast* [*--socket* _PATH_] [*--json*] *pr show* [_LUN_]

*holdfast* [*--socket* _PATH_] [*--json*] *pr history* [*--last* _N_] [_LUN_]

*holdfast* [*--socket* _PATH_] *pr export* _LUN_

*holdfast* [*--socket* _PATH_] [*--json*] *pr import* *--force* _LUN_ [_FILE_]

*holdfast* [*--socket* _PATH_] [*--json*] *pr prune* *--force* | *--dry-run* [*--older-than* _DURATION_] [*--holder*] _LUN_

*holdfast* [*--socket* _PATH_] [*--json*] *pr clear* *--force* _LUN_

*holdfast* [*--socket* _PATH_] [*--json*] *cluster status*

*holdfast* [*--socket* _PATH_] [*--json*] *cluster move* [*--force*] _LUN_ _GATEWAY_

*holdfast* [*--socket* _PATH_] [*--json*] *cluster maintenance* [*--force*] *on* | *off*

*holdfast* [*--socket* _PATH_] [*--json*] *cluster forget* _GATEWAY_ | _LUN_

*holdfast* [*--socket* _PATH_] [*--json*] *cluster redefine* _LUN_

*holdfast* [*--socket* _PATH_] [*--json*] *witness show* [_LUN_]

*holdfast* [*--socket* _PATH_] [*--json*] *witness log* [*--since* _TIME_] [*--last* _N_] [*--follow*] [_LUN_]

*holdfast* [*--socket* _PATH_] [*--json*] *witness explain* [_LUN_]

*holdfast* *import* *tgt* | *lio* _FILE_

*holdfast* *doctor* ...

*holdfast* *--version* | *--help*

# DESCRIPTION

*holdfast* sends a command to a running *holdfastd*(8) over its control socket, and
prints the answer as a table or as JSON. *import* and *doctor* need no daemon.

In a terminal a table has the most important columns that fit its width, and long names lose their
beginning ("..mple:cluster1"). *--wide* shows everything. In a pipe or a file tables are as wide as
they need, and their columns stay the same in later versions; those that are marked *new* below are only
in terminals and with *--wide*.

_LUN_ is a target's name, a slash and the number of the LUN, such as
iqn.2026-11.com.example:cluster1/0; or the name the LUN has in the configuration.

A question does not slow down I/O. The values are copied from one event loop after the
other, so they may differ by a few milliseconds of work.

# COMMANDS

*status*
	Version, uptime, targets and LUNs; sessions, connections and unfinished logins;
	commands in flight and the age of the oldest; how long reads, writes and flushes took in
	the last minute; where thin disks have the least space left; used data buffers; and the
	work of each event loop (reactor). Disks and hosts that need attention have a line that
	begins with WARNING. A host that lost all paths but one is named until one of them is back,
	or until it has logged out of the target.

	With *--check* it is a check for Nagios and Icinga: one line with the state, figures behind
	'|', and a line for each problem if there are several. The exit status is 0 if all is well;
	1 if something needs attention: a disk that is nearly full or slow, a warning of a witness,
	a portal that does not listen, a host that has one path left, two hosts with the same
	initiator name and ISID, a disk that everybody may
	write to (see *initiators* in *holdfast.yaml*(5)), 90 % of the sessions in use, 80 % of the
	registrations of a LUN or of a host in use, a dead gateway;
	2 if hosts cannot use a disk or may lose data, this gateway takes no part in its cluster, or
	the daemon does not answer; 3 if this user may not
	ask the daemon: let the monitoring system run it with sudo.

*top* [*--once*]
	What disks and hosts do now, the busiest first, anew each second: reads, writes and
	flushes a second, data read and written a second, how long the commands took (mean, and
	the time within which 99 % were answered), and how many are waiting: in the disk, or of
	the host. LUNs that nobody has used since the daemon started are left out. *q* or Ctrl-C
	ends it. With *--once* or *--json*, or if the output is no terminal, it measures for a second,
	prints that, and ends.

	Times are those of an event loop: what is answered within one of its turns shows as "<10us".
	A write also waits for its data, so a slow network makes it slow, too. What commands wait
	for a limit (*LIMITS OF SPEED* in *holdfast.yaml*(5)) is not in these times: a host that has a
	queue, but hardly any latency, is at its limit.

*session list*
	Each session: target, initiator, ISID, TSIH, portal, portal group, address of the
	initiator, reactor, login time, digests, commands received, bytes to and from the
	initiator, commands in flight and the age of the oldest. Discovery sessions have no
	target.

*lun list* [_LUN_]
	Each LUN, or one: number, name, type, size, block size, state, I/O engine, home
	reactor, write cache, thin, read-only, sessions that have used it, commands that
	wait for the disk, age of its oldest command; *new*: how long reads, writes and flushes
	took in the last minute, as a mean and as the time within which 99 % of them were
	answered, and the space left in the file system of a thin disk; bytes read and written,
	reservation conflicts, type of the reservation (WE write exclusive, EA exclusive access, -RO
	registrants only, -AR all registrants; RESERVE6 for one by RESERVE(6); ? if it is not
	known, as while another gateway serves the disk), number of
	registrations (likewise ?). An old command means that the disk hangs, or that an initiator does
	not send the data of its write. Counters start with the daemon. For the states see *STATES*.
	Below the table is a line for each backing file of a qcow2 image that is open.

*session close* _INITIATOR_ | _TSIH_ [_TARGET_]
	Ends all sessions of an initiator, or only those with one target; or the session that has
	this TSIH in *session list*; *session list --wide* shows whole names. The host logs in again
	by itself, which is what a session that is stuck needs. To keep it out use *initiator deny*.

*lun recover* _LUN_
	Puts a failed LUN back into service. Writes that were in the cache when it failed may
	be lost, and the error is not reported again. So first repair the storage under the
	LUN, and stop the machines that use it or check their data. On a LUN that is ready
	the command does nothing. Afterwards hosts read what the disk has, not what was cached.

*lun adopt* _LUN_
	Serves a LUN whose disk and saved reservations do not belong together (states *lost_state*
	and *strange_state*) with the reservations that the state directory has now, or without
	any. Hosts that were fenced can write again, so use it only when no host must be kept out,
	or when all of them are stopped. If the disk is a copy that came from another server, hosts
	see a new disk. The log names the other ways: see *holdfastd*(8).

	On a gateway *lost_state* means that the reservations are not in Ceph, but perhaps in the
	*state_dir* of the server that served the disk alone before. If a gateway runs there, give it
	the disk with *cluster move*. Keep *lun adopt* for reservations that are gone for good.

*pr show* [_LUN_]
	The persistent reservation of each LUN, or of one: type, scope, generation,
	whether the last APTPL bit was 1, and each registrant: key, whether it holds the
	reservation, whether this I_T nexus is logged in now and from where, initiator,
	ISID, portal group, and how many sessions the initiator has with the target over
	all paths. A gateway knows only its own sessions, and names the gateways to ask for the rest.

*pr history* [*--last* _N_] [_LUN_]
	The last _N_ changes of the reservations of each LUN, or of one (default 100), the
	newest last. At least the last 10,000 changes of a LUN are kept, also over restarts.
	Each has a sequence number, the time (UTC), the service action, the initiator (name,
	ISID, portal group) or the administrator's user id, reservation key and service action
	key, the generation and number of registrants after it, the reservation if it changed,
	and the registrations that were added (+), removed (-) or got another key (~).
	RESERVE and RELEASE are listed too, and what changed when the daemon started:

	*power on*
		The server was rebooted, and the LUN has *pr_retain: standard*.

	*found at start*
		The reservations differ from the last record. Either the daemon was killed before
		it recorded the last changes (a change does not wait for its record), or somebody
		replaced the file.

	*damaged*
		See *STATES*.

	When the file system is full, the history shows how many records are missing. The
	changes themselves need no free space.

*pr export* _LUN_
	Prints the reservations of a LUN as a JSON document that you can keep or edit.

*pr import* *--force* _LUN_ [_FILE_]
	Replaces the reservations of a LUN by those of a document, from a file or standard
	input. It is one change: when the command ends, it is stored and in force, and no
	write of a removed host is still on its way. A wrong document changes nothing, and the
	error says what was expected. Initiators get a unit attention: REGISTRATIONS PREEMPTED
	when they lose their registration, RESERVATIONS PREEMPTED when they lose only the
	reservation, RESERVATIONS RELEASED when a reservation that they shared ends or changes
	its type. PRGENERATION becomes one more than the larger of the old one and the
	document's.

*pr prune* *--force* | *--dry-run* [*--older-than* _DURATION_] [*--holder*] _LUN_
	Removes registrations whose I_T nexus is not logged in; with *--older-than*, only if it
	has been away for so long. The holder of the reservation stays unless *--holder* is
	given (under an all registrants type every registrant is a holder); with the last holder
	the reservation ends. A removed initiator gets a unit attention when it comes back.
	*--dry-run* shows what would be removed, and what would stay and why: *holder*;
	*recent*, because of *--older-than*; *unknown*, when no login was recorded; or
	*gateway*: it uses another gateway, which alone knows whether it is logged in, so
	have that one serve the LUN and prune there.

	The last login comes from a journal of logins and logouts. Where the journal has a gap,
	the latest possible time counts, so nothing is removed too early. An initiator that logs
	in at the very moment when its registration is removed loses it, and gets a unit
	attention.

*pr clear* *--force* _LUN_
	Removes all registrations and the reservation of a LUN, as the CLEAR service action
	does. Each registrant gets a unit attention. Afterwards every host can write, also one
	that was fenced: use it only when the host that holds the disk is gone for good and no
	other is registered. The log records it with the user's id.

*witness show* [_LUN_]
	The quorum disks (LUNs of *type: witness*), or one: the owner (the host that holds the
	reservation), since when, and when it last defended the disk; the cluster software that
	uses it; warnings; and each host: sessions, registered paths, since when it has no
	session, when it challenged the owner, its heartbeat.

	*software* is recognised by what it does: Windows (the owner of a type 5 reservation
	repeats RESERVE every 3 s), fence_scsi and fence_mpath (keys and service actions), sbd,
	sanlock and o2cb (sectors that hosts read and write regularly). It is *likely*, *sure*
	or *unknown*. Holdfast reads no data of the disk for this, and nothing depends on it.

	Hosts of *holdfast doctor* are listed only while they have a session or a key. Their
	commands count neither for the software nor for the counts and *witness explain*, unless
	they affect another host: remove its key, challenge it, or reserve the disk while it is
	registered or has a heartbeat. *witness log* and *pr history* always show them.

	*warnings*:

	*damaged*, *waiting_for_lock*, *failed*
		The LUN is not ready: see *STATES*.

	*one_registrant*
		Only one host is registered, and there were more.

	*no_defence*
		The owner defended its disk regularly, and has not for 10 s.

	*owner_gone*
		The owner has had no session for 10 s. With an all registrants reservation: none of
		the registered hosts has had one.

	*path_lost*
		A host that is logged in lost another path 10 s ago, or did not come back on it after
		a restart of the daemon. The text names all such hosts.

	*heartbeat_lost*
		The heartbeat of a host stopped, and the host did not log out; or it has not come back
		within 2 minutes after a restart of the daemon.

	*slow*
		Commands take four times as long as usual, and more than 20 ms.

	*nearly_full*
		The file system of the disk or of the state directory has less than 5 % left. The
		witness and its reservations go on: their space is reserved.

	*journal_lost*
		Entries are missing in the journal: they could not be written or read.

	*no_lane*
		The daemon was started without a witness, so this one has no thread of its own until
		the next restart.

	*not_watched*
		The disk is served, but its journal does not answer, or there was no memory. The log
		says why.

	The log of *holdfastd*(8) has a line when a warning begins and when it ends
	(event=witness_warning). *holdfast status* lists the current ones.

	While the LUN is not ready (another process has locked its file, for example), its
	reservations are not known. The command then shows the last known owner, from the journal.

*witness log* [*--since* _TIME_] [*--last* _N_] [*--follow*] [_LUN_]
	What happened on the quorum disks, the newest last: starts and stops of the daemon, logins
	and logouts, registrations, removals and who made them, changes of the owner, challenges,
	heartbeats that began or stopped, messages of sbd, warnings. Each line has the time when
	it happened. At least the last 10,000 entries are kept, also over restarts. Regular
	defences are one entry in 10 minutes. Other events that repeat are logged ever more
	seldom, with a count. In a flood (more than 2,000 entries at once, or 20 a second for
	long) some are dropped.

	With several gateways the log says which of them served the disk from when on, and each of
	them can show it. Sessions and paths are those of the gateway that serves the disk. Where
	*witness explain* speaks of the start of the daemon, that gateway took the disk.

	*--follow* goes on when the daemon restarts. What is written late, because it repeats,
	comes late there, too, with the time when it happened.

*witness explain* [_LUN_]
	The last change of the owner as a short story: who, when and why. If the owner has no
	session now or does not defend its disk any more, a line that begins with "Now:" says so.
	Then each heartbeat: when it was last seen, whether the host is still logged in, and
	whether another host had just written it a message of sbd (probably a poison pill; the
	message itself is not read).

*cluster status*
	The gateways that serve disks in Ceph together (section *cluster* of
	*holdfast.yaml*(5)), and which of them serves which disk. The same on every gateway that
	reaches Ceph.

	This gateway is *joined*; *waiting*, for a moment; *alone*: it takes no part, and a
	sentence says why; or *cut_off*: Ceph does not answer it. In the table a gateway is
	*alive*, in *maintenance*, *dead* (it has shown no sign of life for 2 s; SINCE says since
	when), or *unknown*, while this one does not reach Ceph.

	Every minute each gateway checks with a new client of Ceph that it could take over each disk.
	TAKEOVER, on a terminal, shows the result: *ok*, *failing* (a warning says why), or "-" if
	there is none yet. *reload* repeats the check at once.

*cluster move* [*--force*] _LUN_ _GATEWAY_
	Lets another gateway serve a disk, and waits until it does. Hosts go on after a pause of up
	to a second, with the same reservations. A gateway that is dead or in maintenance gets
	none; nor, without *--force*, does one that could not open the disk in its takeover check.
	If it cannot open the disk, another one serves it again. The command waits for 15 s,
	or for up to 45 s if Ceph stalls meanwhile; the move goes on after that.

*cluster maintenance* [*--force*] *on* | *off*
	With *on* the other gateways get all disks of this one, until you say *off* or it is
	started again. Refused if there is a disk that no other gateway could take; without
	*--force* also if the gateway that would get a disk could not open it in its takeover check.

*cluster forget* _GATEWAY_ | _LUN_
	Removes a gateway that died for good: hosts are not told of its ports any more. One that was
	stopped needs no such command. Or a disk
	that you have removed from the configurations of all gateways: if it comes back, hosts know
	it by the mark in its image only.

*cluster redefine* _LUN_
	Allows another image, or other values for the keys that all gateways must have alike (CLUSTER in
	*holdfast.yaml*(5)). Take the disk offline on all gateways first. The gateway that serves it
	next sets the values for all. Its UUID and its reservations stay.

*import tgt* _FILE_, *import lio* _FILE_
	Prints a configuration for *holdfastd*(8), made from that of another iSCSI target: tgt's
	_targets.conf_ with the files that it includes, or LIO's _saveconfig.json_ as targetcli
	writes it. Target names, LUN numbers and what hosts identify disks by stay the same. Run it
	on the server that has the disks, because tgt's LUN numbers depend on which files are there.

	Standard error has a list of what differs and what you must decide, each with file and line,
	or with its path in the JSON document. The configuration has the same remarks as comments. A
	target that hosts would not recognise, or that would be open to more hosts than
	before, is written as comments. If a target or LUN is left out, the exit status is 4, and
	the configuration has *import_incomplete: on*, with which *holdfastd --check* fails.

	The configuration may contain CHAP secrets, so the file must have mode 0600. Standard error
	never shows them. If Holdfast does not accept the secret for discovery, a random one stands
	in its place, and nobody can discover targets until you replace it.

	For the whole move see _docs/moving.md_ in the documentation.

*doctor* ...
	Tests whether clusters can use a disk of any iSCSI target: see *holdfast-doctor*(8). It
	needs no daemon and has its own options.

# COMMANDS THAT CHANGE THE CONFIGURATION

These commands edit the configuration file as you would, and have the daemon apply it without a
restart. With several gateways give each command on all of them: it changes the file of one only.
Only what you asked for changes in the file: comments, order and quotes stay, and new lines
look like their neighbours. The daemon checks the new file before it replaces the old one. If the
file has changes that the daemon has not applied yet, the command does nothing and says so.

With *--dry-run* they show the difference in the file and what the daemon would do. All of them
are subject to the rule in *WHAT A CHANGE DOES TO HOSTS*.

*lun add* _TARGET_[/_NUMBER_] _NAME_ [_KEY_=_VALUE_]...
	Adds a disk, with keys of the section *LUNS* in *holdfast.yaml*(5), such as
	path=csv2.img size=1T. Without _NUMBER_ it gets the highest number that the target or one of
	its hosts ever had, plus one. After 4095 come the numbers that were never used, then the one
	that has been free longest. Windows sees LUNs only up to 254.

	A disk that cannot be opened is refused, and the file stays as it was. *--force* adds it all
	the same, for a disk that comes later.

*lun resize* _LUN_ [_SIZE_]
	Makes a disk larger, such as 2T, while hosts use it. Without _SIZE_ it gets that of its file or
	device, after you enlarged that yourself; if the configuration has a *size* for it, give the
	new one. A disk is never made smaller, because only its hosts
	know what is at its end. To do it yourself take the disk offline, shorten its file or device,
	give the new size with *--force*, and bring it online. A disk that is offline does not grow.

	Of several gateways begin with the one that serves the disk.

*lun offline* _LUN_, *lun online* _LUN_
	Closes a disk, so that its hosts get NOT READY and its file can be moved or repaired; and
	serves it again. Reservations stay. Of several gateways only this one closes it, and another
	one takes over: to close it for its hosts, take it offline on all.

	*lun offline* exits with 1 if the disk has not ended all I/O within 8 s, or if its last flush
	failed; do not touch the file until the command succeeds. *lun online* exits with 1 if the disk
	cannot be opened, unless *--force* is given. The configuration keeps the change in both cases.

*lun remove* *--force* _LUN_
	Serves a disk no more. Its data stays. If hosts use it or have reserved it, the command refuses:
	take it offline first. The same file, added again under the same name, has its identity and
	its reservations again. Any other file under that name is a new disk.

*target add* _TARGET_ [_KEY_=_VALUE_]...
	Adds a target, with keys of the section *TARGETS* in *holdfast.yaml*(5). Commas separate the
	names of a list: initiators=NAME,NAME. Without *initiators* and *hosts* every host may log in.

*target remove* *--force* _TARGET_
	Serves a target no more. The same holds for each of its disks as for *lun remove*.

*initiator allow* _TARGET_ _INITIATOR_ | _HOST_, *initiator deny* _TARGET_ _INITIATOR_ | _HOST_
	Adds an initiator, a pattern for several, or a host or group of the section *HOSTS* to those
	that may log in to the target, or removes it. If every host may log in, the first *allow*
	keeps all others out and needs *--force*. The last one cannot be denied, because without any
	name every host may log in.

	Both evaluate the new configuration as a login would. *deny* refuses if a pattern, a group or
	another entry would still admit the host. It ends the host's sessions, and needs *--force*
	only if the host has a registration or a reservation. When it succeeds, no write of that host
	lands any more. *allow* needs *--force* if the
	initiator would get in without the secret of its entry in *HOSTS*.

*secret set* [*--user* _NAME_] [*--mutual*] _TARGET_ | _HOST_ | *discovery* [_FILE_]
	Sets the CHAP secret of a target, of a host in the section *HOSTS*, or of discovery. It is
	read from a file, from standard input, or from the terminal without showing it. It goes
	where the old one is: into the configuration, or into its *secret_file*. If other sections
	name the same file, it needs *--force* and changes their secret, too.

*reload*
	Has the daemon apply the configuration file after you edited it, and lists what changed and
	what needs a restart, and what hosts notice. An error in the file changes nothing. If
	*--force* is all that is missing, *--dry-run* also lists what would change with it.

	Commands that wait for a disk while it is closed get BUSY, and hosts repeat them. Only a write
	that the disk itself has not ended after 3 s gets TASK ABORTED. The same holds for *cluster move*.

# WHAT A CHANGE DOES TO HOSTS

Before it applies a change, the daemon works out for each host which disk is behind each LUN
number, with which rights and credentials, and which registrations and reservations the host can
still reach. It knows every initiator that has logged in, up to 4096 without a session.

A Linux host keeps its devices when a LUN is removed and over a reconnect, and would write through
them to whichever disk gets the number. A disk counts as another one if its UUID, *naa*, *serial*,
*t10_id* or *block_size* differs, or if its backing store changes while it is open.

[[ *Change*
:[ *Verdict*
|  Another disk behind a number that a host has used, while the host is logged in
:  refused
|  The same, if the host was disconnected without a logout
:  *--force*
|  The same, if it has logged out
:  listed
|  A LUN that is online is removed, renumbered or replaced, and is in use or reserved
:  refused: take it offline first
|  The same, if it is not in use
:  *--force*
|  A host that is logged in loses a disk, or a session that it cannot open again
:  *--force*
|  A host cannot reach its registration or reservation any more, or a RESERVE (6) ends
:  *--force*
|  The holder of a reservation becomes read-only
:  *--force*
|  A closed LUN that hosts know gets a path without its mark, such as a copy made with *dd*
:  *--force*
|  A disk is closed whose data is in no file
:  *--force*
|  A disk would shrink, or grow while it is offline
:  refused
|  A disk goes offline, becomes read-only or writable, or is added; CHAP changes
:  listed

*Rights follow the credentials that a session has proved.* A session that does not satisfy the new
*auth* goes on, but gets no new LUN and no write access until it logs in again. If only the secret
of its own *auth* section changes, it counts as having proved the new one.

When a host loses write access, the command waits up to 5 s for its writes that are at the disk. If
they do not end, or a LUN is not closed in that time, the change stays in force, standard error
names what is unfinished, and *reload*, *initiator deny*, *lun offline* and the *remove* commands
exit with 1.

*networks* and addresses of portals are judged only for hosts that are logged in. A file that was
replaced while its LUN was offline is only listed, and another RBD image for a closed LUN counts as
the same disk.

A restart applies the file without this rule. The log then warns when a host finds another disk
behind a number (event=lun_other_disk). With several gateways, each judges by the hosts that have
logged in to it.

# STATES

When several are true, the first of this list is shown. *status* and *lun list* also say why, and
what to do.

[[ *State*
:[ *Meaning*
:[ *Hosts*
|  strange\_state, lost\_state
:  The disk and its saved reservations do not belong together
:  NOT READY
|  damaged
:  The saved reservations cannot be read
:  NOT READY
|  absent
:  The file, device or image is not there; it is tried again
:  NOT READY
|  unfit
:  The file, device or image cannot be served as configured; it is tried again
:  NOT READY
|  no\_answer
:  The LUN cannot be opened, because its disk or *state_dir* does not answer
:  NOT READY
|  elsewhere
:  Another gateway of the cluster serves the LUN
:  served there; NOT READY for reads and writes here
|  opening
:  The LUN is being opened
:  NOT READY
|  waiting\_for\_lock
:  Another process has locked the file or device, or another client of Ceph the image
:  BUSY, then NOT READY
|  fenced
:  Another server has taken over the image, or Ceph denies access to it; the LUN is being opened again
:  BUSY
|  shrunk
:  The disk is smaller than hosts were told
:  errors behind its end
|  failed
:  Cached data could not be written: see *lun recover*
:  writes fail
|  exchanged
:  The same as *crashed*, and another file has taken the name of the LUN's file: move the right one back
:  BUSY, after 10 s errors
|  crashed
:  The process that runs its plugin (*backend: tcmu*) has ended and is started again
:  BUSY, after 10 s errors
|  hung
:  The disk has not answered for seconds
:  wait
|  deleted, replaced
:  The file that is served has lost its name: save the data before the daemon stops. An RBD image was removed, or another one has its name
:  served; errors if the image was removed
|  full
:  The file system is full
:  writes fail or wait (*on\_full*)
|  shared
:  Another LUN has a part of the same data
:  served
|  moved
:  The file or RBD image was moved or renamed, and the next start will not find it (gateways do, by the image's id)
:  served
|  nearly\_full
:  The file system may not have enough space for all thin disks
:  served
|  slow
:  In the last minute more than one of 100 commands took longer than a second
:  served
|  image
:  The file is an image of another format than a raw disk
:  served
|  lost\_writes
:  The server lost power with unflushed data: each host gets one error
:  served
|  ready
:  All is well
:  served

# OPTIONS

*-s*, *--socket* _PATH_
	The control socket, which the daemon's configuration names under *control*. Default:
	/run/holdfast/control.sock.

*-j*, *--json*
	Print JSON: see *JSON*.

*-w*, *--wide*
	Print all columns of tables, however wide they are.

*-f*, *--force*
	Confirm a command that takes something away, or move disks although a takeover check has failed.

*--last* _N_
	*pr history*, *witness log*: the number of changes or entries of each LUN. Default: 100
	and 1000.

*--since* _TIME_
	*witness log*: nothing older than this. A time in UTC, such as "2026-11-22 03:00" or
	2026-11-22T03:00:00Z, or an age: a number and a unit (s, m, h, d or w).

*-F*, *--follow*
	*witness log*: print new entries as they come, until you interrupt it. With *--json*, one
	entry a line.

*--older-than* _DURATION_
	*pr prune*: an age: a number and a unit (s, m, h, d or w), such as 30d.

*-n*, *--dry-run*
	Show what would change, and change nothing: *pr prune*, *reload* and the commands that
	change the configuration.

*--user* _NAME_
	*secret set*: the CHAP name that belongs to the secret. Needed when there is none yet.

*--mutual*
	*secret set*: the secret that the target proves, not that of the initiators.

*--once*
	*top*: measure for a second, print that, and end.

*--holder*
	*pr prune*: also remove the holder of the reservation.

*-V*, *--version*
	Print the version.

*-h*, *--help*
	Print a summary of commands and options.

# EXIT STATUS

*0*
	The command succeeded.

*1*
	The daemon did not answer, or refused, or a file cannot be used. Standard error has the
	reason and what to do; standard output is empty, but for *reload --dry-run* and for a change
	that was applied and has not had its full effect.

*2*
	The command line is wrong.

*4*
	*import* has printed a configuration that lacks a target, a LUN or a secret for discovery.

*status --check* has its own: see there.

# JSON

With *--json*, *holdfast* prints one object. Later versions may add members; those listed
here keep their names and meaning. Numbers are integers, except *uptime_s*. Sizes are in
bytes. ISIDs, NAA ids and serials are hexadecimal digits.

*status*
	*version*, *pid*, *state* ("ready" or "stopping"), *uptime_s* (seconds), *config* (its
	file), *driver* ("io_uring" or "epoll"), *sessions*, *sessions_max*, *connections*,
	*half_open*, *half_open_max*, *tasks* (commands in flight), *oldest_us* (of them:
	microseconds since it came, or 0), *logins* (since the daemon started: *admitted*, and
	*refused*, with how many for each reason: *authentication*, *forbidden*, *not_found*,
	*limit*, *other*), *buffers* (*used*, *budget*), *log_dropped* (lines), *targets*, *luns*
	(*total*, and how many are in each state), *troubles* (LUNs that need attention, each
	*target*, *lun*, *name*, *type*, *state*, *state_text*, *advice*, *why*, *severity*:
	"critical" or "warning"), *one_path* (hosts that have lost all paths to a target but one:
	*target*, *initiator*, *had*, and *for_s*, for how many seconds),
	*duplicate_initiators* (sessions that hosts keep taking from each other: *initiator*, *isid*,
	*target*, *group*, the last two *addresses*, and the number of *replacements*; listed from
	the third replacement from another address, until there was none for 60 s), *open_targets* (names of
	targets that everybody may write to), *registrations* (limits that are 80 % used: *target*,
	*lun*, *name*, *used*, *max*, and *initiator*: the one with the most, or null for the limit
	of the LUN), *state_dir* (null, or what is wrong with it: *path*,
	*state*, "hidden", "deleted" or "full", *severity*, *text*, *advice*), *cluster* (null, or
	*cluster*, *gateway*, *state*, *trouble*, *age_ms* and *warnings* as in *cluster status*; how
	many *gateways* there are and are *alive*, and how many are in each of the *states*;
	*takeover_failing*, LUNs that this one could not take over in its last takeover check;
	*unserved*, LUNs that no gateway serves; *taken*, how often this gateway has taken a LUN;
	*let\_go*, LUNs that other gateways got because their disks do not answer this one), *recent* and *space* (as in *lun list*: of all LUNs
	together, and of the one whose file system has the smallest part left, with its *target*,
	*lun*, *name*), *portals* (each *name*, *listen*, *group*, *listening*, *why*), *reactors*
	(each *reactor*, *serves*, *turns*, *sleeps*, *messages*, *ios*, *cpu_us*, *connections*,
	*sessions*, *tasks*), *load* (of all LUNs since the daemon started: *read* and *write*, each
	*bytes* and *latency*, as in *lun list*), *witness* (*luns*: how many; *warnings*, each
	*lun*: its name, *name*, *text*).

*top*
	*seconds* (what was measured), *luns* and *hosts*, each the busiest first: *target*, *lun*,
	*name*, or *initiator* and *sessions*; *iops*, *read_bytes* and *written_bytes* (a second),
	*mean_us* and, of LUNs, *p99_us* (null without commands), *tasks* (that wait now).

*session list*
	*sessions*, by target, initiator and ISID, each: *target* (null for discovery), *type*
	("normal" or "discovery"), *initiator*, *alias* (or null), *isid*, *tsih*, *cid*, *portal*,
	*group*, *peer*, *local*, *reactor*, *connection* (its number in the log), *since* (UTC, as
	2026-11-21T23:04:57.123Z), *commands*, *bytes_from_initiator*, *bytes_to_initiator*, *timed*
	and *timed_us* (its reads, writes and flushes that were answered, and the sum of their
	times), *delayed* (by limits: as in *lun list*), *tasks*, *oldest_us*, *window* (commands it
	may have in flight), *luns* (that it has used), *params*: *header_digest* and *data_digest*
	("None" or "CRC32C"), *initial_r2t*, *immediate_data*, *max_recv_data_segment_length*
	(ours), *initiator_max_recv_data_segment_length*, *max_burst_length*, *first_burst_length*,
	*max_outstanding_r2t*, *max_connections*, *default_time2wait*, *default_time2retain*,
	*error_recovery_level*, *task_reporting*. And *missed*: sessions that came while they were
	counted, and are not listed.

*session close*
	*closed*: the sessions, as in *session list*.

*reload*, and commands that change the configuration
	*file*; *changes*, each *what* ("lun", "target", "portal" or "setting"), *name*, *action*
	("add", "remove", "change" or "replace"), *keys* (that have another value), and of a LUN
	*target* and *lun*; *restart* (keys that need one), each *key*, *line*, *why*; *warnings*,
	texts; *unserved*, names of new or reopened LUNs that are not served yet; *unfinished*,
	texts; *effects* on hosts, each *effect* ("other_disk", "loses_reservation",
	"loses_registration", "loses_disk", "offline", "read_only", "moved", "writable", "gets_disk",
	"shut_out", "reconnects", "no_chap", "other_credentials", "withheld"), *target*, *lun* (as
	these hosts see it) and *name* (both null if it is about the target), *initiators*, *force*
	(whether it needs that), *text*. The commands also have *dry_run*, *diff* (of the file, without secrets) and *note*
	(a sentence, or null).

*lun list*, *lun recover*, *lun adopt*
	*luns*, each: *target*, *lun*, *name*, *type* ("data" or "witness"), *state*, *state_text*,
	*advice* (null: nothing to do), *why* (what keeps it from being served, or null), *size*,
	*block_size*, *physical_block_size*, *uuid*, *naa*, *serial* (these three are null while a
	new LUN was never served), *backend* ("file", "memory", "null", "rbd", "tcmu"), *path* (or
	null), *backing* (the backing files of a qcow2 image that is open, nearest first, each
	*path* and *format*, "raw" or "qcow2"), *engine*, *about* (what opening it found), *home*, *write_cache*, *thin*, *readonly*,
	*write_protected* (for whatever reason), *sessions*, *tasks* (commands with I/O in the
	store), *oldest_us* (of all commands for it that sessions have in flight), *recent* (the
	last 30 to 60 s: *read*, *write*, *flush* and *all*, each *count* and the microseconds
	*mean_us*, *p50_us* and *p99_us*, which are null without commands), *space* (of a thin disk
	that can still grow, otherwise null: *free* and *size* of its file system, and *grow*, what
	it may take), *changes* (of reservations or modes, waiting or in work), *counters*: *read*,
	*write*, *flush*, *discard*, *zero*, *extent*, *space*, *prefetch*,
	*query* and *control* (commands that a plugin answers), each *ios* and *bytes*;
	*conflicts*; *parked* (commands that waited for an atomic one); *delayed_by_lun* and
	*delayed_by_host* (what waited for the limit of the LUN, and of its host), each *commands*,
	*us* (how long all of them waited together) and *refused* (commands that got TASK SET FULL,
	because too many waited); *latency*, see below. *limits*: *iops*, *bandwidth*, *burst*, 0 if
	there is none. *pr*: *known* (false: the rest may be wrong), *type*, *type_name*,
	*registrants*, *generation*, *reserve6*.
	*lun list* also has *one_path*, as *status* has.

	*latency* has *read*, *write* and *flush*: how long these commands took from their
	arrival to their answer, since the daemon started, without refused ones and without what
	they waited for a limit. Each has *count*, *sum_us* (of all times), and *classes*: how many
	took less than 8.192 us, then less than 16.384 us, and so on, always twice as long. The 25th
	class has all that took longer than 68.7 s; empty ones at the end are left out.

*pr history*
	*luns*, each: *target*, *lun*, *name*, *damaged_lines* (of its files, left out),
	*lost* (records, since the daemon started), *error* (why its files cannot be read,
	or null), *changes*, each: *seq*, *time* (UTC), and either *lost*, how many are
	missing before it, or: *by* (null, or *initiator*, *isid*, *group*, or
	*administrator*, a user id), *action*, *type* (of an action that has one), *key*,
	*sa_key*, *added*, *removed*, *changed* (registrations: *initiator*, *isid*,
	*group*, *key*), *more* (how many of these are not listed), *before* and *after*
	(the reservation, if it changed: null, or *type*, *type_name*, *holder*, which is
	null when all registrants are), *reserve6* (if it changed), *registrants*,
	*generation*, *aptpl*, *value* (a checksum of the reservations).

*pr export*, and the document of *pr import*
	*format* ("holdfast-pr"), *version* (1), *uuid* (of the LUN, which must be the
	one it is imported to), *target*, *lun*, *name*, *exported* (when), *type* (the
	code of SPC-4, 0 for none), *type_name*, *generation*, *aptpl*, *registrants* in
	the order of registration, each *initiator*, *isid* (12 hexadecimal digits),
	*target*, *group* (portal group), *key* (0x and 16 hexadecimal digits), *holder*.
	An import needs all of it but *target*, *lun*, *name*, *exported* and *type_name*
	of the LUN, and takes nothing else.

	A name that another host has registered (SPEC_I_PT, REGISTER AND MOVE) may not be
	UTF-8. Then *initiator* has '?' for each byte above 127, and *initiator_hex* has the
	exact bytes; *pr show*, *pr history* and *pr prune* do the same.

*cluster status*, *cluster move*, *cluster maintenance*, *cluster forget*, *cluster redefine*
	*cluster* and *gateway* (names), *state* ("joined"; "waiting", for a moment; "alone": it
	takes no part; "cut_off": Ceph does not answer), *trouble* (why, or null), *age_ms* (how old
	the rest is, or null), *warnings* (each *severity*, "critical" or "warning", *text*, *advice*
	or null), *gateways*, each *name*, *state* ("alive", "maintenance", "dead", "unknown"),
	*since* (when it died, or null), *luns* (how many it serves), *groups*, *host*,
	*portals* (as discovery at other gateways names them: "ADDRESS:PORT,GROUP"), *takeover_check*
	(how many LUNs it has *checked*, how many are *failing*, and one *reason* or null; null if
	the gateway is dead, has not checked yet, or runs version 0.2.0); *luns*, each
	*lun* (TARGET/NAME), *name*, *gateway* (that has it or had it last, or null), *alive*
	(whether that one is, or null), *served* (whether it also has the disk open, or null), *to*
	(who shall have it next, or null), *takeover_failing_on* (names of gateways; each reports up
	to 64 LUNs by name), *size*, *epoch* (a number that grows with each gateway
	that gets it).

*pr prune*
	*target*, *lun*, *name*, *dry_run*, *pruned* and *kept* (of those not logged in),
	each *initiator*, *isid*, *group*, *key*, *holder*, *last_seen* (UTC, at the
	latest, or null); kept ones *why* ("holder", "recent", "unknown", "gateway").

*pr show*, *pr import*, *pr clear*
	*luns*, each: *target*, *lun*, *name*, *state* and *why* (as in *lun list*; "damaged" and
	"waiting_for_lock": the rest is not known), *type* (the code of SPC-4, 0 for none),
	*type_name*, *scope* ("LU" or null), *generation*, *aptpl*, *reserve6* (null, or
	the *initiator*, *isid* and *group* that holds it), *registrants* in the order of
	registration, each *initiator*, *isid*, *group*, *key* (as 0x0123456789abcdef),
	*holder*, *logged_in* (null: it uses another gateway), *gateway* (that one, or null), *peer*
	(or null), *initiator_sessions*.

*witness show*
	*luns*, each: *target*, *lun*, *name*, *state* (as in *lun list*), *known* (false: the
	reservations are not known, and *owner* is the last known one), *watched*, *run* (of the
	daemon, by its journal), *owner* (null, or *initiator*, *everybody* for an all registrants
	type, *type*, *type_name*, *since*, *for_ms*, *defences*, *in_rhythm*, *defended*,
	*defended_ms*: how long ago), *nodes*, each *initiator*, *owner* (with an all registrants
	type true for every registered host), *sessions*, *keys* (registered paths), *gone*,
	*challenged*, *heartbeat* (null, or *software*, *beats*, *offset*, *since*), *paths*, each
	*isid*, *group*, *logged_in*, *lost*, *since*, *key* (or null); *software*, each *name*,
	*confidence* ("likely" or "sure"), *since*; *warnings*, each *name*, *text*, *advice* (what
	to do, or null); *counts*: *changes* (of ownership), *challenges*, *removals* (of a host by
	another), *defences*, *no_room* (hosts or paths beyond the 64 and 16 that are kept);
	*latency* (*usual_us*, *lately_us*: means, *longest_us*: since the daemon started), *space*
	(*store* and *state*, each null or *free* and *size*), *samples_dropped* (I/O not looked
	at), *journal_lost*.

*witness log*
	*luns*, each: *target*, *lun*, *name*, *sequence* (of the last record), *damaged_lines*,
	*error* (or null), *entries*, each *seq*, *time* (when it happened), *written* (when the
	journal got it), *kind*, *text* (in words), and as the kind has them *initiator*, *isid*,
	*group*, *other* (initiator; of "started" and "stopped": gateway), *how*, *type*, *flag*,
	*count*, *value*; *utc* and *mono* (milliseconds), *run*.

*witness explain*
	*luns*, each: *target*, *lun*, *name*, *story*: sentences.

# THE SOCKET

Other programs may use the socket themselves. A request is one line with a JSON object of at
most 2 MiB: *cmd* is the command as above; *lun*, *force*, *last*, *dry_run*, *holder*,
*older_than* (seconds), *document*, *initiator*, *target*, *tsih*, *since* (seconds since
1970), *brief* (of *witness log*: true leaves out logins, registrations, defences and clean
logouts), *after* (an object: of each LUN's name, the sequence to go on behind), *gateway* (of
*cluster move*, and of *cluster forget* the gateway or LUN) and *away* (true for
*cluster maintenance on*) are its arguments. The answer is one line: *ok* true and *result*, the object above (of *top* the
counters from which it is made); or *ok* false, *code* (one of "bad_request",
"unknown_command", "not_found", "refused", "bad_document", "timeout", "failed", "internal"),
*error*, a sentence, and perhaps *hint*, another. A connection carries one request after the
other, and is closed when none has come for 10 s.

```
{"cmd": "pr show", "lun": "iqn.2026-11.com.example:cluster1/0"}
```

A change that a LU cannot make within 10 s, because I/O of the LUN does not end, is
answered "timeout"; it is made when that I/O has ended.

The socket has mode 0600: only the user *holdfastd* runs as, and root, may ask. A
file beside it, of the same name with .lock, says whose it is; it stays when the
daemon ends.

# EXAMPLES

```
# holdfast status
# holdfast top
# holdfast --socket run/control.sock session list
# holdfast --json lun list | jq -r '.luns[] | select(.state != "ready") | .name'
# holdfast lun add iqn.2026-11.com.example:cluster1 csv2 path=csv2.img size=1T --dry-run
# holdfast lun resize csv 2T
# holdfast initiator allow iqn.2026-11.com.example:cluster1 iqn.1991-05.com.microsoft:hv3
# holdfast pr show csv
# holdfast pr history --last 20 csv
# holdfast pr export csv > csv.pr && holdfast pr import --force csv csv.pr
# holdfast pr prune --dry-run --older-than 30d csv
# holdfast witness explain quorum
# holdfast witness log --since 2h --follow
# install -m 600 /dev/null holdfast.yaml && holdfast import tgt /etc/tgt/targets.conf > holdfast.yaml
# holdfast --json witness show | jq -r '.luns[] | .name as $n | .warnings[] | "\\($n): \\(.text)"'
```

# FILES

In *state_dir* of the configuration, besides what the daemon needs to start:

_lu-UUID.history.0_, _lu-UUID.history.1_
	The history of a LUN's reservations: a line for each change, its CRC32C and a JSON
	object. They take turns; the older one is removed when the newer one has 10,000.
	They may be removed while the daemon is stopped.

_lu-UUID.witness.0_, _lu-UUID.witness.1_
	What *witness log* shows, in the same form, and now and then the whole picture as
	*witness show* has it (kind "picture").

_host-luns_
	Which disk each host last saw behind each LUN number, and whether it has logged out.

_sessions.0_, _sessions.1_
	The journal of logins and logouts, in the same form.

# SEE ALSO

*holdfast-doctor*(8), *holdfastd*(8), *holdfast.yaml*(5)
