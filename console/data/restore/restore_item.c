#include "console/data/restore/restore_item.h"

#include "common/clock.h"
#include "common/proto/user_shard.h"
#include "console/cli/cli.h"
#include "console/cli/event.h"
#include "console/cluster/cluster.h"
#include "console/data/backup/accident.h"
#include "console/data/backup/fill.h"
#include "console/data/backup/integrity.h"
#include "console/data/backup/renamed.h"
#include "console/data/backup/restore_events.h"
#include "console/data/restore/restore_into.h"
#include "console/text/output.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

static void on_progress(void *ctx, const char *what, const char *name, uint64_t rows)
{
	struct restore_item *r = ctx;
	double s = (double)(clock_mono_us() - r->begin_us) / 1e6;

	if (rows)
		progress_tell(&r->progress, "%s: %s %s: %" PRIu64 " (%.0f s)", r->namespace, what,
			      name, rows, s);
	else
		progress_step(&r->progress, "%s: %s %s (%.0f s)", r->namespace, what, name, s);
}

static int look_at_stamp(struct restore_item *r, sqlite3 *db, struct err *e)
{
	bool wanted = until_given(&r->until) || r->changes;
	int rc = stamp_read(db, &r->stamp, &r->stamped, e);

	if (rc)
		return rc;
	if (!r->namespace)
		r->namespace = r->stamped && r->stamp.namespace[0] ? r->stamp.namespace : "main";
	if (user_shard_number(r->stamp.namespace) && !user_shard_number(r->namespace)) {
		user_shard_name(r->namespace, user_shard_number(r->stamp.namespace), r->shard);
		r->namespace = r->shard;
	}
	if (wanted && !r->stamped)
		return err_set(
			e, ERR_REFUSED,
			"%s is not a drover backup: it has no log position to apply changes from",
			r->shown);
	if (wanted && !r->changes && strcmp(r->stamp.cluster_id, r->cli->conf->id) != 0)
		return err_set(e, ERR_REFUSED,
			       "the backup is from cluster %s, but this is %s, whose log does not "
			       "apply to it: use --changes with a saved feed",
			       r->stamp.cluster_id, r->cli->conf->id);
	return 0;
}

/* Brings the backup forward to the wanted point; the result is then restored. */
static int go_forward(struct restore_item *r, struct err *e)
{
	struct forward_options o = {
		.path = r->path,
		.stamp = &r->stamp,
		.until = r->until,
		.changes = r->changes,
		.changes_name = cli_text(r->cli, "changes"),
		.cli = r->cli,
	};

	if (!until_given(&r->until) && !r->changes)
		return 0;
	if (!r->changes && cli_connect(r->cli))
		return err_set(e, r->cli->err.code, "%s", r->cli->err.text);
	o.losses = json_object();
	int rc = forward_make(&o, &r->forward, e);
	if (!rc && accident_avoid(r->cli, o.losses, &o.until)) {
		forward_done(&r->forward);
		rc = forward_make(&o, &r->forward, e);
	}
	json_decref(o.losses);
	if (!rc && r->changes && r->forward.state.inexact_seq)
		fprintf(stderr,
			"drover restore: the schema change at seq %" PRIu64
			" contains U+FFFD, which feeds of drover 0.2.0 and older have in place of "
			"bytes that are not UTF-8; check the binary defaults of the restored "
			"tables\n",
			r->forward.state.inexact_seq);
	return rc;
}

static const char *source(const struct restore_item *r)
{
	return r->forward.dir[0] ? r->forward.path : r->path;
}

static int check_full_text(const struct restore_item *r, const struct layout_table *t,
			   struct err *e)
{
	if (!t->contentless)
		return 0;
	if (!cli_flag(r->cli, "allow-missing"))
		return err_set(e, ERR_UNSUPPORTED,
			       "%s: full-text table %s is contentless (content=''), so its rows "
			       "cannot be read; use --allow-missing to restore it empty",
			       r->shown, t->name);
	fprintf(stderr, "drover restore: %s: the contentless full-text table %s will be empty\n",
		r->namespace, t->name);
	return 0;
}

/* Only a copy row by row would lose rows that cannot be read. A file that is installed whole keeps
 * them, so this is not part of restore_item_check(). */
