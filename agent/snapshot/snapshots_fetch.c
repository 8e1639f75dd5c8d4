#include "agent/snapshot/snapshots_state.h"

#include "common/clock.h"
#include "common/log.h"
#include "common/mark.h"
#include "agent/base/fatal.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define SAY_AGAIN_MS 60000

static void send(void *ctx, struct slice body)
{
	struct snapshot_fetch *f = ctx;

	peers_send_snapshot(f->s->o.peers, f->from, PEER_SNAPSHOT_ASK, body);
}

static void done(struct snapshot_fetch *f, uint64_t index)
{
	snapshots_send(f->s, f->from, PEER_SNAPSHOT_DONE, f->group, f->leader_term, index);
}

static void end(struct snapshot_fetch *f)
{
	snapshot_sink_free(f->sink);
	f->sink = NULL;
	f->state = FETCH_NOT;
}

void fetch_offered(struct snapshots *s, uint32_t group, uint32_t from, uint64_t term,
		   uint64_t min_index, uint64_t now_ms)
{
	struct snapshot_fetch *f = &s->fetches[group];
	char name[32];
	struct err e;

	if (f->state != FETCH_NOT && term < f->leader_term)
		return;
	if (f->state != FETCH_NOT && f->from != from)
		MARK(snapshot_offered_by_another);
	f->from = from;
	f->leader_term = term;
	/* Accept an older snapshot: a new leader may have applied less than the old one had
	 * compacted, and may need this node before it can commit more. */
	if (f->state == FETCHING)
		snapshot_sink_accept(f->sink, min_index);
	/* Without space the log could not be restarted after the snapshot. */
	if (f->state != FETCH_NOT || now_ms < f->again_ms || !wal_room(s->o.wal))
		return;
	f->s = s;
	f->group = group;
	struct snapshot_sink_options o = {
		.disk = s->o.env->disk,
		.data = s->o.conf->data,
		.group = group,
		.min_index = min_index,
		.chunk_bytes = s->o.env->snapshot_chunk_bytes,
		.send = send,
		.ctx = f,
	};
	if (snapshot_sink_new(&f->sink, &o, &e) < 0) {
		log_error("snapshot", "%s: cannot fetch a snapshot: %s",
			  core_group_name(group, name, sizeof name), e.text);
		done(f, 0);
		return;
	}
	f->state = FETCHING;
	f->heard_ms = f->began_ms = now_ms;
	log_info("snapshot", "%s: fetching a snapshot from node %u",
		 core_group_name(group, name, sizeof name), from);
}

void fetches_receive(struct snapshots *s, uint32_t from, struct slice body, uint64_t now_ms)
{
	struct snapshot_answer a;
	struct err e;

	if (snapshot_answer_get(&a, body, &e) < 0 || a.group >= s->o.groups_n)
		return;
	struct snapshot_fetch *f = &s->fetches[a.group];
	if (f->state != FETCHING || f->from != from)
		return;
	f->heard_ms = now_ms;
	snapshot_sink_receive(f->sink, body, now_ms);
}

/* The snapshot is complete and verified: asks the core whether it is wanted. */
static void whole(struct snapshots *s, struct snapshot_fetch *f)
{
	const struct manifest *m = snapshot_sink_manifest(f->sink);
	struct raft_config config = {.index = m->config_index, .n = m->members_n};
	struct placing *p = &s->placing[f->group];
	struct snapshot_progress at;
	char name[32];
	struct err e;

	snapshot_sink_progress(f->sink, &at);
	log_info("snapshot",
		 "%s: fetched the snapshot at %" PRIu64 " from node %u: %" PRIu64 " bytes, %" PRIu64
		 " of them resumed, %" PRIu64 " ms",
		 core_group_name(f->group, name, sizeof name), m->index, f->from, at.total_bytes,
		 at.resumed_bytes, clock_mono_ms() - f->began_ms);
	for (unsigned i = 0; i < m->members_n && i < RAFT_PEERS_MAX; i++)
		config.members[i] = (struct raft_member){
			.id = m->members[i].id, .role = (enum raft_member_role)m->members[i].role};
	pthread_mutex_lock(&s->lock);
	manifest_done(&p->m);
	p->m = (struct manifest){0};
	p->wanted = false;
	strcpy(p->dir, snapshot_sink_dir(f->sink));
	int rc = manifest_copy(&p->m, m, &e);
	pthread_mutex_unlock(&s->lock);
	if (rc < 0)
		agent_fatal("snapshot", &e);
	f->state = FETCH_TELLING;
	loop_snapshot_received(s->loop, f->group, m->index, m->term, f->leader_term, &config);
}

