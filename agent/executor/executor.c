#include "agent/executor/executor_state.h"

#include "agent/consensus/fitness_watch.h"
#include "agent/members/namespace_list.h"
#include "agent/snapshot/place.h"
#include "agent/store/transaction/frozen.h"
#include "agent/store/transaction/transaction.h"
#include "agent/wal/decided.h"
#include "common/array.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/mark.h"
#include "agent/base/fatal.h"

#include <stdlib.h>
#include <string.h>

#define SWEEP_MS 50
#define STALL_MS 1000
#define RECOVERY_MS 5000    /* how long session reads wait for a leader after a restart */
#define READ_WAIT_US 50000u /* the longest extra wait of a read for changes it did not ask for */
#define LOOK_AGAIN_US 2000u /* interval for snapshots that wait for a checkpoint */
#define URGENT_US 20000u    /* a snapshot whose transaction holds locks is urgent after this wait */

static void put_mail(struct executor *s, const struct executor_mail *m)
{
	struct executor_mail *copy = malloc(sizeof *copy);
	struct err e;

	if (!copy) {
		err_set(&e, ERR_NOMEM, "no memory for consensus updates of %s", s->name);
		agent_fatal("store", &e);
	}
	*copy = *m;
	mailbox_post(&s->box, &copy->mail);
}

void executor_post(struct executor *s, const struct executor_mail *m)
{
	put_mail(s, m);
	strand_call(&s->strand);
}

/* Counts a new write. true: the next entry waits for more, so the executor need not be woken. */
static bool is_gathered(struct executor *s)
{
	unsigned lacks = atomic_load(&s->lacks);

	while (lacks > 1 && !atomic_compare_exchange_weak(&s->lacks, &lacks, lacks - 1))
		;
	return lacks > 1;
}

void executor_submit(struct executor *s, struct job *take_job)
{
	struct executor_mail *m = malloc(sizeof *m);
	bool at_once = take_job->kind != JOB_SQL || store_is_step(&take_job->sql);

	/* Report the job as in progress, since it may be queued behind a long statement. If its
	 * client sent it again meanwhile, any error of that attempt would be an unknown outcome. */
	if (take_job->kind == JOB_SQL) {
		job_takes_long(take_job);
		job_works(take_job, true);
	}
	if (m) {
		*m = (struct executor_mail){.kind = EXECUTOR_SUBMIT, .job = take_job};
		if (mailbox_offer(&s->box, &m->mail)) {
			/* Test this only after posting: the executor checks its mailbox after it
			 * has reset `lacks`. */
			if (at_once || !is_gathered(s))
				strand_call(&s->strand);
			return;
		}
	}
	free(m);
	job_fail(take_job, ERR_BUSY, "too many writes are waiting on this node; try again");
}

void executor_wait(struct executor *s, struct job *take_job)
{
	struct executor_mail *m = malloc(sizeof *m);

	if (m) {
		*m = (struct executor_mail){.kind = EXECUTOR_WAIT, .job = take_job};
		if (mailbox_offer(&s->box, &m->mail)) {
			strand_call(&s->strand);
			return;
		}
	}
	free(m);
	job_fail(take_job, ERR_BUSY, "too many reads are waiting on this node; try again");
}

void executor_commit(struct executor *s, uint64_t index)
{
	executor_post(s, &(struct executor_mail){.kind = EXECUTOR_COMMIT,
						 .index = index,
						 .at_us = clock_mono_us()});
}

void executor_role(struct executor *s, bool leader, uint64_t term)
{
	executor_post(
		s, &(struct executor_mail){.kind = EXECUTOR_ROLE, .leader = leader, .term = term});
}

/* Wakes the executor only if the proposal was refused or something waits for its index. Otherwise
 * the mail can wait until the entry is committed. */
void executor_proposed(struct executor *s, void *token, uint64_t index, uint64_t term)
{
	struct executor_mail m = {
		.kind = EXECUTOR_PROPOSED, .token = token, .index = index, .term = term};

	put_mail(s, &m);
	if (index == 0 || atomic_load(&s->awaits_index))
		strand_call(&s->strand);
}

void executor_flush_soon(struct executor *s)
{
	executor_post(s, &(struct executor_mail){.kind = EXECUTOR_FLUSH});
}

void executor_drop(struct executor *s, uint64_t ns)
{
	executor_post(s, &(struct executor_mail){.kind = EXECUTOR_DROP, .index = ns});
}

