#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Every command has its own help, with an example that the program accepts. No daemon runs.
#
#	tests/daemon/help.sh [BUILD]
# shellcheck source=/dev/null disable=SC2154
. "$(dirname "$0")/local_lib.sh"
manual=$PWD/docs/holdfast.8.scd
cp "$B/holdfast-doctor" "$D"
mkdir "$D/cwd"
cd "$D/cwd" || exit 1

# Some commands must be the first argument, so these add no --socket.
plain() {
	"$D/holdfast" "$@" > "$out" 2> "$err"
	rc=$?
}
commands() {
	local first
	for first in $("$D/holdfast" complete ''); do
		case $first in
		help | complete) echo "$first" ;;
		*) "$D/holdfast" complete "$first" --socket "$S" '' 2> /dev/null |
			sed "s/^/$first /" | grep . || echo "$first" ;;
		esac
	done
}
same_as() { [ "$rc" = 0 ] && [ "$(< "$out")" = "$1" ]; }
lacks() { ! grep -qE -- "$1" "$out"; }

# What an example runs. It gets the test's own socket and files.
# shellcheck disable=SC2317
holdfast() {
	case $1 in
	complete) "$D/holdfast" "$@" ;;
	doctor) "$D/holdfast" "$@" --list ;;
	init) "$D/holdfast" "${@/10.0.1.0/10.0.1.1}" --dry-run --socket "$S" --config "$D/none" \
		--state-dir "$D/state" --data-dir "$D/data" ;;
	import) "$D/holdfast" "${@/#\//$D/}" ;;
	*) "$D/holdfast" --socket "$S" "$@" ;;
	esac
}
accepted() {
	eval "$1" < /dev/null > "$out" 2> "$err"
	rc=$?
	# When no daemon runs, `status --check` also ends with 2, and `upgrade` with 3.
	[ $rc -lt 2 ] || [ $rc = 3 ] || grep -q '^HOLDFAST CRITICAL' "$out"
}

plain --help
general=$(< "$out")
mapfile -t all < <(commands)
ok "the general help and the prompt fit 24 lines" test "$(wc -l < "$out")" -lt 24
summary=$(sed -z 's/|\n */|/g' "$out" | sed '1,2d; /^$/,$d')
plain help all
ok "the test finds every command" \
	test ${#all[@]} = "$(sed -n '/^commands/,/^$/p' "$out" | grep -c '^  [a-z]')"

for command in "${all[@]}"; do
	read -ra words <<< "$command"
	plain help "${words[@]}"
	text=$(< "$out")
	example=$(sed -n '/^example:/,/^$/p' "$out" | sed 1d)
	ok "help $command" shows "^usage: holdfast $command( |\$)"
	ok "the general help has '$command' (tasks[] in cli_help.c)" \
		grep -qE "  ${command/ / ([a-z-]+[|])*}([| ]|\$)" <<< "$summary"
	! grep -q '^usage:.*KEY=' "$out" || ok "help $command has keys" shows '^  [a-z_.]+='
	ok "help $command fits a terminal" lacks '.{80}'
	ok "'$command' has an example (.example in cli_cmd.c)" shows "^  holdfast $command( |\$)"
	ok "the example of '$command' is accepted" accepted "$example"
	ok "holdfast(8) has '$command'" grep -qF "*$command*" "$manual"
	[ "$command" != complete ] || continue # there, --help is a word to complete
	plain "${words[@]}" --help
	if [ "$command" = doctor ]; then
		ok "doctor --help has an example" shows '^  holdfast doctor iscsi://'
	else
		ok "$command --help" same_as "$text"
	fi
done

plain help
ok "help alone" same_as "$general"
plain --help nonsense
ok "--help with no command" same_as "$general"
plain help pr
ok "help for a group" shows '^  pr prune '
ok "has only its commands" lacks '^  lun '
text=$(< "$out")
plain pr --help
ok "the same with --help" same_as "$text"
hf pr clear csv --force --help
ok "--help runs nothing" shows '^usage: holdfast pr clear --force LUN$'
plain help witness log
ok "only the command's options" lacks '--force|--version'
ok "only its part of a shared option" shows '--since TIME +omit entries older than TIME$'
plain help snapshot send
ok "and the other command's part" shows '--since NAME +send only the changes since'
plain help lun set
ok "a key has the text of the schema" shows '^  readonly= +Refuse every write. Value: on or off. Default: off.$'
ok "the keys of a section" shows '^  snapshots.keep= '
ok "no key that the command refuses" lacks '^  (name|size|snapshots)='
plain help snapshot clone
ok "nor one that a clone inherits" lacks '^  (path|block_size)='
plain help host set
ok "a secret comes from standard input" shows '^  auth.secret=- '
plain help lun lst
ok "help for a misspelt command" says 2 "did you mean 'lun list'?"
hf init
ok "init after an option" says 2 "'init' must be the first argument"
result
