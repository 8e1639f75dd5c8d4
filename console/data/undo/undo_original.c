/* Reads the transaction that is to be undone into the plan. */
#include "console/data/undo/undo.h"

#include "common/proto/own_tables.h"
#include "common/proto/user_shard.h"
#include "console/data/undo/logged_rows.h"
#include "console/data/undo/old_rows.h"

#include <inttypes.h>

/* --- finding it --- */

struct candidates {
	struct undo *u;
	uint64_t n;
	struct tx_position first;
};

static int note_candidate(void *ctx, const struct change_line *l, struct err *e)
{
	struct candidates *c = ctx;
	struct undo *u = c->u;

	(void)e;
	if (l->tx == u->end.tx || (u->position.tx && l->tx != u->position.tx))
		return 0;
	if (c->n++ == 0)
		c->first = undo_position_of(l);
	u->end = (struct tx_position){l->entry->index + (l->parts - l->part), l->tx};
	u->time_us = l->hlc_us;
	slice_copy(l->user, u->user, sizeof u->user);
	return 0;
}

static int find_transaction(struct undo *u, struct err *e)
{
	struct candidates c = {.u = u};

	if (undo_read_log(u, u->position.seq, u->position.seq, note_candidate, &c, e))
		return e->code;
	if (c.n == 0)
		return err_set(e, ERR_REFUSED,
			       "%s has no transaction at %s; 'drover search wal' finds a "
			       "transaction's position and database",
			       u->namespace, tx_position_text(u->position).text);
	if (c.n > 1)
		return err_set(e, ERR_REFUSED,
			       "entry %" PRIu64 " has %" PRIu64
			       " transactions; name one from %s to %s, as 'drover search wal' does",
			       u->position.seq, c.n, tx_position_text(c.first).text,
			       tx_position_text(u->end).text);
	u->position = c.first;
	return 0;
}

/* --- its changes --- */

struct original {
	struct undo *u;
	struct old_rows backup;
	/* Some row has no old values. A row's first change then has to yield the whole old row, so
	 * partial ones are not used. */
	bool lacks_values;
};

/* For a per-user table, `notes` names notes@alice too. */
static bool is_named(struct slice table, const char *name)
{
	size_t owner = user_shard_owner(table).n;

	return slice_is(table, name) ||
	       (owner && slice_is(slice_of(table.p, table.n - owner - 1), name));
}

/* A table may be named as it was called then, or as it is now. */
static bool is_selected(const struct undo *u, const struct change_line *l, struct slice table)
{
	size_t at = 0;

	for (const char *name; (name = cli_next(u->cli, "table", &at));)
		if (is_named(table, name) ||
		    is_named(undo_walk_end(undo_walk_of(u, l, table)).table, name))
			return true;
	return !cli_given(u->cli, "table") &&
	       !own_table_is(table, OWN_MERGE_STATE | OWN_MIGRATION | OWN_SQLITE);
}

static int refuse_loss(struct undo *u, const struct undo_event *v, struct err *e)
{
	u->alters = true;
	return err_set(e, ERR_REFUSED, "table %.*s was %s since, at %s", (int)v->event.table.n,
		       (const char *)v->event.table.p,
		       v->event.kind == TABLE_EMPTIED ? "truncated"
		       : v->event.kind == TABLE_REWRITTEN
			       ? "altered in a way that the log does not describe"
			       : "dropped or rebuilt",
		       tx_position_text(v->position).text);
}

static int add_table(struct undo *u, const struct change_line *l, struct slice name,
		     struct undo_table **ret_table, struct err *e)
{
	const struct undo_walk now = undo_walk_end(undo_walk_of(u, l, name));

	if (now.loss)
		return refuse_loss(u, now.loss, e);
	if (undo_tables_add(&u->tables, now.table, ret_table, e))
		return e->code;
	struct undo_table *t = *ret_table;
	if (!t->exists)
		return err_set(e, ERR_REFUSED,
			       "table %s was dropped or renamed since; run the undo again if that "
			       "has just happened, or else take its earlier rows from a backup "
			       "with 'drover restore --before'",
			       t->name);
	if (t->is_shadow)
		return err_set(e, ERR_REFUSED,
			       "it has changed %s, a part of a full-text or R-tree table; undo its "
			       "other tables with --table, and then rebuild that one",
			       t->name);
	return t->logged_name ? 0 : undo_table_set_logged_name(t, name, e);
}

