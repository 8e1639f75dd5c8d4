/* Skips the AUTO_INCREMENT values that InnoDB skips, for MySQL's clients (SQL_COUNT_CHANGED): those
 * of an INSERT that violated a key or a foreign key, those of a rolled-back transaction, and some
 * after INSERT … SELECT, which reserves 1, 2, 4, 8 … at a time.
 *
 * SQLite forgets the values such a statement has used, so they are remembered here, and the table's
 * counter in sqlite_sequence is raised before the next INSERT. The counter is replicated
 * (sequence.h); the remembered values are local. Another leader, or this one after a schema change,
 * assigns them again, unless a transaction's row has had them (transaction/ranges.h).
 *
 * Threads: the store's. */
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
void numbering_done(struct numbering *n); /* it is empty afterwards */
/* Copies the values that exceed those in `known`, which may be NULL. A write that runs on a private
 * copy of the state takes the values along, and brings its own back. Any thread. */
void numbering_add(struct numbering *to, const struct numbering *from,
		   const struct numbering *known);
/* Call these around a write statement, before it is reset. `code` is the statement's status, and is
 * passed through. */
int numbering_before(struct run *run, const struct statement *st, struct err *e);
int numbering_after(struct run *run, const struct statement *st, int code, struct err *e);
/* Before a writing statement: makes a table's next number larger than `used`. */
int numbering_skip(struct run *run, const char *table, int64_t used, struct err *e);
/* Whether numbering_before() has already made the table's next number larger than `used`. */
bool numbering_has_skipped(const struct run *run, const struct statement *st, const char *table,
			   int64_t used);
/* Sets a table's counter. `least`: never lowers it. */
int numbering_move(struct connection *c, const char *table, int64_t to, bool least, struct err *e);

#endif
