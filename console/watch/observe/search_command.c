/* drover search */
#include "common/json.h"
#include "common/proto/user_shard.h"
#include "console/data/repository/access.h"
#include "console/watch/observe/search.h"

#include <string.h>

static int search(struct cli *cli, enum search_kind kind, json_t *query, json_t **ret_result,
		  struct err *e)
{
	struct node_set up, silent;

	if (kind == SEARCH_WAL && cli->output == OUTPUT_TABLE && !json_object_get(query, "key"))
		json_object_set_new(query, "fold", json_integer(SEARCH_FOLD));
	if (kind == SEARCH_WAL)
		return search_wal(cli, query, ret_result, e);
	if (observe_nodes(cli, &up, &silent, e))
		return e->code;
	*ret_result = search_logs(cli, query, &up, &silent);
	return 0;
}

static void print_hints(const json_t *matches)
{
	bool has_position = false;

	fflush(stdout);
	for (size_t i = 0; i < json_array_size(matches); i++) {
		const json_t *match = json_array_get(matches, i);
		const char *dropped = json_field_text(match, "dropped");
		has_position |= json_field_text(match, "position")[0] != 0;
		/* A DROP is in group 0, whose positions a restore cannot use. */
		if (dropped[0] && !user_shard_number(dropped))
			fprintf(stderr,
				"To bring %s back from the continuous backup: drover restore "
				"--only %s --before %s\n",
				dropped, dropped, json_field_text(match, "time"));
	}
	if (json_array_size(matches) >= SEARCH_LIMIT)
		fputs("Add rows:100 to see only changes of at least 100 rows.\n", stderr);
	if (has_position)
		fputs("To reverse a transaction: drover undo POSITION -d DATABASE\n", stderr);
}

static int run_search(struct cli *cli)
{
	enum search_kind kind = strcmp(cli->argv[0], "wal") == 0 ? SEARCH_WAL : SEARCH_LOGS;
	json_t *query = NULL, *result = NULL;
	struct err e = {0};

	if (kind == SEARCH_LOGS && strcmp(cli->argv[0], "logs") != 0)
		return cli_usage(cli, "the first argument must be logs or wal, not '%s'",
				 cli->argv[0]);
	bool failed = search_parse(kind, cli->argc - 1, cli->argv + 1, &query, &e) ||
		      search(cli, kind, query, &result, &e);
	json_decref(query);
	if (failed)
		return cli_fail(cli, &e);
	int code = json_field_int(result, "missing") ? EXIT_DEGRADED : EXIT_DONE;
	if (cli->output == OUTPUT_JSON) {
		output_json(stdout, json_incref(result));
	} else {
		fields_print(stdout,
			     kind == SEARCH_LOGS	 ? search_log_fields
			     : cli->output == OUTPUT_TSV ? search_wal_tsv_fields
							 : search_wal_fields,
			     json_object_get(result, "matches"), cli->output, cli->color);
		fields_print_summary(result, cli->output);
		if (kind == SEARCH_WAL && cli->output == OUTPUT_TABLE)
			print_hints(json_object_get(result, "matches"));
	}

	json_decref(result);
	return cli_interrupted() ? EXIT_INTERRUPTED : code;
}

static const struct flag flags[] = {ACCESS_FLAGS, {0}};

const struct command command_search = {
	.name = "search",
	.arguments = "logs|wal [TERM...]",
	.arguments_min = 1,
	.arguments_max = -1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_READS,
	.help = "search the agents' logs, or the changes in the WAL",
	.details =
		"The agents search everything they keep, from the newest back; the last line says "
		"how far they looked. All terms must match. For logs: words, level:warn (and "
		"above), node:n2. For wal: parts of a table's name or of a schema change, "
		"table:shop.orders (also under its former names; a DROP INDEX or DROP TRIGGER "
		"whose table is not in the log matches any table), key:7 or key:COLUMN=VALUE, "
		"op:delete, user:ann, rows:1000 (at least so many inserts, updates or deletes, "
		"counted separately for each transaction, table and operation; also DROP and "
		"TRUNCATE). For both: since:10m, until:2026-01-31T23:59 (UTC), limit:10 (default "
		"500). If since: is older than the nodes' WAL, an admin's search continues in the "
		"continuous backup. Exit code 3: some logs could not be searched.",
	.flags = flags,
	.run = run_search,
};
