/* A client of the running cluster that sends its requests to one node first. Requests end soon
 * after ^C, and a result is one string that is easy to compare.
 *
 * After ^C (cli_interrupted) the result is ERR_REFUSED, and the request may still be under way: the
 * asker can then only be freed.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_CHECK_ASKER_H
#define DROVER_CONSOLE_TESTING_CHECK_ASKER_H

#include "common/config/conf.h"
#include "console/data/sql/request.h"

struct check_asker {
	struct client *client;
	struct requester *requester;
	const struct conf_node *node; /* the node that gets each request first */
	const char *namespace;	      /* borrowed; NULL: main */
	uint32_t timeout_ms;	      /* for each request */
	struct buf body;	      /* private: the last response */
};

/* nodes: all that are known, because the first one may name another as the leader. */
int asker_new(struct check_asker **ret_asker, struct hub *hub, const struct conf_node *const *nodes,
	      uint32_t n, uint32_t first, uint32_t timeout_ms, struct err *e);
void asker_free(struct check_asker *a);

int asker_write(struct check_asker *a, const char *sql, struct err *e);

/* Reads the only value of a query's only row, as text; "" for NULL and for no row. node: the one
 * that must answer itself. ERR_LIMIT: the text is too long. */
int asker_read(struct check_asker *a, const struct conf_node *node, enum sql_level level,
	       const char *sql, char *ret_text, size_t size, struct err *e);

/* Sends a step of the asker's transaction (common/proto/sql.h). sql: NULL for COMMIT and ROLLBACK.
 */
int asker_step(struct check_asker *a, enum sql_step step, const char *sql, struct err *e);

#endif
