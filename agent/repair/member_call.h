/* One call to a member, whose response waits until the repair's thread fetches it.
 *
 * Threads: the repair's; the response arrives on another. It must exist until the process ends.
 */
#ifndef DROVER_AGENT_REPAIR_MEMBER_CALL_H
#define DROVER_AGENT_REPAIR_MEMBER_CALL_H

#include "agent/request/base/service.h"

/* What the parts of agent/repair share. */
struct repair_context {
	struct service *svc;
	void (*wake)(void *ctx); /* any thread: there is work */
	void *ctx;
};

/* Initially all zero. */
struct member_call {
	const struct repair_context *context;
	_Atomic enum { CALL_IDLE, CALL_PENDING, CALL_DONE } state;
	struct err error; /* CALL_DONE: its code is 0 if `body` has the response */
	struct buf body;
};

/* The call must not be pending. It always ends, at the latest after timeout_ms. */
void member_call_start(struct member_call *c, const struct repair_context *context, uint32_t member,
		       unsigned method, struct slice request, uint32_t timeout_ms);
void member_call_json(struct member_call *c, const struct repair_context *context, uint32_t member,
		      json_t *take_request, uint32_t timeout_ms); /* RPC_REPAIR */
/* Makes a call that has ended idle. Returns whether it is idle now. */
bool member_call_reset(struct member_call *c);
/* The response as JSON, which the caller frees; NULL, with c->error set, if there is none. */
json_t *member_call_response(struct member_call *c);

/* The ids of the voters other than this node; ret_ids has room for RAFT_PEERS_MAX. */
unsigned member_call_voters(const struct service *svc, uint32_t *ret_ids, bool *ret_self_votes);

#endif
