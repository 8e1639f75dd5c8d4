/* Each node has a thread that runs its poller (poller.h), so a slow node or DNS lookup delays no
 * other. One more thread reads and writes files. */
#include "console/proxy/watch.h"

#include "common/cond.h"
#include "common/json.h"
#include "common/thread.h"
#include "common/version.h"
#include "console/proxy/counters.h"
#include "console/proxy/credentials.h"
#include "console/proxy/offer.h"
#include "console/proxy/poller.h"
#include "console/proxy/saved_members.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

/* How long sessions have to move cleanly off a member that was removed. */
#define REMOVED_MS 5000
#define QUICK_REFUSALS 20 /* a node that starts, or a new key, may be refused for a moment */
#define REFUSED_PAUSE_MS 1000
#define SAVE_RETRY_MS 10000
#define LEAVE_MS 300
#define ROUTES_MAX 6 /* two addresses, three keys */

enum phase { RUNNING, DRAINING, STOPPED };

/* Its thread frees it. */
struct watched_peer {
	struct proxy_watch *watch;
	struct watched_peer *next;
	int wake;
	struct poller_result polling; /* for its thread only; the lock guards the rest */
	struct poller_result result;
	struct health_member member;
	bool tried, shown, ends;
	enum watch_state state;
	int logged_error;
	bool logged_response; /* the node was responding when that was logged */
	uint64_t since_ms, removed_ms, report_ms;
	enum phase sent, acknowledged;
};

struct proxy_watch {
	struct proxy_watch_options o;
	struct credentials *credentials;
	struct offer *offer;
	int fd;
	uint64_t started_ms;
	char instance[17], host[HEALTH_TEXT_MAX];

	pthread_mutex_t lock;
	pthread_cond_t changed;
	struct watched_peer *peers; /* by rising id */
	struct health_members members;
	/* A node has confirmed `members`. Until then, the nodes and keys of cluster.ini count
	 * too. */
	bool confirmed;
	bool unsaved, urgent, stopped;
	struct watch_view view;
};

static int add_peer(struct proxy_watch *w, const struct health_member *m, struct err *e);

static void wake_peers(const struct proxy_watch *w)
{
	for (const struct watched_peer *p = w->peers; p; p = p->next)
		eventfd_write(p->wake, 1);
}

/* --- members --- */

static bool knows_more(const struct health_response *a, const struct health_response *b)
{
	if (!a->groups[0].leader != !b->groups[0].leader)
		return a->groups[0].leader;
	if (a->members.incarnation.generation != b->members.incarnation.generation)
		return a->members.incarnation.generation > b->members.incarnation.generation;
	return a->members.index > b->members.index;
}

/* Indexes start again in a cluster that was restored or recovered, so its members are accepted once
 * it has a leader. Without an incarnation, only the leader itself is certainly up to date. */
static bool supersedes(const struct watched_peer *p, const struct health_members *known)
{
	const struct health_response *h = &p->result.health;
	uint64_t id = h->members.incarnation.id;

	if (known->n == 0 || (!id && h->groups[0].leader == p->member.id))
		return true;
	if (id == known->incarnation.id)
		return h->members.index >= known->index;
	return id && h->groups[0].leader;
}

static void learn_members(struct proxy_watch *w)
{
	static struct log_limit limit;
	const struct watched_peer *best = NULL;
	uint64_t left_out;
	struct err e;

	for (const struct watched_peer *p = w->peers; p; p = p->next) {
		if (p->result.responds && !p->ends &&
		    (!best || knows_more(&p->result.health, &best->result.health)))
			best = p;
	}
	if (!best || !supersedes(best, &w->members))
		return;
	const struct health_members *m = &best->result.health.members;
	w->unsaved |= m->incarnation.id != w->members.incarnation.id ||
		      memcmp(m->of, w->members.of, sizeof m->of) != 0;
	w->members = *m;
	w->confirmed |= best->result.health.groups[0].leader != 0;
	for (uint32_t i = 0; i < m->n; i++) {
		if (add_peer(w, &m->of[i], &e) && log_allowed(&limit, &left_out))
			log_error("proxy", "cannot watch %s: %s", m->of[i].name, e.text);
	}
}

/* --- the view --- */

/* A refusal, or a problem of a node that responds, needs an administrator. So these are logged even
 * if the node was down before, while other failures to connect are not. */
static bool has_new_reason(const struct watched_peer *p)
{
	int error = p->result.why.code;

	if (error && p->result.responds)
		return error != p->logged_error || !p->logged_response;
	return error != p->logged_error && (!p->logged_error || error == ERR_AUTH);
}

