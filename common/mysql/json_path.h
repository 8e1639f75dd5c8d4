/* JSON paths: $.a.b[0], $[last-1], $[0 to 2], $.*, $[*], $**.a, $."a b". */
#ifndef DROVER_COMMON_MYSQL_JSON_PATH_H
#define DROVER_COMMON_MYSQL_JSON_PATH_H

#include "common/mysql/json_tree.h"

#define JSON_PATH_STEPS_MAX 32

enum json_step_kind {
	JSON_STEP_MEMBER,
	JSON_STEP_MEMBERS, /* .* */
	JSON_STEP_INDEX, /* [from] or [from to to]; negative ones count from the end, which is -1 */
	JSON_STEP_INDEXES, /* [*] */
	JSON_STEP_DEEP,	   /* **: the node and all below it */
};

struct json_step {
	enum json_step_kind kind;
	struct slice key;
	int64_t from, to;
};

struct json_path {
	struct json_step steps[JSON_PATH_STEPS_MAX]; /* keys point into the path's text */
	unsigned n;
	bool several; /* it may lead to more than one node */
};

bool json_path_read(struct slice text, struct json_path *ret);

/* Calls found(ctx) for each node that the path leads to, until it returns false. An index step
 * treats a value that is not an array as an array of one element. */
void json_path_find(const struct json_path *p, struct json_node *root,
		    bool (*found)(void *ctx, struct json_node *node), void *ctx);
/* The first one, or NULL, by the first `steps` steps. */
struct json_node *json_path_first(const struct json_path *p, unsigned steps,
				  struct json_node *root);

/* The index that a step means in an array of n members; it may be outside. */
int64_t json_step_index(int64_t index, uint32_t n);

/* Writes the path of a node, "$.a[0]". */
void json_path_put(const struct json_node *node, struct buf *b);

#endif
