#include "common/clock.h"
#include "common/proto/event_line.h"
#include "console/cluster/log_error_line.h"
#include "console/cluster/logs/log_stream.h"
#include "console/cluster/status_view.h"
#include "console/cluster/control/control.h"
#include "console/cli/cli.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ASK_MS 1000
#define END_LINES 70 /* last log lines to read: enough for an error and its backtrace */

static const struct flag flags[] = {
	{"watch", 'w', FLAG_OPTIONAL_REAL, "SECONDS", NULL,
	 "refresh every second, or at this interval"},
	{"groups", 'g', FLAG_BOOL, NULL, NULL, "one line per node and group"},
	{0},
};

static bool is_start(const char *line)
{
	struct log_parts parts;
	struct node_event event;

	return log_parts_of(line, &parts) &&
	       event_line_read(slice_of(parts.part, parts.part_n), parts.text, &event) &&
	       event.kind == LOGGED_START;
}

/* Finds out why an agent has ended. If it ended by itself, an error says why: in its last log line,
 * or before a backtrace or the announcement of its end, during which other threads may still log.
 * If it was stopped or killed, there is no such error. */
static void read_end(const struct conf_node *node, char *ret_why, size_t size)
{
	const struct control_log wanted = {.lines = END_LINES};
	const char *last = NULL, *latest = NULL, *fatal = NULL;
	char text[END_LINES * 256];
	int fd;

	if (control_of(node)->open_log(node, &wanted, &fd, NULL))
		return;
	off_t end = lseek(fd, 0, SEEK_END), room = sizeof text - 1;
	ssize_t n = pread(fd, text, sizeof text - 1, end > room ? end - room : 0);
	close(fd);
	text[n > 0 ? n : 0] = 0;
	for (char *line = strtok(text, "\n"); line; line = strtok(NULL, "\n")) {
		struct log_error_line found = log_error_line(line);
		bool ends = found.is_frame || (found.error && latest &&
					       strncmp(found.error, "ending at once", 14) == 0);
		last = ends ? NULL : found.error;
		if (ends)
			fatal = latest;
		else if (last)
			latest = last;
		else if (is_start(line))
			fatal = latest = NULL;
	}
	if (last || fatal)
		snprintf(ret_why, size, "%s", last ? last : fatal);
}

/* Reads only local logs, because this must be fast even if hosts are down. `drover logs` reads the
 * others. */
static void read_ends(struct cluster_view *view)
{
	for (uint32_t i = 0; i < view->n; i++) {
		struct cluster_node *node = &view->nodes[i];
		if (node->state == NODE_DOWN && conf_is_here(node->conf))
			read_end(node->conf, node->why, sizeof node->why);
	}
}

/* Asks and prints once. Returns the exit code. */
static int show(struct cli *cli, FILE *f, const char *eol)
{
	struct cluster_view *view = malloc(sizeof *view);
	struct err e = {0};
	int code;

	if (!view)
		return EXIT_FAILED;
	if (cluster_ask(cli, ASK_MS, view, &e)) {
		free(view);
		return cli_fail(cli, &e);
	}
	read_ends(view);
	status_print(cli, view, cli_flag(cli, "groups"), f, eol);
	code = health_exit_code(view->health);
	cluster_view_done(view);
	free(view);
	return code;
}

/* Redraws in place on a terminal. The output is written at once, to avoid flicker. */
static int redraw(struct cli *cli, double seconds)
{
	char *text = NULL, when[32];
	size_t size = 0;
	FILE *f = open_memstream(&text, &size);

	if (!f)
		return EXIT_FAILED;
	clock_format(clock_wall_us(), when);
	fprintf(f, "\033[Hevery %.3gs, %.19sZ, cluster %s; ^C quits\033[K\n", seconds, when,
		cli->conf->id);
	int code = show(cli, f, "\033[K\n");
	fprintf(f, "\033[J");
	fclose(f);
	fwrite(text, 1, size, stdout);
	fflush(stdout);
	free(text);
	return code;
}

static int watch(struct cli *cli, double seconds)
{
	bool screen = isatty(STDOUT_FILENO) && cli->output == OUTPUT_TABLE;
	const char *term = getenv("TERM");
	int code;

	if (!term || strcmp(term, "dumb") == 0)
		screen = false;
	if (screen)
		printf("\033[2J");
	for (unsigned round = 0;; round++) {
		uint64_t begun_ms = clock_mono_ms();
		if (screen) {
			code = redraw(cli, seconds);
		} else {
			if (round && cli->output != OUTPUT_JSON)
				printf("\n");
			code = show(cli, stdout, "\n");
			fflush(stdout);
		}
		/* If no node can be asked at all, trying again does not help. */
		if (cli_interrupted())
			return EXIT_INTERRUPTED;
		if (code != EXIT_DONE && code != EXIT_DEGRADED && code != EXIT_NO_QUORUM)
			return code;
		if (ferror(stdout))
			return EXIT_FAILED;
		uint64_t took_ms = clock_mono_ms() - begun_ms;
		uint64_t every_ms = (uint64_t)(seconds * 1000);
		if (took_ms < every_ms)
			cli_sleep_ms(every_ms - took_ms);
		if (cli_interrupted())
			return EXIT_INTERRUPTED;
	}
}

static int run_status(struct cli *cli)
{
	double seconds = cli_text(cli, "watch") ? cli_real(cli, "watch") : 1;

	if (!cli_given(cli, "watch"))
		return show(cli, stdout, "\n");
	if (seconds < 0.1 || seconds > 86400)
		return cli_usage(cli, "--watch takes 0.1 to 86400 seconds, not %g", seconds);
	return watch(cli, seconds);
}

const struct command command_status = {
	.name = "status",
	.arguments_max = 0,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_READS,
	.help = "show each node's state, role and lag, and the cluster's health",
	.details = "Exit codes: 0 healthy, 3 degraded, 4 no quorum, or too few nodes respond to "
		   "know. Healthy means that all nodes "
		   "are up and able to work, every group has a leader that all nodes know and none "
		   "lags far behind, and every replica has a source. Problems and their remedies "
		   "are listed below the table. With several data groups a node's indexes are sums "
		   "and its lag is the worst; --groups shows each group. Replicas have a second "
		   "line with their replication state.",
	.flags = flags,
	.run = run_status,
};
