/* Flag files: empty files in the data directory whose existence says something about the node
 * (rejoin.h, recover.h). A change is durable when the call returns.
 *
 * Threads: no state.
 */
#ifndef DROVER_AGENT_BASE_FLAG_FILE_H
#define DROVER_AGENT_BASE_FLAG_FILE_H

#include "common/config/conf.h"
#include "common/disk.h"

/* Succeeds if the file exists already. */
int flag_file_make(const struct agent_conf *conf, const struct disk *disk, const char *name,
		   struct err *e);
/* Succeeds if there is no such file. */
int flag_file_remove(const struct agent_conf *conf, const struct disk *disk, const char *name,
		     struct err *e);
int flag_file_find(const struct agent_conf *conf, const struct disk *disk, const char *name,
		   bool *ret_found, struct err *e);

#endif