struct store *executor_store(struct executor *s)
{
	return s->store;
}

uint64_t executor_applied(struct executor *s)
{
	return atomic_load(&s->applied_shown);
}

int executor_read_log(struct executor *s, uint64_t from, size_t n, uint64_t max_bytes,
		      struct wal_entry *ret_entries, size_t *ret_n, struct err *e)
{
	struct wal_span span = {s->group, from, n, max_bytes, atomic_load(&s->commit_shown)};

	if (span.commit < from + n - 1)
		span.commit = from + n - 1;
	return wal_read_decided(s->all->wal, &span, ret_entries, ret_n, e);
}

uint64_t executor_flushed(struct executor *s)
{
	return atomic_load(&s->flushed_shown);
}

void executor_saw(struct executor *s, uint64_t index)
{
	uint64_t before = atomic_load(&s->seen);

	while (before < index && !atomic_compare_exchange_weak(&s->seen, &before, index))
		;
}

uint64_t executor_seen(const struct executor *s)
{
	return atomic_load(&s->seen);
}

uint64_t executor_index_needed(const struct executor *s, const struct job *job)
{
	bool session = job->local && job->kind == JOB_SQL && job->sql.level == SQL_SESSION;
	uint64_t before = session ? atomic_load(&s->seen_before_start) : 0;

	return before > job->index ? before : job->index;
}

uint64_t executor_lag_us(struct executor *s)
{
	uint64_t since = atomic_load(&s->behind_since_us);
	uint64_t now = clock_mono_us();

	return since != 0 && now > since ? now - since : 0;
}

void executor_take_commits(struct executor *s, struct hist *to)
{
	pthread_mutex_lock(&s->commits_lock);
	if (s->commits_us.count > 0) {
		hist_merge(to, &s->commits_us);
		hist_clear(&s->commits_us);
	}
	pthread_mutex_unlock(&s->commits_lock);
}

void executor_free_batch(struct pending_batch *b)
{
	free(b);
}

bool executor_idle(const struct executor *s)
{
	return !s->proposing && !s->inflight;
}

void executor_store_failed(struct executor *s, const struct err *e)
{
	static struct log_limit limit;
	uint64_t left_out;

	if (e->code != ERR_DISK_FULL && e->code != ERR_NOMEM)
		agent_fatal("store", e);
	if (log_allowed(&limit, &left_out))
		log_error("store", "%s: %s; writes are blocked, retrying every second", s->name,
			  e->text);
	MARK(executor_stalls_on_a_full_disk);
	executor_take_back(s);
	s->stalled_until_ms = clock_mono_ms() + STALL_MS;
	if (s->all->loop)
		loop_stalled(s->all->loop);
}

/* Were changes committed before the read arrived, but are not visible to it yet? If the store
 * cannot flush, or takes long, the read gets what there is. */
static bool lacks_flush(const struct executor *s, const struct job *job)
{
	uint64_t since_us = atomic_load_explicit(&s->unflushed_us, memory_order_relaxed);

	return !(job->sql.flags & SQL_SNAPSHOT) && since_us != 0 && since_us < job->arrived_us &&
	       s->stalled_until_ms == 0 && clock_mono_us() < job->arrived_us + READ_WAIT_US;
}

bool executor_snapshot_must_wait(struct executor *s, const struct job *job)
{
	return job->sql.flags & SQL_SNAPSHOT &&
	       store_frozen_must_wait(s->store, job->ns,
				      job->sql.flags & SQL_LOCK &&
					      clock_mono_us() > job->arrived_us + URGENT_US);
}

/* Reads stop waiting for the rest of the old log if it cannot be applied: the disk is full, there
 * is no leader to commit it, or a new leader has replaced it. */
static void give_up_recovery_if_due(struct executor *s, uint64_t now_ms)
{
	if (s->stalled_until_ms != 0)
		atomic_store(&s->seen_before_start, 0);
	else if (now_ms >= s->recovery_until_ms && s->commit < atomic_load(&s->seen_before_start))
		atomic_store(&s->seen_before_start, s->commit);
}

void executor_set_leader_state(struct executor *s, enum executor_leader state)
{
	atomic_store(&s->leader_state, state);
}

enum executor_leader executor_leader_state(struct executor *s)
{
	return atomic_load(&s->leader_state);
}

