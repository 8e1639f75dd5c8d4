/* The workloads of fault runs on a cluster of three nodes, whose leader is killed and started again
 * meanwhile: workloads DIRECTORY SECONDS [SEED]. One line a workload: its name, verdict, and how
 * many requests were ok, failed and unknown; 0 if all hold. tests/e2e/testing/history.t runs it. */
#include "common/clock.h"
#include "common/link.h"
#include "console/cluster/control/cleanup.h"
#include "console/cluster/testbed.h"
#include "console/testing/check/workload.h"
#include "console/cli/cli.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define CLIENTS 2
#define PATIENCE_MS 60000

static struct testbed *testbed;
static struct client *clients[CLIENTS];
static struct workloads *workloads;

static uint64_t all_ok(void)
{
	struct workload_counts counts[WORKLOADS];
	uint64_t least = UINT64_MAX;

	workloads_counts(workloads, counts);
	for (unsigned i = 0; i < WORKLOADS; i++)
		least = counts[i].ok < least ? counts[i].ok : least;
	return least;
}

/* Until each workload has got so many more done. */
static int wait_for(uint64_t more, struct err *e)
{
	uint64_t deadline_ms = clock_mono_ms() + PATIENCE_MS, from = all_ok();

	while (all_ok() < from + more) {
		int rc = workloads_error(workloads, e);
		if (rc)
			return rc;
		if (clock_mono_ms() >= deadline_ms)
			return err_set(e, ERR_TIMEOUT, "a workload makes no progress");
		cli_sleep_ms(20);
	}
	return 0;
}

static int run(uint64_t milliseconds, struct err *e)
{
	uint64_t end_ms = clock_mono_ms() + milliseconds;
	uint32_t leader = 0;
	int rc = workloads_start(workloads, e);

	if (!rc)
		rc = wait_for(20, e);
	do {
		if (!rc)
			rc = testbed_leader(testbed, PATIENCE_MS, &leader, e);
		if (!rc)
			rc = testbed_kill(testbed, 1u << leader, e);
		if (!rc)
			rc = wait_for(20, e);
		if (!rc)
			rc = testbed_start(testbed, 1u << leader, e);
		if (!rc)
			rc = wait_for(20, e);
	} while (!rc && clock_mono_ms() < end_ms);
	if (!rc)
		rc = workloads_stop(workloads, PATIENCE_MS, e);
	return rc;
}

static int judge(struct err *e)
{
	struct workload_verdict verdicts[WORKLOADS];
	struct workload_counts counts[WORKLOADS];
	int rc = workloads_judge(workloads, verdicts, e);

	workloads_counts(workloads, counts);
	for (unsigned i = 0; i < WORKLOADS; i++) {
		const struct judgement *j = &verdicts[i].judgement;
		printf("%s %s %" PRIu64 " %" PRIu64 " %" PRIu64 " %s\n%s", verdicts[i].name,
		       verdict_name(j->verdict), counts[i].ok, counts[i].failed, counts[i].unknown,
		       j->summary, j->explanation ? j->explanation : "");
		if (j->verdict != VERDICT_HOLDS && !rc)
			rc = err_set(e, ERR_CORRUPT, "not all histories hold");
		judgement_done(&verdicts[i].judgement);
	}
	return rc;
}

int main(int argc, char **argv)
{
	static const struct command command = {.name = "workloads"};
	struct workload_options o = {.dir = argc > 1 ? argv[1] : ".",
				     .seed = argc > 3 ? strtoull(argv[3], NULL, 0) : 1,
				     .pause_ms = 5,
				     .session_percent = 15,
				     .stale_percent = 15};
	struct testbed_options bed = {.command = &command, .nodes = 3, .shards = 1};
	struct err e = {0};
	int rc = cleanup_start(&e);

	if (!rc)
		rc = testbed_new(&testbed, &bed, &e);
	if (!rc)
		rc = testbed_start(testbed, testbed_all(testbed), &e);
	for (unsigned i = 0; i < CLIENTS && !rc; i++)
		rc = testbed_client(testbed, 1, &clients[i], &e);
	if (!rc)
		rc = workloads_new(&workloads, &o, clients, CLIENTS, &e);
	if (!rc)
		rc = run(argc > 2 ? strtoull(argv[2], NULL, 0) * 1000 : 1000, &e);
	if (!rc)
		rc = judge(&e);
	if (rc)
		fprintf(stderr, "workloads: %s\n", e.text);
	workloads_free(workloads);
	for (unsigned i = 0; i < CLIENTS; i++)
		client_free(clients[i]);
	testbed_free(testbed, false);
	fflush(stdout);
	link_exit(rc ? 1 : 0);
}
