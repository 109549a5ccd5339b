HOLDFAST(8) "Holdfast" "System administration"

# NAME

holdfast - monitor and configure a running Holdfast iSCSI target

# SYNOPSIS

*holdfast* [*--socket* _PATH_] [*--json*] [*--wide*] _COMMAND_

*holdfast* *init* [_OPTIONS_]

*holdfast* *import* *tgt* | *lio* _FILE_

*holdfast* *doctor* [_OPTIONS_] _URL_

*holdfast* *help* [_COMMAND_]

*holdfast* *--version* | *--help*

_COMMAND_ is one of:

	*status* [*--check*]++
*top* [*--once*]++
*session list*++
*session close* _INITIATOR_ | _TSIH_ [_TARGET_]

	*target list* | *host list* | *portal list*++
*target show* _TARGET_++
*host show* _HOST_

	*lun list* [_LUN_]++
*lun show* _LUN_++
*lun recover* _LUN_++
*lun adopt* _LUN_

	*snapshot create* [*--dry-run*] [*--temporary*] [*--no-wait*] _LUN_... _NAME_++
*snapshot list* [_LUN_]++
*snapshot delete* [*--dry-run*] _LUN_@_NAME_++
*snapshot rollback* *--force* | *--dry-run* [*--no-snapshot*] _LUN_@_NAME_++
*snapshot send* [*--dry-run*] [*--force*] [*--since* _OLDER_] _LUN_@_NAME_ [_FILE_]++
*snapshot receive* [*--dry-run*] [*--force*] _FILE_ [_STREAM_]++
*snapshot base* _FILE_

	*pr show* [_LUN_]++
*pr history* [*--last* _N_] [_LUN_]++
*pr export* _LUN_++
*pr import* *--force* _LUN_ [_FILE_]++
*pr prune* *--force* | *--dry-run* [*--older-than* _DURATION_] [*--holder*] _LUN_++
*pr clear* *--force* _LUN_

	*witness show* [_LUN_]++
*witness log* [*--since* _TIME_] [*--last* _N_] [*--follow*] [_LUN_]++
*witness explain* [_LUN_]

	*cluster status*++
*cluster move* [*--force*] _LUN_ _GATEWAY_++
*cluster maintenance* [*--force*] *on* | *off*++
*cluster forget* _GATEWAY_ | _LUN_++
*cluster redefine* _LUN_

	*token create* _NAME_ _KEY_=_VALUE_...++
*token list*++
*token revoke* _NAME_

The following commands change the configuration, and also accept *--dry-run* and *--force*:

	*lun add* _TARGET_[/_NUMBER_] _NAME_ [_KEY_=_VALUE_]...++
*lun set* _LUN_ _KEY_=[_VALUE_]...++
*lun map* _LUN_ _HOST_ [*lun*=_NUMBER_] [*readonly*=*on* | *off*]++
*lun unmap* _LUN_ _HOST_++
*lun resize* _LUN_ [[+]_SIZE_]++
*lun offline* | *lun online* _LUN_++
*lun remove* *--force* _LUN_++
*lun delete* _LUN_++
*lun rename* _LUN_ _NEW_++
*snapshot clone* [*--target* _TARGET_[/_NUMBER_]] [*--readonly*] _LUN_@_NAME_ _NEW_ [_KEY_=_VALUE_]...++
*target add* _TARGET_ [_KEY_=_VALUE_]...++
*target set* _TARGET_ _KEY_=[_VALUE_]...++
*target remove* *--force* _TARGET_++
*host add* [*--generate*] _NAME_ _KEY_=_VALUE_...++
*host set* _HOST_ _KEY_=[_VALUE_]...++
*host remove* _HOST_++
*initiator allow* | *initiator deny* _TARGET_ _INITIATOR_ | _HOST_++
*secret set* [*--user* _NAME_] [*--mutual*] _TARGET_ | _HOST_ | *discovery* [_FILE_ | *--generate*]++
*reload*++
*upgrade*

# DESCRIPTION

*holdfast* sends a command to a running *holdfastd*(8) over its control socket, and prints the
result as a table or as JSON. *init*, *import* and *doctor* work without the daemon.

_TARGET_ and _INITIATOR_ are iSCSI names (IQNs). _HOST_ is a host that is defined in the
configuration (*HOSTS* in *holdfast.yaml*(5)). _LUN_ is either the LUN's name in the configuration,
or the target name, a slash and the LUN number, such as iqn.2026-11.com.example:cluster1/0. Where
_LUN_ is optional, the default is all LUNs. A _GATEWAY_ is one of several Holdfast servers that
export the same Ceph RBD images (*CLUSTER* in *holdfast.yaml*(5)).

A target can also be given by its short name, the part after a colon, if only one target ends in it:
cluster1, or cluster1/0 for its LUN 0. Scripts should use full names, because a new target can make
a short one ambiguous. *secret set* prefers a host of that name.

On a terminal, a table shows the most important columns that fit, and long names are truncated on
the left ("..mple:cluster1"). *--wide* shows everything. Output to a pipe or file is never
truncated, and keeps the same columns in every version, so that scripts can rely on it. Columns
marked (+) below appear only on a terminal or with *--wide*.

Queries do not slow down I/O. The daemon collects values from its event loops (reactors) one after
another, so the values in one result can be a few milliseconds apart.

# COMMANDS

## Setup and help

*init* [_OPTIONS_]
	Creates the first configuration of a server, for one Hyper-V or KVM cluster. On a terminal,
	it asks for those of the first four options that are missing. It must be the first argument.

	The configuration has two targets: _PREFIX_:quorum with the witness disk, and _PREFIX_:data
	with the other disks. Each host gets a generated CHAP secret and is in the group *cluster*,
	which is the ACL of both targets. Each network gets a portal in its own portal group, which
	accepts logins only from that network. To add a host later, use *host add --generate* with
	group=cluster.

	For each host, *init* prints the *iscsiadm*(8) or PowerShell commands that log in now and at
	every boot. It also saves them beside the configuration, as connect-_NAME_.sh or
	connect-_NAME_.ps1. They contain the host's secret, and later changes do not update them;
	you can delete them after use. The PowerShell commands have not been tested on Windows.

	*init* makes the checks of *holdfastd --check* first, and creates all files, with mode 0600,
	or none. It refuses to run if one of them exists or the daemon is running. To start over,
	stop the daemon and move the files away; disks with the same names keep their data.

	Unless the daemon is to run as root, its group may read the configuration, and it gets
	those of its directories that are missing or empty.

	*--platform* *kvm* | *hyper-v*
		Selects the hosts' commands, and a witness of 64M or 500M.

	*--network* _NETWORK_
		A storage network, such as 10.0.1.0/24 or fd00:1::/64. Repeat it for multipathing. The
		portal listens on the server's address in the network. If the server has several, or
		none yet, write the address in its place: 10.0.1.5/24.

	*--host* _NAME_=_IQN_
		A host; repeat it for each. A Linux host has its IQN in
		/etc/iscsi/initiatorname.iscsi. For a Windows host with the default IQN, its full DNS
		name is enough: hv1.example.com.

	*--disk* _NAME_=_SIZE_ | _NAME_=_PATH_
		A data LUN; repeat it for each. With a size, the daemon creates the thin file
		_NAME_.img. An absolute path names an existing block device or file. A 4Kn device
		gets *block_size: 4096*.

	*--data-dir* _DIRECTORY_
		The directory for these files and the witness. Default: /srv/holdfast.

	*--user* _USER_
		The user that the daemon runs as. Default: holdfast. If that user does not exist, or
		could not use a disk or directory, the default is root; in the second case a warning
		names the path.

	*--prefix* _PREFIX_
		The targets' names up to the colon. Default: "iqn.2026-11.io.holdfast." and the
		server's host name.

	*--port* _PORT_, *--state-dir* _DIRECTORY_, *--socket* _PATH_
		The portals' TCP port, and the keys *state_dir* and *control*.

	*--config* _FILE_
		The file to create. Default: /etc/holdfast/holdfast.yaml.

	*-n*, *--dry-run*
		Check and print the configuration, without creating a file.

*help* [_COMMAND_]
	Shows the arguments and options of a command, and an example, as does _COMMAND_ *--help*.
	With only the first word, such as *help lun*, it lists the commands of that group.

*complete* _WORD_...
	Prints the completions of the last word of a command line, one per line; exit status 3 means
	that it is a file name. The installed completion scripts for bash (which needs the package
	bash-completion) and zsh call it. They complete commands, options and configuration keys,
	and for a user who may use the socket also LUNs, snapshots, targets, hosts, initiators,
	gateways and tokens.

## Status and sessions

*status* [*--check*]
	Shows the state of the daemon: version, uptime, targets and LUNs; sessions, connections and
	incomplete logins; commands in flight and the age of the oldest; read, write and flush
	latency in the last minute; the thin LUN with the least free space; the number, age, space
	and failures of snapshots; data buffer usage; and the load of each reactor.

	Each LUN or host that needs attention has a line that begins with WARNING. A host that has
	lost all paths but one is listed until a path is restored or the host logs out of the
	target.

	With *--check*, the command is a plugin for Nagios and Icinga. It prints one status line,
	with performance data after '|'. If there are several problems, a line for each follows. The
	exit status is:

	*0* (OK)
		There is no problem.

	*1* (WARNING)
		A LUN is nearly full, slow or offline; a witness LUN has a warning; a portal is not
		listening; a host has only one path left; two hosts use the same initiator name and
		ISID; any host can write to a target (see *initiators* in *holdfast.yaml*(5)); 90 %
		of the session limit is in use; 80 % of the registration limit of a LUN or host is
		in use; a snapshot has failed, is overdue or has no space; a gateway is dead; or a
		DRBD replica is disconnected or out of date.

	*2* (CRITICAL)
		Hosts cannot use a LUN or may lose data; no portal is listening; this gateway is not
		participating in its cluster or has failed its takeover check (see *cluster
		status*); or the daemon does not respond.

	*3* (UNKNOWN)
		The user has no access to the control socket. Let the monitoring system run the
		command with sudo.

*top* [*--once*]
	Shows the current load of LUNs and hosts, busiest first, and refreshes it every second: IOPS
	(reads, writes and flushes), read and write throughput, mean latency, the 99th percentile of
	the latency (LUNs only), and queue depth. For a LUN, the queue depth counts the commands in
	its backend; for a host, it counts all commands in flight. LUNs that have not been used
	since the daemon started are omitted. Press *q* or Ctrl-C to quit.

	(+) For a LUN, it also shows the throughput of offloaded copies to it, and the number of
	copy commands that it refused in that second.

	With *--once* or *--json*, or if the output is not a terminal, *top* measures for one
	second, prints the result and exits.

	Latency has the resolution of one event loop iteration: a command that completes within one
	iteration shows as "<10us". Write latency includes the transfer of the data. Latency
	excludes delays caused by QoS (see *RATE LIMITS* in *holdfast.yaml*(5)).

