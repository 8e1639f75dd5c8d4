#include "console/data/sql/shell.h"

#include "common/array.h"
#include "common/clock.h"
#include "common/proto/legacy.h"
#include "common/utf8.h"
#include "console/data/sql/commands.h"
#include "console/data/sql/pragma.h"
#include "console/text/display.h"

#include <ctype.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

/* One collected statement: its text in `texts`, and its place in the script. */
struct shell_item {
	size_t from;
	size_t n;
	size_t at;
	bool asked; /* it comes from a command, so positions in it do not refer to the script */
};

void shell_init(struct shell *s, shell_execute *execute, void *ctx)
{
	*s = (struct shell){.execute = execute, .ctx = ctx, .errors = stderr};
	snprintf(s->namespace, sizeof s->namespace, "main");
	s->print.out = stdout;
	buf_init(&s->typed, SQL_REQUEST_BYTES_MAX);
	buf_init(&s->asked, SQL_REQUEST_BYTES_MAX);
	buf_init(&s->texts, SQL_REQUEST_BYTES_MAX);
	buf_init(&s->body, SQL_ANSWER_BYTES_MAX + 4096);
}

void shell_done(struct shell *s)
{
	buf_done(&s->typed);
	buf_done(&s->asked);
	buf_done(&s->texts);
	buf_done(&s->body);
	free(s->items);
	s->items = NULL;
}

static const char *const level_names[] = {
	[SQL_SESSION] = "session", [SQL_STALE] = "stale", [SQL_LINEARIZABLE] = "linearizable"};

const char *sql_level_name(enum sql_level level)
{
	return level_names[level];
}

bool sql_level_parse(const char *text, enum sql_level *ret_level)
{
	for (size_t i = 0; i < sizeof level_names / sizeof level_names[0]; i++) {
		if (strcmp(text, level_names[i]) == 0) {
			*ret_level = (enum sql_level)i;
			return true;
		}
	}
	return false;
}

static void collect_clear(struct shell *s)
{
	s->items_n = 0;
	s->in_transaction = s->begun = false;
	buf_clear(&s->texts);
}

static int collect(struct shell *s, const struct script_statement *st, struct err *e)
{
	if (s->items_n == SHELL_STATEMENTS_MAX)
		return err_set(e, ERR_LIMIT,
			       "a transaction is limited to %d statements; split it up ('drover "
			       "restore FILE' loads a SQLite file of any size)",
			       SHELL_STATEMENTS_MAX);
	if (!ARRAY_GROW(s->items, s->items_n))
		return err_set(e, ERR_NOMEM, "no memory for the transaction");
	size_t from = s->texts.len;
	buf_append(&s->texts, st->text.p, st->text.n);
	if (!buf_ok(&s->texts)) {
		s->texts.failed = false;
		return err_set(e, ERR_LIMIT,
			       "a transaction is limited to %u MiB of SQL; split it up ('drover "
			       "restore FILE' loads a SQLite file of any size)",
			       SQL_REQUEST_BYTES_MAX >> 20);
	}
	bool asked = st->text.p == s->asked.data;
	s->items[s->items_n++] = (struct shell_item){from, st->text.n, st->at, asked};
	return 0;
}

size_t shell_collected(const struct shell *s)
{
	return s->items_n;
}

/* Prints the line with the error, and a caret below the position. */
static void show_caret(struct shell *s, struct slice text, size_t at)
{
	size_t in_line;
	struct slice line = script_line(text, at, &in_line);

	if (line.n > 2000 || in_line > line.n)
		return;
	fputs("    ", s->errors);
	display_put(s->errors, line, SIZE_MAX);
	fprintf(s->errors, "\n    %*s^\n", (int)display_width((struct slice){line.p, in_line}), "");
}

/* Prints where the item is in the script or in the typed text, with `offset` in it if that is
 * known. */
static void show_place(struct shell *s, struct slice statement, size_t at, int32_t offset)
{
	struct slice text = s->script.p ? s->script : statement;
	size_t base = s->script.p ? at : 0;
	size_t place = base + (offset > 0 ? (size_t)offset : 0);
	unsigned line, column;

	if (place > text.n)
		return;
	script_place(text, place, &line, &column);
	if (s->source)
		fprintf(s->errors, "  at %s:%u:%u\n", s->source, line, column);
	else if (line > 1 || s->script.p)
		fprintf(s->errors, "  at line %u, column %u\n", line, column);
	if (offset >= 0)
		show_caret(s, text, place);
}

