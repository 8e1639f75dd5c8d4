/* drover undo */
#include "common/proto/incarnation.h"
#include "console/cli/cli.h"
#include "console/cli/event.h"
#include "console/cluster/control/cleanup.h"
#include "console/data/backup/scratch.h"
#include "console/data/repository/access.h"
#include "console/data/undo/show.h"

#include <inttypes.h>

static int fail(struct undo *u, struct err *e)
{
	err_wrap(e, "cannot %s %s", u->commits ? "finish undoing" : "undo",
		 tx_position_text(u->position).text);
	int code = cli_fail(u->cli, e);

	if (e->detail.reason == REASON_BLOCKED)
		fputs("Try again when that transaction has ended; 'drover sessions' shows it, and "
		      "can kill it.\n",
		      stderr);
	if (u->commits)
		fprintf(stderr, "drover undo: a part may be undone already%s\n",
			u->alters ? "" : "; repeat the command to do the rest");
	undo_show_restore(u);
	return cli_interrupted() ? EXIT_INTERRUPTED : code;
}

/* A commit that has failed may have taken effect too. */
static int fail_midway(struct undo *u, struct err *e)
{
	int code = fail(u, e);

	cli_go_on();
	if (u->commits)
		event_record(u->cli,
			     "did not finish undoing transaction %s in namespace %s; a part may be "
			     "undone",
			     tx_position_text(u->position).text, u->namespace);
	return code;
}

/* A transaction that has changed only columns which were dropped since is not undone at all. */
static bool is_complete(const struct undo *u, const struct undo_counts *c)
{
	bool dropped = false;

	for (uint32_t i = 0; i < u->tables.n; i++)
		dropped |= u->tables.all[i]->dropped.len > 0;
	if (dropped && !c->states[UNDO_DONE] && !c->states[UNDO_NOT_NEEDED])
		return false;
	return !c->states[UNDO_PENDING] && !c->states[UNDO_BLOCKED] && !c->states[UNDO_CONFLICT];
}

static int undo(struct undo *u)
{
	struct cli *cli = u->cli;
	bool for_people = cli->output == OUTPUT_TABLE;
	struct undo_counts c;
	struct err e = {0};

	if (undo_open(u, cli_text(cli, "namespace"), &e) || undo_plan_count(u->plan, NULL, &c, &e))
		return fail(u, &e);
	uint64_t n = cli->dry_run ? 0 : c.states[UNDO_PENDING];
	if ((for_people || (n && !cli->yes)) && undo_show_plan(u, for_people ? stdout : stderr, &e))
		return fail(u, &e);
	fflush(stdout);
	undo_show_warnings(u);
	if (n && !cli_confirm(cli, "\nThis changes %" PRIu64 " row%s of %s.", n, n == 1 ? "" : "s",
			      u->namespace))
		return EXIT_REFUSED;
	cli_catch_end();
	if (n && undo_run(u, &e))
		return fail_midway(u, &e);
	if (u->commits)
		event_record(cli, "undid changes of transaction %s in namespace %s",
			     tx_position_text(u->position).text, u->namespace);
	if (undo_show_outcome(u, &e) || undo_plan_count(u->plan, NULL, &c, &e))
		return fail(u, &e);
	return is_complete(u, &c) || cli->dry_run ? EXIT_DONE : EXIT_DEGRADED;
}

static int run_undo(struct cli *cli)
{
	const char *incarnation = cli_text(cli, "incarnation");
	char scratch[SCRATCH_PATH_MAX];
	struct undo u = {.cli = cli, .scratch = scratch};

	if (!tx_position_parse(cli->argv[0], &u.position))
		return cli_usage(cli,
				 "'%s' is not a position such as 1234 or 1234/2; 'drover search "
				 "wal' finds it",
				 cli->argv[0]);
	if (!cli_text(cli, "namespace"))
		return cli_usage(cli, "name the transaction's database with -d");
	if (incarnation && !(u.incarnation = incarnation_parse_id(incarnation)))
		return cli_usage(cli,
				 "--incarnation takes the %d digits that 'drover status' shows",
				 INCARNATION_DIGITS);
	if (scratch_make_watched(scratch, &cli->err))
		return cli_fail(cli, &cli->err);
	int code = cli_connect(cli) ? cli_fail(cli, &cli->err) : undo(&u);
	undo_done(&u);
	cleanup_remove(scratch);
	return code;
}

static const struct flag flags[] = {
	{"namespace", 'd', FLAG_TEXT, "NAMESPACE", NULL,
	 "the transaction's database, or user shard"},
	{"table", 0, FLAG_TEXT, "NAME", NULL, "undo its changes only in this table; repeatable"},
	{"incarnation", 0, FLAG_TEXT, "ID", NULL, "refuse unless the cluster has this incarnation"},
	ACCESS_FLAGS,
	{0},
};

const struct command command_undo = {
	.name = "undo",
	.arguments = "POSITION",
	.arguments_min = 1,
	.arguments_max = 1,
	.traits = COMMAND_NEEDS_CLUSTER | COMMAND_DESTRUCTIVE | COMMAND_OUTPUT,
	.help = "reverse one committed transaction, and keep later writes",
	.details =
		"POSITION is SEQ or SEQ/TX, as 'drover search wal' shows it. The old values come "
		"from the log, unless the database has UNDO = 'OFF' or is older than release "
		"0.5.0, and otherwise from the "
		"continuous backup. They are converted if the table has been altered since. It "
		"shows what it would change, and asks. Triggers do not "
		"fire. Repeat the command to finish an interrupted undo. Exit code 3: some rows "
		"were left alone, because of a later write or a constraint, or all changed columns "
		"were dropped; 8: it was refused.",
	.flags = flags,
	.run = run_undo,
};
