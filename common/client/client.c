#include "common/client/impl.h"
#include "common/cond.h"

#include <endian.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define FETCH_MS_MAX 3600000 /* for one part, while its node reports that it is working */

#define TIMEOUT_MS 10000
#define RETRY_MIN_MS 5
#define RETRY_MAX_MS 200
#define CONNECTIONS_MAX 1024
#define HASTEN_MS 10

/* A node's hello tells which node answers at an address. */
static void on_state(void *ctx, struct rpc_conn *conn, bool up, const struct err *why)
{
	struct client_member *n = ctx;
	struct link_identity peer;

	(void)why;
	if (up && rpc_conn_peer(conn, &peer) && peer.kind == LINK_NODE)
		atomic_store(&n->id, peer.node_id);
}

static int conn_make(struct client_member *n, struct rpc_conn **ret_conn, struct err *e)
{
	struct link_identity expect = {.kind = LINK_NODE, .node_id = atomic_load(&n->id)};

	if (n->met) {
		expect.role = LINK_ROLE_NODE;
		memcpy(expect.key, n->key, sizeof expect.key);
	}
	return rpc_conn_new(ret_conn, n->client->hub, n->address, expect.node_id ? &expect : NULL,
			    on_state, n, e);
}

struct rpc_conn *route_conn(struct client *c, unsigned node, unsigned slot)
{
	struct client_member *n = &c->nodes[node];
	struct rpc_conn *conn = atomic_load(&n->conns[slot]);

	if (conn)
		return conn;
	pthread_mutex_lock(&c->lock);
	conn = atomic_load(&n->conns[slot]);
	if (!conn && !atomic_load(&c->freeing) && conn_make(n, &conn, NULL) == 0)
		atomic_store(&n->conns[slot], conn);
	pthread_mutex_unlock(&c->lock);
	/* The first connection was created with the client. */
	return conn ? conn : atomic_load(&n->conns[0]);
}

static void conns_free(struct client *c)
{
	for (unsigned i = 0; i < CLIENT_NODES_MAX; i++) {
		for (unsigned k = 0; c->nodes[i].conns && k < c->connections; k++)
			rpc_conn_free(atomic_load(&c->nodes[i].conns[k]));
		free((void *)c->nodes[i].conns);
	}
}

int client_node_init(struct client *c, unsigned at, const struct link_identity *who,
		     const char *address, struct err *e)
{
	struct client_member *n = &c->nodes[at];
	struct rpc_conn *conn;

	n->client = c;
	atomic_init(&n->id, who->node_id);
	n->met = who->role != 0;
	memcpy(n->key, who->key, sizeof n->key);
	snprintf(n->address, sizeof n->address, "%s", address);
	n->conns = calloc(c->connections, sizeof *n->conns);
	if (!n->conns)
		return err_set(e, ERR_NOMEM, "no memory for connections");
	int rc = conn_make(n, &conn, e);
	if (rc) {
		free((void *)n->conns);
		n->conns = NULL;
		return rc;
	}
	atomic_store(&n->conns[0], conn);
	return 0;
}

static int nodes_init(struct client *c, const struct client_options *o, struct err *e)
{
	for (unsigned i = 0; i < o->nodes_n; i++) {
		struct link_identity who = {.node_id = o->nodes[i].id};
		int rc = client_node_init(c, i, &who, o->nodes[i].address, e);
		if (rc)
			return rc;
		atomic_store(&c->nodes_n, i + 1);
	}
	return 0;
}

static void client_destroy(struct client *c)
{
	conns_free(c);
	for (unsigned i = 0; i < SPACE_BUCKETS; i++) {
		while (c->spaces[i]) {
			struct space *s = c->spaces[i];
			c->spaces[i] = s->next;
			free(s);
		}
	}
	pthread_cond_destroy(&c->changed);
	pthread_mutex_destroy(&c->lock);
	free(c);
}

