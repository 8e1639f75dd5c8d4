/* String functions that depend on a collation. `weights` is an enum weights. */
#include "agent/store/functions/argument.h"
#include "agent/store/functions/collation.h"
#include "agent/store/functions/functions.h"
#include "common/mysql/number.h"
#include "common/mysql/text.h"
#include "common/mysql/weights.h"
#include "common/utf8.h"

#include <string.h>
#include <strings.h>

/* Returns WEIGHTS_NONE if the result is NULL or an error. */
static enum weights weights_of(sqlite3_context *c, int n, sqlite3_value **values)
{
	unsigned w = (unsigned)sqlite3_value_int(values[0]);

	if (weights_name(w))
		return argument_any_null(n, values) ? WEIGHTS_NONE : w;
	sqlite3_result_error(c, "unknown collation number", -1);
	return WEIGHTS_NONE;
}

/* my_sort_key(weights, text) */
static void sort_key(sqlite3_context *c, int n, sqlite3_value **values)
{
	enum weights w = weights_of(c, n, values);
	char room[NUMBER_TEXT_MAX];
	struct buf key;

	if (!w)
		return;
	result_init(c, &key);
	weights_key(w, argument_text(values[1], room), &key);
	result_blob(c, &key);
}

/* my_like_by(weights, text, pattern[, escape]) */
static void like(sqlite3_context *c, int n, sqlite3_value **values)
{
	enum weights w = weights_of(c, 3, values);
	char rooms[3][NUMBER_TEXT_MAX];
	struct slice given = n > 3 && !argument_null(values[3]) ? argument_text(values[3], rooms[2])
								: slice_str("\\");
	uint32_t escape = 0;

	if (!w)
		return;
	if (given.n && utf8_next(given, &escape) != given.n) {
		result_fail(c, REASON_ESCAPE, "Incorrect arguments to ESCAPE");
		return;
	}

	int found = text_like(argument_text(values[1], rooms[0]),
			      argument_text(values[2], rooms[1]), escape, w);
	if (found < 0)
		sqlite3_result_error(c, "the LIKE pattern takes too long to match", -1);
	else
		sqlite3_result_int(c, found);
}

/* my_find_in_set_by(weights, text, list) */
static void find_in_set(sqlite3_context *c, int n, sqlite3_value **values)
{
	enum weights w = weights_unpadded(weights_of(c, n, values));
	char rooms[2][NUMBER_TEXT_MAX];
	struct slice what = argument_text(values[1], rooms[0]),
		     list = argument_text(values[2], rooms[1]);
	int64_t found = 0;

	if (!w)
		return;
	/* As in MySQL, nothing is found if the list has fewer bytes than the string sought. */
	for (size_t at = 0, length, place = 1; !found && list.n && what.n <= list.n && at <= list.n;
	     at += length + 1, place++) {
		const uint8_t *comma = memchr(list.p + at, ',', list.n - at);
		length = (comma ? (size_t)(comma - list.p) : list.n) - at;
		if (weights_compare(w, what, slice_of(list.p + at, length)) == 0)
			found = (int64_t)place;
	}

	sqlite3_result_int64(c, found);
}

/* my_stable_prefix(weights, text) */
static void stable_prefix(sqlite3_context *c, int n, sqlite3_value **values)
{
	enum weights w = weights_of(c, n, values);
	char room[NUMBER_TEXT_MAX];

	if (!w)
		return;
	struct slice start = weights_stable_prefix(w, argument_text(values[1], room));
	sqlite3_result_text(c, start.n ? (const char *)start.p : "", (int)start.n,
			    SQLITE_TRANSIENT);
}

/* As in MySQL, a match has as many bytes as the string that is sought. */
static bool is_at(enum weights w, struct slice rest, struct slice what)
{
	struct slice part = slice_of(rest.p, what.n);

	if (w < WEIGHTS_TAILORED && slice_is_ascii(part) && slice_is_ascii(what))
		return strncasecmp((const char *)part.p, (const char *)what.p, what.n) == 0;
	return weights_compare(w, slice_of(part.p, utf8_sound(part)), what) == 0;
}

/* my_locate_by(weights, what, text[, from]), my_instr_by(weights, text, what), without regard to
 * case */
static void locate(sqlite3_context *c, int n, sqlite3_value **values)
{
	enum weights w = weights_unpadded(weights_of(c, n, values));
	bool text_first = sqlite3_user_data(c) != NULL;
	char rooms[2][NUMBER_TEXT_MAX];
	struct slice text = argument_text(values[2 - text_first], rooms[0]),
		     what = argument_text(values[1 + text_first], rooms[1]);
	int64_t from = n > 3 ? argument_int(values[3]) : 1, place = 1;
	uint32_t letter;

	if (!w)
		return;
	for (size_t at = 0; from > 0 && at + what.n <= text.n; place++) {
		struct slice rest = slice_from(text, at);
		if (place >= from && is_at(w, rest, what)) {
			sqlite3_result_int64(c, place);
			return;
		}
		size_t length = rest.n ? utf8_next(rest, &letter) : 0;
		at += length ? length : 1;
	}
	sqlite3_result_int(c, 0);
}

/* my_least_by, my_greatest_by: (text…, weights) */
static void choose(sqlite3_context *c, int n, sqlite3_value **values)
{
	bool least = sqlite3_user_data(c) != NULL;
	char rooms[2][NUMBER_TEXT_MAX];
	int best = 0;

	if (argument_missing(c, n, 2) || argument_any_null(n, values))
		return;
	enum weights w = weights_of(c, 1, values + n - 1);
	if (!w)
		return;
	for (int i = 1; i < n - 1; i++)
		if ((weights_compare(w, argument_text(values[i], rooms[0]),
				     argument_text(values[best], rooms[1])) < 0) == least)
			best = i;
	sqlite3_result_value(c, values[best]);
}

const struct function_row collated_functions[] = {
	{"my_stable_prefix", 2, stable_prefix, NULL, false},
	{"my_sort_key", 2, sort_key, NULL, false},
	{"my_least_by", -1, choose, "least", false},
	{"my_greatest_by", -1, choose, NULL, false},
	{"my_like_by", 3, like, NULL, false},
	{"my_like_by", 4, like, NULL, false},
	{"my_locate_by", 3, locate, NULL, false},
	{"my_locate_by", 4, locate, NULL, false},
	{"my_instr_by", 3, locate, "text first", false},
	{"my_find_in_set_by", 3, find_in_set, NULL, false},
	{0},
};
