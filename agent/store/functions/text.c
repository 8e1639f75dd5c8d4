/* Functions of texts, by MySQL's rules: functions.h, common/mysql/text.h. */
#include "agent/store/functions/argument.h"
#include "agent/store/functions/functions.h"
#include "agent/store/functions/many.h"
#include "agent/store/functions/warned.h"
#include "common/mysql/encoding.h"
#include "common/mysql/letters.h"
#include "common/mysql/text.h"
#include "common/utf8.h"

#include <string.h>

#define PACKET_BYTES \
	16777216 /* max_allowed_packet: longer results of REPEAT and the like are NULL */

/* A result built from binary values stays binary unless it is valid text. */
static bool stays_binary(int n, sqlite3_value **values, struct slice made)
{
	for (int i = 0; i < n; i++)
		if (argument_is_binary(values[i]))
			return utf8_sound(made) < made.n || memchr(made.p, 0, made.n);
	return false;
}

static void finish(sqlite3_context *c, int n, sqlite3_value **values, struct buf *b)
{
	if (b->len > 0 && stays_binary(n, values, buf_slice(b)))
		result_blob(c, b);
	else
		result_text(c, b);
}

static void put(struct buf *b, sqlite3_value *v)
{
	char room[NUMBER_TEXT_MAX];
	struct slice text = argument_text(v, room);

	buf_append(b, text.p, text.n);
}

static void concat(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct buf b;

	if (many_spread(c, n, values, concat))
		return;
	if (n == 0) {
		result_wrong_arguments(c, "concat");
		return;
	}
	if (argument_any_null(n, values))
		return;
	result_init(c, &b);
	for (int i = 0; i < n; i++)
		put(&b, values[i]);
	finish(c, n, values, &b);
}

/* my_fold(x): the text without case and accents, with the same number of characters. */
static void fold(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct buf b;

	if (argument_any_null(n, values))
		return;
	result_init(c, &b);
	letters_fold_all(argument_text(values[0], room), &b);
	result_text(c, &b);
}

/* my_encode(text, charset): the bytes in that charset. my_decode(bytes, charset): the text. */
static void encode(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool reads = sqlite3_user_data(c) != NULL;
	char room[NUMBER_TEXT_MAX], other[NUMBER_TEXT_MAX];
	const char *encoding;
	struct buf b;

	if (argument_any_null(n, values))
		return;
	struct slice text = argument_text(values[0], room);
	if (!encoding_named(argument_text(values[1], other), &encoding) || !encoding) {
		result_slice(c, text, !reads);
		return;
	}
	result_init(c, &b);
	if (reads)
		encoding_read(encoding, text, &b);
	else
		encoding_write(encoding, text, &b);
	if (reads)
		result_text(c, &b);
	else
		result_blob(c, &b);
}

/* my_as_char(x[, length]), my_as_binary(x[, length]): truncated, or padded with zeros */
static void as_text(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool binary = sqlite3_user_data(c) != NULL;
	char room[NUMBER_TEXT_MAX];
	struct buf b;

	if (argument_any_null(n, values))
		return;
	struct slice text = argument_text(values[0], room);
	int64_t most = n > 1 ? argument_int(values[1]) : INT64_MAX;
	if (n > 1)
		text = text_left(text, most, binary);
	if (!binary) {
		result_slice(c, text, false);
		return;
	}
	result_init(c, &b);
	buf_append(&b, text.p, text.n);
	size_t zeros = n > 1 && most > (int64_t)text.n ? (size_t)most - text.n : 0;
	uint8_t *end = zeros ? buf_reserve(&b, zeros) : NULL;
	if (end) {
		memset(end, 0, zeros);
		b.len += zeros;
	}
	result_blob(c, &b);
}