int client_new(struct client **ret_client, const struct client_options *o, struct err *e)
{
	if (o->nodes_n == 0 || o->nodes_n > CLIENT_NODES_MAX)
		return err_set(e, ERR_INVALID, "a cluster must have 1 to %d nodes, not %zu",
			       CLIENT_NODES_MAX, o->nodes_n);
	if (o->connections > CONNECTIONS_MAX)
		return err_set(e, ERR_INVALID, "at most %d connections to a node", CONNECTIONS_MAX);
	struct client *c = calloc(1, sizeof *c);
	if (!c)
		return err_set(e, ERR_NOMEM, "no memory for a client");
	c->hub = o->hub;
	c->connections = o->connections ? o->connections : 1;
	c->timeout_ms = o->timeout_ms ? o->timeout_ms : TIMEOUT_MS;
	c->retry_min_ms = o->retry_min_ms ? o->retry_min_ms : RETRY_MIN_MS;
	c->retry_max_ms = o->retry_max_ms ? o->retry_max_ms : RETRY_MAX_MS;
	if (c->retry_max_ms < c->retry_min_ms)
		c->retry_max_ms = c->retry_min_ms;
	pthread_mutex_init(&c->lock, NULL);
	cond_init_monotonic(&c->changed);
	int rc = nodes_init(c, o, e);
	if (rc) {
		client_destroy(c);
		return rc;
	}
	*ret_client = c;
	return 0;
}

/* Ends the pauses of requests that wait for their next try, and waits until none is pending. */
static void wait_inactive(struct client *c)
{
	pthread_mutex_lock(&c->lock);
	while (c->active > 0) {
		struct timespec until;
		for (struct caller *k = c->callers; k; k = k->next)
			hub_timer_hasten(&c->hub->timers, &k->retry);
		clock_gettime(CLOCK_MONOTONIC, &until);
		until.tv_nsec += HASTEN_MS * 1000000L;
		if (until.tv_nsec >= 1000000000L) {
			until.tv_sec++;
			until.tv_nsec -= 1000000000L;
		}
		pthread_cond_timedwait(&c->changed, &c->lock, &until);
	}
	pthread_mutex_unlock(&c->lock);
}

void client_free(struct client *c)
{
	if (!c)
		return;
	pthread_mutex_lock(&c->lock);
	atomic_store(&c->freeing, true);
	pthread_mutex_unlock(&c->lock);
	for (unsigned i = 0; i < atomic_load(&c->nodes_n); i++) {
		for (unsigned k = 0; k < c->connections; k++) {
			struct rpc_conn *conn = atomic_load(&c->nodes[i].conns[k]);
			if (conn)
				rpc_conn_stop(conn);
		}
	}
	wait_inactive(c);
	for (struct caller *k = c->callers; k; k = k->next) {
		hub_timer_done(&c->hub->timers, &k->retry);
		k->client = NULL;
	}
	client_destroy(c);
}

bool client_enter(struct client *c)
{
	pthread_mutex_lock(&c->lock);
	bool ok = !atomic_load(&c->freeing);
	c->active += ok;
	pthread_mutex_unlock(&c->lock);
	return ok;
}

void client_leave(struct client *c)
{
	pthread_mutex_lock(&c->lock);
	if (--c->active == 0 && atomic_load(&c->freeing))
		pthread_cond_broadcast(&c->changed);
	pthread_mutex_unlock(&c->lock);
}

struct space *client_space(struct client *c, struct slice name)
{
	unsigned hash = 2166136261u;

	for (size_t i = 0; i < name.n; i++)
		hash = (hash ^ name.p[i]) * 16777619u;
	pthread_mutex_lock(&c->lock);
	struct space **at = &c->spaces[hash % SPACE_BUCKETS], *s = *at;
	while (s && !slice_eq(slice_str(s->name), name))
		s = s->next;
	if (!s && c->spaces_n < SPACES_MAX && (s = calloc(1, sizeof *s))) {
		memcpy(s->name, name.p, name.n);
		atomic_init(&s->leader, -1);
		s->next = *at;
		*at = s;
		c->spaces_n++;
	}
	pthread_mutex_unlock(&c->lock);
	return s;
}

int client_node_by_id(struct client *c, uint32_t id)
{
	unsigned n = atomic_load(&c->nodes_n);
	int at = -1;

	/* A node that has moved is in the list twice. */
	for (unsigned i = 0; id && i < n; i++) {
		if (atomic_load(&c->nodes[i].id) != id)
			continue;
		at = (int)i;
		if (rpc_conn_is_up(atomic_load(&c->nodes[i].conns[0])))
			break;
	}
	return at;
}

