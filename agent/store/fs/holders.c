#include "agent/store/fs/holders.h"

#include <stdatomic.h>

static const struct chunk_holders *_Atomic current;

void holders_set(const struct chunk_holders *h)
{
	atomic_store(&current, h);
}

enum holder_state holders_state(uint32_t node)
{
	const struct chunk_holders *h = atomic_load(&current);

	return h ? h->state(h->ctx, node) : HOLDER_MEMBER;
}

bool holders_count(uint32_t node)
{
	enum holder_state state = holders_state(node);

	return state == HOLDER_MEMBER || state == HOLDER_LEAVING;
}
