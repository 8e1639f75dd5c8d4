/* Applies the values that were evaluated for a SET. */
#include "agent/mysql/session/answer.h"
#include "agent/mysql/session/access.h"
#include "agent/mysql/session/event_statement.h"
#include "agent/mysql/session/named.h"
#include "agent/mysql/session/session.h"
#include "agent/mysql/session/transaction.h"
#include "agent/planner/context/ignored_settings.h"
#include "agent/planner/context/persisted.h"

#include <string.h>
#include <strings.h>

/* "next transaction_read_only": SET TRANSACTION without SESSION. */
static bool set_next(struct mysql_session *s, const char *name, const struct value *v)
{
	if (strncmp(name, "next ", 5) != 0)
		return false;
	if (strcmp(name + 5, "transaction_read_only") == 0) {
		s->next_read_only = v->type == VALUE_INT && v->i;
		return true;
	}
	struct slice level = v->type == VALUE_TEXT ? v->s : slice_str("");
	s->next_level = slice_eq(level, slice_str("SERIALIZABLE"))	? ISOLATION_SERIALIZABLE
			: slice_eq(level, slice_str("REPEATABLE-READ")) ? ISOLATION_REPEATABLE_READ
									: ISOLATION_READ_COMMITTED;
	return true;
}

static bool is_persist(const char *name)
{
	return strncmp(name, "@@persist.", 10) == 0;
}

static bool is_global(const char *name)
{
	return strncmp(name, "@@global.", 9) == 0 || is_persist(name);
}

/* A system variable's name without @@ and scope. */
static struct slice unscoped(const char *name)
{
	return slice_str(is_global(name) ? strchr(name, '.') + 1 : name + 2);
}

/* A proxy's client does not choose its node, so its SET GLOBAL is meant for all. */
static bool is_for_cluster(const struct mysql_session *s, const char *name)
{
	return is_persist(name) || (s->failover && is_global(name));
}

/* Notes a change for session tracking, except SET GLOBAL. `name` is "@@autocommit" or "@mine". */
static void track_variable(struct session_track *t, const char *name)
{
	const struct setting *s;

	if (name[0] != '@' || is_global(name))
		return;
	t->any = true;
	for (size_t i = 0; name[1] == '@' && (s = setting_at(i)); i++)
		if (strcasecmp(name + 2, s->name) == 0)
			t->settings[i / 8] |= (uint8_t)(1u << i % 8);
}

static void track_names(struct mysql_session *s)
{
	const char *name = (const char *)s->run.d.names.data;

	for (uint32_t i = 0; i < s->run.d.names_n; i++, name += strlen(name) + 1)
		track_variable(&s->track, name);
}

void answer_assigned(struct mysql_session *s, const struct sql_result *r)
{
	struct variables *all = &s->variables;
	struct rd values = r->values;
	struct err e;

	for (uint32_t i = 0; i < s->run.d.assigned_n && r->rows_n; i++) {
		const struct plan_assigned *a = &s->run.d.assigned[i];
		struct value v = value_get(&values);
		if (a->is_id) {
			s->last_id = v.type == VALUE_INT ? (uint64_t)v.i : 0;
		} else if (!a->is_system && variables_assign(all, a->name, &v, a->type, &e) < 0) {
			/* The statement has already taken effect, so it cannot fail. */
			warnings_add(&s->warnings, WARNING_WARNING, 1105, slice_str(e.text));
			v = value_null();
			variables_assign(all, a->name, &v, a->type, &e);
		}
	}
}

static struct my_type type_of(const struct plan *d, uint32_t i)
{
	return i < d->columns_n ? d->columns[i].type : my_type(MY_UNKNOWN);
}

static bool is_last_id(const char *name)
{
	return strcasecmp(name, "@@last_insert_id") == 0 || strcasecmp(name, "@@identity") == 0;
}

static bool is_scheduler(const char *name)
{
	return is_global(name) && slice_is(unscoped(name), "event_scheduler");
}