*session list*
	Lists the sessions with target, initiator, ISID, TSIH, portal, portal group, initiator
	address, reactor, login time, digests, commands received, bytes read and written, commands
	in flight, and the age of the oldest command. Discovery sessions have no target.

*session close* _INITIATOR_ | _TSIH_ [_TARGET_]
	Closes all sessions of an initiator, only its sessions with _TARGET_, or the session with
	the given TSIH. *session list --wide* shows TSIHs and full names. The host logs in again
	automatically, so use this command to reset a stuck session. To keep a host out, use
	*initiator deny*.

## Targets, hosts and portals

These commands show the configuration that is in force, without secrets. CHAP is *none*, *one-way*,
*mutual*, or *optional* if a login without it is allowed, too.

*target list*
	Lists all targets, also empty ones, with their numbers of LUNs and sessions, the kinds of
	CHAP that their hosts use, their portals, networks and ACL.

*target show* _TARGET_
	Shows a target's settings; each host of its ACL with its kind of CHAP and its LUNs; and the
	LUNs with size, state, rate limits and backing store.

*host list*
	Lists the hosts with group, sessions, the kinds of CHAP that they use, rate limits, the
	number of targets that admit them, and initiator names.

*host show* _HOST_
	Shows a host, and each LUN that it sees: under which number, and through which entry of the
	target's *hosts*. _HOST_ can also be a group, or the name of a host's initiator.

*portal list*
	Lists the portals with address, portal group, whether they listen, sessions, the address
	that discovery reports, and the networks that may use them.

## LUNs

*lun list* [_LUN_]
	Lists LUNs with:

	- target, number, name, type, size, block size and state (see *STATES*);
	- I/O engine, write cache, thin provisioning and read-only setting;
	- the home reactor, which applies the LUN's reservation and mode page changes;
	- the number of sessions that have used the LUN, the number of commands in its backend, and
	  the age of its oldest command;
	- (+) mean and 99th percentile latency of reads, writes and flushes in the last minute;
	- (+) free space in the file system of a thin LUN;
	- bytes read, bytes written and reservation conflicts since the daemon started;
	- (+) bytes that offloaded copies have written to the LUN, and refused copy commands;
	- the reservation type and the number of registrations;
	- (+) the rate limits and the backing store.

	The reservation type is WE (write exclusive) or EA (exclusive access), with the suffix -RO
	(registrants only) or -AR (all registrants), or RESERVE6 for a reservation made with
	RESERVE(6). Type and registrations show as ? if they are unknown, for example while another
	gateway serves the LUN.

	The backing files of open qcow2 images are listed below the table.

*lun show* _LUN_
	Shows a LUN's state and identifiers, whether it uses direct I/O, the ACL entries that see it,
	and its keys as *lun set* takes them, including defaults.

*lun recover* _LUN_
	Returns a *failed* or *shrunk* LUN to service. Writes that were in the cache at the time of
	the failure may be lost, and the error is not reported again. Therefore repair the backing
	store first, and stop the machines that use the LUN or check their data. After the command,
	reads return the data on the backing store, not the previously cached data. The command has
	no effect on a LUN that is ready. It fails while the backing store is still too small.
	It also ends the states *io_errors* and *no_space* at once.

*lun adopt* _LUN_
	Serves a LUN although its saved reservations are missing or do not match its backing store
	(states *lost_state* and *strange_state*). The LUN gets the reservations that are now in
	*state_dir*, if there are any. Fenced hosts can then write again, so use this command only
	if no host has to remain fenced, or if all hosts are stopped. For other ways to recover,
	see the log and *RESERVATION STATE* in *holdfastd*(8).

	In the state *wrong_disk*, it binds the LUN to the device to which its path leads now. Hosts
	take that for their disk and write to it, so it must have the LUN's data.

	On a gateway, *lost_state* means that the reservations are not in Ceph. They may still be in
	the *state_dir* of the standalone server that served the LUN before. If that server is now a
	gateway, move the LUN there with *cluster move*. Use *lun adopt* only if the reservations
	are permanently lost.

## Snapshots

A snapshot has the data of a LUN at one instant. It is crash-consistent: it has what the disk would
have after a power failure. Witness LUNs have no snapshots. Schedules and storage are configured
under *SNAPSHOTS* in *holdfast.yaml*(5), and _docs/snapshots.md_ is a guide to backups.

_NAME_ has up to 64 letters, digits, '.', '\_' and '-', and begins with a letter or digit. Names
that begin with "auto-" are reserved for the schedule. A LUN can have 256 snapshots.

*create*, *delete*, *rollback* and *clone* run as jobs in the daemon, and *holdfast* waits for them.
It shows their progress on standard error: continuously on a terminal, otherwise once a minute. If
you interrupt *holdfast*, the job continues. *--dry-run* makes the checks and changes nothing.

*snapshot create* [*--temporary*] [*--no-wait*] _LUN_... _NAME_
	Takes a snapshot of up to 64 LUNs at one instant, while hosts use them. Either all of them
	get the snapshot, or none. For one LUN, you can also write _LUN_@_NAME_.

	The command prints and flushes one line as soon as the instant has passed. A script that
	has frozen its guests can then thaw them. A second line follows when the snapshot is
	complete. If the snapshot fails, even after the instant, the exit status is 1.

	*--no-wait* exits after the first line. The snapshot can still fail later: *snapshot list*
	shows it as *complete* only if it has succeeded.

	*--temporary* copies only the data that hosts overwrite, which suits a single backup of a
	LUN without reflinks. A LUN can have one such snapshot. When it is deleted or the LUN is
	closed, it becomes a *bookmark*: it has no data, but can be the base of an incremental
	backup.

*snapshot list* [_LUN_]
	Lists the snapshots, oldest first, with their instant (UTC), state (*creating*, *complete*
	or *bookmark*), method, the size of the LUN, allocated space and path. Blocks that are
	shared with the LUN or other snapshots count for each snapshot. Running jobs and warnings
	follow the table. The methods are:

	- *reflink*: a raw file that shares blocks with the LUN's file (XFS, btrfs);
	- *copy*: a sparse raw file with a copy of the data;
	- *temporary*: see *snapshot create*;
	- *rbd*: a snapshot in Ceph;
	- *command*: made by the *create* command of the configuration, as with LVM or ZFS.

	Do not write to a snapshot's file, and mount it only read-only. *snapshot send*, *rollback*
	and a writable *clone* refuse a file whose modification time has changed.

*snapshot delete* _LUN_@_NAME_
	Deletes a snapshot or bookmark. It is refused while the snapshot is being read, or served
	by *snapshot clone --readonly*.

*snapshot rollback* *--force* [*--no-snapshot*] _LUN_@_NAME_
	Replaces the data of a LUN with that of a snapshot. Unmount the LUN on all hosts and take it
	offline first: a host that keeps it mounted would write its cached metadata over the
	restored data. The LUN keeps its identity, size and present reservations, and stays offline.

	The present data is first kept as the snapshot before-rollback-_TIME_, unless you give
	*--no-snapshot*. If a rollback does not end, for example after a crash, the LUN is not
	served until you repeat the command.

	While the rollback runs, this daemon refuses *lun online*, *lun remove* and any other change
	that would interrupt it, even with *--force*. Stopping the daemon interrupts it.

*snapshot clone* [*--target* _TARGET_[/_NUMBER_]] [*--readonly*] _LUN_@_NAME_ _NEW_ [_KEY_=_VALUE_]...
	Makes a file or RBD image with the data of the snapshot, and adds it as the LUN _NEW_ (see
	*COMMANDS THAT CHANGE THE CONFIGURATION*). The clone has its own identity, no reservations,
	the block sizes of _LUN_, and the key *origin*. Other keys are given as for *lun add*, except
	those that describe the backing store. The default target is that of _LUN_.

	A cluster identifies a disk by the signature in its data, so it cannot tell a clone from its
	origin. The command therefore needs *--force* if a host would see both. Normally, use
	*--target* with a target whose ACL has only the backup or test host.

	The configuration change is checked before any data is copied. If it fails later, or if you
	interrupt the command, standard error names the file or image that remains.

	*--readonly* adds a read-only LUN. If the snapshot has a path, that is served without a
	copy. Most file systems need a writable clone to replay their journal.

## Sending and receiving snapshots

A stream has the data of a snapshot (a full stream), or the 64 KiB blocks that have changed since an
older one (an increment). Holes and blocks of zeroes take almost no room in it. Its format is Ceph's
"rbd diff v1" with a checksum after its end, so *rbd import-diff* reads it too, but does not verify
it. It is neither compressed nor encrypted.

A stream names a snapshot by its *label*: the name, a hash of the LUN's identity and the snapshot's
*id*, such as nightly-5c1e07aa-8f3b2d90c4e6a711. An increment is therefore never applied to another
snapshot of the same name.

*snapshot send* [*--since* _OLDER_] _LUN_@_NAME_ [_FILE_]
	Writes a stream to _FILE_, or to standard output unless that is a terminal. _FILE_ appears
	only when it is complete, and replaces only an older stream, with *--force*. The exit status
	is 0 only if the stream is complete. Standard error says what was sent. *--dry-run* estimates
	the size without reading the data.

	_OLDER_ is the name or the label of a snapshot or bookmark. If the changes since then are not
	known, for example after a crash or a rollback, a full stream is sent, and standard error
	says why. The same holds for a label that the LUN does not have; an unknown name is an
	error. An empty _OLDER_ asks for a full stream.

	The daemon sends up to 16 streams at a time. It ends a stream whose output has stalled for an
	hour.

