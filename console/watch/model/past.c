#include "console/watch/model/past.h"

#include "common/clock.h"
#include "common/json.h"
#include "console/watch/model/model.h"
#include "console/watch/observe/search.h"

#include <string.h>

#define DETAIL 120 /* as the agents' STATUS_HISTORY_DETAIL */
#define DETAIL_MIN 2
#define DETAILED_GROUPS 16 /* of all nodes together; larger clusters get less detail */
#define SAMPLES_AT_ONCE 25 /* so that the console stays responsive */

struct fetching {
	struct cli *cli;
	const struct past_options *o;
	char since[CLOCK_TEXT_BYTES], until[CLOCK_TEXT_BYTES];
};

static void tell(const struct fetching *f, enum news_kind kind, uint32_t node, json_t *take_of)
{
	struct news news = {.at_us = clock_steady_us(), .node = node, .kind = kind, .of = take_of};

	if (take_of)
		f->o->take(f->o->ctx, &news);
	news_done(&news);
}

/* Reports the samples before before_us, the newest first. Returns the time of the oldest. */
static uint64_t fetch_samples(const struct fetching *f, uint32_t from, uint32_t node,
			      uint64_t before_us)
{
	unsigned groups = f->cli->conf->nodes_n * (f->cli->conf->shards + 1);
	unsigned detail = DETAIL_MIN + DETAIL * DETAILED_GROUPS / groups;
	json_t *query = json_pack("{s:s,s:i,s:I,s:i}", "what", "history", "node", (int)node,
				  "span_ms", (json_int_t)f->o->span_ms, "detail", (int)detail);
	json_t *all = NULL;
	uint64_t now_us = clock_steady_us();
	struct err e;

	observe_call(f->cli, from, query, &all, &e);
	for (size_t i = json_array_size(all); i > 0;) {
		json_t *some = json_array();
		while (i > 0 && json_array_size(some) < SAMPLES_AT_ONCE) {
			json_t *sample = json_array_get(all, --i);
			uint64_t at_us = now_us - json_field_count(sample, "age_ms") * 1000;
			if (at_us >= before_us)
				continue;
			before_us = at_us;
			json_object_set_new(sample, "at_us", json_integer((json_int_t)at_us));
			json_array_append(some, sample);
		}

		tell(f, NEWS_PAST, node, json_pack("{s:o}", "samples", some));
	}

	json_decref(all);
	json_decref(query);
	return before_us;
}

static uint32_t id_of(const struct cluster_conf *conf, const char *name)
{
	for (uint32_t i = 0; i < conf->nodes_n; i++)
		if (strcmp(conf->nodes[i].name, name) == 0)
			return conf->nodes[i].id;
	return 0;
}

static void fetch_lines(const struct fetching *f, const struct node_set *set, bool up, bool events,
			unsigned limit)
{
	if (limit == 0)
		return;
	json_t *query =
		json_pack("{s:s,s:b,s:b,s:s,s:s,s:i}", "what", "log", "events", events, "records",
			  true, "since", f->since, "until", f->until, "limit", (int)limit);
	json_t *result = search_logs(f->cli, query, up ? set : NULL, up ? NULL : set);
	const json_t *m;

	for (size_t i = 0; (m = json_array_get(json_object_get(result, "matches"), i)); i++) {
		json_t *line = json_sprintf("%s %-5s %-5s %s", json_field_text(m, "time"),
					    json_field_text(m, "level"), json_field_text(m, "part"),
					    json_field_text(m, "text"));
		tell(f, events ? NEWS_PAST : NEWS_LOG,
		     id_of(f->cli->conf, json_field_text(m, "node")),
		     json_pack("{s:o,s:O*}", "line", line, "event", json_object_get(m, "event")));
	}

	json_decref(result);
	json_decref(query);
}

static void fetch_logs(const struct fetching *f, const struct node_set *set, bool up)
{
	struct node_set remote = {0};

	for (uint32_t i = 0; i < set->n; i++)
		if (!conf_is_here(set->nodes[i]))
			remote.nodes[remote.n++] = set->nodes[i];
	fetch_lines(f, set, up, true, MODEL_EVENTS_MAX / 4);
	fetch_lines(f, &remote, up, false, remote.n * f->o->remote_lines);
}

int past_fetch(struct cli *cli, const struct past_options *o, struct err *e)
{
	struct fetching f = {.cli = cli, .o = o};
	uint64_t now_us = clock_wall_us();
	struct node_set up, silent;

	clock_format(now_us / 1000 > o->span_ms ? now_us - o->span_ms * 1000 : 0, f.since);
	clock_format(now_us, f.until);
	if (observe_nodes(cli, &up, &silent, e))
		return e->code;
	for (uint32_t i = 0; i < up.n; i++) {
		uint32_t id = up.nodes[i]->id;
		uint64_t oldest_us = fetch_samples(&f, id, id, UINT64_MAX);
		if (i > 0)
			fetch_samples(&f, up.nodes[0]->id, id, oldest_us);
	}

	for (uint32_t i = 0; i < silent.n && up.n > 0; i++)
		fetch_samples(&f, up.nodes[0]->id, silent.nodes[i]->id, UINT64_MAX);
	fetch_logs(&f, &up, true);
	fetch_logs(&f, &silent, false);
	return 0;
}
