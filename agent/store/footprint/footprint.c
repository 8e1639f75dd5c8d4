#include "agent/store/footprint/footprint_state.h"

#include "agent/store/functions/warned.h"
#include "agent/store/schema/relations.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/array.h"
#include "common/sql_token.h"

#include <stdlib.h>

bool footprint_lists(const struct table_list *list, uint64_t table)
{
	for (uint32_t i = 0; i < list->n; i++)
		if (list->tables[i] == table)
			return true;
	return false;
}

bool footprint_list_add(struct table_list *list, uint64_t table)
{
	if (footprint_lists(list, table))
		return true;
	if (!ARRAY_GROW(list->tables, list->n))
		return false;
	list->bits |= table_bit(table);
	list->tables[list->n++] = table;
	return true;
}

static void footprint_free(struct footprint *f)
{
	for (uint32_t i = 0; i < f->finders_n; i++)
		sqlite3_finalize(f->finders[i].stmt);
	free(f->finders);
	free(f->tables.tables);
	free(f->trigger_tables.tables);
	free(f->trigger_locks.tables);
	free(f->trigger_shares.tables);
	free(f->trigger_ignores.tables);
	sqlite3_finalize(f->reporting);
	free(f);
}

bool footprint_is_point(const struct footprint *f)
{
	const struct finder *only = f->finders;

	if (f->scans || f->opaque || f->ignores || f->chooses || f->finders_n > 1)
		return false;
	return f->finders_n == 0 ||
	       (only->point && (f->query || (only->role == FINDER_TARGET && only->keys.n == 1)));
}

/* The number of rows in INSERT … VALUES; 0 if it has a query, or a clause after the rows. */
static uint32_t count_given(struct slice sql)
{
	size_t at = 0;

	for (struct token t; !token_is_word(t = token_next(sql, &at), "VALUES");)
		if (t.kind == TOKEN_END || token_is_word(t, "SELECT") || token_is_word(t, "WITH"))
			return 0;
	uint32_t n = token_take_rows(sql, &at);
	return token_peek(sql, at).kind == TOKEN_WORD ? 0 : n;
}

bool footprint_may_have_skipped(const struct footprint *f, uint32_t described_n, int64_t written_n)
{
	uint32_t given_n = described_n && !f->upserts ? described_n : f->given_n;

	return f->ignores && (!given_n || written_n != given_n);
}

enum volatility footprint_volatility(struct token name)
{
	static const char *const clocks[] = {"CURRENT_TIMESTAMP",
					     "CURRENT_DATE",
					     "CURRENT_TIME",
					     "my_now",
					     "my_sysdate",
					     "now",
					     "curdate",
					     "curtime",
					     "unix_timestamp",
					     "unixepoch",
					     NULL};
	static const char *const others[] = {"random",	    "randomblob",      "rand",
					     "my_rand",	    "my_random_bytes", "uuid",
					     "uuid_short",  "my_variable",     "my_keep",
					     "my_kept",	    "my_last_id",      "last_insert_rowid",
					     "changes",	    "total_changes",   "my_queue",
					     "my_function", "my_trigger",      "my_call",
					     "my_register", "my_state",	       "my_cursor",
					     NULL};

	return token_is_any(name, clocks)   ? VOLATILE_TIME
	       : token_is_any(name, others) ? VOLATILE_ALWAYS
					    : VOLATILE_NOT;
}

/* Returns whether the statement has a query or condition. */
static bool read_words(struct footprint *f, const struct statement *st)
{
	static const char *const reads[] = {"SELECT", "IN", "UPDATE", "DELETE", NULL};
	struct slice sql = slice_str(sqlite3_sql(st->stmt));
	bool queries = false, upsert = false;
	size_t at = 0;

	for (struct token t; (t = token_next(sql, &at)).kind != TOKEN_END;) {
		f->timed |= t.kind == TOKEN_STRING && slice_eq(t.text, slice_str("'now'"));
		if (t.kind != TOKEN_WORD)
			continue;
		queries |= token_is_any(t, reads);
		upsert |= token_is_word(t, "CONFLICT");
		f->ignores |= token_is_word(t, "IGNORE") || token_is_word(t, "NOTHING") ||
			      (upsert && token_is_word(t, "WHERE"));
		f->or_ignore |=
			token_is_word(t, "OR") && token_is_word(token_peek(sql, at), "IGNORE");
		f->skips_locked |= token_is_word(t, "my_unlocked");
		f->timed |= footprint_volatility(t) == VOLATILE_TIME;
	}
	if (f->ignores && !upsert && token_is_word(token_peek(sql, 0), "INSERT"))
		f->given_n = count_given(sql);
	f->chooses = f->upserts = upsert;
	return queries;
}

int footprint_tables(struct schema *s, struct statement *st, struct err *e)
{
	struct footprint *f = st->footprint;
	bool before = s->connection->internal;
	struct footprint_program program;

	if (f->explained)
		return 0;
	s->connection->internal = true;
	int code = footprint_explain(s, st->stmt, f, &program, e);
	s->connection->internal = before;
	f->scans = program.scans;
	f->explained = code == 0;
	return code;
}

static uint32_t count_unique_keys(const struct schema_table *t)
{
	uint32_t n = t->aliased;

	for (uint32_t i = 0; i < t->relations->keys_n; i++) {
		const struct relation_key *key = &t->relations->keys[i];
		n += !key->foreign && (key->parts_n != 1 || key->parts->column != RELATIONS_ROWID);
	}
	return n;
}

