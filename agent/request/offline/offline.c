#include "agent/request/offline/offline.h"

#include "agent/request/base/local_api.h"
#include "agent/request/base/service.h"
#include "agent/request/offline/backlog.h"
#include "agent/request/offline/conflict_count.h"
#include "agent/request/offline/queue_calls.h"
#include "agent/request/offline/set_aside.h"
#include "agent/store/merge/keys.h"
#include "agent/stream/own_filters.h"
#include "common/clock.h"
#include "common/mark.h"
#include "common/metrics_text.h"
#include "common/thread.h"

#include <inttypes.h>
#include <stdlib.h>
#include <strings.h>

#define DOUBT_US 1000000
#define LOOK_US 50000	 /* on a replica */
#define REPORT_US 500000 /* problems and conflicts */
#define CALLS_MAX 64
#define HOLDS_MS 1500
#define TAKEN_BACK_MS 2000 /* minimum time for a job that returns from forwarding */

struct waiting_call {
	struct mail mail;
	struct rpc_call *call;
};

struct totals {
	uint64_t queued, bytes, oldest_us;
	bool any_full;
};

struct offline {
	struct service *svc;
	struct mailbox jobs, calls;
	struct mail wake;
	atomic_bool woken, stopping;
	pthread_t thread;
	bool runs;
	_Atomic enum reach reach[CORE_GROUPS_MAX];
	/* The thread's own. */
	uint64_t connected_us[CORE_GROUPS_MAX], report_us;
	struct client *client; /* made when it is first needed */
	struct conflict_count conflicts;
	/* Only the thread changes these, under the lock. */
	pthread_mutex_t lock;
	struct backlog *backlogs;
	struct totals totals;
};

static void wake(void *ctx)
{
	struct offline *o = ctx;

	if (!atomic_exchange(&o->woken, true))
		mailbox_post(&o->jobs, &o->wake);
}

static int add_backlog(struct offline *o, uint64_t ns, const char *name, struct err *e)
{
	struct backlog *b;
	int rc = backlog_new(&b, o->svc, ns, name, e);

	if (rc < 0)
		return rc;
	b->sender.wake = wake;
	b->sender.ctx = o;
	pthread_mutex_lock(&o->lock);
	b->next = o->backlogs;
	o->backlogs = b;
	pthread_mutex_unlock(&o->lock);
	return 0;
}

static int load_backlog(void *ctx, uint64_t ns, struct err *e)
{
	struct offline *o = ctx;

	if (!agent_conf_is_replica(o->svc->conf))
		return err_set(
			e, ERR_CONFIG,
			"%s/offline has queued writes, which only a replica merges; move that "
			"directory away, and merge its files with 'drover offline merge --file'",
			o->svc->conf->data);
	return add_backlog(o, ns, NULL, e);
}

/* After a restore, a queue may still have the former id of its namespace. */
static struct backlog *find(const struct offline *o, const struct namespace_list_row *row)
{
	struct backlog *b = o->backlogs;

	while (b && b->file.ns != row->id && strcasecmp(b->file.name, row->name) != 0)
		b = b->next;
	return b;
}

static bool has_backlog(struct offline *o, struct slice name)
{
	bool has = false;

	pthread_mutex_lock(&o->lock);
	for (const struct backlog *b = o->backlogs; b && !has; b = b->next)
		has = slice_eq_nocase(name, slice_str(b->file.name));
	pthread_mutex_unlock(&o->lock);
	return has;
}

static void count_queues(struct offline *o)
{
	struct totals all = {0};

	for (const struct backlog *b = o->backlogs; b; b = b->next) {
		uint64_t oldest_us, queued = backlog_queued(b, &oldest_us);
		all.queued += queued;
		all.any_full |= b->queue.len >= o->svc->conf->offline_bytes / 100 * 99;
		all.bytes += b->queue.len;
		if (queued && (!all.oldest_us || oldest_us < all.oldest_us))
			all.oldest_us = oldest_us;
	}
	pthread_mutex_lock(&o->lock);
	o->totals = all;
	pthread_mutex_unlock(&o->lock);
}

int offline_new(struct offline **ret, struct service *svc, struct err *e)
{
	struct offline *o = calloc(1, sizeof *o);

	if (!o)
		return err_set(e, ERR_NOMEM, "no memory for offline writes");
	o->svc = o->conflicts.svc = svc;
	mailbox_init(&o->jobs, svc->conf->queued_requests);
	mailbox_init(&o->calls, CALLS_MAX);
	pthread_mutex_init(&o->lock, NULL);
	for (uint32_t g = 0; g < svc->groups_n; g++)
		o->connected_us[g] = clock_mono_us();
	*ret = o;
	int rc = queue_files_list(svc->env->disk, svc->conf->data, load_backlog, o, e);
	count_queues(o);
	return rc;
}

