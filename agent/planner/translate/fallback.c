#include "agent/planner/translate/fallback.h"

#include "agent/planner/ddl/defaults.h"
#include "agent/planner/error.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/temporary.h"
#include "agent/planner/translate/rewrite.h"
#include "common/mysql/parse/parse.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* --- which rejected statements are tried --- */

static bool is_query(const struct ast *x)
{
	return x->kind == AST_SELECT || x->kind == AST_COMPOUND || x->kind == AST_VALUES;
}

/* rowid, or excluded.a after ON DUPLICATE KEY UPDATE */
static bool has_sqlite_name(const struct ast *x)
{
	if ((x->kind == AST_COLUMN && call_is(x, "rowid _rowid_ oid docid")) ||
	    (x->kind == AST_QUALIFIER && call_is(x, "excluded")))
		return true;
	for (x = x->first; x; x = x->next)
		if (has_sqlite_name(x))
			return true;
	return false;
}

/* SQLite looks up the names and functions of a trigger only when it fires. */
static bool has_known_calls(const struct ast *x)
{
	static const char known[] =
		"raise abs acos asin atan atan2 avg ceil ceiling char coalesce cos count date "
		"datetime degrees exp floor format group_concat hex ifnull iif instr json "
		"json_array json_extract json_insert json_object json_quote json_remove "
		"json_replace json_set json_type json_valid julianday last_insert_rowid length ln "
		"log10 log2 lower ltrim max min nullif pi pow power printf quote radians random "
		"randomblob replace round rtrim sign sin sqrt strftime substr substring sum tan "
		"time total trim trunc typeof unicode unixepoch upper";

	if ((x->kind == AST_CALL && !call_is(x, known)) || x->kind == AST_VARIABLE)
		return false;
	for (x = x->first; x; x = x->next)
		if (!has_known_calls(x))
			return false;
	return true;
}

static bool has_call(const struct ast *x, const char *name)
{
	if (x->kind == AST_CALL && call_is(x, name))
		return true;
	for (x = x->first; x; x = x->next)
		if (has_call(x, name))
			return true;
	return false;
}

static bool adds_one_column(const struct ast *x)
{
	const struct ast *add = x->first->next;

	return add && !add->next && add->kind == AST_ADD && add->first &&
	       add->first->kind == AST_COLUMN_DEF && !add->first->next;
}

static bool has_sqlite_rules(const struct plan_context *c, const struct ast *table)
{
	const struct catalog *all = c->session->database[0] && !ast_find(table, AST_QUALIFIER)
					    ? c->catalog(c->ctx, c->session->database)
					    : NULL;
	const struct catalog_table *t = all ? catalog_table(all, table->text) : NULL;

	return t && !t->ours;
}

/* REFERENCES parent, for its primary key */
static bool omits_parent_key(const struct ast *x)
{
	if (x->kind == AST_REFERENCES)
		return !ast_find(x, AST_NAMES);
	for (x = x->first; x; x = x->next)
		if (omits_parent_key(x))
			return true;
	return false;
}

/* Is the error one of MySQL's restrictions on names or query structure, which SQLite lacks? */
static bool restricts_query(const struct err_detail *error)
{
	unsigned number = error->number;

	return number == 1054 || number == 1060 || number == 1066 ||
	       (number == 1253 && strcmp(error->object, "binary") == 0) ||
	       (number == 1582 && strcasecmp(error->object, "count") == 0);
}

static bool restricts_column(const struct ast *x, const struct err_detail *error)
{
	return error->number == 1074 || (error->number == 1239 && omits_parent_key(x)) ||
	       (error->reason == REASON_UNSUPPORTED_GENERATED && has_known_calls(x));
}

