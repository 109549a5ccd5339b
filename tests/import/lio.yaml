# Made by 'holdfast import lio' from tests/import/lio.json
# This file contains secrets: it must have mode 0600.
# tests/import/lio.json: targets[3]: naa.5001405f0c0ffee0 is left out: its fabric is loopback, not iscsi
# tests/import/lio.json: hosts will see Holdfast's own product revision, port numbers and ALUA groups, and the backend's rotation rate and thin provisioning (UNMAP). Persistent reservations are not carried over

import_incomplete: on # remove this line when you have dealt with the remarks
discovery_auth:
  user: finder
  secret: who-is-there-sesame
  mutual_user: san2
  mutual_secret: it-is-me-sesame
portals:
  - name: portal1
    listen: "[::]:3260"
    group: 1
  - name: portal2
    listen: "10.77.1.1:3261"
    group: 1
hosts:
  - name: web1
    initiators: ["iqn.1994-05.com.redhat:web1"]
  - name: web2
    initiators: ["iqn.1994-05.com.redhat:web2"]
targets:
  # tests/import/lio.json: targets[0].tpgs[0].luns[1]: cannot ask the device for its physical block size: hosts will see 4096 bytes, unless you set physical_block_size
  # tests/import/lio.json: targets[0].tpgs[0].luns[1]: cannot ask the device whether it has a write cache: write_cache is off, which is safe. If hosts know one ('write back' in /sys/class/scsi_disk/*/cache_type), remove that line: it is faster
  # tests/import/lio.json: targets[0].tpgs[0].luns[2]: /backstores/ramdisk/swap is left out: its data is in the kernel's memory and ends with LIO: copy it to a file first
  # tests/import/lio.json: targets[0].tpgs[0].node_acls[2]: iqn.1991-05.com.microsoft:hv0.example.com is left out: it has no mapped LUN
  # tests/import/lio.json: targets[0].tpgs[0].portals[1]: Holdfast has no iSER: hosts must use TCP
  # tests/import/lio.json: targets[0].tpgs[1]: this portal group is disabled, so it is left out
  - name: "iqn.2003-01.org.linux-iscsi.san2.x8664:sn.cluster"
    portals: [portal1, portal2]
    initiators: ["iqn.1991-05.com.microsoft:hv1.example.com", "iqn.1991-05.com.microsoft:hv2.example.com"]
    auth:
      user: hyperv
      secret: open-sesame-123
      mutual_user: san2
      mutual_secret: yes-san2-sesame
    luns:
      - lun: 10
        name: csv1
        path: /nowhere/csv1.img
        physical_block_size: 512
        naa: "60014058d1b1c0e3f5a4a0c9c550c3f1"
        serial: "8d1b1c0e-3f5a-4a0c-9c55-0c3f1c2a7b61"
        t10_id: "csv1:8d1b1c0e-3f5a-4a0c-9c55-0c3f1c2a7b61"
        vendor: LIO-ORG
        product: csv1
        max_transfer: "8M"
        optimal_transfer: "8M"
      - lun: 11
        name: csv2
        path: /dev/disk/by-id/wwn-0x5000c500a1b2c3d4
        block_size: 4096
        write_cache: off
        naa: "6001405f00dface00010002000300000"
        serial: F00DFACE-0001-0002-0003-000000000004
        t10_id: "IBLOCK:F00DFACE-0001-0002-0003-000000000004"
        vendor: LIO-ORG
        product: IBLOCK
        max_transfer: "32M"
        readonly: on
  # tests/import/lio.json: targets[1].tpgs[0].luns[0]: cannot ask the device for its physical block size: hosts will see 4096 bytes, unless you set physical_block_size
  # tests/import/lio.json: targets[1].tpgs[0].luns[0]: cannot ask the device whether it has a write cache: write_cache is off, which is safe. If hosts know one ('write back' in /sys/class/scsi_disk/*/cache_type), remove that line: it is faster
  # tests/import/lio.json: targets[1].tpgs[0].luns[0]: emulate_pr: hosts can use persistent reservations now
  - name: "iqn.2003-01.org.linux-iscsi.san2.x8664:sn.iso"
    portals: [portal1]
    luns:
      - lun: 0
        name: iso
        path: /dev/vg0/iso
        write_cache: off
        readonly: on
        naa: "60014051501501501504150815015015"
        serial: "15015015-0150-4150-8150-150150150150"
        t10_id: "IBLOCK:15015015-0150-4150-8150-150150150150"
        vendor: LIO-ORG
        product: IBLOCK
        max_transfer: "32M"
  # tests/import/lio.json: targets[2].tpgs[0].luns[1]: /backstores/pscsi/tape is left out: it passes SCSI commands to a device. If that is a disk, make a backstore 'block' of it: hosts then see another identity
  - name: "iqn.2003-01.org.linux-iscsi.san2.x8664:sn.web"
    portals: [portal1]
    hosts:
      - name: web1
        luns:
          - name: shared
            lun: 0
      - name: web2
        luns:
          - name: shared
            lun: 0
            readonly: on
    luns:
      - lun: 0
        name: shared
        path: /nowhere/shared.img
        physical_block_size: 512
        write_cache: off
        naa: "60014051ce1ce1c00004000800000000"
        serial: "1ce1ce1c-0000-4000-8000-000000000001"
        t10_id: "shared:1ce1ce1c-0000-4000-8000-000000000001"
        vendor: LIO-ORG
        product: shared
        max_transfer: "8M"
        optimal_transfer: "8M"
      - lun: 2
        name: vm7
        backend: rbd
        pool: vms
        image: vm-7
        physical_block_size: 512
        write_cache: off
        naa: "60014057777777700004000800000000"
        serial: "77777777-0000-4000-8000-000000000000"
        t10_id: "77777777-0000-4000-8000-000000000000"
        vendor: LIO-ORG
        product: "TCMU device"
        max_transfer: "4M"
        optimal_transfer: "1M"
        max_unmap: "4G"
        max_write_same: "4G"
