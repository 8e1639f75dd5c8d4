#include "common/proto/event_line.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* Could the text begin with the output of this format? A leading %s stands for one word only, so
 * that the same words in the middle of another message do not match. */
static bool begins_like(const char *text, const char *format, bool leading)
{
	size_t n = strcspn(format, "%");

	if (strncmp(text, format, n) != 0)
		return false;
	if (!format[n])
		return true;
	for (text += n; !begins_like(text, format + n + strlen("%s"), false); text++)
		if (!*text || (leading && n == 0 && *text == ' '))
			return false;
	return true;
}

/* LOGGED_KINDS: it is no event. */
static enum logged_kind kind_of(struct slice part, const char *text)
{
	/* The first match applies. */
	static const struct {
		const char *part, *format;
		enum logged_kind event;
	} lines[] = {
		{"fault", EVENT_LINE_HEALED, LOGGED_FAULT_ENDED},
		{"fault", EVENT_LINE_CUT_EXPIRED, LOGGED_FAULT_ENDED},
		{"fault", "%s%s" EVENT_LINE_FAULT_ENDED, LOGGED_FAULT_ENDED},
		{"fault", "", LOGGED_FAULT},
		{"event", EVENT_LINE_USER "%s' " EVENT_LINE_TRANSFER, LOGGED_TRANSFER},
		{"event", EVENT_LINE_USER, LOGGED_ACTION},
		{"event", EVENT_LINE_HANDOVER, LOGGED_LEAD_ENDED},
		{"event", EVENT_LINE_LEAD_LOST, LOGGED_LEAD_ENDED},
		{"event", EVENT_LINE_RESOLVED, LOGGED_RESOLVED},
		{"event", EVENT_LINE_DISK_FREE, LOGGED_RESOLVED},
		{"event", EVENT_LINE_DISKS_FREE, LOGGED_RESOLVED},
		{"event", "there is room on the disk of ", LOGGED_RESOLVED}, /* before 0.3.0 */
		{"event", EVENT_LINE_START, LOGGED_START},
		{"event", EVENT_LINE_STOP, LOGGED_STOP},
		{"event", EVENT_LINE_PAUSE, LOGGED_PAUSE},
		{"event", EVENT_LINE_BASE_COPY, LOGGED_BASE_COPY},
		{"event", "", LOGGED_NOTICE},
	};

	for (size_t i = 0; i < sizeof lines / sizeof *lines; i++)
		if (slice_eq(part, slice_str(lines[i].part)) &&
		    begins_like(text, lines[i].format, true))
			return lines[i].event;
	return LOGGED_KINDS;
}

/* The first words without their numbers, which change while a problem lasts. */
static void read_topic(const char *text, struct node_event *e)
{
	size_t n = 0;

	if (slice_begins(slice_str(text), EVENT_LINE_RESOLVED))
		text += strlen(EVENT_LINE_RESOLVED);
	for (int words = 0; *text && *text != ';' && words < 3; words += *text++ == ' ')
		if (isalpha((unsigned char)*text) && n + 1 < sizeof e->topic)
			e->topic[n++] = *text;
}

#define LEADS "%s leads %s from term %" PRIu64 " on: "
#define WAITED " has a leader in term %" PRIu64 ", %" PRIu64 " ms after losing "
#define OUTAGE "; no writes for "
#define SHARD "shard-%" PRIu32

/* The previous leader's name stands between `before` and `after`. Releases differ in `rest`. */
static const struct cause {
	const char *before, *after, *rest;
} causes[ELECTION_LONG_WAIT] = {
	[ELECTION_UNKNOWN] = {"", "no leader", " since this node started"},
	[ELECTION_REELECTED] = {"", "no other node", " took over"},
	[ELECTION_KILLED] = {"the process of ", " ended",
			     " without handing over (killed or crashed)"},
	[ELECTION_HOST_LOST] = {"the host of ", " cannot", " be reached any more"},
	[ELECTION_HANDED_OVER] = {"", " handed it over", ""},
	[ELECTION_SILENT] = {"", " was silent", " (stopped, overloaded or partitioned)"},
	[ELECTION_STEPPED_DOWN] = {"", " stepped down", ""},
};

void event_line_print_election(const struct node_event *e, const char *leader, double silent_s,
			       bool has_outage, struct buf *text)
{
	char group[32] = "meta";

	if (e->group)
		snprintf(group, sizeof group, SHARD, e->group);
	if (e->cause == ELECTION_LONG_WAIT) {
		buf_printf(text, "%s" WAITED "%s", group, e->term, e->lasted_ms, e->member);
		return;
	}
	const struct cause *c = &causes[e->cause];
	buf_printf(text, LEADS "%s%s%s", leader, group, e->term, c->before,
		   e->cause > ELECTION_REELECTED ? e->member : "", c->after);
	if (e->cause == ELECTION_SILENT)
		buf_printf(text, " for %.1f s", silent_s);
	buf_put_text(text, c->rest);
	if (has_outage)
		buf_printf(text, OUTAGE "%" PRIu64 " ms", e->lasted_ms);
}

