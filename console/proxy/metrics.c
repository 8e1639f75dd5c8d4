#include "console/proxy/metrics.h"

#include "common/metrics_text.h"
#include "common/thread.h"
#include "common/version.h"

#include <microhttpd.h>
#include <stdlib.h>
#include <unistd.h>

#define CONNECTIONS_MAX 32u
#define IDLE_S 5u
#define TURN_MS 100
#define PAGE_BYTES_MAX (1u << 20)

struct metrics {
	struct MHD_Daemon *daemon;
	struct proxy_watch *watch;
	const struct proxy_counters *counters;
};

static void put_counters(struct buf *b, const struct proxy_counters *c)
{
	const struct {
		const char *name, *type, *help;
		uint64_t value;
	} rows[] = {
		{"drover_proxy_clients", "gauge", "Connected clients.", c->clients},
		{"drover_proxy_waiting_clients", "gauge", "Clients that have no node.", c->waiting},
		{"drover_proxy_accepted_total", "counter", "Accepted connections.", c->accepted},
		{"drover_proxy_refused_total", "counter", "Refused connections.", c->refused},
		{"drover_proxy_inherited_total", "counter",
		 "Connections taken over after a reload.", c->inherited},
		{"drover_proxy_commands_total", "counter", "Commands from clients.", c->commands},
		{"drover_proxy_moves_total", "counter", "Idle sessions moved to a better node.",
		 c->moves},
		{"drover_proxy_failovers_total", "counter", "Sessions whose node failed.",
		 c->failovers},
		{"drover_proxy_repeated_total", "counter", "Commands sent again after a failover.",
		 c->repeated},
		{"drover_proxy_failed_total", "counter",
		 "Commands that the proxy ended with error 1105 or 1290.", c->failed},
		{"drover_proxy_lost_total", "counter",
		 "Connections closed because their session could not move.", c->lost},
		{"drover_proxy_replays_total", "counter",
		 "Lost transactions that were replayed, and went on.", c->replays},
	};
	char label[32];

	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
		metrics_one(b, rows[i].name, rows[i].type, rows[i].help, (double)rows[i].value);
	metrics_family(b, "drover_proxy_replay_failures_total", "counter",
		       "Lost transactions that could not be replayed.");
	for (unsigned i = REPLAY_DIFFERENT; i < REPLAY_FAILURES_END; i++) {
		snprintf(label, sizeof label, "cause=\"%s\"", replay_failure_name(i));
		metrics_sample(b, "drover_proxy_replay_failures_total", label,
			       (double)c->replay_failures[i]);
	}
}

static unsigned usable_nodes(const struct watch_view *v)
{
	unsigned n = 0;

	for (uint32_t i = 0; i < v->nodes_n; i++)
		n += v->nodes[i].state <= WATCH_BEHIND;
	return n;
}

static void put_metrics(struct buf *b, const struct metrics *m, const struct watch_view *v)
{
	uint64_t until_s = watch_certificate_until_s(m->watch);
	char labels[LINK_NAME_MAX + 40];

	metrics_family(b, "drover_proxy_info", "gauge", "The proxy's version.");
	metrics_sample(b, "drover_proxy_info", "version=\"" DROVER_VERSION "\"", 1);
	put_counters(b, m->counters);
	metrics_one(b, "drover_proxy_usable_nodes", "gauge", "Nodes that are ready or behind.",
		    usable_nodes(v));
	metrics_family(b, "drover_proxy_node_state", "gauge", "1 for the state that a node is in.");
	for (const struct watch_node *n = v->nodes; n < v->nodes + v->nodes_n; n++) {
		for (enum watch_state s = WATCH_READY; s <= WATCH_DOWN; s++) {
			snprintf(labels, sizeof labels, "member=\"%s\",state=\"%s\"", n->name,
				 watch_state_name(s));
			metrics_sample(b, "drover_proxy_node_state", labels, n->state == s);
		}
	}
	metrics_family(b, "drover_proxy_node_leads", "gauge", "Data groups that a node leads.");
	for (const struct watch_node *n = v->nodes; n < v->nodes + v->nodes_n; n++) {
		snprintf(labels, sizeof labels, "member=\"%s\"", n->name);
		metrics_sample(b, "drover_proxy_node_leads", labels, __builtin_popcount(n->leads));
	}
	if (until_s)
		metrics_one(b, "drover_proxy_certificate_expiry_timestamp_seconds", "gauge",
			    "When the first of the proxy's certificates expires.", (double)until_s);
}

