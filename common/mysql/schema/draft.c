#include "common/mysql/schema/draft.h"

#include "common/mysql/temporary.h"

#include <string.h>

void *draft_memory(struct table_draft *d, size_t size_bytes)
{
	void *p = d->rc ? NULL : ast_allocate(d->memory, size_bytes);

	if (p)
		memset(p, 0, size_bytes);
	else if (!d->rc)
		d->rc = err_set(d->e, ERR_NOMEM, "no memory for a table's definition");
	return p;
}

struct slice draft_keep(struct table_draft *d, struct slice text)
{
	uint8_t *copy = draft_memory(d, text.n + 1);

	if (copy && text.n)
		memcpy(copy, text.p, text.n);
	return copy ? slice_of(copy, text.n) : slice_str("");
}

/* Makes room for one more item. */
static void *grown(struct table_draft *d, void *items, uint32_t n, uint32_t *room,
		   size_t size_bytes)
{
	if (d->rc || n < *room)
		return items;
	uint32_t more = *room ? *room * 2 : 8;
	while (more <= n)
		more *= 2;
	void *p = draft_memory(d, more * size_bytes);
	if (!p)
		return items;
	if (n)
		memcpy(p, items, n * size_bytes);
	*room = more;
	return p;
}

uint32_t draft_column(const struct table_draft *d, struct slice name)
{
	uint32_t alike = NO_COLUMN; /* SQLite's tables may have both ä and Ä */

	for (uint32_t i = 0; i < d->order_n; i++) {
		if (my_name_eq(d->t.columns[d->order[i]].name, name))
			return d->order[i];
		if (letters_alike(d->t.columns[d->order[i]].name, name))
			alike = d->order[i];
	}
	return alike;
}

struct slice draft_renamed(const struct table_draft *d, struct slice name)
{
	uint32_t i = d->renamed ? my_table_column(d->renamed, name) : draft_column(d, name);

	return i == NO_COLUMN ? name : d->t.columns[i].name;
}

void draft_check_name(struct table_draft *d, struct slice name)
{
	size_t chars = 0;

	name = temporary_shown(name);
	for (size_t i = 0; i < name.n; i++)
		chars += (name.p[i] & 0xc0) != 0x80;
	if (chars > NAME_CHARS_MAX)
		draft_refuse(d, 1059, "42000", "Identifier name '%.*s' is too long", SLICE(name));
}

void draft_check_column_name(struct table_draft *d, struct slice name)
{
	draft_check_name(d, name);
	if (name.n == 0 || name.p[name.n - 1] == ' ')
		draft_refuse(d, 1166, "42000", "Incorrect column name '%.*s'", SLICE(name));
}

void draft_check_key_name(struct table_draft *d, struct slice name)
{
	draft_check_name(d, name);
	if (name.n == 0 || name.p[name.n - 1] == ' ' || my_name_eq(name, slice_str("PRIMARY")))
		draft_refuse(d, 1280, "42000", "Incorrect index name '%.*s'", SLICE(name));
}

static void *copied(struct table_draft *d, const void *items, uint32_t n, size_t size_bytes)
{
	void *p = draft_memory(d, (n + 1) * size_bytes);

	if (p && n)
		memcpy(p, items, n * size_bytes);
	return p;
}

void draft_copy(struct table_draft *d, const struct my_table *old)
{
	d->t = *old;
	d->old = old;
	d->old_n = d->order_n = old->columns_n;
	d->t.columns = copied(d, old->columns, old->columns_n, sizeof *old->columns);
	d->t.keys = copied(d, old->keys, old->keys_n, sizeof *old->keys);
	d->t.foreigns = copied(d, old->foreigns, old->foreigns_n, sizeof *old->foreigns);
	d->t.checks = copied(d, old->checks, old->checks_n, sizeof *old->checks);
	d->order = draft_memory(d, (old->columns_n + 1) * sizeof *d->order);
	for (uint32_t i = 0; i < old->columns_n && !d->rc; i++)
		d->order[i] = i;
	for (uint32_t i = 0; i < old->keys_n && !d->rc; i++)
		d->t.keys[i].parts = copied(d, old->keys[i].parts, old->keys[i].parts_n,
					    sizeof *old->keys[i].parts);
	for (uint32_t i = 0; i < old->foreigns_n && !d->rc; i++)
		d->t.foreigns[i].columns =
			copied(d, old->foreigns[i].columns, old->foreigns[i].columns_n,
			       sizeof *old->foreigns[i].columns);
	d->columns_room = d->order_room = old->columns_n;
	d->keys_room = old->keys_n;
	d->foreigns_room = old->foreigns_n;
	d->checks_room = old->checks_n;
}

