#include "agent/mysql/session/load_file.h"

#include "common/mysql/parse/lexer.h"

#include <string.h>

enum after { AFTER_FIELD, AFTER_LINE, AFTER_NOTHING };

enum load_pairs load_file_pairs(struct slice charset)
{
	if (slice_is(charset, "sjis") || slice_is(charset, "cp932"))
		return LOAD_PAIRS_SJIS;
	return slice_is(charset, "gbk") || slice_is(charset, "gb18030") || slice_is(charset, "big5")
		       ? LOAD_PAIRS_CHINESE
		       : LOAD_PAIRS_NONE;
}

void load_file_init(struct load_file *f, const struct load_format *format, size_t bytes_max)
{
	f->format = *format;
	f->skips_rows = !format->line[0];
	if (strcmp(format->line, format->field) == 0)
		f->format.line[0] = 0;
	f->at = f->enough = f->skip = 0;
	f->whole = false;
	f->fields_n = f->expected_n = 0;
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

/* Can a delimiter that begins here be recognized, or is there nothing more to wait for? */
static bool has_arrived(const struct load_file *f, size_t at)
{
	return f->whole || f->text.len - at >= LOAD_MARK_MAX;
}

/* 2 for a character whose second byte can look like a delimiter or the escape. */
static size_t character_bytes(const struct load_file *f, size_t at)
{
	const uint8_t *p = f->text.data + at;

	if (f->format.pairs == LOAD_PAIRS_NONE || p[0] < 0x81 || at + 1 == f->text.len)
		return 1;
	bool is_kana = f->format.pairs == LOAD_PAIRS_SJIS && p[0] >= 0xa0 && p[0] <= 0xdf;
	return !is_kana && p[1] >= 0x40 ? 2 : 1;
}

/* Does a field end here, and what follows? The delimiter is skipped. If both match, the line's
 * applies. */
static bool ends(const struct load_file *f, size_t *at, enum after *ret_after)
{
	const struct load_format *o = &f->format;

	if (*at == f->text.len) {
		*ret_after = AFTER_NOTHING;
		return true;
	}
	if (at_mark(f, *at, o->line)) {
		*at += strlen(o->line);
		*ret_after = AFTER_LINE;
		return true;
	}
	if (at_mark(f, *at, o->field)) {
		*at += strlen(o->field);
		*ret_after = AFTER_FIELD;
		return true;
	}
	return false;
}

/* false: the end of the field, or of a delimiter, has not arrived yet. An escape takes precedence
 * over a doubled quote, and that over a delimiter. */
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
		if (!has_arrived(f, i))
			return false;
		bool escape = i < end && o->escaped && p[i] == o->escaped;
		if (i == end || (escape && i + 1 == end)) {
			buf_append(&f->letters, &o->escaped, escape);
			field->at -=
				enclosed; /* without a closing quote, the opening one is data */
			enclosed = false;
			i = end;
			*ret_after = AFTER_NOTHING;
			break;
		}
		/* If the quote is also the escape, it escapes only itself. */
		if (escape && (o->escaped != o->enclosed || p[i + 1] == o->escaped)) {
			char c = (char)my_lexer_unescape((uint8_t)p[i + 1]);
			field->is_null |= p[i + 1] == 'N';
			buf_append(&f->letters, &c, 1);
			i += 2;
			continue;
		}
		bool quote = enclosed && p[i] == o->enclosed;
		size_t next = i + quote;
		if (quote && next < end && p[next] == o->enclosed) {
			i = next;
		} else if ((quote || !enclosed) && ends(f, &next, ret_after)) {
			i = next;
			break;
		}
		size_t n = character_bytes(f, i);
		buf_append(&f->letters, &p[i], n);
		i += n;
	}
	field->n = f->letters.len - field->at;
	/* \N, and in enclosed files the word NULL. */
	field->is_null &= field->n == 1;
	field->is_null |= !enclosed && o->enclosed && field->n == 4 &&
			  memcmp(f->letters.data + field->at, "NULL", 4) == 0;
	*at = i;
	f->fields_n++;
	return true;
}

/* Moves past the end of the line, even if that is between quotes, and sets `truncated`. false: it
 * has not arrived yet. */
static bool skip_line(struct load_file *f, size_t *at)
{
	const struct load_format *o = &f->format;
	size_t i = *at;

	while (o->line[0] && has_arrived(f, i) && i < f->text.len) {
		if (o->escaped && f->text.data[i] == (uint8_t)o->escaped) {
			i += i + 1 < f->text.len ? 2 : 1;
		} else if (at_mark(f, i, o->line)) {
			f->truncated = i > *at;
			*at = i + strlen(o->line);
			return true;
		} else {
			i += character_bytes(f, i);
		}
	}
	*at = i;
	return f->whole || !o->line[0];
}

/* Moves to the row's first field; false: there is none (yet). */
static bool find_start(struct load_file *f, size_t *at)
{
	const char *start = f->format.start;
	size_t n = strlen(start);

	if (n == 0)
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

	if (!f->whole && f->text.len - at < f->enough)
		return 0;
	for (; f->skip && f->format.line[0] && at < f->text.len && skip_line(f, &at); f->skip--)
		f->at = at;
	/* An incomplete row is parsed from its start each time, so retry only after it has grown by
	 * a quarter. */
	f->enough = (f->text.len - f->at) / 4 * 5;
	buf_clear(&f->letters);
	f->fields_n = 0;
	f->truncated = false;
	if ((f->skip && f->format.line[0]) || !find_start(f, &at))
		return 0;
	while (after == AFTER_FIELD && !(f->whole && at == f->text.len)) {
		if (f->expected_n && f->fields_n == f->expected_n) {
			if (!skip_line(f, &at))
				return 0;
			break;
		}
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

	while ((got = take_row(f)) == 1 && f->skip && f->skips_rows)
		f->skip--;
	return got;
}
