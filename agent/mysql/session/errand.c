#include "agent/mysql/session/errand.h"

#include "common/mysql/temporary.h"

void errand_init(struct errand *x, struct service *service, size_t bytes_max, uint32_t timeout_ms,
		 rpc_done *done, void *ctx)
{
	*x = (struct errand){.service = service,
			     .request = {.user = "mysql",
					 .role = LINK_ROLE_ADMIN,
					 .temporary = TEMPORARY_PREFIX,
					 .timeout_ms = timeout_ms,
					 .done = done,
					 .ctx = ctx}};
	buf_init(&x->body, bytes_max);
}

void errand_send(struct errand *x, const struct sql_request *head, const char *const *statements,
		 uint32_t n, const struct value *params, uint32_t params_n)
{
	struct sql_writer w;

	buf_clear(&x->body);
	sql_request_begin(&w, &x->body, head, n);
	for (uint32_t i = 0; i < n; i++)
		sql_request_add(&w, slice_str(statements[i]), params, params_n);
	x->request.body = buf_slice(&x->body);
	atomic_store(&x->answered, false);
	local_sql(x->service, &x->request);
}

void errand_lock(struct errand *x, const char *sql, const struct value *params, uint32_t params_n)
{
	struct sql_request head = {.namespace = slice_str("main"), .mode = SQL_WRITE};

	errand_send(x, &head, &sql, 1, params, params_n);
}
