#include "agent/request/admin/namespaces.h"

#include "agent/request/base/local_api.h"
#include "agent/request/base/service.h"
#include "agent/executor/executor_options.h"
#include "agent/sql/names.h"
#include "agent/sql/private.h"
#include "agent/store/run/read_only.h"
#include "common/proto/user_shard.h"
#include "common/sqlite/sql_reads.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

/* In the statements for group 0, ?1 is the name, ?2 the options and ?3 the number of user shards.
 *
 * CREATE fails if it would exceed the maximum: a node that cannot hold the namespace list would
 * have to end. answer.c words the error. */
#define TEXT_OF(n) #n
#define NUMBER(n) TEXT_OF(n)
#define CREATE_NAME                                                                              \
	" SELECT CASE WHEN (SELECT count(*) FROM namespaces) + ?3 < " NUMBER(                    \
		NAMESPACE_LIST_MAX) " OR EXISTS(SELECT 1 FROM namespaces WHERE name = ?1) THEN " \
				    "?1 "                                                        \
				    "ELSE precondition_failed() END"
/* Consecutive ids are in different groups. */
#define CREATE_SHARDS                                                                           \
	"WITH RECURSIVE shard(n) AS (SELECT 1 WHERE changes() = 1 UNION ALL SELECT n + 1 FROM " \
	"shard WHERE n < ?3) INSERT INTO namespaces(name) SELECT ?1 || '~' || n FROM shard"
#define OF_NAME " FROM namespaces WHERE (name = ?1 OR lower(name) GLOB lower(?1) || '~*')"
#define ADD_OPTIONS "INSERT INTO secrets(name, value) SELECT " NAMESPACE_OPTIONS_ROW ", ?2" OF_NAME
#define FIRST_OPTIONS ADD_OPTIONS " AND changes() > 0"
#define STAMPED                                                                                  \
	"iif(json_extract(value, '$.ACCESS'), json_set(value, '$.opened', strftime('%s') + 0), " \
	"value)"
#define CHANGE_OPTIONS \
	ADD_OPTIONS " ON CONFLICT(name) DO UPDATE SET value = json_patch(" STAMPED ", ?2)"
#define DROP_OPTIONS "DELETE FROM secrets WHERE name IN (SELECT " NAMESPACE_OPTIONS_ROW OF_NAME ")"
#define SHOW_NAMES "SELECT name FROM namespaces WHERE NOT instr(name, '~') ORDER BY name"

#define TEXTS_MAX 3

/* Replaces the client's statement by those texts that are not NULL. */
static bool rewrite(struct job *job, const struct namespace_statement *s,
		    const char *const texts[TEXTS_MAX])
{
	struct buf options;

	buf_init(&options, 1024);
	namespace_options_encode(&s->options, &options);
	struct value params[] = {value_text(slice_str(s->name)), value_text(buf_slice(&options)),
				 value_int(s->options.of[OPTION_USER_SHARDS])};
	for (size_t i = 0; i < TEXTS_MAX; i++)
		if (texts[i])
			job_add(job, texts[i], params);
	job->own.failed |= options.failed;
	buf_done(&options);
	job->sql.mode = s->verb == NAMESPACE_SHOW ? SQL_READ : SQL_WRITE;
	job->sql.flags |= job->writer.n > 1 ? SQL_BRIEF : 0;
	job->sql.denied = 0;
	job->sql.level = SQL_LINEARIZABLE;
	job->sql.namespace = slice_str("");
	job->group = META_GROUP;
	job->ns = META_NS;
	return job_rewrite(job);
}

/* Must the change be marked in the data groups' logs (agent/executor/executor_options.h)? Not for
 * KEEP_LOG_AFTER, which does not affect how entries are written. */
static bool needs_marks(const struct namespace_statement *s)
{
	return s->verb == NAMESPACE_ALTER && s->options.given != GIVEN_KEEP_LOG;
}

static void write_list(struct job *job, const struct namespace_statement *s,
		       const char *const texts[TEXTS_MAX])
{
	if (!rewrite(job, s, texts))
		return;
	job->change.create_or_drop = true;
	job->change.options_group = needs_marks(s) || job->change.drops;
	service_hooks.write(job);
}

static bool may(const struct job *job, const struct namespace_statement *s)
{
	uint32_t needed =
		s->verb == NAMESPACE_CREATE ? PRIVILEGE_CREATE_NAMESPACE : PRIVILEGE_DROP_NAMESPACE;

	return s->verb == NAMESPACE_SHOW ||
	       local_privileges(job->service, job_account(job), slice_str(s->name), job_role(job)) &
		       needed;
}

/* false: the job was taken; it fails, or comes back once the list is up to date. */
static bool exists(struct job *job, const char *name)
{
	struct namespace_list_row row;

	return service_find(job, slice_str(name), service_hooks.sql, &row);
}

