#include "agent/store/hints/postings.h"

#include <stdlib.h>
#include <string.h>

#define NUMBER_BYTES_MAX 10
#define MALLOC_BYTES 16 /* malloc's overhead per allocation */

struct posting {
	uint64_t hash; /* of its key */
	uint16_t start[WEIGHTS_DIGEST_START];
	int64_t last;
	/* The differences between the rowids, with the sign as lowest bit, in 7 bits a byte. */
	uint8_t *bytes; /* NULL: the slot is free */
	uint32_t n, cap;
};

void postings_done(struct postings *p)
{
	for (size_t i = 0; i < p->slots_n; i++)
		free(p->slots[i].bytes);
	free(p->slots);
	*p = (struct postings){0};
}

static struct posting *slot_of(struct posting *slots, size_t slots_n, uint64_t hash)
{
	size_t at = (size_t)(hash >> 32) & (slots_n - 1);

	while (slots[at].bytes && slots[at].hash != hash)
		at = (at + 1) & (slots_n - 1);
	return &slots[at];
}

static bool grow(struct postings *p)
{
	size_t n = p->slots_n ? 2 * p->slots_n : 256;
	struct posting *slots = calloc(n, sizeof *slots);

	if (!slots)
		return false;
	for (size_t i = 0; i < p->slots_n; i++)
		if (p->slots[i].bytes)
			*slot_of(slots, n, p->slots[i].hash) = p->slots[i];
	free(p->slots);
	p->size_bytes += (n - p->slots_n) * sizeof *slots;
	p->slots = slots;
	p->slots_n = n;
	return true;
}

static bool lengthen(struct postings *p, struct posting *w)
{
	uint32_t cap = w->cap + w->cap / 2 + 24;
	uint8_t *bytes = cap < w->cap ? NULL : realloc(w->bytes, cap);

	if (!bytes)
		return false;
	p->size_bytes += cap - w->cap + (w->cap ? 0 : MALLOC_BYTES);
	w->bytes = bytes;
	w->cap = cap;
	return true;
}

void postings_add(struct postings *p, struct fulltext_key key, int64_t rowid)
{
	p->failed = p->failed || (4 * p->n >= 3 * p->slots_n && !grow(p));
	if (p->failed)
		return;
	struct posting *w = slot_of(p->slots, p->slots_n, key.digest.hash);
	if (w->n && w->last == rowid)
		return;
	p->failed = w->cap - w->n < NUMBER_BYTES_MAX && !lengthen(p, w);
	if (p->failed)
		return;
	p->n += !w->n;
	memcpy(w->start, key.digest.start, sizeof w->start);
	w->hash = key.digest.hash;

	uint64_t step = (uint64_t)rowid - (uint64_t)w->last;
	for (step = step << 1 ^ -(step >> 63); step >= 0x80; step >>= 7)
		w->bytes[w->n++] = (uint8_t)(step | 0x80);
	w->bytes[w->n++] = (uint8_t)step;
	w->last = rowid;
}

static void add_rows(const struct posting *w, struct row_list *ret)
{
	uint64_t rowid = 0, step = 0;

	for (uint32_t i = 0, shift = 0; i < w->n && !ret->failed; i++) {
		step |= (uint64_t)(w->bytes[i] & 0x7f) << shift;
		shift += 7;
		if (w->bytes[i] & 0x80)
			continue;
		rowid += step >> 1 ^ -(step & 1);
		row_list_add(ret, (int64_t)rowid);
		step = shift = 0;
	}
}

size_t postings_bytes(const struct postings *p, struct fulltext_key key)
{
	return p->slots_n ? slot_of(p->slots, p->slots_n, key.digest.hash)->n : 0;
}

void postings_find(const struct postings *p, struct fulltext_key key, struct row_list *ret)
{
	if (!key.prefix && p->slots_n)
		add_rows(slot_of(p->slots, p->slots_n, key.digest.hash), ret);
	for (size_t i = 0; key.prefix && i < p->slots_n; i++)
		if (memcmp(p->slots[i].start, key.digest.start, key.digest.n * sizeof(uint16_t)) ==
		    0)
			add_rows(&p->slots[i], ret);
}
