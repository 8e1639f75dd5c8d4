#include "agent/chunks/care.h"

#include "agent/chunks/reclaim.h"
#include "agent/request/base/service.h"
#include "common/clock.h"
#include "common/cond.h"
#include "common/log.h"
#include "common/thread.h"
#include "common/thread_priority.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DOUBTS_MAX 256
#define VOLUMES_MAX 4096
#define LOOKS 6 /* comparisons run every LOOKS * files_away_s, collections every files_away_s */
#define REST 20 /* an early comparison waits this multiple of the last one's duration */
#define TRASH_MS 60000
#define AGAIN_MS 1000 /* after a failure */

/* A volume on the disk that no namespace has. */
struct orphan {
	uint64_t volume;
	uint64_t since_ms;
};

struct chunk_care {
	struct service *service;
	struct chunk_dir *directory;
	struct chunk_asker asker;
	struct tidy tidy;
	struct reclaim reclaim;
	uint64_t away_ms;
	uint64_t collect_ms, compare_ms, trash_ms; /* when they are due */
	uint64_t rested_ms;			   /* no early comparison before this time */
	uint64_t recount_ms; /* between comparisons while copies are damaged */
	atomic_bool compare_wanted;
	struct orphan orphans[VOLUMES_MAX];
	size_t orphans_n;
	atomic_uint_fast64_t bad;
	pthread_mutex_t lock; /* guards the doubts */
	pthread_cond_t doubted;
	struct chunk_id doubts[DOUBTS_MAX];
	size_t doubts_n;
};

/* false: the list is full. */
static bool add_doubt(struct chunk_care *c, const struct chunk_id *id)
{
	size_t i = 0;

	pthread_mutex_lock(&c->lock);
	while (i < c->doubts_n && memcmp(&c->doubts[i], id, sizeof *id) != 0)
		i++;
	if (i == c->doubts_n && i < DOUBTS_MAX)
		c->doubts[c->doubts_n++] = *id;
	pthread_cond_signal(&c->doubted);
	pthread_mutex_unlock(&c->lock);
	return i < DOUBTS_MAX;
}

void chunk_care_doubt(struct chunk_care *c, const struct chunk_id *id)
{
	add_doubt(c, id);
}

void chunk_care_compare(struct chunk_care *c)
{
	atomic_store(&c->compare_wanted, true);
}

/* Makes a task due by `when_ms`, but does not move it into the pause after the last comparison. */
static void hasten(const struct chunk_care *c, uint64_t *due_ms, uint64_t when_ms)
{
	if (when_ms < c->rested_ms)
		when_ms = c->rested_ms;
	if (when_ms < *due_ms)
		*due_ms = when_ms;
}

uint64_t chunk_care_bad(struct chunk_care *c)
{
	return atomic_load(&c->bad);
}

int chunk_care_reclaim(struct chunk_care *c, const struct chunk_request *r, struct err *e)
{
	int rc = reclaim_request(&c->reclaim, r, e);

	pthread_cond_signal(&c->doubted);
	return rc;
}

/* --- copies in doubt --- */

static int resolve_doubts(struct chunk_care *c, struct err *e)
{
	struct chunk_id ids[DOUBTS_MAX];
	uint32_t length;

	pthread_mutex_lock(&c->lock);
	size_t n = c->doubts_n;
	memcpy(ids, c->doubts, n * sizeof *ids);
	c->doubts_n = 0;
	pthread_mutex_unlock(&c->lock);
	int rc = n ? chunk_owners_find(&c->tidy.owners, &c->asker, e) : 0;
	c->tidy.bad = 0;
	for (size_t i = 0; i < n; i++) {
		if (rc == 0)
			rc = tidy_check(&c->tidy, &ids[i], &length, e);
		if (rc < 0)
			chunk_care_doubt(c, &ids[i]);
	}
	/* A comparison counts the damaged copies, and drops those that have been replaced. */
	if (c->tidy.bad > 0) {
		c->recount_ms = AGAIN_MS;
		hasten(c, &c->compare_ms, 0);
	}
	return rc;
}

/* --- collection --- */

