/* Measures databases with many tables, on three nodes and on a single MariaDB server.
 *
 * tables_load, tables_load_follower and tables_load_plain load a mariadb-dump of TABLES tables
 * (2,000) in alternating runs: at the leader, at a follower, and at the leader without
 * mysql_defaults. tables_changes times single schema changes, the first query after each, and
 * queries of information_schema, among 50 tables and among TABLES_MANY (5,000). */
#include "tests/bench/agents.h"
#include "tests/bench/mariadb.h"
#include "tests/bench/node_figures.h"

#include <mariadb/mysql.h>

#define TABLES 2000
#define TABLES_FEW 50
#define TABLES_MANY 5000
#define REPEATS 7
#define MYSQL_DEFAULTS "[transactions]\nmysql_defaults = yes\n"
#define METHOD                                                                                    \
	"tables of six columns with AUTO_INCREMENT, a unique key and an index, every fifth with " \
	"a "                                                                                      \
	"foreign key; drover has three nodes, MariaDB one"

static unsigned size_of(const char *variable, unsigned otherwise)
{
	const char *set = getenv(variable);

	return set ? (unsigned)strtoul(set, NULL, 10) : otherwise;
}

/* --- clients --- */

/* Of MySQL's protocol, or else of the native one. */
struct session {
	const char *name, *what;
	MYSQL *mysql;
	struct caller *caller;
};

static int connect_to(struct bench *b, unsigned port, struct session *s)
{
	s->mysql = mysql_init(NULL);
	if (s->mysql &&
	    mysql_real_connect(s->mysql, "127.0.0.1", "root", "", "main", port, NULL, 0))
		return 0;
	return err_set(&b->err, ERR_IO, "cannot connect to port %u", port);
}

static int ask(struct bench *b, const struct session *s, const char *sql)
{
	struct client_statement st = {.text = slice_str(sql)};
	struct client_request r = {
		.namespace = "main", .statements = &st, .statements_n = 1, .timeout_ms = 60000};
	struct sql_answer answer;
	struct buf body;

	if (cli_interrupted())
		return err_set(&b->err, ERR_REFUSED, "interrupted");
	if (s->mysql && mysql_query(s->mysql, sql))
		return err_set(&b->err, ERR_SQL, "%.60s: %s", sql, mysql_error(s->mysql));
	if (s->mysql) {
		mysql_free_result(mysql_store_result(s->mysql));
		return 0;
	}
	buf_init(&body, SQL_ANSWER_BYTES_MAX);
	int rc = client_wait(s->caller, &r, &body, &answer, &b->err);
	buf_done(&body);
	return rc;
}

static int make_tables(struct bench *b, const struct session *s, unsigned from, unsigned to,
		       bool rows)
{
	char sql[768], foreign[96];
	int rc = 0;

	for (unsigned i = from; i < to && !rc; i++) {
		snprintf(foreign, sizeof foreign, ", FOREIGN KEY (parent) REFERENCES t%u (id)",
			 i - 1);
		snprintf(sql, sizeof sql,
			 "CREATE TABLE t%u (id INT AUTO_INCREMENT PRIMARY KEY, parent INT, "
			 "name VARCHAR(100) NOT NULL, price DECIMAL(10,2) NOT NULL DEFAULT 0, "
			 "note TEXT, created DATETIME NOT NULL DEFAULT CURRENT_TIMESTAMP, "
			 "UNIQUE KEY (name), KEY (parent)%s)",
			 i, i % 5 == 4 ? foreign : "");
		rc = ask(b, s, sql);
		snprintf(sql, sizeof sql,
			 "INSERT INTO t%u (id, parent, name, price, note) SELECT seq, seq, "
			 "CONCAT('name ', seq), seq / 4, MD5(seq + %u) FROM seq_1_to_10",
			 i, i);
		if (!rc && rows)
			rc = ask(b, s, sql);
	}
	return rc;
}

