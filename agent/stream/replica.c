#include "agent/stream/replica_state.h"

#include "agent/snapshot/sink.h"
#include "common/clock.h"
#include "common/cond.h"
#include "common/log.h"
#include "common/mark.h"
#include "common/thread.h"

#include <stdlib.h>
#include <string.h>

#define CREDIT_ALL (16u << 20) /* bytes, divided among the groups */
#define CREDIT_LEAST (1u << 20)
#define ARRIVED_MAX (128u << 20) /* no real source sends more at once */
#define TICK_MS 50
#define SYNCED_ENTRIES 1000

void replica_list_init(struct mail_list *l)
{
	l->first = NULL;
	l->last = &l->first;
}

static void add(struct mail_list *l, struct replica_mail *m)
{
	m->next = NULL;
	*l->last = m;
	l->last = &m->next;
}

static struct replica_mail *take(struct mail_list *l)
{
	struct replica_mail *m = l->first;

	if (m) {
		l->first = m->next;
		if (!l->first)
			l->last = &l->first;
	}
	return m;
}

static void mail_free(struct replica_mail *m)
{
	link_unref(m->link);
	free(m);
}

struct replica_mail *replica_mail_new(enum replica_mail_kind kind, struct link *l, uint8_t type,
				      struct slice body)
{
	struct replica_mail *m = malloc(sizeof *m + body.n);

	if (!m)
		return NULL;
	*m = (struct replica_mail){.kind = kind, .type = type, .n = body.n};
	m->link = l ? link_ref(l) : NULL;
	if (body.n)
		memcpy(m->body, body.p, body.n);
	return m;
}

void replica_post(struct replica *r, struct replica_mail *take_mail)
{
	struct replica_mail *m = take_mail;

	if (!m) {
		struct err e;
		err_set(&e, ERR_NOMEM, "no memory for the replica's queue");
		r->o.fatal(r->o.ctx, &e);
		return;
	}
	bool frame = m->kind == REPLICA_FRAME;
	pthread_mutex_lock(&r->lock);
	bool room = !frame || r->arrived_bytes + m->n <= ARRIVED_MAX;
	if (room)
		add(frame ? &r->arrived : &r->control, m);
	if (room && frame)
		r->arrived_bytes += m->n;
	pthread_cond_signal(&r->wake);
	pthread_mutex_unlock(&r->lock);
	if (!room)
		mail_free(m);
}

void replica_persisted(struct replica *r, const struct wal_synced *rows, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		struct replica_mail *m = replica_mail_new(REPLICA_PERSISTED, NULL, 0,
							  slice_of(&rows[i], sizeof rows[i]));
		replica_post(r, m);
	}
}

void replica_applied(struct replica *r)
{
	pthread_mutex_lock(&r->lock);
	r->kicked = true;
	pthread_cond_signal(&r->wake);
	pthread_mutex_unlock(&r->lock);
}

void replica_compact(struct replica *r, uint32_t group, uint64_t index)
{
	struct replica_mail *m = replica_mail_new(REPLICA_COMPACT, NULL, 0, (struct slice){0});

	if (m) {
		m->group = group;
		m->index = index;
	}
	replica_post(r, m);
}

/* --- the thread --- */

bool replica_synced(struct replica *r)
{
	for (uint32_t g = 0; g < r->o.groups_n; g++) {
		const struct follow *f = &r->groups[g];
		if (f->gone_first || f->sink || f->install_id ||
		    f->applied_seen + SYNCED_ENTRIES < f->committed)
			return false;
	}
	return true;
}

static void persisted(struct replica *r, const struct wal_synced *row)
{
	struct follow *f = &r->groups[row->group];

	replica_snapshot_persisted(r, row->group, row->persist_id);
	if (row->last_index > f->synced)
		f->synced = row->last_index;
}

/* The term of an entry in the log; 0: the log does not have it. */
static uint64_t term_at(struct replica *r, uint32_t group, uint64_t index)
{
	struct wal_group_state ws;
	uint64_t term = 0;

	wal_group(r->o.wal, group, &ws);
	if (index < ws.first_index || index > ws.last_index)
		return 0;
	for (size_t i = 0; i < ws.runs_n && ws.runs[i].first <= index; i++)
		term = ws.runs[i].term;
	return term;
}

static void compact(struct replica *r, uint32_t group, uint64_t index)
{
	uint64_t term = term_at(r, group, index);
	struct err e;

	if (term == 0 || index > r->groups[group].synced)
		return;
	if (wal_compact(r->o.wal, group, index, term, &e) < 0)
		r->o.fatal(r->o.ctx, &e);
	r->o.kick_log(r->o.ctx);
}

