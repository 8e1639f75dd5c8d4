#include "agent/request/report/status.h"

#include "agent/members/regain.h"
#include "agent/members/identity.h"
#include "agent/members/settings.h"
#include "agent/members/sqlite_versions.h"
#include "agent/request/base/placement.h"
#include "agent/request/base/service.h"
#include "agent/request/base/visibility.h"
#include "agent/request/offline/offline.h"
#include "agent/request/report/certificates.h"
#include "agent/request/report/comparison_result.h"
#include "agent/request/report/health.h"
#include "agent/request/report/lag.h"
#include "agent/request/report/proxies.h"
#include "agent/request/report/replication.h"
#include "agent/store/transaction/transact.h"
#include "agent/store/transaction/transaction.h"
#include "agent/wal/decided.h"
#include "common/proto/record_legacy.h"
#include "common/clock.h"
#include "common/disk_wait.h"
#include "common/file.h"
#include "common/proto/fingerprint.h"
#include "common/version.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define WAL_ENTRIES_MAX 1000
#define WAL_BYTES_MAX (4u << 20)

static uint64_t resident_bytes(void)
{
	unsigned long long size = 0, resident = 0;
	FILE *f = fopen("/proc/self/statm", "re");

	if (!f)
		return 0;
	if (fscanf(f, "%llu %llu", &size, &resident) != 2)
		resident = 0;
	fclose(f);
	return resident * (uint64_t)sysconf(_SC_PAGESIZE);
}

static json_t *id_or_null(uint32_t id)
{
	return id ? json_integer(id) : json_null();
}

/* A follower without a vote is a learner; so is a node that is in no configuration yet. */
static const char *role_name(const struct service *svc, const struct core_view *v)
{
	bool votes = false;

	if (svc->replica)
		return "replica";
	for (unsigned i = 0; i < v->members_n; i++)
		votes |= v->members[i] == svc->conf->id && v->roles[i] == RAFT_VOTER;
	if (v->role == RAFT_FOLLOWER && v->members_n > 0 && !votes)
		return "learner";
	return raft_role_name(v->role);
}

/* Where the log was compacted to, or the index of the newest copy if that is later. */
static uint64_t snapshot_index(struct service *svc, uint32_t g, const struct wal_group_state *ws)
{
	uint64_t cut = ws->first_index > 0 ? ws->first_index - 1 : 0;
	uint64_t newest = snapshot_source_newest(snapshots_source(svc->snapshots), g);

	return newest > cut ? newest : cut;
}

/* On the leader: the progress of the other members, from their acknowledgements. Only the leader
 * knows this of members that receive no messages. */
static json_t *followers_json(const struct lag_scene *s, uint32_t g, const struct core_view *v)
{
	json_t *list = json_array();
	struct lag lag;

	for (unsigned i = 0; i < v->members_n; i++) {
		if (v->members[i] == s->service->conf->id || !lag_of_member(s, g, v, i, &lag))
			continue;
		json_array_append_new(list,
				      json_pack("{s:i,s:I,s:I,s:f}", "id", (int)v->members[i],
						"match", (json_int_t)v->match[i], "lag_entries",
						(json_int_t)lag.entries, "lag_ms", lag.ms));
	}
	return list;
}

