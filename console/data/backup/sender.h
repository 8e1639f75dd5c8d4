/* Sends many statements to a cluster as logged writes. They are packed into requests of about half
 * a MiB, several of which are in flight at once. Each request is executed exactly once, completely
 * or not at all; requests in flight at the same time may be executed in any order.
 *
 * After the first failure nothing more is sent. The next call and sender_finish return the error.
 *
 * Threads: one (answers arrive on the client's own thread).
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_SENDER_H
#define DROVER_CONSOLE_DATA_BACKUP_SENDER_H

#include "common/client.h"

#define SENDER_WINDOW_MAX 8

struct sender;

struct sender_options {
	struct client *client;
	const char *namespace; /* must outlive the sender */
	unsigned window;       /* maximum number of requests in flight, 1 to SENDER_WINDOW_MAX */
	uint32_t flags;	       /* of each request (common/proto/sql.h), besides SQL_BRIEF */
	uint32_t timeout_ms;   /* for one request, including all retries */
	bool (*interrupted)(void);
};

int sender_new(struct sender **ret_sender, const struct sender_options *o, struct err *e);
/* Waits for the requests in flight. */
void sender_free(struct sender *s);

/* Adds a statement. Its parameters are copied; `text` must stay valid until the next sender_finish.
 * ERR_LIMIT: it is too large for one request. */
int sender_add(struct sender *s, struct slice text, const struct value *params, uint32_t params_n,
	       struct err *e);
/* From now on each request begins with the statements in `before` and ends with those in `after`
 * (frame NULL: neither). They must stay valid until the next sender_finish. No added statement may
 * be waiting to be sent. */
struct sender_frame {
	const char *const *before, *const *after;
	size_t before_n, after_n;
};
void sender_set_frame(struct sender *s, const struct sender_frame *frame);
/* Statements added between these two calls go into one request, whatever its size. */
void sender_hold(struct sender *s);
int sender_release(struct sender *s, struct err *e);
/* Sends all added statements and waits for all answers. */
int sender_finish(struct sender *s, struct err *e);

/* Sends these statements in a request of their own and waits for the answer. */
int sender_run(struct sender *s, const char *const *texts, size_t n, struct err *e);

#endif
