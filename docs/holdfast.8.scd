HOLDFAST(8) "Holdfast" "System administration"

# NAME

holdfast - monitor and configure a running Holdfast iSCSI target

# SYNOPSIS

*holdfast* [*--socket* _PATH_] [*--json*] [*--wide*] _COMMAND_

*holdfast* *--version* | *--help*

# DESCRIPTION

*holdfast* sends a command to a running *holdfastd*(8) over its control socket, and prints the
result as a table or as JSON (*holdfast-control*(7)). *init*, *import* and *doctor* _URL_ work without the
daemon. The guides named below are in _/usr/share/doc/holdfast_.

_TARGET_ and _INITIATOR_ are iSCSI names (IQNs). _HOST_ is a host that is defined in the
configuration (*HOSTS* in *holdfast.yaml*(5)). _LUN_ is either the LUN's name in the configuration,
or the target name, a slash and the LUN number, such as iqn.2026-11.com.example:cluster1/0. Where
_LUN_ is optional, the default is all LUNs. A _GATEWAY_ is one of several Holdfast servers that
export the same Ceph RBD images (*CLUSTER* in *holdfast.yaml*(5)).

A target can also be given by its short name, the part after a colon, if only one target ends in it:
cluster1, or cluster1/0 for its LUN 0. Scripts should use full names, because a new target can make
a short one ambiguous. *secret set* prefers a host of that name.

A size can be lower case or have a fraction, such as 10g or 1.5T, if it is a whole number of bytes.
Units count in powers of 1024, also 1TB, as on Windows. *ls* stands for *list*, and alone for
*lun list*; *add* and *create* are interchangeable.

On a terminal, a table shows the most important columns that fit, and long names are truncated on
the left ("..mple:cluster1"). *--wide* shows everything. Output to a pipe or file is never
truncated, and keeps the same columns in every version, so that scripts can rely on it. Columns
marked (+) below appear only on a terminal or with *--wide*.

# COMMANDS

## Setup and help

*init* [_OPTIONS_]
	Creates the first configuration of a server, for one Hyper-V or KVM cluster. On a terminal,
	it asks for those of the first four options that are missing. Only *--json* may precede it.

	The configuration has two targets: _PREFIX_:quorum with the witness disk, and _PREFIX_:data
	with the other disks. Each host gets a generated CHAP secret and is in the group *cluster*,
	which is the ACL of both targets. Each network gets a portal in its own portal group, which
	accepts logins only from that network.

	*init* saves the *host script* of each host beside the configuration, as connect-_NAME_.sh or
	connect-_NAME_.ps1; on a gateway, for the portals known so far. Later changes do not update them.

	*init* makes the checks of *holdfastd --check* first, and creates all files, with mode 0600,
	or none. It refuses to run if one of them exists or the daemon is running. To start over,
	stop the daemon and move the files away; disks with the same names keep their data.

	Unless the daemon is to run as root, its group may read the configuration, and it gets
	those of its directories that are missing or empty.

	*--platform* *kvm* | *hyper-v*
		Selects the hosts' commands, and a witness of 64M or 1G. *--failover* gives Windows hosts
		the timeouts for two servers, whose setup implies it.

	*--network* _NETWORK_
		A storage network, such as 10.0.1.0/24 or fd00:1::/64. Repeat it for multipathing. The
		portal listens on the server's address in the network. If the server has several, or
		none yet, write the address in its place: 10.0.1.5/24.

	*--host* _NAME_=_IQN_[,_NETWORK_...]
		A host; repeat it for each. A Linux host has its IQN in
		/etc/iscsi/initiatorname.iscsi. For a Windows host with the default IQN, its full DNS
		name is enough: hv1.example.com. For a host that reaches only some networks, append
		these networks (_docs/direct-cables.md_).

	*--disk* _NAME_=_SIZE_ | _NAME_=_PATH_
		A data LUN; repeat it for each. With a size, the daemon creates the thin file
		_NAME_.img. An absolute path names an existing block device or file. A 4Kn device
		gets *block_size: 4096*. An empty device gets a label, as with *lun add*.

	*--erase* _NAME_, *--keep-data* _NAME_
		Erase the device of this disk, or serve it as it is. A device with data needs one of
		the two. When *init* asks questions, it also asks this one.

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

	*--api* _ADDRESS_:_PORT_
		Where *holdfast-api*(8) listens. Default: it is off. For two servers, a floating address.

	*--config* _FILE_
		The file to create. Default: /etc/holdfast/holdfast.yaml.

	*-n*, *--dry-run*
		Check and print the configuration, without creating a file.

	The next options set up a gateway, as in _docs/gateways.md_. Hosts and the target _PREFIX_:data
	are stored in Ceph, before the files are created. There is no witness. *init* waits up to 30 s
	for Ceph.

	*--cluster* _NAME_
		Creates this cluster, or joins it if it exists. To join, *--network* is enough. A
		*--host* or *--disk* that the cluster lacks is then refused, and the cluster's sizes, pool
		and prefix stay. The default _PREFIX_ ends with the cluster's name.

	*--gateway* _NAME_
		Default: the server's host name. A name that was set up before gets its portal groups
		again.

	*--pool* _POOL_
		The pool for the disks, whose images are named _CLUSTER_-_NAME_. Default: rbd.

	*--state-pool* _POOL_, *--ceph-user* _USER_, *--ceph-conf* _FILE_
		The keys *pool*, *user* and *ceph_conf* of the section *cluster*. Defaults: holdfast,
		holdfast and /etc/ceph/ceph.conf. They must be the same on all gateways.

	The next options set up two servers with failover, as in
	_docs/two-servers.md_. *init* then asks no questions, and also configures and starts DRBD,
	corosync and Pacemaker. It creates an XFS volume for /srv/holdfast, which holds the
	configuration, the state and the disks. *--network* takes the floating address, such as
	10.0.1.100/24. The default *--user* is root. A *--disk* can be a shared device, by a stable
	name.

	The options, the cluster's keys and the progress are saved in /etc/holdfast/pair.json. A
	repeated command continues an interrupted setup, and never erases a finished volume. To
	start over, stop pacemaker and corosync on both servers, remove that file, and add *--force*.

	*--server* _NAME_=_ADDRESS_
		A server's host name and its address for corosync. Give it twice, and run the command
		on the first server.

	*--volume* [_NAME_=]_DEVICE_
		The shared disk. With DRBD, the disk of both servers, or of the one named. It needs a
		stable name and at least 320M, and the second server's must not be smaller.

	*--replication* _NAME_=_ADDRESS_
		Selects DRBD; give it for both servers. corosync uses this network as its second link.

	*--fence* _NAME_=_AGENT_[,_KEY_=_VALUE_]...
		The fence agent that cuts this server's power, and its parameters. Write a comma in a
		value twice. _KEY_=*-* reads the value, such as a password, from a line of standard input.
		Up to 9 devices for a server are tried in their order. *init* checks that
		those of the other server answer.

	*--third-vote* _ADDRESS_
		In place of *--fence*: a third machine with corosync-qnetd decides which server
		continues, and sbd resets the other with a watchdog. Needs *--replication*.

	*--from* _SOURCE_
		Fills the volume by a plan of *recover*, in place of *--platform*, *--host* and *--disk*
		(_docs/pair-convert.md_). Surviving files, snapshots and state are copied, and other disks
		restored. A file keeps its path if that is in a subdirectory of /srv/holdfast; the others
		go to /srv/holdfast/disks. Give *--from* again for each further source, each _OLD_=_NEW_,
		and each of *--server*, *--generation*, *--at*, *--with-wwid* and *--hosts-restarted*, as
		in *--from=--server=storage*. *--force* also accepts the plan's doubts. With *--json* the
		plan is the member *recovery*. SSH files and the daemon's log are in
		/etc/holdfast/pair.recovery. If the old server's port is not 3260, give it with *--port*.

	*--plan* _ID_, *--accept-data-loss*
		With *--from*, nothing is erased until a terminal or the _ID_ of a dry run has confirmed
		the plan. A plan with a restored, missing or empty disk also needs *--accept-data-loss*.

	*--join* _FILE_
		Sets up the second server from the first one's pair.json. With *-*, it is read from
		standard input. With DRBD, *--volume* may name another disk.

	*-f*, *--force*
		Erase a disk that has a signature, or other data at one of 17 sampled places, and
		replace the configuration of a stopped cluster. A disk in use is never erased.

