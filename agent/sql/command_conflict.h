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

/* Parses c->corrections with the parameters of `s`, and appends them as in
 * common/proto/correction.h. */
int conflict_statement_corrections(const struct conflict_statement *c,
				   const struct sql_statement *s, struct buf *out, struct err *e);

#endif
