#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# conf/holdfast.service under Debian's systemd in guest a, as root and then with `user`, while the host b writes and verifies.
# shellcheck disable=SC2016,SC2034 # guests expand their commands; lib.sh reads the variables
# shellcheck source=/dev/null
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-systemd.sh"
hf_begin systemd
hf_linux_default 6.1
systemd_begin
config=/etc/holdfast/holdfast.yaml

# The disk is where PrivateTmp= would lose it. The witness needs CAP_SYS_NICE.
cat >"$HF_RUN/share/holdfast.yaml" <<-END
	portals: [{name: a, listen: "10.77.1.11:3260"}]
	targets:
	  - name: $HF_IQN
	    luns:
	      - {lun: 0, name: data, path: /var/tmp/disks/data.img, size: 32M}
	      - {lun: 1, name: quorum, path: quorum.img, size: 16M, type: witness}
END

cat >"$HF_RUN/share/server.sh" <<-'END'
	running() { [ "$(systemctl is-active holdfast)" = active ]; }
	closed() { [ -z "$(ss -Htln sport = :3260)" ]; }
END

server_says() { systemd_says a ". /hf/server.sh; $1"; }
server() { server_says "$1" >/dev/null; }
unit() { server_says "systemctl show holdfast -p $1" | sort | cut -d= -f2 | xargs; }
process() { guest_says a 'cat /proc/$(pgrep -x holdfastd)/status' | sed -En 's/^(Uid|CapEff|NoNewPrivs|Seccomp):\s0*(\w+).*/\2/p' | xargs; }
socket() { guest_says a 'ss -Htlne sport = :3260' | sed -n 's/.* ino:\([0-9]*\).*/\1/p'; }
session() { guest_says a 'holdfast --json session list' | jq_value -c '.sessions[] | [.isid, .tsih, .peer]'; }

# under_load COMMANDS: runs them on the server while the host writes. Sets $report to the writer's report.
under_load() {
	guest b 'rm -f /tmp/stop'
	guest_start b "/hf/stamp-dev -w 5 run /dev/data /tmp/ledger fua,flush 2 3600 /tmp/stop"
	guest b 'writes_wait /dev/data 20'
	server "$1"
	guest b 'writes_wait /dev/data; touch /tmp/stop'
	report=$(guest_wait b)
	guest b '/hf/stamp-dev check /dev/data /tmp/ledger | tee /dev/stderr | grep " 0 bad, 0 lost"; no_io_errors'
	server 'wait_for running'
}

# life_cycle WHO "UID CAPABILITIES": an upgrade, a reload, a restart and a crash.
life_cycle() {
	local state=InvocationID,MainPID,NFileDescriptorStore before port

	say "$1: holdfast upgrade"
	port=$(socket)
	[ -n "$port" ] || fail "the port is closed"
	expect "uid, capabilities and sandbox" "$(process)" "$2 1 2"
	before=$(unit $state && session)
	under_load 'systemctl reload holdfast
		cp /usr/sbin/holdfastd /tmp; install /tmp/holdfastd /usr/sbin
		holdfast upgrade
		wait_for running
		systemctl reload holdfast
		test /proc/$(pgrep -x holdfastd)/exe -ef /usr/sbin/holdfastd'
	expect "service and session" "$(unit $state && session)" "$before"
	expect "uid, capabilities and sandbox" "$(process)" "$2 1 2"

	say "$1: systemctl restart"
	under_load 'systemctl restart holdfast'
	writer_paused "restart as $1, Linux host" "$report" 400
	[ "$(unit $state)" != "$(head -n 1 <<<"$before")" ] || fail "the check of the service does not detect a restart"
	expect "the listening socket" "$(socket)" "$port"

	say "$1: kill -9"
	under_load 'kill -9 $(pgrep -x holdfastd)'
	writer_paused "crash as $1, Linux host" "$report" 2500
	expect "stored sockets and restarts" "$(unit NFileDescriptorStore,NRestarts)" "1 1"
	expect "the listening socket" "$(socket)" "$port"
	expect "uid, capabilities and sandbox" "$(process)" "$2 1 2"
}

HF_GUEST_MEMORY=448M guest_boot a # half of it is its disk, which must not get nearly full
guest_boot b
systemd_boot a 'install -D -m 600 -t /etc/holdfast /hf/holdfast.yaml
	mkdir /var/tmp/disks'
server 'wait_for running'
guest b 'initiator_patient; initiator_start
	iscsiadm -m discovery -t sendtargets -p 10.77.1.11:3260
	iscsiadm -m node -T $IQN --login
	ln -s $(lun_dev $IQN 0) /dev/data'
life_cycle root "0 18244cf" # all of CapabilityBoundingSet=

say "a restart with a bad configuration closes the port, and the service stays failed and shows the cause"
under_load "echo 'colour: red' >>$config
	fails systemctl reload holdfast
	running
	fails systemctl restart holdfast
	wait_for closed
	wait_for grep 'colour: unknown key' /hf/a/journal.log
	wait_for systemctl is-failed holdfast
	{ systemctl status -n 0 holdfast || :; } | grep 'Status: .*colour: unknown key'
	journalctl -p err -t holdfastd | grep 'colour: unknown key'
	journalctl -p info..info -t holdfastd | grep event=ready
	sed -i /colour/d $config
	systemctl start holdfast"

say "the change to a user, as in holdfastd(8)"
under_load "echo 'user: holdfast' >>$config
	systemctl stop holdfast
	fails holdfastd --check 2>/tmp/errors
	sed -n 's/.*to repair: //p' /tmp/errors | sh -e
	holdfastd --check
	systemctl start holdfast"
