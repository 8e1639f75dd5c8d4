/* A batch of `drover undo`, as the console (console/data/undo/undo.h) sends it to the leader
 * (agent/store/undo/undo_batch.h).
 *
 * It is the first step of a transaction, with the single statement UNDO_STATEMENT. The parameters
 * are the namespace's id and a blob of changes, each with the fields of struct undo_change. The
 * result has a row for each change that was not made: its number, from 0, and the reason.
 *
 * Columns are numbered as in PRAGMA table_xinfo. A rowid without an alias follows the last one.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_UNDO_H
#define DROVER_COMMON_PROTO_UNDO_H

#include "common/proto/sql.h"

#define UNDO_CHANGES_MAX 32000

/* What the undo does, which is the opposite of what the transaction did. */
enum undo_verb { UNDO_UPDATE, UNDO_INSERT, UNDO_DELETE, UNDO_VERBS };

struct undo_change {
	enum undo_verb verb;
	struct slice table;
	struct slice key;   /* values: the rowid, or else the primary key; empty for an insert */
	struct slice cells; /* to write: undo_cells_put() */
	/* Varints: the columns with ON UPDATE CURRENT_TIMESTAMP, which is not to take effect. */
	struct slice timestamps;
};

void undo_change_put(struct buf *b, const struct undo_change *c);
/* false: malformed. */
bool undo_change_get(struct rd *r, struct undo_change *ret_change);

/* A partial row is an array of these, one for each column. */
struct undo_cell {
	bool known;
	struct value value;
	bool unfit; /* the value cannot be converted for its column as it is now; not encoded */
};

/* Appends the column number and the value of each known cell. */
void undo_cells_put(struct buf *b, const struct undo_cell *cells, uint32_t n);
/* Both decode into `cells`, which then point into `encoded`. undo_cells_add() keeps the cells that
 * are not encoded; undo_cells_get() marks them unknown. false: malformed. */
bool undo_cells_add(struct slice encoded, struct undo_cell *cells, uint32_t n);
bool undo_cells_get(struct slice encoded, struct undo_cell *cells, uint32_t n);

#endif
