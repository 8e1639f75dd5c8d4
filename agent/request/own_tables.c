#include "agent/request/own_tables.h"

#include "agent/request/answer.h"
#include "agent/request/local_api.h"
#include "agent/request/service.h"
#include "agent/request/user_shards/reconcile.h"
#include "agent/request/user_shards/route.h"
#include "agent/sql/names.h"
#include "agent/sql/own_names.h"
#include "common/proto/user_shard.h"
#include "common/sql_token.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define NAME_MAX_BYTES 200
#define MISSING "no such table: "
/* The definition and the users' tables, then the definition's indexes. */
#define LOOK                                                                                  \
	"SELECT type = 'index', name, sql FROM sqlite_schema WHERE (type = 'table' AND "      \
	"substr(name, 1, length(?1) + 1) = ?1 || '@' COLLATE NOCASE) OR (type = 'index' AND " \
	"sql NOT NULL AND tbl_name = ?1 || '@' COLLATE NOCASE) ORDER BY 1"

struct trial {
	struct job *job;
	struct local_request ask;
	struct buf body;
	char namespace[SQL_NAMESPACE_MAX];
	char table[NAME_MAX_BYTES]; /* "": the request has not run yet */
	char user[LINK_NAME_MAX];
	struct buf stored; /* the rows of OWN_NAMES_SQL */
	uint64_t stored_n;
	bool drops;	 /* the statement is DROP TABLE */
	bool reconciled; /* its user shard has the newest definitions */
};

static struct trial *trial_new(struct job *job)
{
	struct trial *t = calloc(1, sizeof *t);

	if (!t)
		return NULL;
	t->job = job;
	snprintf(t->user, sizeof t->user, "%.*s", (int)strcspn(job_user(job), "@"), job_user(job));
	snprintf(t->namespace, sizeof t->namespace, "%.*s", (int)job->sql.namespace.n,
		 job->sql.namespace.n ? (const char *)job->sql.namespace.p : "");
	buf_init(&t->body, SQL_REQUEST_BYTES_MAX);
	buf_init(&t->stored, SQL_ANSWER_BYTES_MAX);
	return t;
}

static void trial_free(struct trial *t)
{
	buf_done(&t->body);
	buf_done(&t->stored);
	free(t);
}

/* Fails the request with its original error. */
static void give_up(struct trial *t)
{
	struct job *job = t->job;

	trial_free(t);
	job->own_tables = OWN_TABLES_MAX;
	job_reply_sql(job, 0);
}

static bool may_name_objects(const struct job *job)
{
	struct sql_cursor cursor;
	struct sql_statement s;
	const uint8_t *last = NULL;

	sql_cursor_init(&cursor, &job->sql);
	for (; sql_cursor_next(&cursor, &s) == 1; last = s.text.p)
		if (s.text.p != last && own_names_may_occur(s.text))
			return true;
	return false;
}

/* A read begins with OWN_NAMES_SQL, or an empty result if the request needs none of its rows; `sql`
 * may then be empty. */
static void ask_node(struct trial *t, enum sql_mode mode, rpc_done *done, struct slice sql,
		     const struct value *param)
{
	/* The definition may have been created on another node a moment ago. But a transaction that
	 * goes on must not wait for a commit that it may prevent. */
	bool goes_on = !t->table[0] && t->job->sql.step != SQL_STEP_NONE;
	struct sql_request head = {.mode = mode,
				   .level = goes_on ? SQL_STALE : SQL_LINEARIZABLE,
				   .flags = SQL_FRESH,
				   .max_rows = SQL_ALL_ROWS,
				   .namespace = slice_str(t->namespace)};
	struct sql_writer w;

	buf_clear(&t->body);
	sql_request_begin(&w, &t->body, &head, (mode == SQL_READ) + (sql.n > 0));
	if (mode == SQL_READ)
		sql_request_add(
			&w,
			slice_str(may_name_objects(t->job) ? OWN_NAMES_SQL : "SELECT 1 WHERE 0"),
			NULL, 0);
	if (sql.n)
		sql_request_add(&w, sql, param, param != NULL);
	if (!buf_ok(&t->body)) {
		done(t, ERR_NOMEM, slice_str("no memory for a request"));
		return;
	}
	t->ask = (struct local_request){.user = t->job->service->conf->name,
					.role = LINK_ROLE_NODE,
					.body = buf_slice(&t->body),
					.done = done,
					.ctx = t};
	local_sql(t->job->service, &t->ask);
}

