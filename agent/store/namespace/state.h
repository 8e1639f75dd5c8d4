/* The store's internal state, shared by its source files. Private to agent/store. */
#ifndef DROVER_AGENT_STORE_NAMESPACE_STATE_H
#define DROVER_AGENT_STORE_NAMESPACE_STATE_H

#include "agent/store/base/request.h"
#include "agent/store/namespace/group_meta.h"
#include "agent/store/namespace/journal.h"
#include "agent/store/namespace/namespace.h"
#include "agent/store/namespace/state_query.h"

#include <pthread.h>
#include <stdatomic.h>

#define STORE_PATH_MAX 4096
#define OPEN_MAX 1024 /* connections kept open; more only if none can be closed */

#define DEFINED_SLOTS 256 /* indexed by namespace id; a collision only costs readers some work */

struct speculative {
	struct namespace *ns;
	uint64_t index;
	bool defines; /* it changes definitions */
};

struct store {
	struct store_options o;
	const struct disk *disk;
	char *dir, *vfs, *first_schema;
	struct store_node node; /* as in `o`, for other threads */
	atomic_uint_fast64_t compact_bytes;
	/* At opening, state_files.c found files that were to replace a namespace's file. */
	bool found_copies;
	bool offload; /* not the group's store, but one that executes a single write (offload.h) */
	/* Not 0: not the group's store, but the branch (merge/branch.h) of the replica with this
	 * node id. */
	uint32_t offline_node;
	bool merges;		      /* store_set_merges() */
	bool uses_ranges, ranges_due; /* transaction/ranges.h */
	struct group_meta meta;
	uint64_t hlc_us, wall_us; /* `wall_us` was read at the start of the current batch */
	uint64_t uses;
	struct namespace *unproposed; /* has a batch without an index */
	struct large_write *large;    /* the parts of that batch, if it needs several entries */
	struct namespace *unfinished; /* store_is_unfinished() */
	struct speculative *speculative;
	size_t speculative_n;
	/* transact.c: open transactions, and ended ones whose client has not been told. */
	struct transaction *transactions;
	unsigned transactions_n;
	uint64_t transactions_ended;
	uint64_t transactions_bytes;
	struct reader *reader; /* of transactions' snapshots */
	struct frozen_list *frozen;
	atomic_uint transactions_open, transactions_parked;
	atomic_uint_fast64_t clients_added; /* store_clients_added() */
	/* Shared with other threads, under `lock`. */
	pthread_mutex_t lock;
	pthread_cond_t gate;
	struct namespace **namespaces; /* by id */
	size_t namespaces_n;
	uint64_t applied, durable;
	struct store_stats stats;
	struct journal journal;
	/* Changed under `lock` (damage.h): */
	atomic_int damaged_n;
	atomic_uint_fast64_t findings; /* so far */
	/* Any thread: store_defined(), by the namespace's id. */
	atomic_uint_fast64_t defined[DEFINED_SLOTS];
	atomic_bool per_user[DEFINED_SLOTS]; /* store_may_have_per_user() */
	/* Held during a checkpoint round, and while the store moves to another directory. */
	pthread_mutex_t checkpointing;
	/* Held while the state of the copies is written to group.db; taken after
	 * `checkpointing`. */
	pthread_mutex_t saving;
	/* Guards the open snapshots and what they hold; taken before `lock`. */
	pthread_mutex_t pinning;
	struct store_snapshot *snapshots;
};

void state_init_locks(struct store *s);
void state_done_locks(struct store *s);
/* Initialises a store whose only namespace is *ns, with the file that `vfs` presents, and opens
 * that for writes. Also after an error, call namespace_done() and state_done_locks(). */
int state_open_private(struct store *s, struct namespace *ns, uint64_t id, const char *vfs,
		       struct err *e);
/* Where this id is in `namespaces`, or would be. The caller holds the lock. */
size_t state_place_of(const struct store *s, uint64_t id);
/* The namespace of this id; NULL if it is unknown or dropped. Takes the lock. */
struct namespace *state_find(struct store *s, uint64_t id);
/* The same, but adds the namespace if it is unknown. */
int state_obtain(struct store *s, uint64_t id, struct namespace **ret_ns, struct err *e);
/* Opens the namespace; closes the least recently used ones above the limit. A damaged file that
 * cannot be opened is stopped (damage.h). */
int state_open(struct store *s, struct namespace *ns, struct err *e);
/* Records that entry `index`, which is committed, has changed definitions. */
void state_defined(struct store *s, const struct namespace *ns, uint64_t index);
/* Records that entry `index` has left unflushed changes. */
void state_dirty(struct store *s, struct namespace *ns, uint64_t index);
/* Any thread. Returns an index up to which the namespace's file has all entries. */
uint64_t state_flushed(struct namespace *ns);
/* The same. Until state_release_log(), the log is kept after that index, or after `index` if that
 * is lower. */
uint64_t state_keep_log(struct namespace *ns, uint64_t index);
void state_release_log(struct namespace *ns);
/* Suffixes of the files that are to replace a namespace's file. */
#define FILES_COPY_SUFFIX ".copy"
#define FILES_REPAIR_SUFFIX ".repair"
/* state_files.c: closes the namespace and replaces its file with `copy`. The old one is moved to
 * keep_dir, unless that is NULL. The caller holds `checkpointing`. If it fails after *ret_begun was
 * set, the store must not be used any more; store_open() finishes it. */
int files_replace(struct namespace *ns, const char *copy, const char *keep_dir, bool *ret_begun,
		  struct err *e);
/* state_files.c: finds the namespaces by their files, and removes the remains of dropped ones. */
int state_scan(struct store *s, struct err *e);
/* state_files.c: deletes a namespace's file and those that SQLite keeps beside it, if they exist.
 */
void files_delete(struct store *s, uint64_t id);

#endif
