#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The store `backend: rbd` against a Ceph cluster of plain processes (ceph.sh): the contract of all stores, libiscsi's suite, verified
# load, daemons and an OSD that are killed, an OSD that hangs, and two servers that want one image.
#
#	tests/rbd/run.sh [BUILD]
. "$(dirname "$0")/../daemon/cli_lib.sh"
. tests/figure.sh
. tests/rbd/ceph.sh
shopt -s extglob
ports_claim 5
port=${ports[2]} port2=${ports[3]}
bench=$B/tests/bench/hf-bench second='' loader='' suite=''
C=$D/ceph
[ ! -w /dev/shm ] || C=$(mktemp -d /dev/shm/hf-rbd.XXXXXX)

leave() {
	[ -z "$second" ] || kill -9 "$second" 2> /dev/null
	[ -z "$loader" ] || kill -9 "$loader" 2> /dev/null
	[ -z "$suite" ] || kill "$suite" 2> /dev/null
	[ -z "$daemon" ] || kill -CONT "$daemon" 2> /dev/null
	ceph_down
	rm -rf "$C"
	cleanup
}
trap leave EXIT
trap 'exit 1' INT TERM HUP

for tool in ceph-mon ceph-osd ceph rbd "$bench" "$B/tests/rbd/test_rbd"; do
	have "$tool" || { echo "FAILED: no $tool (make prepare-ceph)"; failed=1; result; }
done
# Ceph takes no client for dead, unless a test asks for that.
ceph_watch_s=3600
ok "a cluster" ceph_up "$C" "${ports[4]}" || result
rbd() { command rbd -c "$ceph_conf" "$@" > "$out" 2> "$err"; rc=$?; return $rc; }

# ---- the store by itself ---------------------------------------------------------------------------
ok "prototypes are those of Ceph's headers" "${CC:-gcc}" -std=gnu23 -I. -Wall -Werror -fsyntax-only tests/rbd/headers.c
ok "an image without a lock" rbd create --size 8M --image-feature layering rbd/plain
ok "another image" rbd create --size 8M rbd/cached
ok "with a cache" rbd config image set rbd/cached rbd_cache true
timeout 600 "$B/tests/rbd/test_rbd" "$ceph_conf" > "$out" 2> "$err"
rc=$?
if [ $rc = 0 ] && [[ $(tail -n 1 "$out") =~ ([0-9]+)\ passed,\ 0\ failed ]]; then
	passed=$((passed + BASH_REMATCH[1]))
else
	ok "test_rbd" false
	grep -a FAIL "$out"
fi

# ---- the daemon ------------------------------------------------------------------------------------
image="backend: rbd, user: holdfast, ceph_conf: $ceph_conf"
cat > "$D/a.yaml" <<END
state_dir: $D/state
control: $S
reactors: 1
limits: {nop_interval: 3600, login_timeout: 3600}
portals: [{name: net, listen: "127.0.0.1:$port"}]
targets:
  - name: $IQN:ceph
    luns:
      - {lun: 0, name: vm, $image, image: vm, size: 256M}
      - {lun: 1, name: absent, $image, image: absent}
      - {lun: 2, name: grows, $image, image: grows}
      - {lun: 3, name: account, $image, image: account, size: 64M}
  - name: $IQN:local
    luns: [{lun: 0, name: local, backend: memory, size: 64M}]
  - name: $IQN:quorum
    luns: [{lun: 0, name: quorum, type: witness, path: quorum.img, size: 16M}]
