#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A path loses large packets, but small ones arrive. So logins, pings and path checks succeed, but data does
# not arrive. With the settings in docs/multipath.md I/O must go on, no write may be lost, and
# Holdfast must close dead connections.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/lib-multipath.sh"
. "$(dirname "$0")/lib-server.sh"
. "$(dirname "$0")/lib-trouble.sh"
hf_begin mtu
hf_linux_default 6.1

multipath_serve
multipath_boot a
trouble_ready a
guest a "$(guide multipath retries)"
guest a "$(guide multipath probing)"
in_net bash -c "$(guide multipath probing)"
multipath_login
expect "retries of the kernel" "$(guest_says a 'cat /sys/class/scsi_disk/*/max_retries' | xargs)" "1 1"

say "with tcp_mtu_probing on both sides, packets over 1200 bytes are lost on fabric 2: the path still works"
io_start a
trouble_large a 2 both 1200
dropped() { [ "$(trouble_counted a 2 "$1")" -gt 0 ]; }
for way in in out; do
	HF_NAP=0.5 hf_wait dropped $way || fail "nothing was lost $way of the host"
done
# More than path checks alone can send within HF_GUARD.
path_used a 2 1000
trouble_end a 2
io_end a "large packets lost, with probing" $HF_PATH_AIM

say "without it the path fails and returns repeatedly, until multipathd delays it or gets no priority for it"
guest a 'sysctl -w net.ipv4.tcp_mtu_probing=0'
in_net sysctl -qw net.ipv4.tcp_mtu_probing=0
# A connection keeps the packet size that it has found, so log in again.
guest a "$(guide multipath remove)"
paths a 1
guest a "$(guide multipath add)"
paths a 2
peer=$(path_session a 2 | cut -d' ' -f1)
io_start a
trouble_large a 2 both 1200
# The I/O has to end while the path is still bad.
hf_wait grep -q "event=close .*peer=$peer" "$HF_RUN/target.1.log" || fail "Holdfast kept the dead connection"
io_goes_on a
[ -z "${HF_FIGURES:-}" ] || sleep 60	# several failures, for the longest pause
said=$(guest_says a 'multipathd show paths raw format "%d %t %T, priority %p;"' | xargs)
say "paths: $said"
# Each of two attempts takes 2 + 3 s and a new login. A slow machine may need twice as long. Linux' default of six attempts takes 40 s.
io_end a "large packets lost, without probing" 30000

say "the network works again, and Holdfast has no leftovers"
trouble_end a 2
target_healthy
server_stop
say "done"
