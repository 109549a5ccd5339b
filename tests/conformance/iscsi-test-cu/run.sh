#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# libiscsi's conformance suite against the daemon, on several kinds of LUN and both drivers. Every test passes, or
# stands in `expected` with the clause that makes it not apply. That list can only shrink: a test in it that passes
# is a failure here, as is one that fails or is skipped without standing there, or that says nothing at all.
#
#	HF_BUILD	the build directory, after `make tools` (default: build)
#	HF_BEDS		names of beds to run (default: all)
#	HF_BED		another bed, a line as in beds()
#	HF_SUITE_LIMIT	seconds after which a suite counts as hung (default 600)
#	HF_KEEP		set: the temporary directory with all logs is kept
#
# Prints what is wrong, test by test, then `N expected` for those that `expected` lists, and as its last line
# `N passed, N failed, N skipped`. Exit status 0 if nothing failed.
set -u
here=$(cd "$(dirname "$0")" && pwd)
top=$(cd "$here/../../.." && pwd)
build=${HF_BUILD:-build}
suite_limit=${HF_SUITE_LIMIT:-600}
iqn=iqn.2026-11.com.example:conformance
user=0x7e57e4	# a name, although it looks like a number (RFC 7143 12.1.3)
secret=for-tests-only-16

[ "${build#/}" = "$build" ] && build=$top/$build

give_up() {
	echo "iscsi-test-cu: $*"
	echo "0 passed, 1 failed, 0 skipped"
	exit 1
}
command -v iscsi-test-cu >/dev/null || give_up "not installed (Debian: libiscsi-bin)"
holdfastd=$build/holdfastd
[ -x "$holdfastd" ] || give_up "no $holdfastd (make tools)"

# The lines of `expected` for this version of libiscsi.
version=$(pkg-config --modversion libiscsi) || give_up "no libiscsi (Debian: libiscsi-dev)"
expectations=$(sed -E "s/^${version%.*} //; /^[0-9]/d" "$here/expected")

# A bed is a LUN of a target of its own, on the daemon with one of the drivers:
#	name driver LUN-keys | login | paths | suites (all, or a list; a leading - leaves out)
# login is - or chap. The program offers HeaderDigest=None,CRC32C: the daemon on io_uring requires the latter.
# ExtendedCopy.Simple writes 2,048 blocks with one command, which on file-4k exceeds MAXIMUM TRANSFER LENGTH.
beds() {
	cat <<-'T'
	memory-epoll epoll {backend: memory, size: 1G} | - | 1 | -ReadOnly,WriteAtomic16,MultipathIO
	memory-uring io_uring {backend: memory, size: 30M, physical_block_size: 512, filters: "check:atomic=128K"} | chap | 2 | -ReadOnly
	file io_uring {path: file.img, size: 1G} | - | 1 | -ReadOnly,WriteAtomic16,MultipathIO
	file-epoll epoll {path: file-epoll.img, size: 1G} | - | 2 | CompareAndWrite,GetLBAStatus,OrWrite,Read10,Unmap,Verify10,Write10,WriteSame10,WriteSame16,WriteVerify10,MultipathIO,iSCSITMF
	file-4k io_uring {path: file4k.img, size: 1G, block_size: 4096} | - | 2 | -ReadOnly,WriteAtomic16,ExtendedCopy,PreventAllow,ReadDefectData10,ReadDefectData12,Reserve6,Sanitize,StartStopUnit,iSCSIcmdsn,iSCSIdatasn
	witness epoll {path: witness.img, size: 100M, type: witness} | - | 2 | CompareAndWrite,Inquiry,Mandatory,ModeSense6,MultipathIO,PrinReadKeys,PrinReportCapabilities,PrinServiceactionRange,ProutClear,ProutPreempt,ProutRegister,ProutReserve,Read10,Read16,ReadCapacity10,ReadCapacity16,ReportSupportedOpcodes,TestUnitReady,Verify10,Write10,Write16,WriteVerify10,iSCSITMF
	readonly epoll {backend: memory, size: 100M, readonly: on} | - | 1 | Inquiry,Mandatory,Prefetch10,Prefetch16,Read6,Read10,Read12,Read16,ReadCapacity10,ReadCapacity16,ReadOnly,ReportSupportedOpcodes,TestUnitReady,Verify10,Verify12,Verify16
	T
	[ -z "${HF_BED:-}" ] || echo "$HF_BED"
}

