/* The SQLite triggers that enforce a table's rules. Their names end with MARK_RULE, which hides
 * them from clients and tells the store that they concern only the row itself. */
#include "agent/planner/ddl/define.h"
#include "agent/planner/dml/stored.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/rules/cascade.h"
#include "agent/planner/rules/rules.h"
#include "common/mysql/collation.h"

#define GENERATED (MY_STORED | MY_VIRTUAL)

struct emit rules_enter(struct emit *m, struct plan *scratch)
{
	struct emit inner = *m;

	*scratch = *m->d;
	scratch->notes = NULL;
	inner.d = scratch;
	inner.stored = true;
	inner.lax = inner.strict = inner.older = false;
	return inner;
}

void rules_leave(struct emit *m, const struct emit *inner)
{
	m->rc = inner->rc;
	m->uncovered = inner->uncovered;
	m->waits = inner->waits;
	if (m->waits)
		memcpy(m->d->database, inner->d->database, sizeof m->d->database);
}

bool rules_put_portable(struct emit *m, const struct my_table *t, struct slice expression)
{
	struct plan scratch;
	struct emit inner = rules_enter(m, &scratch);
	struct slice none = slice_str("");
	size_t at = m->out->len;
	struct rule_program p;

	if (program_init(&p, &inner, t, none, none, none)) {
		rules_expand(&p);
		rules_put(&p, expression, NULL);
	}

	rules_leave(m, &inner);
	struct slice sql = emit_take(m, at);
	if (!emit_ok(m) || !define_is_portable(sql))
		return false;
	emit_slice(m, sql);
	return true;
}

void rules_put_unplanned(struct emit *m, const struct my_table *t, enum word event)
{
	emit_printf(m, "my_setting('planned %s') IS NOT ", word_text(event));
	emit_text(m, t->name);
}

/* The register that is set while a row of the table is corrected. */
static void put_mark(struct emit *m, const struct my_table *t, const char *rest)
{
	EMIT(m, "my_local($t", define_joined(m, t->name, slice_str("correcting"), ""));
	emit_put(m, rest);
}

void rules_put_uncorrected(struct emit *m, const struct my_table *t)
{
	put_mark(m, t, ",0) IS NULL");
}

/* Rules see values as they will be stored; the store converts the row itself only afterwards
 * (agent/store/schema/conform.h). */
static void conform(struct rule_program *p)
{
	const struct my_table *t = p->row.table;

	for (uint32_t i = 0; i < t->columns_n && p->m->stored; i++)
		if (!p->row.values[i].p && !t->columns[i].type.legacy)
			p->row.columns[i].as =
				stored_conform(p->m, p->row.columns[i].as, t, &t->columns[i]);
}

/* Assigns the columns that have values, and then the generated ones. */
static void put_update(struct emit *m, const struct my_table *t, const struct slice *values)
{
	struct rule_program row;

	if (!program_init(&row, m, t, t->name, t->name, t->name))
		return;
	for (uint32_t i = 0; values && i < t->columns_n; i++)
		if (values[i].p)
			row.row.columns[i].as = row.row.values[i] = values[i];
	conform(&row);
	rules_expand(&row);
	for (uint32_t i = 0; i < t->columns_n && !t->legacy; i++)
		if (t->columns[i].flags & GENERATED)
			row.row.values[i] = row.row.columns[i].as;
	EMIT(m, "UPDATE $n SET ", t->name);
	changed_put(m, &row.row);
}

void rules_put_correction(struct rule_program *p)
{
	const struct my_table *t = p->row.table;
	struct emit *m = p->m;

	emit_put(m, "SELECT ");
	put_mark(m, t, ",0,1); ");
	put_update(m, t, p->row.values);
	/* OR IGNORE has skipped the correction, and the row must not stay as it is. */
	emit_put(m, " WHERE _rowid_=NEW._rowid_; SELECT RAISE(ABORT,'" CONDITION(
			    1235, "42000") "A row cannot be "
					   "ignored after a trigger or a generated column has made "
					   "it violate a "
					   "constraint') WHERE NOT changes(); SELECT ");
	put_mark(m, t, ",0,NULL); ");
}

