HOLDFAST.YAML(5) "Holdfast" "File formats"

# NAME

holdfast.yaml - configuration of the Holdfast iSCSI target

# DESCRIPTION

The file is a YAML mapping, encoded in UTF-8, or in UTF-16 with a byte-order mark. Comments may have
any bytes. A command that changes the file saves it as UTF-8 with the line ends of Unix; bytes that
are no text become U+FFFD.

The file is full at 1 MiB, which limits the total number of targets, LUNs and hosts. Another 256 KiB
are reserved, so that LUNs can still be taken offline or moved. Anchors, aliases, tags and multiple
documents are not allowed, nor are unknown or duplicate keys, or duplicate names.

To apply a change, run *holdfast reload*. These keys are exceptions:

- *reactors*, *workers*, *driver*, *poll_us*, and the keys under *witness*, *metrics* and *cluster*
  need *holdfast upgrade*, which disconnects no host.
- *state_dir*, *control*, *user* and the cluster's *name*, *gateway* and *pool* need a restart.
- The keys under *api* need a restart of *holdfast-api*(8) only.

Values have these types:

_SWITCH_
	on or off, without quotes. true, false, yes and no are also accepted, as are
	capitalised and upper-case forms such as True and OFF.

_NUMBER_
	A decimal integer without a sign, leading zeros or quotes.

_SIZE_
	A number of bytes, or an integer followed by K, M, G, T, KiB, MiB, GiB or TiB. All
	suffixes are powers of 1024. Write 1536G, not 1.5T.

_TEXT_, _PATH_
	A string, optionally in straight quotes. Curly quotes, no-break spaces and typographic
	dashes are errors unless they are inside straight quotes.

_WORD_
	One of the words listed for the key.

_NAME_
	1 to 64 letters, digits, '.', '\_' or '-', starting with a letter or digit.

Relative paths of LUNs start at *data_dir*, those of secret files at this file's directory, and
*state_dir*, *data_dir* and *control* at the daemon's working directory.

# THE FILE

*state_dir:* _PATH_
	The directory for persistent state: reservations, saved mode pages and journals.
	Default: /var/lib/holdfast.

*data_dir:* _PATH_
	The base directory for relative LUN paths. Default: state_dir.

*control:* _PATH_
	The control socket for *holdfast*(8), at most 107 bytes. Default: /run/holdfast/control.sock.
	With another path, *systemctl reload* needs a drop-in that adds *--socket* to ExecReload=.

*user:* _TEXT_
	The user that the daemon runs as; see *USER* in *holdfastd*(8). Default: the user that starts
	it.

*reactors:* _NUMBER_
	The number of reactors (event loop threads that serve initiators), 0 to 256. 0 means
	one for each CPU core available to the daemon. The sessions of each target are spread
	evenly over them at login. Default: 0.

*workers:* _NUMBER_
	The size of the shared thread pool for blocking file I/O, 0 to 256. 0 means 64. A hung file does
	not delay the others. Default: 0.

*driver:* _WORD_
	Whether reads of buffered files use io_uring: auto (if the kernel allows it), io_uring,
	or epoll (never). Sockets always use epoll. Default: auto.

*poll_us:* _NUMBER_
	How long a reactor may poll for work before it sleeps, in microseconds, 0 to 1000. 0
	disables polling. Polling reduces latency, but one busy host can then keep a core at 100 %.
	A reactor does not poll when it is idle or other processes need its core. While it waits for
	up to four direct reads or writes, it may poll four times as long. Default: 50.

*zero_copy:* _SWITCH_
	Whether the data of large reads is sent without a copy (MSG\_ZEROCOPY), which saves CPU
	time. This needs transparent huge pages, at least one LUN with direct I/O, and
	*limits.buffers* of 256M or more. A daemon that is not root also needs a limit for locked
	memory (RLIMIT\_MEMLOCK) of at least 1 GiB; the systemd unit removes that limit. Otherwise,
	and for hosts on the same machine, the data is copied. Default: on.

	If a host takes none of this data for four times the sum of *limits.nop_interval* and
	*limits.nop_timeout*, its connection is closed.

*log_level:* _WORD_
	The lowest severity that is logged: error, warn, info or debug. Default: info.

*notify:* _TEXT_
	A command that runs when a problem of *holdfast status --check* begins or ends, in the same
	way as those in *SNAPSHOTS*. Its input lists the problems. HOLDFAST\_STATE is OK, WARNING,
	CRITICAL or TEST, and HOLDFAST\_SUMMARY is one line of ASCII. Default: none.

*notifications:* _MAPPING_
	Mail and a webhook for the same; see *NOTIFICATIONS*. Default: none.

*pr_retain:* _WORD_
	Whether registrations and persistent reservations made without APTPL survive a reboot
	of the server. With always, they do. With standard, they survive a restart of the daemon but are
	removed after a reboot, as SPC-4 requires after a power loss. Default: always.

*import_incomplete:* _SWITCH_
	Set by *holdfast import* when it has omitted a target or LUN. Until you remove this
	key, *holdfastd --check* fails and the daemon logs a warning at startup. Default: off.

*iscsi:* _MAPPING_
	The parameters offered in login negotiation; see *ISCSI*. Default: the defaults of its
	keys.

*discovery_auth:* _MAPPING_
	CHAP authentication for discovery sessions; see *AUTH*. Default: none.

*limits:* _MAPPING_
	Resource limits and time-outs; see *LIMITS*. Default: the defaults of its keys.

*witness:* _MAPPING_
	Settings for quorum disks (LUNs of type witness); see *WITNESS*. Default: the defaults
	of its keys.

*metrics:* _MAPPING_
	The HTTP server for monitoring; see *METRICS*. Default: the defaults of its keys.

*api:* _MAPPING_
	The management API; see *API*. Default: none (off).

