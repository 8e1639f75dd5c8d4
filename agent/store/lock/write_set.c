#include "agent/store/lock/write_set.h"

#include "agent/store/schema/held.h"

#include <stdlib.h>

#define CAP_KEPT 4096
#define NEAR 24
#define ITEMS_MAX (8 * WRITE_SET_MAX)

void write_set_clear(struct write_set *t)
{
	if (t->cap > CAP_KEPT)
		write_set_done(t);
	if (t->step)
		t->sketch = (struct sketch){0};
	t->n = t->rows_n = t->reads_n = 0;
	t->alone = t->step = t->by_table = false;
	t->all = t->overflowed = t->defines = t->virtual = t->fires = t->removes_parents = false;
	t->changed_tables = t->keyed_tables = t->parent_tables = 0;
	t->failed = 0;
}

void write_set_done(struct write_set *t)
{
	free(t->items);
	*t = (struct write_set){0};
}

bool write_set_only_reads(const struct write_set *t)
{
	return t->n == t->reads_n && !t->all && !t->defines;
}

static bool make_room(struct write_set *t)
{
	if (t->overflowed || t->rows_n == (t->alone ? WRITE_SET_ALONE_MAX : WRITE_SET_MAX))
		return false;
	if (t->n < t->cap)
		return true;
	size_t cap = t->cap ? t->cap * 2 : 64;
	struct write_set_item *more =
		cap <= ITEMS_MAX ? realloc(t->items, cap * sizeof *more) : NULL;
	if (!more)
		return false;
	t->items = more;
	t->cap = cap;
	return true;
}

static enum write_set_kind table_kind(enum write_set_kind kind)
{
	switch (kind) {
	case WRITE_SET_LOCKS_ROW:
	case WRITE_SET_LOCKS_KEY:
		return WRITE_SET_LOCKS_TABLE;
	case WRITE_SET_SHARES_ROW:
		return WRITE_SET_SHARES_TABLE;
	case WRITE_SET_PARENT:
		return WRITE_SET_KEEPS_KEYS;
	default:
		return WRITE_SET_WRITES_TABLE;
	}
}

void write_set_add(struct write_set *t, enum write_set_kind kind, uint64_t table, uint64_t name)
{
	if (t->step && (t->rows_n == WRITE_SET_MAX || t->n == ITEMS_MAX))
		write_set_by_table(t);
	if (t->by_table && kind <= WRITE_SET_PARENT) {
		write_set_table(t, table_kind(kind), table);
		return;
	}
	if (!make_room(t)) {
		t->all = t->overflowed = true;
		return;
	}
	t->items[t->n++] = (struct write_set_item){.table = table, .name = name, .kind = kind};
	t->rows_n += kind <= WRITE_SET_SHARES_ROW;
	t->reads_n += kind >= WRITE_SET_READS;
}

/* For items that the rows of one statement tend to repeat. */
static void add_once(struct write_set *t, enum write_set_kind kind, uint64_t table, uint64_t name)
{
	for (size_t i = t->n; i-- > 0 && (t->by_table || t->n - i <= NEAR);)
		if (t->items[i].name == name && t->items[i].kind == kind)
			return;
	write_set_add(t, kind, table, name);
}

void write_set_table(struct write_set *t, enum write_set_kind kind, uint64_t table)
{
	bool keys = kind == WRITE_SET_REMOVES_KEYS || kind == WRITE_SET_KEEPS_KEYS;

	add_once(t, kind, table, keys ? write_set_keys_of(table) : table);
}

void write_set_by_table(struct write_set *t)
{
	size_t n = t->n;

	t->by_table = true;
	t->n = t->rows_n = t->reads_n = 0;
	for (size_t i = 0; i < n; i++)
		add_once(t, t->items[i].kind, t->items[i].table, t->items[i].name);
}

static uint64_t name_of(struct hook_row *row)
{
	const struct schema_table *table = row->table;
	struct value v = value_int(row->rowid);
	uint64_t name = table->relations->table;

	if (table->rowid)
		return relations_hash_value(&v, name);
	for (uint32_t i = 0; i < table->keys_n; i++) {
		v = relations_value(row, (int)table->keys[i]);
		name = relations_hash_value(&v, name);
	}
	return name;
}

static void add_key(struct write_set *t, const struct relation_key *key, struct hook_row *row)
{
	uint64_t name = relations_key_name(key, row);

	if (!name)
		return;
	if (!key->foreign) {
		t->keyed_tables |= table_bit(key->table);
		write_set_add(t, WRITE_SET_KEY, key->table, name);
		return;
	}
	if (row->after)
		t->parent_tables |= table_bit(key->table);
	if (key->incomplete) {
		write_set_table(t, WRITE_SET_KEEPS_KEYS, key->table);
		return;
	}
	add_once(t, WRITE_SET_PARENT, key->table, name);
	if (row->after)
		add_once(t, WRITE_SET_PARENT, key->table, write_set_children_of(name));
}

