#include "console/cluster/control/cleanup.h"
#include "console/data/migrate/move.h"
#include "console/data/migrate/server_url.h"
#include "console/text/display.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <strings.h>

#define URL "mysql://USER@HOST:PORT/DATABASE[,...]"

/* clang-format off */
#define STEP_FLAGS \
	{"check", 0, FLAG_BOOL, NULL, NULL, "only list what would fail or differ"}, \
	{"users", 0, FLAG_BOOL, NULL, NULL, "also copy the accounts and their grants"}, \
	{"follow", 'f', FLAG_BOOL, NULL, NULL, "keep applying the source's changes"}, \
	{"verify", 0, FLAG_BOOL, NULL, NULL, "compare the definitions and all rows"}, \
	{"cutover", 0, FLAG_BOOL, NULL, NULL, "apply the last changes and open the copy for writes"}, \
	{"restart", 0, FLAG_BOOL, NULL, NULL, "discard the copy and make a new one"}, \
	{"skip-schema-change", 0, FLAG_TEXT, "POSITION", NULL, "go past a schema change that you have made yourself"}, \
	{"force", 0, FLAG_BOOL, NULL, NULL, "cut over without checks, or return to a changed target"}
#define SERVER_FLAGS \
	{"password", 'p', FLAG_BOOL, NULL, NULL, "ask for the server's password"}, \
	{"defaults-file", 0, FLAG_TEXT, "FILE", NULL, "read this option file instead of ~/.my.cnf"}, \
	{"ssl-mode", 0, FLAG_TEXT, "MODE", NULL, "DISABLED, PREFERRED, REQUIRED, VERIFY_CA or VERIFY_IDENTITY"}, \
	{"ssl-ca", 0, FLAG_TEXT, "FILE", NULL, "verify the server with this authority"}, \
	{"ssl-cert", 0, FLAG_TEXT, "FILE", NULL, "the client's certificate"}, \
	{"ssl-key", 0, FLAG_TEXT, "FILE", NULL, "its key"}, \
	{"ssl-verify-server-cert", 0, FLAG_BOOL, NULL, NULL, "the same as --ssl-mode VERIFY_IDENTITY"}
/* clang-format on */

static const struct flag import_flags[] = {
	STEP_FLAGS,
	{"settings", 0, FLAG_BOOL, NULL, NULL,
	 "take over sql_mode, time zone, isolation level and character set"},
	{"timeout", 't', FLAG_DURATION, "TIME", "60s",
	 "how long a cutover waits for the source to stop"},
	{"quiet-time", 0, FLAG_DURATION, "TIME", "2s",
	 "how long the source must have had no write"},
	{"watch", 0, FLAG_DURATION, "TIME", "10s", "how long to look for writes after the cutover"},
	SERVER_FLAGS,
	{0},
};

static const struct flag export_flags[] = {
	STEP_FLAGS,
	{"release-log", 0, FLAG_BOOL, NULL, NULL, "only stop keeping the log for this export"},
	{"watch", 0, FLAG_DURATION, "TIME", "0", "how long to look for writes after the cutover"},
	SERVER_FLAGS,
	{0},
};

static int by_name(const void *a, const void *b)
{
	return strcasecmp(*(const char *const *)a, *(const char *const *)b);
}

/* They are sorted, so that all commands claim them in the same order. */
static int split_databases(char *list, struct migration *m, struct err *e)
{
	for (char *name; (name = strsep(&list, ","));) {
		if (!name[0])
			return err_set(e, ERR_INVALID, "a database is missing; the form is " URL);
		if (m->databases_n == MIGRATION_DATABASES_MAX)
			return err_set(e, ERR_INVALID, "one command takes at most %d databases",
				       MIGRATION_DATABASES_MAX);
		m->databases[m->databases_n++] = name;
	}
	qsort(m->databases, m->databases_n, sizeof m->databases[0], by_name);
	for (size_t i = 1; i < m->databases_n; i++) {
		if (by_name(&m->databases[i - 1], &m->databases[i]) == 0)
			return err_set(e, ERR_INVALID,
				       "database %s is named twice; drover ignores case in names",
				       m->databases[i]);
	}
	return 0;
}

static int read_options(const struct cli *cli, bool exports, struct move_options *o, struct err *e)
{
	*o = (struct move_options){
		.output = cli->output,
		.checks = cli_flag(cli, "check"),
		.follows = cli_flag(cli, "follow") && !cli_flag(cli, "cutover"),
		.verifies = cli_flag(cli, "verify"),
		.cuts_over = cli_flag(cli, "cutover"),
		.restarts = cli_flag(cli, "restart"),
		.forces = cli_flag(cli, "force"),
		.releases_log = exports && cli_flag(cli, "release-log"),
		.timeout_ms = exports ? 0 : cli_duration_ms(cli, "timeout"),
		.quiet_ms = exports ? 0 : cli_duration_ms(cli, "quiet-time"),
		.watch_ms = cli_duration_ms(cli, "watch"),
	};
	bool waits = !exports && (cli_given(cli, "timeout") || cli_given(cli, "quiet-time"));

	if (o->output == OUTPUT_TSV)
		return err_set(e, ERR_INVALID, "this command has no TSV output; use -o json");
	if (!o->cuts_over && (waits || cli_given(cli, "watch")))
		return err_set(e, ERR_INVALID,
			       "--timeout, --quiet-time and --watch need --cutover");
	if (o->forces && waits)
		return err_set(e, ERR_INVALID,
			       "--force does not wait; leave out --timeout and --quiet-time");
	if ((o->checks || o->releases_log || o->restarts) && cli_given(cli, "skip-schema-change"))
		return err_set(e, ERR_INVALID, "--skip-schema-change has no effect on this step");
	if (o->checks && (o->verifies || o->cuts_over))
		return err_set(e, ERR_INVALID,
			       "--check changes nothing; run --verify and --cutover without it");
	if (o->releases_log && (o->checks || o->follows || o->verifies || o->cuts_over ||
				o->restarts || o->forces || cli_flag(cli, "users")))
		return err_set(e, ERR_INVALID, "--release-log cannot be combined with other steps");
	return 0;
}

