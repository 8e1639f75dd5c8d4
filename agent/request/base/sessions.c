#include "agent/request/base/sessions.h"

#include "agent/members/users.h"
#include "agent/store/transaction/inspect.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/utf8.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define NOBODYS UINT64_MAX /* the stamp of a user who does not exist */

struct listed_session {
	struct sessions *list;
	struct listed_session *next, *previous;
	uint64_t id, since_ms, statements;
	const char *protocol;
	char host[64];
	void (*kill)(void *ctx);
	void *ctx;
	pthread_mutex_t lock; /* guards the following fields */
	char user[ACCOUNT_MAX];
	uint64_t stamp;		 /* users_stamp() when the login began; 0: no login is needed */
	struct conf_user by_key; /* role 0: it has not logged in that way */
	bool admitted;
	uint64_t client, transaction_since_ms;
	uint32_t connection;
	const atomic_bool *in_transaction;
	atomic_bool *stop; /* NULL: it is not a proxy's */
	enum isolation level;
	bool read_only;
	uint64_t statement_since_ms; /* 0: no statement is running */
	size_t statement_n;
	char statement[SESSION_STATEMENT_MAX];
};

struct sessions {
	pthread_mutex_t lock; /* guards the list; held while `kill` is called */
	uint64_t ids;
	struct listed_session *first;
};

struct sessions *sessions_list_new(void)
{
	struct sessions *s = calloc(1, sizeof *s);

	if (s)
		pthread_mutex_init(&s->lock, NULL);
	return s;
}

struct listed_session *session_open(struct sessions *list, const char *protocol, const char *host,
				    void (*kill)(void *ctx), void *ctx)
{
	struct listed_session *s = calloc(1, sizeof *s);

	if (!s)
		return NULL;
	s->list = list;
	s->protocol = protocol;
	s->kill = kill;
	s->ctx = ctx;
	s->since_ms = clock_mono_ms();
	snprintf(s->host, sizeof s->host, "%s", host);
	pthread_mutex_init(&s->lock, NULL);
	pthread_mutex_lock(&list->lock);
	s->id = ++list->ids;
	s->next = list->first;
	if (s->next)
		s->next->previous = s;
	list->first = s;
	pthread_mutex_unlock(&list->lock);
	return s;
}

void session_claim(struct listed_session *s, struct users *users, const char *user)
{
	if (!s)
		return;
	pthread_mutex_lock(&s->lock);
	snprintf(s->user, sizeof s->user, "%s", user);
	s->stamp = users ? users_stamp(users, s->user) : 0;
	if (users && s->stamp == 0)
		s->stamp = NOBODYS;
	s->by_key.role = 0;
	s->admitted = false;
	pthread_mutex_unlock(&s->lock);
}

void session_claim_key(struct listed_session *s, const struct conf_user *user)
{
	if (!s)
		return;
	session_claim(s, NULL, user->name);
	pthread_mutex_lock(&s->lock);
	s->by_key = *user;
	pthread_mutex_unlock(&s->lock);
}

/* The caller holds the lock. */
static bool is_outdated(const struct listed_session *s, struct users *users)
{
	struct conf_user now;

	if (s->admitted && s->by_key.role)
		return !users_find(users, s->by_key.name, &now) || now.role != s->by_key.role ||
		       memcmp(now.key, s->by_key.key, sizeof now.key) != 0;
	return s->admitted && s->stamp && users_stamp(users, s->user) != s->stamp;
}

bool session_admit(struct listed_session *s, struct users *users)
{
	if (!s)
		return true;
	/* Admit first, then check: a change is seen here, or by sessions_judge, which runs after
	 * it. */
	pthread_mutex_lock(&s->lock);
	s->admitted = true;
	s->admitted = !is_outdated(s, users);
	bool admitted = s->admitted;
	pthread_mutex_unlock(&s->lock);
	return admitted;
}

void session_leave(struct listed_session *s)
{
	if (!s)
		return;
	pthread_mutex_lock(&s->lock);
	s->admitted = false;
	pthread_mutex_unlock(&s->lock);
}

void session_identify(struct listed_session *s, uint64_t client, uint32_t connection,
		      const atomic_bool *in_transaction)
{
	if (!s)
		return;
	pthread_mutex_lock(&s->lock);
	s->client = client;
	s->connection = connection;
	s->in_transaction = in_transaction;
	pthread_mutex_unlock(&s->lock);
}

