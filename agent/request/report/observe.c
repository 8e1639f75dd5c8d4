#include "agent/request/report/observe.h"

#include "agent/base/log_tail.h"
#include "agent/request/base/local_api.h"
#include "agent/request/base/service.h"
#include "agent/request/base/statement_stats.h"
#include "agent/request/base/status_history.h"
#include "agent/request/report/change_search.h"
#include "common/clock.h"
#include "common/json.h"
#include "common/log_search.h"
#include "common/sql_token.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define RESPONSE_BYTES_MAX (32u << 20)
#define PLAN_DEPTH_MAX 32

/* false: the log goes elsewhere, such as to the journal, and a file would be from an earlier run.
 */
static bool find_log(const struct agent_conf *conf, char *ret_path, size_t size)
{
	const char *name = getenv("DROVER_LOG_FILE");
	bool copied = name && name[0];
	struct stat st;

	if (copied && name[0] == '/')
		snprintf(ret_path, size, "%s", name);
	else
		snprintf(ret_path, size, "%s/%s", conf->dir, copied ? name : "droverd.log");
	return copied || (fstat(STDERR_FILENO, &st) == 0 && S_ISREG(st.st_mode));
}

static json_t *search_log(struct service *svc, const json_t *query)
{
	char path[2 * CONF_PATH_MAX];
	json_t *result =
		find_log(svc->conf, path, sizeof path) ? log_search_files(query, path) : NULL;
	struct buf tail;

	if (result)
		return result;
	buf_init(&tail, LOG_TAIL_LINES * LOG_TAIL_BYTES);
	log_tail_put(svc->log_tail, &tail);
	result = log_search_text(query, buf_slice(&tail));
	json_object_set_new(result, "in_memory", json_true());
	json_object_set_new(result, "complete", json_false());
	buf_done(&tail);
	return result;
}

/* Parameters become constants. */
static const char *explain_text(struct slice sql, struct buf *b)
{
	size_t at = 0, copied = 0;

	buf_clear(b);
	buf_put_text(b, "EXPLAIN QUERY PLAN ");
	for (struct token t; (t = token_next(sql, &at)).kind != TOKEN_END;) {
		if (t.kind != TOKEN_PARAM)
			continue;
		buf_append(b, sql.p + copied, at - t.text.n - copied);
		buf_put_text(b, " '1' ");
		copied = at;
	}

	buf_append(b, sql.p + copied, sql.n - copied);
	return buf_str(b);
}

/* SQLite's rows are id, parent, an unused number, and the step. */
static void add_steps(struct slice results, json_t *lines)
{
	const struct sql_answer answer = {.results_n = 1, .results = results};
	int64_t parents[PLAN_DEPTH_MAX];
	struct sql_result r;
	int depth = 0;

	if (!sql_first_rows(&answer, &r) || r.columns_n != 4)
		return;
	for (uint64_t i = 0; i < r.rows_n; i++) {
		int64_t id = value_get(&r.values).i, parent = value_get(&r.values).i;
		value_get(&r.values);
		struct slice step = value_get(&r.values).s;
		while (depth > 0 && parents[depth - 1] != parent)
			depth--;
		json_array_append_new(lines, json_sprintf("%*s%.*s", 2 * depth, "", (int)step.n,
							  (const char *)step.p));
		if (depth < PLAN_DEPTH_MAX)
			parents[depth++] = id;
	}
}

static int explain(struct job *job, const struct sql_request *q, system_read *read, void *reader,
		   json_t *lines, struct err *e)
{
	static const char *const planned[] = {"select", "with",	   "insert", "update",
					      "delete", "replace", NULL};
	struct sql_cursor cursor;
	struct sql_statement s;
	struct buf sql, *results = &job->request.results;
	int rc = 0;

	if (!local_namespace(job->service, q->namespace, &job->ns, &job->group) ||
	    !local_privileges(job->service, job_user(job), q->namespace, job_role(job)))
		return err_set(e, ERR_SQL, "the statement's namespace does not exist any more");
	buf_init(&sql, 8 * STATEMENT_EXAMPLE_BYTES_MAX);
	sql_cursor_init(&cursor, q);
	for (const uint8_t *last = NULL; rc == 0 && sql_cursor_next(&cursor, &s) == 1;
	     last = s.text.p) {
		if (s.text.p == last || !token_is_any(token_peek(s.text, 0), planned))
			continue;
		buf_clear(results);
		rc = read(reader, job->group, job->ns, explain_text(s.text, &sql), results, e);
		if (rc == 0)
			add_steps(buf_slice(results), lines);
	}

	buf_done(&sql);
	/* Other messages may quote a literal. */
	if (rc == ERR_SQL && e->detail.reason != REASON_NO_TABLE)
		return err_set(e, rc, "the statement is not valid for the current schema");
	return rc;
}

static int plan(struct job *job, uint64_t id, system_read *read, void *reader, json_t *lines,
		struct err *e)
{
	const char *account = job_role(job) == LINK_ROLE_ADMIN ? NULL : job_user(job);
	struct sql_request q;

	if (!statement_stats_example(job->service->statements, id, account, &job->own) ||
	    !sql_request_decode(buf_slice(&job->own), &q))
		return err_set(e, ERR_NOT_FOUND,
			       "there is no plan: the statement is unknown, reads no table, or is "
			       "longer than %d bytes",
			       STATEMENT_EXAMPLE_BYTES_MAX);
	return explain(job, &q, read, reader, lines, e);
}

static int answer(struct job *job, const json_t *query, system_read *read, void *reader,
		  struct buf *b, struct err *e)
{
	struct service *svc = job->service;
	const struct visibility who = {
		.service = svc, .user = job_user(job), .role = job_role(job)};
	const char *what = json_field_text(query, "what");
	json_t *result = NULL;
	int rc = 0;

	if (strcmp(what, "history") == 0) {
		status_history_put(svc->history, json_field_count32(query, "node"),
				   json_field_count(query, "span_ms"),
				   json_field_count32(query, "detail"), clock_mono_ms(), b);
		return 0;
	}

	if (strcmp(what, "changes") == 0) {
		rc = change_search(&who, query, &result, e);
	} else if (strcmp(what, "plan") == 0) {
		result = json_array();
		rc = plan(job, json_field_count(query, "id"), read, reader, result, e);
	} else if (who.role != LINK_ROLE_ADMIN) {
		rc = err_set(e, ERR_AUTH, "only admins may read logs or reset statistics");
	} else if (strcmp(what, "log") == 0) {
		result = search_log(svc, query);
		if (json_field_flag(query, "records"))
			json_object_set_new(result, "records",
					    log_search_records(query, svc->conf->dir));
	} else if (strcmp(what, "reset") == 0) {
		statement_stats_reset(svc->statements);
		result = json_object();
	} else {
		rc = err_set(e, ERR_UNSUPPORTED, "this agent does not support the request");
	}

	json_put(b, result);
	json_decref(result);
	return rc;
}

void observe_answer(struct job *take_job, system_read *read, void *reader)
{
	struct slice body = job_body(take_job);
	json_t *query = json_loadb((const char *)body.p, body.n, 0, NULL);
	struct buf b;
	struct err e;

	buf_init(&b, RESPONSE_BYTES_MAX);
	if (answer(take_job, query, read, reader, &b, &e))
		job_fail_err(take_job, &e);
	else if (!buf_ok(&b))
		job_fail(take_job, ERR_LIMIT, "the response is too large; request less");
	else
		job_reply(take_job, buf_slice(&b));
	buf_done(&b);
	json_decref(query);
}
