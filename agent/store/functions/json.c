/* JSON functions that read and make documents, by MySQL's rules: functions.h, json_call.h. */
#include "agent/store/functions/json.h"

#include "agent/store/functions/argument.h"
#include "agent/store/functions/json_call.h"
#include "agent/store/functions/many.h"
#include "common/array.h"
#include "common/mysql/condition.h"
#include "common/mysql/json_canonical.h"
#include "common/mysql/json_compare.h"
#include "common/mysql/json_path.h"
#include "common/mysql/text.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* --- construction --- */

/* my_json_array(a, b …) and my_json_object(key, value …) */
static void make(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool object = sqlite3_user_data(c) != NULL;
	struct json_call j = {.c = c};
	char room[NUMBER_TEXT_MAX];

	if (many_spread(c, n, values, make))
		return;
	if (object && n % 2) {
		result_wrong_arguments(c, "json_object");
		return;
	}
	for (int i = 0; object && i < n; i += 2) {
		if (argument_null(values[i])) {
			result_error(c, 3158, "22032",
				     "JSON documents may not contain NULL member names.");
			return;
		}
	}
	json_tree_init(&j.tree, JSON_CALL_BYTES_MAX);
	struct json_node *root = json_tree_node(
		&j.tree, object ? JSON_NODE_OBJECT : JSON_NODE_ARRAY, slice_of("", 0));
	for (int i = object; i < n && !j.tree.failed; i += 1 + object) {
		struct json_node *node = json_call_node(&j.tree, values[i]);
		if (!node)
			break;
		if (object) {
			struct buf key;
			buf_init(&key, JSON_CALL_BYTES_MAX);
			json_escape(argument_text(values[i - 1], room), &key);
			if (key.len > 2)
				node->key = json_tree_keep(&j.tree,
							   slice_of(key.data + 1, key.len - 2));
			buf_done(&key);
		}
		json_node_append(root, node);
	}
	json_call_finish(&j, root);
}

static void quote(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct buf b;

	(void)n;
	if (sqlite3_value_type(values[0]) != SQLITE_TEXT)
		return;
	result_init(c, &b);
	json_escape(argument_text(values[0], room), &b);
	result_text(c, &b);
}

static void put_unquoted(sqlite3_context *c, struct slice text)
{
	struct buf b;

	if (text.n < 2 || text.p[0] != '"' || text.p[text.n - 1] != '"') {
		result_slice(c, text, false);
		return;
	}
	result_init(c, &b);
	json_unescape(text, &b);
	result_text(c, &b);
}

static void unquote(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];

	if (!argument_any_null(n, values))
		put_unquoted(c, argument_text(values[0], room));
}

/* my_json_number(x): the value in a numeric context: a string's content, 1 for true. With a second
 * argument, a number is rounded to an integer. */
static void as_number(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];

	if (argument_any_null(n, values))
		return;
	struct slice text = argument_text(values[0], room);
	if (slice_eq(text, slice_str("true")) || slice_eq(text, slice_str("false")))
		sqlite3_result_int(c, *text.p == 't');
	else if (n > 1 && number_length(text) == text.n && !json_number_is_integer(text))
		result_double(c, nearbyint(number_of_text(text)));
	else
		put_unquoted(c, text);
}

/* my_json(x): marks a text as JSON; my_json_bool(x): true or false */
static void as_json(sqlite3_context *c, int n, sqlite3_value **values)
{
	if (argument_any_null(n, values))
		return;
	if (sqlite3_user_data(c))
		result_slice(c, slice_str(argument_double(values[0]) != 0 ? "true" : "false"),
			     false);
	else
		sqlite3_result_value(c, values[0]);
	sqlite3_result_subtype(c, SUBTYPE_JSON);
}

/* --- lookup --- */

struct json_matches {
	struct json_node **nodes;
	size_t n, path_from; /* path_from: where those of this path begin */
	bool failed;
};

/* Skips a repeated match: $**[0] finds a scalar twice, since [0] of a scalar is the scalar. */
static bool collect(void *ctx, struct json_node *node)
{
	struct json_matches *f = ctx;

	if (f->n > f->path_from && f->nodes[f->n - 1] == node)
		return true;
	if (!ARRAY_GROW(f->nodes, f->n)) {
		f->failed = true;
		return false;
	}
	f->nodes[f->n++] = node;
	return true;
}

