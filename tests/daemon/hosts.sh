#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Who may do what: hosts with secrets of their own, which see some LUNs, under other numbers, or may only read.
#
#	tests/daemon/hosts.sh [BUILD]
. "$(dirname "$0")/local_lib.sh"

cat > "$D/a.yaml" <<END
state_dir: $D/state
control: $S
$LIMITS
reactors: 2
portals: [{name: net, listen: "127.0.0.1:${ports[0]}"}]
hosts:
  - name: hv1
    group: cluster
    initiators: ["$IQN:hv1"]
    auth: {user: hv1, secret: the-secret-of-hv1, mutual_user: san, mutual_secret: what-hv1-trusts}
  - name: hv2
    group: cluster
    initiators: ["$IQN:hv2"]
    auth: {user: hv2, secret: the-secret-of-hv2}
  - {name: reader, initiators: ["$IQN:reader"]}
  - name: rest
    initiators: ["$IQN:*"]
targets:
  - name: $IQN:cluster1
    hosts: [cluster]
    luns:
      - {lun: 0, name: csv1, backend: memory, size: 16M}
  - name: $IQN:backup
    hosts: [rest, hv1]
    auth: {user: all, secret: the-secret-of-all}
    luns:
      - {lun: 0, name: backup, backend: memory, size: 16M}
  - name: $IQN:open
    initiators: ["*"]
    luns:
      - {lun: 0, name: open, backend: memory, size: 16M}
  - name: $IQN:views
    initiators: ["*"]
    hosts:
      - {name: cluster, luns: [data, {name: copy, lun: 300}]}
      - {name: reader, readonly: on, luns: [{name: data, lun: 0}, {name: free, readonly: off}]}
    luns:
      - {lun: 1, name: data, backend: memory, size: 16M}
      - {lun: 2, name: copy, backend: memory, size: 32M}
      - {lun: 3, name: free, backend: memory, size: 64M}
END
chmod 600 "$D/a.yaml"
check_config "$D/a.yaml"
ok "--check takes the configuration" [ "$rc" = 0 ]
ok "a server starts" start "$D/a.yaml"
hosts_start
# login ANSWER TARGET INITIATOR [USER SECRET [MUTUAL]]: a login gets this answer
login() {
	local want=$1
	shift
	tell login "$IQN:$1" "$IQN:$2" "${@:3}" && [ "$answer" = "$want" ]
}

ok "each host logs in with its own secret" login "open 1" cluster1 hv1 hv1 the-secret-of-hv1
ok "the other one, too" login "open 2" cluster1 hv2 hv2 the-secret-of-hv2
ok "the server proves itself" login "open 3" cluster1 hv1 hv1 the-secret-of-hv1 what-hv1-trusts
ok "another host's secret is refused" login "refused 0201" cluster1 hv2 hv1 the-secret-of-hv1
ok "no secret is refused" login "refused 0201" cluster1 hv1
ok "a host that the target does not name is refused" login "refused 0202" cluster1 hv3
ok "the log says why" logs "ini=$IQN:hv3 .*status=0202 why=\"the target admits other hosts"
ok "a host without a secret has the target's" login "open 4" backup hv3 all the-secret-of-all
ok "one with a secret keeps its own" login "open 5" backup hv1 hv1 the-secret-of-hv1
ok "and does not have the target's" login "refused 0201" backup hv1 all the-secret-of-all
ok "an initiator is one host only" login "refused 0202" backup hv2 hv2 the-secret-of-hv2
ok "a target for all initiators is open" login "open 6" open hv2
tell ready 1 0 # gets the power-on unit attention, if there is one
ok "the disk is ready" told "status 00" ready 1 0

