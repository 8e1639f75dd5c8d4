#include "agent/mysql/session/temporary_cleanup.h"

#include "agent/mysql/session/session.h"
#include "common/clock.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#define LIST                                                                             \
	"SELECT name FROM sqlite_schema WHERE type='table' AND name>='" TEMPORARY_PREFIX \
	"' AND name<'drover_temp`'"
#define DROP_BYTES_MAX 1024
#define REQUEST_MS 10000

static void on_answer(void *ctx, int status, struct slice body)
{
	struct temporary_cleanup *all = ctx;

	buf_clear(&all->answer);
	if (!status)
		buf_append(&all->answer, body.p, body.n);
	atomic_store(&all->server_request.answered, true);
	all->shared->client->wake(all->shared); /* others may wait for the end of a lock */
}

void temporary_cleanup_init(struct temporary_cleanup *all, struct shared *shared)
{
	*all = (struct temporary_cleanup){.shared = shared};
	pthread_mutex_init(&all->lock, NULL);
	buf_init(&all->noted, CLEANUP_NAMES_BYTES_MAX);
	buf_init(&all->names, CLEANUP_NAMES_BYTES_MAX);
	buf_init(&all->drops, CLEANUP_NAMES_BYTES_MAX);
	buf_init(&all->answer, SQL_ANSWER_BYTES_MAX);
	server_request_init(&all->server_request, shared->service, SQL_REQUEST_BYTES_MAX,
			    REQUEST_MS, on_answer, all);
}

bool temporary_cleanup_is_idle(struct temporary_cleanup *all)
{
	pthread_mutex_lock(&all->lock);
	bool idle = all->step == CLEANUP_IDLE && all->noted.len == 0;
	pthread_mutex_unlock(&all->lock);
	return idle;
}

void temporary_cleanup_note(struct temporary_cleanup *all, const char *database)
{
	pthread_mutex_lock(&all->lock);
	const char *at = (const char *)all->noted.data;
	const char *end = at + all->noted.len;
	while (at < end && strcmp(at, database) != 0)
		at += strlen(at) + 1;
	/* If memory runs out, a routine check reaches the database later. */
	if (at == end)
		buf_append(&all->noted, database, strlen(database) + 1);
	pthread_mutex_unlock(&all->lock);
	all->shared->client->wake(all->shared);
}

void temporary_cleanup_suspect(struct temporary_cleanup *all, const char *database)
{
	pthread_mutex_lock(&all->lock);
	snprintf(all->suspect, sizeof all->suspect, "%s", database);
	all->suspect_ms = clock_mono_ms();
	pthread_mutex_unlock(&all->lock);
}

/* --- requests --- */

static void list(struct temporary_cleanup *all)
{
	struct sql_request head = {
		.namespace = slice_str(all->database), .mode = SQL_READ, .max_rows = SQL_ALL_ROWS};
	const char *sql = LIST;

	buf_clear(&all->names);
	buf_clear(&all->drops);
	all->at = 0;
	all->process[0] = 0;
	all->again = false;
	all->step = CLEANUP_LISTS;
	all->server_request.request.in_passing = all->in_turn;
	server_request_send(&all->server_request, &head, &sql, 1, NULL, 0);
}

static void see(struct temporary_cleanup *all)
{
	char name[LOCK_NAME_MAX];

	advisory_process_lock(all->process, name);
	struct value value = value_text(slice_str(name));
	all->step = CLEANUP_SEES;
	server_request_lock(&all->server_request, "CLUSTER LOCK SEE", &value, 1);
}