*recover* [_SOURCE_...] [_OLD_=_NEW_...] [*--dry-run*] [*--plan* _ID_] [*--hosts-restarted*] [*--force*]
	Rebuilds a server without a configuration from surviving disks, a copied state_dir or backup
	destinations, and starts it (_docs/recovery.md_). Only a plan that was shown applies: a terminal
	asks, and others need the _ID_ of a dry run with the same arguments. Before that it connects only
	to each _SOURCE_, with the SSH files in _holdfast.yaml.recovery/backup-ssh_. Secret files and
	certificates are put beside the configuration. Without systemd, or with *--config* _FILE_, it
	starts *holdfastd* itself.

	_OLD_ is a path or its beginning, a destination, or an address or network of a portal. For a LUN's
	name, _NEW_ is a path, *keep*, *overwrite* (a device), *empty* (a witness) or
	*newest* (version, without a common
	instant). *--server* _NAME_ and *--generation* _N_ choose a copy, and *--user* _USER_ the daemon's
	user. *--with-wwid* keeps the WWID of an empty witness. *--rehearsal --into* _DIRECTORY_ only
	restores the backups. *--force* accepts all doubts that the plan lists, such as a missing mount.
	*--failover* is only for *init --from*. *--serve-early* is as for *backup restore*.

	*--at* _TIME_ (in UTC, such as '2026-11-22 03:00'; a date alone means 00:00) ignores later copies and
	versions. Without an earlier one, the oldest copy and the oldest version of a witness are used.
	*--generation* does not affect the data.

	With *--json* the result is the plan, also with an error: *id*, *complete*, *copy*, *copies*,
	*hosts_wait*, *serve_early*; *luns* (*name*, *fate*, *path*, *size*, *keeps_wwid*, *keeps_reservations*; of a
	backup *source*, *version* and *time* in seconds; *incomplete* if a surviving file is still being
	restored; afterwards *state*, *error* and *served_early*); *settings*
	(*kind*, *key*, *value*); *owners* (*path*, *scope*; *optional* at a destination);
	*directories* (below data_dir, created if missing); and the lists of texts *hosts*, *preempted*,
	*new_secrets*, *files*, *udev_rules*, *notes*, *forced* and *obstacles*. *findings* repeats the
	last three for other front ends: *level* (*note*, *doubt*, *obstacle*), *text*, and *offers*, each
	_OLD_ as *from* (null for a source) and _NEW_ as *to* (empty: any). A plan without *id* is partial;
	its *ssh_key* is the line that a destination lacks.

	Without _SOURCE_, a server that is not set up lists the *copies* up to 3 levels below its mount
	points (5000 directories per level). Others show the *plan* of a recovery that is unfinished or at
	most 30 days old, with *running*.

*help* [_COMMAND_]
	Shows the arguments, keys, options and an example of a command, or lists a group such as
	*lun*, or *all* commands.

*complete* _WORD_...
	Prints the completions of the last word, one per line, for bash (with bash-completion) and
	zsh. Exit status 3 means a file name. Names of objects need access to the socket.

## Status and sessions

*status* [*--check*] [*--counts*]
	Shows the daemon's state and load, and the free, used and promised space of each file system
	and Ceph pool; not of block devices or LVM thin pools.
	Up to 10 problems of each kind have a line that begins with WARNING or CRITICAL, followed by
	details and advice (see docs/problems.md). "slow modes" names LUNs
	that are safe but slow: the write cache is off or bypassed, a witness shares its target
	with data LUNs, or a file on XFS has an extent size hint above 128 KiB. Once hosts have got
	TASK SET FULL, a line counts those commands by reason (see docs/tuning.md).

	*--counts* prints lines of a name and a value: *version*, *pid*, *oldest_s* (the age of the
	oldest command), and the numbers of LUNs: *served*, *total*, and in each state.

	With *--check*, the command is a plugin for Nagios and Icinga. It prints one status line with
	performance data and, if there are several problems, a line for each. The exit status is:

	*0* (OK)
		There is no problem, or all are acknowledged.

	*1* (WARNING)
		Redundancy is lost, a limit is near, a LUN is slow or offline, a snapshot or backup
		has failed, or the configuration needs attention. A new installation has no warning:
		it needs no LUN, and a scheduled backup job has a day for its first version.

	*2* (CRITICAL)
		Hosts cannot use a LUN or may lose data; no portal is listening; this gateway is not
		participating in its cluster or has failed its takeover check (see *cluster
		status*); or the daemon does not respond.

	*3* (UNKNOWN)
		The user has no access to the control socket. Let the monitoring system run the
		command with sudo.

	For the standby of two servers, see _docs/two-servers.md_.

*problem list*
	Lists all problems with their kind, subject, level, beginning and repair command.

*problem ack* _KIND_ [_SUBJECT_]
	Acknowledges the current problems of this kind, or those of one subject or host. They stay
	visible, but do not count for *status --check*, notifications or the alert. That lasts over restarts,
	upgrades and failovers, until the problem ends or gets worse; the daemon checks at least every
	30 s. After a start, the problem has 10 minutes to return. A problem of the cluster is
	acknowledged on all gateways.

*problem unack* _KIND_ [_SUBJECT_]
	Ends the acknowledgement.

*history* [*--since* _TIME_]
	Lists the events of the last 24 hours, or since _TIME_ (as for *witness log*): problems, incidents,
	starts and stops, configuration changes, owners of witness LUNs, and jobs other than successful
	snapshots. Problems are checked every 30 s, or every 5 s with notifications. The last 10,000 to
	20,000 records are kept. A gateway adds the last 2,000 events of each other one that answers.

	A change of the configuration has its author, and the old and new values. The author is the
	user who ran *sudo*, or else the login of the session, as in the web console; or the API's
	token. For an edit of the file, it is whoever ran *reload*. Root can give any name, so this
	is no audit log. Secrets, CHAP and mail user names, commands and UUIDs are never shown. Edits that
	a start or *upgrade* applies are not listed. A gateway that has missed several changes lists
	them without an author.

*history --load* [*--since* _TIME_] [*--until* _TIME_] [*--step* _DURATION_]
	Shows the load of the last 24 hours, or of any period of the last week. LUN and HOST moved the most
	bytes, USED is the space of file systems and pools, and GAP is time without measurements.

*notify test*
	Has the daemon send a test message on each configured channel, and a heartbeat.

*top* [*--once*]
	Shows the load of LUNs and hosts every second, busiest first, until you press *q*. IOPS
	include flushes. A LUN's queue depth counts the commands in its backend, a host's all commands
	in flight. Unused LUNs are omitted. With *--once* or *--json*, or without a terminal, *top*
	measures for one second and exits.

	A command that completes within one iteration of the event loop shows as "<10us". Latency
	includes the transfer of written data, but no delay by rate limits.

	Below the tables, *top* lists each saturated drive, with the hosts that have the most commands
	waiting for it. *status* shows the same lines.

*session list*
	Lists the sessions. Discovery sessions have no target.

*session close* [*--force*] _INITIATOR_ | _TSIH_ [_TARGET_]
	Closes the sessions of an initiator, only those with _TARGET_, or the one with a TSIH from
	*session list --wide*. The host logs in again; to keep it out, use *initiator deny*. If it could
	not, because its CHAP credentials have changed, the command needs *--force*.

*can-stop*
	Tells whether this server can be turned off without taking a LUN from a connected host, and
	changes nothing. The exit status is 0 for yes, and 1 for no or if the answer is unknown.
	Besides the conditions in _docs/operate.md_, a configuration that cannot start means no. So does,
	until it is acknowledged, a disk or *state_dir* that the next start would not find or open,
	or an installed *holdfastd* that could not start with the configuration. *status* reports that
	too, and waits up to 1 s for the check of a new program. If the program cannot be executed or
	lacks a library, *status* first allows 30 s for the installation to finish.
	A gateway also says no if a host's reservation key is missing on a path to a LUN's next owner.
	It names the LUNs that are being moved; their copies resume after the stop.

*support* [*--config* _FILE_] [_FILE_]
	Saves the versions, status, histories, sessions, configuration and log as one text file for a
	bug report. _docs/support.md_ lists the secrets that it removes. _FILE_ must be new, and gets
	mode 0600; *-* is standard output. The default is holdfast-support-_HOST_-_TIME_.txt.

	The command needs no daemon. A section that fails or takes more than 15 s says so, and the exit
	status is still 0. Without a daemon or *--config*, the configuration is
	_/etc/holdfast/holdfast.yaml_, or else a pair's _/srv/holdfast/holdfast.yaml_.

## Targets, hosts and portals

These commands show the configuration that is in force, without secrets. CHAP is *none*, *one-way*,
*mutual*, or *optional* if a login without it is allowed, too.

*target list*, *host list*, *portal list*
	List these objects with their settings and number of sessions. On a terminal or with *--wide*,
	*host list* also shows the paths of each host to its worst target, such as "3 of 4 paths".

*host paths* [_HOST_]
	Lists the paths that hosts should have, on all gateways. A path leads from an address of the
	host through a portal to a target's LUNs. It is *up*, *closed* (by the host), *lost*,
	*refused* or *unused* (never seen). A host should have each path that it has ever had, its
	redundant portals for every target that it uses, and as many portals on each gateway.

	A missing path is a problem after 10 s, or 60 s after the host's first login. So is a
	configured host that is refused (also under a new IQN at its address), that has lost all paths
	for 60 s without closing them, or has outdated CHAP credentials. *host_disks*: a running host
	has not returned to a target, or (critical) reaches only standby gateways. *host_locked_out* (critical):
	its reservation key is registered only at other gateways than the owner. *host_key*: for 60 s,
	only some of its paths are registered under a reservation of type 5 to 8. A path with
	fewer sessions than the host's *sessions_per_path* is a problem after 60 s.

*host admit* _HOST_ [*--force*] | *--all*
	After *recover*, lets in a host, a group or an IQN. First shut the host down, or unmount its
	disks and log it out. A fenced or blocked host must be named. For 30 days, a host that uses a
	target without ever having scanned it is blocked; *--force* omits this check.

	Also lets the host write through outdated devices. A device is outdated after a rollback, a
	restore or a change of the closed file, and if its LUN number leads to another disk. Its writes
	fail with DATA PROTECT until the host creates a new device. The command covers all LUNs on all
	gateways, and the changed numbers of hosts that are logged in. For an offline LUN it applies when
	the LUN comes online, unless a rollback, a restore or a write to its file follows. An IQN that
	is not configured and has never logged in is an error.

*host forget-paths* _HOST_
	Forgets the host's refusals and the paths that are down, as after a network card was removed.
	Gateways that are off, or that do not share their configuration, need their own call.

