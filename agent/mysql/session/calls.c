#include "agent/mysql/session/calls.h"

#include "agent/mysql/session/answer.h"
#include "agent/mysql/session/prepared.h"
#include "agent/mysql/session/session.h"
#include "agent/mysql/session/submit.h"
#include "agent/mysql/session/time_limit.h"
#include "common/clock.h"

#include <ctype.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PAUSE_MS 20	  /* before the first retry; it then doubles, up to */
#define PAUSE_MS_MAX 400  /* … this */
#define SLEEP_MS_MAX 1000 /* interval of checks that the client is still connected */

/* --- arguments --- */

static bool argument(const struct mysql_session *s, const struct ast *x, struct value *ret_value)
{
	const struct mysql_prepared *p = s->run.prepared;

	switch (x->kind) {
	case AST_TEXT:
	case AST_INTEGER:
	case AST_DECIMAL:
	case AST_FLOAT:
		*ret_value = value_text(x->text);
		return true;
	case AST_NULL:
		*ret_value = value_null();
		return true;
	case AST_VARIABLE:
		*ret_value = variables_user(&s->variables, x->text);
		return true;
	case AST_PARAM:
		if (!p || x->number >= p->params_n)
			return false;
		*ret_value = p->params[x->number].value;
		return true;
	default:
		return false;
	}
}

static bool to_text(const struct value *v, char *ret_text, size_t size)
{
	int n = v->type == VALUE_INT	? snprintf(ret_text, size, "%lld", (long long)v->i)
		: v->type == VALUE_REAL ? snprintf(ret_text, size, "%.15g", v->r)
		: v->type == VALUE_NULL
			? -1
			: snprintf(ret_text, size, "%.*s", (int)v->s.n, (const char *)v->s.p);

	return n > 0 && (size_t)n < size;
}

/* -1 is written as an operator and a number. */
static bool seconds(const struct mysql_session *s, const struct ast *x, double *ret_s)
{
	bool minus = x->kind == AST_OP && x->word == S_MINUS && !x->first->next;
	struct value v = value_null();
	char text[64], *end;

	if (!argument(s, minus ? x->first : x, &v) || !to_text(&v, text, sizeof text))
		return false;
	*ret_s = strtod(text, &end) * (minus ? -1 : 1);
	return end != text && isfinite(*ret_s);
}

static uint64_t until(double s)
{
	uint64_t now_ms = clock_mono_ms();

	/* A negative timeout, or one of more than about a year, means no limit. */
	return s < 0 || s > 3.2e7 ? UINT64_MAX : now_ms + (uint64_t)(s * 1000);
}

/* As in MySQL, names have up to 64 characters and are case-insensitive. */
static bool lock_name(struct mysql_session *s, const struct ast *x)
{
	struct value v = value_null();
	char *name = s->run.call.name;
	size_t letters = 0;

	bool known = argument(s, x, &v);
	bool good = known && to_text(&v, name, LOCK_NAME_MAX);
	for (char *p = name; good && *p; p++) {
		letters += (*p & 0xc0) != 0x80;
		*p = (char)tolower((unsigned char)*p);
	}
	if (good && letters <= 64)
		return true;
	if (known)
		query_refuse(s, 3057, "42000", "Incorrect user-level lock name '%.64s'.",
			     good ? name : "");
	else
		query_refuse(s, 1235, "42000",
			     "This version of drover doesn't yet support 'expressions as "
			     "arguments of locks and SLEEP()'; put them into @variables");
	return false;
}

/* --- requests and pauses --- */

static void ask(struct mysql_session *s, const char *sql, uint32_t params_n)
{
	struct query_run *run = &s->run;

	run->call.params_n = params_n;
	run->call.params[0] = value_text(slice_str(run->call.name));
	run->call.params[1] = value_text(slice_str(run->call.row));
	run->call.params[2] = value_text(slice_str(run->call.dead));
	run->call.asked_ms = clock_mono_ms();
	run->purpose = FOR_CALL;
	run->step = SQL_STEP_NONE;
	query_replace(s, sql);
	submit_query(s, 0);
}

static void take(struct mysql_session *s)
{
	advisory_row(&s->shared->advisory, s, s->run.call.row);
	ask(s, "CLUSTER LOCK TAKE", 3);
}

static void give(struct mysql_session *s, struct advisory_lock *lock)
{
	advisory_releasing(&s->shared->advisory, lock, true);
	advisory_row(&s->shared->advisory, s, s->run.call.row);
	s->run.call.row[LOCK_HOLDER_BYTES] = 0;
	ask(s, "CLUSTER LOCK GIVE", 2);
}

static void see(struct mysql_session *s)
{
	ask(s, "CLUSTER LOCK SEE", 1);
}

void calls_sleep_until(struct mysql_session *s, uint64_t wake_ms)
{
	uint64_t now_ms = clock_mono_ms();

	s->run.purpose = FOR_CALL;
	s->state = SESSION_SLEEPS;
	s->wake_ms = wake_ms > now_ms + SLEEP_MS_MAX ? now_ms + SLEEP_MS_MAX : wake_ms;
	if (s->wake_ms < s->loop->wake_ms)
		s->loop->wake_ms = s->wake_ms;
}

