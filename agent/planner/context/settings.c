#include "agent/planner/context/settings.h"

#include "agent/planner/context/sql_mode.h"
#include "common/mysql/collation.h"
#include "common/mysql/condition.h"
#include "common/mysql/encoding.h"
#include "common/mysql/number.h"
#include "common/mysql/zone.h"
#include "common/version.h"
#include "common/mysql/decimal.h"

#include <float.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NUMBER_BYTES 32

#define LEVELS "READ-UNCOMMITTED READ-COMMITTED REPEATABLE-READ SERIALIZABLE"
#define SIZE "0 18446744073709551615"

/* Sorted by name. Those that describe the node have their values in defaults.c. */
static const struct setting settings[] = {
	{"auto_increment_increment", "1", SETTING_ONLY, NULL},
	{"auto_increment_offset", "1", SETTING_ONLY, NULL},
	{"autocommit", "ON", SETTING_SWITCH, NULL},
	{"basedir", "", SETTING_FIXED, NULL},
	{"big_tables", "OFF", SETTING_SWITCH, NULL},
	{"binlog_cache_size", "0", SETTING_FIXED, NULL},
	{"binlog_format", "ROW", SETTING_FIXED, NULL},
	{"binlog_row_image", "FULL", SETTING_FIXED, NULL},
	{"block_encryption_mode", "aes-128-ecb", SETTING_ONLY, NULL},
	{"bulk_insert_buffer_size", "8388608", SETTING_WHOLE, SIZE},
	{"character_set_client", "utf8mb4", SETTING_CHARSET, NULL},
	{"character_set_connection", "utf8mb4", SETTING_CHARSET, NULL},
	{"character_set_database", "utf8mb4", SETTING_CHARSET, NULL},
	{"character_set_filesystem", "binary", SETTING_CHARSET, NULL},
	{"character_set_results", "utf8mb4", SETTING_CHARSET, NULL},
	{"character_set_server", "utf8mb4", SETTING_CHARSET, NULL},
	{"character_set_system", "utf8mb3", SETTING_FIXED, NULL},
	{"check_constraint_checks", "ON", SETTING_ONLY, NULL},
	{"collation_connection", "utf8mb4_bin", SETTING_COLLATION, NULL},
	{"collation_database", "utf8mb4_bin", SETTING_COLLATION, NULL},
	{"collation_server", "utf8mb4_bin", SETTING_COLLATION, NULL},
	{"completion_type", "NO_CHAIN", SETTING_ONLY, NULL},
	{"concurrent_insert", "AUTO", SETTING_TEXT, NULL},
	{"connect_timeout", "10", SETTING_FIXED, NULL},
	{"cte_max_recursion_depth", "4294967295", SETTING_WHOLE, "0 4294967295"},
	{"datadir", "", SETTING_FIXED, NULL},
	{"date_format", "%Y-%m-%d", SETTING_FIXED, NULL},
	{"datetime_format", "%Y-%m-%d %H:%i:%s", SETTING_FIXED, NULL},
	{"default_authentication_plugin", "mysql_native_password", SETTING_FIXED, NULL},
	{"default_collation_for_utf8mb4", "utf8mb4_general_ci", SETTING_FIXED, NULL},
	{"default_storage_engine", "InnoDB", SETTING_TEXT, NULL},
	{"default_tmp_storage_engine", "InnoDB", SETTING_TEXT, NULL},
	{"default_week_format", "0", SETTING_WHOLE, "0 7"},
	{"disabled_storage_engines", "", SETTING_FIXED, NULL},
	{"div_precision_increment", "4", SETTING_WHOLE, "0 30"},
	{"drover_dump_classes", "", SETTING_TEXT, NULL},
	{"drover_plan_cache", "ON", SETTING_SWITCH, NULL},
	{"drover_read_consistency", "session", SETTING_WORD, "session stale linearizable"},
	{"drover_replication_role", "origin", SETTING_WORD, "origin replica"},
	{"drover_rewrites", "ON", SETTING_SWITCH, NULL},
	{"drover_schema_rules", "default", SETTING_WORD, "default mysql mariadb"},
	{"drover_transaction_replay", "ON", SETTING_SWITCH, NULL},
	{"enforce_gtid_consistency", "OFF", SETTING_FIXED, NULL},
	{"eq_range_index_dive_limit", "200", SETTING_WHOLE, "0 4294967295"},
	{"error_count", "0", SETTING_FIXED, NULL},
	{"event_scheduler", "OFF", SETTING_FIXED, NULL},
	{"expensive_subquery_limit", "100", SETTING_WHOLE, SIZE},
	{"explicit_defaults_for_timestamp", "ON", SETTING_SWITCH, NULL},
	{"foreign_key_checks", "ON", SETTING_SWITCH, NULL},
	{"ft_max_word_len", "84", SETTING_FIXED, NULL},
	{"ft_min_word_len", "3", SETTING_FIXED, NULL},
	{"general_log", "OFF", SETTING_FIXED, NULL},
	{"group_concat_max_len", "1048576", SETTING_WHOLE, "4 18446744073709551615"},
	{"gtid_executed", "", SETTING_FIXED, NULL},
	{"gtid_mode", "OFF", SETTING_FIXED, NULL},
	{"gtid_purged", "", SETTING_TEXT, NULL},
	{"have_geometry", "YES", SETTING_FIXED, NULL},
	{"have_openssl", "YES", SETTING_FIXED, NULL},
	{"have_profiling", "NO", SETTING_FIXED, NULL},
	{"have_query_cache", "NO", SETTING_FIXED, NULL},
	{"have_ssl", "YES", SETTING_FIXED, NULL},
	{"histogram_size", "254", SETTING_WHOLE, "0 255"},
	{"histogram_type", "DOUBLE_PREC_HB", SETTING_WORD, "SINGLE_PREC_HB DOUBLE_PREC_HB JSON_HB"},
	{"hostname", "", SETTING_FIXED, NULL},
	{"identity", "0", SETTING_FIXED, NULL},
	{"in_predicate_conversion_threshold", "1000", SETTING_WHOLE, "0 4294967295"},
	{"in_transaction", "0", SETTING_FIXED, NULL},
	{"information_schema_stats_expiry", "0", SETTING_WHOLE, "0 31536000"},
	{"init_connect", "", SETTING_FIXED, NULL},
	{"innodb_autoinc_lock_mode", "1", SETTING_FIXED, NULL},
	{"innodb_buffer_pool_size", "0", SETTING_FIXED, NULL},
	{"innodb_default_row_format", "dynamic", SETTING_FIXED, NULL},
	{"innodb_doublewrite", "OFF", SETTING_FIXED, NULL},
	{"innodb_file_format", "Barracuda", SETTING_FIXED, NULL},
	{"innodb_file_per_table", "ON", SETTING_FIXED, NULL},
	{"innodb_flush_log_at_trx_commit", "1", SETTING_FIXED, NULL},
	{"innodb_force_recovery", "0", SETTING_FIXED, NULL},
	{"innodb_ft_enable_stopword", "ON", SETTING_FIXED, NULL},
	{"innodb_ft_max_token_size", "84", SETTING_FIXED, NULL},
	{"innodb_ft_min_token_size", "3", SETTING_FIXED, NULL},
	{"innodb_large_prefix", "ON", SETTING_FIXED, NULL},
	{"innodb_lock_wait_timeout", "5", SETTING_WHOLE, "0 1073741824"},
	{"innodb_log_buffer_size", "0", SETTING_FIXED, NULL},
	{"innodb_log_file_size", "0", SETTING_FIXED, NULL},
	{"innodb_page_size", "16384", SETTING_FIXED, NULL},
	{"innodb_read_io_threads", "0", SETTING_FIXED, NULL},
	{"innodb_read_only", "OFF", SETTING_FIXED, NULL},
	{"innodb_snapshot_isolation", "ON", SETTING_SWITCH, NULL},
	{"innodb_stats_auto_recalc", "ON", SETTING_SWITCH, NULL},
	{"innodb_stats_on_metadata", "OFF", SETTING_SWITCH, NULL},
	{"innodb_stats_persistent", "OFF", SETTING_SWITCH, NULL},
	{"innodb_strict_mode", "ON", SETTING_SWITCH, NULL},
	{"innodb_table_locks", "ON", SETTING_SWITCH, NULL},
	{"innodb_version", "8.0.36", SETTING_FIXED, NULL},
	{"interactive_timeout", "28800", SETTING_WHOLE, "1 31536000"},
	{"join_buffer_size", "262144", SETTING_WHOLE, SIZE},
	{"join_buffer_space_limit", "2097152", SETTING_WHOLE, SIZE},
	{"join_cache_level", "2", SETTING_WHOLE, "0 8"},
	{"key_buffer_size", "8388608", SETTING_WHOLE, SIZE},
	{"last_insert_id", "0", SETTING_FIXED, NULL},
	{"lc_messages", "en_US", SETTING_TEXT, NULL},
	{"lc_time_names", "en_US", SETTING_ONLY, NULL},
	{"license", "MIT", SETTING_FIXED, NULL},
	{"local_infile", "ON", SETTING_SWITCH, NULL},
	{"lock_wait_timeout", "5", SETTING_WHOLE, "0 31536000"},
	{"log_bin", "OFF", SETTING_FIXED, NULL},
	{"log_bin_trust_function_creators", "ON", SETTING_SWITCH, NULL},
	{"log_output", "NONE", SETTING_FIXED, NULL},
	{"long_query_time", "10", SETTING_REAL, NULL},
	{"low_priority_updates", "OFF", SETTING_SWITCH, NULL},
	{"lower_case_file_system", "OFF", SETTING_FIXED, NULL},
	{"lower_case_table_names", "2", SETTING_FIXED, NULL},
	{"max_allowed_packet", "16711680", SETTING_WHOLE, "1024 1073741824"},
	{"max_connections", "2000", SETTING_FIXED, NULL},
	{"max_error_count", "64", SETTING_WHOLE, "0 65535"},
	{"max_execution_time", "0", SETTING_WHOLE, "0 4294967295"},
	{"max_heap_table_size", "16777216", SETTING_WHOLE, SIZE},
	{"max_join_size", "18446744073709551615", SETTING_WHOLE, SIZE},
	{"max_length_for_sort_data", "1024", SETTING_WHOLE, "4 8388608"},
	{"max_prepared_stmt_count", "16382", SETTING_FIXED, NULL},
	{"max_seeks_for_key", "4294967295", SETTING_WHOLE, "1 4294967295"},
	{"max_sort_length", "1024", SETTING_WHOLE, "4 8388608"},
	{"max_sp_recursion_depth", "0", SETTING_WHOLE, "0 255"},
	{"max_statement_time", "0", SETTING_REAL, NULL},
	{"max_user_connections", "0", SETTING_FIXED, NULL},
	{"min_examined_row_limit", "0", SETTING_WHOLE, "0 4294967295"},
	{"mrr_buffer_size", "262144", SETTING_WHOLE, SIZE},
	{"myisam_sort_buffer_size", "8388608", SETTING_WHOLE, SIZE},
	{"net_buffer_length", "16384", SETTING_WHOLE, "1024 1048576"},
	{"net_read_timeout", "30", SETTING_WHOLE, "1 31536000"},
	{"net_write_timeout", "60", SETTING_WHOLE, "1 31536000"},
	{"old_passwords", "OFF", SETTING_ONLY, NULL},
	{"optimizer_prune_level", "1", SETTING_WHOLE, "0 2"},
	{"optimizer_search_depth", "62", SETTING_WHOLE, "0 62"},
	{"optimizer_selectivity_sampling_limit", "100", SETTING_WHOLE, "10 4294967295"},
	{"optimizer_switch", "", SETTING_TEXT, NULL},
	{"optimizer_trace", "enabled=off", SETTING_ONLY, NULL},
	{"optimizer_use_condition_selectivity", "4", SETTING_WHOLE, "1 5"},
	{"performance_schema", "OFF", SETTING_FIXED, NULL},
	{"port", "0", SETTING_FIXED, NULL},
	{"preload_buffer_size", "32768", SETTING_WHOLE, SIZE},
	{"profiling", "OFF", SETTING_ONLY, NULL},
	{"protocol_version", "10", SETTING_FIXED, NULL},
	{"pseudo_thread_id", "0", SETTING_FIXED, NULL},
	{"query_alloc_block_size", "16384", SETTING_WHOLE, SIZE},
	{"query_cache_size", "0", SETTING_FIXED, NULL},
	{"query_cache_type", "OFF", SETTING_FIXED, NULL},
	{"query_prealloc_size", "24576", SETTING_WHOLE, SIZE},
	{"range_alloc_block_size", "4096", SETTING_WHOLE, SIZE},
	{"read_buffer_size", "131072", SETTING_WHOLE, SIZE},
	{"read_only", "OFF", SETTING_FIXED, NULL},
	{"read_rnd_buffer_size", "262144", SETTING_WHOLE, SIZE},
	{"require_secure_transport", "ON", SETTING_FIXED, NULL},
	{"rowid_merge_buff_size", "8388608", SETTING_WHOLE, SIZE},
	{"secure_file_priv", "", SETTING_FIXED, NULL},
	{"server_id", "1", SETTING_FIXED, NULL},
	{"server_uuid", "", SETTING_FIXED, NULL},
	{"session_track_gtids", "OFF", SETTING_ONLY, NULL},
	{"session_track_schema", "ON", SETTING_SWITCH, NULL},
	{"session_track_state_change", "OFF", SETTING_SWITCH, NULL},
	{"session_track_system_variables",
	 "time_zone,autocommit,character_set_client,character_set_results,"
	 "character_set_connection",
	 SETTING_TEXT, NULL},
	{"session_track_transaction_info", "OFF", SETTING_TEXT, NULL},
	{"skip_name_resolve", "ON", SETTING_FIXED, NULL},
	{"skip_networking", "OFF", SETTING_FIXED, NULL},
	{"slow_query_log", "OFF", SETTING_FIXED, NULL},
	{"socket", "", SETTING_FIXED, NULL},
	{"sort_buffer_size", "262144", SETTING_WHOLE, SIZE},
	{"sql_auto_is_null", "OFF", SETTING_ONLY, NULL},
	{"sql_big_selects", "ON", SETTING_SWITCH, NULL},
	{"sql_buffer_result", "OFF", SETTING_SWITCH, NULL},
	{"sql_generate_invisible_primary_key", "OFF", SETTING_ONLY, NULL},
	{"sql_log_bin", "ON", SETTING_SWITCH, NULL},
	{"sql_log_off", "OFF", SETTING_SWITCH, NULL},
	{"sql_mode", "PIPES_AS_CONCAT,STRICT_TRANS_TABLES,NO_ENGINE_SUBSTITUTION", SETTING_MODES,
	 NULL},
	{"sql_notes", "ON", SETTING_SWITCH, NULL},
	{"sql_quote_show_create", "ON", SETTING_SWITCH, NULL},
	{"sql_require_primary_key", "OFF", SETTING_SWITCH, NULL},
	{"sql_safe_updates", "OFF", SETTING_SWITCH, NULL},
	{"sql_select_limit", "18446744073709551615", SETTING_WHOLE, SIZE},
	{"sql_warnings", "OFF", SETTING_SWITCH, NULL},
	{"storage_engine", "InnoDB", SETTING_TEXT, NULL},
	{"super_read_only", "OFF", SETTING_FIXED, NULL},
	{"system_time_zone", "UTC", SETTING_FIXED, NULL},
	{"thread_stack", "0", SETTING_FIXED, NULL},
	{"time_format", "%H:%i:%s", SETTING_FIXED, NULL},
	{"time_zone", "+00:00", SETTING_ZONE, NULL},
	{"timestamp", "0", SETTING_REAL, NULL},
	{"tmp_disk_table_size", "18446744073709551615", SETTING_WHOLE, SIZE},
	{"tmp_memory_table_size", "16777216", SETTING_WHOLE, SIZE},
	{"tmp_table_size", "16777216", SETTING_WHOLE, SIZE},
	{"transaction_alloc_block_size", "8192", SETTING_WHOLE, SIZE},
	{"transaction_isolation", "REPEATABLE-READ", SETTING_WORD, LEVELS},
	{"transaction_prealloc_size", "4096", SETTING_WHOLE, SIZE},
	{"transaction_read_only", "OFF", SETTING_SWITCH, NULL},
	{"tx_isolation", "REPEATABLE-READ", SETTING_WORD, LEVELS},
	{"tx_read_only", "OFF", SETTING_SWITCH, NULL},
	{"unique_checks", "ON", SETTING_SWITCH, NULL},
	{"updatable_views_with_limit", "YES", SETTING_TEXT, NULL},
	{"use_stat_tables", "PREFERABLY_FOR_QUERIES", SETTING_WORD,
	 "NEVER COMPLEMENTARY PREFERABLY COMPLEMENTARY_FOR_QUERIES PREFERABLY_FOR_QUERIES"},
	{"version", "8.0.36-drover-" DROVER_VERSION, SETTING_FIXED, NULL},
	{"version_comment", "drover " DROVER_VERSION, SETTING_FIXED, NULL},
	{"version_compile_machine", "", SETTING_FIXED, NULL},
	{"version_compile_os", "Linux", SETTING_FIXED, NULL},
	{"wait_timeout", "28800", SETTING_WHOLE, "1 31536000"},
	{"warning_count", "0", SETTING_FIXED, NULL},
	{"wsrep_sync_wait", "0", SETTING_WHOLE, "0 15"},
};
#define SETTINGS_N (sizeof settings / sizeof settings[0])
static_assert(SETTINGS_N <= SETTINGS_MAX, "track.h has a bit for each");

