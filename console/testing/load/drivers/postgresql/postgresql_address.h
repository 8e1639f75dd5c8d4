/* PostgreSQL's connection strings, which libpq parses: URLs and "host=db1 dbname=shop".
 *
 * The address alone selects the server: it must name its hosts, and libpq's environment variables
 * and service files cannot redirect it. They still supply what else is missing, such as PGPASSWORD.
 *
 * Threads: one at a time for each struct. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_DRIVERS_POSTGRESQL_POSTGRESQL_ADDRESS_H
#define DROVER_CONSOLE_TESTING_LOAD_DRIVERS_POSTGRESQL_POSTGRESQL_ADDRESS_H

#include "console/client/address.h"
#include "console/testing/load/drivers/source.h"

#define PG_OPTIONS_MAX 128 /* libpq 18 has about 50 */

struct pg_address {
	const char *names[PG_OPTIONS_MAX], *values[PG_OPTIONS_MAX]; /* for libpq.connect_start */
	const char *database;	       /* "loadtest" if the address has none */
	uint32_t connect_ms;	       /* for one host */
	char place[ADDRESS_PLACE_MAX]; /* for messages */

	/* Private. */
	struct address url;
	struct libpq_option *parsed;
	const char *lists[3]; /* host, hostaddr and port */
};

/* Loads libpq. ERR_INVALID: the address is wrong. ERR_CONFIG: the environment would select another
 * server. After success, call pg_address_done. The options must outlive *a, which cannot be copied.
 */
int pg_address_parse(struct pg_address *a, const struct connect_options *o, struct err *e);
void pg_address_done(struct pg_address *a);

/* Sets `values` for connecting to this database, with all hosts. */
void pg_address_begin(struct pg_address *a, const char *database);
/* Removes the first host from `values`. false: it is the only one. */
bool pg_address_skip_host(struct pg_address *a);

#endif
