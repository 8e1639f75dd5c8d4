/* The internals of load.h: one worker, its requests and their outcomes. Only load.c, worker.c and
 * load_verify.c include this. */
#ifndef DROVER_CONSOLE_TESTING_STRESS_WORKER_H
#define DROVER_CONSOLE_TESTING_STRESS_WORKER_H

#include "common/prng.h"
#include "console/testing/stress/load.h"
#include "console/testing/load/pace.h"

#include <pthread.h>
#include <stdatomic.h>

struct stress_worker {
	struct load *load;
	uint32_t id;
	struct caller *caller; /* one of these two is NULL */
	struct channel *channel;
	struct prng random;
	_Atomic uint32_t n; /* number of the last write sent */
	uint64_t position;  /* index of the next key if they are used in order */
	bool last_unknown;
	/* It has had a response since the tables were created, so its session reads see them. */
	bool settled;
	/* The request in flight: */
	bool reading;
	uint64_t started_us;
	uint64_t slot_us; /* paced: its time slot, reserved but not used yet */
	struct ledger_write write;
	uint64_t read_key;
	bool read_hot;
	uint64_t read_least;
	/* Buffers for the request, large enough for the largest batch so far. */
	uint64_t *keys;
	struct client_statement *statements;
	struct value *values;
	uint8_t *bytes;
	uint32_t room;
	/* Waiting to continue (under load->lock): */
	bool parked;
	uint64_t due_us;
	struct tally_caller tally;
};

struct load {
	struct load_options o;
	char namespace[SQL_NAMESPACE_MAX];
	char prefix[64];
	char sql_write[384], sql_hot[128], sql_read[128], sql_read_hot[128], sql_scan[192],
		sql_scan_hot[128];
	uint64_t keys_each; /* number of keys of each worker */
	struct ledger *ledger;
	struct stress_worker *workers;
	uint32_t workers_made;
	/* The current run: */
	struct load_mix mix;
	bool filling;
	struct load_pace pace;
	struct load_tally tally;
	uint64_t started_us;
	_Atomic uint64_t ends_us;   /* no request is planned from then on */
	_Atomic uint64_t asking_us; /* start of the first request since the last success; 0: none */
	bool thread_made;
	pthread_t thread;
	pthread_mutex_t lock; /* protects the fields below and parked workers */
	pthread_cond_t change;
	uint32_t active;
	uint32_t parked_n;
	uint64_t ended_us;
	struct violations violations;
};

int worker_init(struct stress_worker *w, struct load *l, uint32_t id, struct err *e);
void worker_done(struct stress_worker *w);
/* Makes room for writes of `batch` rows. */
int worker_reserve(struct stress_worker *w, uint32_t batch, struct err *e);

/* Starts the worker's next request, parks it, or ends it. May be called on any thread. */
void worker_step(struct stress_worker *w);

/* Prepares a write of `rows` keys (and of a hot one, if hot >= 0) in w->write and w->statements.
 * Returns the number of statements. */
uint32_t worker_compose(struct stress_worker *w, uint32_t rows, int64_t hot);
void worker_request(const struct stress_worker *w, uint32_t statements_n, enum sql_mode mode,
		    struct client_request *ret_request);
/* Like client_wait, over the worker's protocol. */
int worker_wait(struct stress_worker *w, const struct client_request *r, struct buf *ret_body,
		struct sql_answer *ret_answer, struct err *e);
/* Records the outcome of w->write in the ledger. */
void worker_settle_write(struct stress_worker *w, int status);

/* Generates the value of a key's n-th write, `size` bytes. */
void load_value(uint64_t key, uint32_t n, uint8_t *ret_bytes, uint32_t size);
bool load_value_holds(uint64_t key, uint32_t n, struct slice found, uint32_t size);

#endif
