#include "console/migrate/login.h"

#include "common/client_json.h"

int login_to_cluster(struct cli *cli, const char *database, uint32_t timeout_ms,
		     struct mysql_link *ret_link, struct err *e)
{
	int rc = err_set(e, ERR_UNREACHABLE, "no node responds");

	(void)database;
	for (uint32_t i = 0; rc && i < cli->conf->nodes_n; i++) {
		json_t *status =
			client_get_json(cli->client, cli->conf->nodes[i].id, RPC_STATUS, 2000);
		const struct source_options node = {
			.address = json_field_text(json_object_get(status, "addresses"), "mysql")};
		struct mysql_address a;
		if (status && (rc = mysql_address_parse(&a, &node, e)) == 0)
			rc = mysql_link_connect(ret_link, &a, timeout_ms, e);
		json_decref(status);
	}
	return rc ? rc
		  : mysql_run(ret_link, slice_str("SET drover_replication_role = 'replica'"), e);
}
