#include "tests/unit/kits/made_up_cluster.h"

#include "console/cluster/status_view.h"
#include "tests/unit/kits/printed.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static json_t *fake_group(unsigned group, uint32_t self, uint32_t leader)
{
	char label[32];

	return json_pack("{s:i,s:s,s:s,s:i,s:i,s:i,s:i,s:i,s:i,s:i,s:i,s:i,s:f}", "group",
			 (int)group, "name", group_label(group, label, sizeof label), "role",
			 self == leader ? "leader" : "follower", "leader_id", (int)leader, "term",
			 3, "first_index", 1, "last_index", 5090, "committed", 5090, "applied",
			 5090, "durable", 5090, "snapshot_index", 0, "lag_entries", 0, "lag_ms",
			 0.25);
}

static json_t *fake_status(const struct conf_node *node, unsigned shards, uint32_t leader)
{
	json_t *groups = json_array();

	for (unsigned group = 0; group <= shards; group++)
		json_array_append_new(groups, fake_group(group, node->id, leader));
	return json_pack("{s:i,s:s,s:s,s:i,s:s,s:f,s:i,s:{s:s,s:s,s:n,s:n},s:s,s:f,s:f,s:o}", "id",
			 (int)node->id, "name", node->name, "state", "up", "pid",
			 4710 + (int)node->id, "version", "0.1.0", "uptime_s", 12.5, "rss_bytes",
			 9437184, "addresses", "peer", node->peer, "rpc", node->rpc, "http",
			 "mysql", "sync_state", node->id == leader ? "leader" : "synced",
			 "writes_per_s", 12.0, "reads_per_s", 0.5, "groups", groups);
}

struct fake *fake_new(uint32_t n, unsigned shards)
{
	struct fake *f = calloc(1, sizeof *f);

	strcpy(f->conf.id, "demo");
	f->conf.shards = shards;
	f->conf.nodes_n = f->view.n = n;
	f->view.conf = &f->conf;
	for (uint32_t i = 0; i < n; i++) {
		struct conf_node *node = &f->conf.nodes[i];
		node->id = i + 1;
		snprintf(node->name, sizeof node->name, "n%u", i + 1);
		snprintf(node->peer, sizeof node->peer, "127.0.0.1:%u", 9091 + i);
		snprintf(node->rpc, sizeof node->rpc, "127.0.0.1:%u", 7001 + i);
		f->view.nodes[i] = (struct cluster_node){
			.conf = node,
			.state = NODE_UP,
			.pid = 4711 + (pid_t)i,
			.status = fake_status(node, shards, 1),
		};
	}
	cluster_read(&f->view);
	return f;
}

void fake_free(struct fake *f)
{
	cluster_view_done(&f->view);
	free(f);
}

void take_down(struct fake *f, uint32_t id, enum node_state state)
{
	struct cluster_node *node = &f->view.nodes[id - 1];

	json_decref(node->status);
	free(node->said);
	node->status = NULL;
	node->said = NULL;
	node->state = state;
	if (state == NODE_DOWN)
		node->pid = 0;
}

void set_group(struct fake *f, uint32_t id, unsigned group, const char *key, json_t *take_value)
{
	const json_t *at = cluster_group(&f->view.nodes[id - 1], group);

	json_object_set_new((json_t *)(uintptr_t)at, key, take_value);
	cluster_read(&f->view);
}

void judge(struct fake *f, enum health health, const char *words)
{
	cluster_judge(&f->view);
	if (f->view.health != health || !strstr(f->view.verdict, words))
		fail_msg("%s: '%s', wanted '%s'", health_name(f->view.health), f->view.verdict,
			 words);
}

const char *print(struct fake *f, enum output form, bool groups)
{
	static struct printed c;
	struct cli cli = {.output = form};

	cluster_judge(&f->view);
	printed_begin(&c);
	status_print(&cli, &f->view, groups, stdout, "\n");
	printed_end(&c);
	return c.out;
}