/* Whether the volume has belonged to no namespace for long enough that its chunks may go. */
static bool is_forgotten(struct chunk_care *c, uint64_t volume, uint64_t now_ms)
{
	size_t i = 0, at = 0;
	bool owned = chunk_owners_next(&c->tidy.owners, volume, &at) != NULL;

	while (i < c->orphans_n && c->orphans[i].volume != volume)
		i++;
	if (owned || !c->tidy.owners.all) {
		if (i < c->orphans_n)
			c->orphans[i] = c->orphans[--c->orphans_n];
		return false;
	}
	if (i == c->orphans_n && i < VOLUMES_MAX)
		c->orphans[c->orphans_n++] = (struct orphan){volume, now_ms};
	/* A disk that is short of space keeps no trash, so a restore is given more time. */
	uint64_t wait_ms = chunk_dir_is_short(c->directory) ? LOOKS * c->away_ms : c->away_ms;
	return i < VOLUMES_MAX && now_ms - c->orphans[i].since_ms >= wait_ms;
}

static int collect_volume(struct chunk_care *c, uint64_t volume, uint64_t now_ms, struct err *e)
{
	size_t at = 0;
	bool owned = chunk_owners_next(&c->tidy.owners, volume, &at) != NULL;

	if (is_forgotten(c, volume, now_ms))
		return tidy_forgotten(&c->tidy, volume, e);
	/* A namespace that did not respond may be another owner. */
	return owned && c->tidy.owners.all ? tidy_volume(&c->tidy, volume, e) : 0;
}

static int collect(struct chunk_care *c, struct err *e)
{
	uint64_t *volumes = calloc(VOLUMES_MAX, sizeof *volumes);
	uint64_t before = c->tidy.removed;
	size_t n = 0;

	if (!volumes)
		return err_set(e, ERR_NOMEM, "no memory to scan the chunks");
	int rc = chunk_dir_volumes(c->directory, volumes, VOLUMES_MAX, &n, e);
	if (rc == 0 && n > 0)
		rc = chunk_owners_find(&c->tidy.owners, &c->asker, e);
	for (size_t i = 0; i < n && rc == 0; i++)
		rc = collect_volume(c, volumes[i], clock_mono_ms(), e);
	free(volumes);
	if (c->tidy.removed > before)
		log_info("files", "moved %llu unreferenced chunks to the trash",
			 (unsigned long long)(c->tidy.removed - before));
	return rc;
}

/* --- comparison --- */

static int compare(struct chunk_care *c, struct err *e)
{
	struct tidy *t = &c->tidy;
	uint64_t begun_ms = clock_mono_ms();
	int rc = chunk_owners_find(&t->owners, &c->asker, e);

	t->absent = t->extra = t->bad = 0;
	for (size_t i = 0; i < t->owners.n && rc == 0; i++)
		rc = tidy_owner(t, &t->owners.list[i], e);
	uint64_t now_ms = clock_mono_ms();
	c->rested_ms = now_ms + (rc == 0 ? REST * (now_ms - begun_ms) : 0);
	if (rc == 0)
		atomic_store(&c->bad, t->bad);
	if (t->bad > 0) {
		hasten(c, &c->compare_ms, now_ms + c->recount_ms);
		c->recount_ms = 2 * c->recount_ms < c->away_ms ? 2 * c->recount_ms : c->away_ms;
	}
	if (t->absent > 0)
		log_warn("files",
			 "%llu chunks are missing from this node's disk and will be copied from "
			 "other nodes",
			 (unsigned long long)t->absent);
	if (t->extra > 0)
		log_info("files", "dropped %llu copies that were replaced on other nodes",
			 (unsigned long long)t->extra);
	return rc;
}

/* --- the round --- */

static int empty_trash(struct chunk_care *c, struct err *e)
{
	bool more;
	int rc = chunk_dir_empty_trash(c->directory, clock_mono_ms(), &more, e);

	if (rc == 0 && more)
		c->trash_ms = 0;
	return rc;
}

static int reclaim(struct chunk_care *c, struct err *e)
{
	return reclaim_step(&c->reclaim, &c->tidy, e);
}

/* Does the duty if it is due, and again after `every_ms`, or soon if it failed. */
static void do_duty(struct chunk_care *c, int (*duty)(struct chunk_care *c, struct err *e),
		    uint64_t *due_ms, uint64_t every_ms)
{
	static struct log_limit limit;
	uint64_t left_out, now_ms = clock_mono_ms();
	struct err e = {0};

	if (now_ms < *due_ms)
		return;
	*due_ms = now_ms + every_ms;
	int rc = duty(c, &e);
	if (rc == 0 || atomic_load(c->service->stopping))
		return;
	*due_ms = clock_mono_ms() + AGAIN_MS;
	if (log_allowed_every(&limit, 60000, &left_out))
		log_warn("files", "chunk maintenance failed on this node: %s", e.text);
}

