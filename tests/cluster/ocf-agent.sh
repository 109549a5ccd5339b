#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The resource agent ocf:holdfast:server in a guest without a cluster: guest-agent runs ocf-tester, starts that must be refused, a
# start while the only disk is locked, and a stop while a write hangs in the disk. two-servers.sh tests it under Pacemaker.
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-pair.sh"
hf_begin ocf-agent
hf_linux_default 6.1
pair_begin
cp "$HF_DIR/guest-agent" "$HF_TOP/tests/daemon/nexus.py" "$HF_RUN/share/"
cat >"$HF_RUN/share/holdfast.yaml" <<END
state_dir: /srv/holdfast/state
data_dir: /srv/holdfast/disks
portals:
  - {name: san, listen: "10.77.1.100:3260"}
targets:
  - name: $HF_IQN
    initiators: ["iqn.2026-11.com.example:c"]
    luns:
      - {lun: 1, name: csv1, path: csv1.img, size: 256M}
END
truncate -s 1G "$HF_RUN/volume.disk"
guest_boot a ubd "$HF_RUN/volume.disk"
holdfast_install a
said=$(guest_says a 'mkdir -p /srv/holdfast; bash /hf/guest-agent')
say "$(tail -n 1 <<<"$said")"
say "done"
