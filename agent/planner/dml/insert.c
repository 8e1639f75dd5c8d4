#include "agent/planner/dml/insert.h"

#include "agent/planner/access.h"
#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/dml/each_row.h"
#include "agent/planner/dml/enforce.h"
#include "agent/planner/dml/live.h"
#include "agent/planner/dml/returning.h"
#include "agent/planner/dml/stored.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/query/spelling.h"
#include "agent/planner/rules/rules.h"

#include <string.h>

void insert_begin(struct emit *m, const struct insert *in)
{
	emit_put(m, in->each_row		  ? "INSERT INTO "
		    : in->x->word == W_REPLACE	  ? "REPLACE INTO "
		    : in->x->flags & AST_F_IGNORE ? "INSERT OR IGNORE INTO "
						  : "INSERT INTO ");
	emit_name(m, in->table->name);
	insert_put_columns(m, in);
}

bool insert_has_one_row(const struct insert *in)
{
	const struct ast *rows = ast_find(in->x, AST_ROWS);

	return rows ? ast_count(rows) == 1 : ast_find(in->x, AST_SET) != NULL;
}

/* With IGNORE, rows without their parents are left out. */
static bool skips_orphans(const struct emit *m, const struct insert *in)
{
	return in->x->flags & AST_F_IGNORE && in->table->foreigns_n &&
	       (m->stored || m->c->session->variables->foreign_key_checks);
}

static void put_parents(struct emit *m, const struct catalog *c, const struct insert *in)
{
	const struct my_table *t = in->table;

	emit_put(m, ") SELECT * FROM ` rows` WHERE 1");
	for (uint32_t i = 0; i < t->foreigns_n; i++) {
		const struct my_foreign *f = &t->foreigns[i];
		bool whole = !slice_eq_nocase(f->table, t->name);
		for (uint32_t k = 0; k < f->columns_n; k++)
			whole &= insert_place_of(in, f->columns[k]) > 0;
		if (!whole)
			continue;
		emit_put(m, " AND (");
		for (uint32_t k = 0; k < f->columns_n; k++)
			emit_printf(m, "column%u IS NULL OR ", insert_place_of(in, f->columns[k]));
		EMIT(m, "EXISTS(SELECT 1 FROM $n", f->table);
		for (uint32_t k = 0; k < f->columns_n; k++) {
			emit_put(m, k ? " AND " : " WHERE ");
			emit_name(m, f->to[k]);
			emit_put(m, collate_of_parent(c, f, k));
			emit_printf(m, "=column%u", insert_place_of(in, f->columns[k]));
		}
		emit_put(m, "))");
	}
}

/* Guesses the warning number for rows that IGNORE skips, since SQLite gives no reason. */
static unsigned skip_reason(const struct insert *in)
{
	const struct my_table *t = in->table;

	for (uint32_t i = 0; i < t->keys_n; i++)
		if (t->keys[i].kind <= MY_UNIQUE &&
		    (t->keys[i].parts_n != 1 ||
		     t->keys[i].parts[0].column != my_table_numbered(t) ||
		     in->numbered != UINT32_MAX))
			return 1062;
	return t->foreigns_n ? 1452 : 4025;
}

/* Chooses the info string. INSERT IGNORE … SELECT gets none, since its skips are not counted. */
static void tell_rows(struct emit *m, const struct insert *in, const struct ast *rows)
{
	const struct ast *x = in->x;
	bool upserts = ast_find(x, AST_UPSERT), ignores = x->flags & AST_F_IGNORE;
	uint32_t n = rows ? ast_count(rows) : ast_find(x, AST_SET) != NULL;

	m->d->records = n;
	if (ignores && !upserts && n && !m->function_limit)
		m->d->skips = skip_reason(in);
	if (n == 1 || (ignores && !n))
		return;
	if (!upserts && (n || x->word != W_REPLACE))
		m->d->info = n ? INFO_GIVEN : INFO_TAKEN;
	else if (!m->function_limit && !m->checked && !ast_find(x, AST_RETURNING))
		m->d->info = INFO_TALLIED;
}

