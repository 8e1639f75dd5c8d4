#include "console/proxy/poller.h"

#include "common/container_address.h"
#include "common/listen.h"
#include "common/rpc.h"

#include <netdb.h>
#include <poll.h>
#include <sys/eventfd.h>

#define LEGACY_SLOWDOWN 4
#define REQUEST_MS 10000
/* A node becomes WATCH_BEHIND at a lag of BEHIND_MS and recovers below CAUGHT_UP_MS. The gap keeps
 * a busy node from changing its state back and forth. */
#define BEHIND_MS 2000
#define CAUGHT_UP_MS 200
/* A node that was away does not know the age of the entries that it has missed, so its lag in
 * entries must also fall to this before it counts as ready. */
#define CAUGHT_UP_ENTRIES 1000

/* The hub's threads write a field before they set its flag. */
struct poller {
	const struct poller_options *o;
	struct rpc_conn *conn;
	bool legacy, resolved;
	atomic_bool opened, closed, replied;
	struct err why_closed, why_failed;
	int status;
	struct health_response response;
};

enum watch_state poller_state(const struct health_response *h, enum watch_state before)
{
	if (h->disk_hung)
		return WATCH_HUNG;
	if (h->stopping)
		return WATCH_STOPPING;
	if (h->starting)
		return WATCH_DOWN;
	for (uint32_t g = 0; g < h->groups_n; g++) {
		if (!h->groups[g].leader)
			return WATCH_LEADERLESS;
	}
	if (h->failing || h->lag_ms >= (before == WATCH_BEHIND ? CAUGHT_UP_MS : BEHIND_MS) ||
	    (before != WATCH_READY && h->lag_entries > CAUGHT_UP_ENTRIES))
		return WATCH_BEHIND;
	return WATCH_READY;
}

static struct slice host_of(const char *address)
{
	const char *colon = strrchr(address, ':');
	size_t n = colon ? (size_t)(colon - address) : 0;

	return n > 2 && address[0] == '[' ? slice_of(address + 1, n - 2) : slice_of(address, n);
}

static int resolve(struct slice name, int family, unsigned port, char *ret_address, struct err *e)
{
	struct addrinfo hints = {.ai_family = family, .ai_socktype = SOCK_STREAM}, *found;
	char host[CONF_ADDRESS_MAX], number[CONF_ADDRESS_MAX / 2];

	slice_copy(name, host, sizeof host);
	int rc = getaddrinfo(host, NULL, &hints, &found);
	if (rc == 0) {
		rc = getnameinfo(found->ai_addr, found->ai_addrlen, number, sizeof number, NULL, 0,
				 NI_NUMERICHOST);
		freeaddrinfo(found);
	}
	if (rc)
		return err_set(e, ERR_UNREACHABLE, "cannot resolve %s: %s", host, gai_strerror(rc));
	snprintf(ret_address, CONF_ADDRESS_MAX, strchr(number, ':') ? "[%s]:%u" : "%s:%u", number,
		 port);
	return 0;
}

int poller_mysql_address(const struct health_response *h, const char *dialed, char *ret_address,
			 struct err *e)
{
	struct slice host = host_of(h->mysql);
	int family = slice_is(host, "0.0.0.0") ? AF_INET : AF_UNSPEC;

	if (!h->mysql[0])
		return err_set(e, ERR_UNREACHABLE,
			       "it does not serve MySQL clients; set 'mysql' in its agent.ini");
	/* A container's ports are all published at one host, under their own numbers. */
	if (conf_address_is_any(h->mysql) || slice_eq(host, host_of(h->rpc)))
		host = host_of(dialed);
	else if (conf_address_is_loopback(h->mysql) && !listen_is_local(dialed))
		return err_set(e, ERR_UNREACHABLE,
			       "it serves MySQL clients only on its own machine, at %s; change "
			       "'mysql' in its agent.ini",
			       h->mysql);
	return resolve(host, family, conf_address_port(h->mysql), ret_address, e);
}

static void on_state(void *ctx, struct rpc_conn *conn, bool up, const struct err *why)
{
	struct poller *p = ctx;

	(void)conn;
	if (up) {
		p->opened = true;
	} else if (!p->closed) {
		p->why_closed = *why;
		p->closed = true;
	}
	eventfd_write(p->o->wake, 1);
}

