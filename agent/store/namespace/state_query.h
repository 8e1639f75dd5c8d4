/* The part of the store's interface (store.h) that reports its state. */
#ifndef DROVER_AGENT_STORE_NAMESPACE_STATE_QUERY_H
#define DROVER_AGENT_STORE_NAMESPACE_STATE_QUERY_H

#include "agent/store/base/options.h"

/* store_replay_from() - 1: all entries up to here are synced to disk. Any thread. */
uint64_t store_durable(struct store *s);
/* Highest index known to be applied, flushed or not, not speculative. A rewind lowers it. Any
 * thread. */
uint64_t store_applied(struct store *s);
size_t store_speculative(struct store *s); /* batches waiting */
/* Whether readers see all changes of `ns` up to entry `index`. Any thread; never blocks long. */
bool store_readable(struct store *s, uint64_t ns, uint64_t index);
/* Any thread: the newest applied entry that may have changed the definitions of `ns`; readers do
 * not see any newer ones. 0: none since the start. */
uint64_t store_defined(struct store *s, uint64_t ns);
/* Any thread. false: the store has seen no per-user table in `ns`. */
bool store_may_have_per_user(struct store *s, uint64_t ns);
/* Any thread. Counts the writes by clients that their namespace had no record of (dedup.h). */
uint64_t store_clients_added(struct store *s);
/* Writes at most `max` ids of namespaces that have files; returns how many there are. */
size_t store_namespaces(struct store *s, uint64_t *ret_ids, size_t max);
/* The store's current directory: the one given to store_open, or to the last store_replace
 * (snapshot.h). Any thread; call it before each use. ERR_LIMIT: the path does not fit. */
int store_dir(struct store *s, char *ret_dir, size_t size, struct err *e);

struct store_stats {
	uint64_t requests, rows_captured, rows_applied, rows_resumed;
	uint64_t flushes, rewinds, duplicates, failed;
	uint64_t sqlite_wal_bytes, data_bytes;
	uint64_t owed_bytes; /* by which checkpoints will enlarge the files, at most */
};

void store_stats(struct store *s, struct store_stats *ret_stats);

/* Any thread. Finds the first namespace for which derived_report() has given a name. */
bool store_find_suspended(struct store *s, uint64_t *ret_namespace, char *ret_name);

#endif
