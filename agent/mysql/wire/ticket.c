#include "agent/mysql/wire/ticket.h"

#include <endian.h>
#include <sodium.h>

#define SEAL_BYTES 16
#define PURPOSE_POSITIONS UINT64_MAX /* any other purpose is a connection id */
#define PURPOSE_VALUES UINT64_MAX    /* any other is an item's key */

/* BLAKE2b of a number and some bytes. */
static void hash(struct slice key, uint64_t number, struct slice data, uint8_t *ret_hash, size_t n)
{
	crypto_generichash_state state;

	number = htole64(number);
	crypto_generichash_init(&state, key.p, key.n, n);
	crypto_generichash_update(&state, (const uint8_t *)&number, sizeof number);
	crypto_generichash_update(&state, data.p, data.n);
	crypto_generichash_final(&state, ret_hash, n);
}

void ticket_derive_keys(struct slice secret, uint64_t incarnation, const char *proxy,
			uint32_t connection, struct ticket_keys *ret_keys)
{
	uint8_t bytes[32];
	struct slice root = slice_of(bytes, sizeof bytes);

	hash(secret, incarnation, slice_str("drover proxy"), bytes, sizeof bytes);
	hash(root, connection, slice_str(proxy), ret_keys->items, sizeof ret_keys->items);
	hash(root, PURPOSE_POSITIONS, slice_str(""), ret_keys->positions,
	     sizeof ret_keys->positions);
	hash(slice_of(ret_keys->items, sizeof ret_keys->items), PURPOSE_VALUES, slice_str(""),
	     ret_keys->values, sizeof ret_keys->values);
	ret_keys->incarnation = incarnation;
}

void ticket_seal_item(const struct ticket_keys *k, uint64_t key, struct slice value, struct buf *b)
{
	uint8_t seal[SEAL_BYTES];

	wire_varint(b, key);
	wire_varint(b, value.n ? value.n + sizeof seal : 0);
	if (!value.n)
		return;
	hash(slice_of(k->items, sizeof k->items), key, value, seal, sizeof seal);
	buf_append(b, value.p, value.n);
	buf_append(b, seal, sizeof seal);
}

bool ticket_open_item(const struct ticket_keys *k, uint64_t key, struct slice *value)
{
	uint8_t seal[SEAL_BYTES];

	if (!k->incarnation || value->n <= sizeof seal)
		return false;
	value->n -= sizeof seal;
	hash(slice_of(k->items, sizeof k->items), key, *value, seal, sizeof seal);
	return sodium_memcmp(seal, value->p + value->n, sizeof seal) == 0;
}

void ticket_seal_values(const struct ticket_keys *k, struct buf *values)
{
	uint8_t seal[crypto_shorthash_BYTES];

	if (!values->len)
		return;
	crypto_shorthash(seal, values->data, values->len, k->values);
	buf_append(values, seal, sizeof seal);
}

bool ticket_open_values(const struct ticket_keys *k, struct slice *values)
{
	uint8_t seal[crypto_shorthash_BYTES];

	if (values->n <= sizeof seal)
		return values->n == 0;
	values->n -= sizeof seal;
	crypto_shorthash(seal, values->p, values->n, k->values);
	return sodium_memcmp(seal, values->p + values->n, sizeof seal) == 0;
}

uint64_t ticket_seal_position(const struct ticket_keys *k, uint8_t group, uint64_t index)
{
	uint64_t position[] = {htole64(group), htole64(index)}, seal;

	crypto_shorthash((uint8_t *)&seal, (const uint8_t *)position, sizeof position,
			 k->positions);
	return le64toh(seal);
}

void ticket_put(const struct ticket *t, struct buf *b)
{
	wire_varint(b, t->until_s);
	buf_append(b, t->salt, sizeof t->salt);
	wire_str(b, t->account);
	wire_str(b, t->name);
	wire_u64(b, t->version);
	wire_u64(b, t->client);
	wire_u32(b, t->capabilities);
	wire_u16(b, t->collation);
}

bool ticket_get(struct slice value, struct ticket *ret_ticket)
{
	struct rd r = rd_of(value);
	struct ticket t = {.until_s = rd_varint(&r)};
	struct slice salt = rd_take(&r, sizeof t.salt);

	rd_text(&r, t.account, sizeof t.account);
	rd_text(&r, t.name, sizeof t.name);
	t.version = rd_u64(&r);
	t.client = rd_u64(&r);
	t.capabilities = rd_u32(&r);
	t.collation = rd_u16(&r);
	if (!rd_ok(&r))
		return false;
	memcpy(t.salt, salt.p, salt.n);
	*ret_ticket = t;
	return true;
}
