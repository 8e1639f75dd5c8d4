#include "agent/mysql/session/large_literals.h"

#include "common/sql_token.h"

#include <stdlib.h>
#include <xxhash.h>

#define SLOTS 65536 /* twice SQL_PARAMS_MAX */

struct literal_slot {
	struct slice literal;
	uint32_t number; /* of its parameter; 0: the slot is free */
};

struct lifted {
	struct buf text, params;
	uint32_t params_n;
	struct literal_slot *slots;
};

static bool has_unnumbered(struct slice text)
{
	size_t at = 0;
	struct token t;

	while ((t = token_next(text, &at)).kind != TOKEN_END)
		if (t.kind == TOKEN_PARAM && (t.text.p[0] != '?' || t.text.n == 1))
			return true;
	return false;
}

static void put_value(struct buf *params, struct slice text, struct token t)
{
	uint8_t *space = malloc(t.text.n);
	struct slice bytes = space ? token_content(text, t, space) : (struct slice){0};
	struct value v = token_is_blob(text, t) ? value_blob(bytes) : value_text(bytes);

	params->failed |= !bytes.p;
	value_put(params, &v);
	free(space);
}

/* Writes the text from `from` up to the string or blob, and then its parameter. */
static void put_parameter(struct lifted *l, struct slice text, size_t from, struct token t)
{
	bool blob = token_is_blob(text, t);
	struct slice literal = slice_of(t.text.p - blob, t.text.n + blob);
	size_t at = XXH3_64bits(literal.p, literal.n) % SLOTS;

	while (l->slots[at].number && !slice_eq(l->slots[at].literal, literal))
		at = (at + 1) % SLOTS;
	if (!l->slots[at].number) {
		l->slots[at] = (struct literal_slot){literal, ++l->params_n};
		put_value(&l->params, text, t);
	}
	buf_append(&l->text, text.p + from, (size_t)(literal.p - text.p) - from);
	buf_printf(&l->text, " ?%u ", l->slots[at].number);
}

static void lift(struct lifted *l, struct slice text)
{
	size_t at = 0, copied = 0;

	for (struct token t; (t = token_next(text, &at)).kind != TOKEN_END;) {
		if (t.kind != TOKEN_STRING || t.text.n < LARGE_LITERAL_BYTES ||
		    l->params_n == SQL_PARAMS_MAX)
			continue;
		put_parameter(l, text, copied, t);
		copied = at;
	}
	buf_append(&l->text, text.p + copied, text.n - copied);
}

void large_literals_put(struct buf *b, const struct sql_statement *s, struct slice text)
{
	struct lifted l = {.params_n = s->params_n};

	if (has_unnumbered(text)) {
		sql_request_put(b, s, text);
		return;
	}
	buf_init(&l.text, b->max);
	buf_init(&l.params, b->max);
	buf_append(&l.params, s->params.p, rd_left(&s->params));
	if ((l.slots = calloc(SLOTS, sizeof *l.slots)))
		lift(&l, text);
	b->failed |= !l.slots || !buf_ok(&l.text) || !buf_ok(&l.params);
	struct sql_statement lifted = {s->text, l.params_n, rd_of(buf_slice(&l.params)),
				       s->descriptor};
	sql_request_put(b, &lifted, buf_slice(&l.text));
	free(l.slots);
	buf_done(&l.text);
	buf_done(&l.params);
}
