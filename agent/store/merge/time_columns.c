#include "agent/store/merge/time_columns.h"

#include <math.h>
#include <strings.h>
#include <time.h>

#define NOW_S 60       /* a transaction may have read the clock so long before its commit */
#define AHEAD_S 5      /* of the application's clock */
#define UNIX_S_MIN 1e9 /* 2001; a smaller number is not taken for a time */
#define UNIX_S_MAX 4e9
#define JULIAN_1970 2440587.5
#define DAY_S 86400

static bool take_word(const char **name, const char *const *words)
{
	*name += strspn(*name, "_");
	for (; *words; words++) {
		if (strncasecmp(*name, *words, strlen(*words)) == 0) {
			*name += strlen(*words);
			return true;
		}
	}
	return false;
}

bool time_columns_is_name(const char *name)
{
	static const char *const changes[] = {"updated",      "update",	 "modified", "modify",
					      "modification", "changed", "change",   "edited",
					      "touched",      "write",	 "mtime",    NULL};
	static const char *const others[] = {"last", "at",  "on",   "date", "time", "stamp",
					     "ts",   "dt",  "unix", "utc",  "gmt",  "ms",
					     "us",   "row", "sys",  NULL};
	bool has_change = false;

	while (*name) {
		if (take_word(&name, changes))
			has_change = true;
		else if (!take_word(&name, others))
			return false;
	}
	return has_change;
}

static double seconds_of_text(struct slice s)
{
	char text[32];
	struct tm tm = {0};

	slice_copy(s, text, sizeof text);
	const char *rest = strptime(text, "%Y-%m-%d", &tm);
	if (!rest)
		return NAN;
	if (*rest)
		strptime(rest + 1, "%H:%M:%S", &tm);
	return (double)timegm(&tm);
}

/* Unix time, from ISO 8601 text, a Julian day, or a count of seconds or their thousandths down to
 * nanoseconds. NAN: it is none of these. */
static double seconds_of(struct value v)
{
	if (v.type == VALUE_TEXT)
		return seconds_of_text(v.s);
	double s = v.type == VALUE_INT ? (double)v.i : v.type == VALUE_REAL ? v.r : 0;
	if (v.type == VALUE_REAL && s < JULIAN_1970 + UNIX_S_MAX / DAY_S)
		s = (s - JULIAN_1970) * DAY_S;
	for (int i = 0; i < 3 && s > UNIX_S_MAX; i++)
		s /= 1000;
	return s >= UNIX_S_MIN && s <= UNIX_S_MAX ? s : NAN;
}

static bool may_be_time(const struct target *s, uint32_t i)
{
	return s->columns[i].inherits && !target_is_key(s, i);
}

bool time_columns_is_near(struct value v, uint64_t time_us)
{
	double age_s = (double)time_us / 1e6 - seconds_of(v);

	return age_s >= -AHEAD_S && age_s <= NOW_S;
}

static bool is_now(const struct target *s, uint32_t i, uint64_t time_us)
{
	return may_be_time(s, i) && s->columns[i].policy != POLICY_ADD &&
	       time_columns_is_near(s->after[i], time_us);
}

void time_columns_mark(struct target *s, uint64_t time_us)
{
	bool adds = false, only = true;

	for (uint32_t i = 0; i < s->columns_n; i++) {
		struct target_column *c = &s->columns[i];
		bool stays = value_eq(&s->before[i], &s->after[i]);
		c->is_time = c->has_time_name && may_be_time(s, i) &&
			     (!isnan(seconds_of(s->after[i])) ||
			      (stays && s->after[i].type == VALUE_NULL));
		if (stays || c->is_time || c->derived)
			continue;
		adds |= c->policy == POLICY_ADD;
		only = only && (c->policy == POLICY_ADD || is_now(s, i, time_us));
	}
	for (uint32_t i = 0; i < s->columns_n; i++) {
		struct target_column *c = &s->columns[i];
		c->is_time_by_value = adds && only && !c->is_time && is_now(s, i, time_us);
		c->is_time |= c->is_time_by_value;
	}
}
