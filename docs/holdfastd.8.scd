HOLDFASTD(8) "Holdfast" "System administration"

# NAME

holdfastd - iSCSI target for clusters

# SYNOPSIS

*holdfastd* [*--config* _FILE_] [*--failover*] [*--check*]

*holdfastd* *--version* | *--help*

# DESCRIPTION

*holdfastd* serves files, block devices and memory as disks over iSCSI (RFC 7143),
for clusters whose nodes share them and arbitrate over them with SCSI-3 persistent
reservations. What it serves is in its configuration, *holdfast.yaml*(5).

It stays in the foreground. It logs to standard error, one event a line as key=value
pairs, and logs *state=ready* when it accepts logins. Under systemd it reports
readiness with *sd_notify*(3).

When the storage under a LUN fails an I/O, the log has *event=io_failed* with the error,
such as ENOSPC. Look there when virtual machines stand still: hosts often show no more.

Repeated events do not fill the log. The first eight lines about the same event, address,
initiator, target or LUN, and reason are written at once. After that there is one line
after a minute, then after two, four, up to sixteen minutes, with *times=* (how often it
happened since the last line) and *last=* (when it last happened; *ts=* is when the line
was written). After a quiet time the next event is logged at once again.

With *metrics* in its configuration it also answers Prometheus, and browsers with a page
for administrators, over HTTP. Clients of that
server can change nothing and delay no host.

# OPTIONS

*-c*, *--config* _FILE_
	The configuration. Default: /etc/holdfast/holdfast.yaml.

*-f*, *--failover*
	Another server goes on with the same configuration and disks when this one fails: see
	*TWO SERVERS*.

*-t*, *--check*
	Check the configuration and what it names (files, devices, directories, addresses), and
	exit. Nothing is created or written. A line with "warning:" is about something that is
	served all the same, or later by itself. Images of *backend: tcmu* get the same checks as
	when they are opened, also while they are served, and their backing files are listed on
	standard output.

*-V*, *--version*
	Print the version.

*-h*, *--help*
	Print the options.

# SIGNALS

*SIGTERM*, *SIGINT*
	Stop cleanly, within 5 s; within 12 s when a disk or the log hangs. The daemon asks
	initiators to log out and serves them until they do, finishes commands in flight and
	flushes caches.

*SIGHUP*
	Read the configuration again and apply what has changed, as *holdfast reload* does, which
	also tells whether that worked. Here only the log does.

# EXIT STATUS

*0*
	The daemon stopped cleanly; with *--check*, all of the configuration can be served.

*1*
	The configuration has errors (one line each on standard error), the daemon could not
	continue, or a disk could not be flushed at the end. With *--check* also: something
	could not be served now. A port that another program has is a warning, and so is a
	portal's address that no interface has.

*2*
	The command line is wrong.

# NOTES

The daemon locks each disk file and device. The lock of a killed daemon stays until its
last write has ended in the kernel, and a new daemon serves the disk only when it has the
lock. So no write of the old daemon lands after one of the new.

When the kernel reports that cached data could not be written, the LUN refuses writes and
flushes until an administrator uses *holdfast lun recover*, also after a restart.

A reservation command that registers other initiator ports (SPEC_I_PT, REGISTER AND MOVE)
must name each by iSCSI name and ISID. TransportIDs without ISID (format 00b) are refused,
as SPC-4 allows.

An initiator that was disconnected gets a unit attention when it returns, if mode parameters,
*write_cache*, write protection, the capacity or its list of LUNs changed, or space ran low, also
over a restart. It must return with the same ISID and portal group. This covers the 1024 I_T nexuses
of a target that logged in or out last. Not every host acts on MODE PARAMETERS CHANGED: after
switching the write cache on, rescan the disk on each host.

An upgrade of the Debian package restarts a running service once, if the new version can serve
everything: see _/usr/share/doc/holdfast/README.Debian_.

A daemon whose event loop stands still for 5 s aborts. systemd starts it again, and
initiators reconnect.

# WHEN SOMETHING BREAKS

*holdfast status* shows what is wrong now, and what to do. The log lines begin with event=.

