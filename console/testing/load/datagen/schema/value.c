/* Single values in a schema: those of one_of, static and sample_array. */
#include "console/testing/load/datagen/schema_reading.h"

#include "console/testing/load/datagen/number.h"

#include <string.h>

void schema_bounds(const struct data_type *type, int64_t *ret_least, int64_t *ret_most)
{
	int64_t most = type->kind == DATA_TINY_INT    ? INT8_MAX
		       : type->kind == DATA_SMALL_INT ? INT16_MAX
		       : type->kind == DATA_INT	      ? INT32_MAX
						      : INT64_MAX;

	*ret_most = most;
	*ret_least = -most - 1;
	if (type->is_unsigned) {
		*ret_most = most == INT64_MAX ? most : 2 * most + 1;
		*ret_least = 0;
	}
	if (type->kind == DATA_DECIMAL && type->precision <= NUMBER_SCALE_MAX) {
		*ret_most = (int64_t)number_powers[type->precision] - 1;
		*ret_least = -*ret_most;
	}
}

static int check_member(const struct schema_reading *r, const struct data_tree *t,
			const struct data_type *type, struct slice value)
{
	const char *shown = t->kind == TREE_TEXT ? t->text : "this list";

	for (uint32_t i = 0; i < type->values_n; i++) {
		if (slice_eq(slice_str(type->values[i]), value))
			return 0;
	}
	return schema_refuse(r, t, "'%.40s' is not one of the type's values, such as '%.40s'",
			     shown, type->values[0]);
}

static int check_text(const struct schema_reading *r, const struct data_tree *t,
		      const struct data_type *type, struct cell *c)
{
	if (type->kind == DATA_ENUM)
		return check_member(r, t, type, c->s);
	if (type->kind == DATA_DURATION && c->s.p[0] != 'P')
		return schema_refuse(r, t, "a duration must be like PT90S");
	if (type->kind == DATA_THING && !memchr(c->s.p, ':', c->s.n))
		return schema_refuse(r, t, "a thing must be like table:id");
	c->s.n = cell_fit(type, c->s);
	return 0;
}

static int check_value(const struct schema_reading *r, const struct data_tree *t,
		       const struct data_type *type, struct cell *c)
{
	int64_t least, most;
	int rc = 0;

	if (c->kind == CELL_TEXT)
		return check_text(r, t, type, c);
	if (c->kind == CELL_INT || c->kind == CELL_DECIMAL) {
		schema_bounds(type, &least, &most);
		if (c->i < least || c->i > most)
			return schema_refuse(r, t, "%.40s is out of range for %s", t->text,
					     data_kind_name(type->kind));
	}
	for (size_t i = 0; c->kind == CELL_LIST && i < c->list.n && !rc; i++) {
		const struct data_tree *at = t->kind == TREE_LIST ? t->items[i] : t;
		struct cell item = c->list.p[i];
		rc = type->element ? check_value(r, at, type->element, &item)
				   : check_member(r, at, type, item.s);
	}
	return rc;
}

int schema_read_value(const struct schema_reading *r, const struct data_tree *t,
		      const struct data_type *type, bool nullable, struct cell *ret_cell)
{
	enum cell_kind kind = cell_kind_of(type->kind);
	struct err e = {0};
	struct buf json;
	bool truth;
	int rc;

	if (tree_is_null(t)) {
		if (!nullable)
			return schema_refuse(r, t, "the column is not nullable");
		*ret_cell = (struct cell){.kind = CELL_NULL};
		return 0;
	}
	if (kind == CELL_BYTES && t->kind == TREE_TEXT) {
		*ret_cell = (struct cell){.kind = kind, .s = slice_str(t->text)};
		return 0;
	}
	if (kind != CELL_JSON && t->kind == TREE_TEXT) {
		const char *text = t->text;
		if (kind == CELL_BOOL && tree_bool(t, &truth))
			text = truth ? "true" : "false";
		rc = cell_parse(type, slice_str(text), r->pool, ret_cell, &e);
	} else if (kind == CELL_JSON || (kind == CELL_LIST && t->kind == TREE_LIST)) {
		buf_init(&json, SCHEMA_BYTES_MAX * 8);
		tree_json(&json, t);
		rc = buf_ok(&json) ? cell_parse(type, buf_slice(&json), r->pool, ret_cell, &e)
				   : ERR_NOMEM;
		buf_done(&json);
	} else {
		return schema_refuse(r, t, "a value of type %s must be a scalar",
				     data_kind_name(type->kind));
	}
	if (rc)
		return rc == ERR_NOMEM ? schema_no_memory(r) : schema_refuse(r, t, "%s", e.text);
	return check_value(r, t, type, ret_cell);
}
