#include "agent/store/transaction/locks.h"

#include <stdlib.h>
#include <string.h>

#define SLOTS_MIN 1024
#define TABLES_MAX 65536

void locks_init(struct locks *l, size_t rows_max)
{
	*l = (struct locks){.rows_max = rows_max};
}

void locks_done(struct locks *l)
{
	size_t rows_max = l->rows_max;

	free(l->slots);
	free(l->tables);
	locks_init(l, rows_max);
}

void locks_clear(struct locks *l)
{
	if (l->slots_n > SLOTS_MIN) {
		locks_done(l);
		return;
	}
	if (l->used)
		memset(l->slots, 0, l->slots_n * sizeof *l->slots);
	l->used = l->owned = l->tables_n = 0;
	l->floor = l->newest = l->oldest = 0;
	l->everything = NULL;
}

/* Locks on a table's foreign keys are stored among the rows, under a hash of their own. */
static uint64_t name_of_relation(uint64_t table, enum write_set_kind kind)
{
	uint64_t name = (table ^ (uint64_t)kind) * 0x9e3779b97f4a7c15u;

	return name ? name : 1;
}

static uint64_t name_of(const struct write_set_item *t)
{
	if (t->kind != WRITE_SET_ROW)
		return name_of_relation(t->table, t->kind);
	return t->key ? t->key : 1;
}

/* Slot where a row is, or would be inserted. The number of slots is a power of two, and some are
 * always free. */
static struct lock *find(const struct locks *l, uint64_t key)
{
	size_t at = key & (l->slots_n - 1);

	while (l->slots[at].key && l->slots[at].key != key)
		at = (at + 1) & (l->slots_n - 1);
	return &l->slots[at];
}

static bool is_wanted(const struct lock *k, uint64_t after)
{
	return k->key && (k->owner || k->version > after);
}

/* Builds a new table of the rows that are owned or changed after that version. false: no memory. */
static bool rebuild(struct locks *l, uint64_t after)
{
	struct lock *old = l->slots, *slots;
	size_t old_n = l->slots_n, n = 0, slots_n = SLOTS_MIN;

	for (size_t i = 0; i < old_n; i++)
		n += is_wanted(&old[i], after);
	while (slots_n < n * 2 + 2)
		slots_n *= 2;
	slots = calloc(slots_n, sizeof *slots);
	if (!slots)
		return false;
	l->slots = slots;
	l->slots_n = slots_n;
	l->used = n;
	for (size_t i = 0; i < old_n; i++)
		if (is_wanted(&old[i], after))
			*find(l, old[i].key) = old[i];
	free(old);
	return true;
}

/* Makes room for one more row. At the limit, changed rows are forgotten and `floor` rises. */
static bool make_room(struct locks *l)
{
	if (l->used * 4 < l->slots_n * 3 && l->used < l->rows_max)
		return true;
	if (!rebuild(l, l->oldest))
		return false;
	if (l->used < l->rows_max)
		return true;
	l->floor = l->newest;
	return rebuild(l, UINT64_MAX) && l->used < l->rows_max;
}

static bool excludes(enum table_lock_kind held, enum write_set_kind wanted)
{
	return held == LOCK_ALL || (held == LOCK_REFERS && wanted == WRITE_SET_KEYS) ||
	       (held == LOCK_KEYS && wanted == WRITE_SET_REFERS);
}

static struct lock_owner *table_owner(const struct locks *l, const struct write_set_item *t,
				      const struct lock_owner *me)
{
	for (size_t i = 0; i < l->tables_n; i++) {
		const struct table_lock *k = &l->tables[i];
		if (k->table == t->table && k->owner != me && excludes(k->kind, t->kind))
			return k->owner;
	}
	return NULL;
}

static struct lock_owner *any_owner(const struct locks *l, const struct lock_owner *me)
{
	for (size_t i = 0; i < l->tables_n; i++)
		if (l->tables[i].owner != me)
			return l->tables[i].owner;
	return NULL;
}

