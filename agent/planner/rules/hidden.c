#include "agent/planner/rules/hidden.h"

#include "agent/planner/ddl/define.h"
#include "agent/planner/ddl/unindexed.h"
#include "agent/planner/expr/resolve.h"
#include "common/mysql/collation.h"

#include <string.h>

#define VARCHAR_MAX 768 /* characters in a key */

static bool is_in_key(const struct my_table *t, uint32_t column)
{
	for (uint32_t k = 0; k < t->keys_n; k++)
		for (uint32_t i = 0; i < t->keys[k].parts_n; i++)
			if (t->keys[k].parts[i].column == column)
				return true;
	return false;
}

/* The type in which a column holds every value of the expression. */
static struct my_type type_of(struct emit *m, const struct my_table *t, struct slice text)
{
	struct emit inner = *m;
	const struct ast *x = define_parse_expression(m, text, &inner.sql);
	struct scope scope = {
		.tables = scope_of_table(m, &(struct catalog_table){.table = *t}, t->name)};

	if (unindexed_is_array(x))
		return my_type(MY_TINYINT);
	inner.scope = &scope;
	inner.collation = t->collation;
	inner.unrevised = !t->revised;
	inner.uncorrected = !t->corrected;
	struct my_type type = x ? typed_result(resolve_value(&inner, x)).type : my_type(MY_UNKNOWN);
	m->rc = m->rc ? m->rc : inner.rc;
	bool string = my_type_text(type) || my_type_binary(type);
	if (type.base <= MY_NULL || type.base == MY_JSON || (string && type.length > VARCHAR_MAX))
		emit_unsupported(m, REASON_UNSUPPORTED_KEY,
				 "'keys on expressions' of this type or length; use CAST");
	if (string) {
		type.base = my_type_text(type) ? MY_VARCHAR : MY_VARBINARY;
	} else if (my_type_whole(type)) {
		type.base = MY_BIGINT;
		type.length = 20;
	} else if (type.base == MY_FLOAT || type.base == MY_DOUBLE) {
		type = my_type(MY_DOUBLE);
	}

	return type;
}

/* Keys share the column of an expression, so that only the first one rewrites the table. A key
 * cannot have a column twice. UINT32_MAX: there is none. */
static uint32_t find_shared(const struct my_table *t, const struct my_key *key, struct slice text)
{
	uint32_t found = UINT32_MAX;

	for (uint32_t i = 0; i < t->columns_n; i++)
		if (my_column_is_hidden(&t->columns[i]) && slice_eq(t->columns[i].generated, text))
			found = i;
	for (uint32_t i = 0; i < key->parts_n; i++)
		if (key->parts[i].column == found)
			return UINT32_MAX;
	return found;
}

static void add(struct emit *m, struct my_table *t, const struct my_key *key, struct my_part *part)
{
	struct slice name, text = slice_of(part->expression.p + 1, part->expression.n - 2);

	part->expression = (struct slice){0};
	part->column = find_shared(t, key, text);
	if (part->column != UINT32_MAX)
		return;
	for (unsigned n = 0;; n++) {
		size_t at = m->out->len;
		emit_printf(m, MY_HIDDEN_PREFIX "%u", n);
		name = emit_take(m, at);
		if (my_table_column(t, name) == UINT32_MAX || !emit_ok(m))
			break;
	}

	part->column = t->columns_n++;
	t->columns[part->column] = (struct my_column){
		.name = name, .flags = MY_VIRTUAL | MY_INVISIBLE, .generated = text};
}

void hidden_update(struct emit *m, struct my_table *t, uint32_t **from)
{
	size_t room = t->columns_n;

	for (uint32_t k = 0; k < t->keys_n; k++)
		room += t->keys[k].parts_n;
	struct my_column *columns = emit_memory(m, room * sizeof *columns);
	uint32_t *places = emit_memory(m, room * sizeof *places);
	if (!columns || !places)
		return;
	t->columns = memcpy(columns, t->columns, t->columns_n * sizeof *columns);
	memset(places, 0xff, room * sizeof *places);
	if (from)
		*from = memcpy(places, *from, t->columns_n * sizeof *places);
	for (uint32_t k = 0; k < t->keys_n; k++)
		for (uint32_t i = 0; i < t->keys[k].parts_n; i++)
			if (t->keys[k].parts[i].column == UINT32_MAX)
				add(m, t, &t->keys[k], &t->keys[k].parts[i]);
	for (uint32_t i = t->columns_n; i-- > 0 && emit_ok(m);) {
		if (!my_column_is_hidden(&columns[i]))
			continue;
		if (is_in_key(t, i)) {
			columns[i].type = type_of(m, t, columns[i].generated);
		} else {
			my_table_forget_column(t, i);
			memmove(places + i, places + i + 1, (t->columns_n - i) * sizeof *places);
		}
	}
}

/* Is x the key's expression? Never if it has a TIMESTAMP or a division: the stored value was
 * converted in the writer's time zone, or rounded. */
static bool is_same(struct emit *m, const struct scope_table *t, const struct ast *x,
		    const struct ast *key)
{
	const struct scope_table *table = NULL;

	if (x->kind != key->kind || x->word != key->word || x->flags != key->flags ||
	    x->word == S_SLASH ||
	    !(x->kind == AST_TEXT ? slice_eq : my_name_eq)(x->text, key->text))
		return false;
	if (x->kind == AST_COLUMN) {
		const struct scope_column *c = scope_column(m, m->scope, x, &table);
		return c && table == t && c->type.base != MY_TIMESTAMP;
	}

	for (x = x->first, key = key->first; x && key; x = x->next, key = key->next)
		if (!is_same(m, t, x, key))
			return false;
	return !x && !key;
}

bool hidden_is_generated_by(struct emit *m, const struct scope_table *t, const struct my_column *c,
			    const struct ast *x)
{
	struct slice sql;
	const struct ast *key = define_parse_expression(m, c->generated, &sql);

	return key && is_same(m, t, x, key);
}

static bool has_outer_join(const struct ast *x)
{
	bool has = x && x->kind == AST_JOIN && (x->word == W_LEFT || x->word == W_RIGHT);

	for (x = x ? x->first : NULL; x && !has; x = x->next)
		has = has_outer_join(x);
	return has;
}

const struct ast *hidden_for(struct emit *m, const struct ast *x)
{
	const struct scope *s = m->scope;

	if (!m->has_hidden || !s || s->clause != CLAUSE_WHERE || m->locals || m->function_limit ||
	    !x->first)
		return x;
	for (const struct scope_table *t = s->tables; t; t = t->next) {
		for (const struct scope_column *c = t->columns; c < t->columns + t->columns_n;
		     c++) {
			if (!c->column || !my_column_is_hidden(c->column) ||
			    !hidden_is_generated_by(m, t, c->column, x) ||
			    has_outer_join(m->select ? m->select : m->statement))
				continue;
			struct ast *name = emit_memory(m, 2 * sizeof *name);
			if (!name)
				return x;
			name[0] = (struct ast){.kind = AST_COLUMN,
					       .text = c->name,
					       .at = x->at,
					       .first = &name[1]};
			name[1] = (struct ast){.kind = AST_QUALIFIER, .text = t->name};
			return name;
		}
	}

	return x;
}
