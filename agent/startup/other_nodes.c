#include "agent/startup/other_nodes.h"

#include "agent/members/identity.h"
#include "agent/members/identity_files.h"
#include "agent/members/member_list.h"
#include "agent/members/sqlite_versions.h"
#include "agent/startup/probe.h"
#include "common/clock.h"
#include "common/json.h"
#include "common/rpc.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define ANSWER_MS 3000
#define CONFIRMED_MS 300 /* for the remaining members, once a majority has the same incarnation */
#define ANY_INCARNATION UINT64_MAX
#define POLL_US 1000
#define OTHERS_MAX (2 * CONF_NODES_MAX)

/* One address of a member, and its answer. */
struct other {
	struct member_row row;
	struct rpc_conn *conn;
	atomic_bool done; /* then the fields below are set */
	json_t *status;	  /* NULL: none */
	struct err why;	  /* why `status` is NULL */
};

struct others {
	unsigned voters; /* with this node */
	uint64_t members_index;
	unsigned n;
	struct other of[OTHERS_MAX];
};

static void others_free(struct others *all)
{
	for (unsigned i = 0; all && i < all->n; i++)
		json_decref(all->of[i].status);
	free(all);
}

/* Adds the voters and learners. A member whose address in agent.ini differs from that in the member
 * list appears twice, since either may be the newer one. */
static int list_members(const struct agent_conf *conf, struct others *all, struct err *e)
{
	struct member_list *members;
	struct member_row *rows;
	size_t n;
	int rc = member_list_new(&members, conf, e);

	if (rc < 0)
		return rc;
	member_list_load(members, conf);
	rc = member_list_all(members, &rows, &n);
	all->members_index = member_list_index(members);
	member_list_free(members);
	if (rc < 0)
		return err_set(e, rc, "no memory for the list of members");
	for (size_t i = 0; i < n && all->n + 2 <= OTHERS_MAX; i++) {
		all->voters += rows[i].role == MEMBER_VOTER;
		if (rows[i].id == conf->id ||
		    (rows[i].role != MEMBER_VOTER && rows[i].role != MEMBER_LEARNER))
			continue;
		all->of[all->n++].row = rows[i];
		for (uint32_t k = 0; k < conf->peers_n; k++) {
			const struct conf_node *peer = &conf->peers[k];
			if (peer->id != rows[i].id || strcmp(peer->rpc, rows[i].rpc) == 0)
				continue;
			all->of[all->n].row = rows[i];
			memcpy(all->of[all->n++].row.rpc, peer->rpc, sizeof peer->rpc);
			break;
		}
	}
	free(rows);
	return 0;
}

/* The same from the member list in another node's status. */
static void list_members_of(const json_t *status, uint32_t own_id, struct others *all)
{
	const json_t *members = json_object_get(status, "members");

	all->members_index = json_field_count(status, "members_index");
	for (size_t i = 0; i < json_array_size(members) && all->n < OTHERS_MAX; i++) {
		const json_t *member = json_array_get(members, i);
		struct member_row row = {.id = (uint32_t)json_field_count(member, "id")};
		if (!member_role_parse(slice_str(json_field_text(member, "role")), &row.role) ||
		    (row.role != MEMBER_VOTER && row.role != MEMBER_LEARNER))
			continue;
		snprintf(row.name, sizeof row.name, "%s", json_field_text(member, "name"));
		snprintf(row.rpc, sizeof row.rpc, "%s", json_field_text(member, "rpc"));
		key_from_hex(json_field_text(member, "key"), row.key, NULL);
		all->voters += row.role == MEMBER_VOTER;
		if (row.id != own_id)
			all->of[all->n++].row = row;
	}
}

static void on_status(void *ctx, int status, struct slice body)
{
	struct other *o = ctx;

	if (status == 0)
		o->status = json_loadb((const char *)body.p, body.n, 0, NULL);
	if (!o->status)
		err_set(&o->why, status ? status : ERR_PROTOCOL, "%.*s", status ? (int)body.n : 0,
			(const char *)body.p);
	atomic_store(&o->done, true);
}

static bool has_enough(const struct others *all, uint64_t own, uint64_t waited_ms)
{
	unsigned done = 0, same = 1;

	for (unsigned i = 0; i < all->n; i++) {
		const struct other *o = &all->of[i];
		if (!atomic_load(&o->done))
			continue;
		done++;
		if (own == ANY_INCARNATION && o->status && waited_ms >= CONFIRMED_MS)
			return true;
		same += o->row.role == MEMBER_VOTER && incarnation_of_status(o->status).id == own;
	}
	return done == all->n || (own && same > all->voters / 2 && waited_ms >= CONFIRMED_MS);
}