*target show* _TARGET_
	Shows a target's settings, its LUNs, and what each host of its ACL sees.

*host show* _HOST_
	Shows a host, and each LUN that it sees: under which number, and through which entry of the
	target's *hosts*. _HOST_ can also be a group, or the name of a host's initiator.

*host script* _HOST_ [*platform=kvm*|*hyper-v*] [*address=*_ADDRESS_,...] [*network=*_NETWORK_,...] [*lun=*_LUN_]
	Prints a shell or PowerShell script, with secrets, that logs a host or IQN in to its targets on
	all portals, now and at every boot. It can be repeated, but not after a newer one. The IQN
	selects the default platform. A wildcard portal needs an _ADDRESS_ for each path. *network*
	leaves out the portals of other networks, for a host with one card or with direct cables. Its
	default is the host's key *script_networks*. Each _NETWORK_ must have a portal.

	That script leaves out temporary LUNs (*backup open*). With *lun*, the script logs in only to that
	temporary LUN; for a host without another target, to all its temporary LUNs. It then uses the
	first portal that works, and sets up neither multipath nor a login at boot. Its option
	*--logout* (PowerShell: *-Logout*) ends these sessions.

	_docs/multipath.md_ and _docs/hyper-v.md_ describe the scripts. The shell script takes
	*--check*, and *--wait=*_SECONDS_ (30), which limits a login and the wait for disks.

## LUNs

*lun list* [_LUN_] [*--brief*]
	Lists LUNs with their settings, state (see *STATES*), load and reservation. Counters run from
	the daemon's start. HOME is the reactor that applies the LUN's reservation and mode page
	changes, and LEFT (+) the free space under a thin LUN. *--brief* lists only names, sizes and states.

	The reservation type is WE (write exclusive) or EA (exclusive access), with the suffix -RO
	(registrants only) or -AR (all registrants), or RESERVE6 for a reservation made with
	RESERVE(6). Type and registrations show as ? if they are unknown, for example while another
	gateway serves the LUN.

*lun show* _LUN_
	Shows a LUN's state and identifiers, whether it uses direct I/O, the ACL entries that see it,
	and its keys as *lun set* takes them, including defaults.

*lun recover* _LUN_
	Returns a *failed* or *shrunk* LUN to service, and ends the states *io_errors*, *no_space* and
	*unconfirmed_flush*.
	Cached writes may be lost, and the error is not reported again. Therefore repair the backing
	store first, and stop the machines that use the LUN or check their data. The command drops the
	cached data, and fails while the backing store is still too small, or a file or device cannot be
	flushed.

	If a drive was disconnected and has returned, the command opens the LUN's path again. The path
	must lead to the same drive, or to the original file on a file system that is mounted again.

*lun adopt* _LUN_
	Serves a LUN although its saved reservations are missing or do not match its backing store
	(states *lost_state* and *strange_state*). The LUN gets the reservations that are now in
	*state_dir*, if there are any. Fenced hosts can then write again, so use this command only
	if no host has to remain fenced, or if all hosts are stopped. See *RESERVATION STATE* in
	*holdfastd*(8).

	In the state *wrong_disk*, it binds the LUN to the device to which its path leads now. Hosts
	take that for their disk and write to it, so it must have the LUN's data.

	On a gateway, *lost_state* means that the reservations are not in Ceph. The server that served
	the LUN last may have them; the log names it. Move the LUN there with *cluster move*, and use
	*lun adopt* only if they are permanently lost.

## Snapshots

_docs/snapshots.md_ is the guide. A data LUN can have 256 snapshots. _NAME_ has up to 64 letters,
digits, '.', '\_' and '-', and begins with a letter or digit. The prefix "auto-" is reserved.

*create*, *delete*, *rollback* and *clone* run as jobs (see *Jobs*). *holdfast* waits for them and
shows their progress on standard error. If you interrupt it, the job continues.

*snapshot create* [*--temporary*] [*--no-wait*] _LUN_... _NAME_
	Takes a snapshot of up to 64 LUNs at one instant, while hosts use them. Either all of them
	get the snapshot, or none. For one LUN, you can also write _LUN_@_NAME_.

	The command prints one line as soon as the instant has passed, so that a script can thaw its
	guests, and a second when the snapshot is complete. It can still fail in between, with exit
	status 1. *--no-wait* exits after the first line; check the result with *snapshot list*.

	*--temporary* copies only the data that hosts overwrite, which suits a single backup of a
	LUN without reflinks. A LUN can have one such snapshot. When it is deleted or the LUN is
	closed, it becomes a *bookmark*: it has no data, but can be the base of an incremental
	backup.

*snapshot list* [_LUN_]
	Lists the snapshots with their instant (UTC), state (*creating*, *complete* or *bookmark*),
	method, space and path. Shared blocks count for each snapshot, so use *df* for the total.

	Do not write to a snapshot's file: *snapshot send*, *rollback* and a writable *clone* refuse a
	file whose modification time has changed.

*snapshot delete* _LUN_@_NAME_
	Deletes a snapshot or bookmark. It is refused while the snapshot is being read, or served
	by *snapshot clone --readonly*.

*snapshot rollback* *--force* [*--no-snapshot*] [*--online*] _LUN_@_NAME_
	Replaces the data of a LUN with that of a snapshot. Unmount the LUN on all hosts and take it
	offline first. The LUN keeps its identity, size and present reservations, and stays offline.
	With *--online*, the command does *lun offline* and *lun online*, unless the LUN is in use.

	The present data is first kept as the snapshot before-rollback-_TIME_, unless you give
	*--no-snapshot*. If a rollback does not end, for example after a crash, the LUN is not
	served until you repeat the command.

	While the rollback runs, the daemon refuses any change that would interrupt it, even with
	*--force*. Stopping the daemon interrupts it.

*snapshot clone* [*--target* _TARGET_[/_NUMBER_]] [*--readonly*] _LUN_@_NAME_ _NEW_ [_KEY_=_VALUE_]...
	Makes a file or RBD image with the data of the snapshot, and adds it as the LUN _NEW_ (see
	*COMMANDS THAT CHANGE THE CONFIGURATION*). The clone has its own identity, no reservations,
	the block sizes of _LUN_, and the key *origin*. Other keys are given as for *lun add*, except
	those that describe the backing store. The default target is that of _LUN_.

	The LUN is offline until its data is complete, and is removed if the copy fails. After an
	interruption or a crash, repeat the command, or use *lun delete*.

	*--readonly* adds a read-only LUN. If the snapshot has a path, that is served without a
	copy.

## Backups

docs/backups.md is the guide. _BACKUP_ is the name of a job. For *list*, *verify*, *restore*,
*delete* and *key* it can also be a destination. A _VERSION_ is a time in UTC, YYYYMMDD-HHMMSS.

*backup add* _NAME_ _KEY_=_VALUE_..., *backup set* _BACKUP_ _KEY_=_VALUE_..., *backup remove* _BACKUP_
	Change the section *backups* of the configuration. A new destination must be writable, unless
	*--force* is given. Only a job with *secrets=on* stores secrets. Removing a job keeps its versions.
	A directory in memory, on the system disk, or on a drive of one of the job's LUNs, gets a warning.

*backup run* [*--force*] [*--no-wait*] [*--release* _LUN_@_VERSION_] _BACKUP_
	Runs a job now, after any other run of its LUNs. *--no-wait* exits after the instant.
	Otherwise the exit status is 1 if a LUN was skipped.
	*--force* also backs up a disk that is refused as empty or as that of another server.
	*--release* ends the hold on that version, so that the *keep* rules apply to it.

*backup list* [_BACKUP_ [_LUN_]]
	Lists the jobs, or the versions. A version is *ok*, *damaged*, or *held*: exempt from
	retention. DATA is what is not zeroes, and STORED the size of its file. A local directory can
	also be listed without a daemon. In the JSON output, the versions of a job's LUNs have
	*expiring*: true if the *keep* rules would no longer keep them after a run at this time.

*backup verify* _BACKUP_ [_LUN_[@_VERSION_]]
	Reads all blocks on the destination, and exits with 1 if a version is damaged.

*backup restore* [_OPTIONS_] _BACKUP_ _LUN_[@_VERSION_] [_NEW_] [_KEY_=_VALUE_...]
	Restores a version, by default the newest. If _LUN_ exists, it must be offline, and is
	overwritten. Otherwise it is added with its original identity, or as _NEW_ with a new one.
	Overwriting any file, device or image needs *--force*. An existing file or device LUN gets the
	WWID of the backup with *--with-wwid*. If the version's disk has been renamed, another disk
	that now has the name _LUN_ is not overwritten, unless it is a copy of that disk. To overwrite
	the renamed disk itself, give its name as _NEW_, and *--online*.
	*--salvage* writes zeroes for damaged blocks, and lists them. After *--rehearsal*, the disk
	cannot continue these backups. *--online* and *--no-snapshot* are as for *snapshot rollback*,
	and *--target* as for *snapshot clone*.

	With *--serve-early*, a single server can serve a file while it is restored. The command still
	ends only when all data is here. See _/usr/share/doc/holdfast/docs/serve-early.md_.

*backup resume* [*--accept-data-loss* [*--force*]] _LUN_ [_BACKUP_]
	Waits until a disk that is served early has all its data. _BACKUP_ is another place that has the
	same version. If blocks are damaged, the command lists the first 20 ranges, and fails.
	*--accept-data-loss* fills them with zeroes; with *--force* also those of a backup that cannot be
	read.

