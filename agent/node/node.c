#include "agent/node/node.h"

#include "agent/base/fatal.h"
#include "agent/node/log_repair.h"
#include "agent/consensus/recover.h"
#include "agent/members/identity.h"
#include "agent/members/preferences.h"
#include "agent/node/background.h"
#include "agent/node/disk_faults.h"
#include "agent/node/disk_monitor.h"
#include "agent/node/disk_watch.h"
#include "agent/node/live_stats.h"
#include "agent/node/ports.h"
#include "agent/node/registration.h"
#include "agent/node/revoke.h"
#include "agent/node/seed.h"
#include "agent/node/streams.h"
#include "agent/repair/repair.h"
#include "agent/request/admin/key_logins.h"
#include "agent/request/base/service.h"
#include "agent/request/base/sessions.h"
#include "agent/request/base/statement_stats.h"
#include "agent/request/base/status_history.h"
#include "agent/request/calls.h"
#include "agent/request/offline/offline.h"
#include "agent/request/per_user/directory.h"
#include "agent/request/read/pool.h"
#include "agent/store/sqlite/layer.h"
#include "agent/store/sqlite/spill.h"
#include "agent/store/transaction/transact.h"
#include "agent/stream/own_filters.h"
#include "agent/request/report/proxies.h"
#include "common/allowance.h"
#include "common/clock.h"
#include "common/log.h"

#include <errno.h>
#include <glob.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define HAND_OVER_MS 1000 /* then the others detect the missing leader themselves */

static void on_synced(void *ctx, const struct wal_synced *rows, size_t n)
{
	struct node *node = ctx;

	if (node->service.replica)
		replica_persisted(node->service.replica, rows, n);
	else
		loop_persisted(node->service.loop, rows, n);
}

static void on_log_failed(void *ctx, const struct err *e)
{
	(void)ctx;
	agent_fatal("log", e);
}

static void log_tap(void *ctx, const char *line, const char *record_line)
{
	struct node *n = ctx;

	log_tail_add(n->service.log_tail, line);
	if (record_line)
		rpc_publish(n->rpc, "log_records", slice_str(record_line));
	if (rpc_has_subscribers(n->rpc, "log"))
		rpc_publish(n->rpc, "log", slice_str(line));
}

/* "127.0.0.1:7001", "[::1]:7001", "localhost:7001" */
static bool is_loopback(const char *address)
{
	return strncmp(address, "127.", 4) == 0 || strncmp(address, "[::1]:", 6) == 0 ||
	       strncmp(address, "localhost:", 10) == 0;
}

static int check_conf(const struct agent_conf *conf, struct err *e)
{
	if (conf_tls_on(&conf->tls))
		return 0;

	const char *open = !is_loopback(conf->peer)  ? conf->peer
			   : !is_loopback(conf->rpc) ? conf->rpc
						     : NULL;

	if (open && !conf->insecure)
		return err_set(e, ERR_REFUSED,
			       "%s: %s is not a loopback address and links are not encrypted: the "
			       "certificate %s is missing; run drover cert issue, or set insecure "
			       "= yes under [listen] on a trusted network",
			       conf->path, open, conf->tls.cert);
	return 0;
}

static uint64_t random_u64(void *ctx)
{
	uint64_t v;

	(void)ctx;
	randombytes_buf(&v, sizeof v);
	return v;
}

static int make_directory(const char *path, struct err *e)
{
	if (mkdir(path, 0700) < 0 && errno != EEXIST)
		return err_sys(e, ERR_IO, errno, "cannot create directory %s", path);
	return 0;
}

/* The directories of the log and the snapshots; for those of the groups see snapshot/place.h. */
static int make_directories(const struct agent_conf *conf, struct err *e)
{
	char path[CONF_PATH_MAX + 32];

	snprintf(path, sizeof path, "%s/log", conf->data);
	int rc = make_directory(path, e);
	if (rc == 0) {
		snprintf(path, sizeof path, "%s/snapshots", conf->data);
		rc = make_directory(path, e);
	}
	return rc;
}

static int open_log(struct node *n, struct err *e)
{
	char dir[CONF_PATH_MAX + 32];

	snprintf(dir, sizeof dir, "%s/log", n->service.conf->data);
	struct wal_options o = {
		.dir = dir,
		.disk = n->env.disk,
		.random = n->env.random,
		.random_ctx = n->env.random_ctx,
		.segment_bytes = n->service.conf->segment_bytes,
		.tail_bytes = n->service.conf->tail_bytes,
	};
	uint64_t begun = clock_mono_ms();
	int rc = wal_open(&n->service.wal, &o, e);
	if (rc == 0) {
		struct wal_stats s;
		wal_stats(n->service.wal, &s);
		log_info("log", "opened %s: %llu segments, %llu entries, %llu ms%s", dir,
			 (unsigned long long)s.segments, (unsigned long long)s.entries,
			 (unsigned long long)(clock_mono_ms() - begun),
			 s.torn_bytes ? ", truncated a torn write" : "");
	}
	return rc;
}

