#include "agent/mysql/session/advisory.h"

#include "agent/mysql/session/session.h"
#include "common/clock.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAMES_BYTES_MAX (LOCKS_MAX * (2 * LOCK_NAME_MAX + 1) + 2)
#define REQUEST_MS 5000
#define TAKE_MS 200 /* between two attempts */

/* The answer of CLUSTER LOCK RENEW: rows deleted, rows renewed. TAKE answers with a row, too. */
static void on_answer(void *ctx, int status, struct slice body)
{
	struct advisory *all = ctx;
	struct sql_result_cursor cursor;
	struct sql_result r = {.changes = 0};
	struct sql_answer a;

	all->failed = status || !sql_answer_decode(body, &a) || a.status;
	if (!all->failed) {
		sql_result_cursor_init(&cursor, &a);
		while (sql_result_next(&cursor, &r) == 1)
			all->found = r.kind == SQL_ROWS ? r.rows_n : (uint64_t)r.changes;
	}
	atomic_store(&all->server_request.answered, true);
	all->shared->client->wake(all->shared);
}

void advisory_init(struct advisory *all, struct shared *shared)
{
	*all = (struct advisory){.shared = shared};
	pthread_mutex_init(&all->lock, NULL);
	randombytes_buf(&all->process, sizeof all->process);
	buf_init(&all->names, NAMES_BYTES_MAX);
	server_request_init(&all->server_request, shared->service, NAMES_BYTES_MAX + 1024,
			    REQUEST_MS, on_answer, all);
}

/* --- the sessions' locks --- */

/* The static functions need the lock, except for end_sessions() and its callback. */
static struct advisory_lock *find(const struct advisory *all, const struct mysql_session *s,
				  const char *name)
{
	struct advisory_lock *l = all->first;

	while (l && (l->session != s || (name && strcmp(l->name, name) != 0)))
		l = l->next;
	return l;
}

struct advisory_lock *advisory_of(struct advisory *all, const struct mysql_session *s,
				  const char *name)
{
	pthread_mutex_lock(&all->lock);
	struct advisory_lock *l = find(all, s, name);
	pthread_mutex_unlock(&all->lock);
	return l;
}

bool advisory_held(struct advisory *all, const char *name)
{
	bool held = false;

	pthread_mutex_lock(&all->lock);
	for (const struct advisory_lock *l = all->first; l && !held; l = l->next)
		held = l->times > 0 && strcmp(l->name, name) == 0;
	pthread_mutex_unlock(&all->lock);
	return held;
}

static struct advisory_lock *add(struct advisory *all, struct mysql_session *s, const char *name)
{
	struct advisory_lock *l = all->n < LOCKS_MAX ? calloc(1, sizeof *l) : NULL;

	if (!l)
		return NULL;
	all->used_ms = clock_mono_ms();
	l->session = s;
	snprintf(l->name, sizeof l->name, "%s", name);
	l->next = all->first;
	all->first = l;
	all->n++;
	return l;
}

struct advisory_lock *advisory_want(struct advisory *all, struct mysql_session *s, const char *name)
{
	pthread_mutex_lock(&all->lock);
	struct advisory_lock *l = add(all, s, name);
	pthread_mutex_unlock(&all->lock);
	return l;
}

static bool any_held(const struct advisory *all)
{
	const struct advisory_lock *l = all->first;

	while (l && l->times == 0)
		l = l->next;
	return l != NULL;
}

static void hold(struct advisory *all, struct advisory_lock *lock, uint64_t asked_ms)
{
	if (!any_held(all))
		all->renewed_ms = asked_ms;
	lock->times = 1;
}

void advisory_got(struct advisory *all, struct advisory_lock *lock, uint64_t asked_ms)
{
	pthread_mutex_lock(&all->lock);
	hold(all, lock, asked_ms);
	pthread_mutex_unlock(&all->lock);
}

void advisory_releasing(struct advisory *all, struct advisory_lock *lock, bool releasing)
{
	pthread_mutex_lock(&all->lock);
	lock->releasing = releasing;
	lock->expected &= !releasing;
	pthread_mutex_unlock(&all->lock);
}

