/* drover restore */
#include "console/cli/cli.h"
#include "console/cluster/control/cleanup.h"
#include "console/data/backup/accident.h"
#include "console/data/backup/scratch.h"
#include "console/data/repository/access.h"
#include "console/data/repository/control_command.h"
#include "console/data/repository/download.h"
#include "console/data/restore/restore_plan.h"

#include <string.h>

/* Explains which flags do not fit together. */
static const char *flags_wrong(const struct cli *cli)
{
	static const char *const with_into[] = {"table", "overwrite", "run-triggers"};
	bool has_end = cli_given(cli, "until") || cli_given(cli, "before");

	if (cli_given(cli, "until") && cli_given(cli, "before"))
		return "--until and --before cannot be combined";
	/* An empty variable in a script must not replace the whole cluster. */
	if (!cli->argc && !cli_given(cli, "only") && !(has_end && cli_given(cli, "into")))
		return "give FILE, DIR or URL; to use the cluster's own continuous backup instead, "
		       "give --only, or --into with --before or --until";
	if (cli_given(cli, "into") && cli_given(cli, "namespace"))
		return "--into and -d cannot be combined: --into restores missing rows, -d a whole "
		       "namespace";
	if (cli_given(cli, "by-timestamp") && !has_end)
		return "--by-timestamp requires --until or --before";
	for (size_t i = 0; i < 3; i++) {
		if (cli_given(cli, with_into[i]) && !cli_given(cli, "into"))
			return "--table, --overwrite and --run-triggers require --into NAMESPACE, "
			       "which restores rows into a namespace that is in use";
	}
	return NULL;
}

/* Creates `dir`, unless it fails. */
static int download(struct cli *cli, struct download_options o, char *dir, struct err *e)
{
	int rc;

	o.dir = dir;
	o.losses = json_object();
	while (!(rc = scratch_make_watched(dir, e))) {
		rc = download_run(cli, &o, e);
		if (!rc && !accident_avoid(cli, o.losses, &o.until))
			break;
		cleanup_remove(dir);
		if (rc)
			break;
	}
	json_decref(o.losses);
	return rc;
}

static int restore_repository(struct cli *cli, const char *url, const struct until *until)
{
	char dir[SCRATCH_PATH_MAX], shown[PATH_MAX] = "the continuous backup";
	const struct download_options o = {
		.url = url,
		.until = *until,
		.by_timestamp = cli_flag(cli, "by-timestamp"),
		.only = cli_text(cli, cli_given(cli, "only") ? "only" : "into"),
		.allow_missing = cli_flag(cli, "allow-missing"),
	};
	struct err e = {0};

	if (cli_given(cli, "changes"))
		return cli_usage(cli, "a repository has its own log; omit --changes");
	if (o.by_timestamp && until->seq)
		return cli_usage(cli, "--by-timestamp requires a time, not a position");
	if (!o.only && cli_given(cli, "namespace"))
		return cli_usage(cli, "a repository holds several namespaces; omit -d, or choose "
				      "one with --only");
	cli_catch_end();
	if (download(cli, o, dir, &e))
		return cli_fail(cli, &e);
	if (cli_given(cli, "into") && !until_given(until))
		fputs("drover restore: warning: that is the latest time, which lacks all rows "
		      "deleted before it; use --before with the position or time of the mistake\n",
		      stderr);
	if (url)
		snprintf(shown, sizeof shown, "%.*s", (int)strcspn(url, "?"), url);
	int code = restore_directory(cli, dir, shown);
	cleanup_remove(dir);
	if (code == EXIT_DONE && !o.only && !cli->dry_run)
		backup_control_restored(cli);
	return code;
}

