#include "console/testing/load/workload/sql_workload_state.h"

#include "console/testing/load/datagen/number.h"
#include "console/testing/load/workload/sql_generator.h"

#include <stdckdint.h>
#include <strings.h>

#define SKEW_DEFAULT 0.99
#define NEAREST_MAX 1000 /* names that are searched for a suggestion */

/* --- names --- */

static int add_variable(struct sql_reading *r, const struct data_tree *at, const char *name,
			struct sql_variable **ret_variable)
{
	if (r->w->variables_n == SQL_VARIABLES_MAX)
		return schema_refuse(&r->file, at, "a workload has at most %d parameters",
				     SQL_VARIABLES_MAX);
	*ret_variable = &r->w->variables[r->w->variables_n++];
	**ret_variable = (struct sql_variable){
		.kind = VARIABLE_RESULT, .name = name, .line = at->line, .next_field = SQL_NONE};
	return 0;
}

static uint32_t index_of(const struct sql_reading *r, const struct sql_variable *v)
{
	return (uint32_t)(v - r->w->variables);
}

static struct sql_variable *find_visible(struct sql_reading *r, struct slice name)
{
	for (uint32_t i = 0; i < r->visible_n; i++) {
		if (slice_eq(slice_str(r->w->variables[r->visible[i]].name), name))
			return &r->w->variables[r->visible[i]];
	}
	return NULL;
}

static int add_named(struct sql_reading *r, const struct data_tree *name,
		     struct sql_variable **ret_variable)
{
	if (name->kind != TREE_TEXT || !sql_template_is_name(name->text) ||
	    strlen(name->text) >= SCHEMA_NAME_MAX)
		return schema_refuse(
			&r->file, name,
			"the name of a parameter has up to %d letters, digits and underscores, "
			"and no colon",
			SCHEMA_NAME_MAX - 1);
	const struct sql_variable *other = find_visible(r, slice_str(name->text));
	if (other)
		return schema_refuse(&r->file, name, "'%s' is already defined in line %u",
				     name->text, other->line);
	return add_variable(r, name, name->text, ret_variable);
}

int sql_reading_declare(struct sql_reading *r, const struct data_tree *name, uint32_t *ret_variable)
{
	struct sql_variable *v;
	int rc = add_named(r, name, &v);

	if (rc == 0)
		*ret_variable = r->visible[r->visible_n++] = index_of(r, v);
	return rc;
}

/* "there is no WHAT 'NAME'", with the most similar of `names`, or else with `advice`. */
static int refuse_name(struct sql_reading *r, const struct data_tree *at, const char *what,
		       struct slice name, const char *const *names, const char *advice)
{
	const char *text = pool_copy(&r->w->pool, name.p, name.n < 64 ? name.n : 64);

	if (!text)
		return schema_no_memory(&r->file);
	const char *near = tree_nearest(text, names);
	return schema_refuse(&r->file, at, "there is no %s '%s'; %s%s", what, text,
			     near ? "perhaps " : advice, near ? near : "");
}

static int find_table(struct sql_reading *r, const struct data_tree *at, struct slice name,
		      uint32_t *ret_table)
{
	const struct data_schema *s = r->w->schema;
	const char *names[NEAREST_MAX + 1] = {0};

	for (uint32_t i = 0; i < s->tables_n && i < NEAREST_MAX; i++) {
		names[i] = s->tables[i].name;
		if (slice_eq(slice_str(names[i]), name)) {
			*ret_table = i;
			return 0;
		}
	}
	return refuse_name(r, at, "table", name, names,
			   s->tables_n
				   ? "add it to the schema"
				   : "this parameter needs --schema; without one, use int_range or "
				     "new_key for keys");
}

static int find_column(struct sql_reading *r, const struct data_tree *at, uint32_t table,
		       struct slice name, uint32_t *ret_column)
{
	const struct data_table *t = &r->w->schema->tables[table];
	const char *names[NEAREST_MAX + 1] = {0};

	for (uint32_t i = 0; i < t->columns_n && i < NEAREST_MAX; i++) {
		names[i] = t->columns[i].name;
		if (slice_eq(slice_str(names[i]), name)) {
			*ret_column = i;
			return 0;
		}
	}
	return refuse_name(r, at, "column", name, names, "add it to the table in the schema");
}

static bool is_integer_key(const struct data_table *t, uint32_t column)
{
	const struct data_column *c = &t->columns[column];

	return t->primary.n == 1 && column == t->key && cell_kind_of(c->type.kind) == CELL_INT &&
	       c->references < 0;
}

static bool is_unique_alone(const struct data_column *c)
{
	return c->unique && !c->generator->part;
}

