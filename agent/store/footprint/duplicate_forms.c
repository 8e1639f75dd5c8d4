/* Rewrites writes so that they show their duplicates: https://www.sqlite.org/lang_upsert.html */
#include "agent/store/footprint/duplicate_forms.h"

#include "agent/store/schema/relations.h"
#include "common/sql_token.h"

/* Reads the tokens outside of parentheses, and copies the text up to the current one. */
struct token_copier {
	struct slice sql;
	size_t at, end; /* after the current token; after the one before it */
	size_t copied;
	struct token token;
	sqlite3_str *out;
};

static void advance(struct token_copier *c)
{
	c->end = c->at;
	c->token = token_next(c->sql, &c->at);
	if (token_is_char(c->token, ';'))
		c->token.kind = TOKEN_END;
	if (token_is_char(c->token, '('))
		token_take_group(c->sql, &c->at);
}

static bool is(const struct token_copier *c, const char *word)
{
	return token_is_word(c->token, word);
}

/* Copies what precedes the current token. */
static void flush(struct token_copier *c)
{
	sqlite3_str_append(c->out, (const char *)c->sql.p + c->copied, (int)(c->end - c->copied));
	c->copied = c->end;
}

static void drop_token(struct token_copier *c)
{
	flush(c);
	c->copied = c->at;
	advance(c);
}

/* Stops at the verb. */
static struct token_copier begin(const struct statement *st)
{
	static const char *const verbs[] = {"INSERT", "REPLACE", "UPDATE", "DELETE", NULL};
	struct token_copier c = {.sql = slice_str(sqlite3_sql(st->stmt)),
				 .out = sqlite3_str_new(NULL)};

	do
		advance(&c);
	while (c.token.kind != TOKEN_END && !token_is_any(c.token, verbs));
	return c;
}

static sqlite3_stmt *finish(struct schema *s, struct token_copier *c, bool valid)
{
	sqlite3_stmt *stmt = NULL;
	struct err ignored;

	while (c->token.kind != TOKEN_END)
		advance(c);
	flush(c);
	char *text = sqlite3_str_finish(c->out);
	if (text && valid)
		connection_prepare(s->connection, text, &stmt, &ignored);
	sqlite3_free(text);
	return stmt;
}

sqlite3_stmt *duplicates_prepare_update(struct schema *s, const struct statement *st)
{
	struct token_copier c = begin(st);
	bool updates = is(&c, "UPDATE");

	advance(&c);
	if (is(&c, "OR")) {
		drop_token(&c);
		drop_token(&c);
	}
	flush(&c);
	sqlite3_str_appendall(c.out, " OR REPLACE ");
	return finish(s, &c, updates);
}

/* --- INSERT --- */

struct duplicate_target {
	const struct schema_table *table;
	struct record_table def;
};

static void put_column(sqlite3_str *out, const struct duplicate_target *t, int column)
{
	connection_append_name(out, column == RELATIONS_ROWID
					    ? t->def.rowid_name
					    : record_table_column(&t->def, (uint32_t)column));
}

static void put_report(sqlite3_str *out, const struct duplicate_target *t, bool whole_row)
{
	const struct schema_table *table = t->table;

	sqlite3_str_appendf(out, " my_duplicate(%Q,%d", table->name, whole_row);
	for (uint32_t i = 0; i < (table->rowid ? 1 : table->keys_n); i++) {
		sqlite3_str_appendall(out, ",");
		put_column(out, t, table->rowid ? RELATIONS_ROWID : (int)table->keys[i]);
	}
	sqlite3_str_appendall(out, ") ");
}

/* Writes what replaces the NOTHING of DO NOTHING: an UPDATE that only reports the duplicate. */
static void put_nothing(sqlite3_str *out, const struct duplicate_target *t, bool whole_row)
{
	int column = (int)t->def.columns_n - 1; /* any will do */

	sqlite3_str_appendall(out, " UPDATE SET ");
	put_column(out, t, column);
	sqlite3_str_appendall(out, "=");
	put_column(out, t, column);
	sqlite3_str_appendall(out, " WHERE");
	put_report(out, t, whole_row);
}

/* What follows ON CONFLICT, in place of a DO NOTHING that is the only clause. */
static void put_any_key(sqlite3_str *out, const struct duplicate_target *t)
{
	const struct relation_key *primary = relations_primary(t->table->relations);
	bool splits = t->table->relations->secondary && (t->table->aliased || primary);

	if (splits) {
		for (uint32_t i = 0; i < (primary ? primary->parts_n : 1); i++) {
			sqlite3_str_appendall(out, i ? "," : "(");
			put_column(out, t, primary ? primary->parts[i].column : RELATIONS_ROWID);
		}
		sqlite3_str_appendall(out, ")DO");
		put_nothing(out, t, true);
		sqlite3_str_appendall(out, "ON CONFLICT");
	}
	sqlite3_str_appendall(out, " DO");
	put_nothing(out, t, !splits);
}

static bool is_at_clause(const struct token_copier *c)
{
	return is(c, "ON") && (token_follows(c->sql, c->at, "CONFLICT (") ||
			       token_follows(c->sql, c->at, "CONFLICT DO"));
}

