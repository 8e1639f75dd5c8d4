#include "agent/planner/routine/code.h"

#include "agent/planner/routine/code_state.h"

struct code_step *making_add(struct code_builder *a, enum code_kind kind, const struct ast *x)
{
	static thread_local struct code_step lost;

	if (a->c->steps_n == CODE_STEPS_MAX && !a->rc)
		a->rc = err_set(a->e, ERR_LIMIT, "the routine has more than %d steps",
				CODE_STEPS_MAX);
	if (a->rc)
		return &lost;
	struct code_step *s = &a->c->steps[a->c->steps_n++];
	*s = (struct code_step){.kind = kind, .to = CODE_NONE, .after = a->c->steps_n, .x = x};
	return s;
}

bool making_has_room(struct code_builder *a, uint32_t n)
{
	if (n == CODE_NAMES_MAX && !a->rc)
		a->rc = err_set(a->e, ERR_LIMIT, "the routine has too many declarations");
	return !a->rc;
}

const struct ast *code_into(const struct ast *x)
{
	if (x->kind == AST_SET) /* SET STATEMENT … FOR SELECT */
		for (x = x->first; x->next;)
			x = x->next;
	const struct ast *into = ast_is_query(x) ? ast_find(x, AST_INTO) : NULL;

	if (!into && x->kind == AST_COMPOUND) { /* it may be in the last part */
		for (x = x->first; x; x = x->next)
			into = x->kind == AST_BRANCH ? code_into(x->first) : into;
	}
	return into && !into->word ? into : NULL;
}

/* --- statements --- */

static uint32_t open_label(struct code_builder *a, struct slice name, bool loop)
{
	for (uint32_t i = a->open_from; i < a->open_n && name.p; i++)
		if (my_name_eq(a->labels[a->open[i]].name, name))
			refuse(a, 1309, "42000", "Redefining label %.*s", NAME(name));
	if (a->open_n == CODE_NAMES_MAX || a->labels_n == CODE_STEPS_MAX)
		making_has_room(a, CODE_NAMES_MAX);
	if (a->rc)
		return 0;
	a->labels[a->labels_n] = (struct label){.name = name, .loop = loop, .begin = a->c->steps_n};
	return a->open[a->open_n++] = a->labels_n++;
}

static void close_label(struct code_builder *a, uint32_t label)
{
	if (a->rc)
		return;
	a->labels[label].end = a->c->steps_n;
	a->open_n--;
}

static void list(struct code_builder *a, const struct ast *x)
{
	for (; x && !a->rc; x = x->next)
		making_body(a, x);
}

static void block(struct code_builder *a, const struct ast *x)
{
	const struct code before = *a->c;
	uint32_t label = open_label(a, x->text, false);
	const struct ast *statements = making_declarations(a, x->first);
	struct code *c = a->c;
	uint32_t from = c->steps_n, handlers_n = c->handlers_n;

	list(a, statements);
	for (uint32_t i = before.handlers_n; i < handlers_n && !a->rc; i++) {
		if (c->handlers[i].from != CODE_NONE)
			continue; /* of a block inside of a handler */
		c->handlers[i].from = from;
		c->handlers[i].end = c->steps_n;
		if (c->handlers[i].x->first->word == W_EXIT)
			c->steps[c->handlers[i].behind - 1].to = c->steps_n;
	}
	for (uint32_t i = before.names_n; i < c->names_n; i++)
		if (c->names[i].end == CODE_NONE)
			c->names[i].end = c->steps_n;
	close_label(a, label);
}

/* IF, and CASE with or without a value to compare with. */
static void choice(struct code_builder *a, const struct ast *x)
{
	const struct ast *with = ast_find(x, AST_OPERAND);
	uint32_t end = open_label(a, slice_of(NULL, 0), false), last = CODE_NONE;
	const struct ast *otherwise = ast_find(x, AST_ELSE);

	for (const struct ast *when = with ? with->next : x->first; when; when = when->next) {
		if (when->kind != AST_WHEN)
			continue;
		uint32_t test = a->c->steps_n;
		struct code_step *s = making_add(a, CODE_UNLESS, when->first);
		s->with = with ? with->first : NULL;
		s->after = last; /* links the tests, until the end is known and filled in below */
		last = test;
		list(a, when->first->next->first);
		struct code_step *leave = making_add(a, CODE_JUMP, NULL);
		leave->to = end;
		leave->leaves = true;
		if (!a->rc)
			a->c->steps[test].to = a->c->steps_n;
	}
	if (otherwise)
		list(a, otherwise->first->first);
	else if (x->kind == AST_CASE)
		making_add(a, CODE_NO_CASE, NULL);
	while (last != CODE_NONE && !a->rc) {
		struct code_step *test = &a->c->steps[last];
		last = test->after;
		test->after = a->c->steps_n;
	}
	close_label(a, end);
}

