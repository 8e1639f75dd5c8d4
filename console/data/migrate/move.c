#include "console/data/migrate/move_state.h"

#include "common/clock.h"
#include "common/json.h"
#include "console/data/migrate/accounts.h"
#include "console/data/migrate/claim.h"
#include "console/text/display.h"

#include <inttypes.h>
#include <stdlib.h>

#define OUTAGES_MAX 5
#define OUTDATED_MAX 200 /* attempts in one outage */
#define FIRST_CONNECTION_MS 5000

static void print_line(FILE *f, const char *text)
{
	display_put(f, slice_str(text), SIZE_MAX);
	fputc('\n', f);
}

void move_report(struct move *v, const char *event, json_t *take_fields, const char *fmt, ...)
{
	char text[4096];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	progress_end(v->m.progress);
	if (v->o->output == OUTPUT_JSON) {
		json_t *line = json_pack("{s:s,s:o}", "event", event, "message",
					 json_text(slice_str(text)));
		json_object_update(line, take_fields);
		output_json(stdout, line);
	} else {
		print_line(stdout, text);
	}
	json_decref(take_fields);
	fflush(stdout);
}

void move_warn(struct move *v, const char *fmt, ...)
{
	char text[4096];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	progress_end(v->m.progress);
	fprintf(stderr, "drover %s: ", move_name(&v->m));
	print_line(stderr, text);
}

int move_read_bookmarks(struct move *v, struct err *e)
{
	int rc = 0;

	for (size_t i = 0; i < v->m.databases_n && rc == 0; i++)
		rc = bookmark_read(&v->target, v->m.databases[i], &v->bookmarks[i], e);
	return rc;
}

size_t move_count(const struct move *v, enum migration_phase phase)
{
	size_t n = 0;

	for (size_t i = 0; i < v->m.databases_n; i++)
		n += v->bookmarks[i].phase == phase;
	return n;
}

struct positions move_applied(const struct move *v)
{
	struct positions p = {0};

	for (size_t i = 0; i < v->m.databases_n; i++)
		p.of[i] = v->bookmarks[i].applied.position;
	return p;
}

bool move_has_log(const struct move *v)
{
	for (size_t i = 0; i < v->m.databases_n; i++) {
		if (!v->bookmarks[i].applied.position.offset)
			return false;
	}
	return true;
}

int move_set_access(struct remote *r, const char *database, const char *access, struct err *e)
{
	if (r->side->flavor != FLAVOR_DROVER)
		return 0;
	return remote_run(r, e, "ALTER NAMESPACE %N WITH (ACCESS = %Q)", database, access);
}

int move_has_access(struct remote *r, const char *database, const char *access, bool *ret_has,
		    struct err *e)
{
	uint64_t n = 0;
	int rc = remote_count(r, &n, e,
			      "SELECT count(*) FROM system.namespaces WHERE lower(name) = "
			      "lower(%Q) AND upper(access) = %Q",
			      database, access);

	*ret_has = n > 0;
	return rc;
}

static int connect_source(struct move *v, struct err *e)
{
	uint64_t now_us;

	if (remote_open(&v->source, v->m.source, NULL, e) ||
	    changes_of(v->m.source)->identify(&v->source, v->source_identity, e) ||
	    remote_count(&v->source, &now_us, e, "SELECT UNIX_TIMESTAMP(NOW(6)) * 1000000"))
		return e->code;
	v->clock_ahead_us = (int64_t)(now_us - clock_wall_us());
	for (size_t i = 0; i < v->m.databases_n; i++) {
		int rc = bookmark_read(&v->source, v->m.databases[i], &v->opposite[i], e);
		/* The preflight check reports missing privileges, with advice. */
		if (rc && rc != ERR_AUTH)
			return rc;
	}
	return 0;
}

static int connect_both(struct move *v, struct err *e)
{
	if (remote_open(&v->target, v->m.target, NULL, e) ||
	    changes_of(v->m.target)->identify(&v->target, v->target_identity, e))
		return e->code;
	int rc = move_read_bookmarks(v, e);
	if (rc && rc != ERR_AUTH)
		return rc;
	rc = connect_source(v, e);
	if (rc && v->o->cuts_over && v->o->forces &&
	    move_count(v, MIGRATION_COPIED) + move_count(v, MIGRATION_CUT_OVER) ==
		    v->m.databases_n) {
		if (v->o->restarts || v->o->verifies || v->m.copies_users || v->m.copies_settings)
			return err_wrap(e, "--restart, --verify, --users and --settings need the "
					   "source; leave them out");
		move_warn(v, "going on without the source, whose last writes may be missing: %s",
			  e->text);
		remote_close(&v->source);
		rc = 0;
	}
	v->connected |= rc == 0;
	return rc;
}

static void disconnect(struct move *v)
{
	apply_close(v->applier);
	v->applier = NULL;
	v->owns = false;
	remote_close(&v->source);
	remote_close(&v->target);
}

