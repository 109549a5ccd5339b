#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What `make install` leaves behind works: files in place, options answer, examples pass --check, the quick start serves and stops.
set -u
cd "$(dirname "$0")/../.." || exit 1
B=${1:-build}
top=$PWD
tmp=$(mktemp -d)
pid=
cleanup() { [ -z "$pid" ] || kill -9 "$pid" 2> /dev/null; rm -rf "$tmp"; }
trap cleanup EXIT
. tests/is.sh
. tests/soon.sh
. tests/stall.sh
. tests/figure.sh

is "make install" make --no-print-directory B="$B" DESTDIR="$tmp/root" PREFIX=/usr install
d=$tmp/root/usr/sbin/holdfastd
for f in usr/sbin/holdfastd usr/bin/holdfast usr/bin/holdfast-doctor usr/lib/holdfast/holdfast-tcmu usr/share/man/man8/holdfast-doctor.8 usr/share/man/man8/holdfastd.8 usr/share/man/man5/holdfast.yaml.5 \
	usr/lib/udev/rules.d/64-holdfast-served.rules usr/lib/systemd/system/holdfast-{drives.service,groups.service,groups.timer} \
	usr/lib/udev/rules.d/69-holdfast-thin.rules usr/lib/sysusers.d/holdfast.conf usr/sbin/holdfast-api usr/share/man/man8/holdfast-api.8 usr/lib/systemd/system/holdfast-api.service \
	usr/share/man/man8/holdfast.8 usr/share/man/man7/holdfast-control.7 usr/lib/ocf/resource.d/holdfast/{monitor,server} usr/lib/systemd/system/holdfast.service \
	$(printf '%s\n' target/tools/pair/{*.py,fence-peer} | sed 's|^target/tools|usr/lib/holdfast|') \
	usr/share/holdfast/{Backup-Csv.ps1,sg_persist/{run.sh,expected}} usr/share/bash-completion/completions/holdfast usr/share/zsh/vendor-completions/_holdfast \
	$(printf '%s\n' conf/{api/*,examples/*.yaml,monitoring/*} | sed 's|^conf|usr/share/doc/holdfast|') \
	usr/share/doc/holdfast/docs/README.md $(grep -o ']([a-z-]*\.md)' docs/README.md | sed 's|](\(.*\))|usr/share/doc/holdfast/docs/\1|'); do
	is "$f is installed" test -s "$tmp/root/$f"
done
is "the unit starts the installed daemon" grep -q '^ExecStart=/usr/sbin/holdfastd' "$tmp/root/usr/lib/systemd/system/holdfast.service"
is "--version" sh -c "'$d' --version | grep -q '^holdfastd [0-9]'"
is "--help" sh -c "'$d' --help | grep -q -- --check"
is "holdfast finds its doctor" sh -c "'$tmp/root/usr/bin/holdfast' doctor --list | grep -q '^pr-reserve '"
is "an unknown option is refused" sh -c "! '$d' --nonsense"
is "a missing file is refused by name" sh -c "! '$d' --config /nonexistent.yaml --check 2>&1 | grep -q ok && '$d' --config /nonexistent.yaml --check 2>&1 | grep -q /nonexistent.yaml"
mkdir -p "$tmp/cwd/run/data"
cd "$tmp/cwd" || exit 1
is "conf/quickstart.yaml passes --check" "$d" --config "$top/conf/quickstart.yaml" --check
# The daemon gets the capabilities that the unit leaves it.
caps=-all
for cap in $(sed -n 's/^CapabilityBoundingSet=//p' "$tmp/root/usr/lib/systemd/system/holdfast.service"); do
	cap=${cap#CAP_}
	caps=$caps,+${cap,,}
done
if [ -x /usr/bin/iscsi-ls ]; then
	setpriv --no-new-privs --bounding-set "$caps" "$d" --config "$top/conf/quickstart.yaml" > log 2>&1 &
	pid=$!
	ready_or_ended() { grep -qs state=ready log || ! kill -0 $pid 2> /dev/null; }
	soon ready_or_ended
	is "the quick start is ready" grep -q state=ready log
	is "the unit gives the quorum disk's event loop its priority" grep -q 'event=lane .*nice=-10$' log
	is "it shows its two targets" sh -c "[ \$(timeout 60 iscsi-ls iscsi://127.0.0.1 | grep -c '^Target:iqn.2026-11.com.example:') = 2 ]"
	is "the witness has no volatile cache" soon sh -c "timeout 60 iscsi-inq iscsi://127.0.0.1/iqn.2026-11.com.example:quorum/0 | grep -q WITNESS"
	kill -TERM $pid
	await_end $pid || kill -9 $pid
	wait $pid
	is "SIGTERM ends it with status 0" stopped_well $? log
	figure "stop of an idle daemon" "$stop_ms" ms max 5000
	grep -q state=ready log || cat log
	pid=
else
	skip "quick start: libiscsi-bin is not installed"
fi
echo "$passed passed, $failed failed, $skipped skipped"
[ $failed = 0 ]
