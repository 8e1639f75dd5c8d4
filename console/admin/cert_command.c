#include "common/config/conf_proxy.h"
#include "console/cluster/keys.h"
#include "console/cluster/lifecycle.h"
#include "console/cluster/members.h"
#include "console/cli/event.h"
#include "console/proxy/install/bundle.h"
#include "console/proxy/install/installed.h"
#include "console/admin/regain/retirement.h"
#include "console/text/output.h"
#include "console/cli/cli.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static void row(struct output_table *t, const char *path)
{
	char pem[CERT_CHAIN_MAX], when[32], state[80];
	struct cert_info info;
	struct err e = {0};

	if (cert_load(path, pem, &e) || cert_read(pem, &info, &e)) {
		table_cell(t, TINT_BAD, "?");
		table_cell(t, TINT_PLAIN, "-");
		table_cell(t, TINT_PLAIN, "-");
		table_cell(t, TINT_BAD, "%s", e.text);
		table_cell(t, TINT_PLAIN, "%s", path);
		return;
	}
	time_t until = (time_t)info.until_s;
	struct tm tm;
	int64_t days = cert_days_left(&info);
	strftime(when, sizeof when, "%Y-%m-%d", gmtime_r(&until, &tm));
	snprintf(state, sizeof state, "%s",
		 days < 0		 ? "expired: no longer accepted"
		 : days < CERT_WARN_DAYS ? "expires soon: drover cert renew"
					 : "good");
	table_cell(t, TINT_PLAIN, "%s", info.authority ? "(authority)" : info.name);
	table_cell(t, TINT_PLAIN, "%s", when);
	table_cell(t, TINT_PLAIN, "%lld", (long long)days);
	table_cell(t,
		   days < 0		   ? TINT_BAD
		   : days < CERT_WARN_DAYS ? TINT_WARN
					   : TINT_GOOD,
		   "%s", state);
	table_cell(t, TINT_PLAIN, "%s", path);
}

static json_t *row_json(const char *path)
{
	char pem[CERT_CHAIN_MAX];
	struct cert_info info;
	struct err e = {0};

	if (cert_load(path, pem, &e) || cert_read(pem, &info, &e))
		return json_pack("{s:s,s:s}", "file", path, "error", e.text);
	return json_pack("{s:s,s:b,s:I,s:I,s:s}", "name", info.name, "authority", info.authority,
			 "until_s", (json_int_t)info.until_s, "days_left",
			 (json_int_t)cert_days_left(&info), "file", path);
}

static const struct flag flags[] = {
	{"for", 0, FLAG_DURATION, "TIME", "8760h", "issue, renew: validity period"},
	{"force", 0, FLAG_BOOL, NULL, NULL, "retire: even if proxies depend on the old CA"},
	{0},
};

#define PATHS_MAX (CONF_NODES_MAX + CONF_PROXIES_MAX + CONF_USERS_MAX + 1)

static int by_text(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* Finds the certificates of nodes on this host, of proxies, and all in keys/. */
static size_t find_all(const struct cluster_conf *conf, char (*ret_paths)[KEYS_PATH_MAX])
{
	char keys[CONF_PATH_MAX + 8];
	size_t n = 0;

	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		snprintf(ret_paths[n], KEYS_PATH_MAX, "%s/node.crt", conf->nodes[i].dir);
		n += access(ret_paths[n], F_OK) == 0;
	}
	for (uint32_t i = 0; i < conf->proxies_n; i++) {
		bundle_follow_renewals(conf, &conf->proxies[i]);
		strcpy(ret_paths[n], bundle_path(conf, &conf->proxies[i], BUNDLE_CERT).text);
		n += access(ret_paths[n], F_OK) == 0;
	}
	snprintf(keys, sizeof keys, "%s/keys", conf->dir);
	DIR *d = opendir(keys);
	size_t first = n;
	for (struct dirent *at; d && (at = readdir(d)) && n < PATHS_MAX;) {
		const char *end = strrchr(at->d_name, '.');
		if (!end || strcmp(end, ".crt") != 0 || strlen(at->d_name) > LINK_NAME_MAX + 4)
			continue;
		snprintf(ret_paths[n++], KEYS_PATH_MAX, "%s/%.*s", keys, LINK_NAME_MAX + 4,
			 at->d_name);
	}
	if (d)
		closedir(d);
	qsort(ret_paths + first, n - first, KEYS_PATH_MAX, by_text);
	return n;
}