/* Records the call's result, and restarts the statement, which then uses it. */
static void answer(struct mysql_session *s, struct value v)
{
	struct query_run *run = &s->run;

	run->answers[run->answers_n++] = v;
	run->at.p = run->at.end - run->left;
	run->purpose = FOR_QUERY;
	run->again = run->repeats = true;
}

/* --- GET_LOCK --- */

static void stop_waiting(struct mysql_session *s)
{
	struct advisory *all = &s->shared->advisory;
	struct advisory_lock *lock = advisory_of(all, s, s->run.call.name);

	if (lock && lock->times == 0)
		advisory_drop(all, lock, false);
	else if (lock)
		advisory_releasing(all, lock, false);
}

static void try_later(struct mysql_session *s)
{
	struct session_call *k = &s->run.call;
	uint64_t now_ms = clock_mono_ms();

	if (now_ms >= k->until_ms) {
		stop_waiting(s);
		answer(s, value_int(0));
		return;
	}
	k->pause_ms = k->pause_ms ? k->pause_ms * 2 : PAUSE_MS;
	if (k->pause_ms > PAUSE_MS_MAX)
		k->pause_ms = PAUSE_MS_MAX;
	calls_sleep_until(s,
			  k->until_ms - now_ms < k->pause_ms ? k->until_ms : now_ms + k->pause_ms);
}

static void try_now(struct mysql_session *s)
{
	/* If a session of this node holds the lock, wait without querying the cluster. */
	if (advisory_held(&s->shared->advisory, s->run.call.name))
		try_later(s);
	else
		take(s);
}

static void get_lock(struct mysql_session *s)
{
	struct advisory *all = &s->shared->advisory;
	struct advisory_lock *lock = advisory_of(all, s, s->run.call.name);

	if (lock) {
		lock->times++;
		answer(s, value_int(1));
	} else if (!advisory_want(all, s, s->run.call.name)) {
		query_refuse(s, 1206, "HY000",
			     "This node has reached its limit of %d GET_LOCK locks", LOCKS_MAX);
	} else {
		try_now(s);
	}
}

/* A row is "process connection number". */
static uint32_t connection_of(struct slice row)
{
	char digits[11] = "";

	if (row.n == LOCK_ROW_MAX - 1)
		memcpy(digits, row.p + 17, 10);
	return (uint32_t)strtoul(digits, NULL, 10);
}

/* A proxy's session holds no lock when it moves, but its old node may just have got one for it. */
static bool is_from_old_node(const struct mysql_session *s, struct slice row)
{
	return s->failover && connection_of(row) == s->connection;
}

/* Handles the lock's current row, which is this session's or another's. */
static void taken(struct mysql_session *s, struct slice row)
{
	struct advisory *all = &s->shared->advisory;
	struct session_call *k = &s->run.call;

	if (row.n == 0) {
		stop_waiting(s);
		query_refuse(s, 1206, "HY000", "The cluster has too many GET_LOCK locks");
	} else if (row.n == LOCK_ROW_MAX - 1 && memcmp(row.p, k->row, LOCK_HOLDER_BYTES) == 0) {
		advisory_got(all, advisory_of(all, s, k->name), k->asked_ms);
		answer(s, value_int(1));
	} else if (is_from_old_node(s, row) ||
		   advisory_is_dead(all, k->name, row, clock_mono_ms())) {
		slice_copy(row, k->dead, sizeof k->dead);
		take(s);
	} else {
		try_later(s);
	}
}

/* --- the others --- */

static void release_next(struct mysql_session *s)
{
	struct advisory *all = &s->shared->advisory;
	struct session_call *k = &s->run.call;
	struct advisory_lock *lock = advisory_of(all, s, NULL);

	if (!lock) {
		answer(s, value_int(k->released));
		return;
	}
	k->released += lock->times;
	snprintf(k->name, sizeof k->name, "%s", lock->name);
	give(s, lock);
}

static void release(struct mysql_session *s)
{
	struct advisory_lock *lock = advisory_of(&s->shared->advisory, s, s->run.call.name);

	if (!lock) {
		see(s);
	} else if (lock->times > 1) {
		lock->times--;
		answer(s, value_int(1));
	} else {
		give(s, lock);
	}
}

static void given(struct mysql_session *s)
{
	struct advisory *all = &s->shared->advisory;

	advisory_drop(all, advisory_of(all, s, s->run.call.name), true);
	if (s->run.call.what == CALL_RELEASE_ALL_LOCKS)
		release_next(s);
	else
		answer(s, value_int(1));
}

static void seen(struct mysql_session *s, struct slice row)
{
	const struct session_call *k = &s->run.call;
	struct advisory *all = &s->shared->advisory;
	bool free =
		row.n != LOCK_ROW_MAX - 1 || (!advisory_held(all, k->name) &&
					      advisory_is_dead(all, k->name, row, clock_mono_ms()));

	if (k->what == CALL_IS_FREE_LOCK)
		answer(s, value_int(free));
	else if (free)
		answer(s, value_null());
	else
		answer(s, value_int(k->what == CALL_IS_USED_LOCK ? connection_of(row) : 0));
}

