/* Which nodes there are, how much space they have, and which of them answer. */
#include "console/fs/content_state.h"

#include "common/clock.h"
#include "common/host.h"
#include "common/json.h"
#include "common/proto/member.h"

#include <ifaddrs.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SPACE_US 3000000
#define MEMBERS_US 30000000
#define ASK_MS 2000
#define FULL_BYTES (4ull * CHUNK_BYTES_MAX)

/* --- which machine --- */

static bool is_own_address(const char *host)
{
	struct ifaddrs *all, *at;
	char text[NI_MAXHOST];
	bool own = false;

	if (getifaddrs(&all) != 0)
		return false;
	for (at = all; at && !own; at = at->ifa_next) {
		int family = at->ifa_addr ? at->ifa_addr->sa_family : AF_UNSPEC;
		size_t size = family == AF_INET	   ? sizeof(struct sockaddr_in)
			      : family == AF_INET6 ? sizeof(struct sockaddr_in6)
						   : 0;
		own = size &&
		      getnameinfo(at->ifa_addr, (socklen_t)size, text, sizeof text, NULL, 0,
				  NI_NUMERICHOST) == 0 &&
		      strcmp(text, host) == 0;
	}
	freeifaddrs(all);
	return own;
}

/* "host:port", IPv6 in brackets. Names are not looked up, but this machine's own is known. */
static bool is_near(const char *address)
{
	char host[256], own[256] = "";
	const char *end = strrchr(address, ':');
	size_t n = end ? (size_t)(end - address) : strlen(address);

	if (host_is_loopback(address))
		return true;
	if (n >= 2 && address[0] == '[') {
		address++;
		n -= 2;
	}
	if (n == 0 || n >= sizeof host)
		return false;
	memcpy(host, address, n);
	host[n] = 0;
	gethostname(own, sizeof own - 1);
	return strcmp(host, own) == 0 || is_own_address(host);
}

/* --- the list --- */

unsigned content_node(struct fs_content *c, uint32_t id)
{
	unsigned i = 0;

	while (i < c->nodes_n && c->nodes[i].id != id)
		i++;
	if (i < c->nodes_n || i == DISTRIBUTION_NODES_MAX)
		return i;
	const struct rpc_conn *conn = client_conn(c->client, id);
	c->nodes[i] =
		(struct content_node){.id = id, .near = conn && is_near(rpc_conn_address(conn))};
	c->nodes_n++;
	return i;
}

uint64_t content_members(const struct fs_content *c)
{
	uint64_t set = 0;

	for (unsigned i = 0; i < c->nodes_n; i++)
		set |= (uint64_t)c->nodes[i].member << i;
	return set;
}

void content_nodes_for_distribution(struct fs_content *c, struct distribution_node *ret_nodes)
{
	uint64_t now_us = clock_mono_us();

	for (unsigned i = 0; i < c->nodes_n; i++) {
		const struct content_node *node = &c->nodes[i];
		const struct rpc_conn *conn = client_conn(c->client, node->id);
		ret_nodes[i] = (struct distribution_node){
			.near = node->near,
			.up = conn && rpc_conn_is_up(conn),
			.silent = content_node_is_silent(node, now_us),
			.full = node->full,
			.free_bytes = node->space.free_bytes,
			.zone = node->zone,
		};
	}
}

bool content_node_is_silent(const struct content_node *node, uint64_t now_us)
{
	return node->late ||
	       (node->owes > 0 && now_us > node->silent_us + CONTENT_PATIENCE_MS * 1000);
}

bool content_any_late(const struct fs_content *c)
{
	for (unsigned i = 0; i < c->nodes_n; i++) {
		if (c->nodes[i].late)
			return true;
	}
	return false;
}

void content_node_asked(struct fs_content *c, unsigned node)
{
	if (c->nodes[node].owes++ == 0)
		c->nodes[node].silent_us = clock_mono_us();
}

void content_node_heard(struct fs_content *c, unsigned node, int status)
{
	struct content_node *at = &c->nodes[node];

	at->owes--;
	if (status == ERR_TIMEOUT) {
		at->late = true;
	} else if (status != ERR_UNREACHABLE && status != ERR_CLOSED) {
		at->late = false;
		at->silent_us = clock_mono_us();
	}
	at->full |= status == ERR_DISK_FULL;
}

/* --- members --- */

/* Not from a callback of the network, nor with the lock held. */
static void learn_members(struct fs_content *c, struct slice status)
{
	json_t *root = json_loadb((const char *)status.p, status.n, 0, NULL), *member;
	const json_t *members = json_object_get(root, "members");
	size_t i;

	client_discover(c->client, status);
	pthread_mutex_lock(&c->lock);
	for (unsigned k = 0; json_array_size(members) > 0 && k < c->nodes_n; k++)
		c->nodes[k].member = false;
	json_array_foreach(members, i, member)
	{
		uint32_t id = json_field_count32(member, "id");
		const char *role = json_field_text(member, "role");
		if (id == 0 || (strcmp(role, "voter") != 0 && strcmp(role, "learner") != 0))
			continue;
		unsigned node = content_node(c, id);
		if (node == DISTRIBUTION_NODES_MAX)
			continue;
		c->nodes[node].member = true;
		c->nodes[node].zone = member_zone_number(json_field_text(member, "zone"));
	}
	pthread_mutex_unlock(&c->lock);
	json_decref(root);
}

