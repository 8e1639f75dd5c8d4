#include "agent/stream/wire.h"

#include "agent/members/identity.h"
#include "agent/raft/raft.h"
#include "common/config/conf.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <zstd.h>

enum { ITEM_ENTRY = 1, ITEM_SKIP = 2 };

#define BATCH_COMPRESSED 1
#define SUBSCRIBE_COMPRESS 1
/* The other bits of the flags: the feature level. The first agents send 0 and ignore them. */
#define SUBSCRIBE_UNDERSTANDS_AT 1
static_assert(VERSION_FEATURES - VERSION_FEATURES_FIRST < 128, "seven bits");

static int malformed(struct err *e, const char *what)
{
	return err_set(e, ERR_PROTOCOL, "a stream's %s is malformed", what);
}

static void put_names(struct buf *b, const struct stream_names *l)
{
	wire_varint(b, l->n);
	for (uint32_t i = 0; i < l->n; i++)
		wire_str(b, l->name[i]);
}

static void get_names(struct rd *r, struct stream_names *l)
{
	uint64_t n = rd_count(r, 1);

	if (n > STREAM_NAMES_MAX)
		r->bad = true;
	l->n = 0;
	while (rd_ok(r) && l->n < n)
		rd_text(r, l->name[l->n++], STREAM_NAME_MAX);
}

void stream_put_subscribe(struct buf *b, const struct stream_subscribe *s)
{
	unsigned more = s->understands > VERSION_FEATURES_FIRST
				? s->understands - VERSION_FEATURES_FIRST
				: 0;

	wire_varint(b, STREAM_VERSION);
	wire_varint(b, s->group);
	wire_varint(b, s->epoch);
	wire_varint(b, s->from);
	wire_varint(b, s->credit);
	wire_u8(b, (uint8_t)((s->compress ? SUBSCRIBE_COMPRESS : 0) |
			     more << SUBSCRIBE_UNDERSTANDS_AT));
	put_names(b, &s->filter.namespaces);
	put_names(b, &s->filter.tables);
	if (s->incarnation.id)
		identity_put(b, &s->incarnation);
}

int stream_get_subscribe(struct stream_subscribe *ret, struct slice body, struct err *e)
{
	struct rd r = rd_of(body);
	uint64_t version = rd_varint(&r);

	if (rd_ok(&r) && version != STREAM_VERSION)
		return err_set(e, ERR_UNSUPPORTED,
			       "it uses stream protocol version %llu, this node %d",
			       (unsigned long long)version, STREAM_VERSION);
	ret->group = (uint32_t)rd_varint(&r);
	ret->epoch = rd_varint(&r);
	ret->from = rd_varint(&r);
	ret->credit = rd_varint(&r);
	uint8_t flags = rd_u8(&r);
	ret->compress = (flags & SUBSCRIBE_COMPRESS) != 0;
	ret->understands = (flags >> SUBSCRIBE_UNDERSTANDS_AT) + VERSION_FEATURES_FIRST;
	get_names(&r, &ret->filter.namespaces);
	get_names(&r, &ret->filter.tables);
	ret->incarnation = rd_left(&r) > 0 ? identity_take(&r) : (struct incarnation){0};
	return rd_end(&r) && ret->from > 0 ? 0 : malformed(e, "subscription");
}

void stream_put_grant(struct buf *b, const struct stream_grant *g)
{
	wire_varint(b, g->group);
	wire_varint(b, g->epoch);
	wire_varint(b, g->applied);
	wire_varint(b, g->credit);
}

int stream_get_grant(struct stream_grant *ret, struct slice body, struct err *e)
{
	struct rd r = rd_of(body);

	ret->group = (uint32_t)rd_varint(&r);
	ret->epoch = rd_varint(&r);
	ret->applied = rd_varint(&r);
	ret->credit = rd_varint(&r);
	return rd_end(&r) ? 0 : malformed(e, "grant");
}

