/* The rows of walk.h as a table that statements can name, and its bounds: functions.h. */
#include "agent/store/functions/argument.h"
#include "agent/store/functions/collation.h"
#include "agent/store/functions/functions.h"
#include "agent/store/functions/walk.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* Reading rows in key order costs about ten times as much as in table order. So a walk is abandoned
 * after this many rows, and this share of the table, were read without a match. */
#define VAIN_ROWS_MIN 256
#define VAIN_SHARE 32

enum { ID, VALUE, TAKEN, COLUMNS_N };
enum { TABLE, COLUMN, ORDER, WAY, LEAST, MOST, WANTED, ARGUMENTS_N }; /* the columns after them */

struct walk_vtab {
	sqlite3_vtab base;
	sqlite3 *db;
};

struct walk_cursor {
	sqlite3_vtab_cursor base;
	struct index_walk *walk; /* NULL: at the end */
	struct walk_row row;
	enum letters_order order;
	int64_t wanted; /* how many are still to be taken; less than 0: all */
	bool taken;	/* the current row was counted as taken */
	int last_type;	/* with `last`: the value of the last wanted row, to find ties */
	struct buf last;
	int64_t vain, vain_max;
	char *table;
	sqlite3_stmt *all; /* the full scan that replaced the walk */
};

static int table_connect(sqlite3 *db, void *ctx, int n, const char *const *words,
			 sqlite3_vtab **ret_table, char **ret_error)
{
	(void)ctx, (void)n, (void)words, (void)ret_error;
	int rc =
		sqlite3_declare_vtab(db, "CREATE TABLE x(id,value,taken,a HIDDEN,b HIDDEN,c HIDDEN,"
					 "d HIDDEN,e HIDDEN,f HIDDEN,g HIDDEN)");
	if (rc)
		return rc;
	/* No view may name it: walking through that view would recurse forever. */
	sqlite3_vtab_config(db, SQLITE_VTAB_DIRECTONLY);
	struct walk_vtab *t = calloc(1, sizeof *t);
	if (!t)
		return SQLITE_NOMEM;
	t->db = db;
	*ret_table = &t->base;
	return SQLITE_OK;
}

static int table_disconnect(sqlite3_vtab *t)
{
	free(t);
	return SQLITE_OK;
}

static int table_plan(sqlite3_vtab *t, sqlite3_index_info *info)
{
	unsigned given = 0;

	(void)t;
	for (int i = 0; i < info->nConstraint; i++) {
		const struct sqlite3_index_constraint *c = &info->aConstraint[i];
		int argument = c->iColumn - COLUMNS_N;
		if (c->op != SQLITE_INDEX_CONSTRAINT_EQ || !c->usable || argument < 0 ||
		    given & 1u << argument)
			continue;
		given |= 1u << argument;
		info->aConstraintUsage[i].argvIndex = argument + 1;
		info->aConstraintUsage[i].omit = 1;
	}
	return (given | 1u << WANTED) == (1u << ARGUMENTS_N) - 1 ? SQLITE_OK : SQLITE_CONSTRAINT;
}

static int cursor_open(sqlite3_vtab *t, sqlite3_vtab_cursor **ret_cursor)
{
	struct walk_cursor *c = calloc(1, sizeof *c);

	if (!c)
		return SQLITE_NOMEM;
	buf_init(&c->last,
		 (size_t)sqlite3_limit(((struct walk_vtab *)t)->db, SQLITE_LIMIT_LENGTH, -1));
	*ret_cursor = &c->base;
	return SQLITE_OK;
}

