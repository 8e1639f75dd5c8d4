/* CREATE TABLE … SELECT: the query's columns, then its rows. */
#include "agent/planner/ddl/create.h"
#include "agent/planner/ddl/defaults.h"
#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/lossless.h"
#include "agent/planner/ddl/restate.h"
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/dml/stored.h"
#include "agent/planner/expr/convert.h"
#include "agent/planner/query/queries.h"

/* Turns a VARCHAR or VARBINARY that is too long for a column (65535 bytes) into LONGTEXT or
 * LONGBLOB. CAST(x AS CHAR), which has no length, gives such a type. */
static struct my_type storable(struct my_type t)
{
	bool text = t.base == MY_VARCHAR && t.length > 16383;
	struct my_type large = my_type(text ? MY_LONGTEXT : MY_LONGBLOB);

	if (!text && (t.base != MY_VARBINARY || t.length < 65535))
		return t;
	large.collation = t.collation;
	return large;
}

/* For values whose type is not known, such as those of a table with SQLite's rules. `declared`:
 * their column there, or NULL. Numbers get the widest type, since the declared one did not limit
 * them. */
static struct my_type type_of_unknown(const struct my_column *declared)
{
	if (!declared || !my_type_number(declared->type))
		return my_type(MY_VARCHAR);
	bool whole = my_type_whole(declared->type) ||
		     (declared->type.base == MY_DECIMAL && !declared->type.scale);

	return my_type(whole ? MY_BIGINT : MY_DOUBLE);
}

/* The table column from which a result column is selected; NULL: it is computed. */
static const struct my_column *origin(const struct catalog *c, const struct plan_column *from,
				      const struct catalog_table **ret_table)
{
	const struct catalog_table *t =
		from->original.n ? catalog_table(c, from->original_table) : NULL;
	uint32_t i = t ? my_table_column(&t->table, from->original) : UINT32_MAX;

	*ret_table = t;
	return i == UINT32_MAX ? NULL : &t->table.columns[i];
}

static struct my_column column_of(struct emit *m, const struct catalog *c,
				  const struct plan_column *from)
{
	struct my_column column = {.name = emit_keep(m, from->name),
				   .type = storable(from->type),
				   .flags = from->flags & MY_NOT_NULL};
	const struct catalog_table *t;
	const struct my_column *old = origin(c, from, &t);

	if (old && t->ours) {
		/* A view's definition has the types of the time of its creation. */
		if (!t->table.is_view || column.type.base <= MY_NULL)
			column.type = old->type;
		if (my_type_text(from->type)) /* x COLLATE … */
			column.type.collation = from->type.collation;
		column.flags = old->flags & (MY_NOT_NULL | MY_HAS_DEFAULT | MY_DEFAULT_IS_SQL |
					     MY_NOW_ON_UPDATE);
		column.value = old->value;
		column.flags &= from->flags | ~(uint32_t)MY_NOT_NULL; /* after an outer join */
		column.comment = old->comment;
		if (old->flags & MY_AUTO_INCREMENT) {
			column.flags |= MY_HAS_DEFAULT;
			column.value = slice_str("0");
		}
	} else if (column.type.base == MY_NULL || column.type.base == MY_UNKNOWN) {
		column.type = type_of_unknown(old);
	}
	return column;
}

/* A computed number or short string that cannot be NULL defaults to 0 or ''. */
static struct my_column with_default(struct emit *m, struct my_column c,
				     const struct plan_column *from)
{
	enum my_base base = c.type.base;

	/* Without DEFAULT NULL it would pass for a column that SQLite has added (catalog_added.h).
	 */
	if (base == MY_LONGTEXT && !(c.flags & MY_NOT_NULL))
		c.flags |= MY_HAS_DEFAULT;
	if (from->original.n || !(c.flags & MY_NOT_NULL) ||
	    !m->c->session->variables->defaults.mysql ||
	    !(my_type_number(c.type) || base == MY_CHAR || base == MY_VARCHAR))
		return c;
	c.flags |= MY_HAS_DEFAULT;
	c.value = slice_str(my_type_number(c.type) ? "0" : "");
	return c;
}

/* Does it come from a SQLite table, and may hold more than a derived type allows? */
static bool is_loose(const struct emit *m, const struct plan_column *from)
{
	return !m->function_limit && !(from->flags & MY_FIRST_RELEASE) &&
	       (from->type.open_scale || (from->type.base == MY_UNKNOWN && m->older));
}

