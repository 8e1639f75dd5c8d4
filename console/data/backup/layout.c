#include "console/data/backup/layout.h"

#include "common/array.h"
#include "common/mysql/marks.h"
#include "common/sql_token.h"
#include "common/sqlite/message.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory for the tables' definitions");
}

/* Undoes the edits of a node that had suspended the table or index. NULL: no memory. */
static char *declared(const char *sql)
{
	struct buf b;

	buf_init(&b, strlen(sql) + 16);
	marks_put_declared(&b, slice_str(sql));
	const char *text = buf_str(&b);
	char *copy = buf_ok(&b) ? strdup(text) : NULL;
	buf_done(&b);
	return copy;
}

static char *text_of(sqlite3_stmt *stmt, int column)
{
	const char *text = (const char *)sqlite3_column_text(stmt, column);

	return strdup(text ? text : "");
}

static bool is_ours(const char *name)
{
	return strncasecmp(name, "drover_", 7) == 0 || strncasecmp(name, "sqlite_", 7) == 0;
}

static int add_column(struct layout_table *t, const char *name, struct err *e)
{
	if (!ARRAY_GROW(t->columns, t->columns_n))
		return no_memory(e);
	t->columns[t->columns_n] = strdup(name);
	return t->columns[t->columns_n++] ? 0 : no_memory(e);
}

/* Whether it is a hidden column of a virtual table that accepts values: a language id. The columns
 * called like the table and `rank` are for commands and results. */
static bool is_hidden_extra(const struct layout_table *t, const char *name)
{
	return t->is_virtual && strcasecmp(name, t->name) != 0 && strcasecmp(name, "rank") != 0 &&
	       strcasecmp(name, "docid") != 0;
}

static int read_columns(sqlite3 *db, struct layout_table *t, struct err *e)
{
	struct table_description d;
	int rc = db_describe(db, t->name, DESCRIBE_ROWID, &d, e);

	if (rc)
		return rc;
	if (d.without_rowid || d.alias) {
		t->keys_n = d.keys_n;
		rc = (t->keys = calloc(d.keys_n + 1, sizeof *t->keys)) ? 0 : no_memory(e);
	} else if (!(t->rowid = d.rowid_name)) {
		rc = err_set(e, ERR_UNSUPPORTED,
			     "table %s: cannot identify rows, because columns use all of the names "
			     "rowid, oid and _rowid_",
			     t->name);
	}
	for (uint32_t i = 0; i < d.columns_n && !rc; i++) {
		const struct described_column *c = &d.columns[i];
		if (c->key && t->keys)
			t->keys[c->key - 1] = t->columns_n;
		if (c->storage == COLUMN_ORDINARY ||
		    (c->storage == COLUMN_HIDDEN && is_hidden_extra(t, c->name)))
			rc = add_column(t, c->name, e);
	}
	describe_done(&d);
	return rc;
}

/* Finds content='' or content="" among the arguments of a full-text table. */
static bool is_contentless(struct slice sql, size_t at)
{
	if (!token_seek(sql, &at, "content ="))
		return false;
	struct token t = token_next(sql, &at);
	return ((t.kind == TOKEN_STRING || t.kind == TOKEN_QUOTED) && t.text.n == 2) ||
	       token_is_char(t, ',') || token_is_char(t, ')');
}

/* Determines the module of a virtual table, and whether its content can be read and inserted
 * again. */
static int look_at_virtual(struct layout_table *t, struct err *e)
{
	static const char *const empty[] = {"fts5vocab", "fts4aux", "fts3tokenize"};
	struct slice sql = slice_str(t->sql);
	size_t at = 0;

	token_seek(sql, &at, "USING");
	struct token module = token_next(sql, &at);
	t->filled = true;
	t->fts5 = token_is_word(module, "fts5");
	for (size_t i = 0; i < sizeof empty / sizeof empty[0]; i++) {
		if (token_is_word(module, empty[i]))
			t->filled = false;
	}
	if (module.text.n >= 3 && strncasecmp((const char *)module.text.p, "fts", 3) == 0 &&
	    is_contentless(sql, at))
		t->contentless = true;
	t->filled &= !t->contentless;
	/* An R-tree's first column is its key. */
	if (token_is_word(module, "rtree") || token_is_word(module, "rtree_i32")) {
		t->rowid = NULL;
		t->keys = calloc(1, sizeof *t->keys);
		t->keys_n = 1;
		if (!t->keys)
			return no_memory(e);
	}
	return 0;
}

