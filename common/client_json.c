#include "common/client_json.h"

int client_call_json(struct client *c, uint32_t node, unsigned method, struct slice request,
		     uint32_t timeout_ms, json_t **ret_json, struct err *e)
{
	struct buf response;

	buf_init(&response, SQL_ANSWER_BYTES_MAX);
	int rc = client_rpc(c, node, method, request, timeout_ms, &response, e);
	*ret_json = rc ? NULL : json_loadb((const char *)response.data, response.len, 0, NULL);
	buf_done(&response);
	return rc;
}

json_t *client_get_json(struct client *c, uint32_t node, unsigned method, uint32_t timeout_ms)
{
	json_t *json;

	client_call_json(c, node, method, slice_str(""), timeout_ms, &json, NULL);
	return json;
}
