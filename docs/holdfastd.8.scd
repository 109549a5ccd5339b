HOLDFASTD(8) "Holdfast" "System administration"

# NAME

holdfastd - iSCSI target for clusters

# SYNOPSIS

*holdfastd* [*--config* _FILE_] [*--failover*] [*--check*]

*holdfastd* *--version* | *--help*

# DESCRIPTION

*holdfastd* exports files, block devices, Ceph RBD images and memory as LUNs over iSCSI
(RFC 7143). Its configuration is described in *holdfast.yaml*(5).

The daemon runs in the foreground. When it accepts logins, it logs *state=ready* and, under
systemd, reports readiness with *sd_notify*(3).

# OPTIONS

*-c*, *--config* _FILE_
	The configuration file. Default: /etc/holdfast/holdfast.yaml.

*-f*, *--failover*
	Run as one server of an active/passive pair; see *TWO SERVERS*.

*-t*, *--check*
	Check the configuration and the files, devices, directories and addresses that it refers
	to, then exit. Nothing is created or written. Lines with "warning:" report problems that
	do not prevent service, or only delay it. It also checks the permissions of *user*, and images
	with *backend: tcmu*, even while they are served.

*--upgrade-check*
	Internal: *holdfast upgrade* has the running daemon test the installed program with it.

*-V*, *--version*
	Print the version.

*-h*, *--help*
	Print a summary of the options.

# SIGNALS

*SIGTERM*, *SIGINT*
	Shut down cleanly. The daemon asks initiators to log out and serves them until they do,
	completes outstanding commands and flushes caches. This takes at most 5 s, or 12 s if a
	backing store or the log hangs. It takes longer while LUNs keep finishing, as with thousands of
	disks, and while a flush of unflushed writes has run for less than 30 s. The daemon then extends
	the stop timeout of systemd. The process itself cannot end while a drive hangs: see *RESTARTS*.

*SIGHUP*
	Reload the configuration, like *holdfast reload*. The result is reported only in the log.

# RESTARTS

The systemd unit keeps the portals' listening sockets in systemd's descriptor store. During
*systemctl restart* and after a crash the ports stay open, and new connections wait for the next
daemon. They close with *systemctl stop*, and when the daemon rejects its configuration or fails
later in its start. If the program is missing or its options are wrong, they stay open, and logins
time out. systemd repeats a failed start until it succeeds, unless the configuration is wrong. Then
the service stays failed with status 78 until you start it. If the cause may be temporary (the file,
a *secret_file* or the *user* is not available), the daemon first waits up to 30 s for it.

For a restart the unit sends *SIGINT*, and the daemon tells hosts to reconnect at once. After a
crash, or if its commands take more than 0.5 s, a host waits as it is configured to.

Do not restart beside a drive that hangs. The old process cannot end while its I/O is in the kernel,
and systemd waits for it through four stop timeouts. All LUNs, including the witness, are then away
for about 70 s, or up to 100 s if a flush has only just begun to hang. *holdfast upgrade* replaces
the daemon while the other LUNs stay in service.

The daemon uses the store only if *FDSTORE* in its environment gives the store's size, and never
with *--failover*. To turn it off, set FileDescriptorStoreMax=0 and Environment=FDSTORE=0 in a
drop-in.

# EXIT STATUS

*0*
	The daemon shut down cleanly. With *--check*: the whole configuration can be served.

*1*
	The configuration has errors (printed one per line on standard error), the daemon could
	not continue, or a LUN could not be flushed at shutdown. *--check* also returns 1 if part
	of the configuration cannot be served at present. A port in use by another program, or a
	portal address that is not assigned to any interface, is only a warning.

*2*
	The command line is invalid.

*78*
	Under systemd, the configuration has errors. *HOLDFAST_CONFIG_EXIT_STATUS* in the environment
	sets this number.

# LOGGING

The daemon logs to standard error, one event per line, as key=value pairs. In the journal, and in
syslog under Pacemaker, each line has its priority: *journalctl -p warning* shows the problems.

