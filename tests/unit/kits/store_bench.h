/* One store with several namespaces, for tests of snapshots. Each request becomes a log entry. */
#ifndef DROVER_TESTS_UNIT_KITS_STORE_BENCH_H
#define DROVER_TESTS_UNIT_KITS_STORE_BENCH_H

#include "tests/unit/kits/store_rig.h"

struct store_bench {
	char root[64];
	char dir[128]; /* the store's */
	struct store_options o;
	struct store *store;
	uint64_t index;
	uint64_t now_us;
	struct buf message, payload;
	struct sql_request sql;
	struct store_request request;
	/* The log, from entry 1 on. */
	struct buf *log;
};

int bench_set_up(void **state); /* *state is set to a struct store_bench */
int bench_tear_down(void **state);

/* Executes a request without proposing it. Asserts that it wrote something. */
void bench_execute(struct store_bench *b, uint64_t ns, const char *text);
/* Appends what was executed as the next entry. */
void bench_propose(struct store_bench *b);
/* Executes, proposes and commits. */
void bench_put(struct store_bench *b, uint64_t ns, const char *text);
/* Executes a request that writes nothing, and returns its status. */
int bench_try(struct store_bench *b, uint64_t ns, const char *text);
/* Inserts n rows of random bytes into a table (a INTEGER PRIMARY KEY, b). */
void bench_fill(struct store_bench *b, uint64_t ns, const char *table, uint64_t n, unsigned bytes);
void bench_flush(struct store_bench *b);
void bench_checkpoint(struct store_bench *b, uint64_t restart_bytes);
bool bench_has(struct store_bench *b, uint64_t ns); /* does the namespace have a file? */
unsigned bench_count(const char *dir);		    /* number of names in a directory */
/* Closes the store and opens it again in b->dir. */
void bench_reopen(struct store_bench *b);
/* Applies the entries that the store may lack. */
void bench_catch_up(struct store_bench *b);
/* The same as bench_reopen, with this disk (NULL: the system's). */
void bench_use_disk(struct store_bench *b, const struct disk *disk);

#endif
