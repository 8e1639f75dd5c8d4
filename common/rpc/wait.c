#include "common/rpc.h"

#include "common/latch.h"

struct rpc_waiter {
	struct latch latch;
	int status;
	struct buf *body;
	struct err *e;
};

static void wait_over(void *ctx, int status, struct slice body)
{
	struct rpc_waiter *w = ctx;

	w->status = status;
	if (status != 0) {
		err_set(w->e, status, "%.*s", (int)(body.n < ERR_TEXT_MAX ? body.n : ERR_TEXT_MAX),
			(const char *)body.p);
	} else if (w->body) {
		buf_append(w->body, body.p, body.n);
		if (!buf_ok(w->body))
			w->status = err_set(w->e, ERR_LIMIT,
					    "a response of %zu bytes is too large for the buffer",
					    body.n);
	}
	latch_done(&w->latch);
}

int rpc_wait(struct rpc_conn *c, unsigned method, struct slice body, uint32_t timeout_ms,
	     struct buf *ret_body, struct err *e)
{
	struct rpc_waiter w = {.latch = LATCH(1), .body = ret_body, .e = e};
	int rc = rpc_start(c, method, &body, 1, timeout_ms, wait_over, &w, e);

	if (rc)
		return rc;
	/* `done` is always called: with an answer, at the deadline, or when the connection ends. */
	latch_wait(&w.latch);
	return w.status;
}