/* Whether a unique index has the column, and is unique only by the combination of its columns. */
static bool is_in_combination(const struct data_table *t, uint32_t column)
{
	for (const struct data_index *x = t->indexes; x < t->indexes + t->indexes_n; x++) {
		bool combined = x->unique && schema_columns_find(&x->columns, column) >= 0;
		for (uint32_t i = 0; i < x->columns.n; i++)
			combined &= !is_unique_alone(&t->columns[x->columns.at[i]]);
		if (combined)
			return true;
	}
	return false;
}

/* Rows beyond those of the schema need values that no other row has. */
static int check_extensible(struct sql_reading *r, const struct data_tree *at,
			    const struct data_table *t, uint32_t column)
{
	const struct data_column *c = &t->columns[column];
	const struct generator *g = c->generator;
	bool has_length = c->type.kind == DATA_CHAR || c->type.kind == DATA_VAR_CHAR;

	if (is_in_combination(t, column) || (c->unique && g->part))
		return schema_refuse(
			&r->file, at,
			"%s.%s is part of a unique key that has no values for new rows; take it "
			"from another parameter, such as 'new_key'",
			t->name, c->name);
	if (!c->unique || is_integer_key(t, column) || g->kind == GENERATOR_SEQUENCE ||
	    g->kind == GENERATOR_UUID || g->kind == GENERATOR_ULID)
		return 0;
	if (g->kind != GENERATOR_PATTERN)
		return schema_refuse(
			&r->file, at,
			"%s.%s is unique, and its generator has no values for new rows; take it "
			"from 'new_key', or make it sequential, a UUID or a pattern",
			t->name, c->name);
	if (has_length && pattern_most(g->pattern, ROWS_MAX) > c->type.length)
		return schema_refuse(
			&r->file, at,
			"%s.%s is unique and needs a length of %zu for the values of new rows",
			t->name, c->name, pattern_most(g->pattern, ROWS_MAX));
	return 0;
}

static int resolve_field(struct sql_reading *r, const struct data_tree *at,
			 struct sql_variable *row, uint32_t column, uint32_t *ret_variable)
{
	const struct data_table *t = &r->w->schema->tables[row->table];
	struct sql_variable *field = NULL;
	int rc = 0;

	for (uint32_t i = row->next_field; i != SQL_NONE; i = r->w->variables[i].next_field) {
		if (r->w->variables[i].column == column) {
			*ret_variable = i;
			return 0;
		}
	}
	if (row->kind == VARIABLE_NEW_ROW ||
	    (row->distribution == DISTRIBUTION_LATEST && t->primary.n == 1))
		rc = check_extensible(r, at, t, column);
	if (!rc)
		rc = add_variable(r, at, row->name, &field);
	if (rc)
		return rc;
	field->kind = VARIABLE_FIELD;
	field->column = column;
	field->next_field = row->next_field;
	*ret_variable = row->next_field = index_of(r, field);
	return 0;
}

int sql_reading_resolve(struct sql_reading *r, const struct data_tree *at, struct slice name,
			uint32_t *ret_variable)
{
	const uint8_t *dot = memchr(name.p, '.', name.n);
	struct slice first = slice_of(name.p, dot ? (size_t)(dot - name.p) : name.n);
	struct sql_variable *v = find_visible(r, first);

	if (!v) {
		const char *names[NEAREST_MAX + 1] = {0};
		for (uint32_t i = 0; i < r->visible_n && i < NEAREST_MAX; i++)
			names[i] = r->w->variables[r->visible[i]].name;
		return refuse_name(
			r, at, "parameter", first, names,
			"define it in 'parameters' or in the 'into' of an earlier statement");
	}
	if (v->kind != VARIABLE_ROW && v->kind != VARIABLE_NEW_ROW) {
		*ret_variable = index_of(r, v);
		return dot ? schema_refuse(&r->file, at, "'%s' is not a row, so it has no columns",
					   v->name)
			   : 0;
	}
	const struct data_table *t = &r->w->schema->tables[v->table];
	uint32_t column = t->key;
	if (!dot && t->primary.n > 1)
		return schema_refuse(&r->file, at,
				     "the key of '%s' has several columns; name each, as in :%s.%s",
				     t->name, v->name, t->columns[column].name);
	int rc =
		dot ? find_column(r, at, v->table, slice_of(dot + 1, name.n - first.n - 1), &column)
		    : 0;
	return rc ? rc : resolve_field(r, at, v, column, ret_variable);
}

/* --- new keys --- */

