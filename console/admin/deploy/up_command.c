#include "console/cluster/far_host.h"
#include "console/cluster/lifecycle.h"
#include "console/cluster/make_cluster.h"
#include "console/cluster/settings.h"
#include "console/cluster/control/container_network.h"
#include "console/cluster/control/ports.h"
#include "console/cluster/status_view.h"
#include "console/cluster/voters.h"
#include "console/admin/deploy/deploy_command.h"
#include "console/data/users/first_user.h"
#include "console/cluster/control/control.h"
#include "console/cluster/control/quote.h"
#include "console/cli/cli.h"
#include "console/proxy/install/installed.h"
#include "console/text/text.h"

#include <errno.h>
#include <limits.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./+:@%,-"
#define PORT_FROM 7100
#define PORT_STEP 100
#define PORT_TO 32700 /* the system assigns ports from 32768 on itself */

static const struct flag flags[] = {
	{"nodes", 0, FLAG_NUMBER, "N", "3", "for a new cluster: voting nodes"},
	{"shards", 0, FLAG_NUMBER, "N", "1", "for a new cluster: data groups"},
	{"base-port", 0, FLAG_NUMBER, "N", NULL,
	 "for a new cluster: as in 'drover init' (default: free ports)"},
	{"mysql-compat", 0, FLAG_TEXT, "8.4", NULL,
	 "for a new cluster: as in 'drover init'; recommended for MySQL applications"},
	{"mysql-defaults", 0, FLAG_BOOL, NULL, NULL, "for a new cluster: as in 'drover init'"},
	{"lease-ms", 0, FLAG_NUMBER, "N", NULL,
	 "store the setting lease_ms: faster linearizable reads that rely on clocks; 0: off"},
	{"timeout", 't', FLAG_DURATION, "TIME", "30s", "time limit for each step"},
	{0},
};

/* Uses DIR, else -c or DROVER_CONFIG, else the current directory. Parent directories are not
 * searched, because "up" in a new directory means a new cluster. */
static int find_file(struct cli *cli, char *ret_path, struct err *e)
{
	const char *named = cli->config ? cli->config : getenv("DROVER_CONFIG");
	int n;

	if (cli->argc)
		n = snprintf(ret_path, CONF_PATH_MAX, "%s/cluster.ini", cli->argv[0]);
	else if (named && named[0])
		n = snprintf(ret_path, CONF_PATH_MAX, "%s", named);
	else
		n = snprintf(ret_path, CONF_PATH_MAX, "cluster.ini");
	return n < CONF_PATH_MAX ? 0 : err_set(e, ERR_INVALID, "the path is too long");
}

/* Finds free ports if the default ones are in use: from 7100, 7200, ... */
static int choose_ports(struct make_options *o, struct err *e)
{
	char address[CONF_ADDRESS_MAX], who[256];
	int64_t n = 4 * o->nodes;

	if (!make_cluster_taken(o, address))
		return 0;
	port_holder(address, who, sizeof who);
	if (o->base_port)
		return err_set(e, ERR_IO,
			       "%s is in use by %s; nothing was created; choose another "
			       "--base-port, or omit it to use free ports",
			       address, who);
	o->base_port = PORT_FROM;
	while (!ports_are_free(o->base_port, n)) {
		o->base_port += PORT_STEP;
		if (o->base_port >= PORT_TO)
			return err_set(e, ERR_IO,
				       "%s is in use by %s, and no %lld consecutive ports are free",
				       address, who, (long long)n);
	}
	fprintf(stderr, "%s is in use by %s: this cluster gets the ports %lld to %lld\n", address,
		who, (long long)o->base_port, (long long)(o->base_port + n - 1));
	return 0;
}

static json_t *lease_setting(struct cli *cli)
{
	return json_pack("{s:o}", "raft.lease_ms",
			 json_sprintf("%lld", (long long)cli_number(cli, "lease-ms")));
}

/* For a new cluster, whose other settings are the defaults. */
static int check_lease(struct cli *cli, struct err *e)
{
	json_t *values = lease_setting(cli);
	int rc = conf_setting_check(NULL, values, e);

	json_decref(values);
	return rc ? (e->code = ERR_INVALID) : 0;
}

