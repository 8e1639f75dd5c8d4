/* A client that runs random interactive transactions over the MySQL protocol, as operations of an
 * append history. Internal to workload.h.
 *
 * A list is one row, which its first append inserts. Rows belong to groups. Transactions use a
 * window of groups that moves on as appends are requested, which bounds the length of a list.
 *
 *   append     reads rows by primary key; lists grow long, so most appends are updates
 *   predicate  reads whole groups by a condition, and inserts if a group is empty; the window moves
 *              fast, so many appends are inserts
 *   autocommit only through a proxy: single statements. Some clients append, and others read the
 *              list of the latest acknowledged append, half of them at the level `session`
 *
 * A read of a group is recorded as a read of every row that could be in it, with an empty list for
 * an absent one. A phantom is then an ordinary dependency.
 *
 * A transaction has failed only if COMMIT was never sent or reported a conflict. After any other
 * error of COMMIT, its outcome is unknown. The client moves to the next node after an error that
 * contention does not explain, and occasionally without one.
 *
 * The client of a proxy keeps its first connection and repeats nothing. Only error 1105 leaves an
 * outcome unknown; after 1290, 1213 or a timeout, the write must never appear.
 *
 * Threads: one at a time for each client; clients share their workload.
 */
#ifndef DROVER_CONSOLE_TESTING_CHECK_TXN_CLIENT_H
#define DROVER_CONSOLE_TESTING_CHECK_TXN_CLIENT_H

#include "common/prng.h"
#include "console/testing/check/workload.h"

#define TXN_WRITERS 16 /* the first clients of TXN_AUTOCOMMIT */
#define TXN_READERS 4

enum txn_kind { TXN_APPEND, TXN_PREDICATE, TXN_AUTOCOMMIT, TXN_KINDS };
const char *txn_client_kind_name(enum txn_kind kind);

struct txn_workload {
	const struct workload_options *options;
	enum txn_kind kind;
	_Atomic uint32_t appends;      /* requested so far; also the last value */
	_Atomic uint64_t acknowledged; /* TXN_AUTOCOMMIT: key << 32 | value of the latest append */
};

struct txn_client;

/* `number` selects the first node to connect to. Fails without MariaDB's
 * client library. `w` and `random` must outlive the client. */
int txn_client_new(struct txn_client **ret_client, struct txn_workload *w, uint32_t number,
		   struct prng *random, struct err *e);
void txn_client_free(struct txn_client *c);

/* Connects, and creates the database and table if needed. May be repeated after an error. */
int txn_client_setup(struct txn_client *c, struct err *e);

/* Generate a random transaction, or the n-th of the final reads (false: there are no more). Calls
 * and results point into the client until the next one is generated. */
void txn_client_draw(struct txn_client *c, struct history_call *ret_call);
bool txn_client_last(struct txn_client *c, uint32_t n, struct history_call *ret_call);

/* Runs the generated transaction. 0: committed. ERR_UNKNOWN_OUTCOME: possibly committed.
 * ERR_UNSUPPORTED: the same, and the run must end, because no fault explains the error. Any other
 * error: not committed; ERR_PROTOCOL is an impossible result. `h` is only read, for the event count
 * at which each statement is sent. */
int txn_client_run(struct txn_client *c, struct history *h, struct history_result *ret_result,
		   struct err *e);

#endif