static void complain(struct shell *s, const struct err *e)
{
	fprintf(s->errors, "drover sql: %s\n",
		e->text[0] ? legacy_error_print(e, (char[LEGACY_ERROR_BYTES_MAX]){0})
			   : err_meaning(e->code));
}

/* SQLite takes such characters for letters, so its error message is misleading. */
static void show_disguised(struct shell *s, struct slice statement, size_t in_script)
{
	struct slice text = s->script.p ? s->script : statement;
	unsigned line, column;
	size_t at;
	const char *name = script_disguised(statement, &at);

	if (!name)
		return;
	script_place(text, at + (s->script.p ? in_script : 0), &line, &column);
	fprintf(s->errors, "  line %u, column %u has %s, which SQL treats as a letter\n", line,
		column, name);
}

/* Explains the outcome, if the error's text does not say enough. */
static void show_outcome(struct shell *s, int status, size_t n)
{
	if (status == ERR_UNKNOWN_OUTCOME)
		fputs("  it may or may not have been applied; check the data before sending it "
		      "again\n",
		      s->errors);
	else if (n > 1)
		fputs("  the whole transaction was rolled back\n", s->errors);
}

static void show_truncated(struct shell *s, uint64_t rows_n)
{
	fflush(s->print.out);
	fprintf(s->errors,
		"drover sql: only the first %llu rows are shown (see --rows, or the setting "
		"limits.rows)\n",
		(unsigned long long)rows_n);
}

static int print_answer(struct shell *s, const struct sql_answer *answer, uint64_t us,
			struct err *e)
{
	struct sql_result_cursor cursor;
	struct sql_result result;
	int more, rc;

	s->print.us = us;
	sql_result_cursor_init(&cursor, answer);
	while ((more = sql_result_next(&cursor, &result)) == 1) {
		/* The time applies to the whole request, so it is shown once, with the last
		 * result. */
		s->print.timing = s->timing && cursor.left == 0;
		rc = print_result(&s->print, &result, e);
		if (rc)
			return rc;
		if (result.kind == SQL_ROWS && result.truncated)
			show_truncated(s, result.rows_n);
	}
	if (more < 0)
		return err_set(e, ERR_PROTOCOL, "cannot decode the agent's response");
	return 0;
}

static int print_one_part(struct shell *s, const struct sql_answer *answer,
			  struct print_parts *parts, uint32_t *columns_n, struct err *e)
{
	struct sql_result result;

	if (!sql_first_rows(answer, &result) || (*columns_n && result.columns_n != *columns_n))
		return err_set(e, ERR_PROTOCOL, "cannot decode the agent's response");
	*columns_n = result.columns_n;
	int rc = print_part(&s->print, &result, parts, !answer->stream.id, e);
	if (!rc && fflush(s->print.out) != 0)
		return err_sys(e, ERR_IO, errno, "cannot write the result");
	if (!rc && result.truncated)
		show_truncated(s, parts->rows_n);
	return rc;
}

/* Prints the result of a single query, which begins with the part in *answer. */
static int print_stream(struct shell *s, struct sql_answer *answer, uint64_t start_us,
			struct err *e)
{
	struct print_parts parts = {0};
	uint32_t columns_n = 0;
	struct err ignored;
	int rc;

	s->print.timing = s->timing;
	for (;;) {
		struct sql_stream rest = answer->stream;
		s->print.us = clock_mono_us() - start_us;
		rc = print_one_part(s, answer, &parts, &columns_n, e);
		if (!rest.id)
			break;
		buf_clear(&s->body);
		int fetched = s->fetch(s->ctx, rest, rc != 0, &s->body, answer, rc ? &ignored : e);
		if (rc || (rc = fetched))
			break;
	}
	if (rc && s->print.form == PRINT_JSON)
		fputc('\n', s->print.out);
	if (rc)
		err_wrap(e, "the result is incomplete after %llu rows",
			 (unsigned long long)parts.rows_n);
	print_parts_done(&parts);
	return rc;
}