static int read_skipped(const struct cli *cli, struct source_position *ret_position, struct err *e)
{
	const char *text = cli_text(cli, "skip-schema-change");
	char more;

	if (!cli_given(cli, "skip-schema-change") ||
	    (!text[strspn(text, "0123456789:")] &&
	     sscanf(text, "%19" SCNu64 ":%19" SCNu64 "%c", &ret_position->file,
		    &ret_position->offset, &more) == 2 &&
	     ret_position->offset))
		return 0;
	return err_set(e, ERR_INVALID,
		       "--skip-schema-change takes the position from the error, such as 12:4711");
}

static void catch_signals(void)
{
	bool under_nohup = signal(SIGHUP, SIG_IGN) == SIG_IGN;

	cli_catch_end();
	if (under_nohup)
		signal(SIGHUP, SIG_IGN);
	signal(SIGPIPE, SIG_IGN);
}

/* Prints the error with control characters escaped, since the message may quote the data. */
static int fail(struct cli *cli, const struct err *e)
{
	struct err shown = {.code = e->code};
	FILE *text = fmemopen(shown.text, sizeof shown.text - 1, "w");

	if (text) {
		display_put(text, slice_str(e->text), SIZE_MAX);
		fclose(text);
	}
	return cli_fail(cli, &shown);
}

static int migrate(struct cli *cli, bool exports)
{
	struct side server = {0};
	struct side cluster = {.flavor = FLAVOR_DROVER, .name = "the cluster", .cli = cli};
	struct progress progress;
	struct migration m = {
		.source = exports ? &cluster : &server,
		.target = exports ? &server : &cluster,
		.follows = cli_flag(cli, "follow"),
		.copies_users = cli_flag(cli, "users"),
		.copies_settings = !exports && cli_flag(cli, "settings"),
		.progress = &progress,
	};
	struct move_options o;
	struct err e = {0};
	enum move_failure failure = MOVE_FAILED;

	if (read_options(cli, exports, &o, &e) || read_skipped(cli, &m.skipped, &e) ||
	    server_url_read(cli, &server, &e) || split_databases(server.address.url.path, &m, &e))
		return fail(cli, &e);
	/* OpenSSL takes 50 ms to read the system's authorities for each connection, even if the
	 * mode does not use them. The cluster's certificates are pinned. */
	if (server.address.tls < MYSQL_TLS_VERIFY_CA)
		setenv("SSL_CERT_FILE", "/dev/null", 1);
	/* The check of an import starts a temporary node. */
	if (!exports && cleanup_start(&e))
		return fail(cli, &e);
	int rc = o.releases_log ? 0 : server_url_probe(&server, &e);
	if (rc && !(remote_may_retry(&e) && !exports && o.cuts_over && o.forces))
		return fail(cli, &e);
	if (!o.releases_log && mysql_link_skips_host_name(&server.address))
		fprintf(stderr,
			"drover %s: this libmariadb checks the certificate's authority, but "
			"not its name, for a server on this machine\n",
			cli->command->name);
	if (cli_connect(cli))
		return cli_fail(cli, &cli->err);
	cli_connect_any(cli);
	catch_signals();
	progress_init(&progress);
	if (move_run(&m, &o, &failure, &e) == 0)
		return EXIT_DONE;
	if (failure == MOVE_INTERRUPTED)
		return EXIT_INTERRUPTED;
	int code = fail(cli, &e);
	return failure == MOVE_DIFFERS ? EXIT_VIOLATION : code;
}

static int run_import(struct cli *cli)
{
	return migrate(cli, false);
}

static int run_export(struct cli *cli)
{
	return migrate(cli, true);
}

static bool asks_password(const struct cli *cli)
{
	return cli_flag(cli, "password");
}

const struct command command_import = {
	.name = "import",
	.arguments = "URL",
	.arguments_min = 1,
	.arguments_max = 1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "move databases from a running MySQL or MariaDB server",
	.details =
		"URL is " URL ". The command copies the databases, or brings an earlier copy up to "
		"date, and can be repeated after any interruption. The copy is read-only until "
		"--cutover. "
		"--verify and --cutover can run beside --follow. The password comes from "
		"MYSQL_PWD, "
		"~/.my.cnf or a prompt. It exits with 7 if the sides differ, and with 8 if it "
		"cannot go "
		"on. See drover-migrate(7).",
	.flags = import_flags,
	.run = run_import,
	.asks_password = asks_password,
};

const struct command command_export = {
	.name = "export",
	.arguments = "URL",
	.arguments_min = 1,
	.arguments_max = 1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "move databases to a MySQL or MariaDB server",
	.details = "This is the reverse of import; URL is " URL
		   ". After an import's cutover it continues into "
		   "the old server without copying. --cutover makes the cluster's databases "
		   "read-only. See "
		   "drover-migrate(7).",
	.flags = export_flags,
	.run = run_export,
	.asks_password = asks_password,
};
