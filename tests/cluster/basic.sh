#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A Linux host discovers its disks, logs in with CHAP and digests, writes to ext4 and XFS on them, and reads its data again after
# a new login. It copies between them with EXTENDED COPY. At the end it adds a single disk by its number.
. "$(dirname "$0")/lib.sh"
hf_begin basic
HF_ROOT_KIND=small

disk 1 ext4 1G
disk 2 xfs 1G
target_auth node secret-of-the-node array secret-of-the-array
target_patient
target_start
guest_boot a
guest a 'initiator_patient; initiator_start'

say "discovery shows the target on its portals"
found=$(guest_says a 'iscsiadm -m discovery -t sendtargets -p $PORTAL')
grep -q "^$HF_PORTAL,1 $HF_IQN\$" <<<"$found"
# One path is enough here.
guest a 'for p in $(ls /etc/iscsi/nodes/$IQN | grep -v "^$ADDR,"); do
		iscsiadm -m node -T $IQN -p ${p%%,*} -o delete
	done'

say "without CHAP, and with a wrong secret, there is no login"
guest a '! iscsiadm -m node -T $IQN --login'
guest a 'node_set $IQN node.session.auth.authmethod=CHAP \
		node.session.auth.username=node node.session.auth.password=not-the-secret
	! iscsiadm -m node -T $IQN --login'

say "login with CHAP"
guest a 'node_set $IQN node.session.auth.password=secret-of-the-node
	iscsiadm -m node -T $IQN --login
	iscsiadm -m node -T $IQN --logout'

say "mutual CHAP: the host rejects a target with a wrong secret and accepts it with the right one"
guest a 'node_set $IQN node.session.auth.username_in=array \
		node.session.auth.password_in=not-the-arrays-secret
	! iscsiadm -m node -T $IQN --login'
guest a 'node_set $IQN node.session.auth.password_in=secret-of-the-array \
		"node.conn[0].iscsi.HeaderDigest=CRC32C" "node.conn[0].iscsi.DataDigest=CRC32C"
	dmesg -C
	iscsiadm -m node -T $IQN --login'
digests=$(guest_says a 'cat /sys/class/iscsi_connection/connection*/{header,data}_digest')
expect "header and data digests" "$(xargs <<<"$digests")" "1 1"

say "ext4 and XFS"
guest a 'mkdir -p /ext4 /xfs
	mkfs.ext4 -q $(lun_dev $IQN 1); mount $(lun_dev $IQN 1) /ext4
	mkfs.xfs -q $(lun_dev $IQN 2); mount $(lun_dev $IQN 2) /xfs'
guest a 'for fs in ext4 xfs; do
		fio --name=$fs --directory=/$fs --size=16M --rw=randwrite --bsrange=4k-256k \
			--ioengine=libaio --iodepth=16 --direct=1 --verify=crc32c --verify_fatal=1 --minimal
		fio --name=$fs-fsync --directory=/$fs --size=1M --rw=randwrite --bs=4k --fsync=8 \
			--verify=crc32c --verify_fatal=1 --minimal
		dd if=/dev/urandom of=/$fs/random bs=1M count=4 status=none
	done
	find /ext4 /xfs -type f | xargs sha256sum >/tmp/sums
	[ $(wc -l </tmp/sums) = 6 ]'

for fs in ext4 xfs; do
	guest a "dd if=/dev/urandom of=/$fs/big bs=1M count=16 status=none; sync -f /$fs"
	before=$(disk_used $fs)
	# Both file systems free blocks in the background. Unmounting waits for that.
	guest a "rm /$fs/big; dev=\$(findmnt -no SOURCE /$fs); umount /$fs; mount \$dev /$fs; fstrim -v /$fs"
	after=$(disk_used $fs)
	say "fstrim of $fs freed $(((before - after) >> 20)) of 16 MiB"
	[ $((before - after)) -ge $((12 << 20)) ] || fail "fstrim of $fs: $before before, $after after"
done

say "logout, login: the data is there"
guest a 'umount /ext4 /xfs; no_io_errors; iscsiadm -m node -T $IQN --logout; wait_for fails lun_find $IQN 1; dmesg -C'
guest a 'iscsiadm -m node -T $IQN --login
	e2fsck -fn $(lun_dev $IQN 1); xfs_repair -n $(lun_dev $IQN 2)
	mount $(lun_dev $IQN 1) /ext4; mount $(lun_dev $IQN 2) /xfs
	sha256sum --quiet -c /tmp/sums
	umount /ext4 /xfs
	no_io_errors
	iscsiadm -m node -T $IQN --logout'

say "sg_xcopy copies between the disks inside the target"
guest a 'iscsiadm -m node -T $IQN --login
	from=$(lun_dev $IQN 1) to=$(lun_dev $IQN 2)
	mkdir -p /dev/block # sg_xcopy opens the links that udev makes there
	for disk in $from $to; do ln -sf $disk /dev/block/$(cat /sys/block/${disk##*/}/dev); done
	dd if=/dev/urandom of=/tmp/data bs=1M count=5 status=none
	dd if=/tmp/data of=$from bs=1M seek=100 oflag=direct status=none
	sg_xcopy if=$from of=$to bs=512 skip=204800 seek=409600 count=8192
	sg_xcopy --on_src if=$from of=$to bs=512 skip=212992 seek=417792 count=2048
	dd if=$to bs=1M skip=200 count=5 iflag=direct status=none | cmp - /tmp/data
	iscsiadm -m node -T $IQN --logout; wait_for fails lun_find $IQN 1'
expect "bytes that the target has copied" "$(holdfast --json lun list xfs | jq '.luns[0].copy.bytes')" $((5 << 20))

# As Kubernetes and OpenStack do. The kernel's first INQUIRY then has the LUN in its CDB, too.
say "a host that adds a single LUN by its number finds that one"
guest a 'node_set $IQN node.session.scan=manual
	iscsiadm -m node -T $IQN --login
	fails lun_find $IQN 2
	host=$(dirname "$(readlink -f /sys/class/iscsi_session/session*/device)")
	echo "0 0 2" >"/sys/class/scsi_host/${host##*/}/scan"
	lun_dev $IQN 2
	fails lun_find $IQN 1
	iscsiadm -m node -T $IQN --logout'

target_stop
say "done"
