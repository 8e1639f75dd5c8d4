#include "console/testing/stress/target.h"

#include "common/host.h"
#include "console/cli/cli.h"

#include <errno.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define BYTE_ORDER_MARK "\xef\xbb\xbf"
#define FILES_PER_WORKER 3 /* its connection, and a socket pair in libcurl */
#define FILES_SPARE 256

static int open_native(struct stress_target *t, struct cli *cli, struct load_options *o,
		       struct err *e)
{
	static const char *const others[] = {"user", "password-file", "token-file", "tls",
					     "tls-ca"};
	int64_t connections = 0;

	for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
		if (cli_given(cli, others[i]))
			return err_set(e, ERR_INVALID,
				       "--%s does not apply to --protocol native, which takes its "
				       "user and TLS settings from the cluster file (-c)",
				       others[i]);
	}
	int rc = cli_number_within(cli, "connections", 1, 64, &connections, e);
	if (rc == 0)
		rc = load_hosts_connect(cli, cli_text(cli, "hosts"), (uint32_t)connections,
					&t->hosts, e);
	o->client = cli->client;
	o->hosts = t->hosts.ids;
	o->hosts_n = t->hosts.n;
	return rc;
}

static int check_flags(const struct stress_target *t, const struct cli *cli, struct err *e)
{
	bool mysql = t->channels.protocol == CHANNEL_MYSQL;

	if (cli_given(cli, "connections"))
		return err_set(e, ERR_INVALID,
			       "--connections does not apply to --protocol %s, where each worker "
			       "has one connection; use --concurrency",
			       t->protocol);
	if (mysql && t->channels.timeout_ms % 1000)
		return err_set(e, ERR_INVALID,
			       "--timeout must be whole seconds with --protocol mysql");
	if (!mysql && cli_number(cli, "batch") > CHANNEL_HTTP_BATCH_MAX)
		return err_set(e, ERR_INVALID, "--batch is limited to %d with --protocol http",
			       CHANNEL_HTTP_BATCH_MAX);
	if (mysql && cli_given(cli, "token-file"))
		return err_set(
			e, ERR_INVALID,
			"--token-file needs --protocol http; use --user and --password-file");
	if (cli_given(cli, "token-file") && cli_given(cli, "user"))
		return err_set(e, ERR_INVALID, "use either --token-file or --user, not both");
	if (cli_given(cli, "user") != cli_given(cli, "password-file") ||
	    (cli_given(cli, "user") && !cli_text(cli, "user")[0]))
		return err_set(e, ERR_INVALID,
			       "a login needs both --user NAME and --password-file FILE");
	return 0;
}

/* Reads the first line of the file that the flag names. *ret_secret stays NULL without the flag. */
static int read_secret(struct stress_target *t, const struct cli *cli, const char *flag,
		       const char **ret_secret, struct err *e)
{
	const char *path = cli_text(cli, flag);
	char *text = t->secret;

	if (!path)
		return 0;
	FILE *f = fopen(path, "re");
	bool unreadable = !f || (!fgets(text, sizeof t->secret, f) && ferror(f));
	if (unreadable)
		err_sys(e, ERR_INVALID, errno, "cannot read --%s %s", flag, path);
	if (f)
		fclose(f);
	if (unreadable)
		return e->code;
	text[strcspn(text, "\r\n")] = 0;
	bool too_long = strlen(text) == sizeof t->secret - 1;
	if (slice_begins(slice_str(text), BYTE_ORDER_MARK))
		text += strlen(BYTE_ORDER_MARK);
	if (too_long || !text[0])
		return err_set(e, ERR_INVALID, "the first line of --%s %s is %s", flag, path,
			       too_long ? "too long" : "empty");
	*ret_secret = text;
	return 0;
}

/* The default follows the nodes: those of a cluster with TLS require it beyond loopback, and on
 * loopback they serve plain HTTP. */
