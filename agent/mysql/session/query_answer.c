/* What becomes of the answers to a client's statements. */
#include "agent/mysql/session/catalogs.h"
#include "agent/planner/error.h"
#include "agent/mysql/session/explain.h"
#include "agent/planner/translate/fallback.h"
#include "agent/mysql/session/query.h"

#include <stdio.h>
#include <string.h>

/* In the client's letters, or without an encoding as EXPLAIN tells them. */
static bool rewrite(struct run *run, struct sql_result *r, const char *encoding)
{
	struct buf rows;

	buf_init(&rows, 4 * (uint64_t)SQL_ANSWER_BYTES_MAX);
	if (encoding)
		charset_write_rows(encoding, r, &rows);
	else
		explain_rows(r, &rows);
	buf_done(&run->answer);
	run->answer = rows;
	return buf_ok(&run->answer);
}

static void put_rows(struct mysql_conn *c, struct sql_result *r)
{
	struct run *run = &c->run;
	char text[160];
	struct err e;

	if (r->truncated) {
		snprintf(text, sizeof text,
			 "the result has more than %llu rows, as many as rows in agent.ini allows; "
			 "ask for fewer with LIMIT",
			 (unsigned long long)r->rows_n);
		query_fail(c, ERR_LIMIT, text);
		return;
	}
	const struct charsets *sets = &c->session.charsets;
	if ((run->d.explains && !rewrite(run, r, NULL)) ||
	    (sets->results && !rewrite(run, r, sets->results))) {
		query_fail(c, ERR_NOMEM, "no memory for a result in the client's form");
		return;
	}
	int rc = rows_init(&run->rows, r, &run->d, run->binary, &e);
	if (rc < 0) {
		query_fail(c, rc, e.text);
		return;
	}
	run->rows.charsets = *sets;
	if (run->purpose == FOR_FIELDS) {
		rows_put_columns(&run->rows, &c->packets, true);
		packet_eof(&c->packets, conn_status(c, false), 0);
	} else if (run->purpose == FOR_PREPARED) {
		prepared_described(c, &run->rows);
	} else {
		c->session.found_rows = (int64_t)r->rows_n;
		c->session.changes = -1;
		if (run->cursor) {
			cursor_open(c);
			return;
		}
		rows_put_head(&run->rows, &c->packets, conn_status(c, c->routines != NULL));
		run->writing = true;
		query_write(c);
	}
}

/* For a statement that has waited for the tables' definitions. */
static void begin_again(struct mysql_conn *c)
{
	struct run *run = &c->run;

	run->at.p = run->at.end - run->left;
	if (run->purpose == FOR_PREPARED)
		prepared_go_on(c);
	else if (run->purpose == FOR_FIELDS)
		mysql_list_fields(c);
	else
		query_step(c);
}

/* The statement was written for definitions that have changed since. */
static void plan_again(struct mysql_conn *c, const struct sql_answer *a)
{
	struct run *run = &c->run;

	catalogs_defined(server_catalogs(c->server), run->database, a->group, a->index);
	run->plans_newest = true;
	if (++run->tries > QUERY_TRIES_MAX)
		query_fail(c, ERR_CONFLICT, "the tables' definitions change all the time");
	else
		begin_again(c);
}

static void take_catalog(struct mysql_conn *c, const struct sql_answer *a)
{
	struct run *run = &c->run;
	struct catalog *catalog;
	struct err e;
	int rc = catalog_new(&catalog, run->database, a, &e);

	run->purpose = run->waits;
	run->prepared = run->waits_prepared;
	if (rc < 0) {
		query_fail(c, rc, e.text);
		return;
	}
	catalog->namespace = run->waits_namespace;
	struct read_view *snapshot = read_views_for_plan(c, run->database);
	if (snapshot)
		read_views_take_catalog(snapshot, catalog);
	else if (run->waits_temporary)
		temporaries_take(&c->session.temporaries, catalog);
	else
		catalogs_keep(server_catalogs(c->server), catalog);
	begin_again(c);
}

/* The last row's second value. */
static int64_t last_id_of(const struct sql_result *r)
{
	struct rd values = r->values;
	int64_t id = 0;

	for (uint64_t i = 0; i < r->rows_n; i++) {
		value_get(&values);
		id = value_get(&values).i;
	}
	return id;
}