END
# load TARGET NAME OPTIONS: runs until it has sent what the options ask for. Fails if a status is not GOOD or an answer is wrong.
load() {
	"$bench" -p "${at:-$port}" -t "$IQN:$1" --initiator "$IQN-$2" -T 600 --patience 120 "${@:3}" > "$out" 2> "$err"
	rc=$?
	[ $rc = 0 ] && [ "$(measured ios)" -ge 20 ]
}
# measured NAME: prints the integer part of a result of the last load.
measured() { sed -n "s/.* $1=\([0-9]*\).*/\1/p" "$out" | grep . || echo 0; }
# load_start NAME OPTIONS: a load on the image vm, until load_end, which fails as load does.
load_start() {
	"$bench" -p "$port" -t "$IQN:ceph" --initiator "$IQN-$1" -T 3600 -w 0 --patience 120 "${@:2}" > "$D/load" 2>&1 &
	loader=$!
	ok "a load runs" commands_go_on
}
load_end() {
	kill "$loader" 2> /dev/null
	wait "$loader"
	rc=$? loader=''
	cp "$D/load" "$out"
	return $rc
}
commands() { hf --json session list; jq_value '[.sessions[].commands] | add // 0' < "$out"; }
commands_above() { [ "$(commands)" -gt "$1" ]; }
# Waits until hosts have sent more commands than their queues hold, so that some were answered.
commands_go_on() { soon commands_above $(($(commands) + 500)); }
# A LUN that is ready is called slow for a minute after a stall.
state_is() {
	hf --json lun list
	jq_true --arg n "$1" --arg s "$2" '.luns[] | select(.name == $n) | .state | sub("slow"; "ready") == $s' < "$out"
}
size_is() { hf --json lun list; jq_true --arg n "$1" --argjson s "$2" '.luns[] | select(.name == $n) | .size == $s' < "$out"; }

rbd create --size 8M rbd/grows
ok "it starts" start "$D/a.yaml"
ok "an image that is missing is one LUN's problem" soon state_is absent absent
ok "and says so" logs 'there is no image rbd/absent (give a size to create it)'
ok "the others are served" soon state_is vm ready
ok "verified load" load ceph verify -V -r50 -q32 -n4 -c 3000
hf lun remove --dry-run grows
ok "removing a LUN leaves its image" grep -q 'grows is left as it is' "$out" "$err"
rbd resize --size 16M rbd/grows
ok "hosts see that an image has grown" soon size_is grows $((16 << 20))

# ---- lun show, resize and delete; the space of a pool ----------------------------------------------
does() { hf "$@" < /dev/null; [ $rc = 0 ]; }
refuses() { hf "${@:2}" < /dev/null; says 1 "$1"; } # TEXT ARGUMENT...
add() { does lun add "$IQN:ceph" "$1" backend=rbd user=holdfast ceph_conf="$ceph_conf" image="$1" size=8M; }
no_image() { rbd ls && ! grep -qx "$1" "$out"; }
ok "an image is created" add doomed
hf lun show doomed
ok "lun show names it" shows 'rbd/doomed'
ok "it grows by a size" does lun resize doomed +4M
rbd info --format json rbd/doomed
ok "in Ceph, too" json ".size == $((12 << 20))"
ok "an image that existed is not deleted" refuses "no record that Holdfast created" lun delete grows --force
rbd cp --no-progress rbd/doomed rbd/copy
ok "a copy is served" does lun add "$IQN:ceph" copy backend=rbd user=holdfast ceph_conf="$ceph_conf" image=copy
ok "but not deleted" refuses "no record that Holdfast created" lun delete copy --force
does lun remove copy --force
ok "a snapshot" does snapshot create doomed s
ok "and its clone" does snapshot clone doomed@s child --force
ok "which keeps the image" refuses "is a clone of it" lun delete doomed --force
ok "the clone is deleted" does lun delete child --force
ok "with its image" no_image child
ok "the LUN is renamed" does lun rename doomed old
ok "and taken offline" does lun offline old
watched() { rbd status --format json rbd/doomed && json ".watchers | length == $1"; }
exec 8> >(command rbd -c "$ceph_conf" watch rbd/doomed > /dev/null 2>&1)
ok "another client opens its image" soon watched 1
ok "which keeps it" refuses "another client has its image open" lun delete old --force
exec 8>&-
ok "that client ends" soon watched 0
ok "without that it is deleted" does lun delete old --force
ok "with its image and snapshot" no_image doomed
ok "its name is free" add doomed
ok "a LUN that is online is deleted" does lun delete doomed --force
ok "with its image" no_image doomed
request "{\"cmd\": \"lun space\", \"pool\": \"rbd\", \"user\": \"holdfast\", \"ceph_conf\": \"$ceph_conf\"}"
ok "without a manager, a pool has its LUNs but no space" json '.result | .total == 0 and .luns == 4'

