/* A tokenizer for SQLite's SQL, for code that inspects statements without parsing them.
 *
 * Skips white space and comments. An unterminated quote ends with the text. Nothing is copied:
 * tokens point into the text.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_SQL_TOKEN_H
#define DROVER_COMMON_SQL_TOKEN_H

#include "common/buf.h"

enum token_kind {
	TOKEN_END,
	TOKEN_WORD,   /* a keyword or a bare name */
	TOKEN_QUOTED, /* "name", `name` or [name] */
	TOKEN_STRING, /* 'text' */
	TOKEN_PARAM,  /* ?, ?3, $3, :name, @name, $name */
	TOKEN_OTHER,  /* a number, or one character of an operator */
};

struct token {
	enum token_kind kind;
	struct slice text; /* quotes included */
};

/* Returns the next token at or after *at, and moves *at past it. */
struct token token_next(struct slice sql, size_t *at);
/* Returns the next token without advancing. */
struct token token_peek(struct slice sql, size_t at);

/* Returns the offset after all white space and comments at `at`. */
size_t token_skip_space(struct slice sql, size_t at);
/* Returns the offset after the comment at `at`, or `at` if there is none. */
size_t token_skip_comment(struct slice sql, size_t at);
/* Returns the offset after the string or quoted name at `at`. */
size_t token_skip_quoted(struct slice sql, size_t at);

bool token_is_word(struct token t, const char *word);	     /* a bare word, whatever its case */
bool token_is_any(struct token t, const char *const *words); /* NULL ends the list */

static inline bool token_is_char(struct token t, char c)
{
	return t.kind == TOKEN_OTHER && t.text.n == 1 && t.text.p[0] == (uint8_t)c;
}

/* Copies a word or the content of quotes. false: the token is neither, or too long. `strings`:
 * accept a string too. */
bool token_name(struct token t, bool strings, char *ret_name, size_t size);
bool token_is_name(struct token t, bool strings, struct slice name); /* whatever its case */
/* Whether a string token of `sql` is the digits of x'…'. */
bool token_is_blob(struct slice sql, struct token t);
/* Writes the content of a string, blob or quoted name of `sql` into space for t.text.n bytes. .p is
 * NULL if the quote is not closed. */
struct slice token_content(struct slice sql, struct token t, uint8_t *space);

/* A pattern is words, numbers and characters with single spaces between them, such as "IF NOT
 * EXISTS". An underscore stands for any token. token_take() moves *at past the pattern if it comes
 * next; token_seek() moves *at past its next occurrence, if there is one. */
bool token_take(struct slice sql, size_t *at, const char *pattern);
bool token_seek(struct slice sql, size_t *at, const char *pattern);
bool token_follows(struct slice sql, size_t at, const char *pattern);
bool token_occurs(struct slice sql, const char *pattern);
/* Finds exact text that begins with a token, and so is not inside a string, name or comment. */
bool token_seek_text(struct slice sql, size_t *at, struct slice text);

/* After an opening parenthesis: moves *at past the closing one, and returns the text up to there.
 */
struct slice token_take_group(struct slice sql, size_t *at);
/* The same for a list item: the text excludes the comma or parenthesis that ends the item. */
struct slice token_take_item(struct slice sql, size_t *at);
/* Moves *at past (…), (…) as after VALUES, and returns their number. */
uint32_t token_take_rows(struct slice sql, size_t *at);

#endif
