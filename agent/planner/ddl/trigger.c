#include "agent/planner/ddl/trigger.h"

#include "agent/planner/authorize.h"
#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/definer.h"
#include "agent/planner/dml/each_row.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/typed.h"
#include "agent/planner/per_user.h"
#include "agent/planner/routine/called.h"
#include "agent/planner/rules/cascade.h"
#include "agent/planner/rules/rules.h"
#include "common/sql_token.h"

#include <string.h>

/* The sql_mode flags that a trigger of release 0.2.0 takes from the session that parses it. */
#define PARSER_MODES                                                               \
	(MODE_ANSI_QUOTES | MODE_NO_BACKSLASH_ESCAPES | MODE_HIGH_NOT_PRECEDENCE | \
	 MODE_REAL_AS_FLOAT)
#define OLDER_MODES (MODE_PIPES_AS_CONCAT | MODE_STRICT_TRANS_TABLES | MODE_NO_ENGINE_SUBSTITUTION)

/* --- definitions that are there --- */

static enum word word_behind(struct slice *text)
{
	static const enum word words[] = {W_BEFORE, W_AFTER, W_INSERT, W_UPDATE, W_DELETE};

	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
		if (slice_take(text, word_text(words[i])) && slice_take(text, " "))
			return words[i];
	}
	return 0;
}

/* The body's text behind CREATE TRIGGER, so that it parses by itself. */
static const struct ast *parse_body_of(struct emit *m, struct slice text, struct slice *ret_sql)
{
	static const char before[] = "CREATE TRIGGER x BEFORE INSERT ON x FOR EACH ROW ";
	struct buf sql;

	buf_init(&sql, PLAN_SQL_BYTES_MAX);
	buf_append(&sql, before, sizeof before - 1);
	buf_append(&sql, text.p, text.n);
	const struct ast *x = define_parse(m, buf_slice(&sql), ret_sql);
	buf_done(&sql);
	for (x = x ? x->first : NULL; x && x->next;)
		x = x->next;
	return x;
}

static void read_settings(struct slice text, struct trigger *to)
{
	to->interpreted = slice_take(&text, MARK_PROGRAM);
	const uint8_t *end = text.p + text.n, *space = memchr(text.p, ' ', text.n);
	const struct my_collation *c =
		space ? collation_named(slice_of(text.p, (size_t)(space - text.p))) : NULL;

	to->compiled = true;
	to->collation = c ? c->id : COLLATION_UTF8MB4_BIN;
	to->modes = space ? sql_mode_read(slice_of(space + 1, (size_t)(end - space - 1)), NULL) : 0;
}

bool trigger_read(struct emit *m, const struct catalog_trigger *from, struct trigger *ret)
{
	struct slice text = marks_trigger_note(from->sql),
		     settings = marks_trigger_settings(from->sql);
	uint8_t *space = text.p ? emit_memory(m, text.n + 1) : NULL;

	if (!space)
		return false;
	unsigned modes = m->modes;
	*ret = (struct trigger){.name = from->name,
				.attributes = from->attributes,
				.modes = (m->c->session->variables->modes & PARSER_MODES) |
					 OLDER_MODES};
	if (settings.p)
		read_settings(settings, ret);
	ret->time = word_behind(&text);
	ret->event = word_behind(&text);
	m->modes = sql_mode_of_parser(ret->modes);
	ret->body = parse_body_of(m, marks_unescape(text, space), &ret->sql);
	m->modes = modes;

	const struct catalog *c = m->defined ? m->defined : m->fires;
	if (!c && ret->interpreted && m->statement && m->statement->kind == AST_CREATE_TRIGGER)
		c = each_row_catalog(m);
	if (c && ret->body && ret->time == W_BEFORE && ast_has(ret->body, AST_INVOKE))
		called_mark(m, c, ret->body);
	ret->sets = ret->body && ret->time == W_BEFORE && trigger_sets(NULL, ret->body, NULL);
	return ret->time && ret->event && ret->body;
}

