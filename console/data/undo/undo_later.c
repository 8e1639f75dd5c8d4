/* Follows the plan's rows through the transactions that came later.
 *
 * A row is followed under its current identity until it is deleted, so another row that gets the
 * same rowid is never taken for it.
 *
 * A conflict ends if the write that caused it is undone, so that several transactions can be undone
 * from the newest back. For that, a row has a set of obstacles, and is pending only without any:
 *
 *   an update of its cells     ends when the undo of that transaction writes them
 *   its deletion               … inserts a row with the same content, which is then followed
 *   an insert with its key,    … deletes that row
 *   or with that of its parent
 *
 * Any other obstacle is UNDO_FINAL. In doubt, a row is listed and left alone.
 */
#include "console/data/undo/undo.h"

#include "console/data/undo/logged_rows.h"

#include <xxhash.h>

#define OBSTACLES_MAX 16 /* after so many, the conflict is final */

struct later {
	struct undo *u;
	struct undo_table *t;
	const struct change_line *line;
	struct undo_walk walk;
	struct tx_position position;
	enum record_kind kind;
	uint64_t tag;
	uint64_t undoes; /* the tag of the transaction that this one undoes; or 0 */
	/* Of the row that is being changed: */
	char reason[256];
	uint64_t obstacles[OBSTACLES_MAX];
};

/* Combines a transaction's tag with a row's hash or a table's number, for an obstacle or a
 * claim. */
static uint64_t tagged(uint64_t tag, uint64_t subject)
{
	return XXH64(&subject, sizeof subject, tag);
}

/* Moves the row's other obstacles to c->obstacles. Returns whether it had this one. */
static bool remove_obstacle(struct later *c, struct undo_row *row, uint64_t obstacle)
{
	size_t before = row->obstacles.n, n = 0;

	if (before == sizeof c->obstacles)
		return false;
	for (struct rd r = rd_of(row->obstacles); rd_left(&r);) {
		memmove(&c->obstacles[n], rd_take(&r, sizeof obstacle).p, sizeof obstacle);
		n += c->obstacles[n] != obstacle;
	}
	row->obstacles = slice_of(c->obstacles, n * sizeof obstacle);
	return row->obstacles.n < before;
}

static void add_obstacle(struct later *c, struct undo_row *row, uint64_t obstacle)
{
	remove_obstacle(c, row, obstacle);
	if (row->obstacles.n < sizeof c->obstacles) {
		c->obstacles[row->obstacles.n / sizeof obstacle] = obstacle;
		row->obstacles.n += sizeof obstacle;
	}
	if (row->obstacles.n == sizeof c->obstacles)
		row->key = slice_str("");
}

static bool end_conflict(struct later *c, struct undo_row *row, uint64_t obstacle)
{
	if (row->state != UNDO_CONFLICT || !remove_obstacle(c, row, obstacle))
		return false;
	if (!row->obstacles.n)
		row->state = UNDO_PENDING;
	return true;
}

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

static int not_needed(struct later *c, struct undo_row *row, uint64_t obstacle, struct err *e)
{
	row->state = UNDO_NOT_NEEDED;
	add_obstacle(c, row, obstacle);
	int rc = undo_plan_claim(c->u->plan, UNDO_CLAIM_SETTLED, tagged(c->tag, c->t->number),
				 row->id, e);
	return rc ? rc : stop_following(c, row, e);
}

static int lose_key(struct later *c, enum undo_claim kind, struct undo_row *row, struct err *e)
{
	uint64_t rival = undo_key_hash(&c->t->identity, c->t->after);

	if (kind == UNDO_CLAIM_KEY)
		conflict(c, row, "has taken its key", "");
	else
		conflict(c, row, "has replaced the row that it refers to in ", c->t->name);
	add_obstacle(c, row, c->kind == RECORD_INSERT ? tagged(c->tag, rival) : UNDO_FINAL);
	int rc = undo_plan_claim(c->u->plan, UNDO_CLAIM_RIVAL, rival, row->id, e);
	return rc ? rc : undo_store(c->u, row, e);
}

