#include "agent/store/lock/waits.h"

#include "common/invariant.h"

#include <stdlib.h>
#include <string.h>

/* Whether `w` has the right to a lock before `who`, which arrived later. */
static bool precedes(const struct waiter *w, struct asker who, const struct lock_request *q)
{
	/* Requests outside transactions keep no locks, so woken ones can share a batch. */
	if (w->owner == who.owner && (w->owner || w->woken))
		return false;
	for (uint32_t i = 0; i < w->wanted_n; i++)
		if (w->wanted[i].name == q->name && locks_exclude(w->wanted[i].mode, q->mode))
			return true;
	return false;
}

struct deadlock_search {
	struct locks *locks;
	struct asker goal;
	bool through_queue;
	uint64_t number;
};

/* Whether `who` waits for the goal, directly or not. Each owner and waiter is visited once. */
static bool reaches(const struct deadlock_search *s, struct asker who, const struct lock_request *q)
{
	if ((who.owner && who.owner == s->goal.owner) ||
	    (who.waiter && who.waiter == s->goal.waiter))
		return true;
	uint64_t *visited = who.waiter	? &who.waiter->visited
			    : who.owner ? &who.owner->visited
					: NULL;
	if (!q->mode || !visited || *visited == s->number)
		return false;
	*visited = s->number;
	for (const struct lock *k = NULL; (k = locks_next(s->locks, q->name, k));)
		if (k->owner != who.owner && locks_exclude(k->modes, q->mode) &&
		    reaches(s, (struct asker){k->owner, k->owner->waiter}, &k->owner->waits_for))
			return true;
	if (s->through_queue && who.waiter)
		for (struct waiter *w = s->locks->queue; w != who.waiter; w = w->next)
			if (precedes(w, who, q) &&
			    reaches(s, (struct asker){w->owner, w}, w->wanted))
				return true;
	return false;
}

size_t waits_blockers(struct locks *l, struct asker who, const struct lock_request *q,
		      struct blocker *ret_list, size_t max)
{
	size_t n = 0;

	for (const struct lock *k = NULL; n < max && (k = locks_next(l, q->name, k));) {
		if (k->owner != who.owner && locks_exclude(k->modes, q->mode))
			ret_list[n++] = (struct blocker){{k->owner, NULL}, k->modes};
		if (k->owner == who.owner && k->modes & (q->mode | LOCK_EXCLUSIVE))
			return n;
	}
	for (struct waiter *w = l->queue; !n && w && w != who.waiter; w = w->next)
		if (precedes(w, who, q) &&
		    !reaches(&(struct deadlock_search){l, who, true, ++l->searches},
			     (struct asker){w->owner, w}, w->wanted))
			ret_list[n++] = (struct blocker){{w->owner, w}, w->wanted->mode};
	return n;
}

bool waits_blocked(struct locks *l, struct asker who, const struct lock_request *q)
{
	struct blocker first;

	return waits_blockers(l, who, q, &first, 1) > 0;
}

struct checking {
	struct locks *locks;
	struct asker who;
	struct lock_request *wanted;
};

static int check(void *ctx, const struct lock_request *q)
{
	const struct checking *c = ctx;

	*c->wanted = *q;
	return waits_blocked(c->locks, c->who, q) ? ERR_LOCKED : 0;
}

bool waits_blocked_set(struct locks *l, struct asker who, const struct write_set *t,
		       struct lock_request *ret_wanted)
{
	return (l->n || l->queue) &&
	       locks_each_needed(t, check, &(struct checking){l, who, ret_wanted});
}

bool waits_begin(struct locks *l, struct lock_owner *me, const struct lock_request *q)
{
	struct deadlock_search s = {.locks = l, .goal.owner = me, .number = ++l->searches};

	for (const struct lock *k = NULL; (k = locks_next(l, q->name, k));)
		if (k->owner != me && locks_exclude(k->modes, q->mode) &&
		    reaches(&s, (struct asker){k->owner, NULL}, &k->owner->waits_for))
			return false;
	me->waits_for = *q;
	return true;
}

/* Moves or adds a lock request to the front of the waiter's list of conflicts. */
static void want(struct waiter *w, const struct lock_request *q)
{
	uint32_t at = 0;

	while (at < w->wanted_n && (w->wanted[at].name != q->name || w->wanted[at].mode != q->mode))
		at++;
	if (at >= WAITS_WANTED_MAX) {
		w->wanted[WAITS_WANTED_MAX] = (struct lock_request){
			q->table, q->table, LOCK_EXCLUSIVE, LOCK_TABLE, false};
		w->wanted_n = WAITS_WANTED_MAX + 1;
		at = WAITS_WANTED_MAX - 1;
	} else if (at == w->wanted_n) {
		w->wanted_n++;
	}
	memmove(w->wanted + 1, w->wanted, at * sizeof *w->wanted);
	w->wanted[0] = *q;
}

void waits_enqueue(struct locks *l, struct lock_owner *me, const struct lock_request *q,
		   struct waiter **waiter)
{
	struct waiter *w = *waiter, **end = &l->queue;

	if (!w) {
		w = *waiter = calloc(1, sizeof *w);
		if (!w)
			return;
		w->locks = l;
		while (*end)
			end = &(*end)->next;
		*end = w;
	}
	INVARIANT(w->locks == l && q->mode);
	w->owner = me;
	w->woken = false;
	if (me)
		me->waiter = w;
	want(w, q);
}

bool waits_wake(struct waiter *w)
{
	w->woken = !w->wanted_n || !waits_blocked(w->locks, (struct asker){w->owner, w}, w->wanted);
	return w->woken;
}

void waits_leave(struct waiter **waiter)
{
	struct waiter *w = *waiter;

	if (!w)
		return;
	struct waiter **at = &w->locks->queue;
	while (*at != w)
		at = &(*at)->next;
	*at = w->next;
	if (w->owner && w->owner->waiter == w) {
		w->owner->waiter = NULL;
		w->owner->waits_for.mode = 0;
	}
	free(w);
	*waiter = NULL;
}

void waits_disown(struct locks *l, struct lock_owner *me)
{
	for (struct waiter *w = l->queue; w; w = w->next) {
		if (w->owner == me) {
			w->owner = NULL;
			w->wanted_n = 0;
		}
	}
	me->waiter = NULL;
}
