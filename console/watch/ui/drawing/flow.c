#include "console/watch/ui/drawing/flow.h"

#define EVERY_MS 500 /* on a fast line */
#define SLOW_MS 40
#define REST_MS_MAX 2000
#define LOST_MS 20000

bool flow_ask(struct flow *f, uint64_t now_ms)
{
	if (f->awaits ? !f->answers || now_ms < f->asked_ms + LOST_MS
		      : !f->slow && now_ms < f->asked_ms + EVERY_MS)
		return false;
	f->awaits = true;
	f->asked_ms = now_ms;
	return true;
}

void flow_answered(struct flow *f, uint64_t now_ms)
{
	uint64_t took_ms = now_ms - f->asked_ms;

	if (!f->answers || took_ms < f->shortest_ms)
		f->shortest_ms = took_ms;
	uint64_t busy_ms = took_ms - f->shortest_ms;
	f->slow = !f->answers || busy_ms > SLOW_MS;
	f->free_ms = now_ms + (busy_ms < REST_MS_MAX ? busy_ms : REST_MS_MAX);
	f->answers = true;
	f->awaits = false;
}

bool flow_is_free(const struct flow *f, uint64_t now_ms)
{
	return f->awaits ? !f->answers || now_ms >= f->asked_ms + LOST_MS : now_ms >= f->free_ms;
}