*snapshot receive* _FILE_ [_STREAM_]
	Applies a stream from the file _STREAM_ or from standard input to the copy _FILE_, a sparse
	raw image. It needs no daemon and no configuration. *--dry-run* verifies the stream and
	checks it against the copy, without changing the copy. _FILE_ may be a symbolic link that
	belongs to you or to root.

	The whole stream is stored and verified before the copy is touched, so a truncated or damaged
	stream leaves the copy as it was. A full stream needs free space for its data beside the old
	copy, and an increment for twice its data. A stream is refused if it would leave less than
	1 % of the file system or 1 GiB free, whichever is less. Streams of *rbd export-diff* are
	accepted, but have no checksum.

	An increment is applied only to a copy that equals its base, has no hard links, and has the
	size and modification time that the last receive gave it. Receiving the last increment again
	succeeds and changes nothing. A full stream needs *--force* to replace a file that is not a
	copy, has been changed, or is not known to be of the same LUN. A file that a daemon serves, or
	into which another receive runs, is always refused.

	While an increment is applied, the copy is named _FILE_.holdfast-applying, so that nobody uses
	it half changed. After a crash, the next *snapshot receive* or *snapshot base* completes it
	from _FILE_.holdfast-incoming. The record _FILE_.holdfast names the snapshot that the copy
	equals. To move a copy, move both files and preserve the modification time.

*snapshot base* _FILE_
	Prints the label of the snapshot that the copy equals. If there is no such copy, it prints
	nothing and exits with 1. This backup therefore sends an increment whenever it can:

```
base=$(ssh backup holdfast snapshot base /backup/csv1.img)
holdfast snapshot send csv1@nightly --since "$base" |
    ssh backup holdfast snapshot receive /backup/csv1.img
```

## Persistent reservations

*pr show* [_LUN_]
	Shows the persistent reservation (type, scope, generation and last APTPL bit) and the
	registrants. For each registrant it shows the key, whether it holds the reservation, whether
	its I_T nexus is logged in and from which address, initiator, ISID, portal group, and the
	initiator's number of sessions with the target over all paths. A gateway knows only its own
	sessions; for other registrants it names the gateway to ask.

*pr history* [*--last* _N_] [_LUN_]
	Shows the last _N_ reservation changes of each LUN (default 100), oldest first. At least the
	last 10,000 changes of each LUN are kept, and they survive restarts. Each record has:

	- a sequence number, the time (UTC) and the service action;
	- the initiator (name, ISID, portal group), or the administrator's user ID;
	- the reservation key and the service action key;
	- the resulting generation and number of registrants;
	- the reservation, if it changed;
	- the registrations that were added (+), removed (-) or given a new key (~).

	The history also includes RESERVE and RELEASE commands, and these events at daemon startup:

	*power on*
		The server was rebooted, and the LUN has *pr_retain: standard*.

	*found at start*
		The reservations differ from the last record. Either the daemon was killed before it
		recorded the last changes (records are written asynchronously), or the file with the
		reservations was replaced.

	*damaged*
		The saved reservations could not be read; see *STATES*.

	If the file system is full, records are lost, and the history shows how many. The
	reservation changes themselves normally succeed; see *FAILURE HANDLING* in *holdfastd*(8).

*pr export* _LUN_
	Prints the reservations of a LUN as a JSON document, for backup or editing.

*pr import* *--force* _LUN_ [_FILE_]
	Replaces the reservations of a LUN with those in a document, which is read from _FILE_ or
	standard input. The change is atomic. When the command returns, the new reservations are
	stored and in effect, and no write from a removed host is still in flight. An invalid
	document changes nothing, and the error message says what was expected. PRGENERATION becomes
	the larger of the current value and the document's value, plus one.

	Affected initiators get a unit attention:

	- REGISTRATIONS PREEMPTED if they lose their registration;
	- RESERVATIONS PREEMPTED if they lose only the reservation;
	- RESERVATIONS RELEASED if a reservation that they shared ends or changes its type.

*pr prune* *--force* | *--dry-run* [*--older-than* _DURATION_] [*--holder*] _LUN_
	Removes stale registrations, that is, those whose I_T nexus is not logged in. A removed
	initiator gets a unit attention when it returns. *--dry-run* lists the registrations that
	would be removed, and gives one of these reasons for each stale registration that would be
	kept:

	*holder*
		The registrant holds the reservation; with an all registrants type, every registrant
		does. *--holder* removes holders too. Removing the last holder ends the reservation.

	*recent*
		The nexus was logged in within the time given by *--older-than*.

	*unknown*
		*--older-than* was given, and no login of the nexus is on record.

	*gateway*
		The nexus uses another gateway, and only that gateway knows whether it is logged in.
		Move the LUN to that gateway and prune there.

	The time of the last session comes from a journal of logins and logouts. If the journal has
	a gap, the latest possible time is assumed, so no registration is removed too early. An
	initiator that logs in just as its registration is being removed still loses it, and gets a
	unit attention.

*pr clear* *--force* _LUN_
	Removes all registrations and the reservation of a LUN, like the CLEAR service action. Each
	registrant gets a unit attention, and the log records the command with the user ID.
	Afterwards every host can write, including fenced hosts. Use it only if the reservation
	holder is permanently gone and no other host is registered.

## Witness LUNs

A witness LUN (*type: witness*) is the quorum disk of a cluster of hosts. Its *owner* is the host
that holds the reservation. An owner *defends* the disk by renewing its reservation regularly.
Another host *challenges* the owner by trying to take the reservation. A host has a *heartbeat* if
its cluster software, such as sbd, regularly reads or writes the same sectors.

*witness show* [_LUN_]
	Shows the owner, when it became the owner, when it last defended the disk, the cluster
	software in use, and any warnings. For each host it shows the sessions, the registered
	paths, when the last session ended, when the host challenged the owner, and its heartbeat.
	While the LUN is not ready, for example because another process has locked its file, its
	reservations are unknown, and the command shows the last known owner from the journal.

	The cluster software is detected from its access pattern, with the confidence *sure*,
	*likely* or *unknown*. Detection does not read the disk's data, and its result is
	informational only:

	- Windows: the owner of a type 5 reservation repeats RESERVE every 3 s;
	- fence_scsi and fence_mpath: their keys and service actions;
	- sbd, sanlock and o2cb: the sectors that hosts read and write regularly.

	The hosts that *holdfast doctor* simulates are listed only while they have a session or a
	key. Software detection, the counters and *witness explain* ignore their commands, unless a
	command affects another host: by removing its key, by challenging it, or by reserving the
	disk while that host is registered or has a heartbeat. *witness log* and *pr history* always
	show these commands.

	*holdfast status* also lists the current warnings, and *holdfastd*(8) logs the start and end
	of each one (event=witness_warning). The warnings are:

	*failed* and the other *STATES*
		The LUN needs attention.

	*one_registrant*
		Only one host is registered, but there used to be more.

	*no_defence*
		The owner used to defend the disk regularly, but has not done so for 10 s.

	*owner_gone*
		The owner has had no session for 10 s. With an all registrants reservation, no
		registered host has had one.

	*path_lost*
		A host is still logged in, but one of its paths has been down for 10 s, or did not
		reconnect after a daemon restart. The message names all such hosts.

	*heartbeat_lost*
		A host's heartbeat stopped without a logout, or did not resume within 2 minutes of a
		daemon restart.

	*slow*
		Latency is above 20 ms, and more than four times its usual value.

	*nearly_full*
		The file system of the LUN or of *state_dir* has less than 5 % free. The witness and
		its reservations keep working, because their space is preallocated.

	*journal_lost*
		Journal entries are missing because they could not be written or read.

	*no_lane*
		The daemon was started without a witness LUN, so this LUN has no dedicated thread
		until the next restart.

	*not_watched*
		The LUN is served but not monitored, because its journal does not respond or memory
		ran out. The log gives the reason.

*witness log* [*--since* _TIME_] [*--last* _N_] [*--follow*] [_LUN_]
	Shows the events on witness LUNs with their times, oldest first: daemon starts and stops,
	logins and logouts, registrations, removed registrations and who removed them, ownership
	changes, challenges, heartbeats that started or stopped, sbd messages, and warnings. At
	least the last 10,000 entries are kept, and they survive restarts.

	Regular defences are summarised in one entry every 10 minutes. Other repeated events are
	logged at increasing intervals, with a count. In a flood (a burst of more than 2,000
	entries, or a sustained 20 per second), some entries are dropped.

	*--follow* continues across daemon restarts. Rate-limited entries appear late, but show the
	time of the event.

	With several gateways, any gateway can show the log, and the log records which gateway
	served the LUN at which time. Sessions and paths are those of the serving gateway.

*witness explain* [_LUN_]
	Explains the last ownership change in a few sentences: who took over, when and why. If the
	owner has no session or has stopped defending the disk, a line that begins with "Now:" says
	so.

	For each heartbeat, the command then shows when it was last seen, whether the host is still
	logged in, and whether another host had just sent it an sbd message. Such a message is
	probably a poison pill; Holdfast does not read its content.

	With several gateways, a daemon start in the explanation is the time at which the serving
	gateway took over the LUN.

## Gateways

*cluster status*
	Lists the gateways, and shows which gateway serves each LUN. The lists are the same on every
	gateway that can reach Ceph.

	The first line gives the state of this gateway: *joined*; *waiting* (transient); *alone*
	(not participating in the cluster; a message gives the reason); or *cut_off* (Ceph does not
	respond).

	In the table, a gateway is *alive*, in *maintenance*, *dead* (no heartbeat for 2 s; SINCE
	gives the time), or *unknown* (this gateway cannot reach Ceph).

	Every minute, and after *reload*, each gateway checks that it could take over each LUN. The
	TAKEOVER column (+) shows the result of this takeover check: *ok*, *failing* (a warning gives
	the reason), or "-" if there is none yet.

*cluster move* [*--force*] _LUN_ _GATEWAY_
	Moves a LUN to another gateway, with its reservations. I/O pauses for up to a second. The
	command refuses a destination that is dead or in maintenance. Without *--force*, it also
	refuses one that failed the takeover check for this LUN. If the destination cannot open the
	LUN, another gateway serves it again.

	The command waits up to 15 s for the move to complete, or up to 45 s if Ceph stalls. If the
	wait times out, the move continues in the background.

*cluster maintenance* [*--force*] *on* | *off*
	*on* moves all LUNs from this gateway to the others. Maintenance mode lasts until you turn
	it *off* or restart the daemon. The command is refused if there is a LUN that no other
	gateway can serve. Without *--force*, it is also refused if a LUN would move to a gateway
	that failed the takeover check for it.

*cluster forget* _GATEWAY_ | _LUN_
	With _GATEWAY_, removes a gateway that has failed permanently, so that its ports are no
	longer reported to hosts. Power it off first, because the other gateways then stop
	maintaining its entry in the Ceph blocklist. A gateway that was stopped cleanly leaves the
	cluster by itself.

	With _LUN_, removes the cluster's record of a LUN that you have removed from the
	configuration of every gateway. If you add the LUN again, it gets the identity that is
	recorded in its image (the mark; see *RESERVATION STATE* in *holdfastd*(8)). Give the LUN's
	name, not its number. If a gateway or a LUN of another target has the same name, as after
	renaming a target, write _TARGET_/_NAME_.