/* Notes schema changes. A table that is rebuilt is dropped too, and another is renamed to it. */
static int take_statement(void *ctx, const struct change_line *l, struct err *e)
{
	struct undo *u = ctx;
	struct logged_sql s;

	(void)e;
	if (l->tx != u->position.tx || l->record)
		return 0;
	logged_sql_read(l->sql, &s);
	if (s.verb == VERB_TRUNCATE || !is_selected(u, l, slice_str(s.table)))
		return 0;
	if (s.verb == VERB_DROP_TABLE) {
		buf_append(&u->dropped, s.table, strlen(s.table) + 1);
		return 0;
	}
	size_t n = strlen(s.new_name) + 1;
	if (s.verb == VERB_RENAME_TABLE && u->dropped.len >= n &&
	    memcmp(u->dropped.data + u->dropped.len - n, s.new_name, n) == 0)
		buf_cut(&u->dropped, u->dropped.len - n);
	u->alters = true;
	return 0;
}

/* Returns the selected table whose rows the change concerns; empty: none. */
static struct slice table_of(const struct undo *u, const struct change_line *l,
			     struct logged_sql *space)
{
	struct slice name = l->table;

	if (l->tx != u->position.tx || (l->record && l->record->kind == RECORD_SEQUENCE))
		return slice_str("");
	if (!l->record) {
		logged_sql_read(l->sql, space);
		name = slice_str(space->verb == VERB_TRUNCATE ? space->table : "");
	}
	return is_selected(u, l, name) ? name : slice_str("");
}

/* Checks that a change's table can be undone, and notes missing old values. This runs before the
 * backup is downloaded, which may take long. */
static int check_change(void *ctx, const struct change_line *l, struct err *e)
{
	struct original *o = ctx;
	struct logged_sql statement;
	struct slice name = table_of(o->u, l, &statement);
	struct undo_table *t;

	if (!name.n)
		return 0;
	o->lacks_values |=
		l->record && l->record->kind != RECORD_INSERT && !l->before && !l->record->old.p;
	return add_table(o->u, l, name, &t, e);
}

/* Reads the change into the table's cells, and finds what the plan has of its row. */
static int find_row(struct original *o, struct change_line l, struct undo_row *row, struct err *e)
{
	const unsigned reading =
		UNDO_READ_ORIGINAL | UNDO_READ_VALUES | (o->lacks_values ? 0 : UNDO_READ_OLD);
	const struct undo_walk walk = undo_walk_of(o->u, &l, l.table);
	struct undo_table *t = row->table;
	int found = logged_rows_read(t, &l, walk, reading, e);

	if (found || l.record->kind == RECORD_INSERT)
		return found;
	found = undo_plan_find(o->u->plan, t, undo_key_encode(&t->identity, t->before, &o->u->key),
			       row, e);
	if (found)
		return found < 0 ? found : 0;
	row->verb = UNDO_UPDATE;
	if (l.before || !o->lacks_values)
		return 0;
	return old_rows_complete(&o->backup, &l, e) ? e->code
						    : logged_rows_read(t, &l, walk, reading, e);
}

/* Adds a change to what the transaction has done to the row so far. */
static int take_row(void *ctx, const struct change_line *l, struct err *e)
{
	struct original *o = ctx;
	struct undo *u = o->u;
	struct undo_row row = {.verb = UNDO_DELETE};
	bool deletes = l->record->kind == RECORD_DELETE;
	char reason[LOGGED_NAME_BYTES];

	if (add_table(u, l, l->table, &row.table, e) || find_row(o, *l, &row, e))
		return e->code;
	if (deletes && row.verb == UNDO_DELETE)
		return undo_plan_remove(u->plan, row.id, e);

	const struct undo_table *t = row.table;
	undo_plan_cells(&row);
	for (uint32_t i = 0; i < t->width; i++) {
		if (row.verb != UNDO_DELETE && !t->old[i].known)
			t->old[i] = t->before[i];
		/* A value that the transaction itself has written need not fit. */
		if (row.verb != UNDO_DELETE && t->before[i].unfit && !t->new[i].known) {
			snprintf(reason, sizeof reason,
				 "the old value of %s does not fit its current definition",
				 t->columns[i].name);
			row.reason = slice_str(reason);
		}
		if (t->written[i].known)
			t->new[i] = t->written[i];
	}
	row.verb = deletes ? UNDO_INSERT : row.verb;
	row.old = undo_encode(&u->old, t, t->old);
	row.new = deletes ? slice_str("") : undo_encode(&u->new, t, t->new);
	row.key = deletes ? slice_str("") : undo_key_encode(&t->identity, t->after, &u->key);
	return undo_store(u, &row, e);
}

