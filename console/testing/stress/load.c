#include "console/testing/stress/load.h"

#include "common/clock.h"
#include "common/cond.h"
#include "console/testing/stress/worker.h"

#include <assert.h>
#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define LOOK_US 1000	      /* interval at which the pacing thread checks parked workers */
#define LOOK_IDLE_US 20000    /* the same if there are none */
#define SILENCE_US 100000     /* a shorter wait for a success is not reported */
#define FILL_GIVE_UP_MS 30000 /* a fill fails if nothing is acknowledged for this time */
#define FILL_ROWS 500	      /* in one write of a fill, if they fit into FILL_BYTES */
#define FILL_BYTES (2u << 20)
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"

static void wait_us(struct load *l, uint64_t us)
{
	cond_wait_us(&l->change, &l->lock, us);
}

static int check_options(const struct load_options *o, struct err *e)
{
	if (o->workers == 0 || o->workers > LOAD_WORKERS_MAX)
		return err_set(e, ERR_INVALID, "the concurrency must be 1 to %d", LOAD_WORKERS_MAX);
	if (o->keys == 0 || o->keys > LEDGER_KEYS_MAX - LOAD_WORKERS_MAX)
		return err_set(e, ERR_INVALID, "the number of keys must be 1 to %d",
			       LEDGER_KEYS_MAX - LOAD_WORKERS_MAX);
	if (o->value_bytes > LOAD_VALUE_BYTES_MAX)
		return err_set(e, ERR_INVALID, "a value is limited to %u bytes",
			       LOAD_VALUE_BYTES_MAX);
	if (strlen(o->namespace) >= SQL_NAMESPACE_MAX || !isalpha((uint8_t)o->namespace[0]) ||
	    o->namespace[strspn(o->namespace, NAME_CHARACTERS)])
		return err_set(e, ERR_INVALID,
			       "a namespace name must be 1 to %d letters, digits, _ or -, starting "
			       "with a letter",
			       SQL_NAMESPACE_MAX - 1);
	return 0;
}

/* Over MySQL and HTTP a write of unknown outcome may arrive after a later one (channel.h), which it
 * must not overwrite. */
static const char *upsert_clause(const struct load_options *o)
{
	if (!o->channels)
		return "ON CONFLICT(key) DO UPDATE SET worker = ?2, n = ?3, value = ?4";
	if (o->channels->protocol == CHANNEL_HTTP)
		return "ON CONFLICT(key) DO UPDATE SET n = excluded.n, value = excluded.value "
		       "WHERE n < excluded.n";
	return "ON DUPLICATE KEY UPDATE value = IF(n < VALUES(n), VALUES(value), value), "
	       "n = GREATEST(n, VALUES(n))";
}

/* Both SQL dialects accept these. `key` is reserved in MySQL. */
static void write_statements(struct load *l)
{
	const char *p = l->prefix;

	snprintf(l->sql_write, sizeof l->sql_write,
		 "INSERT INTO %s_keys(`key`, worker, n, value) VALUES(?, ?, ?, ?) %s", p,
		 upsert_clause(&l->o));
	snprintf(l->sql_hot, sizeof l->sql_hot,
		 "UPDATE %s_hot SET count = count + 1 WHERE `key` = ?", p);
	snprintf(l->sql_read, sizeof l->sql_read, "SELECT n, value FROM %s_keys WHERE `key` = ?",
		 p);
	snprintf(l->sql_read_hot, sizeof l->sql_read_hot,
		 "SELECT count FROM %s_hot WHERE `key` = ?", p);
	snprintf(l->sql_scan, sizeof l->sql_scan,
		 "SELECT `key`, worker, n, value FROM %s_keys WHERE `key` > ? ORDER BY `key` LIMIT "
		 "?",
		 p);
	snprintf(l->sql_scan_hot, sizeof l->sql_scan_hot,
		 "SELECT `key`, count FROM %s_hot ORDER BY `key`", p);
}

int load_new(struct load **ret_load, const struct load_options *o, struct err *e)
{
	int rc = check_options(o, e);
	struct load *l;

	if (rc)
		return rc;
	l = calloc(1, sizeof *l);
	if (!l)
		return err_set(e, ERR_NOMEM, "no memory for the load");
	pthread_mutex_init(&l->lock, NULL);
	cond_init_monotonic(&l->change);
	tally_init(&l->tally);
	l->o = *o;
	snprintf(l->namespace, sizeof l->namespace, "%s", o->namespace);
	snprintf(l->prefix, sizeof l->prefix, "%s", o->prefix);
	write_statements(l);
	l->keys_each = (o->keys + o->workers - 1) / o->workers;
	l->workers = calloc(o->workers, sizeof *l->workers);
	if (!l->workers)
		rc = err_set(e, ERR_NOMEM, "no memory for %u workers", o->workers);
	if (!rc)
		rc = ledger_new(&l->ledger, load_keys(l), o->hot_keys, e);
	while (!rc && l->workers_made < o->workers) {
		uint32_t id = l->workers_made++;
		rc = worker_init(&l->workers[id], l, id, e);
	}
	if (rc) {
		load_free(l);
		return rc;
	}
	*ret_load = l;
	return 0;
}

