#include "agent/consensus/notices.h"

#include "common/mark.h"

#define QUICK_US 5000 /* a notice is held back if the previous one came within this time */

/* Finds or assigns the follower's slot. NULL: all are in use. */
static struct notice *place_of(struct notices *n, uint32_t group, raft_id to)
{
	struct notice *free = NULL;

	for (unsigned i = 0; i < RAFT_PEERS_MAX; i++) {
		struct notice *one = &n->of[group][i];
		if (one->to == to)
			return one;
		if (!one->held)
			free = one;
	}
	if (free)
		*free = (struct notice){.to = to};
	return free;
}

bool notices_hold(struct notices *n, uint32_t group, const struct raft_message *m, uint64_t now_us)
{
	struct notice *one = m->kind == RAFT_APPEND ? place_of(n, group, m->to) : NULL;

	if (!one)
		return false;
	/* This message tells the follower what the held one would have. */
	if (one->held)
		MARK(commit_notice_saved);
	one->held = false;
	if (m->count > 0 || m->round != 0)
		return false;
	one->held = one->last_us != 0 && now_us < one->last_us + QUICK_US;
	one->last_us = now_us;
	if (one->held)
		one->message = *m;
	return one->held;
}

bool notices_take(struct notices *n, uint32_t groups_n, uint64_t now_us, uint32_t *ret_group,
		  struct raft_message *ret_message, uint64_t *ret_next_us)
{
	uint64_t next_us = UINT64_MAX;

	for (uint32_t g = 0; g < groups_n; g++) {
		for (unsigned i = 0; i < RAFT_PEERS_MAX; i++) {
			struct notice *one = &n->of[g][i];
			uint64_t due_us = one->last_us + NOTICE_US;
			if (one->held && due_us <= now_us) {
				one->held = false;
				*ret_group = g;
				*ret_message = one->message;
				return true;
			}
			if (one->held && due_us < next_us)
				next_us = due_us;
		}
	}
	*ret_next_us = next_us;
	return false;
}
