#include "common/proto/change_finder.h"

#include "common/array.h"
#include "common/json.h"
#include "common/proto/logged_sql.h"

#include <inttypes.h>
#include <stdlib.h>

#define JSON_BYTES_MAX (512u << 20)
#define LINE_BYTES_MAX 8192 /* a larger change is reported without its values */

/* The matching rows of one transaction, table and operation in the current entry. */
struct row_count {
	uint64_t tx, rows;
	struct slice table;
	enum record_kind kind;
	uint64_t first; /* the number of its first change in the entry */
};

int change_finder_init(struct change_finder *s, const json_t *query, change_namespace *name,
		       void *ctx, struct err *e)
{
	const struct change_scope scope = {
		.group = json_field_count32(query, "group"), .name = name, .ctx = ctx};

	*s = (struct change_finder){.terms = change_match_terms(query),
				    .limit = json_field_count32(query, "limit"),
				    .fold = json_field_count(query, "fold")};
	int rc = change_walk_new(&s->walk, &scope, e);
	if (rc)
		return rc;
	s->changes = json_array();
	buf_init(&s->line, JSON_BYTES_MAX);
	return 0;
}

void change_finder_done(struct change_finder *s)
{
	free(s->counts);
	buf_done(&s->line);
	json_decref(s->changes);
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

static int count_change(void *ctx, const struct change_line *l, struct err *e)
{
	struct change_finder *s = ctx;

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

/* The statement as its client knows it, where the log has it in another form; else NULL. */
static json_t *statement_of(const struct change_line *l)
{
	struct slice dropped = change_dropped_namespace(l);
	struct logged_sql s;

	if (dropped.n)
		return json_sprintf("DROP DATABASE %.*s", (int)dropped.n, (const char *)dropped.p);
	logged_sql_read(l->sql, &s);
	return s.verb == VERB_TRUNCATE ? json_sprintf("TRUNCATE TABLE %s", s.table) : NULL;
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

	json_object_set_new(change, "statement", statement_of(l));
	if (c)
		json_object_set_new(change, "rows",
				    json_integer(lines == 1 ? (json_int_t)c->rows : 1));
	s->found_bytes += s->line.len;
	if (json_array_insert_new(s->changes, s->place, change))
		return err_set(e, ERR_NOMEM, "no memory for entry %" PRIu64, l->entry->index);

	return 0;
}

/* Counts the matches first, since only the last few of a million may be wanted. */
int change_finder_add(struct change_finder *s, const struct log_entry *entry, struct err *e)
{
	s->place = json_array_size(s->changes);
	s->counts_n = s->counts_at = 0;
	int rc = change_walk_entry(s->walk, entry, count_change, s, e);
	s->counts_at = 0;
	return rc || !s->left ? rc : change_walk_entry(s->walk, entry, take_change, s, e);
}
