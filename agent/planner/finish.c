#include "agent/planner/finish.h"

#include "agent/sql/names.h"
#include "agent/sql/private.h"
#include "common/mysql/hint.h"
#include "common/mysql/number.h"
#include "common/mysql/zone_notes.h"
#include "common/sql_token.h"

#include <string.h>

/* SQLite searches a list for each numbered parameter, which takes seconds for the thousands of a
 * bulk INSERT. Beyond this number, ?N becomes ? wherever that means the same. */
#define NUMBERED_PARAMS_MAX 1000

void finish_params(struct plan *d)
{
	for (unsigned i = 0; i < d->statements_n; i++) {
		struct slice sql = plan_statement(d, i);
		/* A script's statements are compiled separately. */
		bool script = i < d->descriptors_n && d->descriptors[i].kind == SQL_KIND_EACH_ROW;
		int64_t highest = 0;
		struct token t;
		for (size_t at = 0; (t = token_next(sql, &at)).kind != TOKEN_END;) {
			int64_t number =
				t.kind == TOKEN_PARAM ? number_read_int(slice_from(t.text, 1)) : 0;
			if (number == highest + 1 && number > NUMBERED_PARAMS_MAX && !script)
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

/* Might the statement need time zone rules? The search for names is only a shortcut. CREATE and
 * ALTER get none: definitions are stored as text, which must not contain these rules. */
static bool may_use_zones(struct slice text, struct slice notes)
{
	return (notes.n || slice_has(text, "_tz(") || slice_has(text, "my_in_zone(")) &&
	       !token_follows(text, 0, "CREATE") && !token_follows(text, 0, "ALTER");
}

static void describe(struct plan *d, struct slice text, struct sql_descriptor *to,
		     struct buf *scratch)
{
	if (to->kind)
		hint_extract(text, &d->sql, scratch);
	else
		buf_append(&d->sql, text.p, text.n);
	to->hints = keep(d, scratch);
	if (to->hints.n) /* its finder has them too */
		to->access = (struct slice){0};
	if (may_use_zones(text, to->notes)) {
		zone_notes_add_for(text, to->notes, scratch);
		to->notes = keep(d, scratch);
	}
	if (d->on_rows && !names_may_change(text, d->schema) && !private_may_be_hidden(text))
		to->traits |= TRAIT_RESOLVED;
	/* Any other statement may be one of drover's own, which come without a descriptor. */
	if (!d->on_rows && to->kind <= SQL_KIND_SQLITE)
		to->kind = to->traits || to->notes.n || to->origin.n || (d->defines && to->access.n)
				   ? SQL_KIND_SQLITE
				   : SQL_KIND_UNKNOWN;
}

int finish_descriptors(struct plan *d, struct err *e)
{
	struct buf old = d->sql, scratch;
	size_t from = 0, bytes = d->statements_n * sizeof *d->descriptors;

	if (!d->statements_n)
		return 0;
	if (d->descriptors_n < d->statements_n) { /* it was translated token by token */
		if (!(d->descriptors = ast_allocate(&d->memory, bytes)))
			return err_set(e, ERR_LIMIT, "the statement is too large");
		memset(d->descriptors, 0, bytes);
	}
	buf_init(&d->sql, old.max);
	buf_init(&scratch, old.max);
	for (unsigned i = 0; i < d->statements_n; i++) {
		describe(d, slice_of(old.data + from, d->ends[i] - from), &d->descriptors[i],
			 &scratch);
		from = d->ends[i];
		d->ends[i] = d->sql.len;
	}
	buf_done(&old);
	buf_done(&scratch);
	d->descriptors_n = d->statements_n = buf_ok(&d->sql) ? d->statements_n : 0;
	return d->statements_n ? 0 : err_set(e, ERR_LIMIT, "the statement is too large");
}
