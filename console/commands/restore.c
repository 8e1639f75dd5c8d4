/* drover restore */
#include "common/clock.h"
#include "console/backup/forward.h"
#include "console/backup/restore.h"
#include "console/commands/restore_into.h"
#include "console/backup/target.h"
#include "console/cluster/cluster.h"
#include "console/text/output.h"
#include "console/text/progress.h"
#include "console/cli/cli.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define QUORUM_WAIT_MS 5000

struct restoring {
	struct cli *cli;
	const char *path; /* as the user named it */
	const char *namespace;
	struct until until;
	const char *changes;
	bool stamped;
	struct stamp stamp;
	struct forward forward;
	struct target target;
	struct progress progress;
	struct restore_result result;
	uint64_t begin_us;
};

static void told(void *ctx, const char *what, const char *name, uint64_t rows)
{
	struct restoring *r = ctx;
	double s = (double)(clock_mono_us() - r->begin_us) / 1e6;

	if (rows)
		progress_tell(&r->progress, "%s: %s %s: %" PRIu64 " (%.0f s)", r->namespace, what,
			      name, rows, s);
	else
		progress_step(&r->progress, "%s: %s %s (%.0f s)", r->namespace, what, name, s);
}

static int look_at_stamp(struct restoring *r, sqlite3 *db, struct err *e)
{
	bool wanted = until_given(&r->until) || r->changes;
	int rc = stamp_read(db, &r->stamp, &r->stamped, e);

	if (rc)
		return rc;
	if (!r->namespace)
		r->namespace = r->stamped && r->stamp.namespace[0] ? r->stamp.namespace : "main";
	if (wanted && !r->stamped)
		return err_set(
			e, ERR_REFUSED,
			"%s is not a drover backup: it has no log position to apply changes from",
			r->path);
	if (wanted && !r->changes && strcmp(r->stamp.cluster_id, r->cli->conf->id) != 0)
		return err_set(e, ERR_REFUSED,
			       "the backup is from cluster %s, but this is %s, whose log does not "
			       "apply to it: use --changes with a saved feed",
			       r->stamp.cluster_id, r->cli->conf->id);
	return 0;
}

/* Brings the backup forward to the wanted point; the result is then restored. */
static int go_forward(struct restoring *r, struct err *e)
{
	const struct cluster_conf *conf = r->cli->conf;
	const struct conf_node *nodes[CONF_NODES_MAX];
	struct log_reader reader;
	struct forward_options o = {
		.path = r->path,
		.stamp = &r->stamp,
		.until = r->until,
		.changes = r->changes,
		.reader = &reader,
		.interrupted = cli_interrupted,
	};

	if (!until_given(&r->until) && !r->changes)
		return 0;
	for (uint32_t i = 0; i < conf->nodes_n; i++)
		nodes[i] = &conf->nodes[i];
	log_reader_init(&reader, r->cli->client, r->stamp.group, nodes, conf->nodes_n);
	reader.incarnation = r->stamp.incarnation;
	int rc = forward_make(&o, &r->forward, e);
	log_reader_done(&reader);
	if (!rc && r->changes && r->forward.state.inexact_seq)
		fprintf(stderr,
			"drover restore: the schema change at seq %" PRIu64
			" contains U+FFFD, which feeds of drover 0.2.0 and older have in place of "
			"bytes that are not UTF-8; check the binary defaults of the restored "
			"tables\n",
			r->forward.state.inexact_seq);
	return rc;
}

/* Describes existing data and asks for consent if necessary. Returns 0 to go on, or an exit
 * code. */
