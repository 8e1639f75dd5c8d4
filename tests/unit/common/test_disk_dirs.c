/* Directories through the disk's door: the system's and the tests' own do the same. */
#include "tests/unit/kits/disk_faulty.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct place {
	const struct disk *d;
	char root[200];
};

static const char *in(const struct place *p, const char *name)
{
	static char paths[4][300];
	static int turn;
	char *path = paths[turn++ % 4];

	snprintf(path, sizeof paths[0], "%s/%s", p->root, name);
	return path;
}

static void put(const struct place *p, const char *name, const char *text)
{
	struct disk_file *f;
	struct err e;

	if (p->d->open(p->d->ctx, in(p, name), DISK_CREATE, &f, &e))
		fail_msg("%s", e.text);
	assert_int_equal(disk_pwrite(p->d, f, text, strlen(text), 0, &e), 0);
	p->d->write_out(f, 0, strlen(text));
	assert_int_equal(p->d->sync(f, &e), 0);
	p->d->close(f);
}

/* "": it is not there. */
static const char *get(const struct place *p, const char *name)
{
	static char text[100];
	struct disk_file *f;
	size_t got = 0;

	text[0] = 0;
	if (p->d->open(p->d->ctx, in(p, name), DISK_READ, &f, NULL))
		return text;
	assert_int_equal(p->d->pread(f, text, sizeof text - 1, 0, &got, NULL), 0);
	text[got] = 0;
	p->d->close(f);
	return text;
}

static int note(void *ctx, const char *name, struct err *e)
{
	char *all = ctx;

	(void)e;
	/* In the order of the alphabet, for a directory of at most two. */
	char before[100];
	strcpy(before, all);
	if (before[0] && strcmp(name, before) < 0)
		sprintf(all, "%s %s", name, before);
	else
		sprintf(all, "%s%s%s", before, before[0] ? " " : "", name);
	return 0;
}

static const char *list(const struct place *p, const char *name)
{
	static char all[200];
	struct err e;

	all[0] = 0;
	if (p->d->list(p->d->ctx, name ? in(p, name) : p->root, note, all, &e))
		return "?";
	return all;
}

static void dirs(const struct place *p)
{
	const struct disk *d = p->d;
	struct err e;

	assert_int_equal(d->make_dir(d->ctx, in(p, "one"), &e), 0);
	assert_int_equal(d->make_dir(d->ctx, in(p, "one"), &e), ERR_EXISTS);
	assert_string_equal(list(p, NULL), "one");
	assert_string_equal(list(p, "one"), "");
	put(p, "one/a", "first");
	put(p, "one/b", "second");
	assert_int_equal(d->make_dir(d->ctx, in(p, "one/a"), &e), ERR_EXISTS);
	assert_int_equal(d->remove_dir(d->ctx, in(p, "one"), &e), ERR_EXISTS);
	assert_true(d->unlink(d->ctx, in(p, "one"), &e) != 0);

	/* A directory takes along what is in it; not over one that is not empty, but over an empty.
	 */
	assert_int_equal(d->rename(d->ctx, in(p, "one"), in(p, "two"), &e), 0);
	assert_string_equal(list(p, NULL), "two");
	assert_string_equal(list(p, "two"), "a b");
	assert_string_equal(get(p, "two/a"), "first");
	assert_string_equal(get(p, "one/a"), "");
	assert_int_equal(d->make_dir(d->ctx, in(p, "one"), &e), 0);
	put(p, "one/c", "third");
	assert_int_equal(d->rename(d->ctx, in(p, "two"), in(p, "one"), &e), ERR_EXISTS);
	assert_string_equal(get(p, "one/c"), "third");
	assert_int_equal(d->unlink(d->ctx, in(p, "one/c"), &e), 0);
	assert_int_equal(d->rename(d->ctx, in(p, "two"), in(p, "one"), &e), 0);
	assert_string_equal(list(p, NULL), "one");
	assert_int_equal(d->rename(d->ctx, in(p, "two"), in(p, "one"), &e), ERR_NOT_FOUND);
	assert_int_equal(d->sync_dir(d->ctx, p->root, &e), 0);

	/* Similar names are others. */
	put(p, "one-more", "not in it");
	assert_int_equal(disk_remove_dir(d, in(p, "one"), &e), 0);
	assert_string_equal(list(p, NULL), "one-more");
	assert_int_equal(disk_remove_dir(d, in(p, "one"), &e), 0);
	assert_int_equal(d->remove_dir(d->ctx, in(p, "one"), &e), ERR_NOT_FOUND);

	assert_int_equal(d->make_dir(d->ctx, in(p, "deep"), &e), 0);
	assert_int_equal(d->make_dir(d->ctx, in(p, "deep/er"), &e), 0);
	put(p, "deep/er/x", "y");
	assert_true(disk_remove_dir(d, in(p, "deep"), &e) != 0);
	assert_string_equal(get(p, "deep/er/x"), "y");
	assert_int_equal(disk_remove_dir(d, in(p, "deep/er"), &e), 0);
	assert_int_equal(disk_remove_dir(d, in(p, "deep"), &e), 0);
	assert_int_equal(d->unlink(d->ctx, in(p, "one-more"), &e), 0);
	assert_string_equal(list(p, NULL), "");
}

