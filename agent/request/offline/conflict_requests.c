#include "agent/request/offline/conflict_requests.h"

#include "agent/request/base/local_api.h"
#include "agent/request/base/service.h"
#include "agent/request/offline/offline.h"
#include "agent/store/merge/merge.h"
#include "agent/stream/own_filters.h"
#include "common/json.h"
#include "common/proto/merge.h"

#include <stdlib.h>
#include <string.h>

#define POLICIES_BYTES_MAX (64u << 20)

bool conflict_requests_has_account(struct service *svc, struct slice user)
{
	char name[ACCOUNT_MAX];
	enum link_role role;

	slice_copy(user, name, sizeof name);
	return users_role(svc->users, name, &role);
}

uint32_t conflict_requests_privileges(struct service *svc, struct slice user,
				      struct slice namespace, const struct slice *table)
{
	char name[ACCOUNT_MAX];
	enum link_role role;

	slice_copy(user, name, sizeof name);
	if (!users_role(svc->users, name, &role))
		return 0;
	return table ? users_table_privileges(svc->users, name, namespace, *table, role)
		     : users_privileges_within(svc->users, name, namespace, role);
}

static uint32_t privileges_of(const struct store_request *r, struct slice user,
			      const struct slice *table)
{
	const struct job *job = r->owner;

	return conflict_requests_privileges(job->service, user, job_namespace(job), table);
}

static bool rewrite(struct job *job, const struct conflict_statement *c, struct slice corrections)
{
	bool sets = c->verb == CONFLICT_SET_POLICY;
	struct value params[] = {value_int(sets			       ? MERGE_POLICY
					   : c->verb == CONFLICT_RETRY ? MERGE_RETRY
								       : MERGE_DISCARD),
				 sets ? value_text(slice_str(c->table)) : value_int(c->id),
				 sets ? value_text(slice_str(c->column))
				 : job_role(job) == LINK_ROLE_ADMIN
					 ? value_null()
					 : value_text(slice_str(job_user(job))),
				 sets ? value_text(slice_str(c->policy)) : value_blob(corrections)};
	struct sql_request head = job->sql;
	struct sql_writer w;

	head.mode = SQL_WRITE;
	head.flags = 0;
	if (c->namespace[0])
		head.namespace = slice_str(c->namespace);
	buf_clear(&job->own);
	sql_request_begin(&w, &job->own, &head, 1);
	sql_request_add(&w, slice_str(MERGE_STATEMENT), params, sets || corrections.n ? 4 : 3);
	return job->rewritten =
		       buf_ok(&job->own) && sql_request_decode(buf_slice(&job->own), &job->sql);
}

static int translate(struct job *job, const struct conflict_statement *c, struct err *e)
{
	const struct sql_statement s = sql_first_statement(&job->sql);
	struct features *features = job->service->features;
	struct buf corrections;

	if (c->corrections.n && !features_on(features, FEATURE_MERGE_FORMAT_2))
		return features_missing(features, FEATURE_MERGE_FORMAT_2,
					"retries with corrected values", e);
	buf_init(&corrections, SIZE_MAX);
	int rc = c->corrections.n ? conflict_statement_corrections(c, &s, &corrections, e) : 0;
	if (!rc && !rewrite(job, c, buf_slice(&corrections)))
		rc = err_set(e, ERR_NOMEM, "no memory for the request");
	buf_done(&corrections);
	return rc;
}

