#include "agent/request/per_user/lookup.h"

#include "agent/request/base/service.h"
#include "common/clock.h"

void lookup_init(struct user_lookup *l, struct service *svc, uint64_t deadline_ms)
{
	*l = (struct user_lookup){.service = svc, .deadline_ms = deadline_ms};
	buf_init(&l->body, SQL_REQUEST_BYTES_MAX);
	buf_init(&l->answer, SQL_ANSWER_BYTES_MAX);
}

void lookup_done(struct user_lookup *l)
{
	buf_done(&l->body);
	buf_done(&l->answer);
}

void lookup_send(struct user_lookup *l, const struct sql_request *head, struct slice sql,
		 rpc_done *done, void *ctx)
{
	struct sql_request all = *head;
	uint64_t now_ms = clock_mono_ms();

	all.max_rows = SQL_ALL_ROWS;
	sql_request_of(&l->body, &all, sql);
	l->request = (struct local_request){.user = l->service->conf->name,
					    .role = LINK_ROLE_NODE,
					    .body = buf_slice(&l->body),
					    .timeout_ms = (uint32_t)(l->deadline_ms - now_ms),
					    .own_copy = head->level == SQL_STALE &&
							head->mode == SQL_READ,
					    .node = &l->node,
					    .done = done,
					    .ctx = ctx};
	if (now_ms >= l->deadline_ms)
		done(ctx, ERR_TIMEOUT, slice_str("the request's deadline has passed"));
	else if (!buf_ok(&l->body))
		done(ctx, ERR_NOMEM, slice_str("no memory for a request"));
	else
		local_sql(l->service, &l->request);
}

int lookup_take(struct user_lookup *l, int status, struct slice body, struct sql_result *ret_rows,
		uint64_t *ret_index, struct err *e)
{

	buf_clear(&l->answer);
	buf_append(&l->answer, body.p, body.n);
	if (!buf_ok(&l->answer))
		return err_set(e, ERR_NOMEM, "no memory for a response");
	struct sql_answer a = sql_answer_of(status, buf_slice(&l->answer));
	if (a.status)
		return sql_answer_error(&a, e);
	if (!sql_first_result(&a, ret_rows))
		return err_set(e, ERR_PROTOCOL, "a response has no result");
	*ret_index = a.index;
	return 0;
}
