/* A file system in a leader's and a follower's store (store_rig.h), for tests of its operations.
 * Reads run on a reader's connection, after a flush. */
#ifndef DROVER_TESTS_UNIT_KITS_FILES_KIT_H
#define DROVER_TESTS_UNIT_KITS_FILES_KIT_H

#include "common/proto/fs.h"
#include "tests/unit/kits/store_rig.h"

#include <sys/stat.h>

struct files_kit {
	struct rig g;
	struct reader *reader;
	uint64_t client, sequence; /* of the next request, if client is not 0 */
	uint64_t session;	   /* a joined one */
	uint32_t denied;	   /* privileges that the next request lacks */
	struct buf ops, answer;
	uint32_t n;
	struct fs_reply replies[FS_OPS_MAX]; /* of the last request */
	struct fs_reply *reply;		     /* the first of them */
};

/* `trash_hours` is FS_FORMAT's. */
void files_kit_open(struct files_kit *k, uint64_t trash_hours);
void files_kit_close(struct files_kit *k); /* compares leader and follower */

/* Runs operations as one request. Returns the request's status; k->replies has the replies. */
int files_kit_ask(struct files_kit *k, const struct fs_op *ops, uint32_t n);
/* One operation, in a request that must succeed. Returns its errno. */
int files_kit_do(struct files_kit *k, struct fs_op op);

/* Makes a file, directory or other in a directory, which must succeed; returns its number. */
uint64_t files_kit_make(struct files_kit *k, uint64_t directory, const char *name, uint32_t mode);
/* The attributes of an inode that exists. */
struct fs_attr files_kit_stat(struct files_kit *k, uint64_t ino);

#endif
