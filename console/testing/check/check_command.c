/* drover check */
#include "console/cluster/control/cleanup.h"
#include "console/testing/check/fault_plan.h"
#include "console/testing/check/fault_run.h"
#include "console/testing/check/judge_history.h"
#include "console/testing/check/steps.h"
#include "console/cli/cli.h"
#include "console/text/output.h"

#include <string.h>

struct check_run {
	struct cli *cli;
	struct check check;
	struct step_list steps; /* of all acts */
	json_t *result;		/* other results for -o json */
	int rc;
	struct err err;
};

static void run_step(struct check_run *run, const struct step *step)
{
	struct check *c = &run->check;

	c->detail[0] = 0;
	step_list_begin(&run->steps, step->name);
	run->rc = step->run(c, &run->err);
	if (!run->rc && cli_interrupted())
		run->rc = err_set(&run->err, ERR_REFUSED, "interrupted");
	step_list_end(&run->steps, run->rc == 0, run->rc ? run->err.text : c->detail);
}

static void run_act(struct check_run *run, const struct act *act)
{
	struct check *c = &run->check;

	fprintf(run->steps.progress, "%s\n", act->name);
	run->rc = check_begin(c, act, &run->err);
	for (const struct step *step = act->steps; !run->rc && step->name; step++)
		run_step(run, step);
	/* The files are kept as evidence if something contradicts an acknowledgement, or if a fault
	 * run fails after its cluster had started. */
	bool failed = run->rc == ERR_CORRUPT ||
		      (act->faults && run->rc && run->steps.n > 1 && !cli_interrupted());
	bool keep = c->testbed && (cli_flag(run->cli, "keep") || failed);
	char dir[CONF_PATH_MAX] = "";
	if (act->faults)
		fault_run_json(c, run->result);
	if (keep)
		snprintf(dir, sizeof dir, "%s", c->testbed->dir);
	check_end(c, keep);
	if (keep)
		fprintf(stderr, "drover check: the cluster's files are kept in %s\n", dir);
}

static int read_fault_flags(struct check_run *run, struct err *e)
{
	struct cli *cli = run->cli;
	struct check *c = &run->check;
	int64_t seed = cli_number(cli, "faults"), shards = cli_number(cli, "shards");
	uint64_t duration_ms = cli_duration_ms(cli, "duration");
	static const char *const others[] = {"entries", "clients", "batch"};

	if (seed < 0)
		return err_set(e, ERR_INVALID, "--faults takes a seed, 0 or more");
	if (shards < 1 || shards > 32)
		return err_set(e, ERR_INVALID, "--shards must be 1 to 32");
	if (duration_ms < PLAN_DURATION_MIN_MS || duration_ms > PLAN_DURATION_MAX_MS)
		return err_set(e, ERR_INVALID, "--duration must be %us to %uh",
			       PLAN_DURATION_MIN_MS / 1000, PLAN_DURATION_MAX_MS / 3600000);
	for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
		if (cli_given(cli, others[i]))
			return err_set(
				e, ERR_INVALID,
				"--%s cannot be used with --faults, whose workloads are fixed",
				others[i]);
	}
	c->proxy = cli_flag(cli, "proxy");
	c->isolation = c->proxy ? HISTORY_REPEATABLE_READ : HISTORY_NO_ISOLATION;
	if (cli_given(cli, "isolation")) {
		c->isolation = history_isolation_find(cli_text(cli, "isolation"));
		if (!c->isolation)
			return err_set(e, ERR_INVALID,
				       "--isolation must be " HISTORY_ISOLATION_NAMES);
	}
	c->seed = (uint64_t)seed;
	c->shards = (uint32_t)shards;
	c->duration_ms = (uint32_t)duration_ms;
	return 0;
}

static int read_flags(struct check_run *run, struct err *e)
{
	static const char *const others[] = {"duration", "shards", "isolation", "proxy", "dry-run"};
	struct cli *cli = run->cli;
	int64_t nodes = cli_number(cli, "nodes"), entries = cli_number(cli, "entries"),
		clients = cli_number(cli, "clients"), batch = cli_number(cli, "batch");

	if (nodes < 3 || nodes > 9)
		return err_set(e, ERR_INVALID, "--nodes must be 3 to 9");
	if (entries < 1 || entries > 100000000)
		return err_set(e, ERR_INVALID, "--entries must be 1 to 100000000");
	if (clients < 1 || clients > FEEDER_CLIENTS_MAX)
		return err_set(e, ERR_INVALID, "--clients must be 1 to %d", FEEDER_CLIENTS_MAX);
	if (batch < 1 || batch > 20000)
		return err_set(e, ERR_INVALID, "--batch must be 1 to 20000");
	run->check.command = cli->command;
	run->check.nodes = (uint32_t)nodes;
	run->check.entries = (uint64_t)entries;
	run->check.clients = (uint32_t)clients;
	run->check.batch = (uint32_t)batch;
	run->check.tls = cli_flag(cli, "tls");
	if (cli_given(cli, "faults"))
		return read_fault_flags(run, e);
	for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
		if (cli_given(cli, others[i]))
			return err_set(e, ERR_INVALID, "--%s requires --faults SEED", others[i]);
	}
	return 0;
}

