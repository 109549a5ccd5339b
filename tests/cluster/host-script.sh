#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The script of `holdfast host script`, on a host with Debian's defaults for open-iscsi and multipath-tools.
# shellcheck source=/dev/null disable=SC2016
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-multipath.sh"
. "$HF_DIR/lib-server.sh"
hf_begin host-script

fetch() { server "$(guide multipath login)"; }
# refuses TEXT [OPTION]
refuses() { guest a "fails sh /hf/a.input ${2:-} >/tmp/said 2>&1; cat /tmp/said; grep -q '$1' /tmp/said"; }

multipath_serve
server 'holdfast secret set a --mutual --user target --generate'
fetch
guest_boot a
guest a 'cp /hf/systemctl /usr/bin/systemctl; /lib/systemd/systemd-udevd --daemon
	echo login_timeout=$GUARD noop_out_timeout=$GUARD >/etc/iscsi/holdfast.conf'

say "a new host: --check changes nothing, and neither does a second run"
refuses "Needed: add" --check
guest a 'fails iscsiadm -m node; fails pgrep -x multipathd'
deliver a
expect "a second run" "$(guest_says a 'sh /hf/a.input')" "This host is connected on all paths."
expect "recovery_tmo" "$(guest_says a "$(guide multipath recovery)" | xargs)" "5 5 5 5"

say "LUNs with the identities of tgt and LIO get the same settings"
server 'holdfast lun add data tgt size=8M vendor=IET; holdfast lun add data lio size=8M vendor=LIO-ORG'
deliver a
expect "maps" "$(guest_says a 'multipathd show maps raw format "%N %Q %F"' | uniq -c | xargs)" "4 2 60 chk immediate"
expect "paths" "$(guest_says a 'multipathd show paths raw format "%c %p"' | uniq -c | xargs)" "8 tur 50"

say "sessions that are locked out are a failure, and the advice repairs them"
server 'holdfast secret set a --generate'
server_stop
server 'sed -i /mutual_/d /etc/holdfast/holdfast.yaml'
server_start
fetch
guest a 'wait_for fails grep LOGGED_IN /sys/class/iscsi_session/*/state'
refuses "the session is down"
guest a 'iscsiadm -m node --logoutall=all'
deliver a

say "the host boots before the storage, and open-iscsi gives up"
guest a 'udevadm settle; iscsiadm -m node --logoutall=all
	iscsiadm -m node -o update -n node.session.initial_login_retry_max -v 0 -n "node.conn[0].timeo.login_timeout" -v 2'
server_stop
guest a 'fails iscsiadm -m node --loginall=automatic
	systemctl restart --no-block holdfast-login
	wait_for grep "Could not login" /hf/a/login.log'
server_start
guest a 'wait_for fails pgrep -f holdfast-login.sh'
expect "sessions" "$(guest_says a 'iscsiadm -m session | wc -l')" 4
refuses "Needed: set login_timeout initial_login_retry_max" --check
deliver a
say "done"
