/* my_percentile_cont(x, share) and my_percentile_disc(x, share): functions.h. Their window is a
 * whole partition, in the order of x. Its values are kept, in as many bytes as one value may have.
 */
#include "agent/store/base/values.h"
#include "agent/store/functions/aggregate.h"
#include "agent/store/functions/argument.h"
#include "common/allowance.h"
#include "common/proto/value.h"

#include <math.h>

struct percentile {
	struct buf values; /* as value_put writes them; none is NULL */
	size_t held_bytes;
	uint64_t n;
	double share;
	bool begun, found;
	struct value result; /* points into `values` */
};

static void refuse(sqlite3_context *c, unsigned number, const char *why)
{
	result_error(c, number, "HY000", "Argument to the percentile_%s function %s",
		     sqlite3_user_data(c) ? "cont" : "disc", why);
}

static void step(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct percentile *p = sqlite3_aggregate_context(c, sizeof *p);
	double share = argument_double(values[1]);

	(void)n;
	if (!p) {
		sqlite3_result_error_nomem(c);
		return;
	}
	if (!p->begun) {
		result_init(c, &p->values);
		p->share = share;
		p->begun = true;
	}
	if (argument_null(values[1]) || !(share >= 0 && share <= 1)) {
		refuse(c, 4103, "does not belong to the range [0,1]");
	} else if (share != p->share) {
		refuse(c, 4102, "is not a constant for a partition");
	} else if (!argument_null(values[0])) {
		struct value v = value_of_sqlite(values[0]);
		value_put(&p->values, &v);
		p->n++;
		p->found = false;
		if (!buf_ok(&p->values) || !allowance_resize(&p->held_bytes, p->values.cap))
			sqlite3_result_error_toobig(c);
	}
}

/* SQLite requires an inverse function, although no row ever leaves this window. */
static void inverse(sqlite3_context *c, int n, sqlite3_value **values)
{
	(void)n;
	(void)values;
	sqlite3_result_error(c, "a percentile's window must be a whole partition", -1);
}

/* `between`: interpolates linearly between two values; otherwise returns the first value at which
 * the cumulative share is reached. */
static struct value find(const struct percentile *p, bool between)
{
	double place = p->share * (double)(p->n - 1), part = place - floor(place);
	struct rd r = rd_of(buf_slice(&p->values));
	struct value v = value_get(&r);

	for (uint64_t i = 1; between ? (double)i <= place : (double)i / (double)p->n < p->share;
	     i++)
		v = value_get(&r);
	struct value next = between && part > 0 ? value_get(&r) : value_null();
	if (v.type == VALUE_REAL && next.type == VALUE_REAL)
		v.r = v.r * (1 - part) + next.r * part;
	return v;
}

static void current(sqlite3_context *c)
{
	struct percentile *p = sqlite3_aggregate_context(c, 0);

	if (!p || !p->n || !buf_ok(&p->values))
		return;
	if (!p->found)
		p->result = find(p, sqlite3_user_data(c) != NULL);
	p->found = true;
	if (p->result.type == VALUE_INT)
		sqlite3_result_int64(c, p->result.i);
	else if (p->result.type == VALUE_REAL)
		sqlite3_result_double(c, p->result.r);
	else
		result_slice(c, p->result.s, p->result.type == VALUE_BLOB);
}

static void final(sqlite3_context *c)
{
	struct percentile *p = sqlite3_aggregate_context(c, 0);

	current(c);
	if (!p || !p->begun)
		return;
	buf_done(&p->values);
	allowance_resize(&p->held_bytes, 0);
}

int functions_register_percentile(sqlite3 *db, struct err *e)
{
	int flags = SQLITE_UTF8 | SQLITE_INNOCUOUS;

	if (sqlite3_create_window_function(db, "my_percentile_cont", 2, flags,
					   (void *)(uintptr_t) "between", step, final, current,
					   inverse, NULL) ||
	    sqlite3_create_window_function(db, "my_percentile_disc", 2, flags, NULL, step, final,
					   current, inverse, NULL))
		return err_set(e, ERR_NOMEM, "no memory for SQL functions");
	return 0;
}
