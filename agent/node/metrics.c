#include "agent/node/metrics.h"

#include "agent/consensus/balancer.h"
#include "agent/members/preferences.h"
#include "agent/node/metrics_host.h"
#include "agent/request/base/service.h"
#include "agent/request/offline/offline.h"
#include "agent/request/read/pool.h"
#include "agent/request/report/comparison_result.h"
#include "agent/request/report/lag.h"
#include "agent/store/transaction/transact.h"
#include "common/metrics_text.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

/* --- a sample for each group --- */

struct group_view {
	char label[48];
	struct core_view core;
	struct wal_group_state log;
	struct store_stats store;
	struct store_transactions transactions;
	uint64_t applied, durable;
	bool has_lease;
	uint64_t lease_reads;
	struct lag lag;
};

static double is_leader(const struct group_view *g)
{
	return g->core.role == RAFT_LEADER;
}
static double has_lease(const struct group_view *g)
{
	return g->has_lease;
}
static double lease_reads(const struct group_view *g)
{
	return (double)g->lease_reads;
}
static double leader_id(const struct group_view *g)
{
	return g->core.leader;
}
static double term(const struct group_view *g)
{
	return (double)g->core.term;
}
static double last_index(const struct group_view *g)
{
	return (double)g->core.last_index;
}
static double first_index(const struct group_view *g)
{
	return (double)g->log.first_index;
}
static double synced(const struct group_view *g)
{
	return (double)g->log.synced_index;
}
static double committed(const struct group_view *g)
{
	return (double)g->core.commit;
}
static double applied(const struct group_view *g)
{
	return (double)g->applied;
}
static double durable(const struct group_view *g)
{
	return (double)g->durable;
}
static double lag_entries(const struct group_view *g)
{
	/* A node that hears nobody cannot know its lag. */
	return g->lag.silent_ms && g->lag.entries == 0 ? NAN : (double)g->lag.entries;
}
static double lag_s(const struct group_view *g)
{
	return g->lag.ms / 1e3;
}
static double members(const struct group_view *g)
{
	return g->core.members_n;
}
static double store_requests(const struct group_view *g)
{
	return (double)g->store.requests;
}
static double store_failed(const struct group_view *g)
{
	return (double)g->store.failed;
}
static double store_duplicates(const struct group_view *g)
{
	return (double)g->store.duplicates;
}
static double rows_captured(const struct group_view *g)
{
	return (double)g->store.rows_captured;
}
static double open_transactions(const struct group_view *g)
{
	return g->transactions.open + g->transactions.snapshots;
}
static double rows_resumed(const struct group_view *g)
{
	return (double)g->store.rows_resumed;
}
static double rows_applied(const struct group_view *g)
{
	return (double)g->store.rows_applied;
}
static double flushes(const struct group_view *g)
{
	return (double)g->store.flushes;
}
static double rewinds(const struct group_view *g)
{
	return (double)g->store.rewinds;
}
static double data_bytes(const struct group_view *g)
{
	return (double)g->store.data_bytes;
}
static double sqlite_wal_bytes(const struct group_view *g)
{
	return (double)g->store.sqlite_wal_bytes;
}

