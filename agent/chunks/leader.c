#include "agent/chunks/leader.h"

#include "agent/chunks/balance.h"
#include "agent/chunks/compact.h"
#include "agent/request/base/service.h"
#include "agent/request/leaving.h"
#include "common/array.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/thread.h"
#include "common/thread_priority.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define EXPIRE_MS 10000
#define SELDOM_MS 3600000
#define WATCH_MS 100 /* how soon a change of members or leaders is noticed */
#define ASKS_MAX 16  /* namespaces that may have become file systems, in one round */
#define RECOUNT_MS 500
#define RECOUNT_REST 50 /* pause between counts, as a multiple of the last count's duration */

/* A namespace whose group this node leads. */
struct led {
	struct namespace_list_row row;
	bool here;	       /* still led: set in each round */
	bool is_files;	       /* it had a file system at the last FS_INFO */
	uint64_t asked_ms;     /* 0: never */
	uint64_t no_volume_at; /* defined() when it was found to have no file system; or UINT64_MAX
				*/
	uint64_t files_at;     /* defined() when it was last found to have a file system */
	uint64_t counted_at;   /* its version() when it was last asked */
	uint64_t expired_ms;
	struct fs_info info;
	struct heal heal;
	struct balance balance;
	struct compact compact;
};

struct chunk_leader {
	struct service *service;
	struct chunk_cluster *cluster;
	struct leaving *leaving;
	struct chunk_asker asker;
	struct chunk_nodes nodes;
	uint64_t round_ms;
	uint64_t recount_ms;  /* changes are not counted before this time */
	pthread_mutex_t lock; /* guards what `tell` reads; the thread itself reads without it */
	struct led *led;
	size_t led_n;
};

static bool is_led(struct service *svc, uint32_t group)
{
	struct core_view v;

	service_view(svc, group, &v);
	return v.role == RAFT_LEADER && v.ready;
}

static struct led *find(struct chunk_leader *l, const struct namespace_list_row *row)
{
	for (size_t i = 0; i < l->led_n; i++) {
		if (l->led[i].row.id == row->id)
			return &l->led[i];
	}
	if (!ARRAY_GROW(l->led, l->led_n))
		return NULL;
	l->led[l->led_n] = (struct led){.row = *row, .no_volume_at = UINT64_MAX};
	return &l->led[l->led_n++];
}

static void forget(struct chunk_leader *l, size_t at)
{
	problem_gone(l->service->problems, PROBLEM_FILES, (uint32_t)l->led[at].row.id);
	heal_done(&l->led[at].heal);
	l->led[at] = l->led[--l->led_n];
}

/* Which namespaces this node leads now. */
static void look_at_namespace_list(struct chunk_leader *l)
{
	struct namespace_list_row *rows;
	size_t n;

	if (namespace_list_list(l->service->namespace_list, &rows, &n) < 0)
		return;
	pthread_mutex_lock(&l->lock);
	for (size_t i = 0; i < l->led_n; i++)
		l->led[i].here = false;
	for (size_t i = 0; i < n; i++) {
		struct led *led = is_led(l->service, rows[i].group) ? find(l, &rows[i]) : NULL;
		if (led)
			led->here = true;
	}
	for (size_t i = l->led_n; i-- > 0;) {
		if (!l->led[i].here)
			forget(l, i);
	}
	pthread_mutex_unlock(&l->lock);
	free(rows);
}

static int ask_info(struct chunk_leader *l, struct led *led, struct err *e)
{
	const struct fs_op op = {.verb = FS_INFO};
	struct fs_reply reply;
	struct fs_info info;
	int rc = chunk_asker_file(&l->asker, led->row.name, &op, &reply, e);

	if (rc == 0 && !fs_info_get(reply.data, &info))
		rc = err_set(e, ERR_PROTOCOL, "malformed file system response");
	pthread_mutex_lock(&l->lock);
	if (rc == 0)
		led->info = info;
	if (rc == 0 || rc == ERR_NOT_FOUND)
		led->is_files = rc == 0;
	pthread_mutex_unlock(&l->lock);
	return rc;
}

static void expire(struct chunk_leader *l, struct led *led, uint64_t now_ms)
{
	const struct fs_op op = {.verb = FS_EXPIRE};
	struct fs_reply reply;

	if (led->expired_ms && now_ms - led->expired_ms < EXPIRE_MS)
		return;
	led->expired_ms = now_ms;
	if (chunk_asker_file(&l->asker, led->row.name, &op, &reply, NULL) == 0 && reply.number > 0)
		log_info("files", "%s: expired %llu idle sessions", led->row.name,
			 (unsigned long long)reply.number);
}

