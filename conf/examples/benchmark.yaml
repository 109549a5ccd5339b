# SPDX-License-Identifier: Apache-2.0
# Measures the target without a disk: two LUNs are in memory, and one discards writes. Digests are off and the command window is large.
# All data is lost when the daemon ends.
#
# As it stands, this file admits nobody: 192.0.2.0/24 is reserved for documentation. Write 127.0.0.1 into `networks`.

state_dir: ./run
control: ./run/control.sock
log_level: warn

iscsi:
  header_digest: off
  data_digest: off
  max_outstanding_r2t: 16

limits:
  commands: 512
  buffers: 2G

portals:
  - {name: bench, listen: "127.0.0.1:3261"}

targets:
  - name: iqn.2026-11.com.example:bench
    networks: [192.0.2.0/24]
    luns:
      - {lun: 0, name: bench-mem0, backend: memory, size: 1G}
      - {lun: 1, name: bench-mem1, backend: memory, size: 1G, block_size: 4096}
      - {lun: 2, name: bench-null, backend: null, size: 1T}
