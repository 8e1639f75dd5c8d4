/* A database (or a directory of files) that a load test fills, loads and reads back.
 *
 * One `struct source` is one connection. It belongs to one thread at a time; a worker opens one for
 * each of its callers. All functions block, at most for about timeout_ms.
 *
 * Errors tell the caller what to do next:
 *
 *   ERR_CONFLICT, ERR_BUSY       nothing was written; write the same again (deadlock, overload)
 *   ERR_UNKNOWN_OUTCOME          the connection was lost or timed out while writing: close the
 *                                source, open a new one, and write the same with `again`
 *   ERR_UNREACHABLE, ERR_CLOSED  nothing was written; open a new connection
 *   ERR_STALE                    a foreign key rejected the change: a row that it needs is missing,
 *                                or one that is deleted is still needed
 *   all others                   it would fail again: the text says what the server said
 *
 * Client libraries are not linked. open() loads the one it needs when the program runs, and names
 * the Debian package if it is missing (library.h).
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_SOURCE_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_SOURCE_H

#include "console/client/address.h"
#include "console/testing/load/datagen/rows.h"
#include "console/testing/load/drivers/sql_text.h"

#include <jansson.h>

#define SOURCE_ADDRESS_MAX 1024
#define SOURCE_BATCH_MAX 100000 /* rows */

struct source {
	const struct source_kind *kind;
};

/* Rows of one table, from number `first` on. The source makes them itself, with rows_make, while it
 * writes them in its own format. */
struct source_batch {
	struct rows *rows;
	uint64_t first;
	uint32_t n;
	/* Some of these rows may be there from an earlier attempt. They stay, and only those that
	 * are missing are written. Never set for a keyless table, except for files. */
	bool again;
};

struct source_found {
	bool exists;   /* the table, collection, topic or file */
	uint64_t rows; /* 0 also for an empty one */
};

enum source_traits {
	SOURCE_SINGLE_ROWS = 1, /* get and put: the mixed phase is possible */
	SOURCE_FILES = 2,	/* each worker writes files of its own, with one caller */
	/* Takes tables with a composite or binary key or none, with indexes and with foreign keys.
	 * Files have no constraints, but hold rows that satisfy them. */
	SOURCE_ANY_KEY = 4,
};

struct source_kind {
	const char *name;    /* "postgresql", as --source takes it */
	const char *other;   /* another name for it, or NULL */
	const char *text;    /* "PostgreSQL", as people write it */
	const char *address; /* an example of an address, for messages and the manual */
	unsigned traits;

	/* Whether a table can be stored there, and written in batches of this size; before anything
	 * is written. ERR_INVALID, ERR_LIMIT: the text names table, column and the limit. */
	int (*check)(const struct data_table *t, uint32_t batch, struct err *e);

	int (*open)(struct source **ret_source, const struct connect_options *o, struct err *e);
	void (*close)(struct source *s); /* never waits for an answer */
	/* Product and version of the server: "PostgreSQL 15.18". */
	void (*version)(struct source *s, char *ret_text, size_t size);

	/* Looks whether a table is there already. */
	int (*look)(struct source *s, const struct data_table *t, struct source_found *ret_found,
		    struct err *e);
	/* Creates the table if it is missing; also the database, where the server has databases.
	 * The tables of lower rank that it refers to must exist. If it refers to one of higher
	 * rank, call this again when that exists. */
	int (*create)(struct source *s, const struct data_table *t, struct err *e);
	/* Like create, for a table that only this worker will write. Whatever slows down each
	 * insert, such as a primary key, may be postponed until finish, or until a batch is written
	 * with `again`. NULL: create is used for such tables too. */
	int (*create_alone)(struct source *s, const struct data_table *t, struct err *e);
	int (*drop)(struct source *s, const struct data_table *t, struct err *e);

	/* Writes a batch as a whole or not at all, if the source can. Adds the bytes that were sent
	 * to *bytes, also after a failure. */
	int (*write)(struct source *s, const struct source_batch *b, uint64_t *bytes,
		     struct err *e);
	/* After the last batch: everything that was written stays, files end properly, and
	 * sequences continue after the greatest value. */
	int (*finish)(struct source *s, const struct data_table *t, struct err *e);

	/* Reads one row by its key, all columns of it. ERR_NOT_FOUND: it is not there. */
	int (*get)(struct source *s, struct rows *rows, uint64_t row, struct err *e);
	/* Sets the columns of a row that is there to their values in `version`. */
	int (*put)(struct source *s, struct rows *rows, uint64_t row, uint32_t version,
		   struct err *e);

	/* Reads the whole table, in any order, in bounded memory. `each` gets the cells in the
	 * order of the table's columns, valid during the call; a value that is not of its column's
	 * type comes as CELL_TEXT. It returns not 0 to end the scan with that result. */
	int (*scan)(struct source *s, const struct data_table *t,
		    int (*each)(void *ctx, const struct cell *cells), void *ctx, struct err *e);

	/* Runs a statement that may take long. *ret_rows: an array of rows, each an array of
	 * strings with "" for a null; ret_rows is NULL for a statement that writes. ERR_NOT_FOUND
	 * also if the database does not exist. NULL: the source has no SQL. */
	int (*sql)(struct source *s, const char *text, json_t **ret_rows, struct err *e);
	enum sql_dialect dialect;
};

/* All sources in the order of the manual; ends with NULL. */
extern const struct source_kind *const source_kinds[];
/* NULL: there is none of that name. */
const struct source_kind *source_kind_find(const char *name);
/* The variant of k that opens this address: drover has its own for MySQL's protocol. */
const struct source_kind *source_kind_at(const struct source_kind *k, const char *address);
/* k->check, and whether the source can honour the table's keys and indexes. */
int source_check(const struct source_kind *k, const struct data_table *t, uint32_t batch,
		 struct err *e);
/* Whether the mixed phase is possible. ERR_INVALID: the text says what to leave out. */
int source_kind_check_mixed(const struct source_kind *k, struct err *e);

/* Whether an ERR_UNREACHABLE of `open` is about the server's certificate, so that waiting does not
 * help. The client libraries say so only in words. */
bool source_is_untrusted(const struct err *e);

/* `finish` for a source whose `write` returns only when the batch is stored. */
int source_nothing_to_finish(struct source *s, const struct data_table *t, struct err *e);
int source_no_row(const struct data_table *t, uint64_t row, struct err *e); /* ERR_NOT_FOUND */

#endif
