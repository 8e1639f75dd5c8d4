/* A query plan as a tree of query blocks, which explain_steps.c parses, explain_access.c completes,
 * and explain.c, explain_json.c and explain_tree.c print. */
#ifndef DROVER_AGENT_MYSQL_SESSION_EXPLAIN_STATE_H
#define DROVER_AGENT_MYSQL_SESSION_EXPLAIN_STATE_H

#include "agent/mysql/session/explain.h"

#define EXPLAIN_UNKNOWN (-1)
#define EXPLAIN_PARTS_MAX 16 /* of a key, as in MySQL; further ones are not shown */

/* How SQLite reads a table. */
struct explain_read {
	struct explain_read *next; /* of the same OR */
	struct slice alias;
	enum {
		EXPLAIN_BY_NOTHING,
		EXPLAIN_BY_ROWID,
		EXPLAIN_BY_INDEX,
		EXPLAIN_BY_PRIMARY, /* of a table WITHOUT ROWID */
		EXPLAIN_BY_AUTOMATIC,
		EXPLAIN_BY_VIRTUAL,
	} by;
	struct slice index;
	struct slice columns[EXPLAIN_PARTS_MAX]; /* SQLite's names of the first `equal_n` */
	uint32_t equal_n, range_n; /* columns that have one value, and after them a range */
	bool scans, covering;
	bool left, exists; /* it is the operand of a LEFT JOIN; of an EXISTS */
	bool answers_in;   /* the whole subquery of an IN; `alias` is the table's name or empty */
};

enum explain_type {
	EXPLAIN_TYPE_UNKNOWN,
	EXPLAIN_CONST,
	EXPLAIN_EQ_REF,
	EXPLAIN_REF,
	EXPLAIN_FULLTEXT,
	EXPLAIN_INDEX_MERGE,
	EXPLAIN_UNIQUE_SUBQUERY,
	EXPLAIN_INDEX_SUBQUERY,
	EXPLAIN_RANGE,
	EXPLAIN_INDEX,
	EXPLAIN_ALL,
};

struct explain_names {
	struct slice *of;
	uint32_t n;
};

/* A row of MySQL's EXPLAIN. */
struct explain_access {
	struct explain_access *next; /* the inner loop */
	struct explain_read *search;
	struct explain_block *derived; /* the query that it reads, or NULL */
	struct slice table;
	enum explain_type type;
	struct explain_names possible_keys;
	/* These two have several entries for index_merge. `key_lengths` is empty if one is not
	 * known, and `refs` likewise. */
	struct explain_names keys, key_lengths;
	struct explain_names parts, refs;
	int64_t rows; /* for each row of the outer loops; or EXPLAIN_UNKNOWN */
	bool filters; /* it certainly has a condition that the key does not serve */
};

enum explain_role {
	EXPLAIN_OUTERMOST,
	EXPLAIN_SUBQUERY,
	EXPLAIN_DERIVED,
	EXPLAIN_FIRST_BRANCH, /* of a compound query: it has the id of its parent */
	EXPLAIN_BRANCH,
};

struct explain_block {
	struct explain_block *parent, *first, *next;
	struct explain_access *accesses; /* the outermost loop first */
	enum explain_role role;
	const char *operation; /* of a branch: UNION, INTERSECT or EXCEPT */
	struct slice alias;    /* of a derived table, in SQLite */
	unsigned id;
	bool dependent, recursive;
	bool materialized; /* a derived table is stored, not read as it is computed */
	bool is_read;	   /* it is the `derived` of an access */
	/* What needs a temporary table or a sort. */
	bool sorts, groups, distinct, combines;
};

struct explain_plan {
	const struct explanation *x;
	struct ast_memory memory;
	bool failed; /* no memory */
	struct explain_block root;
	struct sql_result estimates, measured;
};

/* Zeroed; NULL sets p->failed. */
void *explain_allocate(struct explain_plan *p, size_t size_bytes);
/* Builds the blocks from SQLite's rows, with only `search` and `derived` in their accesses. */
void explain_parse(struct explain_plan *p, struct sql_result steps);
/* Fills in the accesses of the block and of those within it. */
void explain_complete(struct explain_plan *p, struct explain_block *b);

const char *explain_type_name(enum explain_type type); /* NULL: not known */
void explain_put_names(struct buf *to, struct explain_names names, const char *separator);
void explain_put_json(const struct explain_plan *p, struct buf *to);
void explain_put_tree(const struct explain_plan *p, struct buf *to);

/* A query of WITH is called "with name" (agent/planner/query/queries.c). */
static inline struct slice explain_cte_name(struct slice alias)
{
	slice_take(&alias, "with ");
	return alias;
}

static inline bool explain_is_branch(const struct explain_block *b)
{
	return b->role == EXPLAIN_FIRST_BRANCH || b->role == EXPLAIN_BRANCH;
}

static inline bool explain_is_compound(const struct explain_block *b)
{
	for (b = b->first; b && !explain_is_branch(b); b = b->next)
		;
	return b != NULL;
}

#endif
