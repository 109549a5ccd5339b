#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# third-vote.sh with Debian 13 and its Pacemaker 3 on the servers.
HF_SERVER_ROOT=debian13 exec "$(dirname "$0")/third-vote.sh"
