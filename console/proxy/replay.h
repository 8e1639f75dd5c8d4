/* What the proxy keeps of a session's open transaction, in order to run it again if its node or the
 * leader fails. The node's part is in agent/mysql/session/replayable.h.
 *
 * The session's state is a set of opaque items (state.h). The checkpoint is that state after the
 * last command that left nothing to lose. From then on the log has each command's packets, the
 * values that were generated for it, and a digest of its response. A replay rewinds the session to
 * the checkpoint, and sends the commands one at a time.
 *
 * Invariants:
 *   - While the log has commands, the session's items are the checkpoint, and `changes` leads from
 *     there to the present. Otherwise the items are the present.
 *   - A replay begins only after a node has fenced the first run and reported it as lost.
 *   - It succeeds only if every response is the same. The client has then seen exactly what the
 *     second run has done, which is an ordinary transaction at its isolation level.
 *
 * Bounds: a transaction that exceeds REPLAY_LOG_BYTES_MAX or REPLAY_RESULT_BYTES_MAX, or that would
 * take all logs beyond REPLAY_TOTAL_BYTES_MAX, is not replayed. Nor is one that has been lost
 * REPLAY_TRIES_MAX times during its replay, since it may be the cause.
 *
 * Threads: the event loop.
 */
#ifndef DROVER_CONSOLE_PROXY_REPLAY_H
#define DROVER_CONSOLE_PROXY_REPLAY_H

#include "console/proxy/counters.h"
#include "console/proxy/state.h"

#include <xxhash.h>

#define REPLAY_LOG_BYTES_MAX (4u << 20)
#define REPLAY_RESULT_BYTES_MAX (64u << 20)
#define REPLAY_TOTAL_BYTES_MAX (256u << 20)
#define REPLAY_TRIES_MAX 4

/* What all sessions share. */
struct replays {
	bool on;
	/* Seeds the response digests, so that nobody can craft rows that collide. */
	uint64_t seed;
	size_t log_bytes;
	unsigned awaited_n; /* replays that are running, or are to begin */
	struct proxy_counters *counters;
};

enum replay_phase {
	REPLAY_OFF,
	REPLAY_REWINDING,
	REPLAY_RUNNING,
	REPLAY_ENDING,
};

struct proxy_replay {
	struct replays *all;
	struct state_items *items; /* the session's */
	struct buf log, changes;
	size_t counted_bytes; /* this session's share of all->log_bytes */
	uint64_t result_bytes;
	/* Running hash of a response that is not buffered as a whole; else NULL. */
	XXH3_state_t *parts;

	enum replay_failure obstacle; /* why the transaction cannot be replayed */
	bool failed;		      /* the transaction is lost, and that was counted */
	bool awaited;		      /* counted in all->awaited_n */
	enum replay_phase phase;
	unsigned tries;
	size_t next; /* offset in `log` of the next command */
	/* Expected digest of the response to the command being replayed. */
	XXH128_hash_t wanted;
};

void replay_init(struct proxy_replay *r, struct replays *all, struct state_items *items);
void replay_done(struct proxy_replay *r);

/* These two return false if memory is lacking, and the items are of no use any more. */
bool replay_update_items(struct proxy_replay *r, struct slice changes);
/* Appends the present items. */
bool replay_put_items(const struct proxy_replay *r, struct buf *b);

/* Call it for the beginning of a response that is passed on, or discarded, before its end. */
void replay_note_part(struct proxy_replay *r, struct slice part);
/* Takes a command's RELAY_DONE, before its items are applied. `packets`: the journal; `response`:
 * the rest of the response, which was not passed to replay_note_part(). */
void replay_note_command(struct proxy_replay *r, const struct relay_message *done,
			 struct slice packets, struct slice response);
/* Empties the log. The first obstacle of a transaction counts. */
void replay_prevent(struct proxy_replay *r, enum replay_failure obstacle);

/* Whether the session's lost transaction can be replayed; it may have nothing in the log yet. */
static inline bool replay_is_possible(const struct proxy_replay *r)
{
	return r->all->on && !r->obstacle;
}

/* Takes the RELAY_DONE of a node that has taken over, after its items. Appends RELAY_REWIND to
 * `out` if a replay begins. */
void replay_resumed(struct proxy_replay *r, const struct relay_message *done, struct buf *out);
/* Takes each RELAY_DONE of a replay, and appends the next messages. false: the session must be
 * resumed on another connection, to replay again or to report the loss. */
bool replay_continue(struct proxy_replay *r, const struct relay_message *done,
		     struct slice response, struct buf *out);
/* The session has left its node. */
void replay_interrupt(struct proxy_replay *r);

#endif
