#include "common/proto/record_legacy.h"

#include "common/proto/origin.h"

/* Begins the definition that holds an account. */
static const uint8_t user_prefix[] = {1, 0, 0, 0};

void record_legacy_put_user(struct buf *b, struct slice account)
{
	size_t n = sizeof user_prefix + account.n;

	if (!account.n)
		return;
	for (size_t rest = account.n; rest; rest >>= 7)
		n++; /* its length, as a varint */
	wire_u8(b, RECORD_TABLE);
	wire_u8(b, RECORD_USER_TABLE);
	wire_varint(b, n);
	buf_append(b, user_prefix, sizeof user_prefix);
	wire_bytes(b, account);
}

struct slice record_legacy_take_user(struct rd *r)
{
	struct rd ahead = *r;

	if (rd_u8(&ahead) != RECORD_TABLE || rd_u8(&ahead) != RECORD_USER_TABLE)
		return (struct slice){0};
	struct rd definition = rd_of(rd_bytes(&ahead));
	struct slice prefix = rd_take(&definition, sizeof user_prefix);
	struct slice user = rd_bytes(&definition);
	if (!rd_end(&definition) || !slice_eq(prefix, slice_of(user_prefix, sizeof user_prefix)))
		return (struct slice){0};
	*r = ahead;
	return user;
}

void record_legacy_convert(struct slice payload, struct buf *out)
{
	size_t start = out->len;
	struct record_iter it;
	struct record r;
	int more = record_iter_init(&it, payload) ? 1 : -1;

	if (more == 1)
		record_put_head(out, &it.head);
	while (more == 1 && (more = record_next(&it, &r)) == 1) {
		struct slice item = record_item(&it, &r);
		if (r.kind == RECORD_BEGIN) {
			record_put_begin(out, r.hlc_us - it.head.hlc_us, r.client, r.sequence);
			record_legacy_put_user(out, r.user);
		} else if (r.kind == RECORD_ORIGIN) {
			origin_put_legacy(r.text, out);
		} else if (r.kind < RECORD_OPTIONAL) {
			buf_append(out, item.p, item.n);
		}
	}
	if (more < 0) {
		buf_cut(out, start);
		buf_append(out, payload.p, payload.n);
	}
}