/* Returns the HTTP status. */
static unsigned put_page(struct buf *b, const struct metrics *m, const char *method,
			 const char *path, const char **type)
{
	struct watch_view v;

	watch_read(m->watch, &v);
	if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0) {
		buf_put_text(b, "use GET or HEAD\n");
		return MHD_HTTP_METHOD_NOT_ALLOWED;
	}
	if (strcmp(path, "/metrics") == 0) {
		*type = "text/plain; version=0.0.4; charset=utf-8";
		put_metrics(b, m, &v);
		return MHD_HTTP_OK;
	}
	if (strcmp(path, "/health") == 0) {
		unsigned usable = usable_nodes(&v);
		*type = "application/json";
		buf_printf(b, "{\"status\":\"%s\",\"nodes\":%u,\"usable_nodes\":%u}\n",
			   usable ? "ok" : "waiting", v.nodes_n, usable);
		return usable ? MHD_HTTP_OK : MHD_HTTP_SERVICE_UNAVAILABLE;
	}
	buf_put_text(b, "not found; a proxy serves /metrics and /health\n");
	return MHD_HTTP_NOT_FOUND;
}

static enum MHD_Result handle(void *ctx, struct MHD_Connection *c, const char *path,
			      const char *method, const char *version, const char *upload,
			      size_t *upload_bytes, void **state)
{
	const char *type = "text/plain";
	struct buf b;

	(void)version, (void)upload, (void)upload_bytes, (void)state;
	buf_init(&b, PAGE_BYTES_MAX);
	unsigned status = put_page(&b, ctx, method, path, &type);
	struct MHD_Response *r =
		buf_ok(&b) ? MHD_create_response_from_buffer(b.len, b.data, MHD_RESPMEM_MUST_COPY)
			   : NULL;
	buf_done(&b);
	if (!r)
		return MHD_NO;
	MHD_add_response_header(r, "Content-Type", type);
	MHD_add_response_header(r, "Allow", "GET, HEAD");
	/* An open connection would keep a scraper from reaching this proxy's successor. */
	MHD_add_response_header(r, "Connection", "close");
	enum MHD_Result result = MHD_queue_response(c, status, r);
	MHD_destroy_response(r);
	return result;
}

static void *run(void *ctx)
{
	const struct metrics *m = ctx;

	while (!m->counters->draining)
		MHD_run_wait(m->daemon, TURN_MS);
	close(MHD_quiesce_daemon(m->daemon));
	for (;;)
		MHD_run_wait(m->daemon, -1);
	return NULL;
}

int proxy_metrics_start(int listener, struct proxy_watch *w, const struct proxy_counters *c,
			struct err *e)
{
	struct metrics *m = malloc(sizeof *m);

	if (!m)
		return err_set(e, ERR_NOMEM, "no memory to serve metrics");
	*m = (struct metrics){.watch = w, .counters = c};
	m->daemon =
		MHD_start_daemon(MHD_USE_EPOLL, 0, NULL, NULL, handle, m, MHD_OPTION_LISTEN_SOCKET,
				 listener, MHD_OPTION_CONNECTION_LIMIT, CONNECTIONS_MAX,
				 MHD_OPTION_CONNECTION_TIMEOUT, IDLE_S, MHD_OPTION_END);
	if (m->daemon)
		return thread_spawn(NULL, "metrics", run, m, e);
	free(m);
	return err_set(e, ERR_IO,
		       "cannot start the HTTP server for metrics; check the limit on open files");
}