void session_set_proxied(struct listed_session *s, atomic_bool *stop)
{
	if (!s)
		return;
	pthread_mutex_lock(&s->lock);
	s->stop = stop;
	pthread_mutex_unlock(&s->lock);
}

void session_begin_transaction(struct listed_session *s, enum isolation level, bool read_only)
{
	if (!s)
		return;
	pthread_mutex_lock(&s->lock);
	s->transaction_since_ms = clock_mono_ms();
	s->level = level;
	s->read_only = read_only;
	pthread_mutex_unlock(&s->lock);
}

void session_begin(struct listed_session *s, struct slice statement)
{
	if (!s)
		return;
	pthread_mutex_lock(&s->lock);
	s->statement_since_ms = clock_mono_ms();
	s->statement_n = statement.n < sizeof s->statement ? statement.n : sizeof s->statement;
	if (s->statement_n)
		memcpy(s->statement, statement.p, s->statement_n);
	s->statements++;
	pthread_mutex_unlock(&s->lock);
}

bool session_runs(struct listed_session *s)
{
	if (!s)
		return false;
	pthread_mutex_lock(&s->lock);
	bool runs = s->statement_since_ms != 0;
	pthread_mutex_unlock(&s->lock);
	return runs;
}

void session_end(struct listed_session *s)
{
	if (!s)
		return;
	pthread_mutex_lock(&s->lock);
	s->statement_since_ms = 0;
	pthread_mutex_unlock(&s->lock);
}

void session_close(struct listed_session *s)
{
	if (!s)
		return;
	pthread_mutex_lock(&s->list->lock);
	if (s->previous)
		s->previous->next = s->next;
	else
		s->list->first = s->next;
	if (s->next)
		s->next->previous = s->previous;
	pthread_mutex_unlock(&s->list->lock);
	pthread_mutex_destroy(&s->lock);
	free(s);
}

unsigned sessions_running(struct sessions *list, const char *protocol)
{
	unsigned n = 0;

	pthread_mutex_lock(&list->lock);
	for (struct listed_session *s = list->first; s; s = s->next)
		n += strcmp(s->protocol, protocol) == 0 && session_runs(s);
	pthread_mutex_unlock(&list->lock);
	return n;
}

bool sessions_kill(struct sessions *list, uint64_t id)
{
	pthread_mutex_lock(&list->lock);
	struct listed_session *s = list->first;
	while (s && s->id != id)
		s = s->next;
	if (s)
		s->kill(s->ctx);
	pthread_mutex_unlock(&list->lock);
	return s != NULL;
}

static bool is_in_transaction(const struct listed_session *s)
{
	return s->in_transaction && atomic_load(s->in_transaction);
}

bool sessions_kill_transaction(struct sessions *list, json_int_t id)
{
	bool found = false;

	pthread_mutex_lock(&list->lock);
	for (struct listed_session *s = list->first; s && !found; s = s->next) {
		pthread_mutex_lock(&s->lock);
		found = (is_in_transaction(s) || s->statement_since_ms) &&
			inspect_id(s->client) == id;
		pthread_mutex_unlock(&s->lock);
		if (found)
			s->kill(s->ctx);
	}
	pthread_mutex_unlock(&list->lock);
	return found;
}

bool sessions_kill_proxied(struct sessions *list, struct session_target target, bool *ret_refused)
{
	bool killed = false;

	pthread_mutex_lock(&list->lock);
	for (struct listed_session *s = list->first; s && target.connection && !killed;
	     s = s->next) {
		pthread_mutex_lock(&s->lock);
		if (s->stop && s->connection == target.connection) {
			killed = !target.user.n ||
				 slice_eq_nocase(target.user, account_name(s->user));
			*ret_refused = !killed;
		}
		if (killed)
			atomic_store(s->stop, true); /* the session's next command clears it */
		pthread_mutex_unlock(&s->lock);
		if (killed && !target.only_query)
			s->kill(s->ctx);
	}
	pthread_mutex_unlock(&list->lock);
	return killed;
}

void sessions_judge(struct sessions *list, struct users *users)
{
	pthread_mutex_lock(&list->lock);
	for (struct listed_session *s = list->first; s; s = s->next) {
		pthread_mutex_lock(&s->lock);
		bool out = is_outdated(s, users);
		s->admitted = s->admitted && !out;
		if (out)
			log_info(s->protocol,
				 "closed the connection of '%s' from %s: the password or "
				 "privileges changed",
				 s->user, s->host);
		pthread_mutex_unlock(&s->lock);
		if (out)
			s->kill(s->ctx);
	}
	pthread_mutex_unlock(&list->lock);
}