static bool lacks_quorum(struct executor *s, const struct job *job, uint64_t now_ms)
{
	enum executor_leader state = executor_leader_state(s);

	return job->kind == JOB_SQL && job->index > s->commit && job->index > s->applied &&
	       (state == EXECUTOR_LEADER_LOST ||
		(state == EXECUTOR_LEADER_AWAITED && now_ms >= job->deadline_ms));
}

/* Passes on the jobs whose index is applied and visible. */
static void serve_waiting(struct executor *s)
{
	struct job_list still;
	uint64_t now = clock_mono_ms();
	bool sweep = now >= s->sweep_ms + SWEEP_MS;

	s->reads_wait = s->snapshots_wait = false;
	if (!s->waiting.first)
		return;
	if (sweep)
		s->sweep_ms = now;
	give_up_recovery_if_due(s, now);
	job_list_init(&still);
	for (struct job *job; (job = job_list_take(&s->waiting));) {
		bool sql = job->kind == JOB_SQL && job->next == JOB_TO_POOL;
		uint64_t index = sql ? executor_index_needed(s, job) : job->index;
		bool done = index <= s->applied;
		if (sql && !executor_may_serve(s, job->ns, job->sql.step)) {
			executor_refuse_damaged(s, job);
			continue;
		}
		if (done && sql &&
		    (!store_readable(s->store, job->ns, index) || lacks_flush(s, job))) {
			s->reads_wait = true;
			/* A snapshot never gains from an early flush. */
			if (!(job->sql.flags & SQL_SNAPSHOT))
				atomic_store(&s->read_us, now * 1000);
			done = false;
		} else if (done && sql && executor_snapshot_must_wait(s, job)) {
			s->snapshots_wait = true;
			done = false;
		}
		if (done)
			job_ready(job);
		else if (sql && s->stalled_until_ms != 0) /* fail now: another node can serve it */
			job_fail(job, ERR_STALE,
				 "the disk of node %s is full: it cannot apply the entries that "
				 "this read needs; free some space in %s",
				 s->all->conf->name, s->all->conf->data);
		else if (lacks_quorum(s, job, now))
			job_fail(job, ERR_NO_QUORUM, EXECUTOR_NO_QUORUM_TEXT);
		else if (!sweep || now < job->deadline_ms)
			job_list_add(&still, job);
		else if (job->kind == JOB_WAL || job->kind == JOB_DIGEST)
			job_ready(job);
		else
			job_fail(job, ERR_TIMEOUT,
				 "timed out: this node has applied %s up to %llu, but the read "
				 "needs %llu",
				 s->name, (unsigned long long)s->applied,
				 (unsigned long long)index);
	}

	s->waiting = still;
	if (!s->waiting.first)
		job_list_init(&s->waiting);
}

/* Queues a namespace whose files could not be removed, for a retry. Dropping needs disk space too,
 * even if it frees much more. */
static void drop_later(struct executor *s, uint64_t ns)
{
	if (!ARRAY_GROW(s->drops, s->drops_n)) {
		log_warn("store", "%s: files of a dropped namespace remain until the next start",
			 s->name);
		return;
	}
	s->drops[s->drops_n++] = ns;
	s->drops_again_ms = clock_mono_ms() + STALL_MS;
}

static void drop(struct executor *s, uint64_t ns)
{
	struct err e;

	/* Batches in progress may write to this namespace, so roll back all of them. Those of other
	 * namespaces are applied again from the log. */
	if (!executor_idle(s)) {
		MARK(namespace_dropped_with_batches_under_way);
		executor_take_back(s);
	}
	int rc = store_drop(s->store, ns, &e);
	if (rc == ERR_DISK_FULL || rc == ERR_NOMEM) {
		log_warn("store",
			 "%s: cannot remove the files of a dropped namespace yet: %s; retrying",
			 s->name, e.text);
		MARK(drop_waits_for_room);
		drop_later(s, ns);
	} else if (rc < 0) {
		agent_fatal("store", &e);
	}
}

static void drop_again(struct executor *s)
{
	uint64_t *drops = s->drops;
	size_t n = s->drops_n;

	if (n == 0 || clock_mono_ms() < s->drops_again_ms)
		return;
	s->drops = NULL;
	s->drops_n = 0;
	for (size_t i = 0; i < n; i++)
		drop(s, drops[i]);
	free(drops);
}

