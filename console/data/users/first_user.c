#include "console/data/users/first_user.h"

#include "common/durable.h"
#include "console/cluster/cluster.h"
#include "console/data/backup/meta.h"
#include "console/data/sql/query.h"

#include <sodium.h>
#include <string.h>
#include <unistd.h>

#define RANDOM_BYTES 16
#define PASSWORD_LENGTH (2 * RANDOM_BYTES)

/* Keeps the password of an earlier attempt, whose statement may still take effect. */
static int create(struct cli *cli, const char *pending, struct err *e)
{
	char password[PASSWORD_LENGTH + 1];
	uint8_t bytes[RANDOM_BYTES];
	FILE *f = fopen(pending, "re");
	int rc = 0;

	if (!f || fread(password, 1, sizeof password, f) != sizeof password) {
		randombytes_buf(bytes, sizeof bytes);
		sodium_bin2hex(password, sizeof password, bytes, sizeof bytes);
		password[PASSWORD_LENGTH] = '\n';
		rc = durable_save(pending, slice_of(password, sizeof password), 0600, true, e);
	}
	if (f)
		fclose(f);
	struct value v = value_text(slice_of(password, PASSWORD_LENGTH));
	const struct query q = {.sql = "CREATE USER '" FIRST_USER "' PASSWORD ? ROLE writer",
				.params = &v,
				.params_n = 1};
	if (rc == 0)
		rc = query_run(cli, &q, NULL, e);
	sodium_memzero(password, sizeof password);
	sodium_memzero(bytes, sizeof bytes);
	return rc;
}

bool first_user_matches(sqlite3 *meta, const char *path)
{
	uint8_t once[crypto_hash_sha256_BYTES], twice[sizeof once];
	char password[300] = "", hex[2 * sizeof twice + 1];
	int64_t found = 0;
	FILE *f = fopen(path, "re");

	if (!f)
		return false;
	size_t n = fgets(password, sizeof password, f) ? strcspn(password, "\n") : 0;
	fclose(f);
	/* One of the hashes in `secret` (agent/members/users.h). */
	crypto_hash_sha256(once, (const uint8_t *)password, n);
	crypto_hash_sha256(twice, once, sizeof once);
	sodium_memzero(password, sizeof password);
	db_intf(meta, &found, NULL,
		"SELECT 1 FROM users WHERE role <> 'dropped' AND name = '" FIRST_USER
		"' AND instr(secret, x'%s')",
		sodium_bin2hex(hex, sizeof hex, twice, sizeof twice));
	return found;
}

/* A restore or ALTER USER may have changed the password since it was saved. */
static bool is_current(struct cli *cli, const char *path)
{
	sqlite3 *meta;
	struct err e = {0};

	if (access(path, R_OK) != 0)
		return false;
	if (meta_fetch(cli, &meta, &e)) {
		fprintf(stderr, "cannot check whether %s is the current password: %s\n", path,
			e.text);
		return false;
	}
	bool matches = first_user_matches(meta, path);
	sqlite3_close(meta);
	if (!matches)
		fprintf(stderr,
			"%s is not the current password of " FIRST_USER "; update or delete it\n",
			path);
	return matches;
}

int first_user_ensure(struct cli *cli, char ret_path[FIRST_USER_PATH_MAX], struct err *e)
{
	const struct query q = {
		.sql = "SELECT name FROM system.users WHERE has_password OR name = '" FIRST_USER
		       "'"};
	char path[FIRST_USER_PATH_MAX], pending[FIRST_USER_PATH_MAX + 8];
	json_t *users = NULL;
	bool exists = false;
	int rc = query_run(cli, &q, &users, e);

	snprintf(path, sizeof path, "%s/keys/" FIRST_USER ".password", cli->conf->dir);
	snprintf(pending, sizeof pending, "%s.pending", path);
	for (size_t i = 0; i < json_array_size(users); i++)
		exists |=
			strcmp(json_field_text(json_array_get(users, i), "name"), FIRST_USER) == 0;
	if (rc == 0 && json_array_size(users) == 0 && access(path, F_OK) != 0) {
		rc = create(cli, pending, e);
		exists = true;
	}
	json_decref(users);
	if (rc == 0 && exists && access(pending, F_OK) == 0) {
		rc = durable_rename(pending, path, e);
		if (rc == 0)
			fprintf(stderr, "created the user " FIRST_USER "; its password is in %s\n",
				path);
	}
	if (rc)
		err_wrap(e, "the cluster is running, but the user " FIRST_USER " was not set up");
	else
		strcpy(ret_path, exists && is_current(cli, path) ? path : "");
	return rc;
}
