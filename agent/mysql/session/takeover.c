#include "agent/mysql/session/takeover.h"

#include "agent/mysql/session/failover.h"
#include "agent/mysql/session/session.h"
#include "agent/mysql/session/transaction.h"
#include "common/invariant.h"
#include "common/proto/legacy_done.h"

static void submit(struct mysql_session *s, const struct sql_request *head, uint32_t timeout_ms)
{
	struct query_run *run = &s->run;
	struct sql_writer w;

	budget_clear(&run->answer);
	buf_clear(&run->body);
	sql_request_begin(&w, &run->body, head, 0);
	s->parts = (struct result_parts){0};
	run->purpose = FOR_TAKEOVER;
	run->step = SQL_STEP_NONE;
	run->flags = 0;
	s->failover->takeover.fences = request_kind_fences(head->kind);
	run->local = (struct local_request){.user = "mysql",
					    .role = LINK_ROLE_ADMIN,
					    .body = buf_slice(&run->body),
					    .timeout_ms = timeout_ms,
					    .stop = &s->stop};
	s->state = SESSION_SUBMITS;
}

void takeover_catch_up(struct mysql_session *s, uint32_t timeout_ms, takeover_then *then)
{
	struct sql_request head = {
		.kind = REQUEST_CATCH_UP, .mode = SQL_READ, .level = SQL_LINEARIZABLE};

	s->failover->takeover.then = then;
	submit(s, &head, timeout_ms);
}

static enum failover_outcome outcome_of(const struct failover *f)
{
	if (f->record.intent == FAILOVER_COMMIT)
		return FAILOVER_COMMITTED;
	if (f->record.intent == FAILOVER_SEVERAL)
		return FAILOVER_PARTLY_DONE;
	return f->takeover.has_response ? FAILOVER_EXECUTED : FAILOVER_RESULT_LOST;
}

static enum loss loss_of(const struct failover_record *r)
{
	switch (r->transaction) {
	case FAILOVER_BEGUN:
		return r->has_work ? LOSS_WORK : LOSS_READS;
	case FAILOVER_CONSISTENT:
		return r->has_work ? LOSS_WORK : LOSS_DUMP;
	case FAILOVER_UNCERTAIN:
		return LOSS_UNCERTAIN;
	default:
		return LOSS_NONE;
	}
}

/* Rewrites the record for the new client id, which has written nothing. */
static void conclude(struct mysql_session *s)
{
	struct failover *f = s->failover;
	struct failover_record *r = &f->record;
	struct session_takeover *t = &f->takeover;

	if (t->last_sequence > r->sequence) {
		r->outcome = outcome_of(f);
		r->executed_client = t->old_client;
		r->executed_sequence = t->last_sequence | SQL_FENCED;
	} else if (t->forgotten && t->command != TAKEOVER_IDLE) {
		r->outcome = FAILOVER_PARTLY_DONE;
	}
	if (r->outcome == FAILOVER_COMMITTED)
		r->transaction =
			t->command == TAKEOVER_REPEATED ? FAILOVER_EMPTY : FAILOVER_NO_TRANSACTION;
	else if (r->outcome == FAILOVER_PARTLY_DONE && r->transaction)
		r->transaction = FAILOVER_UNCERTAIN;
	else if (t->command == TAKEOVER_ABANDONED && r->transaction == FAILOVER_EMPTY)
		r->transaction = FAILOVER_BEGUN;
	r->has_work |= t->command == TAKEOVER_ABANDONED; /* as far as the client knows */
	if (r->transaction != FAILOVER_NO_TRANSACTION)
		transaction_enter(s);
	s->loss = loss_of(r);
	s->has_work = s->loss >= LOSS_WORK;
	f->replayable.interrupted = r->transaction == FAILOVER_BEGUN &&
				    r->outcome == FAILOVER_NOT_DONE &&
				    t->command != TAKEOVER_ABANDONED;
	r->sequence = 0;
	r->unsure = false;
	if (t->command != TAKEOVER_REPEATED)
		failover_command_ended(s);
	takeover_done(t);
	t->then(s, NULL);
}

static void fence_next(struct mysql_session *s)
{
	struct session_takeover *t = &s->failover->takeover;

	if (t->next == t->namespaces.len) {
		conclude(s);
		return;
	}
	struct slice name = slice_str((const char *)t->namespaces.data + t->next);
	struct sql_request head = {.kind = name.n ? REQUEST_FENCE : REQUEST_FENCE_META,
				   .namespace = name,
				   .mode = SQL_WRITE,
				   .client = t->old_client,
				   .sequence = SQL_FENCED};
	t->next += name.n + 1;
	submit(s, &head, 0);
}

static int list_namespaces(struct mysql_session *s, struct buf *names, struct err *e)
{
	const struct failover_record *r = &s->failover->record;

	if (r->meta || r->everywhere)
		wire_u8(names, 0);
	if (!r->everywhere)
		buf_append(names, r->names, r->names_n);
	else if (local_namespaces(s->shared->service, names, e) < 0)
		return e->code;
	return buf_ok(names) ? 0 : err_set(e, ERR_NOMEM, "no memory for a list of namespaces");
}

void takeover_begin(struct mysql_session *s, uint64_t old_client, enum takeover_command command,
		    takeover_then *then)
{
	const struct failover_record *r = &s->failover->record;
	struct session_takeover *t = &s->failover->takeover;
	bool holds_work = command != TAKEOVER_IDLE || r->unsure || r->transaction == FAILOVER_BEGUN;
	struct err e;

	INVARIANT(old_client != s->identity.client && s->identity.sequence == 0 && !s->open);
	*t = (struct session_takeover){.then = then, .command = command, .old_client = old_client};
	buf_init(&t->namespaces, SQL_REQUEST_BYTES_MAX);
	if (holds_work && list_namespaces(s, &t->namespaces, &e) < 0)
		then(s, &e);
	else
		fence_next(s);
}

static void take_fence(struct failover *f, const struct sql_answer *a)
{
	struct session_takeover *t = &f->takeover;
	struct fence_result fence = legacy_done_get_fence(a);

	if (fence.sequence > t->last_sequence) {
		t->last_sequence = fence.sequence;
		t->has_response = fence.has_response;
	}
	if (a->group < f->record.groups_n)
		t->forgotten |= fence.forgotten_until > f->record.after[a->group];
}

void takeover_answered(struct mysql_session *s, const struct sql_answer *a)
{
	struct session_takeover *t = &s->failover->takeover;
	struct err e;

	if (t->fences && a->status == ERR_NOT_FOUND) { /* the namespace has been dropped */
		fence_next(s);
	} else if (sql_answer_error(a, &e)) {
		t->then(s, &e);
	} else if (t->fences) {
		take_fence(s->failover, a);
		fence_next(s);
	} else if (local_applied(s->shared->service, 0) < a->index) { /* another node answered */
		takeover_catch_up(s, s->run.local.timeout_ms, t->then);
	} else {
		t->then(s, NULL);
	}
}

void takeover_done(struct session_takeover *t)
{
	buf_done(&t->namespaces);
}
