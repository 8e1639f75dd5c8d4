#include "common/proto/effects.h"

#define EFFECTS_FOLLOW 2 /* in place of the next result's enum sql_result_kind */

void sql_effects_add(struct sql_effects *sum, const struct sql_effects *next)
{
	sum->first_id = sum->inserted ? sum->first_id : next->first_id;
	sum->last_id = next->inserted ? next->last_id : sum->last_id;
	sum->changed_id = next->changed ? next->changed_id : sum->changed_id;
	sum->generated_id = sum->generated_id ? sum->generated_id : next->generated_id;
	sum->given_id = next->has_given_id ? next->given_id : sum->given_id;
	sum->has_given_id |= next->has_given_id;
	sum->affected += next->affected;
	sum->inserted += next->inserted;
	sum->changed += next->changed;
	sum->deleted += next->deleted;
	sum->same += next->same;
}

bool sql_effects_are_empty(const struct sql_effects *x)
{
	return !(x->affected || x->inserted || x->changed || x->deleted || x->same ||
		 x->has_given_id || x->warnings_n);
}

void sql_effects_put(struct buf *results, const struct sql_effects *x)
{
	const int64_t numbers[] = {x->affected,	    x->inserted, x->changed, x->deleted,
				   x->same,	    x->first_id, x->last_id, x->changed_id,
				   x->generated_id, x->given_id};

	wire_u8(results, EFFECTS_FOLLOW);
	for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
		wire_svarint(results, numbers[i]);
	wire_u8(results, x->has_given_id);
	wire_varint(results, x->warnings_n);
	wire_bytes(results, x->warnings);
}

bool sql_effects_get(struct rd *results, struct sql_effects *ret_effects)
{
	struct sql_effects *x = ret_effects;
	int64_t *const numbers[] = {&x->affected,     &x->inserted, &x->changed, &x->deleted,
				    &x->same,	      &x->first_id, &x->last_id, &x->changed_id,
				    &x->generated_id, &x->given_id};

	if (!rd_ok(results) || !rd_left(results) || *results->p != EFFECTS_FOLLOW)
		return false;
	rd_u8(results);
	for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
		*numbers[i] = rd_svarint(results);
	x->has_given_id = rd_u8(results) != 0;
	x->warnings_n = (uint32_t)rd_varint(results);
	x->warnings = rd_bytes(results);
	return true;
}
