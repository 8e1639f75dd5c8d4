#include "agent/request/report/slow.h"

#include "agent/request/base/local_api.h"
#include "agent/request/base/service.h"
#include "agent/request/base/sessions.h"
#include "common/log.h"

#define LOG_INTERVAL_MS 100 /* minimum time between two lines */

void slow_look(const struct job *job)
{
	static struct log_limit limit;
	const struct store_request *r = &job->request;
	uint64_t slow_us = (uint64_t)job->service->conf->slow_ms * 1000, left_out;
	char more[48] = "";

	if (job->local && job->local->slow_us)
		slow_us = job->local->slow_us;
	if (slow_us == 0 || r->took_us < slow_us || (!job->local && !job->call))
		return;
	atomic_fetch_add(&job->service->slow, 1);
	if (!log_allowed_every(&limit, LOG_INTERVAL_MS, &left_out))
		return;
	struct sql_statement first = sql_first_statement(&job->sql);
	size_t shown = session_shown((const char *)first.text.p, first.text.n);
	if (left_out)
		snprintf(more, sizeof more, " (%llu similar suppressed)",
			 (unsigned long long)left_out);
	struct slice ns = job->sql.namespace.n ? job->sql.namespace : slice_str("main");
	log_warn("sql", "a statement of '%s' in %.*s took %.1f s%s%s: %.*s%s", job_user(job),
		 (int)ns.n, (const char *)ns.p, (double)r->took_us / 1e6,
		 r->wrote ? ", blocking other writes" : "", more, (int)shown,
		 (const char *)first.text.p, shown < first.text.n ? " ..." : "");
}
