#include "common/proto/relay.h"

#include <endian.h>
#include <sodium.h>

/* As a login's capabilities this lacks CAN_PROTOCOL_41, so older nodes reject it. */
#define HELLO_MAGIC 0x01584450u
static_assert(!(HELLO_MAGIC & CAN_PROTOCOL_41), "a hello is no valid login");

void relay_put(struct buf *b, const struct relay_message *m)
{
	struct packet_out o = {.b = b};
	const uint8_t head[] = {(uint8_t)m->kind, m->flags | (m->replay ? RELAY_REPLAYS : 0),
				m->group};

	packet_begin(&o);
	buf_append(b, RELAY_MARK, RELAY_MARK_BYTES);
	buf_append(b, head, sizeof head);
	wire_varint(b, m->connection);
	wire_bytes(b, m->text);
	wire_bytes(b, m->positions);
	if (m->replay) {
		wire_u8(b, (uint8_t)m->replay);
		wire_bytes(b, m->values);
	}
	buf_append(b, m->items.p, m->items.n);
	packet_end(&o);
}

bool relay_decode(struct slice payload, struct relay_message *ret_message)
{
	struct rd r = rd_of(payload);
	struct relay_message m = {0};

	bool marked =
		slice_eq(rd_take(&r, RELAY_MARK_BYTES), slice_of(RELAY_MARK, RELAY_MARK_BYTES));
	m.kind = rd_u8(&r);
	m.flags = rd_u8(&r);
	m.group = rd_u8(&r);
	m.connection = (uint32_t)rd_varint(&r);
	m.text = rd_bytes(&r);
	m.positions = rd_bytes(&r);
	if (m.flags & RELAY_REPLAYS && m.kind != RELAY_OPEN && m.kind != RELAY_RESUME) {
		m.flags &= (uint8_t)~RELAY_REPLAYS;
		m.replay = rd_u8(&r);
		m.values = rd_bytes(&r);
	}
	m.items = rd_take(&r, rd_left(&r));
	if (!marked || !rd_ok(&r) || m.group >= RELAY_GROUPS_MAX)
		return false;
	*ret_message = m;
	return true;
}

void relay_position_put(struct buf *b, const struct relay_position *p)
{
	wire_u8(b, p->group);
	wire_u64(b, p->incarnation);
	wire_varint(b, p->index);
	wire_u64(b, p->seal);
}

bool relay_position_next(struct rd *r, struct relay_position *ret_position)
{
	if (!rd_left(r))
		return false;
	ret_position->group = rd_u8(r);
	ret_position->incarnation = rd_u64(r);
	ret_position->index = rd_varint(r);
	ret_position->seal = rd_u64(r);
	return rd_ok(r) && ret_position->group < RELAY_GROUPS_MAX;
}

bool relay_item_next(struct rd *r, uint64_t *ret_key, struct slice *ret_value)
{
	if (!rd_left(r))
		return false;
	*ret_key = rd_varint(r);
	*ret_value = rd_bytes(r);
	return rd_ok(r);
}

/* What a hello signs. */
struct challenge {
	char purpose[20];
	uint32_t node;
	uint8_t salt[PACKET_SALT_BYTES];
};

static struct challenge challenge_of(uint32_t node, const uint8_t *salt)
{
	struct challenge c = {.purpose = "drover proxy hello", .node = htole32(node)};

	memcpy(c.salt, salt, sizeof c.salt);
	return c;
}

void relay_hello_put(struct packet_out *o, const char *user, const uint8_t *secret, uint32_t node,
		     const uint8_t *salt)
{
	struct challenge c = challenge_of(node, salt);
	uint8_t signature[crypto_sign_BYTES];

	crypto_sign_detached(signature, NULL, (const uint8_t *)&c, sizeof c, secret);
	packet_begin(o);
	wire_u32(o->b, HELLO_MAGIC);
	wire_str(o->b, user);
	buf_append(o->b, signature, sizeof signature);
	packet_end(o);
}

bool relay_hello_decode(struct slice payload, struct relay_hello *ret_hello)
{
	struct rd r = rd_of(payload);

	if (rd_u32(&r) != HELLO_MAGIC)
		return false;
	rd_text(&r, ret_hello->user, sizeof ret_hello->user);
	struct slice signature = rd_take(&r, sizeof ret_hello->signature);
	if (!rd_ok(&r))
		return false;
	memcpy(ret_hello->signature, signature.p, signature.n);
	return true;
}

bool relay_hello_verify(const struct relay_hello *h, const uint8_t *key, uint32_t node,
			const uint8_t *salt)
{
	struct challenge c = challenge_of(node, salt);

	return crypto_sign_verify_detached(h->signature, (const uint8_t *)&c, sizeof c, key) == 0;
}
