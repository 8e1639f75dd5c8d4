#include "agent/store/namespace/namespace.h"

#include "agent/store/namespace/state.h"
#include "agent/store/schema/automerge.h"
#include "agent/store/schema/gate.h"
#include "agent/store/sqlite/layer.h"
#include "agent/store/sqlite/frames.h"
#include "agent/store/sqlite/wal_tail.h"
#include "common/clock.h"
#include "common/disk_wait.h"
#include "common/invariant.h"
#include "common/log.h"
#include "common/mark.h"
#include "common/sqlite/stored_schema.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OFFLOAD_COURTEOUS_MS 1 /* offloaded writes are slow: lower their priority at once */
/* A generous estimate of what a checkpoint copies while it holds the writer. */
#define GATE_COPIES_BYTES (32u << 20)

static const char *const sql_texts[SQL_N] = {
	[SQL_BEGIN] = "BEGIN IMMEDIATE",
	[SQL_COMMIT] = "COMMIT",
	[SQL_ROLLBACK] = "ROLLBACK",
	[SQL_SAVEPOINT] = "SAVEPOINT drover_request",
	[SQL_RELEASE] = "RELEASE drover_request",
	[SQL_ROLLBACK_TO] = "ROLLBACK TO drover_request",
	[SQL_TRANSACTION] = "SAVEPOINT drover_transaction",
	[SQL_TRANSACTION_RELEASE] = "RELEASE drover_transaction",
	[SQL_TRANSACTION_ROLLBACK_TO] = "ROLLBACK TO drover_transaction",
	[SQL_PROBE] = "SAVEPOINT drover_probe",
	[SQL_PROBE_RELEASE] = "RELEASE drover_probe",
	[SQL_PROBE_ROLLBACK_TO] = "ROLLBACK TO drover_probe",
	[SQL_MERGE] = "SAVEPOINT drover_merge",
	[SQL_MERGE_RELEASE] = "RELEASE drover_merge",
	[SQL_MERGE_ROLLBACK_TO] = "ROLLBACK TO drover_merge",
	[SQL_STATEMENT] = "SAVEPOINT drover_statement",
	[SQL_STATEMENT_RELEASE] = "RELEASE drover_statement",
	[SQL_STATEMENT_ROLLBACK_TO] = "ROLLBACK TO drover_statement",
	[SQL_REMEMBER] = DEDUP_REMEMBER,
	[SQL_FORGET] = DEDUP_FORGET,
	[SQL_SET_META] = "UPDATE drover_meta SET applied=?1, term=?2, hlc=?3 WHERE id=1",
	[SQL_PAGE_COUNT] = "PRAGMA page_count",
	[SQL_FREE_PAGES] = "PRAGMA freelist_count",
};

void namespace_init(struct namespace *ns, struct store *s, uint64_t id)
{
	memset(ns, 0, sizeof *ns);
	ns->id = id;
	ns->store = s;
	ns->copy.ns = id;
	ns->dirty_from = ns->log_kept = ns->log_kept_for_repair = UINT64_MAX;
	turn_init(&ns->online.turn);
	pthread_mutex_init(&ns->online.lock, NULL);
	ns->retained_end = &ns->retained;
	dedup_init(&ns->dedup, s->o.sessions_max);
	ns->dedup.added = &s->clients_added;
	dedup_init(&ns->unchanged, UNCHANGED_CLIENTS_MAX);
	locks_init(&ns->transactions.locks, s->o.transactions.rows_max);
	history_setup(&ns->transactions.history, s->o.transactions.rows_max);
}

void namespace_done(struct namespace *ns)
{
	namespace_hooks.stop_worker(ns);
	namespace_close(ns);
	locks_done(&ns->transactions.locks);
	history_restart(&ns->transactions.history, 0);
	write_set_done(&ns->transactions.write_set);
	namespace_hooks.forget_numbers(ns);
	namespace_hooks.forget_ranges(ns);
	free(ns->generated.spans);
	dedup_done(&ns->dedup);
	dedup_done(&ns->unchanged);
	free(ns->statistics.tables);
	turn_done(&ns->online.turn);
	pthread_mutex_destroy(&ns->online.lock);
}

