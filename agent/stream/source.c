#include "agent/stream/source_state.h"

#include "common/clock.h"
#include "common/cond.h"
#include "common/log.h"
#include "common/mark.h"
#include "common/thread.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Pause between two rounds of a busy source; it grows with the number of replicas to wake. */
#define PACE_US 500
#define PACE_EACH_US 350
#define PACE_MAX_US 4000
#define BEAT_MS 200
#define LATER_MS 5		    /* until a postponed batch is tried again */
#define QUEUED_MAX (4u << 20)	    /* with more bytes in its queue, a link gets nothing */
#define FRAMES_WAITING_MAX 4096	    /* per replica; no real replica sends more */
#define FRAME_BYTES_MAX (64u << 10) /* no request is larger */
#define BATCHES_A_TURN 4	    /* then the next replica is served */

/* --- called by other threads --- */

static void post(struct stream_source *s, struct source_mail *m)
{
	m->next = NULL;
	pthread_mutex_lock(&s->lock);
	*s->last = m;
	s->last = &m->next;
	if (s->sleeping)
		pthread_cond_signal(&s->wake);
	pthread_mutex_unlock(&s->lock);
}

static struct source_mail *mail_new(struct stream_follower *from, int kind, uint8_t type,
				    struct slice body)
{
	struct source_mail *m = malloc(sizeof *m + body.n);

	if (!m)
		return NULL;
	m->kind = kind;
	m->from = from;
	m->type = type;
	m->n = body.n;
	if (body.n)
		memcpy(m->body, body.p, body.n);
	return m;
}

static void on_opened(void *ctx, struct link *l)
{
	struct stream_source *s = ctx;
	struct stream_follower *f = calloc(1, sizeof *f + s->o.groups_n * sizeof f->subs[0]);
	struct source_mail *m = f ? mail_new(f, SOURCE_OPENED, 0, (struct slice){0}) : NULL;

	if (!m) {
		free(f);
		link_close(l);
		return;
	}
	f->link = link_ref(l);
	f->id = link_peer(l)->node_id;
	snprintf(f->name, sizeof f->name, "%s", link_peer(l)->name);
	link_set_user(l, f);
	post(s, m);
}

static bool passes(struct stream_source *s, enum fault_way way, uint32_t id)
{
	return !faults_any(s->o.faults) || faults_passes(s->o.faults, way, id, clock_mono_ms());
}

static void on_frame(void *ctx, struct link *l, uint8_t type, struct slice body)
{
	struct stream_source *s = ctx;
	struct stream_follower *f = link_user(l);

	if (!f || !passes(s, FAULT_IN, f->id))
		return;
	struct source_mail *m =
		body.n <= FRAME_BYTES_MAX && atomic_fetch_add(&f->waiting, 1) < FRAMES_WAITING_MAX
			? mail_new(f, SOURCE_FRAME, type, body)
			: NULL;
	if (m)
		post(s, m);
	else
		link_close(l);
}

static void on_closed(void *ctx, struct link *l, const struct err *why)
{
	struct stream_source *s = ctx;
	struct stream_follower *f = link_user(l);

	(void)why;
	if (!f)
		return;
	struct source_mail *m = mail_new(f, SOURCE_CLOSED, 0, (struct slice){0});
	if (m)
		post(s, m);
	/* Without memory for the mail the follower stays in the list, and every send fails. */
}

void stream_source_events(struct stream_source *s, struct link_events *ret_events)
{
	*ret_events = (struct link_events){
		.opened = on_opened, .frame = on_frame, .closed = on_closed, .ctx = s};
}

void stream_source_committed(struct stream_source *s, uint32_t group, uint64_t index)
{
	if (atomic_load(&s->followers_n) == 0)
		return;
	struct stream_group *g = &s->groups[group];
	atomic_store(&g->committed, index);
	pthread_mutex_lock(&s->lock);
	g->times[g->times_n++ % TIMES_MAX] = (struct commit_time){index, clock_wall_us()};
	s->kicked = true;
	if (s->sleeping)
		pthread_cond_signal(&s->wake);
	pthread_mutex_unlock(&s->lock);
}

