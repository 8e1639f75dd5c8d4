#include "agent/members/event_summary.h"

#include <assert.h>

int event_summary_row(void *summary, const struct value *v, unsigned n)
{
	struct event_summary *s = summary;

	assert(n == 2);
	s->off = v[1].i;
	if (!atomic_exchange(&s->any, v[0].i) && v[0].i && s->wake)
		sem_post(s->wake);
	return 0;
}