static void read_cause(const char *why, struct node_event *e)
{
	const char *outage = strstr(why, OUTAGE);

	e->lasted_ms = outage ? strtoull(outage + strlen(OUTAGE), NULL, 10) : 0;
	for (enum election_cause i = 0; i < ELECTION_LONG_WAIT; i++) {
		if (!slice_begins(slice_str(why), causes[i].before))
			continue;
		const char *at = why + strlen(causes[i].before), *end = strstr(at, causes[i].after);
		if (!end)
			continue;
		slice_copy(slice_of(at, (size_t)(end - at)), e->member, sizeof e->member);
		e->cause = i;
		return;
	}
}

static bool read_election(const char *text, struct node_event *ret_event)
{
	struct node_event e = {.kind = LOGGED_ELECTION};
	char group[32];
	int n = 0;

	if (sscanf(text, "%*s leads %31s from term %" SCNu64 " on: %n", group, &e.term, &n) == 2 &&
	    n) {
		read_cause(text + n, &e);
	} else if (sscanf(text, "%31s" WAITED "%n", group, &e.term, &e.lasted_ms, &n) == 3 && n) {
		e.cause = ELECTION_LONG_WAIT;
		slice_copy(slice_str(text + n), e.member, sizeof e.member);
	} else {
		return false;
	}
	sscanf(group, SHARD, &e.group);
	*ret_event = e;
	return true;
}

#define MINORITY "; this node hears no majority, and may be cut off itself"

static const struct {
	const char *state, *cause;
} phrases[LIVENESS_KINDS] = {
	[LIVENESS_BACK] = {"is back", ""},
	[LIVENESS_REMOVED] = {"was removed", ""},
	[LIVENESS_PROCESS_ENDED] = {"is down: ", "its process has ended"},
	[LIVENESS_HOST_LOST] = {"is unreachable: ", "its host does not respond"},
	[LIVENESS_SILENT] = {"is unreachable: ", "it hangs, or its host or network has failed"},
	[LIVENESS_NOT_FOLLOWING] = {"is unreachable: ",
				    "it follows no source and does not respond"},
	[LIVENESS_NEVER_HEARD] = {"is unreachable: ", "it has not connected"},
};

const char *liveness_cause(enum liveness p)
{
	return phrases[p].cause;
}

void event_line_print_liveness(const struct node_event *e, struct buf *text)
{
	buf_printf(text, "member %s %s%s (silent for %" PRIu64 ".%" PRIu64 " s)%s", e->member,
		   phrases[e->liveness].state, phrases[e->liveness].cause, e->lasted_ms / 1000,
		   e->lasted_ms / 100 % 10, e->in_minority ? MINORITY : "");
}

static bool read_liveness(const char *text, struct node_event *ret_event)
{
	struct node_event e = {.kind = LOGGED_LIVENESS};
	char words[96], known[96];
	unsigned seconds, tenths;

	if (sscanf(text, "member %63s %95[^(](silent for %9u.%1u", e.member, words, &seconds,
		   &tenths) != 4)
		return false;
	e.lasted_ms = seconds * 1000ull + tenths * 100;
	e.in_minority = strstr(text, MINORITY);
	for (; e.liveness < LIVENESS_KINDS; e.liveness++) {
		snprintf(known, sizeof known, "%s%s ", phrases[e.liveness].state,
			 phrases[e.liveness].cause);
		if (strcmp(words, known) == 0) {
			*ret_event = e;
			return true;
		}
	}
	return false;
}

bool event_line_read(struct slice part, const char *text, struct node_event *ret_event)
{
	struct node_event e = {.kind = kind_of(part, text)};

	if (e.kind == LOGGED_KINDS)
		return false;
	if (e.kind == LOGGED_RESOLVED ||
	    (e.kind == LOGGED_NOTICE && !read_election(text, &e) && !read_liveness(text, &e)))
		read_topic(text, &e);
	*ret_event = e;
	return true;
}

#define ACTION_ID_BYTES 12

/* "user 'NAME' ... [NODE ID]" (agent/request/base/events.h) */
const char *event_line_action_id(struct slice part, const char *text)
{
	const char *id = strrchr(text, ' ');

	if (!slice_eq(part, slice_str("event")) || !slice_begins(slice_str(text), EVENT_LINE_USER))
		return NULL;
	return strspn(id + 1, "0123456789abcdef") == ACTION_ID_BYTES ? id : NULL;
}

struct slice event_line_backup(const char *text)
{
	const char *from = strstr(text, EVENT_LINE_BACKUP), *to = from ? strrchr(from, '[') : NULL;

	return slice_of(from, to ? (size_t)(to - 1 - from) : 0);
}
