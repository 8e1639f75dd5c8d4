/* Texts, binary values, ENUM, SET and JSON as columns keep them: stored.h. */
#include "common/mysql/json_canonical.h"
#include "common/mysql/json_tree.h"
#include "common/mysql/letters.h"
#include "common/mysql/number.h"
#include "common/mysql/stored.h"
#include "common/mysql/text.h"
#include "common/utf8.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define JSON_BYTES_MAX (256 << 20)

struct slice stored_shown(struct value in, char *ret_room)
{
	if (in.type == VALUE_INT)
		return slice_of(ret_room,
				(size_t)snprintf(ret_room, STORED_SHOWN_MAX, "%" PRId64, in.i));
	if (in.type == VALUE_REAL)
		return slice_of(ret_room, number_text(in.r, ret_room));
	return in.s;
}

/* A double with as many digits as fit into `width` characters. Returns the length, which is larger
 * if not even one does. */
static size_t shorten(double v, size_t width, char *ret_text)
{
	size_t n = number_text(v, ret_text);

	for (int digits = 15; digits >= 0 && n > width; digits--) {
		char rounded[STORED_SHOWN_MAX];
		snprintf(rounded, sizeof rounded, "%.*e", digits, v);
		double nearest = strtod(rounded, NULL);
		if (isfinite(nearest) && (n = number_text(nearest, ret_text)) <= width)
			break;
		const char *exponent = strchr(rounded, 'e'), *end = exponent;
		while (end[-1] == '0' || end[-1] == '.')
			end--;
		n = (size_t)snprintf(ret_text, STORED_SHOWN_MAX, "%.*se%d", (int)(end - rounded),
				     rounded, atoi(exponent + 1));
	}
	return n > width ? number_text(v, ret_text) : n;
}

/* The value as a string. A number is formatted into `room`. */
static struct slice text_of(const struct my_type *t, struct value in, struct buf *room)
{
	char number[STORED_SHOWN_MAX];

	if (in.type == VALUE_TEXT || in.type == VALUE_BLOB)
		return in.s;
	struct slice text = stored_shown(in, number);
	if (in.type == VALUE_REAL && t->revised && t->length && text.n > t->length)
		text.n = shorten(in.r, t->length, number);
	buf_clear(room);
	buf_append(room, text.p, text.n);
	return buf_slice(room);
}

/* The maximum size of a TEXT or BLOB type. */
static uint64_t bytes_max(const struct my_type *t)
{
	switch (t->base) {
	case MY_TINYTEXT:
	case MY_TINYBLOB:
		return 255;
	case MY_TEXT:
	case MY_BLOB:
		return 65535;
	case MY_MEDIUMTEXT:
	case MY_MEDIUMBLOB:
		return (1 << 24) - 1;
	default:
		return UINT32_MAX;
	}
}

static size_t without_blanks(struct slice s)
{
	while (s.n > 0 && s.p[s.n - 1] == ' ')
		s.n--;
	return s.n;
}

/* Truncates to n bytes. That is error 1406, unless only trailing spaces are lost. */
static struct slice cut(struct slice text, size_t n, struct stored_fault *f)
{
	if (without_blanks(text) > n)
		stored_wrong(f, 1406, NULL);
	return slice_of(text.p, n);
}

static struct slice limited(const struct my_type *t, struct slice text, struct stored_fault *f)
{
	if (t->base != MY_CHAR && t->base != MY_VARCHAR) {
		uint64_t most = bytes_max(t);
		if (text.n <= most)
			return text;
		if (!t->legacy &&
		    stored_letters_of(t) >= STORED_LATIN1) /* a byte for each character */
			return cut(text, text_left(text, (int64_t)most, false).n, f);
		while (most > 0 && (text.p[most] & 0xc0) == 0x80)
			most--;
		return cut(text, most, f);
	}
	if (text.n > t->length)
		text = cut(text, text_left(text, t->length, false).n, f);
	return t->base == MY_CHAR ? slice_of(text.p, without_blanks(text)) : text;
}

enum stored_letters stored_letters_of(const struct my_type *type)
{
	if (type->collation == COLLATION_UTF8MB4_BIN || type->base < MY_CHAR ||
	    type->base > MY_LONGTEXT)
		return STORED_ALL;
	const struct my_collation *c = collation_of(type->collation);
	const char *set = c ? c->charset : "";

