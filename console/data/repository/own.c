#include "console/data/repository/own.h"

#include "common/client_json.h"
#include "common/clock.h"
#include "console/cli/cli.h"
#include "console/cluster/cluster.h"

#include <inttypes.h>

#define ASK_MS 3000
#define LEADER_WAIT_MS 10000
#define POLL_MS 50
#define SHIP_MS 300000
#define FAILING_MS 5000

static int call_once(struct cli *cli, const char *request, json_t **ret_status, struct err *e)
{
	uint32_t leader = cluster_ask_leader(cli, 0, ASK_MS);
	json_t *status = NULL;

	if (!leader)
		return err_set(e, ERR_NO_QUORUM, "no leader responds; see 'drover status'");
	int rc = client_call_json(cli->client, leader, RPC_BACKUP, slice_str(request), ASK_MS,
				  &status, e);
	if (!rc && !json_object_get(status, "enabled"))
		rc = err_set(e, ERR_BUSY, "the leader is still starting");
	else if (rc == ERR_UNSUPPORTED || json_is_false(json_object_get(status, "enabled")))
		rc = err_set(e, ERR_REFUSED, "continuous backup is not enabled");
	if (rc)
		json_decref(status);
	else
		*ret_status = status;
	return rc;
}

static int call(struct cli *cli, const char *request, bool patient, json_t **ret_status,
		struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + LEADER_WAIT_MS;
	int rc = cli->conf ? 0 : cli_load(cli, e);

	if (rc)
		return rc;
	if (cli_connect(cli))
		return (*e = cli->err).code;
	while ((rc = call_once(cli, request, ret_status, e)) && patient && rc != ERR_REFUSED &&
	       rc != ERR_AUTH && rc != ERR_PROTOCOL && !cli_interrupted() &&
	       clock_mono_ms() < deadline_ms)
		cli_sleep_ms(POLL_MS);
	return rc;
}

int own_repository_target(struct cli *cli, bool patient, json_t **ret_target, struct err *e)
{
	json_t *status = NULL;
	int rc = call(cli, "{\"op\":\"target\"}", patient, &status, e);

	if (rc == ERR_PROTOCOL)
		rc = call(cli, "{\"op\":\"status\"}", patient, &status, e);
	if (rc)
		return rc;
	json_t *target = json_object_get(status, "target");
	*ret_target = target ? json_incref(target)
			     : json_pack("{s:s}", "url", json_field_text(status, "url"));
	json_decref(status);
	return 0;
}

int own_repository_ship(struct cli *cli, uint64_t time_us, struct err *e)
{
	uint64_t begun_ms = clock_mono_ms();
	char request[64] = "{\"op\":\"status\"}";
	json_t *status = NULL;
	int rc;

	while (!(rc = call(cli, request, true, &status, e))) {
		uint64_t now_us = json_field_count(status, "time_us"),
			 until_us = json_field_count(status, "until_us");
		const char *error = json_field_text(status, "error");
		if (!time_us || time_us > now_us)
			time_us = now_us;
		/* A time after the present comes from a clock that has since been set back. */
		bool covered = time_us <= until_us && until_us <= now_us;
		if (cli_interrupted())
			rc = err_set(e, ERR_CLOSED, "interrupted");
		else if (!covered && clock_mono_ms() > begun_ms + (error[0] ? FAILING_MS : SHIP_MS))
			rc = err_set(e, ERR_TIMEOUT, "the backup is not up to date: %s",
				     error[0] ? error : "it is still uploading");
		json_decref(status);
		if (rc || covered)
			break;
		snprintf(request, sizeof request, "{\"op\":\"now\",\"time_us\":%" PRIu64 "}",
			 time_us);
		cli_sleep_ms(POLL_MS);
	}
	return rc;
}