int client_node_by_address(struct client *c, struct slice address)
{
	unsigned n = atomic_load(&c->nodes_n);

	for (unsigned i = 0; address.n && i < n; i++) {
		if (slice_eq(slice_str(c->nodes[i].address), address))
			return (int)i;
	}
	return -1;
}

struct rpc_conn *client_conn(struct client *c, uint32_t node_id)
{
	int i = client_node_by_id(c, node_id);

	return i < 0 ? NULL : atomic_load(&c->nodes[i].conns[0]);
}

int client_fetch(struct client *c, struct sql_stream stream, bool cancel, rpc_done *done, void *ctx,
		 struct err *e)
{
	struct rpc_conn *conn = client_conn(c, stream.node);
	uint64_t id = htole64(stream.id);
	uint8_t ends = cancel;
	const struct slice body[] = {slice_of(&id, sizeof id), slice_of(&ends, 1)};

	if (!conn)
		return err_set(e, ERR_UNREACHABLE, "node %u, which has the result, is unknown",
			       stream.node);
	return rpc_start_long(conn, RPC_FETCH, body, 2, c->timeout_ms, FETCH_MS_MAX, done, ctx, e);
}

int client_rpc(struct client *c, uint32_t node_id, unsigned method, struct slice body,
	       uint32_t timeout_ms, struct buf *ret_body, struct err *e)
{
	unsigned n = node_id ? 0 : atomic_load(&c->nodes_n);
	struct rpc_conn *conn = n ? atomic_load(&c->nodes[0].conns[0]) : client_conn(c, node_id);
	int rc = 0;

	if (!conn)
		return err_because(e, ERR_NOT_FOUND, REASON_UNKNOWN_NODE, NULL, "unknown node %u",
				   node_id);
	timeout_ms = timeout_ms ? timeout_ms : c->timeout_ms;
	for (unsigned i = 0; i < n; i++) {
		struct rpc_conn *one = atomic_load(&c->nodes[i].conns[0]);
		if (!rpc_conn_is_up(one))
			continue;
		rc = rpc_wait(one, method, body, timeout_ms, ret_body, e);
		if (rc != ERR_BUSY && rc != ERR_UNREACHABLE) /* else it was not executed */
			return rc;
	}
	return rc ? rc : rpc_wait(conn, method, body, timeout_ms, ret_body, e);
}

void client_stats(const struct client *c, struct client_stats *ret_stats)
{
	struct client *w = (struct client *)(uintptr_t)c;

	*ret_stats = (struct client_stats){
		.requests = atomic_load(&w->requests),
		.resends = atomic_load(&w->resends),
		.redirects = atomic_load(&w->redirects),
		.unknown = atomic_load(&w->unknown),
		.failed = atomic_load(&w->failed),
		.met = atomic_load(&w->met),
	};
}

int caller_new(struct caller **ret_caller, struct client *c, struct err *e)
{
	struct caller *k = calloc(1, sizeof *k);

	if (!k)
		return err_set(e, ERR_NOMEM, "no memory for a caller");
	int rc = hub_timer_init(&c->hub->timers, &k->retry, request_retry, k, e);
	if (rc) {
		free(k);
		return rc;
	}
	k->client = c;
	while (k->id == 0)
		randombytes_buf(&k->id, sizeof k->id);
	buf_init(&k->body, SQL_REQUEST_BYTES_MAX);
	pthread_mutex_lock(&c->lock);
	k->slot = c->callers_made % c->connections;
	k->home = c->callers_made % atomic_load(&c->nodes_n);
	c->callers_made++;
	k->next = c->callers;
	if (k->next)
		k->next->prev = k;
	c->callers = k;
	pthread_mutex_unlock(&c->lock);
	*ret_caller = k;
	return 0;
}

void caller_free(struct caller *k)
{
	if (!k)
		return;
	struct client *c = k->client;
	if (c) {
		hub_timer_done(&c->hub->timers, &k->retry);
		pthread_mutex_lock(&c->lock);
		if (k->prev)
			k->prev->next = k->next;
		else
			c->callers = k->next;
		if (k->next)
			k->next->prev = k->prev;
		pthread_mutex_unlock(&c->lock);
	}
	buf_done(&k->body);
	free(k->seen);
	free(k);
}

uint64_t caller_id(const struct caller *k)
{
	return k->id;
}
