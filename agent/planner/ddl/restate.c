#include "agent/planner/ddl/restate.h"

#include "agent/planner/ddl/definer.h"
#include "agent/planner/ddl/event.h"
#include "agent/planner/expr/clock.h"
#include "agent/planner/show/show.h"
#include "common/mysql/parse/lexer.h"
#include "common/proto/origin.h"

#include <inttypes.h>

void restate_table(struct emit *m, const struct catalog *c, const struct my_table *t)
{
	uint32_t flags = m->statement->flags;
	size_t at = m->out->len;

	if (!emit_ok(m) || !m->c->session->applications)
		return;
	struct my_table arranged = show_arranged(m, c, t, MY_FORM_DUMP);
	my_table_print(&arranged, MY_FORM_DUMP, m->out);
	emit_insert(m, at + strlen("CREATE TABLE "),
		    flags & AST_F_IF_NOT_EXISTS ? "IF NOT EXISTS " : "");
	if (flags & AST_F_OR_REPLACE && catalog_table(c, t->name))
		emit_insert(m, at + strlen("CREATE "), "OR REPLACE ");
	m->origin.sql = emit_take(m, at);
}

void restate_database(struct emit *m, uint16_t collation)
{
	size_t at = m->out->len;

	emit_put(m, "ALTER DATABASE COLLATE ");
	my_collation_show(collation_of(collation ? collation : COLLATION_UTF8MB4_BIN), MY_FORM_DUMP,
			  m->out);
	m->origin.sql = emit_take(m, at);
}

/* --- the client's text --- */

struct copier {
	struct emit *m;
	struct my_lexer lexer;
	struct my_token next;
	struct slice gap; /* before `next` */
};

static void advance(struct copier *k)
{
	const struct my_lexer before = k->lexer;

	emit_spend(k->m, 1);
	k->next = my_lexer_next(&k->lexer);
	k->gap = slice_of(before.p, (size_t)(before.begin + k->next.at - before.p));
	if (k->lexer.executable != before.executable || slice_has(k->gap, "/*!") ||
	    slice_has(k->gap, "/*M!"))
		k->gap = slice_str(" ");
}

static bool is_before(const struct copier *k, uint32_t end)
{
	return emit_ok(k->m) && k->next.word != S_END && k->next.at < end;
}

static void skip_to(struct copier *k, uint32_t end)
{
	while (is_before(k, end))
		advance(k);
}

static void copy_to(struct copier *k, uint32_t end)
{
	for (; is_before(k, end); advance(k))
		EMIT(k->m, "$s$s", k->gap, slice_of(k->m->sql.p + k->next.at, k->next.n));
}

static bool ends_modifiers(enum word word)
{
	return word == W_DEFINER || word == W_SQL || word == W_VIEW || word == W_TRIGGER ||
	       word == W_FUNCTION || word == W_PROCEDURE || word == W_EVENT;
}

/* The object must not get the privileges of the account that repeats the statement. */
static void name_definer(struct copier *k, const struct ast *x, const char *definer)
{
	const struct ast *clause = ast_option(x, W_DEFINER), *body = x->first;
	struct emit *m = k->m;
	const struct attributes shown = {.definer = definer ? definer : m->c->session->user,
					 .created_s = 1};

	if (!definer && x->kind == AST_CREATE_ROUTINE) {
		while (body->next)
			body = body->next;
		copy_to(k, body->at);
		emit_put(m, " SQL SECURITY INVOKER ");
		return;
	}
	while (is_before(k, x->at + x->n) && !ends_modifiers(k->next.word))
		copy_to(k, k->next.at + 1);
	if (clause)
		skip_to(k, clause->at + clause->n);
	EMIT(m, " $s", definer_clause(m, &shown));
}

static void fix_schedule(struct copier *k, const struct ast *x, const struct event *e)
{
	for (x = x->first; x; x = x->next) {
		if (x->kind != AST_OPTION || (x->word != W_AT && x->word != W_EVERY &&
					      x->word != W_STARTS && x->word != W_ENDS))
			continue;
		copy_to(k, x->at);
		skip_to(k, x->at + x->n);
		if (x->word == W_EVERY)
			EMIT(k->m, " $t $s ", e->every, e->unit);
		else
			emit_printf(k->m, " FROM_UNIXTIME(%" PRId64 ") ",
				    x->word == W_ENDS ? e->ends_s : e->starts_s);
	}
}