/* Makes an array of shallow copies of the matches, because the originals must stay linked in their
 * document. */
static struct json_node *list_of(struct json_tree *t, struct json_matches *f)
{
	struct json_node *list = json_tree_node(t, JSON_NODE_ARRAY, slice_of("", 0));

	for (size_t i = 0; i < f->n && list; i++) {
		struct json_node *node = f->nodes[i],
				 *copy = json_tree_node(t, node->kind, node->text);
		if (!copy)
			return NULL;
		copy->first = node->first;
		copy->last = node->last;
		copy->n = node->n;
		json_node_append(list, copy);
	}
	return list;
}

/* Several paths, or one that may find more than one, make an array. */
static void extract(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool several = n > 2;
	struct json_matches f = {0};
	struct json_path path;
	struct json_call j;

	if (argument_missing(c, n, 2) || argument_any_null(n, values) ||
	    !json_call_begin(&j, c, values, 0))
		return;
	for (int i = 1; i < n; i++) {
		if (!json_call_path(values[i], &path)) {
			f.n = 0;
			break;
		}
		several |= path.several;
		f.path_from = f.n;
		json_path_find(&path, j.root, collect, &f);
	}
	j.tree.failed |= f.failed;
	json_call_finish(&j, f.n == 0 ? NULL : several ? list_of(&j.tree, &f) : f.nodes[0]);
	free(f.nodes);
}

static bool is_scalar(const struct json_node *node)
{
	return node->kind != JSON_NODE_ARRAY && node->kind != JSON_NODE_OBJECT;
}

static bool take_whole(void *ctx, struct json_node *node)
{
	if (is_scalar(node))
		return true;
	*(struct json_node **)ctx = node;
	return false;
}

/* my_json_value, my_json_query, my_json_exists */
static void look(sqlite3_context *c, int n, sqlite3_value **values)
{
	const char *what = sqlite3_user_data(c);
	struct json_path path;
	struct json_call j;

	if (argument_any_null(n, values) || !json_call_begin(&j, c, values, 0))
		return;
	struct json_node *node = NULL;
	bool known = json_call_path(values[1], &path), query = strcmp(what, "query") == 0;
	if (known && query)
		json_path_find(&path, j.root, take_whole, &node);
	else if (known && (!path.several || strcmp(what, "exists") == 0))
		node = json_path_first(&path, path.n, j.root);
	bool scalar = node && is_scalar(node);
	if (strcmp(what, "exists") == 0) {
		sqlite3_result_int(c, node != NULL);
	} else if (query) {
		if (node) {
			result_slice(c, node->text, false);
			sqlite3_result_subtype(c, SUBTYPE_JSON);
		}
	} else if (scalar && (node->kind == JSON_NODE_TRUE || node->kind == JSON_NODE_FALSE)) {
		result_slice(c, slice_str(node->kind == JSON_NODE_TRUE ? "true" : "false"), false);
	} else if (scalar && node->kind != JSON_NODE_NULL) {
		put_unquoted(c, node->text);
	} else if (node && !scalar) {
		json_call_finish(&j, node);
		sqlite3_result_subtype(c, 0); /* it is a string */
		return;
	}
	json_tree_done(&j.tree);
}

static int depth_of(const struct json_node *node)
{
	int deepest = 0;

	for (const struct json_node *m = node->first; m; m = m->next) {
		int depth = depth_of(m);
		deepest = depth > deepest ? depth : deepest;
	}
	return deepest + 1;
}

static const char *type_of(const struct json_node *node)
{
	static const char *const names[] = {"NULL",   "BOOLEAN", "BOOLEAN", "",
					    "STRING", "ARRAY",	 "OBJECT"};

	if (node->kind != JSON_NODE_NUMBER)
		return names[node->kind];
	return node->text.n && (memchr(node->text.p, '.', node->text.n) ||
				memchr(node->text.p, 'e', node->text.n))
		       ? "DOUBLE"
		       : "INTEGER";
}

