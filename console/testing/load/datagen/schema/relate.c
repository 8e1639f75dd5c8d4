/* The last step of reading a schema: what its columns have to do with each other, and then their
 * generators. */
#include "console/testing/load/datagen/schema_reading.h"

#include "console/testing/load/datagen/ids.h"

#include <string.h>
#include <strings.h>

#define DEPTH_MAX (2 * SCHEMA_TABLES_MAX) /* of columns that refer to each other */

static bool is_whole(enum data_kind kind)
{
	return cell_kind_of(kind) == CELL_INT;
}

static bool holds_text(const struct data_type *column, const struct data_type *key)
{
	if (column->kind == DATA_TEXT)
		return true;
	if (column->kind != DATA_CHAR && column->kind != DATA_VAR_CHAR)
		return column->kind == key->kind && column->kind != DATA_ENUM;
	if (key->kind == DATA_CHAR || key->kind == DATA_VAR_CHAR)
		return column->length >= key->length;
	return key->kind == DATA_ULID && column->length >= ULID_TEXT_BYTES;
}

/* Whether a column can hold all keys of that type. */
static bool holds(const struct data_type *column, const struct data_type *key)
{
	if (column->kind == DATA_THING)
		return true;
	if (is_whole(column->kind) && is_whole(key->kind))
		return column->kind >= key->kind;
	if (cell_kind_of(column->kind) != cell_kind_of(key->kind))
		return false;
	if (cell_kind_of(column->kind) == CELL_TEXT)
		return holds_text(column, key);
	return column->kind == key->kind && column->scale == key->scale &&
	       column->precision >= key->precision;
}

/* Follows a column to the one that generates its values. */
static int check_circle(const struct schema_reading *r, uint32_t table, uint32_t column)
{
	const struct data_table *t = &r->schema->tables[table];
	const struct data_column *c = &t->columns[column];

	for (uint32_t i = 0; i <= DEPTH_MAX; i++) {
		if (c->references < 0)
			return 0;
		c = &r->schema->tables[c->references].columns[c->referenced];
	}
	return schema_refuse(r, r->drafts[table][column].node,
			     "the key of '%s' is part of a reference cycle", t->name);
}

static bool has_simple_key(const struct data_table *t)
{
	return !t->keyless && t->primary.n == 1;
}

/* Finds the table that a column references. */
static int find_parent(const struct schema_reading *r, uint32_t table, uint32_t column)
{
	const struct data_table *t = &r->schema->tables[table];
	struct data_column *c = &t->columns[column];
	struct column_draft *d = &r->drafts[table][column];

	for (const struct data_foreign *f = t->foreigns; f < t->foreigns + t->foreigns_n; f++) {
		int place = schema_columns_find(&f->columns, column);
		if (place >= 0 && !d->parent &&
		    (f->parent != t || f->referenced.at[place] != column))
			d->parent = f->parent, d->parent_column = f->referenced.at[place];
	}
	if (!d->references)
		return 0;
	int rc = schema_read_table_name(r, tree_get(d->node, "references"), &c->references);
	if (rc)
		return rc;
	d->parent = &r->schema->tables[c->references];
	d->parent_column = c->referenced = d->parent->key;
	if (!has_simple_key(d->parent))
		return schema_refuse(r, d->node,
				     "'references' needs a primary key of one column, which '%s' "
				     "lacks; use 'foreign_keys'",
				     d->parent->name);
	if (d->generator)
		return schema_refuse(
			r, d->generator,
			"'references' already determines the values; remove the generator");
	return 0;
}

/* Gives a column without a type that of the column it refers to. */
static int inherit(const struct schema_reading *r, uint32_t table, uint32_t column)
{
	const struct column_draft *d = &r->drafts[table][column], *from = d;
	struct data_column *c = &r->schema->tables[table].columns[column];

	for (uint32_t i = 0; !from->typed && from->parent && i <= DEPTH_MAX; i++) {
		c->type = from->parent->columns[from->parent_column].type;
		from = &r->drafts[from->parent - r->schema->tables][from->parent_column];
	}
	if (from->typed)
		return 0;
	int rc = check_circle(r, table, column);
	return rc ? rc
		  : schema_refuse(r, from->node, "'%s' needs a type: 'data_type: integer'",
				  c->name);
}

