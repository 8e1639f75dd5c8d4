#include "common/config/ini_edit.h"

#include "common/durable.h"
#include "common/file.h"
#include "common/owner.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#define SETTINGS_MAX 16

int ini_edit_read(const char *path, struct buf *b, struct err *e)
{
	FILE *f = fopen(path, "re");

	if (!f)
		return err_sys(e, ERR_IO, errno, "%s", path);
	bool bad = file_read_stream(f, b) != 0;
	fclose(f);
	if (bad || !buf_ok(b))
		return err_set(e, ERR_IO, "%s cannot be read", path);
	/* A byte order mark would hide the first section. */
	if (b->len >= 3 && memcmp(b->data, "\xef\xbb\xbf", 3) == 0) {
		memmove(b->data, b->data + 3, b->len - 3);
		buf_cut(b, b->len - 3);
	}
	/* As for the parser, a lone CR ends a line. */
	for (size_t i = 0; i < b->len; i++) {
		if (b->data[i] == '\r' && (i + 1 == b->len || b->data[i + 1] != '\n'))
			b->data[i] = '\n';
	}
	return 0;
}

int ini_edit_write(const char *path, struct buf *b, struct err *e)
{
	char temporary[PATH_MAX + 8];
	struct stat was;
	int rc = 0;

	if (!buf_ok(b))
		return err_set(e, ERR_LIMIT, "%s would be too large", path);
	snprintf(temporary, sizeof temporary, "%s.new", path);
	FILE *f = fopen(temporary, "we");
	if (!f)
		return err_sys(e, ERR_IO, errno, "%s", temporary);
	/* EPERM: the file system has no modes. */
	if (stat(path, &was) == 0 && fchmod(fileno(f), was.st_mode & 07777) && errno != EPERM)
		rc = err_sys(e, ERR_IO, errno, "%s", temporary);
	owner_as_dir(fileno(f), path);
	if (rc == 0 && fwrite(b->data, 1, b->len, f) != b->len)
		rc = err_sys(e, ERR_IO, errno, "%s", temporary);
	return durable_replace(f, rc, temporary, path, e);
}

bool ini_edit_is_section(struct slice line)
{
	size_t at = 0;

	while (at < line.n && (line.p[at] == ' ' || line.p[at] == '\t'))
		at++;
	return at < line.n && line.p[at] == '[';
}

struct slice ini_edit_line(struct slice *rest)
{
	const uint8_t *end = memchr(rest->p, '\n', rest->n);
	size_t n = end ? (size_t)(end - rest->p) + 1 : rest->n;
	struct slice line = {rest->p, n};

	rest->p += n;
	rest->n -= n;
	return line;
}

static size_t skip_blanks(struct slice line, size_t at)
{
	while (at < line.n && (line.p[at] == ' ' || line.p[at] == '\t'))
		at++;
	return at;
}

/* Matches "[console]" as the parser does. */
static bool is_named(struct slice line, const char *section)
{
	size_t at = skip_blanks(line, 0), n = strlen(section);

	return line.n >= at + n + 2 && line.p[at] == '[' &&
	       strncasecmp((const char *)line.p + at + 1, section, n) == 0 &&
	       line.p[at + 1 + n] == ']';
}

bool ini_edit_is_key(struct slice line, const char *key)
{
	size_t at = skip_blanks(line, 0), n = strlen(key);

	if (line.n < at + n || strncasecmp((const char *)line.p + at, key, n) != 0)
		return false;
	at = skip_blanks(line, at + n);
	return at < line.n && (line.p[at] == '=' || line.p[at] == ':');
}

/* Appends the line's comment and ending. A '#' becomes ';', which is a comment after any value. */
static void put_ending(struct buf *b, struct slice line)
{
	for (size_t at = 1; at < line.n; at++) {
		if ((line.p[at] == ';' || line.p[at] == '#') &&
		    (line.p[at - 1] == ' ' || line.p[at - 1] == '\t')) {
			buf_printf(b, "%c;", line.p[at - 1]);
			buf_append(b, line.p + at + 1, line.n - at - 1);
			return;
		}
	}
	buf_put_text(b, "\n");
}

static void put_missing(struct buf *b, const struct ini_setting *settings, size_t n, uint32_t *done)
{
	for (size_t i = 0; i < n; i++) {
		if (!(*done >> i & 1))
			buf_printf(b, "%s = %s\n", settings[i].key, settings[i].value);
		*done |= 1u << i;
	}
}

/* Appends a line of the section, changed if its key is one of the settings. */
static void put_line(struct buf *b, struct slice line, const struct ini_setting *settings, size_t n,
		     uint32_t *done)
{
	for (size_t i = 0; i < n; i++) {
		if (!ini_edit_is_key(line, settings[i].key))
			continue;
		buf_printf(b, "%s = %s", settings[i].key, settings[i].value);
		put_ending(b, line);
		*done |= 1u << i;
		return;
	}
	buf_append(b, line.p, line.n);
}

static void end_line(struct buf *b)
{
	if (b->len > 0 && b->data[b->len - 1] != '\n')
		buf_append(b, "\n", 1);
}

/* Whether the line has a key. Blank lines and comments after a section's last key may belong to the
 * next section. */
static bool is_key_line(struct slice line)
{
	size_t at = skip_blanks(line, 0);

	return at < line.n && !strchr("\r\n#;", line.p[at]);
}

static void put_held(struct buf *b, struct slice *held)
{
	buf_append(b, held->p, held->n);
	held->n = 0;
}

void ini_edit_set(struct buf *b, struct slice text, const char *section,
		  const struct ini_setting *settings, size_t n)
{
	uint32_t done = 0;
	bool inside = false, found = false;
	struct slice held = {0}; /* blank lines and comments; new keys go before them */

	assert(n <= SETTINGS_MAX);
	while (text.n > 0) {
		struct slice line = ini_edit_line(&text);
		if (inside && !is_key_line(line)) {
			held = (struct slice){held.n ? held.p : line.p, held.n + line.n};
			continue;
		}
		if (ini_edit_is_section(line)) {
			if (inside)
				put_missing(b, settings, n, &done);
			inside = is_named(line, section);
			found |= inside;
		}
		put_held(b, &held);
		if (inside)
			put_line(b, line, settings, n, &done);
		else
			buf_append(b, line.p, line.n);
	}
	end_line(b);
	if (!found)
		buf_printf(b, "%s[%s]\n", b->len > 0 ? "\n" : "", section);
	put_missing(b, settings, n, &done);
	put_held(b, &held);
}

int ini_edit_file(const char *path, const char *section, const struct ini_setting *settings,
		  size_t n, struct err *e)
{
	struct buf old, text;

	buf_init(&old, INI_EDIT_BYTES_MAX);
	buf_init(&text, INI_EDIT_BYTES_MAX);
	int rc = ini_edit_read(path, &old, e);
	if (rc == 0) {
		ini_edit_set(&text, buf_slice(&old), section, settings, n);
		rc = ini_edit_write(path, &text, e);
	}
	buf_done(&old);
	buf_done(&text);
	return rc;
}
