#include "agent/request/report/change_search.h"

#include "agent/request/base/local_api.h"
#include "agent/request/base/service.h"
#include "agent/wal/wal.h"
#include "common/clock.h"
#include "common/json.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SEARCH_MS 1000
#define LIMIT_MAX 10000
#define FOUND_BYTES_MAX (4u << 20)
#define LINE_BYTES_MAX 8192 /* a larger change is reported without its values */

struct search {
	const struct visibility *who;
	const json_t *query;
	const char *table, *key, *op, *since, *until;
	uint32_t group;
	struct change_walk *walk;
	uint64_t before; /* the last entry that was searched */
	uint64_t oldest_us;
	size_t limit, found_bytes;
	json_t *changes;
	size_t left;  /* matches in the current entry that are still to come */
	size_t place; /* of that entry in `changes` */
	char namespace[SQL_NAMESPACE_MAX];
	struct buf scratch, line;
};

static const char *namespace_name(void *ctx, uint64_t id)
{
	struct search *s = ctx;

	if (s->group == 0)
		return "(meta)";
	return local_namespace_name(s->who->service, id, s->namespace) ? s->namespace : NULL;
}

static bool equals(struct slice name, const char *text, size_t n)
{
	return name.n == n && n > 0 && strncasecmp((const char *)name.p, text, n) == 0;
}

static bool value_is(struct value v, const char *text)
{
	char *end;

	if (v.type == VALUE_INT)
		return strtoll(text, &end, 10) == v.i && !*end && end > text;
	if (v.type == VALUE_REAL)
		return strtod(text, &end) == v.r && !*end && end > text;
	return v.type != VALUE_NULL && slice_eq(v.s, slice_str(text));
}

/* "7" is the value of any key column, "name=7" that of this column. */
static bool column_matches(const char *key, struct slice name, struct value v, bool is_key)
{
	size_t n = strcspn(key, "=");

	return (is_key && value_is(v, key)) ||
	       (key[n] && equals(name, key, n) && value_is(v, key + n + 1));
}

static bool row_matches(const char *key, const struct record_table *t, const struct value *row)
{
	for (uint32_t i = 0; row && i < record_whole_n(t); i++)
		if (column_matches(key, record_table_column(t, i), row[i], false))
			return true;
	return false;
}

static bool key_matches(const char *key, const struct change_line *l)
{
	const struct record *r = l->record;

	if (!r || !r->table)
		return false;
	bool match = r->table->rowid_name.n &&
		     (column_matches(key, r->table->rowid_name, value_int(r->rowid), true) ||
		      (r->kind == RECORD_UPDATE &&
		       column_matches(key, r->table->rowid_name, value_int(r->new_rowid), true)));
	for (const struct record_value *v = l->values; v && v < l->values + l->values_n; v++)
		match |= column_matches(key, record_table_column(r->table, v->column), v->value,
					change_is_key(r, v));
	match = match || row_matches(key, r->table, l->before) ||
		row_matches(key, r->table, l->after);
	return match;
}

static bool matches(const struct search *s, const struct change_line *l)
{
	const json_t *words = json_object_get(s->query, "words");
	char name[512], time[CLOCK_TEXT_BYTES];

	/* AUTOINCREMENT counters would take the place of every other change. */
	if (!l->namespace ||
	    (s->op[0] ? strcasecmp(s->op, l->op) != 0 : strcmp(l->op, "sequence") == 0))
		return false;
	snprintf(name, sizeof name, "%s.%.*s", l->namespace, (int)l->table.n,
		 l->table.n ? (const char *)l->table.p : "");
	if (s->table[0] && !equals(l->table, s->table, strlen(s->table)) &&
	    strcasecmp(name, s->table) != 0)
		return false;
	for (size_t i = 0; i < json_array_size(words); i++) {
		const char *word = json_string_value(json_array_get(words, i));
		if (!word || (!strcasestr(name, word) && !strcasestr(l->op, word)))
			return false;
	}

	if (s->key[0] && !key_matches(s->key, l))
		return false;
	if (!s->since[0] && !s->until[0])
		return true;
	clock_format(l->hlc_us, time);
	return strncmp(time, s->since, strlen(s->since)) >= 0 &&
	       strncmp(time, s->until, strlen(s->until)) <= 0;
}

static int count_change(void *ctx, const struct change_line *l, struct err *e)
{
	struct search *s = ctx;

	(void)e;
	if (l->hlc_us && (!s->oldest_us || l->hlc_us < s->oldest_us))
		s->oldest_us = l->hlc_us;
	s->left += matches(s, l);
	return 0;
}

