/* Controls a node's process: starts it, checks whether it runs, signals it, reads its log, opens a
 * shell beside it. There is one table of functions for each kind of control: this machine, another
 * machine over ssh, containers, or none.
 *
 * A process counts as a node's agent if the pid file in the node's directory names it and its
 * command line names the node's agent.ini. A pid that the system has reused for another process is
 * therefore never signalled (a pidfd pins the process between the check and the signal).
 *
 * Threads: functions for local nodes must all be called from one thread, which is the parent of the
 * processes that it has started and reaps them when it looks at them. Calls for nodes over ssh may
 * take as long as the network does, those for containers as long as their engine; both may come
 * from any thread; control_each acts on many nodes at once.
 */
#ifndef DROVER_CONSOLE_CLUSTER_CONTROL_CONTROL_H
#define DROVER_CONSOLE_CLUSTER_CONTROL_CONTROL_H

#include "common/config/conf.h"

#include <pthread.h>
#include <sys/types.h>

enum control_state {
	CONTROL_DOWN,
	CONTROL_RUNNING,
	CONTROL_PAUSED,	 /* stopped by SIGSTOP or a debugger */
	CONTROL_UNKNOWN, /* not controlled from here */
};

/* Why an agent is down or silent, as far as its host shows it. */
enum control_lacks {
	CONTROL_LACKS_NOTHING, /* nothing that is known */
	CONTROL_LACKS_START,   /* the host was restarted, and the agent was not started since */
	CONTROL_LACKS_FILES,
	CONTROL_LACKS_NETWORK, /* its container runs, but was cut off from the cluster's network */
	CONTROL_LACKS_HOST,    /* ssh does not reach its host; only from control_look_all */
};

struct control_look {
	enum control_state state;
	pid_t pid; /* 0: none or unknown */
	enum control_lacks lacks;
};

/* A started process, so that callers can find out whether it ended at once, and what it logged. */
struct control_started {
	pid_t pid;
	off_t log_from; /* end of the log before the start */
	off_t log_to;	/* start of another process's part of the log; 0: there is none yet */
};

struct control_restart {
	uint64_t timeout_ms; /* for stopping, and again for starting until it serves */
	/* Install droverd.next from the node's directory as its program. If the new program does
	 * not serve, the old one is put back and started. */
	bool take_next;
};

/* Which part of a log to read. */
struct control_log {
	off_t from;	/* if not 0: only what was written after this offset */
	uint64_t lines; /* only the last lines; UINT64_MAX: all */
	bool follow;	/* also what is written from now on */
};

struct control_ops {
	const char *name;
	uint64_t look_every_ms; /* interval for polling while waiting */
	bool is_slow;		/* `look` takes much longer than an RPC to the node */
	void (*look)(const struct conf_node *node, struct control_look *ret_look);
	/* Whether this process, found earlier by look or signal, still holds any resource. The pid
	 * file may be removed before the process has ended. */
	bool (*lives)(const struct conf_node *node, pid_t pid);
	/* Starts the agent detached, in its own session. Returns as soon as the process exists.
	 * ERR_NOT_FOUND: there is no agent program or no agent.ini. */
	int (*start)(const struct conf_node *node, struct control_started *ret_started,
		     struct err *e);
	/* Stops the agent and starts it again, as one step that completes on the node's host even
	 * if the caller is gone. Returns when the agent serves again. An agent that does not stop
	 * in time is killed. On failure ret_started describes the started process, if any. NULL:
	 * the caller must stop and start the agent. */
	int (*restart)(const struct conf_node *node, const struct control_restart *how,
		       struct control_started *ret_started, struct err *e);
	/* Whether the started process has ended, and how: "exit code 1", "signal 9 (Killed)". */
	bool (*ended)(const struct conf_node *node, const struct control_started *started,
		      char *ret_how, size_t size);
	/* SIGTERM also lets a paused agent go on, which could not end otherwise. ERR_NOT_FOUND: it
	 * does not run. */
	int (*signal)(const struct conf_node *node, int number, pid_t *ret_pid, struct err *e);
	/* Opens the log, or at least the wanted part, for reading, positioned at the start of that
	 * part. ERR_NOT_FOUND: there is no log yet. */
	int (*open_log)(const struct conf_node *node, const struct control_log *wanted, int *ret_fd,
			struct err *e);
	/* Runs argv in the node's directory on the caller's terminal; argv[0] NULL: the user's
	 * shell. *ret_code is the exit code, or 128 + signal if it was killed. */
	int (*shell)(const struct conf_node *node, char *const *argv, int *ret_code, struct err *e);
};

const struct control_ops *control_of(const struct conf_node *node);

/* Calls `act` for each node. Each node over ssh gets a thread of its own; meanwhile the caller's
 * thread handles the others one after the other. Returns when all calls have returned. */
void control_each(const struct conf_node *const *nodes, size_t n, void (*act)(void *ctx, size_t i),
		  void *ctx);
/* Looks at all nodes at once. */
void control_look_all(const struct conf_node *const *nodes, size_t n,
		      struct control_look *ret_looks);
/* Starts a thread that receives no signals. ret_thread NULL: the thread is detached. */
int control_thread(void *(*run)(void *ctx), void *ctx, pthread_t *ret_thread);

/* Waits until the node is in one of the states (a bit set of 1 << control_state). Returns false on
 * timeout or SIGINT. */
bool control_wait(const struct conf_node *node, unsigned states, uint64_t timeout_ms);

/* The same, until the process has ended and released its locks and ports. */
bool control_wait_gone(const struct conf_node *node, pid_t pid, uint64_t timeout_ms);

/* Makes the path of a file in a node's directory. */
void control_path(const struct conf_node *node, const char *file, char *ret_path, size_t size);

#define CONTROL_LOG_FILE "droverd.log"
#define CONTROL_PID_FILE "droverd.pid"
#define CONTROL_STATE_DIR "/var/lib/drover" /* holds the directories of nodes that are services */
#define CONTROL_INI_FILE "agent.ini"

#endif
