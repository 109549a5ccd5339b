#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The manual, page by page, on one installed server. Nothing stands in for systemd, udev, ssh or a reboot. Two hosts with multipathd and
# the ALUA handler write to the disk vms all the time, under a reservation of b. After each page the service is restarted and killed,
# and twice all machines reboot.
# shellcheck source=/dev/null disable=SC2016,SC2034 # guests expand their commands; lib.sh reads the variables
: "${HF_GUARD:=600}"	# an emulated host needs 30 CPU seconds to boot
. "$(dirname "$0")/lib.sh"
. "$HF_DIR/lib-qemu.sh"
. "$HF_DIR/lib-machine.sh"
. "$HF_DIR/lib-journey-drive.sh"
EXAMPLE=iqn.2026-11.com.example

# ---- typing

# on MACHINE COMMANDS, says MACHINE COMMANDS: like guest and guest_says.
on() { guest "$1" ". /hf/guest-journey.sh; cd; $2"; }
says() { guest_says "$1" ". /hf/guest-journey.sh; cd; $2"; }
on_hosts() { on_each "a b" "$1"; }

# Unlike `guests`, this leaves the writers to guest_wait.
on_each() {
	local -A HF_BACK
	guests "$1" ". /hf/guest-journey.sh; cd; $2"
}

