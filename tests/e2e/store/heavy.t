#!/bin/bash
# Statements that take for ever: others are answered beside them, people see whose they are and end
# them, and the log names them.
# Needs: curl mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

RUNAWAYS=4

make_cluster c --nodes 3
for id in 1 2 3; do
	# Nothing here ends because its time is up.
	set_key "$id" limits statement_ms 600000
	set_key "$id" limits request_ms 600000
	set_key "$id" limits slow_ms 100
	# The endless statements load the machine; that must not cause an election.
	set_key "$id" raft election_ms 2000
done
run_is 0 'a cluster starts' d start all
wait_health healthy || give_up 'the cluster becomes healthy'
must_write 'CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER); INSERT INTO t VALUES(1, 1)'
# A busy machine may have another leader meanwhile.
at_the_leader() {
	wait_leader '' || give_up 'a node leads'
	leading=$(leader)
	http=$(sed -n 's/^http *= *//p' "$C/node$leading/agent.ini")
	mysql=$(sed -n 's/^mysql *= *127.0.0.1://p' "$C/node$leading/agent.ini")
}
endless='WITH RECURSIVE n(i) AS (VALUES(1) UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n'

post() { # SQL
	curl -sS --max-time 600 -H 'Content-Type: application/json' -d "{\"sql\":\"$1\"}" \
		"http://$http/v1/api/sql"
}
running() { # REGEX: how many sessions of the leader run such a statement
	run d sessions -o tsv
	grep -cE "$1" <<<"$out"
}
runs() { # N REGEX
	[ "$(running "$2")" = "$1" ]
}

# --- reads ---

at_the_leader
for ((i = 0; i < RUNAWAYS; i++)); do
	post "$endless" >"$WORK/read$i" 2>&1 &
	children+=("$!")
done
holds 'endless reads run' until_true 60 runs $RUNAWAYS 'WITH RECURSIVE'
like "$(post 'SELECT v FROM t WHERE id = 1')" '"rows":\[\["1"\]\]' 'a small read is answered'
is "$(running 'WITH RECURSIVE')" $RUNAWAYS 'while they still run'
run d sessions -o tsv
while read -r id; do
	run_is 0 "session $id is ended" d sessions kill "$leading" "$id" --yes
done < <(awk -F'\t' '/WITH RECURSIVE/ { print $2 }' <<<"$out")
holds 'their statements have ended, which the log tells' until_true 60 log_has "$leading" \
	"a statement of 'anonymous' in main took [0-9.]+ s: WITH RECURSIVE"
like "$(curl -s "http://$http/metrics")" '^drover_slow_statements_total [1-9]' 'and a metric counts'

# --- writes ---

at_the_leader
post "UPDATE t SET v = ($endless)" >"$WORK/write" 2>&1 &
client=$!
holds 'an endless write runs' until_true 60 runs 1 'UPDATE t'
must_write 'INSERT INTO t VALUES(2, 2)'
must_write 'UPDATE t SET v = 3 WHERE id = 2'
is "$(running 'UPDATE t')" 1 'others write beside it, in the same table'
id=$(d sessions -o tsv | awk -F'\t' '/UPDATE t/ { print $2 }')
run_is 0 'it is ended' d sessions kill "$leading" "$id" --yes
wait "$client"
like "$(<"$WORK/write")" 'Empty reply from server|was cancelled' 'its client is let go'
holds 'and nothing of it was done' sql_gives 1 'SELECT v FROM t WHERE id = 1'

# Sent to a node that has to pass it on.
other=$((leading % 3 + 1))
http=$(sed -n 's/^http *= *//p' "$C/node$other/agent.ini")
post "UPDATE t SET v = 5 + ($endless)" >"$WORK/write" 2>&1 &
client=$!
at_other() {
	run d sessions -o tsv
	id=$(awk -F'\t' '/UPDATE t SET v = 5/ { print $2 }' <<<"$out")
	[ -n "$id" ]
}
# Beside others it counts as an open transaction.
beside() { # N
	run d status -o json
	[ "$(grep -o '"open_transactions":[1-9]' <<<"$out" | wc -l)" = "$1" ]
}
until_true 60 at_other || give_up 'an endless write runs by way of another node'
until_true 60 beside 1 || give_up 'it runs beside others where the leader is'
run_is 0 'it is ended at the node that it was sent to' d sessions kill "$other" "$id" --yes
wait "$client"
holds 'and so where it runs' until_true 60 beside 0

# --- MySQL's own way: the connection stays ---

mysql_client() {
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P "$mysql" -u root --skip-ssl "$@"
}
at_the_leader
printf '%s;\nSELECT 7 AS still_there;\n' "$endless" >"$WORK/script.sql"
mysql_client --force main <"$WORK/script.sql" >"$WORK/mysql.out" 2>"$WORK/mysql.err" &
client=$!
holds 'an endless query of MySQL runs' until_true 60 runs 1 'WITH RECURSIVE'
id=$(mysql_client -N -e 'SHOW PROCESSLIST' | awk -F'\t' '$4 == "main" { print $1 }')
run_is 0 'it is ended by KILL QUERY' mysql_client -e "KILL QUERY $id"
wait "$client"
like "$(cat "$WORK/mysql.err")" '1317.*interrupted' 'its client is told'
like "$(cat "$WORK/mysql.out")" still_there 'and can go on'

# In a transaction too.
printf 'BEGIN; UPDATE t SET v = 8 WHERE id = 1; UPDATE t SET v = (%s) WHERE id = 2; COMMIT;\n' \
	"$endless" >"$WORK/script.sql"
mysql_client --force main <"$WORK/script.sql" >"$WORK/mysql.out" 2>"$WORK/mysql.err" &
client=$!
holds 'an endless write in a transaction runs' until_true 60 runs 1 'WITH RECURSIVE'
must_write 'INSERT INTO t VALUES(3, 3)'
is "$(running 'WITH RECURSIVE')" 1 'others write beside it'
id=$(mysql_client -N -e 'SHOW PROCESSLIST' | awk -F'\t' '$4 == "main" { print $1 }')
run_is 0 'it is ended by KILL QUERY' mysql_client -e "KILL QUERY $id"
wait "$client"
like "$(cat "$WORK/mysql.err")" '1317.*interrupted' 'its client is told'
holds 'and the rest of its transaction is committed' sql_gives 8 'SELECT v FROM t WHERE id = 1'

mkfifo "$WORK/in"
mysql_client -n main <"$WORK/in" >"$WORK/mysql.out" &
client=$!
exec 9>"$WORK/in"
echo 'SELECT 41 + 1;' >&9
holds 'a short query is answered' until_true 60 grep -q 42 "$WORK/mysql.out"
is_idle() {
	run d sessions -o tsv
	[ "$(awk -F'\t' '$3 == "mysql" { print $7 }' <<<"$out")" = - ]
}
holds 'and does not seem to run on' until_true 60 is_idle
exec 9>&-
wait "$client"

finish
