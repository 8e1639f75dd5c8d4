#include "agent/mysql/session/processes.h"

#include "agent/mysql/session/access.h"
#include "agent/mysql/session/blockers.h"
#include "agent/mysql/session/session.h"
#include "agent/mysql/session/submit.h"
#include "agent/request/base/sessions.h"
#include "common/clock.h"
#include "common/proto/relay.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define KILL_WAIT_MS 5000
#define KILL_CHECK_MS 5

static bool concerns(const struct mysql_session *s, const struct mysql_session *other)
{
	const char *user = s->user, *theirs = other->user;
	size_t n = strcspn(user, "@");

	return access_role(s) == LINK_ROLE_ADMIN ||
	       (n == strcspn(theirs, "@") && memcmp(user, theirs, n) == 0);
}

/* From the node's list of sessions, since another thread may have the connection. */
static void put_info(struct buf *b, struct listed_session *listed, bool full)
{
	char text[SESSION_STATEMENT_MAX + 1];

	session_statement(listed, text);
	buf_printf(b, "nullif(substr(");
	buf_put_quoted(b, '\'', slice_str(text));
	buf_printf(b, ",1,%d),''))", full ? SESSION_STATEMENT_MAX : 100);
}

struct process_listing {
	const struct mysql_session *asker;
	struct buf *sql;
	const char *between;
};

static void put_row(struct mysql_session *at, void *listing)
{
	struct process_listing *l = listing;
	const struct mysql_session *s = l->asker;
	struct buf *b = l->sql;
	char name[USER_MAX + 64];
	bool runs = at == s || s->client->on_other_thread(at) || at->state != SESSION_IDLE;

	if (!at->connection || (!runs && at->lost) || !concerns(s, at))
		return;
	snprintf(name, sizeof name, "%s", at->user);
	name[strcspn(name, "@")] = 0;
	buf_printf(b, "%s(%u,", l->between, at->connection);
	buf_put_quoted(b, '\'', slice_str(name));
	buf_append(b, ",", 1);
	buf_put_quoted(b, '\'', slice_str(at->host));
	buf_append(b, ",", 1);
	if (at->database[0])
		buf_put_quoted(b, '\'', slice_str(at->database));
	else
		buf_printf(b, "NULL");
	buf_printf(b, ",'%s',%" PRIu64 ",'',", runs ? "Query" : "Sleep",
		   session_waited_ms(at, clock_mono_ms()) / 1000);
	put_info(b, runs ? at->listed : NULL, s->run.d.full);
	l->between = ",";
}

/* Initializes *ret_sql. */
static void select_rows(struct mysql_session *s, const char *items, struct buf *ret_sql)
{
	session_begin(s->listed, query_text(s));
	buf_init(ret_sql, SQL_REQUEST_BYTES_MAX);
	buf_printf(ret_sql, "SELECT %s FROM (VALUES ", items);
	shared_visit(s->shared, s->loop, put_row, &(struct process_listing){s, ret_sql, ""});
	buf_printf(ret_sql, ") ORDER BY 1 DESC");
}

void processes_query(struct mysql_session *s)
{
	struct buf b;

	s->run.d.full = true;
	select_rows(s,
		    "json_object('PROCESSLIST', json_group_array(json_array(column1, column2, "
		    "column3, column4, column5, column6, column7, column8)))",
		    &b);
	blockers_list(s, buf_slice(&b));
	buf_done(&b);
}

void processes_list(struct mysql_session *s)
{
	struct buf b;

	select_rows(s,
		    "column1 AS Id, column2 AS User, column3 AS Host, column4 AS db, column5 AS "
		    "Command, column6 AS Time, column7 AS State, column8 AS Info",
		    &b);
	query_replace(s, buf_str(&b));
	s->run.d.checked = true;
	buf_done(&b);
	submit_query(s, 0);
}

struct killing {
	const struct mysql_session *asker;
	bool found, allowed, runs;
};

/* Sets k->runs if `at` is the killed session and is still executing. One that waits for its client
 * does not count: its statement ends only when the client sends or reads. */
static void check_if_named(struct mysql_session *at, void *killing)
{
	struct killing *k = killing;

	if (!at->connection || at->connection != k->asker->run.d.id || !atomic_load(&at->stop))
		return;
	k->runs = at->client->on_other_thread(at) || session_is_busy(at);
	if (k->runs)
		at->client->end_sleep(at);
}

void processes_await_kill(struct mysql_session *s)
{
	struct killing k = {.asker = s};
	uint64_t now_ms = clock_mono_ms();

	s->run.purpose = FOR_QUERY;
	shared_visit(s->shared, s->loop, check_if_named, &k);
	if (atomic_exchange(&s->stop, false)) {
		query_refuse(s, 1317, "70100", "Query execution was interrupted");
	} else if (k.runs && now_ms < s->run.call.until_ms) {
		calls_sleep_until(s, now_ms + KILL_CHECK_MS);
	} else {
		if (k.runs)
			warnings_add(&s->warnings, WARNING_WARNING, 1105,
				     slice_str("The statement is being interrupted, but has not "
					       "ended yet; see SHOW PROCESSLIST"));
		query_succeed(s, 0, 0);
	}
}

static void kill_if_named(struct mysql_session *at, void *killing)
{
	struct killing *k = killing;
	const struct plan *d = &k->asker->run.d;

	if (!at->connection || at->connection != d->id)
		return;
	k->found = true;
	k->allowed = concerns(k->asker, at);
	if (!k->allowed)
		return;
	if (!d->only_query)
		at->client->kill(at);
	else if (at->client->on_other_thread(at))
		atomic_store(&at->stop, true); /* cleared by the session's next command */
	else
		atomic_store(&at->stop, at->state != SESSION_IDLE || at->procedure || at->load);
}

/* A proxy's session may be on any node. */
static void kill_elsewhere(struct mysql_session *s)
{
	char sql[64];

	snprintf(sql, sizeof sql, "CLUSTER KILL %s %" PRIu64,
		 s->run.d.only_query ? "QUERY" : "CONNECTION", s->run.d.id);
	query_replace(s, sql);
	submit_query(s, 0);
}

void processes_kill(struct mysql_session *s)
{
	unsigned long long id = s->run.d.id;
	struct killing k = {.asker = s};

	if (id == s->connection && s->run.d.only_query) {
		query_refuse(s, 1317, "70100", "Query execution was interrupted");
		return;
	}
	if (id == s->connection) {
		s->closing = true;
		struct err killed;
		my_refuse(&killed, 1927, "70100", "Connection was killed");
		query_fail_err(s, &killed);
		return;
	}
	shared_visit(s->shared, s->loop, kill_if_named, &k);
	s->run.call.until_ms = clock_mono_ms() + KILL_WAIT_MS;
	if (!k.found && id / RELAY_ID_FIRST == 1)
		kill_elsewhere(s);
	else if (!k.found)
		query_refuse(s, 1094, "HY000", "Unknown thread id: %llu", id);
	else if (!k.allowed)
		query_refuse(s, 1095, "HY000", "You are not owner of thread %llu", id);
	else if (s->run.d.only_query)
		processes_await_kill(s);
	else
		query_succeed(s, 0, 0);
}
