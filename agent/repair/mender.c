#include "agent/repair/mender.h"

#include "agent/base/event_log.h"
#include "agent/members/sqlite_versions.h"
#include "common/clock.h"
#include "common/json.h"
#include "common/log.h"
#include "common/proto/repair.h"

#include <inttypes.h>
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>

#define SOON_MS 100
#define PAUSE_FIRST_MS 500
#define PAUSE_MAX_MS 10000
#define ORDER_MS 30000
#define SAY_AGAIN_MS 60000

static struct store *store_of(const struct service *svc, uint32_t group)
{
	return executor_store(svc->executors->of[group]);
}

static const char *name_of(const struct service *svc, const struct transfer_goal *goal,
			   char ret_name[SQL_NAMESPACE_MAX])
{
	if (executor_name_of(svc->executors->of[goal->group], goal->ns, ret_name,
			     SQL_NAMESPACE_MAX) != 1)
		snprintf(ret_name, SQL_NAMESPACE_MAX, "%" PRIu64, goal->ns);
	return ret_name;
}

static bool has_mixed_libraries(const struct service *svc)
{
	uint32_t ids[RAFT_PEERS_MAX];
	bool self_votes, mixed = *features_mixed_libraries(svc->features);

	for (unsigned n = member_call_voters(svc, ids, &self_votes); n > 0; n--)
		mixed |= sqlite_versions_of(features_sqlite(svc->features), ids[n - 1]).version !=
			 (uint32_t)sqlite3_libversion_number();
	return mixed;
}

enum mender_hold mender_hold_of(const struct service *svc, const struct copy_status *c)
{
	if ((c->damage.kind == DAMAGE_DIFFERS && !c->damage.proven) ||
	    (c->damage.kind == DAMAGE_MISMATCH && has_mixed_libraries(svc)))
		return HOLD_UNPROVEN;
	return svc->conf->auto_repair ? HOLD_NONE : HOLD_TURNED_OFF;
}

/* Finds the next copy to replace after `goal`, in the order of groups and ids. */
static bool find_after(const struct service *svc, struct transfer_goal *goal)
{
	char name[SQL_NAMESPACE_MAX];

	for (; goal->group < svc->groups_n; goal->group++, goal->ns = 0) {
		struct store *store = store_of(svc, goal->group);
		for (struct copy_status c = {.ns = goal->ns};
		     store_is_damaged(store) && store_next_copy(store, &c);) {
			if (!c.damage.kind || mender_hold_of(svc, &c) != HOLD_NONE)
				continue;
			goal->ns = c.ns;
			goal->needs_majority =
				c.damage.kind == DAMAGE_DIFFERS || c.damage.kind == DAMAGE_MISMATCH;
			snprintf(goal->why, sizeof goal->why, "namespace %.64s: %s",
				 name_of(svc, goal, name), c.damage.text);
			return true;
		}
	}
	return false;
}

static bool find_next(const struct mender *m, const struct service *svc,
		      struct transfer_goal *ret_goal)
{
	*ret_goal =
		(struct transfer_goal){.group = m->transfer.goal.group, .ns = m->transfer.goal.ns};
	if (find_after(svc, ret_goal))
		return true;
	*ret_goal = (struct transfer_goal){0};
	return find_after(svc, ret_goal);
}

static void succeeded(struct mender *m, const struct service *svc, struct crosscheck *checks)
{
	const struct repair_transfer *t = &m->transfer;
	char name[SQL_NAMESPACE_MAX];
	struct member_row source = {0};

	member_list_find(svc->members, t->source, &source);
	event_log(LOG_WARN, EVENT_ABOUT(NOTICE, "namespace_repaired"),
		  "repaired namespace %s with the copy of %s: %" PRIu64 " MiB in %.1f s%s%s",
		  name_of(svc, &t->goal, name), source.name,
		  ((uint64_t)t->pages * t->format.page_bytes + (1u << 20) - 1) >> 20,
		  (double)(clock_mono_ms() - t->began_ms) / 1e3, t->keep_dir[0] ? "; see " : "",
		  t->keep_dir);
	m->repairs++;
	m->pause_ms = 0;
	m->failure.code = 0;
	m->again_ms = clock_mono_ms() + SOON_MS;
	/* The new copy shares whatever is wrong with its source, until all have been compared. */
	crosscheck_request(&checks[t->goal.group], svc);
}

static bool is_passing(int code)
{
	return code == ERR_STALE || code == ERR_BUSY;
}

