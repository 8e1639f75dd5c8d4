#include "agent/store/run/duplicate.h"

#include "agent/store/sqlite/own_sql.h"
#include "common/mysql/marks.h"
#include "common/mysql/readable.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define COLUMNS_MAX 16 /* MySQL's keys have no more */
#define TYPE_MAX 24    /* how much of a type name readable_number needs */

struct duplicate_search {
	char table[256];
	bool has_rowid;
	uint16_t declared[COLUMNS_MAX], stored[COLUMNS_MAX]; /* positions of the columns */
	char types[COLUMNS_MAX][TYPE_MAX];
	int n;
	bool deleted, found;
	char text[ERR_TEXT_MAX];
	size_t len;
};

/* Reads "t.a, t.b" on the assumption that the table's name has `table_n` bytes. */
static bool read_columns(struct run *run, const char *names, size_t table_n,
			 struct duplicate_search *s)
{
	char column[256], separator[sizeof s->table + 3];
	struct schema_table *t = NULL;
	struct err ignored;

	slice_copy(slice_of(names, table_n), s->table, sizeof s->table);
	if (schema_table(&run->ns->schema, s->table, &t, &ignored) || !t)
		return false;
	s->has_rowid = t->rowid;
	s->n = 0;
	snprintf(separator, sizeof separator, ", %s.", s->table);
	for (const char *at = names + table_n + 1, *end; at && s->n < COLUMNS_MAX;
	     at = end ? end + strlen(separator) : NULL) {
		end = strstr(at, separator);
		slice_copy(end ? slice_of(at, (size_t)(end - at)) : slice_str(at), column,
			   sizeof column);
		const struct described_column *c = describe_column(&t->described, column);
		if (!c)
			return false;
		snprintf(s->types[s->n], TYPE_MAX, "%s", c->type);
		s->declared[s->n] = (uint16_t)(c - t->described.columns);
		s->stored[s->n++] = (uint16_t)c->stored_at;
	}
	return true;
}

/* Any dot may end the table's name. */
static bool find_columns(struct run *run, const char *names, struct duplicate_search *s)
{
	for (const char *dot = names; (dot = strchr(dot, '.')); dot++)
		if (read_columns(run, names, (size_t)(dot - names), s))
			return true;
	return false;
}

static void put(struct duplicate_search *s, const char *text, size_t n)
{
	size_t room = sizeof s->text - 1 - s->len;

	n = n < room ? n : room;
	memcpy(s->text + s->len, text, n);
	s->len += n;
	s->text[s->len] = 0;
}

/* Control characters, and non-ASCII bytes of blobs, are shown as \xFF. */
static void put_value(struct duplicate_search *s, const char *declared, sqlite3_value *v)
{
	char hex[5], room[DECIMAL_TEXT_MAX];
	int type = sqlite3_value_type(v); /* read first: conversion to text changes the type */
	bool blob = type == SQLITE_BLOB;

	if (type == SQLITE_NULL) {
		put(s, "NULL", 4);
		return;
	}
	const void *text = blob ? sqlite3_value_blob(v) : sqlite3_value_text(v);
	struct slice shown = slice_of(text ? text : "", (size_t)sqlite3_value_bytes(v));
	struct value number = readable_number(slice_str(declared),
					      blob ? value_blob(shown) : value_text(shown), room);
	for (size_t i = 0; i < number.s.n; i++) {
		unsigned char c = number.s.p[i];
		snprintf(hex, sizeof hex, "\\x%02X", c);
		bool odd = c < ' ' || (c >= 0x7f && number.type == VALUE_BLOB);
		put(s, odd ? hex : (const char *)number.s.p + i, odd ? 4 : 1);
	}
}

