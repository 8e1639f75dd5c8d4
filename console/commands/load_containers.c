#include "console/commands/load_containers.h"

#include "console/load/deploy/plan_run.h"
#include "console/load/run/results_folder.h"
#include "console/cli/cli.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Flags that only workers know, and a plan therefore does not. */
static const char *const names[] = {"tables",  "timeout", "warm-up",	    "concurrency",
				    "replace", "append",  "update-existing"};
#define NAMES_N (sizeof names / sizeof names[0])

static int make_flags(const struct cli *cli, char *ret_flags[NAMES_N + 1], struct err *e)
{
	size_t n = 0;

	for (size_t i = 0; i < NAMES_N; i++) {
		const char *value = cli_text(cli, names[i]);
		if (!cli_given(cli, names[i]))
			continue;
		if (asprintf(&ret_flags[n], "--%s%s%s", names[i], value ? "=" : "",
			     value ? value : "") < 0) {
			ret_flags[n] = NULL;
			return err_set(e, ERR_NOMEM, "out of memory for the workers' flags");
		}
		n++;
	}
	return 0;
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
	char *flags[NAMES_N + 1] = {0}, older[64] = "";
	int lock = -1, rc = plan_run_check(plan, e);

	options.worker_flags = (const char *const *)flags;
	if (rc == 0)
		rc = make_flags(cli, flags, e);
	if (rc == 0)
		rc = results_folder_open(dir, plan->workers, plan->source, cli_flag(cli, "append"),
					 &lock, older, e);
	if (rc == 0 && older[0])
		fprintf(stderr, "Earlier results are in %s/%s now\n", dir, older);
	if (rc == 0)
		rc = plan_run(&(struct plan_run_options){.plan = &options,
							 .results_dir = dir,
							 .keep = cli_flag(cli, "keep"),
							 .stopped = cli_interrupted,
							 .go_on = cli_go_on},
			      ret_stopped, e);
	if (rc == 0)
		rc = aggregate_read(ret_aggregate, dir, plan->workers, e);
	if (lock >= 0)
		close(lock);
	for (size_t i = 0; i < NAMES_N; i++)
		free(flags[i]);
	return rc;
}
