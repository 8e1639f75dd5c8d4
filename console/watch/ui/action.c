#include "console/watch/ui/action.h"

#include "console/text/words.h"
#include "console/watch/ui/job.h"
#include "console/watch/ui/own_command.h"
#include "console/watch/ui/page.h"
#include "console/watch/ui/question.h"
#include "console/cli/help.h"
#include "console/cli/cli.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define PAGE_AFTER_US 700000u /* running time after which a command with output gets a page */
#define LINES_JOINED 4	      /* lines of a short result that are joined */

/* --- results --- */

/* Joins the lines of a text: "a; b". Returns the number of lines. Leaves out messages like "waiting
 * for n2 ...", which no longer apply. */
static size_t join(const struct buf *text, char *ret_line, size_t size)
{
	const char *p = text->len ? (const char *)text->data : "";
	const char *end = p + text->len;
	size_t at = 0, lines = 0;

	ret_line[0] = 0;
	while (p < end) {
		const char *newline = memchr(p, '\n', (size_t)(end - p));
		size_t n = (size_t)((newline ? newline : end) - p);
		bool waited = n > 3 && memcmp(p + n - 3, "...", 3) == 0;
		if (n > 0 && !waited) {
			int took = at < size ? snprintf(ret_line + at, size - at, "%s%.*s",
							lines ? "; " : "", (int)n, p)
					     : 0;
			at += took > 0 ? (size_t)took : 0;
			lines++;
		}
		p += n + 1;
	}
	return lines;
}

/* Returns the errors, or else the results. */
static size_t sum_up(const struct ui_job *job, char *ret_line, size_t size)
{
	size_t lines = join(&job->errors, ret_line, size);

	return lines > 0 ? lines : join(&job->out, ret_line, size);
}

static void open_output(struct ui *ui, const struct ui_job *job)
{
	struct page page = {.title = job->text, .job = job->id};

	ui->said[0] = 0;
	if (ui_open(ui, &view_page, &page))
		page_follow(ui, job);
}

/* Shows the result below the view if it fits there. Otherwise it gets a page, but only if the user
 * is waiting for it, so that it does not interrupt other work. */
static void tell(struct ui *ui, const struct ui_job *job, bool reads)
{
	enum style style = job->code ? STYLE_BAD : STYLE_GOOD;
	char line[sizeof ui->said], own[64];
	size_t lines = sum_up(job, line, sizeof line);
	/* Errors may take more than one line there (chrome.h). */
	int room = (ui->body.w > 40 ? ui->body.w - 14 : 66) * (job->code ? 2 : 1);
	const char *says = line;

	/* Remove the command's name, which is obvious here. */
	snprintf(own, sizeof own, "drover %.*s: ", (int)strcspn(job->text, " "), job->text);
	if (strncmp(line, own, strlen(own)) == 0)
		says += strlen(own);
	bool fits = pane_width(says) <= room && lines <= (reads ? 1 : LINES_JOINED);
	if (page_follow(ui, job))
		return;
	if (!fits && (reads || job->code) && ui->awaited == job->id && ui_is_free(ui))
		open_output(ui, job);
	else if (!job->code && !fits && (reads || lines > LINES_JOINED))
		ui_say(ui, style, "%s: done; J shows its %zu lines", job->text, lines);
	else if (lines > 0)
		ui_say(ui, style, "%s", says);
	else if (job->code)
		ui_say(ui, style, "%s exited with %d and no output", job->text, job->code);
	else
		ui_say(ui, style, "%s: done", job->text);
}

static void conclude(struct ui *ui, const struct ui_job *job, bool reads)
{
	char says[200];

	jobs_keep(ui->jobs, job);
	sum_up(job, says, sizeof says);
	/* A text that was cut within a character is invalid in JSON. */
	json_t *text = words_have_password(job->text) ? NULL : json_string(says);
	ui_did(ui, json_pack("{s:I,s:i,s:I,s:o}", "id", (json_int_t)job->id, "code", job->code,
			     "ms", (json_int_t)((job->ended_us - job->begun_us) / 1000), "says",
			     text ? text : json_string("")));
	tell(ui, job, reads);
}