static bool has_column(const struct my_table *t, uint32_t flags)
{
	for (uint32_t i = 0; i < t->columns_n; i++)
		if (t->columns[i].flags & flags)
			return true;
	return false;
}

static void put_checks(struct rule_program *p)
{
	struct emit *m = p->m;
	struct my_check c;

	conform(p);
	rules_expand(p);
	for (uint32_t i = 0; rules_next_check(p->row.table, &i, &c);) {
		size_t at = m->out->len;
		if (rules_put_portable(m, p->row.table, c.expression)) {
			buf_cut(m->out, at);
			continue;
		}

		emit_put(m, "SELECT iif(my_setting('ignore'),RAISE(IGNORE),RAISE(ABORT,");
		rules_put_failure(m, &c);
		emit_put(m, ")) WHERE NOT ");
		rules_put(p, c.expression, NULL);
		emit_put(m, "; ");
	}
}

static void put_touches(struct rule_program *p)
{
	const struct my_table *t = p->row.table;
	struct emit *m = p->m;

	for (uint32_t i = 0; i < t->columns_n; i++) {
		size_t at = m->out->len;
		if (!(t->columns[i].flags & MY_NOW_ON_UPDATE))
			continue;
		EMIT(m, "iif($n IS $s", t->columns[i].name, p->old.columns[i].as);
		define_if_changed(m, t);
		if (cascade_reaches(t, W_UPDATE))
			emit_term(m, TERM(m, " AND %", cascade_is_direct(m, t, W_UPDATE)));
		emit_put(m, ",");
		stored_now(m, &t->columns[i]);
		EMIT(m, ",$n)", t->columns[i].name);
		changed_take(m, &p->row, i, at);
	}
}

static const struct stored_rule {
	const char *name;
	enum word time, event;
	uint32_t columns; /* flags of the columns that the rule computes; 0: it only checks */
} rules[] = {
	{"before insert", W_BEFORE, W_INSERT, 0},
	{"before update", W_BEFORE, W_UPDATE, 0},
	{"after insert", W_AFTER, W_INSERT, GENERATED},
	{"after update", W_AFTER, W_UPDATE, GENERATED | MY_NOW_ON_UPDATE},
};

static bool may_need(const struct my_table *t, const struct stored_rule *r)
{
	struct my_check first;

	return r->columns ? has_column(t, r->columns) : rules_next_check(t, &(uint32_t){0}, &first);
}

static struct slice body_of(struct emit *m, const struct my_table *t, const struct stored_rule *r)
{
	struct plan scratch;
	struct emit inner = rules_enter(m, &scratch);
	size_t at = m->out->len;
	struct rule_program p;

	if (program_init(&p, &inner, t, t->name, slice_str("NEW"), slice_str("OLD"))) {
		if (r->columns & MY_NOW_ON_UPDATE)
			put_touches(&p);
		(r->columns ? rules_put_correction : put_checks)(&p);
	}

	rules_leave(m, &inner);
	return emit_take(m, at);
}

static bool varies(const struct ast *x)
{
	bool any = x->kind == AST_VARIABLE || x->kind == AST_SYSTEM || ast_is_query(x) ||
		   (x->kind == AST_CALL &&
		    (call_is(x, "RAND RANDOM RANDOM_BYTES UUID UUID_SHORT NOW CURRENT_TIMESTAMP "
				"LOCALTIME LOCALTIMESTAMP SYSDATE CURDATE CURRENT_DATE CURTIME "
				"CURRENT_TIME UTC_DATE UTC_TIME UTC_TIMESTAMP") ||
		     (!x->first && !call_is(x, "PI JSON_ARRAY JSON_OBJECT"))));

	for (x = x->first; x && !any; x = x->next)
		any = varies(x);
	return any;
}

