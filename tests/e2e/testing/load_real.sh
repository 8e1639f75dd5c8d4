# What the long tests do with each real server: all types, a whole run, a killed worker, and a failure of
# the server in each phase. Source it after load_connect.sh. The test defines
#
#   address DATABASE        prints the address
#   count DATABASE TABLE    prints the number of rows and of different ids, using the server's own client
#
# shellcheck shell=bash
# shellcheck disable=SC2154 # lib.sh sets code and out

shop=$ROOT/ini/load/shop-long.yaml

load() { # COMMAND [FLAG...]
	run timeout -k 10 $((200 * ${E2E_PATIENCE:-1})) "$DROVER" load "$@"
}

# Leaves 500 rows of shop-long.yaml in the database shop.
check_whole_run() { # KIND
	local target=(--connection-string "$(address shop)" --schema "$shop" --row-count 500 --results-dir "$WORK/shop")
	run timeout 200 "$(dirname "$DROVER")/e2e/source_test" "$1" "$(address types)" "$ROOT/tests/data/load_types.yaml" 300 100
	is "$code" 0 'all types and odd names come back as they were written'
	diag "${out%%$'\n'*}"
	load run "${target[@]}" --workers 2 --concurrency 3 --duration 2s
	is "$code" 0 'two workers fill all tables, then read and update them'
	load verify "${target[@]}"
	is "$code" 0 'every row holds what was written last'
	is "$(count shop orders)" '500 500' "the server's own client counts the same rows"
	is "$(grep -rl s3cr "$WORK/shop")" '' 'no result file contains the password'
}

batches() {
	tail -n 1 "$WORK/$db/worker-1.progress" 2>/dev/null | tr -cd '#' | wc -c
}

batches_done() { # N
	[ "$(batches)" -ge "$1" ]
}

start_worker() { # FLAG...: sets worker, its pid
	background "$DROVER" load worker "${target[@]}" --metrics-output "$WORK/$db/worker-1.json" --batch-size 20 \
		--concurrency 4 --report-interval 200ms "$@" >"$WORK/$db.log" 2>&1
	worker=$!
}

# Runs the command while the worker gets a twentieth of the time, so that it is still busy when the
# server fails, on a machine of any speed.
while_slowed() { # COMMAND...
	local command
	"$@" &
	command=$!
	until is_gone "$command"; do
		kill -STOP "$worker"
		sleep 0.19
		kill -CONT "$worker"
		sleep 0.01
	done
	wait "$command" || give_up "this succeeds: $*"
}

writes_after() { # LINE of the worker's log
	tail -n +$(($1 + 2)) "$WORK/$db.log" | grep -q 'Reads: [1-9].*Writes: [1-9]'
}

worker_ends() { # EXIT-CODE NAME
	wait_for 200 is_gone "$worker"
	wait "$worker"
	code=$?
	said=$(tail -n 20 "$WORK/$db.log")
	is "$code" "$1" "$2"
	load verify "${target[@]}" --results-dir "$WORK/$db"
	is "$code $(count "$db" users)" "0 $rows $rows" 'and no row is lost, duplicated or outdated'
}

check_failures() { # DATABASE WHAT COMMAND...: the command makes the server fail
	local db=$1 what=$2 rows=30000 worker
	local target=(--connection-string "$(address "$db")" --schema "$shop" --tables users --row-count "$rows")
	shift 2
	start_worker
	wait_for 60 batches_done 20
	kill -KILL "$worker"
	wait "$worker" 2>/dev/null
	start_worker
	wait_for 60 batches_done $(($(batches) + 5))
	while_slowed "$@"
	holds 'the fill was still running' test "$(batches)" -lt $((rows / 20))
	worker_ends 0 "a killed worker resumes, and completes the fill after $what"

	start_worker --append --update-existing --duration 1h --rate 1000 --hot-keys 20
	wait_for 60 writes_after 0
	"$@" || give_up "this succeeds: $*"
	said=
	holds "reads and updates continue after $what" until_true 60 writes_after "$(wc -l <"$WORK/$db.log")"
	kill -TERM "$worker"
	worker_ends 130 'until the worker is stopped'
}

# For SQL servers. The test also defines `query DATABASE STATEMENTS`, which prints values with spaces between.
check_workloads() {
	local files=$ROOT/ini/load/workloads letter flags=(--workers 1 --concurrency 3 --duration 1s)
	for letter in a b c d e f; do
		load run --connection-string "$(address ycsb)" --schema "$files/ycsb-schema.yaml" --row-count 500 --replace \
			--workload "$files/ycsb-$letter.yaml" --results-dir "$WORK/ycsb-$letter" "${flags[@]}"
		is "$code" 0 "YCSB $letter runs"
	done
	load run --connection-string "$(address tpcc)" --schema "$files/tpcc-schema.yaml" --row-count 1 \
		--workload "$files/tpcc.yaml" --results-dir "$WORK/tpcc" "${flags[@]}" --duration 3s
	is "$code" 0 'the TPC-C-like workload runs'
	is "$(query tpcc "SELECT CASE WHEN w_ytd > 300000 AND w_ytd = (SELECT sum(d_ytd) FROM district)
		AND (SELECT nullif(count(*), 0) FROM orders WHERE o_id > 3000) = (SELECT sum(d_next_o_id - 3001) FROM district)
		THEN 'consistent' END FROM warehouse")" consistent 'its payments and orders add up'
}

check_existing_schema() { # DATABASE, which exists
	local target=(--connection-string "$(address "$1")" --schema "$WORK/existing.yaml" --row-count 200
		--results-dir "$WORK/existing")
	query "$1" "CREATE TABLE customers (id bigint PRIMARY KEY, email varchar(80) NOT NULL UNIQUE, born date, extra json);
		CREATE TABLE carts (customer_id bigint, position int, price decimal(8,2), created_at timestamp(3),
			PRIMARY KEY (customer_id, position), FOREIGN KEY (customer_id) REFERENCES customers (id))"
	load schema "$(address "$1")"
	is "$code" 0 'load schema describes existing tables'
	echo "$out" >"$WORK/existing.yaml"
	unlike "$out" s3cr 'without the password'
	load run "${target[@]}" --workers 2 --duration 1s
	is "$code" 0 'they are filled, read and updated'
	load verify "${target[@]}"
	is "$code $(query "$1" 'SELECT count(*) FROM carts JOIN customers ON id = customer_id')" '0 200' 'and hold the right rows'
}
