#include "agent/store/transaction/reserve.h"

#include "agent/store/footprint/footprint.h"
#include "agent/store/run/numbering.h"
#include "agent/store/sqlite/own_sql.h"
#include "agent/store/transaction/generated.h"
#include "agent/store/transaction/guards.h"

/* 0: none. The upper half of the range is left alone, so that nothing overflows. */
static int64_t reserved(const struct capture *k, const struct relations *r)
{
	return r && r->reserved_age == k->age && r->reserved < INT64_MAX / 2 ? r->reserved : 0;
}

static bool may_shift(const struct capture *k, const struct relations *r)
{
	return k->shifts && r->hidden_rowid && !r->rowid_seen && !k->schema->virtual_tables;
}

void reserve_begin(struct run *run)
{
	struct capture *k = &run->ns->capture;
	bool hidden = (run->r->sql->flags & (SQL_COUNT_CHANGED | SQL_DEFINE)) == SQL_COUNT_CHANGED;

	k->age = run->ns->transactions.age + 1;
	k->shifts = hidden ? ++k->request : 0;
	k->shifted = false;
}

static void shift(struct capture *k, struct relations *r, struct hook_row *before,
		  struct hook_row *after)
{
	int64_t used = reserved(k, r) > r->deleted ? reserved(k, r) : r->deleted;

	if (r->shift_request != k->shifts && after->op == SQLITE_INSERT && after->rowid > 0 &&
	    after->rowid <= used) {
		r->shift_request = k->shifts;
		r->shift_from = after->rowid;
		r->shift_by = used + 1 - after->rowid;
		k->shifted = true;
	}
	if (r->shift_request != k->shifts)
		return;
	before->rowid += before->rowid >= r->shift_from ? r->shift_by : 0;
	after->rowid += after->rowid >= r->shift_from ? r->shift_by : 0;
}

void reserve_note(struct capture *k, struct hook_row *before, struct hook_row *after)
{
	struct relations *r = after->table->relations;

	if (before->rowid >= INT64_MAX / 2 || after->rowid >= INT64_MAX / 2)
		r->rowid_seen = true;
	if (after->op == SQLITE_INSERT && after->table->autoincrement)
		generated_note(k, after->table, after->rowid);
	if (may_shift(k, r))
		shift(k, r, before, after);
	if (after->op == SQLITE_DELETE && before->rowid > r->deleted && !relations_primary(r))
		r->deleted = before->rowid;
	if (after->op == SQLITE_INSERT && k->write_set->step &&
	    (r->reserved_age != k->age || after->rowid > r->reserved)) {
		r->reserved = after->rowid;
		r->reserved_age = k->age;
	}
}

int reserve_settle(struct run *run, struct err *e)
{
	struct capture *k = &run->ns->capture;

	if (!k->shifted)
		return 0;
	k->shifted = false;
	if (run->transaction && (k->large || !guards_concern(run))) {
		run->transaction->missing = UINT64_MAX; /* its next step applies the records */
		return 0;
	}
	return reserve_apply_again(run, e);
}

int reserve_apply_again(struct run *run, struct err *e)
{
	struct namespace *ns = run->ns;
	struct capture *k = &ns->capture;
	int code = capture_check(k, e);

	if (!code)
		code = namespace_run(ns, SQL_ROLLBACK_TO, e);
	ns->applier.skip = run->start.records;
	if (!code)
		code = namespace_apply_open(ns, k->out, k->start, run_relates(run), e);
	ns->applier.skip = 0;
	/* Nothing is damaged: the request is undone like any that fails. */
	return code == ERR_CORRUPT ? e->code = ERR_SQL : code;
}

static int skip_numbers(struct run *run, const char *table, struct err *e)
{
	struct schema_table *t = NULL;
	int code = schema_table(&run->ns->schema, table, &t, e);

	if (code || !t || !t->autoincrement)
		return code;
	return numbering_skip(run, table, reserved(&run->ns->capture, t->relations), e);
}

int reserve_numbers(struct run *run, struct statement *st, struct err *e)
{
	const struct listing *l = &run->ns->schema.listing;
	const struct table_list *by_triggers =
		st->footprint ? &st->footprint->trigger_tables : NULL;
	int code = st->inserts ? skip_numbers(run, st->inserts, e) : 0;

	for (size_t i = 0; by_triggers && by_triggers->n && i < l->n && !code; i++) {
		const struct listed *t = &l->rows[i];
		if (t->flags & LISTED_AUTOINCREMENT && footprint_lists(by_triggers, t->name_hash) &&
		    statement_tables_include(&st->counters, 0, t->name_hash))
			code = skip_numbers(run, t->name, e);
	}
	return code;
}

/* --- placeholders --- */

/* A value that probably no other row has, of the type that a STRICT table requires. */
static const char *unlikely(enum affinity affinity)
{
	return affinity == AFFINITY_INTEGER ? "abs(random()/2)"
	       : affinity == AFFINITY_TEXT  ? "hex(randomblob(16))"
	       : affinity == AFFINITY_REAL  ? "abs(random())/3.0"
					    : "randomblob(16)";
}

