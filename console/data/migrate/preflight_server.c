/* Checks the server's version, settings, privileges and accounts. */
#include "console/data/migrate/preflight_state.h"

#include "console/data/migrate/accounts.h"
#include "console/data/migrate/accounts_list.h"

#include <stdlib.h>
#include <strings.h>

#define NO_SUCH_GRANT 1141
#define RETENTION_MIN_S (24 * 3600)
#define TO_READ (PRIVILEGE_SELECT | PRIVILEGE_SHOW_VIEW | PRIVILEGE_TRIGGER | PRIVILEGE_EVENT)
#define TO_WRITE (PRIVILEGES_ALL & ~(uint32_t)(PRIVILEGE_TEMPORARY | PRIVILEGE_LOCK_TABLES))

/* "" if the server has no such variable. */
static const char *variable(const struct preflight *p, const char *name)
{
	size_t i = 0;

	while (i < p->variables.n && strcmp(remote_text(&p->variables, i, 0), name) != 0)
		i++;
	return remote_text(&p->variables, i, 1);
}

static bool is(const struct preflight *p, const char *name, const char *value)
{
	return strcasecmp(variable(p, name), value) == 0;
}

static bool is_mysql(const struct preflight *p)
{
	return p->server.side->flavor == FLAVOR_MYSQL;
}

static enum finding_severity if_following(const struct preflight *p)
{
	return p->m->follows ? FINDING_ERROR : FINDING_WARNING;
}

static bool lists(const char *list, struct slice item)
{
	for (size_t n; *list; list += n + (list[n] == ',')) {
		n = strcspn(list, ",");
		if (slice_eq(slice_of(list, n), item))
			return true;
	}
	return false;
}

void preflight_need(struct preflight *p, enum finding_severity severity, const char *privilege,
		    const char *purpose)
{
	char advice[4 * REMOTE_NAME_SIZE];

	snprintf(advice, sizeof advice, "run GRANT %s TO %s", privilege, buf_str(&p->account));
	preflight_add(p, severity, advice, "the user lacks the privilege to %s", purpose);
}

static void need_in_databases(struct preflight *p, uint32_t set, const char *consequence)
{
	struct buf advice;

	buf_init(&advice, REMOTE_SQL_BYTES_MAX);
	for (size_t i = 0; i < p->m->databases_n; i++) {
		if (!(set & ~p->rights.of[i]))
			continue;
		buf_clear(&advice);
		buf_put_text(&advice, "run ");
		if (p->rights.unranked && p->rights.patterns &&
		    p->rights.of[i] != p->rights.global) {
			buf_put_text(&advice, "GRANT ");
			privileges_print(set & ~p->rights.of[i], ", ", &advice);
			buf_printf(&advice, " ON *.* TO %s", buf_str(&p->account));
		} else {
			rights_put_grant(set | p->rights.of[i], p->m->databases[i], NULL,
					 p->rights.patterns, buf_str(&p->account), &advice);
		}
		preflight_add(p, FINDING_ERROR, buf_str(&advice),
			      "the user lacks privileges on %s, %s", p->m->databases[i],
			      consequence);
	}
	buf_done(&advice);
}

static void check_version(struct preflight *p)
{
	static const char advice[] = "MySQL 8.0 and 8.4 and MariaDB 10.11 are supported";
	unsigned series = p->server.side->version / 100;

	if (series < (is_mysql(p) ? 800 : 1005))
		preflight_add(p, FINDING_ERROR, advice, "%s is too old; upgrade it, or use a dump",
			      p->server.link.version);
	else if (series != 800 && series != 804 && series != 1011)
		preflight_add(p, FINDING_WARNING, advice,
			      "%s is not tested; run --verify before the cutover",
			      p->server.link.version);
}

static int check_visibility(struct preflight *p, struct err *e)
{
	static const char purpose[] = "see all routines, so some could be left out unnoticed";
	int rc = is_mysql(p) ? 0 : remote_run(&p->server, e, "SELECT * FROM mysql.proc LIMIT 0");

	if (rc == ERR_AUTH)
		preflight_need(p, FINDING_ERROR, "SELECT ON mysql.proc", purpose);
	else if (is_mysql(p) && !(p->rights.global & (PRIVILEGE_SELECT | RIGHT_SHOW_ROUTINE)))
		preflight_need(p, FINDING_ERROR, "SHOW_ROUTINE ON *.*", purpose);
	need_in_databases(p, TO_READ,
			  "so tables, columns, triggers or events could be left out unnoticed");
	return rc == ERR_AUTH ? 0 : rc;
}

