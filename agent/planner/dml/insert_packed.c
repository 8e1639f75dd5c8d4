/* Converts the literals of VALUES into one parameter (common/mysql/packed_rows.h). */
#include "agent/planner/dml/insert.h"
#include "agent/planner/dml/stored.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/constant.h"
#include "agent/sql/normalize.h"
#include "common/mysql/packed_rows.h"
#include "common/mysql/stored.h"

#include <math.h>

/* How the values of a listed column reach SQLite. */
enum field_kind {
	FIELD_STORED,
	/* SQLite reads a few decimal fractions as another double than the nearest one. So that a
	 * real equals the same literal in a query, it travels as a blob of its digits. */
	FIELD_FRACTION,
	FIELD_LOCAL_TIME, /* as written; the statement converts it to UTC */
	/* These are not packed. The statement has the first row's value. */
	FIELD_REPEATED,
	FIELD_UNUSED,
};

struct packed_field {
	enum field_kind kind;
	struct my_column column;
	struct slice first; /* its text in the first row */
};

struct packing {
	struct emit *m;
	struct insert *in;
	struct packed_field *fields;
	uint32_t width;
	bool numbers; /* a row leaves its AUTO_INCREMENT value to the table */
	struct buf rows, space;
};

static struct slice text_of(const struct emit *m, const struct ast *x)
{
	return slice_of(m->sql.p + x->at, x->n);
}

static enum field_kind kind_of(const struct packing *p, const struct ast *first, uint32_t at)
{
	const struct my_column *c = &p->fields[at].column;
	unsigned base = c->type.base;
	bool is_now = first->kind == AST_CALL && call_is(first, "NOW CURRENT_TIMESTAMP") &&
		      (base == MY_DATETIME || base == MY_TIMESTAMP);

	if ((at == p->in->numbered && p->in->closes_up) || (insert_is_generated(c) && p->m->lax))
		return FIELD_UNUSED;
	if (is_now || insert_is_generated(c) || (first->kind == AST_DEFAULT && !first->first))
		return FIELD_REPEATED;
	if (clock_shifts(p->m, c))
		return FIELD_LOCAL_TIME;
	if (constant_is_exact_for(p->m, c->type))
		return FIELD_STORED;
	return base == MY_DECIMAL || base == MY_FLOAT || base == MY_DOUBLE ? FIELD_FRACTION
									   : FIELD_STORED;
}

static bool choose_fields(struct packing *p, const struct ast *first_row)
{
	const struct insert *in = p->in;
	const struct ast *x = first_row->first;

	if (ast_count(first_row) != in->listed_n ||
	    !(p->fields = emit_memory(p->m, in->listed_n * sizeof *p->fields)))
		return false;
	for (uint32_t i = 0; x; x = x->next, i++) {
		struct packed_field *f = &p->fields[i];
		f->column = in->table->columns[in->columns[i]];
		if (f->column.flags & MY_FREE)
			return false;
		if (insert_is_given(in, in->columns[i]))
			f->column.flags &= ~(uint32_t)MY_NOT_NULL;
		f->first = text_of(p->m, x);
		f->kind = kind_of(p, x, i);
		p->width += f->kind < FIELD_REPEATED;
	}
	return p->width > 0 && p->width <= PACKED_ROWS_WIDTH_MAX;
}

static bool pack_value(struct packing *p, const struct ast *x, uint32_t at, uint32_t row)
{
	const struct packed_field *f = &p->fields[at];
	char digits[STORED_SHOWN_MAX];
	struct value v;

	if (f->kind >= FIELD_REPEATED)
		return f->kind == FIELD_UNUSED || slice_eq(text_of(p->m, x), f->first);
	if (f->kind == FIELD_LOCAL_TIME && x->kind == AST_TEXT && !clock_moves(p->m, x))
		v = value_text(x->text);
	else if ((f->kind == FIELD_LOCAL_TIME && f->column.flags & MY_NOT_NULL) ||
		 !stored_literal(p->m, x, p->in->table, &f->column, row, &p->space, &v))
		return false;
	if (at == p->in->numbered) {
		if (v.type == VALUE_INT && v.i == 0 &&
		    !emit_has_mode(p->m, MODE_NO_AUTO_VALUE_ON_ZERO))
			v = value_null();
		p->numbers |= v.type == VALUE_NULL;
	}
	if (f->kind == FIELD_FRACTION && v.type == VALUE_REAL) {
		value_real_text(v.r, digits, sizeof digits);
		v = isfinite(v.r) ? value_blob(slice_str(digits)) : value_null();
	}
	value_put(&p->rows, &v);
	return true;
}

