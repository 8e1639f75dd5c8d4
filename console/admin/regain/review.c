#include "console/admin/regain/review.h"

#include "common/config/ini_edit.h"
#include "common/durable.h"
#include "console/admin/regain/admin_dir.h"
#include "console/cluster/control/ssh.h"
#include "console/cluster/keys.h"
#include "console/data/backup/meta.h"

#include <string.h>
#include <unistd.h>

#define BACKUP_KEY "keys/backup.key"
#define SELECT_BACKUP_KEY                                                                       \
	"SELECT json_extract(substr(value, instr(value, '{')), '$.key') || char(10) AS k FROM " \
	"secrets WHERE name = 'backup' AND k NOTNULL"
#define SELECT_USERS                                                                       \
	"SELECT name, role, iif(secret NOTNULL, 'yes', 'no'), lower(hex(key)) FROM users " \
	"WHERE role <> 'dropped' ORDER BY role <> 'admin', name"

static const char ssh_keys_script[] = {
#embed "console/admin/regain/ssh_keys.sh" suffix(, )
	0};

static int save_backup_key(const struct cluster_conf *c, struct slice key, bool lost, struct err *e)
{
	const struct admin_path path = admin_dir_path(c, 0, BACKUP_KEY);
	const struct admin_path copy = admin_dir_path(c, 0, KEYS_LOST_BACKUP_KEY);
	int rc = lost ? durable_save(copy.text, key, 0600, false, e) : 0;

	if (rc == 0)
		rc = durable_save(path.text, key, 0600, false, e);
	if (rc == 0)
		printf("The backup key is in %s.\n", path.text);
	return rc;
}

static int recover_backup_key(const struct cluster_conf *c, sqlite3 *db, bool lost, struct err *e)
{
	sqlite3_stmt *row = NULL;

	if (admin_dir_has(c, 0, BACKUP_KEY))
		return 0;
	int rc = db_prepare(db, SELECT_BACKUP_KEY, &row, e);
	if (rc == 0)
		rc = db_step(row, e);
	if (rc == 0)
		printf("The cluster holds no backup key.\n");
	else if (rc > 0)
		rc = save_backup_key(c, db_column(row, 0).s, lost, e);
	sqlite3_finalize(row);
	return rc;
}

static int write_cluster_file(const struct cluster_conf *c, const char *name, struct err *e)
{
	char path[KEYS_PATH_MAX];
	struct keys_owner o = {0};

	if (!conf_user_is_valid(name) || strcasecmp(name, c->user) == 0)
		return 0;
	snprintf(o.name, sizeof o.name, "%s", name);
	snprintf(o.key, sizeof o.key, "%s/keys/%s.key", c->dir, o.name);
	snprintf(o.cert, sizeof o.cert, "%s/keys/%s.crt", c->dir, o.name);
	snprintf(path, sizeof path, "%s/%s.ini", c->dir, o.name);
	return access(path, F_OK) ? keys_write_ini(c, &o, path, sizeof path, e) : 0;
}

static int list_users(const struct cli *cli, sqlite3 *db, struct err *e)
{
	static const struct column columns[] = {{"name", "USER", ALIGN_LEFT},
						{"role", "ROLE", ALIGN_LEFT},
						{"password", "PASSWORD", ALIGN_LEFT},
						{"key", "KEY", ALIGN_LEFT}};
	struct output_table *t = table_new(columns, 4);
	sqlite3_stmt *row = NULL;
	int rc = t ? db_prepare(db, SELECT_USERS, &row, e)
		   : err_set(e, ERR_NOMEM, "no memory for the users");

	while (rc == 0 && (rc = db_step(row, e)) > 0) {
		const char *cells[4];
		for (int i = 0; i < 4; i++) {
			const char *text = (const char *)sqlite3_column_text(row, i);
			table_cell(t, TINT_PLAIN, "%s", cells[i] = text ? text : "");
		}
		rc = cells[3][0] && strcmp(cells[1], "proxy")
			     ? write_cluster_file(cli->conf, cells[0], e)
			     : 0;
	}
	if (rc == 0) {
		printf("\nReview these users, and their grants in 'drover user list':\n");
		table_print(t, stdout, OUTPUT_TABLE, cli->color, "\n");
	}
	table_free(t);
	sqlite3_finalize(row);
	return rc;
}

int review_cluster(struct cli *cli, bool first, struct err *e)
{
	sqlite3 *db = NULL;
	int rc = meta_fetch(cli, &db, e);

	if (rc == 0)
		rc = recover_backup_key(cli->conf, db, first, e);
	if (rc == 0)
		rc = list_users(cli, db, e);
	sqlite3_close(db);
	return rc;
}

int review_ssh_keys(const struct host_survey *s, struct err *e)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < s->n; i++) {
		const struct conf_node *at = &s->all[i]->at;
		struct buf said;
		if (i > 0 && strcmp(at->ssh, s->all[i - 1]->at.ssh) == 0)
			continue;
		buf_init(&said, INI_EDIT_BYTES_MAX);
		rc = ssh_run_as_login(at, ssh_keys_script, &said, e);
		/* A key's comment could otherwise hide it with an escape sequence. */
		for (size_t k = 0; k < said.len; k++) {
			if (said.data[k] != '\n' && (said.data[k] < ' ' || said.data[k] > '~'))
				said.data[k] = '?';
		}
		if (rc == 0)
			printf("\nReview the ssh keys of %s:\n%s", at->ssh,
			       said.len ? buf_str(&said) : "(none found)\n");
		buf_done(&said);
	}
	return rc;
}