/* Fails the request with another error than the original one. */
static void refuse(struct trial *t, const struct err *e)
{
	struct job *job = t->job;

	trial_free(t);
	job_fail_finally_err(job, e);
}

/* A step of an interactive transaction cannot simply run again. */
static void refuse_step(struct trial *t)
{
	struct err e;

	err_set(&e, ERR_SQL,
		"'%s' is a per-user table, which only MySQL's syntax can use in an interactive "
		"transaction; send the statements in one request",
		t->table);
	refuse(t, &e);
}

/* Runs this request instead, with the user's own rights. */
static void replace(struct trial *t, struct buf *take_body, void (*route)(struct job *take_job))
{
	struct job *job = t->job;

	buf_done(&job->own);
	job->own = *take_body;
	trial_free(t);
	buf_clear(&job->request.results);
	job->request = (struct store_request){.sql = &job->sql,
					      .owner = job,
					      .offset = -1,
					      .stop = job->request.stop,
					      .sender = job->request.sender,
					      .results = job->request.results};
	job->index = 0;
	if (buf_ok(&job->own) && sql_request_decode(buf_slice(&job->own), &job->sql))
		route(job);
	else
		job_fail_finally(job, ERR_NOMEM, "no memory for the request");
}

/* Encodes the request with the stored names. Returns 1 if none of them differs. */
static int rewrite(const struct trial *t, uint64_t index, struct buf *body, struct err *e)
{
	const struct own_names names = {
		.user = t->user,
		.admin = job_role(t->job) == LINK_ROLE_ADMIN,
		.table = t->table,
		.stored = {.rows_n = t->stored_n, .values = rd_of(buf_slice(&t->stored))}};
	struct sql_request head = t->job->sql;
	struct sql_cursor cursor;
	struct sql_statement s;
	struct sql_writer w;
	struct buf named, text;
	bool changed = false;
	int rc = 0;

	buf_init(&named, SQL_REQUEST_BYTES_MAX);
	buf_init(&text, SQL_REQUEST_BYTES_MAX);
	head.min_index = index > head.min_index ? index : head.min_index;
	sql_request_begin(&w, body, &head, head.statements_n);
	sql_cursor_init(&cursor, &t->job->sql);
	while (rc == 0 && sql_cursor_next(&cursor, &s) == 1) {
		buf_clear(&named);
		buf_clear(&text);
		own_names_put(&names, s.text, &named);
		if (!buf_ok(&named) || !buf_ok(&t->stored))
			rc = err_set(e, ERR_NOMEM, "no memory for the statement");
		else if (t->table[0])
			rc = names_own(buf_slice(&named), t->table, t->user, &text, e);
		struct slice now = buf_slice(t->table[0] ? &text : &named);
		changed |= now.n != s.text.n;
		sql_request_put(body, now, s.params_n, s.params);
	}
	buf_done(&named);
	buf_done(&text);
	return rc ? rc : !changed;
}

/* Runs the request again, with the user's table instead of the missing one. */
static void run_again(struct trial *t, uint64_t index)
{
	struct buf body;
	struct err e;

	buf_init(&body, SQL_REQUEST_BYTES_MAX);
	int rc = rewrite(t, index, &body, &e);
	if (rc == 0) {
		replace(t, &body, service_route);
		return;
	}
	if (rc > 0)
		err_set(&e, ERR_SQL,
			"'%s' is a per-user table, which views, the bodies of triggers and "
			"foreign keys cannot use; name it in the statement itself",
			t->table);
	buf_done(&body);
	refuse(t, &e);
}

