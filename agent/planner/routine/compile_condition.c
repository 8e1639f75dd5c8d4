/* Handlers, SIGNAL and GET DIAGNOSTICS. A handler cannot be active twice in one call, so it keeps
 * its condition in registers of its own. */
#include "agent/planner/routine/compile_state.h"

#include "agent/planner/error_forms.h"
#include "agent/planner/expr/collate.h"
#include "common/mysql/collation.h"

enum item { ITEM_AFTER, ITEM_NUMBER, ITEM_SQLSTATE, ITEM_MESSAGE, ITEMS };

static uint32_t register_of(const struct code *c, const struct code_handler *h, enum item item)
{
	return c->names_n + 1 + (uint32_t)(h - c->handlers) * ITEMS + item;
}

/* An item of the innermost handler around the current step; NULL: there is none. */
static const struct term *handled(struct emit *m, enum item item)
{
	const struct compiling *k = m->compiling;
	const struct code *c = &k->routine->code;

	for (uint32_t i = c->handlers_n; i-- > 0;)
		if (c->handlers[i].first <= k->at && k->at < c->handlers[i].behind)
			return TERM(m, "my_register(%)", register_of(c, &c->handlers[i], item));
	return NULL;
}

const struct term *compile_resume(struct emit *m)
{
	return handled(m, ITEM_AFTER);
}

/* --- choosing a handler --- */

/* An item of the condition that was just raised. Its registers follow those of the handlers. */
static const struct term *raised(struct emit *m, enum item item)
{
	const struct code *c = &m->compiling->routine->code;

	return TERM(m, "my_register(%)", register_of(c, c->handlers + c->handlers_n, item));
}

/* An expression that saves the raised condition in its registers, with the error number and
 * SQLSTATE that clients get. */
static const struct term *take_condition(struct emit *m)
{
	static const char *const items[ITEMS] = {"after", "number", "sqlstate", "message"};
	const struct code *c = &m->compiling->routine->code;
	uint32_t first = register_of(c, c->handlers + c->handlers_n, 0);
	struct term *saves = term_list(m, ","), *forms = term_list(m, "");
	struct err from, to;

	for (enum item i = 0; i < ITEMS; i++)
		term_add(m, saves, TERM(m, "my_register(%,my_state('%'))", first + i, items[i]));
	if (m->c->session->variables->defaults.compat)
		term_add(m, saves, TERM(m, "CASE %% END", raised(m, ITEM_NUMBER), forms));
	for (unsigned i = 0; error_form_at(i, &from, &to); i++)
		term_add(m, forms,
			 TERM(m, " WHEN % THEN my_register(%,%)||my_register(%,'%')",
			      from.detail.number, first + ITEM_NUMBER, to.detail.number,
			      first + ITEM_SQLSTATE, emit_keep(m, slice_str(to.detail.state))));
	return TERM(m, "coalesce(%)", saves);
}

enum exactness { BY_NUMBER, BY_SQLSTATE, BY_CLASS };

static const struct term *test_of(struct emit *m, const struct ast *x, enum exactness how)
{
	if (how != (x->kind == AST_INTEGER  ? BY_NUMBER
		    : x->word == W_SQLSTATE ? BY_SQLSTATE
					    : BY_CLASS))
		return NULL;
	if (how == BY_NUMBER)
		return TERM(m, "%=%", raised(m, ITEM_NUMBER), x->text);
	if (how == BY_SQLSTATE)
		return TERM(m, "%=%", raised(m, ITEM_SQLSTATE), term_text(m, x->text));
	return TERM(m, "substr(%,1,2)%", raised(m, ITEM_SQLSTATE),
		    x->word == W_SQLWARNING ? "='01'"
		    : x->word == W_NOT	    ? "='02'"
					    : ">'02'");
}

static void add_handler(struct emit *m, const struct code_handler *h, enum exactness how,
			struct term *cases)
{
	const struct code *c = &m->compiling->routine->code;
	struct term *saves = term_list(m, ",");

	for (enum item i = 0; i < ITEMS; i++)
		term_add(m, saves, TERM(m, "my_register(%,%)", register_of(c, h, i), raised(m, i)));
	for (const struct ast *x = h->x->first->next; x->next; x = x->next) {
		const struct term *test = test_of(
			m,
			x->kind == AST_NAME
				? c->names[code_find(c, CODE_CONDITION, x->text, h->first - 1)].x
				: x,
			how);
		if (test)
			term_add(m, cases,
				 TERM(m,
				      " WHEN my_state('step') BETWEEN % AND % AND % THEN "
				      "coalesce(%,%)",
				      h->from + 1, h->end, test, saves, h->first + 1));
	}
}

