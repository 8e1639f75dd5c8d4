#include "agent/store/sqlite/increment.h"

#include "common/sql_token.h"

#include <strings.h>
#include <string.h>

struct increment_parser {
	struct slice text;
	size_t at;
	struct slice token; /* the current one; n 0: the end */
	size_t kept;	    /* the text up to here is in *out */
	struct buf *out;
};

static void next(struct increment_parser *r)
{
	r->token = token_next(r->text, &r->at).text;
}

static bool is(const struct increment_parser *r, const char *word)
{
	return slice_is(r->token, word);
}

static bool is_one_of(const struct increment_parser *r, const char *const *words)
{
	while (*words && !is(r, *words))
		words++;
	return *words != NULL;
}

/* Copies the text up to `from`, and writes `text` instead of the part from there to `to`. */
static void replace(struct increment_parser *r, size_t from, size_t to, const char *text)
{
	buf_append(r->out, r->text.p + r->kept, from - r->kept);
	buf_append(r->out, text, strlen(text));
	r->kept = to;
}

static size_t begin_of(const struct increment_parser *r)
{
	return (size_t)(r->token.p - r->text.p);
}

/* SQLite's rule for integer types. */
static bool has_int(struct slice word)
{
	for (size_t i = 0; i + 3 <= word.n; i++) {
		if (strncasecmp((const char *)word.p + i, "int", 3) == 0)
			return true;
	}
	return false;
}

/* Reads one column, starting at its name. Stops at the comma or parenthesis after it. */
static void read_column(struct increment_parser *r)
{
	static const char *const behind_type[] = {
		"constraint", "primary",	"not",	   "null",	 "unique",
		"check",      "default",	"collate", "references", "generated",
		"as",	      "auto_increment", NULL};
	static const char *const serial[] = {"serial", "bigserial", "smallserial", NULL};
	bool in_type = true, numbers = false, counts = false;
	size_t type_from, type_to, word_from = 0, word_to = 0;
	unsigned depth = 0;

	next(r);
	type_from = type_to = begin_of(r);
	for (; r->token.n && (depth || (!is(r, ",") && !is(r, ")"))); next(r)) {
		in_type = in_type && (depth || !is_one_of(r, behind_type));
		if (depth == 0 && is(r, "auto_increment")) {
			counts = true;
			word_from = begin_of(r);
			word_to = r->at;
		} else if (in_type) {
			type_to = r->at;
			counts |= is_one_of(r, serial);
			numbers |= is_one_of(r, serial) || has_int(r->token);
		}
		depth += is(r, "(");
		depth -= is(r, ")");
	}
	if (!counts || (!numbers && type_to > type_from))
		return;
	if (word_to && type_to == type_from && word_from == type_from) {
		replace(r, word_from, word_to, "INTEGER");
		return;
	}
	replace(r, type_from, type_to, type_to > type_from ? "INTEGER" : "INTEGER ");
	if (word_to)
		replace(r, word_from, word_to + (word_to < r->text.n && r->text.p[word_to] == ' '),
			"");
}

/* Moves past the table's name and the opening parenthesis. */
static bool find_columns(struct increment_parser *r)
{
	bool creates = token_take(r->text, &r->at, "CREATE TABLE");

	token_take(r->text, &r->at, "IF NOT EXISTS");
	token_take(r->text, &r->at, "_ .");
	creates = creates && token_take(r->text, &r->at, "_ (");
	next(r);
	return creates;
}

bool increment_reword(struct slice text, struct buf *out)
{
	static const char *const constraints[] = {"constraint", "primary", "unique",
						  "check",	"foreign", NULL};
	struct increment_parser r = {.text = text, .out = out};

	if (!find_columns(&r))
		return false;
	while (r.token.n && !is(&r, ")")) {
		if (is_one_of(&r, constraints)) {
			token_take_item(text, &r.at);
			next(&r);
		} else {
			read_column(&r);
		}
		if (is(&r, ","))
			next(&r);
	}
	if (r.kept == 0)
		return false;
	buf_append(out, text.p + r.kept, text.n - r.kept);
	return buf_ok(out);
}
