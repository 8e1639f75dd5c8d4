/* Passes on the rows of a query in parts while it runs, so that a result of any size needs the
 * memory of one part (store_request.parts).
 *
 * A part is store_request.results as it stands: the results so far, the last of which is continued.
 * The next part, and at last the request's own results, begin with its columns again. A part is
 * sent only when another row follows, so a small result has none.
 *
 * The read transaction stays open throughout. Once a part has been sent, the request must not be
 * run again, here or elsewhere.
 *
 * Limits: the default limits on rows, bytes and time then apply to each part, and those named in
 * `whole` to the sum of all. Time spent in send() counts for neither.
 *
 * Threads: the one that runs the request.
 */
#ifndef DROVER_AGENT_STORE_RUN_PARTS_H
#define DROVER_AGENT_STORE_RUN_PARTS_H

#include "agent/store/base/options.h"
#include "agent/store/base/request.h"

#define PARTS_LATER 1

struct parts {
	uint64_t due_rows, due_bytes; /* a part is sent at either limit; send() may change them */
	struct {
		bool rows, bytes, time;
	} whole;
	/* Returns 0 when the results have been passed on, PARTS_LATER if the part is to grow first,
	 * or an error that ends the request. NULL: this thread cannot wait for a client, so a
	 * request with parts ends as if it had timed out. */
	int (*send)(struct parts *p, struct store_request *r, struct err *e);

	/* Zero at first. */
	uint64_t bytes_max; /* of all parts; set by the reader */
	uint64_t sent_n, sent_bytes;
	uint64_t began_us, waited_us;
	struct namespace *viewed;
};

static inline bool parts_begun(const struct store_request *r)
{
	return r->parts && r->parts->sent_n > 0;
}

static inline bool parts_due(const struct store_request *r, uint64_t rows_n)
{
	const struct parts *p = r->parts;

	return p && rows_n > 0 && (rows_n >= p->due_rows || r->results.len >= p->due_bytes);
}

/* Call before the request runs. bytes_max is the limit of a result without parts. */
void parts_prepare(struct store_request *r, uint64_t bytes_max);
/* Ends the open result, which has rows_n rows, and sends it. Returns as send(); after 0 the results
 * are empty. */
struct connection;
int parts_send(struct store_request *r, struct connection *c, struct sql_rows_writer *w,
	       uint64_t rows_n, struct err *e);
/* Counts the request among the namespace's open snapshots until parts_finish(), so that checkpoints
 * do not hold up the writer to wait for it. */
void parts_announce(struct parts *p, struct store *s, uint64_t ns);
/* Call when the request has run: applies the limit on bytes, and corrects took_us. */
void parts_finish(struct store_request *r);

#endif
