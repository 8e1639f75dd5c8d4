/* Comparisons of a column with number literals in stored definitions, where the column's values
 * are not SQLite's numbers: the literals get the column's stored form. */
#include "agent/planner/ddl/portable.h"
#include "agent/planner/expr/compare.h"
#include "common/mysql/decimal.h"
#include "common/mysql/number.h"

static bool read_literal(const struct ast *x, struct decimal *ret)
{
	bool minus = x->kind == AST_OP && x->word == S_MINUS && !x->first->next;

	x = minus ? x->first : x;
	if ((x->kind != AST_INTEGER && x->kind != AST_DECIMAL && x->kind != AST_FLOAT) ||
	    decimal_read(x->text, ret) != x->text.n)
		return false;
	ret->negative = minus && !decimal_is_zero(ret);
	return true;
}

static bool all_literals(const struct ast *x)
{
	struct decimal d;

	while (x && read_literal(x, &d))
		x = x->next;
	return !x;
}

/* Writes a literal for a column that stores integers from 2^63 on as 8-byte blobs. A ninth byte
 * makes a fraction sort between two such integers, and a value beyond 64 bits after all of them. */
static void put_large(struct emit *m, const struct decimal *d)
{
	uint8_t bytes[NUMBER_LARGE_BYTES + 1] = {0};
	char text[DECIMAL_TEXT_MAX];
	struct decimal whole = *d;
	bool cut;

	decimal_rescale(d, 0, DECIMAL_CUT, &whole);
	uint64_t v = d->negative ? 0 : decimal_unsigned(&whole, &cut);
	if (v <= INT64_MAX) {
		bool is_whole = decimal_compare(&whole, d) == 0;
		emit_slice(m, slice_of(text, decimal_text(is_whole ? &whole : d, text)));
		return;
	}
	number_write_large(v, bytes);
	emit_blob(m, slice_of(bytes, NUMBER_LARGE_BYTES + (cut || decimal_compare(&whole, d))));
}

static void put_literal(struct emit *m, const struct ast *x, struct my_type t)
{
	char key[DECIMAL_KEY_MAX];
	struct decimal d;

	if (!read_literal(x, &d))
		return;
	if (my_type_keyed(t))
		emit_text(m, slice_of(key, decimal_key(&d, t.length - t.scale, t.scale, key)));
	else
		put_large(m, &d);
}

/* NULL unless x is a column with such a stored form. *ret_row: "NEW.", "OLD." or "". */
static const struct my_column *column_of(const struct emit *m, const struct my_table *t,
					 const struct ast *x, const char **ret_row)
{
	const struct ast *row = x->kind == AST_COLUMN ? ast_find(x, AST_QUALIFIER) : NULL;

	*ret_row = !row || !m->row			     ? ""
		   : my_name_eq(row->text, slice_str("NEW")) ? "NEW."
		   : my_name_eq(row->text, slice_str("OLD")) ? "OLD."
							     : "";
	t = **ret_row ? m->row : t;
	uint32_t i = t && x->kind == AST_COLUMN ? my_table_column(t, x->text) : UINT32_MAX;
	if (i == UINT32_MAX || t->columns[i].flags & MY_FREE)
		return NULL;
	struct typed typed = {.type = t->columns[i].type};
	return typed_is_large(typed) || my_type_keyed(typed.type) ? &t->columns[i] : NULL;
}

bool define_portable_compare(struct emit *m, const struct my_table *t, const struct ast *x)
{
	const struct ast *second = x->first->next, *literal = second;
	const char *sign = compare_sign(x->word), *row;
	bool in = x->word == W_IN && second->kind == AST_LIST;
	struct decimal d;

	if (!sign && !in && x->word != W_BETWEEN)
		return false;
	bool mirrored = sign && read_literal(x->first, &d);
	const struct my_column *c = column_of(m, t, mirrored ? second : x->first, &row);
	literal = in ? second->first : literal;
	if (!c || (!mirrored && !all_literals(literal)))
		return false;
	emit_put(m, "(");
	if (mirrored) {
		put_literal(m, x->first, c->type);
		emit_put(m, sign);
	}
	emit_put(m, row);
	emit_name(m, c->name);
	if (!mirrored) {
		emit_put(m, x->flags & AST_F_NOT ? " NOT" : "");
		emit_put(m, sign ? sign : in ? " IN (" : " BETWEEN ");
		for (; literal; literal = literal->next) {
			put_literal(m, literal, c->type);
			emit_put(m, !literal->next ? "" : in ? "," : " AND ");
		}
	}
	emit_put(m, in ? "))" : ")");
	return true;
}