*cluster:* _MAPPING_
	Makes this server one of several gateways to Ceph; see *CLUSTER*. Default: none
	(standalone server).

*portals:* _LIST_
	The addresses on which the daemon listens, 1 to 64 entries; see *PORTALS*. Default: one
	named default on 0.0.0.0:3260 in group 1.

*hosts:* _LIST_
	Host definitions for use in target ACLs, 0 to 4096 entries; see *HOSTS*. Default: none.

*targets:* _LIST_
	The iSCSI targets, 0 to 4096 entries; see *TARGETS*. Required.

*backups:* _LIST_
	The backup jobs, 0 to 256 entries; see *BACKUPS*. Default: none.

# ISCSI

*max_recv_data_segment_length:* _SIZE_
	MaxRecvDataSegmentLength: the most data that an initiator may send in one PDU, 512 to
	16777215. Default: 256K.

*max_burst_length:* _SIZE_
	MaxBurstLength: the most data in one R2T or Data-In sequence, 512 to 16777215. Default: 1M.

*first_burst_length:* _SIZE_
	FirstBurstLength: the most data that an initiator may send without an R2T, 512 to 16777215.
	It must not exceed *max_burst_length*, which also caps the default. Default: 256K.

*max_outstanding_r2t:* _NUMBER_
	MaxOutstandingR2T for each command, 1 to 64. Default: 4.

*header_digest:* _WORD_
	CRC32C digest of PDU headers: off, allowed (the initiator chooses) or required.
	Default: allowed.

*data_digest:* _WORD_
	CRC32C digest of PDU data: off, allowed or required. Default: allowed.

*initial_r2t:* _SWITCH_
	InitialR2T: initiators must wait for an R2T before they send Data-Out PDUs.
	Default: off.

*immediate_data:* _SWITCH_
	ImmediateData: initiators may send data in the command PDU. Default: on.

# LIMITS

*login_timeout:* _NUMBER_
	The time allowed from connecting until login completes, in seconds, 1 to 3600.
	Default: 30.

*logins:* _NUMBER_
	The maximum number of connections in the login phase, 1 to 65535. At the limit, a new one
	replaces one that is silent or from a busier address, or is closed. Default: 256.

*sessions:* _NUMBER_
	The maximum number of sessions, 1 to 65535. Further logins are rejected with the status
	"out of resources". Default: 10240.

*commands:* _NUMBER_
	The queue depth of a session (its CmdSN window), 4 to 4096. Slow LUNs that fill the window
	delay the session's other LUNs, so keep it above the sum of the slow LUNs' queue depths on
	a host. A new value applies to later logins; *holdfast upgrade* also gives a larger value
	to the existing sessions. If the queued writes of a session exceed a quarter of *buffers*,
	they can get TASK SET FULL, so raise *buffers* for deep queues of large writes. Default:
	128, or 256 once the session uses several LUNs.

*lun_commands:* _NUMBER_
	The queue depth of a session on one LUN, 0 to 4096 and at most *commands*. Further
	commands get TASK SET FULL. Persistent reservation commands are always accepted.
	0 means *commands*. Default: 0.

	A hung LUN does not block the session's other LUNs: a quarter of the window opens again
	within 0.5 s, or about 4 s if several LUNs fill it, and the hung LUNs get TASK SET FULL.
	The host needs free slots, too: on Linux, *node.session.cmds_max* should exceed the sum
	of its LUNs' queue depths.

*buffers:* _SIZE_
	The daemon's total memory for data buffers, 16M to 1T. Three sixteenths are added as reserves
	for logins, reservations, witness LUNs and pings. Buffers are allocated only as commands need
	them. Default: an eighth of the memory, at least 1G and at most 16G.

	The memory is that of the machine, or a lower limit of the container, the service (systemd's
	*MemoryMax=* or *MemoryHigh=*) or the address space. The daemon reads it at each start,
	reload and upgrade, so run *holdfast reload* after you lower a limit. The default is rounded
	down to a multiple of 256M. With the default, memory beyond about 1G goes back to the kernel
	when the load ends.

	Direct I/O adds 16M of resident memory for each full 256M, at most 64M. Under deep queues
	of large commands this grows up to fourfold, and it shrinks after 30 s without such load. A
	reload does not change these sizes.

	One session may use a quarter of the buffers, and one LUN about half. Beyond that, reads
	wait for a buffer, and so do writes that bring no unsolicited data. They get TASK SET FULL
	after 10 s, or after 1 s in which no waiting command of the LUN got a buffer. In the second
	case, no command of that LUN waits until its backend has completed a request. Other commands
	cannot wait: they may exceed the limits a little while commands wait, and then get TASK SET
	FULL.

*nop_interval:* _NUMBER_
	How long an initiator may neither send nor accept data before the target sends a ping
	(NOP-In), in seconds, 1 to 3600. Default: 15. A gateway pings after a fifteenth of this time,
	but at most once a second, to notice that a host has lost it.

*nop_timeout:* _NUMBER_
	How much longer than *nop_interval* the target waits for a sign of life before it closes
	the connection, in seconds, 1 to 3600. Default: 15.

# WITNESS

*lane:* _SWITCH_
	Serve witness LUNs on a dedicated reactor, in addition to *reactors*, so that load on
	data LUNs does not delay them. It has its own threads, buffers and sessions, and a higher
	priority. It starts only if there is a witness LUN. Default: on.

Put witness LUNs in a separate target, because the dedicated reactor serves only targets
that have no data LUNs. In a mixed target, witness commands have priority only within their session,
and FirstBurstLength is limited to 8K.

# METRICS

*enabled:* _SWITCH_
	Serve Prometheus metrics at http://_ADDRESS_/metrics and a status page at
	http://_ADDRESS_/. Default: off.

