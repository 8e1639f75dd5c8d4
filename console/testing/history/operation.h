/* The internal data structures of a history, shared by the files of console/testing/history.
 *
 * Events are numbered from 1; event n is line n + 1 of the file. Operations are stored in the order
 * of their invocations. Their arguments and results are symbols (symbols.h) and numbers. Lists of
 * any length are stored one after the other in arrays that belong to the whole history.
 */
#ifndef DROVER_CONSOLE_TESTING_HISTORY_OPERATION_H
#define DROVER_CONSOLE_TESTING_HISTORY_OPERATION_H

#include "console/testing/history/symbols.h"

#include <pthread.h>

#define NEVER UINT32_MAX

struct operation {
	uint32_t process;
	uint32_t invoked;   /* event */
	uint32_t completed; /* event; 0: none */
	uint8_t op;	    /* enum history_op */
	uint8_t outcome;    /* enum history_outcome; UNKNOWN without a completion */
	uint8_t level;
	bool not_done;
	uint32_t key;
	uint32_t value;	   /* written, added */
	uint32_t expected; /* cas */
	uint32_t got;	   /* register's read */
	uint32_t from, to; /* transfer: numbers of accounts */
	uint32_t count;	   /* number of micros, elements or balances */
	int64_t amount;	   /* transfer, counter's add; counter's read: the result */
	size_t first;	   /* index in micros (txn), listed (set's read), balances (bank's read) */
};

struct micro {
	bool append;
	uint8_t mode; /* enum history_read_mode */
	uint32_t key;
	uint32_t value;	     /* of an append */
	uint32_t sent_after; /* event; 0: unknown */
	uint32_t count;	     /* read: number of elements */
	size_t first;	     /* read: index in listed */
};

struct numbers {
	uint32_t *p;
	size_t n, room;
};

struct history {
	enum history_kind kind;
	struct symbols symbols;
	/* The head: */
	uint32_t initial; /* register */
	int64_t initial_count;
	uint32_t *accounts; /* symbols */
	int64_t *opening;   /* their balances */
	uint32_t accounts_n;
	bool no_overdraft;
	enum history_isolation isolation;
	/* The operations and events: */
	struct operation *operations;
	uint32_t operations_n;
	size_t operations_room;
	struct numbers events; /* operation * 2 of each event; + 1 for a completion */
	struct numbers listed;
	struct micro *micros;
	size_t micros_n, micros_room;
	int64_t *balances;
	size_t balances_n, balances_room;
	uint32_t events_max;
	/* Hash table of processes: number + 1 (0: free slot), and open operation + 1 (0: none). */
	uint64_t *processes;
	uint32_t *open;
	uint32_t processes_n, processes_slots;
	uint64_t ok, failed;
	/* Recording: */
	pthread_mutex_t lock;
	FILE *sink;
	bool sink_failed;
	uint64_t (*now_us)(void *ctx);
	void *ctx;
	struct buf line;
};

/* The last event until which an operation may take effect. */
static inline uint32_t operation_end(const struct operation *o)
{
	return o->outcome == HISTORY_OK ? o->completed : NEVER;
}

/* Returns the open operation of a process, or NULL. Valid until the next event. */
const struct operation *history_open(const struct history *h, uint32_t process);

/* Returns the index of an account, or UINT32_MAX. */
uint32_t history_account(const struct history *h, uint32_t symbol);

/* Makes room for n elements of `size` bytes in *array, whose capacity is *room. Grows by doubling.
 * ERR_NOMEM. */
int history_reserve(void *array_pointer, size_t *room, size_t n, size_t size, struct err *e);

/* Print lines of the file, with their newline (lines.c). The operation of a completion need not be
 * in the history yet. */
void history_print_head(struct buf *b, const struct history *h);
void history_print_invoke(struct buf *b, const struct history *h, const struct operation *o);
void history_print_completion(struct buf *b, const struct history *h, const struct operation *o);

#endif
