#include "common/client/relay.h"

#include "common/client/impl.h"

#define EXPIRE_MS 100 /* time for a pending refusal to arrive, so that the outcome is known */

bool client_is_connected(struct client *c)
{
	for (unsigned i = 0; i < atomic_load(&c->nodes_n); i++)
		if (rpc_conn_is_up(atomic_load(&c->nodes[i].conns[0])))
			return true;
	return false;
}

void caller_expire(struct caller *k)
{
	struct client *c = k->client;

	atomic_store(&k->expired, true);
	hub_timer_hasten(&c->hub->timers, &k->retry);
	for (unsigned i = 0; i < atomic_load(&c->nodes_n); i++) {
		struct rpc_conn *conn = atomic_load(&c->nodes[i].conns[k->slot]);
		if (conn)
			rpc_conn_expire(conn, request_done, k, EXPIRE_MS);
	}
}

void caller_continue(struct caller *k, uint64_t age_us)
{
	k->next_age_us = age_us + 1;
}

bool caller_was_unanswered(const struct caller *k)
{
	return k->unanswered;
}

uint64_t caller_outdated_index(const struct caller *k, uint64_t group)
{
	return k->outdated.group == group ? k->outdated.index : 0;
}
