#include "agent/mysql/event/runner.h"

#include "agent/mysql/event/request.h"
#include "agent/mysql/session/session.h"
#include "agent/request/base/sessions.h"
#include "common/json.h"
#include "common/log.h"
#include "common/mysql/condition.h"
#include "common/proto/relay.h"
#include "common/thread.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define TURN_MS 200
#define CLEANUP_MS 5000
#define IDS_N (RELAY_ID_FIRST / 4) /* its connection ids lie just below those of proxies */

struct runner {
	struct shared shared; /* first, for runner_of() */
	struct shared_loop loop;
	struct runners *all;
	sem_t wake;
	atomic_bool busy;

	/* Set by runner_start(). */
	json_t *row;
	const char *database, *name, *definer; /* in `row` */
	struct buf settings, block;
	uint16_t collation;
	char version[EVENT_VERSION_BYTES];
	json_int_t occurrence_s, token;

	struct mysql_session session;
	atomic_bool answered, killed;
	bool claimed;
	uint64_t renewed_ms, turned_ms; /* clock_boot_ms() */
	struct err error;
};

/* --- in place of a client --- */

static struct runner *runner_of(struct mysql_session *s)
{
	return (struct runner *)s->shared;
}

static void on_ok(struct mysql_session *s, uint64_t affected, uint64_t last_id, bool more)
{
	(void)s, (void)affected, (void)last_id, (void)more;
}

static void on_error(struct mysql_session *s, unsigned number, const char *state, const char *text)
{
	if (!runner_of(s)->error.code)
		my_refuse(&runner_of(s)->error, number, state, "%s", text);
}

static int on_result(struct mysql_session *s, const struct client_result *r, struct err *e)
{
	(void)s, (void)e;
	return r->continued || r->continues;
}

static void request_file(struct mysql_session *s, struct slice name)
{
	(void)name;
	on_error(s, 1314, "0A000", "LOAD DATA is not allowed in events");
}

static void close_cursor(struct mysql_prepared *p)
{
	(void)p;
}

static void ignore(struct mysql_session *s)
{
	(void)s;
}

static size_t unsent_bytes(struct mysql_session *s)
{
	(void)s;
	return 0;
}

static bool hung_up(struct mysql_session *s, bool despite_input)
{
	(void)despite_input;
	return s->lost;
}

static bool on_other_thread(struct mysql_session *s)
{
	return s->state == SESSION_WAITS;
}

static void wake(struct shared *shared)
{
	sem_post(&((struct runner *)shared)->wake);
}

/* Any thread. */
static void kill_run(void *runner)
{
	struct runner *r = runner;

	r->killed = true;
	r->session.stop = true;
	sem_post(&r->wake);
}

static void kill_session(struct mysql_session *s)
{
	kill_run(runner_of(s));
}

static const struct session_client client = {
	.ok = on_ok,
	.error = on_error,
	.result = on_result,
	.request_file = request_file,
	.close_cursor = close_cursor,
	.variables_changed = ignore,
	.repeat_command = ignore,
	.unsent_bytes = unsent_bytes,
	.hung_up = hung_up,
	.on_other_thread = on_other_thread,
	.kill = kill_session,
	.end_sleep = ignore, /* no other session shares its loop */
	.wake = wake,
};

/* --- the claim --- */

static json_int_t now_s(void)
{
	return (json_int_t)(clock_wall_us() / 1000000);
}

static bool is_silent(const struct runner *r)
{
	return clock_boot_ms() - r->renewed_ms > RUNNER_SILENT_MS;
}

/* Changes the event's row, and learns whether this run has the claim. false: no response. */
static bool change(struct runner *r, const char *sql, json_t *take_expect, json_t *take_set)
{
	uint64_t sent_ms = clock_boot_ms();

	json_object_set_new(take_set, "beat", json_integer((json_int_t)sent_ms));
	json_t *row = event_request_change(r->all->service, sql, r->row, take_expect, take_set);
	if (!row)
		return false;
	r->claimed = json_field_int(row, "token") == r->token &&
		     strcmp(json_field_text(row, "state"), "running") == 0;
	if (r->claimed)
		r->renewed_ms = json_field_count(row, "beat");
	json_decref(row);
	return true;
}

static bool is_anonymous(const struct runner *r)
{
	return json_is_true(json_object_get(json_object_get(r->row, "versions"), r->version));
}

static bool claim(struct runner *r)
{
	json_int_t runs = json_field_int(r->row, "runs");

	return change(
		r, "CLUSTER EVENT CLAIM",
		json_pack("{s:I,s+:b}", "runs", runs, "versions.", r->version, is_anonymous(r)),
		json_pack("{s:I,s:I,s:I,s:s,s:s,s:s,s:s,s:I,s:n}", "runs", runs + 1, "occurrence",
			  r->occurrence_s, "token", r->token, "state", "running", "name", r->name,
			  "definer", r->definer, "node", r->shared.conf->name, "started", now_s(),
			  "finished"));
}

