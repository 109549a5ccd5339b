HOLDFAST.YAML(5) "Holdfast" "File formats"

# NAME

holdfast.yaml - configuration of the Holdfast iSCSI target

# DESCRIPTION

*holdfastd*(8) reads this file when it starts. The file is a YAML document in UTF-8, or
in UTF-16 as Windows writes it, at most 1 MiB long: a mapping of the keys below. It must
not contain anchors, aliases, tags or a second document.

The daemon does not start if the file has an error: an unknown key, a value of the
wrong type or out of range, a key given twice, or a name used twice. It reports all
errors at once, each with the file, the line, the key, what it found and what it
expected:

```
holdfast.yaml:31: targets[0].luns[2].size: found "1.5T" (expected a size ...)
```

Types of values:

_SWITCH_
	on or off, without quotes. true and false, yes and no mean the same. Each may
	also be capitalized or in upper case: True, OFF.

_NUMBER_
	A whole decimal number, without sign, leading zero or quotes.

_SIZE_
	Bytes, or a whole number followed by K, M, G or T, or KiB, MiB, GiB or TiB (powers of
	1024 in both cases). Write 1536G, not 1.5T.

_TEXT_, _PATH_
	Text, with or without straight quotes. Curly quotes, no-break spaces and typographic
	dashes, which word processors and web pages put in, are errors outside of straight
	quotes.

_WORD_
	One of the listed words.

Relative paths in *state_dir*, *data_dir* and *control* start at the working
directory of the daemon. Relative paths of LUNs start at *data_dir*. Relative paths
of secret files start at the directory of this file.

After a change, *holdfast reload* has the daemon apply it. Only these keys need a
restart: *state_dir*, *control*, *reactors*, *workers*, *driver*, *poll_us*, and those
of *witness*, *metrics* and *cluster*.

# THE FILE

*state_dir:* _PATH_
	The directory for what must survive a restart of the daemon: reservations, saved
	mode pages and journals. Default: /var/lib/holdfast.

*data_dir:* _PATH_
	Where relative paths of LUNs start. Default: state_dir.

*control:* _PATH_
	The socket that *holdfast*(8) connects to, at most 107 bytes long. The daemon
	creates it with mode 0600. Default: /run/holdfast/control.sock.

*reactors:* _NUMBER_
	How many threads serve initiators, 0 to 256. 0 means one for each core that the
	daemon may use. Default: 0.

*workers:* _NUMBER_
	How many threads all files share for file I/O that may block, 0 to 256. 0 means
	64. Each file with such I/O has one more thread of its own, so a file that hangs
	does not make others wait. Threads are started when they are needed and end when
	they are idle. Default: 0.

*driver:* _WORD_
	How the event loops wait: auto, io_uring or epoll. auto uses io_uring if the kernel
	allows it. Default: auto.

*poll_us:* _NUMBER_
	How many microseconds a reactor may look for more work before it sleeps, 0 to 1000.
	0 turns this off. Waking a core takes longer than many commands, so this saves time
	while work arrives at short intervals. An idle reactor sleeps, and so does one whose
	core is needed by other processes. Default: 50.

*log_level:* _WORD_
	The least important messages that are logged: error, warn, info or debug. Default:
	info.

*pr_retain:* _WORD_
	What happens to registrations and reservations that were made without APTPL when
	the daemon starts again. always keeps them in every case, so a restart, an upgrade
	or a failover changes nobody's access. standard removes them if the host was booted
	since, as SPC-4 demands after a loss of power. Default: always.

*import_incomplete:* _SWITCH_
	*holdfast import* writes this when it has left out a target or LUN. *holdfastd --check*
	fails, and a daemon that starts warns, until you remove it. Default: off.

*iscsi:* _MAPPING_
	What the target offers during login negotiation; see *ISCSI*. Default: the defaults
	of its keys.

*discovery_auth:* _MAPPING_
	How initiators authenticate for discovery; see *AUTH*. Default: none.

*limits:* _MAPPING_
	How many sessions, commands and buffers initiators may use; see *LIMITS*. Default:
	the defaults of its keys.

