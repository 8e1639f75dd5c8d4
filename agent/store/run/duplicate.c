#include "agent/store/run/duplicate.h"

#include "common/mysql/prefix.h"
#include "common/mysql/readable.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define COLUMNS_MAX 16 /* MySQL's keys have no more */
#define TYPE_MAX 24    /* how much of a type name readable_number needs */

struct search {
	char table[256];
	bool has_rowid;
	uint16_t declared[COLUMNS_MAX], stored[COLUMNS_MAX]; /* positions of the columns */
	char types[COLUMNS_MAX][TYPE_MAX];
	int n;
	bool deleted, found;
	char text[ERR_TEXT_MAX];
	size_t len;
};

/* "t.a, t.b": false if the names are unusual. */
static bool read_columns(struct run *run, const char *names, struct search *s)
{
	static const char sql[] =
		"SELECT count(*) << 16 | count(*) FILTER (WHERE x.hidden <> 2) FROM "
		"pragma_table_xinfo(%Q) x, pragma_table_xinfo(%Q) c WHERE c.name = %Q AND "
		"x.cid < c.cid";
	const char *dot = strchr(names, '.');
	char column[256];

	if (!dot || (size_t)(dot - names) >= sizeof s->table)
		return false;
	memcpy(s->table, names, (size_t)(dot - names));
	for (const char *at = names; at && s->n < COLUMNS_MAX; at = strstr(at, ", ")) {
		at += *at == ',' ? 2 : 0;
		at += strlen(s->table) + 1;
		const char *end = strstr(at, ", ");
		size_t n = end ? (size_t)(end - at) : strlen(at);
		int64_t place = -1;
		if (n >= sizeof column)
			return false;
		memcpy(column, at, n);
		column[n] = 0;
		char *text = sqlite3_mprintf(sql, s->table, s->table, column);
		int rc = text ? connection_int(run->c, text, -1, &place, NULL) : ERR_NOMEM;
		sqlite3_free(text);
		const char *type = NULL;
		if (rc || place < 0 ||
		    sqlite3_table_column_metadata(run->c->db, "main", s->table, column, &type, NULL,
						  NULL, NULL, NULL))
			return false;
		snprintf(s->types[s->n], TYPE_MAX, "%s", type ? type : "");
		s->declared[s->n] = (uint16_t)(place >> 16);
		s->stored[s->n++] = (uint16_t)place;
	}
	struct schema_table *t = NULL;
	struct err ignored;
	if (schema_table(&run->ns->schema, s->table, &t, &ignored) || !t)
		return false;
	s->has_rowid = t->rowid;
	return s->n > 0;
}

static void put(struct search *s, const char *text, size_t n)
{
	size_t room = sizeof s->text - 1 - s->len;

	n = n < room ? n : room;
	memcpy(s->text + s->len, text, n);
	s->len += n;
	s->text[s->len] = 0;
}

/* Bytes that are not letters are shown as \\xFF. */
static void put_value(struct search *s, const char *declared, sqlite3_value *v)
{
	char hex[5], room[DECIMAL_TEXT_MAX];
	int type = sqlite3_value_type(v); /* reading it as a text changes that */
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
	struct search *s = ctx;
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

/* Rewrites the statement, with its parameters, to replace rows. NULL: not possible for it. */
static char *replacing(struct statement *st)
{
	static const char *const begins[] = {"INSERT INTO ", "UPDATE "};
	char *sql = sqlite3_expanded_sql(st->stmt), *made = NULL;

	for (size_t i = 0; sql && !made && i < 2; i++) {
		size_t n = strcspn(begins[i], " ");
		if (strncmp(sql, begins[i], strlen(begins[i])) == 0)
			made = sqlite3_mprintf("%.*s OR REPLACE%s", (int)n, sql, sql + n);
	}
	sqlite3_free(sql);
	return made;
}

/* For "index 't.k.prefix'", SQLite's error names no columns. They are those of the key's other
 * index, or of the primary key. */
static void name_columns(struct run *run, struct err *e)
{
	static const char begin[] = "index '", end[] = PREFIX_SUFFIX "'";
	static const char sql[] =
		"SELECT group_concat(m.tbl_name||'.'||i.name,', ') FROM sqlite_schema m,"
		"pragma_index_list(m.tbl_name) l,pragma_index_info(l.name) i WHERE "
		"m.name=?1||'" PREFIX_SUFFIX "' AND (l.name=?1 OR l.origin<>'c' AND "
		"?1=m.tbl_name||'.PRIMARY')";
	size_t n = strlen(e->detail.object), around = sizeof begin + sizeof end - 2;
	bool internal = run->c->internal;
	sqlite3_stmt *stmt = NULL;

	if (n <= around || strncmp(e->detail.object, begin, sizeof begin - 1) != 0 ||
	    strcmp(e->detail.object + n - (sizeof end - 1), end) != 0)
		return;
	run->c->internal = true;
	if (sqlite3_prepare_v2(run->c->db, sql, -1, &stmt, NULL) == SQLITE_OK &&
	    sqlite3_bind_text(stmt, 1, e->detail.object + sizeof begin - 1, (int)(n - around),
			      SQLITE_TRANSIENT) == SQLITE_OK &&
	    sqlite3_step(stmt) == SQLITE_ROW && sqlite3_column_text(stmt, 0))
		err_about(e, value_of_column(stmt, 0).s);
	sqlite3_finalize(stmt);
	run->c->internal = internal;
}

void duplicate_tell(struct run *run, struct statement *st, struct err *e)
{
	struct search s = {.n = 0};
	struct connection *c = run->c;
	char *sql = NULL;

	if (e->detail.reason != REASON_DUPLICATE || !(sql = replacing(st)))
		return;
	sqlite3_reset(st->stmt);
	name_columns(run, e);
	if (read_columns(run, e->detail.object, &s) &&
	    !connection_exec(c, "SAVEPOINT drover_duplicate", NULL)) {
		sqlite3_preupdate_hook(c->db, on_row, &s);
		connection_exec(c, sql, NULL);
		capture_hook(&run->ns->capture, true);
		connection_exec(c, "ROLLBACK TO drover_duplicate", NULL);
		connection_exec(c, "RELEASE drover_duplicate", NULL);
	}
	sqlite3_free(sql);
	slice_copy(slice_str(s.text), e->detail.value, sizeof e->detail.value);
}
