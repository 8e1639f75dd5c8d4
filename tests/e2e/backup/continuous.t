#!/bin/bash
# Operating a continuous backup: enabling it, its status, outages, gaps, retention, and other clusters.
# Needs: curl early e2e/alter_file
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
R=$WORK/repository KEY=$WORK/c/keys/backup.key
export TMPDIR=$WORK/tmp
mkdir "$TMPDIR"

now() { date -u +%FT%T.%6NZ; }
list_has() { # EXPRESSION
	run "$DROVER" backup list "$R" --key-file "$KEY" -o json
	[ "$(j "($1) ? 1 : 0")" = 1 ]
}
status_says() { # CODE REGEX
	exits_with "$1" d status && [[ $out$err =~ $2 ]]
}
has_chunks() { [ "$(find "$R" -path '*/chunks/*' -type f | wc -l)" = "$1" ]; }
put_file() { # NAME
	head -c 100000 /dev/urandom >"$WORK/$1"
	must fs put "$WORK/$1" "docs:/$1"
}
restores_rows() { # ROWS [FLAG...]
	exits_with 0 d restore "$R" --key-file "$KEY" --only main -d earlier --yes "${@:2}" &&
		sql_gives "$1" 'SELECT count(*) FROM t' -d earlier
}
has_metric() { # NODE REGEX
	curl -s "http://$(sed -n 's/^http = //p' "$C/node$1/agent.ini")/metrics" | grep -Eq "^$2"
}

SEGMENT_MB=1
make_cluster c --nodes 3
for n in 1 2 3; do
	set_key $n wal keep_mb 4
	set_key $n wal unshipped_mb 1
	set_key $n wal keep_entries 0
done
must start all
wait_for 60 exits_with 0 d fs create docs --trash 0
must_write 'CREATE TABLE t(x); INSERT INTO t VALUES(1); CREATE TABLE filler(x)'
put_file kept

# --- enabling ---

run_is 8 'now is refused before the backup is enabled' d backup now
run d backup stauts -n
like "$err" "did you mean 'drover backup status'" 'a mistyped subcommand is pointed out'
run_is 2 'a retention without a unit is rejected' d backup enable "$R" --retain 30
run_is 2 'so is a lag below a second' d backup enable "$R" --max-lag 100ms
run_is 8 'and a directory that holds something else' d backup enable "$C"
ln -s "$C/node3/data/log" "$WORK/link"
for inside in "$C/node1/data/backup" "file://$C/node2/data/a/b" "$WORK/link/backup"; do
	run d backup enable "$inside"
	like "$code $err" "^8 .*is a node's data directory" "and ${inside#*"$WORK"/}, which would be lost with its node"
done
holds 'none of which leaves a key' test ! -e "$KEY"
before=$(now)
run_is 0 'the backup is enabled' d backup enable "$R" --max-lag 1s
like "${err//$'\n'/ }" "new key in $KEY.*password manager" 'and says how to keep the key'
is "$(stat -c %a "$KEY")" 600 'which is private'
holds 'it can be restored at once' restores_rows 1
run d restore "$R" --only main -d named
like_without "$out" "^named: .* from $R in " '\.db' 'which names the repository, not a file'
holds 'that is an event' until_true 60 story_has "user 'admin' enabled continuous backup"
holds 'status shows it' until_true 60 status_says 0 'backup: [0-9]+s behind, base copy .* ago, not verified'
for n in 1 2 3; do
	holds "n$n has its metrics" until_true 60 has_metric $n 'drover_backup_max_lag_seconds 1$'
done
run_is 8 'a time before the first base copy is refused' d restore "$R" --only main -d x --until "$before"
like "$err" 'the oldest base copy is from' 'with the earliest time'
run_is 8 'so is a time that has not been shipped' d restore "$R" --only main -d x --until 2099-01-01
like "$err" 'the changes after .* are missing' 'with the latest'
printf '\xef\xbb\xbf %s\r\n' "$(tr a-f A-F <"$KEY")" >"$WORK/pasted.key"
run_is 0 'a key as a Windows editor saves it works' d backup list "$R" --key-file "$WORK/pasted.key"

# --- verification ---

