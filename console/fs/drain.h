/* Moves the chunks of all file systems off a node before it is removed from the cluster.
 *
 * drain_run() goes through these steps:
 *   1. The node is told to refuse new chunks (CHUNK_DRAIN), so clients store them elsewhere.
 *   2. For each chunk on the node, the copies on other members are verified, and more are made
 *      until there are as many as the file system wants, or one on every remaining member that
 *      answers. Chunks in the trash are moved too, but never hold a removal up. A copy on a
 *      node that is also being removed does not count, or each drain might rely on the other.
 *   3. All members are told that the node is leaving. From then on their leaders reject a write
 *      that names a new chunk with no copy elsewhere, so no acknowledged write escapes step 4.
 *   4. Step 2 is repeated for the chunks that were named in the meantime, and again if another
 *      node has begun to leave or stopped answering during this step.
 * Of a node that does not answer nothing is copied: the steps only find out what would be lost.
 *
 * A new copy is recorded before the old one is given up, so a drain may be interrupted at any point
 * and run again. The announcements are leases, which drain_free() ends and which otherwise expire.
 * Agents of 0.2.0 ignore them; everything else works with those agents too.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_FS_DRAIN_H
#define DROVER_CONSOLE_FS_DRAIN_H

#include "common/client.h"

#include <jansson.h>

struct drain_progress {
	bool answers;		     /* the node responds; otherwise its chunks are only checked */
	uint64_t chunks, all_chunks; /* dealt with; found on the node */
	uint64_t copied_bytes;
};

struct drain_options {
	struct client *client; /* an admin's or a node's; it must know all members */
	const json_t *members; /* [{id, name, role, zone}], as MEMBER_LIST has them */
	uint32_t node;
	bool dry_run; /* only verifies, and assumes that a node that answers can be drained */
	/* Called often. false stops the drain with ERR_CLOSED. */
	bool (*progress)(void *ctx, const struct drain_progress *p);
	void *ctx;
};

struct drain_volume {
	char name[SQL_NAMESPACE_MAX];
	uint32_t copies;
	struct buf lost; /* see drain_is_lost() */
};

struct drain_result {
	struct drain_progress progress;
	unsigned remaining;  /* voters and learners without the node */
	uint64_t lost;	     /* chunks in use without a good copy on another member that answers */
	uint64_t unmoved;    /* other chunks in use for which a copy could not be made */
	struct err why;	     /* the last reason for that; code 0: none */
	uint64_t lost_trash; /* chunks in the trash without a good copy on a node that stays */
	struct drain_volume *volumes;
	size_t volumes_n;
};

struct drain;

int drain_new(struct drain **ret_drain, const struct drain_options *o, struct err *e);
/* Call it once. Returns 0 also if chunks are lost or unmoved: the caller decides. The result is
 * valid until drain_free(). */
int drain_run(struct drain *d, const struct drain_result **ret_result, struct err *e);
/* Is this chunk one of the result's lost ones? */
bool drain_is_lost(const struct drain_volume *v, uint64_t session, uint64_t number);
/* After the removal: takes the node out of the metadata, so that agents of every version count
 * missing and lost chunks correctly. */
int drain_forget(struct drain *d, struct err *e);
/* Unless the node was `removed`, it accepts chunks again. */
void drain_free(struct drain *d, bool removed);

#endif
