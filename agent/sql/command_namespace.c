#include "agent/sql/command_namespace.h"

#include "common/sql_token.h"

#include <ctype.h>

static bool ends(struct slice sql, size_t at)
{
	while (token_take(sql, &at, ";"))
		;
	return token_peek(sql, at).kind == TOKEN_END;
}

/* Unlike other names, it may have a hyphen without being quoted. */
static int take_name(struct slice sql, size_t *at, struct namespace_statement *s, struct err *e)
{
	bool quoted = token_peek(sql, *at).kind == TOKEN_QUOTED;
	size_t from = token_skip_space(sql, *at) + quoted, to = from;

	while (to < sql.n && (isalnum(sql.p[to]) || sql.p[to] == '_' || sql.p[to] == '-'))
		to++;
	*at = quoted ? token_skip_quoted(sql, from - 1) : to;
	slice_copy(slice_of(sql.p + from, to - from), s->name, sizeof s->name);
	if (isalpha((unsigned char)s->name[0]) && to - from < sizeof s->name && *at == to + quoted)
		return 0;
	return err_set(
		e, ERR_INVALID,
		"a namespace name must be 1 to %zu letters, digits, _ or -, starting with a letter",
		sizeof s->name - 1);
}

static int parse_rest(struct slice sql, size_t at, struct namespace_statement *s, struct err *e)
{
	const char *exists = s->verb == NAMESPACE_CREATE ? "NOT EXISTS" : "EXISTS";
	bool alters = s->verb == NAMESPACE_ALTER;

	s->if_clause = !alters && !token_follows(sql, at, "IF -") && token_take(sql, &at, "IF");
	if (s->if_clause && !token_take(sql, &at, exists))
		return err_set(e, ERR_INVALID, "expected IF %s", exists);
	int rc = take_name(sql, &at, s, e);
	if (rc)
		return rc;
	/* Dropping a namespace always drops its tables, so CASCADE changes nothing. */
	if (s->verb == NAMESPACE_DROP)
		token_take(sql, &at, "CASCADE");
	else if (token_take(sql, &at, "WITH") || (alters && token_take(sql, &at, "SET")))
		rc = namespace_options_parse(sql, &at, &s->options, e);
	else if (alters)
		rc = err_set(e, ERR_INVALID, "expected WITH and options after the namespace name");
	if (rc || ends(sql, at))
		return rc;
	return err_set(e, ERR_INVALID, "unexpected text after the %s",
		       s->options.given ? "options" : "namespace name");
}

int namespace_parse(struct slice sql, struct namespace_statement *ret_statement, struct err *e)
{
	size_t at = 0;
	enum namespace_verb verb = token_take(sql, &at, "CREATE NAMESPACE")  ? NAMESPACE_CREATE
				   : token_take(sql, &at, "ALTER NAMESPACE") ? NAMESPACE_ALTER
				   : token_take(sql, &at, "DROP NAMESPACE")  ? NAMESPACE_DROP
				   : token_take(sql, &at, "SHOW NAMESPACES") ? NAMESPACE_SHOW
									     : NAMESPACE_NONE;

	*ret_statement = (struct namespace_statement){.verb = verb};
	if (verb != NAMESPACE_SHOW)
		return verb ? parse_rest(sql, at, ret_statement, e) : 0;
	return ends(sql, at) ? 0 : err_set(e, ERR_INVALID, "unexpected text after SHOW NAMESPACES");
}
