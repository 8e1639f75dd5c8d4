/* Proposes a request that needs several log entries (agent/store/rows/large_write.h).
 *
 * The request is one batch, which stays `proposing` until its last part has an index. Nothing else
 * runs from its execution until it is flushed. If a part is refused, or lands in the wrong place
 * because a membership change came between, the request is abandoned and its client tries again.
 * An empty entry then tells all nodes that no more parts will come (agent/wal/decided.h).
 */
#include "agent/executor/executor_state.h"

#include "common/clock.h"
#include "common/mark.h"

#define UNCOMMITTED_PARTS_MAX 8
#define CLOSE_AGAIN_US 100000

void executor_large_begin(struct executor *s, struct pending_batch *b)
{
	MARK(write_needs_several_entries);
	b->large = s->fence = true;
	s->large = (struct executor_large){.count = store_parts(s->store), .asked = true};
	s->pin_until_ms = 0;
}

/* Restarts the request's timeout, so that the time spent executing and proposing it does not count
 * as waiting for a majority. */
static void extend_deadline(const struct executor *s, const struct pending_batch *b)
{
	uint64_t until_ms = clock_mono_ms() + s->all->conf->request_ms;

	if (b->writes.first->deadline_ms < until_ms)
		b->writes.first->deadline_ms = until_ms;
}

bool executor_large_proposed(struct executor *s, struct pending_batch *b, uint64_t *index)
{
	struct executor_large *l = &s->large;
	bool placed = *index && (l->sent == 0 || *index == l->first + l->sent);

	l->asked = false;
	s->pin_until_ms = 0;
	if (placed && l->sent == 0) {
		b->first = l->first = *index;
		if (!s->proposing_void)
			store_parts_begin(s->store, *index);
	}
	if (placed && ++l->sent < l->count)
		return true;
	*l = (struct executor_large){.close_us = !placed && l->sent ? 1 : 0};
	if (placed)
		extend_deadline(s, b);
	else
		*index = 0;
	return false;
}

static void propose_part(struct executor *s)
{
	struct executor_large *l = &s->large;
	struct err e;

	if (s->leader && !s->proposing_void &&
	    l->first + l->sent > s->commit + UNCOMMITTED_PARTS_MAX)
		return;
	buf_clear(&s->payload);
	if (s->leader && !s->proposing_void &&
	    store_part(s->store, l->sent, l->first, &s->payload, &e))
		executor_store_failed(s, &e);
	if (s->leader && !s->proposing_void) {
		l->asked = true;
		executor_propose(s, s->proposing);
	} else {
		executor_on_proposed(s, s->proposing, 0, 0);
	}
}

void executor_propose_empty(struct executor *s)
{
	struct pending_batch *b = executor_new_batch();

	if (!b)
		return;
	b->closes = true;
	buf_clear(&s->payload);
	executor_propose(s, b);
}

uint64_t executor_large_step(struct executor *s)
{
	struct executor_large *l = &s->large;

	if (l->count && !l->asked)
		propose_part(s);
	if (!s->leader)
		l->close_us = 0;
	if (!l->close_us || s->proposing)
		return UINT64_MAX;
	if (clock_mono_us() >= l->close_us) {
		l->close_us = clock_mono_us() + CLOSE_AGAIN_US;
		executor_propose_empty(s);
	}
	return l->close_us;
}
