/* Objects in an S3-compatible bucket: PutObject, GetObject, DeleteObject and ListObjectsV2.
 * objects_review() also tries GetBucketVersioning and GetBucketLifecycleConfiguration.
 *
 * objects_create() looks for the object, then writes it with If-None-Match. If the condition fails
 * and the object has exactly the caller's bytes, that counts as success, because a response may
 * have been lost. On a server without conditional writes, concurrent calls can all succeed.
 */
#ifndef DROVER_AGENT_BACKUP_OBJECTS_S3_H
#define DROVER_AGENT_BACKUP_OBJECTS_S3_H

#include "agent/backup/objects/backend.h"

int s3_open(struct objects **ret_objects, const struct objects_options *o, struct err *e);

#endif
