/* Measures schema changes and large statements on a large table, how long they delay other writes,
 * and whether disk space returns. drover has three nodes and MariaDB one; their runs alternate.
 * ROWS, if set, is the table's size. */
#include "tests/bench/agents.h"
#include "tests/bench/mariadb.h"
#include "tests/bench/mysql_client.h"
#include "tests/bench/node_figures.h"

#include <inttypes.h>
#include <math.h>

#define ROWS 2000000
#define FIRST_ROWS 1000
#define BATCH_ROWS 128000
#define SETTLE_MS 3000 /* writes are watched for so long after the old table has been removed */
#define SPACE_MS 60000
#define METHOD                                                                                   \
	"rows of an integer key, an indexed random integer and 40 random characters; two MySQL " \
	"clients update one row every 5 ms, one in that table and one in another"

struct server {
	const char *name;
	unsigned port;
	MYSQL *mysql;
};

enum { DROVER, MARIADB, SERVERS };

/* The index comes last, which is quicker. */
static int fill(struct bench *b, MYSQL *mysql, uint64_t rows)
{
	static const char *const first[] = {
		"CREATE TABLE big(id INT PRIMARY KEY, k INT UNSIGNED, s VARCHAR(60), n INT)",
		"CREATE TABLE small(id INT PRIMARY KEY, n INT)", "INSERT INTO small VALUES (1, 0)",
		"INSERT INTO big WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c "
		"WHERE i < 1000) SELECT i, CRC32(i), SHA1(i), 0 FROM c"};
	char sql[300];
	int rc = 0;

	for (size_t i = 0; i < sizeof first / sizeof *first && !rc; i++)
		rc = ask(mysql, first[i], NULL, &b->err);
	for (uint64_t done = FIRST_ROWS, n; done < rows && !rc; done += n) {
		n = done < BATCH_ROWS ? done : BATCH_ROWS;
		n = n < rows - done ? n : rows - done;
		snprintf(sql, sizeof sql,
			 "INSERT INTO big SELECT i, CRC32(i), SHA1(i), 0 FROM (SELECT id + %" PRIu64
			 " AS i FROM big WHERE id <= %" PRIu64 ") c",
			 done, n);
		rc = ask(mysql, sql, NULL, &b->err);
	}
	return rc ? rc : ask(mysql, "CREATE INDEX by_number ON big(k)", NULL, &b->err);
}

/* --- small writes --- */

static void start_writers(struct writer *two, unsigned port, uint64_t rows)
{
	two[0] = (struct writer){.table = "big", .rows = rows};
	two[1] = (struct writer){.table = "small", .rows = 1};
	writer_start(&two[0], port);
	writer_start(&two[1], port);
}

/* Unless `rc` is an error, adds the longest wait to the figure. */
static int stop_writers(struct bench *b, struct writer *two, int rc, struct figure *wait)
{
	rc = writer_stop(&two[0], rc, &b->err);
	rc = writer_stop(&two[1], rc, &b->err);
	if (!rc)
		figure_add(wait, fmax((double)two[0].longest_us, (double)two[1].longest_us) / 1000);
	return rc;
}

/* --- statements --- */

struct change {
	const char *name, *what, *sql, *undo;
	double goal_ms, wait_goal_ms; /* 0: none */
};

static const struct change changes[] = {
	{"online_index", "CREATE INDEX", "CREATE INDEX by_text ON big(s)",
	 "DROP INDEX by_text ON big", 0, 250},
	{"online_copy", "a copying ALTER TABLE",
	 "ALTER TABLE big ADD COLUMN f INT DEFAULT 1 AFTER id, FORCE",
	 "ALTER TABLE big DROP COLUMN f", 0, 250},
	{"online_add_column", "ADD COLUMN", "ALTER TABLE big ADD COLUMN c%u INT NOT NULL DEFAULT 7",
	 NULL, 100, 250},
	{"large_update", "an UPDATE of all rows", "UPDATE big SET n = n + 1000000", NULL, 0, 0},
};

