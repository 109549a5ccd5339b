#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# This version writes the handover record as each earlier one did: with the same names, and in the same scenario with the same values. The
# other tests of upgrades show that it reads what it writes, so it also reads their records.
#
#	tests/daemon/upgrade_record.sh [BUILD]
#	tests/daemon/upgrade_record.sh BUILD make NAME
#
# `make` saves the record as tests/daemon/stores/records/NAME.record, and the names in the source as NAME.names. Those cover the fields that
# the scenario leaves 0, and the entries of gateways. If a struct's member is renamed, give its row the old .name.
# shellcheck disable=SC2034,SC2154 # variables of the sourced files
# shellcheck source=tests/daemon/local_lib.sh
. "$(dirname "$0")/local_lib.sh"
need python3 cc
export LC_ALL=C
records=tests/daemon/stores/records

# The fields whose values depend on time, chance, the machine or defaults. Only their kinds and names are compared.
cat > "$D/varying" <<'END'
_(ms|ns|us)=
^(configuration|program|upgrade|snapshot_job|tokens):
^(descriptor:fd|copy_result:token|token:bytes|snapshot_chain:id|witness:.*picture)=
^lu:(since|options|writers.*|disk.caps.*|state.(born|ino|marked|file.version|tie.tie))=
^lu_counters:latency
^reactor_counters:
^snapshot_chain:(from|seq)=
^session:(listen|ports|window|maxcmdsn|params.own_max_recv_dsl)=
END
fields() {
	python3 tests/daemon/upgrade_record.py "$1" > "$D/all"
	{ cut -d: -f1 "$D/all"; grep -vEf "$D/varying" "$D/all"; } | sort -u
}
# A name that is in several tables has several lines.
names() {
	grep -rlE --include='*.c' 'record_(begin|put_)' target backends | xargs cc -E -I. -D_GNU_SOURCE |
		grep -oP '(\{ \.name = |(record_\w+|_begin|put_list)\([^,()]*out, )"\K[^"]+' | sort
}
# has_all OLD NEW: prints the lines that are missing.
has_all() { [ -s "$1" ] && ! comm -23 "$1" "$2" | grep .; }

# Paths are relative, so that they are the same in each run.
mkdir "$D/steps"
ln -s "$(realpath "$B/tests/daemon/holdfastd-steps")" "$D/holdfastd"
in_directory() { exec env -C "$D" UPGRADE_STEPS=steps ./holdfastd "$@"; }
holdfastd=in_directory
uuid=00000000-0000-4000-8000-00000000000
cat > "$D/a.yaml" <<END
state_dir: state
control: run/control.sock
$LIMITS
reactors: 1
portals: [{name: net, listen: "127.0.0.1:${ports[0]}", group: 7}]
targets:
  - name: $IQN:t
    initiators: ["*"]
    luns:
      - {lun: 0, name: csv, path: csv.img, size: 1M, uuid: ${uuid}1}
      - {lun: 1, name: old, backend: memory, size: 1M, uuid: ${uuid}2}
      - {lun: 2, name: quorum, type: witness, path: quorum.img, size: 1M, uuid: ${uuid}3}
END
set_up start a.yaml
hosts_start
tell alias node
for host in a b; do set_up tell open "$IQN:t" "$IQN:$host" 1; done
good() { set_up told "status 00" "$@"; }
for path in {0,1}\ {0,1,2}; do
	tell ready "$path"
	good ready "$path"
done
good register 0 0 0xa
good register 1 0 0xb
good reserve 0 0 0xa 5
good register 0 2 0xa
good register 1 2 0xb
good reserve 0 2 0xa 1
good preempt 0 2 0xa 0xb # a unit attention for the second host
good modes_now 0 0 0812000000000000000000000000000000000000 # and another one
good reserve6 0 1
set_up told "status 18" write 1 1 512
hf snapshot create csv one
set_up test "$rc" = 0
good fill 0 0 8 4096 1
good populate 0 0 8

touch "$D/steps/program_exec"
"$D/holdfast" --socket "$S" upgrade > "$D/client" 2>&1 &
client=$!
set_up soon test -e "$D/steps/held"
set_up cp "$(find "/proc/$daemon/fd" -lname '*holdfast-handover*')" "$D/record"
rm "$D/steps/held"
ok "the upgrade" wait "$client"
follow_upgrade
hosts_stop
ok "the daemon stops" finish TERM

fields "$D/record" > "$D/fields"
names > "$D/names"
if [ "${2:-}" = make ]; then
	install -D -m 644 "$D/record" "$records/$3.record"
	cp "$D/names" "$records/$3.names"
fi
for record in "$records"/*.record; do
	fields "$record" > "$D/old"
	ok "the fields and values of $record" has_all "$D/old" "$D/fields"
	ok "and its names" has_all "${record%.record}.names" "$D/names"
done
result
