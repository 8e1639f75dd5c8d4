#include "agent/mysql/session/session.h"

#include "agent/mysql/session/answer.h"
#include "agent/mysql/session/failover.h"
#include "agent/mysql/session/load.h"
#include "agent/mysql/session/planning.h"
#include "agent/mysql/session/prepared.h"
#include "agent/mysql/session/procedure.h"
#include "agent/mysql/session/processes.h"
#include "agent/mysql/session/submit.h"
#include "agent/mysql/session/transaction.h"
#include "agent/request/base/service.h"
#include "agent/request/base/sessions.h"
#include "agent/request/base/statement_stats.h"
#include "agent/request/local_stream.h"
#include "common/mysql/parse/lexer.h"

#include <sodium.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* What belongs to one login. */
static void login_init(struct mysql_session *s)
{
	variables_init(&s->variables);
	warnings_init(&s->warnings);
	buf_init(&s->read_log.entries, 2 * ISOLATION_READS_BYTES_MAX);
	locked_init(&s->locked);
	read_lock_init(&s->read_lock);
	randombytes_buf(&s->identity.client, sizeof s->identity.client);
	s->identity.client |= 1; /* never 0, which means no client */
}

static void login_done(struct mysql_session *s)
{
	advisory_leave(&s->shared->advisory, s);
	temporaries_leave(s);
	variables_done(&s->variables);
	warnings_done(&s->warnings);
	prepared_free_all(s);
	transaction_free_savepoints(s);
	locked_done(&s->locked);
	read_lock_done(&s->read_lock);
	read_views_done(s);
	buf_done(&s->read_log.entries);
	prerequisite_done(&s->prerequisite);
	atomic_call_done(&s->atomic);
}

void session_init(struct mysql_session *s, struct shared_loop *loop, const char *host)
{
	struct shared *shared = loop->shared;
	unsigned sessions_n = ++shared->sessions_n;

	s->loop = loop;
	s->shared = shared;
	s->client = shared->client;
	s->id = s->connection = ++shared->last_id;
	s->cipher = "";
	snprintf(s->host, sizeof s->host, "%s", host);
	s->next = loop->first;
	if (s->next)
		s->next->previous = s;
	loop->first = s;
	loop->sessions_n++;
	if (sessions_n > shared->sessions_most)
		shared->sessions_most = sessions_n;
	login_init(s);
	temporaries_init(&s->temporaries, shared->advisory.process, s->id);
	plan_init(&s->run.d);
	s->run.at = lexer_of(slice_str(""), false);
	buf_init(&s->run.timing.text, NORMALIZE_BYTES_MAX);
	buf_init(&s->run.sql, shared->conf->request_bytes);
	buf_init(&s->run.texts, 4 * shared->conf->request_bytes);
	buf_init(&s->run.body, SQL_REQUEST_BYTES_MAX + SUBMIT_SPARE_BYTES);
	buf_init(&s->run.context, SQL_REQUEST_BYTES_MAX);
	buf_init(&s->run.attached, SQL_REQUEST_BYTES_MAX);
	buf_init(&s->run.answer.bytes, SQL_ANSWER_BYTES_MAX + SUBMIT_SPARE_BYTES);
}

bool session_abandon(struct mysql_session *s)
{
	query_timing_end(s, 0, true);
	if (session_streams(s)) {
		result_parts_fetch(s);
		return true;
	}
	if (!s->open && !s->tried && !s->read_views.first)
		return false;
	atomic_store(&s->stop, false); /* it applied only to the client's statements */
	if (read_views_release(s, SQL_STEP_ROLLBACK)) {
		s->run.purpose = FOR_NOBODY;
		return session_is_busy(s);
	}
	if (!s->open && !s->tried)
		return false;
	transaction_end(s, SQL_STEP_ROLLBACK);
	s->run.purpose = FOR_NOBODY;
	s->open = s->tried = false;
	return session_is_busy(s);
}

void session_done(struct mysql_session *s)
{
	buf_done(&s->run.timing.text);
	*(s->previous ? &s->previous->next : &s->loop->first) = s->next;
	if (s->next)
		s->next->previous = s->previous;
	s->loop->sessions_n--;
	s->shared->sessions_n--;
	load_free(s->load);
	procedure_free(s);
	ast_release(&s->run.results.memory);
	login_done(s);
	session_rest(s, 0);
	plan_done(&s->run.d);
}