static void begin_sleep(struct mysql_session *s, double wait_s)
{
	struct session_call *k = &s->run.call;
	double limit_s = time_limit_ms(s) / 1000.0;

	k->too_long = limit_s > 0 && wait_s > limit_s;
	if (k->too_long)
		k->until_ms = until(limit_s);
	calls_sleep_until(s, k->until_ms);
}

/* The database's newest entry in the transaction's snapshot; NULL unless this node holds one. */
static struct value snapshot_index(const struct mysql_session *s, const struct ast *x)
{
	char database[SQL_NAMESPACE_MAX];
	struct value v = value_null();

	if (!read_views_active(s) || !argument(s, x, &v) || !to_text(&v, database, sizeof database))
		return value_null();
	const struct read_view *p = read_views_find(s, database);
	return p && p->state == READ_VIEW_OPEN && p->local ? value_int((int64_t)p->index)
							   : value_null();
}

void calls_begin(struct mysql_session *s, const struct ast *call)
{
	struct session_call *k = &s->run.call;
	const struct ast *first = call->first, *second = first ? first->next : NULL;
	double wait_s = 0;

	*k = (struct session_call){.what = call_of(call->text)};
	unsigned wanted = k->what == CALL_GET_LOCK ? 2 : k->what != CALL_RELEASE_ALL_LOCKS;
	unsigned given_n = !first ? 0 : !second ? 1 : second->next ? 3 : 2;
	if (s->run.answers_n == CALLS_MAX) {
		query_refuse(s, 1235, "42000",
			     "This version of drover doesn't yet support more than %d locks in a "
			     "statement",
			     CALLS_MAX);
		return;
	}
	if (given_n != wanted) {
		query_refuse(s, 1582, "42000",
			     "Incorrect parameter count in the call to native function '%.*s'",
			     (int)call->text.n, (const char *)call->text.p);
		return;
	}
	if (k->what == CALL_GET_LOCK || k->what == CALL_SLEEP) {
		if (!seconds(s, second ? second : first, &wait_s) ||
		    (k->what == CALL_SLEEP && wait_s < 0)) {
			query_refuse(s, 1210, "HY000", "Incorrect arguments to %.*s",
				     (int)call->text.n, (const char *)call->text.p);
			return;
		}
		k->until_ms = until(wait_s);
	}
	if (k->what < CALL_SLEEP && wanted > 0 && !lock_name(s, first))
		return;
	switch (k->what) {
	case CALL_GET_LOCK:
		get_lock(s);
		break;
	case CALL_RELEASE_LOCK:
		release(s);
		break;
	case CALL_RELEASE_ALL_LOCKS:
		release_next(s);
		break;
	case CALL_SNAPSHOT_INDEX:
		answer(s, snapshot_index(s, first));
		break;
	case CALL_SLEEP:
		begin_sleep(s, wait_s);
		break;
	default:
		see(s);
		break;
	}
}

/* A lock wait continues through an election, but not once the quorum is gone. */
static bool may_pass(int status)
{
	return status == ERR_NOT_LEADER || status == ERR_UNREACHABLE ||
	       status == ERR_UNKNOWN_OUTCOME || status == ERR_CLOSED || status == ERR_BUSY ||
	       status == ERR_TIMEOUT;
}

void calls_answered(struct mysql_session *s, const struct sql_answer *a)
{
	struct session_call *k = &s->run.call;
	struct sql_result_cursor cursor;
	struct sql_result r;
	struct slice row = {0};

	if (a->status && k->what == CALL_GET_LOCK && may_pass(a->status) &&
	    clock_mono_ms() < k->until_ms) {
		try_later(s);
		return;
	}
	if (a->status) {
		stop_waiting(s);
		answer_fail(s, a);
		return;
	}
	sql_result_cursor_init(&cursor, a);
	while (sql_result_next(&cursor, &r) == 1) {
		if (r.kind != SQL_ROWS || r.rows_n == 0)
			continue;
		struct value v = value_get(&r.values);
		row = v.type == VALUE_TEXT ? v.s : row;
	}
	if (k->what == CALL_GET_LOCK)
		taken(s, row);
	else if (k->what == CALL_RELEASE_ALL_LOCKS || (k->what == CALL_RELEASE_LOCK && k->row[0]))
		given(s);
	else
		seen(s, row);
}

void calls_wake(struct mysql_session *s)
{
	const struct session_call *k = &s->run.call;

	if (s->client->hung_up(s, false))
		return;
	if (atomic_exchange(&s->stop, false)) {
		stop_waiting(s);
		query_refuse(s, 1317, "70100", "Query execution was interrupted");
	} else if (k->what == CALL_GET_LOCK) {
		try_now(s);
	} else if (clock_mono_ms() < k->until_ms) {
		calls_sleep_until(s, k->until_ms);
	} else if (k->too_long) {
		stop_waiting(s);
		time_limit_refuse(s);
	} else {
		answer(s, value_int(0));
	}
}
