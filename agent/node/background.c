#include "agent/node/background.h"

#include "agent/base/fatal.h"
#include "agent/node/analyze.h"
#include "agent/node/compact.h"
#include "agent/node/log_repair.h"
#include "agent/node/node.h"
#include "agent/node/registration.h"
#include "agent/request/per_user/reconcile.h"
#include "agent/request/report/status.h"
#include "agent/store/hints/word_index.h"
#include "common/clock.h"
#include "common/cond.h"
#include "common/log.h"
#include "common/thread.h"
#include "common/thread_priority.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

/* Checkpoints are rare, since each writes a frequently changed page only once. But they must come
 * before SQLite's WAL grows large, since that is read completely when the file is opened. */
#define CHECKPOINT_MS 10000
#define CHECKPOINT_BYTES (256u << 20)
#define CHECKPOINT_RESTART_BYTES CHECKPOINT_BYTES
#define ROUND_US 1000000u
/* Interval for writing SQLite's WAL out to the disk while it grows. A second's worth at once would
 * stall the log's syncs. */
#define WRITE_OUT_US 20000u
#define ALONE_US 50000u /* until a recovered node has reported it is alone (registration.h) */
/* A new cluster agrees on its feature level at once, since its first tables are made soon. */
#define AGREE_US 50000u
#define AGREE_MAX_US 10000000u

struct background {
	struct node *node;
	pthread_t thread;
	bool running;
	pthread_mutex_t lock;
	pthread_cond_t wake;
	bool stop;
	uint64_t writes, reads; /* counts in the last round */
	uint64_t last_us;	/* time of the last round */
	uint64_t checkpoint_us, return_us;
	atomic_bool wanted; /* a checkpoint is requested */
	uint64_t checkpoint_ms, restart_bytes;
	struct analyze analyze;
	struct log_repair log_repair;
	struct reconcile_sweep user_shards;
};

static void publish_stats(struct node *n)
{
	struct buf b;

	if (!n->rpc || !rpc_has_subscribers(n->rpc, "stats"))
		return;
	buf_init(&b, 1u << 20);
	status_json(&n->service, STATUS_ALL, &b);
	if (buf_ok(&b))
		rpc_publish(n->rpc, "stats", buf_slice(&b));
	buf_done(&b);
}

static bool checkpoint_due(struct background *b, uint64_t now_us)
{
	if (now_us >= b->checkpoint_us + b->checkpoint_ms * 1000)
		return true;
	for (uint32_t g = 0; g < b->node->service.groups_n; g++) {
		struct store_stats s;
		store_stats(executor_store(b->node->executors.of[g]), &s);
		if (s.sqlite_wal_bytes >= CHECKPOINT_BYTES)
			return true;
	}
	return false;
}

static void checkpoint_all(struct background *b)
{
	uint64_t restart_bytes =
		b->node->executors.budget.scarce ? STORE_TRUNCATE_WALS : b->restart_bytes;
	static struct log_limit limit;
	uint64_t left_out;
	struct err e;

	for (uint32_t g = 0; g < b->node->service.groups_n; g++) {
		int rc = store_checkpoint(executor_store(b->node->executors.of[g]), restart_bytes,
					  &e);
		/* After a failed write or sync, the kernel may have dropped the unwritten pages,
		 * and the next sync would wrongly succeed. */
		if (rc == ERR_IO || rc == ERR_CORRUPT)
			agent_fatal("store", &e);
		if (rc < 0 && rc != ERR_BUSY && log_allowed(&limit, &left_out))
			log_error("store", "cannot checkpoint: %s", e.text);
	}
}

uint64_t background_step(struct background *b)
{
	struct node *n = b->node;
	uint64_t writes = atomic_load(&n->executors.writes), reads = atomic_load(&n->service.reads);
	uint64_t now_us = clock_mono_us();
	double seconds = (double)(now_us - b->last_us) / 1e6;

	if (seconds > 0) {
		n->service.writes_per_s = (double)(writes - b->writes) / seconds;
		n->service.reads_per_s = (double)(reads - b->reads) / seconds;
	}
	b->writes = writes;
	b->reads = reads;
	b->last_us = now_us;
	publish_stats(n);
	if (atomic_exchange(&b->wanted, false) || checkpoint_due(b, now_us)) {
		checkpoint_all(b);
		b->checkpoint_us = now_us;
	}
	log_repair_step(&b->log_repair, n);
	if (compact(&n->service))
		atomic_store(&b->wanted, true);
	return now_us + (n->recovered ? ALONE_US : ROUND_US);
}

