# What the end-to-end tests share: a cluster in a temporary directory, TAP, waiting, JSON.
#
# A test sources this file, makes clusters, checks, and calls `finish` at its end. Every process
# that runs from the test's directory is ended and the directory removed when it exits, however it does.
# Nothing here depends on how fast the machine is: what takes time is waited for, up to a deadline
# that only a hang passes. DROVER names the program under test, E2E_KEEP=1 keeps the directory,
# E2E_PATIENCE=3 makes every deadline three times as long, and MYSQL_LOOPS=8 sets mysql_loops.
#
# shellcheck shell=bash
set -u
shopt -s nullglob
export LC_ALL=C.UTF-8

ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
DROVER=$(realpath "${DROVER:-$ROOT/build/release/drover}")
DROVERD=$(realpath "${DROVERD:-$(dirname "$DROVER")/droverd}")
if [ ! -x "$DROVER" ] || [ ! -x "$DROVERD" ]; then
	echo "Bail out! there is no $DROVER or $DROVERD; build first"
	exit 1
fi
export DROVER_AGENT=$DROVERD
! grep -qsa "insecure passwordless login" "$(type -P mariadb)" || PATH=$ROOT/tests/e2e/clients/bin:$PATH

WORK=$(mktemp -d "${TMPDIR:-/tmp}/drover-e2e.XXXXXX") || exit 1
# Nothing of the person who runs the tests gets in or is touched.
unset DROVER_CONFIG DROVER_OUTPUT DROVER_AGENT_CONFIG NO_COLOR
export HOME=$WORK/home XDG_CONFIG_HOME=$WORK/home/config XDG_STATE_HOME=$WORK/home/state
mkdir -p "$XDG_CONFIG_HOME" "$XDG_STATE_HOME"
# No test server has a public certificate, and parsing the system's authorities would take most of the time
# of every MariaDB client.
export SSL_CERT_FILE=/dev/null
# A sanitizer's finding must not look like an ordinary failure.
export ASAN_OPTIONS=${ASAN_OPTIONS:-exitcode=99} TSAN_OPTIONS=${TSAN_OPTIONS:-exitcode=99:suppressions=$ROOT/tests/tsan.supp}
export UBSAN_OPTIONS=${UBSAN_OPTIONS:-exitcode=99:print_stacktrace=1}

# Random tests try the same cases in every run, except in `make long`.
export DEFAULT_SEED=1
[ -z "${THOROUGH:-}" ] || DEFAULT_SEED=$RANDOM

# The release for tests that work with any. `make long` repeats them with earlier ones.
: "${RELEASE:=0.4.0}"

tests=0
failed=0
known_fault= # the reason, while `expect_failure` runs a check
children=() # processes started by `background`
mounts=()

# --- the end ---

# Processes whose command line names a file in this test's directory: its agents.
own_pids() {
	# The text comes by stdin, so that grep does not find itself.
	# shellcheck disable=SC2062 # these are files, not a pattern
	grep -alF -f - /proc/[0-9]*/cmdline 2>/dev/null <<<"$WORK/" | cut -d / -f 3
}

show_logs() {
	local log
	for log in "$WORK"/*/node*/droverd.log; do
		diag "--- ${log#"$WORK"/}"
		tail -n 25 "$log" | sed 's/^/# /'
	done
}

