/* Bulk work with mysql_defaults: the processor time of loading a dump, of a long transaction with
 * triggers and of CREATE INDEX, each beside a peer; and how long a very large transaction delays
 * other writers. */
#include "tests/bench/contenders.h"
#include "tests/bench/mysql_client.h"

#define INSERTS 130000
#define TEXT_COLUMNS 20
#define INDEX_ROWS 1000000
#define LARGE_MIB 1024
#define STATEMENT_MIB 4
#define ROW_BYTES 1024u
#define MIB_ROWS ((1u << 20) / ROW_BYTES)

/* The table n, with the numbers from 0 to 99,999. */
#define NUMBERS_N 100000
#define NUMBERS                                                                                  \
	"CREATE TABLE d (i INT); INSERT INTO d VALUES (0),(1),(2),(3),(4),(5),(6),(7),(8),(9); " \
	"CREATE TABLE n (i INT PRIMARY KEY); INSERT INTO n SELECT a.i + 10 * b.i + 100 * c.i + " \
	"1000 * e.i + 10000 * f.i AS i FROM d a, d b, d c, d e, d f ORDER BY 1;"

/* Each run creates the database `bulk` and executes two SQL files in it. */
enum script { SETUP, MEASURED, SCRIPTS };

struct scripts {
	char paths[SCRIPTS][BENCH_DIRECTORY_SIZE + 16];
	FILE *files[SCRIPTS];
};

struct task {
	const char *name, *what, *method;
	double goal;
	enum contender_kind peer;
	bool single_node;
	bool mean_of_nodes; /* instead of the time of the client's node */
	int (*write)(const struct contender *peer, const struct scripts *s);
	const char *count; /* a query for the number of rows that were processed */
};

static int write_dump(const struct contender *peer, const struct scripts *s)
{
	const struct sysbench tpcc = {"tests/bench/tpcc.lua", 1, 0};
	char line[256], text[512];
	int rc = contender_sql(peer, "ALTER DATABASE main CHARACTER SET utf8mb4");

	if (!rc)
		rc = sysbench_call(&tpcc, peer->port, "prepare", NULL, &peer->bench->err);
	snprintf(line, sizeof line, "mariadb-dump " MARIADB_CLIENT "%u main 2>&1 >%s", peer->port,
		 s->paths[MEASURED]);
	return rc ? rc : galera_shell(line, text, sizeof text, &peer->bench->err);
}

static int write_inserts(const struct contender *peer, const struct scripts *s)
{
	FILE *f = s->files[SETUP];

	(void)peer;
	fputs("CREATE TABLE item (id BIGINT UNSIGNED PRIMARY KEY, parent BIGINT UNSIGNED", f);
	for (unsigned c = 0; c < TEXT_COLUMNS; c++)
		fprintf(f, ", c%u VARCHAR(255) NOT NULL DEFAULT ''", c);
	fputs(", KEY (parent), FOREIGN KEY (parent) REFERENCES item (id) ON DELETE CASCADE);\n"
	      "CREATE TABLE changelog (id BIGINT UNSIGNED AUTO_INCREMENT PRIMARY KEY, "
	      "item BIGINT UNSIGNED NOT NULL, clock INT NOT NULL);\n"
	      "CREATE TRIGGER capitalize BEFORE INSERT ON item FOR EACH ROW "
	      "SET NEW.c1 = UPPER(NEW.c0);\n"
	      "CREATE TRIGGER record AFTER INSERT ON item FOR EACH ROW "
	      "INSERT INTO changelog (item, clock) VALUES (NEW.id, UNIX_TIMESTAMP());\n",
	      f);
	f = s->files[MEASURED];
	fputs("BEGIN;\n", f);
	for (unsigned id = 1, n = bench_scaled(INSERTS); id <= n; id++) {
		fprintf(f, "INSERT INTO item VALUES (%u, %u", id, (id + 1) / 2);
		for (unsigned c = 0; c < TEXT_COLUMNS; c++)
			fprintf(f, ", 'v%u %u'", c, id);
		fputs(");\n", f);
	}
	fputs("COMMIT;\n", f);
	return 0;
}

static int write_index(const struct contender *peer, const struct scripts *s)
{
	(void)peer;
	fputs(NUMBERS "CREATE TABLE big (id INT PRIMARY KEY, k INT UNSIGNED, s VARCHAR(60));\n",
	      s->files[SETUP]);
	for (unsigned at = 0, n = bench_scaled(INDEX_ROWS); at < n; at += NUMBERS_N)
		fprintf(s->files[SETUP],
			"INSERT INTO big SELECT i, CRC32(i), SHA1(i) "
			"FROM (SELECT i + %u AS i FROM n WHERE i < %u) c;\n",
			at, n - at);
	fputs("CREATE INDEX by_text ON big (s);\n", s->files[MEASURED]);
	return 0;
}

