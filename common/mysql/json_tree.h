/* JSON as MySQL's functions see it: a tree over the text, in which numbers, strings and keys stay
 * as they are written.
 *
 * A tree owns its nodes; their texts point into the text that was read, or into the tree's memory
 * (json_tree_keep). Bounds: JSON_TREE_DEPTH_MAX, and the tree's bytes. Threads: one at a time. */
#ifndef DROVER_COMMON_MYSQL_JSON_TREE_H
#define DROVER_COMMON_MYSQL_JSON_TREE_H

#include "common/buf.h"

#define JSON_TREE_DEPTH_MAX 100

enum json_kind {
	JSON_NODE_NULL,
	JSON_NODE_TRUE,
	JSON_NODE_FALSE,
	JSON_NODE_NUMBER,
	JSON_NODE_STRING,
	JSON_NODE_ARRAY,
	JSON_NODE_OBJECT
};

struct json_node {
	enum json_kind kind;
	struct slice
		text;	  /* as it was read, with its quotes; arrays and objects may have changed */
	struct slice key; /* in an object, without quotes; not unescaped */
	struct json_node *parent, *next, *first, *last;
	uint32_t n; /* members */
	bool seen;  /* for a search that can reach it by several paths */
};

struct json_tree {
	struct json_block *blocks;
	size_t bytes, bytes_max;
	bool failed; /* no memory, or too large */
};

void json_tree_init(struct json_tree *t, size_t bytes_max);
void json_tree_done(struct json_tree *t);

/* NULL: the text is not valid, or t->failed. */
struct json_node *json_tree_read(struct json_tree *t, struct slice text);
/* NULL: t->failed. For an array or object the text is empty. */
struct json_node *json_tree_node(struct json_tree *t, enum json_kind kind, struct slice text);
/* Copies a text into the tree. */
struct slice json_tree_keep(struct json_tree *t, struct slice text);

/* `node` must be in no list. */
void json_node_append(struct json_node *parent, struct json_node *node);
/* Puts it before the at-th member, or at the end. */
void json_node_insert(struct json_node *parent, struct json_node *node, uint32_t at);
void json_node_remove(struct json_node *node);
/* `by` takes the node's place and key; NULL only removes it from its parent. */
void json_node_replace(struct json_node *node, struct json_node *by);
/* The member with that key; NULL: none. */
struct json_node *json_node_member(const struct json_node *object, struct slice key);

enum json_style { JSON_TIGHT, JSON_LOOSE, JSON_DETAILED, JSON_PRETTY };
/* JSON_LOOSE has spaces after commas and colons. MariaDB's JSON_DETAILED and MySQL's JSON_PRETTY
 * have lines, indented by `indent`. */
void json_node_put(const struct json_node *node, enum json_style style, unsigned indent,
		   struct buf *b);

/* A string's content, without quotes and escapes. */
void json_unescape(struct slice quoted, struct buf *b);
void json_unescape_content(struct slice text, struct buf *b); /* it has no quotes, like a key */
/* A text as a string, with quotes; only what must be is escaped. */
void json_escape(struct slice text, struct buf *b);

#endif