/* Returns the exit code. */
static int store_lease(struct cli *cli)
{
	json_t *changes = lease_setting(cli);
	struct err e = {0};
	int rc = settings_store(cli, changes, &e);

	json_decref(changes);
	if (rc == 0)
		return EXIT_DONE;
	err_wrap(&e, "the nodes are running, but --lease-ms failed");
	return cli_fail(cli, &e);
}

static int make_new(struct cli *cli, const char *path, struct err *e)
{
	char dir[CONF_PATH_MAX];
	const char *slash = strrchr(path, '/');
	struct make_options o = {
		.dir = dir,
		.nodes = cli_number(cli, "nodes"),
		.shards = cli_number(cli, "shards"),
		.base_port = cli_number(cli, "base-port"),
		.mysql_defaults = cli_flag(cli, "mysql-defaults"),
		.mysql_compat = cli_text(cli, "mysql-compat"),
	};

	if (strcmp(slash ? slash + 1 : path, "cluster.ini") != 0)
		return err_set(e, ERR_NOT_FOUND, "%s: no such file", path);
	snprintf(dir, sizeof dir, "%.*s", slash ? (int)(slash - path) : 1, slash ? path : ".");
	int rc = check_lease(cli, e);
	if (rc == 0)
		rc = make_check_compat(o.mysql_compat, e);
	if (rc == 0)
		rc = choose_ports(&o, e);
	if (rc)
		return rc;
	cli->conf = malloc(sizeof *cli->conf);
	if (!cli->conf)
		return err_set(e, ERR_NOMEM, "out of memory creating a cluster");
	rc = make_cluster(&o, cli->conf, e);
	if (rc) {
		free(cli->conf);
		cli->conf = NULL;
		return rc;
	}
	fprintf(stderr, "created the cluster %s in %s\n", cli->conf->id, cli->conf->dir);
	return 0;
}

/* Refuses the flags for a new cluster if it was created with other values. */
static int check_same(struct cli *cli, struct err *e)
{
	if (cli_given(cli, "nodes") && cli_number(cli, "nodes") != cli->conf->nodes_n)
		return err_set(e, ERR_INVALID,
			       "%s already exists with %u node%s; --nodes is for a new cluster",
			       cli->conf->path, cli->conf->nodes_n,
			       text_plural(cli->conf->nodes_n));
	if (cli_given(cli, "shards") && cli_number(cli, "shards") != cli->conf->shards)
		return err_set(
			e, ERR_INVALID,
			"%s already exists with %u data group%s; --shards is for a new cluster",
			cli->conf->path, cli->conf->shards, text_plural(cli->conf->shards));
	if (cli_flag(cli, "mysql-defaults") && !cli->conf->initial_mysql_defaults)
		return err_set(e, ERR_INVALID,
			       "%s already exists; use 'drover config set mysql_defaults=yes'",
			       cli->conf->path);
	if (cli_given(cli, "mysql-compat") && !cli->conf->initial_mysql_compat)
		return err_set(e, ERR_INVALID,
			       "%s already exists; use 'drover config set mysql_compat=8.4'",
			       cli->conf->path);
	return make_check_compat(cli_text(cli, "mysql-compat"), e);
}

static int find_or_make(struct cli *cli, struct err *e)
{
	char path[CONF_PATH_MAX];
	int rc = find_file(cli, path, e);

	if (rc)
		return rc;
	if (access(path, F_OK) && errno == ENOENT)
		return make_new(cli, path, e);
	cli->config = path;
	rc = cli_load(cli, e);
	cli->config = NULL;
	return rc ? rc : check_same(cli, e);
}

/* Whether "drover" without options finds this cluster from the current directory, as cli_load does.
 */
static bool is_found(const char *file)
{
	const char *named = getenv("DROVER_CONFIG");
	char found[CONF_PATH_MAX], real[PATH_MAX];

	if (named && named[0])
		return realpath(named, real) && strcmp(real, file) == 0;
	return cluster_conf_find(".", found, sizeof found, NULL) == 0 && strcmp(found, file) == 0;
}