const struct setting *setting_find(const char *name)
{
	size_t from = 0, to = SETTINGS_N;

	while (from < to) {
		size_t middle = (from + to) / 2;
		int order = strcmp(name, settings[middle].name);
		if (order == 0)
			return &settings[middle];
		if (order < 0)
			to = middle;
		else
			from = middle + 1;
	}
	return NULL;
}

/* The preferred name is the second. */
static const char *const aliases[][2] = {{"tx_isolation", "transaction_isolation"},
					 {"tx_read_only", "transaction_read_only"},
					 {"wsrep_sync_wait", "drover_read_consistency"}};
#define ALIASES_N (sizeof aliases / sizeof aliases[0])

const char *setting_alias(const char *name)
{
	for (size_t i = 0; i < ALIASES_N; i++)
		for (size_t k = 0; k < 2; k++)
			if (strcmp(name, aliases[i][k]) == 0)
				return aliases[i][!k];
	return NULL;
}

const struct setting *setting_preferred(const struct setting *s)
{
	for (size_t i = 0; i < ALIASES_N; i++)
		if (strcmp(s->name, aliases[i][0]) == 0)
			return setting_find(aliases[i][1]);
	return s;
}

const struct setting *setting_named(struct slice name)
{
	for (size_t i = 0; i < SETTINGS_N; i++)
		if (slice_is(name, settings[i].name))
			return &settings[i];
	return NULL;
}

