/* drover report */
#include "common/clock.h"
#include "console/cli/cli.h"
#include "console/cli/timestamp.h"
#include "console/text/save.h"
#include "console/watch/model/past.h"
#include "console/watch/observe/search.h"
#include "console/watch/report/report.h"

#define STATUS_MS 1000
#define SPAN_MS_MIN 1000
#define SPAN_MS_MAX (366 * 86400000ull)

static void take_news(void *model, const struct news *news)
{
	model_take(model, news);
}

static json_t *lines_of(struct cli *cli, const struct incident_report *r, const char *level)
{
	struct node_set up = {0}, silent = {0};
	char since[CLOCK_TEXT_BYTES];

	for (uint32_t i = 0; i < r->now->n; i++) {
		struct node_set *set = r->now->nodes[i].state == NODE_UP ? &up : &silent;
		set->nodes[set->n++] = r->now->nodes[i].conf;
	}

	clock_format(r->from_us, since);
	json_t *query = json_pack("{s:s,s:s,s:s,s:i}", "what", "log", "level", level, "since",
				  since, "limit", REPORT_LINES_MAX);
	json_t *result = search_logs(cli, query, &up, &silent);
	json_decref(query);
	return result;
}

/* 0: --since is malformed, or not in the past. */
static uint64_t span_ms(const struct cli *cli)
{
	uint64_t now_us = clock_wall_us();
	struct timestamp t;

	if (!timestamp_parse_argument(cli_text(cli, "since"), now_us, &t) || t.us >= now_us)
		return 0;
	uint64_t ms = (now_us - t.us + 999) / 1000;
	return ms < SPAN_MS_MIN ? SPAN_MS_MIN : ms;
}

static int write_report(struct cli *cli, const struct cluster_view *now, struct model *model,
			struct err *e)
{
	const struct past_options o = {.span_ms = span_ms(cli), .take = take_news, .ctx = model};
	struct news members = {
		.at_us = clock_steady_us(), .kind = NEWS_CLUSTER, .of = news_cluster(cli->conf)};
	struct incident_report r = {.now = now,
				    .model = model,
				    .from_us = members.at_us - o.span_ms * 1000,
				    .to_us = members.at_us};
	json_t *statements = NULL;
	FILE *f;

	model_take(model, &members);
	news_done(&members);
	if (past_fetch(cli, &o, e) || save_begin(cli->argv[0], &f, e))
		return e->code;
	observe_statements(cli, &statements, &r.statements_error);
	json_t *warnings = lines_of(cli, &r, "warn"), *lines = lines_of(cli, &r, "debug");
	r.statements = statements;
	r.warnings = warnings;
	r.lines = lines;
	incident_report_write(&r, f);
	json_decref(statements);
	json_decref(warnings);
	json_decref(lines);
	return save_end(cli->argv[0], f, e);
}

static int run_report(struct cli *cli)
{
	struct err e = {0};

	if (!span_ms(cli) || span_ms(cli) > SPAN_MS_MAX)
		return cli_usage(cli, "--since takes " TIMESTAMP_FORMS ", within the last year");
	struct cluster_view *now = cluster_look(cli, STATUS_MS, &e);
	struct model *model = model_new();
	int rc = !now	  ? e.code
		 : !model ? err_set(&e, ERR_NOMEM, "no memory for the report")
			  : write_report(cli, now, model, &e);
	if (rc == 0)
		printf("wrote %s with %zu events\n", cli->argv[0], model_events(model));
	model_free(model);
	cluster_view_free(now);
	return rc ? cli_fail(cli, &e) : EXIT_DONE;
}

static const struct flag flags[] = {
	{"since", 's', FLAG_TEXT, "TIME", "1h", "how far back the report goes: an age or a time"},
	{0},
};

const struct command command_report = {
	.name = "report",
	.arguments = "FILE.html",
	.arguments_min = 1,
	.arguments_max = 1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_READS,
	.help = "write an incident report as one HTML page",
	.details = "The page has a summary, the cluster's state, a timeline grouped by incident, "
		   "graphs, the most expensive statements and the logs. It needs no other files "
		   "and no network. Log lines may quote data, so read it before you pass it on. An "
		   "existing file is not overwritten.",
	.flags = flags,
	.run = run_report,
};