/* Writes a word for the shell, quoted only if necessary. */
static void put_word(struct buf *b, const char *text)
{
	if (text[strspn(text, PLAIN)])
		quote_word(b, text);
	else
		buf_append(b, text, strlen(text));
}

/* Prints how to connect to the first node that accepts MySQL clients. A node in a container cannot
 * tell local clients from remote ones, so it always requires a password, as a node with TLS
 * does. */
static void print_mysql(const struct cluster_view *view, const char *drover)
{
	bool asks = view->conf->nodes[0].control == CONF_CONTROL_CONTAINER ||
		    conf_tls_on(&view->conf->tls);

	for (uint32_t i = 0; i < view->n; i++) {
		const char *address = json_field_text(
			json_object_get(view->nodes[i].status, "addresses"), "mysql");
		const char *colon = strrchr(address, ':');
		if (!colon)
			continue;
		printf("MySQL:    mariadb -h %.*s -P %s -u %s main", (int)(colon - address),
		       address, colon + 1, asks ? "admin -p" : "root");
		if (asks)
			printf(" (after: %s user passwd admin)", drover);
		putchar('\n');
		return;
	}
}

/* Prints shell commands and a URL that log in to a node as the first user, or with placeholders if
 * password_path is empty. */
static void print_logins(const struct cluster_view *view, const char *password_path)
{
	const json_t *addresses = json_object_get(view->nodes[0].status, "addresses");
	const char *mysql = json_field_text(addresses, "mysql"),
		   *http = json_field_text(addresses, "http");
	const char *colon = strrchr(mysql, ':'), *user = password_path[0] ? FIRST_USER : "USER";
	struct buf password, ca;

	buf_init(&password, 8 * CONF_PATH_MAX);
	buf_init(&ca, 8 * CONF_PATH_MAX);
	if (password_path[0]) {
		buf_printf(&password, "$(cat ");
		put_word(&password, password_path);
		buf_printf(&password, ")");
	} else {
		buf_printf(&password, "PASSWORD");
	}
	put_word(&ca, view->conf->tls.ca);
	if (colon) {
		int bracket = mysql[0] == '[';
		printf("MySQL:    MYSQL_PWD=%s mariadb -h %.*s -P %s -u %s"
		       " --ssl-ca %s --ssl-verify-server-cert main\n",
		       buf_str(&password), (int)(colon - mysql) - 2 * bracket, mysql + bracket,
		       colon + 1, user, buf_str(&ca));
		printf("URL:      mysql://%s:%s@%s/main\n", user, buf_str(&password), mysql);
	}
	if (conf_address_port(http))
		printf("HTTP:     curl --cacert %s -u %s:%s %s://%s/v1/api/sql -d "
		       "'{\"sql\":\"SELECT 1\"}'\n",
		       buf_str(&ca), user, buf_str(&password),
		       conf_address_is_loopback(http) ? "http" : "https", http);
	buf_done(&password);
	buf_done(&ca);
}

static bool uses_ssh(const struct cluster_conf *conf)
{
	for (uint32_t i = 0; i < conf->nodes_n; i++)
		if (conf->nodes[i].control == CONF_CONTROL_SSH)
			return true;
	return false;
}

/* Prints how to call drover so that it finds this cluster from here, with the program's name as it
 * was called now. */
static void print_next(const struct cli *cli, const struct cluster_view *view,
		       const char *password_path)
{
	const char *file = cli->conf->path;
	char here[CONF_PATH_MAX];
	struct buf call;

	buf_init(&call, 4 * CONF_PATH_MAX);
	put_word(&call, program_invocation_name);
	if (!is_found(file)) {
		size_t n = getcwd(here, sizeof here) ? strlen(here) : 0;
		bool below = n > 1 && strncmp(file, here, n) == 0 && file[n] == '/';
		buf_append(&call, " -c ", 4);
		put_word(&call, below ? file + n + 1 : file);
	}
	printf("\nConnect:  %s sql\n", buf_str(&call));
	printf("Watch:    %s status --watch 1\n", buf_str(&call));
	if (!far_host_model(cli->conf))
		printf("Break:    %s kill leader\n", buf_str(&call));
	printf("Stop:     %s stop all\n", buf_str(&call));
	if (far_host_model(cli->conf))
		print_logins(view, password_path);
	else
		print_mysql(view, buf_str(&call));
	if (uses_ssh(cli->conf))
		printf("\nBefore production, see what is still missing: %s doctor\n",
		       buf_str(&call));
	buf_done(&call);
}