static void directories_of_the_system(void **state)
{
	struct place p = {.d = disk_real()};
	const char *tmp = getenv("TMPDIR");

	(void)state;
	snprintf(p.root, sizeof p.root, "%.80s/drover-dirs-XXXXXX", tmp ? tmp : "/tmp");
	assert_non_null(mkdtemp(p.root));
	dirs(&p);
	assert_int_equal(p.d->make_dir(NULL, in(&p, "no/such"), NULL), ERR_NOT_FOUND);
	assert_int_equal(rmdir(p.root), 0);
}

static void directories_of_the_tests(void **state)
{
	struct faulty *f = faulty_new(3);
	struct place p = {.d = faulty_disk(f), .root = "/root"};

	(void)state;
	dirs(&p);
	assert_int_equal(faulty_count(f), 0);
	faulty_free(f);
}

/* After a power cut a directory has its old or its new name, with all that was synced in it. */
static void a_power_cut_leaves_a_directory_under_one_of_its_names(void **state)
{
	unsigned old_n = 0, new_n = 0;

	(void)state;
	for (uint64_t seed = 0; seed < 200; seed++) {
		struct faulty *f = faulty_new(seed);
		struct place p = {.d = faulty_disk(f), .root = "/root"};
		struct err e;
		p.d->make_dir(p.d->ctx, in(&p, "part"), &e);
		put(&p, "part/a", "first");
		p.d->sync_dir(p.d->ctx, in(&p, "part"), &e);
		p.d->sync_dir(p.d->ctx, p.root, &e);
		assert_int_equal(p.d->rename(p.d->ctx, in(&p, "part"), in(&p, "whole"), &e), 0);
		put(&p, "whole/b", "second");
		if (seed % 4 == 0)
			assert_int_equal(p.d->sync_dir(p.d->ctx, p.root, &e), 0);
		faulty_crash(f);
		bool is_new = strcmp(get(&p, "whole/a"), "first") == 0;
		bool is_old = strcmp(get(&p, "part/a"), "first") == 0;
		assert_int_equal(is_new + is_old, 1);
		assert_string_equal(get(&p, is_new ? "part/b" : "whole/b"), "");
		assert_string_equal(list(&p, NULL), is_new ? "whole" : "part");
		if (seed % 4 == 0)
			assert_true(is_new);
		old_n += is_old;
		new_n += is_new && seed % 4;
		faulty_free(f);
	}
	assert_true(old_n > 20);
	assert_true(new_n > 20);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(directories_of_the_system),
		cmocka_unit_test(directories_of_the_tests),
		cmocka_unit_test(a_power_cut_leaves_a_directory_under_one_of_its_names),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
