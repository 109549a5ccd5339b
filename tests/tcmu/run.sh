#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# LUNs that plugins of tcmu-runner provide, over iSCSI: what hosts and administrators see when a plugin or the daemon is killed.
# tests/unit/test_tcmu.c has what needs no host.
#
#	tests/tcmu/run.sh [BUILD]
. "$(dirname "$0")/../daemon/local_lib.sh"
URL=iscsi://127.0.0.1:${ports[0]}/$IQN:t

# A plugin that is not installed is a failure here, as `make check-full` installs it.
conf() { # LUNS
	cat > "$D/a.yaml" <<-END
		state_dir: $D/state
		control: $S
		$LIMITS
		reactors: 2
		portals: [{name: net, listen: "127.0.0.1:${ports[0]}"}]
		targets:
		  - name: $IQN:t
		    initiators: ["*"]
		    luns:
		$1
	END
}
check() { check_config "$D/a.yaml"; }
asks() { hf --json "${@:2}"; json "$1"; }	# FILTER COMMAND...
qio() { timeout 120 qemu-io -f raw "$URL/$1" "${@:2}" > "$out" 2>&1 && ! grep -q 'verification failed' "$out"; }	# LUN -c COMMAND...
sound() { qemu-img check "$1" > "$out" 2>&1; rc=$?; [ $rc = 0 ]; }
helper() { pgrep -f "holdfast-tcmu $1\$" -P "$daemon"; }	# LUN
gone() { ! kill -0 "$1" 2> /dev/null; }

# ---- the configuration ---------------------------------------------------------------------------
conf "      - {lun: 0, name: vm, backend: tcmu, handler: qcow, config: $D/vm.qcow2}"
check
ok "an image that does not exist" says 1 "config: $D/vm.qcow2: No such file or directory (expected"
yes | head -c 64M > "$D/golden.raw"
qemu-img create -q -f qcow2 -F raw -b "$D/golden.raw" "$D/vm.qcow2"
qemu-img create -q -f qcow2 "$D/other.qcow2" 64M
HOLDFAST_TCMU_PLUGINS=$D check
ok "no plugin: the package is named" says 1 "handler_qcow.so is not installed: install the package tcmu-runner"
conf "
      - {lun: 0, name: vm, backend: tcmu, handler: qcow, config: $D/vm.qcow2}
      - {lun: 1, name: memory, backend: memory, size: 16M}"
check
ok "all is well" [ $rc = 0 ]

# ---- a plugin that crashes -----------------------------------------------------------------------
ok "it starts" start "$D/a.yaml"
ok "the LUN is served with its size" asks '.luns[0] | .state == "ready" and .size == 67108864 and .backend == "tcmu"' lun list
ok "a host reads what the backing file has" qio 0 -c "read -P 0x79 -s 0 -l 1 1M 512"
"$B/holdfast" doctor --allow-writes --time-limit 600 --json "$URL/0" > "$out" 2> "$err"
rc=$?
# A command that took too long says nothing about the daemon.
faults() { jq -r '.checks[] | select(.verdict == "fail") | .name + ": " + .text' "$out" | grep -vE ' took [0-9]+ ms$'; }
ok "clusters can use it: holdfast doctor finds nothing wrong" eval 'jq_true ".checks != []" < "$out" && ! faults'
pid=$(helper vm)
ok "a host writes" qio 0 -c "write -P 7 1M 1M"
mv "$D/vm.qcow2" "$D/vm.away"	# so that it does not run again before anybody has looked
began=$SECONDS
kill -SEGV "$pid"
ok "others notice nothing" qio 1 -c "write -P 1 0 1M" -c "read -P 1 0 1M"
ok "status says so" soon asks '.troubles[0] | .name == "vm" and .state == "crashed"' status
mv "$D/vm.away" "$D/vm.qcow2"
qio 0 -c "read 1M 1M"
ok "hosts wait, for 10 s" [ $? = 0 -o $((SECONDS - began)) -ge 10 ]
ok "it is served again" soon asks '.troubles == []' status
ok "all is there" qio 0 -c "read -P 7 1M 1M" -c "write -P 8 3M 1M" -c "read -P 8 3M 1M"
ok "the log says why" logs 'event=lun_crashed lun=vm handler=qcow why="signal 11 (Segmentation fault)"'
ok "by another process" [ "$(helper vm)" != "$pid" ]

# ---- the daemon is killed while a host writes ----------------------------------------------------
# The host connects again until its write is answered. qemu-io may wait for ever for a daemon that ended while it logged in, so it is
# ended after each start.
(
	i=0
	while [ ! -e "$D/enough" ]; do
		qemu-io -f raw "$URL/0" -c "write -P $((i % 200 + 1)) $((i * 128 + 5))k 9k" > /dev/null 2>&1 &
		echo $! > "$D/writer"
		if wait $! 2> /dev/null; then
			echo "$i" >> "$D/acked"
			i=$(((i + 1) % 500))
		else
			sleep 0.1
		fi
	done
) &
storm=$!
touch "$D/acked"
for round in 1 2 3; do
	before=$(wc -l < "$D/acked")
	more() { [ "$(wc -l < "$D/acked")" -gt $((before + 8)) ]; }
	ok "writes go on ($round)" soon more
	pid=$(helper vm)
	kill -9 "$daemon"
	wait "$daemon" 2> /dev/null
	ok "the process of the plugin ends with the daemon ($round)" soon gone "$pid"
	ok "qemu-img finds the image sound ($round)" sound "$D/vm.qcow2"
	ok "it starts again ($round)" start "$D/a.yaml"
	kill -9 "$(cat "$D/writer")" 2> /dev/null
