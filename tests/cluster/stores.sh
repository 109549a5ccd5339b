#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The target runs in QEMU on a stock kernel, as its own user and with default settings, and has a LUN on each kind of backing store.
# Each event hits all stores at once. During and after it, the host checks their data and states, the witness, and a LUN elsewhere.
#
#	HF_STORES, HF_EVENTS	only these rows and columns of the table
#	HF_KERNELS		the releases of Debian whose kernels run before and after the reboot
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=lib-qemu.sh
. "$HF_DIR/lib-qemu.sh"
# shellcheck source=lib-disks.sh
. "$HF_DIR/lib-disks.sh"
# shellcheck source=lib-zfs.sh
. "$HF_DIR/lib-zfs.sh"

# guest-stores.sh builds the stores. An event's column has the LUN's state during it, or "-" if it leaves the store alone.
#
#	serial	of the disks at the reboot: kept, added, or other (another disk of the same size is in the slot)
#	space	what runs full and gets space back: the images of the disks, a pool above them, or the store's own file system
#	stall	the first disk does not respond; nor does the NFS server
#	errors	the first disk fails reads and writes
#	full	there is no space for new blocks. A full image is that of the first disk
#	unmap	whether UNMAP frees space (md RAID 5 does not pass it on)
#	reboot	into the other kernel, with other device names. That kernel has no ZFS
TABLE='
store      bus    disks size serial space stall errors    full      unmap reboot
md1        scsi   2     40M  kept   image hung  ready     ready     frees ready
md5        scsi   3     24M  kept   image hung  ready     ready     keeps ready
lvm        scsi   1     40M  kept   image hung  io_errors no_space  frees ready
lvm_md10   scsi   2     40M  kept   image hung  ready     ready     frees ready
thin       scsi   1     48M  kept   pool  hung  io_errors no_space  frees ready
luks       scsi   1     40M  kept   image hung  io_errors no_space  frees ready
scsi       scsi   1     32M  kept   image hung  io_errors no_space  frees ready
nvme       nvme   1     32M  kept   image hung  io_errors io_errors frees ready
virtio     virtio 1     32M  added  image hung  io_errors io_errors frees ready
xfs        scsi   2     320M kept   own   hung  ready     full      frees ready
nfs        scsi   1     64M  kept   own   hung  failed    failed    frees ready
zvol       scsi   2     256M kept   own   hung  ready     no_space  frees absent
scsi_added scsi   1     32M  added  image -     -         -         -     ready
scsi_other scsi   1     32M  other  image -     -         -         -     wrong_disk
nvme_other nvme   1     32M  other  image -     -         -         -     wrong_disk'
# The md arrays below these stores have the number of the boot and this digit. They lose their first disk when it fails a write.
declare -A ARRAYS=([md1]=1 [md5]=2 [lvm_md10]=3 [xfs]=4)

read -ra kernels <<<"${HF_KERNELS:-bookworm trixie}"
declare -A cell=() lun=([elsewhere]=0 [witness]=0) pattern=()
stores=() boot=0 round=0
# shellcheck disable=SC2034 # for the libraries
HF_ROOT_KIND=stores HF_GUEST_MEMORY=1G

table_read() {
	local columns row i
	read -ra columns
	while read -ra row; do
		[[ " ${HF_STORES:-${row[0]}} " == *" ${row[0]} "* ]] || continue
		[ "${row[0]}" != zvol ] || [ "${kernels[0]}" = "$HF_SUITE" ] || continue
		stores+=("${row[0]}")
		lun[${row[0]}]=${#stores[@]}
		for i in "${!columns[@]}"; do
			cell[${row[0]}.${columns[i]}]=${row[i]}
		done
	done
	for i in ${HF_STORES:-}; do
		[ -n "${cell[$i.store]:-}" ] || fail "HF_STORES: expected rows of the table that this kernel has, not $i"
	done
}

# ---- the server

on_server() { guest_says a "BOOT=$boot; . /hf/guest-stores.sh; $1"; }
each() { on_server "each $*" >/dev/null; }

config() {
	local s
	cat <<-END
		user: holdfast
		limits: {$HF_LIMITS}
		portals: [{name: net, listen: "10.77.1.11:3260"}]
		targets:
		  - name: $(iqn witness)
		    luns: [{lun: 0, name: witness, type: witness, path: /var/lib/holdfast/witness.img, size: 16M}]
		  - name: $HF_IQN
		    luns:
		      - {lun: 0, name: elsewhere, path: /var/lib/holdfast/elsewhere.img, size: 16M}
	END
	for s in "${stores[@]}"; do
		case $s in
		xfs | nfs) echo "      - {lun: ${lun[$s]}, name: $s, path: /srv/$s/lun.img, size: 32M}" ;;
		*) echo "      - {lun: ${lun[$s]}, name: $s, path: /dev/disk/by-id/$s}" ;;
		esac
	done
}

