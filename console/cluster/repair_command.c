/* drover repair: orders a node to replace its copies of namespaces (common/proto/repair.h). */
#include "common/proto/repair.h"
#include "common/client_json.h"
#include "common/clock.h"
#include "console/cli/cli.h"
#include "console/cluster/cluster.h"
#include "console/cluster/lifecycle.h"
#include "console/text/output.h"
#include "console/text/progress.h"

#include <sodium.h>
#include <stdlib.h>

#define CALL_MS 10000
#define POLL_MS 100

struct repair_run {
	struct cli *cli;
	const struct conf_node *node, *source; /* source NULL: any intact voter */
	json_t *wanted, *repaired;	       /* names of namespaces */
};

static int call(const struct repair_run *r, json_t *take_request, json_t **ret_response,
		struct err *e)
{
	char *text = json_dumps(take_request, JSON_COMPACT);

	json_decref(take_request);
	if (!text)
		return err_set(e, ERR_INVALID, "the name of the namespace is not UTF-8");
	int rc = client_call_json(r->cli->client, r->node->id, RPC_REPAIR, slice_str(text), CALL_MS,
				  ret_response, e);
	free(text);
	return rc;
}

static int find_node(struct cli *cli, char *word, const struct conf_node **ret_node, struct err *e)
{
	struct node_set set;

	if (cli_nodes(cli, 1, &word, &set, e))
		return e->code;
	if (set.n != 1)
		return err_set(e, ERR_INVALID, "'%s' is not a single node", word);
	*ret_node = set.nodes[0];
	return 0;
}

static int prepare(struct repair_run *r, struct err *e)
{
	struct cli *cli = r->cli;
	char from[256];

	if (life_learn_members(cli, e) || find_node(cli, cli->argv[0], &r->node, e))
		return e->code;
	if (cli_given(cli, "from")) {
		snprintf(from, sizeof from, "%s", cli_text(cli, "from"));
		if (find_node(cli, from, &r->source, e))
			return e->code;
	}
	if (cli_connect(cli)) {
		*e = cli->err;
		return e->code;
	}
	if (!cli_given(cli, "namespace"))
		return call(r, json_pack("{s:s}", "verb", "list"), &r->wanted, e);
	r->wanted = json_pack("[s]", cli_text(cli, "namespace"));
	return r->wanted ? 0 : err_set(e, ERR_INVALID, "the name of the namespace is not UTF-8");
}

static int replace(const struct repair_run *r, const char *name, struct err *e)
{
	uint64_t until_ms = clock_mono_ms() + cli_duration_ms(r->cli, "timeout");
	json_int_t id = 1 + (json_int_t)randombytes_random();

	for (;; cli_sleep_ms(POLL_MS)) {
		json_t *response;
		if (call(r,
			 json_pack("{s:s,s:I,s:s,s:I}", "verb", "order", "id", id, "namespace",
				   name, "from", (json_int_t)(r->source ? r->source->id : 0)),
			 &response, e))
			return e->code;
		bool done = json_is_true(json_object_get(response, "done"));
		json_decref(response);
		if (done)
			return 0;
		if (cli_interrupted() || clock_mono_ms() >= until_ms)
			return err_set(
				e, ERR_TIMEOUT,
				"the repair has not finished, and continues; see 'drover logs "
				"%s'",
				r->node->name);
	}
}

static int replace_all(struct repair_run *r, struct err *e)
{
	struct progress progress;

	progress_init(&progress);
	for (size_t i = 0; i < json_array_size(r->wanted); i++) {
		const char *name = json_string_value(json_array_get(r->wanted, i));
		progress_step(&progress, "%s: fetching namespace %s ...", r->node->name, name);
		int rc = replace(r, name, e);
		progress_end(&progress);
		if (rc)
			return err_wrap(e, "%s, namespace %s", r->node->name, name);
		json_array_append_new(r->repaired, json_string(name));
		if (r->cli->output != OUTPUT_JSON)
			printf("%s has a new copy of namespace %s.\n", r->node->name, name);
	}
	return 0;
}

/* Returns the exit code if the repair is not to be done, else EXIT_DONE. */
static int consent(const struct repair_run *r)
{
	const char *source = r->source ? r->source->name : "a voter that reports no damage";
	size_t n = json_array_size(r->wanted);

	for (size_t i = 0; i < n && r->cli->dry_run; i++)
		printf("would replace namespace %s on %s by the copy of %s\n",
		       json_string_value(json_array_get(r->wanted, i)), r->node->name, source);
	if (r->cli->dry_run)
		return EXIT_NO_QUORUM;
	return cli_confirm(r->cli, "This replaces namespace %s%s on %s by the copy of %s.",
			   json_string_value(json_array_get(r->wanted, 0)),
			   n > 1 ? " and others" : "", r->node->name, source)
		       ? EXIT_DONE
		       : EXIT_REFUSED;
}

static int run_repair(struct cli *cli)
{
	struct repair_run r = {.cli = cli, .repaired = json_array()};
	struct err e = {0};
	int rc = prepare(&r, &e), code = EXIT_DONE;

	if (rc == 0 && json_array_size(r.wanted) == 0 && cli->output != OUTPUT_JSON)
		printf("%s knows of no damage. To replace a copy anyway, name it with "
		       "--namespace.\n",
		       r.node->name);
	else if (rc == 0 && json_array_size(r.wanted) > 0 && (code = consent(&r)) == EXIT_DONE)
		rc = replace_all(&r, &e);
	if (cli->output == OUTPUT_JSON && r.wanted && code == EXIT_DONE)
		output_json(stdout,
			    json_pack("{s:s,s:O}", "node", r.node->name, "repaired", r.repaired));
	json_decref(r.wanted);
	json_decref(r.repaired);
	return rc ? cli_fail(cli, &e) : code;
}

static const struct flag repair_flags[] = {
	{"namespace", 'd', FLAG_TEXT, "NAMESPACE", NULL,
	 "this one, even if it seems intact (default: the damaged ones)"},
	{"from", 0, FLAG_TEXT, "NODE", NULL, "take this node's copy, even if it is outvoted"},
	{"timeout", 't', FLAG_DURATION, "TIME", "1h", "time limit for each namespace"},
	{0},
};

const struct command command_repair = {
	.name = "repair",
	.arguments = "NODE",
	.arguments_min = 1,
	.arguments_max = 1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_DESTRUCTIVE | COMMAND_OUTPUT,
	.help = "replace a node's damaged databases by another node's",
	.details = "Nodes do this automatically, unless auto_repair is off or it is not proven "
		   "which copy is right. The node keeps running, and keeps the old file in the "
		   "directory 'damaged' if there is space. Requires the admin role.",
	.flags = repair_flags,
	.run = run_repair,
};