static struct lock_owner *find_owner(const struct locks *l, const struct write_set *t,
				     const struct lock_owner *me)
{
	struct lock_owner *owner = NULL;
	uint64_t table = 0;

	if (t->n == t->reads_n && !t->all)
		return NULL;
	if (l->everything && l->everything != me)
		return l->everything;
	if (t->all)
		return any_owner(l, me);
	for (size_t i = 0; i < t->n && !owner; i++) {
		const struct write_set_item *entry = &t->items[i];
		if (entry->kind == WRITE_SET_READS)
			continue;
		if (entry->kind == WRITE_SET_ROW && l->owned) {
			const struct lock *k = find(l, name_of(entry));
			if (k->key && k->owner != me)
				owner = k->owner;
		}
		/* Rows of the same table are usually adjacent. */
		if (!owner && l->tables_n &&
		    (entry->kind != WRITE_SET_ROW || entry->table != table))
			owner = table_owner(l, entry, me);
		table = entry->kind == WRITE_SET_ROW ? entry->table : 0;
	}
	return owner;
}

int locks_check(const struct locks *l, const struct write_set *t, const struct lock_owner *me,
		uint64_t since, struct lock_owner **ret_owner)
{
	*ret_owner = find_owner(l, t, me);
	if (*ret_owner)
		return ERR_LOCKED;
	if (!me || t->n == t->reads_n)
		return 0;
	if (l->floor > since)
		return ERR_CONFLICT;
	for (size_t i = 0; i < t->n && l->used; i++) {
		if (t->items[i].kind != WRITE_SET_ROW)
			continue;
		const struct lock *k = find(l, name_of(&t->items[i]));
		if (k->key && k->owner != me && k->version > since)
			return ERR_CONFLICT;
	}
	return 0;
}

static bool is_newer(const struct locks *l, uint64_t table, enum write_set_kind kind,
		     uint64_t since)
{
	const struct lock *k = find(l, name_of_relation(table, kind));

	return k->key && k->version > since;
}

int locks_check_relations(const struct locks *l, const struct write_set *t, uint64_t since)
{
	for (size_t i = 0; i < t->n && l->used; i++) {
		const struct write_set_item *entry = &t->items[i];
		if (entry->kind != WRITE_SET_REFERS && entry->kind != WRITE_SET_KEYS)
			continue;
		enum write_set_kind other =
			entry->kind == WRITE_SET_KEYS ? WRITE_SET_REFERS : WRITE_SET_KEYS;
		if (is_newer(l, entry->table, other, since))
			return ERR_CONFLICT;
	}
	return 0;
}

int locks_check_order(const struct locks *l, const struct write_set *t, uint64_t since)
{
	bool comes_before = false, comes_behind = l->used && is_newer(l, 0, WRITE_SET_READS, since);
	uint64_t table = 0;

	for (size_t i = 0; i < t->n && l->used; i++) {
		const struct write_set_item *entry = &t->items[i];
		if (entry->kind == WRITE_SET_READS)
			comes_before |= entry->table == 0 ||
					is_newer(l, entry->table, WRITE_SET_WRITES, since);
		else if (entry->table != table)
			comes_behind |= is_newer(l, entry->table, WRITE_SET_READS, since);
		table = entry->kind == WRITE_SET_READS ? 0 : entry->table;
	}
	return comes_before && comes_behind ? ERR_CONFLICT : 0;
}

static int take_table(struct locks *l, uint64_t table, enum table_lock_kind kind,
		      struct lock_owner *me, struct err *e)
{
	for (size_t i = l->tables_n; i-- > 0;) {
		const struct table_lock *k = &l->tables[i];
		if (k->owner == me && k->table == table && k->kind == kind)
			return 0;
	}
	if (l->tables_n == l->tables_cap) {
		size_t cap = l->tables_cap ? l->tables_cap * 2 : 16;
		struct table_lock *more = NULL;
		if (cap <= TABLES_MAX)
			more = realloc(l->tables, cap * sizeof *more);
		if (!more)
			return err_set(e, ERR_LIMIT, "too many tables are locked; commit earlier");
		l->tables = more;
		l->tables_cap = cap;
	}
	l->tables[l->tables_n++] = (struct table_lock){table, kind, me};
	return 0;
}

int locks_take_table(struct locks *l, uint64_t table, struct lock_owner *me,
		     struct lock_owner **ret_owner, struct err *e)
{
	*ret_owner = l->everything && l->everything != me ? l->everything : NULL;
	for (size_t i = 0; i < l->tables_n && !*ret_owner; i++)
		if (l->tables[i].table == table && l->tables[i].owner != me)
			*ret_owner = l->tables[i].owner;
	return *ret_owner ? ERR_LOCKED : take_table(l, table, LOCK_ALL, me, e);
}

