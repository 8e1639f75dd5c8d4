/* Implements agent/request/base/neighbours.h for simulated nodes. They have no live statistics, so
 * no node is asked for any. Only the calls of agent/repair are made. */
#include "agent/request/base/neighbours.h"

#include "agent/members/member_list.h"
#include "tests/sim/agent_world.h"

int neighbours_new(struct neighbours **ret_neighbours, struct service *svc, struct err *e)
{
	(void)svc;
	(void)e;
	*ret_neighbours = NULL;
	return 0;
}

void neighbours_ask(struct neighbours *nb)
{
	(void)nb;
}

size_t neighbours_list(struct neighbours *nb, struct neighbour *ret_list)
{
	(void)nb;
	(void)ret_list;
	return 0;
}

void neighbour_read(const json_t *status, struct neighbour *nb)
{
	(void)status;
	(void)nb;
}

void neighbours_send(struct neighbours *nb, unsigned method, struct slice body)
{
	(void)nb, (void)method, (void)body;
}

int neighbours_call(struct neighbours *nb, const struct member_row *to, unsigned method,
		    struct slice body, uint32_t timeout_ms, rpc_done *done, void *ctx,
		    struct err *e)
{
	(void)nb;
	if (method != RPC_REPAIR && method != RPC_DIGEST && method != RPC_BARRIER)
		return err_set(e, ERR_UNREACHABLE, "a simulated node does not make this call");
	return conn_call(world->at_work, to->id, method, body, timeout_ms, done, ctx, e);
}
