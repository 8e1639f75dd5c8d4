/* The per-namespace state of higher layers, and their hooks into a namespace's life cycle.
 *
 * Threads: the store's, unless noted. */
#ifndef DROVER_AGENT_STORE_NAMESPACE_FEATURES_H
#define DROVER_AGENT_STORE_NAMESPACE_FEATURES_H

#include "agent/store/namespace/turn.h"
#include "common/err.h"

#include <sqlite3.h>
#include <stdatomic.h>

#define MERGE_STATEMENTS_MAX 48

struct namespace;

/* Filled in by agent/store/hooks.c. */
extern const struct namespace_hooks {
	int (*opened)(struct namespace *ns, struct err *e);
	void (*stop_worker)(struct namespace *ns);
	void (*before_write)(struct namespace *ns);
	void (*before_commit)(struct namespace *ns);
	void (*wal_restarted)(struct namespace *ns, sqlite3 *db); /* on the thread of `db` */
	int (*park)(struct namespace *ns, struct err *e);	  /* transact_park() */
	void (*end_transactions)(struct namespace *ns, const char *why);
	void (*forget_numbers)(struct namespace *ns); /* numbering_forget() */
	void (*forget_ranges)(struct namespace *ns);  /* ranges_forget() */
} namespace_hooks;

/* online/online.h */
struct online {
	struct turn turn;
	pthread_mutex_t lock;	       /* guards the following */
	struct change *_Atomic change; /* the current one, or NULL */
	bool is_untidy;
	bool converts;	      /* convert.h */
	struct err converted; /* the outcome of the last conversion */
	pthread_t worker;
	bool joinable, works;
	/* Not guarded: */
	atomic_bool closing;
	struct copy *_Atomic offer;   /* compact.h */
	atomic_uint_fast64_t deleted; /* space.h: rows so far */
	atomic_bool has_gaps;
	/* The value of `deleted` when it last caused the worker to be woken. `free_pages` is the
	 * same for the number of free pages. */
	uint64_t deleted_seen;
	int64_t waste_seen; /* free pages plus deleted rows, when the size was last read */
	int64_t free_pages;
};

/* run/statistics.h */
struct statistics {
	struct table_changes *tables; /* a hash table, with an entry for each changed table */
	uint32_t slots_n, tables_n;
	uint64_t changes, changes_swept; /* rows of all tables: so far, and at the last sweep */
	/* The rowid in sqlite_schema at which the sweep (a pass that samples the tables) continues;
	 * 0: no sweep is running. */
	int64_t next;
	bool redefined; /* definitions have changed since the last sweep began */
	atomic_bool wanted;
	_Atomic uint64_t pause_until_us;
};

/* run/numbering.h */
struct numbering {
	struct numbering_row *rows;
	size_t rows_n;
};

/* transaction/generated.h */
struct generated {
	struct generated_span *spans;
	size_t n, max;
	bool on, failed;
};

/* transaction/ranges.h */
struct id_ranges {
	struct id_range *rows; /* this leader's; one for each table at most */
	size_t n;
	bool loaded, inherited;
	uint64_t inherited_stamp; /* of the entry that ended earlier leaders' ranges */
	bool due;
};

#endif
