/* The executor's part in isolating and replacing damaged copies (agent/repair/repair.h). */
#include "agent/executor/executor_state.h"

#include "agent/base/fatal.h"
#include "agent/consensus/fitness_watch.h"
#include "agent/members/namespace_list.h"

enum copy_state executor_copies(struct executor *s)
{
	enum copy_state worst = COPIES_INTACT;

	for (struct copy_status c = {0};
	     store_is_damaged(s->store) && store_next_copy(s->store, &c);) {
		if (c.damage.kind && !copy_is_usable(&c))
			return COPIES_UNUSABLE;
		if (c.damage.kind)
			worst = COPIES_DAMAGED;
	}
	return worst;
}

bool executor_may_serve(struct executor *s, uint64_t ns, enum sql_step step)
{
	struct copy_status c;

	if (!store_is_damaged(s->store) || !store_copy_status(s->store, ns, &c) || !c.damage.kind ||
	    step == SQL_STEP_ROLLBACK)
		return true;
	return copy_is_usable(&c) &&
	       (step > SQL_STEP_FIRST || loop_is_last_resort(s->all->loop, s->group));
}

void executor_refuse_damaged(struct executor *s, struct job *take_job)
{
	if (loop_is_last_resort(s->all->loop, s->group))
		job_fail(take_job, ERR_CORRUPT,
			 "the database is damaged on %s, and no other node can take over; see "
			 "'drover status'",
			 s->all->conf->name);
	else
		job_fail(take_job, ERR_NOT_LEADER,
			 "the database is damaged on %s, which is being repaired; use another node",
			 s->all->conf->name);
}

void executor_repair(struct executor *s, struct executor_repair *r)
{
	executor_post(s, &(struct executor_mail){.kind = EXECUTOR_REPAIR, .token = r});
}

/* The store is back at its durable index. */
static void catch_up(struct executor *s)
{
	struct err e;

	s->listed_at = s->applied;
	s->applied = store_applied(s->store);
	if (executor_keep_own(s, &e) < 0)
		agent_fatal("store", &e);
	executor_apply_committed(s);
	executor_flush_now(s);
	if (s->group == META_GROUP && s->applied >= s->listed_at)
		executor_load_namespace_list(s);
}

void executor_repair_now(struct executor *s, struct executor_repair *r)
{
	if (!executor_idle(s) || store_speculative(s->store) > 0)
		executor_take_back(s);
	executor_apply_committed(s);
	r->error.code = store_repair_finish(s->store, &r->replacement, &r->error);
	if (r->error.code == ERR_IO)
		agent_fatal("store", &r->error);
	if (r->error.code == 0)
		catch_up(s);
	r->done(r);
}
