/* The changes that MySQL makes implicitly to a table's definition: names, key order and flags. */
#include "common/mysql/schema/draft.h"
#include "common/mysql/temporary.h"
#include "common/mysql/text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

uint32_t my_table_column(const struct my_table *t, struct slice name)
{
	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (my_name_eq(t->columns[i].name, name))
			return i;
	}
	/* Ignore non-ASCII case only as a fallback, since a SQLite table may have both ä and Ä. */
	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (letters_alike(t->columns[i].name, name))
			return i;
	}
	return UINT32_MAX;
}

const struct my_key *my_table_key(const struct my_table *t, struct slice name)
{
	for (uint32_t i = 0; i < t->keys_n; i++) {
		if (my_name_eq(t->keys[i].name, name))
			return &t->keys[i];
	}
	return NULL;
}

void my_check_name(const struct my_table *t, const struct my_column *c, char *ret_name)
{
	snprintf(ret_name, MY_CHECK_NAME_MAX, "%.*s_chk_%.*s", (int)t->name.n,
		 (const char *)t->name.p, (int)c->name.n, (const char *)c->name.p);
}

bool my_name_is_valid(struct slice name)
{
	return name.n && name.p[name.n - 1] != ' ' && text_length(name, false) <= 64;
}

const struct my_key *my_table_clustered(const struct my_table *t)
{
	for (const struct my_key *key = t->keys; t->keys_n && key < t->keys + t->keys_n; key++) {
		bool fits = key->kind <= MY_UNIQUE;
		for (uint32_t i = 0; fits && key->kind != MY_PRIMARY && i < key->parts_n; i++)
			fits = key->parts[i].column != UINT32_MAX && !key->parts[i].length &&
			       t->columns[key->parts[i].column].flags & MY_NOT_NULL;
		if (fits)
			return key;
	}
	return NULL;
}

uint32_t my_table_numbered(const struct my_table *t)
{
	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (t->columns[i].flags & MY_AUTO_INCREMENT)
			return i;
	}
	return UINT32_MAX;
}

static struct slice numbered(struct ast_memory *memory, struct slice base, const char *between,
			     unsigned n)
{
	size_t room = base.n + strlen(between) + 12;
	char *text = ast_allocate(memory, room);

	if (!text)
		return (struct slice){0};
	/* A definition with a longer name could not be read again. */
	base = text_left(base, NAME_CHARS_MAX - snprintf(NULL, 0, "%s%u", between, n), false);
	if (base.n)
		memcpy(text, base.p, base.n);
	int rest = snprintf(text + base.n, room - base.n, "%s%u", between, n);
	return slice_of(text, base.n + (size_t)rest);
}

static bool key_named(const struct my_key *keys, uint32_t n, struct slice name)
{
	for (uint32_t i = 0; i < n; i++) {
		if (my_name_eq(keys[i].name, name))
			return true;
	}
	return false;
}

/* a, a_2, a_3 … */
static int name_key(struct my_table *t, uint32_t at, struct ast_memory *memory, struct err *e)
{
	struct my_key *key = &t->keys[at];
	bool column = key->parts_n && key->parts[0].column < t->columns_n;
	struct slice base =
		column ? t->columns[key->parts[0].column].name : slice_str("functional_index");

	if (key->kind == MY_PRIMARY) {
		if (at && t->keys[0].kind == MY_PRIMARY)
			return my_refuse(e, 1068, "42000", "Multiple primary key defined");
		key->name = slice_str("PRIMARY");
		return 0;
	}
	if (key->name.p) {
		if (key_named(t->keys, at, key->name))
			return my_refuse(e, 1061, "42000", "Duplicate key name '%.*s'",
					 SLICE(key->name));
		return 0;
	}
	struct slice name = base;
	for (unsigned i = 2; key_named(t->keys, at, name) || my_name_eq(name, slice_str("PRIMARY"));
	     i++) {
		name = numbered(memory, base, "_", i);
		if (!name.p)
			return err_set(e, ERR_NOMEM, "no memory for a key's name");
	}
	key->name = name;
	return 0;
}

static bool begins_with(const struct my_key *key, const struct my_key *with)
{
	if (key->parts_n < with->parts_n || key->kind >= MY_FULLTEXT)
		return false;
	for (uint32_t i = 0; i < with->parts_n; i++) {
		if (key->parts[i].column != with->parts[i].column ||
		    (key->parts[i].length && key->parts[i].length != with->parts[i].length))
			return false;
	}
	return true;
}