/* Gives a string column an unlimited type, unless its source column declares a length. That stays
 * limited, so that the column can be indexed. */
static struct my_column with_room(const struct catalog *c, struct my_column column,
				  const struct plan_column *from)
{
	const struct catalog_table *t;
	const struct my_column *old = origin(c, from, &t);
	struct my_type declared = old ? old->type : my_type(MY_LONGTEXT);

	column.type.open_scale = false;
	if (column.type.base != MY_VARCHAR || typed_is_number((struct typed){.type = from->type}))
		return column;
	if (my_type_binary(declared))
		column.type = my_type(MY_LONGBLOB);
	else if (declared.base >= MY_TINYTEXT)
		column.type = my_type(MY_LONGTEXT);
	else if (declared.base == MY_VARCHAR && declared.length > column.type.length)
		column.type.length = declared.length;
	if (my_type_text(column.type) && my_type_text(declared))
		column.type.collation = declared.collation;
	return column;
}

struct my_column define_view_column_of(struct emit *m, const struct catalog *c,
				       const struct plan_column *from)
{
	struct my_column column = column_of(m, c, from);

	if (!is_loose(m, from) || my_type_number(column.type))
		return column;
	struct my_column wide = with_room(c, column, from);
	if (my_type_text(wide.type))
		wide.type.collation = column.type.collation;
	else if (my_type_binary(wide.type))
		wide.flags |= MY_FREE; /* it may also hold text, which must still be found */
	return wide;
}

static void make_table(struct emit *m, const struct ast *x, const struct catalog *c,
		       const struct plan_columns *from, struct my_table *ret_table)
{
	struct my_table selected = {.columns = emit_memory(m, from->n * sizeof(struct my_column))};

	for (uint32_t i = 0; selected.columns && i < from->n; i++) {
		const struct plan_column *one = &from->columns[i];
		struct my_column column = with_default(m, column_of(m, c, one), one);
		selected.columns[selected.columns_n++] =
			is_loose(m, one) ? with_room(c, column, one) : column;
	}
	if (emit_ok(m))
		m->rc = my_table_create_filled(x, m->sql, c->collation, &selected, m->memory,
					       ret_table, m->e);
	if (emit_ok(m))
		define_format(m, ret_table, NULL, NULL, emit_is_legacy(m));
}

/* SQLite's NUMERIC counts as a DOUBLE, but also holds integers that a double does not. */
static void put_exact_double(struct emit *m, struct slice name)
{
	EMIT(m, "CASE WHEN typeof($n)='integer' AND $n<>$n", name, name, name);
	emit_put(m, "*1.0 THEN my_fail('" CONDITION(
			    1264, "22003") "An integer is too large for a DOUBLE column; "
					   "select it with a CAST') ELSE ");
	EMIT(m, "$n END", name);
}

static void put_lossless(struct emit *m, struct typed v, const struct my_table *t,
			 const struct my_column *to)
{
	size_t at = m->out->len;
	bool lax = m->lax;

	m->lax = false;
	emit_term(m, stored_convert(m, v, t, to, 0));
	m->lax = lax;
	lossless_check(m, at, v.term, to, "declare the column, or select it with a CAST");
}

/* The query's value in the form of the column, which the statement may have defined otherwise. */
static void put_value(struct emit *m, const struct ast *create, const struct my_table *t,
		      const struct plan_column *from)
{
	const struct my_column *to = &t->columns[my_table_column(t, from->name)];
	const struct scope_column same = {
		.name = from->name, .inner = from->computed || !from->original.n ? from : NULL};
	struct typed v = {.term = term_name(m, from->name),
			  .type = from->type,
			  .not_null = from->flags & MY_NOT_NULL,
			  .column = &same};

	if (is_loose(m, from) && !my_table_declaration(create, from->name)) {
		put_lossless(m, v, t, to);
		return;
	}
	if (!m->function_limit && v.type.base == MY_UNKNOWN && to->type.base == MY_DOUBLE &&
	    !my_table_declaration(create, from->name)) {
		put_exact_double(m, from->name);
		return;
	}
	/* The values of a table of release 0.1.0 are copied as they are. */
	if (m->function_limit ||
	    (v.type.base == MY_UNKNOWN && !is_loose(m, from) && !my_type_keyed(to->type))) {
		emit_term(m, v.term);
		return;
	}

	const struct term *value = stored_convert(m, convert_for_column(m, v, &to->type), t, to, 0);
	emit_term(m, to->flags & MY_AUTO_INCREMENT ? TERM(m, "nullif(%,0)", value) : value);
}

