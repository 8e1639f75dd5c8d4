/* Damaged files are kept within a bound, and repairs are counted. */
#include "agent/base/quarantine.h"

#include "common/clock.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define DAY_US (INT64_C(86400) * 1000000)
#define FILE_BYTES (1u << 30) /* sparse */

static struct agent_conf conf;
static struct disk disk;
static struct problems *problems;
static uint64_t disk_bytes;

static size_t count(const char *pattern)
{
	char path[QUARANTINE_PATH_MAX];
	glob_t found = {0};

	snprintf(path, sizeof path, "%s/damaged/%s", conf.data, pattern);
	glob(path, 0, NULL, &found);
	size_t n = found.gl_pathc;
	globfree(&found);
	return n;
}

static int space(void *ctx, const char *dir, uint64_t *ret_bytes, struct err *e)
{
	uint64_t used = count("*/group-1/file") * FILE_BYTES;

	(void)ctx, (void)dir, (void)e;
	*ret_bytes = used < disk_bytes ? disk_bytes - used : 0;
	return 0;
}

static int set_up(void **state)
{
	(void)state;
	snprintf(conf.data, sizeof conf.data, "%s/drover-quarantine.XXXXXX",
		 getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp");
	disk = *disk_real();
	disk.space = space;
	disk_bytes = 100ull * FILE_BYTES;
	problems = problems_new();
	return mkdtemp(conf.data) && problems ? 0 : -1;
}

static int tear_down(void **state)
{
	char dir[QUARANTINE_PATH_MAX];

	(void)state;
	disk_bytes = 0;
	clock_bend_wall(100 * DAY_US);
	quarantine_check(&conf, &disk, problems);
	clock_bend_wall(0);
	problems_free(problems);
	snprintf(dir, sizeof dir, "%s/damaged", conf.data);
	return disk_remove_dir(&disk, dir, NULL) || rmdir(conf.data);
}

static void repair(const char *name)
{
	char dir[QUARANTINE_PATH_MAX], path[QUARANTINE_PATH_MAX + 32];
	struct disk_file *f;

	assert_int_equal(quarantine_open(&conf, &disk, name, "a page is wrong", dir, NULL), 0);
	snprintf(path, sizeof path, "%s/group-1", dir);
	assert_int_equal(disk.make_dir(disk.ctx, path, NULL), 0);
	snprintf(path, sizeof path, "%s/group-1/file", dir);
	assert_int_equal(disk.open(disk.ctx, path, DISK_CREATE, &f, NULL), 0);
	assert_int_equal(disk.truncate(f, FILE_BYTES, NULL), 0);
	disk.close(f);
	assert_int_equal(quarantine_close(&conf, &disk, dir, NULL), 0);
}

static bool disk_is_failing(void)
{
	struct problem list[PROBLEMS_MAX];

	quarantine_check(&conf, &disk, problems);
	return problems_list(problems, list) == 1 && list[0].kind == PROBLEM_DISK_FAILING;
}

static void the_newest_entries_and_all_records_stay(void **state)
{
	(void)state;
	repair("e");
	repair("d");
	repair("c");
	repair("b");
	repair("a");
	assert_int_equal(count("*/"), 3);
	assert_int_equal(count("*-[abc]/group-1/file"), 3);
	assert_int_equal(count("*.txt"), 5);
}

static void entries_give_way_to_the_data_that_is_fetched(void **state)
{
	(void)state;
	disk_bytes = 5ull * FILE_BYTES / 2;
	repair("old");
	repair("new");
	assert_int_equal(count("*/"), 1);
	assert_int_equal(count("*-new/"), 1);
	disk_bytes = 3ull * FILE_BYTES / 2;
	repair("last");
	assert_int_equal(count("*/"), 0);
	assert_int_equal(count("*.txt"), 3);
}

static void entries_give_way_when_the_disk_fills(void **state)
{
	(void)state;
	repair("old");
	repair("new");
	clock_bend_wall(DAY_US);
	disk_bytes = 2ull * FILE_BYTES;
	quarantine_check(&conf, &disk, problems);
	assert_int_equal(count("*/"), 1);
	assert_int_equal(count("*-new/"), 1);
}

static void three_repairs_in_thirty_days_are_a_failing_disk(void **state)
{
	(void)state;
	repair("a");
	clock_bend_wall(29 * DAY_US);
	repair("a");
	assert_false(disk_is_failing());
	repair("a");
	assert_true(disk_is_failing());
	clock_bend_wall(31 * DAY_US);
	assert_false(disk_is_failing());
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_newest_entries_and_all_records_stay),
		TEST(entries_give_way_to_the_data_that_is_fetched),
		TEST(entries_give_way_when_the_disk_fills),
		TEST(three_repairs_in_thirty_days_are_a_failing_disk),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