static void on_done(void *ctx, const struct ui_job *job)
{
	conclude(ctx, job, false);
}

/* Called for a command whose results were asked for. */
static void on_answer(void *ctx, const struct ui_job *job)
{
	conclude(ctx, job, true);
}

/* Whether the operator started it. The other jobs are dry runs and requests of views. */
static bool is_operators(job_done *done)
{
	return done == on_done || done == on_answer;
}

/* --- starting commands --- */

/* `flag`: an additional flag after the command's name; NULL: none. */
static void start(struct ui *ui, const struct typed_line *t, const char *line, const char *flag,
		  job_done *done)
{
	const char *argv[TYPED_WORDS_MAX + 2];
	struct err e = {0};
	uint32_t id = 0;
	int n = 0;

	/* The flags of a subcommand follow its name. */
	const struct command *c = command_find(t->words[0]);
	int name = c && c->parts && t->n > 1 && command_part(c, t->words[1]);
	for (int i = 0; i < t->n; i++) {
		argv[n++] = t->words[i];
		if (flag && i == name)
			argv[n++] = flag;
	}
	if (jobs_start(ui->jobs, n, argv, line, NULL, done, ui, &id, &e)) {
		ui_say(ui, STYLE_BAD, "%s", e.text);
		return;
	}
	ui_say(ui, STYLE_PLAIN, "%s ...", line);
	ui->awaited = id;
	if (is_operators(done))
		ui_did(ui, json_pack("{s:I,s:s}", "id", (json_int_t)id, "text",
				     words_have_password(line) ? "'(a command with a password)'"
							       : line));
}

static void do_it(struct ui *ui, const char *line)
{
	struct typed_line typed;

	if (typed_split(line, &typed))
		start(ui, &typed, line, "--yes", on_done);
}

/* The dry run's output says what would happen, and its exit code whether the quorum would be
 * lost. */
static void on_dry_run(void *ctx, const struct ui_job *job)
{
	struct ui *ui = ctx;
	struct buf text;
	struct typed_line typed;
	bool fatal = job->code == EXIT_NO_QUORUM && job->out.len > 0;
	const struct command *c = own_command_of(job->text, &typed);
	struct question question = {
		.title = job->text,
		.word = fatal && c ? c->name : NULL,
		.yes = do_it,
		.of = job->text,
	};

	bool has_none =
		job->code == EXIT_USAGE && job->errors.len &&
		memmem(job->errors.data, job->errors.len, CLI_NO_DRY_RUN, strlen(CLI_NO_DRY_RUN));
	if (job->code && !fatal && !has_none) {
		tell(ui, job, false);
		return;
	}
	/* The user may be typing something else, and a letter of that must not be taken for a
	 * yes. */
	if (!ui_is_free(ui)) {
		ui_say(ui, STYLE_WARN, "%s was cancelled: you had moved on to something else",
		       job->text);
		return;
	}
	buf_init(&text, JOB_BYTES_MAX + 256);
	buf_append(&text, job->out.data, job->out.len);
	if (has_none)
		buf_printf(&text, "Run 'drover %s'?\n", job->text);
	if (!ui->scrub.live)
		buf_printf(&text, "You are viewing the past; this applies to the cluster now.");
	question.text = buf_str(&text);
	ui->said[0] = 0;
	if (!ui_open(ui, &view_question, &question))
		ui_say(ui, STYLE_WARN, "%s was not run: no memory to ask for confirmation",
		       job->text);
	buf_done(&text);
}

static void run_on_terminal(struct ui *ui, const struct typed_line *t, const char *line)
{
	struct err e = {0};
	int code = 0;

	if (!ui->lend) {
		ui_say(ui, STYLE_WARN, "%s needs its own terminal", t->words[0]);
		return;
	}
	ui_did(ui, json_pack("{s:i,s:s}", "id", 0, "text", line));
	ui->lend(true);
	int rc = jobs_run_here(ui->jobs, t->n, t->words, &code, &e);
	ui->lend(false);
	ui_did(ui, json_pack("{s:i,s:i}", "id", 0, "code", code));
	if (rc)
		ui_say(ui, STYLE_BAD, "%s", e.text);
	else if (code)
		ui_say(ui, STYLE_BAD, "%s exited with %d; back in the console", line, code);
	else
		ui_say(ui, STYLE_PLAIN, "%s: back in the console", line);
}

