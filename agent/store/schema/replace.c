#include "agent/store/schema/replace.h"

#include "agent/store/schema/text.h"
#include "agent/store/sqlite/classify.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/sql_token.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define GENERATED_BYTES_MAX (4u << 20)
#define NAME_SIZE 1024

/* Takes the string in quotes at *text; false: there is none. The caller frees it. */
static bool take_string(struct slice *text, char **ret_string)
{
	size_t at = 0;
	struct token t = token_next(*text, &at);
	char *s = t.kind == TOKEN_STRING ? calloc(1, t.text.n) : NULL;

	if (!s || !token_content(*text, t, (uint8_t *)s).p) {
		free(s);
		return false;
	}
	*text = slice_from(*text, at);
	*ret_string = s;
	return true;
}

/* The table as it is, or as the new text defines it in a scratch database. */
struct defined_table {
	struct connection *c;
	struct table_description d;
	char *sql; /* NULL: there is no table with exactly this name */
};

static int read_side(struct defined_table *s, const char *table, struct err *e)
{
	int code = own_sql_describe(s->c, table, DESCRIBE_ROWID | DESCRIBE_INDEXES | DESCRIBE_KIND,
				    &s->d, e);

	return code ? code
		    : own_sql_string(s->c, &s->sql, e,
				     "SELECT sql FROM sqlite_schema WHERE type='table' AND name=%Q",
				     table);
}

static void side_done(struct defined_table *s)
{
	describe_done(&s->d);
	sqlite3_free(s->sql);
}

/* The old columns must keep what rows and indexes depend on. Ordinary ones may follow them. */
static bool columns_fit(const struct defined_table *old, const struct defined_table *new,
			const char *table)
{
	if (new->d.columns_n < old->d.columns_n || new->d.keys_n != old->d.keys_n)
		return false;
	for (uint32_t i = 0; i < old->d.columns_n; i++) {
		const struct described_column *a = &old->d.columns[i], *b = &new->d.columns[i];
		const char *was = describe_collation(old->c->db, table, a->name);
		const char *is = describe_collation(new->c->db, table, b->name);
		if (strcmp(a->name, b->name) != 0 || a->key != b->key || a->storage != b->storage ||
		    a->affinity != b->affinity || !was || !is || strcmp(was, is) != 0)
			return false;
	}
	for (uint32_t i = old->d.columns_n; i < new->d.columns_n; i++)
		if (new->d.columns[i].storage != COLUMN_ORDINARY)
			return false;
	return true;
}

/* Whether `other` has the same index for each PRIMARY KEY and UNIQUE constraint of `d`. */
static bool has_constraints(const struct table_description *other,
			    const struct table_description *d)
{
	for (uint32_t i = 0; i < d->indexes_n; i++) {
		const struct described_index *a = &d->indexes[i],
					     *b = describe_index(other, a->name);
		if (!a->constraint)
			continue;
		if (!b || a->primary != b->primary || a->columns_n != b->columns_n)
			return false;
		for (uint32_t k = 0; k < a->columns_n; k++)
			if (a->columns[k].column != b->columns[k].column ||
			    a->columns[k].descending != b->columns[k].descending ||
			    strcmp(a->columns[k].collation, b->columns[k].collation) != 0)
				return false;
	}
	return true;
}

/* The expressions of generated columns, whose values are stored or indexed: what follows AS. */
static void put_generated(const char *sql, struct buf *shape)
{
	struct slice text = slice_str(sql);

	for (size_t at = 0; token_seek(text, &at, "AS (");) {
		struct slice expression = token_take_group(text, &at), word;
		for (size_t k = 0; (word = token_next(expression, &k).text).n;)
			buf_append(shape, word.p, word.n);
	}
}

/* Creates the table in an empty scratch database. Fails unless SQLite stores exactly this text. */
static int create_apart(struct connection *apart, const char *sql, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	const char *tail = "";
	int64_t stored = 0;
	int code = 0;

	if (strncmp(sql, "CREATE TABLE ", 13) != 0)
		return err_set(e, ERR_INVALID, "a table definition must start with CREATE TABLE");
	if (sqlite3_prepare_v2(apart->db, sql, -1, &stmt, &tail) != SQLITE_OK || !stmt ||
	    sqlite3_step(stmt) != SQLITE_DONE)
		code = connection_error(apart, e);
	sqlite3_finalize(stmt);
	if (code)
		return code;
	code = own_sql_int(apart, &stored, e, "SELECT count(*) FROM sqlite_schema WHERE sql=%Q",
			   sql);
	if (!code && !stored)
		code = err_set(e, ERR_INVALID,
			       "SQLite would store the table definition differently");
	return code;
}

