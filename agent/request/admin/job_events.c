#include "agent/request/admin/job_events.h"

#include "agent/base/event_log.h"
#include "agent/members/roles.h"
#include "agent/request/admin/variable_rows.h"
#include "agent/request/base/events.h"
#include "agent/request/base/placement.h"
#include "agent/request/base/service.h"
#include "agent/sql/command.h"
#include "common/proto/fs.h"
#include "common/proto/privileges.h"

/* Only the start: the leaders log the handover itself. */
static void put_transfer(const struct job *job, struct buf *text)
{
	struct member_row row;
	char group[32];

	if (job->kind == JOB_TRANSFER && job->target == job->service->conf->id)
		return; /* it leads already */
	buf_printf(text, EVENT_LINE_TRANSFER " of %s",
		   core_group_name(job->group, group, sizeof group));
	if (member_list_find(job->service->members, job->target, &row))
		buf_printf(text, " to %s", row.name);
}

static void put_grant(const struct parsed_command *c, struct buf *text)
{
	bool grants = c->verb == COMMAND_GRANT;

	buf_printf(text, grants ? "granted " : "revoked ");
	if (c->has_privileges)
		privileges_print(c->privileges, ", ", text);
	else
		buf_printf(text, "%s", grants ? roles_name(c->role) : "all privileges");
	buf_printf(text, " on %s %s '%s'", c->revokes_everything ? "every namespace" : c->place,
		   grants ? "to" : "from", c->user);
}

static void put_user_change(const struct parsed_command *c, struct buf *text)
{
	if (c->verb == COMMAND_CREATE_USER)
		buf_printf(text, "created user '%s' with role %s", c->user, roles_name(c->role));
	else if (c->verb == COMMAND_DROP_USER)
		buf_printf(text, "dropped user '%s'", c->user);
	else if (c->verb == COMMAND_ALTER_USER && c->has_role)
		buf_printf(text, "gave user '%s' the role %s%s", c->user, roles_name(c->role),
			   c->has_password ? " and a new password" : "");
	else if (c->discards_password)
		buf_printf(text, "discarded the old password of user '%s'", c->user);
	else if (c->verb == COMMAND_ALTER_USER)
		buf_printf(text, "changed the password of user '%s'", c->user);
	else if (c->verb == COMMAND_GRANT || c->verb == COMMAND_REVOKE)
		put_grant(c, text);
	if (c->retains_password)
		buf_printf(text, ", and retained the old password");
	else if (c->discards_password && c->has_role)
		buf_printf(text, ", and discarded the old password");
}

static void put_namespace(const struct job *job, struct buf *text)
{
	struct namespace_statement ns;
	struct sql_request q;

	/* job->sql has been rewritten. */
	if (sql_request_decode(job_body(job), &q) &&
	    namespace_parse(sql_first_statement(&q).text, &ns, NULL) == 0)
		buf_printf(text, "%s namespace %s",
			   ns.verb == NAMESPACE_CREATE	? "created"
			   : ns.verb == NAMESPACE_ALTER ? "altered"
							: "dropped",
			   ns.name);
}

static bool first_file_operation_succeeded(struct sql_result *result)
{
	struct value v = result->kind == SQL_ROWS ? value_get(&result->values) : value_null();
	struct rd replies = rd_of(v.type == VALUE_BLOB ? v.s : slice_str(""));
	struct fs_reply reply;

	return fs_reply_next(&replies, &reply) && reply.error == 0;
}

static void put_sql(const struct job *job, struct slice body, struct buf *text)
{
	const struct parsed_command *c = job->command;
	struct sql_answer answer;
	struct sql_result result;

	if (!sql_answer_decode(body, &answer))
		return;
	if (answer.status == ERR_UNKNOWN_OUTCOME && job->change.drops)
		buf_printf(text, "may have dropped namespace %s", job->change.name);
	if (answer.status != 0)
		return;
	if (!sql_first_result(&answer, &result))
		return;
	/* With IF EXISTS and IF NOT EXISTS, a statement can succeed without doing anything. */
	bool changed = result.kind == SQL_DONE && result.changes > 0;
	if (c && c->verb == COMMAND_CLUSTER_TRANSFER)
		put_transfer(job, text);
	else if (c && (c->verb == COMMAND_CLUSTER_SET || c->verb == COMMAND_CLUSTER_PIN))
		placement_describe(c, text);
	else if (c && c->verb == COMMAND_CLUSTER_VARIABLES &&
		 (changed || c->variables == VARIABLES_SET))
		variable_rows_describe(job, text);
	else if (c && c->verb == COMMAND_KILL)
		buf_printf(text, "ended session %llu", (unsigned long long)c->session);
	else if (c && c->verb == COMMAND_CLUSTER_KILL)
		buf_printf(text, "ended transaction %llu", (unsigned long long)c->transaction);
	else if (c && changed)
		put_user_change(c, text);
	else if (job->change.create_or_drop && changed)
		put_namespace(job, text);
	else if (job->formats && first_file_operation_succeeded(&result))
		buf_printf(text, "created file system %.*s", (int)job->sql.namespace.n,
			   (const char *)job->sql.namespace.p);
}

void job_events_record(const struct job *job, struct slice body)
{
	struct buf text;

	/* The node that forwarded a request knows its user, and records it. */
	if (!job->local && (!job->call || job_role(job) == LINK_ROLE_NODE))
		return;
	buf_init(&text, 2 * EVENT_TEXT_MAX);
	if (job->kind == JOB_TRANSFER)
		put_transfer(job, &text);
	else
		put_sql(job, body, &text);
	if (text.len > 0)
		events_record_once(job->service, job_user(job), job->sql.client, job->sql.sequence,
				   job->kind == JOB_TRANSFER ? EVENT_OF(TRANSFER)
							     : EVENT_OF(ACTION),
				   buf_str(&text));
	buf_done(&text);
}
