#include "agent/consensus/loop_state.h"
#include "agent/base/fatal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct loop_mail *loop_mail_new(enum loop_mail_kind kind, uint32_t group)
{
	struct loop_mail *m = calloc(1, sizeof *m);

	if (!m) {
		struct err e;
		err_set(&e, ERR_NOMEM, "no memory for the loop's queue");
		agent_fatal("loop", &e);
	}
	m->kind = kind;
	m->group = group;
	return m;
}

void loop_post(struct loop *l, struct loop_mail *take_mail)
{
	mailbox_post(&l->box, &take_mail->mail);
	strand_call(&l->strand);
}

void loop_receive(struct loop *l, struct message *take_message)
{
	struct loop_mail *m = loop_mail_new(LOOP_RECEIVE, take_message->group);

	m->message = *take_message;
	if (mailbox_offer(&l->box, &m->mail)) {
		strand_call(&l->strand);
	} else {
		message_done(&m->message);
		free(m);
	}
}

void loop_persisted(struct loop *l, const struct wal_synced *rows, size_t n)
{
	struct loop_mail *m = loop_mail_new(LOOP_PERSISTED, 0);

	m->rows = calloc(n, sizeof *rows);
	if (!m->rows) {
		struct err e;
		err_set(&e, ERR_NOMEM, "no memory for log sync notifications");
		agent_fatal("loop", &e);
	}
	memcpy(m->rows, rows, n * sizeof *rows);
	m->rows_n = n;
	loop_post(l, m);
}

void loop_propose(struct loop *l, uint32_t group, struct blob *take_data, bool more, void *token)
{
	struct loop_mail *m = loop_mail_new(LOOP_PROPOSE, group);

	m->data = take_data;
	m->token = token;
	m->more = more;
	loop_post(l, m);
}

static bool is_long_leaderless(struct loop *l, uint32_t group)
{
	struct core_view v;

	loop_view(l, group, &v);
	return !v.leader && pace_silent_ms(l->o.pace, group) > l->o.conf->request_ms;
}

void loop_read(struct loop *l, uint32_t group, struct core_read *read)
{
	struct core_read *newest = atomic_load(&l->reads[group]);

	if (read->retry_until_ms && is_long_leaderless(l, group))
		read->retry_until_ms = 0;
	do
		read->next = newest;
	while (!atomic_compare_exchange_weak(&l->reads[group], &newest, read));
	if (!newest && !(atomic_load(&l->confirming) >> group & 1))
		strand_call(&l->strand);
}

void loop_transfer(struct loop *l, uint32_t group, raft_id target, const char *by,
		   loop_transferred *done, void *ctx)
{
	struct loop_mail *m = loop_mail_new(LOOP_TRANSFER, group);

	m->target = target;
	snprintf(m->by, sizeof m->by, "%s", by);
	m->done = done;
	m->done_ctx = ctx;
	loop_post(l, m);
}

void loop_drained(struct loop *l, uint32_t group, uint64_t serial, bool quiet)
{
	struct loop_mail *m = loop_mail_new(LOOP_DRAINED, group);

	m->serial = serial;
	m->quiet = quiet;
	loop_post(l, m);
}

void loop_unreachable(struct loop *l, uint32_t peer)
{
	struct loop_mail *m = loop_mail_new(LOOP_UNREACHABLE, 0);

	m->peer = peer;
	loop_post(l, m);
}

void loop_terms(struct loop *l, uint32_t peer, struct slice terms)
{
	struct loop_mail *m = loop_mail_new(LOOP_TERMS, 0);

	m->terms_peer = peer;
	buf_init(&m->terms, TERMS_BYTES_MAX);
	buf_append(&m->terms, terms.p, terms.n);
	loop_post(l, m);
}

void loop_sent(struct loop *l, uint32_t group, raft_id peer, uint64_t prev_index, uint32_t count,
	       uint64_t size_bytes)
{
	struct loop_mail *m = loop_mail_new(LOOP_SENT, group);

	m->peer = peer;
	m->prev_index = prev_index;
	m->count = count;
	m->size_bytes = size_bytes;
	loop_post(l, m);
}

void loop_retire(struct loop *l)
{
	loop_post(l, loop_mail_new(LOOP_RETIRE, 0));
}

void loop_post_snapshot(struct loop *l, uint32_t group, const struct loop_snapshot *what)
{
	struct loop_mail *m = loop_mail_new(LOOP_SNAPSHOT, group);

	m->snapshot = *what;
	loop_post(l, m);
}

void loop_mail_free(struct loop_mail *m)
{
	if (m->kind == LOOP_RECEIVE)
		message_done(&m->message);
	else if (m->kind == LOOP_PERSISTED)
		free(m->rows);
	else if (m->kind == LOOP_TERMS)
		buf_done(&m->terms);
	free(m);
}
