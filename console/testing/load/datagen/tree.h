/* A YAML file as a tree whose parts know their lines.
 *
 * Bad files are refused, with the line: a key that stands twice in a mapping, a second document,
 * nesting deeper than TREE_DEPTH_MAX. Aliases (*name) point to the part that they stand for; the
 * tree may have at most TREE_NODES_MAX parts after all aliases are expanded, so that walking it
 * always ends soon. "<<" merges a mapping into another one.
 *
 * Threads: a tree that was read does not change.
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DATAGEN_TREE_H
#define DROVER_CONSOLE_TESTING_LOAD_DATAGEN_TREE_H

#include "common/buf.h"
#include "common/err.h"
#include "console/testing/load/datagen/pool.h"

#define TREE_BYTES_MAX (4u << 20) /* of a file */
#define TREE_DEPTH_MAX 32
#define TREE_NODES_MAX 1000000
#define TREE_KEYS_MAX 1000 /* of one mapping */

enum tree_kind { TREE_TEXT, TREE_LIST, TREE_MAP };

struct data_tree {
	enum tree_kind kind;
	unsigned line;
	bool quoted;		  /* TEXT: '1' or "1", or with the tag !!str */
	const char *text;	  /* TEXT; UTF-8 without NUL inside */
	struct data_tree **keys;  /* MAP; each a TEXT */
	struct data_tree **items; /* LIST, MAP */
	uint32_t n;
	uint32_t nodes; /* of all that is below, and itself */
};

/* *ret_tree is NULL for a file without content. `path` is only for messages. ERR_INVALID: the text
 * is "PATH:LINE: what is wrong". */
int tree_parse(struct data_tree **ret_tree, struct pool *pool, struct slice text, const char *path,
	       struct err *e);
/* The same for text that may have a byte order mark, or be UTF-16. */
int tree_decode(struct data_tree **ret_tree, struct pool *pool, struct slice text, const char *path,
		struct err *e);
/* The same for a file. `what` it is, for messages: "schema". ERR_NOT_FOUND, ERR_IO, ERR_LIMIT */
int tree_read(struct data_tree **ret_tree, struct pool *pool, const char *path, const char *what,
	      struct err *e);

/* The value of a key; NULL: it has none. `t` may be NULL or no mapping. */
const struct data_tree *tree_get(const struct data_tree *t, const char *key);
/* Whether it is null: ~, null or nothing, without quotes. */
bool tree_is_null(const struct data_tree *t);
/* "true", "yes" and "on", or their opposites, without quotes. */
bool tree_bool(const struct data_tree *t, bool *ret_value);

/* The tree as JSON. Texts without quotes that look like numbers, truth values or null become such.
 */
void tree_json(struct buf *b, const struct data_tree *t);

/* The word in a list (which ends with NULL) that `word` was probably meant to be; NULL: none. */
const char *tree_nearest(const char *word, const char *const *words);

#endif