static int wrong_data_groups(const struct agent_conf *conf, uint32_t found, struct err *e)
{
	return err_set(e, ERR_CONFIG,
		       "%s: shards = %u, but the data was created with %u and this cannot be "
		       "changed. Nothing was changed; use the same value as the other nodes",
		       conf->path, conf->shards, found);
}

/* As check_data_groups, without the log: a group that has a namespace's file has had entries. */
static int check_shard_files(const struct agent_conf *conf, struct err *e)
{
	char pattern[CONF_PATH_MAX + 32];
	unsigned last = 0, group;
	glob_t found = {0};

	snprintf(pattern, sizeof pattern, "%s/group-*/*[0-9].db", conf->data);
	if (glob(pattern, 0, NULL, &found) != 0)
		return 0;
	for (size_t i = 0; i < found.gl_pathc; i++) {
		*strrchr(found.gl_pathv[i], '/') = 0;
		if (sscanf(strrchr(found.gl_pathv[i], '/'), "/group-%u", &group) == 1 &&
		    group > last)
			last = group;
	}
	globfree(&found);
	return last > conf->shards ? wrong_data_groups(conf, last, e) : 0;
}

/* The number of groups must not change, since it determines the group of each namespace. */
static int check_data_groups(struct node *n, struct err *e)
{
	struct wal_group_state ws;

	for (uint32_t g = CORE_GROUPS_MAX - 1; g >= n->service.groups_n; g--) {
		wal_group(n->service.wal, g, &ws);
		if (ws.last_index > 0)
			return wrong_data_groups(n->service.conf, g, e);
	}
	return 0;
}

static int open_network(struct node *n, struct err *e)
{
	struct service *svc = &n->service;
	struct trust_options trust;
	struct peers_events ev;

	ports_of_trust(n, &trust);
	int rc = trust_open(&svc->trust, &svc->hub, &trust, e);
	if (rc == 0)
		rc = faults_new(&svc->faults, svc->conf, e);
	if (rc == 0)
		rc = streams_new_source(n, e);
	if (rc == 0)
		rc = streams_new_replica(n, e);
	if (rc < 0)
		return rc;
	ports_of_peers(n, &ev);
	rc = peers_new(&svc->peers, svc->hub, svc->conf, &ev, e);
	if (rc == 0)
		features_peers(svc->features, svc->peers);
	return rc;
}

/* Refuses data whose log is missing. The log contains this node's vote and the entries it
 * acknowledged, so the node must not continue without it. */
static int check_log_reaches(struct node *n, uint32_t g, uint64_t *ret_held, struct err *e)
{
	struct wal_group_state ws;
	uint64_t held;
	char name[32];
	/* This also opens each file, which rebuilds outdated indexes before anyone reads them. */
	int rc = store_held(executor_store(n->executors.of[g]), &held, e);

	/* On a replica the data may be ahead of the log: replica.h. */
	if (rc < 0 || agent_conf_is_replica(n->service.conf))
		return rc;
	wal_group(n->service.wal, g, &ws);
	*ret_held = held;
	if (held <= ws.last_index)
		return 0;
	return err_set(e, ERR_CORRUPT,
		       "group %s: the data includes log entry %llu, but the log ends at %llu: log "
		       "files are missing or were restored from an older copy; remove the whole "
		       "data directory to let this node recover from the others",
		       core_group_name(g, name, sizeof name), (unsigned long long)held,
		       (unsigned long long)ws.last_index);
}

static int open_executors(struct node *n, uint64_t *ret_applied, struct err *e)
{
	uint64_t held = 0;
	int rc = 0;

	ports_of_executors(n, &n->executors);
	for (uint32_t g = 0; g < n->service.groups_n && rc == 0; g++) {
		rc = executor_new(&n->executors, g, e);
		if (rc == 0)
			rc = check_log_reaches(n, g, &held, e);
		if (rc == 0)
			ret_applied[g] = executor_committed_first(n->executors.of[g], held);
	}
	return rc;
}

static int open_consensus(struct node *n, const uint64_t *applied, struct err *e)
{
	struct snapshots_options snapshots;
	struct loop_options loop;

	ports_of_snapshots(n, &snapshots);
	int rc = snapshots_new(&n->service.snapshots, &snapshots, e);
	if (rc < 0)
		return rc;
	ports_of_loop(n, &loop);
	rc = loop_new(&n->service.loop, &loop, applied, e);
	n->executors.loop = n->service.loop;
	snapshots_loop(n->service.snapshots, n->service.loop);
	return rc;
}

