/* MySQL's keywords and operators, as they are in a tree's `word` and between the parser's files.
 *
 * Words are compared without regard to case. Reserved ones are those that both MySQL 8.0 and
 * MariaDB reserve. Threads: words_prepare first, any number of times; then all of it is pure.
 */
#ifndef DROVER_COMMON_MYSQL_PARSE_WORDS_H
#define DROVER_COMMON_MYSQL_PARSE_WORDS_H

#include "common/mysql/parse/word_table.h"

#include <stddef.h>
#include <stdint.h>

enum word {
	/* Tokens that are not keywords. */
	S_END = 1,
	S_BAD,	    /* an unterminated or invalid token */
	S_NAME,	    /* no keyword */
	S_QUOTED,   /* `name` */
	S_TEXT,	    /* 'text' */
	S_NATIONAL, /* N'text' */
	S_INTEGER,
	S_DECIMAL,
	S_FLOAT,
	S_HEX,	    /* 0x1f, x'1f' */
	S_BITS,	    /* 0b1, b'1' */
	S_PARAM,    /* ? */
	S_VARIABLE, /* @name */
	S_SYSTEM,   /* @@ */
	S_OPEN,
	S_CLOSE,
	S_COMMA,
	S_DOT,
	S_DOTS, /* 1..9 */
	S_SEMICOLON,
	S_COLON,
	S_BRACE,
	S_BRACE_END,
	S_ASSIGN, /* := */
	/* Operators; && is AND, % is MOD. */
	S_PIPES,  /* || as it stands in the text; in a tree it is OR or … */
	S_CONCAT, /* … this */
	S_EQ,
	S_NULL_SAFE, /* <=> */
	S_NE,
	S_LT,
	S_LE,
	S_GT,
	S_GE,
	S_PLUS,
	S_MINUS,
	S_STAR,
	S_SLASH,
	S_OR, /* | */
	S_AND,
	S_XOR, /* ^ */
	S_LEFT,
	S_RIGHT,
	S_TILDE,
	S_BANG,
	S_ARROW,      /* -> */
	S_ARROW_TEXT, /* ->> */
	S_LAST,
#define X(name, class) W_##name,
	WORDS(X)
#undef X
		WORD_COUNT
};

void words_prepare(void);

/* S_NAME if it is no keyword. */
enum word word_of(const uint8_t *text, size_t n);
/* "SELECT"; "" for what is no keyword. */
const char *word_text(enum word word);

bool word_is_reserved(enum word word);
bool word_is_function(enum word word);
bool word_stands_alone(enum word word);
bool word_ends_clause(enum word word);
bool word_is_unit(enum word word);

#endif