*witness:* _MAPPING_
	How the quorum disks of clusters (LUNs of type witness) are served; see
	*WITNESS*. Default: the defaults of its keys.

*metrics:* _MAPPING_
	The HTTP server for monitoring; see *METRICS*. Default: the defaults of its keys.

*cluster:* _MAPPING_
	Several gateways serve the disks in Ceph together; see *CLUSTER*. Default: none:
	this server is alone.

*portals:* _LIST_
	The addresses where the daemon listens, 1 to 64; see *PORTALS*. Default: one named
	default on 0.0.0.0:3260 in group 1.

*hosts:* _LIST_
	The hosts that targets name, with their secrets, 0 to 4096; see *HOSTS*. Default:
	none.

*targets:* _LIST_
	The targets, 0 to 4096; see *TARGETS*. Required.

# ISCSI

*max_recv_data_segment_length:* _SIZE_
	MaxRecvDataSegmentLength that the target declares: the most data an initiator may
	put into one PDU, 512 to 16777215. Default: 256K.

*max_burst_length:* _SIZE_
	MaxBurstLength: the most data of one R2T or one Data-In sequence, 512 to
	16777215. Default: 1M.

*first_burst_length:* _SIZE_
	FirstBurstLength: the most data an initiator may send without an R2T, 512 to
	16777215, and at most *max_burst_length*. If only *max_burst_length* is given and is
	smaller than the default here, this key follows it. Default: 256K.

*max_outstanding_r2t:* _NUMBER_
	MaxOutstandingR2T: how many R2Ts one command may have at once, 1 to 64. Default: 4.

*header_digest:* _WORD_
	CRC32C over PDU headers: off, allowed (the initiator chooses) or required.
	Default: allowed.

*data_digest:* _WORD_
	CRC32C over PDU data: off, allowed or required. Default: allowed.

*initial_r2t:* _SWITCH_
	InitialR2T: initiators must wait for an R2T before they send Data-Out PDUs.
	Default: off.

*immediate_data:* _SWITCH_
	ImmediateData: initiators may send data within the command PDU. Default: on.

# LIMITS

*login_timeout:* _NUMBER_
	Seconds that an initiator has from connecting to the end of its login, 1 to 3600.
	Default: 30.

*logins:* _NUMBER_
	How many connections may be logging in at the same time, 1 to 65535. When there are
	so many, a further one takes the place of one that has been silent for two seconds,
	or of one from an address that has more of them. Otherwise it is closed. Default:
	256.

*sessions:* _NUMBER_
	How many sessions there may be, 1 to 65535. Further logins are answered "out of
	resources". Default: 10240.

*commands:* _NUMBER_
	How many commands a session may have at once, 4 to 4096: the CmdSN window.
	Default: 128.

*lun_commands:* _NUMBER_
	How many commands a session may have at once on one LUN, 0 to 4096, and at most
	*commands*. The LUN answers further commands with TASK SET FULL, so a LUN that is
	stuck does not stop the session's other LUNs. Persistent reservation commands are
	always accepted. 0 means three quarters of *commands* if the session uses several
	LUNs, and all of them if it uses one. Default: 0.

*buffers:* _SIZE_
	Memory for the data buffers of the whole daemon, 16M to 1T. Three reserves of a
	sixteenth each are added to it: for logins and reservations, for witness LUNs, and
	for pings and discovery. Default: 1G.

*nop_interval:* _NUMBER_
	How many seconds a session may be silent before the target pings it, 1 to 3600. A
	session is silent if it sends nothing and does not accept data that waits for it.
	Sessions are checked once a second, so the ping may come a second later.
	Default: 15.

*nop_timeout:* _NUMBER_
	How many seconds the target waits for the answer before it closes the connection,
	1 to 3600. Default: 15.

# WITNESS

*lane:* _SWITCH_
	Serve witness LUNs with a reactor of their own, in addition to *reactors*, so that
	they are answered in time whatever the data LUNs do. It has its own threads for
	I/O that may block, reserved buffers and sessions, and a higher priority if the
	daemon has CAP_SYS_NICE. It is started only if there is a witness LUN. Default: on.

