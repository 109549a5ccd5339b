# SPDX-License-Identifier: Apache-2.0
# Example with every key of holdfast.yaml(5). Commented-out keys show their default or an example value. Validate changes with
#	holdfastd --config /etc/holdfast/holdfast.yaml --check
#
# Unedited, this file denies all logins, because 192.0.2.0/24 is reserved for documentation. In each target, enter your storage
# networks in `networks` and the IQNs of your hosts in `initiators`.
#
# Sizes are bytes, or whole numbers with K, M, G or T (powers of 1024). on/off, true/false and yes/no are equivalent.

# Directory for persistent state: reservations, LUN identities, saved mode pages, journals.
state_dir: /var/lib/holdfast

# Base directory for relative LUN paths.
data_dir: /srv/holdfast                 # default: state_dir

# Control socket for holdfast(8).
#control: /run/holdfast/control.sock

# The user that the daemon runs as; see USER in holdfastd(8). Default: the user that starts it.
#user: holdfast

# Number of event loop threads (0: one per core), number of threads for blocking file I/O (0: automatic), and whether
# reads of buffered files use io_uring: auto, io_uring or epoll (never).
#reactors: 0
#workers: 0
#driver: auto

# Microseconds for which a busy event loop polls for more work before it sleeps. 0 disables polling.
#poll_us: 50

# Send the data of large reads without a copy (MSG_ZEROCOPY), which saves CPU time.
#zero_copy: on

# error, warn, info or debug.
#log_level: info

# A command that runs when the health state changes.
#notify: logger -t holdfast "$HOLDFAST_SUMMARY"

# Mail or a webhook for the same. `holdfast notify set` writes this section, with the secrets password, webhook and heartbeat.
#notifications:
#  mail_to: [admin@example.com]
#  mail_from: holdfast@example.com
#  smtp: smtp://localhost
#  starttls: off
#  ca_file: /etc/ssl/certs/ca-certificates.crt

# Whether registrations and reservations made without APTPL survive a reboot of the server. "always" keeps them. "standard"
# removes them, as SPC-4 requires after a power loss. They always survive a restart of the daemon.
#pr_retain: always

# `holdfast import` sets this to on if it has omitted a target or LUN. `holdfastd --check` then fails until you remove the line.
#import_incomplete: off

# Parameters that the target offers during login negotiation (RFC 7143 section 13).
#iscsi:
#  max_recv_data_segment_length: 256K
#  max_burst_length: 1M
#  first_burst_length: 256K
#  max_outstanding_r2t: 4
#  header_digest: allowed               # off, allowed, required
#  data_digest: allowed
#  initial_r2t: off
#  immediate_data: on

# CHAP for discovery sessions; default: no authentication. A secret file contains the secret on one line and must have mode 0600.
# If this file has mode 0600, you can instead put the secret here, in the key `secret`.
#discovery_auth:
#  user: discoverer
#  secret_file: /etc/holdfast/discovery.secret

# Resource limits and timeouts.
#limits:
#  login_timeout: 30                    # seconds from connecting to the end of the login
#  logins: 256                          # concurrent logins
#  sessions: 10240
#  commands: 256                        # outstanding commands per session; default: 128, or 256 if it uses several LUNs
#  lun_commands: 0                      # per session and LUN; 0: the same as `commands`
#  buffers: 4G                          # total memory for data buffers; default: an eighth of the memory, 1G to 16G
#  nop_interval: 15                     # idle seconds before the target pings a session (NOP-In)
#  nop_timeout: 15                      # seconds to wait for the reply

# Witness (quorum) LUNs.
#witness:
#  lane: on                             # dedicated thread for targets that have only witness LUNs

# HTTP server for Prometheus metrics and the status page. It has no authentication.
#metrics:
#  enabled: off
#  listen: 127.0.0.1:13260