/* Drops the keys that were made for foreign keys and are not needed. */
static void drop_needless_keys(struct my_table *t)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < t->keys_n; i++) {
		const struct my_key *key = &t->keys[i];
		bool needless = false;
		for (uint32_t k = 0; k < t->keys_n && key->for_foreign && !needless; k++) {
			const struct my_key *other = &t->keys[k];
			needless = k != i && begins_with(other, key) &&
				   (!other->for_foreign || other->parts_n > key->parts_n || k > i);
		}
		if (!needless)
			t->keys[n++] = *key;
	}
	t->keys_n = n;
}

static unsigned rank(const struct my_table *t, const struct my_key *key)
{
	bool part = false, null = false;

	if (key->kind != MY_UNIQUE)
		return key->kind == MY_PRIMARY ? 0 : key->kind == MY_FULLTEXT ? 6 : 5;
	for (uint32_t i = 0; i < key->parts_n; i++) {
		uint32_t column = key->parts[i].column;
		part |= key->parts[i].length != 0;
		null |= column < t->columns_n && !(t->columns[column].flags & MY_NOT_NULL);
	}
	return 1 + null * 2 + part;
}

static void sort_keys(struct my_table *t)
{
	for (uint32_t i = 1; i < t->keys_n; i++) {
		struct my_key key = t->keys[i];
		uint32_t k = i;
		for (; k && rank(t, &t->keys[k - 1]) > rank(t, &key); k--)
			t->keys[k] = t->keys[k - 1];
		t->keys[k] = key;
	}
}

static int by_name(const void *a, const void *b)
{
	return slice_compare(((const struct my_foreign *)a)->name,
			     ((const struct my_foreign *)b)->name);
}

/* Returns N if `name` is the table's name, `between` and a number N; otherwise 0. */
static unsigned number_of(const struct my_table *t, const char *between, struct slice name)
{
	size_t n = t->name.n + strlen(between);

	if (name.n <= n || name.n > n + 9 || !my_name_eq(slice_of(name.p, t->name.n), t->name) ||
	    !slice_begins(slice_from(name, t->name.n), between))
		return 0;
	unsigned number = 0;
	for (size_t i = n; i < name.n; i++) {
		if (name.p[i] < '0' || name.p[i] > '9')
			return 0;
		number = number * 10 + (name.p[i] - (unsigned)'0');
	}
	return number;
}

static bool foreign_named(const struct my_table *t, struct slice name)
{
	for (uint32_t i = 0; i < t->foreigns_n; i++)
		if (t->foreigns[i].name.p && my_name_eq(t->foreigns[i].name, name))
			return true;
	return false;
}

static bool check_named(const struct my_table *t, uint32_t n, struct slice name)
{
	for (uint32_t i = 0; i < n; i++) {
		if (t->checks[i].name.p && my_name_eq(t->checks[i].name, name))
			return true;
	}
	return false;
}

int my_table_number_checks(struct my_table *t, struct ast_memory *memory, struct err *e)
{
	struct my_table shown = {.name = temporary_shown(t->name)};
	unsigned number = 0;

	for (uint32_t i = 0; i < t->checks_n; i++) {
		unsigned n = number_of(&shown, "_chk_", t->checks[i].name);
		number = n > number ? n : number;
	}
	for (uint32_t i = 0; i < t->checks_n; i++) {
		while (!t->checks[i].name.p) {
			struct slice name = numbered(memory, shown.name, "_chk_", ++number);
			if (!name.p)
				return err_set(e, ERR_NOMEM, "no memory for a check's name");
			if (!check_named(t, t->checks_n, name))
				t->checks[i].name = name;
		}
	}
	return 0;
}

/* The old array may belong to a catalog. */
static int rename_checks(struct my_table *t, struct slice name, struct ast_memory *memory,
			 struct err *e)
{
	if (!t->checks_n || slice_eq(t->name, name))
		return 0;
	struct my_check *all = ast_allocate(memory, t->checks_n * sizeof *all);

	if (!all)
		return err_set(e, ERR_NOMEM, "no memory for a check's name");
	t->checks = memcpy(all, t->checks, t->checks_n * sizeof *all);
	for (uint32_t i = 0; i < t->checks_n; i++) {
		unsigned number = number_of(t, "_chk_", all[i].name);
		struct slice next = number ? numbered(memory, name, "_chk_", number) : all[i].name;
		if (number && !next.p)
			return err_set(e, ERR_NOMEM, "no memory for a check's name");
		if (number && !check_named(t, t->checks_n, next))
			all[i].name = next;
	}
	return 0;
}

int table_rename(struct my_table *t, struct slice name, struct ast_memory *memory, struct err *e)
{
	for (uint32_t i = 0; i < t->foreigns_n; i++) {
		struct my_foreign *f = &t->foreigns[i];
		unsigned number = number_of(t, "_ibfk_", f->name);
		if (!f->database.p && my_name_eq(f->table, t->name))
			f->table = name;
		struct slice next = number ? numbered(memory, name, "_ibfk_", number) : f->name;
		if (number && !next.p)
			return err_set(e, ERR_NOMEM, "no memory for a foreign key's name");
		if (!foreign_named(t, next))
			f->name = next;
	}
	int rc = rename_checks(t, name, memory, e);
	t->name = name;
	return rc;
}

