#include "console/testing/load/run/environment.h"

#include <inttypes.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statfs.h>

#define MIB (UINT64_C(1) << 20)
#define NO_LIMIT_V1 (UINT64_C(1) << 60) /* version 1 writes a number near 2^63 for "none" */

static FILE *open_below(const char *root, const char *path)
{
	char whole[4200];

	snprintf(whole, sizeof whole, "%s%s", root, path);
	return fopen(whole, "re");
}

static void read_memory(struct run_environment *v, const char *root)
{
	FILE *f = open_below(root, "/proc/meminfo");
	char line[256];
	uint64_t kb;

	while (f && fgets(line, sizeof line, f)) {
		if (sscanf(line, "MemTotal: %" SCNu64, &kb) == 1)
			v->memory_mb = kb / 1024;
		else if (sscanf(line, "MemAvailable: %" SCNu64, &kb) == 1)
			v->available_mb = kb / 1024;
	}
	if (f)
		fclose(f);
}

/* Reads "max" or up to two numbers. Returns how many there are. */
static int read_numbers(const char *root, const char *path, uint64_t *a, uint64_t *b)
{
	FILE *f = open_below(root, path);
	int n = f ? fscanf(f, "%" SCNu64 " %" SCNu64, a, b) : 0;

	if (f)
		fclose(f);
	return n > 0 ? n : 0;
}

static void limit_memory(struct run_environment *v, uint64_t bytes)
{
	if (bytes && bytes < NO_LIMIT_V1 &&
	    (!v->memory_limit_bytes || bytes < v->memory_limit_bytes))
		v->memory_limit_bytes = bytes;
}

static void limit_cpu(struct run_environment *v, uint64_t quota_us, uint64_t period_us)
{
	if (!quota_us || !period_us)
		return;
	if (!v->cpu_quota_us || (double)quota_us / (double)period_us <
					(double)v->cpu_quota_us / (double)v->cpu_period_us) {
		v->cpu_quota_us = quota_us;
		v->cpu_period_us = period_us;
	}
}

/* A group's limits, version 2: memory.max, and "200000 100000" in cpu.max. */
static void read_group(struct run_environment *v, const char *root, const char *group)
{
	char path[4200];
	uint64_t a = 0, b = 0;

	snprintf(path, sizeof path, "/sys/fs/cgroup%s/memory.max", group);
	if (read_numbers(root, path, &a, &b))
		limit_memory(v, a);
	snprintf(path, sizeof path, "/sys/fs/cgroup%s/cpu.max", group);
	if (read_numbers(root, path, &a, &b) == 2)
		limit_cpu(v, a, b);
}

static void read_group_v1(struct run_environment *v, const char *root, const char *controller,
			  const char *group)
{
	char path[4200];
	uint64_t a = 0, b = 0, period_us = 0;

	if (strcmp(controller, "memory") == 0) {
		snprintf(path, sizeof path, "/sys/fs/cgroup/memory%s/memory.limit_in_bytes", group);
		if (read_numbers(root, path, &a, &b))
			limit_memory(v, a);
		return;
	}
	snprintf(path, sizeof path, "/sys/fs/cgroup/cpu%s/cpu.cfs_quota_us", group);
	/* -1, no limit, is read as a number that is too large. */
	if (!read_numbers(root, path, &a, &b) || a > INT64_MAX)
		return;
	snprintf(path, sizeof path, "/sys/fs/cgroup/cpu%s/cpu.cfs_period_us", group);
	if (read_numbers(root, path, &period_us, &b))
		limit_cpu(v, a, period_us);
}

/* Reads the limits of a cgroup and all its ancestors. In a container the path may be the host's and
 * not exist: then only the root is read, which is the container's own cgroup. */
static void read_groups(struct run_environment *v, const char *root, const char *controller,
			char *group)
{
	for (;;) {
		char *slash;
		if (strcmp(group, "/") == 0)
			*group = 0;
		if (controller)
			read_group_v1(v, root, controller, group);
		else
			read_group(v, root, group);
		if (!*group)
			return;
		slash = strrchr(group, '/');
		*(slash ? slash : group) = 0;
	}
}

/* Lines like "0::/user.slice" (version 2) and "4:cpu,cpuacct:/docker/…" (version 1). */
static void read_limits(struct run_environment *v, const char *root)
{
	FILE *f = open_below(root, "/proc/self/cgroup");
	char line[4096];

	while (f && fgets(line, sizeof line, f)) {
		char *controllers = strchr(line, ':'), *group;
		line[strcspn(line, "\n")] = 0;
		group = controllers ? strchr(controllers + 1, ':') : NULL;
		if (!group)
			continue;
		*group++ = 0;
		controllers++;
		if (!*controllers)
			read_groups(v, root, NULL, group);
		else if (strcmp(controllers, "memory") == 0)
			read_groups(v, root, "memory", group);
		else if (strncmp(controllers, "cpu", 3) == 0 &&
			 strncmp(controllers, "cpuset", 6) != 0)
			read_groups(v, root, "cpu", group);
	}
	if (f)
		fclose(f);
}

static const char *type_name(long magic)
{
	static const struct {
		long magic;
		const char *name;
	} types[] = {{0x01021994, "tmpfs"},   {0x858458f6, "ramfs"}, {0xef53, "ext4"},
		     {0x794c7630, "overlay"}, {0x58465342, "xfs"},   {0x9123683e, "btrfs"},
		     {0x6969, "nfs"},	      {0x65735546, "fuse"},  {0x01021997, "9p"},
		     {0x2fc12fc1, "zfs"}};

	for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
		if (types[i].magic == magic)
			return types[i].name;
	}
	return NULL;
}

