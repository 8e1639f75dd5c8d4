/* The group's membership: the configurations in the log, and changes of one server.
 *
 * The configuration in force is the newest in the log, committed or not (4.1). A leader appends one
 * at a time, and only after an entry of its own term and every earlier change in its log are
 * committed. Without the first condition, two leaders of different terms could each commit a change
 * that the other's majority has never seen (Ongaro's correction of 2015).
 *
 * How many configurations must be kept so that a truncation can be rolled back: when a leader
 * appended a configuration, all earlier ones in its log were committed. A log that holds that entry
 * also holds the same entries before it (log matching). So in every log all configurations but the
 * newest are committed, whether this node knows it or not. A truncation therefore removes at most
 * the newest one, and the one before it, which is committed, comes into force again. Two are
 * enough. `past` holds some more, so that a snapshot can be made at an index before the newest
 * changes (raft_config_at). When it is full the oldest is forgotten, which can only make such a
 * snapshot impossible. An append that would truncate a superseded configuration cannot come from a
 * correct leader and is refused (raft_config_settled).
 *
 * A node that is not a voter in the configuration in force does not campaign, with one exception:
 * while the change that removed its vote may be uncommitted, it may be the only node whose log is
 * complete enough to lead (4.2.2). Pre-vote and stickiness (election.h) prevent a removed node that
 * does not know of its removal from disturbing the others.
 */
#ifndef DROVER_AGENT_RAFT_RAFT_CONFIG_H
#define DROVER_AGENT_RAFT_RAFT_CONFIG_H

#include "agent/raft/raft_state.h"

/* Whether a configuration is valid: ids are unique, roles exist, there is at least one voter. */
bool raft_config_sound(const struct raft_config *config);

/* Whether the configurations of a message or of recovery are valid: each is sound, their indexes
 * rise and lie within first..last. */
bool raft_config_all_sound(const struct raft_config *configs, size_t n, uint64_t first,
			   uint64_t last);

/* Restores the configurations that recovery found; false if they are not valid. */
bool raft_config_restore(struct raft *r, const struct raft_restore *from);

/* Puts a configuration into force whose entry, config->index, was just appended. */
void raft_config_append(struct raft *r, const struct raft_config *config, uint64_t now_ms);

/* Call after a truncation: configurations in removed entries are no longer in force. */
void raft_config_rollback(struct raft *r, uint64_t now_ms);

/* Call when the log restarts after a snapshot, with the snapshot's configuration. */
void raft_config_reset(struct raft *r, const struct raft_config *config, uint64_t now_ms);

/* Entries up to here must not be truncated, because they hold committed configurations. */
uint64_t raft_config_settled(const struct raft *r);

/* Whether this node may stand for election. */
bool raft_config_may_lead(const struct raft *r);

/* Handles RAFT_EV_CHANGE_CONFIG on a leader without a running transfer: writes the configuration
 * after the change to *ret_config, without an index, or returns why the change is refused. */
enum raft_refusal raft_config_change(const struct raft *r, const struct raft_event *ev,
				     struct raft_config *ret_config);

#endif
