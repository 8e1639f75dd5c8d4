#include "console/cluster/cluster.h"
#include "console/data/sql/query.h"
#include "console/text/output.h"
#include "console/cli/cli.h"

#include <stdlib.h>
#include <string.h>

#define NODE_MS 2000 /* a node that hangs must not hold up the list for long */

static const struct column columns[] = {
	{"node", "NODE", ALIGN_LEFT},
	{"id", "ID", ALIGN_RIGHT},
	{"protocol", "PROTOCOL", ALIGN_LEFT},
	{"user", "USER", ALIGN_LEFT},
	{"host", "HOST", ALIGN_LEFT},
	{"seconds", "SECONDS", ALIGN_RIGHT},
	{"running_ms", "RUNNING MS", ALIGN_RIGHT},
	{"statement", "STATEMENT", ALIGN_LEFT},
};

static const struct column transaction_columns[] = {
	{"id", "TRANSACTION", ALIGN_RIGHT},	  {"node", "NODE", ALIGN_LEFT},
	{"session", "SESSION", ALIGN_RIGHT},	  {"user", "USER", ALIGN_LEFT},
	{"age_ms", "AGE MS", ALIGN_RIGHT},	  {"state", "STATE", ALIGN_LEFT},
	{"blocked_by", "BLOCKED BY", ALIGN_LEFT}, {"statement", "LAST STATEMENT", ALIGN_LEFT},
};

#define STATE_COLUMN 5
#define TRANSACTIONS                                                                   \
	"SELECT t.*, blocked_by FROM system.transactions t LEFT JOIN (SELECT waiter, " \
	"group_concat(blocker) AS blocked_by FROM system.lock_waits GROUP BY waiter) " \
	"ON waiter = id ORDER BY age_ms DESC"

static void put_row(struct output_table *t, const json_t *s)
{
	bool runs = json_is_integer(json_object_get(s, "running_ms"));

	table_cell(t, TINT_PLAIN, "%s", json_field_text(s, "node"));
	table_cell(t, TINT_PLAIN, "%lld", (long long)json_field_int(s, "id"));
	table_cell(t, TINT_PLAIN, "%s", json_field_text(s, "protocol"));
	table_cell(t, TINT_PLAIN, "%s", json_field_text(s, "user"));
	table_cell(t, TINT_PLAIN, "%s", json_field_text(s, "host"));
	table_cell(t, TINT_PLAIN, "%.1f", json_number_value(json_object_get(s, "seconds")));
	if (runs)
		table_cell(t, TINT_PLAIN, "%lld", (long long)json_field_int(s, "running_ms"));
	else
		table_cell(t, TINT_DIM, "-");
	table_cell(t, TINT_PLAIN, "%s", runs ? json_field_text(s, "statement") : "");
}

static void print_transactions(const struct cli *cli, const json_t *rows)
{
	size_t n = sizeof transaction_columns / sizeof transaction_columns[0];
	struct output_table *t = table_new(transaction_columns, n);

	if (!t)
		return;
	for (size_t i = 0; i < json_array_size(rows); i++) {
		for (size_t k = 0; k < n; k++) {
			const json_t *row = json_array_get(rows, i);
			const json_t *v = json_object_get(row, transaction_columns[k].key);
			if (k == STATE_COLUMN && json_is_string(json_object_get(row, "progress")))
				v = json_object_get(row, "progress");
			if (json_is_integer(v))
				table_cell(t, TINT_PLAIN, "%lld", json_integer_value(v));
			else
				table_cell(t, TINT_PLAIN, "%s",
					   json_is_string(v) ? json_string_value(v) : "-");
		}
	}
	putchar('\n');
	table_print(t, stdout, cli->output, cli->color, "\n");
	table_free(t);
}

