/* A connection that runs the statements of a workload, over any of the SQL targets' protocols.
 *
 * Errors are those of source.h, with one meaning for ERR_UNKNOWN_OUTCOME: the request was sent and
 * no response came. Only the caller knows whether that request could have committed anything.
 *
 * Threads: one at a time for each link. */
#ifndef DROVER_CONSOLE_TESTING_LOAD_WORKLOAD_SQL_LINK_H
#define DROVER_CONSOLE_TESTING_LOAD_WORKLOAD_SQL_LINK_H

#include "common/proto/value.h"
#include "console/testing/load/drivers/source.h"

#define SQL_QUERIES_MAX 1000	       /* of a workload */
#define SQL_SLOT_BYTES_MAX (64u << 20) /* of a value */

/* The current value of a parameter. */
struct sql_slot {
	struct value value; /* a text or blob is in `text`, followed by a NUL */
	bool decimal;	    /* the text is an exact number */
	struct buf text;
};

struct sql_query {
	uint32_t number; /* below SQL_QUERIES_MAX */
	unsigned line;
	const char *text;
	bool writes, calls;
	const uint32_t *inputs; /* the slot of each placeholder */
	uint32_t inputs_n;
	/* Consecutive slots that receive the first columns of the first row. */
	uint32_t first_output, outputs_n;
};

enum sql_control { SQL_CONTROL_BEGIN, SQL_CONTROL_COMMIT, SQL_CONTROL_ROLLBACK };

struct sql_link {
	struct source base;
	const struct sql_protocol *protocol;
	bool prepared; /* all queries have been prepared */
	bool broken;   /* it may have an open transaction and must not be used again */
};

struct sql_protocol {
	/* level: "READ COMMITTED". NULL if the protocol has no levels. */
	int (*set_isolation)(struct sql_link *l, const char *level, struct err *e);
	/* Has the server check the query, without running it. May be repeated. */
	int (*prepare)(struct sql_link *l, const struct sql_query *q, struct err *e);
	/* Runs a prepared query and fetches its whole result. *ret_rows: the rows that it returned
	 * or, if it has no result, those that it matched. */
	int (*execute)(struct sql_link *l, const struct sql_query *q, struct sql_slot *slots,
		       uint64_t *ret_rows, struct err *e);
	int (*control)(struct sql_link *l, enum sql_control what, struct err *e);
};

/* Their `open` returns the `base` of a struct sql_link. Only open, close and version are set. */
extern const struct source_kind sql_link_mysql, sql_link_postgresql, sql_link_drover_mysql,
	sql_link_drover;

/* Makes the content of s->text the value, as VALUE_TEXT or VALUE_BLOB. ERR_LIMIT: it is too long.
 */
int sql_slot_use_text(struct sql_slot *s, enum value_type type, struct err *e);
/* Sets a copy of a value. */
int sql_slot_set(struct sql_slot *s, struct value v, struct err *e);
/* Turns a text into an integer if that integer is written exactly so. */
void sql_slot_try_integer(struct sql_slot *s);
/* ERR_INVALID: a result with so many columns has too few for the query's outputs. */
int sql_query_check_columns(const struct sql_query *q, size_t columns_n, struct err *e);

#endif
