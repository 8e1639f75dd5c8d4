/* A cutover stops the source or waits for that, compares, records the end in the bookmarks, and
 * only then opens the target. A command that finds such bookmarks finishes the rest. */
#include "console/data/migrate/move_state.h"

#include "common/clock.h"
#include "console/data/migrate/claim.h"
#include "console/data/migrate/dictionary.h"
#include "console/data/migrate/writers.h"
#include "console/data/offline/queues.h"

#define POLL_MS 150 /* InnoDB refreshes its list of transactions only after a pause of 100 ms */
#define SHORT_COMPARISON_MS 2000
#define COMPARISONS_MAX 3
#define REMINDER_MS 10000
#define WATCH_POLL_MS 500

/* Compares while the source still takes writes, so that the final comparison, during which nobody
 * can write, is short. */
static int compare_ahead(struct move *v, struct err *e)
{
	for (unsigned i = 0; i < COMPARISONS_MAX && move_has_log(v); i++) {
		uint64_t start_ms = clock_mono_ms();
		if (move_verify(v, VERIFY_CHANGED, e))
			return e->code;
		if (clock_mono_ms() - start_ms < SHORT_COMPARISON_MS)
			break;
	}
	return 0;
}

static int copy_counters(struct move *v, struct err *e)
{
	int rc = 0;

	for (size_t i = 0; i < v->m.databases_n && rc == 0; i++)
		rc = dictionary_copy_counters(&v->source, &v->target, v->m.databases[i], e);
	return rc;
}

static int freeze(struct move *v, struct err *e)
{
	for (size_t i = 0; i < v->m.databases_n; i++) {
		bool open;
		if (move_has_access(&v->source, v->m.databases[i], "READ_WRITE", &open, e))
			return e->code;
		v->frozen |= (uint64_t)open << i;
		if (move_set_access(&v->source, v->m.databases[i], "READ_ONLY", e))
			return e->code;
	}
	return 0;
}

/* Removes from v->frozen the databases that another command has cut over; acquiring the claim waits
 * for one in progress. Only the target knows, so if it is unreachable they stay read-only. */
static int exclude_finished(struct move *v, struct err *e)
{
	if (remote_open(&v->target, v->m.target, NULL, e) ||
	    claim_new_token(&v->m, &v->target, e) ||
	    claim_acquire(&v->m, &v->target, CLAIM_WAIT_MS, e) || move_read_bookmarks(v, e))
		return e->code;
	for (size_t i = 0; i < v->m.databases_n; i++) {
		if (v->bookmarks[i].phase == MIGRATION_CUT_OVER)
			v->frozen &= ~(UINT64_C(1) << i);
	}
	return 0;
}

void move_thaw(struct move *v)
{
	struct err e = {0};

	if (!v->frozen)
		return;
	int rc = exclude_finished(v, &e) ? e.code : remote_open(&v->source, v->m.source, NULL, &e);
	for (size_t i = 0; i < v->m.databases_n && rc == 0; i++) {
		if (v->frozen >> i & 1)
			rc = move_set_access(&v->source, v->m.databases[i], "READ_WRITE", &e);
	}
	if (rc)
		move_warn(v,
			  "the cluster's databases are still read-only; repeat --cutover, or if no "
			  "other command has finished it, run ALTER NAMESPACE ... WITH (ACCESS = "
			  "'READ_WRITE'): %s",
			  e.text);
	else if (v->frozen)
		move_warn(v, "there was no cutover, and the cluster accepts writes again");
}

/* Waits until a server has had no writer and no change for quiet_ms, and compares meanwhile. */
static int await_stop(struct move *v, struct err *e)
{
	uint64_t start_ms = clock_mono_ms(), remind_ms = start_ms, compared = UINT64_MAX;
	/* Without a log, only the comparison can find a write during the quiet time. */
	uint64_t compare_ms = move_has_log(v) ? v->o->quiet_ms / 4 : v->o->quiet_ms;
	uint64_t seen = v->transactions; /* a comparison applies changes too */
	char caveat[ERR_TEXT_MAX];

	for (v->changed_ms = start_ms; !cli_interrupted(); cli_sleep_ms(POLL_MS)) {
		uint64_t now_ms = clock_mono_ms();
		struct err why = {0};
		int busy = writers_find(&v->m, &v->source, caveat, &why);
		if (busy && busy != ERR_LOCKED)
			return (*e = why).code;
		if (move_has_log(v) && move_catch_up(v, NULL, e))
			return e->code;
		if (!busy && v->transactions != seen)
			busy = err_set(&why, ERR_LOCKED,
				       "writes are still arriving; read_only does not stop "
				       "privileged accounts, "
				       "replication or other Galera nodes");
		seen = v->transactions;
		if (busy && !move_has_log(v))
			v->changed_ms = now_ms;
		uint64_t quiet_ms = clock_elapsed(v->changed_ms, now_ms);

		if (busy && now_ms - start_ms >= v->o->timeout_ms)
			return err_set(e, ERR_REFUSED, "no cutover, since %s has not stopped: %s",
				       v->m.source->name, why.text);
		if (busy && now_ms >= remind_ms) {
			move_report(v, "waiting", NULL, "Waiting for %s to stop: %s.",
				    v->m.source->name, why.text);
			remind_ms = now_ms + REMINDER_MS;
		}
		if (busy) {
			compared = UINT64_MAX;
		} else if (compared != v->transactions && quiet_ms >= compare_ms) {
			if (move_verify(v, VERIFY_FINAL, e) || copy_counters(v, e))
				return e->code;
			compared = v->transactions;
		} else if (quiet_ms >= v->o->quiet_ms) {
			if (caveat[0])
				move_warn(v, "%s has stopped, but %s", v->m.source->name, caveat);
			return 0;
		}
	}
	move_warn(v, "there was no cutover, and the copy stays read-only");
	return err_set(e, ERR_REFUSED, "interrupted");
}

