/* Reads what a table says about its keys, indexes and number of rows, and orders the tables. */
#include "console/testing/load/datagen/schema_reading.h"

#include "console/testing/load/datagen/number.h"
#include "console/testing/load/datagen/rows.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define CONSTRAINTS_MAX 256 /* indexes of a table; also its foreign keys */

int schema_columns_find(const struct data_columns *list, uint32_t column)
{
	for (uint32_t i = 0; i < list->n; i++) {
		if (list->at[i] == column)
			return (int)i;
	}
	return -1;
}

bool schema_columns_within(const struct data_columns *some, const struct data_columns *all)
{
	for (uint32_t i = 0; i < some->n; i++) {
		if (schema_columns_find(all, some->at[i]) < 0)
			return false;
	}
	return true;
}

const char *schema_columns_text(const struct data_table *t, const struct data_columns *list,
				char ret_text[SCHEMA_NAMES_MAX])
{
	size_t n = 0;

	ret_text[0] = 0;
	for (uint32_t i = 0; i < list->n && n < SCHEMA_NAMES_MAX; i++)
		n += (size_t)snprintf(ret_text + n, SCHEMA_NAMES_MAX - n, "%s%s", i ? ", " : "",
				      t->columns[list->at[i]].name);
	return ret_text;
}

uint64_t schema_rows(const struct data_table *t, uint64_t rows_n)
{
	if (t->rows || !t->rows_millionths)
		return t->rows ? t->rows : rows_n;
	unsigned __int128 n = t->rows_per ? schema_rows(t->rows_per, rows_n) : rows_n;
	n = n * t->rows_millionths / 1000000;
	if (t->rows_max && n > t->rows_max)
		return t->rows_max;
	return n > ROWS_MAX ? ROWS_MAX + 1 : n ? (uint64_t)n : 1;
}

static int read_column_name(const struct schema_reading *r, const struct data_table *t,
			    const struct data_tree *node, struct data_columns *list)
{
	const char *names[SCHEMA_COLUMNS_MAX + 1], *name;
	uint32_t i;
	int rc = schema_text(r, node, "the name of a column", &name);

	if (rc)
		return rc;
	for (i = 0; i < t->columns_n && strcmp(t->columns[i].name, name) != 0; i++)
		names[i] = t->columns[i].name;
	if (i == t->columns_n) {
		names[i] = NULL;
		const char *near = tree_nearest(name, names);
		return schema_refuse(r, node, "'%s' has no column '%.64s'%s%s", t->name, name,
				     near ? "; perhaps " : "", near ? near : "");
	}
	if (schema_columns_find(list, i) >= 0)
		return schema_refuse(r, node, "'%s' appears twice", name);
	list->at[list->n++] = i;
	return 0;
}

int schema_read_columns(const struct schema_reading *r, const struct data_table *t,
			const struct data_tree *node, struct data_columns *ret_list)
{
	int rc = 0;

	ret_list->n = 0;
	if (node->kind != TREE_LIST)
		return read_column_name(r, t, node, ret_list);
	if (node->n == 0 || node->n > SCHEMA_KEY_MAX)
		return schema_refuse(r, node, "a key or index must have 1 to %d columns",
				     SCHEMA_KEY_MAX);
	for (uint32_t i = 0; i < node->n && !rc; i++)
		rc = read_column_name(r, t, node->items[i], ret_list);
	return rc;
}

int schema_read_table_name(const struct schema_reading *r, const struct data_tree *node,
			   int *ret_table)
{
	const char *names[SCHEMA_TABLES_MAX + 1], *name;
	uint32_t i;
	int rc = schema_text(r, node, "the name of a table", &name);

	if (rc || (*ret_table = schema_find_table(r->schema, name)) >= 0)
		return rc;
	for (i = 0; i < r->schema->tables_n; i++)
		names[i] = r->schema->tables[i].name;
	names[i] = NULL;
	const char *near = tree_nearest(name, names);
	return schema_refuse(r, node, "there is no table '%.64s'%s%s", name,
			     near ? "; perhaps " : "", near ? near : "");
}

/* --- rows --- */

static int read_rows(const struct schema_reading *r, struct data_table *t,
		     const struct data_tree *node)
{
	static const char *const known[] = {"per", "times", "max", NULL};
	const struct data_tree *per = tree_get(node, "per"), *times = tree_get(node, "times");
	const struct data_tree *max = tree_get(node, "max");
	int64_t millionths = 1000000;
	int other = -1, cut = 0;

	if (node->kind != TREE_MAP)
		return schema_count(r, node, "'rows'", 1, ROWS_MAX, &t->rows);
	int rc = schema_check_keys(r, node, known, "'rows'");
	if (!rc && times &&
	    (times->kind != TREE_TEXT ||
	     !number_read(slice_str(times->text), 6, &millionths, &cut) || cut || millionths <= 0))
		rc = schema_refuse(r, times, "'times' must be above 0, with at most 6 decimals");
	if (!rc && max)
		rc = schema_count(r, max, "'max'", 1, ROWS_MAX, &t->rows_max);
	if (!rc && per)
		rc = schema_read_table_name(r, per, &other);
	if (rc)
		return rc;
	t->rows_millionths = (uint64_t)millionths;
	t->rows_per = per ? &r->schema->tables[other] : NULL;
	for (const struct data_table *p = t->rows_per; p; p = p->rows_per) {
		if (p == t)
			return schema_refuse(r, per, "the rows of '%s' depend on themselves",
					     t->name);
	}
	return 0;
}

