/* Decides how the rows of a table keep its primary key and unique indexes unique (key_part.h). */
#include "console/testing/load/datagen/schema_reading.h"

#define SHORT_TEXT 10	/* characters; too few to number all rows of a table */
#define GROUPS 100	/* values of an integer that stands before the counter of a key */
#define ROOMY_LENGTH 16 /* characters or bytes that suffice for a unique value */

struct planning {
	const struct schema_reading *r;
	struct data_table *t;
	const struct column_draft *drafts;
	const struct data_columns *key; /* that is being planned */
	struct key_part *last;		/* its last digit so far */
};

static bool is_text(const struct data_type *type)
{
	return type->kind == DATA_CHAR || type->kind == DATA_VAR_CHAR || type->kind == DATA_TEXT;
}

static bool is_open(const struct planning *p, uint32_t column)
{
	const struct data_column *c = &p->t->columns[column];

	return !p->drafts[column].generator && c->references < 0 && !c->generator->part;
}

/* --- tables without a primary key --- */

static bool has_no_nulls(const struct data_table *t, const struct data_columns *columns)
{
	for (uint32_t i = 0; i < columns->n; i++) {
		const struct generator *g = t->columns[columns->at[i]].generator;
		if (g->nulls || g->kind == GENERATOR_NULL)
			return false;
	}
	return true;
}

static bool has_many_values(const struct data_type *type)
{
	enum data_kind k = type->kind;

	return k == DATA_INT || k == DATA_BIG_INT || k == DATA_UUID || k == DATA_ULID ||
	       k == DATA_DATE_TIME || k == DATA_TIMESTAMP_TZ || k == DATA_TEXT ||
	       (is_text(type) && type->length >= ROOMY_LENGTH);
}

/* Chooses the columns that identify a row in place of a primary key. */
static int choose_key(const struct planning *p)
{
	struct data_table *t = p->t;
	struct data_columns all = {0};
	int best = 0;

	for (uint32_t i = 0; i < t->indexes_n; i++) {
		if (t->indexes[i].unique && has_no_nulls(t, &t->indexes[i].columns)) {
			t->primary = t->indexes[i].columns;
			return 0;
		}
	}
	for (uint32_t i = 0; i < t->columns_n; i++) {
		const struct data_column *c = &t->columns[i];
		const struct data_columns one = {1, {i}};
		if (!has_no_nulls(t, &one) || !schema_can_be_key(&c->type))
			continue;
		if (all.n < SCHEMA_KEY_MAX)
			all.at[all.n++] = i;
		/* Prefer a unique column, then a time, whose values suffer least from being made
		 * unique. */
		int fit = c->unique					 ? 3
			  : !is_open(p, i) || !has_many_values(&c->type) ? 0
			  : cell_kind_of(c->type.kind) == CELL_TIME	 ? 2
									 : 1;
		if (fit > best)
			best = fit, t->primary = one;
	}
	if (!best)
		t->primary = all;
	return all.n ? 0
		     : schema_refuse(p->r, &(struct data_tree){.line = t->line},
				     "'%s' has no primary key and no column by which its rows can "
				     "be told apart; add an integer, text or time without 'nulls'",
				     t->name);
}

/* --- digits --- */

static bool follows(const struct key_part *last, const struct key_part *part)
{
	while (last && last != part)
		last = last->after;
	return last == part;
}

/* Digits that another key has placed serve this one too. */
static struct key_part *longest_chain(const struct planning *p)
{
	struct key_part *best = NULL;
	unsigned most = 0;

	for (struct key_part *part = p->t->parts; part; part = part->next) {
		unsigned n = 0;
		for (const struct key_part *d = part; d; d = d->after)
			n++;
		if (part->role == KEY_DIGIT && n > most && key_part_within(part, p->key))
			best = part, most = n;
	}
	return best;
}

static void place(struct planning *p, struct key_part *part, enum key_role role)
{
	part->role = role;
	part->after = p->last;
	p->last = part;
}

static void place_link(struct planning *p, struct key_part *link)
{
	if (link->role != KEY_RANDOM || link->parent == p->t ||
	    !schema_columns_within(&link->columns, p->key))
		return;
	if (link->scope)
		place_link(p, link->scope);
	if (follows(p->last, link->scope))
		place(p, link, KEY_DIGIT);
}

static int place_column(struct planning *p, uint32_t column, enum key_role role)
{
	struct data_column *c = &p->t->columns[column];
	struct key_part part = {.columns = {1, {column}}};

	if (c->references >= 0) {
		part.parent = &p->r->schema->tables[c->references];
		part.referenced = (struct data_columns){1, {c->referenced}};
	}
	c->generator->part = schema_add_part(p->r, p->t, part);
	if (!c->generator->part)
		return schema_no_memory(p->r);
	place(p, c->generator->part, role);
	return 0;
}

