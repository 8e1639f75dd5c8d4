/* A connection to one side of a migration. Both sides are reached through the MySQL protocol, so
 * the same code copies, applies and compares in both directions.
 *
 * A session uses utf8mb4, UTC and REMOTE_SQL_MODE, and takes several statements at once. In the
 * cluster it has the replication role, and its reads are linearizable.
 *
 * Errors name the side, and have the server's number in e->detail.number. After one for which
 * remote_may_retry() holds, the last statement may or may not have taken effect; connect again.
 *
 * Threads: one at a time for each connection. Any may open one.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_REMOTE_H
#define DROVER_CONSOLE_DATA_MIGRATE_REMOTE_H

#include "console/cli/cli.h"
#include "console/client/mysql_address.h"
#include "console/client/mysql_link.h"

#define REMOTE_LAX_MODE "NO_AUTO_VALUE_ON_ZERO,NO_ENGINE_SUBSTITUTION"
#define REMOTE_SQL_MODE "STRICT_ALL_TABLES," REMOTE_LAX_MODE
#define REMOTE_NAME_SIZE 260 /* 64 characters */
#define REMOTE_SQL_BYTES_MAX (80u << 20)
#define REMOTE_RESPONSE_MS (24 * 3600 * 1000) /* an index may take hours */

enum flavor { FLAVOR_MYSQL, FLAVOR_MARIADB, FLAVOR_DROVER };

struct side {
	enum flavor flavor;
	unsigned version;	      /* 80402, 101119 */
	char name[ADDRESS_PLACE_MAX]; /* "db1:3306" or "the cluster" */
	struct mysql_address address; /* of a server */
	struct cli *cli;	      /* of the cluster; connected */
};

struct remote {
	const struct side *side;
	struct mysql_link link;
	uint64_t changes; /* the rows that the last statement has matched */
};

/* `database` may be NULL. After a failure, *r is closed. */
int remote_open(struct remote *r, const struct side *side, const char *database, struct err *e);
/* Accepts one that is closed or all zero. */
void remote_close(struct remote *r);
/* Whether the cause may pass: a lost connection, a failover, a deadlock or a lock timeout. */
bool remote_may_retry(const struct err *e);
/* Completes an error that a function of mysql_link.h has returned for r->link. */
int remote_failed(const struct remote *r, struct err *e);

/* Appends SQL. The format has %N for a name and %Q for a string, which are quoted, %s for SQL, all
 * three from a const char *, %U for a uint64_t, and %%. */
void remote_format(struct buf *b, const char *format, ...);
/* Appends a quoted string, which may hold any bytes. */
void remote_put_string(struct buf *b, struct slice text);

int remote_run(struct remote *r, struct err *e, const char *format, ...);
/* Runs statements that are separated by semicolons, until one fails. Unless `done` is NULL, it gets
 * the matched rows of each one that succeeds. */
int remote_script(struct remote *r, struct slice sql, void (*done)(void *ctx, uint64_t changes),
		  void *ctx, struct err *e);

/* A result in memory, of up to REMOTE_SQL_BYTES_MAX. Read larger ones with mysql_ask(). */
struct remote_rows {
	size_t n, columns_n;
	/* Private: */
	struct buf text;
	size_t *offsets;
};

/* After a failure *ret_rows is empty, and may be freed. */
int remote_query(struct remote *r, struct remote_rows *ret_rows, struct err *e, const char *format,
		 ...);
void remote_rows_done(struct remote_rows *rows);
/* For NULL and outside the result, these return p == NULL, "" and 0. */
struct slice remote_cell(const struct remote_rows *rows, size_t row, size_t column);
const char *remote_text(const struct remote_rows *rows, size_t row, size_t column);
uint64_t remote_number(const struct remote_rows *rows, size_t row, size_t column);

/* The first value of a query's result, as remote_number() reads it. */
int remote_count(struct remote *r, uint64_t *ret_number, struct err *e, const char *format, ...);

#endif
