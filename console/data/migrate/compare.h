/* Compares the definitions and rows of both sides, in bounded memory.
 *
 * Threads: one.
 */
#ifndef DROVER_CONSOLE_DATA_MIGRATE_COMPARE_H
#define DROVER_CONSOLE_DATA_MIGRATE_COMPARE_H

#include "console/data/migrate/migration.h"

#include <jansson.h>

struct compared {
	uint64_t tables, rows, objects;
	uint64_t differences_n;
	bool has_more; /* so many rows differ that this is only a lower bound */
	/* The first of them, as an array that the caller frees. Each has "database", "object",
	 * "kind" and a one-line "message"; a row also has "key" and "columns". */
	json_t *differences;
	/* Another such array, with "database" and "object": tables without transactions that were
	 * written meanwhile, and so could not be compared. A later comparison covers them, even if
	 * it is limited to the changes since this one. */
	json_t *postponed;
};

/* Where the logs were when both sides were last equal. Nothing stops a privileged account from
 * writing to a copy on a server, so that server's log counts too, from `target` to `target_now`.
 * Both are zero for a target without a binary log. */
struct compared_before {
	struct positions source, target, target_now;
};

struct comparison_pair;

/* Takes over a connection with the source's snapshot, and takes the target's. The caller keeps the
 * target at the position `at` during this call. Afterwards both sides may change. */
int compare_open(const struct migration *m, struct remote *take_source, const struct positions *at,
		 struct comparison_pair **ret_pair, struct err *e);
void compare_close(struct comparison_pair *p);

/* Compares all definitions, and all rows, or unless `since` is NULL at least those that have
 * changed after it. A difference is no error. If a schema change has spoiled a snapshot, the error
 * is ERR_CONFLICT. Shows its progress, and fails soon after cli_interrupted(). */
int compare_run(struct comparison_pair *p, const struct compared_before *since,
		struct compared *ret_result, struct err *e);

#endif
