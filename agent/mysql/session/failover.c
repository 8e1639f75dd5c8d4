#include "agent/mysql/session/failover.h"

#include "agent/mysql/session/access.h"
#include "agent/mysql/session/answer.h"
#include "agent/mysql/session/saved.h"
#include "agent/mysql/session/session.h"
#include "agent/mysql/session/transaction.h"
#include "common/invariant.h"

#include <string.h>
#include <strings.h>

/* --- the record --- */

void failover_put(const struct failover_record *r, struct buf *b)
{
	const uint8_t small[] = {(uint8_t)r->intent,
				 (uint8_t)r->transaction,
				 (uint8_t)r->outcome,
				 r->unsure,
				 r->meta,
				 r->everywhere};

	buf_append(b, small, sizeof small);
	wire_varint(b, r->sequence);
	wire_varint(b, r->executed_client);
	wire_varint(b, r->executed_sequence);
	wire_bytes(b, slice_of(r->names, r->names_n));
	wire_u8(b, r->groups_n);
	for (unsigned group = 0; group < r->groups_n; group++)
		wire_varint(b, r->after[group]);
	wire_u8(b, r->has_work);
}

bool failover_get(struct slice in, struct failover_record *ret_record)
{
	struct rd rd = rd_of(in);
	struct failover_record r = {0};

	r.intent = rd_u8(&rd);
	r.transaction = rd_u8(&rd);
	r.outcome = rd_u8(&rd);
	r.unsure = rd_u8(&rd);
	r.meta = rd_u8(&rd);
	r.everywhere = rd_u8(&rd);
	r.sequence = rd_varint(&rd);
	r.executed_client = rd_varint(&rd);
	r.executed_sequence = rd_varint(&rd);
	struct slice names = rd_bytes(&rd);
	r.groups_n = rd_left(&rd) ? rd_u8(&rd) : 0;
	if (r.groups_n > RELAY_GROUPS_MAX)
		return false;
	for (unsigned group = 0; group < r.groups_n; group++)
		r.after[group] = rd_varint(&rd);
	r.has_work = rd_left(&rd) ? rd_u8(&rd) : r.transaction == FAILOVER_BEGUN;
	if (!rd_ok(&rd) || names.n > sizeof r.names || (names.n && names.p[names.n - 1]))
		return false;
	memcpy(r.names, names.p, r.names_n = names.n);
	*ret_record = r;
	return true;
}

/* These return whether they have changed the record. */
static bool turn_on(bool *flag)
{
	bool was = *flag;

	*flag = true;
	return !was;
}

static bool cover(struct failover_record *r, const char *namespace)
{
	size_t n = strlen(namespace) + 1;

	for (size_t at = 0; at < r->names_n; at += strlen(r->names + at) + 1)
		if (strcasecmp(r->names + at, namespace) == 0)
			return false;
	if (r->names_n + n > sizeof r->names)
		return turn_on(&r->everywhere);
	memcpy(r->names + r->names_n, namespace, n);
	r->names_n += n;
	return true;
}

static enum failover_transaction transaction_of(const struct mysql_session *s)
{
	if (!s->in_transaction)
		return FAILOVER_NO_TRANSACTION;
	if (s->loss == LOSS_UNCERTAIN)
		return FAILOVER_UNCERTAIN;
	if (s->loss == LOSS_DUMP || (s->read_views.consistent && !s->open))
		return FAILOVER_CONSISTENT;
	return s->loss || s->open || s->tried || s->read_views.first || s->savepoints
		       ? FAILOVER_BEGUN
		       : FAILOVER_EMPTY;
}

void failover_command_ended(struct mysql_session *s)
{
	struct failover *f = s->failover;
	struct failover_record *r = &f->record;

	r->sequence = s->identity.sequence;
	if (!f->replayable.replaying) {
		r->transaction = transaction_of(s);
		r->has_work = s->has_work;
	}
	r->intent = r->transaction ? FAILOVER_COMMIT : FAILOVER_WRITE;
	r->outcome = FAILOVER_NOT_DONE;
	r->executed_client = r->executed_sequence = 0;
	f->several = f->wrote = f->unsent = false;
	if (r->everywhere && !r->unsure && !r->transaction) {
		r->everywhere = false;
		r->names_n = 0;
		f->database[0] = 0;
	}
	if (strcmp(f->database, s->database) == 0)
		return;
	memcpy(f->database, s->database, sizeof f->database);
	if (s->database[0] && access_privileges(s, s->database) & PRIVILEGES_WRITING)
		cover(r, s->database);
}

