/* The page cache of all of the agent's SQLite connections, in place of SQLite's own.
 *
 * A write to a random row of a large table spends most of its time waiting for memory: for the
 * translation of addresses, and for one line of the page after the other while SQLite searches it.
 * So a large cache keeps its pages in blocks that the system may back with huge pages, and a page
 * that was not used lately is fetched into the processor's cache at once. A reader's cache, which
 * SQLite empties after each commit of the writer, keeps its memory for the next pages.
 *
 * The rules are those of SQLite's own: the page that was unpinned longest ago is evicted, and a
 * cache is above its size only while more pages than that are pinned. A cache of a file takes
 * memory as it needs it, and gives it back when its connection is closed.
 *
 * Interface: https://www.sqlite.org/c3ref/pcache_methods2.html
 *
 * Threads: a cache is its connection's; caches share nothing. */
#ifndef DROVER_AGENT_STORE_SQLITE_PAGES_H
#define DROVER_AGENT_STORE_SQLITE_PAGES_H

#include <sqlite3.h>
#include <stddef.h>

/* For SQLITE_CONFIG_PCACHE2. */
const sqlite3_pcache_methods2 *pages_methods(void);
/* Until it is called with 0, a cache that this thread resizes gets this size instead of SQLite's.
 */
void pages_override_size(unsigned size_kib);
/* The pages that the connection's caches cannot evict. Between statements, these are the changed
 * pages that SQLite has not written yet. */
size_t pages_pinned(sqlite3 *db);

#endif