/* A generated value is stored, so it must follow from the row, and from no later generated one. */
static void check_generated(struct emit *m, const struct my_table *t, const struct my_column *c)
{
	struct slice sql;
	const struct ast *x =
		c->generated.p ? define_parse_expression(m, c->generated, &sql) : NULL;

	if (x && varies(x))
		emit_fail(m, 1901, "HY000",
			  "The expression of generated column '%.*s' must depend only on its row",
			  (int)c->name.n, (const char *)c->name.p);
	for (const struct my_column *later = c; x && later < t->columns + t->columns_n; later++)
		if (later->generated.p && scope_uses_name(x, later->name))
			emit_fail(m, 3107, "HY000",
				  "Generated column can refer only to generated columns defined "
				  "prior to it.");
}

/* The row may get its key only when it is written. */
static bool uses_number(struct emit *m, const struct my_table *t)
{
	uint32_t key = define_rowid(t);
	struct slice sql;

	for (uint32_t i = 0; i < t->columns_n && key != UINT32_MAX; i++) {
		const struct ast *x =
			t->columns[i].generated.p
				? define_parse_expression(m, t->columns[i].generated, &sql)
				: NULL;
		if (x && scope_uses_name(x, t->columns[key].name))
			return true;
	}
	return false;
}

void rules_create(struct emit *m, const struct my_table *t, bool if_not_exists)
{
	for (uint32_t i = 0; i < t->columns_n; i++)
		check_generated(m, t, &t->columns[i]);
	for (const struct stored_rule *r = rules; r < rules + sizeof rules / sizeof rules[0]; r++) {
		struct slice body = may_need(t, r) ? body_of(m, t, r) : slice_str("");
		if (!body.n)
			continue;
		emit_put(m, if_not_exists ? "CREATE TRIGGER IF NOT EXISTS " : "CREATE TRIGGER ");
		emit_name(m, define_joined(m, t->name, slice_str(r->name), MARK_RULE));
		emit_printf(m, " %s %s ON ", word_text(r->time), word_text(r->event));
		EMIT(m, "$n WHEN ", t->name);
		if (r->columns && r->event == W_INSERT && uses_number(m, t))
			emit_put(m, "1 OR ");
		rules_put_unplanned(m, t, r->event);
		if (r->columns) {
			emit_put(m, " AND ");
			rules_put_uncorrected(m, t);
		}

		EMIT(m, " BEGIN $sEND", body);
		emit_end_statement(m);
	}
}

static void drop(struct emit *m, struct slice name)
{
	EMIT(m, "DROP TRIGGER IF EXISTS $n", name);
	emit_end_statement(m);
}

void rules_drop(struct emit *m, const struct my_table *t)
{
	const struct catalog *c = m->c->catalog(
		m->c->ctx, m->d->database[0] ? m->d->database : m->c->session->database);

	for (const struct stored_rule *r = rules; r < rules + sizeof rules / sizeof rules[0]; r++) {
		struct slice name = define_joined(m, t->name, slice_str(r->name), MARK_RULE);
		bool users = false; /* a rule without a body has no trigger, so its name is free */
		for (uint32_t i = 0; c && i < c->triggers_n; i++)
			users |= !c->triggers[i].is_rule && my_name_eq(c->triggers[i].name, name);
		if (may_need(t, r) && !users)
			drop(m, name);
	}
	/* They keep their names if SQLite's own ALTER TABLE renames the table. */
	for (uint32_t i = 0; c && i < c->triggers_n; i++)
		if (my_name_eq(c->triggers[i].table, t->name) &&
		    !define_is_touch(t, &c->triggers[i]) &&
		    marks_is_format_2_rule(c->triggers[i].sql))
			drop(m, c->triggers[i].name);
}

void rules_validate(struct emit *m, const struct my_table *t, bool generates)
{
	struct my_check c;
	struct rule_program p;

	if (!program_init(&p, m, t, t->name, t->name, t->name))
		return;
	m->strict = !m->lax;
	m->by_row = true;
	if (generates && has_column(t, GENERATED)) {
		put_update(m, t, NULL);
		emit_end_statement(m);
	}

	for (uint32_t i = 0; rules_next_check(t, &i, &c);) {
		emit_put(m, "SELECT count(my_fail(");
		rules_put_failure(m, &c);
		EMIT(m, ")) FROM $n WHERE NOT ", t->name);
		rules_put(&p, c.expression, NULL);
		emit_end_statement(m);
	}

	m->strict = m->by_row = false;
}
