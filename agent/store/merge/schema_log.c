#include "agent/store/merge/schema_log.h"

#include "agent/store/merge/policy.h"
#include "agent/store/namespace/state.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/proto/merge.h"

#include <stdlib.h>

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory for the list of schema changes");
}

/* --- writing --- */

/* Whether the change must be logged. Merely adding a column need not be: a queued row that lacks it
 * gets the default anyway. */
static bool matters(struct table_change change)
{
	struct column_change c;

	while (column_change_next(&change.columns, &c))
		if (c.from.n || c.query.n)
			return true;
	return change.renumbers || change.new_name.n || change.generated.n;
}

int schema_log_add(struct run *run, const struct table_event *event, struct err *e)
{
	struct namespace *ns = run->ns;
	const struct value row[] = {value_int((int64_t)ns->hlc_us), value_text(event->table),
				    value_blob(event->encoded_change)},
			   max = value_int(SCHEMA_LOG_MAX);

	if (!matters(event->change))
		return 0;
	int code = policies_follow(ns, event->table, &event->change, e);
	if (code || !ns->store->o.merge_format_2)
		return code;
	/* Only the first part of a large write could create the table. */
	if (!merge_tables_have(ns, MERGE_SCHEMA_LOG) &&
	    (ns->capture.large || (code = merge_tables_create_schema_log(run, e))))
		return code;
	code = merge_sql_run(ns, MERGE_SCHEMA_LOG_PUT, row, NULL, e);
	return code ? code : merge_sql_run(ns, MERGE_SCHEMA_LOG_EXPIRE, &max, NULL, e);
}

/* --- reading --- */

/* Whether the table that this event renames ends up with its old name. */
static bool is_undone(const struct schema_log *log, const struct schema_event *event)
{
	struct slice name = event->table;

	for (const struct schema_event *v = event; v < log->events + log->n; v++)
		if (v->change.new_name.n && slice_eq_nocase(v->table, name))
			name = v->change.new_name;
	return slice_eq_nocase(name, event->table);
}

static int decode(struct schema_log *log, const struct namespace *ns, uint32_t n, struct err *e)
{
	struct rd r = rd_of(buf_slice(&log->bytes));
	char name[LOGGED_NAME_BYTES];

	if (!buf_ok(&log->bytes) || !(log->events = calloc(n + 1, sizeof *log->events)))
		return no_memory(e);
	log->n = n;
	for (struct schema_event *v = log->events; v < log->events + n; v++) {
		log->last_us = v->at_us = rd_u64(&r);
		v->table = rd_bytes(&r);
		v->change = table_change_of(rd_bytes(&r));
	}
	for (struct schema_event *v = log->events; v < log->events + n; v++) {
		slice_copy(v->table, name, sizeof name);
		v->moves =
			v->change.new_name.n && (!merge_tables_have(ns, name) || is_undone(log, v));
	}
	return 0;
}

int schema_log_load(struct schema_log *log, struct namespace *ns, struct err *e)
{
	struct connection *c = &ns->connection;
	sqlite3_stmt *rows = NULL;
	uint32_t n = 0;
	int code = schema_load(&ns->schema, e);

	if (code || log->loaded || !merge_tables_have(ns, MERGE_SCHEMA_LOG))
		return code;
	buf_init(&log->bytes, SIZE_MAX);
	code = connection_prepare(
		c, "SELECT at, table_name, change FROM `" MERGE_SCHEMA_LOG "` ORDER BY id", &rows,
		e);
	for (; own_sql_next(c, rows, &code, e); n++) {
		wire_u64(&log->bytes, (uint64_t)sqlite3_column_int64(rows, 0));
		for (int i = 1; i <= 2; i++) {
			const void *p = sqlite3_column_blob(rows, i);
			wire_bytes(&log->bytes, slice_of(p, (size_t)sqlite3_column_bytes(rows, i)));
		}
	}
	sqlite3_finalize(rows);
	if (code || (code = decode(log, ns, n, e)))
		schema_log_done(log);
	log->loaded = code == 0;
	return code;
}

void schema_log_done(struct schema_log *log)
{
	free(log->events);
	buf_done(&log->bytes);
	*log = (struct schema_log){0};
}

struct schema_walk schema_log_after(const struct schema_log *log, struct slice table,
				    uint64_t after_us)
{
	struct schema_walk w = {log, log->n, table};

	while (w.next && log->events[w.next - 1].at_us > after_us)
		w.next--;
	return w;
}

const struct table_change *schema_walk_next(struct schema_walk *w)
{
	while (w->next < w->log->n) {
		const struct schema_event *v = &w->log->events[w->next++];
		if (!slice_eq_nocase(v->table, w->table))
			continue;
		if (v->moves)
			w->table = v->change.new_name;
		return &v->change;
	}
	return NULL;
}

/* A column's name on the other side of a change. */
static struct slice other_name(const struct table_change *t, struct slice name, bool forward)
{
	struct column_change c;

	for (struct rd r = t->columns; name.n && column_change_next(&r, &c);)
		if (slice_eq_nocase(name, forward ? c.from : c.to))
			return forward ? c.to : c.from;
	return name;
}

bool schema_walk_finish(struct schema_walk *w, struct slice *column)
{
	bool keeps_rowids = true;

	for (const struct table_change *t; (t = schema_walk_next(w));) {
		*column = other_name(t, *column, true);
		keeps_rowids &= !t->renumbers;
	}
	return keeps_rowids;
}

struct slice schema_log_first_name(const struct schema_log *log, struct slice table,
				   struct slice column)
{
	for (uint32_t i = log->n; i-- > 0;) {
		const struct schema_event *v = &log->events[i];
		if (v->moves && slice_eq_nocase(v->change.new_name, table))
			table = v->table;
		if (!column.n || !slice_eq_nocase(v->table, table))
			continue;
		struct slice before = other_name(&v->change, column, false);
		if (!before.n)
			break;
		column = before;
	}
	return column.n ? column : table;
}
