#include "console/watch/observe/search.h"

#include "common/clock.h"
#include "common/json.h"
#include "common/log.h"
#include "console/cli/timestamp.h"
#include "console/cluster/logs/log_stream.h"

#include <stdlib.h>
#include <string.h>

#define SUMMARY_BYTES_MAX 65536

static bool is_one_of(const char *word, const char *list)
{
	for (size_t n; *list; list += n + (list[n] != 0)) {
		n = strcspn(list, " ");
		if (n == strlen(word) && strncmp(word, list, n) == 0)
			return true;
	}

	return false;
}

static int set_term(enum search_kind kind, json_t *query, const char *name, const char *value,
		    struct err *e)
{
	char time[CLOCK_TEXT_BYTES], *end;
	long number = strtol(value, &end, 10);

	if (!value[0] || json_object_get(query, name))
		return err_set(e, ERR_INVALID, "%s: takes one value, directly after the colon",
			       name);
	if (is_one_of(name, "since until")) {
		if (log_time_parse(name, value, clock_wall_us(), time,
				   kind == SEARCH_LOGS ? LOG_TIME_BYTES : sizeof time, NULL))
			return err_set(e, ERR_INVALID, "%s: takes " TIMESTAMP_FORMS ", not '%s'",
				       name, value);
		value = time;
	} else if (is_one_of(name, "level") && !is_one_of(value, "debug info warn error")) {
		return err_set(e, ERR_INVALID, "level: takes debug, info, warn or error, not '%s'",
			       value);
	} else if (is_one_of(name, "op") &&
		   !is_one_of(value, "insert update delete ddl sequence")) {
		return err_set(e, ERR_INVALID,
			       "op: takes insert, update, delete, ddl or sequence, not '%s'",
			       value);
	} else if (is_one_of(name, "rows") && (*end || number < 1)) {
		return err_set(e, ERR_INVALID, "rows: takes the least number of rows, not '%s'",
			       value);
	} else if (is_one_of(name, "limit") && (*end || number < 1 || number > SEARCH_LIMIT_MAX)) {
		return err_set(e, ERR_INVALID, "limit: takes 1 to %d, not '%s'", SEARCH_LIMIT_MAX,
			       value);
	}

	json_object_set_new(query, name,
			    is_one_of(name, "limit rows") ? json_integer(number)
							  : json_text(slice_str(value)));
	return 0;
}

/* A phrase may still have its quotes. Log lines contain such quotes themselves. */
static struct slice word_of(enum search_kind kind, const char *text)
{
	size_t n = strlen(text);

	return kind == SEARCH_WAL && n > 2 && text[0] == '"' && text[n - 1] == '"'
		       ? slice_of(text + 1, n - 2)
		       : slice_str(text);
}

int search_parse(enum search_kind kind, int argc, char *const *argv, json_t **ret_query,
		 struct err *e)
{
	const char *names = kind == SEARCH_LOGS ? "level node since until limit"
						: "table key op user rows since until limit";
	json_t *query =
		json_pack("{s:s,s:[]}", "what", kind == SEARCH_LOGS ? "log" : "changes", "words");
	int rc = query ? 0 : err_set(e, ERR_NOMEM, "no memory for the search");

	for (int i = 0; i < argc && rc == 0; i++) {
		size_t n = strcspn(argv[i], ":");
		char name[16];
		snprintf(name, sizeof name, "%.*s", (int)n, argv[i]);
		if (argv[i][n] && is_one_of(name, names))
			rc = set_term(kind, query, name, argv[i] + n + 1, e);
		else if (argv[i][n] && kind == SEARCH_WAL && strcspn(argv[i], " \"") > n)
			rc = err_set(e, ERR_INVALID, "unknown term '%s:'; the terms are: %s", name,
				     names);
		else
			json_array_append_new(json_object_get(query, "words"),
					      json_text(word_of(kind, argv[i])));
	}

	if (!json_object_get(query, "limit"))
		json_object_set_new(query, "limit", json_integer(SEARCH_LIMIT));
	if (rc)
		json_decref(query);
	else
		*ret_query = query;
	return rc;
}

/* Returns the newest `limit` matches of all parts, oldest first. *ret_more: there are others. */
static json_t *merge(const json_t *parts, size_t limit, bool *ret_more)
{
	size_t taken[CONF_NODES_MAX] = {0};
	json_t *matches = json_array();

	for (;;) {
		json_t *newest = NULL;
		size_t from = 0;
		for (size_t i = 0; i < json_array_size(parts); i++) {
			json_t *next = json_array_get(
				json_object_get(json_array_get(parts, i), "matches"), taken[i]);
			if (next && (!newest || strcmp(json_field_text(next, "time"),
						       json_field_text(newest, "time")) > 0)) {
				newest = next;
				from = i;
			}
		}

		*ret_more = newest != NULL;
		if (!newest || json_array_size(matches) == limit)
			return matches;
		json_array_insert(matches, 0, newest);
		taken[from]++;
	}
}

