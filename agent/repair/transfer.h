/* One attempt to replace this node's copy of a namespace by another node's.
 *
 *   survey -> open -> read -> install
 *
 * The survey asks every other voter whether it would give its copy, and prefers one that does not
 * lead. The pages are written beside the old file, and their checksums are checked again here. The
 * old file stays in use, or as it is, until the new one is complete and durable. Then it moves to
 * the quarantine (agent/base/quarantine.h).
 *
 * An attempt that fails has changed nothing. It needs free space for the whole copy.
 *
 * Threads: the repair's. It must exist until the process ends.
 */
#ifndef DROVER_AGENT_REPAIR_TRANSFER_H
#define DROVER_AGENT_REPAIR_TRANSFER_H

#include "agent/base/quarantine.h"
#include "agent/repair/member_call.h"
#include "agent/store/sqlite/checksum.h"

#define TRANSFER_WINDOW 4 /* reads in progress */

struct transfer_goal {
	uint32_t group;
	uint64_t ns;
	uint32_t from; /* an admin's choice; 0: any intact voter */
	/* Requires a majority of intact voters, since otherwise the source's copy may be the wrong
	 * one. */
	bool needs_majority;
	bool seems_intact;		 /* it is replaced only because an admin asks */
	char why[DAMAGE_TEXT_MAX + 128]; /* for the quarantine's record */
};

/* Initially all zero. */
struct repair_transfer {
	const struct repair_context *context;
	struct transfer_goal goal;
	enum {
		TRANSFER_IDLE,
		TRANSFER_SURVEYING,
		TRANSFER_OPENING,
		TRANSFER_READING,
		TRANSFER_FETCHED,
		TRANSFER_INSTALLING,
	} state;
	uint64_t began_ms, again_ms;
	uint32_t voters[RAFT_PEERS_MAX];
	unsigned voters_n;
	bool self_votes;
	struct member_call probes[RAFT_PEERS_MAX], control, reads[TRANSFER_WINDOW];
	uint32_t source; /* 0: none yet */
	uint64_t token;
	uint32_t pages, asked, written; /* pages in all, requested, and in the file */
	struct checksum_file format;
	bool has_checksums;
	struct disk_file *file;
	struct executor_repair install;
	atomic_bool installed;
	char keep_dir[QUARANTINE_PATH_MAX]; /* "": there is none */
};

/* Whether the last attempt, and all its calls, have ended. */
bool transfer_is_idle(struct repair_transfer *t);
int transfer_begin(struct repair_transfer *t, const struct repair_context *context,
		   const struct transfer_goal *goal, struct err *e);
/* Returns 1 while it runs, and lowers *deadline_ms if it needs a step without being woken. Then 0,
 * or why it has failed. ERR_NOT_FOUND: no source is intact. ERR_STALE, ERR_BUSY: try again soon. */
int transfer_step(struct repair_transfer *t, uint64_t *deadline_ms, struct err *e);

#endif
