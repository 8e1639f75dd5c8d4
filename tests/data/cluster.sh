# What the test clusters of 0.3.0 and later have in common: a voter, and a replica with offline writes to the
# namespace till. The caller defines `d` (drover, on that cluster), `C` (its directory), `base` (its first
# port), `DATA` (the release's directory here) and `wait_for`.
#
# shellcheck shell=bash disable=SC2154,SC2034
MADE_AT=20400 # the first port in the archive's ini files

my() {
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u root -N \
		--default-character-set=utf8mb4 "$@"
}

rows() { # NAMESPACE SQL [ARGUMENT...]
	d sql -o tsv -d "$1" -e "${@:2}"
}

print_till() { # [ARGUMENT...]
	rows till 'SELECT * FROM items; SELECT item, n FROM sales ORDER BY n; SELECT * FROM vouchers' "$@"
}

queue_is_merged() {
	[ "$(rows till 'SELECT count(*) AS n FROM sales WHERE n = 4' --read linearizable)" = $'n\n1' ]
}

print_merged() {
	print_till --read linearizable
	rows till 'SELECT node, loser, reason, table_name FROM system.conflicts WHERE detail IS NOT NULL'
}

# --- for the scripts that make them ---

fill_till() {
	d sql -e "CREATE NAMESPACE till WITH (CONFLICTS = 'MERGE')"
	d sql -d till -e "CREATE TABLE items(id INTEGER PRIMARY KEY, name TEXT, stock INTEGER CHECK (stock >= 0));
		CREATE TABLE sales(id INTEGER PRIMARY KEY, item INTEGER REFERENCES items, n INTEGER);
		CREATE TABLE vouchers(code TEXT PRIMARY KEY, used_at TEXT);
		ALTER TABLE items ALTER COLUMN stock SET (CONFLICTS = 'ADD');
		INSERT INTO items VALUES(1, 'tea', 100)"
}

sell() { # NODE AMOUNT
	d sql "$1" -d till -e "BEGIN; INSERT INTO sales(item, n) VALUES(1, $2);
		UPDATE items SET stock = stock - $2 WHERE id = 1; COMMIT"
}

is_cut_off() {
	{ d status -o json || :; } | jq -e '.nodes[1].offline.cut_off'
}

# No write here wins by its time, since the cluster forgets those times after 30 days.
write_on_both_sides() {
	wait_for 60 eval "rows till 'SELECT name FROM items' 2 --read stale | grep tea"
	d partition isolate 2 --for 10m --yes
	wait_for 60 is_cut_off
	sell 1 10
	d sql -d till -e "INSERT INTO vouchers VALUES('XMAS', 'office')"
	sell 2 3
	d sql 2 -d till -e "INSERT INTO vouchers VALUES('XMAS', 'till')"
	sell 2 4
}

# Archives the killed cluster. Then starts it, and records what it reads before and after the merge.
archive_and_merge() {
	tar -C "$C" --sparse --sort=name --owner=0 --group=0 --exclude='droverd.*' -cf - . |
		gzip -9n >"$DATA/cluster.tar.gz"

	d start 2 >/dev/null || :
	wait_for 60 print_till 2 --read stale
	print_till 2 --read stale >"$DATA/queued.txt"
	d start 1 >/dev/null
	wait_for 60 queue_is_merged
	print_merged >"$DATA/merged.txt"
}
