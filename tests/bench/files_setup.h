/* Shared by the file system benchmarks: running programs, mounting, and input files. */
#ifndef DROVER_TESTS_BENCH_FILES_SETUP_H
#define DROVER_TESTS_BENCH_FILES_SETUP_H

#include "tests/bench/files_work.h"
#include "tests/bench/mounted.h"

#define FILES_DIRECTORIES 100

static inline int files_run(const char *const *argv, struct err *e)
{
	posix_spawn_file_actions_t actions;
	int status;
	pid_t pid;

	/* Standard output is for figures. */
	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_adddup2(&actions, STDERR_FILENO, STDOUT_FILENO);
	int rc = posix_spawnp(&pid, argv[0], &actions, NULL, (char *const *)(uintptr_t)argv,
			      environ);

	posix_spawn_file_actions_destroy(&actions);
	if (rc)
		return err_sys(e, ERR_IO, rc, "cannot start %s", argv[0]);
	if (waitpid(pid, &status, 0) == pid && WIFEXITED(status) && WEXITSTATUS(status) == 0)
		return 0;
	return err_set(e, ERR_IO, "%s %s has failed", argv[0], argv[1]);
}

/* Mounts the file system `name` of b's cluster on the new directory PARENT/CHILD. `drover` is the
 * path of the program. */
static inline int files_mount(struct bench *b, const char *drover, const char *name,
			      const char *parent, const char *child, struct mounted *m)
{
	const char *argv[] = {"tests/bench/mount.sh",
			      m->dir,
			      drover,
			      "-c",
			      b->testbed->cli.conf->path,
			      "fs",
			      "mount",
			      "--foreground",
			      name,
			      m->dir,
			      NULL};

	snprintf(m->dir, sizeof m->dir, "%s/%s", parent, child);
	if (mkdir(m->dir, 0755))
		return err_sys(&b->err, ERR_IO, errno, "%s: mkdir", m->dir);
	return mounted_open(m, argv, &b->err);
}

/* Creates DIR/source with files of 500 bytes to 8 KiB, and DIR/source.tar from it. */
static inline int files_make_source(const char *dir, unsigned files, struct err *e)
{
	static uint64_t block[WORK_BLOCK_BYTES / 8];
	char source[MOUNTED_DIR_MAX], tar[MOUNTED_DIR_MAX], path[MOUNTED_DIR_MAX + 64];
	const char *argv[] = {"tar", "-cf", tar, "-C", source, ".", NULL};

	snprintf(source, sizeof source, "%s/source", dir);
	snprintf(tar, sizeof tar, "%s/source.tar", dir);
	work_fill(block, 1);
	if (mkdir(source, 0755))
		return err_sys(e, ERR_IO, errno, "%s: mkdir", source);
	for (unsigned i = 0; i < files; i++) {
		snprintf(path, sizeof path, "%s/%u", source, i % FILES_DIRECTORIES);
		if (i < FILES_DIRECTORIES && mkdir(path, 0755))
			return err_sys(e, ERR_IO, errno, "%s: mkdir", path);
		snprintf(path, sizeof path, "%s/%u/file%u", source, i % FILES_DIRECTORIES, i);
		int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
		if (fd < 0 || work_write_all(fd, (const uint8_t *)block, 500 + i * 7919 % 7700) ||
		    close(fd))
			return err_sys(e, ERR_IO, errno, "%s: write", path);
	}
	return files_run(argv, e);
}

#endif
