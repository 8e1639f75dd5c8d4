/* The tree of a file system: names, directories, links, renaming, and the exact errors. */
#include "tests/unit/kits/files_kit.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

static struct files_kit k;

static int open_kit(void **state)
{
	(void)state;
	files_kit_open(&k, 0);
	return 0;
}

static int close_kit(void **state)
{
	(void)state;
	files_kit_close(&k);
	return 0;
}

static int make(uint64_t directory, const char *name, uint32_t mode)
{
	return files_kit_do(&k, (struct fs_op){.verb = FS_MAKE,
					       .ino = directory,
					       .name = slice_str(name),
					       .mode = mode,
					       .flags = FS_EXCLUSIVE});
}

static int drop(uint64_t directory, const char *name, uint32_t flags)
{
	return files_kit_do(&k, (struct fs_op){.verb = FS_REMOVE,
					       .ino = directory,
					       .name = slice_str(name),
					       .session = k.session,
					       .flags = flags});
}

static int move(uint64_t from, const char *name, uint64_t to, const char *to_name, uint32_t flags)
{
	return files_kit_do(&k, (struct fs_op){.verb = FS_RENAME,
					       .ino = from,
					       .name = slice_str(name),
					       .to = to,
					       .to_name = slice_str(to_name),
					       .session = k.session,
					       .flags = flags});
}

static int link_to(uint64_t ino, uint64_t directory, const char *name)
{
	return files_kit_do(&k, (struct fs_op){.verb = FS_LINK,
					       .ino = ino,
					       .to = directory,
					       .to_name = slice_str(name)});
}

static int walk(const char *path, uint32_t flags)
{
	return files_kit_do(&k, (struct fs_op){.verb = FS_WALK,
					       .ino = FS_ROOT,
					       .name = slice_str(path),
					       .flags = flags});
}

static void a_new_file_is_found_with_its_attributes(void **state)
{
	(void)state;
	uint64_t before = files_kit_stat(&k, FS_ROOT).generation;
	uint64_t ino = files_kit_make(&k, FS_ROOT, "a", S_IFREG | 0640);

	assert_int_equal(files_kit_do(&k, (struct fs_op){.verb = FS_FIND,
							 .ino = FS_ROOT,
							 .name = slice_str("a")}),
			 0);
	assert_int_equal(k.reply->attr.ino, ino);
	assert_int_equal(k.reply->attr.mode, S_IFREG | 0640);
	assert_int_equal(k.reply->attr.nlink, 1);
	struct fs_attr root = files_kit_stat(&k, FS_ROOT);
	assert_true(root.generation > before);
	assert_int_equal(root.mtime_ns, k.reply->attr.ctime_ns);
	assert_int_equal(root.nlink, 2);
}

static void makes_are_refused_with_linuxs_errors(void **state)
{
	char name[300];

	(void)state;
	uint64_t file = files_kit_make(&k, FS_ROOT, "file", S_IFREG | 0644);
	memset(name, 'x', sizeof name);
	name[256] = 0;
	assert_int_equal(make(FS_ROOT, "file", S_IFREG), EEXIST);
	assert_int_equal(make(FS_ROOT, ".", S_IFDIR), EEXIST);
	assert_int_equal(make(FS_ROOT, "", S_IFREG), ENOENT);
	assert_int_equal(make(FS_ROOT, "a/b", S_IFREG), EINVAL);
	assert_int_equal(make(FS_ROOT, "a", 0644), EINVAL);
	assert_int_equal(make(FS_ROOT, name, S_IFREG), ENAMETOOLONG);
	assert_int_equal(make(file, "a", S_IFREG), ENOTDIR);
	assert_int_equal(make(12345, "a", S_IFREG), ENOENT);
	name[255] = 0;
	assert_int_equal(make(FS_ROOT, name, S_IFREG), 0);
}

static void without_exclusive_an_existing_file_is_returned(void **state)
{
	struct fs_op op = {
		.verb = FS_MAKE, .ino = FS_ROOT, .name = slice_str("a"), .mode = S_IFREG};

	(void)state;
	uint64_t ino = files_kit_make(&k, FS_ROOT, "a", S_IFREG | 0600);
	assert_int_equal(files_kit_do(&k, op), 0);
	assert_int_equal(k.reply->attr.ino, ino);
	op.mode = S_IFDIR;
	assert_int_equal(files_kit_do(&k, op), EEXIST);
}