const struct setting *setting_at(size_t i)
{
	return i < SETTINGS_N ? &settings[i] : NULL;
}

/* --- values --- */

static int wrong(const struct setting *s, struct slice text, struct err *e)
{
	return my_refuse(e, 1231, "42000", "Variable '%s' can't be set to the value of '%.*s'",
			 s->name, (int)(text.n < 100 ? text.n : 100),
			 text.n ? (const char *)text.p : "");
}

/* The word of `list` that `text` is; 0: none. */
static size_t find_word(const char *list, struct slice text, const char **ret_word)
{
	for (; *list; list += strspn(list, " ,")) {
		size_t n = strcspn(list, " ,");
		*ret_word = list;
		if (slice_eq_nocase(text, slice_of(list, n)))
			return n;
		list += n;
	}
	return 0;
}

/* Returns the length of the i-th word of `list`; 0: there is none. */
static size_t word_at(const char *list, uint64_t i, const char **ret_word)
{
	for (; *list && i > 0; i--) {
		list += strcspn(list, " ");
		list += strspn(list, " ");
	}
	*ret_word = list;
	return strcspn(list, " ");
}

unsigned setting_position(const struct setting *s, struct slice text)
{
	const char *word;
	size_t n;
	unsigned i = 0;

	while ((n = word_at(s->values, i, &word)) && !slice_eq_nocase(text, slice_of(word, n)))
		i++;
	return i;
}