/* Returns whether the node belongs into the view. */
static bool update_state(struct proxy_watch *w, struct watched_peer *p, uint64_t now_ms)
{
	const struct err *why = &p->result.why;
	enum watch_state state = p->result.state;

	if (w->members.n == 0 || health_members_find(&w->members, p->member.id)) {
		p->removed_ms = 0;
		p->shown = true;
	} else {
		if (!p->removed_ms && p->shown)
			log_info("proxy", "%s is no longer a member", p->member.name);
		if (!p->removed_ms)
			p->removed_ms = now_ms;
		p->shown &= state <= WATCH_STOPPING && now_ms < p->removed_ms + REMOVED_MS;
		state = WATCH_STOPPING;
	}
	p->ends = !p->shown && w->confirmed;
	if (p->shown && (state != p->state || has_new_reason(p))) {
		log_line(state >= WATCH_HUNG ? LOG_WARN : LOG_INFO, "proxy", "%s is %s%s%s",
			 p->member.name, watch_state_name(state), why->code ? ": " : "", why->text);
		p->logged_error = why->code;
		p->logged_response = p->result.responds;
	}
	if (state != p->state)
		p->since_ms = now_ms;
	p->state = state;
	return p->shown;
}

/* Bit g: it leads group g. */
static uint64_t groups_led(const struct proxy_watch *w, const struct watched_peer *p)
{
	const struct health_response *h = &p->result.health;
	uint64_t led = 0;

	for (uint32_t g = 0; g < h->groups_n && p->result.responds; g++) {
		bool leads = h->groups[g].leader == p->member.id;
		for (const struct watched_peer *q = w->peers; q && leads; q = q->next)
			leads = !q->result.responds || q->removed_ms ||
				q->result.health.groups[g].term <= h->groups[g].term;
		led |= (uint64_t)leads << g;
	}
	return led;
}

static void add_node(struct watch_view *v, const struct watched_peer *p, uint64_t led)
{
	const struct poller_result *r = &p->result;
	struct watch_node *node = &v->nodes[v->nodes_n++];

	node->id = p->member.id;
	memcpy(node->name, p->member.name, sizeof node->name);
	memcpy(node->mysql, r->mysql, sizeof node->mysql);
	memcpy(node->print, r->health.print, sizeof node->print);
	node->state = p->state;
	node->since_ms = p->since_ms;
	node->leads = (uint32_t)(led >> 1);
	node->legacy = r->legacy;
	node->tls = credentials_until_s(p->watch->credentials) ||
		    (r->health.needs_tls && !conf_address_is_loopback(r->health.mysql));
	if (r->responds && r->health.request_ms) {
		v->request_ms = r->health.request_ms;
		v->request_bytes = r->health.request_bytes;
		v->mysql_connections = r->health.mysql_connections;
	}
}

static void update_view(struct proxy_watch *w)
{
	uint64_t now_ms = clock_mono_ms(), groups = 0, led = 0;
	struct watch_view v;

	memcpy(&v, &w->view, sizeof v);
	memset(v.nodes, 0, sizeof v.nodes);
	v.nodes_n = 0;
	for (struct watched_peer *p = w->peers; p; p = p->next) {
		if (!update_state(w, p, now_ms) || v.nodes_n == CONF_NODES_MAX)
			continue;
		uint64_t own = groups_led(w, p);
		add_node(&v, p, own);
		led |= own;
		groups |= (UINT64_C(1) << p->result.health.groups_n) - 1;
	}
	if (w->urgent != (led != groups))
		wake_peers(w);
	w->urgent = led != groups;
	if (memcmp(&v, &w->view, sizeof v) != 0) {
		memcpy(&w->view, &v, sizeof v);
		eventfd_write(w->fd, 1);
	}
}

/* --- a node's thread --- */

