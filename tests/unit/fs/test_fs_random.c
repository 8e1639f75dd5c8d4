/* Random changes of a tree, done here and in a directory of the system: both must agree about each
 * error, and in the end about every name. SEED repeats a run. */
#include "common/prng.h"
#include "tests/unit/kits/files_kit.h"
#include "tests/unit/kits/seed.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define STEPS 4000
#define DEPTH 3
#define NAMES "abcd"
#define PATH_BYTES 1024 /* directories are moved into each other */

static struct files_kit k;
static struct prng dice;
static int top; /* the system's directory */

/* A path of up to DEPTH short names: "a/c". */
static void make_path(char *path)
{
	unsigned n = 1 + prng_below(&dice, DEPTH);

	for (unsigned i = 0; i < n; i++) {
		*path++ = NAMES[prng_below(&dice, sizeof NAMES - 1)];
		*path++ = '/';
	}
	path[-1] = 0;
}

/* The directory that a path's last name is in; an errno if there is none. */
static int dir_of(const char *path, uint64_t *ret_dir)
{
	struct fs_op op = {
		.verb = FS_WALK, .ino = FS_ROOT, .name = slice_of(path, strlen(path) - 1)};

	int error = files_kit_do(&k, op);
	*ret_dir = error ? 0 : k.reply->attr.ino;
	return error ? error : S_ISDIR(k.reply->attr.mode) ? 0 : ENOTDIR;
}

static struct slice last_of(const char *path)
{
	return slice_of(path + strlen(path) - 1, 1);
}

static int system_error(int rc)
{
	return rc < 0 ? errno : 0;
}

struct both {
	int ours, theirs;
};

static struct both make(const char *path, bool directory)
{
	struct fs_op op = {.verb = FS_MAKE, .name = last_of(path), .flags = FS_EXCLUSIVE};
	int fd = -1;

	op.mode = directory ? S_IFDIR | 0755 : S_IFREG | 0644;
	int theirs =
		system_error(directory ? mkdirat(top, path, 0755)
				       : (fd = openat(top, path, O_CREAT | O_EXCL | O_RDWR, 0644)));
	if (fd >= 0)
		close(fd);
	int ours = dir_of(path, &op.ino);
	return (struct both){ours ? ours : files_kit_do(&k, op), theirs};
}

static struct both drop(const char *path, bool directory)
{
	struct fs_op op = {
		.verb = FS_REMOVE, .name = last_of(path), .flags = directory ? FS_DIR : 0};
	int theirs = system_error(unlinkat(top, path, directory ? AT_REMOVEDIR : 0));
	int ours = dir_of(path, &op.ino);

	return (struct both){ours ? ours : files_kit_do(&k, op), theirs};
}

static struct both add_link(const char *path, const char *to)
{
	struct fs_op op = {.verb = FS_LINK, .to_name = last_of(to)};
	int theirs = system_error(linkat(top, path, top, to, 0));
	int ours = files_kit_do(
		&k, (struct fs_op){.verb = FS_WALK, .ino = FS_ROOT, .name = slice_str(path)});

	if (!ours) {
		op.ino = k.reply->attr.ino;
		ours = dir_of(to, &op.to);
	}
	return (struct both){ours ? ours : files_kit_do(&k, op), theirs};
}

static struct both move(const char *path, const char *to)
{
	static const struct {
		unsigned theirs;
		uint32_t ours;
	} kinds[] = {{0, 0}, {0, 0}, {1, FS_NOREPLACE}, {2, FS_EXCHANGE}};
	unsigned kind = prng_below(&dice, 4);
	struct fs_op op = {.verb = FS_RENAME,
			   .name = last_of(path),
			   .to_name = last_of(to),
			   .flags = kinds[kind].ours};
	int theirs =
		system_error((int)syscall(SYS_renameat2, top, path, top, to, kinds[kind].theirs));
	int ours = dir_of(path, &op.ino);

	if (!ours)
		ours = dir_of(to, &op.to);
	return (struct both){ours ? ours : files_kit_do(&k, op), theirs};
}

static void step(unsigned at)
{
	char path[2 * DEPTH + 1], to[2 * DEPTH + 1];
	unsigned kind = prng_below(&dice, 9);
	struct both errors;

	make_path(path);
	make_path(to);
	if (kind < 4)
		errors = make(path, kind < 2);
	else if (kind < 6)
		errors = drop(path, kind == 4);
	else if (kind == 6)
		errors = add_link(path, to);
	else
		errors = move(path, to);
	if (errors.ours != errors.theirs)
		fail_msg("step %u, kind %u, %s, %s: %s here, but %s in the system", at, kind, path,
			 to, strerror(errors.ours), strerror(errors.theirs));
}

struct found {
	char path[PATH_BYTES];
	struct fs_attr attr;
};

static uint32_t list(uint64_t ino, const char *path, struct found *found)
{
	struct fs_op op = {.verb = FS_LIST, .ino = ino, .flags = FS_ATTRS};
	struct fs_entry entry;
	uint32_t n = 0;

	assert_int_equal(files_kit_do(&k, op), 0);
	struct rd r = rd_of(k.reply->data);
	while (fs_entry_next(&r, &entry)) {
		assert_true(n < sizeof NAMES - 1);
		snprintf(found[n].path, sizeof found[n].path, "%s%.*s", path, (int)entry.name.n,
			 entry.name.p);
		assert_int_equal(entry.type, entry.attr.mode & S_IFMT);
		found[n++].attr = entry.attr;
	}
	return n;
}

static void compare(uint64_t ino, const char *path)
{
	struct found found[sizeof NAMES - 1];
	uint32_t n = list(ino, path, found), there = 0, dirs = 0;

	for (const char *name = NAMES; *name; name++) {
		char full[PATH_BYTES + 2];
		snprintf(full, sizeof full, "%s%c", path, *name);
		there += faccessat(top, full, F_OK, 0) == 0;
	}
	assert_int_equal(n, there);
	for (uint32_t i = 0; i < n; i++) {
		const struct fs_attr *a = &found[i].attr;
		struct stat s;
		assert_int_equal(fstatat(top, found[i].path, &s, 0), 0);
		assert_int_equal(s.st_mode & S_IFMT, a->mode & S_IFMT);
		if (S_ISDIR(s.st_mode)) {
			size_t end = strlen(found[i].path);
			assert_true(end + 2 < sizeof found[i].path);
			memcpy(found[i].path + end, "/", 2);
			assert_int_equal(a->parent, ino);
			compare(a->ino, found[i].path);
			dirs++;
		} else { /* of directories, not every file system counts the links */
			assert_int_equal(s.st_nlink, a->nlink);
		}
	}
	assert_int_equal(files_kit_stat(&k, ino).nlink, dirs + 2);
}

static void a_tree_changes_as_in_the_system(void **state)
{
	const char *given = getenv("SEED");
	uint64_t seed = given ? strtoull(given, NULL, 0) : default_seed();
	char directory[] = "/tmp/test_fs_random.XXXXXX";

	(void)state;
	print_message("SEED=%llu\n", (unsigned long long)seed);
	dice = (struct prng){seed};
	assert_non_null(mkdtemp(directory));
	top = open(directory, O_RDONLY | O_DIRECTORY);
	assert_true(top >= 0);
	files_kit_open(&k, 0);
	for (unsigned i = 0; i < STEPS; i++)
		step(i);
	compare(FS_ROOT, "");
	files_kit_close(&k);
	close(top);
	rig_remove(directory);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(a_tree_changes_as_in_the_system)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
