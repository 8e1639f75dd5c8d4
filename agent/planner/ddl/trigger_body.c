/* The statements of a trigger's body. A statement is written in MySQL's SQL first, with
 * values in the place of variables, and read again. */
#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/trigger.h"
#include "agent/planner/expr/function.h"
#include "agent/planner/query/select.h"
#include "common/mysql/number.h"

#include <stdio.h>
#include <string.h>

#define TRIGGER_BYTES_MAX (1u << 20)
#define LOCALS_MAX 256
#define PLACES_MAX 1024

struct trigger_local {
	struct slice name; /* .p NULL: the column `column` of NEW */
	uint32_t column;
	struct slice value; /* an expression in MySQL's SQL */
};

struct body {
	struct emit *m;
	const struct catalog *c;
	const struct my_table *t;
	const struct trigger *trigger;
	const bool *stored;
	bool *given; /* by column: this INSERT trigger sets it in NEW; NULL for other triggers */
	struct trigger_local locals[LOCALS_MAX];
	uint32_t locals_n;
	unsigned kept_n;
};

static void refuse(struct emit *m, const char *what)
{
	emit_fail(m, 1235, "42000", "This version of drover doesn't yet support '%s in triggers'",
		  what);
}

/* A text of these parts; the last one is NULL. */
static struct slice text_of(struct emit *m, const struct slice *const *parts)
{
	struct slice text = {0};
	struct buf b;

	buf_init(&b, TRIGGER_BYTES_MAX);
	for (; *parts; parts++)
		buf_append(&b, (*parts)->p, (*parts)->n);
	if (buf_ok(&b))
		text = emit_keep(m, buf_slice(&b));
	else
		refuse(m, "statements of this size");
	buf_done(&b);
	return text;
}

#define TEXT(m, ...) text_of(m, (const struct slice *const[]){__VA_ARGS__, NULL})
#define S(text) (&(const struct slice){.p = (const uint8_t *)(text), .n = sizeof(text) - 1})

/* --- variables --- */

static struct trigger_local *find(struct body *b, struct slice name, uint32_t column)
{
	for (uint32_t i = b->locals_n; i-- > 0;) {
		struct trigger_local *v = &b->locals[i];
		if (name.p ? v->name.p && my_name_eq(v->name, name)
			   : !v->name.p && v->column == column)
			return v;
	}
	return NULL;
}

static struct trigger_local *declare(struct body *b, struct slice name, uint32_t column,
				     struct slice value)
{
	if (b->locals_n == LOCALS_MAX) {
		refuse(b->m, "this many variables");
		return NULL;
	}
	b->locals[b->locals_n] = (struct trigger_local){name, column, value};
	return &b->locals[b->locals_n++];
}

struct body_edit {
	uint32_t at, n;
	struct slice text;
};

struct places {
	struct body_edit all[PLACES_MAX];
	uint32_t n;
};

static bool is_row(const struct ast *column, const char *name)
{
	const struct ast *row = ast_find(column, AST_QUALIFIER);

	return row && my_name_eq(row->text, slice_str(name));
}

/* What a column's name stands for; .p NULL: for itself. */
static struct slice value_of(struct body *b, const struct ast *x)
{
	struct emit *m = b->m;
	uint32_t column = UINT32_MAX;

	if (is_row(x, "NEW"))
		column = my_table_column(b->t, x->text);
	else if (ast_find(x, AST_QUALIFIER))
		return (struct slice){0};
	const struct trigger_local *v = NULL;
	if (!is_row(x, "NEW"))
		v = find(b, x->text, column);
	else if (column != UINT32_MAX)
		v = find(b, (struct slice){0}, column);
	if (v)
		return v->value;
	if (column == UINT32_MAX)
		return (struct slice){0};
	if (b->given && b->given[column] && !(b->stored && b->stored[column]) &&
	    trigger_keeps_null(&b->t->columns[column]))
		return TEXT(m, S(TRIGGER_GIVEN "('"), &b->t->columns[column].name, S("')"));
	if (!b->stored || !b->stored[column])
		return (struct slice){0};
	return TEXT(m, S(TRIGGER_STORED "('"), &b->t->name, S("','"), &b->t->columns[column].name,
		    S("')"));
}

