#!/bin/bash
# Nodes with different zone files store the same data, and what would depend on the host is rejected.
# Needs a mount namespace.
# Needs: mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"
unshare_test --mount

ZONES=/usr/share/zoneinfo
mkdir -p "$WORK/other/America" "$WORK/none"
cp -L $ZONES/America/Chicago "$WORK/other/America/Mexico_City" || give_up 'tzdata is installed'

start_with_zones() { # NODE DIRECTORY
	# shellcheck disable=SC2016
	background unshare --mount \
		sh -c 'mount --bind "$1" "$2" && exec "$3" -c "$4"' - "$2" $ZONES "$DROVERD" "$C/node$1/agent.ini" \
		>"$C/node$1/droverd.log" 2>&1
}
m() { # NODE STATEMENTS
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 4 * $1 - 1)) -u root -N -n main -e "$2" 2>&1
}
gives() { [ "$(m "$1" "$2")" = "$3" ]; }
everywhere() { # QUERY WANTED NAME
	local n
	for n in 1 2 3 4; do
		until_true 60 gives $n "$1" "$2" || break
	done
	is "$n: $(m "$n" "$1")" "4: $2" "$3"
}

# A math library whose sine differs.
echo 'double sin(double x) { return x; }' | cc -shared -fPIC -fno-builtin -x c -o "$WORK/other.so" - ||
	give_up 'a library is compiled'

# Node 1 has the real rules. The leader, 2, has none; 3 and the replica have other ones.
make_cluster c --nodes 3 --replicas 1
start_with_zones 1 $ZONES
start_with_zones 2 "$WORK/none"
LD_PRELOAD=$WORK/other.so ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 start_with_zones 3 "$WORK/other"
start_with_zones 4 "$WORK/other"
wait_health healthy || give_up 'the cluster becomes healthy'
run_is 0 'the node without zone files leads' d transfer 2
for n in 1 2 3 4; do
	wait_for 60 log_has $n 'feature level [2-9]'
done

mexico="SET time_zone = 'America/Mexico_City'"
m 1 "CREATE TABLE t (id INT PRIMARY KEY, at TIMESTAMP NULL, zone VARCHAR(40) DEFAULT 'Europe/Berlin');
	$mexico; INSERT INTO t (id, at) VALUES (1, '2024-07-01 06:00:00'), (2, '2010-07-01 07:00:00')"
everywhere 'SELECT GROUP_CONCAT(at ORDER BY id) FROM t' '2024-07-01 12:00:00,2010-07-01 12:00:00' \
	"a write uses the rules of the session's node"
is "$(m 1 "$mexico; BEGIN; SELECT at, CONVERT_TZ(at, 'UTC', 'Asia/Tokyo') FROM t WHERE id = 1")" \
	$'2024-07-01 06:00:00\t2024-07-01 15:00:00' 'so does a query that the leader answers'
is "$(m 1 "$mexico; ALTER TABLE t MODIFY at DATETIME")" '' 'ALTER TABLE converts timestamps'
everywhere 'SELECT GROUP_CONCAT(at ORDER BY id) FROM t' '2024-07-01 06:00:00,2010-07-01 07:00:00' \
	'every node converts them with the same rules'
m 3 "$mexico; ALTER TABLE t MODIFY at TIMESTAMP NULL"
everywhere 'SELECT at FROM t WHERE id = 1' '2024-07-01 11:00:00' 'also if those are the other ones'
m 1 "ALTER TABLE t ADD far DATETIME DEFAULT (CONVERT_TZ(at, 'UTC', 'Asia/Tokyo'))"
everywhere 'SELECT far FROM t WHERE id = 1' '2024-07-01 20:00:00' 'a new default carries its zones'
run d wal 1 --from 1 -n 1000 -o json
like "$out" '/\* zones America/Mexico_City=-?[0-9]' 'the change feed shows the rules'

like "$(m 2 "$mexico")" 'ERROR 1298' 'a node without the zone rejects it for a session'
like "$(m 1 "UPDATE t SET far = CONVERT_TZ(at, 'UTC', zone)")" 'ERROR 1298.*Europe/Berlin' \
	'a write fails if the leader does not know a zone'
is "$(m 1 "SELECT CONVERT_TZ('2024-07-01', 'UTC', 'No/Such')")" NULL 'in a query CONVERT_TZ gives NULL, as in MySQL'

for default in 'UNIX_TIMESTAMP()' 'EXP(id)' "zone REGEXP 'n$'" 'LENGTH(COMPRESS(zone))'; do
	like "$(m 1 "ALTER TABLE t ADD x TEXT DEFAULT ($default)")" 'ERROR 1235' "rows are not filled with $default"
done
is "$(m 1 "ALTER TABLE t ADD near TEXT DEFAULT (CONVERT_TZ(at, 'UTC', IF(id, '+01:00', zone)))")" '' \
	'a computed offset needs no zone file'
is "$(m 1 'CREATE TABLE e (a INT); ALTER TABLE e ADD x DOUBLE DEFAULT (EXP(a))')" '' 'an empty table takes such a default'
for ddl in "CREATE TABLE g (a, b AS (my_convert_tz(a, 'UTC', 'Asia/Tokyo')) STORED)" \
	'CREATE INDEX i ON e (sin(a))' "CREATE INDEX i ON e (a) WHERE a REGEXP '1'" 'ALTER TABLE e ADD y AS (pow(a, 0.3))'; do
	run d sql -e "$ddl"
	like "$err" 'can differ between hosts' "rejected: $ddl"
done
run_is 0 'exact functions, defaults and checks are accepted' d sql -e \
	'CREATE TABLE log (a DEFAULT (sin(1)) CHECK (exp(a) > 0), b AS (sqrt(a))); CREATE INDEX j ON log (abs(a))'
verify_ok 'all nodes hold the same'

run_is 0 'the node with the other library stops' d stop 3
start_with_zones 3 "$WORK/other"
creates_index() { d sql -e 'CREATE INDEX i ON e (sin(a))' >/dev/null 2>&1; }
holds 'with the same libraries everywhere, their functions are accepted in an index' until_true 60 creates_index
run_is 0 'in a generated column' d sql -e 'CREATE TABLE circle (r, area AS (pi() * pow(r, 2)) STORED)'
is "$(m 1 'ALTER TABLE t ADD x DOUBLE DEFAULT (EXP(id))')" '' 'and in a default'
run d sql -e "CREATE TABLE g (a, b AS (my_convert_tz(a, 'UTC', 'Asia/Tokyo')) STORED)"
like "$err" 'can differ between hosts' 'time zones are still rejected'
must transfer 1
like "$(m 1 "ALTER TABLE t ADD y TEXT DEFAULT (CONVERT_TZ(at, 'UTC', zone))")" 'ERROR 1235.*convert_tz' \
	"rows are not filled from the leader's zone files"
verify_ok 'all nodes hold the same in the end'

finish
