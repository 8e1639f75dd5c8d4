/* proxy, and the subcommands that run on a proxy's own host. */
#include "console/proxy/proxy_command.h"

#include "console/cli/cli.h"
#include "console/cli/home.h"
#include "console/proxy/handover.h"
#include "console/proxy/probe.h"
#include "console/proxy/process.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SOCKET_BYTES_MAX 107
#define TLS_PATH_BYTES_MAX ((int)(CONF_LINE_MAX - sizeof "tls_cert = "))

static int take_path(const struct cli *cli, const char *flag, int bytes_max,
		     char ret_path[CONF_TEXT_MAX], struct err *e)
{
	const char *path = cli_text(cli, flag);

	if (path && (!path[0] || strlen(path) > (size_t)bytes_max))
		return err_set(e, ERR_INVALID, "--%s must be a path of 1 to %d bytes", flag,
			       bytes_max);
	if (path)
		snprintf(ret_path, CONF_TEXT_MAX, "%s", strcmp(path, "off") == 0 ? "" : path);
	return 0;
}

static int take_address(const struct cli *cli, const char *flag, char *ret_address, struct err *e)
{
	const char *text = cli_text(cli, flag);

	if (text && strcmp(text, "off") != 0 && !conf_address_port(text))
		return err_set(e, ERR_INVALID, "--%s must be HOST:PORT or off, not '%s'", flag,
			       text);
	if (text)
		snprintf(ret_address, CONF_ADDRESS_MAX, "%s", text);
	return 0;
}

static int take_addresses(const struct cli *cli, const char *name, struct conf_proxy *p,
			  struct err *e)
{
	static const struct conf_proxy defaults = {
		.listen = CONF_PROXY_LISTEN, .metrics = "off", .drain_ms = CONF_PROXY_DRAIN_MS};
	const struct conf_proxy *known = conf_proxy_find(cli->conf, name);

	*p = known ? *known : defaults;
	if (take_path(cli, "socket", SOCKET_BYTES_MAX, p->socket, e))
		return e->code;
	if (!known && p->socket[0])
		strcpy(p->listen, "off");
	return take_address(cli, "listen", p->listen, e);
}

static int take_tls(const struct cli *cli, struct conf_proxy *p, struct err *e)
{
	const char *mode = cli_text(cli, "tls");

	if (strcmp(mode, "yes") == 0)
		p->tls = CONF_TLS_YES;
	else if (strcmp(mode, "no") == 0)
		p->tls = CONF_TLS_NO;
	else if (strcmp(mode, "auto") != 0)
		return err_set(e, ERR_INVALID, "--tls must be auto, yes or no, not '%s'", mode);
	else if (cli_given(cli, "tls"))
		p->tls = CONF_TLS_AUTO;
	int rc = take_path(cli, "tls-cert", TLS_PATH_BYTES_MAX, p->tls_cert, e);
	return rc ? rc : take_path(cli, "tls-key", TLS_PATH_BYTES_MAX, p->tls_key, e);
}

int proxy_settings(const struct cli *cli, const char *name, struct conf_proxy *ret_proxy,
		   struct err *e)
{
	int rc = take_addresses(cli, name, ret_proxy, e);

	if (rc == 0)
		rc = take_address(cli, "metrics", ret_proxy->metrics, e);
	if (rc == 0)
		rc = take_tls(cli, ret_proxy, e);
	if (rc)
		return rc;
	if (cli_duration_ms(cli, "drain") > CONF_PROXY_DRAIN_MS_MAX)
		return err_set(e, ERR_INVALID, "--drain must be at most 1h");
	if (cli_given(cli, "drain"))
		ret_proxy->drain_ms = (uint32_t)cli_duration_ms(cli, "drain");
	if (cli_given(cli, "listen") || cli_flag(cli, "insecure"))
		ret_proxy->insecure = cli_flag(cli, "insecure");
	ret_proxy->no_replay |= cli_flag(cli, "no-replay");
	return conf_proxy_check(ret_proxy, e);
}