static int copy_accounts(struct move *v, struct err *e)
{
	json_t *accounts, *account;

	if (accounts_copy(&v->m, &accounts, e))
		return e->code;
	for (size_t i = 0; (account = json_array_get(accounts, i)); i++)
		move_report(v, "account", json_incref(account), "Account %s: %s",
			    json_field_text(account, "account"),
			    json_field_text(account, "message"));
	if (json_array_size(accounts) == 0)
		move_warn(v, "%s has no accounts to copy", v->m.source->name);
	json_decref(accounts);
	v->has_accounts = true;
	return 0;
}

static int release_log(struct move *v, struct err *e)
{
	if (remote_open(&v->source, v->m.source, NULL, e) ||
	    changes_of(v->m.source)->retain(&v->m, &v->source, NULL, e))
		return e->code;
	move_report(v, "released", NULL, "The cluster no longer keeps its log for an export.");
	return 0;
}

static int finish_copy(struct move *v, struct err *e)
{
	if (!v->copied && !move_has_log(v))
		return err_set(e, ERR_REFUSED,
			       "the copy exists, and cannot be updated without a binary log; "
			       "--restart copies again");
	if (!v->copied) {
		if (move_catch_up(v, NULL, e))
			return e->code;
		move_report(v, "caught_up",
			    json_pack("{s:I}", "transactions", (json_int_t)v->transactions),
			    "The copy is up to date; transactions applied: %" PRIu64 ".",
			    v->transactions);
	}
	move_report(v, "next", NULL,
		    "Next: %s--verify compares it, and --cutover opens it for writes.",
		    move_has_log(v) ? "--follow keeps the copy up to date, " : "");
	return 0;
}

static int attempt(struct move *v, struct err *e)
{
	const struct move_options *o = v->o;

	if (o->releases_log)
		return release_log(v, e);
	if (connect_both(v, e))
		return e->code;
	if (!v->has_checked_flags && move_check_flags(v, e))
		return e->code;
	v->has_checked_flags = true;
	if (o->checks)
		return move_check(v, e);
	if (claim_new_token(&v->m, &v->target, e) ||
	    (v->source.link.connection && move_start(v, e)))
		return e->code;
	if (v->m.copies_users && !v->has_accounts && copy_accounts(v, e))
		return e->code;
	if (v->m.copies_settings && !v->has_settings && move_take_settings(v, e))
		return e->code;
	if (move_count(v, MIGRATION_CUT_OVER) == v->m.databases_n)
		return move_after_cutover(v, e);
	if (o->verifies && !v->verified && move_verify(v, VERIFY_ALL, e))
		return e->code;
	if (o->cuts_over)
		return move_cut_over(v, e);
	if (o->follows)
		return move_follow(v, e);
	return o->verifies ? 0 : finish_copy(v, e);
}

static int persist(struct move *v, struct err *e)
{
	char reported[ERR_TEXT_MAX] = "";
	uint64_t outage_ms = 0;
	unsigned outages = 0, outdated = 0;

	/* A finished copy also ends its attempt with ERR_OUTDATED, so the first ERR_OUTDATED is
	 * retried without a pause. */
	for (;; cli_sleep_ms(e->code == ERR_OUTDATED && !outdated++ ? 0 : MOVE_RETRY_MS)) {
		uint64_t start_ms = clock_mono_ms();
		int rc = attempt(v, e);
		disconnect(v);
		if (rc == 0 || cli_interrupted() || !(rc == ERR_OUTDATED || remote_may_retry(e)))
			return rc;
		uint64_t now_ms = clock_mono_ms();
		if (outages == 0 || now_ms - start_ms > MOVE_OUTAGE_MS) {
			outages++;
			outage_ms = now_ms;
			outdated = outdated > 0;
			reported[0] = 0;
		}
		if (outdated > OUTDATED_MAX)
			return err_wrap(e, "giving up after %d attempts", OUTDATED_MAX);
		if (!(v->o->follows && v->connected) &&
		    (outages > OUTAGES_MAX ||
		     now_ms - outage_ms > (v->connected ? MOVE_OUTAGE_MS : FIRST_CONNECTION_MS)))
			return rc;
		if (v->connected && rc != ERR_OUTDATED && strcmp(reported, e->text) != 0)
			move_warn(v, "%s; trying again", e->text);
		strcpy(reported, e->text);
	}
}

int move_run(const struct migration *m, const struct move_options *o,
	     enum move_failure *ret_failure, struct err *e)
{
	struct move *v = calloc(1, sizeof *v);

	if (!v)
		return err_set(e, ERR_NOMEM, "no memory for a migration");
	v->m = *m;
	v->o = o;
	int rc = persist(v, e);
	*ret_failure = v->differs	   ? MOVE_DIFFERS
		       : cli_interrupted() ? MOVE_INTERRUPTED
					   : MOVE_FAILED;
	cli_go_on();
	move_thaw(v);
	disconnect(v);
	progress_end(m->progress);
	free(v);
	return rc;
}
