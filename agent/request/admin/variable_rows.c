#include "agent/request/admin/variable_rows.h"

#include "agent/members/settings.h"
#include "agent/planner/context/persisted.h"
#include "agent/request/base/neighbours.h"
#include "agent/sql/command.h"

#include <stdlib.h>

#define AWAIT_MS 2000 /* for a member */

#define ROW "'setting:" SETTING_VARIABLE_PREFIX "'"
#define DELETE_NAMED "DELETE FROM secrets WHERE name IN (SELECT " ROW " || key FROM json_each(?1))"
#define DELETE_ALL "DELETE FROM secrets WHERE name GLOB " ROW " || '*'"
#define INSERT                                                                              \
	"INSERT INTO secrets(name, value) SELECT " ROW " || key, value FROM json_each(?1) " \
	"WHERE value NOTNULL"
#define RAISE_VERSIONS                                                                            \
	"INSERT INTO secrets(name, value) SELECT 'variable:' || key, 1 FROM json_each(?1) WHERE " \
	"true ON CONFLICT(name) DO UPDATE SET value = value + 1"

uint64_t variable_rows_changes(const struct service *svc)
{
	return svc->env->settings ? settings_changes(svc->env->settings) : 0;
}

json_t *variable_rows_state(const struct service *svc)
{
	return svc->env->settings ? settings_variables(svc->env->settings) : json_object();
}

/* job->sql may have been rewritten, so this reads the client's request. */
static struct value parameter(const struct job *job)
{
	struct sql_request q;

	if (!sql_request_decode(job_body(job), &q))
		return value_null();
	struct sql_statement s = sql_first_statement(&q);
	return s.params_n == 1 ? value_get(&s.params) : value_null();
}

static json_t *changes_of(const struct job *job)
{
	struct value v = parameter(job);

	return v.type == VALUE_TEXT ? json_loadb((const char *)v.s.p, v.s.n, 0, NULL) : NULL;
}

/* --- changes --- */

int variable_rows_add(struct job *job, json_t *changes, struct err *e)
{
	const struct agent_conf *conf = job->service->conf;
	json_t *checked = json_object();
	int rc = persisted_add_all(checked, conf->mysql_defaults || conf->mysql_compat, changes, e);
	char *text = rc ? NULL : json_dumps(checked, JSON_COMPACT);

	json_decref(checked);
	if (!text)
		return rc ? rc : err_set(e, ERR_NOMEM, "no memory for the request");
	struct value param = value_text(slice_str(text));
	job_add(job, DELETE_NAMED, &param);
	job_add(job, INSERT, &param);
	job_add(job, RAISE_VERSIONS, &param);
	free(text);
	return 0;
}

static void change(struct job *job)
{
	struct value param = parameter(job);
	json_t *changes = changes_of(job);
	struct err e;
	int rc = 0;

	if (!json_is_object(changes))
		rc = err_set(&e, ERR_INVALID, "the parameter must be a JSON object");
	else if (job->command->variables == VARIABLES_SET)
		rc = variable_rows_add(job, changes, &e);
	else
		job_add(job, json_object_size(changes) ? DELETE_NAMED : DELETE_ALL, &param);
	json_decref(changes);
	if (rc)
		job_fail_err(job, &e);
	else
		service_write_meta(job, 0);
}

void variable_rows_describe(const struct job *job, struct buf *text)
{
	json_t *changes = changes_of(job), *value;
	const char *name;

	if (job->command->variables == VARIABLES_RESET && json_object_size(changes) == 0)
		buf_printf(text, "unset " SETTING_VARIABLE_PREFIX "*");
	json_object_foreach(changes, name, value)
	{
		bool sets = job->command->variables == VARIABLES_SET && json_is_string(value);
		buf_printf(text, "%s%s " SETTING_VARIABLE_PREFIX "%s%s%s", text->len ? ", " : "",
			   sets ? "set" : "unset", name, sets ? " = " : "",
			   sets ? json_string_value(value) : "");
	}
	json_decref(changes);
}

/* --- AWAIT --- */