static bool pack_rows(struct packing *p, const struct ast *rows)
{
	uint32_t number = 1;

	for (const struct ast *row = rows->first; row; row = row->next, number++) {
		uint32_t i = 0;
		emit_spend(p->m, row->n);
		if (!emit_ok(p->m) || ast_count(row) != p->in->listed_n)
			return false;
		for (const struct ast *x = row->first; x; x = x->next, i++)
			if (!pack_value(p, x, i, number))
				return false;
	}
	return buf_ok(&p->rows);
}

/* The expression by which the statement reads the packed column at `place`. */
static struct slice reader_of(const struct packing *p, uint32_t at, uint32_t place)
{
	const struct packed_field *f = &p->fields[at];
	struct emit *m = p->m;
	const struct term *v = TERM(m, "` %`", place);

	if (f->kind == FIELD_FRACTION)
		v = TERM(m, "iif(typeof(%)='blob',%*1,%)", v, v, v);
	else if (f->kind == FIELD_LOCAL_TIME)
		v = stored_convert(m, typed_with(collate_text(m), v), p->in->table, &f->column, 0);
	if (insert_is_given(p->in, p->in->columns[at]))
		v = TERM(m, "ifnull(%,x'')", v);
	return term_print(m, v);
}

/* The statistics show only one of these rows, so they need not read the others. */
static void set_digest(struct emit *m, const struct ast *rows)
{
	const struct ast *x = m->statement, *first = rows->first;
	size_t at = m->out->len, after = rows->at + rows->n;
	char text[NORMALIZE_BYTES_MAX];

	buf_append(m->out, m->sql.p + x->at, first->at + first->n - x->at);
	if (rows->next)
		buf_append(m->out, m->sql.p + after, x->at + x->n - after);
	m->d->digest = emit_keep(m, slice_of(text, normalize(emit_take(m, at), m->modes, text)));
}

static void put_query(struct packing *p, const struct ast *rows)
{
	struct emit *m = p->m;
	struct insert *in = p->in;
	struct value *parameter = emit_memory(m, sizeof *parameter);
	size_t at = m->out->len;

	if (!parameter || !(in->packed = emit_memory(m, in->listed_n * sizeof *in->packed)))
		return;
	for (uint32_t i = 0, place = 0; i < in->listed_n; i++)
		if (p->fields[i].kind < FIELD_REPEATED)
			in->packed[i] = reader_of(p, i, place++);
	if (in->numbered != UINT32_MAX && in->packed[in->numbered].p)
		m->d->ids = p->numbers ? IDS_NUMBERED : IDS_GIVEN;
	insert_put_row(m, in, rows->first, 1);
	struct slice row = emit_take(m, at);

	if (!emit_ok(m))
		return;
	/* Without a WHERE, SQLite would take an upsert's ON for that of a join. */
	emit_term(m, TERM(m, "SELECT % FROM `" PACKED_ROWS_TABLE "`(?1,%) WHERE 1",
			  slice_of(row.p + 1, row.n - 2), p->width));
	*parameter = value_blob(emit_keep(m, buf_slice(&p->rows)));
	m->d->values = parameter;
	m->d->uncacheable = true;
	m->next.rows_n = m->d->records;
	set_digest(m, rows);
}

/* A statement whose literals are being lifted is short, and gets a cached plan instead. */
static bool may_pack(const struct emit *m, const struct insert *in)
{
	const struct plan_session *s = m->c->session;

	return s->typed && !m->d->params_n && !m->c->lifting && !m->stored &&
	       in->x == m->statement && m->d->authorized && m->d->records > 1 && !in->classes.n &&
	       !in->spelled && !in->checks;
}

bool insert_put_packed(struct emit *m, struct insert *in, const struct ast *rows)
{
	struct packing p = {.m = m, .in = in};
	struct plan_note **new_notes = &m->d->notes;
	uint32_t omitted = m->d->notes_omitted;

	if (!may_pack(m, in) || !choose_fields(&p, rows->first))
		return false;
	while (*new_notes)
		new_notes = &(*new_notes)->next;
	buf_init(&p.rows, SQL_REQUEST_BYTES_MAX);
	buf_init(&p.space, PLAN_SQL_BYTES_MAX);
	bool packed = pack_rows(&p, rows);

	if (packed) {
		put_query(&p, rows);
	} else if (emit_ok(m)) {
		*new_notes = NULL;
		m->d->notes_omitted = omitted;
	}
	buf_done(&p.rows);
	buf_done(&p.space);
	return packed;
}
