#include "console/watch/model/ring.h"

#include <assert.h>
#include <stdlib.h>

bool ring_init(struct ring *r, size_t max, size_t bytes_max, void (*end)(void *item))
{
	*r = (struct ring){.max = max, .bytes_max = bytes_max, .end = end};
	r->slots = calloc(max, sizeof *r->slots);
	return r->slots != NULL;
}

static struct ring_slot *slot(const struct ring *r, size_t i)
{
	return &r->slots[(r->first + i) % r->max];
}

static void drop_oldest(struct ring *r)
{
	struct ring_slot *s = slot(r, 0);

	r->end(s->item);
	r->bytes -= s->bytes;
	r->first = (r->first + 1) % r->max;
	r->n--;
}

void ring_done(struct ring *r)
{
	while (r->n)
		drop_oldest(r);
	free(r->slots);
}

void ring_push(struct ring *r, uint64_t at_us, void *take_item, size_t bytes)
{
	while (r->n && (r->n == r->max || r->bytes + bytes > r->bytes_max))
		drop_oldest(r);
	r->n++;
	r->bytes += bytes;
	r->pushed++;
	*slot(r, r->n - 1) = (struct ring_slot){at_us, take_item, bytes};
}

void ring_insert(struct ring *r, uint64_t at_us, void *take_item, size_t bytes)
{
	ring_push(r, at_us, take_item, bytes);
	for (size_t i = r->n - 1; i > 0 && slot(r, i - 1)->at_us > at_us; i--) {
		*slot(r, i) = *slot(r, i - 1);
		*slot(r, i - 1) = (struct ring_slot){at_us, take_item, bytes};
	}
}

void ring_remove(struct ring *r, size_t i)
{
	r->end(ring_item(r, i));
	r->bytes -= slot(r, i)->bytes;
	for (r->n--; i < r->n; i++)
		*slot(r, i) = *slot(r, i + 1);
}

void *ring_item(const struct ring *r, size_t i)
{
	assert(i < r->n);
	return slot(r, i)->item;
}

size_t ring_until(const struct ring *r, uint64_t at_us)
{
	size_t low = 0, high = r->n;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		if (slot(r, middle)->at_us <= at_us)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}
