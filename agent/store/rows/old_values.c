#include "agent/store/rows/old_values.h"

#include "agent/store/rows/large_write.h"
#include "agent/store/rows/row_image.h"
#include "agent/store/schema/relations.h"
#include "common/proto/merge.h"

#define SHARE 16

void old_values_begin(struct capture *k, const struct store_options *o,
		      const struct store_request *r)
{
	uint64_t write_max =
		o->write_bytes_max > o->entry_bytes_max ? o->write_bytes_max : o->entry_bytes_max;

	k->old_until = o->format.old_values && !r->without_old_values ? write_max / SHARE : 0;
	k->old_only_of = o->group == 0 ? "namespaces" : NULL;
	k->has_old = false;
}

static bool is_wanted(struct capture *k, struct schema_table *t)
{
	struct slice name = slice_str(t->name);
	struct err ignored;

	if (k->out->len - k->items_at + large_write_bytes(k->large) >= k->old_until ||
	    k->schema->files || (k->old_only_of && strcmp(t->name, k->old_only_of) != 0) ||
	    slice_begins(name, "drover_") || slice_ends(name, MERGE_OWNER))
		return false;
	return !relations_load(k->schema, t, &ignored) && !t->relations->shadow;
}

static void add_keys(const struct relations *r, uint8_t *mask)
{
	for (const struct relation_key *key = r->keys; key < r->keys + r->keys_n; key++)
		for (uint32_t i = 0; (key->primary || key->parts_n > 1) && i < key->parts_n; i++)
			if (key->parts[i].column >= 0)
				record_mask_set(mask, (uint32_t)key->parts[i].column);
}

void old_values_put(struct capture *k, struct schema_table *t, const uint8_t *changed)
{
	uint8_t mask[RECORD_MASK_BYTES(RECORD_COLUMNS_MAX)];
	size_t n = RECORD_MASK_BYTES(t->columns_n);
	struct err ignored;
	struct buf old;

	if (!k->old_until || !is_wanted(k, t))
		return;
	if (changed) {
		memcpy(mask, changed, n);
		add_keys(t->relations, mask);
	} else {
		memset(mask, 0xff, n);
	}
	buf_init(&old, (k->len_max - k->start) / 2);
	buf_append(&old, mask, n);
	if (!row_image_old(&old, k->connection, t, k->stored_rowid, mask, &ignored) &&
	    buf_ok(&old)) {
		record_put_optional(k->out, RECORD_OLD, buf_slice(&old));
		k->has_old = true;
	}
	buf_done(&old);
}

bool old_values_give_up(const struct capture *k, struct store_request *r)
{
	r->without_old_values |= k->has_old;
	return k->has_old;
}
