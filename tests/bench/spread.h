/* Requests for one row each from many callers at once, to random rows of random namespaces: for the
 * benchmarks of large clusters. They use tables rows(id INTEGER PRIMARY KEY, n, v) with ids from 1
 * on.
 *
 * Threads: one calls spread_run; the answers come on the client's, each caller's one at a time. */
#ifndef DROVER_TESTS_BENCH_SPREAD_H
#define DROVER_TESTS_BENCH_SPREAD_H

#include "common/hist.h"
#include "common/prng.h"
#include "tests/bench/bench.h"
#include "console/cli/cli.h"

#include <stdatomic.h>

#define SPREAD_CALLERS 32

struct spread;

struct spread_caller {
	struct spread *spread;
	struct caller *caller;
	struct prng prng;
	uint64_t asked_us;
	struct hist latency; /* µs */
	int status;	     /* of its last answer */
	char failure[200];
};

struct spread {
	unsigned namespaces; /* "ns1" and so on; 0: only "main" */
	uint64_t rows;	     /* of each table */
	bool writes;	     /* UPDATE, else SELECT */
	atomic_bool stop;
	atomic_uint running;
	struct spread_caller callers[SPREAD_CALLERS];
};

struct spread_result {
	double per_s, p50_ms, p99_ms, worst_ms;
};

static inline void spread_ask(struct spread_caller *k);

static inline void spread_answered(void *ctx, const struct sql_answer *answer)
{
	struct spread_caller *k = ctx;

	hist_add(&k->latency, clock_mono_us() - k->asked_us);
	k->status = answer->status;
	if (answer->status)
		snprintf(k->failure, sizeof k->failure, "%.*s", (int)answer->message.n,
			 (const char *)answer->message.p);
	if (answer->status || atomic_load(&k->spread->stop))
		atomic_fetch_sub(&k->spread->running, 1);
	else
		spread_ask(k);
}

static inline void spread_ask(struct spread_caller *k)
{
	struct spread *s = k->spread;
	struct value id = value_int((int64_t)(1 + prng_next(&k->prng) % s->rows));
	struct client_statement st = {
		.text = slice_str(s->writes ? "UPDATE rows SET n = n + 1 WHERE id = ?"
					    : "SELECT v FROM rows WHERE id = ?"),
		.params = &id,
		.params_n = 1,
	};
	char namespace[SQL_NAMESPACE_MAX] = "main";
	struct client_request r = {.namespace = namespace,
				   .mode = s->writes ? SQL_WRITE : SQL_READ,
				   .level = SQL_LINEARIZABLE,
				   .statements = &st,
				   .statements_n = 1,
				   .timeout_ms = 30000};
	struct err e;

	if (s->namespaces)
		snprintf(namespace, sizeof namespace, "ns%u",
			 1 + prng_below(&k->prng, s->namespaces));
	k->asked_us = clock_mono_us();
	k->status = client_start(k->caller, &r, spread_answered, k, &e);
	if (k->status) {
		snprintf(k->failure, sizeof k->failure, "%.199s", e.text);
		atomic_fetch_sub(&s->running, 1);
	}
}

/* Asks for so long and waits for the last answers. Any failed request is an error. */
static inline int spread_run(struct bench *b, struct spread *s, uint64_t ms,
			     struct spread_result *ret_result)
{
	static struct hist all;
	uint64_t begun_us = clock_mono_us();
	int rc = 0;

	hist_clear(&all);
	atomic_store(&s->stop, false);
	for (unsigned i = 0; i < SPREAD_CALLERS && !rc; i++) {
		struct spread_caller *k = &s->callers[i];
		*k = (struct spread_caller){.spread = s, .prng = {begun_us + i}};
		rc = caller_new(&k->caller, b->client, &b->err);
		if (rc)
			break;
		atomic_fetch_add(&s->running, 1);
		spread_ask(k);
	}
	while (!rc && clock_mono_us() - begun_us < ms * 1000 && !cli_interrupted())
		cli_sleep_ms(10);
	double seconds = (double)(clock_mono_us() - begun_us) / 1e6;
	atomic_store(&s->stop, true);
	while (atomic_load(&s->running) > 0)
		cli_sleep_ms(1);
	for (unsigned i = 0; i < SPREAD_CALLERS && s->callers[i].caller; i++) {
		struct spread_caller *k = &s->callers[i];
		hist_merge(&all, &k->latency);
		caller_free(k->caller);
		k->caller = NULL;
		if (!rc && k->status)
			rc = err_set(&b->err, k->status, "%s", k->failure);
	}
	if (!rc && cli_interrupted())
		rc = err_set(&b->err, ERR_REFUSED, "interrupted");
	*ret_result = (struct spread_result){
		(double)all.count / seconds, (double)hist_percentile(&all, 50) / 1000,
		(double)hist_percentile(&all, 99) / 1000, (double)all.max / 1000};
	return rc;
}

#endif
