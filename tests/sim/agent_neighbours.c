/* Implements agent/request/base/neighbours.h for simulated nodes. They have no live statistics, so
 * no node is asked for any. */
#include "agent/request/base/neighbours.h"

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
	(void)nb, (void)to, (void)method, (void)body, (void)timeout_ms, (void)done, (void)ctx;
	return err_set(e, ERR_UNREACHABLE, "a simulated node calls no others");
}
