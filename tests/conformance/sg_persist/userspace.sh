#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# run.sh against the daemon without a kernel initiator, and so without privileges: see sg_io.c. usage: userspace.sh BUILD SG_IO_LIBRARY
# shellcheck source=../../daemon/local_lib.sh disable=SC2034,SC2154
. "$(dirname "$0")/../../daemon/local_lib.sh"
need sg_persist sg_raw
here=tests/conformance/sg_persist

cat > "$D/a.yaml" <<END
state_dir: $D/state
control: $S
reactors: 2
$LIMITS
portals:
  - {name: a, listen: "127.0.0.1:${ports[0]}", group: 1}
  - {name: b, listen: "127.0.0.1:${ports[1]}", group: 2}
targets: [{name: "$IQN:pr", luns: [{lun: 0, name: pr, path: pr.img, size: 1M}]}]
END
set_up start "$D/a.yaml"
coproc SESSIONS { PYTHONPATH=tests/daemon exec python3 -B $here/sg_sessions.py "$IQN:pr" "$D/a" "${ports[0]}" "$IQN:a" "$D/b" "${ports[1]}" "$IQN:b"; }
nexus=$!
set_up read -r -u "${SESSIONS[0]}"
# LD_PRELOAD takes no path with a blank, which that of the build may have.
cp "$2" "$D/sg_io.so"
touch "$D/device"
preload="env LD_PRELOAD=$D/sg_io.so"
PASS_THROUGH=1 RUN_A="$preload SG_SOCKET=$D/a" RUN_B="$preload SG_SOCKET=$D/b" $here/run.sh "$D/device" "$D/device"
