# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Parts of run.sh about what administrators do and are told.

# What administrators are told. A LUN is only in the configuration of gateway 1.
warned() {
	checked() { "$D/holdfast" --socket "$D/2.sock" status --check > "$out"; grep -q -- "$1" "$out"; }
	known() { cluster 2 status && jq_true "$1" "$D/cluster"; }
	state_of_2() { answers 1 ".gateways[] | select(.name == \"gw2\") | .state == \"$1\"" cluster status; }
	gw_end 1 TERM
	more="- {lun: 3, name: single, $image, image: single}" gw_start 1
	ok "a gateway has a LUN more" soon known '.luns[] | select(.name == "single") | .gateway == "gw1" and .served'
	ok "gateway 2 goes into maintenance" cluster 2 maintenance on
	ok "which gateway 1 learns" soon state_of_2 maintenance
	ok "then it gets no LUN" refused "gateway gw2 is in maintenance" 1 cluster move data gw2
	ok "and gateway 1 has to stay" refused "no other gateway could take" 1 cluster maintenance on
	ok "gateway 2 comes back" cluster 2 maintenance off
	ok "which gateway 1 learns" soon state_of_2 alive
	ok "gateway 1 has to stay for the LUN that only it has" refused "no other gateway could take LUN $T/single" 1 cluster maintenance on
	ok "who serves a LUN cannot be forgotten" refused "gateway gw1 is alive" 2 cluster forget gw1
	ok "nor can the LUN" refused "LUN single is in use" 2 cluster forget single
	gw_end 1 KILL
	ok "the log has a gateway that died" gw_log 2 'event=gateway_dead gateway=gw1'
	ok "cluster status says since when" soon known '.gateways[] | select(.name == "gw1") | .state == "dead" and .since and .luns == 0'
	ok "it gets no LUN" refused "gateway gw1 is dead" 2 cluster move data gw1
	ok "nobody serves its own LUN" soon checked "^HOLDFAST CRITICAL: nobody serves single; and 1 more"
	ok "which can be forgotten" cluster 2 forget single
	ok "the others go on" soon checked "^HOLDFAST WARNING: gateway gw1 on host .* is dead |"
	gw_start 1
	ok "it is back" all_joined 1 2
}

# Mistakes that administrators make.
mistakes() {
	local n user
	stuck() { admin "$1" cluster status; grep -q 'the gateway that has it cannot serve odd' "$out"; }
	# The command waits for two seconds until the other gateway has let go, which is enough unless that stalls.
	forgotten() {
		local before
		before=$(clock_paused)
		cluster 2 forget "$1" || { [ "$(clock_paused)" != "$before" ] && soon cluster 2 forget "$1"; }
	}
	add_odd() { lun_add "$1" 5 odd "size=$2" --force; } # also with a wrong size
	called() { # FROM TO: a LUN gets another name on all gateways
		for n in 1 2; do
			ok "$1 is closed on gateway $n" admin $n lun offline "$1"
			ok "and removed" admin $n lun remove --force "$1"
		done
		for n in 1 2; do
			ok "its image is $2 on gateway $n" admin $n lun add "$T/2" "$2" backend=rbd image=kept user=holdfast \
				"ceph_conf=$ceph_conf" size=64M
		done
		ok "it is served as $2" soon anywhere "$2"
	}
	called kept renamed
	called renamed kept
	ok "the other name is forgotten" soon cluster 1 forget renamed
	ok "hosts have the same reservations as before" soon kept 1 2

	# Gateway 1 has a wrong size for a disk, so only gateway 2 can open it.
	for n in 2 1; do
		ok "a disk on gateway $n" add_odd $n $((64 * (3 - n)))M
		[ $n = 1 ] || ok "gateway 2 serves it" soon serves odd 2
	done
	ok "gateway 1 stands by" soon answers 1 '.luns[0] | .state == "elsewhere" and .size > 0' lun list odd
	ok "the gateway without it does not make it larger" refused "odd has 64M, and gateway gw2 serves it: use this command there" 1 lun resize odd 256M
	for n in 1 2; do
		ok "a move to gateway 1 fails" refused 'gateway gw1 does not serve LUN .*: another one serves it again' 1 cluster move --force odd gw1
		ok "and gateway 2 serves it again" soon serves odd 2
	done
	ok "maintenance of the only gateway that can open it fails" refused "1 LUN is not served by another gateway yet" 2 cluster maintenance --force on
	ok "and its end brings the disk back" admin 2 cluster maintenance off
	ok "to that gateway" soon serves odd 2
	gw_end 2 KILL
	ok "alone, gateway 1 says that it cannot" soon stuck 1
	more="- {lun: 5, name: odd, $image, image: odd}" gw_start 2
	ok "gateway 2 gets the disk when it is back" soon serves odd 2
	ok "the disk is removed from gateway 2" admin 2 lun remove --force odd
	ok "and gets a wrong size there, too" add_odd 2 128M
	for n in 1 2; do ok "gateway $n says that nobody can open it" soon stuck $n; done
	for n in 1 2; do ok "the disk is removed from gateway $n" admin $n lun remove --force odd; done
	ok "and forgotten, at once" forgotten odd

	user=client.weak
	ceph auth get-or-create $user mon 'profile rbd' osd 'profile rbd pool=rbd' >> "$C/keyring"
	sed 's/user: holdfast}$/user: weak}/' "$D/1.yaml" > "$D/weak.yaml"
	"$B/holdfastd" --config "$D/weak.yaml" --check > "$out" 2> "$err"
	ok "--check finds that a user may not use the gateways' pool" grep -q 'Ceph does not let this gateway write to the pool' "$err"
	ceph auth caps $user mon 'allow r' osd 'profile rbd' > "$out" 2>&1
	"$B/holdfastd" --config "$D/weak.yaml" --check > "$out" 2> "$err"
	ok "and may not fence others" grep -q 'Ceph does not let this gateway fence others' "$err"
}