static int check_filters(struct preflight *p, struct err *e)
{
	bool renamed = is_mysql(p) && p->server.side->version >= 80200;
	struct remote_rows status;
	int rc = remote_query(&p->server, &status, e,
			      renamed ? "SHOW BINARY LOG STATUS" : "SHOW MASTER STATUS");
	const char *only = remote_text(&status, 0, 2), *ignored = remote_text(&status, 0, 3);
	static const char advice[] = "restart the server without binlog_do_db and binlog_ignore_db";

	if (rc == ERR_AUTH || !(p->rights.global & RIGHT_READ_LOG))
		preflight_need(p, if_following(p), "REPLICATION SLAVE, REPLICATION CLIENT ON *.*",
			       "follow the binary log");
	for (size_t i = 0; i < p->m->databases_n; i++) {
		struct slice name = slice_str(p->m->databases[i]);
		if (only[0] ? !lists(only, name) : lists(ignored, name))
			preflight_add(p, if_following(p), advice,
				      "the binary log omits %s, so it cannot be followed",
				      p->m->databases[i]);
		else if (only[0] || ignored[0])
			preflight_add(p, FINDING_WARNING, advice,
				      "the binary log omits the schema changes of sessions that "
				      "have selected a filtered database");
	}
	remote_rows_done(&status);
	return rc == ERR_AUTH ? 0 : rc;
}

static int check_replica(struct preflight *p, struct err *e)
{
	struct remote_rows sources;

	if (is(p, "log_slave_updates", "ON") || is(p, "log_replica_updates", "ON"))
		return 0;
	int rc = remote_query(&p->server, &sources, e,
			      !is_mysql(p)			? "SHOW ALL SLAVES STATUS"
			      : p->server.side->version < 80022 ? "SHOW SLAVE STATUS"
								: "SHOW REPLICA STATUS");
	/* This needs no privilege, but misses a replica that is stopped. */
	if (rc == ERR_AUTH)
		rc = remote_query(
			&p->server, &sources, e,
			"SHOW GLOBAL STATUS WHERE variable_name = 'Slaves_running' AND value > 0");
	if (sources.n || is(p, "wsrep_on", "ON"))
		preflight_add(p, if_following(p), "restart the server with log_slave_updates = ON",
			      "the binary log omits changes that come from other servers, so it "
			      "cannot be followed");
	remote_rows_done(&sources);
	return rc;
}

static void check_log_settings(struct preflight *p)
{
	static const char *const required[][2] = {
		{"binlog_format", "ROW"},
		{"binlog_row_image", "FULL"},
	};
	long retention_s = atol(variable(p, "binlog_expire_logs_seconds"));
	char advice[200];

	for (size_t i = 0; i < sizeof required / sizeof required[0]; i++) {
		const char *name = required[i][0], *value = required[i][1];
		snprintf(advice, sizeof advice,
			 "run SET GLOBAL %s = '%s', add it to the server's configuration, and make "
			 "the applications reconnect",
			 name, value);
		if (!is(p, name, value))
			preflight_add(p, if_following(p), advice,
				      "%s is %s, which cannot be followed", name,
				      variable(p, name));
	}
	if (retention_s && retention_s < RETENTION_MIN_S &&
	    !is(p, "binlog_expire_logs_auto_purge", "OFF"))
		preflight_add(p, FINDING_WARNING, "raise binlog_expire_logs_seconds",
			      "binary logs expire after %ld s, and a copy or pause that takes "
			      "longer cannot catch up",
			      retention_s);
	if (is(p, "explicit_defaults_for_timestamp", "OFF"))
		preflight_add(
			p, FINDING_WARNING,
			"turn it on, or give new TIMESTAMP columns NULL or NOT NULL and a default",
			"explicit_defaults_for_timestamp is OFF, and a schema change that depends "
			"on that cannot be followed");
	if (!is(p, "sync_binlog", "1"))
		preflight_add(p, FINDING_WARNING,
			      "run SET GLOBAL sync_binlog = 1, or --verify after such a failure",
			      "sync_binlog is not 1, so the binary log can lose transactions in a "
			      "power failure");
}

