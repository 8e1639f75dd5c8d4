#include "common/clock.h"
#include "console/cluster/lifecycle.h"
#include "console/cluster/logs/log_stream.h"
#include "console/cluster/logs/log_removed.h"
#include "console/cluster/control/control.h"
#include "console/cluster/logs/log_older.h"
#include "console/cli/cli.h"
#include "console/cluster/cluster.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LINES_MAX 1000000
#define FOLLOW_MS 200

static const struct flag flags[] = {
	{"follow", 'f', FLAG_BOOL, NULL, NULL, "keep printing new lines"},
	{"lines", 'n', FLAG_NUMBER, "LINES", NULL,
	 "number of lines (default 100; all with --since)"},
	{"level", 'l', FLAG_TEXT, "LEVEL", "debug", "lowest level: debug, info, warn or error"},
	{"grep", 'g', FLAG_TEXT, "RE", NULL,
	 "only lines that match this extended regular expression"},
	{"since", 's', FLAG_TEXT, "TIME", NULL,
	 "start time: 10m (ago), 2026-01-31T23:59, 23:59 (UTC)"},
	{"until", 'u', FLAG_TEXT, "TIME", NULL, "end time, in the same formats"},
	{"events", 'e', FLAG_BOOL, NULL, NULL,
	 "only events: administrative actions, elections, starts, stops, faults"},
	{0},
};

/* Log files may contain text from other machines, which must not control the terminal. */
static void put_plain(const char *text, size_t n)
{
	for (size_t i = 0; i < n && text[i]; i++) {
		unsigned char c = (unsigned char)text[i];
		if ((c < 0x20 && c != '\t') || c == 0x7f)
			printf("\\x%02x", c);
		else
			putchar(c);
	}
}

static void print_text(const struct cli *cli, const struct log_record *r, int name_width)
{
	static const enum tint tints[] = {TINT_DIM, TINT_PLAIN, TINT_WARN, TINT_BAD};
	enum tint name = tint_of_node(r->node->id), tint = tints[r->level];

	printf("%s%-*s%s  %s", tint_on(cli->color, name), name_width, r->node->name,
	       tint_off(cli->color, name), tint_on(cli->color, tint));
	put_plain(r->line, SIZE_MAX);
	printf("%s\n", tint_off(cli->color, tint));
}

static void print_record(const struct cli *cli, const struct log_record *r, int name_width)
{
	if (cli->output == OUTPUT_JSON) {
		/* JSON cannot contain bytes that are not UTF-8. Such lines are rare and are left
		 * out. */
		json_t *text = json_string(r->text);
		output_json(stdout, json_pack("{s:s,s:s,s:s,s:o,s:o}", "node", r->node->name,
					      "time", r->when, "level", log_level_name(r->level),
					      "part", json_stringn(r->part, r->part_n), "text",
					      text ? text : json_string("(not UTF-8)")));
	} else if (cli->output == OUTPUT_TSV) {
		printf("%s\t%s\t%s\t%.*s\t", r->node->name, r->when, log_level_name(r->level),
		       (int)r->part_n, r->part);
		for (const char *c = r->text; *c; c++)
			putchar(*c == '\t' ? ' ' : *c);
		putchar('\n');
	} else {
		print_text(cli, r, name_width);
	}
}

/* Keeps the newest lines, if only those are wanted. */
struct line_ring {
	struct log_record *records;
	char **lines;
	size_t room, n, next;
};

static bool ring_put(struct line_ring *ring, const struct log_record *r)
{
	char *line = strdup(r->line);

	if (!line)
		return false;
	free(ring->lines[ring->next]);
	ring->lines[ring->next] = line;
	struct log_record *copy = &ring->records[ring->next];
	*copy = *r;
	copy->line = line;
	copy->text = line + (r->text - r->line);
	copy->part = r->part_n ? line + (r->part - r->line) : "";
	ring->next = (ring->next + 1) % ring->room;
	ring->n += ring->n < ring->room;
	return true;
}