/* my_as_utf8(bytes, strict): invalid bytes make it NULL, or else end the text. */
static void as_utf8(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX], hex[7] = "";

	if (argument_any_null(n, values))
		return;
	struct slice text = argument_text(values[0], room);
	size_t good = utf8_sound(text);

	for (size_t i = 0; i < 3 && good + i < text.n; i++)
		sqlite3_snprintf(3, hex + 2 * i, "%02X", text.p[good + i]);
	if (good < text.n)
		warned_add(1300, "Invalid utf8mb4 character string: '%s'", hex);
	if (good == text.n || !argument_int(values[1]))
		result_slice(c, slice_of(text.p, good), false);
}

static void concat_ws(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool first = true;
	struct buf b;

	if (many_spread(c, n, values, concat_ws))
		return;
	if (n < 2) {
		result_wrong_arguments(c, "concat_ws");
		return;
	}
	if (argument_any_null(1, values))
		return;
	result_init(c, &b);
	for (int i = 1; i < n; i++) {
		if (argument_null(values[i]))
			continue;
		if (!first)
			put(&b, values[0]);
		first = false;
		put(&b, values[i]);
	}
	finish(c, n, values, &b);
}

/* my_length, my_char_length, my_bit_length */
static void length(sqlite3_context *c, int n, sqlite3_value **values)
{
	const char *what = sqlite3_user_data(c);
	char room[NUMBER_TEXT_MAX];

	if (argument_any_null(n, values))
		return;
	struct slice text = argument_text(values[0], room);
	bool chars = strcmp(what, "chars") == 0;
	int64_t all = text_length(text, !chars || argument_is_binary(values[0]));
	sqlite3_result_int64(c, strcmp(what, "bits") == 0 ? 8 * all : all);
}

/* my_left, my_right, my_substring(text, from[, length]) */
static void part(sqlite3_context *c, int n, sqlite3_value **values)
{
	char which = *(const char *)sqlite3_user_data(c), room[NUMBER_TEXT_MAX];

	if (argument_any_null(n, values))
		return;
	struct slice text = argument_text(values[0], room);
	bool binary = argument_is_binary(values[0]);
	int64_t at = argument_int(values[1]);
	struct slice found =
		which == 'l' ? text_left(text, at, binary)
		: which == 'r'
			? text_right(text, at > 0 ? at : 0, binary)
			: text_part(text, at, n > 2 ? argument_int(values[2]) : INT64_MAX, binary);
	result_slice(c, found, binary);
}

/* my_locate(what, text[, from]), my_instr(text, what) */
static void locate(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool text_first = sqlite3_user_data(c) != NULL;
	char room[NUMBER_TEXT_MAX], other[NUMBER_TEXT_MAX];

	if (argument_any_null(n, values))
		return;
	struct slice text = argument_text(values[!text_first], room);
	struct slice what = argument_text(values[text_first], other);
	sqlite3_result_int64(c, text_find(text, what, n > 2 ? argument_int(values[2]) : 1,
					  argument_is_binary(values[!text_first])));
}

/* With a fourth argument it searches backwards, as MySQL does in single-byte character sets. */
static void substring_index(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX], other[NUMBER_TEXT_MAX];

	if (argument_any_null(n, values))
		return;
	result_slice(c,
		     (n > 3 && argument_int(values[2]) < 0 ? text_after : text_before)(
			     argument_text(values[0], room), argument_text(values[1], other),
			     argument_int(values[2])),
		     argument_is_binary(values[0]));
}

/* my_trim, my_ltrim, my_rtrim(text[, what]) */
static void trim(sqlite3_context *c, int n, sqlite3_value **values)
{
	char sides = *(const char *)sqlite3_user_data(c), room[NUMBER_TEXT_MAX];
	char other[NUMBER_TEXT_MAX];

	if (argument_any_null(n, values))
		return;
	struct slice what = n > 1 ? argument_text(values[1], other) : slice_str(" ");
	result_slice(c, text_trim(argument_text(values[0], room), what, sides != 'r', sides != 'l'),
		     argument_is_binary(values[0]));
}

