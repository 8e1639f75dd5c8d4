#!/bin/bash
# Members come, are promoted, demoted and removed, one after the other, while nodes are killed and
# writers and readers go on: nothing acknowledged is lost, and in the end all are in place and hold
# the same. What happens is drawn from a seed; DROVER_SEED repeats it, as far as processes can.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/stress.sh
. "$(dirname "$0")/../stress.sh"

CHANGES=10
MEMBERS_MAX=6

make_cluster c --nodes 3 --shards 2
# So that who comes may have to come by snapshot.
for id in 1 2 3; do
	set_key "$id" wal keep_entries 300
done
run_is 0 'a cluster starts' d start all
wait_health healthy || give_up 'the cluster becomes healthy'

seed=${DROVER_SEED:-$DEFAULT_SEED}
diag "DROVER_SEED=$seed"
RANDOM=$seed

start_stress --concurrency 6 --keys 3000 --hot-keys 5 --read-ratio 0.2 --batch 3 --timeout 30s --read linearizable

# --- what there is ---

# Sets voters, learners (ids) and next, the lowest id that nobody ever had.
look() {
	run d member list -o json
	[ "$code" = 0 ] || return 1
	read -ra voters <<<"$(j 'join " ", map { $_->{id} } grep { $_->{role} eq "voter" } @{$_->{members}}')"
	read -ra learners <<<"$(j 'join " ", map { $_->{id} } grep { $_->{role} eq "learner" } @{$_->{members}}')"
	next=$(j 'my $n = 0; for (@{$_->{members}}) { $n = $_->{id} if $_->{id} > $n } $n + 1')
}

# Every group is as the list of members says, and has committed that.
is_settled() {
	run d member list -o json
	[ "$code" = 0 ] &&
		[ "$(j '(grep { !$_->{leads} || !$_->{settled} } @{$_->{groups}}) ? 0 : 1')" = 1 ]
}

draw() { # WORD...: one of them, in $drawn
	local words=("$@")
	drawn=${words[RANDOM % ${#words[@]}]}
}

# --- what is done ---

kill_hard() { # NODE
	local pid
	pid=$(pid_of "$1")
	[ -n "$pid" ] && kill -KILL "$pid" 2>/dev/null
}

# The change again, until it is done: one that was refused because of a dead node, or whose outcome
# nobody heard. What is so already is answered as done; a node that is there is not added twice, and
# after one that was taken back comes another, since names are not used again.
is_done() { # VERB NODE [FLAG...]
	d start all >/dev/null 2>&1
	if [ "$1" = add ]; then
		look || return 1
		[[ " ${voters[*]} ${learners[*]-} " == *" $node "* ]] && return 0
		[ "$node" -ge "$next" ] || node=$next
		set -- add "$node" "${@:3}"
	fi
	d member "$1" "n$2" "${@:3}" --timeout 60s >>"$WORK/changes" 2>&1
}

kills=0
change() { # VERB NODE [FLAG...]: with a node killed meanwhile, if so drawn
	local verb=$1 node=$2 victim='' pid
	shift 2
	[ $((RANDOM % 3)) != 0 ] && draw "${others[@]}" && victim=$drawn
	after=$((RANDOM % 15))
	after=$((after / 10)).$((after % 10))
	again=0.$((RANDOM % 8))
	diag "$verb n$node${*:+ $*}${victim:+, n$victim killed after $after s and started $again s later}"
	d member "$verb" "n$node" "$@" --timeout 20s >>"$WORK/changes" 2>&1 </dev/null &
	pid=$!
	if [ -n "$victim" ]; then
		sleep "$after"
		kill_hard "$victim" && kills=$((kills + 1))
		sleep "$again"
		d start "$victim" >>"$WORK/changes" 2>&1 ||
			diag "n$victim did not start at once: $(tail -n 1 "$WORK/changes")"
	fi
	wait "$pid" ||
		{ diag "again, since: $(tail -n 1 "$WORK/changes")" &&
			until_true 60 is_done "$verb" "$node" "$@"; } ||
		give_up "n$node: $verb"
	d start all >>"$WORK/changes" 2>&1
	until_true 60 is_settled || give_up "all groups have done it: $verb n$node"
}

added=0
removed=0
for ((step = 0; step < CHANGES; step++)); do
	until_true 60 look || give_up 'the members are told'
	others=("${voters[@]}" ${learners[@]+"${learners[@]}"})
	all=${#others[@]}
	choices=()
	[ "$all" -lt $MEMBERS_MAX ] && choices+=(add add learner)
	[ ${#learners[@]} -gt 0 ] && choices+=(promote promote drop)
	[ ${#voters[@]} -gt 3 ] && choices+=(demote remove remove)
	draw "${choices[@]}"
	case $drawn in
	add)
		change add "$next"
		added=$((added + 1))
		;;
	learner)
		change add "$next" --learner
		added=$((added + 1))
		;;
	promote)
		draw "${learners[@]}"
		change promote "$drawn"
		;;
	demote)
		draw "${voters[@]}"
		change demote "$drawn"
		;;
	remove | drop)
		if [ "$drawn" = drop ]; then draw "${learners[@]}"; else draw "${voters[@]}"; fi
		gone=$drawn
		others=()
		for id in "${voters[@]}" ${learners[@]+"${learners[@]}"}; do
			[ "$id" = "$gone" ] || others+=("$id")
		done
		change remove "$gone" --yes
		removed=$((removed + 1))
		;;
	esac
	# Now and then somebody dies when nothing else is going on.
	if [ $((RANDOM % 4)) = 0 ]; then
		until_true 60 look || give_up 'the members are told'
		draw "${voters[@]}"
		diag "n$drawn killed"
		kill_hard "$drawn" && kills=$((kills + 1))
		d start "$drawn" >>"$WORK/changes" 2>&1
	fi
done
diag "$added added, $removed removed, $kills killed"
holds 'members have come' test "$added" -gt 0

# --- the end ---

holds 'all are well' wait_health healthy
until_true 60 is_settled || give_up 'all groups have settled'
pass 'every group has the members that the list says'
run d member list -o json
is "$(j 'my $doc = $_; my @wrong; for my $g (@{$doc->{groups}}) { my %at = map { $_->{id} => $_->{role} } @{$g->{members}};
	for my $m (@{$doc->{members}}) { my $is = $at{$m->{id}} || "removed";
		push @wrong, "$g->{name}: $m->{name} is $is, not $m->{role}" if $is ne $m->{role} } } join "; ", @wrong')" \
	'' 'in the roles that it says, and no others'
must member list
unlike "$out" 'coming|going' 'all are in place'
holds 'the work goes on' stress_goes_on 500
stop_stress 'through all changes'
is "$(j '$_->{ok} > 500 ? 1 : 0')" 1 'and it was a lot'
verify_ok 'all hold the same'

finish