/* If the directory does not exist yet, uses its nearest existing ancestor. */
static int stat_dir(const char *path, struct statfs *ret_fs)
{
	char above[4096];
	char *slash;

	snprintf(above, sizeof above, "%s", path);
	while (statfs(above, ret_fs) < 0) {
		slash = strrchr(above, '/');
		if (!slash)
			return strcmp(path, ".") == 0 ? -1 : statfs(".", ret_fs);
		if (slash == above)
			return statfs("/", ret_fs);
		*slash = 0;
	}
	return 0;
}

static void read_dir(struct environment_dir *d, const char *path)
{
	struct statfs fs;
	const char *name;

	d->path = path;
	if (stat_dir(path, &fs) < 0) {
		snprintf(d->type, sizeof d->type, "unknown");
		return;
	}
	name = type_name((long)fs.f_type);
	if (name)
		snprintf(d->type, sizeof d->type, "%s", name);
	else
		snprintf(d->type, sizeof d->type, "type 0x%lx", (unsigned long)fs.f_type);
	d->tmpfs = name && (strcmp(name, "tmpfs") == 0 || strcmp(name, "ramfs") == 0);
	d->size_mb = (uint64_t)fs.f_blocks * (uint64_t)fs.f_bsize / MIB;
}

void environment_read(struct run_environment *v, const char *root, const char *const *dirs,
		      size_t dirs_n)
{
	cpu_set_t cpus;

	memset(v, 0, sizeof *v);
	CPU_ZERO(&cpus);
	if (sched_getaffinity(0, sizeof cpus, &cpus) == 0)
		v->cpus = (uint32_t)CPU_COUNT(&cpus);
	read_memory(v, root);
	read_limits(v, root);
	for (size_t i = 0; i < dirs_n && i < ENVIRONMENT_DIRS_MAX; i++)
		read_dir(&v->dirs[v->dirs_n++], dirs[i]);
}

void environment_print(FILE *f, const struct run_environment *v)
{
	fprintf(f, "=== Runtime Environment Verification ===\n");
	fprintf(f, "CPU cores visible: %u\n", v->cpus);
	fprintf(f, "Total memory: %" PRIu64 " MB\n", v->memory_mb);
	fprintf(f, "Available memory: %" PRIu64 " MB\n", v->available_mb);
	for (size_t i = 0; i < v->dirs_n; i++) {
		const struct environment_dir *d = &v->dirs[i];
		fprintf(f, "%s: %s (tmpfs: %s)\n", d->path, d->type, d->tmpfs ? "true" : "false");
		if (d->tmpfs)
			fprintf(f, "  tmpfs size: %" PRIu64 " MB\n", d->size_mb);
	}
	if (v->memory_limit_bytes)
		fprintf(f, "cgroup memory limit: %" PRIu64 "\n", v->memory_limit_bytes);
	else
		fprintf(f, "cgroup memory limit: none\n");
	if (v->cpu_quota_us)
		fprintf(f, "cgroup CPU quota: %" PRIu64 " %" PRIu64 "\n", v->cpu_quota_us,
			v->cpu_period_us);
	else
		fprintf(f, "cgroup CPU quota: none\n");
	fprintf(f, "========================================\n");
	fflush(f);
}

/* Appends "less memory than asked for (512 of 1024 MB)" if so. */
static void compare(char *text, size_t size, const char *variable, const char *what, double has)
{
	const char *asked = getenv(variable);
	double wanted = asked ? strtod(asked, NULL) : 0;
	size_t n = strlen(text);

	/* Limits are rounded on their way. */
	if (wanted > 0 && has < wanted * 0.99)
		snprintf(text + n, size - n, "%s%s: %g of the %g requested", n ? "; " : "", what,
			 has, wanted);
}

void environment_result(const struct run_environment *v, struct result_environment *ret_result)
{
	struct result_environment r = {.cpu_cores = v->cpus, .memory_mb = v->memory_mb};
	double cpus = v->cpus, memory_mb = (double)v->memory_mb;

	if (v->cpu_quota_us) {
		r.cpu_limit = (double)v->cpu_quota_us / (double)v->cpu_period_us;
		cpus = r.cpu_limit < cpus ? r.cpu_limit : cpus;
	}
	r.memory_limit_mb = v->memory_limit_bytes / MIB;
	if (r.memory_limit_mb && (double)r.memory_limit_mb < memory_mb)
		memory_mb = (double)r.memory_limit_mb;
	for (size_t i = 0; i < v->dirs_n && !r.tmpfs; i++) {
		r.tmpfs = v->dirs[i].tmpfs;
		r.tmpfs_size_mb = r.tmpfs ? v->dirs[i].size_mb : 0;
	}
	compare(r.warning, sizeof r.warning, "DROVER_LOAD_CPUS", "processors", cpus);
	compare(r.warning, sizeof r.warning, "DROVER_LOAD_MEMORY_MB", "MB of memory", memory_mb);
	compare(r.warning, sizeof r.warning, "DROVER_LOAD_TMPFS_MB", "MB of tmpfs",
		(double)r.tmpfs_size_mb);
	*ret_result = r;
}
