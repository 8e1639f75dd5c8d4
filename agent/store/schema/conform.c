#include "agent/store/schema/conform.h"

#include "agent/store/schema/absent.h"
#include "agent/store/sqlite/connection.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/mysql/marks.h"
#include "common/mysql/number.h"
#include "common/mysql/schema/table.h"
#include "common/mysql/stored.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define BYTES_MAX (1u << 30)

struct conform_types {
	struct ast_memory memory;
	struct my_table table; /* without columns if SQLite's rules apply */
	uint32_t declared_n;   /* its columns, also in format 1 */
	bool *converts;	       /* by column: some write has needed it */
};

struct noted {
	const struct schema_table *table;
	int64_t rowid;
};

void conform_init(struct conform *c)
{
	buf_init(&c->rows, BYTES_MAX);
}

void conform_done(struct conform *c)
{
	buf_done(&c->rows);
}

void conform_types_free(struct conform_types *types)
{
	if (types)
		ast_release(&types->memory);
	free(types);
}

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory to convert values to their columns' types");
}

static int read_note(const struct schema_table *t, const char *sql, struct conform_types *types,
		     struct err *e)
{
	size_t n = t->described.columns_n;
	struct slice kept = ast_keep(&types->memory, slice_str(sql));
	struct slice *names = ast_allocate(&types->memory, n * sizeof *names);

	types->converts = ast_allocate(&types->memory, n);
	if (!kept.p || !names || !types->converts)
		return no_memory(e);
	memset(types->converts, 0, n);
	for (size_t i = 0; i < n; i++)
		names[i] = slice_str(t->described.columns[i].name);
	int rc = my_table_of_note(kept, slice_str(t->name), names, n, &types->memory, &types->table,
				  e);
	types->declared_n = rc == 1 ? types->table.columns_n : 0;
	if (rc != 1 || types->table.legacy)
		types->table.columns_n = 0;
	return rc < 0 ? rc : 0;
}

static int load(struct connection *c, struct schema_table *t, struct err *e)
{
	struct conform_types *types = calloc(1, sizeof *types);
	bool internal = c->internal;
	char *sql = NULL;

	if (!types)
		return no_memory(e);
	c->internal = true;
	int code = own_sql_string(
		c, &sql, e, "SELECT sql FROM sqlite_schema m WHERE type='table' AND name=%Q AND %s",
		t->name, MARKS_HAS_NOTE);
	if (sql)
		code = read_note(t, sql, types, e);
	sqlite3_free(sql);
	c->internal = internal;
	if (code)
		conform_types_free(types);
	else
		t->types = types;
	return code;
}

int conform_is_computed(struct schema *s, struct schema_table *t, struct slice column, bool *ret_is,
			struct err *e)
{
	int code = t->types ? 0 : load(s->connection, t, e);

	if (code)
		return code;
	const struct my_table *table = &t->types->table;
	uint32_t at = my_table_column(table, column);
	*ret_is = at < table->columns_n &&
		  table->columns[at].flags & (MY_STORED | MY_VIRTUAL | MY_NOW_ON_UPDATE);
	return 0;
}

int conform_type(struct schema *s, const char *table, struct slice column,
		 const struct my_type **ret_type, struct err *e)
{
	struct schema_table *t = NULL;
	int code = schema_table(s, table, &t, e);

	if (code || (t && !t->types && (code = load(s->connection, t, e))))
		return code;
	uint32_t at = t ? my_table_column(&t->types->table, column) : UINT32_MAX;
	*ret_type = at == UINT32_MAX ? NULL : &t->types->table.columns[at].type;
	return 0;
}

const struct my_type *conform_declared(const struct schema_table *t, uint32_t column)
{
	return column < t->types->declared_n ? &t->types->table.columns[column].type : NULL;
}

int conform_compares(struct schema *s, const char *table, const char *column,
		     struct conform_comparison *ret_how, struct err *e)
{
	const struct listed *row =
		s->collates ? listing_find(&s->listing, LISTED_TABLE, table) : NULL;
	struct schema_table *t = NULL;
	const char *declared = NULL;

	/* Most keys are integers, for which the definition need not be read. */
	if (row && !(row->flags & LISTED_VIRTUAL))
		sqlite3_table_column_metadata(s->connection->db, "main", table, column, &declared,
					      NULL, NULL, NULL, NULL);
	int code = declared && (!strstr(declared, "INT") || strstr(declared, "TEXT"))
			   ? schema_table(s, row->name, &t, e)
			   : 0;
	if (code || (t && !t->types && (code = load(s->connection, t, e))))
		return code;
	*ret_how = (struct conform_comparison){0};
	uint32_t at = t ? my_table_column(&t->types->table, slice_str(column)) : UINT32_MAX;
	if (at == UINT32_MAX)
		return 0;
	struct my_type type = t->types->table.columns[at].type;
	enum weights weights = my_type_weights(type);
	ret_how->weights = weights_unpadded(weights) > WEIGHTS_CODE_POINTS ? weights : WEIGHTS_NONE;
	ret_how->pads = weights & WEIGHTS_PAD;
	ret_how->spills = my_type_spills(type);
	return 0;
}

/* SQLite stores a whole real as an integer, or the reverse, as the column's affinity has it. */
static bool is_same(struct value a, struct value b)
{
	if (a.type == VALUE_REAL && b.type == VALUE_INT)
		return is_same(b, a);
	if (a.type == VALUE_INT && b.type == VALUE_REAL)
		return fabs(b.r) < 0x1p53 && (double)a.i == b.r;
	return value_eq(&a, &b);
}

