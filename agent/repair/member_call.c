#include "agent/repair/member_call.h"

#include "agent/request/base/neighbours.h"

#include <stdlib.h>

#define RESPONSE_BYTES_MAX (8u << 20)

static void on_response(void *call, int status, struct slice body)
{
	struct member_call *c = call;
	const struct repair_context *context = c->context;

	if (status)
		err_quote(&c->error, status, body);
	else
		buf_append(&c->body, body.p, body.n);
	if (!buf_ok(&c->body))
		err_set(&c->error, ERR_NOMEM, "no memory for its response");
	c->state = CALL_DONE;
	context->wake(context->ctx);
}

void member_call_start(struct member_call *c, const struct repair_context *context, uint32_t member,
		       unsigned method, struct slice request, uint32_t timeout_ms)
{
	struct service *svc = context->svc;
	struct member_row row;
	struct err e;

	member_call_reset(c);
	buf_init(&c->body, RESPONSE_BYTES_MAX);
	c->error.code = 0;
	c->context = context;
	c->state = CALL_PENDING;
	int rc = member_list_find(svc->members, member, &row)
			 ? neighbours_call(svc->neighbours, &row, method, request, timeout_ms,
					   on_response, c, &e)
			 : err_set(&e, ERR_UNREACHABLE, "it is not a member");
	if (rc)
		on_response(c, rc, slice_str(e.text));
}

void member_call_json(struct member_call *c, const struct repair_context *context, uint32_t member,
		      json_t *take_request, uint32_t timeout_ms)
{
	char *text = json_dumps(take_request, JSON_COMPACT);

	member_call_start(c, context, member, RPC_REPAIR, slice_str(text ? text : ""), timeout_ms);
	free(text);
	json_decref(take_request);
}

bool member_call_reset(struct member_call *c)
{
	if (c->state == CALL_DONE) {
		buf_done(&c->body);
		c->state = CALL_IDLE;
	}
	return c->state == CALL_IDLE;
}

json_t *member_call_response(struct member_call *c)
{
	json_t *json =
		c->error.code ? NULL : json_loadb((const char *)c->body.data, c->body.len, 0, NULL);

	if (!json && !c->error.code)
		err_set(&c->error, ERR_PROTOCOL, "its response is malformed");
	return json;
}

unsigned member_call_voters(const struct service *svc, uint32_t *ret_ids, bool *ret_self_votes)
{
	struct member_row *rows;
	unsigned n = 0;
	size_t rows_n;

	*ret_self_votes = false;
	if (member_list_all(svc->members, &rows, &rows_n))
		return 0;
	for (const struct member_row *row = rows; row < rows + rows_n; row++) {
		if (row->role == MEMBER_VOTER && row->id == svc->conf->id)
			*ret_self_votes = true;
		else if (row->role == MEMBER_VOTER && n < RAFT_PEERS_MAX)
			ret_ids[n++] = row->id;
	}
	free(rows);
	return n;
}
