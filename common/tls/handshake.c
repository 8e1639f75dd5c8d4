#include "common/tls/handshake.h"

#include "common/thread.h"

#include <pthread.h>

static struct {
	pthread_mutex_t lock;
	pthread_cond_t changed;
	struct handshake *first, **last, *running;
	bool started;
} queue = {.lock = PTHREAD_MUTEX_INITIALIZER,
	   .changed = PTHREAD_COND_INITIALIZER,
	   .last = &queue.first};

static void unlink_at(struct handshake **at)
{
	*at = (*at)->next;
	if (!*at)
		queue.last = at;
}

static void *run(void *unused)
{
	(void)unused;
	pthread_mutex_lock(&queue.lock);
	for (;;) {
		while (!queue.first)
			pthread_cond_wait(&queue.changed, &queue.lock);
		struct handshake *h = queue.running = queue.first;
		unlink_at(&queue.first);
		pthread_mutex_unlock(&queue.lock);
		h->result = mbedtls_ssl_handshake(h->ssl);
		pthread_mutex_lock(&queue.lock);
		queue.running = NULL;
		h->busy = false;
		h->done(h->ctx);
		pthread_cond_broadcast(&queue.changed);
	}
	return NULL;
}

bool handshake_step(struct handshake *h)
{
	pthread_mutex_lock(&queue.lock);
	bool started = queue.started || thread_spawn(NULL, "mysql-tls", run, NULL, NULL) == 0;

	if (started) {
		queue.started = h->busy = true;
		h->next = NULL;
		*queue.last = h;
		queue.last = &h->next;
		pthread_cond_broadcast(&queue.changed);
	}
	pthread_mutex_unlock(&queue.lock);
	return started;
}

void handshake_cancel(struct handshake *h)
{
	struct handshake **at = &queue.first;

	pthread_mutex_lock(&queue.lock);
	while (queue.running == h)
		pthread_cond_wait(&queue.changed, &queue.lock);
	if (h->busy) {
		while (*at != h)
			at = &(*at)->next;
		unlink_at(at);
		h->busy = false;
	}
	pthread_mutex_unlock(&queue.lock);
}
