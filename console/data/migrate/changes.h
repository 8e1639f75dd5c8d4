/* The committed changes of a source's databases, in order: its binary log, or the change feed.
 *
 * Nothing that concerns these databases is skipped. What cannot be delivered, such as a purged log,
 * a write in statement format or XA, is ERR_REFUSED with the position, the reason and what to do.
 * After any error, the stream can only be closed.
 *
 * Each database is read from its own position. The same position always yields the same changes in
 * the same order, so a count of rows identifies a place within a transaction. Memory does not grow
 * with the size of a transaction.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_CHANGES_H
#define DROVER_CONSOLE_DATA_MIGRATE_CHANGES_H

#include "console/data/migrate/migration.h"
#include "console/data/migrate/relation.h"

enum source_change_kind {
	SOURCE_IDLE, /* nothing came in time; this can happen within a transaction */
	SOURCE_ROW,
	/* A schema change. It is the first of its transaction; rows follow it only for CREATE TABLE
	 * … SELECT, whose `sql` has no query, or in the cluster. */
	SOURCE_SCHEMA,
	SOURCE_ACCOUNTS,    /* CREATE USER, GRANT and the like, without their text */
	SOURCE_SAVEPOINT,   /* `sql` is its name */
	SOURCE_ROLLBACK_TO, /* likewise; without a name, the whole transaction is undone */
	/* Ends each transaction, also one of other databases, and anything else that moves the
	 * position. So it comes for every position that end() or a snapshot can return. */
	SOURCE_COMMIT,
};

/* What a schema change depends on, besides its text. NULL or 0: not known. */
struct source_session {
	const char *sql_mode, *time_zone;
	const char *client_charset, *connection_collation, *server_collation;
	uint64_t time_us;
	bool implicit_timestamp_defaults; /* explicit_defaults_for_timestamp = OFF */
};

/* Valid until the next one is read. */
struct source_change {
	enum source_change_kind kind;
	size_t database;	  /* ROW, SCHEMA: its index in the migration */
	bool checks_foreign_keys; /* ROW, SCHEMA; false if the log has the rows of cascades */

	const char *table;		    /* ROW */
	const struct relation *relation;    /* NULL: the row was not decoded */
	const struct slice *before, *after; /* NULL for an insert, and for a delete */

	struct slice sql; /* MySQL's dialect, in `client_charset` */
	struct source_session session;

	/* COMMIT: a bit for each database that has now reached `position`. */
	uint64_t databases;
	struct source_position position;
	uint64_t time_us; /* of the commit, by the source's clock; 0: not known */
};

/* Logs do not describe their columns fully, so the reader supplies the table as it was at this
 * place, or NULL if it does not need the values. This is called for each row. The relation must
 * stay valid until the next SOURCE_SCHEMA. If the source is the cluster, the number of rows that a
 * transaction yields depends on their being decoded (feed/row_decoder.h), so a reader that counts
 * them must supply a relation for all of them. */
typedef int changes_describe(void *ctx, size_t database, const char *table,
			     const struct relation **ret_relation, struct err *e);

struct changes {
	const struct changes_kind *kind;
};

struct changes_kind {
	/* A readable string that differs for another server, or another history of the cluster. */
	int (*identify)(struct remote *source, char ret_identity[MIGRATION_IDENTITY_SIZE],
			struct err *e);
	/* Positions that include all that the source has acknowledged. */
	int (*end)(const struct migration *m, struct remote *source, struct positions *ret_end,
		   struct err *e);
	/* Begins a transaction on `source` that sees exactly the changes before *ret_at, for as
	 * long as it takes. The source keeps serving. Closing the connection ends it. */
	int (*snapshot)(const struct migration *m, struct remote *source, struct positions *ret_at,
			struct err *e);
	/* Makes the source log whole rows, and keep its log after *from; with `from` NULL, it stops
	 * keeping the log. Does nothing for a server. Cheap enough to be called every few
	 * seconds. */
	int (*retain)(const struct migration *m, struct remote *source,
		      const struct positions *from, struct err *e);

	int (*open)(const struct migration *m, const struct positions *from,
		    changes_describe *describe, void *ctx, struct changes **ret_changes,
		    struct err *e);
	int (*next)(struct changes *c, uint32_t wait_ms, struct source_change *ret_change,
		    struct err *e);
	void (*close)(struct changes *c);
};

extern const struct changes_kind binlog_changes, feed_changes;

static inline const struct changes_kind *changes_of(const struct side *side)
{
	return side->flavor == FLAVOR_DROVER ? &feed_changes : &binlog_changes;
}

/* Whether a database is at an earlier position in `a` than in `b`. */
bool changes_precede(const struct migration *m, const struct positions *a,
		     const struct positions *b);

/* Visits each SOURCE_ROW and SOURCE_SCHEMA from *at to *to, until a visit fails. *at moves along.
 * If `describe` is NULL, rows are not decoded. */
typedef int changes_visit(void *ctx, const struct source_change *c, struct err *e);
int changes_scan(const struct migration *m, struct positions *at, const struct positions *to,
		 changes_describe *describe, changes_visit *visit, void *ctx, struct err *e);

#endif