/* "INSERT INTO t(id, a) SELECT ?1, … WHERE nothing as large is there". */
static int make_place(struct schema *s, struct schema_table *t, struct record_table *def,
		      struct err *e)
{
	const struct table_description *d = &t->described;
	sqlite3_str *into = sqlite3_str_new(NULL), *values = sqlite3_str_new(NULL);

	for (const struct described_column *c = d->columns; c < d->columns + d->columns_n; c++) {
		if (!c->not_null || c->storage != COLUMN_ORDINARY || c->default_sql ||
		    c == d->alias)
			continue;
		sqlite3_str_appendall(into, ",");
		connection_append_name(into, slice_str(c->name));
		sqlite3_str_appendf(values, ",%s", unlikely(c->affinity));
	}
	char *names = sqlite3_str_finish(into), *list = sqlite3_str_finish(values);
	sqlite3_str *sql = sqlite3_str_new(NULL);
	sqlite3_str_appendf(sql, "INSERT INTO main.\"%w\"(", t->name);
	connection_append_name(sql, def->rowid_name);
	sqlite3_str_appendf(sql, "%s)SELECT ?1%s WHERE NOT EXISTS(SELECT 1 FROM main.\"%w\" WHERE ",
			    names ? names : "", list ? list : "", t->name);
	connection_append_name(sql, def->rowid_name);
	sqlite3_str_appendall(sql, ">=?1)");
	sqlite3_free(names);
	sqlite3_free(list);
	return own_sql_prepare_built(s->connection, sql, &t->relations->place, e);
}

static int make_remove(struct schema *s, struct schema_table *t, struct record_table *def,
		       struct err *e)
{
	sqlite3_str *sql = sqlite3_str_new(NULL);

	sqlite3_str_appendf(sql, "DELETE FROM main.\"%w\" WHERE ", t->name);
	connection_append_name(sql, def->rowid_name);
	sqlite3_str_appendall(sql, "=?1");
	return own_sql_prepare_built(s->connection, sql, &t->relations->remove, e);
}

/* Returns the table if open transactions may have rows above its last one; else NULL. */
static struct schema_table *find_reserved(struct run *run, const char *name)
{
	struct namespace *ns = run->ns;
	struct schema_table *t = NULL;
	struct record_table def;
	struct err ignored;

	if (schema_table(&ns->schema, name, &t, &ignored) || !t || !t->relations || !t->rowid)
		return NULL;
	struct relations *r = t->relations;
	/* MySQL's clients supply the values of a primary key that is not AUTO_INCREMENT. */
	bool named = t->aliased &&
		     (run->r->sql->flags & (SQL_COUNT_CHANGED | SQL_FIRST_ID)) == SQL_COUNT_CHANGED;
	if (!reserved(&ns->capture, r) || r->reserve_refused || named || t->autoincrement ||
	    may_shift(&ns->capture, r))
		return NULL;
	if (!r->place && (r->triggers || !record_table_decode(buf_slice(&t->definition), &def) ||
			  make_place(&ns->schema, t, &def, &ignored) ||
			  make_remove(&ns->schema, t, &def, &ignored))) {
		r->reserve_refused = true;
		return NULL;
	}
	return t;
}

/* Inserts or deletes the placeholder row. Foreign keys are off meanwhile, because SQLite would
 * search for rows that refer to it. The placeholder itself is not recorded, but rows that full-text
 * tables write out during this statement are. */
static int run_suppressed(struct run *run, const struct schema_table *t, sqlite3_stmt *stmt,
			  int64_t rowid, struct err *e)
{
	struct capture *k = &run->ns->capture;

	if (t->relations->referenced)
		namespace_suppress(run->ns, true);
	sqlite3_bind_int64(stmt, 1, rowid);
	k->dropped = t->name;
	k->mode = CAPTURE_CASCADES;
	int code = connection_finish(run->c, stmt, e);
	k->mode = CAPTURE_OFF;
	if (t->relations->referenced)
		namespace_suppress(run->ns, false);
	return code;
}

int reserve_insert(struct run *run, struct statement *st, struct err *e)
{
	struct capture *k = &run->ns->capture;
	struct buf *results = &run->r->results;
	bool internal = run->c->internal;

	run->c->internal = true;
	struct schema_table *t = NULL;
	if (!st->keeps && !st->replaces && !run->ns->schema.replaces)
		t = find_reserved(run, st->object);
	struct relations *r = t ? t->relations : NULL;
	int64_t rowid = r ? r->reserved : 0;
	struct err ignored;
	bool placed = r && run_suppressed(run, t, r->place, rowid, &ignored) == 0 &&
		      sqlite3_changes(run->c->db) > 0;
	run->c->internal = internal;
	if (!placed)
		return run_write_step(run, st, e);

	struct capture_mark mark = capture_mark(k);
	size_t results_len = results->len;
	uint32_t results_n = run->r->results_n;
	int code = run_write_step(run, st, &ignored);
	run->c->internal = true;
	sqlite3_reset(st->stmt);
	int lost = run_suppressed(run, t, r->remove, rowid, e);
	run->c->internal = internal;
	if (lost || (!code && run->changed > 0))
		return lost;
	/* The failure may be caused by the placeholder row. */
	capture_cut(k, mark);
	buf_cut(results, results_len);
	run->r->results_n = results_n;
	connection_start_clock(run->c);
	return run_write_step(run, st, e);
}
