#include "agent/request/base/loading.h"

#include "agent/request/base/local_api.h"

bool loading_bars(const struct job *job, const struct namespace_list_row *row)
{
	return row->options.of[OPTION_ACCESS] == ACCESS_LOADING && job->sql.statements_n &&
	       !(job->sql.flags & SQL_REPLICATES) &&
	       (job->local ? job->local->uses_rows : job_role(job) != LINK_ROLE_NODE);
}

void loading_refuse(struct job *take_job, const struct namespace_list_row *row)
{
	struct err e;

	if (!take_job->resolved && !take_job->service->replica) {
		take_job->may_be_loading = true;
		service_resolve(take_job, service_hooks.route);
		return;
	}
	err_because(&e, ERR_REFUSED, REASON_ACCESS, NULL,
		    "database '%s' cannot be used, because its import is unfinished; wait for "
		    "'drover import', run it again, or drop the database",
		    row->name);
	service_hooks.fail_finally(take_job, &e);
}