static const char *default_of(const struct described_column *c)
{
	return c->default_sql ? c->default_sql : "NULL";
}

/* Fails if a row has NULL where the new text forbids it. */
static int check_required(struct connection *c, const char *table, const char *name, struct err *e)
{
	int64_t found = 0;
	int code = own_sql_int(c, &found, e,
			       "SELECT EXISTS(SELECT 1 FROM main.\"%w\" WHERE \"%w\" IS NULL)",
			       table, name);

	return code || !found ? code
			      : err_because(e, ERR_SQL, REASON_NOT_NULL, name,
					    "NOT NULL constraint failed: %s.%s", table, name);
}

static void append_default(sqlite3_str *sql, const char *table, const struct described_column *old)
{
	if (sqlite3_str_length(sql) == 0)
		sqlite3_str_appendf(sql, "UPDATE \"%w\" SET \"%w\"=\"%w\" WHERE", table, old->name,
				    old->name);
	else
		sqlite3_str_appendall(sql, " OR");
	sqlite3_str_appendf(sql, " \"%w\" IS (%s)", old->name, default_of(old));
}

/* The existing rows will lack the new column. Checks that SQLite can supply its default for them,
 * by trying ADD COLUMN on a scratch table with one row. */
static int check_added(struct connection *apart, const struct described_column *new, struct err *e)
{
	return own_sql_run(
		apart, e,
		"CREATE TABLE drover_probe(a); INSERT INTO drover_probe VALUES(1); ALTER "
		"TABLE drover_probe ADD b %s DEFAULT (%s); DROP TABLE drover_probe",
		new->not_null ? "NOT NULL" : "", default_of(new));
}

/* Rows from before an ADD COLUMN lack the column and read as its default. If the default changes,
 * r->first is a statement that first stores the old default in those rows. */
static int compare_columns(const struct defined_table *old, const struct defined_table *new,
			   bool same_defaults, struct table_replacement *r, struct err *e)
{
	sqlite3_str *first = sqlite3_str_new(NULL);
	int code = 0;

	for (uint32_t i = 0; i < old->d.columns_n && !code; i++) {
		const struct described_column *a = &old->d.columns[i], *b = &new->d.columns[i];
		if (a->storage != COLUMN_ORDINARY)
			continue;
		if (b->not_null && !a->not_null) {
			r->has_read_rows = true;
			code = check_required(old->c, r->table, b->name, e);
		}
		if (!same_defaults && strcmp(default_of(a), default_of(b)) != 0)
			append_default(first, r->table, a);
	}
	for (uint32_t i = old->d.columns_n; i < new->d.columns_n && !code; i++) {
		r->first_added = (int)old->d.columns_n;
		code = check_added(new->c, &new->d.columns[i], e);
	}
	r->first = sqlite3_str_finish(first);
	return code;
}

static int compare(const struct defined_table *old, const struct defined_table *new,
		   const char *table, struct err *e)
{
	struct buf now, then;
	int64_t counts = 0, counted = 0;
	int code = 0;

	buf_init(&now, GENERATED_BYTES_MAX);
	buf_init(&then, GENERATED_BYTES_MAX);
	bool fits = old->sql && new->sql && old->d.strict == new->d.strict &&
		    old->d.without_rowid == new->d.without_rowid &&columns_fit(old, new, table) &&
		    has_constraints(&new->d, &old->d) && has_constraints(&old->d, &new->d);
	if (fits) {
		put_generated(old->sql, &now);
		put_generated(new->sql, &then);
	}
	if (!buf_ok(&now) || !buf_ok(&then))
		code = err_set(e, ERR_LIMIT, "table %s is too large to compare", table);
	else if (!fits || !slice_eq(buf_slice(&now), buf_slice(&then)))
		code = err_set(e, ERR_UNSUPPORTED,
			       "table %s: its rows do not fit the new definition; copy them",
			       table);
	buf_done(&now);
	buf_done(&then);
	/* The first AUTOINCREMENT creates this table. */
	const char *sequence = "SELECT 1 FROM sqlite_schema WHERE name='sqlite_sequence'";
	if (!code)
		code = connection_int(new->c, sequence, 0, &counts, e);
	if (!code && counts)
		code = connection_int(old->c, sequence, 0, &counted, e);
	if (!code && counts > counted)
		code = err_set(e, ERR_UNSUPPORTED,
			       "table %s is the first to use AUTOINCREMENT; copy it", table);
	return code;
}

