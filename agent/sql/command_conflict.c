#include "agent/sql/command_conflict.h"

#include "common/sql_token.h"

#include <ctype.h>
#include <stdio.h>

#define ID_DIGITS_MAX 18

struct reading {
	struct slice sql;
	size_t at;
};

static bool take(struct reading *r, const char *word)
{
	return token_take(r->sql, &r->at, word);
}

static bool take_name(struct reading *r, bool strings, char *ret_name, size_t size)
{
	return token_name(token_next(r->sql, &r->at), strings, ret_name, size) && ret_name[0];
}

static bool ends(struct reading *r)
{
	take(r, ";");
	return token_peek(r->sql, r->at).kind == TOKEN_END;
}

static bool take_id(struct reading *r, int64_t *ret_id)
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

static int parse_conflict(struct reading *r, struct conflict_statement *c, struct err *e)
{
	bool all = c->verb == CONFLICT_DISCARD && take(r, "conflicts");

	if ((all || (take(r, "conflict") && take_id(r, &c->id))) && ends(r))
		return 0;
	return err_set(e, ERR_INVALID,
		       "expected RETRY CONFLICT id, DISCARD CONFLICT id or DISCARD CONFLICTS, with "
		       "an id from system.conflicts");
}

static int parse_alter(struct reading *r, struct conflict_statement *c, struct err *e)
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
	struct reading r = {sql, 0};
	struct token first = token_next(sql, &r.at);

	ret->verb = token_is_word(first, "retry")     ? CONFLICT_RETRY
		    : token_is_word(first, "discard") ? CONFLICT_DISCARD
						      : CONFLICT_NONE;
	ret->id = 0;
	ret->namespace[0] = ret->table[0] = ret->column[0] = ret->policy[0] = 0;
	if (ret->verb != CONFLICT_NONE)
		return parse_conflict(&r, ret, e);
	return token_is_word(first, "alter") && take(&r, "table") ? parse_alter(&r, ret, e) : 0;
}
