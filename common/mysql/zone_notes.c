#include "common/mysql/zone_notes.h"

#include "common/mysql/session_notes.h"
#include "common/sql_token.h"

#include <ctype.h>
#include <string.h>

#define OPEN "\n/* zones"
#define CLOSE " */"
#define DEPTH_MAX 1024 /* SQLite rejects deeper expressions */

/* Returns " NAME=RULES NAME=RULES"; .p is NULL if the statement has no such comment. */
static struct slice notes_of(struct slice sql)
{
	size_t open = strlen(OPEN), close = strlen(CLOSE);

	if (sql.n < open + close || memcmp(sql.p + sql.n - close, CLOSE, close) != 0)
		return (struct slice){0};
	const uint8_t *line = memrchr(sql.p, '\n', sql.n - close);
	size_t n = line ? (size_t)(sql.p + sql.n - close - line) : 0;
	if (n < open || memcmp(line, OPEN, open) != 0 || memchr(line + open, '*', n - open))
		return (struct slice){0};
	return slice_of(line + open, n - open);
}

static struct slice rules_in(struct slice notes, struct slice name)
{
	for (size_t at = 1, n; at < notes.n; at += n + 1) {
		const uint8_t *p = notes.p + at, *space = memchr(p, ' ', notes.n - at);
		n = space ? (size_t)(space - p) : notes.n - at;
		if (name.n && n > name.n && p[name.n] == '=' && memcmp(p, name.p, name.n) == 0)
			return slice_of(p + name.n + 1, n - name.n - 1);
	}
	return (struct slice){0};
}

struct slice zone_notes_find(struct slice sql, struct slice name)
{
	return rules_in(notes_of(sql), name);
}

static void note(struct buf *notes, struct slice name)
{
	struct zone *z = rules_in(buf_slice(notes), name).p ? NULL : zone_find(name);

	if (!z)
		return;
	buf_printf(notes, " %.*s=", (int)name.n, (const char *)name.p);
	zone_write(z, notes);
	zone_free(z);
}

/* Inspects the zone argument that begins at `at`. `notes` may be NULL. */
static unsigned inspect(struct slice sql, size_t at, struct buf *notes)
{
	struct token t = token_next(sql, &at), after = token_peek(sql, at);

	if (t.text.n == 1 && *t.text.p >= '1' && *t.text.p <= '9' && token_is_char(after, ')'))
		return 0; /* the last argument of my_shift_tz or my_in_zone */
	if (t.kind != TOKEN_STRING || !(token_is_char(after, ',') || token_is_char(after, ')')))
		return ZONE_COMPUTED;
	struct slice name = slice_of(t.text.p + 1, t.text.n - 2);
	if (!zone_needs_file(name))
		return 0;
	if (notes)
		note(notes, name);
	return ZONE_NAMED;
}

/* In these functions, every argument after the first is a zone. */
static unsigned scan(struct slice sql, struct buf *notes)
{
	bool converts[DEPTH_MAX] = {false};
	struct token t, before = {0};
	size_t at = 0, depth = 0;
	unsigned uses = 0;

	for (; (t = token_next(sql, &at)).kind != TOKEN_END; before = t) {
		if (token_is_char(t, '(') && ++depth < DEPTH_MAX)
			converts[depth] = token_is_word(before, "my_shift_tz") ||
					  token_is_word(before, "my_in_zone") ||
					  token_is_word(before, "my_convert_tz");
		else if (token_is_char(t, ')') && depth)
			depth--;
		else if (token_is_char(t, ',') && depth < DEPTH_MAX && converts[depth])
			uses |= inspect(sql, at, notes);
	}
	return uses;
}

unsigned zone_notes_uses(struct slice sql)
{
	return scan(sql, NULL);
}

static void note_session(struct slice sql, struct buf *notes)
{
	struct buf name;

	buf_init(&name, ZONE_NAME_MAX);
	if (session_notes_find(sql, slice_str("time_zone"), &name) && name.len &&
	    zone_needs_file(buf_slice(&name)))
		note(notes, buf_slice(&name));
	buf_done(&name);
}

void zone_notes_add(struct slice sql, struct buf *out)
{
	zone_notes_add_for(sql, sql, out);
}

void zone_notes_add_for(struct slice statement, struct slice sql, struct buf *out)
{
	struct slice old = notes_of(sql);
	struct buf notes;

	buf_init(&notes, out->max);
	if (old.n)
		buf_append(&notes, old.p, old.n);
	scan(statement, &notes);
	note_session(sql, &notes);
	if (notes.len > old.n && old.p)
		sql.n -= strlen(OPEN) + old.n + strlen(CLOSE);
	/* After a semicolon the comment would not be part of the statement. */
	while (notes.len > old.n && sql.n && (isspace(sql.p[sql.n - 1]) || sql.p[sql.n - 1] == ';'))
		sql.n--;
	buf_append(out, sql.p, sql.n);
	if (notes.len > old.n)
		buf_printf(out, OPEN "%.*s" CLOSE, (int)notes.len, (const char *)notes.data);
	out->failed |= !buf_ok(&notes);
	buf_done(&notes);
}