# The configurations of two gateways differ in what a disk is.
unlike() {
	local n edit key lun="- {lun: 4, name: twin, $image, image: twin}"
	edited() { # N SED; no disk changes under a host that is logged in
		soon answers "$1" '.sessions == []' session list && sed "$2" "$D/$1.good" > "$D/$1.yaml" && admin "$1" reload --force
	}
	is() { answers "$1" ".luns[0].state == \"$2\"" lun list twin; } # N STATE
	unnamed() { say 0 4 12018310000000 && [[ ! $answer =~ ^[0-9a-f]{8,}$ ]]; }
	not_registered() { say 0 4 5e000000000000100000 && ! told "status 00" register 0 4 0x99 && [[ $answer = "status 0"[28] ]]; }
	ok "a disk on gateway 1" lun_add 1 4 twin size=64M
	ok "which serves it" soon serves twin 1
	gw_end 2 TERM
	more=$lun gw_start 2
	ok "gateway 2 stands by" soon is 2 elsewhere
	cp "$D/2.yaml" "$D/2.good"
	sed -i 's/image: twin/image: twain/' "$D/2.yaml"
	ok "a slip in its file is refused" refused "LUN twin would be on another disk" 2 reload
	for edit in "image: twain" "image: twin, "{"pool: holdfast","namespace: x","serial: S 1","naa: 30000001000000AB","t10_id: x"} \
		"image: twin, block_size: 4096"; do
		key=${edit#*, }
		ok "gateway 2 gets $key" edited 2 "s/image: twin/$edit/"
		ok "and says at once that it differs" soon prints 2 "its ${key%%:*} is .* here.* for the cluster" cluster status
		[[ $key = @(serial|naa|t10_id):* ]] || continue
		sessions 2
		busy_again=0 ok "hosts find no disk of that name there" unnamed
		busy_again=0 ok "and no key reaches the disk that has another one" not_registered
		hosts_end
	done
	ok "with both values" prints 2 "CRITICAL: .*twin: its block_size is 4096 here, but 512 for the cluster" status --check
	sessions 1 2
	ok "hosts see the same port groups there" soon same 4 a30a00000000000010000000
	ok "and the owner's blocks" same 4 25000000000000000000
	ok "and can register" told "status 00" register 1 4 0x11
	ok "which is the first key" keys 4 0x11
	hosts_end
	ok "gateway 1 says that it has no successor" soon prints 1 "no other gateway could take over twin" cluster status
	ok "the disk is not moved there" refused "gateway gw2 does not have the LUN" 1 cluster move twin gw2
	ok "nor redefined while it is served" refused "twin is in use: take it offline" 2 cluster redefine twin
	# Gateway 1 cannot see that gateway 2 has the disk online.
	ok "the disk is closed on gateway 1 only" admin 1 lun offline twin
	ok "and redefined there" soon cluster 1 redefine twin
	ok "gateway 2 still keeps out" soon prints 2 "twin: its keys differed from those that the cluster had" cluster status
	sleep 1
	ok "and does not serve it" answers 2 '.luns[] | select(.name == "twin") | .gateway == null' cluster status
	ok "the disk is opened again" admin 1 lun online twin
	ok "on gateway 1" soon serves twin 1
	ok "whose blocks are still the rule" soon prints 2 "its block_size is 4096 here, but 512 for the cluster" cluster status
	gw_end 1 KILL
	ok "gateway 2 does not take over with other blocks" soon prints 2 "nobody serves twin" cluster status
	ok "though it takes the other disks" soon serves data 2
	ok "it still says why" prints 2 "its block_size is 4096 here" status
	for n in forget redefine; do ok "no $n makes its mistake the rule" refused "twin is in use" 2 cluster $n twin; done
	ok "its configuration is corrected" edited 2 ''
	ok "now it takes over" soon serves twin 2

	ok "other blocks are intended" edited 2 "s/image: twin/$edit/"
	ok "so the disk is closed" admin 2 lun offline twin
	sleep 1 # some rounds still compare its keys with the old ones
	ok "redefined" soon cluster 2 redefine twin
	ok "and opened" admin 2 lun online twin
	ok "and the disk is served" soon is 2 ready
	ok "with the new ones" answers 2 '.luns[0].block_size == 4096' lun list twin
	more=$lun gw_start 1
	ok "a gateway that missed the change keeps out" soon prints 1 "its block_size is 512 here, but 4096 for the cluster" status
	lun_gone twin

	# The steps of the guide for an intended change, there and back. run.sh then looks at the reservations.
	for edit in kept/other other/kept; do
		for n in 1 2; do ok "a disk is closed on gateway $n" admin $n lun offline kept; done
		ok "its image gets another name" rbd -c "$ceph_conf" rename "${edit%/*}" "${edit#*/}"
		sed -i "s/image: ${edit%/*}/image: ${edit#*/}/" "$D/1.yaml" "$D/2.yaml"
		for n in 1 2; do ok "also on gateway $n" admin $n reload; done
		ok "it is redefined" soon cluster 1 redefine kept
		ok "and the cluster still knows it" answers 2 'any(.luns[]; .name == "kept" and .size > 0)' cluster status
		for n in 1 2; do ok "the disk is opened on gateway $n" admin $n lun online kept; done
		ok "and served" all_joined 1 2
	done
}

# A host has begun a write and does not send its data. That holds up no other gateway.
stalled() {
	local how
	for how in "moved data 2 1 --force" "admin 1 lun offline data"; do
		ok "gateway 1 gets the disk" moved data 1
		sessions 1
		ok "which a host can use" soon told "" ask 0 0 000000000000
		ok "and would lose in a move" refused "h1 has no session at gateway gw2" 1 cluster move data gw2
		ok "it is asked for the data of a write" told asked stall 0 0
		# shellcheck disable=SC2086
		ok "the disk is taken from gateway 1" $how
		ok "gateway 2 serves the disk" soon serves data 2
		busy_again=0 ok "the host sends its data, and has to repeat the write" told "status 08" go_on 0
		hosts_end
	done
	ok "the disk is opened again" admin 1 lun online data
	ok "both gateways go on" all_joined 1 2
}

# Two gateways get the same portal group while they run.
groups() {
	local n reloads=()
	group() { sed -i "s/group: [0-9]*/group: $2/" "$D/$1.yaml"; } # N GROUP
	group 2 1
	ok "a reload does not take the group of another gateway" refused "portal group 1 is also one of gateway gw1" 2 reload --force
	# While Ceph stands still, neither learns what the other one does.
	kill -STOP "$osd_pid" ${osd_more_pid:+"$osd_more_pid"}
	for n in 1 2; do
		group $n 9
		"$D/holdfast" --socket "$D/$n.sock" reload --force > /dev/null 2>&1 & # it costs hosts their registrations
		reloads+=($!)
	done
	for n in 1 2; do ok "both take a new group at the same time" gw_log $n 'event=changed what=portal'; done
	kill -CONT "$osd_pid" ${osd_more_pid:+"$osd_more_pid"}
	wait "${reloads[@]}"
	for n in 1 2; do
		ok "gateway $n says so" soon prints $n "CRITICAL: portal group 9 is also one of gateway gw$((3 - n))" status --check
	done
	for n in 1 2; do ok "a disk can still move" moved data $n; done
	for n in 1 2; do
		group $n $n
		ok "gateway $n gets its own group back" admin $n reload --force
	done
	for n in 1 2; do ok "and all is well" soon admin $n status --check; done
	ok "both gateways go on" all_joined 1 2
}
