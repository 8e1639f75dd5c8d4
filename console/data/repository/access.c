#include "console/data/repository/access.h"

#include "common/durable.h"
#include "common/encoding.h"
#include "common/file.h"
#include "common/json.h"
#include "console/cli/cli.h"
#include "console/cluster/keys.h"
#include "console/data/repository/own.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#define KEY_BYTES 32
#define FILE_BYTES_MAX (512u << 10)
#define BLANKS " \t\r\n"

static const struct {
	const char *variable, *field;
} credentials[] = {{"AWS_ACCESS_KEY_ID", "access_key"},
		   {"AWS_SECRET_ACCESS_KEY", "secret_key"},
		   {"AWS_SESSION_TOKEN", "session_token"}};
#define CREDENTIALS_N (sizeof credentials / sizeof credentials[0])

bool access_is_repository(const char *word)
{
	return strstr(word, "://") || file_exists_in(word, "repository") ||
	       file_exists_in(word, "state-copy");
}

static const char *variable(const char *name)
{
	const char *value = getenv(name);

	return value && value[0] ? value : NULL;
}

/* The caller frees *ret_text, which is UTF-8 without a byte order mark. */
static int read_text(const char *path, char **ret_text, struct err *e)
{
	struct buf b;

	buf_init(&b, FILE_BYTES_MAX);
	int sys = file_read(path, &b);
	int rc = sys ? err_sys(e, sys == ENOENT ? ERR_NOT_FOUND : ERR_IO, sys, "cannot read %s",
			       path)
		     : 0;
	if (!rc && !buf_ok(&b))
		rc = err_set(e, ERR_INVALID, "%s is larger than 512 KiB", path);
	if (!rc)
		rc = encoding_to_utf8(&b, NULL, path, e);
	if (!rc && !(*ret_text = strdup(buf_str(&b))))
		rc = err_set(e, ERR_NOMEM, "no memory to read %s", path);
	buf_done(&b);
	return rc;
}

static int create_key(struct access *a, struct err *e)
{
	uint8_t key[KEY_BYTES];
	char line[2 * KEY_BYTES + 1];

	randombytes_buf(key, sizeof key);
	sodium_bin2hex(line, sizeof line, key, sizeof key);
	line[2 * KEY_BYTES] = '\n';
	int rc = durable_save(a->key_path, slice_of(line, sizeof line), 0600, false, e);
	a->key_is_new = !rc;
	return rc;
}

static int read_key(struct cli *cli, bool creates, struct access *a, struct err *e)
{
	char *text = NULL, hex[2 * KEY_BYTES + 1];
	uint8_t key[KEY_BYTES];
	struct stat st;
	size_t n = 0;

	if (cli_given(cli, "key-file"))
		snprintf(a->key_path, sizeof a->key_path, "%s", cli_text(cli, "key-file"));
	else if (cli->conf || cli_load(cli, e) == 0)
		snprintf(a->key_path, sizeof a->key_path, "%s/keys/backup.key", cli->conf->dir);
	int rc = creates && lstat(a->key_path, &st) < 0 && errno == ENOENT ? create_key(a, e) : 0;
	if (!rc)
		rc = read_text(a->key_path, &text, e);
	if (rc == ERR_NOT_FOUND && !cli_given(cli, "key-file"))
		return err_set(e, ERR_INVALID,
			       "the repository's key is needed: give --key-file with the file that "
			       "'drover backup enable' created");
	if (rc)
		return rc;
	if (sodium_hex2bin(key, sizeof key, text, strlen(text), BLANKS, &n, NULL) ||
	    n != sizeof key)
		rc = err_set(e, ERR_INVALID,
			     "%s is not a backup key, which consists of 64 hexadecimal digits",
			     a->key_path);
	else
		json_object_set_new(a->target, "key",
				    json_string(sodium_bin2hex(hex, sizeof hex, key, sizeof key)));
	free(text);
	return rc;
}

