#include "agent/planner/context/ignored_settings.h"

#include "agent/planner/context/settings.h"
#include "common/mysql/condition.h"

#include <stdlib.h>
#include <string.h>

static bool is_on(const struct variables *v, struct buf *value)
{
	(void)v;
	return !slice_is(buf_slice(value), "OFF") && !slice_is(buf_slice(value), "0");
}

static bool is_off(const struct variables *v, struct buf *value)
{
	return !is_on(v, value) || slice_is(buf_slice(value), "NO");
}

/* A leading + adds the set to the current one. */
static bool has_gtids(const struct variables *v, struct buf *value)
{
	(void)v;
	return value->len > 0 && !slice_is(buf_slice(value), "+");
}

/* Older servers have 2^32-1 for no limit. */
static bool is_limit(const struct variables *v, struct buf *value)
{
	(void)v;
	return strtoull(buf_str(value), NULL, 10) < UINT32_MAX;
}

static bool exceeds_default(const struct variables *v, struct buf *value)
{
	(void)v;
	return atoi(buf_str(value)) > atoi(setting_find("max_error_count")->fallback);
}

static bool changes_packet_limit(const struct variables *v, struct buf *value)
{
	(void)v;
	return !slice_is(buf_slice(value), setting_find("max_allowed_packet")->fallback);
}

static bool is_not_english(const struct variables *v, struct buf *value)
{
	(void)v;
	return strncasecmp(buf_str(value), "en_", strlen("en_")) != 0;
}

static bool adds_invalid_dates(const struct variables *v, struct buf *value)
{
	return sql_mode_read(buf_slice(value), NULL) & ~v->modes & MODE_ALLOW_INVALID_DATES;
}

static bool adds_padding(const struct variables *v, struct buf *value)
{
	return sql_mode_read(buf_slice(value), NULL) & ~v->modes & MODE_PAD_CHAR_TO_FULL_LENGTH;
}

static bool lacks_replay(const struct variables *v, struct buf *value)
{
	return v->defaults.no_replay && is_on(v, value);
}

/* mysqldump writes gtid_purged, clients set lc_messages as they connect, and Cacti sets
 * ALLOW_INVALID_DATES together with the modes that it depends on. Those rows come last, so that an
 * error takes precedence. */
static const struct ignored {
	const char *name;
	bool (*applies)(const struct variables *v, struct buf *value);
	enum ignored_verdict verdict;
	const char *what, *instead;
} ignored[] = {
	{"explicit_defaults_for_timestamp", is_off, IGNORED_FAILS,
	 "explicit_defaults_for_timestamp = OFF", "declare the defaults"},
	{"innodb_stats_auto_recalc", is_off, IGNORED_FAILS, "innodb_stats_auto_recalc = OFF",
	 "statistics are updated automatically"},
	{"innodb_stats_on_metadata", is_on, IGNORED_FAILS, "innodb_stats_on_metadata = ON",
	 "use ANALYZE TABLE"},
	{"max_allowed_packet", changes_packet_limit, IGNORED_FAILS, "max_allowed_packet",
	 "the limit is the setting limits.request_mb"},
	{"max_error_count", exceeds_default, IGNORED_FAILS, "A max_error_count above its default",
	 "further warnings are only counted"},
	{"max_join_size", is_limit, IGNORED_FAILS, "max_join_size", "use max_execution_time"},
	{"session_track_transaction_info", is_on, IGNORED_FAILS, "session_track_transaction_info",
	 "use the status flags or @@in_transaction"},
	{"sql_mode", adds_padding, IGNORED_FAILS, "PAD_CHAR_TO_FULL_LENGTH", "use RPAD"},
	{"updatable_views_with_limit", is_off, IGNORED_FAILS, "updatable_views_with_limit = NO",
	 "such writes are always allowed"},
	{"drover_transaction_replay", lacks_replay, IGNORED_WARNS, "drover_transaction_replay = ON",
	 "this proxy runs with --no-replay, or is of an older release"},
	{"gtid_purged", has_gtids, IGNORED_WARNS, "gtid_purged", "there is no replication by GTID"},
	{"lc_messages", is_not_english, IGNORED_WARNS, "lc_messages", "messages are in English"},
	{"sql_mode", adds_invalid_dates, IGNORED_WARNS, "ALLOW_INVALID_DATES",
	 "such dates stay invalid"},
};

enum ignored_verdict ignored_settings_check(const struct variables *v, struct slice name,
					    const struct value *value, struct err *e)
{
	for (size_t i = 0; i < sizeof ignored / sizeof ignored[0]; i++) {
		const struct ignored *one = &ignored[i];
		struct err invalid;
		struct buf text;

		if (!slice_is(name, one->name))
			continue;
		buf_init(&text, VARIABLE_BYTES_MAX);
		bool applies = setting_take(setting_find(one->name), value, &text, &invalid) == 0 &&
			       one->applies(v, &text);
		buf_done(&text);
		if (applies) {
			my_refuse(e, 1235, "42000", "%s has no effect in drover: %s", one->what,
				  one->instead);
			return one->verdict;
		}
	}
	return IGNORED_NOT;
}
