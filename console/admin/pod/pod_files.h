/* Writes the files of a Pod's node that are made anew whenever the Pod starts: agent.ini, from the
 * node's identity and the cluster's settings.ini, and certificates that name the Pod and the
 * Services. Data and key are not touched.
 *
 * So settings apply after a restart, and certificates never grow older than the Pod. The
 * authority's key is needed for that, which only the container 'enter' has.
 */
#ifndef DROVER_CONSOLE_ADMIN_POD_POD_FILES_H
#define DROVER_CONSOLE_ADMIN_POD_POD_FILES_H

#include "console/admin/pod/pod.h"

/* Makes node.crt and ca.crt, and the same for HTTPS: http.crt, http.key. */
int pod_files_certify(const struct pod *p, const char *node_name, struct err *e);
/* Writes agent.ini. Takes only [node] without its paths, the peers and the users from `identity`.
 * ERR_CONFIG: settings.ini has a setting that is not allowed; the old agent.ini stays. */
int pod_files_write(const struct pod *p, const struct agent_conf *identity, struct err *e);
/* Both, for a directory that has an agent.ini. */
int pod_files_renew(const struct pod *p, struct err *e);

#endif
