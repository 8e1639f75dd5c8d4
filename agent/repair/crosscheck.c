#include "agent/repair/crosscheck.h"

#include "agent/request/report/status.h"
#include "agent/store/derived/libraries.h"
#include "common/clock.h"
#include "common/json.h"

#include <inttypes.h>
#include <stdio.h>

#define CALL_MS 3000
#define AGAIN_MS 200
#define BARRIER_MS 2000	    /* delay before requesting a barrier */
#define BARRIER_TURN_MS 500 /* further delay by node id, so that one barrier serves all nodes */
#define PAUSE_FIRST_MS 60000
#define PAUSE_MAX_MS 3600000

struct crosscheck_round {
	struct crosscheck *c;
	struct service *svc;
	uint32_t group;
	struct store *store;
};

static void start_call(struct member_call *call, const struct repair_context *context,
		       uint32_t member, unsigned method, const uint64_t *arguments, size_t n)
{
	uint8_t bytes[32];
	struct buf request = {.data = bytes, .cap = sizeof bytes, .max = sizeof bytes};

	for (size_t i = 0; i < n; i++)
		wire_varint(&request, arguments[i]);
	member_call_start(call, context, member, method, buf_slice(&request), CALL_MS);
}

static void finish(struct crosscheck *c)
{
	for (unsigned i = 0; i <= c->n; i++) {
		json_decref(c->votes[i].digests);
		c->votes[i] = (struct digest_vote){0};
	}
	c->running = false;
}

/* Begins the comparison at `index`. Does nothing while a namespace has no name on this node. */
static void begin(struct crosscheck_round *r, uint64_t index)
{
	struct crosscheck *c = r->c;
	bool self_votes;
	struct buf b;

	buf_init(&b, 8u << 20);
	json_t *own = status_put_digest(r->svc, r->group, index, &b)
			      ? json_loadb((const char *)b.data, b.len, 0, NULL)
			      : NULL;
	buf_done(&b);
	json_t *by_id = executor_digests_by_id(r->svc->executors->of[r->group], index);
	if (json_object_set_new(own, "by_id", by_id) < 0) {
		json_decref(own);
		return;
	}
	finish(c);
	c->n = member_call_voters(r->svc, c->ids, &self_votes);
	for (unsigned i = 0; i < c->n; i++) {
		c->votes[i].voter = true;
		c->again_ms[i] = 0;
		c->until_ms[i] = clock_mono_ms() + CROSSCHECK_PATIENCE_MS;
	}
	c->votes[c->n] = (struct digest_vote){.voter = self_votes, .digests = own};
	c->index = index;
	c->running = c->has_news = true;
	c->barrier_ms = c->unreachable = 0;
	c->outcome = (struct service_comparison){.index = index};
}

/* Returns whether that voter's digests may still come. */
static bool collect(struct crosscheck *c, const struct repair_context *context, uint32_t group,
		    unsigned i)
{
	struct member_call *call = &c->calls[i];
	uint64_t now_ms = clock_mono_ms();

	if (call->state == CALL_DONE && c->asked[i] == c->index) {
		c->votes[i].digests = member_call_response(call);
		c->has_news |= c->votes[i].digests != NULL;
		c->again_ms[i] = now_ms + AGAIN_MS;
		if (call->error.code == ERR_BUSY)
			c->until_ms[i] = now_ms + CROSSCHECK_PATIENCE_MS;
		else if (call->error.code == ERR_CORRUPT)
			c->until_ms[i] = 0;
		else if (call->error.code == ERR_UNREACHABLE)
			c->unreachable |= 1u << i;
	}
	if (c->votes[i].digests || now_ms >= c->until_ms[i]) {
		member_call_reset(call);
		return false;
	}
	if (member_call_reset(call) && now_ms >= c->again_ms[i]) {
		c->asked[i] = c->index;
		start_call(call, context, c->ids[i], RPC_DIGEST, (uint64_t[]){group, c->index, 0},
			   3);
	}
	return true;
}

static void note_difference(struct crosscheck_round *r, uint64_t ns, bool proven)
{
	struct damage d = {.kind = DAMAGE_DIFFERS, .proven = proven};

	snprintf(d.text, sizeof d.text,
		 "at entry %" PRIu64 " a majority of the voters had other rows", r->c->index);
	store_note_damage(r->store, ns, &d);
}