static void ask_all(struct hub *hub, struct others *all, uint64_t own)
{
	uint64_t begun_ms = clock_mono_ms();

	for (unsigned i = 0; i < all->n; i++) {
		struct other *o = &all->of[i];
		struct link_identity expect = {
			.kind = LINK_NODE, .node_id = o->row.id, .role = LINK_ROLE_NODE};
		struct err e;
		memcpy(expect.key, o->row.key, sizeof expect.key);
		memcpy(expect.name, o->row.name, sizeof expect.name);
		if (rpc_conn_new(&o->conn, hub, o->row.rpc, &expect, NULL, NULL, &e) == 0 &&
		    rpc_start(o->conn, RPC_STATUS, NULL, 0, ANSWER_MS, on_status, o, &e) == 0)
			continue;
		o->why = e;
		atomic_store(&o->done, true);
	}
	while (!has_enough(all, own, clock_mono_ms() - begun_ms))
		usleep(POLL_US);
	for (unsigned i = 0; i < all->n; i++) {
		if (all->of[i].conn)
			rpc_conn_free(all->of[i].conn);
	}
}

/* Keeps one entry for each member, preferably one with an answer. */
static void merge_addresses(struct others *all)
{
	unsigned n = 0;

	for (unsigned i = 0; i < all->n; i++) {
		if (n == 0 || all->of[n - 1].row.id != all->of[i].row.id)
			all->of[n++] = all->of[i];
		else if (all->of[n - 1].status)
			json_decref(all->of[i].status);
		else if (all->of[i].status)
			all->of[n - 1] = all->of[i];
	}
	all->n = n;
}

/* own: this node's incarnation id; 0: wait for all members in any case; ANY_INCARNATION: one
 * response is enough. listed_by: a status with the member list to use; NULL: this node's. */
static int ask(const struct agent_conf *conf, uint64_t own, const json_t *listed_by,
	       struct others **ret_all, struct err *e)
{
	struct others *all = calloc(1, sizeof *all);
	struct link_identity self;
	struct hub *hub = NULL;

	if (!all)
		return err_set(e, ERR_NOMEM, "no memory to query the other members");
	int rc = listed_by ? 0 : list_members(conf, all, e);
	if (listed_by)
		list_members_of(listed_by, conf->id, all);
	if (rc == 0 && all->n > 0)
		rc = probe_open_hub(conf, &hub, &self, e);
	if (rc < 0) {
		others_free(all);
		return rc;
	}
	if (hub) {
		ask_all(hub, all, own);
		hub_free(hub);
	}
	merge_addresses(all);
	*ret_all = all;
	return 0;
}

static const json_t *group_of(const struct other *o, size_t group)
{
	return json_array_get(json_object_get(o->status, "groups"), group);
}

/* --- before a start --- */

/* The term of a leader of group 0 that has applied its whole log and has no incarnation; 0: there
 * is none. If a majority is in this term, their cluster has never had an incarnation. */
static uint64_t term_without_incarnation(const struct others *all)
{
	for (unsigned i = 0; i < all->n; i++) {
		const json_t *meta = group_of(&all->of[i], 0);
		if (strcmp(json_field_text(meta, "role"), "leader") == 0 &&
		    json_field_count(meta, "applied") >= json_field_count(meta, "last_index") &&
		    incarnation_of_status(all->of[i].status).id == 0)
			return json_field_count(meta, "term");
	}
	return 0;
}

static int judge_start(const struct agent_conf *conf, const struct incarnation *own,
		       const struct others *all, struct err *e)
{
	uint64_t term = term_without_incarnation(all), theirs = 0;
	unsigned foreign = 0, without = 0;

	for (unsigned i = 0; i < all->n; i++) {
		const struct other *o = &all->of[i];
		struct incarnation its = incarnation_of_status(o->status);
		if (json_is_true(json_object_get(o->status, "removed")) &&
		    its.origin == own->origin && its.generation > own->generation)
			return err_set(e, ERR_REFUSED,
				       "%s belongs to incarnation %" PRIu64 ", which has ended: "
				       "droverd recover has started incarnation %" PRIu64
				       " without this node, and %s runs it. Nothing was changed. "
				       "Add this machine as a new node with an empty directory "
				       "(drover member add); see droverd(8), Incarnations",
				       conf->data, own->id, its.id, o->row.name);
		if (o->row.role != MEMBER_VOTER)
			continue;
		if (incarnation_is_foreign(&its, own)) {
			foreign++;
			theirs = its.id;
		}
		without += term && !its.id && json_field_count(group_of(o, 0), "term") == term;
	}
	int rc = identity_outvoted(conf, own->id, theirs, foreign, all->voters, e);
	return rc ? rc : identity_outvoted(conf, own->id, 0, without, all->voters, e);
}

