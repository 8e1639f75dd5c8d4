/* drover load compare */
#include "console/cli/cli.h"
#include "console/load/run/report/compare.h"

static void tell_troubles(const char *name, const struct aggregate *a)
{
	char troubles[1024];

	aggregate_troubles(a, troubles, sizeof troubles);
	if (troubles[0])
		fprintf(stderr, "%s: %s\n", name, troubles);
}

static int run_compare(struct cli *cli)
{
	struct aggregate *tests[2] = {NULL, NULL};
	struct comparison c = {0};
	struct err e = {0};
	size_t worse = 0;
	int rc = tolerance_parse(cli_text(cli, "tolerance"), &c.tolerance, &e);

	for (int i = 0; i < 2 && !rc; i++) {
		rc = aggregate_read(&tests[i], cli->argv[i], 0, &e);
		c.names[i] = cli->argv[i];
		c.tests[i] = tests[i];
	}
	if (!rc) {
		worse = compare_print(stdout, &c, cli->output);
		tell_troubles(cli->argv[0], tests[0]);
		tell_troubles(cli->argv[1], tests[1]);
	}
	bool well = !rc && worse == 0 && aggregate_succeeded(tests[1]);
	aggregate_free(tests[0]);
	aggregate_free(tests[1]);
	return rc ? cli_fail(cli, &e) : well ? EXIT_DONE : EXIT_FAILED;
}

static const struct flag compare_flags[] = {
	{"tolerance", 0, FLAG_TEXT, "SHARE", "10%", "largest accepted regression"},
	{0},
};

const struct command command_load_compare = {
	.name = "load compare",
	.arguments = "BEFORE AFTER",
	.arguments_min = 2,
	.arguments_max = 2,
	.traits = COMMAND_OUTPUT | COMMAND_READS,
	.help = "compare the results of two load tests",
	.details = "Each argument is a results directory or the output of 'drover load aggregate "
		   "-o json'. 'drover load run' keeps earlier results in directories named after "
		   "their time.\n\n"
		   "The exit code is 1 if the second is worse by more than the tolerance or one of "
		   "its workers failed. p99.9 and max are shown but not checked.",
	.flags = compare_flags,
	.run = run_compare,
};