/* Runs `sql`, which drops the definition and all users' tables, as the request's only statement. */
static void drop_all(struct trial *t, struct slice sql)
{
	struct sql_request head = t->job->sql;
	struct sql_writer w;
	struct buf body;

	head.flags |= SQL_BRIEF;
	buf_init(&body, SQL_REQUEST_BYTES_MAX);
	sql_request_begin(&w, &body, &head, 1);
	sql_request_add(&w, sql, NULL, 0);
	replace(t, &body, user_shards_route);
}

static bool take_answer(int status, struct slice body, struct sql_answer *ret_answer)
{
	return status == 0 && sql_answer_decode(body, ret_answer) && ret_answer->status == 0;
}

/* Keeps the result of OWN_NAMES_SQL, and leaves the cursor after it. */
static void keep_stored(struct trial *t, const struct sql_answer *a,
			struct sql_result_cursor *ret_cursor)
{
	struct sql_result r;

	sql_result_cursor_init(ret_cursor, a);
	if (sql_result_next(ret_cursor, &r) != 1)
		return;
	t->stored_n = r.rows_n;
	struct slice rows = rd_take(&r.values, rd_left(&r.values));
	buf_append(&t->stored, rows.p, rows.n);
}

static void look(struct trial *t);

static void made(void *ctx, int status, struct slice body)
{
	struct trial *t = ctx;
	struct sql_answer a = {.status = status ? status : ERR_PROTOCOL, .message = body};
	struct err e;

	if (take_answer(status, body, &a)) {
		run_again(t, a.index);
		return;
	}
	if (a.status == ERR_SQL && slice_eq(a.message, slice_str("integer overflow")) &&
	    ++t->job->own_tables < OWN_TABLES_MAX) { /* put_guard() */
		look(t);
		return;
	}
	/* Whatever became of the table, the request itself was not executed. */
	err_set(&e, a.status == ERR_UNKNOWN_OUTCOME ? ERR_BUSY : a.status,
		"cannot create the per-user table '%s' at its first use (try again outside a "
		"transaction, at a node that reaches the leader): %.*s",
		t->table, (int)a.message.n, (const char *)a.message.p);
	refuse(t, &e);
}

/* What follows the name in CREATE TABLE, or the table's name in CREATE INDEX. */
static struct slice from_columns(struct slice sql)
{
	struct token t;

	for (size_t at = 0; (t = token_next(sql, &at)).kind != TOKEN_END;)
		if (token_is_char(t, '('))
			return slice_of(t.text.p, (size_t)(sql.p + sql.n - t.text.p));
	return slice_str("");
}

/* Writes a statement that fails if the definition has been dropped or changed since it was read. */
static void put_guard(struct buf *b, struct slice definition)
{
	buf_put_text(
		b,
		"SELECT abs(count(*) - 9223372036854775807 - 1) FROM sqlite_schema WHERE sql = ");
	buf_put_quoted(b, '\'', definition);
	buf_put_text(b, ";");
}

/* Writes the statement that gives the table `own` an index of the definition. A definition has some
 * after it was restored from a MySQL dump, where UNIQUE keys become indexes. */
static void put_index(struct buf *b, const char *own, size_t definition_n, struct slice name,
		      struct slice sql)
{
	struct slice columns = from_columns(sql);
	bool prefixed = name.n > definition_n && memcmp(name.p, own, definition_n) == 0;
	size_t at = 0, skipped = prefixed ? definition_n : 0;
	struct buf own_name;

	token_next(sql, &at);
	buf_printf(b, ";CREATE %sINDEX IF NOT EXISTS ",
		   token_is_word(token_next(sql, &at), "unique") ? "UNIQUE " : "");
	buf_init(&own_name, SQL_REQUEST_BYTES_MAX);
	buf_printf(&own_name, "%s%s", own, prefixed ? "" : ".");
	buf_append(&own_name, name.p + skipped, name.n - skipped);
	buf_put_quoted(b, '"', buf_slice(&own_name));
	b->failed |= !buf_ok(&own_name);
	buf_done(&own_name);
	buf_printf(b, " ON ");
	buf_put_quoted(b, '"', slice_str(own));
	buf_append(b, columns.p, columns.n);
}

