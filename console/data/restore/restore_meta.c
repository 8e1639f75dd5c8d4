#include "console/data/restore/restore_meta.h"

#include "console/cli/cli.h"
#include "console/cluster/keys.h"
#include "console/data/users/first_user.h"
#include "console/cluster/settings.h"
#include "console/data/users/user_export.h"
#include "console/data/sql/query.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define USERS "FROM users WHERE role <> 'dropped'"
#define SETTINGS "FROM secrets WHERE " META_IS_SETTING
/* The settings other than those made by 'drover init' or an upgrade, which a restore keeps. */
#define OWN_SETTINGS                                                         \
	SETTINGS " AND name NOT IN ('setting:transactions.mysql_defaults', " \
		 "'setting:transactions.mysql_compat')"                      \
		 " AND (name, value) IS NOT ('setting:transactions.mysql_checks', 'warn')"

/* Makes the statements for passwords and grants, one per line. The caller frees
 * *ret_script, also after a failure. */
static int make_script(sqlite3 *meta, sqlite3 *current, char **ret_script, struct err *e)
{
	size_t size;
	FILE *f = open_memstream(ret_script, &size);

	if (!f)
		return err_set(e, ERR_NOMEM, "out of memory");
	int rc = user_export_all(meta, current, f, e);
	return fclose(f) != 0 && !rc ? err_set(e, ERR_NOMEM, "out of memory") : rc;
}

int restore_meta_check(sqlite3 *meta, struct err *e)
{
	char *script = NULL;
	int64_t bad = 0;
	int rc = db_intf(meta, &bad, e,
			 "SELECT 1 FROM users WHERE name IS NULL OR role IS NULL OR "
			 "length(CAST(key AS BLOB)) <> %d"
			 " UNION SELECT 1 FROM grants WHERE namespace IS NULL OR role IS NULL"
			 " UNION SELECT 1 " SETTINGS " AND value IS NULL",
			 LINK_KEY_BYTES);

	if (!rc)
		rc = bad ? err_set(e, ERR_CORRUPT, META_FILE " is damaged")
			 : make_script(meta, NULL, &script, e);
	free(script);
	return rc;
}

static int put_keys(struct cli *cli, sqlite3 *meta, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int rc = db_prepare(meta, "SELECT name, role, key " USERS " AND key IS NOT NULL", &stmt, e);

	while (!rc && (rc = db_step(stmt, e)) == 1) {
		const char *name = (const char *)sqlite3_column_text(stmt, 0);
		enum link_role role = LINK_ROLE_READER;
		keys_role_parse((const char *)sqlite3_column_text(stmt, 1), &role);
		rc = keys_set_user(cli, name, role, sqlite3_column_blob(stmt, 2), e);
		if (rc)
			err_wrap(e, "user %s", name);
	}
	sqlite3_finalize(stmt);
	return rc;
}

static int put_users(struct cli *cli, sqlite3 *meta, sqlite3 *current, struct err *e)
{
	char *script = NULL, *rest = NULL;
	/* The temporary tables hide the backup's. A grant on all namespaces can lower a role. */
	int rc = db_execf(
		meta, e,
		"CREATE TEMP TABLE users AS SELECT * FROM main.users WHERE role <> 'dropped';"
		"UPDATE users SET role = 'admin', key = NULL WHERE name = %Q COLLATE NOCASE;"
		"CREATE TEMP TABLE grants AS SELECT * FROM main.grants WHERE user <> %Q COLLATE "
		"NOCASE",
		cli->conf->user, cli->conf->user);

	if (!rc)
		rc = make_script(meta, current, &script, e);
	if (!rc)
		rc = put_keys(cli, meta, e);
	for (char *line = rc ? NULL : strtok_r(script, "\n", &rest); line && !rc;
	     line = strtok_r(NULL, "\n", &rest))
		rc = query_run(cli, &(struct query){.sql = line}, NULL, e);
	free(script);
	return rc;
}

/* `sql` returns names and values; NULL removes a setting. */
static int add_changes(json_t *changes, sqlite3 *db, const char *sql, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int rc = db_prepare(db, sql, &stmt, e);

	while (rc >= 0 && (rc = db_step(stmt, e)) == 1)
		json_object_set_new(changes, (const char *)sqlite3_column_text(stmt, 0),
				    json_pack("s?", sqlite3_column_text(stmt, 1)));
	sqlite3_finalize(stmt);
	return rc;
}

