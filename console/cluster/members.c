#include "console/cluster/members.h"

#include "common/client_json.h"
#include "common/clock.h"
#include "console/cluster/cluster_edit.h"
#include "console/text/output.h"
#include "console/text/progress.h"
#include "console/cli/cli.h"
#include "console/cluster/reach.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define ASK_MS 2000
#define CHANGE_MS 30000
#define NEW_KEY_MS 2000 /* for some node to learn of a key */
#define TELL_MS 2000
#define LOOK_MS 300

static struct conf_node *node_of(struct cluster_conf *conf, uint32_t id)
{
	for (uint32_t i = 0; i < conf->nodes_n; i++) {
		if (conf->nodes[i].id == id)
			return &conf->nodes[i];
	}
	return NULL;
}

enum conf_role members_role(const char *word)
{
	if (strcmp(word, "voter") == 0)
		return CONF_VOTER;
	return strcmp(word, "learner") == 0 ? CONF_LEARNER : CONF_REPLICA;
}

static int connect_all(struct cli *cli, struct err *e)
{
	struct client_node nodes[CONF_NODES_MAX];

	for (uint32_t i = 0; i < cli->conf->nodes_n; i++)
		nodes[i] = (struct client_node){cli->conf->nodes[i].id, cli->conf->nodes[i].rpc};
	int rc = cli_connect_to(cli, nodes, cli->conf->nodes_n, 1);
	if (rc)
		*e = cli->err;
	return rc;
}

/* Whether the configuration lacks this member. *ret_node: its entry there. */
static bool is_new(const struct cluster_conf *conf, const json_t *m, struct conf_node *ret_node)
{
	const char *role = json_field_text(m, "role");
	struct conf_node node = {.id = (uint32_t)json_field_int(m, "id"),
				 .role = members_role(role),
				 .control = CONF_CONTROL_NONE};

	if (node.id == 0 || strcmp(role, "removed") == 0 || conf->nodes_n == CONF_NODES_MAX ||
	    node_of((struct cluster_conf *)(uintptr_t)conf, node.id) ||
	    key_from_hex(json_field_text(m, "key"), node.key, NULL) < 0)
		return false;
	snprintf(node.name, sizeof node.name, "%s", json_field_text(m, "name"));
	snprintf(node.peer, sizeof node.peer, "%s", json_field_text(m, "peer"));
	snprintf(node.rpc, sizeof node.rpc, "%s", json_field_text(m, "rpc"));
	*ret_node = node;
	return true;
}

static bool brings_key(struct cluster_conf *conf, const json_t *m)
{
	const struct conf_node *node = node_of(conf, (uint32_t)json_field_int(m, "id"));

	return node && !conf_has_key(node);
}

/* Updates a node's key, which may have changed; the node that reports it has authenticated itself.
 * Links that are being made may read the key at any time, so it is written only if it differs. A
 * link that reads half of the new key is refused, and tried again. */
static void take_key(struct conf_node *node, const json_t *m)
{
	uint8_t key[LINK_KEY_BYTES];

	/* The node still presents this key to users whose files are from before `regain`. */
	if (key_from_hex(json_field_text(m, "former_key"), key, NULL) == 0 &&
	    memcmp(node->key, key, sizeof key) == 0)
		return;
	if (key_from_hex(json_field_text(m, "key"), key, NULL) == 0 &&
	    memcmp(node->key, key, sizeof key) != 0)
		memcpy(node->key, key, sizeof key);
}

bool members_merge(struct cluster_conf *conf, const json_t *members)
{
	bool changed = false;

	for (size_t i = 0; i < json_array_size(members); i++) {
		const json_t *m = json_array_get(members, i);
		const char *role = json_field_text(m, "role");
		struct conf_node *node = node_of(conf, (uint32_t)json_field_int(m, "id"));
		bool removed = strcmp(role, "removed") == 0;
		if (node) {
			changed |= node->role != members_role(role) || node->removed != removed;
			take_key(node, m);
			node->role = members_role(role);
			node->removed = removed;
		} else if (is_new(conf, m, &conf->nodes[conf->nodes_n])) {
			conf->nodes_n++;
			changed = true;
		}
	}
	return changed;
}

int members_learn(struct cli *cli, const json_t *members, bool *ret_more, struct err *e)
{
	struct conf_node node;
	bool more = false;

	for (size_t i = 0; i < json_array_size(members) && !more; i++)
		more = is_new(cli->conf, json_array_get(members, i), &node) ||
		       brings_key(cli->conf, json_array_get(members, i));
	*ret_more = more;
	if (more) {
		/* Links look up keys in the configuration. */
		cli_disconnect(cli);
	}
	members_merge(cli->conf, members);
	return more ? connect_all(cli, e) : 0;
}

