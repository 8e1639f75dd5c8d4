#include "common/mysql/row_conversion.h"

#include "common/array.h"

#define NO_SLOT UINT32_MAX

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory to convert a row");
}

void row_conversion_done(struct row_conversion *c)
{
	for (size_t i = 0; i < c->steps_n; i++)
		free(c->steps[i].inputs);
	free(c->steps);
	free(c->slots);
	*c = (struct row_conversion){0};
}

int row_conversion_add(struct row_conversion *c, struct slice name, uint32_t format, struct err *e)
{
	if (!ARRAY_GROW(c->slots, c->slots_n))
		return no_memory(e);
	c->slots[c->slots_n++] = (struct conversion_slot){.name = name, .format = format};
	return 0;
}

static uint32_t slot_of(const struct row_conversion *c, struct slice name)
{
	for (uint32_t i = 0; name.n && i < c->slots_n; i++)
		if (c->slots[i].format != FORMAT_DROPPED && slice_eq_nocase(c->slots[i].name, name))
			return i;
	return NO_SLOT;
}

/* A generated column may still exist after its values were discarded. */
static uint32_t slot_to_change(const struct row_conversion *c, struct slice name)
{
	uint32_t found = slot_of(c, name);

	for (uint32_t i = 0; found == NO_SLOT && i < c->slots_n; i++)
		if (c->slots[i].discarded && slice_eq_nocase(c->slots[i].name, name))
			found = i;
	return found;
}

static int add_step(struct row_conversion *c, uint32_t slot, const struct column_change *change,
		    struct err *e)
{
	struct rd names = rd_of(change->inputs);

	if (!ARRAY_GROW(c->steps, c->steps_n))
		return no_memory(e);
	struct conversion_step *x = &c->steps[c->steps_n++];
	*x = (struct conversion_step){.slot = slot, .change = *change};
	do {
		if (!ARRAY_GROW(x->inputs, x->inputs_n))
			return no_memory(e);
		x->inputs[x->inputs_n++] = change->inputs.n ? slot_of(c, rd_bytes(&names)) : slot;
	} while (rd_ok(&names) && rd_left(&names));
	return 0;
}

static int change_slot(struct row_conversion *c, uint32_t i, const struct column_change *change,
		       struct err *e)
{
	struct conversion_slot *slot = &c->slots[i];

	if (!change->to.n) {
		slot->format = FORMAT_DROPPED;
		slot->discarded |= change->query.n > 0;
		return 0;
	}
	slot->name = change->to;
	if (slot->discarded)
		return 0;
	if (slot->format & FORMAT_UNCONVERTED ||
	    !column_formats_match(slot->format, change->from_format)) {
		slot->format |= FORMAT_UNCONVERTED;
		return 0;
	}
	/* SQLite's RENAME COLUMN gives no format, so the slot keeps its own. */
	if (change->query.n || change->to_format != FORMAT_UNKNOWN ||
	    slice_eq(change->from, change->to))
		slot->format = change->to_format;
	return change->query.n ? add_step(c, i, change, e) : 0;
}

/* Adds the generated columns that become ordinary ones, unless the rows have their values. */
static int add_generated(struct row_conversion *c, struct rd columns, struct err *e)
{
	for (struct column_change change; column_change_next(&columns, &change);) {
		uint32_t had = slot_to_change(c, change.to), added = c->slots_n;
		if (had != NO_SLOT && !c->slots[had].discarded)
			continue;
		if (row_conversion_add(c, change.to, change.to_format, e) ||
		    add_step(c, added, &change, e))
			return e->code;
		c->steps[c->steps_n - 1].generates = true;
		/* The discarded slot may itself be the heir of earlier ones. */
		for (uint32_t i = 0; had != NO_SLOT && i < added; i++)
			if (i == had || (c->slots[i].heir && c->slots[i].heir == had))
				c->slots[i].heir = added;
	}
	return 0;
}

/* All columns change at once, so their slots are found before any gets its new name. */
static int change_old_columns(struct row_conversion *c, struct rd columns, struct err *e)
{
	struct column_change change;
	struct buf found;
	int rc = 0;

	buf_init(&found, SIZE_MAX);
	for (struct rd r = columns; column_change_next(&r, &change);)
		wire_u32(&found, slot_to_change(c, change.from));
	struct rd slots = rd_of(buf_slice(&found));
	while (!rc && buf_ok(&found) && column_change_next(&columns, &change)) {
		uint32_t i = rd_u32(&slots);
		rc = i == NO_SLOT ? 0 : change_slot(c, i, &change, e);
	}
	rc = rc || buf_ok(&found) ? rc : no_memory(e);
	buf_done(&found);
	return rc;
}