# What was acknowledged survives a daemon that is killed, and the next one need not wait for Ceph to notice.
ok "the image is served" soon state_is account ready
ok "a program that keeps account" "${CC:-gcc}" -std=gnu23 -O1 -o "$D/stamp" tests/cluster/stamp-iscsi.c tests/cluster/stamp.c -liscsi
url=iscsi://127.0.0.1:$port/$IQN:ceph/3
"$D/stamp" run "$url" "$D/ledger" fua,flush 8 3600 > "$D/stamp.out" 2>&1 &
storm=$!
ok "it writes" commands_go_on
finish KILL
wait $storm
storm=''
since=$(now_ms)
ok "it starts after it was killed" start "$D/a.yaml"
ok "it has the image" soon state_is vm ready
figure "RBD: image served again after a kill" $(($(now_ms) - since)) ms max 6000
ok "the old client is fenced" logs "event=lun_taken lun=account"
ok "and its image is served" soon state_is account ready
ok "all acknowledged writes are there" "$D/stamp" check "$url" "$D/ledger"

# An OSD that dies and comes back: hosts wait, and nothing is lost.
load_start killed -V -r50 -q16 -n2
kill -9 "$osd_pid"
wait "$osd_pid" 2> /dev/null
osd_up
ok "hosts go on" commands_go_on
ok "an OSD that is killed costs no command and no data" load_end

# ---- a cluster that hangs --------------------------------------------------------------------------
load_start hung -V -r50 -q32 -n4
count=2000
[ -z "${HF_FIGURES:-}" ] || count=50000
ok "a local disk" load local before -r50 -q8 -n1 -c $count
before=$(measured iops)
kill -STOP "$osd_pid"
ok "the LUN says that it hangs" soon state_is vm hung
ok "so does the log, up to a second later" logs "event=lun_hung lun=vm"
ok "a local disk answers beside a hung cluster" load local beside -r50 -q8 -n1 -c $count
figure "RBD: IOPS of a local disk beside a hung cluster" $((100 * $(measured iops) / (before ? before : 1))) % min 50
ok "so does the witness" load quorum witness -r50 -q1 -n1 -c $((count / 10))
figure "RBD: longest latency of the witness beside a hung cluster" $(($(measured max) / 1000)) ms max 500
kill -CONT "$osd_pid"
ok "what waited ends well" load_end
ok "it says so" logs "event=lun_answers lun=vm"

# ---- two servers -----------------------------------------------------------------------------------
sed "s/:$port\"/:$port2\"/; s|$D/state|$D/state2|; s|$S|$D/second.sock|; /absent\|grows\|account/d" "$D/a.yaml" > "$D/b.yaml"
second_start() {
	: > "$D/log2"
	"$B/holdfastd" --config "$D/b.yaml" 2>> "$D/log2" &
	second=$!
}
second_end() {
	kill "$second"
	wait "$second"
	second=''
}
second_logs() { soon grep -q -- "$1" "$D/log2"; }
# For clients that open an image from now on.
watch_timeout() { timeout 120 ceph --admin-daemon "$C/osd.0.asok" config set osd_client_watch_timeout "$1" > "$out" 2> "$err"; }
second_start
ok "a second server waits for the image" second_logs 'event=lun_waiting lun=vm msg="the image rbd/vm is locked by another client'
ok "and the first one goes on" load ceph first -V -r50 -q8 -n1 -R 4M -c 500
second_end
finish TERM
ok "Ceph will take the first one for dead after 5 s" watch_timeout 5
ok "it starts again" start "$D/a.yaml"
ok "and has the image" soon state_is vm ready
load_start suspended -r0 -q32 -n1 -R 32M
kill -STOP "$daemon"
ok "but no other client" watch_timeout $ceph_watch_s

# libiscsi's suite runs beside what follows.
# Without the suite Unmap: it wants 256 single blocks freed by one command, and Holdfast ends an UNMAP after a second.
HF_BUILD=$B HF_BEDS=rbd HF_BED="rbd epoll {$image, image: suite, size: 1G} | - | 1 | \
	CompareAndWrite,Inquiry,Mandatory,Read10,ReadCapacity16,Write10,WriteSame10,WriteVerify10,iSCSITMF" \
	tests/conformance/iscsi-test-cu/run.sh > "$D/suite" 2>&1 &
suite=$!

