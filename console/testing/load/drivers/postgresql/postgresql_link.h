/* One connection to a PostgreSQL server, on which nothing takes longer than its timeout.
 *
 * After ERR_CLOSED and ERR_TIMEOUT the connection is of no use any more, and what was asked last
 * may or may not have been done. All other errors are the server's own: it was not done. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_POSTGRESQL_POSTGRESQL_LINK_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_POSTGRESQL_POSTGRESQL_LINK_H

#include "common/buf.h"
#include "common/err.h"
#include "console/testing/load/drivers/source.h"

struct pg_link {
	void *connection; /* NULL: lost */
	uint32_t timeout_ms;
	char version[32];     /* of the server; stays when the connection is lost */
	char database[256];   /* also stays */
	char sqlstate[6];     /* of the last error; "" if it was not the server's */
	uint64_t failed_line; /* of a COPY, from 1; 0: not known */
};

/* Connects to `database`; NULL: to the one in the address, or "loadtest" if the address has none.
 * *ret_missing: the server is there, but not the database; then there is no connection. The session
 * uses UTC, ISO dates and UTF-8. ERR_INVALID: the address is wrong. */
int pg_connect(struct pg_link *l, const struct connect_options *o, const char *database,
	       bool *ret_missing, struct err *e);
/* Never waits. */
void pg_disconnect(struct pg_link *l);

/* Runs statements and waits for all answers. *ret_result (may be NULL) is the last one, which
 * libpq.clear frees. Statements may end with COPY … FROM STDIN: then rows may be sent. */
int pg_run(struct pg_link *l, const char *statements, void **ret_result, struct err *e);
/* The same for what was sent already by a function of libpq, which returned `sent`. */
int pg_finish(struct pg_link *l, int sent, void **ret_result, struct err *e);

/* Sends lines of COPY. */
int pg_copy_put(struct pg_link *l, struct slice lines, struct err *e);
/* Ends it: the server has taken all lines, or none. */
int pg_copy_end(struct pg_link *l, struct err *e);
/* After COPY … TO STDOUT: the next line, with its end; libpq.free frees it. *ret_line NULL: there
 * are no more. */
int pg_copy_get(struct pg_link *l, char **ret_line, size_t *ret_n, struct err *e);

#endif
