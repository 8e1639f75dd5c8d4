/* Shows the progress of a fault run: a line for each fault, and the state of the workloads. On a
 * terminal that state is a line at the bottom, updated every second; elsewhere it is a new line
 * every ten seconds. The list of faults is kept for the result and is also written to a file beside
 * the histories as it grows.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_TESTING_CHECK_FAULT_SHOW_H
#define DROVER_CONSOLE_TESTING_CHECK_FAULT_SHOW_H

#include "console/testing/check/nemesis.h"
#include "console/testing/check/workload.h"

struct fault_show;

/* `out` is borrowed. Creates the file at `path`, which begins with the lines in `head`. */
int fault_show_new(struct fault_show **ret_show, FILE *out, const char *path, const char *head,
		   struct err *e);
void fault_show_free(struct fault_show *s);

/* Implements nemesis's `tell`. */
void fault_show_action(void *ctx, const struct nemesis_action *action);
/* Call it a few times a second; it prints when an update is due. */
void fault_show_counts(struct fault_show *s, uint32_t at_ms,
		       const struct workload_counts counts[WORKLOADS]);
/* Removes the line at the bottom. */
void fault_show_end(struct fault_show *s);

/* [{"at_s":12.3,"what":"kill","nodes":[2],"text":"kill n2 (leads group 1)"}], a new reference. */
json_t *fault_show_actions(struct fault_show *s);

#endif