*backup open* [*--overlay* _FILE_] _BACKUP_ _LUN_[@_VERSION_] _HOST_ [_NEW_]
	Serves a version, by default the newest, as the temporary LUN _NEW_ (default: _LUN_-backup)
	without restoring it. The LUN has a new identity, and a new target that admits only _HOST_. It
	needs *--force* if that host sees the original. Writes go to _FILE_ (default: _NEW_.overlay in
	*data_dir*), and a damaged block is a medium error. No version of _LUN_ expires meanwhile.
	Only for a single server, and a destination that is a directory. See
	_/usr/share/doc/holdfast/docs/restore-vm.md_.

*backup close* _LUN_
	Removes a temporary LUN with its target, and deletes its overlay. It needs *--force* while the
	host is logged in. *lun remove*, *lun delete* and *target remove* do the same.

*backup delete* *--force* _BACKUP_ _LUN_@_VERSION_
	Deletes a version, unless a disk is still being restored from it. The others stay valid.

*backup key* [*--min-age* _DURATION_] _BACKUP_
	Prints the line for authorized_keys with which this server can use that destination.
	*--min-age* is that of *backup serve*: 1w by default, and 0s for none.

*backup serve* [*--min-age* _DURATION_] _DIRECTORY_
	Keeps the versions in or below _DIRECTORY_, for a daemon on standard input and output.
	With *--min-age*, it deletes no version until the next one is so old.

## Jobs

*job list*
	Lists the running snapshot and backup jobs, also scheduled ones, and deletions of LUNs.

*job cancel* [*--force*] _JOB_
	Cancels the job with this number, and waits up to 10 s for its end. The command that started
	it fails, unless the job was nearly complete. Deletions, and the copy of a disk that is
	served early, cannot be cancelled. A rollback or
	restore needs *--force*, because its LUN is then not served until you repeat it.

## Sending and receiving snapshots

A stream has the data of a snapshot (a full stream), or the 64 KiB blocks that have changed since an
older one (an increment). The format is Ceph's "rbd diff v1" with a checksum after its end, so *rbd
import-diff* reads it too, but does not verify it. It is neither compressed nor encrypted.

A stream names a snapshot by its *label*: the name, a hash of the LUN's identity and the snapshot's
*id*, such as nightly-5c1e07aa-8f3b2d90c4e6a711. An increment is therefore never applied to another
snapshot of the same name.

*snapshot send* [*--force*] [*--since* _OLDER_] _LUN_@_NAME_ [_FILE_]
	Writes a stream to _FILE_, or to standard output unless that is a terminal. _FILE_ appears
	only when it is complete, and replaces only an older stream, with *--force*. *--dry-run*
	estimates the size without reading the data.

	_OLDER_ is the name or the label of a snapshot or bookmark. If the changes since then are not
	known, for example after a crash or a rollback, a full stream is sent, and standard error
	says why. The same holds for a label that the LUN does not have; an unknown name is an
	error. An empty _OLDER_ asks for a full stream.

	The daemon sends up to 16 streams at a time. It ends a stream whose output has stalled for an
	hour.

*snapshot receive* [*--force*] _FILE_ [_STREAM_]
	Applies a stream from the file _STREAM_ or from standard input to the copy _FILE_, a sparse
	raw image. It needs no daemon and no configuration. *--dry-run* verifies the stream and
	checks it against the copy, without changing the copy. _FILE_ may be a symbolic link that
	belongs to you or to root.

	A truncated or damaged stream leaves the copy as it was. An increment needs free space for twice
	its data. A full stream is stored beside the old copy; if space is short and *--force* is not
	given, only its differences are. A stream is refused if it would leave less than 1 % of the file
	system or 1 GiB free, whichever is less. Streams of *rbd export-diff* are accepted, but have no
	checksum.

	An increment is applied only to a copy that equals its base, has no hard links, and has the
	size and modification time that the last receive gave it. Repeating the last increment is
	harmless. A full stream needs *--force* to replace a file that is not a copy, has been changed,
	or is not known to be of the same LUN. A snapshot's file, one that a daemon serves, and one into
	which another receive runs are always refused.

	A full stream also needs *--force* if its disk is smaller than the copy or has zeroes in
	place of more than a quarter of the data, as a new or partly restored disk does; or if its
	snapshot is older than the copy's. The order of snapshots in Ceph is not known.

	While an increment is applied, the copy is named _FILE_.holdfast-applying, so that nobody uses
	it half changed. After a crash, the next *snapshot receive* or *snapshot base* completes it
	from _FILE_.holdfast-incoming. The record _FILE_.holdfast names the snapshot that the copy
	equals. To move a copy, move both files and preserve the modification time.

*snapshot base* _FILE_
	Prints the label of the snapshot that the copy equals. If there is no such copy, it prints
	nothing and exits with 1. Pass its output to *snapshot send --since*.

## Persistent reservations

*pr show* [_LUN_]
	Shows the persistent reservation and its registrants. A gateway knows only its own sessions;
	for other registrants it names the gateway to ask.

*pr history* [*--last* _N_] [_LUN_]
	Shows the last _N_ reservation changes of each LUN (default 100), including RESERVE and
	RELEASE commands: who made them, and which registrations were added (+), removed (-) or given
	a new key (~). Times are in UTC. At least 10,000 changes of each LUN are kept across restarts.
	The daemon's start can add *power on* (a reboot with *pr_retain: standard*), *damaged* (see
	*STATES*), and *found at start*: the last changes were not recorded before a crash, or the file
	with the reservations was replaced. Records lost on a full file system are counted.

*pr export* _LUN_
	Prints the reservations of a LUN as a JSON document, for backup or editing.

*pr import* *--force* _LUN_ [_FILE_]
	Atomically replaces the reservations of a LUN with those in a document from _FILE_ or
	standard input. When the command returns, they are stored and in effect, and no write from a
	removed host is in flight. PRGENERATION becomes the larger of the current value and the
	document's, plus one.
	Affected initiators get a unit attention.

*pr prune* *--force* | *--dry-run* [*--older-than* _DURATION_] [*--holder*] _LUN_
	Removes the registrations whose I_T nexus is not logged in. Such an initiator gets a unit
	attention when it returns. *--dry-run* lists them, with one of these reasons for each that
	would be kept:

	- *holder*: it holds the reservation, as all do with an all registrants type. *--holder* removes
	  holders too, and with the last one the reservation.
	- *recent*: it was logged in within _DURATION_ (s, m, h, d or w), such as 30d.
	- *unknown*: *--older-than* was given, and no login is on record.
	- *gateway*: it uses another gateway. Move the LUN there to prune it.

	If the journal of logins has a gap, the latest possible time is assumed. An initiator that
	logs in just as its registration is being removed still loses it.

*pr clear* *--force* _LUN_
	Removes all registrations and the reservation of a LUN, like the CLEAR service action.
	Afterwards every host can write, including fenced hosts. Use it only if the reservation holder
	is permanently gone and no other host is registered.

## Witness LUNs

A witness LUN (*type: witness*) is the quorum disk of a cluster of hosts. Its *owner* is the host
that holds the reservation. An owner *defends* the disk by renewing its reservation regularly.
Another host *challenges* the owner by trying to take the reservation. A host has a *heartbeat* if
its cluster software, such as sbd, regularly reads or writes the same sectors.

*witness show* [_LUN_]
	Shows the owner, the cluster software, warnings, and each host's paths, challenges and
	heartbeat. While the LUN is not ready, it shows the last known owner.

	The software (Windows, fence_scsi, fence_mpath, sbd, sanlock or o2cb) is detected from its
	access pattern, without reading the data, and is for information only.

	The *STATES* and these warnings also appear in *status* and the log (event=witness_warning):

	*one_registrant*
		Only one host is registered, but there used to be more.

	*no_defence*
		The owner used to defend the disk regularly, but has not done so for 10 s. Only for
		a Windows cluster, which is recognised by reservation keys that end in 734d or
		begin with 4d73.

	*owner_gone*
		The owner has had no session for 10 s. With an all registrants reservation, no
		registered host has had one.

	*path_lost*
		A host is still logged in, but one of its paths has been down for 10 s, or did not
		reconnect after a daemon restart. *status* reports the host's paths instead.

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
		until the next *upgrade* or restart.

	*not_watched*
		The LUN is served but not monitored, because its journal does not respond or memory
		ran out. The log gives the reason.

*witness log* [*--since* _TIME_] [*--last* _N_] [*--follow*] [_LUN_]
	Shows the events on witness LUNs, such as logins, registrations, challenges, ownership changes
	and sbd messages. At least 10,000 entries are kept across restarts.

	*--last* defaults to 1000 entries for each LUN. _TIME_ is a time in UTC, such as
	"2026-11-22 03:00" or as *--json* prints it; a time with an offset, such as
	2026-11-22T04:00+01:00; or an age, such as 2h.

	Regular defences are summarised in one entry every 10 minutes. Other repeated events are
	logged at increasing intervals, with a count. In a flood (a burst of more than 2,000
	entries, or a sustained 20 per second), some entries are dropped.

	*--follow* (*-F*) prints new entries as they arrive, with *--json* one per line, and continues
	across daemon restarts. Rate-limited entries appear late, but show the time of the event.

	Any gateway can show the log. Its sessions and paths are those of the serving gateway.

*witness explain* [_LUN_]
	Explains the last ownership change: who took over, when and why. It also says when each
	heartbeat was last seen, and whether its host had just been sent an sbd message, which is
	probably a poison pill. With gateways, a daemon start in the explanation is the time at which
	the serving gateway took over the LUN.

## Gateways