void namespace_path(const char *dir, uint64_t id, char *ret_path, size_t size)
{
	snprintf(ret_path, size, "%s/ns-%llu.db", dir, (unsigned long long)id);
}

bool namespace_of_name(const char *name, uint64_t *ret_id)
{
	unsigned long long id;
	char own[64];

	if (sscanf(name, "ns-%llu.db", &id) != 1)
		return false;
	snprintf(own, sizeof own, "ns-%llu.db", id);
	if (strcmp(own, name) != 0)
		return false;
	*ret_id = id;
	return true;
}

/* Replaces SQLite's automatic checkpoints: records the WAL's length. */
static int on_wal(void *ctx, sqlite3 *db, const char *name, int pages)
{
	struct namespace *ns = ctx;
	uint64_t bytes = (uint64_t)pages * (4096 + 24);
	struct frames wal;
	bool located = frames_locate(&wal, db, NULL) == 0;

	(void)name;
	pthread_mutex_lock(&ns->store->lock);
	ns->pages_bytes = located ? (uint64_t)wal.pages * wal.page_bytes : UINT64_MAX;
	bool restarted = bytes < ns->wal_bytes;
	ns->wal_bytes = bytes;
	pthread_mutex_unlock(&ns->store->lock);
	if (restarted)
		namespace_hooks.wal_restarted(ns, db);
	return SQLITE_OK;
}

void namespace_watch_wal(struct namespace *ns, struct connection *c)
{
	sqlite3_wal_hook(c->db, on_wal, ns);
}

/* Initialises a new file, or one whose creation was interrupted. */
static int create(struct namespace *ns, struct err *e)
{
	struct store *s = ns->store;
	struct connection *c = &ns->connection;
	int64_t tables_before = 0; /* those of a backup, whose indexes any library may have built */

	if (connection_exec(c, "BEGIN IMMEDIATE", e) ||
	    connection_int(c, "SELECT count(*) FROM sqlite_schema", 0, &tables_before, e) ||
	    connection_exec(c,
			    "CREATE TABLE drover_meta(id INTEGER PRIMARY KEY, applied INTEGER NOT "
			    "NULL, term INTEGER NOT NULL, hlc INTEGER NOT NULL)",
			    e) ||
	    connection_exec(c,
			    "CREATE TABLE drover_sessions(client INTEGER PRIMARY KEY, sequence "
			    "INTEGER NOT NULL, idx INTEGER NOT NULL, ordinal INTEGER NOT NULL, "
			    "answer BLOB NOT NULL)",
			    e) ||
	    connection_exec(c, "INSERT INTO drover_meta VALUES(1, 0, 0, 0)", e) ||
	    (tables_before == 0 && derived_record(c, e)))
		return e->code;
	if (s->first_schema && ns->id == s->o.first_schema_ns &&
	    connection_exec(c, s->first_schema, e))
		return err_wrap(e, "initial schema");
	return connection_exec(c, "COMMIT", e);
}