/* Ends the walk with this SQLite result code. */
static int end(struct walk_cursor *c, int rc)
{
	struct walk_vtab *t = (struct walk_vtab *)c->base.pVtab;

	if (rc == SQLITE_ERROR) {
		sqlite3_free(t->base.zErrMsg);
		t->base.zErrMsg = sqlite3_mprintf("%s", sqlite3_errmsg(t->db));
	}
	walk_free(c->walk);
	c->walk = NULL;
	sqlite3_finalize(c->all);
	c->all = NULL;
	free(c->table);
	c->table = NULL;
	return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

static int cursor_close(sqlite3_vtab_cursor *base)
{
	struct walk_cursor *c = (struct walk_cursor *)base;

	end(c, SQLITE_DONE);
	buf_done(&c->last);
	free(c);
	return SQLITE_OK;
}

static int prepare(struct walk_cursor *c, char *take_sql, sqlite3_stmt **ret_stmt)
{
	sqlite3 *db = ((struct walk_vtab *)c->base.pVtab)->db;
	int rc = take_sql ? sqlite3_prepare_v2(db, take_sql, -1, ret_stmt, NULL) : SQLITE_NOMEM;

	sqlite3_free(take_sql);
	return rc;
}

/* The table's size is guessed by its rowids, since counting would read all of it. */
static int count_vain(struct walk_cursor *c)
{
	if (++c->vain == VAIN_ROWS_MIN) {
		sqlite3_stmt *size = NULL;
		int rc = prepare(c,
				 sqlite3_mprintf("SELECT (SELECT max(rowid) FROM \"%w\")-"
						 "(SELECT min(rowid) FROM \"%w\")",
						 c->table, c->table),
				 &size);
		if (rc)
			return rc;
		if (sqlite3_step(size) == SQLITE_ROW)
			c->vain_max += sqlite3_column_int64(size, 0) / VAIN_SHARE;
		if ((rc = sqlite3_finalize(size)))
			return rc;
	}
	if (c->vain <= c->vain_max)
		return SQLITE_OK;
	return prepare(c, sqlite3_mprintf("SELECT rowid FROM \"%w\" ORDER BY rowid", c->table),
		       &c->all);
}

static int next_row(struct walk_cursor *c)
{
	int rc = c->all ? sqlite3_step(c->all) : walk_next(c->walk, &c->row);

	if (rc == SQLITE_ROW && c->all)
		c->row = (struct walk_row){sqlite3_column_int64(c->all, 0), SQLITE_NULL, {0}};
	else if (rc == SQLITE_ROW && c->wanted == 0 &&
		 (c->row.type != c->last_type ||
		  letters_compare_by(c->order, c->row.value, buf_slice(&c->last)) != 0))
		rc = SQLITE_DONE;
	c->taken = false;
	return rc == SQLITE_ROW ? SQLITE_OK : end(c, rc);
}

static int cursor_next(sqlite3_vtab_cursor *base)
{
	struct walk_cursor *c = (struct walk_cursor *)base;
	int rc = SQLITE_OK;

	if (c->all || c->wanted <= 0)
		return next_row(c);
	if (!c->taken) {
		rc = count_vain(c);
	} else if (--c->wanted == 0) {
		c->last_type = c->row.type;
		buf_append(&c->last, c->row.value.p, c->row.value.n);
		rc = buf_ok(&c->last) ? SQLITE_OK : SQLITE_NOMEM;
	}
	return rc ? end(c, rc) : next_row(c);
}

/* Converts as SQLite does for a comparison with a text column. .p NULL: the value is NULL. */
static struct slice text_of(sqlite3_value *v)
{
	const void *p = sqlite3_value_text(v);

	return slice_of(p, p ? (size_t)sqlite3_value_bytes(v) : 0);
}

static enum letters_order order_of(sqlite3_value *v)
{
	unsigned order = (unsigned)sqlite3_value_int(v);

	return letters_collation(order) ? (enum letters_order)order : LETTERS_GENERAL;
}

static int cursor_begin(sqlite3_vtab_cursor *base, int plan, const char *name, int n,
			sqlite3_value **values)
{
	struct walk_cursor *c = (struct walk_cursor *)base;
	struct slice way = text_of(values[WAY]);
	struct walk_options o = {.table = (const char *)text_of(values[TABLE]).p,
				 .column = (const char *)text_of(values[COLUMN]).p,
				 .order = order_of(values[ORDER]),
				 .way = slice_eq(way, slice_str("up"))	   ? WALK_UP
					: slice_eq(way, slice_str("down")) ? WALK_DOWN
									   : WALK_REST,
				 .least = text_of(values[LEAST]),
				 .most = text_of(values[MOST])};

	(void)plan, (void)name;
	end(c, SQLITE_DONE);
	buf_clear(&c->last);
	c->order = o.order;
	c->wanted = n > WANTED ? sqlite3_value_int64(values[WANTED]) : -1;
	c->vain = 0;
	c->vain_max = VAIN_ROWS_MIN;
	if (!o.table || !o.column || c->wanted == 0)
		return SQLITE_OK;
	if (!(c->table = strdup(o.table)))
		return SQLITE_NOMEM;
	int rc = walk_new(&c->walk, ((struct walk_vtab *)base->pVtab)->db, &o);
	return rc ? end(c, rc) : next_row(c);
}

static int cursor_is_at_end(sqlite3_vtab_cursor *base)
{
	return !((struct walk_cursor *)base)->walk;
}

static int cursor_column(sqlite3_vtab_cursor *base, sqlite3_context *result, int column)
{
	struct walk_cursor *c = (struct walk_cursor *)base;

	c->taken |= column == TAKEN;
	if (column == ID || column == TAKEN)
		sqlite3_result_int64(result, c->row.rowid);
	else if (column == VALUE && c->row.type != SQLITE_NULL)
		result_slice(result, c->row.value, c->row.type == SQLITE_BLOB);
	return SQLITE_OK;
}

static int cursor_rowid(sqlite3_vtab_cursor *base, sqlite3_int64 *ret_rowid)
{
	*ret_rowid = ((struct walk_cursor *)base)->row.rowid;
	return SQLITE_OK;
}

static void span(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct buf b;

	(void)n;
	result_init(c, &b);
	walk_span(order_of(values[0]), text_of(values[1]), sqlite3_user_data(c) != NULL, &b);
	result_text(c, &b);
}

static void like_start(sqlite3_context *c, int n, sqlite3_value **values)
{
	char rooms[2][NUMBER_TEXT_MAX];
	struct buf b;

	if (argument_any_null(n, values))
		return;
	struct slice pattern = argument_text(values[0], rooms[0]),
		     escape = n > 1 ? argument_text(values[1], rooms[1]) : slice_str("\\");
	/* No prefix unless the escape is punctuation: a letter would also escape in its other cases
	 * and accents. */
	bool is_sign = escape.n == 1 && ispunct(*escape.p);

	result_init(c, &b);
	for (size_t i = 0; i < pattern.n && is_sign; i++) {
		if (pattern.p[i] == *escape.p && i + 1 < pattern.n)
			i++;
		else if (pattern.p[i] == '%' || pattern.p[i] == '_')
			break;
		buf_append(&b, pattern.p + i, 1);
	}
	result_text(c, &b);
}

static const struct function_row rows[] = {
	{"my_span_from", 2, span, NULL, false},
	{"my_span_to", 2, span, "most", false},
	{"my_like_start", 1, like_start, NULL, false},
	{"my_like_start", 2, like_start, NULL, false},
	{0},
};

int functions_register_walk(sqlite3 *db, struct err *e)
{
	static const sqlite3_module module = {.xConnect = table_connect,
					      .xBestIndex = table_plan,
					      .xDisconnect = table_disconnect,
					      .xOpen = cursor_open,
					      .xClose = cursor_close,
					      .xFilter = cursor_begin,
					      .xNext = cursor_next,
					      .xEof = cursor_is_at_end,
					      .xColumn = cursor_column,
					      .xRowid = cursor_rowid};

	if (sqlite3_create_module(db, " walk", &module, NULL))
		return err_set(e, ERR_NOMEM, "no memory for SQL functions");
	return functions_add(db, rows, e);
}
