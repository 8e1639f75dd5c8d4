/* Links for RPC between nodes: drops frames for injected faults, and ends waiting for nodes that do
 * not answer. link.h: hub_lose, hub_hang_up. */
#include "common/link/impl.h"

#define AT_ONCE 64

void hub_lose(struct hub *h, hub_loses *loses, void *ctx)
{
	h->loses_ctx = ctx;
	atomic_store_explicit(&h->loses, loses, memory_order_release);
}

bool link_loses(const struct link *l, bool out, uint64_t *ret_due_ms)
{
	hub_loses *loses = atomic_load_explicit(&l->hub->loses, memory_order_acquire);

	/* Links of peers and replicas have their own filter, which knows their messages. */
	return loses && l->purpose == LINK_RPC && l->peer.kind == LINK_NODE &&
	       loses(l->hub->loses_ctx, l->peer.node_id, out, ret_due_ms);
}

void hub_hang_up(struct hub *h, uint32_t node_id)
{
	struct link *links[AT_ONCE];
	unsigned n = 0;

	pthread_mutex_lock(&h->lock);
	for (struct link *l = h->links; l && n < AT_ONCE; l = l->next) {
		if (!l->accepted && atomic_load(&l->state) == LINK_OPEN && l->purpose == LINK_RPC &&
		    l->peer.kind == LINK_NODE && l->peer.node_id == node_id)
			links[n++] = link_ref(l);
	}
	pthread_mutex_unlock(&h->lock);
	for (unsigned i = 0; i < n; i++) {
		link_close(links[i]);
		link_unref(links[i]);
	}
}
