/* Renews the checksums of a file that other programs may have written.
 *
 * Releases before 0.5.0, and the tools that edit a backup, keep the reserved bytes of each page
 * without updating them. Such a file would look damaged. It can reach a node only before that knows
 * of feature level 5: every restored cluster begins below it, and no older node is a member
 * afterwards. So until then a node reseals what it finds at its start, and what it receives.
 *
 * Nobody else may have the file open. After a crash it is simply done again.
 */
#ifndef DROVER_AGENT_STORE_SQLITE_RESEAL_H
#define DROVER_AGENT_STORE_SQLITE_RESEAL_H

#include "common/disk.h"
#include "common/err.h"

/* Does nothing if the file is missing or has no space for checksums. */
int reseal_file(const char *path, const struct disk *d, const char *vfs, struct err *e);
/* The same, but first rewrites the file in place to add space for checksums. For small files. */
int reseal_with_space(const char *path, const struct disk *d, const char *vfs, struct err *e);

/* Whether the file exists and has no such space. */
bool reseal_lacks_space(const char *path, const struct disk *d);
/* Sets WAL mode in the header of a file that has no journal, and keeps the checksum of its page. */
int reseal_in_wal_mode(const char *path, const struct disk *d, struct err *e);

#endif
