#include "console/watch/observe/data.h"

#include "common/clock.h"
#include "common/json.h"
#include "common/proto/event_line.h"
#include "console/cluster/cluster.h"
#include "console/cluster/status_upkeep.h"
#include "console/data/feed/log_range.h"
#include "console/data/feed/moment.h"
#include "console/data/feed/namespaces.h"
#include "console/data/sql/query.h"
#include "console/watch/observe/search.h"

#include <string.h>

#define STATUS_MS 1000
#define SUMMARY_BYTES_MAX 65536

const struct field data_fields[] = {
	{"type", "TYPE", FIELD_TEXT, 0},   {"rows", "ROWS", FIELD_COUNT, 0},
	{"bytes", "SIZE", FIELD_BYTES, 0}, {"index_bytes", "INDEXES", FIELD_BYTES, 0},
	{"name", "NAME", FIELD_TEXT, 0},   {0},
};

static const char objects_query[] =
	"WITH s AS MATERIALIZED (SELECT *, iif(type = 'table', bytes, 0) AS data, iif(type = "
	"'table', rows, 0) AS counted FROM system.table_sizes), "
	"o AS (SELECT 'namespace' AS type, n.name AS namespace, NULL AS table_name, n.name AS "
	"name, ifnull(sum(counted), 0) AS rows, ifnull(sum(data), 0) AS bytes, ifnull(sum(bytes - "
	"data), 0) AS index_bytes, ifnull(min(exact), 1) AS exact FROM system.namespaces n LEFT "
	"JOIN s ON s.namespace = n.name WHERE NOT instr(n.name, '~') GROUP BY 2 "
	"UNION ALL SELECT 'table', namespace, table_name, namespace || '.' || table_name, "
	"sum(counted), sum(data), sum(bytes - data), min(exact) FROM s GROUP BY 2, 3 "
	"UNION ALL SELECT type, namespace, table_name, namespace || '.' || table_name || ': ' || "
	"name, rows, bytes, NULL, exact FROM s WHERE type = 'index') "
	"SELECT * FROM o ORDER BY max(bytes + index_bytes) OVER (PARTITION BY namespace) DESC, "
	"namespace, max(bytes + index_bytes) OVER (PARTITION BY namespace, table_name) DESC, "
	"table_name, type DESC, bytes DESC";

static void put_largest(struct buf *b, const json_t *objects)
{
	const json_t *largest = NULL;
	double most = 0;

	for (size_t i = 0; i < json_array_size(objects); i++) {
		const json_t *o = json_array_get(objects, i);
		double bytes = json_field_real(o, "bytes") + json_field_real(o, "index_bytes");
		if (strcmp(json_field_text(o, "type"), "table") == 0 && bytes > most) {
			largest = o;
			most = bytes;
		}
	}

	if (!largest)
		return;
	buf_printf(b, "largest table: %s, %s%lld row%s, ", json_field_text(largest, "name"),
		   json_field_int(largest, "exact") ? "" : "about ",
		   (long long)json_field_int(largest, "rows"),
		   json_field_int(largest, "rows") == 1 ? "" : "s");
	field_put_bytes(b, most);
	buf_put_text(b, " with indexes\n");
}

static json_t *list_disks(const struct cluster_view *view, struct buf *b)
{
	const json_t *fullest = NULL, *first = NULL;
	json_t *disks = json_array();

	for (const struct cluster_node *node = view->nodes; node < view->nodes + view->n; node++) {
		json_t *d = json_object_get(node->status, "disk");
		if (!json_field_count(d, "total_bytes"))
			continue;
		json_object_set_new(d, "node", json_string(node->conf->name));
		json_array_append(disks, d);
		if (!fullest ||
		    json_field_count(d, "free_bytes") < json_field_count(fullest, "free_bytes"))
			fullest = d;
		if (json_field_count(d, "full_in_s") &&
		    (!first ||
		     json_field_count(d, "full_in_s") < json_field_count(first, "full_in_s")))
			first = d;
	}

	if (!fullest)
		return disks;
	buf_printf(b, "fullest disk: %s, ", json_field_text(fullest, "node"));
	field_put_bytes(b, json_field_real(fullest, "free_bytes"));
	buf_put_text(b, " of ");
	field_put_bytes(b, json_field_real(fullest, "total_bytes"));
	if (first) {
		buf_printf(b, " free; %s is full in ", json_field_text(first, "node"));
		field_put_ms(b, json_field_real(first, "full_in_s") * 1000);
	}

	buf_put_text(b, first ? "\n" : " free; no steady growth seen\n");
	return disks;
}