struct my_column *draft_add_column(struct table_draft *d, uint32_t at)
{
	if (d->order_n >= TABLE_COLUMNS_MAX || d->t.columns_n >= 2 * TABLE_COLUMNS_MAX)
		draft_refuse(d, 1117, "HY000", "Too many columns");
	d->t.columns =
		grown(d, d->t.columns, d->t.columns_n, &d->columns_room, sizeof *d->t.columns);
	d->order = grown(d, d->order, d->order_n, &d->order_room, sizeof *d->order);
	if (d->rc)
		return NULL;
	memmove(d->order + at + 1, d->order + at, (d->order_n - at) * sizeof *d->order);
	d->order[at] = d->t.columns_n;
	d->order_n++;
	return &d->t.columns[d->t.columns_n++];
}

struct my_key *draft_add_key(struct table_draft *d)
{
	if (d->t.keys_n >= TABLE_KEYS_MAX)
		draft_refuse(d, 1069, "42000", "Too many keys specified; max %u keys allowed",
			     TABLE_KEYS_MAX);
	d->t.keys = grown(d, d->t.keys, d->t.keys_n, &d->keys_room, sizeof *d->t.keys);
	if (d->rc)
		return NULL;
	d->t.keys[d->t.keys_n] = (struct my_key){0};
	return &d->t.keys[d->t.keys_n++];
}

struct my_foreign *draft_add_foreign(struct table_draft *d)
{
	if (d->t.foreigns_n >= TABLE_KEYS_MAX)
		draft_refuse(d, 1069, "42000", "Too many keys specified; max %u keys allowed",
			     TABLE_KEYS_MAX);
	d->t.foreigns =
		grown(d, d->t.foreigns, d->t.foreigns_n, &d->foreigns_room, sizeof *d->t.foreigns);
	if (d->rc)
		return NULL;
	d->t.foreigns[d->t.foreigns_n] = (struct my_foreign){0};
	return &d->t.foreigns[d->t.foreigns_n++];
}

struct my_check *draft_add_check(struct table_draft *d)
{
	if (d->t.checks_n >= TABLE_CHECKS_MAX)
		draft_refuse(d, 4025, "HY000", "Too many CHECK constraints; the limit is %u",
			     TABLE_CHECKS_MAX);
	d->t.checks = grown(d, d->t.checks, d->t.checks_n, &d->checks_room, sizeof *d->t.checks);
	if (d->rc)
		return NULL;
	d->t.checks[d->t.checks_n] = (struct my_check){0};
	return &d->t.checks[d->t.checks_n++];
}

struct slice draft_text(const struct table_draft *d, const struct ast *x)
{
	return slice_of(d->sql.p + x->at, x->n);
}

int draft_finish(struct table_draft *d, struct my_table *ret_table, uint32_t **ret_from)
{
	uint32_t n = d->order_n;
	struct my_column *columns = draft_memory(d, (n + 1) * sizeof *columns);
	uint32_t *from = draft_memory(d, (n + 1) * sizeof *from);
	uint32_t *place = draft_memory(d, (d->t.columns_n + 1) * sizeof *place);

	if (d->rc)
		return d->rc;
	for (uint32_t i = 0; i < n; i++) {
		columns[i] = d->t.columns[d->order[i]];
		from[i] = d->order[i] < d->old_n ? d->order[i] : NO_COLUMN;
		place[d->order[i]] = i;
	}
	for (uint32_t k = 0; k < d->t.keys_n; k++) {
		for (uint32_t i = 0; i < d->t.keys[k].parts_n; i++) {
			struct my_part *p = &d->t.keys[k].parts[i];
			p->column = p->column == NO_COLUMN ? NO_COLUMN : place[p->column];
		}
	}
	for (uint32_t k = 0; k < d->t.foreigns_n; k++) {
		for (uint32_t i = 0; i < d->t.foreigns[k].columns_n; i++)
			d->t.foreigns[k].columns[i] = place[d->t.foreigns[k].columns[i]];
	}
	d->t.columns = columns;
	d->t.columns_n = n;
	if (d->compat)
		d->rc = my_table_number_checks(&d->t, d->memory, d->e);
	if (!d->rc)
		d->rc = my_table_finish(&d->t, d->memory, d->e);
	if (d->rc)
		return d->rc;
	*ret_table = d->t;
	if (ret_from)
		*ret_from = from;
	return 0;
}
