/* The incarnation (common/proto/incarnation.h) that this node's data belong to.
 *
 * The cluster's incarnation is a row of group 0. The leader writes it in the entry that raises the
 * feature level to FEATURE_INCARNATION, and replaces it in the entry that completes a recovery
 * (request/admin/member.h). Each node takes it from there once it is committed, and only ever moves
 * on to a later generation.
 *
 * Data of different clusters are kept apart in three places:
 *
 *   1. at the start, by the labels on this node's disk (identity_files.h);
 *   2. by the other members: a node that a majority of the voters contradicts does not start
 *      (agent/startup/other_nodes.h), or ends (node/checkup.h). This catches a node whose labels
 * came along with its data;
 *   3. on links: peers (announcement.h) and replicas (stream/wire.h) of an unrelated
 *      incarnation are refused, so no entries or snapshots pass between them.
 *
 * A node that knows no incarnation passes the last two checks, since it may be emptied or behind.
 * But it may also be founding a new cluster, which a node left over from the old one could take
 * over. So founders announce their tokens (random numbers, see identity_files.h), the row lists
 * those that took part in its cluster, and other founders are refused. The row is identity_put,
 * followed by the tokens as varints.
 *
 * Threads: any, unless noted.
 */
#ifndef DROVER_AGENT_MEMBERS_IDENTITY_H
#define DROVER_AGENT_MEMBERS_IDENTITY_H

#include "agent/base/environment.h"
#include "common/buf.h"
#include "common/config/conf.h"
#include "common/proto/incarnation.h"

#define IDENTITY_SELECT "SELECT value FROM secrets WHERE name = 'incarnation'"
/* Maximum size of the incarnation's row in group 0. */
#define IDENTITY_BYTES_MAX (32 + 10 * (CONF_NODES_MAX + 1))

struct identity;
struct rd;
struct value;

/* Reads and checks the labels, and writes nothing; errors as identity_files_check. A node without a
 * directory of its own (conf->dir, in the simulator) has no labels. conf must outlive it. */
int identity_new(struct identity **ret_identity, const struct agent_conf *conf,
		 const struct environment *env, struct err *e);

struct incarnation identity_get(struct identity *id);
/* The token that this node announces as a founder; 0: it is none, or knows its incarnation. */
uint64_t identity_founder(struct identity *id);
/* Is this the token of a founder of another cluster? */
bool identity_is_stranger(struct identity *id, uint64_t founder);

/* Takes a row of IDENTITY_SELECT that group 0 has committed; group 0's thread. ctx: the identity.
 * Ends the process if the row is of another cluster. It is a row callback for store_select. */
int identity_row(void *ctx, const struct value *v, unsigned n);

/* Brings the labels up to date. A failure is logged, and the next call tries again. Returns true
 * if the incarnation has changed since the last call. One thread at a time. */
bool identity_save(struct identity *id);

/* The encoding in the row and in messages: varint id, origin, generation. identity_take marks the
 * reader as bad if it finds no valid incarnation. */
void identity_put(struct buf *b, const struct incarnation *i);
struct incarnation identity_take(struct rd *r);

/* The error for a node of incarnation `own` that `others` of the `voters` contradict; 0 unless they
 * are a majority. `theirs`: the id of one of them, or 0 if their cluster has none. */
int identity_outvoted(const struct agent_conf *conf, uint64_t own, uint64_t theirs, unsigned others,
		      unsigned voters, struct err *e);

#endif
