/* Read-only connections to a group's namespaces, used in parallel with the writer.
 *
 * A reader keeps connections and prepared statements of the namespaces it has served. Their number
 * is limited; the least recently used is closed. Each request runs in one read transaction, limited
 * in time and rows, so that it does not delay checkpoints for long.
 *
 * Threads: a reader belongs to one thread at a time; many readers may work on the same store's
 * files at once.
 */
#ifndef DROVER_AGENT_STORE_RUN_READER_H
#define DROVER_AGENT_STORE_RUN_READER_H

#include "agent/store/base/options.h"
#include "agent/store/base/request.h"

struct reader_options {
	const char *vfs;
	uint32_t cache_kib;
	uint32_t statements_max;
	uint32_t connections_max; /* namespaces kept open */
	uint32_t rows_max;
	uint64_t answer_bytes_max;
	uint32_t statement_ms_max;
	uint32_t low_priority_ms; /* a longer statement lowers its thread's priority for good, so
				     the thread should end with it (thread_priority.h); 0: never */
	bool holds; /* keeps the read transaction open for the next request: reader_rest */
};

struct reader;
int reader_new(struct reader **ret_reader, const struct reader_options *o, struct err *e);
/* Creates a reader with a store's limits, for its snapshots. */
int reader_new_for(struct reader **ret_reader, const struct store_options *o, struct err *e);
void reader_free(struct reader *r);

/* Runs a request on namespace `ns` in directory `dir` (the store's). Sets r->status etc. as
 * store_execute does. If a statement is not read-only, sets *ret_writes and does nothing: the
 * request belongs to the leader's writer (with SQL_READ it fails with ERR_REFUSED instead).
 * *ret_applied is the newest entry of this namespace that this read saw; the file knows nothing of
 * other namespaces' entries. A namespace without a file reads as empty. */
int reader_execute(struct reader *r, const char *dir, uint64_t ns, struct store_request *request,
		   bool *ret_writes, uint64_t *ret_applied, struct err *e);

/* Ends the read transaction that a reader with `holds` has left open. Call it before a request that
 * must see newer entries, and before anything that may take time. */
void reader_rest(struct reader *r);

/* The same for several requests that share one read transaction, which is much cheaper when many
 * wait. If one takes long, it and those after it are not executed and get `too_slow`. ret_writes
 * has room for n. *ret_applied may be 0 if all of them have needs_no_index and read no table. */
int reader_execute_many(struct reader *r, const char *dir, uint64_t ns,
			struct store_request *const *requests, size_t n, bool *ret_writes,
			uint64_t *ret_applied, struct err *e);

/* Runs a request with the reader's limits on a connection of the caller's, in whatever transaction
 * is open there. A statement may run for ms_max; 0: the reader's limit. */
struct connection;
void reader_execute_on(struct reader *r, struct connection *c, struct store_request *request,
		       uint32_t ms_max, bool *ret_writes);

/* The options with which the reader opens a file. */
struct connection_options reader_connection_options(const struct reader *r, const char *path);

/* Runs requests on a namespace without tables. */
int reader_execute_empty(struct reader *r, struct store_request *const *requests, size_t n,
			 bool *ret_writes, struct err *e);

/* A connection whose read transaction stays open over many requests, which all see the same. */
struct reader_view;
int reader_view_open(struct reader *r, const char *dir, uint64_t ns, struct reader_view **ret_view,
		     struct err *e);
int reader_view_begin(struct reader_view *v, struct err *e); /* sees what is committed now */
/* The same, while another thread may commit. Also returns the newest entry and the pages that it
 * sees. */
struct frames;
int reader_view_locate(struct reader_view *v, uint64_t *ret_applied, struct frames *ret_frames,
		       struct err *e);
void reader_view_end(struct reader_view *v);
/* As reader_execute. A statement may run for ms_max; 0: the reader's limit. ERR_CONFLICT: the
 * snapshot no longer exists. */
int reader_view_execute(struct reader_view *v, struct store_request *request, uint32_t ms_max,
			bool *ret_writes, struct err *e);
void reader_view_free(struct reader_view *v); /* before its reader */

/* Opens a read transaction now, so that a digest started later describes this state. */
struct reader_snapshot;
int reader_snapshot_open(struct reader *r, const char *dir, uint64_t ns,
			 struct reader_snapshot **ret_snapshot, uint64_t *ret_applied,
			 struct err *e);
/* Computes the digest (digest.h) in time slices, so that the caller can do other work in between.
 * Returns 1 if there is more to do, 0 when ret_hex (33 bytes) is set. */
int reader_snapshot_digest(struct reader_snapshot *s, uint32_t slice_ms, char *ret_hex,
			   struct err *e);
/* After that, each table's own digest, sorted by name; borrowed until reader_snapshot_free. */
struct digest_table;
const struct digest_table *reader_snapshot_tables(const struct reader_snapshot *s, size_t *ret_n);
void reader_snapshot_free(struct reader_snapshot *s);

/* Closes connections to a dropped namespace. */
void reader_forget(struct reader *r, const char *dir, uint64_t ns);
/* Closes all connections into a directory that the store no longer uses. */
void reader_forget_dir(struct reader *r, const char *dir);
/* Closes the connections to files that were replaced, whose space is not free until then. */
void reader_forget_replaced(struct reader *r);

/* Changes these options for later requests. */
void reader_set_limits(struct reader *r, uint32_t statement_ms_max, uint32_t rows_max);

#endif
