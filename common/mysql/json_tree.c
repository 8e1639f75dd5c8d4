#include "common/mysql/json_tree.h"

#include "common/allowance.h"
#include "common/utf8.h"
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define BLOCK_BYTES 8192

struct json_block {
	struct json_block *next;
	size_t used, size;
	alignas(16) uint8_t data[];
};

void json_tree_init(struct json_tree *t, size_t bytes_max)
{
	*t = (struct json_tree){.bytes_max = bytes_max};
}

void json_tree_done(struct json_tree *t)
{
	while (t->blocks) {
		struct json_block *next = t->blocks->next;
		allowance_hold(-(int64_t)t->blocks->size);
		free(t->blocks);
		t->blocks = next;
	}
}

static void *allocate(struct json_tree *t, size_t n)
{
	n = (n + 15) & ~(size_t)15;
	if (!t->blocks || n > t->blocks->size - t->blocks->used) {
		size_t size = n > BLOCK_BYTES ? n : BLOCK_BYTES;
		struct json_block *b =
			t->bytes + size > t->bytes_max ? NULL : malloc(sizeof *b + size);
		if (!b) {
			t->failed = true;
			return NULL;
		}
		*b = (struct json_block){.next = t->blocks, .size = size};
		t->blocks = b;
		t->bytes += size;
		if (!allowance_hold((int64_t)size) || !allowance_spend(size)) {
			t->failed = true;
			return NULL;
		}
	}
	void *p = t->blocks->data + t->blocks->used;
	t->blocks->used += n;
	return p;
}

struct slice json_tree_keep(struct json_tree *t, struct slice text)
{
	void *copy = text.n ? allocate(t, text.n) : NULL;

	if (!copy)
		return slice_of("", 0);
	memcpy(copy, text.p, text.n);
	return slice_of(copy, text.n);
}

struct json_node *json_tree_node(struct json_tree *t, enum json_kind kind, struct slice text)
{
	struct json_node *node = allocate(t, sizeof *node);

	if (node)
		*node = (struct json_node){.kind = kind, .text = text};
	return node;
}

/* --- reading --- */

struct json_tree_reader {
	struct json_tree *t;
	const uint8_t *p, *end;
	unsigned depth;
};

static void skip_blanks(struct json_tree_reader *r)
{
	while (r->p < r->end && (*r->p == ' ' || *r->p == '\t' || *r->p == '\n' || *r->p == '\r'))
		r->p++;
}

static bool take(struct json_tree_reader *r, char c)
{
	skip_blanks(r);
	if (r->p == r->end || *r->p != (uint8_t)c)
		return false;
	r->p++;
	return true;
}

/* The string that begins here, with its quotes; an empty slice: it is not valid. */
static struct slice string(struct json_tree_reader *r)
{
	const uint8_t *begin = r->p;

	if (!take(r, '"'))
		return slice_of(begin, 0);
	begin = r->p - 1;
	for (const uint8_t *p = r->p, *end = r->end; p < end && *p >= ' '; p++) {
		if (*p == '"') {
			r->p = p + 1;
			return slice_of(begin, (size_t)(r->p - begin));
		}
		if (*p == '\\' && ++p == end)
			break;
	}
	return slice_of(begin, 0);
}

static size_t digits(struct json_tree_reader *r)
{
	const uint8_t *begin = r->p;

	while (r->p < r->end && isdigit(*r->p))
		r->p++;
	return (size_t)(r->p - begin);
}

static bool number(struct json_tree_reader *r)
{
	r->p += *r->p == '-';
	bool zero = r->p < r->end && *r->p == '0';
	size_t n = digits(r);
	if (n == 0 || (zero && n > 1))
		return false;
	if (r->p < r->end && *r->p == '.') {
		r->p++;
		digits(r);
	}
	if (r->p < r->end && (*r->p | 0x20) == 'e') {
		r->p++;
		r->p += r->p < r->end && (*r->p == '-' || *r->p == '+');
		return digits(r) > 0;
	}
	return true;
}

static struct json_node *scalar(struct json_tree_reader *r)
{
	static const struct {
		const char *word;
		enum json_kind kind;
	} words[] = {
		{"null", JSON_NODE_NULL}, {"true", JSON_NODE_TRUE}, {"false", JSON_NODE_FALSE}};
	const uint8_t *begin = r->p;