static void handle(struct executor *s, struct executor_mail *m)
{
	switch (m->kind) {
	case EXECUTOR_SUBMIT:
		job_list_add(&s->queue, m->job);
		break;
	case EXECUTOR_WAIT:
		job_list_add(&s->waiting, m->job);
		break;
	case EXECUTOR_COMMIT:
		if (m->index > s->commit) {
			if (s->applied == s->commit)
				atomic_store(&s->behind_since_us, m->at_us);
			s->commit = m->index;
		}
		break;
	case EXECUTOR_ROLE:
		/* First apply everything that was committed before the change. */
		executor_apply_committed(s);
		if (s->leader && (!m->leader || m->term != s->term))
			executor_lose_leadership(s);
		if (!s->leader || m->term != s->term)
			s->ready = false;
		s->leader = m->leader;
		s->term = m->term;
		break;
	case EXECUTOR_PROPOSED:
		executor_on_proposed(s, m->token, m->index, m->term);
		break;
	case EXECUTOR_DROP:
		drop(s, m->index);
		break;
	case EXECUTOR_INSPECT:
		executor_inspect_now(s, m->token);
		break;
	case EXECUTOR_FLUSH:
		if (s->stalled_until_ms == 0)
			executor_flush_now(s);
		break;
	case EXECUTOR_OPTIONS:
		if (m->job)
			job_list_add(&s->options.waiting, m->job);
		break;
	case EXECUTOR_DRAIN:
		executor_drain_begin(s, m->index, m->forced, m->grace_ms);
		break;
	case EXECUTOR_RELEASE:
		s->drain = (struct executor_drain){0};
		break;
	case EXECUTOR_PROBE:
		s->want_probe = true;
		break;
	case EXECUTOR_REPAIR:
		executor_repair_now(s, m->token);
		break;
	case EXECUTOR_PIN:
		s->want_pin = true;
		break;
	case EXECUTOR_INSTALL:
		executor_free_install(s->install);
		s->install = m->install;
		s->install_again_ms = 0;
		break;
	}
}

static void fail_all(struct job_list *l)
{
	for (struct job *job; (job = job_list_take(l));)
		job_fail(job, ERR_NOT_LEADER, "this node is stopping");
}

/* Settings may have changed since the last round. */
static void update_limits(struct executor *s)
{
	struct store_options o;

	executor_store_options(s, &o);
	store_set_limits(s->store, &o);
}

/* Handles the mail that waits; returns the monotonic time in us of the next round. */
static uint64_t run(void *ctx)
{
	struct executor *s = ctx;
	size_t offered = 0, lacks;

	atomic_store(&s->lacks, 0);
	struct mail *list = mailbox_take(&s->box, 0);

	while (list) {
		struct executor_mail *m = (struct executor_mail *)list;
		list = list->next;
		offered += m->kind == EXECUTOR_SUBMIT || m->kind == EXECUTOR_WAIT ||
			   m->kind == EXECUTOR_INSPECT;
		handle(s, m);
		free(m);
	}
	update_limits(s);
	drop_again(s);
	uint64_t install_us = executor_install_now(s);
	uint64_t large_us = executor_large_step(s);
	/* Sends all answers to one client with one write. */
	link_hold();
	executor_apply_committed(s);
	link_release();
	serve_waiting(s);
	uint64_t late_us = executor_look_at_late(s);
	uint64_t options_us = executor_options_step(s);
	executor_look_at_turn(s);
	/* Flush before the next batches: SQLite cannot commit while they are in its transaction. */
	if (executor_may_begin(s) && executor_idle(s))
		executor_flush_if_due(s);
	executor_begin_batches(s);
	uint64_t locks_us = executor_look_at_locks(s);
	executor_drain_step(s);
	uint64_t wake_us = executor_flush_if_due(s);
	uint64_t pin_us = executor_pin_now(s);
	executor_probe_step(s);
	serve_waiting(s);
	if (pin_us < wake_us)
		wake_us = pin_us;
	if (locks_us < wake_us)
		wake_us = locks_us;
	if (large_us < wake_us)
		wake_us = large_us;
	if (late_us < wake_us)
		wake_us = late_us;
	if (options_us < wake_us)
		wake_us = options_us;
	if (s->turn.until_us != 0 && s->turn.until_us < wake_us)
		wake_us = s->turn.until_us;
	if (s->snapshots_wait && clock_mono_us() + LOOK_AGAIN_US < wake_us)
		wake_us = clock_mono_us() + LOOK_AGAIN_US;
	if (install_us < wake_us)
		wake_us = install_us;
	if (s->waiting.first && clock_mono_us() + SWEEP_MS * 1000u < wake_us)
		wake_us = clock_mono_us() + SWEEP_MS * 1000u;
	if (s->stalled_until_ms != 0 && s->stalled_until_ms * 1000 < wake_us)
		wake_us = s->stalled_until_ms * 1000;
	if (s->drops_n > 0 && s->drops_again_ms * 1000 < wake_us)
		wake_us = s->drops_again_ms * 1000;
	uint64_t begins_us = executor_begins_us(s, &lacks);
	if (begins_us < wake_us)
		wake_us = begins_us;
	/* Work that waited for a flush continues at once. */
	if (executor_may_begin(s))
		wake_us = 0;
	if (offered)
		mailbox_taken(&s->box, offered);
	bool awaits = s->proposing && (s->large.count || s->queue.first || s->waiting.first ||
				       executor_owes_ranges(s) || s->want_flush || s->want_pin ||
				       s->install || s->drops_n > 0);
	atomic_store(&s->awaits_index, awaits);
	atomic_store(&s->lacks, (unsigned)lacks);
	/* The awaited index may have been posted before awaits_index was set. */
	return awaits && mailbox_waits(&s->box) ? 0 : wake_us;
}