static void on_row(void *ctx, sqlite3 *db, int op, const char *db_name, const char *name,
		   sqlite3_int64 rowid, sqlite3_int64 new_rowid)
{
	struct duplicate_search *s = ctx;
	sqlite3_value *v;

	(void)db_name, (void)rowid, (void)new_rowid;
	if (s->found || strcasecmp(name, s->table) != 0)
		return;
	if (op == SQLITE_DELETE) {
		s->deleted = true;
		return;
	}
	s->found = s->deleted;
	for (int i = 0; i < s->n && s->found; i++) {
		put(s, "-", i > 0);
		int at = hook_columns_number(hook_columns_new_image(op), s->has_rowid,
					     s->declared[i], s->stored[i]);
		if (sqlite3_preupdate_new(db, at, &v) == SQLITE_OK)
			put_value(s, s->types[i], v);
	}
}

/* Rewrites the statement to replace rows. NULL: not possible for it. */
static char *replacing(struct statement *st)
{
	static const char *const begins[] = {"INSERT INTO ", "UPDATE "};
	const char *sql = sqlite3_sql(st->stmt);
	char *made = NULL;

	for (size_t i = 0; !made && i < 2; i++) {
		size_t n = strcspn(begins[i], " ");
		if (strncmp(sql, begins[i], strlen(begins[i])) == 0)
			made = sqlite3_mprintf("%.*s OR REPLACE%s", (int)n, sql, sql + n);
	}
	return made;
}

static void run_with_params(struct run *run, const char *sql)
{
	struct rd params = run->params;
	sqlite3_stmt *stmt;
	struct err ignored;

	if (connection_prepare(run->c, sql, &stmt, &ignored))
		return;
	for (int i = 1; i <= sqlite3_bind_parameter_count(stmt); i++) {
		struct value v = value_get(&params);
		connection_bind(stmt, i, &v);
	}
	connection_finish(run->c, stmt, &ignored);
	sqlite3_finalize(stmt);
}

/* For "index 't.k.prefix'", SQLite's error names no columns. They are those of the key's other
 * index, or of the primary key. */
static void name_columns(struct run *run, struct err *e)
{
	static const char sql[] =
		"SELECT group_concat(m.name||'.'||i.name,', ') FROM sqlite_schema x,"
		"sqlite_schema m,pragma_index_list(m.name) l,pragma_index_info(l.name) i "
		"WHERE x.name=%Q AND m.name=x.tbl_name AND " MARKS_HAS_NOTE
		" AND (l.name=%Q OR l.origin<>'c' AND %Q=m.name||'.PRIMARY')";
	char index[sizeof e->detail.object], key[sizeof index], *columns = NULL;
	struct slice name = slice_str(e->detail.object);

	if (!slice_take(&name, "index '") || !slice_ends(name, "'"))
		return;
	name.n--;
	slice_copy(name, index, sizeof index);
	slice_copy(marks_key_of_index(name), key, sizeof key);
	if (!own_sql_string(run->c, &columns, NULL, sql, index, key, key) && columns)
		err_about(e, slice_str(columns));
	sqlite3_free(columns);
}

void duplicate_tell(struct run *run, struct statement *st, struct err *e)
{
	struct duplicate_search s = {.n = 0};
	struct connection *c = run->c;
	char *sql = NULL;

	if (e->detail.reason != REASON_DUPLICATE || !(sql = replacing(st)))
		return;
	sqlite3_reset(st->stmt);
	name_columns(run, e);
	if (find_columns(run, e->detail.object, &s) &&
	    !connection_exec(c, "SAVEPOINT drover_duplicate", NULL)) {
		sqlite3_preupdate_hook(c->db, on_row, &s);
		run->ns->capture.mode = CAPTURE_NAMES; /* for nested.h */
		run_with_params(run, sql);
		run->ns->capture.mode = CAPTURE_OFF;
		capture_hook(&run->ns->capture, true);
		connection_exec(c, "ROLLBACK TO drover_duplicate", NULL);
		connection_exec(c, "RELEASE drover_duplicate", NULL);
	}
	sqlite3_free(sql);
	slice_copy(slice_str(s.text), e->detail.value, sizeof e->detail.value);
}
