/* The hub's own threads, which wait for the sockets of links without TLS.
 *
 * All of them wait on one epoll descriptor, and each takes one event at a time, so that a thread
 * that is busy with its event keeps no other event waiting. Sockets are watched edge-triggered:
 * that takes no system call per message, but each event must be acted upon, or be remembered by
 * whoever is acting already (direct.c).
 *
 * An event never touches a freed link. It names a place in a table, by the socket's descriptor, and
 * the generation of that place. A thread looks the link up under the table's lock and takes a
 * reference there. readers_remove empties the place first, and readers_add raises its generation,
 * so an event that a thread has fetched but not looked up finds nothing, even if the descriptor's
 * number has been used again meanwhile. What the link must not do any more once it is closing, it
 * checks itself, under its own lock.
 *
 * Threads: readers_start and readers_stop one at a time; the others from any thread.
 */
#ifndef DROVER_COMMON_LINK_READERS_H
#define DROVER_COMMON_LINK_READERS_H

#include "common/err.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#define READERS_MAX 64

struct hub;
struct link;

struct reader_place {
	struct link *link; /* NULL: free */
	uint32_t generation;
};

struct readers {
	struct hub *hub;
	int epoll, end; /* `end` is an eventfd, readable when the threads are to end */
	pthread_t threads[READERS_MAX];
	unsigned n;
	atomic_uint waiting; /* threads in epoll_wait */
	pthread_mutex_t lock;
	struct reader_place *places; /* indexed by descriptor; guarded by `lock` */
	size_t places_n;
};

/* Starts n threads, READERS_MAX at most. They inherit the caller's signal mask, and call link_ready
 * (impl.h) for each event. After a failure, call readers_stop too. */
int readers_start(struct readers *r, struct hub *h, unsigned n, struct err *e);
/* Waits until all threads have ended. All links must have been removed. Does nothing if `r` is
 * zeroed. */
void readers_stop(struct readers *r);

/* Watches l->fd from now on, and sets l->place. false: no memory. */
bool readers_add(struct readers *r, struct link *l);
/* Re-arms the socket in epoll, so that another thread gets an event and takes over. */
void readers_pass_on(struct readers *r, struct link *l);
void readers_remove(struct readers *r, struct link *l);

/* Whether another reader thread is waiting for events, so that the calling one may do other work.
 * At least one thread always gets `false` or waits: a thread counts as waiting until it has left
 * epoll_wait, and then calls this function itself. */
bool readers_can_spare(struct readers *r);

#endif