static int take_switch(const struct setting *s, struct slice text, struct buf *to, struct err *e)
{
	const char *word;

	if (find_word("ON TRUE 1", text, &word))
		buf_printf(to, "ON");
	else if (find_word("OFF FALSE 0", text, &word))
		buf_printf(to, "OFF");
	else
		return wrong(s, text, e);
	return 0;
}

/* Beyond the bounds MySQL takes the nearest value. */
static int take_whole(const struct setting *s, const struct value *v, struct slice text,
		      struct buf *to, struct err *e)
{
	char copy[NUMBER_BYTES], *end;

	if (v->type != VALUE_INT && !(text.n > 18 && text.n < sizeof copy))
		return my_refuse(e, 1232, "42000", "Incorrect argument type to variable '%s'",
				 s->name);
	slice_copy(text, copy, sizeof copy);
	unsigned long long least = strtoull(s->values, &end, 10), most = strtoull(end, NULL, 10),
			   n = copy[0] == '-' ? 0 : strtoull(copy, &end, 10);
	if (copy[0] != '-' && *end)
		return wrong(s, text, e);
	buf_printf(to, "%llu", n < least ? least : n > most ? most : n);
	return 0;
}

static int take_modes(const struct setting *s, const struct value *v, struct slice text,
		      struct buf *to, struct err *e)
{
	struct slice unknown;