static int take_change(void *ctx, const struct change_line *l, struct err *e)
{
	struct original *o = ctx;
	struct logged_sql statement;

	if (!table_of(o->u, l, &statement).n)
		return 0;
	return l->record ? take_row(o, l, e)
			 : old_rows_each(&o->backup, l, statement.table, take_row, o, e);
}

static bool has_changed(const struct undo *u, const char *name)
{
	for (uint32_t i = 0; i < u->tables.n; i++) {
		const struct undo_table *t = u->tables.all[i];
		if (t->changed && (is_named(slice_str(t->name), name) ||
				   is_named(slice_str(t->logged_name), name)))
			return true;
	}
	return false;
}

static int check_selection(const struct undo *u, struct err *e)
{
	size_t at = 0;

	for (const char *name; (name = cli_next(u->cli, "table", &at));) {
		if (!has_changed(u, name))
			return err_set(e, ERR_REFUSED,
				       "it has changed no table '%s'; a dry run without --table "
				       "lists their names",
				       name);
	}
	return u->tables.n ? 0 : err_set(e, ERR_REFUSED, "it has changed no rows");
}

static int refuse_schema_change(struct undo *u, struct err *e)
{
	struct slice parent = user_shard_parent(slice_str(u->namespace));

	for (size_t at = 0; at < u->dropped.len;) {
		struct slice name = slice_str((const char *)u->dropped.data + at);
		struct undo_table *t;
		/* Just before this entry, the table was gone already. */
		if (user_shard_number(u->namespace) && slice_ends(name, "@")) {
			buf_clear(&u->dropped);
			u->alters = false;
			return err_set(e, ERR_REFUSED,
				       "it only follows a DROP TABLE in %.*s; give the position of "
				       "that one, from 'drover search wal drop'",
				       (int)parent.n, (const char *)parent.p);
		}
		if (undo_tables_add(&u->tables, name, &t, e))
			return e->code;
		u->recreated |= t->exists;
		at += name.n + 1;
	}
	return err_set(e, ERR_REFUSED, "it has changed the schema");
}

int undo_read_original(struct undo *u, uint64_t latest, struct err *e)
{
	struct original o = {.u = u, .backup.u = u};

	if (find_transaction(u, e) ||
	    undo_read_log(u, u->position.seq, u->end.seq, take_statement, u, e))
		return e->code;
	if (u->alters || u->dropped.len)
		return refuse_schema_change(u, e);
	u->history_seq = u->position.seq;
	u->next_seq = u->end.seq;
	if (undo_read_log(u, u->position.seq, latest, NULL, NULL, e) ||
	    undo_read_log(u, u->position.seq, u->end.seq, check_change, &o, e) ||
	    check_selection(u, e))
		return e->code;
	int rc = undo_read_log(u, u->position.seq, u->end.seq, take_change, &o, e);
	old_rows_done(&o.backup);
	return rc;
}

/* --- completing the plan --- */

static int claim(struct undo *u, const struct undo_row *row, enum undo_claim kind,
		 const struct undo_key *key, const struct undo_cell *cells, struct err *e)
{
	if (!key->n || (kind != UNDO_CLAIM_CONTENT && !undo_key_is_complete(key, cells)))
		return 0;
	return undo_plan_claim(u->plan, kind, undo_key_hash(key, cells), row->id, e);
}

int undo_add_claims(struct undo *u, const struct undo_row *row, struct err *e)
{
	const struct undo_table *t = row->table;
	const struct undo_cell *changed = row->verb == UNDO_INSERT ? t->old : t->new;
	enum undo_claim holds = row->verb == UNDO_UPDATE ? UNDO_CLAIM_MOVED : UNDO_CLAIM_HELD;
	int rc = 0;

	for (uint32_t i = 0; i < t->width; i++)
		t->scratch[i] = t->new[i].known ? t->new[i] : t->old[i];
	if (row->verb == UNDO_INSERT)
		rc = claim(u, row, UNDO_CLAIM_CONTENT, &t->content, t->old, e);
	if (!rc && undo_key_overlaps(&t->primary, changed))
		rc = claim(u, row, UNDO_CLAIM_KEY, &t->primary, t->old, e);
	for (uint32_t i = 0; i < t->foreign_n && !rc; i++)
		if (undo_key_overlaps(&t->foreign[i], changed))
			rc = claim(u, row, UNDO_CLAIM_PARENT, &t->foreign[i], t->old, e);
	for (uint32_t i = 0; i < t->referenced_n && !rc; i++)
		if (undo_key_overlaps(&t->referenced[i], changed) &&
		    !(rc = claim(u, row, holds, &t->referenced[i], t->old, e)))
			rc = claim(u, row, holds, &t->referenced[i], t->scratch, e);
	return rc;
}

