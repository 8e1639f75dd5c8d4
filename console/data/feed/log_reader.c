#include "console/data/feed/log_reader.h"

#include "common/clock.h"
#include "common/json.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PAGE_BYTES_MAX (80u << 20)
#define STATUS_BYTES_MAX (4u << 20)
#define STATUS_MS 2000
#define RENEW_MS 5000
#define RENEW_SOON_MS 500

void log_reader_init(struct log_reader *r, struct client *c, uint32_t group,
		     const struct conf_node *const *nodes, uint32_t nodes_n)
{
	uint32_t members = 0;

	*r = (struct log_reader){.client = c, .group = group};
	for (uint32_t i = 0; i < nodes_n; i++)
		members += nodes[i]->role != CONF_REPLICA;
	for (uint32_t i = 0; i < nodes_n; i++) {
		if (members == 0 || nodes[i]->role != CONF_REPLICA)
			r->nodes[r->nodes_n++] = nodes[i];
	}
	buf_init(&r->body, PAGE_BYTES_MAX);
}

void log_reader_done(struct log_reader *r)
{
	buf_done(&r->body);
	free(r->members);
}

static bool is_connected(const struct log_reader *r, const struct conf_node *node)
{
	struct rpc_conn *conn = client_conn(r->client, node->id);

	return conn && rpc_conn_is_up(conn);
}

static bool misses_node(const struct log_reader *r)
{
	for (uint32_t i = 0; i < r->nodes_n; i++)
		if (!is_connected(r, r->nodes[i]))
			return true;
	return false;
}

/* Returns the status of the node with the newest list of members; NULL: no node answers. */
static json_t *ask_members(struct log_reader *r)
{
	json_t *newest = NULL;
	struct buf body;

	buf_init(&body, STATUS_BYTES_MAX);
	for (uint32_t i = 0; i < r->nodes_n; i++) {
		buf_clear(&body);
		/* Nodes that are down are skipped, because the feed must not wait for them. */
		if (!is_connected(r, r->nodes[i]) ||
		    client_rpc(r->client, r->nodes[i]->id, RPC_STATUS, (struct slice){0}, STATUS_MS,
			       &body, NULL))
			continue;
		client_discover(r->client, buf_slice(&body));
		json_t *status = json_loadb((const char *)body.data, body.len, 0, NULL);
		if (!newest || json_field_int(status, "members_index") >
				       json_field_int(newest, "members_index")) {
			json_decref(newest);
			newest = status;
		} else {
			json_decref(status);
		}
	}
	buf_done(&body);
	return newest;
}

void log_reader_renew(struct log_reader *r)
{
	json_t *status = ask_members(r);
	const json_t *list = json_object_get(status, "members");
	struct conf_node *members = calloc(CONF_NODES_MAX, sizeof *members);
	uint32_t n = 0, at = 0, now = r->nodes[r->at]->id;

	for (size_t i = 0; members && i < json_array_size(list) && n < CONF_NODES_MAX; i++) {
		const json_t *m = json_array_get(list, i);
		const char *role = json_string_value(json_object_get(m, "role"));
		const char *name = json_string_value(json_object_get(m, "name"));
		json_int_t id = json_integer_value(json_object_get(m, "id"));
		if (!role || (strcmp(role, "voter") != 0 && strcmp(role, "learner") != 0))
			continue;
		members[n].id = (uint32_t)id;
		snprintf(members[n].name, sizeof members[n].name, "%s", name ? name : "");
		at = members[n].id == now ? n : at;
		n++;
	}
	json_decref(status);
	if (n == 0) {
		free(members);
		return;
	}
	for (uint32_t i = 0; i < n; i++)
		r->nodes[i] = &members[i];
	free(r->members);
	r->members = members;
	r->nodes_n = n;
	r->at = at;
}

void log_reader_follow(struct log_reader *r)
{
	uint64_t every_ms = misses_node(r) && !r->renewal_was_slow ? RENEW_SOON_MS : RENEW_MS;
	uint64_t begun_ms = clock_mono_ms();

	if (r->renewed_ms && begun_ms < r->renewed_ms + every_ms)
		return;
	log_reader_renew(r);
	r->renewed_ms = clock_mono_ms();
	r->renewal_was_slow = r->renewed_ms - begun_ms > RENEW_SOON_MS;
}

const struct conf_node *log_reader_node(const struct log_reader *r)
{
	return r->nodes[r->at];
}

bool log_reader_prefer(struct log_reader *r, uint32_t node)
{
	for (uint32_t i = 0; i < r->nodes_n; i++) {
		if (r->nodes[i]->id == node)
			r->at = i;
	}
	return r->nodes[r->at]->id == node;
}

void log_reader_skip(struct log_reader *r)
{
	r->at = (r->at + 1) % r->nodes_n;
}

bool log_reader_may_return(int code)
{
	/* A group that is being stopped answers NOT_LEADER, although reading its log needs no
	 * leader. */
	return code == ERR_NOT_LEADER || code == ERR_UNREACHABLE || code == ERR_CLOSED ||
	       code == ERR_TIMEOUT || code == ERR_BUSY;
}

static int check_incarnation(struct log_reader *r, const struct log_page *page, struct err *e)
{
	if (!r->incarnation)
		r->incarnation = page->incarnation;
	if (page->incarnation == r->incarnation)
		return 0;
	if (!page->incarnation)
		return err_set(e, ERR_BUSY, "%s does not know its cluster's incarnation yet",
			       log_reader_node(r)->name);
	return err_set(e, ERR_REFUSED,
		       "the position belongs to incarnation %" PRIu64
		       ", but %s runs incarnation %" PRIu64
		       ": it is another cluster, or was rebuilt or recovered, and its log does not "
		       "continue from there. Take a new backup and continue from its seq",
		       r->incarnation, log_reader_node(r)->name, page->incarnation);
}

int log_reader_fetch(struct log_reader *r, uint64_t from, uint64_t n, uint32_t wait_ms,
		     struct log_page *ret_page, struct err *e)
{
	struct log_page_request request = {
		.group = r->group,
		.from = from,
		.n = n,
		.wait_ms = wait_ms,
	};
	struct log_page gone = {0};
	struct err foreign = {0};
	int rc = 0;

	for (uint32_t tries = 0; tries < r->nodes_n; tries++) {
		request.node = r->nodes[r->at]->id;
		rc = log_page_fetch(r->client, &request, &r->body, ret_page, e);
		if (rc && !log_reader_may_return(rc))
			return rc;
		if (rc == 0)
			rc = check_incarnation(r, ret_page, e);
		if (rc == ERR_REFUSED)
			check_incarnation(r, ret_page, &foreign);
		if (rc == 0 && (from == UINT64_MAX || from >= ret_page->first_index))
			return 0;
		if (rc == 0 && (!gone.first_index || ret_page->first_index < gone.first_index))
			gone = *ret_page;
		log_reader_skip(r);
	}
	if (!gone.first_index && foreign.code)
		return err_set(e, foreign.code, "%s", foreign.text);
	if (!gone.first_index)
		return rc;
	gone.count = gone.left = 0;
	*ret_page = gone;
	return 0;
}

int log_reader_gone(const struct log_reader *r, uint64_t from, const struct log_page *page,
		    struct err *e)
{
	return err_set(e, ERR_REFUSED,
		       "the changes from seq %" PRIu64
		       " on are no longer available: the log of group %u begins with %" PRIu64
		       "; take a backup ('drover backup' prints its seq) and continue from there",
		       from, r->group, page->first_index);
}