After eight messages with the same event, subject and reason, further ones are combined into one
line a minute. That interval doubles up to sixteen minutes, until one passes without a message.
*times=* is the number of occurrences, and *last=* the time of the latest one.

# NOTES

The daemon locks each backing file and device, and serves a LUN only while it holds the lock.
It also takes and respects QEMU's locks: *qemu-img* cannot write to a served file, and needs *-U*
to read one that hosts can write.
A killed daemon keeps the lock until its last write is complete, so no old write lands on newer
data.

A reservation command that registers other initiator ports (SPEC_I_PT, REGISTER AND MOVE) must
identify each port by iSCSI name and ISID. TransportIDs without an ISID (format 00b) are
rejected, as SPC-4 permits.

An initiator that reconnects with the same ISID and portal group gets the unit attentions for
changes that it has missed, also across a restart. Each target remembers 1024 I_T nexuses.

Some unit attentions wait for a command after which Windows can go on. The warning about space
(38/07) is reported only to reads, writes and TEST UNIT READY. New mode parameters (2A/01) and new
INQUIRY data (3F/03) are not reported to READ CAPACITY, PERSISTENT RESERVE IN and OUT, or commands
that access blocks. Nor is a new list of LUNs (3F/0E), unless the LUN may be another disk than
before, or the host has reconnected since. So hosts need a rescan to find a new LUN. A flush reports
neither 3F/0E nor a new capacity (2A/09).
REPORT LUNS clears 3F/0E for all LUNs of its session.

If an event loop stalls for 5 s, the daemon aborts. After that or any other crash, systemd restarts
it, with all data and reservations.

# USER

With *user* in the configuration, root starts the daemon, which changes to that user and its
groups before it opens a disk or a port. The package and *make install* create the user
*holdfast*, and *holdfast init* sets the key. Without the key the daemon stays root.

The daemon keeps at most two capabilities, and passes neither to snapshot commands or plugins:

- CAP_NET_BIND_SERVICE, if a portal or *metrics* has a port below 1024;
- CAP_SYS_NICE, if there is a witness LUN, for the priority of its reactor.

*holdfast upgrade* keeps them, but only a restart can add one. A reload or an upgrade that adds
the first port below 1024 is refused. The first witness is served without the higher priority.

The user must be able to:

- read the configuration, secret files, and Ceph's configuration and keyring. Give them to root
  and the user's group, with mode 0640. A user that can change the configuration can become root.
- write to *state_dir*, _STATE\_DIR.disks_, *data_dir* and the directories of snapshots.
- read and write each backing file and device. Snapshots, clones and *holdfast lun delete* also
  write to the directory of the file.

The daemon gives the control socket's directory to the user if it is _/run/holdfast_, or has no files
but the socket and those named after it. The user also gets these files. The daemon changes no other
owner. For each path that the user cannot use, *holdfastd --check* prints the command
that repairs it, unless that would give away a system directory such as _/var/lib_.

To convert a server that runs as root:

. Add *user: holdfast* to the configuration, and run *holdfastd --check* to see what must change.
. Stop the daemon, so that it creates no more files as root.
. Run the printed commands, until *holdfastd --check* passes. Then start the daemon.

To go back, remove the key, give the configuration and secret files mode 0600, and restart.

A block device loses its owner at each boot and at each event of udev. For an unused device,
*holdfast init*, *holdfast lun add* and *holdfast recover* write a rule, which is removed with the
LUN. For a LUN that you add with an editor, and on two servers, add a rule to
_/etc/udev/rules.d/99-holdfast.rules_, with the name of its link in _/dev_, and run
*udevadm trigger --settle* _DEVICE_. The group *disk* would open all disks to the user.

```
SUBSYSTEM=="block", SYMLINK=="vg0/csv1", OWNER="holdfast"
```

With *user*, these limits apply:

- The commands under *snapshots* run as that user, so they cannot use LVM or ZFS.
- *congestion* can name only the algorithms that the kernel allows to all users.
- The blocks that a file system reserves for root are not available.
- With *--failover*, the user and its group must have the same IDs on both servers.
- The user can still change all disks and the API's tokens, and *holdfast* and *holdfast-api*
  trust the daemon's answers.

