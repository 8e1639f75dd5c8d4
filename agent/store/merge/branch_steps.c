/* A branch's requests and interactive transactions: where each runs, and what it must wait for. */
#include "agent/store/merge/branch_state.h"

#include "agent/store/run/retry.h"
#include "agent/store/sqlite/own_sql.h"
#include "common/clock.h"
#include "common/proto/isolation.h"
#include "common/sql_token.h"

#include <stdlib.h>
#include <strings.h>

#define READS_BYTES_MAX (1u << 20) /* with more logged reads, any concurrent commit conflicts */
#define NAME_BYTES_MAX 256

struct branch_transaction {
	struct branch_transaction *next;
	uint64_t client, number;
	uint64_t begun_ms, used_ms;
	struct presence *sender; /* of its last step */
	uint64_t version;	 /* of the state in which its reads hold */
	struct buf reads;	 /* for each: the hash of its result, and the request */
	int64_t changes, last_rowid;
	struct savepoints savepoints; /* by the length of the branch's changes */
};

static void end(struct branch *b, struct branch_transaction *t)
{
	struct branch_transaction **at = &b->transactions;

	if (b->writing == t)
		branch_roll_back(b);
	while (*at != t)
		at = &(*at)->next;
	*at = t->next;
	b->transactions_n--;
	savepoints_keep(&t->savepoints, 0);
	buf_done(&t->reads);
	presence_hold(&t->sender, NULL);
	free(t);
}

void branch_end_transactions(struct branch *b)
{
	while (b->transactions)
		end(b, b->transactions);
}

void branch_expire(struct branch *b)
{
	uint64_t now_ms = clock_mono_ms();

	for (struct branch_transaction *t = b->transactions, *next; t; t = next) {
		next = t->next;
		if (now_ms > t->used_ms + b->o.store.transactions.idle_ms ||
		    now_ms > t->begun_ms + b->o.store.transactions.total_ms ||
		    presence_is_gone(t->sender))
			end(b, t);
	}
}

bool branch_is_writing(const struct branch *b)
{
	return b->writing != NULL;
}

bool branch_has_transactions(const struct branch *b)
{
	return b->transactions != NULL;
}

static struct branch_transaction *of_client(const struct branch *b, uint64_t client)
{
	struct branch_transaction *t = b->transactions;

	while (t && t->client != client)
		t = t->next;
	return t;
}

/* Begins a transaction, ending the client's previous one. NULL: the error is in r->status. */
static struct branch_transaction *begin(struct branch *b, struct store_request *r)
{
	struct branch_transaction *t = of_client(b, r->sql->client);

	if (t)
		end(b, t);
	t = b->transactions_n < b->o.store.transactions.open_max ? calloc(1, sizeof *t) : NULL;
	if (!t) {
		r->status = err_set(&r->err, ERR_LIMIT, "too many transactions are open");
		return NULL;
	}
	t->client = r->sql->client;
	t->number = r->sql->transaction;
	t->begun_ms = clock_mono_ms();
	t->version = b->version;
	buf_init(&t->reads, READS_BYTES_MAX);
	t->next = b->transactions;
	b->transactions_n++;
	return b->transactions = t;
}

static enum branch_outcome abort_transaction(struct branch *b, struct branch_transaction *t,
					     struct store_request *r, const char *why)
{
	struct err cause;

	err_set(&cause, ERR_CONFLICT, "%s", why);
	end(b, t);
	r->status = err_set(&r->err, ERR_CONFLICT,
			    "the transaction was rolled back, start it again: %s", cause.text);
	return BRANCH_ANSWERED;
}

/* --- reads --- */

/* false: the request writes, and nothing was done. */
static bool try_to_read(struct branch *b, struct store_request *r)
{
	bool writes = false;

	reader_execute_on(b->reader, &b->reading, r, 0, &writes);
	return !writes;
}

static uint64_t hash_of(const struct store_request *r)
{
	return r->status ? 0 : sql_results_hash(buf_slice(&r->results));
}

static void log_read(struct branch_transaction *t, const struct store_request *r)
{
	struct sql_request head = *r->sql;
	struct sql_writer w;
	struct buf request;

	if (r->status)
		return;
	buf_init(&request, READS_BYTES_MAX);
	head.denied = head.lacks = 0; /* privileges were already checked */
	sql_request_begin(&w, &request, &head, r->sql->statements_n);
	buf_append(&request, r->sql->statements.p, r->sql->statements.n);
	wire_u64(&t->reads, hash_of(r));
	wire_bytes(&t->reads, buf_slice(&request));
	t->reads.failed |= !buf_ok(&request);
	buf_done(&request);
}

static bool reads_hold(struct branch *b, struct branch_transaction *t)
{
	struct rd log = rd_of(buf_slice(&t->reads));
	struct sql_request q;
	struct store_request again = {0};
	bool hold = t->version == b->version || buf_ok(&t->reads);

	again.sql = &q;
	buf_init(&again.results, b->o.store.answer_bytes_max);
	while (hold && t->version != b->version && rd_left(&log)) {
		uint64_t hash = rd_u64(&log);
		hold = sql_request_decode(rd_bytes(&log), &q) && try_to_read(b, &again) &&
		       hash_of(&again) == hash;
	}
	buf_done(&again.results);
	t->version = b->version;
	return hold;
}

/* --- savepoints, which outlast a request --- */

enum control { NO_CONTROL, SET, RELEASE, ROLL_BACK };

static enum control control_of(const struct sql_request *q, char *ret_name)
{
	struct sql_statement s = sql_first_statement(q);
	size_t at = 0;

