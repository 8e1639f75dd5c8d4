/* filter_text(): decides by the table that a statement is about. */
#include "agent/stream/filter.h"

#include "common/mysql/analyze.h"
#include "common/proto/logged_sql.h"

static enum filter_outcome instead(struct buf *own, const char *what, const char *name,
				   struct slice *ret_sql)
{
	buf_clear(own);
	buf_printf(own, "%s IF EXISTS ", what);
	buf_put_quoted(own, '"', slice_str(name));
	*ret_sql = buf_slice(own);
	return FILTER_PART;
}

static bool is_listed(const void *tables, struct slice name)
{
	return filter_has_table(tables, name);
}

/* Whether the statement changes SQLite's internal tables, which have rows for every user table. */
static bool writes_catalog(const struct logged_sql *s)
{
	return s->verb == VERB_REDEFINE || s->verb == VERB_RENAME_INDEX ||
	       (logged_sql_writes(s) && slice_begins_nocase(slice_str(s->table), "sqlite_"));
}

enum filter_outcome filter_text(const struct stream_names *tables, struct slice sql,
				struct buf *own, struct slice *ret_sql)
{
	struct logged_sql s;

	*ret_sql = sql;
	if (slice_eq(sql, slice_str(ANALYZE_CREATE)) || slice_eq(sql, slice_str(ANALYZE_LOAD)) ||
	    slice_eq(sql, slice_str(ANALYZE_VIEW)) || slice_eq(sql, slice_str(ANALYZE_VIEW_END)))
		return FILTER_WHOLE;
	logged_sql_read(sql, &s);
	if (writes_catalog(&s))
		return logged_sql_mentions(sql, is_listed, tables) ? FILTER_WHOLE : FILTER_NOTHING;

	bool listed = !s.table[0] || is_listed(tables, slice_str(s.table));
	switch (s.verb) {
	case VERB_CREATE_VIEW:
	case VERB_DROP_VIEW:
	case VERB_CREATE_TRIGGER:
	case VERB_DROP_TRIGGER:
	case VERB_MAINTAIN:
		return FILTER_NOTHING;
	case VERB_DROP_INDEX:
		return s.object[0] ? instead(own, "DROP INDEX", s.object, ret_sql) : FILTER_WHOLE;
	case VERB_RENAME_TABLE:
		if (s.new_name[0] && listed != is_listed(tables, slice_str(s.new_name)))
			return listed ? instead(own, "DROP TABLE", s.table, ret_sql)
				      : FILTER_SNAPSHOT;
		break;
	default:
		/* The replica may lack the tables that the new rows are made of. */
		if (listed && logged_sql_writes(&s) && logged_sql_has_query(sql))
			return FILTER_SNAPSHOT;
	}
	return listed ? FILTER_WHOLE : FILTER_NOTHING;
}
