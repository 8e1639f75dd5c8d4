/* Objects as files below a root directory, which several hosts may share over NFS.
 *
 * An object is written under a temporary name, synced and then renamed. Subdirectories exist only
 * while they hold something. A listing deletes the temporary files that it meets if they are a day
 * old. The root is looked up for each call, so it may be unmounted and mounted again. Modes follow
 * the umask, and a file that root writes gets the owner of the root directory.
 */
#ifndef DROVER_AGENT_BACKUP_OBJECTS_DIRECTORY_H
#define DROVER_AGENT_BACKUP_OBJECTS_DIRECTORY_H

#include "agent/backup/objects/backend.h"

int directory_open(struct objects **ret_objects, const char *root, bool create, struct err *e);

#endif
