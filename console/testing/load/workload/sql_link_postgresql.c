/* Named prepared statements in PostgreSQL. The server infers the type of each parameter and gets
 * its value as text; only bytes are sent in binary. libpq holds one result at a time in memory. */
#include "console/testing/load/workload/sql_link.h"

#include "console/testing/load/datagen/number.h"
#include "console/testing/load/drivers/postgresql/libpq.h"
#include "console/testing/load/drivers/postgresql/postgresql_link.h"
#include "console/testing/load/workload/sql_template.h"

#include <stdio.h>
#include <stdlib.h>

#define NAME_BYTES 16

struct over_postgresql {
	struct sql_link base;
	struct pg_link link;
	bool prepared[SQL_QUERIES_MAX];
	/* The inputs of the current query. */
	const char *values[SQL_TEMPLATE_NAMES_MAX];
	int lengths[SQL_TEMPLATE_NAMES_MAX], binary[SQL_TEMPLATE_NAMES_MAX];
	char numbers[SQL_TEMPLATE_NAMES_MAX][NUMBER_TEXT_MAX];
};

static struct over_postgresql *of(void *link)
{
	return link;
}

static int sent(int rc)
{
	return rc == ERR_CLOSED || rc == ERR_TIMEOUT ? ERR_UNKNOWN_OUTCOME : rc;
}

static const char *name_of(const struct sql_query *q, char *to)
{
	to[0] = 'w';
	*number_put_count(to + 1, q->number) = 0;
	return to;
}

static int set_isolation(struct sql_link *l, const char *level, struct err *e)
{
	char text[100];

	snprintf(text, sizeof text, "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL %s",
		 level);
	return sent(pg_run(&of(l)->link, text, NULL, e));
}

static int control(struct sql_link *l, enum sql_control what, struct err *e)
{
	static const char *const texts[] = {"BEGIN", "COMMIT", "ROLLBACK"};

	return sent(pg_run(&of(l)->link, texts[what], NULL, e));
}

static int prepare(struct sql_link *l, const struct sql_query *q, struct err *e)
{
	struct over_postgresql *p = of(l);
	void *connection = p->link.connection, *result;
	char name[NAME_BYTES];
	int rc = 0;

	name_of(q, name);
	if (!p->prepared[q->number])
		rc = pg_finish(&p->link, libpq.send_prepare(connection, name, q->text, 0, NULL),
			       NULL, e);
	p->prepared[q->number] = rc == 0;
	if (rc || !q->outputs_n)
		return sent(rc);
	rc = pg_finish(&p->link, libpq.send_describe(connection, name), &result, e);
	if (rc)
		return sent(rc);
	rc = sql_query_check_columns(q, (size_t)libpq.columns(result), e);
	libpq.clear(result);
	return rc;
}

static void set_input(struct over_postgresql *p, uint32_t i, const struct value *v)
{
	p->binary[i] = v->type == VALUE_BLOB;
	p->values[i] = p->numbers[i];
	if (v->type == VALUE_NULL) {
		p->values[i] = NULL;
	} else if (v->type == VALUE_INT) {
		*number_put(p->numbers[i], v->i) = 0;
	} else if (v->type == VALUE_REAL) {
		*number_put_real(p->numbers[i], v->r) = 0;
	} else {
		p->values[i] = (const char *)v->s.p;
		p->lengths[i] = (int)v->s.n;
	}
}

static int read_outputs(void *result, const struct sql_query *q, struct sql_slot *slots,
			struct err *e)
{
	int rc = 0;

	for (int i = 0; i < (int)q->outputs_n && !rc; i++) {
		struct sql_slot *s = &slots[q->first_output + (uint32_t)i];
		rc = sql_slot_set(s,
				  libpq.is_null(result, 0, i)
					  ? value_null()
					  : value_text(slice_str(libpq.value(result, 0, i))),
				  e);
		/* This loses nothing, since an integer is sent as the same text. */
		if (rc == 0)
			sql_slot_try_integer(s);
	}
	return rc;
}

static int execute(struct sql_link *l, const struct sql_query *q, struct sql_slot *slots,
		   uint64_t *ret_rows, struct err *e)
{
	struct over_postgresql *p = of(l);
	char name[NAME_BYTES];
	void *result;

	for (uint32_t i = 0; i < q->inputs_n; i++)
		set_input(p, i, &slots[q->inputs[i]].value);
	int rc = pg_finish(&p->link,
			   libpq.send_prepared(p->link.connection, name_of(q, name),
					       (int)q->inputs_n, p->values, p->lengths, p->binary,
					       0),
			   &result, e);
	if (rc)
		return sent(rc);
	*ret_rows = libpq.result_status(result) == LIBPQ_ROWS
			    ? (uint64_t)libpq.rows(result)
			    : strtoull(libpq.changes(result), NULL, 10);
	if (*ret_rows)
		rc = read_outputs(result, q, slots, e);
	libpq.clear(result);
	return rc;
}

static const struct sql_protocol protocol = {set_isolation, prepare, execute, control};

static void close_link(struct source *s)
{
	pg_disconnect(&of(s)->link);
	free(s);
}

static int open_link(struct source **ret_source, const struct connect_options *o, struct err *e)
{
	struct over_postgresql *p = calloc(1, sizeof *p);
	bool missing = false;

	if (!p)
		return err_set(e, ERR_NOMEM, "no memory for a connection");
	p->base = (struct sql_link){.base.kind = &sql_link_postgresql, .protocol = &protocol};
	int rc = pg_connect(&p->link, o, NULL, &missing, e);
	if (rc == 0 && missing)
		rc = err_set(e, ERR_NOT_FOUND, "there is no database '%s'", p->link.database);
	if (rc) {
		close_link(&p->base.base);
		return rc;
	}
	*ret_source = &p->base.base;
	return 0;
}

static void version(struct source *s, char *ret_text, size_t size)
{
	snprintf(ret_text, size, "PostgreSQL %s", of(s)->link.version);
}

const struct source_kind sql_link_postgresql = {
	.name = "postgresql",
	.text = "PostgreSQL",
	.open = open_link,
	.close = close_link,
	.version = version,
};
