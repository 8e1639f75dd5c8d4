/* What a worker says about control groups, on files as the kernel writes them. */
#include "console/testing/load/run/environment.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <cmocka.h>

static char root[64];

static void put(const char *path, const char *text)
{
	char whole[300];

	snprintf(whole, sizeof whole, "%s%s", root, path);
	for (char *slash = strchr(whole + strlen(root) + 1, '/'); slash;
	     slash = strchr(slash + 1, '/')) {
		*slash = 0;
		mkdir(whole, 0700);
		*slash = '/';
	}
	FILE *f = fopen(whole, "w");
	assert_non_null(f);
	fputs(text, f);
	fclose(f);
}

static int set_up(void **state)
{
	(void)state;
	snprintf(root, sizeof root, "/tmp/test_environment_XXXXXX");
	assert_non_null(mkdtemp(root));
	put("/proc/meminfo",
	    "MemTotal:        2097152 kB\nMemFree:  12 kB\nMemAvailable: 1900544 kB\n");
	return 0;
}

static int tear_down(void **state)
{
	char command[100];

	(void)state;
	unsetenv("DROVER_LOAD_CPUS");
	unsetenv("DROVER_LOAD_MEMORY_MB");
	snprintf(command, sizeof command, "rm -r %s", root);
	return system(command);
}

static void the_tightest_group_of_version_2_counts(void **state)
{
	struct run_environment v;
	struct result_environment r;

	(void)state;
	put("/proc/self/cgroup", "0::/kubepods/pod1\n");
	put("/sys/fs/cgroup/kubepods/pod1/memory.max", "max\n");
	put("/sys/fs/cgroup/kubepods/pod1/cpu.max", "50000 100000\n");
	put("/sys/fs/cgroup/kubepods/memory.max", "1073741824\n");
	put("/sys/fs/cgroup/kubepods/cpu.max", "max 100000\n");
	environment_read(&v, root, NULL, 0);
	assert_int_equal(v.memory_mb, 2048);
	assert_int_equal(v.available_mb, 1856);
	assert_int_equal(v.memory_limit_bytes, 1 << 30);
	assert_int_equal(v.cpu_quota_us, 50000);
	assert_int_equal(v.cpu_period_us, 100000);
	environment_result(&v, &r);
	assert_true(r.cpu_limit == 0.5);
	assert_string_equal(r.warning, "");
	setenv("DROVER_LOAD_CPUS", "2", 1);
	setenv("DROVER_LOAD_MEMORY_MB", "1024", 1);
	environment_result(&v, &r);
	assert_string_equal(r.warning, "processors: 0.5 of the 2 requested");
}

static void version_1_and_no_limits_are_read(void **state)
{
	struct run_environment v;

	(void)state;
	put("/proc/self/cgroup", "4:memory:/docker/abc\n3:cpu,cpuacct:/docker/abc\n2:cpuset:/x\n");
	/* In the container, its own group is the root. */
	put("/sys/fs/cgroup/memory/memory.limit_in_bytes", "536870912\n");
	put("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
	put("/sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
	environment_read(&v, root, NULL, 0);
	assert_int_equal(v.memory_limit_bytes, 512 << 20);
	assert_int_equal(v.cpu_quota_us, 0);
	put("/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
	put("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "150000\n");
	environment_read(&v, root, NULL, 0);
	assert_int_equal(v.memory_limit_bytes, 0);
	assert_int_equal(v.cpu_quota_us, 150000);
}

static void a_directory_in_memory_is_told(void **state)
{
	const char *dirs[] = {"/dev/shm", "/tmp/is/not/there/yet"};
	char *text = NULL;
	size_t n;
	FILE *f = open_memstream(&text, &n);
	struct run_environment v;

	(void)state;
	environment_read(&v, root, dirs, 2);
	environment_print(f, &v);
	fclose(f);
	assert_true(v.dirs[0].tmpfs);
	assert_non_null(strstr(text, "/dev/shm: tmpfs (tmpfs: true)\n  tmpfs size: "));
	assert_non_null(strstr(text, "cgroup CPU quota: none\n====="));
	assert_null(strstr(text, "unknown"));
	free(text);
}

int main(void)
{
#define T(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		T(the_tightest_group_of_version_2_counts),
		T(version_1_and_no_limits_are_read),
		T(a_directory_in_memory_is_told),
	};

	return cmocka_run_group_tests_name("environment", tests, NULL, NULL);
}
