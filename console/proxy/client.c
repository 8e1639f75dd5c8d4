#include "console/proxy/client.h"

#include "common/host.h"
#include "common/log.h"

#include <netdb.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/socket.h>

#define KEEP_BYTES 4096
#define LINGER_MS 2000
#define WRITE_MS 60000

void proxy_client_init(struct proxy_client *c, int take_fd, uint64_t now_ms)
{
	*c = (struct proxy_client){.active_ms = now_ms};
	endpoint_init(&c->endpoint, take_fd);
	buf_init(&c->in, RELAY_BYTES_MAX);
}

void proxy_client_done(struct proxy_client *c)
{
	endpoint_done(&c->endpoint);
	tls_server_unref(c->certificate);
	buf_done(&c->in);
}

/* --- TLS --- */

static enum offer_peer peer_of(const struct proxy_client *c, char ret_host[RELAY_HOST_MAX])
{
	struct sockaddr_storage from = {0};
	struct sockaddr *a = (struct sockaddr *)&from;
	socklen_t n = sizeof from;

	if (getpeername(c->endpoint.fd, a, &n) != 0)
		return OFFER_REMOTE;
	if (a->sa_family == AF_UNIX)
		return OFFER_UNIX;
	if (ret_host)
		getnameinfo(a, n, ret_host, RELAY_HOST_MAX, NULL, 0, NI_NUMERICHOST);
	return host_address_is_loopback(a) ? OFFER_LOOPBACK : OFFER_REMOTE;
}

void proxy_client_greet(struct proxy_client *c, struct offer *offer, bool needed,
			struct buf *greeting)
{
	enum offer_peer peer = peer_of(c, NULL);
	struct whole_packet p;
	struct greeting g;

	c->certificate = offer_take(offer, peer, needed);
	if (!c->certificate)
		return;
	c->stage = CLIENT_OFFERED;
	c->needs_tls = offer_is_binding(offer, peer);
	if (decode_packet(buf_slice(greeting), greeting->len, &p) == 1 &&
	    decode_greeting(p.payload, &g))
		greeting->data[DECODE_HEADER_BYTES + g.capabilities_at + 1] |= CAN_SSL >> 8;
}

static void fail_tls(struct proxy_client *c, const struct err *e)
{
	static struct log_limit limit;
	char host[RELAY_HOST_MAX] = "localhost";
	uint64_t left_out;

	c->closing = true;
	if (!log_allowed(&limit, &left_out))
		return;
	peer_of(c, host);
	log_info("proxy", "closed a connection from %s: TLS: %s (%llu similar suppressed)", host,
		 e->text, (unsigned long long)left_out);
}

/* true: the handshake is complete. */
static bool shake(struct proxy_client *c)
{
	struct err e;
	int rc = endpoint_accept(&c->endpoint, &e);

	if (rc < 0)
		fail_tls(c, &e);
	if (rc != 1)
		return false;
	c->stage = CLIENT_TLS_LOGIN;
	c->cipher = endpoint_cipher(&c->endpoint);
	return true;
}

/* Takes the client's first packet after the offer. true: it is a login without TLS. */
static bool take_choice(struct proxy_client *c, const struct whole_packet *p, uint64_t now_ms)
{
	struct packet_login l;
	struct err e;

	if (packet_login_decode(p->payload, &l) && l.wants_tls) {
		/* What follows in plain text must never count as sent over TLS. */
		struct slice ahead = slice_from(buf_slice(&c->in), c->taken + p->frames.n);
		c->stage = CLIENT_SHAKING;
		c->begun_ms = now_ms;
		if (endpoint_begin_accept(&c->endpoint, c->certificate, ahead, &e))
			fail_tls(c, &e);
		else
			shake(c);
		c->in.len = c->taken = 0;
		return false;
	}
	if (c->needs_tls) {
		proxy_client_error(c, 3159, "HY000",
				   "Connections from other machines must use TLS, and this one "
				   "does not (the proxy's --insecure would allow it)");
		c->closing = true;
		return false;
	}
	c->stage = CLIENT_RELAYED;
	tls_server_unref(c->certificate);
	c->certificate = NULL;
	return true;
}

