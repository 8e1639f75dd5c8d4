#include "agent/sql/batch.h"

#include "common/sql_token.h"

#include <stdlib.h>

int batch_init(struct sql_batch *b, struct slice sql, uint32_t params_n, struct err *e)
{
	*b = (struct sql_batch){.sql = sql, .params_n = params_n};
	if (params_n == 0)
		return 0;
	b->local = calloc(2 * (size_t)params_n, sizeof *b->local);
	if (!b->local)
		return err_set(e, ERR_NOMEM, "no memory for %u parameters", params_n);
	b->used = b->local + params_n;
	return 0;
}

void batch_done(struct sql_batch *b)
{
	free(b->local);
	b->local = b->used = NULL;
}

/* Returns the parameter's position in the list, from 0. */
static int which(struct sql_batch *b, struct slice text, uint32_t *ret_at, struct err *e)
{
	uint64_t number = 0;

	if (text.n == 1 && text.p[0] == '?') {
		number = ++b->bare;
	} else {
		for (size_t i = 1; i < text.n && number <= b->params_n; i++) {
			if (text.p[i] < '0' || text.p[i] > '9' || text.p[0] == ':' ||
			    text.p[0] == '@')
				return err_set(e, ERR_INVALID,
					       "parameters must be numbered ($1, ?1 or ?), not "
					       "named: %.*s",
					       (int)(text.n < 60 ? text.n : 60),
					       (const char *)text.p);
			number = 10 * number + text.p[i] - '0';
		}
	}
	if (number == 0 || number > b->params_n)
		return err_set(e, ERR_INVALID,
			       "the statements use parameter %llu, but params has only %u",
			       (unsigned long long)number, b->params_n);
	*ret_at = (uint32_t)number - 1;
	return 0;
}

static int put_param(struct sql_batch *b, struct slice text, struct buf *out, struct err *e)
{
	uint32_t at = 0;
	int rc = which(b, text, &at, e);

	if (rc)
		return rc;
	if (!b->local[at]) {
		b->used[b->used_n++] = at;
		b->local[at] = b->used_n;
	}
	buf_append(out, "?", 1);
	buf_put_number(out, b->local[at]);
	return 0;
}

/* Whether the statement that begins with these words ends only after END. */
static bool is_trigger(struct slice sql, size_t at)
{
	return token_follows(sql, at, "CREATE TRIGGER") ||
	       token_follows(sql, at, "CREATE TEMP TRIGGER") ||
	       token_follows(sql, at, "CREATE TEMPORARY TRIGGER");
}

int batch_next(struct sql_batch *b, struct buf *text, struct err *e)
{
	struct token t, before = {0}, before_that = {0};
	int rc = 0;

	for (uint32_t i = 0; i < b->used_n; i++)
		b->local[b->used[i]] = 0;
	b->used_n = 0;
	while (token_is_char(token_peek(b->sql, b->at), ';'))
		token_next(b->sql, &b->at);
	t = token_peek(b->sql, b->at);
	if (t.kind == TOKEN_END)
		return 0;
	bool trigger = is_trigger(b->sql, b->at);
	const uint8_t *from = t.text.p;
	while (rc == 0) {
		t = token_next(b->sql, &b->at);
		bool ends = token_is_char(t, ';') &&
			    (!trigger ||
			     (token_is_word(before, "end") && token_is_char(before_that, ';')));
		if (t.kind == TOKEN_END || ends)
			break;
		if (t.kind == TOKEN_PARAM) {
			struct token name = token_peek(b->sql, b->at);
			if (name.kind == TOKEN_WORD && name.text.p == t.text.p + t.text.n)
				t.text.n += name.text.n; /* ?name, which is refused */
			buf_append(text, from, (size_t)(t.text.p - from));
			rc = put_param(b, t.text, text, e);
			from = t.text.p + t.text.n;
		}
		before_that = before;
		before = t;
	}
	if (rc)
		return rc;
	/* Up to the last token; the rest is blanks and comments. */
	const uint8_t *end = before.text.p + before.text.n;
	if (end > from)
		buf_append(text, from, (size_t)(end - from));
	return buf_ok(text) ? 1 : err_set(e, ERR_NOMEM, "no memory for a statement");
}