second_start
ok "the second one gets the image when the first one is dead" second_logs 'event=lun target=[^ ]* lun=0 name=vm '
ok "it fences the first one" grep -q 'event=lun_taken lun=vm' "$D/log2"
at=$port2 ok "it writes" load ceph successor -F -b 1M -R 32M
sum() { command rbd -c "$ceph_conf" --no-progress export rbd/vm - 2> /dev/null | md5sum; }
was=$(sum)
kill -CONT "$daemon"
ok "the first one learns it" logs 'event=lun_fenced lun=vm'
ok "and waits in turn" logs 'event=lun_waiting lun=vm'
ok "nothing that it still had is written" [ "$(sum)" = "$was" ]
load_end
second_end
ok "it serves the image again when the second one has ended" soon state_is vm ready
ok "and hosts can use it" load ceph again -V -r50 -q8 -n1 -c 1000

# Reservations stay behind in the state directory of a server, and the image says so.
ports[0]=$port # where hosts_start connects to
hosts_start
ok "a host" told "open 1" open "$IQN:ceph" "$IQN:n1" 1
ok "has no unit attention left" soon told "status 00" ready 0 0
marked() { command rbd -c "$ceph_conf" image-meta get rbd/vm holdfast_mark; }
marked_anew() { [ "$(marked)" != "$mark" ]; }
mark=$(marked)
ok "registers" told "status 00" register 0 0 0x1234
ok "and reserves" told "status 00" reserve 0 0 0x1234 5
ok "the mark is updated in the background" soon marked_anew
{ kill "$nexus"; wait "$nexus"; } 2> /dev/null
nexus=''
finish TERM
"$B/holdfastd" --config "$D/b.yaml" --check > "$out" 2> "$err"
rc=$?
ok "--check on another server finds that" says 1 'no host would be served: the state file is an older copy'
second_start
ok "which does not serve the image without them" second_logs 'name=vm .*holdfast lun adopt vm'
second_end
ok "the first one starts" start "$D/a.yaml"
ok "and does" soon state_is vm ready
hf pr show vm
ok "and the host still has its reservation" grep -q 'registrant' "$out"

wait $suite
rc=$? suite=''
cp "$D/suite" "$out"
if [ $rc = 0 ] && [[ $(tail -n 1 "$out") =~ ([0-9]+)\ passed,\ 0\ failed ]]; then
	passed=$((passed + BASH_REMATCH[1]))
	grep -E '^[0-9]+ expected$' "$out"
else
	ok "libiscsi's suite" false
fi

# ---- the end beside a hung cluster, and what is missing -------------------------------------------------
kill -STOP "$osd_pid"
since=$(now_ms)
kill "$daemon"
ended() { ! kill -0 "$daemon" 2> /dev/null; }
ok "it ends although the cluster hangs" soon ended || kill -9 "$daemon"
figure "RBD: stop beside a hung cluster" $(($(now_ms) - since)) ms max 13000
wait "$daemon"
daemon=''
kill -CONT "$osd_pid"
sed "s/^mon_host.*/mon_host = v2:127.0.0.1:${ports[1]}/" "$ceph_conf" > "$D/nomon.conf"
sed -i "s|ceph_conf: $ceph_conf, image: absent|ceph_conf: $D/nomon.conf, image: absent|" "$D/a.yaml"
ok "it starts without a monitor" start "$D/a.yaml"
ok "which it says" logs 'name=absent .*no monitor answers'
ok "the others are served" soon state_is vm ready
ok "it ends" finish TERM
if [ "$(id -u)" = 0 ] && unshare -m true 2> /dev/null; then
	lib=$(ldconfig -p | sed -n 's/.*librados.so.2 .*=> //p' | head -n 1)
	# The daemon is the process that is started, as the last command of the shell replaces it.
	printf '#!/bin/sh\nmount --bind /dev/null "%s" && exec "%s" "$@"\n' "$(realpath "$lib")" "$(realpath "$B/holdfastd")" > "$D/nolib"
	chmod 755 "$D/nolib"
	mkdir -p "$D/build"
	printf '#!/bin/sh\nexec unshare -m "%s" "$@"\n' "$D/nolib" > "$D/build/holdfastd"
	chmod 755 "$D/build/holdfastd"
	B=$D/build ok "it starts without Ceph's library" start "$D/a.yaml"
	ok "and says what to install" logs 'name=vm .*librados.so.2.*install Ceph.s client libraries'
	ok "the others are served" soon state_is quorum ready
	ok "it ends" finish TERM
else
	skip "a missing library: needs root and a mount namespace"
fi
result
