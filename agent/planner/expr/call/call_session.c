/* Functions whose values are the session's: DATABASE(), LAST_INSERT_ID() …. */
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/variable.h"
#include "common/mysql/number.h"
#include "common/proto/account.h"

#include <stdio.h>

static struct typed text_of(struct emit *m, const char *text)
{
	struct typed t = typed_of(text[0] || m->c->session->variables->defaults.compat ? MY_VARCHAR
										       : MY_NULL);

	t.type.length = 64;
	t.coercion = 3;
	collate_copy(&t, collate_text(m));
	return typed_with(t, text[0] ? term_text(m, emit_keep(m, slice_str(text)))
				     : term_word(m, "NULL"));
}

static struct typed whole_of(struct emit *m, int64_t v, bool is_unsigned)
{
	struct typed t = typed_of(MY_BIGINT);

	t.type.is_unsigned = is_unsigned;
	t.not_null = true;
	return VALUE(m, t, "(%+0)", v); /* in ORDER BY, a bare number would be a position */
}

static struct typed version(struct emit *m)
{
	struct value v = value_null();
	struct typed t = typed_of(MY_VARCHAR);

	variables_get(m->c->session->variables, slice_str("version"), &v);
	t.coercion = 3;
	t.not_null = true;
	return typed_with(t, term_text(m, v.type == VALUE_TEXT ? v.s : slice_str("")));
}

uint64_t session_number(const struct emit *m, const char *setting)
{
	struct value v = value_int(0);
	bool negative;

	variables_get(m->c->session->variables, slice_str(setting), &v);
	return v.type == VALUE_INT ? (uint64_t)v.i : number_from_base(v.s, 10, &negative);
}

struct typed session_id(struct emit *m)
{
	return whole_of(m, (int64_t)m->c->session->last_id, true);
}

/* LAST_INSERT_ID(x) returns x. A write reports it to the client; a query saves it for later. */
static struct typed given_id(struct emit *m, const struct ast *x)
{
	struct typed t = typed_of(MY_BIGINT);

	t.type.is_unsigned = true;
	if (m->d->kind != PLAN_WRITE) {
		struct typed assigned = assigned_resolve(m, x);
		t.not_null = assigned.not_null;
		return typed_with(t, assigned.term);
	}
	m->d->gives_id = true;
	return VALUE(m, t, "my_last_id(%)", convert_from_bytes(m, resolve_value(m, x->first)));
}

static struct typed account_of(struct emit *m, const char *account)
{
	struct slice name = account_name(account);
	char text[ACCOUNT_MAX + 2];

	snprintf(text, sizeof text, "%.*s@%s", (int)name.n, (const char *)name.p,
		 account_host(account));
	return text_of(m, text);
}

/* In a trigger: the user or connection id of the client that writes. Clients of other protocols
 * have their account, and the id 0. */
static struct typed of_writer(struct emit *m, bool connection)
{
	return typed_with(typed_of(connection ? MY_BIGINT : MY_VARCHAR),
			  term_word(m, connection ? "ifnull(0+my_setting('user connection'),0)"
						  : "ifnull(my_setting('user'),'')"));
}

/* LAST_INSERT_ID() and ROW_COUNT() in a trigger, or in a function for each row. */
static struct typed of_program(struct emit *m, const struct ast *x)
{
	struct typed t = whole_of(m, 0, !call_is(x, "ROW_COUNT"));

	if (!m->compiling || call_is(x, "FOUND_ROWS"))
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support '%.*s() in triggers and "
			  "functions for each row'",
			  (int)x->text.n, (const char *)x->text.p);
	if (call_is(x, "ROW_COUNT"))
		return typed_with(t, term_word(m, "my_state('row_count')"));
	if (x->first)
		return VALUE(m, t, "ifnull(my_state('id',%),my_state('id'))",
			     resolve_number(m, x->first));
	m->d->uncacheable = true;
	return VALUE(m, t, "coalesce(my_state('id'),%,0)",
		     m->stored ? term_word(m, "0+my_setting('user last id')") : session_id(m).term);
}

bool call_session(struct emit *m, const struct ast *x, struct typed *ret)
{
	const struct plan_session *s = m->c->session;

	if (m->locals && call_is(x, "LAST_INSERT_ID ROW_COUNT FOUND_ROWS"))
		return *ret = of_program(m, x), true;
	if (m->stored && call_is(x, "USER SESSION_USER SYSTEM_USER CONNECTION_ID"))
		*ret = of_writer(m, call_is(x, "CONNECTION_ID"));
	else if (call_is(x, "DATABASE SCHEMA"))
		*ret = text_of(m, s->database);
	else if (call_is(x, "CURRENT_USER") && s->account)
		*ret = account_of(m, s->account);
	else if (call_is(x, "USER CURRENT_USER SESSION_USER SYSTEM_USER"))
		*ret = text_of(m, s->user);
	else if (call_is(x, "CURRENT_ROLE"))
		*ret = text_of(m, "");
	else if (call_is(x, "VERSION"))
		*ret = version(m);
	else if (call_is(x, "CONNECTION_ID"))
		*ret = whole_of(m, s->connection, true);
	else if (call_is(x, "LAST_INSERT_ID") && x->first)
		return *ret = given_id(m, x), true;
	else if (call_is(x, "LAST_INSERT_ID") && assigned_read(m, x, ret))
		return true;
	else if (call_is(x, "LAST_INSERT_ID"))
		*ret = session_id(m);
	else if (call_is(x, "ROW_COUNT"))
		*ret = whole_of(m, s->changes, false);
	else if (call_is(x, "FOUND_ROWS") && s->found_rows < 0)
		emit_fail(m, 1235, "42000",
			  "FOUND_ROWS() is not known after an empty result with an offset; use "
			  "SQL_CALC_FOUND_ROWS");
	else if (call_is(x, "FOUND_ROWS"))
		*ret = whole_of(m, s->found_rows, false);
	else
		return false;
	m->d->uncacheable = true;
	if (x->first)
		call_wrong_count(m, x);
	return true;
}
