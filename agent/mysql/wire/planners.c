#include "agent/mysql/wire/planners.h"

#include "common/thread.h"

void planners_init(struct planners *p, void (*work)(struct mysql_conn *c))
{
	*p = (struct planners){.work = work, .last = &p->first};
	pthread_mutex_init(&p->gate, NULL);
	pthread_mutex_init(&p->lock, NULL);
}

void planners_lock(struct planners *p)
{
	pthread_mutex_lock(&p->gate);
	pthread_mutex_lock(&p->lock);
	pthread_mutex_unlock(&p->gate);
}

void planners_unlock(struct planners *p)
{
	pthread_mutex_unlock(&p->lock);
}

static void *run(void *planners)
{
	struct planners *p = planners;
	struct mysql_conn *c;

	planners_lock(p);
	while ((c = p->first)) {
		if (!(p->first = c->done_next))
			p->last = &p->first;
		p->work(c);
	}
	p->threads_n--;
	planners_unlock(p);
	return NULL;
}

bool planners_add(struct planners *p, struct mysql_conn *c)
{
	pthread_t thread;

	if (p->threads_n < PLANNERS_MAX && thread_start(&thread, "mysql-plan", run, p) == 0) {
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