/* --- sending --- */

/* false: the link accepts nothing now. */
static bool send(struct stream_source *s, struct stream_follower *f, uint8_t type,
		 struct blob *body)
{
	if (!buf_ok(&s->head))
		return false;
	if (!passes(s, FAULT_OUT, f->id))
		return true;
	int rc = body ? link_send_blobs(f->link, type, buf_slice(&s->head), &body, 1)
		      : link_send(f->link, type, &(struct slice){s->head.data, s->head.len}, 1);
	if (rc == 0)
		f->sent_bytes += s->head.len + (body ? body->size_bytes : 0);
	return rc == 0;
}

static bool send_batch(struct stream_source *s, struct stream_follower *f, uint32_t group,
		       const struct encoded *en, const struct stream_view *v)
{
	struct subscription *sub = &f->subs[group];
	struct stream_batch head = {.group = group,
				    .epoch = sub->epoch,
				    .first = sub->next,
				    .count = en->count,
				    .prev_term = en->prev_term,
				    .committed = v->committed,
				    .term = v->term,
				    .leader = v->leader,
				    .hops = v->hops,
				    .wall_us = clock_wall_us(),
				    .raw_size = en->raw_size,
				    .compressed = en->compressed};

	buf_clear(&s->head);
	stream_put_batch_head(&s->head, &head);
	if (!send(s, f, STREAM_BATCH, en->count ? en->body : NULL))
		return false;
	sub->beat_ms = clock_mono_ms();
	sub->next += en->count;
	if (en->count)
		sub->last_term = en->last_term;
	sub->used += en->count ? stream_cost(en->raw_size, en->count) : 0;
	f->raw_bytes += en->raw_size;
	return true;
}

static void send_gone(struct stream_source *s, struct stream_follower *f, uint32_t group,
		      uint64_t first_index, uint64_t committed)
{
	struct subscription *sub = &f->subs[group];
	struct stream_gone gone = {group, sub->epoch, first_index, committed};

	if (!sub->gone)
		log_info("stream", "%s requests group %u from %llu, which requires a snapshot",
			 f->name, group, (unsigned long long)sub->next);
	sub->gone = true;
	sub->gone_first = first_index;
	sub->beat_ms = clock_mono_ms();
	buf_clear(&s->head);
	stream_put_gone(&s->head, &gone);
	send(s, f, STREAM_GONE, NULL);
}

static void refuse(struct stream_source *s, struct stream_follower *f, uint32_t group,
		   uint64_t epoch, const struct err *e)
{
	struct stream_refused r = {.group = group, .epoch = epoch, .code = e->code};

	snprintf(r.text, sizeof r.text, "%s", e->text);
	log_warn("stream", "cannot stream to %s: %s", f->name, e->text);
	buf_clear(&s->head);
	stream_put_refused(&s->head, &r);
	send(s, f, STREAM_REFUSED, NULL);
	if (group < s->o.groups_n)
		f->subs[group].active = false;
}

static bool may_send(const struct stream_follower *f)
{
	struct link_stats ls;

	link_stats(f->link, &ls);
	return ls.queued_bytes < QUEUED_MAX;
}