/* VALUES (…), or the query. */
static void put_source(struct emit *m, struct insert *in)
{
	const struct ast *rows = ast_find(in->x, AST_ROWS), *set = ast_find(in->x, AST_SET);

	if (rows) {
		insert_put_rows(m, in, rows);
	} else if (set) {
		emit_put(m, "VALUES");
		insert_put_row(m, in, set, 1);
	} else {
		insert_put_query(m, in, ast_find_query(in->x), NULL);
	}
}

/* Puts the DELETE in front of what was written from `start` on; its rows begin at `rows`. */
static void delete_first(struct emit *m, const struct insert *in, size_t start, size_t rows)
{
	if (!emit_ok(m) || !buf_ok(m->out))
		return;
	struct slice insert = emit_keep(m, slice_of(m->out->data + start, m->out->len - start));
	struct sql_descriptor descriptor = m->next;
	buf_cut(m->out, start);
	replace_put_delete(m, in, slice_of(insert.p + (rows - start), insert.n - (rows - start)));
	emit_slice(m, insert);
	m->next = descriptor;
}

/* Without mysql_defaults, an integer primary key numbers a row even if it is not AUTO_INCREMENT, as
 * in SQLite and release 0.1.0. So the statement is written for a table in which that column may be
 * NULL. */
static void let_key_number(struct emit *m, struct insert *in)
{
	const struct my_table *t = in->table;
	uint32_t key = define_rowid(t);

	if (key == UINT32_MAX || m->c->session->variables->defaults.mysql ||
	    t->columns[key].flags & (MY_AUTO_INCREMENT | MY_FREE | MY_HAS_DEFAULT) ||
	    (in->given && in->given[key]))
		return;
	struct my_table *copy = emit_memory(m, sizeof *copy);
	struct my_column *columns = emit_memory(m, t->columns_n * sizeof *columns);
	if (!copy || !columns)
		return;
	*copy = *t;
	copy->columns = memcpy(columns, t->columns, t->columns_n * sizeof *columns);
	columns[key].flags &= ~(uint32_t)MY_NOT_NULL;
	in->table = copy;
	in->numbers = true;
}

/* In a trigger, SQLite replaces a statement's conflict policy with that of the outer statement, but
 * keeps an upsert clause. */
static void put_own_policy(struct emit *m, const struct insert *in, size_t source)
{
	bool ignores = in->x->flags & AST_F_IGNORE, reports = m->c->session->reports_duplicates;

	emit_wrap(m, source, "SELECT * FROM (", ") WHERE 1 ON CONFLICT DO ");
	if (ignores) {
		emit_put(m, reports ? "UPDATE SET _rowid_=_rowid_" : "NOTHING");
	} else {
		/* Scripts and programs run outside of SQLite's trigger. */
		emit_put(m, m->compiling || !m->row ? "UPDATE SET _rowid_=my_fail("
						    : "UPDATE SET _rowid_=RAISE(ABORT,");
		size_t at = m->out->len;
		emit_put(m, CONDITION(1062, "23000") "Duplicate entry in a trigger's INSERT into ");
		emit_slice(m, in->table->name);
		emit_text(m, emit_take(m, at));
		emit_put(m, ")");
	}
	if (reports) {
		emit_put(m, ignores ? " WHERE my_duplicate(" : " WHERE NOT my_duplicate(");
		EMIT(m, "$t,1,_rowid_)", in->table->name);
	}
}

/* Whether the statement can run the BEFORE triggers itself. SQLite computes all rows before it
 * inserts the first, so a trigger that reads a table would miss the earlier rows, or the old row
 * that a REPLACE has already deleted. */
static bool runs_triggers(struct emit *m, const struct insert *in)
{
	struct fired f = rules_fired(m, in->table, W_INSERT);

	return !f.fixed && (in->each_row || !f.reads ||
			    (!f.writes && insert_has_one_row(in) && in->x->word != W_REPLACE));
}

/* Does the statement do little more than store its rows? */
static bool is_bulk(const struct emit *m, const struct catalog *c, const struct insert *in)
{
	if (!in->packed || in->rules || in->late_n || in->x->word == W_REPLACE ||
	    ast_find(in->x, AST_UPSERT) || ast_find(in->x, AST_RETURNING))
		return false;
	for (uint32_t i = 0; i < c->triggers_n; i++)
		if (!c->triggers[i].is_rule && rules_fires(m, &c->triggers[i], in->table))
			return false;
	return true;
}

