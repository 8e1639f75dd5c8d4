#include "agent/mysql/session/named.h"

#include "agent/mysql/session/planning.h"
#include "agent/mysql/session/prepared.h"
#include "agent/mysql/session/session.h"
#include "common/mysql/number.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define IMMEDIATE "\xff" /* not valid UTF-8 */

static struct mysql_prepared *find(const struct mysql_session *s, struct slice name)
{
	struct mysql_prepared *p = s->prepared;

	while (p && (strlen(p->name) != name.n ||
		     strncasecmp(p->name, (const char *)name.p, name.n) != 0))
		p = p->next;
	return p;
}

static struct mysql_prepared *find_or_refuse(struct mysql_session *s, struct slice name,
					     const char *to)
{
	struct mysql_prepared *p = name.n ? find(s, name) : NULL;

	if (!p)
		query_refuse(s, 1243, "HY000",
			     "Unknown prepared statement handler (%.*s) given to %s", (int)name.n,
			     (const char *)name.p, to);
	return p;
}

/* Some statements are not allowed as prepared statements. */
static bool may_be_prepared(const struct plan *d)
{
	return !d->tree || (d->tree->kind != AST_PREPARE && d->tree->kind != AST_EXECUTE &&
			    d->tree->kind != AST_DEALLOCATE);
}

/* Like query_translate, which replaces run.d. */
static int translate(struct mysql_session *s, struct mysql_prepared *p, struct err *e)
{
	struct query_run *run = &s->run;
	struct lexer at = run->at;
	size_t left = run->left;

	run->prepared = p;
	run->at = lexer_of(slice_of(p->text, p->text_n), false);
	int rc = query_translate(s, e);
	struct lexeme next = lexer_peek(&run->at);
	run->at = at;
	run->left = left;
	if (rc == 0)
		return my_refuse(e, 1065, "42000", "Query was empty");
	if (rc == 1 && next.kind != LEXEME_END)
		return my_refuse(e, 1064, "42000",
				 "You have an error in your SQL syntax: only one "
				 "statement can be prepared at a time");
	if (rc == 1 && !may_be_prepared(&run->d))
		return my_refuse(e, 1295, "HY000",
				 "This command is not supported in the prepared "
				 "statement protocol yet");
	if (rc == 1 && run->d.params_n > SQL_PARAMS_MAX)
		return my_refuse(e, 1390, "HY000", PREPARED_TOO_MANY_PARAMS);
	return rc;
}

void named_evaluated(struct mysql_session *s, const struct sql_result *r)
{
	const struct my_type unknown = my_type(MY_UNKNOWN);
	struct query_run *run = &s->run;
	struct rd values = r->values;

	run->results.n = 0; /* the function results have been used */
	for (uint32_t i = 0; i < r->columns_n; i++) {
		if (results_keep(&run->results, RESULTS_EVALUATED, &unknown, value_get(&values)))
			continue;
		query_refuse(
			s, 1235, "42000",
			"This version of drover doesn't yet support 'expressions among more than "
			"%d values of EXECUTE'; put them into @variables",
			RESULTS_MAX);
		return;
	}
	run->at.p = run->at.end - run->left;
	run->again = run->repeats = true;
}

/* The statement's i-th expression, which is a literal or a variable unless it was calculated. */
static struct value value_of(const struct mysql_session *s, const struct ast *x, uint32_t i)
{
	const struct returned *evaluated = results_evaluated(&s->run.results);

	if (evaluated && i < s->run.results.n)
		return evaluated[i].value;
	if (x->kind == AST_VARIABLE)
		return variables_user(&s->variables, x->text);
	if (x->kind == AST_INTEGER)
		return value_int(number_read_int(x->text));
	return x->kind == AST_TEXT ? value_text(x->text) : value_null();
}

/* A value that is not a string is not a valid statement. */
static struct slice statement_of(const struct mysql_session *s, const struct ast *x)
{
	struct value v = value_of(s, x->first, 0);

	return v.type == VALUE_TEXT || v.type == VALUE_BLOB ? v.s : slice_str("NULL");
}

void named_prepare(struct mysql_session *s, const struct ast *x)
{
	struct query_run *run = &s->run;
	struct mysql_prepared *old = find(s, x->text), *p;
	char name[sizeof p->name];
	struct err e;

	if (x->text.n == 0 || x->text.n >= sizeof name) {
		query_refuse(s, 1059, "42000", "Identifier name '%.*s' is too long", 64,
			     x->text.n ? (const char *)x->text.p : "");
		return;
	}
	slice_copy(x->text, name, sizeof name);
	if (old)
		prepared_remove(s, old->id);
	p = prepared_keep(s, statement_of(s, x));
	if (!p)
		return;
	memcpy(p->name, name, sizeof name);
	run->purpose = FOR_PREPARED;
	int rc = translate(s, p, &e);
	if (rc == 2) {
		run->purpose = FOR_QUERY;
		planning_wait(s);
		return;
	}
	if (rc < 0)
		query_fail_err(s, &e);
	else if (!prepared_expect(p, run->d.params_n))
		query_fail(s, ERR_NOMEM, "Out of memory for parameters");
	else
		prepared_describe(s);
}