void stream_put_batch_head(struct buf *b, const struct stream_batch *h)
{
	wire_varint(b, h->group);
	wire_varint(b, h->epoch);
	wire_varint(b, h->first);
	wire_varint(b, h->count);
	wire_varint(b, h->prev_term);
	wire_varint(b, h->committed);
	wire_varint(b, h->term);
	wire_varint(b, h->leader);
	wire_varint(b, h->hops);
	wire_varint(b, h->wall_us);
	wire_u8(b, h->compressed ? BATCH_COMPRESSED : 0);
	wire_varint(b, h->raw_size);
}

int stream_get_batch(struct stream_batch *ret, struct slice body, struct err *e)
{
	struct rd r = rd_of(body);

	ret->group = (uint32_t)rd_varint(&r);
	ret->epoch = rd_varint(&r);
	ret->first = rd_varint(&r);
	ret->count = rd_varint(&r);
	ret->prev_term = rd_varint(&r);
	ret->committed = rd_varint(&r);
	ret->term = rd_varint(&r);
	ret->leader = (uint32_t)rd_varint(&r);
	uint64_t hops = rd_varint(&r);
	ret->wall_us = rd_varint(&r);
	ret->compressed = (rd_u8(&r) & BATCH_COMPRESSED) != 0;
	uint64_t raw = rd_varint(&r);
	if (!rd_ok(&r) || ret->first == 0 || raw > STREAM_BATCH_RAW_MAX || hops > UINT16_MAX ||
	    ret->count > STREAM_SKIP_MAX || (ret->count == 0) != (raw == 0))
		return malformed(e, "batch");
	ret->raw_size = (uint32_t)raw;
	ret->hops = (uint32_t)hops;
	ret->body = rd_take(&r, rd_left(&r));
	if (!ret->compressed && ret->body.n != raw)
		return malformed(e, "batch");
	return 0;
}

void stream_put_gone(struct buf *b, const struct stream_gone *g)
{
	wire_varint(b, g->group);
	wire_varint(b, g->epoch);
	wire_varint(b, g->first_index);
	wire_varint(b, g->committed);
}

int stream_get_gone(struct stream_gone *ret, struct slice body, struct err *e)
{
	struct rd r = rd_of(body);

	ret->group = (uint32_t)rd_varint(&r);
	ret->epoch = rd_varint(&r);
	ret->first_index = rd_varint(&r);
	ret->committed = rd_varint(&r);
	return rd_end(&r) ? 0 : malformed(e, "compaction notice");
}

void stream_put_refused(struct buf *b, const struct stream_refused *r)
{
	wire_varint(b, r->group);
	wire_varint(b, r->epoch);
	wire_varint(b, (uint64_t)-r->code);
	wire_str(b, r->text);
}

int stream_get_refused(struct stream_refused *ret, struct slice body, struct err *e)
{
	struct rd r = rd_of(body);

	ret->group = (uint32_t)rd_varint(&r);
	ret->epoch = rd_varint(&r);
	uint64_t code = rd_varint(&r);
	rd_text(&r, ret->text, sizeof ret->text);
	if (!rd_end(&r) || code == 0 || code >= ERR_COUNT_)
		return malformed(e, "refusal");
	ret->code = -(int)code;
	return 0;
}

void stream_put_entry(struct buf *items, uint64_t term, uint8_t kind, uint64_t commit_us,
		      struct slice payload)
{
	wire_u8(items, ITEM_ENTRY);
	wire_varint(items, term);
	wire_u8(items, kind);
	wire_varint(items, commit_us);
	wire_bytes(items, payload);
}

void stream_put_skip(struct buf *items, uint64_t term, uint64_t count)
{
	wire_u8(items, ITEM_SKIP);
	wire_varint(items, term);
	wire_varint(items, count);
}

uint64_t stream_cost(uint64_t raw_size, uint64_t count)
{
	return raw_size + count * STREAM_ENTRY_COST;
}