/* true: the job has failed. */
static bool refuses_merge(struct job *job, const struct namespace_statement *s, unsigned shards_n)
{
	if (!shards_n || s->options.of[OPTION_CONFLICTS] != CONFLICTS_MERGE)
		return false;
	job_fail(
		job, ERR_UNSUPPORTED,
		"CONFLICTS = 'MERGE' cannot be combined with USER_SHARDS; use separate namespaces");
	return true;
}

static void create(struct job *job, const struct namespace_statement *s)
{
	unsigned shards_n = s->options.of[OPTION_USER_SHARDS],
		 groups_n = job->service->groups_n - 1;

	if (strcasecmp(s->name, "system") == 0 || strcasecmp(s->name, "temp") == 0)
		job_fail(job, ERR_REFUSED, "'%s' is a reserved name in SQL", s->name);
	else if (shards_n > groups_n)
		job_fail(job, ERR_REFUSED,
			 "USER_SHARDS = %u needs as many data groups, but this cluster has %u; use "
			 "fewer user shards, or a cluster made with 'drover init --shards %u'",
			 shards_n, groups_n, shards_n);
	else if (shards_n && strlen(s->name) > USER_SHARD_PARENT_MAX)
		job_fail(job, ERR_INVALID, "with USER_SHARDS, a name has at most %d characters",
			 USER_SHARD_PARENT_MAX);
	else if (!refuses_merge(job, s, shards_n))
		write_list(job, s,
			   (const char *[TEXTS_MAX]){
				   s->if_clause
					   ? "INSERT OR IGNORE INTO namespaces(name)" CREATE_NAME
					   : "INSERT INTO namespaces(name)" CREATE_NAME,
				   shards_n ? CREATE_SHARDS : NULL,
				   s->options.given ? FIRST_OPTIONS : NULL});
}

static void alter(struct job *job, const struct namespace_statement *s)
{
	if (s->options.given & 1u << OPTION_USER_SHARDS)
		job_fail(job, ERR_REFUSED,
			 "USER_SHARDS can be set only when a namespace is created; create another "
			 "one and copy the data");
	else if (exists(job, s->name) &&
		 !refuses_merge(job, s, local_user_shards(job->service, slice_str(s->name))))
		write_list(job, s,
			   (const char *[TEXTS_MAX]){
				   CHANGE_OPTIONS, needs_marks(s) ? EXECUTOR_OPTIONS_COUNT : NULL});
}

static bool is_admin(const struct job *job)
{
	return job_role(job) == LINK_ROLE_ADMIN ||
	       (job_role(job) == LINK_ROLE_NODE && !(job->sql.lacks & PRIVILEGE_AS_ADMIN));
}

static void drop(struct job *job, const struct namespace_statement *s)
{
	/* Without the marks, a data group's leader could go on accepting writes for it. */
	job->change.drops = features_on(job->service->features, FEATURE_NAMESPACE_OPTIONS);
	if (strcasecmp(s->name, "main") == 0)
		job_fail(job, ERR_REFUSED, "namespace 'main' cannot be dropped");
	else if (s->if_clause || exists(job, s->name))
		write_list(job, s,
			   (const char *[TEXTS_MAX]){DROP_OPTIONS, "DELETE" OF_NAME,
						     job->change.drops ? EXECUTOR_OPTIONS_COUNT
								       : NULL});
}

void namespaces_run(struct job *job, const struct namespace_statement *s)
{
	struct features *features = job->service->features;
	bool migrates = s->options.given & (1u << OPTION_ACCESS | GIVEN_KEEP_LOG);
	struct err e;

	snprintf(job->change.name, sizeof job->change.name, "%s", s->name);
	if (!may(job, s)) {
		job_fail(job, ERR_AUTH,
			 "user '%s' may not %s namespace %s: that needs the privilege "
			 "%s on it, or the role writer for all namespaces",
			 job_user(job), s->verb == NAMESPACE_ALTER ? "alter" : "create or drop",
			 s->name, s->verb == NAMESPACE_CREATE ? "CREATE" : "DROP");
	} else if (s->options.given && !features_on(features, FEATURE_NAMESPACE_OPTIONS)) {
		features_missing(features, FEATURE_NAMESPACE_OPTIONS, "namespace options", &e);
		job_fail_err(job, &e);
	} else if (s->options.given & 1u << OPTION_UNDO &&
		   !features_on(features, FEATURE_OPTIONAL_ITEMS)) {
		features_missing(features, FEATURE_OPTIONAL_ITEMS, "old values in the log", &e);
		job_fail_err(job, &e);
	} else if (migrates && !features_on(features, FEATURE_APPLICATIONS)) {
		features_missing(features, FEATURE_APPLICATIONS,
				 "read-only namespaces and kept logs", &e);
		job_fail_err(job, &e);
	} else if (migrates && !is_admin(job)) {
		job_fail(job, ERR_AUTH,
			 "only an admin may set the option ACCESS or KEEP_LOG_AFTER");
	} else if ((s->verb == NAMESPACE_DROP || s->verb == NAMESPACE_ALTER) && !is_admin(job) &&
		   !local_is_writable(job->service, slice_str(s->name))) {
		read_only_refuse(slice_str(s->name), &e);
		job_fail_err(job, &e);
	} else if (s->verb == NAMESPACE_CREATE) {
		create(job, s);
	} else if (s->verb == NAMESPACE_ALTER) {
		alter(job, s);
	} else if (s->verb == NAMESPACE_DROP) {
		drop(job, s);
	} else if (rewrite(job, s, (const char *[TEXTS_MAX]){SHOW_NAMES})) {
		loop_read(job->service->loop, job->group, &job->read);
	}
}

