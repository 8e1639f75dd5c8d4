#include "agent/store/transaction/duplicates.h"

#include "agent/store/footprint/duplicate_forms.h"
#include "agent/store/functions/functions.h"
#include "agent/store/functions/warned.h"

static void keep_keys(const struct duplicates *d, uint64_t table)
{
	if (d->run->step)
		write_set_table(d->set, WRITE_SET_KEEPS_KEYS, table);
}

/* Locks a duplicate. Once half of the lock limit is used, it protects all keys of the table
 * instead, so that the other half remains for changed rows. */
static void add_lock(const struct duplicates *d, enum write_set_kind kind, uint64_t table,
		     uint64_t name)
{
	const struct locks *l = &d->run->ns->transactions.locks;

	if (l->n + d->set->n < l->rows_max / 2)
		write_set_add(d->set, kind, table, name);
	else
		keep_keys(d, table);
}

static bool has_inserted(const struct write_set *set, uint64_t row)
{
	for (size_t i = 0; i < set->n; i++)
		if (set->items[i].name == row && set->items[i].kind == WRITE_SET_NEW_ROW)
			return true;
	return false;
}

/* Whether the request has inserted the row itself, and records it with another rowid (reserve.h).
 */
static bool is_shifted(const struct namespace *ns, const char *table, sqlite3_value *rowid)
{
	const struct schema_table *t = schema_table_in_use(&ns->schema, table);
	const struct relations *r = t ? t->relations : NULL;

	return r && ns->capture.shifts && r->shift_request == ns->capture.shifts &&
	       sqlite3_value_int64(rowid) >= r->shift_from;
}

/* my_duplicate() */
static bool on_duplicate(void *ctx, const char *table_name, bool whole_row, sqlite3_value **key,
			 int key_n)
{
	struct duplicates *d = ctx;
	struct namespace *ns = d->run->ns;
	uint64_t table = table_hash(table_name), row = table;

	for (int i = 0; i < key_n; i++) {
		struct value v = value_of_sqlite(key[i]);
		row = relations_hash_value(&v, row);
	}
	d->found = true;
	/* An upsert that has failed was about to update the row. */
	enum write_set_kind kind = !whole_row				  ? WRITE_SET_PARENT
				   : d->redo && d->st->footprint->upserts ? WRITE_SET_LOCKS_ROW
									  : WRITE_SET_SHARES_ROW;
	if (!is_shifted(ns, table_name, key[0]) && !(d->stops && has_inserted(d->redo, row)))
		add_lock(d, kind, table, whole_row ? row : write_set_keys_of_row(row));
	return !d->stops;
}

static void bind_params(sqlite3_stmt *stmt, struct rd params)
{
	for (int i = 1; i <= sqlite3_bind_parameter_count(stmt); i++) {
		struct value v = value_get(&params);
		connection_bind(stmt, i, &v);
	}
}

int duplicates_execute(struct duplicates *d, run_step *execute, struct err *e)
{
	struct statement *st = d->st;
	struct footprint *f = st->footprint;
	sqlite3_stmt *own = st->stmt;

	if (f->ignores && st->inserts && !f->reporting)
		f->reporting =
			duplicates_prepare_insert(&d->run->ns->schema, st, DUPLICATES_SAME_EFFECT);
	d->reports = f->reporting != NULL;
	if (d->reports) {
		bind_params(f->reporting, d->params);
		st->stmt = f->reporting;
	}
	functions_watch_duplicates(on_duplicate, d);
	int code = execute(d->run, st, e);
	functions_watch_duplicates(NULL, NULL);
	st->stmt = own;
	if (d->reports) {
		sqlite3_reset(f->reporting);
		sqlite3_clear_bindings(f->reporting);
	}
	return code;
}

/* Runs another form of the statement, notes its changes in *ret_set and undoes them. ERR_SQL: it
 * has failed, or there is no such form. */
static int redo(struct duplicates *d, sqlite3_stmt *take_stmt, struct write_set *ret_set,
		struct err *e)
{
	struct run *run = d->run;
	struct capture *k = &run->ns->capture;
	int64_t last_rowid = sqlite3_last_insert_rowid(run->c->db);
	struct err undoing;

	if (!take_stmt)
		return ERR_SQL;
	sqlite3_reset(d->st->stmt);
	int code = run_flush_virtual(run, e);
	if (!code)
		code = namespace_run(run->ns, SQL_PROBE, e);
	if (code) {
		sqlite3_finalize(take_stmt);
		return code;
	}
	bind_params(take_stmt, d->params);
	d->redo = k->write_set = ret_set;
	warned_mute(true);
	functions_watch_duplicates(on_duplicate, d);
	code = run_step_all(run, take_stmt, CAPTURE_NAMES, e);
	functions_watch_duplicates(NULL, NULL);
	warned_mute(false);
	k->write_set = d->set;
	sqlite3_finalize(take_stmt);
	int lost =
		namespace_undo(run->ns, SQL_PROBE_ROLLBACK_TO, SQL_PROBE_RELEASE, false, &undoing);
	sqlite3_set_last_insert_rowid(run->c->db, last_rowid);
	if (!lost || (code && code != ERR_SQL))
		return code;
	*e = undoing;
	return lost;
}