static int choose_tls(struct stress_target *t, const struct cli *cli, struct err *e)
{
	const char *mode = cli_text(cli, "tls"), *ca = cli_text(cli, "tls-ca");
	bool yes = strcmp(mode, "yes") == 0, no = strcmp(mode, "no") == 0;
	bool cluster_has_tls = conf_tls_on(&cli->conf->tls);

	if (!yes && !no && strcmp(mode, "auto") != 0)
		return err_set(e, ERR_INVALID, "--tls takes auto, yes or no, not '%s'", mode);
	if (no && ca)
		return err_set(e, ERR_INVALID, "--tls-ca contradicts --tls no");
	if (ca && access(ca, R_OK) != 0)
		return err_sys(e, ERR_INVALID, errno, "cannot read --tls-ca %s", ca);
	t->channels.ca_file = ca ? ca : cluster_has_tls ? cli->conf->tls.ca : NULL;
	for (size_t i = 0; i < t->hosts.n; i++) {
		struct channel_host *host = &t->hosts.ports[i];
		host->tls =
			yes || ca || (!no && cluster_has_tls && !host_is_loopback(host->address));
	}
	return 0;
}

static int allow_connections(uint32_t workers, struct err *e)
{
	rlim_t needed = (rlim_t)workers * FILES_PER_WORKER + FILES_SPARE;
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= needed)
		return 0;
	limit.rlim_cur = needed;
	if (setrlimit(RLIMIT_NOFILE, &limit) == 0)
		return 0;
	return err_set(e, ERR_INVALID,
		       "--concurrency %u needs up to %llu open files, but the limit is %llu; lower "
		       "it, or raise ulimit -Hn",
		       workers, (unsigned long long)needed, (unsigned long long)limit.rlim_max);
}

static int probe(const struct stress_target *t, size_t i, struct err *e)
{
	const struct channel_host *host = &t->hosts.ports[i];
	struct err why = {0};
	int rc = channel_probe(&t->channels, i, &why);

	if (rc != ERR_UNREACHABLE && rc != ERR_CLOSED)
		return rc ? err_set(e, rc, "%s", why.text) : 0;
	return err_set(e, rc,
		       "cannot connect over %s %s TLS: %.300s; check that a node serves %s there, "
		       "and check %s",
		       t->protocol, host->tls ? "with" : "without", why.text, t->protocol,
		       host->tls ? "--tls and --tls-ca" : "--tls");
}

static int open_channels(struct stress_target *t, struct cli *cli, struct load_options *o,
			 struct err *e)
{
	struct channel_options *c = &t->channels;

	*c = (struct channel_options){
		.protocol = strcmp(t->protocol, "mysql") == 0 ? CHANNEL_MYSQL : CHANNEL_HTTP,
		.hosts = t->hosts.ports,
		.namespace = o->namespace,
		.user = cli_text(cli, "user"),
		.timeout_ms = o->timeout_ms,
	};
	int rc = check_flags(t, cli, e);
	if (rc == 0)
		rc = read_secret(t, cli, "password-file", &c->password, e);
	if (rc == 0)
		rc = read_secret(t, cli, "token-file", &c->token, e);
	if (rc == 0)
		rc = allow_connections(o->workers, e);
	if (rc == 0)
		rc = load_hosts_find(cli, cli_text(cli, "hosts"), t->protocol, &t->hosts, e);
	if (rc == 0)
		rc = choose_tls(t, cli, e);
	c->hosts_n = t->hosts.n;
	for (size_t i = 0; rc == 0 && i < t->hosts.n; i++)
		rc = probe(t, i, e);
	o->channels = c;
	return rc;
}

int stress_target_open(struct stress_target *t, struct cli *cli, struct load_options *o,
		       struct err *e)
{
	t->protocol = cli_text(cli, "protocol");
	if (strcmp(t->protocol, "native") == 0)
		return open_native(t, cli, o, e);
	if (strcmp(t->protocol, "mysql") == 0 || strcmp(t->protocol, "http") == 0)
		return open_channels(t, cli, o, e);
	return err_set(e, ERR_INVALID, "--protocol takes native, mysql or http, not '%s'",
		       t->protocol);
}
