#include "console/cli/command.h"

#include "common/version.h"
#include "console/cli/cli.h"
#include "console/cli/help.h"

#include <assert.h>
#include <errno.h>
#include <getopt.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Results of getopt_long for the flags of all commands, above any letter. */
enum { OPT_OWN = 1000, OPT_JSON = 2000, OPT_YES, OPT_VERSION };

const struct flag flags_output[] = {
	{"output", 'o', FLAG_TEXT, "table|json|tsv", "table", "output format"},
	{"json", 0, FLAG_BOOL, NULL, NULL, "the same as -o json"},
	{0},
};

const struct flag flags_destructive[] = {
	{"yes", 0, FLAG_BOOL, NULL, NULL, "do not ask for confirmation"},
	{"dry-run", 'n', FLAG_BOOL, NULL, NULL, "only show what would be done"},
	{0},
};

const struct flag flags_everywhere[] = {
	{"config", 'c', FLAG_TEXT, "FILE", NULL,
	 "the cluster file (default: cluster.ini here or above)"},
	{"help", 'h', FLAG_BOOL, NULL, NULL, "show this help"},
	{"version", 0, FLAG_BOOL, NULL, NULL, "show the version"},
	{0},
};

const struct command *command_find(const char *name)
{
	for (size_t i = 0; commands[i]; i++) {
		if (strcmp(commands[i]->name, name) == 0)
			return commands[i];
	}
	return NULL;
}

const struct command *command_part(const struct command *group, const char *word)
{
	for (size_t i = 0; group->parts && group->parts[i]; i++) {
		if (strcmp(group->parts[i]->name + strlen(group->name) + 1, word) == 0)
			return group->parts[i];
	}
	return NULL;
}

static size_t flags_count(const struct flag *flags)
{
	size_t n = 0;

	while (flags && flags[n].name)
		n++;
	return n;
}

static size_t flag_row(const struct cli *cli, const char *name)
{
	const struct flag *flags = cli->command->flags;
	size_t n = flags_count(flags);

	for (size_t i = 0; i < n; i++) {
		if (strcmp(flags[i].name, name) == 0)
			return i;
	}
	assert(!"a command asks for a flag that is not in its table");
	return 0;
}

static bool parse_integer(const char *text, int64_t *ret_number)
{
	char *end;

	errno = 0;
	long long n = strtoll(text, &end, 10);
	if (errno || end == text || *end)
		return false;
	*ret_number = n;
	return true;
}

static bool parse_real(const char *text, double *ret_number)
{
	char *end;

	errno = 0;
	double r = strtod(text, &end);
	if (errno || end == text || *end || !isfinite(r))
		return false;
	*ret_number = r;
	return true;
}

/* Parses one "NUMBER UNIT" part of a duration. Returns NULL if there is none. */
static const char *duration_step(const char *p, double *ret_ms)
{
	static const struct {
		const char *unit;
		double ms;
	} units[] = {{"ms", 1}, {"s", 1e3}, {"m", 6e4}, {"h", 36e5}, {"d", 864e5}, {"", 1e3}};
	size_t digits = strspn(p, "0123456789.");
	char *end;

	if (digits == 0 || digits > 15)
		return NULL;
	double n = strtod(p, &end);
	if (end != p + digits)
		return NULL;
	size_t letters = strspn(end, "dhms");
	for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
		if (strlen(units[i].unit) == letters && strncmp(end, units[i].unit, letters) == 0) {
			*ret_ms = n * units[i].ms;
			return end + letters;
		}
	}
	return NULL;
}

bool duration_parse(const char *text, uint64_t *ret_ms)
{
	double sum = 0, ms = 0;
	const char *p = text;

	do {
		p = duration_step(p, &ms);
		if (!p)
			return false;
		sum += ms;
	} while (*p);
	/* The limit is 100 years: a longer duration is a mistake and would overflow deadlines. */
	if (sum > 3.2e12)
		return false;
	*ret_ms = (uint64_t)(sum + 0.5);
	return true;
}

static int check_value(const struct command *c, const struct flag *flag, const char *text,
		       struct err *e)
{
	int64_t number;
	double real;
	uint64_t ms;

	switch (flag->type) {
	case FLAG_BOOL:
	case FLAG_TEXT:
		return 0;
	case FLAG_NUMBER:
		if (parse_integer(text, &number))
			return 0;
		return err_set(e, ERR_INVALID, "--%s takes a whole number, not '%s'", flag->name,
			       text);
	case FLAG_REAL:
	case FLAG_OPTIONAL_REAL:
		if (parse_real(text, &real))
			return 0;
		return err_set(e, ERR_INVALID, "--%s takes a number, not '%s'", flag->name, text);
	case FLAG_DURATION:
		if (duration_parse(text, &ms))
			return 0;
		return err_set(e, ERR_INVALID,
			       "--%s takes a time such as 30s, 500ms, 2m or 1h, not '%s'",
			       flag->name, text);
	}
	assert(!"a flag of no type");
	return err_set(e, ERR_INVALID, "%s: --%s cannot be used", c->name, flag->name);
}