static void directories_count_their_subdirectories(void **state)
{
	(void)state;
	uint64_t a = files_kit_make(&k, FS_ROOT, "a", S_IFDIR | 0755);
	uint64_t b = files_kit_make(&k, a, "b", S_IFDIR | 0755);

	assert_int_equal(files_kit_stat(&k, a).nlink, 3);
	assert_int_equal(files_kit_stat(&k, b).parent, a);
	assert_int_equal(drop(FS_ROOT, "a", FS_DIR), ENOTEMPTY);
	assert_int_equal(drop(a, "b", 0), EISDIR);
	assert_int_equal(drop(a, "b", FS_DIR), 0);
	assert_int_equal(files_kit_stat(&k, a).nlink, 2);
	assert_int_equal(drop(a, "b", FS_DIR), ENOENT);
	assert_int_equal(drop(FS_ROOT, "a", FS_DIR), 0);
	assert_int_equal(make(a, "c", S_IFREG), ENOENT);
}

static void a_file_lives_until_its_last_name_is_gone(void **state)
{
	(void)state;
	uint64_t a = files_kit_make(&k, FS_ROOT, "a", S_IFREG | 0644);
	uint64_t d = files_kit_make(&k, FS_ROOT, "d", S_IFDIR | 0755);

	assert_int_equal(link_to(a, d, "b"), 0);
	assert_int_equal(k.reply->attr.nlink, 2);
	assert_int_equal(link_to(a, d, "b"), EEXIST);
	assert_int_equal(link_to(d, d, "e"), EPERM);
	assert_int_equal(drop(FS_ROOT, "a", FS_DIR), ENOTDIR);
	assert_int_equal(drop(FS_ROOT, "a", 0), 0);
	assert_int_equal(files_kit_stat(&k, a).nlink, 1);
	assert_int_equal(drop(d, "b", 0), 0);
	assert_int_equal(files_kit_do(&k, (struct fs_op){.verb = FS_STAT, .ino = a}), ENOENT);
}

static void an_open_file_lives_until_it_is_closed(void **state)
{
	struct fs_op release = {.verb = FS_RELEASE, .session = k.session};

	(void)state;
	release.ino = files_kit_make(&k, FS_ROOT, "a", S_IFREG | 0644);
	assert_int_equal(drop(FS_ROOT, "a", FS_HELD), 0);
	assert_int_equal(files_kit_stat(&k, release.ino).nlink, 0);
	assert_int_equal(link_to(release.ino, FS_ROOT, "b"), ENOENT);
	assert_int_equal(files_kit_do(&k, release), 0);
	assert_int_equal(files_kit_do(&k, (struct fs_op){.verb = FS_STAT, .ino = release.ino}),
			 ENOENT);
}

static void renaming_follows_posix(void **state)
{
	(void)state;
	uint64_t a = files_kit_make(&k, FS_ROOT, "a", S_IFDIR | 0755);
	uint64_t b = files_kit_make(&k, a, "b", S_IFDIR | 0755);
	uint64_t f = files_kit_make(&k, FS_ROOT, "f", S_IFREG | 0644);
	uint64_t g = files_kit_make(&k, a, "g", S_IFREG | 0644);

	assert_int_equal(move(FS_ROOT, "a", b, "x", 0), EINVAL);
	assert_int_equal(move(FS_ROOT, "a", a, "x", 0), EINVAL);
	assert_int_equal(move(FS_ROOT, "f", FS_ROOT, "a", 0), EISDIR);
	assert_int_equal(move(FS_ROOT, "a", FS_ROOT, "f", 0), ENOTDIR);
	assert_int_equal(move(FS_ROOT, "none", FS_ROOT, "f", 0), ENOENT);
	assert_int_equal(move(FS_ROOT, "f", a, "g", FS_NOREPLACE), EEXIST);
	assert_int_equal(move(FS_ROOT, "f", a, "h", FS_EXCHANGE), ENOENT);
	assert_int_equal(move(a, "b", FS_ROOT, "a", 0), ENOTEMPTY);
	assert_int_equal(move(FS_ROOT, "a", FS_ROOT, "a", 0), 0);
	assert_int_equal(move(FS_ROOT, "f", a, "g", 0), 0);
	assert_int_equal(k.reply->number, g);
	assert_int_equal(files_kit_do(&k, (struct fs_op){.verb = FS_STAT, .ino = g}), ENOENT);
	assert_int_equal(move(a, "b", FS_ROOT, "b", 0), 0);
	assert_int_equal(files_kit_stat(&k, a).nlink, 2);
	assert_int_equal(files_kit_stat(&k, FS_ROOT).nlink, 4);
	assert_int_equal(files_kit_stat(&k, b).parent, FS_ROOT);
	assert_int_equal(move(a, "g", FS_ROOT, "b", FS_EXCHANGE), 0);
	assert_int_equal(files_kit_stat(&k, b).parent, a);
	assert_int_equal(files_kit_stat(&k, a).nlink, 3);
	assert_int_equal(files_kit_stat(&k, FS_ROOT).nlink, 3);
	assert_int_equal(link_to(f, a, "f2"), 0);
	assert_int_equal(move(a, "f2", FS_ROOT, "b", 0), 0);
	assert_int_equal(files_kit_stat(&k, f).nlink, 2);
	assert_int_equal(walk("a/f2", 0), 0);
}

