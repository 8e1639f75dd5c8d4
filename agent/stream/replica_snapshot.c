/* Fetches a snapshot to replace entries that the source no longer has:
 *
 *   GONE -> sink fetches -> whole -> the log restarts after it, durably -> install -> subscribe
 *
 * If the process dies after the log was restarted, the next start finds the complete snapshot and
 * installs it, as on a follower.
 */
#include "agent/stream/replica_state.h"

#include "agent/snapshot/sink.h"
#include "agent/wal/decided.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/mark.h"

#define LOOK_MS 20 /* how often to check whether the executor has installed it */

static void ask(void *ctx, struct slice body)
{
	struct replica *r = ctx;

	buf_clear(&r->out);
	buf_append(&r->out, body.p, body.n);
	replica_send(r, STREAM_SNAPSHOT_ASK);
}

static int wants(void *ctx, uint64_t ns, struct err *e)
{
	struct replica *r = ctx;

	return r->o.wants(r->o.ctx, ns, e);
}

void replica_gone(struct replica *r, const struct stream_gone *g)
{
	struct follow *f = &r->groups[g->group];

	if (g->epoch != f->epoch)
		return;
	f->heard_ms = clock_mono_ms();
	if (f->sink || f->install_id)
		return;
	replica_note_progress(f, g->committed, 0, f->leader);
	f->gone_first = g->first_index > f->next ? g->first_index : f->next + 1;
}

/* Group 0 must be up to date, since it says which namespaces pass the filter. */
static bool may_begin(struct replica *r, uint32_t group)
{
	const struct follow *meta = &r->groups[0];

	return group == 0 || r->filter.namespaces.n == 0 ||
	       (meta->gone_first == 0 && !meta->sink && meta->install_id == 0 &&
		meta->committed > 0 && meta->applied_seen >= meta->committed);
}

static void begin(struct replica *r, uint32_t group, uint64_t now_ms)
{
	struct follow *f = &r->groups[group];
	struct snapshot_sink_options o = {.disk = r->o.disk,
					  .data = r->o.conf->data,
					  .group = group,
					  .min_index = f->gone_first - 1,
					  .chunk_bytes = r->o.chunk_bytes,
					  .wants = group && r->filter.namespaces.n ? wants : NULL,
					  .send = ask,
					  .ctx = r};
	struct err e;

	log_info("stream",
		 "group %u: the source's log begins at %llu, this one ends at %llu: fetching a "
		 "snapshot",
		 group, (unsigned long long)f->gone_first, (unsigned long long)(f->next - 1));
	if (snapshot_sink_new(&f->sink, &o, &e) < 0) {
		f->sink = NULL;
		f->gone_first = 0;
		replica_hang_up(r, now_ms, &e, false);
	}
}

void replica_snapshot_cancel(struct replica *r, uint32_t group)
{
	struct follow *f = &r->groups[group];

	if (f->install_id != 0)
		return;
	if (f->sink)
		MARK(stream_snapshot_not_needed_any_more);
	snapshot_sink_free(f->sink);
	f->sink = NULL;
	f->gone_first = 0;
}

void replica_snapshot_receive(struct replica *r, struct slice body, uint64_t now_ms)
{
	/* Each sink ignores answers for others. */
	for (uint32_t g = 0; g < r->o.groups_n; g++) {
		if (r->groups[g].sink)
			snapshot_sink_receive(r->groups[g].sink, body, now_ms);
	}
}

/* Restarts the log after the snapshot. */
static void cut_log(struct replica *r, uint32_t group)
{
	struct follow *f = &r->groups[group];
	const struct manifest *m = snapshot_sink_manifest(f->sink);
	struct wal_job mark = {.group = group, .persist_id = ++f->persist_id};
	struct err e;

	if (wal_compact(r->o.wal, group, m->index, m->term, &e) < 0 ||
	    wal_stage(r->o.wal, &mark, &e) < 0)
		r->o.fatal(r->o.ctx, &e);
	f->install_id = mark.persist_id;
	f->install_index = m->index;
	f->next = m->index + 1;
	f->last_term = m->term;
	r->o.kick_log(r->o.ctx);
}

void replica_snapshot_persisted(struct replica *r, uint32_t group, uint64_t persist_id)
{
	struct follow *f = &r->groups[group];

	if (f->install_id == 0 || f->installing || persist_id < f->install_id || !f->sink)
		return;
	f->installing = true;
	if (f->synced < f->install_index)
		f->synced = f->install_index;
	r->o.install(r->o.ctx, group, snapshot_sink_dir(f->sink), snapshot_sink_manifest(f->sink));
}

static void installed(struct replica *r, uint32_t group)
{
	struct follow *f = &r->groups[group];

	MARK(stream_snapshot_installed);
	log_info("stream", "group %u: resuming from the snapshot at %llu", group,
		 (unsigned long long)f->install_index);
	snapshot_sink_free(f->sink);
	f->sink = NULL;
	f->gone_first = f->install_id = 0;
	f->installing = false;
	if (r->open)
		replica_subscribe(r, group);
}

/* Whether all synced entries are applied, except a request whose last parts have not arrived. */
static bool has_applied_all(struct replica *r, uint32_t group)
{
	const struct follow *f = &r->groups[group];
	const struct wal_span next = {group, f->applied_seen + 1, 1, 1, f->synced};
	struct wal_entry entry;
	size_t n = 0;
	struct err e;

	if (f->applied_seen >= f->synced)
		return true;
	if (wal_read_decided(r->o.wal, &next, &entry, &n, &e))
		return false;
	wal_entries_unref(&entry, n);
	return n == 0;
}

uint64_t replica_snapshot_step(struct replica *r, uint32_t group, uint64_t now_ms)
{
	struct follow *f = &r->groups[group];
	struct err why;

	if (f->install_id != 0) {
		if (f->applied_seen < f->install_index)
			return now_ms + LOOK_MS;
		installed(r, group);
		return UINT64_MAX;
	}
	if (f->gone_first != 0 && !f->sink) {
		if (!r->open || !may_begin(r, group))
			return UINT64_MAX;
		begin(r, group, now_ms);
	}
	if (!f->sink)
		return UINT64_MAX;
	uint64_t next_ms = snapshot_sink_step(f->sink, now_ms);
	switch (snapshot_sink_state(f->sink, &why)) {
	case SINK_RUNNING:
		break;
	case SINK_WHOLE:
		/* First all entries in the log must be durable and applied. */
		if (f->synced + 1 == f->next && has_applied_all(r, group))
			cut_log(r, group);
		return now_ms + LOOK_MS;
	case SINK_FAILED:
		snapshot_sink_free(f->sink);
		f->sink = NULL;
		f->gone_first = 0;
		replica_hang_up(r, now_ms, &why, false);
		return UINT64_MAX;
	}
	return next_ms;
}