	return strcmp(set, "utf8mb3") == 0 || strcmp(set, "ucs2") == 0 ? STORED_UTF8MB3
	       : strcmp(set, "latin1") == 0			       ? STORED_LATIN1
	       : strcmp(set, "ascii") == 0			       ? STORED_ASCII
								       : STORED_ALL;
}

static bool has_letter(enum stored_letters letters, uint32_t c)
{
	/* What MySQL's latin1 has from 0x80 to 0x9f. */
	static const uint16_t windows[] = {0x20ac, 0x81,   0x201a, 0x192,  0x201e, 0x2026, 0x2020,
					   0x2021, 0x2c6,  0x2030, 0x160,  0x2039, 0x152,  0x8d,
					   0x17d,  0x8f,   0x90,   0x2018, 0x2019, 0x201c, 0x201d,
					   0x2022, 0x2013, 0x2014, 0x2dc,  0x2122, 0x161,  0x203a,
					   0x153,  0x9d,   0x17e,  0x178};

	if (letters != STORED_LATIN1)
		return c <= (letters == STORED_ASCII ? 0x7f : 0xffff);
	bool has = c < 0x80 || (c >= 0xa0 && c <= 0xff);
	for (size_t i = 0; !has && i < sizeof windows / sizeof windows[0]; i++)
		has = windows[i] == c;
	return has;
}

/* The length in bytes of the longest prefix that is valid in the column's character set. */
static size_t taken(enum stored_letters letters, struct slice text)
{
	size_t at = 0, n;
	uint32_t c;

	if (letters == STORED_ALL)
		return utf8_sound(text);
	for (; at < text.n; at += n) {
		n = 1;
		if (text.p[at] >= 0x80 &&
		    (!(n = utf8_next(slice_from(text, at), &c)) || !has_letter(letters, c)))
			break;
	}
	return at;
}

bool stored_takes(const struct my_type *type, struct slice text)
{
	enum stored_letters letters = stored_letters_of(type);

	return letters == STORED_ALL || taken(letters, text) == text.n;
}

/* Replaces each character outside the character set, and each invalid UTF-8 byte, with '?'. */
static struct slice replaced(enum stored_letters letters, struct slice text, struct buf *room)
{
	uint32_t c;

	buf_clear(room);
	for (size_t n; (n = taken(letters, text)) < text.n;) {
		size_t wrong = utf8_next(slice_from(text, n), &c);
		buf_append(room, text.p, n);
		buf_append(room, "?", 1);
		n += wrong ? wrong : 1;
		text = slice_from(text, n);
	}
	buf_append(room, text.p, text.n);
	return buf_slice(room);
}

static struct slice document(const struct my_type *type, struct slice text, bool numbers,
			     struct buf *room, struct stored_fault *f)
{
	struct json_tree tree;

	json_tree_init(&tree, JSON_BYTES_MAX);
	struct json_node *root =
		json_tree_read(&tree, text.p == room->data ? json_tree_keep(&tree, text) : text);
	if (!root) {
		stored_wrong(f, type->legacy ? 4025 : 3140, NULL);
	} else if (!type->legacy) {
		json_canonical(&tree, root, numbers);
		buf_clear(room);
		json_node_put(root, JSON_LOOSE, 0, room);
		room->failed |= tree.failed;
		text = buf_slice(room);
	}
	json_tree_done(&tree);
	return text;
}

struct value stored_text(const struct my_type *type, struct value in, bool number, struct buf *room,
			 struct stored_fault *f)
{
	struct slice text = text_of(type, in, room);
	enum stored_letters letters = stored_letters_of(type);
	size_t good = taken(letters, text);

	if (good < text.n) {
		stored_wrong(f, 1366, "string");
		f->at = good;
		text = replaced(letters, text, room);
	}
	if (type->base == MY_JSON)
		return value_text(document(type, text, !number, room, f));
	return value_text(limited(type, text, f));
}

struct value stored_bytes(const struct my_type *type, struct value in, struct buf *room,
			  struct stored_fault *f)
{
	struct slice bytes = text_of(type, in, room);
	bool sized = type->base == MY_BINARY || type->base == MY_VARBINARY;
	uint64_t most = sized ? type->length : bytes_max(type);