/* "@a" */
static struct slice variable_name(const struct body *b, const struct ast *x)
{
	return slice_of(b->trigger->sql.p + x->at, x->n);
}

/* @a is known if the trigger has set it: SQLite's triggers do not see those of the session. */
static struct slice value_of_variable(struct body *b, const struct ast *x)
{
	const struct trigger_local *v = find(b, variable_name(b, x), 0);

	if (v)
		return v->value;
	refuse(b->m, "session variables");
	return (struct slice){0};
}

static void collect(struct body *b, const struct ast *x, struct places *places)
{
	const struct ast *child = x->kind == AST_ASSIGN ? x->first->next : x->first;
	struct slice value = x->kind == AST_COLUMN     ? value_of(b, x)
			     : x->kind == AST_VARIABLE ? value_of_variable(b, x)
						       : (struct slice){0};

	if (x->kind == AST_NAMES)
		return;
	if (value.p && places->n == PLACES_MAX)
		refuse(b->m, "statements of this size");
	else if (value.p)
		places->all[places->n++] = (struct body_edit){x->at, x->n, value};
	for (; child && !value.p; child = child->next)
		collect(b, child, places);
}

/* The text of a part of the body, with values for the variables. `left_out`: parts of it that are
 * not wanted. */
static struct slice resolved_without(struct body *b, const struct ast *x,
				     const struct ast *const *left_out, size_t left_out_n)
{
	struct places *places = emit_memory(b->m, sizeof *places);
	const uint8_t *sql = b->trigger->sql.p;
	struct slice text = {0};
	uint32_t at = x->at, end = x->at + x->n;
	struct buf out;

	if (!places)
		return text;
	collect(b, x, places);
	for (size_t i = 0; i < left_out_n && places->n < PLACES_MAX; i++)
		if (left_out[i])
			places->all[places->n++] =
				(struct body_edit){left_out[i]->at, left_out[i]->n, slice_str(" ")};
	buf_init(&out, TRIGGER_BYTES_MAX);
	while (at < end) {
		const struct body_edit *next = NULL;
		for (uint32_t i = 0; i < places->n; i++)
			if (places->all[i].at >= at && (!next || places->all[i].at < next->at))
				next = &places->all[i];
		uint32_t to = next ? next->at : end;
		buf_append(&out, sql + at, to - at);
		if (next)
			buf_append(&out, next->text.p, next->text.n);
		at = next ? next->at + next->n : end;
	}
	if (buf_ok(&out))
		text = emit_keep(b->m, buf_slice(&out));
	else
		refuse(b->m, "statements of this size");
	buf_done(&out);
	return text;
}

static struct slice resolved(struct body *b, const struct ast *x)
{
	return resolved_without(b, x, NULL, 0);
}

/* --- expressions --- */

/* In SQLite's SQL. */
static void put_expression(struct body *b, struct slice text)
{
	if (emit_ok(b->m) && !trigger_put_expression(b->m, text))
		emit_unsupported(b->m, REASON_UNSUPPORTED_IN_TRIGGER,
				 "'functions that SQLite lacks in triggers'");
}

/* Could the expression have another value when it is evaluated again? */
static bool changes(const struct ast *x)
{
	return function_reads(x) || function_is_random(x);
}

/* Saves the expression's current value in sqlite_sequence. Returns a placeholder that reads it. */
static struct slice keep(struct body *b, struct slice text)
{
	char number[24];
	struct emit *m = b->m;

	snprintf(number, sizeof number, "#%u", b->kept_n++);
	struct slice end = slice_str(number);
	struct slice name = TEXT(m, &b->trigger->name, &end);
	EMIT(m, "INSERT INTO sqlite_sequence(name,seq) SELECT $t,", name);
	put_expression(b, text);
	emit_put(m, "; ");
	return TEXT(m, S(TRIGGER_KEPT "('"), &name, S("')"));
}