disks_attach() {
	local s i bus serial
	local -A slot=([scsi]=0 [nvme]=16 [virtio]=24)
	vdisks_begin
	# A new first disk on each bus changes the names of the others.
	for bus in "${!slot[@]}"; do
		truncate -s 1M "$HF_RUN/disks/spare-$bus.img"
		[ $boot = 1 ] || vdisk "spare-$bus" "$bus" "${slot[$bus]}" spare
	done
	vdisk system virtio $((++slot[virtio]))
	for s in "${stores[@]}"; do
		bus=${cell[$s.bus]}
		for ((i = 1; i <= ${cell[$s.disks]}; i++)); do
			case $boot.${cell[$s.serial]} in
			1.added) serial= ;;
			2.other) serial=$s-new && rm "$HF_RUN/disks/$s-$i.img" ;;
			*) serial=$s-$i ;;
			esac
			truncate -s "${cell[$s.size]}" "$HF_RUN/disks/$s-$i.img"
			vdisk "$s-$i" "$bus" $((++slot[$bus])) "$serial"
		done
	done
}

server_boot() {
	HF_KERNEL_SUITE=${kernels[boot++]}
	if [ $boot = 1 ] && [ -n "${lun[zvol]:-}" ]; then
		hf_qemu_make
		hf_zfs_make "$(ls "$HF_KERNEL/usr/lib/modules")"
		cp -a "$HF_ZFS" "$HF_RUN/share/zfs"
	fi
	disks_attach
	qemu_boot a "${HF_VDISKS[@]}"
	say "Linux $(on_server 'uname -r')"
	on_server "server_prepare; each up ${stores[*]}; server_start" >/dev/null
}

# ---- the host and its checks

url() {
	local target=$HF_IQN
	[ "$1" != witness ] || target=$(iqn witness)
	echo "iscsi://10.77.1.11/$target/${lun[$1]}"
}

# io LUN COMMAND...: runs commands of qemu-io in a new session. Before a read of 32 KiB or more it may send GET LBA STATUS, and
# then skips the read of a hole.
io() {
	local commands=("${@:2}") status=0
	in_net timeout "$HF_GUARD" qemu-io -f raw -t none "${commands[@]/#/-c}" "$(url "$1")" >"$HF_RUN/$1.io" 2>&1 || status=$?
	[ $status != 124 ] || fail "$1 does not respond to $2"
	return $status
}

works() { io "$@" || fail "$1: $(<"$HF_RUN/$1.io")"; }

# Each LUN has its own pattern in the first 512 KiB, which is written once. The next 512 KiB are overwritten in each event.
data_write() {
	pattern[$1]=$((++round % 200 + 32))
	works "$1" "write -P ${pattern[$1]} 512K 512K" flush
}

data_check() { works "$1" "read -P $((lun[$1] + 1)) 0 512K" "read -P ${pattern[$1]} 512K 512K"; }

others_work() {
	local name
	for name in witness elsewhere; do
		data_check $name
		data_write $name
	done
}

