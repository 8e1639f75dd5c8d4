/* The rows that an undo is to change, and what has become of each.
 *
 * A transaction may be larger than memory, so they are in a temporary SQLite database, whose file
 * has no name. A row that the transaction has changed several times is there once.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_UNDO_PLAN_H
#define DROVER_CONSOLE_DATA_UNDO_PLAN_H

#include "console/data/undo/tables.h"

enum undo_state {
	UNDO_PENDING,
	UNDO_BLOCKED,	 /* by a constraint; it is tried again */
	UNDO_CONFLICT,	 /* with a later write */
	UNDO_DONE,	 /* by this run */
	UNDO_NOT_NEEDED, /* another run has done it, or an inserted row was deleted anyway */
	UNDO_STATES
};

struct undo_row {
	int64_t id; /* in the order of the log; 0: not stored yet */
	struct undo_table *table;
	enum undo_verb verb;
	enum undo_state state;
	struct slice key;   /* its identity as of the last entry read; empty: it is not followed */
	struct slice old;   /* the row before the transaction; at first perhaps only its identity */
	struct slice new;   /* the cells that the transaction has written */
	struct slice later; /* the cells that later transactions have written */
	/* Hashes (uint64_t) of the later writes that conflict with undoing this row. One is removed
	 * if that write is undone itself (undo_later.c). */
	struct slice obstacles;
	struct slice reason; /* why it is blocked or in conflict */
};

/* A claim is an index entry that maps a hash to a row of the plan. The kind says what is hashed. */
enum undo_claim {
	UNDO_CLAIM_KEY,	    /* the primary key that the undo will give the row back */
	UNDO_CLAIM_PARENT,  /* a foreign key value that the undo will restore */
	UNDO_CLAIM_CONTENT, /* the content of a row that the undo will insert */
	UNDO_CLAIM_HELD,    /* a referenced key of a row that was inserted or deleted */
	UNDO_CLAIM_MOVED,   /* a referenced key's value before or after an update */
	/* From later transactions: */
	UNDO_CLAIM_DELETED, /* the transaction that deleted the row, and the row's content then */
	UNDO_CLAIM_RIVAL,   /* the identity of another row that has taken a key which it needs */
	UNDO_CLAIM_FREED,   /* the undo that removed such a rival row, and the table */
	UNDO_CLAIM_SETTLED, /* the transaction that made it UNDO_NOT_NEEDED, and the table */
};

struct undo_plan;

int undo_plan_new(struct undo_plan **ret_plan, const struct undo_tables *tables, struct err *e);
void undo_plan_free(struct undo_plan *p);

/* These return 1 with a row that is valid until the next of them, or 0. */
int undo_plan_find(struct undo_plan *p, const struct undo_table *t, struct slice key,
		   struct undo_row *ret_row, struct err *e);
/* The row after, or before, the one with row->id, in one of the states: a set of 1 << state. */
int undo_plan_next(struct undo_plan *p, unsigned states, struct undo_row *row, struct err *e);
int undo_plan_previous(struct undo_plan *p, unsigned states, struct undo_row *row, struct err *e);
/* Finds any row with this claim, and removes the claim. */
int undo_plan_take_claim(struct undo_plan *p, enum undo_claim kind, uint64_t hash,
			 struct undo_row *ret_row, struct err *e);
/* Finds a row with an UNDO_CLAIM_MOVED for a key value that another row claims too, as HELD or
 * MOVED: the transaction has passed a referenced key from one row to another. */
int undo_plan_find_passed_key(struct undo_plan *p, struct undo_row *ret_row, struct err *e);

#define UNDO_OPEN_STATES (1u << UNDO_PENDING | 1u << UNDO_BLOCKED)
#define UNDO_LEFT_STATES (1u << UNDO_BLOCKED | 1u << UNDO_CONFLICT)

/* Decodes the row into `old` and `new` of its table. */
void undo_plan_cells(const struct undo_row *row);

int undo_plan_store(struct undo_plan *p, const struct undo_row *row, struct err *e);
int undo_plan_remove(struct undo_plan *p, int64_t id, struct err *e);
/* Sets a row's state. Unless that is UNDO_BLOCKED, the row is no longer followed in the log. */
int undo_plan_settle(struct undo_plan *p, int64_t id, enum undo_state state, struct slice reason,
		     struct err *e);
int undo_plan_claim(struct undo_plan *p, enum undo_claim kind, uint64_t hash, int64_t id,
		    struct err *e);

struct undo_counts {
	uint64_t states[UNDO_STATES];
	uint64_t verbs[UNDO_VERBS]; /* of the rows that are pending or done */
	uint64_t bytes;		    /* at most, of the pending changes */
};
/* Of one table, or with NULL of all. */
int undo_plan_count(struct undo_plan *p, const struct undo_table *t, struct undo_counts *ret_counts,
		    struct err *e);

#endif