/* What people can do about missing copies. */
static const char *remedy(const struct chunk_leader *l, const struct led *led)
{
	unsigned up = 0, away = 0;

	for (size_t i = 0; i < l->nodes.n; i++) {
		up += l->nodes.list[i].state == DECIDE_UP;
		away += l->nodes.list[i].state != DECIDE_UP;
	}
	if (led->info.lost > 0)
		return away ? "start the nodes that are down: they have the only copies"
			    : "list the files with 'drover fs check' and restore them from a "
			      "backup";
	if (led->heal.to_do > 0 && up > led->info.copies)
		return "the chunks are being copied; no action is needed";
	return away ? "start the nodes that are down, or add one ('drover member add')"
		    : "check that enough nodes have free disk space ('drover fs df')";
}

static void report(struct chunk_leader *l, struct led *led)
{
	struct problems *problems = l->service->problems;
	const struct fs_info *info = &led->info;
	char without[64] = "";

	if (info->lost > 0)
		snprintf(without, sizeof without, ", and %llu have none",
			 (unsigned long long)info->lost);
	if (led->is_files && info->missing > 0)
		problem_found(problems, PROBLEM_FILES, (uint32_t)led->row.id, 0, remedy(l, led),
			      "file system %s: %llu of %llu chunks have fewer than %u copies%s",
			      led->row.name, (unsigned long long)info->missing,
			      (unsigned long long)info->chunks, info->copies, without);
	else
		problem_gone(problems, PROBLEM_FILES, (uint32_t)led->row.id);
}

/* Returns whether there is more to do at once. */
static bool care(struct chunk_leader *l, struct led *led)
{
	static struct log_limit limit;
	uint64_t left_out;
	struct heal work = led->heal;
	struct err e;
	bool busy = false;

	work.namespace = led->row.name;
	int rc = heal_step(&work, &l->asker, &led->info, &l->nodes,
			   l->service->conf->files_heal_bytes, &busy, &e);
	if (rc == 0 && !busy)
		rc = balance_step(&led->balance, &work, &l->asker, &led->info, &l->nodes,
				  l->service->conf->files_heal_bytes, &busy, &e);
	pthread_mutex_lock(&l->lock);
	led->heal = work;
	pthread_mutex_unlock(&l->lock);
	if (rc < 0 && log_allowed_every(&limit, 60000, &left_out))
		log_warn("files", "%s: chunk maintenance failed: %s", led->row.name, e.text);
	report(l, led);
	return busy;
}

/* Returns whether there is more to do at once. */
static bool compact(struct chunk_leader *l, struct led *led)
{
	static struct log_limit limit;
	const struct compact_context x = {led->row.name, &led->info, l->service->conf, &l->asker,
					  &l->nodes};
	uint64_t left_out;
	struct err e;
	bool busy = false;

	if (features_on(l->service->features, FEATURE_FS_SHARING) &&
	    compact_step(&led->compact, &x, &busy, &e) < 0 &&
	    log_allowed_every(&limit, 60000, &left_out))
		log_warn("files", "%s: compaction is postponed: %s", led->row.name, e.text);
	return busy;
}

static uint64_t defined(const struct chunk_leader *l, const struct led *led)
{
	return store_defined(executor_store(l->service->executors->of[led->row.group]),
			     led->row.id);
}

/* Changes whenever the result of FS_INFO may. */
static uint64_t version(const struct chunk_leader *l, const struct led *led)
{
	return executor_applied(l->service->executors->of[led->row.group]) + l->nodes.changes;
}

static bool is_outdated(const struct chunk_leader *l, const struct led *led, uint64_t now_ms)
{
	if (now_ms < l->recount_ms)
		return false;
	if (led->is_files)
		return led->counted_at != version(l, led);
	/* During a restore, the namespace temporarily has no file system. */
	return led->info.volume && led->no_volume_at != defined(l, led);
}

/* Whether to read FS_INFO again. A namespace without a file system is rarely queried while its
 * schema is unchanged, since creating a file system changes the schema. */
static bool is_due(const struct chunk_leader *l, const struct led *led, uint64_t now_ms)
{
	uint64_t every_ms = led->no_volume_at == defined(l, led) ? SELDOM_MS : l->round_ms;

	return led->asked_ms == 0 || now_ms - led->asked_ms >= every_ms ||
	       is_outdated(l, led, now_ms);
}

/* FS_INFO leaves out the copies on lost nodes, so that it agrees with the status. */
static void look_at_nodes(struct chunk_leader *l)
{
	uint32_t lost[CONF_NODES_MAX] = {0};
	size_t n = 0;

	chunk_nodes_look(&l->nodes, l->service);
	for (size_t i = 0; i < l->nodes.n; i++) {
		if (l->nodes.list[i].state == DECIDE_LOST)
			lost[n++] = l->nodes.list[i].id;
	}
	leaving_set_lost(l->leaving, lost, n);
}

/* Restored metadata list the copies that existed at the time of the backup. A node that is down
 * compares when it starts. */