/* A dump, an import or a stored program may repeat the settings under which an object was created,
 * and that must keep working. Dumps do so in executable comments. */
static bool may_restore_settings(const struct mysql_session *s)
{
	struct lexer start = lexer_of(slice_of(s->run.at.end - s->run.left, s->run.left), false);
	struct lexeme first;

	do
		first = lexer_next(&start);
	while (lexeme_is_symbol(&first, ";"));
	return start.executable || s->variables.replicates || s->procedure || s->is_event;
}

static bool also_sets(const struct plan *d, const char *wanted)
{
	const char *name = (const char *)d->names.data;

	for (uint32_t i = 0; i < d->names_n; i++, name += strlen(name) + 1)
		if (strcasecmp(name, wanted) == 0)
			return true;
	return false;
}

/* `mysql --safe-updates` sets max_join_size when it connects, and only gets a warning. */
static int check_effect(struct mysql_session *s, const char *name, const struct value *v,
			struct err *e)
{
	enum ignored_verdict verdict = ignored_settings_check(&s->variables, unscoped(name), v, e);

	if (verdict == IGNORED_NOT)
		return 0;
	bool of_client = slice_is(unscoped(name), "max_join_size") &&
			 also_sets(&s->run.d, "@@sql_safe_updates");
	if (verdict == IGNORED_FAILS && !of_client && !may_restore_settings(s)) {
		if (s->variables.defaults.rejects)
			return ERR_REFUSED;
		err_wrap(e, "an error with mysql_checks = reject");
	}
	warnings_add(&s->warnings, WARNING_WARNING, 1235, slice_str(e->text));
	return 0;
}

/* In MySQL, ANSI includes ONLY_FULL_GROUP_BY. In MariaDB and in the objects that release 0.4.0 has
 * stored it does not, so sql_mode_read() cannot add it. *v may then point into `text`. */
static void complete_ansi(struct mysql_session *s, const char *name, struct value *v,
			  struct buf *text)
{
	if (v->type != VALUE_TEXT || !s->variables.defaults.mysql ||
	    !slice_is(unscoped(name), "sql_mode"))
		return;
	unsigned modes = sql_mode_read(v->s, NULL);
	if (!(modes & MODE_ANSI) || modes & MODE_ONLY_FULL_GROUP_BY || may_restore_settings(s))
		return;
	if (!s->variables.defaults.rejects) {
		warnings_add(&s->warnings, WARNING_WARNING, 1235,
			     slice_str("ANSI includes ONLY_FULL_GROUP_BY only with mysql_checks = "
				       "reject"));
		return;
	}
	buf_printf(text, "ONLY_FULL_GROUP_BY,");
	buf_append(text, v->s.p, v->s.n);
	if (buf_ok(text))
		*v = value_text(buf_slice(text));
}

static int set_system(struct mysql_session *s, const char *name, struct value v, struct err *e)
{
	struct buf text;

	buf_init(&text, VARIABLE_BYTES_MAX);
	complete_ansi(s, name, &v, &text);
	int rc = is_global(name) ? shared_set_global(s->loop, unscoped(name), &v, e)
				 : variables_set(&s->variables, slice_str(name), &v, e);
	buf_done(&text);
	return rc;
}

static int refuse_non_admin(struct err *e)
{
	return my_refuse(e, 1227, "42000",
			 "Access denied; you need (at least one of) the SUPER privilege(s) for "
			 "this operation");
}

/* drover_replication_role stays set after a routine returns, so the session's own account must be
 * an admin, not only the routine's definer. */
static int check_replication_role(const struct mysql_session *s, const char *name, struct err *e)
{
	if (is_global(name))
		return my_refuse(e, 1228, "HY000",
				 "Variable 'drover_replication_role' is a SESSION variable and "
				 "can't be used with SET GLOBAL");
	if (s->role != LINK_ROLE_ADMIN || access_role(s) != LINK_ROLE_ADMIN)
		return refuse_non_admin(e);
	if (!local_feature_on(s->shared->service, FEATURE_APPLICATIONS))
		return my_refuse(
			e, 1235, "42000",
			"drover_replication_role needs feature level 4; upgrade all nodes");
	return 0;
}

