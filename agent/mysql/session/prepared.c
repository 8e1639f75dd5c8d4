#include "agent/mysql/session/prepared.h"

#include "agent/mysql/session/planning.h"
#include "agent/mysql/session/saved.h"
#include "agent/mysql/session/session.h"
#include "agent/mysql/session/submit.h"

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
	p->has_long_data = false;
}

void prepared_reset(struct mysql_session *s, struct mysql_prepared *p)
{
	s->client->close_cursor(p);
	free_long_data(p);
}

static void free_one(struct mysql_session *s, struct mysql_prepared *p)
{
	if (s->saved)
		saved_forget(s->saved, p);
	prepared_reset(s, p);
	free(p->params);
	free(p);
}

void prepared_free_all(struct mysql_session *s)
{
	while (s->prepared) {
		struct mysql_prepared *p = s->prepared;
		s->prepared = p->next;
		free_one(s, p);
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

/* Moves the statement to the front of the list, so that frequently used statements are found
 * quickly among the thousands that a driver may cache. */
struct mysql_prepared *prepared_find(struct mysql_session *s, uint32_t id)
{
	struct mysql_prepared **at = find(s, id), *p = *at;

	if (p) {
		*at = p->next;
		p->next = s->prepared;
		s->prepared = p;
		p->used = true;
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
	free_one(s, p);
}

const struct mysql_prepared *prepared_current(const struct mysql_session *s)
{
	const struct mysql_prepared *p = s->run.prepared;

	return p && s->run.at.end == (const uint8_t *)p->text + p->text_n ? p : NULL;
}

void prepared_describe(struct mysql_session *s)
{
	const struct plan *d = &s->run.d;
	bool may_read = d->kind == PLAN_READ || d->kind == PLAN_AUTO;

	if (may_read && (!d->needs_database || s->database[0]))
		submit_query(s, SQL_DESCRIBE);
	else
		prepared_described(s, NULL);
}

void prepared_described(struct mysql_session *s, struct sql_result *rows)
{
	struct client_result result = {.kind = RESULT_PREPARED,
				       .rows = rows,
				       .answer = &s->run.answer,
				       .plan = &s->run.d,
				       .prepared = s->run.prepared,
				       .binary = true};
	struct err e;
	int rc;

	if (s->run.prepared->name[0])
		query_succeed(s, 0, 0);
	else if ((rc = s->client->result(s, &result, &e)) < 0)
		query_fail_err(s, &e);
}

/* The statement is freed, since the client never learns its id. */
void prepared_failed(struct mysql_session *s)
{
	struct mysql_prepared *p = s->run.prepared;

	s->run.prepared = NULL;
	prepared_remove(s, p->id);
}

struct mysql_prepared *prepared_add(struct mysql_session *s, uint32_t id, struct slice sql)
{
	bool fits = s->prepared_n < PREPARED_MAX &&
		    s->prepared_bytes + sql.n <= s->shared->conf->request_bytes;
	struct mysql_prepared *p = fits ? calloc(1, sizeof *p + sql.n + 1) : NULL;

	if (!p)
		return NULL;
	if (sql.n)
		memcpy(p->text, sql.p, sql.n);
	p->text_n = sql.n;
	memcpy(p->database, s->database, sizeof p->database);
	p->modes = s->variables.modes;
	p->id = id;
	p->used = p->changed = true;
	p->next = s->prepared;
	s->prepared = p;
	s->prepared_n++;
	s->prepared_bytes += sql.n;
	return p;
}

struct mysql_prepared *prepared_keep(struct mysql_session *s, struct slice sql)
{
	struct mysql_prepared *p = prepared_add(s, s->prepared_ids + 1, sql);

	if (!p) {
		query_refuse(s, 1461, "42000",
			     "Can't create more than max_prepared_stmt_count statements (%d per "
			     "connection, or their total text is too large)",
			     PREPARED_MAX);
		return NULL;
	}
	s->prepared_ids++;
	return p;
}

bool prepared_expect(struct mysql_prepared *p, uint32_t params_n)
{
	free(p->params); /* of an earlier try, with other definitions */
	p->params = calloc(params_n + 1, sizeof *p->params);
	p->params_n = p->params ? params_n : 0;
	return p->params != NULL;
}

void prepared_prepare(struct mysql_session *s, struct slice sql)
{
	struct query_run *run = &s->run;
	struct mysql_prepared *p = prepared_keep(s, sql);

	if (!p)
		return;
	run->purpose = FOR_PREPARED;
	run->binary = true;
	run->prepared = p;
	prepared_go_on(s);
}

void prepared_go_on(struct mysql_session *s)
{
	struct query_run *run = &s->run;
	struct mysql_prepared *p = run->prepared;
	struct err e;

	run->at = lexer_of(slice_of(p->text, p->text_n), false);
	int rc = query_translate(s, &e);
	if (rc == 2) {
		planning_wait(s);
		return;
	}
	struct lexeme next = lexer_peek(&run->at);
	if (rc == 1 && next.kind != LEXEME_END) {
		run->left = 0; /* the error is not in the first statement */
		rc = err_set(&e, ERR_INVALID,
			     "You have an error in your SQL syntax: only one statement can be "
			     "prepared at a time");
	}
	if (rc == 1 && run->d.params_n > SQL_PARAMS_MAX)
		rc = my_refuse(&e, 1390, "HY000", PREPARED_TOO_MANY_PARAMS);
	if (rc == 0)
		rc = my_refuse(&e, 1065, "42000", "Query was empty");
	if (rc < 0) {
		query_fail_err(s, &e);
		return;
	}
	if (!prepared_expect(p, run->d.params_n)) {
		query_fail(s, ERR_NOMEM, "Out of memory for parameters");
	} else {
		prepared_describe(s);
	}
}

void prepared_begin(struct mysql_session *s, struct mysql_prepared *p)
{
	s->client->close_cursor(p);
	if (!p->has_long_data)
		free_long_data(p);
	p->has_long_data = false;
}

void prepared_execute(struct mysql_session *s, struct mysql_prepared *p, bool cursor)
{
	s->run.cursor = cursor;
	s->run.binary = true;
	s->run.prepared = p;
	query_start(s, slice_of(p->text, p->text_n));
}

bool prepared_long_data(struct mysql_session *s, struct mysql_prepared *p, uint16_t at,
			struct slice data)
{
	uint64_t most = s->shared->conf->request_bytes;

	if (!p->has_long_data)
		free_long_data(p);
	p->has_long_data = true;
	if (!p->params[at].long_data) {
		p->params[at].long_data = calloc(1, sizeof *p->params[at].long_data);
		if (!p->params[at].long_data)
			return true;
		buf_init(p->params[at].long_data, most);
	}
	p->long_bytes += data.n;
	if (p->long_bytes <= most)
		buf_append(p->params[at].long_data, data.p, data.n);
	return p->long_bytes <= most;
}
