#include "agent/stream/replica_state.h"

#include "agent/wal/decided.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/mark.h"

#include <stdlib.h>
#include <string.h>

#define STAGED_MAX (64u << 20) /* bytes that wait for the disk */
#define GRANT_MS 50
#define GRANT_AGAIN_MS 1000
#define LAG_WINDOW_MS 10000

bool replica_has_room(struct replica *r)
{
	return wal_room(r->o.wal) && wal_staged_bytes(r->o.wal) < STAGED_MAX;
}

void replica_note_progress(struct follow *f, uint64_t committed, uint64_t term, uint32_t leader)
{
	/* A source that is behind reports an older leader. */
	if (term >= f->term)
		f->leader = leader;
	f->term = term > f->term ? term : f->term;
	if (committed <= f->committed)
		return;
	f->committed = committed;
	/* Full: overwrite the newest sample, since the older ones determine the lag. */
	if (f->samples_n == SAMPLES_MAX)
		f->samples_n--;
	f->samples[f->samples_n++] = (struct commit_sample){committed, clock_mono_us()};
}

double replica_lag_ms(const struct follow *f, uint64_t applied)
{
	uint64_t now_us = clock_mono_us();

	for (size_t i = 0; i < f->samples_n; i++) {
		if (f->samples[i].seq > applied)
			return (double)(now_us - f->samples[i].mono_us) / 1000.0;
	}
	return 0;
}

static int push(struct follow *f, struct under_way w, struct err *e)
{
	if (f->ring_n == f->ring_cap) {
		size_t cap = f->ring_cap ? f->ring_cap * 2 : 64;
		struct under_way *ring = calloc(cap, sizeof *ring);
		if (!ring)
			return err_set(e, ERR_NOMEM, "no memory for pending entries");
		for (size_t i = 0; i < f->ring_n; i++)
			ring[i] = f->ring[(f->ring_first + i) & (f->ring_cap - 1)];
		free(f->ring);
		f->ring = ring;
		f->ring_cap = cap;
		f->ring_first = 0;
	}
	f->ring[(f->ring_first + f->ring_n++) & (f->ring_cap - 1)] = w;
	return 0;
}

static void note_lag(struct replica *r, uint64_t commit_us, uint64_t now_ms)
{
	uint64_t now_us = clock_wall_us();

	if (commit_us == 0)
		return;
	if (now_ms >= r->lag_since_ms + LAG_WINDOW_MS) {
		r->lag_before = r->lag;
		hist_clear(&r->lag);
		r->lag_since_ms = now_ms;
	}
	hist_add(&r->lag, now_us > commit_us ? now_us - commit_us : 0);
}

static bool is_done(const struct follow *f, const struct under_way *w, uint64_t applied)
{
	return w->last <= applied || (w->has_part && w->last <= f->synced);
}

void replica_look_applied(struct replica *r, uint32_t group, uint64_t now_ms)
{
	struct follow *f = &r->groups[group];
	bool ack_only = r->o.conf->replica_ack_only;
	uint64_t applied = ack_only ? f->next - 1 : r->o.applied(r->o.ctx, group);

	while (f->ring_n > 0 && is_done(f, &f->ring[f->ring_first], applied)) {
		const struct under_way *w = &f->ring[f->ring_first];
		f->owed += w->cost;
		note_lag(r, w->commit_us, now_ms);
		f->ring_first = (f->ring_first + 1) & (f->ring_cap - 1);
		f->ring_n--;
	}
	size_t past = 0;
	while (past < f->samples_n && f->samples[past].seq <= applied)
		past++;
	memmove(f->samples, f->samples + past, (f->samples_n - past) * sizeof f->samples[0]);
	f->samples_n -= past;
	f->applied_seen = applied;
	bool changed = f->owed > 0 || applied != f->granted_applied;
	/* The last grant may have been lost. Then no entries arrive that would cause another,
	 * although the source is still heard. */
	bool again = f->committed >= f->next && now_ms >= f->granted_ms + GRANT_AGAIN_MS;
	bool due =
		changed && (f->owed >= r->credit_bytes / 4 || now_ms >= f->granted_ms + GRANT_MS);
	if (!r->open || (!due && !again))
		return;
	if (!changed)
		MARK(stream_grant_said_again);
	f->credit += f->owed;
	f->owed = 0;
	f->granted_ms = now_ms;
	/* Only acknowledge what is durable here. */
	bool durable = ack_only || applied <= f->synced;
	struct stream_grant g = {group, f->epoch, durable ? applied : f->synced, f->credit};
	f->granted_applied = g.applied;
	buf_clear(&r->out);
	stream_put_grant(&r->out, &g);
	replica_send(r, STREAM_GRANT);
}