static int find_ignoring_constraint(struct schema *s, struct statement *st, struct err *e)
{
	struct footprint *f = st->footprint;
	sqlite3_stmt *tables = NULL;

	if (!(s->listing.flags & LISTED_IGNORE) || st->kind != STATEMENT_WRITE || !st->changes.n)
		return 0;
	int code = connection_prepare(s->connection,
				      "SELECT name, sql FROM sqlite_schema WHERE type='table' AND "
				      "sql LIKE '%conflict%ignore%'",
				      &tables, e);
	if (code)
		return code;
	while (own_sql_next(s->connection, tables, &code, e)) {
		uint64_t table = table_hash_slice(value_of_column(tables, 0).s);
		bool ignores = token_occurs(value_of_column(tables, 1).s, "CONFLICT IGNORE");
		f->table_ignores |= ignores && table == st->changes.tables[0];
		if (ignores && !footprint_list_add(&f->trigger_ignores, table))
			code = err_set(e, ERR_NOMEM, "no memory for a statement's tables");
	}
	f->ignores = f->table_ignores;
	sqlite3_finalize(tables);
	return code;
}

static int analyse(struct schema *s, struct statement *st, const struct sql_descriptor *d,
		   struct err *e)
{
	struct footprint *f = st->footprint;
	struct schema_table *target = NULL;
	int code = find_ignoring_constraint(s, st, e);

	f->query = st->kind == STATEMENT_READ;
	int described = code || !d->access.n ? code : footprint_read_access(s, d, f, e);
	if (described < 0)
		return described;
	bool queries = described ? f->finders_n : read_words(f, st);
	if (st->inserts)
		code = schema_table(s, st->inserts, &target, e);
	if (!code && target)
		code = relations_load(s, target, e);
	if (code)
		return code;
	f->chooses &= target && count_unique_keys(target) > 1;
	f->simple_insert = target && !queries && !f->ignores && !st->replaces &&
			   !(target->relations->triggers >> SQLITE_INSERT & 1);
	/* EXPLAIN and PRAGMA read no rows. */
	f->explained |= sqlite3_stmt_isexplain(st->stmt) || (!queries && !target);
	if (f->simple_insert || f->explained)
		return 0;
	code = footprint_tables(s, st, e);
	return code || described || !queries ? code : footprint_rewrite(s, st->stmt, f, e);
}

int footprint_of(struct schema *s, struct statement *st, const struct sql_descriptor *d,
		 struct err *e)
{
	bool before = s->connection->internal;

	if (st->footprint)
		return 0;
	st->free_footprint = footprint_free;
	st->footprint = calloc(1, sizeof *st->footprint);
	if (!st->footprint)
		return err_set(e, ERR_NOMEM, "no memory for a statement's tables");
	s->connection->internal = true;
	int code = analyse(s, st, d, e);
	s->connection->internal = before;
	if (code) {
		footprint_free(st->footprint);
		st->footprint = NULL;
	}
	return code;
}

static bool report_row(sqlite3_stmt *row, const struct finder_keys *keys, footprint_found *found,
		       void *ctx)
{
	int column = sqlite3_column_count(row);

	for (uint32_t i = 0; i < keys->n; i++)
		column -= keys->columns[i];
	for (uint32_t i = 0; i < keys->n; i++) {
		bool joined = sqlite3_column_type(row, column) != SQLITE_NULL;
		uint64_t name = keys->tables[i];
		for (uint32_t k = 0; k < keys->columns[i]; k++) {
			struct value v = value_of_column(row, column++);
			name = relations_hash_value(&v, name);
		}
		if (joined && !found(ctx, keys->tables[i], name))
			return false;
	}
	return true;
}

int footprint_find(struct connection *c, sqlite3_stmt *finder, const struct finder_keys *keys,
		   struct rd params, footprint_found *found, void *ctx, struct err *e)
{
	bool before = c->internal;
	int rc;

	for (int i = 1; i <= sqlite3_bind_parameter_count(finder); i++) {
		struct value v = value_get(&params);
		connection_bind(finder, i, &v);
	}
	c->internal = false;
	warned_mute(true);
	while ((rc = sqlite3_step(finder)) == SQLITE_ROW && report_row(finder, keys, found, ctx))
		;
	warned_mute(false);
	int code = rc == SQLITE_ROW || rc == SQLITE_DONE ? 0 : connection_error(c, e);
	sqlite3_reset(finder);
	c->internal = before;
	return code;
}

static int each_in_text(struct schema *s, const struct sql_statement *q, footprint_visit *visit,
			void *ctx, struct err *e)
{
	struct statement_script script;
	struct statement *st;
	int32_t offset;
	int code;

	statement_script_init(&script, q->text);
	while (!(code = statement_next(s->connection, &script, &st, &offset, e)) && st) {
		struct rd params =
			script.literals_n ? rd_of(buf_slice(&script.literals)) : q->params;
		code = st->kind == STATEMENT_READ
			       ? footprint_of(s, st, &(struct sql_descriptor){0}, e)
			       : err_set(e, ERR_REFUSED,
					 "the request is read-only, but would write");
		if (!code)
			code = visit(ctx, st->footprint, params, e);
		statement_release(st);
		if (code)
			break;
	}
	statement_script_done(&script);
	return code;
}

int footprint_each(struct schema *s, const struct sql_request *q, footprint_visit *visit, void *ctx,
		   struct err *e)
{
	bool before = s->connection->internal;
	struct sql_cursor cursor;
	struct sql_statement one;
	int code = 0;

	s->connection->internal = false;
	sql_cursor_init(&cursor, q);
	while (!code && sql_cursor_next(&cursor, &one) == 1)
		code = each_in_text(s, &one, visit, ctx, e);
	s->connection->internal = before;
	return code;
}
