/* Sends the content of a SQLite file's tables to a cluster.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_FILL_H
#define DROVER_CONSOLE_DATA_BACKUP_FILL_H

#include "console/data/backup/content.h"
#include "console/data/backup/sender.h"

/* Reports from time to time how many rows of this table have been sent. */
typedef void fill_progress(void *ctx, const struct layout_table *t, uint64_t rows);

struct fill {
	sqlite3 *db;
	const struct layout *layout;
	struct sender *sender;
	fill_progress *on_progress;
	void *ctx;
	struct content *contents; /* one for each table of the layout, summed during sending */
};

/* Sends all rows, and the options of full-text tables. The sender must switch foreign keys off. */
int fill_tables(struct fill *f, struct err *e);
/* Only reads the file. ERR_LIMIT: a row is too large for a request. */
int fill_check(sqlite3 *db, const struct layout *l, struct err *e);

#endif