static int read_meta(struct namespace *ns, struct err *e)
{
	struct connection *c = &ns->connection;
	int64_t tables = 0, applied = 0, term = 0, hlc = 0, per_user = 0;

	if (connection_int(c, "SELECT count(*) FROM sqlite_schema WHERE name='drover_meta'", 0,
			   &tables, e) ||
	    (tables == 0 && create(ns, e)) ||
	    connection_int(c, "SELECT 1 FROM sqlite_schema WHERE name GLOB '*@'", 0, &per_user,
			   e) ||
	    connection_int(c, "SELECT applied FROM drover_meta", -1, &applied, e) ||
	    connection_int(c, "SELECT term FROM drover_meta", 0, &term, e) ||
	    connection_int(c, "SELECT hlc FROM drover_meta", 0, &hlc, e))
		return e->code;
	if (applied < 0)
		return err_because(e, ERR_CORRUPT, REASON_DAMAGED, NULL, "drover_meta is empty");
	if (per_user)
		atomic_store(&ns->store->per_user[ns->id % DEFINED_SLOTS], true);
	ns->applied = ns->flushed = (uint64_t)applied;
	if (ns->defined == 0) /* not known: the file does not say */
		ns->defined = ns->defined_flushed = ns->applied;
	ns->term = (uint64_t)term;
	ns->hlc_us = (uint64_t)hlc;
	if (ns->hlc_us > ns->store->hlc_us)
		ns->store->hlc_us = ns->hlc_us;
	return 0;
}

static int report_suspended(struct namespace *ns, struct err *e)
{
	char name[sizeof ns->suspended];
	int code = derived_report(&ns->connection, ns->id, name, e);

	if (code)
		return code;
	if (ns->suspended[0] && !name[0])
		log_info("store", "namespace %llu: no index or column is suspended any more",
			 (unsigned long long)ns->id);
	pthread_mutex_lock(&ns->store->lock);
	strcpy(ns->suspended, name);
	pthread_mutex_unlock(&ns->store->lock);
	return 0;
}

static int open_derived(struct namespace *ns, struct err *e)
{
	int code = 0;

	if (ns->store->offload)
		return 0;
	code = derived_open(&ns->connection, ns->id, !ns->was_open, e);
	if (!code && !ns->was_open)
		code = report_suspended(ns, e);
	ns->was_open |= !code;
	return code;
}

/* Call it before a commit that changes definitions. */
static int follow_suspended(struct namespace *ns, struct err *e)
{
	int code = schema_load(&ns->schema, e);

	if (code || !(ns->suspended[0] || ns->schema.listing.flags & LISTED_SUSPENDED))
		return code;
	return report_suspended(ns, e);
}

static bool is_private(const struct store *s)
{
	return s->offload || s->offline_node;
}

/* SQLite opens a file without complaint if its WAL is damaged or gone, or if it is empty. */
static int check_recovery(struct namespace *ns, struct err *e)
{
	struct connection *c = &ns->connection;
	int64_t tables = 0, applied = 0;

	if (connection_int(c, "SELECT count(*) FROM sqlite_schema WHERE name='drover_meta'", 0,
			   &tables, e) ||
	    (tables && (wal_tail_check(c, e) ||
			connection_int(c, "SELECT applied FROM drover_meta", 0, &applied, e))))
		return e->code;
	return damage_check_applied(ns, (uint64_t)applied, e);
}

static int set_up(struct namespace *ns, struct err *e)
{
	struct store *s = ns->store;
	struct connection *c = &ns->connection;

	if ((!ns->was_open && !is_private(s) && check_recovery(ns, e)) ||
	    connection_exec(c, "PRAGMA page_size=4096", e))
		return e->code;
	/* Group 0's file is made before the feature level is known (reseal.h). */
	if (s->o.checksums || s->first_schema)
		connection_want_checksums(c);
	if (connection_exec(c, "PRAGMA journal_mode=WAL", e) ||
	    connection_exec(c, "PRAGMA synchronous=NORMAL", e) ||
	    connection_exec(c, "PRAGMA secure_delete=OFF", e))
		return e->code;
	namespace_watch_wal(ns, c);
	if (read_meta(ns, e) || (!is_private(s) && gate_open(&s->o.sqlite, c, e)) ||
	    open_derived(ns, e))
		return e->code;
	if (capture_attach(&ns->capture, e) || dedup_tell(&ns->dedup, c, e))
		return e->code;
	for (int i = 0; i < SQL_N; i++)
		if (connection_prepare(c, sql_texts[i], &ns->sql[i], e))
			return e->code;
	return namespace_hooks.opened(ns, e);
}

