/* A channel over the MySQL protocol, with text statements. A request of one statement runs with
 * autocommit, and a longer one between BEGIN and COMMIT. */
#include "common/clock.h"
#include "common/url.h"
#include "console/client/libmariadb.h"
#include "console/client/mysql_link.h"
#include "console/testing/stress/channel_driver.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define NO_QUORUM_NUMBER 1290
#define TIMEOUT_NUMBER 3024

struct connection {
	struct mysql_link mysql;
	const struct channel_options *o;
	const char *address;
	bool missing;	/* the namespace did not exist yet, so it is not selected */
	bool caught_up; /* a linearizable read has succeeded on this connection */
	int level;	/* the session's drover_read_consistency; -1: not set */
	struct buf text;
};

static void close_connection(void *link)
{
	struct connection *c = link;

	mysql_link_close(&c->mysql);
	buf_done(&c->text);
	free(c);
}

static void put_url(struct buf *b, const struct channel_options *o, const struct channel_host *host)
{
	buf_put_text(b, "mysql://");
	url_encode(b, o->user ? o->user : "root");
	buf_printf(b, "@%s?ssl-mode=%s", host->address, host->tls ? "VERIFY_IDENTITY" : "DISABLED");
	if (host->tls && o->ca_file) {
		buf_put_text(b, "&ssl-ca=");
		url_encode(b, o->ca_file);
	}
}

static int open_connection(void **ret_link, const struct channel_options *o,
			   const struct channel_host *host, struct err *e)
{
	/* SET GLOBAL may have turned autocommit off. mysql_link_open makes lock waits so long that
	 * the node would never report a failure in time. The counters are created by recursion. */
	static const char session[] = "SET autocommit = 1, innodb_lock_wait_timeout = DEFAULT, "
				      "cte_max_recursion_depth = 1000000";
	struct connection *c = calloc(1, sizeof *c);

	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for a connection");
	*c = (struct connection){.o = o, .address = host->address, .level = -1};
	buf_init(&c->text, SQL_REQUEST_BYTES_MAX);
	put_url(&c->text, o, host);
	const struct connect_options source = {
		.address = buf_str(&c->text), .password = o->password, .timeout_ms = o->timeout_ms};
	int rc = mysql_link_open(&c->mysql, &source, o->namespace, &c->missing, e);
	if (rc == 0 && strncmp(c->mysql.version, "drover ", 7) != 0)
		rc = err_set(e, ERR_PROTOCOL, "%s is %s, not a drover node", host->address,
			     c->mysql.version);
	if (rc == 0)
		rc = mysql_run(&c->mysql, slice_str(session), e);
	if (rc) {
		close_connection(c);
		return rc;
	}
	*ret_link = c;
	return 0;
}

/* Turns an error of mysql_link.h into a status. Only the statement that `commits` can have an
 * unknown outcome: a transaction that loses its connection earlier is rolled back. */
static int failed(struct connection *c, bool commits, struct err *e)
{
	if (e->code == ERR_CLOSED && commits)
		e->code = ERR_UNKNOWN_OUTCOME;
	else if (c->mysql.number == NO_QUORUM_NUMBER)
		e->code = ERR_NO_QUORUM;
	else if (c->mysql.number == TIMEOUT_NUMBER)
		e->code = ERR_TIMEOUT;
	return err_wrap(e, "%s", c->address);
}

