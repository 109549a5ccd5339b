#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Completion: what `holdfast complete` offers, and what the Tab key makes of it in bash and zsh.
#
#	tests/daemon/completion.sh [BUILD]
# shellcheck source=/dev/null disable=SC2154
. "$(dirname "$0")/local_lib.sh"
need zsh

cat > "$D/conf.yaml" <<END
state_dir: $D/state
control: $S
$LIMITS
portals: [{name: net, listen: "127.0.0.1:${ports[0]}"}]
hosts: [{name: hv1, group: rack, initiators: ["$IQN:hv1"]}]
targets:
  - name: $IQN:cluster1
    luns:
      - {lun: 0, name: csv1, path: csv1.img, size: 1M}
      - {lun: 1, name: sql, backend: memory, size: 1M}
  - {name: "$IQN:twin", luns: [{lun: 0, name: t1, backend: memory, size: 1M}]}
  - {name: "$IQN.other:twin", luns: [{lun: 0, name: t2, backend: memory, size: 1M}]}
END
set_up start "$D/conf.yaml"
set_up "$D/holdfast" --socket "$S" snapshot create csv1 monday
set_up "$D/holdfast" --socket "$S" token create pve target=cluster1 "directory=$D"
hosts_start
set_up tell open "$IQN:cluster1" "$IQN:node" 1
# A valid name, but with a character that is never offered.
set_up tell open "$IQN:cluster1" "$IQN:nöde" 2

# offers "WORD..." TYPED...: exactly these are offered for the last word.
offers() {
	"$D/holdfast" complete --socket "$S" "${@:2}" > "$out" 2> "$err"
	rc=$?
	[ $rc = 0 ] && [ "$(LC_ALL=C sort "$out" | xargs)" = "$1" ]
}
ok "commands" offers "secret session" se
ok "second words" offers "explain log show" witness ''
ok "commands after help" offers "prune" help pr pru
ok "the command's options" offers "--holder" pr prune --hol
ok "not those of others" offers "" pr show --hol
ok "LUNs" offers "csv1 sql t1 t2" lun resize ''
ok "after an option's value" offers "sql" pr history --last 5 s
ok "nothing for that value" offers "" pr history --last ''
ok "nothing for a size" offers "" lun resize csv1 ''
ok "nothing after the last argument" offers "" pr show csv1 ''
ok "several LUNs" offers "sql" snapshot create csv1 t1 s
ok "snapshots" offers "csv1@monday" snapshot delete ''
ok "targets, short if that is unique" offers "cluster1 $IQN.other:twin $IQN:twin" lun add ''
ok "targets for an option" offers "cluster1" snapshot clone --target cl
ok "no old name for a new target" offers "" target add ''
ok "initiators, hosts and groups" offers "hv1 $IQN:node rack" initiator allow cluster1 ''
ok "tokens" offers "pve" token revoke ''
ok "fixed words" offers "off on" cluster maintenance ''
ok "keys" offers "size=" lun add cluster1 new path=x si
ok "the keys of a section" offers "snapshots.every=" lun add cluster1 new snapshots.e
ok "but no lists of sections" offers "" target set cluster1 lun
ok "keys of the command itself" offers "role=provision role=read" token create new role=
ok "a key's values" offers "type=data type=witness" lun add cluster1 new type=
ok "a switch" offers "readonly=off readonly=on" lun add cluster1 new readonly=
ok "no daemon, no names" offers "" --socket="$D/none" lun list ''

# Each line as typed before Tab, and as it is afterwards.
h="holdfast -s $S"
cases=(
	"holdfast wit" "holdfast witness "
	"$h lun resize cs" "$h lun resize csv1 "
	"$h  snapshot delete c" "$h  snapshot delete csv1@monday "
	"$h snapshot delete csv1@m" "$h snapshot delete csv1@monday "
	"$h session close " "$h session close $IQN:node "
	"$h session close $IQN:" "$h session close $IQN:node "
	"$h lun add $IQN:cl" "$h lun add $IQN:cluster1 "
	"$h lun add cluster1 new si" "$h lun add cluster1 new size="
	"$h lun add cluster1 new type=w" "$h lun add cluster1 new type=witness "
	"$h pr prune --old" "$h pr prune --older-than "
	"true; $h pr show sq" "true; $h pr show sql "
	"$h lun resize con" "$h lun resize con"
	"holdfast import tgt con" "holdfast import tgt conf.yaml "
	"holdfast init --platform hy" "holdfast init --platform hyper-v "
	"holdfast init --dry-run --config con" "holdfast init --dry-run --config conf.yaml "
)
keys=()
for ((i = 0; i < ${#cases[@]}; i += 2)); do
	# Then "|" marks the cursor, and Ctrl-T saves the line and clears it.
	keys+=("${cases[i]}"$'\t|\cT\n')
done

# in_shell NAME COMMAND...: the shell's start-up file binds Ctrl-T.
in_shell() {
	local lines
	: > "$D/lines"
	HOME=$D ZDOTDIR=$D TERM=dumb PATH=$D:$PATH INPUTRC=/dev/null \
		tests/daemon/dialogue.py 'ready> (\x1b\[\?2004h)?' "${keys[@]}" $'exit 0\n' -- "${@:2}" > "$out"
	mapfile -t lines < "$D/lines"
	for ((i = 0; i < ${#cases[@]}; i += 2)); do
		ok "$1: ${cases[i]}" test "${lines[i / 2]:-}" = "${cases[i + 1]}|"
	done
}
cat > "$D/.bashrc" <<END
. $PWD/conf/completion/holdfast.bash
save() { printf '%s\n' "\$READLINE_LINE" >> ~/lines; READLINE_LINE=; }
bind -x '"\C-t": save'
cd
PS1='ready> '
END
in_shell bash bash --rcfile "$D/.bashrc" -i

install -D -m 644 conf/completion/holdfast.zsh "$D/functions/_holdfast"
cat > "$D/.zshrc" <<'END'
fpath=(~/functions $fpath)
autoload -U compinit && compinit -u -D
save() { print -r -- "$BUFFER" >> ~/lines; BUFFER=; }
zle -N save
bindkey -e '^T' save
ZLE_REMOVE_SUFFIX_CHARS=
cd
PS1='ready> '
END
in_shell zsh zsh -d -i

hosts_stop
ok "the daemon stops" finish TERM
result
