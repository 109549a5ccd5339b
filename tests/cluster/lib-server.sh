# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced by scenarios that run an administrator's commands on a storage server. The server is a set of namespaces with the
# target's addresses and its own /etc, /run, /var/lib and /srv (the scenario's disks). Its systemctl is a script that does the
# same as Debian's unit of tgt and our own. All its processes end with it. Its commands must not name files of the source tree,
# which may be under one of those directories.
#
#	server_boot		starts the server
#	server COMMANDS		runs them there in bash; an error ends the scenario
#	server_says COMMANDS	the same, but prints their output

server_boot() {
	case $(realpath "$HF_RUN") in
	/srv/* | /run/*) fail "the storage server cannot see $HF_RUN (expected a TMPDIR outside /srv and /run)" ;;
	esac
	mkdir -p "$HF_RUN"/{bin,overlay,run/build}
	cat >"$HF_RUN/bin/systemctl" <<-'EOF'
		#!/bin/bash
		ready() { for _ in $(seq 4800); do "$@" 2>/dev/null >&2 && return; sleep 0.05; done; return 1; }
		case "$*" in
		"start tgt")
			mkdir -p /run/tgtd
			setsid tgtd -f >>/run/tgtd.log 2>&1 &
			echo $! >/run/tgtd.pid
			ready tgtadm --op show --mode sys && tgtadm --op update --mode sys --name State -v offline &&
				tgt-admin -e -c /etc/tgt/targets.conf && tgtadm --op update --mode sys --name State -v ready ;;
		"stop tgt")
			tgtadm --op update --mode sys --name State -v offline
			tgt-admin --offline ALL
			tgt-admin --update ALL -c /dev/null -f
			tgtadm --op delete --mode system ;;
		"kill --signal=KILL tgt") kill -9 "$(cat /run/tgtd.pid)" ;;
		"start holdfast" | "enable --now holdfast")
			mkdir -p /run/holdfast /var/lib/holdfast
			setsid holdfastd --config /etc/holdfast/holdfast.yaml >/run/holdfastd.log 2>&1 &
			echo $! >/run/holdfastd.pid
			ready grep state=ready /run/holdfastd.log ;;
		"enable --now holdfast holdfast-api") "$0" start holdfast && "$0" start holdfast-api ;;
		"start holdfast-api")
			setsid holdfast-api >/run/holdfast-api.log 2>&1 &
			echo $! >/run/holdfast-api.pid
			ready grep event=api_ready /run/holdfast-api.log ;;
		"stop holdfast-api") kill -TERM "$(cat /run/holdfast-api.pid)" && ready sh -c '! ss -Hltn sport = 3261 | grep .' ;;
		"stop holdfast") kill -TERM "$(cat /run/holdfastd.pid)" ;;
		"daemon-reload" | "disable tgt" | "enable tgt" | "enable holdfast" | "disable holdfast") ;;
		*) echo "this systemctl does not support: $*" >&2; exit 1 ;;
		esac
	EOF
	chmod +x "$HF_RUN/bin/systemctl"
	# The loop in the last line is process 1 of the server's pid namespace. When it ends, all others end.
	in_net_start server unshare --mount --pid --fork --kill-child --mount-proc bash -c "
		set -e
		mount --bind '$HF_BUILD' '$HF_RUN/run/build'
		o='$HF_RUN/overlay'
		mount -t tmpfs tmpfs \$o
		for d in etc var/lib; do
			mkdir -p \$o/up/\$d \$o/work/\$d
			mount -t overlay -o lowerdir=/\$d,upperdir=\$o/up/\$d,workdir=\$o/work/\$d overlay /\$d
		done
		mount --rbind '$HF_RUN/run' /run
		mount --bind '$HF_RUN/disks' /srv
		mkdir -p /etc/holdfast
		touch '$HF_RUN/server.up'
		while :; do sleep 1000; done"
	# The other functions expect the socket and the log there.
	ln -s run/holdfast/control.sock "$HF_RUN/control.sock"
	ln -s run/holdfastd.log "$HF_RUN/target.1.log"
	hf_wait test -e "$HF_RUN/server.up" || fail "the storage server did not start"
	HF_SERVER_PID=$(cat "/proc/$(cut -d' ' -f1 "$HF_RUN/procs/server")/task/"*/children)
}

server() {
	server_says "$@" >"$HF_RUN/server.out"
}

server_says() {
	nsenter -t "${HF_SERVER_PID% }" -m -n -p env PATH="$HF_RUN/bin:/run/build:/usr/sbin:/usr/bin:/sbin:/bin" \
		bash -euo pipefail -c "$1"
}
