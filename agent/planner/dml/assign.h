/* Assignments from left to right. */
#ifndef DROVER_AGENT_PLANNER_DML_ASSIGN_H
#define DROVER_AGENT_PLANNER_DML_ASSIGN_H

#include "agent/planner/expr/scope.h"

/* The row that an UPDATE or upsert changes. Assigning a column rebinds its name, so in SET a = 1, b
 * = a the second `a` means the new value. */
struct changed {
	const struct my_table *table;
	struct scope_table scope;
	struct scope_column *columns; /* the scope's, table->columns_n of them */
	struct slice *values;	      /* by column: SQL for its new value; .p NULL: not assigned */
	bool nullable; /* a trigger sees the row first, and NOT NULL is checked later */
};

/* false: no memory. `alias` is the statement's name for the table. */
bool changed_init(struct emit *m, struct changed *c, const struct my_table *t, struct slice alias);
/* Removes the output from `at` on and makes it the column's value. */
void changed_take(struct emit *m, struct changed *c, uint32_t column, size_t at);
/* Makes the expression from `at` on keep its value for a row, however often it is written. */
struct changed_once {
	uint32_t slot;		/* unique within the statement */
	const struct term *row; /* an expression whose value differs from row to row */
	struct slice after; /* another such expression, which is evaluated first; may be empty */
};
void changed_once(struct emit *m, const struct changed *c, size_t at, struct changed_once how);
/* UINT32_MAX: none of this name, which is an error in the clause `where`. */
uint32_t changed_column(struct emit *m, const struct my_table *t, const struct ast *name,
			const char *where);
/* The same error for a column that is named with another table. */
void changed_check_table(struct emit *m, const struct ast *column, struct slice table,
			 const char *where);
/* Generated columns take no values. */
void changed_refuse(struct emit *m, const struct my_table *t, uint32_t column);
/* Reads `a = x, b = y`; each x sees the assignments before it. `by_row`: they are evaluated where
 * `rowid` means the row, and a value that does not fit fails only there. */
void changed_assign(struct emit *m, struct changed *c, const struct ast *assignments, bool by_row);
/* Writes the new value of an ON UPDATE column that `c` does not set: the current time, or its `old`
 * value if no assignment changes the row. For any other column, writes nothing and returns
 * false. */
bool changed_touch(struct emit *m, const struct changed *c, const struct scope_column *old,
		   uint32_t column);
/* Writes `a`=…,`b`=… */
void changed_put(struct emit *m, const struct changed *c);

#endif