int namespace_open(struct namespace *ns, struct err *e)
{
	struct store *s = ns->store;
	char path[STORE_PATH_MAX];

	if (ns->open)
		return 0;
	namespace_path(s->dir, ns->id, path, sizeof path);
	struct connection_options o = {
		.path = path,
		.vfs = s->vfs,
		.cache_kib = s->o.cache_kib,
		.statements_max = s->o.statements_max,
		.statement_ms_max = s->o.statement_ms_max,
		.low_priority_ms = s->offload ? OFFLOAD_COURTEOUS_MS : 0,
		.bare = is_private(s),
		.existing = s->offload,
	};
	int code = connection_open(&ns->connection, &o, e);
	if (code)
		return code;
	ns->open = true;
	schema_init(&ns->schema, &ns->connection);
	capture_init(&ns->capture, &ns->connection, &ns->schema);
	ns->connection.schema = &ns->schema;
	ns->connection.autoincrements = schema_autoincrements;
	ns->connection.late = s->o.late;
	ns->connection.late_ctx = s->o.late_ctx;
	code = applier_init(&ns->applier, &ns->connection, s->o.statements_max, e);
	ns->applier.gate = ns->capture.gate = &s->o.sqlite;
	if (!code)
		code = set_up(ns, e);
	if (code == ERR_CORRUPT)
		stored_schema_explain(ns->connection.db, e);
	if (code) {
		connection_keep_wal(&ns->connection);
		namespace_close(ns);
		return err_wrap(e, "%s", path);
	}
	ns->mode = MODE_NONE;
	pthread_mutex_lock(&s->lock);
	ns->has_file = true;
	ns->copy.lacks_checksums =
		!is_private(s) && !layer_checksums(connection_file(&ns->connection));
	pthread_mutex_unlock(&s->lock);
	return 0;
}

static void forget_retained(struct namespace *ns)
{
	while (ns->retained) {
		struct retained *next = ns->retained->next;
		free(ns->retained);
		ns->retained = next;
	}
	ns->retained_end = &ns->retained;
	ns->retained_bytes = 0;
	ns->not_retained = false;
}

void namespace_close(struct namespace *ns)
{
	if (!ns->open)
		return;
	namespace_lose_live(ns);
	forget_retained(ns);
	word_watch_end(&ns->words);
	for (int i = 0; i < SQL_N; i++) {
		sqlite3_finalize(ns->sql[i]);
		ns->sql[i] = NULL;
	}
	applier_done(&ns->applier);
	sequences_forget(&ns->sequences);
	for (int i = 0; i < MERGE_STATEMENTS_MAX; i++) {
		sqlite3_finalize(ns->merge_sql[i]);
		ns->merge_sql[i] = NULL;
	}
	schema_done(&ns->schema);
	dedup_forget(&ns->dedup);
	connection_close(&ns->connection);
	ns->open = ns->in_transaction = ns->changed = false;
	ns->mode = MODE_NONE;
}

int namespace_run(struct namespace *ns, enum namespace_sql which, struct err *e)
{
	return connection_finish(&ns->connection, ns->sql[which], e);
}

int namespace_run_watched(struct namespace *ns, enum namespace_sql which, struct err *e)
{
	ns->capture.mode = CAPTURE_WATCH;
	ns->capture.stray = 0;
	int code = namespace_run(ns, which, e);
	ns->capture.mode = CAPTURE_OFF;
	if (!code && ns->capture.stray)
		code = err_set(e, ERR_CORRUPT,
			       "a virtual table changed %llu rows that are not in any log entry",
			       (unsigned long long)ns->capture.stray);
	return code;
}

/* The watched savepoint reports pending changes of virtual tables, which automerge_suspend() would
 * otherwise write unnoticed. */