static unsigned port_of(struct bench *b, uint32_t id)
{
	return ntohs(node_address(b, id, PORT_MYSQL).sin_port);
}

/* Each node catches up, and frees the old table or index in the background. */
static int wait_for_nodes(struct bench *b)
{
	int rc = 0;

	for (uint32_t id = 1; id <= BENCH_NODES && !rc; id++) {
		MYSQL *mysql;
		double left = 1;
		rc = connect_to(port_of(b, id), &mysql, &b->err);
		if (!rc)
			rc = ask(mysql, "SET drover_read_consistency = 'linearizable'", NULL,
				 &b->err);
		for (int failed = 0; !rc && left > 0; cli_sleep_ms(200)) {
			rc = ask(
				mysql,
				"SELECT COUNT(*) FROM sqlite_schema WHERE name LIKE 'drover_tree%'",
				&left, &b->err);
			if (rc && ++failed < 30) /* it has timed out */
				rc = 0;
		}
		mysql_close(mysql);
	}
	return rc;
}

static int run_once(struct bench *b, const struct server *s, bool is_drover, const struct change *c,
		    uint64_t rows, struct figure *took, struct figure *wait)
{
	struct writer writers[2];
	char sql[200];

	snprintf(sql, sizeof sql, c->sql, took->n);
	start_writers(writers, s->port, rows);
	uint64_t began_us = clock_mono_us();
	int rc = ask(s->mysql, sql, NULL, &b->err);
	figure_add(took, (double)(clock_mono_us() - began_us) / 1000);
	if (!rc && is_drover)
		rc = wait_for_nodes(b);
	cli_sleep_ms(SETTLE_MS);
	rc = stop_writers(b, writers, rc, wait);
	if (!rc && c->undo)
		rc = ask(s->mysql, c->undo, NULL, &b->err);
	return rc || !is_drover ? rc : wait_for_nodes(b);
}

struct named_figure {
	struct figure f;
	char name[64], what[128];
};

static void describe(struct named_figure *n, const struct change *c, const struct server *s,
		     uint64_t rows, bool wait, double goal_ms)
{
	snprintf(n->name, sizeof n->name, "%s%s_%s", c->name, wait ? "_wait" : "", s->name);
	snprintf(n->what, sizeof n->what, "%s%s, %.1f million rows, %s",
		 wait ? "longest wait of a write during " : "", c->what, (double)rows / 1e6,
		 s->name);
	n->f = (struct figure){.name = n->name,
			       .what = n->what,
			       .unit = "ms",
			       .goal = goal_ms,
			       .at_most = true,
			       .no_goal = goal_ms == 0,
			       .method = METHOD};
}

static int measure(struct bench *b, const struct server *servers, const struct change *c,
		   uint64_t rows)
{
	struct named_figure took[SERVERS] = {0}, wait[SERVERS] = {0};
	int rc = 0;

	for (int s = 0; s < SERVERS; s++) {
		describe(&took[s], c, &servers[s], rows, false, s == DROVER ? c->goal_ms : 0);
		describe(&wait[s], c, &servers[s], rows, true, s == DROVER ? c->wait_goal_ms : 0);
	}
	for (unsigned i = 0; i < b->runs * SERVERS && !rc; i++) {
		unsigned s = i % SERVERS;
		rc = run_once(b, &servers[s], s == DROVER, c, rows, &took[s].f, &wait[s].f);
	}
	for (int s = 0; s < SERVERS && !rc; s++) {
		bench_tell(&took[s].f);
		bench_tell(&wait[s].f);
	}
	return rc;
}

/* --- disk space --- */

/* Of the node with the most, without its log. */
static int disk_bytes(struct bench *b, double *ret_bytes)
{
	char line[CONF_PATH_MAX + 64], text[256];
	int rc = 0;

	*ret_bytes = 0;
	for (uint32_t id = 1; id <= BENCH_NODES && !rc; id++) {
		snprintf(line, sizeof line, "du -scB1 %s/data/group-* | tail -n 1",
			 testbed_node(b->testbed, id)->dir);
		rc = galera_shell(line, text, sizeof text, &b->err);
		*ret_bytes = fmax(*ret_bytes, atof(text));
	}
	return rc;
}