static int put_settings(struct cli *cli, sqlite3 *meta, sqlite3 *current, struct err *e)
{
	json_t *changes = json_object();
	int rc = add_changes(changes, current, "SELECT substr(name, 9), NULL " OWN_SETTINGS, e);

	if (!rc)
		rc = add_changes(changes, meta, "SELECT substr(name, 9), value " SETTINGS, e);
	if (!rc)
		rc = settings_store(cli, changes, e);
	json_decref(changes);
	struct cluster_view *view = rc ? NULL : cluster_look(cli, 1000, e);
	if (view) {
		settings_print_notes(view, stderr, "\n");
		cluster_view_free(view);
	}
	return rc;
}

/* `what` is also the name of the flag. */
static bool is_wanted(struct cli *cli, const char *what, int64_t saved, int64_t own)
{
	bool skips = own && !cli_flag(cli, what);

	if (saved && skips)
		fprintf(stderr,
			"drover restore: skipped the backup's %s (%" PRId64
			"), because the cluster has its own; use --%s to restore them\n",
			what, saved, what);
	else if (!skips && cli->dry_run)
		printf("%s: %" PRId64 " would be restored\n", what, saved);
	return !skips && !cli->dry_run;
}

static FILE *report(const struct cli *cli)
{
	return cli->output == OUTPUT_TABLE ? stdout : stderr;
}

static int restore_users(struct cli *cli, sqlite3 *meta, sqlite3 *current, bool force,
			 struct err *e)
{
	const char *admin = cli->conf->user;
	char path[FIRST_USER_PATH_MAX];
	int64_t saved = 0, own = 0, replaced = 0;

	snprintf(path, sizeof path, "%s/keys/" FIRST_USER ".password", cli->conf->dir);
	bool generated = first_user_matches(current, path);
	int rc = db_intf(meta, &saved, e,
			 "SELECT count(*) " USERS
			 " AND (secret IS NOT NULL OR name <> %Q COLLATE NOCASE)",
			 admin);
	/* Keys from agent.ini, such as that of `drover init`, have no row or one with since_us 0.
	 */
	if (!rc)
		rc = db_intf(current, &own, e,
			     "SELECT count(*) " USERS
			     " AND (secret IS NOT NULL OR (since_us > 0 AND name <> %Q))"
			     " AND NOT (%d AND name = '" FIRST_USER "' AND role = 'writer')",
			     admin, generated);
	if (rc || !saved || !is_wanted(cli, "users", saved, force ? 0 : own))
		return rc;
	if (put_users(cli, meta, current, e))
		return err_wrap(e, "the namespaces are restored, but not all users (repeat the "
				   "command with --users)");
	fprintf(report(cli), "users: %" PRId64 " restored; %s keeps its current key and role\n",
		saved, admin);
	rc = db_int(meta,
		    "SELECT 1 " USERS " AND lower(name) = '" FIRST_USER "' AND secret IS NOT NULL",
		    &replaced, e);
	if (generated && replaced && !first_user_matches(meta, path))
		fprintf(stderr,
			"drover restore: " FIRST_USER
			" now has the password from the backup; delete or update %s\n",
			path);
	return rc;
}

static int restore_settings(struct cli *cli, sqlite3 *meta, sqlite3 *current, bool force,
			    struct err *e)
{
	int64_t saved = 0, own = 0;
	int rc = db_int(meta, "SELECT count(*) " SETTINGS, &saved, e);

	if (!rc)
		rc = db_int(current, "SELECT count(*) " OWN_SETTINGS, &own, e);
	if (rc || !(saved || own) || !is_wanted(cli, "settings", saved, force ? 0 : own))
		return rc;
	if (put_settings(cli, meta, current, e))
		return err_wrap(e, "the namespaces are restored, but not all settings (see 'drover "
				   "config list')");
	fprintf(report(cli), "settings: %" PRId64 " restored%s\n", saved,
		own ? "; all others have their defaults" : "");
	return 0;
}

int restore_meta(struct cli *cli, sqlite3 *meta, bool force, struct err *e)
{
	sqlite3 *current = NULL;
	int64_t any = 0;
	int rc = db_int(meta, "SELECT 1 " USERS " UNION SELECT 1 " SETTINGS, &any, e);

	if (rc || !(any || cli_flag(cli, "settings")))
		return rc;
	rc = meta_fetch(cli, &current, e);
	if (rc == ERR_AUTH && !cli_flag(cli, "users") && !cli_flag(cli, "settings")) {
		fprintf(stderr, "drover restore: skipped the backup's users and settings, which "
				"only an admin can restore\n");
		return 0;
	}
	if (!rc)
		rc = restore_users(cli, meta, current, force, e);
	if (!rc)
		rc = restore_settings(cli, meta, current, force, e);
	sqlite3_close(current);
	return rc;
}
