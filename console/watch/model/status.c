/* Converts an agent's status to a sample. Live statistics contain only the values that change
 * often; the other values stay as they were. */
#include "console/watch/model/model_state.h"

#include <string.h>

static void take_count(uint64_t *number, const json_t *object, const char *key)
{
	if (json_is_integer(json_object_get(object, key)))
		*number = json_field_count(object, key);
}

static void take_real(double *number, const json_t *object, const char *key)
{
	if (json_is_number(json_object_get(object, key)))
		*number = json_field_real(object, key);
}

/* The leader of a group knows the progress of all other nodes, even of those that receive no
 * messages. */
static void take_followers(struct model *m, const json_t *groups)
{
	for (size_t i = 0; i < json_array_size(groups); i++) {
		const json_t *at = json_array_get(groups, i);
		const json_t *followers = json_object_get(at, "followers");
		uint32_t group = json_field_count32(at, "group");
		if (group >= STATUS_GROUPS_MAX || !json_is_array(followers))
			continue;
		m->reported[group].committed = json_field_count(at, "committed");
		for (size_t k = 0; k < json_array_size(followers); k++) {
			const json_t *its = json_array_get(followers, k);
			int node = model_node_index(m, json_field_count32(its, "id"));
			if (node >= 0)
				m->tracks[node]->lags[group] = (struct lag_reported){
					m->end_us, json_field_count(its, "lag_entries"),
					json_field_real(its, "lag_ms")};
		}
	}
}

/* Like cluster_settle_lag, with the last values that the leaders have reported. */
static void settle_lag(const struct model *m, const struct track *t, struct group_status *g)
{
	const struct lag_reported *reported = &t->lags[g->group];
	uint64_t committed = m->reported[g->group].committed;

	if (g->role == ROLE_LEADER)
		return;
	if (m->end_us < reported->at_us + MODEL_STALE_US)
		group_status_late(g, reported->entries, reported->ms);
	if (g->leader == 0 && committed > g->applied + g->lag_entries)
		g->lag_entries = committed - g->applied;
}

static void take_numbers(struct sample *s, const json_t *status)
{
	const json_t *counters = json_object_get(status, "counters");
	const json_t *commits = json_object_get(status, "commit_us");
	const json_t *log = json_object_get(status, "log");

	take_real(&s->uptime_s, status, "uptime_s");
	take_real(&s->writes_per_s, status, "writes_per_s");
	take_real(&s->reads_per_s, status, "reads_per_s");
	take_count(&s->rss_bytes, status, "rss_bytes");
	take_count(&s->writes, counters, "writes");
	take_count(&s->reads, counters, "reads");
	take_count(&s->sent_bytes, counters, "sent_bytes");
	take_count(&s->received_bytes, counters, "received_bytes");
	take_count(&s->log_bytes, log, "bytes");
	take_count(&s->syncs, log, "syncs");
	if (json_is_object(log)) {
		s->sync_p50_us = json_field_count32(log, "sync_us_p50");
		s->sync_p99_us = json_field_count32(log, "sync_us_p99");
	}
	if (json_is_object(commits)) {
		s->commits = json_field_count32(commits, "count");
		s->commit_p50_us = json_field_count32(commits, "p50");
		s->commit_p99_us = json_field_count32(commits, "p99");
	}
}

/* Whether this is a late report from a process that is already known to have ended or to be
 * paused. */
static bool is_late(const struct track *t, const struct sample *last, const json_t *status)
{
	pid_t pid = (pid_t)(json_field_count(status, "pid") & INT32_MAX);

	if (!last || (last->state != NODE_DOWN && last->state != NODE_PAUSED))
		return false;
	return (pid == 0 || pid == t->pid) && json_field_real(status, "uptime_s") >= last->uptime_s;
}

void status_take(struct model *m, struct track *t, const json_t *status)
{
	const struct sample *last = track_last(t);
	pid_t pid = (pid_t)(json_field_count(status, "pid") & INT32_MAX);

	if (is_late(t, last, status))
		return;
	struct sample_draft *d = draft_begin(m, t, m->end_us);
	d->s.state = NODE_UP;
	d->s.reported = true;
	d->s.lacks = CONTROL_LACKS_NOTHING;
	t->node.why[0] = 0;
	if (pid)
		d->s.pid = t->pid = pid;
	take_numbers(&d->s, status);
	node_status_take(&d->said, status);
	take_followers(m, json_object_get(status, "groups"));
	for (uint32_t i = 0; i < d->said.groups_n; i++)
		settle_lag(m, t, &d->said.groups[i]);
	t->word_us = m->end_us;
	keep_draft(m, t);
}

void status_take_past(struct model *m, struct track *t, const json_t *samples)
{
	struct sample_draft *d = &m->draft;

	for (size_t i = 0; i < json_array_size(samples); i++) {
		const json_t *period = json_array_get(samples, i),
			     *status = json_object_get(period, "status");
		d->s = (struct sample){.at_us = json_field_count(period, "at_us"),
				       .state = NODE_UP,
				       .reported = true,
				       .error = "",
				       .sent_bytes = json_field_count(period, "sent_bytes"),
				       .received_bytes =
					       json_field_count(period, "received_bytes")};
		sample_said(&d->s, &d->said);
		take_numbers(&d->s, status);
		take_numbers(&d->s, period);
		node_status_take(&d->said, status);
		keep_older_draft(m, t, d->s.at_us + json_field_count(period, "for_ms") * 1000);
	}
}
