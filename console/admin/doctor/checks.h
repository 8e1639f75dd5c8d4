/* The checks of `drover doctor`: judges facts, without any I/O.
 *
 * A check passes only if it had all of its facts. Conditions that the nodes watch themselves are
 * not defined again: each of their problems becomes a finding of the check for its kind.
 *
 * Threads: no state.
 */
#ifndef DROVER_CONSOLE_ADMIN_DOCTOR_CHECKS_H
#define DROVER_CONSOLE_ADMIN_DOCTOR_CHECKS_H

#include "console/admin/doctor/facts.h"

/* A check has the highest result of its findings. */
enum check_result { CHECK_OK, CHECK_SKIPPED, CHECK_WARNING, CHECK_NOT_CHECKED, CHECK_FAILED };

#define CHECKS_N 15

struct check_outcome {
	enum check_result result;
	const char *requirement; /* what is true if it passes */
	/* [{"result", "nodes", "detail", "remedy", "command"}], which the caller frees. Nodes with
	 * the same finding share one. "command" is null unless it can be run as it stands. */
	json_t *findings;
};

/* Scripts rely on these names. */
const char *checks_id(unsigned index);
const char *checks_result_name(enum check_result result);
int checks_find(const char *id); /* -1: there is none */

struct check_outcome checks_run(unsigned index, const struct facts *f);

#endif
