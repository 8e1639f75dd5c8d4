#include "agent/sql/command_conflict.h"

#include "common/mysql/zone.h"
#include "common/proto/correction.h"
#include "common/sql_token.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#define ID_DIGITS_MAX 18

struct conflict_parser {
	struct slice sql;
	size_t at;
};

static bool take(struct conflict_parser *r, const char *word)
{
	return token_take(r->sql, &r->at, word);
}

static bool take_name(struct conflict_parser *r, bool strings, char *ret_name, size_t size)
{
	return token_name(token_next(r->sql, &r->at), strings, ret_name, size) && ret_name[0];
}

static bool ends(struct conflict_parser *r)
{
	take(r, ";");
	return token_peek(r->sql, r->at).kind == TOKEN_END;
}

static bool take_id(struct conflict_parser *r, int64_t *ret_id)
{
	struct slice digits = token_next(r->sql, &r->at).text;

	*ret_id = 0;
	for (size_t i = 0; i < digits.n; i++) {
		if (!isdigit(digits.p[i]) || i == ID_DIGITS_MAX)
			return false;
		*ret_id = *ret_id * 10 + (digits.p[i] - '0');
	}
	return *ret_id > 0;
}

static int parse_conflict(struct conflict_parser *r, struct conflict_statement *c, struct err *e)
{
	bool all = c->verb == CONFLICT_DISCARD && take(r, "conflicts");
	bool is_named = all || (take(r, "conflict") && take_id(r, &c->id));

	if (is_named && c->verb == CONFLICT_RETRY && token_follows(r->sql, r->at, "set"))
		c->corrections = slice_from(r->sql, r->at);
	if (c->corrections.n || (is_named && ends(r)))
		return 0;
	return err_set(e, ERR_INVALID,
		       "expected RETRY CONFLICT id [SET column = value, ...], DISCARD CONFLICT id "
		       "or DISCARD CONFLICTS, with an id from system.conflicts");
}

static int parse_alter(struct conflict_parser *r, struct conflict_statement *c, struct err *e)
{
	if (!take_name(r, false, c->table, sizeof c->table))
		return 0;
	if (take(r, ".")) {
		if (snprintf(c->namespace, sizeof c->namespace, "%s", c->table) >=
			    SQL_NAMESPACE_MAX ||
		    !take_name(r, false, c->table, sizeof c->table))
			return 0;
	}
	if (take(r, "alter")) {
		take(r, "column");
		if (!take_name(r, false, c->column, sizeof c->column))
			return 0;
	}
	bool sets = take(r, "set");
	if ((!sets && !take(r, "reset")) || !take(r, "(") || !take(r, "conflicts"))
		return 0;

	c->verb = CONFLICT_SET_POLICY;
	if ((!sets || (take(r, "=") && take_name(r, true, c->policy, sizeof c->policy))) &&
	    take(r, ")") && ends(r))
		return 0;
	return err_set(
		e, ERR_INVALID,
		"expected SET (CONFLICTS = 'policy') or RESET (CONFLICTS) as the only change");
}

int conflict_statement_parse(struct slice sql, struct conflict_statement *ret, struct err *e)
{
	struct conflict_parser r = {sql, 0};
	struct token first = token_next(sql, &r.at);

	ret->verb = token_is_word(first, "retry")     ? CONFLICT_RETRY
		    : token_is_word(first, "discard") ? CONFLICT_DISCARD
						      : CONFLICT_NONE;
	ret->id = 0;
	ret->corrections = slice_str("");
	ret->namespace[0] = ret->table[0] = ret->column[0] = ret->policy[0] = 0;
	if (ret->verb != CONFLICT_NONE)
		return parse_conflict(&r, ret, e);
	return token_is_word(first, "alter") && take(&r, "table") ? parse_alter(&r, ret, e) : 0;
}

/* --- corrections --- */

struct correcting {
	struct conflict_parser r;
	const struct sql_statement *s;
	unsigned long params_n; /* the highest number so far */
	uint8_t *space;		/* as long as the text: a token's content is at its offset */
	struct conflict_correction each[CONFLICT_CORRECTIONS_MAX];
	size_t n;
};

static bool content_of(struct correcting *k, struct token t, struct slice *ret_content)
{
	*ret_content = t.kind == TOKEN_WORD
			       ? t.text
			       : token_content(k->r.sql, t, k->space + (t.text.p - k->r.sql.p));
	return ret_content->p != NULL;
}

static bool take_identifier(struct correcting *k, struct slice *ret_name)
{
	struct token t = token_next(k->r.sql, &k->r.at);

	return (t.kind == TOKEN_WORD || t.kind == TOKEN_QUOTED) && content_of(k, t, ret_name) &&
	       ret_name->n;
}

