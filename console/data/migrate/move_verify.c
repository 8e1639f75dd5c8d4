/* Compares both sides at one position of the log. */
#include "console/data/migrate/move_state.h"

#include "common/json.h"
#include "console/data/migrate/compare.h"

#include <inttypes.h>

/* The cluster keeps its copy read-only, so only a server's log is needed. */
static int find_target_end(struct move *v, struct positions *ret_end, struct err *e)
{
	const struct migration reverse = migration_reversed(v->m);

	return migration_exports(&v->m) ? binlog_changes.end(&reverse, &v->target, ret_end, e) : 0;
}

/* Catching up first keeps the time between the two snapshots short. */
static int take_snapshots(struct move *v, bool follows, struct positions *ret_at,
			  struct positions *ret_target_at, struct comparison_pair **ret_pair,
			  struct err *e)
{
	struct migration m = v->m;
	struct remote source = {0};

	m.follows = follows;
	if ((follows && move_catch_up(v, NULL, e)) || remote_open(&source, m.source, NULL, e) ||
	    changes_of(m.source)->snapshot(&m, &source, ret_at, e) ||
	    (follows && (move_catch_up(v, ret_at, e) || move_read_bookmarks(v, e) ||
			 find_target_end(v, ret_target_at, e)))) {
		remote_close(&source);
		return e->code;
	}
	return compare_open(&v->m, &source, ret_at, ret_pair, e);
}

static void report(struct move *v, const struct compared *c, bool partial)
{
	json_t *difference;
	size_t i;

	json_array_foreach(c->differences, i, difference)
	{
		if (v->o->output != OUTPUT_JSON)
			move_report(v, "difference", NULL, "%s",
				    json_field_text(difference, "message"));
	}
	for (i = 0; v->o->output != OUTPUT_JSON && i < json_array_size(c->postponed); i++) {
		const json_t *table = json_array_get(c->postponed, i);
		move_report(v, "postponed", NULL,
			    "%s.%s was not compared: its engine has no snapshots, and it is being "
			    "written. The cutover will compare it.",
			    json_field_text(table, "database"), json_field_text(table, "object"));
	}
	move_report(v, "verified",
		    json_pack("{s:b,s:b,s:I,s:I,s:I,s:I,s:O?,s:O?}", "ok", c->differences_n == 0,
			      "partial", partial, "tables", (json_int_t)c->tables, "rows",
			      (json_int_t)c->rows, "objects", (json_int_t)c->objects,
			      "difference_count", (json_int_t)c->differences_n, "differences",
			      c->differences, "postponed", c->postponed),
		    "Compared the definitions and %s rows (tables: %" PRIu64 ", rows: %" PRIu64
		    "): %s.",
		    partial			    ? "the changed"
		    : json_array_size(c->postponed) ? "the other"
						    : "all",
		    c->tables, c->rows, c->differences_n ? "they differ" : "no differences");
}

int move_verify(struct move *v, enum move_scope scope, struct err *e)
{
	bool follows = move_has_log(v) && move_count(v, MIGRATION_COPIED) == v->m.databases_n;
	bool partial = follows && scope != VERIFY_ALL;
	struct comparison_pair *pair = NULL;
	struct compared_before since = {0};
	struct positions at;
	struct compared c;

	if (take_snapshots(v, follows, &at, &since.target_now, &pair, e))
		return e->code;
	for (size_t i = 0; i < v->m.databases_n; i++) {
		since.source.of[i] = v->bookmarks[i].verified;
		since.target.of[i] = v->bookmarks[i].verified_own;
		partial &= since.source.of[i].offset &&
			   (since.target.of[i].offset || !since.target_now.of[i].offset);
	}
	if (partial && scope == VERIFY_FINAL && migration_exports(&v->m) &&
	    !since.target_now.of[0].offset)
		move_warn(v,
			  "others' writes to %s since the last --verify cannot be detected without "
			  "its binary log",
			  v->m.target->name);
	int rc = scope == VERIFY_FINAL ? 0 : move_release(v, e);
	if (rc == 0)
		rc = compare_run(pair, partial ? &since : NULL, &c, e);
	compare_close(pair);
	if (rc)
		return rc;
	if (scope == VERIFY_FINAL && json_array_size(c.postponed))
		rc = err_set(e, ERR_REFUSED, "%s is still being written; stop its writers",
			     v->m.source->name);
	/* After a difference, no earlier comparison counts any more. */
	if (c.differences_n)
		at = (struct positions){0};
	for (size_t i = 0; follows && i < v->m.databases_n && rc == 0; i++)
		rc = bookmark_set_verified(&v->target, v->m.databases[i], at.of[i],
					   since.target_now.of[i], e);
	if (rc == 0)
		report(v, &c, partial);
	json_decref(c.differences);
	json_decref(c.postponed);
	if (rc || (v->verified = c.differences_n == 0))
		return rc;
	v->differs = true;
	return err_set(
		e, ERR_REFUSED, "found %s%" PRIu64 " difference%s; %s",
		c.has_more ? "at least " : "", c.differences_n, c.differences_n == 1 ? "" : "s",
		follows ? "repair the copy (see 'man drover-migrate'), or copy again with --restart"
			: "the copy does not follow the source, so any later write is one");
}
