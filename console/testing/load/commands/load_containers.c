#include "console/testing/load/commands/load_containers.h"

#include "console/testing/load/deploy/databases.h"
#include "console/testing/load/deploy/plan_run.h"
#include "console/testing/load/result/limits.h"
#include "console/testing/load/result/results_dir.h"
#include "console/testing/load/run/worker.h"
#include "console/cli/cli.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Flags of `load run` that are no plan options and are passed on to the workers unchanged. */
static const char *const for_workers[] = {"timeout", "concurrency",	"replace",
					  "append",  "update-existing", NULL};
#define PASSED_MAX LIMITS_MAX

static int pass_flag(char **ret_word, const char *name, const char *value, struct err *e)
{
	if (asprintf(ret_word, "--%s%s%s", name, value ? "=" : "", value ? value : "") >= 0)
		return 0;
	*ret_word = NULL;
	return err_set(e, ERR_NOMEM, "out of memory for the containers' flags");
}

static int pass_flags(const struct cli *cli, char **ret_workers, char **ret_aggregator,
		      struct err *e)
{
	const char *limit;
	size_t at = 0;
	int rc = 0;

	for (const char *const *name = for_workers; rc == 0 && *name; name++) {
		if (cli_given(cli, *name))
			rc = pass_flag(ret_workers++, *name, cli_text(cli, *name), e);
	}
	/* For the live report. */
	for (size_t n = 0; rc == 0 && n < PASSED_MAX && (limit = cli_next(cli, "fail-if", &at));
	     n++)
		rc = pass_flag(&ret_aggregator[n], "fail-if", limit, e);
	return rc;
}

/* Rejects what would have no effect, and what a worker would only reject inside its container. */
static int check_flags(const struct cli *cli, const struct plan_options *plan, struct err *e)
{
	const struct database *d = database_find(plan->source);
	const char *platform = cli_text(cli, "platform");
	int64_t n;

	if (platform && strcmp(platform, "docker-compose") != 0)
		return err_set(e, ERR_INVALID,
			       "'load run' starts containers only with --platform docker-compose, "
			       "not '%.80s'; for Kubernetes, 'drover load generate --platform "
			       "kubernetes' writes the files and prints the commands",
			       platform);
	if (cli_given(cli, "password-file"))
		return err_set(e, ERR_INVALID,
			       "--password-file needs --connection-string; a database in a "
			       "container gets a random password");
	if (cli_flag(cli, "append") && cli_flag(cli, "replace"))
		return err_set(e, ERR_INVALID, "--replace and --append cannot be combined");
	if (cli_flag(cli, "append") && d && d->image)
		return err_set(e, ERR_INVALID,
			       "--append needs --connection-string; a database in a container "
			       "always starts empty");
	return cli_given(cli, "concurrency")
		       ? cli_number_within(cli, "concurrency", 1, WORKER_CONCURRENCY_MAX, &n, e)
		       : 0;
}

int load_reject_container_flags(const struct cli *cli, struct err *e)
{
	static const char *const only[] = {"keep",	   "output-dir", "platform",   "cpu-limit",
					   "memory-limit", "tmpfs",	 "tmpfs-size", "image"};

	for (size_t i = 0; i < sizeof only / sizeof only[0]; i++) {
		if (cli_given(cli, only[i]))
			return err_set(e, ERR_INVALID,
				       "--%s applies only to containers, and with --%s the workers "
				       "are local processes; remove one of the two",
				       only[i],
				       cli_flag(cli, "local") ? "local" : "connection-string");
	}
	return 0;
}

int load_in_containers(struct cli *cli, const struct plan_options *plan,
		       struct aggregate **ret_aggregate, bool *ret_stopped, struct err *e)
{
	const char *dir = cli_text(cli, "results-dir");
	struct plan_options options = *plan;
	char *workers[PASSED_MAX + 1] = {0}, *aggregator[PASSED_MAX + 1] = {0}, older[64] = "";
	int lock = -1, rc = check_flags(cli, plan, e);

	options.tables = cli_text(cli, "tables");
	options.report_interval = cli_text(cli, "report-interval");
	options.listen = cli_text(cli, "listen");
	options.worker_flags = (const char *const *)workers;
	options.aggregator_flags = (const char *const *)aggregator;
	if (rc == 0)
		rc = pass_flags(cli, workers, aggregator, e);
	if (rc == 0)
		rc = plan_run_check(&options, e);
	if (rc == 0)
		rc = results_dir_open(dir, plan->workers, plan->source, cli_flag(cli, "append"),
				      &lock, older, e);
	if (rc == 0 && older[0])
		fprintf(stderr, "Earlier results are in %s/%s now\n", dir, older);
	if (rc == 0)
		rc = plan_run(&(struct plan_run_options){.plan = &options,
							 .results_dir = dir,
							 .output_dir = cli_text(cli, "output-dir"),
							 .keep = cli_flag(cli, "keep"),
							 .stopped = cli_interrupted,
							 .go_on = cli_go_on},
			      ret_stopped, e);
	if (rc == 0)
		rc = aggregate_read(ret_aggregate, dir, plan->workers, e);
	if (lock >= 0)
		close(lock);
	for (size_t i = 0; i < PASSED_MAX; i++) {
		free(workers[i]);
		free(aggregator[i]);
	}
	return rc;
}
