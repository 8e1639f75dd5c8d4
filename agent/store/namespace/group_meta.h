/* group.db: the group's own data beside the namespaces' files. It holds the index up to which all
 * namespaces are durable, the ids of dropped namespaces, and a record of each namespace's copy.
 *
 * Each change is synced before the call returns. Threads: any; it has its own lock.
 */
#ifndef DROVER_AGENT_STORE_NAMESPACE_GROUP_META_H
#define DROVER_AGENT_STORE_NAMESPACE_GROUP_META_H

#include "agent/store/namespace/damage.h"
#include "agent/store/sqlite/connection.h"

#include <pthread.h>

struct group_meta {
	pthread_mutex_t lock;
	struct connection *connection;
	uint64_t *dropped; /* ascending */
	size_t dropped_n;
};

struct copy_record {
	uint64_t ns;
	uint64_t
		applied; /* the file durably has this entry; if it ends earlier, it has lost data */
	uint64_t agreed; /* as in copy_status */
	struct damage damage;
};

int group_meta_open(struct group_meta *m, const char *dir, const char *vfs, uint32_t group,
		    uint64_t *ret_durable, struct err *e);
void group_meta_close(struct group_meta *m);
/* Stores the records, and the durable index unless it is 0, atomically. */
int group_meta_save(struct group_meta *m, uint64_t durable, const struct copy_record *records,
		    size_t n, struct err *e);
/* Only before other threads use it. */
int group_meta_copies(struct group_meta *m,
		      int (*take)(void *ctx, const struct copy_record *r, struct err *e), void *ctx,
		      struct err *e);
int group_meta_drop(struct group_meta *m, uint64_t ns, struct err *e);
bool group_meta_is_dropped(struct group_meta *m, uint64_t ns);
/* A copy of the dropped ids, ascending; the caller frees. */
int group_meta_dropped(struct group_meta *m, uint64_t **ret_ids, size_t *ret_n, struct err *e);

/* Creates group.db in a directory that is to become a store's directory, or completes an
 * interrupted creation. ERR_EXISTS: the file exists and records a higher durable index. */
int group_meta_adopt(const char *dir, const char *vfs, uint32_t group, uint64_t durable,
		     const uint64_t *dropped, size_t dropped_n, struct err *e);
/* Switches to the group.db of another directory, after writing the dropped ids known here to it. On
 * failure nothing has changed. */
int group_meta_move(struct group_meta *m, const char *dir, const char *vfs, uint32_t group,
		    uint64_t *ret_durable, struct err *e);

#endif