# arrays_are [EVENT]: the last `status --check` has named the degraded arrays with their LUNs, and no others.
arrays_are() {
	local s want=''
	for s in "${stores[@]}"; do
		if [[ -n ${ARRAYS[$s]:-} && ${1:-}.${cell[$s.space]} == @(errors.*|full.image) ]]; then
			want+="the RAID md$boot${ARRAYS[$s]} below LUN $s is degraded by 1 disk"$'\n'
		fi
	done
	expect "degraded arrays" "$(grep -oP 'the RAID .*? disks?' "$HF_RUN/share/a/status.log" | sort -u)" "${want%?}"
}

# states_are [EVENT]: checks the state of each LUN, and the verdict of `status --check`. `slow` counts as ready: it is true for
# minutes after a stall, and at any time on a busy machine.
states_are() {
	local said name state want critical=0 wrong='' count=0
	said=$(on_server 'holdfast status --check >/hf/a/status.log && echo 0 || echo $?; holdfast --json lun list') || fail "no status"
	while read -r name state; do
		want=${cell[$name.${1:-}]:--}
		want=${want/-/ready}
		[ "${state/slow/ready}" = "$want" ] || wrong+=" $name is $state, expected $want;"
		[ "$want" = ready ] || critical=1
		count=$((count + 1))
	done < <(jq -r '.luns[] | "\(.name) \(.state)"' <<<"${said#?}")
	expect "LUNs in the status" $count ${#lun[@]}
	[ -z "$wrong" ] || fail "$wrong"
	[[ $critical${said:0:1} == @(00|01|12) ]] || fail "status --check: $(<"$HF_RUN/share/a/status.log")"
	arrays_are "$@"
}

# during EVENT
during() {
	others_work
	hf_becomes states_are "$1"
	others_work
}

# write_meets EVENT STORE OFFSET: the host gets an error exactly if the store has no redundancy for the event. The write spans all
# members of an array.
write_meets() {
	if [ "${cell[$2.$1]}" = ready ]; then
		works "$2" "write -f -P 250 $3 1M" "read -P 250 $3 1M"
	elif io "$2" "write -f -P 250 $3 1M"; then
		fail "$2: a write has succeeded in the event $1"
	fi
}

# recover EVENT STORE...: without `lun recover` most states would last another 30 s.
recover() {
	local s script=
	for s in "${@:2}"; do
		[[ ${cell[$s.$1]} == @(ready|full) ]] || script+="holdfast lun recover $s; "
	done
	on_server "$script" >/dev/null
}

used_kib() {
	if [ "${cell[$1.space]}" = own ]; then
		on_server "$1_used" | cut -f1
	else
		du -kc "$HF_RUN/disks/$1"-*.img | tail -n 1 | cut -f1
	fi
}

uses_at_most() {
	local used
	used=$(used_kib "$1")
	[ "$used" -le "$2" ] || fail "$1 takes $used KiB after UNMAP, expected at most $2"
}

# ---- the events: each gets the stores that it hits

event_stall() {
	local s i writes=() hosts=() end
	for ((i = 0; i < 32; i++)); do
		writes+=("aio_write -f -P 251 $((1024 + 32 * i))K 32K")
	done
	# The first write to a clean array waits for the superblocks.
	on_server 'wait_for fails grep -qsx active /sys/block/md*/md/array_state'
	vdisks_set a stall "${@/%/-1}"
	each stall "$@"
	for s; do
		works "$s" "${writes[@]}" aio_flush "read -P 251 1M 1M" &
		hosts+=($!)
	done
	during stall
	for s; do
		works "$s" "read -P $((lun[$s] + 1)) 0 4K" &
		hosts+=($!)
	done
	# Longer than the watchdog waits for a reactor.
	for ((end = SECONDS + 10; SECONDS < end; )); do
		sleep 2
		others_work
	done
	during stall
	vdisks_set a ok "${@/%/-1}"
	each resume "$@"
	for i in "${hosts[@]}"; do
		wait "$i"
	done
}

event_errors() {
	local s
	vdisks_set a eio "${@/%/-1}"
	for s; do
		write_meets errors "$s" 1M
	done
	during errors
	vdisks_set a ok "${@/%/-1}"
	each repair "$@"
	recover errors "$@"
}

event_full() {
	local s images=()
	for s; do
		[ "${cell[$s.space]}" != image ] || images+=("$s")
	done
	each fill "$@"
	vdisks_set a enospc "${images[@]/%/-1}"
	for s; do
		write_meets full "$s" 4M
	done
	during full
	vdisks_set a ok "${images[@]/%/-1}"
	each repair "${images[@]}"
	each free "$@"
	recover full "$@"
	for s; do
		works "$s" "write -f -P 252 4M 1M" "read -P 252 4M 1M"
	done
}

# The range has 3 MiB of data, and then 20 MiB that were never written.
event_unmap() {
	local s before provisioning from=$(((8 << 20) + 65536)) length=$((23 << 20))
	for s; do
		works "$s" "write -P 253 8M 3M" "write -P 253 31M 128K" flush
		before=$(used_kib "$s")
		provisioning=$(in_net iscsi-readcapacity16 "$(url "$s")" | grep LBPME)
		works "$s" "discard $from $length" flush "read -P 253 8M 64K" "read -P 253 $((from + length)) 64K"
		[[ $provisioning != *LBPRZ:1* ]] || works "$s" "read -P 0 "{$from,9M,10M,31M}" 16K" "read -P 0 $from 3M"
		if [ "${cell[$s.unmap]}" = frees ]; then
			hf_becomes uses_at_most "$s" $((before - 2048))
		else
			uses_at_most "$s" "$before"
		fi
		say "  $s: $provisioning, from $before to $(used_kib "$s") KiB"
	done
}

event_reboot() {
	local s before list='stat -Lc "%n %t:%T" /dev/slot/system /dev/disk/by-id/* 2>/dev/null || :'
	before=$(on_server "$list")
	on_server server_stop
	guest_kill a
	server_boot
	# SCSI and NVMe disks are probed in parallel, so one of them may get its old number.
	expect "devices that have kept their numbers" "$(on_server "$list" | grep -xF "$before" | grep -vcE 'scsi|nvme')" 0
	hf_becomes states_are reboot
	others_work
	for s; do
		if [ "${cell[$s.reboot]}" = ready ]; then
			data_check "$s"
			data_write "$s"
		elif io "$s" "write -f 0 4K"; then
			fail "$s is served"
		fi
		[ "${cell[$s.serial]}" != other ] || cmp -n 1M "$HF_RUN/disks/$s-1.img" /dev/zero
	done
}

# ---- the run

table_read <<<"${TABLE#?}"
HF_PCAP=${HF_PCAP:-0} hf_begin "$(basename "$0" .sh)"
[ "$HF_TARGET" = holdfast ] || skip "needs holdfastd as the target"
! grep -qE '__(asan|tsan)_init' "$HF_DAEMON" || skip "sanitizer builds do not run in a guest"
bundle "$HF_DAEMON"
bundle "$(dirname "$HF_DAEMON")/holdfast"
cp "$HF_DIR/guest-stores.sh" "$HF_RUN/share"
target_patient
config >"$HF_RUN/share/holdfast.yaml"
mkfs.ext4 -q -b 4096 "$HF_RUN/disks/system.img" 256M >/dev/null
server_boot
hf_becomes states_are
say "the LUNs are ready"
for store in "${!lun[@]}"; do
	works "$store" "write -P $((lun[$store] + 1)) 0 2M"
	data_write "$store"
done

for event in ${HF_EVENTS:-stall unmap errors full reboot}; do
	[[ $(type -t "event_$event") == function && $boot == 1 ]] || fail "HF_EVENTS: expected events of the table, with reboot last, not $event"
	hit=()
	for store in "${stores[@]}"; do
		[ "${cell[$store.$event]}" = - ] || hit+=("$store")
	done
	say "$event: ${hit[*]}"
	"event_$event" "${hit[@]}"
	[ "$event" != reboot ] || continue
	for store in "${!lun[@]}"; do
		data_check "$store"
		data_write "$store"
	done
	hf_becomes states_are
done
say "done"
