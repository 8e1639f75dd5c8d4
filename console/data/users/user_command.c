#include "common/durable.h"
#include "common/proto/privileges.h"
#include "console/cluster/keys.h"
#include "console/data/users/user_export.h"
#include "console/data/sql/query.h"
#include "console/text/output.h"
#include "console/cli/cli.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#define PASSWORD_MAX 256 /* bytes */

static const struct flag flags[] = {
	{"role", 'r', FLAG_TEXT, "ROLE", "reader", "add: admin, writer, reader or proxy"},
	{"password", 'p', FLAG_BOOL, NULL, NULL,
	 "add: use a password instead of a key, read from the terminal or stdin"},
	{"retain", 0, FLAG_BOOL, NULL, NULL,
	 "passwd: also accept the current password, and close no connection"},
	{"discard-old", 0, FLAG_BOOL, NULL, NULL,
	 "passwd: only stop accepting the retained password"},
	{0},
};

/* Makes the data of one user, for the table and for JSON. */
static json_t *user_row(const json_t *row, const json_t *keyed)
{
	const char *host = json_field_text(row, "host");
	/* Older agents report no host. */
	bool any = !host[0] || strcmp(host, "%") == 0;
	const json_t *there = any ? keys_user(keyed, json_field_text(row, "name")) : NULL;

	return json_pack("{s:s,s:s,s:s,s:b,s:b,s:s,s:s}", "name", json_field_text(row, "name"),
			 "host", any ? "%" : host, "role", json_field_text(row, "role"), "password",
			 json_field_int(row, "has_password") != 0, "second_password",
			 json_field_int(row, "has_second_password") != 0, "grants",
			 json_field_text(row, "grants"), "key",
			 there ? json_field_text(there, "key") : "");
}

static int user_list(struct cli *cli)
{
	static const struct column columns[] = {
		{"name", "NAME", ALIGN_LEFT},	      {"role", "ROLE", ALIGN_LEFT},
		{"password", "PASSWORD", ALIGN_LEFT}, {"grants", "GRANTS", ALIGN_LEFT},
		{"key", "KEY", ALIGN_LEFT},
	};
	const struct query q = {.sql = "SELECT * FROM system.users ORDER BY name"};
	json_t *keyed = NULL, *rows = NULL, *list = json_array();
	struct err e = {0};

	if (keys_users(cli, &keyed, &e) || query_run(cli, &q, &rows, &e)) {
		json_decref(keyed);
		json_decref(list);
		return cli_fail(cli, &e);
	}
	for (size_t i = 0; i < json_array_size(rows); i++)
		json_array_append_new(list, user_row(json_array_get(rows, i), keyed));
	if (cli->output == OUTPUT_JSON)
		output_json(stdout, json_incref(list));
	struct output_table *t = cli->output == OUTPUT_JSON
					 ? NULL
					 : table_new(columns, sizeof columns / sizeof columns[0]);
	for (size_t i = 0; t && i < json_array_size(list); i++) {
		const json_t *u = json_array_get(list, i);
		bool password = json_is_true(json_object_get(u, "password"));
		const char *host = json_field_text(u, "host");
		bool any = strcmp(host, "%") == 0;
		table_cell(t, TINT_PLAIN, "%s%s%s", json_field_text(u, "name"), any ? "" : "@",
			   any ? "" : host);
		table_cell(t, TINT_PLAIN, "%s", json_field_text(u, "role"));
		table_cell(t, password ? TINT_PLAIN : TINT_DIM, "%s",
			   json_field_flag(u, "second_password") ? "two"
			   : password				 ? "yes"
								 : "no");
		table_cell(t, TINT_PLAIN, "%s", json_field_text(u, "grants"));
		table_cell(t, TINT_PLAIN, "%s", json_field_text(u, "key"));
	}
	if (t)
		table_print(t, stdout, cli->output, cli->color, "\n");
	table_free(t);
	json_decref(list);
	json_decref(rows);
	json_decref(keyed);
	return EXIT_DONE;
}

static int make_files(struct cli *cli, const struct keys_owner *o, uint8_t *ret_key, struct err *e)
{
	char keys[CONF_PATH_MAX + 8];

	snprintf(keys, sizeof keys, "%s/keys", cli->conf->dir);
	if (mkdir(keys, 0700) < 0 && errno != EEXIST)
		return err_sys(e, ERR_IO, errno, "%s", keys);
	int rc = keys_load_or_make(o->key, ret_key, e);
	if (rc == 0 && conf_tls_on(&cli->conf->tls))
		rc = keys_issue(cli, o, CERT_S, e);
	return rc;
}

