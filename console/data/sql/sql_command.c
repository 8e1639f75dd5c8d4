/* drover sql */
#include "console/cluster/reach.h"
#include "console/data/sql/prompt.h"
#include "console/data/sql/request.h"
#include "console/cli/cli.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

struct sql_run {
	struct cli *cli;
	struct requester *requester;
	uint32_t timeout_ms, limit_ms;
	uint32_t max_rows;
	bool read_only;
	bool (*interrupted)(void);
	bool was_interrupted;
	bool fresh;	  /* no request was answered yet, and the user chose no read level */
	const char *text; /* SQL from the command line, or NULL */
};

static int execute(void *ctx, const struct shell *s, const struct client_statement *statements,
		   size_t n, struct buf *ret_body, struct sql_answer *ret_answer, struct err *e)
{
	struct sql_run *run = ctx;
	int rc;
	struct client_request r = {
		.namespace = s->namespace,
		.mode = run->read_only ? SQL_READ : SQL_AUTO,
		.level = s->level,
		.flags = (s->no_foreign_keys ? SQL_NO_FOREIGN_KEYS : 0) |
			 (run->limit_ms ? SQL_LIMITED : 0) | (s->node ? SQL_OFFLINE : 0),
		.limit_ms = run->limit_ms,
		.node = s->node,
		.timeout_ms = run->timeout_ms,
		.max_rows = run->max_rows,
		.step = s->step,
		.statements = statements,
		.statements_n = n,
	};

	/* A table's columns are as wide as the values of the first part need. */
	if (n == 1 && s->step == SQL_STEP_NONE)
		r.flags |= SQL_STREAM | (s->print.form == PRINT_TABLE ? 0 : SQL_STREAM_EARLY);
	/* A new session could read old data. Its first read is therefore linearizable, because the
	 * previous command may have written what it reads. */
	if (run->fresh && r.level == SQL_SESSION) {
		r.level = SQL_LINEARIZABLE;
		r.flags |= s->node ? SQL_FRESH : 0;
	}
	rc = requester_run(run->requester, &r, run->interrupted, ret_body, ret_answer,
			   &run->was_interrupted, e);
	if (rc == 0)
		run->fresh = false;
	else if (!run->was_interrupted)
		reach_explain(run->cli, e);
	return rc;
}

static int fetch(void *ctx, struct sql_stream stream, bool cancel, struct buf *ret_body,
		 struct sql_answer *ret_answer, struct err *e)
{
	struct sql_run *run = ctx;

	return requester_fetch(run->requester, stream, cancel, run->interrupted, ret_body,
			       ret_answer, &run->was_interrupted, e);
}

static int run_stream(struct shell *s, FILE *f, const char *name, struct err *e)
{
	const struct sql_run *run = s->ctx;
	struct buf text;
	int rc = script_read(f, name, cli_text(run->cli, "encoding"), &text, e);

	if (rc) {
		fprintf(stderr, "drover sql: %s\n", e->text);
		return rc;
	}
	rc = shell_script(s, name, buf_slice(&text), e);
	buf_done(&text);
	return rc;
}

static int run_file(struct shell *s, const char *path, struct err *e)
{
	if (strcmp(path, "-") == 0)
		return run_stream(s, stdin, "standard input", e);
	FILE *f = fopen(path, "rb");
	if (!f) {
		int rc = err_sys(e, ERR_IO, errno, "%s", path);
		fprintf(stderr, "drover sql: %s\n", e->text);
		return rc;
	}
	int rc = run_stream(s, f, path, e);
	fclose(f);
	return rc;
}