/* Prints the last `lines` records that exist now. */
static int print_last(const struct cli *cli, struct log_stream *m, size_t lines, bool following,
		      int name_width)
{
	struct line_ring ring = {.room = lines};
	struct log_record r;
	int rc = 0;

	ring.records = calloc(lines, sizeof *ring.records);
	ring.lines = calloc(lines, sizeof *ring.lines);
	if (!ring.records || !ring.lines)
		rc = ERR_NOMEM;
	while (rc == 0 && log_stream_next(m, following, &r) && !cli_interrupted())
		rc = ring_put(&ring, &r) ? 0 : ERR_NOMEM;
	for (size_t i = 0; rc == 0 && i < ring.n; i++)
		print_record(cli, &ring.records[(ring.next + ring.room - ring.n + i) % ring.room],
			     name_width);
	for (size_t i = 0; ring.lines && i < lines; i++)
		free(ring.lines[i]);
	free(ring.lines);
	free(ring.records);
	return rc;
}

struct opening {
	const struct node_set *set;
	struct control_log wanted;
	int fds[CONF_NODES_MAX];
	struct err why[CONF_NODES_MAX];
};

static void open_one(void *ctx, size_t i)
{
	struct opening *o = ctx;
	const struct conf_node *node = o->set->nodes[i];

	o->fds[i] = -1;
	control_of(node)->open_log(node, &o->wanted, &o->fds[i], &o->why[i]);
}

static int open_all(struct cli *cli, struct log_stream *m, const struct node_set *set,
		    uint64_t last_lines, int *ret_code, struct err *e)
{
	struct opening *o = calloc(1, sizeof *o);
	uint32_t opened = 0;
	int rc = 0;

	if (!o)
		return err_set(e, ERR_NOMEM, "out of memory opening the logs");
	o->set = set;
	o->wanted = (struct control_log){.lines = last_lines, .follow = cli_flag(cli, "follow")};
	control_each(set->nodes, set->n, open_one, o);
	for (uint32_t i = 0; i < set->n; i++) {
		if (o->fds[i] < 0)
			fprintf(stderr, "drover %s: %s\n", cli->command->name, o->why[i].text);
		else if (rc)
			close(o->fds[i]);
		else if ((rc = log_stream_add(m, set->nodes[i], o->fds[i], last_lines, e)) == 0)
			rc = log_older_add(m, set->nodes[i], last_lines, e);
		opened += o->fds[i] >= 0;
		/* A node that has never run has no log, and none is expected with control = none.
		 */
		if (o->fds[i] < 0 && o->why[i].code != ERR_NOT_FOUND &&
		    o->why[i].code != ERR_UNSUPPORTED)
			*ret_code = EXIT_DEGRADED;
	}
	if (rc == 0 && opened == 0 && !o->wanted.follow)
		rc = err_set(e, set->n ? o->why[0].code : ERR_NOT_FOUND, "there is no log to show");
	free(o);
	return rc;
}

static void follow(const struct cli *cli, struct log_stream *m, const struct node_set *set,
		   int name_width)
{
	struct log_record r;

	while (!cli_interrupted() && !ferror(stdout)) {
		while (log_stream_next(m, true, &r) && !cli_interrupted())
			print_record(cli, &r, name_width);
		fflush(stdout);
		cli_sleep_ms(FOLLOW_MS);
		for (uint32_t i = 0; i < set->n; i++)
			log_stream_renew(m, set->nodes[i]);
	}
}

