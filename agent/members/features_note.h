/* The file `features` in the data directory: the highest feature level that the data may use, as a
 * decimal number and a newline. A program that understands less refuses the directory (features.h).
 *
 * Threads: no state.
 */
#ifndef DROVER_AGENT_MEMBERS_FEATURES_NOTE_H
#define DROVER_AGENT_MEMBERS_FEATURES_NOTE_H

#include "common/config/conf.h"
#include "common/disk.h"

/* *ret_level is 0 if there is no such file. ERR_CORRUPT: it cannot be read. */
int features_note_read(const struct agent_conf *conf, const struct disk *disk, unsigned *ret_level,
		       struct err *e);
/* Durable once it returns 0. */
int features_note_write(const struct agent_conf *conf, const struct disk *disk, unsigned level,
			struct err *e);

#endif
