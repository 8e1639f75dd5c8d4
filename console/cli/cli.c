#include "console/cli/cli.h"

#include "console/cli/home.h"

#include "common/tls/cert.h"
#include "console/cli/help.h"

#include <errno.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <termios.h>
#include <time.h>
#include <unistd.h>

#define CONNECT_ANY_MS 1000

static volatile sig_atomic_t interrupted;

static void on_interrupt(int number)
{
	(void)number;
	interrupted = 1;
}

void cli_catch_interrupt(void)
{
	/* Without SA_RESTART, so that waiting for input or sleeping ends. With SA_RESETHAND, so
	 * that a second ^C ends a program that does not react. */
	struct sigaction on = {.sa_handler = on_interrupt, .sa_flags = (int)SA_RESETHAND};

	sigaction(SIGINT, &on, NULL);
}

void cli_catch_end(void)
{
	struct sigaction on = {.sa_handler = on_interrupt, .sa_flags = (int)SA_RESETHAND};

	sigaction(SIGTERM, &on, NULL);
	sigaction(SIGHUP, &on, NULL);
}

bool cli_interrupted(void)
{
	return interrupted != 0;
}

void cli_go_on(void)
{
	interrupted = 0;
}

void cli_sleep_ms(uint64_t ms)
{
	struct timespec left = {(time_t)(ms / 1000), (long)(ms % 1000) * 1000000};

	if (!interrupted)
		nanosleep(&left, NULL);
}

static int load_own_settings(struct console_conf *ret_conf, struct err *e)
{
	char path[CONF_PATH_MAX];

	if (!home_settings(path, sizeof path))
		return 0;
	int rc = console_conf_load(path, ret_conf, e);
	/* An unreadable home directory, for example under sudo, is no error. */
	return rc == ERR_IO ? 0 : rc;
}

static bool choose_color(const struct console_conf *own)
{
	const char *no = getenv("NO_COLOR");
	const char *term = getenv("TERM");

	if ((no && no[0]) || (term && strcmp(term, "dumb") == 0))
		return false;
	if (own->color != CONF_COLOR_AUTO)
		return own->color == CONF_COLOR_ALWAYS;
	return isatty(STDOUT_FILENO) && term && term[0];
}

int cli_init(struct cli *cli, struct err *e)
{
	const char *output = getenv("DROVER_OUTPUT");
	int rc = load_own_settings(&cli->own, e);

	if (rc)
		return rc;
	cli->color = choose_color(&cli->own);
	cli->output = (enum output)cli->own.output;
	if (output && output[0] && !output_parse(output, &cli->output))
		return err_set(e, ERR_INVALID,
			       "DROVER_OUTPUT is '%s'; it must be table, json or tsv", output);
	return 0;
}

/* Reports that the file does not exist. For a relative path the message includes the current
 * directory. */
static int tell_where(const struct cli *cli, const char *path, struct err *e)
{
	char here[CONF_PATH_MAX] = "";
	const char *whence = cli->config ? "-c" : "DROVER_CONFIG";
	bool relative = path[0] != '/' && getcwd(here, sizeof here);

	return err_set(e, ERR_NOT_FOUND, "file %s%s%s, named by %s, does not exist%s", here,
		       relative ? "/" : "", path, whence,
		       relative && !cli->config ? "; use an absolute path" : "");
}

static void warn_of_restore(const struct cli *cli)
{
	char path[CONF_PATH_MAX + 32];

	snprintf(path, sizeof path, "%s/" CLI_RESTORE_FILE, cli->conf->dir);
	if (access(path, F_OK) == 0 && cli->command && strcmp(cli->command->name, "restore") != 0)
		fprintf(stderr,
			"drover: the restore of this cluster has not finished, so data may be "
			"missing. If it was interrupted, repeat it; to abandon it, remove %s\n",
			path);
}

int cli_load(struct cli *cli, struct err *e)
{
	char found[CONF_PATH_MAX];
	const char *given = getenv("DROVER_CONFIG");
	const char *path = cli->config ? cli->config : given;
	int rc;

	if (!path || !path[0]) {
		rc = cluster_conf_find(".", found, sizeof found, e);
		if (rc)
			return rc;
		path = found;
	}
	struct cluster_conf *conf = malloc(sizeof *conf);
	if (!conf)
		return err_set(e, ERR_NOMEM, "out of memory for the cluster file");
	rc = cluster_conf_load(path, conf, e);
	if (rc) {
		free(conf);
		return rc == ERR_NOT_FOUND ? tell_where(cli, path, e) : rc;
	}
	free(cli->conf);
	cli->conf = conf;
	if (e) /* not during completion */
		warn_of_restore(cli);
	return 0;
}

