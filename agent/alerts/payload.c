#include "agent/alerts/payload.h"

#include "common/clock.h"
#include "common/json.h"

#include <stdio.h>

#define LINE_SIZE 2000 /* Discord's limit */

/* A detail may quote a table's name, which must not mention anybody in Slack or Mattermost. */
static json_t *escaped(const char *line)
{
	static const char *const replacements[256] = {
		['&'] = "&amp;", ['<'] = "&lt;", ['>'] = "&gt;", ['@'] = "@\u200b"};
	struct buf b;

	buf_init(&b, LINE_SIZE * sizeof "&amp;");
	for (; *line; line++) {
		if (replacements[(uint8_t)*line])
			buf_put_text(&b, replacements[(uint8_t)*line]);
		else
			buf_append(&b, line, 1);
	}
	json_t *text = json_text(buf_slice(&b));
	buf_done(&b);
	return text;
}

static json_t *envelope(const char *cluster, const char *sender, const char *state,
			const char *line)
{
	return json_pack("{s:o,s:o,s:{s:[]},s:s,s:s,s:s}", "text", escaped(line), "content",
			 json_text(slice_str(line)), "allowed_mentions", "parse", "cluster",
			 cluster, "sender", sender, "state", state);
}

static const char *quorum_of(const struct alert_incident *i, const char **ret_remark)
{
	*ret_remark = "";
	if (i->cause.kind == CONDITION_QUORUM_LOST || i->working <= i->voters / 2)
		return "lost";
	if (i->working == i->voters || i->working > i->voters / 2 + 1)
		return "ok";
	*ret_remark = "; the quorum is at risk, as no more voters may fail";
	return "at_risk";
}

json_t *payload_incident(const char *cluster, const char *sender, const struct alert_incident *i)
{
	const struct incident_cause *c = &i->cause;
	const struct condition_row *row = &condition_rows[c->kind];
	char line[LINE_SIZE], since[CLOCK_TEXT_BYTES], until[CLOCK_TEXT_BYTES];
	const char *remark, *quorum = quorum_of(i, &remark);
	bool firing = i->sent == SENT_NOTHING;

	clock_format(i->since_us, since);
	clock_format(i->until_us, until);
	if (firing)
		snprintf(line, sizeof line,
			 "[%s] drover %s, %s: %s%s\n%s\nincident %s, since %.19sZ", row->severity,
			 cluster, c->node_name, c->detail, remark, c->remedy, i->id, since);
	else
		snprintf(line, sizeof line,
			 "[resolved] drover %s, %s: the incident has ended (%s)\n"
			 "incident %s, from %.19sZ to %.19sZ",
			 cluster, c->node_name, c->detail, i->id, since, until);
	json_t *o = envelope(cluster, sender, firing ? "firing" : "resolved", line);
	json_object_update_new(
		o, json_pack("{s:s,s:s,s:s,s:s,s:o,s:o,s:s?,s:s,s:s?}", "incident", i->id,
			     "condition", row->name, "severity", row->severity, "node",
			     c->node_name, "detail", json_text(slice_str(c->detail)), "remedy",
			     json_text(slice_str(c->remedy)), "quorum", firing ? quorum : NULL,
			     "since", since, "until", firing ? NULL : until));
	return o;
}

json_t *payload_signal(const char *cluster, const char *sender, const char *state)
{
	char line[LINE_SIZE];

	snprintf(line, sizeof line, "[%s] drover %s: sent by %s", state, cluster, sender);
	return envelope(cluster, sender, state, line);
}
