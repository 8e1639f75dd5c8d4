#include "console/data/migrate/accounts_list.h"

#include "common/array.h"
#include "common/proto/account.h"
#include "console/data/backup/meta.h"

#define LISTED_MAX 50000

enum { USER, HOST, PLUGIN, HASH, LOCKED, EXPIRED, NEEDS_TLS, NEEDS_MORE, HAS_LIMITS, IS_ROLE };

#define LIMITS "max_questions OR max_updates OR max_connections OR max_user_connections OR days"
#define NOT_THE_SERVERS                                                                         \
	" WHERE user NOT IN ('mysql.sys', 'mysql.session', 'mysql.infoschema', 'mariadb.sys', " \
	"'debian-sys-maint', 'rdsadmin') AND (user, host) <> ('mysql', 'localhost') ORDER BY 1, 2"

static const char *const queries[] = {
	[FLAVOR_MYSQL] =
		"SELECT user, host, plugin, authentication_string, account_locked = 'Y', "
		"password_expired = 'Y' OR "
		"(days AND password_last_changed < NOW() - INTERVAL days DAY), "
		"ssl_type <> '', ssl_type NOT IN ('', 'ANY') OR "
		"user_attributes->'$.multi_factor_authentication' IS NOT NULL, " LIMITS
		" OR user_attributes->'$.Password_locking' IS NOT NULL, "
		"account_locked = 'Y' AND password_expired = 'Y' AND authentication_string = '' "
		"FROM (SELECT *, IFNULL(password_lifetime, @@default_password_lifetime) days "
		"FROM mysql.user) u" NOT_THE_SERVERS,
	[FLAVOR_MARIADB] =
		"SELECT user, host, plugin, authentication_string, "
		"JSON_CONTAINS(priv, 'true', '$.account_locked') OR max_user_connections < 0, "
		"since = 0 OR (days AND since < UNIX_TIMESTAMP() - days * 86400), "
		"LENGTH(ssl_type) > 0, BINARY ssl_type NOT IN ('', 'ANY'), " LIMITS
		", BINARY is_role = 'Y' FROM mysql.user JOIN (SELECT *, "
		"JSON_VALUE(priv, '$.password_last_changed') since, "
		"IFNULL(NULLIF(JSON_VALUE(priv, '$.password_lifetime'), -1), "
		"@@default_password_lifetime) + 0 days "
		"FROM mysql.global_priv) g USING (user, host)" NOT_THE_SERVERS,
	/* In group 0's tables; agent/members/users.h has the format of a secret. */
	[FLAVOR_DROVER] = "SELECT name, CASE substr(secret, 1, 1) "
			  "WHEN x'01' THEN '*' || hex(substr(secret, 2, 20)) "
			  "WHEN x'02' THEN substr(secret, 54, 128) ELSE '' END "
			  "FROM users WHERE role <> 'dropped' ORDER BY 1",
};

static int add(struct listed_accounts *list, const struct listed_account *a, struct err *e)
{
	if (list->n == LISTED_MAX || !ARRAY_GROW(list->all, list->n))
		return err_set(e, ERR_LIMIT, "there are too many accounts; leave out --users");
	list->all[list->n++] = *a;
	return 0;
}

static int list_cluster(struct cli *cli, struct listed_accounts *list, struct err *e)
{
	sqlite3_stmt *row = NULL;
	sqlite3 *db = NULL;
	int rc = meta_fetch(cli, &db, e);

	if (rc == 0)
		rc = db_prepare(db, queries[FLAVOR_DROVER], &row, e);
	while (rc == 0 && (rc = db_step(row, e)) == 1) {
		struct listed_account a = {0};
		char account[ACCOUNT_MAX];
		slice_copy(db_column(row, 0).s, account, sizeof account);
		slice_copy(account_name(account), a.user, sizeof a.user);
		strcpy(a.host, account_host(account));
		slice_copy(db_column(row, 1).s, a.hash, sizeof a.hash);
		if (a.hash[0])
			strcpy(a.plugin, a.hash[0] == '*' ? ACCOUNTS_NATIVE : ACCOUNTS_SHA2);
		rc = add(list, &a, e);
	}
	sqlite3_finalize(row);
	sqlite3_close(db);
	return rc;
}

int accounts_list(struct remote *r, struct listed_accounts *ret_accounts, struct err *e)
{
	struct remote_rows rows;

	*ret_accounts = (struct listed_accounts){0};
	if (r->side->flavor == FLAVOR_DROVER)
		return list_cluster(r->side->cli, ret_accounts, e);
	int rc = remote_query(r, &rows, e, queries[r->side->flavor]);

	for (size_t i = 0; i < rows.n && rc == 0; i++) {
		struct listed_account a = {.locked = remote_number(&rows, i, LOCKED),
					   .expired = remote_number(&rows, i, EXPIRED),
					   .needs_tls = remote_number(&rows, i, NEEDS_TLS),
					   .needs_more = remote_number(&rows, i, NEEDS_MORE),
					   .has_limits = remote_number(&rows, i, HAS_LIMITS),
					   .is_role = remote_number(&rows, i, IS_ROLE)};
		const char *plugin = remote_text(&rows, i, PLUGIN);
		snprintf(a.user, sizeof a.user, "%s", remote_text(&rows, i, USER));
		snprintf(a.host, sizeof a.host, "%s", remote_text(&rows, i, HOST));
		snprintf(a.plugin, sizeof a.plugin, "%s", plugin[0] ? plugin : ACCOUNTS_NATIVE);
		snprintf(a.hash, sizeof a.hash, "%s", remote_text(&rows, i, HASH));
		rc = add(ret_accounts, &a, e);
	}
	remote_rows_done(&rows);
	return rc;
}

int accounts_list_definers(const struct migration *m, struct remote *source,
			   struct remote_rows *ret_definers, struct err *e)
{
	struct buf names;

	buf_init(&names, REMOTE_SQL_BYTES_MAX);
	for (size_t i = 0; i < m->databases_n; i++)
		remote_format(&names, i ? ", %Q" : "%Q", m->databases[i]);
	const char *in = buf_str(&names);
	int rc = remote_query(
		source, ret_definers, e,
		"SELECT %s FROM ("
		"SELECT definer FROM information_schema.views "
		"WHERE table_schema IN (%s) AND security_type = 'DEFINER' UNION "
		"SELECT definer FROM information_schema.routines "
		"WHERE routine_schema IN (%s) AND security_type = 'DEFINER' UNION "
		"SELECT definer FROM information_schema.triggers WHERE trigger_schema IN (%s) "
		"UNION "
		"SELECT definer FROM information_schema.events WHERE event_schema IN (%s)) d "
		"WHERE definer <> '' ORDER BY 1, 2",
		ACCOUNTS_SPLIT("definer"), in, in, in, in);
	buf_done(&names);
	return rc;
}