int content_nodes_find(struct fs_content *c, struct err *e)
{
	struct buf body;
	int rc;

	buf_init(&body, CONTENT_STATUS_BYTES_MAX);
	/* Retry: a node that is down may be asked first, while the others are still connecting. */
	for (unsigned tries = 0;; tries++) {
		buf_clear(&body);
		rc = client_rpc(c->client, 0, RPC_STATUS, slice_str(""), ASK_MS, &body, e);
		if (rc == 0 || tries == 2)
			break;
		usleep(20000);
	}
	if (rc == 0)
		learn_members(c, buf_slice(&body));
	buf_done(&body);
	pthread_mutex_lock(&c->lock);
	if (rc == 0 && content_members(c) == 0)
		rc = err_set(e, ERR_PROTOCOL, "the node's list of members is malformed");
	c->members_us = clock_mono_us();
	pthread_mutex_unlock(&c->lock);
	return rc;
}

void content_nodes_learn(struct fs_content *c)
{
	struct buf status;

	pthread_mutex_lock(&c->lock);
	status = c->status;
	buf_init(&c->status, CONTENT_STATUS_BYTES_MAX);
	pthread_mutex_unlock(&c->lock);
	if (status.len > 0)
		learn_members(c, buf_slice(&status));
	buf_done(&status);
}

static void on_status(void *ctx, int status, struct slice body)
{
	struct fs_content *c = ctx;

	if (status == 0 && content_enter(c)) {
		pthread_mutex_lock(&c->lock);
		buf_clear(&c->status);
		buf_append(&c->status, body.p, body.n);
		pthread_mutex_unlock(&c->lock);
		hub_timer_set(&c->volume->timers, &c->tick, 0);
		content_leave(c);
	}
	content_unref(c);
}

/* --- space --- */

struct space_ask {
	struct fs_content *content;
	unsigned node;
};

/* The lock is held. */
static void take_space(struct fs_content *c, unsigned node, int status, struct slice body)
{
	struct content_node *at = &c->nodes[node];
	struct chunk_space space;

	content_node_heard(c, node, status);
	if (status != 0 || !chunk_space_decode(body, &space))
		return;
	at->space = space;
	at->full = space.free_bytes < FULL_BYTES;
}

static void space_over(struct fs_content *c, unsigned node, int status, struct slice body)
{
	pthread_mutex_lock(&c->lock);
	take_space(c, node, status, body);
	if (--c->space_pending == 0) {
		if (!c->space_known)
			content_job_defer(c);
		c->space_known = true;
		c->space_heard_us = c->space_us;
	}
	pthread_cond_broadcast(&c->changed);
	pthread_mutex_unlock(&c->lock);
	content_unref(c);
}

static void on_space(void *ctx, int status, struct slice body)
{
	struct space_ask ask = *(struct space_ask *)ctx;

	free(ctx);
	space_over(ask.content, ask.node, status, body);
}

static void ask_space(struct fs_content *c, unsigned node, uint32_t id)
{
	struct chunk_request r = {.verb = CHUNK_SPACE, .id.volume = c->volume_number};
	struct space_ask *ask = malloc(sizeof *ask);
	struct rpc_conn *conn = client_conn(c->client, id);
	struct buf b;

	buf_init(&b, 1024);
	chunk_request_put(&b, &r);
	struct slice body = buf_slice(&b);
	atomic_fetch_add(&c->refs, 1);
	if (ask)
		*ask = (struct space_ask){c, node};
	if (!ask || !conn || !buf_ok(&b) ||
	    rpc_start(conn, RPC_CHUNK, &body, 1, ASK_MS, on_space, ask, NULL) != 0) {
		free(ask);
		space_over(c, node, ERR_UNREACHABLE, slice_str(""));
	}
	buf_done(&b);
}

void content_nodes_refresh(struct fs_content *c)
{
	uint32_t ids[DISTRIBUTION_NODES_MAX];
	uint64_t now_us = clock_mono_us();
	struct rpc_conn *up = NULL;

	pthread_mutex_lock(&c->lock);
	unsigned n = c->nodes_n;
	bool space = c->space_pending == 0 && (c->space_wanted || now_us - c->space_us >= SPACE_US);
	c->space_wanted &= !space;
	bool members = now_us - c->members_us >= MEMBERS_US;
	for (unsigned i = 0; i < n; i++) {
		struct rpc_conn *conn = client_conn(c->client, c->nodes[i].id);
		ids[i] = c->nodes[i].member ? c->nodes[i].id : 0;
		up = conn && rpc_conn_is_up(conn) ? conn : up;
		if (!space || !ids[i])
			continue;
		c->space_pending++;
		content_node_asked(c, i);
	}
	if (space)
		c->space_us = now_us;
	if (members)
		c->members_us = now_us;
	pthread_mutex_unlock(&c->lock);
	for (unsigned i = 0; space && i < n; i++) {
		if (ids[i])
			ask_space(c, i, ids[i]);
	}
	if (!members || !up)
		return;
	atomic_fetch_add(&c->refs, 1);
	if (rpc_start(up, RPC_STATUS, NULL, 0, ASK_MS, on_status, c, NULL) != 0)
		content_unref(c);
}