const json_t *members_find(const json_t *list, uint32_t id)
{
	return json_find(json_object_get(list, "members"), "id", id);
}

const json_t *members_named(const json_t *list, const char *word)
{
	const json_t *members = json_object_get(list, "members");
	bool number = word[0] && word[strspn(word, "0123456789")] == 0;
	unsigned long id = number ? strtoul(word, NULL, 10) : 0;

	if (strcmp(word, "leader") == 0)
		id = (unsigned long)json_field_int(
			json_array_get(json_object_get(list, "groups"), 1), "leader_id");
	for (size_t i = 0; i < json_array_size(members); i++) {
		const json_t *m = json_array_get(members, i);
		if ((id && json_field_int(m, "id") == (json_int_t)id) ||
		    strcasecmp(json_field_text(m, "name"), word) == 0)
			return m;
	}
	return NULL;
}

static bool leads(const json_t *group)
{
	return json_is_true(json_object_get(group, "leads"));
}

/* Combines the newest list of members with each group as its leader sees it. */
static json_t *merge(struct cluster_call *calls, size_t n)
{
	json_t *best = NULL, *groups, *list;

	for (size_t i = 0; i < n; i++) {
		if (calls[i].answer && (!best || json_field_int(calls[i].answer, "index") >
							 json_field_int(best, "index")))
			best = calls[i].answer;
	}
	if (!best)
		return NULL;
	groups = json_deep_copy(json_object_get(best, "groups"));
	for (size_t g = 0; g < json_array_size(groups); g++) {
		for (size_t i = 0; i < n && !leads(json_array_get(groups, g)); i++) {
			json_t *theirs =
				json_array_get(json_object_get(calls[i].answer, "groups"), g);
			if (leads(theirs))
				json_array_set(groups, g, theirs);
		}
	}
	list = json_pack("{s:O,s:o}", "members", json_object_get(best, "members"), "groups",
			 groups);
	return list;
}

/* Marks the nodes that answered as up. The leader of group 0 may have no link to them, for example
 * to replicas that follow another node. */
static void mark_up(json_t *list, const struct cluster_call *calls, size_t n)
{
	json_t *members = json_object_get(list, "members"), *m;
	size_t k;

	json_array_foreach(members, k, m)
	{
		for (size_t i = 0; i < n; i++) {
			if (calls[i].answer && calls[i].node->id == json_field_int(m, "id"))
				json_object_set_new(m, "up", json_true());
		}
	}
}

static int list_once(struct cli *cli, json_t **ret_list, struct err *e)
{
	struct member_request r = {.op = MEMBER_LIST};
	struct cluster_call calls[CONF_NODES_MAX];
	size_t n = 0;
	struct buf b;

	buf_init(&b, MEMBER_REQUEST_BYTES_MAX);
	member_request_encode(&b, &r);
	for (uint32_t i = 0; i < cli->conf->nodes_n; i++) {
		if (conf_has_key(&cli->conf->nodes[i]))
			calls[n++] = (struct cluster_call){.node = &cli->conf->nodes[i],
							   .body = buf_slice(&b)};
	}
	int rc = cluster_call_all(cli, RPC_MEMBER, calls, n, ASK_MS, e);
	buf_done(&b);
	if (rc)
		return rc;
	json_t *list = merge(calls, n);
	if (!list)
		rc = err_set(e, ERR_UNREACHABLE, "no node responds: %s: %s", calls[0].node->name,
			     calls[0].why);
	mark_up(list, calls, n);
	for (size_t i = 0; i < n; i++)
		json_decref(calls[i].answer);
	if (rc == 0)
		*ret_list = list;
	return rc;
}

int members_list(struct cli *cli, json_t **ret_list, struct err *e)
{
	bool more = false;
	json_t *list;
	int rc = list_once(cli, &list, e);

	if (rc)
		return rc;
	rc = members_learn(cli, json_object_get(list, "members"), &more, e);
	/* Now the members that cluster.ini lacks can be asked too. */
	if (rc == 0 && more) {
		json_decref(list);
		rc = list_once(cli, &list, e);
	} else if (rc) {
		json_decref(list);
	}
	if (rc == 0)
		*ret_list = list;
	return rc;
}