static int new_database(struct bench *b, const struct galera *g)
{
	char line[256], text[256];

	snprintf(line, sizeof line,
		 "mariadb " MARIADB_CLIENT
		 "%u -e 'SET foreign_key_checks = 0; DROP DATABASE IF EXISTS "
		 "main; CREATE DATABASE main CHARACTER SET utf8mb4' 2>&1",
		 g->nodes[0].sql);
	return galera_shell(line, text, sizeof text, &b->err);
}

static int find_port(struct bench *b, bool follower, unsigned *ret_port)
{
	uint32_t id = 0;
	int rc = testbed_leader(b->testbed, 30000, &id, &b->err);

	if (!rc)
		*ret_port = ntohs(
			node_address(b, follower ? id % BENCH_NODES + 1 : id, PORT_MYSQL).sin_port);
	return rc;
}

/* --- loading a dump --- */

struct variant {
	const char *name, *what, *settings;
	bool follower;
};

static const struct variant variants[] = {
	{"tables_load", "at the leader", MYSQL_DEFAULTS, false},
	{"tables_load_follower", "at a follower", MYSQL_DEFAULTS, true},
	{"tables_load_plain", "without mysql_defaults", NULL, false},
};
#define VARIANTS (sizeof variants / sizeof *variants)

static int make_dump(struct bench *b, const struct galera *g, unsigned tables)
{
	struct session s = {0};
	char line[256], text[256];
	int rc = new_database(b, g);

	if (!rc)
		rc = connect_to(b, g->nodes[0].sql, &s);
	if (!rc)
		rc = make_tables(b, &s, 0, tables, true);
	mysql_close(s.mysql);
	snprintf(line, sizeof line, "mariadb-dump " MARIADB_CLIENT "%u main 2>&1 >%s/dump.sql",
		 g->nodes[0].sql, g->dir);
	return rc ? rc : galera_shell(line, text, sizeof text, &b->err);
}

struct loaded {
	double seconds;
	char contents[128]; /* a checksum of all tables' rows */
};

static int load(struct bench *b, const struct galera *g, unsigned port, struct loaded *ret)
{
	char line[512];
	uint64_t begun_us = clock_mono_us();

	snprintf(line, sizeof line, "mariadb " MARIADB_CLIENT "%u main <%s/dump.sql 2>&1", port,
		 g->dir);
	int rc = galera_shell(line, ret->contents, sizeof ret->contents, &b->err);
	ret->seconds = (double)(clock_mono_us() - begun_us) / 1e6;
	snprintf(line, sizeof line,
		 "mariadb " MARIADB_CLIENT "%u -N -e 'SHOW TABLES' main | sort | "
		 "sed 's/.*/SELECT * FROM & ORDER BY id;/' | mariadb " MARIADB_CLIENT
		 "%u main 2>&1 | cksum",
		 port, port);
	return rc ? rc : galera_shell(line, ret->contents, sizeof ret->contents, &b->err);
}

static int peak_memory(struct bench *b, double *ret_mb)
{
	int rc = 0, pid = 0;

	*ret_mb = 0;
	for (uint32_t id = 1; id <= BENCH_NODES && !(rc = agent_pid(b, id, &pid)); id++) {
		double mb = memory_mib(pid, "VmHWM:") * 1.048576;
		*ret_mb = mb > *ret_mb ? mb : *ret_mb;
	}
	return rc;
}

/* Loads the dump into a new cluster, and then into MariaDB. */
static int load_both(struct bench *b, const struct galera *g, const struct variant *v,
		     struct loaded ret_loaded[2], double *ret_mb)
{
	unsigned port = 0;
	int rc = bench_open_with(b, 1, 0, v->settings);