static int send_text(struct connection *c, const struct channel_call *call, struct slice text,
		     bool commits, struct err *e)
{
	if (clock_mono_ms() >= call->deadline_ms)
		return err_set(e, ERR_TIMEOUT, "%s: timed out", c->address);
	return mysql_run(&c->mysql, text, e) ? failed(c, commits, e) : 0;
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

/* Puts statement *at into c->text, and advances *at. Repetitions of an INSERT become further rows
 * of it, as in a MySQL application. */
static int compose(struct connection *c, const struct client_request *r, size_t *at, struct err *e)
{
	const struct client_statement *s = &r->statements[(*at)++];
	const uint8_t *row = memmem(s->text.p, s->text.n, "(?", 2), *end = s->text.p + s->text.n;
	const uint8_t *rest =
		row ? (const uint8_t *)memchr(row, ')', (size_t)(end - row)) + 1 : end;

	buf_clear(&c->text);
	put_bound(&c->text, slice_of(s->text.p, (size_t)(rest - s->text.p)), s->params);
	for (; row && *at < r->statements_n && r->statements[*at].text.p == s->text.p; (*at)++) {
		buf_put_text(&c->text, ",");
		put_bound(&c->text, slice_of(row, (size_t)(rest - row)), r->statements[*at].params);
	}
	buf_append(&c->text, rest, (size_t)(end - rest));
	if (!buf_ok(&c->text) || c->text.len >= c->mysql.packet_bytes)
		return err_set(e, ERR_LIMIT, "the statement is larger than max_allowed_packet");
	return 0;
}

static int run_write(struct connection *c, const struct channel_call *call, struct err *e)
{
	const struct client_request *r = call->request;
	size_t at = 0;
	int rc = compose(c, r, &at, e);

	if (rc || at == r->statements_n)
		return rc ? rc : send_text(c, call, buf_slice(&c->text), true, e);
	rc = send_text(c, call, slice_str("BEGIN"), false, e);
	for (at = 0; rc == 0 && at < r->statements_n;) {
		rc = compose(c, r, &at, e);
		if (rc == 0)
			rc = send_text(c, call, buf_slice(&c->text), false, e);
	}
	if (rc == 0)
		return send_text(c, call, slice_str("COMMIT"), true, e);
	/* The next BEGIN would commit what is left open. These statuses close the connection. */
	if (rc != ERR_CLOSED && rc != ERR_TIMEOUT && rc != ERR_NO_QUORUM &&
	    mysql_run(&c->mysql, slice_str("ROLLBACK"), NULL))
		rc = e->code = ERR_CLOSED;
	return rc;
}

static int set_level(struct connection *c, const struct channel_call *call, struct err *e)
{
	static const char *const statements[] = {
		[SQL_SESSION] = "SET drover_read_consistency = 'session'",
		[SQL_STALE] = "SET drover_read_consistency = 'stale'",
		[SQL_LINEARIZABLE] = "SET drover_read_consistency = 'linearizable'",
	};
	enum sql_level level = call->request->level;

	/* A MySQL session covers one node, which may lack what was written through another. */
	if (level == SQL_SESSION && !c->caught_up)
		level = SQL_LINEARIZABLE;
	if ((int)level == c->level)
		return 0;
	int rc = send_text(c, call, slice_str(statements[level]), false, e);
	if (rc == 0)
		c->level = (int)level;
	return rc;
}

static int run_read(struct connection *c, const struct channel_call *call, struct err *e)
{
	struct sql_rows_writer rows;
	unsigned long *lengths;
	uint64_t rows_n = 0;
	size_t at = 0;
	void *result;
	char **row;
	int rc = set_level(c, call, e);

	if (rc || (rc = compose(c, call->request, &at, e)))
		return rc;
	if (mysql_ask(&c->mysql, buf_slice(&c->text), &result, e))
		return failed(c, false, e);
	unsigned columns_n = maria.field_count(c->mysql.connection);
	sql_rows_begin(&rows, call->results, columns_n);
	for (unsigned i = 0; i < columns_n; i++)
		sql_rows_column(&rows, "", "");
	while ((rc = mysql_next(&c->mysql, result, &row, &lengths, e)) == 0 && row) {
		for (unsigned i = 0; i < columns_n; i++)
			channel_put_cell(call->results, slice_of(row[i], lengths[i]));
		rows_n++;
	}
	sql_rows_end(&rows, rows_n, false);
	maria.free_result(result);
	if (rc)
		return failed(c, false, e);
	c->caught_up |= c->level == SQL_LINEARIZABLE;
	return 0;
}

static int run_request(void *link, const struct channel_call *call, struct err *e)
{
	struct connection *c = link;

	if (c->missing && call->request->namespace) {
		if (mysql_choose(&c->mysql, c->o->namespace, e))
			return failed(c, false, e);
		c->missing = false;
	}
	return call->request->mode == SQL_READ ? run_read(c, call, e) : run_write(c, call, e);
}

const struct channel_driver channel_mysql = {open_connection, close_connection, run_request};
