/* Server-side prepared statements over MySQL's protocol. Rows are read as they arrive and are not
 * kept. */
#include "console/testing/load/workload/sql_link.h"

#include "console/client/libmariadb.h"
#include "console/client/mysql_link.h"

#include <stdio.h>
#include <stdlib.h>

struct link_prepared {
	void *handle;
	struct maria_bind *binds; /* as the library last received them */
};

struct over_mysql {
	struct sql_link base;
	struct mysql_link link;
	struct link_prepared queries[SQL_QUERIES_MAX];
};

static struct over_mysql *of(void *link)
{
	return link;
}

static int sent(int rc)
{
	return rc == ERR_CLOSED ? ERR_UNKNOWN_OUTCOME : rc;
}

static int set_isolation(struct sql_link *l, const char *level, struct err *e)
{
	char text[80];

	snprintf(text, sizeof text, "SET SESSION TRANSACTION ISOLATION LEVEL %s", level);
	return mysql_run(&of(l)->link, slice_str(text), e);
}

static int control(struct sql_link *l, enum sql_control what, struct err *e)
{
	static const char *const texts[] = {"BEGIN", "COMMIT", "ROLLBACK"};

	return sent(mysql_run(&of(l)->link, slice_str(texts[what]), e));
}

static void forget(struct link_prepared *p)
{
	if (p->handle)
		maria.stmt_close(p->handle);
	free(p->binds);
	*p = (struct link_prepared){0};
}

/* drover prepares a write in spite of a syntax error, and reports that only when it runs. */
static int check_syntax(struct over_mysql *m, void *handle, const char *statement, struct err *e)
{
	char *text;
	int n = asprintf(&text, "EXPLAIN %s", statement);

	if (n < 0)
		return err_set(e, ERR_NOMEM, "no memory for a statement");
	bool failed = maria.stmt_prepare(handle, text, (size_t)n);
	free(text);
	return failed ? mysql_error(&m->link, handle, e) : 0;
}

static int prepare(struct sql_link *l, const struct sql_query *q, struct err *e)
{
	struct over_mysql *m = of(l);
	struct link_prepared *p = &m->queries[q->number];

	forget(p);
	p->handle = maria.stmt_init(m->link.connection);
	p->binds = calloc(q->inputs_n + 1, sizeof *p->binds);
	if (!p->handle || !p->binds)
		return err_set(e, ERR_NOMEM, "no memory for a statement");
	int rc = l->base.kind == &sql_link_drover_mysql && q->writes && !q->calls
			 ? check_syntax(m, p->handle, q->text, e)
			 : 0;
	if (rc)
		return rc;
	if (maria.stmt_prepare(p->handle, q->text, strlen(q->text)))
		return mysql_error(&m->link, p->handle, e);
	if (maria.stmt_parameters(p->handle) != q->inputs_n)
		return err_set(e, ERR_INVALID, "the server finds %lu parameters instead of %u",
			       maria.stmt_parameters(p->handle), q->inputs_n);
	/* The columns of CALL and RETURNING may be known only when they run. */
	unsigned columns_n = maria.stmt_field_count(p->handle);
	return columns_n ? sql_query_check_columns(q, columns_n, e) : 0;
}

/* Binding makes the library send the types again, so it is done only when something has moved. */
static bool bind_inputs(struct link_prepared *p, const struct sql_query *q, struct sql_slot *slots)
{
	static const int types[] = {[VALUE_NULL] = MARIA_NULL,
				    [VALUE_INT] = MARIA_LONGLONG,
				    [VALUE_REAL] = MARIA_DOUBLE,
				    [VALUE_TEXT] = MARIA_STRING,
				    [VALUE_BLOB] = MARIA_BLOB};
	bool moved = false;

	for (uint32_t i = 0; i < q->inputs_n; i++) {
		struct sql_slot *s = &slots[q->inputs[i]];
		struct maria_bind *b = &p->binds[i];
		bool bytes = s->value.type >= VALUE_TEXT;
		int type = bytes && s->decimal ? MARIA_DECIMAL : types[s->value.type];
		void *buffer = bytes ? (void *)(uintptr_t)s->value.s.p : &s->value.i;
		moved |= b->buffer_type != type || b->buffer != buffer;
		b->buffer_type = type;
		b->buffer = buffer;
		b->length_value = bytes ? s->value.s.n : sizeof s->value.i;
		b->length = &b->length_value;
	}
	return !moved || maria.stmt_bind(p->handle, p->binds) == 0;
}

/* Numbers stay numbers and bytes stay bytes, so that a later comparison can use an index. */
static int read_column(void *handle, unsigned column, const struct maria_field *f,
		       struct sql_slot *s, struct err *e)
{
	bool real = f->type == MARIA_FLOAT || f->type == MARIA_DOUBLE;
	bool exact = f->type <= MARIA_LONG || f->type == MARIA_LONGLONG || f->type == MARIA_INT24 ||
		     f->type == MARIA_DECIMAL;
	bool bytes = f->charset == MARIA_BINARY_CHARSET &&
		     (f->type >= MARIA_TINY_BLOB || f->type == MARIA_BIT);
	unsigned long length = 400; /* enough for every number and time */
	char is_null = 0, cut = 0;
	struct maria_bind b = {.length = &length, .is_null = &is_null, .error = &cut};
	double number = 0;