/* Adds the COLLATE clauses that defaults.h has put into the tree, and omits what it ignores. */
static void follow_defaults(struct copier *k, const struct ast *x)
{
	for (x = x->first; x; x = x->next) {
		if (x->kind == AST_OPTION && x->word == W_COLLATE && x->first && !x->first->n) {
			copy_to(k, x->at + x->n);
			EMIT(k->m, " COLLATE $s ", x->first->text);
		} else if (x->kind == AST_REFERENCES && x->flags & AST_F_IGNORE) {
			copy_to(k, x->at);
			skip_to(k, x->at + x->n);
		}
		follow_defaults(k, x);
	}
}

static void put_text(struct emit *m, const struct ast *x)
{
	const struct parse_options o = {.modes = m->modes, .version = LEXER_VERSION};
	struct copier k = {.m = m, .lexer = my_lexer_of(m->sql, &o)};

	advance(&k);
	skip_to(&k, x->at);
	k.gap.n = 0;
	if (x->kind == AST_EVENT && m->d->event) {
		name_definer(&k, x, m->d->event->event.attributes.definer);
		fix_schedule(&k, x, &m->d->event->event);
	} else if (x->kind == AST_CREATE_VIEW || x->kind == AST_CREATE_TRIGGER ||
		   (x->kind == AST_CREATE_ROUTINE && k.next.word == W_CREATE)) {
		name_definer(&k, x, m->origin.definer);
	} else if (x->kind == AST_ALTER_TABLE) {
		follow_defaults(&k, x);
	}
	copy_to(&k, x->at + x->n);
}

/* DROP TABLE and RENAME TABLE may name tables of both kinds. */
static void put_without_temporary(struct emit *m, const struct ast *x)
{
	bool renames = x->kind == AST_RENAME_TABLES;
	unsigned n = 0;

	for (x = x->first; x; x = x->next) {
		if (x->kind != AST_TABLE || temporary_is(x->text))
			continue;
		if (n++ == 0)
			emit_put(m, renames ? "RENAME TABLE " : "DROP TABLE IF EXISTS ");
		else
			emit_put(m, renames && n % 2 == 0 ? " TO " : ", ");
		emit_name(m, x->text);
	}
}

/* false: it has no equivalent, like a table with SQLite's rules. */
static bool put_statement(struct emit *m, const struct ast *x)
{
	if (m->d->temporary && (x->kind == AST_DROP_OBJECTS || x->kind == AST_RENAME_TABLES))
		put_without_temporary(m, x);
	else if (m->d->temporary > TEMPORARY_USED)
		return true;
	else if (m->origin.sql.n)
		emit_slice(m, m->origin.sql);
	else if (x->kind == AST_CREATE_TABLE)
		return false;
	else
		put_text(m, x);
	return true;
}

static struct slice setting(const struct variables *v, const char *name)
{
	struct value value;

	return variables_get(v, slice_str(name), &value) ? value.s : slice_str("");
}

void restate_statement(struct emit *m, const struct ast *x)
{
	const struct variables *v = m->c->session->variables;
	bool is_table = x->kind == AST_CREATE_TABLE;
	struct plan *d = m->d;
	size_t at = m->out->len;

	if (!d->changes_schema || d->kind != PLAN_WRITE || x->kind == AST_MAINTAIN ||
	    !m->c->session->applications || !emit_ok(m) || !d->descriptors_n || d->per_user ||
	    d->temporary == TEMPORARY_MADE || !put_statement(m, x))
		return;
	/* A table's definition has its defaults in UTC, and needs backslash escapes. */
	const struct origin o = {
		.flags = (v->foreign_key_checks ? ORIGIN_CHECKS_FOREIGN_KEYS : 0u) |
			 (is_table ? ORIGIN_FILLS : 0u),
		.time_us = d->event ? (uint64_t)d->event->event.altered_s * 1000000
				    : clock_of_definition_us(m),
		.sql = emit_take(m, at),
		.sql_mode = is_table ? slice_str("NO_ENGINE_SUBSTITUTION") : v->modes_text,
		.time_zone = is_table ? slice_str("+00:00") : setting(v, "time_zone"),
		.collation = setting(v, "collation_connection"),
	};
	origin_encode(&o, m->out);
	d->descriptors[0].origin = emit_take(m, at);
}