static bool selects(const struct plan_columns *columns, struct slice name)
{
	for (uint32_t i = 0; i < columns->n; i++)
		if (slice_eq_nocase(columns->columns[i].name, name))
			return true;
	return false;
}

/* Columns that the query leaves out, and for which SQLite has no value, or would number the rows
 * instead of using the default. */
static bool lacks_value(const struct plan_columns *columns, const struct my_table *t, uint32_t i)
{
	const struct my_column *c = &t->columns[i];

	return c->flags & MY_NOT_NULL &&
	       !(c->flags & (MY_AUTO_INCREMENT | MY_STORED | MY_VIRTUAL)) &&
	       (!(c->flags & MY_HAS_DEFAULT) || i == define_rowid(t)) && !selects(columns, c->name);
}

/* (a, b) SELECT … */
static void put_rows(struct emit *m, const struct ast *create, const struct my_table *t,
		     const struct plan_columns *columns, struct slice query)
{
	for (uint32_t i = 0; i < columns->n; i++) {
		emit_put(m, i ? "," : "(");
		emit_name(m, columns->columns[i].name);
	}
	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (!lacks_value(columns, t, i))
			continue;
		EMIT(m, ",$n", t->columns[i].name);
	}
	for (uint32_t i = 0; i < columns->n; i++) {
		emit_put(m, i ? "," : ") SELECT ");
		put_value(m, create, t, &columns->columns[i]);
	}
	for (uint32_t i = 0; i < t->columns_n; i++) {
		const struct my_column *c = &t->columns[i];
		if (!lacks_value(columns, t, i))
			continue;
		emit_put(m, ",");
		if (!emit_default(m, t, c))
			emit_fail(m, 1364, "HY000", "Field '%.*s' doesn't have a default value",
				  (int)c->name.n, (const char *)c->name.p);
	}
	EMIT(m, " FROM ($s)", query);
}

void define_filled(struct emit *m, const struct ast *x, const struct catalog *c, bool fills)
{
	struct my_table t = {0};
	struct plan_columns columns = {0};
	struct buf *out = m->out, query;

	buf_init(&query, PLAN_SQL_BYTES_MAX);
	m->out = &query;
	emit_term(m, queries_resolve(m, ast_find_query(x), &columns));
	m->out = out;
	if (emit_ok(m))
		make_table(m, x, c, &columns, &t);
	defaults_ignore_foreign_keys(m, &t, NULL);
	for (uint32_t i = 0; i < t.foreigns_n && emit_ok(m) && fills; i++)
		define_check_foreign(m, c, &t, &t.foreigns[i], true);
	restate_table(m, c, &t);
	if (emit_ok(m))
		define_table(m, &t, x->flags & AST_F_IF_NOT_EXISTS, fills);
	if (emit_ok(m) && fills) {
		define_check_children(m, c, &t);
		trigger_refresh(m, c, &t, TABLE_CREATED);
		m->d->gives_id = false;
		uint32_t numbered = my_table_numbered(&t);
		if (numbered == UINT32_MAX) {
			m->d->ids = IDS_NONE;
		} else if (!selects(&columns, t.columns[numbered].name)) {
			m->d->ids = IDS_NUMBERED;
			m->d->counts = true;
		}
		m->d->info = INFO_TAKEN;
		emit_put(m, x->flags & AST_F_IGNORE    ? "INSERT OR IGNORE INTO "
			    : x->flags & AST_F_REPLACE ? "INSERT OR REPLACE INTO "
						       : "INSERT INTO ");
		emit_name(m, t.name);
		m->lax = stored_lax(m, x);
		put_rows(m, x, &t, &columns, buf_slice(&query));
		emit_end_statement(m);
	}
	if (!buf_ok(&query) && !m->rc)
		m->rc = err_set(m->e, ERR_LIMIT, "the statement is too large");
	buf_done(&query);
}