Give the witness a target of its own: the separate reactor serves only sessions of
targets that have nothing but witness LUNs. On a target that has data LUNs as well, a
session that carries hardly any data is looked at between the turns of the others. In
a session that does carry data, commands for the witness go ahead of it, but wait for
the other sessions. There FirstBurstLength is at most 8K if the initiator negotiates
it, as all common initiators do: unsolicited data would arrive in front of the
witness's commands.

# METRICS

*enabled:* _SWITCH_
	Serve metrics for Prometheus at http://_ADDRESS_/metrics, and a page for
	administrators at http://_ADDRESS_/. Default: off.

*listen:* _TEXT_
	Numeric address and TCP port of the HTTP server, as for portals. It only answers
	questions, but asks for no password: who can reach it sees the names of targets, LUNs
	and initiators. _/usr/share/doc/holdfast/docs/monitoring.md_ tells about metrics, alert
	rules and the dashboard. Default: 127.0.0.1:13260.

The server has 32 connections at a time. Each gets 10 s for its request and 10 s for the
answer. If all are in use and a client waits, an old connection of the address with the most
is closed, so idle or slow clients do not block scrapes.

# CLUSTER

With this section the server is a gateway. Gateways with the same *name* and *pool*
serve LUNs with *backend: rbd* together, each LUN through one of them at a time. If that
one fails, another goes on within seconds, with the same reservations. The rest of this
file is the same on all gateways, but for *gateway*, *portals*, and LUNs with another
backend: each of those belongs to one gateway, and stands in the file of that one only,
in a target of its own. _/usr/share/doc/holdfast/docs/gateways.md_ tells how to set up
gateways and hosts.

A gateway does not serve a LUN whose *pool*, *namespace*, *image*, *block_size*, *naa*,
*serial* or *t10_id* differs from that with which the cluster served it first. If it is
one of the last three, it does not pass on reservation commands for it either. To change
one, take the LUN offline on all gateways and run *holdfast cluster redefine*. The
cluster also records the id of the image, and serves that image even after *rbd rename*.

*name:* _TEXT_
	What all gateways call their cluster: letters, digits, '.', '\_' and '-', 1 to 32
	bytes, starting with a letter or digit. Required.

*gateway:* _TEXT_
	The name of this gateway, 1 to 32 bytes, of the same letters. No other gateway may
	have it. Required.

*pool:* _TEXT_
	The Ceph pool for reservations, journals and what the gateways tell each other, 1 to
	255 bytes. Default: holdfast.

*ceph_conf:* _PATH_
	The ceph.conf of the cluster that has the pool, 1 to 4095 bytes, from /. Default:
	/etc/ceph/ceph.conf.

*user:* _TEXT_
	The Ceph user for that pool, without "client.", 1 to 255 bytes. Default: admin.

# PORTALS

*name:* _TEXT_
	The name that targets use for the portal: letters, digits, '.', '\_' and '-', 1 to 64
	bytes, starting with a letter or digit. Unique in the file. Required.

*listen:* _TEXT_
	Numeric address and TCP port: 192.0.2.1:3260 or "[2001:db8::1]:3260". An address in
	brackets needs the quotes. 0.0.0.0 means every IPv4 address of the host. [::] means
	every address, IPv4 included, unless another portal has an IPv4 address with the same
	port: then it means every IPv6 address. Required.

*address:* _TEXT_
	What discovery tells hosts in place of *listen*, if they reach the portal under
	another address or port, as behind NAT or a forwarded port: 203.0.113.5:3260,
	"[2001:db8::5]:3260" or san.example.com:3260, 1 to 63 bytes. Default: that of
	listen. Discovery at the other gateways of a *cluster* names it, too; they
	cannot name a portal on 0.0.0.0 or [::] that lacks this key.

*networks:* _LIST_
	The addresses from which hosts may log in through this portal, also for discovery: 1
	to 256 networks such as 192.0.2.0/24 or "2001:db8::/64", or single addresses. IPv4
	addresses are in IPv4 networks only, also if the portal listens on [::]. Default:
	any address.