static int add_maximum(struct sql_reading *r, const struct data_tree *at, struct sql_counter *k)
{
	struct sql_variable *result = NULL;
	struct sql_query *q;
	struct buf text;
	int rc = add_variable(r, at, k->column_name, &result);

	buf_init(&text, 1000);
	buf_put_text(&text, "SELECT MAX(");
	sql_put_name(&text, r->w->dialect, k->column_name);
	buf_put_text(&text, ") FROM ");
	sql_put_name(&text, r->w->dialect, k->table_name);
	if (!rc)
		rc = sql_reading_add_query(r, at, &text, &q);
	buf_done(&text);
	if (rc)
		return rc;
	q->first_output = index_of(r, result);
	q->outputs_n = 1;
	k->maximum = q;
	return 0;
}

/* All parameters that make new keys for a column share its counter. */
static int find_counter(struct sql_reading *r, const struct data_tree *at, const char *table,
			const char *column, struct sql_variable *v)
{
	struct sql_workload *w = r->w;

	for (v->counter = 0; v->counter < w->counters_n; v->counter++) {
		const struct sql_counter *k = &w->counters[v->counter];
		if (!strcasecmp(k->table_name, table) && !strcasecmp(k->column_name, column))
			return 0;
	}
	if (w->counters_n == SQL_COUNTERS_MAX)
		return schema_refuse(&r->file, at,
				     "a workload makes new keys for at most %d columns",
				     SQL_COUNTERS_MAX);
	struct sql_counter *k = &w->counters[w->counters_n++];
	*k = (struct sql_counter){.table_name = table, .column_name = column, .table = SQL_NONE};
	for (uint32_t i = 0; i < w->schema->tables_n; i++) {
		const struct data_table *t = &w->schema->tables[i];
		const struct data_column *key = &t->columns[t->key];
		if (t->primary.n > 1 || strcasecmp(t->name, table) || strcasecmp(key->name, column))
			continue;
		*k = (struct sql_counter){
			.table_name = t->name, .column_name = key->name, .table = i};
		if (!is_integer_key(t, t->key))
			return 0;
		k->first_key =
			key->generator->kind == GENERATOR_SEQUENCE ? key->generator->first : 0;
	}
	return add_maximum(r, at, k);
}

/* --- the kinds of parameters; `t` is the value of the key that names the kind --- */

static int read_table(struct sql_reading *r, const struct data_tree *t, struct sql_variable *v)
{
	const char *name;
	int rc = schema_text(&r->file, t, "the name of a table", &name);

	return rc ? rc : find_table(r, t, slice_str(name), &v->table);
}

static int read_row(struct sql_reading *r, const struct data_tree *map, const struct data_tree *t,
		    struct sql_variable *v)
{
	static const char *const words[DISTRIBUTIONS] = {"uniform", "zipf", "latest",
							 "scrambled_zipf"};
	const struct data_tree *distribution = tree_get(map, "distribution"),
			       *skew = tree_get(map, "skew");
	unsigned i = skew ? DISTRIBUTION_ZIPF : DISTRIBUTION_UNIFORM;
	int rc = read_table(r, t, v);

	if (rc)
		return rc;
	if (distribution) {
		i = 0;
		while (i < DISTRIBUTIONS &&
		       (distribution->kind != TREE_TEXT || strcmp(words[i], distribution->text)))
			i++;
	}
	if (i == DISTRIBUTIONS)
		return schema_refuse(
			&r->file, distribution,
			"'distribution' must be uniform, zipf, scrambled_zipf or latest");
	if (skew && i == DISTRIBUTION_UNIFORM)
		return schema_refuse(&r->file, skew, "a uniform distribution has no 'skew'");
	v->distribution = i;
	v->skew = i == DISTRIBUTION_UNIFORM ? 0 : SKEW_DEFAULT;
	return skew ? schema_real(&r->file, skew, "'skew'", ZIPF_SKEW_MAX, &v->skew) : 0;
}

static int read_new_row(struct sql_reading *r, const struct data_tree *map,
			const struct data_tree *t, struct sql_variable *v)
{
	int rc = read_table(r, t, v);

	if (rc)
		return rc;
	const struct data_table *table = &r->w->schema->tables[v->table];
	if (table->primary.n > 1)
		return schema_refuse(
			&r->file, map,
			"the key of '%s' has several columns; take one from 'new_key' and the "
			"others from a 'row'",
			table->name);
	return find_counter(r, t, table->name, table->columns[table->key].name, v);
}

static int split(struct sql_reading *r, const struct data_tree *t, const char **ret_table,
		 const char **ret_column)
{
	const char *dot = t->kind == TREE_TEXT ? strrchr(t->text, '.') : NULL;

	if (!dot || dot == t->text || !dot[1] || strlen(t->text) >= 2 * SCHEMA_NAME_MAX)
		return schema_refuse(&r->file, t,
				     "expected a table and a column, such as users.id");
	*ret_column = dot + 1;
	*ret_table = pool_copy(&r->w->pool, t->text, (size_t)(dot - t->text));
	return *ret_table ? 0 : schema_no_memory(&r->file);
}

