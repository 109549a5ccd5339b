#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# holdfast token, and which tokens the API accepts. usage: tokens.sh [BUILD]
#
# tokens/ has a file of each version of the stored format. Every later release must accept them.
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"

mkdir "$D/disks"
ln -s disks "$D/link"
cat > "$D/a.yaml" <<END
state_dir: $D/state
control: $S
reactors: 1
portals: [{name: net, listen: "127.0.0.1:${ports[0]}"}]
targets: [{name: "$IQN:pve", luns: []}, {name: "$IQN:twin", luns: []}, {name: "$IQN.other:twin", luns: []}]
END
set_up start "$D/a.yaml"
PLACE=(target=pve "directory=$D/disks")

hf token list --json
ok "no tokens at first" json '.tokens == []'
hf token create early "${PLACE[@]}"
ok "a token while the API is off comes with a warning" says 0 'the API is off'
early=$(< "$out")
echo "$API_SECTION" >> "$D/a.yaml"
hf reload --dry-run --json
ok "the section is no change for the daemon" json '.changes == [] and .restart == []'

hf token create pve.1 target=pve "directory=$D/link/" quota=1T
token=$(< "$out")
ok "stdout has only the token" test "$(grep -cvE '^holdfast\.pve\.1\.[0-9a-f]{64}$' "$out")$rc" = 00 -a -n "$token"
fingerprint=$(grep -oE '([0-9A-F]{2}:){31}[0-9A-F]{2}' "$err")
set_up api_start "$D/a.yaml"
ok "its fingerprint is the server's" grep -q "fingerprint=${fingerprint:-none}\$" "$D/api.log"
hf token create viewer "target=$IQN:pve" "directory=$D/disks" role=read --json
ok "create --json" json ".name == \"viewer\" and .fingerprint == \"$fingerprint\" and .quota == null"
viewer=$(jq -r .token "$out")
hf token create ceph target=pve pool=rbd ceph_conf=/etc/ceph/b.conf user=pve
hf token list --json
ok "the list is sorted, and has no hashes" json '[.tokens[].name] == ["ceph", "early", "pve.1", "viewer"] and all(.tokens[]; has("sha256") | not)'
ok "the target and the directory are resolved" json ".tokens[2] | .target == \"$IQN:pve\" and .directory == \"$D/disks\" and .quota == 1099511627776"
ok "a pool" json '.tokens[0] | .pool == "rbd" and .directory == null and .ceph_conf == "/etc/ceph/b.conf" and .user == "pve"'
hf token list
ok "the table" shows "^pve.1 +provision +$IQN:pve +$D/disks +- +1T +20"
ok "only root can read the files" test "$(stat -c %a "$D/state/api" "$D/state/api/"{pve.1.token,key.pem} | xargs)" = "700 600 600"

mkdir "$D/used"
hf token create first target=pve "directory=$D/used"
ok "no warning for an empty directory" test "$(grep -c warning "$err")" = 0
hf lun add pve csv "path=$D/used/csv.img" size=1M
hf token create second target=pve "directory=$D/used"
ok "a warning for one with LUNs" says 0 'can overwrite or delete 1 existing LUN, csv'

# mistake STATUS TEXT ARGUMENT...
mistake() {
	hf token "${@:3}"
	ok "token ${*:3}" says "$1" "$2"
}
mistake 1 "a token named 'viewer' exists" create viewer "${PLACE[@]}"
mistake 2 'not a valid name' create ../x "${PLACE[@]}"
mistake 2 'not a valid name' create "$(printf 'x%.0s' {1..64})" "${PLACE[@]}"
mistake 2 'needs target=' create x "directory=$D/disks"
mistake 2 'either directory=' create x target=pve
mistake 2 'either directory=' create x "${PLACE[@]}" pool=rbd
mistake 2 'need pool=' create x "${PLACE[@]}" user=pve
mistake 2 'an absolute path' create x target=pve directory=disks
mistake 2 'expected a directory' create x target=pve "directory=$D/a.yaml"
mistake 1 'create the directory' create x target=pve "directory=$D/none"
mistake 1 "no target is named 'pv'" create x target=pv "directory=$D/disks"
mistake 1 'several targets' create x target=twin "directory=$D/disks"
mistake 2 'a size above 0' create x "${PLACE[@]}" quota=0
mistake 2 'read or provision' create x "${PLACE[@]}" role=admin
mistake 2 'role is given twice' create x "${PLACE[@]}" role=read role=provision
mistake 2 "unknown key 'qouta'" create x "${PLACE[@]}" qouta=1T
mistake 1 "no token is named 'x'" revoke x
mistake 2 'not a valid name' revoke ../api/viewer
hf token revoke x --json
ok "an error as JSON" jq_true '.error.code == "not_found"' < "$out"

# ---- requests ------------------------------------------------------------------------------------
accepted() { api "$1" GET /v1/status && [ "$status" = 200 ]; }
rejected() { api "$1" GET /v1/status && refused 401 unauthorized; }
ok "a valid token" accepted "$token"
ok "one from before the API was on" accepted "$early"
ok "a token that may read" accepted "$viewer"
api "$viewer" PUT /v1/disks/a '{"size": 1048576}'
ok "it cannot change anything" refused 403 forbidden
ok "which is logged" grep -q 'event=api_change token=viewer peer=127.0.0.1 method=PUT path=/v1/disks/a status=403' "$D/api.log"
secret=${token##*.}
for wrong in '' holdfast. "${token%?}" "${token}0" "holdfast.viewer.$secret" "holdfast.../api/pve.1.$secret" "$token$token" \
	"holdfast.pve.1.$(jq -r .sha256 "$D/state/api/pve.1.token")"; do
	ok "the token '$wrong'" rejected "$wrong"
done
api_curl -H "Authorization: Basic $token" -D "$D/headers" "$API_URL/v1/status"
ok "another scheme is told the right one" grep -qi '^WWW-Authenticate: Bearer' "$D/headers"
ok "no file and no log has a secret" test -z "$(grep -rl "$secret" "$D/state" "$D/log" "$D/api.log")"

cp "$D/a.yaml" "$D/good.yaml"
echo 'mistake: [' >> "$D/a.yaml"
hf token revoke pve.1
ok "a mistake in the configuration does not prevent a revocation" shows 'token pve.1 revoked'
cp "$D/good.yaml" "$D/a.yaml"
ok "it takes effect at once" rejected "$token"
hf token create pve.1 "${PLACE[@]}"
ok "a new token of that name" accepted "$(< "$out")"
ok "does not revive the old one" rejected "$token"

# ---- the stored format ---------------------------------------------------------------------------
stored=holdfast.v1.$(printf '0123456789abcdef%.0s' 1 2 3 4)
file=$D/state/api/v1.token
sed "s|/srv/pve|$D/disks|" tests/api/tokens/v1.token > "$D/v1"
cp "$D/v1" "$file"
ok "version 1" accepted "$stored"
hf token list --json
ok "and what it grants" json '.tokens[] | select(.name == "v1") | .role == "read" and .quota == 1073741824'
for damage in '.version = 2' '.role = "root"' '.quota = -1' 'del(.quota)' '.pool = "rbd"' '.directory = null' '.sha256 = ""' \
	'.sha256 |= .[:56] + "00000000"' '.target'; do
	jq "$damage" "$D/v1" > "$file"
	ok "a file with $damage" rejected "$stored"
done
hf token list
ok "the list warns of it" says 0 "refuses the token 'v1'"
hf token revoke v1
ok "and it can be revoked" test "$rc" = 0 -a ! -e "$file"
ok "the server stops cleanly" api_stop
result
