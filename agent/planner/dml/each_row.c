#include "agent/planner/dml/each_row.h"

#include "agent/planner/ddl/define.h"
#include "agent/planner/rules/cascade.h"
#include "agent/planner/rules/rules.h"

/* The registers for what an INSERT has found: the rowid, and then a value for each column. */
#define FOUND "' found'"
#define FOUND_ROW "my_local(" FOUND ",0)"
#define FORGET_FOUND "SELECT my_local(" FOUND ",0,NULL); "

/* --- which statements need it --- */

const struct catalog *each_row_catalog(const struct emit *m)
{
	return m->c->catalog(m->c->ctx,
			     m->d->database[0] ? m->d->database : m->c->session->database);
}

bool each_row_may(const struct emit *m, const struct catalog_table *t, const struct ast *x)
{
	return t->ours && !emit_is_legacy(m) && !m->stored && !m->checked && m->statement == x &&
	       !ast_find(x, AST_RETURNING);
}

static bool checks_references(const struct emit *m)
{
	return m->c->session->variables->foreign_key_checks;
}

/* With `cascading`, only a key that deletes the referring rows counts. */
static bool refers_to_itself(const struct emit *m, const struct my_table *t, bool cascading)
{
	for (uint32_t i = 0; i < t->foreigns_n && checks_references(m); i++)
		if (slice_eq_nocase(t->foreigns[i].table, t->name) &&
		    (!cascading || t->foreigns[i].on_delete == MY_CASCADE))
			return true;
	return false;
}

/* Must a parent row be written before the rows of the same table that refer to it? Only with
 * mysql_defaults, since release 0.2.0 accepts any order. */
static bool needs_parents_first(const struct emit *m, const struct my_table *t)
{
	return m->c->session->variables->defaults.mysql && refers_to_itself(m, t, false);
}

static bool is_related(struct emit *m, const struct my_table *t)
{
	const struct catalog *c = each_row_catalog(m);

	return checks_references(m) && (t->foreigns_n || (c && replace_is_restricted(c, t)));
}

/* Stored triggers that use tables see the row before the rules have changed it. */
static bool needs_final_row(const struct my_table *t, struct fired update)
{
	bool changes = update.sets;

	for (uint32_t i = 0; i < t->columns_n; i++)
		changes |= t->columns[i].flags & MY_NOW_ON_UPDATE;
	return changes && update.reads;
}

bool each_row_inserts(struct emit *m, const struct catalog *c, const struct insert *in)
{
	const struct my_table *t = in->table;
	struct fired f = rules_fired(m, t, W_INSERT);

	if (t->legacy)
		return false;
	if ((f.sets && f.writes) || (((f.sets && f.reads) || f.assigns) && !insert_has_one_row(in)))
		return true;
	if (in->names_unselected && (f.any || rules_apply(m, t, W_INSERT) ||
				     ast_has_named(ast_find_query(in->x), AST_TABLE, t->name)))
		return true;
	if (in->x->word == W_REPLACE)
		return f.after || f.reads || rules_fired(m, t, W_DELETE).any ||
		       (checks_references(m) && replace_is_restricted(c, t) &&
			m->c->session->variables->defaults.mysql &&
			(f.sets || t->foreigns_n || !insert_has_one_row(in)));
	if (in->x->flags & AST_F_IGNORE &&
	    (f.after || f.reads || (f.any && t->foreigns_n) || refers_to_itself(m, t, false)))
		return true;
	return ast_find(in->x, AST_UPSERT) &&
	       (in->x->flags & AST_F_IGNORE || needs_final_row(t, rules_fired(m, t, W_UPDATE)));
}

static bool changes_key(const struct changed *row)
{
	const struct my_table *t = row->table;

	for (uint32_t i = 0; i < t->keys_n; i++)
		for (uint32_t k = 0; k < t->keys[i].parts_n && my_key_is_unique(&t->keys[i]); k++) {
			uint32_t column = t->keys[i].parts[k].column;
			if (column < t->columns_n &&
			    (row->values[column].p || t->columns[column].generated.p))
				return true;
		}
	return false;
}

