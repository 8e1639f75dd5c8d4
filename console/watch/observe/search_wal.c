#include "common/json.h"
#include "common/proto/tx_position.h"
#include "console/cluster/cluster.h"
#include "console/data/feed/moment.h"
#include "console/data/feed/namespaces.h"
#include "console/data/repository/request.h"
#include "console/watch/observe/search.h"

#include <string.h>

#define STATUS_MS 1000
#define RENAMES_SHOWN 5 /* of each group */

const struct field search_wal_fields[] = {
	{"time", "TIME", FIELD_TIME, 0},
	{"position", "POSITION", FIELD_TEXT, 1},
	{"user", "USER", FIELD_TEXT, 2},
	{"rows", "ROWS", FIELD_COUNT, 3},
	{"table", "TABLE", FIELD_TEXT, 0},
	{"op", "CHANGE", FIELD_TEXT, 0},
	{"key", "KEY", FIELD_TEXT, 0},
	{"values", "VALUES", FIELD_TEXT, 0},
	{0},
};

const struct field search_wal_tsv_fields[] = {
	{"time", "TIME", FIELD_TIME, 0},
	{"group", "GROUP", FIELD_COUNT, 2},
	{"index", "INDEX", FIELD_COUNT, 1},
	{"table", "TABLE", FIELD_TEXT, 0},
	{"op", "CHANGE", FIELD_TEXT, 0},
	{"key", "KEY", FIELD_TEXT, 0},
	{"values", "VALUES", FIELD_TEXT, 0},
	{"position", "POSITION", FIELD_TEXT, 0},
	{"user", "USER", FIELD_TEXT, 0},
	{"rows", "ROWS", FIELD_COUNT, 0},
	{0},
};

/* The first entry of the change's transaction. */
static uint64_t first_entry(const json_t *change)
{
	uint64_t part = json_field_count(change, "part");

	return json_field_count(change, "seq") - (part ? part - 1 : 0);
}

/* Changes of group 0 get no position: restore and undo would take it for one in a data group. */
static json_t *position_json(const json_t *change)
{
	const struct tx_position p = {first_entry(change), json_field_count(change, "tx")};

	return json_field_count(change, "group") ? json_string(tx_position_text(p).text)
						 : json_null();
}

