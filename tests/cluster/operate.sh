#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# docs/operate.md, block by block: disks grow, come and go, a host and a secret change, while a Linux host writes and verifies. Then
# random reloads. The host sees no error and loses no session, and at the end the daemon serves what a fresh start would.
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-server.sh"
hf_begin operate

reload='holdfast --json reload'
server_boot
server 'cat >/etc/holdfast/holdfast.yaml <<-EOF
	# The storage of the test.
	data_dir: /srv
	targets:
	  - name: iqn.2026-11.com.example:disk
	    initiators: ["iqn.2026-11.com.example:[ab]"]	# the two hosts
	    auth: {user: node, secret: the-secret-of-the-node}
	    luns:
	      - {lun: 1, name: ext4, path: ext4.img, size: 320M}	# grows
	      - lun: 2
	        name: xfs
	        path: xfs.img
	      - {lun: 3, name: raw, path: raw.img, size: 64M}
	EOF
	chmod 600 /etc/holdfast/holdfast.yaml
	truncate -s 320M /srv/xfs.img
	printf a-new-secret-of-the-node >/run/new-secret
	systemctl start holdfast'
guest_boot a
guest a 'initiator_start
	iscsiadm -m discovery -t sendtargets -p $PORTAL
	node_set $IQN node.session.auth.authmethod=CHAP node.session.auth.username=node \
		node.session.auth.password=the-secret-of-the-node
	path_login 1
	mkdir /ext4 /xfs
	mkfs.ext4 -q $(lun_dev $IQN 1); mount $(lun_dev $IQN 1) /ext4
	mkfs.xfs -q $(lun_dev $IQN 2); mount $(lun_dev $IQN 2) /xfs
	dmesg -C'
sessions() { server_says 'holdfast --json session list' | jq -c '[.sessions[] | select(.type == "normal") | .tsih]'; }
before=$(sessions)
guest_start a '
	/hf/stamp-dev run $(lun_dev $IQN 3) /tmp/ledger fua,flush 1 3600 /tmp/stop >/tmp/stamps &
	while ! [ -e /tmp/stop ]; do
		for fs in ext4 xfs; do
			fio --name=$fs --directory=/$fs --size=4M --rw=randwrite --bsrange=4k-64k \
				--fsync=16 --overwrite=1 --verify=crc32c --verify_fatal=1 --minimal >/tmp/fio.said
		done
		sleep 0.5
	done
	wait'

say "mounted disks grow, and the host uses the space"
server "$(guide operate grow)"
server "$(guide operate grow-device)"
guest a "DISK=\$(lun_dev \$IQN 1); $(guide operate host-ext4)
	xfs_growfs /xfs
	for fs in ext4 xfs; do
		[ \$(df --output=size -BM /\$fs | tail -n 1 | tr -dc 0-9) -gt 440 ]
		fallocate -l 400M /\$fs/more
		dd if=/dev/urandom of=/\$fs/more bs=1M count=8 seek=390 conv=notrunc,fsync status=none
		rm /\$fs/more
	done"

say "a disk comes and goes"
server "$(guide operate add)"
guest a 'iscsiadm -m session --rescan; dd if=/dev/zero of=$(lun_dev $IQN 4) bs=1M count=8 oflag=direct status=none
	echo 1 >/sys/block/$(basename $(lun_dev $IQN 4))/device/delete'
server "$(guide operate remove)"
server 'test -e /srv/more.img'

say "a host comes and goes, and the secret changes"
server "$(guide operate host)"
server "holdfast secret set disk /run/new-secret"
expect "the sessions" "$(sessions)" "$before"
guest a 'node_set $IQN node.session.auth.password=a-new-secret-of-the-node'

say "reloads of valid and broken files"
server "cp /etc/holdfast/holdfast.yaml /run/good.yaml
	for i in {1..60}; do
		case \$((RANDOM % 5)) in
		0) sed 's/size: 512M/size: much/' /run/good.yaml ;;
		1) sed 's/^    luns:/    alias: \"number \$i\"\n    luns:/' /run/good.yaml; echo 'limits: {commands: 64}' ;;
		2) cat /run/good.yaml; echo '      - {lun: 9, name: extra, backend: memory, size: 8M}' ;;
		3) head -c \$((RANDOM % 300)) /run/good.yaml ;;
		4) sed 's/size: 64M}/size: 64M, iops: '\$((500 + RANDOM % 5000))', bandwidth: 20M}/' /run/good.yaml ;;
		esac >/etc/holdfast/holdfast.yaml
		$reload --force >/run/said 2>&1 || grep -q 'nothing' /run/said
	done
	cat /run/good.yaml >/etc/holdfast/holdfast.yaml
	$reload --force"
expect "the sessions" "$(sessions)" "$before"

guest a 'touch /tmp/stop'
guest_wait a
guest a 'no_io_errors; cat /tmp/stamps >&2; umount /ext4 /xfs
	e2fsck -fn $(lun_dev $IQN 1); xfs_repair -n $(lun_dev $IQN 2)
	iscsiadm -m node -T $IQN --logout
	path_login 1		# with the new secret
	iscsiadm -m node -T $IQN --logout'
say "the comments and the order of the configuration are as they were"
server 'grep -q "^# The storage of the test" /etc/holdfast/holdfast.yaml
	grep -q "size: 512M}.*# grows" /etc/holdfast/holdfast.yaml'
served() { server_says 'holdfast --json lun list' | jq -S '[.luns[] | {target, lun, name, size, serial, naa, state}]'; }
before=$(served)
server 'systemctl stop holdfast; while pgrep -x holdfastd >/dev/null; do sleep 0.1; done; systemctl start holdfast'
expect "what a fresh start serves" "$(served)" "$before"
say "done"
