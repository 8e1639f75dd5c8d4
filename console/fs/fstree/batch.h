/* Changes of a file system's metadata, many to a request.
 *
 * They are done in the order in which they are added: one request is under way while the next one
 * is filled. Operations that are added together are in the same request, so with FS_AFTER they are
 * done together or not at all.
 */
#ifndef DROVER_CONSOLE_FS_FSTREE_BATCH_H
#define DROVER_CONSOLE_FS_FSTREE_BATCH_H

#include "console/fs/fstree/run.h"

#define FSTREE_PIECES_MAX 4096 /* in the operations that are added together */

/* `errors`: one errno for each operation; NULL: their outcome is unknown, and the run fails. `run`
 * is NULL if the run has already ended; then the callback must only free the item. */
typedef void fstree_changed(struct fstree_run *run, void *item, const int *errors, unsigned n);

struct fstree_request;
struct fstree_batch {
	struct fstree_run *run;
	struct fstree_request *open; /* is being filled */
	bool under_way;
};

void fstree_batch_init(struct fstree_batch *b, struct fstree_run *r);
void fstree_batch_done(struct fstree_batch *b);

/* Adds n operations, which are encoded in this call, with all their flags but FS_BRIEF. `pieces`:
 * how many are in them. May wait for earlier ones. Answers to any request of the run are handled
 * before the operations are encoded, so they must not point to anything that an answer changes. */
void fstree_change(struct fstree_batch *b, struct fs_op *ops, unsigned n, unsigned pieces,
		   fstree_changed *done, void *item);
/* Sends what was added, if nothing is under way. */
void fstree_batch_push(struct fstree_batch *b);
/* Until everything was done, or the work has failed. */
void fstree_batch_flush(struct fstree_batch *b);

#endif
