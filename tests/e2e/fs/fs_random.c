/* Does random things to a mounted file system and to a local directory, and compares:
 *
 *   fs_random bytes DIR LOCAL SEED OPERATIONS   one file: read, write, truncate, map, punch, reopen
 *   fs_random names DIR LOCAL SEED OPERATIONS   a tree: make, write, link, rename, remove, chmod
 *
 * Both sides must give the same result, errno and content each time. Ends with 0 if they did; else
 * says what differs, and the seed repeats it. */
#include "common/prng.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/falloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define SIZE_MAX_BYTES (6u << 20) /* more than a chunk */
#define PIECE_MAX 70000u

static struct prng dice;
static const char *sides[2];
static uint64_t seed, step;

[[noreturn]] static void differ(const char *what, long one, long other)
{
	printf("seed %llu, step %llu: %s: %ld on the mount, %ld here\n", (unsigned long long)seed,
	       (unsigned long long)step, what, one, other);
	exit(1);
}

static void same(const char *what, long one, long other)
{
	if (one != other)
		differ(what, one, other);
}

/* --- one file --- */

static int fds[2];
static size_t size;

static void reopen(int flags)
{
	char path[4096];

	for (int s = 0; s < 2; s++) {
		if (fds[s] > 0 && close(fds[s]))
			differ("close", s == 0 ? errno : 0, s ? errno : 0);
		snprintf(path, sizeof path, "%s/file", sides[s]);
		fds[s] = open(path, O_RDWR | O_CREAT | flags, 0644);
		if (fds[s] < 0)
			differ("open", s == 0 ? errno : 0, s ? errno : 0);
	}
	if (flags & O_TRUNC)
		size = 0;
}

/* Small files, which are kept in another way, get their share. */
static size_t place(void)
{
	return prng_chance(&dice, 30) ? prng_below(&dice, 20000)
				      : prng_below(&dice, SIZE_MAX_BYTES);
}

static void write_some(uint8_t *piece)
{
	size_t n = prng_between(&dice, 1, prng_chance(&dice, 50) ? 5000 : PIECE_MAX);
	size_t at = prng_chance(&dice, 20) ? size : place();

	for (size_t i = 0; i < n; i++)
		piece[i] = (uint8_t)prng_next(&dice);
	same("write", pwrite(fds[0], piece, n, (off_t)at), pwrite(fds[1], piece, n, (off_t)at));
	if (at + n > size)
		size = at + n;
}

static void read_some(size_t at, size_t n)
{
	static uint8_t got[2][SIZE_MAX_BYTES + PIECE_MAX];

	ssize_t one = pread(fds[0], got[0], n, (off_t)at),
		other = pread(fds[1], got[1], n, (off_t)at);
	same("read", one, other);
	for (ssize_t i = 0; i < one; i++)
		if (got[0][i] != got[1][i])
			differ("the first byte that is wrong, and its neighbour's place",
			       (long)at + i, (long)at + i + 1);
}

static void map_some(uint8_t *piece)
{
	size_t at = size ? prng_below(&dice, (uint32_t)size) : 0;
	size_t n = prng_between(&dice, 1, PIECE_MAX);

	if (n > size - at)
		n = size - at;
	if (n == 0)
		return;
	size_t page = at & ~(size_t)4095;
	for (size_t i = 0; i < n; i++)
		piece[i] = (uint8_t)prng_next(&dice);
	for (int s = 0; s < 2; s++) {
		uint8_t *map = mmap(NULL, at + n - page, PROT_READ | PROT_WRITE, MAP_SHARED, fds[s],
				    (off_t)page);
		if (map == MAP_FAILED)
			differ("mmap", errno, s);
		memcpy(map + (at - page), piece, n);
		if (prng_chance(&dice, 30))
			msync(map, at + n - page, MS_SYNC);
		munmap(map, at + n - page);
	}
}

static void cut_some(void)
{
	size_t to = place();

	same("truncate", ftruncate(fds[0], (off_t)to), ftruncate(fds[1], (off_t)to));
	size = to;
}

static void punch_some(void)
{
	int modes[] = {FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0,
		       FALLOC_FL_ZERO_RANGE | FALLOC_FL_KEEP_SIZE, FALLOC_FL_ZERO_RANGE};
	int mode = modes[prng_below(&dice, 4)];
	size_t at = place(), n = prng_between(&dice, 1, PIECE_MAX);

	same("fallocate", fallocate(fds[0], mode, (off_t)at, (off_t)n),
	     fallocate(fds[1], mode, (off_t)at, (off_t)n));
	if (!(mode & FALLOC_FL_KEEP_SIZE) && at + n > size)
		size = at + n;
}

static void try_bytes(void)
{
	static uint8_t piece[PIECE_MAX];
	struct stat st[2];
	uint32_t what = prng_below(&dice, 100);

	if (what < 35)
		write_some(piece);
	else if (what < 60)
		read_some(place(), prng_between(&dice, 1, PIECE_MAX));
	else if (what < 72)
		map_some(piece);
	else if (what < 80)
		cut_some();
	else if (what < 88)
		punch_some();
	else if (what < 93)
		same("fsync", fsync(fds[0]), 0);
	else if (what < 99)
		reopen(0);
	else
		reopen(O_TRUNC);
	fstat(fds[0], &st[0]);
	fstat(fds[1], &st[1]);
	same("the size", st[0].st_size, st[1].st_size);
}