/* Scripts look for this line with `grep -q`, whose exit must not cancel the remaining writes. */
static void report_queued(struct shell *s)
{
	signal(SIGPIPE, SIG_IGN);
	fprintf(s->errors, "queued at this replica, not yet replicated\n");
}

/* Sends all collected statements in one request. */
static int send_collected(struct shell *s, struct err *e)
{
	struct sql_answer answer = {.offset = -1};
	uint64_t start = clock_mono_us();
	size_t n = s->items_n;
	struct client_statement *statements = calloc(n + 1, sizeof *statements);
	int rc;

	if (!statements) {
		rc = err_set(e, ERR_NOMEM, "no memory for the request");
		complain(s, e);
		return rc;
	}
	for (size_t i = 0; i < n; i++)
		statements[i].text =
			(struct slice){s->texts.data + s->items[i].from, s->items[i].n};
	buf_clear(&s->body);
	rc = s->execute(s->ctx, s, statements, n, &s->body, &answer, e);
	if (rc == 0) {
		s->done_some = true;
		rc = answer.stream.id ? print_stream(s, &answer, start, e)
				      : print_answer(s, &answer, clock_mono_us() - start, e);
		fflush(s->print.out);
		if (answer.queued)
			report_queued(s);
		if (rc)
			complain(s, e);
	} else {
		fflush(s->print.out);
		complain(s, e);
		size_t bad = answer.statement < n ? answer.statement : 0;
		if (n > 0)
			show_place(s, statements[bad].text, s->items[bad].at,
				   s->items[bad].asked ? -1 : answer.offset);
		if (n > 0 && rc == ERR_SQL)
			show_disguised(s, statements[bad].text, s->items[bad].at);
		show_outcome(s, rc, n);
	}
	free(statements);
	return rc;
}

static int local_error(struct shell *s, const struct script_statement *st, struct err *e)
{
	complain(s, e);
	if (s->script.p)
		show_place(s, st->text, st->at, -1);
	return e->code;
}

static void say_ok(struct shell *s)
{
	if (s->print.form == PRINT_TABLE)
		fputs("ok\n", s->print.out);
}

static int take_commit(struct shell *s, struct err *e)
{
	int rc = 0;

	if (s->items_n > 0)
		rc = send_collected(s, e);
	else
		say_ok(s);
	collect_clear(s);
	return rc;
}

/* Sends a step of the typed transaction. After an error the transaction stays open, unless the
 * error says that it is over. */
static int take_step(struct shell *s, enum script_kind kind, struct err *e)
{
	bool ends = kind != SCRIPT_OTHER;

	s->step = kind == SCRIPT_COMMIT	    ? SQL_STEP_COMMIT
		  : kind == SCRIPT_ROLLBACK ? SQL_STEP_ROLLBACK
		  : s->begun		    ? SQL_STEP_NEXT
					    : SQL_STEP_FIRST;
	int rc = send_collected(s, e);
	s->step = SQL_STEP_NONE;
	collect_clear(s);
	s->in_transaction = s->begun = !ends && rc != ERR_CONFLICT && rc != ERR_UNKNOWN_OUTCOME;
	if (rc && !ends)
		fprintf(s->errors, s->in_transaction
					   ? "  the transaction is still open, without this "
					     "statement\n"
					   : "  the transaction has ended\n");
	return rc;
}

void shell_leave(struct shell *s)
{
	struct err e = {0};

	if (!s->in_transaction)
		return;
	fputs("the transaction was not committed and is rolled back\n", s->errors);
	if (s->begun)
		take_step(s, SCRIPT_ROLLBACK, &e);
	collect_clear(s);
}