uint64_t load_keys(const struct load *l)
{
	return l->keys_each * l->o.workers;
}

static void join(struct load *l)
{
	if (l->thread_made)
		pthread_join(l->thread, NULL);
	l->thread_made = false;
}

void load_free(struct load *l)
{
	if (!l)
		return;
	load_stop(l);
	join(l);
	for (uint32_t i = 0; i < l->workers_made; i++)
		worker_done(&l->workers[i]);
	free(l->workers);
	ledger_free(l->ledger);
	tally_done(&l->tally);
	pthread_cond_destroy(&l->change);
	pthread_mutex_destroy(&l->lock);
	free(l);
}

void load_park(struct load *l, struct stress_worker *w, uint64_t due_us)
{
	pthread_mutex_lock(&l->lock);
	w->parked = true;
	w->due_us = due_us;
	if (l->parked_n++ == 0)
		pthread_cond_broadcast(&l->change);
	pthread_mutex_unlock(&l->lock);
}

void load_worker_ended(struct load *l)
{
	pthread_mutex_lock(&l->lock);
	assert(l->active > 0);
	if (--l->active == 0) {
		l->ended_us = clock_mono_us();
		pace_abandon(&l->pace, l->ends_us, l->ended_us, tally_missed, &l->tally);
		pthread_cond_broadcast(&l->change);
	}
	pthread_mutex_unlock(&l->lock);
}

void load_violation(struct load *l, const char *fmt, ...)
{
	char text[256];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	pthread_mutex_lock(&l->lock);
	violations_add(&l->violations, "%s", text);
	pthread_mutex_unlock(&l->lock);
}

uint64_t load_violations(struct load *l)
{
	pthread_mutex_lock(&l->lock);
	uint64_t n = l->violations.count;
	pthread_mutex_unlock(&l->lock);
	return n;
}

size_t load_errors(struct load *l, struct load_error ret_errors[LOAD_ERRORS_MAX])
{
	return tally_errors(&l->tally, ret_errors);
}

/* Removes the next parked worker that is due from the list, or any at the end of the run. Call it
 * with the lock held. *from: where to continue the search. */
static struct stress_worker *unpark(struct load *l, uint32_t *from, uint64_t now_us)
{
	for (; *from < l->o.workers; (*from)++) {
		struct stress_worker *w = &l->workers[*from];
		if (w->parked && (w->due_us <= now_us || l->ends_us <= now_us)) {
			w->parked = false;
			l->parked_n--;
			return w;
		}
	}
	return NULL;
}

/* Resumes parked workers when they are due or the run ends. */
static void *pace(void *arg)
{
	struct load *l = arg;

	pthread_mutex_lock(&l->lock);
	while (l->active > 0) {
		uint64_t now_us = clock_mono_us();
		uint32_t from = 0;
		struct stress_worker *w;

		while (l->parked_n > 0 && (w = unpark(l, &from, now_us))) {
			pthread_mutex_unlock(&l->lock);
			worker_step(w);
			pthread_mutex_lock(&l->lock);
		}
		if (l->active > 0)
			wait_us(l, l->parked_n ? LOOK_US : LOOK_IDLE_US);
	}
	pthread_mutex_unlock(&l->lock);
	return NULL;
}

static void reset_counters(struct load *l)
{
	for (uint32_t i = 0; i < l->o.workers; i++) {
		struct stress_worker *w = &l->workers[i];
		tally_caller_init(&w->tally, w->id);
		w->slot_us = 0;
		w->parked = false;
	}
}

static int begin(struct load *l, struct err *e)
{
	uint32_t active = l->mix.active ? l->mix.active : l->o.workers;

	join(l);
	reset_counters(l);
	l->asking_us = 0;
	l->started_us = clock_mono_us();
	pace_start(&l->pace, l->filling ? 0 : l->mix.rate, l->started_us);
	tally_restart(&l->tally, l->started_us);
	l->ends_us = l->mix.duration_ms ? l->started_us + l->mix.duration_ms * 1000 : UINT64_MAX;
	l->ended_us = 0;
	l->active = active;
	l->parked_n = 0;
	if (pthread_create(&l->thread, NULL, pace, l)) {
		l->active = 0;
		return err_set(e, ERR_NOMEM, "cannot start a thread");
	}
	l->thread_made = true;
	for (uint32_t i = 0; i < active; i++)
		worker_step(&l->workers[i]);
	return 0;
}