void fetch_taken(struct snapshots *s, uint32_t group, bool wanted, bool have)
{
	struct snapshot_fetch *f = &s->fetches[group];
	struct err e;

	if (f->state != FETCH_TELLING)
		return;
	if (wanted) {
		f->state = FETCH_PLACING;
		return;
	}
	if (disk_remove_dir(s->o.env->disk, snapshot_sink_dir(f->sink), &e) < 0)
		log_warn("snapshot", "an unused snapshot remains until the next start: %s", e.text);
	done(f, have ? snapshot_sink_manifest(f->sink)->index : 0);
	end(f);
}

void fetch_installed(struct snapshots *s, uint32_t group, uint64_t index)
{
	struct snapshot_fetch *f = &s->fetches[group];

	/* It may be installed before this thread learns that it is wanted. */
	if (f->state != FETCH_TELLING && f->state != FETCH_PLACING)
		return;
	done(f, index);
	end(f);
}

/* Did the log reach the snapshot's index meanwhile, with entries from a leader that still had
 * them? */
static bool overtaken(struct snapshots *s, struct snapshot_fetch *f)
{
	struct snapshot_progress at;
	struct core_view v;

	snapshot_sink_progress(f->sink, &at);
	loop_view(s->loop, f->group, &v);
	return at.index != 0 && v.commit >= at.index;
}

static void fetch_step(struct snapshots *s, struct snapshot_fetch *f, uint64_t now_ms)
{
	uint64_t silence_ms = FETCH_SILENCES * (uint64_t)s->o.conf->silence_ms;
	struct err why = {0};
	char name[32];
	uint64_t next = snapshot_sink_step(f->sink, now_ms);

	switch (snapshot_sink_state(f->sink, &why)) {
	case SINK_WHOLE:
		whole(s, f);
		return;
	case SINK_FAILED:
		MARK(snapshot_fetch_failed);
		/* The failure may last for hours, such as a full disk on either side. */
		if (why.code != f->said_code || now_ms >= f->said_ms + SAY_AGAIN_MS) {
			log_error("snapshot",
				  "%s: cannot fetch the snapshot: %s; retrying every few seconds",
				  core_group_name(f->group, name, sizeof name), why.text);
			f->said_code = why.code;
			f->said_ms = now_ms;
		}
		done(f, 0);
		end(f);
		f->again_ms = now_ms + FETCH_AGAIN_MS;
		return;
	case SINK_RUNNING:
		break;
	}
	if (overtaken(s, f)) {
		struct snapshot_progress at;
		MARK(snapshot_fetch_overtaken);
		snapshot_sink_progress(f->sink, &at);
		done(f, at.index);
		end(f);
	} else if (now_ms >= f->heard_ms + silence_ms) {
		end(f);
	} else {
		if (next > f->heard_ms + silence_ms)
			next = f->heard_ms + silence_ms;
		if (next < s->next_ms)
			s->next_ms = next;
	}
}

void fetches_step(struct snapshots *s, uint64_t now_ms)
{
	for (uint32_t g = 0; g < s->o.groups_n; g++) {
		if (s->fetches[g].state == FETCHING)
			fetch_step(s, &s->fetches[g], now_ms);
	}
}
