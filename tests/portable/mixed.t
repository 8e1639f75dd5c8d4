#!/bin/bash
# Clusters whose nodes were built for different systems, with TLS between them. scripts/portable runs this:
# DROVER is this machine's program, OTHER_PROGRAMS the directory with the other drover and droverd, and
# OTHER_ROOT the directory below which their libraries are.
# shellcheck source=tests/e2e/lib.sh
. "$(dirname "$0")/../e2e/lib.sh"

# From now on the nodes whose ids match run the other system's agent.
use_other_for() { # PATTERN
	export DROVER_AGENT=$WORK/droverd
	cat >"$DROVER_AGENT" <<-END
		#!/bin/bash
		[[ "\$* \$PWD/" = */node$1/* ]] && exec ${OTHER_PROGRAMS@Q}/droverd "\$@"
		exec ${DROVERD@Q} "\$@"
	END
	chmod +x "$DROVER_AGENT"
}

other_drover() {
	DROVER=$OTHER_PROGRAMS/drover d "$@"
}

system_of() { # NODE
	if grep -F "$OTHER_ROOT/" "/proc/$(pid_of "$1")/maps" | grep -q libsqlite3; then
		echo other
	else
		echo this
	fi
}

# Schema changes and rows whose stored form could depend on the version of SQLite or on the processor.
write_all_kinds() { # SUFFIX
	run_is 0 'it takes schema changes and writes' d sql -e "
		CREATE TABLE t$1(id INTEGER PRIMARY KEY AUTOINCREMENT, r REAL, s TEXT, j TEXT, g AS (length(s)) STORED);
		CREATE INDEX i$1 ON t$1(lower(s), r);
		CREATE TABLE w$1(k TEXT PRIMARY KEY, v) WITHOUT ROWID;
		CREATE VIRTUAL TABLE f$1 USING fts5(s);
		CREATE VIRTUAL TABLE g$1 USING fts4(s);
		INSERT INTO g$1(g$1) VALUES('automerge=2');
		WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 500)
			INSERT INTO t$1(r, s, j) SELECT i / 7.0, 'Größe ' || hex(randomblob(200)), json_array(i, i / 3.0) FROM n;
		INSERT INTO w$1 SELECT s, r FROM t$1;
		INSERT INTO f$1 SELECT s FROM t$1;
		INSERT INTO g$1 SELECT s FROM t$1;
		ALTER TABLE t$1 ADD COLUMN added DEFAULT 0.1;
		ALTER TABLE t$1 RENAME COLUMN j TO doc;
		UPDATE t$1 SET r = r * 1e100 WHERE id % 3 = 0;
		DELETE FROM w$1 WHERE v < 10;
		ANALYZE"
}

use_other_for '[13]'
start_cluster c --nodes 3 --tls
is "$(system_of 1) $(system_of 2) $(system_of 3)" 'other this other' 'the nodes run on both systems'
for node in 1 2; do
	holds "node $node encrypts its links" log_has $node 'links are encrypted'
	run_is 0 "node $node leads" d transfer $node
	write_all_kinds $node
	is "$(leader)" $node 'and was still the leader afterwards'
	must_write "CREATE TABLE v$node AS SELECT sqlite_version() AS v; SELECT v FROM v$node"
	diag "it has SQLite $value"
	holds "it finds the text that node 1 indexed" sql_gives 500 "SELECT count(*) FROM f1 WHERE f1 MATCH 'Größe'"
	run_is 0 "it takes a write from the other system's drover" other_drover sql -e \
		'UPDATE t1 SET added = added + 1; DELETE FROM f1 WHERE rowid > 500; INSERT INTO g1 SELECT s FROM t1'
	verify_ok 'all nodes hold the same data'
done

run_is 0 "the other system's drover renews a certificate" other_drover cert renew 2
run_is 0 'the node restarts with it' d restart 2 --yes
holds 'and the cluster is healthy' wait_health healthy
run_is 0 'the cluster stops' d stop all --yes

export TMPDIR=$WORK
run_is 0 'drover check passes with the other system in the majority' "$DROVER" check --tls --entries 5000
use_other_for '[24]'
run_is 0 'and with it in the minority' "$DROVER" check --tls --entries 5000
run_is 0 'and with faults' "$DROVER" check --tls --faults 1 --duration 20s

finish