*group:* _NUMBER_
	The portal group tag, 1 to 65535. Portals of the same group are addresses of one
	target port. Give each network its own group, so that initiators see paths that
	fail separately. The gateways of a cluster need different groups. Default: 1.

*congestion:* _TEXT_
	TCP congestion control for the data that the portal sends, 1 to 15 bytes: one that
	*/proc/sys/net/ipv4/tcp_allowed_congestion_control* lists, such as cubic or reno.
	Others in *tcp_available_congestion_control* need CAP_NET_ADMIN, which the systemd
	unit does not give. Those that pace with timers (bbr) make long reads use more
	processor time. Default: the system's.

# HOSTS

An item is a host: what its initiator is called, and how it authenticates. Targets
name the hosts that may use them. So a new host of a group needs one more item here,
and a new secret is changed in one place.

```
hosts:
  - name: hv1
    group: cluster1
    initiators: ["iqn.1991-05.com.microsoft:hv1.example.com"]
    auth: {user: hv1, secret_file: hv1.secret}
```

An initiator is one host only: the one that has exactly its name, or else the first
one with a pattern that matches.

*name:* _TEXT_
	The name that targets use: letters, digits, '.', '\_' and '-', 1 to 64 bytes, starting
	with a letter or digit. Unique in the file. Required.

*group:* _TEXT_
	A name for several hosts, 1 to 64 bytes as above. A target that names the group
	names them all. Default: none.

*initiators:* _LIST_
	The names of its initiators, 1 to 1024 names or shell patterns (see *glob*(7)), in
	lower case. Several machines that have one secret can be one host. Required.

*auth:* _MAPPING_
	How it authenticates to the targets that name it; see *AUTH*. Default: that of the
	target.

*iops:* _NUMBER_
	The most reads and writes a second of this host, over all its sessions and on all LUNs
	together, 10 to 100000000. See *LIMITS OF SPEED*. Default: no limit.

*bandwidth:* _SIZE_
	The most bytes a second that it reads and writes, 1M to 1T. Default: no limit.

*burst:* _NUMBER_
	Seconds, 0 to 86400: what it has not used of these limits in this time may be used
	later, at full speed. Default: 0.

# TARGETS

*name:* _TEXT_
	The iSCSI name, in lower case and 1 to 223 bytes long: an iqn. name such as
	iqn.2026-11.com.example:cluster1, eui. with 16 hexadecimal digits, or naa. with 16
	or 32. Unique in the file. Required.

*legacy_name:* _SWITCH_
	Accept a *name* of any form, to keep the one that hosts know from another target: a-z
	and 0-9, and after the first character also '.', ':', '-' and '\_'. Some initiators
	refuse such names, so do not use it for new targets. Default: off.

*alias:* _TEXT_
	TargetAlias: a name for people that initiators may show, 1 to 255 bytes. Default:
	none.

*portals:* _LIST_
	Names of the portals through which the target can be reached, 1 to 64. Not for a target
	with LUNs that several gateways serve (*CLUSTER*): those are reached through all portals of
	all gateways. Default: all.

*hosts:* _LIST_
	Who may log in, and what they see: 1 to 4096 names of hosts or groups, or mappings;
	see *HOSTS OF A TARGET*. Default: those that initiators lets in.

*initiators:* _LIST_
	Which initiators may log in, without an item in *HOSTS*: 1 to 1024 names or shell
	patterns (see *glob*(7)), in lower case. A pattern that begins with a star needs
	quotes. Default: any, or none beside hosts.

	If a target with writable disks has neither *initiators* nor *hosts*, *networks* or *auth*,
	and a portal on all addresses (0.0.0.0 or [::]) without *networks*, everybody who reaches the
	server may write to them. It is served, but *holdfastd --check*, the log and *holdfast
	status* warn, and *status --check* exits with 1. If that is what you want, for instance on a
	network of its own, say so: *initiators: ["\*"]* ends all these warnings.

	A broad pattern, here or in a host that the target names, restricts nothing for this
	purpose: one that leaves the part after the last colon open, such as
	iqn.1991-05.com.microsoft:\*, or matches the default name of a Windows, Linux or ESXi
	host. Neither does an *auth* with *optional*.

