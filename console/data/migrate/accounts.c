#include "console/data/migrate/accounts.h"

#include "common/json.h"
#include "console/data/migrate/accounts_list.h"
#include "console/data/migrate/rights.h"

#include <stdlib.h>
#include <strings.h>

/* No password has these hashes. A later run recognizes the accounts that have them. */
#define UNUSABLE_NATIVE "*0000000000000000000000000000000000000000"
#define SHA2_PREFIX "$A$005$"
#define UNUSABLE_SHA2 SHA2_PREFIX "000000000000000000000000000000000000000000000000000000000000000"

struct accounts_job {
	const struct migration *m;
	bool previews;
	struct remote source, target;
	struct listed_accounts from, to;
	struct remote_rows definers;
	/* Of the target: */
	bool patterns;
	uint64_t has_native, requires_tls;
	/* Of the current account: */
	struct buf name, message;
	bool exists, password_kept, complete;
};

/* Adds a remark that the operator has to act on. */
__attribute__((format(printf, 2, 3))) static void warn(struct accounts_job *j, const char *format,
						       ...)
{
	va_list ap;

	va_start(ap, format);
	buf_vprintf(&j->message, format, ap);
	va_end(ap);
	j->complete = false;
}

static bool is_refusal(int rc, const struct err *e)
{
	return rc && e->detail.number && !remote_may_retry(e);
}

static bool is_local(const struct accounts_job *j, const struct listed_account *a)
{
	return !migration_exports(j->m) && strcmp(a->host, "localhost") == 0;
}

static const char *why_not_kept(const struct accounts_job *j, const struct listed_account *a)
{
	bool native = strcmp(a->plugin, ACCOUNTS_NATIVE) == 0;

	if (a->locked)
		return "it is locked in the source";
	if (a->expired)
		return "its password has expired";
	if (a->needs_more)
		return "it requires a client certificate or a second factor, which drover does not "
		       "check";
	if (a->needs_tls && !j->requires_tls)
		return "it requires TLS, and the cluster has insecure = yes";
	if (!native && a->plugin[0] && strcmp(a->plugin, ACCOUNTS_SHA2) != 0)
		return "drover lacks its authentication plugin";
	const char *unusable = native ? UNUSABLE_NATIVE : UNUSABLE_SHA2;
	if (strlen(a->hash) != strlen(unusable) || strcmp(a->hash, unusable) == 0)
		return "it has no password";
	if (native)
		return j->has_native ? NULL : "the server has not enabled " ACCOUNTS_NATIVE;
	if (j->m->target->flavor == FLAVOR_MARIADB)
		return "MariaDB lacks " ACCOUNTS_SHA2;
	return slice_begins(slice_str(a->hash), SHA2_PREFIX) ? NULL
							     : "its hash has more than 5000 rounds";
}

static bool is_eligible(struct accounts_job *j, const struct listed_account *a)
{
	char account[ACCOUNT_MAX];
	struct err why;

	if (migration_exports(j->m))
		return true;
	if (!a->user[0])
		warn(j,
		     "not copied: drover has no anonymous accounts; give its clients an account");
	else if (strcasecmp(a->user, "root") == 0 && accounts_is_trial(j->m->target))
		buf_put_text(&j->message,
			     "not copied, since that would end root's local access to a trial "
			     "cluster; use CREATE USER if applications need it");
	else if (account_make("user", a->host, account, &why))
		warn(j, "not copied: %s", why.text);
	return j->message.len == 0;
}

/* The cluster ignores the case of names, and has one spelling for each host. */
static const struct listed_account *find_in_target(const struct accounts_job *j,
						   const struct listed_account *a)
{
	bool exports = migration_exports(j->m);
	char account[ACCOUNT_MAX];
	const char *host = exports || account_make("user", a->host, account, NULL)
				   ? a->host
				   : account_host(account);

	for (size_t i = 0; i < j->to.n; i++) {
		const struct listed_account *b = &j->to.all[i];
		if ((exports ? strcmp : strcasecmp)(a->user, b->user) == 0 &&
		    strcasecmp(host, b->host) == 0)
			return b;
	}
	return NULL;
}

static int create(struct accounts_job *j, const char *hash, struct err *e)
{
	struct buf hex;

	if (hash[0] == '*')
		return remote_run(&j->target, e,
				  "CREATE USER %s IDENTIFIED WITH " ACCOUNTS_NATIVE " AS %Q",
				  buf_str(&j->name), hash);
	buf_init(&hex, REMOTE_SQL_BYTES_MAX);
	buf_put_hex(&hex, slice_str(hash));
	int rc = remote_run(&j->target, e,
			    "CREATE USER %s IDENTIFIED WITH " ACCOUNTS_SHA2 " AS 0x%s",
			    buf_str(&j->name), buf_str(&hex));
	buf_done(&hex);
	return rc;
}