/* Writes DROP TABLE for as many tables as fit in a request, and removes them from the list. */
static void drop(struct temporary_cleanup *all)
{
	struct sql_request head = {.namespace = slice_str(all->database),
				   .mode = SQL_WRITE,
				   .flags = SQL_DEFINE | SQL_NO_FOREIGN_KEYS};
	char *statements[CLEANUP_DROPS_MAX];
	uint32_t n = 0;

	while (n < CLEANUP_DROPS_MAX && all->drops.len) {
		const char *name = (const char *)all->drops.data + all->drops.len - 1;
		while (name > (const char *)all->drops.data && name[-1])
			name--;
		struct buf sql;
		buf_init(&sql, DROP_BYTES_MAX);
		buf_put_text(&sql, "DROP TABLE IF EXISTS ");
		my_name_print(slice_str(name), &sql);
		if (buf_ok(&sql) && (statements[n] = strdup(buf_str(&sql))))
			n++;
		buf_done(&sql);
		buf_cut(&all->drops, (size_t)(name - (const char *)all->drops.data));
	}
	all->step = CLEANUP_DROPS;
	server_request_send(&all->server_request, &head, (const char *const *)statements, n, NULL,
			    0);
	while (n > 0)
		free(statements[--n]);
}

/* --- choosing the tables to drop --- */

struct ownership {
	struct slice table;
	uint32_t session_id;
	bool owned, waits;
};

static void check_owner(struct mysql_session *s, void *ownership)
{
	struct ownership *o = ownership;

	if (s->id != o->session_id)
		return;
	o->owned = !temporaries_dropped(&s->temporaries, o->table);
	/* The open transaction may have rows in it, unless it is a lock. */
	o->waits = !o->owned && !temporary_is_lock(o->table) &&
		   (s->client->on_other_thread(s) || session_is_busy(s) || s->open);
}

/* Has one of this node's sessions abandoned the table? */
static bool is_left(struct temporary_cleanup *all, const char *name)
{
	struct ownership o = {.table = slice_str(name),
			      .session_id =
				      (uint32_t)strtoul(name + TEMPORARY_CONNECTION_AT, NULL, 16)};

	shared_visit(all->shared, NULL, check_owner, &o);
	all->again |= o.waits;
	return !o.owned && !o.waits;
}

/* Decides which tables to drop, from `at` on, until it must query whether a process is alive. */
static void judge(struct temporary_cleanup *all)
{
	uint64_t own = all->shared->advisory.process;

	while (all->at < all->names.len) {
		const char *name = (const char *)all->names.data + all->at;
		const char *process = name + TEMPORARY_PROCESS_AT;
		size_t n = strlen(name);
		bool left = n <= TEMPORARY_NAME_AT;
		if (!left && strtoull(process, NULL, 16) == own) {
			left = is_left(all, name);
		} else if (!left) {
			if (strncmp(all->process, process, 16) != 0) {
				snprintf(all->process, sizeof all->process, "%.16s", process);
				see(all);
				return;
			}
			left = !all->lives;
		}
		if (left)
			buf_append(&all->drops, name, n + 1);
		all->at += n + 1;
	}
	if (all->drops.len)
		drop(all);
	else
		all->step = CLEANUP_IDLE;
}

/* --- answers --- */

static void take_names(struct temporary_cleanup *all, const struct sql_answer *a)
{
	struct sql_result r;

	if (!sql_first_rows(a, &r) || r.columns_n != 1)
		return;
	for (uint64_t i = 0; i < r.rows_n; i++) {
		struct value v = value_get(&r.values);
		buf_append(&all->names, v.s.p, v.type == VALUE_TEXT ? v.s.n : 0);
		buf_append(&all->names, "", 1);
	}
	if (!buf_ok(&all->names))
		buf_clear(&all->names);
}

/* A hash of the names of the tables that the process has in this database. */
static uint64_t tables_hash(const struct temporary_cleanup *all)
{
	uint64_t hash = 0;

	for (size_t at = 0, n; at < all->names.len; at += n + 1) {
		const char *name = (const char *)all->names.data + at;
		n = strlen(name);
		if (n > TEMPORARY_NAME_AT &&
		    strncmp(name + TEMPORARY_PROCESS_AT, all->process, 16) == 0)
			hash ^= XXH3_64bits(name, n);
	}
	return hash;
}