/* Sends one subscription's entries, up to its credit and BATCHES_A_TURN. true: there are more. */
static bool pump(struct stream_source *s, struct stream_follower *f, uint32_t group,
		 uint64_t *wake_ms)
{
	struct subscription *sub = &f->subs[group];
	struct stream_view v;
	struct encoded en;
	uint64_t first = 0, now_ms = clock_mono_ms();
	struct err e;

	s->o.view(s->o.ctx, group, &v);
	if (atomic_load(&s->groups[group].committed) > v.committed)
		v.committed = atomic_load(&s->groups[group].committed);
	if (sub->active && sub->next <= v.committed && sub->used >= sub->credit)
		MARK(stream_credit_used_up);
	for (unsigned turn = 0; sub->active && !sub->gone; turn++) {
		if (sub->next > v.committed || sub->used >= sub->credit || !may_send(f))
			break;
		if (turn == BATCHES_A_TURN)
			return true;
		switch (source_batch(s, group, sub, v.committed, &en, &first, &e)) {
		case BATCH_MADE: {
			bool sent = send_batch(s, f, group, &en, &v);
			blob_unref(en.body);
			if (!sent)
				return false;
			break;
		}
		case BATCH_LATER:
			if (now_ms + LATER_MS < *wake_ms)
				*wake_ms = now_ms + LATER_MS;
			turn = BATCHES_A_TURN;
			goto beat;
		case BATCH_GONE:
			send_gone(s, f, group, first, v.committed);
			break;
		case BATCH_FAILED:
			refuse(s, f, group, sub->epoch, &e);
			break;
		}
	}
beat:
	if (!sub->active)
		return false;
	if (now_ms >= sub->beat_ms + BEAT_MS && sub->gone) {
		send_gone(s, f, group, sub->gone_first, v.committed);
	} else if (now_ms >= sub->beat_ms + BEAT_MS) {
		send_batch(s, f, group, &(struct encoded){.prev_term = sub->last_term}, &v);
		sub->beat_ms = now_ms;
	}
	if (sub->beat_ms + BEAT_MS < *wake_ms)
		*wake_ms = sub->beat_ms + BEAT_MS;
	return false;
}

/* --- requests of replicas --- */

static void subscribe(struct stream_source *s, struct stream_follower *f, struct slice body)
{
	struct stream_subscribe *want = calloc(1, sizeof *want);
	struct err e;
	int rc = want ? stream_get_subscribe(want, body, &e)
		      : err_set(&e, ERR_NOMEM, "no memory for a subscription");

	if (rc == 0 && want->group >= s->o.groups_n)
		rc = err_set(&e, ERR_INVALID, "there is no group %u here", want->group);
	if (rc == 0)
		rc = source_check_incarnation(s, &want->incarnation, &e);
	if (rc == 0 && s->o.may_follow)
		rc = s->o.may_follow(s->o.ctx, f->id, want->understands, &want->filter, &e);
	if (rc < 0) {
		refuse(s, f, want ? want->group : 0, want ? want->epoch : 0, &e);
		free(want);
		return;
	}
	struct subscription *sub = &f->subs[want->group];
	f->understands = want->understands;
	f->incarnation = want->incarnation;
	*sub = (struct subscription){
		.active = true,
		.epoch = want->epoch,
		.next = want->from,
		.acked = want->from - 1,
		.credit = want->credit < STREAM_CREDIT_MAX ? want->credit : STREAM_CREDIT_MAX,
		.compress = want->compress,
		.filter = want->filter,
	};
	log_info("stream", "%s follows group %u from entry %llu", f->name, want->group,
		 (unsigned long long)want->from);
	free(want);
}

static void grant(struct stream_source *s, struct stream_follower *f, struct slice body)
{
	struct stream_grant g;

	if (stream_get_grant(&g, body, NULL) < 0 || g.group >= s->o.groups_n) {
		link_close(f->link);
		return;
	}
	struct subscription *sub = &f->subs[g.group];
	if (!sub->active || g.epoch != sub->epoch)
		return;
	if (g.applied > sub->acked)
		sub->acked = g.applied;
	/* Grants are totals, so one that arrives late reduces nothing. */
	if (g.credit > sub->used + STREAM_CREDIT_MAX)
		g.credit = sub->used + STREAM_CREDIT_MAX;
	if (g.credit > sub->credit)
		sub->credit = g.credit;
}

/* A request for a snapshot that waits for its answer. */
struct source_call {
	struct stream_source *s;
	struct link *link;
	uint32_t id;
};

static void answer_snapshot(void *ctx, struct slice body)
{
	struct source_call *a = ctx;

	if (body.n > 0 && passes(a->s, FAULT_OUT, a->id))
		link_send(a->link, STREAM_SNAPSHOT_TELL, &body, 1);
	link_unref(a->link);
	free(a);
}

