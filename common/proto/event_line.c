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

enum logged_kind event_line_kind(struct slice part, const char *text)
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
		{"event", "", LOGGED_OTHER},
	};

	for (size_t i = 0; i < sizeof lines / sizeof *lines; i++)
		if (slice_eq(part, slice_str(lines[i].part)) &&
		    begins_like(text, lines[i].format, true))
			return lines[i].event;
	return LOGGED_NONE;
}

/* A hash of the first words without their numbers, which change while a problem lasts. */
uint32_t event_line_topic(const char *text)
{
	uint32_t hash = 0;

	if (slice_begins(slice_str(text), EVENT_LINE_RESOLVED))
		text += strlen(EVENT_LINE_RESOLVED);
	for (int words = 0; *text && *text != ';' && words < 3; words += *text++ == ' ')
		if (isalpha((unsigned char)*text))
			hash = hash * 31 + (unsigned char)*text;
	return hash ? hash : 1;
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

void event_line_print_election(const struct election_line *l, const char *leader, struct buf *text)
{
	char group[32] = "meta";

	if (l->group)
		snprintf(group, sizeof group, SHARD, l->group);
	if (l->cause == ELECTION_LONG_WAIT) {
		buf_printf(text, "%s" WAITED "%s", group, l->term, l->outage_ms, l->from);
		return;
	}
	const struct cause *c = &causes[l->cause];
	buf_printf(text, LEADS "%s%s%s", leader, group, l->term, c->before,
		   l->cause > ELECTION_REELECTED ? l->from : "", c->after);
	if (l->cause == ELECTION_SILENT)
		buf_printf(text, " for %.1f s", l->silent_s);
	buf_put_text(text, c->rest);
	if (l->has_outage)
		buf_printf(text, OUTAGE "%" PRIu64 " ms", l->outage_ms);
}

static void read_cause(const char *why, struct election_line *l)
{
	const char *outage = strstr(why, OUTAGE);

	l->has_outage = outage;
	l->outage_ms = outage ? strtoull(outage + strlen(OUTAGE), NULL, 10) : 0;
	for (enum election_cause i = 0; i < ELECTION_LONG_WAIT; i++) {
		if (!slice_begins(slice_str(why), causes[i].before))
			continue;
		const char *at = why + strlen(causes[i].before), *end = strstr(at, causes[i].after);
		if (!end)
			continue;
		slice_copy(slice_of(at, (size_t)(end - at)), l->from, sizeof l->from);
		l->cause = i;
		return;
	}
}

bool event_line_read_election(const char *text, struct election_line *ret_election)
{
	struct election_line l = {0};
	char group[32];
	int n = 0;

	if (sscanf(text, "%*s leads %31s from term %" SCNu64 " on: %n", group, &l.term, &n) == 2 &&
	    n) {
		read_cause(text + n, &l);
	} else if (sscanf(text, "%31s" WAITED "%n", group, &l.term, &l.outage_ms, &n) == 3 && n) {
		l.cause = ELECTION_LONG_WAIT;
		l.has_outage = true;
		slice_copy(slice_str(text + n), l.from, sizeof l.from);
	} else {
		return false;
	}
	sscanf(group, SHARD, &l.group);
	*ret_election = l;
	return true;
}

#define COINCIDE_US 10000000u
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

bool liveness_coincides(uint64_t a_us, uint64_t a_absent_ms, uint64_t b_us, uint64_t b_absent_ms)
{
	uint64_t apart_us = a_us > b_us ? a_us - b_us : b_us - a_us;

	/* A node that was paused reports late, but its period includes the other line. */
	return apart_us <= COINCIDE_US ||
	       apart_us <= (a_us > b_us ? a_absent_ms : b_absent_ms) * 1000;
}

void event_line_print_liveness(const struct liveness_line *l, struct buf *text)
{
	buf_printf(text, "member %s %s%s (silent for %" PRIu64 ".%" PRIu64 " s)%s", l->member,
		   phrases[l->liveness].state, phrases[l->liveness].cause, l->absent_ms / 1000,
		   l->absent_ms / 100 % 10, l->in_minority ? MINORITY : "");
}

bool event_line_read_liveness(const char *text, struct liveness_line *ret_liveness)
{
	struct liveness_line l = {0};
	char words[96], known[96];
	unsigned seconds, tenths;

	if (sscanf(text, "member %63s %95[^(](silent for %9u.%1u", l.member, words, &seconds,
		   &tenths) != 4)
		return false;
	l.absent_ms = seconds * 1000ull + tenths * 100;
	l.in_minority = strstr(text, MINORITY);
	for (; l.liveness < LIVENESS_KINDS; l.liveness++) {
		snprintf(known, sizeof known, "%s%s ", phrases[l.liveness].state,
			 phrases[l.liveness].cause);
		if (strcmp(words, known) == 0) {
			*ret_liveness = l;
			return true;
		}
	}
	return false;
}