void session_rest(struct mysql_session *s, size_t keep_bytes)
{
	struct query_run *run = &s->run;

	budget_clear(&run->answer);
	buf_trim(&run->answer.bytes, keep_bytes);
	buf_trim(&run->body, keep_bytes);
	buf_trim(&run->context, keep_bytes);
	buf_trim(&run->attached, keep_bytes);
	if (!s->in_transaction)
		buf_trim(&s->read_log.entries, keep_bytes);
	buf_trim(&run->sql, keep_bytes);
	if (!run->timing.begun_us)
		buf_trim(&run->timing.text, keep_bytes);
	buf_trim(&run->texts, keep_bytes);
	run->at = lexer_of(slice_str(""), false);
	buf_trim(&run->d.sql, keep_bytes);
	run->d.statements_n = 0; /* a rollback on disconnection still looks at the plan */
	buf_trim(&run->d.names, keep_bytes);
}

/* --- commands --- */

/* A new cluster can store its initial settings only after all its nodes have met. */
void session_follow_settings(struct mysql_session *s)
{
	const struct agent_conf *conf = s->shared->conf;
	struct service *svc = s->shared->service;
	uint32_t wait_ms = conf->lock_wait_ms, most_ms = conf->request_ms * 3 / 4;
	bool is_new = !local_feature_on(svc, FEATURE_SETTINGS);
	bool compat = conf->mysql_compat || (is_new && conf->initial_mysql_compat);
	bool corrected = local_feature_on(svc, FEATURE_CORRECTIONS);
	struct node_defaults defaults = {
		.lock_wait_ms = wait_ms < most_ms ? wait_ms : most_ms,
		.mysql = compat || conf->mysql_defaults || (is_new && conf->initial_mysql_defaults),
		.compat = compat,
		.replica = svc->replica != NULL,
		.event_scheduler =
			!svc->executors->events.off && local_feature_on(svc, FEATURE_APPLICATIONS),
		.corrected = corrected,
		.rejects = corrected && !conf->mysql_checks_warn,
	};

	my_lexer_announce(compat);
	variables_follow(&s->loop->globals, defaults);
	shared_follow_cluster(s->loop);
	defaults.no_replay = s->failover && !s->failover->replayable.wanted;
	if (!s->in_transaction)
		variables_follow(&s->variables, defaults);
}

void session_new_command(struct mysql_session *s)
{
	struct query_run *run = &s->run;

	run->at = lexer_of(slice_str(""), false);
	run->purpose = FOR_QUERY;
	run->step = SQL_STEP_NONE;
	run->after = AFTER_OK; /* drop the follow-up of a COMMIT that was never sent */
	query_reset_attempts(run);
	run->seeks_duplicate = run->cursor = run->binary = false;
	run->prepared = NULL;
	run->passes = 0;
	s->atomic.committed_early = false;
	atomic_store(&s->stop, false);
	session_follow_settings(s);
}

void session_query(struct mysql_session *s, struct slice sql)
{
	buf_clear(&s->run.sql);
	buf_append(&s->run.sql, sql.p, sql.n);
	if (buf_ok(&s->run.sql))
		query_start(s, buf_slice(&s->run.sql));
	else
		session_error(s, 1037, "HY001", "Out of memory for the statement");
}

/* This node may not know a database yet that was just created on another, so a query in it finds
 * out. */
void session_use(struct mysql_session *s, const char *database)
{
	struct query_run *run = &s->run;

	if (shared_has_database(s->loop, database) ||
	    strcasecmp(database, "information_schema") == 0 || strcasecmp(database, "mysql") == 0) {
		snprintf(s->database, sizeof s->database, "%s", database);
		s->track.any = s->track.database = true;
		query_succeed(s, 0, 0);
		return;
	}
	snprintf(run->database, sizeof run->database, "%s", database);
	run->purpose = FOR_USE;
	run->prepared = NULL;
	query_replace(s, "SELECT 1");
	submit_query(s, 0);
}

