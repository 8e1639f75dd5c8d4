/* Stops agents and removes their directories when this program dies without doing so itself.
 *
 * A child process, made before anything else, waits for this program to end. It then kills the
 * agents in all directories that are still registered (only processes whose pid file and command
 * line both name the directory), and removes the directories. So even SIGKILL leaves no processes
 * or files behind.
 *
 * Threads: the first thread of the program, before there are others (cleanup_start forks).
 */
#ifndef DROVER_CONSOLE_CLUSTER_CONTROL_CLEANUP_H
#define DROVER_CONSOLE_CLUSTER_CONTROL_CLEANUP_H

#include "common/err.h"

/* Only the first call in a program has an effect. */
int cleanup_start(struct err *e);

/* Registers a directory (a cluster made by make_cluster) to be removed when the program ends. */
void cleanup_watch(const char *directory);
/* Call it if the directory is gone or is to be kept. */
void cleanup_forget(const char *directory);

/* Kills the agents that run from the directory, waits until they have ended, and removes the
 * directory. The child process uses it, and so can a program that ends normally. */
void cleanup_clean(const char *directory);
/* Only kills the agents and waits for them. */
void cleanup_kill_agents(const char *directory);
/* Removes a directory with all its content. */
void cleanup_remove(const char *directory);

#endif
