#!/bin/bash
# Writes that are in the log when their leader loses the majority, by every protocol at once: none may be told
# as "not done" and be there after all. The leader cannot pass its entries on; then every node is alone,
# until all have been answered; then the leader comes back with them, and they are committed.
# Needs: curl mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

make_cluster c --nodes 3
for n in 1 2 3; do
	set_key $n limits request_ms 3000
	# A commit of SQLite's would wait for what is under way, and all other writes for it.
	set_key $n store flush_ms 60000
done
run d start all
wait_health healthy || give_up 'the cluster becomes healthy'
must_write 'CREATE TABLE t(door TEXT)'
lead=$(leader)
mapfile -t others < <(printf '%s\n' 1 2 3 | grep -v "$lead")

port() { # NODE DOOR: by the scheme of drover init: peer, RPC, HTTP, MySQL
	echo $((base + 4 * ($1 - 1) + $2))
}
http() { # NODE DOOR [ARGUMENT...]
	local door=$2 url
	url=http://127.0.0.1:$(port "$1" 2)/v1/api/sql
	shift 2
	curl -s --max-time 60 "$@" "$url" -d "{\"sql\":\"INSERT INTO t VALUES('$door')\"}"
}
mysql() { # NODE [ARGUMENT...]
	local port
	port=$(port "$1" 3)
	shift
	mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P "$port" -u root "$@" main 2>&1
}
# Its INSERT is answered before anything is held back.
commit() {
	{
		echo "BEGIN; INSERT INTO t VALUES('commit');"
		echo "SELECT 'inserted';"
		until_true 120 test -e "$WORK/held" || return
		echo 'COMMIT;'
	} | mysql "$lead" -N --unbuffered
}
log_end() { # NODE
	run d status -o json
	j "\$G{$1}{last_index}"
}
holds_more() { # NODE THAN
	[ "$(log_end "$1")" -gt "$2" ]
}
told() { # DOOR: done, not done or unknown
	case $(tr -d '\0' <"$WORK/$1") in
	*UNKNOWN_OUTCOME* | *'may or may not have been applied'* | *'ERROR 1105 (HY000)'*) echo unknown ;;
	*'"status":"error"'* | *ERROR* | *'drover sql:'*) echo 'not done' ;;
	*) echo 'done' ;;
	esac
}

commit >"$WORK/commit" 2>&1 &
holds 'a transaction is open' until_true 60 grep -q inserted "$WORK/commit"
run_is 0 'entries do not leave the leader' d fault add "n$lead>n${others[0]}" "n$lead>n${others[1]}" cut \
	types append --for 10m --yes
end=$(log_end "$lead")
http "$lead" keyed -H 'Idempotency-Key: one' >"$WORK/keyed" &
holds 'a write is in its log' until_true 60 holds_more "$lead" "$end"
touch "$WORK/held"
http "$lead" http >"$WORK/http" &
http "${others[0]}" relayed >"$WORK/relayed" &
mysql "$lead" -e "INSERT INTO t VALUES('mysql')" >"$WORK/mysql" &
d sql --timeout 3s -e "INSERT INTO t VALUES('shell')" >"$WORK/shell" 2>&1 &
# Most of the others get there too.
sleep 0.3
run_is 0 'every node is alone' d partition isolate all --for 10m --yes
wait

# With one of the others, so that it is the one who leads.
run_is 0 'one node is stopped' d kill "${others[1]}" --yes
run d fault clear
write_after_fault 'CREATE TABLE after(x)'
pass 'the leader has a majority again'
for door in keyed http relayed mysql commit shell; do
	sql "SELECT count(*) FROM t WHERE door = '$door'" --read linearizable || give_up 'the data can be read'
	diag "$door, told as $(told "$door"), there: $value; $(tr -d '\0' <"$WORK/$door" | tr '\n' ' ')"
	like "$(told "$door") $value" '^(not done 0|done 1|unknown [01])$' "$door: what was told is true"
done

# --- asked later, by its key ---
outcome() { # KEY [ARGUMENT...]
	local key=$1
	shift
	curl -s --max-time 60 -H "Idempotency-Key: $key" "$@" "http://127.0.0.1:$(port "${others[0]}" 2)/v1/api/sql"
}
like "$(outcome one)" '"outcome":"done","results":\[\{"row_count":1}]' 'how it ended can be asked by its key'
like "$(http "$lead" keyed -H 'Idempotency-Key: one')" '"row_count":1' 'and sent again'
holds 'it was done once' sql_gives 1 "SELECT count(*) FROM t WHERE door = 'keyed'" --read linearizable
like "$(outcome two)" '"outcome":"not_done"' 'one that never came was not done'
like "$(http "$lead" late -H 'Idempotency-Key: two')" '"CONFLICT".*before it was executed' 'nor can it be any more'
holds 'so it is not there' sql_gives 0 "SELECT count(*) FROM t WHERE door = 'late'" --read linearizable
like "$(outcome two)" '"outcome":"not_done"' 'which stays so'

# --- a definition that is sent again no longer compiles, but has been done ---
must start "${others[1]}"
wait_health healthy || give_up 'the cluster becomes healthy'
lead=$(leader)
mapfile -t others < <(printf '%s\n' 1 2 3 | grep -v "$lead")
must fault add "n${others[0]}" "n${others[1]}" fsync-stall 3s --for 10m --yes
end=$(log_end "$lead")
background "$DROVER" -c "$C/cluster.ini" sql --timeout 4m -e 'CREATE TABLE resent(x)' >"$WORK/resent" 2>&1
shell=$!
for n in "${others[@]}"; do
	until_true 60 holds_more "$n" "$end" || give_up 'the followers get the definition'
done
kill -STOP $shell
must kill "$lead" --yes
run d fault clear
write_after_fault 'CREATE TABLE IF NOT EXISTS after(x)'
for _ in {1..8}; do # a reader that has not seen the table would still compile the definition
	sql 'SELECT count(*) FROM resent'
done
kill -CONT $shell
wait $shell
is "$? $(cat "$WORK/resent")" '0 ok' 'a definition whose leader died is told as done'
holds 'and was done' sql_gives 0 'SELECT count(*) FROM resent' --read linearizable
finish
