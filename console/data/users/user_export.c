/* Reads the users from a copy of group 0's tables, which admins may fetch like those of any
 * group. */
#include "console/data/users/user_export.h"

#include "common/proto/account.h"
#include "common/durable.h"
#include "common/proto/privileges.h"
#include "console/data/backup/meta.h"
#include "console/cli/cli.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SECRET_BYTES_MAX 1024

/* 'name' for the host %, which older versions read too; else 'name'@'host'. */
struct quoted {
	char text[ACCOUNT_MAX + 8];
};

static struct quoted quote(const unsigned char *stored)
{
	const char *account = (const char *)stored, *host = strchr(account, '@');
	struct quoted q;

	snprintf(q.text, sizeof q.text, "'%.*s%s%s'", (int)account_name(account).n, account,
		 host ? "'@'" : "", host ? host + 1 : "");
	return q;
}

/* Writes statements that also set the password and role of users who exist already. */
static int put_users(sqlite3 *db, FILE *f, unsigned *ret_users, struct err *e)
{
	char hash[sodium_base64_ENCODED_LEN(SECRET_BYTES_MAX, sodium_base64_VARIANT_ORIGINAL)];
	sqlite3_stmt *stmt = NULL;
	int rc = db_prepare(db,
			    "SELECT name, role, secret FROM users WHERE role <> 'dropped' AND "
			    "secret IS NOT NULL ORDER BY name",
			    &stmt, e),
	    more;

	while (!rc && (more = db_step(stmt, e)) != 0) {
		if (more < 0 || sqlite3_column_bytes(stmt, 2) > SECRET_BYTES_MAX) {
			rc = more < 0 ? more : err_set(e, ERR_CORRUPT, "cannot decode the users");
			break;
		}
		struct quoted name = quote(sqlite3_column_text(stmt, 0));
		const char *role = (const char *)sqlite3_column_text(stmt, 1);
		sodium_bin2base64(hash, sizeof hash, sqlite3_column_blob(stmt, 2),
				  (size_t)sqlite3_column_bytes(stmt, 2),
				  sodium_base64_VARIANT_ORIGINAL);
		fprintf(f, "CREATE USER IF NOT EXISTS %s PASSWORD HASH '%s' ROLE %s;\n", name.text,
			hash, role);
		fprintf(f, "ALTER USER %s PASSWORD HASH '%s' ROLE %s;\n", name.text, hash, role);
		++*ret_users;
	}
	explicit_bzero(hash, sizeof hash);
	sqlite3_finalize(stmt);
	return rc;
}

static void put_privileges(FILE *f, const char *verb, uint32_t set, const char *on, const char *to)
{
	struct buf names;

	buf_init(&names, 1024);
	privileges_print(set, ", ", &names);
	if (set & PRIVILEGES_ALL)
		fprintf(f, "%s %s ON %s.* %s %s;\n", verb, buf_str(&names), on,
			verb[0] == 'G' ? "TO" : "FROM", to);
	buf_done(&names);
}

static void put_on_table(FILE *f, const char *verb, uint32_t set, const char *place, const char *to)
{
	struct buf grant;

	buf_init(&grant, 1024);
	privileges_print_grant(set, place, &grant);
	fprintf(f, "%s %s %s %s;\n", verb, buf_str(&grant), verb[0] == 'G' ? "TO" : "FROM", to);
	buf_done(&grant);
}

/* Privileges that came from a role are written as a GRANT of that role plus corrections, because no
 * list of privileges gives the same set. */
static void put_grant(FILE *f, uint32_t set, bool exists, const char *namespace, const char *to)
{
	bool everywhere = strcmp(namespace, "*") == 0;
	bool writer = (set & PRIVILEGE_CREATE && !(set & PRIVILEGE_CREATE_NAMESPACE)) ||
		      (set & PRIVILEGE_DROP && !(set & PRIVILEGE_DROP_NAMESPACE));
	uint32_t role = privileges_role(set)	    ? set
			: writer		    ? PRIVILEGES_WRITER
			: set & PRIVILEGE_AS_READER ? PRIVILEGES_READER
						    : 0;
	char on[SQL_NAMESPACE_MAX + 2];

	if (privileges_table_of(namespace)[0]) {
		put_on_table(f, "GRANT", set, namespace, to);
		return;
	}
	snprintf(on, sizeof on, everywhere ? "%s" : "\"%s\"", namespace);
	/* A grant remains after its namespace is dropped. A role can be granted on a missing
	 * namespace only if the user has a grant there, so grant SELECT first. */
	if (role && !exists)
		put_privileges(f, "GRANT", PRIVILEGE_SELECT, on, to);
	if (role)
		fprintf(f, "GRANT %s ON %s TO %s;\n", privileges_role(role), on, to);
	put_privileges(f, "REVOKE", role & ~set, on, to);
	put_privileges(f, "GRANT", set & ~role, on, to);
}

