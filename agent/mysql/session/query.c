#include "agent/mysql/session/query.h"

#include "agent/mysql/session/access.h"
#include "agent/mysql/session/blockers.h"
#include "agent/mysql/session/counts.h"
#include "agent/mysql/session/event_statement.h"
#include "agent/mysql/session/failover.h"
#include "agent/mysql/session/foreign.h"
#include "agent/mysql/session/load.h"
#include "agent/mysql/session/named.h"
#include "agent/mysql/session/planning.h"
#include "agent/mysql/session/prepared.h"
#include "agent/mysql/session/procedure.h"
#include "agent/mysql/session/processes.h"
#include "agent/mysql/session/session.h"
#include "agent/mysql/session/show_warnings.h"
#include "agent/mysql/session/submit.h"
#include "agent/mysql/session/time_limit.h"
#include "agent/mysql/session/transaction.h"
#include "agent/planner/error.h"
#include "common/clock.h"
#include "common/mysql/parse/parse.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define TURN_US 2000 /* for a series of statements that need no request */

const char *query_database(const struct mysql_session *s)
{
	const struct mysql_prepared *p = s->run.prepared;

	return p && p->database[0] ? p->database : s->database;
}

void query_choose_database(struct mysql_session *s)
{
	struct query_run *run = &s->run;
	const char *name = run->d.database[0] ? run->d.database : query_database(s);

	bool is_gone = run->vanished.n && !run->d.names_tables &&
		       table_set_has(&run->vanished, slice_str(name));

	/* A query on information_schema, or without tables, can run in any database. */
	if (!name[0] || is_gone || strcasecmp(name, "information_schema") == 0 ||
	    (strcasecmp(name, "mysql") == 0 && !run->d.names_tables && run->d.kind != PLAN_WRITE &&
	     !shared_has_database(s->loop, name))) {
		bool elsewhere = run->d.kind == PLAN_READ && run->d.authorized &&
				 !access_privileges(s, "main");
		name = elsewhere ? access_database(s, 0) : NULL;
		name = name ? name : "main";
	}
	size_t n = strnlen(name, sizeof run->database - 1);
	memcpy(run->database, name, n);
	run->database[n] = 0;
}

struct slice query_text(const struct mysql_session *s)
{
	const struct mysql_prepared *p = s->run.prepared;

	/* A request for another purpose may come after the statement was closed. */
	if (p && (s->run.purpose == FOR_QUERY || s->run.purpose == FOR_SET))
		return slice_of(p->text, p->text_n);
	return s->run.binary ? slice_str("") : buf_slice(&s->run.sql);
}

int query_translate(struct mysql_session *s, struct err *e)
{
	const struct mysql_prepared *own = prepared_current(s);
	struct plan_session context = {
		.database = query_database(s),
		.user = s->user,
		.account = access_account(s),
		.admin = access_role(s) == LINK_ROLE_ADMIN,
		.cipher = s->cipher,
		.connection = s->connection,
		.last_id = s->last_id,
		.changes = s->changes,
		.found_rows = s->found_rows,
		.last_rewrites = s->last_rewrites,
		.variables = &s->variables,
		.functions = local_feature_on(s->shared->service, FEATURE_MYSQL_FUNCTIONS),
		.format_2 = local_feature_on(s->shared->service, FEATURE_MYSQL_FORMAT_2),
		.typed = local_feature_on(s->shared->service, FEATURE_TYPED_REQUESTS),
		.reports_duplicates = local_feature_on(s->shared->service, FEATURE_DUPLICATE_LOCKS),
		.applications = local_feature_on(s->shared->service, FEATURE_APPLICATIONS),
		.effects = local_feature_on(s->shared->service, FEATURE_EFFECTS),
		.reads_here = !s->in_transaction && s->variables.autocommit,
		.answers = s->run.answers,
		.answers_n = s->run.answers_n,
		.describes = s->run.purpose == FOR_PREPARED,
		.results = &s->run.results,
		.frame = procedure_frame(s->procedure),
		.dynamic = own && own->name[0],
		.vanished = &s->run.vanished,
		.databases = access_database,
		.privileges = access_lookup,
		.grants = access_grants,
		.options = access_options,
		.has_account = access_definer_is_valid,
		.ctx = s,
	};
	struct query_run *run = &s->run;

	if (run->prepared && run->purpose == FOR_QUERY && (!s->procedure || context.dynamic)) {
		context.params = run->prepared->params;
		context.params_n = run->prepared->params_n;
	}
	shared_follow_globals(s->loop);
	shared_status(s, &context.status);
	s->variables.warnings_n = s->warnings.n;
	s->variables.errors_n = s->warnings.errors_n;
	s->variables.connection = s->connection;
	s->variables.last_id = s->last_id;
	s->variables.in_transaction = s->in_transaction;
	s->variables.hostname = s->shared->conf->name;
	run->left = (size_t)(run->at.end - run->at.p);
	struct plan_context planning = {.session = &context,
					.catalog = catalogs_for_plan,
					.temporaries = &s->temporaries,
					.locked = &s->locked,
					.seeks_duplicate = run->seeks_duplicate,
					.ctx = s};
	catalogs_choose(s);
	int rc = planning_next(s, &planning, e);
	if (rc == PLAN_DONE && run->d.on_rows)
		s->last_rewrites = run->d.rewrites;
	/* It may name something that is newer than the snapshot. */
	if (rc < 0 && rc != ERR_TIMEOUT && s->read_views.first && !run->plans_newest) {
		run->plans_newest = true;
		run->at.p = run->at.end - run->left;
		rc = planning_next(s, &planning, e);
	}
	query_timing_planned(s, slice_of(run->at.end - run->left, run->left));
	if (rc == 1)
		query_choose_database(s);
	return rc;
}

