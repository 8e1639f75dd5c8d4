#include "agent/mysql/session/explain.h"

#include "agent/mysql/session/explain_state.h"

#include <stdio.h>

const char *explain_type_name(enum explain_type type)
{
	static const char *const names[] = {
		[EXPLAIN_CONST] = "const",
		[EXPLAIN_EQ_REF] = "eq_ref",
		[EXPLAIN_REF] = "ref",
		[EXPLAIN_FULLTEXT] = "fulltext",
		[EXPLAIN_INDEX_MERGE] = "index_merge",
		[EXPLAIN_UNIQUE_SUBQUERY] = "unique_subquery",
		[EXPLAIN_INDEX_SUBQUERY] = "index_subquery",
		[EXPLAIN_RANGE] = "range",
		[EXPLAIN_INDEX] = "index",
		[EXPLAIN_ALL] = "ALL",
	};

	return names[type];
}

void explain_put_names(struct buf *to, struct explain_names names, const char *separator)
{
	for (uint32_t i = 0; i < names.n; i++) {
		buf_put_text(to, i ? separator : "");
		buf_append(to, names.of[i].p, names.of[i].n);
	}
}

struct explain_table {
	const struct explain_plan *p;
	struct buf *to;
	struct buf cell;
	uint64_t rows_n;
};

static void put_value(struct explain_table *t, struct value v)
{
	value_put(t->to, &v);
}

/* Writes and clears `cell`, which is NULL if it is empty. */
static void end_cell(struct explain_table *t)
{
	t->to->failed |= !buf_ok(&t->cell);
	put_value(t, t->cell.len ? value_text(buf_slice(&t->cell)) : value_null());
	buf_clear(&t->cell);
}

static void put_list(struct explain_table *t, struct explain_names names)
{
	explain_put_names(&t->cell, names, ",");
	end_cell(t);
}

static void put_select_type(struct explain_table *t, const struct explain_block *b)
{
	const struct explanation *x = t->p->x;

	while (b->role == EXPLAIN_FIRST_BRANCH)
		b = b->parent;
	buf_put_text(&t->cell, b->dependent ? "DEPENDENT " : "");
	buf_put_text(&t->cell, b->role == EXPLAIN_SUBQUERY  ? "SUBQUERY"
			       : b->role == EXPLAIN_DERIVED ? "DERIVED"
			       : b->role == EXPLAIN_BRANCH  ? b->operation
			       : x->verb && !x->target.n    ? x->verb
			       : b->first		    ? "PRIMARY"
							    : "SIMPLE");
	end_cell(t);
}

static void add_extra(struct explain_table *t, bool applies, const char *text)
{
	if (applies)
		buf_printf(&t->cell, "%s%s", t->cell.len ? "; " : "", text);
}

/* As in MySQL, what concerns a whole block is in its first row. */
static void put_extra(struct explain_table *t, const struct explain_block *b,
		      const struct explain_access *a)
{
	const struct explain_read *s = a->search;
	bool first = !s || a == b->accesses;
	bool temporary = b->groups || b->distinct || b->combines, sorts = b->sorts;

	for (const struct explain_block *whole = b; whole->role == EXPLAIN_FIRST_BRANCH;) {
		whole = whole->parent;
		temporary |= whole->groups || whole->distinct || whole->combines;
		sorts |= whole->sorts;
	}
	add_extra(t, !s, "No tables used");
	add_extra(t, first && b->recursive, "Recursive");
	if (a->type == EXPLAIN_INDEX_MERGE) {
		add_extra(t, true, "Using union(");
		explain_put_names(&t->cell, a->keys, ",");
		buf_put_text(&t->cell, ")");
	}
	add_extra(t, s && !s->scans && s->by == EXPLAIN_BY_NOTHING, "Searching for MIN or MAX");
	add_extra(t, a->filters, "Using where");
	add_extra(t, s && s->covering && !s->next, "Using index");
	add_extra(t, s && s->exists, "FirstMatch");
	add_extra(t, s && s->by == EXPLAIN_BY_AUTOMATIC && a->type == EXPLAIN_ALL,
		  "Using join buffer (automatic index)");
	add_extra(t, first && temporary, "Using temporary");
	add_extra(t, first && sorts, "Using filesort");
	end_cell(t);
}