static void put_report(const struct proxy_watch *w, enum phase phase, struct buf *body)
{
	const struct proxy_counters *c = w->o.counters;
	const struct {
		const char *key;
		uint64_t value;
	} counts[] = {
		{"uptime_ms", clock_mono_ms() - w->started_ms},
		{"certificate_until_s", credentials_until_s(w->credentials)},
		{"mysql_until_s", offer_until_s(w->offer)},
		{"clients", c->clients},
		{"waiting", c->waiting},
		{"accepted", c->accepted},
		{"refused", c->refused},
		{"commands", c->commands},
		{"moves", c->moves},
		{"failovers", c->failovers},
		{"repeated", c->repeated},
		{"failed", c->failed},
		{"lost", c->lost},
		{"replays", c->replays},
	};
	json_t *report = json_pack("{s:s,s:o,s:o,s:s,s:b,s:b}", "instance", w->instance, "host",
				   json_text(slice_str(w->host)), "listen",
				   json_text(slice_str(w->o.listen)), "version", DROVER_VERSION,
				   "draining", phase == DRAINING, "stopped", phase == STOPPED);

	for (size_t i = 0; i < sizeof counts / sizeof *counts; i++)
		json_object_set_new(report, counts[i].key,
				    json_integer((json_int_t)counts[i].value));
	json_object_set_new(report, "authority",
			    json_string(credentials_issuer(w->credentials).hex));
	json_put(body, report);
	json_decref(report);
}

static void on_request(void *ctx, struct buf *body)
{
	struct watched_peer *p = ctx;
	struct proxy_watch *w = p->watch;
	uint64_t now_ms = clock_mono_ms();

	pthread_mutex_lock(&w->lock);
	enum phase phase = w->stopped ? STOPPED : w->o.counters->draining ? DRAINING : RUNNING;
	bool due = phase != p->sent || now_ms >= p->report_ms || !p->result.responds;
	if (due) {
		p->report_ms = now_ms + HEALTH_REPORT_MS;
		put_report(w, phase, body);
	}
	p->sent = phase;
	pthread_mutex_unlock(&w->lock);
}

static uint32_t on_changed(void *ctx)
{
	struct watched_peer *p = ctx;
	struct proxy_watch *w = p->watch;

	pthread_mutex_lock(&w->lock);
	p->result = p->polling;
	p->acknowledged = p->sent;
	p->tried |= p->result.responds;
	learn_members(w);
	update_view(w);
	bool urgent = w->urgent || w->stopped || p->state == WATCH_LEADERLESS;
	uint32_t pause_ms = p->ends ? 0 : urgent ? WATCH_URGENT_MS : WATCH_POLL_MS;
	pthread_cond_broadcast(&w->changed);
	pthread_mutex_unlock(&w->lock);
	return pause_ms;
}

/* The node as cluster.ini has it, which may be a published or forwarded port, or out of date. */
static struct health_member as_configured(const struct proxy_watch *w, struct health_member m)
{
	const struct cluster_conf *conf = w->o.conf;
	const char *first = conf->nodes[0].rpc;

	for (const struct conf_node *n = conf->nodes; n < conf->nodes + conf->nodes_n; n++) {
		if (n->id != m.id)
			continue;
		memcpy(m.rpc, n->rpc, sizeof m.rpc);
		if (!w->confirmed && conf_has_key(n))
			memcpy(m.key, n->key, sizeof m.key);
		return m;
	}
	if (conf->nodes[0].control == CONF_CONTROL_CONTAINER)
		snprintf(m.rpc, sizeof m.rpc, "%.*s:%u", (int)(strrchr(first, ':') - first), first,
			 conf_address_port(m.rpc));
	return m;
}

/* Where cluster.ini and the cluster disagree on address or key, each combination is tried in turn.
 * Returns their number. */
static unsigned list_routes(const struct watched_peer *p,
			    struct health_member ret_routes[ROUTES_MAX])
{
	const struct health_member *m = &p->member;
	unsigned n = 1;

	ret_routes[0] = as_configured(p->watch, *m);
	if (p->watch->o.conf->nodes[0].control != CONF_CONTROL_CONTAINER &&
	    strcmp(ret_routes[0].rpc, m->rpc) != 0) {
		ret_routes[n] = ret_routes[0];
		memcpy(ret_routes[n++].rpc, m->rpc, sizeof m->rpc);
	}
	for (unsigned i = 0, addresses = n; i < 2 * addresses; i++) {
		const uint8_t *key = i < addresses ? m->key : m->former_key;
		if (sodium_is_zero(key, LINK_KEY_BYTES) ||
		    memcmp(ret_routes[0].key, key, LINK_KEY_BYTES) == 0)
			continue;
		ret_routes[n] = ret_routes[i % addresses];
		memcpy(ret_routes[n++].key, key, LINK_KEY_BYTES);
	}
	return n;
}

static struct watched_peer **place_of(struct proxy_watch *w, uint32_t id)
{
	struct watched_peer **at = &w->peers;

	while (*at && (*at)->member.id < id)
		at = &(*at)->next;
	return at;
}