static void loop(struct code_builder *a, const struct ast *x)
{
	const struct ast *test = x->word == W_LOOP ? NULL : x->first, *inside = x->first;
	uint32_t label = open_label(a, x->text, true), begin = a->c->steps_n, at = begin;

	while (inside->next)
		inside = inside->next;
	if (x->word == W_WHILE)
		making_add(a, CODE_UNLESS, test);
	list(a, inside->first);
	if (x->word == W_REPEAT) {
		at = a->c->steps_n;
		making_add(a, CODE_UNLESS, test)->to = begin;
	} else {
		making_add(a, CODE_JUMP, NULL)->to = begin;
	}
	if (test && !a->rc) {
		a->c->steps[at].after = a->c->steps_n;
		if (x->word == W_WHILE)
			a->c->steps[at].to = a->c->steps_n;
	}
	close_label(a, label);
}

/* Declares a nameless variable, cursor or record, which the routine's text cannot refer to. */
static uint32_t hidden(struct code_builder *a, enum code_what what, const struct ast *x)
{
	uint32_t i = a->c->names_n;
	struct code_name *new = making_declare(a, what, slice_str(""), i);

	new->type = my_type(MY_BIGINT);
	new->x = x;
	return i;
}

/* The bounds are calculated once. Returns the step that ends the loop. */
static uint32_t for_range(struct code_builder *a, const struct ast *x, uint32_t label)
{
	const struct ast *low = x->first->next, *high = low->next;
	bool down = x->flags & AST_F_DESC;
	uint32_t bound = hidden(a, CODE_VARIABLE, NULL), i = hidden(a, CODE_VARIABLE, NULL);

	making_add(a, CODE_SET, down ? high : low)->to = i;
	making_add(a, CODE_SET, down ? low : high)->to = bound;
	uint32_t test = a->c->steps_n + 2;
	making_add(a, CODE_JUMP, NULL)->to = test;
	a->labels[label].begin = a->c->steps_n;
	making_add(a, CODE_COUNT, x)->name = i;
	making_add(a, CODE_BEYOND, x)->name = i;
	return test;
}

/* The same for a cursor, which the loop opens, or a query. */
static uint32_t for_rows(struct code_builder *a, const struct ast *x, uint32_t label)
{
	const struct ast *rows = x->first->next;
	uint32_t named =
		rows->kind == AST_COLUMN ? making_find(a, CODE_CURSOR, rows->text) : CODE_NONE;

	if (rows->kind == AST_COLUMN && named == CODE_NONE)
		refuse(a, 1327, "42000", "Undeclared variable: %.*s", NAME(rows->text));
	uint32_t cursor = named != CODE_NONE ? named : hidden(a, CODE_CURSOR, rows->first);
	uint32_t record = hidden(a, CODE_RECORD, NULL);
	/* LEAVE of an outer label may have left it open. */
	if (named == CODE_NONE)
		making_add(a, CODE_FORGET, NULL)->to = cursor;
	making_add(a, CODE_OPEN, x)->to = cursor;
	uint32_t test = a->labels[label].begin = a->c->steps_n;
	making_add(a, CODE_NEXT, x)->name = record;
	if (!a->rc)
		a->c->names[record].cursor = cursor;
	return test;
}

static void for_loop(struct code_builder *a, const struct ast *x)
{
	const struct ast *third = x->first->next->next, *inside = third->next ? third->next : third;
	struct code *c = a->c;
	uint32_t label = open_label(a, x->text, true), first = c->steps_n;
	uint32_t test = inside != third ? for_range(a, x, label) : for_rows(a, x, label);

	if (a->rc)
		return;
	struct code_name *own = &c->names[c->steps[test].name];
	own->name = x->first->text;
	own->from = test + 1;
	list(a, inside->first);
	making_add(a, CODE_JUMP, NULL)->to = a->labels[label].begin;
	own->end = c->steps[test].to = c->steps_n;
	for (uint32_t i = first; i <= test; i++)
		c->steps[i].after = c->steps_n;
	close_label(a, label);
	if (inside == third)
		making_add(a, CODE_FORGET, NULL)->to = own->cursor;
}

