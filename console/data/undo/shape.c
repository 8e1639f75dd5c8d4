#include "console/data/undo/shape.h"

#include "common/array.h"
#include "common/sqlite/column.h"
#include "console/data/backup/ask.h"

#define FORMAT_INTEGER (FORMAT_SQLITE + AFFINITY_INTEGER)
#define NO_SLOT UINT32_MAX

struct undo_step {
	uint32_t slot;
	bool adds;
	bool integers; /* it converts one integer type to another */
	/* If `integers`: values from 1 to this are known to be unchanged by the conversion. */
	int64_t fits;
	bool repeats; /* equal inputs have equal results */
	struct buf sql;
	uint32_t *inputs, inputs_n; /* slots */
	struct {
		struct buf inputs, response;
		struct value value;
		bool known, unfit;
	} last[UNDO_SIDES];
};

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory to convert a row");
}

void undo_shape_done(struct undo_shape *s)
{
	for (struct undo_step *x = s->steps; x && x < s->steps + s->steps_n; x++) {
		for (int side = 0; side < UNDO_SIDES; side++) {
			buf_done(&x->last[side].inputs);
			buf_done(&x->last[side].response);
		}
		buf_done(&x->sql);
		free(x->inputs);
	}
	free(s->steps);
	free(s->slots);
	*s = (struct undo_shape){0};
}

int undo_shape_add(struct undo_shape *s, struct slice name, struct err *e)
{
	if (!ARRAY_GROW(s->slots, s->n))
		return no_memory(e);
	s->slots[s->n++] = (struct undo_slot){.name = name};
	return 0;
}

static uint32_t slot_of(const struct undo_shape *s, struct slice name)
{
	for (uint32_t i = 0; i < s->n; i++)
		if (!s->slots[i].gone && slice_eq_nocase(s->slots[i].name, name))
			return i;
	return NO_SLOT;
}

static int add_step(struct undo_shape *s, uint32_t slot, const struct column_change *c,
		    struct err *e)
{
	if (!ARRAY_GROW(s->steps, s->steps_n))
		return no_memory(e);
	struct undo_step *x = &s->steps[s->steps_n++];
	*x = (struct undo_step){.slot = slot,
				.adds = !c->from.n,
				.integers = c->from_format == FORMAT_INTEGER &&
					    c->to_format == FORMAT_INTEGER,
				.repeats = true};
	for (int side = 0; side < UNDO_SIDES; side++) {
		buf_init(&x->last[side].inputs, SIZE_MAX);
		buf_init(&x->last[side].response, SQL_ANSWER_BYTES_MAX);
	}
	struct rd names = rd_of(c->inputs);
	do {
		if (!ARRAY_GROW(x->inputs, x->inputs_n))
			return no_memory(e);
		x->inputs[x->inputs_n++] = c->inputs.n ? slot_of(s, rd_bytes(&names)) : slot;
	} while (rd_ok(&names) && rd_left(&names));
	/* The query may end with a comment, and need not use its last parameter. */
	buf_init(&x->sql, SIZE_MAX);
	buf_put_text(&x->sql, "SELECT (");
	buf_append(&x->sql, c->query.p, c->query.n);
	buf_printf(&x->sql, "\n), ?%u IS NULL", x->inputs_n);
	return buf_ok(&x->sql) ? 0 : no_memory(e);
}

/* All columns change at once, so their slots are found before any gets its new name. */
static int change_old_columns(struct undo_shape *s, struct rd columns, struct err *e)
{
	struct column_change c;
	struct buf found;
	int rc = 0;

	buf_init(&found, SIZE_MAX);
	for (struct rd r = columns; column_change_next(&r, &c);)
		wire_u32(&found, c.from.n ? slot_of(s, c.from) : NO_SLOT);
	struct rd slots = rd_of(buf_slice(&found));
	while (!rc && buf_ok(&found) && column_change_next(&columns, &c)) {
		uint32_t i = rd_u32(&slots);
		if (i == NO_SLOT)
			continue;
		s->slots[i].name = c.to.n ? c.to : c.from;
		s->slots[i].gone = !c.to.n;
		s->slots[i].discarded = !c.to.n && c.query.n;
		if (c.to.n && c.query.n)
			rc = add_step(s, i, &c, e);
	}
	rc = rc || buf_ok(&found) ? rc : no_memory(e);
	buf_done(&found);
	return rc;
}