static void ask_to_compare(struct chunk_leader *l)
{
	struct chunk_task tasks[CHUNK_TASKS_MAX];
	size_t n = 0;

	for (size_t i = 0; i < l->nodes.n; i++) {
		if (l->nodes.list[i].state == DECIDE_UP)
			tasks[n++] = (struct chunk_task){.node = l->nodes.list[i].id,
							 .request.verb = CHUNK_COMPARE};
		if (n == CHUNK_TASKS_MAX || i + 1 == l->nodes.n) {
			chunk_cluster_do(l->cluster, tasks, n);
			n = 0;
		}
	}
}

/* Reads FS_INFO again, and adds the time that a file system took to *took_us. */
static int refresh(struct chunk_leader *l, struct led *led, uint64_t *took_us)
{
	uint64_t definitions = defined(l, led), begun_us = clock_mono_us();

	led->counted_at = version(l, led);
	int rc = ask_info(l, led, NULL);
	led->no_volume_at = rc == ERR_NOT_FOUND ? definitions : UINT64_MAX;
	report(l, led);
	if (rc < 0)
		return rc;
	*took_us += clock_mono_us() - begun_us;
	if (led->files_at != definitions && led->info.chunks > 0)
		ask_to_compare(l);
	led->files_at = definitions;
	return 0;
}

/* Maintains each file system once. `afresh`: reads FS_INFO even where it is not due. */
static bool go_round(struct chunk_leader *l, bool afresh)
{
	uint64_t now_ms = clock_mono_ms(), took_us = 0;
	unsigned asks = 0;
	bool busy = false;

	look_at_namespace_list(l);
	look_at_nodes(l);
	for (size_t i = 0; i < l->led_n; i++) {
		struct led *led = &l->led[i];
		if (is_due(l, led, now_ms) || (afresh && led->no_volume_at != defined(l, led))) {
			if (!led->is_files && asks++ >= ASKS_MAX)
				continue;
			led->asked_ms = now_ms;
			if (refresh(l, led, &took_us) < 0)
				continue;
		}
		if (!led->is_files)
			continue;
		expire(l, led, now_ms);
		busy |= care(l, led) || compact(l, led);
	}
	uint64_t pause_ms = took_us * RECOUNT_REST / 1000;
	if (took_us > 0 || asks > 0)
		l->recount_ms = now_ms + (pause_ms > RECOUNT_MS ? pause_ms : RECOUNT_MS);
	return busy;
}

/* Changes when the members do, or the groups that this node leads. */
static uint64_t situation(struct service *svc)
{
	uint64_t hash = member_list_version(svc->members);

	for (uint32_t g = 0; g < svc->groups_n; g++)
		hash = hash * 1000003 + is_led(svc, g);
	return hash;
}

/* Ends early after any change that may mean lost chunks, which the status must show. */
static void rest(struct chunk_leader *l, uint64_t seen)
{
	for (uint64_t ms = 0; ms < l->round_ms / 2; ms += WATCH_MS) {
		if (atomic_load(l->service->stopping) || situation(l->service) != seen)
			return;
		usleep(WATCH_MS * 1000);
		look_at_nodes(l);
		for (size_t i = 0; i < l->led_n; i++) {
			if (is_outdated(l, &l->led[i], clock_mono_ms()))
				return;
		}
	}
}

static void *run(void *arg)
{
	struct chunk_leader *l = arg;
	uint64_t seen = 0;

	thread_priority_lower();
	while (!atomic_load(l->service->stopping)) {
		uint64_t before = seen;
		seen = situation(l->service);
		if (!go_round(l, seen != before))
			rest(l, seen);
	}
	return NULL;
}

void chunk_leader_volumes(struct chunk_leader *l,
			  void (*tell)(void *ctx, const struct chunk_volume *v), void *ctx)
{
	pthread_mutex_lock(&l->lock);
	for (size_t i = 0; i < l->led_n; i++) {
		const struct led *led = &l->led[i];
		uint64_t curable = led->info.missing - led->info.lost;
		struct chunk_volume v = {.chunks = led->info.chunks,
					 .missing = led->info.missing,
					 .lost = led->info.lost,
					 .healing = led->heal.to_do < curable ? led->heal.to_do
									      : curable};
		memcpy(v.name, led->row.name, sizeof v.name);
		if (led->is_files)
			tell(ctx, &v);
	}
	pthread_mutex_unlock(&l->lock);
}

int chunk_leader_run(struct chunk_leader **ret_leader, struct service *service,
		     struct chunk_cluster *cluster, struct leaving *leaving, struct err *e)
{
	struct chunk_leader *l = calloc(1, sizeof *l);
	uint64_t round_ms = (uint64_t)service->conf->files_away_s * 100;

	if (!l)
		return err_set(e, ERR_NOMEM, "no memory for file maintenance");
	l->service = service;
	l->cluster = cluster;
	l->leaving = leaving;
	l->round_ms = round_ms < 500 ? 500 : round_ms > 10000 ? 10000 : round_ms;
	pthread_mutex_init(&l->lock, NULL);
	int rc = chunk_asker_init(&l->asker, cluster, e);
	if (rc < 0)
		return rc;
	*ret_leader = l;
	return thread_spawn(NULL, "chunk-heal", run, l, e);
}
