/* Which tables and rows a prepared statement reads. SQLite has no hook for reads.
 *
 * A finder is a query with the FROM and WHERE of a SELECT, UPDATE or DELETE, which returns the keys
 * of its rows. For most planned statements, the descriptor has the tables and the finder. For all
 * others, the tables come from the bytecode, and each part of the text is rewritten into a finder.
 * Where that is not possible (views, conditions with side effects, deeply correlated subqueries),
 * the tables count as read in full. What triggers and cascades add always comes from the bytecode.
 *
 * A trigger's locking clauses are marks in its text (common/mysql/marks.h).
 *
 * A footprint is computed when it is first needed, and freed with its statement.
 *
 * Threads: the store's.
 */
#ifndef DROVER_AGENT_STORE_FOOTPRINT_FOOTPRINT_H
#define DROVER_AGENT_STORE_FOOTPRINT_FOOTPRINT_H

#include "agent/store/schema/schema.h"
#include "agent/store/sqlite/connection.h"

#define FINDER_TABLES_MAX 16
#define FINDER_EQUALITIES_MAX 4

/* Tables by table_hash(). */
struct table_list {
	uint64_t *tables;
	uint32_t n;
	uint64_t bits; /* table_bit() of each */
};

/* The last columns of a finder's result: how many identify a row of each table. */
struct finder_keys {
	uint64_t tables[FINDER_TABLES_MAX];
	uint16_t columns[FINDER_TABLES_MAX];
	uint32_t n;
};

enum finder_role {
	FINDER_TARGET,	  /* the rows that an UPDATE or DELETE changes */
	FINDER_SOURCE,	  /* rows whose values are returned or written */
	FINDER_CONDITION, /* a subquery in the WHERE of another finder */
};

struct finder {
	sqlite3_stmt *stmt; /* has the statement's parameters; NULL: its tables are read in full */
	struct finder_keys keys;
	enum finder_role role;
	bool point;		    /* it looks up one row of each table by a unique key */
	bool by_rowid;		    /* … and uses no index */
	bool has_unlocked_subquery; /* one in its WHERE has no finder, so only a guard covers it */
	bool unfiltered;	    /* it returns all rows of its only table */
	/* Some of the conditions `column = ?param` that each row of its only table must satisfy. */
	struct {
		int column, param;
	} equalities[FINDER_EQUALITIES_MAX];
	uint32_t equalities_n;
};

struct footprint {
	bool query;
	bool simple_insert; /* INSERT … VALUES without triggers: it succeeds in full or fails */
	bool ignores;	    /* it may skip rows because of keys */
	uint32_t given_n;   /* if it `ignores`: the number of rows in VALUES; 0: not known */
	/* Why it `ignores`: it has OR IGNORE; a constraint has ON CONFLICT IGNORE. */
	bool or_ignore, table_ignores;
	bool upserts;
	/* If it `ignores`: the rewritten statement that runs instead, and reports the rows that
	 * were in the way (duplicates.h); or NULL. */
	sqlite3_stmt *reporting;
	/* An upsert into a table with several unique keys. It updates a row that matches one of
	 * these keys only if no row matches an earlier key. */
	bool chooses;
	bool skips_locked;
	bool timed;  /* it reads the clock */
	bool opaque; /* the finders are incomplete: all its tables are read in full */
	struct finder *finders;
	uint32_t finders_n;
	/* From the bytecode. A plain insert has these only after footprint_tables(). */
	bool explained;
	bool scans; /* it loops over a table, or has triggers or cascades */
	struct table_list tables, trigger_tables;
	struct table_list trigger_locks, trigger_shares; /* read under a locking clause */
	struct table_list trigger_ignores; /* rows may be skipped, and it is not reported which */
	bool trigger_skips_row;		   /* RAISE(IGNORE) */
};

/* Sets st->footprint, for a query or a write. */
int footprint_of(struct schema *s, struct statement *st, const struct sql_descriptor *d,
		 struct err *e);
/* Adds the fields that come from the bytecode to st->footprint, if they are missing. */
int footprint_tables(struct schema *s, struct statement *st, struct err *e);
/* Whether it only looks up rows by unique keys, and returns or changes them. */
bool footprint_is_point(const struct footprint *f);

/* Whether an INSERT that has written this many rows may have left out others. */
bool footprint_may_have_skipped(const struct footprint *f, uint32_t described_n, int64_t written_n);
bool footprint_lists(const struct table_list *list, uint64_t table);
bool footprint_list_add(struct table_list *list, uint64_t table); /* false: no memory */

/* Runs a finder with its statement's parameters, under the limits of a client's statement. found()
 * gets each row's lock name (a hash; schema/relations.h), and returns false to stop. */
typedef bool footprint_found(void *ctx, uint64_t table, uint64_t row);
int footprint_find(struct connection *c, sqlite3_stmt *finder, const struct finder_keys *keys,
		   struct rd params, footprint_found *found, void *ctx, struct err *e);

/* Calls visit() with the footprint and parameters of each statement of a request, until it returns
 * other than 0. ERR_REFUSED: one is not a query. */
typedef int footprint_visit(void *ctx, const struct footprint *f, struct rd params, struct err *e);
int footprint_each(struct schema *s, const struct sql_request *q, footprint_visit *visit, void *ctx,
		   struct err *e);

#endif