static bool has_text(const struct mysql_session *s)
{
	struct lexer ahead = s->run.at;
	struct lexeme t;

	do {
		t = lexer_next(&ahead);
	} while (lexeme_is_symbol(&t, ";"));
	return t.kind != LEXEME_END;
}

bool query_has_more(const struct mysql_session *s)
{
	return s->procedure || has_text(s);
}

void query_succeed(struct mysql_session *s, uint64_t affected, uint64_t last_id)
{
	if (atomic_call_succeeds(s, affected, last_id))
		return;
	if (s->procedure) { /* checked first: the SET of LOAD DATA may call a function */
		procedure_done(s, affected, last_id);
		return;
	}
	if (s->load) {
		load_stored(s, affected, last_id);
		return;
	}
	s->run.again = query_has_more(s);
	s->changes = (int64_t)affected;
	query_timing_end(s, affected, false);
	s->client->ok(s, affected, last_id, s->run.again);
}

/* Reports a client's syntax error in MySQL's format. */
static void place_error(const struct mysql_session *s, struct err *error)
{
	const struct query_run *run = &s->run;
	const struct variables *v = &s->variables;
	unsigned modes = 0;

	if (run->purpose != FOR_QUERY && run->purpose != FOR_SET && run->purpose != FOR_PREPARED)
		return;
	if (v->modes & MODE_ANSI_QUOTES)
		modes |= PARSE_ANSI_QUOTES;
	if (v->modes & MODE_NO_BACKSLASH_ESCAPES)
		modes |= PARSE_NO_BACKSLASH_ESCAPES;
	bool named = run->prepared && run->prepared->name[0];
	mysql_error_place(named ? slice_of(run->prepared->text, run->prepared->text_n)
				: slice_of(run->at.end - run->left, run->left),
			  modes, error);
}