static void say(struct cli *cli, const char *name, const char *role, const char *did,
		const char *text)
{
	if (cli->output == OUTPUT_JSON)
		output_json(stdout,
			    json_pack("{s:s,s:s,s:s}", "name", name, "role", role, "did", did));
	else if (cli->output == OUTPUT_TSV)
		printf("name\trole\tdid\n%s\t%s\t%s\n", name, role, did);
	else
		printf("%s: %s\n", name, text);
}

/* Adds a user. An existing user keeps the key, and gets another role if one was given. */
static int user_add(struct cli *cli, const char *name, struct err *e)
{
	const char *role_text = cli_text(cli, "role");
	char path[KEYS_PATH_MAX] = "", text[2 * KEYS_PATH_MAX + 100];
	uint8_t key[LINK_KEY_BYTES];
	enum link_role role;
	struct keys_owner o;
	json_t *list = NULL;
	bool made = false;

	if (!keys_role_parse(role_text, &role))
		return err_set(e, ERR_INVALID,
			       "--role must be admin, writer, reader or proxy, not '%s'",
			       role_text);
	int rc = keys_find(cli, name, &o, e);
	if (rc == 0 && o.node)
		rc = err_set(e, ERR_INVALID, "%s is a node", name);
	if (rc == 0)
		rc = keys_users(cli, &list, e);
	if (rc)
		return rc;
	const json_t *there = keys_user(list, name);
	if (there && !cli_given(cli, "role")) {
		const char *now = json_field_text(there, "role");
		snprintf(text, sizeof text, "already exists as %s; use --role to change the role",
			 now);
		say(cli, name, now, "unchanged", text);
		json_decref(list);
		return 0;
	}
	if (there) {
		rc = key_from_hex(json_field_text(there, "key"), key, e);
		snprintf(text, sizeof text, "role changed to %s", role_text);
	} else {
		made = access(o.key, F_OK) != 0;
		rc = make_files(cli, &o, key, e);
		if (rc == 0)
			rc = keys_write_ini(cli->conf, &o, path, sizeof path, e);
		snprintf(text, sizeof text,
			 "added as %s with the key %s; connect as this user with 'drover -c %s'",
			 role_text, o.key, path);
	}
	if (rc == 0)
		rc = keys_set_user(cli, name, role, key, e);
	/* If the cluster may have accepted the key, it is kept for the next attempt. These errors
	 * mean that it has not. */
	if (made &&
	    (rc == ERR_AUTH || rc == ERR_REFUSED || rc == ERR_LIMIT || rc == ERR_UNSUPPORTED)) {
		unlink(o.key);
		unlink(o.cert);
		unlink(path);
	}
	if (rc == 0)
		say(cli, name, role_text, there ? "changed" : "added", text);
	json_decref(list);
	return rc;
}

/* Runs a statement about a user, given as NAME or NAME@HOST, which replaces '%s'. */
static int change(struct cli *cli, const char *fmt, const char *account, const char *password,
		  struct err *e)
{
	struct value v = value_text(slice_str(password ? password : ""));
	const char *host = strchr(account, '@');
	char name[200], sql[1100];

	snprintf(name, sizeof name, "%.*s", (int)strcspn(account, "@"), account);
	if (!conf_user_is_valid(name) || (host && (strchr(host, '\'') || strlen(host) > 100)))
		return err_set(e, ERR_INVALID, "'%s' is not a valid user name", account);
	if (host)
		snprintf(name + strlen(name), sizeof name - strlen(name), "'@'%s", host + 1);
	snprintf(sql, sizeof sql, fmt, name);
	return query_run(cli,
			 &(struct query){.sql = sql, .params = &v, .params_n = password != NULL},
			 NULL, e);
}

/* On a terminal the password is typed twice and not shown. Otherwise it is the first line of
 * standard input. */
static int ask_password(const char *name, char *ret_password, size_t size, struct err *e)
{
	char again[PASSWORD_MAX + 2];

	if (!isatty(STDIN_FILENO)) {
		if (!fgets(ret_password, (int)size, stdin))
			return err_set(e, ERR_INVALID, "no password on standard input");
	} else {
		fprintf(stderr, "Password for %s: ", name);
		int rc = cli_read_hidden(ret_password, size, e);
		if (rc == 0) {
			fprintf(stderr, "Again: ");
			rc = cli_read_hidden(again, sizeof again, e);
		}
		if (rc == 0 && strcmp(ret_password, again) != 0)
			rc = err_set(e, ERR_INVALID, "the passwords do not match");
		explicit_bzero(again, sizeof again);
		if (rc)
			return rc;
	}
	size_t n = strcspn(ret_password, "\r\n");
	if (n == 0 || n > PASSWORD_MAX)
		return err_set(e, ERR_INVALID, "a password must have 1 to %d bytes", PASSWORD_MAX);
	ret_password[n] = 0;
	return 0;
}