void replacement_done(struct table_replacement *r)
{
	free(r->table);
	sqlite3_free(r->first);
	sqlite3_free(r->sql);
}

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory for a schema change");
}

int replace_table(struct connection *c, struct slice text, bool same_defaults,
		  struct table_replacement *r, struct err *e)
{
	struct connection_options o = {.path = ":memory:", .existing = true, .statements_max = 8};
	struct connection apart;
	struct defined_table old = {.c = c}, new = {.c = &apart};
	bool before = c->internal;
	char *sql = NULL;
	int code;

	struct slice at = text;
	c->internal = true;
	if (!slice_take(&at, DEFINE_REPLACE) || !take_string(&at, &sql) ||
	    !slice_take(&at, DEFINE_REPLACE_WHERE) || !take_string(&at, &r->table) || at.n) {
		code = err_set(e, ERR_INVALID,
			       "expected UPDATE sqlite_schema SET sql = '…' WHERE type = 'table' "
			       "AND name = '…'");
		goto out;
	}
	code = read_side(&old, r->table, e);
	if (!code)
		code = connection_open(&apart, &o, e);
	if (code)
		goto out;
	code = create_apart(&apart, sql, e);
	if (!code)
		code = read_side(&new, r->table, e);
	if (!code)
		code = compare(&old, &new, r->table, e);
	if (!code)
		code = compare_columns(&old, &new, same_defaults, r, e);
	connection_close(&apart);
	/* A failure in the scratch database says nothing about this node's disk. */
	if (code == ERR_CORRUPT || code == ERR_IO)
		code = e->code = ERR_SQL;
	if (!code && !(r->sql = sqlite3_mprintf("%.*s", (int)text.n, (const char *)text.p)))
		code = no_memory(e);
out:
	c->internal = before;
	side_done(&old);
	side_done(&new);
	free(sql);
	return code;
}

/* SQLite stores CREATE [UNIQUE] INDEX, the name as it was given, and the rest. The table is named
 * for the filters of replicas. */
static char *rename_statement(const char *table, const char *sql, const char *old, const char *new)
{
	struct slice text = slice_str(sql);
	size_t at = 0;

	while (at < text.n && !token_is_word(token_next(text, &at), "INDEX"))
		;
	size_t before = at;
	token_next(text, &at);
	char *renamed = sqlite3_mprintf("%.*s \"%w\"%s", (int)before, sql, new, sql + at);
	char *statement = renamed ? sqlite3_mprintf(DEFINE_REPLACE
						    "%Q, name = %Q WHERE tbl_name = %Q AND type = "
						    "'index' AND name = %Q COLLATE NOCASE",
						    renamed, new, table, old)
				  : NULL;
	sqlite3_free(renamed);
	return statement;
}

int replace_index_name(struct connection *c, struct slice text, struct table_replacement *r,
		       struct err *e)
{
	char old[NAME_SIZE], new[NAME_SIZE];
	size_t at = strlen(DEFINE_RENAME_INDEX);
	sqlite3_stmt *stmt = NULL;

	if (!token_name(token_next(text, &at), false, old, sizeof old) ||
	    !token_is_word(token_next(text, &at), "RENAME") ||
	    !token_is_word(token_next(text, &at), "TO") ||
	    !token_name(token_next(text, &at), false, new, sizeof new) || at < text.n)
		return err_set(e, ERR_INVALID, "expected ALTER INDEX … RENAME TO …");
	if (classify_reserved(new) || strncasecmp(new, "sqlite_", 7) == 0)
		return err_set(e, ERR_REFUSED, "the name %s is reserved", new);
	int code = own_sql_prepare(
		c, &stmt, e,
		"SELECT tbl_name, sql, EXISTS(SELECT 1 FROM sqlite_schema WHERE "
		"name = %Q COLLATE NOCASE AND rowid <> s.rowid) FROM sqlite_schema "
		"s WHERE type = 'index' AND name = %Q COLLATE NOCASE AND sql NOTNULL",
		new, old);
	if (!code)
		code = own_sql_step(c, stmt, e);
	if (code == 1 && sqlite3_column_int(stmt, 2)) {
		code = err_because(e, ERR_SQL, REASON_INDEX_EXISTS, new, "index %s already exists",
				   new);
	} else if (code == 1) {
		r->table = strdup((const char *)sqlite3_column_text(stmt, 0));
		r->sql = rename_statement(r->table, (const char *)sqlite3_column_text(stmt, 1), old,
					  new);
		code = r->table && r->sql ? 0 : no_memory(e);
	}
	sqlite3_finalize(stmt);
	return code;
}