static bool param_of(struct correcting *k, struct token t, struct value *ret_value)
{
	struct rd params = k->s->params;
	char digits[ID_DIGITS_MAX], *end = NULL;

	slice_copy(slice_from(t.text, 1), digits, sizeof digits);
	unsigned long number = digits[0] ? strtoul(digits, &end, 10) : k->params_n + 1;
	if ((end && *end) || number == 0 || number > k->s->params_n)
		return false;
	k->params_n = number > k->params_n ? number : k->params_n;
	while (number--)
		*ret_value = value_get(&params);
	return true;
}

/* Parses a number. `t` is its first token, which may be just a sign or a decimal point. */
static bool take_number(struct correcting *k, struct token t, struct conflict_correction *c)
{
	const uint8_t *from = t.text.p;
	char text[CONFLICT_NUMBER_MAX], *end;

	while (token_is_char(t, '-') || token_is_char(t, '+') || token_is_char(t, '.'))
		t = token_next(k->r.sql, &k->r.at);
	struct slice number = slice_of(from, (size_t)(t.text.p + t.text.n - from));
	slice_copy(number, text, sizeof text);
	errno = 0;
	c->value = value_int(strtoll(text, &end, 10));
	if ((c->is_number = *end || errno)) {
		c->value = value_text(number);
		(void)strtod(text, &end);
	}
	return number.n && !*end && strspn(text, "+-.0123456789eE") == number.n;
}

static bool take_value(struct correcting *k, struct conflict_correction *c)
{
	bool is_blob = take(&k->r, "x");
	struct token t = token_next(k->r.sql, &k->r.at);

	if (is_blob && (t.kind != TOKEN_STRING || !token_is_blob(k->r.sql, t) || t.text.n % 2))
		return false;
	for (size_t i = 1; is_blob && i + 1 < t.text.n; i++)
		if (!isxdigit(t.text.p[i]))
			return false;
	switch (t.kind) {
	case TOKEN_STRING:
		c->value.type = is_blob ? VALUE_BLOB : VALUE_TEXT;
		return content_of(k, t, &c->value.s);
	case TOKEN_PARAM:
		return param_of(k, t, &c->value);
	case TOKEN_WORD:
		c->value = token_is_word(t, "null") ? value_null()
						    : value_int(token_is_word(t, "true"));
		return token_is_any(t, (const char *const[]){"null", "true", "false", NULL});
	default:
		return take_number(k, t, c);
	}
}

static bool take_assignment(struct correcting *k, struct conflict_correction *c)
{
	if (!take_identifier(k, &c->column))
		return false;
	if (take(&k->r, ".")) {
		c->table = c->column;
		if (!take_identifier(k, &c->column))
			return false;
	}
	return take(&k->r, "=") && take_value(k, c);
}

/* After a SET. */
static bool take_clause(struct correcting *k)
{
	struct conflict_parser *r = &k->r;
	size_t from = k->n;
	int64_t first = 0, last = 0;

	do {
		if (k->n == CONFLICT_CORRECTIONS_MAX || !take_assignment(k, &k->each[k->n++]))
			return false;
	} while (take(r, ","));
	if (take(r, "where line =")
		    ? !take_id(r, &first)
		    : take(r, "where line between") &&
			      !(take_id(r, &first) && take(r, "and") && take_id(r, &last)))
		return false;
	for (size_t i = from; i < k->n; i++) {
		k->each[i].first_line = (uint64_t)first;
		k->each[i].last_line = (uint64_t)(last ? last : first);
	}
	return true;
}

int conflict_statement_corrections(const struct conflict_statement *c,
				   const struct sql_statement *s, struct buf *out, struct err *e)
{
	struct correcting k = {.r.sql = c->corrections, .s = s, .space = malloc(c->corrections.n)};
	char zone[ZONE_NAME_MAX] = "";
	bool ok = k.space != NULL;

	while (ok && take(&k.r, "set"))
		ok = take_clause(&k);
	ok = ok && (!take(&k.r, "at time zone") || take_name(&k.r, true, zone, sizeof zone)) &&
	     ends(&k.r);
	wire_str(out, zone);
	for (size_t i = 0; ok && i < k.n; i++)
		conflict_correction_put(out, &k.each[i]);
	out->failed |= !k.space;
	free(k.space);
	if (!buf_ok(out))
		return err_set(e, ERR_NOMEM, "no memory for the corrections");
	if (ok)
		return 0;
	return err_set(e, ERR_INVALID,
		       "expected SET [table.]column = literal, ... [WHERE line = n | WHERE line "
		       "BETWEEN m AND n], with at most %d values",
		       CONFLICT_CORRECTIONS_MAX);
}
