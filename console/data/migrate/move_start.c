/* Decides what each database needs before it can be followed, and does that. */
#include "console/data/migrate/move_state.h"

#include "common/clock.h"
#include "console/data/migrate/claim.h"
#include "console/data/migrate/copy.h"
#include "console/data/migrate/dictionary.h"
#include "console/data/migrate/preflight.h"
#include "console/data/migrate/writers.h"

#include <inttypes.h>

#define OCCUPIED_ADVICE                                                                          \
	"check the direction, and drop it only if nobody needs it; a migration overwrites only " \
	"its own copy"

enum need {
	NEED_NOTHING,
	NEED_COPY,
	NEED_RETURN,   /* the source got it from the target, so only later changes are missing */
	NEED_OCCUPIED, /* the target has another database of this name */
	NEEDS,
};

/* The databases that have the same enum need, and their indexes in the whole migration. */
struct subset {
	struct migration m;
	size_t index[MIGRATION_DATABASES_MAX];
};

static int count_objects(struct remote *r, const char *database, uint64_t *ret_n, struct err *e)
{
	return remote_count(
		r, ret_n, e,
		"SELECT (SELECT count(*) FROM information_schema.tables WHERE table_schema = %Q "
		"AND INSTR(table_name, %Q) <> 1) "
		"+ (SELECT count(*) FROM information_schema.routines WHERE routine_schema = %Q) "
		"+ (SELECT count(*) FROM information_schema.events WHERE event_schema = %Q)",
		database, MIGRATION_TABLE, database, database);
}

/* A copy that somebody has opened by hand may have writes of its own. */
static int check_copy(struct move *v, size_t i, bool copies_again, struct err *e)
{
	const struct bookmark *b = &v->bookmarks[i];
	const char *name = v->m.databases[i];
	bool open = false;

	if (!migration_exports(&v->m) && move_has_access(&v->target, name, "READ_WRITE", &open, e))
		return e->code;
	if (open && (bookmark_read(&v->target, name, &v->bookmarks[i], e) ||
		     b->phase == MIGRATION_CUT_OVER))
		return err_set(e, ERR_OUTDATED, "%s is being cut over", name);
	if (open)
		return err_set(e, ERR_REFUSED,
			       "%s was opened for writes without a cutover. If it is still only a "
			       "copy, run ALTER "
			       "NAMESPACE %s WITH (ACCESS = 'READ_ONLY') and then --verify",
			       name, name);
	if (!copies_again && strcmp(b->source, v->source_identity) != 0)
		return err_set(e, ERR_REFUSED,
			       "%s is at %s of another source: it was copied from %s, but this is "
			       "%s. Connect to "
			       "that one, or copy again with --restart",
			       name, bookmark_position_text(b->applied.position).text, b->source,
			       v->source_identity);
	return 0;
}

static int find_need(struct move *v, size_t i, enum need *ret_need, struct err *e)
{
	const struct bookmark *b = &v->bookmarks[i], *opposite = &v->opposite[i];
	bool restarts = v->o->restarts && !v->copied;
	bool ended = b->phase == MIGRATION_CUT_OVER && v->o->follows; /* a follower just exits */
	uint64_t objects;

	if (!ended && opposite->phase != MIGRATION_CUT_OVER &&
	    strcmp(opposite->source, v->target_identity) == 0)
		return err_set(e, ERR_REFUSED,
			       "%s moves the other way, from %s to %s; use 'drover %s', with "
			       "--cutover only if the application is to move there",
			       v->m.databases[i], v->m.target->name, v->m.source->name,
			       migration_exports(&v->m) ? "import" : "export");
	if (opposite->phase == MIGRATION_COPYING)
		return err_set(e, ERR_REFUSED, "%s in %s is itself an unfinished copy",
			       v->m.databases[i], v->m.source->name);
	if (b->phase == MIGRATION_COPYING || b->phase == MIGRATION_COPIED) {
		/* Without a log, only a common snapshot makes several databases agree. */
		bool again = restarts || b->phase == MIGRATION_COPYING ||
			     (!b->applied.position.offset && move_count(v, MIGRATION_COPYING));
		*ret_need = again ? NEED_COPY : NEED_NOTHING;
		return check_copy(v, i, again, e);
	}
	if (count_objects(&v->target, v->m.databases[i], &objects, e))
		return e->code;
	bool returns = opposite->phase == MIGRATION_CUT_OVER && opposite->opened.offset &&
		       opposite->round >= b->round &&
		       strcmp(opposite->source, v->target_identity) == 0 &&
		       strcmp(opposite->target, v->source_identity) == 0;
	if (b->phase == MIGRATION_CUT_OVER && restarts && !returns)
		return err_set(
			e, ERR_REFUSED,
			"%s was cut over, so %s may have the only copy of its latest writes; "
			"--restart does not discard that",
			v->m.databases[i], v->m.target->name);
	if (b->phase == MIGRATION_NONE && objects == 0)
		*ret_need = NEED_COPY;
	else if (returns && !restarts)
		*ret_need = NEED_RETURN;
	else if (b->phase == MIGRATION_CUT_OVER && !restarts &&
		 strcmp(b->source, v->source_identity) == 0)
		*ret_need = NEED_NOTHING;
	else
		*ret_need = NEED_OCCUPIED;
	return 0;
}

