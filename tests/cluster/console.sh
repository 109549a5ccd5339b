#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The web console on two servers with Pacemaker and DRBD: tests/console/pacemaker.py. It runs only on demand, after `make prepare-rest`.
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-pair.sh"
hf_begin console
hf_linux_default 6.1
HF_SERVER_ROOT=${HF_SERVER_ROOT:-full}
. "$HF_DIR/lib-drbd.sh"
hash chromium || skip "needs make prepare-rest"
[ -d "$HF_BUILD/console/source/dist" ] || skip "needs make prepare-rest"

replicas_boot 320
guest_kill c
replicas_init "$(guide two-servers init-drbd)"
redundant
HF_RUN=$HF_RUN "$HF_TOP/tests/console/run.sh" "$(realpath --relative-to="$HF_TOP" "$HF_BUILD")" bookworm pacemaker
