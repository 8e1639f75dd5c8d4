#include "tests/unit/kits/model_kit.h"

#include "common/clock.h"
#include "common/prng.h"
#include "console/data/feed/moment.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

void model_kit_put(struct model_kit *k, enum news_kind kind, uint32_t node, json_t *take_of)
{
	struct news r = {k->at_us, node, kind, take_of};

	assert(take_of);
	if (k->put)
		k->put(k->ctx, &r);
	else
		model_take(k->m, &r);
	news_done(&r);
}

static void look(struct model_kit *k, uint32_t id)
{
	const struct model_kit_node *n = &k->all[id];

	model_kit_put(k, NEWS_LOOK, id,
		      json_pack("{s:s,s:I,s:s}", "state", node_state_name(n->state), "pid",
				(json_int_t)(n->state == NODE_DOWN ? 0 : n->pid), "why", ""));
}

static void name_of(uint32_t id, char ret_name[16])
{
	snprintf(ret_name, 16, "n%u", id);
}

static json_t *members(const struct model_kit *k)
{
	json_t *list = json_array();
	char name[16], peer[32], rpc[32];

	for (uint32_t id = 1; id <= k->nodes; id++) {
		name_of(id, name);
		snprintf(peer, sizeof peer, "127.0.0.1:%u", 9090 + id);
		snprintf(rpc, sizeof rpc, "127.0.0.1:%u", 7000 + id);
		json_array_append_new(list, json_pack("{s:I,s:s,s:s,s:s,s:s}", "id", (json_int_t)id,
						      "name", name, "role", "voter", "peer", peer,
						      "rpc", rpc));
	}
	return list;
}

void model_kit_begin(struct model_kit *k, struct model *m, unsigned nodes, unsigned shards)
{
	assert(nodes <= MODEL_KIT_NODES_MAX && shards < MODEL_KIT_GROUPS_MAX);
	*k = (struct model_kit){
		.m = m,
		.put = k->put,
		.ctx = k->ctx,
		.at_us = MODEL_KIT_BEGIN_US,
		.step_ms = 100,
		.writes_per_s = 400,
		.commit_p99_us = 2400,
		.nodes = nodes,
		.shards = shards,
	};
	for (unsigned g = 0; g <= shards; g++)
		k->groups[g] = (struct model_kit_group){.leader = 1, .term = 3, .last = 5090};
	model_kit_put(k, NEWS_CLUSTER, 0,
		      json_pack("{s:s,s:i,s:o}", "id", "demo", "shards", (int)shards, "nodes",
				members(k)));
	for (uint32_t id = 1; id <= nodes; id++) {
		struct model_kit_node *n = &k->all[id];
		*n = (struct model_kit_node){
			.pid = 4710 + (pid_t)id, .started_us = k->at_us - 12500000, .snapshot = 90};
		for (unsigned g = 0; g <= shards; g++)
			n->applied[g] = k->groups[g].last;
		for (uint32_t peer = 1; peer <= nodes; peer++)
			n->hears[peer] = true;
		look(k, id);
	}
}

/* --- a node's status --- */

static bool in_touch(const struct model_kit *k, uint32_t a, uint32_t b)
{
	return k->all[a].state == NODE_UP && k->all[b].state == NODE_UP && k->all[a].hears[b] &&
	       k->all[b].hears[a];
}

/* A real leader that has lost its majority believes for a moment that it still leads; this one does
 * not. */
static bool is_led(const struct model_kit *k, const struct model_kit_group *g)
{
	unsigned with = 0;

	for (uint32_t id = 1; g->leader && id <= k->nodes; id++)
		with += in_touch(k, g->leader, id);
	return with > k->nodes / 2;
}

static double lag_ms(uint64_t entries)
{
	return entries ? (double)entries * 2.5 : 0.25;
}

/* For a node that is down the leader reports its last known position. */
static json_t *followers_json(const struct model_kit *k, uint32_t leader, unsigned group)
{
	json_t *list = json_array();

	for (uint32_t id = 1; id <= k->nodes; id++) {
		uint64_t match = k->all[id].applied[group], lag = k->groups[group].last - match;
		if (id != leader)
			json_array_append_new(list,
					      json_pack("{s:I,s:I,s:I,s:f}", "id", (json_int_t)id,
							"match", (json_int_t)match, "lag_entries",
							(json_int_t)lag, "lag_ms", lag_ms(lag)));
	}
	return list;
}

