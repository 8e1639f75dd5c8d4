#include "agent/mysql/session/time_limit.h"

#include "agent/mysql/session/session.h"
#include "agent/mysql/session/transaction.h"
#include "common/clock.h"
#include "common/mysql/number.h"
#include "common/mysql/parse/lexer.h"

#define TRANSIT_MS 1000 /* for a request to reach the leader */

/* Moves past the query's own first SELECT, which may follow parentheses or a WITH clause. */
static bool take_select(struct my_lexer *l)
{
	enum word w = my_lexer_next(l).word;

	while (w == S_OPEN)
		w = my_lexer_next(l).word;
	if (w != W_WITH)
		return w == W_SELECT;
	for (int depth = 0; w != S_END && w != S_SEMICOLON && (depth || w != W_SELECT);
	     w = my_lexer_next(l).word)
		depth += (w == S_OPEN) - (w == S_CLOSE);
	return w == W_SELECT;
}

uint32_t time_limit_hinted_ms(struct slice text)
{
	static const struct parse_options o = {.version = LEXER_VERSION};
	struct my_lexer l = my_lexer_of(text, &o);

	if (!take_select(&l) || !(text = my_lexer_comment(&l, "/*+")).p)
		return 0;
	l = my_lexer_of(text, &o);
	for (struct my_token t; (t = my_lexer_next(&l)).word != S_END;)
		if (slice_is(slice_of(text.p + t.at, t.n), "MAX_EXECUTION_TIME") &&
		    my_lexer_next(&l).word == S_OPEN && (t = my_lexer_next(&l)).word == S_INTEGER) {
			uint64_t ms = (uint64_t)number_read_int(slice_of(text.p + t.at, t.n));
			return ms <= UINT32_MAX ? (uint32_t)ms : 0;
		}
	return 0;
}

uint32_t time_limit_ms(const struct mysql_session *s)
{
	uint32_t ms = s->procedure || s->load ? 0 : s->run.d.hinted_ms;

	if (ms)
		return ms;
	return s->run.d.has_settings ? s->run.d.timeout_ms : s->variables.timeout_ms;
}

/* If false, the leader may still run a release that cannot decode the request. */
static bool is_understood(const struct mysql_session *s)
{
	return local_feature_on(s->shared->service, FEATURE_MYSQL_FUNCTIONS);
}

uint32_t time_limit_of_request(const struct mysql_session *s)
{
	const struct plan *d = &s->run.d;
	uint32_t ms = 0;

	if (s->run.purpose == FOR_QUERY && d->kind == PLAN_READ)
		ms = time_limit_ms(s);
	else if (s->run.purpose == FOR_QUERY && d->kind == PLAN_WRITE)
		ms = d->has_settings ? d->write_ms : s->variables.write_ms;
	if (!ms && d->kind == PLAN_WRITE && s->variables.replicates &&
	    s->shared->conf->write_ms > s->shared->conf->statement_ms)
		ms = s->shared->conf->write_ms;
	return ms && is_understood(s) ? ms : 0;
}

bool time_limit_of_locks(const struct mysql_session *s, uint32_t *ret_ms)
{
	const struct plan *d = &s->run.d;
	struct lock_waits waits = d->has_settings ? d->lock_waits : s->variables.lock_waits;

	if (d->waits)
		*ret_ms = lock_wait_ms(d->wait_s);
	else if (d->temporary == TEMPORARY_LOCKED || transaction_defines(d))
		*ret_ms = waits.table_ms;
	else
		*ret_ms = waits.row_ms;
	if (s->run.limit_ms && s->run.limit_ms < *ret_ms)
		*ret_ms = s->run.limit_ms;
	return is_understood(s);
}

/* The leader lets a request wait for locks during three quarters of its time. */
uint32_t time_limit_with_locks(const struct mysql_session *s)
{
	const struct query_run *run = &s->run;
	bool may_wait = run->d.kind != PLAN_READ || run->flags & SQL_LOCK;
	uint32_t needed_ms = run->wait_ms + run->wait_ms / 3;
	uint32_t own_ms = s->shared->conf->request_ms;
	uint32_t ms = may_wait && needed_ms > own_ms ? needed_ms + TRANSIT_MS : 0;

	/* The leader may have to apply the transaction's earlier changes again, and to log them. */
	if (s->open && (run->step == SQL_STEP_NEXT || run->step == SQL_STEP_COMMIT))
		ms = sql_timeout_for((uint32_t)(clock_mono_ms() - s->opened_ms), ms ? ms : own_ms);
	if (run->limit_ms && run->d.kind == PLAN_WRITE)
		return sql_timeout_for(run->limit_ms, ms ? ms : own_ms);
	return ms;
}

void time_limit_refuse(struct mysql_session *s)
{
	struct value limit;

	variables_get(&s->variables, slice_str("max_statement_time"), &limit);
	if (limit.type != VALUE_INT || limit.i > 0 || s->run.d.has_settings)
		query_refuse(s, 1969, "70100",
			     "Query execution was interrupted (max_statement_time exceeded)");
	else
		query_refuse(s, 3024, "HY000",
			     "Query execution was interrupted, maximum statement execution time "
			     "exceeded");
}