/* Whether a column has a known number of distinct values. Times and decimals cannot precede a
 * counter: they have so many values that the counter would never advance. */
static bool can_be_digit(const struct planning *p, uint32_t column, bool before_counter)
{
	const struct data_column *c = &p->t->columns[column];
	enum cell_kind kind = cell_kind_of(c->type.kind);
	uint64_t last;

	if (!schema_can_be_key(&c->type))
		return false;
	if (c->references >= 0)
		return &p->r->schema->tables[c->references] != p->t;
	if (p->drafts[column].generator)
		return generator_last(c->generator, &last) &&
		       generator_can_be_unique(c->generator, &c->type);
	return kind == CELL_INT || kind == CELL_BOOL || c->type.kind == DATA_ENUM ||
	       (!before_counter && (kind == CELL_TIME || kind == CELL_DECIMAL));
}

static int place_digit(struct planning *p, uint32_t column, bool before_counter)
{
	struct data_column *c = &p->t->columns[column];
	struct generator *g = c->generator;

	if (g->part)
		place_link(p, g->part);
	if (g->part || !can_be_digit(p, column, before_counter))
		return 0;
	if (is_open(p, column) && cell_kind_of(c->type.kind) == CELL_INT) {
		g->kind = GENERATOR_RANGE;
		g->first = 1;
		g->step = 1;
		g->last = GROUPS - 1;
	}
	return place_column(p, column, KEY_DIGIT);
}

/* --- keys --- */

/* Whether a column can have any number of different values. */
static bool can_count(const struct planning *p, uint32_t column)
{
	const struct data_column *c = &p->t->columns[column];
	enum cell_kind kind = cell_kind_of(c->type.kind);
	uint64_t last;

	if (is_open(p, column))
		return kind == CELL_INT || kind == CELL_UUID || kind == CELL_BYTES ||
		       c->type.kind == DATA_ULID || is_text(&c->type);
	return p->drafts[column].generator && !c->generator->part &&
	       !generator_last(c->generator, &last) &&
	       generator_can_be_unique(c->generator, &c->type);
}

/* Makes a column the last part of a key. Integers and short strings count from the start in each
 * run (key_part.h); other values are unique in the whole table. */
static int place_counter(struct planning *p, uint32_t column)
{
	struct data_column *c = &p->t->columns[column];
	bool is_int = cell_kind_of(c->type.kind) == CELL_INT, open = is_open(p, column);

	if (open && is_int) {
		c->generator->kind = GENERATOR_SEQUENCE;
		c->generator->first = 1;
		c->generator->step = 1;
	}
	c->unique = true;
	if (!p->last || !(is_int || (open && c->type.length && c->type.length < SHORT_TEXT)))
		return 0;
	int rc = place_column(p, column, KEY_COUNTER);
	p->last->ends_key = true;
	return rc;
}

static bool is_unique(const struct data_table *t, const struct data_columns *key)
{
	for (uint32_t i = 0; i < key->n; i++) {
		const struct data_column *c = &t->columns[key->at[i]];
		if (c->unique && !c->generator->part)
			return true;
	}
	return key_part_ending(t, key);
}

static bool is_referenced(const struct planning *p)
{
	const struct data_schema *s = p->r->schema;

	for (const struct data_table *t = s->tables; t < s->tables + s->tables_n; t++) {
		for (uint32_t i = 0; i < t->foreigns_n; i++) {
			if (t->foreigns[i].parent == p->t &&
			    schema_columns_within(p->key, &t->foreigns[i].referenced))
				return true;
		}
	}
	return false;
}

/* Last resort for a key that no lookup uses: makes its self-reference point to the row itself. */
static bool refer_to_own_row(const struct planning *p)
{
	if (schema_columns_within(p->key, &p->t->primary) || is_referenced(p))
		return false;
	for (struct key_part *link = p->t->parts; link; link = link->next) {
		if (link->parent == p->t && schema_columns_within(&link->columns, p->key)) {
			link->role = KEY_OWN_ROW;
			return true;
		}
	}
	return false;
}