static json_t *continuous_backup(const struct cluster_view *view, const struct cluster_node *asked)
{
	const struct cluster_node *leader = cluster_leader(view, 0);
	const json_t *backup = json_object_get((leader ? leader : asked)->status, "backup");

	if (!json_is_true(json_object_get(backup, "enabled")) ||
	    !json_field_count(backup, "base_us"))
		return NULL;
	return json_pack("{s:f,s:s}", "age_s", json_field_real(backup, "lag_ms") / 1e3, "text",
			 "continuous");
}

static json_t *logged_backup(struct cli *cli, const struct node_set *up, bool *ret_searched)
{
	json_t *query = json_pack("{s:s,s:b,s:[s],s:i}", "what", "log", "events", true, "words",
				  "' " EVENT_LINE_BACKUP, "limit", 1);
	json_t *result = search_logs(cli, query, up, NULL), *backup = NULL;
	const json_t *last = json_array_get(json_object_get(result, "matches"), 0);
	struct slice text = event_line_backup(json_field_text(last, "text"));
	uint64_t at_us, now_us = clock_wall_us();

	if (text.n && moment_parse(json_field_text(last, "time"), &at_us, NULL) == 0)
		backup = json_pack("{s:f,s:s%}", "age_s",
				   now_us > at_us ? (double)(now_us - at_us) / 1e6 : 0, "text",
				   (const char *)text.p, text.n);
	*ret_searched = json_field_count(result, "missing") < up->n;
	json_decref(result);
	json_decref(query);
	return backup;
}

static void put_backup(struct buf *b, const json_t *backup, bool searched)
{
	char age[32];

	output_uptime(json_field_real(backup, "age_s"), age, sizeof age);
	if (backup)
		buf_printf(b, "last backup: %s ago (%s)\n", age, json_field_text(backup, "text"));
	else
		buf_printf(b, "last backup: %s\n",
			   searched ? "none in the nodes' logs"
				    : "unknown, since the nodes' logs cannot be read");
}

/* The namespaces whose logs have no old values. NULL: they cannot be listed. */
static json_t *without_old_values(struct cli *cli, struct buf *b)
{
	json_t *all, *names;
	struct err e;

	if (namespaces_ask(cli->client, cli->conf, &all, &e))
		return NULL;
	names = json_array();
	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *namespace = json_array_get(all, i);
		if (namespaces_lacks_old_values(namespace))
			json_array_append(names, json_object_get(namespace, "name"));
	}
	size_t n = json_array_size(names);
	if (n)
		buf_printf(b, "undo: needs the continuous backup for %s%s, where UNDO is not on\n",
			   json_string_value(json_array_get(names, 0)), n > 1 ? " and others" : "");
	json_decref(all);
	return names;
}

/* The continuous backup has what the nodes have discarded, since its last gap. NULL: a log cannot
 * be read. */
static json_t *undo_reach(struct cli *cli, const struct cluster_view *view,
			  const struct node_set *up, struct buf *b)
{
	const struct cluster_node *leader = cluster_leader(view, 0);
	const json_t *backup = leader ? json_object_get(leader->status, "backup") : NULL;
	uint64_t since_us = 0, saved_us = json_field_count(backup, "gap_us");
	char since[CLOCK_TEXT_BYTES];
	struct err e;
	int rc = 0;

	for (uint32_t group = 1; group <= cli->conf->shards && !rc; group++) {
		struct log_reader r;
		uint64_t oldest_us = 0;
		log_reader_init(&r, cli->client, group, up->nodes, up->n);
		rc = log_range_oldest(&r, &oldest_us, &e);
		log_reader_done(&r);
		since_us = oldest_us > since_us ? oldest_us : since_us;
	}
	saved_us = saved_us ? saved_us : json_field_count(backup, "from_us");
	if (json_field_flag(backup, "enabled") && saved_us && saved_us < since_us)
		since_us = saved_us;
	clock_format_us(since_us, since);
	if (rc)
		buf_put_text(b, "undo: its reach is unknown, since a log cannot be read\n");
	else if (since_us)
		buf_printf(b, "undo: the history reaches back to %.19sZ\n", since);
	else
		buf_put_text(b, "undo: the history reaches back to the first transaction\n");
	return rc ? NULL
		  : json_pack("{s:s?,s:o?}", "since", since_us ? since : NULL, "without_old_values",
			      without_old_values(cli, b));
}