static void *run_peer(void *ctx)
{
	struct watched_peer *p = ctx;
	struct proxy_watch *w = p->watch;
	struct poller_options o = {.hub = credentials_hub(w->credentials),
				   .wake = p->wake,
				   .request = on_request,
				   .changed = on_changed,
				   .ctx = p};
	struct health_member routes[ROUTES_MAX];
	unsigned failures = 0, refusals = 0;

	pthread_mutex_lock(&w->lock);
	while (!p->ends) {
		unsigned routes_n = list_routes(p, routes);
		p->tried |= failures >= routes_n;
		pthread_cond_broadcast(&w->changed);
		pthread_mutex_unlock(&w->lock);
		o.node = routes[failures % routes_n];
		failures += !poller_run(&o, &p->polling);
		refusals = p->polling.why.code == ERR_AUTH ? refusals + 1 : 0;
		usleep(1000 * (refusals > QUICK_REFUSALS ? REFUSED_PAUSE_MS : WATCH_POLL_MS));
		pthread_mutex_lock(&w->lock);
	}
	*place_of(w, p->member.id) = p->next;
	pthread_mutex_unlock(&w->lock);
	close(p->wake);
	free(p);
	return NULL;
}

/* For a known node, a new address or key applies to its next link. */
static int add_peer(struct proxy_watch *w, const struct health_member *m, struct err *e)
{
	struct watched_peer **at = place_of(w, m->id);

	if (*at && (*at)->member.id == m->id) {
		(*at)->member = *m;
		return 0;
	}
	struct watched_peer *p = calloc(1, sizeof *p);
	if (!p)
		return err_set(e, ERR_NOMEM, "no memory to watch a node");
	p->watch = w;
	p->member = *m;
	p->state = p->result.state = p->polling.state = WATCH_DOWN;
	p->since_ms = clock_mono_ms();
	p->wake = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	int rc = p->wake < 0 ? err_sys(e, ERR_IO, errno, "cannot create an eventfd")
			     : thread_spawn(NULL, "watch-node", run_peer, p, e);
	if (rc) {
		if (p->wake >= 0)
			close(p->wake);
		free(p);
		return rc;
	}
	p->next = *at;
	*at = p;
	return 0;
}

/* --- files --- */

static int save_members(struct proxy_watch *w, struct err *e)
{
	pthread_mutex_lock(&w->lock);
	struct health_members m = w->members;
	bool due = w->unsaved;
	w->unsaved = false;
	pthread_mutex_unlock(&w->lock);

	int rc = due ? saved_members_write(w->o.members_path, w->o.conf->id, &m, e) : 0;
	pthread_mutex_lock(&w->lock);
	w->unsaved |= rc != 0;
	pthread_mutex_unlock(&w->lock);
	return rc;
}

static void *run_files(void *ctx)
{
	struct proxy_watch *w = ctx;
	uint64_t retry_ms = 0;
	struct err e;

	for (;; usleep(1000 * WATCH_POLL_MS)) {
		credentials_refresh(w->credentials);
		offer_refresh(w->offer);
		if (clock_mono_ms() < retry_ms)
			continue;
		int rc = save_members(w, &e);
		if (rc && !retry_ms)
			log_warn("proxy",
				 "cannot save the members, so a restart will depend on the nodes "
				 "in %s: %s",
				 w->o.conf->path, e.text);
		retry_ms = rc ? clock_mono_ms() + SAVE_RETRY_MS : 0;
	}
	return NULL;
}

/* --- start and end --- */

static int add_first_peers(struct proxy_watch *w, struct err *e)
{
	const struct cluster_conf *conf = w->o.conf;
	int rc = saved_members_read(w->o.members_path, conf->id, &w->members, e);

	if (rc == ERR_CORRUPT)
		log_warn("proxy", "ignoring the saved members: %s", e->text);
	else if (rc && rc != ERR_NOT_FOUND)
		return rc;
	rc = 0;
	for (const struct conf_node *n = conf->nodes; n < conf->nodes + conf->nodes_n && !rc; n++) {
		struct health_member m = {.id = n->id};
		memcpy(m.name, n->name, sizeof m.name);
		if (n->role == CONF_REPLICA || !conf_has_key(n))
			continue;
		m = as_configured(w, m);
		rc = add_peer(w, &m, e);
	}
	for (uint32_t i = 0; i < w->members.n && !rc; i++)
		rc = add_peer(w, &w->members.of[i], e);
	if (!rc && !w->peers)
		rc = err_set(e, ERR_CONFIG, "%s has no voter or learner with a key", conf->path);
	update_view(w);
	return rc;
}

static bool is_tried(const struct watched_peer *p)
{
	return p->tried || p->ends;
}