static void put_forget(struct body *b)
{
	struct emit *m = b->m;

	if (!b->kept_n)
		return;
	emit_put(m, "DELETE FROM sqlite_sequence WHERE name GLOB ");
	emit_text(m, TEXT(m, &b->trigger->name, S("#[0-9]*")));
	emit_put(m, "; ");
}

/* Sets a variable, if `when` is true. `whole`: the trigger does nothing else. */
static void assign(struct body *b, struct trigger_local *v, struct slice value, bool is_new,
		   struct slice when)
{
	struct slice sql;

	if (!v || !emit_ok(b->m))
		return;
	const struct ast *x = define_parse_expression(b->m, value, &sql);
	if (when.n)
		value = TEXT(b->m, S("CASE WHEN "), &when, S(" THEN "), &value, S(" ELSE "),
			     &v->value, S(" END"));
	bool alone = is_new && b->trigger->body->kind == AST_SET && !b->trigger->body->first->next;
	if (x && changes(x) && !alone)
		value = keep(b, value);
	v->value = TEXT(b->m, S("("), &value, S(")"));
}

/* --- statements --- */

static void put_set(struct body *b, const struct ast *x, struct slice when)
{
	for (const struct ast *a = x->first; a && emit_ok(b->m); a = a->next) {
		const struct ast *column = a->kind == AST_ASSIGN ? a->first : NULL;
		if (column && column->kind == AST_VARIABLE) {
			struct slice name = variable_name(b, column);
			struct trigger_local *own = find(b, name, 0);
			own = own ? own : declare(b, name, 0, slice_str("NULL"));
			assign(b, own, resolved(b, column->next), false, when);
			continue;
		}
		bool of_new = column && column->kind == AST_COLUMN && is_row(column, "NEW");
		if (!column || column->kind != AST_COLUMN || (!of_new && column->first)) {
			refuse(b->m, "SET of a session variable");
			return;
		}
		uint32_t i = of_new ? my_table_column(b->t, column->text) : 0;
		struct slice variable = {0};
		if (!of_new)
			variable = column->text;
		struct trigger_local *v = find(b, variable, i);
		if (!v && !of_new) {
			emit_fail(b->m, 1193, "HY000", "Unknown system variable '%.*s'",
				  (int)column->text.n, (const char *)column->text.p);
			return;
		}
		if (!v) {
			struct slice was = value_of(b, column), name = b->t->columns[i].name;
			if (!was.p)
				was = TEXT(b->m, S("NEW.`"), &name, S("`"));
			v = declare(b, (struct slice){0}, i, was);
		}
		assign(b, v, resolved(b, column->next), of_new, when);
	}
}

static void put_declare(struct body *b, const struct ast *x)
{
	const struct ast *names = ast_find(x, AST_NAMES), *type = ast_find(x, AST_TYPE),
			 *value = type ? type->next : NULL;

	if (x->word || !names || !type) {
		refuse(b->m, "cursors, conditions and handlers");
		return;
	}
	struct slice text = value ? resolved(b, value) : slice_str("NULL");
	for (const struct ast *name = names->first; name; name = name->next) {
		struct trigger_local *v = declare(b, name->text, 0, slice_str("NULL"));
		assign(b, v, text, false, (struct slice){0});
	}
}

/* SELECT a, b INTO x, y FROM t: a query for each, which leaves the variable as it is without a row.
 */
