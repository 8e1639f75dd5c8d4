#include "agent/planner/expr/variable.h"

#include "agent/planner/context/settings.h"
#include "agent/planner/ddl/database.h"
#include "agent/planner/expr/call/call.h"
#include "agent/planner/expr/collate.h"
#include "agent/planner/expr/constant.h"
#include "common/mysql/number.h"

/* A decimal or a large whole number of the user's is written like a literal. */
static bool exact_variable(struct emit *m, const struct ast *x, struct typed *ret)
{
	const struct variable *v =
		x->kind == AST_VARIABLE ? variables_own(m->c->session->variables, x->text) : NULL;

	if (!v || v->as.base == MY_UNKNOWN)
		return false;
	bool negative = v->text.len > 0 && v->text.data[0] == '-',
	     is_decimal = v->as.base == MY_DECIMAL;
	struct ast number_of = {.kind = is_decimal ? AST_DECIMAL : AST_INTEGER,
				.text = slice_of(v->text.data + negative, v->text.len - negative)};
	*ret = negative ? constant_negative(m, &number_of) : constant_resolve(m, &number_of);
	ret->type.is_unsigned = !is_decimal;
	ret->loose = is_decimal;
	ret->coercion = 2;
	return true;
}

static struct typed constant(struct emit *m, struct value v)
{
	char digits[NUMBER_TEXT_MAX];

	switch (v.type) {
	case VALUE_NULL:
		return typed_with(typed_of(MY_NULL), term_word(m, "NULL"));
	case VALUE_INT:
		return typed_with(typed_constant(MY_BIGINT, 20), term_number(m, v.i));
	case VALUE_REAL:
		return VALUE(m, typed_constant(MY_DOUBLE, 23), "%",
			     emit_keep(m, slice_of(digits, number_text(v.r, digits))));
	case VALUE_TEXT:
		return typed_with(typed_constant(MY_VARCHAR, v.s.n),
				  term_text(m, emit_keep(m, v.s)));
	default:
		return typed_with(typed_constant(MY_VARBINARY, v.s.n), term_blob(m, v.s));
	}
}

/* MySQL 8.4's type for a system variable, where its value `v` suggests another. */
static bool typed_as_mysql(struct emit *m, const struct ast *x, struct slice name, struct value v,
			   struct typed *ret)
{
	struct slice shown;
	const struct setting *s = variables_shown(m->c->session->variables, name, &shown);

	if (!s)
		return false;
	if (s->kind == SETTING_REAL) {
		*ret = constant(m, value_real(number_of_text(shown)));
		ret->type.scale = 6;
	} else if (call_is(x, "enforce_gtid_consistency event_scheduler gtid_mode "
			      "session_track_gtids session_track_transaction_info")) {
		*ret = typed_with(collate_text(m), term_text(m, emit_keep(m, shown)));
	} else if (s->kind == SETTING_WHOLE && v.type == VALUE_TEXT) {
		*ret = constant_resolve(
			m, &(struct ast){.kind = AST_INTEGER, .text = emit_keep(m, shown)});
	} else if (v.type == VALUE_INT) {
		*ret = constant(m, v);
		ret->type.is_unsigned = !slice_is(shown, "ON") && !slice_is(shown, "OFF");
	} else {
		return false;
	}
	return true;
}

static void refuse_unknown(struct emit *m, const struct ast *x)
{
	emit_fail(m, 1193, "HY000", "Unknown system variable '%.*s'",
		  (int)(x->text.n < 64 ? x->text.n : 64), (const char *)x->text.p);
}

/* The settings that a stored program keeps from its creation. */
static bool of_program(struct emit *m, const struct ast *x, struct typed *ret)
{
	size_t at = m->out->len;

	if (x->word == W_GLOBAL)
		return false;
	if (m->locals && call_is(x, "sql_mode"))
		sql_mode_write(m->c->session->variables->modes, m->out);
	else if (m->collation && call_is(x, "collation_connection"))
		emit_put(m, collation_of(m->collation)->name);
	else if (m->collation && call_is(x, "character_set_connection"))
		emit_put(m, collation_of(m->collation)->charset);
	else
		return false;
	*ret = typed_with(collate_text(m), term_text(m, emit_take(m, at)));
	return true;
}

/* In a trigger. `passed` is the writer's value, or NULL for other protocols, which get the default.
 */
static struct typed of_writer(struct emit *m, const struct ast *x, const struct term *passed)
{
	struct value v = value_null();
	struct variables defaults;

	variables_init(&defaults);
	if (!variables_get(&defaults, x->text, &v))
		refuse_unknown(m, x);
	else if (!m->c->session->applications ||
		 call_is(x, "error_count identity last_insert_id warning_count"))
		emit_fail(m, 1235, "42000",
			  "This version of drover doesn't yet support '@@%.*s in triggers'",
			  (int)x->text.n, (const char *)x->text.p);
	const struct setting *s = variables_shown(&defaults, x->text, &(struct slice){0});
	struct typed t = s && s->kind == SETTING_REAL ? typed_of(MY_DOUBLE)
			 : v.type == VALUE_INT	      ? typed_of(MY_BIGINT)
						      : collate_text(m);
	t.term = TERM(m, "CAST(ifnull(%,%) AS %)", passed, constant(m, v),
		      typed_is_text(t) ? "TEXT" : "NUMERIC");
	variables_done(&defaults);
	return t;
}

struct typed variable_resolve(struct emit *m, const struct ast *x)
{
	struct value v;
	struct typed t = typed_of(MY_NULL);
	struct buf name;

	if (x->kind == AST_VARIABLE && assigned_read(m, x, &t))
		return t;
	if (x->kind == AST_SYSTEM && of_program(m, x, &t))
		return t;
	if (x->kind == AST_SYSTEM && assigned_read(m, x, &t))
		return of_writer(m, x, t.term);
	m->d->uncacheable = true;
	if (exact_variable(m, x, &t))
		return t;
	buf_init(&name, 256);
	buf_printf(&name, "%s%.*s",
		   x->kind != AST_SYSTEM ? "@"
		   : x->word == W_GLOBAL ? "@@global."
					 : "@@",
		   (int)x->text.n, (const char *)x->text.p);
	bool found = buf_ok(&name) && variables_get(m->c->session->variables, buf_slice(&name), &v);
	bool is_typed = found && m->c->session->variables->defaults.compat &&
			typed_as_mysql(m, x, buf_slice(&name), v, &t);
	buf_done(&name);
	if (is_typed)
		return t;
	if (!found) {
		refuse_unknown(m, x);
		return t;
	}
	if (x->kind == AST_SYSTEM && x->word != W_GLOBAL)
		database_variable(m, x->text, &v);
	const struct variable *own =
		x->kind == AST_VARIABLE ? variables_own(m->c->session->variables, x->text) : NULL;
	if (own && own->type == VALUE_BLOB)
		v.type = VALUE_BLOB;
	t = constant(m, v);
	t.coercion = x->kind == AST_SYSTEM ? 3 : 2;
	/* A column's collation goes first, where MySQL would reject the mix. */
	struct typed like = collate_text(m);
	if (own && own->text_as.base != MY_UNKNOWN)
		like.type = own->text_as;
	if (typed_is_text(t) && (like.type.collation != t.type.collation ||
				 like.type.collation != collate_text(m).type.collation)) {
		collate_copy(&t, like);
		t.coercion = 3;
	}
	return t;
}