# HTTPS API through which platforms create and delete disks. It is a service of its own: see holdfast-api(8).
#api:
#  listen: 192.0.2.1:3261
#  certificate: /etc/holdfast/api.crt   # default: self-signed
#  key: /etc/holdfast/api.key
#  user: nobody                         # of the process that parses TLS and HTTP
#  rate: 200                            # requests per second and client address

# Failover between several gateways that export the same Ceph RBD images (docs/gateways.md).
#cluster:
#  name: hv
#  gateway: gw1                         # unique for each gateway
#  pool: holdfast
#  ceph_conf: /etc/ceph/ceph.conf
#  user: admin

# Listen addresses. A target portal group is one SCSI target port, so give each network its own group.
portals:
  - name: san-a
    listen: 0.0.0.0:3260
    group: 1
#    address: 203.0.113.5:13260         # address that discovery returns, for NAT or port forwarding; default: same as listen
#    networks: [192.0.2.0/24, "2001:db8::/64"]   # allowed source addresses; default: any address
#  - {name: san-b, listen: "[2001:db8::1]:3260", group: 2, congestion: cubic} # default: the system's

# Hosts, each with its own IQNs, CHAP secret and QoS limits. A new host gets access to every target that lists its group.
#hosts:
#  - name: hv1
#    group: cluster1                    # default: none
#    initiators: ["iqn.1991-05.com.microsoft:hv1.example.com"]
#    auth:                              # default: the target's auth
#      user: hv1
#      secret_file: hv1.secret
#    iops: 5000                         # QoS: maximum IOPS over all LUNs; default: no limit
#    bandwidth: 200M                    # QoS: maximum bytes per second; default: no limit
#    burst: 0                           # seconds, as for a LUN
#    script_networks: [192.0.2.0/24]    # its login script uses only the portals in these; default: all networks
#    sessions_per_path: 1               # 1 to 8; each session runs on one core, so fast networks need several

targets:
  # Give the quorum LUN its own target, so that load on the data LUNs cannot delay it.
  - name: iqn.2026-11.com.example:quorum
#    legacy_name: off                   # on: accept a name that is not a valid iSCSI name, as tgt does
    alias: quorum of the first cluster  # default: none
    portals: [san-a]                    # default: all
#    hosts:                             # ACL: hosts and groups from the hosts section above
#      - cluster1
#      - {name: backup, readonly: on, luns: [{name: quorum, lun: 5}]}   # default: all LUNs, with their own numbers
    initiators:                         # ACL: IQNs or shell patterns; without them and `hosts`, see holdfast.yaml(5)
      - "iqn.1991-05.com.microsoft:hv1.example.com"
      - "iqn.2026-11.com.example:node[0-9]"
    networks: [192.0.2.0/24]            # default: any address
#    auth:                              # default: no authentication
#      user: node
#      secret_file: node.secret         # relative to the directory of this file
#      previous_secret: an-older-secret # accepted, too, during a rotation
#      mutual_user: array
#      mutual_secret_file: array.secret
#      optional: off                    # on: initiators may skip CHAP, so the secret protects nothing
#      allow_short_secret: off          # on: accept secrets shorter than 12 bytes, with a warning
    luns:
      - lun: 0                          # unique in the target
        name: quorum                    # unique in this file
        type: witness                   # default: data
        path: quorum.img                # relative to data_dir; created if it does not exist
        size: 1G

  - name: iqn.2026-11.com.example:cluster1
    initiators: ["iqn.1991-05.com.microsoft:hv1.example.com", "iqn.2026-11.com.example:node[0-9]"]
    networks: [192.0.2.0/24]
    luns:
      - lun: 0
        name: csv1
        path: /srv/csv1.img
        size: 1T                        # default: the size of the existing file
