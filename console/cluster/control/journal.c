#include "console/cluster/control/journal.h"

#include "console/cluster/control/unnamed_file.h"

#include <fcntl.h>
#include <spawn.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ;

static bool ask(const char *unit, int to_fd)
{
	char program[] = "journalctl", quiet[] = "-q", form[] = "-o", cat[] = "cat", of[] = "-u";
	char *const argv[] = {program, quiet, form, cat, of, (char *)(uintptr_t)unit, NULL};
	posix_spawn_file_actions_t actions;
	pid_t pid;
	int status;

	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
	posix_spawn_file_actions_adddup2(&actions, to_fd, STDOUT_FILENO);
	posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
	int rc = posix_spawnp(&pid, program, &actions, NULL, argv, environ);
	posix_spawn_file_actions_destroy(&actions);
	return rc == 0 && waitpid(pid, &status, 0) == pid && status == 0;
}

int journal_open(const char *directory, int *ret_fd, struct err *e)
{
	const char *slash = strrchr(directory, '/');
	char unit[300];
	struct stat st;
	int fd = unnamed_file(NULL);

	snprintf(unit, sizeof unit, "droverd@%s", slash ? slash + 1 : directory);
	if (fd < 0 || !ask(unit, fd) || fstat(fd, &st) || st.st_size == 0) {
		if (fd >= 0)
			close(fd);
		return err_set(e, ERR_NOT_FOUND, "the journal has no entries for %s", unit);
	}
	lseek(fd, 0, SEEK_SET);
	*ret_fd = fd;
	return 0;
}
