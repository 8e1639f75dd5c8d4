#include "console/testing/history/seen.h"

#include "common/prng.h"

#include <stdlib.h>

#define SLOTS_MIN 64

static uint64_t mix(uint64_t z)
{
	return prng_next(&(struct prng){z});
}

struct seen_hash seen_with(struct seen_hash h, uint64_t what)
{
	return (struct seen_hash){h.a ^ mix(2 * what), h.b ^ mix(2 * what + 1)};
}

bool seen_init(struct seen *s, uint64_t memory_bytes)
{
	*s = (struct seen){.slots_n = SLOTS_MIN, .slots_max = memory_bytes / sizeof *s->slots};
	s->slots = calloc(s->slots_n, sizeof *s->slots);
	return s->slots;
}

void seen_done(struct seen *s)
{
	free(s->slots);
}

/* Returns its slot, or the free slot where it belongs. */
static struct seen_hash *find(struct seen_hash *slots, size_t slots_n, struct seen_hash h)
{
	size_t at = (size_t)h.a & (slots_n - 1);

	while ((slots[at].a || slots[at].b) && (slots[at].a != h.a || slots[at].b != h.b))
		at = (at + 1) & (slots_n - 1);
	return &slots[at];
}

static bool grow(struct seen *s)
{
	size_t slots_n = s->slots_n * 2;
	struct seen_hash *larger = slots_n > s->slots_max ? NULL : calloc(slots_n, sizeof *larger);

	if (!larger)
		return false;
	for (size_t i = 0; i < s->slots_n; i++) {
		if (s->slots[i].a || s->slots[i].b)
			*find(larger, slots_n, s->slots[i]) = s->slots[i];
	}
	free(s->slots);
	s->slots = larger;
	s->slots_n = slots_n;
	return true;
}

bool seen_has(const struct seen *s, struct seen_hash h)
{
	const struct seen_hash *slot = find(s->slots, s->slots_n, h);

	return slot->a || slot->b;
}

enum seen_found seen_add(struct seen *s, struct seen_hash h)
{
	struct seen_hash *slot = find(s->slots, s->slots_n, h);

	if (slot->a || slot->b)
		return SEEN_BEFORE;
	if (s->n * 3 >= s->slots_n * 2) {
		if (!grow(s))
			return SEEN_FULL;
		slot = find(s->slots, s->slots_n, h);
	}
	*slot = h;
	s->n++;
	return SEEN_NEW;
}
