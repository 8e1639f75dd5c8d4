/* Judges what a bucket's lifecycle rules do to the objects below a prefix.
 *
 * A rule counts as freeing old versions only if it applies to all of these objects, and as harmful
 * if it applies to any. Threads: pure.
 */
#ifndef DROVER_AGENT_BACKUP_OBJECTS_S3_LIFECYCLE_H
#define DROVER_AGENT_BACKUP_OBJECTS_S3_LIFECYCLE_H

#include "agent/backup/objects/objects.h"

/* `xml` is the configuration; NULL: it cannot be read. The result is that of objects_review(). */
void s3_lifecycle_review(const char *xml, const char *prefix, bool versioned, char *ret_warning);

#endif
