#include "console/data/verify/digest.h"

#include "common/client_json.h"
#include "common/clock.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <xxhash.h>

#define PAUSE_MS 50
#define NODE_MS 3000 /* maximum wait for a node that does not answer at all */

static uint32_t left_ms(uint64_t deadline_ms, uint32_t most)
{
	uint64_t now_ms = clock_mono_ms(), left = deadline_ms > now_ms ? deadline_ms - now_ms : 1;

	return left < most ? (uint32_t)left : most;
}

/* Returns the id of the group's leader that a node reports; 0: it does not know, or does not
 * answer. */
static uint32_t leader_reported_by(struct client *c, uint32_t node, uint32_t group,
				   uint32_t timeout_ms)
{
	json_t *groups = client_get_json(c, node, RPC_GROUPS, timeout_ms);
	uint32_t leader = (uint32_t)json_field_int(json_find(groups, "group", group), "leader_id");

	json_decref(groups);
	return leader;
}

static int put_barrier_at(struct client *c, uint32_t leader, uint32_t group, uint32_t timeout_ms,
			  uint64_t *ret_index, struct err *e)
{
	uint8_t bytes[16];
	struct buf request = {.data = bytes, .cap = sizeof bytes, .max = sizeof bytes};
	struct buf body;
	int rc;

	wire_varint(&request, group);
	buf_init(&body, 4096);
	rc = client_rpc(c, leader, RPC_BARRIER, buf_slice(&request), timeout_ms, &body, e);
	if (rc == 0) {
		struct rd r = rd_of(buf_slice(&body));
		uint64_t index = rd_varint(&r);
		if (rd_end(&r))
			*ret_index = index;
		else
			rc = err_set(e, ERR_PROTOCOL, "cannot decode the response to a mark");
	}
	buf_done(&body);
	return rc;
}

/* Finds the leader and makes it commit a barrier. Asks one node after the other for the leader,
 * because the first ones may be down. */
static int put_barrier(struct client *c, const struct conf_node *const *nodes, uint32_t n,
		       uint32_t group, uint64_t deadline_ms, bool (*interrupted)(void),
		       uint64_t *ret_index, struct err *e)
{
	struct err why = {0};
	int rc;

	for (uint32_t turn = 0;; turn++) {
		uint32_t leader = leader_reported_by(c, nodes[turn % n]->id, group,
						     left_ms(deadline_ms, 1000));
		if (leader) {
			rc = put_barrier_at(c, leader, group, left_ms(deadline_ms, NODE_MS),
					    ret_index, &why);
			if (rc == 0)
				return 0;
			if (rc == ERR_AUTH || rc == ERR_UNSUPPORTED || rc == ERR_PROTOCOL) {
				*e = why;
				return rc;
			}
		}
		if ((interrupted && interrupted()) || clock_mono_ms() >= deadline_ms)
			return err_set(e, ERR_NO_QUORUM,
				       "group %u has no leader that can be reached to commit a "
				       "mark%s%.300s",
				       group, why.text[0] ? ": " : "", why.text);
		usleep(PAUSE_MS * 1000);
	}
}

static int digest_once(struct client *c, uint32_t group, uint64_t index, uint32_t wait_ms,
		       struct digest_node *row, struct err *e)
{
	uint8_t bytes[40];
	struct buf request = {.data = bytes, .cap = sizeof bytes, .max = sizeof bytes};
	json_t *root;

	wire_varint(&request, group);
	wire_varint(&request, index);
	wire_varint(&request, wait_ms);
	int rc = client_call_json(c, row->node->id, RPC_DIGEST, buf_slice(&request),
				  wait_ms + NODE_MS, &root, e);
	if (rc == 0) {
		row->namespaces = json_incref(json_object_get(root, "namespaces"));
		row->tables = json_incref(json_object_get(root, "tables"));
		row->generated = json_incref(json_object_get(root, "generated"));
		row->part = json_is_true(json_object_get(root, "part"));
		if (!json_is_object(row->namespaces)) {
			json_decref(row->namespaces);
			json_decref(row->tables);
			json_decref(row->generated);
			row->namespaces = row->tables = row->generated = NULL;
			rc = err_set(e, ERR_PROTOCOL, "cannot decode its digest");
		}
		json_decref(root);
	}
	return rc;
}

