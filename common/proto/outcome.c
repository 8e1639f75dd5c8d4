#include "common/proto/outcome.h"

bool outcome_is_cancelled(const struct sql_answer *a, uint64_t *ret_since)
{
	struct sql_result r;

	if (a->results_n != 3 || !sql_first_rows(a, &r) || r.columns_n != 2 || r.rows_n != 1 ||
	    !slice_eq(rd_bytes(&r.names), slice_str(OUTCOME_NAME)))
		return false;
	struct value outcome = value_get(&r.values);
	if (outcome.type != VALUE_TEXT || !slice_eq(outcome.s, slice_str("not done")))
		return false;
	*ret_since = (uint64_t)value_get(&r.values).i;
	return true;
}