static json_t *group_json(const struct lag_scene *s, uint32_t g)
{
	struct service *svc = s->service;
	struct core_view v;
	struct wal_group_state ws;
	char name[32];

	/* Read the log first, so that it never seems to have synced more than there is. */
	wal_group(svc->wal, g, &ws);
	service_view(svc, g, &v);
	uint64_t applied = executor_applied(svc->executors->of[g]);
	struct lag lag;
	struct store_transactions open;
	store_transactions_count(executor_store(svc->executors->of[g]), &open);
	if (svc->replica) {
		struct replica_group at;
		replica_group(svc->replica, g, &at);
		applied = at.seq;
	}
	lag_own(s, g, &v, applied, &lag);
	json_t *group = json_pack(
		"{s:i,s:s,s:s,s:o,s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:f,s:i,s:i,s:i}", "group",
		(int)g, "name", core_group_name(g, name, sizeof name), "role", role_name(svc, &v),
		"leader_id", id_or_null(v.leader), "term", (json_int_t)v.term, "first_index",
		(json_int_t)ws.first_index, "last_index", (json_int_t)v.last_index, "synced",
		(json_int_t)ws.synced_index, "committed", (json_int_t)v.commit, "applied",
		(json_int_t)applied, "durable", (json_int_t)executor_flushed(svc->executors->of[g]),
		"snapshot_index", (json_int_t)snapshot_index(svc, g, &ws), "lag_entries",
		(json_int_t)lag.entries, "lag_ms", lag.ms, "open_transactions",
		(int)(open.open + open.snapshots), "transaction_snapshots", (int)open.snapshots,
		"parked_transactions", (int)open.parked);
	json_object_set_new(group, "pinned_id", placement_pin_json(svc, g));
	json_object_set_new(group, "lease", json_string(loop_lease_state(svc->loop, g)));
	json_object_set_new(group, "lease_reads", json_integer((json_int_t)svc->lease_reads[g]));
	if (v.role == RAFT_LEADER)
		json_object_set_new(group, "followers", followers_json(s, g, &v));
	return group;
}

/* For the data groups: leading one counts as leading; a node that follows all of them is synced
 * once it has applied what their leaders have committed. */
static const char *sync_state(struct service *svc)
{
	bool synced = true;

	if (svc->replica) {
		struct replica_state s;
		replica_state(svc->replica, &s);
		return sync_state_name(s.state);
	}
	if (!loop_ready(svc->loop))
		return "connecting";
	for (uint32_t g = 1; g < svc->groups_n; g++) {
		struct core_view v;
		service_view(svc, g, &v);
		if (v.role == RAFT_LEADER)
			return "leader";
		if (v.leader == 0)
			return "disconnected";
		synced &=
			executor_applied(svc->executors->of[g]) + 1000 >= pace_commit(svc->pace, g);
	}
	return synced ? "synced" : "syncing";
}

static json_t *fault_json(const struct fault_state *s)
{
	const struct fault *f = &s->fault;
	const struct fault_form *form = &fault_forms[f->kind];
	json_t *row = json_pack("{s:s,s:I,s:I,s:I,s:s}", "kind", form->name, "left_ms",
				(json_int_t)s->left_ms, "lost", (json_int_t)s->lost, "count",
				(json_int_t)s->count, "by", s->by);
	char text[200];

	if (!form->is_node) {
		json_object_set_new(row, "peer_id", json_integer(f->peer));
		json_object_set_new(row, "direction", json_string(fault_ways_name(f->ways)));
	}
	if (f->kind == FAULT_CUT)
		return row;
	fault_describe(f, text, sizeof text);
	json_object_set_new(row, "text", json_string(text));
	json_object_set_new(row, "amount", json_integer(f->amount));
	json_object_set_new(row, "active", json_boolean(s->is_met));
	return row;
}

json_t *status_faults(struct service *svc)
{
	struct fault_state *states = calloc(FAULT_RULES_MAX, sizeof *states);
	size_t count =
		svc->faults && states ? faults_list(svc->faults, states, clock_mono_ms()) : 0;
	json_t *list = json_array();

	for (size_t i = 0; i < count; i++)
		json_array_append_new(list, fault_json(&states[i]));
	free(states);
	return list;
}

/* Includes the other members, so that one node's answer describes all. */
static void add_members(struct service *svc, json_t *root)
{
	struct member_row *rows;
	size_t rows_n;
	json_t *list = json_array();
	char key[2 * LINK_KEY_BYTES + 1];

	if (member_list_all(svc->members, &rows, &rows_n) == 0) {
		for (size_t i = 0; i < rows_n; i++) {
			key_to_hex(rows[i].key, key);
			json_t *member = json_pack("{s:i,s:s,s:s,s:s,s:s,s:s}", "id",
						   (int)rows[i].id, "name", rows[i].name, "role",
						   member_role_name(rows[i].role), "peer",
						   rows[i].peer, "rpc", rows[i].rpc, "key", key);
			json_array_append_new(list, placement_add_member(svc, rows[i].id, member));
		}
		free(rows);
	}
	json_object_set_new(root, "members_index",
			    json_integer((json_int_t)member_list_index(svc->members)));
	regain_add_former_keys(trust_regain(svc->trust), list);
	json_object_set_new(root, "members", list);
}