static int check_readable(const struct restore_item *r, struct err *e)
{
	struct layout l = {0};
	sqlite3 *db = NULL;
	int rc = db_open_read(source(r), &db, e);

	if (!rc)
		rc = layout_read(db, &l, e);
	for (size_t i = 0; i < l.tables_n && !rc; i++)
		rc = check_full_text(r, &l.tables[i], e);
	if (!rc &&
	    ((rc = target_check_sqlite(r->cli->client, db, e)) || (rc = fill_check(db, &l, e))))
		err_wrap(e, "%s", r->shown);
	layout_done(&l);
	sqlite3_close(db);
	return rc;
}

/* Checks that the target has, or will get, the backup's number of user shards. Otherwise per-user
 * tables would be restored to shards in which they are not looked up. */
static int check_user_shards(const struct restore_item *r, bool copies_rows, struct err *e)
{
	unsigned has = 0, needs = r->stamp.options.of[OPTION_USER_SHARDS];
	int rc = r->target.exists ? target_user_shards(&r->target, &has, e) : 0;

	if (rc || !r->target.exists)
		return rc;
	bool replaceable = !copies_rows && !has && strcasecmp(r->namespace, "main") != 0;
	if ((has == needs || replaceable) &&
	    user_shard_number(r->namespace) == user_shard_number(r->stamp.namespace))
		return 0;
	return err_set(e, ERR_REFUSED,
		       "%s is from a namespace with %u user shards, and does not fit %s, which has "
		       "%u; restore it under another name with -d. An SQL dump can be loaded with "
		       "any number of user shards",
		       r->shown, needs, r->namespace, has);
}

int restore_item_confirm(struct restore_item *r)
{
	const struct restore_target *t = &r->target;
	struct err e = {0};

	if (r->installed)
		return EXIT_DONE;
	if (check_readable(r, &e))
		return cli_fail(r->cli, &e);
	if (r->parent) { /* a user shard: restoring its parent creates it anew */
		r->target = (struct restore_target){
			.client = r->cli->client, .namespace = r->namespace, .exists = true};
		return EXIT_DONE;
	}
	if (target_look(r->cli->client, r->namespace, &r->target, &e) ||
	    check_user_shards(r, false, &e))
		return cli_fail(r->cli, &e);
	r->target.options = r->stamp.options;
	r->target.options.of[OPTION_ACCESS] = ACCESS_READ_WRITE; /* or it could not be filled */
	if (r->cli->dry_run) {
		printf("%s would be restored from %s: %s\n", r->namespace, r->shown,
		       !t->exists	? "it would be created"
		       : t->objects > 0 ? "its contents would be dropped first"
					: "it exists and is empty");
		return EXIT_DONE;
	}
	if (t->objects > 0 &&
	    !cli_confirm(r->cli,
			 "Namespace %s holds data (%" PRIu64
			 " object%s: tables, indexes and so on). All of it would be dropped.",
			 r->namespace, t->objects, t->objects == 1 ? "" : "s"))
		return EXIT_REFUSED;
	return EXIT_DONE;
}

/* Reports transactions that were restored although their time is after --until, because a clock was
 * wrong. The user can exclude them. */
static void tell_doubt(const struct restore_item *r)
{
	const struct replay_state *s = &r->forward.state;
	char time[CLOCK_TEXT_BYTES];

	if (!s->doubt_first)
		return;
	clock_format_us(r->until.time_us, time);
	fprintf(stderr,
		"drover restore: a clock ran ahead: entries %" PRIu64 " to %" PRIu64
		" have timestamps after %s but may be older, so they are restored. 'drover wal' "
		"shows them; --until %" PRIu64 " excludes them\n",
		s->doubt_first, s->doubt_last, time, s->doubt_first - 1);
}

static const char *origin(const struct restore_item *r)
{
	return r->repository ? r->repository : r->shown;
}

