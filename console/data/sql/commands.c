#include "console/data/sql/commands.h"

#include "common/mysql/marks.h"
#include "common/proto/own_tables.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define ARGUMENT_MAX 1024
#define HELP_COLUMN 34

struct prompt_command {
	const char *spellings; /* separated by ", "; messages use the one that was typed */
	const char *argument;  /* NULL: none; "[X]": optional */
	const char *help;
	/* The SQL to send, without an argument and with one. The argument replaces %t as a string
	 * and %i as an identifier. */
	const char *sql, *sql_of;
	int (*run)(struct shell *s, const char *argument, struct err *e);
	bool prints; /* it controls how the shell prints */
};

static int run_quit(struct shell *s, const char *argument, struct err *e)
{
	(void)argument;
	(void)e;
	s->left = true;
	return 0;
}

static int run_use(struct shell *s, const char *argument, struct err *e)
{
	if (s->in_transaction)
		return err_set(e, ERR_REFUSED,
			       "cannot change the namespace inside a transaction; COMMIT or "
			       "ROLLBACK first");
	if (strlen(argument) >= sizeof s->namespace)
		return err_set(e, ERR_INVALID, "the namespace name is too long");
	snprintf(s->namespace, sizeof s->namespace, "%s", argument);
	return 0;
}

/* Without "on" or "off", switches to the other state. */
static int turn(struct shell *s, bool *it, const char *name, const char *argument, struct err *e)
{
	if (argument && strcasecmp(argument, "on") != 0 && strcasecmp(argument, "off") != 0)
		return err_set(e, ERR_INVALID, "%s takes on or off, not '%s'", name, argument);
	*it = argument ? strcasecmp(argument, "on") == 0 : !*it;
	fprintf(s->errors, "%s is %s\n", name, *it ? "on" : "off");
	return 0;
}

static int run_timing(struct shell *s, const char *argument, struct err *e)
{
	return turn(s, &s->timing, "timing", argument, e);
}

static int run_expanded(struct shell *s, const char *argument, struct err *e)
{
	return turn(s, &s->print.expanded, "expanded display", argument, e);
}

static int run_read(struct shell *s, const char *argument, struct err *e)
{
	if (argument && !sql_level_parse(argument, &s->level))
		return err_set(e, ERR_INVALID, "\\read takes stale, session or linearizable");
	fprintf(s->errors, "reads are %s\n", sql_level_name(s->level));
	return 0;
}

static int run_output(struct shell *s, const char *argument, struct err *e)
{
	static const char *const names[] = {"table", "json", "tsv"};

	for (unsigned i = 0; i < 3; i++) {
		if (strcasecmp(argument, names[i]) == 0) {
			s->print.form = (enum print_form)i;
			return 0;
		}
	}
	return err_set(e, ERR_INVALID, "the output format must be table, json or tsv, not '%s'",
		       argument);
}

static int run_file(struct shell *s, const char *argument, struct err *e)
{
	struct buf text;

	if (s->in_transaction)
		return err_set(e, ERR_REFUSED,
			       "cannot run a file inside a transaction; COMMIT or ROLLBACK first");
	if (s->depth == SHELL_DEPTH_MAX)
		return err_set(e, ERR_LIMIT, "%s: files may be nested at most %d deep", argument,
			       SHELL_DEPTH_MAX);
	FILE *f = fopen(argument, "rb");
	if (!f)
		return err_sys(e, ERR_IO, errno, "%s", argument);
	int rc = script_read(f, argument, NULL, &text, e);
	fclose(f);
	if (rc)
		return rc;
	rc = shell_script(s, argument, buf_slice(&text), e);
	buf_done(&text);
	/* The error itself has been printed at its place. */
	return rc ? err_set(e, rc, "%s did not run to completion", argument) : 0;
}

static int run_help(struct shell *s, const char *argument, struct err *e);

