#include "common/proto/legacy.h"

#include "common/mysql/hint.h"
#include "common/mysql/marks.h"
#include "common/proto/fs.h"
#include "common/sql_token.h"
#include "common/sqlite/message.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BLOCKED_BY "; blocked by transaction "
#define DUPLICATE_VALUE " = "
#define EACH_ROW "/*drover:each row*/"
#define SAME_DEFAULTS " /* rows keep their values */"

/* drover's own messages. With `after`, the object or the id stands between the two texts. */
static const struct wording {
	int code;
	enum reason reason;
	const char *before, *after;
} wordings[] = {
	{ERR_SQL, REASON_FOREIGN_KEY, SQLITE_SAYS_FOREIGN_KEY, NULL},
	{ERR_SQL, REASON_DOUBLE_RANGE, "DOUBLE value is out of range", NULL},
	{ERR_SQL, REASON_ESCAPE, "Incorrect arguments to ESCAPE", NULL},
	{ERR_SQL, REASON_REGEX, "Regex error", NULL},
	{ERR_SQL, REASON_REGEX_POSITION, "Index out of bounds in regular expression", NULL},
	{ERR_SQL, REASON_REDEFINED, "Table definition has changed, please retry transaction", NULL},
	{ERR_NOT_FOUND, REASON_NO_NAMESPACE, "no namespace '", "'"},
	{ERR_NOT_FOUND, REASON_NO_USER, "there is no user", NULL},
	{ERR_NOT_FOUND, REASON_NO_GRANT, "there is no such grant", NULL},
	{ERR_EXISTS, REASON_NAMESPACE_EXISTS, "namespace '", "'"},
	{ERR_EXISTS, REASON_USER_EXISTS, "user '", "'"},
	{ERR_CONFLICT, REASON_DEADLOCK, "deadlock", NULL},
	{ERR_CONFLICT, REASON_DEADLOCK, "the transaction was rolled back, start it again: deadlock",
	 NULL},
	{ERR_TIMEOUT, REASON_TIME_LIMIT, "the statement ran longer than ", " ms"},
	{ERR_BUSY, REASON_SCHEMA_CHANGE_RUNNING, "the schema change is in progress", NULL},
	{ERR_REFUSED, REASON_FILE_SYSTEM, "this namespace is a file system", NULL},
	/* SQLite's, which drover also reports itself. */
	{ERR_SQL, REASON_NO_TABLE, "no such table: ", ""},
	{ERR_SQL, REASON_NO_SAVEPOINT, "no such savepoint: ", ""},
	{ERR_SQL, REASON_NOT_NULL, "NOT NULL constraint failed: ", ""},
	{ERR_SQL, REASON_DUPLICATE, "UNIQUE constraint failed: ", ""},
	{ERR_SQL, REASON_ARGUMENT_COUNT, "wrong number of arguments to function ", ""},
	{ERR_SQL, REASON_INDEX_EXISTS, "index ", " already exists"},
	{0},
};

/* The number after the last `words`, since a name before them may contain them too; or 0. */
static uint64_t number_after(const char *text, const char *words)
{
	uint64_t number = 0;

	for (; (text = strstr(text, words)); text++)
		number = strtoull(text + strlen(words), NULL, 10);
	return number;
}

static void read_wording(int code, const char *text, struct err_detail *d)
{
	for (const struct wording *w = wordings; w->code && !d->reason; w++) {
		if (w->code != code || !slice_begins(slice_str(text), w->before))
			continue;
		const char *rest = text + strlen(w->before),
			   *end = w->after ? strstr(rest, w->after) : rest;
		if (!end)
			continue;
		d->reason = w->reason;
		if (w->reason == REASON_TIME_LIMIT)
			d->id = strtoull(rest, NULL, 10);
		else
			slice_copy(slice_of(rest, (size_t)(end - rest)), d->object,
				   sizeof d->object);
	}
}

static void read_condition(const char *text, struct err_detail *d)
{
	if (d->number == 1406 || d->number == 1048)
		sscanf(text, "%*[^']'%255[^']", d->object);
	if (d->number == 1366 && slice_begins(slice_str(text), "Incorrect string value"))
		d->reason = REASON_BAD_STRING;
	d->id = number_after(text, " at row ");
}

void legacy_error_read(struct sql_answer *a)
{
	struct err_detail *d = &a->detail;
	struct slice cause = a->message;
	char text[LEGACY_ERROR_BYTES_MAX], *value;
	const uint8_t *colon;

	if (slice_begins(cause, "cannot update user shard ") &&
	    (colon = memmem(cause.p, cause.n, ": ", 2)))
		cause = slice_from(cause, (size_t)(colon + 2 - cause.p));
	bool numbered = condition_take(&cause, d);
	slice_copy(cause, text, sizeof text);
	if (numbered) {
		a->message = cause;
		read_condition(text, d);
		return;
	}
	if (a->status == ERR_SQL)
		sqlite_message_read(text, d);
	read_wording(a->status, text, d);
	if (a->status == ERR_LOCKED && (d->id = number_after(text, BLOCKED_BY)))
		d->reason = REASON_BLOCKED;
	if (d->reason == REASON_DUPLICATE && (value = strstr(d->object, DUPLICATE_VALUE))) {
		slice_copy(slice_str(value + strlen(DUPLICATE_VALUE)), d->value, sizeof d->value);
		*value = 0;
	}
}