static json_t *counters_json(struct service *svc, const struct hub_stats *hs)
{
	return json_pack("{s:I,s:I,s:I,s:I}", "writes", (json_int_t)svc->executors->writes, "reads",
			 (json_int_t)svc->reads, "sent_bytes", (json_int_t)hs->sent_bytes,
			 "received_bytes", (json_int_t)hs->received_bytes);
}

static json_t *commits_json(struct service *svc)
{
	struct commit_times c = svc->ports.commit_times(svc->ports.ctx);

	return json_pack("{s:I,s:I,s:I,s:I}", "count", (json_int_t)c.count, "p50",
			 (json_int_t)c.p50_us, "p99", (json_int_t)c.p99_us, "max",
			 (json_int_t)c.max_us);
}

static json_t *peers_json(struct service *svc)
{
	struct peer_state rows[CONF_NODES_MAX];
	uint32_t rows_n = peers_list(svc->peers, rows);
	json_t *list = json_array();

	for (uint32_t i = 0; i < rows_n; i++) {
		const struct peer_state *s = &rows[i];
		json_t *rtt = s->rtt_us ? json_integer((json_int_t)s->rtt_us) : json_null();
		json_t *heard = s->heard_ms != UINT64_MAX ? json_integer((json_int_t)s->heard_ms)
							  : json_null();
		json_array_append_new(list,
				      json_pack("{s:i,s:b,s:o,s:I,s:o,s:I,s:I}", "id", (int)s->id,
						"up", (int)s->up, "rtt_us", rtt, "queued_bytes",
						(json_int_t)s->queued_bytes, "heard_ms", heard,
						"sent_bytes", (json_int_t)s->sent_bytes,
						"received_bytes", (json_int_t)s->received_bytes));
	}
	return list;
}

static json_t *log_json(struct service *svc)
{
	struct wal_stats ws;

	wal_stats(svc->wal, &ws);
	return json_pack("{s:b,s:I,s:I,s:I,s:I,s:I}", "room", (int)wal_room(svc->wal), "bytes",
			 (json_int_t)ws.bytes, "segments", (json_int_t)ws.segments, "syncs",
			 (json_int_t)ws.syncs, "sync_us_p50", (json_int_t)ws.sync_us_p50,
			 "sync_us_p99", (json_int_t)ws.sync_us_p99);
}

/* For a service that listens on all interfaces, returns the address that clients use. */
static json_t *service_address(const struct agent_conf *conf, const char *address)
{
	const char *rpc = agent_conf_rpc(conf);

	if (!conf_address_is_on(address))
		return json_null();
	if (!conf_address_is_any(address))
		return json_string(address);
	return json_sprintf("%.*s%s", (int)(strrchr(rpc, ':') - rpc), rpc, strrchr(address, ':'));
}

struct incarnation status_incarnation(struct service *svc)
{
	const struct incarnation none = {0};

	return atomic_load(svc->recovered) ? none : identity_get(svc->executors->identity);
}

void status_answer_removed(struct service *svc, struct rpc_call *take_call)
{
	struct incarnation now = status_incarnation(svc);
	json_t *o = json_pack("{s:b,s:o}", "removed", 1, "incarnation", incarnation_json(&now));
	char *text = o ? json_dumps(o, JSON_COMPACT) : NULL;
	unsigned method = rpc_call_method(take_call);

	/* In a status, "removed" means that a recovery has ended the caller's incarnation. */
	if (text && (method == RPC_ALERTS || (method == RPC_STATUS && now.generation > 1)))
		rpc_reply(take_call, 0, slice_str(text));
	else
		rpc_reply(take_call, ERR_AUTH, slice_str("this node was removed from the cluster"));
	free(text);
	json_decref(o);
}