static bool lives(struct temporary_cleanup *all, const struct sql_answer *a, uint64_t now_ms)
{
	struct slice row = {0};
	struct sql_result r;
	char name[LOCK_NAME_MAX], tables[LOCK_ROW_MAX];

	if (sql_first_rows(a, &r) && r.rows_n == 1) {
		struct value v = value_get(&r.values);
		row = v.type == VALUE_TEXT ? v.s : row;
	}
	advisory_process_lock(all->process, name);
	/* A live process also has no lock while its tables are new, which can happen repeatedly. It
	 * counts as dead only if its set of tables stays the same throughout. */
	if (!row.p) {
		size_t n = strlen(name);
		snprintf(name + n, sizeof name - n, " %s", all->database);
		snprintf(tables, sizeof tables, "tables %" PRIx64, tables_hash(all));
		row = slice_str(tables);
	}
	return !advisory_is_dead(&all->shared->advisory, name, row, now_ms);
}

static void take_answer(struct temporary_cleanup *all, uint64_t now_ms)
{
	struct sql_answer a;
	bool good = sql_answer_decode(buf_slice(&all->answer), &a) && a.status == 0;

	all->server_request.request.in_passing = false;
	if (all->step == CLEANUP_LISTS) {
		if (good)
			take_names(all, &a);
	} else if (all->step == CLEANUP_SEES) {
		all->lives = !good || lives(all, &a, now_ms);
	} else {
		all->again |= !good;
	}
	buf_clear(&all->answer);
	judge(all);
	if (all->step == CLEANUP_IDLE && all->again) {
		temporary_cleanup_note(all, all->database);
		all->begin_ms = now_ms + CLEANUP_AGAIN_MS;
	}
}

static bool choose_in_turn(struct temporary_cleanup *all)
{
	struct buf names;
	size_t at = 0;

	buf_init(&names, CLEANUP_NAMES_BYTES_MAX);
	if (local_namespaces(all->shared->service, &names, NULL) < 0)
		buf_clear(&names);
	for (size_t i = 0; i < all->next && at < names.len; i++)
		at += strlen((const char *)names.data + at) + 1;
	bool found = at < names.len;
	all->next = found ? all->next + 1 : 0;
	if (found)
		snprintf(all->database, sizeof all->database, "%s", (const char *)names.data + at);
	buf_done(&names);
	return found;
}

/* The next database; false: none is due. The caller holds the lock. */
static bool choose(struct temporary_cleanup *all, uint64_t now_ms)
{
	all->in_turn = false;
	if (all->noted.len && now_ms >= all->begin_ms) {
		size_t n = strlen((const char *)all->noted.data) + 1;
		memcpy(all->database, all->noted.data, n);
		memmove(all->noted.data, all->noted.data + n, all->noted.len - n);
		buf_cut(&all->noted, all->noted.len - n);
		return true;
	}
	if (now_ms - all->looked_ms < CLEANUP_LOOK_MS)
		return false;
	all->looked_ms = now_ms;
	if (all->suspect[0] && now_ms < all->suspect_ms + CLEANUP_SUSPECT_MS) {
		memcpy(all->database, all->suspect, sizeof all->database);
		return true;
	}
	all->in_turn = true;
	return choose_in_turn(all);
}

static void find_live(struct mysql_session *s, void *any)
{
	*(bool *)any |= temporaries_live(s);
}

void temporary_cleanup_turn(struct temporary_cleanup *all, uint64_t now_ms)
{
	if (now_ms - all->lived_ms >= 1000) {
		bool any = false;
		all->lived_ms = now_ms;
		shared_visit(all->shared, NULL, find_live, &any);
		advisory_live(&all->shared->advisory, any, now_ms);
	}
	if (all->step != CLEANUP_IDLE && atomic_load(&all->server_request.answered))
		take_answer(all, now_ms);
	if (all->step != CLEANUP_IDLE ||
	    !local_feature_on(all->shared->service, FEATURE_MYSQL_FUNCTIONS))
		return;
	pthread_mutex_lock(&all->lock);
	bool due = choose(all, now_ms);
	pthread_mutex_unlock(&all->lock);
	if (due)
		list(all);
}
