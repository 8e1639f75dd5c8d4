/* Checks that ask the other members for their status before this node touches its data.
 *
 * Before a start or a recovery, a member that does not answer in time counts for nothing, so
 * neither check can block a cluster whose other nodes are gone. Before a repair, every voter must
 * answer.
 *
 * Threads: the main thread, before the node starts; other_nodes_check_repair: any.
 */
#ifndef DROVER_AGENT_STARTUP_OTHER_NODES_H
#define DROVER_AGENT_STARTUP_OTHER_NODES_H

#include "agent/members/settings.h"
#include "agent/startup/repair_rules.h"

/* Before a start: checks the data directory's labels (members/identity_files.h), and then that the
 * other members run the same incarnation. Offers their copies to `settings`. Only reads.
 * ERR_REFUSED: the data belong to another cluster, or `droverd recover` has given this node up, or
 * its SQLite library is too old for the cluster (members/sqlite_versions.h). */
int other_nodes_check_start(const struct agent_conf *conf, struct settings *settings,
			    struct err *e);

/* Before a recovery: prints a line about each other member. ERR_REFUSED: one still runs with its
 * data, so a recovery could leave two writable clusters. Replicas and emptied nodes may run. */
int other_nodes_check_recover(const struct agent_conf *conf, struct err *e);

/* Before a repair: asks the members that `check` needs, and returns what repair_rules_judge does.
 */
int other_nodes_check_repair(const struct agent_conf *conf, enum repair_check check, struct err *e);

#endif