struct variable_call {
	struct variable_job *all;
	char name[LINK_NAME_MAX];
	struct err failure; /* code 0: it has confirmed */
};

struct variable_job {
	struct job *job;
	atomic_size_t pending;
	size_t n;
	struct variable_call asked[];
};

static void release(struct variable_job *w)
{
	if (atomic_fetch_sub(&w->pending, 1) > 1)
		return;
	struct buf *b = &w->job->request.results;
	struct sql_rows_writer rows;
	uint64_t rows_n = 0;

	sql_rows_begin(&rows, b, 2);
	sql_rows_column(&rows, "node", "TEXT");
	sql_rows_column(&rows, "error", "TEXT");
	for (const struct variable_call *a = w->asked; a < w->asked + w->n; a++) {
		if (!a->failure.code)
			continue;
		struct value name = value_text(slice_str(a->name)),
			     why = value_text(slice_str(a->failure.text));
		value_put(b, &name);
		value_put(b, &why);
		rows_n++;
	}
	sql_rows_end(&rows, rows_n, false);
	w->job->request.results_n = 1;
	job_reply_sql(w->job, 0);
	free(w);
}

static void on_response(void *ctx, int status, struct slice body)
{
	struct variable_call *a = ctx;
	struct sql_answer answer = sql_answer_of(status, body);

	sql_answer_error(&answer, &a->failure);
	release(a->all);
}

static void ask_members(struct job *job)
{
	struct service *svc = job->service;
	struct member_row *rows = NULL;
	struct variable_job *w = NULL;
	struct err e;
	size_t n;

	if (member_list_all(svc->members, &rows, &n) < 0 ||
	    !(w = calloc(1, sizeof *w + n * sizeof *w->asked))) {
		free(rows);
		job_fail(job, ERR_NOMEM, "no memory for the request");
		return;
	}
	w->job = job;
	w->pending = 1;
	for (size_t i = 0; i < n && svc->neighbours; i++) {
		if (rows[i].role == MEMBER_REMOVED)
			continue;
		struct variable_call *a = &w->asked[w->n++];
		a->all = w;
		snprintf(a->name, sizeof a->name, "%s", rows[i].name);
		w->pending++;
		if (neighbours_call(svc->neighbours, &rows[i], RPC_SQL, job_body(job), AWAIT_MS,
				    on_response, a, &e) < 0)
			on_response(a, e.code, slice_str(e.text));
	}
	free(rows);
	release(w);
}

/* A machine may lack a time zone that the leader's has. */
static void confirm(struct job *job)
{
	json_t *state = variable_rows_state(job->service);
	struct variables trial;
	struct err e;

	variables_init(&trial);
	int rc = persisted_follow(&trial, NULL, state, &e);
	variables_done(&trial);
	json_decref(state);
	if (rc)
		job_fail_err(job, &e);
	else
		job_reply_sql(job, 0);
}

static void await(struct job *job)
{
	struct executor *meta = job->service->executors->of[META_GROUP];
	struct value index = parameter(job);

	if (index.type != VALUE_INT || index.i < 0) {
		job_fail(job, ERR_INVALID, "the parameter must be an index of the log");
	} else if (job->local || job_role(job) != LINK_ROLE_NODE) {
		ask_members(job);
	} else if (executor_applied(meta) < (uint64_t)index.i) {
		job->ns = META_NS;
		job->index = (uint64_t)index.i;
		executor_wait(meta, job); /* resubmits the job to the pool after the wait */
	} else {
		confirm(job);
	}
}

void variable_rows_work(struct job *take_job)
{
	struct core_view v;
	struct err e;

	service_view(take_job->service, META_GROUP, &v);
	/* Every node checks the feature before it forwards, since an older leader could not. */
	if (service_await_feature(take_job, FEATURE_GLOBAL_VARIABLES, VARIABLE_ROWS_WHAT, &e))
		job_fail_err(take_job, &e);
	else if (take_job->command->variables == VARIABLES_AWAIT)
		await(take_job);
	else if (v.role != RAFT_LEADER)
		job_fail_not_leader(take_job);
	else
		change(take_job);
}