/* --- indexes and foreign keys --- */

static int take_list(const struct schema_reading *r, const struct data_tree *list, const char *key,
		     size_t item_bytes, void *ret_items)
{
	if (list->kind != TREE_LIST || list->n > CONSTRAINTS_MAX)
		return schema_refuse(r, list, "'%s' must be a list of at most %d entries", key,
				     CONSTRAINTS_MAX);
	void *items = pool_take(r->pool, (list->n + 1) * item_bytes);
	memcpy(ret_items, &items, sizeof items);
	return items ? 0 : schema_no_memory(r);
}

static int read_index(const struct schema_reading *r, struct data_table *t,
		      const struct data_tree *node)
{
	static const char *const known[] = {"columns", "unique", NULL};
	const struct data_tree *columns = tree_get(node, "columns"),
			       *unique = tree_get(node, "unique");
	struct data_index *x = &t->indexes[t->indexes_n++];
	int rc = node->kind == TREE_MAP ? schema_check_keys(r, node, known, "an index") : 0;

	x->line = node->line;
	if (!rc && !columns)
		rc = schema_refuse(r, node,
				   "an index must be like {columns: [a, b], unique: true}");
	if (!rc && unique)
		rc = schema_truth(r, unique, "'unique'", &x->unique);
	return rc ? rc : schema_read_columns(r, t, columns, &x->columns);
}

static int read_action(const struct schema_reading *r, const struct data_tree *node,
		       const char **ret_action)
{
	static const char *const actions[] = {"CASCADE", "SET NULL", "RESTRICT", "NO ACTION"};

	for (size_t i = 0; node && node->kind == TREE_TEXT && i < 4; i++) {
		if (strcasecmp(node->text, actions[i]) == 0)
			*ret_action = actions[i];
	}
	return !node || *ret_action
		       ? 0
		       : schema_refuse(
				 r, node,
				 "the action must be cascade, set null, restrict or no action");
}

/* Puts the columns of a foreign key into the order of `key`, as MySQL requires. false: it refers to
 * other columns. */
static bool align(struct data_foreign *f, const struct data_columns *key)
{
	struct data_columns columns = f->columns;

	if (key->n != f->referenced.n || !schema_columns_within(key, &f->referenced))
		return false;
	for (uint32_t i = 0; i < key->n; i++)
		f->columns.at[i] = columns.at[schema_columns_find(&f->referenced, key->at[i])];
	f->referenced = *key;
	return true;
}

static bool find_unique(struct data_foreign *f)
{
	bool found = align(f, &f->parent->primary);

	for (uint32_t i = 0; i < f->parent->indexes_n && !found; i++)
		found = f->parent->indexes[i].unique && align(f, &f->parent->indexes[i].columns);
	return found;
}

static int read_referenced(const struct schema_reading *r, const struct data_tree *node,
			   struct data_foreign *f)
{
	const struct data_tree *columns = tree_get(node, "referenced_columns");
	const struct data_table *parent = f->parent;
	char names[SCHEMA_NAMES_MAX];
	int rc = 0;

	f->referenced = parent->primary;
	if (columns)
		rc = schema_read_columns(r, parent, columns, &f->referenced);
	else if (parent->keyless)
		rc = schema_refuse(r, node, "'%s' has no primary key; add 'referenced_columns'",
				   parent->name);
	if (rc)
		return rc;
	schema_columns_text(parent, &f->referenced, names);
	if (f->referenced.n != f->columns.n)
		return schema_refuse(r, node, "the foreign key has %u columns, but %s (%s) has %u",
				     f->columns.n, parent->name, names, f->referenced.n);
	if (!find_unique(f))
		return schema_refuse(r, node,
				     "%s (%s) is neither a primary key nor a unique index; add one "
				     "under 'indexes'",
				     parent->name, names);
	for (uint32_t i = 0; i < f->referenced.n; i++) {
		const struct data_column *c = &parent->columns[f->referenced.at[i]];
		if (c->generator->nulls)
			return schema_refuse(r, node,
					     "%s.%s is referred to, so it cannot have 'nulls'",
					     parent->name, c->name);
	}
	return 0;
}