static const struct {
	const char *name, *type, *help;
	double (*value)(const struct group_view *g);
} group_metrics[] = {
	{"drover_raft_is_leader", "gauge", "1 if this node leads the group.", is_leader},
	{"drover_raft_leader_id", "gauge", "Id of the leader known to this node; 0 if none.",
	 leader_id},
	{"drover_raft_has_lease", "gauge", "1 if this node holds the group's leader lease.",
	 has_lease},
	{"drover_raft_lease_reads_total", "counter", "Linearizable reads confirmed by the lease.",
	 lease_reads},
	{"drover_raft_term", "gauge", "The group's term.", term},
	{"drover_raft_members", "gauge", "Members in the group's configuration.", members},
	{"drover_raft_first_index", "gauge", "Index of the first entry in the log.", first_index},
	{"drover_raft_last_index", "gauge", "Index of the last entry in this node's log.",
	 last_index},
	{"drover_raft_synced_index", "gauge", "Index of the last entry synced to disk.", synced},
	{"drover_raft_committed_index", "gauge", "Index of the last entry known to be committed.",
	 committed},
	{"drover_raft_applied_index", "gauge", "Index of the last entry applied on this node.",
	 applied},
	{"drover_raft_lag_entries", "gauge",
	 "Entries committed by the leader but not applied on this node; NaN if unknown.",
	 lag_entries},
	{"drover_raft_lag_seconds", "gauge",
	 "Replication lag: the age of the oldest committed entry not applied here, or the time "
	 "since the last contact with a leader.",
	 lag_s},
	{"drover_store_durable_index", "gauge",
	 "Index of the last entry durable in the SQLite files.", durable},
	{"drover_store_requests_total", "counter", "Requests executed as leader.", store_requests},
	{"drover_store_failed_requests_total", "counter",
	 "Requests executed as leader that failed.", store_failed},
	{"drover_store_duplicate_requests_total", "counter",
	 "Duplicate requests that were not executed again.", store_duplicates},
	{"drover_store_rows_captured_total", "counter", "Rows changed as leader.", rows_captured},
	{"drover_store_rows_applied_total", "counter", "Rows changed as follower.", rows_applied},
	{"drover_store_rows_resumed_total", "counter",
	 "Rows of large open transactions reapplied after other writes.", rows_resumed},
	{"drover_open_transactions", "gauge",
	 "Open transactions and transaction snapshots on this node.", open_transactions},
	{"drover_store_flushes_total", "counter", "SQLite commits.", flushes},
	{"drover_store_rewinds_total", "counter", "Batches rolled back on loss of leadership.",
	 rewinds},
	{"drover_store_data_bytes", "gauge", "Size of the databases.", data_bytes},
	{"drover_store_sqlite_wal_bytes", "gauge", "Size of the SQLite WAL files.",
	 sqlite_wal_bytes},
};

/* The lag of followers as their leader knows it, also of those that cannot be queried. */
static void put_followers(const struct lag_scene *s, const struct group_view *all, struct buf *b)
{
	static const char *const names[] = {"drover_raft_follower_lag_entries",
					    "drover_raft_follower_lag_seconds"};
	char label[80];

	for (int i = 0; i < 2; i++) {
		metrics_family(b, names[i], "gauge",
			       i ? "Replication lag of a member, as seen by the leader."
				 : "Entries that a member has not acknowledged to the leader.");
		for (uint32_t g = 0; g < s->service->groups_n; g++) {
			const struct core_view *v = &all[g].core;
			struct lag lag;
			for (unsigned k = 0; v->role == RAFT_LEADER && k < v->members_n; k++) {
				if (v->members[k] == s->service->conf->id ||
				    !lag_of_member(s, g, v, k, &lag))
					continue;
				snprintf(label, sizeof label, "%s,peer=\"%u\"", all[g].label,
					 v->members[k]);
				metrics_sample(b, names[i], label,
					       i ? lag.ms / 1e3 : (double)lag.entries);
			}
		}
	}
}

static void put_groups(struct service *svc, struct buf *b)
{
	struct group_view *all = calloc(svc->groups_n, sizeof *all);
	struct lag_scene *scene = malloc(sizeof *scene);
	char name[32];

	if (!all || !scene) {
		free(all);
		free(scene);
		return;
	}
	lag_look(svc, scene);
	for (uint32_t g = 0; g < svc->groups_n; g++) {
		struct group_view *v = &all[g];
		snprintf(v->label, sizeof v->label, "group=\"%s\"",
			 core_group_name(g, name, sizeof name));
		wal_group(svc->wal, g, &v->log);
		service_view(svc, g, &v->core);
		v->has_lease = loop_lease_index(svc->loop, g) != 0;
		v->lease_reads = svc->lease_reads[g];
		store_stats(executor_store(svc->executors->of[g]), &v->store);
		store_transactions_count(executor_store(svc->executors->of[g]), &v->transactions);
		v->applied = executor_applied(svc->executors->of[g]);
		v->durable = executor_flushed(svc->executors->of[g]);
		if (svc->replica) {
			struct replica_group at;
			replica_group(svc->replica, g, &at);
			v->applied = at.seq;
		}
		lag_own(scene, g, &v->core, v->applied, &v->lag);
	}
	for (size_t i = 0; i < sizeof group_metrics / sizeof group_metrics[0]; i++) {
		metrics_family(b, group_metrics[i].name, group_metrics[i].type,
			       group_metrics[i].help);
		for (uint32_t g = 0; g < svc->groups_n; g++)
			metrics_sample(b, group_metrics[i].name, all[g].label,
				       group_metrics[i].value(&all[g]));
	}
	put_followers(scene, all, b);
	free(scene);
	free(all);
}

