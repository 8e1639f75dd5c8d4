/* The statements about the conflicts of offline writes, for command_parse().
 *
 *   ALTER TABLE name [ALTER [COLUMN] name] SET (CONFLICTS = 'policy')
 *   ALTER TABLE name [ALTER [COLUMN] name] RESET (CONFLICTS)
 *   RETRY CONFLICT id [SET [table.]column = value, ... [WHERE lines]]... [AT TIME ZONE 'zone']
 *   DISCARD CONFLICT id
 *   DISCARD CONFLICTS
 *
 * A value is a literal or a parameter. `lines` is line = n, or line BETWEEN m AND n.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_SQL_COMMAND_CONFLICT_H
#define DROVER_AGENT_SQL_COMMAND_CONFLICT_H

#include "common/err.h"
#include "common/proto/sql.h"

enum conflict_verb { CONFLICT_NONE, CONFLICT_SET_POLICY, CONFLICT_RETRY, CONFLICT_DISCARD };

struct conflict_statement {
	enum conflict_verb verb;
	int64_t id;			   /* 0: all */
	char namespace[SQL_NAMESPACE_MAX]; /* empty: the request's */
	char table[256], column[256];	   /* no column: the table's policy */
	char policy[32];		   /* empty: RESET */
	struct slice corrections;	   /* the text from the first SET on */
};

/* 0 with CONFLICT_NONE: it is other SQL. ERR_INVALID: it is such a statement, but malformed. */
int conflict_statement_parse(struct slice sql, struct conflict_statement *ret, struct err *e);

#define CONFLICT_CORRECTIONS_MAX 100
#define CONFLICT_NUMBER_MAX 100 /* bytes */

struct conflict_correction {
	uint64_t first_line, last_line; /* 0: there is no WHERE */
	struct slice table, column;	/* the table may be empty */
	bool is_number; /* the value is the text of a number that is not an integer */
	struct value value;
};

/* Appends the zone as a byte string, and then each correction, with the parameters of `s`. */
int conflict_statement_corrections(const struct conflict_statement *c,
				   const struct sql_statement *s, struct buf *out, struct err *e);
/* false: the end, or malformed if the reader is then bad. */
bool conflict_correction_next(struct rd *r, struct conflict_correction *ret_correction);

#endif
