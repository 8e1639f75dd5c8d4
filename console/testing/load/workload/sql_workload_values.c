#include "console/testing/load/workload/sql_workload_state.h"

#include "console/testing/load/datagen/mix.h"
#include "console/testing/load/drivers/postgresql/postgresql_text.h"
#include "console/testing/load/workload/sql_generator.h"

#include <assert.h>
#include <stdckdint.h>
#include <stdlib.h>

#define SCRAMBLED_ITEMS UINT64_C(10000000000) /* as in YCSB, whatever the number of rows */
#define KEY_MAX (INT64_C(1) << 62)	      /* leaves enough space for counting on */
/* timestamp_now adds a day for each version of a row, and MySQL's TIMESTAMP ends in 2038. */
#define VERSIONS 3000

/* --- callers --- */

static int open_table(struct sql_caller *c, uint32_t table, struct err *e)
{
	return c->tables[table] ? 0 : rows_new(&c->tables[table], &c->options.rows, table, e);
}

static int init_maker(struct sql_caller *c, uint32_t variable, struct err *e)
{
	const struct sql_variable *v = &c->w->variables[variable];
	struct sql_maker *g = &c->makers[variable];
	uint64_t seed = c->options.rows.seed;

	if (v->kind == VARIABLE_GENERATED)
		return rows_new(
			&g->rows,
			&(struct rows_options){.schema = v->own, .seed = seed, .rows_n = ROWS_MAX},
			0, e);
	if (v->kind != VARIABLE_ROW && v->kind != VARIABLE_NEW_ROW && v->kind != VARIABLE_LIKE)
		return 0;
	int rc = open_table(c, v->table, e);
	if (rc)
		return rc;
	g->rows = c->tables[v->table];
	if (v->skew > 0)
		zipf_init(&g->zipf,
			  v->distribution == DISTRIBUTION_SCRAMBLED_ZIPF ? SCRAMBLED_ITEMS
									 : rows_count(g->rows),
			  v->skew);
	/* The same rows of a table are frequent for all parameters and callers. */
	permutation_init(&g->order, mix_text(seed, rows_table(g->rows)->name),
			 rows_count(g->rows) - 1);
	g->counter = SQL_NONE;
	for (uint32_t i = 0; i < c->w->counters_n; i++) {
		if (c->w->counters[i].table == v->table)
			g->counter = i;
	}
	return 0;
}

static int init_position(struct sql_caller *c, uint32_t counter, struct err *e)
{
	const struct sql_counter *k = &c->w->counters[counter];
	struct rows_options o = c->options.rows;

	if (!k->maximum)
		o.seed = c->w->random_seed;
	return k->table == SQL_NONE ? 0 : rows_new(&c->positions[counter].rows, &o, k->table, e);
}

int sql_caller_new(struct sql_caller **ret_caller, const struct sql_workload *w,
		   const struct sql_caller_options *o, struct err *e)
{
	struct sql_caller *c = calloc(1, sizeof *c);
	int rc = 0;

	assert(o->caller < o->callers);
	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for a connection's parameters");
	c->w = w;
	c->options = *o;
	c->choices.state = mix_at(mix_text(o->rows.seed, "workload"), o->caller);
	c->slots = calloc(w->variables_n + 1, sizeof *c->slots);
	c->makers = calloc(w->variables_n + 1, sizeof *c->makers);
	c->tables = calloc(w->schema->tables_n + 1, sizeof *c->tables);
	if (!c->slots || !c->makers || !c->tables)
		rc = err_set(e, ERR_NOMEM, "no memory for a connection's parameters");
	for (uint32_t i = 0; i < w->variables_n && !rc; i++) {
		buf_init(&c->slots[i].text, SQL_SLOT_BYTES_MAX);
		rc = init_maker(c, i, e);
		if (rc && e)
			err_wrap(e, "%s:%u", w->path, w->variables[i].line);
	}
	for (uint32_t i = 0; i < w->counters_n && !rc; i++)
		rc = init_position(c, i, e);
	if (rc) {
		sql_caller_free(c);
		return rc;
	}
	*ret_caller = c;
	return 0;
}

