/* Reports changes of this node to the cluster until the cluster knows them.
 *
 *   - Its addresses: if agent.ini differs from the member list, the node has moved. It reports its
 *     addresses to the leader of group 0, with its own identity. It asks one member after another,
 *     since it may have no links to the others before they know its address.
 *   - An expiring certificate: a member that has the authority's key signs a new one (trust.h).
 *   - Its SQLite library, and what it has seen the data need of one (sqlite_versions.h).
 *   - That it is alone: after `droverd recover` (recover.h), once the node leads, it updates the
 *     member list and starts a new incarnation, and then removes the flag file.
 *
 * It also keeps the file of members beside agent.ini (member_list_save) and the labels of the data
 * (identity_save) up to date.
 *
 * Threads: one, the background's.
 */
#ifndef DROVER_AGENT_NODE_REGISTRATION_H
#define DROVER_AGENT_NODE_REGISTRATION_H

#include "common/err.h"

#include <stdint.h>

struct registration;
struct node;

int registration_new(struct registration **ret_registration, struct node *node, struct err *e);
/* Call about once a second. */
void registration_step(struct registration *h, uint64_t now_ms);

#endif
