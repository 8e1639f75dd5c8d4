/* proxy install and proxy remove. */
#include "console/proxy/proxy_command.h"

#include "console/cli/cli.h"
#include "console/cli/event.h"
#include "console/cluster/admin_lock.h"
#include "console/cluster/compose.h"
#include "console/cluster/control/ssh_settings.h"
#include "console/cluster/far_host.h"
#include "console/cluster/lifecycle.h"
#include "console/cluster/make_containers.h"
#include "console/data/sql/query.h"
#include "console/proxy/install/bundle.h"
#include "console/proxy/install/installed.h"

#include <string.h>
#include <strings.h>

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
#define DIR_BYTES_MAX (CONF_LINE_MAX - sizeof "dir = ")
#define HOST_BYTES_MAX 128
#define CONTAINER_DRAIN_MS 2000 /* short, because its successor cannot start meanwhile */

static int choose_name(const struct cli *cli, char ret_name[LINK_NAME_MAX], struct err *e)
{
	const char *name = cli_text(cli, "name");
	struct conf_node host = {0};
	struct ssh_place place;

	if (name && !(conf_name_is_valid(name) && conf_user_is_valid(name)))
		return err_set(e, ERR_INVALID,
			       "--name takes up to 63 letters, digits, '.', '_' and '-', starting "
			       "with a letter, and no reserved word such as 'all'");
	if (cli->argc && (!cli->argv[0][0] || !conf_ssh_is_valid(cli->argv[0]) ||
			  strpbrk(cli->argv[0], "\r\n") || strlen(cli->argv[0]) > HOST_BYTES_MAX))
		return err_set(e, ERR_INVALID, "'%s' is not of the form [USER@]HOST[:PORT]",
			       cli->argv[0]);
	snprintf(ret_name, LINK_NAME_MAX, "%s", name ? name : "proxy");
	if (name || !cli->argc)
		return 0;
	snprintf(host.ssh, sizeof host.ssh, "%s", cli->argv[0]);
	ssh_place_of(&host, &place);
	snprintf(ret_name, LINK_NAME_MAX, "proxy-%.57s", place.host);
	for (char *at = ret_name; *(at += strspn(at, NAME_CHARACTERS));)
		*at = '-';
	for (uint32_t i = cli->conf->proxies_n; i-- > 0;) {
		if (strcmp(cli->conf->proxies[i].host.ssh, host.ssh) == 0)
			memcpy(ret_name, cli->conf->proxies[i].host.name, LINK_NAME_MAX);
	}
	return 0;
}

/* Sets where a new proxy runs, or checks that the arguments do not move an existing one. */
static int choose_site(const struct cli *cli, const char *name, struct conf_proxy *p, struct err *e)
{
	int given = cli->argc + cli_flag(cli, "container") + cli_flag(cli, "files-only");
	bool is_new = !p->host.name[0];
	struct conf_node host = {.control = cli->argc			 ? CONF_CONTROL_SSH
					    : cli_flag(cli, "container") ? CONF_CONTROL_CONTAINER
									 : CONF_CONTROL_NONE};

	if (given > 1 || (is_new && !given))
		return err_set(e, ERR_INVALID,
			       "give one of HOST, --container and --files-only, or the --name of "
			       "an installed proxy");
	memcpy(host.name, name, sizeof host.name);
	memcpy(host.network, cli->conf->id, sizeof host.network);
	snprintf(host.ssh, sizeof host.ssh, "%s", cli->argc ? cli->argv[0] : "");
	if (cli->argc || cli_given(cli, "dir"))
		far_host_name_dir(cli->conf->id, slice_str(cli_text(cli, "dir")), &host);
	if (is_new)
		p->host = host;
	if ((given && (host.control != p->host.control || strcmp(host.ssh, p->host.ssh) != 0)) ||
	    (cli_given(cli, "dir") && strcmp(host.dir, p->host.dir) != 0))
		return err_set(
			e, ERR_REFUSED,
			"%s is installed elsewhere; remove it first, or choose another --name",
			name);
	return 0;
}