/* --- handling a line --- */

/* Parses the line as the command itself will. */
static int parse(const struct command *c, const struct typed_line *t, struct cli *ret_cli,
		 const char **argv, struct err *e)
{
	memcpy(argv, t->words, ((size_t)t->n + 1) * sizeof *argv);
	*ret_cli = (struct cli){.command = c};
	return cli_parse(ret_cli, c, t->n, (char **)argv, e);
}

static bool only_reads(const struct cli *cli)
{
	const struct command *c = cli->command;

	return (c->traits & COMMAND_READS) || cli->dry_run || cli->help || cli->version ||
	       (c->reads && strcmp(cli->argc > 0 ? cli->argv[0] : "", c->reads) == 0);
}

/* Returns false, with a message, if the command must not run. */
static bool may_run(struct ui *ui, const struct cli *cli)
{
	const struct command *c = cli->command;

	if (ui->replay && ((c->traits & COMMAND_NEEDS_CLUSTER) || !only_reads(cli)) && !cli->help)
		return !ui_refuses(ui);
	if (ui->read_only && !only_reads(cli)) {
		ui_say(ui, STYLE_WARN,
		       "%s changes the cluster, and the console was opened with --read-only",
		       c->name);
		return false;
	}
	if (!ui->jobs)
		ui_say(ui, STYLE_WARN, "no command can be run here");
	return ui->jobs != NULL;
}

static void say_unknown(struct ui *ui, const char *name)
{
	const char *near = command_nearest(name);

	ui_say(ui, STYLE_BAD, "unknown command '%s'%s%s%s", name, near ? "; did you mean '" : "",
	       near ? near : "", near ? "'?" : "; 'help' lists them");
}

/* Replaces words like "leader" or "random" by nodes before the question, so that the command
 * affects exactly the nodes that the user has agreed to. */
static bool settle(struct ui *ui, const struct typed_line *t, char *ret_line, size_t size)
{
	static const char *const sets[] = {"leader", "followers", "minority", "random"};
	char names[EDIT_BYTES_MAX / 2];
	struct err e = {0};
	/* One byte is reserved for the NUL, which fmemopen omits if the buffer is full. */
	FILE *f = fmemopen(ret_line, size - 1, "w");

	for (int i = 0; f && i < t->n && !e.code; i++) {
		bool is_set = false;
		for (size_t k = 0; i > 0 && k < sizeof sets / sizeof sets[0]; k++)
			is_set |= strcmp(t->words[i], sets[k]) == 0;
		if (i > 0)
			fputc(' ', f);
		if (!is_set)
			words_print(f, t->words[i]);
		else if (model_resolve(ui->model, ui->now_us, t->words[i], names, sizeof names,
				       &e) == 0)
			fputs(names, f);
	}
	if (f && fclose(f) && !e.code)
		err_set(&e, ERR_LIMIT, "the command is too long");
	if (e.code)
		ui_say(ui, STYLE_BAD, "%s: %s", t->words[0], e.text);
	return f && !e.code;
}

/* Begins with a dry run, to find out what the command would do. */
static void ask(struct ui *ui, const struct typed_line *t)
{
	char line[EDIT_BYTES_MAX] = "";
	struct typed_line settled;

	if (settle(ui, t, line, sizeof line) && typed_split(line, &settled))
		start(ui, &settled, line, "--dry-run", on_dry_run);
}

static bool needs_terminal(const struct cli *cli)
{
	const struct command *c = cli->command;

	return !cli->help && !cli->version &&
	       (((c->traits & COMMAND_TERMINAL) && cli->argc < 2) ||
		(c->asks_password && c->asks_password(cli)));
}

