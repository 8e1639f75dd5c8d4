/* What the MySQL planner knows of a statement, so that no later layer has to find it out from the
 * text. Only nodes may send a descriptor, from feature level 4 on. The statement's lock mode is in
 * its request's flags (sql.h), which also decide where it is routed.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_PROTO_DESCRIPTOR_H
#define DROVER_COMMON_PROTO_DESCRIPTOR_H

#include "common/buf.h"

enum sql_kind {
	SQL_KIND_UNKNOWN,  /* it has no descriptor */
	SQL_KIND_SQLITE,   /* SQL for SQLite, and not one of drover's own statements */
	SQL_KIND_EACH_ROW, /* a script of agent/store/run/each_row.h */
	SQL_KIND_VACUUM,
};

enum sql_trait {
	/* Its names need no rewriting, and no check for hidden ones such as other sessions'
	 * temporary tables. */
	TRAIT_RESOLVED = 1,
	/* These three complete `access`. */
	TRAIT_TIMED = 2,	/* it reads the clock */
	TRAIT_SKIPS_LOCKED = 4, /* SKIP LOCKED */
	TRAIT_UNFILTERED = 8,	/* it uses all rows of its only table */
	/* In a schema change (agent/store/run/define.h). BY_ROW: an INSERT … SELECT makes each new
	 * row from one old row and keeps its rowid. SAME_DEFAULTS: no stored row lacks a column
	 * whose default the new definition changes. */
	TRAIT_BY_ROW = 16,
	TRAIT_SAME_DEFAULTS = 32,
	/* ANALYZE only takes samples (agent/store/run/statistics.h). SAMPLES: of its table. SWEEPS:
	 * of the tables that have changed, as one step of a sweep. */
	TRAIT_SAMPLES = 64,
	TRAIT_SWEEPS = 128,
	/* An INSERT that takes about as long as applying its rows would. Offloading it
	 * (agent/store/transaction/offload.h) would not shorten the wait of other writes. */
	TRAIT_BULK = 256,
	TRAIT_EFFECTS = 512, /* its result has its effects (effects.h); from feature level 5 on */
	/* For EXPLAIN, from level 5 on. The query's rows are replaced by figures about its
	 * execution, or about the tables that they name (agent/store/run/measure.h). */
	TRAIT_MEASURES = 1024,
	TRAIT_ESTIMATES = 2048,
};

struct sql_descriptor {
	enum sql_kind kind;
	uint32_t traits;     /* enum sql_trait */
	uint32_t rows_n;     /* of an INSERT … VALUES; 0: it is none */
	struct slice notes;  /* common/mysql/session_notes.h and zone_notes.h */
	struct slice hints;  /* common/mysql/hint.h */
	struct slice origin; /* common/proto/origin.h */
	/* The statement's tables and rows, in the encoding of wire.h. If it is empty, the store
	 * derives them as for any statement in SQLite's dialect (agent/store/footprint).
	 *
	 *	varint	the number of tables; a write changes the first one
	 *	bytes	the name of each
	 *	bytes	the finder: a query with the statement's parameters, whose last columns are
	 *		the rowids of the rows that it uses; empty for an INSERT
	 *	then, for some of the conditions `column = ?` that all those rows satisfy:
	 *	bytes	the column's name
	 *	varint	the parameter's number, from 1
	 * An ALTER TABLE has instead its table's name, and common/mysql/table_change.h. */
	struct slice access;
};

#endif