life_cycle holdfast "$(server_says 'id -u holdfast') 800000" # CAP_SYS_NICE

say "the kernel records when a killed daemon has ended"
server 'grep -q SYSV48467374 /proc/$(pgrep -x holdfastd)/maps'

# User-Mode Linux has no huge pages, and its network card cannot gather. The library hides both.
say "the unit lets the user send without a copy"
cp "$HF_BUILD/tests/commands/remote_host.so" "$HF_RUN/share/"
server 'install -m 644 /hf/remote_host.so /usr/lib/
	mkdir /etc/systemd/system/holdfast.service.d
	printf "[Service]\nEnvironment=LD_PRELOAD=/usr/lib/remote_host.so ASSUME_HUGE_PAGES=1\n" >/etc/systemd/system/holdfast.service.d/test.conf
	systemctl daemon-reload
	systemctl restart holdfast
	modprobe loop
	truncate -s 8M /tmp/direct.img
	device=$(losetup -f --show /tmp/direct.img)
	chown holdfast $device
	holdfast lun add '"$HF_IQN"'/2 direct path=$device direct=on'
guest b 'iscsiadm -m session --rescan; dd if=$(lun_dev $IQN 2) of=/dev/null bs=4M iflag=direct'
expect "uid" "$(process | cut -d' ' -f1)" "$(server_says 'id -u holdfast')"
sent_without_copy() { server_says 'holdfast --json status' | jq_true '[.reactors[].zero_copy_bytes] | add > 0'; }
hf_becomes sent_without_copy
server 'rm -r /etc/systemd/system/holdfast.service.d; systemctl daemon-reload'

say "the support file has the daemon's log from the journal"
server 'holdfast support /tmp/support.txt
	sed -n "/^===== log =====/,/^===== /p" /tmp/support.txt | grep event=ready'

say "systemctl stop after an upgrade"
server 'holdfast upgrade; systemctl stop holdfast; closed'
expect "the service" "$(unit ActiveState,NFileDescriptorStore,Result)" "inactive 0 success"

say "a user that does not exist is awaited for a while, but not for ever"
server "sed -i 's/^user: holdfast/user: holdfsat/' $config
	fails systemctl start holdfast
	sed -i 's/^user: holdfsat/user: holdfast/' $config"
expect "the service" "$(unit ActiveState,ExecMainStatus)" "failed 78"

say "the service does not take the control socket from a daemon that was started by hand"
server 'holdfastd 2>/hf/a/by-hand.log &
	wait_for grep state=ready /hf/a/by-hand.log
	fails systemctl start holdfast
	systemctl stop holdfast
	holdfast status | grep -x "pid *$!"
	kill $!
	wait'

say "docs/backups.md on the server that init makes, which is also its own backup server"
init="rm -rf /etc/holdfast/* /var/lib/holdfast* /srv/holdfast
	holdfast init --platform kvm --network 10.77.1.0/24 --host c=iqn.2026-11.com.example:c --disk first=16M"
# The administrator's own login is not tested.
admin_ssh='ssh() { sh -c "$2"; }'
identity() { server_says 'holdfast --json lun list csv1' | jq_value -c '.luns[0] | [.target, .lun, .naa, .size, .state]'; }
guest b 'iscsiadm -m node --logoutall all || :'
server "echo '127.0.0.1 nas' >>/etc/hosts
	mkdir -p /run/sshd
	/usr/sbin/sshd -o ListenAddress=127.0.0.1
	$(guide backups account)
	$init
	systemctl start holdfast
	head -c 8M /dev/urandom >/tmp/data
	install -o holdfast /tmp/data /srv/holdfast/csv1.img
	holdfast lun add data csv1 path=csv1.img
	holdfast lun add data sql path=sql.img size=16M
	$admin_ssh
	$(guide backups add)
	$(guide backups verify)
	$(guide host-access recovery-host; guide host-access recovery-target)
	$(guide restore copy)
	holdfast backup add local luns=csv1 to=/srv/local
	holdfast backup run local
	holdfast status --check"

say "a temporary LUN within the unit's sandbox, also after an upgrade and a restart"
server 'holdfast host add --force b initiators=iqn.2026-11.com.example:b'
copy=$(server_says 'holdfast --json backup open --force local csv1 b' | jq_value -r .target)
guest b "iscsiadm -m node -T $copy -p 10.77.1.11 -o new
	iscsiadm -m node -T $copy --login
	ln -s \$(lun_dev $copy 0) /dev/copy
	echo changed | dd of=/dev/copy bs=4K conv=sync oflag=direct"
server 'holdfast upgrade; wait_for running; systemctl restart holdfast'
expect "the temporary LUN" "$(guest_says b 'dd if=/dev/copy bs=1M iflag=direct status=none | cksum')" \
	"$(server_says '{ echo changed | dd bs=4K conv=sync status=none; tail -c +4097 /tmp/data; } | cksum')"
guest b "iscsiadm -m node -T $copy --logout"
server 'holdfast backup close --force csv1-backup'

say "a restore on a new server"
before=$(identity)
server "systemctl stop holdfast
	$init
	systemctl start holdfast
	$admin_ssh
	$(guide backups add | head -n 1)
	$(guide upgrade bare)
	cmp /tmp/data /srv/holdfast/csv1.img
	$(guide backups add)
	$(guide backups verify)
	holdfast status --check"
expect "the restored LUN" "$(identity)" "$before"
say "done"