/* Returns whether a value of a unique key may have been removed. */
static bool add_keys(struct write_set *t, struct hook_row *before, struct hook_row *after)
{
	const struct relations *r = after->table->relations;
	bool removes = false;
	int op = after->op;

	for (uint32_t i = 0; i < r->keys_n; i++) {
		const struct relation_key *key = &r->keys[i];
		bool kept = op == SQLITE_UPDATE && relations_key_stays(key, before, after);
		if (op != SQLITE_DELETE && (!kept || (key->foreign && key->incomplete)))
			add_key(t, key, after);
		if (op == SQLITE_INSERT)
			continue;
		if (!kept && !(key->foreign && (key->incomplete || t->alone)))
			add_key(t, key, before);
		removes |= !key->foreign && (!kept || key->incomplete);
	}
	return removes;
}

void write_set_change(struct write_set *t, struct hook_row *before, struct hook_row *after,
		      bool same)
{
	const struct relations *r = after->table->relations;
	int op = after->op;

	t->virtual |= r->shadow;
	if (t->overflowed)
		return;
	uint64_t old = op == SQLITE_INSERT ? 0 : name_of(before);
	uint64_t new = op == SQLITE_DELETE ? 0 : name_of(after);
	bool removes = old && old != new;
	if (old)
		write_set_add(t, same ? WRITE_SET_SAME_ROW : WRITE_SET_ROW, r->table, old);
	if (new != 0 && new != old)
		write_set_add(t, WRITE_SET_NEW_ROW, r->table, new);
	if (!t->alone || op != SQLITE_INSERT)
		removes |= add_keys(t, before, after);
	if (removes)
		write_set_table(t, WRITE_SET_REMOVES_KEYS, r->table);
	if (removes && r->secondary && !t->alone)
		write_set_add(t, WRITE_SET_KEY, r->table, write_set_keys_of_row(old));
	if (t->step && op != SQLITE_DELETE)
		sketch_add_row(&t->sketch, after);
	t->changed_tables |= table_bit(r->table);
	t->fires |= r->triggers >> op & 1;
	t->removes_parents |= removes && r->referenced;
	if (before->failed || after->failed)
		t->failed = err_set(&t->err, ERR_NOMEM, "a changed row could not be read");
}

/* The lock that an item leaves after its request has failed; WRITE_SET_READS: none. */
static enum write_set_kind lock_after_failure(enum write_set_kind kind, bool removes_parents,
					      bool by_table)
{
	switch (kind) {
	case WRITE_SET_ROW:
	case WRITE_SET_SAME_ROW:
	case WRITE_SET_LOCKS_ROW:
		return by_table ? WRITE_SET_LOCKS_TABLE : WRITE_SET_LOCKS_ROW;
	case WRITE_SET_LOCKS_KEY:
		return by_table ? WRITE_SET_LOCKS_TABLE : kind;
	case WRITE_SET_SHARES_ROW:
		return by_table ? WRITE_SET_SHARES_TABLE : kind;
	case WRITE_SET_WRITES_TABLE:
		return WRITE_SET_LOCKS_TABLE;
	case WRITE_SET_KEY:
		return removes_parents ? kind : WRITE_SET_READS;
	case WRITE_SET_PARENT:
	case WRITE_SET_KEEPS_KEYS:
	case WRITE_SET_LOCKS_TABLE:
	case WRITE_SET_SHARES_TABLE:
		return kind;
	default:
		return WRITE_SET_READS;
	}
}

void write_set_fail(struct write_set *t)
{
	size_t n = t->n, rows_n = 0;

	for (size_t i = 0; i < n; i++)
		rows_n += t->items[i].kind <= WRITE_SET_SHARES_ROW &&
			  t->items[i].kind != WRITE_SET_NEW_ROW;
	t->n = t->rows_n = t->reads_n = 0;
	t->all = t->overflowed = t->defines = false;
	for (size_t i = 0; i < n; i++) {
		struct write_set_item item = t->items[i];
		enum write_set_kind kind = lock_after_failure(item.kind, t->removes_parents,
							      rows_n > WRITE_SET_FAILED_MAX);
		if (kind <= WRITE_SET_PARENT)
			write_set_add(t, kind, item.table, item.name);
		else if (kind != WRITE_SET_READS)
			write_set_table(t, kind, item.table);
	}
}

bool write_set_relates(const struct write_set *t, bool late)
{
	return t->all || t->alone || t->fires || t->removes_parents ||
	       (t->parent_tables & (late ? UINT64_MAX : t->changed_tables));
}

int write_set_check_held(const struct write_set *t, const struct schema *s, uint64_t client,
			 struct err *e)
{
	uint64_t table = 0;

	/* The rows beyond the limit are not listed, so they may be in any table. */
	if (t->overflowed && held_by_others(s, client))
		return err_set(e, ERR_LOCKED, "another client has locked tables");
	for (size_t i = 0; i < t->n && s->held_n; i++) {
		/* Rows of the same table are usually adjacent. */
		if (!write_set_writes(&t->items[i]) || t->items[i].table == table)
			continue;
		table = t->items[i].table;
		for (uint32_t k = 0; k < s->held_n; k++)
			if (s->held[k].client != client && s->held[k].table == table)
				return held_refuse(&s->held[k], e);
	}
	return 0;
}