static void jump(struct code_builder *a, const struct ast *x)
{
	if (x->word == W_RETURN) {
		if (a->c->create->word != W_FUNCTION)
			refuse(a, 1313, "42000", "RETURN is only allowed in a FUNCTION");
		a->returns = true;
		making_add(a, CODE_RETURN, x->first);
		return;
	}
	for (uint32_t i = a->open_n; i-- > a->open_from;) {
		const struct label *l = &a->labels[a->open[i]];
		if (!l->name.p || !my_name_eq(l->name, x->text) ||
		    (x->word == W_ITERATE && !l->loop))
			continue;
		struct code_step *s = making_add(a, CODE_JUMP, NULL);
		s->leaves = x->word == W_LEAVE;
		s->to = s->leaves ? a->open[i] : l->begin;
		return;
	}
	refuse(a, 1308, "42000", "%s with no matching label: %.*s", word_text(x->word),
	       NAME(x->text));
}

static void set(struct code_builder *a, const struct ast *x)
{
	bool any = false;

	/* Each assignment of a variable or of NEW is a statement of its own. */
	for (const struct ast *one = x->first; one; one = one->next)
		any |= one->kind == AST_ASSIGN &&
		       (one->first->kind == AST_VARIABLE || a->c->create->word == W_TRIGGER ||
			(one->first->kind == AST_COLUMN && !one->first->first &&
			 making_find(a, CODE_VARIABLE, one->first->text) != CODE_NONE));
	if (!any) {
		making_add(a, CODE_RUN, x);
		return;
	}
	for (const struct ast *one = x->first; one && !a->rc; one = one->next) {
		uint32_t i = one->kind == AST_ASSIGN && one->first->kind == AST_COLUMN &&
					     !one->first->first
				     ? making_find(a, CODE_VARIABLE, one->first->text)
				     : CODE_NONE;
		making_add(a, i == CODE_NONE ? CODE_ASSIGN : CODE_SET,
			   i == CODE_NONE ? one : one->first->next)
			->to = i;
	}
}

static void signal(struct code_builder *a, const struct ast *x)
{
	uint32_t i = x->text.n && !(x->flags & AST_F_QUOTED)
			     ? making_find(a, CODE_CONDITION, x->text)
			     : CODE_NONE;

	if (x->flags & AST_F_QUOTED)
		making_check_state(a, x->text);
	else if (x->text.n && i == CODE_NONE)
		refuse(a, 1319, "42000", "Undefined CONDITION: %.*s", NAME(x->text));
	else if (i != CODE_NONE && a->c->names[i].x->kind == AST_INTEGER)
		refuse(a, 1646, "HY000",
		       "SIGNAL/RESIGNAL can only use a CONDITION defined with SQLSTATE");
	making_add(a, CODE_SIGNAL, x);
}

int code_check_nested(const struct ast *x, enum word within, struct err *e)
{
	if (x->kind == AST_PREPARE || x->kind == AST_EXECUTE || x->kind == AST_DEALLOCATE)
		return my_refuse(e, 1336, "0A000",
				 "Dynamic SQL is not allowed in stored function or trigger");
	if (x->kind == AST_BEGIN || x->kind == AST_END)
		return my_refuse(e, 1422, "HY000",
				 "Explicit or implicit commit is not allowed in stored function or "
				 "trigger.");
	if (!code_into(x) &&
	    (x->kind == AST_SELECT || x->kind == AST_COMPOUND || x->kind == AST_SHOW))
		return my_refuse(e, 1415, "0A000", "Not allowed to return a result set from a %s",
				 within == W_TRIGGER ? "trigger" : "function");
	return 0;
}

static void plain(struct code_builder *a, const struct ast *x)
{
	const char *what = x->kind == AST_USE		? "USE"
			   : x->kind == AST_LOAD	? "LOAD DATA"
			   : x->kind == AST_LOCK_TABLES ? "LOCK"
			   : x->kind == AST_UNLOCK	? "UNLOCK"
							: NULL;

	if (what)
		refuse(a, 1314, "0A000", "%s is not allowed in stored procedures", what);
	else if (x->kind == AST_CREATE_ROUTINE)
		refuse(a, 1303, "2F003", "Can't create a %s from within another stored routine",
		       word_text(x->word));
	else if (a->c->create->word != W_PROCEDURE && !a->rc)
		a->rc = code_check_nested(x, a->c->create->word, a->e);
	making_check_names(a, code_into(x));
	making_add(a, CODE_RUN, x);
}

