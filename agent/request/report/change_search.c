#include "agent/request/report/change_search.h"

#include "agent/request/base/local_api.h"
#include "agent/request/base/service.h"
#include "agent/request/report/change_match.h"
#include "agent/wal/wal.h"
#include "common/array.h"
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

/* The matching rows of one transaction, table and operation in the current entry. */
struct row_count {
	uint64_t tx, rows;
	struct slice table;
	enum record_kind kind;
	uint64_t first; /* the number of its first change in the entry */
};

struct search {
	const struct visibility *who;
	struct change_terms terms;
	uint64_t fold;
	struct row_count *counts; /* by transaction */
	size_t counts_n, counts_max;
	size_t counts_at; /* those before it are of earlier transactions */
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

static struct row_count *find_count(struct search *s, const struct change_line *l)
{
	while (s->counts_at < s->counts_n && s->counts[s->counts_at].tx < l->tx)
		s->counts_at++;
	for (size_t i = s->counts_at; l->record && i < s->counts_n && s->counts[i].tx == l->tx;
	     i++) {
		if (s->counts[i].kind == l->record->kind && slice_eq(s->counts[i].table, l->table))
			return &s->counts[i];
	}
	return NULL;
}

/* How many of these rows are reported. */
static uint64_t lines_of(const struct search *s, const struct row_count *c, bool is_part)
{
	if (s->terms.rows)
		return is_part ? c->rows > 0 : c->rows >= s->terms.rows;
	return s->fold && c->rows && (is_part || c->rows >= s->fold) ? 1 : c->rows;
}

static int count_change(void *ctx, const struct change_line *l, struct err *e)
{
	struct search *s = ctx;

	if (l->hlc_us && (!s->oldest_us || l->hlc_us < s->oldest_us))
		s->oldest_us = l->hlc_us;
	if (!change_match(&s->terms, l))
		return 0;
	if (!l->record) {
		s->left++;
		return 0;
	}
	struct row_count *c = find_count(s, l);
	if (!c) {
		if (!ARRAY_RESERVE(s->counts, s->counts_max, s->counts_n + 1))
			return err_set(e, ERR_NOMEM, "no memory for entry %" PRIu64,
				       l->entry->index);
		c = &s->counts[s->counts_n++];
		*c = (struct row_count){
			.tx = l->tx, .table = l->table, .kind = l->record->kind, .first = l->n};
	}
	s->left -= lines_of(s, c, l->parts);
	c->rows++;
	s->left += lines_of(s, c, l->parts);
	return 0;
}

static int take_change(void *ctx, const struct change_line *l, struct err *e)
{
	struct search *s = ctx;
	const struct row_count *c = find_count(s, l);
	uint64_t lines = c ? lines_of(s, c, l->parts) : 1;
	bool is_summed = l->parts && (s->fold || s->terms.rows); /* the caller needs every part */

	if (!lines || (c && lines == 1 && l->n != c->first) || !change_match(&s->terms, l))
		return 0;
	if (s->place + s->left-- > s->limit && !is_summed)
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

	if (c)
		json_object_set_new(change, "rows",
				    json_integer(lines == 1 ? (json_int_t)c->rows : 1));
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
	s->counts_n = s->counts_at = 0;
	rc = visibility_entry(s->who, s->group, &entry, &s->scratch, e);
	if (rc == 0)
		rc = change_walk_entry(s->walk, &entry, count_change, s, e);
	s->counts_at = 0;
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
			   (oldest[0] &&
			    strncmp(oldest, s->terms.since, strcspn(s->terms.since, "Z")) < 0);
		if (complete)
			break;
		if (search_entry(s, --s->before, e))
			return e->code;
		if (s->oldest_us)
			clock_format_us(s->oldest_us, oldest);
	}
	*ret_result = json_pack("{s:O,s:I,s:s,s:I,s:b,s:b}", "changes", s->changes, "searched",
				(json_int_t)(end - s->before), "oldest", oldest, "before",
				(json_int_t)s->before, "complete", complete, "restricted",
				!visibility_all(s->who->role));
	return 0;
}

int change_search(const struct visibility *who, const json_t *query, json_t **ret_result,
		  struct err *e)
{
	struct search s = {.who = who,
			   .terms = change_match_terms(query),
			   .fold = json_field_count(query, "fold"),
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
	free(s.counts);
	buf_done(&s.line);
	buf_done(&s.scratch);
	json_decref(s.changes);
	change_walk_free(s.walk);
	return rc;
}
