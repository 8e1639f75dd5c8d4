#include "console/data/undo/logged_rows.h"

#include <stdlib.h>

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory for a table's definition");
}

static bool key_has(const struct undo_key *k, uint32_t column)
{
	for (uint32_t i = 0; i < k->n; i++)
		if (k->columns[i] == column)
			return true;
	return false;
}

static bool is_in_key(const struct undo_table *t, uint32_t column)
{
	bool found = key_has(&t->identity, column) || key_has(&t->primary, column);

	for (uint32_t i = 0; i < t->referenced_n; i++)
		found |= key_has(&t->referenced[i], column);
	return found;
}

static bool keeps_identity(const struct undo_table *t, const struct record_table *logged)
{
	struct rd keys = logged->keys;
	bool same = t->identity.n == (logged->keys_n ? logged->keys_n : 1);

	for (uint32_t i = 0; i < logged->keys_n; i++)
		same &= key_has(&t->identity, t->places[rd_varint(&keys)]);
	if (logged->keys_n)
		return same;
	return same &&
	       (t->width > t->declared_n ? !t->shape.renumbers
					 : t->identity.columns[0] == t->places[logged->columns_n]);
}

/* Adds the columns that no event explains, and gives those without a value their default. */
static int add_defaults(struct undo_table *t, uint32_t logged_n, struct err *e)
{
	for (uint32_t column = 0; column < t->declared_n; column++) {
		const struct undo_column *c = &t->columns[column];
		uint32_t slot = 0;
		while (slot < t->shape.n && t->places[slot] != column)
			slot++;
		if (slot < logged_n || !c->default_query || c->kind > UNDO_COLUMN_TIMESTAMP)
			continue;
		if (slot == t->shape.n && undo_shape_add(&t->shape, slice_str(c->name), e))
			return e->code;
		t->places[slot] = column;
		if (undo_shape_fill(&t->shape, slot, slice_str(c->default_query), e))
			return e->code;
	}
	return 0;
}

/* The rowid's slot follows those of the columns. */
static int make_shape(struct undo_table *t, struct undo_walk walk, struct err *e)
{
	struct record_table logged;
	int rc = 0;

	if (!buf_ok(&t->definition) || !record_table_decode(buf_slice(&t->definition), &logged))
		return no_memory(e);
	for (uint32_t i = 0; i <= logged.columns_n && !rc; i++)
		rc = undo_shape_add(
			&t->shape,
			i < logged.columns_n ? rd_bytes(&logged.columns) : logged.rowid_name, e);
	if (rc || undo_shape_follow(&t->shape, walk, e))
		return e->code;
	if (!(t->places = calloc(t->shape.n + t->width, sizeof *t->places)))
		return no_memory(e);
	for (uint32_t i = 0; i < t->shape.n; i++) {
		uint32_t column = undo_table_column(t, t->shape.slots[i].name);
		bool exists = !t->shape.slots[i].gone && column < t->declared_n;
		t->places[i] = exists ? column : UNDO_NO_COLUMN;
	}
	return add_defaults(t, logged.columns_n + 1, e);
}

static int find_shape(struct undo_table *t, const struct record_table *logged,
		      struct undo_walk walk, struct err *e)
{
	if (t->places && t->shape_from == walk.next &&
	    slice_eq(buf_slice(&t->definition), logged->definition))
		return 0;
	undo_shape_done(&t->shape);
	free(t->places);
	t->places = NULL;
	t->shape_from = walk.next;
	buf_clear(&t->definition);
	buf_append(&t->definition, logged->definition.p, logged->definition.n);
	return make_shape(t, walk, e);
}

static void set(struct undo_table *t, enum undo_side side, uint32_t slot, struct value v)
{
	t->shape.slots[slot].cells[side] = (struct undo_cell){true, v};
}

static int fill_slots(struct undo_table *t, const struct change_line *l, unsigned reading,
		      struct err *e)
{
	const struct record *r = l->record;
	uint32_t n = r->table->columns_n;
	struct record_old old = {0};
	struct record_value v;