/* Puts a transaction into its session's row, or into a new one whose id is null. */
static void attach(json_t *sessions, json_t *t)
{
	json_t *node = json_object_get(t, "node"), *id = json_object_get(t, "session");
	json_t *blockers = json_array();
	char *end;

	for (const char *at = json_string_value(json_object_get(t, "blocked_by")); at;
	     at = *end ? end + 1 : NULL)
		json_array_append_new(blockers, json_integer(strtoll(at, &end, 10)));
	json_object_set_new(t, "blocked_by", blockers);
	for (size_t i = 0; json_is_integer(id) && i < json_array_size(sessions); i++) {
		json_t *s = json_array_get(sessions, i);
		if (json_equal(json_object_get(s, "id"), id) &&
		    json_equal(json_object_get(s, "node"), node)) {
			json_object_set(s, "transaction", t);
			return;
		}
	}
	json_array_append_new(sessions,
			      json_pack("{s:n,s:O,s:O,s:O,s:O}", "id", "node", node, "protocol",
					json_object_get(t, "protocol"), "user",
					json_object_get(t, "user"), "transaction", t));
}

/* Reports and removes the rows that stand for missing nodes. An older version is no failure. */
static int report_missing(json_t *transactions)
{
	int rc = 0;

	for (size_t i = json_array_size(transactions); i-- > 0;) {
		const json_t *t = json_array_get(transactions, i);
		if (!json_is_string(json_object_get(t, "error")))
			continue;
		fprintf(stderr, "drover sessions: the transactions of %s are missing: %s\n",
			json_field_text(t, "node"), json_field_text(t, "error"));
		if (strcmp(json_field_text(t, "state"), "unsupported") != 0)
			rc = ERR_UNREACHABLE;
		json_array_remove(transactions, i);
	}
	return rc;
}

/* Lists the sessions of every node that answers. */
static int list(struct cli *cli)
{
	json_t *all = json_array(), *transactions = NULL;
	struct err e = {0};
	int rc = 0;

	for (uint32_t i = 0; i < cli->conf->nodes_n; i++) {
		const struct conf_node *node = &cli->conf->nodes[i];
		const struct query q = {.node = node->id,
					.sql = "SELECT * FROM system.sessions ORDER BY id",
					.timeout_ms = NODE_MS};
		json_t *rows = NULL;
		int failed = query_run(cli, &q, &rows, &e);
		if (failed) {
			fprintf(stderr, "drover sessions: %s: %s\n", node->name, e.text);
			rc = failed;
		} else if (!transactions && cli->output != OUTPUT_TSV) {
			failed = query_run(cli,
					   &(struct query){.node = node->id, .sql = TRANSACTIONS},
					   &transactions, &e);
			if (failed)
				fprintf(stderr,
					"drover sessions: %s cannot list transactions: %s\n",
					node->name, e.text);
			if (failed && failed != ERR_SQL) /* an older version lacks the tables */
				rc = failed;
		}
		for (size_t k = 0; k < json_array_size(rows); k++)
			json_object_set_new(json_array_get(rows, k), "node",
					    json_string(node->name));
		if (rows)
			json_array_extend(all, rows);
		json_decref(rows);
	}
	if (report_missing(transactions))
		rc = ERR_UNREACHABLE;
	if (cli->output == OUTPUT_JSON) {
		for (size_t i = 0; i < json_array_size(transactions); i++)
			attach(all, json_array_get(transactions, i));
		json_decref(transactions);
		output_json(stdout, all);
		return rc ? EXIT_UNREACHABLE : EXIT_DONE;
	}
	struct output_table *t = table_new(columns, sizeof columns / sizeof columns[0]);
	for (size_t i = 0; t && i < json_array_size(all); i++)
		put_row(t, json_array_get(all, i));
	if (t)
		table_print(t, stdout, cli->output, cli->color, "\n");
	table_free(t);
	if (json_array_size(transactions))
		print_transactions(cli, transactions);
	json_decref(transactions);
	json_decref(all);
	return rc ? EXIT_UNREACHABLE : EXIT_DONE;
}

