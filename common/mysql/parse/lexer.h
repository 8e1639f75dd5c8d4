/* Splits the text of MySQL's SQL into tokens.
 *
 * One pass without memory of its own: it is only a position, and a copy of it looks ahead.
 * Comments are skipped; executable ones are read as text where their version is not above the
 * server's. A token that has no end (a quote, a comment) is S_BAD, and reaches to the end.
 */
#ifndef DROVER_COMMON_MYSQL_PARSE_LEXER_H
#define DROVER_COMMON_MYSQL_PARSE_LEXER_H

#include "common/buf.h"
#include "common/mysql/parse/parse.h"

struct my_lexer {
	const uint8_t *begin, *p, *end;
	const struct parse_options *o;
	bool executable; /* inside of an executable comment */
};

struct my_token {
	enum word word;
	uint32_t at, n;
};

/* Makes LEXER_VERSION mean 8.4.2 instead of 8.0.36. It applies to the whole process, since a
 * statement's text is read in many places, which must agree. Any thread. */
void my_lexer_announce(bool compat);

struct my_lexer my_lexer_of(struct slice sql, const struct parse_options *o);
struct my_token my_lexer_next(struct my_lexer *s);
/* The rest of the comment before the next token that begins with `opening`. .p is NULL if there is
 * none. */
struct slice my_lexer_comment(const struct my_lexer *s, const char *opening);

/* Its text without quotes. *ret_escaped: it has escapes or doubled quotes, which my_token_unescape
 * writes out, into a place that is as long as the text. */
struct slice my_token_content(const struct my_lexer *s, const struct my_token *t,
			      bool *ret_escaped);
size_t my_token_unescape(const struct my_lexer *s, const struct my_token *t, uint8_t *ret_text);

/* The byte that a backslash and `c` stand for. */
uint8_t my_lexer_unescape(uint8_t c);

#endif
