#include "common/mysql/json_compare.h"

#include "common/allowance.h"
#include "common/mysql/number.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COMPARE_STEPS 32

static bool same_string(struct slice a, struct slice b)
{
	struct buf x, y;

	if (slice_eq(a, b))
		return true;
	if (!memchr(a.p, '\\', a.n) && !memchr(b.p, '\\', b.n))
		return false;
	buf_init(&x, a.n + 8);
	buf_init(&y, b.n + 8);
	json_unescape(a, &x);
	json_unescape(b, &y);
	bool same = buf_ok(&x) && buf_ok(&y) && slice_eq(buf_slice(&x), buf_slice(&y));
	buf_done(&x);
	buf_done(&y);
	return same;
}

bool json_node_equal(const struct json_node *a, const struct json_node *b)
{
	if (!allowance_spend(COMPARE_STEPS + a->text.n))
		return true; /* this ends the searches soonest, and the result is discarded */
	if (a->kind != b->kind || a->n != b->n)
		return false;
	if (a->kind == JSON_NODE_NUMBER)
		return number_of_text(a->text) == number_of_text(b->text);
	if (a->kind == JSON_NODE_STRING)
		return same_string(a->text, b->text);
	const struct json_node *other = b->first;
	for (const struct json_node *m = a->first; m; m = m->next) {
		if (a->kind == JSON_NODE_OBJECT)
			other = json_node_member(b, m->key);
		if (!other || !json_node_equal(m, other))
			return false;
		other = other->next;
	}
	return true;
}

static bool any_contains(const struct json_node *array, const struct json_node *wanted)
{
	for (const struct json_node *m = array->first; m; m = m->next)
		if (!allowance_spend(COMPARE_STEPS) || json_contains(m, wanted))
			return true;
	return false;
}

bool json_contains(const struct json_node *target, const struct json_node *wanted)
{
	if (target->kind == JSON_NODE_ARRAY) {
		if (wanted->kind != JSON_NODE_ARRAY)
			return any_contains(target, wanted);
		for (const struct json_node *m = wanted->first; m; m = m->next)
			if (!any_contains(target, m))
				return false;
		return true;
	}
	if (target->kind != JSON_NODE_OBJECT)
		return json_node_equal(target, wanted);
	if (wanted->kind != JSON_NODE_OBJECT)
		return false;
	for (const struct json_node *m = wanted->first; m; m = m->next) {
		const struct json_node *own = json_node_member(target, m->key);
		if (!own || !json_contains(own, m))
			return false;
	}
	return true;
}

bool json_overlap(const struct json_node *a, const struct json_node *b)
{
	if (a->kind == JSON_NODE_OBJECT && b->kind == JSON_NODE_OBJECT) {
		for (const struct json_node *m = a->first; m; m = m->next) {
			const struct json_node *other = json_node_member(b, m->key);
			if (other && json_node_equal(m, other))
				return true;
		}
		return false;
	}
	if (a->kind != JSON_NODE_ARRAY && b->kind != JSON_NODE_ARRAY)
		return json_node_equal(a, b);
	const struct json_node *array = a->kind == JSON_NODE_ARRAY ? a : b;
	const struct json_node *other = array == a ? b : a;
	bool both = other->kind == JSON_NODE_ARRAY;
	for (const struct json_node *m = array->first; m; m = m->next)
		for (const struct json_node *o = both ? other->first : other; o;
		     o = both ? o->next : NULL)
			if (json_node_equal(m, o))
				return true;
	return false;
}

/* --- normal form --- */

static int by_key(const void *a, const void *b)
{
	return slice_compare((*(struct json_node *const *)a)->key,
			     (*(struct json_node *const *)b)->key);
}

static bool sort_keys(struct json_node *object)
{
	struct json_node **all = calloc(object->n + 1, sizeof(void *));
	uint32_t n = 0;

	if (!all)
		return false;
	for (struct json_node *m = object->first; m; m = m->next)
		all[n++] = m;
	qsort(all, n, sizeof(void *), by_key);
	object->first = object->last = NULL;
	object->n = 0;
	for (uint32_t i = 0; i < n; i++)
		json_node_append(object, all[i]);
	free(all);
	return true;
}

/* 1.5E0, 1.2E3 */
static struct slice normal_number(struct json_tree *t, struct slice text)
{
	char digits[40], out[48];
	double v = number_of_text(text);

	for (int more = 1; more <= 16; more++) {
		snprintf(digits, sizeof digits, "%.*e", more, v);
		if (strtod(digits, NULL) == v)
			break;
	}
	char *e = strchr(digits, 'e');
	int n = snprintf(out, sizeof out, "%.*sE%d", (int)(e - digits), digits, atoi(e + 1));
	return json_tree_keep(t, slice_of(out, (size_t)n));
}

bool json_normalize(struct json_tree *t, struct json_node *node)
{
	if (node->kind == JSON_NODE_NUMBER)
		node->text = normal_number(t, node->text);
	if (node->kind == JSON_NODE_OBJECT && !sort_keys(node))
		return false;
	for (struct json_node *m = node->first; m; m = m->next)
		if (!json_normalize(t, m))
			return false;
	return !t->failed;
}

/* --- merging --- */

struct json_node *json_patch(struct json_tree *t, struct json_node *a, struct json_node *b)
{
	if (b->kind != JSON_NODE_OBJECT)
		return b;
	if (a->kind != JSON_NODE_OBJECT)
		a = json_tree_node(t, JSON_NODE_OBJECT, slice_of("", 0));
	for (struct json_node *m = b->first, *next; a && m; m = next) {
		next = m->next;
		struct json_node *old = json_node_member(a, m->key);
		if (m->kind == JSON_NODE_NULL) {
			if (old)
				json_node_remove(old);
			continue;
		}
		struct slice key = m->key;
		struct json_node *nothing =
			old ? old : json_tree_node(t, JSON_NODE_NULL, slice_of("", 0));
		struct json_node *value = nothing ? json_patch(t, nothing, m) : NULL;
		if (!value)
			return NULL;
		if (value == old)
			continue;
		value->key = key;
		if (old)
			json_node_replace(old, value);
		else
			json_node_append(a, value);
	}
	return a;
}

static struct json_node *as_array(struct json_tree *t, struct json_node *node)
{
	if (node->kind == JSON_NODE_ARRAY)
		return node;
	struct json_node *array = json_tree_node(t, JSON_NODE_ARRAY, slice_of("", 0));
	if (array)
		json_node_append(array, node);
	return array;
}

struct json_node *json_join(struct json_tree *t, struct json_node *a, struct json_node *b)
{
	bool objects = a->kind == JSON_NODE_OBJECT && b->kind == JSON_NODE_OBJECT;

	if (!objects) {
		a = as_array(t, a);
		b = a ? as_array(t, b) : NULL;
	}
	for (struct json_node *m = b ? b->first : NULL, *next; m; m = next) {
		next = m->next;
		struct json_node *old = objects ? json_node_member(a, m->key) : NULL;
		if (!old) {
			json_node_append(a, m);
			continue;
		}
		/* Swap in a placeholder first, since wrapping `old` in an array changes its
		 * links. */
		struct json_node *place = json_tree_node(t, JSON_NODE_NULL, slice_of("", 0));
		if (!place)
			return NULL;
		json_node_replace(old, place);
		struct json_node *both = json_join(t, old, m);
		if (!both)
			return NULL;
		json_node_replace(place, both);
	}
	return b ? a : NULL;
}
