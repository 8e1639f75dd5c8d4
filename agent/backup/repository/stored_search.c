#include "agent/backup/repository/stored_search.h"

#include "agent/backup/repository/stored_log.h"
#include "common/clock.h"
#include "common/proto/change_finder.h"

#define SPARE_MATCHES 1000 /* beyond the limit, for the parts of large transactions */

/* A repository is read forwards, so newer matches displace older ones. So does a rename of a wanted
 * table, because the older entries must be searched again for its former name. */
struct stored_search_scan {
	struct change_finder finder;
	const json_t *namespaces;
	json_t *entries; /* the matches of each entry that has any, the oldest entry first */
	size_t matches_n;
	uint64_t displaced; /* the last entry whose matches were dropped; 0: none */
	json_t *renames;    /* of the query and the entry after `displaced`; NULL: that has none */
	size_t given_n;	    /* how many of them are the query's */
};

static const char *namespace_name(void *ctx, uint64_t id)
{
	const struct stored_search_scan *s = ctx;

	for (size_t i = 0; i < json_array_size(s->namespaces); i++) {
		const json_t *at = json_array_get(s->namespaces, i);
		if (json_field_count(at, "id") == id)
			return json_field_text(at, "name");
	}
	return NULL;
}

static int take_entry(void *ctx, const struct log_entry *entry, struct err *e)
{
	struct stored_search_scan *s = ctx;
	int rc = change_finder_add(&s->finder, entry, e);

	if (json_array_size(s->finder.renames) > s->given_n) {
		json_decref(s->renames);
		s->renames = json_copy(s->finder.renames);
		while (json_array_remove(s->finder.renames, s->given_n) == 0)
			;
		json_array_clear(s->entries);
		s->matches_n = 0;
		s->displaced = entry->index - 1;
	}
	if (rc || !json_array_size(s->finder.changes))
		return rc;
	s->matches_n += json_array_size(s->finder.changes);
	if (json_array_append_new(s->entries, json_copy(s->finder.changes)))
		return err_set(e, ERR_NOMEM, "no memory for the matches");
	json_array_clear(s->finder.changes);
	for (;;) {
		const json_t *oldest = json_array_get(s->entries, 0);
		if (s->matches_n - json_array_size(oldest) < s->finder.limit + SPARE_MATCHES)
			return 0;
		s->matches_n -= json_array_size(oldest);
		s->displaced = json_field_count(json_array_get(oldest, 0), "seq");
		json_array_remove(s->entries, 0);
		json_decref(s->renames);
		s->renames = NULL;
	}
}

/* The newest base copy from before that time whose log reaches `last`, else the oldest. */
static const struct inventory_base *find_base(const struct inventory *v, uint32_t group,
					      uint64_t last, uint64_t time_us)
{
	const struct inventory_base *found = NULL;

	for (const struct inventory_base *b = v->bases; b < v->bases + v->bases_n; b++) {
		const struct inventory_range *r = inventory_range_of(v, b);
		if (r && r->incarnation == v->incarnation && b->index[group] < last &&
		    last <= r->shipped[group] && (!found || b->time_us < time_us))
			found = b;
	}
	return found;
}

static json_t *make_result(const struct stored_search_scan *s, const struct log_span *span,
			   bool reaches_since)
{
	uint64_t first = s->displaced ? s->displaced + 1 : span->first;
	char oldest[CLOCK_TEXT_BYTES] = "";
	json_t *changes = json_array();

	for (size_t i = json_array_size(s->entries); i-- > 0;)
		json_array_extend(changes, json_array_get(s->entries, i));
	if (s->finder.oldest_us)
		clock_format_us(s->finder.oldest_us, oldest);
	const json_t *last = json_array_get(changes, s->matches_n - 1);
	json_t *result = json_pack("{s:o,s:I,s:s,s:I,s:b,s:b,s:b}", "changes", changes, "searched",
				   (json_int_t)(span->last + 1 - first), "oldest",
				   s->displaced ? json_field_text(last, "time") : oldest, "before",
				   (json_int_t)first, "complete", !s->displaced, "restricted",
				   false, "reaches_since", reaches_since);
	change_finder_explain(&s->finder, result);
	if (s->renames)
		json_object_set(result, "renames", s->renames);
	return result;
}

int stored_search(struct repository *r, const struct inventory *v, const json_t *query,
		  json_t **ret_result, struct err *e)
{
	uint64_t since_us = json_field_count(query, "since_us"),
		 last = json_field_count(query, "before") - 1;
	uint64_t early_us = clock_elapsed(STORED_LOG_SKEW_US, since_us);
	uint32_t group = json_field_count32(query, "group");
	const struct inventory_base *base =
		group && group < v->groups_n ? find_base(v, group, last, early_us) : NULL;
	struct stored_search_scan s = {.namespaces = json_object_get(query, "namespaces")};
	struct log_position before, after;

	if (!base)
		return err_set(e, ERR_REFUSED, "the backup does not have the older entries");
	struct log_span span = stored_log_segment(v, base, group);
	span.last = last;
	int rc = stored_log_positions(r, &span, early_us, &before, &after, e);
	if (rc || (rc = change_finder_init(&s.finder, query, namespace_name, &s, e)))
		return rc;
	if (before.index > span.first)
		span.first = before.index < last ? before.index : last;
	s.finder.limit++; /* so that the caller sees if an entry has more */
	s.entries = json_array();
	s.given_n = json_array_size(s.finder.renames);
	rc = stored_log_read(r, &span, take_entry, &s, e);
	if (!rc)
		*ret_result = make_result(&s, &span, base->time_us <= since_us);
	json_decref(s.entries);
	json_decref(s.renames);
	change_finder_done(&s.finder);
	return rc;
}
