# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# local_lib.sh with holdfast-api. Source it with the build directory as $1. The configuration needs the line $API_SECTION, and its
# state_dir must be $D/state.
# shellcheck source=../daemon/local_lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../daemon/local_lib.sh"
need curl
ports_claim 3
API_PORT=${ports[2]}
API_URL=https://127.0.0.1:$API_PORT
API_SECTION="api: {listen: \"127.0.0.1:$API_PORT\", rate: 100000}"
api_certificate=$D/state/api/certificate.pem
api_server='' status=''
trap '[ -z "$api_server" ] || api_stop KILL; cleanup' EXIT

# api_start CONFIG [WRAPPER...]: starts the server; its log is $D/api.log.
api_start() {
	rm -f "$D/api.log"
	"${@:2}" "$B/holdfast-api" --config "$1" 2> "$D/api.log" &
	api_server=$!
	soon api_ready_or_ended && ! ended "$api_server"
}
api_ready_or_ended() { grep -qs event=api_ready "$D/api.log" || ended "$api_server"; }
# ended PID: also true for a zombie whose threads have ended.
ended() { ! grep -qs '^State:.[^ZX]' /proc/"$1"/task/*/status; }
# Prints the pid of the process that parses TLS and HTTP.
api_child() { sed -n 's/.*event=api_http_started pid=//p' "$D/api.log" | tail -n 1; }

# api_stop [SIGNAL]: waits until the port is free, too. Returns the server's exit status.
api_stop() {
	local code child
	child=$(api_child)
	kill "-${1:-TERM}" "$api_server" 2> /dev/null
	wait "$api_server" 2> /dev/null
	code=$?
	api_server=''
	[ -z "$child" ] || soon ended "$child" || return
	return "$code"
}

# api_curl CURL_ARGUMENT...: sets status (000: no response) and rc; the body is in $out.
api_curl() {
	: > "$out"
	status=$(curl -sS --noproxy '*' --globoff --path-as-is --max-time 120 --cacert "$api_certificate" -o "$out" -w '%{http_code}' "$@" 2> "$err")
	rc=$?
}
# api TOKEN METHOD PATH [BODY]: the same for a call. An empty TOKEN sends none.
api() { api_curl ${1:+-H "Authorization: Bearer $1"} -X "$2" ${4:+--data-binary "$4"} "$API_URL$3"; }
# refused STATUS CODE: checks the last response.
refused() { [ "$status" = "$1" ] && json ".error.code == \"$2\" and (.error.message | length > 0)"; }