*listen:* _TEXT_
	The numeric address and TCP port of the HTTP server, in the same format as for portals.
	The server is read-only but has no authentication: anyone who can reach it sees the
	names of targets, LUNs and initiators. Default: 127.0.0.1:13260.

The server handles 32 connections at a time, and allows 10 s for each request and response. See
_/usr/share/doc/holdfast/docs/monitoring.md_.

# NOTIFICATIONS

*curl*(1) sends the messages. Gateways share this section.

*mail_to:* _LIST_
	1 to 32 recipients. Default: no mail.

*mail_from:* _TEXT_
	Default: user if that is an address, otherwise the first recipient.

*smtp:* _TEXT_
	smtp://HOST[:PORT], or smtps:// for implicit TLS. Default: smtp://localhost.

*starttls:* _SWITCH_
	Require TLS even without a login. Default: off.

*user:* _TEXT_
	The login at the mail server, which requires TLS. Default: no login.

*password:* _TEXT_
	Its secret.

*webhook:* _TEXT_
	A secret URL. It gets a POST of a JSON object with *host*, *state*, *summary* and the whole
	message as *text*; with /triggers/manual/paths/invoke in the URL (Teams), also a card. Default: none.

*heartbeat:* _TEXT_
	A secret URL. It gets a GET every minute. Default: none.

*ca_file:* _PATH_
	The trusted certificates. Default: those of the system.

# API

This section configures *holdfast-api*(8).

*listen:* _TEXT_
	The numeric address and TCP port of the HTTPS server, in the same format as for portals,
	such as 192.0.2.1:3261. Required.

*certificate:* _TEXT_
	The absolute path of a file with the server's certificate, followed by any intermediate
	certificates, in PEM format. Default: a self-signed one.

*key:* _TEXT_
	The absolute path of a file with the private key of *certificate*, in PEM format and
	without a passphrase. It must not be world-readable. Default: that of the self-signed
	certificate.

*user:* _TEXT_
	The user of the process that parses TLS and HTTP. It needs access to no file, and must
	not be root. Default: nobody.

*rate:* _NUMBER_
	Requests per second that one client address may send, from 1 to 100000. Default: 200.

# CLUSTER

Servers with the same *name* and *pool* are the gateways of one cluster, and share the LUNs with
*backend: rbd*. See _/usr/share/doc/holdfast/docs/gateways.md_.

A cluster can have a *shared configuration* in Ceph: the sections *hosts*, *targets*, *backups*,
*discovery_auth* and *notifications*, which replace those of each gateway's file. Write "targets: []" there. It has up to
1 MiB and only RBD images, and neither *secret_file* nor a target's *portals*. *holdfast lun add*
writes *backend*, and this section's *ceph_conf* and *user*, so these must be valid on all gateways.
Whoever has the Ceph key can read its secrets, and change it, also its shell commands.

Without one, the files must be the same on all gateways, except for *gateway*, *portals* and LUNs
with other backends, which are local to one gateway.

When a LUN is first served, the cluster records its *pool*, *namespace*, *image*,
*block_size*, *naa*, *serial* and *t10_id*. A gateway configured with different values does
not serve the LUN. If one of the last three differs, it offers no standby path either. To change a
recorded value, see *cluster redefine* in *holdfast*(8).

*name:* _NAME_
	The cluster name, of at most 32 characters. Required.

*gateway:* _NAME_
	The name of this gateway, of at most 32 characters. Unique in the cluster. Required.

*pool:* _TEXT_
	The Ceph pool for reservations, journals and messages between gateways, 1 to 255 bytes.
	Default: holdfast.

*ceph_conf:* _PATH_
	The absolute path of the ceph.conf used to reach *pool*, 1 to 4095 bytes. Default:
	/etc/ceph/ceph.conf.

*user:* _TEXT_
	The Ceph user for *pool*, without the prefix "client.", 1 to 255 bytes. Default: admin.

# PORTALS

*name:* _NAME_
	The name by which targets refer to the portal. Unique in the file. Required.

*listen:* _TEXT_
	The numeric address and TCP port, such as 192.0.2.1:3260 or "[2001:db8::1]:3260". An
	IPv6 address needs the quotes. 0.0.0.0 means all IPv4 addresses of the server. [::]
	means all IPv4 and IPv6 addresses, or only the IPv6 addresses if another portal has an
	IPv4 address with the same port. Required.

*address:* _TEXT_
	The address that discovery advertises instead of *listen*, for a portal behind NAT or
	port forwarding, 1 to 63 bytes. Examples: 203.0.113.5:3260, "[2001:db8::5]:3260",
	san.example.com:3260. Other gateways need it to advertise a portal on 0.0.0.0 or [::]. Default:
	the listen address.

*networks:* _LIST_
	The source addresses allowed to log in or run discovery through this portal: 1 to 256
	single addresses or networks, such as 192.0.2.0/24 or "2001:db8::/64". IPv4 initiators
	match only IPv4 entries, even if the portal listens on [::]. Default: any address.

*group:* _NUMBER_
	The target portal group tag (TPGT), 1 to 65535. Portals in the same group are addresses
	of one target port. Give each network its own group, so that initiators see independent
	paths. The gateways of a cluster must use different groups. Default: 1.

*congestion:* _TEXT_
	The TCP congestion control algorithm for data sent through this portal, such as cubic or
	reno, 1 to 15 bytes. Choose one from */proc/sys/net/ipv4/tcp_allowed_congestion_control*.
	Algorithms that pace with timers, such as bbr, increase the CPU cost of large reads. Default:
	the system default.

# HOSTS

Each entry defines a host, which targets can list in their ACLs by its name or group.

An initiator belongs to at most one host: the host that lists its exact name, or else the
first host with a matching pattern.

*name:* _NAME_
	Unique in the file. Required.