	if (v->type == VALUE_INT && v->i == 0)
		return 0;
	unsigned modes = sql_mode_read(text, &unknown);
	if (unknown.n)
		return wrong(s, unknown, e);
	sql_mode_write(modes, to);
	return 0;
}

static int take_zone(struct slice text, struct buf *to, struct err *e)
{
	bool is_system = slice_is(text, "SYSTEM");
	struct zone *zone = is_system ? NULL : zone_find(text);

	if (!is_system && !zone)
		return my_refuse(e, 1298, "HY000", "Unknown or incorrect time zone: '%.*s'",
				 (int)(text.n < 100 ? text.n : 100), (const char *)text.p);
	zone_free(zone);
	buf_append(to, text.p, text.n);
	return 0;
}

static int take_charset(const struct setting *s, struct slice text, struct buf *to, struct err *e)
{
	const struct my_collation *c =
		collation_of_charset(slice_is(text, "utf8") ? slice_str("utf8mb3") : text, false);

	if (!c)
		return my_refuse(e, 1115, "42000", "Unknown character set: '%.*s'",
				 (int)(text.n < 64 ? text.n : 64), (const char *)text.p);
	const char *encoding;
	if (!encoding_named(slice_str(c->charset), &encoding))
		return my_refuse(e, 1235, "42000",
				 "This version of drover doesn't yet support 'character "
				 "set %s'",
				 c->charset);
	/* A client cannot send statements in UTF-16, UTF-32 or UCS-2. */
	if (strcmp(s->name, "character_set_client") == 0 &&
	    (strncmp(c->charset, "utf16", 5) == 0 || strcmp(c->charset, "utf32") == 0 ||
	     strcmp(c->charset, "ucs2") == 0))
		return wrong(s, text, e);
	buf_printf(to, "%s", c->charset);
	return 0;
}

