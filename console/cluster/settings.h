/* Reads and changes the cluster-wide settings (common/config/conf_setting.h). Each node reports its
 * own state as "settings" in its status (agent/members/settings.h).
 *
 * Threads: the command's.
 */
#ifndef DROVER_CONSOLE_CLUSTER_SETTINGS_H
#define DROVER_CONSOLE_CLUSTER_SETTINGS_H

#include "common/config/conf_setting.h"
#include "console/cluster/cluster.h"

/* One set of settings from a node's status: "overrides" (from its agent.ini), "running" (in effect,
 * without defaults), "restart" (waiting for a restart) or "ignored" (stored, but the node cannot
 * use them). NULL: it has not reported any. */
const json_t *settings_of(const struct cluster_node *node, const char *set);
/* The newest stored values that any node knows. NULL: none reports them. */
const json_t *settings_stored(const struct cluster_view *view, struct err *e);
/* Does the cluster reject the MySQL statements that only release 0.4.0 and earlier accepted? An
 * upgraded cluster only warns about them until the operator sets mysql_checks = reject. Also true
 * if its leader is not in the view. */
bool settings_reject(const struct cluster_view *view);

/* Validates the changes against each node that responds, stores all or none, and waits a few
 * seconds for those nodes to have them. A null removes a value. */
int settings_store(struct cli *cli, json_t *changes, struct err *e);
/* Writes a copy of the stored settings to the data directory of a node that starts before it is a
 * member, and so cannot ask for one. */
int settings_install(struct cli *cli, const struct conf_node *node, struct err *e);

/* Prints a line for each setting that needs a restart, is ignored, or differs between nodes. */
void settings_print_notes(const struct cluster_view *view, FILE *f, const char *eol);

#endif