static int plan_key(struct planning *p, const struct data_columns *key, unsigned line)
{
	char names[SCHEMA_NAMES_MAX];
	uint32_t counter = key->n;
	int rc = 0;

	if (is_unique(p->t, key))
		return 0;
	p->key = key;
	p->last = longest_chain(p);
	for (uint32_t i = 0; i < key->n; i++)
		counter = can_count(p, key->at[i]) ? i : counter;
	for (uint32_t i = 0; i < counter && !rc; i++)
		rc = place_digit(p, key->at[i], counter < key->n);
	if (rc || counter < key->n)
		return rc ? rc : place_counter(p, key->at[counter]);
	if (refer_to_own_row(p))
		return 0;
	if (p->last) {
		p->last->ends_key = true;
		return 0;
	}
	return schema_refuse(
		p->r, &(struct data_tree){.line = line},
		"%s (%s) must be unique, but none of these columns can be generated "
		"without repeats, or other keys use them all; remove the index, or give "
		"one of its columns a generator such as sequential",
		p->t->name, schema_columns_text(p->t, key, names));
}

/* Children that share columns between their foreign keys need a link as the first digit. */
static void offer_scope(struct planning *p, const struct data_columns *key)
{
	p->key = key;
	p->last = longest_chain(p);
	for (uint32_t i = 0; i < key->n && key->n > 1 && !p->last; i++) {
		struct key_part *link = p->t->columns[key->at[i]].generator->part;
		if (link && !link->scope && !(link->skew > 0) && is_referenced(p))
			place_link(p, link);
	}
}

static int plan_keys(struct planning *p)
{
	struct data_table *t = p->t;
	int rc = 0;

	if (t->primary.n == 1)
		t->columns[t->key].unique = true;
	for (uint32_t i = 0; i < t->columns_n && !rc; i++) {
		if (t->columns[i].unique && t->columns[i].generator->part)
			rc = plan_key(p, &(struct data_columns){1, {i}}, t->columns[i].line);
	}
	/* Narrow keys first: they satisfy those that contain them. */
	for (uint32_t n = 1; n <= SCHEMA_KEY_MAX; n++) {
		if (!rc && t->primary.n == n)
			rc = plan_key(p, &t->primary, t->line);
		for (const struct data_index *x = t->indexes; x < t->indexes + t->indexes_n; x++) {
			if (!rc && x->unique && x->columns.n == n)
				rc = plan_key(p, &x->columns, x->line);
		}
	}
	offer_scope(p, &t->primary);
	for (const struct data_index *x = t->indexes; x < t->indexes + t->indexes_n; x++) {
		if (x->unique)
			offer_scope(p, &x->columns);
	}
	return rc;
}

/* Restricts a self-reference such as (shop, parent) -> (shop, id) to the run of the digit that
 * determines the shop. Without such a digit each row refers to itself, since no other row is known
 * to have the same shop. */
static void confine(const struct planning *p, struct key_part *link)
{
	for (uint32_t i = 0; i < link->columns.n && link->role == KEY_RANDOM; i++) {
		const struct data_column *c = &p->t->columns[link->columns.at[i]];
		struct key_part *digit = c->generator->part;
		if (link->columns.at[i] != link->referenced.at[i])
			continue;
		if (!digit || digit->role != KEY_DIGIT ||
		    !(follows(digit, link->scope) || follows(link->scope, digit)))
			link->role = KEY_OWN_ROW;
		else if (follows(digit, link->scope))
			link->scope = digit;
	}
}

/* --- what updates leave alone --- */

static void fix_columns(struct data_table *t, const struct data_columns *columns)
{
	for (uint32_t i = 0; i < columns->n; i++) {
		struct data_column *c = &t->columns[columns->at[i]];
		struct key_part *part = c->generator->part;
		c->fixed = true;
		if (part && !part->fixed) {
			part->fixed = true;
			fix_columns(t, &part->columns);
		}
	}
}

static int plan_table(const struct schema_reading *r, struct data_table *t)
{
	struct planning p = {.r = r, .t = t, .drafts = r->drafts[t - r->schema->tables]};
	int rc = schema_link(r, t);

	if (!rc && t->keyless)
		rc = choose_key(&p);
	t->key = t->primary.at[0];
	if (!rc)
		rc = plan_keys(&p);
	for (struct key_part *link = t->parts; link && !rc; link = link->next) {
		if (link->parent == t)
			confine(&p, link);
	}
	fix_columns(t, &t->primary);
	for (uint32_t i = 0; i < t->indexes_n; i++) {
		if (t->indexes[i].unique)
			fix_columns(t, &t->indexes[i].columns);
	}
	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (t->columns[i].unique)
			fix_columns(t, &(struct data_columns){1, {i}});
	}
	return rc;
}

int schema_plan(const struct schema_reading *r)
{
	struct data_table *by_rank[SCHEMA_TABLES_MAX];
	int rc = 0;

	for (uint32_t i = 0; i < r->schema->tables_n; i++)
		by_rank[r->schema->tables[i].rank - 1] = &r->schema->tables[i];
	for (uint32_t i = 0; i < r->schema->tables_n && !rc; i++)
		rc = plan_table(r, by_rank[i]);
	return rc;
}