bool trigger_sets(const struct my_table *t, const struct ast *body, bool *ret_columns)
{
	const struct ast *column = body->kind == AST_ASSIGN ? body->first
				   : body->kind == AST_COLUMN && body->flags & AST_F_OUT ? body
											 : NULL;
	const struct ast *row = column ? ast_find(column, AST_QUALIFIER) : NULL;
	bool any = row && my_name_eq(row->text, slice_str("NEW"));
	uint32_t i = any && t ? my_table_column(t, column->text) : UINT32_MAX;

	if (i != UINT32_MAX && ret_columns)
		ret_columns[i] = true;
	for (const struct ast *child = body->first; child; child = child->next)
		any |= trigger_sets(t, child, ret_columns);
	return any;
}

bool trigger_keeps_null(const struct my_column *c)
{
	return c->flags & MY_NOT_NULL && !(c->flags & (MY_HAS_DEFAULT | MY_AUTO_INCREMENT)) &&
	       (!my_type_binary(c->type) || c->type.validated) && c->type.base != MY_ENUM &&
	       c->type.base != MY_BIT;
}

const bool *trigger_gives(struct emit *m, const struct catalog *c, const struct my_table *t)
{
	bool *columns = c->triggers_n ? emit_memory(m, t->columns_n + 1) : NULL;
	struct trigger trigger;

	for (uint32_t i = 0; columns && i < c->triggers_n; i++)
		if (rules_fires(m, &c->triggers[i], t) &&
		    trigger_read(m, &c->triggers[i], &trigger) && trigger.time == W_BEFORE &&
		    trigger.event == W_INSERT)
			trigger_sets(t, trigger.body, columns);
	return columns;
}

/* --- writing --- */

struct trigger_gen {
	struct emit *m;
	const struct catalog *c;
	const struct my_table *t;
	struct trigger
		*triggers; /* the new one, and the table's others: those that fire last first */
	uint32_t triggers_n;
	bool sets; /* some set columns of NEW */
};

/* Whether this BEFORE trigger must run after the row is written. That applies to all BEFORE
 * triggers of an event once one of them sets NEW, since the others may read the new value. */
static bool is_behind(const struct trigger_gen *a, const struct trigger *trigger)
{
	for (uint32_t i = 0; i < a->triggers_n; i++)
		if (a->triggers[i].sets && a->triggers[i].event == trigger->event)
			return trigger->time == W_BEFORE;
	return false;
}

/* By column: whether another trigger for the same event assigns it with SET NEW.a. */
static bool *stored_before(const struct trigger_gen *a, const struct trigger *trigger)
{
	bool *columns = emit_memory(a->m, a->t->columns_n + 1);

	for (uint32_t i = 0; columns && i < a->triggers_n; i++)
		if (&a->triggers[i] != trigger && a->triggers[i].sets &&
		    a->triggers[i].event == trigger->event)
			trigger_sets(a->t, a->triggers[i].body, columns);
	return columns;
}

/* MySQL's text, for SHOW and for dumps. Returns where its settings begin in the output. */
static size_t put_note(struct emit *m, const struct trigger *trigger)
{
	emit_printf(m, MARK_NOTE "%s %s ", word_text(trigger->time), word_text(trigger->event));
	marks_escape(slice_of(trigger->sql.p + trigger->body->at, trigger->body->n), m->out);
	size_t settings_at = m->out->len + strlen(MARK_SETTINGS);
	if (trigger->compiled) {
		emit_printf(m, MARK_SETTINGS "%s ", collation_of(trigger->collation)->name);
		sql_mode_write(trigger->modes, m->out);
	}
	emit_put(m, "*/");
	attributes_write(&trigger->attributes, m->out);
	emit_put(m, " ");
	return settings_at;
}

static void put_legacy(const struct trigger_gen *a, const struct trigger *trigger,
		       const bool *stored)
{
	struct emit *m = a->m;

	m->function_limit = FUNCTION_LIMIT_SQLITE;
	trigger_put_body(m, a->c, a->t, trigger, stored);
	m->function_limit = FUNCTION_LIMIT_NONE;
	/* A body that the planner cannot translate is left to SQLite, unless it calls a function
	 * that SQLite lacks. */
	if (m->uncovered &&
	    !define_is_portable(slice_of(trigger->sql.p + trigger->body->at, trigger->body->n))) {
		m->uncovered = false;
		emit_unsupported(m, REASON_UNSUPPORTED_IN_TRIGGER,
				 "'functions that SQLite lacks in triggers'");
	}
}

