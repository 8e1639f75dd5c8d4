#include "console/cluster/status_replicas.h"

#include <string.h>

static const struct column columns[] = {
	{"name", "REPLICA", ALIGN_LEFT},     {"source", "FOLLOWS", ALIGN_LEFT},
	{"sync_state", "SYNC", ALIGN_LEFT},  {"retries", "RETRIES", ALIGN_RIGHT},
	{"seq", "SEQ", ALIGN_RIGHT},	     {"source_seq", "SOURCE SEQ", ALIGN_RIGHT},
	{"lag_entries", "LAG", ALIGN_RIGHT}, {"lag_ms", "LAG MS", ALIGN_RIGHT},
	{"group", "GROUP", ALIGN_RIGHT},
};

#define COLUMNS (sizeof columns / sizeof columns[0])

/* The replication state of a replica, for one group or for all data groups. For all, indexes are
 * added and the lag is the largest one. */
struct following {
	int64_t seq, source_seq, lag_entries;
	double lag_ms;
	int64_t copied, to_copy; /* bytes of snapshots in transfer */
};

static const json_t *replication(const struct cluster_node *node)
{
	const json_t *r = json_object_get(node->status, "replication");

	return node->state == NODE_UP && json_is_object(r) ? r : NULL;
}

static void sum_up(const json_t *r, int group, struct following *ret_sum)
{
	const json_t *groups = json_object_get(r, "groups");
	struct following s = {0};

	for (size_t i = 0; i < json_array_size(groups); i++) {
		const json_t *at = json_array_get(groups, i);
		const json_t *snapshot = json_object_get(at, "snapshot");
		int64_t its = json_field_int(at, "group");
		s.copied += json_field_int(snapshot, "done_bytes");
		s.to_copy += json_field_int(snapshot, "total_bytes");
		if (group == REPLICA_ALL_GROUPS ? its == 0 : its != group)
			continue;
		s.seq += json_field_int(at, "seq");
		s.source_seq += json_field_int(at, "source_seq");
		if (json_field_int(at, "lag_entries") > s.lag_entries)
			s.lag_entries = json_field_int(at, "lag_entries");
		if (json_field_real(at, "lag_ms") > s.lag_ms)
			s.lag_ms = json_field_real(at, "lag_ms");
	}
	*ret_sum = s;
}

static void sync_cell(struct output_table *t, const json_t *r, const struct following *s)
{
	const char *state = json_field_text(r, "state");
	enum tint tint = strcmp(state, "synced") == 0	      ? TINT_GOOD
			 : strcmp(state, "disconnected") == 0 ? TINT_BAD
							      : TINT_WARN;

	if (json_is_true(json_object_get(r, "gave_up")))
		table_cell(t, TINT_BAD, "gave up");
	else if (s->to_copy > 0)
		table_cell(t, tint, "%s, copying %.0f %%", state,
			   (double)s->copied * 100.0 / (double)s->to_copy);
	else
		table_cell(t, tint, "%s", state);
}

static const char *source_name(const struct cluster_view *view, const json_t *r)
{
	return cluster_node_name(view, json_field_int(r, "source_id"));
}

static void add_row(struct output_table *t, const struct cluster_view *view,
		    const struct cluster_node *node, int group)
{
	const json_t *r = replication(node);
	struct following s;

	sum_up(r, group, &s);
	table_cell(t, tint_of_node(node->conf->id), "%s", node->conf->name);
	table_cell(t, TINT_PLAIN, "%s", source_name(view, r));
	sync_cell(t, r, &s);
	table_cell(t, TINT_PLAIN, "%lld", (long long)json_field_int(r, "retries"));
	table_cell(t, TINT_PLAIN, "%lld", (long long)s.seq);
	table_cell(t, TINT_PLAIN, "%lld", (long long)s.source_seq);
	enum tint lag = s.lag_entries > CLUSTER_LAG_ENTRIES ? TINT_WARN : TINT_PLAIN;
	table_cell(t, lag, "%lld", (long long)s.lag_entries);
	table_cell(t, lag, "%.1f", s.lag_ms);
	if (group != REPLICA_ALL_GROUPS)
		table_cell(t, TINT_PLAIN, "%d", group);
}

void status_replicas_print(const struct cluster_view *view, bool groups, FILE *f, bool color,
			   const char *eol)
{
	struct output_table *t = table_new(columns, COLUMNS - !groups);

	for (uint32_t i = 0; t && i < view->n; i++) {
		const struct cluster_node *node = &view->nodes[i];
		if (!replication(node))
			continue;
		if (!groups)
			add_row(t, view, node, REPLICA_ALL_GROUPS);
		for (unsigned g = 0; groups && g <= view->conf->shards; g++)
			add_row(t, view, node, (int)g);
	}
	if (t && table_rows(t) > 0) {
		fprintf(f, "%s", eol);
		table_print(t, f, OUTPUT_TABLE, color, eol);
		fprintf(f, "%s", eol);
	}
	table_free(t);
}

void status_replica_cells(struct output_table *t, const struct cluster_view *view,
			  const struct cluster_node *node, int group)
{
	const json_t *r = replication(node);
	struct following s;

	if (!r) {
		for (unsigned i = 0; i < REPLICA_CELLS; i++)
			table_cell(t, TINT_PLAIN, "%s", "");
		return;
	}
	sum_up(r, group, &s);
	table_cell(t, TINT_PLAIN, "%s", json_field_text(r, "state"));
	table_cell(t, TINT_PLAIN, "%s", json_field_int(r, "source_id") ? source_name(view, r) : "");
	table_cell(t, TINT_PLAIN, "%lld", (long long)json_field_int(r, "retries"));
	table_cell(t, TINT_PLAIN, "%lld", (long long)s.seq);
	table_cell(t, TINT_PLAIN, "%lld", (long long)s.source_seq);
}
