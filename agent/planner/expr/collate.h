/* Chooses the collation for comparing two strings, and expresses it in SQLite's SQL.
 *
 * Strings compare by their weights (common/mysql/weights.h), or by SQLite's BINARY or RTRIM if the
 * collation is binary. Their indexes have the same collation (ddl/define_key.c).
 *
 * Legacy strings keep the rules of release 0.2.0: three approximate orders, which indexes serve
 * through query/spelling.h, and trailing spaces that count in an indexed binary column. */
#ifndef DROVER_AGENT_PLANNER_EXPR_COLLATE_H
#define DROVER_AGENT_PLANNER_EXPR_COLLATE_H

#include "agent/planner/expr/resolve.h"

#define COLLATE_TIMES " COLLATE my_times"	/* for the order of TIME values */
#define COLLATE_DECIMALS " COLLATE my2_decimal" /* for my_type_spills */

/* The properties of a string that inherits no collation: a literal, DAYNAME(x). */
struct typed collate_text(const struct emit *m);
/* The same for a TEXT node. If the node stands for a routine's variable, x->word is its
 * collation. */
struct typed collate_literal(const struct emit *m, const struct ast *x);
/* x COLLATE name */
struct typed collate_resolve(struct emit *m, const struct ast *x);
/* The clause that SQLite needs to compare two strings: " COLLATE my_ci", or "". */
const char *collate_of(struct typed a, struct typed b);
/* The same for <, > and BETWEEN. */
const char *collate_of_range(struct typed a, struct typed b);
bool collate_folds(struct typed a, struct typed b);
/* Raises MySQL's error 1267 if neither collation takes precedence. */
void collate_mix(struct emit *m, struct typed a, struct typed b, const char *operation);
/* Are they compared by the column's own collation? */
bool collate_is_of(struct typed column, struct typed other);
/* The bytes that MySQL sees of a string: those of its character set, for HEX and LENGTH, and those
 * of the operand of BINARY. */
struct typed collate_bytes(struct emit *m, struct typed t);
/* Reads bytes in this character set, or makes a string fit into it: for CONVERT(x USING latin1) and
 * _latin1 x'e4'. */
struct typed collate_convert(struct emit *m, struct typed t, struct slice charset);

/* Reads bytes in the character set of the string that they are compared or joined with. */
struct typed collate_decode(struct emit *m, struct typed bytes, struct typed text);

/* The character set of a string type, if its bytes are not those of UTF-8; else NULL. */
const char *collate_charset(struct my_type t);
/* Derives the collation of a string that is built from several others. */
void collate_join(struct typed *all, struct typed part);
/* CASE compares a string with all its WHENs in one collation, which any of them can decide. */
void collate_share(struct typed *subject, struct operands others);

/* LOCATE, FIELD, REGEXP_SUBSTR … follow the collation of `texts`. Either converts the arguments, or
 * returns the weights that the function's variant `_by` takes. */
enum weights collate_call(struct emit *m, const struct ast *call, struct operands arguments,
			  struct typed texts);
/* The COLLATE clause for sorting, and a string with it. */
const char *collate_order(struct typed t);
struct typed collate_sorted(struct emit *m, struct typed t);

/* Is it a column whose index a comparison can use? */
bool collate_has_index(struct typed t);

/* Does SQLite lack the type's collation? */
bool collate_by_weights(struct my_type t);
/* " COLLATE name" for comparing the i-th column of a foreign key, or "". `c` may be NULL. */
const char *collate_of_parent(const struct catalog *c, const struct my_foreign *f, uint32_t i);
/* The collation with which a column is declared. Strings that are equal by it are equal in MySQL.
 */
const char *collate_declared(struct my_type t);
/* A VARCHAR type with the collation that takes precedence when `a` is compared with `b`. */
struct my_type collate_chosen(struct typed a, struct typed b);
void collate_copy(struct typed *to, struct typed from);
/* Turns a string into a value whose bytes compare as it does. */
struct typed collate_key(struct emit *m, struct typed t);

/* The first column that still uses a substitute for a collation that is now implemented; or
 * NULL. */
const struct my_column *collate_substituted(const struct my_table *t);
/* Warns if the collation is not implemented. */
void collate_warn(struct emit *m, uint16_t collation);
/* The id for a type: with COLLATION_TAILORED, if all nodes have such weights. */
uint16_t collate_id(const struct emit *m, uint16_t collation);
/* Fails if some nodes could not read a definition that names it. */
void collate_require(struct emit *m, uint16_t collation);

/* collation_connection, or that of the view or stored program which is being planned. */
uint16_t collate_connection(const struct emit *m);

/* The session has converted the client's strings to UTF-8. Does a column of this type need the
 * bytes that were sent? */
bool collate_restores(const struct emit *m, struct my_type column);
/* For such a column, gives a parameter that was converted the connection's character set. */
struct typed collate_parameter(struct emit *m, struct typed t, struct my_type column);

#endif