/* Who drops the database that he uses has none from then on. */
static void forget_database(struct mysql_conn *c)
{
	const struct plan *d = &c->run.d;

	if (d->kind == PLAN_DATABASE && d->drops &&
	    strcasecmp(d->database, c->session.database) == 0) {
		c->session.database[0] = 0;
		track_database(&c->session.track);
	}
}

/* A new database keeps the collation that it was given. */
static bool keeps_collation(struct mysql_conn *c)
{
	struct run *run = &c->run;

	if (run->d.kind != PLAN_DATABASE || !run->d.collation)
		return false;
	snprintf(run->database, sizeof run->database, "%s", run->d.database);
	session_replace(c, catalog_defaults(run->d.collation).text);
	run->d.kind = PLAN_WRITE;
	submit_query(c, 0);
	return true;
}

/* A client's statement may have become several of SQLite's; they count as one. */
static void put_results(struct mysql_conn *c, const struct sql_answer *a)
{
	struct sql_result_cursor cursor;
	struct sql_result r, rows = {.kind = SQL_DONE};
	uint64_t changes = 0, same = 0;
	int64_t last_rowid = 0, found = -1;
	struct rd told = {0};
	int got;
	unsigned at = 0;

	sql_result_cursor_init(&cursor, a);
	while ((got = sql_result_next(&cursor, &r)) == 1) {
		at++;
		if (at == c->run.d.warned) {
			warnings_take(&c->session.warnings, &r);
			told = r.values;
			continue;
		}
		if (c->run.d.assigned_n && (at == 1 || at == c->run.d.statements_n)) {
			if (at > 1 && c->run.purpose != FOR_PREPARED)
				set_assigned(c, &r);
		} else if (r.kind == SQL_ROWS && c->run.d.returns_ids) {
			changes += r.rows_n;
			last_rowid = last_id_of(&r);
		} else if (r.kind == SQL_ROWS && rows.kind == SQL_ROWS && c->run.d.finds_rows) {
			found = value_get(&r.values).i;
		} else if (r.kind == SQL_ROWS) {
			if (rows.kind != SQL_ROWS || r.rows_n > 0)
				rows = r;
		} else if (at != c->run.d.lifts) {
			changes += (uint64_t)r.changes;
			same += (uint64_t)r.last_rowid; /* with SQL_COUNT_SAME */
			if (!c->run.d.returns_ids &&
			    (last_rowid == 0 || c->run.d.ids != IDS_NUMBERED ||
			     at == c->run.d.numbers_from))
				last_rowid = r.last_rowid;
		}
	}
	if (got < 0) {
		query_fail(c, ERR_PROTOCOL, "the answer cannot be read");
		return;
	}
	if (c->routines && rows.kind == SQL_ROWS && c->run.purpose == FOR_QUERY &&
	    routine_rows(c, &rows))
		return;
	if (rows.kind == SQL_ROWS &&
	    (c->run.purpose == FOR_SET || (c->run.purpose == FOR_QUERY && c->run.d.names_n))) {
		set_answered(c, &rows);
		return;
	}
	if (rows.kind == SQL_ROWS && c->run.purpose != FOR_USE) {
		put_rows(c, &rows);
		if (found >= 0)
			c->session.found_rows = found;
		return;
	}
	if (c->run.purpose == FOR_PREPARED) {
		prepared_described(c, NULL);
		return;
	}
	if (c->run.d.kind == PLAN_SAVEPOINT && c->run.d.tree)
		savepoint_done(c);
	if (changes && keeps_collation(c))
		return;
	forget_database(c);
	changes += c->run.d.collation && c->run.d.kind == PLAN_WRITE;
	if (c->run.purpose == FOR_USE) {
		memcpy(c->session.database, c->run.database, sizeof c->session.database);
		track_database(&c->session.track);
	}
	counts_info(c, changes, same, told);
	query_succeed(c, changes, counts_id(c, changes, last_rowid));
}

/* Must the leader be asked, for the first time or again? A request that has a sequence number may
 * be sent again when its outcome is unknown. This concerns only steps of a transaction: the node
 * forwards all other requests itself (agent/request/forward.h). */
static bool goes_on(const struct run *run, int status)
{
	return !run->sent_on && run->step != SQL_STEP_NONE &&
	       (status == ERR_NOT_LEADER ||
		(status == ERR_UNKNOWN_OUTCOME && run->identity.sequence));
}