static void paths_are_walked_through_links(void **state)
{
	struct fs_op link = {.verb = FS_MAKE, .ino = FS_ROOT, .mode = S_IFLNK | 0777};

	(void)state;
	uint64_t a = files_kit_make(&k, FS_ROOT, "a", S_IFDIR | 0755);
	uint64_t f = files_kit_make(&k, a, "f", S_IFREG | 0644);
	link.name = slice_str("l");
	link.data = slice_str("/a/../a");
	assert_int_equal(files_kit_do(&k, link), 0);
	link.name = slice_str("loop");
	link.data = slice_str("loop");
	assert_int_equal(files_kit_do(&k, link), 0);
	assert_int_equal(walk("/", 0), 0);
	assert_int_equal(k.reply->attr.ino, FS_ROOT);
	assert_int_equal(walk("l//f", 0), 0);
	assert_int_equal(k.reply->attr.ino, f);
	assert_int_equal(walk("l/f/", 0), ENOTDIR);
	assert_int_equal(walk("l", FS_NOFOLLOW), 0);
	assert_int_equal(k.reply->attr.size, 7);
	assert_true(slice_eq(k.reply->data, slice_str("/a/../a")));
	assert_int_equal(walk("loop", 0), ELOOP);
	assert_int_equal(walk("l/new", 0), ENOENT);
	assert_int_equal(k.reply->number, a);
	assert_int_equal(walk("none/new", 0), ENOENT);
	assert_int_equal(k.reply->number, 0);
}

static void a_directory_is_listed_page_by_page(void **state)
{
	struct fs_op ops[500], list = {.verb = FS_LIST, .ino = FS_ROOT, .length = 333};
	char names[500][8], last[8] = "";
	unsigned seen = 0;

	(void)state;
	for (unsigned i = 0; i < 500; i++) {
		snprintf(names[i], sizeof names[i], "%u", i);
		ops[i] = (struct fs_op){.verb = FS_MAKE,
					.ino = FS_ROOT,
					.name = slice_str(names[i]),
					.mode = S_IFREG | 0644,
					.flags = FS_BRIEF | FS_EXCLUSIVE};
	}
	assert_int_equal(files_kit_ask(&k, ops, 500), 0);
	list.flags = FS_ATTRS;
	do {
		struct fs_entry entry;
		list.name = slice_str(last);
		assert_int_equal(files_kit_do(&k, list), 0);
		struct rd r = rd_of(k.reply->data);
		while (fs_entry_next(&r, &entry)) {
			assert_int_equal(entry.attr.ino, entry.ino);
			snprintf(last, sizeof last, "%.*s", (int)entry.name.n, entry.name.p);
			seen++;
		}
		assert_true(rd_end(&r));
	} while (k.reply->more);
	assert_int_equal(seen, 500);
}

static void sql_may_only_read_the_tables(void **state)
{
	(void)state;
	rig_must(&k.g, "SELECT count(*) FROM fs_inode");
	rig_refused(&k.g, "DELETE FROM fs_inode", ERR_REFUSED, "drover fs");
	rig_refused(&k.g, "DROP VIEW fs_volume", ERR_REFUSED, "drover fs");
	rig_refused(&k.g, "CREATE TABLE t(a)", ERR_REFUSED, "drover fs");
	rig_refused(&k.g, "FILES 1", ERR_SQL, "syntax error");
	rig_refused(&k.g, FS_STATEMENT, ERR_INVALID, "drover fs");
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, open_kit, close_kit)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_new_file_is_found_with_its_attributes),
		TEST(makes_are_refused_with_linuxs_errors),
		TEST(without_exclusive_an_existing_file_is_returned),
		TEST(directories_count_their_subdirectories),
		TEST(a_file_lives_until_its_last_name_is_gone),
		TEST(an_open_file_lives_until_it_is_closed),
		TEST(renaming_follows_posix),
		TEST(paths_are_walked_through_links),
		TEST(a_directory_is_listed_page_by_page),
		TEST(sql_may_only_read_the_tables),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