void session_list_fields(struct mysql_session *s, struct slice table)
{
	buf_clear(&s->run.sql);
	buf_put_text(&s->run.sql, "SELECT * FROM ");
	my_name_print(table, &s->run.sql);
	query_list_fields(s);
}

bool session_rolls_back(struct mysql_session *s)
{
	if (!s->open && !s->read_views.first)
		return false;
	s->run.after = AFTER_COMMAND;
	transaction_end(s, SQL_STEP_ROLLBACK);
	return true;
}

void session_reset(struct mysql_session *s)
{
	transaction_leave(s);
	s->next_read_only = false;
	s->next_level = 0;
	variables_done(&s->variables);
	variables_init(&s->variables);
	prepared_free_all(s);
	advisory_leave(&s->shared->advisory, s);
	temporaries_leave(s);
	s->last_id = 0;
	s->changes = s->found_rows = 0;
}

void session_change_user(struct mysql_session *s)
{
	size_t kept = offsetof(struct mysql_session, user);

	login_done(s);
	memset((char *)s + kept, 0, sizeof *s - kept);
	login_init(s);
}

void session_error(struct mysql_session *s, unsigned number, const char *state, const char *text)
{
	char extended[ERR_TEXT_MAX];

	s->changes = -1;
	if (procedure_failed(s, number, state, text) ||
	    atomic_call_undoes(s, 0, number, state, text) ||
	    (s->failover && failover_takes_error(s)))
		return;
	if (s->atomic.committed_early) {
		snprintf(extended, sizeof extended,
			 "%.400s (earlier writes of its stored functions were already committed)",
			 text);
		text = extended;
		s->atomic.committed_early = false;
	}
	warnings_add(&s->warnings, WARNING_ERROR, number, slice_str(text));
	snprintf(s->warnings.error_state, sizeof s->warnings.error_state, "%s", state);
	if (load_refused(s, number, state, text))
		return;
	query_timing_end(s, 0, true);
	s->client->error(s, number, state, text);
}

/* --- waiting --- */

void session_submit(struct mysql_session *s, rpc_done *done, void *ctx)
{
	s->state = SESSION_WAITS;
	s->run.local.done = done;
	s->run.local.ctx = ctx;
	if (session_streams(s))
		local_fetch(s->shared->service, &s->run.local, s->parts.stream, s->parts.cancels);
	else
		local_sql(s->shared->service, &s->run.local);
}

void session_answered(struct mysql_session *s, int status, struct slice body)
{
	submit_keep_answer(s, status, body);
}

bool session_respond(struct mysql_session *s)
{
	if (!session_streams(s))
		return !s->parts.first_id && answer_take_here(s);
	result_parts_take(s);
	return true;
}

void session_resume(struct mysql_session *s)
{
	enum session_state was = s->state;

	s->state = SESSION_IDLE;
	if (was == SESSION_SENDS && session_streams(s))
		result_parts_fetch(s);
	else if (was == SESSION_SENDS)
		budget_clear(&s->run.answer);
	else if (was == SESSION_SLEEPS && s->run.d.kind == PLAN_KILL)
		processes_await_kill(s);
	else if (was == SESSION_SLEEPS)
		calls_wake(s);
	else if (was == SESSION_YIELDS)
		query_check_killed(s);
	else if (session_streams(s))
		result_parts_take(s);
	else if (s->parts.first_id)
		result_parts_end(s);
	else if (!s->lost || s->run.purpose == FOR_NOBODY)
		answer_take(s);
	else if (s->run.step == SQL_STEP_FIRST && !s->run.snapshot_client)
		s->open = true; /* the transaction may be open, for session_abandon() to end */
	if (!s->lost)
		query_go_on(s);
}

void session_continue(struct mysql_session *s)
{
	planning_continue(s);
}

void session_update_list(struct mysql_session *s)
{
	bool pauses = s->state == SESSION_SLEEPS || s->state == SESSION_YIELDS ||
		      s->state == SESSION_MOVES;

	if (pauses && !session_runs(s->listed))
		session_begin(s->listed, query_text(s));
	else if (s->state == SESSION_IDLE)
		session_end(s->listed);
}