#        backend: file                  # file (also block devices), memory, null, rbd (Ceph), tcmu, backup
#        handler: qcow                  # tcmu-runner plugin for backend tcmu: qcow, file_optical, file_zbc
#        config: /srv/csv1.qcow2        # image that the plugin opens; replaces path
#        backing_dir: /srv/templates    # handler qcow: directory allowed for backing files, besides that of the image
#        destination: /srv/backup       # backend backup, which `holdfast backup open` sets up: the directory of the backups,
#        version: csv1@20261201-010000  # the version that is served,
#        overlay: csv1-backup.overlay   # and the file for the host's writes
#        format: raw                    # do not warn if the file looks like a disk image in another format
#        data_offset: 16M               # set by init and lun add for a device with Holdfast's label
#        engine: auto                   # auto, io_uring, libaio, workers
#        direct: auto                   # on: bypass the page cache; off: use it
#        write_cache: on                # off for a witness
#        block_size: 512                # 512 or 4096
#        physical_block_size: 4096
#        readonly: off
#        uuid: 6ba7b810-9dad-41d1-80b4-00c04fd430c8   # determines the WWN and serial; default: a random UUID, stored in state_dir
#        naa: 60000000000000000e00000000010001   # naa to product: keep the identity of a LUN migrated from another target
#        serial: beaf11
#        t10_id: "00010001"
#        vendor: IET
#        product: VIRTUAL-DISK
#        max_transfer: 8M               # max_transfer to max_write_same: keep the limits that its hosts know
#        optimal_transfer: 8M
#        max_unmap: 4G
#        max_write_same: 4G
#        reserve6: on                   # support RESERVE(6) and RELEASE(6); off for a witness
#        copy_offload: on               # ODX and EXTENDED COPY; never for a witness
#        preallocate: off               # on for a witness
#        online: on                     # off: close the backing store; hosts get NOT READY
#        on_full: error                 # pause: when the file system is full, return BUSY so that hosts retry their writes
#        iops: 5000                     # QoS: maximum IOPS; default: no limit
#        bandwidth: 200M                # QoS: maximum bytes per second; default: no limit
#        burst: 0                       # seconds of unused iops and bandwidth that can be saved up for bursts
#        snapshots:                     # manual snapshots need none of these keys
#          every: 1h                    # default: no schedule
#          at: "22:30"                  # local time; default: aligned to UTC
#          keep: 24
#          group: sql                   # LUNs of one group get their snapshots at the same instant
#          dir: /srv/snapshots          # default: beside the file
#          reserve: 10                  # percent of the file system that snapshots leave free
#          before: /usr/local/bin/freeze-guests
#          after: /usr/local/bin/thaw-guests
#          create: /usr/local/bin/lvm-snapshot   # for LVM and ZFS; runs while writes are paused
#          delete: /usr/local/bin/lvm-snapshot-delete
#          timeout: 1m                  # of before, after and delete
#          max_pause: 5s                # of create
#        origin: template               # this LUN is a clone of that one
#        cloning: 5f3a9c1d2e4b6a70      # "holdfast snapshot clone" is still copying its data
#        pr_retain: always              # default: the global pr_retain
#        filters: "delay:ms=50"         # for tests only

      - {lun: 1, name: scratch, backend: memory, size: 1G}
#      - lun: 2
#        name: vms
#        backend: rbd                   # Ceph RBD image; needs the package librbd1
#        pool: rbd
#        namespace: cluster1            # default: none
#        image: vms                     # created if it does not exist and size is set
#        ceph_conf: /etc/ceph/ceph.conf
#        user: holdfast                 # default: admin

# Backup jobs; see docs/backups.md.
#backups:
#  - name: nightly
#    luns: [scratch]                    # at one instant
#    targets: [iqn.2026-11.com.example:cluster1]   # also all their LUNs, present and future
#    exclude: [csv1]                    # but not these
#    to: hfbackup@nas:/srv/backup       # or a directory on this server
#    every: 1d
#    at: "01:00"                        # local time
#    manual: off                        # on: only "holdfast backup run" starts it
#    keep_last: 3
#    keep_hourly: 0                     # default: 24 if every is below 1d
#    keep_daily: 7
#    keep_weekly: 4
#    keep_monthly: 0
#    secrets: off                       # on: the configuration copy there has the secrets
#    bandwidth: 100M                    # default: no limit
