/* Runs the container engine's command line: docker, or podman where docker does not work.
 *
 * Both take the same commands for what drover needs. DROVER_ENGINE names another program. The
 * choice is made once, at the first call.
 *
 * The wording of an engine's messages changes between versions, so it is shown to the user but
 * never interpreted. Decisions rest on exit codes, listings and formatted fields.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_CLUSTER_CONTROL_ENGINE_H
#define DROVER_CONSOLE_CLUSTER_CONTROL_ENGINE_H

#include "common/buf.h"
#include "common/err.h"

#include <sys/types.h>

/* "docker", "podman" */
int engine_choose(const char **ret_program, struct err *e);
bool engine_is_podman(void);
/* Whether `run` may be given a MAC address. New Docker clients reject that for engines before API
 * 1.44, which derive the address of container_mac() by themselves. */
bool engine_takes_mac(void);
/* Whether a container may have a fixed address outside its network's --ip-range. Podman's backend
 * CNI rejects that, and Podman's Docker API does not say which backend it uses. True if the engine
 * cannot be asked. */
bool engine_takes_ip_range(void);

struct engine_user {
	uid_t uid;
	gid_t gid;
	bool keep_id; /* the container needs --userns=keep-id */
};
/* The user as whom a container can use files that belong to uid and gid on this machine. A rootless
 * engine maps the calling user to root: podman can be told not to, Docker cannot. */
struct engine_user engine_user(uid_t uid, gid_t gid);

/* Runs one command: `args` are its words after the program's name, NULL at the end. ret_said, if
 * not NULL, gets what it prints. ERR_INVALID: exit code 127, with which `run` reports that the
 * image lacks the command. ERR_IO: any other failure. The text is the engine's, on one line. */
int engine_run(const char *const *args, struct buf *ret_said, struct err *e);

/* Whether a container, running or not, or a network has this name. */
int engine_has_container(const char *name, bool *ret_has, struct err *e);
int engine_has_network(const char *name, bool *ret_has, struct err *e);
/* Whether the image is one that only a local build provides, and has not been built. */
bool engine_lacks_local_image(const char *image);

/* Starts a command without waiting for it. It keeps running even if this program exits. */
int engine_begin(const char *const *args, struct err *e);
/* Runs a command and waits for it, with its stdout and stderr going to fd. */
int engine_run_to(const char *const *args, int fd, struct err *e);

/* Starts any program, such as Compose, in a process group of its own, which ^C does not reach.
 * Returns 0 or an errno. */
int engine_spawn(const char *program, const char *const *args, int out, int err, pid_t *ret_pid);
/* Waits for the process and returns its exit code, or 128 + the signal that killed it. */
int engine_wait(pid_t pid);

#endif