json_t *search_wal_row(const json_t *change)
{
	const char *table = json_field_text(change, "table");
	json_t *values = json_object_get(change, "values");

	if (json_object_get(change, "statement"))
		values = json_incref(json_object_get(change, "statement"));
	else if (json_object_get(change, "whole"))
		values = json_pack("{s:O?,s:O?}", "before", json_object_get(change, "before"),
				   "after", json_object_get(change, "after"));
	else
		values = json_incref(values ? values
					    : json_object_get(change, table[0] ? "after" : "sql"));
	return json_pack("{s:O?,s:O?,s:O?,s:o,s:O?,s:O?,s:o?,s:o,s:O?,s:O?,s:O*}", "time",
			 json_object_get(change, "time"), "group", json_object_get(change, "group"),
			 "index", json_object_get(change, "seq"), "table",
			 json_sprintf("%s%s%s", json_field_text(change, "namespace"),
				      table[0] ? "." : "", table),
			 "op", json_object_get(change, "op"), "key", json_object_get(change, "key"),
			 "values",
			 !values && json_object_get(change, "omitted")
				 ? json_string("(too large; see 'drover wal')")
				 : values,
			 "position", position_json(change), "user", json_object_get(change, "user"),
			 "rows", json_object_get(change, "rows"), "dropped",
			 json_object_get(change, "dropped"));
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

/* A group's matches. Those of a transaction in several entries are added up first. */
struct collecting {
	json_t *matches;
	size_t limit;
	bool folds;
	json_int_t rows_min;
	json_t *sums;	/* totals of the current transaction */
	uint64_t first; /* its first entry; 0: none */
};

static void finish_sums(struct collecting *c)
{
	for (size_t i = 0; i < json_array_size(c->sums); i++) {
		const json_t *change = json_array_get(c->sums, i);
		if (!json_object_get(change, "rows") ||
		    json_field_int(change, "rows") >= c->rows_min)
			json_array_append_new(c->matches, search_wal_row(change));
	}
	json_array_clear(c->sums);
	c->first = 0;
}

static bool is_same(const json_t *a, const json_t *b, const char *key)
{
	return json_equal(json_object_get(a, key), json_object_get(b, key));
}

static void collect(struct collecting *c, json_t *change)
{
	if (first_entry(change) != c->first)
		finish_sums(c);
	if (!c->folds || !json_object_get(change, "parts")) {
		json_array_append_new(c->matches, search_wal_row(change));
		return;
	}
	c->first = first_entry(change);
	for (size_t i = 0; i < json_array_size(c->sums); i++) {
		const json_t *sum = json_array_get(c->sums, i);
		if (!is_same(sum, change, "table") || !is_same(sum, change, "op"))
			continue;
		json_object_set_new(
			change, "rows",
			json_integer(json_field_int(sum, "rows") + json_field_int(change, "rows")));
		json_array_set(c->sums, i, change);
		return;
	}
	json_array_append(c->sums, change);
}

static int ask_backup(struct cli *cli, json_t *query, json_t **ret_found, struct err *e)
{
	const char *prefix = json_field_text(query, "since");
	char since[CLOCK_TEXT_BYTES] = "1970-01-01T00:00:00.000000";
	json_t *namespaces = NULL;
	uint64_t since_us = 0;

	memcpy(since, prefix, strnlen(prefix, sizeof since - 1));
	if (moment_parse(since, &since_us, e) ||
	    namespaces_ask(cli->client, cli->conf, &namespaces, e))
		return e->code;
	json_object_set_new(query, "since_us", json_integer((json_int_t)since_us));
	json_object_set_new(query, "namespaces", namespaces);
	return repository_request(cli, NULL, json_pack("{s:s,s:O}", "op", "search", "query", query),
				  ret_found, e);
}

static void note_progress(json_t *part, json_t *query, const json_t *found)
{
	const char *table = json_field_text(query, "table");
	bool has_words = json_array_size(json_object_get(query, "words"));

	json_object_set(part, "restricted", json_object_get(found, "restricted"));
	json_object_set_new(
		part, "searched",
		json_integer(json_field_int(part, "searched") + json_field_int(found, "searched")));
	json_object_set(part, "complete", json_object_get(found, "complete"));
	if (json_field_text(found, "oldest")[0])
		json_object_set(part, "oldest", json_object_get(found, "oldest"));
	json_object_set(query, "before", json_object_get(found, "before"));
	json_object_set(query, "dropped", json_object_get(found, "dropped"));
	json_object_set(query, "renames", json_object_get(found, "renames"));
	json_object_set(part, "renames", json_object_get(found, "renames"));
	if ((has_words || table[0]) && !json_object_get(found, "renames"))
		json_object_set_new(part, "ignores_renames", json_true());
	if (json_field_flag(found, "unnamed") && (has_words || strchr(table, '.')))
		json_object_set_new(part, "unnamed", json_true());
	json_object_del(part, "discarded");
	if (json_field_flag(found, "complete") && json_field_count(found, "before") > 1 &&
	    !json_field_flag(found, "reaches_since"))
		search_note_discarded(part, query);
}

/* Continues the search until it has enough matches or reaches the beginning. node 0: the backup. */
static int search_source(struct cli *cli, uint32_t node, json_t *query, json_t *part,
			 struct collecting *c, struct err *e)
{
	for (bool complete = false;
	     !complete && json_array_size(c->matches) < c->limit && !cli_interrupted();) {
		json_t *found = NULL;
		json_object_set_new(
			query, "limit",
			json_integer((json_int_t)(c->limit - json_array_size(c->matches))));
		int rc = node ? observe_call(cli, node, query, &found, e)
			      : ask_backup(cli, query, &found, e);
		if (rc)
			return rc;
		bool outdated = !json_object_get(found, "restricted");
		if (outdated && (c->rows_min || json_object_get(query, "user"))) {
			json_decref(found);
			return err_set(e, ERR_UNSUPPORTED,
				       "its agent is too old for user: and rows:; upgrade it");
		}
		c->folds = !outdated && (c->rows_min || json_object_get(query, "fold"));
		const json_t *changes = json_object_get(found, "changes");
		for (size_t i = 0; i < json_array_size(changes); i++)
			collect(c, json_array_get(changes, i));
		if (json_field_count(found, "before") <= c->first)
			finish_sums(c);
		json_object_set_new(part, "outdated", json_boolean(outdated));
		json_object_set_new(part, "backup", json_boolean(!node));
		note_progress(part, query, found);
		complete = json_field_flag(found, "complete");
		json_decref(found);
	}
	return 0;
}

static int search_group(struct cli *cli, const struct cluster_node *node, json_t *query,
			json_t *part, struct err *e)
{
	struct collecting c = {.matches = json_object_get(part, "matches"),
			       .limit = json_field_count(query, "limit"),
			       .rows_min = json_field_int(query, "rows"),
			       .sums = json_array()};
	int rc = search_source(cli, node->conf->id, query, part, &c, e);
	bool has_more = json_field_flag(part, "discarded") && json_field_count(query, "group") &&
			json_is_false(json_object_get(part, "restricted")) &&
			json_field_flag(json_object_get(node->status, "backup"), "enabled");

	if (has_more && !json_object_get(query, "since"))
		json_object_set_new(part, "backup_skipped", json_true());
	else if (has_more && (rc = search_source(cli, 0, query, part, &c, e)))
		rc = rc == ERR_REFUSED ? 0
				       : err_wrap(e, "its older entries are only in the backup");
	if (json_field_flag(part, "complete"))
		finish_sums(&c);
	json_decref(c.sums);
	return rc;
}

static void add_note(json_t *result, json_t *take_note)
{
	json_object_set_new(result, "summary",
			    json_sprintf("%s\n%s", json_field_text(result, "summary"),
					 json_string_value(take_note)));
	json_decref(take_note);
}

/* A table's changes after it has lost the wanted name are not searched, so say where they are.
 * The table's last name is unknown: the search runs backwards, so it has passed any later rename
 * before it learns that the table is wanted. */
static void note_renames(json_t *result, const json_t *renames)
{
	size_t n = json_array_size(renames);

	for (size_t i = 0; i < n && i < RENAMES_SHOWN; i++) {
		const json_t *r = json_array_get(renames, i);
		const struct tx_position p = {json_field_count(r, "seq"),
					      json_field_count(r, "tx")};
		add_note(result,
			 json_sprintf("%s.%s was renamed at %s; table:%s finds its later changes, "
				      "up to any further rename.",
				      json_field_text(r, "namespace"), json_field_text(r, "from"),
				      tx_position_text(p).text, json_field_text(r, "to")));
	}
	if (n > RENAMES_SHOWN)
		add_note(result, json_sprintf("-o json lists all %zu renames.", n));
}

int search_wal(struct cli *cli, const json_t *query, json_t **ret_result, struct err *e)
{
	struct cluster_view *view = cluster_look(cli, STATUS_MS, e);

	if (!view)
		return e->code;
	json_t *parts = json_array(), *own = NULL;
	for (unsigned group = 0; group <= cli->conf->shards; group++) {
		const struct cluster_node *node = best_node(view, group);
		struct err why = {.text = "no node responds"};
		char name[32];
		json_t *previous = own;
		own = json_deep_copy(query);
		json_object_set(own, "dropped", json_object_get(previous, "dropped"));
		json_decref(previous);
		json_t *part =
			json_pack("{s:s,s:[],s:b}", "name", group_label(group, name, sizeof name),
				  "matches", "complete", false);
		json_object_set_new(own, "group", json_integer(group));
		if (!node || search_group(cli, node, own, part, &why))
			json_object_set_new(part, "error", json_text(slice_str(why.text)));
		else
			json_object_set_new(part, "truncated",
					    json_boolean(node_group(node, group)->first > 1));
		json_object_set_new(part, "stale", json_boolean(!cluster_leader(view, group)));
		json_array_append_new(parts, part);
	}

	json_decref(own);
	cluster_view_free(view);
	*ret_result = search_result(parts, json_field_count(query, "limit"), "entries");
	for (size_t i = 0; i < json_array_size(parts); i++)
		note_renames(*ret_result, json_object_get(json_array_get(parts, i), "renames"));
	const char *key = json_field_text(query, "key");
	if (key[0] && !strchr(key, '=') &&
	    !json_array_size(json_object_get(*ret_result, "matches")))
		add_note(*ret_result, json_string("The log may have a row number in place of the "
						  "primary key; try key:COLUMN=VALUE."));
	else if (key[strspn(key, "-0123456789")])
		add_note(*ret_result,
			 json_string("An update or delete may name its row only by the number "
				     "under KEY; search for that to see all changes of the row."));
	if (strchr(key, '='))
		add_note(*ret_result,
			 json_string("Changes from before a column was renamed are found "
				     "only by its old name."));
	return 0;
}
