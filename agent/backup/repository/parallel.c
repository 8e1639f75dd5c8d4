#include "agent/backup/repository/parallel.h"

#include "common/thread.h"

#include <pthread.h>
#include <stdatomic.h>

struct parallel_run {
	parallel_task *task;
	void *ctx;
	size_t n;
	atomic_size_t next;
	atomic_bool failed;
	struct err error; /* written by the thread that sets `failed` */
};

static void *work(void *arg)
{
	struct parallel_run *r = arg;

	for (size_t i; !r->failed && (i = r->next++) < r->n;) {
		struct err e = {0};
		e.code = r->task(r->ctx, i, &e);
		if (e.code && !atomic_exchange(&r->failed, true))
			r->error = e;
	}
	return NULL;
}

int parallel_run(size_t n, unsigned threads, parallel_task *task, void *ctx, struct err *e)
{
	struct parallel_run r = {.task = task, .ctx = ctx, .n = n};
	pthread_t others[PARALLEL_THREADS_MAX];
	size_t running = 1;

	while (running < n && running < threads && running < PARALLEL_THREADS_MAX &&
	       thread_start(&others[running], "repository", work, &r) == 0)
		running++;
	work(&r);
	while (--running)
		pthread_join(others[running], NULL);
	if (r.failed && e)
		*e = r.error;
	return r.error.code;
}
