/* Describes commands, and what all commands share while they run.
 *
 * A command is one row of a table. The shell's commands, --help, completion and the prompt of the
 * full-screen console are all made from it. Its flags are rows too. Before a command runs, its
 * arguments are parsed against them (with getopt_long): unknown flags, missing values and wrong
 * counts of arguments end with exit code 2 and one line that says what is right. Every command has
 * -h/--help, --version and -c/--config FILE; -o/--output table|json|tsv, --json, -n/--dry-run and
 * --yes depend on the command's traits.
 *
 * Results go to stdout, everything else to stderr. A command returns its exit code.
 */
#ifndef DROVER_CONSOLE_CLI_COMMAND_H
#define DROVER_CONSOLE_CLI_COMMAND_H

#include "common/client.h"
#include "common/config/conf.h"
#include "console/text/output.h"

enum exit_code {
	EXIT_DONE = 0,
	EXIT_FAILED = 1,
	EXIT_USAGE = 2,
	EXIT_DEGRADED = 3,
	EXIT_NO_QUORUM = 4,
	EXIT_UNREACHABLE = 5,
	EXIT_TIMED_OUT = 6,
	EXIT_VIOLATION = 7,
	EXIT_REFUSED = 8,
	EXIT_INTERRUPTED = 130,
};

enum flag_type { FLAG_BOOL, FLAG_TEXT, FLAG_NUMBER, FLAG_REAL, FLAG_DURATION, FLAG_OPTIONAL_REAL };

struct flag {
	const char *name; /* long, without dashes */
	char letter;	  /* 0: none */
	enum flag_type type;
	const char *value;    /* what --help calls the value: "SECONDS" */
	const char *fallback; /* default value as text; NULL: none */
	const char *help;
};

enum command_traits {
	COMMAND_NEEDS_CLUSTER = 1, /* cluster.ini is loaded before run */
	COMMAND_DESTRUCTIVE = 2,   /* offers --yes and -n */
	COMMAND_OUTPUT = 4,	   /* offers -o and --json */
	COMMAND_READS = 8,	   /* changes nothing in the cluster */
	COMMAND_TERMINAL = 16,	   /* with at most one argument it needs the terminal for itself */
	COMMAND_NUMBERS = 32,	   /* its arguments may be negative numbers: -500 is no flag */
	COMMAND_INTERNAL = 64,	   /* for drover's own files to call: the overview leaves it out */
};

struct cli;

struct command {
	const char *name;
	const char *arguments; /* "NODE...", "[NODE]" */
	int arguments_min;
	int arguments_max; /* -1: any */
	unsigned traits;
	const char *help;	  /* one line */
	const char *details;	  /* more for --help, may be NULL */
	const struct flag *flags; /* ends with name NULL; may be NULL */
	int (*run)(struct cli *cli);
	/* The first argument with which the command only reads; "": it only reads when called
	 * without arguments; NULL: neither. */
	const char *reads;
	/* Whether this call prompts for a password, and so needs the terminal; may be NULL. */
	bool (*asks_password)(const struct cli *cli);
	/* A command of several words is a group and its parts: "load" has "load run" and others.
	 * A group with `run` runs if no part is named. Ends with NULL; NULL: it is no group. */
	const struct command *const *parts;
};

/* All commands; ends with NULL. Each command file defines one `const struct command`. This table
 * and the next are filled in console/commands.c, because they refer to code in higher layers. */
extern const struct command *const commands[];
/* Functions that are called from here, but need code for the whole cluster. */
extern const struct cli_ports {
	/* After the first connection: asks the members for keys that cluster.ini lacks. */
	void (*complete_members)(struct cli *cli);
	/* After a failure: names the nodes that are missing, if that is the reason (reach.h). */
	void (*explain)(const struct cli *cli, struct err *e);
} cli_ports;
const struct command *command_find(const char *name);
/* Part of a group by its last word ("run"). NULL: there is none of that name. */
const struct command *command_part(const struct command *group, const char *word);

/* Flags that commands get from their traits, and flags of all commands. Each ends with name
 * NULL. */
extern const struct flag flags_output[], flags_destructive[], flags_everywhere[];

#define COMMAND_FLAGS_MAX 40  /* rows in one command's own table */
#define COMMAND_GIVEN_MAX 256 /* values of own flags in one run */

struct flag_value {
	const char *text; /* borrowed from argv or the table; NULL: unset */
	bool given;
};

/* One run of one command. */
struct cli {
	const struct command *command;
	int argc; /* positional arguments */
	char **argv;
	int behind_dashes; /* how many of them came after "--"; -1: there was no "--" */
	enum output output;
	bool color; /* stdout is a terminal that may have colour */
	bool yes;
	bool dry_run;
	bool help; /* -h: print help instead of running */
	bool version;
	bool quiet;				     /* do not report what is being waited for */
	const char *config;			     /* -c; NULL: not given */
	struct cluster_conf *conf;		     /* NEEDS_CLUSTER */
	struct console_conf own;		     /* the user's drover.ini */
	struct flag_value values[COMMAND_FLAGS_MAX]; /* by row of command->flags */
	/* All given values in their order, for flags that may be repeated. */
	struct {
		size_t row;
		const char *text;
	} given[COMMAND_GIVEN_MAX];
	size_t given_n;
	/* Made by cli_connect at the first use. */
	struct hub *hub;
	struct client *client;
	struct err err;
};

/* argv[0] is the command's name. Permutes argv; positional arguments are left in cli->argv.
 * For a group, argv[1] names the part, which becomes cli->command.
 * ERR_INVALID: the text is one line that says what is right. */
int cli_parse(struct cli *cli, const struct command *c, int argc, char **argv, struct err *e);
/* Runs `drover ARGS` and returns the exit code. */
int command_main(int argc, char **argv);

/* Returns a flag's value by its long name, or the default if it was not given. Asserts that the
 * flag exists. */
bool cli_flag(const struct cli *cli, const char *name);	       /* FLAG_BOOL: given */
bool cli_given(const struct cli *cli, const char *name);       /* any type: given by the user */
const char *cli_text(const struct cli *cli, const char *name); /* NULL: unset */
/* Returns the next value of a flag that may be repeated, or NULL. *at must be 0 at first. */
const char *cli_next(const struct cli *cli, const char *name, size_t *at);
int64_t cli_number(const struct cli *cli, const char *name);
double cli_real(const struct cli *cli, const char *name);
uint64_t cli_duration_ms(const struct cli *cli, const char *name); /* "30s", "500ms", "2m", "1h" */

/* Parses "30s", "500ms", "2m", "1h30m", "1.5s"; a number alone means seconds. Returns false for
 * others. */
bool duration_parse(const char *text, uint64_t *ret_ms);

struct node_set {
	uint32_t n;
	const struct conf_node *nodes[CONF_NODES_MAX];
};

#endif
