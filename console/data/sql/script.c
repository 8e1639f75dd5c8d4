#include "console/data/sql/script.h"

#include "common/encoding.h"
#include "common/file.h"
#include "common/sql_token.h"

#include <assert.h>
#include <ctype.h>
#include <sqlite3.h>
#include <string.h>

static bool is_quote(uint8_t byte)
{
	return memchr("'\"`[", byte, 4) != NULL;
}

/* Converts CR line ends to LF in a script that has no LF. Quoted strings are not changed. */
static void end_old_lines(struct buf *text)
{
	struct slice s = buf_slice(text);
	size_t at = 0;

	if (s.n == 0 || memchr(s.p, '\n', s.n) || !memchr(s.p, '\r', s.n))
		return;
	while (at < s.n) {
		size_t next = at + 1;
		if (is_quote(s.p[at])) {
			at = token_skip_quoted(s, at);
			continue;
		}
		if (s.p[at] == '-' && next < s.n && s.p[next] == '-') {
			const uint8_t *end = memchr(s.p + at, '\r', s.n - at);
			next = end ? (size_t)(end - s.p) : s.n;
		} else if (s.p[at] == '/') {
			next = token_skip_comment(s, at);
			next += next == at;
		}
		for (; at < next; at++) {
			if (s.p[at] == '\r')
				text->data[at] = '\n';
		}
	}
}

static int read_all(FILE *f, const char *name, struct buf *text, struct err *e)
{
	int sys = file_read_stream(f, text);

	if (sys)
		return err_sys(e, ERR_IO, sys, "%s", name);
	if (!buf_ok(text))
		return err_set(e, ERR_LIMIT, "%s is larger than %u MiB; split it", name,
			       SCRIPT_BYTES_MAX >> 20);
	return 0;
}

int script_read(FILE *f, const char *name, const char *encoding, struct buf *ret_text,
		struct err *e)
{
	static const char database[] = "SQLite format 3"; /* including its NUL */
	struct buf text;

	buf_init(&text, SCRIPT_BYTES_MAX);
	int rc = read_all(f, name, &text, e);
	if (!rc && text.len >= sizeof database && memcmp(text.data, database, sizeof database) == 0)
		rc = err_set(e, ERR_INVALID,
			     "%s is a SQLite database, not a script; load it with 'drover restore'",
			     name);
	/* Old DOS editors ended a text with ^Z. */
	if (!rc && text.len > 0 && text.data[text.len - 1] == 0x1a)
		buf_cut(&text, text.len - 1);
	if (!rc)
		rc = encoding_to_utf8(&text, encoding, name, e);
	if (rc) {
		buf_done(&text);
		return rc;
	}
	end_old_lines(&text);
	*ret_text = text;
	return 0;
}

const char *script_advice(struct slice script)
{
	static const struct {
		const char *head, *advice;
	} dumps[] = {
		{"-- MySQL dump ", "this is a MySQL dump (mysqldump); load it through the MySQL "
				   "port: mysql -h HOST -P PORT NAMESPACE <FILE"},
		{"-- MariaDB dump ", "this is a MariaDB dump (mariadb-dump); load it through the "
				     "MySQL port: mysql -h HOST -P PORT NAMESPACE <FILE"},
		{"-- PostgreSQL database dump",
		 "this is a PostgreSQL dump (pg_dump); drover accepts SQLite's SQL, and MySQL's on "
		 "its MySQL port"},
	};
	size_t n = script.n < 1000 ? script.n : 1000;

	for (size_t i = 0; i < sizeof dumps / sizeof dumps[0]; i++) {
		if (n && memmem(script.p, n, dumps[i].head, strlen(dumps[i].head)))
			return dumps[i].advice;
	}
	return NULL;
}

/* sqlite3_complete needs a NUL-terminated string. It treats a NUL inside as the end, and so does
 * SQLite when it runs the statement. */
static int is_complete(struct slice statement, struct buf *copy, bool *ret_complete)
{
	buf_clear(copy);
	buf_append(copy, statement.p, statement.n);
	const char *text = buf_str(copy);
	if (!buf_ok(copy))
		return ERR_NOMEM;
	*ret_complete = sqlite3_complete(text) != 0 || memchr(text, 0, statement.n) != NULL;
	return 0;
}

/* Sets the statement's text, without the space and comments after it. `last` is the end of the last
 * other character. */
static void set_statement(struct script_statement *st, struct slice script, size_t from,
			  size_t last, bool complete)
{
	st->at = from;
	st->text = (struct slice){script.p + from, last - from};
	st->complete = complete;
}