	if (*r->p == '"') {
		struct slice s = string(r);
		return s.n ? json_tree_node(r->t, JSON_NODE_STRING, s) : NULL;
	}
	for (size_t i = 0; i < 3; i++) {
		size_t n = strlen(words[i].word);
		if ((size_t)(r->end - r->p) >= n && memcmp(r->p, words[i].word, n) == 0) {
			r->p += n;
			return json_tree_node(r->t, words[i].kind, slice_of(begin, n));
		}
	}
	if ((*r->p != '-' && !isdigit(*r->p)) || !number(r))
		return NULL;
	return json_tree_node(r->t, JSON_NODE_NUMBER, slice_of(begin, (size_t)(r->p - begin)));
}

static struct json_node *any(struct json_tree_reader *r);

static bool members(struct json_tree_reader *r, struct json_node *parent, char end)
{
	if (take(r, end))
		return true;
	do {
		struct slice key = {0};
		if (parent->kind == JSON_NODE_OBJECT) {
			key = string(r);
			if (key.n == 0 || !take(r, ':'))
				return false;
			key = slice_of(key.p + 1, key.n - 2);
		}
		struct json_node *node = any(r);
		if (!node)
			return false;
		node->key = key;
		json_node_append(parent, node);
	} while (take(r, ','));
	return take(r, end);
}

static struct json_node *any(struct json_tree_reader *r)
{
	skip_blanks(r);
	if (r->p == r->end || r->depth == JSON_TREE_DEPTH_MAX)
		return NULL;
	if (*r->p != '{' && *r->p != '[')
		return scalar(r);
	const uint8_t *begin = r->p;
	bool object = *r->p++ == '{';
	struct json_node *node =
		json_tree_node(r->t, object ? JSON_NODE_OBJECT : JSON_NODE_ARRAY, slice_of("", 0));
	r->depth++;
	if (!node || !members(r, node, object ? '}' : ']'))
		return NULL;
	r->depth--;
	node->text = slice_of(begin, (size_t)(r->p - begin));
	return node;
}

struct json_node *json_tree_read(struct json_tree *t, struct slice text)
{
	struct json_tree_reader r = {.t = t, .p = text.p, .end = text.n ? text.p + text.n : text.p};
	struct json_node *node = any(&r);

	skip_blanks(&r);
	return r.p == r.end ? node : NULL;
}

/* --- changing --- */

void json_node_append(struct json_node *parent, struct json_node *node)
{
	node->parent = parent;
	node->next = NULL;
	if (parent->last)
		parent->last->next = node;
	else
		parent->first = node;
	parent->last = node;
	parent->n++;
}

void json_node_insert(struct json_node *parent, struct json_node *node, uint32_t at)
{
	struct json_node **to = &parent->first;

	if (at >= parent->n) {
		json_node_append(parent, node);
		return;
	}
	while (at-- > 0)
		to = &(*to)->next;
	node->parent = parent;
	node->next = *to;
	*to = node;
	parent->n++;
}

void json_node_replace(struct json_node *node, struct json_node *by)
{
	struct json_node *parent = node->parent, *before = NULL;

	if (!parent)
		return;
	for (struct json_node *at = parent->first; at != node; at = at->next)
		before = at;
	struct json_node *next = node->next;
	if (by) {
		by->parent = parent;
		by->key = node->key;
		by->next = next;
		next = by;
	}
	*(before ? &before->next : &parent->first) = next;
	if (parent->last == node)
		parent->last = by ? by : before;
	parent->n -= !by;
	node->parent = node->next = NULL;
}

void json_node_remove(struct json_node *node)
{
	json_node_replace(node, NULL);
}

/* A path can escape a character that the document does not, as in "\u00e4". */
static bool same_unescaped(struct slice a, struct slice b)
{
	struct buf x, y;

	buf_init(&x, a.n + 1);
	buf_init(&y, b.n + 1);
	json_unescape_content(a, &x);
	json_unescape_content(b, &y);
	bool same = buf_ok(&x) && buf_ok(&y) && slice_eq(buf_slice(&x), buf_slice(&y));
	buf_done(&x);
	buf_done(&y);
	return same;
}

struct json_node *json_node_member(const struct json_node *object, struct slice key)
{
	if (object->kind != JSON_NODE_OBJECT || !allowance_spend(4 * (size_t)object->n))
		return NULL;
	bool escapes = key.n && memchr(key.p, '\\', key.n);
	for (struct json_node *at = object->first; at; at = at->next)
		if (slice_eq(at->key, key) ||
		    (escapes && allowance_spend(64 + key.n) && same_unescaped(at->key, key)))
			return at;
	return NULL;
}

/* --- writing --- */

static void line(struct buf *b, unsigned width)
{
	buf_append(b, "\n", 1);
	while (width-- > 0)
		buf_append(b, " ", 1);
}

