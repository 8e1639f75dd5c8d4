/* Measures schema changes of a large table, and how long they delay other writes. ROWS, if set, is
 * the table's size. */
#include "tests/bench/sysbench.h"
#include "tests/bench/table.h"

#define ROWS 2000000
#define SETTLE_MS 3000 /* writes are watched for so long after the old table has been removed */

struct change {
	const char *name, *what, *sql, *undo;
	double goal_ms; /* for the statement itself; 0: none */
};

static const struct change changes[] = {
	{"online_index", "CREATE INDEX", "CREATE INDEX by_text ON big(s)",
	 "DROP INDEX by_text ON big", 0},
	{"online_copy", "a copying ALTER TABLE",
	 "ALTER TABLE big ADD COLUMN f INT DEFAULT 1 AFTER id", "ALTER TABLE big DROP COLUMN f", 0},
	{"online_add_column", "ADD COLUMN", "ALTER TABLE big ADD COLUMN c%u INT NOT NULL DEFAULT 7",
	 NULL, 100},
};

/* Each node frees the old table or index in the background. */
static int wait_for_cleanup(struct bench *b)
{
	char text[512] = "";
	int rc = 0;

	for (uint32_t id = 1; id <= BENCH_NODES && !rc; id += text[0] == '0') {
		cli_sleep_ms(200);
		rc = table_mysql(
			sysbench_port(b, id),
			"SELECT COUNT(*) FROM sqlite_schema WHERE name LIKE 'drover_tree%'", text,
			sizeof text, &b->err);
	}
	return rc;
}

static int run_once(struct bench *b, const struct change *c, uint64_t rows, struct figure *wait,
		    struct figure *took)
{
	struct table_writers writers;
	char sql[200];
	unsigned port = 0;
	double ms = 0;
	int rc = sysbench_leader(b, &port);

	snprintf(sql, sizeof sql, c->sql, took->n);
	if (!rc)
		rc = table_writers_start(&writers, b, rows);
	if (rc)
		return rc;
	rc = table_timed(port, sql, &ms, &b->err);
	if (!rc)
		rc = wait_for_cleanup(b);
	cli_sleep_ms(SETTLE_MS);
	rc = table_writers_stop(&writers, rc, wait);
	if (!rc)
		figure_add(took, ms);
	if (!rc && c->undo)
		rc = table_timed(port, c->undo, &ms, &b->err);
	return rc ? rc : wait_for_cleanup(b);
}

static int measure(struct bench *b, const struct change *c, uint64_t rows)
{
	char names[2][64], whats[2][128];
	struct figure wait = {.name = names[0],
			      .what = whats[0],
			      .unit = "ms",
			      .goal = 250,
			      .at_most = true,
			      .method = TABLE_METHOD};
	struct figure took = {.name = names[1],
			      .what = whats[1],
			      .unit = "ms",
			      .goal = c->goal_ms,
			      .at_most = true,
			      .no_goal = c->goal_ms == 0,
			      .method = TABLE_METHOD};
	int rc = 0;

	snprintf(names[0], sizeof names[0], "%s_wait", c->name);
	snprintf(names[1], sizeof names[1], "%s", c->name);
	snprintf(whats[0], sizeof whats[0], "longest wait of a write during %s", c->what);
	snprintf(whats[1], sizeof whats[1], "%s on %.1f million rows", c->what, (double)rows / 1e6);
	for (unsigned i = 0; i < b->runs && !rc && !cli_interrupted(); i++)
		rc = run_once(b, c, rows, &wait, &took);
	if (!rc) {
		bench_tell(&took);
		bench_tell(&wait);
	}
	return rc;
}

static int run(struct bench *b)
{
	uint64_t rows = getenv("ROWS") ? strtoull(getenv("ROWS"), NULL, 10) : ROWS;
	int rc = 0;

	for (size_t i = 0; i < sizeof changes / sizeof changes[0] && !rc; i++) {
		if (!bench_wants(b, changes[i].name))
			continue;
		if (!b->testbed && !(rc = bench_open(b, 2)))
			rc = table_fill(b, rows);
		if (!rc)
			rc = measure(b, &changes[i], rows);
	}
	bench_close(b);
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_online"}, .runs = 3};

	return bench_main(&b, argc, argv, run);
}
