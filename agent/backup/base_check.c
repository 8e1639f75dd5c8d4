#include "agent/backup/base_check.h"

#include "agent/members/member_list.h"
#include "agent/store/namespace/damage.h"
#include "common/clock.h"
#include "common/log.h"

#include <unistd.h>

#define BARRIER_TRIES 10
#define PAUSE_US 500000
#define POLL_US 20000
#define WAIT_MS 120000		 /* more than the comparison waits for a silent voter */
#define DIGEST_BYTES_PER_MS 5000 /* on a slow and busy node */

static struct store *store_of(const struct base_check *c, uint32_t group)
{
	return executor_store(c->service->executors->of[group]);
}

static uint64_t count_findings(const struct base_check *c)
{
	uint64_t n = 0;

	for (uint32_t g = 0; g < c->service->groups_n; g++)
		n += store_findings(store_of(c, g));
	return n;
}

void base_check_begin(struct base_check *c, struct service *svc, const atomic_bool *stop)
{
	*c = (struct base_check){.service = svc, .stop = stop};
	c->findings = count_findings(c);
}

void base_check_request(struct base_check *c, struct chunk_cluster *cluster, uint32_t group)
{
	struct err e;

	for (int tries = 1;
	     !*c->stop && groups_barrier(c->service, cluster, group, &c->barriers[group], &e);
	     tries++) {
		if (tries == BARRIER_TRIES) {
			log_warn("backup", "no digests of group %u for the base copy: %s", group,
				 e.text);
			return;
		}
		usleep(PAUSE_US);
	}
}

/* All zero until this node has its digests at the barrier, or at a later one. */
static struct service_comparison outcome_of(const struct base_check *c, uint32_t group)
{
	const struct service_repair *repair = c->service->repair;
	struct service_comparison outcome = repair->comparison(repair->ctx, group);

	return c->barriers[group] && outcome.index >= c->barriers[group]
		       ? outcome
		       : (struct service_comparison){0};
}

static int refuse_different(const struct base_check *c, struct err *e)
{
	return err_set(e, ERR_REFUSED,
		       "the data of %s differs from that of other voters; see 'drover verify'",
		       c->service->conf->name);
}

int base_check_data(const struct base_check *c, struct err *e)
{
	bool damaged = count_findings(c) != c->findings;

	for (uint32_t g = 0; g < c->service->groups_n; g++) {
		struct service_comparison outcome = outcome_of(c, g);
		if (base_check_is_refuted(&outcome))
			return refuse_different(c, e);
		damaged |= store_is_damaged(store_of(c, g));
	}
	return damaged ? err_set(e, ERR_REFUSED,
				 "a database on %s was found to be damaged, or to differ from the "
				 "other nodes; see 'drover status'",
				 c->service->conf->name)
		       : 0;
}

/* *ret_voter is 0 if the group was not compared. */
static int await_group(const struct base_check *c, uint32_t group, uint64_t until_ms,
		       uint32_t *ret_voter, struct err *e)
{
	for (;; usleep(POLL_US)) {
		struct service_comparison outcome = outcome_of(c, group);
		int rc = *c->stop ? err_set(e, ERR_CLOSED, "interrupted") : base_check_data(c, e);
		if (rc)
			return rc;
		outcome.settled |= !c->barriers[group] || clock_mono_ms() >= until_ms;
		*ret_voter = outcome.same_as;
		if (outcome.settled)
			return base_check_is_refuted(&outcome) ? refuse_different(c, e) : 0;
	}
}

static json_t *names_of(const struct base_check *c, const uint32_t *voters)
{
	json_t *names = json_array();

	for (uint32_t g = 0; g < c->service->groups_n; g++) {
		struct member_row row;
		uint32_t first = 0;
		while (voters[first] != voters[g])
			first++;
		if (!voters[g] || !member_list_find(c->service->members, voters[g], &row)) {
			json_array_clear(names);
			break;
		}
		if (first == g)
			json_array_append_new(names, json_string(row.name));
	}
	return names;
}

int base_check_finish(const struct base_check *c, uint64_t bytes, json_t **ret_voters,
		      struct err *e)
{
	uint64_t until_ms = clock_mono_ms() + WAIT_MS + bytes / DIGEST_BYTES_PER_MS;
	uint32_t voters[INVENTORY_GROUPS_MAX];
	int rc = 0;

	for (uint32_t g = 0; g < c->service->groups_n && !rc; g++)
		rc = await_group(c, g, until_ms, &voters[g], e);
	if (!rc)
		*ret_voters = names_of(c, voters);
	return rc;
}