bed_wanted() {
	[ -z "${HF_BEDS:-}" ] || [[ " $HF_BEDS " == *" $1 "* ]]
}

tmp=$(mktemp -d "${TMPDIR:-/tmp}/hf-conformance.XXXXXX") || exit 1
[ -z "${HF_KEEP:-}" ] || echo "logs: $tmp"
pids=()
declare -A daemon

clean_up() {
	trap - EXIT
	for p in "${pids[@]}"; do
		children=$(pgrep -P "$p")
		# shellcheck disable=SC2086
		kill "$p" $children 2>/dev/null
	done
	for p in "${daemon[@]}"; do
		kill "$p" 2>/dev/null
	done
	wait 2>/dev/null
	[ -n "${HF_KEEP:-}" ] || rm -rf "$tmp"
}
trap clean_up EXIT
trap 'give_up "stopped after $SECONDS s"' INT TERM HUP

# ---- the daemons -----------------------------------------------------------------------------------------
. "$top/tests/ports.sh"
ports_claim 4
declare -A port=([epoll]=${ports[0]} [io_uring]=${ports[1]}) port2=([epoll]=${ports[2]} [io_uring]=${ports[3]})

# make_config DRIVER: two portals, each a group of its own; a target for each bed.
make_config() {
	local name driver keys login rest
	mkdir -p "$tmp/$1/data"
	cat <<-T
	state_dir: $tmp/$1
	data_dir: $tmp/$1/data
	control: $tmp/$1/control.sock
	reactors: 2
	driver: $1
	iscsi:
	  header_digest: $(if [ "$1" = io_uring ]; then echo required; else echo allowed; fi)
	portals:
	  - {name: a, listen: "127.0.0.1:${port[$1]}", group: 1}
	  - {name: b, listen: "127.0.0.1:${port2[$1]}", group: 2}
	targets:
	T
	beds | while read -r name driver rest; do
		[ "$driver" = "$1" ] || continue
		IFS='|' read -r keys login _ <<<"$rest"
		echo "  - name: $iqn-$name"
		[ "${login// /}" = chap ] && echo "    auth: {user: $user, secret: $secret}"
		echo "    luns:"
		echo "      - {lun: 0, name: $name, ${keys#\{}"
	done
}

# Whether it serves all its LUNs: one in Ceph takes longer than the daemon waits for.
serves() { [ "$(grep -c 'event=lun target=' "$tmp/$1.log")" -ge "$(grep -c 'lun: 0' "$tmp/$1.yaml")" ]; }

start() {	# start DRIVER
	local end=$((SECONDS + 120))
	(umask 077; make_config "$1" >"$tmp/$1.yaml")
	"$holdfastd" --config "$tmp/$1.yaml" >"$tmp/$1.log" 2>&1 &
	daemon[$1]=$!
	while kill -0 "${daemon[$1]}" 2>/dev/null && [ $SECONDS -lt $end ]; do
		grep -qs state=ready "$tmp/$1.log" && serves "$1" && return 0
		sleep 0.1
	done
	sed 's/^/    /' "$tmp/$1.log"
	return 1
}

# ---- the tests -------------------------------------------------------------------------------------------
all_tests=$(iscsi-test-cu -l)
all_suites=$(sed -n 's/^ALL\.\([^.]*\)$/\1/p' <<<"$all_tests")

suites_of() {
	local s
	for s in $all_suites; do
		case $1 in
		all)	echo "$s" ;;
		-*)	[[ ",${1#-}," == *",$s,"* ]] || echo "$s" ;;
		*)	[[ ",$1," == *",$s,"* ]] && echo "$s" ;;
		esac
	done
}

