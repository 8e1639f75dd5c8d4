/* Asks Kubernetes how many Pods a StatefulSet is to have, with the Pod's service account, which may
 * ask nothing else.
 *
 *   GET /apis/apps/v1/namespaces/NAMESPACE/statefulsets/NAME/scale
 *
 * The request goes through libcurl, because an API server may require TLS 1.3, which mbedTLS 2
 * lacks.
 */
#ifndef DROVER_CONSOLE_ADMIN_POD_POD_SCALE_H
#define DROVER_CONSOLE_ADMIN_POD_POD_SCALE_H

#include "console/admin/pod/pod.h"

/* ERR_NOT_FOUND: there is no such StatefulSet any more. */
int pod_scale(const struct pod *p, unsigned *ret_replicas, struct err *e);

#endif