/* --- a tree --- */

static void name_of(int side, uint32_t n, char *ret_path)
{
	/* Ten names in each of three directories, one of them in another, which may all be files,
	 * too.
	 */
	static const char *const dirs[] = {"", "d/", "d/e/"};

	sprintf(ret_path, "%s/%s%c", sides[side], dirs[n / 10], "defghijklm"[n % 10]);
}

static int make_file(const char *path, uint32_t n)
{
	char text[64];
	int flags[] = {O_CREAT | O_TRUNC, O_CREAT | O_EXCL, O_CREAT | O_APPEND, O_TRUNC};
	int fd = open(path, O_WRONLY | flags[n % 4], 0640);
	int length = snprintf(text, sizeof text, "%u", n);

	if (fd < 0)
		return errno;
	int code = write(fd, text, (size_t)length) == length ? 0 : errno;
	return close(fd) ? errno : code;
}

static int do_name(uint32_t what, const char *a, const char *b, uint32_t n)
{
	switch (what) {
	case 0:
	case 1:
	case 2:
		return make_file(a, n);
	case 3:
		return mkdir(a, 0755) ? errno : 0;
	case 4:
		return unlink(a) ? errno : 0;
	case 5:
		return rmdir(a) ? errno : 0;
	case 6:
	case 7:
		return rename(a, b) ? errno : 0;
	case 8:
		return link(a, b) ? errno : 0;
	case 9:
		return symlink("d", a) ? errno : 0;
	case 10:
		return chmod(a, 0600 | (n & 0177)) ? errno : 0;
	case 11:
		return renameat2(AT_FDCWD, a, AT_FDCWD, b, RENAME_EXCHANGE) ? errno : 0;
	default:
		return truncate(a, n % 9) ? errno : 0;
	}
}

static int by_name(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

static void compare_file(const char *one, const char *other)
{
	char text[2][4096];
	ssize_t n[2];
	const char *paths[] = {one, other};

	for (int s = 0; s < 2; s++) {
		int fd = open(paths[s], O_RDONLY);
		n[s] = fd < 0 ? -errno : read(fd, text[s], sizeof text[s]);
		if (fd >= 0)
			close(fd);
	}
	same(one, n[0], n[1]);
	if (n[0] > 0 && memcmp(text[0], text[1], (size_t)n[0]) != 0)
		differ(one, text[0][0], text[1][0]);
}

static void compare_trees(const char *one, const char *other)
{
	struct dirent **names[2];
	char path[2][4096];
	struct stat st[2];
	int n = scandir(one, &names[0], NULL, by_name),
	    m = scandir(other, &names[1], NULL, by_name);

	same(one, n, m);
	for (int i = 0; i < n; i++) {
		same(names[0][i]->d_name, strcmp(names[0][i]->d_name, names[1][i]->d_name), 0);
		snprintf(path[0], sizeof path[0], "%s/%s", one, names[0][i]->d_name);
		snprintf(path[1], sizeof path[1], "%s/%s", other, names[1][i]->d_name);
		if (names[0][i]->d_name[0] != '.') {
			lstat(path[0], &st[0]);
			lstat(path[1], &st[1]);
			same(path[0], st[0].st_mode, st[1].st_mode);
			same(path[0], (long)st[0].st_nlink, (long)st[1].st_nlink);
			if (S_ISDIR(st[0].st_mode))
				compare_trees(path[0], path[1]);
			else if (S_ISREG(st[0].st_mode))
				compare_file(path[0], path[1]);
		}
		free(names[0][i]);
		free(names[1][i]);
	}
	free(names[0]);
	free(names[1]);
}

static void try_names(void)
{
	uint32_t what = prng_below(&dice, 13), a = prng_below(&dice, 30), b = prng_below(&dice, 30);
	uint32_t n = prng_below(&dice, 100000);
	char paths[2][4096], others[2][4096], text[64];
	int codes[2];

	for (int s = 0; s < 2; s++) {
		name_of(s, a, paths[s]);
		name_of(s, b, others[s]);
		codes[s] = do_name(what, paths[s], others[s], n);
	}
	snprintf(text, sizeof text, "operation %u on %u and %u", what, a, b);
	same(text, codes[0], codes[1]);
	if (prng_chance(&dice, 5))
		compare_trees(sides[0], sides[1]);
}

int main(int argc, char **argv)
{
	if (argc != 6) {
		fprintf(stderr, "usage: fs_random bytes|names DIR LOCAL SEED OPERATIONS\n");
		return 2;
	}
	bool bytes = strcmp(argv[1], "bytes") == 0;
	sides[0] = argv[2];
	sides[1] = argv[3];
	seed = dice.state = strtoull(argv[4], NULL, 0);
	umask(022);
	if (bytes)
		reopen(O_TRUNC);
	for (step = 1; step <= strtoull(argv[5], NULL, 0); step++) {
		if (bytes)
			try_bytes();
		else
			try_names();
	}
	if (bytes) {
		read_some(0, SIZE_MAX_BYTES + PIECE_MAX);
		reopen(0);
		read_some(0, SIZE_MAX_BYTES + PIECE_MAX);
	} else {
		compare_trees(sides[0], sides[1]);
	}
	return 0;
}