void proxy_client_send(struct proxy_client *c, struct buf *packets)
{
	struct whole_packet p;

	for (size_t at = 0;
	     c->stage == CLIENT_TLS_LOGIN &&
	     decode_packet(slice_from(buf_slice(packets), at), packets->len, &p) == 1;
	     at += p.frames.n) {
		packets->data[at + DECODE_NUMBER_AT]++;
		if (p.payload.n && (p.payload.p[0] == 0 || p.payload.p[0] == 0xff))
			c->stage = CLIENT_RELAYED;
	}
	endpoint_send_buf(&c->endpoint, packets);
}

void proxy_client_describe_tls(const struct proxy_client *c, const struct whole_packet *p,
			       struct relay_message *m)
{
	if (!c->cipher)
		return;
	m->flags |= RELAY_ENCRYPTED;
	m->connection = c->cipher;
	if (p->number != 0) /* a packet of the login, not a command */
		m->text = slice_of(c->certificate->print, sizeof c->certificate->print);
}

/* --- packets --- */

static bool receive(struct proxy_client *c, uint64_t now_ms)
{
	uint8_t data[PROXY_READ_BYTES];
	ssize_t n = endpoint_receive(&c->endpoint, data, sizeof data);

	if (n > 0) {
		if (c->taken)
			memmove(c->in.data, c->in.data + c->taken, c->in.len -= c->taken);
		c->taken = 0;
		c->active_ms = now_ms;
		buf_append(&c->in, data, (size_t)n);
	}
	c->closing |= n < 0 || !buf_ok(&c->in);
	return n > 0 && !c->closing;
}

bool proxy_client_peek(struct proxy_client *c, size_t payload_max, uint64_t now_ms,
		       struct whole_packet *ret_packet)
{
	int rc;

	if (c->stage == CLIENT_SHAKING && !shake(c))
		return false;
	do
		rc = decode_packet(slice_from(buf_slice(&c->in), c->taken), payload_max,
				   ret_packet);
	while (rc == 0 && receive(c, now_ms));
	if (rc == 0) {
		if (c->in.len && !c->begun_ms)
			c->begun_ms = now_ms;
		return false;
	}
	c->begun_ms = 0;
	c->number = (uint8_t)(ret_packet->number + 1 + c->renumbered);
	if (rc < 0) {
		proxy_client_error(c, 1153, "08S01", PACKET_TOO_LARGE);
		c->closing = true;
	}
	if (rc == 1 && c->stage == CLIENT_TLS_LOGIN && !c->renumbered) {
		ret_packet->number = --c->in.data[c->taken + DECODE_NUMBER_AT];
		c->renumbered = true;
	}
	return rc == 1 && (c->stage != CLIENT_OFFERED || take_choice(c, ret_packet, now_ms));
}

void proxy_client_consume(struct proxy_client *c, const struct whole_packet *p)
{
	c->renumbered = false;
	c->taken += p->frames.n;
	if (c->taken < c->in.len)
		return;
	c->taken = 0;
	buf_trim(&c->in, KEEP_BYTES);
}

bool proxy_client_is_too_slow(const struct proxy_client *c, uint64_t now_ms)
{
	return c->begun_ms && now_ms - c->begun_ms > packet_time_limit_ms(c->in.len);
}

void proxy_client_error(struct proxy_client *c, unsigned number, const char *state, const char *fmt,
			...)
{
	char text[ERR_TEXT_MAX];
	struct buf b;
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	buf_init(&b, 2 * sizeof text);
	packet_error(&(struct packet_out){.b = &b, .number = c->number}, number, state, text);
	endpoint_send_buf(&c->endpoint, &b);
	buf_done(&b);
}

/* Closing with unread input would make the client discard the last response. */
bool proxy_client_linger(struct proxy_client *c, uint64_t now_ms)
{
	uint8_t data[PROXY_READ_BYTES];
	ssize_t n = 1;

	if (!c->ended)
		endpoint_end_tls(&c->endpoint);
	c->ended = true;
	if (endpoint_is_blocked(&c->endpoint))
		return now_ms - c->active_ms > WRITE_MS;
	shutdown(c->endpoint.fd, SHUT_WR);
	for (size_t total = 0; n > 0 && total < RELAY_BYTES_MAX; total += (size_t)n)
		n = endpoint_receive(&c->endpoint, data, sizeof data);
	return n != 0 || now_ms - c->active_ms > LINGER_MS;
}
