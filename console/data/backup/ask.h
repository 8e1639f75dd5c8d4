/* Reads rows from the leader, so that they are up to date.
 *
 * Threads: each caller is used by one thread.
 */
#ifndef DROVER_CONSOLE_DATA_BACKUP_ASK_H
#define DROVER_CONSOLE_DATA_BACKUP_ASK_H

#include "common/client.h"

/* The caller initialises and frees `body`, which is cleared first. *ret_rows points into it. */
int ask_rows(struct caller *k, const char *namespace, const struct client_statement *statement,
	     struct buf *body, struct sql_result *ret_rows, struct err *e);
/* The same for several statements in one request. */
int ask_statements(struct caller *k, const char *namespace,
		   const struct client_statement *statements, size_t n, struct buf *body,
		   struct sql_answer *ret_answer, struct err *e);

#endif
