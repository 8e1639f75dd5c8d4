/* Private to code.c and code_declare.c: a routine's code while it is being made.
 *
 * The first error stays in `rc`. After it, new steps and names are discarded, so that callers need
 * not check for errors. */
#ifndef DROVER_AGENT_PLANNER_ROUTINE_CODE_STATE_H
#define DROVER_AGENT_PLANNER_ROUTINE_CODE_STATE_H

#include "agent/planner/routine/code.h"
#include "common/mysql/schema/table.h"

struct label {
	struct slice name; /* .p NULL: none */
	bool loop;
	uint32_t begin, end;
};

struct code_builder {
	struct code *c;
	struct ast_memory *memory;
	struct err *e;
	int rc;
	uint16_t collation; /* for variables that are declared without a collation */
	struct label *labels;
	uint32_t labels_n;
	/* The labels that can be named here: a handler knows none of those around it. */
	uint32_t open[CODE_NAMES_MAX], open_n, open_from;
	bool returns;
};

#define refuse(a, number, state, ...) \
	((a)->rc = (a)->rc ? (a)->rc : my_refuse((a)->e, number, state, __VA_ARGS__))

#define NAME(s) (int)((s).n < 64 ? (s).n : 64), (const char *)(s).p

/* code.c */
struct code_step *making_add(struct code_builder *a, enum code_kind kind, const struct ast *x);
/* `n`: the current count of something that CODE_NAMES_MAX limits. */
bool making_has_room(struct code_builder *a, uint32_t n);
void making_body(struct code_builder *a, const struct ast *x);

/* code_declare.c */
uint32_t making_find(const struct code_builder *a, enum code_what what, struct slice name);
/* Reject a NAME, or any in a list, that is not a variable. */
void making_check_name(struct code_builder *a, const struct ast *x);
void making_check_names(struct code_builder *a, const struct ast *list);
void making_check_state(struct code_builder *a, struct slice state);
struct code_name *making_declare(struct code_builder *a, enum code_what what, struct slice name,
				 uint32_t first);
void making_read_type(struct code_builder *a, const struct ast *type, struct slice name,
		      struct my_type *ret);
/* Compiles the declarations at the start of a block. Returns the statement after them. */
const struct ast *making_declarations(struct code_builder *a, const struct ast *x);

#endif
