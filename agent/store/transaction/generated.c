#include "agent/store/transaction/generated.h"

#include "agent/store/namespace/state.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/array.h"
#include "common/mysql/temporary.h"
#include "common/proto/isolation.h"

bool generated_next(struct rd *ids, struct generated_span *ret_span)
{
	if (!rd_left(ids))
		return false;
	uint64_t table = rd_u64(ids), start = rd_varint(ids);
	uint64_t first = start + rd_varint(ids), last = first + rd_varint(ids);
	if (!rd_ok(ids) || start >= first || first > last || last > INT64_MAX)
		return false;
	*ret_span =
		(struct generated_span){table, (int64_t)start, (int64_t)first, (int64_t)last, true};
	return true;
}

const char *generated_table(const struct schema *s, uint64_t table)
{
	for (size_t i = 0; i < s->autoincrement_n; i++)
		if (table_hash(s->autoincrement[i]) == table)
			return s->autoincrement[i];
	return NULL;
}

static struct generated_span *add(struct generated *g, struct generated_span span)
{
	if (!ARRAY_RESERVE(g->spans, g->max, g->n + 1)) {
		g->failed = true;
		return NULL;
	}
	g->spans[g->n] = span;
	return &g->spans[g->n++];
}

void generated_begin(struct run *run)
{
	const struct sql_request *q = run->r->sql;
	struct generated *g = &run->ns->generated;
	struct generated_span span;

	buf_clear(&run->r->ids);
	g->n = 0;
	g->failed = false;
	g->on = run->step && (q->reports_ids || q->ids.n ||
			      (run->ns->store->o.id_ranges && isolation_of(q) != ISOLATION_NATIVE));
	/* A replay starts its spans where the first run did, so that explicit ids are reported as
	 * before, although the counter has passed them. */
	for (struct rd ids = rd_of(q->ids); g->on && generated_next(&ids, &span);) {
		span.first = span.last = 0;
		add(g, span);
	}
}

static struct generated_span *span_of(struct namespace *ns, const char *name)
{
	struct generated *g = &ns->generated;

	if (!g->on || temporary_is(slice_str(name)))
		return NULL;
	uint64_t table = table_hash(name);
	for (size_t i = 0; i < g->n; i++)
		if (g->spans[i].table == table)
			return &g->spans[i];
	int64_t counter = sequences_counter(&ns->sequences, name);
	return add(g, (struct generated_span){.table = table, .start = counter > 0 ? counter : 0});
}

void generated_skip(struct namespace *ns, const char *table, int64_t counter)
{
	struct generated_span *span = span_of(ns, table);

	if (span && !span->given && !span->first && counter > span->start)
		span->start = counter;
}

void generated_note(struct capture *k, const struct schema_table *t, int64_t rowid)
{
	struct namespace *ns = (void *)((char *)k - offsetof(struct namespace, capture));
	struct generated_span *span = span_of(ns, t->name);

	if (!span || rowid <= span->start)
		return;
	span->first = span->first ? span->first : rowid;
	span->last = rowid > span->last ? rowid : span->last;
}

/* An UPDATE may have put rows above the counter, and SQLite continues after them. */
static void start_after_rows(struct run *run, struct generated_span *span)
{
	const char *table = generated_table(&run->ns->schema, span->table);
	int64_t rowid = 0;
	struct err ignored;

	if (table)
		own_sql_int(run->c, &rowid, &ignored,
			    "SELECT max(_rowid_) FROM main.\"%w\" WHERE _rowid_<%lld", table,
			    (long long)span->first);
	if (rowid > span->start && rowid < span->first)
		span->start = rowid;
}

int generated_end(struct run *run)
{
	struct store_request *r = run->r;
	struct generated *g = &run->ns->generated;

	for (struct generated_span *span = g->spans; g->on && g->n && span < g->spans + g->n;
	     span++) {
		if (!span->first)
			continue;
		if (r->sql->reports_ids && !r->status && !span->given &&
		    span->first - 1 > span->start)
			start_after_rows(run, span);
		if (!r->ids.max)
			buf_init(&r->ids, SQL_REQUEST_BYTES_MAX);
		wire_u64(&r->ids, span->table);
		wire_varint(&r->ids, (uint64_t)span->start);
		wire_varint(&r->ids, (uint64_t)(span->first - span->start));
		wire_varint(&r->ids, (uint64_t)(span->last - span->first));
	}
	g->on = false;
	if (!r->status && (g->failed || !buf_ok(&r->ids)))
		r->status = err_set(&r->err, ERR_NOMEM, "no memory for AUTO_INCREMENT numbers");
	return r->status;
}

void generated_as_given(struct store_request *r)
{
	buf_done(&r->ids);
	buf_init(&r->ids, SQL_REQUEST_BYTES_MAX);
	buf_append(&r->ids, r->sql->ids.p, r->sql->ids.n);
}