/* A later write has given another row this key: puts the rows that claim it into conflict. */
static int take_key(struct later *c, enum undo_claim kind, const struct undo_key *key,
		    const struct undo_cell *cells, struct err *e)
{
	uint64_t hash = undo_key_hash(key, cells);
	struct undo_row row;
	int rc = 0;

	if (!key->n || !undo_key_is_complete(key, cells))
		return 0;
	while (!rc && (rc = undo_plan_take_claim(c->u->plan, kind, hash, &row, e)) == 1)
		rc = row.state < UNDO_DONE ? lose_key(c, kind, &row, e) : 0;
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
			 (t->new[i].known && t->columns[i].kind == UNDO_COLUMN_ORDINARY))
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
	if (!c->undoes || !end_conflict(c, row, c->undoes)) {
		add_obstacle(c, row, c->tag);
		conflict(c, row, "has changed ", column);
	}
	return undo_store(c->u, row, e);
}

static int take_update(struct later *c, struct undo_row *row, struct err *e)
{
	const struct undo_row found = *row;
	const struct undo_table *t = c->t;

	undo_cells_get(row->later, t->scratch, t->width);
	for (uint32_t i = 0; i < t->width; i++)
		if (t->written[i].known)
			t->scratch[i] = t->written[i];
	row->later = undo_encode(&c->u->later, t, t->scratch);
	/* A record also has the columns whose old value SQLite could not report. */
	for (uint32_t i = 0; !row->obstacles.n && i < t->width; i++)
		t->written[i].known &= !undo_cells_equal(&t->written[i], &t->new[i]);
	const char *column = find_overlap(c, row);
	row->key = undo_key_encode(&t->identity, t->after, &c->u->key);
	if (column)
		return overwrite(c, row, column, e);
	/* A write to other cells does not outdate a batch. */
	return buf_ok(&c->u->later) && slice_eq(row->key, found.key) &&
			       slice_eq(row->new, found.new)
		       ? undo_plan_store(c->u->plan, row, e)
		       : undo_store(c->u, row, e);
}

static int take_delete(struct later *c, struct undo_row *row, struct err *e)
{
	const struct undo_table *t = c->t;

	undo_cells_get(row->old, t->scratch, t->width);
	undo_cells_add(row->new, t->scratch, t->width);
	undo_cells_add(row->later, t->scratch, t->width);
	for (uint32_t i = 0; i < t->width; i++)
		if (t->before[i].known)
			t->scratch[i] = t->before[i];
	uint64_t obstacle = tagged(c->tag, undo_key_hash(&t->content, t->scratch));
	if (undo_plan_claim(c->u->plan, UNDO_CLAIM_DELETED, obstacle, row->id, e))
		return e->code;
	if (row->verb == UNDO_DELETE)
		return not_needed(c, row, obstacle, e);
	add_obstacle(c, row, obstacle);
	conflict(c, row, "has deleted or replaced it", "");
	return stop_following(c, row, e);
}

static int take_write(struct later *c, struct undo_row *row, struct err *e)
{
	struct undo_table *t = c->t;

	undo_plan_cells(row);
	int rc = c->kind == RECORD_DELETE ? take_delete(c, row, e) : take_update(c, row, e);
	if (rc || row->state != UNDO_CONFLICT || !t->referenced_n)
		return rc;
	/* This row can no longer be undone. If it took over another row's key, the undo must not
	 * restore that row's children, which would now refer to this one. */
	undo_cells_get(undo_encode(&c->u->old, t, t->new), t->new, t->width);
	return take_referenced_keys(c, t->new, t->new, e);
}

/* Handles an insert by another run of this undo. The row is matched by content, since it may have
 * got another rowid. If several are equal, any one will do. */
static int take_own_insert(struct later *c, struct err *e)
{
	uint64_t hash = undo_key_hash(&c->t->content, c->t->after);
	struct undo_row row;
	int rc;

	while ((rc = undo_plan_take_claim(c->u->plan, UNDO_CLAIM_CONTENT, hash, &row, e)) == 1)
		if (row.state < UNDO_DONE)
			return not_needed(c, &row, UNDO_FINAL, e);
	return rc;
}

/* The undo of another transaction has put a row back. */
static int take_restored(struct later *c, struct err *e)
{
	const struct undo_table *t = c->t;
	uint64_t obstacle = tagged(c->undoes, undo_key_hash(&t->content, t->after));
	struct undo_row row;
	int found = undo_plan_take_claim(c->u->plan, UNDO_CLAIM_DELETED, obstacle, &row, e);

	if (found != 1 || !end_conflict(c, &row, obstacle))
		return found < 0 ? found : 0;
	row.key = undo_key_encode(&t->identity, t->after, &c->u->key);
	return undo_store(c->u, &row, e);
}

/* Handles the deletion of a row that had taken a needed key. Its RIVAL claims end even if the
 * conflict stays, since another row may get this identity. */