*networks:* _LIST_
	The addresses from which hosts may log in, 1 to 256, as for a portal. Discovery tells
	others nothing of the target. Default: any address.

*auth:* _MAPPING_
	How initiators authenticate, but for hosts with a secret of their own; see *AUTH*.
	Default: none.

*luns:* _LIST_
	The disks, 0 to 4096; see *LUNS*. Default: none.

# HOSTS OF A TARGET

An item is the name of a host or group from the section *HOSTS*. To restrict what it
may do, write a mapping instead:

```
    hosts:
      - cluster1
      - {name: backup, readonly: on, luns: [csv1]}
```

What is said of a host goes before what is said of its group.

*name:* _TEXT_
	The host or group, 1 to 64 bytes. Once in the target. Required.

*readonly:* _SWITCH_
	Refuse its writes. It sees a write-protected disk. It can register for persistent
	reservations, but neither reserve or release the disk, nor preempt other hosts, nor
	change mode pages. Its resets abort its own commands only. Default: off.

	It cannot keep other hosts from writing: see *LIMITS OF RESERVATIONS* in
	*holdfastd*(8).

*luns:* _LIST_
	The LUNs that it sees, 1 to 4096 names or mappings; see *LUNS OF A HOST*. Default:
	all, with their own numbers.

# LUNS OF A HOST

An item is the name of a LUN of the target, or a mapping:

```
        luns: [csv1, {name: csv2, lun: 0}]
```

*name:* _TEXT_
	The LUN, 1 to 64 bytes. Required.

*lun:* _NUMBER_
	The number by which the host sees it, 0 to 4095. All other things, such as this file
	and *holdfast*(8), use the target's number. Default: its number in the target.

*readonly:* _SWITCH_
	Refuse the host's writes to this LUN. Default: that of the host.

# AUTH

This section configures CHAP (RFC 7143 section 12.1.3). With *user* and a secret, an
initiator must prove that it knows the secret. With *mutual_user* and its secret as
well, the target proves its own identity if the initiator asks for it.

A secret may stand in this file only if the file has mode 0600, so that nobody but
its owner can read it. A secret file needs the same mode. It contains the secret on
a single line.

*user:* _TEXT_
	The name that the initiator sends, 1 to 255 bytes.

*secret:* _TEXT_
	The secret that the initiator must know, 12 to 255 bytes. Windows accepts 12 to 16.

*secret_file:* _PATH_
	A file that contains the secret, instead of *secret*.

*mutual_user:* _TEXT_
	The name that the target sends, 1 to 255 bytes.

*mutual_secret:* _TEXT_
	The secret that the target proves it knows, 12 to 255 bytes. It must differ from
	*secret*, also from that of any other target or host and of *discovery_auth*: an
	initiator that knows it could pose as this target.

*mutual_secret_file:* _PATH_
	A file that contains the mutual secret, instead of *mutual_secret*.

*optional:* _SWITCH_
	Initiators may log in without CHAP, too, as with LIO's authentication=0. One that offers
	CHAP before None must prove the secret. An optional secret protects nothing: it only serves
	hosts that insist on CHAP. Default: off.

*allow_short_secret:* _SWITCH_
	Accept secrets of 1 to 11 bytes in this section, to keep those that hosts already use. Such
	a secret can be guessed from one recorded login, so each draws a warning. Default: off.

# LUNS

*lun:* _NUMBER_
	The logical unit number, 0 to 4095, unique in the target. Windows scans 0 to 255.
	Required.

*name:* _TEXT_
	The name for people and commands: letters, digits, '.', '\_' and '-', 1 to 64 bytes,
	starting with a letter or digit. Unique in the whole file. Required.

*type:* _WORD_
	data, or witness for the quorum disk of a cluster. For a witness, *write_cache* and
	*reserve6* are off and *preallocate* is on by default. Default: data.

*backend:* _WORD_
	Where the data is stored: file (a file or block device), memory (lost when the
	daemon ends), null (discards writes and reads zeroes), rbd (an image in Ceph, see
	*image*) or tcmu (a plugin of tcmu-runner, see *handler*). Default: file.