static int check_source(struct preflight *p, struct err *e)
{
	if (check_visibility(p, e))
		return e->code;
	if (!(p->rights.global & RIGHT_PROCESS))
		preflight_need(p, FINDING_WARNING, "PROCESS ON *.*",
			       "see other sessions, which --cutover needs");
	if (!is(p, "log_bin", "ON"))
		preflight_add(p, if_following(p),
			      "restart the server with log_bin, or stop all writes before the copy",
			      "there is no binary log, so later changes cannot be followed");
	for (size_t i = 0; i < p->m->databases_n && is_mysql(p) && p->scope != PREFLIGHT_FOLLOW;
	     i++) {
		if (!(p->rights.of[i] & (RIGHT_RELOAD | PRIVILEGE_LOCK_TABLES)))
			preflight_need(p, if_following(p), "RELOAD ON *.*",
				       "take a snapshot that can be followed");
	}
	check_log_settings(p);
	return check_filters(p, e) ? e->code : check_replica(p, e);
}

static void check_target(struct preflight *p)
{
	uint32_t exempt = RIGHT_IGNORE_READ_ONLY | (is_mysql(p) ? RIGHT_SUPER : 0);

	need_in_databases(p, p->m->copies_users ? PRIVILEGES_ALL : TO_WRITE,
			  "so it cannot create and change all objects");
	if (is(p, "super_read_only", "ON"))
		preflight_add(p, FINDING_ERROR,
			      "run SET GLOBAL super_read_only = OFF; read_only can stay",
			      "super_read_only prevents all writes");
	if (is(p, "read_only", "ON") && !(p->rights.global & exempt))
		preflight_need(p, FINDING_ERROR,
			       is_mysql(p) ? "CONNECTION_ADMIN ON *.*" : "READ_ONLY ADMIN ON *.*",
			       "write while read_only is set");
	if (p->server.link.packet_bytes < p->cluster.link.packet_bytes)
		preflight_add(p, FINDING_WARNING, "run SET GLOBAL max_allowed_packet = 67108864",
			      "max_allowed_packet is smaller than the cluster's, so a large row "
			      "would stop the export");
	if (is(p, "wsrep_on", "ON"))
		preflight_add(p, FINDING_WARNING,
			      "use UTC on all nodes, and in sessions that change the schema",
			      "other Galera nodes ignore the time zone of a schema change, so they "
			      "can get other times and defaults; only this node is compared");
}

static const char *zone_name(const char *zone, const char *of_system)
{
	if (strcmp(zone, "SYSTEM") == 0)
		return of_system;
	return strcmp(zone, "+00:00") == 0 ? "UTC" : zone;
}

static void compare_default(struct preflight *p, enum finding_severity severity, const char *name,
			    const char *on_server, const char *in_cluster)
{
	const char *advice =
		migration_exports(p->m) ? "if applications depend on it, set it on the server"
		: p->m->copies_settings
			? "--settings takes it over, for all databases of the cluster"
			: "add --settings to take it over, for all databases of the cluster";

	if (strcmp(on_server, in_cluster) != 0)
		preflight_add(p, p->m->copies_settings ? FINDING_NOTE : severity, advice,
			      "%s is '%s', but '%s' in the cluster", name, on_server, in_cluster);
}

/* What the applications' sessions inherit. */
static int check_defaults(struct preflight *p, struct err *e)
{
	const char *isolation = is_mysql(p) ? "transaction_isolation" : "tx_isolation";
	struct remote_rows ours;

	if (remote_query(&p->cluster, &ours, e,
			 "SELECT @@global.sql_mode, @@global.transaction_isolation, "
			 "@@global.time_zone, @@system_time_zone, @@global.collation_server"))
		return e->code;
	compare_default(p, FINDING_WARNING, "sql_mode", variable(p, "sql_mode"),
			remote_text(&ours, 0, 0));
	compare_default(p, FINDING_WARNING, isolation, variable(p, isolation),
			remote_text(&ours, 0, 1));
	compare_default(p, FINDING_WARNING, "time_zone",
			zone_name(variable(p, "time_zone"), variable(p, "system_time_zone")),
			zone_name(remote_text(&ours, 0, 2), remote_text(&ours, 0, 3)));
	/* Just a note, because collation_server affects only new databases. */
	compare_default(p, FINDING_NOTE, "collation_server", variable(p, "collation_server"),
			remote_text(&ours, 0, 4));
	if (p->m->copies_settings && is(p, "time_zone", "SYSTEM") &&
	    !is(p, "system_time_zone", "UTC"))
		preflight_add(
			p, FINDING_ERROR,
			"run SET GLOBAL time_zone on the server with the zone's name, or leave out "
			"--settings and use 'drover config set mysql.time_zone=NAME'",
			"--settings cannot take over time_zone, since SYSTEM and %s do not "
			"identify a zone",
			variable(p, "system_time_zone"));
	remote_rows_done(&ours);
	if (!is(p, "auto_increment_increment", "1"))
		preflight_add(p, FINDING_WARNING,
			      "make sure that no application depends on the step",
			      "auto_increment_increment is %s, but always 1 in the cluster",
			      variable(p, "auto_increment_increment"));
	return 0;
}

