/* Splits a text of several statements with one list of parameters, as HTTP accepts it, into single
 * statements.
 *
 * Statements end at semicolons outside of quotes and comments; CREATE TRIGGER ends at the one after
 * its END. `$3` and `?3` mean the third parameter of the whole list, however often they occur. A
 * bare `?` means the parameter after that of the previous bare `?`. Each statement is returned with
 * the parameters that it uses, numbered from ?1.
 *
 * Threads: pure.
 */
#ifndef DROVER_AGENT_SQL_BATCH_H
#define DROVER_AGENT_SQL_BATCH_H

#include "common/buf.h"
#include "common/err.h"

struct sql_batch {
	struct slice sql;
	size_t at;
	uint32_t params_n; /* in the list */
	uint32_t bare;	   /* bare ones so far */
	uint32_t *local;   /* params_n elements: the parameter's number in the current statement; 0:
			      not used there */
	uint32_t *used;	   /* parameters of the current statement, from 0, in its order */
	uint32_t used_n;
};

int batch_init(struct sql_batch *b, struct slice sql, uint32_t params_n, struct err *e);
void batch_done(struct sql_batch *b);

/* Returns 1 and appends the next statement to *text, or 0 if none is left. ERR_INVALID: a parameter
 * is not in the list, or has a name. */
int batch_next(struct sql_batch *b, struct buf *text, struct err *e);

#endif
