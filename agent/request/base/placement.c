#include "agent/request/base/placement.h"

#include "agent/consensus/balancer.h"
#include "agent/consensus/fitness_watch.h"
#include "agent/members/preferences.h"
#include "agent/request/base/service.h"
#include "agent/sql/command.h"

#include <stdlib.h>
#include <unistd.h>

#define SET \
	"INSERT OR REPLACE INTO secrets(name, value) VALUES('placement:' || ?1 || ':' || ?2, ?3)"
#define COUNT_CHANGE                                                                         \
	"INSERT INTO secrets(name, value) VALUES('placement:changes', 1) ON CONFLICT(name) " \
	"DO UPDATE SET value = value + 1"

static int find_node(const struct job *job, uint32_t *ret_id, struct err *e)
{
	const struct parsed_command *c = job->command;
	struct member_list *members = job->service->members;
	struct member_row row;
	char *end;
	unsigned long id = strtoul(c->node, &end, 10);
	bool found = *end ? member_list_find_name(members, c->node, &row)
			  : id <= UINT16_MAX && member_list_find(members, (uint32_t)id, &row);

	if (!found || row.role == MEMBER_REMOVED)
		return err_set(e, ERR_NOT_FOUND, "there is no node '%s' (CLUSTER LIST shows them)",
			       c->node);
	if (row.role == MEMBER_REPLICA)
		return err_set(e, ERR_REFUSED,
			       "%s is a read replica, which neither leads nor stores files",
			       row.name);
	if (c->verb == COMMAND_CLUSTER_PIN && row.role != MEMBER_VOTER)
		return err_set(e, ERR_REFUSED,
			       "%s is a learner and cannot lead; promote it first with 'drover "
			       "member promote'",
			       row.name);
	*ret_id = row.id;
	return 0;
}

static void put_row(struct job *job, const char *kind, uint32_t number, struct value value)
{
	struct value v[] = {value_text(slice_str(kind)), value_int(number), value};

	job_add(job, SET, v);
}

static int write_change(struct job *job, uint32_t id, struct err *e)
{
	const struct parsed_command *c = job->command;
	uint32_t groups_n = job->service->groups_n;
	uint32_t pins = c->verb == COMMAND_CLUSTER_SET ? 0 : c->all_groups ? groups_n : 1;

	if (c->group >= groups_n)
		return err_set(e, ERR_INVALID, "there is no group %llu: the groups are 0 to %u",
			       (unsigned long long)c->group, groups_n - 1);
	for (uint32_t i = 0; i < pins; i++)
		put_row(job, "pin", (uint32_t)c->group + i, value_int(id));
	if (c->has_priority)
		put_row(job, "priority", id, value_int((int64_t)c->priority));
	if (c->has_zone)
		put_row(job, "zone", id, value_text(slice_str(c->zone)));
	job_add(job, COUNT_CHANGE, NULL);
	return 0;
}

void placement_work(struct job *take_job)
{
	struct job *job = take_job;
	struct core_view v;
	struct err e;
	uint32_t id = 0;
	int rc = service_await_feature(job, FEATURE_PLACEMENT, "priorities, zones and pins", &e);

	service_view(job->service, META_GROUP, &v);
	if (rc == 0 && v.role != RAFT_LEADER) {
		job_fail_not_leader(job);
		return;
	}
	if (rc == 0 && job->command->node[0])
		rc = find_node(job, &id, &e);
	if (rc == 0)
		rc = write_change(job, id, &e);
	if (rc < 0)
		job_fail_err(job, &e);
	else
		service_write_meta(job, SQL_BRIEF);
}

