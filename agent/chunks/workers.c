#include "agent/chunks/workers.h"

#include "common/thread.h"

#include <pthread.h>
#include <stdlib.h>

/* The largest answer: a chunk with its checksums. */
#define SCRATCH_BYTES_MAX (8u << 20)

struct chunk_workers {
	struct chunk_workers_options o;
	pthread_mutex_t lock;
	pthread_cond_t filled;
	bool stop;
	unsigned first, n; /* the queue is a ring */
	struct rpc_call *queue[];
};

static struct rpc_call *next_call(struct chunk_workers *w)
{
	pthread_mutex_lock(&w->lock);
	while (w->n == 0)
		pthread_cond_wait(&w->filled, &w->lock);
	struct rpc_call *call = w->queue[w->first];
	w->first = (w->first + 1) % w->o.queued_max;
	w->n--;
	pthread_mutex_unlock(&w->lock);
	return call;
}

static void *run(void *arg)
{
	struct chunk_workers *w = arg;
	struct buf scratch;

	buf_init(&scratch, SCRATCH_BYTES_MAX);
	for (;;) {
		struct rpc_call *call = next_call(w);
		if (rpc_call_left_ms(call) <= 0 || atomic_load(rpc_call_ended(call)))
			rpc_reply(call, ERR_TIMEOUT,
				  slice_str("the request timed out in the queue"));
		else
			w->o.work(w->o.ctx, call, &scratch);
		buf_clear(&scratch);
	}
	return NULL;
}

int chunk_workers_new(struct chunk_workers **ret_workers, const struct chunk_workers_options *o,
		      struct err *e)
{
	struct chunk_workers *w = calloc(1, sizeof *w + o->queued_max * sizeof(struct rpc_call *));

	if (!w)
		return err_set(e, ERR_NOMEM, "no memory for the chunk threads");
	w->o = *o;
	pthread_mutex_init(&w->lock, NULL);
	pthread_cond_init(&w->filled, NULL);
	*ret_workers = w;
	for (unsigned i = 0; i < o->threads; i++) {
		if (thread_spawn(NULL, o->name, run, w, e))
			return ERR_IO;
	}
	return 0;
}

bool chunk_workers_take(struct chunk_workers *w, struct rpc_call *call)
{
	pthread_mutex_lock(&w->lock);
	bool fits = !w->stop && w->n < w->o.queued_max;
	if (fits)
		w->queue[(w->first + w->n++) % w->o.queued_max] = call;
	pthread_mutex_unlock(&w->lock);
	if (fits)
		pthread_cond_signal(&w->filled);
	return fits;
}

void chunk_workers_stop(struct chunk_workers *w)
{
	if (!w)
		return;
	pthread_mutex_lock(&w->lock);
	w->stop = true;
	for (; w->n > 0; w->n--, w->first = (w->first + 1) % w->o.queued_max)
		rpc_reply(w->queue[w->first], ERR_BUSY, slice_str("this node is stopping"));
	pthread_mutex_unlock(&w->lock);
}