static int suspend_automerge(struct namespace *ns, struct err *e)
{
	int code = schema_load(&ns->schema, e);

	if (code || ns->schema.fts4_n == 0)
		return code;
	code = namespace_run_watched(ns, SQL_SAVEPOINT, e);
	if (!code)
		code = automerge_suspend(&ns->schema, e);
	return code ? code : namespace_run_watched(ns, SQL_RELEASE, e);
}

void namespace_schema_changed(struct namespace *ns)
{
	namespace_schema_changed_by(ns, LISTING_ANY);
}

void namespace_schema_changed_by(struct namespace *ns, unsigned change)
{
	statement_cache_clear(&ns->connection.cache);
	capture_forget_tables(&ns->capture);
	schema_changed(&ns->schema, change);
	sequences_forget(&ns->sequences);
}

int namespace_undo(struct namespace *ns, enum namespace_sql rollback, enum namespace_sql release,
		   bool schema_changed, struct err *e)
{
	int code = namespace_run(ns, rollback, e);

	ns->reloads += ns->schema_is_new && !schema_changed;
	if (!code && schema_changed) {
		namespace_schema_changed(ns);
		code = schema_load(&ns->schema, e);
	}
	/* An automerge setting that was just rolled back would still act at the next savepoint,
	 * even that of automerge_suspend(). Hence the second rollback. */
	if (!code && ns->schema.fts4_n) {
		code = automerge_suspend(&ns->schema, e);
		if (!code)
			code = namespace_run(ns, rollback, e);
	}
	return code ? code : namespace_run(ns, release, e);
}

static int set_flags(struct namespace *ns, enum namespace_mode mode, struct err *e)
{
	bool execute = mode == MODE_EXECUTE;

	/* Set the hook first: changing the flags makes SQLite prepare every statement again, which
	 * must happen with the hook set. */
	capture_hook(&ns->capture, execute);
	ns->applier.forces = !execute;
	return applier_set_rules(&ns->connection, execute, e);
}

static unsigned rules_of(const struct namespace *ns)
{
	/* A transaction that has locked everything may bring schema changes that are not in the
	 * schema yet. */
	bool any = ns->transactions.locks.everything;

	return (any || ns->schema.triggers ? SUPPRESS_TRIGGERS : 0) |
	       (any || ns->schema.references ? SUPPRESS_FOREIGN_KEYS : 0);
}

void namespace_suppress(struct namespace *ns, bool suppress)
{
	if (suppress)
		suppress_switch(&ns->applier.suppress, rules_of(ns));
	else
		suppress_end(&ns->applier.suppress);
}

int namespace_apply(struct namespace *ns, struct slice payload, bool suppress,
		    struct applied *ret_applied, struct err *e)
{
	suppress_begin(&ns->applier.suppress, suppress ? rules_of(ns) : 0);
	int code = applier_run(&ns->applier, payload, 0, NULL, ret_applied, e);
	suppress_end(&ns->applier.suppress);
	return code;
}

int namespace_apply_open(struct namespace *ns, struct buf *out, size_t start, bool suppress,
			 struct err *e)
{
	static const uint8_t none = RECORD_ANSWER_NONE;
	size_t len = out->len;
	struct applied done;

	record_put_end(out, slice_of(&none, 1));
	int code = buf_ok(out) ? namespace_apply(ns, slice_from(buf_slice(out), start), suppress,
						 &done, e)
			       : err_set(e, ERR_NOMEM, "no memory for a transaction's records");
	buf_cut(out, len);
	out->failed = false;
	return code;
}

