/* Runs statements one after the other: translates and sends them. */
#include "agent/mysql/session/query.h"

#include "agent/mysql/session/access.h"
#include "agent/mysql/session/catalogs.h"
#include "agent/planner/error.h"
#include "agent/mysql/session/foreign.h"
#include "agent/mysql/session/leftovers.h"
#include "agent/mysql/session/plans.h"
#include "agent/mysql/session/time_limit.h"
#include "agent/planner/parse/parse.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* All sessions share it, so it has the temporary tables of the one that has asked last. */
static struct catalog *known_catalog(struct mysql_conn *c, const char *database)
{
	struct catalog *found =
		catalogs_find(server_catalogs(c->server), server_service(c->server), database);
	const struct temporary_database *own = temporaries_in(&c->session.temporaries, database);

	if (found)
		found->temporary = own ? own->tables : NULL;
	return found;
}

const struct catalog *query_catalog(void *ctx, const char *database)
{
	struct mysql_conn *c = ctx;
	const struct temporary_database *own = temporaries_in(&c->session.temporaries, database);
	const struct read_view *snapshot = read_views_for_plan(c, database);
	struct catalog *found = snapshot	    ? snapshot->catalog
				: own && own->stale ? NULL
						    : known_catalog(c, database);

	/* It may have been read for another user; this one's own request for it is refused. */
	if (!found || !access_privileges(c, database))
		return NULL;
	c->run.d.schema = found->index;
	return found;
}

const char *query_database(const struct mysql_conn *c)
{
	const struct mysql_prepared *p = c->run.prepared;

	return p && p->database[0] && !c->routines ? p->database : c->session.database;
}

void query_choose_database(struct mysql_conn *c)
{
	struct run *run = &c->run;
	const char *name = run->d.database[0] ? run->d.database : query_database(c);

	/* What information_schema tells is asked for in any database. */
	if (!name[0] || strcasecmp(name, "information_schema") == 0) {
		bool elsewhere = run->d.kind == PLAN_READ && run->d.authorized &&
				 !access_privileges(c, "main");
		name = elsewhere ? access_database(c, 0) : NULL;
		name = name ? name : "main";
	}
	size_t n = strnlen(name, sizeof run->database - 1);
	memcpy(run->database, name, n);
	run->database[n] = 0;
}

struct slice query_text(const struct mysql_conn *c)
{
	const struct mysql_prepared *p = c->run.prepared;

	/* A request for another purpose may come after the statement was closed. */
	if (p && (c->run.purpose == FOR_QUERY || c->run.purpose == FOR_SET))
		return slice_of(p->text, p->text_n);
	return c->run.binary ? slice_str("") : buf_slice(&c->run.sql);
}

int query_translate(struct mysql_conn *c, struct err *e)
{
	struct plan_session context = {
		.database = query_database(c),
		.user = c->session.user,
		.account = c->account,
		.admin = c->session.role == LINK_ROLE_ADMIN,
		.cipher = c->secure ? secure_cipher(c->secure) : "",
		.connection = c->id,
		.last_id = c->session.last_id,
		.changes = c->session.changes,
		.found_rows = c->session.found_rows,
		.variables = &c->session.variables,
		.functions = local_feature_on(server_service(c->server), FEATURE_MYSQL_FUNCTIONS),
		.counts_found = c->capabilities & CAN_FOUND_ROWS,
		.reads_here = !c->session.in_transaction && c->session.variables.autocommit,
		.answers = c->run.answers,
		.answers_n = c->run.answers_n,
		.describes = c->run.purpose == FOR_PREPARED,
		.results = &c->run.results,
		.frame = routine_frame(c->routines),
		.databases = access_database,
		.privileges = access_privileges,
		.ctx = c,
	};
	struct run *run = &c->run;

	if (run->prepared && run->purpose == FOR_QUERY && !c->routines) {
		context.params = run->prepared->params;
		context.params_n = run->prepared->params_n;
	}
	server_status(c->server, &context.status);
	c->session.variables.warnings_n = c->session.warnings.n;
	c->session.variables.errors_n = c->session.warnings.errors_n;
	c->session.variables.connection = c->id;
	c->session.variables.last_id = c->session.last_id;
	c->session.variables.in_transaction = c->session.in_transaction;
	c->session.variables.hostname = server_conf(c->server)->name;
	run->left = (size_t)(run->at.end - run->at.p);
	struct plan_context planning = {.session = &context,
					.catalog = query_catalog,
					.temporaries = &c->session.temporaries,
					.locked = &c->session.locked,
					.seeks_duplicate = run->seeks_duplicate,
					.ctx = c};
	int rc = plans_next(server_plans(c->server), &run->d, &run->at, &planning, e);
	if (rc == 1)
		query_choose_database(c);
	return rc;
}