*path:* _PATH_
	The file or block device. If the file does not exist and *size* is given, the daemon
	creates it, but not its directory, and never in /dev. It does not create the file of
	a LUN that was served before: most likely the file system of that disk is not
	mounted. The message then says what to remove if you want a new, empty disk. Two
	LUNs must not have the same data: the same file or device under whatever path, a file
	and its loop device, or a disk and its partition. Required with backend file, and not
	allowed with the others.

*handler:* _WORD_
	The plugin of tcmu-runner 1.5 or 1.6 that has the data: qcow (a qcow2 image, also one
	with a backing file), file_optical (the image of a DVD, read-only, for instance to
	install a server from) or file_zbc (a host-managed zoned disk in a file). Install the
	package tcmu-runner; neither its daemon nor its kernel module is needed. Images in Ceph
	have the backend rbd instead of handler\_rbd, which keeps no other server from writing
	to the same image. Required with backend tcmu, and not allowed with the others.

	Each plugin runs in a process of its own, holdfast-tcmu. If it crashes, only this LUN
	is affected: its hosts repeat their commands for about a second until the process runs
	again, nothing that was answered is lost, and reservations stay. After 10 s without
	success hosts get errors. *holdfast status* shows the LUN as crashed, and the log says
	why. On a zoned disk a write that a host repeats may be there already: then it is told
	that the write is not at the write pointer.

	Of qcow2 images the plugin serves those with clusters of at most 64K, without
	compression, encryption or (unless *readonly*) internal snapshots; a backing file must
	have a disk of the same size. The daemon refuses others and says how to convert them.
	It repairs reference counts that a crash has left wrong. QEMU's tools find the image
	locked while it is served.

	An image may have a chain of up to 16 backing files. Each is read as the format that the
	image above it records (*qemu-img create -F*), raw or qcow2, so a header that a guest
	has written into a raw disk is only data. Without a recorded format a backing file is
	probed, and refused if it then names a further file: record the format with
	*qemu-img rebase -u -b* _FILE_ *-F* _FORMAT_. Never record qcow2 for a disk that a guest
	could write as raw. External data files and qcow version 1 are refused. After a crash of
	the plugin the LUN comes back only with the same files. *holdfast lun list* and
	*holdfastd --check* show the chain. A backing file must not be the disk of another LUN that is
	online: *holdfastd --check* refuses that, and *holdfast lun add* refuses the backing file of
	an image that is open.

*config:* _PATH_
	The image that the plugin opens. It must exist, but file_zbc creates a disk if *size*
	is given. Then options may stand before the path, as in
	zsize-256/conv-4/open-16@/srv/smr.img: the size of a zone in MiB, the number of
	conventional zones, and how many zones may be open. Required with backend tcmu, and
	not allowed with the others.

*backing_dir:* _PATH_
	Backing files of a qcow2 image must be in the image's directory or below it, or in this
	directory or below it. Symbolic links are resolved first, also in *config*. An image on
	a block device needs this key for any backing file. A relative path starts at *data_dir*.
	Only with handler qcow. Default: none.

*pool:* _TEXT_
	The pool of the image. This key and the next four are for backend rbd only. Default:
	rbd.

*namespace:* _TEXT_
	The namespace of the image in its pool. Default: none.

*image:* _TEXT_
	The name of the image. If it does not exist and *size* is given, the daemon creates it,
	but not that of a LUN that was served before. Required with backend rbd.

*ceph_conf:* _PATH_
	The ceph.conf of the cluster, which names its monitors and the keyring. Default:
	/etc/ceph/ceph.conf.

*user:* _TEXT_
	The user of Ceph, without "client.". It needs the capabilities *profile rbd* for mon
	and osd. Default: admin.

*size:* _SIZE_
	The size of the disk, 4K to 8192T, a multiple of *block_size*. If an existing file,
	device or image has another size, the LUN is not served. The daemon never grows,
	truncates or overwrites an existing one. With *cluster* an image that another gateway has
	made larger is served all the same. Without this key, an image that gets larger in
	Ceph does so for its hosts, too. Required with the backends memory and null. Default: as
	found.

