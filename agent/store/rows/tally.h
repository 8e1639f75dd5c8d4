/* Counts the rows that a statement changes itself, not by triggers or foreign keys, for clients
 * that want MySQL's affected-row count (SQL_COUNT_CHANGED). Threads: the store's. */
#ifndef DROVER_AGENT_STORE_ROWS_TALLY_H
#define DROVER_AGENT_STORE_ROWS_TALLY_H

#include <sqlite3.h>
#include <stdint.h>

struct tally {
	int64_t inserted, changed, same, deleted;
	int64_t first_id, last_id, changed_id;
	int64_t generated_id; /* the first generated id; 0: none */
};

/* From the preupdate hook. `same`: an UPDATE that leaves the row as it was. */
void tally_row(struct tally *t, sqlite3 *db, int op, int64_t rowid, bool same);

/* Adds the rows of a later statement. */
void tally_append(struct tally *sum, const struct tally *t);

/* `flags`: SQL_COUNT_… of the request. `inserts`: it is an INSERT or REPLACE. */
int64_t tally_changes(const struct tally *t, bool inserts, uint32_t flags);
/* The response's last_rowid. `told`: the value from SQLite, which was 0 beforehand. */
int64_t tally_id(const struct tally *t, int64_t told, uint32_t flags);

#endif