static bool any_has(const json_t *parts, const char *flag)
{
	for (size_t i = 0; i < json_array_size(parts); i++) {
		if (json_is_true(json_object_get(json_array_get(parts, i), flag)))
			return true;
	}
	return false;
}

/* For a search that has read every log to its beginning, or to `since`. */
static void put_completeness(struct buf *b, const json_t *parts, bool more)
{
	const char *separator = "; older ones are no longer on the nodes: ";
	size_t len = b->len;

	if (more)
		buf_put_text(b, "; a higher limit: shows more");
	if (any_has(parts, "outdated"))
		buf_put_text(b, "; agents of 0.3.0 find schema changes only with op:ddl");
	if (any_has(parts, "ignores_renames"))
		buf_put_text(b, "; agents before 0.5.0 miss the former names of tables and the "
				"names of dropped databases");
	if (any_has(parts, "unnamed"))
		buf_put_text(b, "; a dropped database's name is unknown, so only table:TABLE finds "
				"its tables");
	if (any_has(parts, "stale"))
		buf_put_text(b, "; without a leader, the newest may be missing");
	for (size_t i = 0; i < json_array_size(parts); i++) {
		const json_t *p = json_array_get(parts, i);
		if (!json_object_get(p, "discarded"))
			continue;
		buf_printf(b, "%s%s", separator, json_field_text(p, "name"));
		separator = ", ";
	}
	if (any_has(parts, "backup_skipped"))
		buf_put_text(b, "; add since: to search the continuous backup too");
	if (b->len == len)
		buf_put_text(b, any_has(parts, "restricted") ? " (all that you may see)"
							     : " (all there are)");
}

void search_note_discarded(json_t *part, const json_t *query)
{
	const char *oldest = json_field_text(part, "oldest"),
		   *since = json_field_text(query, "since");

	if (!oldest[0] || strncmp(oldest, since, strlen(since)) >= 0)
		json_object_set_new(part, "discarded", json_true());
}

/* Says back to when all logs were searched. Returns how many could not be read. */
static int summarize(struct buf *b, const json_t *parts, size_t matches, bool more,
		     const char *unit)
{
	const char *oldest = "", *stopped = "";
	unsigned long long searched = 0;
	bool complete = true;
	int missing = 0;

	for (size_t i = 0; i < json_array_size(parts); i++) {
		const json_t *p = json_array_get(parts, i);
		const char *time = json_field_text(p, "oldest");
		searched += json_field_count(p, "searched");
		if (time[0] && (!oldest[0] || strcmp(time, oldest) < 0))
			oldest = time;
		bool partial = json_is_false(json_object_get(p, "complete"));
		complete &= !partial;
		missing += json_object_get(p, "error") != NULL;
		if ((partial || json_is_true(json_object_get(p, "truncated"))) &&
		    strcmp(time, stopped) > 0)
			stopped = time;
	}

	oldest = stopped[0] ? stopped : oldest;
	buf_printf(b, "%s%zu %s in %llu %s", more ? "the newest " : "", matches,
		   matches == 1 ? "match" : "matches", searched, unit);
	if (strlen(oldest) > 11)
		buf_printf(b, " back to %.10s %.8s", oldest, oldest + 11);
	if (any_has(parts, "backup"))
		buf_put_text(b, ", partly in the continuous backup");
	if (!complete)
		buf_put_text(b, "; older ones were not searched");
	else if (!missing)
		put_completeness(b, parts, more);
	for (size_t i = 0; i < json_array_size(parts); i++) {
		const json_t *p = json_array_get(parts, i);
		if (!json_object_get(p, "error"))
			continue;
		buf_printf(b, "\n%s was not searched: %s", json_field_text(p, "name"),
			   json_field_text(p, "error"));
	}

	return missing;
}

json_t *search_result(json_t *take_parts, size_t limit, const char *unit)
{
	bool more;
	json_t *matches = merge(take_parts, limit, &more);
	struct buf summary;

	for (size_t i = 0; i < json_array_size(take_parts); i++)
		json_object_del(json_array_get(take_parts, i), "matches");
	buf_init(&summary, SUMMARY_BYTES_MAX);
	int missing = summarize(&summary, take_parts, json_array_size(matches), more, unit);
	json_t *result = json_pack("{s:o,s:o,s:o,s:i}", "matches", matches, "searched", take_parts,
				   "summary", json_text(buf_slice(&summary)), "missing", missing);
	buf_done(&summary);
	return result;
}
