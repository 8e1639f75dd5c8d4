#include "agent/mysql/session/server_request.h"

#include "common/mysql/temporary.h"

void server_request_init(struct server_request *x, struct service *service, size_t bytes_max,
			 uint32_t timeout_ms, rpc_done *done, void *ctx)
{
	*x = (struct server_request){.service = service,
				     .request = {.user = "mysql",
						 .role = LINK_ROLE_ADMIN,
						 .temporary = TEMPORARY_PREFIX,
						 .timeout_ms = timeout_ms,
						 .done = done,
						 .ctx = ctx}};
	buf_init(&x->body, bytes_max);
}

void server_request_send(struct server_request *x, const struct sql_request *head,
			 const char *const *statements, uint32_t n, const struct value *params,
			 uint32_t params_n)
{
	struct sql_writer w;

	buf_clear(&x->body);
	sql_request_begin(&w, &x->body, head, n);
	for (uint32_t i = 0; i < n; i++) {
		const struct sql_statement s = {
			.text = slice_str(statements[i]),
			.descriptor = {.kind = SQL_KIND_SQLITE, .origin = x->origin}};
		if (x->origin.n)
			sql_request_put(&x->body, &s, s.text);
		else
			sql_request_add(&w, s.text, params, params_n);
	}
	x->request.body = buf_slice(&x->body);
	atomic_store(&x->answered, false);
	local_sql(x->service, &x->request);
}

void server_request_lock(struct server_request *x, const char *sql, const struct value *params,
			 uint32_t params_n)
{
	struct sql_request head = {.namespace = slice_str("main"), .mode = SQL_WRITE};

	server_request_send(x, &head, &sql, 1, params, params_n);
}
