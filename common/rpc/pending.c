#include "common/rpc/pending.h"

#include <assert.h>
#include <stdlib.h>

#define BUCKETS_START 64
#define SPARE_MAX 1024

void pending_init(struct pending_table *t)
{
	*t = (struct pending_table){0};
}

void pending_done(struct pending_table *t)
{
	assert(t->n == 0);
	while (t->spare) {
		struct rpc_pending *p = t->spare;
		t->spare = p->next;
		free(p);
	}
	free(t->buckets);
}

struct rpc_pending *pending_alloc(struct pending_table *t)
{
	struct rpc_pending *p = t->spare;

	if (!p)
		return malloc(sizeof *p);
	t->spare = p->next;
	t->spare_n--;
	return p;
}

void pending_release(struct pending_table *t, struct rpc_pending *p)
{
	if (t->spare_n >= SPARE_MAX) {
		free(p);
		return;
	}
	p->next = t->spare;
	t->spare = p;
	t->spare_n++;
}

static bool grow(struct pending_table *t)
{
	size_t n = t->buckets_n ? t->buckets_n * 2 : BUCKETS_START;
	struct rpc_pending **buckets = calloc(n, sizeof(struct rpc_pending *));

	if (!buckets)
		return t->buckets_n > 0;
	for (size_t i = 0; i < t->buckets_n; i++) {
		while (t->buckets[i]) {
			struct rpc_pending *p = t->buckets[i];
			t->buckets[i] = p->next;
			p->next = buckets[p->id & (n - 1)];
			buckets[p->id & (n - 1)] = p;
		}
	}
	free(t->buckets);
	t->buckets = buckets;
	t->buckets_n = n;
	return true;
}

bool pending_put(struct pending_table *t, struct rpc_pending *p)
{
	if (t->n >= PENDING_MAX || (t->n >= t->buckets_n && !grow(t)))
		return false;
	/* Ids are consecutive, so their low bits are distributed well. */
	struct rpc_pending **at = &t->buckets[p->id & (t->buckets_n - 1)];
	p->next = *at;
	*at = p;
	t->n++;
	return true;
}

struct rpc_pending *pending_take(struct pending_table *t, uint64_t id)
{
	if (t->buckets_n == 0)
		return NULL;
	struct rpc_pending **at = &t->buckets[id & (t->buckets_n - 1)];
	while (*at && (*at)->id != id)
		at = &(*at)->next;
	struct rpc_pending *p = *at;
	if (p) {
		*at = p->next;
		t->n--;
	}
	return p;
}

struct rpc_pending *pending_find(const struct pending_table *t, rpc_done *done, const void *ctx)
{
	for (size_t i = 0; i < t->buckets_n; i++) {
		struct rpc_pending *p = t->buckets[i];
		while (p && (p->done != done || p->ctx != ctx))
			p = p->next;
		if (p)
			return p;
	}
	return NULL;
}

struct rpc_pending *pending_take_due(struct pending_table *t, uint64_t now_us,
				     uint64_t *ret_next_us)
{
	struct rpc_pending *due = NULL;
	uint64_t next_us = UINT64_MAX;

	for (size_t i = 0; i < t->buckets_n; i++) {
		for (struct rpc_pending **at = &t->buckets[i]; *at;) {
			struct rpc_pending *p = *at;
			if (p->due_us <= now_us) {
				*at = p->next;
				p->next = due;
				due = p;
				t->n--;
				continue;
			}
			if (p->due_us < next_us)
				next_us = p->due_us;
			at = &p->next;
		}
	}
	*ret_next_us = next_us;
	return due;
}
