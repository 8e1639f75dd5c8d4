#include "common/client.h"

#include "common/latch.h"

struct client_waiter {
	struct latch latch;
	struct buf *body;
};

static void wait_over(void *ctx, const struct sql_answer *answer)
{
	struct client_waiter *w = ctx;

	buf_clear(w->body);
	sql_answer_encode(w->body, answer);
	latch_done(&w->latch);
}

int client_wait(struct caller *k, const struct client_request *r, struct buf *ret_body,
		struct sql_answer *ret_answer, struct err *e)
{
	struct client_waiter w = {.latch = LATCH(1), .body = ret_body};
	struct sql_answer a;
	int rc = client_start(k, r, wait_over, &w, e);

	if (rc)
		return rc;
	latch_wait(&w.latch);
	if (!buf_ok(ret_body) || !sql_answer_decode(buf_slice(ret_body), &a))
		return err_set(e, ERR_LIMIT, "the response is too large for the buffer");
	*ret_answer = a;
	return sql_answer_error(&a, e);
}
