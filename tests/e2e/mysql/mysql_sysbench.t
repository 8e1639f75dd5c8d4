#!/bin/bash
# sysbench's own workloads over the MySQL protocol, in short, at a node that leads and one that
# follows; large transactions side by side; and what the leader's death does to a client.
# Needs: curl mariadb sysbench
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

STATISTICS=yes start_cluster c --nodes 3

bench() { # NODE WORKLOAD COMMAND [ARGUMENT...]
	local port=$((base + 4 * ($1 - 1) + 3)) workload=$2 command=$3
	shift 3
	sysbench --db-driver=mysql --mysql-host=127.0.0.1 --mysql-port="$port" --mysql-user=root \
		--mysql-db=main --threads=4 --events=200 --time=0 "$@" "$workload" "$command" 2>&1
}

leading=$(leader)
following=$(follower)
like_without "$(bench "$leading" oltp_read_write prepare --tables=2 --table-size=2000)" 'Inserting 2000' FATAL \
	'sysbench fills its tables'
for workload in oltp_point_select oltp_read_write oltp_write_only oltp_insert; do
	for n in "$leading" "$following"; do
		out=$(bench "$n" "$workload" run --tables=2 --table-size=2000)
		like "$out" 'total number of events: +200' "$workload runs at node $n"
	done
done
bench "$leading" oltp_read_write cleanup --tables=2 >/dev/null
like_without "$(bench "$following" bulk_insert prepare)" 'Creating table' FATAL 'bulk_insert prepares'
like "$(bench "$following" bulk_insert run)" 'total number of events: +200' 'and runs'
bench "$following" bulk_insert cleanup >/dev/null

m() { # NODE SQL
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 4 * ($1 - 1) + 3)) -u root -N main \
		-e "$2" 2>&1
}
import() { # NUMBER: a transaction of 20,000 rows at once, and 500 one by one
	m "$leading" "BEGIN; INSERT INTO imported WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL
		SELECT i + 1 FROM n WHERE i < 200) SELECT $1, a.i * 1000 + b.i FROM n a, n b WHERE b.i <= 100;
		$(seq -f "INSERT INTO imported VALUES ($1, %g);" 500) COMMIT"
}
m "$leading" 'CREATE TABLE imported (part INT, n INT, PRIMARY KEY (part, n))'
is "$(import 1 & import 2 && wait $!)" '' 'two large transactions write at the same time'
is "$(m "$leading" 'SELECT COUNT(*) FROM imported')" 41000 'and both are committed'
resumed=$(curl -s "http://127.0.0.1:$((base + 4 * leading - 2))/metrics" |
	awk '/^drover_store_rows_resumed_total/ { sum += $2 } END { printf "%d", sum / 20000 }')
holds "they take turns, and not after each statement ($resumed times)" [ "$resumed" -lt 200 ]

m "$following" 'CREATE TABLE n (id INT PRIMARY KEY)'
for ((i = 1; i <= 30; i++)); do
	[ "$i" = 10 ] && run d kill "$leading"
	m "$following" "INSERT INTO n VALUES ($i)"
done >"$WORK/errors"
is "$(cat "$WORK/errors")" '' 'a client of another node does not notice that the leader was killed'
is "$(m "$following" 'SELECT COUNT(*) FROM n')" 30 'and each of its writes was done once'

finish
