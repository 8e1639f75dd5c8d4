#include "agent/store/lock/locks.h"

#include "common/invariant.h"

#include <stdlib.h>

#define SLOTS_MIN 1024
#define NAMESPACE_NAME 0

void locks_init(struct locks *l, size_t rows_max)
{
	*l = (struct locks){.rows_max = rows_max};
}

void locks_done(struct locks *l)
{
	INVARIANT(l->n == 0 && l->rows_n == 0);
	free(l->slots);
	l->slots = NULL;
	l->slots_n = 0;
}

bool locks_exclude(unsigned modes, enum lock_mode wanted)
{
	switch (wanted) {
	case LOCK_INTENT_SHARED:
		return modes & LOCK_EXCLUSIVE;
	case LOCK_INTENT_EXCLUSIVE:
		return modes & (LOCK_SHARED | LOCK_EXCLUSIVE);
	case LOCK_SHARED:
		return modes & (LOCK_INTENT_EXCLUSIVE | LOCK_EXCLUSIVE);
	case LOCK_EXCLUSIVE:
		return true;
	}
	return false;
}

static struct lock **slot_of(const struct locks *l, uint64_t name)
{
	return &l->slots[name & (l->slots_n - 1)];
}

struct lock *locks_next(const struct locks *l, uint64_t name, const struct lock *after)
{
	struct lock *k = after ? after->next : l->n ? *slot_of(l, name) : NULL;

	while (k && k->name != name)
		k = k->next;
	return k;
}

struct lock *locks_find(const struct locks *l, uint64_t name, const struct lock_owner *owner)
{
	struct lock *k = locks_next(l, name, NULL);

	while (k && k->owner != owner)
		k = locks_next(l, name, k);
	return k;
}

int locks_each_needed(const struct write_set *t,
		      int (*visit)(void *ctx, const struct lock_request *q), void *ctx)
{
	static const struct {
		enum lock_object object;
		enum lock_mode mode;
		bool writes;
	} needs[] = {
		[WRITE_SET_ROW] = {LOCK_ROW, LOCK_EXCLUSIVE, true},
		[WRITE_SET_NEW_ROW] = {LOCK_ROW, LOCK_EXCLUSIVE, true},
		[WRITE_SET_SAME_ROW] = {LOCK_ROW, LOCK_EXCLUSIVE, false},
		[WRITE_SET_LOCKS_ROW] = {LOCK_ROW, LOCK_EXCLUSIVE, false},
		[WRITE_SET_SHARES_ROW] = {LOCK_ROW, LOCK_SHARED, false},
		[WRITE_SET_KEY] = {LOCK_KEY, LOCK_EXCLUSIVE, true},
		[WRITE_SET_LOCKS_KEY] = {LOCK_KEY, LOCK_EXCLUSIVE, false},
		[WRITE_SET_PARENT] = {LOCK_KEY, LOCK_SHARED, false},
		[WRITE_SET_REMOVES_KEYS] = {LOCK_TABLE, LOCK_INTENT_EXCLUSIVE, true},
		[WRITE_SET_KEEPS_KEYS] = {LOCK_TABLE, LOCK_SHARED, false},
		[WRITE_SET_USES] = {LOCK_TABLE, LOCK_INTENT_EXCLUSIVE, false},
		[WRITE_SET_WRITES_TABLE] = {LOCK_TABLE, LOCK_EXCLUSIVE, true},
		[WRITE_SET_LOCKS_TABLE] = {LOCK_TABLE, LOCK_EXCLUSIVE, false},
		[WRITE_SET_SHARES_TABLE] = {LOCK_TABLE, LOCK_SHARED, false},
		[WRITE_SET_DEFINES] = {LOCK_TABLE, LOCK_EXCLUSIVE, true},
	};
	struct lock_request above = {.name = NAMESPACE_NAME,
				     .mode = t->all ? LOCK_EXCLUSIVE : LOCK_INTENT_EXCLUSIVE,
				     .object = LOCK_NAMESPACE};
	int code = write_set_only_reads(t) ? 0 : visit(ctx, &above);

	for (size_t i = 0; i < t->n && !code; i++) {
		const struct write_set_item *item = &t->items[i];
		if (item->kind >= WRITE_SET_READS)
			continue;
		struct lock_request q = {item->name, item->table, needs[item->kind].mode,
					 needs[item->kind].object, needs[item->kind].writes};
		enum lock_mode intent =
			q.mode == LOCK_SHARED ? LOCK_INTENT_SHARED : LOCK_INTENT_EXCLUSIVE;
		if (q.name != q.table &&
		    (above.name != q.table || above.mode != intent || above.writes != q.writes)) {
			above = (struct lock_request){q.table, q.table, intent, LOCK_TABLE,
						      q.writes};
			code = visit(ctx, &above);
		}
		if (!code)
			code = visit(ctx, &q);
	}
	return code;
}

static void link_in(struct locks *l, struct lock *k)
{
	struct lock **slot = slot_of(l, k->name);

	k->next = *slot;
	*slot = k;
}