clean_up() {
	local ending=() pid mount
	trap - EXIT INT TERM HUP
	for pid in ${children[@]+"${children[@]}"} $(own_pids); do
		[ "$pid" = $$ ] || ending+=("$pid")
	done
	# Their children too: those may have another command line, like the workers of nginx.
	# shellcheck disable=SC2046 # a list of numbers
	[ ${#ending[@]} = 0 ] || kill -KILL "${ending[@]}" $(IFS=,; pgrep -P "${ending[*]}") 2>/dev/null
	wait 2>/dev/null
	until_true 20 no_own_pids || diag "still running: $(own_pids | paste -sd ' ')"
	for mount in ${mounts[@]+"${mounts[@]}"}; do
		umount "$mount" || umount -l "$mount"
	done
	find "${CLAIM%/*}" -maxdepth 1 -name "${CLAIM##*/}-*" -lname "$WORK" -delete
	if [ -n "${E2E_KEEP:-}" ]; then
		diag "kept: $WORK"
	else
		rm -rf "$WORK"
	fi
}

no_own_pids() {
	local pid
	for pid in $(own_pids); do
		[ "$pid" = $$ ] || return 1
	done
}

trap clean_up EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP

# --- TAP ---

diag() {
	printf '# %s\n' "$@"
}

pass() { # NAME
	tests=$((tests + 1))
	echo "ok $tests - $1${known_fault:+ # TODO $known_fault}"
}

fail() { # NAME [WHY...]
	tests=$((tests + 1))
	[ -n "$known_fault" ] || failed=$((failed + 1))
	echo "not ok $tests - $1${known_fault:+ # TODO $known_fault}"
	shift
	printf '%s\n' "$@" | sed 's|^|#   |'
}

# A check of the correct result, for a fault that cannot be fixed yet. The runner lists it, and fails the
# test when it passes.
expect_failure() { # REASON CHECK...
	local known_fault=$1
	"${@:2}"
}

# For checks that need what this machine cannot offer, such as root. In CI a skip is a failure.
skip() { # NAME REASON
	pass "$1 # SKIP $2"
}

# The same for a whole test, before its first check.
skip_all() { # REASON
	echo "1..0 # SKIP $1"
	exit 0
}

is() { # GOT WANTED NAME
	if [ "$1" = "$2" ]; then
		pass "$3"
	else
		fail "$3" "got:    $1" "wanted: $2" "${said:-}"
	fi
}

like() { # GOT REGEX NAME
	if grep -Eq -- "$2" <<<"$1"; then
		pass "$3"
	else
		fail "$3" "got:            $1" "does not match: $2" "${said:-}"
	fi
}

unlike() { # GOT REGEX NAME
	if grep -Eq -- "$2" <<<"$1"; then
		fail "$3" "got:     $1" "matches: $2"
	else
		pass "$3"
	fi
}

# For a command's output, which would pass `unlike` if the command failed: it must also match WANTED.
like_without() { # GOT WANTED UNWANTED NAME
	if grep -Eq -- "$2" <<<"$1"; then
		unlike "$1" "$3" "$4"
	else
		like "$1" "$2" "$4"
	fi
}

# Is the command's exit code 0?
holds() { # NAME COMMAND...
	local name=$1
	shift
	if "$@"; then
		pass "$name"
	else
		fail "$name" "this failed: $*" "${said:-}"
	fi
}

# What only a bug can leave in a log.
CRASHES='Sanitizer|runtime error:|Assertion .* failed|stack smashing|buffer overflow|crashed with signal'

finish() {
	local log crashed=
	for log in "$WORK"/*/node*/droverd.log; do
		grep -Eq "$CRASHES" "$log" && crashed="$crashed$(grep -E -A 30 "$CRASHES" "$log")"
	done
	[ -z "$crashed" ] || fail 'no agent has crashed' "$crashed"
	[ -n "${DAMAGES:-}" ] || ! crashed=$(grep -s 'found damage in' "$WORK"/*/node*/droverd.log) ||
		fail 'no node reports damage, unless the test sets DAMAGES' "$crashed"
	[ ! -e "$WORK/crashes" ] || fail 'no command has crashed' "$(<"$WORK/crashes")"
	[ "$failed" = 0 ] || show_logs
	echo "1..$tests"
	[ "$failed" = 0 ]
	exit
}

# Without what the test is about there is no point in going on.
give_up() { # WHY
	known_fault=
	fail "$1" "${said:-}"
	finish
}

# Starts the test again in new namespaces, or skips it if the machine offers none. Call it first. An
# ordinary user is root there; E2E_UNSHARED holds the real user id.
unshare_test() { # FLAG...: of unshare
	if [ -z "${E2E_UNSHARED:-}" ]; then
		[ "$EUID" = 0 ] || set -- "$@" --user --map-root-user
		run unshare "$@" true
		[ "$code" = 0 ] || skip_all "namespaces cannot be created: $err"
		rm -rf "$WORK"
		E2E_UNSHARED=$EUID exec unshare "$@" "$0"
	fi
	[[ " $* " != *' --net '* ]] || ip link set lo up || give_up 'the loopback interface comes up'
}

# --- running and waiting ---

# Returns the exit code. If that means a crash (SIGILL, SIGABRT, SIGBUS, SIGFPE, SIGSEGV or a sanitizer's
# finding), `finish` fails the test, even if the caller drops the code or tries again.
note_crash() { # CODE COMMAND...
	case $1 in
	99 | 132 | 134 | 135 | 136 | 139) echo "exit code $1: ${*:2}" >>"$WORK/crashes" ;;
	esac
	return "$1"
}

# Runs a command; out, err and code are what came of it.
run() {
	out=
	err=
	code=0
	"$@" >"$WORK/out" 2>"$WORK/err" </dev/null || code=$?
	# Bash drops NUL bytes, with a warning.
	{ out=$(<"$WORK/out") err=$(<"$WORK/err"); } 2>/dev/null
	said="\$ ${1##*/} ${*:2}
exit code $code
${out:0:2000}
${err:0:2000}"
	[ "$1" = d ] || note_crash "$code" "$@" || :
}

# The same, and its exit code is a test.
run_is() { # CODE NAME COMMAND...
	local want=$1 name=$2
	shift 2
	run "$@"
	is "$code" "$want" "$name"
}

# The same as a condition, to wait for.
exits_with() { # CODE COMMAND...
	run "${@:2}"
	[ "$code" = "$1" ]
}

# An agent in the foreground, which is to refuse to start; if it does start it is ended.
run_agent() { # INI
	run timeout -k 10 $((30 * ${E2E_PATIENCE:-1})) "$DROVERD" -c "$1"
}

d() { # drover, on the cluster at hand; bounded, so that a hang is a failure
	timeout -k 10 $((240 * ${E2E_PATIENCE:-1})) "$DROVER" -c "$C/cluster.ini" "$@" || note_crash $? drover "$@"
}

background() { # COMMAND...: leaves its pid in $!
	"$@" </dev/null &
	children+=($!)
}

# Waits until a command succeeds. false: it did not, for that many seconds. The pauses grow from 50
# to 300 ms, so a state that lasts only a moment may be missed.
until_true() { # SECONDS COMMAND...
	local end=$((SECONDS + $1 * ${E2E_PATIENCE:-1})) pause_ms=50
	shift
	until "$@"; do
		[ $SECONDS -lt $end ] || return 1
		sleep "${pause_ms}e-3"
		pause_ms=$((pause_ms < 200 ? pause_ms * 3 / 2 : 300))
	done
}

# The same for a step that the rest of the test depends on: the test ends if it never succeeds.
wait_for() { # SECONDS COMMAND...
	until_true "$@" || give_up "within $1 s this succeeds: ${*:2}"
}

# --- JSON ---

# What a Perl expression makes of the JSON document in $out, as text. $_ is the document, $N{2} the
# node with id 2 of a status, $G{2} its group 1.
j() { # EXPRESSION
	perl "$ROOT/tests/e2e/json.pl" "$1" <<<"$out"
}

# --- clusters ---

# A port from which on PORTS are free, below those that the system gives to outgoing connections.
# A link to this test's directory keeps them from tests that run at the same time, while no node does.
PORTS=40
CLAIM=/tmp/drover-e2e-port
free_base() {
	local base port hex taken tries
	for ((tries = 0; tries < 200; tries++)); do
		base=$((10000 + (RANDOM * 32768 + RANDOM) % 22000 / PORTS * PORTS))
		if ! ln -sT "$WORK" "$CLAIM-$base" 2>/dev/null; then
			[ -e "$CLAIM-$base" ] || rm -f "$CLAIM-$base" # whose it was is gone
			continue
		fi
		taken=$(awk 'FNR > 1 { split($2, a, ":"); printf " %s", a[2] }' /proc/net/tcp /proc/net/tcp6)
		for ((port = base; port < base + PORTS; port++)); do
			printf -v hex %04X "$port"
			[[ $taken != *" $hex"* ]] || continue 2
		done
		echo "$base"
		return
	done
	return 1
}

# The size of the clusters' log segments; a log entry may take a quarter of it. A new node fills two
# segments with zeros, and at the default of 64 that delays the fsyncs of all tests that are running.
SEGMENT_MB=8
# Automatic statistics add log entries at times of their own, and many tests count entries. With
# "yes", agent.ini lacks the key, which earlier releases do not know.
STATISTICS=no

# Makes a cluster in $WORK/NAME and takes it in hand (C); more arguments go to drover init.
make_cluster() { # NAME [FLAG...]
	C=$WORK/$1
	shift
	base=$(free_base) || give_up 'no free ports'
	run "$DROVER" init "$C" --base-port "$base" "$@"
	[ "$code" = 0 ] || give_up 'drover init makes a cluster'
	find "$C" -name agent.ini -exec sed -i "s/^#segment_mb = .*/segment_mb = $SEGMENT_MB/" {} +
	# Hundreds of nodes need no reserves, and tests copy their directories. Earlier releases lack the key.
	[ "$STATISTICS" = yes ] || [ "${DROVER_AGENT:-$DROVERD}" != "$DROVERD" ] ||
		find "$C" -name agent.ini -exec sed -i "s/^#reserve_mb = .*/reserve_mb = 0/" {} +
	[ "$STATISTICS" = yes ] || find "$C" -name agent.ini -exec sed -i "s/^#statistics = .*/statistics = no/" {} +
	[ -z "${MYSQL_LOOPS:-}" ] ||
		find "$C" -name agent.ini -exec sed -i "s/^#mysql_loops = .*/mysql_loops = $MYSQL_LOOPS/" {} +
}

# Makes and starts one.
start_cluster() { # NAME [FLAG...]
	make_cluster "$@"
	run d start all
	[ "$code" = 0 ] || give_up 'drover start all starts the cluster'
	wait_health healthy || give_up 'the cluster becomes healthy'
}

# Adds a line to a section of a node's agent.ini, in place of the key if it is there.
set_key() { # NODE SECTION KEY VALUE
	perl -i -ne '
		BEGIN { our ($section, $key, $value) = splice(@ARGV, 0, 3) }
		next if $in && /^#?\s*\Q$key\E\s*=/;
		$in = $1 eq $section if /^\[(.*)\]/;
		print;
		print "$key = $value\n" if /^\[\Q$section\E\]/;
	' "$2" "$3" "$4" "$C/node$1/agent.ini"
}

has_health() {
	run d status -o json
	[ "$(j '$_->{health}' 2>/dev/null)" = "$1" ]
}

wait_health() { # healthy|degraded|no_quorum
	until_true 60 has_health "$1"
}

# Prints and returns what the command does once it reports no slow link or disk, which other tests can cause
# at any time. Unlike wait_health, it does not wait for any other problem to end.
when_not_slow() { # COMMAND...
	local output status
	until_true 60 reports_nothing_slow "$@" || echo 'a link or disk stays slow' >&2
	printf '%s\n' "$output"
	return "$status"
}

reports_nothing_slow() {
	status=0
	output=$("$@") || status=$?
	! grep -Eq '(link|disk)[ _]slow' <<<"$output"
}

# The id of the node that leads group 1; empty if there is none.
leader() {
	run d status -o json
	j 'my ($l) = grep { $_->{state} eq "up" && grep { $_->{group} == 1 && $_->{role} eq "leader" }
		@{$_->{groups}} } @{$_->{nodes}}; $l ? $l->{id} : ""'
}