	if (!rc)
		rc = find_port(b, v->follower, &port);
	if (!rc)
		rc = load(b, g, port, &ret_loaded[0]);
	if (!rc)
		rc = peak_memory(b, ret_mb);
	bench_close(b);
	if (!rc)
		rc = new_database(b, g);
	sync();
	if (!rc)
		rc = load(b, g, g->nodes[0].sql, &ret_loaded[1]);
	if (!rc && strcmp(ret_loaded[0].contents, ret_loaded[1].contents) != 0)
		rc = err_set(&b->err, ERR_CORRUPT, "the loaded tables differ");
	return rc;
}

static int compare_loads(struct bench *b, const struct galera *g, const struct variant *v,
			 unsigned tables)
{
	static const char *const suffixes[] = {"", "_drover", "_peer", "_memory"};
	char names[4][64], what[96];
	struct figure all[] = {
		{names[0], what, "x", 3, .at_most = true},
		{names[1], "  drover", "s", .at_most = true, .no_goal = true},
		{names[2], "  MariaDB", "s", .at_most = true, .no_goal = true},
		{names[3], "  peak memory of the largest agent", "MB", 250, .at_most = true},
	};

	snprintf(what, sizeof what, "loading %u tables %s, against MariaDB", tables, v->what);
	for (unsigned run = 0; run < b->runs; run++) {
		struct loaded l[2];
		double mb;
		int rc = load_both(b, g, v, l, &mb);
		if (rc)
			return rc;
		double values[] = {l[0].seconds / l[1].seconds, l[0].seconds, l[1].seconds, mb};
		for (size_t i = 0; i < 4; i++)
			figure_add(&all[i], values[i]);
	}
	for (size_t i = 0; i < 4; i++) {
		snprintf(names[i], sizeof names[i], "%s%s", v->name, suffixes[i]);
		all[i].method = METHOD;
		bench_tell(&all[i]);
	}
	return 0;
}

/* --- single changes --- */

static const struct {
	const char *name, *what, *sql;
} changes[] = {
	{"create", "CREATE TABLE", "CREATE TABLE x (id INTEGER PRIMARY KEY, a INT, b VARCHAR(20))"},
	{"index", "CREATE INDEX", "CREATE INDEX x_a ON x (a)"},
	{"alter", "ADD COLUMN", "ALTER TABLE x ADD COLUMN c INT"},
	{"drop", "DROP TABLE", "DROP TABLE x"},
	{"write", "first write after each", "UPDATE t1 SET note = 'x' WHERE id = 1"},
	{"query", "first query after each", "SELECT name FROM t0 WHERE id = 1"},
	{"show_one", "SHOW TABLES LIKE", "SHOW TABLES LIKE 't24'"},
	{"show_columns", "SHOW COLUMNS", "SHOW FULL COLUMNS FROM t24"},
	{"status", "one table's size", "SHOW TABLE STATUS LIKE 't24'"},
	{"columns", "one table's TABLES and COLUMNS",
	 "SELECT c.column_name FROM information_schema.TABLES t JOIN information_schema.COLUMNS c "
	 "ON c.table_schema = t.table_schema AND c.table_name = t.table_name "
	 "WHERE t.table_schema = 'main' AND t.table_name = 't24'"},
	{"foreign_keys", "one table's foreign keys",
	 "SELECT k.column_name, r.delete_rule FROM information_schema.KEY_COLUMN_USAGE k JOIN "
	 "information_schema.REFERENTIAL_CONSTRAINTS r ON r.constraint_name = k.constraint_name "
	 "AND "
	 "r.constraint_schema = k.table_schema WHERE k.table_schema = 'main' AND k.table_name = "
	 "'t24'"},
	{"all_columns", "all columns",
	 "SELECT table_name, column_name FROM information_schema.COLUMNS WHERE table_schema = "
	 "'main'"},
	{"all_sizes", "all sizes",
	 "SELECT SUM(data_length + index_length) FROM information_schema.TABLES WHERE table_schema "
	 "= 'main'"},
};
enum { CHANGES = 4, WRITE = CHANGES, QUERY, LISTINGS, KINDS = sizeof changes / sizeof *changes };