*group:* _NAME_
	A target that lists the group admits all hosts in it. Default: none.

*initiators:* _LIST_
	The host's initiator names: 1 to 1024 IQNs or shell patterns (see *glob*(7)), in lower
	case. Several machines that share a secret can be defined as one host. Required.

*auth:* _MAPPING_
	The host's CHAP credentials for all targets that list it; see *AUTH*. Default: the
	target's auth.

*iops:* _NUMBER_
	The maximum number of reads and writes per second for this host, summed over all its
	sessions and LUNs, 10 to 100000000. See *RATE LIMITS*. Default: no limit.

*bandwidth:* _SIZE_
	The maximum number of bytes read and written per second for this host, 1M to 1T.
	Default: no limit.

*burst:* _NUMBER_
	How many seconds of unused *iops* and *bandwidth* the host can save up and use later at
	full speed, 0 to 86400. Default: 0.

*script_networks:* _LIST_
	For a host that is cabled to only some portals: 1 to 256 networks, such as 192.0.2.0/24.
	*holdfast host script* uses only the portals in these networks. The key does not restrict
	logins. Default: all networks.

*sessions_per_path:* _NUMBER_
	How many sessions *holdfast host script* opens on each path, 1 to 8. *holdfast status* warns
	of fewer. A target that has only witnesses gets one. The key does not restrict logins. See
	_docs/tuning.md_. Default: 1.

# TARGETS

*name:* _TEXT_
	The iSCSI name, in lower case, 1 to 223 bytes: an IQN such as
	iqn.2026-11.com.example:cluster1, "eui." followed by 16 hexadecimal digits, or "naa."
	followed by 16 or 32. Unique in the file. Required.

*legacy_name:* _SWITCH_
	Accept a *name* that is not a valid iSCSI name, so that a migrated target can keep its
	name. The name may contain a-z and 0-9, and after the first character also '.', ':',
	'-' and '\_'. Some initiators reject such names, so do not use them for new targets.
	Default: off.

*alias:* _TEXT_
	TargetAlias: a descriptive name that initiators may display, 1 to 255 bytes. Default:
	none.

*portals:* _LIST_
	The portals through which the target is reachable, 1 to 64 names. Not allowed if the
	target has LUNs shared between gateways (see *CLUSTER*), because those are reachable
	through all portals of all gateways. Default: all.

*hosts:* _LIST_
	The target's ACL: the hosts that may log in and the LUNs that they see. 1 to 4096 host
	names, group names or mappings; see *HOSTS OF A TARGET*. Default: none (only the
	initiators key applies).

*initiators:* _LIST_
	Initiators that may log in without an entry in *HOSTS*: 1 to 1024 IQNs or shell
	patterns (see *glob*(7)), in lower case. A pattern that begins with an asterisk needs
	quotes. Default: none.

	A target without *initiators* and *hosts* admits any initiator. But if any host of the server
	has a secret, and the target has neither *networks* nor *auth*, it admits only the hosts that
	have a secret. If open access is intended, set *initiators: ["\*"]*.

	A target with writable LUNs is open to anyone who can reach the server if it admits any
	initiator, has no *networks* or *auth*, and one of its portals listens on 0.0.0.0 or [::]
	without *networks*. It is served, with a warning.

	A target also counts as open if its only restriction is an *auth* with *optional*, or a
	broad pattern here or in a host that the target lists. A pattern is broad if it accepts
	anything after the last colon, such as iqn.1991-05.com.microsoft:\*, or if it matches
	the default IQN of a Windows, Linux or ESXi host.

*networks:* _LIST_
	The source addresses allowed to log in, 1 to 256 entries in the same format as for a
	portal. Discovery does not show the target to other addresses. Default: any address.

*auth:* _MAPPING_
	The CHAP credentials for all initiators except hosts that have their own; see *AUTH*.
	Default: none.

*luns:* _LIST_
	The target's LUNs, 0 to 4096 entries; see *LUNS*. Default: none.

# HOSTS OF A TARGET

Each entry is the name of a host or group defined in *HOSTS*. To restrict access, use a
mapping instead of the name:

```
    hosts:
      - cluster1
      - {name: backup, readonly: on, luns: [csv1]}
```

An entry for a host overrides the entry for its group.

*name:* _TEXT_
	The name of the host or group, 1 to 64 bytes. Unique in the target. Required.

*readonly:* _SWITCH_
	Present the LUNs to this host as write-protected, and reject its writes. The host can
	register a persistent reservation key, but cannot reserve, release, preempt or change
	mode pages. Its resets abort only its own commands. See *RESERVATION LIMITS* in *holdfastd*(8).
	Default: off.

*luns:* _LIST_
	The LUNs visible to this host (LUN masking), 0 to 4096 names or mappings; see
	*LUNS OF A HOST*. With an empty list, the host can log in but sees no LUN. Default: all LUNs
	of the target.

# LUNS OF A HOST

Each entry is the name of one of the target's LUNs, or a mapping:

```
        luns: [csv1, {name: csv2, lun: 0}]
```

*name:* _TEXT_
	The name of the LUN, 1 to 64 bytes. Required.

*lun:* _NUMBER_
	The LUN number presented to this host, 0 to 4095. The rest of this file and
	*holdfast*(8) still use the LUN's number in the target. Default: its number in the
	target.

*readonly:* _SWITCH_
	Reject the host's writes to this LUN. Default: the host's readonly setting.

# AUTH

For one-way CHAP (RFC 7143 section 12.1.3), set *user* and a secret. For mutual CHAP, also set
*mutual_user* and a mutual secret; the target then authenticates itself to initiators that request
it.

This file may contain secrets only if it has mode 0600. A secret file must also have mode
0600, and contains the secret on a single line. With the top-level key *user*, both may
also have mode 0640 and that user's primary group.