static bool has_text(const struct mysql_conn *c)
{
	struct lexer ahead = c->run.at;
	struct token t;

	do {
		t = lexer_next(&ahead);
	} while (token_is_symbol(&t, ";"));
	return t.kind != TOKEN_END;
}

bool query_has_more(const struct mysql_conn *c)
{
	return c->routines || has_text(c);
}

void query_succeed(struct mysql_conn *c, uint64_t affected, uint64_t last_id)
{
	if (c->load) {
		load_stored(c, affected, last_id);
		return;
	}
	if (c->routines) {
		routine_done(c, affected, last_id);
		return;
	}
	c->run.again = query_has_more(c);
	c->session.changes = (int64_t)affected;
	conn_ok(c, affected, last_id, c->run.again);
}

/* A client's syntax error is told as MySQL does. */
static void place_error(const struct mysql_conn *c, struct mysql_error *error)
{
	const struct run *run = &c->run;
	const struct variables *v = &c->session.variables;
	unsigned modes = 0;

	if (run->purpose != FOR_QUERY && run->purpose != FOR_SET && run->purpose != FOR_PREPARED)
		return;
	if (plan_has_mode(v, "ANSI"))
		modes |= PARSE_ANSI_QUOTES;
	if (v->plain_backslash)
		modes |= PARSE_NO_BACKSLASH_ESCAPES;
	bool named = run->prepared && run->prepared->name[0];
	mysql_error_place(named ? slice_of(run->prepared->text, run->prepared->text_n)
				: slice_of(run->at.end - run->left, run->left),
			  modes, error);
}

