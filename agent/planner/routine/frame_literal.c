/* Variables in statements. */
#include "agent/planner/routine/frame.h"
#include "common/mysql/moment.h"
#include "common/mysql/number.h"

#include <stdio.h>
#include <string.h>

/* x, or -x; the text is copied. */
static void put_number(struct ast *x, enum ast_kind kind, const char *digits,
		       struct ast_memory *memory)
{
	bool negative = *digits == '-';
	size_t n = strlen(digits + negative);
	uint8_t *text = ast_allocate(memory, n + 1);
	struct ast *number = negative ? ast_allocate(memory, sizeof *number) : x;

	if (!text || !number) {
		x->kind = AST_NULL;
		return;
	}
	memcpy(text, digits + negative, n);
	if (negative) {
		*number = (struct ast){.at = x->at, .n = x->n};
		x->kind = AST_OP;
		x->word = S_MINUS;
		x->first = number;
		x->height = 1;
	}
	number->kind = kind;
	number->text = slice_of(text, n);
}

size_t frame_digits(const struct my_type *type, struct value v, char *ret_text)
{
	struct decimal d = {0};
	char text[400];

	if (v.type == VALUE_INT) {
		d = decimal_of_int(v.i);
	} else if (v.type == VALUE_TEXT) {
		decimal_read_key(v.s, &d);
	} else if (v.type == VALUE_REAL && !decimal_of_double(v.r, &d)) {
		int n = snprintf(text, sizeof text, "%.*f", type->scale, v.r);
		decimal_read(slice_of(text, (size_t)n), &d);
	}
	if (!type->open_scale || d.scale < type->scale)
		decimal_rescale(&d, type->scale, DECIMAL_ROUND, &d);
	return decimal_text(&d, ret_text);
}

static void put_bytes(struct ast *x, struct slice bytes, struct ast_memory *memory)
{
	struct ast *text = ast_allocate(memory, sizeof *text);

	if (!text)
		return;
	*text = (struct ast){.kind = AST_TEXT, .at = x->at, .n = x->n, .text = bytes};
	x->kind = AST_INTRODUCED;
	x->text = slice_str("binary");
	x->first = text;
	x->height = 1;
}

static void put_text(struct ast *x, const struct my_type *type, struct slice text)
{
	struct moment read;

	x->text = text;
	x->kind = AST_TEXT;
	x->word = my_type_text(*type) ? type->collation : 0;
	if (!my_type_moment(*type) ||
	    !(type->base == MY_TIME ? moment_read_time(text, &read) : moment_read(text, &read)))
		return;
	x->kind = AST_MOMENT;
	x->word = type->base == MY_DATE ? W_DATE : type->base == MY_TIME ? W_TIME : W_TIMESTAMP;
}

/* A string alone would lose what JSON, ENUM and SET mean. */
static void put_cast(struct ast *x, const struct my_type *type, struct slice text,
		     struct ast_memory *memory)
{
	struct ast *n = ast_allocate(memory, (2 + type->values_n) * sizeof *n);

	if (!n)
		return;
	n[0] = (struct ast){.kind = AST_TEXT, .at = x->at, .n = x->n, .text = text, .next = &n[1]};
	n[1] = (struct ast){.kind = AST_TYPE,
			    .word = type->base == MY_JSON   ? W_JSON
				    : type->base == MY_ENUM ? W_ENUM
							    : W_SET};
	for (uint32_t i = type->values_n; i-- > 0;) {
		n[2 + i] =
			(struct ast){.kind = AST_TEXT, .text = type->values[i], .next = n[1].first};
		n[1].first = &n[2 + i];
	}
	x->kind = AST_CAST;
	x->flags = type->base == MY_JSON ? 0 : AST_F_LOCAL | AST_F_IGNORE;
	x->first = n;
	x->height = 2;
}

void literal_put(struct ast *x, const struct my_type *type, const struct value *v,
		 struct ast_memory *memory)
{
	char digits[DECIMAL_TEXT_MAX + 1];
	uint64_t large;

	x->word = 0;
	x->kind = AST_NULL;
	x->text = (struct slice){0};
	if (v->type == VALUE_NULL)
		return;
	if (type->base == MY_DECIMAL) {
		digits[frame_digits(type, *v, digits)] = 0;
		put_number(x, strchr(digits, '.') ? AST_DECIMAL : AST_INTEGER, digits, memory);
	} else if (v->type == VALUE_INT) {
		snprintf(digits, sizeof digits, "%lld", (long long)v->i);
		put_number(x, AST_INTEGER, digits, memory);
		x->flags |= type->is_unsigned && my_type_whole(*type) ? AST_F_UNSIGNED : 0;
	} else if (v->type == VALUE_REAL) {
		value_real_text(v->r, digits, sizeof digits);
		put_number(x, AST_FLOAT, digits, memory);
	} else if (v->type == VALUE_TEXT && (type->base == MY_JSON || type->values)) {
		put_cast(x, type, v->s, memory);
	} else if (v->type == VALUE_TEXT) {
		put_text(x, type, v->s);
	} else if (my_type_whole(*type) && number_read_large(v->s, &large)) {
		snprintf(digits, sizeof digits, "%llu", (unsigned long long)large);
		put_number(x, AST_INTEGER, digits, memory);
	} else {
		put_bytes(x, v->s, memory);
	}
}