static int name_foreigns(struct my_table *t, struct ast_memory *memory, struct err *e)
{
	unsigned number = 0;

	for (uint32_t i = 0; i < t->foreigns_n; i++) {
		unsigned n = number_of(t, "_ibfk_", t->foreigns[i].name);
		number = n > number ? n : number;
	}
	for (uint32_t i = 0; i < t->foreigns_n; i++) {
		struct my_foreign *f = &t->foreigns[i];
		while (!f->name.p) {
			struct slice name = numbered(memory, t->name, "_ibfk_", ++number);
			if (!name.p)
				return err_set(e, ERR_NOMEM, "no memory for a foreign key's name");
			if (!foreign_named(t, name))
				f->name = name;
		}
		for (uint32_t k = 0; k < i; k++) {
			if (my_name_eq(t->foreigns[k].name, f->name))
				return my_refuse(e, 1826, "HY000",
						 "Duplicate FOREIGN KEY constraint name '%.*s'",
						 SLICE(f->name));
		}
	}
	if (t->foreigns_n > 1)
		qsort(t->foreigns, t->foreigns_n, sizeof *t->foreigns, by_name);
	return 0;
}

static int name_checks(struct my_table *t, struct ast_memory *memory, struct err *e)
{
	unsigned number = 0;

	for (uint32_t i = 0; i < t->checks_n; i++) {
		struct my_check *c = &t->checks[i];
		if (c->name.p && check_named(t, i, c->name))
			return my_refuse(e, 3822, "HY000", "Duplicate CHECK constraint name '%.*s'",
					 SLICE(c->name));
	}
	for (uint32_t i = 0; i < t->checks_n; i++) {
		struct slice name = t->checks[i].name;
		while (!name.p || (!t->checks[i].name.p && check_named(t, t->checks_n, name))) {
			name = numbered(memory, slice_str("CONSTRAINT"), "_", ++number);
			if (!name.p)
				return err_set(e, ERR_NOMEM, "no memory for a check's name");
		}
		t->checks[i].name = name;
	}
	return 0;
}

static void set_flags(struct my_table *t)
{
	for (uint32_t i = 0; i < t->columns_n; i++)
		t->columns[i].flags &=
			~(unsigned)(MY_IN_PRIMARY | MY_ALONE_UNIQUE | MY_FIRST_IN_KEY);
	for (uint32_t k = 0; k < t->keys_n; k++) {
		const struct my_key *key = &t->keys[k];
		for (uint32_t i = 0; i < key->parts_n; i++) {
			if (key->parts[i].column >= t->columns_n)
				continue;
			struct my_column *c = &t->columns[key->parts[i].column];
			if (i == 0)
				c->flags |= MY_FIRST_IN_KEY;
			if (key->kind == MY_UNIQUE && key->parts_n == 1)
				c->flags |= MY_ALONE_UNIQUE;
			if (key->kind != MY_PRIMARY)
				continue;
			c->flags |= MY_IN_PRIMARY | MY_NOT_NULL;
			if (!c->value.p)
				c->flags &= ~(unsigned)MY_HAS_DEFAULT;
		}
	}
}

static int check_numbered(const struct my_table *t, struct err *e)
{
	uint32_t n = 0;
	bool key = true;

	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (!(t->columns[i].flags & MY_AUTO_INCREMENT))
			continue;
		n++;
		key &= (t->columns[i].flags & MY_FIRST_IN_KEY) != 0;
	}
	if (n <= 1 && key)
		return 0;
	return my_refuse(
		e, 1075, "42000",
		"Incorrect table definition; there can be only one auto column and it must "
		"be defined as a key");
}

int my_table_finish(struct my_table *t, struct ast_memory *memory, struct err *e)
{
	int rc = 0;

	drop_needless_keys(t);
	for (uint32_t i = 0; i < t->keys_n; i++) {
		if (t->keys[i].kind == MY_PRIMARY && i) {
			/* Move it to the front, where a second one is noticed. */
			struct my_key key = t->keys[i];
			if (t->keys[0].kind == MY_PRIMARY)
				break;
			memmove(t->keys + 1, t->keys, i * sizeof key);
			t->keys[0] = key;
		}
	}
	for (uint32_t i = 0; i < t->keys_n && !rc; i++)
		rc = name_key(t, i, memory, e);
	rc = rc ? rc : name_foreigns(t, memory, e);
	rc = rc ? rc : name_checks(t, memory, e);
	if (rc)
		return rc;
	set_flags(t);
	sort_keys(t);
	return check_numbered(t, e);
}