static void on_reply(void *ctx, int status, struct slice body)
{
	struct poller *p = ctx;

	if (status)
		err_quote(&p->why_failed, status, body);
	else if (!health_response_decode(body, &p->response))
		status = err_set(&p->why_failed, ERR_PROTOCOL, "its response is malformed");
	p->status = status;
	p->replied = true;
	eventfd_write(p->o->wake, 1);
}

/* false: the time has passed. */
static bool await_wake(const struct poller *p, uint32_t timeout_ms)
{
	eventfd_t n;

	poll(&(struct pollfd){.fd = p->o->wake, .events = POLLIN}, 1, (int)timeout_ms);
	return eventfd_read(p->o->wake, &n) == 0;
}

static void send_request(struct poller *p)
{
	struct buf b;

	buf_init(&b, HEALTH_REPORT_BYTES_MAX);
	if (!p->legacy)
		p->o->request(p->o->ctx, &b);
	struct slice body = buf_slice(&b);
	p->replied = false;
	int rc = rpc_start(p->conn, p->legacy ? RPC_STATUS : RPC_HEALTH, &body, buf_ok(&b),
			   REQUEST_MS, on_reply, p, &p->why_failed);
	if (rc) {
		p->status = rc;
		p->replied = true;
	}
	buf_done(&b);
}

/* Silence is counted in waits, not by the clock, so that a pause of this process is not blamed on
 * the node. Returns the request's status. */
static int poll_node(struct poller *p, struct poller_result *r)
{
	unsigned waits = 0;

	send_request(p);
	while (!p->replied) {
		if (await_wake(p, WATCH_POLL_MS) || ++waits != WATCH_SILENT_MS / WATCH_POLL_MS)
			continue;
		r->responds = false;
		if (r->state != WATCH_DOWN)
			r->state = WATCH_SILENT;
		err_set(&r->why, ERR_TIMEOUT, "no response for %d ms", WATCH_SILENT_MS);
		p->o->changed(p->o->ctx);
	}
	return p->status;
}

static void take_response(struct poller *p, struct poller_result *r)
{
	r->responds = true;
	r->legacy = p->legacy;
	r->health = p->response;
	r->why.text[0] = 0;
	r->why.code = 0;
	if (r->health.failing)
		err_set(&r->why, ERR_BUSY, "it reports a problem; see 'drover status'");
	if (!p->resolved)
		p->resolved =
			poller_mysql_address(&r->health, p->o->node.rpc, r->mysql, &r->why) == 0;
	r->state = p->resolved ? poller_state(&r->health, r->state) : WATCH_DOWN;
}

/* Returns why it has ended. */
static const struct err *poll_link(struct poller *p, struct poller_result *r)
{
	while (!p->closed) {
		int rc = poll_node(p, r);
		if (rc == ERR_UNSUPPORTED && !p->legacy) {
			log_warn("proxy",
				 "%s runs release 0.3.0 or older; until all nodes are upgraded, "
				 "connections end with their node",
				 p->o->node.name);
			p->legacy = true;
			continue;
		}
		/* The cause of a failed dial is reported just after the request's end. */
		while (rc && !p->opened && !p->closed && await_wake(p, WATCH_SILENT_MS))
			continue;
		if (rc)
			break;
		take_response(p, r);
		await_wake(p, 0); /* the response's own wakeup may be left */
		uint32_t pause_ms = p->o->changed(p->o->ctx);
		if (!pause_ms)
			break;
		if (!p->closed)
			await_wake(p, p->legacy ? pause_ms * LEGACY_SLOWDOWN : pause_ms);
	}
	return p->closed ? &p->why_closed : &p->why_failed;
}

bool poller_run(const struct poller_options *o, struct poller_result *result)
{
	struct link_identity node = {
		.kind = LINK_NODE, .node_id = o->node.id, .role = LINK_ROLE_NODE};
	struct poller p = {.o = o};

	memcpy(node.key, o->node.key, sizeof node.key);
	container_address_add(o->node.name, o->node.rpc);
	if (rpc_conn_new(&p.conn, o->hub, o->node.rpc, &node, on_state, &p, &result->why) == 0)
		result->why = *poll_link(&p, result);
	result->state = WATCH_DOWN;
	result->responds = false;
	o->changed(o->ctx);
	rpc_conn_free(p.conn);
	return p.opened;
}