	b.buffer_type = real ? MARIA_DOUBLE : MARIA_STRING;
	buf_clear(&s->text);
	/* The first round tells the length of a value that does not fit. */
	for (unsigned long size = 0; !is_null && length >= size;) {
		b.buffer_length = size = length + 1;
		b.buffer = real ? (void *)&number : buf_reserve(&s->text, b.buffer_length);
		if (!b.buffer)
			break;
		if (maria.stmt_fetch_column(handle, &b, column, 0))
			return err_set(e, ERR_PROTOCOL, "cannot read column %u", column + 1);
	}
	if (is_null || real)
		return sql_slot_set(s, is_null ? value_null() : value_real(number), e);
	s->text.len = b.buffer ? length : 0;
	int rc = sql_slot_use_text(s, bytes ? VALUE_BLOB : VALUE_TEXT, e);
	s->decimal = exact;
	if (rc == 0 && exact)
		sql_slot_try_integer(s);
	return rc;
}

static int read_outputs(void *handle, const struct sql_query *q, struct sql_slot *slots,
			struct err *e)
{
	void *columns = maria.stmt_metadata(handle);
	int rc = columns ? sql_query_check_columns(q, maria.columns(columns), e)
			 : err_set(e, ERR_NOMEM, "no memory for a result");

	for (uint32_t i = 0; i < q->outputs_n && !rc; i++)
		rc = read_column(handle, i, maria.column(columns, i), &slots[q->first_output + i],
				 e);
	maria.free_result(columns);
	return rc;
}

static int execute(struct sql_link *l, const struct sql_query *q, struct sql_slot *slots,
		   uint64_t *ret_rows, struct err *e)
{
	struct link_prepared *p = &of(l)->queries[q->number];
	bool failed = !bind_inputs(p, q, slots) || maria.stmt_execute(p->handle);
	bool has_result = false;
	uint64_t rows = 0;
	int rc = 0;

	/* CALL has several results. */
	while (!failed) {
		if (maria.stmt_field_count(p->handle)) {
			int got;
			has_result = true;
			while ((got = maria.stmt_fetch(p->handle)) == 0 || got == MARIA_TRUNCATED) {
				if (rows++ == 0 && q->outputs_n)
					rc = read_outputs(p->handle, q, slots, e);
			}
			failed = got != MARIA_NO_DATA;
		}
		if (failed || !maria.stmt_more_results(p->handle))
			break;
		failed = maria.stmt_next_result(p->handle) > 0;
	}
	if (failed)
		return sent(mysql_error(&of(l)->link, p->handle, e));
	*ret_rows = has_result ? rows : maria.stmt_changes(p->handle);
	return has_result ? rc : sql_query_check_columns(q, 0, e);
}

static const struct sql_protocol protocol = {set_isolation, prepare, execute, control};

static void close_link(struct source *s)
{
	struct over_mysql *m = of(s);

	/* After the connection, so that closing the statements sends nothing. */
	mysql_link_close(&m->link);
	for (size_t i = 0; i < SQL_QUERIES_MAX; i++)
		forget(&m->queries[i]);
	free(m);
}

static int open_as(const struct source_kind *kind, const char *database, struct source **ret_source,
		   const struct connect_options *o, struct err *e)
{
	struct over_mysql *m = calloc(1, sizeof *m);
	bool missing = false;

	if (!m)
		return err_set(e, ERR_NOMEM, "no memory for a connection");
	m->base = (struct sql_link){.base.kind = kind, .protocol = &protocol};
	int rc = mysql_link_open(&m->link, o, database, &missing, e);
	if (rc == 0 && missing)
		rc = err_set(e, ERR_NOT_FOUND, "there is no database '%s'", m->link.database);
	/* With a server's default of 0, single statements would never be committed. */
	if (rc == 0)
		rc = mysql_run(&m->link, slice_str("SET autocommit = 1"), e);
	if (rc) {
		close_link(&m->base.base);
		return rc;
	}
	*ret_source = &m->base.base;
	return 0;
}

static int open_mysql(struct source **ret_source, const struct connect_options *o, struct err *e)
{
	return open_as(&sql_link_mysql, "loadtest", ret_source, o, e);
}

static int open_drover(struct source **ret_source, const struct connect_options *o, struct err *e)
{
	return open_as(&sql_link_drover_mysql, "main", ret_source, o, e);
}

static void version(struct source *s, char *ret_text, size_t size)
{
	snprintf(ret_text, size, "%s", of(s)->link.version);
}

const struct source_kind sql_link_mysql = {
	.name = "mysql",
	.text = "MySQL",
	.open = open_mysql,
	.close = close_link,
	.version = version,
};

const struct source_kind sql_link_drover_mysql = {
	.name = "drover",
	.text = "drover",
	.open = open_drover,
	.close = close_link,
	.version = version,
};
