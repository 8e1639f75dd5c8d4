/* One connection to a server that speaks MySQL's protocol: MySQL, MariaDB or drover. No answer
 * takes longer than the timeout.
 *
 * After ERR_CLOSED the connection is of no use any more, and what was asked last may or may not
 * have been done. After all other errors it was not done; a transaction is still open. */
#ifndef DROVER_CONSOLE_CLIENT_MYSQL_LINK_H
#define DROVER_CONSOLE_CLIENT_MYSQL_LINK_H

#include "common/buf.h"
#include "common/err.h"
#include "console/client/mysql_address.h"

struct mysql_link {
	void *connection; /* NULL: lost */
	bool arrays;	  /* the server takes the parameters of many rows at once */
	uint64_t packet_bytes;
	char version[64];   /* "MariaDB 10.11.19"; stays when the connection is lost */
	char database[256]; /* also stays */
	unsigned number;    /* of the last error, as the server counts them */
};

/* Connects and selects the database in the address, or `default_database` if the address has none.
 * *ret_missing: that database does not exist, so none is selected. The session uses UTC, utf8mb4
 * and strict mode. ERR_INVALID: the address is wrong. */
int mysql_link_open(struct mysql_link *l, const struct connect_options *o,
		    const char *default_database, bool *ret_missing, struct err *e);
/* Only connects: it selects no database, and leaves the session and packet_bytes unset. */
int mysql_link_connect(struct mysql_link *l, const struct mysql_address *a, uint32_t timeout_ms,
		       struct err *e);
void mysql_link_close(struct mysql_link *l);
/* Whether the library, which must be loaded, exempts this address from VERIFY_IDENTITY. */
bool mysql_link_skips_host_name(const struct mysql_address *a);
/* Shuts down the socket, so that freeing a partly read result does not read the rest of it.
 * Afterwards the link can only be closed. */
void mysql_link_cut(struct mysql_link *l);

int mysql_choose(struct mysql_link *l, const char *database, struct err *e);
/* Runs a statement without a result. */
int mysql_run(struct mysql_link *l, struct slice statement, struct err *e);
/* Runs a query. The caller reads rows from *ret_result and frees it. */
int mysql_ask(struct mysql_link *l, struct slice query, void **ret_result, struct err *e);
/* Reads the next row of a result; *ret_row NULL: there are no more. */
int mysql_next(struct mysql_link *l, void *result, char ***ret_row, unsigned long **ret_lengths,
	       struct err *e);

/* Fills *e with what a function of the library has failed with, on a prepared statement or (NULL)
 * on the connection. */
int mysql_error(struct mysql_link *l, void *statement, struct err *e);

#endif