static int put_grants(sqlite3 *db, bool of_keys, FILE *f, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int rc = db_prepare(
		    db,
		    "SELECT g.role, g.namespace, g.user, g.namespace = '*' OR lower(g.namespace) "
		    "IN (SELECT lower(name) FROM namespaces) FROM grants g JOIN users u ON u.name "
		    "= g.user COLLATE NOCASE WHERE u.role <> 'dropped' AND (? OR u.secret IS NOT "
		    "NULL) ORDER BY 3, 2",
		    &stmt, e),
	    more;

	if (!rc)
		sqlite3_bind_int(stmt, 1, of_keys);

	while (!rc && (more = db_step(stmt, e)) != 0) {
		uint32_t set;
		if (more < 0)
			rc = more;
		else if (!privileges_load(slice_str((const char *)sqlite3_column_text(stmt, 0)),
					  &set))
			rc = err_set(e, ERR_CORRUPT, "cannot decode the grants");
		else
			put_grant(f, set, sqlite3_column_int(stmt, 3),
				  (const char *)sqlite3_column_text(stmt, 1),
				  quote(sqlite3_column_text(stmt, 2)).text);
	}
	sqlite3_finalize(stmt);
	return rc;
}

/* Revokes the current grants of the users in `db`. */
static int put_revokes(sqlite3 *db, sqlite3 *current, FILE *f, struct err *e)
{
	sqlite3_stmt *stmt = NULL;
	int rc = db_prepare(current,
			    "SELECT g.role, namespace, user FROM grants g JOIN users u ON u.name = "
			    "user WHERE u.role <> 'admin' OR namespace <> '*'",
			    &stmt, e);

	while (!rc && (rc = db_step(stmt, e)) == 1) {
		const char *on = (const char *)sqlite3_column_text(stmt, 1);
		const unsigned char *user = sqlite3_column_text(stmt, 2);
		int64_t found = 0;
		uint32_t set;
		rc = db_intf(db, &found, e, "SELECT 1 FROM users WHERE name = %Q COLLATE NOCASE",
			     user);
		if (found && privileges_table_of(on)[0])
			put_on_table(f, "REVOKE", PRIVILEGES_OF_TABLE, on, quote(user).text);
		else if (found && strcmp(on, "*") != 0)
			fprintf(f, "REVOKE ON \"%s\" FROM %s;\n", on, quote(user).text);
		else if (found && privileges_load(db_column(stmt, 0).s, &set))
			put_privileges(f, "REVOKE", set, on, quote(user).text);
	}
	sqlite3_finalize(stmt);
	return rc;
}

int user_export_all(sqlite3 *db, sqlite3 *current, FILE *f, struct err *e)
{
	unsigned users = 0;
	int rc = current ? put_revokes(db, current, f, e) : 0;

	if (!rc)
		rc = put_users(db, f, &users, e);
	return rc ? rc : put_grants(db, true, f, e);
}

static int write_script(sqlite3 *db, const char *path, unsigned *ret_users, struct err *e)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	FILE *f = fd < 0 || fchmod(fd, 0600) ? NULL : fdopen(fd, "w");

	if (!f) {
		int rc = err_sys(e, ERR_IO, errno, "%s", path);
		if (fd >= 0)
			close(fd);
		return rc;
	}
	fprintf(f, "-- Users and password hashes from drover user export: keep this file secret.\n"
		   "-- Run it with drover sql -f.\n");
	int rc = put_users(db, f, ret_users, e);
	if (!rc)
		rc = put_grants(db, false, f, e);
	return durable_close(f, rc, path, e);
}

int user_export(struct cli *cli, const char *path, unsigned *ret_users, struct err *e)
{
	sqlite3 *db = NULL;
	struct stat st;

	if (stat(path, &st) == 0 && !S_ISREG(st.st_mode))
		return err_set(e, ERR_REFUSED, "%s exists and is not a regular file", path);
	if (stat(path, &st) == 0 &&
	    !cli_confirm(cli, "%s already exists and would be replaced.", path))
		return err_set(e, ERR_REFUSED, "nothing was written");
	if (cli_connect(cli)) {
		*e = cli->err;
		return e->code;
	}
	int rc = meta_fetch(cli, &db, e);
	if (!rc)
		rc = write_script(db, path, ret_users, e);
	sqlite3_close(db);
	return rc;
}