static int cert_list(struct cli *cli)
{
	static const struct column columns[] = {
		{"name", "NAME", ALIGN_LEFT},
		{"ends", "ENDS", ALIGN_LEFT},
		{"days_left", "DAYS LEFT", ALIGN_RIGHT},
		{"state", "STATE", ALIGN_LEFT},
		{"file", "FILE", ALIGN_LEFT},
	};
	char(*paths)[KEYS_PATH_MAX] = calloc(PATHS_MAX, KEYS_PATH_MAX);
	size_t n = paths ? find_all(cli->conf, paths) : 0;

	if (cli->output == OUTPUT_JSON) {
		json_t *list = json_array();
		for (size_t i = 0; i < n; i++)
			json_array_append_new(list, row_json(paths[i]));
		output_json(stdout, list);
	} else if (n == 0) {
		fprintf(stderr, "drover cert: this cluster has no certificates: its connections "
				"are not encrypted (drover-security(7))\n");
	} else {
		struct output_table *t = table_new(columns, sizeof columns / sizeof columns[0]);
		for (size_t i = 0; i < n && t; i++)
			row(t, paths[i]);
		if (t)
			table_print(t, stdout, cli->output, cli->color, "\n");
		table_free(t);
	}
	int code = paths ? EXIT_DONE : EXIT_FAILED;
	for (size_t i = 0; i < n; i++) {
		json_t *listed = row_json(paths[i]);
		if (json_object_get(listed, "error"))
			code = EXIT_FAILED;
		json_decref(listed);
	}
	free(paths);
	return code;
}

static void say(struct cli *cli, const char *name, const char *did, const char *text)
{
	if (cli->output == OUTPUT_JSON)
		output_json(stdout, json_pack("{s:s,s:s}", "name", name, "did", did));
	else if (cli->output == OUTPUT_TSV)
		printf("name\tdid\n%s\t%s\n", name, did);
	else
		printf("%s: %s\n", name, text);
}

static int issue(struct cli *cli, const char *word, bool renew, struct err *e)
{
	uint64_t for_s = cli_duration_ms(cli, "for") / 1000;
	struct keys_owner o;
	const struct conf_proxy *proxy = conf_proxy_find(cli->conf, word);
	const char *where = NULL;
	int rc =
		proxy ? installed_renew(cli, proxy, for_s, &where, e) : keys_find(cli, word, &o, e);

	if (proxy && rc == 0)
		say(cli, proxy->host.name, renew ? "renewed" : "issued", where);
	if (proxy)
		return rc;
	bool far = rc == 0 && o.node && !conf_is_here(o.node);
	if (rc == 0 && renew && !far && access(o.cert, F_OK) != 0)
		rc = err_set(e, ERR_NOT_FOUND, "%s has no certificate yet: drover cert issue %s",
			     o.name, o.name);
	if (rc == 0 && !o.node && access(o.key, F_OK) != 0)
		rc = err_set(e, ERR_NOT_FOUND,
			     "'%s' is neither a node nor a user with a key here; 'drover user add "
			     "%s' creates a user, and 'drover key rotate %s' gives an existing one "
			     "a new key",
			     o.name, o.name, o.name);
	if (rc == 0)
		rc = keys_issue_where(cli, &o, for_s, &where, e);
	if (rc)
		return rc;
	say(cli, o.name, renew ? "renewed" : "issued", where);
	return 0;
}

/* Issues certificates for every node and proxy, and for the user of cluster.ini. A host that is
 * down does not keep the others from getting theirs. Returns the exit code of the first failure. */
static int issue_all(struct cli *cli, bool renew)
{
	const struct cluster_conf *conf = cli->conf;
	struct err why = {0};
	int code = life_learn_members(cli, &why) ? cli_fail(cli, &why) : EXIT_DONE;

	for (uint32_t i = 0; i <= conf->nodes_n + conf->proxies_n && !cli_interrupted(); i++) {
		struct err e = {0};
		const char *name = i < conf->nodes_n ? conf->nodes[i].name
				   : i == conf->nodes_n
					   ? conf->user
					   : conf->proxies[i - conf->nodes_n - 1].host.name;
		if (issue(cli, name, renew, &e) == 0)
			continue;
		int failed = cli_fail(cli, &e);
		code = code ? code : failed;
	}
	return code;
}

static int must_be_user(struct cli *cli, const char *name, struct err *e)
{
	json_t *list = NULL;
	int rc = keys_users(cli, &list, e);

	if (rc == 0 && !keys_user(list, name))
		rc = err_set(e, ERR_NOT_FOUND, "no node or user named '%s'", name);
	json_decref(list);
	return rc;
}