static int time_one(struct bench *b, const struct session *s, unsigned kind, struct figure *all)
{
	uint64_t begun_us = clock_mono_us();
	int rc = ask(b, s, changes[kind].sql);

	figure_add(&all[kind], (double)(clock_mono_us() - begun_us) / 1000);
	return rc;
}

static int time_changes(struct bench *b, const struct session *s, unsigned tables)
{
	struct figure all[KINDS] = {0};
	char name[64], what[96];
	int rc = 0;

	for (unsigned i = 0; i < REPEATS * CHANGES && !rc; i++) {
		rc = time_one(b, s, i % CHANGES, all);
		if (!rc)
			rc = time_one(b, s, WRITE, all);
		if (!rc)
			rc = time_one(b, s, QUERY, all);
	}
	unsigned kinds = s->mysql ? KINDS : LISTINGS;
	for (unsigned kind = LISTINGS; kind < kinds; kind++)
		for (unsigned i = 0; i < REPEATS && !rc; i++)
			rc = time_one(b, s, kind, all);
	for (unsigned kind = 0; kind < kinds && !rc; kind++) {
		snprintf(name, sizeof name, "tables_%u_%s_%s", tables, s->name, changes[kind].name);
		snprintf(what, sizeof what, "%u tables, %s: %s", tables, s->what,
			 changes[kind].what);
		tell_value(name, what, "ms", figure_median(&all[kind]), METHOD);
	}
	return rc;
}

static int compare_changes(struct bench *b, const struct galera *g)
{
	struct session all[] = {{.name = "leader", .what = "MySQL at the leader"},
				{.name = "follower", .what = "MySQL at a follower"},
				{.name = "peer", .what = "MariaDB"},
				{.name = "native", .what = "native"}};
	const unsigned sizes[] = {0, TABLES_FEW, size_of("TABLES_MANY", TABLES_MANY)};
	unsigned ports[3] = {0, 0, g->nodes[0].sql};
	int rc = new_database(b, g);

	if (!rc)
		rc = bench_open_with(b, 1, 0, MYSQL_DEFAULTS);
	for (int i = 0; i < 3 && !rc; i++)
		if (i == 2 || !(rc = find_port(b, i == 1, &ports[i])))
			rc = connect_to(b, ports[i], &all[i]);
	if (!rc)
		rc = caller_new(&all[3].caller, b->client, &b->err);
	for (int size = 1; size < 3 && !rc; size++) {
		for (int i = 0; i <= 2 && !rc; i += 2)
			rc = make_tables(b, &all[i], sizes[size - 1], sizes[size], false);
		for (int i = 0; i < 4 && !rc; i++)
			rc = time_changes(b, &all[i], sizes[size]);
	}
	double mb;
	if (!rc && !(rc = peak_memory(b, &mb)))
		tell_value("tables_changes_memory", "peak memory of the largest agent", "MB", mb,
			   METHOD);
	for (int i = 0; i < 3; i++)
		mysql_close(all[i].mysql);
	caller_free(all[3].caller);
	return rc;
}

static int run(struct bench *b)
{
	unsigned tables = size_of("TABLES", TABLES);
	struct galera mariadb = {0};
	bool dumped = false;
	int rc = mariadb_start(&mariadb, &b->err);

	for (const struct variant *v = variants; v < variants + VARIANTS && !rc; v++) {
		if (!bench_wants(b, v->name))
			continue;
		if (!dumped)
			rc = make_dump(b, &mariadb, tables);
		dumped = true;
		if (!rc)
			rc = compare_loads(b, &mariadb, v, tables);
	}
	if (!rc && bench_wants(b, "tables_changes"))
		rc = compare_changes(b, &mariadb);
	galera_stop(&mariadb);
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_tables"}, .runs = 3};

	return bench_main(&b, argc, argv, run);
}