/* Paths become part of cluster.ini, a unit and a crontab. */
static int check_flags(const struct cli *cli, const struct conf_proxy *p, struct err *e)
{
	const char *dir = p->host.dir;

	if (p->host.control != CONF_CONTROL_SSH &&
	    (cli_given(cli, "dir") || cli_flag(cli, "no-systemd")))
		return err_set(e, ERR_INVALID, "--dir and --no-systemd apply only to a HOST");
	if (p->host.control == CONF_CONTROL_NONE && cli_flag(cli, "restart"))
		return err_set(e, ERR_INVALID,
			       "drover cannot restart a proxy that it does not run");
	if (p->host.control == CONF_CONTROL_CONTAINER && p->socket[0])
		return err_set(e, ERR_INVALID, "a container cannot have a --socket; use --listen");
	if (p->host.control == CONF_CONTROL_CONTAINER && p->tls_cert[0])
		return err_set(e, ERR_INVALID,
			       "a container cannot have a --tls-cert; --tls yes gives it a "
			       "self-signed one");
	if (!conf_proxy_path_is_plain(p->socket))
		return err_set(e, ERR_INVALID, "--socket must be " CONF_PROXY_PLAIN);
	if (!conf_proxy_path_is_plain(p->tls_cert) || !conf_proxy_path_is_plain(p->tls_key))
		return err_set(e, ERR_INVALID,
			       "--tls-cert and --tls-key must each be " CONF_PROXY_PLAIN);
	if (strlen(dir) > DIR_BYTES_MAX || dir[0] == ' ' || dir[strspn(dir, NAME_CHARACTERS "/~ ")])
		return err_set(e, ERR_INVALID,
			       "the directory %s must have at most %zu letters, digits, spaces, "
			       "'.', '_' and '-'; choose another --dir",
			       dir, DIR_BYTES_MAX);
	return 0;
}

/* The user may exist only if an interrupted attempt has created it. */
static int check_name_is_free(struct cli *cli, const struct conf_proxy *p, struct err *e)
{
	const char *name = p->host.name;
	bool taken = false, registered = false;
	json_t *rows = NULL;
	int rc = bundle_is_registered(cli, p, &registered, e);

	if (rc == 0 && !registered)
		rc = query_run(cli, &(struct query){.sql = "SELECT name FROM system.users"}, &rows,
			       e);
	for (size_t i = 0; i < json_array_size(rows); i++)
		taken |= strcasecmp(json_field_text(json_array_get(rows, i), "name"), name) == 0;
	json_decref(rows);
	for (uint32_t i = 0; i < cli->conf->nodes_n; i++)
		taken |= strcasecmp(cli->conf->nodes[i].name, name) == 0;
	return taken ? err_set(e, ERR_REFUSED,
			       "a node or user is named %s already; choose another --name", name)
		     : rc;
}

/* Changes nothing. */
static int preflight(struct cli *cli, struct conf_proxy *p, struct err *e)
{
	struct far_host host;

	if (cli->conf->proxies_n == CONF_PROXIES_MAX)
		return err_set(e, ERR_LIMIT,
			       "a cluster file holds at most %d proxies; any number can share one "
			       "that was made with --files-only",
			       CONF_PROXIES_MAX);
	int rc = check_name_is_free(cli, p, e);
	if (rc || p->host.control == CONF_CONTROL_NONE)
		return rc;
	if (p->host.control == CONF_CONTROL_CONTAINER) {
		if (compose_has_service(cli->conf, p->host.name))
			return err_set(
				e, ERR_REFUSED,
				"compose.yaml has a service %s already; choose another --name",
				p->host.name);
		if (!cli_given(cli, "drain"))
			p->drain_ms = CONTAINER_DRAIN_MS;
		return containers_place_proxy(cli->conf, &p->host, e);
	}
	rc = far_host_look(&p->host, true, &host, e);
	if (rc == 0 && (rc = site_ssh_check_key(cli->conf, p, e)) == ERR_REFUSED)
		err_wrap(e, "choose another --name or --dir");
	return rc;
}

static void print_for_programs(const struct cli *cli, const struct conf_proxy *p, const char *did)
{
	const char *listen = conf_address_is_on(p->listen) ? p->listen : "";

	if (cli->output == OUTPUT_JSON)
		output_json(stdout, json_pack("{s:s,s:s,s:s,s:s}", "name", p->host.name, "did", did,
					      "listen", listen, "socket", p->socket));
	else
		printf("name\tdid\tlisten\tsocket\n%s\t%s\t%s\t%s\n", p->host.name, did, listen,
		       p->socket);
}

static const char *describe_tls(const struct conf_proxy *p)
{
	if (p->tls_cert[0])
		return "on";
	if (p->tls == CONF_TLS_AUTO)
		return "off, or self-signed while an imported account needs it";
	return p->tls == CONF_TLS_YES ? "self-signed" : "off";
}

static void print_installed(const struct site_job *job)
{
	const struct conf_proxy *p = job->proxy;

	if (site_of(p))
		printf("%s: %s and serving%s\n", p->host.name,
		       job->changed ? "installed" : "unchanged", job->note);
	else
		printf("%s: its files are in %s; run 'drover proxy' in a copy of that directory\n",
		       p->host.name, bundle_path(job->conf, p, NULL).text);
	printf("\nSettings for applications on its host:\n");
	if (conf_address_is_any(p->listen))
		printf("Host:     127.0.0.1:%u\n", conf_address_port(p->listen));
	else if (conf_address_is_on(p->listen))
		printf("Host:     %s\n", p->listen);
	if (p->host.control == CONF_CONTROL_CONTAINER)
		printf("          %s:%u from containers in the network %s\n", p->host.name,
		       conf_address_port(p->host.peer), p->host.network);
	if (p->socket[0])
		printf("Socket:   %s\n", p->socket);
	printf("TLS:      %s\n", describe_tls(p));
	printf("User:     one with a password ('drover user add NAME --role writer --password')\n");
}

