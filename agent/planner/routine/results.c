#include "agent/planner/routine/results.h"

#include <string.h>

bool results_keep(struct results *to, uint32_t at, const struct my_type *type, struct value v)
{
	if (!to->n)
		to->all = ast_allocate(&to->memory, RESULTS_MAX * sizeof *to->all);
	if (!to->all || to->n == RESULTS_MAX)
		return false;
	if (v.type == VALUE_TEXT || v.type == VALUE_BLOB) {
		uint8_t *text = ast_allocate(&to->memory, v.s.n + 1);
		if (!text)
			return false;
		if (v.s.n)
			memcpy(text, v.s.p, v.s.n);
		v.s = slice_of(text, v.s.n);
	}
	to->all[to->n] = (struct returned){.at = at, .type = *type, .value = v};
	to->all[to->n].type.values = NULL; /* freed with the function */
	to->all[to->n++].type.values_n = 0;
	return true;
}

const struct returned *results_evaluated(const struct results *all)
{
	return all && all->n && all->all[0].at == RESULTS_EVALUATED ? all->all : NULL;
}
