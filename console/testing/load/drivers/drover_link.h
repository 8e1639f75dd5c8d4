/* The load tester's connection to drover over the native protocol or HTTP (sql_connection.h).
 *
 * A statement runs once for each row of values, all in one transaction. Errors are those of
 * source.h. Threads: one at a time for each link. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_DROVER_LINK_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_DROVER_LINK_H

#include "console/client/sql_connection.h"
#include "console/testing/load/drivers/source.h"

/* What fits into one request of any node that has not lowered request_mb, which is 16. */
#define DROVER_REQUEST_BYTES_MAX (8u << 20)
#define DROVER_VALUES_MAX 32766
#define DROVER_STATEMENTS_MAX 10000

struct drover_statement {
	const char *text;
	const struct value *values;
	uint32_t values_n; /* of one row */
	uint32_t rows_n;
	bool writes;
};

struct drover_answer {
	int64_t changes;
	/* What a query returns, row after row, until the next statement of this link. */
	const struct value *values;
	size_t columns_n, rows_n;
};

struct drover_link {
	bool http;
	const char *namespace; /* that the address names: "main" if it names none */
	uint32_t failed_row;   /* of the last statement, from 1; 0: not known */
	/* Set by the user of the link, for the next statements. Native only. */
	bool returning; /* the rows of a write's RETURNING clause are wanted */
	/* Of an interactive transaction; COMMIT and ROLLBACK have the text "". */
	enum sql_step step;

	/* Private: */
	struct sql_connection sql;
	char native_namespace[SQL_NAMESPACE_MAX];
	bool has_read; /* until then its session does not know what earlier connections wrote */
	struct client_statement *statements; /* of the last request */
	struct value *values;		     /* of its result */
	size_t statements_max, values_max;
};

/* An address that is not an HTTP or HTTPS URL is the path of a cluster file. */
bool drover_link_is_http(const char *address);
int drover_link_open(struct drover_link **ret_link, const struct connect_options *o, struct err *e);
void drover_link_close(struct drover_link *l);
void drover_link_version(struct drover_link *l, char *ret_text, size_t size);
/* Adds the bytes of the request to *bytes, which may be NULL. */
int drover_link_run(struct drover_link *l, const struct drover_statement *s,
		    struct drover_answer *ret_answer, uint64_t *bytes, struct err *e);

#endif