/* --- which jobs come here --- */

static enum reach reach_of(const struct job *job)
{
	return atomic_load(&job->service->offline->reach[job->group]);
}

static bool take(struct job *job)
{
	struct offline *o = job->service->offline;

	if (atomic_load(&o->stopping))
		backlog_refuse(job, ERR_BUSY, "this node is stopping");
	else if (!mailbox_offer(&o->jobs, &job->mail))
		backlog_refuse(job, ERR_BUSY, "too many requests are waiting; try again");
	return true;
}

/* Such a query runs on the namespaces' files, and would miss their queues. */
static bool refuses_attached(struct job *job)
{
	struct sql_source sources[SQL_SOURCES_MAX];
	struct namespace_list_row row;

	for (unsigned i = sql_sources_get(&job->sql, sources); i-- > 0;) {
		if (!namespace_list_find(job->service->namespace_list, sources[i].namespace,
					 &row) ||
		    !has_backlog(job->service->offline, slice_str(row.name)))
			continue;
		job_fail_finally(job, ERR_UNSUPPORTED,
				 "a query cannot span databases while this replica accepts offline "
				 "writes for one of them");
		return true;
	}
	return false;
}

bool offline_takes(struct job *job, const struct namespace_list_row *row)
{
	struct sql_request *q = &job->sql;
	bool may_queue = job->local || q->flags & SQL_OFFLINE;

	if (!job->service->replica || job->offline.passed || job->request.privileges_of ||
	    (job->local && (job->local->in_passing || job->local->own_copy)))
		return false;
	if (q->attached.n)
		return refuses_attached(job);
	if (!(row->options.given & 1u << OPTION_CONFLICTS) || job->files.p ||
	    (q->step != SQL_STEP_NONE && !may_queue) ||
	    (q->step == SQL_STEP_NONE && q->mode == SQL_READ && q->level == SQL_LINEARIZABLE &&
	     !(q->flags & SQL_FRESH)))
		return false;

	bool merges = row->options.of[OPTION_CONFLICTS] == CONFLICTS_MERGE;
	job->offline.may_queue = may_queue && merges;
	if (has_backlog(job->service->offline, slice_str(row->name)))
		return take(job);
	if (!merges || reach_of(job) == REACH_CONNECTED || q->step > SQL_STEP_FIRST)
		return false;
	if (q->step == SQL_STEP_FIRST)
		return take(job);
	if (q->level == SQL_LINEARIZABLE && !(q->flags & SQL_FRESH))
		return may_queue && take(job);
	/* The namespace has no queued writes, so the normal read path can serve the query. It must
	 * not wait for the cluster, though. */
	if (reach_of(job) == REACH_CUT_OFF || q->flags & SQL_FRESH)
		q->level = SQL_STALE;
	return false;
}

bool offline_must_stay(const struct job *job)
{
	return job->service->replica && !job->offline.passed &&
	       has_backlog(job->service->offline, job_namespace(job));
}

bool offline_takes_write(struct job *job)
{
	return job->offline.may_queue && !job->offline.passed &&
	       (reach_of(job) != REACH_CONNECTED ||
		has_backlog(job->service->offline, job_namespace(job))) &&
	       take(job);
}

bool offline_takes_back(struct job *job, int status)
{
	uint64_t until_ms = clock_mono_ms() + TAKEN_BACK_MS;

	if (!job->offline.may_queue || job->offline.passed ||
	    (status != ERR_UNKNOWN_OUTCOME && status != ERR_UNREACHABLE &&
	     status != ERR_NOT_LEADER && status != ERR_NO_QUORUM))
		return false;
	MARK(offline_takes_a_forwarded_request);
	job->offline.returned = true;
	job->offline.forwarded |= status == ERR_UNKNOWN_OUTCOME && job->sql.mode != SQL_READ;
	job->deadline_ms = job->deadline_ms > until_ms ? job->deadline_ms : until_ms;
	return take(job);
}

bool offline_serves(struct offline *o, struct slice namespace)
{
	struct namespace_list_row row;

	if (!o->svc->replica || !namespace_list_find(o->svc->namespace_list, namespace, &row))
		return false;
	return has_backlog(o, slice_str(row.name)) ||
	       (row.options.of[OPTION_CONFLICTS] == CONFLICTS_MERGE &&
		atomic_load(&o->reach[row.group]) != REACH_CONNECTED);
}

void offline_call(struct service *svc, struct rpc_call *take_call)
{
	struct waiting_call *w = malloc(sizeof *w);

	if (w)
		w->call = take_call;
	if (w && mailbox_offer(&svc->offline->calls, &w->mail)) {
		wake(svc->offline);
		return;
	}
	free(w);
	rpc_reply(take_call, ERR_BUSY, slice_str("too many requests are waiting; try again"));
}