int row_conversion_follow(struct row_conversion *c, const struct table_change *t, struct err *e)
{
	struct column_change change;
	int rc = add_generated(c, rd_of(t->generated), e);

	if (!rc)
		rc = change_old_columns(c, t->columns, e);
	c->renumbers |= t->renumbers;
	for (struct rd r = t->columns; !rc && column_change_next(&r, &change);) {
		if (change.from.n)
			continue;
		/* The name was the rowid's, or that of a column whose loss the history lacks. */
		uint32_t hidden = slot_of(c, change.to);
		if (hidden != NO_SLOT) {
			c->slots[hidden].format = FORMAT_DROPPED;
			c->slots[hidden].discarded = c->slots[hidden].is_rowid;
		}
		if (!(rc = row_conversion_add(c, change.to, FORMAT_UNKNOWN, e)))
			rc = change_slot(c, c->slots_n - 1, &change, e);
	}
	return rc;
}

const struct conversion_step *row_conversion_origin(const struct row_conversion *c, uint32_t slot)
{
	for (size_t i = 0; i < c->steps_n; i++)
		if (c->steps[i].slot == slot && !c->steps[i].change.from.n)
			return &c->steps[i];
	return NULL;
}

int row_conversion_fill(struct row_conversion *c, uint32_t slot, struct slice query, struct err *e)
{
	int rc = add_step(c, slot, &(struct column_change){.query = query}, e);

	if (!rc)
		c->steps[c->steps_n - 1].varies =
			memchr(query.p, '(', query.n); /* as a UUID does */
	return rc;
}

static bool lacks_input(const struct conversion_step *x, const struct conversion_cell *row)
{
	struct rd names = rd_of(x->change.inputs);

	for (const uint32_t *slot = x->inputs; slot < x->inputs + x->inputs_n; slot++)
		if (rd_bytes(&names).n &&
		    (*slot == NO_SLOT || !row[*slot].known || row[*slot].unfit))
			return true;
	return false;
}

static int run_step(const struct row_conversion *c, const struct conversion_step *x,
		    struct conversion_cell *rows, size_t rows_n, conversion_evaluate *evaluate,
		    void *ctx, struct err *e)
{
	struct value *params = calloc(rows_n * x->inputs_n + 1, sizeof *params);
	struct conversion_cell **cells = calloc(rows_n + 1, sizeof *cells);
	int rc = params && cells ? 0 : no_memory(e);
	size_t n = 0;

	for (size_t i = 0; !rc && i < rows_n; i++) {
		struct conversion_cell *row = rows + i * c->slots_n;
		row[x->slot].unfit |= x->generates && lacks_input(x, row);
		if (row[x->slot].unfit || (x->change.from.n && !row[x->slot].known))
			continue;
		for (uint32_t k = 0; k < x->inputs_n; k++)
			if (x->inputs[k] != NO_SLOT && row[x->inputs[k]].known)
				params[n * x->inputs_n + k] = row[x->inputs[k]].value;
		cells[n++] = &row[x->slot];
	}
	if (n)
		rc = evaluate(ctx, x, params, cells, n, e);
	for (size_t i = 0; i < n; i++)
		cells[i]->known |= !cells[i]->unfit;
	free(cells);
	free(params);
	return rc;
}

int row_conversion_run(const struct row_conversion *c, struct conversion_cell *rows, size_t rows_n,
		       size_t filled_n, conversion_evaluate *evaluate, void *ctx, struct err *e)
{
	int rc = 0;

	for (size_t i = 0; !rc && i < c->steps_n; i++) {
		const struct conversion_step *x = &c->steps[i];
		if (!c->slots[x->slot].skipped)
			rc = run_step(c, x, rows, x->change.from.n ? rows_n : filled_n, evaluate,
				      ctx, e);
	}
	for (size_t i = 0; i < rows_n * c->slots_n; i++)
		rows[i].unfit |=
			rows[i].known && c->slots[i % c->slots_n].format & FORMAT_UNCONVERTED;
	return rc;
}