bool failover_is_pinned(struct mysql_session *s)
{
	/* Named locks are in group 0, so most sessions need not search the node's list. */
	return temporaries_held(s) ||
	       (s->failover->record.meta && advisory_of(&s->shared->advisory, s, NULL));
}

/* --- before a write --- */

/* The node repeats such a change in each user shard (agent/request/per_user/define.h). */
static bool may_define_shards(const struct mysql_session *s)
{
	return transaction_defines(&s->run.d) &&
	       local_user_shards(s->shared->service, slice_str(s->run.database));
}

static bool cover_request(struct mysql_session *s)
{
	const struct query_run *run = &s->run;
	struct failover_record *r = &s->failover->record;

	if (run->step != SQL_STEP_NONE)
		return cover(r, run->database);
	if (run->purpose == FOR_CALL || run->d.kind == PLAN_DATABASE)
		return turn_on(&r->meta);
	/* Only the request layer finds out what a statement in SQLite's dialect refers to. */
	if (run->d.kind == PLAN_AUTO || run->d.falls_back || may_define_shards(s) ||
	    (!run->d.schema && !run->d.authorized))
		return turn_on(&r->everywhere);
	return cover(r, run->database);
}

static enum failover_intent intent_of(const struct mysql_session *s)
{
	const struct failover *f = s->failover;
	const struct query_run *run = &s->run;

	if (f->several || f->wrote || s->procedure || s->load || s->atomic.on ||
	    f->record.intent == FAILOVER_SEVERAL)
		return FAILOVER_SEVERAL;
	if (run->purpose == FOR_END)
		return f->record.transaction ? FAILOVER_COMMIT : FAILOVER_SEVERAL;
	if (run->purpose != FOR_QUERY || run->d.temporary || s->in_transaction ||
	    may_define_shards(s))
		return FAILOVER_SEVERAL;
	if (run->d.kind == PLAN_DATABASE) /* a second write stores the collation */
		return run->d.collation ? FAILOVER_WRITE : FAILOVER_DDL;
	return transaction_defines(&run->d) ? FAILOVER_DDL : FAILOVER_WRITE;
}

static bool declare(struct mysql_session *s, enum failover_intent intent)
{
	struct failover *f = s->failover;
	struct failover_record *r = &f->record;

	if (intent == r->intent)
		return false;
	r->intent = intent;
	if (intent != FAILOVER_SEVERAL && r->transaction) { /* it has been committed implicitly */
		r->transaction = FAILOVER_NO_TRANSACTION;
		r->outcome = FAILOVER_NOT_DONE;
		r->sequence = s->identity.sequence - 1;
	}
	return true;
}

/* Is the command's write done, and its stored response still to be fetched? */
static bool is_executed(const struct failover *f)
{
	return f->record.outcome == FAILOVER_EXECUTED && !f->wrote;
}

/* Is it the second write of a lone CREATE DATABASE, which stores the collation? */
static bool completes_database(const struct mysql_session *s)
{
	const struct failover *f = s->failover;

	return s->run.d.kind == PLAN_WRITE && s->run.d.collation && f->wrote &&
	       f->record.intent == FAILOVER_WRITE;
}

/* That write does no harm if it is repeated. So the record says that the command's one write has
 * been executed, whether or not this one will be. */
static void declare_completion(struct mysql_session *s)
{
	struct failover_record *r = &s->failover->record;

	if (r->outcome != FAILOVER_EXECUTED) {
		r->outcome = FAILOVER_EXECUTED;
		r->executed_client = s->identity.client;
		r->executed_sequence = (s->identity.sequence - 1) | SQL_FENCED;
	}
	r->sequence = s->identity.sequence;
}

