#!/bin/bash
# drover load --append never changes or deletes a row that was there: it adds rows, or is refused.
# Needs: mariadb
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

cd "$WORK" || exit 1
start_cluster c --nodes 1
native=$C/cluster.ini
mysql=mysql://root@127.0.0.1:$((base + 3))/main

schema() { # TABLE
	printf 'tables:\n  - name: %s\n    columns: {id: int, note: text}\n' "$1" >"$1.yaml"
}
load() { # run|worker TABLE ADDRESS FLAG...
	local how=(--metrics-output "$2/worker-1.json")
	[ "$1" = worker ] || how=(--workers 1 --listen "127.0.0.1:$((base + 10))" --results-dir "$2")
	schema "$2"
	timeout 60 "$DROVER" load "$1" --schema "$2.yaml" --source drover --connection-string "$3" \
		--row-count 40 --concurrency 1 "${how[@]}" "${@:4}"
}
make_table() { # TABLE [MORE-SQL]
	must_write "CREATE TABLE $1(id INTEGER PRIMARY KEY, note TEXT);
		INSERT INTO $1 VALUES (1, 'mine'), (2, 'mine'), (30, 'mine'); ${2:-}"
}
rows_are() { # TABLE 'OWN ALL' NAME
	sql "SELECT sum(note = 'mine') || ' ' || count(*) FROM $1"
	is "$value" "$2" "$3"
}

# --- the mixed phase ---

make_table t
for command in run worker; do
	run_is 8 "load $command refuses to update them" load $command t "$mysql" --append --duration 200ms
	like "$err" 't \(3 rows\).*--update-existing' 'and says what to do'
done
rows_are t '3 3' 'nothing was written'
run_is 0 'without --duration it appends' load worker t "$mysql" --append
run_is 8 'a finished run does not make the rows its own' load worker t "$mysql" --append --duration 200ms
rows_are t '3 40' 'the rows are unchanged'
run_is 2 '--update-existing alone is rejected' load run t "$mysql" --update-existing
run_is 0 'it allows the updates' load run t "$mysql" --append --update-existing --duration 200ms
run_is 0 'a table without rows needs no permission' load run empty "$mysql" --append --duration 200ms

make_table resumed "CREATE TRIGGER stop BEFORE INSERT ON resumed WHEN new.id = 35 BEGIN SELECT raise(ABORT, 'stop'); END"
run_is 1 'a run that appends is interrupted' load worker resumed "$native" --append --batch-size 10
must_write 'DROP TRIGGER stop'
run_is 8 'resumed with --duration it is refused' load worker resumed "$native" --batch-size 10 --duration 200ms
run_is 0 'resumed as it was it completes' load worker resumed "$native" --append --batch-size 10
rows_are resumed '3 40' 'the rows are unchanged'

# --- what the table itself does on a conflict ---

make_table touched "CREATE TRIGGER touch AFTER UPDATE OF id ON touched
	BEGIN UPDATE touched SET note = 'touched' WHERE id = new.id; END"
run_is 0 'a table with an UPDATE trigger is filled' load worker touched "$mysql" --append
rows_are touched '3 40' 'without running the trigger'

run_is 0 'a table is generated' load worker unique_notes "$native"
must_write "CREATE TABLE copy(id INTEGER PRIMARY KEY, note TEXT UNIQUE ON CONFLICT REPLACE);
	INSERT INTO copy SELECT 1000, note FROM unique_notes WHERE id = 5;
	DROP TABLE unique_notes; ALTER TABLE copy RENAME TO unique_notes"
run_is 8 'a row that conflicts with another one is refused' \
	load worker unique_notes "$native" --append --metrics-output again/worker-1.json
holds 'ON CONFLICT REPLACE deletes no row' sql_gives 1 'SELECT count(*) FROM unique_notes WHERE id = 1000'

# --- files ---

schema t
mkdir files
printf 'id,note\n1,mine\n2,mine' >files/t.csv
printf '{"id":1,"note":"mine"}' >files/t.jsonl
for format in csv jsonl; do
	append=(timeout 60 "$DROVER" load worker --schema t.yaml --source "$format" --connection-string "$WORK/files"
		--row-count 40 --append --metrics-output "$format/worker-1.json")
	before=$(cat "files/t.$format")
	run_is 8 "$format: a last line without a newline is refused" "${append[@]}"
	is "$(cat "files/t.$format")" "$before" 'and stays'
	echo >>"files/t.$format"
	run_is 0 'with the newline rows are appended' "${append[@]}"
	is "$(head -c ${#before} "files/t.$format")" "$before" 'after those that were there'
done

finish
