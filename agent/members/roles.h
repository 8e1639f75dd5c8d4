/* Which role may call what: one table for the RPC methods, one for the feeds (drover-security(7),
 * "Roles").
 *
 * Checked before anything of a request is decoded. Methods that do several things check again once
 * they know what is wanted: SQL for writes, MEMBER for changes (service_may_write, member_call).
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_MEMBERS_ROLES_H
#define DROVER_AGENT_MEMBERS_ROLES_H

#include "common/rpc.h"

const char *roles_name(enum link_role role); /* "admin"; 0: "none" */
/* Parses the role of a user, spelled as roles_name() returns it. */
enum link_role roles_parse(struct slice name, bool *ret_known);
/* What a role for all namespaces allows there (common/proto/privileges.h). */
uint32_t roles_privileges(enum link_role role);
/* Also false for an unknown method. */
bool roles_may_call(enum link_role role, unsigned method);
bool roles_may_watch(enum link_role role, const char *topic);

#endif
