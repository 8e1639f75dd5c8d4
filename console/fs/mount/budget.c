#include "console/fs/mount/budget.h"

void budget_init(struct budget *b)
{
	*b = (struct budget){0};
	pthread_mutex_init(&b->lock, NULL);
	b->last = &b->first;
}

static void count(struct budget *b, int64_t bytes)
{
	pthread_mutex_lock(&b->lock);
	b->used_bytes += (uint64_t)bytes;
	pthread_mutex_unlock(&b->lock);
}

struct blob *budget_blob(struct budget *b, uint32_t room_bytes)
{
	struct blob *blob = blob_new(NULL, room_bytes);

	if (blob)
		count(b, room_bytes);
	return blob;
}

/* If the budget is no longer exceeded, removes and returns the list of parked writers. */
static struct parked *let_go(struct budget *b)
{
	struct parked *first = b->first;

	if (b->used_bytes > BUDGET_BYTES || !first)
		return NULL;
	b->first = NULL;
	b->last = &b->first;
	return first;
}

void budget_give_back(struct budget *b, struct blob *blob, uint32_t room_bytes)
{
	blob_unref(blob);
	pthread_mutex_lock(&b->lock);
	b->used_bytes -= room_bytes;
	struct parked *free = let_go(b);
	pthread_mutex_unlock(&b->lock);
	while (free) {
		struct parked *next = free->next;
		free->go(free);
		free = next;
	}
}

bool budget_is_full(struct budget *b)
{
	pthread_mutex_lock(&b->lock);
	bool full = b->used_bytes > BUDGET_BYTES;
	pthread_mutex_unlock(&b->lock);
	return full;
}

void budget_park(struct budget *b, struct parked *p)
{
	pthread_mutex_lock(&b->lock);
	bool room = b->used_bytes <= BUDGET_BYTES;
	if (!room) {
		p->next = NULL;
		*b->last = p;
		b->last = &p->next;
	}
	pthread_mutex_unlock(&b->lock);
	if (room)
		p->go(p);
}