static int set_password(struct cli *cli, const char *fmt, const char *name, const char *did,
			struct err *e)
{
	char password[PASSWORD_MAX + 2];
	int rc = ask_password(name, password, sizeof password, e);

	if (rc == 0)
		rc = change(cli, fmt, name, password, e);
	explicit_bzero(password, sizeof password);
	if (rc == 0)
		say(cli, name, "", did, "may log in over HTTP and MySQL with the new password");
	return rc;
}

static int user_passwd(struct cli *cli, const char *name, struct err *e)
{
	if (cli_flag(cli, "retain"))
		return set_password(cli, "ALTER USER '%s' PASSWORD ? RETAIN CURRENT PASSWORD", name,
				    "changed", e);
	if (!cli_flag(cli, "discard-old"))
		return set_password(cli, "ALTER USER '%s' PASSWORD ?", name, "changed", e);
	int rc = change(cli, "ALTER USER '%s' DISCARD OLD PASSWORD", name, NULL, e);
	if (rc == 0)
		say(cli, name, "", "discarded", "may log in only with the newest password");
	return rc;
}

/* Is it a role, or a list like "select,insert"? The agent checks the privileges' names. */
static bool is_grantable(const char *text)
{
	enum link_role role;
	char first[32];

	snprintf(first, sizeof first, "%.*s", (int)strcspn(text, ","), text);
	return (keys_role_parse(text, &role) && role != LINK_ROLE_PROXY) ||
	       ((privileges_named(first) || strcasecmp(first, "all") == 0) && strlen(text) < 300 &&
		!strpbrk(text, "%;'\"`*/-"));
}

static int user_grant(struct cli *cli, bool grant, struct err *e)
{
	const char *name = cli->argv[1], *place = cli->argv[2];
	const char *table = privileges_table_of(place), *quote = table[0] ? "\"" : "";
	const char *what = cli->argc > 3 ? cli->argv[3] : "";
	char namespace[PRIVILEGES_PLACE_MAX], fmt[900], text[900];

	slice_copy(privileges_namespace_of(place), namespace, sizeof namespace);
	if (!conf_name_is_valid(namespace) || slice_ends(slice_str(place), ".") ||
	    strlen(table) >= PRIVILEGES_TABLE_MAX || strpbrk(table, "%\"*") ||
	    (cli->argc > 3 && !is_grantable(what)))
		return err_set(e, ERR_INVALID,
			       "usage: user grant NAME NAMESPACE[.TABLE] "
			       "admin|writer|reader|PRIVILEGE,..., or "
			       "user revoke NAME NAMESPACE[.TABLE] [PRIVILEGE,...]");
	snprintf(fmt, sizeof fmt, "%s %s ON \"%s\".%s%s%s %s '%%s'", grant ? "GRANT" : "REVOKE",
		 what, namespace, quote, table[0] ? table : "*", quote, grant ? "TO" : "FROM");
	snprintf(text, sizeof text, "%s %s on %s", grant ? "granted" : "revoked",
		 what[0] ? what : "everything that was granted", place);
	int rc = change(cli, fmt, name, NULL, e);
	if (rc == 0)
		say(cli, name, what, grant ? "granted" : "revoked", text);
	return rc;
}

/* Removes both the key and the password, because either gives access. */
static int user_drop(struct cli *cli, const char *name, struct err *e)
{
	json_t *list = NULL;

	if (!cli_confirm(cli, "Drop the user %s? The key and password will stop working.", name))
		return err_set(e, ERR_REFUSED, "nothing was changed");
	int rc = keys_users(cli, &list, e);
	bool keyed = rc == 0 && keys_user(list, name);
	json_decref(list);
	if (rc == 0)
		rc = change(cli, keyed ? "DROP USER IF EXISTS '%s'" : "DROP USER '%s'", name, NULL,
			    e);
	if (rc == 0 && keyed)
		rc = keys_drop_user(cli, name, e);
	if (rc == 0)
		say(cli, name, "", "dropped", "dropped; open connections are closed");
	return rc;
}

