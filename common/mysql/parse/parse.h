/* Parses MySQL's SQL, one statement at a time, into a tree (tree.h).
 *
 * What it knows is MySQL 8.0's grammar and those parts of MariaDB's that do not contradict it. It
 * knows no names, types or rights: what is refused here is a syntax error in MySQL too. A word that
 * only one of the two reserves may be a name.
 *
 * Bounds: the text has at most PARSE_BYTES_MAX, parentheses, subqueries and blocks nest at most
 * PARSE_DEPTH_MAX deep, trees are bounded in tree.h. Beyond them it is ERR_LIMIT, at once.
 *
 * Pure; any thread.
 */
#ifndef DROVER_COMMON_MYSQL_PARSE_PARSE_H
#define DROVER_COMMON_MYSQL_PARSE_PARSE_H

#include "common/err.h"
#include "common/mysql/parse/tree.h"

#define PARSE_BYTES_MAX (1u << 30)
#define PARSE_DEPTH_MAX 200
#define LEXER_VERSION UINT32_MAX /* stands for the version that the server announces (lexer.h) */

/* These open executable comments in drover's dumps. Only MariaDB and drover read a LEXER_NOT_MYSQL
 * comment. A LEXER_ONLY_MYSQL comment directly before it has what MySQL reads instead. */
#define LEXER_NOT_MYSQL "/*M!100005 "
#define LEXER_ONLY_MYSQL "/*!80005 "

/* What the text means depends on these parts of sql_mode. */
enum parse_mode {
	PARSE_ANSI_QUOTES = 1,	   /* "a" is a name */
	PARSE_PIPES_AS_CONCAT = 2, /* || joins texts */
	PARSE_NO_BACKSLASH_ESCAPES = 4,
	PARSE_HIGH_NOT_PRECEDENCE = 8, /* NOT binds as ! does */
	PARSE_REAL_AS_FLOAT = 16,
	PARSE_SQLITE_TOKENS = 32, /* no sql_mode, and not for the parser: lexeme.h */
};

struct parse_options {
	unsigned modes;
	/* Executable comments up to these versions are read. */
	uint32_t version;	  /* 80036 for 8.0.36 */
	uint32_t mariadb_version; /* 0: MariaDB's are comments */
	bool interruptible;	  /* ERR_LIMIT when the allowance ends (common/allowance.h) */
};

/* Parses the statement that begins at *at and moves *at past it and its semicolon. Returns 1, or 0
 * if there is none; ERR_INVALID with MySQL's message, which gives the position; ERR_LIMIT;
 * ERR_NOMEM. The tree is in `memory`, and needs `sql`, until ast_release. */
int parse_statement(struct slice sql, const struct parse_options *o, size_t *at,
		    struct ast_memory *memory, struct ast **ret_statement, struct err *e);

#endif
