#!/bin/bash
# A warm workload makes SQLite compile hardly anything, whatever rules its tables have. The agent here logs
# each compilation: tests/e2e/agents/counting.c.
# Needs: mariadb pymysql sysbench e2e/droverd-counting
DROVERD=$(dirname "${DROVER:-$(dirname "$0")/../../../build/release/drover}")/e2e/droverd-counting
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../lib.sh"

m() { mariadb --no-defaults --protocol=tcp -h 127.0.0.1 -P $((base + 3)) -u root -N main -e "$1"; }
compiled() { grep -a '^compiled: ' "$C/node1/droverd.log"; }
turns() { # CHECKS SEED
	/usr/bin/python3 -B "$ROOT/tests/e2e/clients/turns.py" $((base + 3)) "${2}000" 200 "$1"
}
tpcc() { # COMMAND SEED
	sysbench --db-driver=mysql --mysql-host=127.0.0.1 --mysql-port=$((base + 3)) --mysql-user=root \
		--mysql-db=main --threads=4 --rand-seed="$2" --events=500 --time=0 "$ROOT/tests/bench/tpcc.lua" \
		--small "$1" >"$WORK/sysbench" && awk '$1 == "queries:" { print $2 }' "$WORK/sysbench"
}
# Enough statements that those which a busy node compiles once, or periodically, do not decide.
wide() { # SEED
	local id
	for id in $(seq "${1}000" "${1}199"); do
		echo "INSERT INTO wide (id, c1) VALUES ('$id', 'a$id'); UPDATE wide SET c2 = 'b$id' WHERE id = $id;"
	done >"$WORK/wide.sql"
	m "BEGIN; $(cat "$WORK/wide.sql") COMMIT" && echo 400
}
seed=0
stays_compiled() { # WHAT WORKLOAD...
	local what=$1 before n
	shift
	run_is 0 "$what: it warms up" "$@" $((++seed))
	before=$(compiled | wc -l)
	run_is 0 "$what: it runs with other values" "$@" $((++seed))
	n=$(($(compiled | wc -l) - before))
	holds "$what: $n compilations for $out statements" [ $((before > 0 && n * 10 <= out)) = 1 ]
	compiled | tail -n "$n" | sort | uniq -c | sort -rn | sed -n '1,8s/^/# /p'
}

make_cluster c --nodes 1 --mysql-defaults
must up --mysql-defaults
wait_for 60 log_has 1 'feature level [4-9]'

stamp='updated_at TIMESTAMP(6) DEFAULT CURRENT_TIMESTAMP(6) ON UPDATE CURRENT_TIMESTAMP(6)'
run_is 0 'tables are made' m "
	CREATE TABLE account (id INT PRIMARY KEY, name VARCHAR(40), total INT DEFAULT 0, $stamp);
	CREATE TABLE payment (id INT AUTO_INCREMENT PRIMARY KEY, account INT, amount INT CHECK (amount > 0), $stamp,
		FOREIGN KEY (account) REFERENCES account (id) ON DELETE CASCADE);
	CREATE TABLE audit (id INT AUTO_INCREMENT PRIMARY KEY, account INT, was INT, KEY (account));
	CREATE TRIGGER paid AFTER INSERT ON payment FOR EACH ROW
		UPDATE account SET total = total + NEW.amount WHERE id = NEW.account;
	CREATE TRIGGER audited BEFORE UPDATE ON payment FOR EACH ROW
		INSERT INTO audit (account, was) VALUES (OLD.account, OLD.amount)"
stays_compiled 'triggers and cascades' turns 1
stays_compiled 'without foreign key checks' turns 0
run_is 0 'a table is altered' m 'ALTER TABLE payment ADD note TEXT'
stays_compiled 'after a schema change' turns 1
must sql "SELECT count(*) FROM sqlite_schema WHERE sql LIKE '%drover_fires%'"
like "$out" '\b0\b' 'the stored triggers are unchanged'

body=$(seq 40 | sed "s/.*/IF NEW.c& = '' THEN SET NEW.c& = CONCAT('x', NEW.id); END IF;/")
run_is 0 'a wide table gets long triggers' m "DELIMITER //
	CREATE TABLE wide (id INT PRIMARY KEY $(seq -f ", c%g VARCHAR(20) NOT NULL DEFAULT ''" 40))//
	CREATE TRIGGER filled BEFORE INSERT ON wide FOR EACH ROW BEGIN $body END//
	CREATE TRIGGER refilled BEFORE UPDATE ON wide FOR EACH ROW BEGIN $body END"
stays_compiled 'long BEFORE triggers' wide

run_is 0 'the TPC-C-like tables are filled' tpcc prepare 1
stays_compiled 'TPC-C-like' tpcc run
run_is 0 'and they are consistent' tpcc check 1
finish
