#include "agent/request/user_shards/route.h"

#include "agent/request/answer.h"
#include "agent/request/own_tables.h"
#include "agent/request/service.h"
#include "agent/request/user_shards/define.h"
#include "agent/request/user_shards/lookup.h"
#include "agent/sql/own_names.h"
#include "agent/sql/placement.h"
#include "common/proto/user_shard.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct route {
	struct job *job;
	struct namespace_list_row parent;
	struct lookup of_parent, of_shard;
	struct placement p;
	uint64_t parent_index;
	unsigned searched; /* the shard that is read for other users' objects; 0: not yet */
	char missing[PLACEMENT_NAME_BYTES]; /* "": the request has not run yet */
};

static struct job *route_free(struct route *r)
{
	struct job *job = r->job;

	lookup_done(&r->of_parent);
	lookup_done(&r->of_shard);
	free(r);
	return job;
}

static void refuse(struct route *r, const struct err *e)
{
	job_fail_finally_err(route_free(r), e);
}

static void route_as_usual(struct job *job)
{
	if (!own_tables_look_first(job))
		service_route(job);
}

/* Gives the request the shard's name, and leaves out what refers to the parent's log. */
static int readdress(const struct route *r, struct err *e)
{
	struct job *job = r->job;
	struct sql_request head = job->sql;
	char shard[SQL_NAMESPACE_MAX];
	struct sql_writer w;
	struct buf body;

	user_shard_name(r->parent.name, r->p.shard, shard);
	head.namespace = slice_str(shard);
	head.flags &= ~(uint32_t)SQL_SCHEMA;
	head.min_index = 0;
	/* For a missing table, own_tables.c finds the shard's position itself. */
	if (!r->missing[0] && head.level == SQL_SESSION)
		head.level = SQL_LINEARIZABLE;
	buf_init(&body, SQL_REQUEST_BYTES_MAX);
	sql_request_begin(&w, &body, &head, head.statements_n);
	buf_append(&body, head.statements.p, head.statements.n);
	buf_done(&job->own);
	job->own = body;
	if (!buf_ok(&job->own) || !sql_request_decode(buf_slice(&job->own), &job->sql))
		return err_set(e, ERR_NOMEM, "no memory for the request");
	job->own_tables++;
	job->parent_group = r->parent.group;
	job->parent_index = r->parent_index;
	return 0;
}

static void move(struct route *r)
{
	bool has_run = r->missing[0];
	struct err e;
	int rc = placement_check_shard(&r->p, &e);

	if (rc == 0 && r->job->sql.step != SQL_STEP_NONE)
		rc = err_set(&e, ERR_SQL,
			     "'%s' belongs to a per-user table in a user shard, which only MySQL's "
			     "syntax can use in an interactive transaction; send the statements in "
			     "one request",
			     r->p.cause);
	if (rc || readdress(r, &e)) {
		refuse(r, &e);
		return;
	}
	struct job *job = route_free(r);
	if (!has_run)
		route_as_usual(job);
	else if (!own_tables_try_here(job))
		job_reply_sql(job, 0);
}

static void decide(struct route *r)
{
	struct namespace_list_row parent = r->parent;
	bool creates = r->p.creates_definition;
	struct err e;

	if (r->p.shard)
		move(r);
	else if (placement_check_parent(&r->p, &e))
		refuse(r, &e);
	else if (r->p.changes_definition)
		user_shards_define(route_free(r), &parent, creates);
	else
		route_as_usual(route_free(r));
}

/* An interactive transaction must not wait for a commit that it may prevent. */
static void ask(struct route *r, struct lookup *l, const char *namespace, const char *sql,
		rpc_done *done)
{
	bool goes_on = !r->missing[0] && r->job->sql.step != SQL_STEP_NONE;

	lookup_send(l,
		    &(struct sql_request){.namespace = slice_str(namespace),
					  .mode = SQL_READ,
					  .level = goes_on ? SQL_STALE : SQL_LINEARIZABLE},
		    slice_str(sql), done, r);
}

static void shard_read(void *ctx, int status, struct slice body)
{
	struct route *r = ctx;
	char shard[SQL_NAMESPACE_MAX];
	struct sql_result objects;
	uint64_t index;
	struct err e;

	if (lookup_take(&r->of_shard, status, body, &objects, &index, &e)) {
		refuse(r, &e);
		return;
	}
	placement_add_objects(&r->p, r->searched ? r->searched : r->p.own_shard, &objects,
			      r->searched > 0);
	/* An admin who has no object of that name means a user's. */
	if (job_role(r->job) != LINK_ROLE_ADMIN || (r->p.shard && !r->searched) ||
	    r->searched == r->p.shards_n) {
		decide(r);
		return;
	}
	user_shard_name(r->parent.name, ++r->searched, shard);
	ask(r, &r->of_shard, shard, OWN_NAMES_SQL, shard_read);
}

static void parent_read(void *ctx, int status, struct slice body)
{
	struct route *r = ctx;
	char shard[SQL_NAMESPACE_MAX];
	struct err e;

	if (lookup_take(&r->of_parent, status, body, &r->p.parent, &r->parent_index, &e)) {
		refuse(r, &e);
		return;
	}
	if (r->missing[0] && !placement_add_missing(&r->p, r->missing)) {
		r->job->own_tables = OWN_TABLES_MAX;
		job_reply_sql(route_free(r), 0);
		return;
	}
	placement_add_tables(&r->p);
	user_shard_name(r->parent.name, r->p.own_shard, shard);
	if (!r->p.shard && r->p.names_objects)
		ask(r, &r->of_shard, shard, OWN_NAMES_SQL, shard_read);
	else
		decide(r);
}

static void look(struct job *job, const struct namespace_list_row *parent, const char *missing)
{
	struct route *r = calloc(1, sizeof *r);

	if (!r) {
		job_fail_finally(job, ERR_NOMEM, "no memory for the request");
		return;
	}
	r->job = job;
	r->parent = *parent;
	snprintf(r->missing, sizeof r->missing, "%s", missing);
	placement_init(&r->p, &job->sql, job_user(job), parent->options.of[OPTION_USER_SHARDS]);
	lookup_init(&r->of_parent, job->service, job->deadline_ms);
	lookup_init(&r->of_shard, job->service, job->deadline_ms);
	ask(r, &r->of_parent, parent->name, PLACEMENT_SQL, parent_read);
}

void user_shards_route(struct job *job)
{
	struct namespace_list_row row;
	bool routed = job_role(job) == LINK_ROLE_NODE || (job->local && job->local->defines_shards);
	bool matters = !routed && !job->sql.attached.n && placement_matters(&job->sql);
	bool known = matters &&
		     namespace_list_find(job->service->namespace_list, job->sql.namespace, &row);

	if (matters && !known && !job->resolved)
		service_resolve(job, user_shards_route);
	else if (known && namespace_list_is_sharded(&row) && job_privileges(job))
		look(job, &row, "");
	else
		route_as_usual(job);
}

bool user_shards_try(struct job *job, const char *missing)
{
	struct namespace_list_row row;

	if (!namespace_list_find(job->service->namespace_list, job->sql.namespace, &row) ||
	    !namespace_list_is_sharded(&row))
		return false;
	look(job, &row, missing);
	return true;
}

bool user_shards_admit(const struct job *job, const struct namespace_list_row *row)
{
	const struct local_request *local = job->local;

	return !user_shard_number(row->name) || job->parent_group ||
	       job_role(job) == LINK_ROLE_ADMIN || job_role(job) == LINK_ROLE_NODE ||
	       (local &&
		(local->own_tables || local->authorized || job->sql.step != SQL_STEP_NONE));
}
