# SPDX-License-Identifier: Apache-2.0
# An example with every key of holdfast.yaml(5). Keys that are commented out show their default. Check a change with
#	holdfastd --config /etc/holdfast/holdfast.yaml --check
#
# As it stands, this file admits nobody: 192.0.2.0/24 is reserved for documentation. In each target, write your storage networks
# into `networks` and the names of your hosts into `initiators`.
#
# Sizes are bytes, or whole numbers with K, M, G or T (powers of 1024). on/off, true/false and yes/no mean the same.

# The directory for what must survive a restart: reservations, saved mode pages, journals.
state_dir: /var/lib/holdfast

# Where relative paths of LUNs start.
data_dir: /srv/holdfast                 # default: state_dir

# The socket that holdfast(8) connects to.
#control: /run/holdfast/control.sock

# Threads that serve initiators (0: one per core), threads for file I/O that may block (0: the daemon chooses), and how the event
# loops wait: auto, io_uring or epoll.
#reactors: 0
#workers: 0
#driver: auto

# How many microseconds a busy thread may look for more work before it sleeps. 0: never.
#poll_us: 50

# error, warn, info or debug.
#log_level: info

# What happens to registrations and reservations made without APTPL when the daemon starts again: always keeps them, standard
# removes them if the host was rebooted, as SPC-4 demands after a loss of power.
#pr_retain: always

# `holdfast import` writes "on" when it has left something out. Then `holdfastd --check` fails until you remove the line.
#import_incomplete: off

# What the target offers when an initiator logs in (RFC 7143 section 13).
#iscsi:
#  max_recv_data_segment_length: 256K
#  max_burst_length: 1M
#  first_burst_length: 256K
#  max_outstanding_r2t: 4
#  header_digest: allowed               # off, allowed, required
#  data_digest: allowed
#  initial_r2t: off
#  immediate_data: on

# Who may discover targets. Without this, everybody may. A secret file holds the secret on a single line and has mode 0600. You can
# write the secret here instead (key secret) if this file has mode 0600.
#discovery_auth:
#  user: discoverer
#  secret_file: /etc/holdfast/discovery.secret

# How much initiators may use.
#limits:
#  login_timeout: 30                    # seconds from connecting to the end of the login
#  logins: 256                          # connections that are logging in
#  sessions: 10240
#  commands: 128                        # of one session at once
#  lun_commands: 0                      # of one session on one LUN; 0: three quarters if the session uses several LUNs
#  buffers: 1G                          # data buffers of the whole daemon
#  nop_interval: 15                     # seconds of silence before the target pings a session
#  nop_timeout: 15                      # seconds to wait for the answer

# How the quorum disks of clusters are served.
#witness:
#  lane: on                             # a thread of their own, for targets that have only LUNs of type witness

# Metrics for Prometheus and a page for administrators over HTTP. Everybody who reaches this address can read them.
#metrics:
#  enabled: off
#  listen: 127.0.0.1:13260

# Several gateways serve the disks in Ceph together (docs/gateways.md).
#cluster:
#  name: hv
#  gateway: gw1                         # another one on each server
#  pool: holdfast
#  ceph_conf: /etc/ceph/ceph.conf
#  user: admin

# Where the daemon listens. Portals of the same group are one target port: give each network a group of its own.
portals:
  - name: san-a
    listen: 0.0.0.0:3260
    group: 1
#    address: 203.0.113.5:13260         # what discovery tells hosts behind NAT or a forwarded port; default: that of listen
#    networks: [192.0.2.0/24, "2001:db8::/64"]   # from where hosts may log in; default: any address
#  - {name: san-b, listen: "[2001:db8::1]:3260", group: 2, congestion: cubic} # default: the system's

# Hosts that targets can name, each with a secret of its own. A new host of a group needs nothing more than an item here.
#hosts:
#  - name: hv1
#    group: cluster1                    # default: none
#    initiators: ["iqn.1991-05.com.microsoft:hv1.example.com"]
#    auth:                              # default: that of the target
#      user: hv1
#      secret_file: hv1.secret
#    iops: 5000                         # the most reads and writes a second on all LUNs together; default: no limit
#    bandwidth: 200M                    # the most bytes a second; default: no limit
#    burst: 0                           # seconds, as for a LUN