#define METHOD "; mysql_defaults, utf8mb4, alternating runs, including the next 10 s"

static const struct task tasks[] = {
	{"dump_load", "loading a dump, processor time per row",
	 "mariadb-dump of the TPC-C-like tables; the leader or first of three nodes" METHOD, 0.7,
	 GALERA, .write = write_dump,
	 .count =
		 "USE bulk; SELECT (SELECT COUNT(*) FROM customer) + (SELECT COUNT(*) FROM item) + "
		 "(SELECT COUNT(*) FROM stock) + (SELECT COUNT(*) FROM orders) + "
		 "(SELECT COUNT(*) FROM new_order) + (SELECT COUNT(*) FROM order_line)"},
	{"trigger_inserts", "INSERTs with triggers, processor time",
	 "one node; one transaction of 130,000 single-row INSERTs into a table with 22 columns, a "
	 "foreign key, a BEFORE trigger that sets a column and an AFTER trigger that inserts a "
	 "row" METHOD,
	 1.5, MYSQL_SERVER, .single_node = true, .write = write_inserts,
	 .count = "SELECT COUNT(*) FROM bulk.changelog"},
	{"index_cpu", "CREATE INDEX on text, processor time per node",
	 "a million rows with 40 random characters in the default collation; the mean of three "
	 "nodes against one MariaDB" METHOD,
	 3, MARIADB, .mean_of_nodes = true, .write = write_index,
	 .count = "SELECT COUNT(*) FROM bulk.big FORCE INDEX (by_text) WHERE s > ''"},
};

static int write_scripts(const struct task *t, struct contender *peer, struct scripts *s)
{
	struct err *e = &peer->bench->err;
	char dir[BENCH_DIRECTORY_SIZE];
	int rc = bench_directory(dir, e);

	for (int i = 0; i < SCRIPTS && !rc; i++) {
		snprintf(s->paths[i], sizeof s->paths[i], "%s/%d.sql", dir, i);
		if (!(s->files[i] = fopen(s->paths[i], "we")))
			rc = err_sys(e, ERR_IO, errno, "%s", s->paths[i]);
	}
	if (!rc && !(rc = contender_enter(peer)))
		rc = t->write(peer, s);
	for (int i = 0; i < SCRIPTS; i++)
		if (s->files[i] && fclose(s->files[i]) && !rc)
			rc = err_sys(e, ERR_IO, errno, "%s", s->paths[i]);
	return rc ? rc : contender_leave(peer);
}

static int execute(const struct contender *c, const char *path)
{
	char line[256], text[512];

	snprintf(line, sizeof line,
		 "mariadb " MARIADB_CLIENT "%u --skip-ssl --default-character-set=utf8mb4 "
		 "--skip-print-query-on-error bulk <%s 2>&1",
		 c->port, path);
	int rc = galera_shell(line, text, sizeof text, &c->bench->err);
	processes_rest(contender_s, c, bench_scaled(AGENTS_CHECKPOINT_MS));
	return rc;
}

static double used_s(const struct task *t, const struct contender *c)
{
	return t->mean_of_nodes ? contender_s(c) / c->nodes : process_s(c->pids[c->first]);
}

static int run_task(const struct task *t, struct contender *c, const struct scripts *s,
		    double *ret_s, double *ret_rows)
{
	int rc = contender_enter(c);

	if (!rc)
		rc = contender_sql(c, "CREATE DATABASE bulk CHARACTER SET utf8mb4");
	if (!rc)
		rc = execute(c, s->paths[SETUP]);
	double before_s = used_s(t, c);
	if (rc || (rc = execute(c, s->paths[MEASURED])))
		return rc;
	*ret_s = used_s(t, c) - before_s;
	rc = mariadb_query(c->port, t->count, ret_rows, &c->bench->err);
	if (!rc)
		rc = contender_sql(c, "DROP DATABASE bulk");
	return rc ? rc : contender_leave(c);
}

static int compare(struct bench *b, const struct task *t)
{
	struct comparison cpu = {t->name, t->what, "us/row", t->method, t->goal, .at_most = true};
	struct contender both[2] = {{DROVER, .bench = b}, {t->peer, .bench = b}};
	struct scripts s = {0};
	int rc = write_scripts(t, &both[1], &s);

	b->single_node = t->single_node;
	if (!rc)
		rc = bench_open_with(b, 1, 0, BENCH_MYSQL_DEFAULTS);
	b->single_node = false;
	for (unsigned run = 0; run < b->runs && !rc; run++) {
		double cpu_s = 0, rows[2] = {0};
		for (unsigned turn = 0; turn < 2 && !rc; turn++) {
			unsigned i = comparison_turn(run, turn, 2);
			if (!(rc = run_task(t, &both[i], &s, &cpu_s, &rows[i])))
				comparison_add(&cpu, i, contender_side(&both[i]),
					       cpu_s * 1e6 / rows[i]);
		}
		if (!rc && (rows[0] != rows[1] || rows[0] == 0))
			rc = err_set(&b->err, ERR_CORRUPT,
				     "%s: drover has %.0f rows, the peer %.0f", t->name, rows[0],
				     rows[1]);
	}
	if (!rc)
		comparison_print(&cpu);
	contender_done(&both[0]);
	contender_done(&both[1]);
	return rc;
}