static void run_command(struct ui *ui, const struct cli *cli, const struct typed_line *t,
			const char *line)
{
	unsigned traits = cli->command->traits;

	bool is_sql = strcmp(cli->command->name, "sql") == 0 && !cli->help;

	/* Without statements, the user wants to type some, for which there is a view. */
	bool has_text = cli->argc > 1 || (cli->argc == 1 && strchr(cli->argv[0], ' '));
	if (is_sql && !has_text && !cli_given(cli, "execute") && !cli_given(cli, "file")) {
		ui_show(ui, "sql");
		return;
	}
	/* Only `drover sql` can tell which statements just read. */
	if (is_sql && ui->read_only && !ui->replay) {
		start(ui, t, line, "--read-only", on_answer);
		return;
	}
	if (!may_run(ui, cli))
		return;
	if (needs_terminal(cli))
		run_on_terminal(ui, t, line);
	else if ((traits & COMMAND_DESTRUCTIVE) && !cli->yes && !only_reads(cli))
		ask(ui, t);
	else
		start(ui, t, line, NULL, is_sql || only_reads(cli) ? on_answer : on_done);
}

void action_run(struct ui *ui, const char *line)
{
	const char *argv[TYPED_WORDS_MAX + 1];
	struct err e = {0};
	struct typed_line typed;
	struct cli cli;

	line += strspn(line, " \t");
	if (!line[0])
		return;
	if (!typed_split(line, &typed)) {
		ui_say(ui, STYLE_BAD, "unterminated quote: %s", line);
		return;
	}
	const struct command *c = own_command_of(line, &typed);
	if (!c) {
		say_unknown(ui, typed.words[0]);
		return;
	}
	if (parse(c, &typed, &cli, argv, &e)) {
		ui_say(ui, STYLE_BAD, "%s: %s; see 'help %s'", c->name, e.text, c->name);
		return;
	}
	if (!own_command_run(ui, c, &typed))
		run_command(ui, &cli, &typed, line);
}

void action_printf(struct ui *ui, const char *fmt, ...)
{
	char line[EDIT_BYTES_MAX];
	va_list ap;

	va_start(ap, fmt);
	int n = vsnprintf(line, sizeof line, fmt, ap);
	va_end(ap);
	/* A truncated line could have another meaning. */
	if (n < 0 || (size_t)n >= sizeof line)
		ui_say(ui, STYLE_BAD, "the command is too long");
	else
		action_run(ui, line);
}

void action_on_chosen(struct ui *ui, const char *command)
{
	char names[EDIT_BYTES_MAX / 2];

	if (ui_chosen(ui, names, sizeof names))
		action_printf(ui, "%s %s", command, names);
	else
		ui_say(ui, STYLE_WARN, "no node is selected");
}

static void quit_now(struct ui *ui, const char *of)
{
	(void)of;
	ui->quit = true;
}

void action_quit(struct ui *ui)
{
	const struct ui_job *job = ui->jobs ? jobs_at(ui->jobs, 0) : NULL;
	char text[512];
	struct question question = {.title = "Quit the console", .text = text, .yes = quit_now};

	if (!job) {
		ui->quit = true;
		return;
	}
	snprintf(text, sizeof text, "'%.200s'%s is still running and would be interrupted.",
		 job->text, jobs_at(ui->jobs, 1) ? " and more" : "");
	if (!ui_open(ui, &view_question, &question))
		ui->quit = true;
}

bool action_step(struct ui *ui)
{
	const struct ui_job *job;

	if (!ui->jobs)
		return false;
	bool changed = jobs_step(ui->jobs);
	for (size_t i = 0; (job = jobs_at(ui->jobs, i)); i++) {
		if (page_follow(ui, job) || !ui_is_free(ui) || job->id != ui->awaited ||
		    !is_operators(job->done))
			continue;
		if (job->out.len > 0 && ui->now_us > job->begun_us + PAGE_AFTER_US) {
			open_output(ui, job);
			changed = true;
		}
	}
	return changed;
}
