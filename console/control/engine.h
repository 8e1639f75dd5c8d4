/* Runs the container engine's command line: docker, or podman where docker does not work.
 *
 * Both take the same commands for what drover needs. DROVER_ENGINE names another program. The
 * choice is made once, at the first call.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_CONTROL_ENGINE_H
#define DROVER_CONSOLE_CONTROL_ENGINE_H

#include "common/buf.h"
#include "common/err.h"

#include <stdbool.h>
#include <sys/types.h>

/* "docker", "podman" */
int engine_choose(const char **ret_program, struct err *e);
bool engine_is_podman(void);
/* Whether it runs containers as the calling user, who is root inside of them: podman without
 * root. */
bool engine_is_rootless(void);

/* Runs one command: `args` are its words after the program's name, NULL at the end. ret_said, if
 * not NULL, gets what it prints. ERR_NOT_FOUND: there is no such container or network. Other
 * failures are ERR_IO or ERR_REFUSED, with the engine's reason in one line and, if it is a known
 * one, a remedy. */
int engine_run(const char *const *args, struct buf *ret_said, struct err *e);
/* Only begins it: the command goes on by itself, also when this program ends. */
int engine_begin(const char *const *args, struct err *e);
/* The same with all output, errors included, to a file. */
int engine_run_to(const char *const *args, int fd, struct err *e);

/* For other programs around it, such as Compose. Starts one in a process group of its own, which ^C
 * does not reach. Returns 0 or an errno. */
int engine_spawn(const char *program, const char *const *args, int out, int err, pid_t *ret_pid);
/* Waits for its end and returns the exit code; of one that was killed 128 and the signal. */
int engine_wait(pid_t pid);

#endif