static int insert_mib(MYSQL *mysql, unsigned from, unsigned to, struct err *e)
{
	char sql[256];

	snprintf(sql, sizeof sql,
		 "INSERT INTO big SELECT a.i * %u + b.i, REPEAT(MD5(a.i * %u + b.i), %u) FROM n a "
		 "STRAIGHT_JOIN n b WHERE a.i >= %u AND a.i < %u AND b.i < %u",
		 MIB_ROWS, MIB_ROWS, ROW_BYTES / 32, from, to, MIB_ROWS);
	return ask(mysql, sql, NULL, e);
}

static int insert_in_transaction(MYSQL *mysql, unsigned mib, struct err *e)
{
	int rc = ask(mysql, "BEGIN", NULL, e);

	for (unsigned at = 0; at < mib && !rc; at += STATEMENT_MIB)
		rc = insert_mib(mysql, at, at + STATEMENT_MIB < mib ? at + STATEMENT_MIB : mib, e);
	return rc ? rc : ask(mysql, "COMMIT", NULL, e);
}

/* Inserts the rows into a new cluster, beside a writer to another table. */
static int longest_wait(struct bench *b, bool in_transaction, double *ret_ms)
{
	struct writer other = {.table = "small", .rows = 1};
	unsigned port = 0, mib = bench_scaled(LARGE_MIB);
	MYSQL *mysql = NULL;
	double rows = 0;
	int rc = bench_open_with(b, 1, 0, BENCH_MYSQL_DEFAULTS);

	if (!rc && !(rc = sysbench_leader(b, &port)))
		rc = mariadb_query(port,
				   "USE main; " NUMBERS
				   "CREATE TABLE big (id INT PRIMARY KEY, s TEXT); "
				   "CREATE TABLE small (id INT PRIMARY KEY, n INT); "
				   "INSERT INTO small VALUES (1, 0)",
				   NULL, &b->err);
	if (rc || (rc = connect_to(port, &mysql, &b->err)))
		goto out;
	agents_rest(b, 0);
	writer_start(&other, port);
	rc = in_transaction ? insert_in_transaction(mysql, mib, &b->err)
			    : insert_mib(mysql, 0, mib, &b->err);
	if (!rc)
		rc = ask(mysql, "SELECT COUNT(*) FROM big", &rows, &b->err);
	if (!rc && rows != (double)mib * MIB_ROWS)
		rc = err_set(&b->err, ERR_CORRUPT, "the table has %.0f rows instead of %u", rows,
			     mib * MIB_ROWS);
	cli_sleep_ms(bench_scaled(AGENTS_CHECKPOINT_MS));
	rc = writer_stop(&other, rc, &b->err);
	*ret_ms = (double)other.longest_us / 1000;
out:
	mysql_close(mysql);
	bench_close(b);
	return rc;
}

static int large_transaction(struct bench *b)
{
	static const struct side sides[] = {{"wait", "the transaction"},
					    {"single_wait", "a single write"}};
	struct comparison wait = {
		.name = "large_transaction",
		.what = "longest wait beside a 1 GiB transaction",
		.unit = "ms",
		.method = "rows of 1 KiB are inserted by a transaction of 4 MiB statements, or by "
			  "one "
			  "statement, in alternating runs on new clusters; another client updates "
			  "a row "
			  "of another table every 5 ms, until 10 s after the commit",
		.goal = 1,
		.at_most = true,
	};

	for (unsigned run = 0; run < b->runs; run++) {
		for (unsigned turn = 0; turn < 2; turn++) {
			unsigned i = comparison_turn(run, turn, 2);
			double ms = 0;
			int rc = longest_wait(b, i == 0, &ms);
			if (rc)
				return rc;
			comparison_add(&wait, i, &sides[i], ms);
		}
	}
	comparison_print(&wait);
	return 0;
}

static int run(struct bench *b)
{
	int rc = 0;

	for (size_t i = 0; i < sizeof tasks / sizeof *tasks && !rc; i++)
		if (bench_wants(b, tasks[i].name))
			rc = compare(b, &tasks[i]);
	return rc || !bench_wants(b, "large_transaction") ? rc : large_transaction(b);
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_bulk"}, .runs = 3};

	return bench_main(&b, argc, argv, run);
}