# names_of SUITE: what to run of it: all, but for a test that hangs.
hanging=$(awk '$2 == "hang" { print "ALL." $1 }' <<<"$expectations")
names_of() {
	[[ $hanging == *"ALL.$1."* ]] || { echo "ALL.$1"; return; }
	grep "^ALL\.$1\." <<<"$all_tests" | grep -vxF "$hanging" | paste -sd,
}

# run_bed NAME DRIVER LOGIN PATHS SUITES: what each suite printed to $tmp/NAME/SUITE. A process for each suite,
# since the program goes round in circles when one suite's hook is still in place at the start of the next.
run_bed() {
	local name=$1 at=${port[$2]} who='' url suite
	[ "$3" = chap ] && who="$user%$secret@"
	url=("iscsi://${who}127.0.0.1:$at/$iqn-$name/0")
	[ "$4" = 2 ] && url+=("iscsi://${who}127.0.0.1:${port2[$2]}/$iqn-$name/0")
	mkdir -p "$tmp/$name"
	for suite in $(suites_of "$5"); do
		timeout --foreground "$suite_limit" iscsi-test-cu --dataloss --allow-sanitize -t "$(names_of "$suite")" "${url[@]}" \
			>"$tmp/$name/$suite" 2>&1 </dev/null
		echo "exit status $?" >>"$tmp/$name/$suite"
	done
}

