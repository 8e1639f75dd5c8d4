/* client_rpc() for methods that respond with JSON, which the caller frees. Threads: any. */
#ifndef DROVER_COMMON_CLIENT_JSON_H
#define DROVER_COMMON_CLIENT_JSON_H

#include "common/client.h"
#include "common/json.h"

/* Calls a method of one node; 0: of any. *ret_json is NULL after a failure, and if the response is
 * not JSON. */
int client_call_json(struct client *c, uint32_t node, unsigned method, struct slice request,
		     uint32_t timeout_ms, json_t **ret_json, struct err *e);
/* The same for a method without arguments, if the reason for a failure does not matter. */
json_t *client_get_json(struct client *c, uint32_t node, unsigned method, uint32_t timeout_ms);

#endif
