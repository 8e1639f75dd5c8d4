#include "agent/http/pages.h"

#include "agent/request/local_node.h"
#include "agent/request/report/health.h"
#include "common/clock.h"
#include "common/metrics_text.h"
#include "common/version.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define METRICS_TYPE "text/plain; version=0.0.4; charset=utf-8"

/* Writes ,"problems":[…], or nothing if there are none, so that a healthy node's answer keeps the
 * short form that existing scripts expect. */
static void put_problems(struct buf *b, const struct health *h)
{
	char *text = json_array_size(h->problems) ? json_dumps(h->problems, JSON_COMPACT) : NULL;

	if (text)
		buf_printf(b, ",\"problems\":%s", text);
	free(text);
}

/* For load balancers: should requests be sent here? */
static void answer_health(struct exchange *x, bool or_offline)
{
	struct health h;

	health_look(x->server->service, &h);
	buf_printf(&x->answer, "{\"status\":\"%s\"", health_word(&h, "ok"));
	put_problems(&x->answer, &h);
	buf_printf(&x->answer, "}\n");
	json_decref(h.problems);
	exchange_answer(x, health_ready(&h) || (or_offline && h.offline) ? 200 : 503,
			"application/json");
}

void http_health(struct exchange *x)
{
	answer_health(x, false);
}

void http_serving(struct exchange *x)
{
	answer_health(x, true);
}

/* For supervisors that restart hung agents. A node that waits for others or for disk space is
 * alive, since a restart would not help it. */
void http_alive(struct exchange *x)
{
	buf_printf(&x->answer, "{\"status\":\"alive\"}\n");
	exchange_answer(x, 200, "application/json");
}

void http_healthcheck(struct exchange *x)
{
	struct local_health f;
	struct health h;

	local_health(x->server->service, &f);
	health_look(x->server->service, &h);
	buf_printf(
		&x->answer,
		"{\"status\":\"%s\",\"version\":\"%s\",\"node\":\"%s\",\"node_id\":%u,\"uptime_s\":"
		"%" PRIu64,
		health_word(&h, "healthy"), DROVER_VERSION, x->server->conf->name,
		x->server->conf->id, f.uptime_ms / 1000);
	put_problems(&x->answer, &h);
	buf_printf(&x->answer, "}\n");
	json_decref(h.problems);
	exchange_answer(x, health_ready(&h) ? 200 : 503, "application/json");
}

/* healthy: everything is up; degraded: the cluster works, but nodes are missing or have problems;
 * unavailable: this node knows no leader for some group. */
void http_cluster_health(struct exchange *x)
{
	struct service *svc = x->server->service;
	struct local_health h;
	struct health own;

	local_health(svc, &h);
	health_look(svc, &own);
	bool works = h.groups_led == h.groups;
	buf_printf(&x->answer, "{\"status\":\"%s\",\"cluster\":\"%s\",\"nodes\":[",
		   !works			    ? "unavailable"
		   : h.missing_n || own.is_degraded ? "degraded"
						    : "healthy",
		   x->server->conf->cluster_id);
	for (uint32_t i = 0; i < h.nodes_n; i++)
		buf_printf(&x->answer, "%s{\"id\":%u,\"name\":\"%s\",\"up\":%s,\"well\":%s}",
			   i ? "," : "", h.nodes[i].id, h.nodes[i].name,
			   h.nodes[i].up ? "true" : "false",
			   h.nodes[i].up && health_of_member(svc, h.nodes[i].id) ? "true"
										 : "false");
	buf_printf(&x->answer, "],\"groups\":[");
	for (uint32_t i = 0; i < h.groups; i++)
		buf_printf(&x->answer, "%s{\"group\":%u,\"leader_id\":%u}", i ? "," : "", i,
			   h.leaders[i]);
	buf_printf(&x->answer, "]");
	put_problems(&x->answer, &own);
	buf_printf(&x->answer, "}\n");
	json_decref(own.problems);
	exchange_answer(x, works ? 200 : 503, "application/json");
}

void http_metrics(struct exchange *x)
{
	local_metrics(x->server->service, &x->answer);
	exchange_answer(x, 200, METRICS_TYPE);
}

/* --- HTTP's own metrics --- */

static const uint32_t bounds_us[] = {500,   1000,   2500,   5000,    10000,  25000,
				     50000, 100000, 250000, 1000000, 5000000};
#define BOUNDS (sizeof bounds_us / sizeof bounds_us[0])

void http_measure(struct http_server *s, const struct exchange *x)
{
	uint64_t took_us = clock_mono_us() - x->begun_us;
	size_t i = 0;

	while (i < BOUNDS && took_us > bounds_us[i])
		i++;
	atomic_fetch_add(&s->buckets[i], 1);
	atomic_fetch_add(&s->took_us, took_us);
	atomic_fetch_add(&s->answers[x->status / 100 % 6], 1);
}

void http_metrics_put(void *server, struct buf *b)
{
	struct http_server *s = server;
	const char *name = "drover_http_request_duration_seconds";
	char text[80];
	uint64_t sum = 0;

	metrics_family(b, "drover_http_requests_total", "counter", "HTTP responses.");
	for (unsigned i = 2; i < 6; i++) {
		snprintf(text, sizeof text, "status=\"%uxx\"", i);
		metrics_sample(b, "drover_http_requests_total", text, (double)s->answers[i]);
	}
	metrics_family(b, name, "histogram",
		       "Time from an HTTP request's headers to its response.");
	for (size_t i = 0; i <= BOUNDS; i++) {
		sum += s->buckets[i];
		if (i < BOUNDS)
			buf_printf(b, "%s_bucket{le=\"%g\"} %" PRIu64 "\n", name,
				   bounds_us[i] / 1e6, sum);
	}
	buf_printf(b, "%s_bucket{le=\"+Inf\"} %" PRIu64 "\n%s_sum %.6f\n%s_count %" PRIu64 "\n",
		   name, sum, name, (double)s->took_us / 1e6, name, sum);
	metrics_one(b, "drover_http_connections", "gauge", "Open HTTP connections.",
		    (double)s->connections_n);
	metrics_one(b, "drover_http_dropped_connections_total", "counter",
		    "HTTP connections dropped for being too slow or too large.",
		    (double)s->dropped);
	metrics_one(b, "drover_http_failed_logins_total", "counter", "Failed HTTP logins.",
		    (double)s->logins_failed);
	metrics_one(b, "drover_http_held_bytes", "gauge",
		    "Memory used by HTTP request and response bodies.", (double)s->held);
}
