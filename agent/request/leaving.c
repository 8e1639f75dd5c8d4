#include "agent/request/leaving.h"

#include "agent/members/member_list.h"
#include "agent/store/fs/holders.h"
#include "common/clock.h"

#include <pthread.h>
#include <stdlib.h>

struct leaving {
	struct chunk_holders holders;
	struct member_list *members;
	pthread_mutex_t lock; /* guards the rest */
	size_t lost_n;
	uint32_t lost[CONF_NODES_MAX];
	size_t leases_n;
	struct lease {
		uint32_t node;
		uint64_t until_ms;
	} leases[CONF_NODES_MAX];
};

/* Drops expired leases; the lock is held. NULL: the node has none. */
static struct lease *find(struct leaving *l, uint32_t node)
{
	for (size_t i = 0; i < l->leases_n;) {
		if (l->leases[i].until_ms <= clock_mono_ms())
			l->leases[i] = l->leases[--l->leases_n];
		else if (l->leases[i].node == node)
			return &l->leases[i];
		else
			i++;
	}
	return NULL;
}

static enum holder_state state_of(void *ctx, uint32_t node)
{
	struct leaving *l = ctx;
	struct member_row row;

	if (member_list_find(l->members, node, &row) && row.role == MEMBER_REMOVED)
		return HOLDER_REMOVED;
	pthread_mutex_lock(&l->lock);
	enum holder_state state = find(l, node) ? HOLDER_LEAVING : HOLDER_MEMBER;
	for (size_t i = 0; i < l->lost_n && state == HOLDER_MEMBER; i++)
		state = l->lost[i] == node ? HOLDER_LOST : state;
	pthread_mutex_unlock(&l->lock);
	return state;
}

int leaving_new(struct leaving **ret_leaving, struct member_list *members, struct err *e)
{
	struct leaving *l = calloc(1, sizeof *l);

	if (!l)
		return err_set(e, ERR_NOMEM, "no memory for the list of leaving nodes");
	l->holders = (struct chunk_holders){state_of, l};
	l->members = members;
	pthread_mutex_init(&l->lock, NULL);
	holders_set(&l->holders);
	*ret_leaving = l;
	return 0;
}

int leaving_announce(struct leaving *l, uint32_t node, uint32_t lease_ms, struct err *e)
{
	pthread_mutex_lock(&l->lock);
	struct lease *lease = find(l, node);
	if (!lease && l->leases_n < CONF_NODES_MAX)
		lease = &l->leases[l->leases_n++];
	if (lease)
		*lease = (struct lease){node, clock_mono_ms() + lease_ms};
	pthread_mutex_unlock(&l->lock);
	return lease ? 0 : err_set(e, ERR_LIMIT, "too many nodes are being removed at once");
}

void leaving_set_lost(struct leaving *l, const uint32_t *nodes, size_t n)
{
	pthread_mutex_lock(&l->lock);
	for (l->lost_n = 0; l->lost_n < n; l->lost_n++)
		l->lost[l->lost_n] = nodes[l->lost_n];
	pthread_mutex_unlock(&l->lock);
}

bool leaving_has(struct leaving *l, uint32_t node)
{
	enum holder_state state = state_of(l, node);

	return state == HOLDER_LEAVING || state == HOLDER_REMOVED;
}
