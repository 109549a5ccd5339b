#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# pair-alone.sh with Debian 13 and its Pacemaker 3 on the servers.
HF_SERVER_ROOT=debian13 exec "$(dirname "$0")/pair-alone.sh"