/* Gives the columns of NEW the values that MySQL has there. */
static void see_row(struct rule_program *p, const struct trigger *trigger, const bool *stored)
{
	const struct my_table *t = p->row.table;
	bool inserting = trigger->time == W_BEFORE && trigger->event == W_INSERT;
	struct emit *m = p->m;

	for (uint32_t i = 0; i < t->columns_n; i++) {
		size_t at = m->out->len;
		if (stored && stored[i]) {
			EMIT(m, "(SELECT $n FROM $n WHERE _rowid_=NEW._rowid_)", t->columns[i].name,
			     t->name);
		} else {
			emit_slice(m, p->row.columns[i].as);
		}
		if (inserting && trigger_keeps_null(&t->columns[i]))
			emit_wrap(m, at, "nullif(", ",x'')");
		else if (inserting && !stored && t->columns[i].flags & MY_AUTO_INCREMENT)
			emit_wrap(m, at, "ifnull(nullif(", ",-1),0)");
		p->row.columns[i].as = emit_take(m, at);
	}
	rules_expand(p);
}

/* Returns the state in which the compilation has ended. */
static struct emit compile(const struct trigger_gen *a, struct trigger trigger, const bool *stored,
			   bool interpreted, struct plan *scratch)
{
	struct emit inner = rules_enter(a->m, scratch);
	struct rule_program p;

	trigger.interpreted = interpreted;
	if (program_init(&p, &inner, a->t, trigger.name, slice_str("NEW"), slice_str("OLD"))) {
		see_row(&p, &trigger, stored);
		program_compile(&p, &trigger);
		if (trigger.sets)
			rules_put_correction(&p);
	}
	return inner;
}

/* As in MySQL, a missing table or function is an error only when the trigger fires, and so is
 * anything that a later schema change has broken. Returns whether it is interpreted. */
static bool put_compiled(const struct trigger_gen *a, const struct trigger *trigger,
			 const bool *stored)
{
	struct plan scratch;
	struct emit *m = a->m;
	bool is_new = trigger->sql.p == m->sql.p;
	size_t at = m->out->len;

	if (!emit_ok(m))
		return false;
	struct emit inner = compile(a, *trigger, stored, false, &scratch);
	bool interpreted = inner.rc == ERR_REFUSED && m->e->detail.number == 1235 &&
			   m->c->session->applications && !a->t->legacy;
	if (interpreted) {
		buf_cut(m->out, at);
		inner = compile(a, *trigger, stored, true, &scratch);
	}
	bool uncovered = inner.uncovered;
	bool awaits = uncovered && inner.missing_function.n &&
		      !my_name_eq(inner.missing_function, slice_str("RAISE"));
	inner.uncovered = false;
	if (inner.missing.n)
		emit_fail(&inner, 1146, "42S02",
			  "Table '%s.%.*s' doesn't exist; if it does, run ALTER TABLE %.*s FORCE",
			  a->c->database, (int)inner.missing.n, (const char *)inner.missing.p,
			  (int)a->t->name.n, (const char *)a->t->name.p);
	else if (awaits)
		emit_fail(&inner, 1305, "42000", "FUNCTION %s.%.*s does not exist", a->c->database,
			  (int)inner.missing_function.n, (const char *)inner.missing_function.p);
	else if (uncovered)
		emit_unsupported(&inner, REASON_UNSUPPORTED_IN_TRIGGER,
				 "'functions that SQLite lacks in triggers, unless MySQL has them "
				 "built in'");
	if (inner.rc == ERR_REFUSED && (inner.missing.n || awaits || !is_new)) {
		emit_note(m, 1105, "Trigger '%.*s' fails until this is resolved: %s",
			  (int)trigger->name.n, (const char *)trigger->name.p, m->e->text);
		buf_cut(m->out, at);
		emit_put(m, MARK_BROKEN);
		emit_condition(m, m->e);
		emit_put(m, "); ");
		return false;
	}
	rules_leave(m, &inner);
	emit_put(m, m->out->len == at ? "SELECT 0; " : "");
	return interpreted;
}

