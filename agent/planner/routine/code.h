/* A routine's body as a list of steps, which agent/mysql/routine carries out in order.
 *
 * IF, CASE and loops are jumps. Variables, cursors and handlers record the steps where they are in
 * scope, so blocks need no steps of their own, and a name means the latest declaration in scope.
 * Trees and names point into the memory and the text that it was made from.
 *
 * What MySQL refuses when a routine is created is refused here: labels, names and their order.
 * Bounds: CODE_STEPS_MAX steps, CODE_NAMES_MAX declarations.
 *
 * Pure. */
#ifndef DROVER_AGENT_PLANNER_ROUTINE_CODE_H
#define DROVER_AGENT_PLANNER_ROUTINE_CODE_H

#include "common/mysql/parse/tree.h"
#include "common/mysql/type.h"

#define CODE_STEPS_MAX 65536
#define CODE_NAMES_MAX 1024
#define CODE_NONE UINT32_MAX

enum code_kind {
	CODE_RUN,    /* x: a statement */
	CODE_SET,    /* names[to] = x, or NULL if there is no x */
	CODE_ASSIGN, /* x: an ASSIGN of SET whose target is not a routine variable */
	CODE_JUMP,   /* to */
	CODE_UNLESS, /* … if x is not true; with `with`: if x is not equal to it */
	CODE_OPEN,   /* names[to] */
	CODE_FETCH,  /* x has the variables' names */
	CODE_CLOSE,
	CODE_FORGET,   /* the same, if it is open */
	CODE_COUNT,    /* FOR, the LOOP x: names[name] gets its next value */
	CODE_BEYOND,   /* jump to `to` if names[name] is past the bound in the previous name */
	CODE_NEXT,     /* fetch the next row into the record names[name]; if none, jump to `to` */
	CODE_SIGNAL,   /* x; also RESIGNAL */
	CODE_DIAGNOSE, /* x: a DIAGNOSTICS */
	CODE_RETURN,   /* x */
	CODE_NO_CASE,
	CODE_RESUME, /* the end of a handler; to: after its block, or CODE_NONE to go on */
};

struct code_step {
	enum code_kind kind;
	uint32_t to, name;
	uint32_t after; /* where a CONTINUE handler resumes: after the IF, CASE or loop */
	const struct ast *x, *with;
	bool leaves; /* while it is being made: `to` is a label */
};

enum code_what { CODE_VARIABLE, CODE_CURSOR, CODE_CONDITION, CODE_RECORD };

struct code_name {
	enum code_what what;
	struct slice name;
	uint32_t from, end;  /* in scope from step `from` to `end`, exclusive */
	struct my_type type; /* of a variable */
	uint32_t cursor;     /* of a record */
	const struct ast *x; /* a cursor's query; what a condition's name stands for */
};

struct code_handler {
	const struct ast *x;	/* its DECLARE */
	uint32_t from, end;	/* the steps whose errors it handles */
	uint32_t first, behind; /* its own steps */
};

struct code {
	struct code_step *steps;
	struct code_name *names; /* the parameters, then what a function returns */
	struct code_handler *handlers;
	uint32_t steps_n, names_n, params_n, handlers_n;
	const struct ast *create; /* CREATE_ROUTINE */
};

/* `create`: a CREATE_ROUTINE of that database, or a node with W_TRIGGER and a body. Errors are
 * MySQL's. */
int code_new(struct code *ret_code, const struct ast *create, const char *database,
	     uint16_t collation, struct ast_memory *memory, struct err *e);

/* Rejects a statement that cannot run within a W_FUNCTION or W_TRIGGER. */
int code_check_nested(const struct ast *x, enum word within, struct err *e);

/* Resolves a name at a step; CODE_NONE: not found. */
uint32_t code_find(const struct code *c, enum code_what what, struct slice name, uint32_t step);

/* Does a SELECT put its row into variables? NULL: no. */
const struct ast *code_into(const struct ast *x);

#endif