done
touch "$D/enough"
wait $storm
storm=
reads=()
while read -r i; do
	reads+=(-c "read -P $((i % 200 + 1)) $((i * 128 + 5))k 9k")
done < "$D/acked"
ok "what was answered is there: $((${#reads[@]} / 2)) writes" qio 0 "${reads[@]}"

# ---- a DVD and a zoned disk -----------------------------------------------------------------------
finish KILL
yes | head -c 16M > "$D/install.iso"
conf "
      - {lun: 0, name: dvd, backend: tcmu, handler: file_optical, config: $D/install.iso}
      - {lun: 1, name: smr, backend: tcmu, handler: file_zbc, config: 'zsize-1/conv-2@$D/smr.img', size: 16M}
      - {lun: 2, name: vm, backend: tcmu, handler: qcow, config: $D/vm.qcow2}"
check
ok "the configuration is right" [ $rc = 0 ]
ok "it starts" start "$D/a.yaml"
hosts_start
ok "two hosts" told "open 1" open "$IQN:t" iqn.2026-11.com.example:a 1
ok "two hosts" told "open 2" open "$IQN:t" iqn.2026-11.com.example:b 1
# answers PATTERN SESSION LUN CDB: the first command of a session may get a unit attention
answers() { tell ask "$2" "$3" "$4"; [[ $answer != 6/* ]] || tell ask "$2" "$3" "$4"; echo "$answer" > "$out"; grep -qE -- "$1" "$out"; }
ok "an initiator reads the DVD" qio 0 -c "read -P 0x79 -s 0 -l 1 2M 2048" -c "read 0 1M"
ok "INQUIRY: a drive with a removable medium" answers '^0580' 0 0 120000002400
ok "READ CAPACITY: 8192 blocks of 2048 bytes" answers '^00001fff00000800$' 0 0 25
ok "GET CONFIGURATION: a DVD-ROM" answers '^.{12}0010' 0 0 46000000000000010000
ok "READ TOC: one track" answers '^00120101' 0 0 43000000000000001400
ok "MODE SENSE" answers '^00' 0 0 5a003f00000000010000
ok "no VPD page of disks" answers '^5/24/00' 0 0 1201b0004000
ok "INQUIRY: a host-managed zoned disk" answers '^1400' 0 1 120000002400
ok "VPD B6h: how many zones may be open" answers '^14b6003c01.{22}00000007' 0 1 1201b6004000
ok "REPORT ZONES: 16 of them" answers '^00000400.{8}0000000000007fff' 0 1 95000000000000000000000010000000
ok "no such command of a normal disk" answers '^5/20/00' 0 2 95000000000000000000000010000000
told "status 00" write 0 1 512
ok "a conventional zone takes a write" [ "$answer" = "status 00" ]
ok "a sequential zone refuses one that is not at its write pointer" told "status 02" write_at 0 1 8200 4096
ok "and takes one that is" told "status 00" write_at 0 1 8192 4096
ok "REPORT ZONES: the new write pointer" answers '^.{176}0000000000002008' 0 1 95000000000000002000000010000000
ok "OPEN ZONE" answers '^$' 0 1 94030000000000001000000000000000
ok "it is open" answers '^.{128}0230' 0 1 95000000000000001000000010000000
told "status 00" register 0 1 0xa
told "status 00" reserve 0 1 0xa 3
ok "a host reserves it" [ "$answer" = "status 00" ]
ok "others may not reset its zones" answers '^status 18' 1 1 94040000000000001000000000000000
ok "nor ask for them" answers '^status 18' 1 1 95000000000000000000000010000000
ok "the holder may" answers '^$' 0 1 94040000000000001000000000000000
ok "the zone is empty" answers '^.{128}0210' 0 1 95000000000000001000000010000000
ok "what a plugin refuses is no failure of the disk" soon asks '.troubles == []' status

# ---- a reload, and the end -----------------------------------------------------------------------
pid=$(helper vm)
sed -i "s/vm.qcow2/other.qcow2/" "$D/a.yaml"
hf reload
ok "another image is another disk: not while hosts use it" says 1 "on another disk"
hosts_stop
soon asks '.sessions == []' session list
hf reload --force
ok "with force it is" [ $rc = 0 ]
soon asks '.luns[0].state == "ready"' lun list vm
ok "and served" qio 2 -c "read -P 0 0 1M"
ok "the old process has ended" soon gone "$pid"
ok "its image is sound" sound "$D/vm.qcow2"

# ---- another file takes the name of the image -----------------------------------------------------
qemu-img create -q -f qcow2 "$D/new.qcow2" 64M
mv "$D/new.qcow2" "$D/other.qcow2"
ok "hosts still have the old one" qio 2 -c "write -P 9 0 1M" -c "read -P 9 0 1M"
kill -9 "$(helper vm)"
ok "after a crash the new one is not served by itself" soon asks '.troubles[0] | .name == "vm" and .state == "exchanged"' status
hf lun offline vm
ok "the administrator takes the LUN offline" [ $rc = 0 ]
hf lun online vm
ok "and online with the new one" soon asks '.troubles == []' status
ok "which hosts have now" qio 2 -c "read -P 0 0 1M"
pid=$(helper vm)
ok "an orderly end" finish TERM
ok "ends all" gone "$pid"
ok "the image is sound" sound "$D/other.qcow2"
ok "no message of a sanitizer" clean_log
result