void placement_describe(const struct parsed_command *c, struct buf *text)
{
	char group[32] = "all groups";

	if (c->verb == COMMAND_CLUSTER_SET) {
		buf_printf(text, "gave node %s", c->node);
		if (c->has_priority)
			buf_printf(text, " priority %u%s", (unsigned)c->priority,
				   c->has_zone ? " and" : "");
		if (c->has_zone)
			buf_printf(text, " %s%s", c->zone[0] ? "zone " : "no zone", c->zone);
		return;
	}
	if (!c->all_groups)
		core_group_name((uint32_t)c->group, group, sizeof group);
	if (c->node[0])
		buf_printf(text, "pinned %s to node %s", group, c->node);
	else
		buf_printf(text, "unpinned %s", group);
}

/* A pin to a node that is no longer a voter has no effect. */
static uint32_t pin_of(struct service *svc, uint32_t group)
{
	uint32_t id = preferences_pin(svc->preferences, group);
	struct member_row row;

	return id && member_list_find(svc->members, id, &row) && row.role == MEMBER_VOTER ? id : 0;
}

/* A pinned group stays with its leader, and an unfit node would hand it on at once. */
static int check_transfer(const struct job *job, struct err *e)
{
	struct service *svc = job->service;
	struct core_view v;
	struct member_row row;

	service_view(svc, job->group, &v);
	if (v.role != RAFT_LEADER)
		return 0;
	const char *why = loop_why_unfit(svc->loop, job->group, job->target);
	if (why && member_list_find(svc->members, job->target, &row))
		return err_set(e, ERR_REFUSED,
			       "%s cannot lead group %u now: its %s; see 'drover status'", row.name,
			       job->group, why);
	if (job->target == svc->conf->id || pin_of(svc, job->group) != svc->conf->id)
		return 0;
	return err_set(e, ERR_REFUSED,
		       "group %u is pinned to %s; move the pin with 'drover transfer --pin', or "
		       "remove it with 'drover transfer --unpin'",
		       job->group, svc->conf->name);
}

json_t *placement_add_member(struct service *svc, uint32_t id, json_t *member)
{
	struct preference p = preferences_of(svc->preferences, id);

	json_object_set_new(member, "priority", json_integer(p.priority));
	json_object_set_new(member, "zone", p.zone[0] ? json_string(p.zone) : json_null());
	return member;
}

json_t *placement_pin_json(struct service *svc, uint32_t group)
{
	uint32_t id = pin_of(svc, group);

	return id ? json_integer(id) : json_null();
}

json_t *placement_json(struct service *svc)
{
	struct balancer_report r;

	balancer_report(svc->loop, &r);
	json_t *pending = r.to ? json_pack("{s:i,s:i,s:s}", "group", (int)r.group, "to_id",
					   (int)r.to, "why", r.why)
			       : json_null();
	return json_pack("{s:b,s:I,s:I,s:o}", "balance", (int)svc->conf->balance, "moves",
			 (json_int_t)r.moves, "hold_s", (json_int_t)((r.hold_ms + 999) / 1000),
			 "pending", pending);
}

static void transferred(void *ctx, enum raft_refusal refused, const struct err *e)
{
	struct job *job = ctx;
	struct service *svc = job->service;

	if (e)
		job_fail_err(job, e);
	else if (refused == RAFT_REFUSED_NOT)
		job_reply(job, slice_str(""));
	else if (refused == RAFT_REFUSED_NO_TARGET)
		job_fail(job, ERR_REFUSED, "node %u is not another voter of this group",
			 job->target);
	else if (refused == RAFT_REFUSED_TRANSFERRING)
		job_fail(job, ERR_BUSY, "a leadership transfer is already in progress");
	else if (svc->replica)
		job_fail_not_leader(job);
	else if (!loop_ready(svc->loop))
		job_fail(job, ERR_NOT_LEADER, SERVICE_REJOINING);
	else
		job_fail(job, ERR_NOT_LEADER, "this node is not the leader of the group");
}

void placement_transfer(struct job *take_job)
{
	struct err e;

	if (check_transfer(take_job, &e))
		job_fail_err(take_job, &e);
	else
		loop_transfer(take_job->service->loop, take_job->group, take_job->target,
			      job_user(take_job), transferred, take_job);
}
