# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced after lib.sh by scenarios in which guests are storage servers with the resource agent.
#
#	pair_begin		skips the scenario if the daemon cannot run in guests, and copies what they need
#	holdfast_install NODE	what `make install` would do there
#
# The other functions set up and watch the cluster of docs/two-servers.md. They need lib-pacemaker.sh.

pair_begin() {
	[ "$HF_TARGET" = holdfast ] || skip "needs holdfastd as the target"
	! grep -qE '__(asan|tsan)_init' "$HF_DAEMON" || skip "sanitizer builds do not run in a guest"
	bundle "$HF_DAEMON"
	bundle "$(dirname "$HF_DAEMON")/holdfast"
	cp "$HF_TOP/conf/ocf/server" "$HF_RUN/share/"
}

# The programs go where a package would put them, with the libraries that the guest does not have: each process that a guest starts
# takes it tens of milliseconds. There is no syslog, so what is piped into `logger -t TAG -p PRIORITY` goes to the share.
holdfast_install() {
	guest "$1" 'install -D /hf/server /usr/lib/ocf/resource.d/holdfast/server
		for program in holdfastd holdfast; do
			cp -n /hf/$program/lib/* /usr/lib/x86_64-linux-gnu/
			install /hf/$program/program /usr/sbin/$program
		done
		printf "#!/bin/sh\n[ \$# != 4 ] || exec cat >>/hf/$HF_NAME/syslog.log\n" >/usr/bin/logger
		chmod +x /usr/bin/logger'
	guest "$1" "$(guide two-servers directory)"
}

# cluster_install uses it. The transport knet takes a guest 6 s more when corosync starts.
# shellcheck disable=SC2034
cluster_changes="$(guide two-servers token)
	sed -i 's/transport: knet/transport: udpu/; /crypto_/d' /etc/corosync/corosync.conf"

# server_up NODE ubd|shared FILE: boots a server with this disk, ready for the cluster.
server_up() {
	cp "$HF_DIR/guest-fence" "$HF_DIR/guest-systemctl" "$HF_DIR/guest-cib.xml" "$HF_RUN/share/"
	guest_boot "$@"
	holdfast_install "$1"
	guest "$1" 'cp /hf/guest-systemctl /usr/bin/systemctl
		install /hf/guest-fence /usr/sbin/fence_guest
		mkdir -p /dev/disk/by-id
		ln -s /proc/self/fd /dev/fd
		ln -s /dev/ubda /dev/disk/by-id/wwn-0x5000c500a1b2c3d4'
}

# pair_form [DEVICE]: forms the cluster of a and b, with fencing and the group, which is stopped. DEVICE: the volume, if it is not the disk.
pair_form() {
	local resources
	resources=$(guide two-servers resources)
	[ $# = 0 ] || resources=${resources//\/dev\/disk\/by-id\/wwn-0x5000c500a1b2c3d4/$1}
	cluster_install a b
	logged a 'b is now member'
	guest a 'cibadmin --modify --allow-create --scope resources --xml-text "<resources>
		<primitive id=\"power\" class=\"stonith\" type=\"fence_guest\"><instance_attributes id=\"power-parameters\">
		<nvpair id=\"power-hosts\" name=\"pcmk_host_list\" value=\"a b\"/></instance_attributes><meta_attributes id=\"power-meta\">
		<nvpair id=\"power-stays\" name=\"resource-stickiness\" value=\"100\"/></meta_attributes></primitive></resources>"'
	guest a "$(guide two-servers delay)
		$resources"
}

# move_to NODE: prints the commands that move the service there.
move_to() {
	local move
	move=$(guide two-servers move)
	echo "${move/--node b/--node $1}"
}

# processor NODE own|shared: with `own` the guest need not share a processor with other tests, as a real server does not. For one guest
# at a time, and only while a pause is measured as a figure.
processor() {
	local pid policy=(--other --pid 0)
	[ -n "${HF_FIGURES:-}" ] || return 0
	[ "$2" = shared ] || policy=(--rr --pid 1)
	for pid in $(ps -o pid= -s "$(cut -d' ' -f1 "$HF_RUN/procs/guest-$1")"); do
		chrt --all-tasks "${policy[@]}" "$pid" 2>/dev/null || :
	done
}

# power_switch: does what the fence agents ask for. A server whose power is off asks for nothing.
power_switch() {
	local victim by
	for victim in a b; do
		[ -e "$HF_RUN/share/fence.$victim" ] || continue
		by=$(cat "$HF_RUN/share/fence.$victim")
		rm "$HF_RUN/share/fence.$victim"
		! hf_guest_gone "$by" || continue
		hf_guest_gone "$victim" || guest_kill "$victim"
		touch "$HF_RUN/share/fenced.$victim"
		say "$by fenced $victim"
	done
}

# one_fenced: waits until a fence agent has cut a server's power. Sets off to that server and on to the other one.
one_fenced() {
	local end=$((SECONDS + HF_GUARD))
	rm -f "$HF_RUN"/share/fenced.*
	until off=$(cd "$HF_RUN/share" && compgen -G "fenced.*"); do
		[ $SECONDS -lt $end ] || fail "no server was fenced"
		power_switch
		sleep 0.1
	done
	off=${off#fenced.}
	on=$([ "$off" = a ] && echo b || echo a)
}

# logged NODE TEXT: waits until Pacemaker has logged this on the server since its last boot. To ask Pacemaker would take a guest
# seconds.
logged() {
	local end=$((SECONDS + HF_GUARD))
	until grep -qF "$2" "$HF_RUN/share/$1/pacemaker.log"; do
		[ $SECONDS -lt $end ] || fail "$1: Pacemaker did not log '$2': $(guest_says "$1" 'crm_mon -1')"
		power_switch
		sleep 0.1
	done
}
serves() { logged "$1" "Result of start operation for address on $1: ok"; }
joined() { logged "$1" "Result of probe operation for address on $1: not running"; }