static int read_foreign(const struct schema_reading *r, struct data_table *t,
			const struct data_tree *node)
{
	static const char *const known[] = {"columns",	 "references", "referenced_columns",
					    "on_delete", "on_update",  NULL};
	const struct data_tree *columns = tree_get(node, "columns");
	const struct data_tree *references = tree_get(node, "references");
	struct data_foreign *f = &t->foreigns[t->foreigns_n++];
	int parent = 0;
	int rc = node->kind == TREE_MAP ? schema_check_keys(r, node, known, "a foreign key") : 0;

	f->line = node->line;
	if (!rc && (!columns || !references))
		rc = schema_refuse(
			r, node,
			"a foreign key must be like {columns: [user_id], references: users}");
	if (!rc)
		rc = schema_read_columns(r, t, columns, &f->columns);
	if (!rc)
		rc = schema_read_table_name(r, references, &parent);
	if (!rc)
		rc = read_action(r, tree_get(node, "on_delete"), &f->on_delete);
	if (!rc)
		rc = read_action(r, tree_get(node, "on_update"), &f->on_update);
	f->parent = &r->schema->tables[parent];
	r->schema->tables[parent].referenced = true;
	for (uint32_t i = 0; i < f->columns.n && !rc; i++)
		f->always_null |= t->columns[f->columns.at[i]].generator->nulls >> 53;
	return rc ? rc : read_referenced(r, node, f);
}

int schema_read_keys(const struct schema_reading *r, const struct data_tree *tables)
{
	int rc = 0;

	for (uint32_t i = 0; i < tables->n && !rc; i++) {
		const struct data_tree *rows = tree_get(tables->items[i], "rows");
		const struct data_tree *list = tree_get(tables->items[i], "indexes");
		struct data_table *t = &r->schema->tables[i];
		if (rows)
			rc = read_rows(r, t, rows);
		if (!rc && list)
			rc = take_list(r, list, "indexes", sizeof *t->indexes, &t->indexes);
		for (uint32_t k = 0; list && k < list->n && !rc; k++)
			rc = read_index(r, t, list->items[k]);
	}
	for (uint32_t i = 0; i < tables->n && !rc; i++) {
		const struct data_tree *list = tree_get(tables->items[i], "foreign_keys");
		struct data_table *t = &r->schema->tables[i];
		if (list)
			rc = take_list(r, list, "foreign_keys", sizeof *t->foreigns, &t->foreigns);
		for (uint32_t k = 0; list && k < list->n && !rc; k++)
			rc = read_foreign(r, t, list->items[k]);
	}
	return rc;
}

/* --- the order of the tables --- */

static const struct data_foreign *waiting_foreign(const struct data_table *t)
{
	for (uint32_t i = 0; i < t->foreigns_n; i++) {
		const struct data_foreign *f = &t->foreigns[i];
		if (!f->always_null && f->parent != t && !f->parent->rank)
			return f;
	}
	return NULL;
}

static bool has_waiting_reference(const struct data_schema *s, const struct data_table *t)
{
	for (uint32_t i = 0; i < t->columns_n; i++) {
		int other = t->columns[i].references;
		if (other >= 0 && &s->tables[other] != t && !s->tables[other].rank)
			return true;
	}
	return false;
}

static int refuse_cycle(const struct schema_reading *r)
{
	const struct data_table *t = r->schema->tables;
	char path[300] = "";

	while (t->rank)
		t++;
	/* Following foreign keys tables_n times is sure to end inside the cycle. */
	for (uint32_t i = 0; i < r->schema->tables_n; i++)
		t = waiting_foreign(t)->parent;
	const struct data_table *at = t;
	do {
		size_t n = strlen(path);
		at = waiting_foreign(at)->parent;
		snprintf(path + n, sizeof path - n, " -> %s", at->name);
	} while (at != t);
	return schema_refuse(r, &(struct data_tree){.line = waiting_foreign(t)->line},
			     "the foreign keys %s%s form a cycle, so no table can be filled first; "
			     "give a column of one of them 'nulls: 1'",
			     t->name, path);
}

/* Plain references may form cycles. They are only disregarded when no table is ready otherwise. */
int schema_rank_tables(const struct schema_reading *r)
{
	const struct data_schema *s = r->schema;
	bool stuck = false;

	for (uint32_t ranked = 0; ranked < s->tables_n;) {
		uint32_t before = ranked;
		for (uint32_t i = 0; i < s->tables_n && !(stuck && ranked > before); i++) {
			struct data_table *t = &s->tables[i];
			if (!t->rank && !waiting_foreign(t) &&
			    (stuck || !has_waiting_reference(s, t)))
				t->rank = ++ranked;
		}
		if (stuck && ranked == before)
			return refuse_cycle(r);
		stuck = ranked == before;
	}
	return 0;
}