static void print_done(struct restore_item *r)
{
	double s = (double)(clock_mono_us() - r->begin_us) / 1e6;
	double rate =
		r->result.fill_us ? (double)r->result.rows * 1e6 / (double)r->result.fill_us : 0;
	uint64_t seq = r->forward.dir[0] ? r->forward.state.covered : r->stamped ? r->stamp.seq : 0;
	char time[CLOCK_TEXT_BYTES] = "";

	restore_events_report(&r->events, r->namespace);
	if (r->cli->output == OUTPUT_JSON) {
		json_t *o =
			json_pack("{s:s,s:s,s:I,s:I,s:I,s:f,s:f,s:b}", "namespace", r->namespace,
				  "file", origin(r), "tables", (json_int_t)r->result.tables, "rows",
				  (json_int_t)r->result.rows, "bytes", (json_int_t)r->result.bytes,
				  "ms", s * 1e3, "rows_per_s", rate, "verified", 1);
		json_object_set_new(o, "installed", json_boolean(r->installed));
		json_object_set_new(o, "seq", seq ? json_integer((json_int_t)seq) : json_null());
		json_object_set_new(o, "transactions",
				    json_integer((json_int_t)r->forward.state.transactions));
		/* [first, last] of the transactions that --until could not decide by their time. */
		json_object_set_new(o, "doubtful_seqs",
				    r->forward.state.doubt_first
					    ? json_pack("[I,I]",
							(json_int_t)r->forward.state.doubt_first,
							(json_int_t)r->forward.state.doubt_last)
					    : json_null());
		output_json(stdout, o);
		return;
	}
	if (r->cli->output == OUTPUT_TSV) {
		printf("%s\t%s\t%" PRIu64 "\t%" PRIu64 "\t%" PRIu64 "\n", r->namespace, origin(r),
		       r->result.tables, r->result.rows, seq);
		return;
	}
	printf("%s: %" PRIu64 " table%s, %" PRIu64
	       " row%s from %s in %.1f s (%.0f rows/s), verified against the %s\n",
	       r->namespace, r->result.tables, r->result.tables == 1 ? "" : "s", r->result.rows,
	       r->result.rows == 1 ? "" : "s", origin(r), s, rate,
	       r->repository ? "backup" : "file");
	if (r->files)
		printf("%s: %" PRIu64 " of %" PRIu64 " chunks of file contents are on the nodes\n",
		       r->namespace, r->contents.chunks - r->contents.missing, r->contents.chunks);
	if (!r->forward.dir[0])
		return;
	if (r->forward.state.time_us)
		clock_format_us(r->forward.state.time_us, time);
	printf("It holds the backup (seq %" PRIu64 ") and %" PRIu64
	       " transaction%s more, up to seq %" PRIu64 "%s%s\n",
	       r->stamp.seq, r->forward.state.transactions,
	       r->forward.state.transactions == 1 ? "" : "s",
	       r->forward.state.seq ? r->forward.state.seq : r->stamp.seq, time[0] ? ", " : "",
	       time);
}

/* Changes the options if that avoids the error. Each remedy is tried once. */
static bool choose_retry(struct restore_item *r, struct restore_options *o, const struct err *e)
{
	const char *how;

	/* A CHECK that depends on the time, for example, may reject rows that it once accepted. */
	if (!o->unchecked && r->stamped &&
	    (e->detail.reason == REASON_CHECK || e->detail.reason == REASON_COUNTER_RANGE)) {
		o->unchecked = true;
		how = "to restore the rows as they were";
	} else if (!o->indexes_first && e->detail.reason == REASON_SLOW_INDEX) {
		o->indexes_first = true;
		how = "with the indexes before the rows";
	} else {
		return false;
	}
	progress_end(&r->progress);
	fprintf(stderr, "drover restore: warning: %s: %s; starting again %s\n", r->shown, e->text,
		how);
	return true;
}

static void report_partial(const struct restore_item *r, const struct err *e)
{
	fprintf(stderr,
		"drover restore: namespace %s is only partly restored; repeat the command with "
		"--yes to drop its contents and start again\n",
		r->namespace);
	if (e->detail.reason == REASON_DUPLICATE)
		fputs("drover restore: another client may have written to it; stop the "
		      "applications that use it first\n",
		      stderr);
	event_record(r->cli, "left namespace %s partly restored from %s", r->namespace, r->shown);
}