/* Runs -e and then -f if both are given. With neither, runs the prompt or reads standard input. */
static int run_all(struct cli *cli, struct sql_run *run, struct shell *s, struct err *e)
{
	const char *text = run->text;
	const char *path = cli_text(cli, "file");
	int rc = 0;

	if (text)
		rc = shell_script(s, NULL, slice_str(text), e);
	if (!rc && path)
		rc = run_file(s, path, e);
	if (text || path)
		return rc;
	if (!isatty(STDIN_FILENO))
		return run_stream(s, stdin, "standard input", e);
	run->interrupted = prompt_interrupted;
	rc = prompt_run(s, e);
	if (rc)
		fprintf(stderr, "drover sql: %s\n", e->text);
	return rc;
}

/* The shell has already printed the error, so only the exit code is needed. */
static int code_of(const struct sql_run *run, const struct err *e)
{
	if (run->was_interrupted)
		return EXIT_INTERRUPTED;
	switch (e->code) {
	case ERR_UNREACHABLE:
	case ERR_CLOSED:
		return EXIT_UNREACHABLE;
	case ERR_TIMEOUT:
	case ERR_UNKNOWN_OUTCOME:
		return EXIT_TIMED_OUT;
	case ERR_NO_QUORUM:
	case ERR_NOT_LEADER: /* there was no leader until the deadline */
		return EXIT_NO_QUORUM;
	case ERR_REFUSED:
	case ERR_AUTH:
		return EXIT_REFUSED;
	default:
		return EXIT_FAILED;
	}
}

static int set_session(struct cli *cli, struct shell *s, struct err *e)
{
	const char *namespace = cli_text(cli, "namespace");
	struct node_set nodes;

	if (!sql_level_parse(cli_text(cli, "read"), &s->level))
		return err_set(e, ERR_INVALID,
			       "--read takes stale, session or linearizable, not '%s'",
			       cli_text(cli, "read"));
	if (cli_given(cli, "rows") &&
	    (cli_number(cli, "rows") < 1 || cli_number(cli, "rows") > UINT32_MAX))
		return err_set(e, ERR_INVALID, "--rows must be at least 1");
	if (!namespace[0] || strlen(namespace) >= sizeof s->namespace)
		return err_set(e, ERR_INVALID, "a namespace name must have 1 to %d characters",
			       SQL_NAMESPACE_MAX - 1);
	snprintf(s->namespace, sizeof s->namespace, "%s", namespace);
	s->print.form = (enum print_form)cli->output;
	s->print.color = cli->color;
	s->timing = cli_flag(cli, "timing");
	if (cli->argc == 0)
		return 0;
	int rc = cli_nodes(cli, cli->argc, cli->argv, &nodes, e);
	if (rc)
		return rc;
	if (nodes.n != 1)
		return err_set(e, ERR_INVALID, "'%s' names %u nodes; SQL runs on one", cli->argv[0],
			       nodes.n);
	s->node = nodes.nodes[0]->id;
	return 0;
}

/* Accepts "drover sql 'SELECT 1'" as -e, because no node's name contains a space or begins with a
 * dot. The remaining arguments are nodes. */
static int take_text(struct cli *cli, const char **ret_text, struct err *e)
{
	const char *last = cli->argc ? cli->argv[cli->argc - 1] : "";
	bool is_sql = strpbrk(last, " \t\n;") || last[0] == '.' || last[0] == '\\';

	*ret_text = cli_text(cli, "execute");
	if (is_sql && *ret_text)
		return err_set(e, ERR_INVALID, "SQL is given twice, with -e and as an argument");
	if (is_sql) {
		*ret_text = last;
		cli->argc--;
	}
	if (cli->argc > 1)
		return err_set(
			e, ERR_INVALID,
			"unexpected argument '%s'; put the SQL in quotes: drover sql 'SELECT 1'",
			cli->argv[1]);
	return 0;
}