static void put_keys(struct json_call *j, const struct json_node *node)
{
	struct json_node *keys = json_tree_node(&j->tree, JSON_NODE_ARRAY, slice_of("", 0));
	struct buf b;

	for (const struct json_node *m = node->first; m && keys; m = m->next) {
		if (json_node_member(node, m->key) != m)
			continue; /* the same key again */
		buf_init(&b, m->key.n + 3);
		buf_printf(&b, "\"%.*s\"", (int)m->key.n, (const char *)m->key.p);
		struct json_node *key = json_tree_node(&j->tree, JSON_NODE_STRING,
						       json_tree_keep(&j->tree, buf_slice(&b)));
		buf_done(&b);
		if (key)
			json_node_append(keys, key);
	}
	json_call_finish(j, keys);
}

/* my_json_type, my_json_depth, my_json_length(doc[, path]), my_json_keys(doc[, path]) */
static void describe(sqlite3_context *c, int n, sqlite3_value **values)
{
	const char *what = sqlite3_user_data(c);
	struct json_path path;
	struct json_call j;

	if (argument_any_null(n, values) || !json_call_begin(&j, c, values, 0))
		return;
	struct json_node *node = j.root;
	if (n > 1)
		node = json_call_path(values[1], &path) ? json_path_first(&path, path.n, node)
							: NULL;
	if (node && n > 1 && path.several) { /* as if JSON_EXTRACT had collected them */
		struct json_matches f = {0};
		json_path_find(&path, j.root, collect, &f);
		node = f.failed ? NULL : list_of(&j.tree, &f);
		free(f.nodes);
		if (!node)
			sqlite3_result_error_nomem(c);
	}
	if (node && strcmp(what, "keys") == 0 && node->kind == JSON_NODE_OBJECT) {
		put_keys(&j, node);
		return;
	}
	if (node && strcmp(what, "type") == 0)
		result_slice(c, slice_str(type_of(node)), false);
	else if (node && strcmp(what, "depth") == 0)
		sqlite3_result_int(c, depth_of(node));
	else if (node && strcmp(what, "length") == 0)
		sqlite3_result_int64(
			c, node->kind == JSON_NODE_ARRAY || node->kind == JSON_NODE_OBJECT ? node->n
											   : 1);
	json_tree_done(&j.tree);
}

/* The reader also takes 1. and 1e999, which older tables may have. */
static bool is_standard(const struct json_node *node)
{
	if (node->kind == JSON_NODE_NUMBER)
		return node->text.p[node->text.n - 1] != '.' && number_is_finite(node->text);
	for (node = node->first; node; node = node->next)
		if (!is_standard(node))
			return false;
	return true;
}

static void valid(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct json_tree tree;

	if (argument_any_null(n, values))
		return;
	json_tree_init(&tree, JSON_CALL_BYTES_MAX);
	const struct json_node *root = json_tree_read(&tree, argument_text(values[0], room));
	if (tree.failed)
		sqlite3_result_error_toobig(c);
	else
		sqlite3_result_int(c, root && is_standard(root));
	json_tree_done(&tree);
}

/* --- comparing --- */

/* my_json_contains(doc, wanted[, path]), my_json_overlaps, my_json_equals(a, b) */
static void compare(sqlite3_context *c, int n, sqlite3_value **values)
{
	const char *what = sqlite3_user_data(c);
	struct json_path path;
	struct json_call a, b;

	if (argument_any_null(n, values) || !json_call_begin(&a, c, values, 0))
		return;
	if (json_call_begin(&b, c, values, 1)) {
		struct json_node *node = a.root;
		if (n > 2)
			node = json_call_path(values[2], &path)
				       ? json_path_first(&path, path.n, node)
				       : NULL;
		if (node)
			sqlite3_result_int(
				c, (strcmp(what, "contains") == 0 ? json_contains(node, b.root)
				    : strcmp(what, "equals") == 0 ? json_node_equal(node, b.root)
								  : json_overlap(node, b.root)));
		json_tree_done(&b.tree);
	}
	json_tree_done(&a.tree);
}