static void wait_for_doubts(struct chunk_care *c, uint64_t due_ms)
{
	pthread_mutex_lock(&c->lock);
	if (c->doubts_n == 0 || clock_mono_ms() < due_ms)
		cond_wait_us(&c->doubted, &c->lock, 500000);
	pthread_mutex_unlock(&c->lock);
}

static void *run(void *arg)
{
	struct chunk_care *c = arg;
	uint64_t doubts_ms = 0, reclaim_ms = 0;

	thread_priority_lower();
	for (unsigned part = 0; part < CHUNK_DIR_PARTS; part++)
		chunk_dir_count(c->directory, part, NULL);
	for (; !atomic_load(c->service->stopping); wait_for_doubts(c, doubts_ms)) {
		if (atomic_exchange(&c->compare_wanted, false)) {
			hasten(c, &c->compare_ms, 0);
			hasten(c, &c->collect_ms, 0);
		}
		const struct service_backup *backup = atomic_load(&c->service->backup);
		chunk_dir_hold(c->directory, backup ? backup->lag_ms(backup->ctx) : 0);
		do_duty(c, resolve_doubts, &doubts_ms, 0);
		do_duty(c, compare, &c->compare_ms, LOOKS * c->away_ms);
		do_duty(c, collect, &c->collect_ms, c->away_ms);
		do_duty(c, reclaim, &reclaim_ms, 0);
		do_duty(c, empty_trash, &c->trash_ms, TRASH_MS);
	}
	return NULL;
}

/* --- checking all copies --- */

static void doubt_waiting(void *ctx, const struct chunk_id *id)
{
	while (!add_doubt(ctx, id))
		usleep(AGAIN_MS * 1000);
}

/* Checks one part and queues its damaged copies. Advances *part unless it must be read again. */
static int scrub(struct chunk_care *c, unsigned *part, struct err *e)
{
	int rc = tidy_scrub(c->directory, *part, c->service->conf->files_heal_bytes, doubt_waiting,
			    c, e);

	/* Only the metadata know which copies are in a directory that cannot be listed. */
	if (rc < 0)
		chunk_care_compare(c);
	if (rc < 0 && rc != ERR_CORRUPT)
		return rc;
	int marked = chunk_dir_checked(c->directory, *part, rc ? NULL : e);
	*part = (*part + 1) % CHUNK_DIR_PARTS;
	return rc ? rc : marked;
}

static void *run_scrub(void *arg)
{
	struct chunk_care *c = arg;
	uint64_t part_s = c->service->conf->files_scrub_days * UINT64_C(86400) / CHUNK_DIR_PARTS;
	unsigned part = 0;
	struct err e;

	thread_priority_lower();
	chunk_dir_next_part(c->directory, &part, NULL);
	/* Wait only briefly before the first part, so that frequent restarts do not starve it. */
	for (sleep(c->service->conf->files_away_s);; sleep((unsigned)part_s)) {
		if (scrub(c, &part, &e) < 0)
			log_warn("files", "cannot check all chunks on this node: %s", e.text);
	}
	return NULL;
}

static int start_thread(void *(*body)(void *arg), struct chunk_care *c, const char *name,
			struct err *e)
{
	return thread_spawn(NULL, name, body, c, e);
}

int chunk_care_run(struct chunk_care **ret_care, struct service *service,
		   struct chunk_cluster *cluster, struct chunk_dir *directory, struct err *e)
{
	struct chunk_care *c = calloc(1, sizeof *c);

	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for chunk maintenance");
	c->service = service;
	c->directory = directory;
	c->away_ms = (uint64_t)service->conf->files_away_s * 1000;
	c->collect_ms = clock_mono_ms() + c->away_ms;
	c->recount_ms = AGAIN_MS;
	pthread_mutex_init(&c->lock, NULL);
	cond_init_monotonic(&c->doubted);
	reclaim_init(&c->reclaim);
	int rc = chunk_asker_init(&c->asker, cluster, e);
	if (rc < 0)
		return rc;
	c->tidy = (struct tidy){
		.directory = directory, .asker = &c->asker, .node = service->conf->id};
	*ret_care = c;
	rc = start_thread(run, c, "chunk-care", e);
	if (rc == 0 && service->conf->files_scrub_days > 0)
		rc = start_thread(run_scrub, c, "chunk-scrub", e);
	return rc;
}
