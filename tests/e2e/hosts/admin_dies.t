#!/bin/bash
# An administrator's program is ended, or a cable pulled, at random moments of deploy, upgrade,
# member add and member remove. Afterwards the cluster is healthy, or one command away from it that
# `drover status` names; the same command again does what was wanted; and nothing is lost that was
# acknowledged to a client meanwhile.
#
#   BREAKS  how often (3); SEED  which moments
# Needs: root sshd
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/hosts/hosts.sh
. "$(dirname "$0")/hosts.sh"

make_hosts 3 ssh
T=$WORK/$BED
testbed add >/dev/null || give_up 'there is a fourth host'
begun_ms=$(date +%s%3N)
run_is 0 'a cluster is deployed' d deploy all
whole_ms=$(($(date +%s%3N) - begun_ms)) # what such a command takes here, more or less
wait_health healthy || give_up 'it is healthy'
must_write 'CREATE TABLE t(x INTEGER PRIMARY KEY)'

# Notes each write that was acknowledged.
write_on() {
	local x=0
	until [ -e "$WORK/enough" ]; do
		x=$((x + 1))
		testbed on 1 timeout 20 drover sql --timeout 3s -e "INSERT INTO t VALUES($x)" >/dev/null 2>&1 &&
			echo "$x" >>"$WORK/acknowledged"
		sleep 0.1
	done
}
: >"$WORK/acknowledged"
write_on &
writer=$!
children+=("$writer")

# --- what is broken off ---

SEED=${SEED:-7}
RANDOM=$SEED
diag "SEED=$SEED"
pick() { # WORD...: leaves one in $picked
	shift $((RANDOM % $#))
	picked=$1
}

newer=$WORK/newer
cp "$DROVERD" "$newer"
renew() { # the same program, as yet another file
	echo >>"$newer"
}

id=3 # of the youngest node
is_member() {
	run d member list -o json
	[ "$(j "scalar grep { \$_->{name} eq 'n$id' && \$_->{role} ne 'removed' } @{\$_->{members}}")" = 1 ]
}

prepare() { # COMMAND: leaves its words in $words
	case $1 in
	deploy)
		run d kill n2
		rm -rf "$T/host2/node2"
		words=(deploy all)
		;;
	upgrade)
		renew
		words=(upgrade --rolling all)
		;;
	add)
		id=$((id + 1))
		words=(member add "n$id" --ssh root@10.99.0.4 --dir "$T/host4/node$id" --insecure)
		;;
	remove)
		if ! is_member || [ "$id" = 3 ]; then
			prepare add
			run d "${words[@]}"
			[ "$code" = 0 ] || give_up "n$id is added"
		fi
		words=(member remove "n$id" --yes)
		;;
	esac
}

break_off() { # WHAT
	local cable=$1
	# By exec all the way, so that the process is drover itself.
	(
		export TMPDIR=$WORK TESTBED=$BED
		exec "$ROOT/scripts/testbed" run env DROVER_AGENT="$newer" drover "${words[@]}"
	) >"$WORK/broken" 2>&1 </dev/null &
	local drover=$!
	children+=("$drover")
	sleep "$(printf '%d.%03d' $((moment_ms / 1000)) $((moment_ms % 1000)))"
	if [ "$cable" = program ]; then
		kill -KILL "$drover" 2>/dev/null
	else
		testbed unplug "$cable"
		sleep $((RANDOM % 4))
		testbed plug "$cable"
	fi
	wait "$drover" 2>/dev/null
	said="$(tail -n 5 "$WORK/broken")"
}

# As whoever reads the status would.
follow_advice() {
	local line advice
	run d status
	line=$(grep -o "'drover [a-z]* [^']*'" <<<"$out" | head -n 1)
	read -ra advice <<<"$(tr -d "'" <<<"$line")"
	diag "follows: $line"
	[ "${advice[1]:-}" != member ] || advice+=(--yes)
	[ ${#advice[@]} -gt 1 ] && run d "${advice[@]:1}"
}

is_healthy_again() {
	until_true 10 has_health healthy && return
	follow_advice && wait_health healthy
}

do_again() {
	run d "${words[@]}"
	# Who is a member, or is none, has come so far without us.
	case "${words[1]} $code" in
	*' 0') ;;
	'add 8') is_member || grep -q 'cannot be reused' <<<"$err" ;;
	'remove 2') ! is_member ;;
	*) return 1 ;;
	esac
}

kinds=(deploy upgrade add remove)
for ((i = 0; i < ${BREAKS:-3}; i++)); do
	kind=${kinds[(SEED + i) % 4]}
	pick program program desk 1 2 4
	how=$picked
	moment_ms=$((RANDOM % (whole_ms + 1)))
	what="$kind, broken off by its $how after $moment_ms ms"
	prepare "$kind"
	break_off "$how"
	holds "$what: the cluster is well, or one command away" is_healthy_again
	holds 'the same command does it now' do_again
	wait_health healthy || give_up 'the cluster is healthy then'
done

# --- nothing is lost ---

touch "$WORK/enough"
wait "$writer"
run d sql -o tsv -e 'SELECT x FROM t'
sort <<<"$out" >"$WORK/found"
written=$(wc -l <"$WORK/acknowledged")
is "$(sort "$WORK/acknowledged" | comm -23 - "$WORK/found" | wc -l)" 0 "each of $written acknowledged writes is there"
holds 'there were some' test "$written" -gt "${BREAKS:-3}"
verify_ok 'all nodes hold the same'

finish
