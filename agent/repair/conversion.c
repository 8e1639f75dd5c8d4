#include "agent/repair/conversion.h"

#include "agent/store/online/convert.h"
#include "common/clock.h"
#include "common/log.h"

#define POLL_MS 20
#define PASS_MS 1000
#define AFTER_FAILURE_MS 60000

static struct store *store_of(const struct repair_conversion *c, const struct service *svc)
{
	return executor_store(svc->executors->of[c->group]);
}

static void report_failure(struct repair_conversion *c, struct service *svc, const struct err *e)
{
	static struct log_limit limit;
	char name[SQL_NAMESPACE_MAX];
	uint64_t left_out;

	if (executor_name_of(svc->executors->of[c->group], c->ns, name, sizeof name) != 1)
		return;
	c->has_failed = true;
	if (log_allowed_every(&limit, 10 * AFTER_FAILURE_MS, &left_out))
		log_warn("store", "cannot add checksums to namespace %s: %s", name, e->text);
	problem_found(svc->problems, PROBLEM_NO_CHECKSUMS, 0, 0,
		      "remove the cause; the node tries again every minute",
		      "cannot add checksums to namespace %s: %.200s", name, e->text);
}

/* Begins the next file of the pass. false: the pass is over. */
static bool begin_next(struct repair_conversion *c, struct service *svc, struct crosscheck *checks)
{
	for (; c->group < svc->groups_n; c->group++, c->ns = 0) {
		for (struct copy_status copy = {.ns = c->ns};
		     store_next_copy(store_of(c, svc), &copy);) {
			if (!copy.lacks_checksums || copy.damage.kind)
				continue;
			if (!copy.compared) {
				crosscheck_request(&checks[c->group], svc);
				continue;
			}
			c->ns = copy.ns;
			store_convert_begin(store_of(c, svc), c->ns);
			return true;
		}
	}
	return false;
}

void conversion_step(struct repair_conversion *c, struct service *svc, struct crosscheck *checks,
		     uint64_t *deadline_ms)
{
	uint64_t now_ms = clock_mono_ms();
	struct err e;

	if (!features_on(svc->features, FEATURE_CHECKSUMS) || now_ms < c->again_ms)
		return;
	int rc = c->running ? store_convert_outcome(store_of(c, svc), c->ns, &e) : 0;
	if (rc < 0 && rc != ERR_CLOSED)
		report_failure(c, svc, &e);
	c->running = rc == 1 || begin_next(c, svc, checks);
	if (c->running) {
		*deadline_ms = now_ms + POLL_MS < *deadline_ms ? now_ms + POLL_MS : *deadline_ms;
		return;
	}
	if (!c->has_failed)
		problem_gone(svc->problems, PROBLEM_NO_CHECKSUMS, 0);
	*c = (struct repair_conversion){.again_ms = now_ms +
						    (c->has_failed ? AFTER_FAILURE_MS : PASS_MS)};
}
