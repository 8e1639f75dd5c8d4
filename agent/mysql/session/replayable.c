#include "agent/mysql/session/replayable.h"

#include "agent/mysql/session/failover.h"
#include "agent/mysql/session/procedure.h"
#include "agent/mysql/session/saved.h"
#include "agent/mysql/session/session.h"
#include "agent/mysql/session/transaction.h"
#include "agent/request/base/service.h"

#include <sodium.h>
#include <xxhash.h>

#define KEEP_BYTES 1024

void replayable_init(struct replayable *r, bool wanted)
{
	*r = (struct replayable){.wanted = wanted};
	buf_init(&r->current.ids, REPLAYABLE_VALUES_BYTES_MAX);
	buf_init(&r->values, REPLAYABLE_VALUES_BYTES_MAX);
}

void replayable_done(struct replayable *r)
{
	buf_done(&r->current.ids);
	buf_done(&r->values);
}

static bool is_on(const struct mysql_session *s)
{
	return s->failover->replayable.wanted &&
	       local_feature_on(s->shared->service, FEATURE_REPLAY);
}

/* --- effects --- */

bool replayable_refuses_effect(struct mysql_session *s)
{
	struct replayable *r = &s->failover->replayable;

	r->acted = true;
	r->diverged |= r->replaying;
	if (r->replaying) /* no handler takes this error, and the client never sees it */
		query_refuse(s, 1317, "70100", "The replay has taken another path");
	return r->replaying;
}

bool replayable_refuses_request(struct mysql_session *s)
{
	const struct query_run *run = &s->run;

	if (run->step == SQL_STEP_ROLLBACK ||
	    !(run->identity.sequence || run->purpose == FOR_CALL || run->d.temporary || s->load))
		return false;
	s->failover->replayable.durable |= run->identity.sequence && run->step == SQL_STEP_NONE;
	return replayable_refuses_effect(s);
}

void replayable_note_undo(struct replayable *r, struct slice savepoint)
{
	r->undone = XXH3_64bits_withSeed(savepoint.p, savepoint.n, r->undone);
}

/* --- generated values --- */

/* Ends the current statement. A command's values are `undone` as a varint, and then for each
 * statement: u64 time, u64 seed, and the ids as a byte string. */
static void put_current(struct replayable *r)
{
	struct statement_values *g = &r->current;

	if (g->pass && !r->replaying) {
		wire_u64(&r->values, g->time_us);
		wire_u64(&r->values, g->seed);
		wire_bytes(&r->values, buf_slice(&g->ids));
		r->values.failed |= !buf_ok(&g->ids);
	}
	g->pass = 0;
	g->spent = false;
	buf_trim(&g->ids, KEEP_BYTES);
}

/* false: the first run had no further statement. */
static bool get_current(struct replayable *r)
{
	struct statement_values *g = &r->current;
	struct rd rd = rd_of(slice_from(buf_slice(&r->values), r->values_at));

	g->time_us = rd_u64(&rd);
	g->seed = rd_u64(&rd);
	struct slice ids = rd_bytes(&rd);
	if (!rd_ok(&rd))
		return false;
	r->values_at = r->values.len - rd_left(&rd);
	buf_append(&g->ids, ids.p, ids.n);
	return true;
}

/* The system's generator would cost a system call for each statement. */
static uint64_t next_seed(struct replayable *r)
{
	uint64_t seed;

	if (r->seeds_n++ == 0)
		randombytes_buf(r->seed_key, sizeof r->seed_key);
	crypto_shorthash((uint8_t *)&seed, (const uint8_t *)&r->seeds_n, sizeof r->seeds_n,
			 r->seed_key);
	return seed ? seed : 1;
}

/* A routine yields when it has run for long, which differs from run to run. */
static bool has_values(const struct mysql_session *s)
{
	const struct replayable *r = &s->failover->replayable;

	return s->in_transaction && (s->run.purpose == FOR_QUERY || s->run.purpose == FOR_SET) &&
	       !procedure_yields(s->procedure) && r->verdict <= RELAY_REPLAY_KEEP && !r->acted &&
	       s->variables.replays && is_on(s);
}

void replayable_fill(struct mysql_session *s, struct sql_request *head)
{
	struct replayable *r = &s->failover->replayable;
	struct statement_values *g = &r->current;

	if (!has_values(s))
		return;
	/* A statement's attempts share its values, but two writes would get the same UUIDs. */
	if (g->pass != s->run.passes || g->spent) {
		put_current(r);
		g->pass = s->run.passes;
		if (!r->replaying || !get_current(r)) {
			g->time_us = clock_wall_us();
			g->seed = next_seed(r);
		}
	}
	head->time_us = g->time_us;
	head->seed = g->seed;
	head->reports_ids = head->step != SQL_STEP_NONE && head->mode != SQL_READ;
	if (r->replaying && head->reports_ids)
		head->ids = buf_slice(&g->ids);
}

static void take_ids(struct replayable *r, const struct sql_answer *a)
{
	struct statement_values *g = &r->current;

	g->spent = !a->status;
	if (r->replaying) {
		/* A client may derive the ids of a statement's other rows from the first. */
		r->diverged |= !a->status && !slice_eq(a->ids, buf_slice(&g->ids));
		return;
	}
	buf_clear(&g->ids);
	buf_append(&g->ids, a->ids.p, a->ids.n);
}

/* --- losses --- */