static void opened(struct replica *r)
{
	log_info("stream", "following %s (%s)", r->sources[r->sync.source].name,
		 r->sources[r->sync.source].peer);
	r->open = true;
	for (uint32_t g = 0; g < r->o.groups_n; g++)
		replica_subscribe(r, g);
}

static void control(struct replica *r, struct replica_mail *m, uint64_t now_ms)
{
	struct wal_synced row;
	struct err why = {0};

	switch (m->kind) {
	case REPLICA_OPENED:
		if (m->link == r->link)
			opened(r);
		break;
	case REPLICA_CLOSED:
		err_set(&why, ERR_CLOSED, "%.*s", (int)m->n, (const char *)m->body);
		if (m->link == r->link)
			replica_hang_up(r, now_ms, &why, false);
		break;
	case REPLICA_PERSISTED:
		memcpy(&row, m->body, sizeof row);
		persisted(r, &row);
		break;
	case REPLICA_COMPACT:
		compact(r, m->group, m->index);
		break;
	case REPLICA_FRAME:
		break;
	}
}

static void refused(struct replica *r, struct slice body, uint64_t now_ms)
{
	struct stream_refused no;
	struct err e;

	if (stream_get_refused(&no, body, &e) == 0) {
		if (no.group < r->o.groups_n && no.epoch != r->groups[no.group].epoch)
			return;
		err_set(&e, no.code, "refused: %s", no.text);
	}
	replica_hang_up(r, now_ms, &e, false);
}

static void frame(struct replica *r, struct replica_mail *m, uint64_t now_ms)
{
	struct slice body = slice_of(m->body, m->n);
	struct stream_gone gone;
	struct err e;
	int rc = 0;

	switch (m->type) {
	case STREAM_BATCH:
		rc = replica_take_batch(r, body, &e);
		break;
	case STREAM_GONE:
		rc = stream_get_gone(&gone, body, &e);
		if (rc == 0 && gone.group < r->o.groups_n)
			replica_gone(r, &gone);
		break;
	case STREAM_REFUSED:
		refused(r, body, now_ms);
		return;
	case STREAM_SNAPSHOT_TELL:
		r->received_bytes += m->n;
		replica_snapshot_receive(r, body, now_ms);
		break;
	default:
		rc = err_set(&e, ERR_PROTOCOL, "received a frame of unknown kind %u", m->type);
	}
	if (rc < 0) {
		replica_hang_up(r, now_ms, &e, rc == ERR_CORRUPT);
		return;
	}
	r->loud = false;
	r->why.text[0] = 0;
	sync_heard(&r->sync, replica_synced(r), now_ms);
}

static void frames(struct replica *r, uint64_t now_ms)
{
	while (r->frames.first && (r->frames.first->type != STREAM_BATCH || replica_has_room(r))) {
		struct replica_mail *m = take(&r->frames);
		bool ours = m->link == r->link && r->open;
		pthread_mutex_lock(&r->lock);
		r->arrived_bytes -= m->n;
		pthread_mutex_unlock(&r->lock);
		if (ours && (!faults_any(r->o.faults) ||
			     faults_passes(r->o.faults, FAULT_IN, replica_source_id(r), now_ms)))
			frame(r, m, now_ms);
		mail_free(m);
	}
}

/* Received frames wait for space in the log. That is not the source's fault, so it does not count
 * as silent. */
static void wait_for_room(struct replica *r, uint64_t now_ms)
{
	static struct log_limit limit;
	uint64_t left_out;

	if (!r->frames.first)
		return;
	r->sync.heard_ms = now_ms;
	for (uint32_t g = 0; g < r->o.groups_n; g++)
		r->groups[g].heard_ms = now_ms;
	if (!wal_room(r->o.wal) && log_allowed(&limit, &left_out))
		log_error("stream", "no disk space for the log: replication is paused");
}

