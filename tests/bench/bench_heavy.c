/* Measures how long a small statement waits while others run that would take hours. */
#include "tests/bench/bench.h"
#include "console/cli/cli.h"

#include <pthread.h>

#define HEAVY_MAX 4
#define HEAVY_MS 8000 /* longer than one run */
#define SETTINGS "[limits]\nstatement_ms = 8000\nrequest_ms = 20000\n"
#define PAUSE_US 5000 /* between two small statements */

struct beside {
	const char *name, *what, *method;
	double goal_ms;
	const char *heavy;
	unsigned heavy_n;
	const char *small;
	enum sql_mode mode;
};

static const struct beside all[] = {
	{"write_beside_update", "a small write's longest wait beside a runaway UPDATE",
	 "one row inserted at a time, 5 ms between two, into the table that an UPDATE reads which "
	 "would take hours",
	 250,
	 "UPDATE products SET price = price + (SELECT count(*) FROM orders a, orders b, orders c "
	 "WHERE a.qty + b.qty + c.qty = products.id)",
	 1, "INSERT INTO orders(qty) VALUES(1)", SQL_WRITE},
	{"read_beside_selects", "a small read's longest wait beside four runaway SELECTs",
	 "one row read at a time, 5 ms between two, from the node that runs four joins which would "
	 "take hours",
	 100,
	 "SELECT count(*) FROM orders a, orders b, orders c, orders d WHERE a.qty = b.qty + c.qty",
	 HEAVY_MAX, "SELECT qty FROM orders WHERE id = 7", SQL_READ},
};

static const char schema[] =
	"CREATE TABLE products(id INTEGER PRIMARY KEY, price INT);"
	"CREATE TABLE orders(id INTEGER PRIMARY KEY, qty INT);"
	"WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 5000) "
	"INSERT INTO products SELECT i, i FROM n;"
	"WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 5000) "
	"INSERT INTO orders SELECT i, i FROM n";

/* The heavy statements that are running. */
struct crowd {
	pthread_mutex_t lock;
	pthread_cond_t over;
	unsigned left;
	bool early; /* one of them ended before its time limit */
	struct caller *callers[HEAVY_MAX];
};

static void on_done(void *ctx, const struct sql_answer *answer)
{
	struct crowd *c = ctx;

	pthread_mutex_lock(&c->lock);
	c->early |= answer->status != ERR_TIMEOUT;
	c->left--;
	pthread_cond_signal(&c->over);
	pthread_mutex_unlock(&c->lock);
}

static struct client_request request_of(const struct beside *f, const struct client_statement *s,
					uint32_t node)
{
	return (struct client_request){
		.mode = f->mode,
		.node = f->mode == SQL_READ ? node : 0,
		.timeout_ms = 2 * HEAVY_MS,
		.statements = s,
		.statements_n = 1,
	};
}

static int crowd_start(struct crowd *c, struct bench *b, const struct beside *f, uint32_t node)
{
	struct client_statement heavy = {.text = slice_str(f->heavy)};
	struct client_request r = request_of(f, &heavy, node);
	int rc = 0;

	for (unsigned i = 0; i < f->heavy_n && !rc; i++) {
		rc = caller_new(&c->callers[i], b->client, &b->err);
		if (!rc)
			rc = client_start(c->callers[i], &r, on_done, c, &b->err);
		pthread_mutex_lock(&c->lock);
		c->left += rc == 0;
		pthread_mutex_unlock(&c->lock);
	}
	return rc;
}

static void crowd_wait(struct crowd *c)
{
	pthread_mutex_lock(&c->lock);
	while (c->left)
		pthread_cond_wait(&c->over, &c->lock);
	pthread_mutex_unlock(&c->lock);
	for (unsigned i = 0; i < HEAVY_MAX; i++)
		caller_free(c->callers[i]);
}

/* Runs small statements; *ret_us is the longest that one took. */
static int ask(struct bench *b, const struct beside *f, uint32_t node, uint64_t *ret_us)
{
	struct client_statement small = {.text = slice_str(f->small)};
	struct client_request r = request_of(f, &small, node);
	uint64_t until_us = clock_mono_us() + b->seconds * UINT64_C(1000000);
	struct caller *caller;
	struct sql_answer answer;
	struct buf body;
	int rc = caller_new(&caller, b->client, &b->err);

	buf_init(&body, 65536);
	*ret_us = 0;
	while (!rc && clock_mono_us() < until_us) {
		uint64_t began_us = clock_mono_us();
		rc = client_wait(caller, &r, &body, &answer, &b->err);
		uint64_t took_us = clock_mono_us() - began_us;
		*ret_us = took_us > *ret_us ? took_us : *ret_us;
		usleep(PAUSE_US);
	}
	buf_done(&body);
	caller_free(caller);
	return rc;
}

static int run_one(struct bench *b, const struct beside *f, uint32_t node, struct figure *figure)
{
	struct crowd crowd = {.lock = PTHREAD_MUTEX_INITIALIZER, .over = PTHREAD_COND_INITIALIZER};
	uint64_t longest_us = 0;
	int rc = crowd_start(&crowd, b, f, node);

	if (!rc)
		rc = ask(b, f, node, &longest_us);
	crowd_wait(&crowd);
	if (!rc && crowd.early)
		rc = err_set(&b->err, ERR_CORRUPT, "what was to run for ever has ended");
	if (!rc)
		figure_add(figure, (double)longest_us / 1000);
	return rc;
}

static int measure(struct bench *b, const struct beside *f)
{
	struct figure figure = {
		.name = f->name,
		.what = f->what,
		.unit = "ms",
		.goal = f->goal_ms,
		.at_most = true,
		.method = f->method,
	};
	uint32_t leader = 0;
	int rc = bench_open_with(b, 4, 0, SETTINGS);

	if (!rc)
		rc = testbed_sql(b->testbed, schema, 20000, &b->err);
	if (!rc)
		rc = testbed_leader(b->testbed, 30000, &leader, &b->err);
	for (unsigned i = 0; !rc && i < b->runs && !cli_interrupted(); i++)
		rc = run_one(b, f, leader, &figure);
	if (!rc)
		bench_tell(&figure);
	bench_close(b);
	return rc;
}

static int run(struct bench *b)
{
	int rc = 0;

	for (size_t i = 0; i < sizeof all / sizeof all[0] && !rc; i++) {
		if (bench_wants(b, all[i].name))
			rc = measure(b, &all[i]);
	}
	return rc;
}

int main(int argc, char **argv)
{
	static struct bench b = {.command = {.name = "bench_heavy"}, .runs = 5, .seconds = 5};

	return bench_main(&b, argc, argv, run);
}