/* Stores the run's outcome in the event's row, even if the scheduler has marked the run as lost. */
static bool record(struct runner *r)
{
	bool failed = r->error.code;

	return change(r, "CLUSTER EVENT UPDATE", json_pack("{s:I}", "token", r->token),
		      json_pack("{s:s?,s:s,s:I,s:I,s:o?,s:o?}", "failed_as",
				failed ? r->definer : NULL, "state",
				failed ? "failed" : "succeeded", "finished", now_s(), "failures",
				(json_int_t)json_field_int(r->row, "failures") + failed, "errno",
				failed ? json_integer(r->error.detail.number) : NULL, "error",
				failed ? json_text(slice_str(r->error.text)) : NULL));
}

static void retry(struct runner *r, bool (*request)(struct runner *r))
{
	while (!request(r) && !is_silent(r) && !r->all->interrupt)
		usleep(TURN_MS * 1000);
}

/* --- the session; these hold the loop's lock --- */

/* Renews the claim and the session's locks, and removes its unused temporary tables. */
static void turn(struct runner *r)
{
	shared_unlock(&r->loop);
	if (r->claimed && clock_boot_ms() - r->renewed_ms > RUNNER_BEAT_MS)
		change(r, "CLUSTER EVENT UPDATE", json_pack("{s:I}", "token", r->token),
		       json_object());
	advisory_turn(&r->shared.advisory, clock_mono_ms());
	temporary_cleanup_turn(&r->shared.cleanup, clock_mono_ms());
	r->turned_ms = clock_boot_ms();
	shared_lock(&r->loop);
}

static void check_interrupted(struct runner *r)
{
	struct mysql_session *s = &r->session;
	const char *why =
		r->killed	    ? "The run was killed, or its definer's account was changed"
		: r->all->interrupt ? "The run was interrupted because its node is stopping"
		: !r->claimed || is_silent(r)
			? "The run was interrupted because its node lost contact with the cluster"
			: NULL;

	if (!why || s->lost)
		return;
	on_error(s, 1317, "70100", why);
	s->lost = true;
	s->stop = true;
	if (s->state == SESSION_SUBMITS || s->state == SESSION_SLEEPS)
		s->state = SESSION_IDLE;
}

static void on_answer(void *runner, int status, struct slice body)
{
	struct runner *r = runner;

	session_answered(&r->session, status, body);
	r->answered = true;
	sem_post(&r->wake);
}

/* Does what the session asks for (session.h) until it is idle. */
static void drive(struct runner *r)
{
	struct mysql_session *s = &r->session;

	while (s->state != SESSION_IDLE) {
		if (clock_boot_ms() - r->turned_ms >= TURN_MS)
			turn(r);
		check_interrupted(r);
		session_update_list(s);
		uint64_t sleep_ms = clock_elapsed(clock_mono_ms(), s->wake_ms);
		if (s->state == SESSION_SUBMITS)
			session_submit(s, on_answer, r);
		else if (s->state == SESSION_MOVES)
			session_continue(s);
		else if (s->state == SESSION_WAITS && !atomic_exchange(&r->answered, false))
			event_request_wait(&r->wake, TURN_MS);
		else if (s->state == SESSION_SLEEPS && sleep_ms)
			event_request_wait(&r->wake, sleep_ms < TURN_MS ? sleep_ms : TURN_MS);
		else if (s->state != SESSION_IDLE)
			session_resume(s);
	}
}

static void execute(struct runner *r, const struct buf *sql)
{
	if (r->error.code)
		return;
	session_new_command(&r->session);
	session_query(&r->session, buf_slice(sql));
	drive(r);
}

/* A definer without an account is accepted only while such a client could log in. */
static int log_in(struct runner *r, struct err *e)
{
	struct mysql_session *s = &r->session;
	struct service *svc = r->all->service;
	char name[USER_MAX], other[ACCOUNT_MAX];

	slice_copy(account_name(r->definer), name, sizeof name);
	snprintf(s->user, sizeof s->user, "%s@%s", name, account_host(r->definer));
	snprintf(s->account, sizeof s->account, "%s", r->definer);
	s->is_event = true;
	session_claim(s->listed, users_stamp(svc->users, s->account) ? svc->users : NULL,
		      s->account);
	if (!users_role(svc->users, s->account, &s->role)) {
		if (!is_anonymous(r) || !svc->conf->anonymous_loopback ||
		    users_match(svc->users, name, "127.0.0.1", other))
			return my_refuse(e, 1449, "HY000",
					 "The definer %s has no account; create it, or use "
					 "ALTER DEFINER = account EVENT name ENABLE",
					 s->user);
		s->role = LINK_ROLE_ADMIN;
	}
	session_identify(s->listed, s->identity.client, s->connection, &s->in_transaction);
	if (!session_admit(s->listed, svc->users) ||
	    !(local_privileges(svc, s->account, slice_str(r->database), s->role) & PRIVILEGE_EVENT))
		return my_refuse(e, 1044, "42000",
				 "Access denied for user '%s' to database '%s': EVENT is needed",
				 s->user, r->database);
	return 0;
}