static json_t *disk_json(struct service *svc)
{
	uint64_t full_s = atomic_load(&svc->disk_full_s);
	struct statvfs fs = {0};

	disk_wait_statvfs(svc->conf->data, &fs);
	return json_pack("{s:I,s:I,s:o}", "total_bytes",
			 (json_int_t)fs.f_blocks * (json_int_t)fs.f_frsize, "free_bytes",
			 (json_int_t)fs.f_bavail * (json_int_t)fs.f_frsize, "full_in_s",
			 full_s ? json_integer((json_int_t)full_s) : json_null());
}

/* The same for all nodes under one running kernel, also in containers. */
static json_t *machine_json(void)
{
	char boot_id[64];

	if (file_read_text("/proc/sys/kernel/random/boot_id", boot_id, sizeof boot_id) <= 0)
		return json_null();
	return json_string(fingerprint_of(slice_str(boot_id)).hex);
}

/* Adds values that seldom change. */
static void add_rest(struct service *svc, const struct hub_stats *hs, json_t *root)
{
	json_t *links = json_pack("{s:I,s:I,s:I,s:I,s:I}", "open", (json_int_t)hs->links,
				  "refused_hello", (json_int_t)hs->refused_hello, "refused_trust",
				  (json_int_t)hs->refused_trust, "bad_frames",
				  (json_int_t)hs->bad_frames, "silent", (json_int_t)hs->silent);
	json_t *rest = json_pack("{s:s,s:s,s:i,s:s,s:{s:s,s:s,s:o,s:o},s:o,s:o}", "name",
				 svc->conf->name, "state", "up", "pid", (int)getpid(), "version",
				 DROVER_VERSION, "addresses", "peer", agent_conf_peer(svc->conf),
				 "rpc", agent_conf_rpc(svc->conf), "http",
				 service_address(svc->conf, svc->conf->http), "mysql",
				 service_address(svc->conf, svc->conf->mysql), "links", links,
				 "replicas", replication_replicas_json(svc));

	json_object_update(root, rest);
	json_decref(rest);
	json_object_set_new(root, "machine", machine_json());
	json_object_set_new(root, "listen",
			    json_pack("{s:b,s:b}", "insecure", svc->conf->insecure,
				      "anonymous_loopback", svc->conf->anonymous_loopback));
	json_object_set_new(root, "certificate", certificates_json(svc));
	json_object_set_new(root, "comparison", comparison_result_get(svc));
	json_object_set_new(root, "offline", offline_json(svc->offline));
	json_object_set_new(root, "disk", disk_json(svc));
	json_object_set_new(root, "serving", json_boolean(atomic_load(&svc->serving)));
	json_object_set_new(root, "health", health_json(svc));
	json_object_set_new(root, "features", features_json(svc->features));
	json_object_set_new(root, "sqlite", sqlite_versions_json(features_sqlite(svc->features)));
	json_object_set_new(root, "placement", placement_json(svc));
	struct incarnation incarnation = status_incarnation(svc);
	json_object_set_new(root, "incarnation", incarnation_json(&incarnation));
	const struct service_chunks *chunks = atomic_load(&svc->chunks);
	if (chunks)
		json_object_set_new(root, "files", chunks->status(chunks->ctx));
	const struct service_backup *backup = atomic_load(&svc->backup);
	if (backup)
		json_object_set_new(root, "backup", backup->status(backup->ctx));
	const struct service_alerts *alerts = atomic_load(&svc->alerts);
	if (alerts && !svc->replica)
		json_object_set_new(root, "alerts", alerts->status(alerts->ctx));
	if (svc->env->settings)
		json_object_set_new(root, "settings", settings_status(svc->env->settings));
	add_members(svc, root);
	proxies_add_status(svc, root);
}