static json_t *problems_json(const struct model_kit *k, uint32_t id)
{
	const struct model_kit_node *n = &k->all[id];
	json_t *list = json_array();

	if (n->silent_ms > 1000)
		json_array_append_new(
			list,
			json_pack("{s:s,s:s,s:i,s:I,s:s,s:s}", "kind", "no_leader", "grade",
				  "stops", "about", 0, "since_us",
				  (json_int_t)(k->at_us - n->silent_ms * 1000 + 1000000), "detail",
				  "hears no leader of meta, nor the other nodes", "remedy",
				  "it was cut off on purpose: 'drover heal' ends that"));
	return list;
}

static json_t *group_json(const struct model_kit *k, uint32_t id, unsigned group)
{
	const struct model_kit_group *g = &k->groups[group];
	const struct model_kit_node *n = &k->all[id];
	bool led = is_led(k, g) && in_touch(k, id, g->leader);
	const char *role = led && g->leader == id		       ? "leader"
			   : led || (g->candidate != id && !g->leader) ? "follower"
								       : "candidate";
	uint64_t applied = n->applied[group], known = led ? g->last : applied;
	char name[32];

	snprintf(name, sizeof name, group ? "shard-%u" : "meta", group);
	json_t *all =
		json_pack("{s:i,s:s,s:s,s:o,s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:f}", "group",
			  (int)group, "name", name, "role", role, "leader_id",
			  led ? json_integer(g->leader) : json_null(), "term", (json_int_t)g->term,
			  "first_index", (json_int_t)91, "last_index", (json_int_t)known, "synced",
			  (json_int_t)known, "committed", (json_int_t)known, "applied",
			  (json_int_t)applied, "durable", (json_int_t)applied, "snapshot_index",
			  (json_int_t)(group ? n->snapshot : 90), "lag_entries",
			  (json_int_t)(known - applied), "lag_ms",
			  led || !n->silent_ms ? lag_ms(known - applied) : (double)n->silent_ms);
	if (strcmp(role, "leader") == 0)
		json_object_set_new(all, "followers", followers_json(k, id, group));
	return all;
}

static json_t *peers_json(const struct model_kit *k, uint32_t id, struct prng *prng)
{
	json_t *list = json_array();

	for (uint32_t peer = 1; peer <= k->nodes; peer++) {
		bool up = in_touch(k, id, peer);
		if (peer == id)
			continue;
		json_array_append_new(
			list,
			json_pack("{s:I,s:b,s:o,s:i,s:i,s:i,s:i}", "id", (json_int_t)peer, "up",
				  (int)up, "rtt_us",
				  up ? json_integer(prng_between(prng, 180, 320)) : json_null(),
				  "queued_bytes", 0, "heard_ms", up ? 12 : 5000, "sent_bytes", 0,
				  "received_bytes", 0));
	}
	return list;
}

static json_t *faults_json(const struct model_kit *k, uint32_t id)
{
	json_t *list = json_array();
	uint64_t left_us = k->cut_until_us > k->at_us ? k->cut_until_us - k->at_us : 0;

	for (uint32_t peer = 1; peer <= k->nodes; peer++) {
		if (k->all[id].hears[peer])
			continue;
		json_array_append_new(
			list, json_pack("{s:s,s:I,s:s,s:I,s:i,s:s}", "kind", "cut", "peer_id",
					(json_int_t)peer, "direction", "both", "left_ms",
					(json_int_t)(left_us / 1000), "lost", 17, "by", "admin"));
	}
	return list;
}

static const char *sync_state(const struct model_kit *k, uint32_t id)
{
	const struct model_kit_group *g = &k->groups[1];

	if (!is_led(k, g) || !in_touch(k, id, g->leader))
		return "disconnected";
	if (g->leader == id)
		return "leader";
	return k->all[id].applied[1] + 1000 >= g->last ? "synced" : "syncing";
}

