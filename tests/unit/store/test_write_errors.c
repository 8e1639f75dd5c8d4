/* Failed writes on the real disk. The errors are injected: this program defines the system calls'
 * wrappers itself, and lets the next one fail once, as Linux reports a failed writeback once. */
#include "agent/chunks/dir.h"
#include "common/disk.h"
#include "common/durable.h"
#include "common/link.h"
#include "common/config/ini_edit.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static char dir[200], path[256], temporary[256];
/* The errno of the next such call; 0: it succeeds. */
static int range_fails, file_sync_fails, dir_sync_fails;

static int fail_once(int *with)
{
	errno = *with;
	*with = 0;
	return errno ? -1 : 0;
}

int sync_file_range(int fd, off_t offset, off_t n, unsigned flags)
{
	(void)fd, (void)offset, (void)n, (void)flags;
	return fail_once(&range_fails);
}

int fsync(int fd)
{
	struct stat st;

	assert_int_equal(fstat(fd, &st), 0);
	return fail_once(S_ISDIR(st.st_mode) ? &dir_sync_fails : &file_sync_fails);
}

int fdatasync(int fd)
{
	return fsync(fd);
}

static int set_up(void **state)
{
	const char *tmp = getenv("TMPDIR");

	(void)state;
	range_fails = file_sync_fails = dir_sync_fails = 0;
	snprintf(dir, sizeof dir, "%s/drover-errors-XXXXXX", tmp ? tmp : "/tmp");
	if (!mkdtemp(dir))
		return -1;
	snprintf(path, sizeof path, "%s/file", dir);
	snprintf(temporary, sizeof temporary, "%s/file.new", dir);
	return 0;
}

static int remove_one(const char *name, const struct stat *st, int kind, struct FTW *where)
{
	(void)st, (void)kind, (void)where;
	return remove(name);
}

static int tear_down(void **state)
{
	(void)state;
	return nftw(dir, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

static void a_failed_writeback_fails_every_later_sync(void **state)
{
	const struct disk *d = disk_real();
	struct disk_file *f;
	struct err e;

	(void)state;
	assert_int_equal(d->open(d->ctx, path, DISK_CREATE, &f, &e), 0);
	range_fails = ENOSYS;
	d->write_out(f, 0, 1);
	assert_int_equal(d->sync(f, &e), 0);
	range_fails = EIO;
	d->write_out(f, 0, 1);
	assert_int_equal(d->sync(f, &e), ERR_IO);
	assert_int_equal(d->sync(f, &e), ERR_IO);
	d->close(f);
}

static void a_repeated_sync_fails_again(void **state)
{
	const struct disk *d = disk_real();
	struct disk_file *f;
	struct err e;

	(void)state;
	assert_int_equal(d->open(d->ctx, path, DISK_CREATE, &f, &e), 0);
	file_sync_fails = EIO;
	assert_int_equal(d->sync(f, &e), ERR_IO);
	assert_int_equal(d->sync(f, &e), ERR_IO);
	d->close(f);
}

static void a_chunk_that_was_not_written_is_not_acknowledged(void **state)
{
	static uint8_t bytes[1u << 20];
	struct disk cached = *disk_real();
	const struct chunk_dir_options o = {.dir = path, .disk = &cached};
	struct chunk_request r = {.verb = CHUNK_PUT,
				  .id = {1, 1, 1},
				  .length = sizeof bytes,
				  .blocks = chunk_blocks(sizeof bytes),
				  .data = slice_of(bytes, sizeof bytes)};
	struct chunk_dir *directory;
	struct err e;

	(void)state;
	cached.past_cache = NULL;
	chunk_sums(bytes, r.length, r.sums);
	r.sum = chunk_sum(r.sums, r.blocks);
	assert_int_equal(chunk_dir_open(&directory, &o, &e), 0);
	range_fails = EIO;
	assert_int_equal(chunk_dir_put(directory, &r, &e), ERR_IO);
	assert_int_equal(chunk_dir_verify(directory, &r.id, r.length, r.sum, &e), ERR_NOT_FOUND);
	assert_int_equal(chunk_dir_put(directory, &r, &e), 0);
	chunk_dir_close(directory);
}

static int write_ini(const char *text)
{
	struct buf b;

	buf_init(&b, 100);
	buf_printf(&b, "%s", text);
	int rc = ini_edit_write(path, &b, NULL);
	buf_done(&b);
	return rc;
}

static void a_file_is_replaced_only_by_one_on_the_disk(void **state)
{
	struct stat st;

	(void)state;
	assert_int_equal(write_ini("old"), 0);
	file_sync_fails = ENOSPC;
	assert_int_equal(write_ini("longer"), ERR_DISK_FULL);
	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_size, 3);
	assert_int_equal(access(temporary, F_OK), -1);
	dir_sync_fails = EIO;
	assert_int_equal(write_ini("longer"), ERR_IO);
	dir_sync_fails = EINVAL; /* the file system cannot sync directories */
	assert_int_equal(write_ini("longer"), 0);
}

static void a_key_whose_name_is_not_synced_is_not_saved(void **state)
{
	uint8_t secret[LINK_SECRET_BYTES], key[LINK_KEY_BYTES];

	(void)state;
	assert_int_equal(key_generate(secret, key, NULL), 0);
	dir_sync_fails = EIO;
	assert_int_equal(key_save(path, secret, NULL), ERR_IO);
	assert_int_equal(key_save(path, secret, NULL), 0);
}

/* stdio drops what it could not write, so a later fflush succeeds. */
static void an_earlier_failure_of_a_stream_is_reported(void **state)
{
	FILE *f = fopen("/dev/full", "we");

	(void)state;
	assert_non_null(f);
	fputs("lost", f);
	assert_int_equal(fflush(f), EOF);
	assert_int_equal(durable_close(f, 0, path, NULL), ERR_DISK_FULL);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_failed_writeback_fails_every_later_sync),
		TEST(a_repeated_sync_fails_again),
		TEST(a_chunk_that_was_not_written_is_not_acknowledged),
		TEST(a_file_is_replaced_only_by_one_on_the_disk),
		TEST(a_key_whose_name_is_not_synced_is_not_saved),
		TEST(an_earlier_failure_of_a_stream_is_reported),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