const char *legacy_error_print(const struct err *e, char ret_text[LEGACY_ERROR_BYTES_MAX])
{
	const struct err_detail *d = &e->detail;
	const struct wording *w = wordings;
	struct sql_answer read = {.status = e->code, .message = slice_str(e->text)};
	char id[24];

	legacy_error_read(&read);
	while (w->code && (w->code != e->code || w->reason != d->reason))
		w++;
	snprintf(id, sizeof id, "%" PRIu64, d->id);
	if (d->reason == REASON_DUPLICATE && d->value[0] && w->code)
		snprintf(ret_text, LEGACY_ERROR_BYTES_MAX, "%s%s" DUPLICATE_VALUE "%s", w->before,
			 d->object, d->value);
	else if (d->reason == REASON_BLOCKED && read.detail.id != d->id)
		snprintf(ret_text, LEGACY_ERROR_BYTES_MAX, "%s" BLOCKED_BY "%s", e->text, id);
	else if (!w->code || d->number || read.detail.reason == d->reason)
		condition_print(e, ret_text);
	else if (w->after && !w->after[0]) /* old readers take the rest as the object's name */
		snprintf(ret_text, LEGACY_ERROR_BYTES_MAX, "%s%s", w->before, d->object);
	else
		snprintf(ret_text, LEGACY_ERROR_BYTES_MAX, "%s%s%s: %s", w->before,
			 d->reason == REASON_TIME_LIMIT ? id : d->object, w->after ? w->after : "",
			 e->text);
	return ret_text;
}

void legacy_statement_print(const struct sql_statement *s, struct buf *text)
{
	const struct sql_descriptor *d = &s->descriptor;
	struct rd hints = rd_of(d->hints);
	size_t at = 0;

	buf_put_text(text, d->kind == SQL_KIND_EACH_ROW ? EACH_ROW : "");
	buf_put_text(text, d->traits & TRAIT_BY_ROW ? MARK_BY_ROW : "");
	if (d->traits & TRAIT_SAMPLES) {
		buf_put_text(text, LEGACY_ANALYZE_SAMPLES);
		at = strlen("ANALYZE");
	}
	for (struct hint h = {0}; d->hints.n && hint_next(&hints, s->text, &h); at = h.to) {
		buf_append(text, s->text.p + at, h.from - at);
		buf_put_text(text, hint_openings[h.kind]);
		buf_append(text, h.arguments.p, h.arguments.n);
		buf_put_text(text, "*/");
		buf_append(text, s->text.p + h.from, h.to - h.from);
		buf_put_text(text, HINT_END);
	}
	buf_append(text, s->text.p + at, s->text.n - at);
	buf_put_text(text, d->traits & TRAIT_SAME_DEFAULTS ? SAME_DEFAULTS : "");
	/* After legacy_statement_read(), the notes are the text itself and already appended. */
	if (d->notes.p != s->text.p)
		buf_append(text, d->notes.p, d->notes.n);
}

/* Counts the rows of INSERT … VALUES, and of the INSERT … WITH ` rows`(…) AS (VALUES …) SELECT that
 * the planner of old releases writes. */
static uint32_t count_rows(struct slice sql)
{
	size_t at = 0;

	if (!token_take(sql, &at, "INSERT") && !token_take(sql, &at, "REPLACE"))
		return 0;
	for (struct token t; !token_is_word(t = token_next(sql, &at), "VALUES");)
		if (t.kind == TOKEN_END || token_is_word(t, "SELECT") ||
		    (token_is_word(t, "WITH") && !slice_is(token_peek(sql, at).text, "` rows`")))
			return 0;
	return token_take_rows(sql, &at);
}

void legacy_statement_read(struct sql_statement *s, uint32_t flags, struct buf *space)
{
	struct sql_descriptor *d = &s->descriptor;
	struct buf hints;

	d->kind = slice_begins(s->text, EACH_ROW) ? SQL_KIND_EACH_ROW : SQL_KIND_SQLITE;
	d->notes = s->text; /* the notes are comments at the end of the text */
	d->rows_n = flags & SQL_COUNT_CHANGED ? count_rows(s->text) : 0;
	if (flags & SQL_DEFINE && slice_ends(s->text, SAME_DEFAULTS)) {
		d->traits = TRAIT_SAME_DEFAULTS;
		s->text.n -= strlen(SAME_DEFAULTS);
	} else if (slice_begins(s->text, "ANALYZE")) {
		d->traits = slice_is(s->text, LEGACY_ANALYZE_SWEEPS)	    ? TRAIT_SWEEPS
			    : slice_begins(s->text, LEGACY_ANALYZE_SAMPLES) ? TRAIT_SAMPLES
									    : 0;
	}
	if (!space || !slice_has(s->text, HINT_END))
		return;
	buf_init(&hints, space->max);
	hint_extract(s->text, space, &hints);
	size_t text_n = space->len;
	buf_append(space, hints.data, hints.len);
	if (buf_ok(space) && buf_ok(&hints)) {
		s->text = slice_of(space->data, text_n);
		d->hints = slice_from(buf_slice(space), text_n);
	}
	buf_done(&hints);
}

bool legacy_rejects_flags(struct slice first_statement)
{
	return slice_eq(first_statement, slice_str(FS_STATEMENT));
}

bool legacy_is_stopping(int status, struct slice text)
{
	return status == ERR_BUSY && slice_eq(text, slice_str("this node is stopping"));
}

bool legacy_lacks_method(const struct err *e)
{
	return e->code == ERR_UNSUPPORTED && strstr(e->text, "the method");
}

bool legacy_lacks_placement(const struct err *e)
{
	return e->code == ERR_INVALID && strstr(e->text, "STEPDOWN");
}