compares_digests() { exits_with 0 d backup verify "$R" -o json && [ "$(j '$_->{digests}')" -ge 3 ]; }
holds "verify compares the cluster's digests" until_true 60 compares_digests
must backup now
holds 'and status shows when' until_true 60 status_says 0 'verified .* ago'
truncate -s -1 "$R"/chunks/*/*
run_is 1 'a damaged chunk fails the verification' d backup verify "$R"
run_is 3 'which the next base copy still reports' d backup now --base
holds 'and which degrades the cluster' until_true 60 status_says 3 'failed its verification'
run_is 0 'that copy has replaced the chunk' d backup verify "$R"
must backup now
holds 'the cluster is healthy again' wait_health healthy
holds 'two base copies share one chunk' has_chunks 1

# --- an outage that the log covers ---

mv "$R" "$R.away"
wait_for 60 backup_has '$_->{error}'
must_write 'INSERT INTO t VALUES(2)'
put_file brief
during=$(now)
must fs rm docs:/brief
must_write 'INSERT INTO t VALUES(3)'
in_trash() { [ "$(find "$C"/node?/data/chunks/trash -type f | wc -l)" = "$1" ]; }
holds 'a file system without a trash keeps unshipped chunks' until_true 60 in_trash 2
holds 'the outage degrades the cluster' until_true 60 status_says 3 'the backup is [0-9]+ s behind'
run_is 6 'now gives up' d backup now -t 1s
run_is 0 'a rolling restart is not held up' d restart all --rolling --yes
holds 'the directory is not created again' test ! -e "$R"
mv "$R.away" "$R"
must backup now
holds 'the backup catches up without a gap' list_has '@{$_->{ranges}} == 1'
holds 'a time in the outage is restored' restores_rows 2 --until "$during"
must restore "$R" --only docs -d docs2 --until "$during"
must fs get docs2:/brief "$WORK/back"
holds 'with the file that was deleted during it' cmp "$WORK/brief" "$WORK/back"
must fs drop docs2 --yes

# --- a longer one ---

must backup now -o json
shipped=$(j '$_->{shipped}[1]')
mv "$R" "$R.away"
wait_for 60 backup_has '$_->{error}'
must_write 'INSERT INTO t VALUES(4)'
in_gap=$(now)
log_has_moved_on() {
	for _ in 1 2 3 4 5 6; do
		must_write 'REPLACE INTO filler(rowid, x) VALUES(1, randomblob(200000))'
	done
	run d status -o json
	[ "$(j "scalar grep { \$G{\$_}{first_index} > $shipped + 10 } 1 .. 3")" = 3 ]
}
holds 'the log does not grow without limit' until_true 120 log_has_moved_on
mv "$R.away" "$R"
must backup now
holds 'a new range begins' list_has '@{$_->{ranges}} == 2 && $_->{ranges}[0]{ended} =~ /compacted/'
holds 'status reports the gap' until_true 60 status_says 0 'the backup has a gap'
holds 'so does an event' story_has 'the backup has a gap'
run_is 8 'a time in the gap is refused' d restore "$R" --only main -d x --until "$in_gap"
like "$err" 'the changes between .* and .* are missing' 'with its limits'
holds 'earlier times are still restored' restores_rows 2 --until "$during"
holds 'and so is the present' restores_rows 4
run_is 0 'both ranges verify' d backup verify "$R"

# --- deleted objects ---

rm -r "$R/log"
run_is 3 'list notices that log objects are gone' d backup list "$R"
like "$err" 'entries .* are missing' 'and says which'
rm -r "$R/base"
run d backup now
holds 'the loss of the base copy is an event' until_true 60 story_has 'the backup needs a new base copy'
must backup now
holds 'and the cluster replaces it' restores_rows 4
run_is 3 'list still reports the older ones' d backup list "$R"

# --- a repository that is put back to an older copy ---

mv "$R" "$R.away"
cp -a "$R.away" "$R.older"
mv "$R.away" "$R"
must_write 'UPDATE t SET x = 44 WHERE x = 4'
must backup now
mv "$R" "$R.away"
mv "$R.older" "$R"
rm -r "$R.away"
must backup now
holds 'what the older copy lacks is shipped again' restores_rows 4
holds 'with the newest change' sql_gives 44 'SELECT max(x) FROM t' -d earlier

# --- retention ---

must backup enable "$R" --retain 1s
holds 'a second enable keeps the other settings' backup_has '$_->{max_lag_ms} == 1000'
must backup now --base
holds 'all but the newest base copy expire' until_true 60 list_has '@{$_->{bases}} == 1 && @{$_->{ranges}} == 1'
holds 'with the chunks of deleted files' until_true 60 has_chunks 1
has_one_epoch() { [ "$(find "$R"/{base,log,refs} -type f -printf '%P\n' | sed 's,[-/].*,,' | sort -u | wc -l)" = 1 ]; }
holds 'and their objects' until_true 60 has_one_epoch
run_is 0 'the rest verifies' d backup verify "$R"
must backup enable "$R" --retain 1d

# --- a new member, whose own log begins after the backup's position, takes over ---

mv "$R" "$R.away"
wait_for 60 backup_has '$_->{error}'
must_write 'DELETE FROM filler'
must snapshot all
must member add n4
n4_ships() { run d transfer n4 --group 0 && backup_has '$_->{node} eq "n4"'; }
wait_for 60 n4_ships
mv "$R.away" "$R"
must backup now
holds "a new leader ships from the other members' logs" list_has '@{$_->{ranges}} == 1'

# --- recovery from one node ---

must stop all --yes
exits_with 0 "$DROVERD" recover -c "$C/node1/agent.ini" --force-new-cluster --yes || give_up 'the node is recovered'
must start 1
write_after_fault 'INSERT INTO t VALUES(5)'
wait_for 60 list_has '@{$_->{ranges}} == 2 && $_->{ranges}[0]{ended} =~ /recovered/'
holds 'a recovered cluster continues in a new range' until_true 60 restores_rows 5
must backup now # or the backup may end in the middle of that restore
must kill 1 --yes

# --- other clusters ---

start_cluster new --nodes 1
must restore "$R" --key-file "$KEY"
holds 'a new cluster is restored' sql_gives 5 'SELECT count(*) FROM t'
holds 'and reports that it has no backup' until_true 60 status_says 3 'backup is off: .* restored'
objects=$(find "$R" -type f | sort)
run_is 8 'but cannot write to that repository' d backup enable "$R"
run_is 8 'not even with its key' d backup enable "$R" --key-file "$KEY"
like "$err" 'belongs to another cluster' 'and is told why'
is "$(find "$R" -type f | sort)" "$objects" 'the repository is unchanged'
rm -r "$R/digests"
run d backup verify "$R" --key-file "$KEY" --latest
like "$err" 'no digests to compare' 'a verification without digests says so'

R=$WORK/second
must backup enable "$R" --key-file "$KEY" --max-lag 1h --retain 90d
must_write 'INSERT INTO t VALUES(6)'
run_is 0 'the backup is disabled' d backup disable
holds 'after the last write was shipped' restores_rows 6
must backup enable "$R" --key-file "$KEY" --max-lag 1s
# One node cannot hold two copies of a chunk, which it notices sooner or later.
has_no_other_problem() {
	run d status -o json
	[ "$(j 'join " ", $N{1}{state}, grep { $_ ne "files_missing" }
		map { $_->{kind} } grep { $_->{grade} ne "note" } @{$N{1}{problems}}')" = up ]
}
holds 'enabling it ends the problem' until_true 60 has_no_other_problem
holds 'enabled again, it continues the range' list_has '@{$_->{bases}} == 1'
holds 'with its retention' backup_has '$_->{retain_ms} == 90 * 86400000'
run_is 8 'a new target does not silently get another key' d backup enable "$WORK/third"

# A row that changes behind the log's back is in the cluster's digest, but not in the backup.
must stop all --yes
cp -a "$C/node1" "$WORK/clone"
alter_file "$C"/node1/data/group-1*/ns-1.db 'UPDATE t SET x = 0 WHERE x = 1'
must start all
wait_for 60 verified
holds 'verify notices data that differ' until_true 60 exits_with 1 d backup verify "$R" --key-file "$KEY"
like "$err" 'has digest .* but the cluster had' 'by their digest'

must stop all --yes
rm -r "$C/node1"
mv "$WORK/clone" "$C/node1"
must start all
for n in 1 2 3 4 5; do write_after_fault "CREATE NAMESPACE n$n" && must_write "INSERT INTO t VALUES($n)"; done
holds 'a clone of the disks cannot mix its log in' until_true 60 backup_has '($_->{error} // "") =~ /a copy of this cluster/'

rm "$C"/node1/data/chunks/*/*/*
run_is 3 'a lost chunk does not stop a backup' d backup enable "$WORK/third" --key-file "$KEY"
like "$out" 'missing file chunks +1' 'but is reported'
is "$(ls -A "$TMPDIR")" '' 'no scratch files are left'
finish