/* Finds the error of a SET of several variables on a copy, so that it changes all or none. */
static int check_settings(struct mysql_session *s, const struct sql_result *r, struct err *e)
{
	const struct plan *d = &s->run.d;
	const char *name = (const char *)d->names.data;
	struct rd values = r->values;
	struct variables trial;
	bool copied = false;
	int rc = 0;

	variables_init(&trial);
	for (uint32_t i = 0; i < d->names_n && i < r->columns_n && r->rows_n && !rc;
	     i++, name += strlen(name) + 1) {
		struct value v = value_get(&values);
		if (is_global(name) && access_role(s) != LINK_ROLE_ADMIN)
			rc = refuse_non_admin(e);
		else if (strncmp(name, "@@", 2) == 0 && strcasestr(name, "drover_replication_role"))
			rc = check_replication_role(s, name, e);
		else if (strcasecmp(name, "@@event_scheduler") == 0 ||
			 (is_scheduler(name) && d->names_n > 1))
			rc = my_refuse(e, 1229, "HY000",
				       "Variable 'event_scheduler' applies to the whole cluster, "
				       "and needs a SET GLOBAL of its own");
		else if (strncmp(name, "@@", 2) == 0 && !is_persist(name))
			rc = check_effect(s, name, &v, e);
		if (!rc && strncmp(name, "@@", 2) == 0 &&
		    setting_truncates(setting_named(unscoped(name)), &v, e))
			warnings_add(&s->warnings, WARNING_WARNING, 1292, slice_str(e->text));
		if (rc || d->names_n == 1 || strncmp(name, "@@", 2) != 0 ||
		    (is_last_id(name) && v.type == VALUE_INT))
			continue;
		rc = copied ? 0 : variables_copy(&trial, &s->variables, e);
		copied = true;
		trial.global = NULL;
		if (!rc)
			rc = variables_set(&trial, slice_str(name), &v, e);
	}
	variables_done(&trial);
	return rc;
}

/* Finds what the cluster is to store. A SET GLOBAL that cannot be stored is left to this node. */
static int collect_changes(struct mysql_session *s, const struct sql_result *r,
			   json_t **ret_changes, struct err *e)
{
	const char *name = (const char *)s->run.d.names.data;
	struct rd values = r->values;
	struct buf text;

	for (uint32_t i = 0; i < s->run.d.names_n && i < r->columns_n && r->rows_n;
	     i++, name += strlen(name) + 1) {
		struct value v = value_get(&values);
		if (!is_for_cluster(s, name))
			continue;
		if (!*ret_changes && !(*ret_changes = json_object()))
			return err_set(e, ERR_NOMEM, "out of memory");
		buf_init(&text, VARIABLE_BYTES_MAX);
		complete_ansi(s, name, &v, &text);
		int rc = persisted_add(*ret_changes, s->variables.defaults.mysql, unscoped(name),
				       &v, e);
		buf_done(&text);
		if (rc && is_persist(name))
			return rc;
	}
	return 0;
}

/* A SET GLOBAL that is meant for the cluster. `stored`: the changes of collect_changes() have been
 * stored. A value that was not stored is set on this node only, with a warning. */
static int set_for_cluster(struct mysql_session *s, const char *name, struct value v, bool stored,
			   struct err *e)
{
	struct err why;

	if (persisted_add(NULL, false, unscoped(name), &v, &why) == 0) {
		if (stored)
			return 0;
		err_set(&why, ERR_UNSUPPORTED, "it needs feature level 5; upgrade all nodes");
	}
	int rc = set_system(s, name, v, e);
	if (rc == 0) {
		err_wrap(&why, "Only node %s has this value of %s, until it restarts",
			 s->shared->conf->name, (const char *)unscoped(name).p);
		warnings_add(&s->warnings, WARNING_WARNING, 1105, slice_str(why.text));
	}
	return rc;
}

