#!/bin/bash
# Writes that run in several steps, row by row or in stored functions, are atomic, take locks and replicate
# like any other. Their results are compared with MySQL's in mysql_fuzz.t and mysql_results.t.
# Needs: mariadb pymysql
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

start_cluster c --nodes 3 --replicas 1
for node in 1 2 3; do
	wait_for 60 log_has "$node" 'feature level [3-9]'
done
ports=($((base + 4 * $(leader) - 1)) $((base + 4 * $(follower) - 1)))
m() { mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P "${ports[0]}" -u root -N main -e "$1" 2>&1 | xargs; }

passes() { # CASE
	run /usr/bin/python3 -B "$ROOT/tests/e2e/store/isolation/each_row.py" "$1" "${ports[@]}"
	if [ "$code" = 0 ]; then pass "${1//_/ }"; else fail "${1//_/ }" "$out" "$err"; fi
}

passes a_counter_in_a_trigger_gives_each_number_once
passes a_counter_in_a_function_gives_each_number_once
passes a_function_that_is_killed_leaves_nothing
passes a_handler_in_a_function_does_not_hide_a_deadlock
passes it_waits_for_a_locked_row_and_undoes_the_earlier_ones
passes a_conflict_with_an_uncommitted_row_waits
passes many_rows_keep_their_order
passes a_key_without_triggers_moves_in_any_order

is "$(m 'CREATE TABLE parent (id INT PRIMARY KEY); CREATE TABLE gone (id INT);
	CREATE TABLE child (id INT, FOREIGN KEY (id) REFERENCES parent (id) ON DELETE CASCADE);
	CREATE TRIGGER child_gone AFTER DELETE ON child FOR EACH ROW INSERT INTO gone VALUES (OLD.id);
	INSERT INTO parent VALUES (1), (2), (3), (4); INSERT INTO child SELECT * FROM parent;
	DELETE FROM parent WHERE id = 1; SELECT COUNT(*) FROM gone')" 0 'a cascade fires no trigger'
must_write 'DELETE FROM child WHERE id = 2'
must_write 'ALTER TABLE child RENAME TO kid'
is "$(m 'DELETE FROM kid WHERE id = 3; SELECT * FROM gone')" '2 3' \
	'a native DELETE fires it, and so does one after a native rename'

is "$(m 'CREATE TRIGGER slow BEFORE UPDATE ON large FOR EACH ROW
	SET NEW.place = NEW.place + 0 * (SELECT SUM(id % 2) FROM large_log)')" '' 'a trigger takes milliseconds for each row'
must config set statement_ms=500
like "$(m 'UPDATE large SET place = place + 1 ORDER BY place DESC')" 'longer than 500 ms' 'all rows share one time limit'
is "$(m 'SELECT MAX(place) FROM large')" 20000 'and none has changed'
verify_ok 'the nodes hold the same'
finish