int other_nodes_check_start(const struct agent_conf *conf, struct settings *settings, struct err *e)
{
	struct identity_label label;
	struct others *all;
	int rc = identity_files_check(conf, &label, e);

	if (rc < 0)
		return rc;
	uint64_t own = label.incarnation.id;
	/* If nobody can be asked, the start itself reports the reason, such as a missing key. */
	if (ask(conf, own ? own : ANY_INCARNATION, NULL, &all, NULL) < 0)
		return 0;
	if (own)
		rc = judge_start(conf, &label.incarnation, all, e);
	for (unsigned i = 0; i < all->n; i++) {
		const json_t *status = all->of[i].status;
		if (own && incarnation_of_status(status).id != own)
			continue;
		settings_offer(settings, json_object_get(status, "settings"));
		if (rc == 0)
			rc = sqlite_versions_check_json(json_object_get(status, "sqlite"), e);
	}
	others_free(all);
	return rc;
}

/* --- before a recovery --- */

/* Prints the member's state. true: it must be stopped first. */
static bool report(const struct other *o)
{
	bool has_data = false, has_leader = false;
	const char *state = "runs without data";
	const json_t *group;

	if (!o->status) {
		printf("  %-8s does not respond: %s\n", o->row.name, o->why.text);
		return false;
	}
	for (size_t g = 0; (group = group_of(o, g)); g++) {
		has_data |= json_field_count(group, "last_index") > 0;
		has_leader |= json_field_count(group, "leader_id") > 0;
	}
	bool recovered = json_is_true(json_object_get(o->status, "removed"));
	if (recovered)
		state = "is serving a cluster that was already recovered without this node";
	else if (has_leader)
		state = "is still serving";
	else if (has_data)
		state = "is still running with its data, without a leader";
	printf("  %-8s %s\n", o->row.name, state);
	return recovered || has_leader || has_data;
}

int other_nodes_check_recover(const struct agent_conf *conf, struct err *e)
{
	char names[160] = "";
	struct others *all;
	size_t n = 0;

	if (ask(conf, 0, NULL, &all, e) < 0)
		return err_wrap(e, "cannot check whether the other nodes are still serving");
	if (all->n > 0)
		printf("The other nodes:\n");
	for (unsigned i = 0; i < all->n; i++) {
		if (report(&all->of[i]) && n < sizeof names)
			n += (size_t)snprintf(names + n, sizeof names - n, "%s%s", n ? ", " : "",
					      all->of[i].row.name);
	}
	others_free(all);
	if (n == 0)
		return 0;
	return err_set(e, ERR_REFUSED,
		       "other nodes are still running (%s), so a recovery could leave two writable "
		       "clusters. Nothing was changed. If a majority of the voters can run, start "
		       "this node instead; otherwise stop those nodes and run this command again",
		       names);
}

/* --- before a repair --- */

/* The voters may have changed while this node was down, so it asks those of the newest list. */
static int ask_current(const struct agent_conf *conf, struct others **ret_all, struct err *e)
{
	const json_t *newest = NULL;
	struct others *known;
	int rc = ask(conf, 0, NULL, &known, e);

	if (rc < 0)
		return rc;
	uint64_t index = known->members_index;
	for (unsigned i = 0; i < known->n; i++) {
		if (json_field_count(known->of[i].status, "members_index") <= index)
			continue;
		newest = known->of[i].status;
		index = json_field_count(newest, "members_index");
	}
	if (!newest) {
		*ret_all = known;
		return 0;
	}
	rc = ask(conf, 0, newest, ret_all, e);
	others_free(known);
	return rc;
}

int other_nodes_check_repair(const struct agent_conf *conf, enum repair_check check, struct err *e)
{
	struct identity_label label = {0};
	struct others *all = NULL;
	int rc;

	if (check == REPAIR_POSSIBLE) {
		all = calloc(1, sizeof *all);
		rc = all ? list_members(conf, all, e)
			 : err_set(e, ERR_NOMEM, "no memory for the list of members");
	} else {
		rc = identity_files_check(conf, &label, e);
		if (rc == 0)
			rc = ask_current(conf, &all, e);
	}
	if (rc < 0) {
		others_free(all);
		e->code = ERR_BUSY;
		return err_wrap(e, "the other nodes cannot be asked");
	}
	merge_addresses(all);
	struct repair_scene scene = {.is_replica = agent_conf_is_replica(conf),
				     .incarnation = label.incarnation.id,
				     .groups_n = conf->shards + 1,
				     .voters_n = all->voters,
				     .others_n = all->n};
	for (unsigned i = 0; i < all->n; i++) {
		const struct other *o = &all->of[i];
		scene.others[i] = (struct repair_other){o->row.id, o->row.name,
							o->row.role == MEMBER_VOTER, o->status};
	}
	rc = repair_rules_judge(&scene, check, e);
	others_free(all);
	return rc;
}
