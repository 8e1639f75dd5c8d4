/* What a routine declares, and what its names mean. */
#include "agent/planner/routine/code_state.h"

#include <ctype.h>
#include <string.h>

/* --- names --- */

uint32_t code_find(const struct code *c, enum code_what what, struct slice name, uint32_t step)
{
	for (uint32_t i = c->names_n; i-- > 0;)
		if (c->names[i].what == what && c->names[i].from <= step &&
		    step < c->names[i].end && my_name_eq(c->names[i].name, name))
			return i;
	return CODE_NONE;
}

uint32_t making_find(const struct code_builder *a, enum code_what what, struct slice name)
{
	return code_find(a->c, what, name, a->c->steps_n);
}

void making_check_name(struct code_builder *a, const struct ast *x)
{
	if (x->kind == AST_NAME && making_find(a, CODE_VARIABLE, x->text) == CODE_NONE)
		refuse(a, 1327, "42000", "Undeclared variable: %.*s", NAME(x->text));
}

void making_check_names(struct code_builder *a, const struct ast *list)
{
	for (const struct ast *x = list ? list->first : NULL; x; x = x->next)
		making_check_name(a, x);
}

/* --- declarations --- */

/* Declares a name, in scope from the next step on. `first`: this block's first declaration. */
struct code_name *making_declare(struct code_builder *a, enum code_what what, struct slice name,
				 uint32_t first)
{
	static const char *const kinds[] = {"variable", "cursor", "condition", "variable"};
	static thread_local struct code_name lost;
	struct code *c = a->c;

	for (uint32_t i = first; i < c->names_n; i++) {
		if (c->names[i].what != what || !my_name_eq(c->names[i].name, name))
			continue;
		if (what == CODE_VARIABLE)
			refuse(a, 1331, "42000", "Duplicate %s: %.*s", kinds[what], NAME(name));
		else if (what == CODE_CURSOR)
			refuse(a, 1333, "42000", "Duplicate %s: %.*s", kinds[what], NAME(name));
		else
			refuse(a, 1332, "42000", "Duplicate %s: %.*s", kinds[what], NAME(name));
	}
	if (!making_has_room(a, c->names_n))
		return &lost;
	struct code_name *new = &c->names[c->names_n++];
	*new = (struct code_name){.what = what, .name = name, .from = c->steps_n, .end = CODE_NONE};
	return new;
}

void making_read_type(struct code_builder *a, const struct ast *type, struct slice name,
		      struct my_type *ret)
{
	if (!a->rc)
		a->rc = my_type_read(type, a->collation, name, a->memory, ret, a->e);
}

/* A default value may be that of another variable with the same name. */
static void variables(struct code_builder *a, const struct ast *x, uint32_t first)
{
	const struct ast *type = ast_find(x, AST_TYPE);
	struct code *c = a->c;
	uint32_t from = c->names_n;

	for (const struct ast *name = x->first->first; name; name = name->next) {
		struct code_name *new = making_declare(a, CODE_VARIABLE, name->text, first);
		making_read_type(a, type, name->text, &new->type);
		new->from = CODE_NONE;
	}
	for (uint32_t i = from; i < c->names_n; i++)
		making_add(a, CODE_SET, type->next)->to = i;
	for (uint32_t i = from; i < c->names_n; i++)
		c->names[i].from = c->steps_n;
}

static void cursor(struct code_builder *a, const struct ast *x, uint32_t first)
{
	making_add(a, CODE_FORGET, NULL)->to = a->c->names_n;
	making_declare(a, CODE_CURSOR, x->first->first->text, first)->x = x->first->next;
}

/* A SQLSTATE must be five digits or capital letters, and not of class 00 (success). */
void making_check_state(struct code_builder *a, struct slice state)
{
	bool good = state.n == 5 && memcmp(state.p, "00", 2) != 0;

	for (size_t i = 0; good && i < state.n; i++)
		good = isdigit(state.p[i]) || isupper(state.p[i]);
	if (!good)
		refuse(a, 1407, "42000", "Bad SQLSTATE: '%.*s'", NAME(state));
}

static void check_condition(struct code_builder *a, const struct ast *x)
{
	if (x->kind == AST_NAME && making_find(a, CODE_CONDITION, x->text) == CODE_NONE)
		refuse(a, 1319, "42000", "Undefined CONDITION: %.*s", NAME(x->text));
	else if (x->kind == AST_UNIT && x->word == W_SQLSTATE)
		making_check_state(a, x->text);
}

static void handler(struct code_builder *a, const struct ast *x)
{
	const struct ast *statement = x->first;
	struct code *c = a->c;
	uint32_t outer = a->open_from, i = c->handlers_n;

	for (; statement->next; statement = statement->next)
		check_condition(a, statement);
	if (!making_has_room(a, i))
		return;
	c->handlers_n++;
	struct code_step *over = making_add(a, CODE_JUMP, NULL);
	c->handlers[i] = (struct code_handler){.x = x, .first = c->steps_n, .from = CODE_NONE};
	a->open_from = a->open_n;
	making_body(a, statement);
	a->open_from = outer;
	making_add(a, CODE_RESUME, NULL);
	over->to = c->handlers[i].behind = c->steps_n;
}

static void condition(struct code_builder *a, const struct ast *x, uint32_t first)
{
	check_condition(a, x->first->next);
	making_declare(a, CODE_CONDITION, x->first->first->text, first)->x = x->first->next;
}

/* Variables and conditions come first, then cursors, then handlers. */
const struct ast *making_declarations(struct code_builder *a, const struct ast *x)
{
	uint32_t first = a->c->names_n;
	unsigned order = 0;

	for (; x && x->kind == AST_DECLARE && !a->rc; x = x->next) {
		unsigned rank = x->word == W_HANDLER ? 2 : x->word == W_CURSOR;
		if (rank < order && rank == 0)
			refuse(a, 1337, "42000",
			       "Variable or condition declaration after cursor or handler "
			       "declaration");
		else if (rank < order)
			refuse(a, 1338, "42000", "Cursor declaration after handler declaration");
		order = rank;
		if (x->word == W_HANDLER)
			handler(a, x);
		else if (x->word == W_CURSOR)
			cursor(a, x, first);
		else if (x->word == W_CONDITION)
			condition(a, x, first);
		else
			variables(a, x, first);
	}
	return x;
}