json_t *model_kit_status(const struct model_kit *k, uint32_t id)
{
	const struct model_kit_node *n = &k->all[id];
	struct prng prng = {k->at_us + id};
	char name[16], peer[32], rpc[32];
	json_t *groups = json_array();
	bool busy = is_led(k, &k->groups[1]) && k->groups[1].leader == id;
	double writes = busy ? k->writes_per_s * prng_between(&prng, 90, 110) / 100 : 0;

	name_of(id, name);
	snprintf(peer, sizeof peer, "127.0.0.1:%u", 9090 + id);
	snprintf(rpc, sizeof rpc, "127.0.0.1:%u", 7000 + id);
	for (unsigned g = 0; g <= k->shards; g++)
		json_array_append_new(groups, group_json(k, id, g));
	uint32_t p99 = k->commit_p99_us * prng_between(&prng, 80, 120) / 100;
	json_t *status =
		json_pack("{s:I,s:s,s:s,s:I,s:s,s:I,s:f,s:I,s:{s:s,s:s,s:n,s:n},s:s,s:f,s:f,s:o}",
			  "id", (json_int_t)id, "name", name, "state", "up", "pid",
			  (json_int_t)n->pid, "version", "0.1.0", "time_us", (json_int_t)k->at_us,
			  "uptime_s", (double)(k->at_us - n->started_us) / 1e6, "rss_bytes",
			  (json_int_t)(31000000 + n->writes * 16), "addresses", "peer", peer, "rpc",
			  rpc, "http", "mysql", "sync_state", sync_state(k, id), "writes_per_s",
			  writes, "reads_per_s", writes / 4, "groups", groups);
	json_object_set_new(status, "log",
			    json_pack("{s:I,s:i,s:I,s:i,s:I}", "bytes",
				      (json_int_t)(4000000 + n->writes * 180), "segments", 2,
				      "syncs", (json_int_t)n->applied[1], "sync_us_p50", 700,
				      "sync_us_p99", (json_int_t)(p99 / 2)));
	json_object_set_new(status, "counters",
			    json_pack("{s:I,s:I,s:I,s:I}", "writes", (json_int_t)n->writes, "reads",
				      (json_int_t)n->reads, "sent_bytes", (json_int_t)n->sent_bytes,
				      "received_bytes", (json_int_t)n->received_bytes));
	json_object_set_new(status, "commit_us",
			    json_pack("{s:I,s:I,s:I,s:I}", "count", (json_int_t)(writes / 10),
				      "p50", (json_int_t)(busy ? p99 / 3 : 0), "p99",
				      (json_int_t)(busy ? p99 : 0), "max",
				      (json_int_t)(busy ? p99 * 2 : 0)));
	json_object_set_new(status, "peers", peers_json(k, id, &prng));
	json_object_set_new(status, "faults", faults_json(k, id));
	json_object_set_new(status, "replication", json_null());
	json_object_set_new(status, "problems", problems_json(k, id));
	json_object_set_new(status, "members_index", json_integer(7));
	json_object_set_new(status, "members", members(k));
	return status;
}

/* --- time --- */

static void serve(struct model_kit_node *n, bool leads, uint64_t rows, uint64_t ms)
{
	n->writes += leads ? rows : 0;
	n->reads += leads ? rows / 4 : 0;
	n->sent_bytes += rows * (leads ? 400 : 20) + ms;
	n->received_bytes += rows * (leads ? 240 : 200) + ms;
}

static void move(struct model_kit *k, uint64_t ms)
{
	uint64_t rows = (uint64_t)(k->writes_per_s * (double)ms / 1000);

	k->at_us += ms * 1000;
	if (k->cut_until_us && k->at_us >= k->cut_until_us)
		model_kit_heal(k);
	for (uint32_t id = 1; id <= k->nodes; id++) {
		struct model_kit_node *n = &k->all[id];
		uint32_t leader = k->groups[1].leader;
		bool led = is_led(k, &k->groups[1]) && in_touch(k, id, leader);
		n->silent_ms = led || n->state != NODE_UP ? 0 : n->silent_ms + ms;
	}
	for (unsigned g = 0; g <= k->shards; g++) {
		struct model_kit_group *group = &k->groups[g];
		bool led = is_led(k, group);
		if (led && g > 0)
			group->last += rows;
		for (uint32_t id = 1; led && id <= k->nodes; id++) {
			struct model_kit_node *n = &k->all[id];
			if (n->behind || !in_touch(k, id, group->leader))
				continue;
			/* A node that is far behind catches up at about 20,000 entries per
			 * second. */
			uint64_t lacks = group->last - n->applied[g], most = rows + ms * 20;
			n->applied[g] += lacks < most ? lacks : most;
			if (g > 0)
				serve(n, group->leader == id, rows, ms);
		}
	}
}

void model_kit_run(struct model_kit *k, uint64_t ms)
{
	/* Live statistics contain only the fields that change. */
	static const char *const still[] = {"name",	 "state",	  "pid",    "version",
					    "addresses", "members_index", "members"};

	for (uint64_t past = 0; past < ms; past += k->step_ms) {
		uint64_t second = k->at_us / 1000000;
		move(k, k->step_ms);
		for (uint32_t id = 1; id <= k->nodes; id++) {
			if (k->all[id].state != NODE_UP)
				continue;
			json_t *status = model_kit_status(k, id);
			for (size_t i = 0; i < 7 && second == k->at_us / 1000000; i++)
				json_object_del(status, still[i]);
			model_kit_put(k, NEWS_STATUS, id, status);
		}
	}
}