/* Sets up the first user where the cluster needs one, and prints how to connect. */
static int welcome(struct cli *cli, const struct cluster_view *view)
{
	char password_path[FIRST_USER_PATH_MAX] = "";
	bool on_hosts = far_host_model(cli->conf) != NULL;
	struct err e = {0};

	if (on_hosts && first_user_ensure(cli, password_path, &e))
		return cli_fail(cli, &e);
	if (cli->output != OUTPUT_TABLE)
		return EXIT_DONE;
	print_next(cli, view, password_path);
	return EXIT_DONE;
}

static int wait_and_show(struct cli *cli, uint64_t timeout_ms)
{
	struct cluster_view *view = malloc(sizeof *view);
	struct err e = {0};
	int code;

	if (!view)
		return EXIT_FAILED;
	int rc = life_wait_healthy(cli, timeout_ms, view, &e);
	if (rc && rc != ERR_TIMEOUT) {
		free(view);
		return cli_fail(cli, &e);
	}
	code = health_exit_code(view->health);
	voters_warn_if_even(voters_count(cli->conf));
	container_network_warn(cli->conf);
	status_print(cli, view, false, stdout, "\n");
	if (!cli_interrupted() && code == EXIT_DONE)
		code = welcome(cli, view);
	cluster_view_done(view);
	free(view);
	return cli_interrupted() ? EXIT_INTERRUPTED : code;
}

static bool is_gone(const struct conf_node *node)
{
	return conf_is_here(node) && access(node->dir, F_OK) && errno == ENOENT;
}

/* Chooses the nodes that drover can start. If a node's directory was deleted, the others start
 * without it. */
static int choose_nodes(const struct cluster_conf *conf, struct node_set *ret_set,
			bool *ret_complete, struct err *e)
{
	uint32_t gone = 0;

	for (uint32_t i = 0; i < conf->nodes_n; i++)
		gone += is_gone(&conf->nodes[i]);
	if (gone == conf->nodes_n)
		return err_set(
			e, ERR_NOT_FOUND,
			"the directories of all nodes in %s are missing; remove that file and the "
			"directory keys next to it, and 'drover up' creates a new cluster",
			conf->path);
	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		const struct conf_node *node = &conf->nodes[i];
		if (is_gone(node))
			fprintf(stderr,
				"%s: its directory %s is missing, including its key; replace the "
				"node with 'drover member remove %s', then 'drover member add' "
				"with a new name\n",
				node->name, node->dir, node->name);
		else if (node->control != CONF_CONTROL_NONE)
			ret_set->nodes[ret_set->n++] = node;
	}
	*ret_complete = gone == 0;
	return 0;
}

/* If a node did not start because its port is in use, names the process that uses it. */
static void tell_holder(const struct conf_node *node)
{
	char path[CONF_PATH_MAX + 32], who[256];
	struct agent_conf *a = malloc(sizeof *a);

	control_path(node, CONTROL_INI_FILE, path, sizeof path);
	if (a && node->control == CONF_CONTROL_LOCAL && agent_conf_load(path, a, NULL) == 0) {
		const char *const all[] = {a->peer, a->rpc, a->http, a->mysql};
		for (unsigned i = 0; i < 4; i++) {
			if (!all[i][0] || !address_in_use(all[i]))
				continue;
			port_holder(all[i], who, sizeof who);
			fprintf(stderr,
				"    %s is in use by %s; stop that, or give %s another port in "
				"%s%s\n",
				all[i], who, node->name, path,
				i < 2 ? " and the other ini files" : "");
		}
	}
	free(a);
}

