/* Turns the events of a binary log into the changes of changes.h. It does no I/O of its own.
 *
 * The events may begin at any transaction before the databases' positions. XA transactions that
 * change one of the databases are refused. Their rows are logged when they are prepared, so an XA
 * COMMIT is harmless only if that part has been seen.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_BINLOG_DECODER_H
#define DROVER_CONSOLE_DATA_MIGRATE_BINLOG_DECODER_H

#include "console/data/migrate/binlog/charset.h"
#include "console/data/migrate/changes.h"

/* What the decoder must know of the server. */
struct binlog_source {
	bool folds_case; /* lower_case_table_names */
	struct binlog_charsets charsets;
	void *ctx;
	/* The name of a collation, or of its character set. NULL: not known. */
	const char *(*collation)(void *ctx, unsigned id, bool charset);
	/* Fails if a write in another database could reach this one through a stored object. */
	int (*check_isolated)(void *ctx, size_t database, struct err *e);
};

enum binlog_step {
	BINLOG_NEEDS_EVENT,
	BINLOG_HAS_CHANGE,
	/* An XA transaction commits that was prepared before the first event. A decoder that begins
	 * earlier may get past it; this one cannot. */
	BINLOG_NEEDS_HISTORY,
};

struct binlog_decoder;

/* Borrows `m` and `source`. NULL: no memory. */
struct binlog_decoder *binlog_decoder_new(const struct migration *m, const struct positions *from,
					  struct binlog_source *source, changes_describe *describe,
					  void *ctx);
void binlog_decoder_free(struct binlog_decoder *d);

/* The event must stay valid until the next BINLOG_NEEDS_EVENT. */
void binlog_decoder_feed(struct binlog_decoder *d, struct slice event);
/* The next events are those of a new connection. */
void binlog_decoder_reconnect(struct binlog_decoder *d);
/* Returns an enum binlog_step, or an error. */
int binlog_decoder_next(struct binlog_decoder *d, struct source_change *ret_change, struct err *e);
/* Where the last event begins. */
struct source_position binlog_decoder_position(const struct binlog_decoder *d);

#endif