static bool is_unique(int constraint)
{
	return constraint == SQLITE_CONSTRAINT_UNIQUE ||
	       constraint == SQLITE_CONSTRAINT_PRIMARYKEY || constraint == SQLITE_CONSTRAINT_ROWID;
}

static int find_for_insert(struct duplicates *d, int constraint, struct err *e)
{
	struct schema *s = &d->run->ns->schema;
	const struct footprint *f = d->st->footprint;
	uint64_t table = table_hash(d->st->inserts);
	struct write_set changes = {0};
	int code = 0;

	if (is_unique(constraint) || constraint == SQLITE_CONSTRAINT_FOREIGNKEY) {
		/* Stop at the first duplicate, unless the statement can pass duplicates or keep
		 * rows after an error. */
		d->stops = !f->ignores && !f->upserts && !d->st->keeps && !s->keeps && !s->replaces;
		code = redo(d, duplicates_prepare_insert(s, d->st, DUPLICATES_SKIP_ALL), &changes,
			    e);
	}
	for (size_t i = 0; i < changes.n; i++)
		if (changes.items[i].kind == WRITE_SET_PARENT)
			add_lock(d, WRITE_SET_PARENT, changes.items[i].table,
				 changes.items[i].name);
	write_set_done(&changes);
	bool skipped = footprint_may_have_skipped(f, d->run->descriptor.rows_n,
						  d->run->ns->capture.tally.inserted);
	if (is_unique(constraint) ? !d->found || f->upserts
				  : skipped && (!d->reports || f->table_ignores))
		keep_keys(d, table);
	return code;
}

/* Whether a row that an UPDATE has replaced may have had the same primary key. */
static bool may_meet_primary(struct schema *s, uint64_t table, const struct write_set *changes)
{
	const struct schema_object *o = schema_object(s, table);
	const struct schema_table *t = o ? schema_table_in_use(s, o->name) : NULL;

	for (size_t i = 0; i < changes->n; i++)
		if (changes->items[i].table == table && changes->items[i].kind == WRITE_SET_NEW_ROW)
			return true;
	return !t || !t->aliased;
}

static int find_for_update(struct duplicates *d, int constraint, uint64_t targets_n, struct err *e)
{
	struct run *run = d->run;
	const struct sql_effects *done = &run->ns->capture.tally;
	uint64_t table = d->st->changes.tables[0];
	struct write_set changes = {0};

	if (run->each_row)
		targets_n = 1;
	bool skipped =
		d->st->footprint->ignores && (uint64_t)(done->changed + done->same) != targets_n;
	sqlite3_stmt *stmt = is_unique(constraint) || (skipped && !constraint)
				     ? duplicates_prepare_update(&run->ns->schema, d->st)
				     : NULL;
	if (!stmt)
		return 0;
	int code = redo(d, stmt, &changes, e);
	bool rows = may_meet_primary(&run->ns->schema, table, &changes);
	for (size_t i = 0; i < changes.n; i++) {
		const struct write_set_item *item = &changes.items[i];
		if (item->table == table && item->kind == WRITE_SET_KEY)
			add_lock(d, WRITE_SET_PARENT, table, item->name);
		else if (item->table == table && item->kind == WRITE_SET_ROW && rows)
			add_lock(d, WRITE_SET_SHARES_ROW, table, item->name);
	}
	/* The repetition may miss duplicates after the first, so protect all keys. */
	if (changes.overflowed || (skipped && targets_n != 1))
		keep_keys(d, table);
	write_set_done(&changes);
	return code;
}

/* Whether a trigger writes the table. The first entry, the statement's own table, is skipped. */
static bool triggers_write(const struct statement *st, uint64_t table)
{
	return statement_tables_include(&st->changes, 1, table);
}

int duplicates_find(struct duplicates *d, bool failed, uint64_t targets_n, struct err *e)
{
	const struct footprint *f = d->st->footprint;
	int constraint = failed ? d->run->refusal : 0, code = 0;

	if (sqlite3_get_autocommit(d->run->c->db)) /* SQLite has rolled back everything */
		return 0;
	if (d->st->inserts)
		code = find_for_insert(d, constraint, e);
	else if (d->st->changes.n)
		code = find_for_update(d, constraint, targets_n, e);
	/* A trigger's statements inherit OR IGNORE, and older ones raise an error for a duplicate.
	 */
	bool by_trigger =
		f->or_ignore ||
		(!d->found && (is_unique(constraint) || constraint == SQLITE_CONSTRAINT_TRIGGER));
	for (uint32_t i = 0; i < f->trigger_tables.n; i++) {
		uint64_t table = f->trigger_tables.tables[i];
		if (footprint_lists(&f->trigger_ignores, table) ||
		    (by_trigger && triggers_write(d->st, table)))
			keep_keys(d, table);
	}
	return code == ERR_SQL ? 0 : code;
}
