#include "console/watch/observe/observe.h"

#include "common/client.h"
#include "common/json.h"
#include "common/rpc.h"
#include "console/cluster/cluster.h"
#include "console/data/sql/query.h"

#include <stdlib.h>

#define STATUS_MS 1000
#define CALL_MS 5000

const struct field observe_statement_fields[] = {
	{"id", "ID", FIELD_COUNT, 5},
	{"total_ms", "TOTAL", FIELD_MS, 0},
	{"calls", "CALLS", FIELD_COUNT, 0},
	{"p99_ms", "P99", FIELD_MS, 0},
	{"rows", "ROWS", FIELD_COUNT, 0},
	{"examined_per_row", "EXAM/ROW", FIELD_COUNT, 1},
	{"errors", "ERR", FIELD_COUNT, 0},
	{"lock_wait_ms", "LOCK", FIELD_MS, 0},
	{"user", "USER", FIELD_TEXT, 0},
	{"namespace", "NAMESPACE", FIELD_TEXT, 2},
	{"protocol", "PROTOCOL", FIELD_TEXT, 3},
	{"statement", "STATEMENT", FIELD_TEXT, 0},
	{0},
};

int observe_call(struct cli *cli, uint32_t node, const json_t *request, json_t **ret_response,
		 struct err *e)
{
	struct buf body, response;

	buf_init(&body, SQL_REQUEST_BYTES_MAX);
	buf_init(&response, SQL_ANSWER_BYTES_MAX);
	json_put(&body, request);
	int rc =
		client_rpc(cli->client, node, RPC_OBSERVE, buf_slice(&body), CALL_MS, &response, e);
	if (rc == ERR_UNSUPPORTED)
		err_set(e, rc, "the agent is older than 0.3.0; upgrade it");
	if (rc == 0 && !(*ret_response = json_loadb((const char *)response.data, response.len,
						    JSON_ALLOW_NUL, NULL)))
		rc = err_set(e, ERR_PROTOCOL, "the response is not JSON");
	buf_done(&body);
	buf_done(&response);
	return rc;
}

int observe_nodes(struct cli *cli, struct node_set *ret_up, struct node_set *ret_silent,
		  struct err *e)
{
	struct cluster_call calls[CONF_NODES_MAX] = {0};
	double longest_s = 0;
	size_t n = 0;

	for (uint32_t i = 0; i < cli->conf->nodes_n; i++)
		if (!cli->conf->nodes[i].removed)
			calls[n++].node = &cli->conf->nodes[i];
	int rc = cluster_call_all(cli, RPC_STATUS, calls, n, STATUS_MS, e);
	ret_up->n = ret_silent->n = 0;
	for (size_t i = 0; i < n && rc == 0; i++) {
		struct node_set *set = calls[i].answer ? ret_up : ret_silent;
		double uptime_s = json_field_real(calls[i].answer, "uptime_s");
		set->nodes[set->n++] = calls[i].node;
		if (uptime_s > longest_s && calls[i].node->role != CONF_REPLICA) {
			longest_s = uptime_s;
			set->nodes[set->n - 1] = set->nodes[0];
			set->nodes[0] = calls[i].node;
		}

		json_decref(calls[i].answer);
	}

	return rc;
}

int observe_statements(struct cli *cli, json_t **ret_rows, struct err *e)
{
	struct query q = {
		.sql = "SELECT * FROM system.statements ORDER BY error ISNULL, total_ms DESC"};
	struct node_set up, silent;

	if (observe_nodes(cli, &up, &silent, e))
		return e->code;
	int rc = err_set(e, ERR_UNREACHABLE, "no node responds; see 'drover status'");
	for (uint32_t i = 0; i < up.n && rc; i++) {
		q.node = up.nodes[i]->id;
		rc = query_run(cli, &q, ret_rows, e);
	}

	return rc;
}