*cluster redefine* _LUN_
	Allows a LUN to use a different image, or different values for the keys that must match on
	all gateways (see *CLUSTER* in *holdfast.yaml*(5)). Take the LUN offline on all gateways
	first. The next gateway that serves it sets the values for the whole cluster. The LUN keeps
	its UUID and its reservations.

## API tokens

*token create* _NAME_ _KEY_=_VALUE_...
	Creates a token for *holdfast-api*(8) and prints it. Only its hash is stored, so it cannot be
	shown again. The fingerprint of the server's certificate goes to standard error.

	The token's disks are all LUNs of its target whose data is in its directory or pool,
	whoever created them; a warning says if there are any. Give each platform a directory or
	pool of its own. The keys are:

	- *target*: the target. Required.
	- *directory*: the absolute path of an existing directory. Or *pool*: a Ceph pool, with
	  *ceph_conf* and *user* if they differ from the defaults of a LUN.
	- *quota*: the limit for the total size of its disks, such as 10T. Default: none.
	- *role*: *provision* (the default), or *read* for a token that can change nothing.

	To change a token, create another one for the same disks, and revoke the old one.

*token list*
	Lists the tokens and what they grant.

*token revoke* _NAME_
	Revokes a token, with effect for its next request. Its disks stay.

## Migration and testing

*import tgt* _FILE_, *import lio* _FILE_
	Converts the configuration of another iSCSI target, and prints the result for
	*holdfastd*(8). _FILE_ is tgt's _targets.conf_ (its include files are read too), or LIO's
	_saveconfig.json_ as written by targetcli. Target names, LUN numbers and disk identifiers
	are preserved. Run the command on the server that has the backing stores, because tgt's LUN
	numbers depend on which files exist.

	Notes on differences and on decisions that you must make go to standard error with their
	line or JSON path, and appear as comments in the output. See also *EXIT STATUS*.

	The output may contain CHAP secrets, so save it in a file with mode 0600. Secrets never
	appear on standard error. If Holdfast does not accept the discovery secret, the command
	substitutes a random one, and discovery fails until you replace it.

	_docs/moving.md_ in the documentation describes the whole migration.

*doctor* [_OPTIONS_] _URL_
	Tests whether a LUN of any iSCSI target is suitable for clusters; see *holdfast-doctor*(8).

# COMMANDS THAT CHANGE THE CONFIGURATION

These commands edit the configuration file and make the daemon apply it without a restart. They
change only the local file, so run them on every gateway of a cluster.

An edit preserves comments, order and quoting, and formats new lines like their neighbours. The
daemon validates the new file before it replaces the old one. If the file contains changes that have
not been applied yet, the command reports this and does nothing.

*--dry-run* shows the diff of the file and what the daemon would do. Every change is subject to the
rules in *WHAT A CHANGE DOES TO HOSTS*.

Windows cannot use a CHAP secret of more than 16 bytes, or a LUN number above 254. A command that
sets one says so. If it affects an initiator whose name contains "com.microsoft", each change and
*holdfastd --check* warn about it.

*lun add* _TARGET_[/_NUMBER_] _NAME_ [_KEY_=_VALUE_]...
	Adds a LUN. The keys are those of *LUNS* in *holdfast.yaml*(5), such as path=csv2.img
	size=1T.

	_NUMBER_ defaults to one more than the highest LUN number ever used in the target, including
	the numbers mapped for individual hosts. Once 4095 has been used, the default is a number
	that was never used or, failing that, the one that has been free longest. A host that
	has seen another disk at that number must have logged out since.

	If the backing store cannot be opened, the command fails and leaves the configuration
	unchanged. Use *--force* to add a LUN whose backing store will become available later. The
	command also refuses a backing store that has data in common with another LUN, such as a
	partition or a loop device of it.

*lun set* _LUN_ _KEY_=[_VALUE_]...
	Changes keys of *LUNS* in *holdfast.yaml*(5), except *name*, *size* and *online*, which have
	their own commands. Write a key of a section as snapshots.every=1h. An empty _VALUE_ removes
	the key or section, so that its default applies. If the LUN cannot be served with the new
	keys, nothing changes, unless *--force* is given.

*lun map* _LUN_ _HOST_ [*lun*=_NUMBER_] [*readonly*=*on* | *off*]
	Lets a host or group see a LUN, or changes its number or access for that host; see *HOSTS OF
	A TARGET* in *holdfast.yaml*(5). A host that the target does not admit yet is added to its
	ACL, and sees only this LUN. That needs *--force* if the target has no ACL yet. The command
	warns if this host needs no CHAP while others do, as does *initiator allow*.

*lun unmap* _LUN_ _HOST_
	Hides a LUN from a host or group. It needs *--force* if the host is logged in, or has a
	registration. Remove the disk on the host first. The host can still log in, even without any
	LUN.

	If *lun map* or *lun unmap* changes something for a host that saw all LUNs, or those of its
	group, the host gets a list of its own. It then sees a new LUN only after *lun map*. A
	change for a group does not affect such a member. Both commands can be repeated.

*lun resize* _LUN_ [[+]_SIZE_]
	Grows a LUN to _SIZE_, such as 2T, or by a size, such as +100G, while hosts are using it. If
	you have already enlarged the file or device, you can omit _SIZE_. An offline LUN cannot grow. With several gateways, start on the gateway
	that serves the LUN.

	Holdfast never shrinks a backing store, because only the hosts know whether its end is in
	use. To shrink a LUN manually, take it offline, truncate its file or device, run
	*lun resize --force* with the new size, and bring it online.

*lun offline* _LUN_, *lun online* _LUN_
	*lun offline* closes the backing store, so that you can move or repair it. Hosts get NOT
	READY, and reservations are kept. *lun online* returns the LUN to service. With several
	gateways, another gateway takes over unless the LUN is offline on all of them.

	*lun offline* exits with 1 if the backing store has not completed all I/O within 8 s, or if
	the final flush failed. Do not touch the backing store until the command succeeds. *lun
	online* exits with 1 if the backing store cannot be opened, unless *--force* is given. In
	both cases the configuration change remains.

	A qcow2 overlay and its base must not both be online. Without *--force*, *lun online*
	refuses the second one and leaves it offline.

*lun remove* *--force* _LUN_
	Removes a LUN, but keeps its backing store. A LUN that is in use or reserved must be taken
	offline first. If you add the same file again under the same LUN name, it regains its
	identity and its reservations. Any other file under that name is a new disk.

	Its snapshots stay, too, but are no longer listed or deleted by the schedule. Delete them
	first if you do not need them.

*lun delete* _LUN_
	Removes a LUN, also from the lists of its target's *hosts*, and destroys its file or RBD
	image, its snapshots, its saved state and its identity. A later LUN of that name is an empty
	disk with another NAA id. The command asks for the LUN's name; *--force* skips the question,
	and is required without a terminal.

	Hosts may be logged in and may have used the LUN, so remove their devices first. Even with
	*--force*, the command refuses a LUN that is reserved, has I/O or a snapshot job in
	progress, or is served by several gateways. It also refuses while a snapshot is served as a
	LUN, was made by *snapshots.create*, or has a clone in Ceph. Clones of a file are
	independent, and stay.

	A file is not deleted if another LUN needs it, under any name or as a backing file, if it
	has another LUN's mark, or if another process has locked it. The image of an offline LUN is
	not deleted while another Ceph client has it open. Holdfast does not know of qcow2 images
	that are no LUNs.

	It deletes only data that Holdfast created through *lun add*, a reload or *snapshot clone*.
	Holdfast records that in the file's extended attribute user.holdfast.created, or in the
	image's metadata key holdfast_created. A copy, a file on a file system without extended
	attributes, and a disk that version 0.2.0 or a gateway created do not count: use
	*lun remove*, and delete the data yourself.

	If the command or the daemon is killed, either the LUN is intact, or it is gone from the
	configuration file. In the second case the next *lun delete* or *lun add* of that name, or
	the next start of the daemon, deletes the rest. If deleting takes more than 20 s, the command
	exits with 1, and the daemon continues (event=lun_purged). The rest stays if the
	configuration has the backing store again, or if a host has reserved the LUN meanwhile
	(event=lun_delete_dropped).

*lun rename* _LUN_ _NEW_
	Gives a LUN another name, also in the lists of *hosts* and in the *origin* of its clones.
	It keeps its number, backing store, identity, persistent reservations, snapshots and
	sessions. For that the command adds the key *uuid*. The LUN is closed and opened again, so
	commands get BUSY for a moment, and its counters restart.

	It needs *--force* if that would end a RESERVE(6) reservation or a temporary snapshot, or
	lose the data of a memory LUN, and if a snapshot was made by *snapshots.create*. A LUN that
	several gateways serve cannot be renamed this way.

*target add* _TARGET_ [_KEY_=_VALUE_]...
	Adds a target. The keys are those of *TARGETS* in *holdfast.yaml*(5). Separate list items
	with commas: initiators=NAME,NAME. Without *initiators* or *hosts*, any host can log in.

*target set* _TARGET_ _KEY_=[_VALUE_]...
	Changes *alias*, *portals*, *networks* or *auth* of a target, in the way of *lun set*. A
	list is replaced as a whole. auth= removes CHAP; secrets are set with *secret set*.

*target remove* *--force* _TARGET_
	Removes a target. The rules of *lun remove* apply to each of its LUNs.

*host add* [*--generate*] _NAME_ _KEY_=_VALUE_...
	Adds a host. The keys are those of *HOSTS* in *holdfast.yaml*(5); initiators=IQN is
	required. *--generate* gives it a CHAP secret, with _NAME_ as the user. A target admits the
	host after *initiator allow* or *lun map*, or at once if its ACL has the host's *group*.

	A host without a secret needs *--force* to join a group whose members have one, if it could
	then log in without CHAP.

*host set* _HOST_ _KEY_=[_VALUE_]...
	Changes keys of a host, in the way of *target set*. It needs *--force* if the host could then
	log in without CHAP, or if a pattern or an entry of *initiators* would admit one of its
	initiators in place of the host's own entry.

*host remove* _HOST_
	Removes a host with its entries in all ACLs, and a group with its last member. It needs
	*--force* if the host is logged in, or if a pattern or an entry of *initiators* would admit
	it afterwards. The last entry of an ACL cannot be removed.

