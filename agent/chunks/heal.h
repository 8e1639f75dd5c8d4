/* Makes the missing copies of one file system's chunks, on the node that leads its group.
 *
 * All its chunks are looked through when copies are missing, when a node was lost or has come back,
 * and now and then. Those that need a copy are remembered, as many as decide_urgent holds, with the
 * fewest copies first. Then a few at a time are copied, from node to node, and recorded. Copies on
 * former members are forgotten once there are enough others.
 *
 * Looking takes time, of which it uses a twentieth at most. Copying keeps to the speed that the
 * settings allow.
 *
 * Threads: one.
 */
#ifndef DROVER_AGENT_CHUNKS_HEAL_H
#define DROVER_AGENT_CHUNKS_HEAL_H

#include "agent/chunks/nodes.h"

struct heal {
	uint64_t volume;
	const char *namespace;
	uint64_t to_do; /* chunks that wait to be copied */
	struct decide_loads loads;
	bool crowded; /* some chunk is decide_crowded(), or may become so by dropping a copy */
	/* Private: */
	/* Chunks with too few copies, and without any, at the last look. Reports use FS_INFO. */
	uint64_t missing, lost;
	uint64_t situation; /* changes when it may be worth looking again */
	struct decide_urgent *urgent;
	size_t next;
	uint64_t looked_ms, rest_ms;
	uint64_t changes; /* of the nodes, at that time */
	bool again;	  /* some were not done, or may need more */
	bool did_some;	  /* since then */
	bool failed;	  /* some copy of the last batch was not made */
	uint64_t idle_ms;
};

/* Does about a second's work. `info` is the newest about the file system. *ret_busy: there is more
 * to do at once. */
int heal_step(struct heal *h, struct chunk_asker *a, const struct fs_info *info,
	      struct chunk_nodes *nodes, uint64_t bytes_per_s, bool *ret_busy, struct err *e);
/* Had all chunks enough copies when they were last looked through, except those that are lost, and
 * has nothing changed since? */
bool heal_is_content(const struct heal *h, const struct chunk_nodes *nodes);
/* Somebody else has changed copies: they are looked through in the next steps. */
void heal_look_again(struct heal *h);
void heal_done(struct heal *h);

#endif
