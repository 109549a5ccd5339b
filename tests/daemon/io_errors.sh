#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What administrators see while a backing store fails the commands of hosts. It mostly waits: a LUN
# recovers 30 s after its last error. tests/unit/test_io_errors.c has the rules.
#
#	tests/daemon/io_errors.sh [BUILD]
# shellcheck disable=SC2317,SC2154 # functions are called through ok; cli_lib.sh sets ports
# shellcheck source=tests/daemon/local_lib.sh
. "$(dirname "$0")/local_lib.sh"
need python3 jq curl
cat > "$D/a.yaml" <<-END
	state_dir: $D/state
	control: $S
	reactors: 2
	$LIMITS
	metrics: {enabled: on, listen: '127.0.0.1:${ports[1]}'}
	portals: [{name: a, listen: '127.0.0.1:${ports[0]}'}]
	targets:
	  - name: $IQN:t
	    initiators: ["*"]
	    luns:
	      - {lun: 0, name: thin, path: $D/thin.img, size: 1M,
	         filters: 'fault:op=write,err=ENOSPC,while=$D/full'}
	      - {lun: 1, name: dead, backend: memory, size: 1M, filters: 'fault:while=$D/dead'}
	      - {lun: 2, name: busy, backend: memory, size: 1M, filters: 'fault:op=read,err=EAGAIN'}
	      - {lun: 3, name: quorum, type: witness, path: $D/quorum.img, size: 1M,
	         filters: 'fault:op=read,while=$D/dead'}
END
READ=28000000000000000100
state() { hf --json lun list "$1" && json ".luns[0].state == \"$2\""; }
checked() { hf status --check; [ "$rc" = "$1" ] && grep -qE -- "$2" "$out"; }
served() { curl -sS -m 120 "http://127.0.0.1:${ports[1]}$1" > "$out" && grep -qE -- "$2" "$out"; }

set_up start "$D/a.yaml"
hosts_start
set_up told "open 1" open "$IQN:t" "$IQN:a" 1
for lun in 0 1 2 3; do set_up soon told "status 00" ready 0 $lun; done
ok "a host gets BUSY" told busy ask 0 2 $READ
ok "which is no error" state busy ready

touch "$D/full"
ok "a write to a full pool fails" told "status 02" write 0 0 512
ok "status --check" checked 2 '^HOLDFAST CRITICAL: thin: .* out of space.*: a write failed: No space'
ok "lun list" state thin no_space
ok "the metrics" soon served /metrics '^holdfast_lun_state.*"thin".*"no_space",severity="critical"'
ok "the page" soon served /page/now.json '"no_space"'
ok "the log" logs 'level=error event=lun_io_errors lun=thin op=write'

touch "$D/dead"
ok "a read of a dead disk fails" told 3/11/00 ask 0 1 $READ
ok "status --check" checked 2 '^CRITICAL: dead: .*hosts get errors: a read failed: Input/output'
tell ask 0 3 $READ
hf --json witness show quorum
ok "a witness shows the same state" json '.luns[0].state == "io_errors"'
hf lun recover quorum
ok "lun recover ends it" state quorum ready

set_up upgrade
ok "an upgrade keeps the state" state dead io_errors
rm "$D/full"
ok "a write after the pool was extended" told "status 00" write 0 0 512
ok "ends the state by itself" soon state thin ready
ok "as the log says" logs 'event=lun_io_recovered lun=thin'
ok "a disk that hosts have given up stays critical" state dead io_errors
rm "$D/dead"
tell ask 0 1 $READ
ok "until a read succeeds" soon state dead ready
hosts_stop
ok "the daemon stops" finish TERM
ok "the log is clean" clean_log
result