void background_checkpoint(struct background *b)
{
	atomic_store(&b->wanted, true);
}

/* Checkpoints and compacts while disk space is scarce. A checkpoint that waits for a reader delays
 * clients, so a slow run is followed by a longer pause. Returns the time of the next run. */
static uint64_t return_space(struct background *b)
{
	uint64_t began_us = clock_mono_us();

	if (began_us < b->return_us)
		return b->return_us;
	checkpoint_all(b);
	compact(&b->node->service);
	uint64_t now_us = clock_mono_us(), pause_us = 3 * (now_us - began_us);
	b->return_us =
		now_us + DISK_BUDGET_STEP_MS * 1000 + (pause_us < ROUND_US ? pause_us : ROUND_US);
	return b->return_us;
}

/* When to wake next: at the next round, or sooner while a node that has just started waits for the
 * feature level to be raised. */
static uint64_t soon(const struct background *b, uint64_t begun_us, uint64_t now_us,
		     uint64_t round_us)
{
	bool agrees = features_level(b->node->service.features) < VERSION_FEATURES &&
		      now_us < begun_us + AGREE_MAX_US;

	return agrees && now_us + AGREE_US < round_us ? now_us + AGREE_US : round_us;
}

static void *run(void *arg)
{
	struct background *b = arg;
	uint64_t begun_us = clock_mono_us();
	uint64_t round_us = begun_us + (b->node->recovered ? ALONE_US : ROUND_US);
	uint64_t next_us = soon(b, begun_us, begun_us, round_us);
	uint64_t writes_until_us = 0;

	thread_priority_lower();
	pthread_mutex_lock(&b->lock);
	while (!b->stop) {
		if (cond_wait_until_us(&b->wake, &b->lock, next_us) != ETIMEDOUT)
			continue;
		pthread_mutex_unlock(&b->lock);
		if (clock_mono_us() >= round_us) {
			round_us = background_step(b);
			trust_look(b->node->service.trust, false);
			analyze_step(&b->analyze, &b->node->service);
			reconcile_sweep_step(&b->user_shards, &b->node->service);
			word_index_expire();
		}
		registration_step(b->node->registration, clock_mono_ms());
		next_us = soon(b, begun_us, clock_mono_us(), round_us);
		uint64_t return_us = b->node->executors.budget.scarce ? return_space(b) : next_us;
		next_us = return_us < next_us ? return_us : next_us;
		uint64_t now_us = clock_mono_us();
		for (uint32_t g = 0; g < b->node->service.groups_n; g++)
			if (store_write_out(executor_store(b->node->executors.of[g])))
				writes_until_us = now_us + ROUND_US;
		if (now_us < writes_until_us && now_us + WRITE_OUT_US < next_us)
			next_us = now_us + WRITE_OUT_US;
		pthread_mutex_lock(&b->lock);
	}
	pthread_mutex_unlock(&b->lock);
	return NULL;
}

int background_new(struct background **ret_background, struct node *node, struct err *e)
{
	struct background *b = calloc(1, sizeof *b);
	int rc = 0;

	if (!b)
		return err_set(e, ERR_NOMEM, "no memory for the background thread");
	b->node = node;
	b->last_us = b->checkpoint_us = clock_mono_us();
	b->checkpoint_ms = node->env.checkpoint_ms ? node->env.checkpoint_ms : CHECKPOINT_MS;
	b->restart_bytes = node->env.checkpoint_restart_bytes ? node->env.checkpoint_restart_bytes
							      : CHECKPOINT_RESTART_BYTES;
	pthread_mutex_init(&b->lock, NULL);
	cond_init_monotonic(&b->wake);
	*ret_background = b;
	return rc;
}

int background_run(struct background *b, struct err *e)
{
	b->running = thread_spawn(&b->thread, "background", run, b, e) == 0;
	return b->running ? 0 : ERR_IO;
}

void background_stop(struct background *b)
{
	pthread_mutex_lock(&b->lock);
	b->stop = true;
	pthread_cond_signal(&b->wake);
	pthread_mutex_unlock(&b->lock);
	if (b->running)
		pthread_join(b->thread, NULL);
}
