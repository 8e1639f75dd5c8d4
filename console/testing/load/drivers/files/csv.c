#include "console/testing/load/drivers/files/csv.h"

#include "console/testing/load/drivers/files/files.h"

#include <stdlib.h>
#include <string.h>

/* Whether a spreadsheet would evaluate the text. Apostrophes before it are skipped, so that taking
 * one off again is never ambiguous. */
static bool is_formula(struct slice text)
{
	size_t i = 0;

	while (i < text.n && text.p[i] == '\'')
		i++;
	return i < text.n && text.p[i] && strchr("=+-@\t\r", text.p[i]);
}

/* --- writing --- */

/* Puts an apostrophe before the text from `at` on, if it needs one. */
static void keep_as_text(struct buf *b, size_t at)
{
	if (b->len == at || !is_formula(slice_of(b->data + at, b->len - at)) || !buf_reserve(b, 1))
		return;
	memmove(b->data + at + 1, b->data + at, b->len++ - at);
	b->data[at] = '\'';
}

void csv_quote(struct buf *b, size_t at)
{
	const uint8_t *p = b->data + at;
	size_t n = b->len - at, quotes = 0;
	bool need = n == 0 || p[0] == ' ' || p[n - 1] == ' ';

	if (!buf_ok(b))
		return;
	for (size_t i = 0; i < n; i++) {
		quotes += p[i] == '"';
		need |= p[i] == '"' || p[i] == ',' || p[i] == '\n' || p[i] == '\r' || p[i] == ';' ||
			p[i] == '\t';
	}
	if (!need || !buf_reserve(b, quotes + 2))
		return;
	uint8_t *from = b->data + b->len, *to = from + quotes + 2, *begin = b->data + at;
	*--to = '"';
	while (from > begin) {
		*--to = *--from;
		if (*from == '"')
			*--to = '"';
	}
	*begin = '"';
	b->len += quotes + 2;
}

static bool may_need_quotes(const struct cell *c)
{
	return c->kind == CELL_TEXT || c->kind == CELL_JSON || c->kind == CELL_LIST ||
	       c->kind == CELL_BYTES;
}

static void put(struct buf *b, const struct json_row *names, const struct cell *cells)
{
	const struct data_table *t = names->table;

	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (i)
			buf_append(b, ",", 1);
		size_t at = b->len;
		cell_text(b, &t->columns[i].type, &cells[i]);
		/* JSON that begins with a sign is a number. */
		if (may_need_quotes(&cells[i]) && cells[i].kind != CELL_JSON)
			keep_as_text(b, at);
		if (may_need_quotes(&cells[i]))
			csv_quote(b, at);
	}
}

static void put_head(struct buf *b, const struct data_table *t)
{
	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (i)
			buf_append(b, ",", 1);
		size_t at = b->len;
		buf_append(b, t->columns[i].name, strlen(t->columns[i].name));
		keep_as_text(b, at);
		csv_quote(b, at);
	}
	buf_append(b, "\n", 1);
}

/* --- reading --- */

struct csv_field {
	struct slice text;
	bool quoted;
	bool last;
};

/* Takes the next field off the line; what is in quotes is decoded in place: a line is read only
 * once. */
static struct csv_field take_field(struct slice *line, char separator)
{
	uint8_t *p = (uint8_t *)(uintptr_t)line->p;
	uint8_t *end = p + line->n, *from = p, *to = p;
	bool quoted = p < end && *p == '"';

	if (quoted) {
		for (from++; from < end; from++) {
			if (*from == '"' && (++from == end || *from != '"'))
				break;
			*to++ = *from;
		}
	}
	/* Some programs write text after a closing quote; keep it as part of the field. */
	uint8_t *next = from < end ? memchr(from, separator, (size_t)(end - from)) : NULL;
	if (!next)
		next = end;
	size_t n = (size_t)(next - from);
	if (quoted && n)
		memmove(to, from, n);
	to = quoted ? to + n : next;
	bool last = next == end;
	next += !last;
	*line = slice_of(next, (size_t)(end - next));
	if (to > p && *p == '\'' && is_formula(slice_of(p, (size_t)(to - p))))
		p++;
	return (struct csv_field){slice_of(p, (size_t)(to - p)), quoted, last};
}

/* Returns the first comma, semicolon or tab outside quotes; a comma if there is none. */
static char find_separator(struct slice line)
{
	bool quoted = false;

	for (size_t i = 0; i < line.n; i++) {
		quoted ^= line.p[i] == '"';
		if (!quoted && line.p[i] && strchr(",;\t", line.p[i]))
			return (char)line.p[i];
	}
	return ',';
}

/* -1: the table has no such column. */
static int32_t find_column(const struct data_table *t, struct slice name)
{
	for (uint32_t i = 0; i < t->columns_n; i++) {
		if (slice_eq(slice_str(t->columns[i].name), name))
			return (int32_t)i;
	}
	return -1;
}

/* Each column must be there once. */
static int check_head(const struct files_shape *s, const struct data_table *t, struct err *e)
{
	for (uint32_t column = 0; column < t->columns_n; column++) {
		unsigned found = 0;
		for (uint32_t i = 0; i < s->fields_n; i++)
			found += s->columns[i] == (int32_t)column;
		if (found != 1)
			return err_set(e, ERR_INVALID, "the header has %s column '%s'",
				       found ? "more than one" : "no", t->columns[column].name);
	}
	return 0;
}

static int get_head(struct files_shape *s, const struct data_table *t, struct slice line,
		    struct err *e)
{
	size_t fields_max = 1;

	s->separator = find_separator(line);
	for (size_t i = 0; i < line.n; i++)
		fields_max += line.p[i] == (uint8_t)s->separator;
	free(s->columns);
	s->columns = calloc(fields_max, sizeof(*s->columns));
	if (!s->columns)
		return err_set(e, ERR_NOMEM, "out of memory for the header");
	struct csv_field f = {0};
	for (s->fields_n = 0; !f.last; s->fields_n++) {
		f = take_field(&line, s->separator);
		s->columns[s->fields_n] = find_column(t, f.text);
	}
	return check_head(s, t, e);
}

static int get(struct files_shape *s, struct parsed_row *row, struct slice line, struct err *e)
{
	struct csv_field f = {0};

	for (uint32_t i = 0; !f.last; i++) {
		f = take_field(&line, s->separator);
		if (i == s->fields_n)
			return err_set(e, ERR_INVALID, "it has more fields than the header");
		int32_t column = s->columns[i];
		if (column >= 0 && (f.text.n || f.quoted || !row->table->columns[column].nullable))
			parsed_row_text(row, (uint32_t)column, f.text);
	}
	return 0;
}

static const struct files_format format = {
	.text = "CSV",
	.extension = ".csv",
	.quotes = true,
	.put_head = put_head,
	.put = put,
	.get_head = get_head,
	.get = get,
};

static int csv_open(struct source **ret_source, const struct connect_options *o, struct err *e)
{
	return files_open(ret_source, &source_csv, &format, o, e);
}

const struct source_kind source_csv = {
	.name = "csv",
	.text = "CSV",
	.address = "./data",
	.traits = SOURCE_FILES | SOURCE_ANY_KEY,
	.check = files_check,
	.open = csv_open,
	.close = files_close,
	.version = files_version,
	.look = files_look,
	.create = files_create,
	.drop = files_drop,
	.write = files_write,
	.finish = files_finish,
	.scan = files_scan,
};