static int run_restore(struct cli *cli)
{
	const char *path = cli->argc ? cli->argv[0] : NULL;
	const char *flag = cli_given(cli, "before") ? "before" : "until",
		   *text = cli_text(cli, flag);
	const char *wrong = flags_wrong(cli);
	struct until until = {0};
	struct err e = {0};

	if (wrong)
		return cli_usage(cli, "%s", wrong);
	if (text && until_parse(text, &until, &e))
		return cli_usage(cli, "--%s: %s", flag, e.text);
	if (cli_given(cli, "before"))
		until = until_before(until);
	if (!path || access_is_repository(path) || cli_given(cli, "key-file") ||
	    cli_given(cli, "credentials"))
		return restore_repository(cli, path, &until);
	if (cli_given(cli, "by-timestamp"))
		return cli_usage(cli, "--by-timestamp is only for the repository of a continuous "
				      "backup; here, give --until a seq instead");
	return restore_path(&(struct restore_plan){.cli = cli,
						   .path = path,
						   .shown_as = path,
						   .until = until,
						   .changes = cli_text(cli, "changes")});
}

static const struct flag restore_flags[] = {
	{"namespace", 'd', FLAG_TEXT, "NAMESPACE", NULL,
	 "target namespace (default: the one that was backed up, else main)"},
	{"only", 0, FLAG_TEXT, "NAMESPACE", NULL,
	 "restore only this namespace of a directory, without users or settings"},
	{"users", 0, FLAG_BOOL, NULL, NULL, "restore users even if the cluster has its own"},
	{"settings", 0, FLAG_BOOL, NULL, NULL, "restore settings even if the cluster has its own"},
	{"allow-missing", 0, FLAG_BOOL, NULL, NULL,
	 "continue if file contents, rows or newer namespaces are missing"},
	{"into", 0, FLAG_TEXT, "NAMESPACE", NULL,
	 "restore missing rows into this namespace, keeping newer writes"},
	{"table", 't', FLAG_TEXT, "TABLE", NULL,
	 "with --into: only this table; repeatable (default: all)"},
	{"overwrite", 0, FLAG_BOOL, NULL, NULL,
	 "with --into: also overwrite rows that differ from FILE"},
	{"run-triggers", 0, FLAG_BOOL, NULL, NULL,
	 "with --into: run triggers for the restored rows"},
	{"until", 0, FLAG_TEXT, "POSITION|TIME", NULL,
	 "apply the changes since the backup, up to and including this one"},
	{"before", 0, FLAG_TEXT, "POSITION|TIME", NULL, "like --until, but stop just before it"},
	{"by-timestamp", 0, FLAG_BOOL, NULL, NULL,
	 "with URL and --until: trust timestamps even if a clock seems to have been wrong"},
	{"changes", 0, FLAG_TEXT, "FILE", NULL,
	 "read the changes from this saved feed ('-': stdin), not the cluster's log"},
	ACCESS_FLAGS,
	{0},
};

const struct command command_restore = {
	.name = "restore",
	.arguments = "[FILE|DIR|URL]",
	.arguments_max = 1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_OUTPUT | COMMAND_DESTRUCTIVE,
	.help = "restore a cluster, a namespace or only missing rows from a backup",
	.details =
		"Writes the tables, rows, indexes, views and triggers of FILE to the running "
		"cluster, then compares the two. The namespace is created if needed; one that "
		"holds data is refused unless --yes is given to drop that data; stop its "
		"applications first. FILE may be any SQLite database, or a directory from "
		"'drover backup DIR/'. Its users and settings are restored if the cluster has "
		"none of its own.\n\n"
		"URL is the repository of a continuous backup, which is restored as of --until, "
		"or else its latest time. With --into or --only, the default is the cluster's "
		"own. See drover-backup(7).\n\n"
		"After 'drover init', restore DIR or URL without starting the cluster: the "
		"files are then installed directly on the nodes, which is much faster, and the "
		"cluster is started.\n\n"
		"With --into nothing is dropped: an emptied or dropped table gets its rows back "
		"and keeps newer ones. '-n' shows how many rows each table lacks. It is safe to "
		"repeat, but --run-triggers fires triggers for each row that is written again.\n\n"
		"For point-in-time recovery, --until and --changes first apply later changes to "
		"a copy of the backup (in TMPDIR, else /var/tmp). A time is '2026-01-31 "
		"23:59:59' in UTC, or 2026-01-31T23:59:59.5+01:00. A position is SEQ or SEQ/TX, "
		"as 'drover search wal' shows it. See drover-backup(7).",
	.flags = restore_flags,
	.run = run_restore,
};