bool each_row_updates(struct emit *m, const struct ast *x, const struct changed *row)
{
	const struct my_table *t = row->table;
	struct fired f = rules_fired(m, t, W_UPDATE);

	if (ast_find(x, AST_ORDER) && (f.any || changes_key(row) || needs_parents_first(m, t)))
		return true;
	if (t->legacy)
		return false;
	return needs_final_row(t, f) || (x->flags & AST_F_IGNORE && (f.any || is_related(m, t)));
}

bool each_row_deletes(struct emit *m, const struct ast *x, const struct my_table *t)
{
	bool triggers = rules_fired(m, t, W_DELETE).any;

	return (ast_find(x, AST_ORDER) && (triggers || needs_parents_first(m, t))) ||
	       (x->flags & AST_F_IGNORE && is_related(m, t)) ||
	       (triggers && refers_to_itself(m, t, true));
}

/* --- the queue --- */

struct queue {
	struct term *steps;
	uint32_t width;
};

/* Returns the expression by which the script gets the value. */
static struct slice add(struct emit *m, struct queue *q, const struct term *value)
{
	if (!q->steps)
		q->steps = term_list(m, "");
	term_add(m, q->steps, TERM(m, " WHEN my_queue(%) THEN 0", value));
	return term_print(m, TERM(m, "my_queued(%)", q->width++));
}

/* Ends the first statement with an expression that is NULL, and begins the script. Unlike count(),
 * sum() keeps SQLite from dropping the order of the rows. */
static void fill(struct emit *m, const struct queue *q, const struct term *with, struct slice from)
{
	emit_term(m, TERM(m, "coalesce(my_queue_begin(%),(%SELECT sum(CASE% END) FROM %))",
			  q->width, with, q->steps, from));
	emit_end_statement(m);
	m->each_row = true;
}

/* The statement for another table of a join may follow. */
static void end_script(struct emit *m)
{
	emit_end_statement(m);
	m->each_row = false;
	m->planned_update = (struct slice){0};
}

/* --- writes of one row --- */

/* Returns the my_counted() call with the errors that IGNORE skips. IGNORE does not apply inside
 * triggers, and a foreign key error does not name its statement, so that error is skipped only if
 * no trigger can have run. */
static const struct term *counted(struct emit *m, const struct ast *x, const struct my_table *t,
				  enum word event)
{
	struct term *arguments = term_list(m, ",");

	term_add(m, arguments, term_number(m, x->kind == AST_INSERT ? 2 : 1));
	if (x->flags & AST_F_IGNORE) {
		struct fired f = rules_fired(m, t, event);
		struct slice columns = term_print(m,
						  TERM(m, "UNIQUE constraint failed: %.", t->name)),
			     index = term_print(
				     m, TERM(m, "UNIQUE constraint failed: index '%.", t->name));
		m->warns = true;
		term_add(m, arguments,
			 TERM(m, "1062,%,1062,%", term_text(m, columns), term_text(m, index)));
		if (event == W_DELETE ? !f.any : !f.after)
			term_add(m, arguments,
				 term_word(m, "1451,'FOREIGN KEY constraint failed'"));
	}

	return TERM(m, "my_counted(%)", arguments);
}

static void put_update(struct emit *m, const struct ast *x, struct changed *row, struct slice rowid)
{
	const struct my_table *t = row->table;
	struct slice assignments;

	if (rules_apply(m, t, W_UPDATE) || (x->flags & AST_F_IGNORE && !t->legacy)) {
		assignments = rules_script_update(m, t, row->values, rowid);
	} else {
		size_t at = m->out->len;
		changed_put(m, row);
		assignments = emit_take(m, at);
	}

	emit_term(m, TERM(m, "UPDATE % SET % WHERE _rowid_=% AND %", term_name(m, t->name),
			  assignments, rowid, counted(m, x, t, W_UPDATE)));
}