json_t *status_object(struct service *svc, enum status_part part)
{
	struct hub_stats hs;
	struct lag_scene *scene = malloc(sizeof *scene);
	json_t *groups = json_array();

	hub_stats(svc->hub, &hs);
	if (scene)
		lag_look(svc, scene);
	for (uint32_t g = 0; g < svc->groups_n && scene; g++)
		json_array_append_new(groups, group_json(scene, g));
	free(scene);
	health_heard(svc);
	json_t *root = json_pack(
		"{s:i,s:I,s:f,s:I,s:s,s:f,s:f,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o}", "id",
		(int)svc->conf->id, "time_us", (json_int_t)clock_wall_us(), "uptime_s",
		(double)(clock_mono_ms() - svc->started_ms) / 1000.0, "rss_bytes",
		(json_int_t)resident_bytes(), "sync_state", sync_state(svc), "writes_per_s",
		(double)svc->writes_per_s, "reads_per_s", (double)svc->reads_per_s, "groups",
		groups, "log", log_json(svc), "counters", counters_json(svc, &hs), "commit_us",
		commits_json(svc), "peers", peers_json(svc), "faults", status_faults(svc),
		"replication", replication_json(svc), "problems", problems_json(svc->problems));
	if (part == STATUS_ALL)
		add_rest(svc, &hs, root);
	return root;
}

void status_json(struct service *svc, enum status_part part, struct buf *b)
{
	json_t *root = status_object(svc, part);
	char *text = root ? json_dumps(root, JSON_COMPACT | JSON_REAL_PRECISION(6)) : NULL;
	if (text)
		buf_append(b, text, strlen(text));
	free(text);
	json_decref(root);
}

void status_answer(struct service *svc, struct job *take_job)
{
	struct buf b;

	buf_init(&b, 1u << 20);
	status_json(svc, STATUS_ALL, &b);
	job_reply(take_job, buf_slice(&b));
	buf_done(&b);
}

void status_answer_namespaces(struct service *svc, struct job *take_job)
{
	struct namespace_list_row *rows;
	size_t rows_n;
	json_t *list = json_array();

	if (namespace_list_list(svc->namespace_list, &rows, &rows_n) < 0) {
		json_decref(list);
		job_fail(take_job, ERR_NOMEM, "no memory for the response");
		return;
	}
	for (size_t i = 0; i < rows_n; i++)
		json_array_append_new(list, namespace_list_json(&rows[i]));
	free(rows);
	job_reply_json(take_job, list);
}

void status_answer_groups(struct service *svc, struct job *take_job)
{
	json_t *list = json_array();
	char name[32];

	for (uint32_t g = 0; g < svc->groups_n; g++) {
		struct member_row leader;
		struct core_view v;
		service_view(svc, g, &v);
		bool known = v.leader && member_list_find(svc->members, v.leader, &leader);
		if (v.leader && !known)
			snprintf(leader.name, sizeof leader.name, "node %u", v.leader);
		json_array_append_new(list, json_pack("{s:i,s:s,s:o,s:s?,s:s?}", "group", (int)g,
						      "name", core_group_name(g, name, sizeof name),
						      "leader_id", id_or_null(v.leader),
						      "leader_name", v.leader ? leader.name : NULL,
						      "leader_rpc", known ? leader.rpc : NULL));
	}
	job_reply_json(take_job, list);
}

static int convert_for_release(struct log_entry *entry, struct buf *space, struct err *e)
{
	if (entry->kind != LOG_ENTRY_DATA)
		return 0;
	buf_clear(space);
	record_legacy_convert(entry->payload, space);
	entry->payload = buf_slice(space);
	return buf_ok(space) ? 0 : err_set(e, ERR_NOMEM, "no memory to read the log");
}

/* Sends varint first_index, committed, count; then index, term, kind, payload of each entry. Only
 * committed entries are sent. */
