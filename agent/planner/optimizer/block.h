/* A query block: the FROM and WHERE of one SELECT, UPDATE or DELETE, as the rules of optimizer.h
 * see them. It is built while they are resolved.
 *
 * The statement's terms contain the block's clauses, its conjuncts and the names of its tables as
 * slots (expr/term.h). So a rule changes the SQL by filling those, without resolving anything
 * again.
 *
 * Each table of a statement has a bit, in the order of their resolution, and sets of tables are
 * masks. Bit 0 stands for any table that is in no block.
 */
#ifndef DROVER_AGENT_PLANNER_OPTIMIZER_BLOCK_H
#define DROVER_AGENT_PLANNER_OPTIMIZER_BLOCK_H

#include "agent/planner/expr/resolve.h"
#include "agent/planner/query/bounds.h"
#include "common/mysql/hint.h"

#define CONJUNCTS_MAX 32

/* One of the conditions that AND joins in a WHERE or an ON. */
struct conjunct {
	struct conjunct *next;
	const struct ast *x; /* NULL: a rule has made it */
	const struct scope *scope;
	struct term *term; /* a slot */
	/* It may be evaluated more or less often: it has no warnings, side effects or random
	 * values, and no subquery that fails if it has several rows. */
	bool repeatable;
	/* If it is `a = b`, and their values are equal exactly when their index keys are. These are
	 * columns of base tables, possibly seen through a view or derived table. */
	struct base link[2];
	uint64_t pushed_to; /* the tables of the blocks to which rule_push_condition() has copied it
			     */
};

struct conjuncts {
	const struct conjunct *of[CONJUNCTS_MAX];
	uint32_t n;
	bool incomplete; /* there are more */
};

/* A table, or a join of two sources. RIGHT JOIN has become LEFT JOIN. */
struct join_tree {
	enum source_kind {
		SOURCE_TABLE,
		SOURCE_COMMA,
		SOURCE_INNER,
		SOURCE_CROSS,
		SOURCE_LEFT
	} kind;
	const struct scope_table *table;
	const struct term *body; /* the table's name or query, without its alias */
	struct join_tree *left, *right;
	const struct term *between; /* tables that a rule has put before `right`; or NULL */
	struct conjunct *on;
};

struct block {
	struct emit *m;
	const struct ast *x;
	struct scope *scope;
	struct select *select;	/* NULL: an UPDATE or DELETE */
	struct join_tree *from; /* NULL: it has none, or one that the rules must leave alone */
	struct conjunct *where;
	uint64_t outer_tables; /* all that were resolved before its own */
	bool repeatable;       /* as for a conjunct, of all its clauses */
	/* Slots with " FROM …", " WHERE …" and " GROUP BY …", each of which may be empty. */
	struct term *from_clause, *where_clause, *group_clause;
	const struct term *test;  /* the condition in where_clause */
	const struct term *probe; /* what rule_correlate_in() has put after it; or NULL */
	const struct key_searches *searches; /* searches.h; NULL: not known yet */
	struct {
		bool has_begun;
		unsigned query, keys_n;
		uint32_t own_keys;
		uint32_t leading_keys; /* of subqueries whose values can find its rows */
		int64_t rows;
		struct term *counted[HINT_KEYS_MAX]; /* a slot for each key */
	} race;
	uint32_t keys_in_outer_race;
	bool has_few_rows;		 /* a subquery finds them from a unique key */
	struct block *subqueries, *next; /* those directly within its conditions and items */
};

/* --- building; each does the bare minimum if the block is NULL --- */

/* Returns NULL if the stage is off. Otherwise it sets scope->block. */
struct block *block_new(struct emit *m, const struct ast *x, struct scope *scope);
/* Gives the table its bit and slots. Call it before any term names the table. */
struct join_tree *block_table(struct block *b, struct scope_table *t, const struct term *body);
/* NULL if either side is. */
struct join_tree *block_join(struct block *b, enum source_kind kind, struct join_tree *left,
			     struct join_tree *right);
const char *block_join_word(enum source_kind kind);
/* Resolves a condition in the current scope, and appends its conjuncts to *list. */
const struct term *block_resolve_on(struct emit *m, const struct ast *x, struct conjunct **list);
const struct term *block_resolve_where(struct emit *m, const struct ast *x);
/* These return the clause for the statement. */
const struct term *block_set_from(struct block *b, struct join_tree *from,
				  const struct term *clause);