static void run_session(struct runner *r)
{
	struct mysql_session *s = &r->session;

	memset(s, 0, sizeof *s);
	r->shared.last_id = (uint32_t)(RELAY_ID_FIRST - 2 - r->all->runs++ % IDS_N);
	session_init(s, &r->loop, "event scheduler");
	s->listed = session_open(r->all->service->sessions, "mysql", s->host, kill_run, r);
	s->block_collation = r->collation;
	snprintf(s->database, sizeof s->database, "%s", r->database);
	session_follow_settings(s);
	variables_begin(&s->variables, &r->loop.globals);
	log_in(r, &r->error);
	execute(r, &r->settings);
	execute(r, &r->block);
	if (s->open)
		on_error(s, 1402, "XA100",
			 "The run ended without COMMIT, so its transaction was rolled back");
	session_close(s->listed);
	s->listed = NULL;
	s->lost = true;
	while (session_abandon(s))
		drive(r);
	session_done(s);
}

/* Releases the session's named locks and temporary tables. If that takes too long, they expire as
 * those of a dead node do. No response may be left for the next run, which would take it for new.
 */
static void clean_up(struct runner *r)
{
	uint64_t until_ms = clock_mono_ms() + CLEANUP_MS;

	while (!shared_leave(&r->shared, clock_mono_ms()) &&
	       (clock_mono_ms() < until_ms || r->shared.cleanup.step != CLEANUP_IDLE)) {
		r->shared.cleanup.looked_ms = clock_mono_ms(); /* skip the periodic checks */
		turn(r);
		event_request_wait(&r->wake, 5);
	}
}

static void *run(void *runner)
{
	struct runner *r = runner;
	struct runners *all = r->all;

	retry(r, claim);
	if (r->claimed) {
		shared_lock(&r->loop);
		run_session(r);
		clean_up(r);
		shared_unlock(&r->loop);
		if (r->error.code) {
			all->failures++;
			log_warn("scheduler", "event %s.%s failed with error %u: %s", r->database,
				 r->name, r->error.detail.number, r->error.text);
		}
		retry(r, record);
	}
	r->busy = false;
	all->busy_n--;
	sem_post(&all->wake);
	return NULL;
}

struct runner *runner_new(struct runners *all)
{
	struct runner *r = calloc(1, sizeof *r);

	if (!r)
		return NULL;
	r->all = all;
	sem_init(&r->wake, 0, 0);
	buf_init(&r->settings, SQL_REQUEST_BYTES_MAX);
	buf_init(&r->block, SQL_REQUEST_BYTES_MAX);
	shared_init(&r->shared, all->service, all->service->conf, &client);
	shared_add_loop(&r->shared, &r->loop);
	return r;
}

/* Reads are linearizable, since the last run may have been on another node. */
static void print_settings(const struct event *event, struct buf *b)
{
	buf_printf(b,
		   "SET drover_read_consistency = 'linearizable', collation_connection = '%s', "
		   "autocommit = 1, transaction_read_only = 0, sql_mode = ",
		   collation_of(event->attributes.connection)->name);
	my_text_print(event->sql_mode, b);
	buf_put_text(b, ", time_zone = ");
	my_text_print(event->time_zone, b);
}

int runner_start(struct runner *r, const json_t *row, const struct event *event,
		 int64_t occurrence_s, struct err *e)
{
	json_decref(r->row);
	r->row = json_deep_copy(row);
	buf_clear(&r->settings);
	buf_clear(&r->block);
	print_settings(event, &r->settings);
	event_print_block(event, &r->block);
	if (json_object_set_new(r->row, "name", json_text(event->name)) ||
	    json_object_set_new(r->row, "definer",
				json_text(slice_str(event->attributes.definer))) ||
	    !buf_ok(&r->settings) || !buf_ok(&r->block))
		return err_set(e, ERR_NOMEM, "out of memory");
	r->database = json_field_text(r->row, "database");
	r->name = json_field_text(r->row, "name");
	r->definer = json_field_text(r->row, "definer");
	event_version(event, r->version);
	r->collation = event->attributes.database;
	r->occurrence_s = occurrence_s;
	randombytes_buf(&r->token, sizeof r->token);
	r->error = (struct err){0};
	r->killed = r->claimed = false;
	r->renewed_ms = r->turned_ms = clock_boot_ms();
	r->busy = true;
	r->all->busy_n++;
	int rc = thread_spawn(NULL, "event", run, r, e);
	if (rc < 0) {
		r->busy = false;
		r->all->busy_n--;
	}
	return rc;
}

const json_t *runner_row(const struct runner *r)
{
	return r && r->busy ? r->row : NULL;
}