static int free_keys(struct later *c, struct err *e)
{
	uint64_t rival = undo_key_hash(&c->t->identity, c->t->before);
	struct undo *u = c->u;
	struct undo_row row;
	int rc;

	while ((rc = undo_plan_take_claim(u->plan, UNDO_CLAIM_RIVAL, rival, &row, e)) == 1) {
		if (!end_conflict(c, &row, tagged(c->undoes, rival)))
			continue;
		undo_plan_cells(&row);
		if (undo_add_claims(u, &row, e) || undo_store(u, &row, e) ||
		    undo_plan_claim(u->plan, UNDO_CLAIM_FREED, tagged(c->tag, c->t->number), row.id,
				    e))
			return e->code;
	}
	return rc;
}

/* A later transaction has itself been undone. Rows of this table that it had made UNDO_NOT_NEEDED,
 * or whose keys it had freed, are now in conflict. */
static int take_reversal(struct later *c, struct err *e)
{
	uint64_t hash = tagged(c->undoes, c->t->number);
	struct undo *u = c->u;
	struct undo_row row;
	int rc = 0;

	while (!rc &&
	       (rc = undo_plan_take_claim(u->plan, UNDO_CLAIM_SETTLED, hash, &row, e)) == 1) {
		conflict(c, &row, "has reversed the write that undid it", "");
		rc = undo_store(u, &row, e);
	}
	while (!rc && (rc = undo_plan_take_claim(u->plan, UNDO_CLAIM_FREED, hash, &row, e)) == 1) {
		bool is_open = row.state < UNDO_DONE;
		add_obstacle(c, &row, UNDO_FINAL);
		conflict(c, &row, "has taken a key again in ", c->t->name);
		rc = is_open ? undo_store(u, &row, e) : 0;
	}
	return rc;
}

static int take_row(struct later *c, struct err *e)
{
	struct undo *u = c->u;
	struct undo_table *t = c->t;
	bool is_own = c->undoes && c->undoes == undo_tag(u->position);
	struct undo_row row;
	int rc = 0;

	if (c->undoes && !is_own && take_reversal(c, e))
		return e->code;
	if (t->changed && c->kind != RECORD_INSERT)
		rc = undo_plan_find(u->plan, t, undo_key_encode(&t->identity, t->before, &u->key),
				    &row, e);
	/* Few later rows matter beyond their keys, and a conversion takes a round trip. */
	if ((rc == 1 || (!rc && c->undoes)) && t->conversion.plan.steps_n &&
	    logged_rows_read(t, c->line, c->walk, UNDO_READ_OLD | UNDO_READ_VALUES, e))
		return e->code;
	if (rc == 1)
		rc = is_own ? not_needed(c, &row, UNDO_FINAL, e) : take_write(c, &row, e);
	else if (c->undoes && c->kind == RECORD_INSERT)
		rc = is_own ? take_own_insert(c, e) : take_restored(c, e);
	if (!rc && c->kind == RECORD_DELETE)
		rc = free_keys(c, e);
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

static int take_change(void *ctx, const struct change_line *l, struct err *e)
{
	struct undo *u = ctx;

	if (!l->record || l->record->kind == RECORD_SEQUENCE || l->client == u->client ||
	    !is_later(u, l))
		return 0;
	struct later c = {.u = u,
			  .line = l,
			  .walk = undo_walk_of(u, l, l->table),
			  .position = undo_position_of(l),
			  .kind = l->record->kind};
	const struct undo_walk now = undo_walk_end(c.walk);
	c.t = undo_tables_find(&u->tables, now.table);
	/* add_table() has verified that a changed table was not dropped or emptied since. So if
	 * now.loss is set, this change is to another table that had the same name. */
	if (!c.t || !c.t->exists || (now.loss && c.t->changed))
		return 0;
	c.tag = undo_tag(c.position);
	if (l->client >> UNDO_CLIENT_SHIFT == UNDO_CLIENT)
		c.undoes = l->sequence >> UNDO_TAG_SHIFT;
	return logged_rows_read(c.t, l, c.walk, UNDO_READ_OLD, e) ? e->code : take_row(&c, e);
}

int undo_read_later(struct undo *u, uint64_t seq, struct err *e)
{
	uint64_t first = u->next_seq;

	if (seq < first)
		return 0;
	u->next_seq = seq + 1;
	return undo_read_log(u, first, seq, take_change, u, e);
}
