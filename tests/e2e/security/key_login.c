/* Logs in to the MySQL port as the admin of the cluster file in DROVER_CONFIG.
 *
 *   key_login query SQL                  prints the last column, or the error and whether it may
 * pass key_login issue                      prints node 1's response to RPC_LOGIN key_login pin
 * ADDRESS FINGERPRINT    connects only to a server with that certificate
 */
#include "common/client_json.h"
#include "console/data/migrate/remote.h"

#define TIMEOUT_MS 60000

static int query(struct cli *cli, const char *sql, struct err *e)
{
	const struct side cluster = {.flavor = FLAVOR_DROVER, .name = "the cluster", .cli = cli};
	struct remote_rows rows = {0};
	struct remote r;
	int rc = remote_open(&r, &cluster, NULL, e);

	if (rc == 0 && (rc = remote_query(&r, &rows, e, "%s", sql)) == 0)
		puts(remote_text(&rows, 0, rows.columns_n - 1));
	remote_rows_done(&rows);
	remote_close(&r);
	return rc;
}

static int issue(struct cli *cli, struct err *e)
{
	json_t *login;
	int rc = client_call_json(cli->client, 1, RPC_LOGIN, slice_str(""), TIMEOUT_MS, &login, e);

	json_dumpf(login, stdout, 0);
	json_decref(login);
	return rc;
}

static int pin(const char *address, const char *fingerprint, struct err *e)
{
	struct mysql_link link = {0};
	struct mysql_address a;

	if (mysql_address_parse(&a, &(struct connect_options){.address = address}, e))
		return e->code;
	snprintf(a.fingerprint, sizeof a.fingerprint, "%s", fingerprint);
	int rc = mysql_link_connect(&link, &a, TIMEOUT_MS, e);
	mysql_link_close(&link);
	return rc;
}

int main(int argc, char **argv)
{
	static struct cli cli;
	struct err *e = &cli.err;
	int rc = cli_init(&cli, e) || cli_load(&cli, e) || cli_connect(&cli);

	if (rc == 0)
		rc = argc == 4	 ? pin(argv[2], argv[3], e)
		     : argc == 3 ? query(&cli, argv[2], e)
				 : issue(&cli, e);
	if (rc)
		printf("%s: %s\n", remote_may_retry(e) ? "temporary" : "permanent", e->text);
	cli_done(&cli);
	return rc != 0;
}
