#include "agent/request/offline/conflict_requests.h"

#include "agent/request/base/local_api.h"
#include "agent/request/base/service.h"
#include "agent/request/offline/offline.h"
#include "agent/store/merge/merge.h"
#include "agent/stream/own_filters.h"
#include "common/clock.h"
#include "common/json.h"
#include "common/proto/merge.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PAGE_BYTES_MAX (64u << 20)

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

static bool rewrite(struct job *job, const struct conflict_statement *c)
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
				 value_text(slice_str(c->policy))};
	struct sql_request head = job->sql;
	struct sql_writer w;

	head.mode = SQL_WRITE;
	head.flags = 0;
	if (c->namespace[0])
		head.namespace = slice_str(c->namespace);
	buf_clear(&job->own);
	sql_request_begin(&w, &job->own, &head, 1);
	sql_request_add(&w, slice_str(MERGE_STATEMENT), params, sets ? 4 : 3);
	return job->rewritten =
		       buf_ok(&job->own) && sql_request_decode(buf_slice(&job->own), &job->sql);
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
	/* It would overtake the queue. */
	if ((job->local || job->sql.flags & SQL_OFFLINE) &&
	    offline_serves(job->service->offline,
			   c->namespace[0] ? slice_str(c->namespace) : job->sql.namespace))
		return err_set(
			e, ERR_UNSUPPORTED,
			"policies and conflicts are changed at the cluster; try again when "
			"'drover status' shows this replica connected and without queued writes");
	if (!rewrite(job, c))
		return err_set(e, ERR_NOMEM, "no memory for the request");
	if (c->verb == CONFLICT_SET_POLICY && !(job_privileges(job) & PRIVILEGE_ALTER))
		return err_set(e, ERR_AUTH, "user '%s' needs the privilege ALTER to set a policy",
			       job_user(job));
	/* A retry makes changes that nobody has checked. */
	job->sql.denied |= PRIVILEGES_OF_SQL & ~job_privileges(job);
	return 0;
}

void conflict_requests_begin(struct job *take_job, const struct conflict_statement *c)
{
	struct err e;

	take_job->request.privileges_of = privileges_of;
	if (c && admit(take_job, c, &e) < 0)
		job_fail_err(take_job, &e);
	else
		service_hooks.route(take_job);
}

/* --- system tables --- */

struct listing {
	struct service *svc;
	const struct system_asker *who;
	const char *query; /* up to its WHERE; the first column is the rowid */
	json_t *rows;
};

static json_t *json_of(struct value v)
{
	return v.type == VALUE_INT    ? json_integer(v.i)
	       : v.type == VALUE_TEXT ? json_text(v.s)
				      : json_null();
}

static void add_row(struct listing *l, const char *namespace, struct sql_result *r,
		    int64_t *ret_rowid)
{
	json_t *row = json_pack("{s:s}", "namespace", namespace);
	struct rd names = r->names;
	char time[CLOCK_TEXT_BYTES];

	for (uint32_t i = 0; i < r->columns_n; i++) {
		struct slice name = rd_bytes(&names);
		struct value v = value_get(&r->values);
		rd_bytes(&names);
		if (i == 0)
			*ret_rowid = v.i;
		json_object_setn_new(row, (const char *)name.p, name.n, json_of(v));
	}
	clock_format_us(json_field_count(row, "time_us"), time);
	json_object_set_new(row, "time", json_string(time));
	const char *user = json_string_value(json_object_get(row, "user"));
	if (l->who->admin || !user || strcmp(user, l->who->user) == 0)
		json_array_append(l->rows, row);
	json_decref(row);
}

/* In pages, since a result is limited. */
static int add_rows(struct listing *l, const struct namespace_list_row *ns)
{
	struct sql_answer answer = {.results_n = 1};
	struct sql_result r = {.rows_n = 1};
	struct buf sql, page;
	struct err e;
	int rc = 0;

	buf_init(&sql, 1024);
	buf_init(&page, PAGE_BYTES_MAX);
	for (int64_t after = 0; rc == 0 && r.rows_n > 0;) {
		buf_clear(&sql);
		buf_printf(&sql, "%s rowid > %" PRId64 " ORDER BY rowid LIMIT 32", l->query, after);
		rc = l->who->read(l->who->reader, ns->group, ns->id, buf_str(&sql), &page, &e);
		answer.results = buf_slice(&page);
		if (rc == 0 && !sql_first_result(&answer, &r))
			rc = ERR_PROTOCOL;
		for (uint64_t i = 0; rc == 0 && i < r.rows_n; i++)
			add_row(l, ns->name, &r, &after);
	}
	buf_done(&sql);
	buf_done(&page);
	return rc == ERR_SQL && e.detail.reason == REASON_NO_TABLE ? 0 : rc;
}

static json_t *list(struct service *svc, const struct system_asker *who, const char *query)
{
	struct listing l = {svc, who, query, json_array()};
	struct namespace_list_row *rows = NULL;
	size_t n = 0;
	int rc = namespace_list_list(svc->namespace_list, &rows, &n);

	for (size_t i = 0; rc == 0 && i < n; i++) {
		struct slice name = slice_str(rows[i].name);
		if (rows[i].options.given & 1u << OPTION_CONFLICTS &&
		    own_filters_pass(svc->conf, name) &&
		    users_privileges(svc->users, who->user, name, who->role) & PRIVILEGE_SELECT)
			rc = add_rows(&l, &rows[i]);
	}
	free(rows);
	if (rc == 0)
		return l.rows;
	json_decref(l.rows);
	return NULL;
}

json_t *conflict_requests_list(struct service *svc, const struct system_asker *who)
{
	return list(svc, who,
		    "SELECT line, id, time_us, node, user, loser, reason, detail, table_name, "
		    "operation, base, offline, cluster FROM \"" MERGE_CONFLICTS "\" WHERE");
}

json_t *conflict_requests_list_policies(struct service *svc, const struct system_asker *who)
{
	return list(
		svc, who,
		"SELECT rowid, rtrim(table_name, '@') AS table_name, nullif(column_name, '') AS "
		"column_name, policy FROM \"" MERGE_POLICIES "\" WHERE");
}
