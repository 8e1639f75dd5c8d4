#include "console/proxy/passthrough.h"

#define ACCESS_DENIED 1045

/* The offset of the login's sequence numbers: 1 if the proxy's TLS request has used one. */
static uint8_t shift_of(const struct backend *b)
{
	return b->endpoint.tls != NULL;
}

/* Reads a packet of a login into b->in. Returns as decode_packet(), or ERR_CLOSED. */
static int receive_packet(struct backend *b, struct whole_packet *ret_packet)
{
	uint8_t data[BACKEND_PACKET_BYTES_MAX];
	int rc;

	while ((rc = decode_packet(buf_slice(&b->in), sizeof data, ret_packet)) == 0) {
		ssize_t n = endpoint_receive(&b->endpoint, data, sizeof data);
		if (n <= 0 || !buf_ok(&b->in))
			return n ? ERR_CLOSED : 0;
		buf_append(&b->in, data, (size_t)n);
	}
	return rc;
}

static void consume(struct backend *b, const struct whole_packet *p)
{
	b->in.len -= p->frames.n;
	memmove(b->in.data, b->in.data + p->frames.n, b->in.len);
}

static void pass_login_packet(struct passthrough *t, struct proxy_client *c,
			      const struct whole_packet *p, struct proxy_nodes *nodes)
{
	struct buf packet;

	buf_init(&packet, p->frames.n + 1);
	buf_append(&packet, p->frames.p, p->frames.n);
	if (!t->greeted)
		proxy_client_greet(c, watch_offer(nodes->watch), false, &packet);
	t->greeted = true;
	proxy_client_send(c, &packet);
	buf_done(&packet);
}

static bool from_node(struct passthrough *t, struct proxy_client *c, struct backend *b,
		      struct proxy_nodes *nodes)
{
	uint8_t data[PROXY_READ_BYTES];
	struct whole_packet p;
	ssize_t n = t->logged_in ? endpoint_receive(&b->endpoint, data, sizeof data)
				 : receive_packet(b, &p);

	c->closing |= n < 0;
	if (n <= 0)
		return false;
	if (t->logged_in) {
		endpoint_send(&c->endpoint, slice_of(data, (size_t)n));
		return true;
	}
	if (t->introduced)
		b->in.data[3] -= shift_of(b);
	t->logged_in = p.payload.n && p.payload.p[0] == 0;
	/* After "fast authentication succeeded" (1, 3), the node goes on to send an OK. */
	t->clients_turn = !slice_eq(p.payload, slice_str("\1\3"));
	pass_login_packet(t, c, &p, nodes);
	consume(b, &p);
	return true;
}

static void start_probe(struct passthrough *t, const struct backend *b, struct proxy_nodes *nodes,
			struct slice user)
{
	static const uint8_t wrong[PACKET_SALT_BYTES];
	struct proxy_node *node = nodes_find(nodes, b->node);
	struct buf login;

	if (!node || !node->seen.legacy || !(t->probe = nodes_take(nodes, node)))
		return;
	t->probe->endpoint.owner = b->endpoint.owner;
	buf_clear(&t->probe->in);
	buf_init(&login, BACKEND_PACKET_BYTES_MAX);
	packet_login_put(
		&(struct packet_out){.b = &login, .number = 1 + shift_of(t->probe)},
		&(struct packet_login){.user = user, .proof = slice_of(wrong, sizeof wrong)});
	endpoint_send_buf(&t->probe->endpoint, &login);
	buf_done(&login);
}

/* Whether the node denies this user a login with a wrong password. false: the probe has not
 * finished yet, or it was not denied and the client has been refused. */
static bool needs_password(struct passthrough *t, struct proxy_client *c, const struct backend *b,
			   struct proxy_nodes *nodes, struct slice user)
{
	struct whole_packet p;
	struct slice text;

	if (!t->probe)
		start_probe(t, b, nodes, user);
	int rc = t->probe ? receive_packet(t->probe, &p) : 0;
	if (rc == 0)
		return false;
	bool denied = rc == 1 && decode_error(p.payload, &text) == ACCESS_DENIED;
	passthrough_done(t);
	if (!denied)
		proxy_client_error(
			c, ACCESS_DENIED, "28000",
			"Access denied: through a proxy, an account needs a password that "
			"the node checks");
	c->closing |= !denied;
	return denied;
}

/* Is it a login packet or COM_CHANGE_USER? */
static bool names_user(const struct passthrough *t, const struct whole_packet *p,
		       struct slice *ret_user)
{
	struct rd r = rd_of(p->payload);

	if (!t->introduced)
		rd_take(&r, PACKET_LOGIN_HEAD_BYTES);
	else if (!t->logged_in || t->in_file || p->frames.p[3] != 0 || rd_u8(&r) != COM_CHANGE_USER)
		return false;
	*ret_user = packet_get_terminated(&r);
	return true;
}

static bool from_client(struct passthrough *t, struct proxy_client *c, struct backend *b,
			struct proxy_nodes *nodes)
{
	struct whole_packet p;
	struct slice user;

	if (!t->clients_turn ||
	    !proxy_client_peek(c, nodes->view.request_bytes, nodes->now_ms, &p) ||
	    (b->loopback && names_user(t, &p, &user) && !needs_password(t, c, b, nodes, user)))
		return false;
	uint8_t *frames = c->in.data + c->taken;
	if (!t->introduced && p.payload.n >= PACKET_LOGIN_HEAD_BYTES)
		decode_withhold_capabilities(frames + DECODE_HEADER_BYTES);
	if (!t->logged_in)
		frames[3] += shift_of(b);
	t->introduced = true;
	t->clients_turn = t->logged_in;
	t->in_file = p.number == UINT8_MAX && p.payload.n > 0;
	endpoint_send(&b->endpoint, p.frames);
	proxy_client_consume(c, &p);
	return true;
}

bool passthrough_step(struct passthrough *t, struct proxy_client *c, struct backend *b,
		      struct proxy_nodes *nodes)
{
	bool responded = !endpoint_is_blocked(&c->endpoint) && from_node(t, c, b, nodes);

	if (responded)
		c->active_ms = nodes->now_ms;
	return (!endpoint_is_blocked(&b->endpoint) && from_client(t, c, b, nodes)) || responded;
}

void passthrough_done(struct passthrough *t)
{
	backend_free(t->probe);
	t->probe = NULL;
}
