#include "agent/node/scrub.h"

#include "agent/repair/database_scrub.h"
#include "agent/wal/damage.h"
#include "common/clock.h"
#include "common/cond.h"
#include "common/log.h"
#include "common/metrics_text.h"
#include "common/thread.h"
#include "common/thread_priority.h"

#include <stdlib.h>

#define STEP_BYTES (1u << 20)
#define IDLE_US 1000000u /* how often the setting is read between passes */

/* The position of a pass; all zero at its start. */
struct scrub_pass {
	size_t source;
	bool incomplete; /* something could not be read */
	struct wal_scrub log;
	struct database_scrub databases;
};

struct scrub {
	struct service *service;
	pthread_t thread;
	pthread_mutex_t lock;
	pthread_cond_t wake;
	bool stop;

	struct scrub_pass pass;
	bool in_pass;
	uint64_t next_pass_ms;
	uint64_t rate_bytes; /* the setting, as last seen */
	atomic_uint_fast64_t read_bytes, completed_us;
};

/* Verifies about STEP_BYTES more, adds what it has read to *bytes, and sets *ret_done at the
 * source's end. It advances even if it fails. ERR_CORRUPT: it has found and reported damage. */
typedef int scrub_source(struct service *svc, struct scrub_pass *pass, uint64_t *bytes,
			 bool *ret_done, struct err *e);

static int scrub_log(struct service *svc, struct scrub_pass *pass, uint64_t *bytes, bool *ret_done,
		     struct err *e)
{
	int rc = wal_scrub(svc->wal, &pass->log, STEP_BYTES, bytes, e);

	*ret_done = pass->log.done;
	return rc;
}

static int scrub_databases(struct service *svc, struct scrub_pass *pass, uint64_t *bytes,
			   bool *ret_done, struct err *e)
{
	int rc = database_scrub_step(&pass->databases, svc, STEP_BYTES, bytes, e);

	*ret_done = pass->databases.done;
	return rc;
}

static scrub_source *const sources[] = {scrub_log, scrub_databases};

/* Returns how long to rest, in us. */
static uint64_t step(struct scrub *s)
{
	uint64_t rate_bytes = s->service->conf->scrub_bytes, bytes = 0;
	bool done = false;
	struct err e;

	if (rate_bytes != s->rate_bytes)
		s->next_pass_ms = 0;
	s->rate_bytes = rate_bytes;
	if (rate_bytes == 0 || (!s->in_pass && clock_mono_ms() < s->next_pass_ms))
		return IDLE_US;
	if (!s->in_pass) {
		s->pass = (struct scrub_pass){0};
		s->next_pass_ms = clock_mono_ms() + SCRUB_EVERY_MS;
	}
	int rc = sources[s->pass.source](s->service, &s->pass, &bytes, &done, &e);
	if (rc < 0 && rc != ERR_CORRUPT) {
		log_warn("scrub", "cannot check a file for damage: %s", e.text);
		s->pass.incomplete = true;
	}
	s->read_bytes += bytes;
	s->pass.source += done;
	s->in_pass = s->pass.source < sizeof sources / sizeof *sources;
	if (!s->in_pass && !s->pass.incomplete)
		s->completed_us = clock_wall_us();
	return bytes * 1000000 / rate_bytes;
}

static void *run(void *arg)
{
	struct scrub *s = arg;

	thread_priority_lower();
	thread_priority_lower_io();
	pthread_mutex_lock(&s->lock);
	while (!s->stop) {
		pthread_mutex_unlock(&s->lock);
		uint64_t rest_us = step(s);
		uint64_t until_us = clock_mono_us() + rest_us;
		pthread_mutex_lock(&s->lock);
		while (!s->stop && cond_wait_until_us(&s->wake, &s->lock, until_us) == 0)
			continue;
	}
	pthread_mutex_unlock(&s->lock);
	database_scrub_end(&s->pass.databases);
	return NULL;
}

static void put_metrics(void *ctx, struct buf *b)
{
	struct scrub *s = ctx;

	metrics_one(b, "drover_scrub_read_bytes_total", "counter",
		    "Bytes that were read to find damage.", (double)s->read_bytes);
	metrics_one(b, "drover_scrub_completed_timestamp_seconds", "gauge",
		    "When all files were last checked for damage; 0: not since the start.",
		    (double)s->completed_us / 1e6);
}

int scrub_start(struct scrub **ret_scrub, struct service *svc, struct err *e)
{
	struct scrub *s = calloc(1, sizeof *s);

	if (!s)
		return err_set(e, ERR_NOMEM, "no memory for the scrubber");
	s->service = svc;
	s->rate_bytes = svc->conf->scrub_bytes;
	s->next_pass_ms = clock_mono_ms() + SCRUB_DELAY_MS;
	pthread_mutex_init(&s->lock, NULL);
	cond_init_monotonic(&s->wake);
	service_add_metrics(svc, (struct metrics_source){put_metrics, s});
	*ret_scrub = s;
	return thread_spawn(&s->thread, "scrub", run, s, e);
}

void scrub_stop(struct scrub *s)
{
	pthread_mutex_lock(&s->lock);
	s->stop = true;
	pthread_cond_signal(&s->wake);
	pthread_mutex_unlock(&s->lock);
	pthread_join(s->thread, NULL);
}
