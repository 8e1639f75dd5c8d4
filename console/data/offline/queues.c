#include "console/data/offline/queues.h"

#include "common/client_json.h"
#include "console/cluster/members.h"
#include "console/data/feed/namespaces.h"

#include <strings.h>

#define LIST_MS 5000
#define CALL_MS 30000

bool queues_is_replica(const json_t *member)
{
	return strcmp(json_field_text(member, "role"), "replica") == 0;
}

int queues_list(struct cli *cli, uint32_t node, json_t **ret_response, struct err *e)
{
	int rc = client_call_json(cli->client, node, RPC_OFFLINE, slice_str("{\"op\":\"list\"}"),
				  LIST_MS, ret_response, e);

	return rc == ERR_UNSUPPORTED
		       ? err_set(e, rc, "this command needs drover 0.4.0 on the nodes")
		       : rc;
}

/* Appends the response. */
static int call(struct cli *cli, uint32_t node, json_t *take_request, struct buf *to, struct err *e)
{
	struct buf request, response;

	buf_init(&request, SIZE_MAX);
	buf_init(&response, SIZE_MAX);
	json_put(&request, take_request);
	int rc = client_rpc(cli->client, node, RPC_OFFLINE, buf_slice(&request), CALL_MS, &response,
			    e);
	if (rc == 0 && to)
		buf_append(to, response.data, response.len);
	buf_done(&request);
	buf_done(&response);
	json_decref(take_request);
	return rc;
}

int queues_read(struct cli *cli, uint32_t node, const char *queue, struct queue_contents *c,
		struct err *e)
{
	struct buf file;
	size_t offset;
	int rc;

	buf_init(&file, CONTENTS_BYTES_MAX);
	do {
		offset = file.len;
		rc = call(cli, node,
			  json_pack("{s:s,s:s,s:I}", "op", "read", "queue", queue, "offset",
				    (json_int_t)offset),
			  &file, e);
	} while (rc == 0 && file.len > offset);
	if (rc == 0)
		rc = buf_ok(&file) ? contents_parse(c, queue, buf_slice(&file), e)
				   : err_set(e, ERR_NOMEM, "no memory for the queue");
	buf_done(&file);
	return rc;
}

int queues_remove(struct cli *cli, uint32_t node, const char *queue, bool merged, struct err *e)
{
	return call(cli, node,
		    json_pack("{s:s,s:s,s:b}", "op", "remove", "queue", queue, "merged", merged),
		    NULL, e);
}

/* Returns 1 or 0. A namespace that is 'STRICT' now may have been 'MERGE' when a replica left. */
static int may_queue(struct cli *cli, const char *namespace, struct err *e)
{
	json_t *all, *one;
	size_t i;
	int rc = client_call_json(cli->client, 0, RPC_NAMESPACES, slice_str(""), LIST_MS, &all, e);

	json_array_foreach(all, i, one)
	{
		if (namespaces_options(one).given & 1u << OPTION_CONFLICTS &&
		    (!namespace || strcasecmp(json_field_text(one, "name"), namespace) == 0))
			rc = 1;
	}
	json_decref(all);
	return rc;
}

/* For replicas that cannot list their queues. */
static bool reports_queue(const json_t *status)
{
	const json_t *problems = json_object_get(status, "problems");

	for (size_t i = 0; i < json_array_size(problems); i++)
		if (strcmp(json_field_text(json_array_get(problems, i), "kind"), "offline_queue") ==
		    0)
			return true;
	return json_field_count(json_object_get(status, "offline"), "queued") > 0;
}

/* NULL, or what is at stake. */
static const char *risk_at(struct cli *cli, uint32_t node, const char *namespace, bool queues)
{
	json_t *status = client_get_json(cli->client, node, RPC_STATUS, LIST_MS), *list = NULL, *q;
	const json_t *offline = json_object_get(status, "offline");
	bool is_cut_off = json_is_true(json_object_get(offline, "cut_off"));
	struct err e;
	size_t i;

	if (!status)
		return queues ? "does not respond, and may have offline writes; start or reconnect "
				"it"
			      : NULL;
	bool has = queues_list(cli, node, &list, &e) && reports_queue(status);
	json_array_foreach(json_object_get(list, "queues"), i, q)
	{
		has |= (json_field_count(q, "transactions") ||
			strcmp(json_field_text(q, "state"), "live") != 0) &&
		       (!namespace || strcasecmp(json_field_text(q, "namespace"), namespace) == 0);
	}
	json_decref(status);
	json_decref(list);
	if (has)
		return "has offline writes that the cluster lacks; have them merged (see 'drover "
		       "offline list')";
	return queues && is_cut_off ? "is cut off, and may accept offline writes; reconnect it"
				    : NULL;
}

int queues_require_none(struct cli *cli, uint32_t node, const char *namespace, struct err *e)
{
	int queues = may_queue(cli, namespace, e);
	json_t *list, *m;
	size_t i;

	if (queues < 0 || (namespace && !queues))
		return queues;
	if (members_list(cli, &list, e))
		return e->code;
	int rc = 0;
	json_array_foreach(json_object_get(list, "members"), i, m)
	{
		uint32_t id = json_field_count32(m, "id");
		if (rc || !queues_is_replica(m) || (node && id != node))
			continue;
		const char *risk = risk_at(cli, id, namespace, queues);
		if (risk)
			rc = err_set(e, ERR_REFUSED, "%s %s", json_field_text(m, "name"), risk);
	}
	json_decref(list);
	return rc;
}
