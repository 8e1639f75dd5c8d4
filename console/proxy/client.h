/* A client's connection to the proxy: its input as whole packets, within the limits of a node, and
 * the proxy's own errors.
 *
 * The client's TLS ends here. Its request for TLS takes one packet number of the login, so the rest
 * of the login is renumbered in both directions. The owner, and a node of any release, see the
 * packets of a client without TLS.
 *
 * Threads: the event loop.
 */
#ifndef DROVER_CONSOLE_PROXY_CLIENT_H
#define DROVER_CONSOLE_PROXY_CLIENT_H

#include "console/proxy/decode.h"
#include "console/proxy/endpoint.h"
#include "console/proxy/offer.h"

#define PROXY_READ_BYTES 65536

enum client_stage {
	CLIENT_RELAYED,	  /* packets pass unchanged */
	CLIENT_OFFERED,	  /* its next packet may request TLS */
	CLIENT_SHAKING,	  /* the TLS handshake */
	CLIENT_TLS_LOGIN, /* up to the login's OK or error */
};

struct proxy_client {
	struct endpoint endpoint;
	struct buf in;
	size_t taken;	    /* bytes of `in` that have been consumed */
	uint8_t number;	    /* sequence number of the next packet to the client */
	uint64_t begun_ms;  /* when an incomplete packet began; 0: there is none */
	uint64_t active_ms; /* when data last went either way; the owner sets it for output */
	bool closing;	    /* it gets only what has been queued */

	enum client_stage stage;
	struct tls_server *certificate; /* that it was offered, or uses; or NULL */
	uint16_t cipher;		/* 0: it uses no TLS */
	bool needs_tls;
	bool renumbered; /* the next packet's number in `in` is already decremented */
	bool ended;	 /* the end of TLS has been sent to the client */
};

void proxy_client_init(struct proxy_client *c, int take_fd, uint64_t now_ms);
void proxy_client_done(struct proxy_client *c);
/* Adds the offer of TLS, if any, to the greeting that is about to be sent. `needed`: the cluster
 * has an account that needs TLS (offer.h). */
void proxy_client_greet(struct proxy_client *c, struct offer *offer, bool needed,
			struct buf *greeting);
/* Sends a node's packets, and may change them. During a login they must be whole. */
void proxy_client_send(struct proxy_client *c, struct buf *packets);
/* Sets the fields for RELAY_ENCRYPTED in the message that announces this packet. */
void proxy_client_describe_tls(const struct proxy_client *c, const struct whole_packet *p,
			       struct relay_message *m);
/* true: there is a packet, which stays the next one until it is consumed. If the input has ended
 * or breaks the limit, or TLS fails or is lacking, the client is `closing`. */
bool proxy_client_peek(struct proxy_client *c, size_t payload_max, uint64_t now_ms,
		       struct whole_packet *ret_packet);
void proxy_client_consume(struct proxy_client *c, const struct whole_packet *p);
bool proxy_client_is_too_slow(const struct proxy_client *c, uint64_t now_ms);
void proxy_client_error(struct proxy_client *c, unsigned number, const char *state, const char *fmt,
			...) __attribute__((format(printf, 4, 5)));
/* For one that is closing; call it after each event, and now and then. true: it can be freed. */
bool proxy_client_linger(struct proxy_client *c, uint64_t now_ms);

#endif
