#include "console/proxy/state.h"

#include "common/array.h"
#include "console/proxy/shared_positions.h"

struct state_item {
	uint64_t key;
	uint8_t *value;
	size_t value_n;
};

void items_done(struct state_items *all)
{
	for (size_t i = 0; i < all->n; i++)
		free(all->sorted[i].value);
	free(all->sorted);
	*all = (struct state_items){0};
}

/* Adds it if it is missing. NULL: no memory. */
static struct state_item *obtain(struct state_items *all, uint64_t key)
{
	size_t low = 0, high = all->n;

	while (low < high) {
		size_t middle = (low + high) / 2;
		if (all->sorted[middle].key < key)
			low = middle + 1;
		else
			high = middle;
	}
	if (low < all->n && all->sorted[low].key == key)
		return &all->sorted[low];
	if (!ARRAY_RESERVE(all->sorted, all->capacity, all->n + 1))
		return NULL;
	struct state_item *at = &all->sorted[low];
	memmove(at + 1, at, (all->n++ - low) * sizeof *at);
	*at = (struct state_item){.key = key};
	return at;
}

static bool set(struct state_items *all, uint64_t key, struct slice value)
{
	struct state_item *at = obtain(all, key);

	if (!at)
		return false;
	if (value.n == 0) {
		free(at->value);
		all->n--;
		memmove(at, at + 1, (all->n - (size_t)(at - all->sorted)) * sizeof *at);
		return true;
	}
	uint8_t *copy = realloc(at->value, value.n);
	if (!copy)
		return false;
	memcpy(copy, value.p, value.n);
	at->value = copy;
	at->value_n = value.n;
	return true;
}

bool items_update(struct state_items *all, struct slice changes)
{
	struct rd r = rd_of(changes);
	struct slice value;
	uint64_t key;

	while (relay_item_next(&r, &key, &value))
		if (!set(all, key, value))
			return false;
	return rd_end(&r);
}

void items_put(const struct state_items *all, struct buf *b)
{
	for (size_t i = 0; i < all->n; i++) {
		wire_varint(b, all->sorted[i].key);
		wire_bytes(b, slice_of(all->sorted[i].value, all->sorted[i].value_n));
	}
}

/* Returns whether it is new. */
static bool note_position(struct proxy_positions *all, const struct relay_position *p)
{
	struct relay_position *known = &all->of[p->group];

	/* After a restore the indexes begin again. */
	if (p->incarnation == known->incarnation && p->index <= known->index)
		return false;
	*known = *p;
	all->changed[p->group] = ++all->version;
	return true;
}

void positions_update(struct proxy_positions *all, struct slice seen)
{
	struct relay_position p;

	for (struct rd r = rd_of(seen); relay_position_next(&r, &p);)
		if (note_position(all, &p) && all->shared)
			shared_positions_store(all->shared, &p);
}

void positions_put(struct proxy_positions *all, uint64_t *version, struct buf *b)
{
	struct relay_position others[RELAY_GROUPS_MAX];

	for (size_t n = all->shared ? shared_positions_load(all->shared, others) : 0; n > 0; n--)
		note_position(all, &others[n - 1]);
	for (size_t group = 0; group < RELAY_GROUPS_MAX && *version != all->version; group++)
		if (all->changed[group] > *version)
			relay_position_put(b, &all->of[group]);
	*version = all->version;
}