/* A replica or Galera node shows events from other servers as neither ENABLED nor DISABLED. */
static int check_foreign_events(struct preflight *p, const char *database, struct err *e)
{
	struct remote_rows events;
	int rc = remote_query(p->source, &events, e,
			      "SELECT event_name FROM information_schema.events "
			      "WHERE event_schema = %Q AND status NOT IN ('ENABLED', 'DISABLED')",
			      database);

	for (size_t i = 0; i < events.n; i++)
		preflight_add(
			p, FINDING_WARNING,
			"if it should, run ALTER EVENT ... ENABLE after the cutover",
			"the event %s.%s belongs to another server, and will not run in the copy",
			database, remote_text(&events, i, 0));
	remote_rows_done(&events);
	return rc;
}

static int check_scheduler(struct preflight *p, struct err *e)
{
	static const char query[] = "SELECT @@event_scheduler = 'ON'";
	uint64_t before, after, events = 0;

	for (size_t i = 0; i < p->m->databases_n; i++) {
		if (check_foreign_events(p, p->m->databases[i], e))
			return e->code;
	}
	if (remote_count(p->source, &before, e, query) || remote_count(p->target, &after, e, query))
		return e->code;
	for (size_t i = 0; i < p->m->databases_n && before != after && !events; i++) {
		if (remote_count(p->source, &events, e,
				 "SELECT COUNT(*) FROM information_schema.events WHERE "
				 "event_schema = %Q AND status = 'ENABLED'",
				 p->m->databases[i]))
			return e->code;
	}
	if (events)
		preflight_add(p, FINDING_WARNING,
			      after ? "turn it off in the target, or disable the events"
				    : "turn it on in the target after the cutover",
			      "event_scheduler differs from the cluster's, so events %s running at "
			      "the cutover",
			      after ? "start" : "stop");
	return 0;
}

int preflight_server(struct preflight *p, struct err *e)
{
	struct remote_rows user;

	if (remote_query(&p->server, &p->variables, e, "SHOW GLOBAL VARIABLES") ||
	    rights_read(p->m, &p->server, NULL, NULL, &p->rights, e) ||
	    remote_query(&p->server, &user, e, "SELECT " ACCOUNTS_SPLIT("CURRENT_USER()")))
		return e->code;
	remote_format(&p->account, "%N@%N", remote_text(&user, 0, 0), remote_text(&user, 0, 1));
	remote_rows_done(&user);
	preflight_about(p, "%s", p->server.side->name);
	check_version(p);
	if (migration_exports(p->m))
		check_target(p);
	else if (check_source(p, e))
		return e->code;
	if (p->scope == PREFLIGHT_FOLLOW)
		return 0;
	return check_defaults(p, e) ? e->code : check_scheduler(p, e);
}

void preflight_creator(struct preflight *p, const struct stored_object *o)
{
	unsigned version = p->server.side->version;
	bool needs_own_privilege = is_mysql(p) && version >= 80200;
	const char *definer = o->kind == STORED_TABLE ? NULL : strstr(o->sql, " DEFINER=");

	if (definer && !slice_begins(slice_str(strchr(definer, '=') + 1), buf_str(&p->account)) &&
	    !(p->rights.global & (RIGHT_SET_DEFINER | RIGHT_SUPER)))
		preflight_need(
			p, FINDING_ERROR,
			!is_mysql(p) ? "SET USER ON *.*"
			: needs_own_privilege
				? "SET_ANY_DEFINER, ALLOW_NONEXISTENT_DEFINER, SYSTEM_USER ON *.*"
				: "SET_USER_ID, SYSTEM_USER ON *.*",
			"name another account as the definer");
	if (!is(p, "log_bin", "ON") || is(p, "log_bin_trust_function_creators", "ON"))
		return;
	/* SHOW CREATE has each characteristic on a line of its own. */
	bool is_safe = o->kind != STORED_FUNCTION || strstr(o->sql, "\n    DETERMINISTIC\n") ||
		       strstr(o->sql, "\n    NO SQL\n") || strstr(o->sql, "\n    READS SQL DATA\n");
	if ((o->kind == STORED_FUNCTION || o->kind == STORED_TRIGGER) &&
	    (!is_safe || !(p->rights.global & RIGHT_SUPER)))
		preflight_add(p, FINDING_ERROR,
			      "run SET GLOBAL log_bin_trust_function_creators = ON",
			      "a server with a binary log does not let the user create it");
}

