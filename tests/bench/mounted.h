/* A mount that bench_files measures. A script (mount.sh, gluster.sh) has it, and ends it when its
 * input ends: so nothing stays mounted if the benchmark is killed. */
#ifndef DROVER_TESTS_BENCH_MOUNTED_H
#define DROVER_TESTS_BENCH_MOUNTED_H

#include "tests/bench/bench.h"

#define MOUNTED_DIR_MAX 256

struct mounted {
	char dir[MOUNTED_DIR_MAX];
	pid_t script;
	int orders;	     /* the script's input */
	FILE *answers;	     /* its output */
	int process;	     /* that serves the mount */
	unsigned memory_kib; /* the most that any such process had */
};

/* The script says "ready PID". */
static inline int mounted_wait(struct mounted *m, struct err *e)
{
	char line[64];

	if (fgets(line, sizeof line, m->answers) && sscanf(line, "ready %d", &m->process) == 1)
		return 0;
	return err_set(e, ERR_IO, "%s is not mounted", m->dir);
}

static inline int mounted_open(struct mounted *m, const char *const *argv, struct err *e)
{
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attr;
	int in[2], out[2];

	if (pipe2(in, O_CLOEXEC) || pipe2(out, O_CLOEXEC))
		return err_sys(e, ERR_IO, errno, "no pipe");
	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_adddup2(&actions, in[0], STDIN_FILENO);
	posix_spawn_file_actions_adddup2(&actions, out[1], STDOUT_FILENO);
	/* ^C must not reach it before its work is over. */
	posix_spawnattr_init(&attr);
	posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETPGROUP);
	int rc = posix_spawnp(&m->script, argv[0], &actions, &attr, (char *const *)(uintptr_t)argv,
			      environ);
	posix_spawnattr_destroy(&attr);
	posix_spawn_file_actions_destroy(&actions);
	close(in[0]);
	close(out[1]);
	m->orders = in[1];
	m->answers = fdopen(out[0], "re");
	if (rc)
		m->script = 0;
	return rc ? err_sys(e, ERR_IO, rc, "cannot start %s", argv[0]) : mounted_wait(m, e);
}

static inline void mounted_look(struct mounted *m)
{
	char path[64], line[200];
	unsigned kib;

	snprintf(path, sizeof path, "/proc/%d/status", m->process);
	FILE *f = fopen(path, "re");
	while (f && fgets(line, sizeof line, f)) {
		if (sscanf(line, "VmHWM: %u", &kib) == 1 && kib > m->memory_kib)
			m->memory_kib = kib;
	}
	if (f)
		fclose(f);
}

/* Mounts again, so that neither the kernel nor the mount has anything cached. */
static inline int mounted_again(struct mounted *m, struct err *e)
{
	mounted_look(m);
	sync();
	if (write(m->orders, "again\n", 6) != 6)
		return err_sys(e, ERR_IO, errno, "%s", m->dir);
	return mounted_wait(m, e);
}

/* Also empties the page cache, which the servers of other file systems use. */
static inline int mounted_forget(struct mounted *m, struct err *e)
{
	int rc = mounted_again(m, e);
	int fd = open("/proc/sys/vm/drop_caches", O_WRONLY | O_CLOEXEC);
	if (!rc && (fd < 0 || write(fd, "3", 1) != 1))
		rc = err_sys(e, ERR_IO, errno, "cannot empty the system's cache of files");
	if (fd >= 0)
		close(fd);
	return rc;
}

static inline void mounted_close(struct mounted *m)
{
	if (!m->script)
		return;
	close(m->orders);
	waitpid(m->script, NULL, 0);
	fclose(m->answers);
	m->script = 0;
}

#endif