	for (uint32_t i = 0; i < t->shape.n; i++) {
		struct undo_slot *slot = &t->shape.slots[i];
		memset(slot->cells, 0, sizeof slot->cells);
		slot->skipped = !(reading & UNDO_READ_VALUES) && !is_in_key(t, t->places[i]);
	}
	if (r->table->rowid_name.n)
		set(t, r->kind == RECORD_INSERT ? UNDO_WRITTEN : UNDO_BEFORE, n,
		    value_int(r->rowid));
	if (r->kind == RECORD_UPDATE && r->new_rowid != r->rowid)
		set(t, UNDO_WRITTEN, n, value_int(r->new_rowid));
	for (size_t i = 0; i < l->values_n; i++)
		set(t, l->values[i].key ? UNDO_BEFORE : UNDO_WRITTEN, l->values[i].column,
		    l->values[i].value);
	for (uint32_t i = 0; l->before && i < n; i++)
		set(t, UNDO_BEFORE, i, l->before[i]);
	while (r->old.p && reading & UNDO_READ_OLD && record_old_next(&old, r, &v))
		set(t, UNDO_BEFORE, v.column, v.value);
	return rd_ok(&old.rd) ? 0 : err_set(e, ERR_PROTOCOL, "a row's old values are malformed");
}

static void note_dropped(struct undo_table *t, struct slice name)
{
	for (struct rd r = rd_of(buf_slice(&t->dropped)); rd_left(&r);)
		if (slice_eq(rd_bytes(&r), name))
			return;
	wire_bytes(&t->dropped, name);
}

/* Records columns whose old value cannot be restored, because they were dropped or it no longer
 * fits their type. Only columns that the undo would have to write are considered. */
static void note_losses(struct undo_table *t, const struct record *r)
{
	for (uint32_t i = 0; r->kind != RECORD_INSERT && i < t->shape.n; i++) {
		const struct undo_slot *slot = &t->shape.slots[i];
		if (r->kind == RECORD_UPDATE && !slot->cells[UNDO_WRITTEN].known)
			continue;
		if (slot->gone && !slot->discarded && i <= r->table->columns_n)
			note_dropped(t, slot->name);
		else if (slot->unfit && t->places[i] != UNDO_NO_COLUMN)
			t->unfit = t->columns[t->places[i]].name;
	}
}

/* The value of a column that was added may differ each time that it is computed. */
static void limit_content(struct undo_table *t, uint32_t logged_n)
{
	const struct undo_key logged = {t->places, logged_n, 0};
	uint32_t n = 0;

	for (uint32_t i = 0; i < t->content.n; i++)
		if (key_has(&logged, t->content.columns[i]))
			t->content.columns[n++] = t->content.columns[i];
	t->content.n = n;
}

static int convert(struct undo_table *t, enum undo_side side, bool fills, struct undo_cell *row,
		   uint32_t rowid_slot, struct err *e)
{
	memset(row, 0, t->width * sizeof *row);
	if (t->width > t->declared_n)
		row[t->declared_n] = t->shape.slots[rowid_slot].cells[side];
	if (undo_shape_convert(&t->shape, side, fills, t->all->caller, t->all->namespace, e))
		return e->code;
	for (uint32_t i = 0; i < t->shape.n; i++)
		if (t->places[i] != UNDO_NO_COLUMN)
			row[t->places[i]] = t->shape.slots[i].cells[side];
	return 0;
}

int logged_rows_read(struct undo_table *t, const struct change_line *l, struct undo_walk walk,
		     unsigned reading, struct err *e)
{
	const struct record *r = l->record;
	uint32_t n = r->table->columns_n;
	bool original = reading & UNDO_READ_ORIGINAL, first = !t->places;

	if (find_shape(t, r->table, walk, e))
		return e->code;
	if (t->changed && !keeps_identity(t, r->table))
		return err_set(
			e, ERR_REFUSED,
			"table %s has got another primary key or row order since, so its "
			"rows cannot be followed; 'drover restore --before' gives its earlier "
			"rows",
			t->name);
	if (original && first)
		limit_content(t, n + 1);
	if (fill_slots(t, l, reading, e) || convert(t, UNDO_WRITTEN, false, t->written, n, e) ||
	    convert(t, UNDO_BEFORE, original && r->kind == RECORD_DELETE, t->before, n, e))
		return e->code;
	t->unfit = NULL;
	if (original)
		note_losses(t, r);
	for (uint32_t i = 0; i < t->width; i++)
		t->after[i] = t->written[i].known ? t->written[i] : t->before[i];
	return buf_ok(&t->dropped) ? 0 : no_memory(e);
}