static int find_needs(struct move *v, struct subset ret_needs[NEEDS], struct err *e)
{
	for (size_t i = 0; i < NEEDS; i++) {
		ret_needs[i].m = v->m;
		ret_needs[i].m.databases_n = 0;
	}
	for (size_t i = 0; i < v->m.databases_n; i++) {
		enum need need = NEED_NOTHING;
		if (find_need(v, i, &need, e))
			return e->code;
		struct subset *s = &ret_needs[need];
		s->index[s->m.databases_n] = i;
		s->m.databases[s->m.databases_n++] = v->m.databases[i];
	}
	return 0;
}

/* Finds out whether the target is still as it was when the databases left it. */
static int check_unchanged(struct move *v, const struct subset *s, bool *ret_proven, struct err *e)
{
	const struct migration earlier = migration_reversed(s->m);
	struct positions left = {0};

	*ret_proven = false;
	for (size_t i = 0; i < s->m.databases_n; i++) {
		left.of[i] = v->opposite[s->index[i]].applied.position;
		if (!left.of[i].offset)
			return 0;
	}
	int rc = writers_since(&earlier, &v->target, &left, e);
	*ret_proven = rc == 0;
	/* --force accepts these changes, but not with --cutover, where it would also turn off the
	 * comparison that finds them. */
	if (rc == ERR_EXISTS && (!v->o->forces || v->o->cuts_over)) {
		struct err found = *e;
		return err_set(
			e, ERR_REFUSED,
			"%s. Save those that you need. Then undo them there and run this with "
			"--force but without --cutover, or drop the database there to copy again",
			found.text);
	}
	if (rc != ERR_EXISTS && rc != ERR_REFUSED)
		return rc;
	move_warn(v, "run --verify, since the target may have changed: %s", e->text);
	return 0;
}

static int conclude(struct move *v, json_t *take_report, struct err *e)
{
	bool ok = json_is_true(json_object_get(take_report, "ok"));

	progress_end(v->m.progress);
	if (v->o->output == OUTPUT_JSON) {
		json_object_set_new(take_report, "event", json_string("checked"));
		output_json(stdout, json_incref(take_report));
	} else {
		preflight_print(take_report, stdout);
	}
	fflush(stdout);
	json_decref(take_report);
	return ok ? 0 : err_set(e, ERR_REFUSED, "the check has found errors; nothing was changed");
}

int move_check(struct move *v, struct err *e)
{
	struct subset needs[NEEDS] = {0};
	const struct migration *occupied = &needs[NEED_OCCUPIED].m;
	struct err refusal = {0};
	json_t *report;
	bool unchanged;
	int rc = find_needs(v, needs, &refusal);

	if (rc == 0 && needs[NEED_RETURN].m.databases_n)
		rc = check_unchanged(v, &needs[NEED_RETURN], &unchanged, &refusal);
	if (rc && rc != ERR_REFUSED)
		return (*e = refusal).code;
	if (preflight_run(&v->m, PREFLIGHT_ALL, &report, e))
		return e->code;
	if (rc)
		preflight_add_error(report, v->m.target->name, "the migration cannot continue",
				    refusal.text);
	for (size_t i = 0; i < occupied->databases_n; i++)
		preflight_add_error(report, occupied->databases[i],
				    "it exists in the target, and is not empty", OCCUPIED_ADVICE);
	return conclude(v, report, e);
}

