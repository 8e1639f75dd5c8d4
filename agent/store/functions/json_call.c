#include "agent/store/functions/json_call.h"

#include "common/mysql/json_canonical.h"

#include <strings.h>

bool json_call_begin(struct json_call *j, sqlite3_context *c, sqlite3_value **values, int at)
{
	char room[NUMBER_TEXT_MAX];

	j->c = c;
	json_tree_init(&j->tree, JSON_CALL_BYTES_MAX);
	if (argument_null(values[at]))
		return false;
	struct slice text = argument_text(values[at], room);
	if (text.p == (const uint8_t *)room)
		text = json_tree_keep(&j->tree, text);
	j->root = json_tree_read(&j->tree, text);
	if (j->root && sqlite3_value_subtype(values[at]) != SUBTYPE_JSON)
		json_canonical(&j->tree, j->root, true);
	if (!j->root) {
		if (j->tree.failed)
			sqlite3_result_error_toobig(c);
		json_tree_done(&j->tree);
	}
	return j->root != NULL;
}

void json_call_finish(struct json_call *j, struct json_node *result)
{
	struct buf b;

	if (result && !j->tree.failed)
		json_canonical(&j->tree, result, false);
	if (j->tree.failed) {
		sqlite3_result_error_toobig(j->c);
	} else if (result) {
		result_init(j->c, &b);
		json_node_put(result, JSON_LOOSE, 0, &b);
		result_text(j->c, &b);
		sqlite3_result_subtype(j->c, SUBTYPE_JSON);
	}
	json_tree_done(&j->tree);
}

struct json_node *json_call_node(struct json_tree *t, sqlite3_value *v)
{
	char room[NUMBER_TEXT_MAX];
	struct buf b;

	if (argument_null(v))
		return json_tree_node(t, JSON_NODE_NULL, slice_str("null"));
	struct slice text = argument_text(v, room);
	if (sqlite3_value_subtype(v) == SUBTYPE_JSON) {
		struct json_node *node = json_tree_read(t, json_tree_keep(t, text));
		if (node)
			return node;
	}
	int type = sqlite3_value_type(v);
	if (type == SQLITE_FLOAT)
		return json_tree_node(t, JSON_NODE_NUMBER, json_double(t, sqlite3_value_double(v)));
	if (type == SQLITE_INTEGER)
		return json_tree_node(t, JSON_NODE_NUMBER, json_tree_keep(t, text));
	buf_init(&b, 6 * text.n + 8);
	json_escape(text, &b);
	struct json_node *node =
		json_tree_node(t, JSON_NODE_STRING, json_tree_keep(t, buf_slice(&b)));
	buf_done(&b);
	return node;
}

bool json_call_path(sqlite3_value *v, struct json_path *ret)
{
	/* The path's keys point into the text, which a number would not have. */
	return (sqlite3_value_type(v) == SQLITE_TEXT || argument_is_binary(v)) &&
	       json_path_read(argument_text(v, NULL), ret);
}

char json_call_mode(sqlite3_value *v)
{
	char room[NUMBER_TEXT_MAX];
	struct slice text = argument_text(v, room);
	bool one = text.n == 3 && strncasecmp((const char *)text.p, "one", 3) == 0;
	bool all = text.n == 3 && strncasecmp((const char *)text.p, "all", 3) == 0;

	return one ? 'o' : all ? 'a' : 0;
}