/* For a SETTING_ONLY: is the number n another way to write `word`, its only allowed value? */
static bool is_number_of(const char *word, int64_t n)
{
	return strcmp(word, n ? "ON" : "OFF") == 0 || (n == 0 && strcmp(word, "NO_CHAIN") == 0);
}

static int take_text(const struct setting *s, const struct value *v, struct slice text,
		     struct buf *to, struct err *e)
{
	const struct my_collation *c;
	const char *word;
	size_t n;

	switch (s->kind) {
	case SETTING_FIXED:
		return my_refuse(e, 1238, "HY000", "Variable '%s' is a read only variable",
				 s->name);
	case SETTING_SWITCH:
		return take_switch(s, text, to, e);
	case SETTING_WHOLE:
		return take_whole(s, v, text, to, e);
	case SETTING_WORD:
		n = v->type == VALUE_INT ? word_at(s->values, (uint64_t)v->i, &word)
					 : find_word(s->values, text, &word);
		buf_append(to, word, n);
		return n ? 0 : wrong(s, text, e);
	case SETTING_ONLY:
		if (!slice_is(text, s->fallback) &&
		    !(v->type == VALUE_INT && is_number_of(s->fallback, v->i)))
			return my_refuse(e, 1235, "42000",
					 "This version of drover doesn't yet support %s "
					 "other than '%s'",
					 s->name, s->fallback);
		buf_printf(to, "%s", s->fallback);
		return 0;
	case SETTING_MODES:
		return take_modes(s, v, text, to, e);
	case SETTING_ZONE:
		return take_zone(text, to, e);
	case SETTING_CHARSET:
		return take_charset(s, text, to, e);
	case SETTING_COLLATION:
		c = collation_named(text);
		if (!c)
			return my_refuse(e, 1273, "HY000", "Unknown collation: '%.*s'",
					 (int)(text.n < 64 ? text.n : 64), (const char *)text.p);
		buf_printf(to, "%s", c->name);
		return 0;
	case SETTING_REAL:
		/* A decimal with more digits than a double has arrives as text. */
		if (v->type != VALUE_INT && v->type != VALUE_REAL &&
		    !(text.n > DBL_DIG && decimal_read(text, &(struct decimal){0}) == text.n))
			return my_refuse(e, 1232, "42000",
					 "Incorrect argument type to variable '%s'", s->name);
		break;
	case SETTING_TEXT:
		break;
	}
	buf_append(to, text.p, text.n);
	return 0;
}