has_leader() {
	local id
	id=$(leader)
	[ -n "$id" ] && [ "$id" != "${1:-}" ]
}

lease_is() { # NODE STATE
	run d status -o json
	[ "$(j "\$G{$1}{lease}")" = "$2" ]
}

# Waits until a node leads, other than the one given.
wait_leader() { # [NOT]
	until_true 60 has_leader "${1:-}"
}

# Some node that does not lead.
follower() {
	local id lead
	lead=$(leader)
	for id in 1 2 3; do
		[ "$id" = "$lead" ] || {
			echo "$id"
			return
		}
	done
}

# Is it among the events that the nodes' logs tell? The lines begin with the node's name.
story_has() { # REGEX
	run d logs --events -n 100000
	grep -Eq -- "$1" "$WORK/out"
}

backup_has() { # EXPRESSION: about `drover backup status -o json`
	run d backup status -o json
	[ "$(j "($1) ? 1 : 0")" = 1 ]
}

must() { # ARGUMENT...: of a drover command that the rest of the test depends on
	exits_with 0 d "$@" || give_up "this succeeds: drover $*"
}

pid_of() { # NODE
	cat "$C/node$1/droverd.pid" 2>/dev/null
}

# A zombie counts once its last thread has ended: not every init process reaps orphans promptly.
is_gone() { # PID
	local status=
	kill -0 "$1" 2>/dev/null || return 0
	{ read -r -d '' status <"/proc/$1/status"; } 2>/dev/null
	[[ $status = *$'\nState:\tZ'*$'\nThreads:\t1\n'* ]]
}

