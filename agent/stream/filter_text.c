/* filter_text(): decides by the table that a statement is about. */
#include "agent/stream/filter.h"

#include "common/mysql/analyze.h"

static enum filter_outcome instead(struct buf *own, const char *what, const char *name,
				   struct slice *ret_sql)
{
	buf_clear(own);
	buf_printf(own, "%s IF EXISTS ", what);
	buf_put_quoted(own, '"', slice_str(name));
	*ret_sql = buf_slice(own);
	return FILTER_PART;
}

enum filter_outcome filter_text(const struct stream_names *tables,
				const struct logged_statement *statement, struct buf *own,
				struct slice *ret_sql)
{
	const struct logged_sql *s = &statement->sql;
	struct slice sql = *ret_sql = statement->text;

	if (slice_eq(sql, slice_str(ANALYZE_CREATE)) || slice_eq(sql, slice_str(ANALYZE_LOAD)) ||
	    slice_eq(sql, slice_str(ANALYZE_VIEW)) || slice_eq(sql, slice_str(ANALYZE_VIEW_END)))
		return FILTER_WHOLE;
	if (logged_sql_writes_catalog(s))
		return filter_has_table(tables, slice_str(s->object)) ? FILTER_WHOLE
								      : FILTER_NOTHING;

	bool listed = !s->table[0] || filter_has_table(tables, slice_str(s->table));
	switch (s->verb) {
	case VERB_CREATE_VIEW:
	case VERB_DROP_VIEW:
	case VERB_CREATE_TRIGGER:
	case VERB_DROP_TRIGGER:
	case VERB_MAINTAIN:
		return FILTER_NOTHING;
	case VERB_DROP_INDEX:
		return s->object[0] ? instead(own, "DROP INDEX", s->object, ret_sql) : FILTER_WHOLE;
	case VERB_RENAME_TABLE:
		if (s->new_name[0] && listed != filter_has_table(tables, slice_str(s->new_name)))
			return listed ? instead(own, "DROP TABLE", s->table, ret_sql)
				      : FILTER_SNAPSHOT;
		break;
	default:
		/* The replica may lack the tables that the new rows are made of. */
		if (listed && !statement->rebuilds && logged_sql_writes(s) &&
		    logged_sql_has_query(sql))
			return FILTER_SNAPSHOT;
	}
	return listed ? FILTER_WHOLE : FILTER_NOTHING;
}
