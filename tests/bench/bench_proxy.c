/* What applications notice of failing nodes through the proxy, and what the proxy costs, beside
 * HAProxy and a node's own port. tests/bench/proxy.py and replay.py take the measurements. */
#include "tests/bench/script.h"

#define ROWS_MAX 4
#define ROUTES 4

enum goal { NONE, AT_LEAST, AT_MOST, NEVER_ABOVE };

struct row {
	const char *suffix; /* of its name, after that of the measurement */
	const char *what, *unit;
	enum goal kind;
	double goal;
};

struct measurement {
	const char *name, *method;
	struct row rows[ROWS_MAX];
};

static const struct row routes[ROUTES] = {
	{.suffix = ""},
	{.suffix = "_haproxy", .what = "    through HAProxy"},
	{.suffix = "_direct", .what = "    with one node's address"},
	{.suffix = "_no_replay", .what = "    with --no-replay"},
};

/* clang-format off */
#define WORDPRESS(when)                                                                 \
	"three clients request pages, posts and uploads; all runs together",            \
	{{"", "WordPress, failed requests " when, "", NEVER_ABOVE, 0},                  \
	 {"_logged", "  lines in its error log", "", NEVER_ABOVE, 0},                   \
	 {"_requests", "  all requests", "", NONE, 0},                                  \
	 {"_slowest", "  the slowest request", "ms", NONE, 0}}
/* clang-format on */

static const struct measurement measurements[] = {
	{"proxy_wordpress_kill", WORDPRESS("when its node is killed")},
	{"proxy_wordpress_restart", WORDPRESS("in a rolling restart")},
	{"proxy_wordpress_upgrade", WORDPRESS("in an upgrade from 0.3.0")},
	{"proxy_kills",
	 "16 persistent connections, 2 ms between INSERTs; 30 kills of the leader",
	 {{"", "errors of autocommit INSERTs through 30 kills", "", NEVER_ABOVE, 0},
	  {"_wrong", "  rows lost or doubled", "", NEVER_ABOVE, 0},
	  {"_rows", "  rows acknowledged", "", NONE, 0}}},
	{"proxy_upgrade",
	 "20 each of idle, busy, in a transaction, with a named lock and with a temporary table; "
	 "they stay so for longer than --drain; all runs together",
	 {{"", "connections without TLS that the proxy's upgrade closes", "", NEVER_ABOVE, 0},
	  {"_connections", "  all connections", "", NONE, 0}}},
	{"proxy_pause",
	 "the longest time between two acknowledged INSERTs on any of 4 connections",
	 {{"_kill", "longest pause when the serving node is killed", "ms", NEVER_ABOVE, 300},
	  {"_freeze", "longest pause when it is frozen", "ms", NEVER_ABOVE, 3000},
	  {"_cut", "longest pause when it is cut off", "ms", NEVER_ABOVE, 3000},
	  {"_disk", "longest pause when its disk hangs", "ms", NEVER_ABOVE, 5000}}},
	{"proxy_point_select",
	 "sysbench, 16 connections to the leader, 200,000 rows, alternating runs of 1 s",
	 {{"", "linearizable point_select, relative to HAProxy", "times", AT_LEAST, 0.9},
	  {"_rate", "  through the proxy", "/s", NONE, 0},
	  {"_session", "the same with session reads", "times", AT_LEAST, 0.9},
	  {"_session_rate", "  through the proxy", "/s", NONE, 0}}},
	{"proxy_memory",
	 "resident memory, after one query on each connection; no TLS",
	 {{"", "memory of the proxy with 1,000 idle connections", "MiB", NEVER_ABOVE, 32}}},
	{"proxy_no_quorum",
	 "the front page, whatever it shows, 10 s after both followers were killed",
	 {{"", "a WordPress page without a quorum", "ms", NEVER_ABOVE, 1000}}},
	{"replay_django",
	 "8 threads, each request in a transaction on rows of its own, no retry; 30 kills each",
	 {{"_committed", "Django's errors at READ COMMITTED", "", NEVER_ABOVE, 0},
	  {"_repeatable", "Django's errors at REPEATABLE READ", "", NEVER_ABOVE, 0},
	  {"_replays", "  transactions replayed", "", NONE, 0}}},
	{"replay_tpcc",
	 "the TPC-C-like mix, 8 connections, 2 warehouses; 30 kills of the leader",
	 {{"", "open transactions that survive their node", "%", NONE, 0},
	  {"_open", "  open transactions", "", NONE, 0},
	  {"_violations", "  checks of its consistency that fail", "", NEVER_ABOVE, 0}}},
	{"replay_careless",
	 "8 connections that ignore the errors of SELECT and SET; 30 kills of the leader",
	 {{"", "half transactions of a careless application", "", NEVER_ABOVE, 0},
	  {"_ids", "  ids given twice", "", NEVER_ABOVE, 0},
	  {"_ignored", "  errors that it ignored", "", NONE, 0}}},
	{"replay_cost",
	 "sysbench read_write, 16 connections; the proxy and all nodes; 15 alternating pairs",
	 {{"", "processor time that replay adds", "%", AT_MOST, 3},
	  {"_time", "  for each transaction", "us", NONE, 0}}},
};

/* Makes a figure for each row and route. Returns their number. */
static size_t make_figures(const struct measurement *m, struct figure *ret_figures,
			   char ret_names[][64])
{
	size_t n = 0;

	for (const struct row *r = m->rows; r < m->rows + ROWS_MAX && r->what; r++) {
		for (int i = 0; i < ROUTES; i++, n++) {
			snprintf(ret_names[n], sizeof ret_names[n], "%s%s%s", m->name, r->suffix,
				 routes[i].suffix);
			ret_figures[n] = (struct figure){
				.name = ret_names[n],
				.what = i ? routes[i].what : r->what,
				.unit = r->unit,
				.method = m->method,
				.no_goal = i || r->kind == NONE,
				.goal = i ? 0 : r->goal,
				.at_most = r->kind >= AT_MOST,
				.worst_at_most = !i && r->kind == NEVER_ABOVE ? r->goal : 0,
			};
		}
	}
	return n;
}

static int measure(struct bench *b, const struct measurement *m)
{
	struct figure figures[ROWS_MAX * ROUTES];
	char names[ROWS_MAX * ROUTES][64];

	return script_measure(b, m->name, figures, make_figures(m, figures, names));
}

static int run(struct bench *b)
{
	int rc = 0;

	for (size_t i = 0; i < sizeof measurements / sizeof measurements[0] && !cli_interrupted();
	     i++) {
		const struct measurement *m = &measurements[i];
		if ((bench_wants(b, "proxy") || bench_wants(b, m->name)) && measure(b, m))
			rc = b->err.code;
	}
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_proxy"}, .runs = 5, .seconds = 5};

	return bench_main(&b, argc, argv, run);
}