static json_t *first_certificate(const struct cluster_view *view, struct buf *b)
{
	static const char *const kinds[][2] = {{"until_s", "node"},
					       {"authority_until_s", "CA on"},
					       {"https_until_s", "HTTPS on"},
					       {"mysql_until_s", "MySQL on"}};
	json_t *own = status_upkeep_user_certificate(view->conf);
	int64_t first_s = json_field_int(own, "until_s");
	const char *kind = "user", *name = view->conf->user;

	json_decref(own);
	for (const struct cluster_node *node = view->nodes; node < view->nodes + view->n; node++) {
		for (size_t k = 0; k < sizeof kinds / sizeof kinds[0]; k++) {
			int64_t until_s = json_field_int(
				json_object_get(node->status, "certificate"), kinds[k][0]);
			if (!until_s || (first_s && until_s >= first_s))
				continue;
			first_s = until_s;
			kind = kinds[k][1];
			name = node->conf->name;
		}
	}

	if (!first_s) {
		buf_put_text(b, "certificates: none");
		return NULL;
	}

	json_int_t days = (first_s - (int64_t)(clock_wall_us() / 1000000)) / 86400;
	buf_printf(b, "certificates: the first expires in %lld days (%s %s)", days, kind, name);
	return json_pack("{s:I,s:s++}", "days_left", days, "text", kind, " ", name);
}

static uint64_t applied_entries(const struct cluster_node *node)
{
	uint64_t sum = 0;

	for (uint32_t i = 0; node && i < node->said->groups_n; i++)
		sum += node->said->groups[i].applied;
	return sum;
}

static int collect(struct cli *cli, const struct cluster_view *view, json_t **ret_document,
		   struct err *e)
{
	const struct cluster_node *newest = NULL;
	struct node_set up = {0};
	bool searched = true;
	json_t *objects;
	struct buf b;

	for (const struct cluster_node *node = view->nodes; node < view->nodes + view->n; node++) {
		if (!node->said || node->conf->role == CONF_REPLICA)
			continue;
		up.nodes[up.n++] = node->conf;
		if (applied_entries(node) >= applied_entries(newest))
			newest = node;
	}

	if (!newest)
		return err_set(e, ERR_UNREACHABLE, "no node responds; see 'drover status'");
	if (query_run(cli, &(struct query){.node = newest->conf->id, .sql = objects_query},
		      &objects, e))
		return e->code;
	buf_init(&b, SUMMARY_BYTES_MAX);
	put_largest(&b, objects);
	json_t *disks = list_disks(view, &b), *backup = continuous_backup(view, newest);
	if (!backup)
		backup = logged_backup(cli, &up, &searched);
	put_backup(&b, backup, searched);
	json_t *undo = undo_reach(cli, view, &up, &b);
	json_t *certificate = first_certificate(view, &b);
	*ret_document = json_pack("{s:o,s:o,s:o?,s:o?,s:o?,s:o}", "objects", objects, "disks",
				  disks, "backup", backup, "undo", undo, "certificate", certificate,
				  "summary", json_text(buf_slice(&b)));
	buf_done(&b);
	return *ret_document ? 0 : err_set(e, ERR_NOMEM, "no memory for the list of tables");
}

int data_collect(struct cli *cli, json_t **ret_document, struct err *e)
{
	struct cluster_view *view = cluster_look(cli, STATUS_MS, e);
	int rc = view ? collect(cli, view, ret_document, e) : e->code;

	cluster_view_free(view);
	return rc;
}
