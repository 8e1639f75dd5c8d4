#include "agent/node/ports.h"

#include "agent/consensus/reconcile.h"
#include "agent/consensus/rejoin.h"
#include "agent/members/identity.h"
#include "agent/node/background.h"
#include "agent/node/live_stats.h"
#include "agent/node/metrics.h"
#include "agent/repair/repair.h"
#include "agent/request/admin/change.h"
#include "agent/request/read/pool.h"
#include "agent/request/routing.h"
#include "common/clock.h"
#include "common/log.h"

#include <stdio.h>

/* --- links to peers --- */

static void on_receive(void *ctx, struct message *take_message)
{
	struct node *n = ctx;
	const struct raft_message *m = &take_message->raft;

	if (m->kind == RAFT_APPEND && take_message->group < n->service.groups_n)
		pace_observe(n->service.pace, take_message->group, m->term, m->commit);
	loop_receive(n->service.loop, take_message);
}

static bool on_terms(void *ctx, struct buf *b)
{
	struct node *n = ctx;
	struct core_view views[CORE_GROUPS_MAX];

	if (loop_asking(n->service.loop)) {
		wire_varint(b, 0);
		return true;
	}
	if (!loop_ready(n->service.loop))
		return false;
	wire_varint(b, n->service.groups_n);
	for (uint32_t g = 0; g < n->service.groups_n; g++) {
		loop_view(n->service.loop, g, &views[g]);
		wire_varint(b, views[g].term);
	}
	member_list_put(b, n->service.members);
	rejoin_put_voters(b, views, n->service.groups_n);
	return true;
}

static void on_terms_reported(void *ctx, uint32_t peer, struct slice terms)
{
	struct node *n = ctx;

	loop_terms(n->service.loop, peer, terms);
}

static void on_down(void *ctx, uint32_t peer)
{
	struct node *n = ctx;

	loop_unreachable(n->service.loop, peer);
	snapshots_down(n->service.snapshots, peer);
}

static void on_snapshot(void *ctx, uint32_t peer, uint8_t type, struct slice body)
{
	struct node *n = ctx;

	snapshots_frame(n->service.snapshots, peer, type, body);
}

static void on_announce(void *ctx, struct buf *b)
{
	features_announce(((struct node *)ctx)->service.features, b);
}

static unsigned on_announced(void *ctx, uint32_t peer, struct slice body)
{
	return features_announced(((struct node *)ctx)->service.features, peer, body);
}

void ports_of_peers(struct node *n, struct peers_events *ret_events)
{
	*ret_events = (struct peers_events){.receive = on_receive,
					    .terms = on_terms,
					    .terms_reported = on_terms_reported,
					    .down = on_down,
					    .snapshot = on_snapshot,
					    .announce = on_announce,
					    .announced = on_announced,
					    .faults = n->service.faults,
					    .ctx = n};
	stream_source_events(n->service.stream, &ret_events->stream);
}

/* --- members --- */

static bool is_up(void *ctx, uint32_t id)
{
	struct node *n = ctx;

	return n->service.peers && peers_up(n->service.peers, id);
}

static bool is_in_use(void *ctx, uint32_t id)
{
	struct node *n = ctx;

	return n->service.loop && loop_in_use(n->service.loop, id);
}

void ports_of_trust(struct node *n, struct trust_options *ret_options)
{
	*ret_options = (struct trust_options){.conf = n->service.conf,
					      .members = n->service.members,
					      .users = n->service.users,
					      .problems = n->service.problems,
					      .recovered = &n->recovered,
					      .is_up = is_up,
					      .is_in_use = is_in_use,
					      .ctx = n};
}

/* --- consensus --- */