static int admit(struct job *job, const struct conflict_statement *c, struct err *e)
{
	if (job->sql.step != SQL_STEP_NONE)
		return err_set(e, ERR_UNSUPPORTED,
			       "statements on conflicts are not allowed in a transaction");
	if (job->sql.mode == SQL_READ)
		return err_set(e, ERR_REFUSED, "the statement would write, but was sent as a read");
	if (!features_on(job->service->features, FEATURE_NAMESPACE_OPTIONS))
		return features_missing(job->service->features, FEATURE_NAMESPACE_OPTIONS,
					"offline writes", e);
	/* Forwarding the statement would overtake this replica's queued writes. */
	if ((job->local || job->sql.flags & SQL_OFFLINE) &&
	    offline_serves(job->service->offline,
			   c->namespace[0] ? slice_str(c->namespace) : job->sql.namespace))
		return err_set(
			e, ERR_UNSUPPORTED,
			"policies and conflicts are changed at the cluster; try again when "
			"'drover status' shows this replica connected and without queued writes");
	if (translate(job, c, e))
		return e->code;
	if (c->verb == CONFLICT_SET_POLICY && !(job_privileges(job) & PRIVILEGE_ALTER))
		return err_set(e, ERR_AUTH, "user '%s' needs the privilege ALTER to set a policy",
			       job_user(job));
	/* RETRY CONFLICT makes changes whose privileges are not checked yet, so restrict them. */
	job->sql.denied |= PRIVILEGES_OF_SQL & ~job_privileges(job);
	return 0;
}

/* Only checksums make it safe to merge a file again, or a part of it. */
static int admit_merge(const struct job *job, struct err *e)
{
	struct features *features = job->service->features;

	if (job_role(job) == LINK_ROLE_NODE || features_on(features, FEATURE_MERGE_FORMAT_2))
		return 0;
	return features_missing(features, FEATURE_MERGE_FORMAT_2, "merges by command", e);
}

void conflict_requests_begin(struct job *take_job, const struct conflict_statement *c)
{
	struct err e;

	take_job->request.privileges_of = privileges_of;
	if (c ? admit(take_job, c, &e) : admit_merge(take_job, &e))
		job_fail_err(take_job, &e);
	else
		service_hooks.route(take_job);
}

/* --- system tables --- */

int conflict_requests_namespaces(struct service *svc, const struct system_asker *who,
				 struct namespace_list_row **ret_rows, size_t *ret_n)
{
	struct namespace_list_row *rows;
	size_t n;
	int rc = namespace_list_list(svc->namespace_list, &rows, &n);

	if (rc)
		return rc;
	*ret_rows = rows;
	*ret_n = 0;
	for (size_t i = 0; i < n; i++) {
		struct slice name = slice_str(rows[i].name);
		if (rows[i].options.given & 1u << OPTION_CONFLICTS &&
		    own_filters_pass(svc->conf, name) &&
		    users_privileges(svc->users, who->user, name, who->role) & PRIVILEGE_SELECT)
			rows[(*ret_n)++] = rows[i];
	}
	return 0;
}

static bool add_policies(const struct system_asker *who, const struct namespace_list_row *ns,
			 json_t *list)
{
	static const char query[] = "SELECT rtrim(table_name, '@'), nullif(column_name, ''), "
				    "policy FROM \"" MERGE_POLICIES "\" ORDER BY rowid";
	static const char *const keys[] = {"table_name", "column_name", "policy"};
	struct sql_result r;
	struct buf b;
	struct err e;

	buf_init(&b, POLICIES_BYTES_MAX);
	int rc = who->read(who->reader, ns->group, ns->id, query, &b, &e);
	const struct sql_answer answer = {.results_n = 1, .results = buf_slice(&b)};
	bool complete = rc == 0 && sql_first_result(&answer, &r) && !r.truncated;
	for (uint64_t i = 0; complete && i < r.rows_n; i++) {
		json_t *row = json_pack("{s:s}", "namespace", ns->name);
		for (size_t k = 0; k < sizeof keys / sizeof *keys; k++) {
			struct value v = value_get(&r.values);
			if (v.type == VALUE_TEXT)
				json_object_set_new(row, keys[k], json_text(v.s));
		}
		json_array_append_new(list, row);
	}
	buf_done(&b);
	return complete || (rc == ERR_SQL && e.detail.reason == REASON_NO_TABLE);
}

json_t *conflict_requests_list_policies(struct service *svc, const struct system_asker *who)
{
	struct namespace_list_row *rows;
	size_t n;

	if (conflict_requests_namespaces(svc, who, &rows, &n))
		return NULL;
	json_t *list = json_array();
	for (size_t i = 0; i < n && list; i++) {
		if (!add_policies(who, &rows[i], list)) {
			json_decref(list);
			list = NULL;
		}
	}
	free(rows);
	return list;
}