/* The live data are what the rows' and keys' pages hold, after VACUUM. */
static int measure_space(struct bench *b, const struct server *s, uint64_t rows)
{
	static const struct change c = {"space", "a DELETE of nine rows in ten", NULL, NULL, 0, 0};
	struct figure use = {
		.name = "space_use",
		.what = "disk use 60 s after deleting nine rows in ten, against the live data",
		.unit = "x",
		.goal = 1.5,
		.at_most = true,
		.method = METHOD};
	struct named_figure took = {0}, wait = {0};
	struct writer writers[2];
	double bytes = 0, pages = 0;

	describe(&took, &c, s, rows, false, 0);
	describe(&wait, &(struct change){.name = "space", .what = "the next 60 s"}, s, rows, true,
		 0);
	uint64_t began_us = clock_mono_us();
	int rc = ask(s->mysql, "DELETE FROM big WHERE id % 10", NULL, &b->err);
	figure_add(&took.f, (double)(clock_mono_us() - began_us) / 1000);
	uint64_t until_ms = clock_mono_ms() + SPACE_MS;
	if (!rc)
		rc = ask(s->mysql, "UPDATE small SET n = n + 1", NULL, &b->err);
	start_writers(writers, s->port, rows);
	while (!rc && clock_mono_ms() < until_ms && !cli_interrupted())
		cli_sleep_ms(100);
	if (!rc)
		rc = disk_bytes(b, &bytes);
	rc = stop_writers(b, writers, rc, &wait.f);
	if (!rc)
		rc = ask(s->mysql, "OPTIMIZE TABLE big", NULL, &b->err);
	if (!rc)
		rc = ask(s->mysql, "PRAGMA page_count", &pages, &b->err);
	if (rc)
		return rc;
	figure_add(&use, bytes / (pages * 4096));
	bench_tell(&took.f);
	bench_tell(&wait.f);
	bench_tell(&use);
	return 0;
}

static int open_servers(struct bench *b, struct galera *g, struct server *servers, uint64_t rows)
{
	char line[256], text[256];
	uint32_t leader = 0;

	if (bench_open(b, 2) || testbed_leader(b->testbed, 30000, &leader, &b->err) ||
	    mariadb_start(g, &b->err))
		return b->err.code;
	servers[DROVER].port = port_of(b, leader);
	servers[MARIADB].port = g->nodes[0].sql;
	snprintf(line, sizeof line, "mariadb " MARIADB_CLIENT "%u -e 'CREATE DATABASE main' 2>&1",
		 g->nodes[0].sql);
	int rc = galera_shell(line, text, sizeof text, &b->err);
	for (struct server *s = servers; s < servers + SERVERS && !rc; s++)
		if (!(rc = connect_to(s->port, &s->mysql, &b->err)))
			rc = fill(b, s->mysql, rows);
	return rc ? rc : wait_for_nodes(b);
}

static int run(struct bench *b)
{
	uint64_t rows = getenv("ROWS") ? strtoull(getenv("ROWS"), NULL, 10) : ROWS;
	struct server servers[SERVERS] = {{.name = "drover"}, {.name = "mariadb"}};
	struct galera g = {0};
	int rc = open_servers(b, &g, servers, rows);

	for (size_t i = 0; i < sizeof changes / sizeof changes[0] && !rc; i++)
		if (bench_wants(b, changes[i].name))
			rc = measure(b, servers, &changes[i], rows);
	if (!rc && bench_wants(b, "space"))
		rc = measure_space(b, &servers[DROVER], rows);
	for (int s = 0; s < SERVERS; s++)
		mysql_close(servers[s].mysql);
	galera_stop(&g);
	bench_close(b);
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_online"}, .runs = 3};

	return bench_main(&b, argc, argv, run);
}