void cli_done(struct cli *cli)
{
	client_free(cli->client);
	if (cli->hub)
		hub_free(cli->hub);
	free(cli->conf);
	cli->client = NULL;
	cli->hub = NULL;
	cli->conf = NULL;
}

/* A node is identified by its public key in cluster.ini; no other key is accepted. */
static bool trust_nodes(void *ctx, struct link_identity *claimed, enum link_purpose purpose)
{
	const struct cluster_conf *conf = ctx;

	(void)purpose;
	if (claimed->kind != LINK_NODE)
		return false;
	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		const struct conf_node *node = &conf->nodes[i];
		if (node->id == claimed->node_id)
			return claimed->role = LINK_ROLE_NODE,
			       conf_has_key(node) &&
				       memcmp(node->key, claimed->key, LINK_KEY_BYTES) == 0;
	}
	return false;
}

/* Renews the user's expired certificate, which is possible if the CA key is on this machine. */
static bool renew_own_certificate(const struct cli *cli)
{
	const struct cluster_conf *conf = cli->conf;
	struct cert_request r = {.kind = LINK_USER, .for_s = CERT_S};

	memcpy(r.name, conf->user, sizeof r.name);
	if (cert_issue_file(conf->id, conf->tls.ca_key, &r, conf->user_key, conf->tls.cert, NULL))
		return false;
	fprintf(stderr, "drover %s: the certificate of user %s had expired and was renewed\n",
		cli->command->name, conf->user);
	return true;
}

/* Loads the user's certificate if the cluster uses TLS. Otherwise both stay NULL. */
static int load_certificates(struct cli *cli, char *ca, char *cert, struct hub_options *o,
			     struct err *e)
{
	const struct conf_tls *tls = &cli->conf->tls;
	struct cert_info info;

	if (!conf_tls_on(tls))
		return 0;
	int rc = cert_load(tls->ca, ca, e);
	if (rc == 0)
		rc = cert_load(tls->cert, cert, e);
	if (rc == 0)
		rc = cert_read(cert, &info, e);
	if (rc)
		return rc;
	if (cert_days_left(&info) < 0 && renew_own_certificate(cli))
		rc = cert_load(tls->cert, cert, e);
	else if (cert_days_left(&info) < CERT_WARN_DAYS)
		fprintf(stderr,
			"drover %s: the certificate of user %s expires in %lld days (drover cert "
			"renew %s)\n",
			cli->command->name, cli->conf->user, (long long)cert_days_left(&info),
			cli->conf->user);
	o->authority = ca;
	o->certificate = cert;
	return rc;
}

static int make_hub(struct cli *cli, struct err *e)
{
	char ca[CERT_CHAIN_MAX], cert[CERT_CHAIN_MAX];
	struct hub_options o = {
		.cluster_id = cli->conf->id,
		.self.kind = LINK_USER,
		.trust = trust_nodes,
		.trust_ctx = cli->conf,
	};
	sigset_t all, before;
	int rc;

	if (cli->hub)
		return 0;
	rc = key_load(cli->conf->user_key, o.secret, o.self.key, e);
	if (rc) {
		err_wrap(e, "the key of user %s", cli->conf->user);
		return rc;
	}
	snprintf(o.self.name, sizeof o.self.name, "%s", cli->conf->user);
	rc = load_certificates(cli, ca, cert, &o, e);
	if (rc)
		return rc;
	/* The network's threads inherit this mask, so only the main thread receives signals. */
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	rc = hub_new(&cli->hub, &o, e);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	explicit_bzero(o.secret, sizeof o.secret);
	return rc;
}

void cli_disconnect(struct cli *cli)
{
	client_free(cli->client);
	cli->client = NULL;
}

int cli_connect_to(struct cli *cli, const struct client_node *nodes, size_t n, uint32_t connections)
{
	int rc = make_hub(cli, &cli->err);

	if (rc)
		return rc;
	cli_disconnect(cli);
	struct client_options o = {
		.hub = cli->hub,
		.nodes = nodes,
		.nodes_n = n,
		.connections = connections,
	};
	return client_new(&cli->client, &o, &cli->err);
}