static int run_sql(struct cli *cli)
{
	struct sql_run run = {.cli = cli, .interrupted = cli_interrupted};
	struct shell s;
	struct err e = {0};
	int rc, code = EXIT_DONE;

	run.timeout_ms = (uint32_t)cli_duration_ms(cli, "timeout");
	if (cli_given(cli, "statement-time"))
		run.limit_ms = (uint32_t)cli_duration_ms(cli, "statement-time");
	run.timeout_ms = sql_timeout_for(run.limit_ms, run.timeout_ms);
	run.fresh = !cli_given(cli, "read");
	run.read_only = cli_flag(cli, "read-only");
	if (cli_given(cli, "rows") && cli_number(cli, "rows") != SQL_ALL_ROWS)
		run.max_rows = (uint32_t)cli_number(cli, "rows");
	if (take_text(cli, &run.text, &e))
		return cli_usage(cli, "%s", e.text);
	if (cli_connect(cli))
		return cli_fail(cli, &cli->err);
	shell_init(&s, execute, &run);
	s.fetch = fetch;
	rc = set_session(cli, &s, &e);
	if (!rc)
		rc = reach_check(cli, s.node, &e);
	if (!rc)
		rc = requester_new(&run.requester, cli->client, &e);
	if (rc) {
		code = cli_fail(cli, &e);
	} else if (run_all(cli, &run, &s, &e)) {
		code = code_of(&run, &e);
	}
	/* Also ends the requests that ^C left pending, so that this need not wait for them. */
	cli_disconnect(cli);
	requester_free(run.requester);
	shell_done(&s);
	return code;
}

static const struct flag sql_flags[] = {
	{"namespace", 'd', FLAG_TEXT, "NAMESPACE", "main", "the database to use"},
	{"execute", 'e', FLAG_TEXT, "SQL", NULL, "run these statements"},
	{"file", 'f', FLAG_TEXT, "FILE", NULL, "run the statements in FILE ('-': standard input)"},
	{"encoding", 0, FLAG_TEXT, "NAME", NULL,
	 "encoding of FILE, such as windows-1252 (default: its byte order mark, else UTF-8)"},
	{"read", 0, FLAG_TEXT, "LEVEL", "session", "consistency: stale, session or linearizable"},
	{"read-only", 0, FLAG_BOOL, NULL, NULL, "refuse statements that would write"},
	{"rows", 0, FLAG_NUMBER, "N", NULL, "at most N rows of each result"},
	{"statement-time", 0, FLAG_DURATION, "TIME", NULL,
	 "time limit for each statement; for writes it may exceed the node's statement_ms"},
	{"timeout", 0, FLAG_DURATION, "TIME", "10s",
	 "time limit for each request, until its first rows; not for online schema changes"},
	{"timing", 0, FLAG_BOOL, NULL, NULL, "show how long each request took"},
	{0},
};

const struct command command_sql = {
	.name = "sql",
	.arguments = "[NODE] [SQL]",
	.arguments_max = -1, /* see take_text */
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT,
	.help = "run SQL or open an SQL prompt",
	.details =
		"Each statement is a separate request. In a script, the statements from BEGIN to "
		"COMMIT are sent as one atomic request, and their results appear at COMMIT. At the "
		"prompt, transactions are interactive. A script stops at the first error and "
		"reports how far it got. The output of 'sqlite3 FILE .dump' runs unchanged. With "
		"NODE, that node serves the reads; writes go to the leader, unless NODE queues "
		"them (drover-offline-writes(7)). CREATE NAMESPACE n, ALTER and DROP NAMESPACE n "
		"and SHOW NAMESPACES are statements too (see drover-namespaces(7)); 'drover sql -e "
		"help' lists the other commands: SHOW TABLES, DESCRIBE t, USE n, .schema, \\d "
		"...\n\n"
		"Reads see everything committed before the session started and everything it has "
		"read or written since. Without a quorum, --read stale shows a node's own data.\n\n"
		"Outside of transactions, a result of any size is printed as it arrives. If the "
		"query fails after its first rows, the error says so and the exit code is not "
		"0.\n\n"
		"With -o json each statement prints one line: its rows as an array of objects, or "
		"{\"changes\":N,\"last_rowid\":N}; blobs are {\"hex\":\"00ff\"}.",
	.flags = sql_flags,
	.run = run_sql,
};