static int refuse_type(const struct schema_reading *r, const struct column_draft *d,
		       const struct data_column *c, const struct data_table *parent,
		       uint32_t column)
{
	return schema_refuse(r, d->node,
			     "'%s' is %s, but the key of '%s' is %s; omit the type to inherit it",
			     c->name, data_kind_name(c->type.kind), parent->name,
			     data_kind_name(parent->columns[column].type.kind));
}

/* Databases allow a foreign key of another size, and reject the values that do not fit. */
static int check_types(const struct schema_reading *r, uint32_t table, uint32_t column)
{
	const struct data_table *t = &r->schema->tables[table];
	const struct data_column *c = &t->columns[column];
	const struct column_draft *d = &r->drafts[table][column];

	if (d->references && d->typed && !holds(&c->type, &d->parent->columns[c->referenced].type))
		return refuse_type(r, d, c, d->parent, c->referenced);
	for (const struct data_foreign *f = t->foreigns; f < t->foreigns + t->foreigns_n; f++) {
		int place = schema_columns_find(&f->columns, column);
		if (place < 0)
			continue;
		const struct data_type *key = &f->parent->columns[f->referenced.at[place]].type;
		enum cell_kind kind = cell_kind_of(key->kind);
		if (cell_kind_of(c->type.kind) != kind || c->type.scale != key->scale ||
		    !schema_can_be_key(&c->type) ||
		    (kind == CELL_TIME && c->type.kind != key->kind))
			return refuse_type(r, d, c, f->parent, f->referenced.at[place]);
	}
	return 0;
}

/* Whether `column` is the name of a table, or of one of its rows, with _id behind it. */
static bool names_table(const char *column, const char *table)
{
	size_t n = strlen(column), m = strlen(table);

	if (n < 4 || strcasecmp(column + n - 3, "_id") != 0)
		return false;
	n -= 3;
	if (strncasecmp(column, table, n) == 0 &&
	    (m == n || strcasecmp(table + n, "s") == 0 || strcasecmp(table + n, "es") == 0))
		return true;
	/* category_id, categories */
	return m == n + 2 && column[n - 1] == 'y' && strncasecmp(column, table, n - 1) == 0 &&
	       strcasecmp(table + n - 1, "ies") == 0;
}

/* A column user_id without a generator holds keys of the table users, if its type can. */
static int guess(const struct schema_reading *r, uint32_t table, uint32_t column)
{
	const struct data_table *t = &r->schema->tables[table];
	struct data_column *c = &t->columns[column];
	const struct column_draft *d = &r->drafts[table][column];

	if (d->parent || d->generator || (has_simple_key(t) && column == t->key))
		return 0;
	for (uint32_t i = 0; i < r->schema->tables_n && !c->unique; i++) {
		const struct data_table *other = &r->schema->tables[i];
		if (has_simple_key(other) && names_table(c->name, other->name) &&
		    holds(&c->type, &other->columns[other->key].type))
			c->references = (int)i;
	}
	if (c->type.kind == DATA_THING && c->references < 0 && has_simple_key(t))
		c->references = (int)table;
	if (c->references >= 0)
		c->referenced = r->schema->tables[c->references].key;
	return 0;
}

bool schema_can_be_key(const struct data_type *type)
{
	enum cell_kind kind = cell_kind_of(type->kind);

	return kind != CELL_JSON && kind != CELL_LIST && kind != CELL_REAL &&
	       type->kind != DATA_THING;
}

/* Marks a column unique if it alone is a key or unique index; checks primary key columns. */
static int constrain(const struct schema_reading *r, uint32_t table, uint32_t column)
{
	const struct data_table *t = &r->schema->tables[table];
	struct data_column *c = &t->columns[column];
	const struct column_draft *d = &r->drafts[table][column];

	for (const struct data_index *x = t->indexes; x < t->indexes + t->indexes_n; x++)
		c->unique |= x->unique && x->columns.n == 1 && x->columns.at[0] == column;
	if (schema_columns_find(&t->primary, column) < 0)
		return 0;
	c->nullable = false;
	c->unique |= t->primary.n == 1;
	if (c->generator->nulls)
		return schema_refuse(r, tree_get(d->node, "nulls"), "a primary key cannot be null");
	if (!schema_can_be_key(&c->type) || (c->type.kind == DATA_BOOL && t->primary.n == 1))
		return schema_refuse(r, d->node,
				     "'%s' is the primary key and cannot be %s; use an integer, a "
				     "uuid or a text",
				     c->name, data_kind_name(c->type.kind));
	return 0;
}