#define LISTED "type IN ('table', 'view') AND " NOT_OWN_NAME " AND " MARKS_NO_OWN_VIEW
#define SCHEMA "SELECT sql FROM sqlite_schema WHERE sql IS NOT NULL AND " NOT_OWN_SQL("tbl_name")
#define TABLES "SELECT name, type FROM sqlite_schema m WHERE " LISTED " ORDER BY name"
/* Makes a query fail for a table that does not exist, instead of returning no rows. */
#define OF_TABLE "(1 OR EXISTS(SELECT 1 FROM %i))"
#define MADE_OF                                                                                 \
	"SELECT sql FROM sqlite_schema WHERE tbl_name = %t COLLATE NOCASE AND sql IS NOT NULL " \
	"AND " OF_TABLE " ORDER BY type = 'table' DESC, name"

static const struct prompt_command commands_table[] = {
	{"help, \\?, .help, \\h", NULL, "this help", .run = run_help},
	{"exit, quit, \\q, .exit, .quit", NULL, "exit (also ^D)", .run = run_quit},
	{"SHOW TABLES, \\dt, .tables", NULL, "list the tables and views", .sql = TABLES},
	{"DESCRIBE, DESC, SHOW COLUMNS FROM", "TABLE", "show a table's columns",
	 .sql_of = "SELECT name, type, \"notnull\" AS not_null, dflt_value AS \"default\", pk AS "
		   "primary_key FROM pragma_table_info(%t) WHERE " OF_TABLE},
	{"\\d, SHOW CREATE TABLE", "[TABLE]", "show a table's DDL, or list tables", .sql = TABLES,
	 .sql_of = MADE_OF},
	{".schema", "[TABLE]", "show the DDL of one or all tables",
	 .sql = SCHEMA " ORDER BY tbl_name, type = 'table' DESC, name", .sql_of = MADE_OF},
	{"SHOW NAMESPACES, SHOW DATABASES, \\l, .databases", NULL, "list the namespaces",
	 .sql = "SHOW NAMESPACES"},
	{"USE, \\use, \\c, \\connect", "NAMESPACE", "switch to another namespace", .run = run_use},
	{"\\i, .read, source", "FILE", "run the statements of a file", .run = run_file},
	{"\\x", "[on|off]", "toggle one line per value", .run = run_expanded, .prints = true},
	{"\\o, .mode", "FORMAT", "results as table, json or tsv", .run = run_output,
	 .prints = true},
	{"\\timing, .timer", "[on|off]", "show how long each request took", .run = run_timing,
	 .prints = true},
	{"\\read", "[LEVEL]", "stale, session or linearizable reads", .run = run_read},
};
#define COMMANDS_N (sizeof commands_table / sizeof commands_table[0])

/* If a program reads the results, help goes to the other stream. */
static int run_help(struct shell *s, const char *argument, struct err *e)
{
	FILE *f = s->print.form == PRINT_TABLE ? s->print.out : s->errors;

	(void)argument;
	(void)e;
	fputs("A statement ends with a semicolon and may span several lines; ^C discards it.\n"
	      "Between BEGIN and COMMIT or ROLLBACK (the prompt shows a *), statements run at\n"
	      "once; others see the changes after COMMIT. Keep transactions short: changed rows\n"
	      "stay locked. CREATE NAMESPACE n and DROP NAMESPACE n are statements too.\n\n",
	      f);
	for (size_t i = 0; i < COMMANDS_N; i++) {
		const struct prompt_command *c = &commands_table[i];
		int first = (int)strcspn(c->spellings, ",");
		int used = fprintf(f, "  %.*s%s%s%s", first, c->spellings, c->argument ? " " : "",
				   c->argument ? c->argument : "", c->spellings + first);
		if (used >= HELP_COLUMN)
			used = fprintf(f, "\n") - 1;
		fprintf(f, "%*s%s\n", HELP_COLUMN - used, "", c->help);
	}
	return 0;
}

/* --- recognising commands --- */

static bool ends_word(struct slice text, size_t at)
{
	return at >= text.n || isspace(text.p[at]) || text.p[at] == ';';
}

/* Returns how much of the text matches this spelling, ignoring case and the amount of space between
 * words. */
static size_t match(struct slice text, const char *spelling, size_t n)
{
	size_t at = 0;

	for (size_t i = 0; i < n; i++) {
		if (spelling[i] == ' ') {
			if (!ends_word(text, at))
				return 0;
			while (at < text.n && isspace(text.p[at]))
				at++;
		} else if (at >= text.n || tolower(text.p[at++]) != tolower(spelling[i])) {
			return 0;
		}
	}
	/* \d+ is accepted too; in psql it shows more details than \d. */
	if (spelling[0] == '\\' && at < text.n && text.p[at] == '+')
		at++;
	return ends_word(text, at) ? at : 0;
}

