/* The lines of `drover status` about the last comparison of data, certificates and disk space.
 * Each is left out if no node reports its figures.
 *
 * Threads: no state.
 */
#ifndef DROVER_CONSOLE_CLUSTER_STATUS_UPKEEP_H
#define DROVER_CONSOLE_CLUSTER_STATUS_UPKEEP_H

#include "console/cluster/cluster.h"

void status_upkeep_print(const struct cluster_view *view, FILE *f, const char *eol);
/* {"days_left":…,"until_s":…} of the certificate of cluster.ini's user; JSON null without TLS. */
json_t *status_upkeep_user_certificate(const struct cluster_conf *conf);

#endif