static int read_like(struct sql_reading *r, const struct data_tree *map, const struct data_tree *t,
		     struct sql_variable *v)
{
	const char *table = NULL, *column = NULL;
	int rc = split(r, t, &table, &column);

	(void)map;
	if (!rc)
		rc = find_table(r, t, slice_str(table), &v->table);
	return rc ? rc : find_column(r, t, v->table, slice_str(column), &v->column);
}

static int read_new_key(struct sql_reading *r, const struct data_tree *map,
			const struct data_tree *t, struct sql_variable *v)
{
	const char *table = NULL, *column = NULL;
	int rc = split(r, t, &table, &column);

	if (!rc)
		rc = find_counter(r, t, table, column, v);
	if (!rc && !r->w->counters[v->counter].maximum)
		return schema_refuse(&r->file, map,
				     "'new_key' counts integers; for %s use 'new_row: %s'", t->text,
				     table);
	return rc;
}

static int read_sum(struct sql_reading *r, const struct data_tree *map, const struct data_tree *t,
		    struct sql_variable *v)
{
	bool valid = t->kind == TREE_LIST && t->n > 0 && t->n <= SQL_TERMS_MAX;
	int rc = 0, cut;
	int64_t number;

	for (uint32_t i = 0; valid && i < t->n && !rc; i++) {
		const struct data_tree *term = t->items[i];
		if (term->kind != TREE_TEXT)
			valid = false;
		else if (number_read(slice_str(term->text), 0, &number, &cut))
			valid = !cut && !ckd_add(&v->constant, v->constant, number);
		else
			rc = sql_reading_resolve(r, term, slice_str(term->text),
						 &v->terms[v->terms_n++]);
	}
	return valid ? rc
		     : schema_refuse(
			       &r->file, map,
			       "'sum' must list up to %d integers and parameters, such as [id, 99]",
			       SQL_TERMS_MAX);
}

static const struct {
	enum sql_variable_kind kind;
	const char *keys[4]; /* the first names the kind */
	int (*read)(struct sql_reading *r, const struct data_tree *map, const struct data_tree *t,
		    struct sql_variable *v);
} kinds[] = {
	{VARIABLE_ROW, {"row", "distribution", "skew"}, read_row},
	{VARIABLE_NEW_ROW, {"new_row"}, read_new_row},
	{VARIABLE_LIKE, {"like"}, read_like},
	{VARIABLE_NEW_KEY, {"new_key"}, read_new_key},
	{VARIABLE_SUM, {"sum"}, read_sum},
};

static int read_parameter(struct sql_reading *r, const struct data_tree *t, struct sql_variable *v)
{
	static const char *const known[] = {"row", "new_row", "like", "new_key",
					    "sum", "type",    NULL};

	for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
		const struct data_tree *value = tree_get(t, kinds[i].keys[0]);
		if (!value)
			continue;
		v->kind = kinds[i].kind;
		int rc = schema_check_keys(&r->file, t, kinds[i].keys, "this kind of parameter");
		return rc ? rc : kinds[i].read(r, t, value, v);
	}
	if (tree_get(t, "type") || tree_get(t, "data_type")) {
		v->kind = VARIABLE_GENERATED;
		return sql_generator_read(&v->own, &r->file, v->name, t);
	}
	if (t->kind == TREE_MAP && t->n)
		return schema_check_keys(&r->file, t, known, "a parameter");
	return schema_refuse(
		&r->file, t,
		"a parameter must be like {row: users}, {type: email} or {type: int_range, "
		"min: 1, max: 9}");
}

int sql_reading_parameters(struct sql_reading *r, const struct data_tree *map, struct sql_action *a)
{
	if (map->kind != TREE_MAP)
		return schema_refuse(&r->file, map,
				     "'parameters' must be a mapping: {id: {row: users}}");
	a->parameters = pool_take(&r->w->pool, (map->n + 1) * sizeof *a->parameters);
	if (!a->parameters)
		return schema_no_memory(&r->file);
	for (uint32_t i = 0; i < map->n; i++) {
		struct sql_variable *v;
		int rc = add_named(r, map->keys[i], &v);
		if (!rc)
			rc = read_parameter(r, map->items[i], v);
		if (rc)
			return rc;
		a->parameters[a->parameters_n++] = r->visible[r->visible_n++] = index_of(r, v);
	}
	return 0;
}
