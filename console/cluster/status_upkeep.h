/* The lines of `drover status` about the last comparison of data, certificates, disk space and
 * SQLite. Each is left out if no node reports its figures, and the line about SQLite is shown only
 * if the nodes' versions differ.
 *
 * Threads: no state.
 */
#ifndef DROVER_CONSOLE_CLUSTER_STATUS_UPKEEP_H
#define DROVER_CONSOLE_CLUSTER_STATUS_UPKEEP_H

#include "console/cluster/cluster.h"

void status_upkeep_print(const struct cluster_view *view, FILE *f, const char *eol);
/* Whether a node still serves clients of the authority from before `drover regain`. */
bool status_upkeep_overlaps(const struct cluster_view *view);
/* {"differ":true,"oldest":"3.40.1","versions":{"n1":"3.46.1","n2":"3.40.1","n3":null}} */
json_t *status_upkeep_sqlite(const struct cluster_view *view);
/* {"days_left":…,"until_s":…} of the certificate of cluster.ini's user; JSON null without TLS. */
json_t *status_upkeep_user_certificate(const struct cluster_conf *conf);

#endif
