/* Remembers each client's last write and its answer, so that a retried request is executed only
 * once.
 *
 * There is one entry per client, in log order. Above `max` entries, the client whose last write is
 * oldest is forgotten. All nodes forget the same clients, provided that they use the same `max`.
 * Changes are kept in memory and written to the namespace's table drover_sessions at its next
 * flush, in the same SQLite transaction as the rows.
 *
 * So an unknown client may have written. dedup_forgotten_until() bounds the index of that write.
 *
 * A fence (agent/store/fence.h) must outlast a node that is frozen for long. So it is retired
 * instead of forgotten, and stays until `max` later ones have been retired.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_ROWS_DEDUP_H
#define DROVER_AGENT_STORE_ROWS_DEDUP_H

#include "agent/store/sqlite/connection.h"

#define DEDUP_UNPROPOSED UINT64_MAX /* index of a write that is in no log entry yet */

struct dedup_entry {
	uint64_t client, sequence;
	uint64_t index;	  /* of the entry that holds the write */
	uint32_t ordinal; /* position of the write in that entry */
	uint32_t answer_n, answer_cap;
	uint8_t *answer; /* as in record.h's END */
	bool dirty, retired;
	struct dedup_entry *chain, *newer, *older;
};

struct dedup {
	struct dedup_entry **slots;
	uint32_t slots_n, used, max;
	struct dedup_entry *newest, *oldest;
	struct dedup_entry *last; /* of the list, in which the retired ones follow `oldest` */
	uint32_t retired_n;	  /* these do not count in `used` */
	uint64_t *gone;		  /* clients whose rows the next flush deletes */
	size_t gone_n;
	bool loaded;
	/* The newest index of a forgotten write: by a hash of its client (NULL: none so far), and
	 * of the writes whose clients are not known. */
	uint64_t *forgotten, forgotten_floor;
	atomic_uint_fast64_t *added; /* NULL, or counts the clients that dedup_put() adds */
};

void dedup_init(struct dedup *s, uint32_t max);
void dedup_done(struct dedup *s);
/* Clears the memory; the next use reads the file again. */
void dedup_forget(struct dedup *s);

int dedup_load(struct dedup *s, struct connection *c, struct err *e);
/* NULL if the client is not known. Call dedup_load() first. */
struct dedup_entry *dedup_find(struct dedup *s, uint64_t client);
/* For a client that is not known: it has no write after this log index. 0: it has none at all. The
 * result may be too high, and differs between nodes, so only a leader may act on it. */
uint64_t dedup_forgotten_until(const struct dedup *s, uint64_t client);
/* Remembers a client's newest write. */
int dedup_put(struct dedup *s, uint64_t client, uint64_t sequence, uint64_t index, uint32_t ordinal,
	      struct slice answer, struct err *e);
/* Sets the index of entries that were put as DEDUP_UNPROPOSED. */
void dedup_proposed(struct dedup *s, uint64_t index);
/* Registers the SQL function drover_remembers_from(). It returns 0 while no client was ever
 * forgotten, else the log index after which every client's last write is still remembered. */
int dedup_tell(struct dedup *s, struct connection *c, struct err *e);
/* Writes the changes to drover_sessions. `put` and `remove` are these statements, prepared. */
#define DEDUP_REMEMBER "REPLACE INTO drover_sessions VALUES(?1,?2,?3,?4,?5)"
#define DEDUP_FORGET "DELETE FROM drover_sessions WHERE client=?1"
int dedup_flush(struct dedup *s, struct connection *c, sqlite3_stmt *put, sqlite3_stmt *remove,
		struct err *e);

#endif