uint64_t executor_step(struct executor *s)
{
	return run(s);
}

bool executor_waits(struct executor *s)
{
	return mailbox_waits(&s->box);
}

int executor_new(struct executors *all, uint32_t group, struct err *e)
{
	const struct agent_conf *conf = all->conf;
	const struct snapshot_home home = {all->conf, all->env->disk, all->wal};
	struct executor *s = calloc(1, sizeof *s);
	char dir[CONF_PATH_MAX + 96];
	struct store_options o;

	if (!s)
		return err_set(e, ERR_NOMEM, "no memory for a group");
	s->all = all;
	s->group = group;
	core_group_name(group, s->name, sizeof s->name);
	mailbox_init(&s->box, conf->queued_requests);
	strand_init(&s->strand, run, s, false);
	job_list_init(&s->queue);
	job_list_init(&s->waiting);
	job_list_init(&s->locked);
	job_list_init(&s->reserving);
	job_list_init(&s->turn.others);
	executor_options_init(s);
	s->inflight_last = &s->inflight;
	pthread_mutex_init(&s->commits_lock, NULL);
	pthread_mutex_init(&s->digest_lock, NULL);
	buf_init(&s->payload, WAL_ENTRY_BYTES_MAX);
	s->requests = calloc(conf->batch_requests, sizeof(void *));
	int rc = s->requests ? 0 : err_set(e, ERR_NOMEM, "no memory for a batch");
	if (rc == 0)
		rc = snapshot_place_find(&home, group, dir, sizeof dir, e);
	executor_store_options(s, &o);
	o.dir = dir;
	if (rc == 0)
		rc = store_open(&s->store, &o, e);
	if (rc == 0)
		rc = snapshot_place_start(&home, group, s->store, &o, e);
	if (rc == 0)
		rc = executor_keep_own(s, e);
	if (rc < 0) {
		store_free(s->store);
		free(s->requests);
		free(s);
		return rc;
	}
	/* The files contain only committed entries; those that a power failure may have removed are
	 * applied again. */
	s->applied = store_replay_from(s->store) - 1;
	s->commit = store_applied(s->store);
	struct wal_group_state ws;
	wal_group(all->wal, group, &ws);
	/* A replica's data may be ahead of its log; the source sends the missing entries again. */
	if (agent_conf_is_replica(conf) && ws.last_index < s->commit)
		s->commit = ws.last_index;
	atomic_store(&s->seen_before_start, ws.last_index);
	s->recovery_until_ms = clock_mono_ms() + RECOVERY_MS;
	executor_show_applied(s);
	atomic_store(&s->flushed_shown, s->applied);
	all->of[group] = s;
	return 0;
}

uint64_t executor_committed_first(struct executor *s, uint64_t held)
{
	if (held > s->commit)
		s->commit = held;
	return s->commit;
}

int executor_run(struct executor *s, struct err *e)
{
	return strand_start(&s->strand, s->name, e);
}

void executor_stop(struct executor *s)
{
	strand_stop(&s->strand);
	run(s);
	s->drain = (struct executor_drain){0};
	executor_lose_leadership(s);
	executor_apply_committed(s);
	executor_flush_now(s);
	fail_all(&s->waiting);
	executor_options_stop(s);
}
