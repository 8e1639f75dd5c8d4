#include "console/testing/load/datagen/maker.h"

#include "console/testing/load/datagen/ids.h"
#include "console/testing/load/datagen/mix.h"
#include "console/testing/load/datagen/number.h"

#include <string.h>

struct candidate {
	const struct maker *m;
	struct room room;
	const struct cell *value;
	uint64_t row;
};

/* Whether a row really has the value. */
static bool has(void *ctx, uint64_t row)
{
	struct candidate *c = ctx;
	struct room room = c->room;
	struct cell made;

	if (row >= c->m->count)
		return false;
	maker_make_nth(c->m, &room, row, &made);
	c->row = row;
	return cell_equal(&c->m->column->type, &made, c->value);
}

static bool find_number(const struct generator *g, const struct cell *value, uint64_t *ret_steps)
{
	int64_t number = value->i;
	struct slice s = value->s;

	if (value->kind == CELL_TEXT) { /* a duration */
		if (s.n < 4 || memcmp(s.p, "PT", 2) != 0 || s.p[s.n - 1] != 'S' ||
		    !number_read(slice_of(s.p + 2, s.n - 3), 0, &number, NULL))
			return false;
	}
	if (number < g->first)
		return false;
	*ret_steps = ((uint64_t)number - (uint64_t)g->first) / g->step;
	return true;
}

static bool find_choice(const struct maker *m, const struct cell *value, uint64_t *ret_place)
{
	const struct generator *g = m->column->generator;

	for (uint32_t i = 0; i < g->values_n; i++) {
		if (cell_equal(&m->column->type, &g->values[i], value)) {
			*ret_place = i;
			return true;
		}
	}
	return false;
}

/* Finds the index of a value among all values that the column's generator can make. */
static bool find_place(const struct maker *m, const struct room *room, const struct cell *value,
		       uint64_t *ret_place)
{
	const struct generator *g = m->column->generator;

	if (g->kind == GENERATOR_REFERENCE)
		return maker_find(m->target, room, value, ret_place);
	if (g->kind == GENERATOR_CHOICE)
		return find_choice(m, value, ret_place);
	return find_number(g, value, ret_place);
}

static bool find_candidate(const struct maker *m, struct candidate *c, const struct cell *value,
			   uint64_t *ret_row)
{
	const struct generator *g = m->column->generator;
	uint64_t row;

	switch (g->kind) {
	case GENERATOR_SEQUENCE:
		if (!find_number(g, value, &row))
			return false;
		break;
	case GENERATOR_CLOCK:
		if (value->i < CLOCK_FIRST_US)
			return false;
		row = (uint64_t)(value->i - CLOCK_FIRST_US) / CLOCK_STEP_US;
		break;
	case GENERATOR_UUID:
		row = uuid_row(m->seed, value->s.p);
		break;
	case GENERATOR_BYTES:
		row = 0;
		for (size_t k = 0; k < 8 && k < value->s.n; k++)
			row |= (uint64_t)value->s.p[k] << 8 * k;
		row = mix_find(m->seed, row);
		break;
	case GENERATOR_ULID:
		if (!ulid_row(value->s, &row))
			return false;
		break;
	case GENERATOR_PATTERN:
		if (!pattern_find(g->pattern, value->s, m->seed, has, c))
			return false;
		*ret_row = c->row;
		return true;
	default:
		if (!find_place(m, &c->room, value, &row) || row > m->order.last)
			return false;
		row = permutation_find(&m->order, row);
	}
	if (!has(c, row))
		return false;
	*ret_row = row;
	return true;
}

bool maker_find(const struct maker *m, const struct room *room, const struct cell *value,
		uint64_t *ret_row)
{
	struct cell key = *value;
	struct candidate c = {m, *room, &key, 0};

	if (key.kind != cell_kind_of(m->column->type.kind))
		return false;
	/* Databases fill a CHAR with spaces. */
	while (m->column->type.kind == DATA_CHAR && key.s.n && key.s.p[key.s.n - 1] == ' ')
		key.s.n--;
	if (m->picker && m->picker->part->role == KEY_DIGIT)
		return find_place(m, room, &key, ret_row);
	return find_candidate(m, &c, &key, ret_row);
}