# ---- LUNs ------------------------------------------------------------------------------------------
# ask S LUN CDB ANSWER
asks() { told "$4" ask "$1" "$2" "$3"; }
# The size of a LUN in blocks, by READ CAPACITY(10), behind its unit attention.
size() { tell ready "$1" "$2" && tell ask "$1" "$2" 25000000000000000000 && [ "$((0x${answer:0:8} + 1))" = "$3" ]; }
luns=a00000000000000010000000	# REPORT LUNS
write=2a000000000000000000	# WRITE(10) of no blocks

ok "hosts log in to a target with views" login "open 7" views hv1 hv1 the-secret-of-hv1
cluster=6
ok "one that may only read" login "open 8" views reader
reader=7
ok "and one of the others" login "open 9" views somebody
others=8
ok "the others see all LUNs" asks $others 1 $luns 0000001800000000000100000000000000020000000000000003000000000000
ok "the cluster sees two, in the order of its numbers" asks $cluster 1 $luns 00000010000000000001000000000000412c000000000000
ok "the reader sees two" asks $reader 0 $luns 000000100000000000000000000000000003000000000000
ok "LUN 300 is the second disk" size $cluster 300 65536
ok "the reader's LUN 0 is the first one" size $reader 0 32768
ok "the cluster asks for the third" tell ask $cluster 3 120000002400
ok "there is no such LUN for it" [ "${answer:0:2}" = 7f ]
ok "and cannot read it" asks $cluster 3 25000000000000000000 5/25/00
ok "the cluster writes" told "status 00" write $cluster 1 512
ok "the reader does not" asks $reader 0 $write 7/27/00
ok "its disk is write protected" tell ask $reader 0 1a083f00ff00
ok "as MODE SENSE says" [ $((0x${answer:4:2} & 0x80)) = 128 ]
tell ready $cluster 1
ok "for the reader only" tell ask $cluster 1 1a083f00ff00
ok "as MODE SENSE says there" [ $((0x${answer:4:2} & 0x80)) = 0 ]
ok "where it is told so, the reader writes" size $reader 3 131072
ok "without an error" told "status 00" write $reader 3 512
ok "it can register" told "status 00" register $reader 0 0x1
ok "but not reserve" told "status 02" reserve $reader 0 0x1 5
ok "nor preempt" told "status 02" preempt $reader 0 0x1 0x2
ok "the cluster reserves the disk" told "status 00" register $cluster 1 0x2
ok "for itself" told "status 00" reserve $cluster 1 0x2 6
ok "the reader cannot release it" asks $reader 0 5f020600000000001800 7/27/00
ok "the reader unregisters" told "status 00" register $reader 0 0x0
ok "and cannot even read now" asks $reader 0 28000000000000000100 "status 18"
ok "a conflict comes before the write protection" asks $reader 0 $write "status 18"

# A reset of the target reaches what its sender sees.
size $others 2 65536 && size $others 3 131072
ok "the reader resets the target" told "reset 0" warm $reader
ok "others hear of it on a LUN that it sees" told "status 02" ready $others 3
ok "and not on another one" told "status 00" ready $others 2

# ---- another configuration -------------------------------------------------------------------------
conf=$D/a.yaml
# change SED_COMMAND...: applies the changed file
change() { sed -i "$@" "$conf" && sighup; }
# Takes what they have not heard yet.
no_attention() { tell ready "$@" && [ "$answer" != "status 02" ]; }
for s in $cluster:1 $cluster:300 $reader:0 $reader:3 $others:1 $others:2; do
	soon no_attention "${s%:*}" "${s#*:}"