/* --- events --- */

void model_kit_kill(struct model_kit *k, uint32_t id)
{
	k->all[id].state = NODE_DOWN;
	look(k, id);
}

void model_kit_start(struct model_kit *k, uint32_t id)
{
	struct model_kit_node *n = &k->all[id];

	n->state = NODE_UP;
	n->pid += 100;
	n->started_us = k->at_us;
	n->writes = n->reads = n->sent_bytes = n->received_bytes = 0;
	for (uint32_t peer = 1; peer <= k->nodes; peer++)
		n->hears[peer] = true;
	look(k, id);
}

void model_kit_pause(struct model_kit *k, uint32_t id)
{
	k->all[id].state = NODE_PAUSED;
	look(k, id);
}

void model_kit_resume(struct model_kit *k, uint32_t id)
{
	k->all[id].state = NODE_UP;
	look(k, id);
}

void model_kit_stand(struct model_kit *k, uint32_t id)
{
	for (unsigned g = 0; g <= k->shards; g++) {
		struct model_kit_group *group = &k->groups[g];
		if (group->leader == id)
			continue;
		group->leader = 0;
		group->candidate = id;
		group->term++;
	}
}

void model_kit_lead(struct model_kit *k, uint32_t id)
{
	for (unsigned g = 0; g <= k->shards; g++) {
		struct model_kit_group *group = &k->groups[g];
		if (group->leader == id)
			continue;
		group->term += group->candidate != id;
		group->leader = id;
		group->candidate = 0;
		group->last++;
	}
}

void model_kit_cut(struct model_kit *k, uint32_t a, uint32_t b, uint64_t for_ms)
{
	k->all[a].hears[b] = k->all[b].hears[a] = false;
	k->cut_until_us = k->at_us + for_ms * 1000;
}

void model_kit_heal(struct model_kit *k)
{
	for (uint32_t a = 1; a <= k->nodes; a++) {
		for (uint32_t b = 1; b <= k->nodes; b++)
			k->all[a].hears[b] = true;
	}
	k->cut_until_us = 0;
}

void model_kit_log(struct model_kit *k, uint32_t node, const char *level_part_text)
{
	char when[25], line[512];

	clock_format(k->at_us, when);
	snprintf(line, sizeof line, "%s %s", when, level_part_text);
	model_kit_put(k, NEWS_LOG, node, json_pack("{s:s}", "line", line));
}

void model_kit_entry(struct model_kit *k, unsigned group, int64_t key, const char *customer)
{
	const struct model_kit_group *g = &k->groups[group];
	char when[CLOCK_TEXT_BYTES];

	clock_format_us(k->at_us, when);
	model_kit_put(
		k, NEWS_ENTRY, 0,
		json_pack("{s:I,s:I,s:i,s:s,s:s,s:i,s:s,s:s,s:{s:I},s:n,s:{s:I,s:s,s:i},s:{s:s,"
			  "s:i},s:i,s:i,s:b}",
			  "seq", (json_int_t)g->last, "term", (json_int_t)g->term, "group",
			  (int)group, "time", when, "namespace", "main", "namespace_id", 1, "table",
			  "orders", "op", "insert", "key", "id", (json_int_t)key, "before", "after",
			  "id", (json_int_t)key, "customer", customer, "amount",
			  (int)(key * 7 % 100), "values", "customer", customer, "amount",
			  (int)(key * 7 % 100), "tx", 1, "n", 1, "last", 1));
}

static int64_t begin_command(struct model_kit *k, const char *text)
{
	k->commands++;
	model_kit_put(k, NEWS_COMMAND, 0,
		      json_pack("{s:I,s:s}", "id", (json_int_t)k->commands, "text", text));
	return k->commands;
}

static void end_command(struct model_kit *k, int64_t id, int code, uint64_t ms, const char *says)
{
	model_kit_put(k, NEWS_COMMAND, 0,
		      json_pack("{s:I,s:i,s:I,s:s}", "id", (json_int_t)id, "code", code, "ms",
				(json_int_t)ms, "says", says));
}

void model_kit_command(struct model_kit *k, const char *text, int code, uint32_t ms,
		       const char *says)
{
	int64_t id = begin_command(k, text);

	k->at_us += ms * 1000;
	end_command(k, id, code, ms, says);
}

/* --- the story --- */