int namespace_set_mode(struct namespace *ns, enum namespace_mode mode, struct err *e)
{
	int code;

	if (ns->mode == mode)
		return 0;
	if (mode == MODE_APPLY) {
		code = namespace_hooks.park(ns, e);
		if (code)
			return code;
		namespace_hooks.end_transactions(ns, "this node lost leadership");
		namespace_hooks.forget_numbers(ns);
	}
	if (ns->mode != MODE_NONE) {
		/* All unflushed changes are committed in the log, because batches are never
		 * speculative when the mode changes. From here on everything unflushed was executed
		 * by this node, and is retained. */
		code = namespace_flush(ns, e);
		if (!code)
			code = schema_load(&ns->schema, e);
		if (!code && ns->schema.virtual_tables) {
			namespace_close(ns);
			code = namespace_open(ns, e);
		}
		if (code)
			return code;
	}
	code = set_flags(ns, mode, e);
	if (!code)
		ns->mode = mode;
	return code;
}

/* A checkpoint that wants to restart the WAL needs the time between two transactions. Waits for it,
 * and counts `views` more snapshots before the next one can come. */
static void pass_gate(struct namespace *ns, unsigned views)
{
	struct store *s = ns->store;

	pthread_mutex_lock(&s->lock);
	while (ns->gate) {
		/* The checkpoint has a low priority, so its own waits are not measured. */
		disk_wait_begin(GATE_COPIES_BYTES);
		pthread_cond_wait(&s->gate, &s->lock);
		disk_wait_end();
	}
	ns->views += views;
	pthread_mutex_unlock(&s->lock);
}

void namespace_pass_gate(struct namespace *ns)
{
	pass_gate(ns, 0);
}

int namespace_end_beside(struct namespace *ns, struct connection *c, int code, struct err *e)
{
	if (code >= 0 && connection_exec(c, "COMMIT", e))
		code = e->code;
	if (!sqlite3_get_autocommit(c->db))
		connection_exec(c, "ROLLBACK", NULL);
	pthread_mutex_lock(&ns->store->lock);
	ns->flushes++;
	pthread_mutex_unlock(&ns->store->lock);
	return code;
}

void namespace_hold_file(struct namespace *ns)
{
	pass_gate(ns, 0);
	if (turn_writer_begins(&ns->online.turn)) /* the worker may have added or dropped tables */
		listing_outdate(&ns->schema.listing, LISTING_ANY);
}

int namespace_begin(struct namespace *ns, struct err *e)
{
	if (ns->in_transaction)
		return 0;
	namespace_hooks.before_write(ns);
	namespace_hold_file(ns);
	int code = namespace_run(ns, SQL_BEGIN, e);
	if (!code)
		ns->in_transaction = true;
	if (!code && !ns->store->offload)
		word_watch_begin(&ns->words, ns->connection.db, ns->flushed);
	return code;
}

bool namespace_view_must_wait(struct namespace *ns, bool urgent)
{
	pthread_mutex_lock(&ns->store->lock);
	bool waits = urgent ? ns->gate : ns->calm;
	if (ns->gate)
		ns->gate_awaited = true;
	pthread_mutex_unlock(&ns->store->lock);
	return waits;
}

bool namespace_view_begins(struct namespace *ns)
{
	pthread_mutex_lock(&ns->store->lock);
	bool begins = !ns->calm;
	ns->views += begins;
	pthread_mutex_unlock(&ns->store->lock);
	return begins;
}

void namespace_view_begins_soon(struct namespace *ns)
{
	pass_gate(ns, 1);
}

void namespace_view_begins_now(struct namespace *ns)
{
	pthread_mutex_lock(&ns->store->lock);
	ns->views++;
	pthread_mutex_unlock(&ns->store->lock);
}

void namespace_view_ends(struct namespace *ns)
{
	pthread_mutex_lock(&ns->store->lock);
	ns->views--;
	pthread_mutex_unlock(&ns->store->lock);
}

static int write_meta(struct namespace *ns, struct err *e)
{
	sqlite3_stmt *stmt = ns->sql[SQL_SET_META];

	sqlite3_bind_int64(stmt, 1, (int64_t)ns->applied);
	sqlite3_bind_int64(stmt, 2, (int64_t)ns->term);
	sqlite3_bind_int64(stmt, 3, (int64_t)ns->hlc_us);
	return namespace_run(ns, SQL_SET_META, e);
}

