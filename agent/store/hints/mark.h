/* The marked pieces of a query (common/mysql/hint.h), and queries made of its parts.
 *
 * Threads: the connection's.
 */
#ifndef DROVER_AGENT_STORE_HINTS_MARK_H
#define DROVER_AGENT_STORE_HINTS_MARK_H

#include "agent/store/sqlite/connection.h"
#include "common/mysql/hint.h"

struct hint_mark {
	enum hint_kind kind;
	char table[HINT_NAME_MAX];
	struct slice alias;	/* quoted */
	struct slice arguments; /* after the alias */
	struct slice inside;	/* the piece of the query's text */
	/* What was decided. */
	double likelihood; /* HINTED_KEY, HINTED_FILTER; 0: not known */
	bool raced;	   /* HINTED_KEY: its rows were counted */
	double rows;	   /* HINTED_KEY: it has won with at most so many; 0: it has not */
	bool tiny;	   /* HINTED_FILTER: the table has a few dozen rows at most */
	bool dropped;	   /* HINTED_DENSE, HINTED_FEW, HINTED_MANY, HINTED_PROBE */
	uint32_t param;	   /* has the rowids that were found, or HINTED_TOTALS; 0: none */
};

struct marked {
	struct connection *c;
	const struct sql_statement *q;
	uint32_t denied;
	struct hint_mark marks[HINT_MARKS_MAX];
	unsigned n;
};

/* Fills `marks` from q's hints. Marks on tables that clients may not name freely are left out. */
void mark_find(struct marked *m);
/* The argument at this place, counting from 0 after the alias; 0 if it is no number. */
int64_t mark_number(const struct hint_mark *k, unsigned place);
bool mark_name(const struct hint_mark *k, unsigned place, char ret[HINT_NAME_MAX]);
/* The expression of HINTED_MEMBERS or HINTED_FILTER. */
struct slice mark_given(const struct hint_mark *k);

/* Runs a query as the client, with the parameters of the marked one. Calls row(), unless it is
 * NULL, for the first row. Returns 1 if there is one, 0 if not, and -1 after an error or a full
 * scan. */
int mark_query(const struct marked *m, struct slice sql, void (*row)(void *ctx, sqlite3_stmt *stmt),
	       void *ctx);

#endif
