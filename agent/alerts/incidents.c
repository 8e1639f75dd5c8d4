#include "agent/alerts/incidents.h"

#include "common/json.h"

#include <sys/param.h>
#include <xxhash.h>

/* All nodes must drop the same incident, or they would pass it back and forth. */
static bool drops_before(const struct alert_incident *a, const struct alert_incident *b)
{
	if (a->closed == b->closed)
		return strcmp(a->id, b->id) < 0;
	return a->closed && (!b->closed || a->closed < b->closed);
}

void incidents_merge(struct incidents *all, const struct alert_incident *one)
{
	struct alert_incident *oldest = all->list;

	for (struct alert_incident *i = all->list; i < all->list + all->n; i++) {
		if (strcmp(i->id, one->id) == 0) {
			i->closed = MAX(i->closed, one->closed);
			i->until_us = MAX(i->until_us, one->until_us);
			i->sent = MAX(i->sent, one->sent);
			return;
		}
		if (drops_before(i, oldest))
			oldest = i;
	}
	if (all->n < INCIDENTS_MAX)
		all->list[all->n++] = *one;
	else if (drops_before(oldest, one))
		*oldest = *one;
}

uint64_t incidents_next_time(const struct incidents *all)
{
	uint64_t last = 0;

	for (const struct alert_incident *i = all->list; i < all->list + all->n; i++)
		last = MAX(last, i->closed ? i->closed : i->opened);
	return last + 1;
}

size_t incidents_count_open(const struct incidents *all)
{
	size_t n = 0;

	for (size_t i = 0; i < all->n; i++)
		n += !all->list[i].closed;
	return n;
}

static int unsent(const struct alert_incident *i)
{
	return (i->closed ? SENT_RESOLVED : SENT_FIRING) - (int)i->sent;
}

size_t incidents_count_unsent(const struct incidents *all)
{
	size_t n = 0;

	for (size_t i = 0; i < all->n; i++)
		n += (size_t)unsent(&all->list[i]);
	return n;
}

static uint64_t due(const struct alert_incident *i)
{
	return i->sent == SENT_NOTHING ? i->opened : i->closed;
}

const struct alert_incident *incidents_first_unsent(const struct incidents *all)
{
	const struct alert_incident *first = NULL;

	for (const struct alert_incident *i = all->list; i < all->list + all->n; i++) {
		if (unsent(i) && (!first || due(i) < due(first)))
			first = i;
	}
	return first;
}

int64_t incidents_digest(const struct incidents *all)
{
	uint64_t sum = 0;

	for (const struct alert_incident *i = all->list; i < all->list + all->n; i++)
		sum += XXH64(i->id, strlen(i->id), i->closed << 2 | i->sent);
	return (int64_t)(sum >> 1);
}

json_t *incidents_json(const struct incidents *all)
{
	json_t *array = json_array();

	for (const struct alert_incident *i = all->list; i < all->list + all->n; i++) {
		const struct incident_cause *c = &i->cause;
		json_t *o = json_pack(
			"{s:s,s:s,s:I,s:I,s:s,s:o,s:o,s:i,s:i,s:I,s:I,s:I,s:I,s:i}", "id", i->id,
			"condition", condition_rows[c->kind].name, "subject",
			(json_int_t)c->subject, "node_id", (json_int_t)c->node, "node",
			c->node_name, "detail", json_text(slice_str(c->detail)), "remedy",
			json_text(slice_str(c->remedy)), "voters", (int)i->voters, "working",
			(int)i->working, "opened", (json_int_t)i->opened, "closed",
			(json_int_t)i->closed, "since_us", (json_int_t)i->since_us, "until_us",
			(json_int_t)i->until_us, "sent", (int)i->sent);
		json_array_append_new(array, o);
	}
	return array;
}

void incidents_merge_json(struct incidents *all, const json_t *array)
{
	for (size_t k = 0; k < json_array_size(array); k++) {
		const json_t *o = json_array_get(array, k);
		uint64_t sent = json_field_count(o, "sent");
		struct alert_incident i = {
			.cause = {.kind = conditions_find(json_field_text(o, "condition")),
				  .subject = json_field_count32(o, "subject"),
				  .node = json_field_count32(o, "node_id")},
			.voters = json_field_count32(o, "voters"),
			.working = json_field_count32(o, "working"),
			.opened = json_field_count(o, "opened"),
			.closed = json_field_count(o, "closed"),
			.since_us = json_field_count(o, "since_us"),
			.until_us = json_field_count(o, "until_us"),
			.sent = (enum incident_sent)MIN(sent, SENT_RESOLVED),
		};
		struct incident_cause *c = &i.cause;
		slice_copy(slice_str(json_field_text(o, "detail")), c->detail, sizeof c->detail);
		slice_copy(slice_str(json_field_text(o, "remedy")), c->remedy, sizeof c->remedy);
		if (c->kind < CONDITIONS && unsent(&i) >= 0 &&
		    json_field_copy(o, "id", i.id, sizeof i.id) &&
		    json_field_copy(o, "node", c->node_name, sizeof c->node_name))
			incidents_merge(all, &i);
	}
}
