#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# fua.sh on the kernel of Debian 13.
HF_KERNELS=trixie exec "$(dirname "$0")/fua.sh"