*initiator allow* _TARGET_ _INITIATOR_ | _HOST_
	Adds an entry to the target's ACL: an initiator name, a pattern of names, or a host or group
	from *HOSTS* in *holdfast.yaml*(5). The command needs *--force* if the target has no ACL
	yet, because the first entry locks out all other hosts. It also needs *--force* if the
	initiator has its own CHAP secret in *HOSTS*, and the new entry would let it log in without
	that secret.

*initiator deny* _TARGET_ _INITIATOR_ | _HOST_
	Removes an entry from the target's ACL, and closes the host's sessions. Once the command has
	succeeded, no write from that host can reach the backing store. It needs *--force* only if
	the host has a registration or a reservation.

	The command is refused if a pattern, a group or another entry would still admit the host.
	The last entry cannot be removed, because a target without an ACL admits any host.

*secret set* [*--user* _NAME_] [*--mutual*] _TARGET_ | _HOST_ | *discovery* [_FILE_ | *--generate*]
	Sets the CHAP secret of a target, of a host, or for discovery. The secret is read from
	_FILE_, from standard input, or from the terminal without echo. It is stored where the old
	secret was: in the configuration, or in the *secret_file*. If other sections use the same
	*secret_file*, their secret changes too, and the command needs *--force*.

	*--generate* makes a secret of 16 characters (96 random bits), and prints it once it is in
	force. If there is no user yet, it defaults to the first argument.

*reload*
	Applies the configuration file after you have edited it. The command lists the changes, the
	keys that need a restart, and the effects on hosts. If the file has an error, nothing
	changes. If a change is refused only because it needs *--force*, *--dry-run* still lists
	what it would do. It exits with 1 if a disk has not grown in spite of the check.

	When a reload or *cluster move* closes a LUN, new reads and writes are held until the running
	ones have ended, for at most 3 s. Then they get BUSY, and hosts retry them.
	Only writes that the backing store has not completed after 3 s get TASK ABORTED.

*upgrade*
	Replaces the running daemon by the program that is now installed under the path from which it
	was started. Connections stay open, and hosts only see a short pause. The new program applies
	the configuration file, also most keys that a reload cannot apply. It is checked first; if it
	fails, the old one goes on. The command prints both versions, the number of sessions that
	were handed over and logged out, and the pause.

	*--dry-run* only runs the check. Edits of the file get the verdict and the report of *reload*.
	See *EXIT STATUS* and _/usr/share/doc/holdfast/docs/upgrade.md_.

# WHAT A CHANGE DOES TO HOSTS

Before applying a change, the daemon determines its effect on each host: which disk each LUN number
maps to, the host's access rights and credentials, and which registrations and reservations the host
can still reach. The daemon considers every initiator that has logged in, and remembers up to 4096
that currently have no session.

LUN numbers matter because a Linux host keeps its block devices after a LUN is removed, and across
reconnects. It would write through such a device to whichever disk gets the number next. A disk
counts as different if its UUID, *naa*, *serial*, *t10_id* or *block_size* differs, or if its
backing store changes while the LUN is open.

A change is refused, needs *--force*, or is applied and listed in the output. A LUN is closed if the
daemon does not have its backing store open, for example while the LUN is offline.

