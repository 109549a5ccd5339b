#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# From a configuration without targets to hosts with their own LUNs, by commands alone; and their errors as JSON.
#
#	tests/daemon/manage.sh [BUILD]
# shellcheck source=local_lib.sh
. "$(dirname "$0")/local_lib.sh"
F=$D/a.yaml
port=${ports[0]:?}
WINDOWS=iqn.1991-05.com.microsoft:hv3

cat > "$F" <<END
state_dir: $D/state
control: $S
$LIMITS
reactors: 1
portals: [{name: net, listen: "127.0.0.1:$port", networks: [127.0.0.0/8, "2001:db8::/32"]}]
targets: []
END
chmod 600 "$F"

# good COMMAND...: it succeeds, and prints JSON.
good() { hf --json "$@" && [ "$rc" = 0 ]; }
# query FILTER COMMAND...: its result passes the filter.
query() { good "${@:2}" && json "$1"; }
# prints PATTERN COMMAND...
prints() { hf "${@:2}" && shows "$1"; }
# fails STATUS CODE TEXT COMMAND...: with and without --json it fails with the same text, and changes nothing.
fails() {
	cp "$F" "$D/before"
	hf "${@:4}"
	says "$1" "$3" && [ ! -s "$out" ] && cp "$err" "$D/plain" || return
	hf "${@:4}" --json
	[ "$rc" = "$1" ] && cmp -s "$err" "$D/plain" && cmp -s "$F" "$D/before" && [ "$(wc -l < "$out")" = 1 ] &&
		jq_true ".error | .code == \"$2\" and (.message | length > 0) and has(\"advice\") and (.details | type == \"array\")" < "$out"
}
# keeps COMMAND...: it succeeds, and leaves the file as it is.
keeps() { cp "$F" "$D/before" && good "$@" && cmp -s "$F" "$D/before"; }
# sees SESSION NUMBER...: REPORT LUNS lists exactly these.
sees() {
	local want n
	want=$(printf '%08x00000000' $((8 * ($# - 1))))
	for n in "${@:2}"; do want+=$(printf '%04x000000000000' "$n"); done
	told "$want" ask "$1" 0 a00000000000000010000000
}
# writes SESSION LUN ANSWER: after its unit attentions.
writes() { soon told "status 00" ready "$1" "$2" && told "$3" write "$1" "$2" 512; }

ok "no daemon" fails 1 unreachable "is holdfastd running" target list
ok "the advice is a member" jq_true '.error.advice | startswith("is holdfastd")' < "$out"
ok "a server starts" start "$F"
hosts_start

# ---- targets and hosts -----------------------------------------------------------------------------
ok "no targets" prints '^no targets$' target list
ok "no hosts" prints '^no hosts$' host list
ok "portals" prints "^net +127.0.0.1:$port +1 +yes +0 +- +127.0.0.0/8, 2001:db8::/32$" portal list
ok "a host with a generated secret" query '.user == "hv1" and (.secret | test("^[A-Za-z1-9_.+]{16}$"))' \
	host add hv1 "initiators=$IQN:HV1" group=cluster --generate
secret1=$(jq -r .secret "$out")
ok "the diff hides it" json "(.diff | contains(\"$secret1\") | not) and (.note | contains(\"no target names hv1\"))"
ok "a target" good target add "$IQN:disks" hosts=cluster
ok "an empty one is listed" prints "^$IQN:disks +0 +0 +one-way +net +any +cluster$" target list
ok "an open one" good target add "$IQN:site:open" networks=127.0.0.0/8 --force
ok "is listed as such" prints "^$IQN:site:open +0 +0 +none +net +127.0.0.0/8 +\(everybody\)$" target list
ok "a member without a secret" fails 1 needs_force "$IQN:hv2 would log in to $IQN:disks without CHAP" \
	host add hv2 "initiators=$IQN:hv2" group=cluster
ok "outside of the group it is added" good host add hv2 "initiators=$IQN:hv2"
ok "and cannot join it" fails 1 needs_force "without CHAP" host set hv2 group=cluster
ok "a dry run shows no secret" query 'has("secret") | not' secret set hv2 --generate --dry-run
ok "a secret is printed" prints '^CHAP secret: .{16}$' secret set hv2 --generate
secret2=$(sed -n 's/^CHAP secret: //p' "$out")
ok "it is another one" [ "$secret1" != "$secret2" ]
ok "now it joins" good host set hv2 group=cluster iops=500 bandwidth=20M
for key in auth= auth.optional=on; do
	ok "$key lets it in without a secret" fails 1 needs_force "without CHAP" host set hv2 "$key"
done
ok "a dry run warns of that" query '.note | test("^WARNING.*without CHAP$")' host set hv2 auth= --dry-run
ok "hosts are listed" prints "^hv2 +cluster +0 +one-way, none +500 +20M +2 +$IQN:hv2$" host list
ok "a name twice" fails 1 exists "there is a host hv1" host add hv1 "initiators=$IQN:x"
ok "an initiator twice" fails 1 invalid "belongs to host hv1" host add hv9 "initiators=$IQN:hv1"
ok "no initiator" fails 2 bad_argument "expected NAME=IQN" host add hv9
ok "a secret as an argument" fails 2 bad_argument "expected auth.secret=-" host set hv1 auth.secret=0123456789abc
ok "a secret from two sources" fails 2 bad_argument "takes no file" secret set hv1 /dev/null --generate
ok "a list is replaced" good host set hv2 "initiators=$IQN:old,$IQN:hv2"
ok "and again" good host set hv2 "initiators=$IQN:hv2,$IQN:new"
ok "a host is found by its initiator" query ".hosts | map(.initiators) == [[\"$IQN:hv2\", \"$IQN:new\"]]" host show "$IQN:new"
ok "a group shows its members" query '.hosts | map(.name) == ["hv1", "hv2"]' host show cluster
ok "an unknown host" fails 1 not_found "no host" host show hv9

# ---- short names, sizes and keys -------------------------------------------------------------------
for n in 0 1 2; do
	ok "LUN $n, by the target's short name" good lun add disks "d$n" "path=d$n.img" size=16M
done
ok "a LUN by a short name" query '.luns[0].name == "d1"' lun list disks/1
ok "a longer short name" query '.targets[0].lun_count == 0' target show site:open
ok "only whole parts of a name" fails 1 not_found 'no target "isks"' target show isks
ok "another target ends in the same" good target add "$IQN:other:open" "initiators=$IQN:x"
for command in "target show open" "lun list open/0" "lun add open x backend=null size=1M" "lun offline open/0" \
	"target remove --force open" "secret set open --generate"; do
	# shellcheck disable=SC2086
	ok "$command is ambiguous" fails 1 not_found 'several targets end in "open"' $command
done
ok "the other one is removed" good target remove --force other:open
ok "a short name is no taken name" good target add open legacy_name=on "initiators=$IQN:x"
ok "a full name comes first" query '.targets[0].name == "open"' target show open
ok "it is removed" good target remove --force open
ok "a LUN grows by a size" prints '^the new size is 1040M$' lun resize disks/0 +1G
ok "its file has grown" [ "$(stat -c %s "$D/state/d0.img")" = $((1040 << 20)) ]
truncate -s 8M "$D/whole.img"
ok "one without a configured size" good lun add open whole "path=$D/whole.img"
ok "grows, too" prints '^the new size is 9M$' lun resize whole +1M
ok "a sum that overflows" fails 2 bad_argument "too large" lun resize d0 +18446744073709551615
ok "a sign alone" fails 2 bad_argument "found size" lun resize d0 +
cp "$F" "$D/unset"
ok "keys are set" good lun set d1 iops=1000 snapshots.every=1w snapshots.keep=3 copy_offload=off
ok "and in force" query '.luns[0] | .limits.iops == 1000 and .snapshots.every_s == 604800 and .settings.snapshots.keep == 3' lun show d1
ok "and shown as they are set" prints '^snapshots.every +1w$' lun show d1
ok "the target shows limits and paths" prints "^ +1 +d1 +data +16M +ready +no +1000 +- +$D/state/d1.img$" target show disks
ok "so does the list of LUNs" prints " 1000 +- +$D/state/d1.img$" lun list --wide
ok "the same again" keeps lun set d1 iops=1000
ok "keys are reset" good lun set d1 iops= snapshots.every= snapshots.keep= copy_offload= burst=
ok "the file is as before" cmp -s "$F" "$D/unset"
ok "a key with its own command" fails 2 bad_argument "lun resize" lun set d1 size=1G
ok "a mistyped key" fails 2 bad_argument "perhaps every" lun set d1 iops=100 snapshots.evry=1h
ok "a value out of range" fails 1 invalid "iops" lun set d1 iops=1
ok "a required key" fails 2 bad_argument "needs a value" lun set d1 lun=
ok "another file" fails 1 needs_force "on another disk" lun set d1 path=other.img
ok "a target's networks" good target set disks networks=127.0.0.0/8,192.0.2.7
ok "are shown" query '.targets[0].networks == ["127.0.0.0/8", "192.0.2.7/32"]' target show disks
ok "its ACL has other commands" fails 2 bad_argument "initiator allow" target set disks hosts=

# ---- mapping ---------------------------------------------------------------------------------------
ok "hv1 logs in with its generated secret" told "open 1" login "$IQN:disks" "$IQN:hv1" hv1 "$secret1"
ok "and hv2" told "open 2" login "$IQN:disks" "$IQN:hv2" hv2 "$secret2"
ok "sessions are counted" query '.hosts | map(.sessions) == [1, 1]' host list
for command in "target list" "target show disks" "host list" "host show cluster" "lun show d0"; do
	# shellcheck disable=SC2086
	good $command && cat "$out"
done > "$D/shown"
ok "the users are shown" grep -q '"user": "hv1"' "$D/shown"
ok "no secret is" [ "$(grep -cF -e "$secret1" -e "$secret2" "$D/shown")" = 0 ]
ok "a host that sees all" keeps lun map d1 hv1
ok "a logged-in host loses a LUN" fails 1 needs_force "--force" lun unmap d1 hv1
ok "if that is meant" good lun unmap d1 hv1 --force
ok "it keeps the others" sees 0 0 2
ok "its group keeps all" sees 1 0 1 2
ok "the same again" keeps lun unmap d1 hv1
ok "a number that is taken" fails 1 exists "sees d2 as LUN 2" lun map d1 hv1 lun=2
ok "a number that is none" fails 2 bad_argument "found LUN number" lun map d1 hv1 lun=4096
ok "a mistyped key" fails 2 bad_argument "expected lun=NUMBER" lun map d1 hv1 read_only=on
ok "an initiator in place of a host" fails 1 not_found "no host or group" lun map d1 "$IQN:hv1"
ok "another number, read-only" good lun map d1 hv1 lun=7 readonly=on
ok "is seen" sees 0 0 2 7
ok "and cannot be written" writes 0 7 "status 02"
ok "a repeated map keeps both" keeps lun map d1 hv1
ok "the LUN says who sees it" query '.luns[0].access == [{host: "cluster", lun: 1, readonly: false}, {host: "hv1", lun: 7, readonly: true}]' \
	lun show d1
ok "the host says what it sees" prints "^$IQN:disks +hv1 +one-way +7 +d1 +yes$" host show hv1
ok "the target says both" prints '^hv1 +hv1 +one-way +d0=0, d2=2, d1=7 \(read-only\)$' target show disks
ok "it becomes writable" good lun map d1 hv1 readonly=off
ok "and is written" writes 0 7 "status 00"
ok "a member with its own entry is named" prints '^WARNING: hv1 has an entry of its own, and still sees LUN d2$' \
	lun unmap d2 cluster --force
ok "the other member loses it" sees 1 0 1
ok "a mapped LUN is not removed" fails 1 refused "lun unmap d2 hv1" lun remove --force d2
for n in 0 1 2; do
	ok "LUN $n is unmapped" good lun unmap "d$n" hv1 --force
done
ok "without its last LUN a host sees none" sees 0
ok "which is shown" prints '^hv1 +hv1 +one-way +none$' target show disks
ok "it can still log in" told "open 3" login "$IQN:disks" "$IQN:hv1" hv1 "$secret1"
ok "and sees none then, either" sees 2
sed -i 's/{name: hv1, luns: \[\]}/hv1/' "$F"
ok "an empty list differs from no list" query '.changes | length == 1' reload --force
ok "which shows all" sees 2 0 1 2

ok "a host outside of the ACL" good host add backup "initiators=$IQN:backup"
ok "is refused" told "refused 0202" login "$IQN:disks" "$IQN:backup"
ok "has nothing to unmap" keeps lun unmap d1 backup
for who in backup "$IQN:other"; do
	ok "$who alone would need no secret" prints "^WARNING: $who logs in without CHAP" initiator allow disks "$who" --dry-run
done
ok "gets one LUN" prints '^WARNING: backup logs in without CHAP' lun map d1 backup --force
ok "logs in" told "open 4" login "$IQN:disks" "$IQN:backup"
ok "and sees only that" sees 3 1
ok "a first ACL entry locks out the others" fails 1 needs_force "every host sees all" lun map whole backup
ok "nothing can be hidden without an ACL" fails 1 refused "every host may log in" lun unmap whole backup
ok "an ACL of initiators" good initiator allow open "$IQN:backup" --force
ok "shows all already" keeps lun map whole backup
ok "and can be narrowed" good lun unmap whole backup
ok "to nothing" query '.hosts[0].targets | map(.luns | length) == [1, 0]' host show backup

# ---- Windows ---------------------------------------------------------------------------------------
ok "a Windows host" good host add hv3 "initiators=$WINDOWS" --generate
ok "the highest number that it sees" query '.note == null and .warnings == []' lun map d0 hv3 lun=254
ok "a higher one" query '(.note | contains("Windows sees")) and (.warnings[0] | contains("cannot see LUN d0"))' lun map d0 hv3 lun=255
echo 0123456789abcdefg > "$D/long"
ok "a long secret" query '(.note | contains("17 bytes")) and (.warnings[1] | contains("CHAP secret of hv3"))' secret set hv3 "$D/long"
check_config "$F"
ok "--check warns of the number" says 0 "Windows hosts cannot see LUN d0"
ok "and of the secret" says 0 "Windows hosts cannot use a CHAP secret of hv3"
ok "the host is removed, with its ACL entry" query '.warnings == []' host remove hv3
ok "a high number without Windows hosts" query '(.note | contains("Windows sees")) and .warnings == []' \
	lun add open/300 high backend=null size=1M

# ---- removal ---------------------------------------------------------------------------------------
for command in "remove backup" "set backup initiators=$IQN:replaced"; do
	# shellcheck disable=SC2086
	ok "host $command uncovers an ACL of initiators" fails 1 needs_force "$IQN:backup would log in to $IQN:site:open through another entry" \
		host $command
done
ok "a host that is logged in" fails 1 needs_force "would end" host remove hv1
ok "is removed by force" good host remove hv1 --force
ok "and cannot log in" told "refused 0202" login "$IQN:disks" "$IQN:hv1" hv1 "$secret1"
ok "its group stays" query '.targets[0].hosts | map(.name) == ["cluster", "backup"]' target show disks
ok "a group goes with its last member" good host remove hv2 --force
ok "also from the ACL" query '.targets[0].hosts | map(.name) == ["backup"]' target show disks
ok "the last entry of an ACL stays" fails 1 refused "every host could" host remove backup --force
ok "sessions by a short name" query '.closed | length == 1' session close "$IQN:backup" disks

# ---- the file --------------------------------------------------------------------------------------
# entries FIRST SECOND: a target with these lines in its hosts
entries() {
	printf '  - name: %s\n    hosts:\n      - %b  # first\n      - %b  # second\n' "$IQN:laid-out" "$1" "$2"
	echo '    luns: [{lun: 0, name: l0, backend: "null", size: 1M}, {lun: 1, name: l1, backend: "null", size: 1M}]'
}
ok "one more host" good host add spare "initiators=$IQN:spare"
cp "$F" "$D/head"
entries backup 'name: spare\n        luns:\n          - name: l0\n            lun: 4' >> "$F"
ok "a target with comments" good reload
ok "a name becomes a mapping" good lun unmap l1 backup
ok "a mapping becomes a name" good lun map l0 spare lun=0
ok "both keep their places and comments" \
	cmp -s "$F" <(cat "$D/head"; entries '{name: backup, luns: [l0]}' 'name: spare\n        luns:\n          - l0')

# ---- a member's own list starts from the restrictions of its group ---------------------------------
ok "a member" good host add reader "initiators=$IQN:reader" group=readers
ok "a host with two initiators" good host add pair "initiators=$IQN:left,$IQN:right"
cat >> "$F" <<END
  - name: $IQN:narrow
    initiators: ["$IQN:left"]
    hosts: [{name: readers, readonly: on, luns: [n0, n1]}]
    luns:
END
for n in 0 1 2; do echo "      - {lun: $n, name: n$n, backend: \"null\", size: 1M}"; done >> "$F"
ok "a group that reads two of three LUNs" good reload
# reads LUN...: the member sees these, and can write to none.
reads() { query "[.hosts[0].targets[] | select(.entry) | .luns[] | select(.readonly).name] | join(\" \") == \"$*\"" host show reader; }
ok "the member loses one" good lun unmap n0 reader
ok "and gains nothing" reads n1
ok "it gets the third" good lun map n2 reader
ok "read-only, too" reads n1 n2
ok "a list would admit the other initiator" fails 1 refused "only some initiators of pair" lun unmap n0 pair

# ---- other errors ----------------------------------------------------------------------------------
ok "an unknown command" fails 2 bad_argument "unknown command" frobnicate
ok "an unknown option in front of --json" fails 2 bad_argument "--frobnicate" status --frobnicate
ok "an argument that is no UTF-8" fails 1 not_found "has no host" host remove $'\xff'
ok "a file that is missing" fails 1 file "No such file" pr import --force d0 "$D/none"
ok "a snapshot that is missing" fails 1 not_found "none" snapshot delete d0@none
hf --json snapshot send d0@none
ok "a stream gets no JSON" [ "$rc $(wc -c < "$out")" = "1 0" ]
ok "standard error has it then" jq_true '.error.code == "not_found"' < <(tail -n 1 "$err")
echo 'log_level: warn' >> "$F"
ok "an edit that is not applied" fails 1 conflict "has not applied" lun set d0 iops=100

hosts_stop
ok "the server stops" finish TERM
ok "no sanitizer has anything to say" clean_log
result