static void put_placement(struct service *svc, struct buf *b)
{
	struct preference own = preferences_of(svc->preferences, svc->conf->id);
	struct balancer_report r;
	char label[MEMBER_ZONE_MAX + 16];

	balancer_report(svc->loop, &r);
	snprintf(label, sizeof label, "zone=\"%s\"", own.zone);
	metrics_family(b, "drover_leader_priority", "gauge",
		       "This node's priority, with its zone.");
	metrics_sample(b, "drover_leader_priority", label, own.priority);
	metrics_one(b, "drover_leader_moves_total", "counter",
		    "Groups that the balancer has moved away from this node.", (double)r.moves);
	metrics_one(b, "drover_leader_move_pending", "gauge",
		    "1 if this node leads a group that should be on another running node.",
		    r.to != 0);
}

/* Includes kinds without problems, so that alerts can be tested and graphs begin at 0. */
static void put_problems(struct service *svc, struct buf *b)
{
	struct problem *list = calloc(PROBLEMS_MAX, sizeof *list);
	size_t count = list ? problems_list(svc->problems, list) : 0;
	char label[80];

	metrics_family(b, "drover_problems", "gauge",
		       "Current problems of this node; /health and drover status give advice.");
	for (int kind = 0; kind < PROBLEM_KINDS; kind++) {
		unsigned of_kind = 0;
		for (size_t i = 0; i < count; i++)
			of_kind += (int)list[i].kind == kind;
		snprintf(label, sizeof label, "kind=\"%s\",grade=\"%s\"",
			 problem_kind_name((enum problem_kind)kind),
			 problem_grade_name(problem_grade((enum problem_kind)kind)));
		metrics_sample(b, "drover_problems", label, of_kind);
	}
	free(list);
}

/* --- the rest --- */

static void put_log(struct service *svc, struct buf *b)
{
	struct wal_stats ws;

	wal_stats(svc->wal, &ws);
	metrics_one(b, "drover_log_size_bytes", "gauge", "Size of the log files.",
		    (double)ws.bytes);
	metrics_one(b, "drover_log_segments", "gauge", "Number of log files.", (double)ws.segments);
	metrics_one(b, "drover_log_written_bytes_total", "counter", "Bytes written to the log.",
		    (double)ws.written_bytes);
	metrics_one(b, "drover_log_syncs_total", "counter", "Syncs of the log to disk.",
		    (double)ws.syncs);
	metrics_one(b, "drover_log_sync_p50_seconds", "gauge",
		    "Median duration of recent log syncs.", (double)ws.sync_us_p50 / 1e6);
	metrics_one(b, "drover_log_sync_p99_seconds", "gauge",
		    "99th percentile duration of recent log syncs.", (double)ws.sync_us_p99 / 1e6);
}

static void put_requests(struct service *svc, struct buf *b)
{
	struct commit_times c = svc->ports.commit_times(svc->ports.ctx);

	metrics_one(b, "drover_writes_total", "counter", "Write requests executed as leader.",
		    (double)svc->executors->writes);
	metrics_one(b, "drover_reads_total", "counter", "Read requests served.",
		    (double)svc->reads);
	metrics_one(b, "drover_slow_statements_total", "counter",
		    "Statements that took longer than [limits] slow_ms.", (double)svc->slow);
	metrics_one(b, "drover_commit_p50_seconds", "gauge",
		    "Median commit latency in the last interval.", (double)c.p50_us / 1e6);
	metrics_one(b, "drover_commit_p99_seconds", "gauge",
		    "99th percentile commit latency in the last interval.", (double)c.p99_us / 1e6);
	metrics_one(b, "drover_forwarded_requests_total", "counter",
		    "HTTP and MySQL requests forwarded to another node.", (double)svc->passed_on);
	metrics_one(b, "drover_forwarded_requests_under_way", "gauge",
		    "Forwarded requests awaiting a response.", (double)svc->passing_on);
	metrics_one(b, "drover_result_streams", "gauge", "Large results that are being streamed.",
		    (double)pool_streaming(svc->pool));
}