# FAILURE HANDLING

Most failures put one LUN into one of the *STATES* in *holdfast*(8); a failed write gets HARDWARE
ERROR, and *event=io\_failed* in the log has its cause. For gateways, see _docs/gateway-failover.md_. The
other failures and their events are:

*state\_dir is full or its disk fails* (store\_failed)
	Reservation commands that cannot be saved fail without changing anything; reads and
	writes continue. A full file system normally does not affect them, because 20 KiB of
	state are preallocated for each LUN.

*state\_dir hangs* (journal)
	Reservation commands wait until it responds; reads and writes continue.

*A snapshot fails or is interrupted* (snapshot\_failed, snapshot\_removed)
	Its files are removed, for all of its LUNs. One in Ceph whose deletion was interrupted keeps its
	space until the LUN is next opened (snapshot\_purged, snapshot\_left).

*Changed blocks are no longer known* (snapshot\_chain\_broken)
	The next *holdfast snapshot send --since* sends a full stream. The causes are a crash, a
	rollback, a failed flush, and a write to the backing store while the LUN was closed. For a
	block device, a reboot is also a cause; with *snapshots.create*, so is any close of the LUN,
	because its volume may be rolled back.

*A snapshot's record is damaged or belongs to another disk* (snapshot\_ignored)
	The snapshot is not listed, and its files are not changed. _NAME.img_ is still a raw image.
	Remove _NAME.record_ and _NAME.img_ when you no longer need them.

*The server loses power while its hosts keep running* (writes\_lost, writes\_lost\_told)
	Each host that may have lost a write gets HARDWARE ERROR once, on its next flush. Check
	those hosts' file systems on the LUN. Hosts that have restarted need no action.

	A host whose last flush was up to 10 s before the failure may get the error without a loss.

	QEMU with *werror=stop* pauses the virtual machine when a flush fails and retries the flush
	on *cont*, so the guest never learns of the lost write. The default, *werror=enospc*,
	reports the error to the guest.

*The daemon ends during a flush* (flush\_unconfirmed)
	The next daemon serves the LUN in the state *unconfirmed_flush*; see _docs/handover.md_.
	To avoid that on a slow disk, a stop waits up to 30 s for each flush of unflushed writes.

*The system's thread limit is reached* (threads\_short, with the limit)
	Latency rises for reads that miss the cache. Raise the limit.

*The log is not being read* (log\_dropped, logged later)
	Hosts are not affected. Check journald. *holdfast status* shows the number of lost lines.

# BLOCK DEVICES

A path such as _/dev/sdb_ can lead to another disk after a reboot, or on the standby server. A LUN
therefore records the identity of its device when it is first served. If the same path later leads
to another disk, that disk is not opened: the LUN reports NOT READY, its state is *wrong_disk*,
and *--check* fails. This also applies to read-only LUNs.

- SCSI, NVMe and virtio disks are recognized by their WWID or serial number, with or without
  multipath. A partition is recognized by its disk, number and start.
- Device mapper (LVM) and md devices are recognized by their UUID.
- DRBD devices are recognized by their resource and volume, whatever disk is below them.
- ZFS volumes are recognized by their name, and loop devices by their file.
- A disk without any identifier, or with a default such as QEMU's QM00001, is recognized by its
  partition UUID or its bus address. Without these, only a smaller disk is refused. Give each
  virtual disk a unique serial number, the same on both servers. SCSI disks that share one are
  told apart by their bus address.

A LUN learns identifiers that appear later, as after a kernel update. It refuses a disk that has
another value for a recorded identifier, or has none of them.

Attach the right disk, or set *path* to its stable name; the log and *--check* suggest one for a
name that can change. If the data was copied to the disk that has the path now, run *holdfast lun
adopt* _LUN_. The LUN keeps its identity and reservations.

A change of *path* states that the data is there, so the LUN accepts another disk then, and logs
*event=lun_rebound*; *--check* warns of it. A regular file may be replaced by a copy, as in a
restore; if that lacks the LUN's mark, the same event is logged.

