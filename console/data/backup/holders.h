/* Reads and writes whole chunks by id on the running members, without a file system's session.
 *
 * The nodes that the metadata list are tried first, then the others by free space, so the list may
 * be outdated or from another cluster. A node that stops responding is not asked again.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_HOLDERS_H
#define DROVER_CONSOLE_DATA_BACKUP_HOLDERS_H

#include "common/proto/chunk.h"
#include "common/proto/fs.h"
#include "console/cli/command.h"

struct held_chunk {
	struct chunk_id id;
	uint32_t length, sum;
	uint32_t nodes[FS_COPIES_MAX], nodes_n;
};

struct holders {
	struct client *client;
	struct holder {
		uint32_t id;
		bool up;
		int64_t free_bytes;
	} nodes[CONF_NODES_MAX];
	uint32_t n;
	struct buf response;
};

int holders_init(struct holders *h, struct cli *cli, struct err *e);
void holders_done(struct holders *h); /* also if it is all zero */

/* Reads a good copy into ret_bytes, if a node has one. */
bool holders_get(struct holders *h, const struct held_chunk *c, uint8_t *ret_bytes);
/* Sends CHUNK_PUT with `bytes`, CHUNK_VERIFY, or a CHUNK_GET of nothing, until `copies` nodes have
 * succeeded, and lists these in *c. Fails only if none has. */
int holders_send(struct holders *h, enum chunk_verb verb, struct held_chunk *c,
		 const uint8_t *bytes, uint32_t copies, struct err *e);
/* Removes nodes that are not members from the chunk's list. If none is left, lists any member. */
void holders_keep_members(const struct holders *h, struct held_chunk *c);

#endif