/* Access depends on the key, so the key is replaced, not the certificate. */
static int take_back(struct cli *cli, const char *word, struct err *e)
{
	const struct conf_proxy *proxy = conf_proxy_find(cli->conf, word);
	struct keys_owner o;
	int rc = keys_find(cli, word, &o, e);

	if (rc == 0 && !o.node)
		rc = must_be_user(cli, o.name, e);
	if (rc)
		return rc;
	if (!cli_confirm(
		    cli,
		    o.node || proxy
			    ? "Revoke the key and certificate of %s? It will get new ones."
			    : "Revoke the key and certificate of %s? The user will be dropped.",
		    o.name))
		return err_set(e, ERR_REFUSED, "nothing was changed");
	rc = proxy    ? installed_rotate(cli, proxy, true, e)
	     : o.node ? keys_rotate(cli, &o, e)
		      : keys_drop_user(cli, o.name, e);
	if (rc == 0)
		say(cli, o.name, "revoked",
		    o.node || proxy ? "old key and certificate revoked, new ones issued"
				    : "key and certificate revoked, open connections closed");
	return rc;
}

static int retire(struct cli *cli)
{
	struct err e = {0};

	if (retirement_run(cli, cli_flag(cli, "force"), &e))
		return cli_fail(cli, &e);
	say(cli, "old CA", cli->dry_run ? "would_retire" : "retired",
	    cli->dry_run
		    ? "would be retired"
		    : "retired; give clients keys/ca.crt again, so that they stop trusting it");
	return EXIT_DONE;
}

static int run_cert(struct cli *cli)
{
	const char *what = cli->argv[0], *word = cli->argc > 1 ? cli->argv[1] : NULL;
	bool renew = strcmp(what, "renew") == 0;
	struct err e = {0};
	int code;

	if (strcmp(what, "retire") == 0)
		return word ? cli_usage(cli, "cert retire takes no name") : retire(cli);
	if (cli_flag(cli, "force"))
		return cli_usage(cli, "--force is only for cert retire");
	if (strcmp(what, "list") == 0)
		return word ? cli_usage(cli, "cert list takes no name") : cert_list(cli);
	if (!renew && strcmp(what, "issue") != 0 && strcmp(what, "revoke") != 0)
		return cli_usage(
			cli, "unknown subcommand '%s'; use list, issue, renew, revoke or retire",
			what);
	if (cli->dry_run)
		return cli_usage(cli, "%s" CLI_NO_DRY_RUN, what);
	if (cli_duration_ms(cli, "for") < 60000 || cli_duration_ms(cli, "for") / 1000 > 10 * CERT_S)
		return cli_usage(cli, "--for must be 1m to 87600h");
	if (!word)
		return cli_usage(cli, "cert %s takes a node or a user", what);
	if (strcmp(what, "revoke") == 0)
		return take_back(cli, word, &e) ? cli_fail(cli, &e) : EXIT_DONE;
	if (strcmp(word, "all") == 0)
		code = issue_all(cli, renew);
	else
		code = issue(cli, word, renew, &e) ? cli_fail(cli, &e) : EXIT_DONE;
	if (code == EXIT_DONE)
		event_record(cli, "%s the certificate of %s", renew ? "renewed" : "issued", word);
	return code;
}

const struct command command_cert = {
	.name = "cert",
	.arguments = "list|issue|renew|revoke|retire [NODE|PROXY|USER|all]",
	.arguments_min = 1,
	.arguments_max = 2,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_DESTRUCTIVE,
	.help = "list, issue, renew and revoke certificates of nodes and users",
	.details =
		"Running agents load new certificates automatically, without closing connections. "
		"Issuing a cluster's first certificate also creates its CA; then stop and start "
		"all agents, because agents with and without TLS cannot communicate. After 'drover "
		"regain', retire ends the use of the old CA.",
	.flags = flags,
	.reads = "list",
	.run = run_cert,
};

static int run_key(struct cli *cli)
{
	struct keys_owner o;
	struct err e = {0};

	if (strcmp(cli->argv[0], "rotate") != 0)
		return cli_usage(cli, "unknown subcommand '%s'; use rotate", cli->argv[0]);
	int rc = keys_find(cli, cli->argv[1], &o, &e);
	const struct conf_proxy *proxy = conf_proxy_find(cli->conf, cli->argv[1]);
	if (rc == 0)
		rc = proxy ? installed_rotate(cli, proxy, false, &e) : keys_rotate(cli, &o, &e);
	if (rc)
		return cli_fail(cli, &e);
	say(cli, o.name, "rotated", "has a new key; the old one is revoked");
	return EXIT_DONE;
}

const struct command command_key = {
	.name = "key",
	.arguments = "rotate NODE|PROXY|USER",
	.arguments_min = 2,
	.arguments_max = 2,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "give a node, a proxy or a user a new key",
	.details = "The cluster must be running with all members up. Connections that used the old "
		   "key are closed and reopened.",
	.run = run_key,
};