static void put_select(struct body *b, const struct ast *x, struct slice when)
{
	const struct ast *into = ast_find(x, AST_INTO), *items = ast_find(x, AST_ITEMS),
			 *item = items->first, *left_out[64];

	if (!into)
		emit_fail(b->m, 1415, "0A000", "Not allowed to return a result set from a trigger");
	if (!into || !into->first || into->first->kind != AST_NAME) {
		refuse(b->m, "this SELECT");
		return;
	}
	/* COUNT(*) is 0 without a row. */
	bool always =
		select_aggregates(items) && !ast_find(x, AST_GROUP) && !ast_find(x, AST_HAVING);
	left_out[0] = into;
	for (const struct ast *name = into->first; name && item && emit_ok(b->m);
	     name = name->next, item = item->next) {
		struct trigger_local *v = find(b, name->text, 0);
		struct slice value = resolved(b, item->kind == AST_ALIAS ? item->first : item);
		if (!v) {
			emit_fail(b->m, 1327, "42000", "Undeclared variable: %.*s",
				  (int)name->text.n, (const char *)name->text.p);
			return;
		}
		left_out[1] = items;
		/* "SELECT  FROM t WHERE …" */
		struct slice rest = resolved_without(b, x, left_out, 2);
		if (rest.n < 6)
			return;
		rest = slice_from(rest, 6);
		value = TEXT(b->m, S("(SELECT "), &value, S(" "), &rest, S(")"));
		if (!always)
			value = TEXT(b->m, S("CASE WHEN EXISTS(SELECT 1 "), &rest, S(") THEN "),
				     &value, S(" ELSE "), &v->value, S(" END"));
		assign(b, v, value, false, when);
	}
}

/* The message has to be known beforehand: values in it become dots. */
static void put_message(struct buf *to, const struct ast *x)
{
	bool joins = x->kind == AST_CALL ? my_name_eq(x->text, slice_str("CONCAT"))
					 : x->kind == AST_OP && x->word == S_CONCAT;

	if (x->kind == AST_TEXT)
		buf_append(to, x->text.p, x->text.n);
	else if (!joins)
		buf_append(to, "…", strlen("…"));
	for (const struct ast *child = joins ? x->first : NULL; child; child = child->next)
		put_message(to, child);
}

static void put_signal(struct body *b, const struct ast *x, struct slice when)
{
	struct slice none = slice_str("'Unhandled user-defined exception condition'"), sql;
	struct slice message = none, number = slice_str("1644");
	struct emit *m = b->m;
	struct err signal;
	struct buf text;

	if (x->text.n != 5) {
		refuse(m, "SIGNAL without an SQLSTATE");
		return;
	}
	for (const struct ast *a = x->first; a; a = a->next) {
		if (my_name_eq(a->first->text, slice_str("MESSAGE_TEXT")))
			message = resolved(b, a->first->next);
		else if (my_name_eq(a->first->text, slice_str("MYSQL_ERRNO")) &&
			 a->first->next->kind == AST_INTEGER && a->first->next->text.n <= 4)
			number = a->first->next->text;
	}
	const struct ast *value = define_parse_expression(m, message, &sql);
	buf_init(&text, TRIGGER_BYTES_MAX);
	if (value)
		put_message(&text, value);
	err_quote(&signal, ERR_SQL, buf_slice(&text));
	signal.detail.number = (uint16_t)number_read_int(number);
	slice_copy(x->text, signal.detail.state, sizeof signal.detail.state);
	emit_put(m, "SELECT RAISE(ABORT, ");
	emit_condition(m, &signal);
	emit_put(m, ")");
	emit_put(m, when.n ? " WHERE " : "");
	if (when.n)
		put_expression(b, when);
	emit_put(m, "; ");
	buf_done(&text);
}

static void put_change(struct body *b, const struct ast *x, struct slice when)
{
	struct slice text = resolved(b, x), sql;
	struct emit *m = b->m;
	const struct ast *again = emit_ok(m) ? define_parse(m, text, &sql) : NULL;

	if (again && !trigger_put_change(m, b->c, again, when))
		emit_unsupported(m, REASON_UNSUPPORTED_IN_TRIGGER,
				 "'functions that SQLite lacks, and changes with JOIN, ORDER BY or "
				 "LIMIT, in triggers'");
}

/* --- control --- */

static void put_statement(struct body *b, const struct ast *x, struct slice when);

static void put_block(struct body *b, const struct ast *block, struct slice when)
{
	uint32_t outside = b->locals_n;

	for (const struct ast *x = block->first; x; x = x->next)
		put_statement(b, x, when);
	/* The block's variables go out of scope; its assignments to NEW remain. */
	uint32_t n = outside;
	for (uint32_t i = outside; i < b->locals_n; i++)
		if (!b->locals[i].name.p)
			b->locals[n++] = b->locals[i];
	b->locals_n = n;
}

