#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Two gateways with separate files warn of their differences. tests/unit/test_config_digest.c tries each key.
# shellcheck disable=SC2034,SC2154,SC2317 # variables of the sourced files; functions that ok() calls
# shellcheck source=/dev/null
. "$(dirname "$0")/../daemon/cli_lib.sh"
. tests/mock/lib.sh

edit() { sed -i "$2" "${D}/$1.yaml" && on "$1" reload --force; } # N SED
warns() { cluster_is "$1" "any(.warnings[]; .severity == \"$2\" and (.text | test(\"$3\")))"; } # N SEVERITY PATTERN
is_quiet() { cluster_is 1 '.warnings == []' && cluster_is 2 '.warnings == []'; }
local_target() { edit "$1" "/^targets/s|]\$|, {name: \"${IQN}:$2\", luns: [{lun: 0, name: $2, size: 1M, backend: memory${3:-}}]}]|"; }
secret=0123456789abcdef

ok "two gateways start" gateways_start
[[ ${failed} = 0 ]] || result
for n in 1 2; do
	chmod 600 "${D}/${n}.yaml"
	echo "hosts: [{name: a, initiators: [\"${IQN}:a\"], auth: {user: a, secret: ${secret}}}]" >> "${D}/${n}.yaml"
	ok "gateway ${n} gets an ACL" edit "${n}" "s|\"${T}\", |&hosts: [a], initiators: [\"${IQN}:b\", \"${IQN}:c\"], |"
	tick
	ok "a rolling change draws no warning" is_quiet
done

ok "gateway 1 denies a host" edit 1 "s|, \"${IQN}:c\"||"
ok "and gets another secret, and a limit" edit 1 "s/${secret}/fedcba9876543210/; s/size: 1M/&, iops: 100/"
ok "the ACL is critical there" ticks_until warns 1 critical "gateway gw2 has another ACL.*target ${T##*:} differs in initiators"
ok "and on the other one" ticks_until warns 2 critical "gateway gw1 has another ACL.*target ${T##*:} differs in initiators"
ok "the rest is a warning" ticks_until warns 2 warning "gateway gw1 .*host a differs in auth; LUN data differs in iops"
on 2 status --check
ok "the status is critical" test "${rc}" = 2
on 2 status
ok "and has advice" shows 'holdfast cluster convert'
ok "the table has no secret" test "$(cat "${C}"/holdfast.hv@* | grep -c "${secret}")" = 0
ok "gateway 2 gets the same" edit 2 "s|, \"${IQN}:c\"||; s/${secret}/fedcba9876543210/; s/size: 1M/&, iops: 100/"
ok "the warnings end" soon is_quiet

# ---- local LUNs ------------------------------------------------------------------------------------
ok "gateway 1 gets a local target" local_target 1 one ", serial: S1"
ok "gateway 2 another one" local_target 2 two ", serial: S2"
rounds 1 2 && rounds 2 2
ok "which is right" is_quiet
for n in 1 2; do local_target "${n}" both; done
ok "one target on both is not" soon warns 1 warning "gateway gw2 has a local LUN at the address.*LUN both has the same number"
ok "gateway 2 gets a copy of an identity" local_target 2 three ", serial: S1"
ok "which is critical" soon warns 1 critical "gateway gw2 has a local LUN.*LUN one has the same serial"

cp "${D}/2.yaml" "${D}/before.yaml"
on 2 lun add "${T}/1" file "path=${D}/file.img" size=1M
ok "a shared target takes no local LUN" grep -q "LUN file would be a disk of this gateway only" "${err}"
ok "nothing has changed" cmp "${D}/2.yaml" "${D}/before.yaml"
ok "nor is there a file" test ! -e "${D}/file.img"
gateway_end 2 TERM
sed -i 's/iops: 100}/&, {lun: 1, name: old, backend: memory, size: 1M}/' "${D}/2.yaml"
gateway_run 2
ok "a file that has one starts" becomes 2 elsewhere
ok "with a warning" grep -q 'warning: .*old is a disk of this gateway only' "${D}/log.2"
ok "and can be changed" edit 2 's/iops: 100/iops: 200/'
result
