#include "console/proxy/client.h"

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
	buf_done(&c->in);
}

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
	c->number = (uint8_t)(ret_packet->number + 1);
	if (rc < 0) {
		proxy_client_error(c, 1153, "08S01", PACKET_TOO_LARGE);
		c->closing = true;
	}
	return rc == 1;
}

void proxy_client_consume(struct proxy_client *c, const struct whole_packet *p)
{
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

	if (endpoint_is_blocked(&c->endpoint))
		return now_ms - c->active_ms > WRITE_MS;
	shutdown(c->endpoint.fd, SHUT_WR);
	for (size_t total = 0; n > 0 && total < RELAY_BYTES_MAX; total += (size_t)n)
		n = endpoint_receive(&c->endpoint, data, sizeof data);
	return n != 0 || now_ms - c->active_ms > LINGER_MS;
}