With a *shared configuration* (see *CLUSTER* in *holdfast.yaml*(5)) every command works at any
gateway. Commands about a LUN's snapshots, backups, reservations or witness are forwarded to its
owner, and wait up to 10 s for a failover. *job list*, *job cancel* and *session close* cover all
gateways. *status*, *top*, *lun list* and *session list* show this gateway.

*cluster status*
	Lists the gateways, and shows which one serves each LUN.

	The first line gives the state of this gateway: *joined*; *waiting* (transient); *alone*
	(not participating in the cluster; a message gives the reason); or *cut_off* (Ceph does not
	respond).

	In the table, a gateway is *alive*, in *maintenance*, *dead* (no heartbeat for 2 s; SINCE
	gives the time), *stopped*, or *unknown* (this gateway cannot reach Ceph).

	TAKEOVER (+) is the result of the gateway's last check that it could take over each LUN: *ok*,
	*failing* (a warning gives the reason), or "-" if there is none yet.

*cluster move* [*--force*] _LUN_ _GATEWAY_
	Moves a LUN to another gateway, with its reservations, and with the other LUNs of its
	snapshot group and backup jobs. I/O pauses for up to a second. The command refuses a
	destination that is not running, is in maintenance, or lacks one of these LUNs. Without *--force*, it
	also refuses one that failed the takeover check for one of them, or at which a host that is
	connected to the owner has no session. If the destination cannot
	open a LUN, another gateway serves it again.
	After 15 s, or 45 s if Ceph stalls, the command ends and the move continues.

*cluster maintenance* [*--force*] *on* | *off*
	*on* moves all LUNs from this gateway to the others. Maintenance mode lasts until you turn
	it *off* or restart the daemon. The command is refused if there is a LUN that no other
	gateway can serve. It needs *--force* where *cluster move* would, and if a host's
	reservation key is missing on a path to a LUN's next owner.

*cluster forget* _GATEWAY_ | _LUN_
	With _GATEWAY_, removes a gateway that is stopped or dead, so that its portals are no
	longer reported to hosts. Power a dead one off first (_docs/gateway-failover.md_).

	With _LUN_, removes the cluster's record of a LUN that you have removed from the
	separate file of every gateway. Its image keeps its identity. Give the LUN's name, not its
	number. If a gateway or a LUN of another target has the same name, as after renaming a target,
	write _TARGET_/_NAME_.

*cluster redefine* _LUN_
	Allows a LUN to use a different image, or different values for the keys that must match on
	all gateways (see *CLUSTER* in *holdfast.yaml*(5)). Take the LUN offline
	first. The next gateway that serves it sets the values for the whole cluster. The LUN keeps
	its UUID and its reservations.

*cluster convert* [*--force*] [*--dry-run*]
	Makes this gateway's hosts, targets, backup jobs, secrets and API tokens the shared
	configuration of all gateways, and removes these sections from its file. It needs *--force* if
	the file of another gateway differs, and is refused while a gateway has a LUN that is no RBD
	image. After it, the other gateways ignore these sections of their files, and their own API
	tokens.

*cluster export*
	Prints the shared configuration, with its secrets. If Ceph is down or has lost it, this is the
	gateway's own copy.

*cluster import* [*--force*] [*--dry-run*] _FILE_
	Replaces the shared configuration with _FILE_ ("-": standard input), or creates it. If the
	cluster has changed since _FILE_ was exported, this needs *--force*. It also rebuilds a lost
	state pool (_docs/gateway-recovery.md_).

## Two servers

These commands drive Pacemaker and DRBD. They need root, and no daemon. Those that change something
print their steps, take *--dry-run*, wait up to 5 minutes for a step, and can be repeated.

*pair status*
	Shows each server's state, the replica, and the problems with their repair commands. A server
	is active, standby, in maintenance, offline, or lost (not yet fenced).

*pair switch* [*--force*] _SERVER_
	Moves the service to _SERVER_. It refuses if the replica is not in sync, and needs *--force*
	if that server's check fails or a host could not log in again.

*pair maintenance* [*--force*] *on*|*off* [_SERVER_]
	Moves the service away from a server (default: this one) and stops DRBD there, also over
	reboots; or ends that. It has the guards of *pair switch*, and needs *--force* while the
	third vote is missing.

	The commands that change a pair ignore SIGHUP and SIGTERM once their steps have begun, because a
	move may end their caller. SIGINT interrupts them.

*pair take-over* *--force* [*--accept-data-loss*]
	Lets this server run alone. *--force* confirms that the other one is powered off. A copy that is
	not known to be current needs *--accept-data-loss*, and an inconsistent one is refused.

*pair repair* [*--force*] [*--join* _FILE_] [*--use-this-copy*] [_PATH_]
	Attaches this server's disk, connects the replica, starts a stopped corosync-qdevice,
	and clears failed operations. _PATH_
	names a new disk, which gets a full copy. *--force* is needed to erase data on it, and to
	discard the standby's changes after a split brain. *--join* sets up a new server, as in *init*,
	but keeps a replica on its disk if no floating address answers. *--use-this-copy* instead makes
	the standby of a split brain active, and discards nothing. No host may be logged in.

*pair grow*
	On the active server: grows DRBD and the file system to the size of the smaller disk.

*pair update*
	Adds the monitor to a pair of an earlier version, and raises the resync rate of one that *init*
	has set up.

## API tokens

*token create* _NAME_ _KEY_=_VALUE_...
	Creates a token for *holdfast-api*(8) and prints it. Only its hash is stored, so it cannot be
	shown again. The fingerprint of the server's certificate goes to standard error.

	Give each platform its own directory or pool; _docs/api-reference.md_ defines the scope. The keys are:

	- *target*: the target. Required.
	- *directory*: the absolute path of a directory in which the daemon's user can create files.
	  Or *pool*: a Ceph pool, with *ceph_conf* and *user* if they differ from a LUN's defaults.
	- *quota*: the limit for the total size of its disks, such as 10T. Default: none.
	- *role*: *provision* (the default), or *read* for a token that can change nothing.

	To change a token, create another one for the same disks, and revoke the old one.

*token list*
	Lists the tokens and what they grant.

*token revoke* _NAME_
	Revokes a token, with effect for its next request. Its disks stay.

## Migration and testing

*import tgt* _FILE_, *import lio* _FILE_
	Converts tgt's _targets.conf_ with its include files, or LIO's _saveconfig.json_, and prints
	a configuration. Run it on the server that has the backing stores. Notes on differences go to
	standard error. _docs/moving.md_ describes the migration.

	The output may contain CHAP secrets, so save it in a file with mode 0600. An invalid discovery
	secret becomes a random one, so discovery fails until you replace it.

	The input can have 4096 targets, and 7 levels of tgt blocks or 2048 of JSON.

*doctor* [_OPTIONS_] _LUN_|_URL_
	Tests whether a LUN of any iSCSI target is suitable for clusters; see *holdfast-doctor*(8).

# COMMANDS THAT CHANGE THE CONFIGURATION

These commands edit the configuration file and apply it.

On gateways they change the shared configuration, once each live gateway has checked it, and end
when all have applied it. A dead gateway delays a change by 2 s, and catches up before it serves
again. While Ceph is down, nothing can be changed.

An edit preserves comments, order and quoting, and is validated before it replaces the file. It is
refused while the file has changes that have not been applied.

All accept *--force*, and *--dry-run*, which shows the diff of the file and what the daemon would
do. Every change is subject to the rules in *WHAT A CHANGE DOES TO HOSTS*.

A secret is never an argument. Write _KEY_=*-*, such as auth.secret=-, and give one line for each
such key on standard input, in their order. A terminal asks for them without echo.

Windows cannot use a CHAP secret of more than 16 bytes, or a LUN number above 254. These commands
warn of both, as does *holdfastd --check* for initiators whose name contains "com.microsoft".

*storage list*
	Lists this server's file systems and block devices for new disks, the best first, also before
	*init*. Two servers list no devices, and gateways nothing. The JSON has *data_dir* (null on a
	gateway), *warnings* and *stores*, each with *kind* (*filesystem* or *device*), *name*, *path*,
	*type*, *size*, *free*, *system* (on the system disk), *notes* and *obstacle* (null if available).
	A file system has *promised*, the bytes by which its online thin disks can still grow. A device
	has *model*, *serial* and *lun* (each may be null), and *blank* (it is available, and samples
	of it hold no data).