static bool suppress_is_wanted(const struct namespace *ns)
{
	return ns->mode == MODE_EXECUTE && ns->schema.loaded && !ns->store->offline_node &&
	       suppress_is_due(&ns->applier.suppress,
			       ns->applier.statements_n + ns->schema.listing.n);
}

bool namespace_wants_flush(const struct namespace *ns)
{
	return ns->in_transaction &&
	       (ns->reloads > 0 || ns->gate_awaited || suppress_is_wanted(ns));
}

int namespace_flush(struct namespace *ns, struct err *e)
{
	struct store *s = ns->store;
	int code = 0;

	if (!ns->in_transaction && !ns->broken)
		turn_writer_ends(&ns->online.turn); /* in case BEGIN has failed */
	if (!ns->in_transaction)
		return 0;
	if (ns->broken)
		return err_set(e, ERR_REFUSED, "namespace %llu must be rewound first",
			       (unsigned long long)ns->id);
	assert(ns->speculative == 0);
	code = namespace_hooks.park(ns, e);
	if (code)
		return code;
	INVARIANT(!ns->transactions.live && ns->defined != NAMESPACE_UNPROPOSED);
	ns->capture.mode = CAPTURE_OFF;
	if (ns->changed)
		code = write_meta(ns, e);
	if (!code && ns->changed)
		code = dedup_flush(&ns->dedup, &ns->connection, ns->sql[SQL_REMEMBER],
				   ns->sql[SQL_FORGET], e);
	if (!code && ns->mode == MODE_EXECUTE)
		code = suspend_automerge(ns, e);
	if (!code && ns->defined != ns->defined_flushed)
		code = follow_suspended(ns, e);
	if (!code) {
		namespace_hooks.before_commit(ns);
		word_watch_commit(&ns->words, ns->applied, ns->defined != ns->defined_flushed);
		code = namespace_run_watched(ns, SQL_COMMIT, e);
	}
	if (code) {
		MARK(sqlite_commit_failed);
		ns->broken = true;
		return err_wrap(e, "namespace %llu: commit", (unsigned long long)ns->id);
	}
	ns->in_transaction = false;
	ns->flushed = ns->applied;
	ns->defined_flushed = ns->defined;
	ns->transactions.flushed = ns->transactions.version;
	ns->rows = ns->pages = ns->since_us = 0;
	forget_retained(ns);
	pthread_mutex_lock(&s->lock);
	ns->dirty_from = UINT64_MAX;
	ns->committed = ns->flushed;
	if (ns->changed) {
		ns->flushes++;
		s->stats.flushes++;
	}
	pthread_mutex_unlock(&s->lock);
	ns->changed = ns->schema_is_new = false;
	ns->reloads = 0;
	if (suppress_is_wanted(ns) && applier_prepare_suppress(&ns->applier, e)) {
		ns->broken = true;
		return e->code;
	}
	turn_writer_ends(&ns->online.turn);
	return 0;
}

void namespace_rollback(struct namespace *ns)
{
	namespace_hooks.end_transactions(ns, "data that it depended on was rolled back");
	if (ns->open) {
		struct err ignored;
		ns->capture.mode = CAPTURE_OFF;
		/* If ROLLBACK fails, closing the connection rolls back too. */
		if (!sqlite3_get_autocommit(ns->connection.db) &&
		    namespace_run(ns, SQL_ROLLBACK, &ignored))
			namespace_close(ns);
		else
			namespace_schema_changed(ns);
	}
	listing_watch(&ns->schema.listing, false);
	ns->in_transaction = ns->changed = ns->broken = false;
	ns->applied = ns->flushed;
	ns->defined = ns->defined_flushed;
	ns->transactions.flushed = ++ns->transactions.version;
	ns->transactions.history_index = UINT64_MAX;
	ns->rows = ns->pages = ns->since_us = 0;
	dedup_forget(&ns->dedup);
	forget_retained(ns);
	turn_writer_ends(&ns->online.turn);
}

