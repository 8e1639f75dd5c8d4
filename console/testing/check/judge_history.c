#include "console/testing/check/judge_history.h"

#include "console/testing/history/verdict.h"
#include "console/text/output.h"
#include "console/cli/cli.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

static int read_file(const char *path, struct history **ret_history, struct err *e)
{
	bool standard = strcmp(path, "-") == 0;
	FILE *f = standard ? stdin : fopen(path, "re");
	int rc;

	if (!f)
		return err_sys(e, ERR_IO, errno, "cannot open the history %s", path);
	rc = history_read(ret_history, f, standard ? "stdin" : path, e);
	if (!standard)
		fclose(f);
	return rc;
}

static void print_json(enum history_kind kind, const struct judgement *j)
{
	output_json(stdout,
		    json_pack("{s:s,s:b,s:s,s:I,s:I,s:I,s:I,s:I,s:s?,s:s,s:s?}", "history",
			      history_kind_name(kind), "ok", j->verdict == VERDICT_HOLDS, "verdict",
			      verdict_name(j->verdict), "operations",
			      (json_int_t)j->counts.operations, "acknowledged",
			      (json_int_t)j->counts.ok, "failed", (json_int_t)j->counts.failed,
			      "unknown", (json_int_t)j->counts.unknown, "events",
			      (json_int_t)j->counts.events, "anomaly",
			      j->anomaly[0] ? j->anomaly : NULL, "summary", j->summary,
			      "explanation", j->explanation));
}

static void print_text(const struct cli *cli, enum history_kind kind, const struct judgement *j)
{
	enum tint tint = j->verdict == VERDICT_HOLDS	  ? TINT_GOOD
			 : j->verdict == VERDICT_VIOLATED ? TINT_BAD
							  : TINT_WARN;
	const char *summary = j->summary;
	size_t named = strlen(j->anomaly);

	printf("%s: %" PRIu64 " operations, %" PRIu64 " ok, %" PRIu64 " failed, %" PRIu64
	       " unknown\n",
	       history_kind_name(kind), j->counts.operations, j->counts.ok, j->counts.failed,
	       j->counts.unknown);
	printf("%s%s%s", tint_on(cli->color, tint), verdict_name(j->verdict),
	       tint_off(cli->color, tint));
	if (j->anomaly[0])
		printf(" (%s)", j->anomaly);
	/* Do not repeat the anomaly's name. */
	if (named && strncmp(summary, j->anomaly, named) == 0 && summary[named] == ':')
		summary += named + 2;
	printf(": %s\n%s", summary, j->explanation ? j->explanation : "");
}

static void print_tsv(enum history_kind kind, const struct judgement *j)
{
	static const struct column columns[] = {
		{"history", "", ALIGN_LEFT},	 {"verdict", "", ALIGN_LEFT},
		{"operations", "", ALIGN_RIGHT}, {"acknowledged", "", ALIGN_RIGHT},
		{"failed", "", ALIGN_RIGHT},	 {"unknown", "", ALIGN_RIGHT},
		{"anomaly", "", ALIGN_LEFT},	 {"summary", "", ALIGN_LEFT},
	};
	struct output_table *t = table_new(columns, sizeof columns / sizeof *columns);

	table_cell(t, TINT_PLAIN, "%s", history_kind_name(kind));
	table_cell(t, TINT_PLAIN, "%s", verdict_name(j->verdict));
	table_cell(t, TINT_PLAIN, "%" PRIu64, j->counts.operations);
	table_cell(t, TINT_PLAIN, "%" PRIu64, j->counts.ok);
	table_cell(t, TINT_PLAIN, "%" PRIu64, j->counts.failed);
	table_cell(t, TINT_PLAIN, "%" PRIu64, j->counts.unknown);
	table_cell(t, TINT_PLAIN, "%s", j->anomaly);
	table_cell(t, TINT_PLAIN, "%s", j->summary);
	table_print(t, stdout, OUTPUT_TSV, false, "\n");
	table_free(t);
}

int judge_history(struct cli *cli, const char *path)
{
	struct history *h = NULL;
	struct judgement j = {0};
	struct err e = {0};
	int rc = read_file(path, &h, &e);

	if (!rc) {
		rc = history_judge(h, NULL, &j, &e);
		if (rc)
			err_wrap(&e, "%s", path);
	}
	if (rc) {
		history_free(h);
		return cli_fail(cli, &e);
	}
	if (cli->output == OUTPUT_JSON)
		print_json(history_kind(h), &j);
	else if (cli->output == OUTPUT_TSV)
		print_tsv(history_kind(h), &j);
	else
		print_text(cli, history_kind(h), &j);
	/* The table has shown this already. */
	if (j.verdict == VERDICT_VIOLATED && cli->output != OUTPUT_TABLE)
		fprintf(stderr, "drover check: VIOLATED: %s\n", j.summary);
	else if (j.verdict == VERDICT_UNDECIDED && cli->output != OUTPUT_TABLE)
		fprintf(stderr, "drover check: undecided: %s\n", j.summary);
	rc = j.verdict == VERDICT_HOLDS	     ? EXIT_DONE
	     : j.verdict == VERDICT_VIOLATED ? EXIT_VIOLATION
					     : EXIT_FAILED;
	judgement_done(&j);
	history_free(h);
	return rc;
}