/* Cuts the text at words that may be followed by a password. */
static size_t without_password(const char *text, size_t n)
{
	static const char *const words[] = {"password", "identified"};

	for (size_t i = 0; i < n; i++) {
		for (int k = 0; k < 2; k++) {
			if (n - i >= strlen(words[k]) &&
			    strncasecmp(text + i, words[k], strlen(words[k])) == 0)
				return i;
		}
	}
	return n;
}

size_t session_shown(const char *text, size_t n)
{
	n = without_password(text, n < SESSION_STATEMENT_MAX ? n : SESSION_STATEMENT_MAX);
	while (n > 0 && ((uint8_t)text[n - 1] & 0xc0) == 0x80) /* no partial characters */
		n--;
	return n;
}

void session_statement(struct listed_session *s, char *ret_text)
{
	*ret_text = 0;
	if (!s)
		return;
	pthread_mutex_lock(&s->lock);
	size_t n =
		utf8_sound(slice_of(s->statement, without_password(s->statement, s->statement_n)));
	snprintf(ret_text, SESSION_STATEMENT_MAX + 1, "%.*s", (int)n, s->statement);
	pthread_mutex_unlock(&s->lock);
}

/* Cut at a character boundary, since JSON needs valid UTF-8. */
static json_t *statement_json(const struct listed_session *s)
{
	size_t n = without_password(s->statement, s->statement_n);
	json_t *text = json_stringn(s->statement, n);

	for (int i = 0; i < 3 && !text && n > 0; i++)
		text = json_stringn(s->statement, --n);
	return text ? text : json_string("(not UTF-8)");
}

static json_t *session_json(struct listed_session *s)
{
	pthread_mutex_lock(&s->lock);
	uint64_t now_ms = clock_mono_ms(); /* read under the lock, so not before s's timestamps */
	bool runs = s->statement_since_ms != 0;
	json_t *o = json_pack(
		"{s:I,s:s,s:s%,s:s,s:s,s:f,s:I,s:o,s:o}", "id", (json_int_t)s->id, "protocol",
		s->protocol, "user", s->user, account_name(s->user).n, "account", s->user, "host",
		s->host, "seconds", (double)(now_ms - s->since_ms) / 1000.0, "statements",
		(json_int_t)s->statements, "statement", runs ? statement_json(s) : json_null(),
		"running_ms",
		runs ? json_integer((json_int_t)(now_ms - s->statement_since_ms)) : json_null());
	pthread_mutex_unlock(&s->lock);
	return o;
}

json_t *sessions_json(struct sessions *list)
{
	json_t *rows = json_array();

	pthread_mutex_lock(&list->lock);
	for (struct listed_session *s = list->first; s; s = s->next)
		json_array_append_new(rows, session_json(s));
	pthread_mutex_unlock(&list->lock);
	return rows;
}

/* The caller holds the lock. NULL: it is not active. */
static json_t *active_json(const struct listed_session *s)
{
	static const char *const levels[] = {[ISOLATION_READ_COMMITTED] = "READ COMMITTED",
					     [ISOLATION_REPEATABLE_READ] = "REPEATABLE READ",
					     [ISOLATION_SERIALIZABLE] = "SERIALIZABLE"};
	bool open = is_in_transaction(s);
	uint64_t since_ms = open ? s->transaction_since_ms : s->statement_since_ms;

	if (!since_ms)
		return NULL;
	return json_pack("{s:I,s:I,s:o*,s:s,s:s%,s:s,s:s,s:s*,s:b,s:s,s:I,s:o}", "id",
			 inspect_id(s->client), "session", (json_int_t)s->id, "connection_id",
			 s->connection ? json_integer(s->connection) : NULL, "protocol",
			 s->protocol, "user", s->user, account_name(s->user).n, "account", s->user,
			 "host", s->host, "isolation", open ? levels[s->level] : NULL, "read_only",
			 open && s->read_only, "state", s->statement_since_ms ? "running" : "idle",
			 "age_ms", (json_int_t)(clock_mono_ms() - since_ms), "statement",
			 statement_json(s));
}

json_t *sessions_active_json(struct sessions *list)
{
	json_t *rows = json_array();

	pthread_mutex_lock(&list->lock);
	for (struct listed_session *s = list->first; s; s = s->next) {
		pthread_mutex_lock(&s->lock);
		json_array_append_new(rows, active_json(s));
		pthread_mutex_unlock(&s->lock);
	}
	pthread_mutex_unlock(&list->lock);
	return rows;
}
