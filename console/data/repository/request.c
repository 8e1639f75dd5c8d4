#include "console/data/repository/request.h"

#include "console/cli/cli.h"
#include "console/data/backup/local_agent.h"
#include "console/data/repository/access.h"

#include <stdlib.h>

static int exchange(const json_t *request, json_t **ret_result, struct err *e)
{
	const struct local_agent_options o = {.path = "", .interrupted = cli_interrupted};
	struct local_agent *agent = NULL;
	char *text = json_dumps(request, JSON_COMPACT);
	struct rd response = {0};

	if (!text)
		return err_set(e, ERR_INVALID, "an argument or TMPDIR is not UTF-8");
	int rc = local_agent_start(&agent, &o, e);
	if (!rc)
		rc = local_agent_backup(agent, slice_str(text), &response, e);
	if (!rc && !(*ret_result = json_loadb((const char *)response.p, rd_left(&response),
					      JSON_ALLOW_NUL, NULL)))
		rc = err_set(e, ERR_PROTOCOL, "the response of droverd replay is malformed");
	if (rc == ERR_DISK_FULL)
		err_wrap(e, "set TMPDIR to a directory with space for all the data");
	/* The caller would take ERR_UNREACHABLE to mean the cluster, not the repository. */
	if (rc == ERR_UNREACHABLE)
		rc = e->code = ERR_IO;
	local_agent_free(agent);
	free(text);
	return rc;
}

int repository_request(struct cli *cli, const char *url, json_t *take_request, json_t **ret_result,
		       struct err *e)
{
	struct access a;
	int rc = access_find(cli, url, &a, e);

	json_object_set_new(take_request, "target", a.target);
	if (!rc)
		rc = exchange(take_request, ret_result, e);
	json_decref(take_request);
	return rc;
}
