#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Reloads and editing commands as an administrator runs into them: no write reaches another disk, no session gains a right that it has
# not earned, and exit statuses are true.
#
#	tests/daemon/safe_changes.sh BUILD [PART...]
# shellcheck disable=SC2154 # variables of the sourced file
# shellcheck source=/dev/null
. "$(dirname "$0")/local_lib.sh"

holdfastd=${HOLDFASTD:-} # with a planted bug
export holdfastd
T=$IQN:t
F=$D/c.yaml
CAPACITY=25000000000000000000

# Each step needs the state that the one before leaves, so the first failure ends the test.
step() { ok "$@"; [ "$failed" = 0 ] || result; }
# serve < TEXT: a new daemon with new disks; the text has the sections hosts and targets.
serve() {
	[ -z "$daemon" ] || { hosts_stop; step "the daemon stops" finish TERM; }
	rm -rf "$D/state" "$D"/state.disks
	(umask 077; printf '%s\n' "state_dir: $D/state" "control: $S" "$LIMITS" "reactors: 2" \
		"portals: [{name: a, listen: \"127.0.0.1:${ports[0]}\", group: 1}]" "$(cat)" > "$F")
	step "the daemon starts" start "$F"
	hosts_start
	cp "$F" "$F.served"
}
restart() { hosts_stop; finish "$1"; step "the daemon starts again" start "$F"; hosts_start; }
# reload SED_SCRIPT [OPTION...]: edits the file and reloads it. What is not applied is undone.
reload() {
	cp "$F" "$F.served"
	sed -i "$1" "$F"
	hf reload "${@:2}"
	[[ $rc = 0 && $* != *--dry-run* ]] || cp "$F.served" "$F"
}
# login HOST [USER SECRET]: sets s to its session
login() { tell login "$T" "$IQN:$1" "${@:2}" && [[ $answer = open* ]] && s=$((${answer#open } - 1)); }
sessions() { hf --json session list && json ".sessions | length == $1"; }
# says_to S LUN CDB: asks until the answer is no unit attention
says_to() { while tell ask "$@" && [[ $answer = 6/* ]]; do :; done; }
# has S LUN MIB: the session finds a disk of that size there
has() { says_to "$1" "$2" $CAPACITY && [[ $answer =~ ^[0-9a-f]{16}$ ]] && [ $((0x${answer:0:8} + 1)) = $(($3 * 2048)) ]; }
has_none() { says_to "$1" "$2" $CAPACITY && [ "$answer" = 5/25/00 ]; }
writes() { says_to "$1" "$2" 000000000000 && told "status 00" write "$1" "$2" 512; }
cannot_write() { says_to "$1" "$2" 2a000000000000000000 && [ "$answer" = 7/27/00 ]; }
# effect NAME HOST: the JSON of the last command has it
effect() { json "any(.effects[]; .effect == \"$1\" and (.initiators | index(\"$IQN:$2\")))"; }
lun_is() { hf --json lun list "$1" && json ".luns[0] | $2"; }
other() { echo "LUN $1 ($2) of $T is not the disk that had this number for $IQN:$3"; } # NUMBER NAME HOST
unchanged() { cmp -s "$F" "$F.served"; }
needs_force() { says 1 "$1" && grep -q -e 'add --force' "$err"; }
refused() { says 1 "$1" && ! grep -q -e --force "$err"; }

numbers() {
	local one two
	serve <<- END
		hosts:
		  - {name: one, group: left, initiators: ["$IQN:one"]}
		  - {name: two, group: right, initiators: ["$IQN:two"]}
		targets:
		  - name: $T
		    initiators: ["$IQN:plain*"]
		    hosts:
		      - {name: left, luns: [{name: a, lun: 0}]}
		      - {name: right, luns: [{name: b, lun: 0}]}
		    luns:
		      - {lun: 0, name: a, path: a.img, size: 1M}
		      - {lun: 1, name: b, path: b.img, size: 2M}
		      - {lun: 2, name: c, path: c.img, size: 3M}
	END
	login one && one=$s
	login two && two=$s
	reload 's/{name: a, lun: 0}/{name: c, lun: 0}/' --force
	step "another disk in a host's map is refused, even if it has sent no command" refused "$(other 0 c one)"
	reload 's/group: left/group: right/; /name: left/d' --force
	step "so is another group" refused "$(other 0 b one)"
	step "the host keeps its disk" has "$one" 0 1
	reload 's/{name: a, lun: 0}/{name: c, lun: 5}/'
	step "losing a disk needs force" needs_force "LUN 0 (a) of $T is taken away from $IQN:one"
	reload 's/{name: a, lun: 0}/{name: c, lun: 5}/' --force
	step "with force it is named" shows "LUN 0 .a. of $T is taken away from $IQN:one"
	step "and gone" has_none "$one" 0
	reload 's/{name: c, lun: 5}/&, {name: b, lun: 0}/' --force
	step "its free number takes no other disk" refused "$(other 0 b one)"
	login one && one=$s
	reload 's/{name: c, lun: 5}/&, {name: b, lun: 0}/' --force
	step "not after a new login" refused "$(other 0 b one)"
	step "the table is stored" soon grep -q "^$T $IQN:one attached 0=.* 5=" "$D/state/host-luns"
	restart KILL
	login one && one=$s
	reload 's/{name: c, lun: 5}/&, {name: b, lun: 0}/' --force
	step "nor after a crash" refused "$(other 0 b one)"
	reload 's/{name: c, lun: 5}/&, {name: a, lun: 0}/'
	step "but it takes the same disk again" has "$one" 0 1

	reload 's/{name: b, lun: 0}/{name: c, lun: 0}/'
	step "a host that has not come back may have its device" needs_force "$(other 0 c two)"
	tell open "$T" "$IQN:two" 2
	tell drop $((s + 1))
	tell logout $((s + 2))
	soon sessions 1
	reload 's/{name: b, lun: 0}/{name: c, lun: 0}/'
	step "and so may one that has logged out of only one path" needs_force "$(other 0 c two)"
	login two && two=$s
	tell logout "$two"
	soon sessions 1
	reload 's/{name: b, lun: 0}/{name: c, lun: 0}/' --json
	step "one that has logged out is only named" effect other_disk two
	step "its logout is stored" soon grep -q "^$T $IQN:two detached " "$D/state/host-luns"
	login two && two=$s
	step "and gets the other disk" has "$two" 0 3

	login plain
	hf lun add "$T/3" d path=d.img size=4M
	step "a host uses a new LUN" has "$s" 3 4
	hf lun offline d
	hf lun remove --force d
	step "it is removed" has_none "$s" 3
	hf lun add "$T/3" e path=e.img size=5M --force
	step "its number is not given to another disk" refused "$(other 3 e plain)"
	hf lun add "$T/3" d path=e.img size=5M --force
	step "whatever its name" refused "$(other 3 d plain)"
	mv "$D/state/d.img" "$D/state/away.img"
	hf lun add "$T/3" d path=d.img size=4M --force
	step "or its path" refused "$(other 3 d plain)"
	hf lun add "$T/3" d path=away.img
	step "the disk itself may return" has "$s" 3 4
	hf lun offline d
	reload 's/name: d,/& block_size: 4096,/' --force
	step "an offline LUN gets no other block size under its host" refused "$(other 3 d plain)"
	hf lun remove --force d
	hf lun add "$T" e path=e.img size=5M
	step "an automatic number skips all that hosts have used" lun_is e '.lun == 6'
	hf lun offline e
	hf lun remove --force e
	restart TERM
	hf lun add "$T" f path=f.img size=1M
	step "also after a restart" lun_is f '.lun == 7'
	hf lun add "$T/4095" last path=last.img size=1M
	hf lun add "$T" g path=g.img size=1M
	step "after the last number comes one that was never used" lun_is g '.lun == 4'

	hosts_stop
	finish TERM
	sed -i 's/{name: c, lun: 0}/{name: a, lun: 0}/' "$F"
	step "a restart gives a host another disk" start "$F"
	hosts_start
	login two
	step "the log says so at its login" logs "event=lun_other_disk ini=$IQN:two .*lun=0 name=a"
}

# Disks that no reload has recorded for the host, or that keep their UUID.
unrecorded() {
	serve <<- END
		targets:
		  - name: $T
		    luns:
		      - {lun: 0, name: a, path: a.img, size: 1M}
		      - {lun: 1, name: late, path: $D/late/late.img, size: 2M}
	END
	login one
	mkdir "$D/late"
	step "a disk appears after the login" soon lun_is late '.state == "ready"'
	hf lun remove --force late
	hf lun add "$T/1" b path=b.img size=1M --force
	step "its number counts as used" refused "$(other 1 b one)"
	tell drop "$s"
	soon sessions 0
	reload 's/a.img/other.img/' --force --dry-run --json
	step "another path is another disk for a host that was disconnected" effect other_disk one
}

reservations() {
	serve <<- END
		hosts: [{name: one, initiators: ["$IQN:one"]}, {name: two, initiators: ["$IQN:two"]}]
		targets:
		  - name: $T
		    hosts: [one, two]
		    luns:
		      - {lun: 0, name: a, path: a.img, size: 1M}
		      - {lun: 1, name: b, path: b.img, size: 2M}
	END
	login one
	writes "$s" 0
	step "a host registers" told "status 00" register "$s" 0 0x1
	tell logout "$s"
	soon sessions 0
	reload 's/group: 1/group: 2/'
	step "another portal group leaves its registration behind" needs_force "LUN 0 (a) of $T keeps the registration of $IQN:one"
	reload 's/hosts: .one, two./hosts: [two]/'
	step "so does the ACL" needs_force "LUN 0 (a) of $T keeps the registration of $IQN:one"
	hf initiator deny "$T" one
	step "also through deny" needs_force "LUN 0 (a) of $T keeps the registration of $IQN:one"
	hf initiator deny "$T" on
	step "which does not pass over a mistyped name" says 2 "no such host or group"
	hf lun offline a
	reload '/name: a, path/d'
	step "removing the offline LUN ends it" needs_force "LUN 0 (a) of $T loses the registration of $IQN:one"
	login two
	writes "$s" 1
	step "a host sends RESERVE (6)" told "status 00" reserve6 "$s" 1
	reload 's/name: b,/& write_cache: off,/'
	step "reopening the LUN would end it" needs_force "LUN 1 (b) of $T loses the reservation of $IQN:two"
	hf lun offline b
	step "as would taking it offline" needs_force "loses the reservation"
	reload 's/{name: a, listen/{name: renamed, listen/'
	step "or a change that makes the host reconnect" needs_force "LUN 1 (b) of $T loses the reservation of $IQN:two"
	reload 's/hosts: .one, two./hosts: [one, {name: two, readonly: on}]/'
	step "making the holder read-only needs force" needs_force "becomes read-only for $IQN:two: the reservation stays"
	reload 's/name: b,/& iops: 1000,/'
	step "a limit does not" shows "iops"
}

rights() {
	local reader node
	serve <<- END
		hosts:
		  - {name: readers, initiators: ["$IQN:r*"], auth: {user: u, secret: secret-of-readers}}
		  - {name: n1, group: nodes, initiators: ["$IQN:n1"], auth: {user: u, secret: secret-of-node-1}}
		  - {name: n2, group: nodes, initiators: ["$IQN:n2"]}
		  - {name: backup, initiators: ["$IQN:any-backup"], auth: {user: u, secret: secret-of-backup}}
		  - {name: outside, initiators: ["$IQN:outside"], auth: {user: u, secret: secret-of-outside}}
		targets:
		  - name: $T
		    initiators: ["$IQN:any*"]
		    hosts:
		      - {name: readers, readonly: on}
		      - {name: backup, readonly: on}
		      - n1
		    luns:
		      - {lun: 0, name: a, path: a.img, size: 1M}
	END
	login r1 u secret-of-readers && reader=$s
	login n1 u secret-of-node-1 && node=$s
	reload "s/^hosts:/&\n  - {name: r1, initiators: [\"$IQN:r1\"], auth: {user: u, secret: secret-of-writer}}/; s/      - n1/&\n      - r1/" --json
	step "a host entry with full rights is added for a reader" effect withheld r1
	step "its session still cannot write" cannot_write "$reader" 0
	printf 'another-node-secret\n' > "$D/secret"
	hf --json secret set n1 "$D/secret"
	step "a secret is changed" effect other_credentials n1
	hf lun add "$T" b path=b.img size=2M
	step "the reader gets no new LUN" has_none "$reader" 1
	step "and cannot write after that reload either" cannot_write "$reader" 0
	step "a host whose secret was only changed gets it" writes "$node" 1
	login r1 u secret-of-writer
	step "the new credentials give the new rights" writes "$s" 1
	login r2 u secret-of-readers
	reload 's/secret-of-readers/secret-of-writers/; s/{name: readers, readonly: on}/readers/'
	step "new rights that come with a new secret need that secret" cannot_write "$s" 0

	cp "$F" "$F.served"
	hf initiator deny "$T" backup
	step "deny is refused if the host would fall through to a pattern" says 1 "\"$IQN:any*\" allows $IQN:any-backup"
	hf initiator deny "$T" nodes
	step "deny of a group whose member is listed is no success" says 1 "\"n1\" allows $IQN:n1"
	hf initiator deny "$T" "$IQN:n?"
	step "nor of a pattern that covers it" says 1 "\"n1\" allows $IQN:n1"
	hf initiator deny "$T" "$IQN:r5"
	step "nor of a name in a host's pattern" says 1 "\"readers\" allows $IQN:r5"
	hf initiator allow "$T" "$IQN:outside"
	step "allow by IQN does not bypass the host's secret" says 1 "without the CHAP secret"
	hf initiator allow "$T" "$IQN:out*"
	step "nor by a pattern" says 1 "$IQN:outside would log in without"
	step "none of these has changed the file" unchanged
	hf initiator deny "$T" outside
	step "a host without access is denied anyway" shows "may not log in anyway"
	hf initiator allow "$T" "$IQN:outside" --force
	step "with force the bypass is a warning" shows "WARNING: $IQN:outside logs in without"
	hf initiator allow "$T" nodes
	step "a group is allowed although its first member was" login n2
	hf initiator allow "$T" n2
	step "then its members are, already" shows 'already: "nodes"'
	login any-backup u secret-of-backup
	reload '/name: backup, readonly/d' --dry-run --json
	step "a reload that lets a host fall through says that it may write" effect writable any-backup
	step "without CHAP" effect no_chap any-backup
	hf initiator allow "$T" outside
	step "a host that only its IQN admitted is allowed by name, with its secret" told "refused 0201" login "$T" "$IQN:outside"
}

# The LUN itself is read-only, not the host's entry.
protected() {
	truncate -s 1M "$D/protected.img"
	serve <<- END
		targets:
		  - name: $T
		    luns:
		      - {lun: 0, name: a, path: $D/protected.img, readonly: on}
	END
	login one
	reload 's/^    luns:/    auth: {user: u, secret: secret-of-writers}\n&/; s/readonly: on/readonly: off/' --json
	step "a LUN becomes writable for those who have a new secret" effect withheld one
	step "a session without it cannot write" cannot_write "$s" 0
	login one u secret-of-writers
	step "one with it can" writes "$s" 0
	reload 's/user: u/user: other/'
	hf lun add "$T" b path=b.img size=1M
	step "a session of the former user gets no LUN that is added later" has_none "$s" 1
}

# Patterns that overlap, although neither covers the other.
patterns() {
	serve <<- END
		hosts:
		  - {name: backup, initiators: ["$IQN:backup-*"], auth: {user: u, secret: secret-of-backup}}
		  - {name: web, initiators: ["$IQN:web[0-4]-*"], auth: {user: u, secret: secret-of-the-web}}
		targets:
		  - name: $T
		    initiators: ["$IQN:b*-prod"]
		    hosts: [{name: backup, readonly: on}]
	END
	hf initiator deny "$T" backup
	step "deny is refused if some of a host's names fall through" says 1 "\"$IQN:b*-prod\" allows $IQN:backup-prod"
	hf initiator deny "$T" "$IQN:*-test"
	step "or if some names of a pattern stay allowed" says 1 "\"backup\" allows $IQN:backup-test"
	hf initiator allow "$T" "$IQN:*[4-9]-test"
	step "allow does not bypass the secret for some names" says 1 "$IQN:web4-test would log in without"
	step "the file is as it was" unchanged
	hf initiator deny "$T" web
	step "patterns without a common name do not matter" shows "may not log in anyway"
}

# Leaves a write of session s hanging in LUN 0.
hang_write() {
	says_to "$s" 0 000000000000
	touch "$D/hang"
	tell write "$s" 0 512 '&'
	soon lun_is a '.tasks == 1'
}
hung_luns() {
	serve <<- END
		hosts: [{name: one, initiators: ["$IQN:one"]}, {name: two, initiators: ["$IQN:two"]}]
		targets:
		  - name: $T
		    hosts: [one, two]
		    luns:
		      - {lun: 0, name: a, path: a.img, size: 1M, filters: "fault:op=write,hang,while=$D/hang"}
		      - {lun: 1, name: b, path: b.img, size: 1M, filters: "fault:op=flush,while=$D/noflush"}
	END
	login one
	hang_write
}
revoked() {
	local began
	hung_luns
	began=$SECONDS
	hf initiator deny "$T" one
	step "deny fails while a write of the host can still land" says 1 "$IQN:one may not write to LUN a any more"
	step "after it has waited for it" [ $((SECONDS - began)) -ge 4 ]
	hf initiator deny "$T" one
	step "also the second time" says 1 "$IQN:one may not write to LUN a any more"
	hf lun unmap a one
	step "and so does lun unmap" says 1 "$IQN:one may not write to LUN a any more"
	rm "$D/hang"
	soon lun_is a '.tasks == 0'
	hf initiator deny "$T" one
	step "and succeeds when it has ended" shows "may not log in anyway"

	login two
	hang_write
	reload 's/hosts: .two./hosts: [{name: two, readonly: on}]/'
	step "a change to read-only fails likewise" says 1 "$IQN:two may not write to LUN a any more"
	rm "$D/hang"
}
closing() {
	hung_luns
	hf lun offline --force a
	step "lun offline fails while a write can still change the file" says 1 "LUN a is not closed yet"
	hf lun offline a
	step "also the second time" says 1 "LUN a is not closed yet"
	rm "$D/hang"
	soon lun_is a '.state == "offline"'
	hf lun offline a
	step "and succeeds when the file is closed" shows "offline already"
	touch "$D/noflush"
	hf lun offline b
	step "it fails if the last flush did" says 1 "its last flush failed"
	rm "$D/noflush"
	hf lun online b
	touch "$D/noflush"
	hf lun remove --force b
	step "so does lun remove" says 1 "its last flush failed"
	rm "$D/noflush"

	hung_luns
	hf lun offline --force a
	hf lun remove --force a
	step "lun remove fails while the disk of an offline LUN is still closing" says 1 "LUN a is not closed yet"
	rm "$D/hang"

	serve <<- END
		targets:
		  - name: $T
		    luns:
		      - {lun: 0, name: a, path: a.img, size: 1M}
		$(for n in {1..7}; do echo "      - {lun: $n, name: m$n, path: m$n.img, size: 1M, filters: 'delay:op=flush,ms=${n}000'}"; done)
	END
	reload /delay:/d --force
	step "a reload waits longer while one LUN closes after the other" [ "$rc" = 0 ]
}

commands() {
	local pid
	printf 'the-shared-secret\n' > "$D/shared"
	printf 'the-secret-that-follows\n' > "$D/secret"
	chmod 600 "$D/shared"
	serve <<- END
		targets:
		  - name: $T
		    luns:
		      - {lun: 0, name: a, path: a.img, size: 2M}
		  - {name: "${T}2", auth: {user: u, secret_file: shared}}
		  - {name: "${T}3", auth: {user: u, secret_file: $D/shared}}
	END
	for option in --json --dry-run; do
		hf lun add "$T" b path="$D/none/b.img" size=1M $option
		step "lun add $option refuses a wrong directory" needs_force "there is no directory $D/none"
		hf lun add "$T" b path=b.img $option
		step "and a new file without a size" needs_force "or a size to create a file"
	done
	truncate -s 1000 "$D/odd.img"
	hf lun add "$T" b path="$D/odd.img"
	step "and a file of an odd size" refused "whole"
	mkdir "$D/state/.b.img.creating"
	hf lun add "$T" b path=b.img size=1M
	step "what no check foresees is undone" refused "LUN b cannot be served"
	rmdir "$D/state/.b.img.creating"
	step "the file is as it was" unchanged
	hf lun add "$T" b path=b.img size=1M
	step "the corrected command works, with the next number" lun_is b '.state == "ready" and .lun == 1'
	hf lun add "$T" later path="$D/none/later.img" size=1M --force
	step "force adds a disk that comes later" lun_is later '.state == "absent"'
	hf lun online later
	step "lun online does not call it served" says 1 "LUN later cannot be served"
	truncate -s 1M "$D/state/wrong.img"
	reload 's/b.img, size: 1M/wrong.img, size: 2M/' --force
	step "a new path and size take effect together" shows "LUN b is not served yet"
	step "but another file is not grown" [ "$(stat -c %s "$D/state/wrong.img")" = $((1 << 20)) ]

	login one
	reload 's/a.img, size: 2M/a.img, size: 3M, write_cache: off/'
	step "a disk grows while it is reopened" has "$s" 0 3
	reload 's/size: 3M, write_cache: off/size: 1M/' --force
	step "but does not shrink" refused "would get smaller"
	reload 's/size: 3M/size: 4M, online: off/' --force
	step "nor grow while it goes offline" refused "bring it online first"
	hf lun offline a
	hf lun resize a 4M
	step "an offline disk does not grow" refused "bring it online first"
	hf lun resize a 1M --force
	step "nor shrink unless its file has" refused "would get smaller"
	reload 's/size: 3M\(.*\), online: off/size: 4M\1/'
	step "it grows as it comes online" has "$s" 0 4
	hf lun offline a
	truncate -s 1M "$D/state/a.img"
	hf lun resize a 1M --force
	hf lun online a
	step "a file that was shortened is served" has "$s" 0 1

	hf secret set "${T}2" "$D/secret"
	step "secret set names the others that share the file" needs_force "is also the secret of ${T}3"
	step "and leaves it" grep -q the-shared-secret "$D/shared"
	mkfifo "$D/typed"
	"$D/holdfast" --socket "$S" secret set "${T}2" --force < "$D/typed" > "$D/said" 2>&1 &
	pid=$!
	exec 9> "$D/typed"
	step "it waits for the secret" soon grep -q pipe_read "/proc/$pid/wchan"
	hf lun add "$T" c path=c.img size=1M
	step "another command works meanwhile" lun_is c '.state == "ready"'
	cat "$D/secret" >&9
	exec 9>&-
	step "then it sets the secret" wait $pid
	step "for all, and says so" grep -q "also that of ${T}3" "$D/said"
	step "in the file" cmp -s "$D/secret" "$D/shared"

	hf lun remove --force later
	hf lun add "$T" quorum type=witness path=quorum.img size=16M
	step "the first witness says that its thread needs an upgrade" shows "needs .holdfast upgrade.: witness.lane"
	hf status --check
	step "and so does status" grep -q "quorum: .*thread" "$out"
}

identity() {
	local first
	serve <<- END
		targets:
		  - name: $T
		    luns:
		      - {lun: 0, name: a, path: a.img, size: 1M}
	END
	uuid_of() { hf --json lun list "$1" && jq_value -r '.luns[0].uuid' "$out"; }
	remove() { hf lun offline "$1"; hf lun remove --force "$1"; }
	login one
	writes "$s" 0
	tell register "$s" 0 0x1
	step "a disk is reserved" told "status 00" reserve "$s" 0 0x1 5
	first=$(uuid_of a)
	remove a
	hf lun add "$T" a path=new.img size=1M
	step "a new file under its name is served, as another disk" lun_is a ".state == \"ready\" and .uuid != \"$first\" and .pr.registrants == 0"
	remove a
	truncate -s 1M "$D/old.img"
	hosts_stop
	finish TERM
	sed -i "s|luns:.*|luns: [{lun: 9, name: a, path: $D/old.img}]|" "$F"
	step "the daemon starts" start "$F"
	step "so is an existing one, after a restart" lun_is a ".state == \"ready\" and .uuid != \"$first\" and .pr.registrants == 0"
	remove a
	hf lun add "$T/0" a path=a.img
	step "the first file returns with its identity and reservation" lun_is a ".uuid == \"$first\" and .pr.type == 5"
	hosts_start
	login one
	hf lun offline a
	truncate -s 1M "$D/unrelated.img"
	reload "s|path: a.img|path: $D/unrelated.img|"
	step "an unmarked file under a host needs force" needs_force "lacks the LUN's mark"
	mv "$D/state/a.img" "$D/moved.img"
	reload "s|path: a.img|path: $D/moved.img|"
	step "the LUN's own file does not" shows "^replace +lun +a "
	mv "$D/unrelated.img" "$D/moved.img"
	hf lun online a
	step "a file that was replaced meanwhile is named" shows "lacks the LUN's mark"
	hosts_stop
	finish TERM
	sed -i '/luns:/,$d' "$F"
	step "a LUN is removed by a restart" start "$F"
	hf lun add "$T" a path=third.img size=1M
	step "its name does not make a disk either" lun_is a ".state == \"ready\" and .uuid != \"$first\" and .pr.registrants == 0"
	truncate -s 1M "$D/cd1.img" "$D/cd2.img"
	hf lun add "$T" cd path="$D/cd1.img" readonly=on
	first=$(uuid_of cd)
	remove cd
	hf lun add "$T" cd path="$D/cd1.img" readonly=on
	step "a read-only file, which has no mark, returns as itself" lun_is cd ".uuid == \"$first\""
	remove cd
	hf lun add "$T" cd path="$D/cd2.img" readonly=on
	step "and another one does not" lun_is cd ".state == \"ready\" and .uuid != \"$first\""
}

[ $# -gt 1 ] || set -- "$B" numbers unrecorded reservations rights protected patterns revoked closing commands identity
for part in "${@:2}"; do
	step "there is a part $part" [ "$(type -t "$part")" = function ]
	$part
done
hosts_stop
step "the daemon stops" finish TERM
step "no sanitizer found anything" clean_log
result