static void put_condition(const struct trigger_gen *a, const struct trigger *trigger)
{
	struct emit *m = a->m;
	bool has_roles = m->c->session->applications;
	const char *between = has_roles ? " AND " : "WHEN ";

	emit_put(m, has_roles ? MARK_AT_ORIGIN : "FOR EACH ROW ");
	if (a->sets && a->t->legacy && trigger->event == W_UPDATE) {
		emit_put(m, between);
		EMIT(m, "NOT EXISTS(SELECT 1 FROM sqlite_sequence WHERE name=$t)",
		     define_joined(m, a->t->name, slice_str(""), "#set"));
		between = " AND ";
	}
	if (!emit_is_legacy(m) && trigger->event == W_UPDATE) {
		emit_put(m, between);
		rules_put_uncorrected(m, a->t);
		between = " AND ";
	}
	if (cascade_reaches(a->t, trigger->event)) {
		emit_term(m, TERM(m, "%%", between, cascade_is_direct(m, a->t, trigger->event)));
		between = " AND ";
	}
	if (!a->t->legacy && trigger->time == W_BEFORE && trigger->event != W_DELETE) {
		emit_put(m, between);
		rules_put_unplanned(m, a->t, trigger->event);
	}
}

static bool names_format_2(const struct catalog *c, const struct ast *x)
{
	const struct catalog_table *found = x->kind == AST_TABLE ? catalog_table(c, x->text) : NULL;
	bool any = found && !found->table.legacy;

	for (x = x->first; x && !any; x = x->next)
		any = names_format_2(c, x);
	return any;
}

/* A routine may have more triggers than a plan has statements, so from some point on they share
 * one. */
static void end_statement(struct emit *m)
{
	if (m->defined && m->d->statements_n > PLAN_STATEMENTS_MAX / 2)
		emit_put(m, ";");
	else
		emit_end_statement(m);
}

static void put_trigger(const struct trigger_gen *a, const struct trigger *given,
			bool if_not_exists)
{
	struct emit *m = a->m;
	struct trigger trigger = *given;
	bool behind = is_behind(a, given), before = trigger.time == W_BEFORE && !behind;

	trigger.compiled |= !a->t->legacy || names_format_2(a->c, trigger.body);
	trigger.collation = trigger.collation ? trigger.collation : COLLATION_UTF8MB4_BIN;
	emit_put(m, if_not_exists ? "CREATE TRIGGER IF NOT EXISTS " : "CREATE TRIGGER ");
	emit_name(m, trigger.name);
	emit_printf(m, " %s %s ON ", before ? "BEFORE" : "AFTER", word_text(trigger.event));
	EMIT(m, "$n ", a->t->name);
	put_condition(a, &trigger);
	emit_put(m, " BEGIN ");
	size_t settings_at = put_note(m, &trigger);
	size_t at = m->out->len;
	if (!trigger.compiled && authorize_trigger(m, a->t->name, &trigger))
		emit_wrap(m, at, "SELECT ", "; ");
	m->row = a->t;
	m->unborn = behind && trigger.event == W_INSERT;
	const bool *stored = before ? NULL : stored_before(a, given);
	if (!trigger.compiled)
		put_legacy(a, &trigger, stored);
	else if (put_compiled(a, &trigger, stored))
		emit_insert(m, settings_at, MARK_PROGRAM);
	m->row = NULL;
	m->unborn = false;
	emit_put(m, "END");
	end_statement(m);
}

static void put_drop(struct emit *m, struct slice name)
{
	EMIT(m, "DROP TRIGGER IF EXISTS $n", name);
	end_statement(m);
}

/* Creates the table's triggers in reverse firing order, since SQLite fires the newest first. `new`
 * is the one that CREATE TRIGGER `x` adds, or NULL. */
