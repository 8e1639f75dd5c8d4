/* The last step of reading a schema: what its columns have to do with each other, and then their
 * generators. */
#include "console/load/datagen/schema_reading.h"

#include "console/load/datagen/ids.h"

#include <string.h>
#include <strings.h>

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

static int refuse_table(const struct schema_reading *r, const struct draft *d)
{
	const char *names[SCHEMA_TABLES_MAX + 1];
	uint32_t i;

	for (i = 0; i < r->schema->tables_n; i++)
		names[i] = r->schema->tables[i].name;
	names[i] = NULL;
	const char *near = tree_nearest(d->references, names);
	return schema_refuse(r, tree_get(d->node, "references"), "there is no table '%.64s'%s%s",
			     d->references, near ? "; perhaps " : "", near ? near : "");
}

/* Keys may be references to other keys, but must end at one that is none. */
static int check_circle(const struct schema_reading *r, uint32_t table)
{
	const struct data_table *t = &r->schema->tables[table];

	for (uint32_t i = 0; i <= r->schema->tables_n; i++) {
		int next = t->columns[t->key].references;
		if (next < 0)
			return 0;
		t = &r->schema->tables[next];
	}
	t = &r->schema->tables[table];
	return schema_refuse(r, r->drafts[table][t->key].node,
			     "the key of '%s' is part of a reference cycle", t->name);
}

/* Finds the table that a column references, and takes over the type of its key. `depth` counts the
 * keys that are references themselves. */
static int relate(const struct schema_reading *r, uint32_t table, uint32_t column, uint32_t depth)
{
	struct data_column *c = &r->schema->tables[table].columns[column];
	struct draft *d = &r->drafts[table][column];

	if (!d->references || (c->references >= 0 && d->typed))
		return 0;
	c->references = schema_find_table(r->schema, d->references);
	if (c->references < 0)
		return refuse_table(r, d);
	const struct data_table *t = &r->schema->tables[c->references];
	const struct data_column *key = &t->columns[t->key];
	if (depth > r->schema->tables_n || key == c)
		return check_circle(r, table);
	if (d->generator)
		return schema_refuse(
			r, d->generator,
			"'references' already determines the values; remove the generator");
	int rc = relate(r, (uint32_t)c->references, t->key, depth + 1);
	if (rc)
		return rc;
	if (!d->typed) {
		c->type = key->type;
		d->typed = true;
	} else if (!holds(&c->type, &key->type)) {
		return schema_refuse(
			r, d->node,
			"'%s' is %s, but the key of '%s' is %s; omit the type to inherit it",
			c->name, data_kind_name(c->type.kind), t->name,
			data_kind_name(key->type.kind));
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
static void guess(const struct schema_reading *r, uint32_t table, uint32_t column)
{
	const struct data_table *t = &r->schema->tables[table];
	struct data_column *c = &t->columns[column];
	const struct draft *d = &r->drafts[table][column];

	if (column == t->key || d->references || d->generator)
		return;
	for (uint32_t i = 0; i < r->schema->tables_n && !c->unique; i++) {
		const struct data_table *other = &r->schema->tables[i];
		if (names_table(c->name, other->name) &&
		    holds(&c->type, &other->columns[other->key].type))
			c->references = (int)i;
	}
	if (c->type.kind == DATA_THING && c->references < 0)
		c->references = (int)table;
}

static int check_key(const struct schema_reading *r, const struct data_column *c,
		     const struct draft *d)
{
	enum cell_kind kind = cell_kind_of(c->type.kind);
	const struct tree *nulls = tree_get(d->node, "nulls");

	if (nulls && c->generator->nulls)
		return schema_refuse(r, nulls, "a primary key cannot be null");
	if (kind == CELL_JSON || kind == CELL_LIST || kind == CELL_BYTES || kind == CELL_REAL ||
	    kind == CELL_BOOL || c->type.kind == DATA_THING)
		return schema_refuse(r, d->node,
				     "'%s' is the primary key and cannot be %s; use an integer, a "
				     "uuid or a text",
				     c->name, data_kind_name(c->type.kind));
	return 0;
}

/* Checks what only together makes no sense. */
static int check(const struct schema_reading *r, const struct data_table *t,
		 const struct data_column *c, const struct draft *d)
{
	const struct generator *g = c->generator;
	bool key = c == &t->columns[t->key], skewed = g->skew > 0;
	const struct tree *at = d->generator ? d->generator : d->node;
	uint64_t last;

	if (skewed && c->unique)
		return schema_refuse(r, at, "'%s' is unique, so 'skew' does not apply; remove it",
				     c->name);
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

static int make_generator(const struct schema_reading *r, uint32_t table, uint32_t column)
{
	const struct data_table *t = &r->schema->tables[table];
	struct data_column *c = &t->columns[column];
	struct draft *d = &r->drafts[table][column];
	struct generator *g = c->generator;
	const struct tree *skew = tree_get(d->generator, "skew");
	int rc = 0;

	if (column == t->key) {
		c->nullable = false;
		c->unique = true;
		rc = check_key(r, c, d);
	}
	if (!rc && skew)
		rc = schema_real(r, skew, "'skew'", ZIPF_SKEW_MAX, &g->skew);
	if (rc)
		return rc;
	if (d->generator) {
		rc = schema_read_named_generator(r, c, d->generator, g);
	} else if (c->references >= 0) {
		g->kind = GENERATOR_REFERENCE;
	} else if (column == t->key && is_whole(c->type.kind)) {
		g->kind = GENERATOR_SEQUENCE;
		g->first = 1;
		g->step = 1;
	} else {
		rc = schema_default_generator(r, t, c, &c->type, &d->hint, g);
	}
	return rc ? rc : check(r, t, c, d);
}

int schema_relate(const struct schema_reading *r)
{
	int rc = 0;

	for (int step = 0; step < 3; step++) {
		for (uint32_t i = 0; i < r->schema->tables_n && !rc; i++) {
			if (step == 1)
				rc = check_circle(r, i);
			for (uint32_t k = 0; k < r->schema->tables[i].columns_n && !rc; k++) {
				if (step == 0)
					rc = relate(r, i, k, 0);
				else if (step == 1)
					guess(r, i, k);
				else
					rc = make_generator(r, i, k);
			}
		}
	}
	return rc;
}
