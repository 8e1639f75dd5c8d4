#include "common/json.h"
#include "console/cluster/cluster.h"
#include "console/observe/search.h"

#include <string.h>

#define STATUS_MS 1000

const struct field search_wal_fields[] = {
	{"time", "TIME", FIELD_TIME, 0},     {"group", "GROUP", FIELD_COUNT, 2},
	{"index", "INDEX", FIELD_COUNT, 1},  {"table", "TABLE", FIELD_TEXT, 0},
	{"op", "CHANGE", FIELD_TEXT, 0},     {"key", "KEY", FIELD_TEXT, 0},
	{"values", "VALUES", FIELD_TEXT, 0}, {0},
};

json_t *search_wal_row(const json_t *change)
{
	const char *table = json_field_text(change, "table");
	json_t *values = json_object_get(change, "values");

	if (json_object_get(change, "whole"))
		values = json_pack("{s:O?,s:O?}", "before", json_object_get(change, "before"),
				   "after", json_object_get(change, "after"));
	else
		values = json_incref(values ? values
					    : json_object_get(change, table[0] ? "after" : "sql"));
	return json_pack("{s:O?,s:O?,s:O?,s:o,s:O?,s:O?,s:o?}", "time",
			 json_object_get(change, "time"), "group", json_object_get(change, "group"),
			 "index", json_object_get(change, "seq"), "table",
			 json_sprintf("%s%s%s", json_field_text(change, "namespace"),
				      table[0] ? "." : "", table),
			 "op", json_object_get(change, "op"), "key", json_object_get(change, "key"),
			 "values",
			 !values && json_object_get(change, "omitted")
				 ? json_string("(too large; see 'drover wal')")
				 : values);
}

/* Prefers a node that is up to date, then the longest log. A replica may have filters. */
static const struct cluster_node *best_node(const struct cluster_view *view, unsigned group)
{
	const struct cluster_node *best = NULL;

	for (const struct cluster_node *node = view->nodes; node < view->nodes + view->n; node++) {
		const struct group_status *g = node_group(node, group),
					  *b = best ? node_group(best, group) : NULL;
		if (g && node->conf->role != CONF_REPLICA &&
		    (!b || g->applied > b->applied ||
		     (g->applied == b->applied && g->first < b->first)))
			best = node;
	}

	return best;
}

/* Continues the search until it has enough matches or reaches the beginning. */
static int search_group(struct cli *cli, uint32_t node, json_t *query, json_t *part, struct err *e)
{
	json_t *matches = json_object_get(part, "matches"), *found;
	size_t limit = json_field_count(query, "limit");

	while (json_array_size(matches) < limit &&
	       !json_is_true(json_object_get(part, "complete")) && !cli_interrupted()) {
		json_object_set_new(query, "limit",
				    json_integer((json_int_t)(limit - json_array_size(matches))));
		if (observe_call(cli, node, query, &found, e))
			return e->code;
		const json_t *changes = json_object_get(found, "changes");
		for (size_t i = 0; i < json_array_size(changes); i++)
			json_array_append_new(matches, search_wal_row(json_array_get(changes, i)));
		json_object_set_new(part, "searched",
				    json_integer(json_field_int(part, "searched") +
						 json_field_int(found, "searched")));
		json_object_set(part, "complete", json_object_get(found, "complete"));
		if (json_field_text(found, "oldest")[0])
			json_object_set(part, "oldest", json_object_get(found, "oldest"));
		json_object_set(query, "before", json_object_get(found, "before"));
		json_decref(found);
	}

	return 0;
}

int search_wal(struct cli *cli, const json_t *query, json_t **ret_result, struct err *e)
{
	struct cluster_view *view = cluster_look(cli, STATUS_MS, e);

	if (!view)
		return e->code;
	json_t *parts = json_array();
	for (unsigned group = 0; group <= cli->conf->shards; group++) {
		const struct cluster_node *node = best_node(view, group);
		struct err why = {.text = "no node responds"};
		char name[32];
		json_t *own = json_deep_copy(query);
		json_t *part =
			json_pack("{s:s,s:[],s:b}", "name", group_label(group, name, sizeof name),
				  "matches", "complete", false);
		json_object_set_new(own, "group", json_integer(group));
		if (!node || search_group(cli, node->conf->id, own, part, &why))
			json_object_set_new(part, "error", json_text(slice_str(why.text)));
		else
			json_object_set_new(part, "truncated",
					    json_boolean(node_group(node, group)->first > 1));
		json_array_append_new(parts, part);
		json_decref(own);
	}

	cluster_view_free(view);
	*ret_result = search_result(parts, json_field_count(query, "limit"), "entries");
	const char *key = json_field_text(query, "key");
	if (key[strspn(key, "-0123456789")])
		json_object_set_new(
			*ret_result, "summary",
			json_sprintf("%s\nAn update or delete may name its row only by the number "
				     "under KEY; search for that to see all changes of the row.",
				     json_field_text(*ret_result, "summary")));
	return 0;
}