# typed guide_shows PAGE BLOCK [SCRIPT]: runs the block on the server, after sed has applied the script, and checks its output. Only
# the first page shows the names that `init` gives to targets.
typed() {
	local output
	output=$(says s "$(guide "$2" "$3" | sed "s/status --check\$/& || :/; ${4:-}")") || fail "$2, block $3: $output"
	[ "$2" = first-cluster ] || output=${output//iqn.2026-11.io.holdfast.storage/$EXAMPLE}
	"${@:1:3}" <<<"$output"
}

# For a block that only shows a state, which the daemon reaches in the background.
typed_soon() {
	HF_NAP=2 hf_wait hf_apart typed "$@" || typed "$@"
}

# quoted PAGE COMMAND [WORD=VALUE]...: prints a command from the text of a page, with values in place of its words.
quoted() {
	local command=$2 pair
	tr -s '\n ' ' ' <"$HF_TOP/docs/$1.md" | grep -F "\`$2\`" >/dev/null || {
		kill $$	# `fail` ends only the subshell in which this runs
		fail "the guide $1 has no command $2"
	}
	for pair in "${@:3}"; do
		command=${command//${pair%%=*}/${pair#*=}}
	done
	echo "$command"
}

query() { says s "holdfast --json $1" | jq_value -r "$2"; }
naa() { query "lun list $1" '.luns[0].naa'; }

# attach HOST LUN...: the host rescans. Until it reboots, /dev/LUN is then the map.
attach() {
	local lun links=
	for lun in "${@:2}"; do
		links+="; ln -sf mapper/\$(map_of $(naa "$lun")) /dev/$lun"
	done
	on "$1" "$(quoted operate 'iscsiadm -m session --rescan')$links"
}

# ---- what must last

# Each host has its own lanes on the disk. They are overwritten in about a minute, so a check follows each disturbance.
io_start() {
	local host
	for host; do
		guest_start "$host" "rm -f /run/stop; [ -e /root/ledger ] || first='-l $((2 * $(hf_guest_host "$host")))'
			exec stamp-dev \${first:-} -w 500 run /dev/vms /root/ledger fua,flush 2 86400 /run/stop"
	done
	on_each "$*" 'wait_for pgrep -x stamp-dev; writes_wait /dev/vms 4'
}

io_stop() {
	local host said
	on_each "$*" 'writes_wait /dev/vms 4; touch /run/stop'
	for host; do
		said=$(guest_wait "$host")
		say "$host: $said"
	done
	on_each "$*" no_map_errors
}

# Writes that were not flushed must be there, too, because the server never loses its power.
io_check() {
	on_each "$*" 'stamp-dev check /dev/vms /root/ledger | tee /dev/stderr | grep " 0 bad, 0 lost"'
}

# io_resume HOST: after its boot. The host logs in and registers its key by itself.
io_resume() {
	on "$1" "ln -s mapper/\$(map_of $(<"$HF_RUN/naa")) /dev/vms"
	on s "soon registered_twice $1"
	io_check "$1"
	io_start "$1"
}

reservation() {
	query 'pr show vms' '.luns[0] | "type \(.type) of \(.registrants[] | select(.holder).key), keys \([.registrants[].key] | unique)"'
}

io_lasts() {
	io_stop a b
	io_check a b
	io_start a b
}

is_healthy() {
	on s 'soon holdfast status --check; systemctl is-system-running || { systemctl --failed; false; }'
	on_hosts 'soon paths_work'
}

# turn_page: restarts the service and kills it.
turn_page() {
	local how
	is_healthy
	for how in restart kill; do
		say "$how"
		on s service_$how
		on_hosts 'writes_wait /dev/vms 4'
	done
	io_lasts
	is_healthy
	expect "the reservation" "$(reservation)" 'type 5 of 0x00000000000000b1, keys ["0x00000000000000a1","0x00000000000000b1"]'
}

# ---- the pages

install_packages() {
	say "three machines boot; install.md"
	machines_boot "s a b"
	# The hosts are slow, and no path is cut.
	on_hosts 'echo InitiatorName='$EXAMPLE':$HF_NAME >/etc/iscsi/initiatorname.iscsi
		cp /hf/stamp-dev /usr/local/bin
		echo wait=$GUARD login_timeout=60 noop_out_timeout=60 no_path_retry=queue >/etc/iscsi/holdfast.conf'
	on s 'systemctl disable --now multipathd.socket multipathd iscsid.socket open-iscsi
		printf "%s\n" "127.0.0.1 nas" "10.77.3.11 c" >>/etc/hosts
		for drive in b:/srv/holdfast c:/mnt/backup d:/mnt/new; do
			mkfs.xfs -qK -l size=64m /dev/ubd${drive%:*}
			echo "/dev/ubd${drive%:*} ${drive#*:} xfs X-mount.mkdir 0 0" >>/etc/fstab
		done
		systemctl daemon-reload; mount -a
		cd /hf/new; apt install -y ./holdfast_*.deb ./holdfast-doctor_*.deb'
}

first_cluster() {
	local before
	say "first-cluster.md"
	typed guide_shows first-cluster init
	on s "$(guide first-cluster start)"'
		[ $(stat -c %U /proc/$(systemctl show -P MainPID holdfast)) = holdfast ]
		holdfast config set limits.nop_timeout=$GUARD limits.login_timeout=$GUARD'
	typed_soon guide_shows first-cluster luns
	on s "$(guide first-cluster connect)"
	before=$(says s connections)
	# Its warnings tell how slow this machine is.
	says s "$(guide first-cluster doctor) --time-limit \$GUARD" | sed -E 's/[0-9]+ warnings?, 0 failed/0 warnings, 0 failed/' |
		tee "$HF_RUN/doctor" | guide_shows first-cluster doctor
	grep -q '^PASS  preempt-writes' "$HF_RUN/doctor"
	expect "the doctor's other warnings" "$(grep -A1 ^WARN "$HF_RUN/doctor" | grep -v '^WARN\|^--\| ms')" ""
	typed_soon guide_shows first-cluster check
	expect "the hosts' connections" "$(says s connections)" "$before"

	say "another disk and host; the name c leads to a, which refuses that script"
	on s "$(guide operate add | sed s/more/vms2/)
		$(guide host-access host | sed 's/\bb\b/c/g') 2>&1 | tee said || :; grep 'this script is for' said
		holdfast host remove c; holdfast lun delete --force vms2"

	say "a second network, and a reservation, as in multipath.md"
	on_hosts "$(guide multipath defaults)"
	on s "$(quoted multipath 'holdfast portal add 10.77.2.0/24'); $(guide multipath login); $(guide first-cluster correct)"
	naa vms >"$HF_RUN/naa"
	on_hosts "ln -s mapper/\$(map_of $(<"$HF_RUN/naa")) /dev/vms"
	on b "$(guide multipath reserve | sed 's/a1/b1/; s,mapper/mpatha,vms,')"
	on a "$(guide multipath reserve | sed -n '1s,mapper/mpatha,vms,p')"
	on_hosts '[ "$(cat /sys/block/sd*/device/{dh,access}_state | sort -u | xargs)" = "active/optimized alua" ]'
	io_start a b
}

operate() {
	say "operate.md"
	on s 'holdfast lun add data web size=256M'
	typed guide_shows operate dry-run
	typed guide_shows operate add
	on s 'install -o holdfast -m 600 /dev/null /srv/mail.img; truncate -s 320M /srv/mail.img; holdfast lun add data mail path=/srv/mail.img'
	attach a mail web more

	say "mounted disks grow, and the host uses the space"
	on a 'mkfs.ext4 -q -E lazy_journal_init /dev/web; mount -m /dev/web /web; mkfs.xfs -q /dev/mail; mount -m /dev/mail /mail'
	typed guide_shows operate grow
	on s "$(guide operate grow-device)"
	on a "DISK=/dev/web
		$(guide operate host-ext4 | head -n 1)
		for fs in web mail; do $(quoted operate 'multipathd resize map MAP' 'MAP=$(basename $(readlink /dev/$fs))'); done
		$(guide operate host-ext4 | tail -n +2)
		$(quoted operate 'xfs_growfs MOUNT_POINT' MOUNT_POINT=/mail)"'
		for fs in web mail; do
			fallocate -l 400M /$fs/file
			dd if=/dev/urandom of=/$fs/file bs=1M count=1 seek=399 conv=notrunc,fsync
		done
		umount /web /mail; e2fsck -fn /dev/web; xfs_repair -n /dev/mail'

	say "disks go"
	on a "for NAA in $(naa more) $(naa mail); do
		$(guide operate detach)
		done"
	on s "$(guide operate remove | sed s/more/mail/)"
	typed guide_shows operate remove
	on s "test -e /srv/holdfast/more.img; fails $(guide operate can-stop)"

	say "a gets a new secret, as in host-access.md; its sessions keep the old one"
	on s "$(guide host-access secret)
		fails $(guide host-access secret-retire)"
}

backups() {
	say "backups.md; the server is its own nas"
	on s 'holdfast lun add data csv1 size=10G; holdfast lun add data sql size=4G'
	attach a csv1 sql
	on a 'head -c 1M /dev/urandom >/hf/saved; for disk in csv1 sql; do dd if=/hf/saved of=/dev/$disk bs=1M oflag=direct; done'
	on s "$(guide backups account)"
	typed guide_shows backups add "$(later)"
	on s 'soon backed_up nightly'
	typed guide_shows backups verify
	# This job also saves the disk to which the hosts write.
	typed guide_shows backups local "$(later); s/nightly/local/"
	on s 'soon backed_up local; holdfast backup verify local'
}

# No scheduled backup may begin during the journey.
later() { date -u -d '12 hours' +s/at=22:30/at=%H:%M/; }

restore() {
	local csv1
	say "restore.md"
	csv1=$(naa csv1)
	on a 'dd if=/dev/zero of=/dev/csv1 bs=1M count=1 oflag=direct'
	typed guide_shows restore versions
	on s "$(guide host-access recovery-host; guide host-access recovery-target)"
	typed guide_shows restore copy
	on s "cmp -n 1M /hf/saved /srv/holdfast/csv1-old.img
		$(guide snapshot-restore clone-remove)
		$(guide host-access recovery-remove)
		$(guide restore qemu | sed s,/srv/csv1-,/mnt/new/csv1-,); cmp -n 1M /hf/saved /mnt/new/csv1-recovered.img; rm /mnt/new/csv1-*"
	on_hosts "NAA=$csv1; $(guide operate detach)"
	typed guide_shows restore restore
	typed_soon guide_shows restore check
	on b "$(guide operate attach); map_of $csv1"
	attach a csv1
	on a 'dd if=/dev/csv1 bs=1M count=1 iflag=direct | cmp - /hf/saved'
	on s 'holdfast snapshot delete csv1@$(holdfast snapshot list csv1 | grep -o "before-rollback-[0-9-]*" | uniq)'
	idle_mount
}

# The write fails, which no_map_errors must not find later.
idle_mount() {
	local idle
	say "operate.md: a host keeps a disk mounted under a rollback"
	on s 'holdfast lun add data idle size=64M'
	idle=$(naa idle)
	attach a idle
	on a 'mkfs.ext4 -q -E lazy_itable_init=0 /dev/idle; mkdir /run/idle; mount /dev/idle /run/idle; seq 30 | split -l 1 - /run/idle/; sync /run/idle/*; sync -f /run/idle'
	on s 'holdfast snapshot create idle full'
	on a 'rm /run/idle/a?; sync -f /run/idle'
	on s 'holdfast snapshot rollback --force --online --no-snapshot idle@full; service_restart; service_kill
		soon sh -c "holdfast problem list | grep \"Host a uses a device that is older\""'
	on a 'soon paths_work; no_map_errors; fails sh -c "echo stale >/run/idle/stale && sync /run/idle/stale"; umount /run/idle'"
		NAA=$idle; $(guide operate detach); dmesg -C"
	attach a idle
	on a 'mount /dev/idle /run/idle; cat /run/idle/?? | cmp - <(seq 30); touch /run/idle/new; umount /run/idle; e2fsck -fn /dev/idle'
	on_hosts "NAA=$idle; $(guide operate detach)"
	on s 'holdfast lun offline --force idle; holdfast lun delete --force idle'
}

# The command asks only on a terminal, where it also shows its progress and erases that again.
move_disk() {
	local screen
	say "move-disk.md, with the disk that has the reservation"
	io_stop a b
	screen=$(says s "echo yes | script -qe --echo never -c '$(guide move-disk move | sed s/csv1/vms/g)' /dev/null" |
		sed 's/\r$//; s/\r.*\r//; s/vms/csv1/g')
	guide_shows move-disk move <<<"${screen%%Type yes:*}Type yes:"
	guide_shows move-disk apply <<<"${screen#*Type yes:}"
	on s 'rm /srv/holdfast/vms.img; [ $(du -m /mnt/new/holdfast/vms.img | cut -f1) -lt 100 ]'
	is_healthy
	io_check a b
	io_start a b
}

# The hosts shut down first, and boot together with the server. Host a returns with another IQN, for the next page.
reboot_all() {
	say "all three machines reboot"
	io_stop a b
	on a "echo InitiatorName=$EXAMPLE:a2 >/etc/iscsi/initiatorname.iscsi"
	machines_stop "a b" reboot
	typed_soon guide_shows operate can-stop
	on s "$(guide host-access secret-retire)"
	machines_stop s "$(quoted operate 'holdfast can-stop && reboot')"
	machines_boot "s a b"
	io_resume b
	on b "dd if=/dev/mapper/\$(map_of $(naa csv1)) bs=1M count=1 iflag=direct | cmp - /hf/saved"
}

troubleshooting() {
	say "troubleshooting.md: a host has a new IQN"
	on s "soon refusal_logged '$(quoted troubleshooting 'not among those the target admits')'"
	on s "fails $(guide troubleshooting renamed | head -n 1) 2>said; grep registration said
		$(guide troubleshooting renamed | sed '1s/$/ --force/')"
	expect "the CHAP of its sessions" "$(says s 'holdfast host list' | awk '$1 == "a" { print $3, $4 }')" "4 one-way"
	io_resume a
	on s "$(quoted troubleshooting 'holdfast pr prune --dry-run --older-than 30d LUN' LUN=vms) | grep -w $EXAMPLE:a
		$(quoted host-access 'holdfast pr prune --force LUN' LUN=vms)"

	say "a discovery has erased the secret"
	on a 'iscsiadm -m discovery -t sendtargets -p 10.77.1.1
		set -- -m node -T iqn.2026-11.io.holdfast.storage:quorum -p 10.77.2.1
		iscsiadm "$@" --logout; fails iscsiadm "$@" --login'
	on s "refusal_logged '$(quoted troubleshooting 'authentication is required')'; $(guide troubleshooting script)"

	say "a disk is offline, and then write-protected"
	is_healthy
	on s 'holdfast lun offline sql'
	typed_soon guide_shows troubleshooting status
	typed guide_shows troubleshooting repair
	typed_soon guide_shows troubleshooting result
	on s 'holdfast lun set --force sql readonly=on'
	attach a sql
	# multipathd now reloads the map, and dd would create a file in place of udev's missing link.
	local write
	write="dd if=/hf/saved of=\$(node_of $(naa sql)) bs=4k count=1 oflag=direct conv=nocreat"
	on a "no_map_errors; fails $write"
	on s "$(quoted troubleshooting 'holdfast lun set LUN readonly=off' LUN=sql)"
	attach a sql
	on a "soon $write; dmesg -C"

	say "the other settings that the page names"
	on s "$(quoted troubleshooting 'holdfast portal set NAME networks=OLD,NEW' NAME=storage1 OLD=10.77.1.0/24 NEW=10.77.9.0/24)
		$(quoted troubleshooting 'holdfast config set iscsi.header_digest=allowed iscsi.data_digest=allowed')
		$(quoted troubleshooting 'holdfast config set limits.sessions=NUMBER' NUMBER=20000)
		$(quoted troubleshooting 'holdfast host forget-paths HOST' HOST=a)"

	say "the daemon is not running"
	on s "echo 'colour: red' >>/etc/holdfast/holdfast.yaml
		fails systemctl restart holdfast; soon unit_is ActiveState failed
		fails $(quoted troubleshooting 'holdfastd --check') 2>said; grep colour said
		sed -i /colour/d /etc/holdfast/holdfast.yaml
		$(quoted troubleshooting 'systemctl enable --now holdfast')"
}

upgrade() {
	local before
	say "upgrade.md: back to the previous release"
	before=$(says s connections)
	on s 'holdfast host admit --all'
	on s 'cd /hf/old; apt install -y --allow-downgrades ./holdfast_*.deb; runs_package holdfast_*.deb'
	io_lasts
	say "upgrade.md"
	typed guide_shows upgrade pending
	on s 'cd /hf/new; apt install -y --allow-downgrades ./holdfast_*.deb ./holdfast-doctor_*.deb; runs_package holdfast_*.deb'
	typed guide_shows upgrade upgrade
	typed_soon guide_shows upgrade status
	expect "the hosts' connections" "$(says s connections)" "$before"
}

acceptance() {
	local host
	say "acceptance-kvm.md: the service restarts, and the server reboots"
	on s "$(guide acceptance-kvm restart)"
	io_lasts
	machines_stop s "$(quoted acceptance-kvm reboot)"
	machine_boot s
	io_lasts
	is_healthy
	for host in a b; do
		say "$host reboots, while the other host writes"
		io_stop $host
		machines_stop $host reboot
		machine_boot $host
		io_resume $host
	done
	typed guide_shows acceptance-kvm hosts
}

# The package of the previous release is built from the project's history.
journey_begin() {
	local commit
	commit=$(sed -n 's/^PREVIOUS_RELEASE, PREVIOUS_COMMIT = .*"\(.*\)"$/\1/p' "$HF_TOP/tests/commands/month.py")
	HF_PCAP=0 hf_begin journey
	package_share holdfast holdfast-doctor
	"$HF_TOP/tests/gateways/build_old.sh" "$commit" "$HF_BUILD/old-$commit" deb ||
		{ [ $? != 77 ] || skip "needs git, and the commit $commit in the history"; fail "cannot build $commit"; }
	mkdir "$HF_RUN"/share/{new,old}
	mv "$HF_RUN/share/holdfast.deb" "$HF_RUN/share/new/holdfast_new.deb"
	mv "$HF_RUN/share/holdfast-doctor.deb" "$HF_RUN/share/new/holdfast-doctor_new.deb"
	cp "$HF_BUILD/old-$commit/holdfast.deb" "$HF_RUN/share/old/holdfast_old.deb"
	cp "$HF_DIR/guest-journey.sh" "$HF_RUN/share/"
	machines_begin
}

journey_begin
install_packages
for page in first_cluster operate backups restore move_disk whole_drive reboot_all troubleshooting upgrade acceptance; do
	$page
	# Host a cannot log in until the next page.
	[ $page = reboot_all ] || turn_page
done
io_stop a b
io_check a b
say "done"