static void put_statement(struct emit *m, const struct catalog *c, struct insert *in,
			  const struct catalog_table *t)
{
	const struct ast *x = in->x, *rows = ast_find(x, AST_ROWS);
	bool checks = skips_orphans(m, in);
	in->closes_up = insert_closes_up(m, in, rows, checks);
	in->deletes = replace_deletes(m, c, in);
	size_t start = m->out->len;
	insert_begin(m, in);
	size_t source = m->out->len;
	if (checks)
		insert_name_rows(m, in);
	put_source(m, in);
	if (checks)
		put_parents(m, c, in);
	/* SQLite evaluates a single row of VALUES in the order of the table's columns. */
	if (m->assigned_n && !in->wrapped && insert_has_one_row(in))
		emit_wrap(m, source, "SELECT * FROM (", ") WHERE 1");
	if (m->guard.n) {
		/* LIMIT 0 evaluates nothing. */
		emit_wrap(m, source, "SELECT * FROM (", ") WHERE 1 LIMIT iif(");
		EMIT(m, "$s,-1,0)", m->guard);
	}
	size_t length = m->out->len - source;
	if (in->deletes)
		delete_first(m, in, start, source);
	if (in->rules && emit_ok(m))
		rules_insert(m, in, m->out->len - length);
	if (ast_find(x, AST_UPSERT))
		upsert_put(m, in);
	else if (m->stored && t->ours && x->word != W_REPLACE && skip_reason(in) == 1062)
		put_own_policy(m, in, source);
	returning_put(m, x, ast_find(x, AST_TABLE));
	if (x == m->statement && !in->rules && x->word != W_REPLACE && !(x->flags & AST_F_IGNORE) &&
	    !ast_find(x, AST_UPSERT) && !ast_find_query(x))
		access_describe_insert(m, t);
	if (!m->checked && is_bulk(m, c, in))
		m->next.traits |= TRAIT_BULK;
	emit_end_statement(m);
}

static void put_script(struct emit *m, struct insert *in)
{
	size_t at = m->out->len;

	if (in->live) {
		live_insert(m, in);
	} else {
		put_source(m, in);
		each_row_queue_rows(m, in->table, term_take(m, at), insert_width(in) + in->named_n);
	}
	each_row_insert(m, in);
}

void plan_insert(struct emit *m, const struct ast *x)
{
	const struct ast *rows = ast_find(x, AST_ROWS), *set = ast_find(x, AST_SET);
	const struct ast *table = ast_find(x, AST_TABLE);
	const struct catalog_table *t = emit_target(m, table);
	const struct catalog *c = t ? emit_catalog(m, table) : NULL;
	struct insert in = {.x = x};

	if (!t || t->table.is_view) {
		emit_uncovered(m);
		return;
	}
	in.table = &t->table;
	in.numbers = t->numbers;
	in.given = c ? trigger_gives(m, c, in.table) : NULL;
	let_key_number(m, &in);
	m->lax = stored_lax(m, x);
	m->alone =
		!(x->flags & AST_F_IGNORE) && (set || (rows && rows->first && !rows->first->next));
	m->d->counts = true;
	insert_select_named(m, &in, ast_find_query(x));
	in.live = live_inserts(m, t, x);
	in.each_row = in.live || (c && each_row_may(m, t, x) && each_row_inserts(m, c, &in));
	in.rules = in.each_row || rules_apply(m, in.table, W_INSERT);
	in.runs_triggers = in.rules && runs_triggers(m, &in);
	in.wrapped = in.rules || m->stored;
	if (in.rules && !in.each_row && insert_has_one_row(&in) && !skips_orphans(m, &in) &&
	    !m->assigned_n)
		in.only_row = emit_memory(m, in.table->columns_n * sizeof *in.only_row);
	insert_choose_columns(m, &in);
	if (spelling_checks(in.table))
		in.spelled = emit_memory(m, in.table->columns_n * sizeof *in.spelled);
	in.checks = !(x->flags & AST_F_IGNORE) && check_needed(m, in.table);
	if (!emit_ok(m))
		return;
	in.offers_ids = insert_offers_ids(m, &in, rows);
	m->d->offers_ids |= in.offers_ids;
	tell_rows(m, &in, rows);
	if (in.each_row)
		put_script(m, &in);
	else
		put_statement(m, c, &in, t);
}