/* Runs until this time of the story, in seconds; from time to time a customer places an order. */
static void run_until(struct model_kit *k, unsigned s)
{
	static const char *const customers[] = {"Ada", "Grace", "Edsger", "Barbara", "Leslie"};
	uint64_t until_us = MODEL_KIT_BEGIN_US + s * 1000000ull;

	while (k->at_us < until_us) {
		uint64_t left_ms = (until_us - k->at_us + 999) / 1000;
		model_kit_run(k, left_ms < 5000 ? left_ms : 5000);
		int64_t key = (int64_t)((k->at_us - MODEL_KIT_BEGIN_US) / 1000000);
		if (is_led(k, &k->groups[1]))
			model_kit_entry(k, 1, 1000 + key, customers[key / 5 % 5]);
	}
}

static void elect(struct model_kit *k, uint32_t id)
{
	char line[100];

	model_kit_stand(k, id);
	snprintf(line, sizeof line, "info  raft  shard-1: candidate in term %u, no leader",
		 (unsigned)k->groups[1].term);
	model_kit_log(k, id, line);
	model_kit_run(k, k->step_ms);
	model_kit_lead(k, id);
	snprintf(line, sizeof line, "info  raft  shard-1: leader in term %u, leader is node %u",
		 (unsigned)k->groups[1].term, id);
	model_kit_log(k, id, line);
}

static void lose_the_leader(struct model_kit *k)
{
	run_until(k, 120);
	int64_t id = begin_command(k, "kill n1");
	model_kit_kill(k, 1);
	end_command(k, id, 0, 12, "n1 was killed");
	model_kit_log(k, 2, "warn  net   connection to n1 (fast) lost: Connection reset");
	model_kit_log(k, 3, "warn  net   connection to n1 (fast) lost: Connection reset");
	model_kit_run(k, k->step_ms);
	elect(k, 2);
	run_until(k, 180);
	id = begin_command(k, "start n1");
	model_kit_start(k, 1);
	model_kit_log(k, 1, "info  main  droverd 0.1.0, node 1 (n1) of cluster demo, pid 4811");
	model_kit_log(k, 1,
		      "info  main  serving clients on 127.0.0.1:7001, peers on 127.0.0.1:9091");
	model_kit_run(k, k->step_ms);
	end_command(k, id, 0, 480, "n1 is up");
}

static void divide(struct model_kit *k)
{
	run_until(k, 300);
	int64_t id = begin_command(k, "partition 1,2/3");
	model_kit_cut(k, 1, 3, 60000);
	model_kit_cut(k, 2, 3, 60000);
	end_command(k, id, 0, 9, "the network is partitioned for another 60 s: n1, n2 / n3");
	model_kit_log(k, 1, "warn  fault 'admin' cuts the network to and from n3 for 60.0 s");
	model_kit_log(k, 2, "warn  fault 'admin' cuts the network to and from n3 for 60.0 s");
	model_kit_log(k, 3, "info  raft  shard-1: candidate in term 4, no leader");
	run_until(k, 361);
	model_kit_log(k, 3, "info  raft  shard-1: follower in term 4, leader is node 2");
}

static void copy_the_data(struct model_kit *k)
{
	char line[100];

	k->all[2].snapshot = k->groups[1].last;
	snprintf(line, sizeof line, "info  snapshot shard-1: copied as of entry %llu, 9 MiB",
		 (unsigned long long)k->groups[1].last);
	model_kit_log(k, 2, line);
	model_kit_command(k, "snapshot n2", 0, 0, "n2 has a snapshot");
}

void model_kit_story(struct model *m)
{
	struct model_kit k = {0};

	model_kit_begin(&k, m, 3, 1);
	k.step_ms = 500;
	for (uint32_t id = 1; id <= 3; id++)
		model_kit_log(&k, id, "info  raft  shard-1: all voters have told their terms");
	lose_the_leader(&k);
	divide(&k);
	run_until(&k, 400);
	copy_the_data(&k);
	run_until(&k, 450);
	int64_t stress = begin_command(&k, "stress --duration 60s --rate 2500");
	k.writes_per_s = 2500;
	k.commit_p99_us = 9800;
	run_until(&k, 510);
	end_command(&k, stress, 0, 60000, "150000 writes, all there");
	k.writes_per_s = 400;
	k.commit_p99_us = 2400;
	run_until(&k, 540);
	/* In the last minute, statuses are as frequent as in a live session. */
	k.step_ms = 100;
	int64_t transfer = begin_command(&k, "transfer n3");
	elect(&k, 3);
	end_command(&k, transfer, 0, 100, "n3 leads");
	run_until(&k, 570);
	model_kit_command(&k, "member promote n9", 1, 0, "there is no node 'n9'");
	run_until(&k, 600);
}
