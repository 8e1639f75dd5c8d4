/* The tree that results from resolving an expression or a query: SQLite's SQL, with every name
 * bound and every conversion explicit. Only emit_term turns it into text.
 *
 * A term may be an operand of several others. It is then written, and evaluated, several times.
 * NULL is the empty term; without memory, constructors return it and set the statement's error.
 * Terms live as long as the statement and do not copy their strings.
 */
#ifndef DROVER_AGENT_PLANNER_EXPR_TERM_H
#define DROVER_AGENT_PLANNER_EXPR_TERM_H

#include "agent/planner/emit.h"

struct term;

/* Each % in `form` stands for the next operand. Use it through TERM in typed.h. */
const struct term *term_new(struct emit *m, const char *form, const struct term *const *operands,
			    size_t n);
const struct term *term_first_operand(const struct term *t);

const struct term *term_sql(struct emit *m, struct slice sql); /* as it is */
const struct term *term_word(struct emit *m, const char *sql);
const struct term *term_name(struct emit *m, struct slice name);  /* `quoted` */
const struct term *term_text(struct emit *m, struct slice text);  /* 'quoted' */
const struct term *term_blob(struct emit *m, struct slice bytes); /* x'00' */
const struct term *term_number(struct emit *m, int64_t v);
const struct term *term_unsigned(struct emit *m, uint64_t v); /* as SQLite holds it: number.h */

/* A list can still change after it has become an operand. Empty terms are left out. */
struct term *term_list(struct emit *m, const char *separator);
void term_add(struct emit *m, struct term *list, const struct term *t);
void term_clear(struct term *list);
/* A place whose content, which may be empty, can be replaced after it has become an operand.
 * `tables` has the bits (optimizer/block.h) of those that it names itself. */
struct term *term_slot(struct emit *m, const struct term *content, uint64_t tables);
void term_fill(struct term *slot, const struct term *content);
const struct term *term_content(const struct term *t); /* t itself, if it is no slot */
/* Has text been made of the slot, which filling it would no longer change? */
bool term_was_printed(const struct term *slot);
uint64_t term_tables(struct emit *m, const struct term *t); /* those of all slots within it */
/* `form` with each of n numbers from `first` on, separated by commas. */
const struct term *term_series(struct emit *m, const char *form, uint32_t first, uint32_t n);

void emit_term(struct emit *m, const struct term *t);
/* The text, in the statement's memory; .p is NULL after an error. */
struct slice term_print(struct emit *m, const struct term *t);
/* Takes the output from `at` on, for the parts of the planner that write text directly. */
const struct term *term_take(struct emit *m, size_t at);

#endif
