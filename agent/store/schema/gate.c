#include "agent/store/schema/gate.h"

#include "agent/store/schema/gate_rows.h"
#include "agent/store/schema/text.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/sql_token.h"
#include "common/sqlite/dialect.h"
#include "common/sqlite/sql_derived.h"
#include "common/sqlite/stored_schema.h"

#include <stdlib.h>

/* If this SQLite is newer than any that dialect.h knows, a definition may use unknown features, so
 * it requires this version. The planner's are exempt: it uses only what the oldest version has. */
static int admit_unknown(const struct sqlite_gate *gate, const struct store_request *r,
			 struct slice sql, struct err *e)
{
	uint32_t own = sqlite_library_own().version;
	struct sqlite_need need = {
		.since = own - own % 1000,
		.what = "a definition that drover cannot check for older versions"};
	bool planned = r->sql->flags & SQL_DEFINE && !r->user;

	if (own < SQLITE_UNKNOWN || planned || dialect_is_plain(sql))
		return 0;
	int code = gate->admit(gate->ctx, &need, e);
	return code ? code : gate->used(gate->ctx, &need, e);
}

static int admit_text(const struct sqlite_gate *gate, const struct store_request *r,
		      struct slice sql, struct err *e)
{
	int code = dialect_scan(sql, gate->admit, gate->ctx, e);

	return code ? code : admit_unknown(gate, r, sql, e);
}

static int admit_function(void *ctx, const struct sqlite_need *need, struct err *e)
{
	const struct sqlite_gate *gate = ctx;

	return need->lack == SQLITE_LACK_FUNCTION ? gate->admit(gate->ctx, need, e) : 0;
}

/* Renaming or dropping makes SQLite resolve all views and triggers. They may name functions that no
 * member had when they were created, and that only some have now. */
static int admit_others(const struct sqlite_gate *gate, struct connection *c, struct slice sql,
			struct err *e)
{
	struct sqlite_library own = sqlite_library_own();
	struct sqlite_need all = {.since = own.version - own.version % 1000,
				  .options = own.options};
	struct err ignored;

	if (gate->admit(gate->ctx, &all, &ignored) == 0 || token_occurs(sql, "ADD"))
		return 0;
	bool before = c->internal;
	c->internal = true;
	int code = stored_schema_scan(c->db, admit_function, (void *)gate, e);
	c->internal = before;
	return code;
}

int gate_admit(const struct sqlite_gate *gate, struct schema *s, const struct store_request *r,
	       const struct statement *st, struct err *e)
{
	struct slice sql = slice_str(sqlite3_sql(st->stmt));

	if (!gate->admit)
		return 0;
	int code = admit_text(gate, r, sql, e);
	if (!code && st->alter && !(r->sql->flags & SQL_DEFINE))
		code = admit_others(gate, s->connection, sql, e);
	return code ? code : gate_rows_admit_stored(gate, s, sql, false, e);
}

int gate_admit_replacement(const struct sqlite_gate *gate, const struct store_request *r,
			   struct slice text, struct err *e)
{
	struct token quoted = token_peek(text, sizeof DEFINE_REPLACE - 1);

	if (!gate->admit)
		return 0;
	char *sql = malloc(quoted.text.n + 1);
	if (!sql)
		return err_set(e, ERR_NOMEM, "no memory for a table's definition");
	int code = 0;
	if (token_name(quoted, true, sql, quoted.text.n + 1) &&
	    !(code = admit_text(gate, r, slice_str(sql), e)))
		gate_used(gate, slice_str(sql));
	free(sql);
	return code;
}

int gate_admit_added(const struct sqlite_gate *gate, struct connection *c, const char *table,
		     int first, struct err *e)
{
	uint32_t own = sqlite_library_own().version / 1000 * 1000;
	struct sqlite_need same = {.since = own > SQLITE_OLDEST ? own : 0, .until = own + 1000};
	struct table_description d = {0};
	int64_t has_rows = 0;
	bool depends = false;
	struct err ignored;

	if (!gate->admit || gate->admit(gate->ctx, &same, &ignored) == 0)
		return 0;
	int code = own_sql_int(c, &has_rows, e, "SELECT 1 FROM main.\"%w\"", table);
	if (has_rows)
		code = own_sql_describe(c, table, DESCRIBE_COLUMNS, &d, e);
	for (uint32_t at = first < 0 ? d.columns_n - 1 : (uint32_t)first; at < d.columns_n; at++)
		depends |= sql_derived_default_depends(&d.columns[at]);
	describe_done(&d);
	if (!depends)
		return code;
	return err_set(e, ERR_UNSUPPORTED,
		       "the nodes have different versions of SQLite, which may read this default "
		       "differently for the existing rows of %s; use a decimal number with at most "
		       "four decimals, or add the column without a default and then use UPDATE",
		       table);
}

void gate_used(const struct sqlite_gate *gate, struct slice sql)
{
	if (gate && gate->used)
		dialect_scan(sql, gate->used, gate->ctx, NULL);
}

void gate_explain(struct slice sql, struct err *e)
{
	struct err why;

	if (e && dialect_scan(sql, sqlite_need_check_own, NULL, &why))
		err_wrap(e, "%s", why.text);
}

int gate_open(const struct sqlite_gate *gate, struct connection *c, struct err *e)
{
	bool before = c->internal;

	c->internal = true;
	int code = stored_schema_check(c->db, e);
	if (!code && gate->used)
		code = stored_schema_scan(c->db, gate->used, gate->ctx, e);
	c->internal = before;
	return code;
}