static int set_output(struct cli *cli, const char *text, struct err *e)
{
	if (!output_parse(text, &cli->output))
		return err_set(e, ERR_INVALID, "-o takes table, json or tsv, not '%s'", text);
	return 0;
}

/* The tables for getopt_long, made from the rows. */
struct getopt_tables {
	struct option longs[COMMAND_FLAGS_MAX + 16];
	char shorts[2 * COMMAND_FLAGS_MAX + 48];
	size_t longs_n;
	size_t shorts_n;
};

static void add_option(struct getopt_tables *t, const struct flag *flag, int answer)
{
	int has = flag->type == FLAG_BOOL	     ? no_argument
		  : flag->type == FLAG_OPTIONAL_REAL ? optional_argument
						     : required_argument;

	t->longs[t->longs_n++] = (struct option){flag->name, has, NULL, answer};
	if (!flag->letter)
		return;
	t->shorts[t->shorts_n++] = flag->letter;
	for (int i = 0; i < has; i++)
		t->shorts[t->shorts_n++] = ':';
}

static void make_tables(const struct command *c, bool permute, struct getopt_tables *t)
{
	size_t n = flags_count(c->flags);

	assert(n <= COMMAND_FLAGS_MAX);
	memset(t, 0, sizeof *t);
	if (!permute)
		t->shorts[t->shorts_n++] = '+';
	t->shorts[t->shorts_n++] = ':'; /* getopt: report missing values separately */
	for (size_t i = 0; i < n; i++)
		add_option(t, &c->flags[i], OPT_OWN + (int)i);
	if (c->traits & COMMAND_OUTPUT) {
		add_option(t, &flags_output[0], 'o');
		add_option(t, &flags_output[1], OPT_JSON);
	}
	if (c->traits & COMMAND_DESTRUCTIVE) {
		add_option(t, &flags_destructive[0], OPT_YES);
		add_option(t, &flags_destructive[1], 'n');
	}
	add_option(t, &flags_everywhere[0], 'c');
	add_option(t, &flags_everywhere[1], 'h');
	add_option(t, &flags_everywhere[2], OPT_VERSION);
}

static int own_flag(struct cli *cli, size_t row, int argc, char **argv, struct err *e)
{
	const struct flag *flag = &cli->command->flags[row];
	struct flag_value *v = &cli->values[row];
	double real;

	v->given = true;
	/* getopt accepts an optional value only as "--watch=5"; this also accepts "--watch 5". */
	if (flag->type == FLAG_OPTIONAL_REAL && !optarg && optind < argc &&
	    parse_real(argv[optind], &real))
		optarg = argv[optind++];
	if (!optarg)
		return 0;
	v->text = optarg;
	if (cli->given_n == COMMAND_GIVEN_MAX)
		return err_set(e, ERR_INVALID, "more than %d flags", COMMAND_GIVEN_MAX);
	cli->given[cli->given_n].row = row;
	cli->given[cli->given_n++].text = optarg;
	return check_value(cli->command, flag, optarg, e);
}

/* Reports the flag that getopt rejected, as the user wrote it. */
static int flag_error(const struct getopt_tables *t, int answer, char **argv, struct err *e)
{
	const char *word = optind > 0 ? argv[optind - 1] : "";

	if (answer == ':')
		return err_set(e, ERR_INVALID, "%s needs a value", word);
	/* For an unknown single letter, getopt sets optopt. For long flags it is 0 or their row. */
	if (optopt > 0 && optopt < OPT_OWN && strncmp(word, "--", 2) != 0)
		return err_set(e, ERR_INVALID, "unknown flag -%c", optopt);
	if (optopt > 0)
		return err_set(e, ERR_INVALID, "%s takes no value", word);
	unsigned begin_so = 0;
	for (size_t i = 0; i < t->longs_n; i++)
		begin_so += strncmp(t->longs[i].name, word + 2, strlen(word + 2)) == 0;
	if (begin_so > 1)
		return err_set(e, ERR_INVALID, "flag %s is ambiguous", word);
	return err_set(e, ERR_INVALID, "unknown flag %s", word);
}

static int check_counts(const struct cli *cli, struct err *e)
{
	const struct command *c = cli->command;

	if (cli->argc < c->arguments_min)
		return err_set(e, ERR_INVALID, "%s is missing", c->arguments);
	if (c->arguments_max >= 0 && cli->argc > c->arguments_max) {
		if (c->arguments_max == 0)
			return err_set(e, ERR_INVALID, "takes no arguments, but was given '%s'",
				       cli->argv[0]);
		return err_set(e, ERR_INVALID, "unexpected argument '%s'",
			       cli->argv[c->arguments_max]);
	}
	return 0;
}