static bool is_restriction(const struct ast *x, const struct err_detail *error,
			   const struct plan_context *c)
{
	unsigned number = error->number;

	switch (x->kind) {
	case AST_INSERT:
	case AST_UPDATE:
	case AST_DELETE:
		/* At PREPARE a write is not sent to SQLite, which so could not reject it. */
		if (c->session->describes)
			return number == 1054 && has_sqlite_name(x);
		return restricts_query(error) ||
		       (number == 1136 && !ast_find(x, AST_NAMES) && !ast_find(x, AST_ROWS));
	case AST_CREATE_TABLE:
		return !(x->flags & (AST_F_TEMPORARY | AST_F_OR_REPLACE)) &&
		       (number == 1170 || number == 1071 || restricts_column(x, error) ||
			(number == 1075 && !ast_find(x, AST_KEY)) ||
			(number == 1060 && ast_find(x, AST_SELECT)));
	case AST_ALTER_TABLE:
		return adds_one_column(x) && has_sqlite_rules(c, x->first) &&
		       (number == 1235 || restricts_column(x, error));
	case AST_CREATE_INDEX:
		return number == 1060 || error->reason == REASON_UNSUPPORTED_KEY;
	case AST_CREATE_VIEW:
		return number == 1060 || number == 1146;
	case AST_CREATE_TRIGGER:
		return has_known_calls(x) &&
		       (has_call(x, "raise") || (number == 1054 && has_sqlite_name(x)) ||
			error->reason == REASON_UNSUPPORTED_IN_TRIGGER);
	default:
		return is_query(x) && restricts_query(error);
	}
}

/* The variables of routines and temporary tables are known to the planner only. */
static bool may_try(struct slice sql, const struct plan_context *c, const struct err_detail *error)
{
	struct parse_options o = {.version = LEXER_VERSION,
				  .modes = sql_mode_of_parser(c->session->variables->modes)};
	struct ast_memory memory = {0};
	struct ast *x = NULL;
	struct err ignored;
	size_t end = 0;

	bool may = (!c->session->frame || c->session->dynamic) &&
		   parse_statement(sql, &o, &end, &memory, &x, &ignored) == 1 &&
		   is_restriction(x, error, c) &&
		   !(temporaries_any(c->temporaries) &&
		     temporary_is_named(c->temporaries, slice_of(sql.p, end)));
	ast_release(&memory);
	return may;
}

bool fallback_was_rejected(const struct plan *d, const struct err *e)
{
	static const unsigned numbers[] = {1052, 1054, 1060, 1064, 1066, 1068, 1105,
					   1111, 1136, 1146, 1222, 1241, 1305, 1582};

	if (!d->refusal || e->code != ERR_SQL)
		return false;
	struct err error = *e;
	mysql_error_of(&error, d, d->database, NULL, false);
	for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
		if (numbers[i] == error.detail.number)
			return true;
	return false;
}

static int warn(struct plan *d, const struct err *error, bool is_warning, struct err *e)
{
	struct plan_note *note = ast_allocate(&d->memory, sizeof *note);
	char *text = ast_allocate(&d->memory, 2 * ERR_TEXT_MAX);

	if (!note || !text)
		return err_set(e, ERR_NOMEM, "no memory for the statement");
	snprintf(text, 2 * ERR_TEXT_MAX, "Executed with SQLite's rules; by MySQL's it fails: %s",
		 error->text);
	*note = (struct plan_note){.next = d->notes,
				   .number = error->detail.number,
				   .text = slice_str(text),
				   .warning = is_warning};
	d->notes = note;
	return 1;
}

static int keep_refusal(struct plan *d, const struct err *error, struct err *e)
{
	struct err *refusal = ast_allocate(&d->memory, sizeof *refusal);

	if (!refusal)
		return err_set(e, ERR_NOMEM, "no memory for the statement");
	*refusal = *error;
	d->refusal = refusal;
	d->uncacheable = true;
	return warn(d, error, true, e);
}

/* --- running them --- */

/* A tree points into its statement's text, which therefore has to live as long. */
static int plan_again(struct plan *d, const struct rewrite *r, const struct plan_context *c,
		      struct err *e)
{
	struct ast_memory *memory = &d->memory;
	size_t end = 0;
	int rc = plan_next(d, buf_slice(&r->out), &end, c, e);

	if (rc != PLAN_DONE || !d->tree)
		return rc;
	uint8_t *name = ast_allocate(memory, d->tree->text.n + 1);
	if (!name)
		return err_set(e, ERR_NOMEM, "no memory for the statement");
	if (d->tree->text.n)
		memcpy(name, d->tree->text.p, d->tree->text.n);
	((struct ast *)d->tree)->text.p = name;
	return rc;
}