/* my_json_key(x): bytes that compare as the JSON value does, or the SQL value as a JSON scalar */
static void sort_key(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct json_tree tree;
	struct buf key;

	if (argument_any_null(n, values))
		return;
	json_tree_init(&tree, JSON_CALL_BYTES_MAX);
	result_init(c, &key);
	struct json_node *node = json_call_node(&tree, values[0]);
	if (node)
		json_canonical(&tree, node, false);
	if (node && !tree.failed)
		json_sort_key(node, &key);
	key.failed |= tree.failed;
	json_tree_done(&tree);
	result_blob(c, &key);
}

static void put_sort_key(const void *text, int n, struct buf *key)
{
	struct json_tree tree;

	json_tree_init(&tree, JSON_CALL_BYTES_MAX);
	buf_init(key, JSON_CALL_BYTES_MAX);
	const struct json_node *node = json_tree_read(&tree, slice_of(text, (size_t)n));
	if (node)
		json_sort_key(node, key);
	json_tree_done(&tree);
}

/* The collation my_json, for MIN and MAX. */
static int collate(void *unused, int a_n, const void *a, int b_n, const void *b)
{
	struct buf x, y;

	(void)unused;
	put_sort_key(a, a_n, &x);
	put_sort_key(b, b_n, &y);
	int order = x.len && y.len ? memcmp(x.data, y.data, x.len < y.len ? x.len : y.len) : 0;
	order = order ? order : (x.len > y.len) - (x.len < y.len);
	buf_done(&x);
	buf_done(&y);
	return order;
}

static int check_path(sqlite3_value *v, char role, struct err *e)
{
	struct json_path path;

	if (!json_call_path(v, &path))
		return my_refuse(e, 3143, "42000", "Invalid JSON path expression");
	if (role != 'p' && path.several)
		return my_refuse(e, 3149, "42000",
				 "In this situation, path expressions may not contain the * and ** "
				 "tokens or an array range");
	if (role == 'r' && path.n == 0)
		return my_refuse(e, 3153, "42000",
				 "The path expression '$' is not allowed in this context");
	if (role == 'i' && (path.n == 0 || path.steps[path.n - 1].kind != JSON_STEP_INDEX))
		return my_refuse(e, 3165, "42000",
				 "A path expression is not a path to a cell in an array");
	return 0;
}

static int check_document(struct slice text, struct err *e)
{
	struct json_tree tree;

	json_tree_init(&tree, JSON_CALL_BYTES_MAX);
	bool invalid = !json_tree_read(&tree, text) && !tree.failed;
	json_tree_done(&tree);
	return invalid ? my_refuse(e, 3141, "22032",
				   "Invalid JSON text in an argument of a JSON function")
		       : 0;
}

/* my_sure_json(x, role): x, which must be NULL or a document (d), 'one' or 'all' (m), a path (p),
 * or a path to one value (1), to a member (r) or to an array's element (i). */
static void sure(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct err e;

	if (argument_any_null(n, values))
		return;
	struct slice letter = argument_text(values[1], room);
	char role = letter.n ? (char)*letter.p : 'd';
	struct slice text = argument_text(values[0], room);
	int rc = role == 'd'   ? check_document(text, &e)
		 : role != 'm' ? check_path(values[0], role, &e)
		 : json_call_mode(values[0])
			 ? 0
			 : my_refuse(&e, 3154, "42000",
				     "The oneOrAll argument must be 'one' or 'all'");
	if (rc == 0) {
		sqlite3_result_value(c, values[0]);
		return;
	}
	text = text_left(text, 32, false);
	result_error(c, e.detail.number, e.detail.state, "%s: '%.*s'", e.text, (int)text.n,
		     text.n ? (const char *)text.p : "");
}

static void contains_path(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct json_path path;
	struct json_call j;
	int found = 0;

	if (n < 3 || argument_any_null(n, values))
		return;
	char mode = json_call_mode(values[1]);
	if (!mode || !json_call_begin(&j, c, values, 0))
		return;
	for (int i = 2; i < n; i++)
		found += json_call_path(values[i], &path) && json_path_first(&path, path.n, j.root);
	sqlite3_result_int(c, mode == 'o' ? found > 0 : found == n - 2);
	json_tree_done(&j.tree);
}

