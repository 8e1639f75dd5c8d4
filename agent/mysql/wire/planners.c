#include "agent/mysql/wire/planners.h"

#include "common/thread.h"

void planners_init(struct planners *p, struct shared_loop *loop, void (*work)(struct mysql_conn *c))
{
	unsigned share = PLANNERS_MAX / loop->shared->conf->mysql_loops;

	*p = (struct planners){.loop = loop, .work = work, .last = &p->first};
	p->threads_max = share > PLANNERS_MIN ? share : PLANNERS_MIN;
}

static void *run(void *planners)
{
	struct planners *p = planners;
	struct mysql_conn *c;

	shared_lock(p->loop);
	while ((c = p->first)) {
		if (!(p->first = c->done_next))
			p->last = &p->first;
		p->work(c);
	}
	p->threads_n--;
	shared_unlock(p->loop);
	return NULL;
}

bool planners_add(struct planners *p, struct mysql_conn *c)
{
	pthread_t thread;

	if (p->threads_n < p->threads_max && thread_start(&thread, "mysql-plan", run, p) == 0) {
		pthread_detach(thread);
		p->threads_n++;
	}
	if (p->threads_n == 0)
		return false;
	c->done_next = NULL;
	*p->last = c;
	p->last = &c->done_next;
	return true;
}