/* my_replace(text, what, with[, what, with …]): one after the other */
static void replace(sqlite3_context *c, int n, sqlite3_value **values)
{
	char rooms[3][NUMBER_TEXT_MAX];
	struct buf b;

	if (many_spread(c, n, values, replace))
		return;
	if (argument_missing(c, n, 3) || argument_any_null(n, values))
		return;
	result_init(c, &b);
	for (int i = 1; i + 1 < n && buf_ok(&b); i += 2) {
		struct buf was = b;
		result_init(c, &b);
		text_replace(i == 1 ? argument_text(values[0], rooms[0]) : buf_slice(&was),
			     argument_text(values[i], rooms[1]),
			     argument_text(values[i + 1], rooms[2]), &b);
		buf_done(&was);
	}
	finish(c, n, values, &b);
}

static void insert(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX], other[NUMBER_TEXT_MAX];
	struct buf b;

	if (argument_any_null(n, values))
		return;
	result_init(c, &b);
	text_insert(argument_text(values[0], room), argument_int(values[1]),
		    argument_int(values[2]), argument_text(values[3], other),
		    argument_is_binary(values[0]), &b);
	finish(c, n, values, &b);
}

static void warn_too_long(const char *function)
{
	warned_add(1301, "Result of %s() was larger than max_allowed_packet (%d) - truncated",
		   function, PACKET_BYTES);
}

/* my_repeat(text, n), my_space(n) */
static void repeat(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct buf b;

	if (argument_any_null(n, values))
		return;
	int64_t times = argument_int(values[n - 1]);
	struct slice text = n > 1 ? argument_text(values[0], room) : slice_str(" ");
	if (text.n > 0 && times > (int64_t)(PACKET_BYTES / text.n)) {
		warn_too_long(n > 1 ? "repeat" : "space");
		return;
	}
	result_init(c, &b);
	for (; times > 0 && text.n > 0 && buf_ok(&b); times--)
		buf_append(&b, text.p, text.n);
	finish(c, n, values, &b);
}

/* my_lpad, my_rpad(text, length[, with]) */
static void pad(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool left = sqlite3_user_data(c) != NULL;
	char room[NUMBER_TEXT_MAX], other[NUMBER_TEXT_MAX];
	struct buf b;

	if (argument_any_null(n, values))
		return;
	int64_t wanted = argument_int(values[1]);
	if (wanted > PACKET_BYTES)
		warn_too_long(left ? "lpad" : "rpad");
	if (wanted < 0 || wanted > PACKET_BYTES)
		return;
	result_init(c, &b);
	/* With an empty pad string, the result is empty. */
	text_pad(argument_text(values[0], room), wanted,
		 n > 2 ? argument_text(values[2], other) : slice_str(" "), left,
		 argument_is_binary(values[0]), &b);
	finish(c, n, values, &b);
}

/* Functions of one text that make another. */
static void change(sqlite3_context *c, int n, sqlite3_value **values)
{
	char which = *(const char *)sqlite3_user_data(c), room[NUMBER_TEXT_MAX];
	bool binary = argument_is_binary(values[0]);
	struct buf b;

	if (argument_any_null(n, values)) {
		if (which == 'q')
			result_slice(c, slice_str("NULL"), false);
		return;
	}
	struct slice text = argument_text(values[0], room);
	result_init(c, &b);
	if (binary && (which == 'u' || which == 'l'))
		buf_append(&b, text.p, text.n);
	else if (which == 'u')
		letters_upper(text, &b);
	else if (which == 'l')
		letters_lower(text, &b);
	else if (which == 'r')
		text_reverse(text, binary, &b);
	else if (which == 's')
		text_soundex(text, &b);
	else if (which == 'n')
		text_natural_key(text, &b);
	else
		text_quote(text, &b);
	finish(c, n, values, &b);
}

/* my_ascii, my_ord: ORD has all bytes of the character */
static void code(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool all = sqlite3_user_data(c) != NULL;
	char room[NUMBER_TEXT_MAX];
	int64_t v = 0;

	if (argument_any_null(n, values))
		return;
	struct slice first =
		text_left(argument_text(values[0], room), 1, !all || argument_is_binary(values[0]));
	for (size_t i = 0; i < first.n; i++)
		v = v << 8 | first.p[i];
	sqlite3_result_int64(c, v);
}