/* Asks a node until it has the digest. BUSY: it is still computing; TIMEOUT: it has not reached the
 * entry yet. Both are worth waiting for while the node answers. CLOSED: the connection was lost;
 * the next attempt makes a new one. */
static void digest_of(struct client *c, struct digest_group *g, struct digest_node *row,
		      uint64_t deadline_ms, bool (*interrupted)(void))
{
	struct err e = {0};
	int rc, lost = 0;

	for (;;) {
		rc = digest_once(c, g->group, g->index, left_ms(deadline_ms, 1000), row, &e);
		bool gone = rc == ERR_CLOSED || rc == ERR_UNREACHABLE;
		if ((!gone && rc != ERR_BUSY && rc != ERR_TIMEOUT) || (gone && ++lost > 4))
			break;
		if (client_conn(c, row->node->id))
			rpc_conn_nudge(client_conn(c, row->node->id));
		if ((interrupted && interrupted()) || clock_mono_ms() >= deadline_ms)
			break;
		usleep(PAUSE_MS * 1000);
	}
	row->code = rc;
	if (rc)
		snprintf(row->why, sizeof row->why, "%.199s", e.text);
}

static void combine(struct digest_node *row)
{
	char *text = json_dumps(row->namespaces, JSON_COMPACT | JSON_SORT_KEYS);
	XXH128_hash_t hash = {0};

	if (text) {
		hash = XXH3_128bits(text, strlen(text));
		snprintf(row->hex, sizeof row->hex, "%016llx%016llx",
			 (unsigned long long)hash.high64, (unsigned long long)hash.low64);
	}
	free(text);
}

static bool is_listed(const json_t *list, const char *name)
{
	for (size_t i = 0; i < json_array_size(list); i++)
		if (strcmp(json_string_value(json_array_get(list, i)), name) == 0)
			return true;
	return false;
}

/* Adds the namespaces of `row` that are missing or different on another node. */
static void add_different(struct digest_group *g, const struct digest_node *row)
{
	const char *name;
	json_t *hex;

	json_object_foreach(row->namespaces, name, hex)
	{
		bool same = true;
		for (uint32_t i = 0; i < g->n; i++) {
			const struct digest_node *other = &g->nodes[i];
			if (other->namespaces && !other->part)
				same &= json_equal(json_object_get(other->namespaces, name), hex);
		}
		if (!same && !is_listed(g->different, name))
			json_array_append_new(g->different, json_string(name));
	}
}

json_t *digest_tables_differing(const struct digest_group *g, const char *namespace)
{
	json_t *list = json_array();

	for (uint32_t i = 0; i < g->n; i++) {
		json_t *own = json_object_get(g->nodes[i].tables, namespace), *hex;
		const char *name;
		json_object_foreach(own, name, hex)
		{
			bool same = true;
			for (uint32_t k = 0; k < g->n; k++) {
				json_t *all = json_object_get(g->nodes[k].tables, namespace);
				json_t *other = json_object_get(all, name);
				if (all && (other || !g->nodes[k].part))
					same &= json_equal(other, hex);
			}
			if (!same && !is_listed(list, name))
				json_array_append_new(list, json_string(name));
		}
	}
	return list;
}

/* Whether the other node has all tables of this part with equal digests. Also true if it has too
 * many tables to list them. */
static bool tables_are_among(json_t *part, json_t *whole)
{
	const char *name;
	json_t *hex;

	if (!whole)
		return true;
	json_object_foreach(part, name, hex)
	{
		if (!json_equal(json_object_get(whole, name), hex))
			return false;
	}
	return true;
}

