#include "common/proto/change_finder.h"

#include "common/array.h"
#include "common/json.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define JSON_BYTES_MAX (512u << 20)
#define LINE_BYTES_MAX 8192 /* a larger change is reported without its values */
#define RENAMES_MAX 1000
#define DROPPED_MAX 10000 /* databases that were dropped earlier stay unnamed */

/* The matching rows of one transaction, table and operation in the current entry. */
struct row_count {
	uint64_t tx, rows;
	struct slice table;
	enum record_kind kind;
	uint64_t first; /* the number of its first change in the entry */
};

static const char *namespace_name(void *ctx, uint64_t id)
{
	struct change_finder *s = ctx;
	const char *name = s->name(s->ctx, id);
	char key[24];

	if (!name) {
		snprintf(key, sizeof key, "%" PRIu64, id);
		name = json_string_value(json_object_get(s->dropped, key));
	}
	s->has_unnamed |= !name;
	return name;
}

int change_finder_init(struct change_finder *s, const json_t *query, change_namespace *name,
		       void *ctx, struct err *e)
{
	const struct change_scope scope = {
		.group = json_field_count32(query, "group"), .name = namespace_name, .ctx = s};

	*s = (struct change_finder){.terms = change_match_terms(query),
				    .limit = json_field_count32(query, "limit"),
				    .name = name,
				    .ctx = ctx,
				    .fold = json_field_count(query, "fold")};
	int rc = change_walk_new(&s->walk, &scope, e);
	if (rc)
		return rc;
	s->changes = json_array();
	s->candidates = json_array();
	s->terms.renames = s->renames = json_array();
	s->dropped = json_object();
	json_array_extend(s->renames, json_object_get(query, "renames"));
	json_object_update(s->dropped, json_object_get(query, "dropped"));
	buf_init(&s->line, JSON_BYTES_MAX);
	return 0;
}

void change_finder_done(struct change_finder *s)
{
	free(s->counts);
	buf_done(&s->line);
	json_decref(s->changes);
	json_decref(s->candidates);
	json_decref(s->renames);
	json_decref(s->dropped);
	change_walk_free(s->walk);
}

static struct row_count *find_count(struct change_finder *s, const struct change_line *l)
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
static uint64_t lines_of(const struct change_finder *s, const struct row_count *c, bool is_part)
{
	if (s->terms.rows)
		return is_part ? c->rows > 0 : c->rows >= s->terms.rows;
	return s->fold && c->rows && (is_part || c->rows >= s->fold) ? 1 : c->rows;
}

static void note_names(struct change_finder *s, const struct change_line *l)
{
	struct slice dropped = change_dropped_namespace(l);
	char key[24];

	if (dropped.n && json_object_size(s->dropped) < DROPPED_MAX) {
		snprintf(key, sizeof key, "%" PRId64, l->record->rowid);
		json_object_set_new(s->dropped, key, json_text(dropped));
	}
	if (logged_statement_is(l->statement, TABLE_RENAMED))
		json_array_append_new(s->candidates,
				      json_pack("{s:I,s:s,s:o,s:o,s:I,s:I,s:I}", "namespace_id",
						(json_int_t)l->namespace_id, "namespace",
						l->namespace, "from",
						json_text(l->statement->event.table), "to",
						json_text(l->statement->event.change.new_name),
						"seq", (json_int_t)l->entry->index, "tx",
						(json_int_t)l->tx, "n", (json_int_t)l->n));
}

/* Keeps the entry's renames that concern a wanted table. Returns whether there are any. */
static bool keep_renames(struct change_finder *s, const struct log_entry *entry)
{
	size_t known = json_array_size(s->renames);

	for (size_t i = json_array_size(s->candidates); i-- > 0;) {
		json_t *r = json_array_get(s->candidates, i);
		const struct change_line l = {.entry = entry,
					      .n = json_field_count(r, "n"),
					      .namespace = json_field_text(r, "namespace"),
					      .namespace_id = json_field_count(r, "namespace_id")};
		if (change_match_names(&s->terms, &l, json_field_text(r, "from")) ||
		    change_match_names(&s->terms, &l, json_field_text(r, "to")))
			json_array_append(s->renames, r);
	}
	return json_array_size(s->renames) > known;
}

static int count_change(void *ctx, const struct change_line *l, struct err *e)
{
	struct change_finder *s = ctx;

	if (l->hlc_us && (!s->oldest_us || l->hlc_us < s->oldest_us))
		s->oldest_us = l->hlc_us;
	note_names(s, l);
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
	struct change_finder *s = ctx;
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

	s->found_bytes += s->line.len;
	buf_clear(&s->line);
	change_put_statement(&s->line, l);
	if (s->line.len)
		json_object_set_new(change, "statement", json_text(buf_slice(&s->line)));
	if (change_dropped_namespace(l).n)
		json_object_set_new(change, "dropped", json_text(change_dropped_namespace(l)));
	if (logged_statement_is(l->statement, TABLE_EMPTIED) && l->statement->event.rows)
		json_object_set_new(change, "rows",
				    json_integer((json_int_t)l->statement->event.rows));
	if (c)
		json_object_set_new(change, "rows",
				    json_integer(lines == 1 ? (json_int_t)c->rows : 1));
	if (json_array_insert_new(s->changes, s->place, change))
		return err_set(e, ERR_NOMEM, "no memory for entry %" PRIu64, l->entry->index);

	return 0;
}

static int count_entry(struct change_finder *s, const struct log_entry *entry, struct err *e)
{
	json_array_clear(s->candidates);
	s->left = s->counts_n = s->counts_at = 0;
	return change_walk_entry(s->walk, entry, count_change, s, e);
}

/* Counts the matches first, since only the last few of a million may be wanted. */
int change_finder_add(struct change_finder *s, const struct log_entry *entry, struct err *e)
{
	int rc = count_entry(s, entry, e);

	if (!rc && keep_renames(s, entry))
		rc = count_entry(s, entry, e);
	if (json_array_size(s->renames) > RENAMES_MAX)
		return err_set(e, ERR_LIMIT,
			       "a search follows at most %d renames; add since:", RENAMES_MAX);
	s->place = json_array_size(s->changes);
	s->counts_at = 0;
	return rc || !s->left ? rc : change_walk_entry(s->walk, entry, take_change, s, e);
}

void change_finder_explain(const struct change_finder *s, json_t *result)
{
	json_object_update_new(result, json_pack("{s:O,s:O,s:b}", "renames", s->renames, "dropped",
						 s->dropped, "unnamed", s->has_unnamed));
}
