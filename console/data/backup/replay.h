/* Selects the lines of the change feed that bring a copy of a backup to a point in time, and passes
 * them to an agent, which applies them as a follower does (local_agent.h).
 *
 * Changes are delivered at least once: a feed that was resumed may repeat earlier ones. Changes
 * that were already applied are recognised by (seq, n) and skipped. Each transaction is applied
 * completely or not at all; one whose end is missing is rolled back. Lines of other namespaces or
 * groups are ignored, and so are lines up to the backup's own seq.
 *
 * No change may be missing. The feed says where it begins (op "start"); if that is after the last
 * seq covered so far, there is a gap: ERR_REFUSED. If a change refers to a row that does not exist,
 * the backup and the changes do not belong together: ERR_CORRUPT, from a later replay_line() or
 * from replay_finish().
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_REPLAY_H
#define DROVER_CONSOLE_DATA_BACKUP_REPLAY_H

#include "console/data/backup/horizon.h"
#include "console/data/backup/local_agent.h"
#include "console/data/backup/stamp.h"
#include "console/data/feed/feed_line.h"

struct replay;

/* agent: has the copy open for writing. until: if it is all zero, everything is applied. */
int replay_new(struct replay **ret_replay, struct local_agent *agent, const struct stamp *backup,
	       const struct until *until, struct err *e);
void replay_free(struct replay *r);
/* From now on, the losses (common/proto/loss.h) of the transactions exactly at `until` are added to
 * the JSON object `losses`. */
void replay_note_losses(struct replay *r, json_t *losses);

/* *ret_past: this line reached the end, so no more lines are needed. */
int replay_line(struct replay *r, const struct feed_line *line, bool *ret_past, struct err *e);

/* Call it after the last line. ERR_REFUSED: the lines end before until.seq, or lack the transaction
 * until.tx. */
int replay_finish(struct replay *r, struct err *e);

struct replay_state {
	uint64_t covered;    /* no change is missing up to this seq */
	uint64_t reached_us; /* nor up to this time */
	bool started;	     /* some line was of a feed that includes the namespace */
	uint64_t transactions, changes;
	bool changes_tables;   /* one of them has created, dropped, renamed or altered a table */
	uint64_t seq, time_us; /* of the last transaction applied; 0: none */
	/* Transactions applied despite a time later than until.time_us (horizon.h); 0: none. */
	uint64_t doubt_first, doubt_last;
	/* The first schema change from which an older feed may have lost bytes that are not UTF-8.
	 */
	uint64_t inexact_seq;
};
void replay_state(const struct replay *r, struct replay_state *ret_state);

#endif
