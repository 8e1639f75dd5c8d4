#include "console/testing/load/drivers/postgresql/postgresql_state.h"

#include "console/testing/load/drivers/postgresql/libpq.h"
#include "console/testing/load/drivers/postgresql/postgresql_text.h"
#include "console/testing/load/drivers/sql_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CHUNK_BYTES (32u << 10) /* sent at once, while the next ones are made */
/* For each COPY the server allocates space for up to 1,000 rows, in time quadratic in their number.
 * Batches of up to PARTS_ROWS_MAX rows are therefore faster as several smaller COPYs. */
#define PART_ROWS 500
#define PARTS_ROWS_MAX 2000
#define STATEMENT_BYTES_MAX (1u << 20)
#define ROW_BYTES_MAX (256u << 20)

int postgresql_fail(const struct data_table *t, struct err *e)
{
	return e ? err_wrap(e, "table '%s'", t->name) : ERR_REFUSED;
}

/* --- connection --- */

static void forget_prepared(struct postgresql *p)
{
	free(p->prepared);
	p->prepared = NULL;
	p->prepared_n = 0;
}

static int connect_again(struct postgresql *p, struct err *e)
{
	forget_prepared(p);
	pg_disconnect(&p->link);
	return pg_connect(&p->link, &p->options, NULL, &p->missing, e);
}

static void pg_source_close(struct source *s)
{
	struct postgresql *p = postgresql_of(s);

	forget_prepared(p);
	pg_disconnect(&p->link);
	buf_done(&p->text);
	buf_done(&p->scratch);
	free(p);
}

static int pg_source_open(struct source **ret_source, const struct connect_options *o,
			  struct err *e)
{
	struct postgresql *p = calloc(1, sizeof *p);
	int rc;

	if (!p)
		return err_set(e, ERR_NOMEM, "no memory for a connection");
	p->base.kind = &source_postgresql;
	p->options = *o;
	buf_init(&p->text, ROW_BYTES_MAX);
	buf_init(&p->scratch, ROW_BYTES_MAX);
	rc = connect_again(p, e);
	if (rc) {
		pg_source_close(&p->base);
		return rc;
	}
	*ret_source = &p->base;
	return 0;
}

static void pg_source_version(struct source *s, char *ret_text, size_t size)
{
	snprintf(ret_text, size, "PostgreSQL %s", postgresql_of(s)->link.version);
}

struct buf *postgresql_statement(struct postgresql *p, const char *words)
{
	buf_clear(&p->text);
	buf_append(&p->text, words, strlen(words));
	return &p->text;
}

static int run(struct postgresql *p, struct err *e)
{
	const char *text = buf_str(&p->text);

	if (!buf_ok(&p->text))
		return err_set(e, ERR_NOMEM, "no memory for a statement");
	return pg_run(&p->link, text, NULL, e);
}

/* --- tables --- */

static int check(const struct data_table *t, uint32_t batch, struct err *e)
{
	(void)batch;
	return sql_check(SQL_OF_POSTGRESQL, t, e);
}

int postgresql_run_long(struct postgresql *p, const char *statements, void **ret_result,
			struct err *e)
{
	uint32_t before_ms = p->link.timeout_ms;
	struct buf b;

	buf_init(&b, STATEMENT_BYTES_MAX);
	buf_printf(&b, "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL statement_timeout = %d; %s",
		   POSTGRESQL_LONG_MS, statements);
	p->link.timeout_ms = POSTGRESQL_LONG_MS;
	int rc = buf_ok(&b) ? pg_run(&p->link, buf_str(&b), ret_result, e)
			    : err_set(e, ERR_NOMEM, "no memory for a statement");
	p->link.timeout_ms = before_ms;
	buf_done(&b);
	return rc;
}

void postgresql_end(struct postgresql *p, const char *how)
{
	char sqlstate[sizeof p->link.sqlstate];

	memcpy(sqlstate, p->link.sqlstate, sizeof sqlstate);
	if (p->link.connection)
		pg_run(&p->link, how, NULL, NULL);
	memcpy(p->link.sqlstate, sqlstate, sizeof sqlstate);
}