targets:
  # Give the quorum disk a target of its own: then no load on the data disks can delay it.
  - name: iqn.2026-11.com.example:quorum
#    legacy_name: off                   # on: accept a name that is no valid iSCSI name, as tgt does
    alias: quorum of the first cluster  # default: none
    portals: [san-a]                    # default: all
#    hosts:                             # hosts and groups of the section above
#      - cluster1
#      - {name: backup, readonly: on, luns: [{name: quorum, lun: 5}]}   # default: all LUNs, with their own numbers
    initiators:                         # names or shell patterns; default: any, or none beside hosts
      - "iqn.1991-05.com.microsoft:hv1.example.com"
      - "iqn.2026-11.com.example:node[0-9]"
    networks: [192.0.2.0/24]            # default: any address
#    auth:                              # default: no authentication
#      user: node
#      secret_file: node.secret         # in the directory of this file
#      mutual_user: array
#      mutual_secret_file: array.secret
#      optional: off                    # on: initiators may skip CHAP, so the secret protects nothing
#      allow_short_secret: off          # on: accept secrets of less than 12 bytes, with a warning
    luns:
      - lun: 0                          # unique in the target
        name: quorum                    # unique in this file
        type: witness                   # default: data
        path: quorum.img                # in data_dir; created if it does not exist
        size: 500M

  - name: iqn.2026-11.com.example:cluster1
    initiators: ["iqn.1991-05.com.microsoft:hv1.example.com", "iqn.2026-11.com.example:node[0-9]"]
    networks: [192.0.2.0/24]
    luns:
      - lun: 0
        name: csv1
        path: /srv/csv1.img
        size: 1T                        # default: the size of the existing file
#        backend: file                  # file (also block devices), memory, null, rbd (Ceph), tcmu
#        handler: qcow                  # with backend: tcmu, a plugin of the package tcmu-runner; also file_optical, file_zbc
#        config: /srv/csv1.qcow2        # what the plugin opens, instead of path
#        backing_dir: /srv/templates    # with handler: qcow, where backing files may be, besides the image's directory
#        format: raw                    # the file is meant to be the disk, even if it looks like an image of another format
#        engine: auto                   # auto, io_uring, libaio, workers
#        direct: off                    # on: bypass the page cache
#        write_cache: on                # off for a witness
#        block_size: 512                # 512 or 4096
#        physical_block_size: 4096
#        readonly: off
#        uuid: 6ba7b810-9dad-41d1-80b4-00c04fd430c8   # WWN and serial derive from it; default: random, kept in state_dir
#        naa: 60000000000000000e00000000010001   # these five: for a disk that another target served before
#        serial: beaf11
#        t10_id: "00010001"
#        vendor: IET
#        product: VIRTUAL-DISK
#        reserve6: on                   # support RESERVE(6) and RELEASE(6); off for a witness
#        preallocate: off               # on for a witness
#        online: on                     # off: the disk is closed, and hosts are told that it is not ready
#        on_full: error                 # pause: hosts wait with their writes when the file system is full
#        iops: 5000                     # the most reads and writes a second; default: no limit
#        bandwidth: 200M                # the most bytes a second; default: no limit
#        burst: 0                       # seconds: what was not used of them in this time may be used later
#        pr_retain: always              # default: as above
#        filters: "delay:ms=50"         # for tests only

      - {lun: 1, name: scratch, backend: memory, size: 1G}
#      - lun: 2
#        name: vms
#        backend: rbd                   # an image in Ceph, for which librbd1 has to be installed
#        pool: rbd
#        namespace: cluster1            # default: none
#        image: vms                     # created if it does not exist and there is a size
#        ceph_conf: /etc/ceph/ceph.conf
#        user: holdfast                 # default: admin
