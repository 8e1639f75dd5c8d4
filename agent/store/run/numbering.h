/* Leaves out the numbers of AUTO_INCREMENT that InnoDB leaves out, for MySQL's clients
 * (SQL_COUNT_CHANGED): those of an INSERT that met a key or a foreign key, those of a transaction
 * that was rolled back, and some behind INSERT … SELECT, which takes 1, 2, 4, 8 … at a time.
 *
 * SQLite forgets what such a statement has used, so it is remembered here, and the table's counter
 * in sqlite_sequence is raised to it before the next INSERT. The counter is what all nodes agree on
 * (sequence.h). What is remembered is this node's own: another leader, and this one after a
 * definition, gives the numbers again, which no row has ever had.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_RUN_NUMBERING_H
#define DROVER_AGENT_STORE_RUN_NUMBERING_H

#include "agent/store/run/run.h"
#include "common/err.h"

#include <stddef.h>
#include <stdint.h>

struct numbering_row {
	char *table;
	int64_t used; /* the largest number */
};

void numbering_forget(struct namespace *ns);
/* Around a writing statement, which is not reset yet. `code`: how it ended; it is returned again.
 */
int numbering_before(struct run *run, const struct statement *st, struct err *e);
int numbering_after(struct run *run, const struct statement *st, int code, struct err *e);
/* Before a writing statement: makes a table's next number larger than `used`. */
int numbering_skip(struct run *run, const char *table, int64_t used, struct err *e);

#endif