[[ *Change*
:[ *Result*
|  A LUN number that a host has used maps to a different disk, and the host is logged in
:  refused
|  The same, but the host disconnected without a logout
:  *--force*
|  The same, but the host has logged out, and has not logged in again
:  listed
|  An online LUN that is in use or reserved is removed, renumbered or replaced
:  refused: take it offline first
|  The same, but the LUN is neither in use nor reserved
:  *--force*
|  A logged-in host loses a LUN, or loses a session and cannot log in again
:  *--force*
|  A host can no longer reach its registration or reservation, or a RESERVE(6) reservation ends
:  *--force*
|  A host gets to see a clone together with its origin, or two clones of one origin
:  *--force*
|  The reservation holder becomes read-only
:  *--force*
|  A closed LUN that hosts have seen is pointed to another backing store that lacks the LUN's mark, such as a copy made with *dd*
:  *--force*
|  Closing a LUN would lose its data, which is in memory or in a deleted or replaced file
:  *--force*
|  A LUN that is being served could not be opened with its new keys
:  *--force*
|  A LUN would shrink, would grow while offline, or its backing store cannot have the new size
:  refused
|  A LUN is added, goes offline, or becomes read-only or writable; CHAP settings change
:  listed

Backing stores get the checks of *holdfastd --check* before any of them is closed, so hosts notice
nothing of a change that is refused. For the mark, see *RESERVATION STATE* in *holdfastd*(8).

The rule for clones follows the key *origin*. It covers all initiators that the ACLs admit, even if
they have never logged in, and ignores *networks* and CHAP. A target without an ACL shows its LUNs
to every host. Offline LUNs do not count, so a clone can replace an offline origin. After you have
given a clone a new signature, remove its *origin*.

*A session's rights depend on the credentials that it logged in with.* A session that does not
satisfy the new *auth* settings stays open, but gains no new LUNs and no new write access until it
logs in again. Changing only the secret in the *auth* section that the session used does not
restrict the session.

When a host loses write access, the command waits up to 5 s for that host's writes in flight. If
they do not complete, or if a LUN does not close in that time, the change remains in effect, and
standard error lists the unfinished work. *reload*, *initiator deny*, *lun offline*, *lun remove*
and *target remove* then exit with 1.

These checks have limits:

- Changes to *networks* and to portal addresses are checked only for hosts that are logged in.
- If a file was replaced at the same path while its LUN was offline, the change is listed but does
  not need *--force*.
- A different RBD image for a closed LUN counts as the same disk.
- A restart applies the file without these checks, so *status* warns while it differs from the
  configuration in force. For a failover see *TWO SERVERS* in *holdfastd*(8). The log then warns when a host finds a
  different disk at a LUN number (event=lun_other_disk).
- Each gateway considers only the hosts that have logged in to it.

# STATES

*status* and *lun list* show the state of a LUN, with the cause and the recommended action. If
several states apply, they show the first one in this list. The name
in parentheses is the *event=* in the log, which has the details.

*wrong_disk* (lun\_failed)
	The path leads to another disk than the one with which the LUN was served. Hosts get NOT
	READY. See *BLOCK DEVICES* in *holdfastd*(8).

*strange_state* (lun\_failed)
	The saved reservations belong to another disk, or are older than this disk. Hosts get NOT
	READY. See *lun adopt*.

*lost_state* (lun\_failed)
	The disk had reservations, but they are missing from *state_dir* (on a gateway, from Ceph).
	Hosts get NOT READY. See *lun adopt*.

*offline*
	The administrator took the LUN offline. Hosts get NOT READY, but other gateways may still
	serve the LUN. See *lun online*.

*damaged* (lun\_failed)
	The saved reservations cannot be read. Hosts get NOT READY. Restore the file, or move it away
	and run *lun adopt*.

*absent* (lun\_failed)
	The backing store does not exist. Hosts get NOT READY, and the daemon keeps retrying.

*unfit* (lun\_failed)
	The backing store cannot be served as configured, for example because it has the wrong size
	or cannot be preallocated. Hosts get NOT READY, and the daemon keeps retrying.

*rollback_incomplete* (lun\_failed)
	A *snapshot rollback* was interrupted, so the data is a mixture. Hosts get NOT READY. Take
	the LUN offline, and roll it back again, to the same or another snapshot.

*no_answer*
	The LUN cannot be opened, because its backing store or *state_dir* does not respond, or
	because the gateways have not agreed which one serves it. Hosts get NOT READY.

*elsewhere*
	Another gateway serves the LUN. The paths through this gateway are in the ALUA standby
	state, so reads and writes on them get NOT READY.

*opening*
	The LUN is being opened, or the gateways are deciding which one serves it. Hosts get NOT
	READY.

*waiting_for_lock* (lun\_waiting)
	Another process has locked the file or device, or another Ceph client has locked the image.
	Hosts get BUSY for 10 s, then NOT READY.

*fenced* (lun\_fenced)
	Another server has taken over the RBD image, or Ceph denies access to it. Hosts get BUSY
	while the LUN is being reopened, and NOT READY if the other server still has the image after
	a few seconds. The LUN is served again when the other server closes the image.

*shrunk* (lun\_shrunk)
	The backing store is smaller than the capacity reported to hosts. I/O beyond its end gets
	HARDWARE ERROR. See *lun recover*.

*failed* (io\_failed)
	A flush or the kernel's writeback has failed. All further writes and flushes get HARDWARE
	ERROR, even after a restart. See *lun recover*.

*exchanged*
	The plugin process has exited (see *crashed*), and the LUN's file has been replaced by
	another file. Move the original file back.

*crashed* (lun\_crashed, lun\_again)
	The plugin process (*backend: tcmu*) has exited and is being restarted. Hosts get BUSY, normally
	for about a second. After 10 s they get HARDWARE ERROR, except that flushes still get BUSY.

*hung* (lun\_hung)
	The backing store has not responded for several seconds. Commands wait until it responds.
	Other LUNs are not affected.

*deleted* (lun\_deleted)
	The LUN's file was deleted. The open file is still served, but its data is lost when the
	daemon stops, so copy the data first. For an RBD LUN, the image was removed, and hosts get
	errors.

*replaced* (lun\_replaced)
	Another file or RBD image now has the configured name. The original is still served, but the
	next start will serve the new one. Copy the data of a file before the daemon stops.

*full* (lun\_full)
	The file system is full. Writes fail, and Windows takes the disk offline; but see *on_full*
	in *holdfast.yaml*(5).

*no_space*, *io_errors* (lun\_io\_errors, lun\_io\_recovered)
	The backing store fails reads or writes, and hosts get errors. With *no_space* its thin pool
	is full. The state ends when a later read or write, whichever had failed, has succeeded, and
	30 s have passed since the last error. If hosts no longer use the LUN, end it with *lun
	recover*. If cached data was lost, the state is *failed* instead.

*shared*
	The backing store overlaps that of another LUN. Both LUNs are served, but writes to one can
	corrupt the other.

*moved* (lun\_moved)
	The file or RBD image was moved or renamed. The LUN is served, but the next start will not
	find it. Gateways are an exception: they find an image by its ID.

*device_readonly*
	The block device was read-only when it was opened, but the LUN has no *readonly: on*. Hosts
	see a write-protected disk.

*nearly_full* (lun\_space)
	The thin LUNs could need more space than their file system has left. The LUN is served. Hosts
	get the unit attention THIN PROVISIONING SOFT THRESHOLD REACHED (38/07) when free space
	falls below 20 %, again below 10 %, and again below 5 %.

*slow*
	In the last minute, more than 1 % of commands took longer than a second. The LUN is served.

*image* (lun\_image)
	The file is not a raw disk, but an image in another format or an archive. It is served
	unchanged; see *format* in *holdfast.yaml*(5).

*lost_writes* (writes\_lost)
	The server lost power before all data was flushed. The LUN is served, but the next flush
	from each affected host fails once; see *FAILURE HANDLING* in *holdfastd*(8).

*ready*
	The LUN is working normally.

# OPTIONS

*-s*, *--socket* _PATH_
	The control socket (*control* in the daemon's configuration). Default:
	/run/holdfast/control.sock.

*-j*, *--json*
	Print JSON; see *JSON*.

*-w*, *--wide*
	Print all table columns, regardless of the terminal width.

*-f*, *--force*
	Confirm a destructive or disruptive command, or move LUNs despite a failed takeover check.

*-n*, *--dry-run*
	Show what would change, without changing anything. Applies to *pr prune*, the *snapshot*
	commands, *reload* and the other commands that change the configuration.

*--check*, *--once*, *--holder*
	See *status*, *top* and *pr prune*.

*--temporary*, *--no-wait*, *--no-snapshot*, *--target*, *--readonly*
	See *snapshot create*, *snapshot rollback* and *snapshot clone*.

*--last* _N_
	*pr history*, *witness log*: the number of entries to show for each LUN. Default: 100 for
	*pr history*, 1000 for *witness log*.

*--since* _TIME_
	*witness log*: omit older entries. _TIME_ is a time in UTC, such as "2026-11-22 03:00" or
	2026-11-22T03:00:00Z, or an age in the format of _DURATION_, such as 2h.

*--since* _OLDER_
	*snapshot send*: the base of an increment.

*-F*, *--follow*
	*witness log*: print new entries as they arrive, until interrupted. With *--json*, print one
	entry per line.

*--older-than* _DURATION_
	*pr prune*: remove only registrations whose I_T nexus has been absent for at least this
	long. _DURATION_ is a number and a unit (s, m, h, d or w), such as 30d.

*--user* _NAME_
	*secret set*: the CHAP user name for the secret. Required if none is configured yet.

*--generate*
	*secret set*, *host add*: make a random CHAP secret, and print it.

*--mutual*
	*secret set*: set the mutual CHAP secret, with which the target authenticates itself,
	instead of the initiators' secret.

*-V*, *--version*
	Print the version.

*-h*, *--help*
	Print a summary of commands and options; after a command, the same as *help*.

# EXIT STATUS

*0*
	The command succeeded.

*1*
	The daemon did not respond or refused the command, or a file cannot be used. Standard error
	gives the reason and the recommended action. Standard output is empty, except after
	*reload --dry-run*, after a change that was applied but has not taken full effect, and after
	a snapshot that failed after its instant. With *--json* it has the error; see *JSON*.

*2*
	The command line is invalid.

*3*
	*upgrade* got no answer: the daemon does not run, or ended during the handover. After 0 the
	new program serves, and after 1 or 5 the old one.

*4*
	*import* printed a configuration that lacks a target, a LUN or the discovery secret.

*5*
	*upgrade* is not possible without a restart: the running or the installed program is too old,
	or a key such as *state_dir* has changed.

*status --check* has its own exit statuses; see *status* under *COMMANDS*.

# JSON

With *--json*, *holdfast* prints one object. Later versions may add members, but the members listed
here keep their names and meanings. Numbers are integers, except *uptime_s*. Sizes are in bytes. The
suffixes *\_s*, *\_ms* and *\_us* mean seconds, milliseconds and microseconds. Times are in UTC,
such as 2026-11-21T23:04:57.123Z. ISIDs, NAA identifiers and serial numbers are hexadecimal digits.

Unless stated otherwise, *target*, *lun* (a number) and *name* identify a LUN, and *initiator*,
*isid* and *group* (the portal group) identify an I_T nexus.

## Errors

A command that exits with 1 or 2, or *upgrade* with 3 or 5, prints its message on standard error,
and this line on standard output:

```
{"error": {"code": "not_found", "message": "...", "advice": null, "details": []}}
```

*message*, *advice* (or null) and *details* (a list of lines) are for people, and may change. If a
change was applied but has not taken full effect, *error* is a member of its result instead.
*snapshot send* prints the line on standard error if the stream goes to standard output.
*status --check* prints no such line. *code* is one of these words, to which later versions may add:

[[ *code*
:[ *Meaning*
|  bad_argument
:  The command line or the input is invalid.
|  not_found
:  There is no such target, LUN, host, snapshot or session, or a short name is ambiguous.
|  exists
:  The name, number or file is taken.
|  needs_force
:  The change is refused, but *--force* would make it.
|  refused
:  The command is refused in the present state.
|  invalid
:  The configuration would have errors; *details* lists them.
|  conflict
:  Somebody has edited the configuration file, and the edit is not applied.
|  file
:  A file cannot be read, edited or written.
|  backend
:  A backing store cannot be opened, grown or closed.
|  unfinished
:  The change is applied, but earlier writes can still land, or a flush failed.
|  unreachable
:  There is no connection to the daemon.
|  timeout
:  The daemon has no result yet, and may still do what was asked.
|  unsupported
:  The running daemon is too old for the command, or *upgrade* needs a restart.
|  failed
:  Any other error.

## status

- *version*, *pid*, *uptime_s*, *config* (file name), *state_path* (the configured *state_dir*),
  *state* ("ready" or "stopping"), *driver*
  ("io_uring" or "epoll"), *targets* (their number), *log_dropped* (lost log lines).
- *sessions*, *sessions_max*, *connections*, *half_open* (incomplete logins), *half_open_max*.
- *tasks*: commands in flight. *oldest_us*: the age of the oldest, or 0. That includes a command
  whose session has ended while its I/O is still in the backend.
- *logins*: counts since the daemon started. It has *admitted*, and *refused* with a count for each
  reason: *authentication*, *forbidden*, *not_found*, *limit*, *other*.
- *buffers*: *used* and *budget*.
- *luns*: *total*, and a count for each state.
- *troubles*: LUNs that need attention. Each has *target*, *lun*, *name*, *type*, *state*,
  *state_text*, *advice*, *why* and *severity* ("critical" or "warning").
- *one_path*: hosts that have lost all paths to a target but one. Each has *target*, *initiator*,
  *had* (the previous number of paths) and *for_s* (the time since the loss).
- *duplicate_initiators*: sessions that two hosts keep taking from each other. Each has *initiator*,
  *isid*, *group*, *target*, the last two *addresses*, and the number of *replacements*. A session
  is listed from its third replacement from another address until 60 s pass without one.
- *open_targets*: the names of targets that any host can write to.
- *registrations*: registration limits that are at least 80 % used. Each has *target*, *lun*,
  *name*, *used*, *max* and *initiator* (the one with the most registrations, or null for the LUN's
  limit).
- *state_dir*: null, or a problem with that directory: *path*, *state* ("hidden", "deleted" or
  "full"), *severity*, *text* and *advice*.
- *config_file*: null, or why the next start would not serve the configuration in force: *path*,
  *state* ("invalid", "changed", "needs_restart", "not_grown" or "not_stored"), *text* and *advice*.
- *replicas*: with *holdfastd --failover*, the DRBD 8.4 devices for which this server is primary.
  Each has *device*, *state* ("in_sync", "disconnected", "out_of_date", "disk_failed",
  "peer_disk_failed" or "asynchronous"), DRBD's own states *connection*, *disk* and *peer_disk*,
  and *text* and *advice* (null for "in_sync").
- *cluster*: null, except on a gateway. It has:
	- *cluster*, *gateway*, *state*, *trouble*, *age_ms* and *warnings*, as in *cluster status*;
	- *gateways*, *alive* and *states*: the number of gateways in total, alive, and in each
	  state;
	- *takeover_failing*: the number of LUNs that failed this gateway's last takeover check;
	- *unserved*: the number of LUNs that no gateway serves;
	- *taken*: how often this gateway has taken over a LUN;
	- *let_go*: the number of LUNs that failed over because their images did not respond to this
	  gateway.
- *recent*: as in *lun list*, for all LUNs together.
- *space*: as in *lun list*, for the LUN whose file system has the lowest percentage free. It also
  has that LUN's *target*, *lun* and *name*.
- *snapshots*: null if no LUN has *snapshots* in *lun list*. Otherwise *count*, *newest*, *age_s*,
  *used*, *failures* and *warnings* as there, for all LUNs together; and the numbers of LUNs that
  have snapshots (*luns*), a schedule (*scheduled*) and a job (*running*).
- *load*: *read* and *write* totals of all LUNs since the daemon started. Each has *bytes*, and
  *latency* as in *lun list*.
- *portals*: each has *name*, *listen*, *group*, *listening* and *why* (the reason if it is not
  listening).
- *reactors*: each has *reactor*, *serves*, *turns*, *sleeps*, *messages*, *ios*, *cpu_us*,
  *connections*, *sessions* and *tasks*.
- *witness*: *luns* (the number of witness LUNs) and *warnings*. Each warning has *lun* (the LUN's
  name), *name* and *text*.

## top

*seconds* is the length of the measurement. *luns* and *hosts* are lists, busiest first. A LUN has
*target*, *lun*, *name* and *p99_us*; a host has *initiator* and *sessions*. Both have *iops*,
*read_bytes* and *written_bytes* (per second), *mean_us*, and *tasks* (the current queue depth). The
latencies are null if there were no commands. A LUN also has *copied_bytes* (per second) and
*copies_refused* (during the measurement).

## session list, session close

*session list* returns *sessions*, sorted by target, initiator and ISID, and *missed*, the number of
sessions that logged in during the query and are not listed. *session close* returns the closed
sessions in *closed*. Each session has:

- *initiator*, *isid*, *group*, *target* (null for discovery), *type* ("normal" or "discovery"),
  *alias* (or null), *tsih* and *cid*.
- *portal*, *peer* and *local* (addresses), *reactor*, *connection* (its number in the log) and
  *since* (login time).
- *commands*, *bytes_from_initiator* and *bytes_to_initiator*.
- *timed*: completed reads, writes and flushes. *timed_us*: the sum of their latencies.
- *delayed*: delays caused by rate limits, in the format of *delayed_by_lun* in *lun list*.
- *tasks*, *oldest_us*, *window* (the maximum number of commands in flight) and *luns* (the number
  of LUNs that the session has used).
- *params*: *header_digest* and *data_digest* ("None" or "CRC32C"), *initial_r2t*, *immediate_data*,
  *max_recv_data_segment_length* (the target's), *initiator_max_recv_data_segment_length*,
  *max_burst_length*, *first_burst_length*, *max_outstanding_r2t*, *max_connections*,
  *default_time2wait*, *default_time2retain*, *error_recovery_level* and *task_reporting*.

## target list, target show, host list, host show, portal list

The results have the list *targets*, *hosts* or *portals*. Each object has *sessions* (a number) and
the keys of its section in *holdfast.yaml*(5), without secrets and their files. A key without a
value is null or an empty list; in an entry of a target's *hosts*, *luns* is null for all LUNs.
Further members are:

- Of a target: *chap* ("none", "one-way", "mutual" or "optional") and *lun_count*. Each entry of its
  *hosts* has *members*, the hosts to which it applies, with *name* and *chap*. Only *target show*
  has *luns*; each also has *state* and *backing_store*, and *size* is its actual size.
- Of a host: *chap* (of its own *auth*) and *targets*, those that admit it. Each has *name*, *chap*,
  *entry* (in the target's *hosts*, or null), and in *host show* also *luns*, with *name*, *lun* and
  *readonly*.
- Of a portal: *listening* and *why*, as in *status*.

## lun show

The result is that of *lun list*. The LUN also has *settings* (its keys, as above) and *access*, the
ACL entries that see it. Each has *host* or *initiator* ("\*" without an ACL), *lun* and *readonly*.
For *direct: auto*, *settings* has *direct* false and *direct_auto* true.

## lun list, lun recover, lun adopt

The result has *luns*; *lun list* also returns *one_path*, as in *status*. Each LUN has:

- *target*, *lun*, *name*, *type* ("data" or "witness"), *size*, *block_size*,
  *physical_block_size*, *minimum_io_size*, *optimal_io_size* and *rotational*, as hosts are told.
- *state*, *state_text*, *advice* (null if no action is needed) and *why* (the reason that the LUN
  is not served, its last I/O error, or null).
- *uuid*, *naa* and *serial*: null until a new LUN is served for the first time.
- *backend* ("file", "memory", "null", "rbd" or "tcmu"), *path* (or null), *engine*, *about*
  (details found when the backing store was opened) and *home* (reactor).
- *direct_io*: whether I/O bypasses the page cache; null unless a file or device is open.
- *backing_store*: the path, POOL/IMAGE, POOL/NAMESPACE/IMAGE, or null.
- *backing*: the backing files of an open qcow2 image, nearest first. Each has *path* and *format*
  ("raw" or "qcow2").
- *write_cache*, *thin*, *readonly* and *write_protected* (for any reason).
- *sessions*, *tasks* (commands with I/O in the backend), *oldest_us* (the age of the oldest command
  in flight for this LUN) and *changes* (pending changes of reservations or mode pages).
- *recent*: latency in the last 30 to 60 s for *read*, *write*, *flush* and *all*. Each has *count*,
  *mean_us*, *p50_us* and *p99_us*. The latencies are null if there were no commands.
- *space*: null, except for a thin LUN that can still grow. It has *free* and *size* of the file
  system, and *grow*, the space that the LUN can still allocate.
- *snapshots*: null, unless the LUN has snapshots, a schedule, a snapshot job or failures. It has:
	- *count* (complete snapshots), *newest* (a time, or null) and its *age_s*;
	- *used* (allocated to them), and *free* and *total* of their file system (or null);
	- *every_s* (the schedule's interval, or null) and *running* (whether a job runs);
	- *failures* since the daemon started, and *failed_at* (the time of the last one, or null if
	  a snapshot has succeeded since);
	- *warnings*: each has *name* (of the LUN), *kind* ("failed", "overdue" or "no_space"),
	  *text* and *advice*.
- *limits*: the rate limits *iops*, *bandwidth* and *burst*; 0 means none.
- *copy*: *enabled* (the key *copy_offload*), and since the daemon started: *bytes* that offloaded
  copies have written to the LUN, the *cloned_bytes* among them (by reflink), and *refused*, the
  number of copy commands to this LUN that ended with an error. A short count is no error.
- *pr*: *known* (if false, the other members may be wrong), *type*, *type_name*, *registrants*,
  *generation* and *reserve6*.
- *counters*, since the daemon started:
	- *read*, *write*, *flush*, *discard*, *zero*, *extent*, *space*, *prefetch*, and for
	  commands that a plugin answers, *query* and *control*. Each has *ios* and *bytes*.
	- *conflicts* (reservation conflicts) and *parked* (commands that waited for other commands
	  on the same blocks).
	- *delayed_by_lun* and *delayed_by_host*: delays caused by the rate limits of the LUN and of
	  hosts. Each has *commands*, *us* (the total delay) and *refused* (commands that got TASK
	  SET FULL because too many were waiting).
	- *latency*: histograms for *read*, *write* and *flush*.

The histograms measure the time from the arrival of a command to its response. They exclude refused
commands and rate limit delays. Each has *count*, *sum_us* and *classes*, the list of buckets. The
first bucket counts latencies below 8.192 us, the second those from there up to 16.384 us, and the
bound doubles with each further bucket. The 25th bucket counts everything above 68.7 s. Empty
buckets at the end are omitted.

## reload and other configuration commands

- *file*: the configuration file.
- *changes*: each has *what* ("lun", "target", "portal" or "setting"), *name*, *action* ("add",
  "remove", "change" or "replace") and *keys* (those whose value changed). A LUN also has *target*
  and *lun*.
- *restart*: keys that need a restart. Each has *key*, *line* and *why*.
- *warnings* and *unfinished*: lists of messages.
- *unserved*: the names of new or reopened LUNs that are not served yet.
- *effects*: the effects on hosts. Each has:
	- *effect*: "other_disk", "same_signature", "loses_reservation", "loses_registration",
	  "loses_disk", "offline", "read_only", "moved", "writable", "gets_disk", "shut_out",
	  "reconnects", "no_chap", "other_credentials" or "withheld";
	- *target*, *lun* (the number that these hosts see) and *name*; the last two are null if the
	  effect concerns the whole target;
	- *initiators*, *force* (whether the effect needs *--force*) and *text*. For
	  "same_signature", the initiators can be patterns.

The commands that edit the file also return *dry_run*, *diff* (of the file, without secrets) and
*note* (a message, or null). With *--generate* they return *user* and *secret*.

## upgrade

*program* (its path), *old_version*, *new_version*, *dry_run*, and *edits*: the result of
*reload --dry-run* for the file, or null after a handover from 0.3.0. Unless it is a dry run, also *pid*,
the numbers of sessions *handed_over* and *logged_out*, and *pause_us*: the time from the hold of the
first session until the last one was served again.

## snapshot list

The result has *luns*. Each LUN has *target*, *lun*, *name*, *summary* (as *snapshots* in *lun
list*), *why* (the reason that its snapshots cannot be listed, or null) and *snapshots*. Each has:

- *name*, *id* (16 hexadecimal digits, unique even if a name is reused), *state* and *method*.
- *time* (the instant), *size*, *used* (or null) and *path* (or null).
- *chain_break*: why no incremental backup can reach back beyond this snapshot, or null.

## snapshot create, snapshot delete, snapshot rollback

*snapshot create* prints two objects, each on one line: the first at the instant, the second at the
end. With *--no-wait* it prints only the first, and with *--dry-run* only the second. *snapshot
clone* prints the result of a configuration command.

- *luns* (a list of names), *snapshot*, *dry_run* and *job* (a number).
- *stage*: "instant" or "done". *done* and *total*: the progress in bytes; *total* is 0 if unknown.
- *instant* (a time, or null) and *pause_us*, for which writes were held.
- *result*: for *rollback*, the snapshot with the previous data, or null.
- *warning*: a message, for example about a failed *after* command, or null.

## snapshot send, snapshot receive, snapshot base

If *snapshot send* writes the stream to standard output, it prints the JSON on standard error.

- All three: *snapshot* (its name), *label*, and *size* (of the disk).
- *send* and *receive*: *since* (the base, or null for a full stream), *dry_run*, *bytes* (of the
  stream), and the bytes of the disk that it has as *data* and as *zeroes*.
- *send*: *lun*, and *full_reason* (why *--since* gave no increment, or null).
- *receive* and *base*: *file*, and *resumed* (an interrupted receive was completed first).
- *receive*: *checksum* (the stream had one) and *up_to_date* (the copy had this increment already).

## pr show, pr import, pr clear

The result has *luns*. Each LUN has:

- *target*, *lun* and *name*; *state* and *why* as in *lun list*.
- *known*: if false, as in the states "damaged" and "waiting_for_lock", the reservations are
  unknown.
- *type* (the SPC-4 code, or 0 for none), *type_name*, *scope* ("LU" or null), *generation* and
  *aptpl*.
- *reserve6*: the holder of a RESERVE(6) reservation (*initiator*, *isid*, *group*), or null.
- *registrants*, in order of registration. Each has *initiator*, *isid*, *group*, *key* (such as
  0x0123456789abcdef), *holder*, *logged_in* (null if the nexus uses another gateway), *gateway*
  (that gateway, or null), *peer* (or null) and *initiator_sessions*.

## pr history

The result has *luns*. Each LUN has *target*, *lun*, *name*, *damaged_lines* (lines of the history
files that were skipped), *lost* (records lost since the daemon started), *error* (the reason that
the files cannot be read, or null) and *changes*.

Each change has *seq* and *time*. A record that marks a gap has *lost*, the number of records
missing before it. All other records have:

- *by*: an initiator (*initiator*, *isid*, *group*), *administrator* (a user ID), or null.
- *action*, *type* (if the action has one), *key* and *sa_key*.
- *added*, *removed* and *changed*: registrations, each with *initiator*, *isid*, *group* and *key*.
  *more* is the number of further ones that are not listed.
- *before* and *after*, if the reservation changed. Each is null, or has *type*, *type_name* and
  *holder* (null for an all registrants type).
- *reserve6*, if it changed.
- *registrants*, *generation*, *aptpl* and *value* (a checksum of the reservations).

## pr export, and the document for pr import

- *format* ("holdfast-pr") and *version* (1).
- *uuid*: the LUN's UUID. An import requires the UUID of the destination LUN.
- *type* (the SPC-4 code, or 0 for none), *generation* and *aptpl*.
- *registrants*, in order of registration. Each has *initiator*, *isid* (12 hexadecimal digits),
  *target*, *group*, *key* (0x and 16 hexadecimal digits) and *holder*.
- the LUN's *target*, *lun* and *name*, *exported* (a time) and *type_name*. These members are
  optional in an import.

An import requires all other members, and rejects unknown ones.

An initiator name that another host has registered (with SPEC_I_PT or REGISTER AND MOVE) may be
invalid UTF-8. In that case *initiator* has '?' for each byte above 127, and *initiator_hex* has the
exact bytes. The same applies to *pr show*, *pr history* and *pr prune*.

## pr prune

The result has *target*, *lun*, *name*, *dry_run*, and the stale registrations in two lists,
*pruned* and *kept*. Each registration has *initiator*, *isid*, *group*, *key*, *holder* and
*last_seen* (the latest time at which it may have been logged in, or null). Those in *kept* also
have *why*: "holder", "recent", "unknown" or "gateway".

## witness show

The result has *luns*. Each LUN has:

- *target*, *lun* and *name*; *state* as in *lun list*.
- *known*: if false, the reservations are unknown, and *owner* is the last known owner.
- *watched* (whether the LUN is monitored) and *run* (the number of this daemon run in the journal).
- *owner*: null, or *initiator*, *everybody* (true for an all registrants type), *type*,
  *type_name*, *since*, *for_ms*, *defences*, *in_rhythm* (whether the defences are regular),
  *defended* (the time of the last defence) and *defended_ms* (its age).
- *nodes*: the hosts. Each has:
	- *initiator*, *sessions*, *keys* (registered paths), *gone* and *challenged* (times, or
	  null);
	- *owner*: with an all registrants type, true for every registered host;
	- *heartbeat*: null, or *software*, *beats*, *offset* and *since*;
	- *paths*: each has *isid*, *group*, *logged_in*, *lost*, *since* and *key* (or null).
- *software*: each has *name*, *confidence* ("likely" or "sure") and *since*.
- *warnings*: each has *name*, *text* and *advice* (or null).
- *counts*: *changes* (of ownership), *challenges*, *removals* (of one host by another), *defences*
  and *no_room* (hosts and paths beyond the 64 hosts and 16 paths per host that are tracked).
- *latency*: the means *usual_us* and *lately_us*, and *longest_us*, the maximum since the daemon
  started.
- *space*: *store* (for the backing store) and *state* (for *state_dir*). Each is null, or has
  *free* and *size*.
- *samples_dropped* (I/O that was not analysed) and *journal_lost*.

## witness log

The result has *luns*. Each LUN has *target*, *lun*, *name*, *sequence* (of the last record),
*damaged_lines*, *error* (or null) and *entries*. Each entry has:

- *seq*, *time* (of the event), *written* (when it was written to the journal), *kind* and *text* (a
  description).
- *utc* and *mono* (clock values in milliseconds), and *run*.
- depending on *kind*: *initiator*, *isid*, *group*, *other*, *how*, *type*, *flag*, *count* and
  *value*. *other* is an initiator name, or a gateway name for the kinds "started" and "stopped".
  A "started" with *type* 1 is an upgrade that kept the sessions.

## witness explain

The result has *luns*. Each LUN has *target*, *lun*, *name* and *story*, a list of sentences.

## cluster status, and the other cluster commands

- *cluster* and *gateway*: the names of the cluster and of this gateway.
- *state*: "joined", "waiting", "alone" or "cut_off"; see *cluster status* under *COMMANDS*.
  *trouble* gives the reason, or is null.
- *age_ms*: the age of the information below, or null.
- *warnings*: each has *severity* ("critical" or "warning"), *text* and *advice* (or null).
- *gateways*: a list. Each gateway has:
	- *name*, *host*, *groups* (portal groups) and *luns* (the number that it serves);
	- *state* ("alive", "maintenance", "dead" or "unknown") and *since* (when it died, or null);
	- *portals*: as other gateways report them in discovery, "ADDRESS:PORT,GROUP";
	- *takeover_check*: the number of LUNs *checked* and *failing*, and one *reason* (or null).
	  *takeover_check* is null if the gateway is dead, has not run the check yet, or runs
	  version 0.2.0.
- *luns*: a list. Each LUN has:
	- *lun* (TARGET/NAME), *name* and *size*;
	- *gateway*: the gateway that owns the LUN or owned it last, or null;
	- *alive* and *served*: whether that gateway is alive, and whether it has the LUN open; null
	  if unknown;
	- *to*: the destination of a pending move, or null;
	- *takeover_failing_on*: the gateways whose takeover check failed for this LUN (each gateway
	  reports up to 64 LUNs by name);
	- *epoch*: a number that increases with each change of owner.

## token create, token list, token revoke

*token list* prints *tokens*, a list. Each has *name*, *usable*, *target*, *directory*, *pool*,
*ceph_conf*, *user*, *quota* (bytes), *role* and *created*; a key that was not given is null. If
*usable* is false, the token's file is damaged or from a later version, and the rest is missing.

*token create* prints one such object, with *token* and *fingerprint* (null if the API is off).
*token revoke* prints *revoked*, the name.

# THE SOCKET

Other programs can use the control socket directly. A request is a JSON object on one line, of at
most 2 MiB. *cmd* is the command name, and the other members are its arguments:

```
{"cmd": "pr show", "lun": "iqn.2026-11.com.example:cluster1/0"}
```

- *lun*, *force*, *last*, *dry_run*, *holder*, *initiator*, *target* and *tsih*: as on the command
  line.
- *host*: for *host show*.
- *size*: for *lun resize*, the bytes to which a LUN grows that has no *size* in the configuration.
- *older_than*: seconds. *since*: seconds since 1970.
- *document*: the document for *pr import*.
- *brief*: if true, *witness log* omits logins, registrations, defences and clean logouts.
- *after*: an object that maps LUN names to sequence numbers. *witness log* returns only later
  entries.
- *gateway*: the destination for *cluster move*; the gateway or LUN for *cluster forget*.
- *away*: true for *cluster maintenance on*.
- *snapshot*: the name of a snapshot. *luns* (a list) and *temporary*: for *snapshot create*.
  *no_snapshot*: for *snapshot rollback*. *clone*: the new LUN's name for *snapshot clone*.

*snapshot create*, *delete*, *rollback* and *clone* respond at once with a *job*. Send it with the
command *snapshot job* until *stage* has gone from "preparing" and "working" to "done", or the
response is the job's error. For *snapshot create*, *instant* is set as soon as it has passed.
*snapshot clone* only makes the file or image, and names it in *result*.

*snapshot send* takes *lun*, *snapshot*, *dry_run* and *base* (for *--since*), and is the last
request on its connection. Unless it fails or is a dry run, the stream follows its response in
frames, each a 32-bit big-endian length and that many bytes. After an empty frame, a second response
says whether the stream is complete.

*upgrade* takes *dry_run* and *force*, and is also the last request on its connection. It may fail
with the code "needs_restart". Other connections are closed before the handover; new ones wait for
the new program.

The commands that edit the configuration file are not available on the socket: *holdfast* edits the
file itself, and then sends *reload*. For *lun delete* it also sends the internal requests
*lun delete* and *lun purge*.

Two requests are cheap enough for a program that polls a daemon with thousands of LUNs:

- *lun list* with *brief* true, and optionally *target* or *lun*, returns only *target*, *lun*,
  *name*, *size*, *block_size*, *state* and *readonly*. Where they apply, it adds *naa*, *snapshots*
  (their number), *type* ("witness"), *origin*, *path*, *pool*, *namespace*, *image* and
  *ceph_conf*.
- *lun space* takes an absolute *directory*, or a *pool* with optional *namespace*, *ceph_conf* and
  *user*. It returns *total*, *used* and *free* bytes of the file system or pool. For the data LUNs
  there, of all targets or of *target*, it returns their number (*luns*), the sum of their sizes
  (*provisioned*), and the same sum over their snapshots (*snapshots_provisioned*).

The response is also one line. On success, *ok* is true, and *result* is the object described in
*JSON*; for *top*, it has the raw counters instead of rates. On failure, *ok* is false, *error* is a
message, *hint* is optional advice, and *code* is "bad_request", "unknown_command", "not_found",
"exists", "refused", "bad_document", "timeout", "failed" or "internal". *needs_force* is true if a
refused *reload* or *pr* command would succeed with *force*, and *backend* if only backing stores
prevent a *reload*.

If a change to a LUN cannot be made within 10 s because I/O on that LUN has not completed, the code
is "timeout". The change is still made when the I/O completes.

A client can send several requests on one connection, one after another. The connection is closed
after 10 s without a request.

The socket has mode 0600, so only root and the user that runs *holdfastd* can connect. A lock file
with the same name and the suffix .lock identifies the daemon that owns the socket. The lock file
remains after the daemon exits.

# EXAMPLES

```
# holdfast status
# holdfast --socket run/control.sock session list
# holdfast --json lun list | jq -r '.luns[] | select(.state != "ready") | .name'
# holdfast lun add iqn.2026-11.com.example:cluster1 csv2 path=csv2.img size=1T --dry-run
# holdfast snapshot create csv1 csv2 nightly | { read -r; thaw-guests; cat; }
# holdfast snapshot clone csv1@nightly restore --target iqn.2026-11.com.example:backup
# holdfast pr export csv > csv.pr && holdfast pr import --force csv csv.pr
# holdfast pr prune --dry-run --older-than 30d csv
# holdfast witness log --since 2h --follow
# install -m 600 /dev/null holdfast.yaml && holdfast import tgt /etc/tgt/targets.conf > holdfast.yaml
# holdfast --json witness show | jq -r '.luns[] | .name as $n | .warnings[] | "\\($n): \\(.text)"'
```

# FILES

These files are in *state_dir*. For the other files there, see *holdfastd*(8).

_lu-UUID.history.0_, _lu-UUID.history.1_
	The reservation history of a LUN. Each change is one line with a CRC32C and a JSON object.
	The two files are used in rotation: the older one is removed when the newer one has 10,000
	records. You can delete them while the daemon is stopped.

_lu-UUID.witness.0_, _lu-UUID.witness.1_
	The entries of *witness log*, in the same format. Occasional records of the kind "picture"
	hold the complete state that *witness show* displays.

_sessions.0_, _sessions.1_
	The journal of logins and logouts, in the same format.

_host-luns_
	The disk that each host last saw at each LUN number, and whether the host has logged out.

# SEE ALSO

*holdfast-api*(8), *holdfast-doctor*(8), *holdfastd*(8), *holdfast.yaml*(5)
