/* EXPLAIN as releases up to 0.4.0 show it. */
#include "agent/mysql/session/explain.h"

#include "common/mysql/temporary.h"

#include <stdio.h>
#include <string.h>

struct explain_step {
	struct slice table, key;
	const char *type; /* NULL: it reads no table */
};

/* The text up to `end`, or all of it. */
static struct slice take_until(struct slice *text, const char *end)
{
	const uint8_t *at = memmem(text->p, text->n, end, strlen(end));
	struct slice part = slice_of(text->p, at ? (size_t)(at - text->p) : text->n);

	*text = slice_of(text->p + part.n, text->n - part.n);
	return part;
}

static struct explain_step step_of(struct slice detail)
{
	struct explain_step s = {.table = {0}};
	bool searches = slice_take(&detail, "SEARCH ");

	if ((!searches && !slice_take(&detail, "SCAN ")) || slice_take(&detail, "CONSTANT ROW"))
		return s;
	if (slice_take(&detail,
		       " walk VIRTUAL TABLE")) /* through a key: agent/planner/query/range.h */
		return (struct explain_step){.type = "range"};
	s.table = take_until(&detail, " USING ");
	s.type = searches ? "ref" : "ALL";
	if (!slice_take(&detail, " USING "))
		return s;
	if (slice_take(&detail, "INTEGER PRIMARY KEY")) {
		s.key = slice_str("PRIMARY");
		s.type = slice_has(detail, "=?") ? "eq_ref" : "range";
		return s;
	}
	slice_take(&detail, "AUTOMATIC ");
	slice_take(&detail, "PARTIAL ");
	slice_take(&detail, "COVERING ");
	if (slice_take(&detail, "INDEX ")) {
		s.key = take_until(&detail, " (");
		/* Indexes are stored as table.index. */
		const uint8_t *dot = s.key.n ? memrchr(s.key.p, '.', s.key.n) : NULL;
		if (dot)
			s.key = slice_of(dot + 1, s.key.n - (size_t)(dot + 1 - s.key.p));
	}
	if (!searches)
		s.type = "index";
	else if (slice_has(detail, ">?") || slice_has(detail, "<?"))
		s.type = "range";
	return s;
}

static void put_text(struct buf *to, struct slice text)
{
	struct value v = text.n ? value_text(text) : value_null();

	value_put(to, &v);
}

static void put_step(struct buf *to, struct slice detail, bool compat)
{
	struct explain_step s = step_of(detail);
	struct value id = value_int(1);
	char extra[1024];

	slice_copy(detail, extra, sizeof extra);
	temporary_show(extra);

	value_put(to, &id);
	put_text(to, slice_str("SIMPLE"));
	put_text(to, temporary_shown(s.table));
	if (compat)
		put_text(to, slice_str("")); /* partitions */
	put_text(to, slice_str(s.type ? s.type : ""));
	put_text(to, s.key); /* possible_keys */
	put_text(to, s.key);
	for (int i = 0; i < 3 + compat; i++) /* key_len, ref, rows, filtered */
		put_text(to, slice_str(""));
	put_text(to, slice_str(extra));
}

struct explain_row {
	int64_t id, parent;
	struct slice detail;
};

static struct explain_row take_row(struct rd *values)
{
	struct explain_row r = {.id = value_get(values).i, .parent = value_get(values).i};

	value_get(values);
	r.detail = value_get(values).s;
	return r;
}

/* How many of the next rows belong to a subquery that looks up other spellings of a text
 * (agent/planner/query/spelling.h). The client has written none. */
static uint64_t lookup_rows(struct rd values, uint64_t rows_n)
{
	struct explain_row first = take_row(&values), row = first;
	bool found = false;
	uint64_t n = 1;

	if (!slice_has(first.detail, " SUBQUERY "))
		return 0;
	for (; n < rows_n; n++) {
		row = take_row(&values);
		if (row.parent < first.id)
			break;
		found |= row.parent == first.id &&
			 slice_has(row.detail, "SCAN json_each VIRTUAL TABLE");
	}
	return found ? n : 0;
}

void explain_rows(struct sql_result *r, bool compat, struct buf *to)
{
	static const struct {
		const char *name, *type;
		bool only_compat;
	} columns[] = {
		{"id", "INTEGER", false},   {"select_type", "TEXT", false},
		{"table", "TEXT", false},   {"partitions", "TEXT", true},
		{"type", "TEXT", false},    {"possible_keys", "TEXT", false},
		{"key", "TEXT", false},	    {"key_len", "TEXT", false},
		{"ref", "TEXT", false},	    {"rows", "INTEGER", false},
		{"filtered", "REAL", true}, {"Extra", "TEXT", false},
	};
	struct rd values = r->values;

	r->columns_n = 0;
	for (size_t i = 0; i < sizeof columns / sizeof columns[0]; i++) {
		if (columns[i].only_compat && !compat)
			continue;
		wire_str(to, columns[i].name);
		wire_str(to, columns[i].type);
		r->columns_n++;
	}
	size_t middle = to->len;
	uint64_t rows_written = 0;
	for (uint64_t i = 0; i < r->rows_n && buf_ok(to); i++) {
		uint64_t skipped = lookup_rows(values, r->rows_n - i);
		struct explain_row row = take_row(&values);
		for (uint64_t k = 1; k < skipped; k++)
			take_row(&values);
		i += skipped ? skipped - 1 : 0;
		if (skipped)
			continue;
		put_step(to, row.detail, compat);
		rows_written++;
	}
	r->rows_n = rows_written;
	r->names = rd_of(slice_of(to->data, middle));
	r->values = rd_of(slice_of(to->data + middle, to->len - middle));
}
