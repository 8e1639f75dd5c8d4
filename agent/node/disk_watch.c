#include "agent/node/disk_watch.h"

#include "agent/base/event_log.h"
#include "agent/node/disk_faults.h"
#include "agent/node/disk_reserve.h"
#include "agent/request/base/neighbours.h"
#include "agent/request/base/service.h"
#include "common/clock.h"
#include "common/thread.h"

#include <sys/statvfs.h>
#include <unistd.h>

#define RESERVE "reserve"
#define BALLAST "ballast"
/* There must be ample space left after making the ballast, or it would come and go. */
#define BALLAST_ROOM_BYTES (2 * DISK_LOW_BYTES + DISK_BALLAST_BYTES)
/* Slightly above the lower limit, so that the state does not change all the time. */
#define LOW_OVER_BYTES (DISK_LOW_BYTES + DISK_LOW_BYTES / 4)
#define SCARCE_BYTES (INT64_C(256) << 20)
/* With this much space, one measurement a second is enough. */
#define PLENTY_BYTES (INT64_C(2) << 30)
/* Time allowed for freeing log and WAL space before the reserve file is deleted. */
#define RETURN_MS 1000
/* Retry interval after the reserve file could not be created despite free space. */
#define RESERVE_AGAIN_MS 600000

/* Limits that depend on the disk's size, which may change. scarce_bytes and tight_bytes are
 * thresholds of usable space (disk_watch.h). */
struct disk_limits {
	int64_t reserve_bytes;
	int64_t scarce_bytes, tight_bytes;
};

struct disk_watcher {
	struct service *service;
	struct disk_budget *budget;
	bool tight, low;
	uint64_t enough_ms;  /* when usable space was last above tight_bytes */
	uint64_t reserve_ms; /* the reserve is not made before this time */
};

static int64_t least(int64_t a, int64_t b)
{
	return a < b ? a : b;
}

/* The reserve takes an eighth of a small disk, or up to a quarter if the log's next segment would
 * leave too little of it. */
static struct disk_limits limits_of(const struct agent_conf *conf)
{
	int64_t disk = INT64_MAX, fixed = LOW_OVER_BYTES + (int64_t)conf->segment_bytes;
	struct statvfs fs;

	if (statvfs(conf->data, &fs) == 0 && fs.f_blocks > 0)
		disk = (int64_t)(fs.f_blocks * fs.f_frsize);
	int64_t most = disk / 8 > 2 * fixed ? disk / 8 : least(2 * fixed, disk / 4);
	int64_t scarce = least(SCARCE_BYTES, disk / 8);
	return (struct disk_limits){.reserve_bytes =
					    least((int64_t)conf->reserve_bytes, most >> 20 << 20),
				    .scarce_bytes = scarce,
				    .tight_bytes = scarce / 4};
}

void disk_watch_begin(const struct agent_conf *conf)
{
	if (disk_space(disk_real(), conf->data) < DISK_LOW_BYTES)
		disk_reserve_release(conf->data, RESERVE);
	uint64_t left = disk_space(disk_real(), conf->data);
	if (left >= DISK_LOW_BYTES)
		return;
	bool had = disk_reserve_release(conf->data, BALLAST);
	event_log(
		LOG_WARN, EVENT_ABOUT(NOTICE, "disk_full"),
		"the disk of %s is full (%llu KiB left): starting read-only%s; free some space to "
		"resume writes",
		conf->data, (unsigned long long)(left >> 10),
		had ? ", using the reserved space" : "");
}

static int64_t free_bytes(const struct service *svc)
{
	uint64_t bytes = disk_space(svc->env->disk, svc->conf->data);

	return bytes < INT64_MAX / 2 ? (int64_t)bytes : INT64_MAX / 2;
}

static int64_t owed_bytes(const struct service *svc)
{
	uint64_t bytes = 0;

	for (uint32_t g = 0; g < svc->groups_n; g++) {
		struct store_stats s;
		store_stats(executor_store(svc->executors->of[g]), &s);
		bytes += s.owed_bytes;
	}
	return (int64_t)bytes;
}

static int64_t usable_of(const struct disk_budget *b, int64_t left)
{
	return left - b->stop_bytes - b->log_bytes - b->owed_bytes;
}

/* Creates the reserve file, or resizes it if its limit has changed. The node works without it. */
static void keep_reserve(struct disk_watcher *w, const struct disk_limits *l, int64_t usable)
{
	const char *dir = w->service->conf->data;
	int64_t held = (int64_t)disk_reserve_held(dir, RESERVE);
	struct err e;

	if (held == l->reserve_bytes || clock_mono_ms() < w->reserve_ms ||
	    (held < l->reserve_bytes && usable + held < l->reserve_bytes + l->scarce_bytes))
		return;
	if (disk_reserve_make(dir, RESERVE, (uint64_t)l->reserve_bytes, &e) < 0)
		event_log(LOG_WARN, EVENT_ABOUT(NOTICE, "no_reserve"),
			  "%s; the node runs without a reserve for a full disk", e.text);
	/* Some file systems count the blocks late, or compress them. */
	if ((int64_t)disk_reserve_held(dir, RESERVE) != l->reserve_bytes)
		w->reserve_ms = clock_mono_ms() + RESERVE_AGAIN_MS;
}