/* my_char(77, 256): a string of each number's bytes, big-endian and without leading zeros */
static void chars(sqlite3_context *c, int n, sqlite3_value **values)
{
	struct buf b;

	result_init(c, &b);
	for (int i = 0; i < n; i++) {
		if (argument_null(values[i]))
			continue;
		uint32_t v = (uint32_t)argument_int(values[i]);
		int bytes = v > 0xffffff ? 4 : v > 0xffff ? 3 : v > 0xff ? 2 : 1;
		while (bytes-- > 0) {
			uint8_t byte = (uint8_t)(v >> 8 * bytes);
			buf_append(&b, &byte, 1);
		}
	}
	if (b.len > 0 && utf8_sound(buf_slice(&b)) == b.len && !memchr(b.data, 0, b.len))
		result_text(c, &b);
	else
		result_blob(c, &b);
}

static void compare(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX], other[NUMBER_TEXT_MAX];

	if (argument_any_null(n, values))
		return;
	struct slice a = argument_text(values[0], room), b = argument_text(values[1], other);
	size_t least = a.n < b.n ? a.n : b.n;
	int order = text_compare(a, b);
	/* Binary strings are not padded. */
	if ((argument_is_binary(values[0]) || argument_is_binary(values[1])) &&
	    slice_eq(slice_of(a.p, least), slice_of(b.p, least)))
		order = (a.n > b.n) - (a.n < b.n);
	sqlite3_result_int(c, order);
}

const struct function_row text_functions[] = {
	{"my_concat", -1, concat, NULL, false},
	{"my_concat_ws", -1, concat_ws, NULL, false},
	{"my_fold", 1, fold, NULL, false},
	{"my_encode", 2, encode, NULL, false},
	{"my_decode", 2, encode, "reads", false},
	{"my_as_utf8", 2, as_utf8, NULL, false},
	{"my_as_char", 1, as_text, NULL, false},
	{"my_as_char", 2, as_text, NULL, false},
	{"my_as_binary", 1, as_text, "binary", false},
	{"my_as_binary", 2, as_text, "binary", false},
	{"my_length", 1, length, "bytes", false},
	{"my_char_length", 1, length, "chars", false},
	{"my_bit_length", 1, length, "bits", false},
	{"my_left", 2, part, "left", false},
	{"my_right", 2, part, "right", false},
	{"my_substring", 2, part, "substring", false},
	{"my_substring", 3, part, "substring", false},
	{"my_locate", 2, locate, NULL, false},
	{"my_locate", 3, locate, NULL, false},
	{"my_instr", 2, locate, "instr", false},
	{"my_substring_index", 3, substring_index, NULL, false},
	{"my_substring_index", 4, substring_index, NULL, false},
	{"my_trim", 1, trim, "both", false},
	{"my_trim", 2, trim, "both", false},
	{"my_ltrim", 1, trim, "left", false},
	{"my_ltrim", 2, trim, "left", false},
	{"my_rtrim", 1, trim, "right", false},
	{"my_rtrim", 2, trim, "right", false},
	{"my_replace", -1, replace, NULL, false},
	{"my_insert", 4, insert, NULL, false},
	{"my_repeat", 2, repeat, NULL, false},
	{"my_space", 1, repeat, NULL, false},
	{"my_lpad", 2, pad, "left", false},
	{"my_lpad", 3, pad, "left", false},
	{"my_rpad", 2, pad, NULL, false},
	{"my_rpad", 3, pad, NULL, false},
	{"my_upper", 1, change, "upper", false},
	{"my_lower", 1, change, "lower", false},
	{"my_reverse", 1, change, "reverse", false},
	{"my_soundex", 1, change, "soundex", false},
	{"my_quote", 1, change, "quote", false},
	{"my_natural_sort_key", 1, change, "natural", false},
	{"my_ascii", 1, code, NULL, false},
	{"my_ord", 1, code, "all", false},
	{"my_char", -1, chars, NULL, false},
	{"my_strcmp", 2, compare, NULL, false},
	{0},
};