static int add_table(sqlite3 *db, struct layout *l, const char *name, const char *sql,
		     const char *type, struct err *e)
{
	if (!ARRAY_GROW(l->tables, l->tables_n))
		return no_memory(e);
	struct layout_table *t = &l->tables[l->tables_n++];
	*t = (struct layout_table){.name = strdup(name), .sql = declared(sql), .filled = true};
	if (!t->name || !t->sql)
		return no_memory(e);
	t->is_virtual = strcmp(type, "virtual") == 0;
	int rc = read_columns(db, t, e);
	if (!rc && t->is_virtual)
		rc = look_at_virtual(t, e);
	/* A full-text table has no rows once its external content table has been dropped or
	 * changed. */
	if (!rc && t->is_virtual && t->filled &&
	    db_execf(db, NULL, "SELECT * FROM \"%w\" LIMIT 1", name) == ERR_SQL &&
	    (sqlite_message_reason(sqlite3_errmsg(db)) == REASON_NO_TABLE ||
	     sqlite_message_reason(sqlite3_errmsg(db)) == REASON_NO_COLUMN || !t->fts5))
		t->filled = false;
	return rc;
}

static int read_tables(sqlite3 *db, struct layout *l, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int rc = db_prepare(db,
			    "SELECT s.name, s.sql, l.type FROM sqlite_schema s"
			    " JOIN pragma_table_list l ON l.schema = 'main' AND l.name = s.name"
			    " WHERE s.type = 'table' AND l.type IN ('table', 'virtual')"
			    " ORDER BY s.rowid",
			    &stmt, e),
	    more;

	while (!rc && (more = db_step(stmt, e)) != 0) {
		const char *name = more > 0 ? (const char *)sqlite3_column_text(stmt, 0) : NULL;
		if (more < 0)
			rc = more;
		else if (name && !is_ours(name))
			rc = add_table(db, l, name, (const char *)sqlite3_column_text(stmt, 1),
				       (const char *)sqlite3_column_text(stmt, 2), e);
	}
	sqlite3_finalize(stmt);
	return rc;
}

static int read_objects(sqlite3 *db, struct layout *l, struct err *e)
{
	static const char *const kinds[] = {"index", "view", "trigger"};
	sqlite3_stmt *stmt = NULL;
	int rc = db_prepare(db,
			    "SELECT s.type, s.name, s.tbl_name, s.sql"
			    " FROM sqlite_schema s WHERE s.type IN ('index', 'view', 'trigger')"
			    " AND s.sql IS NOT NULL ORDER BY s.rowid",
			    &stmt, e),
	    more;

	while (!rc && (more = db_step(stmt, e)) != 0) {
		if (more < 0) {
			rc = more;
			break;
		}
		if (is_ours((const char *)sqlite3_column_text(stmt, 1)) ||
		    is_ours((const char *)sqlite3_column_text(stmt, 2)))
			continue;
		if (!ARRAY_GROW(l->objects, l->objects_n)) {
			rc = no_memory(e);
			break;
		}
		struct layout_object *o = &l->objects[l->objects_n++];
		*o = (struct layout_object){
			.name = text_of(stmt, 1),
			.table = text_of(stmt, 2),
			.sql = declared((const char *)sqlite3_column_text(stmt, 3)),
		};
		while (strcmp(kinds[o->kind], (const char *)sqlite3_column_text(stmt, 0)) != 0)
			o->kind++;
		if (!o->name || !o->table || !o->sql)
			rc = no_memory(e);
	}
	sqlite3_finalize(stmt);
	return rc;
}

static int add_parent(struct layout *l, struct layout_table *t, const char *name, struct err *e)
{
	size_t parent = 0;

	while (parent < l->tables_n && strcasecmp(l->tables[parent].name, name) != 0)
		parent++;
	if (parent == l->tables_n)
		return 0;
	for (size_t i = 0; i < t->parents_n; i++) {
		if (t->parents[i] == parent)
			return 0;
	}
	if (!ARRAY_GROW(t->parents, t->parents_n))
		return no_memory(e);
	t->parents[t->parents_n++] = parent;
	return 0;
}