static void drop(struct advisory *all, struct advisory_lock *take_lock, bool deleted)
{
	struct advisory_lock **at = &all->first;

	while (*at != take_lock)
		at = &(*at)->next;
	*at = take_lock->next;
	all->n--;
	all->dirty |= !deleted;
	free(take_lock);
	if (!deleted)
		all->shared->client->wake(all->shared);
}

void advisory_drop(struct advisory *all, struct advisory_lock *take_lock, bool deleted)
{
	pthread_mutex_lock(&all->lock);
	drop(all, take_lock, deleted);
	pthread_mutex_unlock(&all->lock);
}

void advisory_leave(struct advisory *all, const struct mysql_session *s)
{
	pthread_mutex_lock(&all->lock);
	for (struct advisory_lock *l; (l = find(all, s, NULL));)
		drop(all, l, false);
	pthread_mutex_unlock(&all->lock);
}

bool advisory_is_idle(struct advisory *all)
{
	pthread_mutex_lock(&all->lock);
	bool idle = !all->first && !all->dirty && !all->asks;
	pthread_mutex_unlock(&all->lock);
	return idle;
}

/* --- rows --- */

static void put_row(const struct advisory *all, const struct mysql_session *s, char *ret_row)
{
	snprintf(ret_row, LOCK_ROW_MAX, "%016" PRIx64 " %010" PRIu32 " %016" PRIx64, all->process,
		 s ? s->connection : 0, all->number);
}

void advisory_row(struct advisory *all, const struct mysql_session *s, char *ret_row)
{
	pthread_mutex_lock(&all->lock);
	all->number++;
	put_row(all, s, ret_row);
	pthread_mutex_unlock(&all->lock);
}

static const char *holder_process(const struct advisory *all, char *ret_text)
{
	snprintf(ret_text, LOCK_ROW_MAX, "%016" PRIx64, all->process);
	return ret_text;
}

static struct advisory_seen *seen_of(struct advisory *all, const char *name)
{
	for (unsigned i = 0; i < LOCKS_SEEN_MAX; i++)
		if (strcmp(all->seen[i].name, name) == 0)
			return &all->seen[i];
	struct advisory_seen *s = &all->seen[all->seen_next++ % LOCKS_SEEN_MAX];
	snprintf(s->name, sizeof s->name, "%s", name);
	s->row[0] = 0;
	return s;
}

static bool is_dead(struct advisory *all, const char *name, struct slice row, uint64_t now_ms)
{
	char text[LOCK_ROW_MAX], holder[LOCK_ROW_MAX];

	slice_copy(row, text, sizeof text);
	for (const struct advisory_lock *l = all->first; l; l = l->next) {
		put_row(all, l->session, holder);
		if (strcmp(l->name, name) == 0 && strncmp(text, holder, LOCK_HOLDER_BYTES) == 0)
			return false;
	}
	if (strncmp(text, holder_process(all, holder), 16) == 0)
		return true;
	struct advisory_seen *s = seen_of(all, name);
	if (strcmp(s->row, text) != 0) {
		memcpy(s->row, text, sizeof text);
		s->since_ms = now_ms;
	}
	return now_ms > s->since_ms + LOCKS_DEAD_MS;
}

bool advisory_is_dead(struct advisory *all, const char *name, struct slice row, uint64_t now_ms)
{
	pthread_mutex_lock(&all->lock);
	bool dead = is_dead(all, name, row, now_ms);
	pthread_mutex_unlock(&all->lock);
	return dead;
}

/* --- renewal --- */

static void ask(struct advisory *all, const char *sql, const struct value *values, uint64_t now_ms)
{
	all->asks = true;
	all->asked_ms = now_ms;
	all->found = 0;
	server_request_lock(&all->server_request, sql, values, 3);
}

/* It is sent with the lock held, so it precedes the request for any lock that it does not list. */
static void renew(struct advisory *all, uint64_t now_ms)
{
	char process[LOCK_ROW_MAX], number[17];

	snprintf(number, sizeof number, "%016" PRIx64, ++all->number);
	buf_clear(&all->names);
	buf_append(&all->names, ",", 1);
	for (struct advisory_lock *l = all->first; l; l = l->next) {
		buf_put_hex(&all->names, slice_str(l->name));
		buf_append(&all->names, ",", 1);
		l->expected = l->times > 0 && !l->releasing;
	}
	struct value values[] = {value_text(slice_str(holder_process(all, process))),
				 value_text(slice_str(number)), value_text(buf_slice(&all->names))};
	all->dirty = false;
	ask(all, "CLUSTER LOCK RENEW", values, now_ms);
}

