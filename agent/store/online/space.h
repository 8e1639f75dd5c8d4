/* Decides when a namespace's file is rewritten to return its unused space (compact.h).
 *
 * The store's thread counts deleted rows and free pages, and wakes the worker when either is large
 * against the file. The worker waits until the deletions have paused, and rewrites the file if
 * WASTE_PERCENT of it are unused: free pages, hidden tables, and the gaps in pages. Gaps are found
 * by reading the whole file, which is done only after many deletions, or on request.
 *
 * SQLite's WAL keeps its size when it restarts. SQLite would shorten it within a commit, which
 * holds the writer for a second per gigabyte, so the worker does that in steps.
 *
 * Every node decides for itself, since its file is its own.
 */
#ifndef DROVER_AGENT_STORE_ONLINE_SPACE_H
#define DROVER_AGENT_STORE_ONLINE_SPACE_H

#include "agent/store/online/worker.h"

/* Store's thread: call it before a commit. */
void space_watch(struct namespace *ns);
/* Runs on the worker. `requested`: starts at once, even for a small gain. */
int space_reclaim(struct worker *w, bool requested, struct err *e);

/* Whether the file of the connection's WAL is larger than it should stay. */
bool space_wal_is_long(sqlite3 *db);
/* Runs on the worker. */
int space_shorten_wal(struct worker *w, struct err *e);

#endif
