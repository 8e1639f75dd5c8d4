/* The settings of a store (store.h). */
#ifndef DROVER_AGENT_STORE_BASE_OPTIONS_H
#define DROVER_AGENT_STORE_BASE_OPTIONS_H

#include "common/buf.h"
#include "common/disk.h"
#include "common/sqlite/need.h"

#include <stdatomic.h>

struct disk_budget;
struct store;

/* Node callbacks for work that runs alongside the writer (online/online.h). Any thread. */
typedef int store_take_entry(void *ctx, uint64_t index, uint64_t term, struct slice payload,
			     struct err *e);
struct store_node {
	void (*flush)(void *ctx); /* schedules a store_flush() */
	/* Calls take() for the data entries in this range of committed entries. */
	int (*read_log)(void *ctx, uint64_t from, uint64_t to, store_take_entry *take,
			void *take_ctx, struct err *e);
	void (*replaced)(void *ctx); /* readers should call reader_forget_replaced() */
	/* The state of a copy has changed (namespace/damage.h). NULL: no copy is ever stopped. */
	void (*damaged)(void *ctx);
	void *ctx;
};

/* What the leader writes into a namespace's entries (common/proto/record.h). */
struct store_format {
	bool whole_rows;
	bool optional_items; /* FEATURE_OPTIONAL_ITEMS */
	bool old_values;     /* rows/old_values.h; they need optional items */
};

struct store_options {
	const char *dir; /* must exist */
	uint32_t group;
	const struct disk *disk;  /* lists and syncs the directory; NULL: the system's disk */
	const char *vfs;	  /* sqlite3_vfs name; NULL: the default. The simulator has one. */
	const char *first_schema; /* NULL, or SQL that is run when namespace `first_schema_ns` is
				     created: the same on every node, part of the state before entry
				     1 */
	uint64_t first_schema_ns;
	const struct disk_budget *budget; /* NULL: writes are not checked against the free space */
	const char *node_name;		  /* for its errors */
	uint32_t cache_kib;	   /* page cache of a writer connection; grows only as used */
	uint32_t statements_max;   /* prepared statements kept per connection */
	uint32_t sessions_max;	   /* clients remembered per namespace */
	uint32_t statement_ms_max; /* a write statement that runs longer fails (checked by the
				      progress handler); 0: no limit */
	uint32_t busy_ms_max;	   /* a write that occupies the writer longer continues offloaded
				      (too_slow); 0: never */
	bool (*late)(void *ctx);   /* replaces the busy_ms_max test at each statement; or NULL */
	void *late_ctx;
	const atomic_bool *mixed_libraries; /* see run/portable.h; NULL: never */
	struct sqlite_gate sqlite;	    /* see schema/gate.h */
	uint32_t rows_max;		    /* rows in an answer */
	uint64_t answer_bytes_max;
	uint64_t entry_bytes_max; /* a request whose records would not fit into an entry fails, */
	uint64_t write_bytes_max; /* unless they fit into this (large_write.h) */
	uint32_t write_ms_max;	  /* a request may raise statement_ms_max up to here for a write */
	struct store_node node;	  /* all NULL: nothing is done beside the writer */
	uint32_t online_rows; /* from this size on a table is changed beside the writer; 0: never */
	uint64_t compact_bytes;	    /* least unused space to reclaim automatically; 0: never */
	bool checksums;		    /* FEATURE_CHECKSUMS: new files get them; see sqlite/reseal.h */
	struct store_format format; /* store_set_format() */
	bool id_ranges;		    /* FEATURE_ID_RANGES; see store_ranges_use() */
	bool merge_format_2;	    /* FEATURE_MERGE_FORMAT_2; see store_set_merges() */
	/* Transactions over several requests (transaction.h); 0: the default. */
	struct {
		uint32_t open_max;
		uint32_t idle_ms;   /* between two steps */
		uint32_t total_ms;  /* from the first step on */
		uint32_t rows_max;  /* locked or watched, in a namespace */
		uint64_t bytes_max; /* records kept for all transactions together */
	} transactions;
};

#endif