static int conclude(struct check_run *run)
{
	bool ok = run->rc == 0, faults = cli_given(run->cli, "faults");

	json_object_set(run->result, "steps", run->steps.steps);
	if (!faults) {
		json_object_set_new(run->result, "entries",
				    json_integer((json_int_t)run->check.entries));
		json_object_set_new(run->result, "entries_per_s",
				    json_real(run->check.entries_per_s));
	}
	json_object_set_new(run->result, "ok", json_boolean(ok));
	if (run->cli->output == OUTPUT_JSON)
		output_json(stdout, json_incref(run->result));
	else if (ok)
		fprintf(run->steps.progress, "All %u steps passed.\n", run->steps.n);
	if (ok)
		return EXIT_DONE;
	if (cli_interrupted())
		return EXIT_INTERRUPTED;
	int code = step_list_fail(&run->steps, &run->err);
	return faults && code != EXIT_VIOLATION ? EXIT_FAILED : code;
}

static int judge_alone(struct cli *cli)
{
	for (const struct flag *f = cli->command->flags; f->name; f++) {
		if (strcmp(f->name, "history") != 0 && cli_given(cli, f->name))
			return cli_usage(cli,
					 "--history starts no cluster and cannot be used with --%s",
					 f->name);
	}
	return judge_history(cli, cli_text(cli, "history"));
}

static int run_check(struct cli *cli)
{
	bool faults = cli_given(cli, "faults"), dry_run = cli_flag(cli, "dry-run");
	struct check_run run = {.cli = cli};
	int code;

	if (cli_given(cli, "history"))
		return judge_alone(cli);
	step_list_init(&run.steps, cli);
	run.check.list = &run.steps;
	run.result = json_object();
	if (read_flags(&run, &run.err) || (!dry_run && cleanup_start(&run.err))) {
		code = cli_fail(cli, &run.err);
	} else if (dry_run) {
		code = fault_run_print_plan(&run.check, cli->output, &run.err)
			       ? cli_fail(cli, &run.err)
			       : EXIT_DONE;
	} else {
		cli_catch_end();
		if (faults)
			run_act(&run, &fault_act);
		for (const struct act *act = acts; !faults && !run.rc && act->name; act++)
			run_act(&run, act);
		code = conclude(&run);
	}
	step_list_done(&run.steps);
	json_decref(run.result);
	return code;
}

static const struct flag check_flags[] = {
	{"nodes", 0, FLAG_NUMBER, "N", "3", "nodes per cluster, 3 to 9"},
	{"entries", 0, FLAG_NUMBER, "N", "50000", "entries to write in each cluster"},
	{"clients", 0, FLAG_NUMBER, "N", "4", "concurrent clients"},
	{"batch", 0, FLAG_NUMBER, "N", "1000", "entries per transaction"},
	{"tls", 0, FLAG_BOOL, NULL, NULL, "use TLS for nodes and clients"},
	{"keep", 0, FLAG_BOOL, NULL, NULL, "keep the clusters' files"},
	{"faults", 0, FLAG_NUMBER, "SEED", NULL,
	 "run workloads under random faults generated from this seed"},
	{"duration", 0, FLAG_DURATION, "TIME", "120s", "with --faults: duration, 5s to 1h"},
	{"shards", 0, FLAG_NUMBER, "N", "3", "with --faults: data groups, 1 to 32"},
	{"isolation", 0, FLAG_TEXT, "LEVEL", NULL, "with --faults: check MySQL transactions"},
	{"proxy", 0, FLAG_BOOL, NULL, NULL, "with --faults: check MySQL clients of a proxy"},
	{"dry-run", 'n', FLAG_BOOL, NULL, NULL, "only show the seed's faults"},
	{"history", 0, FLAG_TEXT, "FILE", NULL, "check a recorded history; - is stdin"},
	{0},
};

const struct command command_check = {
	.name = "check",
	.arguments = "",
	.arguments_max = 0,
	.traits = COMMAND_OUTPUT,
	.help = "check on temporary clusters that no acknowledged write is lost",
	.details =
		"Creates clusters one at a time, in a temporary directory and on free ports, "
		"and tests elections, writes, restarts, a deleted log, a bare majority and "
		"killed nodes. After each step, every node's log is compared with the "
		"acknowledged writes. If one is missing or out of order, the exit code is 7 and "
		"the files are kept; otherwise they are always removed. Use 'drover test' for a "
		"cluster that is in use.\n\n"
		"With --faults, five workloads run on a temporary cluster while its nodes are "
		"killed, paused, restarted and partitioned. The cluster is then healed, the "
		"clients' histories are checked and the nodes' data is compared. The same seed "
		"gives the same faults. The exit code is 7 for a violation and 1 if the cluster "
		"did not recover; both keep the files.\n\n"
		"With --isolation " HISTORY_ISOLATION_NAMES
		", the workloads are interactive transactions over the MySQL protocol at all "
		"nodes, checked for the anomalies that the level forbids.\n\n"
		"With --proxy, these transactions (by default repeatable-read) and autocommit "
		"statements go through a 'drover proxy', and the faults hit the nodes that serve "
		"them. The clients never retry or reconnect; a lost connection gives exit code "
		"1.\n\n"
		"With --history, nothing is started: a history in JSON lines (see "
		"drover-formats(7)) is checked against its consistency model. Exit codes: 0 "
		"consistent, 7 violated (the operations are listed), 1 undecided within the search "
		"limits.",
	.flags = check_flags,
	.run = run_check,
};
