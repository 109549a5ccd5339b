#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# holdfast-api apart from its calls: the start, TLS, its two processes, and its limits. usage: server.sh [BUILD]
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"
need openssl setpriv
[ "$(id -u)" = 0 ] || { skip "all of it: needs root"; result; }

mkdir "$D/disks"
cat > "$D/a.yaml" <<END
state_dir: $D/state
control: $S
reactors: 1
portals: [{name: net, listen: "127.0.0.1:${ports[0]}"}]
targets: [{name: "$IQN:pve", initiators: ["*"], luns: []}]
END
# settings KEYS: replaces the section.
settings() {
	sed -i '/^api:/d' "$D/a.yaml"
	echo "api: {listen: \"127.0.0.1:$API_PORT\", $1}" >> "$D/a.yaml"
}
# fails_to_start STATUS TEXT
fails_to_start() {
	timeout 120 "$B/holdfast-api" --config "$D/a.yaml" > "$out" 2> "$err"
	[ $? = "$1" ] && grep -qF -- "$2" "$err"
}
# clients CASE TOKEN [ARGUMENT...]
clients() { python3 tests/api/clients.py "$1" "$API_PORT" "$D" "${@:2}"; }
serves() { api "$token" GET /v1/status && [ "$status" = 200 ]; }
new_token() { hf token create "$1" target=pve "directory=$D/disks" && cat "$out"; }
stops_cleanly() {
	api_stop
	local code=$?
	! grep -E -A 40 'Sanitizer|runtime error' "$D/api.log" && [ "$code" = 0 ]
}

ok "it is off by default" fails_to_start 2 "has no section 'api'"
settings 'rate: 100000'
set_up start "$D/a.yaml"
token=$(new_token pve)
# With the capabilities that the unit leaves it.
capabilities=$(sed -n '/^CapabilityBoundingSet=/{s/.*=/-all /; s/ CAP_/,+/g; p}' conf/holdfast-api.service)
set_up api_start "$D/a.yaml" setpriv --no-new-privs --bounding-set "${capabilities,,}"
clients trickle "$token" &
trickle=$!
ok "a second server names the address" fails_to_start 1 "cannot listen on 127.0.0.1:$API_PORT"

# ---- TLS -----------------------------------------------------------------------------------------
ok "curl verifies the self-signed certificate" serves
handshake() { timeout 120 openssl s_client -connect "127.0.0.1:$API_PORT" "$@" < /dev/null 2> "$err"; }
fingerprint_is_logged() {
	local seen
	seen=$(handshake | openssl x509 -noout -sha256 -fingerprint) && grep -q "fingerprint=${seen#*=}\$" "$D/api.log"
}
ok "the logged fingerprint is that of the certificate" fingerprint_is_logged
ok "TLS 1.2" grep -q 'New, TLSv1.2' <(handshake -tls1_2)
ok "no TLS 1.1" grep -q 'Cipher is (NONE)' <(handshake -tls1_1 -cipher DEFAULT@SECLEVEL=0)
api_curl "http://127.0.0.1:$API_PORT/v1/status"
ok "no plain HTTP" test "$status" = 000

# ---- the HTTP process ----------------------------------------------------------------------------
child=$(api_child)
# credential FIELD VALUES: of all its threads.
credential() { [ "$(grep -hs "^$1:" /proc/"$child"/task/*/status | sort -u | xargs)" = "$1:${2:+ $2}" ]; }
uid=$(id -u nobody) gid=$(id -g nobody)
ok "it runs as nobody" credential Uid "$uid $uid $uid $uid"
ok "in that group" credential Gid "$gid $gid $gid $gid"
ok "and in no other" credential Groups
ok "without capabilities" credential CapPrm 0000000000000000
ok "other processes of that user cannot read its memory" test "$(stat -c %u "/proc/$child/mem")" = 0
if (("16#$(awk '/^CapEff/ { print $2 }' /proc/$$/status)" >> 19 & 1)); then
	ok "it has inherited no open file" test -z "$(find "/proc/$child/fd" -lname '/*' ! -name '[12]')"
	ok "it sees no file" test "$(ls -A "/proc/$child/root/" 2>&1)" = ''
else
	skip "its open files and its root directory: needs CAP_SYS_PTRACE"
fi