	if (bytes.n > most) {
		stored_wrong(f, 1406, NULL);
		bytes.n = most;
	}
	if (type->base != MY_BINARY || bytes.n == most)
		return value_blob(bytes);
	if (bytes.p != room->data) {
		buf_clear(room);
		buf_append(room, bytes.p, bytes.n);
	}
	size_t missing = most - bytes.n;
	uint8_t *to = buf_reserve(room, missing);
	if (to) {
		memset(to, 0, missing);
		room->len += missing;
	}
	return value_blob(buf_slice(room));
}

/* --- ENUM and SET --- */

/* Blanks at the end do not count. */
static bool same(const struct my_type *t, struct slice a, struct slice b)
{
	const struct my_collation *c = collation_of(t->collation);

	if (my_type_weights(*t))
		return weights_compare(my_type_weights(*t) | WEIGHTS_PAD, a, b) == 0;
	if (c && c->folds)
		return letters_compare(a, b) == 0;
	return slice_eq(slice_of(a.p, without_blanks(a)), slice_of(b.p, without_blanks(b)));
}

/* From 1; 0: there is none. */
static uint32_t find(const struct my_type *t, struct slice text)
{
	for (uint32_t i = 0; i < t->values_n; i++)
		if (same(t, t->values[i], text))
			return i + 1;
	return 0;
}

static bool read_index(struct slice text, uint64_t *ret)
{
	uint64_t v = 0;

	for (size_t i = 0; i < text.n; i++) {
		if (text.p[i] < '0' || text.p[i] > '9' || v > UINT32_MAX * 1000ull)
			return false;
		v = v * 10 + (text.p[i] - '0');
	}
	*ret = v;
	return text.n > 0;
}

static struct value choose_one(const struct my_type *t, uint64_t index, struct slice text,
			       struct stored_fault *f)
{
	if (text.p && (index = find(t, text)) == 0 && !read_index(text, &index))
		index = 0;
	if (index > 0 && index <= t->values_n)
		return value_text(t->values[index - 1]);
	stored_wrong(f, 1265, NULL);
	return value_text(slice_str(""));
}

/* "x,y": the bits of the values that it names. */
static uint64_t read_set(const struct my_type *t, struct slice text, struct stored_fault *f)
{
	uint64_t chosen = 0;

	for (size_t at = 0; text.n > 0 && at <= text.n;) {
		const uint8_t *comma = memchr(text.p + at, ',', text.n - at);
		size_t end = comma ? (size_t)(comma - text.p) : text.n;
		uint32_t i = find(t, slice_of(text.p + at, end - at));
		if (i == 0)
			stored_wrong(f, 1265, NULL);
		else
			chosen |= 1ull << (i - 1);
		at = end + 1;
	}
	return chosen;
}

static struct value choose_some(const struct my_type *t, uint64_t chosen, struct slice text,
				struct buf *room, struct stored_fault *f)
{
	struct stored_fault unknown = {0};
	uint64_t all = t->values_n < 64 ? (1ull << t->values_n) - 1 : UINT64_MAX, bits;

	if (text.p)
		chosen = read_set(t, text, &unknown);
	if (unknown.number && read_index(text, &bits) && bits <= all)
		chosen = bits;
	else if (unknown.number || chosen > all)
		stored_wrong(f, 1265, NULL);
	buf_clear(room);
	for (uint32_t i = 0; i < t->values_n && i < 64; i++) {
		if (!(chosen >> i & 1))
			continue;
		if (room->len > 0)
			buf_append(room, ",", 1);
		buf_append(room, t->values[i].p, t->values[i].n);
	}
	return value_text(buf_slice(room));
}

struct value stored_choice(const struct my_type *type, struct value in, bool number,
			   struct buf *room, struct stored_fault *f)
{
	struct slice text = {0};
	uint64_t index = 0;

	if (in.type == VALUE_INT) {
		index = in.i < 0 ? UINT64_MAX : (uint64_t)in.i;
	} else if (in.type == VALUE_REAL || number) {
		double v = in.type == VALUE_REAL ? in.r : number_of_text(in.s);
		index = v >= 0 && v < 1e15 ? (uint64_t)(v + (type->legacy ? 0.5 : 0)) : UINT64_MAX;
	} else {
		text = slice_of(in.s.n ? (const void *)in.s.p : "", in.s.n);
	}
	return type->base == MY_ENUM ? choose_one(type, index, text, f)
				     : choose_some(type, index, text, room, f);
}