*storage old-copies*
	Lists the files that *storage replace* has left on the old storage, also those of deleted LUNs.
	Left out is a file of a read-only LUN, one that has changed since or is a LUN's, and one whose
	drive is missing or hangs. The
	record, _holdfast.yaml.old-copies_ beside the configuration, has the last 10,000 moves. The JSON
	has *copies*, each with *path*, *lun* (its name at the move), *uuid*, *moved* (the time),
	*used* (the file's bytes on the drive) and *snapshots* (their number).

*storage delete* _FILE_ [*--dry-run*] [*--force*]
	Destroys a file of that list, and the disk's snapshots in _FILE_.snapshots. It needs *--force*,
	and is refused while the moved LUN exists but is not ready, a LUN uses those snapshots, or another
	process has locked the file. The JSON is the file's item of the list, with *dry_run*.

*storage protect* [*--names-only*]
	Keeps this server's LVM, md and udisks away from the hosts' data on LUNs with a path in _/dev_
	and without a label.
	It writes and removes the rules _/etc/udev/rules.d/64-holdfast-\*.rules_, as *init* and the
	commands that change the configuration do. It also deactivates unused logical volumes and arrays
	on those devices. A device that the server itself uses is left alone, which is no error. Nor
	is a volume group with the name of one of the server's, which becomes a critical problem. The
	command needs root but no daemon, and is refused on two servers. *holdfast-drives.service* runs
	it at each boot. The JSON has *devices*, each with *lun*, *path*, *deactivated* and *obstacle*
	(null if protected). See _whole-drives.md_.

	With *--names-only*, it only checks the names of the volume groups on devices without a label,
	and prints those that clash. *holdfast-groups.timer* runs that every 15 minutes.

*storage relabel* _LUN_ [*--dry-run*] [*--force*]
	Writes the label of a LUN with *data_offset* again, if it is missing. The disk's data stays, and
	the LUN can stay online. It needs *--force* if the device or its partition has another signature,
	or if the device is not known as the LUN's or has shrunk. The JSON has *lun*, *path* and *dry_run*.

*storage replace* [_OLD_=_NEW_...] [*--at* _TIME_] [*--dry-run*] [*--plan* _ID_] [*--hosts-restarted*] [*--accept-data-loss*] [*--force*]
	Gives disks of a running single server new storage (_docs/move-disk.md_, _docs/replace-drive.md_).
	They keep their WWIDs, LUN numbers and reservations, and their old storage is refused from then on.
	The plan, its confirmation and the options are those of *recover*.

	The plan has each disk that an argument names or maps, and each disk in trouble: its path is gone,
	samples of its data cannot be read, its state is *wrong_disk*, *io_errors*, *failed* or *shrunk*,
	or an earlier plan has not finished it. If any sample can be read, the disk is copied, and its fate
	is *moved*. So is a file that the daemon still has open after a rename or a lazy unmount; a deleted
	one needs *--force*. Otherwise its newest snapshot is copied, or its backup is restored if that is
	newer. With *--at*, a disk that is named or in trouble gets its backup; that needs *--force* if it
	can be read. No existing file is overwritten, and no disk that is copied. A new device gets a label,
	and the LUN its *data_offset*. If the device is too small for that, the plan says so.

	A healthy disk that is served stays online. The daemon copies it as a job, and repeats the hosts'
	writes in the copy. *job cancel* ends that move, and the plan's later ones. The copy resumes after
	an upgrade or a clean stop. If it meets a read error, the move fails and the disk stays online.
	With *--hosts-restarted*, the disk is then copied offline, unless it is in use.

	After an offline copy, the command asks before it fills unreadable ranges from snapshots that are newer
	than the backup, then from the backup, and else with zeroes. Without a terminal it fails instead,
	and leaves the LUN offline; *--accept-data-loss* answers the question. A disk can have at most 10000
	such ranges. A read that takes five minutes ends the copy.

	No login is refused. A disk that was online and is copied completely goes online again. Any other
	stays offline unless *--hosts-restarted* is given, and so does one that was offline and is not named.
	Unless it stays online, a LUN that is in use is refused if it can still be read, or with *--hosts-restarted*. Restoring over
	the device from which the LUN was served needs *--force*.

	_OLD_ is a path or its beginning, and also applies to *snapshots.dir* of these LUNs, and to
	*data_dir* unless a disk in it stays. *data_dir* also follows its last disk to another file system.
	API tokens get the new directories of their disks, and lose those that are left empty.
	For a LUN's name, _NEW_ is a path, *overwrite* (a device),
	*backup* (restore it even if it can be read), *skip* or *newest*. An argument without "=" is a
	destination to read beside those of the jobs.

	A repeat, also without arguments, continues the plan in _holdfast.yaml.replacement_, and tries the
	unreadable ranges again. If the old disk is gone by then, *--force* counts its rest as unreadable.
	Other arguments make a new plan, as do the same ones once a version to restore is known to be damaged.
	*lun online*, or *lun set* with a *path*, cancels the unfinished move of an offline LUN.

	The JSON has only the plan's *luns*, which also have *old_path*, *readable*, and *erased* (what
	the new device contains) if it has data; *data_dir* if that
	changes; *tokens*, with the new directories of each; and *installed* once the plan has begun.
	A moved LUN has *stays_online*, *snapshots* (*name*, *path*, *time*),
	*flush_failed*, and later *copied* (bytes), *unreadable_bytes* and *unreadable*. Those ranges have
	*offset* and *length*, and once they are filled a *source* ("snapshot", "backup" or "zeroes") and its
	*name*. *needs_consent* is true if only *--accept-data-loss* is missing. *uncertain* is as for
	*backup restore --salvage*.

*lun add* _TARGET_[/_NUMBER_] _NAME_ [_KEY_=_VALUE_]... [*--erase* | *--keep-data*]
	Adds a LUN. The keys are those of *LUNS* in *holdfast.yaml*(5). With *size* and no backing
	store, it gets _NAME_.img in *data_dir*; on gateways, the image _CLUSTER_-_NAME_ in the pool of
	the target's first image. *path=*_DIRECTORY_*/* replaces *data_dir*; a directory from *storage
	list* is created. Like *init* and *lun resize*, it warns of the system disk and of too little space
	for all thin disks.

	An empty block device of at least 64M gets a label, which hides the hosts' data from this server
	and takes at least 32M (_whole-drives.md_). A device with data needs *--erase*, which clears its
	signatures and labels it, or *--keep-data*, which serves it as it is; *--force* does neither.
	A device also stays as it is with *readonly*, *format* or *data_offset*, or if it was last served
	under _NAME_.

	_NUMBER_ defaults to one more than the highest LUN number ever used in the target, including
	the numbers mapped for individual hosts. Once 4095 has been used, the default is a number
	that was never used or, failing that, the one that has been free longest. Numbers at which
	a host may still have a device are skipped; see *initiator forget*.

	The command refuses a backing store that overlaps that of another LUN, and, without *--force*,
	one that cannot be opened yet. It refuses a VHDX, qcow2 or other image without format=raw.

*lun set* _LUN_ _KEY_=[_VALUE_]...
	Changes keys of *LUNS* in *holdfast.yaml*(5), except *name*, *size* and *online*, which have
	their own commands. Write a key of a section as snapshots.every=1h; that one applies to the
	LUN's whole snapshot group. An empty _VALUE_ restores the default of a key or section. If the
	LUN cannot be served with the new keys, nothing changes. *--force* accepts a backing store
	that comes later, but never closes a working one that could not be opened again.

*lun map* _LUN_ _HOST_ [*lun*=_NUMBER_] [*readonly*=*on* | *off*]
	Lets a host or group see a LUN, or changes its number or access for that host; see *HOSTS OF
	A TARGET* in *holdfast.yaml*(5). A host that the target does not admit yet is added to its
	ACL, and sees only this LUN. That needs *--force* if the target has no ACL yet. The command
	warns if this host needs no CHAP while others do, as does *initiator allow*.

*lun unmap* _LUN_ _HOST_
	Hides a LUN from a host or group. Remove the disk on the host first.

	If *lun map* or *lun unmap* changes something for a host that saw all LUNs, or those of its
	group, the host gets a list of its own. It then sees a new LUN only after *lun map*. A
	change for a group does not affect such a member. Both commands can be repeated.

*lun resize* _LUN_ [[+]_SIZE_]
	Grows a LUN to _SIZE_, such as 2T, or by a size, such as +100G, while hosts are using it. If
	you have already enlarged the file or device, you can omit _SIZE_. An offline LUN cannot
	grow. If hosts are connected, the command prints their steps on standard error.

	Holdfast never shrinks a backing store, because only the hosts know whether its end is in
	use. To shrink a LUN manually, take it offline, truncate its file or device, run
	*lun resize --force* with the new size, and bring it online.

*lun offline* _LUN_, *lun online* _LUN_
	*lun offline* closes the backing store, so that you can move or repair it. Hosts get NOT
	READY, and reservations are kept. *lun online* returns the LUN to service. Both act on all
	gateways with a shared configuration; to free one gateway, use *cluster move*.

	A LUN is *in use* while a host keeps writing, or its reservation holder keeps sending
	reservation commands, even READ KEYS. Then *lun offline* needs *--force*, and *lun delete*,
	rollback and restore are refused. They wait until the LUN has been quiet for 6 s, and fail
	at any such activity meanwhile. They name the writers of the last minute, and dry runs also the
	holder. *lun delete*, and a move by *storage replace*, wait until a writer that is still logged in
	has been quiet for 35 s. Rollback and restore also refuse a LUN whose backing store is
	missing while one of its hosts is logged in, because that host may repeat a write. *lun offline*
	only warns of that.

	*lun offline* exits with 1 if the backing store has not completed all I/O within 8 s, or if
	the final flush failed. Do not touch the backing store until the command succeeds. *lun
	online* exits with 1 if the backing store is locked or cannot be opened, unless forced. In
	both cases the configuration change remains.

	If a host other than Windows is connected with several paths, these commands first print the
	steps for its multipath device on standard error (_docs/operate.md_). So do *lun remove*,
	*lun delete*, and a rollback or restore with *--online*.

	A qcow2 overlay and its base must not both be online. Without *--force*, *lun online*
	refuses the second one and leaves it offline.

*lun remove* *--force* _LUN_
	Removes a LUN, but keeps its backing store and snapshots. One that hosts have accessed or
	reserved must go offline first. If you add the same file again under the same LUN name, it
	regains its identity and its reservations. Any other file under that name is a new disk.

