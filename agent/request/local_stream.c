#include "agent/request/local_stream.h"

#include "agent/request/base/service.h"
#include "agent/request/forward.h"
#include "agent/request/read/result_stream.h"
#include "agent/store/transaction/frozen.h"

void local_fetch(struct service *svc, const struct local_request *r, struct sql_stream stream,
		 bool cancel)
{
	struct err e;

	/* During an election, a forwarded request can come back to this node. */
	if (stream.node == svc->conf->id && !result_stream_answers_call(svc, stream.id))
		result_stream_fetch(svc, r, stream.id, cancel);
	else if (forward_fetch(svc, stream, cancel, r->done, r->ctx, &e) < 0)
		r->done(r->ctx, e.code, slice_str(e.text));
}

void local_snapshot_keep(struct service *svc, uint64_t group, uint64_t client, uint64_t number)
{
	if (group < svc->groups_n)
		store_frozen_keep(executor_store(svc->executors->of[group]), client, number,
				  !(svc->conf->chosen & CONF_CHOSEN_TOTAL_MS));
}