void members_complete(struct cli *cli)
{
	struct cluster_conf *conf = cli->conf;
	bool lacks[CONF_NODES_MAX] = {0}, any = false;
	json_t *list = NULL;
	struct err e = {0};

	for (uint32_t i = 0; i < conf->nodes_n; i++)
		any |= lacks[i] = !conf_has_key(&conf->nodes[i]);
	if (!any || members_list(cli, &list, &e))
		return;
	json_decref(list);
	for (uint32_t i = 0; i < CONF_NODES_MAX; i++) {
		if (lacks[i] && conf_has_key(&conf->nodes[i]))
			cluster_edit_learn(conf, &conf->nodes[i], &e);
	}
}

static int find_meta_leader(struct cli *cli, uint32_t *ret_id, struct err *e)
{
	uint32_t id = 0, refusals = 0;

	for (uint32_t i = 0; i < cli->conf->nodes_n && id == 0; i++) {
		json_t *groups;
		if (client_call_json(cli->client, cli->conf->nodes[i].id, RPC_GROUPS, slice_str(""),
				     ASK_MS, &groups, e) == ERR_AUTH)
			refusals++;
		id = (uint32_t)json_field_int(json_array_get(groups, 0), "leader_id");
		json_decref(groups);
	}
	if (refusals == cli->conf->nodes_n)
		return ERR_AUTH;
	if (!id)
		return err_set(e, ERR_NO_QUORUM,
			       "no node that responds knows a leader of group meta, which stores "
			       "the membership; see 'drover status'");
	*ret_id = id;
	return 0;
}

static bool is_passing(int rc)
{
	return rc == ERR_NOT_LEADER || rc == ERR_BUSY || rc == ERR_NO_QUORUM ||
	       rc == ERR_UNREACHABLE || rc == ERR_NOT_FOUND;
}

int members_change(struct cli *cli, const struct member_request *r, json_t **ret_answer,
		   struct err *e)
{
	uint64_t until_ms = clock_mono_ms() + CHANGE_MS;
	struct buf request;
	bool printed = false;
	int rc = cli_connect(cli);

	if (rc) {
		*e = cli->err;
		return rc;
	}
	buf_init(&request, MEMBER_REQUEST_BYTES_MAX);
	member_request_encode(&request, r);
	for (;;) {
		uint32_t leader = 0;
		json_t *list = NULL;
		rc = find_meta_leader(cli, &leader, e);
		/* The leader may be a member that cluster.ini lacks. */
		if (leader && !node_of(cli->conf, leader) && members_list(cli, &list, e) == 0)
			json_decref(list);
		if (leader)
			rc = client_call_json(cli->client, leader, RPC_MEMBER, buf_slice(&request),
					      CHANGE_MS / 3, ret_answer, e);
		bool gone = rc == ERR_NOT_FOUND && r->op != MEMBER_ADD && leader &&
			    e->detail.reason != REASON_UNKNOWN_NODE;
		uint64_t now_ms = clock_mono_ms();
		if (!leader && now_ms + CHANGE_MS > until_ms + NEW_KEY_MS &&
		    reach_check_key(cli, e))
			rc = ERR_AUTH;
		if (rc == 0 || gone || !is_passing(rc) || now_ms >= until_ms || cli_interrupted())
			break;
		if (!printed && !cli->quiet && now_ms + CHANGE_MS > until_ms + TELL_MS)
			printed = fprintf(stderr, "drover %s: %s; waiting ...\n",
					  cli->command->name, e->text) > 0;
		cli_sleep_ms(LOOK_MS);
	}
	buf_done(&request);
	return rc;
}

/* --- progress --- */

void members_progress(const json_t *list, uint32_t id, const char *wanted,
		      struct member_progress *ret_progress)
{
	const json_t *groups = json_object_get(list, "groups");
	struct member_progress p = {.percent = 100, .known = true};

	p.groups = (unsigned)json_array_size(groups);
	for (unsigned g = 0; g < p.groups; g++) {
		const json_t *group = json_array_get(groups, g);
		const json_t *at = members_find(group, id);
		bool settled = leads(group) && json_is_true(json_object_get(group, "settled"));
		p.known &= leads(group);
		if (strcmp(wanted, "removed") == 0) {
			p.placed += leads(group) && !at;
			p.there += !at && settled;
			continue;
		}
		bool as_wanted = at && strcmp(json_field_text(at, "role"), wanted) == 0;
		p.placed += as_wanted;
		p.there += as_wanted && settled;
		double percent = at ? json_field_real(at, "percent") : 0;
		p.percent = percent < p.percent ? percent : p.percent;
		p.entries += json_field_int(at, "entries_to_go");
		p.bytes += json_field_int(at, "bytes_to_go");
		p.snapshot |= json_is_true(json_object_get(at, "snapshot"));
		p.heard |= p.snapshot || json_field_int(at, "match") > 0;
	}
	p.done = p.groups > 0 && p.there == p.groups;
	*ret_progress = p;
}