done
ok "the reader gets one more disk" change 's/{name: data, lun: 0}/&, {name: copy, lun: 1}/'
ok "its I/O goes on" asks $reader 0 25000000000000000000 00007fff00000200
ok "a REPORT LUNS that is refused tells it nothing" asks $reader 0 a00100000000000010000000 5/24/00
ok "it is told" asks $reader 0 000000000000 6/3f/0e
ok "it has the second disk now" size $reader 1 65536
ok "it is told on its other LUN" asks $reader 3 000000000000 6/3f/0e
ok "those who see the same as before are not" told "status 00" ready $cluster 300
ok "nor those who see all" told "status 00" ready $others 2
ok "the cluster may only read the second disk" change 's/{name: copy, lun: 300}/{name: copy, lun: 300, readonly: on}/'
ok "it is told" asks $cluster 300 000000000000 6/2a/01
ok "and cannot write any more" asks $cluster 300 $write 7/27/00
sed -i -e '/name: reader, readonly/d' -e '/initiators: \["\*"\]/d' "$conf"
kill -HUP "$daemon"
ok "a signal does not shut out a host, and those without a name" logs 'event=reload_refused msg="[2-9] sessions would end.*--force'
ok "they go on" told "status 00" ready $others 2
hf reload --force
ok "whoever means it uses force" shows '^change +target '
ended() { logs "event=logout ini=$IQN:$1 .*why=\"the target admits other hosts"; }
ok "its session ends" ended reader
ok "theirs, too" ended somebody
ok "the others go on" told "status 00" ready $cluster 1

# ---- a restart -------------------------------------------------------------------------------------
hosts_stop
finish TERM
two=32M # the size of the second disk
# serve HOSTS: with these hosts of the target
serve() {
	cat > "$D/b.yaml" <<END
state_dir: $D/state2
control: $S
$LIMITS
reactors: 2
portals: [{name: net, listen: "127.0.0.1:${ports[0]}"}]
hosts:
  - {name: reader, initiators: ["$IQN:reader"]}
targets:
  - name: $IQN:disks
    initiators: ["*"]
    hosts: [$1]
    luns:
      - {lun: 0, name: one, path: one.img, size: 16M}
      - {lun: 1, name: two, path: two.img, size: $two}
      - {lun: 2, name: whole, path: $D/whole.img}
      - {lun: 3, name: away, path: $D/away.img, size: 16M, online: off}
END
	start "$D/b.yaml" || return
	hosts_start
	tell login "$IQN:disks" "$IQN:reader" && tell login "$IQN:disks" "$IQN:somebody" && [ "$answer" = "open 2" ]
}
again() { hosts_stop && finish TERM && serve "$1"; }
conf=$D/b.yaml
truncate -s 16M "$D/whole.img"
ok "a host sees what all see" serve reader
ok "a disk of 16 MiB is its LUN 0" size 0 0 32768
tell ready 1 0
ok "after a restart it has the other disk there" again '{name: reader, luns: [{name: two, lun: 0}]}'
ok "it is told before it writes to the wrong disk" asks 0 0 25000000000000000000 6/3f/0e
ok "it has that one now" size 0 0 65536
ok "nobody else is told" told "status 00" ready 1 0
ok "after a restart without a change" again '{name: reader, luns: [{name: two, lun: 0}]}'
ok "nobody is told" told "status 00" ready 0 0
two=48M
ok "the disk grows" change "s/size: 32M/size: $two/"
hf reload # answers when that has ended
ok "it is told the new size" asks 0 0 25000000000000000000 6/2a/09
ok "once" told "status 00" ready 0 0
ok "after another restart" again '{name: reader, luns: [{name: two, lun: 0}]}'
ok "it is not told again" told "status 00" ready 0 0
ok "after a restart it sees again what all see" again reader
ok "it is told" asks 0 0 25000000000000000000 6/3f/0e
truncate -s 64M "$D/whole.img"
sed -i 's/hosts: .reader./hosts: [{name: reader, luns: [{name: one, lun: 0}]}]/' "$conf"
hf reload --force
ok "the hosts of a target change, beside LUNs that are offline or without a size" shows '^change +target '
ok "a disk whose file was enlarged keeps its size" size 1 2 32768
ok "and nobody is asked to grow a disk" eval '! grep -q event=lun_not_grown "$D/log"'
hosts_stop
ok "the server ends" finish TERM
result
