/* Checks the files of a killed node as they were left.
 *
 * The checks run on a copy of the data directory, so they change nothing. The log must open. Every
 * SQLite file, including its -wal, must pass integrity_check. A file must hold exactly what a new
 * store holds after replaying the log's entries up to the file's applied index; this is compared by
 * digest, including clients' sessions. The group's metadata must not promise more durable data than
 * there is. A store that is opened on a second copy, as the node would, must have no record of
 * damage and find none, in any page.
 *
 * Threads: one.
 */
#ifndef DROVER_TESTS_TORTURE_FILES_H
#define DROVER_TESTS_TORTURE_FILES_H

#include <stdint.h>

#include "common/err.h"

struct files_seen {
	uint32_t segments;
	uint32_t namespaces;
	uint32_t with_checksums; /* namespaces of the data groups */
	uint64_t entries;	 /* in the log */
	uint64_t behind;	 /* log entries that the files did not contain yet */
	uint64_t torn_bytes;
};

/* `data`: the data directory of a node that does not run. `scratch`: a directory to create for the
 * check, which is kept if something is wrong. Adds to *seen. ERR_CORRUPT says what is wrong. */
int files_compare(const char *data, const char *scratch, uint32_t shards, uint64_t segment_bytes,
		  struct files_seen *seen, struct err *e);

#endif