# RESERVATION STATE

Holdfast labels each backing store with a _mark_, which records the identity of its LUN and the
version of its reservation state. If this mark does not match the files in *state_dir*, serving
the LUN could let a fenced host write again. The LUN therefore reports NOT READY, and the log
names the state file and the remedies. Other LUNs are not affected.

- If *state_dir* is unmounted, empty, outdated or another server's, mount it or restore the latest
  files _lu-UUID.\*_. No restart is needed.
- If the LUN or its target was renamed, or the backing store was moved from another server with its
  files _lu-UUID.\*_, set the *uuid* given in the log. The LUN keeps its identity and reservations.
- If no host needs to stay fenced, run *holdfast lun adopt* _LUN_. A copy from another server then
  becomes an independent disk without reservations.

The mark of a file is its extended attribute _user.holdfast_. For block devices, and for file
systems without extended attributes, the marks are in the directory _STATE\_DIR.disks_; move this
directory together with the backing stores. A copy of a backing store that is served under
another LUN name is treated as a new disk.

Holdfast cannot detect a mismatch in these cases:

- The daemon was killed just after a reservation change, and the state was then replaced by a
  copy from just before that change.
- A file was copied without its extended attributes to a server that has no state for it.
- A block device was moved without _STATE\_DIR.disks_.
- The backing store and its state were both restored from the same old backup.
- The LUN has *readonly* set.

A cloned server presents the same LUN identities as the original, so hosts mistake two disks for
one. Stop the daemon on the clone, remove its *state_dir* and _STATE\_DIR.disks_, and give each
LUN a new *uuid*. Then start the daemon and run *holdfast lun adopt* for each LUN that it refuses
to serve.

No file is created below a mount point of _/etc/fstab_ or of a mount unit that is not mounted. The
LUN is *absent* until the file system is mounted. _docs/operate.md_ has the options for such a mount.

# RESERVATION LIMITS

A LUN can have 1024 registrations, at most 256 of them for one initiator name. Further
registrations fail with INSUFFICIENT REGISTRATION RESOURCES (5/55/04); registered hosts can still
change their keys and preempt. The log and *holdfast status* warn at 80 % of either limit.
*holdfast pr prune* removes stale registrations. The limit of 256 is not enforced when saved
reservations are loaded or imported.

A host with *readonly* may register, which allows it to read under the Exclusive Access
reservation types 6 and 8. It cannot prevent other hosts from writing:

- An All Registrants reservation is released when the last registrant with write access
  unregisters.
- When the registration table is full, a new registration from a host with write access replaces
  the oldest registration of a read-only host. That host gets REGISTRATIONS PREEMPTED.
- REGISTER AND MOVE to a read-only host is rejected.
- Registrations of read-only hosts do not conflict with RESERVE(6).

A configuration change never unfences a host. If it makes the reservation holder read-only, the
reservation remains, and the log warns if no host can write.

# TWO SERVERS

With *--failover*, two servers form an active/passive pair and serve the same LUNs from a volume
that moves between them. _/usr/share/doc/holdfast/docs/two-servers.md_ describes the setup with the
resource agent *ocf:holdfast:server*. The option has these effects:

- The configuration file, *state\_dir*, backing files and secret files must be on the shared
  volume. Otherwise the daemon does not start, so it never serves from an empty mount point. LUNs
  may also be block devices or RBD images that both servers can access. A missing device costs
  only its LUN.
- A start serves the last applied configuration instead of the file, if the file has errors, or has
  changes that no reload has accepted (*event=config\_fallback*). *holdfast status* warns until you
  reload or undo them. A start does apply the file if only keys that need a restart differ, if the
  file was saved after a clean stop, or if the same server restarts after a clean stop and no reload
  has refused the file. Only the last two cases apply *state\_dir*, *control* and *user*. To force
  it, remove _applied.yaml_ from *state\_dir*.
- *pr\_retain* must be always. *write\_cache* defaults to off, and must not be on. Hosts cannot
  enable the write cache, and a saved mode page that enables it is ignored. A server failure
  therefore loses neither reservations nor acknowledged writes.
