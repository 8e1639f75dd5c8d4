#include "agent/request/report/replication.h"

#include "agent/request/base/service.h"

#include <stdlib.h>
#include <string.h>

#define REPLICAS_SHOWN_MAX 64

/* null: no filter. */
static json_t *filter_json(const char *list)
{
	char item[CONF_LIST_MAX];
	json_t *names;

	if (strcmp(list, "*") == 0)
		return json_null();
	names = json_array();
	while (conf_list_next(&list, item, sizeof item))
		json_array_append_new(names, json_string(item));
	return names;
}

json_t *replication_json(struct service *svc)
{
	struct replica_state s;
	json_t *groups;

	if (!svc->replica)
		return json_null();
	replica_state(svc->replica, &s);
	groups = json_array();
	for (uint32_t g = 0; g < svc->groups_n; g++) {
		struct replica_group at;
		replica_group(svc->replica, g, &at);
		uint64_t lag = at.source_seq > at.seq ? at.source_seq - at.seq : 0;
		json_t *snapshot =
			at.snapshot
				? json_pack("{s:I,s:I}", "done_bytes", (json_int_t)at.snapshot_done,
					    "total_bytes", (json_int_t)at.snapshot_total)
				: json_null();
		json_array_append_new(groups, json_pack("{s:i,s:I,s:I,s:I,s:f,s:o}", "group",
							(int)g, "seq", (json_int_t)at.seq,
							"source_seq", (json_int_t)at.source_seq,
							"lag_entries", (json_int_t)lag, "lag_ms",
							at.lag_ms, "snapshot", snapshot));
	}
	json_t *source = s.source_id ? json_integer(s.source_id) : json_null();
	double ratio = s.raw_bytes ? (double)s.received_bytes / (double)s.raw_bytes : 0.0;
	return json_pack("{s:o,s:s,s:i,s:b,s:b,s:{s:o,s:o},s:I,s:I,s:f,s:I,s:f,s:f,s:s,s:o}",
			 "source_id", source, "state", sync_state_name(s.state), "retries",
			 (int)s.retries, "gave_up", (int)s.gave_up, "filtered", (int)s.filtered,
			 "filters", "namespaces", filter_json(svc->conf->replica_namespaces),
			 "tables", filter_json(svc->conf->replica_tables), "bytes_received",
			 (json_int_t)s.received_bytes, "bytes_raw", (json_int_t)s.raw_bytes,
			 "compressed_ratio", ratio, "batches", (json_int_t)s.batches, "lag_p50_ms",
			 s.lag_p50_ms, "lag_p99_ms", s.lag_p99_ms, "error", s.error, "groups",
			 groups);
}

static json_t *replica_json(const struct stream_replica *r)
{
	json_t *groups = json_array();

	for (uint32_t g = 0; g < r->groups_n; g++) {
		const struct stream_replica_group *at = &r->groups[g];
		if (!at->subscribed)
			continue;
		uint64_t lag = at->committed > at->acked ? at->committed - at->acked : 0;
		json_array_append_new(groups, json_pack("{s:i,s:I,s:I,s:I,s:I}", "group", (int)g,
							"sent", (json_int_t)at->sent, "acked",
							(json_int_t)at->acked, "credit",
							(json_int_t)at->credit_left, "lag_entries",
							(json_int_t)lag));
	}
	return json_pack("{s:i,s:s,s:b,s:I,s:I,s:o}", "id", (int)r->id, "name", r->name, "filtered",
			 (int)r->filtered, "sent_bytes", (json_int_t)r->sent_bytes, "raw_bytes",
			 (json_int_t)r->raw_bytes, "groups", groups);
}

json_t *replication_replicas_json(struct service *svc)
{
	struct stream_replica *list = calloc(REPLICAS_SHOWN_MAX, sizeof *list);
	size_t count =
		list && svc->stream ? stream_source_list(svc->stream, list, REPLICAS_SHOWN_MAX) : 0;
	json_t *all = json_array();

	for (size_t i = 0; i < count; i++)
		json_array_append_new(all, replica_json(&list[i]));
	free(list);
	return all;
}