int cli_connect(struct cli *cli)
{
	struct client_node nodes[CONF_NODES_MAX];

	if (cli->client)
		return 0;
	for (uint32_t i = 0; i < cli->conf->nodes_n; i++) {
		nodes[i] = (struct client_node){
			.id = cli->conf->nodes[i].id,
			.address = cli->conf->nodes[i].rpc,
		};
	}
	int rc = cli_connect_to(cli, nodes, cli->conf->nodes_n, 1);
	if (rc == 0)
		cli_ports.complete_members(cli);
	return rc;
}

int cli_exit_code(int code)
{
	switch (code) {
	case 0:
		return EXIT_DONE;
	case ERR_INVALID:
	case ERR_CONFIG:
		return EXIT_USAGE;
	case ERR_UNREACHABLE:
	case ERR_CLOSED:
		return EXIT_UNREACHABLE;
	case ERR_TIMEOUT:
	case ERR_UNKNOWN_OUTCOME:
		return EXIT_TIMED_OUT;
	case ERR_NO_QUORUM:
	case ERR_NOT_LEADER: /* after all attempts: there is no leader */
		return EXIT_NO_QUORUM;
	case ERR_REFUSED:
	case ERR_AUTH:
		return EXIT_REFUSED;
	default:
		return EXIT_FAILED;
	}
}

int cli_fail(struct cli *cli, const struct err *e)
{
	struct err explained = *e;

	if (cli_interrupted())
		return EXIT_INTERRUPTED;
	cli_ports.explain(cli, &explained);
	fprintf(stderr, "drover %s: %s\n", cli->command->name,
		explained.text[0] ? explained.text : err_meaning(e->code));
	return cli_exit_code(e->code);
}

int cli_number_within(const struct cli *cli, const char *name, int64_t least, int64_t most,
		      int64_t *ret_number, struct err *e)
{
	int64_t n = cli_number(cli, name);

	if (n < least || n > most)
		return err_set(e, ERR_INVALID, "--%s must be %lld to %lld", name, (long long)least,
			       (long long)most);
	*ret_number = n;
	return 0;
}

int cli_usage(struct cli *cli, const char *fmt, ...)
{
	va_list ap;

	fprintf(stderr, "drover %s: ", cli->command->name);
	va_start(ap, fmt);
	vfprintf(stderr, fmt, ap);
	va_end(ap);
	fprintf(stderr, "\nusage: ");
	help_synopsis(stderr, cli->command);
	fprintf(stderr, "\n");
	return EXIT_USAGE;
}

bool cli_confirm(struct cli *cli, const char *fmt, ...)
{
	char line[64];
	va_list ap;

	if (cli->yes)
		return true;
	va_start(ap, fmt);
	fflush(stdout);
	vfprintf(stderr, fmt, ap);
	va_end(ap);
	if (!isatty(STDIN_FILENO) || !isatty(STDERR_FILENO)) {
		fprintf(stderr,
			"\ndrover %s: cannot ask without a terminal; use --yes to confirm\n",
			cli->command->name);
		return false;
	}
	fprintf(stderr, " Continue? [y/N] ");
	fflush(stderr);
	if (!fgets(line, sizeof line, stdin)) {
		fprintf(stderr, "\n");
		return false;
	}
	line[strcspn(line, "\n")] = 0;
	return strcasecmp(line, "y") == 0 || strcasecmp(line, "yes") == 0;
}

int cli_read_hidden(char *ret_line, size_t size, struct err *e)
{
	struct termios before, hidden;

	if (tcgetattr(STDIN_FILENO, &before))
		return err_sys(e, ERR_IO, errno, "the terminal");
	hidden = before;
	hidden.c_lflag &= ~(tcflag_t)ECHO;
	tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden);
	bool got = fgets(ret_line, (int)size, stdin) != NULL;
	tcsetattr(STDIN_FILENO, TCSAFLUSH, &before);
	fputc('\n', stderr);
	return got ? 0 : err_set(e, ERR_INVALID, "nothing was typed");
}

bool cli_connect_any(struct cli *cli)
{
	if (cli_connect(cli))
		return false;
	for (unsigned ms = 0; ms < CONNECT_ANY_MS && !cli_interrupted(); ms += 5) {
		for (uint32_t i = 0; i < cli->conf->nodes_n; i++) {
			const struct rpc_conn *c = client_conn(cli->client, cli->conf->nodes[i].id);
			if (c && rpc_conn_is_up(c))
				return true;
		}
		cli_sleep_ms(5);
	}
	return false;
}
