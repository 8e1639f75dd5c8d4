#include "agent/planner/finish.h"

#include "agent/sql/names.h"
#include "agent/sql/private.h"
#include "common/mysql/hint.h"
#include "common/mysql/number.h"
#include "common/mysql/zone_notes.h"
#include "common/proto/legacy.h"
#include "common/sql_token.h"

#include <string.h>

/* SQLite searches a list for each numbered parameter, which takes seconds for the thousands of a
 * bulk INSERT. Beyond this number, ?N becomes ? wherever that means the same. */
#define NUMBERED_PARAMS_MAX 1000

void finish_params(struct plan *d)
{
	for (unsigned i = 0; i < d->statements_n; i++) {
		struct slice sql = plan_statement(d, i);
		int64_t highest = 0;
		struct token t;
		for (size_t at = 0; (t = token_next(sql, &at)).kind != TOKEN_END;) {
			int64_t number =
				t.kind == TOKEN_PARAM ? number_read_int(slice_from(t.text, 1)) : 0;
			if (number == highest + 1 && number > NUMBERED_PARAMS_MAX)
				memset(d->sql.data + (t.text.p - d->sql.data) + 1, ' ',
				       t.text.n - 1);
			highest = number > highest ? number : highest;
		}
		d->params_of[i] = (uint16_t)highest;
	}
}

bool finish_calls_ours(const struct plan *d)
{
	struct token t;

	for (size_t at = 0; (t = token_next(buf_slice(&d->sql), &at)).kind != TOKEN_END;)
		if (t.kind == TOKEN_WORD && slice_begins(t.text, "my_"))
			return true;
	return false;
}

static struct slice keep(struct plan *d, struct buf *b)
{
	struct slice copy = b->len ? ast_keep(&d->memory, buf_slice(b)) : (struct slice){0};

	d->sql.failed |= !buf_ok(b) || copy.n != b->len;
	buf_clear(b);
	return copy;
}

/* A cheap check. */
static bool may_use_zones(struct slice text, struct slice notes)
{
	return notes.n || slice_has(text, "_tz(") || slice_has(text, "my_in_zone(");
}

static void describe(struct plan *d, struct slice text, struct sql_descriptor *to,
		     struct buf *scratch)
{
	hint_extract(text, &d->sql, scratch);
	to->hints = keep(d, scratch);
	if (may_use_zones(text, to->notes)) {
		zone_notes_add_for(text, to->notes, scratch);
		to->notes = keep(d, scratch);
	}
	to->resolved = !names_may_change(text, d->schema) && !private_may_be_temporary(text);
}

/* Definitions are stored as text, which must not have the rules of zones. */
static void put_as_text(struct plan *d, const struct sql_statement *s, struct buf *scratch)
{
	legacy_statement_print(s, scratch);
	if (token_follows(s->text, 0, "CREATE") || token_follows(s->text, 0, "ALTER") ||
	    !may_use_zones(s->text, s->descriptor.notes))
		buf_append(&d->sql, scratch->data, scratch->len);
	else
		zone_notes_add(buf_slice(scratch), &d->sql);
	d->sql.failed |= !buf_ok(scratch);
	buf_clear(scratch);
}

int finish_descriptors(struct plan *d, struct err *e)
{
	bool on_rows = d->on_rows && d->descriptors_n >= d->statements_n;
	struct buf old = d->sql, scratch;
	size_t from = 0;

	if (!d->statements_n)
		return 0;
	buf_init(&d->sql, old.max);
	buf_init(&scratch, old.max);
	for (unsigned i = 0; i < d->statements_n; i++) {
		struct sql_statement s = {.text = slice_of(old.data + from, d->ends[i] - from)};
		if (i < d->descriptors_n)
			s.descriptor = d->descriptors[i];
		if (on_rows)
			describe(d, s.text, &d->descriptors[i], &scratch);
		else
			put_as_text(d, &s, &scratch);
		from = d->ends[i];
		d->ends[i] = d->sql.len;
	}
	buf_done(&old);
	buf_done(&scratch);
	d->statements_n = buf_ok(&d->sql) ? d->statements_n : 0;
	d->descriptors_n = on_rows ? d->statements_n : 0;
	return d->statements_n ? 0 : err_set(e, ERR_LIMIT, "the statement is too large");
}