static bool knows_of_stop(const struct watched_peer *p)
{
	return p->acknowledged == STOPPED || !p->result.responds || p->result.legacy;
}

static void await_peers(struct proxy_watch *w, bool (*done)(const struct watched_peer *p),
			uint32_t limit_ms)
{
	uint64_t until_ms = clock_mono_ms() + limit_ms;
	const struct watched_peer *p;

	do {
		for (p = w->peers; p && done(p);)
			p = p->next;
	} while (p && cond_wait_until_ms(&w->changed, &w->lock, until_ms) == 0);
}

static int check_accepted(const struct proxy_watch *w, struct err *e)
{
	const struct watched_peer *refuses = NULL;

	for (const struct watched_peer *p = w->peers; p; p = p->next) {
		if (p->result.responds)
			return 0;
		if (p->shown && p->result.why.code == ERR_AUTH)
			refuses = p;
	}
	if (!refuses)
		return 0;
	return err_set(e, ERR_AUTH,
		       "cannot connect to %s as user %s: %s; compare %s with 'drover user list' "
		       "and 'drover member list'",
		       refuses->member.name, w->o.conf->user, refuses->result.why.text,
		       w->o.conf->path);
}

static int init(struct proxy_watch *w, struct err *e)
{
	struct agent_conf *defaults = malloc(sizeof *defaults);

	if (!defaults)
		return err_set(e, ERR_NOMEM, "no memory to watch the cluster");
	agent_conf_defaults(defaults);
	w->view.request_ms = defaults->request_ms;
	w->view.request_bytes = defaults->request_bytes;
	w->view.mysql_connections = defaults->mysql_connections;
	free(defaults);
	int rc = credentials_open(&w->credentials, w->o.conf, e);
	if (rc == 0)
		rc = offer_open(&w->offer, w->o.conf->id, w->o.settings, e);
	if (rc)
		return rc;
	pthread_mutex_init(&w->lock, NULL);
	cond_init_monotonic(&w->changed);
	w->started_ms = clock_mono_ms();
	snprintf(w->instance, sizeof w->instance, "%08x%08x", randombytes_random(),
		 randombytes_random());
	gethostname(w->host, sizeof w->host - 1);
	w->fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	return w->fd < 0 ? err_sys(e, ERR_IO, errno, "cannot create an eventfd") : 0;
}

int watch_start(struct proxy_watch **ret_watch, const struct proxy_watch_options *o, struct err *e)
{
	struct proxy_watch *w = calloc(1, sizeof *w);

	if (!w)
		return err_set(e, ERR_NOMEM, "no memory to watch the cluster");
	w->o = *o;
	int rc = init(w, e);
	if (rc) {
		free(w);
		return rc;
	}
	pthread_mutex_lock(&w->lock);
	rc = add_first_peers(w, e);
	if (rc == 0) {
		await_peers(w, is_tried, WATCH_SILENT_MS);
		rc = check_accepted(w, e);
	}
	if (rc == 0)
		rc = thread_spawn(NULL, "watch-files", run_files, w, e);
	/* After a failure the lock stays held, which keeps the threads from using the options. */
	if (rc)
		return rc;
	pthread_mutex_unlock(&w->lock);
	*ret_watch = w;
	return 0;
}

void watch_leave(struct proxy_watch *w)
{
	pthread_mutex_lock(&w->lock);
	w->stopped = true;
	wake_peers(w);
	await_peers(w, knows_of_stop, LEAVE_MS);
	pthread_mutex_unlock(&w->lock);
}

int watch_fd(const struct proxy_watch *w)
{
	return w->fd;
}

void watch_read(struct proxy_watch *w, struct watch_view *ret_view)
{
	pthread_mutex_lock(&w->lock);
	*ret_view = w->view;
	pthread_mutex_unlock(&w->lock);
}

void watch_secret(struct proxy_watch *w, uint8_t *ret_secret)
{
	credentials_secret(w->credentials, ret_secret);
}

struct offer *watch_offer(const struct proxy_watch *w)
{
	return w->offer;
}

uint64_t watch_certificate_until_s(const struct proxy_watch *w)
{
	uint64_t own_s = credentials_until_s(w->credentials), offered_s = offer_until_s(w->offer);

	return own_s && (!offered_s || own_s < offered_s) ? own_s : offered_s;
}

const char *watch_state_name(enum watch_state state)
{
	static const char *const names[] = {"ready", "behind", "leaderless", "stopping",
					    "hung",  "silent", "down"};

	return names[state];
}