/* The dry run of kill. table: of `system`. */
static int describe(struct cli *cli, uint32_t node, const char *table, unsigned long long id)
{
	const char *what = node ? "session" : "transaction";
	struct err e = {0};
	char sql[100];
	json_t *rows;

	snprintf(sql, sizeof sql, "SELECT * FROM system.%s WHERE id = %llu", table, id);
	if (query_run(cli, &(struct query){.node = node, .sql = sql}, &rows, &e))
		return cli_fail(cli, &e);
	const json_t *row = json_array_get(rows, 0);
	if (row)
		printf("would end %s %llu of user '%s' and roll back its uncommitted changes\n",
		       what, id, json_field_text(row, "user"));
	else
		err_set(&e, ERR_NOT_FOUND, "there is no %s %llu; see 'drover sessions'", what, id);
	json_decref(rows);
	return e.code ? cli_fail(cli, &e) : EXIT_DONE;
}

static int end_one(struct cli *cli)
{
	struct node_set set;
	struct err e = {0};
	char sql[64], *end;
	unsigned long long id = strtoull(cli->argv[2], &end, 10);

	if (*end || end == cli->argv[2])
		return cli_usage(cli, "'%s' is not a session id", cli->argv[2]);
	if (cluster_words_need_view(1, &cli->argv[1]))
		return cli_usage(cli, "give the node's name or id");
	if (cluster_resolve(cli->conf, NULL, 1, &cli->argv[1], 0, &set, &e))
		return cli_fail(cli, &e);
	if (set.n != 1)
		return cli_usage(cli, "name exactly one node");
	if (cli->dry_run)
		return describe(cli, set.nodes[0]->id, "sessions", id);
	if (!cli_confirm(cli, "End session %llu of %s?", id, set.nodes[0]->name))
		return EXIT_REFUSED;
	snprintf(sql, sizeof sql, "KILL SESSION %llu", id);
	if (query_run(cli, &(struct query){.node = set.nodes[0]->id, .sql = sql}, NULL, &e))
		return cli_fail(cli, &e);
	printf("session %llu of %s was ended\n", id, set.nodes[0]->name);
	return EXIT_DONE;
}

static int end_transaction(struct cli *cli)
{
	struct err e = {0};
	char sql[64], *end;
	unsigned long long id = strtoull(cli->argv[1], &end, 10);

	if (*end || end == cli->argv[1])
		return cli_usage(cli, "'%s' is not a transaction id", cli->argv[1]);
	if (cli->dry_run)
		return describe(cli, 0, "transactions", id);
	if (!cli_confirm(cli, "End transaction %llu?", id))
		return EXIT_REFUSED;
	snprintf(sql, sizeof sql, "CLUSTER KILL TRANSACTION %llu", id);
	if (query_run(cli, &(struct query){.sql = sql}, NULL, &e))
		return cli_fail(cli, &e);
	printf("transaction %llu was ended\n", id);
	return EXIT_DONE;
}

static int run_sessions(struct cli *cli)
{
	if (cli->argc == 0)
		return list(cli);
	if (strcmp(cli->argv[0], "kill") != 0 || cli->argc < 2)
		return cli_usage(cli, "usage: sessions [kill NODE ID | kill TRANSACTION]");

	return cli->argc == 2 ? end_transaction(cli) : end_one(cli);
}

const struct command command_sessions = {
	.name = "sessions",
	.arguments = "[kill NODE ID | kill TRANSACTION]",
	.arguments_max = 3,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_DESTRUCTIVE,
	.help = "list sessions, open transactions and lock waits",
	.details =
		"Shows user, connection time and current statement of the HTTP and MySQL sessions "
		"on every node, then the open transactions of all protocols and who blocks them "
		"(not in TSV). 'kill NODE ID' closes a connection and cancels its work on that "
		"node. 'kill TRANSACTION' rolls a transaction back and closes its session.",
	.reads = "",
	.run = run_sessions,
};
