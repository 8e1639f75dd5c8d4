/* What every command shares while it runs: finding its cluster, asking questions, reporting
 * errors. */
#ifndef DROVER_CONSOLE_CLI_CLI_H
#define DROVER_CONSOLE_CLI_CLI_H

#include "console/cli/command.h"

/* Sets output form and colour from the environment, the user's drover.ini and the terminal.
 * ERR_INVALID: DROVER_OUTPUT or drover.ini has an invalid value. */
int cli_init(struct cli *cli, struct err *e);
/* Loads the file of -c or DROVER_CONFIG, or else cluster.ini from this directory or the nearest
 * parent directory that has one, into cli->conf. */
int cli_load(struct cli *cli, struct err *e);
/* Beside cluster.ini while a new cluster is only partly restored (console/data/rebuild/rebuild.h).
 * cli_load warns about it. */
#define CLI_RESTORE_FILE "restore-unfinished"
/* Frees everything that cli_load and cli_connect made. */
void cli_done(struct cli *cli);
/* Reads the numeric flag --name. ERR_INVALID: the value is not between `least` and `most`; the
 * message gives these bounds. */
int cli_number_within(const struct cli *cli, const char *name, int64_t least, int64_t most,
		      int64_t *ret_number, struct err *e);
/* Makes hub and client for the cluster, as the user of cluster.ini, unless they exist. On failure
 * cli->err says why. Does not wait for any node to answer. */
int cli_connect(struct cli *cli);
/* Frees the client, so that the next cli_connect makes new connections. */
void cli_disconnect(struct cli *cli);
/* Reads a line from the terminal without echo. */
int cli_read_hidden(char *ret_line, size_t size, struct err *e);
/* Makes a client with more connections to each node, or for other addresses (stress --hosts). It
 * replaces the existing client. */
int cli_connect_to(struct cli *cli, const struct client_node *nodes, size_t n,
		   uint32_t connections);
/* Prints "drover COMMAND: text" to stderr and returns the exit code that fits e->code
 * (UNREACHABLE 5, TIMEOUT 6, NO_QUORUM 4, REFUSED 8, CONFIG/INVALID 2 …). */
int cli_fail(struct cli *cli, const struct err *e);
int cli_exit_code(int code); /* prints nothing */
int cli_usage(struct cli *cli, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Text in the usage error of a subcommand that has no dry run. When the console finds it, it asks
 * for confirmation without showing a dry run. */
#define CLI_NO_DRY_RUN " has no dry run"

/* Asks on the terminal. Returns true on yes or with --yes; false without a terminal and --yes (exit
 * 8). */
bool cli_confirm(struct cli *cli, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Called by main: the first SIGINT sets a flag, the second ends the program. */
void cli_catch_interrupt(void);
/* For commands that must clean up at the end: SIGTERM and a closed terminal then have the effect of
 * ^C. */
void cli_catch_end(void);
/* Whether SIGINT has arrived. Long-running commands check it and end with 130. */
bool cli_interrupted(void);
/* Call it before cleaning up after ^C, so that blocking functions wait again instead of returning
 * at once. The next ^C ends the program. */
void cli_go_on(void);
/* Sleeps, at most until SIGINT. */
void cli_sleep_ms(uint64_t ms);

/* Connects, and waits up to a second until some node is reached. Before that, a request for any
 * node would go to the first one, which may be down. */
bool cli_connect_any(struct cli *cli);

#endif
