/* Functions whose values are the session's: DATABASE(), LAST_INSERT_ID() …. */
#include "agent/planner/expr/call.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/variable.h"
#include "common/mysql/number.h"
#include "common/proto/account.h"

#include <stdio.h>

static struct typed put_text(struct emit *m, const char *text)
{
	struct typed t = typed_of(text[0] ? MY_VARCHAR : MY_NULL);

	t.type.length = 64;
	t.coercion = 3;
	collate_copy(&t, collate_text(m));
	if (text[0])
		emit_text(m, slice_str(text));
	else
		emit_put(m, "NULL");
	return t;
}

static struct typed put_whole(struct emit *m, int64_t v, bool is_unsigned)
{
	struct typed t = typed_of(MY_BIGINT);

	t.type.is_unsigned = is_unsigned;
	t.not_null = true;
	emit_printf(m, "%lld", (long long)v);
	return t;
}

static struct typed version(struct emit *m)
{
	struct value v = value_null();
	struct typed t = typed_of(MY_VARCHAR);

	variables_get(m->c->session->variables, slice_str("version"), &v);
	emit_text(m, v.type == VALUE_TEXT ? v.s : slice_str(""));
	t.coercion = 3;
	t.not_null = true;
	return t;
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
	return put_whole(m, (int64_t)m->c->session->last_id, true);
}

/* LAST_INSERT_ID(x) is x, and what the client is told, or later calls in a query. */
static struct typed put_told(struct emit *m, const struct ast *x)
{
	struct typed t = typed_of(MY_BIGINT);

	t.type.is_unsigned = true;
	if (m->d->kind != PLAN_WRITE) {
		t.not_null = assigned_write(m, x).not_null;
		return t;
	}
	emit_put(m, "my_last_id(");
	emit_value(m, x->first);
	emit_put(m, ")");
	m->d->ids = IDS_TOLD;
	return t;
}

static struct typed put_account(struct emit *m, const char *account)
{
	struct slice name = account_name(account);
	char text[ACCOUNT_MAX + 2];

	snprintf(text, sizeof text, "%.*s@%s", (int)name.n, (const char *)name.p,
		 account_host(account));
	return put_text(m, text);
}

/* In a trigger. Other protocols have an empty name and the number 0. */
static struct typed put_writer(struct emit *m, bool connection)
{
	emit_put(m, connection ? "ifnull(0+my_setting('user connection'),0)"
			       : "ifnull(my_setting('user'),'')");
	return typed_of(connection ? MY_BIGINT : MY_VARCHAR);
}

bool session_write(struct emit *m, const struct ast *x, struct typed *ret)
{
	const struct plan_session *s = m->c->session;

	if (m->stored && call_is(x, "USER SESSION_USER SYSTEM_USER CONNECTION_ID"))
		*ret = put_writer(m, call_is(x, "CONNECTION_ID"));
	else if (call_is(x, "DATABASE SCHEMA"))
		*ret = put_text(m, s->database);
	else if (call_is(x, "CURRENT_USER") && s->account)
		*ret = put_account(m, s->account);
	else if (call_is(x, "USER CURRENT_USER SESSION_USER SYSTEM_USER"))
		*ret = put_text(m, s->user);
	else if (call_is(x, "CURRENT_ROLE"))
		*ret = put_text(m, "");
	else if (call_is(x, "VERSION"))
		*ret = version(m);
	else if (call_is(x, "CONNECTION_ID"))
		*ret = put_whole(m, s->connection, true);
	else if (call_is(x, "LAST_INSERT_ID") && x->first)
		return *ret = put_told(m, x), true;
	else if (call_is(x, "LAST_INSERT_ID") && assigned_read(m, x, ret))
		return true;
	else if (call_is(x, "LAST_INSERT_ID"))
		*ret = session_id(m);
	else if (call_is(x, "ROW_COUNT"))
		*ret = put_whole(m, s->changes, false);
	else if (call_is(x, "FOUND_ROWS"))
		*ret = put_whole(m, s->found_rows, false);
	else
		return false;
	m->d->fleeting = true;
	if (x->first)
		call_wrong_count(m, x);
	return true;
}