# ---- limits --------------------------------------------------------------------------------------
# put BYTES [CURL_ARGUMENT...]: a valid body of that length.
put() {
	printf '%-*s' "$1" '{"size": 1048576}' > "$D/body"
	api_curl -H "Authorization: Bearer $token" -X PUT --data-binary "@$D/body" "${@:2}" "$API_URL/v1/disks/a"
}
put 16384
ok "the longest body" test "$status" = 201
ok "the change is logged" grep -qF 'event=api_change token=pve peer=127.0.0.1 method=PUT path=/v1/disks/a status=201 body="{\"size\":1048576}"' "$D/api.log"
put 16385 -H 'Expect: 100-continue' --expect100-timeout 120
ok "a longer one" refused 413 too_large
put 17 -H 'Content-Length: 1000000000' -H 'Expect: 100-continue' --expect100-timeout 120
ok "is refused before it is sent" refused 413 too_large
put 16384 -H 'Transfer-Encoding: chunked'
ok "the longest body in chunks" test "$status" = 200
put 100000 -H 'Transfer-Encoding: chunked'
ok "a longer one in chunks" refused 413 too_large
api_curl -H "X-Long: $(printf '%020000d' 0)" "$API_URL/v1/status"
# The server closes the connection with data unread, so a reset may overtake the response.
ok "headers that are too long" grep -qxE '431|000' <<< "$status"
api "$token" PUT /v1/disks/a '{"size": '
ok "broken JSON" refused 400 bad_argument
api "$token" TRACE /v1/status
ok "an unknown method" refused 405 method_not_allowed
api "$token" DELETE '/v1/disks/a%0Aevent=forged'
ok "a name cannot forge a line of the log" grep -qF 'path="/v1/disks/a\nevent=forged" status=400' "$D/api.log"
ok "connections of one address" clients connections "$token"
ok "the queue of changes" clients queue "$(new_token brief)" "$D/holdfast" --socket "$S" token revoke brief
ok "a client that never finishes its request" wait "$trickle"

# ---- crashes and stops ---------------------------------------------------------------------------
ok "nothing has crashed so far" test "$(api_child)" = "$child"
ok "a change survives a crash of the HTTP process" clients interrupt "$token" b "$child" SIGKILL "event=api_http_ended pid=$child signal=9"
ok "and a new one serves" serves
ok "a stop waits for the running change" clients interrupt "$token" c "$api_server" SIGTERM event=api_stopping
ok "and is clean" stops_cleanly
ok "a change that waited has not run" test "$(grep -c /v1/disks/waiting "$D/api.log")" = 0

cp "$api_certificate" "$D/first.pem"
settings 'rate: 1'
set_up api_start "$D/a.yaml"
ok "a restart keeps the certificate" cmp "$api_certificate" "$D/first.pem"
ok "rates" clients rate "$token"
ok "the daemon stops" finish TERM
api "$token" GET /v1/status
ok "without it calls fail" refused 503 unreachable
set_up start "$D/a.yaml"
ok "until it is back" serves
api_stop KILL
ok "the HTTP process ends with the main one" test $? = 137

# ---- settings ------------------------------------------------------------------------------------
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=own -addext subjectAltName=IP:127.0.0.1 \
	-keyout "$D/own.key" -out "$D/own.pem" 2> "$err"
(umask 077 && openssl pkey -in "$D/own.key" -aes128 -passout pass:secret -out "$D/locked.key")
install -m 644 "$D/own.key" "$D/public.key"
while IFS='|' read -r keys text; do
	settings "$keys"
	ok "$keys" fails_to_start 1 "$text"
done <<END
user: root|has the user or group ID of root
user: no-such-user|does not exist
certificate: $D/none.pem, key: $D/own.key|$D/none.pem: No such file
certificate: $D/own.key, key: $D/own.pem|has no certificate
certificate: $D/first.pem, key: $D/own.key|is not the key of
certificate: $D/own.pem, key: $D/locked.key|without a passphrase
certificate: $D/own.pem, key: $D/public.key|which others can read
END
settings "certificate: $D/own.pem, key: $D/own.key"
set_up api_start "$D/a.yaml"
api_certificate=$D/own.pem
ok "a configured certificate" serves
ok "and its fingerprint" fingerprint_is_logged
ok "the last stop is clean" stops_cleanly
result