void status_answer_wal(struct service *svc, struct job *take_job)
{
	struct wal_entry *entries;
	struct wal_group_state ws;
	const struct visibility who = {
		.service = svc, .user = job_user(take_job), .role = job_role(take_job)};
	struct core_view v;
	struct buf b, scratch, converted;
	struct err e;
	size_t got = 0;
	int rc = 0;

	service_view(svc, take_job->group, &v);
	wal_group(svc->wal, take_job->group, &ws);
	uint64_t commit = v.commit,
		 from = take_job->wal.from < ws.first_index ? ws.first_index : take_job->wal.from;
	uint64_t want =
		take_job->wal.count < WAL_ENTRIES_MAX ? take_job->wal.count : WAL_ENTRIES_MAX;
	if (from > commit)
		want = 0;
	else if (want > commit - from + 1)
		want = commit - from + 1;
	const struct wal_span span = {
		take_job->group, from, (size_t)want,
		take_job->wal.bytes_max < WAL_BYTES_MAX ? take_job->wal.bytes_max : WAL_BYTES_MAX,
		commit};
	entries = calloc(want + 1, sizeof *entries);
	buf_init(&b, SQL_ANSWER_BYTES_MAX);
	if (!entries)
		rc = err_set(&e, ERR_NOMEM, "no memory for the response");
	else if (want > 0)
		rc = wal_read_decided(svc->wal, &span, entries, &got, &e);
	if (want > 0 && got == 0)
		commit = from - 1;
	wire_varint(&b, ws.first_index);
	wire_varint(&b, commit);
	wire_varint(&b, got);
	buf_init(&scratch, VISIBILITY_BYTES_MAX);
	buf_init(&converted, VISIBILITY_BYTES_MAX);
	for (size_t i = 0; i < got && rc == 0; i++) {
		struct log_entry seen = {.index = entries[i].index,
					 .term = entries[i].term,
					 .kind = entries[i].kind,
					 .payload = blob_slice(entries[i].data)};
		rc = visibility_entry(&who, take_job->group, &seen, &scratch, &e);
		if (!rc && !take_job->wal.optional_items)
			rc = convert_for_release(&seen, &converted, &e);
		wire_varint(&b, seen.index);
		wire_varint(&b, seen.term);
		wire_u8(&b, seen.kind);
		wire_bytes(&b, seen.payload);
	}
	wire_varint(&b, status_incarnation(svc).id);
	buf_done(&converted);
	buf_done(&scratch);
	if (got)
		wal_entries_unref(entries, got);
	free(entries);
	if (rc < 0)
		job_fail_err(take_job, &e);
	else
		job_reply(take_job, buf_slice(&b));
	buf_done(&b);
}

bool status_put_digest(struct service *svc, uint32_t group, uint64_t index, struct buf *b)
{
	struct replica_state s = {0};

	if (svc->replica && group != META_GROUP)
		replica_state(svc->replica, &s);
	return executor_digest(svc->executors->of[group], index, s.filtered, b);
}

void status_answer_digest(struct service *svc, struct job *take_job)
{
	struct buf b;
	int why = executor_digest_error(svc->executors->of[take_job->group], take_job->index);
	buf_init(&b, 8u << 20);
	if (status_put_digest(svc, take_job->group, take_job->index, &b))
		job_reply(take_job, buf_slice(&b));
	else if (executor_applied(svc->executors->of[take_job->group]) < take_job->index)
		job_fail(take_job, ERR_TIMEOUT,
			 "this node has applied up to %llu and has not reached the mark at %llu",
			 (unsigned long long)executor_applied(svc->executors->of[take_job->group]),
			 (unsigned long long)take_job->index);
	else if (why == ERR_CORRUPT)
		job_fail(take_job, why, "a database file is damaged; see this node's log");
	else /* A console retries only after ERR_BUSY, and the digest may be about to begin. */
		job_fail(take_job, job_role(take_job) == LINK_ROLE_NODE ? why : ERR_BUSY,
			 "the digest at %llu is still being computed, or was requested before this "
			 "node started",
			 (unsigned long long)take_job->index);
	buf_done(&b);
}
