/* `drover check --faults SEED`: runs the workloads (workload.h) on a throw-away cluster with a
 * read replica, whose log is truncated early. Meanwhile nemesis kills, pauses, restarts and
 * isolates nodes by the seed's plan. Then all faults are healed, all data is read once more, the
 * histories are judged and the nodes' data is compared. The run is one act of steps (steps.h).
 *
 * Errors: ERR_CORRUPT is a violation: something acknowledged is wrong, or the nodes' data differs.
 * Any other error means that the run was impossible or the cluster failed it: an agent ended by
 * itself or did not come back, or there was no progress within LIVE_MS after everything was healed.
 * With an isolation level, it is also an error if a workload committed nothing under the faults.
 * Through a proxy, so is a lost connection or an error that the faults do not explain.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_TESTING_CHECK_FAULT_RUN_H
#define DROVER_CONSOLE_TESTING_CHECK_FAULT_RUN_H

#include "console/testing/check/steps.h"

extern const struct act fault_act;

/* Settings for testbed_options, chosen by the seed, that determine how much of their logs the
 * agents keep: so little that returning nodes and the replica need snapshots, or a little more, or
 * enough. */
const char *fault_run_settings(uint64_t seed);

/* The parts of check_begin and check_end for this act. */
int fault_run_begin(struct check *c, struct err *e);
void fault_run_end(struct check *c);

/* Only prints the plan. */
int fault_run_print_plan(const struct check *c, enum output output, struct err *e);

/* Adds "seed", "duration_s", "isolation", "proxy", "faults" and "workloads" to `object`, as far as
 * the run came. Call it before fault_run_end. */
void fault_run_json(const struct check *c, json_t *object);

#endif
