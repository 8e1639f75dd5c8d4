#include "agent/mysql/session/load_file.h"

#include "agent/planner/parse/lexer.h"

#include <string.h>

enum after { AFTER_FIELD, AFTER_LINE, AFTER_NOTHING };

void load_file_init(struct load_file *f, const struct load_format *format, size_t bytes_max)
{
	f->format = *format;
	f->at = f->enough = f->skip = 0;
	f->whole = false;
	f->fields_n = 0;
	buf_init(&f->text, bytes_max);
	buf_init(&f->letters, bytes_max);
}

void load_file_done(struct load_file *f)
{
	buf_done(&f->text);
	buf_done(&f->letters);
}

void load_file_add(struct load_file *f, struct slice text)
{
	size_t left = f->text.len - f->at;

	if (f->at > 0)
		memmove(f->text.data, f->text.data + f->at, left);
	buf_cut(&f->text, left);
	f->at = 0;
	buf_append(&f->text, text.p, text.n);
}

void load_file_rewind(struct load_file *f, uint64_t skip)
{
	f->at = f->enough = 0;
	f->skip = skip;
}

static bool at_mark(const struct load_file *f, size_t at, const char *mark)
{
	size_t n = strlen(mark);

	return n > 0 && f->text.len - at >= n && memcmp(f->text.data + at, mark, n) == 0;
}

/* Does a field end here, and what follows? The marks are skipped. */
static bool ends(const struct load_file *f, size_t *at, enum after *ret_after)
{
	const struct load_format *o = &f->format;

	if (*at == f->text.len) {
		*ret_after = AFTER_NOTHING;
		return true;
	}
	if (at_mark(f, *at, o->field)) {
		*at += strlen(o->field);
		*ret_after = AFTER_FIELD;
		return true;
	}
	if (at_mark(f, *at, o->line)) {
		*at += strlen(o->line);
		*ret_after = AFTER_LINE;
		return true;
	}
	return false;
}

/* false: the end of the field, or of a delimiter, has not arrived yet. */
static bool take_field(struct load_file *f, size_t *at, enum after *ret_after)
{
	const struct load_format *o = &f->format;
	struct load_field *field = &f->fields[f->fields_n];
	const char *p = (const char *)f->text.data;
	size_t end = f->text.len, i = *at;
	bool enclosed = o->enclosed && i < end && p[i] == o->enclosed;

	buf_append(&f->letters, &o->enclosed, enclosed);
	*field = (struct load_field){.at = f->letters.len};
	i += enclosed;
	for (;;) {
		if (!f->whole && end - i < LOAD_MARK_MAX)
			return false;
		size_t next = i;
		if (!enclosed && ends(f, &next, ret_after))
			break;
		if (i == end) { /* without a closing quote, the opening one is data */
			field->at--;
			*ret_after = AFTER_NOTHING;
			break;
		}
		/* If the quote is also the escape, it escapes only itself. */
		if (o->escaped && p[i] == o->escaped && i + 1 < end &&
		    (o->escaped != o->enclosed || p[i + 1] == o->escaped)) {
			char c = (char)my_lexer_unescape((uint8_t)p[i + 1]);
			field->is_null |= p[i + 1] == 'N' && f->letters.len == field->at;
			buf_append(&f->letters, &c, 1);
			i += 2;
			continue;
		}
		next = i + 1;
		if (enclosed && p[i] == o->enclosed && ends(f, &next, ret_after)) {
			i = next;
			break;
		}
		if (enclosed && p[i] == o->enclosed && i + 1 < end && p[i + 1] == o->enclosed)
			i++;
		buf_append(&f->letters, &p[i], 1);
		i++;
	}
	if (!enclosed)
		ends(f, &i, ret_after);
	field->n = f->letters.len - field->at;
	/* \N, and in enclosed files the word NULL. */
	field->is_null &= field->n == 1;
	field->is_null |= !enclosed && o->enclosed && field->n == 4 &&
			  memcmp(f->letters.data + field->at, "NULL", 4) == 0;
	*at = i;
	f->fields_n++;
	return true;
}

/* Moves to the row's first field; false: there is none (yet). */
static bool find_start(struct load_file *f, size_t *at)
{
	const char *start = f->format.start;
	size_t n = strlen(start);

	if (n == 0 || f->skip)
		return f->text.len > *at;
	const uint8_t *found = f->text.len - *at < n
				       ? NULL
				       : memmem(f->text.data + *at, f->text.len - *at, start, n);
	if (found)
		*at = (size_t)(found - f->text.data) + n;
	return found != NULL;
}

static int take_row(struct load_file *f)
{
	enum after after = AFTER_FIELD;
	size_t at = f->at;

	buf_clear(&f->letters);
	f->fields_n = 0;
	if (!f->whole && f->text.len - at < f->enough)
		return 0;
	/* An incomplete row is parsed from its start each time, so retry only after it has grown by
	 * a quarter. */
	f->enough = (f->text.len - at) / 4 * 5;
	if (!find_start(f, &at))
		return 0;
	while (after == AFTER_FIELD && !(f->whole && at == f->text.len)) {
		if (f->fields_n == LOAD_FIELDS_MAX)
			return -1;
		if (!take_field(f, &at, &after))
			return 0;
	}
	f->at = at;
	f->enough = 0;
	return f->fields_n > 0;
}

int load_file_next(struct load_file *f)
{
	int got;

	while ((got = take_row(f)) == 1 && f->skip)
		f->skip--;
	return got;
}