static void show(struct replica *r)
{
	struct hist *both = malloc(sizeof *both);

	pthread_mutex_lock(&r->lock);
	r->shown = (struct replica_state){.state = r->sync.state,
					  .source_id = r->open ? replica_source_id(r) : 0,
					  .retries = r->sync.retries,
					  .gave_up = sync_gave_up(&r->sync),
					  .filtered = r->filter.namespaces.n > 0 ||
						      r->filter.tables.n > 0,
					  .received_bytes = r->received_bytes,
					  .raw_bytes = r->raw_bytes,
					  .batches = r->batches};
	memcpy(r->shown.error, r->why.text, sizeof r->shown.error);
	if (both) {
		*both = r->lag;
		hist_merge(both, &r->lag_before);
		r->shown.lag_p50_ms = (double)hist_percentile(both, 50) / 1000.0;
		r->shown.lag_p99_ms = (double)hist_percentile(both, 99) / 1000.0;
	}
	for (uint32_t g = 0; g < r->o.groups_n; g++) {
		const struct follow *f = &r->groups[g];
		struct snapshot_progress p = {0};
		if (f->sink)
			snapshot_sink_progress(f->sink, &p);
		r->shown_groups[g] =
			(struct replica_group){.seq = f->applied_seen,
					       .last_index = f->next - 1,
					       .synced = f->synced,
					       .source_seq = f->committed,
					       .term = f->term,
					       .leader = f->leader,
					       .lag_ms = replica_lag_ms(f, f->applied_seen),
					       .snapshot = f->sink != NULL,
					       .snapshot_done = p.done_bytes,
					       .snapshot_total = p.total_bytes};
	}
	pthread_mutex_unlock(&r->lock);
	free(both);
}

/* Does everything that is due; returns when to wake in monotonic ms. */
static uint64_t tick(struct replica *r, uint64_t now_ms)
{
	uint64_t wake_ms = now_ms + TICK_MS;
	struct err e;

	for (uint32_t g = 0; g < r->o.groups_n; g++) {
		replica_look_applied(r, g, now_ms);
		/* The subscription or its answer was lost. */
		if (r->open && now_ms >= r->groups[g].heard_ms + SYNC_SILENCE_MS &&
		    !r->groups[g].install_id) {
			MARK(stream_subscribed_again_in_silence);
			replica_subscribe(r, g);
		}
		uint64_t at = replica_snapshot_step(r, g, now_ms);
		wake_ms = at < wake_ms ? at : wake_ms;
	}
	if (sync_silent(&r->sync, now_ms)) {
		MARK(stream_source_silent);
		err_set(&e, ERR_TIMEOUT, "nothing received for %d ms", SYNC_SILENCE_MS);
		replica_hang_up(r, now_ms, &e, false);
	}
	if (atomic_load(&r->hurries))
		sync_hurry(&r->sync, now_ms);
	if (sync_due(&r->sync, now_ms))
		replica_dial(r, now_ms);
	if (now_ms >= r->tick_ms + TICK_MS) {
		r->tick_ms = now_ms;
		if (r->o.faults)
			faults_tick(r->o.faults, now_ms);
		show(r);
	}
	return wake_ms;
}

static bool has_mail(const struct replica *r)
{
	return r->kicked || r->control.first || r->arrived.first;
}

/* Called with the lock, which it releases while it works; returns when to wake in monotonic ms. */
static uint64_t round_of(struct replica *r)
{
	struct mail_list list = r->control;

	replica_list_init(&r->control);
	for (struct replica_mail *m; (m = take(&r->arrived));)
		add(&r->frames, m);
	r->kicked = false;
	pthread_mutex_unlock(&r->lock);
	uint64_t now_ms = clock_mono_ms();
	link_hold();
	while (list.first) {
		struct replica_mail *m = list.first;
		list.first = m->next;
		control(r, m, now_ms);
		mail_free(m);
	}
	frames(r, now_ms);
	wait_for_room(r, now_ms);
	uint64_t wake_ms = tick(r, now_ms);
	link_release();
	pthread_mutex_lock(&r->lock);
	return wake_ms;
}

static void *run(void *arg)
{
	struct replica *r = arg;
	uint64_t wake_ms = 0;

	pthread_mutex_lock(&r->lock);
	while (!r->stop) {
		if (!has_mail(r))
			cond_wait_until_ms(&r->wake, &r->lock, wake_ms);
		wake_ms = round_of(r);
	}
	pthread_mutex_unlock(&r->lock);
	return NULL;
}

bool replica_waits(struct replica *r)
{
	pthread_mutex_lock(&r->lock);
	bool waits = has_mail(r);
	pthread_mutex_unlock(&r->lock);
	return waits;
}

uint64_t replica_step(struct replica *r)
{
	pthread_mutex_lock(&r->lock);
	uint64_t wake_ms = round_of(r);
	pthread_mutex_unlock(&r->lock);
	return wake_ms * 1000;
}

static void group_init(struct replica *r, uint32_t group)
{
	struct follow *f = &r->groups[group];
	struct wal_group_state ws;

	wal_group(r->o.wal, group, &ws);
	f->next = ws.last_index + 1;
	f->last_term = ws.runs_n ? ws.runs[ws.runs_n - 1].term : ws.base_term;
	f->synced = f->committed = ws.last_index;
	f->term = f->last_term;
	f->applied_seen = r->o.applied(r->o.ctx, group);
}

