#!/bin/bash
# A rolling upgrade from release 0.3.0, with old and new leaders. Meanwhile there are transactions through
# every node, writes to user shards, online schema changes, offline writes and a continuous backup. Nothing
# that was acknowledged is lost, and the nodes never differ. Afterwards, nodes that cannot work with the
# others say so and change nothing.
# Needs: early mariadb pymysql 0.3.0
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/e2e/upgrade.sh
. "$(dirname "$0")/upgrade.sh"
# shellcheck source=tests/e2e/python.sh
. "$(dirname "$0")/python.sh"

OLD=$("$ROOT/scripts/released" 0.3.0) || give_up 'release 0.3.0 is built'
REPOSITORY=$WORK/repository

online_changes() {
	cat "$C"/node[123]/droverd.log | grep -c 'used the prepared'
}

# The table `accounts` is the one that the transactions write.
steps=0
still_serves() { # WHEN NODE: where the changes are sent
	local before
	steps=$((steps + 1)) before=$(online_changes)
	holds "$1: every client writes" every_client_writes
	is "$(my "$2" "ALTER TABLE accounts MODIFY balance DECIMAL($((10 + steps)), 2), ADD KEY ((balance + $steps));
		CREATE INDEX by_target$steps ON transfers (target)")" '' "$1: tables under load are altered"
	holds "$1: online" [ "$(online_changes)" -gt "$before" ]
	head -c 50000 /dev/urandom >"$WORK/file$steps"
	run_is 0 "$1: a file is stored" d fs put "$WORK/file$steps" docs:
	verify_ok "$1: the nodes hold the same"
	run_is 0 "$1: the backup is shipped" d backup now
}

is_cut_off() {
	run d status -o json
	[ "$(j '$N{4}{offline}{cut_off} ? 1 : 0')" = 1 ]
}

sales=0
sell_offline() { # WHEN
	sales=$((sales + 1))
	must partition isolate 4 --for 10m --yes
	wait_for 60 is_cut_off
	like "$(my 4 "USE till; BEGIN; INSERT INTO sales (n) VALUES (1); UPDATE stock SET n = n - 1; COMMIT; SHOW WARNINGS")" \
		'is queued' "$1: a sale is queued"
	must_write 'UPDATE stock SET n = n + 10' -d till
}

SOLD="SELECT n || ' ' || (SELECT count(*) FROM sales) FROM stock"
is_merged() { # WHEN
	must heal
	holds "$1: it is merged, once" until_true 60 sql_gives "$((100 + 9 * sales)) $sales" "$SOLD" -d till
}

DROVER=$OLD/drover DROVER_AGENT=$OLD/droverd STATISTICS=yes start_cluster c --nodes 3 --replicas 1 --shards 2
wait_for 60 level_is 3
for command in 'config set store.online_rows=10 raft.balance=no' 'fs create docs' "backup enable $REPOSITORY"; do
	# shellcheck disable=SC2086 # a list of words
	DROVER=$OLD/drover must $command
done
run_is 3 'old agents cannot search by user' d search wal user:admin
run_is 0 'their repository is found without a URL' d backup list
must_write "CREATE NAMESPACE app WITH (USER_SHARDS = 2); CREATE NAMESPACE till WITH (CONFLICTS = 'MERGE')"
is "$(my 1 "USE till; CREATE TABLE sales (id BIGINT AUTO_INCREMENT PRIMARY KEY, n INT);
	CREATE TABLE stock (id INT PRIMARY KEY, n INT); ALTER TABLE stock ALTER n SET (CONFLICTS = 'ADD');
	INSERT INTO stock VALUES (1, 100)")" '' '0.3.0 creates tables for offline writes'
is "$(my 1 "CREATE TABLE places (p POINT SRID 4326); INSERT INTO places VALUES ('here')")" '' 'and one with geometry'
NANOS="'2024-01-01 00:00:00.123456789'"
is "$(my 1 "CREATE TABLE ticks (s TEXT, t TEXT, us INT AS (MICROSECOND(s))); INSERT INTO ticks (s, t) VALUES ($NANOS, $NANOS)")" \
	'' 'and one with nanoseconds'
lead 1
must stop 3 --yes
rm -r "$C/node3/data"
run_is 0 'a new node with an empty directory starts beside an old leader' d start 3
holds 'and catches up' wait_health healthy

