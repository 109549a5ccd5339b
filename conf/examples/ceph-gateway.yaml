# SPDX-License-Identifier: Apache-2.0
# One of several servers that serve the same disks from Ceph and take over from each other (docs/gateways.md).
# `holdfast init --cluster` needs no such file. This one is for gateways without a shared configuration.
#
# The file is the same on all of them, but for `gateway`, the addresses, and the groups: no two gateways may share one.
#
#	gw1   10.77.1.11, group 1   10.77.2.11, group 2
#	gw2   10.77.1.12, group 3   10.77.2.12, group 4
#
# As it stands, this file admits nobody: 192.0.2.0/24 is reserved for documentation. In each target, write your storage networks
# into `networks` and the names of your hosts into `initiators`.

cluster: {name: hv, gateway: gw1, pool: holdfast, user: holdfast}

portals:
  - {name: san-a, listen: "10.77.1.11:3260", group: 1}
  - {name: san-b, listen: "10.77.2.11:3260", group: 2}

targets:
  # No `portals` here: hosts reach these disks through all portals of all gateways.
  - name: iqn.2026-11.com.example:hv
    initiators: ["iqn.1991-05.com.microsoft:hv[12].example.com", "iqn.2026-11.com.example:kvm[12]"]
    networks: [192.0.2.0/24]
    luns:
      # The image is created if it does not exist.
      - {lun: 0, name: csv1, backend: rbd, pool: vms, image: csv1, user: holdfast, size: 10T}
      - {lun: 1, name: csv2, backend: rbd, pool: vms, image: csv2, user: holdfast, size: 10T}