static int check_first(struct move *v, const struct migration *m, enum preflight_scope scope,
		       struct err *e)
{
	json_t *report;

	if (preflight_run(m, scope, &report, e))
		return e->code;
	if (scope == PREFLIGHT_COPY || !json_is_true(json_object_get(report, "ok")))
		return conclude(v, report, e);
	json_decref(report);
	return 0;
}

static int create_bookmarks(struct move *v, const struct subset *s, struct err *e)
{
	const char *create =
		migration_exports(&v->m)
			? "CREATE DATABASE IF NOT EXISTS %N"
			: "CREATE NAMESPACE IF NOT EXISTS %N WITH (ACCESS = 'LOADING')";

	for (size_t i = 0; i < s->m.databases_n; i++) {
		if (v->bookmarks[s->index[i]].phase == MIGRATION_NONE &&
		    (remote_run(&v->target, e, create, s->m.databases[i]) ||
		     bookmark_create(&v->target, s->m.databases[i], e)))
			return e->code;
	}
	return 0;
}

/* Replaces the bookmark of the subset's database i. */
static int begin_phase(struct move *v, const struct subset *s, size_t i, struct bookmark b,
		       struct err *e)
{
	b.round = v->opposite[s->index[i]].round + 1;
	strcpy(b.source, v->source_identity);
	v->bookmarks[s->index[i]] = b;
	return bookmark_write(&v->target, s->m.databases[i], v->m.token, &b, e);
}

/* Reconnects first, because the copy may have continued through a failover that broke v->target. */
static int record_copy(struct move *v, const struct subset *s, const struct positions *at,
		       struct err *e)
{
	remote_close(&v->target);
	int rc = remote_open(&v->target, v->m.target, NULL, e);

	for (size_t i = 0; i < s->m.databases_n && rc == 0; i++) {
		const struct bookmark b = {.phase = MIGRATION_COPIED,
					   .applied.position = at->of[i]};
		rc = begin_phase(v, s, i, b, e);
	}
	return rc;
}

/* A log that omits changes now is of no use, even if its settings are corrected later. */
static int has_whole_log(struct migration m, bool *ret_whole, struct err *e)
{
	json_t *report;

	m.follows = true;
	if (preflight_run(&m, PREFLIGHT_FOLLOW, &report, e))
		return e->code;
	*ret_whole = json_is_true(json_object_get(report, "ok"));
	json_decref(report);
	return 0;
}

static int copy(struct move *v, const struct subset *s, struct err *e)
{
	const struct changes_kind *log = changes_of(v->m.source);
	uint64_t start_ms = clock_mono_ms();
	bool whole_log = v->m.follows || migration_exports(&v->m);
	struct copy_result r;

	for (size_t i = 0; i < s->m.databases_n; i++) {
		if (v->bookmarks[s->index[i]].phase == MIGRATION_COPYING)
			move_warn(v, "the copy of %s was interrupted, and starts again",
				  s->m.databases[i]);
		if (move_set_access(&v->target, s->m.databases[i], "LOADING", e) ||
		    begin_phase(v, s, i, (struct bookmark){.phase = MIGRATION_COPYING}, e))
			return e->code;
	}
	if (migration_exports(&v->m) &&
	    (log->end(&s->m, &v->source, &r.at, e) || log->retain(&s->m, &v->source, &r.at, e)))
		return e->code;
	if ((!whole_log && has_whole_log(s->m, &whole_log, e)) || copy_databases(&s->m, &r, e))
		return e->code;
	if (!whole_log)
		r.at = (struct positions){0};
	uint64_t end_ms = clock_mono_ms();
	while (record_copy(v, s, &r.at, e)) {
		if (!remote_may_retry(e) || cli_interrupted() ||
		    clock_mono_ms() - end_ms > MOVE_OUTAGE_MS)
			return e->code;
		cli_sleep_ms(MOVE_RETRY_MS);
	}
	v->copied = true;
	double seconds = (double)(end_ms - start_ms) / 1000;
	move_report(v, "copied",
		    json_pack("{s:I,s:I,s:I,s:I,s:f}", "tables", (json_int_t)r.tables, "rows",
			      (json_int_t)r.rows, "bytes", (json_int_t)r.bytes, "objects",
			      (json_int_t)r.objects, "seconds", seconds),
		    "Copied %.1f MiB in %.1f s (tables: %" PRIu64 ", rows: %" PRIu64
		    ", other objects: %" PRIu64 ").",
		    (double)r.bytes / (1 << 20), seconds, r.tables, r.rows, r.objects);
	return err_set(e, ERR_OUTDATED, "the claim has ended with its connection");
}