static int run_sql(struct source *s, const char *text, json_t **ret_rows, struct err *e)
{
	struct postgresql *p = postgresql_of(s);
	void *result = NULL;

	if (p->missing)
		return err_set(e, ERR_NOT_FOUND, "there is no database '%s'", p->link.database);
	int rc = postgresql_run_long(p, text, &result, e);
	if (rc)
		postgresql_end(p, "ROLLBACK");
	else
		rc = pg_run(&p->link, "COMMIT", NULL, e);
	if (!rc && ret_rows)
		*ret_rows = json_array();
	for (int i = 0; !rc && ret_rows && i < libpq.rows(result); i++) {
		json_t *row = json_array();
		for (int k = 0; k < libpq.columns(result); k++)
			json_array_append_new(row, json_string_nocheck(libpq.value(result, i, k)));
		json_array_append_new(*ret_rows, row);
	}
	libpq.clear(result);
	return rc;
}

static int look(struct source *s, const struct data_table *t, struct source_found *ret_found,
		struct err *e)
{
	struct postgresql *p = postgresql_of(s);
	void *result;

	if (p->missing) {
		*ret_found = (struct source_found){0};
		return 0;
	}
	sql_put_name(postgresql_statement(p, "SELECT count(*) FROM "), SQL_OF_POSTGRESQL, t->name);
	int rc = postgresql_run_long(p, buf_str(&p->text), &result, e);
	bool none = strcmp(p->link.sqlstate, "42P01") == 0;
	postgresql_end(p, "ROLLBACK");
	if (rc && !none)
		return postgresql_fail(t, e);
	*ret_found = (struct source_found){!none, 0};
	if (rc == 0) {
		ret_found->rows = strtoull(libpq.value(result, 0, 0), NULL, 10);
		libpq.clear(result);
	}
	return 0;
}

static int create_database(struct postgresql *p, struct err *e)
{
	struct pg_link other;
	struct connect_options o = p->options;
	bool missing;

	o.timeout_ms = POSTGRESQL_LONG_MS;
	int rc = pg_connect(&other, &o, "postgres", &missing, e);
	if (rc)
		return rc;
	if (missing)
		return err_set(e, ERR_NOT_FOUND,
			       "the server has no database 'postgres' from which '%s' could be "
			       "created; create it by hand",
			       p->link.database);
	sql_put_name(postgresql_statement(p, "CREATE DATABASE "), SQL_OF_POSTGRESQL,
		     p->link.database);
	do
		rc = pg_run(&other, buf_str(&p->text), NULL, e);
	while (rc == ERR_BUSY); /* others are creating databases, too */
	pg_disconnect(&other);
	if (rc && rc != ERR_EXISTS)
		return e ? err_wrap(e, "database '%s'", p->link.database) : rc;
	return connect_again(p, e);
}

static int create_table(struct postgresql *p, const struct data_table *t, bool key_later,
			struct err *e)
{
	int rc = p->missing ? create_database(p, e) : 0;

	if (rc)
		return rc;
	return postgresql_create(p, t, key_later, e) ? postgresql_fail(t, e) : 0;
}

static int create(struct source *s, const struct data_table *t, struct err *e)
{
	return create_table(postgresql_of(s), t, false, e);
}

static int create_alone(struct source *s, const struct data_table *t, struct err *e)
{
	return create_table(postgresql_of(s), t, !t->keyless && !sql_has_constraints(t), e);
}

static int drop(struct source *s, const struct data_table *t, struct err *e)
{
	struct postgresql *p = postgresql_of(s);

	if (p->missing)
		return 0;
	sql_put_name(postgresql_statement(p, "DROP TABLE IF EXISTS "), SQL_OF_POSTGRESQL, t->name);
	return run(p, e) ? postgresql_fail(t, e) : 0;
}

void postgresql_put_columns(struct buf *b, const struct data_table *t)
{
	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (i)
			buf_append(b, ", ", 2);
		sql_put_name(b, SQL_OF_POSTGRESQL, t->columns[i].name);
	}
}

/* --- batches --- */

