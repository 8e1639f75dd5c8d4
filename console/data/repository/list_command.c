/* drover backup list and verify */
#include "common/clock.h"
#include "common/json.h"
#include "console/cli/cli.h"
#include "console/cluster/control/cleanup.h"
#include "console/data/backup/scratch.h"
#include "console/data/repository/access.h"
#include "console/data/repository/compared.h"
#include "console/data/repository/request.h"
#include "console/text/progress.h"

#include <inttypes.h>

static int print_ranges(const struct cli *cli, const json_t *ranges, struct err *e)
{
	static const struct column columns[] = {
		{"from", "FROM", ALIGN_LEFT},
		{"until", "UNTIL", ALIGN_LEFT},
		{"bases", "BASE COPIES", ALIGN_RIGHT},
		{"missing_chunks", "MISSING CHUNKS", ALIGN_RIGHT},
		{"ended", "GAP AFTER IT", ALIGN_LEFT},
		{"not_compared", "NOT COMPARED", ALIGN_RIGHT},
	};
	struct output_table *t = table_new(columns, sizeof columns / sizeof columns[0]);

	if (!t)
		return err_set(e, ERR_NOMEM, "no memory for the list");
	for (size_t i = 0; i < json_array_size(ranges); i++) {
		const json_t *r = json_array_get(ranges, i);
		int64_t missing = json_field_int(r, "missing_chunks");
		table_cell(t, TINT_PLAIN, "%s", json_field_text(r, "from"));
		table_cell(t, TINT_PLAIN, "%s", json_field_text(r, "until"));
		table_cell(t, TINT_PLAIN, "%" PRId64, json_field_int(r, "bases"));
		table_cell(t, missing ? TINT_BAD : TINT_PLAIN, "%" PRId64, missing);
		table_cell(t, TINT_WARN, "%s", json_field_text(r, "ended"));
		table_cell(t, TINT_PLAIN, "%" PRId64, json_field_int(r, "not_compared"));
	}
	table_print(t, stdout, cli->output, cli->color, "\n");
	table_free(t);
	if (!json_array_size(ranges))
		fputs("drover backup list: the repository has no complete base copy yet\n", stderr);
	return 0;
}

static int run_list(struct cli *cli)
{
	json_t *list = NULL;
	struct err e = {0};
	int rc = repository_request(cli, cli->argc ? cli->argv[0] : NULL,
				    json_pack("{s:s}", "op", "list"), &list, &e);

	if (!rc && cli->output == OUTPUT_JSON)
		output_json(stdout, json_incref(list));
	else if (!rc)
		rc = print_ranges(cli, json_object_get(list, "ranges"), &e);
	bool damaged = json_object_get(list, "damage");
	if (damaged)
		fprintf(stderr,
			"drover backup list: not all of these times can be restored: %s; if there "
			"is no later base copy, take one with 'drover backup now --base'\n",
			json_field_text(list, "damage"));
	json_decref(list);
	return rc ? cli_fail(cli, &e) : damaged ? EXIT_DEGRADED : EXIT_DONE;
}

static void print_copies(const json_t *copies, bool tsv)
{
	char text[COMPARED_TEXT_MAX];

	for (size_t i = 0; i < json_array_size(copies); i++) {
		const json_t *copy = json_array_get(copies, i);
		compared_text(json_object_get(copy, "compared_with"), text);
		printf(tsv ? "base_copy\t%s: %s\n" : "  base copy of %s: %s\n",
		       json_field_text(copy, "time"), text);
	}
}

static void print_verified(const struct cli *cli, json_t *result)
{
	static const char *const counts[][2] = {{"bases", "base copies"},
						{"bytes", "bytes in them"},
						{"entries", "log entries"},
						{"chunks", "file chunks"},
						{"digests", "digests equal to the cluster's"}};
	char from[CLOCK_TEXT_BYTES], until[CLOCK_TEXT_BYTES];
	bool tsv = cli->output == OUTPUT_TSV;

	if (json_object_get(result, "not_recorded"))
		fprintf(stderr,
			"drover backup verify: warning: 'drover status' will not show this "
			"verification: %s\n",
			json_field_text(result, "not_recorded"));
	if (!json_field_int(result, "digests"))
		fputs("drover backup verify: warning: the objects are intact and restore, but the "
		      "repository has no digests to compare the result with; 'drover verify' makes "
		      "the cluster store some\n",
		      stderr);
	if (cli->output == OUTPUT_JSON) {
		output_json(stdout, json_incref(result));
		return;
	}
	clock_format_us(json_field_count(result, "from_us"), from);
	clock_format_us(json_field_count(result, "until_us"), until);
	printf(tsv ? "field\tvalue\nfrom\t%s\nuntil\t%s\n" : "verified from %s until %s\n", from,
	       until);
	for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++)
		printf(tsv ? "%s\t%" PRId64 "\n" : "  %-32s%" PRId64 "\n", counts[i][!tsv],
		       json_field_int(result, counts[i][0]));
	print_copies(json_object_get(result, "base_copies"), tsv);
}

static int run_verify(struct cli *cli)
{
	char dir[SCRATCH_PATH_MAX];
	struct progress progress;
	json_t *result = NULL;
	struct err e = {0};

	cli_catch_end();
	if (scratch_make_watched(dir, &e))
		return cli_fail(cli, &e);
	progress_init(&progress);
	progress_step(&progress, "restoring into %s", dir);
	int rc = repository_request(cli, cli->argc ? cli->argv[0] : NULL,
				    json_pack("{s:s,s:s,s:b}", "op", "verify", "dir", dir, "latest",
					      cli_flag(cli, "latest")),
				    &result, &e);
	cleanup_remove(dir);
	progress_end(&progress);
	if (!rc)
		print_verified(cli, result);
	json_decref(result);
	return rc ? cli_fail(cli, &e) : EXIT_DONE;
}

static const struct flag list_flags[] = {ACCESS_FLAGS, {0}};

const struct command command_backup_list = {
	.name = "backup list",
	.arguments = "[URL]",
	.arguments_max = 1,
	.traits = COMMAND_OUTPUT | COMMAND_READS,
	.help = "show the time ranges that a repository can restore",
	.details = "The default is the cluster's own repository; with URL it needs no cluster. The "
		   "JSON output also lists the base copies. Exits with "
		   "status 3 if a base copy or a part of the log is gone; only 'drover backup "
		   "verify' reads everything.",
	.flags = list_flags,
	.run = run_list,
};

static const struct flag verify_flags[] = {
	ACCESS_FLAGS,
	{"latest", 0, FLAG_BOOL, NULL, NULL, "only the newest base copy and the log after it"},
	{0},
};

const struct command command_backup_verify = {
	.name = "backup verify",
	.arguments = "[URL]",
	.arguments_max = 1,
	.traits = COMMAND_OUTPUT | COMMAND_READS,
	.help = "restore a repository into a scratch directory and compare digests",
	.details =
		"The default is the cluster's own repository; with URL it needs no cluster. "
		"Restores each base copy in TMPDIR (else /var/tmp), applies "
		"the log, reads all file contents, and compares the data with digests that the "
		"shipping node computed. It says with which other voters each base copy was "
		"compared when it was made. The outcome is stored in the repository, from where it "
		"reaches 'drover status' and the metrics.",
	.flags = verify_flags,
	.run = run_verify,
};
