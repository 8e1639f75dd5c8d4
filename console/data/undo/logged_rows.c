#include "console/data/undo/logged_rows.h"

#include <stdlib.h>

/* The two rows of a change. */
enum side { BEFORE, WRITTEN, SIDES };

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
	       (t->width > t->declared_n ? !t->conversion.plan.renumbers
					 : t->identity.columns[0] == t->places[logged->columns_n]);
}

/* Adds the columns that no event explains, and gives those without a value their default. That
 * includes a column that was added with NULL, and later made NOT NULL. */
static int add_defaults(struct undo_table *t, uint32_t logged_n, struct err *e)
{
	struct row_conversion *plan = &t->conversion.plan;

	for (uint32_t column = 0; column < t->declared_n; column++) {
		const struct undo_column *c = &t->columns[column];
		uint32_t slot = 0;
		while (slot < plan->slots_n && t->places[slot] != column)
			slot++;
		if (slot < logged_n || !c->default_query || c->kind > UNDO_COLUMN_TIMESTAMP)
			continue;
		if (slot == plan->slots_n &&
		    row_conversion_add(plan, slice_str(c->name), FORMAT_UNKNOWN, e))
			return e->code;
		t->places[slot] = column;
		if ((c->not_null || !row_conversion_origin(plan, slot)) &&
		    row_conversion_fill(plan, slot, slice_str(c->default_query), e))
			return e->code;
	}
	return 0;
}

/* The rowid's slot follows those of the columns. */
static int make_conversion(struct undo_table *t, struct undo_walk walk, struct err *e)
{
	struct row_conversion *plan = &t->conversion.plan;
	struct record_table logged;
	int rc = 0;

	if (!buf_ok(&t->definition) || !record_table_decode(buf_slice(&t->definition), &logged))
		return no_memory(e);
	for (uint32_t i = 0; i <= logged.columns_n && !rc; i++)
		rc = row_conversion_add(
			plan, i < logged.columns_n ? rd_bytes(&logged.columns) : logged.rowid_name,
			FORMAT_UNKNOWN, e);
	if (!rc)
		plan->slots[logged.columns_n].is_rowid = true;
	for (const struct table_change *change; !rc && (change = undo_walk_next(&walk));)
		rc = row_conversion_follow(plan, change, e);
	if (rc)
		return rc;
	t->cells = calloc(SIDES * ((size_t)plan->slots_n + t->width), sizeof *t->cells);
	if (!t->cells || !(t->places = calloc(plan->slots_n + t->width, sizeof *t->places)))
		return no_memory(e);
	for (uint32_t i = 0; i < plan->slots_n; i++) {
		uint32_t column = undo_table_column(t, plan->slots[i].name);
		bool exists = plan->slots[i].format != FORMAT_DROPPED && column < t->declared_n;
		t->places[i] = exists ? column : UNDO_NO_COLUMN;
	}
	return add_defaults(t, logged.columns_n + 1, e);
}

static int find_conversion(struct undo_table *t, const struct record_table *logged,
			   struct undo_walk walk, struct err *e)
{
	if (t->places && t->first_event == walk.next &&
	    slice_eq(buf_slice(&t->definition), logged->definition))
		return 0;
	leader_conversion_done(&t->conversion);
	free(t->places);
	free(t->cells);
	t->places = NULL;
	t->cells = NULL;
	t->first_event = walk.next;
	buf_clear(&t->definition);
	buf_append(&t->definition, logged->definition.p, logged->definition.n);
	return make_conversion(t, walk, e);
}

static struct conversion_cell *cell_at(const struct undo_table *t, enum side side, uint32_t slot)
{
	return &t->cells[side * t->conversion.plan.slots_n + slot];
}

static void set(struct undo_table *t, enum side side, uint32_t slot, struct value v)
{
	*cell_at(t, side, slot) = (struct conversion_cell){.value = v, .known = true};
}

static int fill_slots(struct undo_table *t, const struct change_line *l, unsigned reading,
		      struct err *e)
{
	const struct record *r = l->record;
	uint32_t n = r->table->columns_n;
	struct row_conversion *plan = &t->conversion.plan;
	struct record_old old = {0};
	struct record_value v;