static void follow_tight(struct disk_watcher *w, const struct disk_limits *l)
{
	struct service *svc = w->service;
	int64_t left = free_bytes(svc), usable = usable_of(w->budget, left);
	uint64_t now_ms = clock_mono_ms();

	if (usable >= l->tight_bytes)
		w->enough_ms = now_ms;
	if (w->tight)
		w->tight = usable < l->reserve_bytes + l->scarce_bytes;
	else
		w->tight = left - w->budget->owed_bytes < LOW_OVER_BYTES ||
			   now_ms >= w->enough_ms + RETURN_MS;
	if (w->tight)
		disk_reserve_release(svc->conf->data, RESERVE);
	else
		keep_reserve(w, l, usable);
	wal_set_disk_tight(svc->wal, w->tight);
}

static void follow_low(struct disk_watcher *w, int64_t left)
{
	const char *dir = w->service->conf->data;
	bool low = left < (w->low ? LOW_OVER_BYTES : DISK_LOW_BYTES);

	wal_disk_low(w->service->wal, low);
	if (low && !w->low)
		event_log(LOG_ERROR, EVENT_ABOUT(NOTICE, "disk_full"),
			  "the disk of %s is full (%llu KiB left): this node rejects writes and "
			  "hands over leadership; it resumes when space is freed",
			  dir, (unsigned long long)(left >> 10));
	if (!low && w->low)
		event_log(LOG_INFO, EVENT_ABOUT(RESOLVED, "disk_full"),
			  EVENT_LINE_DISK_FREE ": accepting writes", dir);
	w->low = low;
}

/* Whether every majority includes another voter that is tight. *ret_bytes: the least that one of
 * these has free. */
static bool are_voters_tight(struct service *svc, int64_t *ret_bytes)
{
	struct neighbour others[NEIGHBOURS_MAX];
	size_t others_n = neighbours_list(svc->neighbours, others);
	unsigned voters = 0, tight = 0;
	struct core_view v;

	*ret_bytes = INT64_MAX;
	service_view(svc, META_GROUP, &v);
	for (unsigned m = 0; m < v.members_n; m++) {
		if (v.roles[m] != RAFT_VOTER)
			continue;
		voters++;
		for (const struct neighbour *o = others; o < others + others_n; o++) {
			if (o->id != v.members[m] || !o->disk_tight)
				continue;
			tight++;
			*ret_bytes = least(*ret_bytes, (int64_t)o->disk_free_bytes);
		}
	}
	return tight > 0 && voters - tight <= voters / 2;
}

static void publish(struct disk_watcher *w, const struct disk_limits *l, int64_t left)
{
	struct disk_budget *b = w->budget;
	int64_t voters_bytes;
	bool voters = are_voters_tight(w->service, &voters_bytes);

	b->voters_bytes = voters_bytes;
	b->growth = w->tight ? GROWTH_DENIED_HERE
		    : voters ? GROWTH_DENIED_BY_VOTERS
			     : GROWTH_ALLOWED;
	b->usable_bytes = usable_of(b, left);
	b->scarce_bytes = l->scarce_bytes;
	b->scarce = w->tight || b->usable_bytes < l->scarce_bytes;
	/* A copy of a database must leave enough space that the node does not become tight. */
	b->spare_bytes = b->stop_bytes + b->log_bytes + (w->tight ? 0 : l->tight_bytes);
	b->exhausted = w->tight && b->usable_bytes < l->tight_bytes;
	b->stopped = w->low;
	b->measured = true;
}

static void look(struct disk_watcher *w)
{
	struct service *svc = w->service;
	const char *dir = svc->conf->data;
	struct disk_limits l = limits_of(svc->conf);

	if (disk_faults_full()) {
		follow_low(w, 0);
		return;
	}
	w->budget->owed_bytes = owed_bytes(svc);
	follow_tight(w, &l);
	int64_t left = free_bytes(svc);
	/* Subtract what checkpoints will add to the database files, or the log could take the space
	 * that a checkpoint needs before it can free any. */
	follow_low(w, left > w->budget->owed_bytes ? left - w->budget->owed_bytes : 0);
	publish(w, &l, left);
	if (left >= BALLAST_ROOM_BYTES && disk_reserve_held(dir, BALLAST) == 0)
		disk_reserve_make(dir, BALLAST, DISK_BALLAST_BYTES, NULL);
}

static void *watch(void *arg)
{
	struct disk_watcher *w = arg;

	for (;;) {
		if (w->budget->usable_bytes < PLENTY_BYTES)
			usleep(DISK_BUDGET_STEP_MS * 1000);
		else
			sleep(1);
		look(w);
	}
	return NULL;
}

int disk_watch_run(struct service *svc, struct err *e)
{
	static struct disk_watcher w; /* a process has one node */

	w = (struct disk_watcher){.service = svc,
				  .budget = &svc->executors->budget,
				  .tight = svc->conf->reserve_bytes &&
					   disk_reserve_held(svc->conf->data, RESERVE) == 0,
				  .enough_ms = clock_mono_ms()};
	w.budget->stop_bytes = LOW_OVER_BYTES;
	w.budget->log_bytes = (int64_t)svc->conf->segment_bytes;
	look(&w);
	return thread_spawn(NULL, "disk-watch", watch, &w, e);
}
