# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Sourced by lib.sh. Guests.
#
#	guest_boot NAME [ubd FILE]	boots a guest with an interface in each network. NAME is a
#				letter. FILE becomes its disk /dev/ubda. With `shared` in place of ubd
#				several guests can have it. `kernel WORD...` extends its command line
#	guest NAME COMMANDS	runs the commands in bash with guest-lib.sh. An error ends
#				them, and the scenario. HF_VERBOSE=1 shows their output
#	guest_says ...		like guest, but prints the output of the commands
#	guest_start NAME COMMANDS	starts them in the background
#	guest_wait NAME	waits for the last commands of guest_start, and prints their output
#	guests "NAME..." COMMANDS	runs them in all these guests at the same time
#	guest_kill NAME		cuts its power
#	guest_ends NAME TEXT	waits until it ends by itself, with TEXT on its console

declare -A HF_BACK=()

guest_boot() {
	local g=$1 mem=${HF_GUEST_MEMORY:-320M} nets=() f more=()
	hf_uml_make
	hf_root_make
	hf_guest_share "$g"
	for f in 1 2 3; do
		hf_guest_leg "$g" $f
		# Without gro=1 large writes hang.
		nets+=("vec$((f - 1)):transport=tap,ifname=$g-$f,mac=$HF_MAC,depth=128,gro=1")
	done
	case ${2:-} in
	ubd) more=("ubda=$3") ;;
	shared) more=("ubdac=$3") ;;
	kernel) more=("${@:3}") ;;
	esac
	echo $(($(cat "$HF_RUN/$g.console" 2>/dev/null | wc -c) + 1)) >"$HF_RUN/$g.booted"
	TMPDIR=$(hf_memory_dir) setsid taskset -c "$(hf_guest_cpu "$g")" setarch -R \
		ip netns exec "$HF_NS" env -C "$HF_UML" LD_LIBRARY_PATH=glibc LD_PRELOAD="$HF_TOOLS/uml-shim.so" \
		./linux.uml mem="$mem" umid="$g" uml_dir="$HF_RUN/uml/" \
		con=null con0=null,fd:1 con1=null ssl=null rootfstype=hostfs rootflags="$HF_ROOT" \
		ro init=/hf-boot loglevel=5 "${nets[@]}" HF_NAME="$g" \
		HF_SHARE="$HF_RUN/share" HF_MODULES="$HF_UML/modules" HF_ADDRS="$(hf_guest_addrs "$g")" "${more[@]}" \
		>>"$HF_RUN/$g.console" 2>&1 </dev/null &
	hf_proc_note "guest-$g" $!
	disown		# so that bash prints nothing when the guest is killed
	hf_wait hf_guest_up_or_gone "$g" $! || fail "guest $g does not boot"
	[ -e "$HF_RUN/share/$g/up" ] && return
	grep -q 'system call numbers\.\.\.OK' "$HF_RUN/$g.console" ||
		skip "this host does not allow User-Mode Linux to trace its processes"
	fail "guest $g died while booting"
}