*format:* _WORD_
	raw says that the file is the disk, byte by byte, whatever it looks like. Without
	it, *--check*, the log and *holdfast status* warn if the file is an image or an
	archive (VHDX, VHD, qcow2, VMDK, gzip and others), because hosts then see an empty
	disk that they offer to initialise. The LUN is served in any case. Default: raw, with
	a warning if the file is an image of another format.

*engine:* _WORD_
	How the daemon asks the kernel for file I/O: auto, io_uring, libaio or workers
	(threads). auto takes what works best here, and the log says which. libaio needs
	*direct*. Default: auto.

*direct:* _SWITCH_
	Bypass the page cache (O_DIRECT). Default: off.

*write_cache:* _SWITCH_
	Start with the write cache enabled (WCE in the caching mode page). Then a write may
	be answered before it is durable, until the initiator flushes. When off, every write
	is durable when it is answered. Default: on for data, off for a witness. Hosts flush
	what must survive a loss of power, or write it through the cache, and are told if the
	server lost unflushed writes. Without the cache each write waits for the disk, which
	takes several times as long.

*block_size:* _WORD_
	Bytes in a logical block: 512 or 4096. Default: 512.

*physical_block_size:* _SIZE_
	Bytes in a physical block, as reported to initiators, 512 to 64K: a power of two,
	not less than *block_size*. Default: 4096.

*readonly:* _SWITCH_
	Reject every write. Default: off.

*uuid:* _TEXT_
	The identity that initiators see in the NAA designator and the serial number, such
	as 6ba7b810-9dad-41d1-80b4-00c04fd430c8. Set it if the disk must stay the same for
	its initiators although its name or target changes, or if two servers serve the same
	disk in turn without a common *state_dir*. Default: a random one, kept in state_dir.

*naa:* _TEXT_
	The NAA designator, for a disk that another target served before. multipath's WWID,
	/dev/disk/by-id/wwn-... and Windows' identity of the disk then stay the same. 32
	hexadecimal digits that begin with 6, or 16 that begin with 2, 3 or 5. Unique in
	the file. Default: derived from uuid.

*serial:* _TEXT_
	The unit serial number, for the same purpose, 1 to 64 ASCII characters. Unique in
	the file. Default: derived from uuid.

*t10_id:* _TEXT_
	The part after the vendor in the T10 designator, for the same purpose, 1 to 96 ASCII
	characters. Unique in the file for each vendor. Default: the serial.

*vendor:* _TEXT_
	The vendor in INQUIRY, 1 to 8 ASCII characters. Default: HOLDFAST.

*product:* _TEXT_
	The product in INQUIRY, 1 to 16 ASCII characters. Default: VIRTUAL-DISK, WITNESS for
	a witness.

*reserve6:* _SWITCH_
	Support RESERVE(6) and RELEASE(6), the older kind of reservations. Default: on for
	data, off for a witness.

*preallocate:* _SWITCH_
	Allocate all blocks when the file is created, so that a full file system cannot
	make a write fail, unless the file shares blocks with a reflink copy or a snapshot.
	Otherwise the file is sparse. Default: off for data, on for a
	witness.

*online:* _SWITCH_
	Off: the file or device is closed, so that it can be moved or copied, and hosts are told
	that the disk is not ready. Reservations stay. Default: on.

*on_full:* _WORD_
	What a host gets for a write when the file system of the LUN's file is full: error,
	an error at once, or pause, BUSY. Hosts then repeat the write for half a minute to
	three minutes, and lose nothing if there is space again by then. Default: error.

*iops:* _NUMBER_
	The most reads and writes a second that all hosts together get from this LUN, 10 to
	100000000. A command counts as one, whatever its size. See *LIMITS OF SPEED*.
	Default: no limit.

*bandwidth:* _SIZE_
	The most bytes a second that all hosts together read and write, 1M to 1T: 100M is
	about what a network of 1 Gbit/s carries. Default: no limit.

