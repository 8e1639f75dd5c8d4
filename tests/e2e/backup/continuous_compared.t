#!/bin/bash
# A base copy is compared with another voter, and wrong data never becomes one. Files with page
# checksums pass through every kind of backup and restore without looking damaged.
# Needs: sqlite3
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/e2e/disks/pages.sh
. "$(dirname "$0")/../disks/pages.sh"
repository=$WORK/repository

bases() {
	run d backup list -o json
	j 'scalar @{$_->{bases}}'
}
restart() { # NODE...
	must start "$@"
	wait_for 60 has_leader
}

make_cluster c --nodes 3
for node in 1 2 3; do
	set_key $node store auto_repair no
	set_key $node store verify_every_ms 0
	set_key $node raft balance no
done
restart all
for node in 1 2 3; do
	wait_for 60 log_has $node 'feature level [5-9]'
done
must transfer 1
must_write "CREATE NAMESPACE shop; USE shop; CREATE TABLE t(id INTEGER PRIMARY KEY, s); INSERT INTO t VALUES(1, 'old')"
key=$C/keys/backup.key

must backup enable "$repository"
run d backup status
like "$out" '^ +compared with n[23](, n[23])?$' 'status says with which voter the base copy was compared'
run_is 0 'it verifies' d backup verify
like "$out" '^  base copy of 2.*: compared with n[23]' 'verify says so too'
run d backup verify -o json
like "$(j '"@{$_->{base_copies}[0]{compared_with}}"')" '^n[23]( n[23])?$' 'also as JSON'
run d backup list -o json
like "$(j '"$_->{ranges}[0]{not_compared} @{$_->{bases}[0]{compared_with}}"')" '^0 n[23]' 'and so does list'

# --- n1 loses a write, which passes the checksum ---

must stop all --yes
file=$(database_file 1 2)
find_leaf "$file" t
is "$(od -An -tu1 -j20 -N1 "$file" | xargs)" 24 'the file has checksums'
cp "$file" "$WORK/old.db"
restart all
write_after_fault "UPDATE t SET s = 'new'" -d shop
verify_ok 'all nodes have an update'
must stop all --yes
checkpoint "$file"
put_page "$file" "$page" "$WORK/old.db"
restart 1 2
wait_for 60 exits_with 0 d transfer 1
holds 'until n1 loses it' until_true 60 sql_gives old 'SELECT s FROM t' -d shop 1 --read stale

background d backup now --base >"$WORK/now" 2>&1
now=$!
is_decided() {
	log_has 1 'cannot take a base copy' || [ "$(bases)" != 1 ]
}
wait_for 60 is_decided
holds 'n1 refuses a base copy while the only other voter differs' \
	log_has 1 'cannot take a base copy: the data of n1 differs from that of other voters'
is "$(bases)" 1 'which is not in the repository'
run_is 0 "n1's digests do not make the backup look damaged" d backup verify

must start 3
wait "$now"
holds 'with a majority against it, another node takes over the backup' \
	until_true 60 backup_has '$_->{node} ne "n1"'
run_is 0 'and makes a base copy' d backup now --base
run_is 0 'which verifies' d backup verify --latest -o json
like "$(j '"@{$_->{base_copies}[0]{compared_with}}"')" '^n[123]( n[123])?$' 'and was compared'
must backup "$WORK/files/" --node 2
must backup "$WORK/shop.db" -d shop --node 3
must stop all --yes

# --- restores ---

is_sound() { # NAME NAMESPACE: reads every page of the only node, also after a restart
	wait_for 60 log_has 1 'feature level [5-9]'
	must restart 1 --yes
	holds "$1 has the right row" until_true 60 sql_gives new 'SELECT s FROM t' -d "$2"
	must backup "$C/copy-$2/"
	run d status
	like_without "$out" 'n1 +[0-9]+ +leader' 'damaged|differs' 'and no damage'
	unlike "$(<"$C/node1/droverd.log")" 'damaged' 'nor any report of it'
}
make_cluster from_files --nodes 1
run_is 0 'a cluster is restored from a directory' d restore "$WORK/files"
is_sound 'it' shop
must stop all --yes

make_cluster from_repository --nodes 1
run_is 0 'and one from the repository' d restore "$repository" --key-file "$key"
is_sound 'it' shop
must_write 'DELETE FROM t' -d shop
run_is 0 'rows are restored from the repository' d restore "$repository" --key-file "$key" --into shop --yes
run_is 0 'and a file under another name' d restore "$WORK/shop.db" -d again
holds 'with their values' sql_gives new 'SELECT s FROM t' -d shop
is_sound 'the latter' again

# --- a single node ---

must backup enable "$WORK/single"
run d backup status
like "$out" '^ +not compared$' "a single node's base copy is marked in status"
run_is 0 'it verifies' d backup verify
like "$out" '^  base copy of 2.*: not compared$' 'with that mark'
run d backup list -o tsv
like "$(cut -f 6 <<<"$out" | xargs)" '^not_compared 1$' 'list counts it'

record=("$repository"/base/1-*/compared)
echo x >>"${record[0]}"
run d backup verify "$repository" --key-file "$key"
like "$code $err" '^1 .*compared .*is damaged' 'verify reports a damaged record of a comparison'
finish