int replica_new(struct replica **ret_replica, const struct replica_options *o, struct err *e)
{
	struct replica *r = calloc(1, sizeof *r + o->groups_n * sizeof r->groups[0]);

	if (!r)
		return err_set(e, ERR_NOMEM, "no memory for the replica");
	r->o = *o;
	int rc = stream_names_parse(&r->filter.namespaces, o->conf->replica_namespaces, e);
	if (rc == 0)
		rc = stream_names_parse(&r->filter.tables, o->conf->replica_tables, e);
	if (rc < 0) {
		free(r);
		return rc;
	}
	if (o->credit_bytes)
		r->credit_bytes = o->credit_bytes;
	else
		r->credit_bytes = CREDIT_ALL / o->groups_n > CREDIT_LEAST ? CREDIT_ALL / o->groups_n
									  : CREDIT_LEAST;
	r->hops = 1;
	pthread_mutex_init(&r->lock, NULL);
	cond_init_monotonic(&r->wake);
	replica_list_init(&r->control);
	replica_list_init(&r->arrived);
	replica_list_init(&r->frames);
	hist_clear(&r->lag);
	hist_clear(&r->lag_before);
	buf_init(&r->out, 1u << 20);
	for (uint32_t g = 0; g < o->groups_n; g++)
		group_init(r, g);
	r->sources_n = (uint32_t)o->sources(o->ctx, r->sources, REPLICA_SOURCES_MAX);
	/* With "any", start at a source chosen by this node's id, so that replicas spread over the
	 * nodes; an explicit list is tried in its order. */
	bool any = strcmp(o->conf->replica_source, "any") == 0;
	sync_init(&r->sync, r->sources_n, any ? o->conf->id : 0, o->conf->replica_retries, o->seed,
		  clock_mono_ms());
	show(r);
	*ret_replica = r;
	return 0;
}

void replica_begin(struct replica *r)
{
	for (uint32_t g = 0; g < r->o.groups_n; g++)
		r->o.commit(r->o.ctx, g, r->groups[g].synced);
}

int replica_run(struct replica *r, struct err *e)
{
	replica_begin(r);
	r->running = thread_spawn(&r->thread, "replica", run, r, e) == 0;
	return r->running ? 0 : ERR_IO;
}

void replica_stop(struct replica *r)
{
	if (!r)
		return;
	pthread_mutex_lock(&r->lock);
	r->stop = true;
	pthread_cond_signal(&r->wake);
	pthread_mutex_unlock(&r->lock);
	if (r->running)
		pthread_join(r->thread, NULL);
	r->running = false;
	if (r->link)
		link_close(r->link);
}

static void list_free(struct mail_list *l)
{
	for (struct replica_mail *m; (m = take(l));)
		mail_free(m);
}

void replica_free(struct replica *r)
{
	if (!r)
		return;
	replica_stop(r);
	link_unref(r->link);
	list_free(&r->control);
	list_free(&r->arrived);
	list_free(&r->frames);
	for (uint32_t g = 0; g < r->o.groups_n; g++) {
		snapshot_sink_free(r->groups[g].sink);
		free(r->groups[g].ring);
	}
	buf_done(&r->out);
	pthread_cond_destroy(&r->wake);
	pthread_mutex_destroy(&r->lock);
	free(r);
}

void replica_group(struct replica *r, uint32_t group, struct replica_group *ret_group)
{
	pthread_mutex_lock(&r->lock);
	*ret_group = r->shown_groups[group];
	pthread_mutex_unlock(&r->lock);
	/* The thread updates the copy only now and then; this is the current value. */
	uint64_t applied = r->o.applied(r->o.ctx, group);
	if (applied > ret_group->seq && !r->o.conf->replica_ack_only)
		ret_group->seq = applied;
	if (ret_group->last_index < ret_group->seq)
		ret_group->last_index = ret_group->seq;
	if (ret_group->seq >= ret_group->source_seq)
		ret_group->lag_ms = 0;
}

void replica_hurry(struct replica *r, bool on)
{
	atomic_store(&r->hurries, on);
}

uint32_t replica_hops(struct replica *r)
{
	pthread_mutex_lock(&r->lock);
	uint32_t hops = r->hops;
	pthread_mutex_unlock(&r->lock);
	return hops;
}

void replica_state(struct replica *r, struct replica_state *ret_state)
{
	pthread_mutex_lock(&r->lock);
	*ret_state = r->shown;
	pthread_mutex_unlock(&r->lock);
}
