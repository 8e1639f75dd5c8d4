/* The contents of a file system's large files in a backup directory.
 *
 * Each chunk in use is the file chunks/VOLUME/SESSION-NUMBER-SUM, with the raw bytes. Its length
 * and checksum are in the metadata, NAME.db, and are checked whenever it is read. A chunk that the
 * directory lacks is looked for on the nodes.
 *
 * ERR_NOT_FOUND: neither has a good copy of some chunks; the affected files are listed on stderr.
 * With `allow_missing` they are only listed.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_CONTENTS_H
#define DROVER_CONSOLE_DATA_BACKUP_CONTENTS_H

#include "console/cli/command.h"
#include "console/data/backup/db.h"

#define CONTENTS_DIR "chunks"

struct contents {
	struct cli *cli;
	sqlite3 *db;	       /* the metadata; may be read-only */
	const char *namespace; /* for messages */
	const char *dir;       /* the backup directory */
	bool allow_missing;
	/* contents_store: use a new volume number, so that no chunk id is shared with the
	 * original. */
	bool new_volume;
	/* Results: */
	uint64_t chunks, bytes; /* in use */
	uint64_t local;		/* chunks that the directory already had */
	uint64_t missing;
	uint64_t listed_sum; /* keeps a later pass from listing the same files again */
};

/* Copies the chunks that the directory lacks from the nodes. */
int contents_save(struct contents *c, struct err *e);
/* Changes nothing, and contacts the cluster only if the directory lacks a chunk. */
int contents_check(struct contents *c, struct err *e);
/* Puts the chunks on the nodes. The target namespace must have the table fs_super but not yet the
 * view fs_volume; garbage collection is suspended in that state. Afterwards, temporary tables
 * fs_super and fs_chunk hide those of `db`, and have the rows to restore. */
int contents_store(struct contents *c, struct err *e);
/* Checks that the stored chunks are still there: a collection may have been under way already. */
int contents_confirm(const struct contents *c, struct err *e);

#endif
