/* A temporary file without a name, which is gone when it is closed. */
#ifndef DROVER_CONSOLE_CLUSTER_CONTROL_UNNAMED_FILE_H
#define DROVER_CONSOLE_CLUSTER_CONTROL_UNNAMED_FILE_H

#include "common/err.h"

/* Returns its descriptor, or an error code, which is negative too. In TMPDIR, or /tmp. */
int unnamed_file(struct err *e);

#endif
