/* Computes a digest of a namespace's content. It is equal on all nodes that have applied the same
 * entries.
 *
 * The digest is XXH3-128 over the schema, user_version and application_id, the clients' sessions,
 * and the name and digest of every ordinary table, including shadow tables of virtual tables and
 * SQLite's sequence and statistics tables. A table's digest is XXH3-128 over its rows in key order
 * and nothing else, so that a table can be compared with the same table in a namespace that holds
 * only some of the tables. The digest omits what each node decides for itself (page layout, the
 * applied index, suspended indexes) and generated columns. STORED ones get a digest of their own,
 * since they may differ between versions of SQLite without damage (derived/derived.h).
 *
 * It works in time slices on a connection that is inside a read transaction. Threads: the
 * connection's.
 */
#ifndef DROVER_AGENT_STORE_ROWS_DIGEST_H
#define DROVER_AGENT_STORE_ROWS_DIGEST_H

#include "agent/store/sqlite/connection.h"

struct digest;

int digest_new(struct digest **ret_digest, struct connection *c, struct err *e);
void digest_free(struct digest *d);
/* Returns 1 if there is more to do, 0 when done, with ret_hex (33 bytes) set, or an error. */
int digest_step(struct digest *d, uint32_t slice_ms, char *ret_hex, struct err *e);

struct digest_table {
	char *name; /* borrowed */
	char hex[33];
	char generated[33]; /* of its STORED generated columns; "": it has none */
};
/* The tables' digests, sorted by name, once the digest is done. SQLite's own tables are omitted,
 * since they describe several tables. Borrowed until digest_free. */
const struct digest_table *digest_tables(const struct digest *d, size_t *ret_n);

/* A digest of the schema and of the settings in the file's header only, in 33 bytes. */
int digest_definitions(struct connection *c, char *ret_hex, struct err *e);

#endif