/* Whether `v` is how SQLite parses the literal of `nearest`, which can be off by one in the last
 * bit. A DECIMAL column keeps such a value (unless my_type.corrected), or the same literal would no
 * longer find the row. */
static bool is_as_read(struct connection *c, const struct my_type *type, struct value v,
		       struct value nearest)
{
	char digits[NUMBER_TEXT_MAX];
	sqlite3_stmt *stmt = NULL;

	if (!my_type_may_be_misread(*type) || type->corrected || v.type != VALUE_REAL ||
	    nearest.type != VALUE_REAL || nextafter(nearest.r, v.r) != v.r ||
	    own_sql_kept(c, "SELECT CAST(?1 AS REAL)", &stmt, &(struct err){0}))
		return false;
	sqlite3_bind_text(stmt, 1, digits, (int)number_text(nearest.r, digits), SQLITE_TRANSIENT);
	bool same = sqlite3_step(stmt) == SQLITE_ROW && sqlite3_column_double(stmt, 0) == v.r;
	sqlite3_reset(stmt);
	return same;
}

static bool conforms(struct connection *c, const struct my_type *type, struct value v)
{
	struct stored_fault fault;
	struct buf room;

	buf_init(&room, BYTES_MAX);
	struct value stored = stored_again(type, v, &room, &fault);
	bool same = !fault.number && (is_same(v, stored) || is_as_read(c, type, v, stored));
	buf_done(&room);
	return same;
}

int conform_note(struct conform *c, struct schema *s, struct schema_table *t, int op, int64_t rowid,
		 struct err *e)
{
	int code = t->types ? 0 : load(s->connection, t, e);
	sqlite3 *db = s->connection->db;
	bool any = false;

	for (uint32_t i = 0; !code && i < t->types->table.columns_n; i++) {
		const struct my_type *type = &t->types->table.columns[i].type;
		sqlite3_value *old = NULL, *new;
		if (op == SQLITE_INSERT && i + 1 == t->types->table.columns_n &&
		    sqlite3_preupdate_new(db, (int)i, &new) == SQLITE_OK && absent_is(new))
			any = t->types->converts[i] = true;
		/* LONGTEXT accepts any string; a column added in SQLite's dialect has this type
		 * too. */
		if (type->base == MY_LONGTEXT)
			continue;
		if (sqlite3_preupdate_new(db, (int)i, &new) != SQLITE_OK ||
		    (op == SQLITE_UPDATE && sqlite3_preupdate_old(db, (int)i, &old) != SQLITE_OK))
			return no_memory(e);
		struct value v = value_of_sqlite(new);
		if (!(old && is_same(value_of_sqlite(old), v)) && !conforms(s->connection, type, v))
			any = t->types->converts[i] = true;
	}
	if (any)
		buf_append(&c->rows, &(struct noted){t, rowid}, sizeof(struct noted));
	return code ? code : buf_ok(&c->rows) ? 0 : no_memory(e);
}

static int prepare(struct connection *c, const struct schema_table *t, sqlite3_stmt **ret_stmt,
		   struct err *e)
{
	sqlite3_str *sql = sqlite3_str_new(NULL);
	const char *between = " SET ";
	struct buf type;

	buf_init(&type, BYTES_MAX);
	sqlite3_str_appendf(sql, "UPDATE \"%w\"", t->name);
	for (uint32_t i = 0; i < t->types->table.columns_n; i++) {
		const struct my_column *column = &t->types->table.columns[i];
		int n = (int)column->name.n;
		const char *name = (const char *)column->name.p;
		if (!t->types->converts[i])
			continue;
		buf_clear(&type);
		stored_column_print(&(struct stored_column){.type = column->type, .again = true},
				    &type);
		sqlite3_str_appendf(sql, "%s\"%.*w\"=my_store(\"%.*w\",%.*Q,'`%q`.`%.*q`',1)",
				    between, n, name, n, name, (int)type.len,
				    (const char *)type.data, t->name, n, name);
		between = ",";
	}
	sqlite3_str_appendf(sql, " WHERE _rowid_=?1 AND my_local('%q.correcting',0,1) IS NULL",
			    t->name);
	char *text = sqlite3_str_finish(sql);
	int code = text && buf_ok(&type) ? connection_prepare(c, text, ret_stmt, e) : no_memory(e);
	sqlite3_free(text);
	buf_done(&type);
	return code;
}

static int by_table(const void *a, const void *b)
{
	const struct noted *x = a, *y = b;

	return x->table != y->table ? strcmp(x->table->name, y->table->name)
				    : (x->rowid > y->rowid) - (x->rowid < y->rowid);
}

int conform_run(struct conform *c, struct connection *connection, struct err *e)
{
	struct noted *rows = (struct noted *)c->rows.data;
	size_t n = c->rows.len / sizeof *rows;
	sqlite3_stmt *stmt = NULL;
	int code = 0;

	if (n)
		qsort(rows, n, sizeof *rows, by_table);
	for (size_t i = 0; i < n && !code; i++) {
		if (i == 0 || rows[i].table != rows[i - 1].table) {
			sqlite3_finalize(stmt);
			stmt = NULL;
			code = prepare(connection, rows[i].table, &stmt, e);
		}
		if (!code)
			code = sqlite3_bind_int64(stmt, 1, rows[i].rowid) == SQLITE_OK
				       ? connection_finish(connection, stmt, e)
				       : connection_error(connection, e);
	}
	sqlite3_finalize(stmt);
	return code;
}