static int take_row(struct locks *l, const struct write_set_item *t, struct lock_owner *me,
		    struct err *e)
{
	if (me->n == me->cap) {
		size_t cap = me->cap ? me->cap * 2 : 16;
		uint64_t *more = realloc(me->keys, cap * sizeof *more);
		if (!more)
			return err_set(e, ERR_NOMEM, "no memory for locks");
		me->keys = more;
		me->cap = cap;
	}
	if (!make_room(l))
		return err_set(e, ERR_LIMIT,
			       "open transactions have locked %zu rows, the limit "
			       "(the setting transactions.rows); commit earlier",
			       l->owned);
	struct lock *k = find(l, name_of(t));
	if (k->owner == me)
		return 0;
	l->used += k->key == 0;
	l->owned++;
	k->key = name_of(t);
	k->owner = me;
	me->keys[me->n++] = k->key;
	return 0;
}

int locks_take(struct locks *l, const struct write_set *t, struct lock_owner *me, struct err *e)
{
	static const enum table_lock_kind kinds[] = {[WRITE_SET_ROW] = LOCK_ROWS,
						     [WRITE_SET_USES] = LOCK_ROWS,
						     [WRITE_SET_REFERS] = LOCK_REFERS,
						     [WRITE_SET_KEYS] = LOCK_KEYS};
	uint64_t table = 0;
	int code = 0;

	if (t->all)
		l->everything = me;
	for (size_t i = 0; i < t->n && !code; i++) {
		const struct write_set_item *entry = &t->items[i];
		if (entry->kind == WRITE_SET_READS)
			continue;
		if (entry->kind == WRITE_SET_ROW)
			code = take_row(l, entry, me, e);
		if (!code && (entry->kind != WRITE_SET_ROW || entry->table != table))
			code = take_table(l, entry->table, kinds[entry->kind], me, e);
		table = entry->kind == WRITE_SET_ROW ? entry->table : 0;
	}
	return code;
}

/* false: the limit is reached. */
static bool note_change(struct locks *l, uint64_t name, uint64_t version)
{
	if (!make_room(l))
		return false;
	struct lock *k = find(l, name);
	l->used += k->key == 0;
	k->key = name;
	k->version = version;
	return true;
}

void locks_changed(struct locks *l, const struct write_set *t, uint64_t version)
{
	uint64_t table = 0;

	l->newest = version;
	if (t->all)
		l->floor = version;
	for (size_t i = 0; i < t->n && l->floor < version; i++) {
		const struct write_set_item *entry = &t->items[i];
		bool writes = entry->kind == WRITE_SET_ROW || entry->kind == WRITE_SET_USES;
		bool fits =
			entry->kind == WRITE_SET_USES || note_change(l, name_of(entry), version);
		if (fits && writes && entry->table != table)
			fits = note_change(l, name_of_relation(entry->table, WRITE_SET_WRITES),
					   version);
		table = writes ? entry->table : 0;
		if (!fits)
			l->floor = version;
	}
}

void locks_release(struct locks *l, struct lock_owner *me, uint64_t version)
{
	static const enum write_set_kind changes[] = {[LOCK_ROWS] = WRITE_SET_WRITES,
						      [LOCK_REFERS] = WRITE_SET_REFERS,
						      [LOCK_KEYS] = WRITE_SET_KEYS};
	size_t kept = 0;

	for (size_t i = 0; i < me->n; i++) {
		struct lock *k = find(l, me->keys[i]);
		if (k->owner != me)
			continue;
		k->owner = NULL;
		l->owned--;
		if (version)
			k->version = version;
	}
	if (version)
		l->newest = version;
	free(me->keys);
	*me = (struct lock_owner){0};
	for (size_t i = 0; i < l->tables_n; i++) {
		const struct table_lock *k = &l->tables[i];
		if (k->owner != me)
			l->tables[kept++] = *k;
		else if (version && k->kind != LOCK_ALL &&
			 !note_change(l, name_of_relation(k->table, changes[k->kind]), version))
			l->floor = version;
	}
	l->tables_n = kept;
	if (l->everything == me) {
		l->everything = NULL;
		if (version)
			l->floor = version;
	}
}
