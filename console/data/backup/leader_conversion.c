#include "console/data/backup/leader_conversion.h"

#include "common/sqlite/column.h"
#include "console/data/backup/ask.h"

#include <stdlib.h>

#define FORMAT_INTEGER (FORMAT_SQLITE + AFFINITY_INTEGER)

struct leader_step {
	struct buf sql;
	/* Between two integer types: values from 1 to this are known to stay as they are. */
	int64_t fits;
	/* Of the last evaluation: the parameters, and for each row whether it fits and its value.
	 */
	struct buf inputs, results;
};

struct evaluation {
	struct leader_conversion *c;
	struct caller *caller;
	const char *namespace;
	struct client_statement *statements; /* one for each row */
	struct buf response;
};

static int no_memory(struct err *e)
{
	return err_set(e, ERR_NOMEM, "no memory to convert a row");
}

void leader_conversion_done(struct leader_conversion *c)
{
	for (size_t i = 0; c->steps && i < c->plan.steps_n; i++) {
		buf_done(&c->steps[i].sql);
		buf_done(&c->steps[i].inputs);
		buf_done(&c->steps[i].results);
	}
	free(c->steps);
	c->steps = NULL;
	row_conversion_done(&c->plan);
}

/* Appends the result of each statement. A request ends at its first error, so one that fails is
 * repeated in halves. */
static int ask(struct evaluation *v, const struct client_statement *statements, size_t n,
	       struct buf *results, struct err *e)
{
	struct sql_result_cursor cursor;
	struct sql_answer answer;
	struct sql_result rows;
	int rc = ask_statements(v->caller, v->namespace, statements, n, &v->response, &answer, e);

	if ((rc == ERR_SQL || rc == ERR_LIMIT) && n > 1) {
		rc = ask(v, statements, n / 2, results, e);
		return rc ? rc : ask(v, statements + n / 2, n - n / 2, results, e);
	}
	if (rc == ERR_SQL)
		wire_u8(results, false);
	if (rc)
		return rc == ERR_SQL ? 0 : rc;
	sql_result_cursor_init(&cursor, &answer);
	for (size_t i = 0; i < n; i++) {
		if (sql_result_next(&cursor, &rows) != 1 || rows.kind != SQL_ROWS || !rows.rows_n)
			return err_set(e, ERR_PROTOCOL, "malformed response");
		struct value value = value_get(&rows.values);
		wire_u8(results, true);
		value_put(results, &value);
	}
	return 0;
}

/* The value if it is a positive integer that the step converts to another integer type; or 0. */
static int64_t positive_integer(const struct conversion_step *step, struct value v)
{
	bool integers = step->change.from_format == FORMAT_INTEGER &&
			step->change.to_format == FORMAT_INTEGER;

	return integers && v.type == VALUE_INT && v.i > 0 ? v.i : 0;
}

static void take_results(struct leader_step *x, const struct conversion_step *step,
			 struct conversion_cell *const *cells, size_t n)
{
	struct rd results = rd_of(buf_slice(&x->results));

	for (size_t i = 0; i < n; i++) {
		if ((cells[i]->unfit = !rd_u8(&results)))
			continue;
		struct value old = cells[i]->value;
		cells[i]->value = value_get(&results);
		/* The maximum of every integer type is a power of two, less one. */
		while (x->fits < positive_integer(step, old) && value_eq(&old, &cells[i]->value))
			x->fits = 2 * x->fits + 1;
	}
}

static int evaluate(void *ctx, const struct conversion_step *step, const struct value *params,
		    struct conversion_cell *const *cells, size_t n, struct err *e)
{
	struct evaluation *v = ctx;
	struct leader_step *x = &v->c->steps[step - v->c->plan.steps];
	bool all_fit = true;
	struct buf inputs;
	int rc = 0;

	for (size_t i = 0; i < n; i++) {
		int64_t positive = positive_integer(step, cells[i]->value);
		all_fit &= positive && positive <= x->fits;
		v->statements[i] = (struct client_statement){
			buf_slice(&x->sql), params + i * step->inputs_n, step->inputs_n};
	}
	if (all_fit)
		return 0;
	buf_init(&inputs, SIZE_MAX);
	for (size_t i = 0; i < n * step->inputs_n; i++)
		value_put(&inputs, &params[i]);
	if (step->varies || !slice_eq(buf_slice(&inputs), buf_slice(&x->inputs))) {
		buf_clear(&x->results);
		rc = ask(v, v->statements, n, &x->results, e);
	}
	if (!rc && (!buf_ok(&inputs) || !buf_ok(&x->results)))
		rc = no_memory(e);
	buf_done(&x->inputs);
	x->inputs = inputs;
	if (rc)
		buf_clear(&x->inputs);
	else
		take_results(x, step, cells, n);
	return rc;
}

/* A query need not use its last parameter, and its time zone rules must stay on the last line. */
static int prepare(struct leader_conversion *c, struct err *e)
{
	if (!(c->steps = calloc(c->plan.steps_n, sizeof *c->steps)))
		return no_memory(e);
	for (size_t i = 0; i < c->plan.steps_n; i++) {
		const struct conversion_step *step = &c->plan.steps[i];
		struct leader_step *x = &c->steps[i];
		buf_init(&x->inputs, SIZE_MAX);
		buf_init(&x->results, SIZE_MAX);
		buf_init(&x->sql, SIZE_MAX);
		buf_printf(&x->sql, "WITH unused AS (SELECT ?%u) ", step->inputs_n);
		buf_append(&x->sql, step->change.query.p, step->change.query.n);
		if (!buf_ok(&x->sql))
			return no_memory(e);
	}
	return 0;
}

int leader_conversion_run(struct leader_conversion *c, struct caller *caller, const char *namespace,
			  struct conversion_cell *rows, size_t rows_n, size_t filled_n,
			  struct err *e)
{
	struct evaluation v = {c, caller, namespace, calloc(rows_n + 1, sizeof *v.statements), {0}};
	int rc = v.statements ? 0 : no_memory(e);

	buf_init(&v.response, SQL_ANSWER_BYTES_MAX);
	if (!rc && c->plan.steps_n && !c->steps)
		rc = prepare(c, e);
	if (!rc)
		rc = row_conversion_run(&c->plan, rows, rows_n, filled_n, evaluate, &v, e);
	buf_done(&v.response);
	free(v.statements);
	return rc;
}
