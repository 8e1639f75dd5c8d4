/* Private to the fallback: rewrites MySQL's notations in a statement as SQLite has them.
 *
 * It works on tokens and copies what it does not know, so that SQLite reports it. Literals,
 * variables and the names of databases are left to translate_next(). A few statements of SQLite's
 * go the other way, and become MySQL's.
 *
 * Bounds: parentheses REWRITE_DEPTH_MAX deep; a deeper statement is left as it is.
 */
#ifndef DROVER_AGENT_PLANNER_TRANSLATE_REWRITE_H
#define DROVER_AGENT_PLANNER_TRANSLATE_REWRITE_H

#include "agent/planner/planner.h"

#define REWRITE_DEPTH_MAX 200

struct rewrite {
	struct lexer l;
	struct lexeme tok, last; /* tok is not taken yet */
	const struct plan_context *c;
	struct buf out;
	struct buf more; /* statements that follow it, in SQLite's SQL, each ended by a NUL */
	char database[SQL_NAMESPACE_MAX];
	unsigned depth;
	bool changed, failed;
	bool waits;	/* for the tables of `database` */
	bool is_mysql;	/* `out` is for the planner */
	bool ambiguous; /* DROP INDEX names keys of several tables */
	bool locks;	/* FOR UPDATE */
	bool upsert;	/* after ON DUPLICATE KEY UPDATE */
};

/* --- rewrite.c --- */
void rewrite_init(struct rewrite *r, const struct lexer *l, const struct plan_context *c);
void rewrite_done(struct rewrite *r);
/* Takes the statement and its semicolon. false: it stays as it is. */
bool rewrite_statement(struct rewrite *r);
/* ROLLBACK … TO, or SAVEPOINT or RELEASE? */
bool rewrite_is_savepoint(const struct lexer *l);

bool rewrite_ends(const struct rewrite *r);
/* The n-th token after `tok`, from 1. */
struct lexeme rewrite_peek(const struct rewrite *r, unsigned n);
/* Copies the token. */
void rewrite_same(struct rewrite *r);
/* Leaves it out; with its parentheses, if it opens some. */
void rewrite_skip(struct rewrite *r);
/* The same if it is one of these words, or this symbol. */
bool rewrite_skip_if(struct rewrite *r, const char *words);
void rewrite_put(struct rewrite *r, const char *text);
/* Puts `text` in the token's place. */
void rewrite_replace(struct rewrite *r, const char *text);
void rewrite_insert(struct rewrite *r, size_t at, const char *text);
/* NULL: no database is chosen, or r->waits. */
const struct catalog *rewrite_catalog(struct rewrite *r);

/* --- rewrite_expression.c --- */
/* Copies up to a closing parenthesis, the end, a comma if `comma`, or one of `words` (or NULL). */
void rewrite_until(struct rewrite *r, bool comma, const char *words);
void rewrite_parentheses(struct rewrite *r);
void rewrite_collation(struct rewrite *r); /* at COLLATE */

/* --- rewrite_table.c --- */
/* After CREATE TABLE. */
void rewrite_table(struct rewrite *r);
/* After ADD COLUMN. */
void rewrite_added_column(struct rewrite *r);

#endif