/* Each branch of IF or CASE runs if its own condition is true and none before it was. */
static void put_branches(struct body *b, const struct ast *x, struct slice when)
{
	const struct ast *operand = ast_find(x, AST_OPERAND);
	struct slice with = operand ? resolved(b, operand->first) : (struct slice){0};
	struct slice before = when.n ? TEXT(b->m, S("("), &when, S(") AND ")) : slice_str("");

	for (const struct ast *branch = x->first; branch && emit_ok(b->m); branch = branch->next) {
		bool last = branch->kind == AST_ELSE;
		struct slice condition = slice_str("1"), sql;
		if (branch->kind == AST_OPERAND)
			continue;
		if (!last)
			condition = resolved(b, branch->first);
		if (!last && operand)
			condition = TEXT(b->m, S("("), &with, S(")=("), &condition, S(")"));
		const struct ast *value = define_parse_expression(b->m, condition, &sql);
		if (value && changes(value))
			condition = keep(b, condition);
		put_block(b, last ? branch->first : branch->first->next,
			  TEXT(b->m, &before, S("("), &condition, S(")")));
		before = TEXT(b->m, &before, S("NOT IFNULL(("), &condition, S("),0) AND "));
	}
}

static void put_statement(struct body *b, const struct ast *x, struct slice when)
{
	if (!emit_ok(b->m))
		return;
	switch (x->kind) {
	case AST_BLOCK:
		put_block(b, x, when);
		break;
	case AST_IF:
	case AST_CASE:
		put_branches(b, x, when);
		break;
	case AST_SET:
		put_set(b, x, when);
		break;
	case AST_DECLARE:
		put_declare(b, x);
		break;
	case AST_SELECT:
		put_select(b, x, when);
		break;
	case AST_SIGNAL:
		put_signal(b, x, when);
		break;
	case AST_INSERT:
	case AST_UPDATE:
	case AST_DELETE:
		put_change(b, x, when);
		break;
	case AST_BEGIN:
	case AST_END:
		emit_fail(
			b->m, 1422, "HY000",
			"Explicit or implicit commit is not allowed in stored function or trigger");
		break;
	default:
		refuse(b->m, "this statement");
	}
}

static void put_new_value(struct body *b, const struct trigger_local *v)
{
	struct slice sql;
	const struct ast *x = define_parse_expression(b->m, v->value, &sql);

	if (!x || !trigger_put_stored(b->m, b->t, &b->t->columns[v->column], x))
		emit_unsupported(b->m, REASON_UNSUPPORTED_IN_TRIGGER,
				 "'functions that SQLite lacks in triggers'");
}

/* What the body has set of NEW. */
static void put_new(struct body *b)
{
	struct slice mark = define_joined(b->m, b->t->name, slice_str(""), "#set");
	struct emit *m = b->m;
	const char *between = " SET ";

	EMIT(m, "INSERT INTO sqlite_sequence(name,seq) VALUES($t,0); UPDATE $n", mark, b->t->name);
	for (uint32_t i = 0; i < b->locals_n && emit_ok(m); i++) {
		if (b->locals[i].name.p)
			continue;
		emit_put(m, between);
		EMIT(m, "$n=", b->t->columns[b->locals[i].column].name);
		put_new_value(b, &b->locals[i]);
		between = ",";
	}
	EMIT(m, " WHERE _rowid_=NEW._rowid_; DELETE FROM sqlite_sequence WHERE name=$t; ", mark);
}

void trigger_put_body(struct emit *m, const struct catalog *c, const struct my_table *t,
		      const struct trigger *trigger, const bool *stored)
{
	struct body *b = emit_memory(m, sizeof *b);

	if (!b)
		return;
	b->m = m;
	b->c = c;
	b->t = t;
	b->trigger = trigger;
	b->stored = stored;
	if (trigger->sets && trigger->event == W_INSERT)
		b->given = emit_memory(m, t->columns_n + 1);
	if (b->given)
		trigger_sets(t, trigger->body, b->given);
	put_statement(b, trigger->body, (struct slice){0});
	if (emit_ok(m) && trigger->sets)
		put_new(b);
	put_forget(b);
}