static uint32_t count_expected(const struct advisory *all)
{
	uint32_t n = 0;

	for (const struct advisory_lock *l = all->first; l; l = l->next)
		n += l->expected;
	return n;
}

static void end_if_holder(struct mysql_session *s, void *advisory)
{
	struct advisory *all = advisory;
	bool holds = temporaries_live(s);

	pthread_mutex_lock(&all->lock);
	for (const struct advisory_lock *l = all->first; l && !holds; l = l->next)
		holds = l->session == s && l->times > 0;
	pthread_mutex_unlock(&all->lock);
	if (holds)
		s->client->kill(s);
}

static void end_sessions(struct advisory *all, const char *why)
{
	log_warn("mysql", "closing the connections that hold locks or temporary tables: %s", why);
	shared_visit(all->shared, NULL, end_if_holder, all);
}

/* --- the node's own lock --- */

void advisory_process_lock(const char *process, char *ret_name)
{
	/* Names from GET_LOCK are lower case, so this cannot collide with one. */
	snprintf(ret_name, LOCK_NAME_MAX, "Process %.16s", process);
}

static void take_own(struct advisory *all, struct advisory_lock *own, uint64_t now_ms)
{
	char row[LOCK_ROW_MAX];

	all->number++;
	put_row(all, NULL, row);
	struct value values[] = {value_text(slice_str(own->name)), value_text(slice_str(row)),
				 value_text(slice_str(""))};
	all->takes = true;
	ask(all, "CLUSTER LOCK TAKE", values, now_ms);
}

void advisory_live(struct advisory *all, bool lives, uint64_t now_ms)
{
	char process[LOCK_ROW_MAX], name[LOCK_NAME_MAX];
	bool lost = false;

	pthread_mutex_lock(&all->lock);
	struct advisory_lock *own = find(all, NULL, NULL);
	if (own && !lives && !all->takes) {
		drop(all, own, false);
	} else if (!own && lives) {
		advisory_process_lock(holder_process(all, process), name);
		add(all, NULL, name);
		all->wanted_ms = now_ms;
	} else if (own && own->times == 0 && now_ms - all->wanted_ms > LOCKS_LOST_MS) {
		lost = true;
		all->wanted_ms = now_ms;
	}
	pthread_mutex_unlock(&all->lock);
	if (lost)
		end_sessions(all, "no leader has registered them");
}

/* Returns why the locks are lost, or NULL. */
static const char *take_turn(struct advisory *all, uint64_t now_ms)
{
	struct advisory_lock *own = find(all, NULL, NULL);
	bool answered = atomic_load(&all->server_request.answered);
	const char *lost = NULL;

	if (all->takes && answered) {
		all->asks = all->takes = false;
		if (own && !all->failed && all->found == 1)
			hold(all, own, all->asked_ms);
	}
	if (all->asks && answered) {
		all->asks = false;
		all->dirty |= all->failed;
		if (!all->failed)
			all->renewed_ms = all->asked_ms;
		if (!all->failed && all->found < count_expected(all))
			lost = "other sessions have taken the locks";
	}
	if (!all->first && !all->dirty)
		return lost;
	if (own && own->times == 0 && !all->asks && now_ms - all->asked_ms > TAKE_MS)
		take_own(all, own, now_ms);
	if (now_ms > all->renewed_ms + LOCKS_LOST_MS && any_held(all)) {
		lost = "they could not be renewed in time";
		all->renewed_ms = now_ms; /* report the loss only once */
	}
	if (!all->asks && (all->dirty ? !all->failed || now_ms - all->asked_ms > 1000
				      : now_ms - all->asked_ms > LOCKS_RENEW_MS))
		renew(all, now_ms);
	return lost;
}

void advisory_turn(struct advisory *all, uint64_t now_ms)
{
	pthread_mutex_lock(&all->lock);
	const char *lost = take_turn(all, now_ms);
	pthread_mutex_unlock(&all->lock);
	if (lost)
		end_sessions(all, lost);
}
