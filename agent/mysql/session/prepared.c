/* Prepared statements. Their text is kept and translated at each execution, since the result may
 * depend on the session. The store caches SQLite's prepared statements by their text. */
#include "agent/mysql/wire/conn.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PREPARED_MAX 16382 /* per session; MySQL's default, which drivers' caches stay below */

static void free_long_data(struct mysql_prepared *p)
{
	for (uint32_t i = 0; i < p->params_n; i++) {
		if (!p->params[i].long_data)
			continue;
		buf_done(p->params[i].long_data);
		free(p->params[i].long_data);
		p->params[i].long_data = NULL;
	}
	p->long_bytes = 0;
}

static void free_one(struct mysql_prepared *p)
{
	cursor_close(p);
	free_long_data(p);
	free(p->params);
	free(p);
}

void prepared_free_all(struct mysql_session *s)
{
	while (s->prepared) {
		struct mysql_prepared *p = s->prepared;
		s->prepared = p->next;
		free_one(p);
	}
	s->prepared_n = 0;
	s->prepared_bytes = 0;
}

static struct mysql_prepared **find(struct mysql_session *s, uint32_t id)
{
	struct mysql_prepared **at = &s->prepared;

	while (*at && (*at)->id != id)
		at = &(*at)->next;
	return at;
}

/* Those that are in use come first, since a driver's cache may have thousands of others. */
static struct mysql_prepared *find_for_use(struct mysql_session *s, uint32_t id)
{
	struct mysql_prepared **at = find(s, id), *p = *at;

	if (p) {
		*at = p->next;
		p->next = s->prepared;
		s->prepared = p;
	}
	return p;
}

void prepared_remove(struct mysql_session *s, uint32_t id)
{
	struct mysql_prepared **at = find(s, id), *p = *at;

	if (!p)
		return;
	*at = p->next;
	s->prepared_n--;
	s->prepared_bytes -= p->text_n;
	free_one(p);
}

/* Sends the statement's id, its parameters and its columns. */
static void put_prepared(struct mysql_conn *c, const struct mysql_prepared *p,
			 const struct rows *rows)
{
	struct packet_column param = {
		.name = slice_str("?"), .type = TYPE_VAR_STRING, .charset = CHARSET_BINARY};
	uint32_t columns_n = rows ? rows->columns_n : 0;

	packet_begin(&c->packets);
	wire_u8(&c->out, 0);
	wire_u32(&c->out, p->id);
	wire_u16(&c->out, (uint16_t)columns_n);
	wire_u16(&c->out, (uint16_t)p->params_n);
	wire_u8(&c->out, 0);
	wire_u16(&c->out, 0);
	packet_end(&c->packets);
	for (uint32_t i = 0; i < p->params_n; i++)
		packet_column(&c->packets, &param, false);
	if (p->params_n)
		packet_eof(&c->packets, conn_status(c, false), 0);
	if (columns_n) {
		rows_put_columns(rows, &c->packets, false);
		packet_eof(&c->packets, conn_status(c, false), 0);
	}
}

void prepared_describe(struct mysql_conn *c)
{
	const struct plan *d = &c->run.d;
	bool may_read = d->kind == PLAN_READ || d->kind == PLAN_AUTO;

	if (may_read && (!d->needs_database || c->session.database[0]))
		submit_query(c, SQL_DESCRIBE);
	else
		prepared_described(c, NULL);
}

void prepared_described(struct mysql_conn *c, const struct rows *rows)
{
	if (c->run.prepared->name[0])
		query_succeed(c, 0, 0);
	else
		put_prepared(c, c->run.prepared, rows);
}

/* The statement is freed, since the client never learns its id. */
void prepared_failed(struct mysql_conn *c)
{
	struct mysql_prepared *p = c->run.prepared;

	c->run.prepared = NULL;
	prepared_remove(&c->session, p->id);
}

struct mysql_prepared *prepared_keep(struct mysql_conn *c, struct slice sql)
{
	struct mysql_session *s = &c->session;
	bool fits = s->prepared_n < PREPARED_MAX &&
		    s->prepared_bytes + sql.n <= server_conf(c->server)->request_bytes;
	struct mysql_prepared *p = fits ? calloc(1, sizeof *p + sql.n + 1) : NULL;

	if (!p) {
		query_refuse(c, 1461, "42000",
			     "Can't create more than max_prepared_stmt_count statements (%d of a "
			     "connection, or their text is too large)",
			     PREPARED_MAX);
		return NULL;
	}
	if (sql.n)
		memcpy(p->text, sql.p, sql.n);
	p->text_n = sql.n;
	memcpy(p->database, s->database, sizeof p->database);
	p->id = ++s->prepared_ids;
	p->next = s->prepared;
	s->prepared = p;
	s->prepared_n++;
	s->prepared_bytes += sql.n;
	return p;
}

bool prepared_expect(struct mysql_prepared *p, uint32_t params_n)
{
	free(p->params); /* of an earlier try, with other definitions */
	p->params = calloc(params_n + 1, sizeof *p->params);
	p->params_n = p->params ? params_n : 0;
	return p->params != NULL;
}