int load_start(struct load *l, const struct load_mix *mix, struct err *e)
{
	int rc = 0;

	assert(l->active == 0);
	if (mix->batch == 0 || mix->batch > LOAD_BATCH_MAX)
		return err_set(e, ERR_INVALID, "a batch must have 1 to %d rows", LOAD_BATCH_MAX);
	for (uint32_t i = 0; i < l->o.workers && !rc; i++)
		rc = worker_reserve(&l->workers[i], mix->batch, e);
	if (rc)
		return rc;
	l->mix = *mix;
	if (l->mix.active > l->o.workers)
		l->mix.active = l->o.workers;
	l->filling = false;
	return begin(l, e);
}

void load_stop(struct load *l)
{
	uint64_t now_us = clock_mono_us();

	pthread_mutex_lock(&l->lock);
	if (now_us < l->ends_us)
		l->ends_us = now_us;
	pthread_cond_broadcast(&l->change);
	pthread_mutex_unlock(&l->lock);
}

bool load_wait(struct load *l, uint64_t ms)
{
	uint64_t until_us = clock_mono_us() + ms * 1000, now_us;
	bool ended;

	pthread_mutex_lock(&l->lock);
	while (l->active > 0 && (now_us = clock_mono_us()) < until_us)
		wait_us(l, until_us - now_us < 100000 ? until_us - now_us : 100000);
	ended = l->active == 0;
	pthread_mutex_unlock(&l->lock);
	if (ended)
		join(l);
	return ended;
}

int load_fill(struct load *l, bool (*interrupted)(void), struct err *e)
{
	uint32_t fit = FILL_BYTES / (l->o.value_bytes + 1),
		 batch = fit < FILL_ROWS ? fit : FILL_ROWS;
	bool broken_off = false, stuck = false;
	int rc = 0;

	for (uint32_t i = 0; i < l->o.workers && !rc; i++) {
		rc = worker_reserve(&l->workers[i], batch, e);
		l->workers[i].position = 0;
	}
	if (rc)
		return rc;
	l->mix = (struct load_mix){.batch = batch};
	l->filling = true;
	rc = begin(l, e);
	while (!rc && !load_wait(l, 100)) {
		broken_off |= interrupted && interrupted();
		stuck |= clock_mono_us() > l->tally.last_ok_us + FILL_GIVE_UP_MS * 1000ull;
		if (broken_off || stuck)
			load_stop(l);
	}
	l->filling = false;
	for (uint32_t i = 0; i < l->o.workers; i++)
		l->workers[i].position = 0;
	if (!rc && broken_off)
		rc = err_set(e, ERR_REFUSED, "interrupted while filling the table");
	if (!rc && stuck) {
		struct load_error errors[LOAD_ERRORS_MAX];
		size_t n = load_errors(l, errors);
		rc = err_set(e, n ? errors[0].code : ERR_TIMEOUT,
			     "no response for %d s while filling the table: %.300s",
			     FILL_GIVE_UP_MS / 1000, n ? errors[0].text : "");
	}
	return rc;
}

void load_counts(struct load *l, struct load_counts *ret_counts)
{
	struct load_counts c = {0};

	for (uint32_t i = 0; i < l->o.workers; i++)
		tally_sum(&l->workers[i].tally, &c);
	c.last_ok_us = l->tally.last_ok_us;
	pthread_mutex_lock(&l->lock);
	uint64_t asking_us = l->asking_us, now_us = l->ended_us ? l->ended_us : clock_mono_us();
	c.elapsed_us = now_us - l->started_us;
	c.missed = l->tally.missed;
	c.behind = pace_behind(&l->pace, now_us < l->ends_us ? now_us : l->ends_us);
	if (asking_us && now_us >= asking_us + SILENCE_US)
		c.silent_us = now_us - asking_us;
	pthread_mutex_unlock(&l->lock);
	*ret_counts = c;
}

void load_latency(struct load *l, struct hist *ret_hist)
{
	tally_latency(&l->tally, ret_hist);
}

void load_recent_latency(struct load *l, struct hist *all, struct hist *ret_recent)
{
	tally_recent(&l->tally, all, ret_recent);
}
