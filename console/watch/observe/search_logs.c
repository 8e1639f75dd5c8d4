#include "common/json.h"
#include "common/log_search.h"
#include "console/cluster/control/control.h"
#include "console/cluster/logs/log_stream.h"
#include "console/watch/observe/search.h"

#include <limits.h>
#include <string.h>

#define FETCHED_LINES 100000 /* of a node on another host that does not respond */

const struct field search_log_fields[] = {
	{"time", "TIME", FIELD_TIME, 0},   {"node", "NODE", FIELD_NODE, 0},
	{"level", "LEVEL", FIELD_TEXT, 0}, {"part", "PART", FIELD_TEXT, 1},
	{"text", "TEXT", FIELD_TEXT, 0},   {0},
};

struct searching {
	struct cli *cli;
	const json_t *query;
	struct node_set nodes;
	size_t up_n; /* the first nodes respond */
	json_t *parts[CONF_NODES_MAX];
};

static json_t *search_node(const struct searching *s, size_t i)
{
	const struct conf_node *node = s->nodes.nodes[i];
	struct err e = {0}, why = {0};
	json_t *found = NULL;
	char path[PATH_MAX];
	int fd;

	if (i < s->up_n && observe_call(s->cli, node->id, s->query, &found, &e) == 0 &&
	    !json_object_get(found, "in_memory"))
		return found;
	control_path(node, CONTROL_LOG_FILE, path, sizeof path);
	if (!found && conf_is_here(node) && (found = log_search_files(s->query, path))) {
		if (json_field_flag(s->query, "records"))
			json_object_set_new(found, "records",
					    log_search_records(s->query, node->dir));
		return found;
	}
	if (control_of(node)->open_log(node, &(struct control_log){.lines = FETCHED_LINES}, &fd,
				       &why))
		return found ? found
			     : json_pack("{s:o}", "error",
					 json_text(slice_str(e.code ? e.text : why.text)));
	json_t *fetched = log_search_stream(s->query, fd);
	json_object_set(fetched, "records", json_object_get(found, "records"));
	json_decref(found);
	if (json_field_count(fetched, "searched") > FETCHED_LINES / 2)
		json_object_set_new(fetched, "complete", json_false());
	return fetched;
}

static void search_one(void *ctx, size_t i)
{
	struct searching *s = ctx;
	const struct conf_node *node = s->nodes.nodes[i];
	json_t *part = s->parts[i] = search_node(s, i), *matches = json_array();
	const json_t *records = json_object_get(part, "records");
	const char *line;

	for (size_t k = 0;
	     (line = json_string_value(json_array_get(json_object_get(part, "lines"), k))); k++) {
		struct log_parts p;
		log_parts_of(line, &p);
		json_array_append_new(matches, json_pack("{s:s,s:s,s:s,s:s%,s:s,s:O*}", "time",
							 p.when, "node", node->name, "level",
							 log_level_name(p.level), "part", p.part,
							 p.part_n, "text", p.text, "event",
							 json_object_get(records, line)));
	}

	if (json_object_get(part, "in_memory"))
		search_note_discarded(part, s->query);
	json_object_del(part, "lines");
	json_object_set_new(part, "matches", matches);
	json_object_set_new(part, "name", json_string(node->name));
}

static void add_nodes(struct searching *s, const struct node_set *set)
{
	const char *only = json_field_text(s->query, "node");

	for (uint32_t i = 0; set && i < set->n; i++)
		if (!only[0] || strcasecmp(only, set->nodes[i]->name) == 0)
			s->nodes.nodes[s->nodes.n++] = set->nodes[i];
}

json_t *search_logs(struct cli *cli, const json_t *query, const struct node_set *up,
		    const struct node_set *silent)
{
	struct searching s = {.cli = cli, .query = query};
	json_t *parts = json_array();

	add_nodes(&s, up);
	s.up_n = s.nodes.n;
	add_nodes(&s, silent);
	control_each(s.nodes.nodes, s.nodes.n, search_one, &s);
	for (uint32_t i = 0; i < s.nodes.n; i++)
		json_array_append_new(parts, s.parts[i]);
	if (s.nodes.n == 0 && json_object_get(query, "node"))
		json_array_append_new(parts,
				      json_pack("{s:s,s:s}", "name", json_field_text(query, "node"),
						"error", "there is no such node"));
	return search_result(parts, json_field_count(query, "limit"), "lines");
}