static int run_install(struct cli *cli)
{
	char name[LINK_NAME_MAX];
	struct conf_proxy p;
	struct err e = {0};

	if (choose_name(cli, name, &e) || proxy_settings(cli, name, &p, &e) ||
	    choose_site(cli, name, &p, &e) || check_flags(cli, &p, &e) ||
	    life_learn_members(cli, &e) ||
	    (!conf_proxy_find(cli->conf, name) && preflight(cli, &p, &e)) ||
	    admin_lock_take(cli->conf, &(struct node_set){0}, &e))
		return cli_fail(cli, &e);
	struct site_job job = {.conf = cli->conf,
			       .proxy = &p,
			       .restart = cli_flag(cli, "restart"),
			       .no_systemd = cli_flag(cli, "no-systemd")};
	int rc = installed_apply(cli, &job, &e);
	admin_lock_release();
	if (rc == ERR_IO && !job.restart && p.host.control == CONF_CONTROL_SSH &&
	    conf_proxy_find(cli->conf, name))
		fprintf(stderr, "Another address with the same port, or a socket outside /run, "
				"needs --restart.\n");
	if (rc)
		return cli_fail(cli, &e);
	if (cli->output == OUTPUT_TABLE)
		print_installed(&job);
	else
		print_for_programs(cli, &p, job.changed ? "installed" : "unchanged");
	return EXIT_DONE;
}

static int run_remove(struct cli *cli)
{
	const struct conf_proxy *p = conf_proxy_find(cli->conf, cli->argv[0]);
	bool lost = cli_flag(cli, "lost"), registered;
	struct err e = {0};

	if (!p)
		return cli_usage(cli, "%s has no [proxy %s]", cli->conf->path, cli->argv[0]);
	if (lost && p->host.control == CONF_CONTROL_CONTAINER)
		return cli_usage(cli, "--lost applies only to a proxy on another host");
	if (!cli->dry_run) {
		if (!cli_confirm(cli, "Remove the proxy %s? Its applications lose their database.",
				 p->host.name))
			return EXIT_REFUSED;
		/* The proxy is not stopped unless the cluster can be asked to drop its user. */
		if (bundle_is_registered(cli, p, &registered, &e) ||
		    installed_remove(cli, p, lost, &e))
			return cli_fail(cli, &e);
		event_record(cli, "removed the proxy %s", p->host.name);
	}
	if (cli->output != OUTPUT_TABLE)
		print_for_programs(cli, p, cli->dry_run ? "would_remove" : "removed");
	else if (cli->dry_run)
		printf("would remove the proxy %s and revoke its key\n", p->host.name);
	else
		printf("%s: its key is revoked; %s\n", p->host.name,
		       site_of(p) && !lost ? "it was stopped and removed"
					   : "stop it if it still runs");
	return EXIT_DONE;
}

static const struct flag install_flags[] = {
	{"name", 0, FLAG_TEXT, "NAME", NULL,
	 "name of the proxy and its user (default: proxy-HOST, or proxy without a host)"},
	PROXY_FLAGS,
	{"dir", 0, FLAG_TEXT, "DIR", CONTROL_STATE_DIR,
	 "where its directory is created on the host"},
	{"no-systemd", 0, FLAG_BOOL, NULL, NULL, "install no systemd unit; cron starts it at boot"},
	{"restart", 0, FLAG_BOOL, NULL, NULL,
	 "stop and start a running proxy, which refuses clients meanwhile"},
	{"container", 0, FLAG_BOOL, NULL, NULL,
	 "run it beside the cluster's containers, with --drain 2s, and add it to compose.yaml"},
	{"files-only", 0, FLAG_BOOL, NULL, NULL,
	 "only create its user and its files, for example for Kubernetes"},
	{0},
};

const struct command command_proxy_install = {
	.name = "proxy install",
	.arguments = "[HOST]",
	.arguments_max = 1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "install a proxy on a host over ssh, or change its settings",
	.details = "HOST is [USER@]HOST[:PORT], which ssh must reach without a password. The proxy "
		   "gets its own key and starts at boot. It is safe to repeat: settings that are "
		   "not given are kept, and a proxy on a host is replaced without refusing a "
		   "connection. See drover-proxies(7).",
	.flags = install_flags,
	.run = run_install,
};

static const struct flag remove_flags[] = {
	{"lost", 0, FLAG_BOOL, NULL, NULL, "do not contact its host; only revoke its key"},
	{0},
};

const struct command command_proxy_remove = {
	.name = "proxy remove",
	.arguments = "PROXY",
	.arguments_min = 1,
	.arguments_max = 1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_DESTRUCTIVE,
	.help = "stop an installed proxy, delete its files and revoke its key",
	.flags = remove_flags,
	.run = run_remove,
};