*user:* _TEXT_
	The initiator's CHAP name, 1 to 255 bytes.

*secret:* _TEXT_
	The initiator's CHAP secret, 12 to 255 bytes. Windows accepts 12 to 16 bytes.

*secret_file:* _PATH_
	A file that contains the secret, as an alternative to *secret*.

*previous_secret:* _TEXT_
	A second secret of *user*, 12 to 255 bytes, which is accepted during a rotation.

*mutual_user:* _TEXT_
	The target's CHAP name, 1 to 255 bytes.

*mutual_secret:* _TEXT_
	The target's CHAP secret, 12 to 255 bytes. It must differ from every *secret* in the
	configuration, including those of other targets, hosts and *discovery_auth*. Otherwise
	an initiator with that secret could impersonate this target.

*mutual_secret_file:* _PATH_
	A file that contains the mutual secret, as an alternative to *mutual_secret*.

*optional:* _SWITCH_
	Also allow logins without CHAP, like LIO's authentication=0. An initiator that offers
	CHAP before None must still authenticate. Optional CHAP gives no protection; it exists
	for hosts that insist on CHAP. Default: off.

*allow_short_secret:* _SWITCH_
	Accept secrets of 1 to 11 bytes in this section, so that hosts can keep existing
	secrets. A short secret can be guessed from one captured login, so each one causes a
	warning. Default: off.

# LUNS

*lun:* _NUMBER_
	The logical unit number, 0 to 4095, unique in the target. Windows sees only 0 to 254.
	Required.

*name:* _NAME_
	The name used in commands and messages. Unique in the file. Required.

*type:* _WORD_
	data, or witness for a cluster's quorum disk. Default: data.

*backend:* _WORD_
	The type of backing store: file (a file or block device), memory (lost at a stop, but not in
	an upgrade), null (discards writes and reads as zeroes), rbd (a Ceph image), tcmu (see
	*handler*) or backup (see *destination*). Default: file.

*path:* _PATH_
	The backing file or block device. Required with backend file, and not allowed with
	other backends.

	If the file does not exist and *size* is set, the daemon creates it (as ._NAME_.creating, until
	it is complete). It does not create directories, or files under /dev. Nor does it recreate the
	file of a LUN that was served before, because the likely cause is an unmounted file system; the
	error says how to get an empty disk.

	Two LUNs must not share storage. This rules out two paths to the same file or device, a
	file and its loop device, and a disk and one of its partitions.

*handler:* _WORD_
	The tcmu-runner plugin: qcow (a qcow2 image, with or without backing files),
	file_optical (a read-only DVD image, such as installation media) or file_zbc (a
	host-managed zoned disk in a file). See *TCMU PLUGINS*. Required with backend tcmu, and
	not allowed with other backends.

*config:* _PATH_
	The image that the plugin opens. The image must exist, except that file_zbc creates it
	if *size* is set. Options for a new zoned disk may precede the path, as in
	zsize-256/conv-4/open-16@/srv/smr.img: the zone size in MiB, the number of conventional
	zones, and the maximum number of open zones. Required with backend tcmu, and not allowed
	with other backends.

*backing_dir:* _PATH_
	An additional directory for the backing files of a qcow2 image. Backing files must be
	in or below either the image's directory or this directory, after symbolic links are
	resolved (including those in *config*). An image on a block device can have backing
	files only if this key is set. A relative path is resolved against *data_dir*. Only for
	handler qcow. Default: none.

*destination:* _PATH_
	The directory with the backups. This key and the next two are required with backend backup,
	and not allowed with other backends. *holdfast backup open* writes them. Such a temporary LUN
	is alone in its target, and has no snapshots or backups.

*version:* _TEXT_
	The version that is served, as _LUN_@_VERSION_, with the name that the LUN had at that backup.

*overlay:* _PATH_
	The file that keeps the writes of hosts, up to 16 GiB. The first write creates it. A relative
	path is resolved against *data_dir*.

*pool:* _TEXT_
	The Ceph pool that contains the image. This key and the next four are only for backend
	rbd. Default: rbd.

*namespace:* _TEXT_
	The image's namespace in the pool. Default: none.

*image:* _TEXT_
	The name of the RBD image. If the image does not exist and *size* is set, the daemon
	creates it, unless the LUN was served before. Required with backend rbd.

*ceph_conf:* _PATH_
	The ceph.conf that specifies the Ceph cluster's monitors and the keyring. Default:
	/etc/ceph/ceph.conf.

*user:* _TEXT_
	The Ceph user, without the prefix "client.". It needs the capability *profile rbd* for
	mon and osd. Default: admin.

*size:* _SIZE_
	The LUN's capacity, 4K to 8192T, a multiple of *block_size*. Required with the backends
	memory and null. Default: the size of the backing store.

	If an existing file, device or image has a different size at startup, the daemon leaves
	it unchanged and does not serve the LUN. However, a disk that the LUN has served before
	and that has grown since is served whole. If *size* is not set, an RBD LUN grows automatically
	when its image is enlarged in Ceph.

*format:* _WORD_
	raw confirms that the file is a raw disk, whatever its contents. Otherwise a new writable file or
	device is refused if it looks like a disk image or archive (VHDX, VHD, qcow2, VMDK, gzip, a
	labelled drive and others), because hosts would see an empty disk and offer to initialise it. At
	a start, such a LUN is not opened. A LUN that is read-only, or was served as a raw disk before,
	only gets a warning. Default: raw, with this check.

*data_offset:* _SIZE_
	Where the disk begins on a block device with Holdfast's label, 0 to 256M: with a label, whole
	MiB from 16M. The commands that write a label set this key. It must match the label, so change it only
	when you change *path* to a device with another layout. A device with a label is not served
	without the key, unless *format* is raw. See _whole-drives.md_. Default: 0: the device has no
	label.