static void put_all(const struct trigger_gen *a, const struct trigger *new, const struct ast *x)
{
	for (uint32_t i = 0; i < 2 * a->triggers_n && emit_ok(a->m); i++) {
		const struct trigger *trigger = &a->triggers[i % a->triggers_n];
		if (is_behind(a, trigger) != (i >= a->triggers_n))
			continue;
		if (trigger == new) {
			if (x->flags & AST_F_OR_REPLACE)
				put_drop(a->m, trigger->name);
			put_trigger(a, trigger, x->flags & AST_F_IF_NOT_EXISTS);
		} else if (!new || a->sets ||
			   (trigger->time == new->time && trigger->event == new->event)) {
			put_drop(a->m, trigger->name);
			put_trigger(a, trigger, false);
		}
	}
}

/* Makes sure that sqlite_sequence exists. SQLite creates it with the first AUTOINCREMENT table. */
static void put_sequence(struct emit *m, const struct catalog *c)
{
	for (uint32_t i = 0; i < c->tables_n; i++)
		if (c->tables[i].ours && my_table_numbered(&c->tables[i].table) != UINT32_MAX &&
		    define_rowid(&c->tables[i].table) == my_table_numbered(&c->tables[i].table))
			return;
	emit_put(m, "CREATE TABLE `#set`(a INTEGER PRIMARY KEY AUTOINCREMENT)");
	emit_end_statement(m);
	emit_put(m, "DROP TABLE `#set`");
	emit_end_statement(m);
}

/* Rejects an invalid NEW.a or OLD.a now, since it would make every write to the table fail. */
static void check_column(struct emit *m, const struct trigger *trigger, const struct my_table *t,
			 const struct ast *column)
{
	const struct ast *row = ast_find(column, AST_QUALIFIER);
	bool new = row &&my_name_eq(row->text, slice_str("NEW")),
	     old = row &&my_name_eq(row->text, slice_str("OLD"));

	if (new && trigger->event == W_DELETE)
		emit_fail(m, 1363, "HY000", "There is no NEW row in on DELETE trigger");
	else if (old && trigger->event == W_INSERT)
		emit_fail(m, 1363, "HY000", "There is no OLD row in on INSERT trigger");
	else if ((new || old) && my_table_column(t, column->text) == UINT32_MAX)
		emit_fail(m, 1054, "42S22", "Unknown column '%.*s' in '%s'", (int)column->text.n,
			  (const char *)column->text.p, new ? "NEW" : "OLD");
}

static void check(struct emit *m, const struct trigger *trigger, const struct my_table *t,
		  const struct ast *x)
{
	const struct ast *column = x->kind == AST_ASSIGN ? x->first : NULL;
	const struct ast *row = column ? ast_find(column, AST_QUALIFIER) : NULL;

	if (row && my_name_eq(row->text, slice_str("OLD")))
		emit_fail(m, 1362, "HY000", "Updating of OLD row is not allowed in trigger");
	else if (row && my_name_eq(row->text, slice_str("NEW")) && trigger->time == W_AFTER &&
		 trigger->event != W_DELETE)
		emit_fail(m, 1362, "HY000", "Updating of NEW row is not allowed in after trigger");
	if (x->kind == AST_COLUMN)
		check_column(m, trigger, t, x);
	/* In a legacy table, these would keep the values of the session that creates the
	 * trigger. */
	if ((x->kind == AST_SYSTEM && t->legacy) ||
	    (x->kind == AST_CALL && t->legacy &&
	     call_is(x, "LAST_INSERT_ID ROW_COUNT FOUND_ROWS USER "
			"SESSION_USER SYSTEM_USER CONNECTION_ID")))
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support '%.*s in triggers'",
			  (int)(x->n < 60 ? x->n : 60), (const char *)m->sql.p + x->at);
	for (const struct ast *child = x->first; child; child = child->next)
		check(m, trigger, t, child);
}

static void add_others(struct trigger_gen *a, struct slice table, struct slice but)
{
	for (uint32_t i = 0; i < a->c->triggers_n; i++) {
		struct trigger *other = &a->triggers[a->triggers_n];
		if (my_name_eq(a->c->triggers[i].table, table) &&
		    !my_name_eq(a->c->triggers[i].name, but) &&
		    trigger_read(a->m, &a->c->triggers[i], other)) {
			a->triggers_n++;
			a->sets |= other->sets;
		}
	}
}