void query_refuse(struct mysql_conn *c, unsigned number, const char *state, const char *fmt, ...)
{
	char text[ERR_TEXT_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	c->run.again = false;
	conn_error(c, number, state, text);
}

void query_fail(struct mysql_conn *c, int status, const char *text)
{
	struct run *run = &c->run;
	struct mysql_error error;
	struct slice statement = run->d.statements_n
					 ? plan_statement(&run->d, run->d.assigned_n > 0)
					 : slice_str("");

	mysql_error_of(status, slice_str(text), statement, run->database, &error);
	if (error.number == 1062)
		mysql_error_duplicate(&error, slice_str(text), known_catalog(c, run->database));
	if (run->d.defines)
		mysql_error_define(&error);
	if (status == ERR_NOT_FOUND && strstr(text, "system variable"))
		error.number = 1193;
	else if (error.number == 1049 && strncmp(text, "no namespace '", 14) == 0)
		snprintf(error.text, sizeof error.text, "Unknown database '%.*s'",
			 (int)strcspn(text + 14, "'"), text + 14);
	temporary_show(error.text);
	temporaries_failed(c);
	if (status == ERR_LOCKED)
		leftovers_suspect(server_leftovers(c->server), run->database);
	if (error.number == 1064)
		place_error(c, &error);
	if (error.number == 1452 && run->d.parents) {
		error.number = 1451;
		snprintf(error.text, sizeof error.text,
			 "Cannot delete or update a parent row: a foreign key constraint fails");
	}
	if (error.number == 1451 || error.number == 1452 || error.number == 4025)
		foreign_name(known_catalog(c, run->database), statement, &error);
	run->again = false;
	if (run->purpose == FOR_PREPARED && run->prepared)
		prepared_failed(c);
	if (status == ERR_TIMEOUT && atomic_load(&c->stop))
		conn_error(c, 1317, "70100", "Query execution was interrupted");
	else if (status == ERR_TIMEOUT && time_limit_reached(c, error.text))
		time_limit_refuse(c);
	else
		conn_error(c, error.number, error.state, error.text);
}

/* Adds a query of a per-user table to the request, so that the node creates the caller's table
 * before it reads the definitions (agent/request/own_tables.h). */
static void add_first_use(struct plan *d, struct slice table)
{
	buf_printf(&d->sql, "SELECT 1 FROM ");
	my_name_print(table, &d->sql);
	buf_printf(&d->sql, " WHERE 0");
	d->ends[d->statements_n++] = d->sql.len;
}

void query_read_catalog(struct mysql_conn *c)
{
	struct run *run = &c->run;
	char first_use[256];

	if (++run->tries > QUERY_TRIES_MAX) {
		query_fail(c, ERR_CONFLICT, "the tables' definitions change all the time");
		return;
	}
	run->waits = run->purpose;
	run->waits_prepared = run->prepared;
	run->purpose = FOR_CATALOG;
	run->prepared = NULL;
	snprintf(run->database, sizeof run->database, "%s", run->d.database);
	snprintf(first_use, sizeof first_use, "%.*s", (int)run->d.first_use.n,
		 run->d.first_use.n ? (const char *)run->d.first_use.p : "");
	plan_clear(&run->d);
	session_replace(c, CATALOG_SQL);
	catalogs_ask(server_catalogs(c->server), server_service(c->server), run->database,
		     &run->waits_namespace, &run->least);
	run->waits_temporary = temporaries_ask(c);
	run->plans_newest |= first_use[0] != 0; /* no snapshot has the table that this creates */
	const struct read_view *snapshot = read_views_for_plan(c, run->database);
	run->snapshot_client = snapshot ? snapshot->client : 0;
	run->step = snapshot ? SQL_STEP_NEXT : SQL_STEP_NONE;
	if (first_use[0])
		add_first_use(&run->d, slice_str(first_use));
	submit_query(c, 0);
	run->least = 0;
}

/* --- statements --- */

bool query_may_write(const struct mysql_conn *c)
{
	const struct run *run = &c->run;

	/* The service checks statements on users and databases. */
	return run->d.kind == PLAN_DATABASE ||
	       local_privileges(server_service(c->server), c->account, slice_str(run->database),
				c->session.role) &
		       PRIVILEGES_WRITING;
}

/* In InnoDB, too, SERIALIZABLE makes every query of a transaction lock what it reads. */
static bool is_serializable(const struct mysql_conn *c)
{
	struct value level;

	return c->session.next_serializable ||
	       (variables_get(&c->session.variables, slice_str("transaction_isolation"), &level) &&
		level.type == VALUE_TEXT && slice_eq(level.s, slice_str("SERIALIZABLE")));
}

/* For a user who may only read, SELECT … FOR SHARE runs without the lock, which would block
 * writers, and FOR UPDATE is refused where it would lock. */
static bool takes_locks(const struct mysql_conn *c)
{
	const struct run *run = &c->run;

	if (!run->d.locks)
		return run->d.kind == PLAN_READ && is_serializable(c) && query_may_write(c);
	return !(run->d.shares && !query_may_write(c));
}

void query_run_sql(struct mysql_conn *c)
{
	struct run *run = &c->run;
	struct err e;
	int rc;
	bool writes = run->d.kind == PLAN_WRITE || run->d.kind == PLAN_DATABASE;

	if (run->d.needs_database && !query_database(c)[0]) {
		run->again = false;
		conn_error(c, 1046, "3D000", "No database selected");
	} else if (writes && !query_may_write(c)) {
		query_fail(c, ERR_AUTH, "this user may only read");
	} else if (read_lock_refuses(c) ||
		   read_views_route(c, read_views_active(c) && takes_locks(c))) {
		return;
	} else if ((rc = transaction_step(c, &run->step, &e)) == ERR_REFUSED) {
		run->again = false;
		conn_error(c, 1792, "25006", e.text);
	} else if (rc < 0) {
		query_fail(c, rc, e.text);
	} else {
		bool checks = run->d.has_settings ? run->d.foreign_key_checks
						  : c->session.variables.foreign_key_checks;
		bool locks = run->step != SQL_STEP_NONE && takes_locks(c);
		if (run->d.kind == PLAN_DATABASE)
			snprintf(run->database, sizeof run->database, "main");
		submit_query(c, (checks ? 0 : SQL_NO_FOREIGN_KEYS) |
					(locks ? SQL_LOCK : transaction_flags(c)) |
					(run->d.defines ? SQL_DEFINE : 0) |
					counts_flags(&run->d, c->capabilities & CAN_FOUND_ROWS));
	}
}

/* A statement that uses no tables says something only if it fails. */
static void begin_warnings(struct mysql_conn *c)
{
	const struct plan *d = &c->run.d;
	struct warnings *w = &c->session.warnings;
	bool asks = d->kind == PLAN_READ || d->kind == PLAN_SET || d->kind == PLAN_WARNINGS ||
		    d->kind == PLAN_SESSION;

	/* LOAD DATA has several, and says everything at its end. */
	if (!c->load && (d->names_tables || !asks))
		warnings_clear(w);
	for (const struct plan_note *n = d->notes; n; n = n->next)
		warnings_add(w, n->warning ? WARNING_WARNING : WARNING_NOTE, n->number, n->text);
}

void query_run(struct mysql_conn *c)
{
	struct run *run = &c->run;

	run->step = SQL_STEP_NONE;
	if (transaction_ends_first(c))
		return;
	begin_warnings(c);
	switch (run->d.kind) {
	case PLAN_READ:
	case PLAN_WRITE:
	case PLAN_AUTO:
	case PLAN_DATABASE:
		if (!temporaries_run(c))
			query_run_sql(c);
		break;
	case PLAN_NOTHING:
		query_succeed(c, 0, 0);
		break;
	case PLAN_USE: {
		char database[SQL_NAMESPACE_MAX];
		memcpy(database, run->d.database, sizeof database);
		session_use(c, database);
		break;
	}
	case PLAN_SET:
		run->purpose = FOR_SET;
		query_run_sql(c);
		break;
	case PLAN_BEGIN:
		transaction_begin(c);
		if (run->d.consistent)
			read_views_begin(c);
		else
			query_succeed(c, 0, 0);
		break;
	case PLAN_COMMIT:
		transaction_end(c, SQL_STEP_COMMIT);
		break;
	case PLAN_ROLLBACK:
		transaction_end(c, SQL_STEP_ROLLBACK);
		break;
	case PLAN_SAVEPOINT:
		if (c->session.in_transaction)
			query_run_sql(c);
		else
			query_succeed(c, 0, 0);
		break;
	case PLAN_KILL:
		session_kill(c);
		break;
	case PLAN_WARNINGS:
		session_warnings(c, NULL);
		break;
	case PLAN_PROCESSES:
		session_processes(c);
		break;
	case PLAN_SESSION:
		session_run(c);
		break;
	}
}

/* An empty text is an error; a comment alone is not. */
static void skip(struct mysql_conn *c)
{
	struct slice text = buf_slice(&c->run.sql);

	while (text.n > 0 && strchr(" \t\r\n;", text.p[text.n - 1]))
		text.n--;
	if (text.n > 0)
		query_succeed(c, 0, 0);
	else
		conn_error(c, 1065, "42000", "Query was empty");
}

void query_step(struct mysql_conn *c)
{
	struct run *run = &c->run;
	struct err e;

	run->purpose = FOR_QUERY;
	c->session.warnings.old = !c->load;
	if (!run->binary && !c->routines)
		run->prepared = NULL;
	int rc = query_translate(c, &e);
	if (rc < 0) {
		query_fail(c, rc, e.text);
	} else if (rc == 2) {
		query_read_catalog(c);
	} else if (rc == 0) {
		skip(c);
	} else if (!c->session.multi_statements && has_text(c)) {
		run->left = 0; /* the statement itself may be right */
		query_fail(c, ERR_INVALID,
			   "You have an error in your SQL syntax: several statements in one text, "
			   "which the client has not asked for");
	} else {
		query_run(c);
	}
}

void query_go_on(struct mysql_conn *c)
{
	struct run *run = &c->run;

	while (run->again && !c->asked && !run->writing) {
		run->again = false;
		run->tries = 0;
		run->seeks_duplicate = run->plans_newest = false;
		if (!run->repeats) {
			run->answers_n = run->results.n = 0;
			ast_clear(&run->results.memory);
		}
		bool repeats = run->repeats;
		run->repeats = false;
		if (c->routines && !repeats)
			routine_next(c);
		else
			query_step(c);
	}
}

void query_next(struct mysql_conn *c)
{
	c->run.again = true;
	query_go_on(c);
}
