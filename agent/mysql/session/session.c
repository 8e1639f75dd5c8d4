/* Statements that concern the session itself, or the server's other sessions. */
#include "agent/mysql/wire/conn.h"
#include "common/clock.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

void session_replace(struct mysql_conn *c, const char *sql)
{
	struct plan *d = &c->run.d;

	buf_clear(&d->sql);
	buf_append(&d->sql, sql, strlen(sql));
	d->ends[0] = d->sql.len;
	d->statements_n = 1;
	d->kind = PLAN_READ;
	d->authorized = true;
	d->schema = 0; /* it is not about the client's tables */
}

static void put_quoted(struct buf *b, const char *text)
{
	buf_append(b, "'", 1);
	for (; *text; text++)
		buf_append(b, *text == '\'' ? "''" : text, *text == '\'' ? 2 : 1);
	buf_append(b, "'", 1);
}

struct value session_variable(const struct mysql_session *s, struct slice name)
{
	char text[VARIABLE_NAME_MAX + 1];
	struct value value;
	int n = snprintf(text, sizeof text, "@%.*s", (int)name.n, (const char *)name.p);

	if (n >= (int)sizeof text || !variables_get(&s->variables, slice_str(text), &value))
		return value_null();
	return value;
}

static uint64_t whole(const struct ast *x, uint64_t otherwise)
{
	char text[24];

	if (!x || x->kind != AST_INTEGER || x->text.n >= sizeof text)
		return otherwise;
	snprintf(text, sizeof text, "%.*s", (int)x->text.n, (const char *)x->text.p);
	return strtoull(text, NULL, 10);
}

void session_warnings(struct mysql_conn *c, const struct ast *show)
{
	const struct warnings *w = &c->session.warnings;
	bool errors = show && show->word == W_ERRORS;
	const struct ast *limit = show ? ast_find(show, AST_LIMIT) : NULL;
	struct buf b;

	buf_init(&b, 2 * WARNINGS_BYTES_MAX + 1024);
	if (show && show->flags & AST_F_ALL)
		buf_printf(&b, "SELECT %u AS `@@session.%s_count`", errors ? w->errors_n : w->n,
			   errors ? "error" : "warning");
	else
		warnings_select(w, errors, whole(limit ? limit->first->next : NULL, 0),
				whole(limit ? limit->first : NULL, UINT64_MAX), &b);
	session_replace(c, buf_str(&b));
	buf_done(&b);
	submit_query(c, 0);
}

/* Others' connections are for admins only to see and to end, as in MySQL. */
static bool concerns(const struct mysql_conn *c, const struct mysql_conn *other)
{
	const char *user = c->session.user, *theirs = other->session.user;
	size_t n = strcspn(user, "@");

	return c->session.role == LINK_ROLE_ADMIN ||
	       (n == strcspn(theirs, "@") && memcmp(user, theirs, n) == 0);
}

/* From the node's list of sessions, since another thread may have the connection. */
static void put_info(struct buf *b, struct session *listed, bool full)
{
	char text[SESSION_STATEMENT_MAX + 1];

	session_statement(listed, text);
	buf_printf(b, "nullif(substr(");
	put_quoted(b, text);
	buf_printf(b, ",1,%d),''))", full ? SESSION_STATEMENT_MAX : 100);
}

void session_processes(struct mysql_conn *c)
{
	uint64_t now_ms = clock_mono_ms();
	const char *between = "";
	struct buf b;

	session_begin(c->listed, query_text(c));
	buf_init(&b, SQL_REQUEST_BYTES_MAX);
	buf_printf(&b,
		   "SELECT column1 AS Id, column2 AS User, column3 AS Host, column4 AS db, "
		   "column5 AS Command, column6 AS Time, column7 AS State, column8 AS Info FROM "
		   "(VALUES ");
	for (const struct mysql_conn *at = server_connections(c->server); at; at = at->next) {
		char name[USER_MAX + 64];
		bool runs = at == c || atomic_load(&at->away) || at->asked;
		if ((!runs && at->lost) || !concerns(c, at))
			continue;
		snprintf(name, sizeof name, "%s", at->session.user);
		name[strcspn(name, "@")] = 0;
		buf_printf(&b, "%s(%u,", between, at->id);
		put_quoted(&b, name);
		buf_append(&b, ",", 1);
		put_quoted(&b, at->host);
		buf_append(&b, ",", 1);
		if (at->session.database[0])
			put_quoted(&b, at->session.database);
		else
			buf_printf(&b, "NULL");
		buf_printf(&b, ",'%s',%" PRIu64 ",'',", runs ? "Query" : "Sleep",
			   conn_waited_ms(at, now_ms) / 1000);
		put_info(&b, runs ? at->listed : NULL, c->run.d.full);
		between = ",";
	}
	buf_printf(&b, ")");
	session_replace(c, buf_str(&b));
	buf_done(&b);
	submit_query(c, 0);
}

void session_kill(struct mysql_conn *c)
{
	for (struct mysql_conn *at = server_connections(c->server); at; at = at->next) {
		if (at->id != c->run.d.id)
			continue;
		if (at == c && c->run.d.only_query) {
			query_refuse(c, 1317, "70100", "Query execution was interrupted");
			return;
		}
		if (at == c) {
			c->closing = true;
			query_refuse(c, 1927, "70100", "Connection was killed");
			return;
		}
		if (!concerns(c, at)) {
			query_refuse(c, 1095, "HY000", "You are not owner of thread %u", at->id);
			return;
		}
		if (c->run.d.only_query) {
			atomic_store(&at->stop, at->asked || at->routines);
			query_give_up(at);
		} else {
			server_kill(at);
		}
		query_succeed(c, 0, 0);
		return;
	}
	query_refuse(c, 1094, "HY000", "Unknown thread id: %llu", (unsigned long long)c->run.d.id);
}

/* This node may not know a database yet that was just created on another, so a query in it finds
 * out. */
void session_use(struct mysql_conn *c, const char *database)
{
	struct run *run = &c->run;

	if (server_has_database(c->server, database) ||
	    strcasecmp(database, "information_schema") == 0) {
		snprintf(c->session.database, sizeof c->session.database, "%s", database);
		track_database(&c->session.track);
		query_succeed(c, 0, 0);
		return;
	}
	snprintf(run->database, sizeof run->database, "%s", database);
	run->purpose = FOR_USE;
	run->prepared = NULL;
	session_replace(c, "SELECT 1");
	submit_query(c, 0);
}

void session_run(struct mysql_conn *c)
{
	const struct ast *x = c->run.d.tree;

	switch (x->kind) {
	case AST_PREPARE:
		named_prepare(c, x);
		break;
	case AST_EXECUTE:
		named_execute(c, x);
		break;
	case AST_DEALLOCATE:
		named_deallocate(c, x);
		break;
	case AST_LOAD:
		load_begin(c, x);
		break;
	case AST_SAVEPOINT:
		savepoint_run(c, x);
		break;
	case AST_LOCK_TABLES:
	case AST_UNLOCK:
		locked_run(c, x);
		break;
	case AST_CALL:
		if (call_of(x->text) == CALL_NONE)
			routine_function(c, x);
		else
			calls_begin(c, x);
		break;
	case AST_INVOKE:
		routine_call(c, x);
		break;
	case AST_BLOCK:
		routine_block(c, x);
		break;
	case AST_SHOW:
		session_warnings(c, x);
		break;
	default:
		query_refuse(c, 1235, "42000",
			     "This version of drover doesn't yet support this statement");
		break;
	}
}