const struct term *block_set_group(struct block *b, const struct term *clause);
const struct term *block_set_where(struct emit *m, struct block *b, const struct term *test);

/* Finds out whether what is resolved between the two calls is repeatable. */
struct side_effects {
	unsigned unrepeatable;
	bool warns;
};
struct side_effects block_watch_effects(struct emit *m);
bool block_had_no_effects(struct emit *m, struct side_effects before);

/* --- for the rules --- */

/* Makes the block's scope the current one, as it is in WHERE, until block_leave(). */
struct entered {
	const struct scope *current;
	struct scope own;
};
struct entered block_enter(struct block *b);
void block_leave(struct block *b, struct entered before);

uint64_t block_tables(const struct join_tree *s);
uint64_t block_optional_tables(const struct join_tree *s); /* that may have a row of NULLs */
/* The conjuncts that hold for all of the block's rows: those of WHERE and of its inner joins. */
void block_filters(const struct block *b, struct conjuncts *ret);
void block_collect(const struct conjunct *list, struct conjuncts *to);
/* The i-th bound is that of the i-th conjunct. */
void block_bounds(const struct block *b, const struct conjuncts *all, struct bounds *ret);
/* The rows after which the query can stop, since it has a LIMIT and need not sort; or 0. */
int64_t block_rows_read(const struct block *b);
/* A scope in which the conjunct's parts can be resolved again. */
struct scope block_scope_of(const struct conjunct *c);
/* The block of a view or derived table that has no other user, and is repeatable; or NULL. */
struct block *block_of_table(const struct scope_table *t);
/* The same, or in turn each such part of a UNION ALL. `previous` is NULL at first. */
struct block *block_next_part(const struct scope_table *t, const struct block *previous);
/* Is the value, or each of a list, compared with a column in the same way by every operator and
 * through a view? Others may be rejected by some operators only, such as an invalid date. */
bool block_is_ordinary(const struct emit *m, struct my_type column, const struct ast *value);
/* What bounds.h and hint.h need to know of the block. */
struct select block_as_select(const struct block *b);
/* The block of a subquery, if it is a single SELECT with a FROM that the rules know; or NULL. */
struct block *block_of_subquery(const struct block *b, const struct ast *query);
/* The base column that `x` names in this scope, also through views; .column may be NULL. */
struct base block_column(struct emit *m, const struct scope *scope, const struct ast *x);
/* The column of its own base tables that a BY of its GROUP BY stands for. */
struct base block_group_key(const struct block *b, const struct ast *by);
/* The tables of which each group has one row. A unique key that allows NULLs does not count. */
uint64_t block_grouped_tables(const struct block *b);
bool block_are_alike(struct base a, struct base b); /* as for conjunct.link */
bool block_is_indexed(struct base c);		    /* a key begins with it */
bool block_is_unique(struct base c);		    /* a unique key has it alone */
/* Is it a base table, with a rowid? */
bool block_is_base(const struct scope_table *t);
/* If the conjunct equates an indexed column of `t` with one of the tables `known`, returns it. */
struct base block_seeks(const struct conjunct *c, const struct scope_table *t, uint64_t known);

/* Resolves `a OP b` in the current scope. */
const struct term *block_compare(struct emit *m, const struct ast *a, enum word word,
				 const struct ast *b);
/* Adds one to the conjuncts of the current block's WHERE. `column` may be NULL after an error. */
void block_add_comparison(struct block *b, const struct ast *column, enum word word,
			  const struct ast *value);
/* A column with the collation of its index. */
const struct term *block_key(struct emit *m, struct base c);
const struct term *block_rowid(struct emit *m, const struct scope_table *t);
const struct term *block_print(struct emit *m, const struct join_tree *s);
const struct term *block_print_all(struct emit *m, const struct conjunct *list); /* with AND */
/* Gives the table an alias that no other has. It must not have been printed. */
void block_rename(struct emit *m, const struct scope_table *t);
/* Appends a conjunct that no rule will look into. */
void block_append(struct emit *m, struct conjunct **list, const struct term *condition);
/* Adds a condition to the printed WHERE, but not to the conjuncts. */
void block_restrict(struct block *b, const struct term *condition);
/* Call it when `from` has changed. */
void block_print_from(struct block *b);

#endif
