/* The recent schema changes of a store's namespaces, with which the MySQL server brings its
 * catalogs (common/mysql/schema/catalog.h) up to date without reading every table again.
 *
 * For each entry that changes definitions, the leader and the followers alike keep a record with
 * the catalog's rows of the tables that differ. They read these on the writer's connection, because
 * any other connection would first parse the whole schema. Records are in memory only, and
 * independent of the protocol that brought the change.
 *
 * Invariant: every entry above `floor` that is applied and has changed definitions has a record. A
 * record may say that the changes are unknown: the first after the namespace was opened, or one
 * with too many tables. The oldest records are dropped above JOURNAL_BYTES_MAX, and all of them
 * when entries are rolled back or a snapshot is installed; each of these raises `floor`. A caller
 * that needs a missing or unknown record reads the whole catalog.
 *
 * Threads: the store's, except for journal_read(). The store's lock guards the journal. */
#ifndef DROVER_AGENT_STORE_NAMESPACE_JOURNAL_H
#define DROVER_AGENT_STORE_NAMESPACE_JOURNAL_H

#include "common/buf.h"
#include "common/err.h"

#define JOURNAL_BYTES_MAX (2u << 20)

struct namespace;
struct store;

struct journal {
	struct journal_record *oldest, *newest;
	size_t bytes;
	uint64_t floor;
	struct journal_record *prepared; /* for the entry that has no index yet; or NULL */
};

/* Reads what the namespace's newest entry has changed. It fails only if SQLite has rolled back the
 * open transaction. */
int journal_prepare(struct namespace *ns, struct err *e);
/* Adds the record of that entry, before the entry counts as applied. */
void journal_add(struct namespace *ns, uint64_t index);
/* Drops all records, and raises the floor to at least `floor`. The caller holds the lock. */
void journal_clear(struct journal *j, uint64_t floor);

/* Any thread. Appends the changes after entry `since`, up to the applied entry *ret_index, for
 * catalog_update(). false: they are not known, or do not fit. */
bool journal_read(struct store *s, uint64_t ns, uint64_t since, struct buf *ret_changes,
		  uint64_t *ret_index);

#endif
