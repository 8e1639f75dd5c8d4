/* The cluster client for the local API (local_api.h). */
#include "agent/request/base/local_api.h"
#include "agent/request/base/service.h"
#include "common/proto/user_shard.h"

#include <stdlib.h>
#include <string.h>

#define CONNECTIONS 2 /* to each node, for all forwarded requests of the protocols */

int local_client(struct service *svc, struct client **ret_client, struct err *e)
{
	struct client_node nodes[CLIENT_NODES_MAX];
	struct client_options o = {
		.hub = svc->hub,
		.nodes = nodes,
		.connections = CONNECTIONS,
		.timeout_ms = svc->conf->request_ms,
	};
	struct member_row *rows;
	size_t rows_n;
	int rc = member_list_all(svc->members, &rows, &rows_n);

	if (rc)
		return err_set(e, rc, "no memory for the list of members");
	for (size_t i = 0; i < rows_n && o.nodes_n < CLIENT_NODES_MAX; i++)
		if (rows[i].role == MEMBER_VOTER || rows[i].role == MEMBER_LEARNER)
			nodes[o.nodes_n++] = (struct client_node){rows[i].id, rows[i].rpc};
	rc = client_new(ret_client, &o, e);
	free(rows);
	return rc;
}

int local_namespaces(struct service *svc, struct buf *ret_names, struct err *e)
{
	struct namespace_list_row *rows;
	size_t rows_n;
	int rc = namespace_list_list(svc->namespace_list, &rows, &rows_n);

	if (rc)
		return err_set(e, rc, "no memory for the list of namespaces");
	for (int shards = 0; shards < 2; shards++)
		for (size_t i = 0; i < rows_n; i++)
			if ((user_shard_number(rows[i].name) > 0) == shards)
				buf_append(ret_names, rows[i].name, strlen(rows[i].name) + 1);
	free(rows);
	return buf_ok(ret_names) ? 0 : err_set(e, ERR_NOMEM, "no memory for names");
}
