/* Single rows of PostgreSQL's tables, by prepared statements. */
#include "console/testing/load/drivers/postgresql/postgresql_state.h"

#include "common/array.h"
#include "console/testing/load/drivers/postgresql/libpq.h"
#include "console/testing/load/drivers/postgresql/postgresql_text.h"
#include "console/testing/load/drivers/sql_text.h"

#include <stdio.h>
#include <string.h>

#define PARAMETERS_MAX (SCHEMA_COLUMNS_MAX + SCHEMA_KEY_MAX)

static int prepare(struct postgresql *p, const char *name, struct err *e)
{
	const char *text = buf_str(&p->text);

	if (!buf_ok(&p->text))
		return err_set(e, ERR_NOMEM, "no memory for a statement");
	return pg_finish(&p->link, libpq.send_prepare(p->link.connection, name, text, 0, NULL),
			 NULL, e);
}

static int prepare_get(struct postgresql *p, const struct data_table *t, const char *name,
		       struct err *e)
{
	struct buf *b = postgresql_statement(p, "SELECT ");

	postgresql_put_columns(b, t);
	buf_printf(b, " FROM ");
	sql_put_name(b, SQL_OF_POSTGRESQL, t->name);
	sql_put_where_key(b, SQL_OF_POSTGRESQL, t, 1);
	return prepare(p, name, e);
}

static int prepare_put(struct postgresql *p, const struct data_table *t, const char *name,
		       struct err *e)
{
	struct buf *b = postgresql_statement(p, "UPDATE ");
	uint32_t columns[SCHEMA_COLUMNS_MAX], n = sql_updated_columns(t, columns);

	sql_put_name(b, SQL_OF_POSTGRESQL, t->name);
	for (uint32_t i = 0; i < n; i++) {
		buf_put_text(b, i ? ", " : " SET ");
		sql_put_name(b, SQL_OF_POSTGRESQL, t->columns[columns[i]].name);
		buf_printf(b, " = $%u", i + 1);
	}
	sql_put_where_key(b, SQL_OF_POSTGRESQL, t, n + 1);
	return prepare(p, name, e);
}

/* Finds the table's statement, and prepares it when it is first needed. */
static int find_prepared(struct postgresql *p, const struct data_table *t, bool put,
			 char ret_name[32], struct err *e)
{
	size_t i;

	if (!p->link.connection)
		return err_set(e, ERR_CLOSED, "connection lost");
	for (i = 0; i < p->prepared_n && p->prepared[i].table != t; i++)
		;
	if (i == p->prepared_n) {
		if (!ARRAY_GROW(p->prepared, i))
			return err_set(e, ERR_NOMEM, "no memory for a statement");
		p->prepared[i] = (struct prepared){.table = t};
		p->prepared_n++;
	}
	struct prepared *found = &p->prepared[i];
	snprintf(ret_name, 32, "%s%zu", put ? "put" : "get", i);
	if (put ? found->put : found->get)
		return 0;
	int rc = put ? prepare_put(p, t, ret_name, e) : prepare_get(p, t, ret_name, e);
	if (rc == 0)
		*(put ? &found->put : &found->get) = true;
	return rc;
}

/* Writes the values of these columns into p->text, with a NUL behind each, and points to them. */
static int make_parameters(struct postgresql *p, const struct data_table *t,
			   const uint32_t *columns, const struct cell *cells, uint32_t n,
			   const char **values, struct err *e)
{
	struct buf *b = postgresql_statement(p, "");

	for (uint32_t i = 0; i < n; i++) {
		if (cells[i].kind != CELL_NULL)
			postgresql_put(b, &t->columns[columns[i]].type, &cells[i]);
		buf_append(b, "", 1);
	}
	if (!buf_ok(b))
		return err_set(e, ERR_NOMEM, "no memory for a row");
	const char *at = (const char *)b->data;
	for (uint32_t i = 0; i < n; i++) {
		values[i] = cells[i].kind == CELL_NULL ? NULL : at;
		at += strlen(at) + 1;
	}
	return 0;
}

int postgresql_get(struct source *s, struct rows *rows, uint64_t row, struct err *e)
{
	const struct data_table *t = rows_table(rows);
	struct postgresql *p = postgresql_of(s);
	const char *key[SCHEMA_KEY_MAX];
	char name[32];
	void *result;
	int rc = find_prepared(p, t, false, name, e);

	if (rc == 0)
		rc = make_parameters(p, t, t->primary.at, rows_key(rows, row), t->primary.n, key,
				     e);
	/* Requests the result in binary format, which is less work for the server. */
	if (rc == 0)
		rc = pg_finish(&p->link,
			       libpq.send_prepared(p->link.connection, name, (int)t->primary.n, key,
						   NULL, NULL, 1),
			       &result, e);
	if (rc)
		return postgresql_fail(t, e);
	int found = libpq.rows(result);
	libpq.clear(result);
	return found ? 0 : source_no_row(t, row, e);
}

int postgresql_put_row(struct source *s, struct rows *rows, uint64_t row, uint32_t version,
		       struct err *e)
{
	const char *values[PARAMETERS_MAX];
	struct cell cells[PARAMETERS_MAX];
	const struct data_table *t = rows_table(rows);
	struct postgresql *p = postgresql_of(s);
	char name[32];
	void *result;

	if (t->columns_n == 1)
		return postgresql_get(s, rows, row, e);
	uint32_t columns[PARAMETERS_MAX], n = sql_updated_columns(t, columns);
	const struct cell *made = rows_make(rows, row, version);
	for (uint32_t i = 0; i < t->primary.n; i++)
		columns[n++] = t->primary.at[i];
	for (uint32_t i = 0; i < n; i++)
		cells[i] = made[columns[i]];
	int rc = find_prepared(p, t, true, name, e);
	if (rc == 0)
		rc = make_parameters(p, t, columns, cells, n, values, e);
	if (rc)
		return postgresql_fail(t, e);
	rc = pg_finish(&p->link,
		       libpq.send_prepared(p->link.connection, name, (int)n, values, NULL, NULL, 0),
		       &result, e);
	if (rc == ERR_CLOSED || rc == ERR_TIMEOUT) {
		rc = ERR_UNKNOWN_OUTCOME;
		if (e)
			e->code = rc;
	}
	if (rc)
		return postgresql_fail(t, e);
	bool changed = strcmp(libpq.changes(result), "0") != 0;
	libpq.clear(result);
	return changed ? 0 : source_no_row(t, row, e);
}