/* Handles one result of getopt. */
static int take_option(struct cli *cli, const struct getopt_tables *t, int answer, int argc,
		       char **argv, struct err *e)
{
	if (answer >= OPT_OWN && answer < OPT_OWN + COMMAND_FLAGS_MAX)
		return own_flag(cli, (size_t)(answer - OPT_OWN), argc, argv, e);
	if ((cli->command->traits & COMMAND_OUTPUT) && answer == 'o')
		return set_output(cli, optarg, e);
	for (size_t i = 0; cli->command->flags && cli->command->flags[i].name; i++) {
		if (cli->command->flags[i].letter == answer)
			return own_flag(cli, i, argc, argv, e);
	}
	switch (answer) {
	case OPT_JSON:
		cli->output = OUTPUT_JSON;
		return 0;
	case OPT_YES:
		cli->yes = true;
		return 0;
	case 'n':
		cli->dry_run = true;
		return 0;
	case 'c':
		cli->config = optarg;
		return 0;
	case 'h':
		cli->help = true;
		return 0;
	case OPT_VERSION:
		cli->version = true;
		return 0;
	default:
		return flag_error(t, answer, argv, e);
	}
}

/* "-500" is a number, not a flag, but getopt would take it for one. The minus signs of arguments
 * are therefore hidden from it. */
struct minuses {
	size_t n;
	char *words[8];
};

static void hide_minuses(struct minuses *m, int argc, char **argv)
{
	for (int i = 1; i < argc && m->n < sizeof m->words / sizeof m->words[0]; i++) {
		if (argv[i][0] == '-' && argv[i][1] >= '0' && argv[i][1] <= '9')
			m->words[m->n++] = ++argv[i];
	}
}

static void show_minuses(const struct minuses *m, int argc, char **argv)
{
	for (int i = 0; i < argc; i++) {
		for (size_t k = 0; k < m->n; k++) {
			if (argv[i] == m->words[k]) {
				argv[i]--;
				break;
			}
		}
	}
}

static int parse_flags(struct cli *cli, const struct command *c, bool permute, int argc,
		       char **argv, struct err *e)
{
	struct getopt_tables t;
	int answer, rc;

	make_tables(c, permute, &t);
	cli->command = c;
	for (size_t i = 0; i < flags_count(c->flags); i++)
		cli->values[i] = (struct flag_value){.text = c->flags[i].fallback};
	cli->given_n = 0;
	cli->behind_dashes = -1;
	for (int i = 1; i < argc && cli->behind_dashes < 0; i++) {
		if (strcmp(argv[i], "--") == 0)
			cli->behind_dashes = argc - i - 1;
	}
	optind = 0; /* glibc: discard the state of an earlier parse */
	opterr = 0;
	while ((answer = getopt_long(argc, argv, t.shorts, t.longs, NULL)) != -1) {
		rc = take_option(cli, &t, answer, argc, argv, e);
		if (rc)
			return rc;
	}
	cli->argc = argc - optind;
	cli->argv = argv + optind;
	return 0;
}

int cli_parse(struct cli *cli, const struct command *c, int argc, char **argv, struct err *e)
{
	struct minuses minuses = {0};

	if (c->parts) {
		/* "fs -c FILE ls" is as good as "fs ls -c FILE". */
		int rc = parse_flags(cli, c, false, argc, argv, e);
		const struct command *part =
			!rc && cli->argc ? command_part(c, cli->argv[0]) : NULL;
		if (part && (cli->given_n || cli->dry_run))
			return err_set(e, ERR_INVALID,
				       "put the flags after '%s'; a file of this name is ./%s",
				       cli->argv[0], cli->argv[0]);
		if (part)
			return cli_parse(cli, part, cli->argc, cli->argv, e);
		if (rc || cli->help || cli->version)
			return rc;
		if (cli->argc && !c->run)
			return err_set(e, ERR_INVALID, "unknown subcommand '%s'; use %s",
				       cli->argv[0], c->arguments);
	}
	if (c->traits & COMMAND_NUMBERS)
		hide_minuses(&minuses, argc, argv);
	int rc = parse_flags(cli, c, true, argc, argv, e);
	show_minuses(&minuses, argc, argv);
	if (rc || cli->help || cli->version)
		return rc;
	return check_counts(cli, e);
}

static int print_version(void)
{
	printf("drover %s\n", DROVER_VERSION);
	return EXIT_DONE;
}

/* Reports errors such as "start --hepl", and where to find help. */
static int wrong_usage(struct cli *cli)
{
	return cli_usage(cli, "%s", cli->err.text);
}

