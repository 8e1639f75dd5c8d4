/* A connection over MySQL's protocol, with text statements. Outside of a transaction, a request of
 * one statement runs with autocommit, and a longer one between BEGIN and COMMIT. */
#include "console/client/sql_connection.h"

#include "common/clock.h"
#include "console/client/libmariadb.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define NO_QUORUM_NUMBER 1290
#define TIMEOUT_NUMBER 3024

/* Turns an error of mysql_link.h into a status. Only the statement that `commits` can have an
 * unknown outcome: a transaction that loses its connection earlier is rolled back. */
static int failed(struct sql_connection *c, bool commits, struct err *e)
{
	if (e->code == ERR_CLOSED && commits)
		e->code = ERR_UNKNOWN_OUTCOME;
	else if (c->mysql.link.number == NO_QUORUM_NUMBER)
		e->code = ERR_NO_QUORUM;
	else if (c->mysql.link.number == TIMEOUT_NUMBER)
		e->code = ERR_TIMEOUT;
	return c->label ? err_wrap(e, "%s", c->label) : e->code;
}

static int send_text(struct sql_connection *c, uint64_t deadline_ms, struct slice text,
		     bool commits, struct err *e)
{
	if (clock_mono_ms() >= deadline_ms)
		return err_set(e, ERR_TIMEOUT, "%s: timed out", c->label ? c->label : "MySQL");
	return mysql_run(&c->mysql.link, text, e) ? failed(c, commits, e) : 0;
}

/* Appends text with the values in place of its question marks. */
static void put_bound(struct buf *b, struct slice text, const struct value *v)
{
	for (size_t i = 0; i < text.n; i++) {
		if (text.p[i] != '?')
			buf_append(b, &text.p[i], 1);
		else if (v->type == VALUE_INT)
			buf_printf(b, "%" PRId64, (v++)->i);
		else
			buf_put_quoted(b, '\'', (v++)->s);
	}
}

/* Puts statement *at into c->request, and advances *at. Repetitions of an INSERT become further
 * rows of it, as in a MySQL application. */
static int compose(struct sql_connection *c, const struct client_request *r, size_t *at,
		   struct err *e)
{
	const struct client_statement *s = &r->statements[(*at)++];
	const uint8_t *row = memmem(s->text.p, s->text.n, "(?", 2), *end = s->text.p + s->text.n;
	const uint8_t *rest =
		row ? (const uint8_t *)memchr(row, ')', (size_t)(end - row)) + 1 : end;

	buf_clear(&c->request);
	put_bound(&c->request, slice_of(s->text.p, (size_t)(rest - s->text.p)), s->params);
	for (; row && *at < r->statements_n && r->statements[*at].text.p == s->text.p; (*at)++) {
		buf_put_text(&c->request, ",");
		put_bound(&c->request, slice_of(row, (size_t)(rest - row)),
			  r->statements[*at].params);
	}
	buf_append(&c->request, rest, (size_t)(end - rest));
	if (!buf_ok(&c->request) || c->request.len >= c->mysql.link.packet_bytes)
		return err_set(e, ERR_LIMIT, "the statement is larger than max_allowed_packet");
	return 0;
}

static int run_write(struct sql_connection *c, const struct client_request *r, uint64_t deadline_ms,
		     struct err *e)
{
	size_t at = 0;
	int rc = compose(c, r, &at, e);

	if (rc)
		return rc;
	if (at == r->statements_n)
		return send_text(c, deadline_ms, buf_slice(&c->request), r->step == SQL_STEP_NONE,
				 e);
	rc = send_text(c, deadline_ms, slice_str("BEGIN"), false, e);
	for (at = 0; rc == 0 && at < r->statements_n;) {
		rc = compose(c, r, &at, e);
		if (rc == 0)
			rc = send_text(c, deadline_ms, buf_slice(&c->request), false, e);
	}
	if (rc == 0)
		return send_text(c, deadline_ms, slice_str("COMMIT"), true, e);
	/* The next BEGIN would commit what is left open. These statuses close the connection. */
	if (rc != ERR_CLOSED && rc != ERR_TIMEOUT && rc != ERR_NO_QUORUM &&
	    mysql_run(&c->mysql.link, slice_str("ROLLBACK"), NULL))
		rc = e->code = ERR_CLOSED;
	return rc;
}