struct namespace_lookup {
	struct namespace_list *namespace_list;
	bool missing; /* a name is not known here */
};

static bool is_namespace(void *ctx, struct slice name)
{
	struct namespace_lookup *k = ctx;
	struct namespace_list_row row;
	bool known = namespace_list_find(k->namespace_list, name, &row);

	k->missing |= !known;
	return known;
}

bool namespaces_are_named(const struct sql_request *q)
{
	struct sql_cursor cursor;
	struct sql_statement s;
	bool unqualified = q->flags & SQL_SCHEMA && !(q->flags & SQL_DEFINE);

	sql_cursor_init(&cursor, q);
	while (sql_cursor_next(&cursor, &s) == 1) {
		if (!(s.descriptor.traits & TRAIT_RESOLVED) &&
		    (names_may_change(s.text, unqualified) || private_may_be_hidden(s.text)))
			return true;
	}
	return false;
}

static bool is_others(void *ctx, struct slice table)
{
	return private_is_others(job_user(ctx), table);
}

/* Which hidden tables the statement may name. A node has checked this for the requests that it
 * forwards. *ret_any: those with an @ in their names. */
static int check_hidden(struct job *job, struct slice sql, bool *ret_any, struct err *e)
{
	const struct local_request *local = job->local;

	if (job_role(job) != LINK_ROLE_NODE &&
	    private_temporary(sql, local ? local->temporary : NULL))
		return err_set(e, ERR_AUTH,
			       "a temporary table can only be used by the MySQL session that "
			       "created it, under its original name");
	if (job_role(job) != LINK_ROLE_NODE && !(local && local->authorized) &&
	    private_checks_table(sql))
		return err_set(e, ERR_AUTH,
			       SQL_CHECK_TABLE "() is internal; use MySQL's CHECK TABLE instead");
	*ret_any = job_role(job) == LINK_ROLE_ADMIN || job_role(job) == LINK_ROLE_NODE ||
		   (local && local->own_tables && !private_named(sql, is_others, job));
	return 0;
}

int namespaces_resolve(struct job *job, struct err *e)
{
	struct namespace_lookup known = {.namespace_list = job->service->namespace_list};
	struct slice home = job->sql.namespace.n ? job->sql.namespace : slice_str("main");
	bool any = false, writes_home = false;
	char namespace[SQL_NAMESPACE_MAX] = "";
	struct sql_request head = job->sql;
	struct sql_cursor cursor;
	struct sql_statement s;
	struct buf texts, body;
	int more, rc = 0;

	buf_init(&texts, SQL_REQUEST_BYTES_MAX);
	buf_init(&body, SQL_REQUEST_BYTES_MAX);
	sql_cursor_init(&cursor, &job->sql);
	while (rc == 0 && (more = sql_cursor_next(&cursor, &s)) == 1) {
		buf_clear(&texts);
		writes_home |= !namespace[0] && names_target_is_unqualified(s.text);
		rc = check_hidden(job, s.text, &any, e);
		if (rc == 0)
			rc = names_resolve(s.text, is_namespace, &known, any, namespace, &texts, e);
		sql_request_put(&body, &s, buf_slice(&texts));
	}
	if (rc == 0 && more < 0)
		rc = err_set(e, ERR_PROTOCOL, "the SQL request is malformed");
	if (rc == 0 && writes_home && namespace[0] &&
	    (strlen(namespace) != home.n ||
	     strncasecmp(namespace, (const char *)home.p, home.n) != 0))
		rc = err_set(e, ERR_INVALID,
			     "a transaction cannot span namespaces: this one changes a table in "
			     "%.*s and uses %s; qualify the table if it is in %s",
			     (int)home.n, (const char *)home.p, namespace, namespace);
	if (rc == 0 && known.missing && !job->resolved && !job->sql.attached.n)
		rc = 1;
	if (rc == 0) {
		struct sql_writer w;
		if (namespace[0])
			head.namespace = slice_str(namespace);
		sql_request_begin(&w, &job->own, &head, head.statements_n);
		buf_append(&job->own, body.data, body.len);
		if (!buf_ok(&body) || !buf_ok(&job->own) ||
		    !sql_request_decode(buf_slice(&job->own), &job->sql))
			rc = err_set(e, ERR_NOMEM, "no memory for the request");
	}
	buf_done(&texts);
	buf_done(&body);
	return rc;
}