size_t script_start(struct slice script, size_t at)
{
	at = token_skip_space(script, at);
	while (at < script.n && script.p[at] == ';')
		at = token_skip_space(script, at + 1);
	return at;
}

int script_next(struct slice script, size_t *at, struct script_statement *ret_statement)
{
	struct buf copy;
	size_t from = script_start(script, *at);
	int rc = 0;

	if (from >= script.n) {
		*at = script.n;
		return 0;
	}
	buf_init(&copy, script.n + 1);
	size_t i = from, last = from;
	bool complete = false;
	while (i < script.n) {
		size_t next = token_skip_space(script, i);
		if (next != i) {
			i = next;
			continue;
		}
		if (script.p[i] == ';') {
			rc = is_complete((struct slice){script.p + from, i + 1 - from}, &copy,
					 &complete);
			if (rc || complete)
				break;
			last = ++i;
		} else {
			i = is_quote(script.p[i]) ? token_skip_quoted(script, i) : i + 1;
			last = i;
		}
	}
	buf_done(&copy);
	if (rc)
		return rc;
	set_statement(ret_statement, script, from, last, complete);
	*at = complete ? i + 1 : script.n;
	return 1;
}

size_t script_word(struct slice s, size_t at, char *ret_word, size_t size)
{
	size_t n = 0;

	at = token_skip_space(s, at);
	while (at < s.n && (isalnum(s.p[at]) || s.p[at] == '_')) {
		if (n + 1 < size)
			ret_word[n++] = (char)tolower(s.p[at]);
		at++;
	}
	ret_word[n] = 0;
	return at;
}

enum script_kind script_kind(struct slice statement)
{
	char word[16];
	size_t at = script_word(statement, 0, word, sizeof word);

	if (strcmp(word, "begin") == 0)
		return SCRIPT_BEGIN;
	if (strcmp(word, "commit") == 0 || strcmp(word, "end") == 0)
		return SCRIPT_COMMIT;
	if (strcmp(word, "rollback") != 0)
		return SCRIPT_OTHER;
	at = script_word(statement, at, word, sizeof word);
	if (strcmp(word, "transaction") == 0)
		script_word(statement, at, word, sizeof word);
	return strcmp(word, "to") == 0 ? SCRIPT_OTHER : SCRIPT_ROLLBACK;
}

const char *script_disguised(struct slice s, size_t *ret_at)
{
	static const struct {
		const char *bytes, *name;
	} disguised[] = {
		{"\xc2\xa0", "a no-break space"},	  {"\xe2\x80\x98", "a typographic quote"},
		{"\xe2\x80\x99", "a typographic quote"},  {"\xe2\x80\x9c", "a typographic quote"},
		{"\xe2\x80\x9d", "a typographic quote"},  {"\xe2\x80\x9e", "a typographic quote"},
		{"\xe2\x80\x8b", "an invisible space"},	  {"\xe2\x80\x93", "a typographic dash"},
		{"\xe2\x88\x92", "a Unicode minus sign"},
	};
	size_t at = 0;

	while ((at = token_skip_space(s, at)) < s.n) {
		for (size_t i = 0; i < sizeof disguised / sizeof disguised[0]; i++) {
			size_t n = strlen(disguised[i].bytes);
			if (s.n - at >= n && memcmp(s.p + at, disguised[i].bytes, n) == 0) {
				*ret_at = at;
				return disguised[i].name;
			}
		}
		at = is_quote(s.p[at]) ? token_skip_quoted(s, at) : at + 1;
	}
	return NULL;
}

static bool starts_character(uint8_t byte)
{
	return (byte & 0xc0) != 0x80;
}

void script_place(struct slice script, size_t at, unsigned *ret_line, unsigned *ret_column)
{
	unsigned line = 1, column = 1;

	assert(at <= script.n);
	for (size_t i = 0; i < at; i++) {
		if (script.p[i] == '\n') {
			line++;
			column = 1;
		} else if (starts_character(script.p[i])) {
			column++;
		}
	}
	*ret_line = line;
	*ret_column = column;
}

struct slice script_line(struct slice script, size_t at, size_t *ret_at_in_line)
{
	assert(at <= script.n);
	const uint8_t *before = at ? memrchr(script.p, '\n', at) : NULL;
	size_t from = before ? (size_t)(before - script.p) + 1 : 0;
	const uint8_t *end = at < script.n ? memchr(script.p + at, '\n', script.n - at) : NULL;
	size_t to = end ? (size_t)(end - script.p) : script.n;

	if (to > from && script.p[to - 1] == '\r' && to - 1 >= at)
		to--;
	*ret_at_in_line = at - from;
	return (struct slice){script.p + from, to - from};
}
