/* A client's connection to the proxy: its input as whole packets, within the limits of a node, and
 * the proxy's own errors.
 *
 * Threads: the event loop.
 */
#ifndef DROVER_CONSOLE_PROXY_CLIENT_H
#define DROVER_CONSOLE_PROXY_CLIENT_H

#include "console/proxy/decode.h"
#include "console/proxy/endpoint.h"

#define PROXY_READ_BYTES 65536

struct proxy_client {
	struct endpoint endpoint;
	struct buf in;
	size_t taken;	    /* bytes of `in` */
	uint8_t number;	    /* of the next packet to the client */
	uint64_t begun_ms;  /* of an incomplete packet; 0: there is none */
	uint64_t active_ms; /* when data last went either way; the owner sets it for output */
	bool closing;	    /* it gets only what has been queued */
};

void proxy_client_init(struct proxy_client *c, int take_fd, uint64_t now_ms);
void proxy_client_done(struct proxy_client *c);
/* true: there is a packet, which stays the next one until it is consumed. If the input has ended
 * or breaks the limit, the client is `closing`. */
bool proxy_client_peek(struct proxy_client *c, size_t payload_max, uint64_t now_ms,
		       struct whole_packet *ret_packet);
void proxy_client_consume(struct proxy_client *c, const struct whole_packet *p);
bool proxy_client_is_too_slow(const struct proxy_client *c, uint64_t now_ms);
void proxy_client_error(struct proxy_client *c, unsigned number, const char *state, const char *fmt,
			...) __attribute__((format(printf, 4, 5)));
/* For one that is closing; call it after each event, and now and then. true: it can be freed. */
bool proxy_client_linger(struct proxy_client *c, uint64_t now_ms);

#endif