	memset(t->cells, 0, sizeof *t->cells * SIDES * plan->slots_n);
	for (uint32_t i = 0; i < plan->slots_n; i++)
		plan->slots[i].skipped =
			!(reading & UNDO_READ_VALUES) && !is_in_key(t, t->places[i]);
	if (r->table->rowid_name.n)
		set(t, r->kind == RECORD_INSERT ? WRITTEN : BEFORE, n, value_int(r->rowid));
	if (r->kind == RECORD_UPDATE && r->new_rowid != r->rowid)
		set(t, WRITTEN, n, value_int(r->new_rowid));
	for (size_t i = 0; i < l->values_n; i++)
		set(t, l->values[i].key ? BEFORE : WRITTEN, l->values[i].column,
		    l->values[i].value);
	for (uint32_t i = 0; l->before && i < n; i++)
		set(t, BEFORE, i, l->before[i]);
	while (r->old.p && reading & UNDO_READ_OLD && record_old_next(&old, r, &v))
		set(t, BEFORE, v.column, v.value);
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
	for (uint32_t i = 0; r->kind != RECORD_INSERT && i < t->conversion.plan.slots_n; i++) {
		const struct conversion_slot *slot = &t->conversion.plan.slots[i];
		if (r->kind == RECORD_UPDATE && !cell_at(t, WRITTEN, i)->known)
			continue;
		/* An update lacks the other cells from which a generated value is computed. */
		bool is_lost = slot->heir && r->kind == RECORD_UPDATE;
		uint32_t column = t->places[is_lost ? slot->heir : i];
		if (slot->format == FORMAT_DROPPED && !slot->discarded && i <= r->table->columns_n)
			note_dropped(t, slot->name);
		else if ((is_lost || cell_at(t, BEFORE, i)->unfit) && column != UNDO_NO_COLUMN)
			t->before[column].unfit = true;
	}
}

static void note_new_columns(struct undo_table *t, uint32_t logged_n)
{
	const struct undo_key logged = {t->places, logged_n, 0};

	for (uint32_t i = 0; i < t->declared_n; i++)
		t->columns[i].is_new |=
			t->columns[i].kind < UNDO_COLUMN_COMPUTED && !key_has(&logged, i);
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

static struct undo_cell known_value(const struct conversion_cell *cell)
{
	return (struct undo_cell){.known = cell->known, .value = cell->value};
}

/* With `fills`, the row before the change also gets the values of added columns. */
static int convert(struct undo_table *t, bool fills, uint32_t rowid_slot, struct err *e)
{
	struct undo_cell *const rows[SIDES] = {t->before, t->written};

	for (enum side side = 0; side < SIDES; side++) {
		memset(rows[side], 0, t->width * sizeof *rows[side]);
		if (t->width > t->declared_n)
			rows[side][t->declared_n] = known_value(cell_at(t, side, rowid_slot));
	}
	if (leader_conversion_run(&t->conversion, t->all->caller, t->all->namespace, t->cells,
				  SIDES, fills, e))
		return e->code;
	for (enum side side = 0; side < SIDES; side++)
		for (uint32_t i = 0; i < t->conversion.plan.slots_n; i++)
			if (t->places[i] != UNDO_NO_COLUMN)
				rows[side][t->places[i]] = known_value(cell_at(t, side, i));
	return 0;
}

int logged_rows_read(struct undo_table *t, const struct change_line *l, struct undo_walk walk,
		     unsigned reading, struct err *e)
{
	const struct record *r = l->record;
	uint32_t n = r->table->columns_n;
	bool original = reading & UNDO_READ_ORIGINAL, first = !t->places;

	if (find_conversion(t, r->table, walk, e))
		return e->code;
	if (t->changed && !keeps_identity(t, r->table))
		return err_set(
			e, ERR_REFUSED,
			"table %s has got another primary key or row order since, so its "
			"rows cannot be followed; 'drover restore --before' gives its earlier "
			"rows from a backup",
			t->name);
	if (original && first)
		limit_content(t, n + 1);
	if (fill_slots(t, l, reading, e) || convert(t, original && r->kind == RECORD_DELETE, n, e))
		return e->code;
	if (original)
		note_losses(t, r);
	if (original && r->kind == RECORD_DELETE)
		note_new_columns(t, n + 1);
	for (uint32_t i = 0; i < t->width; i++)
		t->after[i] = t->written[i].known ? t->written[i] : t->before[i];
	return buf_ok(&t->dropped) ? 0 : no_memory(e);
}