static uint64_t merged_us(const struct restore_item *r)
{
	uint64_t made_us = 0;

	if (r->files || !(r->stamp.options.given & 1u << OPTION_CONFLICTS))
		return 0;
	if (moment_parse(r->stamp.made_at, &made_us, NULL) || !made_us)
		return clock_wall_us();
	return made_us > r->forward.state.time_us ? made_us : r->forward.state.time_us;
}

/* After the namespace was created or emptied, a failure leaves it incomplete, which is reported. */
static int fill(struct restore_item *r, sqlite3 *db, const struct layout *l, struct err *e)
{
	struct restore_options o = {
		.client = r->cli->client,
		.namespace = r->namespace,
		.interrupted = cli_interrupted,
		.contents = r->files ? &r->contents : NULL,
		.backup_time = r->stamped && !r->forward.dir[0] ? r->stamp.made_at : "",
		.merged_us = merged_us(r),
		.lacks_positions = r->lacks_positions,
		.on_progress = on_progress,
		.ctx = r,
	};
	bool was_there = r->target.objects > 0;
	int rc = was_there ? restore_files_counters(o.client, o.namespace, &o.replaced, e) : 0;

	if (!rc)
		rc = restore_events_prepare(&r->events, o.client, o.namespace, e);
	/* User shards can be made only with their namespace. */
	if (!rc && (was_there || (!r->parent && r->stamp.options.of[OPTION_USER_SHARDS])))
		rc = target_empty(&r->target, e);
	if (rc)
		return rc;
	if (r->stamp.options.of[OPTION_ACCESS] != ACCESS_READ_WRITE)
		fprintf(stderr,
			"drover restore: warning: %s will be writable, unlike its original\n",
			r->namespace);
	rc = target_make(&r->target, e);
	if (rc && !was_there)
		return rc;
	if (!rc)
		rc = restore_fill(db, l, &o, &r->result, e);
	while (rc && choose_retry(r, &o, e)) {
		if ((rc = target_empty(&r->target, e)) == 0 &&
		    (rc = target_make(&r->target, e)) == 0)
			rc = restore_fill(db, l, &o, &r->result, e);
	}
	progress_end(&r->progress);
	if (rc)
		report_partial(r, e);
	else
		target_warn_suspended(o.client, o.namespace);
	return rc;
}

/* A backup is restored as the cluster held it. Other files must satisfy their foreign keys. */
static int check_references(const struct restore_item *r, sqlite3 *db, struct err *e)
{
	struct err why = {0};
	int rc = integrity_check_references(db, &why);

	if (rc != ERR_REFUSED)
		return rc ? err_set(e, rc, "%s", why.text) : 0;
	if (!r->stamped)
		return err_set(e, rc, "%s; drover enforces foreign keys, so repair the file first",
			       why.text);
	fprintf(stderr, "drover restore: warning: %s: %s; the rows are restored as they were\n",
		r->shown, why.text);
	return 0;
}

static int check_contents(struct restore_item *r, sqlite3 *db, struct err *e)
{
	r->contents = (struct contents){.cli = r->cli,
					.db = db,
					.namespace = r->namespace,
					.dir = r->dir,
					.allow_missing = cli_flag(r->cli, "allow-missing")};
	int rc = contents_check(&r->contents, e);
	/* A copy from a backup of the metadata alone shares the original's chunks. */
	r->contents.new_volume = strcasecmp(r->namespace, r->stamp.namespace) != 0 &&
				 (r->contents.local || !r->contents.chunks);
	return rc;
}

static int check_source(struct restore_item *r, struct err *e)
{
	struct layout l = {0};
	sqlite3 *db = NULL;
	char damaged[300];
	int rc = db_open_read(source(r), &db, e);

	snprintf(damaged, sizeof damaged, "%.280s is damaged", r->shown);
	if (!rc)
		rc = integrity_check(db, "quick_check", damaged, e);
	if (!rc)
		rc = check_references(r, db, e);
	if (!rc)
		rc = layout_read(db, &l, e);
	if (!rc)
		rc = restore_events_read(db, r->namespace, &r->events, e);
	if (!rc)
		rc = renamed_warn(db, r->stamp.namespace, r->namespace, e);
	if (!rc)
		rc = restore_files_detect(db, &r->files, e);
	if (!rc && r->files)
		rc = check_contents(r, db, e);
	layout_done(&l);
	sqlite3_close(db);
	return rc;
}

