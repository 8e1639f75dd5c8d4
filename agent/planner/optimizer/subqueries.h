/* The rules for a block's EXISTS and IN, and what other rules can learn from these. */
#ifndef DROVER_AGENT_PLANNER_OPTIMIZER_SUBQUERIES_H
#define DROVER_AGENT_PLANNER_OPTIMIZER_SUBQUERIES_H

#include "agent/planner/optimizer/block.h"

void rule_exists_to_in(struct block *b);
void rule_correlate_in(struct block *b);
void rule_row_not_in(struct block *b);

/* A condition is true only if the column has one of a query's values. */
struct partners {
	const struct scope_column *column;
	const struct term *query; /* names no outer table; NULL: there is none that a key serves */
	uint32_t keys;		  /* of the block's race, one of which must win; 0: a unique key */
};

/* For a conjunct of the block, and a column of `t`. */
struct partners subqueries_partners(struct block *b, const struct ast *x,
				    const struct scope_table *t);

#endif