static const struct prompt_command *find(struct slice text, size_t *ret_n)
{
	for (size_t i = 0; i < COMMANDS_N; i++) {
		const char *p = commands_table[i].spellings;
		while (*p) {
			size_t n = strcspn(p, ",");
			if ((*ret_n = match(text, p, n)))
				return &commands_table[i];
			p += n;
			p += strspn(p, ", ");
		}
	}
	return NULL;
}

static size_t skip_blanks(struct slice text, size_t at)
{
	while (at < text.n && isspace(text.p[at]) && text.p[at] != '\n')
		at++;
	return at;
}

/* Reads one word or a quoted text; "" if the line or the command ends first. */
static size_t take_argument(struct slice text, size_t at, char *ret_word, size_t size)
{
	size_t n = 0;
	char quote = 0;

	at = skip_blanks(text, at);
	if (at < text.n && strchr("'\"`", text.p[at]) && text.p[at])
		quote = (char)text.p[at++];
	while (at < text.n &&
	       (quote ? text.p[at] != quote && text.p[at] != '\n' : !ends_word(text, at))) {
		if (n + 1 < size)
			ret_word[n++] = (char)text.p[at];
		at++;
	}
	ret_word[n] = 0;
	if (quote && at < text.n && text.p[at] == quote)
		at++;
	return skip_blanks(text, at);
}

static void put_sql(struct buf *b, const char *sql, const char *argument)
{
	for (const char *p = sql; *p; p++) {
		bool here = argument && *p == '%' && (p[1] == 't' || p[1] == 'i');
		if (here)
			buf_put_quoted(b, *++p == 't' ? '\'' : '"', slice_str(argument));
		else
			buf_append(b, p, 1);
	}
}

static int run(struct shell *s, const struct prompt_command *c, const char *argument,
	       struct buf *sql, struct err *e)
{
	if (c->prints && s->collects)
		fputs("that command is for 'drover sql'; here, Enter on a row shows it in full\n",
		      s->errors);
	else if (c->run)
		return c->run(s, argument, e);
	else
		put_sql(sql, argument ? c->sql_of : c->sql, argument);
	return 0;
}

/* Returns the end of the line, or the place after the semicolon. */
static size_t end_of_command(struct slice text, size_t at)
{
	while (at < text.n && text.p[at] != '\n' && text.p[at] != ';')
		at++;
	return at < text.n ? at + 1 : at;
}

size_t command_take(struct shell *s, struct slice text, struct buf *sql, struct err *e)
{
	char argument[ARGUMENT_MAX];
	size_t name_n, at;
	const struct prompt_command *c = find(text, &name_n);

	*e = (struct err){0};
	buf_clear(sql);
	if (!c && (text.n == 0 || (text.p[0] != '\\' && text.p[0] != '.')))
		return 0;
	if (!c) {
		for (name_n = 1; !ends_word(text, name_n);)
			name_n++;
		err_set(e, ERR_INVALID, "unknown command %.*s; %s lists them",
			(int)(name_n < 60 ? name_n : 60), (const char *)text.p,
			text.p[0] == '.' ? ".help" : "\\?");
		return end_of_command(text, name_n);
	}
	at = take_argument(text, name_n, argument, sizeof argument);
	int shown_n = (int)name_n;
	if (c->argument && c->argument[0] != '[' && !argument[0])
		err_set(e, ERR_INVALID, "%.*s needs %s", shown_n, (const char *)text.p,
			c->argument);
	else if ((argument[0] && !c->argument) || !(at >= text.n || strchr("\n;", text.p[at])))
		err_set(e, ERR_INVALID, "%.*s takes %s after it", shown_n, (const char *)text.p,
			c->argument ? "one word" : "nothing");
	else
		run(s, c, argument[0] ? argument : NULL, sql, e);
	return end_of_command(text, at);
}

bool command_is_plea(const char *line)
{
	size_t n;
	const struct prompt_command *c = find(slice_str(line + strspn(line, " \t")), &n);

	return c && (c->run == run_help || c->run == run_quit);
}
