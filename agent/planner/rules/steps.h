/* The parts of a program that passes a row through its table's rules, for rules_inline.c and
 * rules_script.c. */
#ifndef DROVER_AGENT_PLANNER_RULES_STEPS_H
#define DROVER_AGENT_PLANNER_RULES_STEPS_H

#include "agent/planner/rules/rules.h"

/* Gives the program the values of a new row. `form` has % for a value's place, from 1. Outside of
 * scripts, a plain value that no rule names gets no register, so it costs nothing. */
void steps_take_row(struct rule_program *p, const struct insert *in, const char *form);
/* Both run the BEFORE triggers and compute the generated columns. They return whether the program
 * has the triggers and should check the row; otherwise stored triggers do both. */
bool steps_insert(struct rule_program *p, const struct insert *in);
/* `values`: by column, as in struct changed. `nullable`: they may violate NOT NULL. */
bool steps_update(struct rule_program *p, const struct slice *values, bool nullable);
/* With IGNORE, a row that fails is left out. */
void steps_check(struct rule_program *p);
/* SELECT and the values of the columns that have one. */
void steps_put_values(struct rule_program *p);

#endif
