#include "agent/mysql/session/query_timing.h"

#include "agent/mysql/session/planning.h"
#include "agent/mysql/session/session.h"
#include "agent/mysql/session/shared.h"
#include "agent/request/base/service.h"
#include "agent/request/base/statement_stats.h"
#include "common/clock.h"
#include "common/mysql/number.h"

#include <math.h>

void query_timing_begin(struct mysql_session *s)
{
	struct query_timing *t = &s->run.timing;

	if (t->begun_us || s->run.at.p == s->run.at.end || s->procedure || s->load ||
	    !s->shared->conf->statement_stats)
		return;
	t->begun_us = clock_mono_us();
	t->lock_wait_us = t->examined = 0;
	t->submitted = t->counts_examined = false;
	buf_clear(&t->text);
}

struct slice query_timing_digest(const struct mysql_session *s, struct slice sql, char *space)
{
	return slice_of(space, normalize(sql, sql_mode_of_parser(s->variables.modes), space));
}

void query_timing_planned(struct mysql_session *s, struct slice sql)
{
	struct query_timing *t = &s->run.timing;
	char space[NORMALIZE_BYTES_MAX];

	if (!t->begun_us || t->text.len)
		return;
	planning_detach(s);
	struct slice digest =
		s->run.d.digest.n ? s->run.d.digest : query_timing_digest(s, sql, space);
	buf_append(&t->text, digest.p, digest.n);
	planning_attach(s);
}

uint64_t query_timing_slow_us(const struct mysql_session *s)
{
	struct slice seconds;

	if (!variables_is_set(&s->variables, "long_query_time"))
		return 0;
	variables_shown(&s->variables, slice_str("long_query_time"), &seconds);
	return (uint64_t)fmin(fmax(number_of_text(seconds) * 1e6, 1), 1e15);
}

void query_timing_end(struct mysql_session *s, uint64_t rows, bool failed)
{
	struct query_timing *t = &s->run.timing;
	/* The store does not count lookups by a unique key, but their rows were examined too. */
	uint64_t found = s->run.d.verb == W_INSERT ? 0 : rows;

	if (t->begun_us && t->text.len) {
		const struct execution x = {
			.protocol = "mysql",
			.account = s->account,
			.namespace = slice_str(query_database(s)),
			.text = buf_slice(&t->text),
			.request = {s->run.body.data, t->submitted ? s->run.body.len : 0},
			.took_us = clock_mono_us() - t->begun_us,
			.lock_wait_us = t->lock_wait_us,
			.rows = rows,
			.examined = t->examined > found ? t->examined : found,
			.counts_examined = t->counts_examined && !failed,
			.failed = failed};
		statement_stats_add(s->shared->service->statements, &x);
	}

	t->begun_us = 0;
}
