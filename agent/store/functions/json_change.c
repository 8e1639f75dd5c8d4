/* JSON functions that change a document, by MySQL's rules: functions.h, json_call.h. */
#include "agent/store/functions/functions.h"
#include "agent/store/functions/json.h"
#include "agent/store/functions/json_call.h"
#include "agent/store/functions/many.h"

#include <string.h>

/* Replaces the node with an array of both values. */
static void wrap(struct json_call *j, struct json_node *node, struct json_node *with)
{
	struct json_node *array = json_tree_node(&j->tree, JSON_NODE_ARRAY, slice_of("", 0));

	if (!array)
		return;
	json_node_replace(node, array);
	if (node == j->root)
		j->root = array;
	json_node_append(array, node);
	json_node_append(array, with);
}

static void replace(struct json_call *j, struct json_node *old, struct json_node *by)
{
	if (old == j->root)
		j->root = by;
	else
		json_node_replace(old, by);
}

/* Adds what the path's last step names to `parent`, where it is not yet. */
static void add(struct json_call *j, const struct json_step *last, struct json_node *parent,
		struct json_node *value)
{
	if (last->kind == JSON_STEP_MEMBER) {
		if (parent->kind != JSON_NODE_OBJECT)
			return;
		value->key = json_tree_keep(&j->tree, last->key);
		json_node_append(parent, value);
	} else if (parent->kind == JSON_NODE_ARRAY) {
		json_node_insert(parent, value, last->from < 0 ? 0 : parent->n);
	} else {
		wrap(j, parent, value);
	}
}

/* my_json_set, my_json_insert, my_json_replace(doc, path, value …) */
static void set(sqlite3_context *c, int n, sqlite3_value **values)
{
	const char *what = sqlite3_user_data(c);
	bool adds = strcmp(what, "replace") != 0, changes = strcmp(what, "insert") != 0;
	struct json_path path;
	struct json_call j;

	if (many_spread(c, n, values, set))
		return;
	if (n < 3 || n % 2 == 0) {
		result_wrong_arguments(c, "json_set");
		return;
	}
	if (!json_call_begin(&j, c, values, 0))
		return;
	for (int i = 1; i < n; i += 2) {
		struct json_node *value = json_call_node(&j.tree, values[i + 1]);
		if (!value || !json_call_path(values[i], &path) || path.several) {
			json_call_finish(&j, NULL);
			return;
		}
		struct json_node *old = json_path_first(&path, path.n, j.root);
		struct json_node *parent =
			old || path.n == 0 ? NULL : json_path_first(&path, path.n - 1, j.root);
		if (old && changes)
			replace(&j, old, value);
		else if (parent && adds)
			add(&j, &path.steps[path.n - 1], parent, value);
	}
	json_call_finish(&j, j.root);
}

static void remove_nodes(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct json_path path;
	struct json_call j;

	if (n < 2 || !json_call_begin(&j, c, values, 0))
		return;
	for (int i = 1; i < n; i++) {
		if (!json_call_path(values[i], &path) || path.several || path.n == 0) {
			json_call_finish(&j, NULL);
			return;
		}
		struct json_node *old = json_path_first(&path, path.n, j.root);
		if (old && old != j.root)
			json_node_remove(old);
	}
	json_call_finish(&j, j.root);
}

/* my_json_array_append, my_json_array_insert(doc, path, value …) */
static void add_to_array(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool inserts = sqlite3_user_data(c) != NULL;
	struct json_path path;
	struct json_call j;

	if (n < 3 || n % 2 == 0 || !json_call_begin(&j, c, values, 0))
		return;
	for (int i = 1; i < n; i += 2) {
		struct json_node *value = json_call_node(&j.tree, values[i + 1]);
		bool sound = value && json_call_path(values[i], &path) && !path.several &&
			     (!inserts ||
			      (path.n > 0 && path.steps[path.n - 1].kind == JSON_STEP_INDEX));
		struct json_node *array =
			sound ? json_path_first(&path, path.n - inserts, j.root) : NULL;
		if (!sound) {
			json_call_finish(&j, NULL);
			return;
		}
		if (!array)
			continue;
		if (inserts && array->kind == JSON_NODE_ARRAY) {
			int64_t at = json_step_index(path.steps[path.n - 1].from, array->n);
			json_node_insert(array, value, at < 0 ? 0 : (uint32_t)at);
		} else if (!inserts && array->kind == JSON_NODE_ARRAY) {
			json_node_append(array, value);
		} else if (!inserts) {
			wrap(&j, array, value);
		}
	}
	json_call_finish(&j, j.root);
}

const struct function_row json_change_functions[] = {
	{"my_json_set", -1, set, "set", false},
	{"my_json_insert", -1, set, "insert", false},
	{"my_json_replace", -1, set, "replace", false},
	{"my_json_remove", -1, remove_nodes, NULL, false},
	{"my_json_array_append", -1, add_to_array, NULL, false},
	{"my_json_array_insert", -1, add_to_array, "insert", false},
	{0},
};