/* With `only_lists`, the statement is left to the operator. */
static int grant(struct accounts_job *j, uint32_t set, size_t database, const char *table,
		 bool only_lists, struct err *e)
{
	struct buf sql;
	int rc = 0;

	if (!(set & PRIVILEGES_ALL))
		return 0;
	buf_init(&sql, REMOTE_SQL_BYTES_MAX);
	rights_put_grant(set, j->m->databases[database], table, j->patterns, buf_str(&j->name),
			 &sql);
	if (only_lists)
		warn(j, "; it lacks %s", buf_str(&sql));
	else if (!j->previews)
		rc = remote_run(&j->target, e, "%s", buf_str(&sql));
	if (is_refusal(rc, e))
		warn(j, "; %s has failed: %s", buf_str(&sql), e->text);
	buf_done(&sql);
	return is_refusal(rc, e) ? 0 : rc;
}

static int grant_missing(struct accounts_job *j, const struct rights *wanted,
			 const struct listed_account *existing, bool only_lists, struct err *e)
{
	struct rights held = {0};
	const char *table;
	json_t *value;
	int rc = existing ? rights_read(j->m, &j->target, existing->user, existing->host, &held, e)
			  : 0;

	for (size_t i = 0; i < j->m->databases_n && rc == 0; i++) {
		if (wanted->of[i] & ~held.of[i] & PRIVILEGES_ALL)
			rc = grant(j, wanted->of[i] | (held.of[i] & ~held.global), i, NULL,
				   only_lists, e);
		json_object_foreach(wanted->tables[i], table, value)
		{
			uint32_t set = (uint32_t)json_integer_value(value);
			uint32_t has = held.of[i] | json_field_count32(held.tables[i], table);
			if (rc == 0)
				rc = grant(j, set & ~has, i, table, only_lists, e);
		}
	}
	rights_done(&held);
	return rc;
}

/* The union of an account's privileges on all migrated databases and their tables. */
static uint32_t unite(const struct migration *m, const struct rights *rights)
{
	const char *table;
	json_t *value;
	uint32_t set = 0;

	for (size_t i = 0; i < m->databases_n; i++) {
		set |= rights->of[i];
		json_object_foreach(rights->tables[i], table, value)
		{
			set |= (uint32_t)json_integer_value(value);
		}
	}
	return set;
}

static void list_losses(struct accounts_job *j, const struct listed_account *a,
			const struct rights *rights)
{
	const char *other;
	json_t *unused;

	if (rights->global)
		buf_put_text(&j->message, "; its global privileges apply only to these databases, "
					  "without administration");
	json_object_foreach(rights->others, other, unused)
	{
		warn(j, "; not granted: %s", other);
	}
	if (unite(j->m, rights) & RIGHT_GRANT)
		warn(j, "; not granted: GRANT OPTION");
	if (a->has_limits)
		warn(j, "; its resource limits and password policy do not apply");
	if (a->needs_tls && j->password_kept)
		warn(j, "; it needs no TLS on a node's own machine, or to reach a proxy");
	if (is_local(j, a))
		warn(j, "; " ACCOUNTS_LOCAL_WARNING);
}

static int copy_account(struct accounts_job *j, const struct listed_account *a,
			const struct rights *rights, struct err *e)
{
	const char *unusable =
		j->m->target->flavor == FLAVOR_MYSQL ? UNUSABLE_SHA2 : UNUSABLE_NATIVE;
	const struct listed_account *old = find_in_target(j, a);
	const char *why = why_not_kept(j, a), *hash = why ? unusable : a->hash;

	j->exists = old;
	if (old && (strcmp(old->user, a->user) != 0 || strcmp(old->hash, hash) != 0)) {
		warn(j, "not changed, since it exists in %s with other credentials",
		     j->m->target->name);
		return grant_missing(j, rights, old, true, e);
	}
	int rc = old || j->previews ? 0 : create(j, hash, e);
	if (rc) {
		warn(j, "not copied: %s", e->text);
		return is_refusal(rc, e) ? 0 : rc;
	}
	j->exists = true;
	j->password_kept = !why;
	if (why)
		warn(j,
		     "cannot log in, because %s; to allow it, run ALTER USER %s IDENTIFIED BY "
		     "'...'",
		     why, buf_str(&j->name));
	else
		buf_put_text(&j->message, "keeps its password");
	list_losses(j, a, rights);
	return grant_missing(j, rights, old, false, e);
}