*burst:* _NUMBER_
	Seconds, 0 to 86400: what was not used of *iops* and *bandwidth* in this time may be
	used later, at full speed. With iops: 1000 and burst: 60, a LUN that was idle for a
	minute does 60000 commands at once, and then 1000 a second. Default: 0.

*pr_retain:* _WORD_
	always or standard, for this LUN; see *THE FILE*. Default: the file's pr_retain.

*filters:* _TEXT_
	Test faults and delays between the LUN and its storage, such as "delay:ms=50|log":
	a list separated by '|' that begins with the one next to the LUN, 1 to 1023 bytes.
	Default: none.

# LIMITS OF SPEED

*iops*, *bandwidth* and *burst* keep one busy host from taking a disk from the others. A LUN
can have them, and so can a host; where several limits concern a command, the one that is
reached first counts.

Hosts share the limit of a LUN fairly: each can always have its equal part, and what it does
not use, the others divide among them. So a host with a single command in flight does not
wait behind one with a hundred. All sessions of a host have one part together.

A command is charged when it begins, so a limit can be overdrawn by one command for each host
of the LUN, or for each LUN of the host. Later commands wait until that debt is paid. Logouts,
new logins, aborts and reloads do not cancel it; raising the limit shortens it.

What reads, writes, verifies or unmaps blocks counts: UNMAP and WRITE SAME with zeroes by the
steps in which the disk does them, not by their bytes. Nothing else ever waits for a limit:
flushes, reservations, aborts and resets, INQUIRY and the like, and no command to a witness.

If a host sends more than the limit lets through in about 5 seconds (15 in a session that uses
only this LUN), further commands get TASK SET FULL. The host then keeps them in its own queue, so
none of them times out. A limit below a few MiB a second for each host makes an operating system
hardly usable all the same.

*holdfast lun list --json* shows what a limit has delayed.

# EXAMPLES

The smallest useful configuration. Write the names of your hosts into *initiators*:
without that key, everybody who reaches this server may write to the disk.

```
targets:
  - name: iqn.2026-11.com.example:disk
    initiators: ["iqn.2026-11.com.example:host1"]
    luns:
      - {lun: 0, name: disk, path: disk.img, size: 100G}
```

A quorum disk on a target of its own, for two hosts with CHAP:

```
targets:
  - name: iqn.2026-11.com.example:quorum
    initiators: ["iqn.1991-05.com.microsoft:hv[12].example.com"]
    auth: {user: node, secret_file: node.secret}
    luns:
      - {lun: 0, name: quorum, type: witness, path: quorum.img, size: 500M}
```

Two hosts, each with a secret of its own, and the server proves itself to them. A
third host is one more item in *hosts*:

```
hosts:
  - name: hv1
    group: cluster1
    initiators: ["iqn.1991-05.com.microsoft:hv1.example.com"]
    auth: {user: hv1, secret_file: hv1.secret, mutual_user: san, mutual_secret_file: san1.secret}
  - name: hv2
    group: cluster1
    initiators: ["iqn.1991-05.com.microsoft:hv2.example.com"]
    auth: {user: hv2, secret_file: hv2.secret, mutual_user: san, mutual_secret_file: san2.secret}
targets:
  - name: iqn.2026-11.com.example:cluster1
    hosts: [cluster1]
    luns:
      - {lun: 0, name: csv1, path: /srv/csv1.img, size: 1T}
```

A third host reads one of the disks for backups, and sees it as LUN 0:

```
    hosts: [cluster1, {name: backup, readonly: on, luns: [{name: csv1, lun: 0}]}]
```

A server behind a router that forwards port 13260 to it. Hosts of one network may log
in, and discovery tells them the router's address:

```
portals:
  - name: outside
    listen: 0.0.0.0:3260
    address: 203.0.113.5:13260
    networks: [198.51.100.0/24]
```

There are more in the directory _examples_ of the documentation, which is
_/usr/local/share/doc/holdfast_ or _/usr/share/doc/holdfast_.

# FILES

_/etc/holdfast/holdfast.yaml_
	The configuration that the systemd unit uses.

# SEE ALSO

*holdfastd*(8), *holdfast*(8), *iscsiadm*(8), *sg_persist*(8)
