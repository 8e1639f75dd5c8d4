/* Follows the plan's rows through the transactions that came later.
 *
 * A row is followed under its current identity until it is deleted, so another row that gets the
 * same rowid is never taken for it.
 *
 * A conflict with an update ends if that update is undone, so that several transactions can be
 * undone from the newest back. For that, `writers` has the tags of the updates that are in effect.
 */
#include "console/undo/undo.h"

#include "common/sql_change.h"

#define WRITERS_MAX 16 /* after so many, the conflict is final */

struct later {
	struct undo *u;
	struct undo_table *t;
	struct tx_position position;
	enum record_kind kind;
	uint64_t undoes; /* the tag of the transaction that this one undoes; or 0 */
	char reason[256];
};

static void conflict(struct later *c, struct undo_row *row, const char *what, const char *name)
{
	snprintf(c->reason, sizeof c->reason, "%s %s%s", tx_position_text(c->position).text, what,
		 name);
	if (row->state != UNDO_CONFLICT)
		row->reason = slice_str(c->reason);
	row->state = UNDO_CONFLICT;
}

static int stop_following(struct later *c, struct undo_row *row, struct err *e)
{
	row->key = slice_str("");
	return undo_store(c->u, row, e);
}

static int not_needed(struct later *c, struct undo_row *row, struct err *e)
{
	row->state = UNDO_NOT_NEEDED;
	return stop_following(c, row, e);
}

/* Another row has got this key. */
static int take_key(struct later *c, enum undo_claim kind, const struct undo_key *key,
		    const struct undo_cell *cells, struct err *e)
{
	uint64_t hash = undo_key_hash(key, cells);
	struct undo_row row;
	int rc = 0;

	if (!key->n || !undo_key_is_complete(key, cells))
		return 0;
	while (!rc && (rc = undo_plan_take_claim(c->u->plan, kind, hash, &row, e)) == 1) {
		bool is_open = row.state < UNDO_DONE;
		if (kind == UNDO_CLAIM_KEY)
			conflict(c, &row, "has taken its key", "");
		else
			conflict(c, &row, "has replaced the row that it refers to in ", c->t->name);
		rc = is_open ? stop_following(c, &row, e) : 0;
	}
	return rc;
}

static int take_referenced_keys(struct later *c, const struct undo_cell *written,
				const struct undo_cell *cells, struct err *e)
{
	const struct undo_table *t = c->t;
	int rc = 0;

	for (uint32_t i = 0; i < t->referenced_n && !rc; i++)
		if (undo_key_overlaps(&t->referenced[i], written))
			rc = take_key(c, UNDO_CLAIM_PARENT, &t->referenced[i], cells, e);
	return rc;
}

/* Returns a column that both transactions have written, or NULL. A timestamp that the table sets by
 * itself counts only if there is nothing else to undo; otherwise the later one stays. */
static const char *find_overlap(struct later *c, struct undo_row *row)
{
	const struct undo_table *t = c->t;
	const char *timestamp = NULL;
	bool remains = false;

	for (uint32_t i = 0; i < t->width; i++) {
		if (!t->written[i].known)
			remains |= t->new[i].known;
		else if (row->verb == UNDO_DELETE ||
			 (t->new[i].known && t->columns[i].kind == UNDO_COLUMN_PLAIN))
			return t->columns[i].name;
		else if (t->new[i].known)
			timestamp = t->columns[i].name;
	}
	if (!timestamp || !remains)
		return timestamp;
	for (uint32_t i = 0; i < t->width; i++)
		t->new[i].known &= !t->written[i].known;
	row->new = undo_encode(&c->u->new, t, t->new);
	return NULL;
}

static int overwrite(struct later *c, struct undo_row *row, const char *column, struct err *e)
{
	uint64_t writers[WRITERS_MAX], own = undo_tag(c->position);
	size_t n = 0;
	bool reverts = false;

	for (struct rd r = rd_of(row->writers); rd_left(&r);) {
		memcpy(&writers[n], rd_take(&r, sizeof own).p, sizeof own);
		reverts |= writers[n] == c->undoes;
		n += writers[n] != c->undoes && writers[n] != own;
	}
	if (!reverts) {
		writers[n++] = own;
		conflict(c, row, "has changed ", column);
	}
	if (n == 0)
		row->state = UNDO_PENDING;
	row->writers = slice_of(writers, n * sizeof own);
	return n == WRITERS_MAX ? stop_following(c, row, e) : undo_store(c->u, row, e);
}

