/* Streams a large result to the requester of a read with SQL_STREAM (common/proto/sql.h).
 *
 * The worker that runs the query sends each part (agent/store/run/parts.h) as an answer, computes
 * the next one, and waits until that is fetched. So a stream needs memory for two parts, and
 * advances at its reader's pace. The job's ordinary answer, a success or an error, is the last one
 * fetched.
 *
 * A waiting worker no longer counts as one of the pool (pool_stream_begins), but it holds a read
 * transaction, which keeps SQLite's WAL from restarting. It gives up when the requester cancels or
 * disconnects, when the node stops, and when nothing is fetched for transactions.idle_ms (native
 * clients) or transactions.total_ms (protocols of the nodes, which time their own clients). A later
 * fetch gets ERR_CLOSED.
 *
 * The limits rows, answer_mb and statement_ms apply to the whole result if an administrator has
 * set them, and otherwise to each part.
 *
 * Threads: a result_stream lives on its worker's stack; fetches come from any thread.
 */
#ifndef DROVER_AGENT_REQUEST_READ_RESULT_STREAM_H
#define DROVER_AGENT_REQUEST_READ_RESULT_STREAM_H

#include "agent/executor/job.h"
#include "agent/store/run/parts.h"

#include <pthread.h>

/* The streams of a node that have sent a part. */
struct result_streams {
	pthread_mutex_t lock;
	struct result_stream *first;
};
void result_streams_init(struct result_streams *all);

struct result_stream {
	struct parts parts; /* must be first */
	struct job *job;
	/* NULL, or called before the first part: an error ends the request instead. */
	int (*check)(struct job *job, struct err *e);
	uint64_t id; /* 0: no part has been sent */
	uint64_t sent_ms;
	/* Guarded by the lock of result_streams. */
	struct result_stream *next;
	pthread_cond_t fetched;
	bool wanted, cancelled; /* a fetch is waiting for its answer */
	struct rpc_call *fetch; /* that fetch, unless it is local */
};

/* Call around the execution of a job; both do nothing without SQL_STREAM. Unless may_wait, a result
 * that has parts ends with ERR_TIMEOUT. If parts_begun() afterwards, the job must be answered on
 * this thread, while *rs exists. */
void result_stream_attach(struct result_stream *rs, struct job *job, bool may_wait,
			  int (*check)(struct job *job, struct err *e));
void result_stream_detach(struct job *job);
/* Sends the last answer of a job with parts_begun(), once it is fetched. */
void result_stream_finish(struct job *job, int status, struct slice body);

/* Serves RPC_FETCH. */
void result_stream_call(struct service *svc, struct rpc_call *take_call);
/* Has this node such a stream, for a request that came by RPC? */
bool result_stream_answers_call(struct service *svc, uint64_t id);
/* local_fetch() for a stream of this node. */
void result_stream_fetch(struct service *svc, const struct local_request *r, uint64_t id,
			 bool cancel);

#endif