/* Leaves an update only the cells that have to be written. */
static int complete_row(struct undo *u, struct undo_row *row, struct err *e)
{
	struct undo_table *t = row->table;
	bool trimmed = false;

	undo_plan_cells(row);
	for (uint32_t i = 0; row->verb == UNDO_UPDATE && i < t->width; i++) {
		if (t->new[i].known && (t->columns[i].kind == UNDO_COLUMN_COMPUTED ||
					value_eq(&t->old[i].value, &t->new[i].value))) {
			t->new[i].known = false;
			trimmed = true;
		}
	}
	if (trimmed) {
		row->new = undo_encode(&u->new, t, t->new);
		if (undo_store(u, row, e))
			return e->code;
	}
	return row->verb == UNDO_UPDATE && !row->new.n ? undo_plan_remove(u->plan, row->id, e)
						       : undo_add_claims(u, row, e);
}

/* A row that has replaced another with the same key must not go unless that one comes back. So the
 * two become an update of every cell. */
static int join_replaced(struct undo *u, struct undo_row *row, const struct undo_row *replaced,
			 struct err *e)
{
	struct undo_table *t = row->table;

	row->verb = UNDO_UPDATE;
	row->old = replaced->old;
	row->reason = replaced->reason;
	undo_plan_cells(row);
	memset(t->written, 0, t->width * sizeof *t->written);
	bool differs = false;
	for (uint32_t i = 0; i < t->content.n; i++) {
		uint32_t column = t->content.columns[i];
		t->written[column] =
			(struct undo_cell){.known = true, .value = t->new[column].value};
		differs |= !undo_cells_equal(&t->old[column], &t->new[column]);
	}
	row->new = undo_encode(&u->old, t, t->written);
	if (undo_plan_remove(u->plan, replaced->id, e))
		return e->code;
	return differs ? undo_store(u, row, e) : undo_plan_remove(u->plan, row->id, e);
}

static int complete_inserted(struct undo *u, struct undo_row *row, struct err *e)
{
	struct undo_table *t = row->table;
	struct undo_row other;

	/* These are copies, since reading the other row invalidates this one. */
	undo_plan_cells(row);
	row->new = undo_encode(&u->new, t, t->new);
	row->key = undo_key_encode(&t->identity, t->new, &u->key);
	uint64_t hash = undo_key_hash(&t->primary, t->new);
	int rc = undo_plan_take_claim(u->plan, UNDO_CLAIM_KEY, hash, &other, e);
	if (rc == 1 && other.verb == UNDO_INSERT)
		rc = join_replaced(u, row, &other, e);
	else if (rc == 1)
		rc = undo_plan_claim(u->plan, UNDO_CLAIM_KEY, hash, other.id, e);
	undo_plan_cells(row);
	return rc ? rc : undo_add_claims(u, row, e);
}

/* Its old values cannot be written, whatever happens later. */
static int leave_alone(struct undo *u, struct undo_row *row, struct err *e)
{
	static const uint64_t final = UNDO_FINAL;

	row->state = UNDO_CONFLICT;
	row->obstacles = slice_of(&final, sizeof final);
	return undo_store(u, row, e);
}

int undo_complete_original(struct undo *u, struct err *e)
{
	struct undo_row row = {0};
	int rc = 0;

	while (!rc && (rc = undo_plan_next(u->plan, UNDO_OPEN_STATES, &row, e)) == 1)
		rc = row.verb == UNDO_DELETE ? 0 : complete_row(u, &row, e);
	for (row.id = 0; !rc && (rc = undo_plan_next(u->plan, UNDO_OPEN_STATES, &row, e)) == 1;)
		rc = row.verb == UNDO_DELETE ? complete_inserted(u, &row, e) : 0;
	for (row.id = 0; !rc && (rc = undo_plan_next(u->plan, UNDO_OPEN_STATES, &row, e)) == 1;)
		rc = row.reason.n ? leave_alone(u, &row, e) : 0;
	/* Refuses a transaction that moved a referenced key from one row to another. Undoing only
	 * part of it would give rows the wrong parent without violating any constraint. */
	if (!rc && (rc = undo_plan_find_passed_key(u->plan, &row, e)) == 1)
		return err_set(
			e, ERR_REFUSED,
			"it has passed keys from one row of %s to another, and rows refer to "
			"them; reverse that with an UPDATE, or use 'drover restore --before'",
			row.table->name);
	return rc;
}