void namespace_retain(struct namespace *ns, struct slice payload)
{
	struct retained *r = NULL;

	if (ns->retained_bytes + payload.n <= RETAINED_BYTES_MAX)
		r = malloc(sizeof *r + payload.n);
	if (!r) {
		ns->not_retained = true;
		return;
	}
	r->next = NULL;
	r->n = payload.n;
	memcpy(r->bytes, payload.p, payload.n);
	*ns->retained_end = r;
	ns->retained_end = &r->next;
	ns->retained_bytes += payload.n;
}

static int replay_all(struct namespace *ns, struct slice batch, struct err *e)
{
	struct applied done;
	int code = namespace_begin(ns, e);

	for (struct retained *r = ns->retained; r && !code; r = r->next)
		code = applier_run(&ns->applier, slice_of(r->bytes, r->n), 0, NULL, &done, e);
	if (!code && batch.n)
		code = applier_run(&ns->applier, batch, 0, NULL, &done, e);
	return code;
}

/* Closes and reopens the connection without losing what belongs to the open transaction. */
static int reopen(struct namespace *ns, struct err *e)
{
	struct retained *retained = ns->retained, **end = ns->retained_end;
	struct dedup dedup = ns->dedup;
	struct capture capture = ns->capture;
	uint64_t applied = ns->applied, term = ns->term, hlc_us = ns->hlc_us;
	uint64_t flushed = ns->flushed;
	size_t retained_bytes = ns->retained_bytes;
	bool changed = ns->changed;

	ns->retained = NULL;
	dedup_init(&ns->dedup, dedup.max);
	namespace_close(ns);
	int code = namespace_open(ns, e);
	ns->retained = retained;
	ns->retained_end = retained ? end : &ns->retained;
	ns->retained_bytes = retained_bytes;
	dedup_done(&ns->dedup);
	ns->dedup = dedup;
	capture.connection = ns->capture.connection;
	capture.absent = ns->capture.absent;
	ns->capture = capture;
	capture_forget_tables(&ns->capture);
	ns->applied = applied;
	ns->term = term;
	ns->hlc_us = hlc_us;
	ns->flushed = flushed;
	ns->changed = changed;
	return code;
}

int namespace_replay(struct namespace *ns, struct slice batch, struct err *e)
{
	bool virtual_tables = ns->schema.loaded && ns->schema.virtual_tables;
	int code = 0;

	namespace_lose_live(ns);
	ns->in_transaction = false;
	if (ns->not_retained) {
		ns->broken = true;
		return err_set(e, ERR_IO,
			       "SQLite rolled back entries that are no longer in memory");
	}
	namespace_schema_changed(ns);
	ns->capture.mode = CAPTURE_OFF;
	if (virtual_tables)
		code = reopen(ns, e);
	if (!code)
		code = set_flags(ns, MODE_APPLY, e);
	if (!code)
		code = replay_all(ns, batch, e);
	if (!code)
		code = set_flags(ns, MODE_EXECUTE, e);
	ns->mode = MODE_EXECUTE;
	/* If an entry executed by this node does not apply to the state from which it was captured,
	 * the disk is not corrupt: let the caller apply the log again. */
	if (code) {
		ns->broken = true;
		if (code == ERR_CORRUPT && e)
			e->code = code = ERR_IO;
		return err_wrap(e, "namespace %llu: restoring its transaction",
				(unsigned long long)ns->id);
	}
	return 0;
}

void namespace_lose_live(struct namespace *ns)
{
	if (!ns->transactions.live)
		return;
	atomic_fetch_add(&ns->store->transactions_parked, 1);
	if (!ns->since_us) /* store_flush() has skipped the namespace (is_spared()) */
		ns->since_us = clock_mono_us();
	ns->transactions.live = NULL;
}
