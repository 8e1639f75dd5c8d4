#include "agent/store/run/table_events.h"

#include "agent/store/namespace/state.h"
#include "agent/store/rows/large_write.h"
#include "agent/store/sqlite/object_ids.h"
#include "common/proto/table_event.h"

/* Only the first part of a large write may have statements. */
static void make_events(const struct run *run, struct table_events_maker *m,
			struct slice description)
{
	const struct capture *k = &run->ns->capture;
	bool in_parts = large_write_count(k->large) > 0;
	struct slice payload =
		in_parts ? large_write_read(k->large, 0) : slice_from(buf_slice(k->out), k->start);
	struct record_iter it;
	struct record r;

	buf_clear(m->out);
	table_events_add_description(m, description);
	if (!record_iter_init(&it, payload))
		return;
	while (record_next(&it, &r) == 1)
		if (r.kind == RECORD_TEXT && (in_parts || r.start >= k->out->data + run->start.len))
			table_events_add_statement(m, r.text);
}

int table_events_log(struct run *run, struct buf *events, struct err *e)
{
	struct namespace *ns = run->ns;
	bool defines = run->r->sql->flags & SQL_DEFINE;
	struct table_events_maker m = {
		.out = events, .hlc_us = ns->hlc_us, .truncated_rows = run->truncated_rows};
	struct slice description = {0};

	if ((!defines && !run->defines) || run->merges)
		return 0;
	if (defines) {
		const struct sql_descriptor first = sql_first_statement(run->r->sql).descriptor;
		m.planned = first.kind != SQL_KIND_UNKNOWN;
		description = first.access;
	}
	int code = capture_check(&ns->capture, e);
	if (code)
		return code;
	make_events(run, &m, description);
	if (m.copy[0]) /* now the first event can name it */
		make_events(run, &m, description);
	if (!buf_ok(events))
		return err_set(e, ERR_NOMEM, "no memory for a schema change");
	/* Without the record, readers would make other events from the statements. */
	if (!ns->store->o.format.optional_items || (!events->len && !m.planned) || !m.statements_n)
		return 0;
	if ((code = run_write_ready(run, e)))
		return code;
	capture_optional(&ns->capture, RECORD_SCHEMA, buf_slice(events));
	return object_ids_follow(&ns->connection, buf_slice(events), ns->hlc_us, e);
}