static void tell_failures(const struct outcomes *o, bool *ret_any_runs)
{
	*ret_any_runs = false;
	for (uint32_t i = 0; i < o->n; i++) {
		const struct outcome *at = &o->items[i];
		if (at->code == EXIT_DONE) {
			*ret_any_runs = true;
			continue;
		}
		/* Nodes with the same error, such as a missing image or network, share a line. */
		fprintf(stderr, "%s", at->node->name);
		while (i + 1 < o->n && o->items[i + 1].code == at->code &&
		       strcmp(o->items[i + 1].text, at->text) == 0)
			fprintf(stderr, ", %s", o->items[++i].node->name);
		fprintf(stderr, ": %s\n", at->text);
		if (at->code == EXIT_FAILED)
			tell_holder(at->node);
	}
}

/* "Permission denied" does not say which user may start the cluster. */
static void tell_owner(const struct cluster_conf *conf, const struct err *e)
{
	const struct passwd *owner;
	struct stat st;

	if (e->sys_errno != EACCES || stat(conf->path, &st) || st.st_uid == geteuid())
		return;
	owner = getpwuid(st.st_uid);
	fprintf(stderr,
		"the cluster belongs to the user %s, who can start it; 'drover up DIR' creates "
		"your own in another directory\n",
		owner ? owner->pw_name : "who created it");
}

/* Reports what was installed, and takes the nodes for which that failed out of the set. */
static void report_deployed(const struct outcomes *o, struct node_set *set)
{
	uint32_t n = 0;

	for (uint32_t i = 0, k = 0; i < set->n; i++) {
		if (k < o->n && o->items[k].node == set->nodes[i]) {
			fprintf(stderr, "%s: %s\n", set->nodes[i]->name, o->items[k].text);
			if (o->items[k++].code)
				continue;
		}
		set->nodes[n++] = set->nodes[i];
	}
	set->n = n;
}

static int run_up(struct cli *cli)
{
	uint64_t timeout_ms = cli_duration_ms(cli, "timeout");
	struct node_set all = {0};
	struct outcomes *o = malloc(sizeof *o);
	struct err e = {0};
	bool complete = true, any_runs;
	int code = EXIT_DONE;

	if (!o)
		return EXIT_FAILED;
	int rc = find_or_make(cli, &e);
	if (rc == 0)
		rc = choose_nodes(cli->conf, &all, &complete, &e);
	if (rc == 0)
		rc = deploy_missing(cli, &all, o, &e);
	if (rc == 0) {
		code = outcomes_code(o);
		report_deployed(o, &all);
		rc = life_start(cli, &all, timeout_ms, o, &e);
	}
	if (rc) {
		free(o);
		if (cli->conf)
			tell_owner(cli->conf, &e);
		return cli_fail(cli, &e);
	}
	tell_failures(o, &any_runs);
	code = code ? code : outcomes_code(o);
	free(o);
	if (cli_interrupted())
		return EXIT_INTERRUPTED;
	if (code && !any_runs)
		return code;
	int stored = cli_given(cli, "lease-ms") ? store_lease(cli) : EXIT_DONE;
	if (stored)
		return stored;
	/* If a node failed to start, the cluster cannot become healthy, so its current state is
	 * shown. */
	int shown = wait_and_show(cli, code || !complete ? 2000 : timeout_ms);
	if ((shown == EXIT_DONE || shown == EXIT_DEGRADED) && installed_start_containers(cli, &e))
		return cli_fail(cli, &e);
	return code ? code : shown;
}

const struct command command_up = {
	.name = "up",
	.arguments = "[DIR]",
	.arguments_max = 1,
	.traits = COMMAND_OUTPUT,
	.help = "create a cluster if needed, start all nodes and wait until it is ready",
	.details = "It is safe to repeat: existing files and running nodes are not touched. Prints "
		   "the status and how to connect. After 'init --hosts', it installs the nodes on "
		   "their hosts and creates the user app, whose password it saves in "
		   "keys/app.password.",
	.flags = flags,
	.run = run_up,
};