static void reconciled(void *ctx, const struct reconciled *result)
{
	struct trial *t = ctx;

	t->reconciled = true;
	if (result->err.code)
		refuse(t, &result->err);
	else
		look(t);
}

/* A user's table must be made in the right shard, and not from an outdated definition. */
static void prepare_shard(struct trial *t)
{
	char parent[SQL_NAMESPACE_MAX];
	unsigned shard = user_shard_number(t->namespace);
	struct err e;

	snprintf(parent, sizeof parent, "%.*s", (int)strcspn(t->namespace, "~"), t->namespace);
	if (shard == user_shard_of(slice_str(t->user),
				   local_user_shards(t->job->service, slice_str(parent)))) {
		reconcile_shards(t->job->service, parent, shard, shard, t->job->deadline_ms,
				 reconciled, t);
		return;
	}
	err_set(&e, ERR_SQL, MISSING "%s (the tables of user '%s' are in another user shard)",
		t->table, t->user);
	refuse(t, &e);
}

/* "No such table" could be wrong, and an application might go on to create the table. */
static void refuse_unresolved(struct trial *t, const struct sql_answer *a)
{
	struct err e;

	err_set(&e, a->status,
		"'%s' is no shared table, and per-user tables cannot be looked up: %.*s", t->table,
		(int)a->message.n, (const char *)a->message.p);
	refuse(t, &e);
}

/* Takes the answer to LOOK: do the definition and the user's table exist? */
static void looked(void *ctx, int status, struct slice body)
{
	struct trial *t = ctx;
	char own[NAME_MAX_BYTES + LINK_NAME_MAX + 1];
	size_t definition_n = strlen(t->table) + 1;
	struct sql_result_cursor cursor;
	struct sql_answer a = {.status = status ? status : ERR_PROTOCOL, .message = body};
	struct sql_result r = {0};
	struct buf sql;
	bool defined = false, there = false;

	snprintf(own, sizeof own, "%s@%s", t->table, t->user);
	buf_init(&sql, SQL_REQUEST_BYTES_MAX);
	if (take_answer(status, body, &a)) {
		keep_stored(t, &a, &cursor);
		if (sql_result_next(&cursor, &r) != 1)
			r.rows_n = 0;
	} else if (a.status != ERR_NOT_FOUND && t->job->sql.step == SQL_STEP_NONE) {
		refuse_unresolved(t, &a);
		return;
	}
	for (uint64_t i = 0; i < r.rows_n; i++) {
		bool index = value_get(&r.values).i;
		struct slice name = value_get(&r.values).s, text = value_get(&r.values).s;
		bool definition = !index && name.n == definition_n;
		defined |= definition;
		there |= !index && name.n == strlen(own) &&
			 strncasecmp((const char *)name.p, own, name.n) == 0;
		if (t->drops && !index) {
			buf_printf(&sql, "DROP TABLE IF EXISTS ");
			buf_put_quoted(&sql, '"', name);
			buf_printf(&sql, ";");
		} else if (definition) {
			put_guard(&sql, text);
			buf_printf(&sql, "CREATE TABLE IF NOT EXISTS ");
			buf_put_quoted(&sql, '"', slice_str(own));
			buf_append(&sql, from_columns(text).p, from_columns(text).n);
		} else if (index && !t->drops) {
			put_index(&sql, own, definition_n, name, text);
		}
	}
	if (!there && !t->reconciled && user_shard_number(t->namespace))
		prepare_shard(t);
	else if (!defined || !buf_ok(&sql))
		give_up(t);
	else if (t->job->sql.step != SQL_STEP_NONE)
		refuse_step(t);
	else if (t->drops)
		drop_all(t, buf_slice(&sql));
	else if (there)
		run_again(t, a.index);
	else
		ask_node(t, SQL_WRITE, made, buf_slice(&sql), NULL);
	buf_done(&sql);
}