/* Returns the other voters that have this node's digest, a bit for each. */
static unsigned judge_copy(struct crosscheck_round *r, const struct copy_status *copy,
			   const char *name)
{
	struct crosscheck *c = r->c;
	struct digest_verdict v = digest_vote_judge_copy(c->votes, c->n + 1, c->n, name, copy->ns);

	if (v.outvoted)
		note_difference(r, copy->ns, v.proven);
	if (v.confirmed) {
		store_clear_damage(r->store, copy->ns, DAMAGE_DIFFERS);
		store_note_compared(r->store, copy->ns, v.unanimous ? libraries_with_sqlite() : 0);
	}
	c->outcome.differs |= v.outvoted;
	c->outcome.disputed |= v.disputed;
	return v.same;
}

/* Whether this node has applied group 0 as far as each voter, whose digests omit the namespaces
 * that were dropped by then. */
static bool knows_drops(const struct crosscheck_round *r)
{
	uint64_t applied = executor_applied(r->svc->executors->of[META_GROUP]);

	for (unsigned i = 0; i < r->c->n; i++)
		if (json_field_count(r->c->votes[i].digests, "meta_index") > applied)
			return false;
	return true;
}

static void judge(struct crosscheck_round *r)
{
	struct crosscheck *c = r->c;
	char name[SQL_NAMESPACE_MAX];
	unsigned same = 0;

	for (unsigned i = 0; i < c->n; i++)
		same |= (unsigned)(c->votes[i].digests != NULL) << i;
	for (struct copy_status copy = {0}; store_next_copy(r->store, &copy);)
		if (copy.replaced_at < c->index &&
		    executor_name_of(r->svc->executors->of[r->group], copy.ns, name, sizeof name) ==
			    1)
			same &= judge_copy(r, &copy, name);
	c->outcome.same_as = same ? c->ids[__builtin_ctz(same)] : 0;
	if (c->outcome.disputed)
		atomic_store(&r->svc->comparison_wanted, true);
	c->has_news = false;
}

void crosscheck_request(struct crosscheck *c, const struct service *svc)
{
	if (!c->barrier_ms && !c->running)
		c->barrier_ms = clock_mono_ms() + c->pause_ms + BARRIER_MS +
				BARRIER_TURN_MS * (svc->conf->id % RAFT_PEERS_MAX);
}

static void request_barrier(struct crosscheck *c, const struct repair_context *context,
			    uint32_t group)
{
	struct core_view v;

	service_view(context->svc, group, &v);
	if (!v.leader || !member_call_reset(&c->barrier))
		return;
	start_call(&c->barrier, context, v.leader, RPC_BARRIER, (uint64_t[]){group}, 1);
	c->barrier_ms = 0;
	c->pause_ms = c->pause_ms ? 2 * c->pause_ms : PAUSE_FIRST_MS;
	if (c->pause_ms > PAUSE_MAX_MS)
		c->pause_ms = PAUSE_MAX_MS;
}

void crosscheck_step(struct crosscheck *c, const struct repair_context *context, uint32_t group,
		     uint64_t *deadline_ms)
{
	struct crosscheck_round r = {c, context->svc, group,
				     executor_store(context->svc->executors->of[group])};
	uint64_t newest = atomic_load(&c->newest), now_ms = clock_mono_ms();
	unsigned awaited = 0;

	if (newest > c->index)
		begin(&r, newest);
	if (c->barrier_ms && now_ms >= c->barrier_ms)
		request_barrier(c, context, group);
	if (!c->running)
		return;
	for (unsigned i = 0; i < c->n; i++)
		awaited |= (unsigned)collect(c, context, group, i) << i;
	if (c->has_news && knows_drops(&r))
		judge(&r);
	c->outcome.settled = !c->has_news && (c->outcome.same_as || !(awaited & ~c->unreachable));
	if (!awaited && !c->has_news) {
		if (c->outcome.same_as || c->n == 0)
			c->pause_ms = c->pause_ms ? PAUSE_FIRST_MS : 0;
		finish(c);
	} else if (now_ms + AGAIN_MS < *deadline_ms) {
		*deadline_ms = now_ms + AGAIN_MS;
	}
}