/* The statements of an inner block begin later, so its handlers are tested first. */
const struct term *compile_handlers(struct emit *m)
{
	const struct code *c = &m->compiling->routine->code;
	struct term *cases = term_list(m, "");

	for (uint32_t from = c->steps_n; from-- > 0 && emit_ok(m); emit_spend(m, c->handlers_n))
		for (enum exactness how = BY_NUMBER; how <= BY_CLASS; how++)
			for (uint32_t i = 0; i < c->handlers_n; i++)
				if (c->handlers[i].from == from)
					add_handler(m, &c->handlers[i], how, cases);
	return c->handlers_n ? TERM(m, "CASE WHEN % THEN NULL% END", take_condition(m), cases)
			     : term_word(m, "NULL");
}

/* --- statements --- */

static const struct term *given(struct emit *m, const struct ast *signal, const char *name,
				const struct term *otherwise)
{
	for (const struct ast *a = signal->first; a; a = a->next)
		if (my_name_eq(a->first->text, slice_str(name)))
			return TERM(m,
				    "ifnull(%," FAIL(1231, "42000",
						     "Variable ''%'' can''t be set to the value of "
						     "''NULL''") ")",
				    resolve_shown(m, a->first->next), name);
	return otherwise;
}

const struct term *compile_signal(struct emit *m, const struct ast *x)
{
	const struct compiling *k = m->compiling;
	const struct code *c = &k->routine->code;
	struct slice named =
		!x->text.n || x->flags & AST_F_QUOTED
			? x->text
			: c->names[code_find(c, CODE_CONDITION, x->text, k->at)].x->text;
	bool warning = slice_begins(named, "01"), none = slice_begins(named, "02");
	const struct term *state = named.n ? term_text(m, named) : handled(m, ITEM_SQLSTATE),
			  *number = named.n ? term_number(m, warning ? 1642
							     : none  ? 1643
								     : 1644)
					    : handled(m, ITEM_NUMBER),
			  *message = x->word == W_RESIGNAL
					     ? handled(m, ITEM_MESSAGE)
					     : TERM(m, "'Unhandled user-defined % condition'",
						    warning ? "warning"
						    : none  ? "not found"
							    : "exception");

	if (!message)
		return term_word(m, FAIL(1645, "0K000", "RESIGNAL when handler not active"));
	const struct term *literal =
		TERM(m, CONDITION_SQL("%", "%") "%", given(m, x, "MYSQL_ERRNO", number), state,
		     given(m, x, "MESSAGE_TEXT", message));
	return TERM(m, "iif(substr(%,1,2)='01',my_state('warning',%),my_fail(%))", state, literal,
		    literal);
}

static struct scope_column diagnostic(struct emit *m, struct slice name)
{
	bool counts = slice_is(name, "ROW_COUNT"),
	     is_number = counts || slice_is(name, "NUMBER") || slice_is(name, "MYSQL_ERRNO");
	const struct term *value = counts ? term_word(m, "my_state('row_count')")
				   : slice_is(name, "NUMBER")		 ? term_number(m, 1)
				   : slice_is(name, "MYSQL_ERRNO")	 ? handled(m, ITEM_NUMBER)
				   : slice_is(name, "RETURNED_SQLSTATE") ? handled(m, ITEM_SQLSTATE)
				   : slice_is(name, "MESSAGE_TEXT")	 ? handled(m, ITEM_MESSAGE)
									 : term_word(m, "''");

	if (!counts && !handled(m, ITEM_NUMBER))
		compile_refuse(m, "GET DIAGNOSTICS of conditions outside of a handler");
	return (struct scope_column){.type = is_number ? my_type(MY_BIGINT) : collate_text(m).type,
				     .as = term_print(m, value)};
}

const struct term *compile_diagnostics(struct emit *m, const struct ast *x)
{
	struct term *effects = compile_effects(m);

	for (const struct ast *a = x->first; a; a = a->next)
		if (a->kind == AST_ASSIGN)
			term_add(m, effects,
				 compile_assign_from(m, a->first,
						     diagnostic(m, a->first->next->text)));
	return compile_in_order(m, effects, NULL);
}
