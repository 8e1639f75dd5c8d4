/* The configurations of a group (its members and their roles), as the core stores and sends them.
 *
 * A log entry of kind CONFIG holds one configuration (drover-formats(7), "Entries"). A group's
 * meta record in the log (wal_job.meta) holds all configurations that its Raft remembers: the one
 * at the log's start and all later ones, newest last, committed or not. So a restart need not
 * search the log for CONFIG entries:
 *
 *   - the record is staged with every job that changes what Raft remembers (an appended entry, a
 *     truncation that removes one, a log restarted after a snapshot), and with the first job of a
 *     log that has none. Within the job it stands between the truncation and the entries (wal.h);
 *   - a crash may leave only the first part of a job. The record then names configurations whose
 *     entries are missing. They lie beyond the log's end, so the start ignores them, and the record
 *     is staged again with the next job, before other entries can take their indexes;
 *   - compaction does not touch the record: the configuration at the log's start is the newest one
 *     at or before it.
 *
 * The record also holds raft_update.promise_ms, and is staged whenever that changes.
 *
 * A record that cannot be read, or has no configuration at or before the log's start, is
 * ERR_CORRUPT. A log without a record is new, or older than such records: its configuration is that
 * of agent.ini.
 *
 * Threads: config_*: any. core_*: the core's caller.
 */
#ifndef DROVER_AGENT_CONSENSUS_CORE_CONFIG_H
#define DROVER_AGENT_CONSENSUS_CORE_CONFIG_H

#include "agent/consensus/core.h"
#include "common/proto/wire.h"

/* Maximum size of one configuration: a count, then id and role of each member. */
#define CONFIG_BYTES_MAX (1 + RAFT_PEERS_MAX * (10 + 1))
#define CONFIGS_BYTES_MAX (12 + RAFT_CONFIGS_MAX * (10 + CONFIG_BYTES_MAX))

/* Payload of a CONFIG entry: varint n, then n times {varint id, u8 role}. It does not contain the
 * index, which is the entry's. */
void config_put(struct buf *b, const struct raft_config *config);
/* Reads such a payload from a larger record; false and rd->bad if malformed. Raft itself checks
 * whether the configuration is valid (raft_config_sound). ret_config->index is 0. */
bool config_get(struct rd *rd, struct raft_config *ret_config);
/* Reads a complete payload: nothing may follow. */
bool config_decode(struct slice payload, struct raft_config *ret_config);

/* Configurations sorted by index. */
struct config_list {
	unsigned n;
	struct raft_config configs[RAFT_CONFIGS_MAX];
	uint32_t promise_ms; /* in a meta record */
};

/* The meta record: u8 form (1), varint n, then n times {varint index, payload}. Form 2 ends
 * with varint promise_ms, and is written only if that is not 0. */
void configs_put(struct buf *b, const struct config_list *list);
bool configs_get(struct slice record, struct config_list *ret_list);
/* All configurations that this Raft remembers. */
void configs_of(const struct raft *r, struct config_list *ret_list);

/* What Raft is given at a restart. */
struct config_start {
	struct raft_config base;  /* raft_restore.config */
	struct config_list after; /* raft_restore.configs */
	uint32_t promise_ms;	  /* raft_restore.promise_ms */
	bool stale;		  /* the record names entries that the log lacks: stage it again */
};
/* `record` is the meta record of a log that holds snapshot_index + 1 .. last_index; `founding` is
 * used if there is none (record.p NULL). ERR_CORRUPT with the reason, without the group's name. */
int config_start(struct config_start *ret_start, struct slice record,
		 const struct raft_config *founding, uint64_t snapshot_index, uint64_t last_index,
		 struct err *e);

/* A log was restarted after a snapshot with the configuration `of`, and holds base + 1 ..
 * last_index. Was its record staged then or later? After a crash it may be an older one, which
 * names entries that no longer exist. */
bool config_record_follows(struct slice record, const struct raft_config *of, uint64_t base,
			   uint64_t last_index);

/* Asks the group's Raft for one change (leader only). If it refuses, *ret_refused says why (raft.h)
 * and no entry was added. close_entries: only for RAFT_PROMOTE. */
int core_change(struct core *c, struct core_now t, uint32_t group, enum raft_change change,
		raft_id peer, uint64_t close_entries, enum raft_refusal *ret_refused,
		struct err *e);

/* Extracts the configurations from an append's entries. false: one is malformed, or there are more
 * than `max`. */
bool core_configs_of(const struct raft_message *m, const struct wal_entry *entries,
		     struct raft_config *ret_configs, uint32_t max, uint32_t *ret_n);

#endif