/* Rejects settings of a column that are valid alone but conflict with each other. */
static int check(const struct schema_reading *r, const struct data_table *t,
		 const struct data_column *c, const struct column_draft *d)
{
	const struct generator *g = c->generator;
	bool key = has_simple_key(t) && c == &t->columns[t->key], skewed = g->skew > 0;
	const struct data_tree *at = d->generator ? d->generator : d->node;
	uint64_t last;

	if (skewed && (c->unique || (g->part && g->part->role != KEY_RANDOM)))
		return schema_refuse(r, at, "'%s' is %s, so 'skew' does not apply; remove it",
				     c->name, c->unique ? "unique" : "part of a unique key");
	if (skewed && g->kind != GENERATOR_RANGE && g->kind != GENERATOR_CHOICE &&
	    g->kind != GENERATOR_REFERENCE)
		return schema_refuse(r, at, "'skew' needs references, a range or one_of");
	if (skewed && g->kind == GENERATOR_RANGE && generator_last(g, &last) && last >> 52)
		return schema_refuse(r, at, "'skew' takes ranges of at most 2^52 values");
	if (!c->unique || generator_can_be_unique(g, &c->type))
		return 0;
	return schema_refuse(
		r, at,
		"'%s' %s, but its generator repeats values; use sequential, int_range, "
		"uuid_v4 or a pattern with {index} or {uuid}, as its type allows",
		c->name, key ? "is the primary key" : "is unique");
}

static int read_generator(const struct schema_reading *r, uint32_t table, uint32_t column)
{
	struct data_column *c = &r->schema->tables[table].columns[column];
	const struct column_draft *d = &r->drafts[table][column];
	const struct data_tree *skew = tree_get(d->generator, "skew");
	int rc = skew ? schema_real(r, skew, "'skew'", ZIPF_SKEW_MAX, &c->generator->skew) : 0;

	if (c->references >= 0)
		c->generator->kind = GENERATOR_REFERENCE;
	return rc || !d->generator ? rc
				   : schema_read_named_generator(r, c, d->generator, c->generator);
}

static int complete_generator(const struct schema_reading *r, uint32_t table, uint32_t column)
{
	const struct data_table *t = &r->schema->tables[table];
	struct data_column *c = &t->columns[column];
	const struct column_draft *d = &r->drafts[table][column];
	struct generator *g = c->generator;
	int rc = check_circle(r, table, column);

	if (!g->kind && t->primary.n == 1 && column == t->key && is_whole(c->type.kind)) {
		g->kind = GENERATOR_SEQUENCE;
		g->first = 1;
		g->step = 1;
	} else if (!rc && !g->kind) {
		rc = schema_default_generator(r, t, c, &c->type, &d->hint, g);
		if (!rc && r->schema->plausible)
			rc = schema_make_plausible(r, c, &d->hint, g);
	}
	return rc ? rc : check(r, t, c, d);
}

typedef int column_step(const struct schema_reading *r, uint32_t table, uint32_t column);

static int each_column(const struct schema_reading *r, column_step *step)
{
	int rc = 0;

	for (uint32_t i = 0; i < r->schema->tables_n && !rc; i++) {
		for (uint32_t k = 0; k < r->schema->tables[i].columns_n && !rc; k++)
			rc = step(r, i, k);
	}
	return rc;
}

int schema_relate(const struct schema_reading *r)
{
	static column_step *const steps[] = {find_parent, inherit, check_types,
					     constrain,	  guess,   read_generator};
	int rc = 0;

	for (size_t i = 0; i < sizeof steps / sizeof steps[0] && !rc; i++)
		rc = each_column(r, steps[i]);
	if (!rc)
		rc = schema_rank_tables(r);
	if (!rc)
		rc = schema_plan(r);
	if (!rc)
		rc = each_column(r, complete_generator);
	for (uint32_t i = 0; i < r->schema->tables_n && r->schema->plausible && !rc; i++)
		schema_order_times(&r->schema->tables[i]);
	return rc;
}
