/* Implements agent/request/neighbours.h for simulated nodes. They have no live statistics, so no
 * node is asked for any. */
#include "agent/request/neighbours.h"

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
