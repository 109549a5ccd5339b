#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Runs tests/commands/soak.py with a Ceph cluster for its gateways.
#
#	tests/gateways/soak.sh BUILD [CLASS...]
# shellcheck disable=SC2154 # variables of lib.sh
# shellcheck source=/dev/null
. "$(dirname "$0")/../daemon/cli_lib.sh"
# shellcheck source=/dev/null
. tests/gateways/lib.sh

HF_CEPH_CONF=${ceph_conf} unshare --mount tests/commands/run.sh "${B}" soak "${@:2}"
