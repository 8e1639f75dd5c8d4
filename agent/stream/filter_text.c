/* filter_text(): tells which table a DDL statement of SQLite is about. */
#include "agent/stream/filter.h"

#include "common/mysql/analyze.h"
#include "common/sql_token.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define WORD_MAX 512

struct words {
	struct slice sql;
	size_t at;
};

/* Takes the next word, quoted name or sign, cut to `size`; false: the end. */
static bool next(struct words *w, char *ret_word, size_t size)
{
	struct token t = token_next(w->sql, &w->at);

	if (t.kind == TOKEN_END)
		return false;
	bool quoted = t.kind == TOKEN_QUOTED || t.kind == TOKEN_STRING;
	bool unterminated =
		quoted && t.text.p[t.text.n - 1] != (t.text.p[0] == '[' ? ']' : t.text.p[0]);
	if (unterminated || !token_name(t, true, ret_word, size))
		snprintf(ret_word, size, "%.*s", (int)t.text.n - quoted,
			 (const char *)t.text.p + quoted);
	return true;
}

static bool peek(const struct words *w, char *ret_word, size_t size)
{
	struct words ahead = *w;

	return next(&ahead, ret_word, size);
}

/* Takes the next word if it is this one. */
static bool accept(struct words *w, const char *word)
{
	struct words ahead = *w;
	char got[WORD_MAX];

	if (!next(&ahead, got, sizeof got) || strcasecmp(got, word) != 0)
		return false;
	*w = ahead;
	return true;
}

/* IF EXISTS, IF NOT EXISTS. */
static void skip_if(struct words *w)
{
	if (accept(w, "IF")) {
		accept(w, "NOT");
		accept(w, "EXISTS");
	}
}

/* [schema .] name */
static bool take_name(struct words *w, char *ret_name, size_t size)
{
	if (!next(w, ret_name, size))
		return false;
	return accept(w, ".") ? next(w, ret_name, size) : true;
}

static enum filter_outcome instead(struct buf *own, const char *what, const char *name,
				   struct slice *ret_sql)
{
	buf_clear(own);
	buf_printf(own, "%s IF EXISTS ", what);
	buf_put_quoted(own, '"', slice_str(name));
	*ret_sql = buf_slice(own);
	return FILTER_PART;
}

static bool has(const struct stream_names *tables, const char *name)
{
	return filter_has_table(tables, slice_str(name));
}

static enum filter_outcome about(const struct stream_names *tables, const char *name)
{
	return has(tables, name) ? FILTER_WHOLE : FILTER_NOTHING;
}

static enum filter_outcome create(const struct stream_names *tables, struct words *w)
{
	char name[WORD_MAX];

	if (!accept(w, "TEMP"))
		accept(w, "TEMPORARY");
	accept(w, "UNIQUE");
	accept(w, "VIRTUAL");
	if (accept(w, "TABLE")) {
		skip_if(w);
		return take_name(w, name, sizeof name) ? about(tables, name) : FILTER_WHOLE;
	}
	if (accept(w, "INDEX")) {
		skip_if(w);
		if (!take_name(w, name, sizeof name) || !accept(w, "ON") ||
		    !next(w, name, sizeof name))
			return FILTER_WHOLE;
		return about(tables, name);
	}
	return accept(w, "VIEW") || accept(w, "TRIGGER") ? FILTER_NOTHING : FILTER_WHOLE;
}

static enum filter_outcome alter(const struct stream_names *tables, struct words *w,
				 struct buf *own, struct slice *ret_sql)
{
	char name[WORD_MAX], to[WORD_MAX], word[WORD_MAX];

	if (!accept(w, "TABLE") || !take_name(w, name, sizeof name))
		return FILTER_WHOLE;
	bool listed = has(tables, name);
	if (!accept(w, "RENAME") || !accept(w, "TO"))
		return listed ? FILTER_WHOLE : FILTER_NOTHING;
	/* RENAME without column: "RENAME TO another". A column called "to" is quoted, or followed
	 * by TO. */
	if (!next(w, to, sizeof to) || (peek(w, word, sizeof word) && strcmp(word, ";") != 0))
		return listed ? FILTER_WHOLE : FILTER_NOTHING;
	if (listed && !has(tables, to))
		return instead(own, "DROP TABLE", name, ret_sql);
	if (!listed && has(tables, to))
		return FILTER_SNAPSHOT;
	return listed ? FILTER_WHOLE : FILTER_NOTHING;
}

static enum filter_outcome drop(const struct stream_names *tables, struct words *w, struct buf *own,
				struct slice *ret_sql)
{
	char name[WORD_MAX];

	bool table = accept(w, "TABLE");
	bool index = !table && accept(w, "INDEX");
	if (!table && !index)
		return accept(w, "VIEW") || accept(w, "TRIGGER") ? FILTER_NOTHING : FILTER_WHOLE;
	skip_if(w);
	if (!take_name(w, name, sizeof name))
		return FILTER_WHOLE;
	return index ? instead(own, "DROP INDEX", name, ret_sql) : about(tables, name);
}

/* The whole text names the table somewhere: SQLite's own tables have rows for each one. */
static enum filter_outcome row_about(const struct stream_names *tables, struct words *w)
{
	char word[WORD_MAX];

	while (next(w, word, sizeof word))
		if (has(tables, word))
			return FILTER_WHOLE;
	return FILTER_NOTHING;
}

/* Rows that each node changes by itself. What they are made of may be missing in a replica. */
static enum filter_outcome change(const struct stream_names *tables, struct words *w)
{
	char name[WORD_MAX], word[WORD_MAX];

	if (!accept(w, "INTO"))
		accept(w, "FROM");
	if (!take_name(w, name, sizeof name))
		return FILTER_WHOLE;
	if (strcasecmp(name, "sqlite_schema") == 0 || strcasecmp(name, "sqlite_sequence") == 0 ||
	    strcasecmp(name, "sqlite_stat1") == 0)
		return row_about(tables, w);
	if (!has(tables, name))
		return FILTER_NOTHING;
	while (next(w, word, sizeof word))
		if (strcasecmp(word, "SELECT") == 0)
			return FILTER_SNAPSHOT;
	return FILTER_WHOLE;
}

enum filter_outcome filter_text(const struct stream_names *tables, struct slice sql,
				struct buf *own, struct slice *ret_sql)
{
	struct words w = {.sql = sql};

	*ret_sql = sql;
	if (slice_eq(sql, slice_str(ANALYZE_CREATE)) || slice_eq(sql, slice_str(ANALYZE_LOAD)) ||
	    slice_eq(sql, slice_str(ANALYZE_VIEW)) || slice_eq(sql, slice_str(ANALYZE_VIEW_END)))
		return FILTER_WHOLE;
	if (accept(&w, "CREATE"))
		return create(tables, &w);
	if (accept(&w, "ALTER"))
		return alter(tables, &w, own, ret_sql);
	if (accept(&w, "DROP"))
		return drop(tables, &w, own, ret_sql);
	if (accept(&w, "INSERT") || accept(&w, "UPDATE") || accept(&w, "DELETE"))
		return change(tables, &w);
	return accept(&w, "ANALYZE") || accept(&w, "REINDEX") ? FILTER_NOTHING : FILTER_WHOLE;
}
