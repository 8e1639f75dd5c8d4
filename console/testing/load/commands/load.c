/* drover load: the list of its subcommands, each of which has its own file. */
#include "console/cli/command.h"

extern const struct command command_load_schema, command_load_preview, command_load_run,
	command_load_generate, command_load_worker, command_load_aggregate, command_load_compare,
	command_load_verify;

/* In the order in which people meet them. */
static const struct command *const parts[] = {
	&command_load_schema,	&command_load_preview, &command_load_run,
	&command_load_generate, &command_load_worker,  &command_load_aggregate,
	&command_load_compare,	&command_load_verify,  NULL,
};

const struct command command_load = {
	.name = "load",
	.arguments = "schema|preview|run|generate|worker|aggregate|compare|verify",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_READS,
	.help = "load-test a database with many workers",
	.details = "Fills MySQL, PostgreSQL, MongoDB, Neo4j, Kafka, drover, or CSV and JSONL files "
		   "with generated data. See 'drover load run --help', drover-load(1) and "
		   "drover-load(7).",
	.parts = parts,
};