static bool make_room(struct locks *l)
{
	size_t old_n = l->slots_n, slots_n = old_n ? old_n * 4 : SLOTS_MIN;

	if (l->n < old_n)
		return true;
	struct lock **old = l->slots, **slots = calloc(slots_n, sizeof *slots);
	if (!slots)
		return false;
	l->slots = slots;
	l->slots_n = slots_n;
	for (size_t i = 0; i < old_n; i++) {
		for (struct lock *k = old[i], *next; k; k = next) {
			next = k->next;
			link_in(l, k);
		}
	}
	free(old);
	return true;
}

bool locks_available(const struct locks *l, const struct lock_request *q,
		     const struct lock_owner *me)
{
	for (const struct lock *k = NULL; (k = locks_next(l, q->name, k));)
		if (k->owner != me && locks_exclude(k->modes, q->mode))
			return false;
	return true;
}

int locks_take_one(struct locks *l, const struct lock_request *q, struct lock_owner *me,
		   struct lock_moment now, struct err *e)
{
	struct lock *k = locks_find(l, q->name, me);
	bool row = q->object == LOCK_ROW;

	INVARIANT(locks_available(l, q, me));
	if (!k) {
		if (row && l->rows_n >= l->rows_max)
			return err_set(e, ERR_LIMIT,
				       "open transactions have locked %zu rows, the limit "
				       "(the setting transactions.rows); commit earlier",
				       l->rows_n);
		k = make_room(l) ? malloc(sizeof *k) : NULL;
		if (!k)
			return err_set(e, ERR_NOMEM, "no memory for locks");
		*k = (struct lock){.name = q->name,
				   .owner = me,
				   .next_owned = me->locks,
				   .object = (uint8_t)q->object};
		link_in(l, k);
		me->locks = k;
		me->rows_n += row;
		l->rows_n += row;
		l->n++;
	}
	if (!k->written)
		k->at.records = now.records;
	if (q->mode & (LOCK_SHARED | LOCK_EXCLUSIVE) && k->at.reads < now.reads)
		k->at.reads = now.reads;
	k->written |= q->writes;
	if (k->written && me->written_below <= k->at.records)
		me->written_below = k->at.records + 1ull;
	k->modes |= (uint8_t)q->mode;
	if (q->object == LOCK_NAMESPACE && q->mode == LOCK_EXCLUSIVE)
		l->everything = me;
	return 0;
}

struct taking {
	struct locks *locks;
	struct lock_owner *me;
	struct lock_moment now;
	struct err *e;
};

static int take(void *ctx, const struct lock_request *q)
{
	const struct taking *t = ctx;

	return locks_take_one(t->locks, q, t->me, t->now, t->e);
}

int locks_take(struct locks *l, const struct write_set *t, struct lock_owner *me,
	       struct lock_moment now, struct err *e)
{
	return locks_each_needed(t, take, &(struct taking){l, me, now, e});
}

void locks_undo(struct lock_owner *me, uint64_t records)
{
	if (me->written_below <= records)
		return;
	me->written_below = records;
	for (struct lock *k = me->locks; k; k = k->next_owned)
		if (k->at.records >= records)
			k->written = false;
}

/* The next holder of a lock must see its predecessor's commit, even if the locked object itself is
 * unchanged. */
static void remember(struct row_history *h, const struct lock *k)
{
	if (k->object == LOCK_TABLE) {
		if (k->written || k->modes & (LOCK_SHARED | LOCK_EXCLUSIVE))
			history_add_table(h, k->name);
	} else if (k->written) {
		history_add_row(h, k->name);
	} else if (k->object == LOCK_ROW) {
		history_add_row(h, history_released(k->name));
	}
}

/* `owned` points to the lock in its owner's list. */
static void release_one(struct locks *l, struct lock **owned)
{
	struct lock *k = *owned, **at = slot_of(l, k->name);

	while (*at != k)
		at = &(*at)->next;
	*at = k->next;
	*owned = k->next_owned;
	k->owner->rows_n -= k->object == LOCK_ROW;
	l->rows_n -= k->object == LOCK_ROW;
	l->n--;
	free(k);
}

void locks_keep_tables(struct locks *l, struct lock_owner *me, bool shared_too)
{
	me->by_table = true;
	for (struct lock **at = &me->locks, *k; (k = *at);) {
		if ((k->object == LOCK_ROW || k->object == LOCK_KEY) &&
		    (shared_too || k->modes & LOCK_EXCLUSIVE))
			release_one(l, at);
		else
			at = &k->next_owned;
	}
}

void locks_release(struct locks *l, struct lock_owner *me, struct row_history *history)
{
	while (me->locks) {
		if (history)
			remember(history, me->locks);
		release_one(l, &me->locks);
	}
	INVARIANT(me->rows_n == 0);
	if (history && (l->everything == me || me->by_table))
		history_add_everything(history);
	if (l->everything == me)
		l->everything = NULL;
	if (l->n == 0 && l->slots_n > SLOTS_MIN)
		locks_done(l);
}
