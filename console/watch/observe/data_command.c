/* drover data */
#include "console/watch/observe/data.h"

static int run_data(struct cli *cli)
{
	struct err e = {0};
	json_t *document;

	if (data_collect(cli, &document, &e))
		return cli_fail(cli, &e);
	if (cli->output == OUTPUT_JSON) {
		output_json(stdout, document);
		return EXIT_DONE;
	}

	fields_print(stdout, data_fields, json_object_get(document, "objects"), cli->output,
		     cli->color);
	fields_print_summary(document, cli->output);
	json_decref(document);
	return EXIT_DONE;
}

const struct command command_data = {
	.name = "data",
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_READS,
	.help = "show table sizes, disk space, backup age and certificate lifetime",
	.details = "Lists namespaces, tables and indexes, the largest first. Rows and bytes are "
		   "counted from their pages. What cannot be counted in two seconds is "
		   "extrapolated and marked with ~. The sizes are also in system.table_sizes.",
	.run = run_data,
};