/* The statement itself, and not the COMMIT that it has waited for. */
static bool met_unnamed_duplicate(const struct run *run, const struct sql_answer *a)
{
	return run->purpose == FOR_QUERY && run->d.hides_duplicate && a->status == ERR_SQL &&
	       mysql_error_is_duplicate(a->message);
}

void query_answered(struct mysql_conn *c)
{
	struct run *run = &c->run;
	struct sql_answer a = {.status = run->status};
	char text[ERR_TEXT_MAX];

	if (run->status)
		a.message = buf_slice(&run->answer);
	else if (!sql_answer_decode(buf_slice(&run->answer), &a))
		a = (struct sql_answer){.status = ERR_PROTOCOL,
					.message = slice_str("the answer cannot be read")};
	if (goes_on(run, a.status)) {
		submit_to_leader(c, run->flags);
		return;
	}
	if (run->purpose == FOR_CALL) {
		calls_answered(c, &a);
		query_go_on(c);
		return;
	}
	if (run->step != SQL_STEP_NONE)
		a.status = transaction_stepped(c, &a);
	if (run->purpose == FOR_NOBODY)
		return;
	if (a.status && run->purpose == FOR_CATALOG) {
		run->purpose = run->waits;
		run->prepared = run->waits_prepared;
	}
	if (run->purpose == FOR_DETOUR) {
		detour_answered(c, &a);
	} else if (a.status == ERR_OUTDATED) {
		plan_again(c, &a);
	} else if (met_unnamed_duplicate(run, &a)) {
		run->seeks_duplicate = true;
		begin_again(c);
	} else if (a.status && a.status != ERR_SQL && run->purpose == FOR_PREPARED &&
		   run->d.kind == PLAN_AUTO) {
		prepared_described(c, NULL); /* it writes */
	} else if (fallback_was_rejected(&run->d, a.status, a.message)) {
		query_fail(c, ERR_REFUSED, run->d.refusal);
	} else if (a.status) {
		snprintf(text, sizeof text, "%.*s", (int)a.message.n, (const char *)a.message.p);
		query_fail(c, a.status, text);
	} else if (run->purpose == FOR_END) {
		transaction_ended(c);
	} else if (run->purpose == FOR_CATALOG) {
		take_catalog(c, &a);
	} else {
		bool defines = transaction_defines(&run->d);
		if (defines && run->d.temporary < TEMPORARY_CHANGED)
			catalogs_defined(server_catalogs(c->server), run->database, a.group,
					 a.index);
		if (!defines || !temporaries_defined(c, a.index))
			put_results(c, &a);
	}
	query_go_on(c);
}

/* Definitions and statements that wait for others need more than the connection. */
static bool ends_here(const struct mysql_conn *c)
{
	const struct run *run = &c->run;

	if (run->purpose == FOR_END)
		return run->after == AFTER_OK && !run->d.release;
	return run->purpose == FOR_QUERY && !transaction_defines(&run->d) &&
	       (run->d.kind == PLAN_READ || run->d.kind == PLAN_WRITE ||
		run->step != SQL_STEP_NONE);
}

bool query_answer_here(struct mysql_conn *c)
{
	struct run *run = &c->run;
	struct sql_answer a;

	if (!ends_here(c) || c->load || run->status || query_has_more(c) ||
	    !sql_answer_decode(buf_slice(&run->answer), &a) || a.status)
		return false;
	c->asked = false;
	transaction_stepped(c, &a);
	if (run->purpose == FOR_END)
		transaction_ended(c);
	else
		put_results(c, &a);
	return true;
}

void query_write(struct mysql_conn *c)
{
	struct run *run = &c->run;

	if (routine_waits(c)) {
		run->writing = false;
		routine_sent(c);
		query_go_on(c);
		return;
	}
	if (!rows_put(&run->rows, &c->packets, PORTION_BYTES)) {
		if (!buf_ok(&c->out))
			conn_drop(c); /* no memory for a row, so not even an error can be sent */
		return;
	}
	run->writing = false;
	run->again = query_has_more(c);
	packet_eof(&c->packets, conn_status(c, run->again), conn_warnings(c));
	query_release(c);
	if (c->routines)
		routine_sent(c);
	query_go_on(c);
}
