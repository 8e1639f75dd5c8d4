/* The stage of rewrites, between resolving a query and printing it. MySQL rewrites queries so that
 * indexes can answer them, and SQLite mostly does not.
 *
 * Conditions are simplified just before they are resolved (simplify.h). All other rules work on a
 * resolved query block (block.h), innermost first, and are declared below.
 *
 * Invariants:
 *   - No rule changes the rows of its block, except for their order where none was asked for.
 *     The description of the result, and the errors and warnings of planning, are those of the
 *     statement as written. Those that a row's values cause depend on the order of evaluation.
 *   - A rule that pushes a condition into a subquery changes only rows that its one user discards.
 *   - Only a conjunct that is `repeatable` is copied or moved.
 *   - In a write or a locking read, no rule adds a table, whose rows the store would lock. Only the
 *     WHERE of an UPDATE or DELETE has its subqueries changed, if they read other tables.
 *   - SQL that is stored, as in a view or a trigger, is not rewritten.
 *
 * Bounds: tables after a statement's first OPTIMIZER_TABLES_MAX end the stage for later blocks.
 * Threads: pure.
 */
#ifndef DROVER_AGENT_PLANNER_OPTIMIZER_OPTIMIZER_H
#define DROVER_AGENT_PLANNER_OPTIMIZER_OPTIMIZER_H

#include "agent/planner/optimizer/block.h"

#define OPTIMIZER_TABLES_MAX 63

#define OPTIMIZER_RULES(X)                    \
	X(FOLD_CONSTANTS, fold_constants)     \
	X(PUSH_NOT, push_not)                 \
	X(INNER_JOIN, inner_join)             \
	X(ANTI_JOIN, anti_join)               \
	X(FLATTEN_JOIN, flatten_join)         \
	X(MERGE_DERIVED, merge_derived)       \
	X(MERGE_CTE, merge_cte)               \
	X(PUSH_CONDITION, push_condition)     \
	X(PUSH_JOIN_KEY, push_join_key)       \
	X(EXISTS_TO_IN, exists_to_in)         \
	X(CORRELATE_IN, correlate_in)         \
	X(ROW_NOT_IN, row_not_in)             \
	X(EXPRESSION_JOIN, expression_join)   \
	X(RARE_VALUES, rare_values)           \
	X(BINARY_SEARCH, binary_search)       \
	X(GENERATED_COLUMN, generated_column) \
	X(DROP_GROUPING, drop_grouping)

enum optimizer_rule {
#define X(constant, name) RULE_##constant,
	OPTIMIZER_RULES(X)
#undef X
		RULES_N
};

/* Decides whether the stage applies to the statement. */
void optimizer_begin(struct emit *m, const struct ast *statement);
/* Whether it applies to what is being resolved now. */
bool optimizer_is_on(const struct emit *m);
/* Applies the rules to a block whose clauses are resolved. `b` may be NULL. */
void optimizer_run(struct block *b, bool repeatable);
/* The same for an UPDATE or DELETE, whose `test` follows WHERE. Returns the new one. */
const struct term *optimizer_run_change(struct emit *m, struct block *b, const struct term *test,
					struct side_effects before);
/* Records in the plan that the rule has changed the statement. */
void optimizer_note(struct emit *m, enum optimizer_rule rule);
/* Appends the names of the rules in plan.rewrites, separated by commas. */
void optimizer_put_names(uint32_t rewrites, struct buf *to);

/* --- the rules, except those in subqueries.h --- */

struct scope_cte;

/* outer_joins.c */
void rule_inner_join(struct block *b);
void rule_anti_join(struct block *b);
/* flatten.c */
void rule_flatten_join(struct block *b);
/* Returns what precedes the query in the WITH clause. */
const char *rule_merge_cte(struct emit *m, const struct scope_cte *c, unsigned uses);
/* pushdown.c */
void rule_push_condition(struct block *b);
void rule_push_join_key(struct block *b);
/* expression_join.c */
void rule_expression_join(struct block *b);
/* implied.c */
void rule_binary_search(struct block *b);
void rule_generated_column(struct block *b);
void rule_rare_values(struct block *b);
/* grouping.c */
void rule_drop_grouping(struct block *b);

#endif
