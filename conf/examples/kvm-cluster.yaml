# SPDX-License-Identifier: Apache-2.0
# A KVM cluster with Pacemaker: sbd on a small witness disk, fencing with persistent reservations (fence_scsi, fence_mpath), the images of
# the virtual machines on a shared volume, and one LUN for a single guest.
#
# Both storage networks carry IPv4 and IPv6. The two addresses of a network are in the same group, so they are one target port.
#
# As it stands, this file admits nobody: 192.0.2.0/24 is reserved for documentation. In each target, write your storage networks
# into `networks` and the names of your hosts into `initiators`.

data_dir: /srv/holdfast

portals:
  - {name: fabric-a, listen: "10.20.1.1:3260", group: 1}
  - {name: fabric-a6, listen: "[fd00:20:1::1]:3260", group: 1}
  - {name: fabric-b, listen: "10.20.2.1:3260", group: 2}
  - {name: fabric-b6, listen: "[fd00:20:2::1]:3260", group: 2}

targets:
  - name: iqn.2026-11.com.example:kvm-sbd
    initiators: ["iqn.2026-11.com.example:kvm[0-9]*"]
    networks: [192.0.2.0/24]
    luns:
      - {lun: 0, name: kvm-sbd, type: witness, path: kvm-sbd.img, size: 64M}

  - name: iqn.2026-11.com.example:kvm-storage
    initiators: ["iqn.2026-11.com.example:kvm[0-9]*"]
    networks: [192.0.2.0/24]
    luns:
      # For OCFS2, GFS2 or LVM with lvmlockd. All layers use 4 KiB blocks.
      - {lun: 0, name: kvm-images, path: kvm-images.img, size: 2T, block_size: 4096}
      # A block device of this server.
      - {lun: 1, name: kvm-db, path: /dev/vg0/kvm-db, size: 200G}
      # Installation media for all hosts.
      - {lun: 2, name: kvm-media, path: kvm-media.img, size: 50G}

  # libvirt attaches this LUN to a guest through QEMU's own initiator.
  - name: iqn.2026-11.com.example:kvm-guest7
    initiators: ["iqn.2026-11.com.example:guest7"]
    auth: {user: guest7, secret_file: /etc/holdfast/guest7.secret}
    portals: [fabric-a, fabric-b]
    networks: [192.0.2.0/24]
    luns:
      - {lun: 0, name: guest7-root, path: guest7-root.img, size: 40G}
