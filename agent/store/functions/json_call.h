/* A call of one of MySQL's JSON functions: reads its arguments, and returns its result.
 *
 * Invalid JSON, or a path without a match, yields NULL. JSON as an argument of another JSON
 * function is recognized by its subtype; other texts are strings. Threads: as the connection's. */
#ifndef DROVER_AGENT_STORE_FUNCTIONS_JSON_CALL_H
#define DROVER_AGENT_STORE_FUNCTIONS_JSON_CALL_H

#include "agent/store/functions/argument.h"
#include "common/mysql/json_path.h"

#define JSON_CALL_BYTES_MAX (256 << 20) /* of a tree */

struct json_call {
	sqlite3_context *c;
	struct json_tree tree;
	struct json_node *root;
};

/* Reads the document in values[at]. false: the result is NULL, or an error was returned; no cleanup
 * is needed. */
bool json_call_begin(struct json_call *j, sqlite3_context *c, sqlite3_value **values, int at);
/* Returns the node as JSON, NULL without one, and ends the call. */
void json_call_finish(struct json_call *j, struct json_node *result);

/* Converts a value to a node. NULL: out of memory, which json_call_finish reports. */
struct json_node *json_call_node(struct json_tree *t, sqlite3_value *v);
bool json_call_path(sqlite3_value *v, struct json_path *ret);
/* 'o' for "one", 'a' for "all", and else 0. */
char json_call_mode(sqlite3_value *v);

#endif
