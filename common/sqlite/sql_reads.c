#include "common/sqlite/sql_reads.h"

#define DEPTH_MAX 64 /* in deeper parentheses, every comma is assumed to precede a table */

bool sql_reads_are_hidden(struct slice function)
{
	return slice_begins_nocase(function, "my_spelling") ||
	       slice_begins_nocase(function, "drover_size") ||
	       slice_eq_nocase(function, slice_str(SQL_CHECK_TABLE));
}

static void set_in_from(struct sql_reads *s, bool in_from)
{
	uint64_t bit = s->depth < DEPTH_MAX ? 1ull << s->depth : 0;

	s->in_from = in_from ? s->in_from | bit : s->in_from & ~bit;
}

static bool is_followed_by(const struct sql_reads *s, char c)
{
	return token_is_char(token_peek(s->sql, s->at), c);
}

bool sql_reads_next(struct sql_reads *s)
{
	static const char *const ends[] = {"SELECT", "VALUES", "WHERE", "GROUP", "HAVING",
					   "ORDER",  "LIMIT",  "SET",	NULL};
	bool expected = false;

	for (struct token t; (t = token_next(s->sql, &s->at)).kind != TOKEN_END;) {
		if (token_is_char(t, '(')) {
			s->depth++;
			set_in_from(s, expected);
		} else if (token_is_char(t, ')')) {
			s->depth -= s->depth > 0;
		} else if (token_is_char(t, ',')) {
			expected = s->depth >= DEPTH_MAX || s->in_from >> s->depth & 1;
		} else if (token_is_word(t, "DISTINCT")) {
			token_take(s->sql, &s->at, "FROM");
		} else if (token_is_word(t, "FROM") || token_is_word(t, "JOIN")) {
			set_in_from(s, expected = true);
		} else if (token_is_word(t, "IN")) {
			expected = !is_followed_by(s, '(');
		} else if (token_is_any(t, ends)) {
			set_in_from(s, expected = false);
		} else if (t.kind != TOKEN_OTHER && !is_followed_by(s, '.')) {
			bool fits = token_name(t, true, s->name, sizeof s->name);
			bool calls = fits && is_followed_by(s, '(');
			bool hides = calls && sql_reads_are_hidden(slice_str(s->name));
			bool json = calls && (token_is_word(t, "json_each") ||
					      token_is_word(t, "json_tree"));
			if (!fits || hides)
				s->name[0] = 0;
			if (hides || (expected && !json))
				return true;
			expected = false;
		}
	}
	return false;
}