/* Appends one item to the entries; false: malformed, or more entries than announced. */
static bool take_item(struct rd *r, struct stream_items *i, uint64_t first, uint64_t count)
{
	uint8_t form = rd_u8(r);
	uint64_t term = rd_varint(r), times = 1, commit_us = 0;
	uint8_t kind = RAFT_ENTRY_DATA;
	struct slice payload = {NULL, 0};

	if (form == ITEM_ENTRY) {
		kind = rd_u8(r);
		commit_us = rd_varint(r);
		payload = rd_bytes(r);
	} else if (form == ITEM_SKIP) {
		times = rd_varint(r);
	} else {
		return false;
	}
	if (!rd_ok(r) || term == 0 || times == 0 || times > count - i->n ||
	    payload.n > WAL_ENTRY_BYTES_MAX || (i->n > 0 && term < i->entries[i->n - 1].term))
		return false;
	struct blob *data = blob_new(payload.p, (uint32_t)payload.n);
	if (!data)
		return false;
	for (uint64_t k = 0; k < times; k++, i->n++)
		i->entries[i->n] = (struct wal_entry){.index = first + i->n,
						      .term = term,
						      .kind = kind,
						      .data = k ? blob_ref(data) : data};
	if (commit_us)
		i->newest_commit_us = commit_us;
	return true;
}

int stream_items(struct stream_items *ret, const struct stream_batch *b, struct err *e)
{
	struct stream_items i = {0};
	struct slice raw = b->body;
	uint8_t *unpacked = NULL;
	int rc = 0;

	if (b->compressed) {
		unpacked = malloc(b->raw_size ? b->raw_size : 1);
		if (!unpacked)
			return err_set(e, ERR_NOMEM, "no memory to decompress a batch");
		size_t n = ZSTD_decompress(unpacked, b->raw_size, b->body.p, b->body.n);
		if (ZSTD_isError(n) || n != b->raw_size)
			rc = malformed(e, "compressed batch");
		raw = slice_of(unpacked, b->raw_size);
	}
	if (rc == 0) {
		i.entries = calloc(b->count ? b->count : 1, sizeof *i.entries);
		if (!i.entries)
			rc = err_set(e, ERR_NOMEM, "no memory for a batch");
	}
	struct rd r = rd_of(raw);
	while (rc == 0 && rd_left(&r) > 0) {
		if (!take_item(&r, &i, b->first, b->count))
			rc = malformed(e, "batch");
	}
	if (rc == 0 && i.n != b->count)
		rc = malformed(e, "batch");
	free(unpacked);
	if (rc)
		stream_items_done(&i);
	else
		*ret = i;
	return rc;
}

void stream_items_done(struct stream_items *i)
{
	if (i->entries)
		wal_entries_unref(i->entries, i->n);
	free(i->entries);
	*i = (struct stream_items){0};
}

int stream_names_parse(struct stream_names *ret, const char *list, struct err *e)
{
	char item[CONF_LIST_MAX];

	ret->n = 0;
	if (strcmp(list, "*") == 0)
		return 0;
	while (conf_list_next(&list, item, sizeof item)) {
		if (ret->n == STREAM_NAMES_MAX || strlen(item) >= STREAM_NAME_MAX)
			return err_set(e, ERR_CONFIG,
				       "[replica]: at most %d names, each at most %d bytes",
				       STREAM_NAMES_MAX, STREAM_NAME_MAX - 1);
		memcpy(ret->name[ret->n++], item, strlen(item) + 1);
	}
	return 0;
}

bool stream_names_cover(const struct stream_names *l, const struct stream_names *others)
{
	for (uint32_t i = 0; i < others->n; i++) {
		if (!stream_names_have(l, slice_str(others->name[i])))
			return false;
	}
	return l->n == 0 || others->n > 0;
}

bool stream_names_have(const struct stream_names *l, struct slice name)
{
	for (uint32_t i = 0; i < l->n; i++) {
		if (strlen(l->name[i]) == name.n &&
		    strncasecmp(l->name[i], (const char *)name.p, name.n) == 0)
			return true;
	}
	return l->n == 0;
}
