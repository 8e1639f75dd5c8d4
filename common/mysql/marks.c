#include "common/mysql/marks.h"

#include "common/mysql/number.h"
#include "common/sql_token.h"

#include <ctype.h>
#include <stdio.h>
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

struct slice marks_trigger_note(struct slice sql)
{
	size_t at = 0;

	token_seek(sql, &at, "BEGIN");
	return comment(slice_from(sql, at), " " MARK_NOTE);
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

struct slice marks_attributes(struct slice sql)
{
	struct slice note = marks_routine(sql);

	if (note.p)
		return comment(note, MARK_ATTRIBUTES);
	if (token_follows(sql, 0, "CREATE VIEW"))
		note = marks_table_note(sql);
	else if (!(note = marks_trigger_settings(sql)).p)
		note = marks_trigger_note(sql);
	return note.p ? comment(slice_from(sql, (size_t)(note.p - sql.p) + note.n),
				"*/" MARK_ATTRIBUTES)
		      : note;
}

struct slice marks_runs_as(struct slice sql)
{
	struct slice mark = marks_attributes(sql);
	const uint8_t *colon = mark.n && *mark.p == 'D' ? memchr(mark.p, ':', mark.n) : NULL;

	return colon ? slice_from(mark, (size_t)(colon + 1 - mark.p)) : (struct slice){0};
}

struct slice marks_trigger_failure(struct slice sql)
{
	size_t at = 0;

	if (!token_seek(sql, &at, "BEGIN") || !token_take(sql, &at, "SELECT RAISE ( ABORT ,"))
		return (struct slice){0};
	struct slice text = token_next(sql, &at).text;
	return token_follows(sql, at, ") ; END") ? text : (struct slice){0};
}

/* Moves *at to the condition, if the trigger's name and head are those of a rule. */
static bool take_rule_head(struct slice sql, size_t *at)
{
	return token_take(sql, at, "CREATE TRIGGER") &&
	       slice_has(token_next(sql, at).text, MARK_RULE) &&
	       token_take(sql, at, "_ _ ON _ WHEN");
}

bool marks_is_format_2_rule(struct slice sql)
{
	size_t at = 0;

	return take_rule_head(sql, &at) && (token_follows(sql, at, "my_setting (") ||
					    token_follows(sql, at, "1 OR my_setting ("));
}

/* The second pattern is the trigger for ON UPDATE CURRENT_TIMESTAMP in tables not of format 2. */
bool marks_is_rule(struct slice sql)
{
	size_t at = 0;

	return marks_is_format_2_rule(sql) ||
	       (take_rule_head(sql, &at) &&
		token_take(sql, &at, "NEW . _ IS OLD . _ AND NEW . _ IS NOT") &&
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

bool marks_is_letters(struct slice sql)
{
	size_t at = 0;

	return token_take(sql, &at, "CREATE INDEX") &&
	       slice_has(token_next(sql, &at).text, MARK_LETTERS) &&
	       token_seek(sql, &at, "WHERE length ( rtrim ( _ ) ) < length ( CAST (");
}

bool marks_is_suspended(struct slice sql)
{
	return slice_begins(sql, SUSPENDED_VERB) && slice_has(sql, SUSPENDED_CLOSE);
}

/* The comment, blank or token at *at. */
static struct slice take_piece(struct slice sql, size_t *at)
{
	size_t from = *at;

	*at = token_skip_comment(sql, from);
	if (*at == from && isspace(sql.p[from]))
		++*at;
	else if (*at == from)
		token_next(sql, at);
	return slice_of(sql.p + from, *at - from);
}

bool marks_imitates_suspension(struct slice sql)
{
	for (size_t at = 0; at < sql.n;) {
		struct slice piece = take_piece(sql, &at);
		if (slice_begins(piece, SUSPENDED_OPEN) || slice_begins(piece, SUSPENDED_COMMA))
			return true;
	}
	return false;
}

void marks_put_declared(struct buf *b, struct slice sql)
{
	size_t at = strlen(SUSPENDED_VERB), open_n = strlen(SUSPENDED_OPEN);
	bool added = false;

	if (!marks_is_suspended(sql)) {
		buf_append(b, sql.p, sql.n);
		return;
	}
	buf_put_text(b, "CREATE");
	while (at < sql.n) {
		struct slice piece = take_piece(sql, &at);
		if (added) {
			added = !slice_eq(piece, slice_str(SUSPENDED_CLOSE));
		} else if (slice_eq(piece, slice_str(SUSPENDED_COMMA))) {
			buf_cut(b, b->len - buf_ok(b));
			added = true;
		} else if (slice_begins(piece, SUSPENDED_OPEN) && piece.n >= open_n + 2) {
			buf_append(b, piece.p + open_n, piece.n - open_n - 2);
			added = true;
		} else {
			buf_append(b, piece.p, piece.n);
		}
	}
}

bool marks_take_format(struct slice *note, uint32_t *ret_added_from)
{
	bool format_2 = slice_take(note, MARK_FORMAT_2);
	size_t at = 0;

	*ret_added_from = 0;
	if (slice_take(note, MARK_ADDED))
		*ret_added_from = (uint32_t)number_read_int(token_next(*note, &at).text);
	*note = slice_from(*note, at);
	return format_2;
}

bool marks_is_tailored(struct slice sql)
{
	struct slice note = marks_table_note(sql);
	uint32_t added_from;

	return note.p && marks_take_format(&note, &added_from) &&
	       slice_begins(note, added_from ? "\n" MARK_TAILORED : MARK_TAILORED);
}

/* The query itself begins with a token, so this comment cannot be the user's. */
bool marks_take_view_settings(struct slice *query, unsigned *ret_modes, uint16_t *ret_collation)
{
	char head[48];
	int n = 0;

	slice_copy(*query, head, sizeof head);
	sscanf(head, MARK_VIEW_SETTINGS "%n", ret_modes, ret_collation, &n);
	*query = slice_from(*query, (size_t)n);
	return n > 0;
}

struct slice marks_key_of_index(struct slice name)
{
	name.n -= slice_ends(name, MARK_PREFIX)	    ? strlen(MARK_PREFIX)
		  : slice_ends(name, MARK_COLLATED) ? strlen(MARK_COLLATED)
						    : 0;
	return name;
}

bool marks_names_other_definer(struct slice sql, const char *account)
{
	const size_t n = strlen(MARK_ATTRIBUTES);

	for (const uint8_t *p; sql.n && (p = memmem(sql.p, sql.n, MARK_ATTRIBUTES, n));) {
		sql = slice_from(sql, (size_t)(p - sql.p));
		struct slice mark = comment(sql, MARK_ATTRIBUTES);
		const uint8_t *colon = mark.n ? memchr(mark.p, ':', mark.n) : NULL;
		if (!colon || slice_has(mark, "/*"))
			return true;
		struct slice definer = slice_from(mark, (size_t)(colon + 1 - mark.p));
		if (definer.n && !slice_is(definer, account))
			return true;
		sql = slice_from(sql, n);
	}
	return false;
}