void prepared_prepare(struct mysql_conn *c, struct slice sql)
{
	struct run *run = &c->run;
	const char *encoding = c->session.charsets.client;

	if (encoding) {
		buf_clear(&run->texts);
		charset_read(encoding, sql, &run->texts);
		sql = buf_slice(&run->texts);
	}
	struct mysql_prepared *p = prepared_keep(c, sql);
	if (!p)
		return;
	run->purpose = FOR_PREPARED;
	run->binary = true;
	run->prepared = p;
	prepared_go_on(c);
}

void prepared_go_on(struct mysql_conn *c)
{
	struct run *run = &c->run;
	struct mysql_prepared *p = run->prepared;
	struct err e;

	run->at = lexer_of(slice_of(p->text, p->text_n), false);
	int rc = query_translate(c, &e);
	if (rc == 2) {
		query_read_catalog(c);
		return;
	}
	struct token next = lexer_peek(&run->at);
	if (rc == 1 && next.kind != TOKEN_END) {
		run->left = 0; /* the first one may be right */
		rc = err_set(
			&e, ERR_INVALID,
			"You have an error in your SQL syntax: one statement can be prepared at "
			"a time");
	}
	if (rc == 1 && run->d.params_n > SQL_PARAMS_MAX)
		rc = err_set(&e, ERR_LIMIT, PREPARED_TOO_MANY_PARAMS);
	if (rc == 0)
		rc = err_set(&e, ERR_INVALID, "#1065/42000 Query was empty");
	if (rc < 0) {
		query_fail(c, rc, e.text);
		return;
	}
	if (!prepared_expect(p, run->d.params_n)) {
		query_fail(c, ERR_NOMEM, "Out of memory for parameters");
	} else {
		prepared_describe(c);
	}
}

static void unknown(struct mysql_conn *c, const char *to)
{
	char text[96];

	snprintf(text, sizeof text, "Unknown prepared statement handler given to %s", to);
	conn_error(c, 1243, "HY000", text);
}

void prepared_execute(struct mysql_conn *c, struct slice payload)
{
	struct run *run = &c->run;
	struct rd r = rd_of(payload);
	struct mysql_prepared *p = find_for_use(&c->session, rd_u32(&r));

	run->cursor = rd_u8(&r) & 1; /* of no other kind than READ_ONLY */
	rd_u32(&r);		     /* "iterations", always 1 */
	if (!p) {
		unknown(c, "mysqld_stmt_execute");
		return;
	}
	cursor_close(p);
	if (p->executed)
		free_long_data(p);
	p->executed = true;
	/* The values point into the packet, which ends with this call, but they may be needed again
	 * if the request is sent on. So the packet is copied. */
	buf_clear(&run->sql);
	buf_append(&run->sql, r.p, rd_left(&r));
	r = rd_of(buf_slice(&run->sql));
	if (!buf_ok(&run->sql) || !params_decode(&r, p->params, p->params_n)) {
		conn_error(c, 1210, "HY000", "Incorrect arguments to mysqld_stmt_execute");
		return;
	}
	if (c->session.charsets.client) {
		buf_clear(&run->texts);
		charset_read_params(c->session.charsets.client, p->params, p->params_n,
				    &run->texts);
	}
	run->binary = true;
	run->prepared = p;
	run->at = lexer_of(slice_of(p->text, p->text_n), false);
	query_next(c);
}

/* This command has no answer: errors are reported when the statement is executed. */
void prepared_long_data(struct mysql_conn *c, struct slice payload)
{
	struct rd r = rd_of(payload);
	struct mysql_prepared *p = *find(&c->session, rd_u32(&r));
	uint16_t at = rd_u16(&r);

	if (!p || !rd_ok(&r) || at >= p->params_n)
		return;
	if (p->executed)
		free_long_data(p);
	p->executed = false;
	uint64_t most = server_conf(c->server)->request_bytes;
	if (!p->params[at].long_data) {
		p->params[at].long_data = calloc(1, sizeof *p->params[at].long_data);
		if (!p->params[at].long_data)
			return;
		buf_init(p->params[at].long_data, most);
	}
	p->long_bytes += rd_left(&r);
	if (p->long_bytes > most)
		conn_drop(c);
	else
		buf_append(p->params[at].long_data, r.p, rd_left(&r));
}

void prepared_reset(struct mysql_conn *c, struct slice payload)
{
	struct rd r = rd_of(payload);
	struct mysql_prepared *p = *find(&c->session, rd_u32(&r));

	if (!p) {
		unknown(c, "mysqld_stmt_reset");
		return;
	}
	cursor_close(p);
	free_long_data(p);
	conn_ok(c, 0, 0, false);
}

void prepared_close(struct mysql_conn *c, struct slice payload)
{
	struct rd r = rd_of(payload);

	prepared_remove(&c->session, rd_u32(&r));
}

void prepared_fetch(struct mysql_conn *c, struct slice payload)
{
	struct rd r = rd_of(payload);
	struct mysql_prepared *p = *find(&c->session, rd_u32(&r));
	uint32_t n = rd_u32(&r);

	if (p && rd_ok(&r))
		cursor_fetch(c, p, n);
	else
		unknown(c, "mysqld_stmt_fetch");
}