static int show(struct cli *cli, const struct log_filter *filter, const struct node_set *set)
{
	bool following = cli_flag(cli, "follow");
	bool all = !cli_given(cli, "lines") && cli_given(cli, "since");
	int64_t lines = cli_given(cli, "lines") ? cli_number(cli, "lines") : 100;
	/* Without a filter, the last lines of all logs together are among the last lines of each
	 * log. */
	bool filtered = filter->least > LOG_DEBUG || filter->since[0] || filter->until[0] ||
			filter->events || filter->match;
	struct log_stream *m = log_stream_new(filter);
	struct log_record r;
	struct err e = {0};
	struct conf_node *removed = NULL;
	int name_width = 0, code = life_report_omitted(cli, set), rc;

	for (uint32_t i = 0; i < set->n; i++) {
		int n = (int)strlen(set->nodes[i]->name);
		name_width = n > name_width ? n : name_width;
	}
	rc = m ? 0 : err_set(&e, ERR_NOMEM, "out of memory reading the logs");
	if (rc == 0)
		rc = open_all(cli, m, set, filtered && lines ? UINT64_MAX : (uint64_t)lines, &code,
			      &e);
	if (rc == 0 && filter->events && (cli->argc == 0 || strcmp(cli->argv[0], "all") == 0))
		rc = log_removed_add(m, cli->conf, &removed, &e);
	while (rc == 0 && all && log_stream_next(m, following, &r) && !cli_interrupted())
		print_record(cli, &r, name_width);
	if (rc == 0 && !all && lines && print_last(cli, m, (size_t)lines, following, name_width))
		rc = err_set(&e, ERR_NOMEM, "out of memory for %lld lines", (long long)lines);
	if (rc == 0 && following)
		follow(cli, m, set, name_width);
	log_stream_free(m);
	free(removed);
	if (rc)
		return cli_fail(cli, &e);
	return cli_interrupted() ? EXIT_INTERRUPTED : code;
}

static int take_time(struct cli *cli, const char *flag, char *ret_time, size_t size, struct err *e)
{
	if (!cli_given(cli, flag))
		return 0;
	return log_time_parse(flag, cli_text(cli, flag), clock_wall_us(), ret_time, size, e);
}

static int run_logs(struct cli *cli)
{
	static char all_word[] = "all";
	char *all[] = {all_word};
	struct log_filter filter = {.least = LOG_DEBUG, .events = cli_flag(cli, "events")};
	struct node_set set;
	struct err e = {0};
	regex_t re;
	char reason[100];
	int code;

	if (cli_given(cli, "lines") &&
	    (cli_number(cli, "lines") < 0 || cli_number(cli, "lines") > LINES_MAX))
		return cli_usage(cli, "-n takes 0 to %d lines", LINES_MAX);
	if (!log_level_parse(cli_text(cli, "level"), &filter.least))
		return cli_usage(cli, "--level must be debug, info, warn or error, not '%s'",
				 cli_text(cli, "level"));
	if (cli_given(cli, "until") && cli_flag(cli, "follow"))
		return cli_usage(cli, "--until and --follow cannot be combined");
	if (take_time(cli, "since", filter.since, LOG_TIME_BYTES, &e) ||
	    take_time(cli, "until", filter.until, LOG_TIME_BYTES, &e))
		return cli_fail(cli, &e);
	if (cli_nodes(cli, cli->argc ? cli->argc : 1, cli->argc ? cli->argv : all, &set, &e))
		return cli_fail(cli, &e);
	if (!cli_given(cli, "grep"))
		return show(cli, &filter, &set);
	int rc = regcomp(&re, cli_text(cli, "grep"), REG_EXTENDED | REG_NOSUB);
	if (rc) {
		regerror(rc, &re, reason, sizeof reason);
		return cli_usage(cli, "--grep '%s': %s", cli_text(cli, "grep"), reason);
	}
	filter.match = &re;
	code = show(cli, &filter, &set);
	regfree(&re);
	return code;
}

const struct command command_logs = {
	.name = "logs",
	.arguments = "[NODE...]",
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_READS,
	.help = "show the agents' logs together, in time order",
	.details = "Reads the log files, so it also works for nodes that are down. Lines without a "
		   "timestamp, such as crash output, follow the preceding line. Times are UTC. "
		   "Exit code 3: some logs could not be read.",
	.flags = flags,
	.run = run_logs,
};
