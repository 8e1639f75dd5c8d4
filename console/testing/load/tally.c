#include "console/testing/load/tally.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void tally_init(struct load_tally *t)
{
	memset(t, 0, sizeof *t);
	pthread_mutex_init(&t->lock, NULL);
	for (int i = 0; i < TALLY_STRIPES; i++)
		pthread_mutex_init(&t->stripes[i].lock, NULL);
}

void tally_done(struct load_tally *t)
{
	for (int i = 0; i < TALLY_STRIPES; i++)
		pthread_mutex_destroy(&t->stripes[i].lock);
	pthread_mutex_destroy(&t->lock);
}

void tally_restart(struct load_tally *t, uint64_t now_us)
{
	atomic_store(&t->last_ok_us, now_us);
	atomic_store(&t->missed, 0);
	for (int i = 0; i < TALLY_STRIPES; i++) {
		pthread_mutex_lock(&t->stripes[i].lock);
		hist_clear(&t->stripes[i].hist);
		t->stripes[i].recent_max = 0;
		pthread_mutex_unlock(&t->stripes[i].lock);
	}
}

void tally_caller_init(struct tally_caller *c, unsigned id)
{
	memset(c, 0, sizeof *c);
	c->stripe = id % TALLY_STRIPES;
}

static void add(_Atomic uint64_t *counter, uint64_t n)
{
	atomic_store_explicit(counter, atomic_load_explicit(counter, memory_order_relaxed) + n,
			      memory_order_relaxed);
}

static void add_latency(struct tally_stripe *s, uint64_t us, uint64_t n)
{
	pthread_mutex_lock(&s->lock);
	hist_add_many(&s->hist, us, n);
	if (us > s->recent_max)
		s->recent_max = us;
	pthread_mutex_unlock(&s->lock);
}

void tally_add(struct load_tally *t, struct tally_caller *c, const struct tally_op *op,
	       uint64_t now_us)
{
	if (op->again) {
		add(&c->retries, 1);
	} else {
		add_latency(&t->stripes[c->stripe], op->latency_us, 1);
		add(&c->latency_us_sum, op->latency_us);
		add(op->reading ? &c->reads : &c->writes, 1);
	}
	add(op->status ? &c->failed : &c->ok, 1);
	if (op->status == ERR_UNKNOWN_OUTCOME)
		add(&c->unknown, 1);
	if (op->status == ERR_CONFLICT)
		add(&c->conflicts, 1);
	if (op->bytes)
		add(&c->bytes, op->bytes);
	if (op->status == 0 && !op->reading) {
		add(&c->rows, op->rows);
		atomic_store_explicit(&t->last_ok_us, now_us, memory_order_relaxed);
	}
}

void tally_missed(void *tally, uint64_t waited_us, uint64_t n)
{
	struct load_tally *t = tally;

	add_latency(&t->stripes[0], waited_us, n);
	atomic_fetch_add(&t->missed, n);
}

void tally_error(struct load_tally *t, int code, struct slice text)
{
	size_t i = 0;

	pthread_mutex_lock(&t->lock);
	while (i < t->errors_n && t->errors[i].code != code)
		i++;
	if (i < LOAD_ERRORS_MAX) {
		struct load_error *error = &t->errors[i];
		if (i == t->errors_n)
			t->errors_n++;
		error->code = code;
		error->count++;
		snprintf(error->text, sizeof error->text, "%.*s", (int)text.n,
			 text.n ? (const char *)text.p : "");
	}
	pthread_mutex_unlock(&t->lock);
}

void tally_sum(const struct tally_caller *c, struct load_counts *counts)
{
	uint64_t ok = c->ok, failed = c->failed;

	counts->ok += ok;
	counts->failed += failed;
	counts->ops += ok + failed;
	counts->unknown += c->unknown;
	counts->conflicts += c->conflicts;
	counts->reads += c->reads;
	counts->writes += c->writes;
	counts->rows += c->rows;
	counts->bytes += c->bytes;
	counts->retries += c->retries;
	counts->latency_us_sum += c->latency_us_sum;
}

void tally_latency(struct load_tally *t, struct hist *ret_hist)
{
	hist_clear(ret_hist);
	for (int i = 0; i < TALLY_STRIPES; i++) {
		pthread_mutex_lock(&t->stripes[i].lock);
		hist_merge(ret_hist, &t->stripes[i].hist);
		pthread_mutex_unlock(&t->stripes[i].lock);
	}
}

void tally_recent(struct load_tally *t, struct hist *all, struct hist *ret_recent)
{
	uint64_t max = 0;

	hist_clear(ret_recent);
	for (int i = 0; i < TALLY_STRIPES; i++) {
		struct tally_stripe *s = &t->stripes[i];
		pthread_mutex_lock(&s->lock);
		hist_merge(ret_recent, &s->hist);
		if (s->recent_max > max)
			max = s->recent_max;
		s->recent_max = 0;
		pthread_mutex_unlock(&s->lock);
	}
	struct hist now = *ret_recent;
	for (unsigned i = 0; i < HIST_BUCKETS; i++)
		ret_recent->buckets[i] -= all->buckets[i];
	ret_recent->count -= all->count;
	ret_recent->sum -= all->sum;
	ret_recent->max = max;
	/* The exact minimum is not known: take that of the first bucket. */
	ret_recent->min = 0;
	if (ret_recent->count > 1)
		ret_recent->min = hist_percentile(ret_recent, 1e-9);
	else
		ret_recent->min = max;
	*all = now;
}

static int by_count(const void *a, const void *b)
{
	const struct load_error *x = a, *y = b;

	return x->count > y->count ? -1 : x->count < y->count;
}

size_t tally_errors(struct load_tally *t, struct load_error ret_errors[LOAD_ERRORS_MAX])
{
	pthread_mutex_lock(&t->lock);
	size_t n = t->errors_n;
	memcpy(ret_errors, t->errors, n * sizeof *ret_errors);
	pthread_mutex_unlock(&t->lock);
	if (n)
		qsort(ret_errors, n, sizeof *ret_errors, by_count);
	return n;
}

size_t tally_take_errors(struct load_tally *t, struct load_error ret_errors[LOAD_ERRORS_MAX])
{
	pthread_mutex_lock(&t->lock);
	size_t n = t->errors_n;
	memcpy(ret_errors, t->errors, n * sizeof *ret_errors);
	memset(t->errors, 0, n * sizeof t->errors[0]);
	t->errors_n = 0;
	pthread_mutex_unlock(&t->lock);
	return n;
}
