#include "common/mysql/json_path.h"

#include "common/allowance.h"
#include <ctype.h>
#include <string.h>

struct path_reader {
	const uint8_t *p, *end;
};

static void skip_blanks(struct path_reader *r)
{
	while (r->p < r->end && isspace(*r->p))
		r->p++;
}

static bool take(struct path_reader *r, const char *word)
{
	size_t n = strlen(word);

	skip_blanks(r);
	if ((size_t)(r->end - r->p) < n || memcmp(r->p, word, n) != 0)
		return false;
	r->p += n;
	return true;
}

/* a, "a b", * */
static bool member(struct path_reader *r, struct json_step *s)
{
	skip_blanks(r);
	const uint8_t *begin = r->p;
	s->kind = JSON_STEP_MEMBER;
	if (take(r, "*")) {
		s->kind = JSON_STEP_MEMBERS;
		return true;
	}
	if (r->p < r->end && *r->p == '"') {
		for (r->p++; r->p < r->end && *r->p != '"'; r->p++)
			r->p += *r->p == '\\' && r->p + 1 < r->end;
		s->key = slice_of(begin + 1, (size_t)(r->p - begin - 1));
		return take(r, "\"");
	}
	while (r->p < r->end && *r->p != '.' && *r->p != '[' && *r->p != '*' && !isspace(*r->p))
		r->p++;
	s->key = slice_of(begin, (size_t)(r->p - begin));
	return s->key.n > 0;
}

/* 3, -1, last, last-2 */
static bool index_of(struct path_reader *r, int64_t *ret)
{
	bool last = take(r, "last"), minus = take(r, "-");
	int64_t v = 0;

	skip_blanks(r);
	const uint8_t *begin = r->p;
	for (; r->p < r->end && isdigit(*r->p); r->p++)
		v = v < 1000000000 ? v * 10 + (*r->p - '0') : v;
	*ret = last ? -1 - v : minus ? -v : v;
	return r->p > begin || (last && !minus);
}

static bool element(struct path_reader *r, struct json_step *s, bool *several)
{
	s->kind = JSON_STEP_INDEX;
	if (take(r, "*")) {
		s->kind = JSON_STEP_INDEXES;
	} else {
		if (!index_of(r, &s->from))
			return false;
		s->to = s->from;
		bool range = take(r, "to");
		*several |= range;
		if (range && !index_of(r, &s->to))
			return false;
	}
	return take(r, "]");
}

bool json_path_read(struct slice text, struct json_path *ret)
{
	struct path_reader r = {text.p, text.n ? text.p + text.n : text.p};

	ret->n = 0;
	ret->several = false;
	if (!take(&r, "$"))
		return false;
	for (skip_blanks(&r); r.p < r.end; skip_blanks(&r)) {
		if (ret->n == JSON_PATH_STEPS_MAX)
			return false;
		struct json_step *s = &ret->steps[ret->n++];
		*s = (struct json_step){.kind = JSON_STEP_DEEP};
		if (!take(&r, "**") &&
		    !(take(&r, ".") ? member(&r, s)
				    : take(&r, "[") && element(&r, s, &ret->several)))
			return false;
		ret->several |= s->kind == JSON_STEP_MEMBERS || s->kind == JSON_STEP_INDEXES ||
				s->kind == JSON_STEP_DEEP;
	}
	return ret->n == 0 || ret->steps[ret->n - 1].kind != JSON_STEP_DEEP;
}

int64_t json_step_index(int64_t index, uint32_t n)
{
	return index < 0 ? index + n : index;
}

struct json_path_search {
	const struct json_path *path;
	unsigned steps;
	bool (*found)(void *ctx, struct json_node *node);
	void *ctx;
};

static bool walk(const struct json_path_search *s, unsigned at, struct json_node *node);

/* The members that a step selects. */
static bool walk_members(const struct json_path_search *s, unsigned at, struct json_node *node)
{
	const struct json_step *step = &s->path->steps[at];
	bool all = step->kind != JSON_STEP_INDEX;
	int64_t from = json_step_index(step->from, node->n),
		to = json_step_index(step->to, node->n);
	int64_t i = 0;

	for (struct json_node *m = node->first; m; m = m->next, i++)
		if ((all || (i >= from && i <= to)) && !walk(s, at + 1, m))
			return false;
	return true;
}

static bool walk_deep(const struct json_path_search *s, unsigned at, struct json_node *node)
{
	if (!walk(s, at + 1, node))
		return false;
	for (struct json_node *m = node->first; m; m = m->next)
		if (!walk_deep(s, at, m))
			return false;
	return true;
}

/* false: the search is over. */
static bool walk(const struct json_path_search *s, unsigned at, struct json_node *node)
{
	if (!allowance_spend(16))
		return false;
	if (at == s->steps)
		return s->found(s->ctx, node);
	const struct json_step *step = &s->path->steps[at];
	struct json_node *m;
	switch (step->kind) {
	case JSON_STEP_MEMBER:
		m = json_node_member(node, step->key);
		return !m || walk(s, at + 1, m);
	case JSON_STEP_MEMBERS:
		return node->kind != JSON_NODE_OBJECT || walk_members(s, at, node);
	case JSON_STEP_DEEP:
		return walk_deep(s, at, node);
	default:
		if (node->kind == JSON_NODE_ARRAY)
			return walk_members(s, at, node);
		/* A value that is not an array is treated as an array with that one element. */
		return step->kind != JSON_STEP_INDEX || json_step_index(step->from, 1) > 0 ||
		       json_step_index(step->to, 1) < 0 || walk(s, at + 1, node);
	}
}

void json_path_find(const struct json_path *p, struct json_node *root,
		    bool (*found)(void *ctx, struct json_node *node), void *ctx)
{
	struct json_path_search s = {.path = p, .steps = p->n, .found = found, .ctx = ctx};

	walk(&s, 0, root);
}

static bool keep_first(void *ctx, struct json_node *node)
{
	*(struct json_node **)ctx = node;
	return false;
}

struct json_node *json_path_first(const struct json_path *p, unsigned steps, struct json_node *root)
{
	struct json_node *first = NULL;
	struct json_path_search s = {.path = p, .steps = steps, .found = keep_first, .ctx = &first};

	walk(&s, 0, root);
	return first;
}

static bool is_identifier(struct slice key)
{
	for (size_t i = 0; i < key.n; i++)
		if (!isalpha(key.p[i]) && !(i && isdigit(key.p[i])) && key.p[i] != '_' &&
		    key.p[i] != '$' && key.p[i] < 0x80)
			return false;
	return key.n > 0;
}

void json_path_put(const struct json_node *node, struct buf *b)
{
	const struct json_node *parent = node->parent;
	uint32_t at = 0;

	if (!parent) {
		buf_append(b, "$", 1);
		return;
	}
	json_path_put(parent, b);
	if (parent->kind == JSON_NODE_OBJECT) {
		bool quoted = !is_identifier(node->key);
		buf_append(b, ".\"", 1 + quoted);
		buf_append(b, node->key.p, node->key.n);
		buf_append(b, "\"", quoted);
		return;
	}
	for (const struct json_node *m = parent->first; m != node; m = m->next)
		at++;
	buf_printf(b, "[%u]", at);
}