/* Fails if replicas have queued offline writes. A read-only namespace does not merge them, so the
 * server would never get them. */
static int check_queues(const struct move *v, struct err *e)
{
	for (size_t i = 0; i < v->m.databases_n; i++) {
		if (queues_require_none(v->m.source->cli, 0, v->m.databases[i], e))
			return err_wrap(e, "%s", v->m.databases[i]);
	}
	return 0;
}

static int settle(struct move *v, struct err *e)
{
	if (compare_ahead(v, e) || move_acquire(v, e))
		return e->code;
	if (!migration_exports(&v->m))
		return await_stop(v, e);
	if (check_queues(v, e) || move_catch_up(v, NULL, e) || freeze(v, e) ||
	    move_verify(v, VERIFY_FINAL, e) || check_queues(v, e))
		return e->code;
	return copy_counters(v, e);
}

/* For --force: takes what the source can still give. */
static int salvage(struct move *v, struct err *e)
{
	const struct source_position nowhere = {0};

	if (move_acquire(v, e))
		return e->code;
	if (v->source.link.connection &&
	    ((migration_exports(&v->m) && freeze(v, e)) ||
	     (move_has_log(v) && move_catch_up(v, NULL, e)) || copy_counters(v, e))) {
		if (cli_interrupted())
			return e->code;
		move_warn(v, "the source's last writes may be missing: %s", e->text);
	}
	if (migration_exports(&v->m) && check_queues(v, e))
		move_warn(v, "offline writes may be missing: %s", e->text);
	/* This ends a transaction that the applier has left open. */
	if (move_release(v, e) || move_acquire(v, e))
		return e->code;
	/* While the claim was released, another command's failed cutover may have made the cluster
	 * writable again. */
	if (v->source.link.connection && migration_exports(&v->m) && freeze(v, e)) {
		if (cli_interrupted())
			return e->code;
		move_warn(v, "the cluster may still accept writes: %s", e->text);
	}
	for (size_t i = 0; i < v->m.databases_n; i++) {
		if (v->bookmarks[i].applied.parts)
			move_warn(v, "%s has only a part of the transaction after %s",
				  v->m.databases[i],
				  bookmark_position_text(v->bookmarks[i].applied.position).text);
		if (bookmark_set_verified(&v->target, v->m.databases[i], nowhere, nowhere, e))
			return e->code;
	}
	return 0;
}

/* Makes the cutover final by recording it in the bookmarks. First has the target retain its log
 * from here on, for a later migration back. */
static int record(struct move *v, struct err *e)
{
	const struct changes_kind *log = changes_of(v->m.target);
	const struct migration back = migration_reversed(v->m);
	struct positions opened;

	if (move_read_bookmarks(v, e) || log->end(&back, &v->target, &opened, e) ||
	    log->retain(&back, &v->target, &opened, e))
		return e->code;
	v->frozen = 0;
	for (size_t i = 0; i < v->m.databases_n; i++) {
		struct bookmark *b = &v->bookmarks[i];
		b->phase = MIGRATION_CUT_OVER;
		strcpy(b->target, v->target_identity);
		b->opened = opened.of[i];
		if (bookmark_write(&v->target, v->m.databases[i], v->m.token, b, e))
			return e->code;
	}
	return 0;
}

/* Whether the opposite migration has begun, which now decides who may write. */
static bool is_returning(const struct move *v, size_t i)
{
	return v->opposite[i].round > v->bookmarks[i].round;
}