*engine:* _WORD_
	The file I/O engine: auto, io_uring, libaio or workers (threads). auto selects the best
	available engine and logs its choice. libaio requires *direct: on*. io_uring requires that
	the event loops use it (*driver*); otherwise the LUN fails when it is opened, which
	*holdfastd --check* does not predict. Default: auto.

	With direct I/O, all engines but workers use libaio. If the log has *aio\_unavailable*, raise
	the sysctl _fs.aio-max-nr_; slower threads do the I/O until then.

*direct:* _WORD_
	Whether I/O bypasses the page cache (O_DIRECT): auto, on or off. With direct I/O, writes
	run in parallel and flushes stay short. Default: auto.

	auto chooses when the backing store is opened, and *holdfast lun show* prints the choice.
	Block devices get direct I/O. So do files on ext4 and XFS with Linux 6.1 or later, unless
	the disk's sectors are larger than *block_size*. Other files (tmpfs, ZFS, btrfs, NFS) and
	witness LUNs use the page cache. *holdfast upgrade* keeps the mode of an open LUN.

	A writable file on XFS uses the page cache, even with on, if the file system's blocks are
	larger than *block_size* and smaller than a memory page (kernels with 16 or 64 KiB pages).
	Direct I/O could corrupt it after a snapshot. With on, the log has *lun\_not\_direct*.

	With auto, a writable LUN with direct I/O gets a read cache with read-ahead if its drive proves
	to be slow (_docs/tuning.md_). With on, the server neither caches nor reads ahead. Set off for a
	read-only template from which many hosts boot, or for data on a fast drive that fits in the
	memory. Also try off for hosts that write less than 4 KiB at a time to a thin file.

	With direct I/O through libaio, commands of 128 KiB or more give up about 15 % of their
	throughput to shorter ones on the same LUN.

*write_cache:* _SWITCH_
	The initial state of the write cache (WCE in the caching mode page). When on, only flushes
	and FUA make writes durable, and hosts get an error if the server has lost unflushed writes.
	When off, each write is durable before it is acknowledged, and several times slower. With
	*holdfastd --failover*, it is always off. Default: on for data, off for a witness.

	A host may not notice that the cache was turned on, here or by MODE SELECT, or a reservation
	may keep it from reading the caching mode page. On a LUN where either has ever happened, each
	write of a session is durable until that session has flushed new writes four times. Linux
	begins to flush after a rescan of the disk.

*block_size:* _WORD_
	The logical block size in bytes: 512 or 4096. Default: 512.

*physical_block_size:* _SIZE_
	The physical block size reported to initiators, 512 to 64K. It must be a power of two
	and at least *block_size*. Default: 4096.

*readonly:* _SWITCH_
	Reject all writes. Default: off.

*uuid:* _TEXT_
	The UUID from which the LUN's NAA designator (WWN) and serial number are derived, such
	as 6ba7b810-9dad-41d1-80b4-00c04fd430c8. Set it to keep the LUN's identity when you
	rename the LUN or change its target, or when two servers without a shared *state_dir*
	serve the same disk in turn. Default: a random UUID, stored in state_dir.

*naa:* _TEXT_
	The NAA designator: 32 hexadecimal digits starting with 6, or 16 starting with 2, 3 or
	5. It keeps the WWID of a migrated disk. Unique in the file.
	Default: derived from uuid.

*serial:* _TEXT_
	The unit serial number, 1 to 64 ASCII characters. Like *naa*, it is meant for migration.
	Unique in the file. Default: derived from uuid.

*t10_id:* _TEXT_
	The vendor-specific part of the T10 vendor ID designator in VPD page 83h, 1 to 96 ASCII
	characters. Like *naa*, it is meant for migration. Unique in the file for each vendor.
	Default: the serial.

*vendor:* _TEXT_
	The vendor identification in INQUIRY data, 1 to 8 ASCII characters. Default: HOLDFAST.

*product:* _TEXT_
	The product identification in INQUIRY data, 1 to 16 ASCII characters. Default:
	VIRTUAL-DISK, WITNESS for a witness.

*max_transfer:* _SIZE_
	The maximum transfer length in VPD page B0h, 4M to 32M, at most a quarter of *buffers*.
	This key and the next three keep the limits of a migrated disk. Lower or remove them only
	while its hosts are logged out. A LUN with this key or *vendor* accepts 32M. Default: 4M.

*optimal_transfer:* _SIZE_
	1M to 32M, at most *max_transfer*. Default: automatic, none with max_transfer.

*max_unmap:* _SIZE_
	The longest UNMAP, 256M to 32G. Default: 256M.

*max_write_same:* _SIZE_
	Raises the limit of WRITE SAME, 64M to 32G. Default: 131072 blocks.

*reserve6:* _SWITCH_
	Support SCSI-2 reservations: RESERVE(6) and RELEASE(6). Default: on for data, off for a
	witness.

*copy_offload:* _SWITCH_
	Support ODX and EXTENDED COPY with this LUN as the source or destination. Default: on; off for a
	witness, an optical or a zoned disk.

*preallocate:* _SWITCH_
	Allocate all blocks when the file is created, instead of creating a sparse (thin
	provisioned) file. Writes then cannot fail on a full file system, unless the file shares
	blocks with a reflink copy or a snapshot. Default: off for data, on for a witness.

	When a host zeroes blocks with WRITE SAME, a preallocated file keeps their space. A thin
	file or an RBD image frees it.

	On XFS, clones and empty sparse files with direct I/O get an extent size hint of 128 KiB against
	fragmentation. A small write to a hole, or to blocks shared with a snapshot, then takes up to
	128 KiB. For another size, run *xfs_io -c "extsize 64k"* on the directory first. XFS cannot add
	the hint to a file that has data, such as one from *snapshot receive*. Space that it has set
	aside for writes to shared blocks, at most the LUN's size, counts as used, also against
	*reserve*. It can outlast UNMAP and the snapshot; *xfs_spaceman -c "prealloc -s"* _MOUNT_
	frees it. For larger hints, see _docs/upgrade.md_.