static int take_update(struct later *c, struct undo_row *row, struct err *e)
{
	const struct undo_row found = *row;
	const struct undo_table *t = c->t;

	/* A record also has the columns whose old value SQLite could not report. */
	for (uint32_t i = 0; !row->writers.n && i < t->width; i++)
		t->written[i].known &= !undo_cells_equal(&t->written[i], &t->new[i]);
	const char *column = find_overlap(c, row);
	row->key = undo_key_encode(&t->identity, t->after, &c->u->key);
	if (column)
		return overwrite(c, row, column, e);
	return slice_eq(row->key, found.key) && slice_eq(row->new, found.new)
		       ? 0
		       : undo_store(c->u, row, e);
}

static int take_delete(struct later *c, struct undo_row *row, struct err *e)
{
	if (row->verb == UNDO_DELETE)
		return not_needed(c, row, e);
	conflict(c, row, "has deleted it", "");
	return stop_following(c, row, e);
}

static int take_write(struct later *c, struct undo_row *row, struct err *e)
{
	struct undo_table *t = c->t;

	undo_plan_cells(row);
	int rc = c->kind == RECORD_DELETE ? take_delete(c, row, e) : take_update(c, row, e);
	if (rc || row->state != UNDO_CONFLICT || !t->referenced_n)
		return rc;
	/* If the row has replaced another one, it must not get the children of that one. */
	undo_cells_get(undo_encode(&c->u->old, t, t->new), t->new, t->width);
	return take_referenced_keys(c, t->new, t->new, e);
}

/* The row may have got another rowid. If several are equal, any one will do. */
static int take_own_insert(struct later *c, struct err *e)
{
	uint64_t hash = undo_key_hash(&c->t->content, c->t->after);
	struct undo_row row;
	int rc;

	while ((rc = undo_plan_take_claim(c->u->plan, UNDO_CLAIM_CONTENT, hash, &row, e)) == 1)
		if (row.state < UNDO_DONE)
			return not_needed(c, &row, e);
	return rc;
}

static int take_row(struct later *c, struct err *e)
{
	struct undo *u = c->u;
	struct undo_table *t = c->t;
	bool is_own = c->undoes && c->undoes == undo_tag(u->position);
	struct undo_row row;
	int rc = 0;

	if (t->changed && c->kind != RECORD_INSERT)
		rc = undo_plan_find(u->plan, t, undo_key_encode(&t->identity, t->before, &u->key),
				    &row, e);
	if (rc == 1)
		rc = is_own ? not_needed(c, &row, e) : take_write(c, &row, e);
	else if (is_own && c->kind == RECORD_INSERT)
		rc = take_own_insert(c, e);
	if (rc || c->undoes) /* an undo only gives a key back to the row that had it */
		return rc;
	if (undo_key_overlaps(&t->primary, t->written))
		rc = take_key(c, UNDO_CLAIM_KEY, &t->primary, t->after, e);
	return rc ? rc : take_referenced_keys(c, t->written, t->after, e);
}

static bool is_later(const struct undo *u, const struct change_line *l)
{
	return l->entry->index > u->end.seq || l->tx > u->end.tx;
}

static int check_statement(void *ctx, const struct change_line *l, struct err *e)
{
	struct undo *u = ctx;
	struct sql_change c;

	if (l->record || !is_later(u, l))
		return 0;
	sql_change_of(l->sql, &c);
	const struct undo_table *t = undo_tables_find(&u->tables, slice_str(c.table));
	if (!t || !t->changed || c.kind == SQL_CHANGE_OBJECT || c.kind == SQL_CHANGE_CREATE)
		return 0;
	u->alters = true;
	return err_set(e, ERR_REFUSED, "table %s was %s since, at %s", t->name,
		       c.kind == SQL_CHANGE_TRUNCATE ? "truncated" : "altered",
		       tx_position_text(undo_position_of(l)).text);
}

static int take_change(void *ctx, const struct change_line *l, struct err *e)
{
	struct undo *u = ctx;

	if (!l->record)
		return check_statement(u, l, e);
	struct later c = {.u = u,
			  .t = undo_tables_find(&u->tables, l->table),
			  .position = undo_position_of(l),
			  .kind = l->record->kind};
	if (!c.t || c.kind == RECORD_SEQUENCE || l->client == u->client || !is_later(u, l))
		return 0;
	if (l->client >> UNDO_CLIENT_SHIFT == UNDO_CLIENT)
		c.undoes = l->sequence >> UNDO_TAG_SHIFT;
	return undo_table_read(c.t, l, e) ? e->code : take_row(&c, e);
}

int undo_check_later(struct undo *u, uint64_t seq, struct err *e)
{
	return undo_read_log(u, u->end.seq, seq, check_statement, u, e);
}

int undo_read_later(struct undo *u, uint64_t seq, struct err *e)
{
	uint64_t first = u->next_seq;

	if (seq < first)
		return 0;
	u->next_seq = seq + 1;
	return undo_read_log(u, first, seq, take_change, u, e);
}