static void put_links(struct service *svc, struct buf *b)
{
	struct peer_state rows[CONF_NODES_MAX];
	uint32_t rows_n = peers_list(svc->peers, rows);
	struct hub_stats hs;
	char label[32];

	hub_stats(svc->hub, &hs);
	metrics_one(b, "drover_links", "gauge", "Open peer and client links.", (double)hs.links);
	metrics_one(b, "drover_links_accepted_total", "counter", "Links accepted.",
		    (double)hs.accepted);
	metrics_family(b, "drover_links_refused_total", "counter", "Links rejected.");
	metrics_sample(b, "drover_links_refused_total", "why=\"hello\"", (double)hs.refused_hello);
	metrics_sample(b, "drover_links_refused_total", "why=\"trust\"", (double)hs.refused_trust);
	metrics_one(b, "drover_links_sent_bytes_total", "counter", "Bytes sent on all links.",
		    (double)hs.sent_bytes);
	metrics_one(b, "drover_links_received_bytes_total", "counter",
		    "Bytes received on all links.", (double)hs.received_bytes);
	metrics_family(b, "drover_peer_up", "gauge", "1 if the peer is reachable.");
	for (uint32_t i = 0; i < rows_n; i++) {
		snprintf(label, sizeof label, "peer=\"%u\"", rows[i].id);
		metrics_sample(b, "drover_peer_up", label, rows[i].up);
	}
	metrics_family(b, "drover_peer_round_trip_seconds", "gauge",
		       "Round-trip time of the last ping to the peer.");
	for (uint32_t i = 0; i < rows_n; i++) {
		snprintf(label, sizeof label, "peer=\"%u\"", rows[i].id);
		if (rows[i].rtt_us)
			metrics_sample(b, "drover_peer_round_trip_seconds", label,
				       (double)rows[i].rtt_us / 1e6);
	}
}

/* The replicas that follow this node, and on a replica its own state. */
static void put_streams(struct service *svc, struct buf *b)
{
	struct stream_replica *list = calloc(CONF_NODES_MAX, sizeof *list);
	size_t count = list ? stream_source_list(svc->stream, list, CONF_NODES_MAX) : 0;
	char label[32];

	metrics_one(b, "drover_stream_replicas", "gauge", "Replicas that follow this node.",
		    (double)count);
	metrics_family(b, "drover_stream_sent_bytes_total", "counter",
		       "Bytes streamed to each replica.");
	for (size_t i = 0; i < count; i++) {
		snprintf(label, sizeof label, "replica=\"%u\"", list[i].id);
		metrics_sample(b, "drover_stream_sent_bytes_total", label,
			       (double)list[i].sent_bytes);
	}
	metrics_family(b, "drover_stream_lag_entries", "gauge",
		       "Committed entries that a replica has not acknowledged.");
	for (size_t i = 0; i < count; i++) {
		uint64_t lag = 0;
		for (uint32_t g = 0; g < list[i].groups_n; g++) {
			const struct stream_replica_group *at = &list[i].groups[g];
			if (at->subscribed && at->committed > at->acked)
				lag += at->committed - at->acked;
		}
		snprintf(label, sizeof label, "replica=\"%u\"", list[i].id);
		metrics_sample(b, "drover_stream_lag_entries", label, (double)lag);
	}
	free(list);
	if (svc->replica) {
		struct replica_state s;
		replica_state(svc->replica, &s);
		metrics_one(b, "drover_replica_source_id", "gauge",
			    "Id of this replica's source node.", s.source_id);
		metrics_one(b, "drover_replica_received_bytes_total", "counter",
			    "Bytes received from this replica's source.", (double)s.received_bytes);
		metrics_one(b, "drover_replica_lag_p99_seconds", "gauge",
			    "99th percentile delay of entries from the source.",
			    s.lag_p99_ms / 1e3);
	}
}

void metrics_put(struct service *svc, struct buf *b)
{
	put_groups(svc, b);
	put_placement(svc, b);
	put_problems(svc, b);
	put_log(svc, b);
	comparison_result_metrics(svc, b);
	put_requests(svc, b);
	put_links(svc, b);
	put_streams(svc, b);
	offline_put_metrics(svc->offline, b);
	for (unsigned i = 0; i < atomic_load(&svc->metrics_n); i++)
		svc->metrics[i].put(svc->metrics[i].ctx, b);
	metrics_host_put(svc, b);
}