static void put_delete(struct emit *m, const struct ast *x, const struct my_table *t,
		       const char *rowid)
{
	if (refers_to_itself(m, t, true))
		emit_term(m, TERM(m, "SELECT %; ", cascade_name_row(m, t, rowid)));
	emit_term(m, TERM(m, "DELETE FROM % WHERE _rowid_=% AND %", term_name(m, t->name), rowid,
			  counted(m, x, t, W_DELETE)));
}

/* An assignment that changes nothing. */
static const struct term *no_change(struct emit *m, const struct my_table *t)
{
	uint32_t i = 0;

	while (i + 1 < t->columns_n && insert_is_generated(&t->columns[i]))
		i++;
	return TERM(m, "%=%", term_name(m, t->columns[i].name), term_name(m, t->columns[i].name));
}

const struct term *each_row_no_write(struct emit *m, const struct my_table *t, enum ast_kind kind)
{
	const struct term *name = term_name(m, t->name);

	if (kind == AST_INSERT)
		return TERM(m, "INSERT INTO %(%) SELECT NULL WHERE ", name,
			    term_name(m, t->columns[0].name));
	return kind == AST_UPDATE ? TERM(m, "UPDATE % SET % WHERE _rowid_=", name, no_change(m, t))
				  : TERM(m, "DELETE FROM % WHERE _rowid_=", name);
}

static const struct term *with_rows(struct emit *m, const struct term *rows, uint32_t width)
{
	return TERM(m, "WITH ` rows`(%) AS MATERIALIZED (%) ", term_series(m, "column%", 1, width),
		    rows);
}

const struct term *each_row_compute(struct emit *m, const struct term *row, uint32_t width)
{
	struct term *steps = term_list(m, "");

	for (uint32_t i = 1; i <= width; i++)
		term_add(m, steps, TERM(m, " WHEN my_local(' live',%,column%) THEN 0", i, i));
	return TERM(m, "(%SELECT iif(count(CASE% ELSE 1 END),NULL,my_skip()) FROM ` rows`)",
		    with_rows(m, row, width), steps);
}

void each_row_live(struct emit *m, const struct ast *x, struct changed *row, struct slice from,
		   const struct term *test)
{
	const struct my_table *t = row->table;
	const struct term *write = each_row_no_write(m, t, x->kind);
	struct term *values = term_list(m, "");
	struct queue q = {.width = 0};
	struct slice rowid = add(m, &q, term_word(m, "_rowid_"));
	uint32_t width = 1;

	emit_term(m, write);
	fill(m, &q, NULL, from);
	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (!row->values[i].p)
			continue;
		term_add(m, values, TERM(m, ",%", row->values[i]));
		width++;
		row->values[i] = term_print(m, TERM(m, "(" EACH_ROW_COMPUTED ")", width));
	}
	const struct term *current =
		TERM(m, "SELECT 1% FROM % AS % WHERE _rowid_=(SELECT %) AND (%)", values,
		     term_name(m, t->name), term_name(m, row->scope.name), rowid, test);
	emit_term(m, TERM(m, "%%; ", write, each_row_compute(m, current, width)));
	if (x->kind == AST_UPDATE)
		put_update(m, x, row, rowid);
	else
		put_delete(m, x, t, "my_queued(0)");
	end_script(m);
}

void each_row_update(struct emit *m, const struct ast *x, const struct changed *row,
		     const char *rowid, struct slice from)
{
	const struct my_table *t = row->table;
	struct queue q = {.width = 0};
	struct changed queued;

	if (!changed_init(m, &queued, t, t->name))
		return;
	struct slice current = add(m, &q, term_word(m, rowid));
	for (uint32_t i = 0; i < t->columns_n; i++)
		if (row->values[i].p)
			queued.values[i] = term_print(
				m, TERM(m, "(%)", add(m, &q, term_sql(m, row->values[i]))));
	emit_term(m, each_row_no_write(m, t, AST_UPDATE));
	fill(m, &q, NULL, from);
	put_update(m, x, &queued, current);
	end_script(m);
}

