/* Byte-range locks of a file system, compared with those of the local kernel. */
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
#include <sys/mman.h>
#include <unistd.h>

enum { OWNERS = 4, FILES = 2, BYTES = 12, WAITS_MAX = 8, FIRST_INO = 100 };

struct request {
	unsigned owner, file;
	uint32_t mode;
	uint64_t offset, length;
};

static struct files_kit k;
static uint64_t sessions[2];
static struct request waits[WAITS_MAX];
static unsigned waits_n;

/* Each owner locks a file of its own, so the kernel reports exactly that owner's locks. */
static int holders[OWNERS][FILES], observers[OWNERS][FILES];

static int open_kit(void **state)
{
	(void)state;
	files_kit_open(&k, 0);
	sessions[0] = k.session;
	assert_int_equal(files_kit_do(&k, (struct fs_op){.verb = FS_JOIN}), 0);
	sessions[1] = k.reply->number;
	return 0;
}

static int close_kit(void **state)
{
	(void)state;
	files_kit_close(&k);
	return 0;
}

/* The inodes do not exist, like those of removed files. */
static int ask(enum fs_verb verb, struct request q)
{
	return files_kit_do(&k, (struct fs_op){.verb = verb,
					       .session = sessions[q.owner % 2],
					       .number = q.owner / 2,
					       .ino = FIRST_INO + q.file,
					       .mode = q.mode,
					       .offset = q.offset,
					       .length = q.length});
}

static struct flock kernel(int fd, int command, struct request q)
{
	struct flock f = {
		.l_type = (short)q.mode, .l_start = (off_t)q.offset, .l_len = (off_t)q.length};

	assert_int_equal(fcntl(fd, command, &f), 0);
	return f;
}

/* One bit for each owner that holds a conflicting lock. */
static unsigned blockers(struct request q)
{
	unsigned set = 0;

	for (unsigned o = 0; o < OWNERS && q.mode != F_UNLCK; o++)
		if (o != q.owner && kernel(observers[o][q.file], F_OFD_GETLK, q).l_type != F_UNLCK)
			set |= 1u << o;
	return set;
}

static void forget_waits(struct request q)
{
	for (unsigned i = waits_n; i-- > 0;)
		if (waits[i].owner == q.owner && waits[i].file == q.file &&
		    waits[i].offset == q.offset && waits[i].length == q.length)
			waits[i] = waits[--waits_n];
}

static void check_find(struct request q)
{
	struct fs_lock found;

	assert_int_equal(ask(FS_LOCK_FIND, q), 0);
	struct rd r = rd_of(k.reply->data);
	assert_int_equal(fs_lock_next(&r, &found), blockers(q) != 0);
	if (!blockers(q))
		return;
	unsigned owner = (unsigned)found.owner * 2 + (found.session == sessions[1]);
	assert_true(blockers(q) & 1u << owner);
	struct flock f = kernel(observers[owner][q.file], F_OFD_GETLK, q);
	assert_int_equal(found.offset, f.l_start);
	assert_int_equal(found.length, f.l_len);
	assert_int_equal(found.exclusive, f.l_type == F_WRLCK);
}

static void check_wait(struct request q)
{
	unsigned reached = blockers(q);

	if (waits_n == WAITS_MAX) {
		struct request oldest = waits[0];
		oldest.mode = F_UNLCK;
		assert_int_equal(ask(FS_LOCK_WAIT, oldest), 0);
		forget_waits(oldest);
	}
	for (unsigned round = 0; round < OWNERS; round++)
		for (unsigned i = 0; i < waits_n; i++)
			if (reached & 1u << waits[i].owner)
				reached |= blockers(waits[i]);
	bool deadlock = reached & 1u << q.owner;
	assert_int_equal(ask(FS_LOCK_WAIT, q), deadlock ? EDEADLK : 0);
	if (!deadlock)
		waits[waits_n++] = q;
}

static void random_locks_match_the_kernel(void **state)
{
	const uint32_t modes[] = {F_RDLCK, F_WRLCK, F_UNLCK};
	const char *given = getenv("SEED");
	struct prng dice = {given ? strtoull(given, NULL, 0) : default_seed()};
	char path[64];

	(void)state;
	print_message("SEED=%llu\n", (unsigned long long)dice.state);
	for (unsigned i = 0; i < OWNERS * FILES; i++) {
		int fd = holders[i / FILES][i % FILES] = memfd_create("locks", 0);
		snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
		observers[i / FILES][i % FILES] = open(path, O_RDWR);
	}
	for (unsigned i = 0; i < 2000; i++) {
		struct request q;
		q.owner = prng_below(&dice, OWNERS);
		q.file = prng_below(&dice, FILES);
		q.mode = modes[prng_below(&dice, 3)];
		q.offset = prng_below(&dice, BYTES);
		q.length = prng_below(&dice, 5);
		if (waits_n && prng_below(&dice, 4) == 0)
			q = waits[prng_below(&dice, waits_n)];
		check_find(q);
		assert_int_equal(ask(FS_LOCK, q), blockers(q) ? EAGAIN : 0);
		if (blockers(q)) {
			check_wait(q);
			continue;
		}
		kernel(holders[q.owner][q.file], F_OFD_SETLK, q);
		if (q.mode != F_UNLCK)
			forget_waits(q);
	}
}

static int64_t rows(void)
{
	rig_must(&k.g, "SELECT count(*) FROM fs_lock");
	return rig_value(&k.g).i;
}

static void a_wait_is_recorded_once_and_ends_with_its_session(void **state)
{
	(void)state;
	assert_int_equal(ask(FS_LOCK, (struct request){0, 0, F_WRLCK, 0, 0}), 0);
	for (unsigned i = 0; i < 6; i++)
		assert_int_equal(ask(FS_LOCK_WAIT, (struct request){1, 0, F_WRLCK, 0, i % 3}), 0);
	assert_int_equal(rows(), 4);
	assert_int_equal(files_kit_do(&k, (struct fs_op){.verb = FS_LEAVE, .session = sessions[1]}),
			 0);
	assert_int_equal(rows(), 1);
	assert_int_equal(ask(FS_LOCK_WAIT, (struct request){1, 0, F_WRLCK, 0, 0}), ESTALE);
}

static void a_long_cycle_is_a_deadlock(void **state)
{
	enum { N = 50 };

	(void)state;
	for (unsigned o = 0; o < N; o++)
		assert_int_equal(ask(FS_LOCK, (struct request){o, o, F_WRLCK, 0, 0}), 0);
	for (unsigned o = 0; o < N; o++)
		assert_int_equal(ask(FS_LOCK_WAIT, (struct request){o, (o + 1) % N, F_RDLCK, 0, 0}),
				 o == N - 1 ? EDEADLK : 0);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, open_kit, close_kit)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(random_locks_match_the_kernel),
		TEST(a_wait_is_recorded_once_and_ends_with_its_session),
		TEST(a_long_cycle_is_a_deadlock),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