static int take_back(struct move *v, const struct subset *s, bool unchanged, struct err *e)
{
	for (size_t i = 0; i < s->m.databases_n; i++) {
		const struct bookmark *opposite = &v->opposite[s->index[i]];
		struct bookmark b = {.phase = MIGRATION_COPIED,
				     .applied.position = opposite->opened};
		if (unchanged && opposite->verified.offset)
			b.verified = opposite->opened;
		if (migration_exports(&v->m))
			b.verified_own = opposite->applied.position;
		if (move_set_access(&v->target, s->m.databases[i], "READ_ONLY", e) ||
		    begin_phase(v, s, i, b, e))
			return e->code;
		move_report(v, "continued", json_pack("{s:s}", "database", s->m.databases[i]),
			    "Continuing %s from its cutover, without copying.", s->m.databases[i]);
	}
	return 0;
}

static int show_copies(struct move *v, struct err *e)
{
	for (size_t i = 0; i < v->m.databases_n && !migration_exports(&v->m); i++) {
		const char *name = v->m.databases[i];
		bool loading;
		if (move_has_access(&v->target, name, "LOADING", &loading, e) ||
		    (loading &&
		     (move_acquire(v, e) || move_set_access(&v->target, name, "READ_ONLY", e))))
			return e->code;
	}
	return 0;
}

int move_start(struct move *v, struct err *e)
{
	const struct move_options *o = v->o;
	struct subset needs[NEEDS] = {0};
	const struct subset *missing = &needs[NEED_COPY], *returning = &needs[NEED_RETURN];
	bool only_verifies = o->verifies && !o->follows && !o->cuts_over && !o->restarts;
	bool unchanged = false;

	if (find_needs(v, needs, e))
		return e->code;
	if (only_verifies && needs[NEED_OCCUPIED].m.databases_n == v->m.databases_n &&
	    move_count(v, MIGRATION_NONE) == v->m.databases_n)
		return 0;
	if (needs[NEED_OCCUPIED].m.databases_n)
		return err_set(e, ERR_REFUSED,
			       "database %s exists in %s, and is not empty: " OCCUPIED_ADVICE,
			       needs[NEED_OCCUPIED].m.databases[0], v->m.target->name);
	bool begins = missing->m.databases_n || returning->m.databases_n;
	if (!begins && move_count(v, MIGRATION_CUT_OVER) == v->m.databases_n)
		return 0;

	if (missing->m.databases_n && check_first(v, &missing->m, PREFLIGHT_COPY, e))
		return e->code;
	/* A log that omits changes must not be applied, with or without --follow. */
	struct migration following = v->m;
	following.follows |= !v->copied && (move_has_log(v) || returning->m.databases_n);
	if (!missing->m.databases_n && following.follows && !(o->cuts_over && o->forces) &&
	    check_first(v, &following, PREFLIGHT_FOLLOW, e))
		return e->code;
	/* Guarding a server's triggers needs the same privileges as creating them. */
	if (returning->m.databases_n && migration_exports(&v->m) && !o->forces &&
	    check_first(v, &returning->m, PREFLIGHT_COPY, e))
		return e->code;
	if (returning->m.databases_n && check_unchanged(v, returning, &unchanged, e))
		return e->code;
	if (create_bookmarks(v, missing, e) || create_bookmarks(v, returning, e))
		return e->code;
	if ((begins || !(only_verifies || o->cuts_over)) && claim_follow(&v->m, &v->target, e))
		return e->code;
	if (begins && (move_acquire(v, e) || take_back(v, returning, unchanged, e)))
		return e->code;
	return missing->m.databases_n ? copy(v, missing, e) : show_copies(v, e);
}
