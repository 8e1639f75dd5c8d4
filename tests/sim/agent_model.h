/* A model of the isolation levels, which checks the results of agent_isolated.c after a run.
 *
 * It takes only the order of commits from the cluster's log, and computes each version of the
 * tables itself. A transaction's own writes are laid over whichever version it reads.
 *
 *   - The log has every acknowledged transaction that wrote, once, and none that was refused.
 *   - A snapshot has all commits from before it was requested, and plain reads return exactly it.
 *   - Every other result, including a duplicate key error, comes from a version that was committed
 *     when it reached the client. So none depends on a commit that could still be lost.
 *   - Until its COMMIT, nobody changes the rows that a transaction wrote or locked. From REPEATABLE
 *     READ on, nobody adds rows to the ranges of its locking reads and NOT EXISTS either.
 *   - It overwrites no row that it read in its snapshot and that has changed since.
 *   - At SERIALIZABLE, all its statements would have the same results at its place in the log.
 */
#ifndef DROVER_TESTS_SIM_AGENT_MODEL_H
#define DROVER_TESTS_SIM_AGENT_MODEL_H

#include "common/proto/isolation.h"
#include "tests/sim/agent_world.h"

#define MODEL_TABLES 2
#define MODEL_TABLE_KEYS 4
#define MODEL_KEYS (MODEL_TABLES * MODEL_TABLE_KEYS)
#define MODEL_OPS_MAX 8

struct model_rows {
	int64_t v[MODEL_KEYS]; /* 0: there is no such row */
};

enum model_op_kind {
	OP_READ,
	OP_FOR_SHARE,
	OP_FOR_UPDATE,
	OP_UNDO,   /* rolls back to the first savepoint */
	OP_UPDATE, /* adds the value */
	OP_DELETE,
	OP_INSERT,	    /* the first key; a duplicate has no result */
	OP_INSERT_IF_EMPTY, /* the first key, if the range has no rows */
};

/* Log indexes between which the state that was read must lie. */
struct model_window {
	uint64_t from, to;
};

struct model_op {
	enum model_op_kind kind;
	unsigned first, last; /* keys of one table */
	int64_t value;
	struct model_rows result; /* the rows that it read, wrote or deleted */
	struct model_window window;
};

struct model_transaction {
	struct model_transaction *next;
	uint64_t client, number, sequence;
	enum isolation level;
	bool autocommit; /* one write, whose result is not checked */
	int status;	 /* 0: committed; ERR_UNKNOWN_OUTCOME: perhaps */
	uint64_t ended;	 /* the commit index when the status arrived */
	uint64_t snapshot;
	struct model_window snapshot_window;
	struct model_op ops[MODEL_OPS_MAX];
	unsigned ops_n;
	size_t version; /* for the model: the one that it made; 0: none */
};

void model_judge(struct world *w, uint32_t group, struct model_transaction *list);

#endif