/* --- the thread --- */

static void answer_calls(struct offline *o)
{
	for (struct mail *mail = mailbox_take(&o->calls, 0), *next; mail; mail = next) {
		next = mail->next;
		mailbox_taken(&o->calls, 1);
		queue_calls_answer(o->svc, o->backlogs, ((struct waiting_call *)mail)->call);
		free(mail);
	}
}

static bool is_stranded(const struct job *job)
{
	return job->offline.may_queue && !job->offline.passed && reach_of(job) == REACH_CUT_OFF;
}

static void look_at_cluster(struct offline *o)
{
	struct service *svc = o->svc;
	uint64_t now_us = clock_mono_us();
	struct replica_state state;
	bool any_cut_off = false;

	replica_state(svc->replica, &state);
	bool follows =
		state.source_id && (state.state == SYNC_SYNCING || state.state == SYNC_SYNCED);
	for (uint32_t g = 0; g < svc->groups_n; g++) {
		struct replica_group group;
		replica_group(svc->replica, g, &group);
		if (follows && group.leader)
			o->connected_us[g] = now_us;
		enum reach reach = follows && group.leader		    ? REACH_CONNECTED
				   : now_us < o->connected_us[g] + DOUBT_US ? REACH_DOUBTFUL
									    : REACH_CUT_OFF;
		atomic_store(&o->reach[g], reach);
		any_cut_off |= reach == REACH_CUT_OFF;
	}
	if (any_cut_off)
		service_hooks.recall(svc, is_stranded);
}

static void accept_job(struct offline *o, struct job *job)
{
	struct namespace_list_row row;
	struct err e;
	int rc = 0;

	if (!namespace_list_by_id(o->svc->namespace_list, job->ns, &row))
		rc = err_set(&e, ERR_NOT_FOUND, "the namespace was dropped");
	else if (!find(o, &row))
		rc = add_backlog(o, job->ns, row.name, &e);
	struct backlog *b = rc == 0 ? find(o, &row) : NULL;
	if (b && b->waiting.n < o->svc->conf->queued_requests)
		job_list_add(&b->waiting, job);
	else
		backlog_refuse(job, rc ? rc : ERR_BUSY,
			       rc ? e.text : "too many requests are waiting; try again");
}

static void accept_mail(struct offline *o, struct mail *mail)
{
	for (struct mail *next; mail; mail = next) {
		next = mail->next;
		if (mail == &o->wake) {
			atomic_store(&o->woken, false);
			continue;
		}
		mailbox_taken(&o->jobs, 1);
		accept_job(o, job_of_mail(mail));
	}
}

static void end_backlog(struct offline *o, struct backlog **at)
{
	struct backlog *b = *at;

	pthread_mutex_lock(&o->lock);
	*at = b->next;
	pthread_mutex_unlock(&o->lock);
	for (struct job *job; (job = job_list_take(&b->waiting));) {
		job->request.status = 0;
		service_hooks.route(job);
	}
	backlog_free(b);
}

static void report_set_aside(struct service *svc)
{
	json_t *names = json_object(), *has_lines;
	const char *name;
	struct err e;

	set_aside_list(svc->env->disk, svc->conf->data, names, &e);
	json_object_foreach(names, name, has_lines)
	{
		if (json_is_true(has_lines))
			problem_found(svc->problems, PROBLEM_QUEUED, 0, HOLDS_MS,
				      "see 'drover offline list', and merge or discard them",
				      "offline writes were not merged, because their namespace was "
				      "dropped");
	}
	json_decref(names);
}

static void report(struct offline *o)
{
	struct service *svc = o->svc;

	for (const struct backlog *b = o->backlogs; b; b = b->next) {
		uint64_t oldest_us, queued = backlog_queued(b, &oldest_us);
		const struct err *failure = &b->sender.failure;
		if (queued)
			problem_found(svc->problems, PROBLEM_QUEUED, (uint32_t)b->file.ns, HOLDS_MS,
				      "they are merged when it reaches the cluster; until then, "
				      "keep its data directory",
				      "%" PRIu64
				      " offline %s queued for %s (%zu%% of offline_mb)%s%s",
				      queued, queued == 1 ? "write is" : "writes are", b->file.name,
				      (size_t)(100 * b->queue.len / svc->conf->offline_bytes),
				      failure->code ? "; the last try failed: " : "",
				      failure->code ? err_name(failure->code) : "");
	}
	if (svc->replica)
		report_set_aside(svc);
	conflict_count_step(&o->conflicts);
}