static int check_definer(struct preflight *p, const char *user, const char *host,
			 const json_t *accounts, struct err *e)
{
	bool exports = migration_exports(p->m);
	char name[3 * REMOTE_NAME_SIZE];
	json_t *account;
	size_t i;

	snprintf(name, sizeof name, "%s@%s", user, host);
	json_array_foreach(accounts, i, account)
	{
		if (strcmp(json_field_text(account, "account"), name) == 0 &&
		    json_is_true(json_object_get(account, "exists")))
			return 0;
	}
	if (p->compat && accounts_is_trial(p->m->target) && strcmp(name, "root@localhost") == 0)
		return 0;
	int rc = remote_run(p->target, e, "SHOW GRANTS FOR %N@%N", user, host);
	if (rc == 0 || !preflight_is_rejection(e))
		return rc;
	const char *advice = p->m->copies_users
				     ? "create the account in the target"
				     : "add --users, or create the account in the target";
	preflight_about(p, "definer %s", name);
	if (!exports)
		preflight_add(p, FINDING_WARNING, advice,
			      "it has no account in the cluster, so its objects run with their "
			      "caller's privileges, and its events fail");
	else if (e->detail.number == NO_SUCH_GRANT)
		preflight_add(p, if_following(p), advice,
			      "it has no account on the server, so its objects fail, as do writes "
			      "that fire its triggers");
	else
		preflight_need(p, FINDING_NOTE, "SELECT ON mysql.*",
			       "see whether the server has this account");
	return 0;
}

static int preview_accounts(struct preflight *p, json_t **ret_accounts, struct err *e)
{
	json_t *account;
	size_t i;
	int rc = accounts_preview(p->m, ret_accounts, e);

	preflight_about(p, "%s", p->server.side->name);
	if (rc == ERR_AUTH)
		preflight_need(p, FINDING_ERROR, "SELECT ON mysql.*",
			       "read the accounts for --users");
	for (i = 0; i < p->m->databases_n && migration_exports(p->m); i++) {
		if (~p->rights.of[i] & (RIGHT_CREATE_USER | RIGHT_GRANT))
			preflight_need(p, FINDING_ERROR, "CREATE USER, GRANT OPTION ON *.*",
				       "create accounts for --users");
	}
	/* Warn only with PREFLIGHT_ALL: before a copy, accounts_copy() reports the same anyway. */
	json_array_foreach(*ret_accounts, i, account)
	{
		preflight_about(p, "account %s", json_field_text(account, "account"));
		if (p->scope == PREFLIGHT_ALL &&
		    json_is_true(json_object_get(account, "needs_attention")))
			preflight_add(p, FINDING_WARNING,
				      "adjust the account in the target before the cutover", "%s",
				      json_field_text(account, "message"));
	}
	return rc == ERR_AUTH ? 0 : rc;
}

/* Without --users the operator creates the accounts, most likely as they are in the source. */
static int check_local_accounts(struct preflight *p, struct err *e)
{
	json_t *accounts = NULL, *account;
	size_t i;
	int rc = accounts_preview(p->m, &accounts, e);

	preflight_about(p, "%s", p->server.side->name);
	if (rc && !remote_may_retry(e)) {
		preflight_add(p, FINDING_NOTE, "give the application an account for any host",
			      "the accounts could not be read; one such as shop@localhost cannot "
			      "log in through a proxy");
		return 0;
	}
	json_array_foreach(accounts, i, account)
	{
		const char *name = json_field_text(account, "account");
		preflight_about(p, "account %s", name);
		if (json_is_true(json_object_get(account, "local")) &&
		    strcmp(name, "root@localhost") != 0)
			preflight_add(
				p, FINDING_WARNING,
				"create it in the cluster with the host '%' before the cutover",
				ACCOUNTS_LOCAL_WARNING);
	}
	json_decref(accounts);
	return rc;
}

int preflight_accounts(struct preflight *p, struct err *e)
{
	struct remote_rows definers;
	json_t *accounts = NULL;
	int rc = accounts_list_definers(p->m, p->source, &definers, e);

	if (rc == 0 && p->m->copies_users)
		rc = preview_accounts(p, &accounts, e);
	else if (rc == 0 && p->scope == PREFLIGHT_ALL && !migration_exports(p->m))
		rc = check_local_accounts(p, e);
	for (size_t i = 0; i < definers.n && rc == 0; i++)
		rc = check_definer(p, remote_text(&definers, i, 0), remote_text(&definers, i, 1),
				   accounts, e);
	json_decref(accounts);
	remote_rows_done(&definers);
	return rc;
}