# Reads what suites printed; gives lines "Suite.Test pass|fail|skip why". The verdict is the word `passed` or `FAILED`
# at the start of a line or at the end of the test's own; in between are the test's words, indented.
verdicts() {
	awk '
	function verdict(v) {
		if (test == "")
			return
		if (v == "pass" && skipped)
			v = "skip"
		print suite "." test, v, (v == "pass" ? "" : why)
		if (v != "fail")
			test = ""
		failed = v == "fail"
	}
	FNR == 1 { flush(); suite = FILENAME; sub(/.*\//, "", suite) }
	function flush() { if (test != "" && !failed) print suite "." test, "fail", "no verdict (time limit, or it crashed)"; test = ""; failed = 0 }
	/^  Test: / {
		flush()
		test = $2
		skipped = 0
		why = ""
		sub(/^  Test: [^ ]+ \.\.\./, "")
	}
	/\[SKIPPED\]/ { skipped = 1 }
	/\[(SKIPPED|FAILED)\]/ && why == "" && !failed { why = $0; sub(/.*\[(SKIPPED|FAILED)\] */, "", why) }
	/^passed/ { verdict("pass") }
	/^FAILED/ { verdict("fail") }
	/^    [0-9]+\. / && failed { print suite "." test, "note", $0 }
	END { flush() }' "$@"
}

start epoll || give_up "holdfastd does not start (driver epoll)"
uring_wanted() {
	local name
	for name in $(beds | awk '$2 == "io_uring" { print $1 }'); do
		! bed_wanted "$name" || return 0
	done
	return 1
}
if uring_wanted && ! start io_uring; then
	grep -q 'io_uring' "$tmp/io_uring.log" || give_up "holdfastd does not start (driver io_uring)"
	echo "SKIP: the beds with io_uring, which this machine does not allow"
	HF_BEDS=$(beds | while read -r name driver _; do [ "$driver" != epoll ] || ! bed_wanted "$name" || echo -n "$name "; done)-
	skipped=1
	unset 'daemon[io_uring]'
fi

running=()
while read -r name driver rest; do
	bed_wanted "$name" || continue
	IFS='|' read -r _ login paths suites <<<"$rest"
	run_bed "$name" "$driver" "${login// /}" "${paths// /}" "${suites// /}" &
	running+=($!)
	pids+=($!)
done < <(beds)
for p in "${running[@]}"; do
	wait "$p"
done
pids=()

# ---- the results -----------------------------------------------------------------------------------------
passed=0 failed=0 expected=0

bad() {
	failed=$((failed + 1))
	echo "FAIL $*"
}

# expected: SUITE.TEST[@BED,BED] skip|hang|fail:LINE[,LINE] "clause and reason"
declare -A want used
while read -r test verdict reason; do
	case $test in ''|\#*) continue ;; esac
	case $verdict in skip|hang|fail:[0-9]*) ;; *) bad "expected: $test: '$verdict' is not skip, hang or fail:LINE"; continue ;; esac
	[[ $reason == \"*\" ]] || bad "expected: $test has no reason"
	if [ "$test" = "${test%@*}" ]; then
		want[$test]=$verdict
	else
		for b in $(tr , ' ' <<<"${test#*@}"); do
			want[${test%@*}@$b]=$verdict
		done
	fi
done <<<"$expectations"

while read -r name driver rest; do
	bed_wanted "$name" || continue
	IFS='|' read -r _ _ _ suites <<<"$rest"
	suites=$(tr -d ' ' <<<"$suites")
	verdicts "$tmp/$name"/* >"$tmp/$name.verdicts"
	declare -A got=() at=()
	while read -r test verdict why; do
		if [ "$verdict" = note ]; then
			[ "${got[$test]}" = bad ] && echo "     $why"
			[[ $why =~ :([0-9]+)\  ]] && at[$test]+=${at[$test]:+,}${BASH_REMATCH[1]}
			continue
		fi
		w=${want[$test@$name]:-${want[$test]:-pass}}
		used[$test]=1
		used[$test@$name]=1
		got[$test]=ok
		if [ "${w%:*}" != "$verdict" ]; then
			got[$test]=bad
			if [ "$verdict" = pass ]; then
				bad "$name $test passes: take it out of \`expected'"
			elif [ "$w" = pass ]; then
				bad "$name $test: $verdict: $why"
			else
				bad "$name $test: $verdict, but \`expected' says $w: $why"
			fi
		elif [ "$verdict" = pass ]; then
			passed=$((passed + 1))
		else
			expected=$((expected + 1))
		fi
	done <"$tmp/$name.verdicts"
	for test in "${!got[@]}"; do
		w=${want[$test@$name]:-${want[$test]:-pass}}
		[[ $w != fail:* || ${got[$test]} = bad || ${w#*:} = "${at[$test]:-}" ]] ||
			bad "$name $test: fails at line ${at[$test]:-none}, \`expected' says ${w#*:}"
	done
	# A test that was never begun has no verdict either.
	for suite in $(suites_of "$suites"); do
		for test in $(sed -n "s/^ALL\.\($suite\.[^.]*\)$/\1/p" <<<"$all_tests"); do
			[ -n "${got[$test]:-}" ] && continue
			[ "${want[$test]:-}" = hang ] && used[$test]=1 expected=$((expected + 1)) && continue
			bad "$name $test: it did not run: $(tail -n 2 "$tmp/$name/$suite" | tr '\n' ' ')"
		done
	done
done < <(beds)

if [ -z "${HF_BEDS:-}" ]; then
	for test in "${!want[@]}"; do
		[ -n "${used[$test]:-}" ] || bad "expected: $test: there is no such test"
	done
fi

# The daemons end in order, and said nothing that needs a look.
for d in "${!daemon[@]}"; do
	kill -TERM "${daemon[$d]}" 2>/dev/null
	timeout 60 tail -s 0.1 -f /dev/null --pid="${daemon[$d]}" || kill -KILL "${daemon[$d]}"
	wait "${daemon[$d]}"
	status=$?
	unset "daemon[$d]"
	if [ "$status" = 0 ]; then
		passed=$((passed + 1))
	else
		bad "holdfastd ($d) ended with status $status"
		tail -n 40 "$tmp/$d.log"
	fi
done

echo "$expected expected"
echo "$passed passed, $failed failed, ${skipped:-0} skipped"
[ "$failed" = 0 ]
