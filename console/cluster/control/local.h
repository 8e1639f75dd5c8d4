/* Controls agents on this machine, with posix_spawn, /proc and pidfds. */
#ifndef DROVER_CONSOLE_CLUSTER_CONTROL_LOCAL_H
#define DROVER_CONSOLE_CLUSTER_CONTROL_LOCAL_H

#include "console/cluster/control/control.h"

extern const struct control_ops control_local;

/* Runs a program on the caller's terminal and waits for it, as `shell` does. */
int control_run_here(char *const *argv, const char *dir, int *ret_code, struct err *e);
/* The agent's program: DROVER_AGENT, else droverd beside this program, in ../sbin, or in PATH. */
int control_agent_program(char *ret_path, size_t size, struct err *e);

#endif
