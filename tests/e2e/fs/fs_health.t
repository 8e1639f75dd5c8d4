#!/bin/bash
# `status`, `fs list`, `fs check` and the metrics report the missing and lost chunks that an oracle finds on
# the disks, after random damage and as nodes fail and return. Unreadable copies are replaced.
# Needs: curl
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
unshare_test --mount

RANDOM=$DEFAULT_SEED
diag "seed $DEFAULT_SEED"
KINDS=(delete truncate empty corrupt eio eisdir eloop)
counted=(1 2 3) # nodes whose copies count

# Healing needs 64 MiB free on the target, so on these disks damage stays until they are enlarged.
make_cluster c --nodes 3
for n in 1 2 3; do
	set_key $n store files_reserve_mb 16
	mkdir -p "$C/node$n/data/chunks"
	mount -t tmpfs -o size=48m tmpfs "$C/node$n/data/chunks" || give_up 'a small disk is mounted'
	mounts+=("$C/node$n/data/chunks")
done
resize() { # SIZE
	for n in 1 2 3; do
		mount -o "remount,size=$1" "$C/node$n/data/chunks"
	done
}
start() {
	run d start all
	[ "$code" = 0 ] || give_up 'the nodes start'
}

put() { # NAME...: one command and so one chunk for each
	for name; do
		perl -e 'print "file $ARGV[0]\n" x 8000' "$name" >"$WORK/files/$name"
		run d fs put "$WORK/files/$name" docs:
		[ "$code" = 0 ] || give_up "$name is stored"
	done
}
copies_of() { # NAME: sets `copies` to its readable chunk files
	mapfile -t copies < <(find "$C"/node?/data/chunks -type f -path '*/chunks/*/??/*' \
		! -path '*/trash/*' -exec grep -lxa "file $1" {} +)
}
damage() { # KIND PATH
	case $1 in
	delete) rm "$2" ;;
	truncate) truncate -s 5000 "$2" ;;
	empty) : >"$2" ;;
	corrupt) printf garbled | dd of="$2" bs=1 seek=$((4096 + RANDOM)) conv=notrunc status=none ;;
	eio) ln -sf /proc/self/mem "$2" ;; # reading at offset 0 fails with EIO
	eisdir) rm "$2" && mkdir -p "$2/inside" ;;
	eloop) rm "$2" && ln -s "${2##*/}" "$2" ;;
	esac
}
damage_one() { # KIND NAME: one of its copies
	copies_of "$2"
	[ ${#copies[@]} = 0 ] || damage "$1" "${copies[RANDOM % ${#copies[@]}]}"
}

# --- the reports: each prints "MISSING LOST" ---

oracle() {
	local n directories=()
	for n in "${counted[@]}"; do
		directories+=("$C/node$n/data/chunks")
	done
	perl "$ROOT/tests/e2e/fs/fs_health.pl" "$WORK/files" 2 "${directories[@]}"
}
by_check() { # [FLAG...]; also prints the lost files, and whether the exit code fits
	run d fs check docs -o json "$@"
	printf %s "$err"
	j "my \$r = \$_->[0]; my \$fits = \$r->{lost} || \$r->{damaged} > \$r->{repaired} ? 7
		: \$r->{missing} || \$r->{unchecked} ? 3 : 0;
		join ' ', @\$r{qw(missing lost)}, (sort map { \$_->{path} =~ s,.*/,,r } grep { \$_->{state} eq 'lost' }
		@{\$r->{files}}), $code == \$fits ? () : 'exit code $code'"
}
by_list() {
	run d fs list docs -o json
	j '"$_->[0]{missing} $_->[0]{lost}"'
}
by_status() {
	run d status
	perl -e '$_ = shift; print 0 + (/docs: (\d+) of/)[0], " ", 0 + (/and (\d+) have none/)[0]' "$out"
}
# The console's Files view shows the nodes' `volumes`.
by_view() {
	run d status -o json
	j 'join ",", map { "$_->{missing} $_->{lost}" } map { @{$_->{files}{volumes} || []} } @{$_->{nodes}}'
}
metrics() { # NAME...: their sums over all nodes
	curl -s -m 10 "http://127.0.0.1:"{$((base + 2)),$((base + 6)),$((base + 10))}/metrics |
		perl -e '/^drover_files_(\w+)\S* (\d+)/ and $sum{$1} += $2 while <STDIN>; print "@sum{@ARGV}"' "$@"
}
by_metrics() {
	metrics missing_chunks lost_chunks
}

reports() { # SOURCE...: whether they all agree with the oracle
	local source got truth want
	truth=$(oracle)
	for source; do
		got=$("by_$source")
		want=$truth
		[ "$source" = check ] || want=$(cut -d ' ' -f 1,2 <<<"$truth")
		said="$source reports '$got', the disks have '$want'"
		[ "$got" = "$want" ] || return 1
	done
}
# Prints the files that cannot be read, and those that are read wrongly.
unreadable() {
	local file name
	for file in "$WORK"/files/*; do
		name=${file##*/}
		if ! d fs cat "docs:/$name" >"$WORK/read" 2>/dev/null; then
			printf ' %s' "$name"
		elif ! cmp -s "$WORK/read" "$file"; then
			printf ' %s(wrong)' "$name"
		fi
	done
}
# `fs check` is right at once, and `fs list` when it has ended. The others follow by themselves.
agree() { # SITUATION
	holds "$1: fs check and fs list" reports check list
	holds "$1: status, console and metrics" until_true 60 reports status view metrics
}
# The same for what the cluster has to notice without `fs check`.
settle() { # SITUATION
	holds "$1: fs list, status, console and metrics" until_true 60 reports list status view metrics
	holds "$1: fs check" until_true 60 reports check
}
oracle_says() { # TEXT
	[ "$(oracle)" = "$1" ]
}
has_bad() { # COUNT
	[ "$(metrics bad_chunks)" = "$1" ]
}

start
wait_health healthy || give_up 'the cluster becomes healthy'
run_is 0 'a file system is made' d fs create docs
mkdir "$WORK/files"
put f{0..11}
holds 'the oracle finds all copies' oracle_says '0 0'
run_is 0 'a backup is made' d backup -d docs "$WORK/docs.db"

# --- damage that stays ---

for i in "${!KINDS[@]}"; do
	damage_one "${KINDS[i]}" "f$i"
done
holds 'the oracle notices every kind of damage' oracle_says '7 0'
run d fs get -r docs: "$WORK/back"
holds 'all files can be read' diff -r "$WORK/files" "$WORK/back"
agree 'every kind of damage'

rounds=2
[ -z "${THOROUGH:-}" ] || rounds=12
for ((round = 1; round <= rounds; round++)); do
	for _ in 1 2; do
		damage_one "${KINDS[RANDOM % ${#KINDS[@]}]}" "f$((RANDOM % 10))"
	done
	agree "random damage $round"
done
damage_one eio f10
damage_one eio f10
agree 'all copies of a chunk are unreadable'
is "$(unreadable | xargs -n 1 | sort)" "$(oracle | cut -d ' ' -f 3- | xargs -n 1 | sort)" \
	'reading fails for exactly the lost files'
run d fs get docs:/f10 "$WORK/lost"
like "$code $err" '^1 .*no node has a good copy' 'and says why'
has_some_bad() {
	! has_bad 0
}
holds 'the nodes count their damaged copies' until_true 60 has_some_bad

run_is 1 'a restore notices the lost files' d restore "$WORK/docs.db" --yes
run_is 0 'the old metadata are restored' d restore "$WORK/docs.db" --yes --allow-missing
knows_some() {
	[ "$(by_list)" != '0 0' ]
}
holds 'the nodes report their absent copies again' until_true 60 knows_some
agree 'after a restore'

old=$(leader)
run d kill "n$old" --yes
wait_leader "$old" || give_up 'another node leads'
agree 'the leader was just killed'
start
wait_for 60 verified

damage_one eisdir f11
# It cannot repair until the other nodes have reconnected to the one that has just started.
repairs() {
	local got
	got=$(by_check --repair)
	copies_of f11
	said="it reports '$got', and f11 has ${#copies[@]} copies"
	[ "$got" = "$(oracle)" ] && [ ${#copies[@]} = 2 ]
}
holds 'fs check --repair replaces a directory, and reports what is left' until_true 60 repairs
for name in $(oracle | cut -d ' ' -f 3-); do
	run d fs rm "docs:/$name"
	rm "$WORK/files/$name"
done
settle 'the lost files are deleted'

# --- healing ---

resize 256m
damage_one eio f11
run d fs check docs
holds 'with space, all damaged copies are replaced' until_true 60 oracle_says '0 0'
settle 'after healing'
holds 'no node counts damaged copies' until_true 60 has_bad 0

# --- the scrub, and nodes that stay away ---

put g0
run d stop all --yes
for n in 1 2 3; do
	set_key $n store files_away_s 1
done
# The scrub resumes after the part that a marker file names, and renames it when it has read a part.
scrub_next() { # PATH: of a copy
	local part=${1%/*}
	rm -f "${1%/*/*/*}"/checked-*
	: >"${1%/*/*/*}/checked-$(printf %02x $(((0x${part##*/} + 255) % 256)))"
	scrubbed+=("${1%/*/*/*}/checked-${part##*/}")
}
scrubbed=()
# This copy can be opened, so only the scrub notices it.
copies_of g0
first=${copies[0]}
scrub_next "$first"
damage eio "$first"
# On another node, a directory that does not have the other copy becomes unreadable.
part=${first%/*}
copy=$(find "$C"/node?/data/chunks -type f -path '*/chunks/*/??/*' ! -path '*/trash/*' \
	! -path "${first%/data/*}/*" ! -path "*/chunks/*/${part##*/}/*" -print -quit)
scrub_next "$copy"
rm -r "${copy%/*}"
: >"${copy%/*}"
start
for marker in "${scrubbed[@]}"; do
	holds 'the scrub gets past what it cannot read' until_true 60 test -e "$marker"
done
holds 'and the copies are replaced' until_true 60 oracle_says '0 0'
settle 'after the scrub'

resize 16m # only the reserve is left
copies_of g0
gone=${copies[0]#"$C"/node}
gone=${gone%%/*}
for copy in "${copies[@]:1}"; do
	damage corrupt "$copy"
done
run d fs check docs
run d kill "n$gone" --yes
mapfile -t counted < <(seq 3 | grep -vx "$gone")
settle 'a node stays away'
like "$(oracle)" ' g0' 'with the last copy of a file'
run d fs check docs
like "$out" 'lost: start the nodes that are down' 'which fs check explains'

start
counted=(1 2 3)
settle 'it is back'

run d kill "n$gone" --yes
mapfile -t counted < <(seq 3 | grep -vx "$gone")
wait_leader "$gone" || give_up 'another node leads'
run_is 0 'it is removed' d member remove "n$gone" --yes --force
settle 'after a forced removal'

resize 256m
put last
damage_one eio last
damage_one eio last
run_is 8 'a node with the last, unreadable copy is not removed' d member remove "n${counted[0]}" --yes
like "$err" 'docs:/last' 'and the file is named'
finish
