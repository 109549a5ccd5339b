# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced after lib.sh by scenarios in which guests run the shipped units under Debian's systemd.
#
#	systemd_begin			skips the scenario if the daemon cannot run in guests, and copies what they need
#	systemd_boot NODE COMMANDS	installs Holdfast in a booted guest, runs the commands, and starts systemd
#	systemd_start NODE		only starts systemd
#	systemd_says NODE COMMANDS	like guest_says, in the namespaces in which systemd is process 1
# shellcheck disable=SC2016,SC2034 # guests expand their commands; lib.sh reads the variables

systemd_begin() {
	HF_ROOT_KIND=systemd
	holdfast_share
}

systemd_boot() {
	package_install "$1" holdfast
	guest "$1" 'uname -n >/etc/hostname
		'"$2"'
		systemctl mask iscsid.socket {iscsid,open-iscsi,e2scrub_reap,ssh,systemd-{udevd,udev-trigger}}.service {getty,timers}.target'
	systemd_start "$1"
}

systemd_start() {
	guest "$1" 'mount -t cgroup2 none /sys/fs/cgroup
		container=other setsid unshare --pid --fork --mount-proc /lib/systemd/systemd --unit=multi-user.target --show-status=no &
		wait_for test -S /run/systemd/journal/stdout'
	systemd_says "$1" 'wait_for systemctl is-active multi-user.target
		setsid journalctl -f -n all -u holdfast -u holdfast-api -o short-monotonic >/hf/$HF_NAME/journal.log 2>&1 &' >/dev/null
}

systemd_says() {
	guest_says "$1" "nsenter -t \$(pgrep -xo systemd) -p -m -r -w bash -c $(printf %q ". /hf/guest-lib.sh; GUARD=$HF_GUARD; $2")"
}