static void publish_role(struct node *n, uint32_t group, enum raft_role role, uint64_t term,
			 raft_id leader)
{
	char text[256], name[32];

	if (!n->rpc || !rpc_has_subscribers(n->rpc, "events"))
		return;
	int len = snprintf(text, sizeof text,
			   "{\"time_us\":%llu,\"node\":%u,\"group\":\"%s\",\"event\":\"role\","
			   "\"role\":\"%s\",\"term\":%llu,\"leader_id\":%u}",
			   (unsigned long long)clock_wall_us(), n->service.conf->id,
			   core_group_name(group, name, sizeof name), raft_role_name(role),
			   (unsigned long long)term, leader);
	rpc_publish(n->rpc, "events", slice_of(text, (size_t)len));
}

/* Replicas need not wait for this node's disk. */
static void agreed(void *ctx, uint32_t group, uint64_t index)
{
	struct node *n = ctx;

	stream_source_committed(n->service.stream, group, index);
}

static void committed(void *ctx, uint32_t group, uint64_t index)
{
	struct node *n = ctx;

	executor_commit(n->executors.of[group], index);
	snapshots_commit(n->service.snapshots, group, index);
}

/* Requests forwarded to a leader that was paused, cut off or lost must not wait for its answer once
 * there is another leader. A leader that handed over in order is still connected and answers
 * itself. */
static void leave_silent(struct node *n, raft_id silent, raft_id leader)
{
	if (silent == 0 || !atomic_load(&n->service.pass_on))
		return;
	log_info("raft", "node %u is not responding: redirecting forwarded requests to node %u",
		 silent, leader);
	hub_hang_up(n->service.hub, silent);
}

static void role_changed(void *ctx, uint32_t group, enum raft_role role, uint64_t term,
			 raft_id leader, raft_id silent)
{
	struct node *n = ctx;

	executor_role(n->executors.of[group], role == RAFT_LEADER, term);
	if (group == 1 && n->service.faults)
		faults_led_by(n->service.faults, leader);
	leave_silent(n, silent, leader);
	publish_role(n, group, role, term, leader);
}

static void proposed(void *ctx, uint32_t group, void *token, uint64_t index, uint64_t term)
{
	struct node *n = ctx;

	executor_proposed(n->executors.of[group], token, index, term);
}

static void reads(void *ctx, uint32_t group, struct core_read *list, uint64_t index)
{
	(void)ctx;
	(void)group;
	service_reads(list, index);
}

static void order(void *ctx, uint32_t group, raft_id peer, uint64_t min_index, uint64_t term)
{
	struct node *n = ctx;

	snapshots_order(n->service.snapshots, group, peer, min_index, term);
}

static void taken(void *ctx, uint32_t group, bool wanted, bool have)
{
	struct node *n = ctx;

	snapshots_taken(n->service.snapshots, group, wanted, have);
}

static void pinned(void *ctx, uint32_t group, struct store_snapshot *take_pinned, uint64_t term,
		   const struct raft_config *config, const struct err *why)
{
	struct node *n = ctx;

	snapshot_source_pinned(snapshots_source(n->service.snapshots), group, take_pinned, term,
			       config, why);
}

static uint64_t applied(void *ctx, uint32_t group)
{
	struct node *n = ctx;

	return executor_applied(n->executors.of[group]);
}

static enum copy_state copies(void *ctx, uint32_t group)
{
	return executor_copies(((struct node *)ctx)->executors.of[group]);
}

static const char *long_work(void *ctx, uint32_t group)
{
	struct service *svc = &((struct node *)ctx)->service;
	const struct service_backup *backup = atomic_load(&svc->backup);

	if (group == META_GROUP && backup && backup->copies(backup->ctx))
		return "the continuous backup is making a base copy";
	return change_is_preparing(svc, group) ? "a schema change is in progress" : NULL;
}

static void drain(void *ctx, uint32_t group, uint64_t serial, bool forced, uint32_t grace_ms)
{
	executor_drain(((struct node *)ctx)->executors.of[group], serial, forced, grace_ms);
}

static void release(void *ctx, uint32_t group)
{
	executor_release(((struct node *)ctx)->executors.of[group]);
}

static void probe(void *ctx, uint32_t group)
{
	executor_probe(((struct node *)ctx)->executors.of[group]);
}