*online:* _SWITCH_
	When off, the backing store is closed; see *lun offline* in *holdfast*(8). Default: on.

*on_full:* _WORD_
	The response to a write, WRITE SAME, UNMAP or copy when the backing file system is full.
	With error, it fails immediately. With pause, it gets BUSY after 0.4 s. Windows then retries
	it for about 30 seconds, and Linux for three minutes. They lose no data if space is freed in
	that time. QEMU's own initiator always gets the error, for which it pauses its virtual machine.
	Default: error.

*iops:* _NUMBER_
	The maximum number of reads and writes per second on this LUN, summed over all hosts,
	10 to 100000000. Each command counts once, regardless of its size. See *RATE LIMITS*.
	Default: no limit.

*bandwidth:* _SIZE_
	The maximum number of bytes read and written per second on this LUN, summed over all
	hosts, 1M to 1T. Default: no limit.

*burst:* _NUMBER_
	How many seconds of unused *iops* and *bandwidth* the LUN can save up and use later at
	full speed, 0 to 86400. Default: 0.

*snapshots:* _MAPPING_
	The schedule and the location of the LUN's snapshots; see *SNAPSHOTS*. Manual snapshots
	need no configuration. Not for a witness. Default: no schedule.

*origin:* _TEXT_
	The name of the LUN of which this one is a clone; *holdfast snapshot clone* sets it. Showing
	both to one host needs *--force*. Default: none.

*cloning:* _TEXT_
	The id of a snapshot. *snapshot clone*, *backup restore* and the API set it until the data is
	complete, so that a repeat can continue after an interruption. Meanwhile *lun online*,
	*lun resize* and *lun set* are refused. *recover* sets it for a disk that it lacks; *lun online*
	accepts that disk's original file. *storage replace* sets it during a move, which *lun online*
	cancels. Default: none.

*pr_retain:* _WORD_
	always or standard. Overrides *pr_retain* in *THE FILE* for this LUN. Default: the
	top-level pr_retain.

*filters:* _TEXT_
	Filters that inject faults or delays between the LUN and its backend, for testing, such
	as "delay:ms=50|log". Separate filters with '|'; I/O passes through them from left to
	right. 1 to 1023 bytes. Default: none.

# SNAPSHOTS

The keys of a LUN's section *snapshots*. A _DURATION_ is a whole number followed by s, m, h, d
or w.

*every:* _DURATION_
	The interval between scheduled snapshots, 1s to 52w. If the current interval has no scheduled
	snapshot yet, as after a downtime, it is taken at once. The names have the form
	auto-20261226-140000, in UTC. Default: no schedule.

*at:* _TEXT_
	The local time from which the intervals count, such as 22:30; weeks begin on Sunday.
	A new time zone takes effect at *holdfast upgrade* or a restart.
	Default: aligned to UTC. With 1h, a snapshot is then taken on the hour.

*keep:* _NUMBER_
	How many scheduled snapshots are kept, 1 to 200. The oldest is deleted after a new one
	is complete. Only names of the form above count. One that is in use, such as the parent of an
	RBD clone, stays until a later run finds it unused. Default: 24.

*group:* _TEXT_
	LUNs with the same group, at most 64, get their scheduled snapshots at the same instant.
	They must have the same *every* and *at*. Default: none.

*dir:* _TEXT_
	The directory for the snapshots, absolute or relative to *data_dir*. Reflinks need the
	same file system as the LUN's file. Changing it reopens the LUN, and does not move
	existing snapshots. Not for backend rbd. Default: beside the file, or in data_dir.

*reserve:* _NUMBER_
	The percentage of that directory's file system that snapshots leave free, 0 to 90.
	_docs/snapshots.md_ says what happens below it. The recovery of a lost disk may use this
	space. Not for backend rbd. Default: 10.

*before:* _TEXT_
	A command that runs before the instant of each snapshot, for example to freeze the file
	systems of guests. If it fails, no snapshot is taken. Default: none.

*after:* _TEXT_
	A command that runs right after the instant. It also runs if *before* or the snapshot has
	failed. After its own failure, a crash or a failover it is repeated, with pauses that grow
	to 1 minute, so running it twice must be harmless. *holdfast status* warns until it has
	succeeded or you remove this key. Default: none.

*create:* _TEXT_
	A command that creates the snapshot while writes are paused, for LVM and ZFS volumes. If
	the last line of its output is the snapshot's device, the snapshot can be sent, cloned
	and rolled back. Not for backend rbd. Default: none.

*delete:* _TEXT_
	The command that deletes such a snapshot; required with *create*. Default: none.

*timeout:* _DURATION_
	The time limit for each of *before*, *after* and *delete*, 1s to 1h. Default: 1m.

*max_pause:* _DURATION_
	How long writes may be paused for *create* or for Ceph once the earlier writes have ended,
	1s to 20s. After that time, writes continue and the snapshot fails. A snapshot of several
	LUNs uses their lowest value. Default: 5s.

The daemon runs commands with /bin/sh as its own user (the top-level *user*), and kills them at
their time limit. Their environment has HOLDFAST\_LUN, HOLDFAST\_SNAPSHOT and HOLDFAST\_PATH, the
LUN's file or device. HOME is *state_dir* if the user has no home directory, like *holdfast*.
Each command is one line of at most 4095 bytes.

# BACKUPS

The keys of a backup job; see docs/backups.md. A version stays if any of the *keep* rules keeps it.