static struct slice text_of(const struct setting *s, const struct value *value,
			    char number[NUMBER_BYTES])
{
	uint64_t large;

	if (value->type == VALUE_INT)
		snprintf(number, NUMBER_BYTES, "%lld", (long long)value->i);
	else if (value->type == VALUE_REAL)
		snprintf(number, NUMBER_BYTES, "%.16g", value->r);
	else if (s->kind == SETTING_WHOLE && value->type == VALUE_BLOB &&
		 number_read_large(value->s, &large))
		snprintf(number, NUMBER_BYTES, "%llu", (unsigned long long)large);
	else
		return value->type == VALUE_NULL ? slice_str("") : value->s;
	return slice_str(number);
}

int setting_take(const struct setting *s, const struct value *value, struct buf *ret_text,
		 struct err *e)
{
	char number[NUMBER_BYTES];

	if (value->type == VALUE_NULL && s->kind != SETTING_FIXED) {
		buf_printf(ret_text, "%s", s->fallback);
		return 0;
	}
	return take_text(s, value, text_of(s, value, number), ret_text, e);
}

bool setting_truncates(const struct setting *s, const struct value *value, struct err *e)
{
	char number[NUMBER_BYTES];
	struct buf kept;

	if (!s || s->kind != SETTING_WHOLE)
		return false;
	struct slice text = text_of(s, value, number);
	buf_init(&kept, NUMBER_BYTES);
	bool differs =
		take_whole(s, value, text, &kept, e) == 0 && !slice_eq(text, buf_slice(&kept));
	buf_done(&kept);
	if (differs)
		my_refuse(e, 1292, "22007", "Truncated incorrect %s value: '%.*s'", s->name,
			  (int)text.n, (const char *)text.p);
	return differs;
}