static int copy(struct plan *d, const struct rewrite *r, const struct plan_context *c,
		struct err *e)
{
	struct lexer l = lexer_of(buf_slice(&r->out), r->l.literal_backslash);
	int rc = translate_next(d, &l, c->session, e);

	for (size_t at = 0; rc == 1 && at < r->more.len; at++) {
		const char *statement = (const char *)r->more.data + at;
		if (d->statements_n == PLAN_STATEMENTS_MAX)
			return err_set(e, ERR_LIMIT, "the statement has too many parts");
		buf_append(&d->sql, statement, strlen(statement));
		d->ends[d->statements_n++] = d->sql.len;
		at += strlen(statement);
	}
	d->locks |= r->locks;
	return buf_ok(&d->sql) ? rc : err_set(e, ERR_LIMIT, "the statement is too large");
}

static int translate(struct plan *d, struct lexer *l, const struct plan_context *c, struct err *e)
{
	struct rewrite r;
	int rc = PLAN_NOT;

	if (c->session->variables->modes & MODE_SQLITE && !rewrite_is_savepoint(l))
		return translate_next(d, l, c->session, e);
	rewrite_init(&r, l, c);
	bool changed = rewrite_statement(&r);
	if (r.waits) {
		plan_clear(d);
		snprintf(d->database, sizeof d->database, "%s", r.database);
		rc = PLAN_WAITS;
	} else if (changed && r.ambiguous && r.is_mysql) {
		rc = my_refuse(e, 1052, "23000",
			       "Several tables have an index of this name; say which one "
			       "with DROP INDEX ... ON table");
	} else if (changed) {
		rc = r.is_mysql ? plan_again(d, &r, c, e) : copy(d, &r, c, e);
		d->uncacheable |= r.is_mysql;
		d->falls_back |= r.is_mysql;
	}
	if (rc == 1)
		*l = r.l;
	rewrite_done(&r);
	return rc == PLAN_NOT ? translate_next(d, l, c->session, e) : rc;
}

/* SQLite's error would only say that it does not know the word. */
static bool is_on_event(struct lexer l)
{
	struct lexeme verb = lexer_next(&l), object = lexer_next(&l);

	return lexeme_in(&verb, "CREATE ALTER DROP") && lexeme_is(&object, "EVENT");
}

static bool is_allowed(const struct variables *v)
{
	return !v->defaults.mysql && defaults_rules_are(v, "default");
}

/* *e has the parser's or the planner's reason. */
static int translate_uncovered(struct plan *d, struct lexer *l, const struct plan_context *c,
			       struct err *e)
{
	const struct variables *v = c->session->variables;
	bool uncacheable = d->uncacheable;
	struct err cause = *e;

	cause.code = ERR_REFUSED;
	if (!cause.detail.number)
		condition_set(&cause, 1064, "42000");
	if (is_on_event(*l)) {
		*e = cause;
		return ERR_REFUSED;
	}
	int rc = translate(d, l, c, e);
	d->uncacheable |= uncacheable;
	if (rc != 1 || !d->falls_back || v->modes & MODE_SQLITE)
		return rc;
	/* In a routine it is a note, so that it starts no handler for SQLWARNING. */
	if (is_allowed(v))
		return warn(d, &cause, !c->session->frame, e);
	plan_clear(d);
	*e = cause;
	return ERR_REFUSED;
}

int fallback_next(struct plan *d, struct lexer *l, const struct plan_context *c, int planned,
		  struct err *e)
{
	if (planned == PLAN_NOT)
		return translate_uncovered(d, l, c, e);
	if (planned != ERR_REFUSED || !is_allowed(c->session->variables) ||
	    !may_try(slice_of(l->p, (size_t)(l->end - l->p)), c, &e->detail))
		return planned;
	struct err ignored, refusal = *e;
	uint64_t schema = d->schema;
	int rc = translate(d, l, c, &ignored);
	d->schema = schema; /* with newer definitions the planner may accept it */
	return rc == 1 ? keep_refusal(d, &refusal, e) : rc == PLAN_WAITS ? rc : planned;
}