/* Sends the batch's rows from `from` on. */
static int copy_rows(struct postgresql *p, const struct source_batch *batch, uint32_t from,
		     uint32_t n, uint64_t *bytes, struct err *e)
{
	const struct data_table *t = rows_table(batch->rows);
	struct buf *b = postgresql_statement(p, "");
	int rc = 0;

	for (uint32_t i = 0; i < n && !rc; i++) {
		const struct cell *cells = rows_make(batch->rows, batch->first + from + i, 0);
		for (uint32_t k = 0; k < t->columns_n; k++) {
			postgresql_put_field(b, &p->scratch, &t->columns[k].type, &cells[k]);
			buf_append(b, k + 1 < t->columns_n ? "\t" : "\n", 1);
		}
		if (b->len < CHUNK_BYTES && i + 1 < n)
			continue;
		*bytes += b->len;
		if (!buf_ok(b))
			rc = err_set(e, ERR_NOMEM, "no memory for a row");
		else
			rc = pg_copy_put(&p->link, buf_slice(b), e);
		buf_clear(b);
	}
	/* If not all rows were sent, the lost connection undoes the batch. */
	if (rc)
		pg_disconnect(&p->link);
	else
		rc = pg_copy_end(&p->link, e);
	if (rc && p->link.failed_line)
		p->failed_row = batch->first + from + p->link.failed_line;
	return rc;
}

static int write_new(struct postgresql *p, const struct source_batch *batch, uint64_t *bytes,
		     struct err *e)
{
	const struct data_table *t = rows_table(batch->rows);
	bool parts = batch->n > PART_ROWS && batch->n <= PARTS_ROWS_MAX;
	uint32_t most = parts ? PART_ROWS : batch->n;
	int rc = 0;

	for (uint32_t from = 0; from < batch->n && !rc; from += most) {
		uint32_t left = batch->n - from;
		struct buf *b =
			postgresql_statement(p, parts && from == 0 ? "BEGIN; COPY " : "COPY ");
		sql_put_name(b, SQL_OF_POSTGRESQL, t->name);
		buf_append(b, " (", 2);
		postgresql_put_columns(b, t);
		buf_printf(b, ") FROM STDIN");
		rc = run(p, e);
		if (rc == 0)
			rc = copy_rows(p, batch, from, left < most ? left : most, bytes, e);
	}
	if (parts && rc == 0)
		return pg_run(&p->link, "COMMIT", NULL, e);
	if (parts)
		postgresql_end(p, "ROLLBACK");
	return rc;
}

static int write_missing(struct postgresql *p, const struct source_batch *batch, uint64_t *bytes,
			 struct err *e)
{
	const struct data_table *t = rows_table(batch->rows);
	int rc = postgresql_make_key(p, t, e);

	if (rc)
		return rc;
	struct buf *b = postgresql_statement(
		p, "BEGIN; CREATE TEMP TABLE drover_again ON COMMIT DROP AS SELECT ");
	postgresql_put_columns(b, t);
	buf_printf(b, " FROM ");
	sql_put_name(b, SQL_OF_POSTGRESQL, t->name);
	buf_printf(b, " WITH NO DATA; COPY pg_temp.drover_again FROM STDIN");
	rc = run(p, e);
	if (rc == 0)
		rc = copy_rows(p, batch, 0, batch->n, bytes, e);
	if (rc == 0) {
		sql_put_name(postgresql_statement(p, "INSERT INTO "), SQL_OF_POSTGRESQL, t->name);
		buf_append(b, " (", 2);
		postgresql_put_columns(b, t);
		buf_printf(
			b,
			") OVERRIDING SYSTEM VALUE SELECT * FROM pg_temp.drover_again ON CONFLICT");
		/* A conflict in a unique index, with a row that has another key, is an error. */
		if (sql_has_unique_index(t)) {
			buf_put_text(b, " (");
			sql_put_names(b, SQL_OF_POSTGRESQL, t, &t->primary);
			buf_put_text(b, ")");
		}
		buf_put_text(b, " DO NOTHING; COMMIT");
		rc = run(p, e);
	}
	if (rc)
		postgresql_end(p, "ROLLBACK");
	return rc;
}

static int pg_source_write(struct source *s, const struct source_batch *batch, uint64_t *bytes,
			   struct err *e)
{
	const struct data_table *t = rows_table(batch->rows);
	struct postgresql *p = postgresql_of(s);
	struct err failed = {0};
	int rc;

