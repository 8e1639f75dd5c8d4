/* Generates one request of a workload, as SQL and as an operation of a history. Internal to
 * workload.h.
 *
 * Registers, lists, sets and counters are rows with whole numbers as keys; in the history a key is
 * called "NAMESPACE.NUMBER". Lists and sets that have become long are replaced by new ones, so that
 * reads stay small. A namespace has `keys` slots, each with one list or set in use, and a new one's
 * number is that of the old one plus `keys`.
 *
 * Threads: any, each with its own request and random state. The shape is shared.
 */
#ifndef DROVER_CONSOLE_TESTING_CHECK_WORKLOAD_OP_H
#define DROVER_CONSOLE_TESTING_CHECK_WORKLOAD_OP_H

#include "common/prng.h"
#include "console/testing/check/workload.h"

#include <stdatomic.h>

#define WORKLOAD_STEPS_MAX 4   /* in a transaction */
#define WORKLOAD_LIST_LONG 40  /* after so many requested appends a new list begins */
#define WORKLOAD_SET_LONG 150  /* the same for additions to a set */
#define WORKLOAD_ROWS_MAX 4096 /* in all results of one request */
#define WORKLOAD_OPENING 100   /* initial balance of an account */

/* What the requests of all processes share. */
struct workload_shape {
	uint32_t keys, accounts, namespaces;
	uint32_t session_percent, stale_percent;
	/* By kind (append, set), namespace and slot: number of requested additions. */
	_Atomic uint32_t *used[WORKLOADS];
	_Atomic int64_t last_value[WORKLOADS]; /* values are never used twice */
};

struct workload_op {
	struct history_call call;
	char namespace[SQL_NAMESPACE_MAX];
	enum sql_mode mode;
	enum sql_level level;
	struct client_statement statements[WORKLOAD_STEPS_MAX];
	uint32_t statements_n;
	struct value values[WORKLOAD_STEPS_MAX][3];
	char keys[WORKLOAD_STEPS_MAX][SQL_NAMESPACE_MAX + 16];
	struct history_micro micros[WORKLOAD_STEPS_MAX];
};

/* A result as a history records it, with its memory. */
struct workload_result {
	struct history_result result;
	struct history_micro micros[WORKLOAD_STEPS_MAX];
	struct history_value list[WORKLOAD_ROWS_MAX];
	struct history_balance balances[HISTORY_ACCOUNTS_MAX];
};

/* The values that a process has read last, for comparisons. */
struct workload_memory {
	struct prng random;
	int64_t got[16];
	bool null[16]; /* there was no value */
	uint32_t key[16];
	uint32_t next;
};

/* Returns the n-th statement, from 0, that creates the tables and first rows of a namespace; NULL:
 * no more. `room` holds its text. */
const char *workload_setup(const struct workload_shape *s, uint32_t n, char *room, size_t size);

/* Returns "check_1" for 0. */
void workload_namespace(uint32_t i, char *ret_name, size_t size);

/* Generates the next request of a process. */
void workload_draw(enum history_kind kind, struct workload_shape *s, struct workload_memory *m,
		   struct workload_op *ret_op);
/* Generates the n-th of the final reads; false: there are no more. */
bool workload_last(enum history_kind kind, struct workload_shape *s, uint32_t n,
		   struct workload_op *ret_op);

/* Decodes an answer of status 0. The result points into ret_result.
 * ERR_LIMIT: a repeated request got the answer of the first attempt, which had too many rows to be
 * remembered: it was done, but its result is unknown.
 * ERR_NOT_FOUND: a session or stale read, from a node that has not received the first rows yet.
 * ERR_PROTOCOL: the answer is impossible, e.g. a row is missing. */
int workload_answer(enum history_kind kind, const struct workload_shape *s,
		    const struct workload_op *op, const struct sql_answer *answer,
		    struct workload_memory *m, struct workload_result *ret_result, struct err *e);

#endif
