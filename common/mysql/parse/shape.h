/* A statement's shape: its text without the values of its numbers and strings. One pass of the
 * lexer gives the shape and those literals.
 *
 *	SELECT a FROM t WHERE b = 5 AND c = 'x'
 *	SELECT a FROM t WHERE b = <integer> AND c = <string>
 *
 * Statements of one shape have the same tokens, spacing and inner comments, since a column's name
 * can contain all of these. Comments before and after the statement are left out.
 *
 * Threads: pure.
 */
#ifndef DROVER_COMMON_MYSQL_PARSE_SHAPE_H
#define DROVER_COMMON_MYSQL_PARSE_SHAPE_H

#include "common/buf.h"
#include "common/mysql/parse/words.h"

#define SHAPE_BYTES_MAX 32768 /* of the statement */
#define SHAPE_LITERALS_MAX 256

struct shape_literal {
	enum word kind;	    /* S_INTEGER, S_DECIMAL or S_TEXT */
	struct slice token; /* in the statement's text */
	struct slice value; /* without quotes and escapes */
};

struct shape {
	struct slice key;
	size_t end; /* of the statement and its semicolon */
	bool has_params;
	uint32_t literals_n;
	struct shape_literal literals[SHAPE_LITERALS_MAX];
	uint8_t key_space[SHAPE_BYTES_MAX + SHAPE_LITERALS_MAX], value_space[SHAPE_BYTES_MAX];
};

/* Reads the first statement of `sql`, with the `modes` of parse.h. false: it is empty or too large,
 * or has an invalid token or an executable comment. */
bool shape_scan(struct shape *shape, struct slice sql, unsigned modes);

#endif