static int find_members_file(const struct cli *cli, char ret_path[PATH_MAX], struct err *e)
{
	const struct cluster_conf *conf = cli->conf;
	char name[CONF_ID_MAX + 16];

	snprintf(name, sizeof name, "%s.members", conf->id);
	if (cli_given(cli, "members"))
		snprintf(ret_path, PATH_MAX, "%s", cli_text(cli, "members"));
	else if (access(conf->dir, W_OK) == 0)
		snprintf(ret_path, PATH_MAX, "%s/%s", conf->dir, name);
	else if (!home_state(name, ret_path, PATH_MAX) || !home_make_dir(ret_path))
		return err_set(e, ERR_CONFIG,
			       "cannot save the cluster's members in %s or the home directory; "
			       "name a writable file with --members",
			       conf->dir);
	return 0;
}

static int run_proxy(struct cli *cli)
{
	static struct cluster_conf conf;
	static struct conf_proxy settings;
	static char members[PATH_MAX];
	const struct process_options o = {&conf, &settings, members, cli_text(cli, "pid-file")};
	struct err e = {0};

	conf = *cli->conf;
	if (proxy_settings(cli, conf.user, &settings, &e) == 0 &&
	    find_members_file(cli, members, &e) == 0)
		process_run(&o, &e);
	return cli_fail(cli, &e);
}

static int run_reload(struct cli *cli)
{
	struct err e = {0};
	pid_t successor = 0;
	char *end;
	long pid = strtol(cli->argv[0], &end, 10);

	if (*end || pid < 1 || pid > INT_MAX)
		return cli_usage(cli, "'%s' is not a process id", cli->argv[0]);
	if (handover_request((pid_t)pid, &successor, &e))
		return cli_fail(cli, &e);
	printf("process %d serves new clients; %ld drains its connections\n", (int)successor, pid);
	return EXIT_DONE;
}

static int run_check(struct cli *cli)
{
	struct conf_proxy p;
	struct err e = {0};
	int rc = take_addresses(cli, cli->conf->user, &p, &e);

	p.insecure = true; /* nothing listens here */
	if (rc || conf_proxy_check(&p, &e) || probe_proxy(&p, cli_duration_ms(cli, "timeout"), &e))
		return cli_fail(cli, &e);
	printf("MySQL clients can connect\n");
	return EXIT_DONE;
}

static const struct command reload = {
	.name = "proxy reload",
	.arguments = "PID",
	.arguments_min = 1,
	.arguments_max = 1,
	.help = "replace a proxy on this host without refusing a connection",
	.details = "The proxy starts its program again with the same arguments, and passes its "
		   "connections on once the new process is ready; those with TLS are drained. If "
		   "that fails, it goes on serving.",
	.run = run_reload,
};

static const struct flag check_flags[] = {
	PROXY_ADDRESS_FLAGS,
	{"timeout", 't', FLAG_DURATION, "TIME", "5s", "time limit for each address"},
	{0},
};

static const struct command check = {
	.name = "proxy check",
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_READS,
	.help = "test whether a proxy on this host accepts clients",
	.details = "Waits for a MySQL greeting, which a proxy sends once it reaches a node. That "
		   "needs "
		   "no quorum; to test for one, use /health at the address of --metrics.",
	.flags = check_flags,
	.run = run_check,
};

static const struct flag flags[] = {
	PROXY_FLAGS,
	{"members", 0, FLAG_TEXT, "FILE", NULL,
	 "where the members are saved (default: CLUSTER.members beside the cluster file, or in "
	 "~/.local/state/drover)"},
	{"pid-file", 0, FLAG_TEXT, "FILE", NULL, "write the id of the serving process there"},
	{0},
};

extern const struct command command_proxy_install, command_proxy_remove;
static const struct command *const parts[] = {&command_proxy_install, &command_proxy_remove,
					      &reload, &check, NULL};

const struct command command_proxy = {
	.name = "proxy",
	.arguments = "[install|remove|reload|check]",
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_TERMINAL,
	.help = "give MySQL applications one address that survives a dead node",
	.details = "Runs in the foreground, on the application's host. Clients need an account "
		   "with a password. SIGTERM or ^C drains the connections, and a second signal "
		   "ends the proxy at once. See drover-proxies(7).",
	.flags = flags,
	.run = run_proxy,
	.parts = parts,
};
