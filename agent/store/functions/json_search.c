/* JSON_SEARCH: functions.h, json_call.h. */
#include "agent/store/functions/json.h"

#include "agent/store/functions/json_call.h"
#include "common/mysql/text.h"
#include "common/utf8.h"

struct json_search {
	struct json_tree *tree;
	struct slice pattern;
	uint32_t escape;
	enum weights weights;
	bool one;
	struct json_node *places; /* the paths found */
};

static bool matches(const struct json_search *s, const struct json_node *node)
{
	struct buf b;

	if (node->kind != JSON_NODE_STRING)
		return false;
	buf_init(&b, node->text.n);
	json_unescape(node->text, &b);
	bool same = text_like(buf_slice(&b), s->pattern, s->escape, s->weights) == 1;
	buf_done(&b);
	return same;
}

static bool search_below(void *ctx, struct json_node *node)
{
	struct json_search *s = ctx;
	struct buf plain, path;

	if (node->kind == JSON_NODE_ARRAY || node->kind == JSON_NODE_OBJECT) {
		for (struct json_node *m = node->first; m; m = m->next)
			if (!search_below(s, m))
				return false;
		return true;
	}
	if (node->seen || !matches(s, node))
		return true;
	node->seen = true;
	buf_init(&path, JSON_CALL_BYTES_MAX);
	buf_init(&plain, JSON_CALL_BYTES_MAX);
	json_path_put(node, &plain);
	json_escape(buf_slice(&plain), &path);
	buf_done(&plain);
	struct json_node *place = json_tree_node(s->tree, JSON_NODE_STRING,
						 json_tree_keep(s->tree, buf_slice(&path)));
	buf_done(&path);
	if (place)
		json_node_append(s->places, place);
	return place && !s->one;
}

static void search_with(sqlite3_context *c, int n, sqlite3_value **values, enum weights weights)
{
	char room[NUMBER_TEXT_MAX], other[NUMBER_TEXT_MAX];
	struct json_path path;
	struct json_call j;

	if (n < 3 || argument_any_null(3, values))
		return;
	char mode = json_call_mode(values[1]);
	if (!mode || !json_call_begin(&j, c, values, 0))
		return;
	struct json_search s = {.tree = &j.tree,
				.pattern = argument_text(values[2], room),
				.escape = '\\',
				.weights = weights,
				.one = mode == 'o',
				.places =
					json_tree_node(&j.tree, JSON_NODE_ARRAY, slice_of("", 0))};
	if (n > 3 && !argument_null(values[3]))
		utf8_next(argument_text(values[3], other), &s.escape);
	if (s.places && n < 5)
		search_below(&s, j.root);
	for (int i = 4; i < n && s.places && !(s.one && s.places->n > 0); i++)
		if (json_call_path(values[i], &path))
			json_path_find(&path, j.root, search_below, &s);
	struct json_node *places = s.places;
	json_call_finish(&j, !places || places->n == 0 ? NULL
			     : places->n == 1	       ? places->first
						       : places);
}

/* my_json_search(doc, 'one' or 'all', pattern[, escape[, path …]]) */
static void search(sqlite3_context *c, int n, sqlite3_value **values)
{
	search_with(c, n, values, WEIGHTS_CODE_POINTS);
}

/* my_json_search_by(weights, doc, …) */
static void search_by(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_missing(c, n, 4))
		return;
	unsigned weights = (unsigned)sqlite3_value_int(values[0]);
	if (weights_name(weights))
		search_with(c, n - 1, values + 1, weights);
	else
		sqlite3_result_error(c, "unknown collation number", -1);
}

const struct function_row json_search_functions[] = {
	{"my_json_search", -1, search, NULL, false},
	{"my_json_search_by", -1, search_by, NULL, false},
	{0},
};
