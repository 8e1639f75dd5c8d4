#include "console/cluster/control/control.h"

#include "common/clock.h"
#include "common/listen.h"
#include "console/cli/cli.h"
#include "console/cluster/control/container.h"
#include "console/cluster/control/journal.h"
#include "console/cluster/control/local.h"
#include "console/cluster/control/ssh.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>

static void look_nowhere(const struct conf_node *node, struct control_look *ret_look)
{
	(void)node;
	*ret_look = (struct control_look){.state = CONTROL_UNKNOWN};
}

static bool lives_nowhere(const struct conf_node *node, pid_t pid)
{
	(void)node;
	(void)pid;
	return false;
}

static int not_from_here(const struct conf_node *node, struct err *e)
{
	return err_set(e, ERR_UNSUPPORTED,
		       "%s is not controlled from here (control = none); do this on its host",
		       node->name);
}

static int start_nowhere(const struct conf_node *node, struct control_started *ret_started,
			 struct err *e)
{
	(void)ret_started;
	return not_from_here(node, e);
}

static bool ended_nowhere(const struct conf_node *node, const struct control_started *started,
			  char *ret_how, size_t size)
{
	(void)node;
	(void)started;
	snprintf(ret_how, size, "never started");
	return true;
}

static int signal_nowhere(const struct conf_node *node, int number, pid_t *ret_pid, struct err *e)
{
	(void)number;
	(void)ret_pid;
	return not_from_here(node, e);
}

/* On the node's own machine, its log is where the unit droverd@NAME has it, or in `dir`. */
static int open_service_log(const struct conf_node *node, const struct control_log *wanted,
			    int *ret_fd, struct err *e)
{
	struct conf_node service = *node;

	if (!listen_is_local(node->peer))
		return not_from_here(node, e);
	snprintf(service.dir, sizeof service.dir, CONTROL_STATE_DIR "/%s", node->name);
	int fd;
	if (journal_open(service.dir, &fd, NULL) == 0) {
		if (!wanted->follow) {
			*ret_fd = fd;
			return 0;
		}
		close(fd);
		return err_set(
			e, ERR_UNSUPPORTED,
			"%s logs to the journal; follow it with 'journalctl -f -u droverd@%s'",
			node->name, node->name);
	}
	if (node->dir[0] && control_local.open_log(node, wanted, ret_fd, NULL) == 0)
		return 0;
	return err_set(
		e, ERR_UNSUPPORTED,
		"%s is not controlled from here (control = none), and the journal shows nothing "
		"for droverd@%s; reading it requires root or the group systemd-journal",
		node->name, node->name);
}

static int shell_nowhere(const struct conf_node *node, char *const *argv, int *ret_code,
			 struct err *e)
{
	(void)argv;
	(void)ret_code;
	return not_from_here(node, e);
}

static const struct control_ops none = {
	.name = "none",
	.look_every_ms = 20,
	.look = look_nowhere,
	.lives = lives_nowhere,
	.start = start_nowhere,
	.ended = ended_nowhere,
	.signal = signal_nowhere,
	.open_log = open_service_log,
	.shell = shell_nowhere,
};

const struct control_ops *control_of(const struct conf_node *node)
{
	switch (node->control) {
	case CONF_CONTROL_LOCAL:
		return &control_local;
	case CONF_CONTROL_SSH:
		return &control_ssh;
	case CONF_CONTROL_CONTAINER:
		return &control_container;
	case CONF_CONTROL_NONE:
		break;
	}
	return &none;
}

int control_thread(void *(*run)(void *ctx), void *ctx, pthread_t *ret_thread)
{
	sigset_t all, before;
	pthread_t thread;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	int rc = pthread_create(&thread, NULL, run, ctx);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (rc == 0 && ret_thread)
		*ret_thread = thread;
	else if (rc == 0)
		pthread_detach(thread);
	return rc;
}

struct node_action {
	void (*act)(void *ctx, size_t i);
	void *ctx;
	size_t i;
	bool is_apart;
	pthread_t thread;
};

static void *act_apart(void *ctx)
{
	struct node_action *a = ctx;

	a->act(a->ctx, a->i);
	return NULL;
}

void control_each(const struct conf_node *const *nodes, size_t n, void (*act)(void *ctx, size_t i),
		  void *ctx)
{
	struct node_action acts[CONF_NODES_MAX];

	for (size_t i = 0; i < n; i++) {
		acts[i] = (struct node_action){.act = act, .ctx = ctx, .i = i};
		/* A single node needs no thread. If a thread cannot be made, the node is handled on
		 * this one. */
		acts[i].is_apart = n > 1 && control_of(nodes[i])->is_slow &&
				   control_thread(act_apart, &acts[i], &acts[i].thread) == 0;
	}
	for (size_t i = 0; i < n; i++) {
		if (!acts[i].is_apart)
			act(ctx, i);
	}
	for (size_t i = 0; i < n; i++) {
		if (acts[i].is_apart)
			pthread_join(acts[i].thread, NULL);
	}
}

struct node_inspection {
	const struct conf_node *const *nodes;
	struct control_look *looks;
};

static void look_one(void *ctx, size_t i)
{
	const struct node_inspection *l = ctx;

	control_of(l->nodes[i])->look(l->nodes[i], &l->looks[i]);
}

void control_look_all(const struct conf_node *const *nodes, size_t n,
		      struct control_look *ret_looks)
{
	control_each(nodes, n, look_one, &(struct node_inspection){nodes, ret_looks});
	for (size_t i = 0; i < n; i++)
		if (nodes[i]->control == CONF_CONTROL_SSH && ret_looks[i].state == CONTROL_UNKNOWN)
			ret_looks[i].lacks = CONTROL_LACKS_HOST;
}

bool control_wait(const struct conf_node *node, unsigned states, uint64_t timeout_ms)
{
	const struct control_ops *ops = control_of(node);
	uint64_t deadline_ms = clock_mono_ms() + timeout_ms;
	struct control_look look;

	for (;;) {
		ops->look(node, &look);
		if (states & 1u << look.state)
			return true;
		if (clock_mono_ms() >= deadline_ms || cli_interrupted())
			return false;
		cli_sleep_ms(ops->look_every_ms);
	}
}

bool control_wait_gone(const struct conf_node *node, pid_t pid, uint64_t timeout_ms)
{
	const struct control_ops *ops = control_of(node);
	uint64_t deadline_ms = clock_mono_ms() + timeout_ms;

	while (ops->lives(node, pid)) {
		if (clock_mono_ms() >= deadline_ms || cli_interrupted())
			return false;
		cli_sleep_ms(ops->look_every_ms);
	}
	return true;
}

void control_path(const struct conf_node *node, const char *file, char *ret_path, size_t size)
{
	snprintf(ret_path, size, "%s/%s", node->dir, file);
}
