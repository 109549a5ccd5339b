# SPDX-License-Identifier: Apache-2.0
# A two-node Hyper-V cluster with two storage networks (MPIO) and mutual CHAP. The quorum has a target of its own, and so sessions of its
# own.
#
# Each network has its own portal group, so that Windows sees two target ports and MPIO two paths. The secrets are in files in this
# directory. These files must have mode 0600, and Windows accepts secrets of 12 to 16 bytes.
#
# As it stands, this file admits nobody: 192.0.2.0/24 is reserved for documentation. In each target, write your storage networks
# into `networks` and the names of your hosts into `initiators`.

data_dir: /srv/holdfast

portals:
  - {name: fabric-a, listen: "10.10.1.1:3260", group: 1}
  - {name: fabric-b, listen: "10.10.2.1:3260", group: 2}

discovery_auth: {user: node, secret_file: node.secret}

targets:
  - name: iqn.2026-11.com.example:hv-quorum
    alias: Hyper-V quorum
    initiators:
      - iqn.1991-05.com.microsoft:hv1.example.com
      - iqn.1991-05.com.microsoft:hv2.example.com
    auth: {user: node, secret_file: node.secret, mutual_user: array, mutual_secret_file: array.secret}
    networks: [192.0.2.0/24]
    luns:
      - {lun: 0, name: hv-quorum, type: witness, path: hv-quorum.img, size: 1G}

  - name: iqn.2026-11.com.example:hv-storage
    alias: Hyper-V storage
    initiators:
      - iqn.1991-05.com.microsoft:hv1.example.com
      - iqn.1991-05.com.microsoft:hv2.example.com
    auth: {user: node, secret_file: node.secret, mutual_user: array, mutual_secret_file: array.secret}
    networks: [192.0.2.0/24]
    luns:
      - {lun: 0, name: hv-csv, path: hv-csv.img, size: 1T}
      - {lun: 1, name: hv-dtc, path: hv-dtc.img, size: 200M}
      - {lun: 2, name: hv-sql, path: hv-sql.img, size: 500G}
