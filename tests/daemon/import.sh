#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Tests `holdfast import`: holdfastd takes what it prints, and hosts find the same disks. Debian's tgtd serves the original, and both
# are asked with the same commands. There is no LIO to ask: tests/unit/test_import.c has its identities.
#
#	tests/daemon/import.sh [BUILD]
. "$(dirname "$0")/local_lib.sh"

# serve FILE: makes the last output of `holdfast import` a configuration for this machine, and checks it.
serve() {
	install -m 600 /dev/null "$1"
	sed "s/^    listen: .*:3260\"/    listen: \"127.0.0.1:${ports[1]}\"/" "$out" > "$1"
	printf 'state_dir: %s\ncontrol: %s\n' "$D/state" "$S" >> "$1"
	check_config "$1"
	[ $rc = 0 ]
}
mkdir -p "$D/state" "$D/srv"

# ---- the command line ----------------------------------------------------------------------------
hf import
ok "half a command" says 2 "expected 'import tgt' or 'import lio'"
hf import tgt
ok "no file" says 2 "expected: holdfast import tgt FILE"
hf --json import tgt "$D/none"
ok "--json still has the message" says 1 "No such file"
hf import lio "$D/none"
ok "a missing file" says 1 "$D/none: cannot read it: No such file"
ok "prints nothing" [ ! -s "$out" ]
hf import tgt "$D/none" more
ok "two files" says 2 "unexpected argument 'more'"
timeout 60 "$D/holdfast" import lio tests/import/lio.json > /dev/full 2> "$err"
rc=$?
ok "a full disk" says 1 "cannot write the output"

# ---- tgt -----------------------------------------------------------------------------------------
truncate -s 16M "$D"/srv/{vm2,vm10,data,log,own,last}.img
cat > "$D/targets.conf" <<END
include $D/conf.d/*.conf
<target $IQN:zoo>
	backing-store $D/srv/vm2.img
	backing-store $D/srv/vm10.img
	write-cache off
</target>
<target $IQN:Mixed>
	<backing-store $D/srv/own.img>
		scsi_id my-disk-0123456789-abcdef
		scsi_sn Number 7
		vendor_id Own Company
		product_id A disk of its own
		lun 3
		lbppbe 0
	</backing-store>
	<backing-store $D/srv/log.img>
		readonly 1
		block-size 4096
	</backing-store>
	<backing-store $D/srv/data.img>
		lun 1
		lbppbe 3
		mode_page 8:0:18:0x14:0:0xff:0xff:0:0:0xff:0xff:0xff:0xff:0x80:0x14:0:0:0:0:0:0
	</backing-store>
</target>
END
mkdir "$D/conf.d"
printf '<target %s:included>\r\n\tbacking-store %s\r\n\tcontroller_tid 300\r\n</target>' "$IQN" "$D/srv/last.img" > "$D/conf.d/a.conf"
hf import tgt "$D/targets.conf"
ok "tgt: all targets are converted" says 0 "3 of 3 targets converted"
ok "tgt: holdfastd --check" serve "$D/tgt.yaml"
ok "the daemon starts" start "$D/tgt.yaml"
disks="zoo/1 zoo/2 Mixed/1 Mixed/2 Mixed/3 included/1"	# Holdfast has its name in lower case
hf lun list
ok "no other LUNs" [ "$(grep -c "^$IQN" "$out")" = 6 ]

# asked PORT: what hosts see of each disk, a line each: vendor and product, serial, NAA, last block and block size, write protection,
# physical block size, write cache.
asked() {
	local disk lun
	for disk in $disks; do
		lun=${disk#*/}
		printf '%s\n' "open $IQN:${disk%/*} $IQN:host 1" "ready 0 $lun" "ask 0 $lun 12000000ff00" "ask 0 $lun 12018000ff00" \
			"ask 0 $lun 12018300ff00" "ask 0 $lun 25000000000000000000" "ask 0 $lun 1a083f00ff00" \
			"ask 0 $lun 9e100000000000000000000000200000" "ask 0 $lun 1a080800ff00" |
			timeout 60 python3 tests/daemon/nexus.py "$1" |
			sed -nE -e '3s/^.{16}(.{48}).*/\1/p' -e '4s/^.{8}(20)*//p' -e '5s/.*01030010(6[0-9a-f]{31}).*/\1/p' -e 6p \
				-e '7s/^....[89a-f].*/ro/p' -e '7s/^....[0-7].*/rw/p' -e '8s/^.{26}(..).*/\1/p' \
				-e '9s/^.{13}[4-7c-f].*/wb/p' -e '9s/^.{13}[0-389ab].*/wt/p' | paste -sd ' ' | sed "s|^|$disk |"
	done
}
asked "${ports[1]}" > "$D/holdfast.said"
cp "$D/holdfast.said" "$out"
ok "each disk answers" [ "$(grep -cE '^[A-Za-z]+/[0-9] [0-9a-f]{48} [0-9a-f]+ 6[0-9a-f]{31} [0-9a-f]{16} r[ow] 0[0-9a-f] w[bt]$' "$out")" = 6 ]
ok "the daemon stops" finish TERM

if [ "$(id -u)" != 0 ] || ! have tgtd || ! have tgt-admin; then
	skip "the same disks in tgt: needs root and tgtd (Debian package tgt)"
