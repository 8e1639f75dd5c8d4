/* Measures how long other writers wait while an UPDATE of a whole table is undone, beside their
 * wait for that UPDATE itself, and what the old values in the log cost. */
#include "tests/bench/mysql_client.h"
#include "tests/bench/script.h"

#include <limits.h>

#define WRITERS 8
#define METHOD                                                                                  \
	"mysql_defaults, old values from the log; 8 MySQL clients at all nodes update another " \
	"column of random rows, 5 ms apart"

enum { UNDO_WAIT, UPDATE_WAIT, UNDO_TIME, FIGURES };

static const char *const set_up[] = {
	"CREATE TABLE accounts(id INT PRIMARY KEY, nick VARCHAR(40), n INT, KEY(nick))",
	"INSERT INTO accounts WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE "
	"i < 1000) "
	"SELECT a.i * 100 - b.i + 1, MD5(a.i * 100 - b.i), 0 FROM s a, s b WHERE b.i <= 100",
};

/* A node's ports are consecutive: peer, RPC, HTTP, MySQL. */
static unsigned port_of(const struct bench *b, uint32_t node)
{
	return conf_address_port(testbed_node(b->testbed, node)->peer) + 3u;
}

static void start_writers(const struct bench *b, struct writer *writers)
{
	for (uint32_t i = 0; i < WRITERS; i++) {
		writers[i] = (struct writer){.table = "accounts", .rows = 100000};
		writer_start(&writers[i], port_of(b, i % BENCH_NODES + 1));
	}
}

static int stop_writers(struct bench *b, struct writer *writers, struct figure *wait, int rc)
{
	uint64_t longest_us = 0;

	for (int i = 0; i < WRITERS; i++) {
		rc = writer_stop(&writers[i], rc, &b->err);
		longest_us =
			writers[i].longest_us > longest_us ? writers[i].longest_us : longest_us;
	}
	figure_add(wait, (double)longest_us / 1000);
	return rc;
}

static int search_and_undo(struct bench *b)
{
	char command[PATH_MAX + 100];

	snprintf(
		command, sizeof command,
		"\"$DROVER_COMMAND\" -c '%s' search wal table:accounts rows:100000 limit:1 -o json",
		b->testbed->cli.conf->path);
	FILE *f = popen(command, "re");
	if (!f)
		return err_sys(&b->err, ERR_IO, errno, "drover search");
	json_t *found = json_loadf(f, 0, NULL);
	pclose(f);
	const char *arguments[] = {"undo", NULL, "-d", "main", "--yes", NULL};
	int rc = json_unpack(found, "{s:[{s:s}]}", "matches", "position", &arguments[1])
			 ? err_set(&b->err, ERR_NOT_FOUND, "the search has not found the UPDATE")
			 : bench_drover_wait(b, arguments);
	json_decref(found);
	return rc;
}

static int once(struct bench *b, MYSQL *m, struct figure *figures)
{
	struct writer writers[WRITERS];
	double wrong = 0;

	start_writers(b, writers);
	int rc = ask(m, "UPDATE accounts SET nick = 'oops'", NULL, &b->err);
	if ((rc = stop_writers(b, writers, &figures[UPDATE_WAIT], rc)) ||
	    (rc = testbed_settle(b->testbed, testbed_all(b->testbed), 30000, NULL, &b->err)))
		return rc;
	start_writers(b, writers);
	uint64_t began_ms = clock_mono_ms();
	rc = stop_writers(b, writers, &figures[UNDO_WAIT], search_and_undo(b));
	figure_add(&figures[UNDO_TIME], (double)(clock_mono_ms() - began_ms) / 1000);
	if (!rc)
		rc = ask(m, "SELECT COUNT(*) FROM accounts WHERE nick <> MD5(id - 1)", &wrong,
			 &b->err);
	return rc || !wrong ? rc : err_set(&b->err, ERR_CORRUPT, "%.0f rows are wrong", wrong);
}

static int measure_cost(struct bench *b)
{
	struct figure figures[] = {
		{.name = "undo_cost", .what = "processor time that old values add to write_only"},
		{.name = "undo_cost_native", .what = "  and to native writes"},
	};

	for (int i = 0; i < 2; i++) {
		figures[i].unit = "%";
		figures[i].goal = 5;
		figures[i].at_most = true;
		figures[i].method =
			"all nodes, beside UNDO = 'OFF'; 16 clients; 15 alternating pairs";
	}
	return script_measure(b, "undo_cost", figures, 2);
}

static int run(struct bench *b)
{
	struct figure figures[FIGURES] = {
		{.name = "undo",
		 .what = "longest write while 100,000 updated rows are undone",
		 .unit = "ms",
		 .goal = 250,
		 .at_most = true,
		 .worst_at_most = 250,
		 .method = METHOD},
		{.name = "undo_update",
		 .what = "  during the UPDATE itself",
		 .unit = "ms",
		 .no_goal = true,
		 .at_most = true,
		 .method = METHOD},
		{.name = "undo_time",
		 .what = "  the search and the undo",
		 .unit = "s",
		 .no_goal = true,
		 .at_most = true,
		 .method = METHOD},
	};
	char repository[BENCH_DIRECTORY_SIZE];
	MYSQL *m = NULL;
	int rc;

	if (bench_wants(b, "undo_cost") && measure_cost(b))
		return b->err.code;
	if (!bench_wants(b, "undo"))
		return 0;
	if (!(rc = bench_open(b, 1)) && !(rc = bench_directory(repository, &b->err)) &&
	    !(rc = bench_drover_wait(
		      b, (const char *[]){"config", "set", "mysql_defaults", "yes", NULL})) &&
	    !(rc = bench_drover_wait(b, (const char *[]){"backup", "enable", repository, NULL})))
		rc = connect_to(port_of(b, 1), &m, &b->err);
	for (size_t i = 0; !rc && i < sizeof set_up / sizeof set_up[0]; i++)
		rc = ask(m, set_up[i], NULL, &b->err);
	for (unsigned i = 0; !rc && i < b->runs; i++)
		rc = once(b, m, figures);
	for (int i = 0; !rc && i < FIGURES; i++)
		bench_tell(&figures[i]);
	mysql_close(m);
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_undo"}, .runs = 5, .seconds = 6};

	return bench_main(&b, argc, argv, run);
}
