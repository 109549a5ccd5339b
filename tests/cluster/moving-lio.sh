#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# docs/moving.md: guest c changes from the kernel's LIO to Holdfast while guest a writes to ext4 over multipath, with the longest
# requests that LIO has allowed. The host may see no error, and no limit of a path may fall below that of its map, also after a rescan.
# shellcheck disable=SC2016,SC2153 # guests expand their commands; lib-cache.sh sets HF_CACHED
. "$(dirname "$0")/lib.sh"
hf_begin moving-lio
[ "$HF_TARGET" = holdfast ] || skip "needs holdfastd as the target"
hf_targetcli_make
tar -C "$HF_CACHED" -cf "$HF_RUN/share/targetcli.tar" usr
bundle "$HF_DAEMON"
bundle "$(dirname "$HF_DAEMON")/holdfast"
# What the two units do.
cat >"$HF_RUN/share/systemctl" <<-'EOF'
	#!/bin/bash
	case $* in
	"disable --now rtslib-fb-targetctl") targetctl clear ;;
	"enable --now holdfast") setsid -f holdfastd --config /etc/holdfast/holdfast.yaml >/hf/c/holdfastd.log 2>&1 ;;
	*) exit 1 ;;
	esac
EOF

truncate -s 2G "$HF_RUN/disks/c.img"
guest_boot c ubd "$HF_RUN/disks/c.img"
guest_boot a
guest c 'tar -C / -xf /hf/targetcli.tar
	install /hf/systemctl /usr/bin/
	for name in holdfast holdfastd; do
		printf "#!/bin/sh\nexec /hf/$name/run \"\$@\"\n" >/usr/bin/$name
		chmod +x /usr/bin/$name
	done
	mkdir -p /etc/rtslib-fb-target /run/holdfast /var/lib/holdfast /run/dbus
	dbus-daemon --system	# targetcli asks it for tcmu-runner
	modprobe -a loop target_core_file target_core_iblock iscsi_target_mod
	mount -t configfs configfs /sys/kernel/config
	mkfs.ext4 -q /dev/ubda
	mount /dev/ubda /srv
	truncate -s 512M /srv/loop.img
	losetup --sector-size 4096 /dev/loop0 /srv/loop.img
	targetcli <<-EOF
		/backstores/fileio create odd /srv/odd.img 200000100
		/backstores/fileio create 4k /srv/4k.img 200M
		/backstores/fileio/4k set attribute block_size=4096
		/backstores/block create loop /dev/loop0
		/backstores/block/loop set attribute emulate_tpu=1
		/iscsi create $IQN
		cd /iscsi/$IQN/tpg1
		luns/ create /backstores/fileio/odd
		luns/ create /backstores/fileio/4k
		luns/ create /backstores/block/loop
		acls/ create $(iqn a)
		exit
	EOF'
guest a 'initiator_start; multipath_start a1
	for fabric in 1 2; do
		iscsiadm -m node -T $IQN -p 10.77.$fabric.13:3260,1 -o new
		iscsiadm -m node -T $IQN -p 10.77.$fabric.13:3260 --login
	done
	paths_wait 6
	udevadm settle
	head -c 16M /dev/urandom >/tmp/data
	for map in mpath{a,b,c}; do
		mkfs.ext4 -q -b 4096 -E nodiscard,assume_storage_prezeroed /dev/mapper/$map
		mount -m /dev/mapper/$map /mnt/$map
	done'

limits() { guest_says a 'grep . /sys/block/sd*/queue/{max_sectors_kb,discard_max_bytes,write_zeroes_max_bytes}'; }
identity() { guest_says a "$(guide moving identity); grep . /sys/block/sd*/{size,queue/{*_block_size,write_cache}}"; }
# Each round writes other data.
round='for map in mpath{a,b,c}; do
		echo $EPOCHREALTIME 1<>/tmp/data
		dd if=/tmp/data of=/mnt/$map/data bs=16M oflag=direct conv=notrunc,fsync
		dd if=/mnt/$map/data of=/tmp/read bs=16M iflag=direct conv=notrunc
		cmp /tmp/read /tmp/data
	done'

limits=$(limits)
identity=$(identity)
say "the target in LIO: $limits"
grep -q max_sectors_kb:8192 <<<"$limits" || fail "LIO does not allow 8 MiB"

said=$(guest_says c "$(guide moving lio)" 2>&1) && fail "the import accepts a partial block"
[[ $said =~ truncate\ -s\ [0-9]+ ]] || fail "no advice for the partial block: $said"
guest c "${BASH_REMATCH[0]} /srv/odd.img"
said=$(guest_says c "$(guide moving lio)" 2>&1) && fail "--check does not notice that LIO has the device"
[[ $said = *"1 of 1 targets converted"*/dev/loop0*"in use"* ]] || fail "the conversion: $said"

say "the host writes"
guest_start a "background; until [ -e /tmp/stop ]; do $round; touch /tmp/writing; done"
guest a 'wait_for test -e /tmp/writing'
guest c "$(guide moving lio-over)"
guest c 'wait_for eval "[ \$(holdfast session list | grep -c $(iqn a)) = 2 ]"'
say "the target is in Holdfast now"
guest a 'paths_wait 6; touch /tmp/stop'
guest_wait a >/dev/null
guest a "$round"

say "the host rescans"
guest a 'iscsiadm -m session --rescan; udevadm settle'
expect "the identities of the disks" "$(identity)" "$identity"
expect "limits that the rescan has lowered" "$(paste -d: <(echo "$limits") <(limits) | awk -F: '$4 < $2')" ""
guest a "$round"
expect "ALUA priorities" "$(guest_says a 'multipath -ll | grep -o "prio=[-0-9]*" | sort -u')" prio=50
# Errors of single paths are normal while no target listens.
guest a 'paths_wait 6
	for map in mpath{a,b,c}; do
		umount /mnt/$map
		e2fsck -fn /dev/mapper/$map
	done
	thin=/dev/$(ls /sys/block/$(basename $(lun_dev $IQN 2))/holders)
	blkdiscard -f $thin
	blkdiscard -fz $thin
	dmesg >/tmp/dmesg
	fails grep -E "error, dev dm-|EXT4-fs (error|warning)|over max size|Illegal Request" /tmp/dmesg'
say "done"
