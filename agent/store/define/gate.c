#include "agent/store/define/gate.h"

#include "agent/store/define/gate_rows.h"
#include "agent/store/define/text.h"
#include "agent/store/state.h"
#include "common/sql_token.h"
#include "common/sqlite/dialect.h"
#include "common/sqlite/stored_schema.h"

#include <stdlib.h>

/* A library that is newer than the dialect's tables may have accepted anything. The planner writes
 * only what the oldest version has. */
static int admit_unknown(const struct run *run, struct slice sql, struct err *e)
{
	const struct sqlite_gate *gate = &run->ns->store->o.sqlite;
	uint32_t own = sqlite_library_own().version;
	struct sqlite_need need = {
		.since = own - own % 1000,
		.what = "a definition that drover cannot check for older versions"};
	bool planned = run->r->sql->flags & SQL_DEFINE && !run->r->user;

	if (own < SQLITE_UNKNOWN || planned || dialect_is_plain(sql))
		return 0;
	int code = gate->admit(gate->ctx, &need, e);
	return code ? code : gate->used(gate->ctx, &need, e);
}

static int admit_text(const struct run *run, struct slice sql, struct err *e)
{
	const struct sqlite_gate *gate = &run->ns->store->o.sqlite;
	int code = dialect_scan(sql, gate->admit, gate->ctx, e);

	return code ? code : admit_unknown(run, sql, e);
}

static int admit_function(void *ctx, const struct sqlite_need *need, struct err *e)
{
	const struct sqlite_gate *gate = ctx;

	return need->lack == SQLITE_LACK_FUNCTION ? gate->admit(gate->ctx, need, e) : 0;
}

/* Renaming or dropping makes SQLite resolve all views and triggers. They may name functions that no
 * member had when they were created, and that only some have now. */
static int admit_others(const struct run *run, struct slice sql, struct err *e)
{
	struct sqlite_gate *gate = &run->ns->store->o.sqlite;
	struct sqlite_library own = sqlite_library_own();
	struct sqlite_need all = {.since = own.version - own.version % 1000,
				  .options = own.options};
	struct err ignored;
	size_t at = 0;

	if (run->r->sql->flags & SQL_DEFINE || gate->admit(gate->ctx, &all, &ignored) == 0)
		return 0;
	for (struct token t; (t = token_next(sql, &at)).kind != TOKEN_END;)
		if (token_is_word(t, "ADD"))
			return 0;
	bool before = run->c->internal;
	run->c->internal = true;
	int code = stored_schema_scan(run->c->db, admit_function, gate, e);
	run->c->internal = before;
	return code;
}

int gate_admit(struct run *run, const struct statement *st, struct err *e)
{
	struct slice sql = slice_str(sqlite3_sql(st->stmt));

	if (!run->ns->store->o.sqlite.admit)
		return 0;
	int code = admit_text(run, sql, e);
	if (!code && st->alter)
		code = admit_others(run, sql, e);
	return code ? code : gate_rows_admit_stored(run->ns, sql, false, e);
}

int gate_admit_replacement(struct run *run, struct slice text, struct err *e)
{
	const struct sqlite_gate *gate = &run->ns->store->o.sqlite;
	struct token quoted = token_peek(text, sizeof DEFINE_REPLACE - 1);

	if (!gate->admit)
		return 0;
	char *sql = malloc(quoted.text.n + 1);
	if (!sql)
		return err_set(e, ERR_NOMEM, "no memory for a table's definition");
	int code = 0;
	if (token_name(quoted, true, sql, quoted.text.n + 1) &&
	    !(code = admit_text(run, slice_str(sql), e)))
		gate_used(gate, slice_str(sql));
	free(sql);
	return code;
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

int gate_open(struct namespace *ns, struct err *e)
{
	const struct sqlite_gate *gate = &ns->store->o.sqlite;
	struct connection *c = &ns->connection;
	bool before = c->internal;

	if (ns->store->aside || ns->store->offline_node)
		return 0;
	c->internal = true;
	int code = stored_schema_check(c->db, e);
	if (!code && gate->used)
		code = stored_schema_scan(c->db, gate->used, gate->ctx, e);
	c->internal = before;
	return code;
}
