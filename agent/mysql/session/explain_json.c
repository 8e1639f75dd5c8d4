/* FORMAT=JSON, in MySQL's version 1 of that format, without costs. */
#include "agent/mysql/session/explain_state.h"

#include "common/json.h"

#include <stdlib.h>

static json_t *block_json(const struct explain_plan *p, const struct explain_block *b);

static void set_names(json_t *o, const char *key, struct explain_names names)
{
	json_t *list = names.n ? json_array() : NULL;

	for (uint32_t i = 0; i < names.n; i++)
		json_array_append_new(list, json_text(names.of[i]));
	if (list)
		json_object_set_new(o, key, list);
}

static void set_joined(json_t *o, const char *key, struct explain_names names, bool is_union)
{
	struct buf text;

	buf_init(&text, SQL_ANSWER_BYTES_MAX);
	buf_put_text(&text, is_union ? "union(" : "");
	explain_put_names(&text, names, ",");
	buf_put_text(&text, is_union ? ")" : "");
	if (names.n)
		json_object_set_new(o, key, json_text(buf_slice(&text)));
	buf_done(&text);
}

static json_t *inner_json(const struct explain_plan *p, const struct explain_block *b)
{
	return json_pack("{s:b,s:o}", "dependent", b->dependent, "query_block", block_json(p, b));
}

static json_t *access_json(const struct explain_plan *p, const struct explain_access *a)
{
	const struct explain_read *s = a->search;
	json_t *o = json_pack("{s:o,s:s*}", "table_name", json_text(a->table), "access_type",
			      explain_type_name(a->type));

	set_names(o, "possible_keys", a->possible_keys);
	set_joined(o, "key", a->keys, a->type == EXPLAIN_INDEX_MERGE);
	if (a->keys.n == 1)
		set_names(o, "used_key_parts", a->parts);
	set_joined(o, "key_length", a->key_lengths, false);
	set_names(o, "ref", a->refs);
	if (a->rows != EXPLAIN_UNKNOWN)
		json_object_set_new(o, "rows_examined_per_scan", json_integer(a->rows));
	if (s->covering && !s->next)
		json_object_set_new(o, "using_index", json_true());
	if (s->by == EXPLAIN_BY_AUTOMATIC && a->type == EXPLAIN_ALL)
		json_object_set_new(o, "using_join_buffer", json_string("automatic index"));
	if (a->derived) {
		json_t *inner = inner_json(p, a->derived);
		json_object_set_new(inner, "using_temporary_table",
				    json_boolean(a->derived->materialized));
		json_object_set_new(o, "materialized_from_subquery", inner);
	}
	return json_pack("{s:o}", "table", o);
}

static json_t *branches_json(const struct explain_plan *p, const struct explain_block *b)
{
	json_t *list = json_array();
	const char *key = "union_result";
	bool combines = false;

	for (b = b->first; b; b = b->next) {
		if (!explain_is_branch(b))
			continue;
		json_t *inner = inner_json(p, b);
		if (b->recursive)
			json_object_set_new(inner, "recursive", json_true());
		json_array_append_new(list, inner);
		combines |= b->combines;
		if (b->operation)
			key = *b->operation == 'I'   ? "intersect_result"
			      : *b->operation == 'E' ? "except_result"
						     : "union_result";
	}
	return json_pack("{s:{s:b,s:o}}", key, "using_temporary_table", combines,
			 "query_specifications", list);
}

static json_t *loops_json(const struct explain_plan *p, const struct explain_block *b)
{
	if (explain_is_compound(b) && !b->accesses)
		return branches_json(p, b);
	if (!b->accesses)
		return json_pack("{s:s}", "message", "No tables used");
	if (!b->accesses->next && !explain_is_compound(b))
		return access_json(p, b->accesses);

	json_t *list = json_array();
	if (explain_is_compound(b))
		json_array_append_new(list, branches_json(p, b));
	for (const struct explain_access *a = b->accesses; a; a = a->next)
		json_array_append_new(list, access_json(p, a));
	return json_pack("{s:o}", "nested_loop", list);
}

static json_t *wrapped(json_t *take_inner, const char *operation, const char *means)
{
	json_t *o = json_pack("{s:b}", means, true);

	json_object_update_new(o, take_inner);
	return json_pack("{s:o}", operation, o);
}

static json_t *block_json(const struct explain_plan *p, const struct explain_block *b)
{
	json_t *o = json_pack("{s:i}", "select_id", (int)b->id), *body = loops_json(p, b),
	       *subqueries = json_array();

	if (b->groups)
		body = wrapped(body, "grouping_operation", "using_temporary_table");
	if (b->distinct)
		body = wrapped(body, "duplicates_removal", "using_temporary_table");
	if (b->sorts)
		body = wrapped(body, "ordering_operation", "using_filesort");
	if (!b->parent && p->x->target.n)
		body = json_pack("{s:{s:b,s:o},s:o}", "table",
				 *p->x->verb == 'R' ? "replace" : "insert", true, "table_name",
				 json_text(p->x->target), "insert_from", body);
	json_object_update_new(o, body);
	for (b = b->first; b; b = b->next)
		if (!explain_is_branch(b) && !b->is_read)
			json_array_append_new(subqueries, inner_json(p, b));
	if (json_array_size(subqueries))
		json_object_set(o, "attached_subqueries", subqueries);
	json_decref(subqueries);
	return o;
}

void explain_put_json(const struct explain_plan *p, struct buf *to)
{
	json_t *all = json_pack("{s:o}", "query_block", block_json(p, &p->root));
	char *text = json_dumps(all, JSON_INDENT(2));

	to->failed |= !text;
	buf_put_text(to, text ?: "");
	free(text);
	json_decref(all);
}
