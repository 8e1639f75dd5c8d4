/* Applies the log under the claim, and shows the lag. */
#include "console/data/migrate/move_state.h"

#include "common/clock.h"
#include "console/data/migrate/claim.h"
#include "console/data/migrate/dictionary.h"

#include <inttypes.h>

#define OFFER_MS 150
#define RETAIN_MS 5000
#define JSON_REPORT_MS 1000
#define LINE_REPORT_MS 10000

int move_acquire(struct move *v, struct err *e)
{
	uint64_t wait_ms = v->o->timeout_ms > CLAIM_WAIT_MS ? v->o->timeout_ms : CLAIM_WAIT_MS;

	if (v->owns)
		return 0;
	/* A follower waits without a limit: it must outlast a cutover that waits and fails. */
	if (claim_acquire(&v->m, &v->target, v->o->follows ? UINT64_MAX : wait_ms, e))
		return e->code;
	v->owns = true;
	for (size_t i = 0; i < v->m.databases_n; i++) {
		struct bookmark *b = &v->bookmarks[i];
		enum migration_phase expected = b->phase;
		if (bookmark_read(&v->target, v->m.databases[i], b, e))
			return e->code;
		if (b->phase != expected)
			return err_set(e, ERR_OUTDATED,
				       "another command has changed the state of %s",
				       v->m.databases[i]);
	}
	return 0;
}

int move_release(struct move *v, struct err *e)
{
	if (!v->owns)
		return 0;
	apply_close(v->applier);
	v->applier = NULL;
	v->owns = false;
	return claim_release(&v->m, &v->target, e);
}

static int open_applier(struct move *v, struct err *e)
{
	if (move_acquire(v, e))
		return e->code;
	if (!move_has_log(v))
		return err_set(e, ERR_REFUSED,
			       "the copy was made without a usable binary log, so it cannot "
			       "follow; add --restart");
	for (size_t i = 0; i < v->m.databases_n; i++) {
		if (v->bookmarks[i].phase != MIGRATION_COPIED)
			return err_set(e, ERR_REFUSED,
				       "%s is cut over, but not all the others are; leave it out, "
				       "or finish with --cutover",
				       v->m.databases[i]);
	}
	for (size_t i = 0; i < v->m.databases_n; i++) {
		if (dictionary_guard(&v->target, v->m.databases[i], e) ||
		    dictionary_adopt_events(&v->source, &v->target, v->m.databases[i], e))
			return e->code;
	}
	v->status = (struct apply_status){0};
	return apply_open(&v->m, &v->applier, e);
}

static void show_lag(struct move *v, bool follows)
{
	const struct apply_status *s = &v->status;
	const struct position_text at = bookmark_position_text(s->applied.of[0]);
	uint64_t now_ms = clock_mono_ms(),
		 source_us = clock_wall_us() + (uint64_t)v->clock_ahead_us;
	uint64_t lag_ms = s->idle ? 0 : clock_elapsed(s->time_us, source_us) / 1000;
	bool json = v->o->output == OUTPUT_JSON;
	char text[256];

	if (!s->idle && !s->time_us)
		return;
	snprintf(text, sizeof text,
		 "%s: lag %.1f s, %s (transactions: %" PRIu64 ", rows: %" PRIu64 ")",
		 follows ? "Following" : "Catching up", (double)lag_ms / 1000, at.text,
		 v->transactions, v->rows);
	if (!follows || (v->m.progress->shown && !json)) {
		progress_tell(v->m.progress, "%s", text);
	} else if (now_ms >= v->report_ms) {
		v->report_ms = now_ms + (json ? JSON_REPORT_MS : LINE_REPORT_MS);
		move_report(v, "following",
			    json_pack("{s:I,s:s,s:I,s:I}", "lag_ms", (json_int_t)lag_ms, "position",
				      at.text, "transactions", (json_int_t)v->transactions, "rows",
				      (json_int_t)v->rows),
			    "%s", text);
	}
}

static int step(struct move *v, const struct positions *until, struct err *e)
{
	if (cli_interrupted())
		return err_set(e, ERR_REFUSED, "interrupted");
	if (!v->applier && open_applier(v, e))
		return e->code;
	const struct apply_status before = v->status, *s = &v->status;
	if (apply_step(v->applier, until, &v->status, e))
		return e->code;

	uint64_t now_ms = clock_mono_ms();
	v->transactions += s->transactions - before.transactions;
	v->rows += s->rows - before.rows;
	if (s->transactions != before.transactions)
		v->changed_ms = now_ms;
	if (s->account_changes != before.account_changes)
		move_warn(v, "accounts or grants have changed in the source, and are not followed; "
			     "see --users");
	show_lag(v, !until);
	if (now_ms < v->retain_ms)
		return 0;
	v->retain_ms = now_ms + RETAIN_MS;
	return changes_of(v->m.source)->retain(&v->m, &v->source, &s->applied, e);
}

int move_catch_up(struct move *v, const struct positions *until, struct err *e)
{
	struct positions end;

	if (move_acquire(v, e) ||
	    (!until && changes_of(v->m.source)->end(&v->m, &v->source, &end, e)))
		return e->code;
	for (uint64_t heard_ms = clock_mono_ms();;) {
		const struct apply_status before = v->status;
		if (step(v, until ? until : &end, e))
			return e->code;
		if (v->status.reached)
			return 0;
		if (!v->status.idle || v->status.rows != before.rows ||
		    changes_precede(&v->m, &before.applied, &v->status.applied))
			heard_ms = clock_mono_ms();
		else if (clock_mono_ms() - heard_ms > MOVE_OUTAGE_MS)
			return err_set(e, ERR_TIMEOUT, "%s has stopped sending its log",
				       v->m.source->name);
	}
}

int move_follow(struct move *v, struct err *e)
{
	uint64_t offer_ms = 0;
	bool wanted;

	while (step(v, NULL, e) == 0) {
		if (clock_mono_ms() < offer_ms)
			continue;
		if (claim_is_wanted(&v->m, &v->target, &wanted, e) ||
		    (wanted && move_release(v, e)))
			break;
		offer_ms = clock_mono_ms() + OFFER_MS;
	}
	return e->code;
}