static void ask_snapshot(struct stream_source *s, struct stream_follower *f, struct slice body)
{
	struct source_call *a = malloc(sizeof *a);

	/* Without memory there is no answer, and the replica asks again. */
	if (!a)
		return;
	*a = (struct source_call){s, link_ref(f->link), f->id};
	s->o.snapshot(s->o.ctx, body, answer_snapshot, a);
}

static void forget(struct stream_source *s, struct stream_follower *gone)
{
	pthread_mutex_lock(&s->lock);
	for (struct stream_follower **at = &s->followers; *at; at = &(*at)->next) {
		if (*at == gone) {
			*at = gone->next;
			atomic_fetch_sub(&s->followers_n, 1);
			break;
		}
	}
	pthread_mutex_unlock(&s->lock);
	log_info("stream", "%s stopped following", gone->name);
	link_unref(gone->link);
	free(gone);
}

static void frame(struct stream_source *s, struct source_mail *m)
{
	struct stream_follower *f = m->from;
	struct slice body = slice_of(m->body, m->n);

	atomic_fetch_sub(&f->waiting, 1);
	switch (m->type) {
	case STREAM_SUBSCRIBE:
		subscribe(s, f, body);
		break;
	case STREAM_GRANT:
		grant(s, f, body);
		break;
	case STREAM_SNAPSHOT_ASK:
		ask_snapshot(s, f, body);
		break;
	default:
		link_close(f->link);
	}
}

static void handle(struct stream_source *s, struct source_mail *m)
{
	switch (m->kind) {
	case SOURCE_OPENED:
		pthread_mutex_lock(&s->lock);
		m->from->next = s->followers;
		s->followers = m->from;
		atomic_fetch_add(&s->followers_n, 1);
		pthread_mutex_unlock(&s->lock);
		break;
	case SOURCE_FRAME:
		frame(s, m);
		break;
	case SOURCE_CLOSED:
		forget(s, m->from);
		break;
	}
	free(m);
}

/* --- the thread --- */

/* Serves every replica once; returns when to wake in monotonic us. */
static uint64_t serve(struct stream_source *s)
{
	uint64_t wake_ms = UINT64_MAX / 1000, now_ms = clock_mono_ms();
	bool more = false;

	link_hold();
	for (struct stream_follower *f = s->followers; f; f = f->next) {
		for (uint32_t g = 0; g < s->o.groups_n && source_may_stay(s, f, now_ms); g++) {
			if (f->subs[g].active)
				more |= pump(s, f, g, &wake_ms);
		}
	}
	link_release();
	source_show(s);
	s->served_us = clock_mono_us();
	return more ? 0 : wake_ms * 1000;
}

static void sleep_until(struct stream_source *s, uint64_t us)
{
	s->sleeping = true;
	if (us >= UINT64_MAX / 1000000u)
		pthread_cond_wait(&s->wake, &s->lock);
	else
		cond_wait_until_us(&s->wake, &s->lock, us);
	s->sleeping = false;
}

static uint64_t pace_us(struct stream_source *s)
{
	uint64_t us = PACE_US + (uint64_t)PACE_EACH_US * atomic_load(&s->followers_n);

	return us < PACE_MAX_US ? us : PACE_MAX_US;
}

/* Called with the lock. Waits for mail, the time, or a commit that is due to be sent. */
static void wait(struct stream_source *s, uint64_t wake_us)
{
	while (!s->stop && !s->first) {
		uint64_t now_us = clock_mono_us(), until = wake_us;
		if (s->kicked && s->served_us + pace_us(s) < until)
			until = s->served_us + pace_us(s);
		if (until <= now_us)
			return;
		/* Sleep instead of waiting on the condition variable, so that frequent commits do
		 * not each wake this thread. */
		if (s->kicked) {
			pthread_mutex_unlock(&s->lock);
			struct timespec pause = {0, (long)(until - now_us) * 1000};
			clock_nanosleep(CLOCK_MONOTONIC, 0, &pause, NULL);
			pthread_mutex_lock(&s->lock);
		} else {
			sleep_until(s, until);
		}
	}
}