static int ask_first(struct restoring *r)
{
	const struct target *t = &r->target;

	if (r->cli->dry_run) {
		printf("%s would be restored from %s: %s\n", r->namespace, r->path,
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
static void tell_doubt(const struct restoring *r)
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

static void print_done(struct restoring *r)
{
	double s = (double)(clock_mono_us() - r->begin_us) / 1e6;
	double rate =
		r->result.fill_us ? (double)r->result.rows * 1e6 / (double)r->result.fill_us : 0;
	uint64_t seq = r->forward.dir[0] ? r->forward.state.covered : r->stamped ? r->stamp.seq : 0;
	char time[CLOCK_TEXT_BYTES] = "";

	if (r->cli->output == OUTPUT_JSON) {
		json_t *o =
			json_pack("{s:s,s:s,s:I,s:I,s:I,s:f,s:f,s:b}", "namespace", r->namespace,
				  "file", r->path, "tables", (json_int_t)r->result.tables, "rows",
				  (json_int_t)r->result.rows, "bytes", (json_int_t)r->result.bytes,
				  "ms", s * 1e3, "rows_per_s", rate, "verified", 1);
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
		printf("%s\t%s\t%" PRIu64 "\t%" PRIu64 "\t%" PRIu64 "\n", r->namespace, r->path,
		       r->result.tables, r->result.rows, seq);
		return;
	}
	printf("%s: %" PRIu64 " table%s, %" PRIu64
	       " row%s from %s in %.1f s (%.0f rows/s), verified against the file\n",
	       r->namespace, r->result.tables, r->result.tables == 1 ? "" : "s", r->result.rows,
	       r->result.rows == 1 ? "" : "s", r->path, s, rate);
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

/* After the namespace was created or emptied, a failure leaves it incomplete, which is reported. */
static int fill(struct restoring *r, sqlite3 *db, const struct layout *l, struct err *e)
{
	struct restore_options o = {
		.client = r->cli->client,
		.namespace = r->namespace,
		.interrupted = cli_interrupted,
		.told = told,
		.ctx = r,
	};
	bool was_there = r->target.objects > 0;
	int rc = was_there ? restore_files_counters(o.client, o.namespace, &o.replaced, e) : 0;

	if (!rc && was_there)
		rc = target_empty(&r->target, e);
	if (rc)
		return rc;
	rc = target_make(&r->target, e);
	if (rc && !was_there)
		return rc;
	if (!rc)
		rc = restore_fill(db, l, &o, &r->result, e);
	progress_end(&r->progress);
	if (rc)
		fprintf(stderr,
			"drover restore: namespace %s is only partly restored; repeat the command "
			"with --yes to drop its contents and start again\n",
			r->namespace);
	return rc;
}

static int read_and_fill(struct restoring *r, const char *path, int *ret_code, struct err *e)
{
	struct layout l = {0};
	sqlite3 *db = NULL;
	int rc = db_open_read(path, &db, e);

	if (!rc)
		rc = restore_check(db, e);
	if (!rc)
		rc = layout_read(db, &l, e);
	if (!rc)
		rc = target_look(r->cli->client, r->namespace, &r->target, e);
	if (!rc) {
		*ret_code = ask_first(r);
		if (*ret_code == EXIT_DONE && !r->cli->dry_run)
			rc = fill(r, db, &l, e);
		if (!rc && *ret_code == EXIT_DONE && !r->cli->dry_run)
			tell_doubt(r), print_done(r);
	}
	layout_done(&l);
	sqlite3_close(db);
	return rc;
}

static int restore_one(struct cli *cli, const char *path, const char *namespace,
		       const struct until *until)
{
	struct restoring r = {
		.cli = cli,
		.path = path,
		.namespace = namespace,
		.until = *until,
		.changes = cli_text(cli, "changes"),
		.begin_us = clock_mono_us(),
	};
	struct err e = {0};
	sqlite3 *db = NULL;
	const char *into = cli_text(cli, "into");
	int code = EXIT_DONE, rc = db_open_read(path, &db, &e);

	progress_init(&r.progress);
	if (!rc)
		rc = look_at_stamp(&r, db, &e);
	sqlite3_close(db);
	if (!rc)
		rc = go_forward(&r, &e);
	const char *from = r.forward.dir[0] ? r.forward.path : path;
	if (!rc && into) {
		const struct restore_into o = {cli, from, path, into, told, &r, &r.progress};
		rc = restore_into(&o, &code, &e);
		if (!rc && code == EXIT_DONE)
			tell_doubt(&r);
	} else if (!rc) {
		rc = read_and_fill(&r, from, &code, &e);
	}
	progress_end(&r.progress);
	forward_done(&r.forward);
	return rc ? cli_fail(cli, &e) : code;
}

static int is_database(const struct dirent *d)
{
	size_t n = strlen(d->d_name);

	return n > 3 && strcmp(d->d_name + n - 3, ".db") == 0;
}

/* Restores a folder made by `drover backup`: each NAME.db into the namespace that it was made
 * from. */
static int restore_folder(struct cli *cli, const char *dir, const struct until *until)
{
	struct dirent **names = NULL;
	int n, code = EXIT_DONE;

	if (cli_given(cli, "namespace"))
		return cli_usage(cli,
				 "'%s' is a directory, which restores all its namespaces; omit -d",
				 dir);
	n = scandir(dir, &names, is_database, alphasort);
	if (n <= 0) {
		fprintf(stderr, "drover restore: there is no NAME.db in %s\n", dir);
		code = EXIT_FAILED;
	}
	for (int i = 0; i < n; i++) {
		char path[4096];
		size_t len = strlen(dir);
		snprintf(path, sizeof path, "%s%s%s", dir, len && dir[len - 1] == '/' ? "" : "/",
			 names[i]->d_name);
		if (code == EXIT_DONE)
			code = restore_one(cli, path, NULL, until);
		free(names[i]);
	}
	free(names);
	return code;
}

/* Restores rows into a namespace that is in use. In a folder, the file with the namespace's name is
 * used. */
static int put_back(struct cli *cli, const struct until *until)
{
	const char *path = cli->argv[0], *into = cli_text(cli, "into");
	char file[4096];
	struct stat st;

	if (stat(path, &st) == 0 && S_ISDIR(st.st_mode)) {
		snprintf(file, sizeof file, "%s/%s.db", path, into);
		path = file;
	}
	return restore_one(cli, path, into, until);
}

/* Explains which flags do not fit together. */
static const char *flags_wrong(const struct cli *cli)
{
	static const char *const with_into[] = {"table", "overwrite", "run-triggers"};

	if (cli_given(cli, "into") && cli_given(cli, "namespace"))
		return "--into and -d cannot be combined: --into restores missing rows, -d a whole "
		       "namespace";
	for (size_t i = 0; i < 3; i++) {
		if (cli_given(cli, with_into[i]) && !cli_given(cli, "into"))
			return "--table, --overwrite and --run-triggers require --into NAMESPACE, "
			       "which restores rows into a namespace that is in use";
	}
	return NULL;
}

static int run_restore(struct cli *cli)
{
	const char *path = cli->argv[0], *text = cli_text(cli, "until");
	const char *wrong = flags_wrong(cli);
	struct until until = {0};
	struct err e = {0};
	struct stat st;

	if (wrong)
		return cli_usage(cli, "%s", wrong);
	if (text && until_parse(text, &until, &e))
		return cli_usage(cli, "%s", e.text);
	if (cli_connect(cli))
		return cli_fail(cli, &cli->err);
	if (!cli->dry_run && cluster_await_quorum(cli, QUORUM_WAIT_MS, &e))
		return cli_fail(cli, &e);
	if (cli_given(cli, "into"))
		return put_back(cli, &until);
	if (cli->output == OUTPUT_TSV && !cli->dry_run)
		printf("namespace\tfile\ttables\trows\tseq\n");
	if (stat(path, &st) == 0 && S_ISDIR(st.st_mode))
		return restore_folder(cli, path, &until);
	return restore_one(cli, path, cli_text(cli, "namespace"), &until);
}

static const struct flag restore_flags[] = {
	{"namespace", 'd', FLAG_TEXT, "NAMESPACE", NULL,
	 "target namespace (default: the one that was backed up, else main)"},
	{"into", 0, FLAG_TEXT, "NAMESPACE", NULL,
	 "restore missing rows into this namespace, keeping newer writes"},
	{"table", 't', FLAG_TEXT, "TABLE", NULL,
	 "with --into: only this table; repeatable (default: all)"},
	{"overwrite", 0, FLAG_BOOL, NULL, NULL,
	 "with --into: also overwrite rows that differ from FILE"},
	{"run-triggers", 0, FLAG_BOOL, NULL, NULL,
	 "with --into: run triggers for the restored rows"},
	{"until", 0, FLAG_TEXT, "SEQ|TIME", NULL,
	 "apply the changes since the backup, up to this entry or time"},
	{"changes", 0, FLAG_TEXT, "FILE", NULL,
	 "read the changes from this saved feed ('-': stdin), not the cluster's log"},
	{0},
};

const struct command command_restore = {
	.name = "restore",
	.arguments = "FILE",
	.arguments_min = 1,
	.arguments_max = 1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_DESTRUCTIVE,
	.help = "restore a namespace, or only its missing rows, from a backup",
	.details = "Writes the tables, rows, indexes, views and triggers of FILE to the running "
		   "cluster, then compares the two. The namespace is created if needed; one that "
		   "holds data is refused unless --yes is given to drop that data. FILE may be any "
		   "SQLite database, or a directory of NAME.db files.\n\n"
		   "With --into nothing is dropped: an emptied or dropped table gets its rows back "
		   "and keeps newer ones. '-n' shows how many rows each table lacks. It is safe to "
		   "repeat.\n\n"
		   "For point-in-time recovery, --until and --changes first apply later changes to "
		   "a copy of the backup (in TMPDIR, else /var/tmp). A time is '2026-01-31 "
		   "23:59:59' in UTC, or 2026-01-31T23:59:59.5+01:00. See drover-backup(7).",
	.flags = restore_flags,
	.run = run_restore,
};