static uint64_t run_round(struct offline *o, struct mail *mail)
{
	uint64_t next_us = clock_mono_us() + (o->svc->replica ? LOOK_US : REPORT_US);

	if (o->svc->replica)
		look_at_cluster(o);
	accept_mail(o, mail);
	for (struct backlog **at = &o->backlogs, *b; (b = *at);) {
		enum reach reach = atomic_load(&o->reach[b->group]);
		if (reach == REACH_CONNECTED && b->last && !o->client)
			local_client(o->svc, &o->client, NULL);
		uint64_t due_us =
			backlog_step(b, reach, reach == REACH_CONNECTED ? o->client : NULL);
		if (!backlog_ends(b, reach)) {
			next_us = due_us < next_us ? due_us : next_us;
			at = &b->next;
			continue;
		}
		problem_gone(o->svc->problems, PROBLEM_QUEUED, (uint32_t)b->file.ns);
		end_backlog(o, at);
	}
	count_queues(o);
	answer_calls(o);
	if (o->svc->replica)
		replica_hurry(o->svc->replica, o->totals.bytes > 0);
	if (clock_mono_us() >= o->report_us) {
		report(o);
		o->report_us = clock_mono_us() + REPORT_US;
	}
	return next_us;
}

uint64_t offline_step(struct offline *o)
{
	return atomic_load(&o->stopping) ? UINT64_MAX : run_round(o, mailbox_take(&o->jobs, 0));
}

bool offline_waits(struct offline *o)
{
	return !atomic_load(&o->stopping) && mailbox_waits(&o->jobs);
}

static void *run_thread(void *arg)
{
	struct offline *o = arg;

	for (uint64_t next_us = 0; !atomic_load(&o->stopping);)
		next_us = run_round(o, mailbox_take(&o->jobs, next_us));
	return NULL;
}

int offline_run(struct offline *o, struct err *e)
{
	o->runs = thread_spawn(&o->thread, "offline", run_thread, o, e) == 0;
	return o->runs ? 0 : ERR_IO;
}

/* The backlogs stay listed, so that no later request passes their queues. */
void offline_stop(struct offline *o)
{
	atomic_store(&o->stopping, true);
	wake(o);
	if (o->runs)
		pthread_join(o->thread, NULL);
	if (o->runs)
		client_free(o->client);
	accept_mail(o, mailbox_take(&o->jobs, 0));
	answer_calls(o);
	for (struct backlog *b = o->backlogs; b; b = b->next)
		backlog_stop(b);
}

/* --- reports --- */

static struct totals totals_of(struct offline *o)
{
	pthread_mutex_lock(&o->lock);
	struct totals totals = o->totals;
	pthread_mutex_unlock(&o->lock);
	return totals;
}

static bool is_cut_off(struct offline *o)
{
	for (uint32_t g = 1; g < o->svc->groups_n; g++)
		if (atomic_load(&o->reach[g]) == REACH_CUT_OFF)
			return true;
	return false;
}

bool offline_accepts_writes(struct offline *o)
{
	struct service *svc = o->svc;
	struct namespace_list_row *rows = NULL;
	bool accepts = false;
	size_t n = 0;

	if (!is_cut_off(o) || svc->conf->id > KEYS_NODE_MAX ||
	    strcmp(svc->conf->replica_tables, "*") != 0)
		return false;
	namespace_list_list(svc->namespace_list, &rows, &n);
	for (size_t i = 0; i < n && !accepts; i++)
		accepts = rows[i].options.of[OPTION_CONFLICTS] == CONFLICTS_MERGE &&
			  own_filters_pass(svc->conf, slice_str(rows[i].name)) &&
			  local_is_writable(svc, slice_str(rows[i].name));
	free(rows);
	return accepts && !totals_of(o).any_full;
}

json_t *offline_json(struct offline *o)
{
	struct totals t = totals_of(o);

	return json_pack("{s:I,s:I,s:o,s:b,s:I}", "queued", (json_int_t)t.queued, "queued_bytes",
			 (json_int_t)t.bytes, "oldest_us",
			 t.queued ? json_integer((json_int_t)t.oldest_us) : json_null(), "cut_off",
			 is_cut_off(o), "conflicts", (json_int_t)atomic_load(&o->conflicts.total));
}

void offline_put_metrics(struct offline *o, struct buf *b)
{
	struct totals t = totals_of(o);

	metrics_one(b, "drover_conflicts", "gauge",
		    "Conflicts of offline writes that are neither retried nor discarded.",
		    (double)atomic_load(&o->conflicts.total));
	if (!o->svc->replica)
		return;
	metrics_one(b, "drover_replica_queued_writes", "gauge",
		    "Transactions that this replica has queued and the cluster has not merged.",
		    (double)t.queued);
	metrics_one(b, "drover_replica_queue_bytes", "gauge", "Size of this replica's queues.",
		    (double)t.bytes);
}