static int run_command(struct cli *cli, const struct command *c, int argc, char **argv)
{
	if (cli_parse(cli, c, argc, argv, &cli->err))
		return wrong_usage(cli);
	c = cli->command;
	if (cli->help) {
		help_command(stdout, c);
		return EXIT_DONE;
	}
	if (cli->version)
		return print_version();
	if ((c->traits & COMMAND_NEEDS_CLUSTER) && cli_load(cli, &cli->err))
		return cli_fail(cli, &cli->err);
	int code = c->run(cli);
	/* ^C at a question is an interruption, not a refusal. */
	return code == EXIT_REFUSED && cli_interrupted() ? EXIT_INTERRUPTED : code;
}

/* Refuses flags of the console before a command: "drover --read-only stop n1" would stop n1. */
static const char *flag_of_console(const struct cli *cli)
{
	const struct flag *flags = cli->command->flags;

	for (size_t i = 0; flags[i].name; i++) {
		if (cli->values[i].given)
			return flags[i].name;
	}
	return NULL;
}

/* Without a command, a person gets the console. A script gets an error, because it has probably
 * forgotten the command. */
static int run_console(struct cli *cli, int argc, char **argv)
{
	const struct command *c = command_find("console");

	if (!isatty(STDIN_FILENO) || !isatty(STDOUT_FILENO)) {
		fprintf(stderr, "drover: no command given; 'drover --help' lists them\n");
		return EXIT_USAGE;
	}
	int code = run_command(cli, c, argc, argv);
	cli_done(cli);
	return code;
}

int command_main(int argc, char **argv)
{
	/* Flags before a command's name. Without a command, those of the console are allowed
	 * too. */
	const struct command before_command = {
		.name = "drover",
		.traits = COMMAND_OUTPUT,
		.flags = command_find("console")->flags,
	};
	struct cli cli = {.command = &before_command};
	int code;

	if (cli_init(&cli, &cli.err)) {
		fprintf(stderr, "drover: %s\n", cli.err.text);
		return EXIT_USAGE;
	}
	if (parse_flags(&cli, &before_command, false, argc, argv, &cli.err)) {
		fprintf(stderr, "drover: %s; see 'drover --help'\n", cli.err.text);
		return EXIT_USAGE;
	}
	if (cli.version)
		return print_version();
	if (cli.argc == 0 && cli.help) {
		help_overview(stdout);
		return EXIT_DONE;
	}
	if (cli.argc == 0)
		return run_console(&cli, argc, argv);
	const char *flag = flag_of_console(&cli);
	if (flag) {
		fprintf(stderr, "drover: --%s applies only to the console\n", flag);
		return EXIT_USAGE;
	}
	if (cli.argc == 1 && strcmp(cli.argv[0], "version") == 0)
		return print_version();
	const struct command *c = command_find(cli.argv[0]);
	if (c) {
		code = run_command(&cli, c, cli.argc, cli.argv);
		cli_done(&cli);
		return code;
	}
	const char *near = command_nearest(cli.argv[0]);
	fprintf(stderr, "drover: unknown command '%s'; ", cli.argv[0]);
	if (near)
		fprintf(stderr, "did you mean '%s'?\n", near);
	else
		fprintf(stderr, "'drover --help' lists them\n");
	return EXIT_USAGE;
}

bool cli_flag(const struct cli *cli, const char *name)
{
	return cli->values[flag_row(cli, name)].given;
}

bool cli_given(const struct cli *cli, const char *name)
{
	return cli->values[flag_row(cli, name)].given;
}

const char *cli_text(const struct cli *cli, const char *name)
{
	return cli->values[flag_row(cli, name)].text;
}

/* The value needs no check: it was checked when parsed, and defaults come from the table. */
const char *cli_next(const struct cli *cli, const char *name, size_t *at)
{
	size_t row = flag_row(cli, name);

	while (*at < cli->given_n) {
		size_t i = (*at)++;
		if (cli->given[i].row == row)
			return cli->given[i].text;
	}
	return NULL;
}

int64_t cli_number(const struct cli *cli, const char *name)
{
	const char *text = cli_text(cli, name);
	int64_t number = 0;

	if (text && !parse_integer(text, &number))
		assert(!"an invalid number in the table");
	return number;
}

double cli_real(const struct cli *cli, const char *name)
{
	const char *text = cli_text(cli, name);
	double real = 0;

	if (text && !parse_real(text, &real))
		assert(!"an invalid number in the table");
	return real;
}

uint64_t cli_duration_ms(const struct cli *cli, const char *name)
{
	const char *text = cli_text(cli, name);
	uint64_t ms = 0;

	if (text && !duration_parse(text, &ms))
		assert(!"an invalid time in the table");
	return ms;
}