# Runs SQL and leaves the only value of its only row in $value. More arguments go to drover sql.
sql() { # STATEMENTS [ARGUMENT...]
	local text=$1
	shift
	run d sql -o json -e "$text" "$@"
	[ "$code" = 0 ] || return 1
	[[ $out != *$'\n'* ]] || out=$(tail -n 1 <<<"$out")
	value=$(j 'ref eq "ARRAY" && @$_ ? (values %{$_->[0]})[0] : ""')
}

sql_gives() { # WANTED STATEMENTS [ARGUMENT...]
	local want=$1
	shift
	sql "$@" && [ "$value" = "$want" ]
}

# A write that must succeed at the first attempt.
must_write() { # STATEMENTS [ARGUMENT...]
	sql "$@" || give_up "this is written: $1"
}

# A write while the cluster may still be recovering from a fault that the test has caused. It is repeated
# only while there is no quorum, a node is unreachable or the request times out (exit codes 4, 5, 6).
write_after_fault() { # STATEMENTS [ARGUMENT...]
	wait_for 60 write_is_answered "$@"
	[ "$code" = 0 ] || give_up "this is written: $1"
}

write_is_answered() {
	sql "$@" || [[ $code != [456] ]]
}

verified() {
	run d verify -o json
	[ "$code" = 0 ] && [ "$(j '$_->{ok} ? 1 : 0')" = 1 ]
}

# All nodes hold the same: a test.
verify_ok() { # NAME
	if until_true 60 verified; then
		pass "$1"
	else
		fail "$1" "$said"
	fi
}

# Changes rows of a stopped node so that only a comparison notices.
alter_file() { # FILE SQL
	DAMAGES=yes
	"$(dirname "$DROVER")/e2e/alter_file" "$@"
}

log_has() { # NODE REGEX
	grep -Eq -- "$2" "$C/node$1/droverd.log"
}
