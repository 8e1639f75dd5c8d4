#include "console/testing/load/datagen/maker.h"

#include "console/testing/load/datagen/geometry.h"
#include "console/testing/load/datagen/mix.h"
#include "console/testing/load/datagen/number.h"
#include "console/testing/load/datagen/schema_reading.h"

#define ALIGNED 8 /* bytes reserved for aligning a list */

static size_t bytes_of(const struct maker *m, const struct generator *g)
{
	switch (g->kind) {
	case GENERATOR_PATTERN:
		return pattern_most(g->pattern, ROWS_MAX) + PATTERN_SLACK;
	case GENERATOR_BYTES:
		return g->most + 8;
	case GENERATOR_SAMPLE:
		return ALIGNED + g->most * sizeof(struct cell);
	case GENERATOR_REPEAT:
		return ALIGNED + g->most * (sizeof(struct cell) + bytes_of(m, g->element));
	case GENERATOR_GEOMETRY:
		return GEOMETRY_BYTES_MAX;
	case GENERATOR_REFERENCE:
		/* A value such as "users:17" needs space for the key both as a value and as text. A
		 * key is never a DATA_THING itself, so the size doubles only once. */
		return m->column->type.kind != DATA_THING
			       ? m->target->bytes
			       : m->target->bytes * 2 + SCHEMA_NAME_MAX + NUMBER_TEXT_MAX;
	default:
		return NUMBER_TEXT_MAX; /* of a duration, a UUID or a ULID; others take nothing */
	}
}

static int refuse_few(const struct maker *m, uint64_t has, struct err *e)
{
	return err_set(
		e, ERR_INVALID,
		"%s.%s is unique, but its generator has only %llu values for %llu rows; widen "
		"it or ask for fewer rows",
		m->table->name, m->column->name, (unsigned long long)has,
		(unsigned long long)m->count);
}

/* Rejects a unique pattern that may exceed the column's length: truncation could cut off the part
 * that identifies the row. */
static int check_length(const struct maker *m, const struct generator *g, struct err *e)
{
	size_t most = pattern_most(g->pattern, m->count);

	if (!m->column->unique || !m->may_be_long || most <= m->column->type.length)
		return 0;
	return err_set(
		e, ERR_INVALID,
		"%s.%s is unique and may have %zu characters in %llu rows, but its type holds "
		"%u; make it longer or the pattern shorter",
		m->table->name, m->column->name, most, (unsigned long long)m->count,
		m->column->type.length);
}

static int check_sequence(const struct maker *m, const struct generator *g, struct err *e)
{
	int64_t least, most;

	schema_bounds(&m->column->type, &least, &most);
	if (m->count - 1 <= (uint64_t)most - (uint64_t)g->first)
		return 0;
	return err_set(e, ERR_INVALID,
		       "%s.%s is a %s, whose maximum is %lld: too small for %llu rows; use big_int",
		       m->table->name, m->column->name, data_kind_name(m->column->type.kind),
		       (long long)most, (unsigned long long)m->count);
}

static int init_target(struct maker *m, const struct rows_options *o, struct pool *pool,
		       struct err *e)
{
	const struct data_table *t = &o->schema->tables[m->column->references];
	const struct generator *g = m->column->generator;

	m->target = pool_take(pool, sizeof *m->target);
	if (!m->target)
		return err_set(e, ERR_NOMEM, "out of memory");
	int rc = maker_init(m->target, o, t, &t->columns[m->column->referenced], pool, e);
	if (rc || m->picker)
		return rc;
	if (m->column->unique && m->count > m->target->count)
		return refuse_few(m, m->target->count, e);
	m->to_itself = t == m->table;
	permutation_init(&m->order, ~m->seed, m->target->count - 1);
	if (g->skew > 0)
		zipf_init(&m->zipf, m->target->count, g->skew);
	return 0;
}

int maker_init(struct maker *m, const struct rows_options *o, const struct data_table *t,
	       const struct data_column *c, struct pool *pool, struct err *e)
{
	const struct generator *g = c->generator;
	uint64_t last;
	int rc = 0;

	*m = (struct maker){.table = t, .column = c, .count = schema_rows(t, o->rows_n)};
	m->table_seed = mix_text(o->seed, t->name);
	m->seed = mix_text(m->table_seed, c->name);
	if (g->part && (rc = key_part_picker(&m->picker, g->part, o, t, pool, e)))
		return rc;
	if (g->part && g->part->role == KEY_COUNTER)
		m->count = m->picker->longest;
	if (g->kind == GENERATOR_REFERENCE)
		rc = init_target(m, o, pool, e);
	if (g->anchor && !(m->target = pool_take(pool, sizeof *m->target)))
		return err_set(e, ERR_NOMEM, "out of memory");
	if (g->anchor)
		rc = maker_init(m->target, o, t, g->anchor, pool, e);
	if (g->kind == GENERATOR_SEQUENCE)
		rc = check_sequence(m, g, e);
	if (g->kind == GENERATOR_PATTERN) {
		m->may_be_long = (c->type.kind == DATA_CHAR || c->type.kind == DATA_VAR_CHAR) &&
				 pattern_most(g->pattern, ROWS_MAX) > c->type.length;
		rc = check_length(m, g, e);
	}
	if (g->kind == GENERATOR_REPEAT)
		m->may_be_long = true;
	if (!rc && generator_last(g, &last)) {
		if (c->unique && m->count - 1 > last)
			return refuse_few(m, last + 1, e);
		permutation_init(&m->order, ~m->seed, last);
		if (g->skew > 0)
			zipf_init(&m->zipf, last + 1, g->skew);
	}
	m->bytes = rc ? 0 : bytes_of(m, g);
	return rc;
}