static bool is_at_end(const struct token_copier *c)
{
	return c->token.kind == TOKEN_END || is(c, "RETURNING") || is_at_clause(c);
}

static void rewrite_update(struct token_copier *c, const struct duplicate_target *t)
{
	while (!is_at_end(c) && !is(c, "WHERE"))
		advance(c);
	bool filters = is(c, "WHERE");
	if (filters)
		drop_token(c);
	flush(c);
	sqlite3_str_appendall(c->out, " WHERE CASE WHEN");
	put_report(c->out, t, true);
	sqlite3_str_appendall(c->out, filters ? "THEN 0 ELSE(" : "THEN 0 ELSE(1");
	while (!is_at_end(c))
		advance(c);
	flush(c);
	sqlite3_str_appendall(c->out, ")END ");
}

/* Returns whether the clause applies to all keys. */
static bool rewrite_clause(struct token_copier *c, const struct duplicate_target *t, bool first)
{
	advance(c);
	advance(c);
	bool any_key = is(c, "DO");
	while (c->token.kind != TOKEN_END && !is(c, "DO"))
		advance(c);
	if (!token_is_word(token_peek(c->sql, c->at), "NOTHING")) {
		rewrite_update(c, t);
	} else if (any_key && first) {
		drop_token(c);
		drop_token(c);
		put_any_key(c->out, t);
	} else {
		advance(c);
		drop_token(c);
		put_nothing(c->out, t, true);
	}
	return any_key;
}

/* `separator` precedes a new clause. */
static sqlite3_stmt *prepare_insert(struct schema *s, const struct statement *st,
				    const struct duplicate_target *t, enum duplicates_form form,
				    const char *separator)
{
	struct token_copier c = begin(st);
	bool inserts = is(&c, "INSERT"), any_key = false, first = true;

	advance(&c);
	struct token policy = is(&c, "OR") ? token_peek(c.sql, c.at) : c.token;
	bool skips = token_is_word(policy, "IGNORE") || form == DUPLICATES_SKIP_ALL;
	while (!is_at_end(&c))
		advance(&c);
	for (; is_at_clause(&c); first = false)
		any_key = rewrite_clause(&c, t, first);
	flush(&c);
	if (skips && first) {
		sqlite3_str_appendf(c.out, "%s ON CONFLICT", separator);
		put_any_key(c.out, t);
	} else if (skips && !any_key) {
		sqlite3_str_appendall(c.out, " ON CONFLICT DO");
		put_nothing(c.out, t, true);
	}
	/* Otherwise SQLite refuses a single row without a parent before its hook reports the row.
	 */
	if (form == DUPLICATES_SKIP_ALL && !is(&c, "RETURNING"))
		sqlite3_str_appendall(c.out, " RETURNING 1");
	return finish(s, &c, inserts && !token_is_word(policy, "REPLACE") && (skips || !first));
}

sqlite3_stmt *duplicates_prepare_insert(struct schema *s, const struct statement *st,
					enum duplicates_form form)
{
	struct schema_table *table = schema_table_in_use(s, st->inserts);
	struct duplicate_target t = {.table = table};

	if (!table || !table->relations ||
	    !record_table_decode(buf_slice(&table->definition), &t.def))
		return NULL;
	sqlite3_stmt *stmt = prepare_insert(s, st, &t, form, "");
	/* Directly after FROM, SQLite takes ON for the condition of a join. */
	return stmt ? stmt : prepare_insert(s, st, &t, form, " WHERE 1");
}

/* --- triggers --- */

/* The hash of the next table name from `at` on, after an optional "OR policy"; 0: none. */
static uint64_t table_after(struct slice sql, size_t at)
{
	struct token t = token_next(sql, &at);
	char name[512];

	if (token_is_word(t, "OR")) {
		token_next(sql, &at);
		t = token_next(sql, &at);
	}
	return token_name(t, true, name, sizeof name) ? table_hash(name) : 0;
}

bool duplicates_read_trigger(struct footprint *f, struct slice sql)
{
	bool ok = true, body = false, after = false, upsert = false, skips = false;
	uint64_t table = 0;
	struct token before = {TOKEN_END, sql};
	size_t at = 0;

	for (struct token t; (t = token_next(sql, &at)).kind != TOKEN_END; before = t) {
		after |= !body && token_is_word(t, "AFTER");
		body |= token_is_word(t, "BEGIN");
		if (body && !table && (token_is_word(t, "INTO") || token_is_word(t, "UPDATE")))
			table = table_after(sql, at);
		upsert |= token_is_word(before, "DO");
		skips |= (token_is_word(before, "OR") && token_is_word(t, "IGNORE")) ||
			 (upsert && (token_is_word(t, "NOTHING") || token_is_word(t, "WHERE")));
		/* my_duplicate() reports the skipped rows, unless a rename has left it with the
		 * table's old name. */
		if (token_is_word(t, "my_duplicate") && table_after(sql, at + 1) == table)
			skips = false;
		f->trigger_skips_row |=
			!after && token_is_char(before, '(') && token_is_word(t, "IGNORE");
		if (!token_is_char(t, ';'))
			continue;
		ok &= !skips || footprint_list_add(&f->trigger_ignores, table);
		upsert = skips = false;
		table = 0;
	}
	return ok;
}
