/* The tokens of lexer.h, for code that walks over a client's SQL without parsing it.
 *
 * A `struct lexer` is only a position, so a copy can be used to look ahead. Comments are skipped;
 * executable comments for versions up to LEXER_VERSION are read as normal text.
 *
 * SQLite's own notations are accepted too: [names], $1 and :name. Where the two conflict, MySQL's
 * rule applies: a backslash escapes in text (unless NO_BACKSLASH_ESCAPES is on), and "--" begins a
 * comment only before a blank.
 */
#ifndef DROVER_AGENT_PLANNER_PARSE_TOKEN_H
#define DROVER_AGENT_PLANNER_PARSE_TOKEN_H

#include "common/buf.h"

#define LEXER_VERSION 80036 /* announced in the greeting: 8.0.36 */

enum token_kind {
	TOKEN_END,
	TOKEN_WORD,	/* a keyword or a bare name */
	TOKEN_NAME,	/* `name` or [name] */
	TOKEN_TEXT,	/* 'text' */
	TOKEN_DOUBLE,	/* "text", or a name (in SQLite, and in MySQL with ANSI_QUOTES) */
	TOKEN_NUMBER,	/* 12, 1.5e3 */
	TOKEN_BINARY,	/* 0x1f, x'1f', b'101' */
	TOKEN_PARAM,	/* ?, ?1, $1, :name */
	TOKEN_VARIABLE, /* @name, @@name, @@session.name */
	TOKEN_SYMBOL,
	TOKEN_BAD, /* a quote or comment without end */
};

struct token {
	enum token_kind kind;
	struct slice text; /* as written, with its quotes */
	bool spaced;	   /* there are blanks or comments before it */
};

struct lexer {
	const uint8_t *p, *end;
	bool executable; /* inside an executable comment */
	bool plain_backslash;
};

struct lexer lexer_of(struct slice sql, bool plain_backslash);
struct token lexer_next(struct lexer *l);
struct token lexer_peek(const struct lexer *l);

/* Ignores case; only a bare word is a keyword. */
bool token_is(const struct token *t, const char *word);
bool token_is_symbol(const struct token *t, const char *symbol);
/* Is it one of these keywords? `words` has them separated by blanks. */
bool token_in(const struct token *t, const char *words);
/* Is it a name, bare or in any quotes? */
bool token_names(const struct token *t);
/* The content of a name or text: without quotes, doubled quotes and escapes. */
void token_value(const struct token *t, bool plain_backslash, struct buf *ret_value);
/* The same for short names; false if it does not fit. */
bool token_copy(const struct token *t, char *ret_name, size_t size);

#endif
