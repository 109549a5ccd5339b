#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A change of each key of a LUN is refused, on every route, while a Linux host writes and verifies on XFS. The host sees no error.
# shellcheck disable=SC2016 # the guest and the server expand these
# shellcheck source=/dev/null
. "$(dirname "$0")/lib.sh"
# shellcheck source=/dev/null
. "$HF_DIR/lib-server.sh"
hf_begin refused

server_boot
cp "$HF_TOP/tests/daemon/refused.py" "$HF_RUN/run/"
server 'truncate -s 1G /srv/fs
	loop=$(losetup -f --show -b 4096 /srv/fs)
	mkfs.ext4 -q -b 4096 $loop; mkdir /srv/m; mount $loop /srv/m
	losetup -d $loop	# when the server ends
	cat >/etc/holdfast/holdfast.yaml <<-EOF
	data_dir: /srv/m
	driver: epoll
	targets:
	  - name: iqn.2026-11.com.example:disk
	    initiators: ["*"]
	    luns:
	      - {lun: 1, name: vms, path: vms.img, size: 2G}
	EOF
	systemctl start holdfast'
guest_boot a
guest a 'initiator_start
	iscsiadm -m discovery -t sendtargets -p $PORTAL
	path_login 1
	mkdir /xfs; mkfs.xfs -q $(lun_dev $IQN 1); mount $(lun_dev $IQN 1) /xfs
	dmesg -C'
guest_start a 'while ! [ -e /tmp/stop ]; do
		fio --name=xfs --directory=/xfs --size=8M --rw=randwrite --bsrange=4k-64k --fsync=16 --overwrite=1 \
			--verify=crc32c --verify_fatal=1 --minimal >/tmp/fio.said
	done'
guest a 'writes_wait $(lun_dev $IQN 1) 50'
keys=$(server_says 'python3 /run/refused.py /etc/holdfast/holdfast.yaml holdfast')
say "changes of $keys keys were refused"
guest a 'writes_wait $(lun_dev $IQN 1) 50; touch /tmp/stop'
guest_wait a
guest a 'no_io_errors; umount /xfs; xfs_repair -n $(lun_dev $IQN 1); iscsiadm -m node -T $IQN --logout'
server '! grep event=lun_closed /run/holdfastd.log'
say "done"