static bool has_new_leader(const struct mysql_session *s, bool or_none)
{
	const struct replayable *r = &s->failover->replayable;
	struct core_view v;

	service_view(s->shared->service, r->group, &v);
	return (v.term != r->term || v.leader != r->leader) && (v.leader || or_none);
}

/* A deadlock, a conflict or a time limit is the client's to handle. */
static bool is_interruption(const struct mysql_session *s, const struct sql_answer *a)
{
	const struct query_run *run = &s->run;

	if (run->step == SQL_STEP_ROLLBACK)
		return false;
	if (a->status == ERR_CONFLICT)
		return s->open && !run->snapshot_client && has_new_leader(s, true);
	return run->step == SQL_STEP_NEXT && transaction_lost_contact(a->status);
}

void replayable_stepped(struct mysql_session *s, const struct sql_answer *a)
{
	struct replayable *r = &s->failover->replayable;
	const struct query_run *run = &s->run;
	struct core_view v;

	if (!r->wanted)
		return;
	r->interrupted |= is_interruption(s, a);
	r->durable |= run->step == SQL_STEP_COMMIT && a->status != ERR_CONFLICT;
	if (!run->snapshot_client)
		r->stepped_ms = clock_mono_ms();
	if (run->step == SQL_STEP_FIRST && !run->snapshot_client &&
	    a->group < s->shared->service->groups_n) {
		r->group = (uint32_t)a->group;
		service_view(s->shared->service, r->group, &v);
		r->term = v.term;
		r->leader = v.leader;
	}
	if (r->current.pass && has_values(s) && run->d.kind != PLAN_READ &&
	    !(run->flags & SQL_NONLOCKING))
		take_ids(r, a);
}

/* Has the transaction passed a time limit? The leader has then rolled it back, but the session
 * would learn that only at its next step. */
static bool has_expired(const struct mysql_session *s)
{
	const struct agent_conf *conf = s->shared->conf;
	uint64_t now_ms = clock_mono_ms();

	return s->open && (clock_elapsed(s->failover->replayable.stepped_ms, now_ms) >
				   conf->transaction_idle_ms ||
			   clock_elapsed(s->opened_ms, now_ms) > conf->transaction_total_ms);
}

enum relay_replay replayable_check(struct mysql_session *s)
{
	struct replayable *r = &s->failover->replayable;

	if (r->verdict != RELAY_REPLAY_KEEP || r->replaying || !s->open)
		return RELAY_REPLAY_NONE;
	if (has_expired(s))
		return r->verdict = RELAY_REPLAY_EXPIRED;
	return has_new_leader(s, false) ? RELAY_REPLAY_LOST : RELAY_REPLAY_NONE;
}

/* --- commands --- */

static enum relay_replay judge(const struct mysql_session *s, bool pinned)
{
	const struct replayable *r = &s->failover->replayable;
	enum failover_transaction transaction = s->failover->record.transaction;

	if (r->replaying)
		return r->diverged || r->undone != r->undone_before || s->loss
			       ? RELAY_REPLAY_DIVERGED
			       : RELAY_REPLAY_KEEP;
	if (transaction <= FAILOVER_EMPTY)
		return RELAY_REPLAY_NONE;
	if (r->verdict > RELAY_REPLAY_KEEP)
		return r->verdict;
	if (!s->variables.replays || !is_on(s))
		return RELAY_REPLAY_TURNED_OFF;
	if (r->acted || pinned || s->loss || s->read_views.consistent)
		return RELAY_REPLAY_UNREPEATABLE;
	if (has_expired(s))
		return RELAY_REPLAY_EXPIRED;
	return buf_ok(&r->values) ? RELAY_REPLAY_KEEP : RELAY_REPLAY_TOO_LARGE;
}

enum relay_replay replayable_end_command(struct mysql_session *s, bool pinned, struct buf *values)
{
	struct replayable *r = &s->failover->replayable;
	bool lost = r->interrupted && !r->durable && !pinned;

	if (!r->wanted)
		return RELAY_REPLAY_NONE;
	put_current(r);
	r->verdict = judge(s, pinned);
	if (r->verdict == RELAY_REPLAY_KEEP && !r->replaying) {
		wire_varint(values, r->undone);
		buf_append(values, r->values.data, r->values.len);
	}
	buf_trim(&r->values, KEEP_BYTES);
	r->values_at = 0;
	r->undone = r->undone_before = 0;
	r->acted = r->durable = r->interrupted = false;
	return lost ? RELAY_REPLAY_LOST : r->verdict;
}

void replayable_rewind(struct mysql_session *s)
{
	session_reset(s);
	warnings_clear(&s->warnings);
}

void replayable_begin(struct mysql_session *s, bool in_transaction, bool restored)
{
	struct replayable *r = &s->failover->replayable;

	r->replaying = true;
	r->diverged = !restored;
	s->track = (struct session_track){0};
	if (in_transaction)
		transaction_enter(s);
	r->undone = 0;
}

void replayable_expect(struct mysql_session *s, const struct slice *values)
{
	struct replayable *r = &s->failover->replayable;
	struct rd rd = rd_of(values ? *values : slice_str(""));

	r->undone_before = rd_varint(&rd);
	struct slice rest = rd_take(&rd, rd_left(&rd));
	buf_clear(&r->values);
	buf_append(&r->values, rest.p, rest.n);
	r->diverged |= !rd_ok(&rd) || !buf_ok(&r->values);
}

void replayable_finish(struct mysql_session *s)
{
	s->failover->replayable.replaying = false;
	failover_command_ended(s);
	saved_touch_all(s);
}
