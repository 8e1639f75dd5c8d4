#include "agent/node/analyze.h"

#include "agent/request/base/service.h"
#include "agent/store/run/statistics.h"
#include "common/log.h"
#include "common/mysql/analyze.h"
#include "common/proto/legacy.h"

#define BODY_BYTES_MAX 1024

/* After these failures, the next leader or the next turn does the work. */
static bool is_temporary(int status)
{
	return status == ERR_BUSY || status == ERR_LOCKED || status == ERR_NOT_LEADER ||
	       status == ERR_UNKNOWN_OUTCOME || status == ERR_NOT_FOUND || status == ERR_CLOSED ||
	       status == ERR_NO_QUORUM || status == ERR_CONFLICT;
}

static void on_answer(void *ctx, int status, struct slice body)
{
	static struct log_limit limit;
	struct analyze *a = ctx;
	struct sql_answer answer;
	uint64_t left_out;

	if (status == 0 && sql_answer_decode(body, &answer) && answer.status &&
	    !is_temporary(answer.status) && log_allowed(&limit, &left_out))
		log_warn("store", "namespace %s: cannot gather statistics: %.*s", a->name,
			 (int)answer.message.n, (const char *)answer.message.p);
	atomic_store(&a->asking, false);
}

static void ask(struct analyze *a, struct service *svc)
{
	struct sql_request head = {.mode = SQL_WRITE, .namespace = slice_str(a->name)};
	struct sql_statement sweep = {
		.text = slice_str(ANALYZE_LOAD),
		.descriptor = {.kind = SQL_KIND_SQLITE, .traits = TRAIT_SWEEPS}};
	struct sql_writer w;

	buf_done(&a->body);
	buf_init(&a->body, BODY_BYTES_MAX);
	if (!features_on(svc->features, FEATURE_TYPED_REQUESTS))
		sweep = (struct sql_statement){.text = slice_str(LEGACY_ANALYZE_SWEEPS)};
	sql_request_begin(&w, &a->body, &head, 1);
	sql_request_put(&a->body, &sweep, sweep.text);
	if (!buf_ok(&a->body))
		return;
	a->request = (struct local_request){.user = svc->conf->name,
					    .role = LINK_ROLE_NODE,
					    .body = buf_slice(&a->body),
					    .done = on_answer,
					    .ctx = a};
	atomic_store(&a->asking, true);
	local_sql(svc, &a->request);
}

static bool leads(struct service *svc, uint32_t group)
{
	struct core_view v;

	service_view(svc, group, &v);
	return !svc->replica && v.role == RAFT_LEADER && v.ready;
}

void analyze_step(struct analyze *a, struct service *svc)
{
	if (!svc->conf->statistics || atomic_load(&a->asking) ||
	    !local_feature_on(svc, FEATURE_STATISTICS))
		return;
	/* Visit a->group twice: first its namespaces after a->namespace, finally all of them. */
	for (uint32_t i = 0; i <= svc->groups_n; i++) {
		struct store *store = executor_store(svc->executors->of[a->group]);
		while (a->group != META_GROUP && leads(svc, a->group) &&
		       statistics_due(store, a->namespace, &a->namespace)) {
			if (local_namespace_name(svc, a->namespace, a->name)) {
				ask(a, svc);
				return;
			}
		}
		a->group = (a->group + 1) % svc->groups_n;
		a->namespace = 0;
	}
}
