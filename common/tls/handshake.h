/* The thread that computes the TLS handshakes of MySQL clients. Each takes milliseconds, for which
 * an event loop would otherwise delay all its sessions.
 *
 * The callbacks of `ssl` must not wait. The queue has each connection at most once.
 *
 * Threads: any, but one for each handshake.
 */
#ifndef DROVER_COMMON_TLS_HANDSHAKE_H
#define DROVER_COMMON_TLS_HANDSHAKE_H

#include "common/tls/mbed.h"

#include <stdatomic.h>

struct handshake {
	/* The owner sets these, and leaves the rest zero. */
	mbedtls_ssl_context *ssl;
	void (*done)(void *ctx); /* called on the thread, after each step */
	void *ctx;

	atomic_bool busy; /* `ssl`, the data of its callbacks and `result` are the thread's */
	int result;	  /* of mbedtls_ssl_handshake() */
	struct handshake *next;
};

/* Has the thread continue a handshake that is not busy. false: it cannot be started. */
bool handshake_step(struct handshake *h);
/* Afterwards it is not busy, and done() is not running. Waits at most for one step. */
void handshake_cancel(struct handshake *h);

#endif
