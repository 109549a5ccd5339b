# Made by 'holdfast import tgt' from tests/import/tgt.conf
# This file contains secrets: it must have mode 0600.
# tests/import/tgt.conf:60: iqn.2014-03.com.example:san1.fast is left out: its driver is iser, not iscsi
# tests/import/tgt.conf: it does not say where tgtd listens. Compare 'portals:' with 'tgtadm --lld iscsi --op show --mode portal', and keep group 1
# tests/import/tgt.conf: LUN numbers, serials and NAA names are those that tgt gives when it starts with this file. If targets were changed since, compare them with 'tgtadm --lld iscsi --op show --mode target'
# tests/import/tgt.conf: hosts will see Holdfast's own product revision, ALUA, the backend's rotation rate and thin provisioning (UNMAP), serials without tgt's leading blanks, no controller at LUN 0, and no second NAA name (scsi-33...). Persistent reservations are not carried over
# Targets behind '#' are not served. Do what the lines above them say, then remove the '#'.

import_incomplete: on # remove this line when you have dealt with the remarks
discovery_auth:
  user: discover
  secret: Find-me-sesame
portals:
  - name: portal1
    listen: "[::]:3260"
    group: 1
targets:
  # tests/import/tgt.conf:27: hosts can still log in to iqn.2014-03.com.example:SAN1.Backup, but discovery shows the name in lower case: a host that discovers it again takes it for a second target
  # tests/import/tgt.conf:32: product_id has a character that tgt-admin does not pass on unchanged: write what the hosts see
  # tests/import/tgt.conf:28: LUN 4 gets another T10 name (/dev/disk/by-id/scsi-1...), because that begins with the vendor. Its NAA name (wwn-..., scsi-3...) stays
#  - name: "iqn.2014-03.com.example:san1.backup"
#    luns:
#      - lun: 1
#        name: scratch
#        path: /dev/vg0/scratch
#        direct: on
#        naa: "60000000000000000e00000000010001"
#        serial: beaf11
#        t10_id: "00010001"
#        vendor: IET
#        product: Scratch
#        max_transfer: "32M"
#      - lun: 4
#        name: backup
#        path: /dev/vg0/backup
#        naa: "600000000000bac0000d000000c0ffee"
#        serial: BACKUP0001
#        t10_id: isk-00c0ffee
#        vendor: Example
#        product: "Backup disk, lar"
#        max_transfer: "32M"
#      - lun: 7
#        name: archive
#        path: /dev/vg0/archive
#        block_size: 4096
#        readonly: on
#        naa: "60000000000000000e00000000010007"
#        serial: beaf17
#        t10_id: "00010007"
#        vendor: IET
#        product: VIRTUAL-DISK
#        max_transfer: "32M"
  # tests/import/tgt.conf:56: LUN 1: tgt-admin skips an image unless the whole target has 'bs-type rbd': check that hosts know this LUN, and its number
  # tests/import/tgt.conf:56: hosts know the image's object size as the physical block size, and will see 4096 bytes
  # tests/import/tgt.conf:56: LUN 1: hosts know a write cache, and will see none, because Ceph has stored each write when it ends
#  - name: "iqn.2014-03.com.example:san1.ceph"
#    luns:
#      - lun: 1
#        name: vm-7
#        backend: rbd
#        pool: rbd
#        image: vm-7
#        naa: "60000000000000000e00000000020001"
#        serial: beaf21
#        t10_id: "00020001"
#        vendor: IET
#        product: VIRTUAL-DISK
#        max_transfer: "32M"
  - name: "iqn.2014-03.com.example:san1.old-cluster"
    networks: ["10.77.1.0/24", "10.77.2.5"]
    luns:
      - lun: 1
        name: quorum
        path: /dev/vg0/quorum
        naa: "60000000000000000e00000000040001"
        serial: beaf41
        t10_id: "00040001"
        vendor: IET
        product: VIRTUAL-DISK
        max_transfer: "32M"
  # tests/import/tgt.d/10-more.conf:2: cannot ask the device for its physical block size: hosts will see 4096 bytes, unless you set physical_block_size
  # tests/import/tgt.d/10-more.conf:2: LUN 1: tgt takes vendor, product, serial and block size from the device: add them as initiators see them. docs/moving.md has a command that prints them
#  - name: "iqn.2014-03.com.example:san1.tape"
#    luns:
#      - lun: 1
#        name: sdc
#        path: /dev/sdc
#        naa: "60000000000000000e00000000140001"
#        t10_id: "00140001"
#        max_transfer: "32M"
  # tests/import/tgt.d/10-more.conf:8: another user. Holdfast has one user for each target: give all hosts of this target the same one
#  - name: "iqn.2014-03.com.example:san1.two-users"
#    auth:
#      user: anna
#      secret: anna-s-sesame
#    luns:
#      - lun: 1
#        name: shared
#        path: /nowhere/shared.img
#        naa: "60000000000000000e00000000150001"
#        serial: beaf211
#        t10_id: "00150001"
#        vendor: IET
#        product: VIRTUAL-DISK
#        max_transfer: "32M"
  # tests/import/tgt.conf:19: tgt lets all hosts in if there is no initiator-address. Holdfast lets in only those that initiator-name lists
  # tests/import/tgt.conf:14: none of its files is on this machine: the LUN numbers are right if all were there when tgt started
  - name: "iqn.2014-03.com.example:san1.vmstore"
    initiators: ["iqn.1994-05.com.redhat:kvm1", "iqn.1994-05.com.redhat:kvm2"]
    auth:
      user: kvm
      secret: "correct#horse-sesame"
      mutual_user: san1
      mutual_secret: "staple=sesame"
    luns:
      - lun: 1
        name: ISO-files
        path: "/nowhere/ISO files.img"
        write_cache: off
        naa: "60000000000000000e00000000160001"
        serial: beaf221
        t10_id: "00160001"
        vendor: IET
        product: VIRTUAL-DISK
        max_transfer: "32M"
      - lun: 2
        name: vm10
        path: /nowhere/vm10.img
        write_cache: off
        naa: "60000000000000000e00000000160002"
        serial: beaf222
        t10_id: "00160002"
        vendor: IET
        product: VIRTUAL-DISK
        max_transfer: "32M"
      - lun: 3
        name: vm2
        path: /nowhere/vm2.img
        write_cache: off
        naa: "60000000000000000e00000000160003"
        serial: beaf223
        t10_id: "00160003"
        vendor: IET
        product: VIRTUAL-DISK
        max_transfer: "32M"
