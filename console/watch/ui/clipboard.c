#include "console/watch/ui/clipboard.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

static void give_to_tmux(struct slice text)
{
	const char *argv[] = {"tmux", "load-buffer", "-w", "-", NULL};
	posix_spawn_file_actions_t actions;
	int fd = memfd_create("clipboard", MFD_CLOEXEC);
	pid_t pid;

	if (fd < 0)
		return;
	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_adddup2(&actions, fd, STDIN_FILENO);
	posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
	posix_spawn_file_actions_adddup2(&actions, STDOUT_FILENO, STDERR_FILENO);
	if (pwrite(fd, text.p, text.n, 0) == (ssize_t)text.n &&
	    posix_spawnp(&pid, argv[0], &actions, NULL, (char **)argv, environ) == 0)
		while (waitpid(pid, NULL, 0) < 0 && errno == EINTR)
			;
	posix_spawn_file_actions_destroy(&actions);
	close(fd);
}

int clipboard_copy(struct slice text, struct err *e)
{
	static char encoded[sodium_base64_ENCODED_LEN(CLIPBOARD_BYTES_MAX,
						      sodium_base64_VARIANT_ORIGINAL)];
	const char *term = getenv("TERM");

	if (text.n > CLIPBOARD_BYTES_MAX)
		return err_set(e, ERR_LIMIT,
			       "%zu bytes are too many for the clipboard; w saves them to a file",
			       text.n);
	sodium_bin2base64(encoded, sizeof encoded, text.p, text.n, sodium_base64_VARIANT_ORIGINAL);
	printf("\033]52;c;%s\a", encoded);
	if (getenv("TMUX"))
		give_to_tmux(text);
	else if (term && slice_begins(slice_str(term), "tmux"))
		printf("\033Ptmux;\033\033]52;c;%s\a\033\\", encoded);
	return fflush(stdout) ? err_sys(e, ERR_IO, errno, "cannot write to the terminal") : 0;
}