bool access_key_is_lost(const struct cluster_conf *conf, const struct access *a)
{
	char path[PATH_MAX], *lost = NULL;
	struct err ignored;

	snprintf(path, sizeof path, "%s/" KEYS_LOST_BACKUP_KEY, conf->dir);
	bool same = read_text(path, &lost, &ignored) == 0 &&
		    strncasecmp(lost, json_field_text(a->target, "key"), 2 * KEY_BYTES) == 0;
	free(lost);
	return same;
}

/* "name = value", also as a shell writes it: export NAME="value". */
static void take_assignment(json_t *target, char *line)
{
	char *rest, *name = strtok_r(line, "=" BLANKS, &rest);

	if (name && strcmp(name, "export") == 0)
		name = strtok_r(NULL, "=" BLANKS, &rest);
	for (size_t i = 0; name && i < CREDENTIALS_N; i++) {
		if (strcasecmp(name, credentials[i].variable) != 0)
			continue;
		char *value = rest + strspn(rest, "=" BLANKS);
		const char quote[] = {*value == '"' || *value == '\'' ? *value++ : 0, 0};
		json_object_set_new(target, credentials[i].field,
				    json_stringn(value, strcspn(value, quote[0] ? quote : BLANKS)));
	}
}

static int read_credentials_file(const char *path, json_t *target, struct err *e)
{
	const char *profile = variable("AWS_PROFILE") ? variable("AWS_PROFILE") : "default";
	char *text = NULL, *rest, section[128];
	bool chosen = true;
	int rc = read_text(path, &text, e);

	if (rc)
		return rc;
	for (char *line = strtok_r(text, "\r\n", &rest); line;
	     line = strtok_r(NULL, "\r\n", &rest)) {
		if (sscanf(line, " [ %127[^] ]", section) == 1)
			chosen = strcmp(section, profile) == 0;
		else if (chosen)
			take_assignment(target, line);
	}
	free(text);
	if (!json_object_get(target, "access_key") || !json_object_get(target, "secret_key"))
		return err_set(e, ERR_INVALID,
			       "%s lacks aws_access_key_id or aws_secret_access_key in [%s]; "
			       "AWS_PROFILE selects another section",
			       path, profile);
	return 0;
}

static int read_credentials(const char *given, json_t *target, struct err *e)
{
	char path[PATH_MAX];

	if (given)
		return read_credentials_file(given, target, e);
	if (variable(credentials[0].variable)) {
		for (size_t i = 0; i < CREDENTIALS_N; i++)
			json_object_set_new(target, credentials[i].field,
					    json_string(variable(credentials[i].variable)));
		return 0;
	}
	snprintf(path, sizeof path, "%s/.aws/credentials",
		 variable("HOME") ? variable("HOME") : "");
	int rc = read_credentials_file(path, target, e);
	return rc == ERR_NOT_FOUND ? err_set(e, ERR_INVALID,
					     "no S3 credentials: set AWS_ACCESS_KEY_ID and "
					     "AWS_SECRET_ACCESS_KEY, or give --credentials FILE")
				   : rc;
}

static int read_authorities(json_t *target, struct err *e)
{
	const char *path = variable("AWS_CA_BUNDLE");
	char *text = NULL;
	int rc = path ? read_text(path, &text, e) : 0;

	if (text && json_object_set_new(target, "ca", json_string(text)))
		rc = err_set(e, ERR_INVALID, "%s is not a PEM file", path);
	free(text);
	return rc ? err_wrap(e, "AWS_CA_BUNDLE") : 0;
}

/* Adds a URL parameter from the environment variable `first`, or else `second`, unless the URL has
 * it. The nodes do not see this process's environment. */
static void add_parameter(struct buf *url, const char *name, const char *first, const char *second)
{
	const char *value = variable(first) ? variable(first) : variable(second);
	const char *query = strchr(buf_str(url), '?');

	if (value && !(query && strstr(query, name)))
		buf_printf(url, "%c%s%s", query ? '&' : '?', name, value);
}