static int open_parts(struct node *n, struct err *e)
{
	uint64_t applied[CORE_GROUPS_MAX];
	struct repair *repair = NULL;
	int rc = open_executors(n, applied, e);

	if (rc == 0)
		rc = pool_new(&n->service.pool, &n->service, e);
	if (rc < 0)
		return rc;
	executor_namespace_list_first(n->executors.of[META_GROUP]);
	rc = wal_writer_start(&n->writer, n->service.wal, on_synced, on_log_failed, n, e);
	if (rc == 0)
		rc = open_network(n, e);
	if (rc == 0)
		rc = open_consensus(n, applied, e);
	if (rc == 0)
		rc = offline_new(&n->service.offline, &n->service, e);
	if (rc == 0)
		rc = background_new(&n->background, n, e);
	if (rc == 0)
		rc = repair_new(&repair, &n->service, e);
	n->repair = repair;
	return rc;
}

/* What this node knows of the cluster: from agent.ini until group 0's tables are read. */
static int open_knowledge(struct node *n, struct err *e)
{
	struct service *svc = &n->service;
	const struct agent_conf *conf = svc->conf;
	int rc = namespace_list_new(&svc->namespace_list, conf->shards, e);

	if (rc == 0)
		rc = member_list_new(&svc->members, conf, e);
	if (rc == 0)
		rc = users_new(&svc->users, conf, e);
	svc->sessions = sessions_list_new();
	svc->directories = directories_new();
	svc->statements = statement_stats_new();
	svc->history = status_history_new();
	svc->proxies = proxies_new();
	svc->key_logins = key_logins_new();
	svc->log_tail = log_tail_new();
	svc->problems = problems_new();
	svc->pace = pace_new(svc->groups_n);
	svc->preferences = preferences_new();
	if (rc == 0 && (!svc->sessions || !svc->directories || !svc->log_tail || !svc->problems ||
			!svc->pace || !svc->statements || !svc->history || !svc->proxies ||
			!svc->key_logins || !svc->preferences))
		rc = err_set(e, ERR_NOMEM, "no memory for the node");
	if (rc < 0)
		return rc;
	/* These come before anything else reads the data directory, so that the data of a later
	 * version are refused unchanged. */
	rc = identity_new(&n->identity, conf, svc->env, e);
	const struct features_options features = {conf, svc->env, svc->members, svc->problems,
						  n->identity};
	if (rc == 0)
		rc = features_new(&svc->features, &features, e);
	if (rc == 0 && conf->dir[0])
		member_list_load(svc->members, conf);
	return rc;
}

int node_open(struct node **ret_node, const struct agent_conf *conf, const struct environment *env,
	      struct err *e)
{
	struct node *n = calloc(1, sizeof *n);
	bool recovered = false;

	if (!n)
		return err_set(e, ERR_NOMEM, "no memory for the node");
	n->env = *env;
	n->service.conf = conf;
	n->service.groups_n = conf->shards + 1;
	n->service.started_ms = clock_mono_ms();
	ports_of_service(n, &n->service);
	*ret_node = n;
	int rc = open_knowledge(n, e);
	if (rc == 0)
		rc = recover_pending(conf, env->disk, &recovered, e);
	n->recovered = recovered;
	if (rc == 0)
		rc = open_log(n, e);
	if (rc == 0)
		rc = check_data_groups(n, e);
	if (rc == 0)
		rc = seed_install(&(struct snapshot_home){conf, env->disk, n->service.wal}, e);
	const struct own_filters_home home = {conf, env->disk, n->service.wal, n->service.groups_n};
	if (rc == 0)
		rc = own_filters_check(&home, e);
	if (rc == 0)
		rc = open_parts(n, e);
	return rc;
}

static int run_parts(struct node *n, struct err *e)
{
	struct rpc_server *rpc;
	int rc = registration_new(&n->registration, n, e);

	if (rc == 0)
		rc = snapshots_run(n->service.snapshots, e);
	if (rc == 0)
		rc = pool_run(n->service.pool, e);
	if (rc == 0)
		rc = loop_run(n->service.loop, e);
	for (uint32_t g = 0; g < n->service.groups_n && rc == 0; g++)
		rc = executor_run(n->executors.of[g], e);
	if (rc == 0)
		rc = streams_run(n, e);
	if (rc == 0)
		rc = offline_run(n->service.offline, e);
	if (rc == 0)
		rc = live_stats_new(&n->live_stats, n, e);
	if (rc == 0)
		rc = repair_run(n->repair, e);
	/* All parts that callbacks use exist now: accept connections. */
	if (rc == 0)
		rc = peers_listen(n->service.peers, e);
	if (rc == 0)
		rc = rpc_server_new(&rpc, n->service.hub, n->service.conf->rpc, service_call, NULL,
				    &n->service, e);
	if (rc == 0) {
		rpc_server_guard(rpc, trust_may_watch);
		atomic_store(&n->rpc, rpc);
		rc = background_run(n->background, e);
	}
	if (rc == 0)
		rc = revoke_run(n, e);
	return rc;
}