/* --- statements --- */

/* The step at which the names of the current statement are resolved. */
static uint32_t scope_of(const struct routine_frame *f)
{
	const struct code_step *s = f->at < f->code.steps_n ? &f->code.steps[f->at] : NULL;

	return s && s->kind == CODE_OPEN ? f->code.names[s->to].from : f->at;
}

static uint32_t variable_of(const struct routine_frame *f, const struct ast *x)
{
	return x->kind == AST_COLUMN && !x->first
		       ? code_find(&f->code, CODE_VARIABLE, x->text, scope_of(f))
		       : CODE_NONE;
}

/* r.a in FOR r IN …: the cursor that has the row, and the column's place. NULL: it is none. */
static const struct opened *field_of(const struct routine_frame *f, const struct ast *x,
				     uint32_t *ret_place)
{
	uint32_t record = x->kind == AST_COLUMN && x->first && !x->first->first
				  ? code_find(&f->code, CODE_RECORD, x->first->text, scope_of(f))
				  : CODE_NONE;
	const struct opened *o =
		record == CODE_NONE ? NULL : &f->cursors[f->code.names[record].cursor];

	for (uint32_t i = 0; o && o->names && i < o->columns_n; i++)
		if (my_name_eq(o->names[i], x->text)) {
			*ret_place = i;
			return o;
		}
	return NULL;
}

static bool put_field(const struct routine_frame *f, struct ast *x, struct ast_memory *memory)
{
	uint32_t place;
	const struct opened *o = field_of(f, x, &place);

	if (!o)
		return false;
	struct rd row = o->row;
	struct value v = value_get(&row);
	for (uint32_t i = 0; i < place; i++)
		v = value_get(&row);
	x->first = NULL;
	literal_put(x, &o->types[place], &v, memory);
	return true;
}

/* A column of the result has the variable's name. */
static void name_items(const struct routine_frame *f, struct ast *items, struct ast_memory *memory)
{
	for (struct ast *x = items->first; x; x = x->next) {
		struct ast *value =
			variable_of(f, x) != CODE_NONE ? ast_allocate(memory, sizeof *value) : NULL;
		if (!value)
			continue;
		*value = *x;
		value->next = NULL;
		x->kind = AST_ALIAS;
		x->first = value;
		x->height = 1;
	}
}

/* Is x a routine's variable or a record's field? A unary plus is ignored. */
static bool is_variable(const struct routine_frame *f, const struct ast *x)
{
	uint32_t place;

	while (x->kind == AST_OP && x->word == S_PLUS && !x->first->next)
		x = x->first;
	return variable_of(f, x) != CODE_NONE || field_of(f, x, &place);
}

static bool put(const struct routine_frame *f, struct ast *x, struct ast_memory *memory)
{
	struct ast *child = x->first;
	uint32_t i = variable_of(f, x);
	bool any = false;

	if (x->kind == AST_ITEMS)
		name_items(f, x, memory);
	switch (x->kind) {
	case AST_COLUMN:
		if (i == CODE_NONE)
			return put_field(f, x, memory);
		literal_put(x, &f->code.names[i].type, &f->locals[i].value, memory);
		return true;
	case AST_NAMES: /* columns of a table; so are the next ones */
	case AST_INSERTED:
	case AST_DEFAULT:
		return false;
	case AST_ASSIGN:
	case AST_MATCH:
		child = child ? child->next : NULL;
		break;
	case AST_BY: /* a number would mean a column by its place */
		if (!is_variable(f, child))
			break;
		child->kind = AST_NULL;
		child->first = NULL;
		return true;
	default:
		break;
	}
	for (; child; child = child->next) {
		any |= put(f, child, memory);
		/* MySQL reads a variable in LIMIT as unsigned, and NULL as 0. */
		if (x->kind == AST_LIMIT && (child->kind == AST_NULL || child->word == S_MINUS)) {
			put_number(child, AST_INTEGER, child->first ? "18446744073709551615" : "0",
				   memory);
			child->first = NULL;
			child->word = 0;
		}
	}
	return any;
}

static void take_into_out(struct ast *x, const struct ast *into)
{
	for (struct ast **at = &x->first; into && *at; at = &(*at)->next) {
		if (*at == into) {
			*at = into->next;
			return;
		}
		take_into_out(*at, into);
	}
}

bool frame_put(const struct routine_frame *f, struct ast *x, struct ast_memory *memory)
{
	bool rows = ast_is_query(x) || x->kind == AST_INSERT || x->kind == AST_UPDATE ||
		    x->kind == AST_DELETE || x->kind == AST_SET || x->kind == AST_DO ||
		    x->kind == AST_EXPLAIN || x->kind == AST_PREPARE || x->kind == AST_EXECUTE;

	take_into_out(x, code_into(x));
	if (rows || x->kind == AST_EVENT)
		return put(f, x, memory);
	if (x->kind == AST_SHOW && ast_find(x, AST_WHERE))
		return put(f, ast_find(x, AST_WHERE), memory);
	/* CREATE TABLE … SELECT */
	for (struct ast *child = x->first; child && x->kind == AST_CREATE_TABLE;
	     child = child->next)
		if (ast_is_query(child))
			return put(f, child, memory);
	return false;
}
