/* Checks permissions (common/proto/permission.h) for the request that runs on a connection.
 *
 * The caller's privileges come with the request. Those of definers are this node's current ones.
 *
 * my_require(list) is 0, or fails the statement with ERR_AUTH. A trigger with a definer begins with
 * it, so the check is made whenever the trigger fires, whatever the protocol. Outside a request it
 * checks nothing.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_REQUIRE_H
#define DROVER_AGENT_STORE_SQLITE_REQUIRE_H

#include "agent/store/base/request.h"
#include "agent/store/sqlite/connection.h"

int require_register(struct connection *c, struct err *e);
/* Sets the connection's request, or NULL, and returns the previous one. */
const struct store_request *require_for(struct connection *c, const struct store_request *r);
int require_check(const struct store_request *r, struct slice list, struct err *e);

#endif