/* Ends the statement. */
static void assign_all(struct mysql_session *s, const struct sql_result *r, bool stored)
{
	struct query_run *run = &s->run;
	const char *name = (const char *)run->d.names.data;
	struct rd values = r->values;
	bool autocommit = s->variables.autocommit;
	struct err e;
	int rc = 0;

	for (uint32_t i = 0; i < run->d.names_n && i < r->columns_n && r->rows_n && !rc; i++) {
		struct value v = value_get(&values);
		if (name[0] == '@' && name[1] != '@')
			rc = variables_assign(&s->variables, slice_str(name + 1), &v,
					      type_of(&run->d, i), &e);
		else if (is_last_id(name) && v.type == VALUE_INT)
			s->last_id = (uint64_t)v.i;
		else if (is_for_cluster(s, name))
			rc = set_for_cluster(s, name, v, stored, &e);
		else if (!set_next(s, name, &v))
			rc = set_system(s, name, v, &e);
		name += strlen(name) + 1;
	}
	s->client->variables_changed(s);
	track_names(s);
	if (rc < 0)
		query_fail_err(s, &e);
	else if (!autocommit && s->in_transaction && s->variables.autocommit)
		transaction_end_for_autocommit(s);
	else
		query_succeed(s, run->purpose != FOR_SET ? r->rows_n : 0, 0);
}

static bool has_persist(const struct plan *d)
{
	const char *name = (const char *)d->names.data;

	for (uint32_t i = 0; i < d->names_n; i++, name += strlen(name) + 1)
		if (is_persist(name))
			return true;
	return false;
}

/* During an upgrade, SET GLOBAL keeps working as it does on the older nodes. */
static void after_store(struct mysql_session *s, const struct err *failure)
{
	struct sql_result r = {.kind = SQL_ROWS,
			       .rows_n = 1,
			       .columns_n = s->run.d.names_n,
			       .values = rd_of(s->run.persist.values)};

	if (!failure || (!has_persist(&s->run.d) &&
			 !local_feature_on(s->shared->service, FEATURE_GLOBAL_VARIABLES)))
		assign_all(s, &r, !failure);
	else
		query_fail_err(s, failure);
}

/* The other assignments wait for the cluster's, so that a statement that fails changes nothing. */
static void store(struct mysql_session *s, const struct sql_result *r, const json_t *changes)
{
	struct slice values = slice_of(r->values.p, rd_left(&r->values));

	s->run.persist.values = ast_keep(&s->run.d.memory, values);
	if (s->run.persist.values.n == values.n)
		persist_store(s, changes, after_store);
	else
		query_fail(s, ERR_NOMEM, "out of memory");
}

void answer_set(struct mysql_session *s, const struct sql_result *r)
{
	struct query_run *run = &s->run;
	bool into = run->purpose != FOR_SET; /* SELECT … INTO */
	const char *name = (const char *)run->d.names.data;
	struct rd values = r->values;
	struct err e;

	if (run->d.evaluates) {
		named_evaluated(s, r);
		return;
	}
	if (run->d.names_n && s->in_transaction && strncmp(name, "next ", 5) == 0) {
		query_refuse(s, 1568, "25001",
			     "Transaction characteristics can't be changed while a transaction is "
			     "in progress");
		return;
	}
	if (into && r->rows_n > 1) {
		query_refuse(s, 1172, "42000", "Result consisted of more than one row");
		return;
	}
	if (into && r->rows_n == 0)
		warnings_add(&s->warnings, WARNING_WARNING, 1329,
			     slice_str("No data - zero rows fetched, selected, or processed"));
	int rc = check_settings(s, r, &e);
	if (!rc && run->d.names_n && is_scheduler(name)) {
		event_statement_switch(s, value_get(&values));
		return;
	}
	json_t *changes = NULL;
	if (!rc)
		rc = collect_changes(s, r, &changes, &e);
	if (rc)
		query_fail_err(s, &e);
	else if (json_object_size(changes))
		store(s, r, changes);
	else
		assign_all(s, r, false);
	json_decref(changes);
}