/* Called with the lock, which it releases while it works; returns when to wake in monotonic us. */
static uint64_t round_of(struct stream_source *s)
{
	struct source_mail *list = s->first;

	s->first = NULL;
	s->last = &s->first;
	s->kicked = false;
	pthread_mutex_unlock(&s->lock);
	while (list) {
		struct source_mail *m = list;
		list = m->next;
		handle(s, m);
	}
	uint64_t wake_us = serve(s);
	pthread_mutex_lock(&s->lock);
	return wake_us;
}

static void *run(void *arg)
{
	struct stream_source *s = arg;
	uint64_t wake_us = UINT64_MAX;

	pthread_mutex_lock(&s->lock);
	while (!s->stop) {
		wait(s, wake_us);
		wake_us = round_of(s);
	}
	pthread_mutex_unlock(&s->lock);
	return NULL;
}

bool stream_source_waits(struct stream_source *s)
{
	pthread_mutex_lock(&s->lock);
	bool waits = s->first || (s->kicked && s->served_us + pace_us(s) <= clock_mono_us());
	pthread_mutex_unlock(&s->lock);
	return waits;
}

uint64_t stream_source_step(struct stream_source *s)
{
	pthread_mutex_lock(&s->lock);
	uint64_t wake_us = round_of(s);
	if (s->kicked && s->served_us + pace_us(s) < wake_us)
		wake_us = s->served_us + pace_us(s);
	pthread_mutex_unlock(&s->lock);
	return wake_us;
}

int stream_source_new(struct stream_source **ret_source, const struct stream_source_options *o,
		      struct err *e)
{
	struct stream_source *s = calloc(1, sizeof *s + o->groups_n * sizeof s->groups[0]);

	if (!s)
		return err_set(e, ERR_NOMEM, "no memory for the streams");
	s->zstd = ZSTD_createCCtx();
	if (!s->zstd) {
		free(s);
		return err_set(e, ERR_NOMEM, "no memory for the streams");
	}
	s->o = *o;
	s->last = &s->first;
	pthread_mutex_init(&s->lock, NULL);
	cond_init_monotonic(&s->wake);
	buf_init(&s->items, STREAM_BATCH_RAW_MAX);
	buf_init(&s->part, WAL_ENTRY_BYTES_MAX + (1u << 20));
	buf_init(&s->head, 1u << 20);
	*ret_source = s;
	return 0;
}

int stream_source_run(struct stream_source *s, struct err *e)
{
	s->running = thread_spawn(&s->thread, "stream", run, s, e) == 0;
	return s->running ? 0 : ERR_IO;
}

void stream_source_stop(struct stream_source *s)
{
	if (!s)
		return;
	pthread_mutex_lock(&s->lock);
	s->stop = true;
	pthread_cond_signal(&s->wake);
	pthread_mutex_unlock(&s->lock);
	if (s->running)
		pthread_join(s->thread, NULL);
	s->running = false;
}

void stream_source_free(struct stream_source *s)
{
	if (!s)
		return;
	stream_source_stop(s);
	/* Followers whose SOURCE_OPENED was not handled yet are in no list. */
	for (struct source_mail *m = s->first, *next; m; m = next) {
		next = m->next;
		if (m->kind == SOURCE_OPENED) {
			m->from->next = s->followers;
			s->followers = m->from;
		}
		free(m);
	}
	for (struct stream_follower *f = s->followers, *next; f; f = next) {
		next = f->next;
		link_unref(f->link);
		free(f);
	}
	source_batches_drop(s);
	ZSTD_freeCCtx(s->zstd);
	buf_done(&s->items);
	buf_done(&s->part);
	buf_done(&s->head);
	pthread_cond_destroy(&s->wake);
	pthread_mutex_destroy(&s->lock);
	free(s);
}