else
	mkdir -p /var/run/tgtd
	tgtd -f -C "${ports[0]}" --iscsi portal=127.0.0.1:"${ports[0]}" > "$D/tgtd.log" 2>&1 &
	storm=$!	# so that cleanup() ends it
	soon tgtadm -C "${ports[0]}" --op show --mode target > "$out" 2> "$err"
	tgt-admin -e -C "${ports[0]}" -c "$D/targets.conf" > "$out" 2> "$err"
	rc=$?
	ok "tgt takes the file" [ $rc = 0 ]
	asked "${ports[0]}" > "$out"
	cp "$D/holdfast.said" "$err"
	ok "hosts see the same disks in tgt" cmp -s "$out" "$err"
	kill -9 $storm	# SIGTERM does not end it while it has targets
	wait $storm 2> /dev/null
	storm=
	rm -f /var/run/tgtd/socket."${ports[0]}"*
fi

# ---- LIO -----------------------------------------------------------------------------------------
mkdir "$D/lio"
truncate -s 16M "$D"/lio/{vm,data}.img
sed "s|/srv/|$D/lio/|; s|\"size\": 134217728|\"size\": 16777216|; s|\"authentication\": 1|\"authentication\": 0|" \
	tests/cluster/lio-saveconfig.json > "$D/saveconfig.json"
hf import lio "$D/saveconfig.json"
ok "LIO: the target is converted" says 0 "1 of 1 targets converted"
ok "LIO: holdfastd --check" serve "$D/lio.yaml"
ok "the daemon starts with it" start "$D/lio.yaml"
hf --json lun list
ok "numbers, identities and caches" json '[.luns[] | [.lun, .naa, .serial, .write_cache]] ==
	[[0, "6001405c0ffee0123456789abcdef012", "c0ffee01-2345-6789-abcd-ef0123456789", true],
	 [1, "60014050badcafe0123456789abcdef0", "0badcafe-0123-4567-89ab-cdef01234567", false]]'
ok "the daemon stops again" finish TERM
sed -i 's|"authentication": 0|"authentication": 1|' "$D/saveconfig.json"
hf import lio "$D/saveconfig.json"
ok "CHAP without a secret: nobody gets in" says 4 "0 of 1 targets converted"
serve "$D/lio.yaml"
ok "and --check fails" says 1 "import_incomplete: 'holdfast import' has left something out"

# ---- what hosts depend on ------------------------------------------------------------------------
# convert FORMAT FILE: imports a file of tests/import, with its disks in $D/srv and a state of its own.
convert() {
	rm -rf "$D"/state/* "$D"/srv/*
	truncate -s 16M "$D"/srv/{a,b,c}.img
	sed "s|/srv/|$D/srv/|" "tests/import/$2" > "$D/$2"
	hf import "$1" "$D/$2"
}
# admitted TARGET INITIATOR [USER SECRET [MUTUAL]]
admitted() {
	echo "login $*" | timeout 60 python3 tests/daemon/nexus.py "${ports[1]}" > "$out" 2> "$err"
	grep -q '^open' "$out"
}
refused() { ! admitted "$@" && grep -q 0201 "$out"; }

convert lio lio-optional-chap.json
ok "optional CHAP is converted" says 0 "CHAP is optional"
ok "optional CHAP: --check" serve "$D/chap.yaml"
ok "optional CHAP: the daemon starts" start "$D/chap.yaml"
hv1=iqn.1991-05.com.microsoft:hv1.example.com
ok "a host logs in with its secrets" admitted "$IQN:old" $hv1 hv1 example-secret-1 example-secret-2
ok "or without" admitted "$IQN:old" $hv1
ok "but not with a wrong one" refused "$IQN:old" $hv1 hv1 example-secret-3
ok "optional CHAP: the daemon stops" finish TERM

convert tgt tgt-loose-names.conf
ok "loose names are converted" says 0 "3 of 3 targets converted"
ok "loose names: --check" serve "$D/loose.yaml"
ok "loose names: the daemon starts" start "$D/loose.yaml"
for name in iqn.2019.05.example:store iqn.2019-5.example:store iqn:2019-05.example:store; do
	ok "a host finds $name" admitted $name "$IQN:host"
	hf pr show $name/1
	ok "and so does holdfast" [ $rc = 0 ]
done
ok "loose names: the daemon stops" finish TERM

convert tgt tgt-short-secret.conf
ok "a short secret leaves its target out" says 4 "found 5 bytes, which needs allow_short_secret: on"
serve "$D/short.yaml"
ok "a short secret: --check fails" says 1 import_incomplete
sed -i -e '/^import_incomplete/d; s/^targets: .*/targets:/; s/^#  /  /' \
	-e 's/^      secret: short/&\n      allow_short_secret: on/' "$D/short.yaml"
check_config "$D/short.yaml"
ok "the remark's key keeps it, with a warning" says 0 "warning: targets[0].auth.secret: a short secret"
(umask 077; echo short > "$D/short.secret")
sed -i 's/secret: short/secret_file: short.secret/' "$D/short.yaml"
check_config "$D/short.yaml"
ok "also in a file" says 0 "warning: targets[0].auth.secret_file: a short secret"
ok "a short secret: the daemon starts" start "$D/short.yaml"
ok "the host logs in with it" admitted "$IQN:old" "$IQN:host" host short
ok "and not without" refused "$IQN:old" "$IQN:host"
ok "a short secret: the daemon stops" finish TERM

{ echo "portals: [{name: p, listen: '127.0.0.1:${ports[1]}'}]"; cat tests/import/booleans.yaml; } > "$out"
ok "booleans as Ansible writes them" serve "$D/booleans.yaml"
ok "no sanitizer spoke" clean_log
result