static int export(struct cli *cli, const char *path, struct err *e)
{
	unsigned users = 0;
	int rc = user_export(cli, path, &users, e);

	if (rc)
		return rc;
	if (cli->output == OUTPUT_JSON)
		output_json(stdout, json_pack("{s:s,s:i}", "file", path, "users", (int)users));
	else if (cli->output == OUTPUT_TSV)
		printf("file\tusers\n%s\t%u\n", path, users);
	else
		printf("%s: %u user%s with a password; import with 'drover -c OTHER/cluster.ini "
		       "sql -f %s'\n",
		       path, users, users == 1 ? "" : "s", path);
	return 0;
}

static const char *create_format(const struct cli *cli)
{
	const char *role = cli_text(cli, "role");

	return strcmp(role, "admin") == 0    ? "CREATE USER '%s' PASSWORD ? ROLE admin"
	       : strcmp(role, "writer") == 0 ? "CREATE USER '%s' PASSWORD ? ROLE writer"
	       : strcmp(role, "none") == 0   ? "CREATE USER '%s' PASSWORD ? ROLE none"
	       : strcmp(role, "reader") == 0 ? "CREATE USER '%s' PASSWORD ? ROLE reader"
					     : NULL;
}

static int run_user(struct cli *cli)
{
	static const struct {
		const char *name, *usage;
		int arguments;
	} verbs[] = {
		{"add", "NAME", 2},
		{"passwd", "NAME", 2},
		{"grant", "NAME NAMESPACE[.TABLE] admin|writer|reader|PRIVILEGE,...", 4},
		{"revoke", "NAME NAMESPACE[.TABLE] [PRIVILEGE,...]", 3},
		{"drop", "NAME", 2},
		{"export", "FILE", 2},
	};
	size_t i;
	const char *what = cli->argv[0];
	struct err e = {0};
	int rc;

	if (strcmp(what, "list") == 0)
		return cli->argc > 1 ? cli_usage(cli, "user list takes no name") : user_list(cli);
	for (i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
		if (strcmp(what, verbs[i].name) == 0)
			break;
	}
	if (i == sizeof verbs / sizeof verbs[0])
		return cli_usage(cli,
				 "unknown subcommand '%s'; use list, add, passwd, grant, revoke, "
				 "drop or export",
				 what);
	if (cli->dry_run)
		return cli_usage(cli, "%s" CLI_NO_DRY_RUN, what);
	if (cli->argc != verbs[i].arguments && !(i == 3 && cli->argc == 4))
		return cli_usage(cli, "usage: user %s %s", what, verbs[i].usage);
	if (cli_flag(cli, "retain") + cli_flag(cli, "discard-old") > (i == 1))
		return cli_usage(cli, "--retain and --discard-old are for passwd, one at a time");
	if (i == 0 && cli_flag(cli, "password") && !create_format(cli))
		return cli_usage(
			cli,
			"with --password, --role must be admin, writer, reader or none, not '%s'",
			cli_text(cli, "role"));
	if (i == 0 && cli_flag(cli, "password"))
		rc = set_password(cli, create_format(cli), cli->argv[1], "added", &e);
	else if (i == 0)
		rc = user_add(cli, cli->argv[1], &e);
	else if (i == 1)
		rc = user_passwd(cli, cli->argv[1], &e);
	else if (i == 5)
		rc = export(cli, cli->argv[1], &e);
	else if (i == 4)
		rc = user_drop(cli, cli->argv[1], &e);
	else
		rc = user_grant(cli, i == 2, &e);
	return rc ? cli_fail(cli, &e) : EXIT_DONE;
}

static bool asks_password(const struct cli *cli)
{
	return (strcmp(cli->argv[0], "passwd") == 0 && !cli_flag(cli, "discard-old")) ||
	       cli_flag(cli, "password");
}

const struct command command_user = {
	.name = "user",
	.arguments = "list|add|passwd|grant|revoke|drop|export [NAME [NAMESPACE [ROLE]]]",
	.arguments_min = 1,
	.arguments_max = 4,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_DESTRUCTIVE,
	.help = "manage users, roles and grants",
	.details = "A reader can read everything, a writer can also change data, and an admin can "
		   "also change the cluster. The role proxy can only run 'drover proxy'. "
		   "'add' creates a key readable only by you, or changes "
		   "an existing user's role. HTTP and MySQL need passwords, set by 'add "
		   "--password' and 'passwd'. To rotate one, run 'passwd --retain', change the "
		   "clients, and run 'passwd --discard-old'. 'grant' gives a role, or privileges "
		   "such as "
		   "'select,insert', in one namespace. A user with a password may be NAME@HOST. "
		   "'export FILE' writes such users and their password hashes as a script for "
		   "another cluster; directory and continuous backups include them too.",
	.flags = flags,
	.reads = "list",
	.asks_password = asks_password,
	.run = run_user,
};
