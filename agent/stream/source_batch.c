#include "agent/stream/source_state.h"

#include "agent/raft/raft.h"
#include "agent/stream/filter.h"
#include "common/proto/record.h"

#include <string.h>

#define COMPRESS_FROM 200 /* bytes; smaller bodies do not get smaller */
#define ZSTD_LEVEL 1

/* The term of an entry; 0: no longer known. */
static uint64_t term_of(struct stream_source *s, uint32_t group, uint64_t index)
{
	struct wal_group_state ws;
	struct wal_entry entry;
	size_t n = 0;
	struct err e;

	if (index == 0)
		return 0;
	wal_group(s->o.wal, group, &ws);
	if (index + 1 == ws.first_index)
		return ws.base_term;
	if (wal_read(s->o.wal, group, index, 1, 1, &entry, &n, &e) < 0 || n == 0)
		return 0;
	uint64_t term = entry.term;
	wal_entries_unref(&entry, 1);
	return term;
}

/* Copies the times at which the entries from `from` on were committed, oldest first. */
static size_t copy_times(struct stream_source *s, uint32_t group, uint64_t from)
{
	const struct stream_group *g = &s->groups[group];
	size_t n = 0;

	pthread_mutex_lock(&s->lock);
	uint64_t at = g->times_n > TIMES_MAX ? g->times_n - TIMES_MAX : 0;
	/* If the ring does not reach back to `from`, no times are known. */
	bool all = at == 0 || g->times[at % TIMES_MAX].index < from;
	for (; all && at < g->times_n; at++) {
		if (g->times[at % TIMES_MAX].index >= from)
			s->times[n++] = g->times[at % TIMES_MAX];
	}
	pthread_mutex_unlock(&s->lock);
	return n;
}

static struct encoded *find_shared(struct stream_source *s, uint32_t group, uint64_t first,
				   bool compressed_wanted)
{
	struct stream_group *g = &s->groups[group];

	for (unsigned i = 0; i < SHARED_MAX; i++) {
		struct encoded *en = &g->shared[i];
		if (en->count > 0 && en->first == first && (compressed_wanted || !en->compressed))
			return en;
	}
	return NULL;
}

static void drop_shared(struct stream_group *g, struct encoded *en)
{
	if (en->count > 0) {
		g->shared_bytes -= en->body->size_bytes;
		blob_unref(en->body);
	}
	*en = (struct encoded){0};
}

static void share(struct stream_source *s, uint32_t group, const struct encoded *en)
{
	struct stream_group *g = &s->groups[group];

	drop_shared(g, &g->shared[g->shared_next % SHARED_MAX]);
	for (unsigned i = 1;
	     i < SHARED_MAX && g->shared_bytes + en->body->size_bytes > SHARED_BYTES_MAX; i++)
		drop_shared(g, &g->shared[(g->shared_next + i) % SHARED_MAX]);
	g->shared[g->shared_next % SHARED_MAX] = *en;
	g->shared_next++;
	g->shared_bytes += en->body->size_bytes;
	blob_ref(en->body);
}

void source_batches_drop(struct stream_source *s)
{
	for (uint32_t g = 0; g < s->o.groups_n; g++) {
		for (unsigned i = 0; i < SHARED_MAX; i++)
			drop_shared(&s->groups[g], &s->groups[g].shared[i]);
	}
}

/* Determines which part of an entry passes the filter. */
static int filter_entry(struct stream_source *s, uint32_t group, const struct stream_filter *f,
			const struct wal_entry *entry, enum filter_outcome *ret, bool *ret_later,
			struct err *e)
{
	struct record_head head;

	*ret = FILTER_WHOLE;
	if (group == 0 || entry->kind != RAFT_ENTRY_DATA || entry->data->size_bytes == 0)
		return 0;
	if (!record_head_decode(blob_slice(entry->data), &head))
		return err_set(e, ERR_CORRUPT, "entry %llu of group %u cannot be decoded",
			       (unsigned long long)entry->index, group);
	/* A barrier has no content to filter. */
	if (head.form != RECORD_FORM_BATCH)
		return 0;
	enum stream_passes passes = f->namespaces.n
					    ? s->o.passes(s->o.ctx, head.namespace, &f->namespaces)
					    : STREAM_PASSES;
	*ret_later = passes == STREAM_PASSES_LATER;
	if (passes != STREAM_PASSES) {
		*ret = FILTER_NOTHING;
		return 0;
	}
	return f->tables.n ? filter_tables(&f->tables, blob_slice(entry->data), &s->part, ret, e)
			   : 0;
}

struct batch_builder {
	uint32_t group;
	uint64_t skipped, skipped_term; /* a run of skipped entries that is not written yet */
	size_t times_n, time_at;
	struct encoded en;
};

static void end_skip(struct stream_source *s, struct batch_builder *m)
{
	if (m->skipped > 0)
		stream_put_skip(&s->items, m->skipped_term, m->skipped);
	m->skipped = 0;
}

