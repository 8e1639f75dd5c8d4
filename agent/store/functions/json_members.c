/* my_check_members(json, type, index) is NULL. It fails unless the scalar, or each member of the
 * array, fits the type of a multi-valued index (common/mysql/stored.h). */
#include "agent/store/functions/json.h"
#include "agent/store/functions/json_call.h"
#include "common/mysql/stored.h"

#include <stdlib.h>

struct json_problem {
	unsigned number; /* 0: none */
	const char *state, *text;
};

static struct json_problem check_scalar(const struct my_type *type, const struct json_node *node)
{
	bool string = node->kind == JSON_NODE_STRING;
	struct stored_fault fault = {0};
	struct buf text, space;

	if (node->kind == JSON_NODE_NULL)
		return (struct json_problem){3903, "22018", "JSON's null"};
	if (node->kind >= JSON_NODE_ARRAY)
		return (struct json_problem){3908, "22032", "a nested array or object"};
	if (node->kind < JSON_NODE_NUMBER && my_type_number(*type))
		return (struct json_problem){0};
	buf_init(&text, JSON_CALL_BYTES_MAX);
	buf_init(&space, JSON_CALL_BYTES_MAX);
	if (string)
		json_unescape(node->text, &text);
	stored_value(type, value_text(string ? buf_slice(&text) : node->text),
		     node->kind == JSON_NODE_NUMBER, &space, &fault);
	buf_done(&space);
	buf_done(&text);
	if (!fault.number)
		return (struct json_problem){0};
	if (my_type_moment(*type))
		return (struct json_problem){3751, "01000",
					     "a member that is no valid date or time"};
	if (fault.number == 1406)
		return (struct json_problem){3907, "22001", "a member of this length"};
	return fault.number == 1264
		       ? (struct json_problem){3752, "22003", "a number of this size"}
		       : (struct json_problem){3903, "22018", "a member of another type"};
}

static struct json_problem check_document(const struct my_type *type, const struct json_node *root)
{
	struct json_problem p = {0};

	if (!root)
		return (struct json_problem){3141, "22032", "invalid JSON"};
	if (root->kind == JSON_NODE_OBJECT)
		return (struct json_problem){1235, "42000", "an object"};
	if (root->kind != JSON_NODE_ARRAY)
		return check_scalar(type, root);
	for (const struct json_node *node = root->first; node && !p.number; node = node->next)
		p = check_scalar(type, node);
	return p;
}

static void check_members(sqlite3_context *c, int n, sqlite3_value **values)
{
	char space[NUMBER_TEXT_MAX];
	struct json_tree tree;
	struct json_problem p;

	if (argument_any_null(n, values))
		return;
	json_tree_init(&tree, JSON_CALL_BYTES_MAX);
	struct stored_column *member = stored_column_new(argument_text(values[1], space));
	const struct json_node *root = json_tree_read(&tree, argument_text(values[0], space));
	if (!member || tree.failed)
		sqlite3_result_error_nomem(c);
	else if (!member->sound)
		result_wrong_arguments(c, "my_check_members");
	else if ((p = check_document(&member->type, root)).number)
		result_error(c, p.number, p.state, "Multi-valued index '%s' cannot hold %s",
			     (const char *)sqlite3_value_text(values[2]), p.text);
	free(member);
	json_tree_done(&tree);
}

const struct function_row json_members_functions[] = {
	{"my_check_members", 3, check_members, NULL, false},
	{0},
};