/* Does the proxy's copy of the record cover what this one does? Without a ticket it has none. */
static bool proxy_has_record(const struct mysql_session *s)
{
	const struct failover_record *r = &s->failover->record;
	struct failover_record sent;

	return !failover_get(buf_slice(&s->saved->record), &sent) ||
	       (sent.intent == r->intent && sent.sequence == r->sequence && sent.meta == r->meta &&
		sent.everywhere == r->everywhere &&
		slice_eq(slice_of(sent.names, sent.names_n), slice_of(r->names, r->names_n)));
}

bool failover_prepare_request(struct mysql_session *s)
{
	struct failover *f = s->failover;
	struct client_identity *identity = &s->run.identity;

	if (s->run.purpose == FOR_CALL) /* so that a fence also stops GET_LOCK */
		identity->client = s->identity.client;
	if (!identity->client || (s->run.step != SQL_STEP_NONE && s->run.snapshot_client) ||
	    s->run.step == SQL_STEP_ROLLBACK)
		return false;
	if (identity->sequence && is_executed(f)) {
		identity->client = f->record.executed_client;
		identity->sequence = f->record.executed_sequence;
		return false;
	}
	/* It stays set if the request fails before it is sent. */
	f->unsent |= cover_request(s);
	if (identity->sequence && completes_database(s)) {
		declare_completion(s);
		return true;
	}
	if (identity->sequence)
		f->unsent |= declare(s, intent_of(s));
	INVARIANT(f->unsent || proxy_has_record(s));
	INVARIANT(!identity->sequence || identity->sequence > f->record.sequence);
	return f->unsent && !s->load;
}

/* The proxy could not acknowledge a record in the middle of the file. */
void failover_prepare_load(struct mysql_session *s)
{
	s->failover->record.everywhere = true;
	declare(s, FAILOVER_SEVERAL);
}

/* --- after a failover --- */

static void refuse_lost_result(struct mysql_session *s)
{
	s->failover->wrote = true;
	s->run.at.p = s->run.at.end; /* the planner may have stopped before that */
	if (s->failover->record.intent == FAILOVER_DDL)
		query_succeed(s, 0, 0);
	else
		query_refuse(
			s, 1105, "HY000",
			"Outcome unknown: the statement took effect, but its result was lost with "
			"its node; do not repeat it");
}

bool failover_refuses_command(struct mysql_session *s)
{
	enum failover_outcome outcome = s->failover->record.outcome;

	if (outcome == FAILOVER_RESULT_LOST)
		refuse_lost_result(s);
	else if (outcome == FAILOVER_PARTLY_DONE)
		query_refuse(s, 1105, "HY000",
			     "Outcome unknown: the node failed, and some or all of this command's "
			     "writes may have taken effect; check the data before repeating it");
	return outcome >= FAILOVER_RESULT_LOST;
}

void failover_note_statement(struct mysql_session *s)
{
	const struct plan *d = &s->run.d;

	s->failover->several |= !s->procedure && query_has_more(s);
	if (d->kind == PLAN_SESSION && d->tree->kind == AST_SAVEPOINT &&
	    d->tree->word == W_ROLLBACK)
		replayable_note_undo(&s->failover->replayable, d->tree->text);
}

bool failover_takes_answer(struct mysql_session *s, const struct sql_answer *a)
{
	struct failover *f = s->failover;
	const struct query_run *run = &s->run;

	if (run->purpose == FOR_TAKEOVER) {
		takeover_answered(s, a);
		return true;
	}
	if (!run->identity.sequence)
		return false;
	/* With another schema, this plan may not fit the stored results. */
	if (is_executed(f) && !a->status && a->results_n != run->d.statements_n) {
		refuse_lost_result(s);
		return true;
	}
	/* The node before this one has stored the collation too. */
	if (a->status == ERR_SQL && completes_database(s) &&
	    f->record.executed_client != s->identity.client) {
		query_succeed(s, 1, 0);
		return true;
	}
	f->wrote |= !a->status && run->step == SQL_STEP_NONE;
	f->record.unsure |= a->status && a->status != ERR_SQL && a->status != ERR_OUTDATED &&
			    a->status != ERR_CONFLICT;
	return false;
}

bool failover_takes_error(struct mysql_session *s)
{
	if (!is_executed(s->failover))
		return false;
	answer_forget_database(s);
	refuse_lost_result(s);
	return true;
}