static int report_copy(struct accounts_job *j, const struct listed_account *a, json_t *report,
		       struct err *e)
{
	struct rights rights;
	int rc = rights_read(j->m, &j->source, a->user, a->host, &rights, e);

	buf_clear(&j->name);
	buf_clear(&j->message);
	remote_format(&j->name, "%N@%N", a->user, a->host);
	j->exists = j->password_kept = false;
	j->complete = true;
	if (rc == 0 && is_eligible(j, a))
		rc = copy_account(j, a, &rights, e);
	rights_done(&rights);
	if (rc == 0 &&
	    json_array_append_new(
		    report, json_pack("{s:s++,s:b,s:b,s:b,s:b,s:o}", "account", a->user, "@",
				      a->host, "exists", j->exists, "local", is_local(j, a),
				      "password_kept", j->password_kept, "needs_attention",
				      !j->complete, "message", json_text(buf_slice(&j->message)))))
		rc = err_set(e, ERR_NOMEM, "no memory for the list of accounts");
	return rc;
}

static bool is_definer(const struct accounts_job *j, const struct listed_account *a)
{
	for (size_t i = 0; i < j->definers.n; i++) {
		if (strcmp(remote_text(&j->definers, i, 0), a->user) == 0 &&
		    strcasecmp(remote_text(&j->definers, i, 1), a->host) == 0)
			return true;
	}
	return false;
}

static bool is_candidate(const struct accounts_job *j, const struct listed_account *a)
{
	return (!a->is_role && a->plugin[0]) || is_definer(j, a);
}

/* All accounts with the same user name are copied together, even those without privileges: such an
 * account can keep clients on its host from matching a more privileged one. */
static int copy_all(struct accounts_job *j, json_t *report, struct err *e)
{
	json_t *names = json_object();
	int rc = 0;

	for (size_t i = 0; i < j->from.n && rc == 0; i++) {
		const struct listed_account *a = &j->from.all[i];
		struct rights rights;
		if (!is_candidate(j, a))
			continue;
		rc = rights_read(j->m, &j->source, a->user, a->host, &rights, e);
		if (unite(j->m, &rights) & PRIVILEGES_ALL || json_object_size(rights.others) ||
		    is_definer(j, a))
			json_object_set_new(names, a->user, json_true());
		rights_done(&rights);
	}
	for (size_t i = 0; i < j->from.n && rc == 0; i++) {
		const struct listed_account *a = &j->from.all[i];
		if (is_candidate(j, a) && json_object_get(names, a->user))
			rc = report_copy(j, a, report, e);
	}
	json_decref(names);
	return rc;
}

static int read_sides(struct accounts_job *j, struct err *e)
{
	if (remote_open(&j->source, j->m->source, NULL, e) ||
	    remote_open(&j->target, j->m->target, NULL, e) ||
	    accounts_list(&j->source, &j->from, e) || accounts_list(&j->target, &j->to, e) ||
	    accounts_list_definers(j->m, &j->source, &j->definers, e) ||
	    rights_have_patterns(&j->target, &j->patterns, e))
		return e->code;
	if (!migration_exports(j->m))
		return remote_count(&j->target, &j->requires_tls, e,
				    "SELECT CONCAT(@@require_secure_transport) IN ('1', 'ON')");
	return remote_count(&j->target, &j->has_native, e,
			    "SELECT COUNT(*) FROM information_schema.plugins WHERE plugin_name = "
			    "%Q AND plugin_status = 'ACTIVE'",
			    ACCOUNTS_NATIVE);
}

static int run(const struct migration *m, bool previews, json_t **ret_accounts, struct err *e)
{
	struct accounts_job j = {.m = m, .previews = previews, .has_native = true};
	json_t *report = json_array();

	buf_init(&j.name, REMOTE_SQL_BYTES_MAX);
	buf_init(&j.message, REMOTE_SQL_BYTES_MAX);
	int rc = read_sides(&j, e) ? e->code : copy_all(&j, report, e);
	if (rc == 0)
		*ret_accounts = json_incref(report);
	json_decref(report);
	buf_done(&j.name);
	buf_done(&j.message);
	remote_rows_done(&j.definers);
	free(j.from.all);
	free(j.to.all);
	remote_close(&j.source);
	remote_close(&j.target);
	return rc;
}

int accounts_copy(const struct migration *m, json_t **ret_accounts, struct err *e)
{
	return run(m, false, ret_accounts, e);
}

int accounts_preview(const struct migration *m, json_t **ret_accounts, struct err *e)
{
	return run(m, true, ret_accounts, e);
}