void ports_of_loop(struct node *n, struct loop_options *ret_options)
{
	*ret_options = (struct loop_options){.conf = n->service.conf,
					     .env = &n->env,
					     .groups_n = n->service.groups_n,
					     .wal = n->service.wal,
					     .writer = n->writer,
					     .peers = n->service.peers,
					     .members = n->service.members,
					     .preferences = n->service.preferences,
					     .features = n->service.features,
					     .pace = n->service.pace,
					     .stopping = &n->stopping,
					     .recovered = &n->recovered,
					     .ports = {.ctx = n,
						       .agreed = agreed,
						       .committed = committed,
						       .role = role_changed,
						       .proposed = proposed,
						       .reads = reads,
						       .order = order,
						       .taken = taken,
						       .pinned = pinned,
						       .applied = applied,
						       .copies = copies,
						       .long_work = long_work,
						       .drain = drain,
						       .release = release,
						       .probe = probe}};
}

/* --- snapshots --- */

static void pin(void *ctx, uint32_t group)
{
	struct node *n = ctx;

	executor_pin(n->executors.of[group]);
}

static uint64_t origin(void *ctx)
{
	struct node *n = ctx;

	return identity_get(n->identity).origin;
}

static int install(void *ctx, uint32_t group, const char *dir, const struct manifest *m,
		   struct err *e)
{
	struct node *n = ctx;

	return executor_install(n->executors.of[group], dir, m, e);
}

void ports_of_snapshots(struct node *n, struct snapshots_options *ret_options)
{
	*ret_options = (struct snapshots_options){.conf = n->service.conf,
						  .env = &n->env,
						  .groups_n = n->service.groups_n,
						  .wal = n->service.wal,
						  .peers = n->service.peers,
						  .pin = pin,
						  .origin = origin,
						  .install = install,
						  .ctx = n};
}

/* --- the groups' data --- */

static void has_applied(void *ctx, uint32_t group)
{
	struct node *n = ctx;

	(void)group;
	if (n->service.replica)
		replica_applied(n->service.replica);
}

static void has_replaced(void *ctx)
{
	pool_moved(((struct node *)ctx)->service.pool);
}

static void has_damage(void *ctx)
{
	repair_wake(((struct node *)ctx)->repair);
}

static void has_digested(void *ctx, uint32_t group, uint64_t index)
{
	repair_digested(((struct node *)ctx)->repair, group, index);
}

static void has_moved(void *ctx, uint32_t group, uint64_t index)
{
	struct node *n = ctx;

	pool_moved(n->service.pool);
	snapshots_installed(n->service.snapshots, group, index);
}

void ports_of_executors(struct node *n, struct executors *ret_executors)
{
	*ret_executors = (struct executors){.conf = n->service.conf,
					    .env = &n->env,
					    .groups_n = n->service.groups_n,
					    .wal = n->service.wal,
					    .namespace_list = n->service.namespace_list,
					    .members = n->service.members,
					    .preferences = n->service.preferences,
					    .users = n->service.users,
					    .features = n->service.features,
					    .identity = n->identity,
					    .applied = has_applied,
					    .moved = has_moved,
					    .replaced = has_replaced,
					    .damaged = has_damage,
					    .digested = has_digested,
					    .ctx = n};
}

/* --- requests --- */

static void put_metrics(void *ctx, struct buf *b)
{
	struct node *n = ctx;

	metrics_put(&n->service, b);
	repair_put_metrics(n->repair, b);
}

static struct commit_times commit_times(void *ctx)
{
	struct node *n = ctx;

	return live_stats_commits(n->live_stats);
}

static void checkpoint(void *ctx)
{
	struct node *n = ctx;

	background_checkpoint(n->background);
}

void ports_of_service(struct node *n, struct service *ret_service)
{
	ret_service->env = &n->env;
	ret_service->executors = &n->executors;
	ret_service->stopping = &n->stopping;
	ret_service->recovered = &n->recovered;
	ret_service->ports = (struct service_ports){.put_metrics = put_metrics,
						    .commit_times = commit_times,
						    .checkpoint = checkpoint,
						    .ctx = n};
}
