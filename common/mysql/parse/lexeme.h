/* The tokens of lexer.h, for code that walks over a client's SQL without parsing it.
 *
 * A `struct lexer` is only a position, so a copy can be used to look ahead. Comments are skipped;
 * executable comments for versions up to LEXER_VERSION are read as normal text.
 *
 * SQLite's own notations are accepted too: [names], $1 and :name. Where the two conflict, MySQL's
 * rule applies: a backslash escapes in text (unless NO_BACKSLASH_ESCAPES is on), and "--" begins a
 * comment only before a blank.
 */
#ifndef DROVER_COMMON_MYSQL_PARSE_LEXEME_H
#define DROVER_COMMON_MYSQL_PARSE_LEXEME_H

#include "common/mysql/parse/parse.h"

enum lexeme_kind {
	LEXEME_END,
	LEXEME_WORD,	 /* a keyword or a bare name */
	LEXEME_NAME,	 /* `name` or [name] */
	LEXEME_TEXT,	 /* 'text' */
	LEXEME_DOUBLE,	 /* "text", or a name (in SQLite, and in MySQL with ANSI_QUOTES) */
	LEXEME_NUMBER,	 /* 12, 1.5e3 */
	LEXEME_BINARY,	 /* 0x1f, x'1f', b'101' */
	LEXEME_PARAM,	 /* ?, ?1, $1, :name */
	LEXEME_VARIABLE, /* @name, @@name, @@session.name */
	LEXEME_SYMBOL,
	LEXEME_BAD, /* a quote or comment without end */
};

struct lexeme {
	enum lexeme_kind kind;
	struct slice text; /* as written, with its quotes */
	bool spaced;	   /* there are blanks or comments before it */
};

struct lexer {
	const uint8_t *p, *end;
	bool executable; /* inside an executable comment */
	bool literal_backslash;
};

struct lexer lexer_of(struct slice sql, bool literal_backslash);
struct lexeme lexer_next(struct lexer *l);
struct lexeme lexer_peek(const struct lexer *l);

/* Ignores case; only a bare word is a keyword. */
bool lexeme_is(const struct lexeme *t, const char *word);
bool lexeme_is_symbol(const struct lexeme *t, const char *symbol);
/* Is it one of these keywords? `words` has them separated by blanks. */
bool lexeme_in(const struct lexeme *t, const char *words);
/* Is it a name, bare or in any quotes? */
bool lexeme_names(const struct lexeme *t);
/* The content of a name or text: without quotes, doubled quotes and escapes. */
void lexeme_value(const struct lexeme *t, bool literal_backslash, struct buf *ret_value);
/* The same for short names; false if it does not fit. */
bool lexeme_copy(const struct lexeme *t, char *ret_name, size_t size);

#endif