static int set_url(json_t *target, const char *given, bool s3, struct err *e)
{
	char cwd[PATH_MAX];
	struct buf url;

	if (!given[0])
		return err_set(e, ERR_INVALID,
			       "the URL is empty; give a directory or s3://BUCKET/PREFIX");
	buf_init(&url, 2 * PATH_MAX);
	if (given[0] != '/' && given[strcspn(given, ":/")] != ':' && getcwd(cwd, sizeof cwd)) {
		/* Resolve "../" here: the nodes may lack access to the current directory. */
		for (char *slash; strncmp(given, "../", 3) == 0 && (slash = strrchr(cwd, '/'));
		     given += 3)
			*slash = 0;
		buf_printf(&url, "%s/", cwd);
	}
	buf_put_text(&url, given);
	if (s3) {
		add_parameter(&url, "endpoint=", "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL");
		add_parameter(&url, "region=", "AWS_REGION", "AWS_DEFAULT_REGION");
	}
	bool set = buf_ok(&url) && !json_object_set_new(target, "url", json_string(buf_str(&url)));
	buf_done(&url);
	return set ? 0 : err_set(e, ERR_INVALID, "the URL is too long, or is not UTF-8");
}

static bool is_s3(const char *url)
{
	return strncasecmp(url, "s3:", 3) == 0;
}

static int reject_credentials(struct err *e)
{
	return err_set(e, ERR_INVALID, "--credentials is only for a URL that begins with s3://");
}

int access_read(struct cli *cli, const char *url, bool creates, struct access *a, struct err *e)
{
	bool s3 = is_s3(url);

	*a = (struct access){.target = json_object()};
	int rc = set_url(a->target, url, s3, e);
	if (!rc && !s3 && cli_given(cli, "credentials"))
		rc = reject_credentials(e);
	if (!rc && s3)
		rc = read_credentials(cli_text(cli, "credentials"), a->target, e);
	if (!rc && s3)
		rc = read_authorities(a->target, e);
	return rc ? rc : read_key(cli, creates, a, e);
}

/* Flags override the cluster's secrets. */
static int use_own(struct cli *cli, json_t *take_own, struct access *a, struct err *e)
{
	const char *url = json_field_text(take_own, "url");
	int rc = 0;

	json_decref(a->target);
	if (!json_object_get(take_own, "key")) {
		rc = access_read(cli, url, false, a, e);
		json_decref(take_own);
		return rc;
	}
	*a = (struct access){.target = take_own};
	if (cli_given(cli, "credentials")) {
		for (size_t i = 0; i < CREDENTIALS_N; i++)
			json_object_del(a->target, credentials[i].field);
		rc = is_s3(url) ? read_credentials(cli_text(cli, "credentials"), a->target, e)
				: reject_credentials(e);
	}
	return rc || !cli_given(cli, "key-file") ? rc : read_key(cli, false, a, e);
}

/* Messages show a URL without its parameters, so that form counts too. */
static bool names_own(const char *url, const json_t *own)
{
	const char *full = json_field_text(own, "url");

	return strcmp(url, full) == 0 ||
	       slice_eq(slice_str(url), slice_of(full, strcspn(full, "?")));
}

bool access_is_own(struct cli *cli, const char *url)
{
	json_t *given = json_object(), *own = NULL;
	struct err e;
	bool same = !set_url(given, url, is_s3(url), &e) &&
		    !own_repository_target(cli, false, &own, &e) &&
		    names_own(json_field_text(given, "url"), own);

	json_decref(given);
	json_decref(own);
	return same;
}

int access_find(struct cli *cli, const char *url, struct access *a, struct err *e)
{
	json_t *own = NULL;
	struct err ignored;

	*a = (struct access){0};
	if (!url)
		return own_repository_target(cli, true, &own, e)
			       ? err_wrap(e, "cannot use the cluster's own repository")
			       : use_own(cli, own, a, e);
	int rc = access_read(cli, url, false, a, e);
	/* Credentials found only in ~/.aws/credentials may be for another bucket, so in that case
	 * the cluster's are preferred. */
	bool complete = !rc && (!is_s3(url) || cli_given(cli, "credentials") ||
				variable(credentials[0].variable));
	if (complete || own_repository_target(cli, false, &own, &ignored))
		return rc;
	if (names_own(json_field_text(a->target, "url"), own))
		return use_own(cli, own, a, e);
	json_decref(own);
	return rc;
}