/* my_json_merge_preserve, my_json_merge_patch */
static void merge(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool patch = sqlite3_user_data(c) != NULL;
	char room[NUMBER_TEXT_MAX];
	struct json_call j;

	if (n < 2 || (!patch && argument_any_null(n, values)))
		return;
	j.c = c;
	json_tree_init(&j.tree, JSON_CALL_BYTES_MAX);
	struct json_node *all = NULL;
	for (int i = 0; i < n; i++) {
		struct json_node *next = json_tree_read(
			&j.tree, json_tree_keep(&j.tree, argument_text(values[i], room)));
		/* A patch that is not an object replaces everything, even NULL. */
		all = !next || i == 0 || (patch && next->kind != JSON_NODE_OBJECT) ? next
		      : !all							   ? NULL
		      : patch ? json_patch(&j.tree, all, next)
			      : json_join(&j.tree, all, next);
	}
	json_call_finish(&j, all);
}

/* my_json_compact, my_json_loose, my_json_pretty, my_json_detailed(doc[, indent]),
 * my_json_normalize */
static void layout(sqlite3_context *c, int n, sqlite3_value **values)
{
	char which = *(const char *)sqlite3_user_data(c);
	struct json_call j;
	struct buf b;

	if (argument_any_null(n, values) || !json_call_begin(&j, c, values, 0))
		return;
	int64_t indent = n > 1 ? argument_int(values[1]) : which == 'p' ? 2 : 4;
	result_init(c, &b);
	if (which != 'n' || json_normalize(&j.tree, j.root))
		json_node_put(j.root,
			      which == 'd'   ? JSON_DETAILED
			      : which == 'p' ? JSON_PRETTY
			      : which == 'l' ? JSON_LOOSE
					     : JSON_TIGHT,
			      indent < 0    ? 0
			      : indent > 16 ? 16
					    : (unsigned)indent,
			      &b);
	json_tree_done(&j.tree);
	result_text(c, &b);
	if (which != 'p')
		sqlite3_result_subtype(c, SUBTYPE_JSON);
}

static const struct function_row rows[] = {
	{"my_json_array", -1, make, NULL, false},
	{"my_json_object", -1, make, "object", false},
	{"my_sure_json", 2, sure, NULL, false},
	{"my_json_key", 1, sort_key, NULL, false},
	{"my_json_quote", 1, quote, NULL, false},
	{"my_json_number", 1, as_number, NULL, false},
	{"my_json_number", 2, as_number, NULL, false},
	{"my_json_unquote", 1, unquote, NULL, false},
	{"my_json", 1, as_json, NULL, false},
	{"my_json_bool", 1, as_json, "bool", false},
	{"my_json_extract", -1, extract, NULL, false},
	{"my_json_value", 2, look, "value", false},
	{"my_json_query", 2, look, "query", false},
	{"my_json_exists", 2, look, "exists", false},
	{"my_json_type", 1, describe, "type", false},
	{"my_json_depth", 1, describe, "depth", false},
	{"my_json_length", 1, describe, "length", false},
	{"my_json_length", 2, describe, "length", false},
	{"my_json_keys", 1, describe, "keys", false},
	{"my_json_keys", 2, describe, "keys", false},
	{"my_json_valid", 1, valid, NULL, false},
	{"my_json_contains", 2, compare, "contains", false},
	{"my_json_contains", 3, compare, "contains", false},
	{"my_json_overlaps", 2, compare, "overlaps", false},
	{"my_json_equals", 2, compare, "equals", false},
	{"my_json_contains_path", -1, contains_path, NULL, false},
	{"my_json_merge_preserve", -1, merge, NULL, false},
	{"my_json_merge_patch", -1, merge, "patch", false},
	{"my_json_compact", 1, layout, "compact", false},
	{"my_json_loose", 1, layout, "loose", false},
	{"my_json_detailed", 1, layout, "detailed", false},
	{"my_json_detailed", 2, layout, "detailed", false},
	{"my_json_pretty", 1, layout, "pretty", false},
	{"my_json_normalize", 1, layout, "normalize", false},
	{0},
};

int functions_register_json(sqlite3 *db, struct err *e)
{
	if (sqlite3_create_collation(db, "my_json", SQLITE_UTF8, NULL, collate) != SQLITE_OK)
		return err_set(e, ERR_NOMEM, "no memory for collations");
	return functions_add(db, rows, e);
}
