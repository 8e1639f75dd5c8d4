/* What a worker runs in: processors, memory, control groups, and which directories are in memory.
 *
 * Files that `drover load generate` writes say what the container should have, in these variables.
 * Where it has less, there is a warning, because results would otherwise be compared that cannot
 * be:
 *
 *   DROVER_LOAD_CPUS        "1.5"
 *   DROVER_LOAD_MEMORY_MB   "1024"
 *   DROVER_LOAD_TMPFS_MB    "512", of the data directory
 */
#ifndef DROVER_CONSOLE_TESTING_LOAD_RUN_ENVIRONMENT_H
#define DROVER_CONSOLE_TESTING_LOAD_RUN_ENVIRONMENT_H

#include "console/testing/load/result/result.h"

#include <stdio.h>

#define ENVIRONMENT_DIRS_MAX 2

struct environment_dir {
	const char *path;
	char type[32]; /* of its file system, as mount names it: "ext4" */
	bool tmpfs;
	uint64_t size_mb;
};

struct run_environment {
	uint32_t cpus;
	uint64_t memory_mb, available_mb;
	/* Of the control group, versions 1 and 2; 0: no limit. */
	uint64_t memory_limit_bytes;
	uint64_t cpu_quota_us, cpu_period_us;
	struct environment_dir dirs[ENVIRONMENT_DIRS_MAX];
	size_t dirs_n;
};

/* Reads /proc and /sys/fs/cgroup below `root`, which is "" but in tests. What cannot be read stays
 * 0. */
void environment_read(struct run_environment *v, const char *root, const char *const *dirs,
		      size_t dirs_n);
void environment_print(FILE *f, const struct run_environment *v);
/* Compares it with what was asked for, and fills the result's part. */
void environment_result(const struct run_environment *v, struct result_environment *ret_result);

#endif
