#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Runs all scenarios, or those in ONLY=name[,name]. Prints a line for each, the output of those that
# failed, and at the end `N passed, N failed, N skipped`. The exit status is 1 if one failed.
#
#	HF_BUILD=DIR	build directory with the daemon
#	HF_JOBS=N	scenarios at the same time (default 2, because they mostly wait)
#	HF_LOGS=DIR	keep the output of each scenario there
#	HF_LONG=1	more rounds in two-servers, gateways, proxmox, migrate and migrate-kernel
#
# lib.sh has more variables.
set -u
jobs=${HF_JOBS:-2}
limit=1800			# seconds for one scenario: a guard against hangs
# Long ones come first.
all=(journey drbd pair pair-alone pair-convert third-vote two-servers stores stores-debian13 fua fua-debian13
	acceptance pacemaker_scsi pacemaker_mpath gateways gateways-migrate migrate-kernel proxmox proxmox-network proxmox-gateways
	shared-lvm host-sessions restore-vm sanlock mtu network ocfs2 gateways-alua gateways-systemd
	gateways-windows windows upgrade sbd multipath alua gfs2 powercut ocf-agent migrate-restart migrate mpathpersist moving moving-lio reloads
	ocfs2-restart pr-powercut snapshot lvm fence_mpath restart fence_scsi basic sg_persist errors snapshot-lvm stale-device thin-pool thin-volume
	backup-shares recover second-site replace live-move not-ready outdated gateways-outdated aborted-journal
	swapped-disks whole-drives initramfs mounts speed refused systemd host-script host-systemd libvirt qemu-img)

HF_BUILD=$(realpath -m "${HF_BUILD:-$(dirname "$0")/../../build}")
export HF_BUILD
logs=${HF_LOGS:+$(realpath -m "$HF_LOGS")}
[ -z "$logs" ] || export HF_LOGS=$logs
[ -z "${HF_FIGURES:-}" ] || HF_FIGURES=$(realpath -m "$HF_FIGURES")
cd "$(dirname "$0")" || exit
[ -z "${ONLY:-}" ] || IFS=', ' read -ra all <<<"$ONLY"

passed=0 failed=0 skipped=0
declare -A running=() started=()	# name of the scenario by pid; its start time by name
work=$(mktemp -d "${TMPDIR:-/tmp}/hf-run.XXXXXX")
export TMPDIR=$work

# leftovers [NAME]: ends processes and removes namespaces and files of a killed scenario, or of all.
leftovers() {
	local left
	for left in "$work"/hf-${1:-*}.*; do
		[ -d "$left/procs" ] && [ "${HF_KEEP:-0}" != 1 ] &&
			bash -c '. ./lib.sh; set +e; hf_cleanup "$1"; rm -rf "$1"' run "$left"
	done
}

end() {
	trap : INT TERM
	leftovers
	[ "${HF_KEEP:-0}" = 1 ] || rm -rf "$work"
}
trap end EXIT
trap '[ ${#running[@]} = 0 ] || { kill -TERM "${!running[@]}"; wait "${!running[@]}"; }; exit 1' INT TERM

# begin NAME SECONDS COMMAND...: starts a scenario and writes its output to NAME.out.
begin() {
	timeout -k 30 "$2" "${@:3}" >"$work/$1.out" 2>&1 </dev/null &
	running[$!]=$1
	started[$1]=$SECONDS
}

run() {
	if [ -x "$1.sh" ]; then
		begin "$1" "$limit" "./$1.sh"
	else
		begin "$1" 1 bash -c 'echo "FAIL: no such scenario"; exit 1'
	fi
}

# Waits until one of the running scenarios ends, and prints its result.
settle() {
	local pid name status=0 said
	wait -n -p pid "${!running[@]}" || status=$?
	name=${running[$pid]}
	unset "running[$pid]"
	case $status in
	0) passed=$((passed + 1)) said=ok ;;
	77) skipped=$((skipped + 1)) said="SKIP $(sed -n 's/^SKIP: //p' "$work/$name.out" | tail -n 1)" ;;
	124 | 137) failed=$((failed + 1)) said="FAILED: took longer than $limit s" ;;
	*) failed=$((failed + 1)) said="FAILED $(sed -n 's/^FAIL: //p' "$work/$name.out" | head -n 1)" ;;
	esac
	case $said in
	SKIP*) echo "SKIP cluster/$name: ${said#SKIP }" ;;
	*) printf 'cluster/%-15s %3d s  %s\n' "$name" $((SECONDS - started[$name])) "$said" ;;
	esac
	case $said in FAILED*) sed 's/^/    /' "$work/$name.out" ;; esac
	[ -z "$logs" ] || { mkdir -p "$logs" && cp "$work/$name.out" "$logs/"; }
	leftovers "$name"
}

# Fill the cache first, so that this time does not count for a scenario. A single scenario makes what it needs by itself.
if [ -z "${ONLY:-}" ]; then
	begin prepare $((2 * limit)) sh -c './prepare.sh && ./prepare.sh stores'
	wait "${!running[@]}" || { cat "$work/prepare.out"; exit 1; }
	running=()
fi

for name in "${all[@]}"; do
	while [ ${#running[@]} -ge "$jobs" ]; do
		settle
	done
	run "$name"
done
while [ ${#running[@]} != 0 ]; do
	settle
done
echo "$passed passed, $failed failed, $skipped skipped"
[ $failed = 0 ]
