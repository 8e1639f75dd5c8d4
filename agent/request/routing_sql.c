/* Checks a new SQL request, and finds out what kind it is. */
#include "agent/request/routing.h"

#include "agent/request/admin/command.h"
#include "agent/request/admin/namespaces.h"
#include "agent/request/offline/conflict_requests.h"
#include "agent/request/per_user/route.h"
#include "agent/store/merge/merge.h"
#include "common/mysql/marks.h"
#include "common/mysql/weights.h"
#include "common/mysql/zone_notes.h"
#include "common/proto/fs.h"
#include "common/proto/resend.h"
#include "common/proto/undo.h"
#include "common/sql_token.h"

static void route_named(struct job *job)
{
	struct err e;
	int rc = namespaces_are_named(&job->sql) ? namespaces_resolve(job, &e) : 0;

	job->unplaced = rc > 0;
	if (rc < 0) {
		job_fail_err(job, &e);
	} else if (rc > 0) {
		service_resolve(job, route_named);
	} else {
		per_user_route(job);
	}
}

static bool needs_format_2(struct slice sql)
{
	size_t at = 0;

	if (!token_take(sql, &at, "CREATE"))
		return false;
	while (token_seek(sql, &at, "COLLATE"))
		if (slice_begins(token_peek(sql, at).text, "my2_"))
			return true;
	return slice_begins(marks_table_note(sql), MARK_FORMAT_2);
}

static bool needs_tailored_weights(struct slice sql)
{
	size_t at = 0;
	char name[64];

	if (!token_take(sql, &at, "CREATE") && !token_take(sql, &at, "ALTER"))
		return false;
	while (token_seek(sql, &at, "COLLATE"))
		if (token_name(token_peek(sql, at), true, name, sizeof name) &&
		    weights_named(name) >= WEIGHTS_TAILORED)
			return true;
	return marks_is_tailored(sql);
}

/* May the text contain a CREATE? Quotes in a parameter such as $a(') could hide that word. */
static bool may_create(struct slice sql)
{
	struct token t;

	for (size_t at = 0; (t = token_next(sql, &at)).kind != TOKEN_END;)
		if (token_is_word(t, "CREATE") || token_is_char(t, '#') ||
		    (t.kind == TOKEN_PARAM && token_is_char(token_peek(sql, at), '(')))
			return true;
	return false;
}

/* SQLite and later steps edit a definition before it is stored, so a mark counts anywhere in it. */
static bool forges_definer(const struct job *job, struct slice sql)
{
	return job_role(job) != LINK_ROLE_ADMIN && job_role(job) != LINK_ROLE_NODE &&
	       !job_is_checked(job) && marks_names_other_definer(sql, job_account(job)) &&
	       may_create(sql);
}

static int check_statements(const struct job *job, struct err *e)
{
	struct features *f = job->service->features;
	/* An older node would ignore the rules in the entry, and use its own zone files. */
	bool no_zones = job->sql.flags & SQL_DEFINE && !features_on(f, FEATURE_ZONE_RULES);
	/* An older node could not apply such a definition, which a restore may bring. */
	bool no_format_2 = !features_on(f, FEATURE_MYSQL_FORMAT_2);
	struct sql_cursor cursor;
	struct sql_statement s;

	sql_cursor_init(&cursor, &job->sql);
	for (const uint8_t *last = NULL; sql_cursor_next(&cursor, &s) == 1; last = s.text.p) {
		if (s.descriptor.kind && job->request.user)
			return err_set(e, ERR_AUTH, "only nodes may send a statement's descriptor");
		if (s.text.p != last && forges_definer(job, s.text))
			return err_set(e, ERR_AUTH,
				       "only an admin may create a view, trigger or routine with "
				       "another user as its definer");
		if (no_zones && zone_notes_uses(s.text))
			return features_missing(f, FEATURE_ZONE_RULES,
						"schema changes in a named time zone", e);
		if (!features_on(f, FEATURE_APPLICATIONS) && needs_tailored_weights(s.text))
			return features_missing(f, FEATURE_APPLICATIONS, "these collations", e);
		if (no_format_2 && needs_format_2(s.text))
			return features_missing(f, FEATURE_MYSQL_FORMAT_2,
						"MySQL tables of format 2", e);
	}
	return 0;
}