static int take_change(void *ctx, const struct change_line *l, struct err *e)
{
	struct search *s = ctx;

	if (!matches(s, l) || s->place + s->left-- > s->limit)
		return 0;
	buf_clear(&s->line);
	change_json_line(&s->line, l);
	json_t *change = json_loadb((const char *)s->line.data, s->line.len, JSON_ALLOW_NUL, NULL);
	if (s->line.len > LINE_BYTES_MAX) {
		json_object_del(change, "values");
		json_object_del(change, "after");
		if (json_object_del(change, "whole") == 0)
			json_object_del(change, "before");
		json_object_set_new(change, "omitted", json_true());
	}

	s->found_bytes += s->line.len;
	if (json_array_insert_new(s->changes, s->place, change))
		return err_set(e, ERR_NOMEM, "no memory for entry %" PRIu64, l->entry->index);

	return 0;
}

/* Counts the matches first, since only the last few of a million may be wanted. */
static int search_entry(struct search *s, uint64_t index, struct err *e)
{
	struct wal_entry stored;
	size_t n = 0;
	int rc = shard_read_log(s->who->service->shards->of[s->group], index, 1,
				VISIBILITY_BYTES_MAX, &stored, &n, e);

	if (rc || n == 0)
		return rc;
	struct log_entry entry = {stored.index, stored.term, stored.kind, blob_slice(stored.data)};
	s->place = json_array_size(s->changes);
	rc = visibility_entry(s->who, s->group, &entry, &s->scratch, e);
	if (rc == 0)
		rc = change_walk_entry(s->walk, &entry, count_change, s, e);
	if (rc == 0 && s->left > 0)
		rc = change_walk_entry(s->walk, &entry, take_change, s, e);
	wal_entries_unref(&stored, 1);
	return rc;
}

static int search_entries(struct search *s, json_t **ret_result, struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + SEARCH_MS, end = s->before;
	char oldest[CLOCK_TEXT_BYTES] = "";
	bool complete = false;

	while (json_array_size(s->changes) < s->limit && s->found_bytes < FOUND_BYTES_MAX &&
	       clock_mono_ms() < deadline_ms) {
		struct wal_group_state log;
		wal_group(s->who->service->wal, s->group, &log);
		complete = s->before <= log.first_index ||
			   (oldest[0] && strncmp(oldest, s->since, strlen(s->since)) < 0);
		if (complete)
			break;
		if (search_entry(s, --s->before, e))
			return e->code;
		if (s->oldest_us)
			clock_format(s->oldest_us, oldest);
	}
	*ret_result = json_pack("{s:O,s:I,s:s,s:I,s:b}", "changes", s->changes, "searched",
				(json_int_t)(end - s->before), "oldest", oldest, "before",
				(json_int_t)s->before, "complete", complete);
	return 0;
}

int change_search(const struct visibility *who, const json_t *query, json_t **ret_result,
		  struct err *e)
{
	struct search s = {.who = who,
			   .query = query,
			   .table = json_field_text(query, "table"),
			   .key = json_field_text(query, "key"),
			   .op = json_field_text(query, "op"),
			   .since = json_field_text(query, "since"),
			   .until = json_field_text(query, "until"),
			   .group = json_field_count32(query, "group"),
			   .before = json_field_count(query, "before"),
			   .limit = json_field_count32(query, "limit")};

	if (s.group >= who->service->groups_n || s.limit == 0 || s.limit > LIMIT_MAX)
		return err_set(e, ERR_INVALID, "no such group, or the limit is not 1 to %d",
			       LIMIT_MAX);
	uint64_t applied = local_applied(who->service, s.group);
	if (s.before == 0 || s.before > applied)
		s.before = applied + 1;
	int rc = change_walk_new(
		&s.walk,
		&(struct change_scope){.group = s.group, .name = namespace_name, .ctx = &s}, e);
	if (rc)
		return rc;
	s.changes = json_array();
	buf_init(&s.scratch, VISIBILITY_BYTES_MAX);
	buf_init(&s.line, 16 * (size_t)VISIBILITY_BYTES_MAX);
	rc = search_entries(&s, ret_result, e);
	buf_done(&s.line);
	buf_done(&s.scratch);
	json_decref(s.changes);
	change_walk_free(s.walk);
	return rc;
}
