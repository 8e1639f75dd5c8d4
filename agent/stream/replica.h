/* A replica's side of WAL streaming: follows one source at a time, and passes the entries to this
 * node's own log and executors.
 *
 * All entries that arrive are committed in the cluster, so the log is only ever extended. Each
 * batch must begin right after the last entry here, and that entry must have the same term on both
 * sides. If the term differs, the two logs have different histories: the replica reports
 * ERR_CORRUPT in its log and status, and accepts nothing. Entries keep their index and term, so
 * that recovery, reads, `drover wal` and digests work as on any node.
 *
 * The executor applies entries before they are durable here, so that readers need not wait for a
 * slow disk when a majority has synced the entries already. After a crash the data may therefore be
 * ahead of this log. That is harmless on a replica (a voter must never forget what it
 * acknowledged): the missing entries are sent again, and the store skips those it has. Only entries
 * that are durable here are acknowledged to the source, which may then remove them from its log.
 *
 * If a batch is missing (dropped by fault injection), the group sees a gap and subscribes again
 * from its current position. Credit is returned as entries are applied, so at most CREDIT bytes per
 * group are received and not yet applied.
 *
 * If the source's log no longer has the next entry, the group fetches a snapshot over the same
 * link. It does so only then: the size of a source's log is bounded ([wal] keep_mb), that of a
 * snapshot is not, and entries are applied faster than they are written, so entries are the faster
 * way however many there are.
 *
 * Threads: one, "replica", owns everything except the mail. replica_persisted, replica_applied and
 * the functions that read the state: any.
 */
#ifndef DROVER_AGENT_STREAM_REPLICA_H
#define DROVER_AGENT_STREAM_REPLICA_H

#include "agent/net/faults.h"
#include "agent/stream/sync.h"
#include "agent/stream/wire.h"
#include "common/config/conf.h"
#include "common/link.h"

struct replica;
struct manifest;

struct replica_options {
	const struct agent_conf *conf; /* must outlive the replica */
	struct hub *hub;
	struct faults *faults; /* may be NULL */
	struct wal *wal;
	const struct disk *disk;
	uint32_t groups_n;
	uint64_t seed;
	uint64_t chunk_bytes;  /* chunk size of a snapshot; 0: the largest allowed */
	uint64_t credit_bytes; /* per group; 0: an equal share of the total */
	/* Lists the nodes that may be followed now, most preferred first. */
	size_t (*sources)(void *ctx, struct conf_node *ret_nodes, size_t max);
	void (*kick_log)(void *ctx);
	/* Entries of the group are staged up to `index`; all of them are committed. */
	void (*commit)(void *ctx, uint32_t group, uint64_t index);
	uint64_t (*applied)(void *ctx, uint32_t group);
	/* Does this namespace pass the filter? Used for snapshots, as in sink.h. */
	int (*wants)(void *ctx, uint64_t ns, struct err *e);
	/* Installs a complete snapshot as the group's data; the log was already restarted after
	 * it. */
	void (*install)(void *ctx, uint32_t group, const char *dir, const struct manifest *m);
	struct incarnation (*incarnation)(void *ctx); /* of this node's data; may be NULL */
	/* Going on would damage the data: ends the process. */
	void (*fatal)(void *ctx, const struct err *e);
	void *ctx;
};

/* ERR_CONFIG: invalid filters. The log must be open, and nothing else may stage entries. */
int replica_new(struct replica **ret_replica, const struct replica_options *o, struct err *e);
int replica_run(struct replica *r, struct err *e);
/* Without a thread (node/step.h): call replica_begin once, then replica_step for each round; it
 * returns the monotonic time in us of the next. replica_begin reports the whole log as committed,
 * since its entries were when they arrived. */
void replica_begin(struct replica *r);
uint64_t replica_step(struct replica *r);
bool replica_waits(struct replica *r); /* mail is waiting, or something was applied */
/* Nothing is staged or reported after it returns. NULL is fine. */
void replica_stop(struct replica *r);
/* Call it after the hub has ended, when no link can call back any more. NULL is fine. */
void replica_free(struct replica *r);

void replica_persisted(struct replica *r, const struct wal_synced *rows, size_t n);
void replica_applied(struct replica *r); /* call it after entries were applied */
/* Asks the replica's thread to remove the group's log entries up to `index`, which must be in the
 * log. */
void replica_compact(struct replica *r, uint32_t group, uint64_t index);

/* While it is on, the pauses between attempts to connect are short. */
void replica_hurry(struct replica *r, bool on);

struct replica_group {
	uint64_t seq;	     /* applied */
	uint64_t last_index; /* staged */
	uint64_t synced;
	uint64_t source_seq; /* the source's last index, as last reported */
	uint64_t term;	     /* the cluster's, as reported */
	uint32_t leader;
	double lag_ms; /* age of the oldest known entry that is not applied */
	bool snapshot; /* a snapshot is being fetched: */
	uint64_t snapshot_done, snapshot_total; /* bytes */
};
void replica_group(struct replica *r, uint32_t group, struct replica_group *ret_group);

struct replica_state {
	enum sync_state state;
	uint32_t source_id; /* 0: none at the moment */
	uint32_t retries;
	bool gave_up; /* retries only slowly */
	bool filtered;
	uint64_t received_bytes; /* as sent over links */
	uint64_t raw_bytes;	 /* the same, uncompressed */
	uint64_t batches;
	double lag_p50_ms,
		lag_p99_ms;	  /* commit at the source to applied here, in the last 10 to 20 s */
	char error[ERR_TEXT_MAX]; /* the last failure; "" while there is none */
};
void replica_state(struct replica *r, struct replica_state *ret_state);
/* Number of links between this replica and a member, as last reported by its source; 1 before
 * that. */
uint32_t replica_hops(struct replica *r);

#endif
