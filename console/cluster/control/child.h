/* Runs this program again, in a child process that does not outlive it.
 *
 * The child has its own process group, so ^C reaches only the parent. It gets SIGTERM when the
 * thread that started it ends.
 *
 * Threads: any.
 */
#ifndef DROVER_CONSOLE_CLUSTER_CONTROL_CHILD_H
#define DROVER_CONSOLE_CLUSTER_CONTROL_CHILD_H

#include <sys/types.h>

/* `arguments` begins with the program's name and ends with NULL. The child's output is appended to
 * the file. Returns its process id, or -1 and sets errno. */
pid_t child_start(const char *const *arguments, const char *log_path);

#endif
