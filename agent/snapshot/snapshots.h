/* Snapshots of this node's groups: sends them to peers, and fetches them from leaders and installs
 * them.
 *
 * A leader's Raft orders a snapshot for a peer (core.h, `snapshot`). The leader offers one to the
 * peer, which then fetches it (common/proto/snapshot_wire.h):
 *
 *   leader: order -> OFFER ... ASK -> source -> TELL ... DONE -> core_snapshot_sent
 *   peer:   OFFER -> sink: ASK, TELL ... whole -> core_snapshot_received
 *             not wanted: deleted, DONE
 *             wanted: the log restarts after it; when that is durable and committed,
 *             the group's executor installs it -> DONE
 *
 * Each order ends with exactly one core_snapshot_sent: at DONE, when the link to the peer goes
 * down, or when the peer was silent for silence_ms. What the peer has fetched stays in its
 * directory, and the next order continues there. Several groups and peers are served at the same
 * time.
 *
 * Directories in the data directory: "snapshots/in-<g>" while it is fetched,
 * "snapshots/whole-<g>@<i>" once it is verified, "group-<g>@<i>" once the store uses it;
 * "snapshots/out-..." are copies made here. A crash leaves one of these, and the next start
 * continues from it (place.h).
 *
 * Threads: one of its own and the source's two, or the simulator. Any thread may call the
 * functions, except the step ones; they only enqueue, or take a lock briefly.
 */
#ifndef DROVER_AGENT_SNAPSHOT_SNAPSHOTS_H
#define DROVER_AGENT_SNAPSHOT_SNAPSHOTS_H

#include "agent/base/environment.h"
#include "agent/consensus/loop.h"
#include "agent/snapshot/source.h"
#include "agent/store/snapshot/manifest.h"

#define OFFER_AGAIN_MS 1000
#define FETCH_SILENCES 3    /* after so many silence_ms a fetch waits for the next offer */
#define FETCH_AGAIN_MS 2000 /* after a failure, such as a full disk */

struct snapshots;

/* All except ctx must outlive the snapshots. */
struct snapshots_options {
	const struct agent_conf *conf;
	const struct environment *env;
	uint32_t groups_n;
	struct wal *wal;
	struct peers *peers;
	/* Requests to the owner of the group's data: pin their state for a copy (answered by
	 * loop_pinned); install this complete snapshot (answered by snapshots_installed). Both only
	 * enqueue. */
	void (*pin)(void *ctx, uint32_t group);
	int (*install)(void *ctx, uint32_t group, const char *dir, const struct manifest *m,
		       struct err *e);
	uint64_t (*origin)(void *ctx); /* for manifests; may be NULL */
	void *ctx;
};

int snapshots_new(struct snapshots **ret_snapshots, const struct snapshots_options *o,
		  struct err *e);
/* Call it before anything runs, once the loop exists. */
void snapshots_loop(struct snapshots *s, struct loop *loop);
int snapshots_run(struct snapshots *s, struct err *e);
void snapshots_stop(struct snapshots *s);

struct snapshot_source *snapshots_source(struct snapshots *s);

/* Implements the core's port `snapshot`. */
void snapshots_order(struct snapshots *s, uint32_t group, raft_id peer, uint64_t min_index,
		     uint64_t term);
/* Called for the links to peers. */
void snapshots_frame(struct snapshots *s, uint32_t peer, uint8_t type, struct slice body);
void snapshots_down(struct snapshots *s, uint32_t peer);
/* Called by the loop with the core's answer to a received snapshot; `have`: the log already
 * contains all of it. */
void snapshots_taken(struct snapshots *s, uint32_t group, bool wanted, bool have);
/* Called by the loop: `index` is committed and durable here. */
void snapshots_commit(struct snapshots *s, uint32_t group, uint64_t index);
/* Called by the executor: the snapshot is installed. */
void snapshots_installed(struct snapshots *s, uint32_t group, uint64_t index);

/* Without threads (step.h). */
uint64_t snapshots_step(struct snapshots *s); /* returns the monotonic time in us of the next */
bool snapshots_waits(struct snapshots *s);

#endif