/* Handles PRAGMAs about the connection. Returns true if the statement need not be sent. */
static bool take_pragma(struct shell *s, struct script_statement *st, struct err *e)
{
	char name[PRAGMA_NAME_MAX];
	enum pragma_kind kind = s->collects ? PRAGMA_OTHER : pragma_kind(st->text, name);

	switch (kind) {
	case PRAGMA_FOREIGN_KEYS_OFF:
	case PRAGMA_FOREIGN_KEYS_ON:
		/* As in SQLite, this has no effect inside a transaction. */
		if (!s->in_transaction)
			s->no_foreign_keys = kind == PRAGMA_FOREIGN_KEYS_OFF;
		return true;
	case PRAGMA_FOREIGN_KEYS_ASK:
		if (s->no_foreign_keys)
			st->text = slice_str("SELECT 0 AS foreign_keys");
		return false;
	case PRAGMA_WRITABLE_SCHEMA:
		err_set(e, ERR_UNSUPPORTED,
			"from here on the dump writes virtual tables (full-text, R-tree) directly "
			"into the schema, which only SQLite can load; use 'drover restore FILE' "
			"with the database file instead");
		return true;
	case PRAGMA_NOTHING:
		if (s->source)
			fprintf(s->errors,
				"note: PRAGMA %s is ignored: drover manages this itself\n", name);
		return s->source != NULL;
	default:
		return false;
	}
}

static int take_statement(struct shell *s, struct script_statement *st, struct err *e)
{
	enum script_kind kind = script_kind(st->text);
	bool typed = !s->script.p && !s->collects;
	int rc;

	e->code = 0;
	if (take_pragma(s, st, e))
		return e->code ? local_error(s, st, e) : 0;
	if (kind == SCRIPT_BEGIN) {
		if (s->in_transaction) {
			err_set(e, ERR_INVALID, "BEGIN inside a transaction; COMMIT it first");
			return local_error(s, st, e);
		}
		s->in_transaction = true;
		return 0;
	}
	if (!s->in_transaction && kind != SCRIPT_OTHER) {
		err_set(e, ERR_INVALID, "%s without BEGIN",
			kind == SCRIPT_COMMIT ? "COMMIT" : "ROLLBACK");
		return local_error(s, st, e);
	}
	if (typed && s->begun && kind != SCRIPT_OTHER)
		return take_step(s, kind, e);
	if (kind == SCRIPT_COMMIT)
		return take_commit(s, e);
	if (kind == SCRIPT_ROLLBACK) {
		collect_clear(s);
		say_ok(s);
		return 0;
	}
	rc = collect(s, st, e);
	if (rc)
		return local_error(s, st, e);
	if (s->in_transaction)
		return typed ? take_step(s, kind, e) : 0;
	rc = send_collected(s, e);
	collect_clear(s);
	return rc;
}

/* Checks typed text. Files have been checked when they were read. */
static bool is_sound(struct shell *s, struct slice text, struct err *e)
{
	size_t at = utf8_sound(text);

	if (at == text.n)
		return true;
	err_set(e, ERR_INVALID,
		"byte %zu of the SQL (0x%02X) is not UTF-8; use a UTF-8 locale (LC_CTYPE) in the "
		"terminal",
		at + 1, text.p[at]);
	complain(s, e);
	return false;
}

/* After a script has stopped: prints how much was executed, and what may be wrong with the whole
 * script. */
static void show_progress(struct shell *s, int code)
{
	const char *advice = script_advice(s->script);
	unsigned line, column;

	if (!s->source)
		return;
	script_place(s->script, s->done_to, &line, &column);
	if (s->done_some)
		fprintf(s->errors, "  everything before %s:%u:%u was applied\n", s->source, line,
			column);
	else if (code != ERR_UNKNOWN_OUTCOME)
		fprintf(s->errors, "  nothing in %s was applied\n", s->source);
	if (advice)
		fprintf(s->errors, "  %s\n", advice);
}

/* Like script_next, but also accepts commands. A command that asks the cluster returns its
 * statement. Any other one is carried out here and returns an empty statement, with the reason in
 * *e if it failed. */
static int next_thing(struct shell *s, struct slice all, size_t *at,
		      struct script_statement *ret_st, struct err *e)
{
	size_t from = script_start(all, *at);
	size_t n = command_take(s, (struct slice){all.p + from, all.n - from}, &s->asked, e);

	if (n == 0)
		return script_next(all, at, ret_st);
	*at = from + n;
	*ret_st = (struct script_statement){buf_slice(&s->asked), from, true};
	return 1;
}