/* Both logs must agree as far as they overlap. */
static int check_continues(const struct follow *f, const struct stream_batch *b, struct err *e)
{
	if (b->prev_term == 0 || f->last_term == 0 || b->prev_term == f->last_term)
		return 0;
	return err_set(e, ERR_CORRUPT,
		       "this replica's log has diverged from its source: entry %llu of group %u "
		       "has term %llu here and term %llu there; nothing was applied. If the "
		       "cluster was rebuilt or restored, remove this replica's data directory, "
		       "except offline/, and restart it to fetch everything again",
		       (unsigned long long)(b->first - 1), b->group,
		       (unsigned long long)f->last_term, (unsigned long long)b->prev_term);
}

/* Treats the batch as if it had been stored and applied. */
static int acknowledge(struct follow *f, const struct stream_batch *b, struct err *e)
{
	f->next += b->count;
	f->last_term = 0;
	return push(f,
		    (struct under_way){f->next - 1, stream_cost(b->raw_size, b->count), b->wall_us,
				       false},
		    e);
}

static bool has_part(const struct stream_items *items)
{
	for (size_t i = 0; i < items->n; i++)
		if (wal_entry_is_part(&items->entries[i]))
			return true;
	return false;
}

static int stage(struct replica *r, struct follow *f, const struct stream_batch *b, struct err *e)
{
	struct stream_items items;
	int rc = stream_items(&items, b, e);

	if (rc < 0)
		return rc;
	if (f->last_term > items.entries[0].term)
		rc = err_set(e, ERR_CORRUPT,
			     "this replica's log has diverged from its source: term %llu of group "
			     "%u comes after term %llu",
			     (unsigned long long)items.entries[0].term, b->group,
			     (unsigned long long)f->last_term);
	struct wal_job job = {.group = b->group,
			      .persist_id = f->persist_id + 1,
			      .entries = items.entries,
			      .entries_n = items.n};
	if (rc == 0) {
		struct err why;
		if (wal_stage(r->o.wal, &job, &why) < 0)
			r->o.fatal(r->o.ctx, &why);
		f->persist_id++;
		r->o.kick_log(r->o.ctx);
		r->o.commit(r->o.ctx, b->group, b->first + items.n - 1);
	}
	if (rc == 0)
		rc = push(f,
			  (struct under_way){b->first + items.n - 1,
					     stream_cost(b->raw_size, b->count),
					     items.newest_commit_us, has_part(&items)},
			  e);
	if (rc == 0) {
		f->next += items.n;
		f->last_term = items.entries[items.n - 1].term;
	}
	stream_items_done(&items);
	return rc;
}

/* Replicas that follow each other in a ring hear no member, and would consider themselves up to
 * date. They are detected because each reports one hop more than it received. */
static int check_hops(struct replica *r, const struct stream_batch *b, struct err *e)
{
	pthread_mutex_lock(&r->lock);
	r->hops = b->hops < STREAM_HOPS_MAX ? b->hops + 1 : STREAM_HOPS_MAX;
	pthread_mutex_unlock(&r->lock);
	if (b->hops < STREAM_HOPS_MAX)
		return 0;
	return err_set(e, ERR_CONFIG,
		       "it is at least %u hops from any cluster member, so the sources form a "
		       "cycle; check [replica] source on each replica",
		       b->hops);
}

int replica_take_batch(struct replica *r, struct slice body, struct err *e)
{
	struct stream_batch b;
	int rc = stream_get_batch(&b, body, e);

	if (rc == 0 && b.group >= r->o.groups_n)
		rc = err_set(e, ERR_PROTOCOL, "its stream refers to unknown group %u", b.group);
	if (rc < 0)
		return rc;
	struct follow *f = &r->groups[b.group];
	if (b.epoch != f->epoch)
		return 0;
	f->heard_ms = clock_mono_ms();
	rc = check_hops(r, &b, e);
	if (rc < 0)
		return rc;
	r->received_bytes += body.n;
	r->raw_bytes += b.raw_size;
	replica_note_progress(f, b.committed, b.term, b.leader);
	if (b.first != f->next) {
		static struct log_limit limit;
		uint64_t left_out;
		if (f->sink || f->install_id)
			return 0;
		MARK(stream_gap);
		if (log_allowed(&limit, &left_out))
			log_warn("stream",
				 "group %u: entries from %llu were lost in transit; requesting "
				 "them again",
				 b.group, (unsigned long long)f->next);
		replica_subscribe(r, b.group);
		return 0;
	}
	if (b.count == 0)
		return 0;
	replica_snapshot_cancel(r, b.group);
	r->batches++;
	if (r->o.conf->replica_ack_only)
		return acknowledge(f, &b, e);
	rc = check_continues(f, &b, e);
	return rc < 0 ? rc : stage(r, f, &b, e);
}
