/* drover load compare */
#include "console/cli/cli.h"
#include "console/testing/load/report/compare.h"
#include "console/text/display.h"

#include <string.h>

static void tell_troubles(const char *name, const struct aggregate *a)
{
	char troubles[1024];

	aggregate_troubles(a, troubles, sizeof troubles);
	if (troubles[0])
		fprintf(stderr, "%s: %s\n", name, troubles);
}

static void tell_setting(const char *name, const struct result *a, const struct result *b)
{
	const char *values[] = {result_setting(a, name), result_setting(b, name)};

	if (values[0] && values[1] && strcmp(values[0], values[1]) == 0)
		return;
	fprintf(stderr, "The tests differ in --%s: ", name);
	for (int i = 0; i < 2; i++) {
		const char *text = !values[i] ? "not given" : values[i][0] ? values[i] : "given";
		display_put(stderr, slice_str(text), 200);
		fputs(i ? "\n" : ", then ", stderr);
	}
}

static void tell_settings(const struct result *a, const struct result *b)
{
	if (!a || !b || !a->settings_n || !b->settings_n)
		return;
	for (size_t i = 0; i < a->settings_n; i++)
		tell_setting(a->settings[i].name, a, b);
	for (size_t i = 0; i < b->settings_n; i++) {
		if (!result_setting(a, b->settings[i].name))
			tell_setting(b->settings[i].name, a, b);
	}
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
		tell_settings(aggregate_any_result(tests[0]), aggregate_any_result(tests[1]));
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
		   "its workers failed. p99.9 and max are shown but not checked. Of two searches "
		   "with --find-limit, only the limits are compared.",
	.flags = compare_flags,
	.run = run_compare,
};