void trigger_remake(struct emit *m, const struct catalog *c, const struct my_table *t)
{
	struct trigger_gen a = {.m = m, .c = c, .t = t};

	a.triggers = emit_memory(m, (c->triggers_n + 1) * sizeof *a.triggers);
	if (!a.triggers)
		return;
	add_others(&a, t->name, (struct slice){0});
	put_all(&a, NULL, NULL);
}

/* It fires last, unless FOLLOWS or PRECEDES tells its place. */
static struct trigger *place(struct trigger_gen *a, const struct trigger *new,
			     const struct ast *beside)
{
	uint32_t at = 0;

	if (beside) {
		struct slice name = per_user_trigger(a->m, a->c, beside->text, false);
		while (at < a->triggers_n && !my_name_eq(a->triggers[at].name, name))
			at++;
		if (at == a->triggers_n || a->triggers[at].time != new->time ||
		    a->triggers[at].event != new->event) {
			emit_fail(a->m, 4031, "HY000",
				  "Referenced trigger '%.*s' for the given action time and event "
				  "type does not exist",
				  (int)beside->text.n, (const char *)beside->text.p);
			return NULL;
		}
		at += beside->word == W_PRECEDES;
	}
	for (uint32_t i = a->triggers_n++; i > at; i--)
		a->triggers[i] = a->triggers[i - 1];
	a->triggers[at] = *new;
	a->sets |= new->sets;
	return &a->triggers[at];
}

static bool is_there(const struct catalog *c, struct slice name)
{
	for (uint32_t i = 0; i < c->triggers_n; i++)
		if (my_name_eq(c->triggers[i].name, name))
			return true;
	return false;
}

void plan_create_trigger(struct emit *m, const struct ast *x)
{
	const struct ast *table = ast_find(x, AST_TABLE), *body = x->first;
	const struct catalog_table *t = define_finds(m, table) ? emit_table(m, table) : NULL;
	const struct catalog *c = t ? emit_catalog(m, table) : NULL;
	struct trigger_gen a = {.m = m, .c = c, .t = t ? &t->table : NULL};

	a.triggers = c ? emit_memory(m, (c->triggers_n + 1) * sizeof *a.triggers) : NULL;
	if (!a.triggers)
		return;
	const struct ast *database = ast_find(x, AST_QUALIFIER);
	if (database && !my_name_eq(database->text, slice_str(c->database)))
		emit_fail(m, 1435, "HY000",
			  "Trigger in wrong schema: its table is in '%s'; qualify both with the "
			  "same database",
			  c->database);
	if (a.t->is_view)
		emit_fail(m, 1347, "HY000", "'%s.%.*s' is not of type 'BASE TABLE'", c->database,
			  (int)a.t->name.n, (const char *)a.t->name.p);
	while (body->next)
		body = body->next;
	if (x->word == W_BEFORE)
		called_mark(m, c, body);
	bool own = per_user_is(c, table->text);
	const struct trigger new = {.name = own ? per_user_trigger(m, c, x->text, true) : x->text,
				    .time = x->word,
				    .attributes = definer_attributes(m, c, x),
				    .event = ast_find(x, AST_UNIT)->word,
				    .body = body,
				    .sql = m->sql,
				    .modes = m->c->session->variables->modes,
				    .collation = m->c->session->variables->collation,
				    .sets = trigger_sets(NULL, body, NULL)};
	check(m, &new, a.t, body);
	if (memchr(m->sql.p + body->at, 0, body->n)) /* older releases could not read the note */
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support 'a zero byte in a trigger'; "
			  "write it as \\0");
	if (!(x->flags & AST_F_IF_NOT_EXISTS) || !is_there(c, new.name))
		add_others(&a, a.t->name, new.name);
	const struct trigger *placed = place(&a, &new, ast_find(x, AST_PLACE));
	if (a.t->legacy)
		put_sequence(m, c);
	if (placed)
		put_all(&a, placed, x);
}
