#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# stores.sh on the kernel of Debian 13, with a reboot into that of Debian 12.
HF_KERNELS="trixie bookworm"
# shellcheck source=stores.sh
. "$(dirname "$0")/stores.sh"