void query_refuse(struct mysql_session *s, unsigned number, const char *state, const char *fmt, ...)
{
	char text[ERR_TEXT_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	s->run.again = false;
	session_error(s, number, state, text);
}

void query_fail(struct mysql_session *s, int status, const char *text)
{
	struct err e;

	err_set(&e, status, "%s", text);
	query_fail_err(s, &e);
}

void query_fail_err(struct mysql_session *s, const struct err *e)
{
	struct query_run *run = &s->run;
	char database[SQL_NAMESPACE_MAX];
	struct err error = *e;
	int status = e->code;

	if (status == ERR_CONFLICT && transaction_aborts(s, e))
		return;
	if (status == ERR_CONFLICT)
		loss_reported(s);
	load_note_status(s->load, status);
	/* Without the number of a user shard. */
	snprintf(database, sizeof database, "%.*s", (int)strcspn(run->database, "~"),
		 run->database);
	/* Other errors can also occur on a thread that must not use the shared catalogs. */
	const struct catalog *c = status == ERR_SQL ? catalogs_known(s, run->database) : NULL;
	/* The outcome of a query does not matter, unless its stored functions have written. */
	if (status == ERR_UNKNOWN_OUTCOME && run->d.verb == W_SELECT && !run->identity.sequence)
		error.code = ERR_TIMEOUT;
	mysql_error_of(&error, &run->d, database, c, s->variables.defaults.compat);
	temporary_show(error.text);
	temporaries_failed(s);
	if (status == ERR_LOCKED)
		temporary_cleanup_suspect(&s->shared->cleanup, run->database);
	unsigned number = error.detail.number;
	if (number == 1064)
		place_error(s, &error);
	if (error.detail.reason == REASON_FOREIGN_KEY || number == 4025)
		foreign_name(c, &run->d, &error);
	run->again = false;
	if (run->purpose == FOR_PREPARED && run->prepared)
		prepared_failed(s);
	if (status == ERR_TIMEOUT && atomic_load(&s->stop))
		session_error(s, 1317, "70100", "Query execution was interrupted");
	else if (error.detail.reason == REASON_TIME_LIMIT && error.detail.id == run->limit_ms)
		time_limit_refuse(s);
	else
		session_error(s, number, error.detail.state, error.text);
}

/* --- statements --- */

void query_replace(struct mysql_session *s, const char *sql)
{
	struct plan *d = &s->run.d;

	buf_clear(&d->sql);
	d->statements_n = 0;
	plan_add(d, slice_str(sql));
	d->changes_schema = false;
	d->tables.any = true;
	d->kind = PLAN_READ;
	d->authorized = true;
	d->schema = 0; /* it is not about the client's tables */
	d->attached_n = 0;
}

bool query_may_write(const struct mysql_session *s)
{
	const struct query_run *run = &s->run;

	/* The service checks statements on users and databases. */
	return run->d.kind == PLAN_DATABASE ||
	       access_privileges(s, run->database) & PRIVILEGES_WRITING;
}

/* For a user who may only read, SELECT … FOR SHARE runs without the lock, which would block
 * writers, and FOR UPDATE is refused where it would lock. A cluster without isolation levels
 * locks what a SERIALIZABLE transaction reads. */
static bool takes_locks(const struct mysql_session *s)
{
	const struct query_run *run = &s->run;

	if (!s->in_transaction)
		return run->d.locks && query_may_write(s) &&
		       local_feature_on(s->shared->service, FEATURE_ISOLATION);
	if (!run->d.locks)
		return run->d.kind == PLAN_READ && s->level == ISOLATION_NATIVE &&
		       s->chosen == ISOLATION_SERIALIZABLE && query_may_write(s);
	return !(run->d.shares && !query_may_write(s));
}

static void submit_statement(struct mysql_session *s)
{
	struct query_run *run = &s->run;
	struct err e;

	transaction_begin_implicitly(s);
	if (transaction_check_shard(s, &e) < 0) {
		query_fail_err(s, &e);
		return;
	}
	if (transaction_moves(s))
		return;
	transaction_choose_place(s);
	bool locks = run->d.names_tables && takes_locks(s),
	     nonlocking = nonlocking_reads_include(s, locks);
	if (run->d.attached_n ? read_views_route_attached(s) : read_views_route(s, locks))
		return;
	int rc = run->snapshot_client ? 0 : transaction_step(s, nonlocking, &run->step, &e);
	if (rc < 0) {
		query_fail_err(s, &e);
		return;
	}
	bool checks =
		run->d.has_settings ? run->d.foreign_key_checks : s->variables.foreign_key_checks;
	uint32_t flags = counts_flags(&run->d, s->counts_found);
	if (locks && (run->step != SQL_STEP_NONE || !s->in_transaction))
		flags |= SQL_LOCK | (run->d.shares ? SQL_SHARE : 0) |
			 (run->d.locks_nested ? SQL_LOCK_NESTED : 0);
	if (run->d.kind == PLAN_DATABASE && !run->d.moves_leader)
		snprintf(run->database, sizeof run->database, "main");
	submit_query(s, flags | (checks ? 0 : SQL_NO_FOREIGN_KEYS) |
				(nonlocking ? SQL_NONLOCKING : 0) |
				(run->d.defines ? SQL_DEFINE : 0));
}

void query_run_sql(struct mysql_session *s)
{
	const struct plan *d = &s->run.d;
	bool writes = d->kind == PLAN_WRITE || d->kind == PLAN_DATABASE;

	if (d->needs_database && !query_database(s)[0])
		query_refuse(s, 1046, "3D000", "No database selected");
	else if (writes && !query_may_write(s))
		query_fail(s, ERR_AUTH, "this user may only read");
	else if (!loss_refuses_statement(s) && !read_lock_refuses(s))
		submit_statement(s);
}

/* A statement that uses no tables replaces the diagnostics only if it fails. */
static void begin_warnings(struct mysql_session *s)
{
	const struct plan *d = &s->run.d;
	struct warnings *w = &s->warnings;
	bool asks = d->kind == PLAN_READ || d->kind == PLAN_SET || d->kind == PLAN_WARNINGS ||
		    d->kind == PLAN_SESSION;

	/* LOAD DATA runs several statements, and reports all warnings at its end. */
	if (!s->load && (d->names_tables || !asks))
		warnings_clear(w);
	for (const struct plan_note *n = d->notes; n; n = n->next)
		warnings_add(w, n->warning ? WARNING_WARNING : WARNING_NOTE, n->number, n->text);
	w->n += d->notes_omitted;
}

/* The statements that the planner leaves to the session as a syntax tree. */
static void run_tree(struct mysql_session *s)
{
	const struct ast *x = s->run.d.tree;

	switch (x->kind) {
	case AST_PREPARE:
		named_prepare(s, x);
		break;
	case AST_EXECUTE:
		named_execute(s, x);
		break;
	case AST_DEALLOCATE:
		named_deallocate(s, x);
		break;
	case AST_LOAD:
		load_begin(s, x);
		break;
	case AST_SAVEPOINT:
		transaction_savepoint(s, x);
		break;
	case AST_LOCK_TABLES:
	case AST_UNLOCK:
		locked_run(s, x);
		break;
	case AST_CALL:
		if (call_of(x->text) == CALL_NONE)
			procedure_call(s, x);
		else
			calls_begin(s, x);
		break;
	case AST_INVOKE:
		procedure_call(s, x);
		break;
	case AST_BLOCK:
		procedure_block(s, x);
		break;
	case AST_TABLE:
		if (x->at == RESULTS_PROCESSES)
			processes_query(s);
		else
			blockers_list(s, x->text);
		break;
	case AST_EVENT:
		event_statement_states(s);
		break;
	case AST_OTHER:
		persist_reset(s, x);
		break;
	case AST_SHOW:
		show_warnings(s, x);
		break;
	default:
		query_refuse(s, 1235, "42000",
			     "This version of drover doesn't yet support this statement");
		break;
	}
}

static void count_command(struct mysql_session *s)
{
	const struct plan *d = &s->run.d;
	const bool is[COUNTED_N] = {[COUNTED_BEGIN] = d->kind == PLAN_BEGIN,
				    [COUNTED_COMMIT] = d->kind == PLAN_COMMIT,
				    [COUNTED_DELETE] = d->verb == W_DELETE,
				    [COUNTED_INSERT] = d->verb == W_INSERT,
				    [COUNTED_ROLLBACK] = d->kind == PLAN_ROLLBACK,
				    [COUNTED_SELECT] = d->verb == W_SELECT,
				    [COUNTED_UPDATE] = d->verb == W_UPDATE};

	if (s->run.counted || s->procedure || s->load || d->kind == PLAN_SESSION)
		return;
	s->run.counted = true;
	for (unsigned i = 0; i < COUNTED_N; i++)
		if (is[i])
			s->loop->counters.commands[i]++;
}

void query_run(struct mysql_session *s)
{
	struct query_run *run = &s->run;

	run->step = SQL_STEP_NONE;
	run->reads_latest = false;
	if (s->failover)
		failover_note_statement(s);
	if (transaction_ends_first(s) || loss_refuses_statement(s) || atomic_call_begins(s))
		return;
	count_command(s);
	begin_warnings(s);
	switch (run->d.kind) {
	case PLAN_READ:
	case PLAN_WRITE:
	case PLAN_AUTO:
	case PLAN_DATABASE:
		if (run->d.event)
			event_statement_begin(s);
		else if (!temporaries_run(s))
			query_run_sql(s);
		break;
	case PLAN_NOTHING:
		query_succeed(s, 0, 0);
		break;
	case PLAN_USE: {
		char database[SQL_NAMESPACE_MAX];
		memcpy(database, run->d.database, sizeof database);
		session_use(s, database);
		break;
	}
	case PLAN_SET:
		run->purpose = FOR_SET;
		query_run_sql(s);
		break;
	case PLAN_BEGIN:
		transaction_begin(s);
		if (run->d.consistent)
			read_views_begin(s);
		else
			query_succeed(s, 0, 0);
		break;
	case PLAN_COMMIT:
		transaction_end(s, SQL_STEP_COMMIT);
		break;
	case PLAN_ROLLBACK:
		transaction_end(s, SQL_STEP_ROLLBACK);
		break;
	case PLAN_SAVEPOINT:
		if (s->in_transaction)
			query_run_sql(s);
		else
			query_succeed(s, 0, 0);
		break;
	case PLAN_KILL:
		if (!s->failover || !replayable_refuses_effect(s))
			processes_kill(s);
		break;
	case PLAN_WARNINGS:
		show_warnings(s, NULL);
		break;
	case PLAN_PROCESSES:
		processes_list(s);
		break;
	case PLAN_SESSION:
		run_tree(s);
		break;
	}
}

/* An empty text is an error; a comment alone is not. */
static void skip(struct mysql_session *s)
{
	struct slice text = buf_slice(&s->run.sql);

	while (text.n > 0 && strchr(" \t\r\n;", text.p[text.n - 1]))
		text.n--;
	if (text.n > 0)
		query_succeed(s, 0, 0);
	else
		session_error(s, 1065, "42000", "Query was empty");
}

void query_step(struct mysql_session *s)
{
	struct query_run *run = &s->run;
	struct err e;

	run->purpose = FOR_QUERY;
	s->warnings.old = !s->load;
	if (!run->binary && !s->procedure)
		run->prepared = NULL;
	int rc = query_translate(s, &e);
	if (rc < 0) {
		query_fail_err(s, &e);
	} else if (rc == 2) {
		planning_wait(s);
	} else if (rc == 0) {
		skip(s);
	} else if (!s->multi_statements && has_text(s)) {
		run->left = 0; /* the statement itself may be right */
		query_fail(s, ERR_INVALID,
			   "You have an error in your SQL syntax: multiple statements were sent, "
			   "but the client has not enabled them");
	} else {
		query_run(s);
	}
}

void query_check_killed(struct mysql_session *s)
{
	if (atomic_load(&s->stop) && !s->lost && !s->procedure && !s->load)
		query_refuse(s, 1317, "70100", "Query execution was interrupted");
}

/* Reads the clock only now and then, since a routine's steps are short. */
static bool turn_is_over(unsigned statements_n, uint64_t *began_us)
{
	if (statements_n % 4 != 1)
		return false;
	uint64_t now_us = clock_mono_us();
	if (statements_n == 1)
		*began_us = now_us;
	return now_us - *began_us > TURN_US;
}

void query_reset_attempts(struct query_run *run)
{
	run->tries = run->vanished.n = 0;
	run->counted = false;
}

void query_go_on(struct mysql_session *s)
{
	struct query_run *run = &s->run;
	uint64_t began_us = 0;

	for (unsigned n = 0; run->again && s->state == SESSION_IDLE; n++) {
		if (turn_is_over(n, &began_us)) {
			s->state = SESSION_YIELDS;
			return;
		}
		if (planning_moves_first(s))
			return;
		run->again = false;
		run->passes++;
		run->tries = 0;
		run->seeks_duplicate = run->plans_newest = run->replanned = false;
		if (!run->repeats) {
			query_reset_attempts(run);
			run->answers_n = run->results.n = run->results.needed = 0;
			ast_clear(&run->results.memory);
		}
		bool repeats = run->repeats;
		run->repeats = false;
		s->atomic.committed_early &= s->procedure || repeats;
		query_timing_begin(s);
		if (s->procedure && !repeats)
			procedure_next(s);
		else
			query_step(s);
	}
}

void query_start(struct mysql_session *s, struct slice text)
{
	if (s->failover && failover_refuses_command(s))
		return;
	s->run.at = lexer_of(text, false);
	s->run.again = true;
	query_go_on(s);
}

void query_list_fields(struct mysql_session *s)
{
	struct query_run *run = &s->run;
	struct err e;

	run->at = lexer_of(buf_slice(&run->sql), false);
	run->purpose = FOR_FIELDS;
	int rc = query_translate(s, &e);
	if (rc < 0)
		query_fail_err(s, &e);
	else if (rc == 2)
		planning_wait(s);
	else
		submit_query(s, SQL_DESCRIBE);
}
