/* Reads what a client still sends after it has been answered early.
 *
 * A body that is too large is refused without being read. Closing a socket with unread data makes
 * the peer discard what was sent to it, so the client would see a lost connection instead of the
 * reason. Therefore the socket stays open and its input is discarded until the client closes its
 * end.
 */
#ifndef DROVER_AGENT_HTTP_LINGER_H
#define DROVER_AGENT_HTTP_LINGER_H

#include "agent/http/exchange.h"

/* Called before a connection is closed whose client is still sending. */
void http_linger(struct http_server *s, int fd);
/* Waits this long and discards what lingering clients send. */
void http_linger_wait(struct http_server *s, unsigned ms);

#endif
