/* Answers POST /v1/api/sql on plain connections that are kept open, without libmicrohttpd.
 *
 * libmicrohttpd needs about 30 µs of processor time for a request that another thread answers, most
 * of it for suspending and resuming the connection; a request itself needs less. So these threads
 * accept the connections and look at what has arrived without taking it out of the socket
 * (MSG_PEEK). A request that head.h understands is taken and runs the same steps as any other
 * (exchange.h). At anything else the connection is handed to libmicrohttpd for good, which finds
 * every byte of the request still there. With TLS, every connection is handed over at once.
 *
 * A connection belongs to one thread and has one request under way; the next ones wait in the
 * socket. Input is reported once (EPOLLET), so `more` remembers that there may be some. Other
 * threads return exchanges through `resumed`, and wake the thread only if that was empty: answers
 * that come together cost one wake-up.
 */
#ifndef DROVER_AGENT_HTTP_DIRECT_H
#define DROVER_AGENT_HTTP_DIRECT_H

#include "agent/http/exchange.h"

/* Takes ownership of the listening socket. */
int http_direct_start(struct http_server *s, int listener, struct err *e);
/* The first stops accepting. The second also closes the connections that were not handed over. */
void http_direct_quiesce(struct http_direct *all);
void http_direct_stop(struct http_direct *all);
/* exchange_header and exchange_resume for its connections. */
const char *direct_header(const struct direct *d, const char *name);
void direct_resume(struct exchange *x);

#endif
