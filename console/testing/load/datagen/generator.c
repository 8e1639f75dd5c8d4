#include "console/testing/load/datagen/generator.h"

bool generator_last(const struct generator *g, uint64_t *ret_last)
{
	if (g->kind == GENERATOR_RANGE)
		*ret_last = g->last;
	else if (g->kind == GENERATOR_CHOICE)
		*ret_last = g->values_n - 1;
	else
		return false;
	return true;
}

static bool repeats(const struct generator *g)
{
	for (uint32_t i = 0; i < g->values_n; i++) {
		for (uint32_t k = 0; k < i; k++) {
			/* Both are of one type, and were made by cell_parse. */
			const struct cell *a = &g->values[i], *b = &g->values[k];
			bool whole = a->kind < CELL_UUID;
			if (a->kind == CELL_LIST || (whole ? a->i == b->i : slice_eq(a->s, b->s)))
				return true;
		}
	}
	return false;
}

bool generator_can_be_unique(const struct generator *g, const struct data_type *type)
{
	switch (g->kind) {
	case GENERATOR_RANGE:
	case GENERATOR_SEQUENCE:
	case GENERATOR_UUID:
	case GENERATOR_ULID:
	case GENERATOR_REFERENCE:
		return true;
	case GENERATOR_BYTES:
		return g->least >= sizeof(uint64_t);
	case GENERATOR_CLOCK:
		return type->kind != DATA_DATE && type->kind != DATA_TIME &&
		       type->kind != DATA_TIME_TZ;
	case GENERATOR_CHOICE:
		return g->values_n > 1 && !repeats(g);
	case GENERATOR_PATTERN:
		return pattern_tells_row(g->pattern);
	default:
		return false;
	}
}