static int take_thing(struct shell *s, struct script_statement *st, struct err *e)
{
	if (e->code)
		return local_error(s, st, e);
	return st->text.n ? take_statement(s, st, e) : 0;
}

static int run_script(struct shell *s, struct err *e)
{
	struct script_statement st;
	size_t at = 0;
	int more, rc = 0;

	while (rc == 0 && !s->left && (more = next_thing(s, s->script, &at, &st, e)) != 0) {
		if (more < 0) {
			rc = err_set(e, more, "no memory to read the script");
			complain(s, e);
			break;
		}
		size_t from = st.at;
		bool was_inside = s->in_transaction;
		rc = take_thing(s, &st, e);
		if (!was_inside)
			s->done_to = from;
	}
	if (rc == 0 && s->in_transaction) {
		rc = err_set(e, ERR_INVALID,
			     "the script ends inside a transaction: COMMIT is missing, none of its "
			     "%zu statements was executed",
			     s->items_n);
		complain(s, e);
	}
	return rc;
}

int shell_script(struct shell *s, const char *source, struct slice script, struct err *e)
{
	/* A script may run another one, so save the state of the outer script. */
	const struct slice outer = s->script;
	const char *outer_source = s->source;
	const size_t outer_done_to = s->done_to;
	const bool outer_done = s->depth && s->done_some;
	int rc;

	if (!source && !is_sound(s, script, e))
		return e->code;
	s->source = source;
	s->script = script.p ? script : slice_str("");
	s->done_some = false;
	s->done_to = 0;
	s->depth++;
	rc = run_script(s, e);
	if (rc)
		show_progress(s, rc);
	collect_clear(s);
	s->depth--;
	s->left = false;
	s->script = outer;
	s->source = outer_source;
	s->done_some |= outer_done;
	s->done_to = outer_done_to;
	return rc;
}

/* Runs the complete statements at the beginning of the typed text and removes them. */
static void run_typed(struct shell *s)
{
	struct slice all = buf_slice(&s->typed);
	struct script_statement st;
	struct err e = {0};
	size_t at = 0, rest = 0;

	while (next_thing(s, all, &at, &st, &e) == 1 && st.complete) {
		rest = at;
		/* The rest of the line was meant to run only after this statement had succeeded. */
		if (take_thing(s, &st, &e) || s->left) {
			rest = all.n;
			break;
		}
	}
	at = rest;
	if (script_next(all, &at, &st) == 0)
		rest = all.n;
	memmove(s->typed.data, s->typed.data + rest, s->typed.len - rest);
	buf_cut(&s->typed, s->typed.len - rest);
}

enum shell_state shell_line(struct shell *s, const char *line)
{
	bool begins = s->typed.len == 0;
	struct err e;

	s->left = false;
	if (begins && !line[strspn(line, " \t")])
		return SHELL_READY;
	if (!is_sound(s, slice_str(line), &e)) {
		buf_clear(&s->typed);
		return SHELL_READY;
	}
	buf_append(&s->typed, line, strlen(line));
	buf_append(&s->typed, "\n", 1);
	if (!buf_ok(&s->typed)) {
		fprintf(s->errors, "drover sql: a statement is limited to %u MiB; discarded\n",
			SQL_REQUEST_BYTES_MAX >> 20);
		buf_clear(&s->typed);
		return SHELL_READY;
	}
	run_typed(s);
	if (s->left)
		return SHELL_QUIT;
	if (s->typed.len && !begins && command_is_plea(line))
		fputs("that line continues the statement above; end it with ';' or discard it with "
		      "^C\n",
		      s->errors);
	return s->typed.len ? SHELL_MORE : SHELL_READY;
}

void shell_cancel_line(struct shell *s)
{
	buf_clear(&s->typed);
}

void shell_prompt(const struct shell *s, char *ret_text, size_t size)
{
	int width = (int)strlen(s->namespace) + (s->in_transaction ? 1 : 0);

	if (s->typed.len > 0)
		snprintf(ret_text, size, "%*s> ", width, "-");
	else
		snprintf(ret_text, size, "%s%s> ", s->namespace, s->in_transaction ? "*" : "");
}