*name:* _TEXT_
	Up to 32 letters, digits, '.', '\_' and '-'. Required.

*luns:* _LIST_
	The names of 1 to 64 LUNs, which are backed up at one instant. This key or *targets* is
	required. Default: none.

*targets:* _LIST_
	The full names of 1 to 256 targets. The job also has their present and future files, devices
	and images, except witnesses, zoned disks and the LUNs of another job with the same *to*.
	Default: none.

*exclude:* _LIST_
	The names of 1 to 1024 LUNs that *targets* leaves out, or of witnesses, which each job
	otherwise saves for *holdfast recover*. Default: none.

*to:* _TEXT_
	The destination: /DIRECTORY, USER@HOST:/DIRECTORY or ssh://USER@HOST:PORT/DIRECTORY. A remote
	directory may have only letters, digits, '.', '\_' and '-'. Each LUN gets a directory in
	it. Required.

*every:* _DURATION_
	The interval between backups, 1m to 52w. If the current interval has no backup yet, as
	after a downtime, it begins at once. Default: 1d.

*at:* _TEXT_
	The local time from which the intervals count. Weeks begin on Sunday. Default: 01:00.

*manual:* _SWITCH_
	Only *holdfast backup run* starts the job, as from a script that prepares the guests. It is
	not retried, but the status still expects a backup in each interval. Default: off.

*keep_last:* _NUMBER_
	How many of the newest versions are kept, 1 to 100. Default: 3.

*keep_hourly:* _NUMBER_
	For how many hours the last version is kept, 0 to 100. Default: 24 if every is below 1d,
	otherwise 0.

*keep_daily:* _NUMBER_
	The same for days, 0 to 100. Default: 7.

*keep_weekly:* _NUMBER_
	The same for weeks, 0 to 100. Default: 4.

*keep_monthly:* _NUMBER_
	The same for months, 0 to 100. Default: 0.

*bandwidth:* _SIZE_
	The most bytes that a backup sends in a second, 64K to 1T. Restores are not limited.
	Default: no limit.

*secrets:* _SWITCH_
	The configuration copy that each backup stores includes the secrets, shell commands, comments,
	and the API's tokens and key; never the SSH key. They are not encrypted (_docs/recovery.md_).
	Gateways with a shared configuration store no copy. Default: off.

# TCMU PLUGINS

Backend tcmu uses the plugins of tcmu-runner 1.5 or 1.6. Install the package tcmu-runner;
Holdfast needs neither its daemon nor its kernel module. For Ceph images use backend rbd, because
handler\_rbd does not lock out other servers.

Each plugin runs in a separate holdfast-tcmu process. A crash affects only one LUN (*crashed* in
*holdfast*(8)), and loses no acknowledged write or reservation. On a zoned disk, a retried write
fails if the first attempt had already advanced the write pointer.

## qcow2 images

An image must have a cluster size of at most 64K and must not use compression or encryption.
Internal snapshots are allowed only with *readonly*. A backing file must have the same virtual
size as the image. The daemon rejects other images, external data files and qcow version 1.

The daemon repairs reference counts left inconsistent by a crash.

An image may have a chain of up to 16 backing files, which *holdfast lun list* and
*holdfastd --check* display. Each backing file is read in the format, raw or qcow2, that its
overlay records (*qemu-img create -F*). If no format is recorded, the backing file is probed, and
rejected if it refers to another file. To record the format, run *qemu-img rebase -u -b* _FILE_ *-F*
_FORMAT_. Never record qcow2 for a file that a guest could have written as a raw disk.

A backing file must not be the backing store of another online LUN.

# RATE LIMITS

The QoS keys *iops*, *bandwidth* and *burst* can be set on LUNs and on hosts. A *bandwidth* is in bytes
per second; a unit that may mean bits, such as Mb, is refused. A command must satisfy
every limit that applies to it. Each host is guaranteed an equal share of a LUN's limit, whatever
its sessions and queue depth, and unused shares go to the other hosts.

A LUN's limit can be exceeded by one command per host, and a host's limit by one command per LUN.
Later commands make up for that.

Limits apply to commands that read, write, verify or unmap blocks. For UNMAP and for WRITE SAME
with zeroes, the number of backend operations counts, not the number of bytes. Flushes,
reservation commands, aborts, resets, commands such as INQUIRY, and all commands to a witness
LUN are never delayed.

An offloaded copy counts like the reads and writes that it replaces, on both LUNs. A reflink counts
like WRITE SAME with zeroes.

Heartbeats and lease renewals, such as those of sanlock, sbd and OCFS2, go before the session's other
queued commands. They count towards the limits, and get about half of the turns at most. Holdfast
recognises them as commands of up to 4 KiB that repeat a recent one or arrive among longer ones, and
as reads within 8 MiB of such a write. So the first renewal of a session may wait like other
commands.

When a host's queued commands would take more than about 15 seconds at the limit, further commands
get TASK SET FULL. The host then queues them itself, so they do not time out. QEMU's own initiator
has no timeout by default, so its commands all wait in the daemon. With hundreds of them its pings
wait, too, and it reconnects; the guest gets no error.

# EXAMPLES

A host with mutual CHAP, which a target admits through its group:

```
hosts:
  - name: hv1
    group: cluster1
    initiators: ["iqn.1991-05.com.microsoft:hv1.example.com"]
    auth: {user: hv1, secret_file: hv1.secret, mutual_user: san, mutual_secret_file: san1.secret}
targets:
  - name: iqn.2026-11.com.example:cluster1
    hosts: [cluster1]
    luns:
      - {lun: 0, name: csv1, path: /srv/csv1.img, size: 1T}
```

More examples are in _/usr/share/doc/holdfast/examples_.

# SEE ALSO

*holdfastd*(8), *holdfast*(8), *iscsiadm*(8), *sg_persist*(8)
