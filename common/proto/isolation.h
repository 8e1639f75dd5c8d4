/* What the two halves of an isolated transaction tell each other: the snapshot on the client's
 * node, and the locks and writes on the leader (agent/store/transaction/transaction.h).
 *
 * Decoding allocates nothing: slices point into the message.
 */
#ifndef DROVER_COMMON_PROTO_ISOLATION_H
#define DROVER_COMMON_PROTO_ISOLATION_H

#include "common/proto/sql.h"

#define ISOLATION_READS_BYTES_MAX (2u << 20) /* of a transaction's read log */
#define ISOLATION_ROWS_BYTES (4u << 20)	     /* own rows are sent in pieces of about this size */
/* Exists from the first step on, for the savepoints that the client has set before that. */
#define ISOLATION_START_SAVEPOINT "s0"

enum isolation {
	ISOLATION_NATIVE, /* the whole transaction is on the leader */
	ISOLATION_READ_COMMITTED,
	ISOLATION_REPEATABLE_READ,
	ISOLATION_SERIALIZABLE,
};

static inline enum isolation isolation_of(const struct sql_request *q)
{
	return (enum isolation)(q->flags >> SQL_ISOLATION_SHIFT & 3);
}

static inline uint32_t isolation_flags(enum isolation level)
{
	return (uint32_t)level << SQL_ISOLATION_SHIFT;
}

/* A step's sql_request.context. */
struct isolation_context {
	uint64_t snapshot; /* SQL_NONLOCKING: the namespace's newest entry in the snapshot */
	uint64_t records;  /* how many of the transaction's records the snapshot has been given */
	/* To the leader: the read log from byte `offset` on. To a snapshot: isolation_rows.rows. */
	uint64_t offset;
	struct slice data;
};
void isolation_context_put(struct buf *b, const struct isolation_context *c);
/* A request without a context gets an empty one. false: malformed. */
bool isolation_context_get(const struct sql_request *q, struct isolation_context *ret_context);

#define ISOLATION_FAILED 0 /* the results_hash of a query that has failed */

/* An entry of the read log. */
struct isolation_read {
	struct slice namespace;
	uint64_t snapshot, results_hash;
	uint32_t statements_n; /* 0: the log is full, and anything may have been read */
	struct slice statements;
};
uint64_t isolation_hash(struct slice results);
void isolation_read_put(struct buf *b, const struct isolation_read *r);
bool isolation_read_get(struct rd *rd, struct isolation_read *ret_read);

/* The leader's results for a SQL_NONLOCKING step that needs the snapshot. */
struct isolation_rows {
	struct slice rows; /* encoded statements that put the transaction's rows into it */
	uint64_t records;  /* how many records it has then */
	bool more;	   /* repeat the step for the rest */
};
/* Returns the number of results. */
uint32_t isolation_rows_put(struct buf *results, const struct isolation_rows *r);
/* false: the answer has the query's own results. */
bool isolation_rows_get(const struct sql_answer *a, struct isolation_rows *ret_rows);

#endif
