/* What bench_files does with the files of a directory, by ordinary system calls: so it is the same
 * for every file system. Functions return what they measured, or -1 with errno. */
#ifndef DROVER_TESTS_BENCH_FILES_WORK_H
#define DROVER_TESTS_BENCH_FILES_WORK_H

#include "common/clock.h"
#include "console/cli/cli.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define WORK_CLIENTS_MAX 16
#define WORK_FILE_BYTES 1024
#define WORK_BLOCK_BYTES (1u << 20)
#define WORK_PATH_MAX 600

/* One of several clients at once, each a thread with files of its own: DIR/cN/fM. */
struct worker {
	const char *dir;
	unsigned number, of;
	unsigned files; /* that it has made, or is to look at */
	uint64_t until_us;
	int failed; /* an errno */
	pthread_t thread;
	int (*act)(const char *path);
};

static inline double work_s_since(uint64_t start_us)
{
	return (double)(clock_mono_us() - start_us) / 1e6;
}

static inline int work_write_all(int fd, const uint8_t *p, size_t n)
{
	while (n > 0) {
		ssize_t written = write(fd, p, n);
		if (written < 0)
			return -1;
		p += written;
		n -= (size_t)written;
	}
	return 0;
}

/* Opens it as a shell's > does. */
static inline int work_make_one(const char *path)
{
	static const uint8_t content[WORK_FILE_BYTES] = "content";
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);

	if (fd < 0)
		return -1;
	int rc = work_write_all(fd, content, sizeof content);
	return close(fd) || rc ? -1 : 0;
}

static inline int work_stat_one(const char *path)
{
	struct stat st;

	return stat(path, &st);
}

static inline void *work_thread(void *arg)
{
	struct worker *w = arg;
	char path[WORK_PATH_MAX];
	unsigned most = w->files;

	for (w->files = 0; w->files < most && clock_mono_us() < w->until_us; w->files++) {
		snprintf(path, sizeof path, "%s/c%u/f%u", w->dir, w->number, w->files);
		if (w->act(path)) {
			w->failed = errno;
			break;
		}
	}
	return NULL;
}

/* Files a second. Each client goes on for so long, or until it has done its `files`, which are set
 * to what it has done. */
static inline double work_run(struct worker *workers, unsigned n, double seconds)
{
	uint64_t start = clock_mono_us(), files = 0;
	int failed = 0;

	for (unsigned i = 0; i < n; i++) {
		workers[i].until_us = start + (uint64_t)(seconds * 1e6);
		failed |= pthread_create(&workers[i].thread, NULL, work_thread, &workers[i]);
	}
	for (unsigned i = 0; i < n; i++) {
		pthread_join(workers[i].thread, NULL);
		files += workers[i].files;
		failed = workers[i].failed ? workers[i].failed : failed;
	}
	errno = failed;
	return failed ? -1 : (double)files / work_s_since(start);
}

/* Creates, writes and closes files in a new directory of each client, then looks at each of them
 * once, when neither the kernel nor the mount may answer from memory any more. */
static inline int work_small_files(const char *dir, unsigned clients, double seconds,
				   double *ret_creates, double *ret_stats)
{
	struct worker workers[WORK_CLIENTS_MAX];
	char path[WORK_PATH_MAX];

	if (mkdir(dir, 0755))
		return -1;
	for (unsigned i = 0; i < clients; i++) {
		workers[i] = (struct worker){
			.dir = dir, .number = i, .files = UINT32_MAX, .act = work_make_one};
		snprintf(path, sizeof path, "%s/c%u", dir, i);
		if (mkdir(path, 0755))
			return -1;
	}
	*ret_creates = work_run(workers, clients, seconds);
	if (*ret_creates < 0)
		return -1;
	cli_sleep_ms(1500);
	for (unsigned i = 0; i < clients; i++)
		workers[i].act = work_stat_one;
	*ret_stats = work_run(workers, clients, seconds);
	return *ret_stats < 0 ? -1 : 0;
}

/* A block that is not like the others, and cannot be compressed. */
static inline void work_fill(uint64_t *block, uint64_t number)
{
	uint64_t x = number * 0x9e3779b97f4a7c15u + 1;

	for (size_t i = 0; i < WORK_BLOCK_BYTES / sizeof x; i++) {
		x ^= x << 13;
		x ^= x >> 7;
		x ^= x << 17;
		block[i] = x;
	}
}

/* MiB a second, until it is synced. */
static inline double work_write_large(const char *path, unsigned mib)
{
	static uint64_t blocks[16][WORK_BLOCK_BYTES / 8];
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644), rc = 0;

	if (fd < 0)
		return -1;
	for (unsigned i = 0; i < 16; i++)
		work_fill(blocks[i], i);
	uint64_t start = clock_mono_us();
	for (unsigned i = 0; i < mib && !rc; i++) {
		blocks[i % 16][0] = i;
		rc = work_write_all(fd, (const uint8_t *)blocks[i % 16], WORK_BLOCK_BYTES);
	}
	if (!rc)
		rc = fsync(fd);
	double s = work_s_since(start);
	return close(fd) || rc ? -1 : mib / s;
}

/* MiB a second; the numbers of all blocks must be right. */
static inline double work_read_large(const char *path, unsigned mib)
{
	static uint64_t block[WORK_BLOCK_BYTES / 8];
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	uint64_t start = clock_mono_us();

	if (fd < 0)
		return -1;
	for (unsigned i = 0; i < mib; i++) {
		for (size_t done = 0; done < WORK_BLOCK_BYTES;) {
			ssize_t n = read(fd, (uint8_t *)block + done, WORK_BLOCK_BYTES - done);
			if (n <= 0) {
				errno = n ? errno : EIO;
				close(fd);
				return -1;
			}
			done += (size_t)n;
		}
		if (block[0] != i) {
			errno = EILSEQ;
			close(fd);
			return -1;
		}
	}
	close(fd);
	return mib / work_s_since(start);
}

/* Seconds to read all names, of which there must be so many. */
static inline double work_list(const char *dir, unsigned names)
{
	uint64_t start = clock_mono_us();
	DIR *d = opendir(dir);
	unsigned n = 0;

	if (!d)
		return -1;
	for (struct dirent *entry; (entry = readdir(d));)
		n += entry->d_name[0] != '.';
	closedir(d);
	errno = ENOENT;
	return n == names ? work_s_since(start) : -1;
}

#endif
