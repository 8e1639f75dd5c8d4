/* LIKE and REGEXP by MySQL's rules: functions.h. */
#include "agent/store/functions/argument.h"
#include "agent/store/functions/functions.h"
#include "common/mysql/pattern.h"
#include "common/mysql/text.h"
#include "common/utf8.h"

/* my_like(text, pattern[, escape]), and my_like_ci, for which case and accents do not matter */
static void like(sqlite3_context *c, int n, sqlite3_value **values)
{
	char rooms[3][NUMBER_TEXT_MAX];
	uint32_t escape = '\\';

	if (argument_any_null(n, values))
		return;
	if (n > 2) {
		struct slice sign = argument_text(values[2], rooms[2]);
		if (sign.n == 0)
			escape = 0;
		else if (utf8_next(sign, &escape) != sign.n) {
			result_fail(c, REASON_ESCAPE, "Incorrect arguments to ESCAPE");
			return;
		}
	}
	int found =
		text_like(argument_text(values[0], rooms[0]), argument_text(values[1], rooms[1]),
			  escape, sqlite3_user_data(c) ? WEIGHTS_NONE : WEIGHTS_CODE_POINTS);
	if (found < 0)
		sqlite3_result_error(c, "LIKE would take too long", -1);
	else
		sqlite3_result_int(c, found);
}

static void free_pattern(void *p)
{
	pattern_free(p);
}

/* The pattern in argument `at`; it is kept for the next row if it is a constant. NULL: an error was
 * returned. */
static struct pattern *pattern_of(sqlite3_context *c, sqlite3_value **values, int at, bool fold)
{
	struct pattern *p = sqlite3_get_auxdata(c, at);
	char room[NUMBER_TEXT_MAX];
	struct err e;

	if (p)
		return p;
	if (pattern_new(&p, argument_text(values[at], room), fold, &e)) {
		result_fail(c, e.code == ERR_NOMEM ? REASON_NONE : REASON_REGEX, e.text);
		return NULL;
	}
	sqlite3_set_auxdata(c, at, p, free_pattern);
	/* SQLite may have freed it at once, for want of memory. */
	p = sqlite3_get_auxdata(c, at);
	if (!p)
		sqlite3_result_error_nomem(c);
	return p;
}

static void took_too_long(sqlite3_context *c)
{
	result_fail(c, REASON_REGEX, "Regex error 'match limit exceeded'");
}

/* my_regexp(text, pattern, fold) */
static void matches(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	size_t begin, end;

	if (argument_any_null(n, values))
		return;
	struct pattern *p = pattern_of(c, values, 1, sqlite3_value_int(values[2]) != 0);
	if (!p)
		return;
	int rc = pattern_search(p, argument_text(values[0], room), 0, &begin, &end);
	if (rc < 0)
		took_too_long(c);
	else
		sqlite3_result_int(c, rc);
}

/* MySQL 8's optional arguments. */
struct regexp_search {
	struct pattern *pattern;
	struct slice text;
	size_t from;	    /* a byte of it */
	int64_t occurrence; /* from 1 on */
	char room[NUMBER_TEXT_MAX];
};

/* `place`: the argument with the start position; the occurrence follows it. false: the result has
 * been returned. */
static bool search_begin(sqlite3_context *c, int n, sqlite3_value **values, int place,
			 struct regexp_search *s)
{
	if (argument_missing(c, n, place) || argument_any_null(n, values))
		return false;
	bool binary = argument_is_binary(values[0]);
	int64_t first = n > place ? argument_int(values[place]) : 1;
	s->text = argument_text(values[0], s->room);
	if (first < 1 || (first > 1 && first - 1 > text_length(s->text, binary))) {
		result_fail(c, REASON_REGEX_POSITION,
			    "Index out of bounds in regular expression search.");
		return false;
	}
	s->from = text_left(s->text, first - 1, binary).n;
	s->occurrence = n > place + 1 ? argument_int(values[place + 1]) : 0;
	s->pattern = pattern_of(c, values, 1, false);
	return s->pattern != NULL;
}

/* my_regexp_instr(text, pattern[, place[, occurrence[, its end]]]), my_regexp_substr */
static void find(sqlite3_context *c, int n, sqlite3_value **values)
{
	size_t begin = 0, end = 0;
	struct regexp_search s;

	if (!search_begin(c, n, values, 2, &s))
		return;
	int rc = pattern_search_nth(s.pattern, s.text, s.from, s.occurrence, &begin, &end);
	struct slice before = slice_of(s.text.p, n > 4 && argument_int(values[4]) ? end : begin);
	if (rc < 0)
		took_too_long(c);
	else if (sqlite3_user_data(c))
		sqlite3_result_int64(c, rc ? text_length(before, argument_is_binary(values[0])) + 1
					   : 0);
	else if (rc)
		result_slice(c, slice_of(s.text.p + begin, end > begin ? end - begin : 0), false);
}

/* my_regexp_replace(text, pattern, with[, place[, occurrence]]) */
static void replace(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct regexp_search s;
	struct buf b;

	if (!search_begin(c, n, values, 3, &s))
		return;
	result_init(c, &b);
	if (pattern_replace(s.pattern, s.text, s.from, s.occurrence, argument_text(values[2], room),
			    &b)) {
		buf_done(&b);
		took_too_long(c);
		return;
	}
	result_text(c, &b);
}

/* my_icu_pattern(pattern, fold): one of MySQL's patterns, for the functions above */
static void from_icu(sqlite3_context *c, int n, sqlite3_value **values)
{
	char room[NUMBER_TEXT_MAX];
	struct buf b;

	if (argument_any_null(n, values))
		return;
	result_init(c, &b);
	pattern_from_icu(argument_text(values[0], room), sqlite3_value_int(values[1]) != 0, &b);
	result_text(c, &b);
}

const struct function_row pattern_functions[] = {
	{"my_icu_pattern", 2, from_icu, NULL, false},
	{"my_like", 2, like, NULL, false},
	{"my_like", 3, like, NULL, false},
	{"my_like_ci", 2, like, "fold", false},
	{"my_like_ci", 3, like, "fold", false},
	{"my_regexp", 3, matches, NULL, false},
	{"my_regexp_instr", -1, find, "place", false},
	{"my_regexp_substr", -1, find, NULL, false},
	{"my_regexp_replace", -1, replace, NULL, false},
	{0},
};