static bool has_text(const struct value *v)
{
	return v->type == VALUE_TEXT || v->type == VALUE_BLOB;
}

static void keep_text(struct buf *to, struct slice *text)
{
	size_t from = to->len;

	buf_append(to, text->p, text->n);
	*text = slice_of(to->data + from, text->n);
}

/* The variables may change before the statement ends: a function that it calls may do so. Their
 * names are freed with the tree of EXECUTE. */
static bool keep_values(struct query_run *run, const struct mysql_prepared *p)
{
	struct buf *to = &run->texts;
	size_t bytes = 0;

	for (uint32_t i = 0; i < p->params_n; i++)
		bytes += (has_text(&p->params[i].value) ? p->params[i].value.s.n : 0) +
			 p->params[i].variable.n;
	buf_clear(to);
	if (bytes && !buf_reserve(to, bytes)) /* it must not move */
		return false;
	for (uint32_t i = 0; i < p->params_n; i++) {
		struct param *one = &p->params[i];
		if (has_text(&one->value))
			keep_text(to, &one->value.s);
		if (one->variable.p)
			keep_text(to, &one->variable);
	}
	return true;
}

/* EXECUTE IMMEDIATE: a statement that is kept until the next such one, under a name that PREPARE
 * cannot be given. NULL: it has been refused. */
static struct mysql_prepared *keep_immediate(struct mysql_session *s, const struct ast *x)
{
	struct mysql_prepared *p = s->prepared;
	uint32_t n = 0;

	while (p && strcmp(p->name, IMMEDIATE) != 0)
		p = p->next;
	if (p)
		prepared_remove(s, p->id);
	if (!(p = prepared_keep(s, statement_of(s, x))))
		return NULL;
	strcpy(p->name, IMMEDIATE);
	for (const struct ast *from = x->first->next; from; from = from->next)
		n++;
	if (prepared_expect(p, n))
		return p;
	query_fail(s, ERR_NOMEM, "Out of memory for parameters");
	return NULL;
}

/* A DECIMAL variable is bound as its digits, as in the binary protocol. */
static void bind_value(const struct mysql_session *s, const struct ast *x, uint32_t i,
		       struct param *to)
{
	bool named = x->kind == AST_VARIABLE;
	const struct variable *v = named ? variables_own(&s->variables, x->text) : NULL;
	bool exact = v && v->type != VALUE_NULL && v->as.base == MY_DECIMAL && v->as.scale;
	bool real = v && v->type == VALUE_REAL && v->as.base != MY_DECIMAL;

	to->variable = named ? x->text : (struct slice){0};
	to->value = exact ? value_text(buf_slice(&v->text)) : value_of(s, x, i);
	to->type = exact ? TYPE_NEWDECIMAL : real ? TYPE_DOUBLE : 0;
}

void named_execute(struct mysql_session *s, const struct ast *x)
{
	bool immediate = !x->text.p;
	struct mysql_prepared *p =
		immediate ? keep_immediate(s, x) : find_or_refuse(s, x->text, "EXECUTE");
	uint32_t n = 0;
	struct err e;

	if (!p)
		return;
	for (const struct ast *from = immediate ? x->first->next : x->first; from;
	     from = from->next, n++)
		if (n < p->params_n)
			bind_value(s, from, n + immediate, &p->params[n]);
	if (n != p->params_n) {
		query_refuse(s, 1210, "HY000", "Incorrect arguments to EXECUTE");
		return;
	}
	if (!keep_values(&s->run, p)) {
		query_fail(s, ERR_NOMEM, "Out of memory for parameters");
		return;
	}
	int rc = translate(s, p, &e);
	if (rc == 2)
		planning_wait(s);
	else if (rc < 0)
		query_fail_err(s, &e);
	else if (immediate && s->run.d.params_n != n)
		query_refuse(s, 1210, "HY000", "Incorrect arguments to EXECUTE");
	else
		query_run(s);
}

void named_deallocate(struct mysql_session *s, const struct ast *x)
{
	struct mysql_prepared *p = find_or_refuse(s, x->text, "DEALLOCATE PREPARE");

	if (!p)
		return;
	prepared_remove(s, p->id);
	query_succeed(s, 0, 0);
}