int node_check(const struct agent_conf *conf, struct err *e)
{
	static struct node n;
	char log[CONF_PATH_MAX + 32];
	struct trust_options trust;

	n.env = (struct environment){.disk = disk_real(), .random = random_u64};
	n.service.conf = conf;
	n.service.groups_n = conf->shards + 1;
	ports_of_service(&n, &n.service);
	if (check_conf(conf, e) || seed_check_start(conf, e) || open_knowledge(&n, e) ||
	    check_shard_files(conf, e))
		return e->code;
	snprintf(log, sizeof log, "%s/log", conf->data);
	/* Only a node that has applied entries knows its incarnation. */
	bool has_data = identity_get(n.identity).id != 0 && access(log, F_OK) == 0;
	const struct own_filters_home home = {.conf = conf, .disk = n.env.disk};
	if (has_data && agent_conf_is_replica(conf) && own_filters_compare(&home, e))
		return e->code;
	ports_of_trust(&n, &trust);
	return trust_check(&trust, e);
}

int node_start(struct node **ret_node, const struct agent_conf *conf, struct settings *settings,
	       struct err *e)
{
	const struct environment env = {.disk = disk_with_faults(),
					.vfs = disk_faults_vfs(),
					.settings = settings,
					.random = random_u64};
	struct node *n;
	int rc = check_conf(conf, e);

	if (rc == 0)
		rc = seed_check_start(conf, e);
	if (rc == 0)
		rc = make_directories(conf, e);
	spill_into(conf->data);
	allowance_follow_setting(&conf->statement_bytes);
	if (rc == 0)
		rc = node_open(&n, conf, &env, e);
	if (rc == 0) {
		layer_observe(env.vfs, node_note_damage, n);
		identity_save(n->identity);
		faults_guard(n->service.faults, n->service.hub);
		rc = run_parts(n, e);
	}
	if (rc == 0)
		rc = disk_watch_run(&n->service, e);
	if (rc == 0)
		rc = disk_monitor_run(n, e);
	/* After a failure the process ends, so nothing is cleaned up. */
	if (rc < 0)
		return rc;
	disk_faults_by(n->service.faults);
	log_set_tap(log_tap, n);
	*ret_node = n;
	return 0;
}

void node_note_damage(void *node, const struct layer_damage *d)
{
	struct node *n = node;

	for (uint32_t g = 0; g < n->service.groups_n; g++)
		if (store_note_damaged_page(executor_store(n->executors.of[g]), d))
			return;
}

void node_reload(struct node *n)
{
	trust_look(n->service.trust, true);
}

void node_retire(struct node *n)
{
	atomic_store(&n->stopping, true);
	loop_retire(n->service.loop);
}

bool node_leads(struct node *n)
{
	for (uint32_t g = 0; g < n->service.groups_n; g++) {
		struct core_view v;
		service_view(&n->service, g, &v);
		if (v.role == RAFT_LEADER && v.members_n > 1)
			return true;
	}
	return loop_handing_over(n->service.loop) != 0;
}

void node_end(struct node *n)
{
	live_stats_stop(n->live_stats);
	background_stop(n->background);
	repair_stop(n->repair);
	offline_stop(n->service.offline);
	streams_stop(n);
	snapshots_stop(n->service.snapshots);
	for (uint32_t g = 0; g < n->service.groups_n; g++)
		executor_stop(n->executors.of[g]);
	pool_stop(n->service.pool);
	loop_stop(n->service.loop);
	wal_writer_stop(n->writer);
	identity_save(n->identity);
}

static bool has_transactions(struct node *n)
{
	for (uint32_t g = 0; g < n->service.groups_n; g++) {
		struct store_transactions count;
		store_transactions_count(executor_store(n->executors.of[g]), &count);
		if (count.open > 0)
			return true;
	}
	return false;
}

void node_stop(struct node *n)
{
	uint64_t grace_until = clock_mono_ms() + LOOP_GRACE_MAX_MS;
	uint64_t until = clock_mono_ms() + HAND_OVER_MS;

	node_retire(n);
	for (uint64_t again = 0; node_leads(n) && clock_mono_ms() < until; usleep(10000)) {
		if (clock_mono_ms() < grace_until && has_transactions(n))
			until = clock_mono_ms() + HAND_OVER_MS;
		if (clock_mono_ms() >= again) {
			node_retire(n);
			again = clock_mono_ms() + 2ull * n->service.conf->election_ms;
		}
	}
	if (node_leads(n))
		log_warn("raft", "no node took over leadership in time");
	log_repair_await(n);
	node_end(n);
}