/* Compares a replica with filters to a node with all data. */
static void compare_part(struct digest_group *g, struct digest_node *part,
			 const struct digest_node *whole)
{
	const char *name;
	json_t *hex;

	json_object_foreach(part->namespaces, name, hex)
	{
		json_t *other = json_object_get(whole->namespaces, name);
		if (json_equal(other, hex) ||
		    (other && tables_are_among(json_object_get(part->tables, name),
					       json_object_get(whole->tables, name))))
			continue;
		part->differs = g->differs = true;
		if (!is_listed(g->different, name))
			json_array_append_new(g->different, json_string(name));
	}
}

/* Nodes of 0.3.0 and older do not report generated columns. */
static void add_generated(const struct digest_group *g, const struct digest_node *row,
			  const char *namespace, json_t *list)
{
	const char *name;
	json_t *hex;

	json_object_foreach(json_object_get(row->generated, namespace), name, hex)
	{
		for (uint32_t k = 0; k < g->n; k++) {
			json_t *other = json_object_get(
				json_object_get(g->nodes[k].generated, namespace), name);
			if (other && !json_equal(other, hex) && !is_listed(list, name))
				json_array_append_new(list, json_string(name));
		}
	}
}

json_t *digest_generated_differing(const struct digest_group *g, const char *namespace)
{
	json_t *list = json_array();

	for (uint32_t i = 0; i < g->n; i++)
		add_generated(g, &g->nodes[i], namespace, list);
	return list;
}

static void compare_generated(struct digest_group *g, struct digest_node *row)
{
	const char *namespace;
	json_t *tables;

	json_object_foreach(row->generated, namespace, tables)
	{
		json_t *list = json_array();
		add_generated(g, row, namespace, list);
		if (json_array_size(list)) {
			row->differs = g->differs = true;
			if (!is_listed(g->different, namespace))
				json_array_append_new(g->different, json_string(namespace));
		}
		json_decref(list);
	}
}

void digest_compare(struct digest_group *g)
{
	const struct digest_node *first = NULL;

	g->differs = false;
	g->different = json_array();
	for (uint32_t i = 0; i < g->n; i++) {
		struct digest_node *row = &g->nodes[i];
		if (!row->namespaces || row->part)
			continue;
		combine(row);
		if (!first)
			first = row;
		g->differs |= !json_equal(first->namespaces, row->namespaces);
	}
	for (uint32_t i = 0; g->differs && i < g->n; i++) {
		if (!g->nodes[i].namespaces || g->nodes[i].part)
			continue;
		g->nodes[i].differs = true;
		add_different(g, &g->nodes[i]);
	}
	for (uint32_t i = 0; first && i < g->n; i++) {
		if (g->nodes[i].namespaces && g->nodes[i].part)
			compare_part(g, &g->nodes[i], first);
	}
	for (uint32_t i = 0; i < g->n; i++)
		compare_generated(g, &g->nodes[i]);
}

int digest_ask(struct client *c, const struct conf_node *const *nodes, uint32_t n, uint32_t group,
	       uint32_t timeout_ms, bool (*interrupted)(void), struct digest_group *ret_group,
	       struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + timeout_ms;
	struct digest_group *g = ret_group;
	uint64_t index = 0;
	int rc = put_barrier(c, nodes, n, group, deadline_ms, interrupted, &index, e);

	if (rc)
		return rc;
	*g = (struct digest_group){.group = group, .index = index, .n = n};
	for (uint32_t i = 0; i < n; i++) {
		g->nodes[i].node = nodes[i];
		digest_of(c, g, &g->nodes[i], deadline_ms, interrupted);
	}
	digest_compare(g);
	return 0;
}

void digest_group_done(struct digest_group *g)
{
	for (uint32_t i = 0; i < g->n; i++) {
		json_decref(g->nodes[i].namespaces);
		json_decref(g->nodes[i].tables);
		json_decref(g->nodes[i].generated);
	}
	json_decref(g->different);
	g->different = NULL;
	g->n = 0;
}
