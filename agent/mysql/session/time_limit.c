#include "agent/mysql/session/time_limit.h"

#include "agent/mysql/wire/conn.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* Moves *text behind the word, if that comes next. */
static bool skip(struct slice *text, const char *word)
{
	size_t n = strlen(word);

	while (text->n > 0 && isspace(*text->p))
		*text = slice_of(text->p + 1, text->n - 1);
	if (text->n < n || strncasecmp((const char *)text->p, word, n) != 0)
		return false;
	*text = slice_of(text->p + n, text->n - n);
	return true;
}

static uint32_t hinted_ms(const struct run *run)
{
	struct slice text = run->prepared ? slice_of(run->prepared->text, run->prepared->text_n)
					  : slice_of(run->at.end - run->left, run->left);
	uint64_t ms = 0;

	if (!skip(&text, "SELECT") || !skip(&text, "/*+"))
		return 0;
	while (!skip(&text, "MAX_EXECUTION_TIME")) {
		if (text.n == 0 || skip(&text, "*/"))
			return 0;
		text = slice_of(text.p + 1, text.n - 1);
	}
	if (!skip(&text, "("))
		return 0;
	skip(&text, "");
	for (size_t i = 0; i < text.n && isdigit(text.p[i]) && ms <= UINT32_MAX; i++)
		ms = ms * 10 + (uint64_t)(text.p[i] - '0');
	return ms <= UINT32_MAX ? (uint32_t)ms : 0;
}

uint32_t time_limit_ms(const struct mysql_conn *c)
{
	uint32_t ms = c->routines || c->load ? 0 : hinted_ms(&c->run);

	if (ms)
		return ms;
	return c->run.d.has_settings ? c->run.d.timeout_ms : c->session.variables.timeout_ms;
}

/* Else the leader may still be of a release that could not read the request. */
static bool is_understood(const struct mysql_conn *c)
{
	return local_feature_on(server_service(c->server), FEATURE_MYSQL_FUNCTIONS);
}

uint32_t time_limit_of_request(const struct mysql_conn *c)
{
	bool is_query = c->run.d.kind == PLAN_READ && c->run.purpose == FOR_QUERY;
	uint32_t ms = is_query ? time_limit_ms(c) : 0;

	return ms && is_understood(c) ? ms : 0;
}

bool time_limit_of_locks(const struct mysql_conn *c, uint32_t *ret_ms)
{
	const struct plan *d = &c->run.d;
	uint64_t s = d->waits ? d->wait_s : c->session.variables.lock_wait_s;

	*ret_ms = s < UINT32_MAX / 1000 ? (uint32_t)s * 1000 : UINT32_MAX;
	return (d->waits || s > 0) && is_understood(c);
}

bool time_limit_reached(const struct mysql_conn *c, const char *message)
{
	char told[40];

	snprintf(told, sizeof told, "ran longer than %u ms", c->run.limit_ms);
	return strstr(message, told) != NULL;
}

void time_limit_refuse(struct mysql_conn *c)
{
	struct value s;

	variables_get(&c->session.variables, slice_str("max_statement_time"), &s);
	if (s.type != VALUE_INT || s.i > 0 || c->run.d.has_settings)
		query_refuse(c, 1969, "70100",
			     "Query execution was interrupted (max_statement_time exceeded)");
	else
		query_refuse(c, 3024, "HY000",
			     "Query execution was interrupted, maximum statement execution time "
			     "exceeded");
}