static int add_new_columns(struct undo_shape *s, struct rd columns, struct err *e)
{
	struct column_change c;

	while (column_change_next(&columns, &c)) {
		if (c.from.n)
			continue;
		uint32_t hidden = slot_of(s, c.to); /* a name of the rowid */
		if (hidden != NO_SLOT)
			s->slots[hidden].gone = s->slots[hidden].discarded = true;
		if (undo_shape_add(s, c.to, e) || (c.query.n && add_step(s, s->n - 1, &c, e)))
			return e->code;
	}
	return 0;
}

int undo_shape_follow(struct undo_shape *s, struct undo_walk walk, struct err *e)
{
	for (const struct table_change *t; (t = undo_walk_next(&walk));) {
		s->renumbers |= t->renumbers;
		if (change_old_columns(s, t->columns, e) || add_new_columns(s, t->columns, e))
			return e->code;
	}
	return 0;
}

int undo_shape_fill(struct undo_shape *s, uint32_t slot, struct slice query, struct err *e)
{
	for (size_t i = 0; i < s->steps_n; i++)
		if (s->steps[i].slot == slot && s->steps[i].adds)
			return 0;
	if (add_step(s, slot, &(struct column_change){.query = query}, e))
		return e->code;
	s->steps[s->steps_n - 1].repeats = !memchr(query.p, '(', query.n); /* such as a UUID */
	return 0;
}

static int evaluate(const struct undo_shape *s, struct undo_step *x, enum undo_side side,
		    struct caller *caller, const char *namespace, struct err *e)
{
	struct value *params = calloc(x->inputs_n, sizeof *params);
	struct sql_result rows;
	struct buf inputs;
	int rc = 0;

	buf_init(&inputs, SIZE_MAX);
	for (uint32_t i = 0; params && i < x->inputs_n; i++) {
		if (x->inputs[i] != NO_SLOT && s->slots[x->inputs[i]].cells[side].known)
			params[i] = s->slots[x->inputs[i]].cells[side].value;
		value_put(&inputs, &params[i]);
	}
	if (!params || !buf_ok(&inputs)) {
		rc = no_memory(e);
	} else if (!x->last[side].known ||
		   !slice_eq(buf_slice(&inputs), buf_slice(&x->last[side].inputs))) {
		const struct client_statement q = {buf_slice(&x->sql), params, x->inputs_n};
		rc = ask_rows(caller, namespace, &q, &x->last[side].response, &rows, e);
		x->last[side].value = rc ? value_null() : value_get(&rows.values);
		x->last[side].unfit = rc == ERR_SQL;
		rc = rc == ERR_SQL ? 0 : rc;
		x->last[side].known = !rc && x->repeats;
	}
	buf_done(&x->last[side].inputs);
	x->last[side].inputs = inputs;
	free(params);
	return rc;
}

int undo_shape_convert(struct undo_shape *s, enum undo_side side, bool fills, struct caller *caller,
		       const char *namespace, struct err *e)
{
	for (uint32_t i = 0; s->steps_n && i < s->n; i++)
		s->slots[i].unfit = false;
	for (size_t i = 0; i < s->steps_n; i++) {
		struct undo_step *x = &s->steps[i];
		struct undo_slot *slot = &s->slots[x->slot];
		struct undo_cell *cell = &slot->cells[side];
		if (slot->skipped || slot->unfit || !(x->adds ? fills : cell->known))
			continue;
		int64_t positive = x->integers && cell->value.type == VALUE_INT ? cell->value.i : 0;
		if (positive > 0 && positive <= x->fits)
			continue;
		if (evaluate(s, x, side, caller, namespace, e))
			return e->code;
		slot->unfit = x->last[side].unfit;
		/* The maximum of every integer type is a power of two, less one. */
		if (positive > 0 && !slot->unfit && value_eq(&cell->value, &x->last[side].value))
			while (x->fits < positive)
				x->fits = 2 * x->fits + 1;
		if (!slot->unfit)
			*cell = (struct undo_cell){true, x->last[side].value};
	}
	return 0;
}
