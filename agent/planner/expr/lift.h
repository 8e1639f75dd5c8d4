/* Lifts literals out of a statement: they become parameters, so that one plan, and one compiled
 * statement in SQLite, serves all statements of a shape (common/mysql/parse/shape.h).
 *
 * In MySQL a literal can decide a type, a scale, a warning or a column's name. So a plan records
 * for each literal what it has assumed, as a `struct lift`, and applies only to literals that
 * satisfy it.
 *
 * Invariant: the planner cannot see the value of a lifted literal, except through this module. Its
 * node is a parameter, whose number is the literal's position. If the planner reaches such a node
 * in any other way than by the functions below, the literal is *pinned*: the statement is planned
 * again with the literal in place, and that plan needs exactly the same one.
 *
 * The candidates are literals that a condition compares with a column, that are stored in a column,
 * or that an assignment adds to or subtracts from one.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_PLANNER_EXPR_LIFT_H
#define DROVER_AGENT_PLANNER_EXPR_LIFT_H

#include "agent/planner/expr/typed.h"
#include "common/mysql/parse/shape.h"

enum lift_use {
	LIFT_PINNED,
	LIFT_UNDECIDED,
	/* Compared with a column of that type. These have the effect of a prepared statement's
	   parameter. */
	LIFT_INTEGER,
	LIFT_DECIMAL,
	LIFT_STRING,
	LIFT_BYTES,
	LIFT_TIMESTAMP,
	LIFT_OPERAND, /* a number with the length and scale of `type` */
	LIFT_STORED,  /* converted to `type` without an error or warning */
};

struct lift {
	enum lift_use use;
	enum { LIFT_IN_CONDITION, LIFT_IN_SUM, LIFT_IN_ROW } place;
	bool negative; /* the node includes a minus sign */
	bool binary;   /* it includes _binary */
	struct my_type type;
	bool any_letters; /* LIFT_STRING: not only ASCII */
	/* LIFT_STORED: */
	unsigned unwanted;  /* for stored_wanted() */
	bool nonzero;	    /* 0 would mean the next AUTO_INCREMENT value */
	bool numeral;	    /* the value is a number that may be bound as a string */
	bool exact;	    /* a real is bound as it is */
	struct slice token; /* LIFT_PINNED */
};

struct lifting {
	const struct shape *shape;
	struct lift lifts[SHAPE_LITERALS_MAX];
	bool any;   /* the last planning pass has lifted a literal */
	bool again; /* a lifted literal was pinned later, so the statement must be planned again */
};

void lift_begin(struct lifting *l, const struct shape *shape);
/* Call it after each planning. false: plan again. */
bool lift_settle(struct lifting *l);
/* Sets d->values to the parameters for these literals. false: one is not as the plan assumes. */
bool lift_bind(const struct lift *lifts, const struct shape *shape, struct plan *d);

/* --- for the planner --- */

/* Replaces the candidates that are not pinned, if the context has a lifting. */
void lift_statement(struct emit *m, struct ast *x);

static inline bool lift_is(const struct ast *x)
{
	return x->kind == AST_PARAM && x->flags & AST_F_LIFTED;
}

/* Call it for each comparison, BETWEEN and IN. */
void lift_compared(struct emit *m, const struct ast *x);
/* Writes the value that a column gets. `type` is that to which it is converted. */
void lift_stored(struct emit *m, const struct ast *x, const struct my_column *column,
		 struct my_type type);
/* For any other use. false: resolve it like a prepared statement's parameter. */
bool lift_resolve(struct emit *m, const struct ast *x, struct typed *ret_value);

#endif