*lun delete* _LUN_
	Removes a LUN, also from the lists of its target's *hosts*, and destroys its file or RBD
	image, its snapshots, its saved state and its identity. A later LUN of that name is an empty
	disk with another NAA id. The command asks for the LUN's name; *--force* skips the question,
	and is required without a terminal.

	Remove the hosts' devices first. Even with *--force*, the command refuses a LUN that is in use,
	reserved, or has I/O or a snapshot job in progress. It also refuses while a snapshot is served
	as a LUN, was made by *snapshots.create*, or has a clone in Ceph. Clones of a file stay.
	It waits up to 10 s for a snapshot that is being deleted.

	A file is not deleted if another LUN needs it, under any name or as a backing file, if it
	has another LUN's mark, or if another process has locked it. The image of an offline LUN is
	not deleted while another Ceph client has it open. Holdfast does not know of qcow2 images
	that are no LUNs.

	It deletes only data that Holdfast created through *lun add*, a reload or *snapshot clone*.
	The proof is the extended attribute user.holdfast.created, which must move with the file, or the
	image's metadata key holdfast_created. For other disks, and for a copy that became another LUN,
	use *lun remove* and delete the data yourself.

	After a crash the LUN is either intact or gone from the configuration. The next *lun delete* or
	*lun add* of that name, or the next start, then deletes the rest. After 20 s of deleting, the
	command exits with 1, and the daemon continues (event=lun_purged). The rest stays if the
	configuration has the backing store again, or if a host has reserved the LUN meanwhile
	(event=lun_delete_dropped).

*lun rename* _LUN_ _NEW_
	Gives a LUN another name, also in the lists of *hosts* and in the *origin* of its clones.
	It keeps its number, backing store, identity, persistent reservations, snapshots and
	sessions. For that the command adds the key *uuid*. The LUN is closed and opened again, so
	commands get BUSY for a moment, and its counters restart.

	It needs *--force* if that would end a RESERVE(6) reservation or a temporary snapshot, or
	lose the data of a memory LUN, and if a snapshot was made by *snapshots.create*.

*target add* _TARGET_ [_KEY_=_VALUE_]...
	Adds a target. The keys are those of *TARGETS* in *holdfast.yaml*(5). Separate list items
	with commas: initiators=NAME,NAME. Without an ACL, all hosts that have a secret can log in, or any
	initiator if no host has one. A target that needs no secret requires *--force* on a server on
	which all others need one.

*target set* _TARGET_ _KEY_=[_VALUE_]...
	Changes *alias*, *portals*, *networks* or *auth* of a target, in the way of *lun set*. A
	list is replaced as a whole. auth= removes CHAP.

*target remove* *--force* _TARGET_
	Removes a target. The rules of *lun remove* apply to each of its LUNs.

*host add* [*--generate*] _NAME_ [_KEY_=_VALUE_]...
	Adds a host. The keys are those of *HOSTS* in *holdfast.yaml*(5). Without *initiators*, _NAME_
	is as for *init --host*: the host gets a secret, and joins the group cluster if that exists
	(not with group=).
	*--generate* gives it a CHAP secret, with _NAME_ as the user. A target admits the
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

*portal add* _NETWORK_ | _NAME_ [_KEY_=_VALUE_]...
	Adds a portal in a new portal group: as *init --network* does, or by name with the key *listen*.
	It needs *--force* if the server lacks the address, or the port is in use. On two servers, these
	commands do not change Pacemaker: first append an IPaddr2 resource for the floating address to the
	group storage, and delete it after *portal remove*.

*portal set* _PORTAL_ _KEY_=[_VALUE_]..., *portal remove* _PORTAL_
	Change or remove a portal. They need *--force* if a host would lose a session, or if *listen*
	leaves the portal's *networks*. A gateway whose portal groups change reopens its LUNs; hosts get
	BUSY meanwhile, and retry. They warn if a network in a host's *script_networks* loses its last
	portal.

*config show*, *config set* _KEY_=[_VALUE_]...
	Show and change all other keys, such as metrics.enabled=on, and name those that await *upgrade*
	or a restart. Keys that can lose state or prevent logins need *--force*, as does an address
	or *ca_file* that the server lacks. On a gateway, portals
	and these keys are its own, except *discovery_auth* and *notifications*.

*notify set* [*--test*] _KEY_=[_VALUE_]...
	Changes the keys of *NOTIFICATIONS* in *holdfast.yaml*(5). *--test* then runs *notify test*;
	the change stays if that fails.

*initiator allow* _TARGET_ _INITIATOR_ | _HOST_ [readonly=on|off]
	Adds an initiator name, a pattern, a host or a group to the target's ACL. The first entry needs
	*--force* if it locks out other hosts. So does an entry that would let a host log
	in without its own CHAP secret.

*initiator deny* _TARGET_ _INITIATOR_ | _HOST_
	Removes an entry from the target's ACL, and closes the host's sessions. Once the command has
	succeeded, no write from that host can reach the backing store. It needs *--force* only for a
	registration or reservation.

	The command is refused if a pattern, a group or another entry would still admit the host.
	The last entry cannot be removed, because a target without an ACL admits more hosts.

*initiator forget --force* _TARGET_ _INITIATOR_
	Frees the numbers of removed LUNs that an initiator has seen, as its logout would. Use it
	only for a host that is gone or has deleted those devices: one would write to the next disk.

*secret set* [*--user* _NAME_] [*--mutual* | *--keep-previous*] _TARGET_ | _HOST_ | *discovery* [_FILE_ | *--generate*]
	Sets the CHAP secret of a target, of a host, or for discovery. The secret is read from
	_FILE_, from standard input, or from the terminal without echo. It is stored where the old
	secret was: in the configuration, or in the *secret_file*. If other sections use the same
	*secret_file*, their secret changes too, and the command needs *--force*. So does the secret of
	a target whose hosts all have their own, because it has no effect.

	*--generate* makes a secret of 16 characters (96 random bits), and prints it once it is in
	force. *--user* sets the CHAP user. It is required if there is none yet, except that with
	*--generate* it defaults to the first argument. *--mutual* sets the secret with which the
	target authenticates itself. *--keep-previous* keeps the old secret valid as *previous_secret*;
	without it, a host cannot reconnect until it has the new one. It needs *--force* if there is a
	*previous_secret* already.

*secret retire* _TARGET_ | _HOST_ | *discovery*
	Removes the *previous_secret*. It needs *--force* while a session has logged in with it.

*reload*
	Applies the configuration file after you have edited it, unless it has an error. The command
	lists the changes, their effects on hosts, and the keys that need *upgrade* or a restart.
	*--dry-run* also lists changes that need *--force*. The exit status is 1 if a disk has failed
	to grow. If nothing has changed, it tries at once to open the LUNs that are not served.

	When a reload or *cluster move* closes a LUN, new commands wait for at most 3 s and then get
	BUSY, so hosts retry them. Writes that still hang then get TASK ABORTED.

*upgrade*
	Replaces the running daemon by the installed program and applies the configuration file,
	without closing a connection. *--dry-run* only checks the new program. It is refused during a
	rollback, and after a move was interrupted at its switch. See _docs/upgrade.md_.

# WHAT A CHANGE DOES TO HOSTS

Before applying a change, the daemon determines its effect on every initiator that has logged in.
It remembers up to 4096 that currently have no session.

LUN numbers matter because a Linux host keeps its block devices after a LUN is removed, and across
reconnects. It would write through such a device to whichever disk gets the number next. A disk
counts as different if its UUID, *naa*, *serial*, *t10_id* or *block_size* differs, or if its
backing store changes while the LUN is open.

Commands list these effects. A LUN is closed if the daemon does not have its backing store open, as
while it is offline. A change is *refused* if:

- a LUN number that a logged-in host has used would map to a different disk;
- it removes, renumbers or replaces an online LUN that hosts have accessed or reserved;
- an open LUN could not be reopened with its new keys;
- a LUN would serve a VHDX, qcow2 or other image as a writable raw disk (see *format* in
  *holdfast.yaml*(5));
- a LUN would shrink, would grow while offline, or its backing store cannot have the new size.

It needs *--force* if:

- a LUN number would map to a different disk for a host that used it and left without a logout;
- it removes, renumbers or replaces any other online LUN;
- a logged-in host loses a LUN, or loses a session and cannot log in again;
- a host can no longer reach its registration or reservation, a RESERVE(6) reservation ends, or the
  holder becomes read-only;
- a target admits anybody without a CHAP secret, although all its hosts needed one; for a new
  target, although the hosts of all targets did;
- a host gets to see a clone together with its origin, or two clones of one origin;
- a closed LUN that hosts have seen gets a backing store without its mark, such as a *dd* copy;
- closing a LUN would lose its data, which is in memory or in a deleted or replaced file;
- a LUN that could not be reopened gets another backing store, *backing_dir* or UUID, another
  gateway serves it, or the check does not end;
- the daemon cannot write to a new *snapshots.dir*.

Hosts notice nothing of a change that is refused. For the mark, see *RESERVATION STATE* in
*holdfastd*(8).

The rule for clones follows the key *origin*. It covers all initiators that the ACLs admit, even if
they have never logged in, and ignores *networks* and CHAP. Offline LUNs do not count, so a clone
can replace an offline origin. After you have given a clone a new signature, remove its *origin*.

*A session's rights depend on the credentials that it logged in with.* A session that does not
satisfy the new *auth* settings stays open, but gains no new LUNs and no new write access until it
logs in again. Changing only the secret in the *auth* section that the session used does not
restrict the session.

When a host loses write access, the command waits up to 5 s for that host's writes in flight. If
they do not complete, or if 5 s pass in which no further LUN closes, the change remains in effect,
and standard error lists the unfinished work. *reload*, *initiator deny*, *lun offline*,
*lun remove* and *target remove* then exit with 1.