static void put_detailed(const struct json_node *node, bool pretty, unsigned indent, unsigned width,
			 struct buf *b)
{
	bool object = node->kind == JSON_NODE_OBJECT;

	if (!object && node->kind != JSON_NODE_ARRAY) {
		buf_append(b, node->text.p, node->text.n);
		return;
	}
	const struct json_node *only = !pretty && !object && node->n == 1 ? node->first : NULL;
	bool short_one = only && only->kind != JSON_NODE_OBJECT && only->kind != JSON_NODE_ARRAY;
	buf_append(b, object ? "{" : "[", 1);
	for (const struct json_node *at = node->first; at; at = at->next) {
		if (!short_one)
			line(b, width + indent);
		if (object)
			buf_printf(b, "\"%.*s\": ", (int)at->key.n, (const char *)at->key.p);
		if (object && !pretty &&
		    (at->kind == JSON_NODE_OBJECT || at->kind == JSON_NODE_ARRAY))
			line(b, width + indent);
		put_detailed(at, pretty, indent, width + indent, b);
		if (at->next)
			buf_append(b, ",", 1);
	}
	if ((object && !pretty) || (node->first && !short_one))
		line(b, width);
	buf_append(b, object ? "}" : "]", 1);
}

static void put_plain(const struct json_node *node, size_t blank, struct buf *b)
{
	bool object = node->kind == JSON_NODE_OBJECT;

	if (!object && node->kind != JSON_NODE_ARRAY) {
		buf_append(b, node->text.p, node->text.n);
		return;
	}
	buf_append(b, object ? "{" : "[", 1);
	for (const struct json_node *at = node->first; at; at = at->next) {
		if (object) {
			buf_append(b, "\"", 1);
			buf_append(b, at->key.p, at->key.n);
			buf_append(b, "\": ", 2 + blank);
		}
		put_plain(at, blank, b);
		if (at->next)
			buf_append(b, ", ", 1 + blank);
	}
	buf_append(b, object ? "}" : "]", 1);
}

void json_node_put(const struct json_node *node, enum json_style style, unsigned indent,
		   struct buf *b)
{
	if (style >= JSON_DETAILED)
		put_detailed(node, style == JSON_PRETTY, indent, 0, b);
	else
		put_plain(node, style == JSON_LOOSE, b);
}

/* --- strings --- */

static bool hex4(const uint8_t *p, const uint8_t *end, uint32_t *ret)
{
	uint32_t v = 0;

	if (end - p < 4)
		return false;
	for (int i = 0; i < 4; i++) {
		if (!isxdigit(p[i]))
			return false;
		v = v << 4 | (uint32_t)hex_digit(p[i]);
	}
	*ret = v;
	return true;
}

void json_unescape(struct slice quoted, struct buf *b)
{
	if (quoted.n > 2)
		json_unescape_content(slice_of(quoted.p + 1, quoted.n - 2), b);
}

void json_unescape_content(struct slice text, struct buf *b)
{
	static const char from[] = "bfnrt", to[] = "\b\f\n\r\t";
	const uint8_t *p = text.p, *end = text.p + text.n;
	uint32_t c, low;

	for (; p < end; p++) {
		const char *at;
		if (*p != '\\' || p + 1 == end) {
			buf_append(b, p, 1);
		} else if (*++p == 'u' && hex4(p + 1, end, &c)) {
			p += 4;
			if (c >= 0xd800 && c < 0xdc00 && end - p > 6 && p[1] == '\\' &&
			    p[2] == 'u' && hex4(p + 3, end, &low) && low >= 0xdc00) {
				c = 0x10000 + ((c & 0x3ff) << 10 | (low & 0x3ff));
				p += 6;
			}
			utf8_put(b, c);
		} else if (*p && (at = strchr(from, *p))) {
			buf_append(b, to + (at - from), 1);
		} else {
			buf_append(b, p, 1);
		}
	}
}

void json_escape(struct slice text, struct buf *b)
{
	static const char from[] = "\b\f\n\r\t\"\\", to[] = "bfnrt\"\\";

	buf_append(b, "\"", 1);
	for (size_t i = 0; i < text.n; i++) {
		uint8_t c = text.p[i];
		const char *at = c ? strchr(from, c) : NULL;
		if (at)
			buf_printf(b, "\\%c", to[at - from]);
		else if (c < ' ')
			buf_printf(b, "\\u%04x", c);
		else
			buf_append(b, &c, 1);
	}
	buf_append(b, "\"", 1);
}
