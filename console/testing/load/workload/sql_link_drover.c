/* drover's native protocol and HTTP, in SQLite's dialect. Neither has prepared statements: each
 * request carries the text and the values, and EXPLAIN does the checking. */
#include "console/testing/load/workload/sql_link.h"

#include "console/testing/load/drivers/drover_link.h"
#include "console/testing/load/workload/sql_template.h"

#include <stdio.h>
#include <stdlib.h>

struct over_drover {
	struct sql_link base;
	struct drover_link *link;
	struct value values[SQL_TEMPLATE_NAMES_MAX];
};

static struct over_drover *of(void *link)
{
	return link;
}

/* A transaction begins with its first statement. */
static int control(struct sql_link *l, enum sql_control what, struct err *e)
{
	struct over_drover *d = of(l);
	const struct drover_statement s = {.text = "", .writes = true};
	struct drover_answer a;
	int rc = 0;

	if (d->link->step == SQL_STEP_NEXT) {
		d->link->step = what == SQL_CONTROL_COMMIT ? SQL_STEP_COMMIT : SQL_STEP_ROLLBACK;
		rc = drover_link_run(d->link, &s, &a, NULL, e);
	}
	d->link->step = what == SQL_CONTROL_BEGIN ? SQL_STEP_FIRST : SQL_STEP_NONE;
	return rc;
}

static int prepare(struct sql_link *l, const struct sql_query *q, struct err *e)
{
	struct over_drover *d = of(l);
	struct drover_statement s = {.values = d->values, .values_n = q->inputs_n, .rows_n = 1};
	struct drover_answer a;
	char *text;

	if (asprintf(&text, "EXPLAIN %s", q->text) < 0)
		return err_set(e, ERR_NOMEM, "no memory for a statement");
	s.text = text;
	for (uint32_t i = 0; i < q->inputs_n; i++)
		d->values[i] = value_null();
	int rc = drover_link_run(d->link, &s, &a, NULL, e);
	free(text);
	return rc;
}

static int execute(struct sql_link *l, const struct sql_query *q, struct sql_slot *slots,
		   uint64_t *ret_rows, struct err *e)
{
	struct over_drover *d = of(l);
	const struct drover_statement s = {.text = q->text,
					   .values = d->values,
					   .values_n = q->inputs_n,
					   .rows_n = 1,
					   .writes = q->writes};
	struct drover_answer a;

	for (uint32_t i = 0; i < q->inputs_n; i++)
		d->values[i] = slots[q->inputs[i]].value;
	int rc = drover_link_run(d->link, &s, &a, NULL, e);
	/* After a conflict the node has already ended the transaction. */
	if (d->link->step != SQL_STEP_NONE)
		d->link->step = rc == ERR_CONFLICT ? SQL_STEP_NONE : SQL_STEP_NEXT;
	if (rc)
		return rc;
	*ret_rows = a.columns_n ? a.rows_n : (uint64_t)a.changes;
	if (*ret_rows)
		rc = sql_query_check_columns(q, a.columns_n, e);
	for (uint32_t i = 0; *ret_rows && i < q->outputs_n && !rc; i++)
		rc = sql_slot_set(&slots[q->first_output + i], a.values[i], e);
	return rc;
}

static const struct sql_protocol protocol = {NULL, prepare, execute, control};

static int open_link(struct source **ret_source, const struct connect_options *o, struct err *e)
{
	struct over_drover *d = calloc(1, sizeof *d);

	if (!d)
		return err_set(e, ERR_NOMEM, "no memory for a connection");
	d->base = (struct sql_link){.base.kind = &sql_link_drover, .protocol = &protocol};
	int rc = drover_link_open(&d->link, o, e);
	if (rc) {
		free(d);
		return rc;
	}
	d->link->returning = true;
	*ret_source = &d->base.base;
	return 0;
}

static void close_link(struct source *s)
{
	drover_link_close(of(s)->link);
	free(s);
}

static void version(struct source *s, char *ret_text, size_t size)
{
	drover_link_version(of(s)->link, ret_text, size);
}

const struct source_kind sql_link_drover = {
	.name = "drover",
	.text = "drover",
	.open = open_link,
	.close = close_link,
	.version = version,
};