static int decode(struct job *job, struct err *e)
{
	struct slice body = job_body(job);

	if (!sql_request_decode(body, &job->sql))
		return err_set(e, ERR_PROTOCOL, "the SQL request is malformed");
	uint32_t age_ms = resend_take(&body);
	if (age_ms) /* a request that has been restated has no prefix any more */
		job->age_ms = age_ms;
	if (job->call && job_role(job) != LINK_ROLE_NODE) {
		job->request.user = job_user(job);
		sql_request_copy_replay(&job->sql, &(struct sql_request){0});
	}
	/* sql.user goes into the log, so a value that the client has sent is never trusted. */
	if (job_role(job) != LINK_ROLE_NODE)
		job->sql.user = slice_str(features_on(job->service->features, FEATURE_OPERATIONS)
						  ? job_user(job)
						  : "");
	job->request.lookup = users_lookup;
	job->request.users = job->service->users;
	/* A node of 0.3.0 forwards its client's flag, but cannot decode that response. */
	job->reads_detail =
		job->sql.reads_detail &&
		(job->request.user || features_on(job->service->features, FEATURE_TYPED_REQUESTS));
	/* The statements in a context bypass the checks of privileges. */
	if (job->sql.flags & SQL_CONTEXT && job->request.user && job_role(job) != LINK_ROLE_ADMIN)
		return err_set(e, ERR_AUTH,
			       "only nodes and admins may send a transaction's context");
	if (job->sql.flags & SQL_REPLICATES && job_role(job) != LINK_ROLE_NODE &&
	    (!job->local || job_role(job) != LINK_ROLE_ADMIN))
		return err_set(e, ERR_AUTH,
			       "only an admin's MySQL session may have the replication role");
	if (body.n - job->sql.context.n > job->service->conf->request_bytes)
		return err_set(e, ERR_LIMIT,
			       "the request exceeds the setting request_mb; split it");
	return check_statements(job, e);
}

static int admit_files(struct job *job, struct sql_statement q, struct err *e)
{
	struct features *f = job->service->features;
	struct value ops = q.params_n == 1 ? value_get(&q.params) : value_null();
	struct rd r = rd_of(job->files = ops.type == VALUE_BLOB ? ops.s : slice_str(""));
	struct fs_op op;

	job->formats = fs_op_next(&r, &op) && op.verb == FS_FORMAT;
	if (!features_on(f, FEATURE_FS))
		return features_missing(f, FEATURE_FS, "file systems", e);
	if (!features_on(f, FEATURE_FS_SHARING) && fs_needs_level_3(job->files))
		return features_missing(f, FEATURE_FS_SHARING, "these file operations", e);
	return 0;
}

static bool is_native_admin(const struct job *job)
{
	return job_role(job) == LINK_ROLE_ADMIN && !job->local;
}

static void route_undo(struct job *job)
{
	job->request.may_undo = true;
	if (is_native_admin(job))
		service_route(job);
	else
		job_fail(job, ERR_AUTH, "only an admin can undo a transaction, with 'drover undo'");
}

/* For a request of one statement without a descriptor. In a transaction, SQLite is left to reject
 * most of drover's own statements. */
static void route_text(struct job *job, const struct sql_statement *s)
{
	bool step = job->sql.step != SQL_STEP_NONE;
	struct parsed_command c = {.verb = COMMAND_NONE};
	struct err e;

	if (command_parse(s->text, &c, &e) < 0)
		job_fail_err(job, &e);
	else if (c.verb == COMMAND_NAMESPACE && step)
		job_fail(
			job, ERR_UNSUPPORTED,
			"CREATE, ALTER, DROP and SHOW NAMESPACES are not allowed in a transaction");
	else if (c.verb == COMMAND_NAMESPACE)
		namespaces_run(job, &c.on_namespace);
	else if (c.verb == COMMAND_CONFLICT)
		conflict_requests_begin(job, &c.on_conflict);
	else if (c.verb != COMMAND_NONE && !step)
		command_begin(job, &c, s);
	else
		route_named(job);
}

static void reply_caught_up(struct job *job)
{
	job_reply_sql(job, job->index);
}

static void route_fence(struct job *job)
{
	const struct sql_request *q = &job->sql;

	if (job->request.user || q->statements_n || q->step != SQL_STEP_NONE) {
		job_fail(job, ERR_AUTH, "only nodes may fence a client");
	} else if (q->kind == REQUEST_CATCH_UP) {
		service_resolve(job, reply_caught_up);
	} else if (q->kind == REQUEST_FENCE_META) {
		job->group = META_GROUP;
		job->ns = META_NS;
		service_write(job);
	} else {
		service_route(job);
	}
}

void service_sql(struct job *job)
{
	struct err e;

	if (decode(job, &e)) {
		job_fail_err(job, &e);
		return;
	}
	struct sql_statement first = sql_first_statement(&job->sql);
	enum request_kind kind = job->sql.kind;
	bool step = job->sql.step != SQL_STEP_NONE;
	if (request_kind_fences(kind) || kind == REQUEST_CATCH_UP)
		route_fence(job);
	else if (kind == REQUEST_FILES && admit_files(job, first, &e))
		job_fail_err(job, &e);
	else if (kind == REQUEST_MERGE && !step &&
		 (job_role(job) == LINK_ROLE_NODE || is_native_admin(job)))
		conflict_requests_begin(job, NULL);
	else if (kind == REQUEST_UNDO && step)
		route_undo(job);
	else if (kind == REQUEST_SQL && job->sql.statements_n == 1 && !first.descriptor.kind)
		route_text(job, &first);
	else
		route_named(job);
}