# hf_guest_cpu NAME: prints the processor for a guest. The kernel of User-Mode Linux and its processes take turns at each system call,
# and that costs much less if neither has to wake another processor. The guests of a scenario get the processors in turn.
hf_guest_cpu() {
	local range cpus=()
	for range in $(sed -n 's/^Cpus_allowed_list://p' /proc/self/status | tr , ' '); do
		mapfile -t -O ${#cpus[@]} cpus < <(seq "${range%-*}" "${range#*-}")
	done
	echo "${cpus[($(hf_guest_host "$1") + $$) % ${#cpus[@]}]}"
}

# hf_guest_share NAME: prepares the directory that the guest shares with the host.
hf_guest_share() {
	rm -rf "$HF_RUN/share/$1"
	mkdir -p "$HF_RUN/share/$1"
	cp "$HF_DIR/guest-init" "$HF_DIR/guest-lib.sh" "$HF_TOOLS/stamp-dev" "$HF_TOOLS/fenced" \
		"$HF_RUN/share/"
	echo 0 >"$HF_RUN/$1.jobs"
}

# Prints the last byte of a guest's addresses: 11 for a, 12 for b.
hf_guest_host() {
	echo $((10 + $(printf %d "'$1") - $(printf %d "'a") + 1))
}

hf_guest_addrs() {
	local host
	host=$(hf_guest_host "$1")
	echo "10.77.1.$host/24,10.77.2.$host/24,10.77.3.$host/24"
}

# hf_guest_leg NAME NETWORK: makes a tap for the guest. Sets HF_MAC to the guest's MAC address there.
hf_guest_leg() {
	local host
	host=$(hf_guest_host "$1")
	ip -n "$HF_NS" link show "$1-$2" >/dev/null 2>&1 || hf_tap_make "$1-$2" "fabric$2"
	HF_MAC=$(printf '02:77:00:00:0%d:%02x' "$2" "$host")
	# Without this an ARP request from before the boot can fail after it.
	[ "$2" = 3 ] || ip -n "$HF_NS" neigh replace "10.77.$2.$host" lladdr "$HF_MAC" \
		dev "fabric$2" nud permanent
}

hf_guest_up_or_gone() {
	[ -e "$HF_RUN/share/$1/up" ] || hf_gone "$2"
}

hf_tap_make() {
	ip -n "$HF_NS" tuntap add dev "$1" mode tap
	ip -n "$HF_NS" link set "$1" master "$2" up
}

guest() {
	if [ "${HF_VERBOSE:-0}" = 1 ]; then
		guest_says "$@" >&2
	else
		guest_says "$@" >/dev/null
	fi
}

guest_says() {
	local g=$1
	shift
	hf_job_start "$g" "$*"
	hf_job_wait "$g" "$(hf_job_last "$g")"
}

guest_start() {
	hf_job_start "$1" "$2"
	HF_BACK[$1]=$(hf_job_last "$1")
}

guest_wait() {
	hf_job_wait "$1" "${HF_BACK[$1]}"
}

guests() {
	local g
	for g in $1; do
		guest_start "$g" "$2"
	done
	for g in $1; do
		guest_wait "$g" >/dev/null
	done
}

hf_job_start() {
	local n=$(($(hf_job_last "$1") + 1))
	echo $n >"$HF_RUN/$1.jobs"
	printf 'IQN=%s PORTAL=%s ADDR=%s GUARD=%s\n%s\n' "$HF_IQN" "$HF_PORTAL" "$HF_ADDR" "$HF_GUARD" "$2" \
		>"$HF_RUN/share/$1/$n.sh"
	: >"$HF_RUN/share/$1/$n.go"
	[ ! -e "$HF_RUN/qemu/$1.host" ] || hf_port_send "$1" $n
}

# The number is in a file, because $(guest_says ...) runs in a subshell.
hf_job_last() {
	cat "$HF_RUN/$1.jobs"
}

hf_job_wait() {
	local base=$HF_RUN/share/$1/$2
	# Longer than a wait in the job, which tells more.
	HF_GUARD=$((2 * HF_GUARD)) hf_wait hf_job_ended "$1" "$base" ||
		fail "guest $1: a job hangs: $(head -c 300 "$base.sh")"
	[ -s "$base.rc" ] || fail "guest $1 died"
	cat "$base.out"
	[ "$(cat "$base.rc")" = 0 ] && return
	echo "guest $1: job ${base##*/} ended with status $(cat "$base.rc"): $(tail -n 5 "$base.out")" >&2
	return 1
}

hf_job_ended() {
	[ -s "$2.rc" ] || hf_guest_gone "$1"
}

hf_guest_gone() {
	local pid
	{ read -r pid _ <"$HF_RUN/procs/guest-$1"; } 2>/dev/null || return 0
	hf_gone "$pid"
}

guest_kill() {
	hf_proc_kill "$HF_RUN/procs/guest-$1"
}

guest_ends() {
	HF_NAP=0.2 hf_wait hf_guest_says "$1" "$2" || fail "guest $1: no '$2' on its console"
	# After a reset the guest boots once more, and guest-init ends it. Sometimes User-Mode Linux hangs
	# during that restart, so kill it.
	HF_GUARD=5 hf_wait hf_guest_gone "$1" || :
	hf_proc_kill "$HF_RUN/procs/guest-$1"
}

# hf_guest_says NAME TEXT: whether TEXT is on its console since the last boot.
hf_guest_says() {
	tail -c "+$(cat "$HF_RUN/$1.booted")" "$HF_RUN/$1.console" | grep -aq "$2"
}

# guest_runs NAME: checks that it has neither ended nor reset itself.
guest_runs() {
	! hf_guest_gone "$1" || fail "guest $1 has ended"
	! hf_guest_says "$1" 'sysrq: Resetting\|Initiating system reboot' || fail "guest $1 was reset"
}

# fence VICTIM BY DEVICE COMMANDS: tests fencing. Both guests write to the device (64M): BY to the first
# 16M, VICTIM to 4M from 32M on. BY runs the commands, which fence VICTIM, and overwrites its blocks.
# From then on every write of VICTIM must fail, no write of BY may fail, and the data of BY must stay.
# Scenarios that fence in another way use the steps:
#
#	fence_writers VICTIM BY DEVICE [N M [MS]]	starts the writers, and waits until they write: N threads in
#				VICTIM (16), M in BY (4). MS: rest after each write of BY and each failed one of VICTIM
#	fence_mark BY DEVICE		call when VICTIM is fenced: BY overwrites its blocks
#	fence_check VICTIM BY DEVICE [AIM]	lets both write some more, stops them and checks the rules above.
#				Reports the longest write of VICTIM (aim: 2 s, or AIM ms), and with AIM
#				the longest pause of BY
fence() {
	fence_writers "$1" "$2" "$3" 16 4 10
	guest "$2" "$4"
	fence_mark "$2" "$3"
	fence_check "$1" "$2" "$3"
}

fence_writers() {
	guest "$2" "rm -f /tmp/stop-fence /tmp/ledger; head -c 4M /dev/zero | tr '\\0' $2 >/tmp/mark
		dd if=/dev/zero of=$3 bs=1M count=16 oflag=direct"
	guest "$1" 'rm -f /tmp/stop-fence'
	guest_start "$2" "background; /hf/stamp-dev ${6:+-w $6} run $3 /tmp/ledger fua,flush ${5:-4} 3600 /tmp/stop-fence"
	guest_start "$1" "background; /hf/fenced $3 32 4 ${4:-16} 3600 /tmp/stop-fence ${6:-}"
	guest "$1" "writes_wait $3 100"
	guest "$2" "writes_wait $3 100"
}

fence_mark() {
	guest "$1" "dd if=/tmp/mark of=$2 seek=8 bs=4M oflag=direct"
}

fence_check() {
	local victim=$1 by=$2 dev=$3 said
	guest "$victim" "writes_wait $dev 100; touch /tmp/stop-fence"
	guest "$by" "writes_wait $dev 100; touch /tmp/stop-fence"
	said=$(guest_wait "$victim")
	say "$victim: $said"
	[[ $said =~ ^([0-9]+)\ writes,\ ([0-9]+)\ failed,\ 0\ succeeded.*longest\ ([0-9]+)\ ms ]] ||
		fail "$victim was fenced: $said"
	[ "${BASH_REMATCH[1]}" -gt 50 ] && [ "${BASH_REMATCH[2]}" -gt 50 ] ||
		fail "too few writes to prove anything"
	timed "longest write of a fenced host" "${BASH_REMATCH[3]}" "${4:-2000}"
	said=$(guest_wait "$by")
	say "$by: $said"
	[[ $said =~ pause\ ([0-9]+) ]]
	[ $# -lt 4 ] || timed "longest pause of the host that fences" "${BASH_REMATCH[1]}" "$4"
	guest "$by" "/hf/stamp-dev check $dev /tmp/ledger
		dd if=$dev skip=8 bs=4M count=1 iflag=direct | cmp - /tmp/mark"
}

# Prints a directory for the guests' memory, which is a file. It needs 1 GB and must allow execution.
hf_memory_dir() {
	local d
	if ! [ -s "$HF_RUN/memory" ]; then
		for d in /dev/shm "$HF_RUN"; do
			d=$(mktemp -d "$d/hf-mem.XXXXXX") || continue
			[ "$(df --output=avail -k "$d" | tail -n 1)" -gt 1000000 ] &&
				printf '#!/bin/sh\n' >"$d/x" && chmod +x "$d/x" && "$d/x" 2>/dev/null && break
			rm -rf "$d"
		done
		echo "$d" >"$HF_RUN/memory"
	fi
	cat "$HF_RUN/memory"
}

# bundle PROGRAM: copies a program of the host with its libraries to /hf/NAME in the guests. Start it
# there with /hf/NAME/run.
bundle() {
	local dir lib
	dir=$HF_RUN/share/$(basename "$1")
	mkdir -p "$dir/lib"
	cp "$1" "$dir/program"
	for lib in $(ldd "$1" | grep -o '/[^ ]*'); do
		cp -L "$lib" "$dir/lib/"
	done
	cat >"$dir/run" <<-'EOF'
		#!/bin/sh
		d=${0%/run}
		exec "$d"/lib/ld-linux*.so* --library-path "$d/lib" "$d/program" "$@"
	EOF
	chmod +x "$dir/run"
}

# package_share NAME...: copies these Debian packages to /hf/NAME.deb in the guests.
package_share() {
	local name deb
	for name; do
		deb=$(echo "$HF_BUILD/package/deb/$name"_*.deb)
		[ "$deb" -nt "$HF_DAEMON" ] || fail "no package $name of this build (make test-packages builds it)"
		cp "$deb" "$HF_RUN/share/$name.deb"
	done
}

# holdfast_share: shares the package holdfast, and the libraries that its programs have on the host.
holdfast_share() {
	[ "$HF_TARGET" = holdfast ] || skip "needs holdfastd as the target"
	package_share holdfast
	mkdir -p "$HF_RUN/share/lib"
	ldd "$HF_BUILD"/holdfast{,d,-api} | sed -n 's/.*=> \([^ ]*\).*/\1/p' | sort -u | xargs cp -Lt "$HF_RUN/share/lib"
}

# package_install NODE NAME: installs a shared package in a guest. There is no mirror, so libraries that the guest lacks come from
# holdfast_share. The manual is left out, because a guest keeps its files in memory.
package_install() {
	guest "$1" "[ ! -d /hf/lib ] || cp -n /hf/lib/* /usr/lib/x86_64-linux-gnu/ || :
		dpkg --force-depends --no-triggers --path-exclude='/usr/share/doc/*' --path-exclude='/usr/share/man/*' -i /hf/$2.deb"
}

# guide GUIDE BLOCK: prints the commands of a block in docs/GUIDE.md. Scenarios run the commands that a guide
# shows, with the guests' initiator and device names in place of those of real hosts. The lint checks that a scenario runs each block.
guide() {
	local example=iqn.2026-11.com.example small='s/\(--disk [a-z0-9]*\)=[0-9]*[GT]/\1=256M/g' names=

	case $1 in
	hyper-v) names="s/--host hv1[^ ]* --host [^ ]*/$(printf -- "--host %s=$example:%s " a a b b c c)/" ;;
	kvm-pacemaker) names=$small ;;
	two-servers) names="s/kvm1=[^ ]*/c=$example:c/; s/kvm2=[^ ]*/d=$example:d/" ;;
	proxmox-libvirt | qemu-initiator | guest-reservations)
		names="$small; s,/dev/sdb,/dev/lun2,; s,/etc/chap-secret,$HF_RUN/disks/chap-secret,
			s/initiators=[^ ]*/&$(printf ",$example:%s" a b h1 h2)/"
		;;
	esac
	hf_manual commands "$1" "$2" | sed "$names" || fail "the guide $1 has no block $2"
}

# guide_shows GUIDE BLOCK [exact]: checks that standard input is the output that the guide shows for the block.
guide_shows() {
	hf_manual check "$@" || fail "the guide $1 shows other output for $2"
}

# with_options OPTIONS [--NAME]...: prints the command on standard input with these options, in place of those of these names.
with_options() {
	hf_manual options "$@" || fail "cannot give a guide's command the options $1"
}

hf_manual() {
	env -C "$HF_TOP" tests/commands/manual.py "$@"
}