[[ *What happens*
:[ *Hosts see*
:[ *Log*
:[ *What to do*
|  The file or device of a LUN is not there at start
:  NOT READY on that LUN
:  lun\_failed, with the path
:  Mount or attach it. It is served as soon as it is there
|  The file of a LUN has another size than configured, or there is no space for a preallocated file
:  NOT READY on that LUN
:  lun\_failed, with the sizes
:  Correct *size* or make room. It is tried again
|  Two hosts have the same initiator name and ISID, as cloned machines do
:  Each login ends the other host's session
:  duplicate\_initiator, with both addresses
:  Give each host its own initiator name
|  Another process has locked the file or device
:  BUSY for 10 s, then NOT READY on that LUN
:  lun\_waiting
:  End the other process. The LUN is served then
|  *state\_dir* is not mounted, empty, older than the disk, or another server's
:  NOT READY on the LUNs concerned
:  lun\_failed, with the file
:  See *RESERVATIONS AND THEIR DISKS*
|  The stored reservations of a LUN cannot be read
:  NOT READY on that LUN
:  lun\_failed, with the file
:  Bring the file back, or move it away and use *holdfast lun adopt*
|  *state\_dir* is full or its disk fails
:  Reservation commands fail and change nothing; reads and writes go on
:  store\_failed
:  Make room, repair the disk
|  *state\_dir* hangs
:  Reservation commands wait; reads and writes go on
:  journal
:  Repair its disk. It goes on by itself
|  A disk hangs
:  Commands to that LUN wait; the others are served
:  lun\_hung
:  Repair the disk or its path. It goes on by itself
|  A Ceph cluster does not answer
:  Commands to its LUNs wait; the others are served
:  lun\_hung
:  Look at *ceph -s*. It goes on by itself
|  Another server takes over an image, or Ceph puts this one on its blocklist
:  BUSY. After some seconds, while the other one has the image, NOT READY, so that they use another path
:  lun\_fenced
:  Serve the image from one server only, or from several with *cluster*. This one serves it again when the other closes it
|  A gateway of a cluster dies, hangs or loses Ceph
:  A pause: another gateway serves its LUNs after 3 s, with the same reservations, and hosts go on when they have given up the path
:  seat\_taken, gateway\_cut\_off
:  *holdfast cluster status*; repair it. No LUN moves back by itself
|  A gateway of a cluster does not reach some of Ceph's hosts, and another one does
:  A pause of 9 s: the other one gets the LUNs that hang
:  seat\_offered, lun\_let\_go
:  Repair the network between this server and Ceph's hosts
|  A write or a flush fails
:  HARDWARE ERROR for that write, then for each write and flush of that LUN
:  io\_failed
:  Repair the disk, then *holdfast lun recover*. Check the file systems of the hosts
|  A plugin of tcmu-runner crashes
:  BUSY for about a second. If it does not run again within 10 s, HARDWARE ERROR, but for flushes still BUSY
:  lun\_crashed, lun\_again
:  Nothing, if it runs again. Otherwise the log says what it needs
|  A disk shrinks or vanishes, a file is cut
:  HARDWARE ERROR behind its end
:  lun\_shrunk
:  Attach it or make it whole, look at the data, *holdfast lun recover*
|  The file of a LUN is deleted, moved or replaced while it is served
:  Nothing yet
:  lun\_deleted, lun\_moved, lun\_replaced
:  Do not stop the daemon. Move the file back, or save the data with the command in the log line
|  The file of a LUN is an image (VHDX, qcow2, VMDK) or an archive
:  An empty disk, which they offer to initialise
:  lun\_image
:  Convert it as the log says. If the disk is meant to have these bytes: *format: raw*
|  The file system under thin LUNs has less free space than they may need, and less than 20, 10 or 5 %
:  A warning (unit attention 38/07), once for each of these limits
:  lun\_space, with the free space
:  Make room before it is full
|  The file system under a thin LUN is full
:  Writes fail, and Windows takes the disk offline; with *on\_full: pause* they wait as long as the host does
:  lun\_full
:  Make room
|  The server loses power, its hosts run on
:  HARDWARE ERROR at the next flush of each host that may have lost a write, once
:  writes\_lost, writes\_lost\_told
:  Check the file systems of these hosts on that disk. Hosts that restarted need nothing
|  With *--failover*, the volume is lost
:  The connection breaks, and hosts wait for the other server
:  volume\_lost, with the error
:  Nothing: the cluster starts the other server. Then repair this one
|  The daemon is killed
:  The connection breaks. Hosts log in again; data and reservations are there
:  -
:  Nothing: systemd starts it again
|  A portal's address is missing or its port taken
:  No connection there; the other portals work
:  portal
:  Free it. It is tried again
|  The system allows no more threads
:  Slower answers of disks that are read from the medium
:  threads\_short, with the limit
:  Raise that limit
|  Nobody reads the log
:  Nothing
:  log\_dropped, later
:  Look at journald. *holdfast status* counts the lost lines

After a loss of power a host that flushed and wrote nothing since may get that error too, if the
power failed within moments of the flush (10 s when other hosts write all the time).

QEMU with *werror=stop* pauses the machine at a failed flush and repeats it on *cont*, so the
guest never learns of a lost write. Its default, *werror=enospc*, reports it.

# RESERVATIONS AND THEIR DISKS

Each disk carries the identity of its LUN and the version of its reservations. When they do
not fit to what *state_dir* has, a fenced host could write again. So the LUN answers NOT
READY, the others are served, and the log names the file and the ways on:

- *state_dir* is not mounted, is empty, or stayed on the old server: mount it, or bring the
  files _lu-UUID.\*_ back. The LUN is served without a restart.
- *state_dir* or one file is an older copy, or another LUN's: bring the newest one back.
- The LUN or its target was renamed: give the LUN the *uuid* that the log names. It stays the
  same disk for its hosts and keeps its reservations.
- The disk came from another server with its mark. If it was moved, bring its files _lu-UUID.\*_
  too, and give the LUN the *uuid* that the log names. If it is a copy, *holdfast lun adopt* _LUN_
  makes it a disk of its own, without reservations.
- No host must stay fenced: *holdfast lun adopt* _LUN_.

Files carry this mark as the extended attribute _user.holdfast_. The marks of block devices and of
file systems without attributes are in the directory _STATE\_DIR.disks_; move it with them. A
copy of a disk that is served under another name is a new disk.

Holdfast does not notice: a change of the last moments before the daemon was killed, if the
state was replaced as well; a copy without extended attributes on a server that has no state of
it; a block device that moved without _STATE\_DIR.disks_; a disk and its state that both come from
the same old backup; LUNs with *readonly*.

A server that was cloned as a whole has the same disks as the first one, and hosts take them
for one. Stop the clone, remove its *state_dir* and _STATE\_DIR.disks_, give each LUN a new
*uuid*, start it, and run *holdfast lun adopt* for each LUN that it refuses.

When *state\_dir* and the disk files are on one file system that is not mounted at start, a LUN with a
*size* gets a new, empty file in the empty directory. Put *state\_dir* on the system's disk, or add
RequiresMountsFor= to the systemd unit.

# LIMITS OF RESERVATIONS

A LUN has at most 1024 registrations, and one initiator name at most 256 of them. Further ones
get INSUFFICIENT REGISTRATION RESOURCES (5/55/04); registered hosts can still change keys and
preempt. From 80 % of either limit the log and *holdfast status* warn. *holdfast pr prune* removes
stale registrations. A saved state or an import may exceed the limit for one initiator.

A host with *readonly* may register, which lets it read under exclusive access types 6 and 8.
It cannot keep other hosts from writing:

- An all-registrants reservation ends when the last registrant that may write leaves.
- When the table is full, another host's registration replaces the oldest one of a read-only
  host, which gets REGISTRATIONS PREEMPTED.
- REGISTER AND MOVE to a read-only host is refused.
- Its registrations do not conflict with RESERVE(6).

A change of the configuration never lifts a fence. If it makes the holder of a reservation
read-only, the reservation stays, a reload needs *--force*, and the log warns if nobody can write.

With several gateways, the configuration of the one that serves the LUN decides who is read-only.

# TWO SERVERS

With *--failover* two servers serve the same disks in turn, from a volume that moves between
them. _/usr/share/doc/holdfast/docs/two-servers.md_ shows how Pacemaker does that, with the
resource agent *ocf:holdfast:server*. What changes:

- The configuration file must be on that volume, and so must *state\_dir*, the files of LUNs and
  secret files. LUNs may also be block devices that both servers see. Otherwise the daemon does
  not start, so it never serves the empty directory of a volume that is not mounted.
- *pr\_retain* must be always, and *write\_cache* is off: hosts cannot turn it on, and a saved
  mode page that has it on does not count. So no reservation and no answered write is lost when a
  server fails.
- Portals listen on addresses that the server gets later.
- When an I/O fails, the daemon writes to the file _server_ in *state\_dir*. If that fails too, the
  volume is lost: the daemon closes all connections and ends with status 1, and no host gets an
  I/O error. If it succeeds, only that disk is at fault, and the host gets the error.

Locks of files protect them within one server only. Whoever starts the daemon on one server must
know that it has ended on the other.

# FILES

_/etc/holdfast/holdfast.yaml_
	The configuration of the systemd unit.

_/var/lib/holdfast_
	Reservations and saved mode pages (*state_dir*).

_/var/lib/holdfast/lu-\*.uuid_
	The identity of each LUN that has no *uuid* in the configuration.

_/run/holdfast/control.sock_
	The control socket (*control*).

# EXAMPLES

Check a configuration before the first start. Later changes need only *holdfast reload*,
which checks them, too:

```
# holdfastd --check && systemctl start holdfast
```

Use a disk from Linux:

```
# iscsiadm -m discovery -t sendtargets -p 192.0.2.1
# iscsiadm -m node -T iqn.2026-11.com.example:cluster1 --login
```

# SEE ALSO

*holdfast*(8), *holdfast.yaml*(5), *iscsiadm*(8)
