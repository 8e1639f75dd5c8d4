#include "agent/store/merge/versions.h"

#include "agent/store/merge/target.h"
#include "agent/store/sqlite/own_sql.h"

#include <math.h>

#define AHEAD_US_MAX 60000000 /* by so much an HLC may be ahead of a correct clock */
#define EXPIRE_MIN 16

uint64_t versions_time(uint64_t hlc_us, uint64_t wall_us)
{
	return hlc_us <= wall_us + AHEAD_US_MAX ? hlc_us : wall_us;
}

/* SQLite may report 1.0 for 1, and the reverse. */
void versions_key_add(struct buf *key, struct value v)
{
	if (v.type == VALUE_REAL && fabs(v.r) < 0x1p63 && v.r == trunc(v.r))
		v = value_int((int64_t)v.r);
	value_put(key, &v);
}

struct value versions_key(struct buf *memory, const struct target *s, const struct value *row,
			  int64_t rowid)
{
	if (s->rowid)
		return value_int(rowid);
	buf_clear(memory);
	for (uint32_t i = 0; i < s->keys_n; i++)
		versions_key_add(memory, row[s->keys[i]]);
	return value_blob(buf_slice(memory));
}

int versions_put(struct namespace *ns, struct slice table, struct value key, struct value column,
		 struct version v, struct err *e)
{
	const struct value params[] = {value_text(table),
				       key,
				       column,
				       value_int((int64_t)ns->hlc_us),
				       value_int((int64_t)v.time_us),
				       value_int((int64_t)v.writer)};

	return merge_sql_run(ns, MERGE_VERSION_PUT, params, NULL, e);
}

static void keep_newer(struct version *kept, struct version v)
{
	if (v.at_us > kept->at_us)
		*kept = v;
}

static void take_version(struct target *s, struct slice table, sqlite3_stmt *row)
{
	const struct value column = value_of_column(row, 0), deletion = VERSION_GONE,
			   birth = VERSION_NEW;
	const struct version v = {.time_us = (uint64_t)sqlite3_column_int64(row, 1),
				  .writer = (uint64_t)sqlite3_column_int64(row, 2),
				  .at_us = (uint64_t)sqlite3_column_int64(row, 3)};
	struct schema_walk w = schema_log_after(&s->all->log, table, v.at_us - 1);
	struct slice name = column.type == VALUE_TEXT ? column.s : slice_str("");

	if (!schema_walk_finish(&w, &name) || !slice_is(w.table, s->name))
		return;
	if (value_eq(&column, &birth)) {
		keep_newer(&s->born, v);
		return;
	}
	if (value_eq(&column, &deletion))
		keep_newer(&s->gone, v);
	for (struct target_column *c = s->columns; c < s->columns + s->columns_n; c++)
		if (column.type != VALUE_TEXT || slice_is(name, c->name))
			keep_newer(&c->version, v);
}

static int read_key(struct namespace *ns, struct target *s, struct slice table, struct value key,
		    uint64_t base_us, struct err *e)
{
	sqlite3_stmt *rows = NULL;
	int code = merge_sql_rows(ns, MERGE_VERSIONS_GET, table, &rows, e);

	if (!code &&
	    (connection_bind(rows, 2, &key) || sqlite3_bind_int64(rows, 3, (int64_t)base_us)))
		code = connection_error(&ns->connection, e);
	while (own_sql_next(&ns->connection, rows, &code, e))
		take_version(s, table, rows);
	sqlite3_reset(rows);
	return code;
}

/* Versions stay under the name that their table had at the time. */
static int read_former(struct namespace *ns, struct target *s, struct value key, uint64_t base_us,
		       struct err *e)
{
	const struct schema_log *log = &s->all->log;
	int code = 0;

	for (uint32_t i = log->n; i-- > 0 && log->events[i].at_us > base_us && !code;) {
		struct slice table = log->events[i].table;
		if (log->events[i].moves &&
		    !(code = read_key(ns, s, table, VERSION_ALL_ROWS, base_us, e)))
			code = read_key(ns, s, table, key, base_us, e);
	}
	return code;
}

/* Whether the table has a version of VERSION_ALL_ROWS: 1 or 0. */
static int is_covered(struct namespace *ns, struct target *s, struct err *e)
{
	const struct value params[] = {value_text(slice_str(s->name)), VERSION_ALL_ROWS,
				       value_int(0)};

	if (!s->knows_covered)
		s->covered = merge_sql_run(ns, MERGE_VERSIONS_GET, params, NULL, e);
	s->knows_covered = s->covered >= 0;
	return s->covered;
}

int versions_find(struct namespace *ns, struct target *s, struct value key, uint64_t base_us,
		  struct err *e)
{
	int code = is_covered(ns, s, e);

	s->gone = s->born = (struct version){0};
	for (uint32_t i = 0; i < s->columns_n; i++)
		s->columns[i].version = s->gone;
	if (code == 1)
		code = read_key(ns, s, slice_str(s->name), VERSION_ALL_ROWS, base_us, e);
	if (!code)
		code = read_former(ns, s, key, base_us, e);
	return code ? code : read_key(ns, s, slice_str(s->name), key, base_us, e);
}

int versions_expire(struct namespace *ns, uint64_t written, struct err *e)
{
	const struct value params[] = {value_int((int64_t)(ns->hlc_us - MERGE_LIFETIME_US)),
				       value_int((int64_t)(EXPIRE_MIN + written))};

	return merge_sql_run(ns, MERGE_VERSIONS_EXPIRE, params, NULL, e);
}