static void put_row(struct explain_table *t, const struct explain_block *b,
		    const struct explain_access *a)
{
	put_value(t, value_int(b->id));
	put_select_type(t, b);
	put_value(t, a->table.n ? value_text(a->table) : value_null());
	put_value(t, value_null()); /* partitions */
	buf_put_text(&t->cell, explain_type_name(a->type) ?: "");
	end_cell(t);
	put_list(t, a->possible_keys);
	put_list(t, a->keys);
	put_list(t, a->key_lengths);
	put_list(t, a->refs);
	put_value(t, a->rows == EXPLAIN_UNKNOWN ? value_null() : value_int(a->rows));
	put_value(t, value_null()); /* filtered: SQLite does not reveal its estimate */
	put_extra(t, b, a);
	t->rows_n++;
}

static void put_block(struct explain_table *t, const struct explain_block *b)
{
	bool is_insert = !b->parent && t->p->x->target.n;

	if (!b->accesses && !explain_is_compound(b) && !is_insert)
		put_row(t, b, &(struct explain_access){.rows = EXPLAIN_UNKNOWN});
	for (const struct explain_access *a = b->accesses; a; a = a->next)
		put_row(t, b, a);
	for (b = b->first; b; b = b->next)
		put_block(t, b);
}

static const struct {
	const char *name, *type;
} columns[] = {
	{"id", "INTEGER"}, {"select_type", "TEXT"},   {"table", "TEXT"},    {"partitions", "TEXT"},
	{"type", "TEXT"},  {"possible_keys", "TEXT"}, {"key", "TEXT"},	    {"key_len", "TEXT"},
	{"ref", "TEXT"},   {"rows", "INTEGER"},	      {"filtered", "REAL"}, {"Extra", "TEXT"},
};
#define COLUMNS_N (sizeof columns / sizeof columns[0])

static void put_target(struct explain_table *t)
{
	put_value(t, value_int(1));
	put_value(t, value_text(slice_str(t->p->x->verb)));
	put_value(t, value_text(t->p->x->target));
	for (size_t i = 3; i < COLUMNS_N; i++)
		put_value(t, value_null());
	t->rows_n++;
}

static void put_result(const struct explain_plan *p, struct buf *to, struct sql_result *ret_result)
{
	struct explain_table t = {.p = p, .to = to};
	bool tabular = p->x->format == EXPLAIN_TRADITIONAL;
	uint32_t columns_n = tabular ? COLUMNS_N : 1;

	for (size_t i = 0; i < columns_n; i++) {
		wire_str(to, tabular ? columns[i].name : "EXPLAIN");
		wire_str(to, tabular ? columns[i].type : "TEXT");
	}
	size_t middle = to->len;
	buf_init(&t.cell, to->max);
	if (tabular) {
		if (p->x->target.n)
			put_target(&t);
		put_block(&t, &p->root);
	} else {
		(p->x->format == EXPLAIN_JSON ? explain_put_json : explain_put_tree)(p, &t.cell);
		end_cell(&t);
		t.rows_n = 1;
	}
	buf_done(&t.cell);
	*ret_result = (struct sql_result){.kind = SQL_ROWS,
					  .columns_n = columns_n,
					  .rows_n = t.rows_n,
					  .names = rd_of(slice_of(to->data, middle)),
					  .values = rd_of(slice_from(buf_slice(to), middle))};
}

void explain_result(const struct explanation *x, const struct sql_answer *a, bool compat,
		    struct buf *to, struct sql_result *ret_result)
{
	struct explain_plan p = {.x = x};
	struct sql_result_cursor cursor;
	struct sql_result steps = {};

	sql_result_cursor_init(&cursor, a);
	sql_result_next(&cursor, &steps);
	*ret_result = steps;
	if (steps.truncated) /* the caller reports it */
		return;
	if (x->format == EXPLAIN_RELEASED) {
		explain_rows(ret_result, compat, to);
		return;
	}
	if (x->estimates_n)
		sql_result_next(&cursor, &p.estimates);
	if (x->analyzes)
		sql_result_next(&cursor, &p.measured);
	explain_parse(&p, steps);
	if (!p.failed)
		explain_complete(&p, &p.root);
	if (!p.failed)
		put_result(&p, to, ret_result);
	to->failed |= p.failed;
	ast_release(&p.memory);
}