void sql_caller_free(struct sql_caller *c)
{
	if (!c)
		return;
	for (uint32_t i = 0; c->slots && c->makers && i < c->w->variables_n; i++) {
		buf_done(&c->slots[i].text);
		if (c->w->variables[i].kind == VARIABLE_GENERATED)
			rows_free(c->makers[i].rows);
	}
	for (uint32_t i = 0; c->tables && i < c->w->schema->tables_n; i++)
		rows_free(c->tables[i]);
	for (uint32_t i = 0; i < c->w->counters_n; i++)
		rows_free(c->positions[i].rows);
	free(c->slots);
	free(c->makers);
	free(c->tables);
	free(c);
}

/* --- new keys --- */

int sql_caller_start_counter(struct sql_caller *c, uint32_t counter, struct err *e)
{
	const struct sql_counter *k = &c->w->counters[counter];
	struct sql_position *p = &c->positions[counter];
	uint64_t start = c->w->random_row, callers = c->options.callers;

	if (k->maximum) {
		/* Over HTTP a BIGINT is a string. */
		sql_slot_try_integer(&c->slots[k->maximum->first_output]);
		const struct value *v = &c->slots[k->maximum->first_output].value;
		int64_t last = v->type == VALUE_INT && v->i > 0 ? v->i : 0;
		if (v->type > VALUE_INT || last > KEY_MAX || k->first_key > KEY_MAX)
			return err_set(e, ERR_INVALID,
				       "new keys for %s.%s need integers below 2^62 there",
				       k->table_name, k->column_name);
		/* Rows of the schema keep their keys even if they are missing at the moment. */
		if (p->rows && last < k->first_key + (int64_t)rows_count(p->rows))
			last = k->first_key + (int64_t)rows_count(p->rows) - 1;
		start = (uint64_t)last + 1;
	}
	p->next = start + (c->options.caller + callers - start % callers) % callers;
	return 0;
}

static uint64_t take_number(struct sql_caller *c, uint32_t counter)
{
	struct sql_position *p = &c->positions[counter];

	return p->next + p->taken++ * c->options.callers;
}

/* --- values --- */

static int set_cell(struct sql_caller *c, uint32_t variable, struct rows *rows, uint64_t row,
		    uint32_t version, uint32_t column, struct err *e)
{
	const struct data_type *type = &rows_table(rows)->columns[column].type;
	const struct cell *cell = rows_cell(rows, row, version, column);
	struct sql_slot *s = &c->slots[variable];

	switch (cell->kind) {
	case CELL_NULL:
		return sql_slot_set(s, value_null(), e);
	case CELL_BOOL:
	case CELL_INT:
		return sql_slot_set(s, value_int(cell->i), e);
	case CELL_REAL:
		return sql_slot_set(s, value_real(cell->r), e);
	case CELL_BYTES:
		return sql_slot_set(s, value_blob(cell->s), e);
	default:
		buf_clear(&s->text);
		if (c->w->dialect == SQL_OF_POSTGRESQL)
			postgresql_put(&s->text, type, cell);
		else
			cell_sql(&s->text, type, cell);
		int rc = sql_slot_use_text(s, VALUE_TEXT, e);
		s->decimal = cell->kind == CELL_DECIMAL;
		return rc;
	}
}

/* A new row has unique values of its own. Its other values are a later version of those of a filled
 * row, so that they have the same distribution and reference only filled rows. */