python_checks errors.py 3 # from an old leader
lead 3
python_checks errors.py 1 # to an old follower
lead 1

start_load app amy bob # they are in different shards
still_serves 'an old leader' 3
is "$(my 3 "ALTER TABLE places ADD q POINT SRID 0, ADD j JSON; UPDATE places SET q = p")" '' \
	'a new geometry column takes any bytes until the upgrade ends'
like "$(my 3 'CREATE INDEX k ON places ((CAST(j AS SIGNED ARRAY)))')" 'needs feature level 4' \
	'and a multi-valued index has to wait'
like "$(my 3 'SELECT ST_AsText(POINT(1, 2))')" 'needs feature level 4' 'as do spatial functions'
like "$(my 3 'CREATE TRIGGER g AFTER INSERT ON places FOR EACH ROW CALL p()')" 'needs feature level 4' 'and CALL in a trigger'
like "$(my 3 'SELECT ST_Buffer(1, 2)')" 'yet support' 'but not what the upgrade will not bring'
like "$(d config set mysql_compat=8.4 2>&1)" 'finish the upgrade first' 'a setting that the leader does not know has to wait'
like "$(d backup enable "$REPOSITORY" --verify-every 1d 2>&1)" 'upgrade the cluster first' 'also one of the backup'
lead 3
like "$(my 3 "SET drover_replication_role = 'replica'")" 'needs feature level 4' 'so does the replication role'
like "$(my 3 "ALTER NAMESPACE main WITH (ACCESS = 'READ_ONLY')")" 'drover upgrade n1' 'and the option ACCESS'
like "$(my 3 'GRANT SELECT ON main.places TO amy')" 'drover upgrade n1' 'so does a privilege on a table'
like "$(my 3 "CREATE USER bea IDENTIFIED BY PASSWORD '*$(printf %040d 1)'")" 'drover upgrade n1' "and MySQL's hash of a password"
like "$(d backup enable "$REPOSITORY" --verify-every 1d 2>&1)" 'drover upgrade n1' 'and scheduled verification'
run_is 1 'mysql_compat cannot be set yet' d config set transactions.mysql_compat=8.4
like "$err" 'drover upgrade n1' 'and the error says what to do'
is "$(my 3 'ALTER TABLE ticks MODIFY t DATETIME(6); SELECT MICROSECOND(t) FROM ticks')" 123456 'all nodes still cut nanoseconds'
still_serves 'a new leader' 1
# A request for a user shard is forwarded, not redirected. The new client asks for the detail of errors,
# which the old replica could not decode.
run_is 1 "an old replica forwards a new client's write" d sql 4 -d app -e 'INSERT INTO "notes@amy" VALUES (0), (0)'
like "$err" 'UNIQUE constraint failed: notes@amy' "and returns the new leader's error"
sell_offline 'an old replica'
is_merged 'by a new leader'
restart_with "$OLD" 3
lead 3
still_serves 'after going back' 2

sell_offline 'before the replica is upgraded'
must kill 4 --yes
run_is 0 'the replica is upgraded with its queue' d start 4
is_merged 'by an old leader'
set_key 1 raft lease_ms 1000
restart_with "$NEW" 1
restart_with "$NEW" 2
lead 1
still_serves 'one old follower' 3
holds 'the feature level waits for the last member' level_is 3
holds 'and so does the leader lease' lease_is 1 'needs upgrade'
restart_with "$NEW" 3
for n in 1 2 3 4; do
	holds "node $n raises the feature level" until_true 60 log_has $n 'feature level [4-9] now'
done
lead 1
holds 'the leader gets its lease' until_true 60 lease_is 1 held
still_serves 'all new' 2
is "$(my 2 "ALTER TABLE ticks MODIFY s VARCHAR(40); UPDATE ticks SET t = s; SELECT CONCAT(us, ' ', MICROSECOND(t)) FROM ticks")" \
	'123456 123457' 'nanoseconds are rounded now, except in an earlier generated column'
is "$(my 2 "ALTER TABLE places ADD n INT FIRST; UPDATE places SET q = '!'; SELECT CONCAT(p, q) FROM places")" \
	'here!' 'earlier geometry columns keep their data and their rules'