	if (q->statements_n != 1 || !s.text.n)
		return NO_CONTROL;
	struct token t = token_next(s.text, &at), last = t;
	enum control control = token_is_word(t, "savepoint")  ? SET
			       : token_is_word(t, "release")  ? RELEASE
			       : token_is_word(t, "rollback") ? ROLL_BACK
							      : NO_CONTROL;
	while (control && (t = token_next(s.text, &at)).kind != TOKEN_END && !token_is_char(t, ';'))
		last = t;
	bool alone = token_next(s.text, &at).kind == TOKEN_END;
	return control && alone && token_name(last, true, ret_name, NAME_BYTES_MAX) ? control
										    : NO_CONTROL;
}

static int set_savepoint(struct branch *b, struct branch_transaction *t, const char *name,
			 struct err *e)
{
	uint32_t n = t->savepoints.n;
	int code = savepoints_add(&t->savepoints, name,
				  (struct capture_mark){.len = b->changes.len}, e);

	if (!code && (code = own_sql_run(&b->ns.connection, e, "SAVEPOINT drover_%u", n)))
		savepoints_keep(&t->savepoints, n);
	return code;
}

static int run_savepoint(struct branch *b, struct branch_transaction *t, enum control control,
			 const char *name, struct err *e)
{
	if (control == SET)
		return set_savepoint(b, t, name, e);
	int at = savepoints_find(&t->savepoints, name, e);
	if (at < 0 || own_sql_run(&b->ns.connection, e, "%s drover_%d",
				  control == RELEASE ? "RELEASE" : "ROLLBACK TO", at))
		return e->code;
	if (control == ROLL_BACK) {
		buf_cut(&b->changes, t->savepoints.marks[at].len);
		sequences_forget(&b->ns.sequences);
	}
	savepoints_keep(&t->savepoints, (uint32_t)at + (control == ROLL_BACK));
	return 0;
}

/* --- requests --- */

static void put_done(struct store_request *r, int64_t changes, int64_t last_rowid)
{
	buf_clear(&r->results);
	sql_result_done(&r->results, changes, last_rowid);
	r->results_n = 1;
}

static bool needs_writer(const struct sql_request *q)
{
	return q->mode == SQL_WRITE || q->flags & SQL_LOCK;
}

static enum branch_outcome run_alone(struct branch *b, struct store_request *r,
				     const struct branch_write *write)
{
	int64_t changes, last_rowid;

	if (!needs_writer(r->sql) && try_to_read(b, r))
		return BRANCH_ANSWERED;
	if (!write->allowed || b->writing)
		return BRANCH_WRITES;
	if (branch_write(b, r, &changes, &last_rowid) && !r->status)
		return branch_commit(b, r, write);
	branch_roll_back(b);
	return BRANCH_ANSWERED;
}

static enum branch_outcome write_step(struct branch *b, struct branch_transaction *t,
				      struct store_request *r, enum control control,
				      const char *name)
{
	int64_t changes = 0, last_rowid = 0;

	if (b->writing != t) {
		b->writing = t;
		if (namespace_begin(&b->ns, &r->err) ||
		    set_savepoint(b, t, ISOLATION_START_SAVEPOINT, &r->err))
			return abort_transaction(b, t, r, r->err.text);
	}
	if (control && !(r->status = run_savepoint(b, t, control, name, &r->err)))
		put_done(r, 0, 0);
	if (!control && !branch_write(b, r, &changes, &last_rowid))
		return abort_transaction(b, t, r, r->err.text);
	t->changes += changes;
	t->last_rowid = changes ? last_rowid : t->last_rowid;
	return BRANCH_ANSWERED;
}

static enum branch_outcome commit(struct branch *b, struct branch_transaction *t,
				  struct store_request *r, const struct branch_write *write)
{
	enum branch_outcome outcome = BRANCH_ANSWERED;

	put_done(r, t->changes, t->last_rowid);
	if (b->writing == t && r->sql->step == SQL_STEP_COMMIT) {
		buf_clear(&b->answer);
		record_answer_sums(&b->answer, t->changes, t->last_rowid);
		outcome = branch_commit(b, r, write);
	}
	end(b, t);
	return outcome;
}

static enum branch_outcome execute_step(struct branch *b, struct branch_transaction *t,
					struct store_request *r, const struct branch_write *write)
{
	const struct sql_request *q = r->sql;
	char name[NAME_BYTES_MAX];

	t->used_ms = clock_mono_ms();
	presence_hold(&t->sender, r->sender);
	if (q->step >= SQL_STEP_COMMIT)
		return commit(b, t, r, write);
	if (!reads_hold(b, t))
		return abort_transaction(b, t, r, "rows that it has read have changed");

	enum control control = control_of(q, name);
	if (b->writing != t && !control && !needs_writer(q) && try_to_read(b, r)) {
		log_read(t, r);
		return BRANCH_ANSWERED;
	}
	if (b->writing == t || (write->allowed && !b->writing))
		return write_step(b, t, r, control, name);
	if (q->step == SQL_STEP_FIRST)
		end(b, t);
	return BRANCH_WRITES;
}

enum branch_outcome branch_run(struct branch *b, struct store_request *r,
			       const struct branch_write *write)
{
	const struct sql_request *q = r->sql;
	struct branch_transaction *t;

	r->status = 0;
	r->wrote = false;
	r->duplicate_of = 0;
	request_clear_results(r);
	if (retry_respond(&b->ns, r))
		return r->wrote ? BRANCH_REPEATED : BRANCH_ANSWERED;
	if (q->step == SQL_STEP_NONE)
		return run_alone(b, r, write);
	if (q->step == SQL_STEP_FIRST && !(t = begin(b, r)))
		return BRANCH_ANSWERED;
	t = of_client(b, q->client);
	return t && t->number == q->transaction ? execute_step(b, t, r, write) : BRANCH_UNKNOWN;
}