static void look(struct trial *t)
{
	struct value table = value_text(slice_str(t->table));

	buf_clear(&t->stored);
	t->stored_n = 0;
	ask_node(t, SQL_READ, looked, slice_str(LOOK), &table);
}

static bool is_drop(const struct job *job, const char *table)
{
	struct sql_cursor cursor;
	struct sql_statement s;
	char name[NAME_MAX_BYTES];

	sql_cursor_init(&cursor, &job->sql);
	return job->sql.statements_n == 1 && sql_cursor_next(&cursor, &s) == 1 &&
	       names_dropped(s.text, name, sizeof name) && strcasecmp(name, table) == 0;
}

/* The table that the request has failed for, if it may be a per-user table; else NULL. */
static const char *missing_table(const struct job *job)
{
	const char *missing = job->request.err.text;

	if (!slice_begins(slice_str(missing), MISSING) || job->own_tables >= OWN_TABLES_MAX ||
	    job_role(job) == LINK_ROLE_NODE || strchr(missing, '@') || job->sql.attached.n)
		return NULL;
	missing += strlen(MISSING);
	if (strncmp(missing, "main.", 5) == 0)
		missing += 5;
	return strlen(missing) < NAME_MAX_BYTES ? missing : NULL;
}

bool own_tables_try(struct job *take_job)
{
	const char *missing = missing_table(take_job);

	return missing && ((!is_drop(take_job, missing) && user_shards_try(take_job, missing)) ||
			   own_tables_try_here(take_job));
}

bool own_tables_try_here(struct job *take_job)
{
	struct job *job = take_job;
	const char *missing = missing_table(job);
	struct trial *t = missing ? trial_new(job) : NULL;

	if (!t)
		return false;
	job->own_tables++;
	t->drops = is_drop(job, missing);
	strcpy(t->table, missing);
	look(t);
	return true;
}

/* Takes the stored names for a request that has not run yet. */
static void looked_first(void *ctx, int status, struct slice body)
{
	struct trial *t = ctx;
	struct job *job = t->job;
	struct sql_answer a = {.status = status ? status : ERR_PROTOCOL, .message = body};
	struct sql_result_cursor cursor;
	struct buf rewritten;
	struct err e;
	int rc = 1;

	buf_init(&rewritten, SQL_REQUEST_BYTES_MAX);
	if (take_answer(status, body, &a)) {
		keep_stored(t, &a, &cursor);
		rc = rewrite(t, 0, &rewritten, &e);
	} else if (a.status != ERR_NOT_FOUND) { /* which the routing reports */
		rc = err_set(&e, a.status, "%.*s", (int)a.message.n, (const char *)a.message.p);
	}
	if (rc == 0 && job->sql.step != SQL_STEP_NONE)
		rc = err_set(&e, ERR_SQL,
			     "an index or trigger of this name belongs to a per-user table; drop "
			     "it outside of interactive transactions");
	if (rc == 0) {
		job->own_tables++;
		replace(t, &rewritten, service_route);
		return;
	}
	buf_done(&rewritten);
	if (rc < 0) {
		refuse(t, &e);
		return;
	}
	trial_free(t);
	service_route(job);
}

bool own_tables_look_first(struct job *take_job)
{
	struct job *job = take_job;
	struct sql_cursor cursor;
	struct sql_statement s;
	const uint8_t *last = NULL;
	bool drops = false;

	/* The MySQL planner has put in the stored names, unless it knew of no user shard. */
	if (job_role(job) == LINK_ROLE_NODE ||
	    (job->local && job->local->authorized && !job->parent_group))
		return false;
	sql_cursor_init(&cursor, &job->sql);
	for (; !drops && sql_cursor_next(&cursor, &s) == 1; last = s.text.p)
		drops = s.text.p != last && own_names_stand_alone(s.text);
	if (!drops)
		return false;
	struct trial *t = trial_new(job);
	if (t)
		ask_node(t, SQL_READ, looked_first, slice_str(""), NULL);
	else
		job_fail(job, ERR_NOMEM, "no memory for the request");
	return true;
}