static int set_new_fields(struct sql_caller *c, uint32_t variable, uint64_t number, struct err *e)
{
	const struct sql_variable *variables = c->w->variables;
	const struct sql_maker *g = &c->makers[variable];
	const struct sql_counter *k = &c->w->counters[g->counter];
	const struct data_table *t = rows_table(g->rows);
	uint64_t row = (number - (uint64_t)k->first_key) % ROWS_MAX, count = rows_count(g->rows);
	int rc = 0;

	for (uint32_t f = variables[variable].next_field; f != SQL_NONE && !rc;
	     f = variables[f].next_field) {
		uint32_t column = variables[f].column;
		if (column == t->key && k->maximum)
			c->slots[f].value = value_int((int64_t)number);
		else if (t->columns[column].unique)
			rc = set_cell(c, f, c->positions[g->counter].rows, row, 0, column, e);
		else
			rc = set_cell(c, f, g->rows, row % count,
				      (uint32_t)(row / count % VERSIONS), column, e);
	}
	return rc;
}

static int generate_row(struct sql_caller *c, uint32_t variable, struct err *e)
{
	const struct sql_variable *variables = c->w->variables, *v = &variables[variable];
	const struct sql_maker *g = &c->makers[variable];
	uint64_t random = prng_next(&c->random), count = rows_count(g->rows);
	uint64_t row = v->skew > 0 ? zipf_at(&g->zipf, random) - 1 : mix_below(random, count);
	int rc = 0;

	if (v->distribution == DISTRIBUTION_ZIPF)
		row = permutation_at(&g->order, row);
	if (v->distribution == DISTRIBUTION_SCRAMBLED_ZIPF && v->skew > 0)
		row = mix_below(mix_at(c->options.rows.seed, row), count);
	/* Rank this caller's own inserts first, newest first, and then the filled rows. Other
	 * callers' inserts are not certain to exist. */
	if (v->distribution == DISTRIBUTION_LATEST) {
		const struct sql_position *p =
			g->counter == SQL_NONE ? NULL : &c->positions[g->counter];
		if (p && row < p->committed)
			return set_new_fields(c, variable, p->next - (row + 1) * c->options.callers,
					      e);
		row = count - 1 - (row - (p ? p->committed : 0));
	}
	for (uint32_t f = v->next_field; f != SQL_NONE && !rc; f = variables[f].next_field)
		rc = set_cell(c, f, g->rows, row, 0, variables[f].column, e);
	return rc;
}

static int add_up(struct sql_caller *c, uint32_t variable, struct err *e)
{
	const struct sql_variable *v = &c->w->variables[variable];
	int64_t sum = v->constant;

	for (uint32_t i = 0; i < v->terms_n; i++) {
		const struct value *term = &c->slots[v->terms[i]].value;
		if (term->type != VALUE_INT || ckd_add(&sum, sum, term->i))
			return err_set(e, ERR_INVALID,
				       "'sum' adds 64-bit integers, and cannot add '%s'",
				       c->w->variables[v->terms[i]].name);
	}
	c->slots[variable].value = value_int(sum);
	return 0;
}

static int generate(struct sql_caller *c, uint32_t variable, struct err *e)
{
	const struct sql_variable *v = &c->w->variables[variable];
	struct rows *rows = c->makers[variable].rows;

	switch (v->kind) {
	case VARIABLE_ROW:
		return generate_row(c, variable, e);
	case VARIABLE_NEW_ROW:
		return set_new_fields(c, variable, take_number(c, v->counter), e);
	case VARIABLE_NEW_KEY:
		return sql_slot_set(&c->slots[variable],
				    value_int((int64_t)take_number(c, v->counter)), e);
	case VARIABLE_SUM:
		return add_up(c, variable, e);
	default:
		break;
	}
	uint64_t row = mix_below(prng_next(&c->random), rows_count(rows));
	if (v->kind == VARIABLE_GENERATED)
		return set_cell(c, variable, rows, row, 0, SQL_GENERATOR_COLUMN, e);
	return set_cell(c, variable, rows, row, prng_between(&c->random, 1, VERSIONS), v->column,
			e);
}

int sql_caller_generate(struct sql_caller *c, uint32_t variable, struct err *e)
{
	int rc = generate(c, variable, e);

	return rc && e ? err_wrap(e, "%s:%u", c->w->path, c->w->variables[variable].line) : rc;
}