void each_row_delete(struct emit *m, const struct ast *x, const struct my_table *t,
		     struct slice from)
{
	struct queue q = {.width = 0};

	add(m, &q, term_word(m, "_rowid_"));
	emit_term(m, each_row_no_write(m, t, AST_DELETE));
	fill(m, &q, NULL, from);
	put_delete(m, x, t, "my_queued(0)");
	end_script(m);
}

/* --- INSERT --- */

/* Inserts the row and ends the script for it, or else notes the row that is in its way. `also`:
 * further steps for that row. */
static void put_attempt(struct emit *m, const struct insert *in, struct slice insert,
			const struct term *also)
{
	const struct my_table *t = in->table;

	emit_put(m, FORGET_FOUND);
	emit_slice(m, insert);
	upsert_put_conflicts(
		m, t,
		term_print(m,
			   TERM(m, "% WHERE CASE WHEN my_found(" FOUND ",0,%._rowid_) THEN 0% END",
				no_change(m, t), term_name(m, t->name), also)));
	emit_put(m, "; SELECT my_skip() WHERE " FOUND_ROW " IS NULL; ");
}

static void put_upsert(struct emit *m, const struct insert *in, struct slice insert)
{
	const struct my_table *t = in->table;
	struct term *steps = term_list(m, "");
	struct changed row;

	if (!changed_init(m, &row, t, t->name))
		return;
	row.nullable = rules_apply(m, t, W_UPDATE);
	upsert_assign(m, in, &row);
	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (!row.values[i].p)
			continue;
		term_add(m, steps,
			 TERM(m, " WHEN my_found(" FOUND ",%,%) THEN 0", i + 1, row.values[i]));
		row.values[i] = term_print(m, TERM(m, "(my_local(" FOUND ",%))", i + 1));
	}

	put_attempt(m, in, insert, steps);
	put_update(m, in->x, &row, slice_str(FOUND_ROW));
}

static void put_replace(struct emit *m, const struct insert *in, struct slice insert)
{
	uint32_t key = define_rowid(in->table);
	const struct term *keeps_number = NULL;

	if (key != UINT32_MAX) /* keep the first attempt's id, or each would generate a new one */
		keeps_number = TERM(m, " WHEN my_found('',%,%) THEN 0", key,
				    upsert_excluded(m, &in->table->columns[key]));
	m->d->parents = !in->table->foreigns_n;
	for (uint32_t i = upsert_keys(in->table); i > 0; i--) {
		put_attempt(m, in, insert, keeps_number);
		put_delete(m, in->x, in->table, FOUND_ROW);
		emit_put(m, "; ");
	}

	emit_slice(m, insert);
}

void each_row_queue_rows(struct emit *m, const struct my_table *t, const struct term *rows,
			 uint32_t width)
{
	struct queue q = {.width = 0};

	while (q.width < width)
		add(m, &q, TERM(m, "column%", q.width + 1));
	emit_term(m, each_row_no_write(m, t, AST_INSERT));
	fill(m, &q, with_rows(m, rows, width), slice_str("` rows`"));
}

void each_row_insert(struct emit *m, const struct insert *in)
{
	struct slice insert = rules_script_insert(m, in);

	if (ast_find(in->x, AST_UPSERT))
		put_upsert(m, in, insert);
	else if (in->x->word == W_REPLACE)
		put_replace(m, in, insert);
	else
		emit_term(m, TERM(m, in->x->flags & AST_F_IGNORE ? "% ON CONFLICT DO NOTHING" : "%",
				  insert));
	end_script(m);
}
