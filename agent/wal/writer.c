#include "agent/wal/writer.h"

#include "agent/wal/wal_state.h"
#include "common/clock.h"
#include "common/cond.h"
#include "common/strand.h"
#include "common/thread.h"
#include "common/thread_priority.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define FULL_RETRY_S 1
#define IDLE_US 200000 /* idle time after which the log records that its last batch is synced */

struct wal_writer {
	struct wal *wal;
	void (*on_synced)(void *ctx, const struct wal_synced *rows, size_t n);
	void (*on_failed)(void *ctx, const struct err *e);
	void *ctx;

	struct strand appends;
	atomic_bool kicked; /* since the last sync */
	uint64_t vouch_us;  /* 0: the log has recorded that its last batch is synced */

	pthread_t reserve_thread;
	pthread_mutex_t lock;
	pthread_mutex_t telling; /* one callback at a time, none after a reported failure */
	pthread_cond_t reserve_wake;
	atomic_bool failed;
	bool reserve_wanted;
	bool stop_reserve; /* set when nothing is appended any more */
};

static void fail(struct wal_writer *wr, const struct err *e)
{
	pthread_mutex_lock(&wr->telling);
	if (!atomic_exchange(&wr->failed, true))
		wr->on_failed(wr->ctx, e);
	pthread_mutex_unlock(&wr->telling);
}

static void tell_synced(struct wal_writer *wr, const struct wal_synced *rows, size_t n)
{
	pthread_mutex_lock(&wr->telling);
	if (!atomic_load(&wr->failed))
		wr->on_synced(wr->ctx, rows, n);
	pthread_mutex_unlock(&wr->telling);
}

void wal_writer_kick(struct wal_writer *wr)
{
	atomic_store(&wr->kicked, true);
	strand_call(&wr->appends);
}

static void want_reserve(struct wal_writer *wr)
{
	pthread_mutex_lock(&wr->lock);
	wr->reserve_wanted = true;
	pthread_cond_signal(&wr->reserve_wake);
	pthread_mutex_unlock(&wr->lock);
}

/* Makes durable what was staged. Returns when to call it again, in us. */
static uint64_t append(void *ctx)
{
	struct wal_writer *wr = ctx;
	struct wal_synced rows[WAL_GROUPS_MAX];
	struct err e;
	size_t n = 0;
	int rc = 0;

	if (atomic_load(&wr->failed))
		return UINT64_MAX;
	/* Cleared before wal_sync takes the staged changes, so that later kicks count again. */
	if (atomic_exchange(&wr->kicked, false)) {
		rc = wal_sync(wr->wal, rows, &n, &e);
		wr->vouch_us = rc == 0 ? clock_mono_us() + IDLE_US : 0;
	} else if (wr->vouch_us != 0 && clock_mono_us() >= wr->vouch_us) {
		rc = wal_vouch(wr->wal, false, &e);
		wr->vouch_us = 0;
	}
	/* The reserve thread handles a full disk and kicks when there is room. */
	if (rc && rc != ERR_DISK_FULL) {
		fail(wr, &e);
		return UINT64_MAX;
	}
	if (n > 0)
		tell_synced(wr, rows, n);
	if (wal_wants_prepare(wr->wal))
		want_reserve(wr);
	return wr->vouch_us != 0 ? wr->vouch_us : UINT64_MAX;
}

/* Waits until there is something to do; false at the end. */
static bool wait_wanted(struct wal_writer *wr, bool full)
{
	struct timespec when;
	int timed_out = 0;

	clock_gettime(CLOCK_MONOTONIC, &when);
	when.tv_sec += FULL_RETRY_S;
	pthread_mutex_lock(&wr->lock);
	while (!wr->stop_reserve && !timed_out && (full || !wr->reserve_wanted)) {
		if (full)
			timed_out = pthread_cond_timedwait(&wr->reserve_wake, &wr->lock, &when);
		else
			pthread_cond_wait(&wr->reserve_wake, &wr->lock);
	}
	wr->reserve_wanted = false;
	bool go = !wr->stop_reserve;
	pthread_mutex_unlock(&wr->lock);
	return go && !atomic_load(&wr->failed);
}

static void *reserve_main(void *arg)
{
	struct wal_writer *wr = arg;
	bool full = false;

	thread_priority_lower();
	while (wait_wanted(wr, full)) {
		struct err e;
		int rc = wal_prepare(wr->wal, &e);
		if (rc == 0 && full)
			wal_writer_kick(wr);
		full = rc == ERR_DISK_FULL;
		if (rc && rc != ERR_DISK_FULL && rc != ERR_CLOSED) {
			fail(wr, &e);
			break;
		}
	}
	return NULL;
}

static void stop_reserve(struct wal_writer *wr)
{
	pthread_mutex_lock(&wr->lock);
	wr->stop_reserve = true;
	pthread_cond_signal(&wr->reserve_wake);
	pthread_mutex_unlock(&wr->lock);
	pthread_join(wr->reserve_thread, NULL);
}

static int start_threads(struct wal_writer *wr, struct err *e)
{
	int sys = thread_start(&wr->reserve_thread, "wal-reserve", reserve_main, wr);
	if (sys)
		return err_sys(e, ERR_IO, sys, "cannot start the log's threads");
	int rc = strand_start(&wr->appends, "wal-append", e);
	if (rc < 0)
		stop_reserve(wr);
	return rc;
}

static void writer_free(struct wal_writer *wr)
{
	strand_done(&wr->appends);
	pthread_cond_destroy(&wr->reserve_wake);
	pthread_mutex_destroy(&wr->telling);
	pthread_mutex_destroy(&wr->lock);
	free(wr);
}

int wal_writer_start(struct wal_writer **ret_writer, struct wal *w,
		     void (*on_synced)(void *ctx, const struct wal_synced *rows, size_t n),
		     void (*on_failed)(void *ctx, const struct err *e), void *ctx, struct err *e)
{
	struct wal_writer *wr = calloc(1, sizeof *wr);

	if (!wr)
		return err_set(e, ERR_NOMEM, "no memory for the log's writer");
	wr->wal = w;
	wr->on_synced = on_synced;
	wr->on_failed = on_failed;
	wr->ctx = ctx;
	/* Changes staged before the start count as a kick, and the first spare is needed now. */
	wr->kicked = true;
	wr->reserve_wanted = wal_wants_prepare(w);
	strand_init(&wr->appends, append, wr, false);
	wr->appends.syncs = true;
	cond_init_monotonic(&wr->reserve_wake);
	pthread_mutex_init(&wr->lock, NULL);
	pthread_mutex_init(&wr->telling, NULL);
	int rc = start_threads(wr, e);
	if (rc) {
		writer_free(wr);
		return rc;
	}
	*ret_writer = wr;
	return 0;
}

void wal_writer_stop(struct wal_writer *wr)
{
	if (!wr)
		return;
	strand_stop(&wr->appends);
	atomic_store(&wr->kicked, true);
	append(wr);
	/* Stop the reserve thread only now: the last sync may have needed the segment that it was
	 * creating. */
	atomic_store(&wr->wal->quitting, true);
	stop_reserve(wr);
	atomic_store(&wr->wal->quitting, false);
	writer_free(wr);
}