/* For the estimate of the remaining time, from the rate at which entries were sent. */
struct catch_up_rate {
	uint64_t begun_ms;
	int64_t begun_entries;
};

static void eta(struct catch_up_rate *pace, int64_t entries, uint64_t now_ms, char *ret_text,
		size_t size)
{
	char text[32];

	ret_text[0] = 0;
	if (pace->begun_ms == 0 || entries > pace->begun_entries) {
		pace->begun_ms = now_ms;
		pace->begun_entries = entries;
		return;
	}
	double seconds = (double)(now_ms - pace->begun_ms) / 1000;
	double rate = (double)(pace->begun_entries - entries) / (seconds > 0 ? seconds : 1);
	if (rate <= 0 || seconds < 1)
		return;
	output_uptime((double)entries / rate, text, sizeof text);
	snprintf(ret_text, size, ", about %s", text);
}

static void put_bytes(int64_t bytes, char *ret_text, size_t size)
{
	if (bytes < 10000)
		snprintf(ret_text, size, "%lld B", (long long)bytes);
	else if (bytes < 10000000)
		snprintf(ret_text, size, "%.0f kB", (double)bytes / 1e3);
	else
		snprintf(ret_text, size, "%.1f MB", (double)bytes / 1e6);
}

static void describe(const struct member_progress *p, const char *name, const char *wanted,
		     struct catch_up_rate *pace, uint64_t now_ms, char *ret_text, size_t size)
{
	char when[48], bytes[32];

	if (!p->known) {
		snprintf(ret_text, size, "%s: waiting for every group to have a leader", name);
	} else if (strcmp(wanted, "removed") == 0) {
		snprintf(ret_text, size, "%s: removed from %u of %u groups", name, p->there,
			 p->groups);
	} else {
		eta(pace, p->entries, now_ms, when, sizeof when);
		put_bytes(p->bytes, bytes, sizeof bytes);
		snprintf(ret_text, size,
			 "%s: %.1f %%, %lld entries and %s to go%s%s; %s in %u of %u groups", name,
			 p->percent, (long long)p->entries, bytes, when,
			 p->snapshot ? ", snapshot transfer in progress" : "", wanted, p->there,
			 p->groups);
	}
}

int members_wait(struct cli *cli, uint32_t id, const char *name, const char *wanted,
		 uint64_t timeout_ms)
{
	uint64_t until_ms = clock_mono_ms() + timeout_ms, line_ms = 0;
	struct member_progress p = {0};
	struct progress progress;
	struct catch_up_rate pace = {0};
	char text[300], before[300] = "";
	struct err e = {0};

	progress_init(&progress);
	while (!cli_interrupted()) {
		json_t *list = NULL;
		uint64_t now_ms = clock_mono_ms();
		if (members_list(cli, &list, &e) == 0) {
			members_progress(list, id, wanted, &p);
			bool silent = strcmp(wanted, "removed") != 0 &&
				      json_is_false(json_object_get(members_find(list, id), "up"));
			json_decref(list);
			describe(&p, name, wanted, &pace, now_ms, text, sizeof text);
			size_t n = strlen(text);
			if (silent && !p.done)
				snprintf(text + n, sizeof text - n,
					 "; it is not responding ('drover logs %s')", name);
		} else {
			p.done = false;
			snprintf(text, sizeof text, "%s: %.250s", name, e.text);
		}
		/* On a terminal one line is rewritten; otherwise each change is a new line. */
		if (progress.shown) {
			progress_step(&progress, "%s", text);
		} else if (p.done || (strcmp(text, before) != 0 && now_ms >= line_ms)) {
			fprintf(stderr, "%s\n", text);
			line_ms = now_ms + 2000;
		}
		snprintf(before, sizeof before, "%s", text);
		if (p.done || now_ms >= until_ms)
			break;
		cli_sleep_ms(LOOK_MS);
	}
	progress_end(&progress);
	if (cli_interrupted())
		return EXIT_INTERRUPTED;
	if (p.done)
		return EXIT_DONE;
	fprintf(stderr,
		"drover: the change to %s has not finished; it continues in the background, see "
		"'drover member list'\n",
		name);
	return EXIT_TIMED_OUT;
}