static void failed(struct mender *m, const struct service *svc, const struct err *e)
{
	static struct log_limit limit;
	char name[SQL_NAMESPACE_MAX];
	uint64_t left_out;

	m->pause_ms = m->pause_ms	    ? 2 * m->pause_ms
		      : is_passing(e->code) ? SOON_MS
					    : PAUSE_FIRST_MS;
	if (m->pause_ms > PAUSE_MAX_MS)
		m->pause_ms = PAUSE_MAX_MS;
	m->again_ms = clock_mono_ms() + m->pause_ms;
	if (is_passing(e->code) && m->pause_ms < PAUSE_MAX_MS)
		return;
	m->failure = *e;
	if (log_allowed_every(&limit, SAY_AGAIN_MS, &left_out))
		log_error("store", "cannot repair namespace %s yet: %s",
			  name_of(svc, &m->transfer.goal, name), e->text);
}

static void ended(struct mender *m, const struct service *svc, struct crosscheck *checks,
		  const struct err *e)
{
	struct mender_order *o = &m->order;

	if (!e->code)
		succeeded(m, svc, checks);
	else if (o->state != ORDER_RUNNING)
		failed(m, svc, e);
	if (o->state != ORDER_RUNNING)
		return;
	o->outcome = *e;
	o->state =
		is_passing(e->code) && clock_mono_ms() < o->until_ms ? ORDER_WAITING : ORDER_ENDED;
	m->again_ms = clock_mono_ms() + SOON_MS;
}

/* Returns 1 if there is a transfer now, 0 if none is needed, or an error. */
static int begin(struct mender *m, const struct repair_context *context, struct err *e)
{
	struct transfer_goal goal = m->order.goal;

	if (m->order.id && m->order.state == ORDER_WAITING) {
		m->order.state = ORDER_RUNNING;
	} else if (!find_next(m, context->svc, &goal)) {
		m->pause_ms = 0;
		m->failure.code = 0;
		return 0;
	}
	return transfer_begin(&m->transfer, context, &goal, e) ? e->code : 1;
}

void mender_step(struct mender *m, const struct repair_context *context, struct crosscheck *checks,
		 uint64_t *deadline_ms)
{
	struct err e = {0};
	int rc = 1;

	if (m->transfer.state != TRANSFER_IDLE)
		rc = transfer_step(&m->transfer, deadline_ms, &e);
	else if (clock_mono_ms() >= m->again_ms && transfer_is_idle(&m->transfer) &&
		 (rc = begin(m, context, &e)) == 0)
		return;
	if (rc != 1) {
		e.code = rc;
		ended(m, context->svc, checks, &e);
	}
	if (m->again_ms > clock_mono_ms() && m->again_ms < *deadline_ms)
		*deadline_ms = m->again_ms;
}

static int read_order(struct service *svc, const json_t *request, struct transfer_goal *ret_goal,
		      struct err *e)
{
	const char *name = json_string_value(json_object_get(request, "namespace"));
	struct namespace_list_row row = {.id = META_NS, .group = META_GROUP};
	uint64_t from = json_field_count(request, "from");
	struct copy_status copy;
	struct member_row source;

	if (!name)
		return err_set(e, ERR_PROTOCOL, "the request is malformed");
	if (strcmp(name, REPAIR_META) != 0 &&
	    !namespace_list_find(svc->namespace_list, slice_str(name), &row))
		return namespace_list_missing(slice_str(name), e);
	if (!store_copy_status(store_of(svc, row.group), row.id, &copy))
		return err_set(e, ERR_NOT_FOUND, "%s has no copy of namespace %s", svc->conf->name,
			       name);
	if (from && (from == svc->conf->id || from > UINT32_MAX ||
		     !member_list_find(svc->members, (uint32_t)from, &source) ||
		     (source.role != MEMBER_VOTER && source.role != MEMBER_LEARNER)))
		return err_set(e, ERR_INVALID, "the source must be another voter or a learner");
	*ret_goal = (struct transfer_goal){.group = row.group,
					   .ns = row.id,
					   .from = (uint32_t)from,
					   .seems_intact = !copy.damage.kind};
	snprintf(ret_goal->why, sizeof ret_goal->why, "namespace %.64s: replaced on request%s%s",
		 name, copy.damage.kind ? "; " : "", copy.damage.text);
	return 0;
}

int mender_order(struct mender *m, struct service *svc, const json_t *request, struct buf *response,
		 struct err *e)
{
	struct mender_order *o = &m->order, fresh = {.id = json_field_count(request, "id")};

	if (!fresh.id)
		return err_set(e, ERR_PROTOCOL, "the request is malformed");
	if (fresh.id != o->id) {
		if (o->id && o->state != ORDER_ENDED)
			return err_set(e, ERR_BUSY, "another requested repair is in progress");
		if (read_order(svc, request, &fresh.goal, e))
			return e->code;
		fresh.until_ms = clock_mono_ms() + ORDER_MS;
		*o = fresh;
		m->again_ms = 0;
	}
	if (o->state == ORDER_ENDED && o->outcome.code) {
		*e = o->outcome;
		return e->code;
	}
	buf_printf(response, "{\"done\":%s}", o->state == ORDER_ENDED ? "true" : "false");
	return 0;
}
