#include "common/mysql/marks.h"

#include "common/sql_token.h"

#include <stdlib.h>

void marks_escape(struct slice text, struct buf *b)
{
	for (size_t i = 0; i < text.n; i++) {
		uint8_t c = text.p[i];
		if (c == 0 || c == '%' || (c == '/' && i && text.p[i - 1] == '*'))
			buf_printf(b, "%%%02x", c);
		else
			buf_append(b, &c, 1);
	}
}

struct slice marks_unescape(struct slice text, uint8_t *space)
{
	size_t n = 0;

	for (size_t i = 0; i < text.n; i++) {
		bool escaped = text.p[i] == '%' && text.n - i > 2;
		char digits[3] = "";
		memcpy(digits, text.p + i + 1, escaped ? 2 : 0);
		space[n++] = escaped ? (uint8_t)strtoul(digits, NULL, 16) : text.p[i];
		i += escaped ? 2 : 0;
	}
	return slice_of(space, n);
}

/* The rest of the comment with which `text` begins. */
static struct slice comment(struct slice text, const char *opening)
{
	const uint8_t *end = slice_take(&text, opening) ? memmem(text.p, text.n, "*/", 2) : NULL;

	return end ? slice_of(text.p, (size_t)(end - text.p)) : (struct slice){0};
}

struct slice marks_table_note(struct slice sql)
{
	size_t at = 0;

	token_seek(sql, &at, "(");
	return comment(slice_from(sql, at), MARK_NOTE);
}

struct slice marks_from_trigger_note(struct slice sql)
{
	size_t at = 0;

	token_seek(sql, &at, "BEGIN");
	return slice_begins(slice_from(sql, at), " " MARK_NOTE) ? slice_from(sql, at + 1)
								: slice_str("");
}

struct slice marks_trigger_note(struct slice sql)
{
	return comment(marks_from_trigger_note(sql), MARK_NOTE);
}

struct slice marks_trigger_settings(struct slice sql)
{
	struct slice note = marks_trigger_note(sql);

	return note.p ? comment(slice_from(sql, (size_t)(note.p - sql.p) + note.n), MARK_SETTINGS)
		      : note;
}

struct slice marks_routine(struct slice sql)
{
	size_t at = 0;
	bool is_view = token_take(sql, &at, "CREATE VIEW _ AS SELECT");
	struct slice rest = slice_from(sql, at);

	return is_view && slice_take(&rest, " " MARK_ROUTINE) ? rest : (struct slice){0};
}

/* The last form is ON UPDATE CURRENT_TIMESTAMP in a table that is not of format 2. */
bool marks_is_rule(struct slice sql)
{
	size_t at = 0;

	if (!token_take(sql, &at, "CREATE TRIGGER") ||
	    !slice_has(token_next(sql, &at).text, MARK_RULE) ||
	    !token_take(sql, &at, "_ _ ON _ WHEN"))
		return false;
	token_take(sql, &at, "1 OR");
	return token_follows(sql, at, "my_setting (") ||
	       (token_take(sql, &at, "NEW . _ IS OLD . _ AND NEW . _ IS NOT") &&
		token_seek(sql, &at, "WHERE _ = NEW . _ ; END"));
}

bool marks_trigger_has(struct slice sql, const char *lock)
{
	struct slice note = marks_trigger_settings(sql).p ? slice_str("") : marks_trigger_note(sql);
	const char *clause = strcmp(lock, MARK_LOCKS) == 0 ? "FOR UPDATE;" : "SHARE MODE;";

	/* A trigger of release 0.2.0 has the clause only in MySQL's text. */
	for (size_t at = 0; at < note.n; at++)
		if (slice_begins_nocase(slice_from(note, at), clause))
			return true;
	for (size_t at = 0; at < sql.n; token_next(sql, &at))
		if (slice_has(slice_of(sql.p + at, token_skip_space(sql, at) - at), lock))
			return true;
	return false;
}