static uint64_t time_of(struct stream_source *s, struct batch_builder *m, uint64_t index)
{
	while (m->time_at < m->times_n && s->times[m->time_at].index < index)
		m->time_at++;
	return m->time_at < m->times_n ? s->times[m->time_at].wall_us : 0;
}

static void put(struct stream_source *s, struct batch_builder *m, const struct wal_entry *entry,
		enum filter_outcome outcome)
{
	if (outcome == FILTER_NOTHING) {
		if (m->skipped > 0 && m->skipped_term != entry->term)
			end_skip(s, m);
		m->skipped++;
		m->skipped_term = entry->term;
	} else {
		end_skip(s, m);
		stream_put_entry(&s->items, entry->term, entry->kind, time_of(s, m, entry->index),
				 outcome == FILTER_PART ? buf_slice(&s->part)
							: blob_slice(entry->data));
	}
	m->en.count++;
	m->en.last_term = entry->term;
}

/* Encodes entries as items; stops before one that must wait or that entries cannot express. */
static enum batch_result fill(struct stream_source *s, struct batch_builder *m,
			      const struct stream_filter *f, const struct wal_entry *entries,
			      size_t n, struct err *e)
{
	bool filtered = f->namespaces.n > 0 || f->tables.n > 0;

	for (size_t i = 0; i < n; i++) {
		enum filter_outcome outcome = FILTER_WHOLE;
		bool later = false;
		if (filtered && filter_entry(s, m->group, f, &entries[i], &outcome, &later, e) < 0)
			return BATCH_FAILED;
		if (later)
			return BATCH_LATER;
		if (outcome == FILTER_SNAPSHOT)
			return BATCH_GONE;
		put(s, m, &entries[i], outcome);
	}
	return BATCH_MADE;
}

static int pack(struct stream_source *s, struct encoded *en, bool compress, struct err *e)
{
	if (!buf_ok(&s->items))
		return err_set(e, ERR_NOMEM, "no memory for a batch");
	en->raw_size = (uint32_t)s->items.len;
	if (compress && s->items.len >= COMPRESS_FROM) {
		size_t room = ZSTD_compressBound(s->items.len);
		struct blob *body = blob_new(NULL, (uint32_t)room);
		if (!body)
			return err_set(e, ERR_NOMEM, "no memory for a batch");
		size_t n = ZSTD_compressCCtx(s->zstd, body->data, room, s->items.data, s->items.len,
					     ZSTD_LEVEL);
		if (!ZSTD_isError(n) && n < s->items.len - s->items.len / 10) {
			/* Keep only as much memory as it needs. */
			en->body = blob_new(body->data, (uint32_t)n);
			en->compressed = true;
		}
		blob_unref(body);
	}
	if (!en->compressed)
		en->body = blob_new(s->items.data, (uint32_t)s->items.len);
	return en->body ? 0 : err_set(e, ERR_NOMEM, "no memory for a batch");
}

static enum batch_result make(struct stream_source *s, uint32_t group,
			      const struct subscription *sub, uint64_t committed,
			      struct batch_builder *m, uint64_t *ret_first, struct err *e)
{
	uint64_t left = committed - sub->next + 1;
	size_t n = 0;
	int rc = wal_read(s->o.wal, group, sub->next,
			  left < STREAM_ENTRIES_MAX ? (size_t)left : STREAM_ENTRIES_MAX,
			  BATCH_BYTES, s->entries, &n, e);

	if (rc == ERR_NOT_FOUND) {
		struct wal_group_state ws;
		wal_group(s->o.wal, group, &ws);
		*ret_first = ws.first_index;
		return BATCH_GONE;
	}
	if (rc < 0)
		return BATCH_FAILED;
	if (n == 0)
		return BATCH_LATER;
	buf_clear(&s->items);
	m->group = group;
	m->times_n = copy_times(s, group, sub->next);
	m->en.first = sub->next;
	m->en.prev_term = sub->last_term ? sub->last_term : term_of(s, group, sub->next - 1);
	enum batch_result result = fill(s, m, &sub->filter, s->entries, n, e);
	wal_entries_unref(s->entries, n);
	if (result == BATCH_FAILED)
		return result;
	*ret_first = sub->next + 1;
	if (m->en.count == 0)
		return result;
	end_skip(s, m);
	return pack(s, &m->en, sub->compress, e) < 0 ? BATCH_FAILED : BATCH_MADE;
}

enum batch_result source_batch(struct stream_source *s, uint32_t group,
			       const struct subscription *sub, uint64_t committed,
			       struct encoded *ret, uint64_t *ret_first, struct err *e)
{
	bool whole = group == 0 || (sub->filter.namespaces.n == 0 && sub->filter.tables.n == 0);
	struct encoded *shared = whole ? find_shared(s, group, sub->next, sub->compress) : NULL;
	struct batch_builder m = {0};

	if (shared) {
		*ret = *shared;
		blob_ref(ret->body);
		return BATCH_MADE;
	}
	enum batch_result result = make(s, group, sub, committed, &m, ret_first, e);
	if (result != BATCH_MADE)
		return result;
	if (whole)
		share(s, group, &m.en);
	*ret = m.en;
	return BATCH_MADE;
}