static int set_level(struct sql_connection *c, const struct client_request *r, uint64_t deadline_ms,
		     struct err *e)
{
	static const char *const statements[] = {
		[SQL_SESSION] = "SET drover_read_consistency = 'session'",
		[SQL_STALE] = "SET drover_read_consistency = 'stale'",
		[SQL_LINEARIZABLE] = "SET drover_read_consistency = 'linearizable'",
	};
	enum sql_level level = r->level;

	/* A MySQL session covers one node, which may lack what was written through another. */
	if (level == SQL_SESSION && !c->mysql.caught_up)
		level = SQL_LINEARIZABLE;
	if ((int)level == c->mysql.level)
		return 0;
	int rc = send_text(c, deadline_ms, slice_str(statements[level]), false, e);
	if (rc == 0)
		c->mysql.level = (int)level;
	return rc;
}

static int run_read(struct sql_connection *c, const struct client_request *r, uint64_t deadline_ms,
		    struct err *e)
{
	struct sql_rows_writer rows;
	unsigned long *lengths;
	uint64_t rows_n = 0;
	size_t at = 0;
	void *result;
	char **row;
	int rc = c->o.sends_level ? set_level(c, r, deadline_ms, e) : 0;

	if (rc || (rc = compose(c, r, &at, e)))
		return rc;
	if (mysql_ask(&c->mysql.link, buf_slice(&c->request), &result, e))
		return failed(c, false, e);
	unsigned columns_n = maria.field_count(c->mysql.link.connection);
	sql_rows_begin(&rows, &c->results, columns_n);
	for (unsigned i = 0; i < columns_n; i++)
		sql_rows_column(&rows, "", "");
	while ((rc = mysql_next(&c->mysql.link, result, &row, &lengths, e)) == 0 && row) {
		for (unsigned i = 0; i < columns_n; i++)
			sql_connection_put_text(c, slice_of(row[i], lengths[i]));
		rows_n++;
	}
	sql_rows_end(&rows, rows_n, false);
	maria.free_result(result);
	if (rc)
		return failed(c, false, e);
	c->mysql.caught_up |= c->mysql.level == SQL_LINEARIZABLE;
	return 0;
}

static int run_mysql(struct sql_connection *c, const struct client_request *r,
		     struct sql_answer *ret_answer, struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + r->timeout_ms;
	int rc = 0;

	if (r->step == SQL_STEP_COMMIT)
		return send_text(c, UINT64_MAX, slice_str("COMMIT"), true, e);
	if (r->step == SQL_STEP_ROLLBACK)
		return send_text(c, UINT64_MAX, slice_str("ROLLBACK"), false, e);
	if (c->mysql.missing && r->namespace) {
		if (mysql_choose(&c->mysql.link, c->o.database, e))
			return failed(c, false, e);
		c->mysql.missing = false;
	}
	if (r->step == SQL_STEP_FIRST)
		rc = send_text(c, deadline_ms, slice_str("BEGIN"), false, e);
	if (rc || r->statements_n == 0)
		return rc;
	if (r->mode != SQL_READ)
		return run_write(c, r, deadline_ms, e);
	rc = run_read(c, r, deadline_ms, e);
	*ret_answer = (struct sql_answer){.results_n = 1, .results = buf_slice(&c->results)};
	return rc;
}

int sql_connection_open_mysql(struct sql_connection *c, const char *url, const char *const *setup,
			      struct err *e)
{
	const struct connect_options o = {
		.address = url, .password = c->o.password, .timeout_ms = c->o.timeout_ms};
	struct mysql_link *l = &c->mysql.link;
	int rc = mysql_link_open(l, &o, c->o.database, &c->mysql.missing, e);

	if (rc == 0 && strncmp(l->version, "drover ", 7) != 0)
		rc = err_set(e, ERR_PROTOCOL, "%s is %s, not a drover node",
			     c->label ? c->label : "the server", l->version);
	for (; rc == 0 && *setup; setup++)
		rc = mysql_run(l, slice_str(*setup), e);
	if (rc)
		mysql_link_close(l);
	snprintf(c->version, sizeof c->version, "%s", rc ? "" : l->version);
	c->mysql.caught_up = false;
	c->mysql.level = -1;
	c->run = run_mysql;
	c->is_open = rc == 0;
	return rc;
}
