/* Compacts one file system in the background, on the node that leads its group: copies small pieces
 * and the remains of overwritten chunks into new chunks. agent/store/fs/compaction.h chooses them.
 *
 * A pass goes through the files that have changed since the previous one. Passes run every
 * files_compact_s while the file system changes, once more after that, and otherwise once a day.
 * Searching takes at most a tenth of the time, and copying runs at half the healing rate. Replaced
 * chunks stay in the trash, so a node with less than a tenth of its space free gets no new ones,
 * and the last quarter of a quota is left to the users.
 *
 * Each new chunk is written in its own session, and is on all its nodes before FS_COMPACT refers to
 * it. After a failure, a crash or a change of leader, the session ends or expires, and the chunk is
 * collected like that of any client. So nothing here needs to be durable, and it is harmless if two
 * nodes compact at once.
 *
 * Threads: one.
 */
#ifndef DROVER_AGENT_CHUNKS_COMPACT_H
#define DROVER_AGENT_CHUNKS_COMPACT_H

#include "agent/chunks/nodes.h"

/* All zero at first. */
struct compact {
	struct fs_info seen;	       /* the last FS_INFO, to notice changes */
	uint64_t changed_ms, began_ms; /* when the last change was seen; when the last pass began */
	uint64_t retry_ms, full_ms;    /* when a failed pass is retried; when a full pass is due */
	int64_t since_ns;	       /* files not changed since then need no work */
	/* The current pass: */
	uint64_t ino, offset; /* where it continues; ino 0: there is none */
	int64_t next_since_ns;
	uint64_t pieces, chunks; /* pieces replaced and chunks written so far */
};

/* What a step works with. */
struct compact_context {
	const char *namespace;
	const struct fs_info *info; /* the latest FS_INFO */
	const struct agent_conf *conf;
	struct chunk_asker *asker;
	struct chunk_nodes *nodes;
};

/* Writes at most one chunk. All nodes must be at feature level 3. *ret_busy: there is more to do at
 * once. After an error the pass continues with the next file. */
int compact_step(struct compact *c, const struct compact_context *x, bool *ret_busy, struct err *e);

#endif
