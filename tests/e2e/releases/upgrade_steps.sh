# The steps of a rolling upgrade from 0.3.0 or later, with online schema changes, files, offline writes and a
# continuous backup. Source it after lib.sh, and set OLD to the directory of the release's programs.
#
# shellcheck shell=bash
# shellcheck source=tests/e2e/releases/upgrade.sh
. "$ROOT/tests/e2e/releases/upgrade.sh"
REPOSITORY=$WORK/repository

# Three voters and a replica, node 4.
start_old_cluster() { # LEVEL
	local command
	DROVER=$OLD/drover DROVER_AGENT=$OLD/droverd STATISTICS=yes start_cluster c --nodes 3 --replicas 1 --shards 2
	wait_for 60 level_is "$1"
	for command in 'config set store.online_rows=10 raft.balance=no' 'fs create docs' "backup enable $REPOSITORY"; do
		# shellcheck disable=SC2086 # a list of words
		DROVER=$OLD/drover must $command
	done
	must_write "CREATE NAMESPACE app WITH (USER_SHARDS = 2); CREATE NAMESPACE till WITH (CONFLICTS = 'MERGE')"
	is "$(my 1 "USE till; CREATE TABLE sales (id BIGINT AUTO_INCREMENT PRIMARY KEY, n INT);
		CREATE TABLE stock (id INT PRIMARY KEY, n INT); ALTER TABLE stock ALTER n SET (CONFLICTS = 'ADD');
		INSERT INTO stock VALUES (1, 100)")" '' 'the release creates tables for offline writes'
}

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

contents() { # SUFFIX: of the namespaces' names
	d sql -o tsv -d "main$1" -e 'SELECT * FROM accounts; SELECT * FROM transfers ORDER BY id; SELECT * FROM plain' &&
		d sql -o tsv -d "app$1" -e 'SELECT * FROM "notes@amy"; SELECT * FROM "notes@bob"' &&
		d sql -o tsv -d "till$1" -e "$SOLD"
}

# Ends the load, and checks the cluster and the backup that both versions have shipped.
nothing_is_lost() {
	local i name
	stop_load
	for ((i = 1; i <= steps; i++)); do
		is "$(d fs cat "docs:file$i" | md5sum)" "$(md5sum <"$WORK/file$i")" "file $i is whole"
	done
	holds 'no offline write has conflicted' sql_gives 0 'SELECT count(*) FROM system.conflicts'
	run_is 0 "the release's command line works with the new cluster" old_drover verify

	must backup now
	holds 'the backup has no gap' backup_has '!$_->{gaps}'
	run_is 0 'and verifies' d backup verify "$REPOSITORY"
	for name in main app till; do
		must restore "$REPOSITORY" --only $name -d ${name}2
	done
	contents '' >"$WORK/live" || give_up 'the tables are read'
	is "$(contents 2 | diff "$WORK/live" -)" '' 'a restore has all rows'
}
