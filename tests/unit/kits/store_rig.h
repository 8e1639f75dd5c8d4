/* The stores of a leader and a follower side by side, for tests. What the leader executes is kept
 * as a log and applied to the follower. Both are compared by a dump of their content and by
 * digest. */
#ifndef DROVER_TESTS_UNIT_KITS_STORE_RIG_H
#define DROVER_TESTS_UNIT_KITS_STORE_RIG_H

#include "agent/store/run/reader.h"
#include "agent/store/store.h"

#define RIG_NS 7

struct rig_entry {
	struct buf payload;
	uint64_t term;
};

struct rig {
	char root[64], leader_dir[80], follower_dir[80];
	struct store_options o;
	uint64_t ns; /* that requests use: RIG_NS at first */
	struct store *leader, *follower;
	struct rig_entry *log; /* [index - 1] */
	size_t log_n;
	uint64_t now_us;
	/* The last request. */
	struct buf message;
	struct sql_request sql;
	struct store_request request;
};

/* Opens a rig in new directories. `tune` may change the options; may be NULL. The files have
 * checksums, and a report of damage aborts the test, unless it calls layer_observe() itself. */
void rig_open(struct rig *g, void (*tune)(struct store_options *o));
void rig_close(struct rig *g); /* removes the directories */

/* Builds g->sql from one or more statements; the array ends with NULL. */
void rig_prepare(struct rig *g, const char *const *texts);
void rig_prepare_one(struct rig *g, const char *text, const struct value *params, uint32_t n);
/* Executes g->sql on the leader as a batch of its own. If it wrote something, the batch becomes a
 * log entry, is committed and applied to the follower. Returns the request's status. */
int rig_execute(struct rig *g);
/* The same with a single statement's text. */
int rig_run(struct rig *g, const char *text);
/* The same; the first must succeed, the second must fail with this code and a text that contains
 * the fragment. */
void rig_must(struct rig *g, const char *text);
void rig_refused(struct rig *g, const char *text, int code, const char *fragment);
/* Appends an entry from elsewhere to the log and applies it to both stores. */
void rig_append(struct rig *g, struct slice payload);
/* Applies the log's entries from..to (inclusive) to a store. */
void rig_replay(struct rig *g, struct store *s, uint64_t from, uint64_t to);

/* Returns the first value of the last answer's first result with rows. */
struct value rig_value(struct rig *g);
/* Returns result `at` of the last answer. */
struct sql_result rig_result(struct rig *g, unsigned at);

/* Dumps everything in a namespace's file: schema, rows with rowids, settings. The caller frees
 * it. */
char *rig_dump(const char *dir, uint64_t ns);
/* Runs integrity_check. If it finds damage, prints it and returns false. */
bool rig_sound(const char *dir, uint64_t ns);
/* Scrubs the namespace's file and WAL. Returns 0 or the error. */
int rig_scrub(struct store *s, uint64_t ns, struct err *e);
/* Fails unless the store has found no damage, and all its pages have valid checksums. */
void rig_undamaged(struct store *s);
void rig_digest(const char *dir, uint64_t ns, char *ret_hex);
/* Flushes both stores and compares them. */
void rig_same(struct rig *g);
/* Reads one integer from the flushed file with plain SQLite. */
int64_t rig_look(const char *dir, uint64_t ns, const char *sql);
/* Closes a store and opens it again in the same directory. Asserts success. */
void rig_reopen(struct rig *g, struct store **s, const char *dir);
void rig_remove(const char *dir);

#endif