These checks have limits:

- Changes to *networks* and to portal addresses are checked only for hosts that are logged in.
- If a file was replaced at the same path while its LUN was offline, the change is listed but does
  not need *--force*.
- A different RBD image for a closed LUN counts as the same disk.
- A restart applies the file without these checks, so *status* warns while it differs from the
  configuration in force. A host that then finds a different disk at a LUN number cannot write to
  it (see *host admit*). For a failover, see *TWO SERVERS* in *holdfastd*(8).
- Of a gateway that is off, only the LUN numbers of its hosts are checked.

# STATES

*status* and *lun list* show the state of a LUN, with the cause and the remedy. If several states
apply, they show the first one below. The name in parentheses is the *event=* in the log.

## States in which hosts get NOT READY

The LUN still reports its write cache, because Windows asks for it only once, when it starts a disk.
It also reports the capacity that it had last, because Linux would keep a size of 0. Except on
gateways, an *offline* LUN reports no capacity, so that hosts that boot create no multipath device
for it. Nor does a LUN that has not been served under its number, or whose identity cannot be read
because its file system hangs.

*wrong_disk* (lun\_failed)
	The path leads to another disk than before. See *BLOCK DEVICES* in *holdfastd*(8).

*strange_state* (lun\_failed)
	The saved reservations belong to another disk, or are older than this disk. See *lun adopt*.

*lost_state* (lun\_failed)
	The disk's reservations are missing from *state_dir* (on a gateway, from Ceph). See
	*lun adopt*.

*offline*
	The administrator took the LUN offline (see *lun offline*), or a clone, restore or recovery is
	incomplete.

*damaged* (lun\_failed)
	The saved reservations cannot be read. Restore the file that the log names, or move it away
	and run *lun adopt*, which can let fenced hosts write again.

*absent* (lun\_failed)
	The backing store does not exist. The daemon keeps retrying.

*unfit* (lun\_failed)
	The backing store cannot be served as configured, for example because it has the wrong size
	or cannot be preallocated. The daemon keeps retrying.

*rollback_incomplete* (lun\_failed)
	A *snapshot rollback* was interrupted, so the data is a mixture. Take the LUN offline, and
	roll it back again, to the same or another snapshot.

*no_answer*
	The backing store or *state_dir* does not respond, or the gateways have not agreed which one
	serves the LUN.

*elsewhere*
	Another gateway serves the LUN. The paths through this one are in the ALUA standby state.

*opening*
	The LUN is being opened, or the gateways are deciding which one serves it.

*waiting_for_lock* (lun\_waiting)
	Another process has locked the file or device, or another Ceph client has locked the image.
	Hosts get BUSY for 10 s, then NOT READY.

*fenced* (lun\_fenced)
	Another server has taken over the RBD image, or Ceph denies access to it. Hosts get BUSY
	while the LUN is being reopened, and NOT READY if the other server still has the image after
	a few seconds. The LUN is served again when the other server closes the image.

## States in which I/O or data is at risk

*shrunk* (lun\_shrunk)
	The backing store is smaller than the capacity reported to hosts. I/O beyond its end gets
	HARDWARE ERROR. See *lun recover*.

*failed* (io\_failed)
	A flush or the writeback of cached data has failed. All further writes and flushes get HARDWARE
	ERROR, even after a restart. See *lun recover*.

*exchanged*
	The plugin process has exited (see *crashed*), and the LUN's file has been replaced by
	another file. Move the original file back.

*crashed* (lun\_crashed, lun\_again)
	The plugin process (*backend: tcmu*) has exited and is being restarted. Hosts get BUSY, normally
	for about a second. After 10 s they get HARDWARE ERROR, except that flushes still get BUSY.

*hung* (lun\_hung)
	The backing store has not responded for several seconds, or one flush has taken that long.
	Commands wait until it responds.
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
	in *holdfast.yaml*(5). If a Ceph pool is full, writes wait.

*no_space*, *io_errors* (lun\_io\_errors, lun\_io\_recovered)
	The backing store fails reads or writes, and hosts get errors. With *no_space* its thin pool
	is full. The state ends when a later read or write, whichever had failed, has succeeded, and
	30 s have passed since the last error. If hosts no longer use the LUN, end it with *lun
	recover*. If cached data was lost, the state is *failed* instead.

*file_system_failed* (lun\_file\_system\_failed)
	The file system has shut down or turned read-only after an error, or its drive is gone or
	offline. This is checked every 2 s without I/O, also for an idle LUN. Mount the file system
	again as in _docs/troubleshooting.md_, or replace the drive.

*unconfirmed_flush* (flush\_unconfirmed)
	An earlier daemon was stopped, killed or upgraded during a flush. Hosts are served, but
	writes are lost if that flush failed. Check the kernel log, and then run *lun recover*. The
	state lasts over restarts until then.

## Other states, in which the LUN is served

*shared*
	The backing store overlaps that of another LUN, so writes to one can corrupt the other.

*moved* (lun\_moved)
	The file or RBD image was moved or renamed. The next start will not find it, except on
	gateways, which find an image by its ID.

*inaccessible* (lun\_inaccessible)
	The device no longer has the configured name, or the daemon's user may no longer open the
	file or device. The next start will not serve it.

*odd_size* (lun\_odd\_size)
	The file or device has grown to a size that is not a multiple of *block_size*. The next start
	will not serve it.

*device_readonly*
	The block device was read-only when it was opened, but the LUN has no *readonly: on*. Hosts
	see a write-protected disk.

*nearly_full* (lun\_space)
	The thin LUNs could need more space than their file system has left. Hosts get a unit attention
	(38/07) below 20, 10 and 5 % of free space, with their next read, write or TEST UNIT READY.

*slow*
	In the last minute, more than 1 % of commands took longer than a second.

*image* (lun\_image)
	The file is an image in another format, or an archive; see *format* in *holdfast.yaml*(5).

*lost_writes* (writes\_lost)
	The server lost power before all data was flushed. See *FAILURE HANDLING* in *holdfastd*(8).

*ready*
	The LUN is working normally.

# OPTIONS

*-s*, *--socket* _PATH_
	The control socket (*control* in the daemon's configuration). Default:
	/run/holdfast/control.sock.

*-j*, *--json*[*=lines*]
	Print JSON; see *JSON OUTPUT*.

*-w*, *--wide*
	Print all table columns, regardless of the terminal width.

*-f*, *--force*
	Confirm a destructive or disruptive command.

*-n*, *--dry-run*
	Show what would change, without changing anything. *help* shows which commands take it.

*-V*, *--version*
	Print the version.

*-h*, *--help*
	List the commands by task; after a command, the same as *help*.

# JSON OUTPUT

With *--json*, a command or its dry run prints one object on standard output:
its result (*holdfast-control*(7)) or, if it fails, this line:

```
{"error": {"code": "invalid", "message": "...", "advice": null, "details": [], "field": "size"}}
```

*message*, *advice* (or null) and *details* (a list of lines) are for people, and may change; standard
error has them as text. *field* is null, or the input at fault: a key (auth.secret), an option
(--disk), or an argument in lower case (lun, size; name for a new name). *cancelled* is present if
*job cancel* has ended the command's job. If a change was applied but
has not taken full effect, *error* is a member of its result instead.

With *--json=lines*, each object is one line, and these can come before or after the result:

```
{"progress": {"text": "copying", "done": 1048576, "total": 4194304, "job": 179851249812345}}
{"notice": "a warning, or what a failed command has left behind"}
```

*done* and *total* are bytes, or 0 if unknown. *job* is null, or the number for *job cancel*. The work
continues if the reader closes the pipe.

*HOLDFAST_HINTS=0* in the environment is for a front end without a command line. Messages in the JSON
then omit the parentheses or sentences that suggest a command or an option, and *full_advice* has the whole *advice*.
Warnings in a *note* move to *warnings*.

If standard input is a terminal, commands ask for secrets and confirmations on standard error;
*init* and *doctor* ask nothing.

*snapshot create* and *witness log --follow* print several results, one per line. *snapshot send* uses
standard error if the stream goes to standard output. *backup serve* has no result. The *error* of
*doctor* is a text once it has found the LUN (*holdfast-doctor*(8)). Without a daemon, *status --check* prints its line for
Nagios, unless *--json=lines* is given.

*code* is one of these words, to which later versions may add:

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

# EXIT STATUS

*0*
	The command succeeded.

*1*
	The daemon did not respond or refused the command, or a file cannot be used. Standard error
	gives the reason and the recommended action. Standard output is empty, except after
	*reload --dry-run*, after a change that was applied but has not taken full effect, and after
	a snapshot that failed after its instant. If the command names a LUN whose storage has a
	problem, standard error ends with the state in which the LUN is left, except with *--json*.

*2*
	The command line is invalid.

*3*
	*upgrade* got no answer; see _docs/upgrade.md_.

*4*
	*import* printed a configuration that lacks a target, a LUN or the discovery secret.

*5*
	*upgrade* is not possible without a restart.

*status --check* has its own exit statuses.

# EXAMPLES

```
# holdfast --json lun list | jq -r '.luns[] | select(.state != "ready") | .name'
# holdfast snapshot create csv1 csv2 nightly | { read -r; thaw-guests; cat; }
# holdfast pr export csv > csv.pr && holdfast pr import --force csv csv.pr
```

# SEE ALSO

*holdfast-api*(8), *holdfast-control*(7), *holdfast-doctor*(8), *holdfastd*(8), *holdfast.yaml*(5)
