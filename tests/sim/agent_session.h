/* How a client talks to the cluster, as common/client does: it repeats a request with the same
 * (client, sequence) until an answer settles it or its deadline passes. Some requests are sent as
 * those of HTTP and MySQL: to one node, which does the rest (agent/request/forward.h). */
#ifndef DROVER_TESTS_SIM_AGENT_SESSION_H
#define DROVER_TESTS_SIM_AGENT_SESSION_H

#include "common/proto/sql.h"
#include "tests/sim/agent_world.h"

struct session;
typedef void session_callback(struct session *s, int status, const struct sql_answer *a);

struct session {
	struct world *w;
	uint64_t id, sequence;
	uint64_t min_index; /* newest index read or written, in its only namespace */
	uint32_t node;	    /* the next node to ask */
	bool pinned;	    /* use only this node */
	bool local_only;    /* … and only its local API */
	/* For the following requests: a transaction over several of them (common/proto/sql.h). */
	enum sql_step step;
	uint64_t transaction;
	uint32_t flags;
	uint32_t wait_ms;     /* with SQL_WAITS */
	struct slice context; /* with SQL_CONTEXT */

	bool busy;
	bool write;
	bool maybe_done;   /* an earlier attempt may have been executed */
	bool by_local_api; /* this request uses the local API, as HTTP and MySQL do */
	uint64_t deadline_us, backoff_us;
	struct buf body;
	/* Status 0: the request was executed. ERR_UNKNOWN_OUTCOME: perhaps. Any other: certainly
	 * not. ERR_CONFLICT: the transaction has ended without any effect. */
	session_callback *done;
};

struct session_statement {
	const char *text;
	const struct value *params;
	unsigned params_n;
};

void session_init(struct session *s, struct world *w, uint64_t id);
void session_done(struct session *s);
void session_ask(struct session *s, const char *namespace, enum sql_mode mode, enum sql_level level,
		 const struct session_statement *statements, unsigned n, uint64_t timeout_us,
		 session_callback *done);

#endif
