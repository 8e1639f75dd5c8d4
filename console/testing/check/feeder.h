/* Writes numbered entries into a cluster, from several clients at once, and remembers which were
 * acknowledged.
 *
 * Client c writes rows (c, 1), (c, 2), (c, 3) … into the table `entries`, `batch` rows in each
 * transaction, and sends the next transaction only after the answer to the previous one. A
 * transaction that certainly had no effect is sent again. One that may have taken effect is
 * recorded as doubtful and skipped. For each client, the log must therefore contain the numbers 1
 * to `sent` in order, without gaps, except that a doubtful transaction may be missing completely.
 *
 * Threads: each client has its own thread between feeder_start and feeder_join. Only feeder_rows
 * may be called in that time.
 */
#ifndef DROVER_CONSOLE_TESTING_CHECK_FEEDER_H
#define DROVER_CONSOLE_TESTING_CHECK_FEEDER_H

#include "common/client.h"

#include <pthread.h>
#include <stdatomic.h>

#define FEEDER_CLIENTS_MAX 64
#define FEEDER_DOUBTS_MAX 1000 /* for each client */
#define FEEDER_TABLE "entries"
#define FEEDER_SCHEMA                                                                          \
	"CREATE TABLE IF NOT EXISTS entries(id INTEGER PRIMARY KEY, client INTEGER NOT NULL, " \
	"n INTEGER NOT NULL, payload TEXT NOT NULL)"

/* A transaction of unknown outcome, with the numbers first to last. */
struct feeder_doubt {
	uint64_t first, last;
};

struct feeder_client {
	uint64_t sent; /* numbers 1 to this were sent, acknowledged or doubtful */
	struct feeder_doubt *doubts;
	size_t doubts_n;
};

struct feeder;

/* `patience_ms`: a client gives up if none of its writes is acknowledged for this time. */
int feeder_new(struct feeder **ret_feeder, struct client *c, uint32_t clients, uint32_t batch,
	       uint32_t patience_ms, struct err *e);
void feeder_free(struct feeder *f);

/* Writes `rows` more rows, distributed over all clients as evenly as possible. */
int feeder_start(struct feeder *f, uint64_t rows, struct err *e);
/* Each client ends after its current transaction. */
void feeder_stop(struct feeder *f);
/* Waits for all clients. Returns the error of the first client that gave up. */
int feeder_join(struct feeder *f, struct err *e);

uint64_t feeder_rows(struct feeder *f);	      /* acknowledged so far */
uint64_t feeder_last_ok_us(struct feeder *f); /* time of the last one, monotonic */

uint32_t feeder_clients(const struct feeder *f);
const struct feeder_client *feeder_client(const struct feeder *f, uint32_t i);

/* For tests of code that compares data with the feeder's record. */
int feeder_note(struct feeder_client *c, uint64_t rows, bool doubtful, struct err *e);

#endif