static int read_parents(sqlite3 *db, struct layout *l, struct err *e)
{
	int rc = 0;

	for (size_t i = 0; i < l->tables_n && !rc; i++) {
		struct table_description d;
		rc = db_describe(db, l->tables[i].name, DESCRIBE_FOREIGN_KEYS, &d, e);
		for (uint32_t k = 0; k < d.foreign_keys_n && !rc; k++)
			rc = add_parent(l, &l->tables[i], d.foreign_keys[k].parent, e);
		describe_done(&d);
	}
	return rc;
}

static bool has_counter(struct slice sql)
{
	return token_occurs(sql, "AUTOINCREMENT");
}

int layout_read(sqlite3 *db, struct layout *ret_layout, struct err *e)
{
	struct layout l = {0};
	int64_t stats = 0, sequences = 0;
	int rc = read_tables(db, &l, e);

	if (!rc)
		rc = read_objects(db, &l, e);
	if (!rc)
		rc = read_parents(db, &l, e);
	if (!rc)
		rc = layout_sort(&l, e);
	if (!rc)
		rc = db_int(db, "PRAGMA user_version", &l.user_version, e);
	if (!rc)
		rc = db_int(db, "PRAGMA application_id", &l.application_id, e);
	if (!rc)
		rc = db_int(db, "SELECT count(*) FROM sqlite_schema WHERE name = 'sqlite_stat1'",
			    &stats, e);
	if (!rc)
		rc = db_int(db, "SELECT count(*) FROM sqlite_schema WHERE name = 'sqlite_sequence'",
			    &sequences, e);
	l.analyzed = stats > 0;
	/* sqlite_sequence remains after the last table that needs it was dropped. */
	for (size_t i = 0; i < l.tables_n && sequences > 0; i++)
		l.sequences |= has_counter(slice_str(l.tables[i].sql));
	if (rc)
		layout_done(&l);
	else
		*ret_layout = l;
	return rc;
}

void layout_done(struct layout *l)
{
	for (size_t i = 0; i < l->tables_n; i++) {
		struct layout_table *t = &l->tables[i];
		for (size_t k = 0; k < t->columns_n; k++)
			free(t->columns[k]);
		free(t->columns);
		free(t->keys);
		free(t->parents);
		free(t->name);
		free(t->sql);
	}
	for (size_t i = 0; i < l->objects_n; i++) {
		free(l->objects[i].name);
		free(l->objects[i].table);
		free(l->objects[i].sql);
	}
	free(l->tables);
	free(l->objects);
	free(l->order);
	*l = (struct layout){0};
}

const char *const layout_make_counters[] = {
	"CREATE TABLE \"#restore\"(id INTEGER PRIMARY KEY AUTOINCREMENT)",
	"DROP TABLE \"#restore\"",
};

bool layout_needs_counters(const char *sql)
{
	return strncmp(sql, "CREATE TRIGGER", 14) == 0 && strcasestr(sql, "sqlite_sequence");
}

size_t layout_width(const struct layout_table *t)
{
	return t->columns_n + (t->rowid ? 1 : 0);
}

static void put_names(const struct layout_table *t, struct buf *b)
{
	buf_printf(b, "%s", t->rowid ? t->rowid : "");
	for (size_t i = 0; i < t->columns_n; i++) {
		if (i || t->rowid)
			buf_printf(b, ",");
		db_quote(b, t->columns[i]);
	}
}

void layout_insert(const struct layout_table *t, struct buf *b)
{
	buf_printf(b, "INSERT INTO ");
	db_quote(b, t->name);
	buf_printf(b, "(");
	put_names(t, b);
	buf_printf(b, ") VALUES(");
	for (size_t i = 0; i < layout_width(t); i++)
		buf_printf(b, i ? ",?" : "?");
	buf_printf(b, ")");
}

void layout_select(const struct layout_table *t, struct buf *b)
{
	buf_printf(b, "SELECT ");
	put_names(t, b);
	buf_printf(b, " FROM ");
	db_quote(b, t->name);
}