	if (!p->link.connection)
		return err_set(e, ERR_CLOSED, "connection lost");
	p->failed_row = 0;
	rc = batch->again ? write_missing(p, batch, bytes, &failed)
			  : write_new(p, batch, bytes, &failed);
	if (rc == 0)
		return 0;
	if (strcmp(p->link.sqlstate, "23503") == 0)
		rc = ERR_STALE;
	if (p->failed_row)
		err_set(e, rc, "table '%s', row %llu: %s", t->name,
			(unsigned long long)p->failed_row - 1, failed.text);
	else
		err_set(e, rc, "table '%s': %s", t->name, failed.text);
	if (rc == ERR_CLOSED || rc == ERR_TIMEOUT) {
		rc = ERR_UNKNOWN_OUTCOME;
		if (e)
			e->code = rc;
	}
	return rc;
}

static int finish(struct source *s, const struct data_table *t, struct err *e)
{
	struct postgresql *p = postgresql_of(s);

	return postgresql_make_key(p, t, e) || postgresql_advance_sequences(p, t, e)
		       ? postgresql_fail(t, e)
		       : 0;
}

/* --- the whole table --- */

static int parse_line(const struct data_table *t, char *line, size_t n, struct pool *space,
		      struct cell *cells, struct err *e)
{
	char *at = line, *end = line + n - 1; /* without the line's end */

	for (uint32_t i = 0; i < t->columns_n; i++) {
		char *tab = memchr(at, '\t', (size_t)(end - at));
		size_t field_n = (size_t)((tab ? tab : end) - at);
		struct slice text = {0};
		if (field_n != 2 || memcmp(at, "\\N", 2) != 0)
			text = slice_of(at, postgresql_unescape(at, field_n));
		int rc = postgresql_parse(&t->columns[i].type, text, space, &cells[i], e);
		if (rc == ERR_INVALID)
			cells[i] = (struct cell){.kind = CELL_TEXT, .s = text};
		else if (rc)
			return rc;
		at = tab ? tab + 1 : end;
	}
	return 0;
}

static int scan(struct source *s, const struct data_table *t,
		int (*each)(void *ctx, const struct cell *cells), void *ctx, struct err *e)
{
	struct cell cells[SCHEMA_COLUMNS_MAX];
	struct postgresql *p = postgresql_of(s);
	struct pool space = {0};
	char *line = NULL;
	size_t n;
	struct buf *b = postgresql_statement(p, "COPY (SELECT ");

	postgresql_put_columns(b, t);
	buf_printf(b, " FROM ");
	sql_put_name(b, SQL_OF_POSTGRESQL, t->name);
	buf_printf(b, ") TO STDOUT");
	int rc = postgresql_run_long(p, buf_str(b), NULL, e);
	if (rc) {
		postgresql_end(p, "ROLLBACK");
		return postgresql_fail(t, e);
	}
	while ((rc = pg_copy_get(&p->link, &line, &n, e)) == 0 && line) {
		rc = parse_line(t, line, n, &space, cells, e);
		if (rc == 0)
			rc = each(ctx, cells);
		libpq.free(line);
		pool_clear(&space);
		if (rc) {
			/* Reconnecting is the only way to skip the rest of the COPY. */
			connect_again(p, NULL);
			break;
		}
	}
	pool_done(&space);
	if (rc == 0)
		postgresql_end(p, "COMMIT");
	return rc;
}

const struct source_kind source_postgresql = {
	.name = "postgresql",
	.other = "postgres",
	.text = "PostgreSQL",
	.address = "postgresql://postgres@127.0.0.1:5432/loadtest",
	.traits = SOURCE_SINGLE_ROWS | SOURCE_ANY_KEY,
	.sql = run_sql,
	.dialect = SQL_OF_POSTGRESQL,
	.check = check,
	.open = pg_source_open,
	.close = pg_source_close,
	.version = pg_source_version,
	.look = look,
	.create = create,
	.create_alone = create_alone,
	.drop = drop,
	.write = pg_source_write,
	.finish = finish,
	.get = postgresql_get,
	.put = postgresql_put_row,
	.scan = scan,
};