like "$(my 2 'ALTER TABLE places MODIFY p POINT')" 'ERROR 1416' 'MODIFY checks their values'

stop_load
for ((i = 1; i <= steps; i++)); do
	is "$(d fs cat "docs:file$i" | md5sum)" "$(md5sum <"$WORK/file$i")" "file $i is whole"
done
holds 'no offline write has conflicted' sql_gives 0 'SELECT count(*) FROM system.conflicts'
run_is 0 "0.3.0's command line works with the new cluster" old_drover verify

# --- the backup that both versions have shipped ---

contents() { # SUFFIX: of the namespaces' names
	d sql -o tsv -d "main$1" -e 'SELECT * FROM accounts; SELECT * FROM transfers ORDER BY id; SELECT * FROM plain' &&
		d sql -o tsv -d "app$1" -e 'SELECT * FROM "notes@amy"; SELECT * FROM "notes@bob"' &&
		d sql -o tsv -d "till$1" -e "$SOLD"
}
must backup now
holds 'the backup has no gap' backup_has '!$_->{gaps}'
run_is 0 'and verifies' d backup verify "$REPOSITORY"
for name in main app till; do
	must restore "$REPOSITORY" --only $name -d ${name}2
done
contents '' >"$WORK/live" || give_up 'the tables are read'
is "$(contents 2 | diff "$WORK/live" -)" '' 'a restore has all rows'
DROVER=$OLD/drover run_is 0 '0.3.0 reads a log that has users' d wal all -d main2
like "$out" insert 'with its rows'
must backup enable "$REPOSITORY" --verify-every 1d
DROVER=$OLD/drover must backup enable "$REPOSITORY" --retain 3d
holds "0.3.0's command line keeps the schedule" backup_has '$_->{verify_every_ms} == 86400000'
must backup disable --permanent

# --- nodes that do not fit ---

sums() { # the lock names the process that last used the directory
	find "$C/node3/data" -type f ! -name lock -exec md5sum {} + | sort
}
must stop 3 --yes
before=$(sums)
DROVERD=$OLD/droverd run_agent "$C/node3/agent.ini"
is "$code" 1 '0.3.0 does not start on the upgraded data'
like "$err" 'feature level [4-9], .* Nothing was changed' 'and says why'
cp "$C/node3/data/features" "$WORK/features"
echo 9 >"$C/node3/data/features"
run_agent "$C/node3/agent.ini"
is "$code" 1 'nor does this version on data of a later one'
like "$err" 'feature level 9, .* supports only levels up to [0-9]+\. Nothing was changed\. Run' 'with advice'
cp "$WORK/features" "$C/node3/data/features"
is "$(sums)" "$before" 'neither has changed the data'

must member token
printf '%s\n' "$out" >"$WORK/token"
run timeout 60 "$OLD/droverd" --join 127.0.0.1:$((base + 1)) --token "$WORK/token" \
	--dir "$WORK/other" --peer 127.0.0.1:$((base + 30)) --rpc 127.0.0.1:$((base + 31))
like "$err" 'requires drover .* or later; upgrade the node' '0.3.0 cannot join'
must member list -o json
unlike "$out" ":$((base + 30))" 'and is no member'

lead 1
mv "$C/node3/data" "$WORK/data3"
DROVER_AGENT=$OLD/droverd run d start 3
holds 'nor can it replace a member, with an empty directory' until_true 60 log_has 1 'n3 is excluded.*drover upgrade n3'
must kill 3 --yes
rm -r "$C/node3/data"
mv "$WORK/data3" "$C/node3/data"

set_key 3 node shards 3
run d start 3
holds 'a node that puts namespaces elsewhere is kept apart' until_true 60 log_has 1 \
	'n3 has \[node\] shards = 3 in its agent.ini, this node 2'
run d status -o json
like "$(j 'join "; ", map { "$_->{kind}: $_->{detail}" } @{$N{1}{problems}}')" \
	'setting: n3 has .node. shards = 3' 'status says so'
write_after_fault 'CREATE NAMESPACE elsewhere'
must_write 'CREATE TABLE e(x)' -d elsewhere
must stop 3 --yes
set_key 3 node shards 2
run_is 0 'corrected, it starts' d start 3
holds 'and the cluster is healthy' wait_health healthy
verify_ok 'all hold the same'

finish
