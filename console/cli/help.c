#include "console/cli/help.h"

#include "console/cli/cli.h"

#include "common/word_distance.h"

#include <string.h>

/* Column where the description of a flag or command begins. */
#define HELP_COLUMN 26
#define HELP_WIDTH 100

static void print_wrapped(FILE *f, const char *text, int indent)
{
	int at = indent;

	while (*text) {
		int word = (int)strcspn(text, " \n");
		if (*text == '\n') {
			fprintf(f, "\n%*s", indent, "");
			at = indent;
			text++;
			continue;
		}
		if (at > indent && at + 1 + word > HELP_WIDTH) {
			fprintf(f, "\n%*s", indent, "");
			at = indent;
		} else if (at > indent) {
			fputc(' ', f);
			at++;
		}
		fwrite(text, 1, (size_t)word, f);
		at += word;
		text += word;
		text += strspn(text, " ");
	}
	fputc('\n', f);
}

static void print_row(FILE *f, const char *left, const char *help)
{
	fprintf(f, "  %-*s", HELP_COLUMN - 2, left);
	if (strlen(left) > HELP_COLUMN - 3)
		fprintf(f, "\n%*s", HELP_COLUMN, "");
	print_wrapped(f, help, HELP_COLUMN);
}

static void flag_word(const struct flag *flag, char *text, size_t size)
{
	const char *value = flag->value ? flag->value : "VALUE";

	if (flag->type == FLAG_BOOL)
		snprintf(text, size, "--%s", flag->name);
	else if (flag->type == FLAG_OPTIONAL_REAL)
		snprintf(text, size, "--%s [%s]", flag->name, value);
	else
		snprintf(text, size, "--%s %s", flag->name, value);
}

static void print_flags(FILE *f, const struct flag *flags)
{
	char word[96], left[104], help[256];

	for (; flags && flags->name; flags++) {
		flag_word(flags, word, sizeof word);
		if (flags->letter)
			snprintf(left, sizeof left, "-%c, %s", flags->letter, word);
		else
			snprintf(left, sizeof left, "    %s", word);
		if (flags->fallback)
			snprintf(help, sizeof help, "%s (default %s)", flags->help,
				 flags->fallback);
		else
			snprintf(help, sizeof help, "%s", flags->help);
		print_row(f, left, help);
	}
}

static void synopsis_flags(FILE *f, const struct flag *flags)
{
	for (; flags && flags->name; flags++) {
		char word[96];
		flag_word(flags, word, sizeof word);
		/* Flags without a value are shown in their short form, which people type. */
		if (flags->letter && flags->type == FLAG_BOOL)
			fprintf(f, " [-%c]", flags->letter);
		else if (flags->letter && flags->type == FLAG_OPTIONAL_REAL)
			fprintf(f, " [-%c [%s]]", flags->letter, flags->value);
		else if (flags->letter && flags->value)
			fprintf(f, " [-%c %s]", flags->letter, flags->value);
		else
			fprintf(f, " [%s]", word);
	}
}

void help_synopsis(FILE *f, const struct command *c)
{
	fprintf(f, "drover %s", c->name);
	synopsis_flags(f, c->flags);
	if (c->traits & COMMAND_DESTRUCTIVE)
		synopsis_flags(f, flags_destructive);
	if (c->traits & COMMAND_OUTPUT)
		fprintf(f, " [-o %s]", flags_output[0].value);
	if (c->arguments && c->arguments[0])
		fprintf(f, " %s", c->arguments);
}

void help_command(FILE *f, const struct command *c)
{
	help_synopsis(f, c);
	fprintf(f, "\n\n");
	print_wrapped(f, c->help, 0);
	if (c->details) {
		fputc('\n', f);
		print_wrapped(f, c->details, 0);
	}
	fputc('\n', f);
	for (size_t i = 0; c->parts && c->parts[i]; i++)
		print_row(f, c->parts[i]->name, c->parts[i]->help);
	if (c->parts)
		fputc('\n', f);
	print_flags(f, c->flags);
	if (c->traits & COMMAND_DESTRUCTIVE)
		print_flags(f, flags_destructive);
	if (c->traits & COMMAND_OUTPUT)
		print_flags(f, flags_output);
	print_flags(f, flags_everywhere);
}

void help_overview(FILE *f)
{
	char left[96];

	fprintf(f, "drover: a replicated SQL database on a handful of machines\n\n"
		   "  drover [-c FILE] COMMAND [ARGUMENTS]\n\n");
	for (size_t i = 0; commands[i]; i++) {
		if (commands[i]->traits & COMMAND_INTERNAL)
			continue;
		snprintf(left, sizeof left, "%s %s", commands[i]->name,
			 commands[i]->arguments ? commands[i]->arguments : "");
		print_row(f, left, commands[i]->help);
	}
	fprintf(f, "\n"
		   "A NODE is an id (2), a name (n2) or leader, followers, minority, random, all.\n"
		   "Exit codes: 0 success, 1 failure, 2 usage error, 3 degraded, 4 no quorum, 5 "
		   "unreachable,\n"
		   "6 timed out, 7 consistency violation, 8 refused, 130 interrupted.\n\n"
		   "Start here: 'drover up demo' creates and starts three nodes in ./demo.\n"
		   "'drover help COMMAND' describes a command.\n");
}

const char *command_nearest(const char *name)
{
	/* Names of the same commands in similar programs. */
	static const char *const elsewhere[][2] = {
		{"ls", "status"}, {"list", "status"},	{"ps", "status"},     {"nodes", "status"},
		{"query", "sql"}, {"connect", "sql"},	{"shutdown", "stop"}, {"dump", "backup"},
		{"run", "up"},	  {"destroy", "clean"}, {"tail", "logs"},
	};
	const char *best = NULL;
	int least = 3;

	for (size_t i = 0; i < sizeof elsewhere / sizeof elsewhere[0]; i++) {
		if (strcmp(name, elsewhere[i][0]) == 0)
			return elsewhere[i][1];
	}
	for (size_t i = 0; commands[i]; i++) {
		const char *other = commands[i]->name;
		int d = word_distance(name, other);
		if (strlen(name) >= 3 && strncmp(name, other, strlen(name)) == 0)
			d = 0;
		if (d < least && d < (int)strlen(other)) {
			least = d;
			best = other;
		}
	}
	return best;
}

static int run_help(struct cli *cli)
{
	if (cli->argc == 0) {
		help_overview(stdout);
		return EXIT_DONE;
	}
	const struct command *c = command_find(cli->argv[0]);
	if (!c) {
		const char *near = command_nearest(cli->argv[0]);
		return cli_usage(cli, "unknown command '%s'%s%s", cli->argv[0],
				 near ? "; perhaps " : "", near ? near : "");
	}
	if (cli->argc > 1) {
		const struct command *part = command_part(c, cli->argv[1]);
		if (!part)
			return cli_usage(cli, "unknown command '%s %s'", cli->argv[0],
					 cli->argv[1]);
		c = part;
	}
	help_command(stdout, c);
	return EXIT_DONE;
}

const struct command command_help = {
	.name = "help",
	.arguments = "[COMMAND]",
	.arguments_max = 2,
	.traits = COMMAND_READS,
	.help = "describe a command and its flags",
	.run = run_help,
};