static int open_target(struct move *v, struct err *e)
{
	const char *source = v->m.source->name, *target = v->m.target->name;
	uint64_t read_only;
	bool closed = v->source.link.connection;

	for (size_t i = 0; i < v->m.databases_n; i++) {
		if (dictionary_release(&v->target, v->m.databases[i], e) ||
		    move_set_access(&v->target, v->m.databases[i], "READ_WRITE", e))
			return e->code;
	}
	if (move_release(v, e))
		return e->code;
	move_report(v, "cut_over", NULL, "Cut over from %s to %s.", source, target);
	if (!migration_exports(&v->m)) {
		move_report(v, "next", NULL,
			    "Next: point the application at the cluster, which now accepts its "
			    "writes. To keep a way "
			    "back, run 'drover export URL --follow'; otherwise 'drover export URL "
			    "--release-log'.");
		return 0;
	}
	for (size_t i = 0; i < v->m.databases_n && closed; i++)
		move_has_access(&v->source, v->m.databases[i], "READ_ONLY", &closed, e);
	if (remote_count(&v->target, &read_only, e, "SELECT " WRITERS_READ_ONLY))
		return e->code;
	move_report(
		v, "next", NULL,
		"Next: %spoint the application at %s. Events need event_scheduler = ON there. %s",
		read_only ? "run SET GLOBAL read_only = OFF on the server, and " : "", target,
		closed ? "The cluster's copy is read-only."
		       : "Make sure that nothing writes to the cluster.");
	return v->source.link.connection
		       ? changes_of(v->m.source)->retain(&v->m, &v->source, NULL, e)
		       : 0;
}

static int watch(struct move *v, uint64_t ms, struct err *e)
{
	uint64_t end_ms = clock_mono_ms() + ms;
	struct positions seen = move_applied(v);

	if (!v->source.link.connection || !move_has_log(v)) {
		move_warn(v, "later writes to %s cannot be detected without its %s",
			  v->m.source->name, migration_exports(&v->m) ? "log" : "binary log");
		return 0;
	}
	for (bool last = false; !last;) {
		last = clock_mono_ms() >= end_ms || cli_interrupted();
		int rc = writers_since(&v->m, &v->source, &seen, e);
		const struct err found = *e;
		for (size_t i = 0; rc == ERR_EXISTS && i < v->m.databases_n; i++) {
			if (bookmark_read(&v->source, v->m.databases[i], &v->opposite[i], e))
				return e->code;
			/* A migration back has begun; it has checked for such writes itself. */
			if (is_returning(v, i))
				return 0;
		}
		if ((v->differs = rc == ERR_EXISTS))
			return err_set(
				e, rc, "%s. %s; '%s' shows the rows", found.text,
				v->bookmarks[0].verified.offset
					? "Stop that writer"
					: "The cutover was forced, so they may be from before it",
				migration_exports(&v->m) ? "drover wal" : "mysqlbinlog -v");
		if (rc)
			return err_wrap(
				e, "the cutover is done, but later writes cannot be ruled out");
		progress_tell(v->m.progress, "watching %s for later writes", v->m.source->name);
		cli_sleep_ms(last ? 0 : WATCH_POLL_MS);
	}
	move_report(v, "watched", NULL,
		    "%s has had no write since the cutover. Repeat --cutover to check again.",
		    migration_exports(&v->m) ? "The cluster" : v->m.source->name);
	return 0;
}

/* Reduces the migration to the databases that are not cut over yet. An earlier command may have
 * been killed after updating only some of the bookmarks. */
static void keep_unfinished(struct move *v)
{
	size_t n = 0;

	for (size_t i = 0; i < v->m.databases_n; i++) {
		if (v->bookmarks[i].phase == MIGRATION_CUT_OVER)
			continue;
		v->m.databases[n] = v->m.databases[i];
		v->bookmarks[n++] = v->bookmarks[i];
	}
	v->m.databases_n = n;
}

int move_cut_over(struct move *v, struct err *e)
{
	const struct migration all = v->m;

	keep_unfinished(v);
	int rc = v->o->forces ? salvage(v, e) : settle(v, e);
	if (rc == 0)
		rc = record(v, e);
	if (v->m.databases_n < all.databases_n)
		v->frozen = 0;
	v->m = all;
	return rc || (rc = move_read_bookmarks(v, e)) ? rc : move_after_cutover(v, e);
}

int move_after_cutover(struct move *v, struct err *e)
{
	if (!v->o->cuts_over)
		move_report(v, "finished", NULL,
			    "A cutover has ended this %s. If it was interrupted, repeat --cutover.",
			    move_name(&v->m));
	else if (move_acquire(v, e) || open_target(v, e))
		return e->code;
	if (watch(v, v->o->cuts_over ? v->o->watch_ms : 0, e))
		return e->code;
	return v->o->verifies && !v->verified ? move_verify(v, VERIFY_ALL, e) : 0;
}