static int check_finished(struct restore_item *r, struct err *e)
{
	struct err why = {0};
	sqlite3 *db = NULL;
	int rc = db_open_read(source(r), &db, &why);

	r->lacks_positions = !rc && restore_lacks_positions(db);
	if (!rc)
		rc = restore_check_finished(db, &why);
	if (!rc && r->stamp.options.of[OPTION_ACCESS] == ACCESS_LOADING)
		rc = err_set(&why, ERR_REFUSED,
			     "it is incomplete, because its import was unfinished");
	sqlite3_close(db);
	if (rc != ERR_REFUSED)
		return rc ? err_set(e, rc, "%s", why.text) : 0;
	if (!cli_flag(r->cli, "allow-missing"))
		return err_set(e, rc,
			       "%s: %s; choose an earlier backup or --until time, or accept it "
			       "with --allow-missing",
			       r->shown, why.text);
	fprintf(stderr, "drover restore: warning: %s: %s\n", r->shown, why.text);
	return 0;
}

int restore_item_check(struct restore_item *r, struct err *e)
{
	sqlite3 *db = NULL;
	int rc = db_open_read(r->path, &db, e);

	progress_init(&r->progress);
	if (!rc)
		rc = look_at_stamp(r, db, e);
	sqlite3_close(db);
	if (!rc)
		rc = go_forward(r, e);
	if (!rc)
		rc = check_finished(r, e);
	return rc || cli_given(r->cli, "into") ? rc : check_source(r, e);
}

static int finish_installed(struct restore_item *r)
{
	bool has_access = r->stamp.options.of[OPTION_ACCESS] != ACCESS_READ_WRITE;
	const struct restore_options o = {.client = r->cli->client,
					  .namespace = r->namespace,
					  .has_access = has_access,
					  .merged_us = merged_us(r),
					  .lacks_positions = r->lacks_positions};
	struct err e = {0};

	if (restore_admit_queues(&o, &e))
		return cli_fail(r->cli, &e);
	target_warn_suspended(o.client, o.namespace);
	print_done(r);
	return EXIT_DONE;
}

int restore_item_write(struct restore_item *r)
{
	struct layout l = {0};
	struct err e = {0};
	sqlite3 *db = NULL;

	if (r->installed)
		return finish_installed(r);
	int rc = db_open_read(source(r), &db, &e);
	r->begin_us = clock_mono_us();
	r->contents.db = db;
	if (!rc)
		rc = layout_read(db, &l, &e);
	if (!rc)
		rc = fill(r, db, &l, &e);
	layout_done(&l);
	sqlite3_close(db);
	if (rc)
		return cli_fail(r->cli, &e);
	tell_doubt(r);
	print_done(r);
	return EXIT_DONE;
}

int restore_item_copy_rows(struct restore_item *r)
{
	unsigned shards_n = r->stamp.options.of[OPTION_USER_SHARDS];
	char as_of[CLOCK_TEXT_BYTES];
	const struct restore_into o = {.cli = r->cli,
				       .path = source(r),
				       .shown = origin(r),
				       .namespace = r->namespace,
				       .on_progress = on_progress,
				       .ctx = r,
				       .progress = &r->progress,
				       .user_shards = shards_n,
				       .as_of = as_of,
				       .is_altered = r->forward.state.changes_tables};
	struct err e = {0};
	int code = EXIT_DONE;

	if (r->forward.state.time_us)
		clock_format_us(r->forward.state.time_us, as_of);
	else
		memcpy(as_of, r->stamp.made_at, sizeof as_of);
	r->begin_us = clock_mono_us();
	int rc = target_look(r->cli->client, r->namespace, &r->target, &e);
	if (!rc)
		rc = check_user_shards(r, true, &e);
	if (!rc)
		rc = restore_into(&o, &code, &e);
	progress_end(&r->progress);
	if (!rc && code == EXIT_DONE)
		tell_doubt(r);
	return rc ? cli_fail(r->cli, &e) : code;
}

void restore_item_done(struct restore_item *r)
{
	forward_done(&r->forward);
	buf_done(&r->events.enable);
	free(r->path);
	free(r->shown);
}
