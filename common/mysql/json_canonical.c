#include "common/mysql/json_canonical.h"

#include "common/mysql/decimal.h"
#include "common/mysql/number.h"

#include <stdlib.h>
#include <string.h>

struct slice json_double(struct json_tree *t, double v)
{
	char text[NUMBER_TEXT_MAX + 2];
	size_t n = number_text(v, text);
	bool whole = !memchr(text, '.', n) && !memchr(text, 'e', n);

	text[n] = '.';
	text[n + 1] = '0';
	return json_tree_keep(t, slice_of(text, whole ? n + 2 : n));
}

bool json_number_is_integer(struct slice text)
{
	return !memchr(text.p, '.', text.n) && !memchr(text.p, 'e', text.n) &&
	       !memchr(text.p, 'E', text.n) &&
	       (text.n < 19 || (number_of_text(text) <= 0x1p64 && number_of_text(text) >= -0x1p63));
}

/* Normalizes a string's escapes. `quotes`: 1 if the text and the result are quoted, else 0. */
static struct slice escape_again(struct json_tree *t, struct slice text, size_t quotes)
{
	struct buf quoted, plain;

	if (!text.n || !memchr(text.p, '\\', text.n))
		return text;
	buf_init(&quoted, t->bytes_max);
	buf_init(&plain, t->bytes_max);
	json_unescape_content(slice_of(text.p + quotes, text.n - 2 * quotes), &plain);
	json_escape(buf_slice(&plain), &quoted);

	t->failed |= !buf_ok(&quoted) || !buf_ok(&plain);
	if (!t->failed)
		text = json_tree_keep(
			t, slice_of(quoted.data + !quotes, quoted.len - 2 * (size_t)!quotes));
	buf_done(&quoted);
	buf_done(&plain);
	return text;
}

struct json_member {
	struct json_node *node;
	uint32_t place;
};

static int compare_keys(struct slice p, struct slice q)
{
	return p.n != q.n || !p.n ? (p.n > q.n) - (p.n < q.n) : memcmp(p.p, q.p, p.n);
}

static int by_key(const void *a, const void *b)
{
	const struct json_member *x = a, *y = b;
	int order = compare_keys(x->node->key, y->node->key);

	return order ? order : x->place < y->place ? -1 : 1;
}

/* Stored documents are. */
static bool is_sorted(const struct json_node *object)
{
	for (const struct json_node *m = object->first; m && m->next; m = m->next)
		if (compare_keys(m->key, m->next->key) >= 0)
			return false;
	return true;
}

static void sort_members(struct json_tree *t, struct json_node *object)
{
	struct json_member *all = calloc(object->n, sizeof *all);
	uint32_t n = 0;

	t->failed |= !all;
	if (!all)
		return;
	for (struct json_node *m = object->first; m; m = m->next, n++)
		all[n] = (struct json_member){m, n};
	qsort(all, n, sizeof *all, by_key);
	object->first = object->last = NULL;
	object->n = 0;
	for (uint32_t i = 0; i < n; i++)
		if (i + 1 == n || !slice_eq(all[i].node->key, all[i + 1].node->key))
			json_node_append(object, all[i].node);
	free(all);
}

void json_canonical(struct json_tree *t, struct json_node *node, bool numbers)
{
	node->key = escape_again(t, node->key, 0);
	if (node->kind == JSON_NODE_STRING)
		node->text = escape_again(t, node->text, 1);
	if (node->kind == JSON_NODE_NUMBER && numbers && !json_number_is_integer(node->text))
		node->text = json_double(t, number_of_text(node->text));
	for (struct json_node *m = node->first; m; m = m->next)
		json_canonical(t, m, numbers);
	if (node->kind == JSON_NODE_OBJECT && !is_sorted(node))
		sort_members(t, node);
}

static void put_number(struct slice number, struct buf *key)
{
	char text[DECIMAL_TEXT_MAX + NUMBER_TEXT_MAX];
	uint8_t order[NUMBER_ORDER_MAX];
	struct decimal d;
	size_t n = !memchr(number.p, 'e', number.n) && decimal_read(number, &d)
			   ? decimal_text(&d, text)
			   : number_text(number_of_text(number), text);

	buf_append(key, order, number_order(slice_of(text, n), order));
}

void json_sort_key(const struct json_node *node, struct buf *key)
{
	static const uint8_t ranks[] = {
		[JSON_NODE_NULL] = 1,	[JSON_NODE_NUMBER] = 2, [JSON_NODE_STRING] = 3,
		[JSON_NODE_OBJECT] = 4, [JSON_NODE_ARRAY] = 5,	[JSON_NODE_FALSE] = 6,
		[JSON_NODE_TRUE] = 7};

	buf_append(key, &ranks[node->kind], 1);
	if (node->kind == JSON_NODE_NUMBER)
		put_number(node->text, key);
	else if (node->kind == JSON_NODE_STRING)
		json_unescape(node->text, key);
	else if (node->kind == JSON_NODE_OBJECT)
		buf_printf(key, "%08x", node->n);
	for (const struct json_node *m = node->first; m; m = m->next) {
		if (node->kind == JSON_NODE_OBJECT)
			buf_printf(key, "%.*s\1", (int)m->key.n,
				   m->key.n ? (const char *)m->key.p : "");
		json_sort_key(m, key);
	}

	buf_append(key, "", 1);
}