- Portals can listen on floating addresses that are not yet assigned to the server.
- If after an I/O error *state\_dir* cannot be written either (*event=volume\_lost*), the daemon
  exits with status 1, and hosts wait for the other server. Otherwise the host gets the error.

File locks give protection only within one server. Before the daemon starts on one server, the
cluster manager or administrator must make sure that it has stopped on the other.

# FILES

_/etc/holdfast/holdfast.yaml_
	The configuration file used by the systemd unit. That unit makes _/usr_, _/boot_ and the rest
	of _/etc_ read-only for the daemon, which *--check* does not detect. To keep disks there, add
	ReadWritePaths= in a drop-in.

_/var/lib/holdfast_
	The default *state_dir*. Besides reservations and saved mode pages, it has:

	- _applied.yaml_: the configuration in force, including its secrets. With *--failover*,
	  _.NAME.failover_ beside the configuration file says where it is.
	- _cluster-NAME.json_: a gateway's copy of the shared configuration, with its secrets.
	  _cluster-NAME.served_: the LUNs whose images must not be created again, with their sizes.
	  _lu-\*.rescued_: reservations that were in a lost state pool.
	- _lu-\*.uuid_, _lu-\*.device_: a LUN's generated UUID, and the identity of its block device.
	- _lu-\*.snapshots_, _lu-\*.changes_: the location of its snapshots, and the blocks changed
	  since the newest one.
	- _lu-\*.writers_: the hosts with unflushed writes, and whether a flush is unconfirmed.
	- _lu-\*.after_, _lu-\*.rollback_, _deleting/_: unfinished commands.
	- _lu-\*.reclaimed_, _notified\*.json_, _acknowledged.json_: the state of warnings and alerts.
	- _events.0_, _events.1_, _load-history_: the data of *holdfast history*.
	- _admission_: the hosts that may log in after a recovery. While it is unreadable, no LUN is served.
	- _backups.json_, _lu-\*.lineage_, _backup-ssh/_: the results of backup jobs, the proof that a
	  disk descends from its backup, and the SSH key. Unreadable results are kept as _\*.unreadable_.
	- _lu-\*.successor_, _lu-\*.image_: the disk's file or image as it was closed.
	- _lu-\*.replaced_, _lu-\*.outdated_, _lu-\*.admitted_: that its data was replaced, and the hosts
	  whose devices are older.
	- _lu-\*.restoring_: the backup version from which the disk is still being restored.
	- _host-luns_, _host-paths_: the disks, paths and refused logins that hosts have had.
	  _shown-\*_: the size and the properties that hosts have found behind a LUN number.
	- _lu-\*.history.N_, _lu-\*.witness.N_, _sessions.N_: the journals of *pr history*, of *witness
	  log*, and of logins and logouts. Each record is one line with a CRC32C and a JSON object. You
	  can delete the history while the daemon is stopped.

_/run/holdfast/control.sock.syncs_
	The flushes that are running, for the next daemon after a crash. It is beside the control
	socket, and exists only if that is in tmpfs. The daemon then also attaches a System V shared
	memory segment of one byte, for which the kernel records when the process ends.

_.holdfast-config\*.json_
	The configuration copy for a recovery, with all secrets and mode 0600: in *state_dir*, in
	*data_dir*, and beside each writable LUN's file. It follows a change within seconds, and has
	at most 12 MiB. Where a file system ignores the mode, it has no secrets. A backup destination
	keeps each server's last 10, and those within its *--min-age*, up to 4096 in all. None is
	written while _.holdfast-config.hold_ exists in *state_dir*.

_PATH.snapshots/_, _DATA\_DIR/snapshots/lu-UUID/_
	The snapshots of a LUN that is a file, and of any other local LUN. With *snapshots.dir* they
	are in _DIR/lu-UUID/_. Each has a raw image, _NAME.img_, and a record with its changed
	blocks, _NAME.record_.

# SEE ALSO

*holdfast*(8), *holdfast-control*(7), *holdfast.yaml*(5), _/usr/share/doc/holdfast/README.Debian_