void making_body(struct code_builder *a, const struct ast *x)
{
	switch (x->kind) {
	case AST_BLOCK:
		block(a, x);
		break;
	case AST_IF:
	case AST_CASE:
		choice(a, x);
		break;
	case AST_LOOP:
		(x->word == W_FOR ? for_loop : loop)(a, x);
		break;
	case AST_JUMP:
		jump(a, x);
		break;
	case AST_CURSOR: {
		uint32_t i = making_find(a, CODE_CURSOR, x->text);
		if (i == CODE_NONE)
			refuse(a, 1324, "42000", "Undefined CURSOR: %.*s", NAME(x->text));
		making_check_names(a, x);
		making_add(a,
			   x->word == W_OPEN	? CODE_OPEN
			   : x->word == W_FETCH ? CODE_FETCH
						: CODE_CLOSE,
			   x)
			->to = i;
		break;
	}
	case AST_SIGNAL:
		signal(a, x);
		break;
	case AST_DIAGNOSTICS:
		for (const struct ast *one = x->first; one; one = one->next)
			if (one->kind == AST_ASSIGN)
				making_check_name(a, one->first);
		making_add(a, CODE_DIAGNOSE, x);
		break;
	case AST_SET:
		set(a, x);
		break;
	case AST_DECLARE:
		a->rc = a->rc ? a->rc
			      : my_refuse(a->e, 1064, "42000",
					  "You have an error in your SQL syntax: DECLARE belongs "
					  "at the beginning of a block");
		break;
	default:
		plain(a, x);
		break;
	}
}

/* --- the whole --- */

static void *room(struct code_builder *a, uint32_t n, size_t size)
{
	void *p = ast_allocate(a->memory, n * size);

	if (!p && !a->rc)
		a->rc = err_set(a->e, ERR_NOMEM, "no memory for a routine");
	return p;
}

/* The number of nodes in x. It bounds the steps and declarations, as each has a node of its own. */
static uint32_t count(const struct ast *x)
{
	uint32_t n = 1;

	for (const struct ast *child = x->first; child; child = child->next)
		n += count(child);
	return n;
}

static void parameters(struct code_builder *a, const struct ast *create)
{
	struct code *c = a->c;
	const struct ast *type = ast_find(create, AST_TYPE);

	for (const struct ast *x = ast_find(create, AST_PARAMETER);
	     x && x->kind == AST_PARAMETER && !a->rc; x = x->next) {
		for (uint32_t i = 0; i < c->names_n; i++)
			if (my_name_eq(c->names[i].name, x->text))
				refuse(a, 1330, "42000", "Duplicate parameter: %.*s",
				       NAME(x->text));
		making_read_type(a, x->first, x->text,
				 &making_declare(a, CODE_VARIABLE, x->text, 0)->type);
	}
	c->params_n = c->names_n;
	/* The value that a function returns has no name. */
	if (type)
		making_read_type(
			a, type, create->text,
			&making_declare(a, CODE_VARIABLE, slice_str(""), c->names_n)->type);
}

int code_new(struct code *ret_code, const struct ast *create, const char *database,
	     uint16_t collation, struct ast_memory *memory, struct err *e)
{
	struct code_builder a = {.c = ret_code, .memory = memory, .e = e, .collation = collation};
	const struct ast *statement = create->first;
	uint32_t n = count(create), steps_n = 3 * n + 8;

	while (statement->next)
		statement = statement->next;
	steps_n = steps_n < CODE_STEPS_MAX ? steps_n : CODE_STEPS_MAX;
	n = n < CODE_NAMES_MAX ? n : CODE_NAMES_MAX;
	*ret_code = (struct code){.create = create};
	ret_code->steps = room(&a, steps_n, sizeof *ret_code->steps);
	ret_code->names = room(&a, n, sizeof *ret_code->names);
	ret_code->handlers = room(&a, n, sizeof *ret_code->handlers);
	a.labels = room(&a, steps_n, sizeof *a.labels);
	if (a.rc)
		return a.rc;
	parameters(&a, create);
	if (!a.rc)
		making_body(&a, statement);
	if (create->word == W_FUNCTION && !a.returns)
		refuse(&a, 1320, "42000", "No RETURN found in FUNCTION %s.%.*s", database,
		       NAME(create->text));
	for (uint32_t i = 0; i < ret_code->steps_n; i++)
		if (ret_code->steps[i].leaves)
			ret_code->steps[i].to = a.labels[ret_code->steps[i].to].end;
	return a.rc;
}
