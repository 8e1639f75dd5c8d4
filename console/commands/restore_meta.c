#include "console/commands/restore_meta.h"

#include "console/cli/cli.h"
#include "console/cluster/keys.h"
#include "console/commands/user_export.h"
#include "console/sql/query.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define USERS "FROM users WHERE role <> 'dropped'"
#define SETTINGS "FROM secrets WHERE " META_IS_SETTING

/* Makes the statements for passwords and grants, one per line. The caller frees *ret_script, also
 * after a failure. */
static int make_script(sqlite3 *meta, char **ret_script, struct err *e)
{
	size_t size;
	FILE *f = open_memstream(ret_script, &size);

	if (!f)
		return err_set(e, ERR_NOMEM, "out of memory");
	int rc = user_export_all(meta, f, e);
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
			 : make_script(meta, &script, e);
	free(script);
	return rc;
}

static int put_keys(struct cli *cli, sqlite3 *meta, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int rc = db_prepare(meta, "SELECT name, role, key " USERS " AND key IS NOT NULL", &stmt, e);

	while (!rc && (rc = db_step(stmt, e)) == 1) {
		const char *name = (const char *)sqlite3_column_text(stmt, 0);
		/* The role `none` is set later, by a statement. */
		enum link_role role = LINK_ROLE_READER;
		keys_role_parse((const char *)sqlite3_column_text(stmt, 1), &role);
		rc = keys_set_user(cli, name, role, sqlite3_column_blob(stmt, 2), e);
		if (rc)
			err_wrap(e, "user %s", name);
	}
	sqlite3_finalize(stmt);
	return rc;
}

static int put_users(struct cli *cli, sqlite3 *meta, struct err *e)
{
	char *script = NULL, *rest = NULL;
	/* The temporary tables hide the backup's. */
	int rc = db_execf(
		meta, e,
		"CREATE TEMP TABLE users AS SELECT * FROM main.users WHERE role <> 'dropped';"
		"UPDATE users SET role = 'admin', key = NULL WHERE name = %Q COLLATE NOCASE;"
		"CREATE TEMP TABLE grants AS SELECT * FROM main.grants WHERE user <> %Q COLLATE "
		"NOCASE"
		" AND (namespace = '*' OR lower(namespace) IN (SELECT lower(name) FROM "
		"namespaces))",
		cli->conf->user, cli->conf->user);

	if (!rc)
		rc = make_script(meta, &script, e);
	if (!rc)
		rc = put_keys(cli, meta, e);
	for (char *line = rc ? NULL : strtok_r(script, "\n", &rest); line && !rc;
	     line = strtok_r(NULL, "\n", &rest))
		rc = query_run(cli, &(struct query){.sql = line}, NULL, e);
	free(script);
	return rc;
}

static int put_settings(struct cli *cli, sqlite3 *meta, struct err *e)
{
	(void)cli, (void)meta;
	return err_set(e, ERR_UNSUPPORTED, "this version has no cluster settings");
}

/* Users or settings. */
struct part {
	const char *name; /* also of its flag */
	int (*put)(struct cli *cli, sqlite3 *meta, struct err *e);
	int64_t saved, own;
};

/* Keys from agent.ini, such as that of `drover init`, have no row or one with since_us 0. */
static int count_own(struct cli *cli, struct part *users, struct part *settings, struct err *e)
{
	sqlite3 *now = NULL;
	int rc = meta_fetch(cli, &now, e);

	if (!rc)
		rc = db_intf(now, &users->own, e,
			     "SELECT count(*) " USERS
			     " AND (secret IS NOT NULL OR (since_us > 0 AND name <> %Q))",
			     cli->conf->user);
	if (!rc)
		rc = db_int(now, "SELECT count(*) " SETTINGS, &settings->own, e);
	sqlite3_close(now);
	return rc;
}

static int restore_part(struct cli *cli, sqlite3 *meta, const struct part *p, struct err *e)
{
	if (!p->saved)
		return 0;
	if (p->own && !cli_flag(cli, p->name)) {
		fprintf(stderr,
			"drover restore: skipped the backup's %s (%" PRId64
			"), because the cluster has its own; use --%s to restore them\n",
			p->name, p->saved, p->name);
		return 0;
	}
	if (!cli->dry_run && p->put(cli, meta, e))
		return err_wrap(e,
				"the namespaces are restored, but not all %s (repeat the command "
				"with --%s)",
				p->name, p->name);
	FILE *f = cli->output == OUTPUT_JSON || cli->output == OUTPUT_TSV ? stderr : stdout;
	fprintf(f, "%s: %" PRId64 " %srestored", p->name, p->saved,
		cli->dry_run ? "would be " : "");
	if (p->put == put_users)
		fprintf(f, "; %s keeps its current key and role", cli->conf->user);
	fputc('\n', f);
	return 0;
}

int restore_meta(struct cli *cli, sqlite3 *meta, bool force, struct err *e)
{
	struct part users = {.name = "users", .put = put_users};
	struct part settings = {.name = "settings", .put = put_settings};
	int rc = db_intf(meta, &users.saved, e,
			 "SELECT count(*) " USERS
			 " AND (secret IS NOT NULL OR name <> %Q COLLATE NOCASE)",
			 cli->conf->user);

	if (!rc)
		rc = db_int(meta, "SELECT count(*) " SETTINGS, &settings.saved, e);
	if (!rc && !force && (users.saved || settings.saved))
		rc = count_own(cli, &users, &settings, e);
	if (rc == ERR_AUTH && !cli_flag(cli, "users") && !cli_flag(cli, "settings")) {
		fprintf(stderr, "drover restore: skipped the backup's users and settings, which "
				"only an admin can restore\n");
		return 0;
	}
	if (!rc)
		rc = restore_part(cli, meta, &users, e);
	return rc ? rc : restore_part(cli, meta, &settings, e);
}
